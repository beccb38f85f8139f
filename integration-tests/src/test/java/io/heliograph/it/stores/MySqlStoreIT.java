package io.heliograph.it.stores;

import io.heliograph.it.servers.MySqlServer;
import io.heliograph.it.servers.RealServer;
import org.junit.jupiter.api.Tag;

@Tag("standalone")
@Tag("stores")
class MySqlStoreIT extends SqlStoreContract {

    private final MySqlServer database = MySqlServer.start();

    @Override
    RealServer server() {
        return database;
    }

    @Override
    SqlTable admin() {
        return new SqlTable(database.jdbcUrl(), database.user(), database.password());
    }

    @Override
    String oldColumns() {
        return MariaDbStoreIT.OLD_COLUMNS;
    }
}
