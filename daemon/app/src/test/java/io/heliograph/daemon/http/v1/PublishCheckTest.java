package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.ServerState.Replacement;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The check of a reported master. */
@Tag("interfaces")
class PublishCheckTest {

    private FakeDatabase master;
    private FakeDatabase replica;
    private Trio trio;

    @BeforeEach
    void start() throws IOException {
        master = new FakeDatabase(1, true);
        replica = new FakeDatabase(2, true);
        replica.follow(master);
    }

    private void monitor(Set<String> nodesWithLogin, HostPort other) throws IOException {
        trio = new Trio(nodesWithLogin);
        trio.dc1.masters.add("orders", master.address(), true, null);
        trio.dc1.monitor("orders", Monitoring.Kind.MYSQL, List.of(master.address(), other));
    }

    @AfterEach
    void stop() throws IOException {
        trio.close();
        master.close();
        replica.close();
    }

    private Reply publish(String cluster, HostPort server, String moreFields) {
        return trio.dc1.client.call(
                "PUT", "/v1/clusters/" + cluster + "/master", "{\"master\":\"" + server + "\"" + moreFields + "}");
    }

    private HostPort published() {
        return trio.dc1
                .state
                .machine()
                .state()
                .clusters()
                .get("orders")
                .orElseThrow()
                .master()
                .address();
    }

    @Test
    void when_another_node_finds_the_server_read_only_then_only_force_publishes_it() throws IOException {
        monitor(Set.of("dc3"), replica.address());
        assertThat(List.of(
                        publish("orders", replica.address(), ""),
                        publish("orders", replica.address(), ",\"generation\":7"),
                        publish(master.address().toString(), replica.address(), "")))
                .allSatisfy(
                        reply -> assertThat(reply.detail()).contains("is read-only", "heliograph switchover orders"));
        assertThat(published()).isEqualTo(master.address());

        assertThat(publish("orders", replica.address(), ",\"force\":true").status())
                .isEqualTo(200);
        assertThat(published()).isEqualTo(replica.address());
        assertThat(publish("orders", master.address(), "").status())
                .as("a writable server")
                .isEqualTo(200);
    }

    @Test
    void when_a_majority_cannot_reach_the_server_then_it_is_refused_even_if_it_is_the_master() throws IOException {
        monitor(Set.of("dc2", "dc3"), replica.address());
        replica.close();
        master.close();
        for (FakeDatabase server : List.of(replica, master)) {
            Reply reply = publish("orders", server.address(), "");
            assertThat(reply.status()).isEqualTo(409);
            assertThat(reply.detail()).contains("is unreachable from dc2, dc3");
        }
    }

    @Test
    void when_the_server_is_a_replaced_master_then_only_force_publishes_it() throws IOException {
        monitor(Set.of(), replica.address());
        RegisteredCluster cluster =
                trio.dc1.state.machine().state().clusters().get("orders").orElseThrow();
        trio.dc1
                .masters
                .commit(
                        new Command.SetRoleState(
                                "orders",
                                cluster.revision().value(),
                                cluster.roles().with(replica.address(), its -> its.with(Replacement.FENCED))),
                        Runnable::run)
                .join();

        assertThat(publish("orders", replica.address(), "").detail()).contains("was replaced as the master");
        assertThat(publish("orders", replica.address(), ",\"force\":true").status())
                .isEqualTo(200);
    }

    @Test
    void when_the_server_accepts_connections_but_hangs_then_it_is_refused() throws IOException {
        try (ServerSocket frozen = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            HostPort address = new HostPort("127.0.0.1", frozen.getLocalPort());
            monitor(Set.of("dc1", "dc2", "dc3"), address);
            assertThat(publish("orders", address, "").detail()).contains("is unreachable");
        }
    }

    @Test
    void when_only_a_minority_monitors_the_server_then_its_failure_to_reach_it_does_not_count() throws IOException {
        monitor(Set.of("dc1"), replica.address());
        replica.close();
        master.readOnly = true;
        assertThat(publish("orders", replica.address(), "").status()).isEqualTo(200);
    }

    @Test
    void when_the_server_is_not_monitored_and_the_master_accepts_writes_then_it_is_refused() throws IOException {
        monitor(Set.of("dc1", "dc2", "dc3"), new HostPort("127.0.0.1", 1));

        assertThat(publish("orders", replica.address(), "").detail()).contains("is not a monitored server", "--force");
    }

