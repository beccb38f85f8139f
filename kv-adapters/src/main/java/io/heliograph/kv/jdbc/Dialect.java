package io.heliograph.kv.jdbc;

import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;

/** Differences between the databases: DDL, session settings, and the names of the drivers' timeouts. */
enum Dialect {
    SQLITE("jdbc:sqlite:", "TRANSACTION_SERIALIZABLE") {
        /**
         * Does not set {@code transaction_mode} to IMMEDIATE: if the database is locked, the driver fails to begin the
         * transaction, but then treats the connection as if it had begun. {@link WriteSetWriter} starts with an update
         * instead, which waits for the lock.
         */
        @Override
        Map<String, String> driverProperties(Duration timeout) {
            return Map.of(
                    "journal_mode", "WAL",
                    "synchronous", "FULL",
                    "busy_timeout", Long.toString(timeout.toMillis()));
        }

        @Override
        String createTable(String table) {
            return "create table if not exists " + table + " (store_key text not null primary key,"
                    + " store_value text not null, last_updated timestamp not null default current_timestamp,"
                    + " revision bigint not null default 0)";
        }

        @Override
        String upgradeTable(String table) {
            return "alter table " + table + " add column revision bigint not null default 0";
        }
    },

    MARIADB("jdbc:mariadb:", "TRANSACTION_REPEATABLE_READ") {
        @Override
        Map<String, String> driverProperties(Duration timeout) {
            String millis = Long.toString(timeout.toMillis());
            return Map.of("connectTimeout", millis, "socketTimeout", millis, "useBulkStmts", "false");
        }

        /**
         * Without strict mode, the server silently truncates values. The last setting is in a MariaDB-only executable
         * comment; MySQL ends an abandoned transaction only when it closes the connection.
         */
        @Override
        Optional<String> sessionStatement(Duration timeout) {
            return Optional.of("set session sql_mode = concat(@@sql_mode, ',STRICT_ALL_TABLES'),"
                    + " innodb_lock_wait_timeout = " + wholeSeconds(timeout)
                    + ", wait_timeout = "
                    + IDLE_TRANSACTION_TIMEOUT.multipliedBy(12).toSeconds()
                    + " /*M!100300 , idle_transaction_timeout = " + IDLE_TRANSACTION_TIMEOUT.toSeconds() + " */");
        }

        @Override
        String createTable(String table) {
            return "create table if not exists " + table + " (" + KEY + " primary key, " + VALUE + ","
                    + " last_updated timestamp not null default current_timestamp,"
                    + " revision bigint not null default 0) engine = InnoDB";
        }

        /** Also changes the other columns: those of orchestrator hold 255 ASCII characters and ignore case. */
        @Override
        String upgradeTable(String table) {
            return "alter table " + table + " add column revision bigint not null default 0, modify " + KEY
                    + ", modify " + VALUE;
        }

        /**
         * With a collation that ignores case, two keys can be equal; without transactions, readers see half a write
         * set.
         */
        @Override
        Optional<String> defectsQuery(String table) {
            int dot = table.indexOf('.');
            String where = "t.table_schema = " + (dot < 0 ? "database()" : "'" + table.substring(0, dot) + "'")
                    + " and t.table_name = '" + table.substring(dot + 1) + "'";
            return Optional.of("select concat('column store_key has the collation ', c.collation_name,"
                    + " ', and needs one that ends with _bin')"
                    + " from information_schema.columns c join information_schema.tables t"
                    + " on c.table_schema = t.table_schema and c.table_name = t.table_name"
                    + " where " + where + " and c.column_name = 'store_key' and c.collation_name not like '%bin'"
                    + " union all select concat('the engine ', t.engine, ' has no transactions')"
                    + " from information_schema.tables t join information_schema.engines e on e.engine = t.engine"
                    + " where " + where + " and e.transactions <> 'YES'");
        }
    },

    POSTGRESQL("jdbc:postgresql:", "TRANSACTION_READ_COMMITTED") {
        @Override
        Map<String, String> driverProperties(Duration timeout) {
            String seconds = Long.toString(wholeSeconds(timeout));
            return Map.of(
                    "connectTimeout", seconds,
                    "loginTimeout", seconds,
                    "socketTimeout", seconds,
                    "cancelSignalTimeout", seconds,
                    "tcpKeepAlive", "true");
        }

        @Override
        Optional<String> sessionStatement(Duration timeout) {
            return Optional.of("set statement_timeout = " + timeout.toMillis()
                    + "; set idle_in_transaction_session_timeout = " + IDLE_TRANSACTION_TIMEOUT.toMillis());
        }

        @Override
        String createTable(String table) {
            return "create table if not exists " + table + " (store_key varchar(600) collate \"C\" primary key,"
                    + " store_value text not null, last_updated timestamptz not null default current_timestamp,"
                    + " revision bigint not null default 0)";
        }

        @Override
        String upgradeTable(String table) {
            return "alter table " + table + " add column revision bigint not null default 0,"
                    + " alter column store_key type varchar(600) collate \"C\", alter column store_value type text";
        }
    };

    /**
     * Idle time after which the server rolls back an open transaction. Otherwise a client that disappeared, because of
     * a power failure or a firewall that dropped the connection, would keep its locks for hours.
     */
    private static final Duration IDLE_TRANSACTION_TIMEOUT = Duration.ofSeconds(10);

    /** Room for the longest key, 512 bytes, and the prefix of a tombstone. */
    private static final String KEY = "store_key varchar(600) character set utf8mb4 collate utf8mb4_bin not null";

    private static final String VALUE = "store_value mediumtext character set utf8mb4 collate utf8mb4_bin not null";

    private final String scheme;
    private final String isolation;

    Dialect(String scheme, String isolation) {
        this.scheme = scheme;
        this.isolation = isolation;
    }

    static Optional<Dialect> of(String url) {
        return Arrays.stream(values())
                .filter(dialect -> driverUrl(url).startsWith(dialect.scheme))
                .findFirst();
    }

    /** MariaDB's driver supports MySQL servers, but accepts only its own URL scheme. */
    static String driverUrl(String url) {
        return url.startsWith("jdbc:mysql:") ? "jdbc:mariadb:" + url.substring("jdbc:mysql:".length()) : url;
    }

    /**
     * Name of the isolation level in {@link java.sql.Connection}: the default of the database software. It is set
     * explicitly because Hikari otherwise reads the level from its first connection. If that connection breaks at this
     * moment, Hikari requests the invalid level -1 for all later ones.
     */
    String isolation() {
        return isolation;
    }

    /** Driver settings, including timeouts for connecting, for responses and for locks. */
    abstract Map<String, String> driverProperties(Duration timeout);

    /** Statement that is executed once on every new connection. */
    Optional<String> sessionStatement(Duration timeout) {
        return Optional.empty();
    }

    abstract String createTable(String table);

    /** Adds the column {@code revision} to a table of orchestrator, and changes the others as necessary. */
    abstract String upgradeTable(String table);

    /** Query for the reasons, one per row, why a table cannot be used although it has all columns. */
    Optional<String> defectsQuery(String table) {
        return Optional.empty();
    }

    private static long wholeSeconds(Duration timeout) {
        return Math.max(1, timeout.plusMillis(999).toSeconds());
    }
}
