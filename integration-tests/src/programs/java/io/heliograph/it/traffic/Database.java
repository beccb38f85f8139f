package io.heliograph.it.traffic;

import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.MariaDbServer.Series;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.it.servers.MySqlServer.Release;
import io.heliograph.it.servers.RealServer;
import io.heliograph.it.servers.RebuildHooks;
import io.heliograph.it.traffic.DataCentre.Row;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** A database server of a data centre, and the operator's statements that differ between MariaDB and MySQL. */
abstract sealed class Database {

    /**
     * @param server value of {@code --server}
     * @param isSemiSync whether a master waits for a replica before it acknowledges a row
     * @param isReparenting whether Heliograph runs the failovers; servers then start read-only, as the documentation
     *     requires
     * @param isRebuilding whether Heliograph also rebuilds servers; they then have every option that
     *     {@code generate option-file} prints
     * @param isProduction whether the servers are configured for the load of {@link Sysbench}
     */
    record Settings(
            String server, boolean isSemiSync, boolean isReparenting, boolean isRebuilding, boolean isProduction) {}

    private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration START_TIMEOUT = Duration.ofSeconds(90);

    final Settings settings;
    final String host;
    final String user;
    final String password;
    private final RealServer process;

    private Database(Settings settings, String host, RealServer process, String user, String password) {
        this.settings = settings;
        this.host = host;
        this.process = process;
        this.user = user;
        this.password = password;
    }

    /**
     * Starts a server with empty binary logs, and creates Heliograph's account.
     *
     * @param inside command prefix that enters the namespace
     */
    static Database start(Settings settings, List<String> inside, String host, int serverId) throws SQLException {
        List<String> options = new ArrayList<>(List.of("--server-id=" + serverId));
        if (settings.isReparenting()) {
            options.add("--read-only=1");
        }

        return switch (settings.server()) {
            case "mariadb", "mariadb-11.8" -> MariaDb.start(settings, inside, host, options);
            case "mysql-8.0" -> MySql.start(settings, Release.V8_0, inside, host, options);
            case "mysql-8.4" -> MySql.start(settings, Release.V8_4, inside, host, options);
            case "mysql-9" -> MySql.start(settings, Release.V9, inside, host, options);
            default -> throw new IllegalArgumentException("unknown server " + settings.server());
        };
    }

    /** Installs the shipped hooks for these servers. */
    static RebuildHooks installHooks(List<Database> databases) throws IOException, SQLException {
        for (Database database : databases) {
            // otherwise, each start would create the tests' schema and account again, even on an erased server
            Files.writeString(Path.of(database.query("select @@init_file as file", "file")), "");
        }
        return databases.get(0).canClone()
                ? RebuildHooks.forMySql()
                : RebuildHooks.forMariaDb(databases.stream()
                        .map(each -> (MariaDbServer) each.process())
                        .toList());
    }

    boolean canClone() {
        return this instanceof MySql;
    }

    /** JDBC URL of the applications' database at a server or proxy. */
    static String url(String address, Duration connectTimeout, Duration socketTimeout) {
        return "jdbc:mariadb://%s/heliograph?sslMode=disable&connectTimeout=%d&socketTimeout=%d&useServerPrepStmts=false&allowPublicKeyRetrieval=true"
                .formatted(address, connectTimeout.toMillis(), socketTimeout.toMillis());
    }

    RealServer process() {
        return process;
    }

    String address() {
        return host + ":" + DataCentre.DATABASE_PORT;
    }

    Connection connect() throws SQLException {
        return Jdbc.connect(
                url(address(), Duration.ofSeconds(5), Duration.ofSeconds(30)) + "&allowMultiQueries=true",
                user,
                password);
    }

