package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Requests and output of {@code -c}, compatible with orchestrator-client. */
class OrchestratorCommandsTest {

    private static final String CLUSTER = "{\"ClusterName\":\"db1:3306\",\"ClusterAlias\":\"orders\"}";
    private static final String MASTER =
            "{\"Key\":{\"Hostname\":\"db2\",\"Port\":3306},\"ClusterName\":\"db1:3306\",\"ReadOnly\":false}";

    private FakeServer server;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private void expect(String path, String answer, String line, String... printed) {
        server.requests.clear();
        server.respond(200, answer);
        Run.at(server, line.split(" ")).expectDone(printed);
        assertThat(server.requests).containsExactly("GET /api/" + path);
    }

    @Test
    void when_clusters_and_masters_are_requested_then_their_names_are_printed() {
        String clusters = "[" + CLUSTER + "," + CLUSTER.replace("orders", "users") + "]";
        expect("clusters-info", clusters, "-c clusters", "db1:3306", "db1:3306");
        expect("clusters-info", clusters, "-c clusters-alias", "db1:3306,orders", "db1:3306,users");
        expect("masters", "[" + MASTER + "]", "-c all-clusters-masters", "db2:3306");
        expect("cluster-info/orders", CLUSTER, "-c which-cluster -alias orders", "db1:3306");
        expect("cluster-info/db1%3A3306", CLUSTER, "-c which-cluster-alias -i db1:3306", "orders");
        expect("master/orders", MASTER, "--command which-cluster-master --alias orders", "db2:3306");
        expect("cluster/orders", "[" + MASTER + "]", "-c which-cluster-instances -alias orders", "db2:3306");
    }

    @Test
    void when_a_command_writes_then_it_uses_v1_and_prints_the_same_as_orchestrator_client() {
        server.respond(200, "{\"entries\":[{\"key\":\"k\",\"value\":\"v\"}]}")
                .respondAt("/api/cluster-info/db1:3306", CLUSTER)
                .respondAt("/v1/members", """
                        [{"id":"dc1","raft":"b1:1","voting":false},{"id":"dc2","raft":"b2:1","voting":true}]""");

        Run.at(server, "-c", "forget-cluster", "-i", "db1:3306").expectDone();
        Run.at(server, "-c", "set-cluster-alias", "-i", "db1:3306", "-alias", "new")
                .expectDone("Cluster db1:3306 now has alias 'new'");
        Run.at(server, "-c", "raft-elect-leader", "-hostname", "b").expectDone("b");
        Run.at(server, "-c", "submit-masters-to-kv-stores", "-i", "db1:3306").expectDone("k:v");
        assertThat(Run.at(server, "-c", "submit-masters-to-kv-stores", "-o", "json")
                        .out())
                .isEqualToIgnoringWhitespace("""
                        {"Code":"OK","Message":"Submitted 1 masters","Details":[{"Key":"k","Value":"v"}]}""");

        assertThat(server.requests)
                .filteredOn(request -> !request.startsWith("GET "))
                .containsExactly(
                        "DELETE /v1/clusters/orders",
                        "POST /v1/clusters/orders/rename {\"alias\":\"new\"}",
                        "POST /v1/leader {\"to\":\"dc2\"}",
                        "POST /v1/clusters/orders/submit",
                        "POST /v1/submit");
    }

    @Test
    void when_leader_and_health_are_requested_then_they_are_printed() {
        expect("raft-leader", "\"10.0.0.1:10008\"", "-c raft-leader", "10.0.0.1:10008");
        expect("raft-health", "\"healthy\"", "-c raft-health", "healthy");
        expect(
                "health",
                "{\"Details\":{\"Hostname\":\"me\",\"IsRaftLeader\":true,\"ActiveNode\":{\"Hostname\":\"x\"}}}",
                "-c raft-leader-hostname",
                "me");
        expect(
                "health",
                "{\"Details\":{\"Hostname\":\"me\",\"IsRaftLeader\":false,\"ActiveNode\":{\"Hostname\":\"x\"}}}",
                "-c raft-leader-hostname",
                "x");
        server.respond(200, "\"\"");
        Run.at(server, "-c", "raft-leader").expectFailure(3, "cannot reach a leader");
        server.respond(200, "{\"Details\":{\"ActiveNode\":{\"Hostname\":\"\"}}}");
        Run.at(server, "-c", "raft-leader-hostname").expectFailure(3, "cannot reach a leader");
        server.respond(500, "{\"Code\":\"ERROR\",\"Message\":\"unhealthy\",\"Details\":null}");
        Run.at(server, "-c", "raft-health").expectFailure(1, "unhealthy");
    }

