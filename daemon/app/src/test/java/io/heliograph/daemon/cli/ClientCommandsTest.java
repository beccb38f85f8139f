package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.testing.Patience;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests and output of the commands. */
class ClientCommandsTest {

    private static final String WRITTEN = "{\"revision\":7,\"outcome\":\"committed\",\"changed\":true,\"entries\":"
            + "[{\"key\":\"m/a\",\"value\":\"db1:1\"},{\"key\":\"m/a/port\",\"value\":\"1\"}]}";
    private static final String[] WRITTEN_LINES = {"committed at revision 7", "  m/a = db1:1", "  m/a/port = 1"};

    private static final String AHEAD =
            "{\"epoch\":3,\"stores\":{\"internal\":{\"epoch\":0,\"fenced\":false,\"problem\":\"\"},"
                    + "\"consul\":{\"epoch\":7,\"fenced\":true,\"problem\":\"\"},"
                    + "\"zk\":{\"epoch\":0,\"fenced\":false,\"problem\":\"away\"}}}";

    private static final String READ_EPOCHS = "GET /v1/epoch?everywhere=true";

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
    void when_a_cluster_is_added_then_the_written_keys_are_printed() {
        server.respond(200, WRITTEN);
        Run.at(server, "cluster", "add", "a ß", "db1:1").expectDone(WRITTEN_LINES);
        assertThat(server.requests).containsExactly("PUT /v1/clusters/a%20%C3%9F {\"master\":\"db1:1\"}");
    }

    @Test
    void when_a_store_has_a_higher_epoch_then_adopt_raises_the_epoch_above_it() {
        server.respond(200, AHEAD);
        Run.at(server, "adopt")
                .expectDone(
                        "NODE         STORE     EPOCH  NOTE",
                        "(this node)  internal  0",
                        "(this node)  consul    7      holds newer revisions than ours",
                        "(this node)  zk        -      cannot be read: away",
                        "epoch raised from 3 to 8");
        assertThat(server.requests).containsExactly(READ_EPOCHS, "PUT /v1/epoch {\"atLeast\":8}");
    }

    @Test
    void when_a_store_of_another_node_is_fenced_then_adopt_raises_the_epoch_above_it() {
        server.respond(
                200,
                "{'cluster':'c','epoch':1,'stores':{},'elsewhere':{'dc2':{'stores':{'consul':{'epoch':1,'fenced':true}}}}}"
                        .replace('\'', '"'));
        Run.at(server, "adopt")
                .expectDone(
                        "NODE  STORE   EPOCH  NOTE",
                        "dc2   consul  1      holds newer revisions than ours",
                        "epoch raised from 1 to 2");
        assertThat(server.requests).containsExactly(READ_EPOCHS, "PUT /v1/epoch {\"atLeast\":2}");
    }

    @Test
    void when_adopt_is_a_dry_run_or_not_needed_then_nothing_is_changed() {
        server.respond(200, AHEAD);
        Run.at(server, "adopt", "--dry-run", "--store", "consul")
                .expectDone(
                        "NODE         STORE   EPOCH  NOTE",
                        "(this node)  consul  7      holds newer revisions than ours",
                        "epoch would be raised from 3 to 8");
        Run.at(server, "adopt", "--store", "internal")
                .expectDone(
                        "NODE         STORE     EPOCH  NOTE",
                        "(this node)  internal  0",
                        "nothing to adopt; the epoch is 3");
        assertThat(server.requests).containsExactly(READ_EPOCHS, READ_EPOCHS);
    }

    @Test
    void when_a_write_changes_nothing_then_the_old_revision_is_printed() {
        server.respond(200, "{\"revision\":7,\"changed\":false,\"entries\":[]}");
        Run.at(server, "cluster", "add", "a", "db1:1").expectDone("unchanged since revision 7");
    }

    @Test
    void when_a_cluster_is_removed_then_the_output_says_that_the_keys_stay() {
        server.respond(200, WRITTEN);
        Run.at(server, "cluster", "remove", "a").expectDone("a removed; its keys, if any, stay in the stores");
        assertThat(server.requests).containsExactly("DELETE /v1/clusters/a");
    }

    @Test
    void when_a_master_is_published_then_only_the_given_options_are_sent() {
        server.respond(200, WRITTEN);
        Run.at(server, "publish", "a", "db1:1").expectDone(WRITTEN_LINES);
        Run.at(server, "publish", "a", "db1:1", "--expected", "db0:1", "--reason", "it's dead", "--register")
                .expectDone(WRITTEN_LINES);
        assertThat(server.requests)
                .containsExactly(
                        "PUT /v1/clusters/a/master {\"master\":\"db1:1\"}",
                        "PUT /v1/clusters/a/master"
                                + " {\"master\":\"db1:1\",\"register\":true,\"expected\":\"db0:1\",\"reason\":\"it's dead\"}");
    }

