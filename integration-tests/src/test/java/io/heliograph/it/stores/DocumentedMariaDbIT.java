package io.heliograph.it.stores;

import io.heliograph.it.servers.MariaDbServer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;

@Tag("standalone")
@Tag("stores")
class DocumentedMariaDbIT extends DocumentedSqlContract {

    @AutoClose
    private final MariaDbServer database = MariaDbServer.start();

    @Override
    SqlTable admin() {
        return new SqlTable(database.jdbcUrl(), database.administrator(), database.password());
    }

    @Override
    String script() {
        return "mysql.sql";
    }
}
