package io.heliograph.daemon.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.http.server.ProblemKind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Failover between endpoints, and the cases in which a request must not be retried. */
@Tag("ci")
class SeveralNodesTest {

    private static final String LED = "{\"leader\":{\"id\":\"dc2\",\"http\":\"http://h:3000\"},\"hasQuorum\":true}";
    private static final String CUT_OFF = LED.replace("true", "false");
    private static final String NO_QUORUM =
            "{\"type\":\"urn:heliograph:problem:not-available\",\"title\":\"Not available\",\"status\":503,\"detail\":\"no leader\",\"outcome\":\"refused\"}";

    private FakeServer first;
    private FakeServer second;

    @BeforeEach
    void start() throws Exception {
        first = new FakeServer();
        second = new FakeServer();
    }

    @AfterEach
    void stop() {
        first.close();
        second.close();
    }

    private Run run(String... arguments) {
        return Run.atUrl(first.url() + "," + second.url(), arguments);
    }

    @Test
    void when_a_node_has_no_quorum_then_the_next_is_tried() {
        first.respond(200, CUT_OFF);
        second.respond(200, LED);
        run("leader").expectDone("dc2 http://h:3000");
        first.respond(503, NO_QUORUM);
        second.respond(200, "{\"revision\":7,\"changed\":true}");
        run("publish", "a", "db1:1").expectDone("committed at revision 7");
        first.respond(
                503,
                "{\"type\":\"urn:heliograph:problem:catching-up\",\"title\":\"Catching up\",\"detail\":\"not caught up\"}");
        second.respond(200, "[]");
        run("cluster", "list").expectDone("ALIAS  MASTER");
        first.respond(500, "{\"Code\":\"ERROR\",\"Message\":\"not leader\",\"Details\":null}");
        second.respond(200, "\"snapshot created\"");
        run("-c", "api", "-path", "raft-snapshot").expectDone("\"snapshot created\"");
    }

    @Test
    void when_no_node_has_a_quorum_then_the_first_error_is_printed() {
        first.respond(503, NO_QUORUM);
        second.respond(503, NO_QUORUM.replace("no leader", "no leader here"));
        run("submit").expectFailure(3, "no leader");
        first.respond(200, CUT_OFF);
        second.respond(200, CUT_OFF);
        run("leader").expectFailure(3, "cannot reach a leader");
        assertThat(second.requests).hasSize(2);
    }

    @Test
    void when_a_store_of_the_node_is_down_then_no_other_node_is_tried() {
        first.respond(
                503,
                "{\"type\":\"urn:heliograph:problem:store-not-available\",\"title\":\"Store not available\",\"detail\":\"consul is away\"}");
        run("kv", "list", "--store", "consul").expectFailure(3, "consul is away");
        assertThat(second.requests).isEmpty();
    }

    @Test
    void when_a_node_has_responded_then_it_gets_all_further_requests() {
        first.respond(
                503, "{\"type\":\"urn:heliograph:problem:starting\",\"title\":\"Starting\",\"detail\":\"starting\"}");
        second.respond(200, "{\"epoch\":3,\"cluster\":\"mine\",\"stores\":{\"zk\":{\"epoch\":9,\"owner\":\"other\"}}}");
        assertThat(run("adopt").exitCode()).isZero();
        assertThat(first.requests).hasSize(1);
        assertThat(second.requests)
                .containsExactly(
                        "GET /v1/epoch?everywhere=true",
                        "PUT /v1/epoch {\"atLeast\":10}",
                        "POST /v1/stores/zk/adopt {}");
    }

    /** Resolved, this path would be the one that pauses all clusters. */
    @Test
    void when_an_alias_is_a_dot_segment_then_no_request_is_sent() {
        run("pause", "..", "--for", "1h").expectFailure(2, "'.' and '..' are not valid names");
        assertThat(first.requests).isEmpty();
        assertThat(second.requests).isEmpty();
    }

