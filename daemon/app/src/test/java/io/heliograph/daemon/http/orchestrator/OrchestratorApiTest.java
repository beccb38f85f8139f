package io.heliograph.daemon.http.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Step;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.net.HostPort;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.RaftRole;
import io.heliograph.testing.FreePorts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Bodies and statuses of the orchestrator-compatible API. */
class OrchestratorApiTest {

    private TestNode node;
    private int port;

    @BeforeEach
    void start() throws Exception {
        port = FreePorts.next();
        node = new TestNode("dc1", Map.of("dc1", port, "dc2", FreePorts.next()));
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private void expect(String path, int status, String body) {
        Reply reply = node.client.get("/api/" + path);
        assertThat(reply.body()).isEqualTo(body);
        assertThat(reply.status()).isEqualTo(status);
        assertThat(reply.type()).isEqualTo("application/json; charset=UTF-8");
    }

    private void follow() {
        node.log.setStatus(RaftRole.FOLLOWER, "unknown", true);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lab1", "db1:3311", "db2:3311"})
    void when_one_cluster_is_submitted_then_the_hint_is_its_alias_name_or_master(String hint) {
        node.state.setMaster("lab1", "db1:3311");
        node.state.setMaster("lab1", "db2:3311");
        node.state.setMaster("other", "db3:1");
        expect(
                "submit-masters-to-kv-stores/" + hint,
                200,
                "{\"Code\":\"OK\",\"Message\":\"Submitted 5 masters\",\"Details\":["
                        + "{\"Key\":\"mysql/master/lab1\",\"Value\":\"db2:3311\"},"
                        + "{\"Key\":\"mysql/master/lab1/hostname\",\"Value\":\"db2\"},"
                        + "{\"Key\":\"mysql/master/lab1/port\",\"Value\":\"3311\"},"
                        + "{\"Key\":\"mysql/master/lab1/ipv4\",\"Value\":\"10.0.0.2\"},"
                        + "{\"Key\":\"mysql/master/lab1/ipv6\",\"Value\":\"\"}]}");
    }

    @Test
    void when_all_masters_are_submitted_then_the_message_has_the_number_of_keys() {
        node.state.setMaster("a", "db1:1");
        node.state.setMaster("b", "db2:1");
        Reply reply = node.client.get("/api/submit-masters-to-kv-stores/");
        assertThat(reply.json().path("Message").asText()).isEqualTo("Submitted 10 masters");
        assertThat(reply.json().path("Details")).hasSize(10);
        assertThat(node.log.appended()).isEqualTo(1);
    }

    /** Hooks do so after a failover, which can be before the new master is published. */
    @Test
    void when_a_server_is_forgotten_then_its_cluster_stays() {
        node.state.setMaster("lab1", "db1:3311");
        Reply reply = node.client.get("/api/forget/db1/3311");
        assertThat(reply.status()).isEqualTo(500);
        assertThat(reply.json().path("Message").asText())
                .isEqualTo("db1:3311 is the master of lab1; if the cluster does not exist any more,"
                        + " call forget-cluster/lab1");
        assertThat(node.state.machine().state().clusters().get("lab1")).isPresent();
    }

    @Test
    void when_a_script_begins_a_downtime_then_the_server_is_in_maintenance_until_the_end() {
        HostPort replica = monitorLab();
        assertThat(node.client.get("/api/begin-downtime/db2/3311/me/reboot/30m").status())
                .isEqualTo(200);
        assertThat(pausedUntil(replica)).isPositive();
        assertThat(node.client.get("/api/end-downtime/db2/3311").status()).isEqualTo(200);
        assertThat(pausedUntil(replica)).isZero();
        assertThat(node.client.get("/api/begin-downtime/db3/3311/me/reboot").status())
                .isEqualTo(500);
        for (String duration : List.of("soon", "0s", "31d", "999999999d")) {
            assertThat(node.client
                            .get("/api/begin-downtime/db2/3311/me/reboot/" + duration)
                            .json()
                            .path("Message")
                            .asText())
                    .isEqualTo("the duration should be a time from 1m to 30d, such as 2h, not '" + duration + "'");
        }
        assertThat(pausedUntil(replica)).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "GET, /api/master/db1",
        "GET, /api/cluster-info/db1:3306",
        "GET, /api/topology/db2:3306",
        "GET, /api/problems/db2:3306",
        "GET, /api/replication-analysis/db2:3306",
        "GET, /api/instance/db2/3306",
        "GET, /api/begin-downtime/db2/3306/me/reboot",
        "GET, /api/submit-masters-to-kv-stores/db1:3306",
        "GET, /api/set-cluster-alias/db1:3306?alias=x",
        "GET, /api/forget-cluster/db1:3306",
        "GET, /api/graceful-master-takeover/db1/3306",
        "PUT, /v1/clusters/db1:3306",
        "PUT, /v1/clusters/db1:3306/master",
        "POST, /v1/clusters/db1:3306/promotion"
    })
    void when_an_address_matches_two_clusters_then_it_is_refused_with_their_aliases(String method, String path) {
        for (String alias : List.of("orders-x", "shop")) {
            node.state.setMaster(alias, "db1:3306");
            node.monitor(alias, Monitoring.Kind.MYSQL, List.of(HostPort.parse("db1:3306"), HostPort.parse("db2:3306")));
        }
        int appended = node.log.appended();

        Reply reply = node.client.call(method, path, method.equals("GET") ? "" : "{\"master\":\"db2:3306\"}");

        assertThat(reply.status()).isEqualTo(409);
        assertThat(reply.json().path("detail").asText()).contains("orders-x, shop");
        assertThat(node.log.appended()).isEqualTo(appended);
    }

    @Test
    void when_a_node_has_no_leader_or_has_not_caught_up_then_no_monitoring_path_reports_its_state() {
        node.state.setMaster("lab1", "db1:3311");
        List<String> paths = List.of(
                "problems",
                "problems/lab1",
                "replication-analysis",
                "replication-analysis/lab1",
                "topology/lab1",
                "search/db1",
                "all-instances",
                "downtimed",
                "instance/db1/3311",
                "instance-replicas/db1/3311",
                "check-global-recoveries");
        assertThat(paths).allMatch(path -> node.client.get("/api/" + path).status() == 200);

        node.caughtUp = false;
        assertThat(paths).allMatch(path -> node.client.get("/api/" + path).status() == 500);
        assertThat(node.client.get("/api/master/lab1").status()).isEqualTo(500);

        node.caughtUp = true;
        node.log.loseLeader();
        assertThat(paths).allMatch(path -> node.client.get("/api/" + path).status() == 500);
        assertThat(node.client.get("/api/master/lab1").status()).isEqualTo(200);
    }

    /** orchestrator-client encodes the output of {@code echo}, so each free text ends with a line feed. */
    @ParameterizedTest
    @ValueSource(
            strings = {"reboot", "disk%20100%25%20full", "https%3A%2F%2Ftickets%2F7", "a%5Cb%09c%0D%0Ad", "..", "a%3Bb"
            })
    void when_orchestrator_client_begins_a_downtime_then_any_reason_is_accepted(String reason) {
        HostPort replica = monitorLab();

        Reply reply = node.client.get("/api/begin-downtime/db2/3311/me%0A/" + reason + "%0A/1w");

        assertThat(reply.status()).as(reply.body()).isEqualTo(200);
        assertThat(pausedUntil(replica)).isPositive();
    }

    @Test
    void when_a_downtime_begins_then_the_maintenance_has_its_owner_and_reason() throws Exception {
        useRealClock();
        monitorLab();

        node.client.get("/api/begin-downtime/db2/3311/me%0A/new%0Adisk%0A");
        assertThat(maintenanceReason()).isEqualTo("me: new?disk");

        // the limit falls between the two halves of the emoji
        String start = "x".repeat(Step.MAX_REASON - "me: ".length() - 1);
        node.client.get("/api/begin-downtime/db2/3311/me/" + start + "%F0%9F%98%80");
        assertThat(maintenanceReason()).isEqualTo("me: " + start);
    }

    @Test
    void when_a_downtime_has_no_duration_then_it_lasts_ten_minutes() throws Exception {
        useRealClock();
        HostPort replica = monitorLab();

        node.client.get("/api/begin-downtime/db2/3311/me/reboot");

        assertThat(Duration.ofMillis(pausedUntil(replica) - System.currentTimeMillis()))
                .isBetween(Duration.ofMinutes(9), Duration.ofMinutes(11));
    }

    @Test
    void when_a_downtime_begins_with_an_empty_owner_then_it_does_not_end() {
        HostPort replica = monitorLab();

        node.client.get("/api/begin-downtime/db2/3311/%0A/reboot%0A/1h");

        assertThat(pausedUntil(replica)).isPositive();
    }

    /** The default node has a fake clock in the past, so each of its downtimes has already expired. */
    private void useRealClock() throws Exception {
        node.close();
        node = TestNode.withLogin("dc1", Map.of("dc1", FreePorts.next()));
    }

    private String maintenanceReason() {
        return node.client
                .get("/v1/clusters/lab1")
                .json()
                .at("/monitoring/maintenance/0/reason")
                .asText();
    }

    /** The controller does not run, so the replica stays in the set until the wait times out. */
    @Test
    void when_a_downtime_begins_then_the_response_waits_for_the_replica_to_leave_the_semi_sync_set() throws Exception {
        useRealClock();
        List<HostPort> servers = List.of(HostPort.parse("db1:1"), HostPort.parse("db2:1"), HostPort.parse("db3:1"));
        node.state.setMaster("orders", "db1:1");
        node.monitor("orders", Monitoring.Kind.MYSQL, servers);
        node.setPolicy(FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 1), List.of()));
        long start = System.nanoTime();

