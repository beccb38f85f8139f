package io.heliograph.it.servers;

import io.heliograph.testing.FreePorts;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A MariaDB server with a database and an account for tests. */
public final class MariaDbServer extends RealServer {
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
        int port = FreePorts.next();
        Optional<Path> binary = ServerBinaries.mariadbd();
        Optional<Path> installer = ServerBinaries.mariadbInstallDb();
        ServerHost host = binary.isPresent() && installer.isPresent()
                ? process(List.of(), binary.get(), installer.get(), LOOPBACK, port, List.of(options))
                : container(port);
        MariaDbServer server = new MariaDbServer(host, LOOPBACK, port);
        server.startAndWait();
        return server;
    }

    /**
     * Starts a server at another address, for example in a network namespace.
     *
     * @param commandPrefix put before the server's command line
     */
    public static MariaDbServer startAt(List<String> commandPrefix, String address, int port, String... options) {
        Path binary = ServerBinaries.mariadbd().orElseThrow(() -> ServerBinaries.missing("mariadb"));
        Path installer = ServerBinaries.mariadbInstallDb().orElseThrow(() -> ServerBinaries.missing("mariadb"));
        MariaDbServer server = new MariaDbServer(
                process(commandPrefix, binary, installer, address, port, List.of(options)), address, port);
        server.startAndWait();
        return server;
    }

    private static ServerHost process(
            List<String> commandPrefix, Path binary, Path installer, String address, int port, List<String> options) {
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
        Databases.install("mariadb", install, data);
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
        return ServerBinaries.mariadbd().isPresent() ? Databases.USER : "root";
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
