package io.heliograph.it.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.RealServer;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("stores")
class MariaDbServerIT extends SqlServerContract {

    private final MariaDbServer database = MariaDbServer.start();

    @Override
    RealServer server() {
        return database;
    }

    @Override
    SqlTable admin() {
        return new SqlTable(database.jdbcUrl(), database.administrator(), database.password());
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

    @Override
    List<String> urlOptions() {
        return List.of(
                "useAffectedRows=true",
                "useBulkStmts=true&useServerPrepStmts=true&cachePrepStmts=true",
                "rewriteBatchedStatements=true&allowMultiQueries=true",
                "autocommit=false&transactionIsolation=READ-UNCOMMITTED&transactionReplay=true&pool=true",
                "sessionVariables=sql_mode='ORACLE,EMPTY_STRING_IS_NULL,NO_BACKSLASH_ESCAPES'",
                "sessionVariables=sql_select_limit=1,sql_safe_updates=1,completion_type=CHAIN",
                "useUnicode=true&characterEncoding=latin1&tinyInt1isBit=false&useSSL=false&serverTimezone=UTC"
                        + "&zeroDateTimeBehavior=convertToNull&autoReconnect=true&socketTimeout=0&useCompression=true");
    }

    @Test
    void when_a_limit_of_the_user_is_reached_then_the_store_is_unavailable() throws Exception {
        admin().run("alter user helio with max_queries_per_hour 8");
        try (StoreAdapter store = open(admin().url().replace("jdbc:mariadb:", "jdbc:mysql:"))) {
            assertThat(store.deliver(List.of(WriteSets.cluster("a", 1))).get(0))
                    .isInstanceOfSatisfying(
                            StoreResult.Unavailable.class,
                            down -> assertThat(down.cause()).contains("error 1226"));
        } finally {
            admin().run("alter user helio with max_queries_per_hour 0");
            admin().run("flush user_resources");
        }
    }

    @Test
    void when_the_server_turns_empty_strings_into_null_then_the_error_names_that_mode() throws Exception {
        try (Connection connection = Jdbc.connect(admin().url(), admin().user(), admin().password());
                Statement statement = connection.createStatement()) {
            statement.execute("set global sql_mode = 'EMPTY_STRING_IS_NULL'");
            try (StoreAdapter store = open(admin().url())) {
                assertThat(store.deliver(List.of(WriteSets.cluster("a", 1))).get(0))
                        .asString()
                        .contains("sql_mode contains EMPTY_STRING_IS_NULL");
            } finally {
                statement.execute("set global sql_mode = default");
            }
        }
    }
}
