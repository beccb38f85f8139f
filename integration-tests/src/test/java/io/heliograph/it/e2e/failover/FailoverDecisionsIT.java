package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.e2e.ReparentFixture;
import io.heliograph.it.e2e.WritingApplication;
import io.heliograph.it.servers.MariaDbReplicas;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whether and where to a cluster fails over when maintenance, pauses, delayed replicas and overload come together. */
@Tag("ha")
class FailoverDecisionsIT extends ReparentFixture {

    /** Longer than the leader needs to start a failover that is due. */
    private static final Duration SEVERAL_ROUNDS = Duration.ofSeconds(3);

    @BeforeEach
    void createTable() throws SQLException {
        databases.run(1, "create table notes (i serial)");
        for (int i = 2; i <= 3; i++) {
            int replica = i;
            databases.run(replica, "set global slave_net_timeout = 4");
            await().atMost(SOON)
                    .until(() -> query(replica, "show tables like 'notes'").equals("notes"));
        }
    }

    /**
     * Enables automatic failover with these settings, and with server 2 as the preferred candidate. Returns the
     * warnings.
     */
    private String enableAutoFailover(Map<String, Object> settings) {
        Map<String, Object> body = new HashMap<>(settings);
        body.put("autoFailover", true);
        body.put("acceptUnboundedLoss", settings.containsKey("maxDataLoss"));
        body.put("prefer", List.of(address(2)));
        StringBuilder warnings = new StringBuilder();
        await("automatic failover").atMost(SOON).pollDelay(Duration.ZERO).untilAsserted(() -> {
            JsonResponse response = group.awaitLeader().patch("/v1/clusters/orders", body);
            assertThat(response.status()).as(response.toString()).isEqualTo(200);
            warnings.append(response.body().path("warnings"));
        });
        awaitReady(2);
        return warnings.toString();
    }

    private void write(int server) throws SQLException {
        databases.run(server, "insert into notes values ()");
    }

    private boolean isWritable(int server) throws SQLException {
        return query(server, "select @@global.read_only").equals("0");
    }

