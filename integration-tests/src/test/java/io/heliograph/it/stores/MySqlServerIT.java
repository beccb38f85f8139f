package io.heliograph.it.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.MySqlServer;
import io.heliograph.it.servers.RealServer;
import io.heliograph.kv.StoreAdapter;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("stores")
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
    String script() {
        return "mysql.sql";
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

    @Override
    List<String> urlOptions() {
        return List.of(
                "useAffectedRows=true&useServerPrepStmts=true&rewriteBatchedStatements=true&autocommit=false",
                "sessionVariables=sql_mode='ANSI,NO_BACKSLASH_ESCAPES',sql_select_limit=1&serverTimezone=UTC");
    }

    @Test
    void when_a_transaction_has_ended_then_its_session_has_the_settings_of_the_server() throws Exception {
        try (StoreAdapter store = open(admin().url())) {
            UrlOptions.assertWritesAndFences(store);

            String settings = "select count(*) from performance_schema.variables_by_thread s"
                    + " join performance_schema.threads t using (thread_id)"
                    + " join performance_schema.global_variables g using (variable_name)"
                    + " where t.processlist_user = 'helio' and variable_name in ('sql_mode', 'sql_select_limit',"
                    + " 'wait_timeout', 'innodb_lock_wait_timeout', 'transaction_isolation', 'autocommit')";
            assertThat(admin().number(settings)).isPositive();
            assertThat(admin().number(settings + " and s.variable_value <> g.variable_value"))
                    .isZero();
        }
    }
}
