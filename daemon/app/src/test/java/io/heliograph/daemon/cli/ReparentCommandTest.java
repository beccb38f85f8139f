package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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
    private static final String BLOCKED = json("""
            {'detail':'2 blockers','from':'db1:1','to':null,'blockers':[
             {'name':'replica-lagging','message':'db2:1 lags','ignorable':true},{'name':'no-gtid','message':'db3:1 has none','ignorable':false}]}""");

    private static final String TIMELINE =
            "'outageMillis':420,'dataLoss':'3 transactions','timeline':[{'time':'2026-01-01T10:00:00Z','type':'promoted','text':'db2:1'}]";
    private static final String STEP = "  10:00:00.000Z  promoted          db2:1";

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
                .filteredOn(request -> request.startsWith("POST"))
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
    void when_the_operation_has_a_timeline_then_its_steps_are_on_standard_error_and_its_cost_on_standard_output() {
        server.respond(200, json("{'from':'db1:1','to':'db2:1','blockers':[],'lostTransactions':2," + TIMELINE + "}"));

        Run run = run("failover a --yes");

        assertThat(run.out().lines())
                .containsExactly(
                        "failover of a completed: db1:1 -> db2:1",
                        "writes stopped for 0.4 s",
                        "data loss: 3 transactions");
        assertThat(run.err().lines()).containsExactly(STEP);
        assertThat(run("failover a --yes -o json").err()).isEmpty();
    }

    @Test
    void when_a_lossless_failover_leaves_commits_behind_then_they_are_not_called_lost() {
        String plan = "{'from':'db1:1','to':'db2:1','blockers':[],'lostTransactions':2,%s}";
        String unconfirmed = "db2:1 lacks at least 2 unconfirmed commits, which no application saw succeed";
        String possible = "failover of a is possible: db1:1 -> db2:1";

        server.respond(200, json(plan.formatted("'expectedLoss':'none'")));
        run("failover a --dry-run").expectDone(possible, "no acknowledged write would be lost", unconfirmed);
        server.respond(200, json(plan.formatted("'loss':{'outcome':'none','text':'None lost.'}")));
        run("failover a --yes").expectDone("None lost.", "failover of a completed: db1:1 -> db2:1", unconfirmed);
        server.respond(200, json(plan.formatted("'expectedLoss':'lost'")));
        assertThat(run("failover a --dry-run").out())
                .contains("at least 2 transactions")
                .doesNotContain("unconfirmed");
    }

    @Test
    void when_the_response_is_slow_then_the_steps_of_the_new_operation_are_printed_before_it() {
        server.respondAt(
                "/v1/clusters/a", json("{'lastOperation':{'id':1," + TIMELINE.replace("db2", "earlier") + "}}"));
        server.respond(200, READY).beforePost(() -> {
            await().until(() -> polls() >= 2);
            server.respondAt("/v1/clusters/a", json("{'lastOperation':{'id':2," + TIMELINE + "}}"));
            long seen = polls();
            await().until(() -> polls() >= seen + 3);
        });

        assertThat(run("switchover a").err().lines()).containsExactly(STEP);
    }

    private long polls() {
        return server.requests.stream().filter("GET /v1/clusters/a"::equals).count();
    }

    @Test
    void when_the_history_is_verbose_then_each_entry_is_followed_by_its_timeline() {
        server.respond(
                200, json("[{'cluster':'a','kind':'failover'," + TIMELINE + "},{'cluster':'a','kind':'published'}]"));

        assertThat(run("history a --timeline").out())
                .containsSubsequence("failover", STEP, "writes stopped for 0.4 s", "data loss", "published");
        assertThat(run("history a").out().lines()).hasSize(3);
    }

    @Test
    void when_an_operation_is_aborted_then_each_server_and_the_next_step_are_printed() {
        server.respond(200, json("""
{'aborted':true,'lastOperation':{'kind':'failover'},'master':'db1:1','blank':true,'cooldownBegan':true,
 'cooldownUntil':'2026-01-01T11:00:00Z','problems':[{'name':'dead-master','severity':'critical','title':'a has no master',
                        'facts':['db1:1 does not respond.'],'impact':'Writes fail.','remedy':{'step':'Start db1:1.'},'runbook':'/dead-master'}],
                        'servers':[{'server':'db1:1','state':'unreachable','note':'refused'},
 {'server':'db2:1','state':'reachable','source':'db1:1'},{'server':'db3:1','state':'reachable','source':'db1:1','applying':true}]}"""));

        run("abort a")
                .expectDone(
                        "failover of a aborted",
                        "master db1:1; the keys are empty",
                        "automatic failover is now in cooldown until 2026-01-01T11:00:00Z; end it with heliograph acknowledge a",
                        "SERVER  ROLE         SOURCE  REPLICATION   NOTE",
                        "db1:1   unreachable                        refused",
                        "db2:1   read-only    db1:1   stopped",
                        "db3:1   read-only    db1:1   applier only",
                        "",
                        "CRITICAL: a has no master (dead-master)",
                        "  db1:1 does not respond.",
                        "  Impact:      Writes fail.",
                        "  Next step:   Start db1:1.",
                        "  Runbook:     " + server.url() + "/dead-master",
                        "");
        assertThat(server.requests).containsExactly("POST /v1/clusters/a/abort");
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
                .filteredOn(request -> request.startsWith("POST"))
                .containsExactly(
                        json("POST /v1/clusters/a/failover {'dryRun':true}"),
                        json("POST /v1/clusters/a/failover {'candidate':'db2:1','maxLostTransactions':3}"));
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
            strings = {"db2:3306", "db2:3306 --yes", "--yes --force db2:3306", "db2:3306 --expected db1:3306 --wait all"
            })
    void when_failover_is_given_a_master_then_nothing_is_sent_and_the_error_names_publish(String arguments) {
        run("failover orders " + arguments).expectFailure(ExitCodes.USAGE, "heliograph publish ALIAS MASTER");
        assertThat(server.requests).isEmpty();
    }
}
