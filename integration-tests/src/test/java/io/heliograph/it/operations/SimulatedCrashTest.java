package io.heliograph.it.operations;

import io.heliograph.failover.sim.SimServer;
import org.junit.jupiter.api.Nested;

/** The contracts about crashes, on simulated servers. */
class SimulatedCrashTest {
    @Nested
    class MariaDb extends CrashContract {
        @Override
        ServerPair start() {
            return new SimulatedPair(SimServer.MARIADB);
        }
    }

    @Nested
    class MySql extends CrashContract {
        @Override
        ServerPair start() {
            return new SimulatedPair(SimServer.MYSQL);
        }
    }

    @Nested
    class MariaDbWithInitRplRole extends RecoveryOptionContract.Truncation {
        @Override
        ServerPair start() {
            return new SimulatedPair(SimServer.MARIADB, true);
        }
    }

    @Nested
    class MySqlWithRelayLogRecovery extends RecoveryOptionContract {
        @Override
        ServerPair start() {
            return new SimulatedPair(SimServer.MYSQL, true);
        }
    }
}
