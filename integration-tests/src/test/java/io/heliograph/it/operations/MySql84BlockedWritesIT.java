package io.heliograph.it.operations;

import io.heliograph.it.servers.MySqlServer;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("ha")
class MySql84BlockedWritesIT extends BlockedWritesContract {

    @Override
    RealPair start() throws SQLException {
        return RealPair.mySql(MySqlServer.Release.V8_4);
    }

    @Override
    void setShowsLocks(boolean isShown) {
        for (String table : List.of("metadata_locks", "threads")) {
            String privilege = "select on performance_schema." + table;
            servers.administer(
                    1,
                    (isShown ? "grant " + privilege + " to " : "revoke if exists " + privilege + " from ") + MONITOR);
        }
    }

    @Test
    void when_a_flush_waits_for_a_long_query_then_writes_are_blocked() throws SQLException {
        servers.run(1, INSERT);
        long query = begin("select sleep(600) from numbers", "User sleep");
        begin("flush local tables", "Waiting for table flush");

        expectWritesBlockedBy(query);
    }
}
