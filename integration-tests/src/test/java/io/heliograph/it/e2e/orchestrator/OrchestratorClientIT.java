package io.heliograph.it.e2e.orchestrator;

import static io.heliograph.it.e2e.orchestrator.OrchestratorClientFixture.expectBoth;
import static io.heliograph.it.e2e.orchestrator.OrchestratorClientFixture.expectBothFail;
import static io.heliograph.it.e2e.orchestrator.OrchestratorClientFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A script with curl and jq uses the orchestrator-compatible API. The command line's {@code -c} commands must print the
 * same.
 */
class OrchestratorClientIT {

    private static final String ORDERS = """
            mysql/master/orders:127.0.0.31:3306
            mysql/master/orders/hostname:127.0.0.31
            mysql/master/orders/port:3306
            mysql/master/orders/ipv4:127.0.0.31
            mysql/master/orders/ipv6:
            """;

    private static OrchestratorClientFixture nodes;
    private static HeliographGroup group;

    @BeforeAll
    static void start() {
        nodes = new OrchestratorClientFixture();
        group = nodes.group;
        // the first check of a password can outlast the timeout of the script, which would send a write twice
        group.nodes().forEach(node -> expectDone(client(node).script("clusters"), ""));
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    @BeforeEach
    void registerTwo() {
        nodes.registerTwo();
    }

    private static OrchestratorClient everyNode() {
        return nodes.everyNode();
    }

    private static OrchestratorClient client(HeliographNode... some) {
        return nodes.client(some);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "raft-health | healthy",
                "raft-leader-hostname | 127.0.0.1",
                "clusters | 127.0.0.31:3306 127.0.0.32:3307",
                "clusters-alias | 127.0.0.31:3306,orders 127.0.0.32:3307,users",
                "all-clusters-masters | 127.0.0.31:3306 127.0.0.32:3307",
                "which-cluster -alias users | 127.0.0.32:3307",
                "which-cluster -i 127.0.0.32:3307 | 127.0.0.32:3307",
                "which-cluster-alias -i 127.0.0.31:3306 | orders",
                "which-cluster-alias -alias orders | orders",
                "which-cluster-master -alias orders | 127.0.0.31:3306",
                "which-cluster-master -i 127.0.0.32:3307 | 127.0.0.32:3307",
                "which-cluster-instances -alias users | 127.0.0.32:3307",
            })
    void when_a_command_reads_then_script_and_command_print_the_same(String command, String words) {
        expectBoth(everyNode(), words.replace(' ', '\n') + "\n", command.split(" "));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "raft-state",
                "raft-peers",
                "raft-status",
                "clusters-info",
                "cluster-info/alias/orders",
                "cluster/alias/orders",
                "masters",
                "master/orders",
                "lb-check",
                "audit-recovery/alias/orders/0"
            })
    void when_a_path_is_requested_then_script_and_command_print_the_same_line(String path) {
        CliResult script = everyNode().script("api", "-path", path);
        assertThat(script.stdout()).hasLineCount(1);
        expectBoth(everyNode(), script.stdout(), "api", "-path", path);
    }

    @Test
    void when_the_leader_is_at_any_place_in_the_list_then_it_is_found() {
        HeliographNode leader = group.awaitLeader();
        HeliographNode one = group.others(leader).get(0);
        HeliographNode other = group.others(leader).get(1);
        for (OrchestratorClient client :
                List.of(client(leader, one, other), client(one, leader, other), client(one, other, leader))) {
            expectBoth(client, leader.httpUri() + "/api\n", "which-api");
        }
        expectBoth(client(one, other), one.httpUri() + "/api\n", "which-api");
        expectBoth(everyNode(), raftAddress(leader) + "\n", "raft-leader");
    }

    private static String raftAddress(HeliographNode node) {
        for (JsonNode member : node.get("/v1/members").orThrow()) {
            if (member.path("id").asText().equals(node.id())) {
                return member.path("raft").asText();
            }
        }
        throw new AssertionError(node + " is missing in its own member list");
    }

    @Test
    void when_masters_are_submitted_then_every_node_delivers_them_as_new_revisions() {
        String users =
                ORDERS.replace("orders", "users").replace("0.0.31", "0.0.32").replace("3306", "3307");
        HeliographNode follower = group.others(group.awaitLeader()).get(0);
        for (OrchestratorClient client : List.of(everyNode(), client(group.awaitLeader()), client(follower))) {
            submits(ORDERS + users, () -> client.script("submit-masters-to-kv-stores"));
            submits(ORDERS, () -> client.script("submit-masters-to-kv-stores", "-alias", "orders"));
        }
        submits(ORDERS + users, () -> everyNode().command("submit-masters-to-kv-stores"));
        submits(ORDERS, () -> everyNode().command("submit-masters-to-kv-stores", "-alias", "orders"));
    }

    private static void submits(String printed, Supplier<CliResult> client) {
        long before = revision();
        expectDone(client.get(), printed);
        assertThat(revision()).isGreaterThan(before);
        long submitted = revision();
        for (HeliographNode node : group.nodes()) {
            await(node + " delivers " + submitted)
                    .atMost(DataCentres.SOON)
                    .until(() -> storedRevision(node) >= submitted);
        }
    }

    private static long revision() {
        return group.awaitLeader()
                .get("/v1/kv/mysql/master/orders")
                .orThrow()
                .path("revision")
                .asLong();
    }

    private static long storedRevision(HeliographNode node) {
        return node.get("/v1/kv?store=internal&prefix=mysql/master/orders")
                .orThrow()
                .path(0)
                .path("revision")
                .asLong();
    }

    @Test
    void when_another_leader_is_chosen_then_leadership_is_transferred() {
        HeliographNode first = group.awaitLeader();
        HeliographNode second = group.others(first).get(0);
        expectDone(everyNode().script("raft-elect-leader", "-hostname", second.id()), second.id() + "\n");
        awaitLeader(second);
        expectDone(everyNode().command("raft-elect-leader", "-hostname", first.id()), first.id() + "\n");
        awaitLeader(first);

        expectBothFail(everyNode(), 1, ".*nosuch.*", "raft-elect-leader", "-hostname", "nosuch");
        assertThat(group.awaitLeader()).isEqualTo(first);
    }

    private static void awaitLeader(HeliographNode node) {
        await(node + " leads")
                .atMost(DataCentres.SOON)
                .until(() -> group.leader().filter(node::equals).isPresent());
    }

    @Test
    void when_aliases_change_and_clusters_are_forgotten_then_both_print_the_same() {
        String[] command = {"set-cluster-alias", "-i", "127.0.0.32:3307", "-alias"};
        for (String alias : List.of("people", "users")) {
            String[] arguments =
                    Stream.concat(Stream.of(command), Stream.of(alias)).toArray(String[]::new);
            CliResult result = alias.equals("people")
                    ? everyNode().script(arguments)
                    : everyNode().command(arguments);
            expectDone(result, "Cluster 127.0.0.32:3307 now has alias '" + alias + "'\n");
            expectBoth(everyNode(), alias + "\n", "which-cluster-alias", "-i", "127.0.0.32:3307");
        }
        expectDone(everyNode().script("forget-cluster", "-alias", "users"), "");
        expectDone(everyNode().command("forget-cluster", "-i", "127.0.0.31:3306"), "");
        expectBoth(everyNode(), "", "clusters");
    }

    /** Scripts print the name of a cluster as its master. */
    @Test
    void when_a_master_has_changed_then_the_cluster_name_follows_it() {
        group.awaitLeader()
                .put("/v1/clusters/orders/master", Map.of("master", "127.0.0.33:3306"))
                .orThrow();
        expectBoth(everyNode(), "127.0.0.33:3306\n127.0.0.32:3307\n", "all-clusters-masters");
        expectBoth(everyNode(), "127.0.0.33:3306\n", "which-cluster-instances", "-alias", "orders");
        expectBoth(everyNode(), "127.0.0.33:3306\n", "which-cluster", "-i", "127.0.0.33:3306");
        expectBoth(everyNode(), "127.0.0.33:3306\n", "which-cluster-master", "-alias", "orders");
    }
}
