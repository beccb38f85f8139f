package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The confirmation and the exit codes of {@code heliograph rebuild}, against canned responses. */
class RebuildCommandTest {

    private static final String ORDERS = "/v1/clusters/orders";

    private FakeServer node;

    @BeforeEach
    void start() throws IOException {
        node = new FakeServer();
        node.respondAt(ORDERS + "/rebuild", """
                {"blockers":[],"donor":"db3:3306","method":"hook","errantTransactions":"0-1:7","warnings":["it restarts"],"rebuild":%s}""".formatted(rebuild(5, "copying")));
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private static String rebuild(int id, String phase) {
        return """
                {"id":%d,"server":"db1:3306","phase":"%s","running":%b,"incomplete":true,"bytes":1048576,"totalBytes":4194304,"timeline":[
                 {"time":"2026-01-01T00:00:00Z","type":"failed","text":"an earlier attempt"},
                 {"time":"2026-01-01T00:01:00Z","type":"started","text":"this attempt"}]}""".formatted(id, phase, phase.equals("copying"));
    }

    private static String cluster(boolean hasQuorum, int id, String phase) {
        return "{\"quorum\":%b,\"rebuilds\":[%s]}".formatted(hasQuorum, rebuild(id, phase));
    }

    private Run answer(String input, boolean isTerminal) {
        return Run.typing(input, isTerminal, "rebuild", "orders", "db1:3306", "--no-wait", "-e", node.url());
    }

    private Run follow() {
        return Run.at(node, "rebuild", "orders", "db1:3306", "--yes");
    }

    @Test
    void when_the_operator_confirms_then_the_request_pins_what_was_shown() {
        Run run = answer("y\n", true);

        assertThat(run.exitCode()).isZero();
        assertThat(run.out() + run.err()).contains("db3:3306", "hook", "0-1:7", "it restarts");
        assertThat(node.requests).hasSize(2);
        assertThat(node.requests.get(1))
                .endsWith("\"donor\":\"db3:3306\",\"method\":\"hook\",\"expectedErrant\":\"0-1:7\"}");
    }

    @Test
    void when_the_operator_declines_or_has_no_terminal_then_nothing_begins() {
        answer("y\n", false).expectFailure(2, "--yes");

        assertThat(answer("\n", true).exitCode()).isEqualTo(1);
        assertThat(node.requests).singleElement().asString().contains("\"dryRun\":true");
    }

    @Test
    void when_the_rebuild_fails_after_erasing_then_the_exit_code_is_5_and_the_repair_is_named() {
        node.respondAt(ORDERS, cluster(true, 5, "failed"));

        Run run = follow();

        assertThat(run.exitCode()).isEqualTo(5);
        assertThat(run.err())
                .contains("1 MiB of 4 MiB, 25 %", "heliograph rebuild orders db1:3306")
                .doesNotContain("an earlier attempt");
    }

    @Test
    void when_another_rebuild_of_the_server_has_completed_then_the_outcome_is_unknown() {
        node.respondAt(ORDERS, cluster(true, 6, "completed"));

        assertThat(follow().exitCode()).isEqualTo(4);
        assertThat(node.requests).last().asString().endsWith("consistent=true");
    }

    @Test
    void when_the_node_has_no_quorum_then_the_command_follows_another_one() throws IOException {
        node.respondAt(ORDERS, cluster(false, 5, "copying"));
        try (FakeServer other = new FakeServer().respondAt(ORDERS, cluster(true, 5, "completed"))) {
            assertThat(Run.atUrl(node.url() + "," + other.url(), "rebuild", "orders", "db1:3306", "--yes")
                            .exitCode())
                    .isZero();
        }
    }

    @Test
    void when_no_node_has_a_quorum_until_the_timeout_then_the_outcome_is_unknown() {
        node.respondAt(ORDERS, cluster(false, 5, "copying"));

        assertThat(Run.at(node, "rebuild", "orders", "db1:3306", "--yes", "--timeout", "1s")
                        .exitCode())
                .isEqualTo(4);
    }
}
