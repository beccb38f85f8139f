package io.heliograph.it.e2e;

import org.junit.jupiter.api.Tag;

@Tag("standalone")
@Tag("ha")
class MariaDbProtectionIT extends ProtectionContract {

    MariaDbProtectionIT() {
        super(RelayedServers.Product.MARIADB);
    }
}
