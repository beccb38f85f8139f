package io.heliograph.it.stores;

import io.heliograph.it.servers.MySqlServer;
import io.heliograph.it.servers.RealServer;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
class MySqlServerIT extends SqlServerContract {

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
    String heading() {
        return "MariaDB and MySQL";
    }

    @Override
    void setReadOnly(boolean readOnly) throws SQLException {
        admin().run("set global read_only = " + (readOnly ? 1 : 0));
    }

    @Override
    String countSessions() {
        return "select count(*) from information_schema.processlist where user = '" + DocumentedSql.USER + "'";
    }

    /** The server closes the connection after two minutes. */
    @Override
    Duration abandoned() {
        return Duration.ofSeconds(150);
    }

    @Override
    @Test
    void when_a_connection_vanishes_during_a_transaction_then_its_locks_are_released_soon() {
        super.when_a_connection_vanishes_during_a_transaction_then_its_locks_are_released_soon();
    }
}
