package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The option {@code --wait}. */
class WaitingCommandsTest {

    private static final String WRITTEN = "{\"revision\":7,\"outcome\":\"committed\",\"changed\":true,\"entries\":"
            + "[{\"key\":\"m/a\",\"value\":\"db1:1\"}],\"delivered\":{\"dc1\":{\"internal\":true,\"consul\":DC1},"
            + "\"dc2\":{},\"dc3\":{}},\"unreachable\":[\"dc3\"]}";

    private FakeServer server;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void when_the_write_is_delivered_then_every_store_is_listed() {
        server.respond(200, WRITTEN.replace("DC1", "true"));
        Run.at(server, "publish", "a", "db1:1", "--wait", "local", "--timeout", "750ms")
                .expectDone(
                        "committed at revision 7",
                        "  m/a = db1:1",
                        "NODE  STORE     DELIVERED",
                        "dc1   internal  yes",
                        "dc1   consul    yes",
                        "dc2             not checked",
                        "dc3             no response");
        assertThat(server.requests)
                .containsExactly("PUT /v1/clusters/a/master?wait=local&timeout=750ms {\"master\":\"db1:1\"}");
    }

    @Test
    void when_the_wait_times_out_then_stderr_says_so_and_the_exit_code_is_6() {
        server.respond(202, WRITTEN.replace("DC1", "false"));
        Run run = Run.at(server, "submit", "--wait", "all");
        assertThat(run.exitCode()).isEqualTo(6);
        assertThat(run.out()).contains("committed at revision 7", "dc1   consul    not yet");
        assertThat(run.err())
                .isEqualToIgnoringNewLines("heliograph: committed, but not delivered (all) within 5s;"
                        + " delivery continues, see heliograph status");
        assertThat(server.requests).containsExactly("POST /v1/submit?wait=all&timeout=5s");
        Run json = Run.at(server, "submit", "--wait", "all", "-o", "json");
        assertThat(json.out()).isEqualToIgnoringWhitespace(WRITTEN.replace("DC1", "false"));
        assertThat(json.err()).contains("within 5s", "\"exitCode\":6");
        assertThat(json.exitCode()).isEqualTo(6);
    }

    @Test
    void when_a_command_writes_then_it_supports_wait() {
        server.respond(200, WRITTEN.replace("DC1", "true"));
        Run.at(server, "cluster", "add", "a", "db1:1", "--wait", "quorum", "--timeout", "7");
        Run.at(server, "cluster", "remove", "a", "--wait", "quorum", "--timeout", "7");
        Run.at(server, "kv", "put", "a", "1", "--wait", "quorum", "--timeout", "7");
        Run.at(server, "submit", "a", "--wait", "quorum", "--timeout", "1m");
        Run.at(server, "submit", "--wait", "committed", "--timeout", "7");
        assertThat(server.requests)
                .containsExactly(
                        "PUT /v1/clusters/a?wait=quorum&timeout=7s {\"master\":\"db1:1\"}",
                        "DELETE /v1/clusters/a?wait=quorum&timeout=7s",
                        "PUT /v1/kv/a?wait=quorum&timeout=7s {\"value\":\"1\"}",
                        "POST /v1/clusters/a/submit?wait=quorum&timeout=60s",
                        "POST /v1/submit");
    }

    @Test
    void when_wait_or_timeout_are_invalid_then_nothing_is_sent() {
        Run.at(server, "submit", "--wait", "some").expectFailure(2, "--wait", "some");
        Run.at(server, "submit", "--wait", "all", "--timeout", "0s").expectFailure(2, "--timeout");
        Run.at(server, "submit", "--timeout", "5x").expectFailure(2, "--timeout: '5x' is not a duration");
        assertThat(server.requests).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "publish a db1:1",
                "cluster add a db1:1",
                "cluster remove a --delete-keys",
                "kv put a 1",
                "kv delete a",
                "switchover a",
                "failover a --yes"
            })
    void when_any_command_waits_then_the_delivery_decides_its_exit_code(String command) {
        String[] arguments = (command + " --wait all").split(" ");
        server.respond(202, WRITTEN.replace("DC1", "false"));
        Run.at(server, arguments).expectFailure(6, "not delivered");
        server.respond(200, WRITTEN.replace("DC1", "true"));
        assertThat(Run.at(server, arguments).exitCode()).isZero();
    }
}