    @Test
    void when_a_path_is_requested_then_the_response_is_printed_on_one_line() {
        expect(
                "raft-status?x=1",
                "{\"a\":[],\"b\":[1,\"two\"],\"c\":{}}",
                "-c api --path /api/raft-status?x=1",
                "{ \"a\": [], \"b\": [ 1, \"two\" ], \"c\": {} }");
        server.respond(200, "{\"a\":1}");
        assertThat(Run.at(server, "-c", "api", "--path", "masters", "-o", "json")
                        .out())
                .isEqualToIgnoringNewLines("{  \"a\" : 1}");
    }

    @Test
    void when_orchestrator_variables_are_set_then_only_c_commands_use_them() throws Exception {
        try (FakeServer other = new FakeServer()) {
            server.respond(404, "\"Not leader\"");
            other.respond(200, "\"OK\"");
            String api = server.url() + "/api " + other.url() + "/api";
            Run.with(Map.of("ORCHESTRATOR_API", api), "-c", "which-api").expectDone(other.url() + "/api");
            Run.of("-c", "which-api", "-api", server.url() + "/").expectDone(server.url() + "/api");
            other.respond(404, "\"Not leader\"");
            Run.of("-c", "which-api", "-U", api).expectFailure(3, "is the leader or knows it");
            other.authorizations.clear();
            other.respond(200, "[]");
            Map<String, String> environment = Map.of(
                    "ORCHESTRATOR_API", other.url(),
                    "ORCHESTRATOR_AUTH_USER", "me",
                    "ORCHESTRATOR_AUTH_PASSWORD", "pass",
                    "HELIOGRAPH_ENDPOINTS", "");
            Run.with(environment, "-c", "clusters").expectDone();
            assertThat(other.authorizations).containsExactly("Basic bWU6cGFzcw==");
            Run.with(environment, "cluster", "list", "-e", other.url());
            assertThat(other.authorizations).last().isEqualTo("");
        }
    }

    /** orchestrator-client looks for the leader first, too, with a timeout of one second per node. */
    @Test
    void when_a_node_hangs_then_the_request_goes_to_the_leader() throws Exception {
        try (ServerSocket hanging = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            String list = "http://127.0.0.1:" + hanging.getLocalPort() + " " + server.url();
            server.respond(200, "[]").respondAt("/api/leader-check", "\"OK\"");
            Run.of("-c", "clusters", "-U", list).expectDone();
            server.respond(200, CLUSTER);
            Run.of("-c", "forget-cluster", "-alias", "orders", "-U", list).expectDone();
            assertThat(server.requests)
                    .containsExactly(
                            "GET /api/leader-check",
                            "GET /api/clusters-info",
                            "GET /api/leader-check",
                            "GET /api/cluster-info/orders",
                            "DELETE /v1/clusters/orders");
        }
    }

    @Test
    void when_there_is_no_leader_then_all_endpoints_are_tried() throws Exception {
        try (FakeServer other = new FakeServer()) {
            String list = server.url() + " " + other.url();
            String refusal =
                    "{\"type\":\"urn:heliograph:problem:not-available\",\"detail\":\"no quorum\",\"outcome\":\"refused\"}";
            server.respond(503, refusal);
            other.respond(503, refusal);
            Run.of("-c", "submit-masters-to-kv-stores", "-U", list).expectFailure(3, "not leader");
            assertThat(server.requests).last().isEqualTo("POST /v1/submit");
            assertThat(other.requests).last().isEqualTo("POST /v1/submit");
        }
    }

    @Test
    void when_a_password_is_an_argument_then_it_is_rejected_and_not_printed() {
        for (String option : new String[] {"-b", "-auth", "--auth"}) {
            Run run = Run.at(server, "-c", "clusters", option, "me:sesame");
            run.expectFailure(
                    2, "-b is not supported, because other users could read the password; set ORCHESTRATOR_AUTH_USER");
            assertThat(run.err()).doesNotContain("sesame");
        }
        assertThat(server.requests).isEmpty();
    }

    @Test
    void when_an_option_is_missing_then_the_error_names_it() {
        Run.of("-c", "which-cluster").expectFailure(2, "-c which-cluster needs -alias or -i");
        Run.of("-c", "set-cluster-alias", "-i", "a").expectFailure(2, "-c set-cluster-alias needs -alias");
        Run.of("-c", "raft-elect-leader").expectFailure(2, "needs --hostname");
        Run.of("-c", "api").expectFailure(2, "needs --path");
        Run.of("-c", "api", "--path", "a b", "-e", server.url()).expectFailure(2, "'/api/a b' is not a valid URL path");
    }

    @Test
    void when_a_cluster_is_forgotten_by_one_of_its_replicas_then_it_stays() {
        server.respond(200, CLUSTER);

        Run.at(server, "-c", "forget-cluster", "-i", "db2:3306").expectFailure(1, "--remove-server");

        assertThat(server.requests).allMatch(request -> request.startsWith("GET "));
    }
}