    void run(String... statements) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                statement.execute(each);
            }
        }
    }

    /** A column of the first row; empty without one. */
    String query(String sql, String column) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            String value = rows.next() ? rows.getString(column) : "";
            return value == null ? "" : value;
        }
    }

    List<Row> rows() throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("select centre, number, server, sent, at from traffic")) {
            List<Row> all = new ArrayList<>();
            while (rows.next()) {
                all.add(new Row(rows.getInt(1), rows.getInt(2), rows.getInt(3), rows.getLong(4), rows.getLong(5)));
            }
            return all;
        }
    }

    int serverId() throws SQLException {
        return Integer.parseInt(query("select @@global.server_id as id", "id"));
    }

    /** Starts the killed server, and waits until it responds. */
    void restart() {
        if (!settings.isReparenting()) {
            process.restart();
            return;
        }
        // the usual check for readiness writes, which would be an errant transaction
        process.startWithoutWaiting();
        Awaitility.await("the restart of " + address())
                .atMost(START_TIMEOUT)
                .ignoreExceptionsInstanceOf(SQLException.class)
                .until(() -> query("select 1 as one", "one").equals("1"));
    }

    /** Takes a consistent dump of the applications' database with its position in the binary log, and discards it. */
    void backUp() {
        List<String> command = new ArrayList<>(dumpCommand());
        command.addAll(List.of(
                "--host=" + host,
                "--user=" + user,
                "--password=" + password,
                "--single-transaction",
                "--flush-logs",
                "--result-file=/dev/null",
                "heliograph"));
        Commands.run(command);
    }

    abstract List<String> dumpCommand();

    /** Waits until the server has applied this {@link #executed} GTID set of another one. */
    void awaitApplied(String gtids) {
        Awaitility.await(address() + " to apply " + gtids)
                .atMost(CATCH_UP_TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreExceptionsInstanceOf(
                        SQLNonTransientConnectionException.class) // a former master is being drained
                .until(() -> query("select " + waitFunction() + "('" + gtids + "', 10) as result", "result")
                        .equals("0"));
    }

    /** How long an application waits between two rows. */
    abstract Duration writePause();

    abstract String waitFunction();

    /** The GTIDs in the binary log. */
    abstract String executed() throws SQLException;

    /** Whether commits wait for a semi-sync ACK; does nothing in an asynchronous cluster. */
    abstract void setSemiSync(boolean isOn) throws SQLException;

    /** Makes a replica writable, without a source. */
    abstract void detach() throws SQLException;

    /** Makes the server a read-only replica. */
    abstract void repoint(Database master) throws SQLException;

    /**
     * Stands in for the rebuild of a former master: removes its errant GTIDs, so that it can replicate. The errant rows
     * stay, as evidence.
     */
    abstract void discardErrantGtids(Database master) throws SQLException;

    private static final class MariaDb extends Database {

        private MariaDb(Settings settings, String host, MariaDbServer server) {
            super(settings, host, server, server.user(), server.password());
        }

        static Database start(Settings settings, List<String> inside, String host, List<String> options)
                throws SQLException {
            options.addAll(List.of("--log-bin", "--log-slave-updates", "--binlog-format=row"));
            if (settings.isProduction()) {
                options.addAll(List.of(
                        "--innodb-buffer-pool-size=512M",
                        "--innodb-log-file-size=256M",
                        // on few cores, parallel appliers fall behind the tiny transactions of the busy switchover
                        "--slave-parallel-threads=" + (settings.isSemiSync() ? 4 : 0)));
            }
            if (settings.isSemiSync()) {
                options.addAll(List.of(
                        // with automatic failover, the leader decides who sends ACKs
                        "--rpl-semi-sync-slave-enabled=" + (settings.isReparenting() ? "OFF" : "ON"),
                        // otherwise, a replica of a dead master needs five seconds to disconnect from it
                        "--rpl-semi-sync-slave-kill-conn-timeout=1",
                        "--rpl-semi-sync-master-wait-point=AFTER_SYNC",
                        "--rpl-semi-sync-master-timeout=" + (settings.isReparenting() ? 86_400_000 : 60_000),
                        "--slave-net-timeout=4"));
            } else if (settings.isReparenting()) {
                options.add("--slave-net-timeout=4");
            }
            Series series = settings.server().equals("mariadb") ? Series.INSTALLED : Series.V11_8;
            Database database = new MariaDb(
                    settings,
                    host,
                    MariaDbServer.startAt(
                            series, inside, host, DataCentre.DATABASE_PORT, options.toArray(String[]::new)));
            database.run(
                    "reset master",
                    "set sql_log_bin = 0",
                    "create user helio@'%' identified by 'observe'",
                    "grant slave monitor, replication slave, replication slave admin, replication master admin, read only admin, binlog monitor,"
                            + " connection admin, process, reload, references on *.* to helio@'%'");
            return database;
        }

        @Override
        String waitFunction() {
            return "master_gtid_wait";
        }

        @Override
        List<String> dumpCommand() {
            return List.of("mariadb-dump", "--no-defaults", "--master-data=2");
        }

        @Override
        Duration writePause() {
            return Duration.ofMillis(10);
        }

        @Override
        String executed() throws SQLException {
            return query("select @@gtid_binlog_pos as gtids", "gtids");
        }

        @Override
        void setSemiSync(boolean isOn) throws SQLException {
            if (settings.isSemiSync()) {
                run("set global rpl_semi_sync_master_enabled = " + isOn);
            }
        }

        @Override
        void detach() throws SQLException {
            run("stop slave", "reset slave all", "set global read_only = 0");
        }

        @Override
        void repoint(Database master) throws SQLException {
            // otherwise its commits would wait for a semi-sync ACK that no replica sends
            setSemiSync(false);
            if (settings.isSemiSync()) {
                run("set global rpl_semi_sync_slave_enabled = 1");
            }
            run(
                    "set global read_only = 1",
                    "stop slave",
                    "change master to master_host='%s', master_port=%d, master_user='%s', master_password='%s', master_use_gtid=slave_pos, master_connect_retry=1, master_heartbeat_period=0.25"
                            .formatted(master.host, DataCentre.DATABASE_PORT, user, password),
                    "start slave");
        }

        @Override
        void discardErrantGtids(Database master) throws SQLException {
            String promotedAt = master.query("select @@gtid_slave_pos as gtids", "gtids");
            // keep the GTIDs of earlier masters, or they would seem errant on those servers
            String own = "0-" + serverId() + "-";
            String last = promotedAt.substring(0, promotedAt.lastIndexOf('-') + 1);
            String state = Stream.concat(
                            Stream.of(query("select @@gtid_binlog_state as gtids", "gtids")
                                            .split(","))
                                    .filter(gtid -> !gtid.startsWith(own) && !gtid.startsWith(last)),
                            Stream.of(promotedAt))
                    .collect(Collectors.joining(","));
            run(
                    "stop slave",
                    "reset slave all",
                    "reset master",
                    "set global gtid_binlog_state = '" + state + "'",
                    "set global gtid_slave_pos = '" + promotedAt + "'");
        }
    }

    /**
     * Has MySQL's default applier threads, retry count and durability, and the settings that the documentation
     * requires.
     */
    private static final class MySql extends Database {

        private final Release release;

        private MySql(Settings settings, Release release, String host, MySqlServer server) {
            super(settings, host, server, server.user(), server.password());
            this.release = release;
        }

        static Database start(
                Settings settings, Release release, List<String> inside, String host, List<String> options)
                throws SQLException {
            options.addAll(List.of(
                    // the namespaces have no name server
                    "--skip-name-resolve", "--replica-net-timeout=4"));
            if (settings.isSemiSync()) {
                options.add(release.semiSyncPlugins());
                options.add("--" + release.semiSync(true) + "timeout=86400000");
            }
            if (settings.isProduction()) {
                options.addAll(List.of("--innodb-buffer-pool-size=512M", "--innodb-redo-log-capacity=256M"));
            }
            List<String> prefix = new ArrayList<>(inside);
            if (settings.isRebuilding()) {
                options.add("--plugin-load-add=mysql_clone.so");
                // as in the vendor's systemd unit: tells the server that a supervisor restarts it after a clone
                prefix.addAll(List.of(
                        "env", "MYSQLD_PARENT_PID=" + ProcessHandle.current().pid()));
            }
            Database database = new MySql(
                    settings,
                    release,
                    host,
                    MySqlServer.startAt(
                            release, prefix, host, DataCentre.DATABASE_PORT, options.toArray(String[]::new)));
            database.run(
                    release.resetBinaryLogs(),
                    "set sql_log_bin = 0",
                    "create user helio@'%' identified by 'observe'",
                    "grant replication client, replication slave, replication_slave_admin, system_variables_admin, connection_admin,"
                            + " system_user, process, reload, references on *.* to helio@'%'",
                    "grant select on performance_schema.replication_connection_configuration to helio@'%'",
                    "grant select on performance_schema.replication_connection_status to helio@'%'",
                    "grant select on performance_schema.user_variables_by_thread to helio@'%'",
                    "grant select on performance_schema.error_log to helio@'%'");
            if (settings.isRebuilding()) {
                // from the next start on, because the set-up has yet to write
                database.run("set persist_only super_read_only = 1");
            }
            return database;
        }

        @Override
        String waitFunction() {
            return "wait_for_executed_gtid_set";
        }

        @Override
        List<String> dumpCommand() {
            return List.of(MySqlServer.dumpProgram().toString(), "--no-defaults", "--source-data=2");
        }

        /** At MariaDB's rate, the replicas fall behind on a busy machine, and switchovers are refused. */
        @Override
        Duration writePause() {
            return Duration.ofMillis(30);
        }

        @Override
        String executed() throws SQLException {
            return query("select @@global.gtid_executed as gtids", "gtids");
        }

        @Override
        void setSemiSync(boolean isOn) throws SQLException {
            if (settings.isSemiSync()) {
                run("set global " + release.semiSync(true) + "enabled = " + isOn);
            }
        }

        @Override
        void detach() throws SQLException {
            run("stop replica", "reset replica all", "set global read_only = 0");
        }

        @Override
        void repoint(Database master) throws SQLException {
            setSemiSync(false);
            if (settings.isSemiSync()) {
                run("set global " + release.semiSync(false) + "enabled = 1");
            }
            run(
                    "set global super_read_only = 1",
                    "stop replica",
                    "change replication source to source_host = '%s', source_port = %d, source_user = '%s', source_password = '%s', source_auto_position = 1, source_heartbeat_period = 0.25, get_source_public_key = 1"
                            .formatted(master.host, DataCentre.DATABASE_PORT, user, password),
                    "start replica");
        }

        @Override
        void discardErrantGtids(Database master) throws SQLException {
            run("stop replica", "reset replica all");
            String common = query(
                    "select gtid_subtract(@@global.gtid_executed, gtid_subtract(@@global.gtid_executed, '%s')) as gtids"
                            .formatted(master.executed()),
                    "gtids");
            run(release.resetBinaryLogs(), "set global gtid_purged = '" + common + "'");
        }
    }
}
