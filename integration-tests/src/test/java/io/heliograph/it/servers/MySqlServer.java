package io.heliograph.it.servers;

import io.heliograph.testing.FreePorts;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A MySQL server with TLS, a database and an account for tests. */
public final class MySqlServer extends RealServer {

    /** The release series that users run. */
    public enum Release {
        V8_0("8.0"),
        V8_4("8.4"),
        V9("9");

        private final String series;

        Release(String series) {
            this.series = series;
        }

        String series() {
            return series;
        }

        /** 8.0 gets the older plugins, which say master and slave, so that the tests cover both generations. */
        public String semiSyncPlugins() {
            return "--plugin-load-add="
                    + (this == V8_0
                            ? "semisync_master.so;semisync_slave.so"
                            : "semisync_source.so;semisync_replica.so");
        }

        /** The prefix of the variables of one of these plugins. */
        public String semiSync(boolean isMaster) {
            return "rpl_semi_sync_"
                    + (this == V8_0 ? (isMaster ? "master_" : "slave_") : isMaster ? "source_" : "replica_");
        }

        public String resetBinaryLogs() {
            return this == V8_0 ? "reset master" : "reset binary logs and gtids";
        }
    }

    /**
     * An option for an installed MySQL 8. Other servers run with {@code --no-defaults}, which also ignores
     * {@code SET PERSIST}.
     */
    public static final String LOAD_PERSISTED = "--defaults-file=/dev/null";

    private static final List<String> SMALL = List.of("--innodb-redo-log-capacity=8M", "--innodb-buffer-pool-size=16M");

    private final ServerHost host;
    private final String address;
    private final int port;

    private MySqlServer(ServerHost host, String address, int port) {
        super("mysql", host);
        this.host = host;
        this.address = address;
        this.port = port;
    }

    /**
     * As {@link #start(String...)}, with a certificate of a CA instead of its own.
     *
     * @param certificates has node.pem, node.key and ca.pem
     */
    public static MySqlServer start(Path certificates, String... options) {
        List<String> all = new ArrayList<>(List.of(
                "--ssl-ca=" + certificates.resolve("ca.pem"),
                "--ssl-cert=" + certificates.resolve("node.pem"),
                "--ssl-key=" + certificates.resolve("node.key")));
        all.addAll(List.of(options));
        return start(all.toArray(String[]::new));
    }

    /** As {@link #start(Release, String...)}, for MySQL 9. */
    public static MySqlServer start(String... options) {
        return start(Release.V9, options);
    }

    /**
     * Starts a server and waits until its database accepts writes. If MySQL is not installed, it runs in a container;
     * without a container engine, the test is skipped.
     *
     * @param options more options of {@code mysqld}
     */
    public static MySqlServer start(Release release, String... options) {
        return startAt(release, List.of(), "127.0.0.1", FreePorts.next(), options);
    }

    /**
     * Starts a server at another address, for example in a network namespace.
     *
     * @param commandPrefix put before the server's command line
     */
    public static MySqlServer startAt(
            Release release, List<String> commandPrefix, String address, int port, String... options) {
        TestDirectory directory = TestDirectory.create("mysql");
        List<String> common = new ArrayList<>(SMALL);
        common.addAll(List.of(
                "--init-file=" + Databases.writeInitFile(directory.path(), "set sql_log_bin = 0;\n"),
                "--bind-address=" + address,
                "--port=" + port,
                "--mysqlx=OFF",
                "--gtid-mode=ON",
                "--enforce-gtid-consistency=ON"));
        common.addAll(List.of(options));
        ServerHost host = ServerBinaries.mysqld(release).isEmpty() && commandPrefix.isEmpty()
                ? container(release, common)
                : process(release, commandPrefix, directory, common);
        MySqlServer server = new MySqlServer(host, address, port);
        server.startAndWait();
        return server;
    }

    private static ServerHost process(
            Release release, List<String> commandPrefix, TestDirectory directory, List<String> options) {
        Path data = directory.path().resolve("data");
        List<String> command = new ArrayList<>(List.of(binary(release)));
        if ("root".equals(System.getProperty("user.name"))) {
            command.add("--user=root");
        }
        List<String> install = new ArrayList<>(command);
        install.addAll(SMALL);
        install.add("--initialize-insecure");
        Databases.install("mysql-" + release.series(), install, data);
        command.addAll(List.of(
                "--datadir=" + data,
                "--tmpdir=" + directory.path(),
                "--socket=" + directory.path().resolve("s"),
                "--pid-file=" + directory.path().resolve("pid")));
        command.addAll(options);
        if (command.remove(LOAD_PERSISTED)) {
            // bypasses the script of install-servers.sh; the option must be the first
            command.set(
                    0,
                    Path.of(binary(release))
                            .resolveSibling("../mysql-" + release.series() + "/bin/mysqld")
                            .toString());
            command.add(1, LOAD_PERSISTED);
        }
        command.addAll(0, commandPrefix);
        return new ProcessHost(directory, command);
    }

    private static ServerHost container(Release release, List<String> options) {
        String mysqld = "mysqld --no-defaults --user=root --datadir=/tmp/data --secure-file-priv=NULL ";
        String script = "[ -d /tmp/data ] || " + mysqld + String.join(" ", SMALL) + " --initialize-insecure; exec "
                + mysqld + "--socket=/tmp/mysqld.sock --pid-file=/tmp/pid \"$@\"";
        return ContainerHost.inHostNetwork("mysql-" + release.series(), "mysql:" + release.series(), script, options);
    }

    private static String binary(Release release) {
        return ServerBinaries.mysqld(release)
                .orElseThrow(() -> ServerBinaries.missing("mysql " + release.series()))
                .toString();
    }

    /**
     * Shuts the server down, and starts another release on the same data, without waiting.
     *
     * @param options replacements for options of its command line
     */
    public void upgrade(Release from, Release to, Map<String, String> options) {
        if (!(host instanceof ProcessHost process)) {
            throw ServerBinaries.missing("mysql " + from.series());
        }
        process.terminate();
        process.replaceInCommand(Map.of(binary(from), binary(to)));
        process.replaceInCommand(options);
        startWithoutWaiting();
    }

    /** {@code host:port}. */
    public String address() {
        return address + ":" + port;
    }

    /** JDBC URL of the database. */
    public String jdbcUrl() {
        return "jdbc:mariadb://" + address() + "/" + Databases.NAME + "?sslMode=trust";
    }

    public String user() {
        return Databases.USER;
    }

    public String password() {
        return Databases.PASSWORD;
    }

    public void run(String... statements) throws SQLException {
        try (Connection connection = Jdbc.connect(jdbcUrl(), user(), password());
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                statement.execute(each);
            }
        }
    }

    /** Returns the first column of the first row; empty if there is no row. */
    public String query(String sql) throws SQLException {
        try (Connection connection = Jdbc.connect(jdbcUrl(), user(), password());
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(sql)) {
            return result.next() ? result.getString(1) : "";
        }
    }

    @Override
    boolean isReady() throws SQLException {
        return Databases.acceptsWrites(jdbcUrl() + "&connectTimeout=3000&socketTimeout=10000");
    }

    /** MySQL's own {@code mysqldump}, which is installed together with {@code mysqlbinlog}. */
    public static Path dumpProgram() {
        return ServerBinaries.mysqlbinlog().resolveSibling("../mysql-client/bin/mysqldump");
    }
}
