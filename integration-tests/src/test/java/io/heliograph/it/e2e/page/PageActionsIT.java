package io.heliograph.it.e2e.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.Page;
import io.heliograph.it.e2e.ReparentFixture;
import io.heliograph.it.e2e.WritingApplication;
import io.heliograph.net.HostPort;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Every action of the operator on call, in a real browser, against three nodes and three MariaDB servers. */
class PageActionsIT extends ReparentFixture {

    private static Page page;

    /** Serves the page; a follower at first. */
    private HeliographNode node;

    @BeforeAll
    static void startBrowser() {
        page = new Page();
    }

    @AfterAll
    static void stopBrowser() {
        if (page != null) {
            page.close();
        }
    }

    @BeforeEach
    void openCluster() throws SQLException {
        databases.run(1, "create table notes (i serial)");
        for (int replica : List.of(2, 3)) {
            await().atMost(SOON)
                    .until(() -> query(replica, "show tables like 'notes'").equals("notes"));
        }
        configure(Map.of("dataCentres", Map.of(address(1), "dc1", address(2), "dc2", address(3), "dc3")));
        node = group.others(group.awaitLeader()).get(0);
        page.open(node, "#/clusters/orders");
        page.awaitText(server(3), "replicating");
    }

    private void configure(Map<String, Object> settings) {
        group.awaitLeader().patch("/v1/clusters/orders", settings).orThrow();
    }

    private void enableAutoFailover() {
        configure(Map.of("autoFailover", true, "prefer", List.of(address(2))));
        awaitReady(2);
        page.awaitText("#readiness", "ready", "would promote " + address(2));
    }

    private String server(int number) {
        return "[data-server='" + address(number) + "']";
    }

    private void chooseCandidate(int number) {
        page.awaitText("#plan", "The dry run");
        page.browser().click("//option[. = '" + address(number) + "']");
    }

    @Test
    void when_an_operator_pauses_starts_maintenance_and_switches_over_then_each_takes_effect() throws Exception {
        enableAutoFailover();
        page.awaitText(server(1), "Master", "writable", "MariaDB", "GTID 0-1", "waits for 1 ACK");
        page.awaitText(server(2), "Source " + address(1), "Lag 0 s", "sends ACKs");
        assertThat(page.text(server(2))).doesNotContain("Errant");
        assertThat(page.count(".diagram path.receiving")).isEqualTo(2);
        group.awaitLeader()
                .patch("/v1/clusters/orders", Map.of("prefer", List.of(address(2))))
                .orThrow();
        page.awaitText(server(2), "preferred");

        page.press("Pause…");
        page.type("for", "soon");
        page.awaitText("#plan", "from 1m to 30d");
        assertThat(page.count("dialog .primary:disabled")).isEqualTo(1);
        page.type("for", "2h");
        page.awaitText("#plan", "The pause of orders would last until");
        assertThat(topology().at("/monitoring/pausedUntil").isNull())
                .as("after the dry run")
                .isTrue();
        page.complete("Pause", "network work", "Paused until");
        assertThat(topology().at("/monitoring/pausedUntil").isTextual()).isTrue();
        page.awaitText("#readiness", "blocked: paused");
        page.press("//*[@id = 'condition']", "Resume…");
        page.awaitText("#plan", "would end", "ready, with the candidate " + address(2));
        page.complete("Resume", "done", "The pause has ended");
        assertThat(topology().at("/monitoring/pausedUntil").isNull()).isTrue();

        String third = "//*[@data-server = '" + address(3) + "']";
        page.press(third, "Maintenance…");
        page.complete("Begin maintenance", "kernel upgrade", "is in maintenance");
        page.awaitText(server(3), "in maintenance", "kernel upgrade");
        page.press("//*[@data-server = '" + address(2) + "']", "Maintenance…");
        page.awaitText("#plan", "no replica can be promoted", "stopping " + address(2) + " will block writes");
        page.inspect("dialog-maintenance");
        page.press("//dialog", "Cancel");
        page.press("Switchover…");
        chooseCandidate(3);
        page.awaitText("#plan", "blocker", "maintenance");
        assertThat(page.count("dialog .primary:disabled")).isEqualTo(1);
        page.inspect("dialog-blocked");
        page.press("//dialog", "Cancel");
        page.press(third, "End maintenance…");
        page.complete("End maintenance", "done", "The maintenance has ended");
        assertThat(topology().at("/monitoring/maintenance")).isEmpty();

        awaitReady(2);
        try (WritingApplication application = application()) {
            application.awaitWrites(5);
            page.press(third, "Promote…");
            page.awaitText("#plan", "The dry run passed: " + address(3));
            assertThat(master()).as("after the dry run").isEqualTo(1);
            page.confirm("Start switchover", "new hardware", address(3) + " is the master", "Writes stopped for");
            application.awaitWrites(5);
            application.stop();
            assertThat(application.missingOn(2)).isEmpty();
        }
        page.browser().pressEnter();
        assertThat(page.text("dialog[open]")).contains("is the master");
        page.inspect("dialog-done");
        page.press("//dialog", "Close");
        assertThat(query(3, "select @@global.read_only")).isEqualTo("0");
        page.awaitText(server(1), "Replica", "replicating", "Source " + address(3));
        page.awaitText(".change", "Switchover", "new hardware", "completed", "dc2 has the new master");
        page.awaitText("h1", "healthy");
        page.inspect("cluster-healthy");
        page.press("History");
        page.awaitText(".change", "new hardware");
        page.inspect("history");
    }

