package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.command.Command;
import io.heliograph.command.Master;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Reparent.Kind;
import io.heliograph.command.failover.Reparent.Phase;
import io.heliograph.command.failover.Step;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.daemon.cli.Run;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Aborting, and the timeline. The node can probe the servers, but the test commits the leader's commands. */
class AbortApiTest {

    private static final String ORDERS = "/v1/clusters/orders";

    private FakeDatabase master;
    private FakeDatabase replica;
    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        master = new FakeDatabase(1, true);
        replica = new FakeDatabase(2, true);
        replica.follow(master);
        node = TestNode.withLogin("dc1", Map.of("dc1", FreePorts.next()));
        node.state.setMaster("orders", master.address().toString());
        node.monitor("orders", Monitoring.Kind.MYSQL, List.of(master.address(), replica.address()));
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
        replica.close();
        master.close();
    }

    private RegisteredCluster cluster() {
        return node.state.machine().state().clusters().get("orders").orElseThrow();
    }

    private void begin(Kind kind) {
        node.masters.beginReparent(
                "orders",
                cluster().revision().value(),
                Reparent.of(kind, master.address(), replica.address(), Reparent.Baseline.NONE, "why"),
                "");
    }

    private void commit(Command command) {
        node.masters.commit(command, Runnable::run).join();
    }

    private void publish(HostPort server) {
        publish(server, null);
    }

    private void publish(HostPort server, @Nullable LossOutcome outcome) {
        if (outcome != null) {
            commit(new Command.RaiseLevel(LossOutcome.LEVEL));
        }
        commit(new Command.PromoteMaster(
                cluster().reparentOrNull().id(),
                new Command.SetMaster("orders", "mysql/master", new Master(server, "", ""), null, false, "why", 1, 0),
                cluster().roles(),
                false,
                List.of(),
                3_600_000,
                null,
                outcome));
    }

    private void advance(Phase phase, Step... steps) {
        commit(new Command.AdvanceReparent(
                "orders", cluster().reparentOrNull().id(), phase, Reparent.Progress.NONE, List.of(steps)));
    }

    private JsonNode abort() {
        Reply reply = node.client.call("POST", ORDERS + "/abort", "");
        assertThat(reply.status()).as(reply.body()).isEqualTo(200);
        return reply.json();
    }

    private static JsonNode server(JsonNode response, FakeDatabase database) {
        return response.path("servers")
                .valueStream()
                .filter(each ->
                        each.path("server").asText().equals(database.address().toString()))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void when_a_failover_is_aborted_then_the_response_has_the_keys_the_cooldown_and_each_server() {
        node.setPolicy(FailoverPolicy.asynchronous(5000, List.of()));
        master.down();
        begin(Kind.MANUAL_FAILOVER);

        JsonNode aborted = abort();

        assertThat(List.of("aborted", "withdrawn", "cooldownBegan"))
                .allMatch(field -> aborted.path(field).asBoolean());
        assertThat(aborted.at("/lastOperation/phase").asText()).isEqualTo("done");
        assertThat(server(aborted, master).path("state").asText()).isEqualTo("unreachable");
        assertThat(server(aborted, replica).path("source").asText())
                .isEqualTo(master.address().toString());
        assertThat(server(aborted, replica).path("applying").asBoolean()).isTrue();
        assertThat(aborted.at("/problems/0/severity").asText()).isEqualTo("critical");

        JsonNode again = abort();
        assertThat(List.of("aborted", "cooldownBegan"))
                .noneMatch(field -> again.path(field).asBoolean());
    }

    private JsonNode dryRun() {
        RegisteredCluster before = cluster();
        JsonNode response =
                node.client.call("POST", ORDERS + "/abort", "{\"dryRun\":true}").json();
        assertThat(cluster()).isEqualTo(before);
        return response;
    }

    private String effects() {
        return String.join("\n", dryRun().path("effects").findValuesAsText("text"));
    }

    @Test
    void when_an_abort_has_a_dry_run_then_it_says_what_each_phase_would_leave_behind() {
        node.setPolicy(FailoverPolicy.asynchronous(5000, List.of()));
        assertThat(effects()).contains("nothing would change");

        begin(Kind.SWITCHOVER);
        assertThat(effects())
                .contains("rolled back", master.address().toString())
                .doesNotContain("cooldown");

        publish(replica.address());
        assertThat(effects()).contains("keys would still name " + replica.address(), "cooldown");
        assertThat(dryRun().at("/effects/0/severity").asText()).isEqualTo("critical");

        advance(Phase.REPOINTING);
        assertThat(effects()).contains("would not be repointed").doesNotContain("cooldown", "fenced");

        begin(Kind.FORCED_FAILOVER);
        assertThat(effects()).contains("keys would still name", "cooldown");
    }

    @Test
    void when_a_switchover_publishes_its_candidate_after_the_dry_run_then_the_abort_is_rejected() {
        begin(Kind.SWITCHOVER);
        JsonNode seen = dryRun().path("lastOperation");
        publish(replica.address());

        Reply reply = node.client.call(
                "POST",
                ORDERS + "/abort",
                "{\"expectedId\":%s,\"expectedPhase\":%s}".formatted(seen.path("id"), seen.path("phase")));

        assertThat(reply.status()).isEqualTo(409);
        assertThat(cluster().reparentOrNull().phase()).isEqualTo(Phase.PROMOTING);
    }

    @Test
    void when_a_switchover_is_aborted_then_the_response_follows_its_rollback() {
        begin(Kind.SWITCHOVER);

        CompletableFuture<JsonNode> response = CompletableFuture.supplyAsync(this::abort);
        await().atMost(Patience.seconds(10)).until(() -> !cluster().isDemoting());
        advance(Phase.REPOINTING);

        assertThat(response.join().at("/lastOperation/phase").asText()).isEqualTo("repointing");
    }

    @Test
    void when_a_failover_is_aborted_before_its_master_is_writable_then_its_own_request_fails() {
        master.down();
        CompletableFuture<Reply> failover =
                CompletableFuture.supplyAsync(() -> node.client.call("POST", ORDERS + "/failover", "{}"));
        await().atMost(Patience.seconds(10)).until(() -> cluster().isDemoting() || failover.isDone());
        assertThat(failover).as(() -> failover.join().body()).isNotDone();
        publish(replica.address());

        abort();

        assertThat(failover.join().status()).isEqualTo(409);
        assertThat(failover.join().json().findValuesAsText("type")).endsWith("published", "aborted");
    }

    @Test
    void when_a_failover_has_a_timeline_then_cluster_topology_and_history_show_it_with_outage_and_loss() {
        begin(Kind.MANUAL_FAILOVER);
        advance(
                Phase.DEMOTING,
                new Step(1000, Step.Type.WRITES_STOPPED, ""),
                new Step(1200, Step.Type.DATA_LOSS, "3 transactions"));
        publish(replica.address());
        assertThat(node.client
                        .get(ORDERS)
                        .json()
                        .at("/lastOperation/outageMillis")
                        .isNull())
                .isTrue();
        advance(Phase.REPOINTING, new Step(1400, Step.Type.PROMOTED, ""));

        assertThat(List.of(
                        node.client.get(ORDERS).json().path("lastOperation"),
                        node.client.get(ORDERS + "/topology").json().path("lastOperation"),
                        node.client.get("/v1/history").json().path(0)))
                .allSatisfy(operation -> {
                    assertThat(operation.path("outageMillis").asLong()).isEqualTo(400);
                    assertThat(operation.path("dataLoss").asText()).isEqualTo("3 transactions");
                    assertThat(operation.path("timeline").findValuesAsText("type"))
                            .containsExactly("started", "writes-stopped", "data-loss", "published", "promoted");
                });
    }

    /** The last operation, as the cluster and its topology show it, and the entry of the history. */
    private List<JsonNode> operations() {
        return List.of(
                node.client.get(ORDERS).json().path("lastOperation"),
                node.client.get(ORDERS + "/topology").json().path("lastOperation"),
                node.client.get("/v1/history").json().path(0));
    }

    private Run run(String command) {
        return Run.with(Map.of(), (command + " -e http://127.0.0.1:" + node.port()).split(" "));
    }

    @Test
    void when_a_failover_has_lost_writes_then_its_response_and_every_view_say_so_first() {
        assertThat(node.client.get(ORDERS).json().path("loss").isNull()).isTrue();
        master.down();
        CompletableFuture<Run> failover = CompletableFuture.supplyAsync(() -> run("failover orders --yes"));
        await().atMost(Patience.seconds(10)).until(() -> cluster().isDemoting() || failover.isDone());
        assertThat(operations().get(0).path("loss").isNull()).isTrue();

        publish(replica.address(), new LossOutcome.Lost(27));
        advance(Phase.REPOINTING, new Step(1400, Step.Type.PROMOTED, ""));
        advance(Phase.DONE);

        String text = "Writes were lost: at least 27 transactions of " + master.address() + ".";
        assertThat(failover.join().out()).startsWith(text);
        assertThat(run("cluster show orders").out()).startsWith("last change of master: " + text);
        assertThat(run("history").out().lines()).element(1).asString().startsWith("at least 27 ");
        List<JsonNode> views = new ArrayList<>(operations());
        views.add(node.client.get(ORDERS).json());
        views.add(node.client.get("/v1/clusters").json().path(0));
        assertThat(views).allSatisfy(view -> {
            assertThat(view.at("/loss/outcome").asText()).isEqualTo("lost");
            assertThat(view.at("/loss/atLeast").asLong()).isEqualTo(27);
            assertThat(view.at("/loss/cause").isNull()).isTrue();
        });
    }

    @Test
    void when_the_old_master_has_only_unconfirmed_commits_then_nothing_calls_them_data_loss() {
        begin(Kind.MANUAL_FAILOVER);
        publish(replica.address(), new LossOutcome.Unknown(LossOutcome.Cause.VANISHED_REPLICA));
        advance(Phase.DONE);
        assertThat(operations())
                .allSatisfy(each -> assertThat(each.at("/loss/cause").asText()).isEqualTo("vanished-replica"));
        assertThat(run("history").out()).contains("only assumed to have sent no ACK");

        commit(new Command.RecordLoss(
                "orders",
                operations().get(2).path("revision").asLong(),
                new MeasuredLoss("0-1:8", 1, true, LossFinding.NOT_ACKNOWLEDGED, "", 1, 0)));

        assertThat(operations()).allSatisfy(each -> {
            assertThat(each.at("/loss/outcome").asText()).isEqualTo("none");
            assertThat(each.path("dataLoss").isNull()).isTrue();
        });
        assertThat(operations().get(2).at("/measuredLoss/count").asLong()).isOne();
        for (String command : List.of("history", "history --timeline", "cluster show orders")) {
            assertThat(run(command).out())
                    .contains("1 unconfirmed commit", "0-1:8")
                    .doesNotContain("  data loss");
        }
    }

    @Test
    void when_an_operation_is_aborted_without_a_new_master_then_only_the_cluster_has_the_earlier_loss() {
        node.state.setMaster("orders", replica.address().toString());
        node.state.setMaster("orders", master.address().toString());
        begin(Kind.MANUAL_FAILOVER);

        assertThat(abort().at("/lastOperation/loss").isNull()).isTrue();
        assertThat(node.client.get(ORDERS).json().at("/loss/cause").asText()).isEqualTo("other-tool");
    }

    @Test
    void when_the_group_was_restored_then_the_status_says_how_the_pause_ends() {
        node.setPolicy(FailoverPolicy.asynchronous(5000, List.of()));

        node.state
                .machine()
                .restore(node.state.machine().snapshotOfNextEpoch(7, 0, StateMachineFixture.RESTORE_ADMIN, List.of()));

        assertThat(node.client.get("/v1/status").json().at("/pauses/0").asText())
                .endsWith(
                        "paused since the group was restored; see what its end would do with heliograph resume --dry-run");
    }
}