    @Test
    void
            when_the_server_is_not_monitored_and_the_master_is_dead_then_it_is_published_without_a_probe_and_with_a_warning()
                    throws IOException {
        monitor(Set.of("dc1", "dc2", "dc3"), new HostPort("127.0.0.1", 1));
        master.close();

        assertThat(publish("orders", replica.address(), "")
                        .json()
                        .at("/warnings/0")
                        .asText())
                .contains("published unchecked");
        assertThat(publish("orders", replica.address(), "").status()).isEqualTo(200);
    }

    private Reply report(String route, HostPort server) {
        return route.equals("master")
                ? publish("orders", server, "")
                : trio.dc1.client.call("POST", "/v1/clusters/orders/promotion", "{\"master\":\"" + server + "\"}");
    }

    private void promoteReplica() {
        replica.follow(null);
        replica.readOnly = false;
    }

    /** Lets every node see the master with its transactions. */
    private void monitorOnAllNodes() throws IOException {
        master.write();
        monitor(Set.of("dc1", "dc2", "dc3"), replica.address());
        probeOnAllNodes(master);
    }

    /** Whether the log records the replica as one that has the master's data. */
    private boolean isReplicaKnown() {
        RegisteredCluster cluster =
                trio.dc1.state.machine().state().clusters().get("orders").orElseThrow();
        return cluster.monitoring().orElseThrow().known().stream()
                .anyMatch(known -> known.server().equals(replica.address()));
    }

    private void probeOnAllNodes(FakeDatabase server) {
        for (TestNode node : List.of(trio.dc1, trio.dc2, trio.dc3)) {
            node.controller.probeNow("orders", server.address()).join();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"master", "promotion"})
    void when_the_server_lacks_the_transactions_of_the_master_then_only_force_publishes_it(String route)
            throws IOException {
        promoteReplica();
        monitorOnAllNodes();
        master.down();

        Reply reply = report(route, replica.address());
        assertThat(reply.status()).isEqualTo(409);
        assertThat(reply.json().path("type").asText()).endsWith(route.equals("master") ? "conflict" : "not-published");
        assertThat(reply.detail()).contains("it needs 0-1:1-1", "--force");
        assertThat(published()).isEqualTo(master.address());
        assertThat(publish("orders", replica.address(), ",\"force\":true").status())
                .isEqualTo(200);
    }

    @Test
    void when_a_replica_lacks_only_the_last_transactions_then_it_is_published_with_a_warning() throws IOException {
        monitorOnAllNodes();
        await().atMost(Patience.seconds(10)).until(this::isReplicaKnown);
        promoteReplica();
        master.write();
        probeOnAllNodes(master);
        master.down();

        Reply reply = report("master", replica.address());
        assertThat(reply.json().at("/warnings/0").asText())
                .as(reply.body())
                .isEqualTo(master.address() + " has transactions that " + replica.address() + " lacks: 0-1:2-2");
        assertThat(published()).isEqualTo(replica.address());
    }

    @Test
    void when_the_master_is_not_monitored_then_a_server_needs_the_transactions_of_its_replicas() throws IOException {
        try (FakeDatabase unmonitored = new FakeDatabase(3, true)) {
            monitor(Set.of("dc1", "dc2", "dc3"), replica.address());
            replica.follow(unmonitored);
            unmonitored.write();
            assertThat(publish("orders", unmonitored.address(), ",\"force\":true")
                            .status())
                    .isEqualTo(200);
            master.write();
            probeOnAllNodes(replica);

            assertThat(report("master", master.address()).detail()).contains("it needs 0-3:1-1");
            assertThat(published()).isEqualTo(unmonitored.address());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"master", "promotion"})
    void when_the_promotion_finishes_after_the_report_then_the_server_is_published(String route) throws IOException {
        monitorOnAllNodes();
        master.readOnly = true;
        AtomicInteger statements = new AtomicInteger();
        replica.fault = sql -> {
            statements.incrementAndGet();
            return null;
        };

        CompletableFuture<Reply> reply = CompletableFuture.supplyAsync(() -> report(route, replica.address()));
        await().atMost(Patience.seconds(10)).pollInterval(Duration.ofMillis(10)).until(() -> statements.get() > 20);
        assertThat(reply).isNotDone();
        promoteReplica();

        assertThat(reply.join().status()).as(reply.join().body()).isEqualTo(200);
        assertThat(reply.join().json().has("warnings")).isFalse();
        assertThat(published()).isEqualTo(replica.address());
    }