    @Test
    void when_a_resume_triggers_a_failover_then_it_is_shown_and_can_be_acknowledged_and_aborted() throws Exception {
        enableAutoFailover();
        try (Connection second = connect(2);
                Connection third = connect(3)) {
            blockApplier(second);
            blockApplier(third);
            databases.run(1, "insert into notes values ()");
            page.press("Overview");
            page.press("Pause all…");
            page.complete("Pause", "test", "Paused until");
            page.press("orders");
            page.awaitText("#readiness", "All clusters are paused", "Resume all…");
            page.press("Overview");
            page.awaitText("[data-cluster=orders]", "blocked: paused");
            page.press("Resume all…");
            page.awaitText("#plan", "would end");
            page.type("reason", "test");
            databases.server(1).stop();
            // only the clock tells when the failover delay is over
            await().atMost(SOON)
                    .untilAsserted(() -> assertThat(node.delete("/v1/pause?dryRun=true")
                                    .orThrow()
                                    .toString())
                            .contains("trigger"));
            page.press("//dialog", "Resume");
            page.awaitText("#dialog-error", "nothing was changed");
            page.awaitText("[data-cluster=orders]", "dead-master", "blocked: paused");
            page.awaitText("#plan", "orders: The master is dead");
            page.inspect("dialog-resume");
            page.complete("Resume", "test", "The pause has ended");
            page.press("orders");

            page.awaitText("#operation", "Running failover: demoting", "blocked");
            page.awaitText(server(1), "unreachable");
            page.awaitText(server(1) + " .verdict.critical", "dead-master");
            page.awaitText("#condition", "The master is withdrawn");
            page.inspect("cluster-failover");
            page.press("Abort…");
            page.awaitText(
                    "#plan", "would end before it has made a master writable", "keys would still name", "cooldown");
            page.type("reason", "too slow");
            abortAndAwaitNextFailover();
            page.press("//dialog", "Abort");
            page.awaitText("#dialog-error", "nothing was aborted");
            page.complete("Abort", "too slow", "Aborted.");
            assertThat(topology().at("/lastOperation/phase").asText()).isEqualTo("done");

            page.awaitText("#readiness", "blocked: cooldown");
            page.press("Acknowledge…");
            page.awaitText("#plan", "The cooldown would end");
            page.complete("Acknowledge", "cause known", "Acknowledged.");
            page.awaitText("#operation", "Running failover: demoting");
        }
        // both replicas lagged, so that the preference does not decide
        await("the promotion").atMost(SOON).until(() -> master() != 1);
        page.awaitText(server(master()), "Master", "writable");
        page.awaitText(".change", "Failover", "Writes stopped for");
        page.awaitText("#loss", "Last change of master: No acknowledged write was lost.");
        assertThat(page.count("#loss .banner")).isZero();
        page.awaitText("#readiness", "new logins of the users whose commits wait");
        page.awaitText("#readiness", "blocked: cooldown");
        awaitReparentDone(node); // although the old master is dead
        await().atMost(SOON).until(() -> page.count("#operation") == 0);
        assertThat(page.text("main")).contains("cooldown until 20").doesNotContainPattern("T[0-9:.]+Z");
        page.inspect("cluster-blocked");
        page.press("Acknowledge…");
        page.awaitText("dialog", "No acknowledged write was lost.", "The cooldown would end");
    }