    @Test
    void when_masters_are_submitted_then_one_or_all_are_sent() {
        server.respond(200, WRITTEN);
        Run.at(server, "submit").expectDone(WRITTEN_LINES);
        Run.at(server, "submit", "a").expectDone(WRITTEN_LINES);
        assertThat(server.requests).containsExactly("POST /v1/submit", "POST /v1/clusters/a/submit");
    }

    @Test
    void when_keys_are_read_and_written_then_slashes_stay_and_the_rest_is_encoded() {
        server.respond(200, "{\"key\":\"a/b c\",\"value\":\"x=y\",\"revision\":1}");
        Run.at(server, "kv", "get", "a/b c").expectDone("x=y");
        server.respond(200, WRITTEN);
        Run.at(server, "kv", "put", "a/b", "\"v\"").expectDone(WRITTEN_LINES);
        server.respond(200, "[{\"key\":\"a/b\",\"value\":\"1\"},{\"key\":\"a/c\",\"value\":\"\"}]");
        Run.at(server, "kv", "list", "a/").expectDone("a/b = 1", "a/c = ");
        Run.at(server, "kv", "list", "--store", "my&store").expectDone("a/b = 1", "a/c = ");
        assertThat(server.requests)
                .containsExactly(
                        "GET /v1/kv/a/b%20c",
                        "PUT /v1/kv/a/b {\"value\":\"\\\"v\\\"\"}",
                        "GET /v1/kv?prefix=a%2F",
                        "GET /v1/kv?prefix=&store=my%26store");
    }

    @Test
    void when_there_is_a_leader_then_its_id_and_address_are_printed() {
        server.respond(200, "{\"leader\":{\"id\":\"dc2\",\"http\":\"http://h:3000\"},\"hasQuorum\":true}");
        Run.at(server, "leader").expectDone("dc2 http://h:3000");
        server.respond(200, "{\"leader\":null,\"hasQuorum\":false}");
        Run.at(server, "leader").expectFailure(3, "cannot reach a leader");
        server.respond(200, "{\"leader\":{\"id\":\"dc2\",\"http\":\"http://h:3000\"},\"hasQuorum\":false}");
        Run.at(server, "leader").expectFailure(3, "cannot reach a leader");
    }

    @Test
    void when_leadership_is_transferred_or_a_snapshot_taken_then_the_result_is_printed() {
        server.respond(200, "{\"leader\":\"dc2\",\"snapshotIndex\":42}");
        Run.at(server, "leader", "transfer", "dc2").expectDone("dc2 is the leader");
        Run.at(server, "snapshot", "take").expectDone("snapshot at index 42");
        assertThat(server.requests).containsExactly("POST /v1/leader {\"to\":\"dc2\"}", "POST /v1/snapshots");
    }

    private static final String ORDERS =
            "{'severity':'critical','title':'orders has no working master','name':'dead-master','facts':['It is gone.','So is db3.'],"
                    + "'impact':'No writes.','runbook':'/book.md','remedy':{'step':'Repair it.','command':'repair orders',"
                    + "'lastResort':{'step':'Force it.','command':'force orders','cost':'Much.'}},'consequenceCount':3,"
                    + "'consequences':[{'subject':'dc2','name':'node-down','facts':['It is silent.']}]}";

    private static final String STATUS = ("{'headline':{'severity':'critical'},'problems':[" + ORDERS + "],'nodes':["
                    + "{'id':'dc1','reachable':true,'role':'leader','hasQuorum':QUORUM,'asOf':'2026-01-02T03:04:05Z','term':3,"
                    + "'lastApplied':9,'snapshotIndex':5,'stateDigest':'9:ab','stores':[{'name':'internal',"
                    + "'type':'sqlite','state':'down','pending':2,'lagSeconds':1.5,'lastError':'disk full'}]},"
                    + "{'id':'dc2','reachable':false}]}")
            .replace('\'', '"');

    @Test
    void when_status_is_requested_then_problems_come_before_nodes_and_stores() {
        server.respond(200, STATUS.replace("QUORUM", "true"));
        Run.at(server, "status")
                .expectDone(
                        "CRITICAL: orders has no working master (dead-master)",
                        "  It is gone.",
                        "  So is db3.",
                        "  Impact:      No writes.",
                        "  Next step:   Repair it.",
                        "               repair orders",
                        "  Last resort: Force it.",
                        "               force orders",
                        "  Its cost:    Much.",
                        "  Consequence: dc2 (node-down)",
                        "    It is silent.",
                        "  It has 2 more consequences.",
                        "  Runbook:     " + server.url() + "/book.md",
                        "",
                        "NODE  ROLE         TERM  APPLIED  SNAPSHOT  STATE",
                        "dc1   leader       3     9        5         9:ab",
                        "dc2   unreachable",
                        "",
                        "NODE  STORE     TYPE    STATE  PENDING  LAG    LAST ERROR",
                        "dc1   internal  sqlite  down   2        1.5 s  disk full");
        assertThat(server.requests).containsExactly("GET /v1/status");
    }

