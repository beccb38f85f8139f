package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.GtidSet;
import org.junit.jupiter.api.Test;

/** What a crash loses with MariaDB's {@code init_rpl_role = SLAVE}, or with MySQL's {@code relay_log_recovery}. */
abstract class RecoveryOptionContract extends ServerContract {

    /** A timer can flush the last commit before the crash. The test shows that one of this many crashes comes first. */
    private static final int CRASHES = 5;

    @Test
    void when_a_replica_crashes_then_it_discards_its_relay_log() {
        GtidSet written = fillRelayLog();
        servers.kill(1);

        servers.kill(2);
        servers.start(2);

        assertThat(servers.read(2).retrieved().contains(written)).isFalse();
    }

    /** The part that only MariaDB has. */
    abstract static class Truncation extends RecoveryOptionContract {

        /** Returns how many rows a server has lost in a crash just after an acknowledged commit. */
        private int crashUntilRowsAreLost(int server) {
            int lost = 0;
            for (int crash = 0; crash < CRASHES && lost == 0; crash++) {
                reset();
                enableSemiSync();
                awaitReplicated(1, 2);
                int rows = servers.rows(server);
                servers.kill(server);
                servers.kill(1);
                servers.start(server);
                lost = rows - servers.rows(server);
            }
            return lost;
        }

        @Test
        void when_a_replica_crashes_then_it_can_truncate_a_transaction_that_it_had_applied() {
            assertThat(crashUntilRowsAreLost(2)).isOne();
        }

        @Test
        void when_a_master_crashes_then_it_can_truncate_an_acknowledged_commit_and_skips_that_as_a_replica() {
            assertThat(crashUntilRowsAreLost(1)).isOne();
            assertThat(servers.read(1).truncatesAfterCrash()).isTrue();
            assertThat(servers.read(1).ownMissingFrom(servers.read(2)).size()).isOne();
            int rows = servers.rows(1);

            succeed(2, PROMOTE);
            commit(2);
            servers.read(2);
            assertThat(run(1, repoint(2, GtidSet.NONE, true, true)).message()).contains("of its own transactions");
            servers.replicateByHand(1, 2);

            awaitReplicated(2, 1);
            assertThat(servers.rows(1)).as("only the new row").isEqualTo(rows + 1);
        }
    }
}
