package io.heliograph.daemon.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.config.Version;
import io.heliograph.daemon.cli.FakeServer;
import io.heliograph.daemon.cli.Run;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The exit codes that {@code docs/reference/cli.md} promises. */
class ExitCodesTest {

    @TempDir
    private Path directory;

    private FakeServer server;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private static String closedPort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return "http://127.0.0.1:" + socket.getLocalPort();
        }
    }

    @ParameterizedTest
    @CsvSource({"300, 1", "400, 2", "401, 1", "404, 1", "409, 1", "413, 1", "500, 1", "503, 3", "504, 4"})
    void when_the_server_responds_with_an_error_then_its_message_is_printed_and_the_status_sets_the_exit_code(
            int status, int exitCode) {
        server.respond(status, "{\"type\":\"urn:heliograph:problem:any\",\"detail\":\"the server's own words\"}");
        Run.at(server, "publish", "a", "db1:1").expectFailure(exitCode, "the server's own words");
    }

    @Test
    void when_an_error_response_has_no_message_then_the_status_is_printed() {
        server.respond(409, "{}");
        Run.at(server, "submit").expectFailure(1, "status 409");
        server.respond(502, "<html>bad gateway</html>");
        Run.at(server, "submit").expectFailure(4, server.url(), "502", "may or may not have happened");
        server.respond(500, "<html>error</html>");
        Run.at(server, "submit").expectFailure(1, server.url(), "500", "without JSON");
        server.respond(200, "hello");
        Run.at(server, "submit").expectFailure(1, "200, but without JSON");
    }

    @Test
    void when_the_server_is_down_then_reads_and_writes_exit_with_3() throws Exception {
        String url = closedPort();
        Run.atUrl(url, "cluster", "list").expectFailure(3, url + " cannot be reached", "is the server running?");
        Run.atUrl(url, "publish", "a", "db1:1").expectFailure(3, url + " cannot be reached");
    }

    @Test
    void when_the_first_endpoint_is_down_then_the_next_is_tried() throws Exception {
        server.respond(200, "{\"snapshotIndex\":1}");
        Run.atUrl(closedPort() + "," + closedPort() + "," + server.url() + "/", "snapshot", "take")
                .expectDone("snapshot at index 1");
        assertThat(server.requests).containsExactly("POST /v1/snapshots");
    }

    @Test
    void when_all_endpoints_are_down_then_all_are_listed() throws Exception {
        String one = closedPort();
        String two = closedPort();
        Run.atUrl(one + "," + two, "status").expectFailure(3, "tried all of [" + one + ", " + two + "]");
    }

    @Test
    void when_the_connection_breaks_then_a_read_exits_with_3_and_a_write_with_4_without_retry() throws Exception {
        server.respond(0, "");
        Run.at(server, "cluster", "list").expectFailure(3, "broke");
        server.requests.clear();
        try (FakeServer other = new FakeServer()) {
            Run.atUrl(server.url() + "," + other.url(), "publish", "a", "db1:1")
                    .expectFailure(4, "the write may or may not have happened");
            assertThat(other.requests).isEmpty();
        }
        assertThat(server.requests).hasSize(1);
    }

    @Test
    void when_the_request_times_out_then_a_read_exits_with_3_and_a_write_with_4() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            String url = "http://127.0.0.1:" + silent.getLocalPort();
            Run.atUrl(url, "status", "--timeout", "1").expectFailure(3, "did not respond within 1000 ms");
            // without a stamp, the write is not sent
            Run.atUrl(url, "submit", "--timeout", "1").expectFailure(3, "does not respond");
        }
        Semaphore ended = new Semaphore(0);
        server.beforePost(ended::acquireUninterruptibly);
        try {
            Run.atUrl(server.url(), "submit", "--timeout", "1")
                    .expectFailure(4, "did not respond within 1000 ms", "may or may not have happened");
        } finally {
            ended.release();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "nosuch",
                "--nosuch",
                "cluster",
                "cluster nosuch",
                "cluster add",
                "cluster add a",
                "cluster add a b c",
                "cluster list --output xml",
                "status --timeout 0",
                "status --timeout soon",
                "status --endpoint",
                "status --endpoint nowhere",
                "status --endpoint ftp://x",
                "-c discover",
                "-c",
                "kv get",
                "switchover status --check",
                "publish a",
                "snapshot",
                "leader transfer",
                "submit a b"
            })
    void when_usage_is_invalid_then_it_exits_with_2_and_one_line(String line) {
        Run.of(line.isEmpty() ? new String[0] : line.split(" ")).expectFailure(2);
    }

    @Test
    void when_an_argument_is_missing_then_the_error_names_it_and_the_help() {
        Run.of("cluster", "add", "a").expectFailure(2, "MASTER", "see heliograph cluster add --help");
        Run.of("-c", "discover")
                .expectFailure(
                        2,
                        "-c supports submit-masters-to-kv-stores, raft-leader, ",
                        ", not 'discover'; use heliograph cluster add");
        Run.of().expectFailure(2, "missing command; see heliograph --help");
    }

    @Test
    void when_help_or_version_are_requested_then_they_are_printed() {
        Run help = Run.of("--help");
        assertThat(help.exitCode()).isZero();
        assertThat(help.out()).contains("server", "status", "failover", "check-config", "help exit-codes");
        Run.of("--version").expectDone("heliograph " + Version.TEXT);
    }

    @Test
    void when_a_configuration_is_checked_then_it_exits_with_0_or_with_2_and_a_line_per_problem() throws Exception {
        Path file = directory.resolve("h.yaml");
        Run.of("check-config", "--config", file.toString()).expectFailure(2, "there is no such file");
        Files.writeString(file, "group: orders\nnode: {id: dc1, data-dir: d}\nraft: {listen: x}\n");
        Run bad = Run.of("check-config", "--config", file.toString());
        assertThat(bad.exitCode()).isEqualTo(2);
        assertThat(bad.err().lines())
                .hasSize(3)
                .allMatch(line -> line.startsWith("heliograph: " + file))
                .first()
                .isEqualTo("heliograph: " + file + ":3: raft.listen: 'x' is not host:port, for example db1:3306");
        Files.writeString(file, """
                group: orders
                node: {id: dc1, data-dir: d}
                raft:
                  listen: "127.0.0.1:1"
                  members: {dc1: {raft: "127.0.0.1:1", http: "http://127.0.0.1:2"}}
                http: {listen: "127.0.0.1:2"}
                """);
        Run.of("check-config", "--config", file.toString())
                .expectDone(file + ": valid; node dc1 of group orders, 1 member, 0 stores besides the internal one");
    }

    @Test
    void when_the_server_has_no_configuration_then_it_exits_with_2() {
        Run.of("server", "--config", directory.resolve("nosuch").toString()).expectFailure(2, "there is no such file");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "status --check --timout 5s",
                "status --nosuch --check",
                "stauts --check",
                "status --check -e",
                "status --check --timeout soon",
                "status --check \uFFFD"
            })
    void when_a_check_is_mistyped_then_its_result_is_unknown_instead_of_critical(String line) {
        Run run = Run.of(line.split(" "));
        assertThat(run.exitCode()).isEqualTo(3);
        assertThat(run.out()).startsWith("UNKNOWN: ").hasLineCount(1);
        Run json = Run.of(("-o json " + line).split(" "));
        assertThat(json.exitCode()).isEqualTo(3);
        assertThat(json.err()).contains("\"exitCode\":3");
    }

    @Test
    void when_a_request_is_partly_applied_then_it_exits_with_5() {
        server.respond(409, "{\"outcome\":\"partial\",\"detail\":\"db2:1 was published\"}");
        Run.at(server, "switchover", "a").expectFailure(5, "db2:1 was published");
    }

    @Test
    void when_the_secret_of_a_new_token_cannot_be_saved_then_the_error_says_that_the_token_exists() {
        Run.at(server, "token", "create", "hook", "--role=read", "--secret-file=" + directory.resolve("no/file"))
                .expectFailure(5, "'hook' was created", "revoke");
    }

    @Test
    void when_a_revocation_misses_a_node_then_it_exits_with_6() {
        server.respond(200, "{\"notAsked\":[\"dc3\"]}");
        Run.at(server, "token", "revoke", "hook").expectFailure(6, "revoked", "dc3");
    }

    @ParameterizedTest
    @CsvSource({"--watch, 2", "--check, 3"})
    void when_java_is_missing_then_the_start_script_says_so(String option, int exitCode) throws Exception {
        ProcessBuilder script = new ProcessBuilder("sh", "../src/main/bin/heliograph", "status", option);
        script.environment().put("JAVA_HOME", directory.toString());
        Process process = script.start();
        assertThat(process.getErrorStream().readAllBytes()).asString().contains("no usable Java found");
        assertThat(process.waitFor()).isEqualTo(exitCode);
    }
}
