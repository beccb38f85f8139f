package io.heliograph.it.e2e.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.e2e.Page;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.ZooKeeperServer;
import io.heliograph.testing.Patience;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What the page claims while nodes freeze, and stores and links fail. dc1 has a ZooKeeper, and dc2 an SQL store. */
class PageFaultsIT {

    private static Page page;
    private static ZooKeeperServer zooKeeper;
    private static MariaDbServer sql;
    private static HeliographGroup group;

    @BeforeAll
    static void start() {
        page = new Page();
        zooKeeper = ZooKeeperServer.start();
        sql = MariaDbServer.start();
        group = HeliographGroup.builder()
                .storeFor("dc1", Stores.zookeeper("zookeeper", zooKeeper))
                .storeFor("dc2", Stores.jdbc("sql", sql))
                .withRaftRelays()
                .start();
        group.awaitNewestFormats();
    }

    @AfterAll
    static void stop() throws Exception {
        for (AutoCloseable each : new AutoCloseable[] {page, group, sql, zooKeeper}) {
            if (each != null) {
                each.close();
            }
        }
    }

    @AfterEach
    void awaitHealth() {
        group.healAll();
        page.open(group.awaitLeader(), "");
        page.awaitText("#headline", "All is well");
    }

    private static void register(String alias) {
        group.awaitLeader()
                .put("/v1/clusters/" + alias + "?wait=all", Map.of("master", "127.0.0.41:3306"))
                .orThrow();
    }

    private static void publish(HeliographNode node, String alias, int host) {
        node.put("/v1/clusters/" + alias + "/master", Map.of("master", "127.0.0." + host + ":3306"))
                .orThrow();
    }

    private static HeliographNode follower() {
        return group.others(group.awaitLeader()).getFirst();
    }

    private static void assertNoClaim() {
        assertThat(page.count(".ok")).as("green marks").isZero();
        assertThat(page.browser().text()).doesNotContain("All is well", "Live", "responding");
    }

    @Test
    void when_a_store_misses_a_master_then_its_timeline_says_that_it_was_skipped() {
        register("skipped");
        HeliographNode leader = group.awaitLeader();
        sql.stop();
        try {
            for (int host = 42; host <= 44; host++) {
                publish(leader, "skipped", host);
                page.open(leader, "#/clusters/skipped");
                page.awaitText(".change", "127.0.0." + host, "dc1 has the new master", "dc2 has not written it to sql");
            }
        } finally {
            sql.startWithoutWaiting();
        }

        page.awaitText(".change", "127.0.0.44", "dc2 has the new master");
        page.browser().click("//li[2]//summary");
        page.browser().click("//li[3]//summary");
        // one write can have been waiting for a connection, and then succeeds
        assertThat(List.of(page.text(".change:nth-child(2)"), page.text(".change:nth-child(3)")))
                .allSatisfy(text -> assertThat(text).contains("dc1 has the new master"))
                .anySatisfy(text -> assertThat(text)
                        .contains("dc2 skipped this master: sql")
                        .doesNotContain("dc2 has"));
    }

    @Test
    void when_a_cluster_is_renamed_and_another_changes_a_thousand_times_then_its_changes_are_still_shown() {
        register("quiet");
        register("busy");
        HeliographNode leader = group.awaitLeader();
        publish(leader, "quiet", 44);
        leader.post("/v1/clusters/quiet/rename", Map.of("alias", "rare")).orThrow();
        IntStream.range(0, 1_010).forEach(i -> publish(leader, "busy", 45 + i % 2));

        page.open(follower(), "#/clusters/rare");

        page.awaitText(".change", "rare", "127.0.0.41:3306 → 127.0.0.44:3306");
        assertThat(group.cli("history", "rare", "--endpoint=" + leader.httpUri())
                        .stdout())
                .contains("127.0.0.44:3306");
    }

    @Test
    void when_names_are_long_then_the_overview_shows_the_leader_the_last_change_and_every_data_centre() {
        String alias = "payments-ledger-europe-west-primary-shard-0042-blue";
        register(alias);
        String host = "2001:db8:1234:5678:9abc:def0:1234:5678";
        group.awaitLeader()
                .put("/v1/clusters/" + alias + "/master", Map.of("master", "[" + host + "]:33060"))
                .orThrow();

        page.open(follower(), "");

        page.awaitText("#summary", "Leader " + group.awaitLeader().id(), alias, "published, just now");
        page.awaitText("[data-cluster=" + alias + "] [data-centre=dc3]", host);
        assertThat(page.browser()
                        .run(
                                "const table = document.querySelector('.scroll'); return table.scrollWidth - table.clientWidth")
                        .asInt())
                .isZero();
        page.inspect("overview-long-names");
    }

    @Test
    void when_the_node_freezes_then_the_page_claims_nothing_within_five_seconds() {
        register("frozen");
        HeliographNode node = follower();
        page.open(node, "");
        page.awaitText("#headline", "All is well");
        page.awaitText("#live", "Live");

        node.pause();
        try {
            await().atMost(Patience.seconds(5)).untilAsserted(PageFaultsIT::assertNoClaim);
            page.awaitText("#problem", "This page is out of date");
            page.inspect("overview-out-of-date");
        } finally {
            node.resume();
        }
        page.awaitText("#live", "Live");
    }

    @Test
    void when_the_node_is_cut_off_then_its_page_claims_nothing_and_another_shows_its_old_master() {
        register("split");
        HeliographNode cut = group.node("dc1");
        page.open(cut, "");
        page.awaitText("#headline", "All is well");

        group.freeze("dc1");

        page.awaitText("#no-quorum", "as of");
        assertNoClaim();
        HeliographNode leader = group.awaitLeaderAmong(group.others(cut));
        publish(leader, "split", 47);
        page.open(leader, "#/clusters/split");
        page.awaitText("#named [data-centre=dc1]", "has an old master", "127.0.0.41:3306");
        page.awaitText("#named [data-centre=dc2]", "127.0.0.47:3306", "dc2/sql");
        group.healAll();
        page.awaitText("#named [data-centre=dc1]", "127.0.0.47:3306", "dc1/zookeeper");
    }

    @Test
    void when_the_leader_freezes_during_a_publish_then_the_dialog_keeps_the_input_and_can_repeat_it() {
        register("retried");
        HeliographNode node = follower();
        page.open(node, "#/clusters/retried");
        page.press("Publish another master…");
        page.type("master", "127.0.0.48:3306");
        page.type("reason", "test");

        // without both, no leader can take the request
        group.others(node).forEach(HeliographNode::pause);
        try {
            page.press("//dialog", "Publish");
            page.awaitText("dialog [data-phase=form] #dialog-error", "leader");
        } finally {
            group.others(node).forEach(HeliographNode::resume);
        }

        assertThat(page.text("dialog")).doesNotContain("java.", "Exception");
        assertThat(page.value("master")).isEqualTo("127.0.0.48:3306");
        assertThat(page.count("dialog .primary:enabled")).isEqualTo(1);
    }

    @Test
    void when_the_next_leader_is_frozen_then_the_dialog_says_that_the_outcome_is_unknown() {
        register("transfer");
        HeliographNode next = follower();
        page.open(group.awaitLeader(), "#/nodes");
        page.press("//*[@data-node = '" + next.id() + "']", "Make leader…");

        next.pause();
        try {
            page.fail("Transfer", "test", "The outcome is unknown", next.id() + " may still become the leader");
        } finally {
            next.resume();
        }

        assertThat(page.count("#dialog-error .critical")).isZero();
    }
}
