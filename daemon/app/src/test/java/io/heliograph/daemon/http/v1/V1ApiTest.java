package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.command.Command;
import io.heliograph.core.condition.Condition;
import io.heliograph.daemon.http.Client;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.RaftRole;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Statuses and bodies of {@code /v1} on a leader. */
@Tag("ci")
class V1ApiTest {

    private static final Duration SOON = Patience.seconds(10);
    /** The first entry of a log is {@code BeginGroup}. */
    private static final long FIRST = Revision.of(1, 2).value();

    private TestNode node;
    private Client client;

    @BeforeEach
    void start() throws Exception {
        node = TestNode.alone();
        client = node.client;
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private Reply register() {
        return client.call("PUT", "/v1/clusters/orders", "{\"master\":\"db1:3306\"}");
    }

    private static void expect(Reply reply, int status, String json) {
        assertThat(reply.body().replaceAll("\"asOf\":\"[^\"]*Z\"", "\"asOf\":\"NOW\""))
                .isEqualTo(json.replace("FIRST", Long.toString(FIRST)));
        assertThat(reply.status()).isEqualTo(status);
        assertThat(reply.type()).isEqualTo("application/json; charset=UTF-8");
        assertThat(reply.headers().firstValue("Cache-Control")).contains("no-store");
        assertThat(reply.headers().firstValue("Server")).isEmpty();
    }

    private static final String AGE = "\"quorum\":true,\"asOf\":\"NOW\"";

    private static final String ENTRIES = "[{\"key\":\"mysql/master/orders\",\"value\":\"db1:3306\"},"
            + "{\"key\":\"mysql/master/orders/hostname\",\"value\":\"db1\"},"
            + "{\"key\":\"mysql/master/orders/port\",\"value\":\"3306\"},"
            + "{\"key\":\"mysql/master/orders/ipv4\",\"value\":\"10.0.0.1\"},"
            + "{\"key\":\"mysql/master/orders/ipv6\",\"value\":\"\"}]";

    @Test
    void when_a_cluster_is_added_then_it_is_committed_and_shown() {
        String shown =
                "{\"alias\":\"orders\",\"name\":\"db1:3306\",\"master\":\"db1:3306\",\"loss\":null,\"revision\":FIRST,\"withdrawn\":false,\"blank\":false,\"problems\":[],"
                        + AGE + ",\"entries\":" + ENTRIES + ",\"delivered\":{\"dc1\":{\"internal\":false}}}";

        expect(
                register(),
                200,
                "{\"revision\":FIRST,\"outcome\":\"committed\",\"changed\":true,\"entries\":" + ENTRIES
                        + ",\"delivered\":{\"dc1\":{\"internal\":false}},\"cluster\":" + shown + "}");
        expect(client.get("/v1/clusters/orders"), 200, shown);
        expect(client.get("/v1/clusters"), 200, "[" + shown + "]");
        expect(client.get("/v1/clusters/"), 200, "[" + shown + "]");
    }

    private String headline() {
        return client.get("/v1/status").json().path("headline").path("text").asText();
    }

    @Test
    void when_a_node_has_not_caught_up_then_its_headline_does_not_count_masters() {
        register();
        assertThat(headline()).isEqualTo("dc1 is out of service");
        node.delivery.open();
        await().atMost(SOON).until(() -> headline().equals("All is well: 1 data centre has 1 master"));
        node.caughtUp = false;
        assertThat(headline()).as("its state can be old").contains("0 masters");
    }

    @Test
    void when_the_state_of_a_member_differs_then_the_next_status_and_the_metrics_report_it() {
        node.log.differFrom("dc2");

        assertThat(headline()).isEqualTo("The group " + Condition.STATE_MISMATCH.title());
        assertThat(client.get("/metrics").body()).containsPattern("heliograph_problem.*state-mismatch.*critical.* 1");

        node.log.differFrom();
        assertThat(headline()).doesNotContain(Condition.STATE_MISMATCH.title());
        assertThat(client.get("/metrics").body()).doesNotContain("state-mismatch");
    }

    /** orchestrator names a cluster without an alias by its old master. */
    @Test
    void when_a_hook_names_a_monitored_cluster_by_its_master_then_that_cluster_is_meant() {
        register();
        client.call("PATCH", "/v1/clusters/orders", "{\"addServers\":[\"db1:3306\",\"db2:3306\"]}");
        Reply reply = client.call("POST", "/v1/clusters/db1:3306/promotion", "{\"master\":\"db2:3306\"}");
        assertThat(reply.status()).as(reply.body()).isEqualTo(200);
        assertThat(client.get("/v1/clusters").json()).singleElement().satisfies(cluster -> {
            assertThat(cluster.path("alias").asText()).isEqualTo("orders");
            assertThat(cluster.path("master").asText()).isEqualTo("db2:3306");
        });
    }

    /** The next node may know more: this one may not even know that the cluster is watched. */
    @Test
    void when_a_hook_calls_a_node_without_a_leader_then_it_is_told_to_call_another_one() {
        register();
        node.log.loseLeader();
        Reply reply = client.call("POST", "/v1/clusters/orders/promotion", "{\"master\":\"db2:3306\"}");
        assertThat(reply.status()).isEqualTo(503);
        assertThat(reply.json().path("outcome").asText()).isEqualTo("refused");
    }

    /**
     * orchestrator names a cluster without an alias by its master, and the server was that of another cluster before.
     */
    @Test
    void when_a_server_belonged_to_another_cluster_before_then_its_address_means_the_present_one() {
        register();
        client.call("PUT", "/v1/clusters/orders/master", "{\"master\":\"db2:3306\"}");
        client.call("PUT", "/v1/clusters/billing", "{\"master\":\"db1:3306\"}");
        for (int repeated = 0; repeated < 2; repeated++) {
            client.call("PUT", "/v1/clusters/db1:3306/master", "{\"master\":\"db4:3306\",\"register\":true}");
            assertThat(client.get("/v1/clusters/billing").json().path("master").asText())
                    .isEqualTo("db4:3306");
            assertThat(client.get("/v1/clusters/orders").json().path("master").asText())
                    .isEqualTo("db2:3306");
        }
        assertThat(client.get("/v1/clusters").json()).hasSize(2);
    }

    private void monitoring() throws Exception {
        register();
        client.call("PATCH", "/v1/clusters/orders", "{\"addServers\":[\"db1:3306\",\"db2:3306\"]}");
    }

    @Test
    void when_failovers_are_paused_then_the_status_says_until_when() throws Exception {
        monitoring();
        long now = System.currentTimeMillis();
        node.state.apply(new Command.Attributed("alice", new Command.Pause("", null, now + 60_000, now, "rewiring")));
        node.state.apply(new Command.Pause("orders", HostPort.parse("db2:3306"), now + 60_000, now, ""));
        assertThat(client.get("/v1/status").json().path("pauses").toString())
                .contains(
                        "automatic failover is paused until 2",
                        "alice",
                        "rewiring",
                        "db2:3306 is in maintenance until 2");
    }

    @Test
    void when_a_write_is_delivered_then_responses_show_it() {
        register();
        node.delivery.open();
        await().atMost(SOON)
                .until(() -> client.get("/v1/clusters/orders")
                        .json()
                        .at("/delivered/dc1/internal")
                        .asBoolean());
        Reply again = register();
        assertThat(again.json().path("changed").asBoolean()).isFalse();
        assertThat(again.json().path("revision").asLong()).isEqualTo(FIRST);
        assertThat(again.json().at("/delivered/dc1/internal").asBoolean()).isTrue();
    }

    @Test
    void when_another_master_is_published_then_entries_and_history_show_it() {
        register();
        Reply reply = client.call(
                "PUT",
                "/v1/clusters/orders/master",
                "{\"master\":\"db2:3307\",\"expected\":\"db1:3306\",\"reason\":\"dead \\u2620\"}");
        assertThat(reply.status()).isEqualTo(200);
        assertThat(reply.json().at("/entries/0/value").asText()).isEqualTo("db2:3307");
        expect(
                client.get("/v1/history"),
                200,
                "[{\"cluster\":\"orders\",\"kind\":\"published\",\"from\":\"db1:3306\",\"to\":\"db2:3307\",\"reason\":\"dead ☠\",\"by\":\"\",\"revision\":"
                        + Revision.of(1, 3).value() + ",\"time\":\"2024-01-01T00:00:00Z\","
                        + "\"loss\":{\"outcome\":\"unknown\",\"atLeast\":null,\"cause\":\"other-tool\",\"text\":\"It is unknown whether writes were lost, because Heliograph did not promote the new master.\"},"
                        + "\"outageMillis\":null,\"outageIsLowerBound\":false,\"dataLoss\":null,\"unconfirmedCommits\":null,\"timeline\":[],\"measuredLoss\":null,"
                        + "\"delivered\":{\"dc1\":{\"internal\":null}},\"unreachable\":[]}]");
        client.call("PUT", "/v1/clusters/orders/master", "{\"master\":\"db3:3307\"}");
        assertThat(client.get("/v1/history").json().at("/0/to").asText()).isEqualTo("db3:3307");
    }

    @Test
    void when_another_master_was_expected_then_it_is_409_with_the_actual_one() {
        register();
        Reply reply = client.call("PUT", "/v1/clusters/orders/master", "{\"master\":\"db2:1\",\"expected\":\"db9:1\"}");
        assertThat(reply.status()).isEqualTo(409);
        assertThat(reply.type()).isEqualTo("application/problem+json");
        assertThat(reply.body())
                .isEqualTo(
                        "{\"type\":\"urn:heliograph:problem:conflict\",\"title\":\"Conflict\",\"status\":409,\"detail\":"
                                + "\"the master of 'orders' is db1:3306, not db9:1\",\"next\":\"Nothing was changed. Check the current state before you retry.\",\"outcome\":\"refused\",\"actual\":\"db1:3306\"}");
    }

    @Test
    void when_a_cluster_is_unknown_then_it_is_404() {
        for (Reply reply : new Reply[] {
            client.get("/v1/clusters/nosuch"),
            client.call("PUT", "/v1/clusters/nosuch/master", "{\"master\":\"db2:1\"}"),
            client.call("POST", "/v1/clusters/nosuch/submit", "")
        }) {
            assertThat(reply.status()).isEqualTo(404);
            assertThat(reply.json().path("title").asText()).isEqualTo("Unknown cluster");
            assertThat(reply.detail()).isEqualTo("no cluster has the alias 'nosuch'");
        }
    }

    @Test
    void when_a_cluster_is_removed_then_its_keys_stay() {
        register();
        expect(
                client.call("DELETE", "/v1/clusters/orders", ""),
                200,
                "{\"revision\":0,\"outcome\":\"committed\",\"changed\":true,\"entries\":[],"
                        + "\"delivered\":{\"dc1\":{\"internal\":true}}}");
        expect(client.get("/v1/clusters"), 200, "[]");
        assertThat(client.get("/v1/kv/mysql/master/orders").status()).isEqualTo(200);
        assertThat(client.call("DELETE", "/v1/clusters/orders", "")
                        .json()
                        .path("changed")
                        .asBoolean())
                .isFalse();
        assertThat(client.call("DELETE", "/v1/clusters/orders?deleteKeys=yes", "")
                        .status())
                .isEqualTo(400);

        assertThat(client.call("DELETE", "/v1/kv/mysql/master/orders/port", "").status())
                .isEqualTo(409);
        Reply deleted = client.call("DELETE", "/v1/kv/mysql/master/orders", "");
        assertThat(deleted.status()).isEqualTo(200);
        assertThat(deleted.json().path("deleted")).hasSize(5);
        assertThat(client.get("/v1/kv/mysql/master/orders").status()).isEqualTo(404);
    }

    @Test
    void when_a_cluster_is_removed_with_its_keys_then_they_are_gone() {
        register();

        Reply reply = client.call("DELETE", "/v1/clusters/orders?deleteKeys=true", "");

        assertThat(reply.status()).isEqualTo(200);
        assertThat(reply.json().path("revision").asLong())
                .isEqualTo(Revision.of(1, 3).value());
        assertThat(reply.json().path("entries")).isEmpty();
        assertThat(reply.json().path("deleted")).hasSize(5);
        expect(client.get("/v1/clusters"), 200, "[]");
        expect(client.get("/v1/kv"), 200, "[]");
    }

    @Test
    void when_a_key_is_deleted_then_it_is_gone_and_deleting_an_unknown_key_is_404() {
        client.call("PUT", "/v1/kv/feature/x", "{\"value\":\"on\"}");

        assertThat(client.call("DELETE", "/v1/kv/feature/x", "")
                        .json()
                        .path("changed")
                        .asBoolean())
                .isTrue();
        assertThat(client.call("DELETE", "/v1/kv/feature/x", "")
                        .json()
                        .path("changed")
                        .asBoolean())
                .isFalse();
        assertThat(client.get("/v1/kv/feature/x").status()).isEqualTo(404);
        Reply unknown = client.call("DELETE", "/v1/kv/feature/y", "");
        assertThat(unknown.status()).isEqualTo(404);
        assertThat(unknown.detail()).isEqualTo("there is no key 'feature/y'");
        assertThat(client.call("DELETE", "/v1/kv/heliograph/owner", "").status())
                .isEqualTo(400);
    }

    @Test
    void when_masters_are_submitted_then_their_entries_have_a_new_revision() {
        register();
        client.call("PUT", "/v1/clusters/users", "{\"master\":\"db2:3306\"}");
        Reply one = client.call("POST", "/v1/clusters/orders/submit", "");
        assertThat(one.json().path("entries")).hasSize(5);
        assertThat(one.json().path("revision").asLong())
                .isEqualTo(Revision.of(1, 4).value());
        Reply all = client.call("POST", "/v1/submit", "");
        assertThat(all.json().path("entries")).hasSize(10);
        assertThat(all.json().path("revision").asLong())
                .isEqualTo(Revision.of(1, 5).value());
    }

    @Test
    void when_the_node_has_lost_its_quorum_then_reads_say_since_when() {
        register();
        Instant before = Instant.now().minus(Duration.ofHours(1)).minusMillis(1);
        node.log.loseLeader(Duration.ofHours(1));
        Instant lost = Instant.now().minus(Duration.ofHours(1));
        for (String path : new String[] {"/v1/clusters/orders", "/v1/kv/mysql/master/orders"}) {
            JsonNode read = client.get(path).json();
            assertThat(read.path("quorum").asBoolean(true)).isFalse();
            assertThat(Instant.parse(read.path("asOf").asText())).isBetween(before, lost.plusSeconds(5));
        }
        assertThat(client.get("/v1/clusters").json().at("/0/quorum").asBoolean(true))
                .isFalse();
        assertThat(Instant.parse(client.get("/v1/node").json().path("asOf").asText()))
                .isBetween(before, lost.plusSeconds(5));
    }

    @Test
    void when_publish_may_register_then_it_works_for_new_and_known_clusters() {
        String path = "/v1/clusters/orders/master";
        String first = "{\"master\":\"db1:3306\",\"register\":true,\"expected\":\"db9:3306\"}";
        assertThat(client.call("PUT", path, first.replace("true", "false")).status())
                .isEqualTo(404);
        assertThat(client.call("PUT", path, first).status()).isEqualTo(200);
        assertThat(client.call("PUT", path, first.replace("db1", "db2")).status())
                .as("another master than expected")
                .isEqualTo(409);
        assertThat(client.call("PUT", path, "{\"master\":\"db2:3306\",\"register\":true}")
                        .status())
                .isEqualTo(200);
        assertThat(client.get("/v1/clusters/orders").json().path("master").asText())
                .isEqualTo("db2:3306");
        Reply mistyped = client.call("PUT", "/v1/clusters/new/master", first.replace("db1", "nosuch"));
        assertThat(mistyped.status()).isEqualTo(409);
        assertThat(mistyped.detail()).contains("nosuch");
    }

    @Test
    void when_plain_entries_are_put_then_they_can_be_read_and_listed() {
        Reply put = client.call("PUT", "/v1/kv/feature/x", "{\"value\":\"on\"}");
        assertThat(put.status()).isEqualTo(200);
        client.call("PUT", "/v1/kv/feature/y", "{\"value\":\"\"}");
        client.call("PUT", "/v1/kv/features", "{\"value\":\"z\"}");
        expect(
                client.get("/v1/kv/feature/x"),
                200,
                "{\"key\":\"feature/x\",\"value\":\"on\",\"revision\":FIRST," + AGE + "}");
        assertThat(client.get("/v1/kv?prefix=feature/").json()).hasSize(2);
        assertThat(client.get("/v1/kv?prefix=feature/y").json().at("/0/value").asText())
                .isEmpty();
        assertThat(client.get("/v1/kv").json()).hasSize(3);
        assertThat(client.get("/v1/kv/nosuch").status()).isEqualTo(404);
        assertThat(client.get("/v1/kv/feature").status()).isEqualTo(404);
    }

    @Test
    void when_a_key_belongs_to_a_cluster_then_putting_it_is_409() {
        register();
        Reply reply = client.call("PUT", "/v1/kv/mysql/master/orders/port", "{\"value\":\"1\"}");
        assertThat(reply.status()).isEqualTo(409);
        assertThat(reply.detail()).contains("mysql/master/orders/port");
        assertThat(client.get("/v1/kv/mysql/master/orders/port")
                        .json()
                        .path("value")
                        .asText())
                .isEqualTo("3306");
    }

    @Test
    void when_a_store_is_named_then_the_list_shows_its_content() {
        register();
        expect(client.get("/v1/kv?store=internal"), 200, "[]");
        node.delivery.open();
        await().atMost(SOON)
                .untilAsserted(() -> expect(
                        client.get("/v1/kv?store=internal&prefix=mysql/master/orders/port"),
                        200,
                        "[{\"key\":\"mysql/master/orders/port\",\"value\":\"3306\",\"revision\":FIRST}]"));
        assertThat(client.get("/v1/kv?store=nosuch").status()).isEqualTo(404);
        node.store.close();
        Reply away = client.get("/v1/kv?store=internal");
        assertThat(away.status()).isEqualTo(503);
        assertThat(away.detail()).isEqualTo("store is down");
    }

    @Test
    void when_the_node_is_read_then_every_field_is_present() {
        register();
        JsonNode shown = client.get("/v1/node").json();
        assertThat(shown.fieldNames())
                .toIterable()
                .containsExactly(
                        "id",
                        "reachable",
                        "dataCentre",
                        "group",
                        "version",
                        "role",
                        "standing",
                        "standingNote",
                        "term",
                        "leader",
                        "hasQuorum",
                        "asOf",
                        "commitIndex",
                        "lastApplied",
                        "snapshotIndex",
                        "formatLevel",
                        "supportedFormatLevel",
                        "epoch",
                        "stateDigest",
                        "delivering",
                        "members",
                        "stores");
        assertThat(shown.path("role").asText()).isEqualTo("leader");
        assertThat(shown.path("leader").path("id").asText()).isEqualTo("dc1");
        assertThat(shown.path("lastApplied").asLong()).isEqualTo(2);
        assertThat(shown.path("stateDigest").asText())
                .isEqualTo(node.state.machine().digest());
        assertThat(shown.path("stores").toString())
                .matches(
                        "\\[\\{\"name\":\"internal\",\"type\":\"fake\",\"standbyFor\":null,\"state\":\"up\",\"headRevision\":"
                                + FIRST
                                + ",\"deliveredRevision\":0,\"pending\":1,\"lagSeconds\":[0-9.E-]+,\"drifted\":0,\"verifiedSecondsAgo\":null,\"lastError\":\"\""
                                + ",\"blanked\":false,\"unpublished\":\\[]}]");
        node.log.loseLeader();
        assertThat(client.get("/v1/node").json().path("leader").isNull()).isTrue();
    }

    @Test
    void when_leadership_is_transferred_then_the_log_gets_one_request() {
        expect(client.call("POST", "/v1/leader", "{\"to\":\"dc1\"}"), 200, "{\"leader\":\"dc1\",\"changed\":false}");
        assertThat(node.log.transfers()).containsExactly("dc1");
        Reply unknown = client.call("POST", "/v1/leader", "{\"to\":\"dc9\"}");
        assertThat(unknown.status()).isEqualTo(404);
        assertThat(unknown.detail()).contains("dc9").contains("[dc1]");
        node.log.failWith(new IllegalStateException("it did not take over"));
        Reply late = client.call("POST", "/v1/leader", "{\"to\":\"dc1\"}");
        assertThat(late.status()).isEqualTo(504);
        assertThat(late.detail())
                .isEqualTo("transfer of leadership to dc1 not confirmed: it did not take over;"
                        + " dc1 may still become the leader");
        assertThat(late.json().path("outcome").asText()).isEqualTo("unknown");
        node.log.failWith(new IllegalArgumentException("no voter has the id 'dc1'"));
        Reply refused = client.call("POST", "/v1/leader", "{\"to\":\"dc1\"}");
        assertThat(refused.status()).isEqualTo(409);
        assertThat(refused.detail()).endsWith(": no voter has the id 'dc1'");
    }

    @Test
    void when_leadership_is_transferred_without_a_leader_then_it_is_rejected() {
        node.log.loseLeader();
        Reply reply = client.call("POST", "/v1/leader", "{\"to\":\"dc1\"}");
        assertThat(reply.status()).isEqualTo(503);
        assertThat(reply.json().path("type").asText()).endsWith(":not-available");
        assertThat(node.log.transfers()).isEmpty();
    }

    @Test
    void when_a_parameter_of_a_write_is_mistyped_then_nothing_is_written() {
        register();
        Reply reply = client.call("DELETE", "/v1/clusters/orders?deletekeys=true", "");
        assertThat(reply.status()).isEqualTo(400);
        assertThat(reply.detail()).isEqualTo("unknown parameter 'deletekeys'; known are [deleteKeys, timeout, wait]");
        assertThat(client.get("/v1/clusters/orders").status()).isEqualTo(200);
    }

    @Test
    void when_a_path_is_invalid_then_the_problem_says_to_fix_the_request() {
        Reply reply = client.call("GET", "/v1/kv/a//b", "");
        assertThat(reply.status()).isEqualTo(400);
        assertThat(reply.json().path("type").asText()).endsWith(":bad-request");
    }

    @Test
    void when_a_snapshot_is_taken_then_the_response_has_its_index() {
        register();
        expect(client.call("POST", "/v1/snapshots", ""), 200, "{\"snapshotIndex\":2}");
        node.log.failWith(new IllegalStateException("disk full"));
        Reply reply = client.call("POST", "/v1/snapshots", "");
        assertThat(reply.status()).isEqualTo(500);
        assertThat(reply.detail()).contains("disk full");
    }

    @Test
    void when_the_outcome_is_unknown_then_it_is_504() {
        node.state.beginGroup();
        node.log.respondWith(new CommitOutcome.Unknown("no quorum in time"));
        Reply reply = register();
        assertThat(reply.status()).isEqualTo(504);
        assertThat(reply.json().path("outcome").asText()).isEqualTo("unknown");
        assertThat(reply.detail()).contains("no quorum in time").contains("may have been applied");
    }

    @Test
    void when_the_log_rejects_a_write_then_it_is_503_at_once() {
        node.log.respondWith(new CommitOutcome.Rejected(CommitOutcome.Reason.UNAVAILABLE, "the disk is full"));
        Reply reply = register();
        assertThat(reply.status()).isEqualTo(503);
        assertThat(reply.json().path("outcome").asText()).isEqualTo("refused");
        assertThat(reply.detail()).isEqualTo("the disk is full");
        assertThat(node.log.appended()).isEqualTo(1);
    }

    @Test
    void when_there_is_no_leader_then_writes_are_503_within_the_request_timeout_and_reads_continue() {
        register();
        node.log.setStatus(RaftRole.CANDIDATE, null, false);
        long before = System.nanoTime();
        Reply reply = client.call("POST", "/v1/submit", "");
        Duration took = Duration.ofNanos(System.nanoTime() - before);
        assertThat(reply.status()).isEqualTo(503);
        assertThat(reply.detail()).contains("no leader within 400 ms");
        assertThat(took).isBetween(TestNode.REQUEST_TIMEOUT, Duration.ofSeconds(10));
        assertThat(client.get("/v1/clusters/orders").status()).isEqualTo(200);
    }

    @Test
    void when_the_node_has_not_caught_up_then_reads_are_rejected() {
        register();
        node.caughtUp = false;
        for (String path : new String[] {"/v1/clusters", "/v1/clusters/orders", "/v1/kv", "/v1/kv/x", "/v1/history"}) {
            Reply reply = client.get(path);
            assertThat(reply.status()).as(path).isEqualTo(503);
            assertThat(reply.detail()).as(path).contains("has not caught up");
        }
        assertThat(client.get("/v1/kv?store=internal").status()).isEqualTo(200);
    }
}
