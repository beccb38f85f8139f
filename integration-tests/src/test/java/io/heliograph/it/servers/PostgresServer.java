package io.heliograph.it.servers;

import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A PostgreSQL server with a database and an account for tests.
 *
 * <p>PostgreSQL does not run as root. If the tests do, it runs as {@code postgres}, the account of Debian's package.
 */
public final class PostgresServer extends RealServer {
    private static final String IMAGE = "postgres:16";
    private static final int CONTAINER_PORT = 5432;
    private static final String ACCOUNT = "postgres";

    private final int port;

    private PostgresServer(ServerHost host, int port) {
        super("postgresql", host);
        this.port = port;
    }

    /** Starts a server and waits until its database accepts writes. */
    public static PostgresServer start() {
        return start(null);
    }

    /**
     * As {@link #start()}, with TLS; not for servers in containers.
     *
     * @param certificates has node.pem and node.key; null for a server without TLS
     */
    public static PostgresServer start(@Nullable Path certificates) {
        int port = FreePorts.next();
        Optional<Path> bin = ServerBinaries.postgresBin();
        ServerHost host = bin.isPresent() ? process(bin.get(), port, certificates) : container(port);
        PostgresServer server = new PostgresServer(host, port);
        server.startAndWait();
        return server;
    }

    /** Starts a streaming replica of a server that runs as a process. */
    public static PostgresServer replicaOf(PostgresServer source) {
        int port = FreePorts.next();
        Path bin = ServerBinaries.postgresBin().orElseThrow(() -> ServerBinaries.missing("postgresql"));
        TestDirectory directory = TestDirectory.create("postgres");
        Path data = directory.path().resolve("data");
        try {
            Files.createDirectory(
                    data, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            if (isRoot()) {
                Files.setOwner(
                        data,
                        data.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(ACCOUNT));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot prepare " + data, e);
        }
        Commands.run(asAccount(List.of(
                ServerBinaries.pgBasebackup()
                        .orElseThrow(() -> ServerBinaries.missing("postgresql"))
                        .toString(),
                "--dbname=" + source.connectionString(),
                "--pgdata=" + data,
                "--write-recovery-conf",
                "--checkpoint=fast",
                "--no-sync")));
        PostgresServer replica =
                new PostgresServer(new ProcessHost(directory, asAccount(serverCommand(bin, data, port))), port);
        replica.launch();
        return replica;
    }

    /** Starts a client of the server's installation, such as {@code pg_receivewal}. The caller must end it. */
    public Process startClient(String program, String... options) throws IOException {
        Path backup = ServerBinaries.pgBasebackup().orElseThrow(() -> ServerBinaries.missing("postgresql"));
        List<String> command = new ArrayList<>();
        command.add(backup.resolveSibling(program).toString());
        command.add("--dbname=" + connectionString() + " dbname=postgres");
        command.addAll(List.of(options));
        return new ProcessBuilder(command).inheritIO().start();
    }

    /** For replicas; includes the password. */
    public String connectionString() {
        return "host=127.0.0.1 port=" + port + " user=" + Databases.USER + " password=" + Databases.PASSWORD;
    }

    private static ServerHost process(Path bin, int port, @Nullable Path certificates) {
        TestDirectory directory = TestDirectory.create("postgres");
        Path data = directory.path().resolve("data");
        try {
            Path password = Files.writeString(directory.path().resolve("password"), Databases.PASSWORD);
            Files.createDirectory(data);
            if (isRoot()) {
                UserPrincipal account =
                        data.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(ACCOUNT);
                Files.setOwner(data, account);
            }
            Commands.run(asAccount(List.of(
                    bin.resolve("initdb").toString(),
                    "--pgdata=" + data,
                    "--username=" + Databases.USER,
                    "--pwfile=" + password,
                    "--auth=scram-sha-256",
                    "--encoding=UTF8",
                    "--no-locale",
                    "--no-sync")));
            if (certificates != null) {
                for (String file : List.of("node.pem", "node.key")) {
                    Path copy = Files.copy(certificates.resolve(file), data.resolve(file));
                    Files.setOwner(copy, Files.getOwner(data));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot prepare " + data, e);
        }
        List<String> command = serverCommand(bin, data, port);
        if (certificates != null) {
            command.addAll(List.of("-c", "ssl=on", "-c", "ssl_cert_file=node.pem", "-c", "ssl_key_file=node.key"));
        }
        return new ProcessHost(directory, asAccount(command));
    }

    private static List<String> serverCommand(Path bin, Path data, int port) {
        List<String> command =
                new ArrayList<>(List.of(bin.resolve("postgres").toString(), "-D", data.toString(), "-p", "" + port));
        for (String setting : List.of(
                "listen_addresses=127.0.0.1,127.0.0.2",
                "unix_socket_directories=" + data,
                "shared_buffers=16MB",
                "fsync=off",
                "full_page_writes=off")) {
            command.add("-c");
            command.add(setting);
        }
        return command;
    }

    /** Puts this before a command that does not run as root. */
    static List<String> asAccount(List<String> command) {
        if (!isRoot()) {
            return command;
        }
        Path setpriv = ServerBinaries.setpriv().orElseThrow(() -> ServerBinaries.missing("postgresql"));
        List<String> all = new ArrayList<>(
                List.of(setpriv.toString(), "--reuid=" + ACCOUNT, "--regid=" + ACCOUNT, "--init-groups", "--"));
        all.addAll(command);
        return all;
    }

    private static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }

    private static ServerHost container(int port) {
        Map<String, String> environment = Map.of(
                "POSTGRES_DB", Databases.NAME,
                "POSTGRES_USER", Databases.USER,
                "POSTGRES_PASSWORD", Databases.PASSWORD);
        return new ContainerHost("postgresql", IMAGE, port, CONTAINER_PORT, environment);
    }

    public int port() {
        return port;
    }

    /** {@code host:port}. */
    public String address() {
        return "127.0.0.1:" + port;
    }

    /** JDBC URL of the database. */
    public String jdbcUrl() {
        return url(Databases.NAME);
    }

    public String user() {
        return Databases.USER;
    }

    public String password() {
        return Databases.PASSWORD;
    }

    @Override
    boolean isReady() throws SQLException {
        String timeouts = "?connectTimeout=3&socketTimeout=10";
        createDatabase(url("postgres") + timeouts);
        return Databases.acceptsWrites(jdbcUrl() + timeouts);
    }

    private String url(String database) {
        return "jdbc:postgresql://127.0.0.1:" + port + "/" + database;
    }

    private static void createDatabase(String url) throws SQLException {
        try (Connection connection = Jdbc.connect(url, Databases.USER, Databases.PASSWORD);
                Statement statement = connection.createStatement()) {
            String query = "select 1 from pg_database where datname = '" + Databases.NAME + "'";
            try (ResultSet found = statement.executeQuery(query)) {
                if (found.next()) {
                    return;
                }
            }
            statement.execute("create database " + Databases.NAME);
        }
    }
}
