package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.testing.Patience;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("ha")
class MariaDbProtectionIT extends ProtectionContract {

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
        eventually("the advice", () -> assertThat(topology().toString())
                .contains("of its own, which it would skip", "heliograph rebuild"));
    }

    private int rows(int server) throws SQLException {
        return Integer.parseInt(servers.query(server, "select count(*) from numbers"));
    }
}
