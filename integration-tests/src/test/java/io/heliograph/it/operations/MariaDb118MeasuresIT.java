package io.heliograph.it.operations;

import io.heliograph.it.servers.MariaDbServer;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;

@Tag("standalone")
@Tag("ha")
class MariaDb118MeasuresIT extends MariaDbMeasuresIT {

    @Override
    RealPair start() throws SQLException {
        return RealPair.mariaDb(MariaDbServer.Series.V11_8);
    }
}
