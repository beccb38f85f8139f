package io.heliograph.it.operations;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;

@Tag("standalone")
class MariaDbOperationsIT extends OperationContract {

    @Override
    ServerPair start() throws SQLException {
        return RealPair.mariaDb();
    }
}
