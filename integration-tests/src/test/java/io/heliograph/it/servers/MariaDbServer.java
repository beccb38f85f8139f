package io.heliograph.it.servers;

import io.heliograph.testing.FreePorts;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A MariaDB server with a database and an account for tests. */
public final class MariaDbServer extends RealServer {
    /** The release series that users run. */
    public enum Series {
        /** Whatever this machine's package has: 10.11 on Debian 12. */
        INSTALLED(""),
        V11_8("-11.8");

        /** Follows the names of the server and its programs in {@code install-servers.sh}. */
        final String suffix;

        Series(String suffix) {
            this.suffix = suffix;
        }
    }

    private static final String IMAGE = "mariadb:11";
    private static final int CONTAINER_PORT = 3306;

    private static final String LOOPBACK = "127.0.0.1";
    private static final String SMALL_LOG = "--innodb-log-file-size=16M";

    private final String address;
    private final int port;

    private MariaDbServer(ServerHost host, String address, int port) {
        super("mariadb", host);
        this.address = address;
        this.port = port;
    }

    /**
     * Starts a server and waits until its database accepts writes.
     *
     * @param options more options of {@code mariadbd}; not for servers in containers
     */
    public static MariaDbServer start(String... options) {
        return start(Series.INSTALLED, options);
    }

    /** As {@link #start(String...)}. Only {@link Series#INSTALLED} can run in a container. */
    public static MariaDbServer start(Series series, String... options) {
        int port = FreePorts.next();
        if (series != Series.INSTALLED
                || (ServerBinaries.mariadbd(series).isPresent()
                        && ServerBinaries.mariadbInstallDb(series).isPresent())) {
            return startAt(series, List.of(), LOOPBACK, port, options);
        }
        MariaDbServer server = new MariaDbServer(container(port), LOOPBACK, port);
        server.startAndWait();
        return server;
    }

    /**
     * Starts a server at another address, for example in a network namespace.
     *
     * @param commandPrefix put before the server's command line
     */
    public static MariaDbServer startAt(List<String> commandPrefix, String address, int port, String... options) {
        return startAt(Series.INSTALLED, commandPrefix, address, port, options);
    }

    /** The same for any series. */
    public static MariaDbServer startAt(
            Series series, List<String> commandPrefix, String address, int port, String... options) {
        MariaDbServer server =
                new MariaDbServer(process(series, commandPrefix, address, port, List.of(options)), address, port);
        server.startAndWait();
        return server;
    }

    private static ServerHost process(
            Series series, List<String> commandPrefix, String address, int port, List<String> options) {
        String name = "mariadb" + series.suffix;
        Path binary = ServerBinaries.mariadbd(series).orElseThrow(() -> ServerBinaries.missing(name));
        Path installer = ServerBinaries.mariadbInstallDb(series).orElseThrow(() -> ServerBinaries.missing(name));
        TestDirectory directory = TestDirectory.create("mariadb");
        Path data = directory.path().resolve("data");
        // a server that starts removes the temporary tables of others from a shared directory
        String temporary = "--tmpdir=" + directory.path();
        List<String> install = new ArrayList<>(List.of(
                installer.toString(),
                "--no-defaults",
                SMALL_LOG,
                "--auth-root-authentication-method=normal",
                "--skip-test-db"));
        install.addAll(account());
        Databases.install(name, install, data);
        List<String> command = new ArrayList<>(commandPrefix);
        command.addAll(List.of(
                binary.toString(),
                "--no-defaults",
                "--datadir=" + data,
                temporary,
                "--init-file=" + Databases.writeInitFile(directory.path(), "set sql_log_bin = 0;\n"),
                "--bind-address=" + address,
                "--port=" + port,
                "--socket=" + directory.path().resolve("s"),
                "--pid-file=" + directory.path().resolve("pid"),
                "--skip-name-resolve",
                "--performance-schema=off",
                "--innodb-buffer-pool-size=16M",
                SMALL_LOG,
                "--sync-binlog=1",
                "--innodb-use-native-aio=0"));
        command.addAll(account());
        command.addAll(options);
        return new ProcessHost(directory, command);
    }

    /** MariaDB runs as root only with this option. */
    private static List<String> account() {
        return "root".equals(System.getProperty("user.name")) ? List.of("--user=root") : List.of();
    }

    private static ServerHost container(int port) {
        Map<String, String> environment = Map.of(
                "MARIADB_DATABASE", Databases.NAME,
                "MARIADB_USER", Databases.USER,
                "MARIADB_PASSWORD", Databases.PASSWORD,
                "MARIADB_ROOT_PASSWORD", Databases.PASSWORD);
        return new ContainerHost("mariadb", IMAGE, port, CONTAINER_PORT, environment);
    }

    /** {@code host:port}. */
    public String address() {
        return address + ":" + port;
    }

    /** JDBC URL of the database. */
    public String jdbcUrl() {
        return "jdbc:mariadb://" + address() + "/" + Databases.NAME;
    }

    public String user() {
        return Databases.USER;
    }

    /** An account with all privileges and the same password. */
    public String administrator() {
        return ServerBinaries.mariadbd(Series.INSTALLED).isPresent() ? Databases.USER : "root";
    }

    public String password() {
        return Databases.PASSWORD;
    }

    @Override
    boolean isReady() throws SQLException {
        return Databases.acceptsWrites(jdbcUrl() + "?connectTimeout=3000&socketTimeout=10000");
    }

    /** The command-line client. */
    public static Path client() {
        return ServerBinaries.mariadbClient();
    }
}
