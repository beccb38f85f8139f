package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.SharedGroup;
import io.heliograph.it.e2e.RelayedServers;
import io.heliograph.it.e2e.RelayedServers.Product;
import io.heliograph.testing.Patience;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Replicas are removed from a cluster with automatic failover. Server 1 is the master. */
@Tag("ha")
class RemoveServerIT {

    private static final String CLUSTER = "/v1/clusters/orders";
    private static final Duration SOON = Patience.seconds(30);

    @RegisterExtension
    static final SharedGroup NODES =
            new SharedGroup(() -> HeliographGroup.builder().topology(RelayedServers.topology()));

    private RelayedServers servers;
    private HeliographGroup group;

    /** Further servers replicate, but are not monitored. */
    private void start(Product product, int count, int monitored) throws Exception {
        servers = new RelayedServers(product);
        servers.start(count);
        group = NODES.get();
        group.awaitLeader()
                .put(
                        CLUSTER,
                        Map.of(
                                "master",
                                servers.address(1),
                                "servers",
                                servers.addresses().subList(0, monitored)))
                .orThrow();
        group.awaitLeader().patch(CLUSTER, Map.of("autoFailover", true)).orThrow();
        awaitProtectionBy(IntStream.rangeClosed(2, monitored).toArray());
    }

    @AfterEach
    void stop() {
        servers.close();
    }

    @ParameterizedTest
    @EnumSource
    void when_replicas_are_removed_or_replaced_during_a_pause_then_the_protection_never_ends(Product product)
            throws Exception {
        start(product, 4, 3);
        heliograph("pause orders --for 10m");
        int logged = group.awaitLeader().log().length();

        assertThat(remove(3).orThrow().path("serverChanges").toString())
                .contains(servers.address(3) + ": set rpl_semi_sync_");
        assertHasLeft(3);

        // as heliograph apply does
        follower()
                .put(CLUSTER + "/declaration", Map.of("servers", addresses(1, 4), "autoFailover", true))
                .orThrow();
        assertHasLeft(2);
        awaitProtectionBy(4);
        assertThat(group.awaitLeader().log().substring(logged))
                .contains("Semi-sync set")
                .doesNotContain("Protection of");
    }

    @Test
    void when_servers_are_removed_after_a_failover_then_each_response_says_what_remains() throws Exception {
        start(Product.MARIADB, 5, 5);
        heliograph("cluster configure orders --prefer " + servers.address(2));
        servers.kill(1);
        awaitProtectionBy(3, 4, 5);

        heliograph("maintenance " + servers.address(5) + " --for 10m");
        assertThat(remove(5).orThrow().path("warnings").toString())
                .contains("keeps its source")
                .doesNotContain("may still send");
        assertHasLeft(5);

        assertThat(remove(1).orThrow().path("warnings").toString()).contains("no longer fenced");

        servers.silence(4);
        assertThat(remove(4).orThrow().path("warnings").toString()).contains("make sure that it is stopped");
        servers.kill(4);
        awaitProtectionBy(3);
    }

    /** MariaDB would discard its relay log if its receiver restarted while its applier is stopped. */
    @Test
    void when_a_replica_cannot_leave_then_only_force_removes_it_and_the_printed_statements_restore_the_protection()
            throws Exception {
        start(Product.MARIADB, 3, 3);
        servers.run(3, "stop slave sql_thread");

        JsonResponse refusal = remove(3);

        assertThat(refusal.status()).isEqualTo(409);
        assertThat(refusal.body().toString()).contains("no server was removed");
        assertThat(topology().toString()).doesNotContain("is being removed");
        awaitProtectionBy(2, 3);

        String warning = follower()
                .patch(CLUSTER, Map.of("removeServers", addresses(3), "force", true))
                .orThrow()
                .at("/warnings/0")
                .asText();
        servers.run(3, warning.replaceFirst(".*run on it: ", "").split("; ", -1));
        awaitProtectionBy(2);
    }

    @Test
    void when_a_replaced_replica_cannot_leave_then_the_error_says_that_its_replacement_was_added() throws Exception {
        start(Product.MARIADB, 4, 3);
        servers.run(3, "stop slave sql_thread");

        JsonResponse failure =
                follower().patch(CLUSTER, Map.of("addServers", addresses(4), "removeServers", addresses(3)));

        assertThat(failure.body().toString()).contains("partly-applied", "were added", "no server was removed");
        assertThat(topology().toString()).contains(servers.address(4));
    }

    @Test
    void when_the_leader_dies_during_a_removal_then_the_cluster_stays_protected_and_a_repetition_finishes_it()
            throws Exception {
        start(Product.MARIADB, 3, 3);
        servers.run(3, "stop slave sql_thread");
        HeliographNode leader = group.awaitLeader();
        CompletableFuture<?> request =
                CompletableFuture.runAsync(() -> leader.patch(CLUSTER, Map.of("removeServers", addresses(3))));
        await("the maintenance").atMost(SOON).until(() -> topology().toString().contains("is being removed"));

        leader.kill9();
        servers.run(3, "start slave sql_thread");

        assertThat(request).failsWithin(SOON);
        leader.start();
        awaitProtectionBy(2);
        assertThat(topology().at("/monitoring/servers")).hasSize(3);
        remove(3).orThrow();
        assertHasLeft(3);
    }

    private JsonResponse remove(int server) {
        return follower().patch(CLUSTER, Map.of("removeServers", addresses(server)));
    }

    private void assertHasLeft(int server) throws SQLException {
        JsonNode monitoring = topology().path("monitoring");
        assertThat(monitoring.path("protected").asBoolean())
                .as("%s", monitoring)
                .isTrue();
        assertThat(monitoring.toString()).doesNotContain(servers.address(server));
        assertThat(servers.query(
                        server, "select @@rpl_semi_sync_%s_enabled + 0".formatted(servers.either("slave", "replica"))))
                .isEqualTo("0");
        assertThat(servers.replicaStatus(server, "Replica_IO_Running")).isNotEqualTo("No");
    }

    private void awaitProtectionBy(int... replicas) {
        await("the protection").atMost(SOON).untilAsserted(() -> {
            JsonNode topology = topology();
            assertThat(topology.at("/monitoring/protected").asBoolean())
                    .as("%s", topology)
                    .isTrue();
            assertThat(topology.at("/monitoring/semiSyncSet").valueStream().map(JsonNode::asText))
                    .containsExactlyInAnyOrderElementsOf(addresses(replicas));
        });
    }

    private List<String> addresses(int... numbers) {
        return IntStream.of(numbers).mapToObj(servers::address).toList();
    }

    private HeliographNode follower() {
        HeliographNode leader = group.awaitLeader();
        return group.nodes().stream()
                .filter(node -> !node.equals(leader))
                .findFirst()
                .orElseThrow();
    }

    private JsonNode topology() {
        return group.awaitLeader().get(CLUSTER + "/topology").orThrow();
    }

    private void heliograph(String command) {
        CliResult result = group.cli((command + " -e " + group.awaitLeader().httpUri()).split(" ", -1));
        assertThat(result.exitCode()).as("%s", result).isZero();
    }
}
