package io.heliograph.it.operations;

import io.heliograph.it.servers.MySqlServer;
import org.junit.jupiter.api.Tag;

@Tag("standalone")
@Tag("ha")
class MySql80CloneIT extends CloneContract {

    MySql80CloneIT() {
        super(MySqlServer.Release.V8_0);
    }
}
