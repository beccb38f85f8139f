package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.e2e.RelayedServers;
import io.heliograph.it.servers.MariaDbReplicas;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("ha")
class MySql84ProtectionIT extends ProtectionContract {

    /** A replica needs more than ten round trips to connect. */
    private static final Duration ROUND_TRIP = Duration.ofMillis(70);

    MySql84ProtectionIT() {
        super(RelayedServers.Product.MYSQL_8_4);
    }

    @Test
    void when_a_restored_master_skips_the_transactions_with_its_server_id_then_it_is_no_candidate() throws Exception {
        start();
        heliograph("switchover orders --candidate " + servers.address(2));
        expectMaster(2, "switchover");
        servers.restore(1);
        servers.run(
                1,
                "set global server_id = 1, super_read_only = 0",
                "set sql_log_bin = 0",
                "create table numbers (i int primary key)",
                "set global super_read_only = 1");
        heliograph("unsafe accept-data orders " + servers.address(1) + " --yes");

        heliograph("rejoin orders " + servers.address(1));

        eventually(
                "the condition",
                () -> assertThat(topology().path("conditions").toString())
                        .contains(servers.address(1) + " has skipped"));
        awaitCandidates(3);
    }

    @Test
    void when_errant_transactions_of_the_only_replica_of_an_idle_master_are_accepted_then_it_is_a_candidate()
            throws Exception {
        start();
        servers.kill(2);
        awaitProtectionBy(3);
        application.stop();
        // after the reconnection, the master does not send the empty transactions to this replica
        servers.run(
                3,
                "stop replica",
                "flush privileges",
                "set gtid_next = 'automatic:job'",
                "flush privileges",
                "start replica");
        awaitCandidates();
        assertThat(cli(acceptData(3) + " --dry-run").stdout())
                .contains("incomplete", "grant replication slave", "grant transaction_gtid_tag");
        servers.run(1, "grant replication slave, transaction_gtid_tag on *.* to " + MariaDbReplicas.ADMIN);
        eventually(
                "the statements",
                () -> assertThat(heliograph(acceptData(3) + " --dry-run"))
                        .contains(": 2\n", ":job:1\n")
                        .doesNotContain("incomplete"));

        String withoutAck = "select variable_value from performance_schema.global_status"
                + " where variable_name = 'Rpl_semi_sync_source_no_tx'";
        String before = servers.query(1, withoutAck);

        heliograph(acceptData(3) + " --yes");

        assertThat(servers.query(1, withoutAck)).isEqualTo(before);
        awaitCandidates(3);
    }

    @Test
    void when_an_account_is_created_as_soon_as_a_switchover_allows_it_then_the_new_master_does_not_hang()
            throws Exception {
        start();
        servers.network(2).slow(ROUND_TRIP);
        Future<Boolean> creation = createUserOnceWritable(2);

        heliograph("switchover orders --candidate " + servers.address(2));

        assertCreatedWithAck(creation, 2);
        expectMaster(2, "switchover with CREATE USER");
        awaitProtectionBy(1, 3);
    }

    @Test
    void when_an_account_is_created_as_soon_as_a_failover_allows_it_then_the_new_master_does_not_hang()
            throws Exception {
        start();
        heliograph("cluster configure orders --no-promote " + servers.address(3));
        awaitCandidates(2);
        servers.network(2).slow(ROUND_TRIP);
        Future<Boolean> creation = createUserOnceWritable(2);

        servers.kill(1);

        assertCreatedWithAck(creation, 2);
        expectMaster(2, "failover with CREATE USER");
        awaitProtectionBy(3);
    }

    /** While this statement waits for its ACK, MySQL accepts no login, not even from the replica that would send it. */
    private Future<Boolean> createUserOnceWritable(int server) throws SQLException {
        Connection connection = servers.connect(server);
        FutureTask<Boolean> creation = new FutureTask<>(() -> {
            try (connection;
                    Statement statement = connection.createStatement()) {
                await("a writable server")
                        .atMost(SOON.multipliedBy(2))
                        .pollInterval(Duration.ofMillis(5))
                        .until(() -> isWritable(statement));
                return statement.execute("create user newcomer");
            }
        });
        new Thread(creation, "create-user").start();
        return creation;
    }

    private static boolean isWritable(Statement statement) throws SQLException {
        try (ResultSet result = statement.executeQuery("select @@global.read_only")) {
            return result.next() && !result.getBoolean(1);
        }
    }

    private void assertCreatedWithAck(Future<Boolean> creation, int server) throws SQLException {
        assertThat(creation).as("CREATE USER").succeedsWithin(SOON);
        servers.network(server).heal();
        assertThat(commitsWithoutAck(server))
                .as("commits that had to be released")
                .isZero();
    }
}
