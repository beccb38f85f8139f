package io.heliograph.it.e2e.failover;

import io.heliograph.it.servers.MariaDbServer;
import org.junit.jupiter.api.Tag;

@Tag("standalone")
@Tag("ha")
class MariaDb118ProtectionIT extends MariaDbProtectionIT {

    MariaDb118ProtectionIT() {
        servers.series = MariaDbServer.Series.V11_8;
    }

    @Override
    boolean testsReplicationLogin() {
        return false;
    }
}
