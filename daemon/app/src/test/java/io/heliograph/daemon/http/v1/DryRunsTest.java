package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.server.RequestOutcome;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Dry runs against a running controller, each compared with what the real request does next. {@link AbortApiTest} has
 * those of abort.
 */
@Tag("ci")
class DryRunsTest {

    private static final String ORDERS = "/v1/clusters/orders";

    private FakeDatabase one;
    private FakeDatabase two;
    private FakeDatabase three;
    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        one = new FakeDatabase(1, true);
        two = new FakeDatabase(2, true);
        three = new FakeDatabase(3, true);
        two.follow(one);
        three.follow(one);
        one.write();
        node = TestNode.monitoring();
        node.state.setMaster("orders", one.address().toString());
        node.monitor("orders", Monitoring.Kind.MYSQL, List.of(one.address(), two.address(), three.address()));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : List.of(node, one, two, three)) {
            each.close();
        }
    }

    private RegisteredCluster cluster() {
        return node.state.machine().state().clusters().get("orders").orElseThrow();
    }

    /** @param body JSON with single quotes */
    private Reply send(String method, String path, String body) {
        return node.client.call(method, path, body.replace('\'', '"'));
    }

    private JsonNode call(String method, String path, String body) {
        Reply reply = send(method, path, body);
        assertThat(reply.status()).as(reply.body()).isEqualTo(200);
        return reply.json();
    }

    private JsonNode dryRun(String method, String path) {
        List<Object> before = restrictions();
        Reply reply = switch (method) {
            case "DELETE" -> send(method, path + "?dryRun=true", "");
            case "PUT" -> send(method, path, "{'for':'1h','dryRun':true}");
            default -> send(method, path, "{'dryRun':true}");
        };
        assertThat(reply.status()).as(reply.body()).isEqualTo(200);
        assertThat(reply.headers().firstValue(RequestOutcome.HEADER)).contains("dry-run");
        assertThat(restrictions()).isEqualTo(before);
        return reply.json();
    }

    private List<Object> restrictions() {
        return List.of(cluster().restrictions(), node.state.machine().state().pausedUntil());
    }

    private String effects(String method, String path) {
        return String.join("\n", dryRun(method, path).path("effects").findValuesAsText("text"));
    }

    private static String maintenance(FakeDatabase server) {
        return ORDERS + "/maintenance/" + server.address();
    }

    private void enableAutoFailover() {
        List.of(one, two, three).forEach(each -> each.semiSync(each == one));
        call("PATCH", ORDERS, "{'autoFailover':true,'prefer':['" + two.address() + "']}");
        eventually(() -> assertThat(effects("POST", ORDERS + "/acknowledge"))
                .contains("Nothing would change", "ready, with the candidate " + two.address()));
    }

    private static void eventually(Runnable assertion) {
        await().atMost(Patience.seconds(20)).untilAsserted(assertion::run);
    }

    @Test
    void when_replicas_would_go_into_maintenance_then_the_dry_run_has_the_readiness_that_follows() {
        enableAutoFailover();

        JsonNode forecast = dryRun("PUT", maintenance(two)).path("readiness");
        assertThat(forecast.path("candidate").asText())
                .isEqualTo(three.address().toString());
        call("PUT", maintenance(two), "{'for':'1h'}");
        eventually(() -> assertThat(call("GET", ORDERS, "").path("readiness")).isEqualTo(forecast));

        assertThat(effects("PUT", maintenance(three)))
                .contains("no replica can be promoted", "stopping " + three.address() + " will block writes");
        assertThat(effects("PUT", maintenance(one))).contains("the master, " + one.address() + ", is in maintenance");
        assertThat(effects("DELETE", maintenance(two))).contains("would end", "candidate " + two.address());
    }

    @Test
    void when_the_master_has_died_during_a_pause_then_only_the_end_of_the_last_pause_would_trigger_a_failover() {
        enableAutoFailover();
        assertThat(effects("PUT", ORDERS + "/pause"))
                .contains("would last until")
                .doesNotContain("ready");
        call("PUT", ORDERS + "/pause", "{'for':'2h'}");
        assertThat(effects("PUT", ORDERS + "/pause")).contains("instead of until");
        assertThat(effects("DELETE", ORDERS + "/pause"))
                .contains("would end", "ready")
                .doesNotContain("trigger");
        one.down();
        eventually(() -> assertThat(effects("DELETE", ORDERS + "/pause")).contains("trigger an automatic failover"));

        call("PUT", "/v1/pause", "{'for':'1h'}");
        assertThat(effects("DELETE", ORDERS + "/pause"))
                .contains("all clusters are paused")
                .doesNotContain("trigger");
        assertThat(effects("DELETE", "/v1/pause"))
                .contains("1 cluster would stay paused")
                .doesNotContain("trigger");

        call("DELETE", ORDERS + "/pause", "");
        assertThat(effects("DELETE", "/v1/pause")).contains("orders: The master is dead");
        assertThat(cluster().reparentOrNull()).isNull();
        call("DELETE", "/v1/pause", "");
        eventually(() -> assertThat(cluster().master().address()).isEqualTo(two.address()));

        assertThat(effects("PUT", ORDERS + "/pause")).contains("the cooldown lasts");
        assertThat(effects("POST", ORDERS + "/acknowledge"))
                .contains("The cooldown would end")
                .doesNotContain("lasts");
    }

    @Test
    void when_a_replica_is_down_then_the_dry_run_warns_against_maintenance_of_the_other() {
        enableAutoFailover();

        three.down();

        eventually(() -> assertThat(effects("PUT", maintenance(two)))
                .contains("no replica can be promoted", "stopping " + two.address() + " will block writes"));
    }

    @Test
    void when_the_failover_delay_is_not_over_then_an_unreachable_master_is_still_reported() {
        enableAutoFailover();
        call("PATCH", ORDERS, "{'failoverDelay':'10m'}");
        call("PUT", ORDERS + "/pause", "{'for':'1h'}");

        one.down();

        eventually(() -> assertThat(effects("DELETE", ORDERS + "/pause")).contains("can follow at any moment"));
    }

    @Test
    void when_an_automatic_failover_is_running_then_the_dry_run_says_whether_it_would_wait_or_continue() {
        enableAutoFailover();
        one.down();
        two.down();
        three.down();
        Reparent failover = Reparent.of(
                Reparent.Kind.AUTOMATIC_FAILOVER, one.address(), one.address(), Reparent.Baseline.NONE, "test");
        node.commit(new Command.BeginReparent("orders", cluster().revision().value(), failover, 1));

        assertThat(effects("PUT", ORDERS + "/pause")).contains("would not abort the running failover");
        assertThat(effects("PUT", maintenance(one))).contains("The running failover would wait");
        call("PUT", maintenance(one), "{'for':'1h'}");
        assertThat(effects("DELETE", maintenance(one))).contains("would no longer wait");
    }

    @Test
    void when_only_a_time_in_a_critical_effect_differs_then_its_key_is_the_same() {
        enableAutoFailover();
        List.of(one, two, three).forEach(FakeDatabase::down);
        Reparent failover = Reparent.of(
                Reparent.Kind.AUTOMATIC_FAILOVER, one.address(), one.address(), Reparent.Baseline.NONE, "test");
        node.commit(new Command.BeginReparent("orders", cluster().revision().value(), failover, 1));

        JsonNode shorter = call("PUT", maintenance(one), "{'for':'1h','dryRun':true}");
        JsonNode longer = call("PUT", maintenance(one), "{'for':'2h','dryRun':true}");

        assertThat(shorter.at("/effects/1/text").asText())
                .contains("would wait")
                .isNotEqualTo(longer.at("/effects/1/text").asText());
        assertThat(shorter.at("/effects/1/key").textValue())
                .isNotEmpty()
                .isEqualTo(longer.at("/effects/1/key").textValue());
    }

    @Test
    void when_the_duration_is_invalid_then_the_page_gets_the_problem_without_the_name_of_the_field() {
        JsonNode problem =
                send("PUT", ORDERS + "/pause", "{'for':'soon','dryRun':true}").json();

        assertThat(problem.path("field").asText()).isEqualTo("for");
        assertThat(problem.path("fieldProblem").asText()).startsWith("should be a time from 1m");
    }

    @Test
    void when_a_restored_node_has_not_probed_the_servers_then_a_resume_gets_no_all_clear() throws IOException {
        node.close();
        node = TestNode.withLogin("dc1", Map.of("dc1", FreePorts.next()));
        node.state.setMaster("orders", one.address().toString());
        node.monitor("orders", Monitoring.Kind.MYSQL, List.of(one.address(), two.address()));
        node.setPolicy(FailoverPolicy.asynchronous(5000, List.of()));
        node.state
                .machine()
                .restore(node.state.machine().snapshotOfNextEpoch(7, 0, StateMachineFixture.RESTORE_ADMIN, List.of()));

        assertThat(effects("DELETE", "/v1/pause")).contains("restored from a snapshot", "1 cluster may fail over");
        assertThat(effects("PUT", "/v1/pause")).contains("would stay as it is");
        assertThat(effects("PUT", maintenance(two))).contains("is unknown");
    }

    @Test
    void when_automatic_failover_is_off_then_a_dry_run_does_not_call_it_ready() {
        assertThat(effects("PUT", maintenance(two))).contains("is off").doesNotContain("ready");
        assertThat(effects("PUT", "/v1/pause")).contains("concerns 0 clusters");
    }

    @Test
    void when_a_dry_run_is_requested_in_the_wrong_way_then_nothing_changes() {
        call("PUT", ORDERS + "/pause", "{'for':'2h'}");
        RegisteredCluster before = cluster();

        assertThat(List.of(
                        send("DELETE", ORDERS + "/pause?dryrun=true", ""),
                        send("DELETE", ORDERS + "/pause?dryRun=yes", ""),
                        send("DELETE", ORDERS + "/pause", "{'dryRun':true}"),
                        send("DELETE", ORDERS + "?dryRun=true", ""),
                        send("DELETE", ORDERS, "{'dryRun':true}"),
                        send("PUT", ORDERS + "/pause?dryRun=true", "{'for':'1h'}"),
                        send("POST", ORDERS + "/abort", "{'dryrun':true}"),
                        send("POST", ORDERS + "/abort", "{'expectedId':1}"),
                        send("POST", ORDERS + "/acknowledge", "{'dryRun':true,'server':'" + two.address() + "'}")))
                .allSatisfy(reply -> assertThat(reply.status()).as(reply.body()).isEqualTo(400));
        assertThat(cluster().restrictions()).isEqualTo(before.restrictions());
    }

    @Test
    void when_there_is_no_leader_then_a_dry_run_fails_like_the_write() {
        node.log.loseLeader();

        assertThat(send("DELETE", ORDERS + "/pause?dryRun=true", "").status()).isEqualTo(503);
        assertThat(send("DELETE", "/v1/pause?dryRun=true", "").status()).isEqualTo(503);
    }
}
