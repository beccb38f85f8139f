package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.e2e.RelayedServers;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("ha")
class MariaDbProtectionIT extends ProtectionContract {

    private static final String CANCEL_WARNING = "its clients cancel commits";

    MariaDbProtectionIT() {
        super(RelayedServers.Product.MARIADB);
    }

    @Test
    void when_the_master_restarts_in_the_cooldown_and_truncates_what_its_replica_has_then_the_replica_takes_over()
            throws Exception {
        start("--init-rpl-role=MASTER");
        servers.kill(1);
        int master = expectAnySuccessor("first failover");
        int replica = otherThan(master);
        awaitProtectionBy(replica);

        assertThat(topology().at("/monitoring/cooldownUntil").isTextual()).isTrue();
        node.pause(); // so that the leader does not release the commit
        try {
            servers.run(
                    replica,
                    "stop slave io_thread",
                    "set global rpl_semi_sync_slave_enabled = 0",
                    "start slave io_thread");
            awaitBlockedCommit(master);
            await("the waiting commit on the replica")
                    .atMost(Patience.seconds(10))
                    .until(() -> rows(replica) > rows(master));
            servers.kill(master);
            // an option that was added to the file shows only after the restart
            servers.process(master).replaceOption("--init-rpl-role=MASTER", "--init-rpl-role=SLAVE");
            servers.startAgain(master);
            assertThat(rows(master)).as("rows after the truncation").isLessThan(rows(replica));
        } finally {
            node.resume();
        }

        expectMaster(replica, "restart with truncation in the cooldown");
        eventually(
                "the advice",
                () -> assertThat(topology().toString())
                        .contains("of its own, which it would skip", "heliograph rebuild"));
    }

    @Test
    void when_a_client_cancels_a_waiting_commit_then_readiness_and_doctor_warn_but_a_failover_runs() throws Exception {
        start();
        servers.network(1).slow(Duration.ofMillis(50)); // so that a commit waits long enough to be found
        eventually("a released commit", () -> {
            String session = servers.query(
                    1,
                    "select id from information_schema.processlist where state like 'Waiting for semi-sync%' and user = '"
                            + MariaDbReplicas.APPLICATION + "'");
            assertThat(session).isNotEmpty();
            servers.run(1, "kill query " + session);
            assertThat(commitsWithoutAck(1)).isPositive();
        });
        servers.network(1).heal();

        eventually(
                "the warning",
                () -> assertThat(topology().at("/readiness/warnings").toString())
                        .contains(CANCEL_WARNING));
        assertThat(doctor()).contains(CANCEL_WARNING);

        awaitProtectionBy(2, 3);
        servers.kill(1);
        expectAnySuccessor("failover despite the warning");
    }

    @Test
    void when_only_heliograph_has_released_commits_then_no_warning_blames_the_clients() throws Exception {
        start();
        servers.run(2, "stop replica io_thread");
        servers.run(3, "stop replica io_thread");
        eventually("committing alone", () -> assertThat(commitsWithoutAck(1)).isPositive());
        assertNoCancelWarning();
        servers.run(2, "start replica io_thread");
        servers.run(3, "start replica io_thread");
        awaitProtectionBy(2, 3);
        assertNoCancelWarning();

        for (int candidate : List.of(2, 1)) {
            heliograph("switchover orders --candidate " + servers.address(candidate));
            expectMaster(candidate, "switchover");
            awaitProtectionBy(candidate == 2 ? 1 : 2, 3);
            assertNoCancelWarning();
        }
    }

    private void assertNoCancelWarning() {
        always(
                "no warning",
                SEVERAL_ROUNDS,
                () -> assertThat(topology().toString()).doesNotContain(CANCEL_WARNING));
        assertThat(doctor()).doesNotContain(CANCEL_WARNING);
    }

    private String doctor() {
        return node.post(CLUSTER + "/doctor", Map.of()).orThrow().toString();
    }

    private int rows(int server) throws SQLException {
        return Integer.parseInt(servers.query(server, "select count(*) from numbers"));
    }

    @Test
    void when_errant_transactions_are_accepted_in_strict_mode_then_two_failovers_succeed() throws Exception {
        repairAndFailOverTwice("--gtid-strict-mode");
    }

    @Test
    void when_the_applier_is_slow_during_a_repair_then_strict_mode_stays_off_until_its_commit() throws Exception {
        start("--gtid-strict-mode");
        application.stop();
        servers.run(
                3, "do master_gtid_wait('" + servers.query(1, "select @@gtid_binlog_pos") + "')", "flush privileges");
        // takes longer on server 3 than the time that an applier gets to start
        servers.run(
                1,
                "set binlog_format = statement",
                "insert into numbers values (sleep(if(@@global.server_id = 3, 8, 0)) - 1)");
        awaitCandidates(2);

        heliograph(acceptData(3) + " --yes");

        awaitCandidates(2, 3);
        eventually(
                "strict mode",
                () -> assertThat(servers.query(3, "select @@gtid_strict_mode + 0"))
                        .isEqualTo("1"));
    }

    @Test
    void when_errant_transactions_of_an_idle_cluster_are_accepted_then_the_server_restores_strict_mode()
            throws Exception {
        start("--gtid-strict-mode", "--slave-parallel-threads=2");
        application.stop();
        servers.run(3, "flush privileges", "flush privileges", "set gtid_domain_id = 7", "flush privileges");
        awaitCandidates(2);
        assertThat(cli(acceptData(3) + " --dry-run").stdout()).contains("grant binlog replay");
        servers.run(1, "set sql_log_bin = 0", "grant binlog replay on *.* to " + MariaDbReplicas.ADMIN);

        heliograph(acceptData(3) + " --yes");

        awaitCandidates(2, 3);
        eventually(
                "strict mode",
                () -> assertThat(servers.query(3, "select @@gtid_strict_mode + 0"))
                        .isEqualTo("1"));
        heliograph("switchover orders --candidate " + servers.address(3));
        awaitCandidates(1, 2);
    }
}