    @Test
    void when_a_failover_is_aborted_from_its_dialog_then_its_outcome_stays_on_the_page() throws Exception {
        try (Connection second = connect(2);
                Connection third = connect(3)) {
            blockApplier(second);
            blockApplier(third);
            databases.run(1, "insert into notes values ()");
            awaitBlockedApplier(2);
            awaitBlockedApplier(3);
            databases.server(1).stop();
            page.awaitText("h1", "dead-master");
            page.press("//*[@data-server = '" + address(2) + "']", "Promote…");
            page.type("reason", "test");
            page.press("//dialog", "Start failover");

            page.press("//dialog", "Abort…");
            page.awaitText("#outcomes", "Failover of orders", "Running");
            page.complete("Abort", "too slow", "Aborted.");

            page.press("Overview");
            page.awaitText("#outcomes", "Failover of orders", "aborted");
            page.awaitText("[data-cluster=orders]", "dead-master");
            page.inspect("outcome");
            page.press("Dismiss");
            assertThat(page.count("#outcomes")).isZero();
        }
    }

    /** Another operator does this while the dialog is open. */
    private void abortAndAwaitNextFailover() {
        long aborted = node.post("/v1/clusters/orders/abort", Map.of())
                .orThrow()
                .at("/lastOperation/id")
                .asLong();
        node.post("/v1/clusters/orders/acknowledge", Map.of()).orThrow();
        await("the next failover")
                .atMost(SOON)
                .until(() -> topology(node).at("/lastOperation/id").asLong() > aborted);
    }

    private void awaitBlockedApplier(int replica) {
        await().atMost(SOON)
                .until(() -> !query(
                                replica,
                                "select count(*) from information_schema.processlist where state like 'Waiting for table%'")
                        .equals("0"));
    }

    private static void blockApplier(Connection replica) throws SQLException {
        try (Statement statement = replica.createStatement()) {
            statement.execute("lock tables notes read");
        }
    }

    @Test
    void when_the_leader_changes_during_a_forced_failover_then_the_dialog_still_shows_the_outcome() throws Exception {
        databases.run(3, "insert into notes values (77)");
        page.awaitText(server(3), "errant-transactions", "Errant 0-3:");
        page.press("//*[@id = 'condition']", "Rebuild…");
        page.awaitText("dialog", "Rebuild " + address(3));
        page.press("//dialog", "Cancel");
        databases.server(3).stop();
        try (Connection second = connect(2)) {
            blockApplier(second);
            databases.run(1, "insert into notes values ()");
            awaitBlockedApplier(2);
            databases.server(1).stop();
            page.awaitText("h1", "dead-master");

            page.press("Failover…");
            page.awaitText("#plan", "dead-replica");
            assertThat(page.count("[name=reason]:focus")).isEqualTo(1);
            assertThat(page.count("dialog .primary:disabled")).isEqualTo(1);
            page.browser().click("//dialog//input[@type = 'checkbox']");
            page.awaitText("#plan", "The dry run passed: " + address(2), "You override", "dead-replica");
            page.type("reason", "both are lost");
            node.post("/v1/leader", Map.of("to", node.id())).orThrow();
            page.press("//dialog", "Start failover");

            page.awaitText("dialog [data-phase=running] .timeline", "started");
            await("the end of the request").atMost(SOON).until(() -> node.log().contains("; reason: both are lost"));
            assertThat(group.awaitLeader()).isSameAs(node);
            node.kill9();
            page.awaitText("dialog [data-phase=running]", "started", "This node does not respond");
            group.awaitLeaderAmong(group.others(node));
        }
        node.start();
        page.awaitText("dialog [data-phase=done]", address(2) + " is the master", "Writes stopped for");
        assertThat(query(2, "select @@global.read_only")).isEqualTo("0");
    }

