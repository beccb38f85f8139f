package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.daemon.health.NamedMaster;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.fsm.StateMachine;
import io.heliograph.net.HostPort;
import io.heliograph.raft.RaftRole;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Health checks and metrics, for load balancers and monitoring. */
class HealthApiTest {

    private static TestNode node;

    @BeforeAll
    static void start() throws Exception {
        node = TestNode.alone();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void lead() {
        node.log.becomeLeader();
    }

    private static int status(String path) {
        return node.client.get(path).status();
    }

    @Test
    void when_the_process_runs_then_it_is_live_even_without_a_leader() {
        node.log.loseLeader();
        Reply reply = node.client.get("/health/live");
        assertThat(reply.status()).isEqualTo(200);
        assertThat(reply.body()).isEqualTo("live\n");
        assertThat(reply.type()).startsWith("text/plain");
    }

    @Test
    void when_the_node_has_caught_up_and_has_a_quorum_then_it_is_ready() throws Exception {
        try (TestNode fresh = TestNode.alone()) {
            assertThat(fresh.client.get("/health/ready").status()).isEqualTo(503);
            fresh.delivery.open();
            assertThat(fresh.client.get("/health/ready").status()).isEqualTo(200);
            fresh.log.loseLeader();
            assertThat(fresh.client.get("/health/ready").status()).isEqualTo(503);
            fresh.log.becomeFollower("dc1");
            assertThat(fresh.client.get("/health/ready").body()).isEqualTo("ready\n");
        }
    }

    @Test
    void when_a_restored_master_is_unverified_then_proxies_are_told_to_change_nothing() throws Exception {
        try (TestNode restored = TestNode.alone()) {
            restored.delivery.open();
            restored.log.becomeLeader();
            restored.state.setMaster("orders", "127.0.0.1:1");
            restored.monitor(
                    "orders",
                    Monitoring.Kind.MYSQL,
                    List.of(HostPort.parse("127.0.0.1:1"), HostPort.parse("127.0.0.1:2")));
            StateMachine machine = restored.state.machine();
            machine.restore(machine.snapshotOfNextEpoch(7, 0, StateMachineFixture.RESTORE_ADMIN, List.of()));

            assertThat(restored.client.get("/health/master/orders/127.0.0.1:1").status())
                    .isEqualTo(503);
            assertThat(restored.client.get("/health/master/orders/127.0.0.1:2").status())
                    .isEqualTo(503);
            assertThat(restored.client.get("/v1/clusters/orders").body()).contains("unconfirmed-master");
            assertThat(restored.health.health().join().clusters().get(0).named())
                    .as("no write has checked the stores")
                    .isNotEmpty()
                    .allMatch(named -> named.state() == NamedMaster.State.UNKNOWN);

            restored.state.setMaster("orders", "127.0.0.1:2");
            assertThat(restored.client.get("/health/master/orders/127.0.0.1:2").status())
                    .isEqualTo(200);
        }
    }

    @Test
    void when_a_proxy_checks_the_master_then_only_a_node_with_stale_state_responds_with_503() throws Exception {
        try (TestNode fresh = TestNode.alone()) {
            String master = "/health/master/orders/db1:3306";
            assertThat(fresh.client.get(master).status()).isEqualTo(503);
            fresh.delivery.open();
            fresh.log.becomeLeader();
            assertThat(fresh.client.get(master).status()).isEqualTo(404);
            fresh.state.setMaster("orders", "db1:3306");
            assertThat(fresh.client.get(master).status()).isEqualTo(200);
            assertThat(fresh.client.get("/health/master/orders/db2:3306").status())
                    .isEqualTo(409);
            assertThat(fresh.client.get("/health/master/orders/db2").status()).isEqualTo(400);

            fresh.log.loseLeader();
            assertThat(fresh.client.get(master).status()).as("an election").isEqualTo(200);
            fresh.log.loseLeader(Duration.ofMinutes(1));
            assertThat(fresh.client.get(master).status()).as("isolated").isEqualTo(503);
        }
    }

    @Test
    void when_the_node_leads_with_a_quorum_then_the_leader_check_passes() {
        assertThat(status("/health/leader")).isEqualTo(200);
        node.log.setStatus(RaftRole.LEADER, "dc1", false);
        assertThat(status("/health/leader")).isEqualTo(503);
        node.log.setStatus(RaftRole.FOLLOWER, "dc1", true);
        assertThat(node.client.get("/health/leader").body()).isEqualTo("not the leader\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/health/live",
                "/health/leader",
                "/api/leader-check",
                "/api/leader-check/503",
                "/api/routed-leader-check",
                "/api/raft-health",
                "/api/lb-check",
                "/api/_ping",
                "/api/raft-state"
            })
    void when_a_check_is_sent_as_head_or_with_a_trailing_slash_then_the_response_is_the_same(String path) {
        Reply get = node.client.get(path);
        Reply head = node.client.call("HEAD", path, "");
        assertThat(get.status()).isEqualTo(200);
        assertThat(head.status()).isEqualTo(200);
        assertThat(head.body()).isEmpty();
        assertThat(head.headers().firstValue("Content-Length"))
                .contains(Integer.toString(get.body().length()));
        assertThat(node.client.get(path + "/").body()).isEqualTo(get.body());
        assertThat(node.client.get(path + "?x=1").body()).isEqualTo(get.body());
    }

    @Test
    void when_metrics_are_scraped_then_they_include_raft_and_stores() {
        Reply reply = node.client.get("/metrics");
        assertThat(reply.type()).isEqualTo("text/plain; version=0.0.4; charset=utf-8");
        assertThat(reply.body())
                .contains("heliograph_raft_is_leader 1.0")
                .contains("heliograph_raft_has_quorum 1.0")
                .contains("heliograph_delivery_waits 0.0")
                .contains("heliograph_store_up{store=\"internal\"} 1.0")
                .contains("heliograph_store_pending{store=\"internal\"} 0.0")
                .contains("jvm_memory_used_bytes");
    }

    @Test
    void when_a_load_balancer_checks_a_replica_then_any_current_node_responds_from_its_probes() throws Exception {
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true);
                TestNode fresh = TestNode.monitoring()) {
            two.follow(one);
            two.moreStatus = Map.of("Seconds_Behind_Master", "7");
            fresh.delivery.open();
            fresh.state.setMaster("orders", one.address().toString());
            fresh.monitor("orders", Monitoring.Kind.MYSQL, List.of(one.address(), two.address()));
            fresh.log.becomeFollower("dc1");
            String replica = "/health/replica/orders/" + two.address();

            await().atMost(Patience.seconds(20))
                    .until(() -> fresh.client.get(replica).status() == 200);

            assertThat(fresh.controller.lags(List.of("orders", "unknown")))
                    .isEqualTo(Map.of("orders", Map.of(two.address(), 7)));
            assertThat(fresh.client.get(replica + "?max-lag=5s").body()).endsWith(" is 7 s behind\n");
            assertThat(fresh.client.call("HEAD", replica + "?max-lag=5s", "").status())
                    .isEqualTo(503);
            Map.of(
                            replica + "?max-lag=7s",
                            200,
                            replica + "?max-lag=7",
                            400,
                            replica + "?lag=5s",
                            400,
                            "/health/replica/orders/db2",
                            400,
                            "/health/replica/orders/db2:3306",
                            404,
                            replica.replace("orders", "users"),
                            404,
                            "/health/replica/orders/" + one.address(),
                            503)
                    .forEach((path, status) ->
                            assertThat(fresh.client.get(path).status()).as(path).isEqualTo(status));
            fresh.log.becomeLeader();
            fresh.client.call("PATCH", "/v1/clusters/orders", "{\"publishReplicas\":true,\"maxReplicaLag\":\"3s\"}");
            assertThat(fresh.client.get(replica).body()).endsWith(" is 7 s behind\n");
            assertThat(fresh.client.get(replica + "?max-lag=7s").status()).isEqualTo(200);

            fresh.log.loseLeader(Duration.ofMinutes(1));
            assertThat(fresh.client.get(replica + "?max-lag=7s").status())
                    .as("isolated")
                    .isEqualTo(503);
        }
    }
}
