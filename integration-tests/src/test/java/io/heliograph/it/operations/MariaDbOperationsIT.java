package io.heliograph.it.operations;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;

@Tag("standalone")
@Tag("ha")
class MariaDbOperationsIT extends MariaDbOperationContract {

    @Override
    ServerPair start() throws SQLException {
        return RealPair.mariaDb();
    }
}
