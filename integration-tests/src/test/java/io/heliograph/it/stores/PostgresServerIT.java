package io.heliograph.it.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.PgBouncer;
import io.heliograph.it.servers.PostgresServer;
import io.heliograph.it.servers.RealServer;
import io.heliograph.kv.StoreAdapter;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("stores")
class PostgresServerIT extends SqlServerContract {

    private final PostgresServer database = PostgresServer.start();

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
        return "postgresql.sql";
    }

    /** Affects only new sessions. */
    @Override
    void setReadOnly(boolean readOnly) throws SQLException {
        String url = database.jdbcUrl() + "?options=-c%20default_transaction_read_only=off";
        new SqlTable(url, database.user(), database.password())
                .run("alter role " + DocumentedSql.USER + " set default_transaction_read_only = "
                        + (readOnly ? "on" : "off"));
    }

    @Override
    String countSessions() {
        return "select count(*) from pg_stat_activity where usename = '" + DocumentedSql.USER + "'";
    }

    @Override
    List<String> urlOptions() {
        return List.of(
                "reWriteBatchedInserts=true&prepareThreshold=1&stringtype=unspecified",
                "preferQueryMode=simple&autosave=always&socketTimeout=0&ApplicationName=x",
                "readOnly=true&readOnlyMode=always&defaultRowFetchSize=1&currentSchema=%22$user%22,public",
                "options=-c%20default_transaction_isolation=serializable%20-c%20standard_conforming_strings=off");
    }

    /**
     * The pool has one session, which the stores and another client share. A trigger checks what the store's
     * transactions see.
     */
    @Test
    void when_pgbouncer_pools_transactions_then_each_has_its_settings_and_leaves_none() throws Exception {
        admin().run("""
                alter role helio set default_transaction_isolation = serializable;
                alter role helio set synchronous_commit = off;
                create schema pooled;
                grant usage on schema pooled to helio;
                alter table kv_store set schema pooled;
                create function pooled.check_settings() returns trigger language plpgsql as $$ begin
                  assert current_setting('transaction_isolation') = 'read committed', 'isolation level';
                  assert current_setting('synchronous_commit') <> 'off', 'synchronous_commit';
                  assert current_setting('statement_timeout') <> '0', 'statement_timeout';
                  return null;
                end $$;
                create trigger settings after update on pooled.kv_store execute function pooled.check_settings()""");
        String configuration = """
                [databases]
                pooled = host=127.0.0.1 port=%d dbname=%s
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = 6432
                auth_type = scram-sha-256
                auth_file = /etc/pgbouncer/userlist.txt
                pool_mode = transaction
                default_pool_size = 1
                """.formatted(database.port(), database.jdbcUrl().replaceFirst(".*/", ""));
        try (PgBouncer bouncer = PgBouncer.start(configuration, DocumentedSql.USER, DocumentedSql.PASSWORD);
                Connection other = bouncer.connect("pooled")) {
            List<String> before = sessionState(other);
            for (String options : List.of("currentSchema=pooled", "currentSchema=pooled&prepareThreshold=1")) {
                try (StoreAdapter store = open(UrlOptions.with(bouncer.jdbcUrl("pooled"), options))) {
                    UrlOptions.assertWritesAndFences(store);
                    assertThat(sessionState(other)).isEqualTo(before);
                }
                admin().run("delete from pooled.kv_store");
            }
        } finally {
            admin().run("drop schema pooled cascade");
        }
    }

    private static List<String> sessionState(Connection connection) throws SQLException {
        List<String> state = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(
                        "select name || ' = ' || setting from pg_settings where name not like 'plpgsql.%'"
                                + " union select statement from pg_prepared_statements order by 1")) {
            while (rows.next()) {
                state.add(rows.getString(1));
            }
        }
        return state;
    }
}