        assertThat(node.client.get("/api/begin-downtime/db2/1/me/reboot").status())
                .isEqualTo(200);

        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofSeconds(5));
    }

    @Test
    void when_orchestrator_client_searches_then_its_line_feed_is_ignored() {
        monitorLab();

        assertThat(node.client.get("/api/search?s=db1%0A").json()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/v1/clusters/lab1%0A",
                "/v1/kv/a%2Fb",
                "/v1/kv/a%25b",
                "/v1/clusters/a;%0Ab",
                "/v1/kv/a;%2Fb",
                "/v1/kv/a;%00",
                "/health/live%0A",
                "/%61pi/master/lab1%0A"
            })
    void when_another_path_has_such_characters_then_it_is_rejected(String path) {
        monitorLab();

        assertThat(node.client.get(path).status()).isEqualTo(400);
    }

    @ParameterizedTest
    @ValueSource(strings = {"%0A", "%0D", "%1B", "%C2%85", "%E2%80%A8"})
    void when_a_value_has_a_line_break_inside_then_the_handler_does_not_get_it(String encoded) {
        Reply reply = node.client.get("/api/forget-cluster/a" + encoded + "b%0A");

        assertThat(reply.json().path("Message").asText()).endsWith("clusterHint=a?b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"master", "cluster", "cluster-info", "downtimed"})
    void when_the_hint_is_a_replica_then_its_cluster_is_found(String path) {
        monitorLab();

        expect(
                path + "/db2:3311",
                200,
                node.client.get("/api/" + path + "/lab1").body());
    }

    @ParameterizedTest
    @CsvSource({
        "ack-recovery/cluster/lab1?comment=done%0A, heliograph acknowledge",
        "register-candidate/db2/3311/prefer, --prefer",
        "discover/db2/3311, heliograph cluster add",
        "force-master-failover/lab1, heliograph failover",
        "topology-tabulated/lab1, heliograph cluster show",
        "begin-maintenance/db2/3311/me%0A/why%0A, heliograph maintenance",
        "start-slave/db2/3311, heliograph rejoin",
        "forget/db2/3311, --remove-server",
        "forget-cluster/db2:3311, --remove-server",
        "tags/db2/3311, no replacement"
    })
    void when_a_command_is_not_supported_then_the_error_names_its_replacement(String path, String replacement) {
        monitorLab();

        Reply reply = node.client.get("/api/" + path);

        assertThat(reply.json().path("Code").asText()).isEqualTo("ERROR");
        assertThat(reply.json().path("Message").asText()).contains(replacement);
    }

    @Test
    void when_a_replica_is_dead_then_the_topology_lists_it_as_unknown() throws Exception {
        HostPort dead = new HostPort("127.0.0.1", FreePorts.next());
        try (FakeDatabase master = new FakeDatabase(1, true);
                TestNode monitor = TestNode.monitoring()) {
            monitor.state.setMaster("lab1", master.address().toString());
            monitor.monitor("lab1", Monitoring.Kind.MYSQL, List.of(master.address(), dead));

            await().untilAsserted(() -> assertThat(monitor.client
                            .get("/api/topology/lab1")
                            .json()
                            .path("Details")
                            .asText())
                    .endsWith(",rw]\n- " + dead + " [unknown,last_check_invalid,unknown,unknown]"));
            assertThat(monitor.client.get("/api/all-instances").json().findValuesAsText("ReadOnly"))
                    .containsExactly("false", "true");
        }
    }

    /** Returns the replica. */
    private HostPort monitorLab() {
        node.state.setMaster("lab1", "db1:3311");
        HostPort replica = HostPort.parse("db2:3311");
        node.monitor("lab1", Monitoring.Kind.MYSQL, List.of(HostPort.parse("db1:3311"), replica));
        return replica;
    }

    private long pausedUntil(HostPort server) {
        return node.state
                .machine()
                .state()
                .clusters()
                .get("lab1")
                .orElseThrow()
                .restrictions()
                .pausedUntil(server);
    }

    @Test
    void when_instances_are_listed_then_an_unmonitored_cluster_has_only_its_master() {
        node.state.setMaster("lab1", "db1:3311");
        node.state.setMaster("lab2", "db9:3311");
        assertThat(node.client.get("/api/all-instances").json()).hasSize(2);
        assertThat(node.client.get("/api/search?s=LAB1").json()).hasSize(1);
        assertThat(node.client.get("/api/problems").json()).isEmpty();
        assertThat(node.client
                        .get("/api/instance/db1/3311")
                        .json()
                        .path("ClusterName")
                        .asText())
                .isEqualTo("db1:3311");
        assertThat(node.client.get("/api/instance/db3/3311").status()).isEqualTo(500);
        assertThat(node.client.get("/api/topology/lab1").json().path("Details").asText())
                .isEqualTo("db1:3311 [0s,ok,unknown,rw]");
        expect("replication-analysis", 200, "{\"Code\":\"OK\",\"Message\":\"Analysis\",\"Details\":[]}");
    }

    @Test
    void when_a_list_needs_several_queries_of_the_controller_then_it_has_each_cluster_once_and_in_order()
            throws Exception {
        List<String> aliases =
                IntStream.range(100, 350).mapToObj(number -> "lab" + number).toList();
        HostPort dead = new HostPort("127.0.0.1", FreePorts.next());
        try (FakeDatabase master = new FakeDatabase(1, true);
                TestNode monitor = TestNode.monitoring()) {
            aliases.forEach(alias -> monitor.state.setMaster(alias, alias + "-db:3311"));
            monitor.state.setMaster("lab300", master.address().toString());
            monitor.monitor("lab300", Monitoring.Kind.MYSQL, List.of(master.address(), dead));

            assertThat(monitor.client.get("/api/masters").json().findValuesAsText("SuggestedClusterAlias"))
                    .isEqualTo(aliases);
            await().untilAsserted(() -> assertThat(
                            monitor.client.get("/api/problems").json().findValuesAsText("SuggestedClusterAlias"))
                    .containsExactly("lab300"));
        }
    }

    @Test
    void when_recoveries_are_disabled_then_that_is_shown_until_they_are_enabled() {
        assertThat(node.client.get("/api/disable-global-recoveries").status()).isEqualTo(200);
        assertThat(node.state.machine().state().pausedUntil()).isPositive();
        assertThat(node.client.get("/api/enable-global-recoveries").status()).isEqualTo(200);
        expect(
                "check-global-recoveries",
                200,
                "{\"Code\":\"OK\",\"Message\":\"Global recoveries enabled\",\"Details\":\"enabled\"}");
    }

    @Test
    void when_the_cluster_is_unknown_then_it_is_500_with_the_hint() {
        expect(
                "submit-masters-to-kv-stores/nosuch",
                500,
                "{\"Code\":\"ERROR\",\"Message\":\"Unable to determine cluster name. clusterHint=nosuch\",\"Details\":null}");
    }

    @Test
    void when_there_is_no_quorum_then_a_submit_is_not_leader() {
        node.state.setMaster("a", "db1:1");
        node.log.loseLeader();
        expect("submit-masters-to-kv-stores", 500, "{\"Code\":\"ERROR\",\"Message\":\"not leader\",\"Details\":null}");
        expect(
                "submit-masters-to-kv-stores/a",
                500,
                "{\"Code\":\"ERROR\",\"Message\":\"not leader\",\"Details\":null}");
    }

    @Test
    void when_a_node_has_not_caught_up_then_it_does_not_report_an_unknown_cluster() {
        node.caughtUp = false;
        node.log.loseLeader();
        expect(
                "submit-masters-to-kv-stores/a",
                500,
                "{\"Code\":\"ERROR\",\"Message\":\"not leader\",\"Details\":null}");
    }

    @Test
    void when_the_outcome_of_a_write_is_unknown_then_the_message_says_so() {
        node.state.setMaster("a", "db1:1");
        node.state.beginGroup();
        node.log.respondWith(new CommitOutcome.Unknown("timeout"));
        expect(
                "submit-masters-to-kv-stores",
                500,
                "{\"Code\":\"ERROR\",\"Message\":\"outcome unknown: timeout\",\"Details\":null}");
    }

    @Test
    void when_the_node_leads_then_the_checks_pass() {
        expect("leader-check", 200, "\"OK\"");
        expect("leader-check/503", 200, "\"OK\"");
        expect("routed-leader-check", 200, "\"OK\"");
        expect("lb-check", 200, "\"OK\"");
        expect("_ping", 200, "\"OK\"");
    }

    @ParameterizedTest
    @CsvSource({
        "503, 503",
        "404, 404",
        "429, 429",
        "599, 599",
        "200, 404",
        "204, 404",
        "100, 404",
        "0, 404",
        "-503, 404",
        "600, 404",
        "99999999999, 404",
        "abc, 404",
        "5e2, 404"
    })
    void when_the_node_does_not_lead_then_a_check_has_the_requested_status_but_never_success(String code, int status) {
        follow();
        expect("leader-check/" + code, status, "\"Not leader\"");
    }

    @Test
    void when_the_node_does_not_lead_then_a_check_is_404() {
        follow();
        expect("leader-check", 404, "\"Not leader\"");
        node.log.setStatus(RaftRole.LEADER, "dc1", false);
        expect("leader-check", 404, "\"Not leader\"");
        expect("leader-check/503", 503, "\"Not leader\"");
        expect("routed-leader-check", 404, "\"Not leader\"");
    }

    @Test
    void when_the_leader_does_not_respond_then_the_routed_check_is_404() {
        node.log.becomeFollower("dc2");
        expect("routed-leader-check", 404, "\"Not leader\"");
        node.log.loseLeader();
        expect("routed-leader-check", 404, "\"Not leader\"");
    }

    @Test
    void when_the_raft_state_is_read_then_the_response_is_a_bare_string_or_list() {
        expect("raft-leader", 200, "\"10.0.0.1:1\"");
        expect("raft-state", 200, "\"Leader\"");
        expect("raft-health", 200, "\"healthy\"");
        expect("raft-peers", 200, "[\"10.0.0.1:1\",\"10.0.0.2:1\"]");
        node.log.becomeFollower("dc2");
        expect("raft-leader", 200, "\"10.0.0.2:1\"");
        expect("raft-state", 200, "\"Follower\"");
    }

    @Test
    void when_there_is_no_quorum_then_leadership_cannot_be_transferred() {
        node.log.setStatus(RaftRole.FOLLOWER, "dc2", false);
        expect(
                "raft-yield-hint/dc1",
                500,
                "{\"Code\":\"ERROR\",\"Message\":\"Cannot yield: there is no leader\",\"Details\":null}");
    }

    @Test
    void when_there_is_no_quorum_then_the_raft_state_shows_it() {
        node.log.loseLeader();
        expect("raft-leader", 200, "\"\"");
        expect("raft-state", 200, "\"Candidate\"");
        expect("raft-health", 500, "{\"Code\":\"ERROR\",\"Message\":\"unhealthy\",\"Details\":null}");
        expect(
                "raft-status",
                200,
                "{\"RaftBind\":\"0.0.0.0:1\",\"RaftAdvertise\":\"10.0.0.1:1\",\"State\":\"Candidate\",\"Healthy\":false,"
                        + "\"IsPartOfQuorum\":false,\"Leader\":\"\",\"LeaderURI\":\"\","
                        + "\"Peers\":[\"10.0.0.1:1\",\"10.0.0.2:1\"]}");
    }

    @Test
    void when_there_is_no_quorum_then_the_last_known_leader_is_not_shown() {
        node.log.setStatus(RaftRole.FOLLOWER, "dc2", false);
        expect("raft-leader", 200, "\"\"");
        assertThat(node.client.get("/api/raft-status").json().path("LeaderURI").asText())
                .isEmpty();
    }

    @Test
    void when_the_raft_status_is_read_then_it_has_every_field() {
        expect(
                "raft-status",
                200,
                "{\"RaftBind\":\"0.0.0.0:1\",\"RaftAdvertise\":\"10.0.0.1:1\",\"State\":\"Leader\",\"Healthy\":true,"
                        + "\"IsPartOfQuorum\":true,\"Leader\":\"10.0.0.1:1\",\"LeaderURI\":\"http://127.0.0.1:" + port
                        + "\",\"Peers\":[\"10.0.0.1:1\",\"10.0.0.2:1\"]}");
    }

    @Test
    void when_a_snapshot_is_requested_then_success_means_that_it_is_complete() {
        node.state.put("k", "1");
        node.state.put("k", "2");
        expect("raft-snapshot", 200, "\"snapshot created\"");
        node.log.snapshotAt(1);
        expect("raft-snapshot", 500, "{\"Code\":\"ERROR\",\"Message\":\"snapshot is at 1, behind\",\"Details\":null}");
        node.log.failWith(new IllegalStateException("disk full"));
        Reply failed = node.client.get("/api/raft-snapshot");
        assertThat(failed.status()).isEqualTo(500);
        assertThat(failed.json().path("Message").asText()).contains("disk full");
    }
}
