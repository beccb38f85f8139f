package io.heliograph.it.e2e;

import org.junit.jupiter.api.Tag;

@Tag("standalone")
@Tag("ha")
class MySql84ProtectionIT extends ProtectionContract {

    MySql84ProtectionIT() {
        super(RelayedServers.Product.MYSQL_8_4);
    }
}