    @ParameterizedTest
    @CsvSource({"ok, 0", "warning, 1", "critical, 2", "of a newer version, 3"})
    void when_monitoring_checks_the_status_then_it_gets_one_line_and_the_exit_code_of_the_severity(
            String severity, int exitCode) {
        server.respond(
                200,
                "{\"headline\":{\"severity\":\"" + severity + "\",\"text\":\"a|b\"},\"problems\":["
                        + ORDERS.replace('\'', '"') + ",{}]}");
        Run run = Run.at(server, "status", "--check");
        assertThat(run.exitCode()).isEqualTo(exitCode);
        assertThat(run.out())
                .isEqualToIgnoringNewLines(severity.toUpperCase(Locale.ROOT)
                        + " (1 of 2 problems): a/b. It is gone. So is db3. Next step: Repair it. Run: repair orders");
        assertThat(Run.at(server, "status", "--check", "-o", "json").exitCode()).isEqualTo(exitCode);
    }

    @Test
    void when_monitoring_gets_no_response_then_the_status_is_unknown() {
        server.respond(403, "{\"detail\":\"no role\"}");
        Run run = Run.at(server, "status", "--check");
        assertThat(run.exitCode()).isEqualTo(3);
        assertThat(run.out()).startsWith("UNKNOWN: ").contains("no role").hasLineCount(1);
        server.close();
        run = Run.at(server, "status", "--check");
        assertThat(run.exitCode()).isEqualTo(3);
        assertThat(run.out())
                .startsWith("UNKNOWN: ")
                .contains("cannot be reached")
                .hasLineCount(1);
        run = Run.at(server, "status", "--check", "-o", "json");
        assertThat(run.exitCode()).isEqualTo(3);
        assertThat(run.err()).contains("cannot be reached", "\"exitCode\":3");
    }

    @Test
    void when_history_is_listed_then_it_can_be_filtered_by_cluster() {
        server.respond(
                200,
                "[{\"cluster\":\"a\",\"kind\":\"published\",\"from\":\"db1:1\",\"to\":\"db2:1\",\"by\":\"hook, token\",\"reason\":\"dead\",\"time\":\"T1\","
                        + "\"loss\":{\"outcome\":\"unknown\",\"cause\":\"other-tool\",\"text\":\"Unknown.\"}}]");
        Run.at(server, "history", "a")
                .expectDone(
                        "LOST WRITES  TIME  CLUSTER  KIND       OLD MASTER  NEW MASTER  BY           REASON",
                        "unknown      T1    a        published  db1:1       db2:1       hook, token  dead");
        Run.at(server, "history", "--limit", "1");
        assertThat(server.requests).containsExactly("GET /v1/history?limit=20&cluster=a", "GET /v1/history?limit=1");
    }

    @Test
    void when_status_is_watched_then_it_is_repeated_until_the_command_is_interrupted() throws Exception {
        server.respond(200, STATUS.replace("QUORUM", "true"));
        Thread command = new Thread(() -> Run.at(server, "status", "--watch"));
        command.start();
        await().atMost(Patience.seconds(10)).until(() -> server.requests.size() > 1);
        command.interrupt();
        command.join(5_000);
        assertThat(command.isAlive()).isFalse();
    }

    @Test
    void when_there_is_no_quorum_then_status_says_how_old_the_data_is_and_exits_with_3() {
        server.respond(200, STATUS.replace("QUORUM", "false"));
        Run run = Run.at(server, "status");
        assertThat(run.exitCode()).isEqualTo(3);
        assertThat(run.out()).contains("dc1: no quorum; changes after 2026-01-02T03:04:05Z may be missing\n");
    }

    @Test
    void when_a_node_has_no_quorum_then_its_reads_come_with_a_note() {
        String age = "\"quorum\":false,\"asOf\":\"2026-01-02T03:04:05Z\"}";
        server.behind = "2026-01-02T03:04:05Z";
        server.respond(200, "[{\"alias\":\"a\",\"master\":\"db1:1\",\"revision\":7," + age + "]");
        Run list = Run.at(server, "cluster", "list");
        assertThat(list.out()).contains("db1:1");
        assertThat(list.err()).contains("changes after 2026-01-02T03:04:05Z may be missing");
        server.respond(200, "{\"key\":\"k\",\"value\":\"v\"," + age);
        Run get = Run.at(server, "kv", "get", "k");
        assertThat(get.out()).isEqualToIgnoringNewLines("v");
        assertThat(get.err()).contains("changes after 2026-01-02T03:04:05Z may be missing");
    }