    private void awaitMaster(int server) {
        await("the master")
                .atMost(SOON)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(master() == server
                                && isWritable(server)
                                && !topology().path("withdrawn").asBoolean())
                        .as(() -> topology() + group.awaitLeader().lastLines())
                        .isTrue());
    }

    /** Waits until the readiness has this blocker, and returns it. */
    private JsonNode awaitBlocker(String name) {
        await(name)
                .atMost(SOON)
                .untilAsserted(() -> assertThat(readiness().path("blockers").findValuesAsText("name"))
                        .as(() -> topology().toString())
                        .containsExactly(name));
        return readiness().path("blockers").path(0);
    }

    private void awaitCondition(String condition, Duration lasting) {
        await(condition)
                .atMost(SOON)
                .during(lasting)
                .untilAsserted(() -> assertThat(topology().path("condition").asText())
                        .as(() -> topology().toString())
                        .isEqualTo(condition));
    }

    // ---- maintenance, pauses and restarts

    @Test
    void when_a_semi_sync_replica_is_stopped_for_maintenance_then_the_master_fails_over_without_loss()
            throws Exception {
        replicateSemiSynchronously();
        enableAutoFailover(Map.of());
        try (WritingApplication application = application()) {
            stopForMaintenance(3);
            application.awaitWrites(20);

            databases.server(1).stop();

            awaitMaster(2);
            application.awaitWrites(20); // without semi-sync, because no replica is left
            application.stop();
            assertThat(application.missingOn(1)).isEmpty();
        }
    }

    @Test
    void when_an_asynchronous_replica_is_stopped_for_maintenance_then_the_master_fails_over() {
        enableAutoFailover(Map.of("maxDataLoss", "5s"));
        stopForMaintenance(3);

        databases.server(1).stop();

        awaitMaster(2);
        assertThat(group.awaitLeader().log()).contains(address(1) + " -> " + address(2));
    }

    private void stopForMaintenance(int server) {
        runInShell("heliograph maintenance " + address(server) + " --for 10m");
        awaitReady(2);
        databases.server(server).stop();
    }

    @Test
    void when_the_master_is_restarted_under_maintenance_then_it_stays_the_master() throws Exception {
        enableAutoFailover(Map.of("maxDataLoss", "5s"));
        configureReadOnlyStart(1);
        runInShell("heliograph maintenance " + address(1) + " --for 10m");

        databases.server(1).stop();
        awaitCondition("dead-master", SEVERAL_ROUNDS);
        databases.server(1).startWithoutWaiting();

        awaitMaster(1);
        write(1);
        for (int i = 2; i <= 3; i++) {
            int replica = i;
            await("the write")
                    .atMost(SOON)
                    .until(() -> query(replica, "select count(*) from notes").equals("1"));
            assertThat(isWritable(replica)).isFalse();
        }
        assertThat(topology().at("/monitoring/cooldownUntil").isNull())
                .as("no cooldown")
                .isTrue();
    }

    @Test
    void when_an_operator_promotes_a_replica_during_a_pause_then_the_returning_master_stays_read_only()
            throws Exception {
        enableAutoFailover(Map.of("maxDataLoss", "5s"));
        configureReadOnlyStart(1);
        runInShell("heliograph pause orders --for 10m");
        databases.server(1).stop();
        databases.promote(2);
        write(2);

        databases.server(1).startWithoutWaiting();
        await().atMost(SOON).ignoreExceptions().until(() -> !isWritable(1));
        assertOnlySecondServerStaysWritable();
        runInShell("heliograph resume orders");
        assertOnlySecondServerStaysWritable();

        databases.repoint(3, 2);
        awaitMaster(2);
        assertThat(topology().has("lastOperation")).isFalse();
    }

    private void assertOnlySecondServerStaysWritable() {
        await().during(SEVERAL_ROUNDS).atMost(SOON).until(() -> !isWritable(1) && isWritable(2) && !isWritable(3));
    }

    @Test
    void when_every_node_starts_after_the_master_has_died_then_the_leader_fails_over() throws Exception {
        replicateSemiSynchronously();
        enableAutoFailover(Map.of());
        write(1);
        group.nodes().forEach(HeliographNode::kill9);
        databases.server(1).stop();

        group.startAll();

        awaitMaster(2);
        assertThat(query(2, "select count(*) from notes")).isEqualTo("1");
    }

    @Test
    void when_every_node_starts_after_the_master_has_died_then_a_former_master_that_has_applied_nothing_is_promoted()
            throws Exception {
        group.awaitLeader()
                .patch("/v1/clusters/orders", Map.of("removeServers", List.of(address(3))))
                .orThrow();
        databases.server(3).stop();
        write(1);
        switchover(Map.of("candidate", address(2))).orThrow();
        awaitReparentDone(group.awaitLeader());
        try (Connection backup = connect(1);
                Statement statement = backup.createStatement()) {
            statement.execute("lock table notes read");
            write(2);
            awaitCondition("none", SEVERAL_ROUNDS);
            databases.server(2).stop();
            // meanwhile, the leader records the master's last position, which no longer names server 1
            awaitCondition("dead-master", SEVERAL_ROUNDS);
            group.nodes().forEach(HeliographNode::kill9);
            group.startAll();

            assertThat(failoverBlockers()).isEqualTo("[]");
        }
        failover(Map.of()).orThrow();

        awaitMaster(1);
        assertThat(query(1, "select count(*) from notes")).isEqualTo("2");
    }

    // ---- data loss

    private void delayThirdServer() throws SQLException {
        databases.run(3, "stop slave", "change master to master_delay = 3600", "start slave");
    }

    /** The master dies after a write that only server 3 has received. */
    private void killMasterWithThirdServerAhead() throws SQLException {
        databases.run(2, "stop slave io_thread");
        write(1);
        String written = query(1, "select @@global.gtid_binlog_pos");
        await("the relay log").atMost(SOON).until(() -> {
            try (Connection connection = connect(3);
                    Statement statement = connection.createStatement();
                    ResultSet status = statement.executeQuery("show slave status")) {
                return status.next() && written.equals(status.getString("Gtid_IO_Pos"));
            }
        });
        databases.server(1).stop();
    }

    private String dataLoss() {
        return topology().at("/lastOperation/dataLoss").asText();
    }

    @Test
    void when_a_delayed_replica_is_one_transaction_ahead_then_the_other_one_is_promoted_within_the_limit()
            throws Exception {
        delayThirdServer();
        assertThat(enableAutoFailover(Map.of("maxDataLoss", "30s", "noPromote", List.of(address(3)))))
                .contains(address(3) + " needs ", "which you must set yourself");

        // the leader promotes no replica that it has seen stopped, until the operator starts that again
        runInShell("heliograph pause orders --for 1h");
        killMasterWithThirdServerAhead();
        databases.run(2, "start slave io_thread");
        runInShell("heliograph resume orders");

        awaitMaster(2);
        assertThat(dataLoss()).startsWith(address(2) + " lacks at least 1 transaction");
    }

    @Test
    void when_a_delayed_replica_blocks_a_manual_failover_then_the_printed_command_promotes_the_other_one()
            throws Exception {
        delayThirdServer();
        killMasterWithThirdServerAhead();
        JsonNode blocker = failover(Map.of()).body().path("blockers").path(0);
        assertThat(blocker.path("server").asText()).as("%s", blocker).isEqualTo(address(3));

        runInShell(blocker.at("/remedy/lastResort/command").asText() + " --yes");

        assertThat(isWritable(2)).isTrue();
        assertThat(dataLoss()).startsWith(address(2) + " lacks at least 1 transaction");
    }

    /** No node sees the writes that the replicas miss. */
    @Test
    void when_the_master_is_out_of_connections_and_then_dies_then_only_a_forced_failover_loses_its_writes()
            throws Exception {
        enableAutoFailover(Map.of("maxDataLoss", "5s"));
        List<Connection> crowd = new ArrayList<>();
        databases.run(1, "set global max_connections = 50");
        try {
            while (crowd.size() < 15) {
                crowd.add(connect(1));
            }
            try (Statement statement = crowd.get(0).createStatement()) {
                statement.execute("set global max_connections = 10");
                statement.execute("kill user " + MariaDbReplicas.ADMIN); // or the nodes would make room
                statement.execute("kill user " + MariaDbReplicas.MONITOR);
                statement.execute("begin not atomic for dump in (select id from information_schema.processlist"
                        + " where command like 'Binlog Dump%') do kill dump.id; end for; end");
                statement.execute("insert into notes values ()");
            }
            awaitCondition("probe-failed", Duration.ofSeconds(6));
            databases.server(1).stop();
        } finally {
            for (Connection each : crowd) {
                each.close();
            }
        }

        awaitCondition("dead-master", SEVERAL_ROUNDS);
        runInShell(awaitBlocker("possible-data-loss")
                        .at("/remedy/lastResort/command")
                        .asText() + " --yes");

        awaitMaster(2);
        assertThat(query(2, "select count(*) from notes")).isEqualTo("0");
        assertThat(dataLoss()).containsPattern("at most ([6-9]|\\d\\d) s of writes are lost");
    }

    /**
     * With init_rpl_role, crash recovery can truncate an acknowledged transaction. The new master has it under the old
     * one's server_id.
     */
    @Test
    void when_the_old_master_lacks_one_of_its_own_transactions_then_it_needs_a_rebuild() throws Exception {
        replicateSemiSynchronously();
        enableAutoFailover(Map.of());
        databases.server(1).stop();
        awaitMaster(2);
        databases.run(2, "set session server_id = 1", "insert into notes values (100)");
        databases.run(2, "insert into notes values (200)");

        databases.server(1).startWithoutWaiting();

        await("the condition")
                .atMost(SOON)
                .untilAsserted(() -> assertThat(group.awaitLeader()
                                .get("/v1/clusters/orders/topology")
                                .orThrow()
                                .toString())
                        .contains("of its own, which it would skip", "heliograph rebuild orders " + address(1)));
        assertThat(query(1, "select count(*) from notes where i >= 100")).isEqualTo("0");
    }

    @Test
    void when_a_former_master_has_skipped_one_of_its_own_transactions_then_it_is_not_promoted() throws Exception {
        write(1);
        databases.run(1, "set global slave_net_timeout = 4");
        switchover(Map.of("candidate", address(3))).orThrow();
        awaitReparentDone(group.awaitLeader());
        enableAutoFailover(Map.of("maxDataLoss", "5s"));
        group.awaitLeader()
                .patch("/v1/clusters/orders", Map.of("prefer", List.of(address(1))))
                .orThrow();
        awaitReady(1);

        databases.run(3, "set session server_id = 1", "insert into notes values (100)");
        write(3);

        awaitReady(2);
        awaitCondition("errant-transactions", Duration.ZERO);
        databases.server(3).stop();
        awaitMaster(2);
    }

    @Test
    void when_a_former_master_reuses_the_gtid_of_a_lost_transaction_then_the_replica_that_was_down_with_it_is_errant()
            throws Exception {
        configureReadOnlyStart(3);
        databases.run(2, "stop slave");
        String beforeLoss = query(1, "select @@gtid_binlog_state");
        databases.run(1, "insert into notes values (100)");
        await().atMost(SOON).until(() -> query(3, "select count(*) from notes").equals("1"));
        databases.server(3).stop();
        databases.run(
                1,
                "set session sql_log_bin = 0",
                "delete from notes",
                "set session sql_log_bin = 1",
                "reset master",
                "set global gtid_binlog_state = '" + beforeLoss + "'");
        databases.server(1).stop();
        databases.run(2, "start slave");
        runInShell("heliograph failover orders --candidate " + address(2) + " --force --yes");
        awaitMaster(2);

        databases.server(3).startWithoutWaiting();
        awaitErrantTransactions(3, "that " + address(2) + " lacks");
        databases.server(1).startWithoutWaiting();
        await("the rejoin")
                .atMost(SOON)
                .ignoreExceptions()
                .until(() -> query(
                                2, "select count(*) from information_schema.processlist where command = 'Binlog Dump'")
                        .equals("1"));
        databases.server(3).stop();
        awaitReparentDone(group.awaitLeader());
        switchover(Map.of("candidate", address(1))).orThrow();
        awaitMaster(1);
        databases.run(1, "insert into notes values (200)", "insert into notes values (300)");
        databases.server(3).startWithoutWaiting();

        awaitErrantTransactions(3, "whose GTIDs may have been reused");
    }

    @Test
    void when_a_failover_is_aborted_beside_a_master_that_has_lost_a_row_then_the_advice_keeps_that_row()
            throws Exception {
        configureReadOnlyStart(1);
        String beforeLoss = query(1, "select @@gtid_binlog_state");
        try (Connection backup = connect(3);
                Statement lock = backup.createStatement()) {
            lock.execute("lock tables notes read");
            killMasterWithThirdServerAhead();
            databases.run(3, "stop slave io_thread");
            databases.server(1).startWithoutWaiting();
            await().atMost(SOON).ignoreExceptions().until(() -> !isWritable(1));
            databases.run(
                    1,
                    "set session sql_log_bin = 0",
                    "delete from notes",
                    "set session sql_log_bin = 1",
                    "reset master",
                    "set global gtid_binlog_state = '" + beforeLoss + "'",
                    "flush local binary logs",
                    "flush local binary logs",
                    "flush local binary logs");
            CompletableFuture<JsonResponse> running = CompletableFuture.supplyAsync(() -> failover(Map.of()));
            await("the blocker")
                    .atMost(SOON)
                    .until(() -> topology()
                            .at("/lastOperation/timeline")
                            .toString()
                            .contains(address(3) + " is applying its relay log"));

            JsonNode aborted = group.awaitLeader()
                    .post("/v1/clusters/orders/abort", Map.of())
                    .orThrow();

            // the advice is to stop the master if a node had probed it between the write and the crash
            assertThat(aborted.at("/problems/0/remedy").toString())
                    .containsAnyOf("heliograph failover orders", "stop that server")
                    .doesNotContain("read_only = 0");
            assertThat(running.join().status()).isEqualTo(409);
        }
        databases.server(1).stop();
        await("the advice")
                .atMost(SOON)
                .untilAsserted(
                        () -> assertThat(topology().at("/problems/0/remedy").toString())
                                .contains("heliograph failover orders"));
        failover(Map.of()).orThrow();
        awaitMaster(3);
        assertThat(query(3, "select count(*) from notes")).isEqualTo("1");
    }

    private void awaitErrantTransactions(int server, String message) {
        await("errant transactions")
                .atMost(SOON)
                .untilAsserted(() -> assertThat(topology().path("conditions"))
                        .as(() -> topology().toString())
                        .anySatisfy(each ->
                                assertThat(each.toString()).contains("errant-transactions", address(server), message)));
    }

    // ---- abort

    @Test
    void when_a_blocked_failover_is_aborted_then_nothing_is_promoted_until_the_next_one() throws Exception {
        try (Connection backup = connect(3);
                Statement lock = backup.createStatement()) {
            lock.execute("lock tables notes read");
            killMasterWithThirdServerAhead();
            CompletableFuture<JsonResponse> running = CompletableFuture.supplyAsync(() -> failover(Map.of()));
            await("the blocker")
                    .atMost(SOON)
                    .until(() -> topology()
                            .at("/lastOperation/timeline")
                            .toString()
                            .contains(address(3) + " is applying its relay log"));

            JsonNode aborted = group.awaitLeader()
                    .post("/v1/clusters/orders/abort", Map.of())
                    .orThrow();

            assertThat(aborted.at("/lastOperation/phase").asText()).isEqualTo("done");
            assertThat(aborted.at("/problems/0/remedy/lastResort/command").asText())
                    .startsWith("heliograph failover orders");
            assertThat(running.join().status()).isEqualTo(409);
        }
        await().during(Duration.ofSeconds(1))
                .atMost(SOON)
                .until(() -> query(3, "select count(*) from notes").equals("1") && !isWritable(2) && !isWritable(3));

        failover(Map.of()).orThrow();

        assertThat(isWritable(3)).isTrue();
    }
}