    @Test
    void when_a_node_is_stopping_then_the_next_one_gets_the_write() {
        first.respond(
                503, ProblemKind.STOPPING.response("this node is stopping").body());
        second.respond(200, "{\"outcome\":\"committed\",\"revision\":1}");
        assertThat(run("submit").exitCode()).isZero();
        assertThat(second.requests).singleElement().asString().startsWith("POST /v1/submit");
    }

    @Test
    void when_the_outcome_of_a_write_is_unknown_then_it_is_never_retried() throws Exception {
        first.respond(0, "")
                .respondAt("/api/leader-check", "\"OK\"")
                .respondAt("/api/cluster-info/a", "{\"ClusterAlias\":\"a\"}")
                .respondAt("/v1/members", "[{\"id\":\"dc2\",\"voting\":true}]");
        for (String command : new String[] {
            "submit",
            "kv put a b",
            "cluster remove a",
            "-c submit-masters-to-kv-stores",
            "-c forget-cluster -alias a",
            "-c raft-elect-leader -hostname dc2",
            "-c api --path raft-add-peer/10.0.0.1:1",
            "-c api --path /api/some-path-of-tomorrow"
        }) {
            first.requests.clear();
            run(command.split(" ")).expectFailure(4, "broke", "may or may not have happened");
            assertThat(first.requests)
                    .as(command)
                    .filteredOn(request -> !request.matches("GET /(api/leader-check|api/cluster-info/a|v1/members)"))
                    .hasSize(1);
        }
        assertThat(second.requests).isEmpty();
    }

