package io.heliograph.it.operations;

import io.heliograph.it.servers.MySqlServer;
import org.junit.jupiter.api.Tag;

@Tag("standalone")
@Tag("ha")
class MySql84CloneIT extends CloneContract {

    MySql84CloneIT() {
        super(MySqlServer.Release.V8_4);
    }
}