    @Test
    void when_the_output_is_json_then_the_response_is_printed_unchanged() {
        server.respond(200, WRITTEN);
        String[][] commands = {
            {"cluster", "list"},
            {"cluster", "add", "a", "b"},
            {"cluster", "remove", "a"},
            {"publish", "a", "b"},
            {"submit"},
            {"kv", "get", "a"},
            {"kv", "put", "a", "b"},
            {"kv", "list"},
            {"snapshot", "take"},
            {"leader", "transfer", "a"}
        };
        for (String[] command : commands) {
            String[] all = java.util.Arrays.copyOf(command, command.length + 2);
            all[command.length] = "--output";
            all[command.length + 1] = "json";
            Run run = Run.at(server, all);
            assertThat(run.out()).as(String.join(" ", command)).isEqualToIgnoringWhitespace(WRITTEN);
            assertThat(run.exitCode()).isZero();
        }
    }

    @Test
    void when_the_status_is_json_then_it_is_an_array_of_nodes_and_with_check_it_has_the_problems() {
        String status = STATUS.replace("QUORUM", "true");
        server.respondAt("/v1/status", status).respondAt("/v1/nodes", nodesOf(status));
        Run run = Run.at(server, "status", "-o", "json");
        assertThat(run.out()).isEqualToIgnoringWhitespace(nodesOf(status));
        assertThat(run.exitCode()).isZero();
        run = Run.at(server, "status", "--check", "-o", "json");
        assertThat(run.out()).isEqualToIgnoringWhitespace(status);
        assertThat(run.exitCode()).isEqualTo(2);
    }

    private static String nodesOf(String status) {
        return status.substring(status.indexOf("\"nodes\":") + "\"nodes\":".length(), status.length() - 1);
    }

    @Test
    void when_members_delay_the_next_format_level_then_status_names_them() {
        String nodes = "{'nodes':[{'id':'dc1','reachable':true,'formatLevel':1,'supportedFormatLevel':2},"
                + "{'id':'dc2','reachable':true,'version':'0.1.0','formatLevel':1,'supportedFormatLevel':1},"
                + "{'id':'dc3','reachable':false}]}";
        server.respond(200, nodes.replace('\'', '"'));
        assertThat(Run.at(server, "status").out().lines())
                .contains("upgrade not complete: dc2 has version 0.1.0, dc3 does not respond; format level 1 of 2");
    }

    @Test
    void when_a_c_command_fails_then_the_servers_message_is_printed() {
        server.respond(
                500,
                "{\"Code\":\"ERROR\",\"Message\":\"Unable to determine cluster name. clusterHint=x\",\"Details\":null}");
        Run.at(server, "-c", "submit-masters-to-kv-stores", "-alias", "x")
                .expectFailure(1, "Unable to determine cluster name. clusterHint=x");
    }

    @Test
    void when_a_value_starts_with_an_at_sign_then_no_file_is_read(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("secret"), "s3cret");
        server.respond(200, "{\"revision\":7,\"changed\":true}");
        assertThat(Run.at(server, "kv", "put", "a", "@" + file).exitCode()).isZero();
        assertThat(server.requests).containsExactly("PUT /v1/kv/a {\"value\":\"@" + file + "\"}");
    }

    @Test
    void when_an_argument_cannot_be_decoded_then_it_is_not_sent() {
        Run.at(server, "kv", "put", "a", "gr\uFFFD\uFFFDe").expectFailure(2, "cannot decode");
        assertThat(server.requests).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"503, 5", "504, 4"})
    void when_adopt_fails_halfway_then_the_error_lists_its_changes(int status, int exitCode) {
        server.respondAt(
                        "/v1/epoch",
                        "{'group':'g','epoch':1,'stores':{'a':{'epoch':7,'owner':'x'},'b':{'owner':'x'}}}"
                                .replace('\'', '"'))
                .respondAt("/v1/stores/a/adopt", "{}")
                .respond(status, "{\"type\":\"urn:heliograph:problem:any\",\"detail\":\"b is down\"}");
        Run.at(server, "adopt").expectFailure(exitCode, "raised to 8", "store a was adopted", "b is down");
        assertThat(Run.at(server, "adopt", "-o", "json").err()).contains("raised to 8");
    }
}