    @Test
    void when_the_first_node_hangs_then_it_gets_only_the_liveness_check() throws Exception {
        second.respond(200, "{\"revision\":7,\"changed\":true}");
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            String url = "http://127.0.0.1:" + silent.getLocalPort();
            Run.atUrl(url + "," + second.url(), "publish", "a", "db1:1").expectDone("committed at revision 7");
            Run.atUrl(url, "submit", "--timeout", "300ms").expectFailure(3, "does not respond");
            Run.atUrl(url + "," + url, "submit", "--timeout", "300ms").expectFailure(3, "does not respond");
        }
        assertThat(second.requests).hasSize(1);
    }

    /** Its machine is busy: the first connection takes longer than the liveness check. */
    @Test
    void when_only_a_slow_node_is_up_then_it_gets_the_request_despite_the_liveness_timeout() throws Exception {
        try (ServerSocket slow = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Thread late = new Thread(() -> {
                try {
                    for (int i = 0; i < 3; i++) {
                        Socket client = slow.accept();
                        if (i > 0) {
                            client.getInputStream().read(new byte[1024]);
                            client.getOutputStream()
                                    .write("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n[]".getBytes(UTF_8));
                        }
                    }
                } catch (IOException e) {
                    // the test has ended
                }
            });
            late.start();
            Run.atUrl("http://127.0.0.1:1,http://127.0.0.1:" + slow.getLocalPort(), "cluster", "list")
                    .expectDone("ALIAS  MASTER");
        }
    }

    @Test
    void when_a_read_gets_no_response_then_the_next_node_is_tried() {
        first.respond(0, "");
        second.respond(200, "[]");
        run("cluster", "list").expectDone("ALIAS  MASTER");
        second.respond(200, "\"10.0.0.1:10008\"");
        run("-c", "api", "--path", "raft-leader").expectDone("\"10.0.0.1:10008\"");
        assertThat(first.requests).hasSize(2);
    }

    @Test
    void when_it_is_verbose_then_each_request_is_printed() {
        first.respond(503, NO_QUORUM);
        second.respond(200, "{\"snapshotIndex\":1}");
        Run run = run("snapshot", "take", "--verbose");
        assertThat(run.out()).isEqualToIgnoringNewLines("snapshot at index 1");
        assertThat(run.err().lines())
                .containsExactly(
                        "heliograph: " + first.url() + " responded with 503 to POST /v1/snapshots",
                        "heliograph: no leader",
                        "heliograph: " + second.url() + " responded with 200 to POST /v1/snapshots");
    }

    @ParameterizedTest
    @CsvSource({"502, <h1>Bad Gateway</h1>", "503, no healthy upstream", "503, {\"title\":\"Stopping\"}", "504, {}"})
    void when_a_proxy_reports_an_error_then_a_write_is_unknown_and_only_a_read_is_resent(int status, String body) {
        first.respond(status, body);
        second.respond(200, LED);

        run("publish", "a", "db1:1").expectFailure(4, "responded with " + status, "may or may not have happened");
        assertThat(first.requests).hasSize(1);
        assertThat(second.requests).isEmpty();
        run("leader").expectDone("dc2 http://h:3000");
    }

    @Test
    void when_a_proxy_fails_the_liveness_check_then_it_gets_no_write() {
        first.livenessStatus = 503;
        second.respond(200, "{\"revision\":7,\"changed\":true}");
        run("publish", "a", "db1:1").expectDone("committed at revision 7");

        second.livenessStatus = 502;
        run("publish", "a", "db1:1").expectFailure(3, "a proxy");
        assertThat(first.requests).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"publish a db1:1", "submit", "kv delete a", "member remove dc4", "-c api --path forget/a/1"})
    void when_a_command_writes_then_it_sends_a_stamp_on_the_connection_that_fetched_it(String command) {
        first.stamp.set(41);

        assertThat(Run.atUrl(first.url(), command.split(" ")).exitCode()).isZero();

        assertThat(first.cookies).containsExactly("heliograph-stamp=41");
        assertThat(first.connections).hasSize(1);
    }

    @Test
    void when_a_write_moves_on_then_it_keeps_its_first_stamp() {
        first.respond(503, NO_QUORUM).stamp.set(41);
        second.stamp.set(77);

        assertThat(run("submit").exitCode()).isZero();

        assertThat(second.cookies).containsExactly("heliograph-stamp=41");
    }

    @Test
    void when_a_command_writes_twice_then_each_write_has_its_own_stamp_and_a_read_has_none() {
        first.respond(200, "{\"epoch\":3,\"stores\":{\"zk\":{\"epoch\":9,\"owner\":\"other\"}}}")
                .stamp
                .set(41);

        assertThat(run("adopt").exitCode()).isZero();

        assertThat(first.cookies).containsExactly("", "heliograph-stamp=41", "heliograph-stamp=42");
    }

    @Test
    void when_a_node_has_no_stamp_then_it_gets_only_requests_about_itself() {
        first.stampProblem = NO_QUORUM;
        second.stamp.set(77);

        assertThat(run("submit").exitCode()).isZero();
        Run.atUrl(first.url(), "submit").expectFailure(3, "no leader");
        assertThat(run("snapshot", "take").exitCode()).isZero();

        assertThat(first.requests).containsExactly("POST /v1/snapshots");
        assertThat(second.cookies).containsExactly("heliograph-stamp=77");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster list",
                "cluster show a",
                "cluster export",
                "history",
                "kv get a",
                "kv list",
                "token list",
                "member list"
            })
    void when_a_node_is_behind_then_it_is_read_only_if_no_node_is_current(String command) {
        first.behind = "2026-01-02T03:04:05Z";

        assertThat(run(command.split(" ")).err()).isEmpty();
        assertThat(first.requests).isEmpty();

        second.behind = first.behind;
        assertThat(run(command.split(" ")).err().lines())
                .singleElement()
                .asString()
                .contains("found no current node", first.url(), "2026-01-02T03:04:05Z");

        second.behind = "2026-01-02T03:09:00Z";
        assertThat(run(command.split(" ")).err()).contains(second.url()).doesNotContain(first.url());
    }

    @Test
    void when_a_node_is_behind_then_its_own_stores_are_still_read_there() {
        first.respond(200, "[]").behind = "2026-01-02T03:04:05Z";

        assertThat(run("kv", "list", "--store", "consul").err()).isEmpty();

        assertThat(first.requests).hasSize(1);
        assertThat(second.requests).isEmpty();
    }
}
