package io.heliograph.it.operations;

import io.heliograph.it.servers.MySqlServer;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;

@Tag("standalone")
@Tag("ha")
class MySql80MeasuresIT extends MySql84MeasuresIT {

    @Override
    RealPair start() throws SQLException {
        return RealPair.mySql(MySqlServer.Release.V8_0, MySqlServer.LOAD_PERSISTED);
    }
}
