package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.cli.terminal.ExitCodes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code heliograph switchover} and {@code heliograph failover}. */
class ReparentCommandTest {

    private static final String READY =
            json("{'from':'db1:1','to':'db2:1','blockers':[],'lostTransactions':0,'reason':'why'}");
    private static final String BLOCKED = json(
            """
            {'detail':'2 blockers','from':'db1:1','to':null,'blockers':[
             {'name':'replica-lagging','message':'db2:1 lags','ignorable':true},{'name':'no-gtid','message':'db3:1 has none','ignorable':false}]}""");

    private FakeServer server;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private Run run(String line) {
        return Run.at(server, line.split(" "));
    }

    private Run failoverOnTerminal(String answer) {
        return Run.typing(answer, true, "failover", "a", "-e", server.url());
    }

    @Test
    void when_the_operation_succeeds_then_both_masters_are_printed() {
        server.respond(200, READY);
        run("switchover a --candidate db2:1 --ignore x --ignore y --reason why")
                .expectDone("switchover of a completed: db1:1 -> db2:1", "reason: why");
        run("failover a --yes --force").expectDone("failover of a completed: db1:1 -> db2:1", "reason: why");
        run("failover a --dry-run").expectDone("failover of a is possible: db1:1 -> db2:1");
        assertThat(server.requests)
                .containsExactly(
                        json("POST /v1/clusters/a/switchover {'candidate':'db2:1','reason':'why','ignore':['x','y']}"),
                        json("POST /v1/clusters/a/failover {'force':true}"),
                        json("POST /v1/clusters/a/failover {'dryRun':true}"));
    }

    @Test
    void when_there_are_blockers_then_each_has_a_line_with_its_name() {
        server.respond(200, BLOCKED);
        Run dryRun = run("switchover a --dry-run");
        assertThat(dryRun.out().lines())
                .containsExactly(
                        "switchover of a is blocked:",
                        "  - replica-lagging: db2:1 lags",
                        "  - no-gtid: db3:1 has none");
        assertThat(dryRun.exitCode()).isEqualTo(ExitCodes.REFUSED);

        server.respond(409, BLOCKED);
        Run refused = run("failover a --yes");
        assertThat(refused.err().lines())
                .containsExactly(
                        "heliograph: failover of a is blocked:",
                        "  - replica-lagging: db2:1 lags",
                        "  - no-gtid: db3:1 has none");
        assertThat(refused.exitCode()).isEqualTo(ExitCodes.REFUSED);
    }

    @Test
    void when_there_is_no_terminal_then_a_failover_needs_yes_even_if_the_input_confirms() {
        Run.typing("y\n", false, "failover", "a", "-e", server.url()).expectFailure(ExitCodes.USAGE, "--yes");
        assertThat(server.requests).isEmpty();
    }

    @Test
    void when_the_operator_confirms_then_the_candidate_of_the_prompt_is_promoted() {
        server.respond(200, READY.replace(":0", ":3"));
        assertThat(failoverOnTerminal("y\n").out())
                .containsSubsequence(
                        "3 transactions", "would be lost", "Promote db2:1? [y/N]", "completed", "are lost");
        assertThat(server.requests)
                .containsExactly(
                        json("POST /v1/clusters/a/failover {'dryRun':true}"),
                        json("POST /v1/clusters/a/failover {'candidate':'db2:1'}"));
    }

    @Test
    void when_the_operator_declines_or_the_failover_is_blocked_then_only_dry_runs_are_sent() {
        server.respond(200, READY);
        failoverOnTerminal("\n").expectFailure(ExitCodes.REFUSED, "nothing changed");
        server.respond(200, BLOCKED);
        assertThat(failoverOnTerminal("y\n").err()).contains("failover of a is blocked");
        assertThat(server.requests).containsOnly(json("POST /v1/clusters/a/failover {'dryRun':true}"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "db2:3306",
                "db2:3306 --yes",
                "--yes --force db2:3306",
                "--register db2:3306",
                "db2:3306 --expected db1:3306 --wait all"
            })
    void when_failover_is_given_a_master_then_nothing_is_sent_and_the_error_names_publish(String arguments) {
        run("failover orders " + arguments).expectFailure(ExitCodes.USAGE, "heliograph publish ALIAS MASTER");
        assertThat(server.requests).isEmpty();
    }
}
