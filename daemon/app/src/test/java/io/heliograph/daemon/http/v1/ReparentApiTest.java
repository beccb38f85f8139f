package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.OpenApi;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.failover.model.Hook;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Switchover and failover through {@code /v1}, against a master and two replicas. */
@Tag("ci")
class ReparentApiTest {

    private FakeDatabase master;
    private FakeDatabase two;
    private FakeDatabase three;
    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        master = new FakeDatabase(1, true);
        two = new FakeDatabase(2, true);
        three = new FakeDatabase(3, true);
        two.follow(master);
        three.follow(master);
        master.write();
        startNode(Map.of());
    }

    private void startNode(Map<Hook, Path> hooks) throws IOException {
        node = TestNode.monitoring(hooks);
        node.state.setMaster("orders", master.address().toString());
        node.monitor("orders", Monitoring.Kind.MYSQL, List.of(master.address(), two.address(), three.address()));
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        master.close();
        two.close();
        three.close();
    }

    private JsonNode post(String path, String body, int status) {
        Reply reply = node.client.call("POST", "/v1/clusters/" + path, body.replace('\'', '"'));
        assertThat(reply.status()).as(reply.body()).isEqualTo(status);
        return reply.json();
    }

    private static List<String> blockers(JsonNode response, String field) {
        return response.path("blockers").findValuesAsText(field);
    }

    private void assertMasterUnchanged() {
        assertThat(node.state.machine().state().clusters().get("orders").orElseThrow())
                .satisfies(cluster -> {
                    assertThat(cluster.master().address()).isEqualTo(master.address());
                    assertThat(cluster.reparentOrNull()).isNull();
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders/failover", "orders/failover?wait=local", "unknown/failover"})
    void when_a_failover_has_a_master_then_nothing_is_promoted_and_the_error_names_publish(String path) {
        master.down();
        JsonNode problem = post(path, "{'expected':'db1:1','master':'" + two.address() + "'}", 400);
        assertThat(problem.path("detail").asText()).contains("heliograph publish", "/master");
        assertMasterUnchanged();
    }

    @Test
    void when_a_dry_run_finds_no_blocker_then_it_names_the_candidate_and_changes_nothing() {
        JsonNode plan =
                post("orders/switchover", "{'dryRun':true,'ignore':[],'candidate':'" + three.address() + "'}", 200);
        assertThat(plan.path("to").asText()).isEqualTo(three.address().toString());
        assertThat(blockers(plan, "name")).isEmpty();
        assertMasterUnchanged();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void when_post_promote_is_configured_then_the_response_has_its_result_and_warns_of_a_failure(
            int exitCode, @TempDir Path directory) throws IOException {
        Path hook = Files.writeString(directory.resolve("hook"), "#!/bin/sh\nexit " + exitCode);
        assertThat(hook.toFile().setExecutable(true)).isTrue();
        node.close();
        startNode(Map.of(Hook.POST_PROMOTE, hook));

        JsonNode result = post("orders/switchover", "{'candidate':'" + two.address() + "'}", 200);

        assertThat(result.path("timeline").findValuesAsText("type")).contains("hook");
        assertThat(result.path("warnings").valueStream().map(JsonNode::asText))
                .hasSize(exitCode == 0 ? 0 : 1)
                .allMatch(text -> text.startsWith("post-promote failed for " + two.address() + ": exit code 3"));
    }

    /** Connections to both addresses would take the server's lock from each other. */
    @Test
    void when_a_replica_is_monitored_under_two_addresses_then_a_switchover_completes() {
        HostPort second = new HostPort("localhost", three.address().port());
        node.monitor(
                "orders", Monitoring.Kind.MYSQL, List.of(master.address(), two.address(), three.address(), second));

        post("orders/switchover", "{'candidate':'" + two.address() + "'}", 200);

        await().atMost(Patience.seconds(10))
                .until(() -> !node.state
                        .machine()
                        .state()
                        .clusters()
                        .get("orders")
                        .orElseThrow()
                        .isReparenting());
        assertThat(three.source).isEqualTo(two.address().port());
    }

    @Test
    void when_another_node_is_down_then_it_blocks_a_switchover_until_that_is_ignored_but_no_failover() {
        node.log.members(List.of(node.log.members().get(0), new GroupMember("dc3", "10.0.0.3:1", "", false)));

        JsonNode plan = post("orders/switchover", "{'dryRun':true}", 200);
        assertThat(blockers(plan, "name")).containsExactly("undeliverable");
        assertThat(post("orders/switchover", "{}", 409).path("detail").asText())
                .contains("dc3 does not respond")
                .endsWith("--ignore undeliverable");
        assertMasterUnchanged();
        assertThat(blockers(post("orders/failover", "{'dryRun':true}", 200), "name"))
                .containsExactly("master-reachable");

        post("orders/switchover", "{'ignore':['undeliverable']}", 200);
    }

    @Test
    void when_a_switchover_ignores_one_blocker_then_the_others_remain() {
        two.version = "11.4.2-MariaDB";
        three.version = two.version;
        master.privilegedClient = "cron@10.0.1.5 (connection 7)";
        String body = "{'candidate':'" + two.address() + "','ignore':[%s]}";

        JsonNode both = post("orders/switchover", body.formatted(""), 409);
        assertThat(blockers(both, "name")).containsExactly("older-version", "privileged-client");
        assertThat(blockers(both, "ignorable")).containsOnly("true");
        assertThat(both.path("problems").valueStream().map(JsonNode::asText)).isEqualTo(blockers(both, "message"));

        JsonNode one = post("orders/switchover", body.formatted("'older-version'"), 409);
        assertThat(blockers(one, "name")).containsExactly("privileged-client");
        assertThat(one.path("detail").asText()).endsWith("--ignore privileged-client");
        assertMasterUnchanged();

        JsonNode done = post("orders/switchover", body.formatted("'older-version','privileged-client'"), 200);
        assertThat(done.path("to").asText()).isEqualTo(two.address().toString());
        await().atMost(Patience.seconds(5)).until(() -> !two.readOnly);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nonsense", "dead-replica", "possible-data-loss"})
    void when_ignore_names_no_ignorable_blocker_then_the_error_lists_the_documented_ones(String name) {
        JsonNode documented = OpenApi.DOCUMENT
                .path("paths")
                .path("/v1/clusters/{alias}/switchover")
                .findPath("enum");
        assertThat(post("orders/switchover", "{'ignore':['" + name + "']}", 400)
                        .path("detail")
                        .asText())
                .endsWith("valid names: "
                        + String.join(
                                ", ",
                                documented.valueStream().map(JsonNode::asText).toList()));
    }

    @Test
    void when_no_replica_qualifies_then_the_blocker_of_each_is_listed() {
        two.moreStatus = Map.of("Seconds_Behind_Master", "30");
        three.down();
        JsonNode plan = post("orders/switchover", "{'dryRun':true}", 200);
        assertThat(plan.path("to").isNull()).isTrue();
        assertThat(blockers(plan, "name")).containsExactlyInAnyOrder("no-candidate", "replica-lagging", "dead-replica");
        assertThat(blockers(plan, "message"))
                .anyMatch(message -> message.contains(two.address().toString()))
                .anyMatch(message -> message.contains(three.address().toString()));
    }

    @Test
    void when_the_master_is_reachable_then_even_a_forced_failover_is_refused_and_points_to_switchover() {
        JsonNode problem = post("orders/failover", "{'force':true}", 409);
        assertThat(blockers(problem, "name")).containsExactly("master-reachable");
        assertThat(problem.path("detail").asText()).contains("heliograph switchover orders");
        assertMasterUnchanged();
    }

    @Test
    void when_the_master_is_dead_then_a_switchover_is_refused_and_points_to_failover() {
        master.down();
        JsonNode problem = post("orders/switchover", "{}", 409);
        assertThat(blockers(problem, "name")).containsExactly("unreachable-master");
        assertThat(problem.path("detail").asText()).endsWith("heliograph failover orders");
    }

    @Test
    void when_a_replica_is_dead_too_then_a_failover_needs_force() {
        master.down();
        three.down();
        JsonNode problem = post("orders/failover", "{}", 409);
        assertThat(blockers(problem, "name")).containsExactly("dead-replica");
        assertThat(problem.path("detail").asText()).endsWith("--force");

        JsonNode forced = post("orders/failover", "{'force':true}", 200);
        assertThat(forced.path("to").asText()).isEqualTo(two.address().toString());
        assertThat(forced.path("reason").asText()).startsWith("forced failover");
    }

    @ParameterizedTest
    @CsvSource({"switchover, local, 200", "switchover, all, 202", "failover, all, 202"})
    void when_a_request_waits_for_delivery_then_a_node_that_is_down_makes_it_202(
            String operation, String level, int status) {
        node.log.members(List.of(node.log.members().get(0), new GroupMember("dc3", "10.0.0.3:1", "", false)));
        node.delivery.open();
        String path = "orders/" + operation;
        String body = "{'ignore':['undeliverable']}";
        if (operation.equals("failover")) {
            body = "{'force':true}";
            master.down();
            await().atMost(Patience.seconds(20))
                    .until(() -> post(path, "{'force':true,'dryRun':true}", 200)
                            .path("blockers")
                            .isEmpty());
        }
        post(path + "?wait=some", body, 400);
        assertMasterUnchanged();

        JsonNode result = post(path + "?wait=" + level + "&timeout=" + (status == 200 ? "30s" : "100ms"), body, status);

        assertThat(result.path("timeline").findValuesAsText("type")).contains("promoted");
        assertThat(result.path("delivered").has("dc3")).isTrue();
    }

    @Test
    void when_a_switchover_is_aborted_after_its_publication_then_it_is_partly_applied() {
        two.fault = sql -> sql.contains("read_only = 0") ? "error" : null;
        CompletableFuture<JsonNode> response = CompletableFuture.supplyAsync(
                () -> post("orders/switchover", "{'candidate':'" + two.address() + "'}", 409),
                task -> new Thread(task).start());
        await().atMost(Patience.seconds(20))
                .until(() -> node.client
                        .call("GET", "/v1/clusters/orders", "")
                        .json()
                        .path("master")
                        .asText()
                        .equals(two.address().toString()));

        post("orders/abort", "{}", 200);

        assertThat(response.join().path("outcome").asText()).isEqualTo("partial");
        assertThat(response.join().toString()).contains("was published").doesNotContain("Nothing was changed");
    }
}