    @ParameterizedTest
    @ValueSource(strings = {"master", "promotion"})
    void when_the_server_rejects_the_login_then_it_is_published_unless_the_master_accepts_writes(String route)
            throws IOException {
        replica.denial = "Access denied for user 'helio'";
        monitorOnAllNodes();
        promoteReplica();
        assertThat(report(route, replica.address()).detail()).contains("cannot be probed", "accepts writes");

        master.down();
        assertThat(report(route, replica.address()).json().at("/warnings/0").asText())
                .contains("cannot be probed", "published unchecked");
        assertThat(published()).isEqualTo(replica.address());
    }

    @Test
    void when_the_master_had_no_gtids_then_a_server_without_any_is_published_with_a_warning() throws IOException {
        promoteReplica();
        monitor(Set.of("dc1", "dc2", "dc3"), replica.address());
        assertThat(report("promotion", replica.address()).detail()).contains("cannot be compared", "accepts writes");

        master.down();
        assertThat(report("promotion", replica.address())
                        .json()
                        .at("/warnings/0")
                        .asText())
                .contains("cannot be compared");
        assertThat(published()).isEqualTo(replica.address());
    }

    @Test
    void when_a_hook_reports_a_server_that_nobody_has_registered_then_it_is_published_with_a_warning()
            throws IOException {
        monitor(Set.of("dc1", "dc2", "dc3"), new HostPort("127.0.0.1", 1));
        master.down();
        assertThat(report("promotion", replica.address())
                        .json()
                        .at("/warnings/0")
                        .asText())
                .contains("is not a monitored server");
        assertThat(published()).isEqualTo(replica.address());
    }

    @Test
    void when_a_new_cluster_names_a_replica_as_its_master_then_only_force_registers_it() throws IOException {
        trio = new Trio(Set.of("dc1"));
        TestNode node = trio.dc1;
        String body = "{\"master\":\"" + replica.address() + "\",\"servers\":[\"" + master.address() + "\"]";
        assertThat(node.client.call("PUT", "/v1/clusters/orders", body + "}").detail())
                .contains("is read-only");
        assertThat(node.client.get("/v1/clusters").json()).isEmpty();
        assertThat(node.client
                        .call("PUT", "/v1/clusters/orders", body + ",\"force\":true}")
                        .status())
                .isEqualTo(200);
    }

    @Test
    void when_the_master_accepts_writes_then_no_other_request_publishes_an_unlisted_address() throws IOException {
        monitor(Set.of("dc1"), replica.address());
        HostPort typo = new HostPort("127.0.0.1", 1);

        assertThat(List.of(
                        publish("orders", typo, ",\"register\":true,\"generation\":7"),
                        publish("orders", typo, ",\"expected\":\"" + master.address() + "\""),
                        publish(master.address().toString(), typo, "")))
                .allSatisfy(reply -> assertThat(reply.detail()).contains("is not a monitored server"));
        assertThat(trio.dc1
                        .client
                        .call("PUT", "/v1/clusters/orders", "{\"master\":\"" + typo + "\"}")
                        .body())
                .contains("stays " + master.address());
        assertThat(published()).isEqualTo(master.address());

        master.readOnly = true;
        assertThat(publish("orders", typo, "").status())
                .as("after another tool has demoted the master")
                .isEqualTo(200);
    }

    @Test
    void when_the_node_has_missed_a_switchover_then_it_still_refuses_an_unlisted_address() throws IOException {
        monitor(Set.of("dc3"), replica.address());
        master.readOnly = true;
        trio.dc1.log.whenCatchingUp = () -> {
            replica.follow(null);
            replica.readOnly = false;
            trio.dc1.masters.publish("orders", replica.address(), false, null, 0, "", "");
        };

        assertThat(publish("orders", new HostPort("127.0.0.1", 1), "").detail())
                .contains("the master " + replica.address() + " accepts writes");
    }

    @Test
    void when_a_monitored_server_is_given_by_another_name_then_its_listed_name_is_published() throws IOException {
        monitor(Set.of(), new HostPort("db2", 3306));

        assertThat(publish("orders", new HostPort("10.0.0.2", 3306), "").status())
                .isEqualTo(200);
        assertThat(published()).isEqualTo(new HostPort("db2", 3306));
    }

    @Test
    void when_an_unlisted_address_is_published_and_a_monitored_server_accepts_writes_then_another_is_refused()
            throws IOException {
        monitor(Set.of("dc1"), replica.address());
        publish("orders", new HostPort("127.0.0.1", 1), ",\"force\":true");

        assertThat(publish("orders", new HostPort("127.0.0.1", 2), "").body())
                .contains(master.address() + " accepts writes");
        assertThat(published().port()).isOne();
    }
}
