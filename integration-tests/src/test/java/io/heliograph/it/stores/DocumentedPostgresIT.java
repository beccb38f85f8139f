package io.heliograph.it.stores;

import io.heliograph.it.servers.PostgresServer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;

@Tag("standalone")
@Tag("stores")
class DocumentedPostgresIT extends DocumentedSqlContract {

    @AutoClose
    private final PostgresServer database = PostgresServer.start();

    @Override
    SqlTable admin() {
        return new SqlTable(database.jdbcUrl(), database.user(), database.password());
    }

    @Override
    String script() {
        return "postgresql.sql";
    }
}
