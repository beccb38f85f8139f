package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Reparent;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The requests around a rebuild. The test commits the leader's commands. */
class RebuildApiTest {

    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        node = TestNode.alone();
        node.state.setMaster("orders", "db1:3306");
        node.monitor(
                "orders",
                Monitoring.Kind.MYSQL,
                IntStream.rangeClosed(1, 4).mapToObj(RebuildApiTest::db).toList());
        begin(2, 1);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private static HostPort db(int number) {
        return new HostPort("db" + number, 3306);
    }

    private RegisteredCluster cluster() {
        return node.state.machine().state().clusters().get("orders").orElseThrow();
    }

    private void begin(int server, int donor) {
        node.masters.beginRebuild(
                cluster(), db(server), new Rebuild.Plan(db(donor), Rebuild.Method.HOOK, false, List.of(), 0), "");
    }

    private void beginFailover() {
        node.masters.beginReparent(
                "orders",
                cluster().revision().value(),
                Reparent.of(Reparent.Kind.MANUAL_FAILOVER, db(1), db(3), Reparent.Baseline.NONE, "why"),
                "");
    }

    /** @param fields of a JSON object, with single quotes */
    private JsonNode expect(int status, String method, String path, String fields) {
        Reply reply = node.client.call(method, "/v1/clusters/orders" + path, "{" + fields.replace('\'', '"') + "}");
        assertThat(reply.status()).as(reply.body()).isEqualTo(status);
        return reply.json();
    }

    private String detail(int status, String method, String path, String fields) {
        return expect(status, method, path, fields).path("detail").asText();
    }

    @Test
    void when_one_rebuild_is_running_then_abort_ends_it_but_its_dry_run_does_not() {
        assertThat(expect(200, "POST", "/abort", "'dryRun':true")
                        .at("/effects/0/text")
                        .asText())
                .contains("Nothing has been erased");
        assertThat(cluster().roles().rebuilding()).containsExactly(db(2));

        assertThat(expect(200, "POST", "/abort", "").at("/rebuild/phase").asText())
                .isEqualTo("aborted");
        assertThat(expect(200, "POST", "/abort", "'server':'db2:3306'")
                        .path("aborted")
                        .asBoolean(true))
                .isFalse();
    }

    @Test
    void when_several_rebuilds_are_running_then_abort_needs_a_server() {
        begin(3, 4);

        assertThat(detail(409, "POST", "/abort", "")).contains("abort orders db2:3306", "abort orders db3:3306");
        expect(200, "POST", "/abort", "'server':'db3:3306'");

        assertThat(cluster().roles().rebuilding()).containsExactly(db(2));
    }

    @Test
    void when_an_abort_may_be_meant_for_a_failover_then_the_rebuild_continues() {
        expect(200, "POST", "/abort", "'expectedId':1,'expectedPhase':'demoting'");
        beginFailover();

        assertThat(expect(200, "POST", "/abort", "").at("/lastOperation/phase").asText())
                .isEqualTo("done");
        beginFailover();
        node.commit(new Command.AbortReparent("orders", null, System.currentTimeMillis(), 3_600_000));
        assertThat(detail(409, "POST", "/abort", "")).contains("already ended");

        assertThat(cluster().roles().rebuilding()).containsExactly(db(2));
    }

    @Test
    void when_a_failover_has_ended_long_ago_then_abort_ends_the_rebuild() {
        beginFailover();
        node.commit(new Command.AbortReparent("orders", null, 1, 3_600_000));

        expect(200, "POST", "/abort", "");

        assertThat(cluster().roles().rebuilding()).isEmpty();
    }

    @Test
    void when_a_server_is_being_rebuilt_then_it_is_not_published() {
        assertThat(detail(409, "PUT", "/master", "'master':'db2:3306'")).contains("being rebuilt");
    }

    @Test
    void when_a_server_that_is_being_rebuilt_replicates_then_rejoin_still_refuses_it() throws Exception {
        node.close();
        node = TestNode.withLogin("dc1", Map.of("dc1", FreePorts.next()));
        try (FakeDatabase master = new FakeDatabase(1, true);
                FakeDatabase replica = new FakeDatabase(2, true)) {
            replica.follow(master);
            node.state.setMaster("orders", master.address().toString());
            node.monitor("orders", Monitoring.Kind.MYSQL, List.of(master.address(), replica.address()));
            String server = "'server':'" + replica.address() + "'";
            assertThat(expect(200, "POST", "/rejoin", server).path("outcome").asText())
                    .isEqualTo("unchanged");

            node.masters.beginRebuild(
                    cluster(),
                    replica.address(),
                    new Rebuild.Plan(master.address(), Rebuild.Method.HOOK, false, List.of(), 0),
                    "");

            assertThat(expect(409, "POST", "/rejoin", server)
                            .at("/blockers/0/name")
                            .asText())
                    .isEqualTo("out-of-service");
        }
    }

    @Test
    void when_a_request_is_invalid_or_the_node_has_no_login_then_the_cause_is_named() {
        assertThat(detail(400, "POST", "/rebuild", "'server':'db3:3306','method':'rsync'"))
                .contains("clone or hook");
        assertThat(detail(409, "POST", "/rebuild", "'server':'db3:3306','donor':'db9:3306'"))
                .contains("db9:3306");
        assertThat(detail(409, "POST", "/rebuild", "'server':'db3:3306'")).contains("topology.mysql");
    }

    @Test
    void when_automatic_rebuild_lacks_a_requirement_then_it_is_refused_but_automatic_failover_can_be_turned_off() {
        FailoverPolicy lossless = FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 1), List.of());
        assertThat(detail(400, "PATCH", "", "'autoRebuild':true")).contains("--auto-failover");
        node.setPolicy(lossless);
        assertThat(detail(409, "PATCH", "", "'autoRebuild':true")).contains("hooks.pre-rebuild");
        node.setPolicy(lossless.withAutoRebuild(true));
        assertThat(detail(400, "PATCH", "", "'maxDataLoss':'5s'")).contains("--no-auto-rebuild");

        expect(200, "PATCH", "", "'strict':true");
        assertThat(cluster().policy().isAutoRebuild()).isTrue();
        expect(200, "PATCH", "", "'autoFailover':false");
        assertThat(cluster().policy().isAutoRebuild()).isFalse();
    }
}
