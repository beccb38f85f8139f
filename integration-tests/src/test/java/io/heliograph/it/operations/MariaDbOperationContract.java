package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.it.servers.MariaDbReplicas;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** What only MariaDB needs of the operations. */
abstract class MariaDbOperationContract extends RealOperationContract {

    @Test
    void when_the_events_of_a_replica_are_disabled_then_it_gets_no_errant_transaction() {
        String event = servers.createEvent("purge_rows", true);
        awaitReplicated(1, 2);
        ((RealPair) servers).administer(2, "set statement sql_log_bin = 0 for alter event " + event + " enable");
        assertThat(servers.enabledEvents(2)).containsExactly(event);
        GtidSet before = servers.read(2).position();

        assertThat(run(2, new Operation.DisableEvents())).isEqualTo(Outcome.ok(true));

        assertThat(servers.enabledEvents(2)).isEmpty();
        assertThat(servers.enabledEvents(1)).containsExactly(event);
        assertThat(servers.read(2).position()).isEqualTo(before);
        assertThat(run(2, new Operation.WriteMarker()).value())
                .as("the session writes to the binary log again")
                .isNotNull()
                .isNotEqualTo(before);
    }

    @Test
    void when_a_client_can_bypass_read_only_through_nested_roles_then_it_is_named() throws SQLException {
        RealPair pair = (RealPair) servers;
        pair.run(
                1,
                "set sql_log_bin = 0",
                "create role dba, deployer",
                "grant dba to deployer",
                "grant deployer to " + MariaDbReplicas.APPLICATION);
        try {
            assertThat(pair.privilegedUsers())
                    .as("without the privilege tables")
                    .isEmpty();
            pair.administer(1, "grant select on mysql.* to " + MariaDbReplicas.ADMIN);
            assertThat(pair.privilegedUsers()).doesNotContain(MariaDbReplicas.APPLICATION);

            pair.administer(1, "grant read_only admin on *.* to dba");

            assertThat(pair.privilegedUsers()).contains(MariaDbReplicas.APPLICATION);
        } finally {
            pair.run(
                    1,
                    "set sql_log_bin = 0",
                    "drop role dba, deployer",
                    "revoke select on mysql.* from " + MariaDbReplicas.ADMIN);
        }
    }

    /** MariaDB 11.8 crashes if a named connection is removed during this statement. */
    @Test
    void when_a_monitor_lists_the_replication_connections_then_a_test_of_the_login_does_not_crash_the_master()
            throws Exception {
        RealPair pair = (RealPair) servers;
        AtomicBoolean isTesting = new AtomicBoolean(true);
        List<FutureTask<Boolean>> monitors = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            Connection connection = pair.connect(MariaDbReplicas.ADMIN);
            monitors.add(new FutureTask<>(() -> {
                try (Statement statement = connection.createStatement()) {
                    while (isTesting.get()) {
                        statement.execute("show all slaves status");
                    }
                    return connection.isValid(0);
                }
            }));
        }
        monitors.forEach(monitor -> new Thread(monitor, "monitor").start());
        try {
            for (int i = 0; i < 10; i++) {
                pair.testReplication(new ReplicationLogin("unknown", "wrong"));
            }
        } finally {
            isTesting.set(false);
        }

        for (FutureTask<Boolean> monitor : monitors) {
            assertThat(monitor.get()).isTrue();
        }
    }
}
