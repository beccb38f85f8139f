package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.SharedGroup;
import io.heliograph.it.e2e.RelayedServers;
import io.heliograph.it.e2e.RelayedServers.Product;
import io.heliograph.testing.Patience;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The operator changes {@code --acks-from}. Server 1 is the master, and server 2 is in the same data centre. */
@Tag("ha")
class AckSendersIT {

    private static final Duration SETUP_TIMEOUT = Duration.ofSeconds(20);

    @RegisterExtension
    static final SharedGroup NODES =
            new SharedGroup(() -> HeliographGroup.builder().topology(RelayedServers.topology()));

    @Test
    void when_the_choice_of_acks_changes_then_the_command_prints_the_readiness_of_the_new_choice() throws Exception {
        String warning = ReadinessText.dataCentreFailure("dc1");
        try (RelayedServers servers = new RelayedServers(Product.MARIADB)) {
            servers.start(4);
            heliograph("cluster add orders %s@dc1 --server %s@dc1 --server %s@dc2 --server %s@dc3"
                    .formatted(servers.addresses().toArray()));
            heliograph("cluster configure orders --auto-failover --acks-from other-data-centre");

            assertThat(heliograph("cluster configure orders --acks-from any"))
                    .contains("failover readiness: ready", warning);
            await("the neighbour's ACKs").atMost(Patience.seconds(30)).until(() -> neighbourSendsAcks(servers));

            assertThat(heliograph("cluster configure orders --acks-from other-data-centre"))
                    .contains("failover readiness: ready")
                    .doesNotContain(warning);
            assertThat(neighbourSendsAcks(servers)).isFalse();

            // a stopped replica never enters the set, so the command must not wait for it
            servers.run(2, "stop slave");
            long started = System.nanoTime();
            heliograph("cluster configure orders --acks-from any");
            assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(SETUP_TIMEOUT);
        }
    }

    private static boolean neighbourSendsAcks(RelayedServers servers) throws SQLException {
        return servers.query(2, "select @@rpl_semi_sync_slave_enabled + 0").equals("1");
    }

    private static String heliograph(String command) {
        HeliographGroup group = NODES.get();
        CliResult result = group.cli((command + " -e " + group.awaitLeader().httpUri()).split(" ", -1));
        assertThat(result.exitCode()).as("%s", result).isZero();
        return result.stdout();
    }
}