    @Test
    void when_a_replica_has_an_intermediate_master_then_it_is_drawn_below_it() throws Exception {
        HostPort source = HostPort.parse(address(2));
        databases.run(
                3,
                "stop slave",
                "change master to master_host = '" + source.host() + "', master_port = " + source.port(),
                "start slave");

        page.awaitText(".tier:nth-of-type(3) " + server(3), "Source " + address(2), "replicating");
        page.awaitText(".tier:nth-of-type(2) " + server(2), "Source " + address(1));
        assertThat(page.count(".diagram path.receiving")).isEqualTo(2);

        databases.run(3, "stop slave io_thread");
        page.awaitText(server(3), "replication-stopped");
        assertThat(page.count(".diagram path.stopped")).isEqualTo(1);
        page.inspect("cluster-chain");
        page.press("Overview");
        page.awaitText("[data-cluster=orders]", "1 of 2 replicating");
    }

    @Test
    void when_the_master_changes_after_the_dry_run_then_the_dialog_starts_no_second_switchover() {
        page.press("Switchover…");
        chooseCandidate(3);
        page.awaitText("#plan", "The dry run passed: " + address(3));
        switchover(Map.of("candidate", address(2))).orThrow();
        page.awaitText(server(2), "Master");

        page.confirm("Start switchover", "too late", "the master of orders is now " + address(2));

        assertThat(master()).isEqualTo(2);
    }

    @Test
    void when_a_cluster_is_paused_within_a_longer_pause_of_all_then_it_shows_its_own_end_and_can_be_resumed() {
        enableAutoFailover();
        node.put("/v1/pause", Map.of("for", "2h")).orThrow();
        try {
            page.press("Pause…");
            page.type("for", "1h30m");
            page.awaitText("#plan", "would last until");
            page.confirm("Pause", "test", "Paused until");

            String own = topology().at("/monitoring/ownPausedUntil").asText();
            assertThat(own).isLessThan(topology().at("/monitoring/pausedUntil").asText());
            String end = own.substring(11, 19);
            assertThat(page.text("dialog")).contains(end);
            page.press("//dialog", "Close");
            page.awaitText("#readiness", "This cluster is paused until", end, "Resume…");
            assertThat(group.cli("cluster", "show", "orders", "--endpoint=" + node.httpUri())
                            .stdout())
                    .containsPattern("paused until \\S*" + end + "\\S*, and with all clusters until ");
        } finally {
            node.delete("/v1/pause").orThrow();
        }
    }

    @Test
    void when_a_blocker_ends_and_the_operator_leaves_the_choice_then_the_history_gives_the_real_reason() {
        configure(Map.of("prefer", List.of(address(3))));
        page.press("Failover…");
        page.awaitText("#plan", "blocker");
        page.awaitText("dialog", "Repeat the dry run");

        databases.server(1).stop();

        page.awaitText("#plan", "The dry run passed");
        page.complete("Start failover", "test", address(3) + " is the master");
        page.awaitText(".change", "candidate-chosen", address(3) + ": preferred");
    }

    @Test
    void when_a_switchover_is_rolled_back_then_its_card_says_so_and_can_be_dismissed() throws Exception {
        try (Connection slow = connect(1);
                Statement statement = slow.createStatement()) {
            // the master cannot become read-only while this lock is held
            statement.execute("lock tables notes write");
            assertThat(switchover(Map.of("candidate", address(2), "ignore", List.of("privileged-client")))
                            .status())
                    .isEqualTo(409);
        }

        page.awaitText("#operation", "The switchover was rolled back", "rolled-back");
        assertThat(page.text("#operation")).doesNotContain("promoted", "completed", "writes-resumed");
        assertThat(page.count("#loss"))
                .as("the loss of a removed cluster with this alias")
                .isZero();
        page.inspect("cluster-rolled-back");
        page.press("//*[@id = 'operation']", "Dismiss");
        page.open(node, "#/clusters/orders");
        page.awaitText(server(1), "Master");
        assertThat(page.count("#operation")).isZero();
    }
}
