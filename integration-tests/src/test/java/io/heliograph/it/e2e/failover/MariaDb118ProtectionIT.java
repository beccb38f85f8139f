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

    /** Not a test here, because the nodes do not test the login on this version; see docs/risks.md. */
    @Override
    void when_the_replication_password_is_changed_on_the_servers_only_then_readiness_says_so() {}
}
