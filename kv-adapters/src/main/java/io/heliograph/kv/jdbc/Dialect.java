package io.heliograph.kv.jdbc;

import io.heliograph.kv.Limits;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.net.DirectSocketFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Differences between the databases: DDL, settings of transactions, and options of the drivers. */
enum Dialect {
    /**
     * {@code transaction_mode} must not be IMMEDIATE: if the database is locked, the driver fails to begin the
     * transaction, but then treats the connection as if it had begun. {@link WriteSetWriter} starts with an update
     * instead, which waits for the lock. Exclusive locking and a shared cache would make the store's own connections
     * block each other.
     */
    SQLITE(
            "jdbc:sqlite:",
            "journal_mode|synchronous|busy_timeout|transaction_mode|locking_mode|cache|shared_cache|read_uncommitted|count_changes") {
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

    /**
     * The fence depends on the number of rows that each statement matched. Bulk and rewritten batches do not report it,
     * {@code useAffectedRows} reports another number, and {@code transactionReplay} repeats statements without
     * comparing it.
     */
    MARIADB(
            "jdbc:mariadb:",
            "connectTimeout|socketTimeout|useBulkStmts|useBulkStmtsForInserts|rewriteBatchedStatements"
                    + "|useAffectedRows|transactionReplay|useServerPrepStmts|autocommit|pool") {
        @Override
        Map<String, String> driverProperties(Duration timeout) {
            String millis = Long.toString(timeout.toMillis());
            return Map.of(
                    "connectTimeout",
                    millis,
                    "socketTimeout",
                    millis,
                    "useBulkStmts",
                    "false",
                    "useBulkStmtsForInserts",
                    "false",
                    "allowLocalInfile",
                    "false",
                    "maxAllowedPacket",
                    Integer.toString(4 * Limits.MAX_VALUE_BYTES),
                    "socketFactory",
                    DirectSocketFactory.class.getName());
        }

        /**
         * The SQL mode replaces the server's, which may truncate values or turn empty ones into null. The last setting
         * is in a MariaDB-only executable comment; MySQL ends an abandoned transaction only when it closes the
         * connection.
         */
        @Override
        List<String> beforeTransaction(JdbcSettings settings) {
            return List.of(
                    "set transaction isolation level repeatable read",
                    "set session sql_mode = 'STRICT_ALL_TABLES', sql_select_limit = " + Long.MAX_VALUE
                            + ", innodb_lock_wait_timeout = " + wholeSeconds(settings.timeout())
                            + ", wait_timeout = "
                            + IDLE_TRANSACTION_TIMEOUT.multipliedBy(12).toSeconds()
                            + " /*M!100300 , idle_transaction_timeout = " + IDLE_TRANSACTION_TIMEOUT.toSeconds()
                            + " */");
        }

        /** These servers have no {@code set local}. */
        @Override
        List<String> afterTransaction() {
            return List.of(
                    "set session sql_mode = default, sql_select_limit = default, innodb_lock_wait_timeout = default,"
                            + " wait_timeout = default /*M!100300 , idle_transaction_timeout = default */");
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

    /**
     * Named prepared statements, {@code currentSchema} and {@code readOnly} are session state. The simple query mode
     * loads a whole result into memory, and {@code autosave} begins with a savepoint, after which the isolation level
     * cannot be set.
     */
    POSTGRESQL(
            "jdbc:postgresql:",
            "connectTimeout|loginTimeout|socketTimeout|cancelSignalTimeout|prepareThreshold"
                    + "|currentSchema|readOnly|preferQueryMode|autosave|reWriteBatchedInserts") {
        @Override
        Map<String, String> driverProperties(Duration timeout) {
            String seconds = Long.toString(wholeSeconds(timeout));
            return Map.of(
                    "connectTimeout",
                    seconds,
                    "loginTimeout",
                    seconds,
                    "socketTimeout",
                    seconds,
                    "cancelSignalTimeout",
                    seconds,
                    "tcpKeepAlive",
                    "true",
                    "prepareThreshold",
                    "0",
                    "maxResultBuffer",
                    Long.toString(2 * StoreAdapter.MAX_READ_BYTES),
                    "socketFactory",
                    DirectSocketFactory.class.getName());
        }

        /**
         * With {@code synchronous_commit = off}, a crash of the server would take the store back to an older master.
         */
        @Override
        List<String> beforeTransaction(JdbcSettings settings) {
            return List.of("set transaction isolation level read committed"
                    + "; set local statement_timeout = " + settings.timeout().toMillis()
                    + "; set local idle_in_transaction_session_timeout = " + IDLE_TRANSACTION_TIMEOUT.toMillis()
                    + "; select set_config('synchronous_commit', 'local', true) where current_setting('synchronous_commit') = 'off'"
                    + settings.option("currentSchema")
                            .map(path -> "; select set_config('search_path', '" + path.replace("'", "''") + "', true)")
                            .orElse(""));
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
    private final Pattern ignoredOption;

    /**
     * @param ignoredOptions names of the options that are removed from a URL, separated by {@code |}; the store needs
     *     the driver's default, or the value in {@link #driverProperties}
     */
    Dialect(String scheme, String ignoredOptions) {
        this.scheme = scheme;
        this.ignoredOption = Pattern.compile("(?i)(?<=[?&])\\s*(" + ignoredOptions + ")\\s*(=[^&]*)?(&|$)");
    }

    static Optional<Dialect> of(String url) {
        return Arrays.stream(values())
                .filter(dialect -> withDriverScheme(url).startsWith(dialect.scheme))
                .findFirst();
    }

    /** MariaDB's driver supports MySQL servers, but accepts only its own URL scheme. */
    private static String withDriverScheme(String url) {
        return url.startsWith("jdbc:mysql:") ? "jdbc:mariadb:" + url.substring("jdbc:mysql:".length()) : url;
    }

    /** The URL for the driver, without the ignored options. */
    String driverUrl(String url) {
        return ignoredOption.matcher(withDriverScheme(url)).replaceAll("").replaceFirst("[?&]$", "");
    }

    /** Driver settings, including timeouts for connecting, for responses and for locks. */
    abstract Map<String, String> driverProperties(Duration timeout);

    /** The first statements of every transaction. */
    List<String> beforeTransaction(JdbcSettings settings) {
        return List.of();
    }

    /** Statements that undo those of {@link #beforeTransaction} that outlast the transaction. */
    List<String> afterTransaction() {
        return List.of();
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
