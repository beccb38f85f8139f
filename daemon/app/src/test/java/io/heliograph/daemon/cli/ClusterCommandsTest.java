package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests and output of the commands that set up, pause and show a cluster. */
class ClusterCommandsTest {

    private static final String MONITORING = """
            'monitoring':{'kind':'mysql','servers':['db1:1','db2:1'],'dataCentres':{'db1:1':'dc1'},'autoFailover':true,
             'strict':false,'maxDataLoss':null,'noPromote':[],'prefer':[],'sameDcOnly':false,'cooldownUntil':null,
             'pausedUntil':null,'maintenance':[]}""";
    private static final String WRITTEN =
            json("{'revision':7,'changed':true,'cluster':{'alias':'a','master':'db1:1'," + MONITORING + "}}");
    private static final String[] STATE = {
        "committed",
        "master of a: db1:1",
        "monitoring: db1:1@dc1, db2:1 (mysql)",
        "automatic failover: on",
        "maximum data loss: none"
    };
    private static final String NOT_FOUND = json("{'status':404,'detail':'not found'}");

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

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '`', textBlock = """
            cluster add a db1:1 => PUT /v1/clusters/a {'master':'db1:1'}
            cluster add a db1:1@dc1 --server db2:1 --server [::1]:1@dc2 --force \
              => PUT /v1/clusters/a {'master':'db1:1','servers':['db2:1','[::1]:1'],'dataCentres':{'db1:1':'dc1','[::1]:1':'dc2'},'force':true}
            cluster configure a --auto-failover => PATCH /v1/clusters/a {'autoFailover':true}
            cluster configure a --no-auto-failover --no-same-dc-only => PATCH /v1/clusters/a {'autoFailover':false,'sameDcOnly':false}
            cluster configure a --max-data-loss 5s --same-dc-only => PATCH /v1/clusters/a {'maxDataLoss':'5s','sameDcOnly':true}
            cluster configure a --prefer b:1 --prefer a:1 --no-promote c:1 => PATCH /v1/clusters/a {'noPromote':['c:1'],'prefer':['b:1','a:1']}
            cluster configure a --max-data-loss none --no-promote none --prefer none \
              => PATCH /v1/clusters/a {'maxDataLoss':'0s','noPromote':[],'prefer':[]}
            cluster configure a --server b:1@none --remove-server c:1 \
              => PATCH /v1/clusters/a {'addServers':['b:1'],'dataCentres':{'b:1':null},'removeServers':['c:1']}
            cluster configure a --no-monitor => PATCH /v1/clusters/a {'monitor':false}
            pause a --for 2h => PUT /v1/clusters/a/pause {'for':'2h'}
            """)
    void when_a_command_writes_then_it_sends_only_the_given_options_and_prints_the_resulting_state(
            String line, String request) {
        server.respond(200, WRITTEN);
        run(line).expectDone(STATE);
        assertThat(server.requests).containsExactly(json(request));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster configure a",
                "cluster configure a --force",
                "cluster add a db1:1@dc1",
                "maintenance b:1",
                "maintenance b:1 --end --for 1h",
                "maintenance b:1 --end --reason x",
                "maintenance --for 1h"
            })
    void when_options_are_missing_or_contradictory_then_nothing_is_sent(String line) {
        run(line).expectFailure(ExitCodes.USAGE);
        assertThat(server.requests).isEmpty();
    }

    @Test
    void when_a_server_is_in_maintenance_then_it_is_set_and_ended_in_its_cluster() {
        server.respond(200, WRITTEN).respondAt("/v1/clusters", json("[{'alias':'a'}]"));
        run("maintenance db2:1 --for 2h --reason patch").expectDone(STATE);
        assertThat(run("maintenance db2:1 --end").out()).startsWith("committed: the maintenance of db2:1 has ended");
        assertThat(server.requests)
                .containsExactly(
                        "GET /v1/clusters?server=db2%3A1",
                        json("PUT /v1/clusters/a/maintenance/db2%3A1 {'for':'2h','reason':'patch'}"),
                        "GET /v1/clusters?server=db2%3A1",
                        "DELETE /v1/clusters/a/maintenance/db2%3A1");
    }

    @Test
    void when_two_clusters_monitor_a_server_then_its_maintenance_needs_the_cluster() {
        server.respond(200, WRITTEN).respondAt("/v1/clusters", json("[{'alias':'a'},{'alias':'b'}]"));
        run("maintenance db2:1 --for 2h")
                .expectFailure(ExitCodes.REFUSED, "db2:1 matches 2 clusters: a, b; name one with --cluster ALIAS");
        assertThat(run("maintenance db2:1 --end --cluster b").out())
                .startsWith("committed: the maintenance of db2:1 has ended");
        assertThat(server.requests)
                .containsExactly("GET /v1/clusters?server=db2%3A1", "DELETE /v1/clusters/b/maintenance/db2%3A1");
    }

    @Test
    void when_all_clusters_are_paused_and_resumed_then_the_resulting_pause_is_printed() {
        server.respond(200, json("{'revision':7,'changed':true,'pausedUntil':'T1'}"));
        run("pause --for 2h").expectDone("automatic failover of all clusters: paused until T1");
        server.respond(200, json("{'revision':8,'changed':true,'pausedUntil':null}"));
        run("resume")
                .expectDone(
                        "automatic failover of all clusters: no group-wide pause; heliograph cluster list shows the clusters with a pause of their own");
        assertThat(server.requests).containsExactly(json("PUT /v1/pause {'for':'2h'}"), "DELETE /v1/pause");
    }

    @Test
    void when_clusters_are_listed_then_empty_columns_are_left_out() {
        server.respond(200, json("[{'alias':'c','master':'db3:1','revision':3}]"));
        run("cluster list").expectDone("ALIAS  MASTER", "c      db3:1");
        server.respond(200, json("""
                [{'alias':'a','master':'db1:1','revision':1,'severity':'critical','condition':'dead-master','message':'no response',
                  'readiness':{'blockers':[{'name':'cooldown'}]},'withdrawn':true,'blank':true,'monitoring':{'autoFailover':true,'cooldownUntil':'T1'}},
                 {'alias':'b','master':'db2:1','revision':2,'severity':'ok','condition':'none','message':'fine','readiness':{'candidate':'db4:1'},%s}]""".formatted(MONITORING)));
        run("cluster list")
                .expectDone(
                        "ALIAS  MASTER  AUTO-FAILOVER  READINESS          STATE     CONDITION",
                        "a      db1:1   cooldown       blocked: cooldown  critical  dead-master: no response; master is withdrawn, and its keys are empty",
                        "b      db2:1   on             ready: db4:1       ok");
    }

    @Test
    void when_an_unmonitored_cluster_has_problems_then_the_list_names_the_worst() {
        server.respond(200, json("[{'alias':'c','problems':[{'name':'old-master','facts':['dc3 names db1']},{}]}]"));
        assertThat(run("cluster list").out()).contains("old-master (and 1 more): dc3 names db1");
    }

    @Test
    void when_a_failover_has_chosen_no_candidate_yet_then_none_is_shown() {
        String operation = "'lastOperation':{'kind':'failover','from':'db2:1','to':'db2:1','phase':'demoting'}";
        server.respond(200, json("{'master':'db2:1'," + operation + "," + MONITORING + "}"));
        assertThat(run("cluster show a").out().lines()).contains("running failover: from db2:1, demoting");
    }

    @Test
    void when_a_failover_has_kept_the_master_then_no_change_is_shown() {
        String operation = "'lastOperation':{'kind':'failover','from':'db2:1','to':'db2:1','phase':'done'}";
        server.respond(200, json("{'master':'db2:1'," + operation + "," + MONITORING + "}"));
        assertThat(run("cluster show a").out().lines()).contains("last failover: db2:1 remains the master");
    }

    @Test
    void when_a_failover_would_promote_a_lagging_replica_then_it_is_shown_as_a_candidate() {
        server.respond(200, json("""
                {'master':'db1:1','readiness':{'automatic':true,'ready':true,'candidate':'db2:1'},%s,
                 'servers':[{'server':'db2:1','eligible':false,'blocker':'is 71 s behind'},
                  {'server':'db3:1','eligible':false,'blocker':'is 72 s behind'}]}""".formatted(MONITORING)));

        assertThat(run("cluster show a").out().lines())
                .containsSequence(
                        "candidates: db2:1",
                        "last resort: db2:1 is 71 s behind",
                        "not a candidate: db3:1 is 72 s behind");
    }

    @Test
    void when_a_monitored_cluster_is_shown_then_it_has_settings_candidates_and_probes() {
        server.respond(200, json("""
                {'master':'db1:1','message':'healthy',
                 'readiness':{'automatic':true,'blockers':[{'name':'paused','message':'it is paused','remedy':{'step':'End the pause.','command':'heliograph resume'}}]},
                 'lastOperation':{'kind':'switchover','from':'db1:1','to':'db2:1','phase':'demoting',
                  'timeline':[{'time':'2026-01-01T10:00:00.250Z','type':'blocked','text':'db2:1 lags'}]},
                 'monitoring':{'kind':'mysql','servers':['db2:1','db3:1'],'autoFailover':true,'pausedUntil':'9999-12-31T00:00:00Z',
                  'cooldownUntil':'2026-01-01T11:00:00Z',
                  'maxDataLoss':'5s','prefer':['db2:1'],'noPromote':['db3:1'],'sameDcOnly':true,
                  'maintenance':[{'server':'db3:1','until':'2026-01-01T12:00:00Z','reason':'patch'}]},
                 'servers':[
                  {'server':'db2:1','eligible':true,'blocker':null,'probes':{'dc1':{'state':'reachable','source':'db1:1','receiving':true}}},
                  {'server':'db3:1','eligible':false,'blocker':'is down','probes':{'dc1':{'state':'not_probed'}}}]}"""));
        run("cluster show a")
                .expectDone(
                        "master db1:1: healthy",
                        "monitoring: db2:1, db3:1 (mysql)",
                        "automatic failover: on, paused since the group was restored, in cooldown until 2026-01-01T11:00:00Z",
                        "maximum data loss: 5s",
                        "preferred candidates: db2:1",
                        "never promoted: db3:1",
                        "same data centre only: on",
                        "maintenance: db3:1 until 2026-01-01T12:00:00Z (patch)",
                        "failover readiness: blocked",
                        "  - paused: it is paused. End the pause. Run: heliograph resume",
                        "running switchover: db1:1 -> db2:1, demoting",
                        "  10:00:00.250Z  blocked           db2:1 lags",
                        "candidates: db2:1",
                        "not a candidate: db3:1 is down",
                        "",
                        "SERVER  STATE  LAG  GTID POSITION  NOTES",
                        "db2:1                              preferred",
                        "db3:1                              never promoted");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster show a",
                "pause a --for 1h",
                "acknowledge a",
                "failover a --dry-run",
                "switchover a --dry-run"
            })
    void when_automatic_failover_is_off_then_the_readiness_says_what_would_happen(String command) {
        String readiness =
                "'readiness':{'automatic':false,'ready':true,'candidate':'db2:1','reason':'preferred','worstCaseLossMillis':5000,'warnings':['no fencing']},"
                        + MONITORING;
        server.respond(200, json("{'cluster':{" + readiness + "}," + readiness + "}"));

        assertThat(run(command).out().lines())
                .containsSequence(
                        "failover readiness, if it were automatic: ready; would promote db2:1, preferred; worst-case data loss: 5.0 s",
                        "  - warning: no fencing");
    }

    @Test
    void when_an_unmonitored_cluster_is_shown_then_it_has_its_master() {
        server.respond(404, NOT_FOUND).respondAt("/v1/clusters/a", json("{'master':'db1:1'}"));
        run("cluster show a").expectDone("master db1:1", "monitoring: off", "automatic failover: off");
        run("cluster show b").expectFailure(ExitCodes.REFUSED, "not found");
    }

    @Test
    void when_the_server_names_a_request_field_then_the_error_names_its_option() {
        server.respond(400, json("{'detail':'the field maxDataLoss is short','field':'maxDataLoss'}"));
        run("cluster configure a --max-data-loss 1s").expectFailure(ExitCodes.USAGE, "--max-data-loss is short");
        server.respond(400, json("{'detail':'the field addServers is long','field':'addServers'}"));
        run("cluster configure a --server db1:1").expectFailure(ExitCodes.USAGE, "--server is long");
        server.respond(
                400,
                json("{'detail':'the field master has no port, and the field other is unknown','field':'master'}"));
        run("publish a db1").expectFailure(ExitCodes.USAGE, "MASTER has no port, and the field other is unknown");
    }

    private Run discover(String answers, String options) {
        server.respondAt("/v1/discover", json("""
                {'warnings':['db1:1 has 3 replicas, but only 2 were found'],'notProbed':['db8:1'],'servers':[
                 {'server':'db1:1','state':'reachable','writable':true,'source':null,'note':''},
                 {'server':'db2:1','state':'unreachable','writable':false,'source':null,'note':'no response in time'},
                 {'server':'db9:1','state':'unreachable','writable':false,'source':null,'note':'unknown host db9'}]}"""));
        return Run.typing(
                answers, false, ("cluster add a db9:1 --discover" + options + " -e " + server.url()).split(" "));
    }

    @Test
    void when_servers_are_discovered_then_the_operator_allows_each_login_and_sees_warnings_before_confirming() {
        server.respond(200, json("{'master':'db1:1'," + MONITORING + "}"));
        Run run = discover("y\n\n", "");
        assertThat(run.out())
                .containsSubsequence(
                        "These servers may belong to a: db8:1. Log in to probe them? [y/N]",
                        "db2:1 did not respond; it stays monitored",
                        "db9:1 did not respond; check its name",
                        "Monitor these 3 servers of a?");
        assertThat(run.err()).contains("warning: db1:1 has 3 replicas, but only 2 were found", "nothing changed");
        String search =
                "POST /v1/discover {'alias':'a','kind':'mysql','servers':['db1:1','db9:1'],'monitored':['db1:1','db2:1']";
        assertThat(server.requests)
                .containsExactly("GET /v1/clusters/a", json(search + "}"), json(search + ",'allowed':['db8:1']}"));
        assertThat(run.exitCode()).isEqualTo(ExitCodes.REFUSED);
    }

    @Test
    void when_discovery_has_yes_then_only_named_servers_are_probed_and_not_even_the_registered_master() {
        server.respond(200, json("{'master':'db7:1'}"));
        Run run = discover("y\ny\n", " --yes");
        assertThat(run.err()).contains("db7:1 was not probed", "db8:1 was not probed");
        assertThat(server.requests)
                .containsExactly(
                        "GET /v1/clusters/a",
                        json("POST /v1/discover {'alias':'a','servers':['db9:1']}"),
                        json("PUT /v1/clusters/a {'master':'db9:1','servers':['db1:1','db2:1','db9:1']}"));
    }

    @Test
    void when_the_cluster_is_new_then_discovery_starts_at_the_named_master() {
        server.respond(404, NOT_FOUND);
        assertThat(discover("n\nn\n", "").err()).contains("db8:1 was not probed", "nothing changed");
        assertThat(server.requests)
                .containsExactly("GET /v1/clusters/a", json("POST /v1/discover {'alias':'a','servers':['db9:1']}"));
    }

    @Test
    void when_a_cluster_is_not_protected_then_the_list_does_not_call_its_automatic_failover_on() {
        assertThat(ClusterText.autoFailover(
                        ApiClient.object().put("autoFailover", true).put("protected", false)))
                .isEqualTo("unprotected");
    }

    @ParameterizedTest
    @CsvSource({
        "accept-data a b:1, /v1/clusters/a/unsafe/accept-data, every write that it lacks is lost",
        "declare-stopped a b:1, /v1/clusters/a/unsafe/declare-stopped, a failover can lose the writes",
        "release-failovers, /v1/unsafe/release-failovers, each failover can lose"
    })
    void when_a_command_is_unsafe_then_it_names_the_loss_and_changes_nothing_until_it_is_confirmed(
            String command, String path, String loss) {
        server.respond(200, WRITTEN);
        String line = "unsafe " + command + " -e " + server.url();

        Run.typing("y\n", false, line.split(" ")).expectFailure(ExitCodes.USAGE, loss, "--yes");
        assertThat(Run.typing("y\n", true, (line + " -o json").split(" ")).exitCode())
                .isEqualTo(ExitCodes.USAGE);
        Run.typing("\n", true, line.split(" ")).expectFailure(ExitCodes.REFUSED, "not confirmed");
        assertThat(server.requests).allMatch(request -> request.contains("\"dryRun\":true"));

        assertThat(Run.typing("y\n", true, line.split(" ")).out()).containsSubsequence(loss, "[y/N]", "committed: ");
        assertThat(Run.of((line + " --yes").split(" ")).out()).startsWith("committed: ");
        assertThat(server.requests)
                .filteredOn(request -> !request.contains("dryRun"))
                .hasSize(2)
                .allMatch(request -> request.startsWith("POST " + path + " "));
    }

    @Test
    void when_errant_transactions_are_confirmed_then_the_request_names_those_that_were_shown() {
        server.respond(200, """
                {"errantTransactions":"0-2-58","blocker":null,"omissions":["purged"],
                 "transactions":[{"gtid":"0-2-58","statements":["DELETE"],"tables":["shop.t"]}]}""");

        assertThat(Run.typing("y\n", true, "unsafe", "accept-data", "a", "b:1", "-e", server.url())
                        .out())
                .containsSubsequence("0-2-58", "shop.t", "DELETE", "incomplete: purged", "[y/N]");
        assertThat(server.requests).last().asString().contains("\"expectedErrant\":\"0-2-58\"");
    }

    @Test
    void when_the_endpoint_precedes_a_group_of_commands_then_the_subcommand_uses_it() {
        Run.of("-e", server.url(), "unsafe", "release-failovers", "--yes");

        assertThat(server.requests).hasSize(1);
    }
}
