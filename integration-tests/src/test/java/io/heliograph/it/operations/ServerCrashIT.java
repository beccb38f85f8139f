package io.heliograph.it.operations;

import io.heliograph.it.servers.MySqlServer;
import java.sql.SQLException;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The contracts about crashes, on real servers. */
@Tag("standalone")
@Tag("ha")
class ServerCrashIT {

    /** Otherwise, the replica of a {@link RealPair} stops retrying if its master needs over a second to start. */
    private static final String KEEP_RETRYING = "--master-retry-count=100000";

    @Nested
    class MariaDb extends CrashContract {
        @Override
        ServerPair start() throws SQLException {
            return RealPair.mariaDb("--sync-binlog=1", "--innodb-flush-log-at-trx-commit=1", KEEP_RETRYING);
        }
    }

    @Nested
    class MySql extends CrashContract {
        @Override
        ServerPair start() throws SQLException {
            return RealPair.mySql(MySqlServer.Release.V8_4);
        }
    }

    @Nested
    class MariaDbWithInitRplRole extends RecoveryOptionContract.Truncation {
        @Override
        ServerPair start() throws SQLException {
            return RealPair.mariaDb(
                    "--sync-binlog=1", "--innodb-flush-log-at-trx-commit=1", KEEP_RETRYING, "--init-rpl-role=SLAVE");
        }
    }

    @Nested
    class MySqlWithRelayLogRecovery extends RecoveryOptionContract {
        @Override
        ServerPair start() throws SQLException {
            return RealPair.mySql(MySqlServer.Release.V8_4, "--relay-log-recovery");
        }
    }
}
