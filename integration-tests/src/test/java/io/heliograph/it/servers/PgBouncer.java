package io.heliograph.it.servers;

import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Properties;
import org.awaitility.Awaitility;

/** PgBouncer with a configuration. */
public final class PgBouncer implements AutoCloseable {

    private final ProcessHost process;
    private final int port;
    private final Properties login = new Properties();

    private PgBouncer(ProcessHost process, int port, String user, String password) {
        this.process = process;
        this.port = port;
        login.put("user", user);
        login.put("password", password);
        // a transaction can run on any connection
        login.put("prepareThreshold", "0");
        login.put("socketTimeout", "5");
    }

    /**
     * @param configuration with the port and the file of users as in the documentation; both are replaced
     */
    public static PgBouncer start(String configuration, String user, String password) {
        Path binary = ServerBinaries.pgbouncer().orElseThrow(() -> ServerBinaries.missing("pgbouncer"));
        TestDirectory directory = TestDirectory.create("pgbouncer");
        int port = FreePorts.next();
        Path file = directory.path().resolve("pgbouncer.ini");
        Path users = directory.path().resolve("userlist.txt");
        try {
            Files.writeString(users, "\"%s\" \"%s\"%n".formatted(user, password));
            Files.writeString(
                    file,
                    configuration.replace("6432", "" + port).replace("/etc/pgbouncer/userlist.txt", users.toString())
                            + "unix_socket_dir =\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        ProcessHost process =
                new ProcessHost(directory, PostgresServer.asAccount(List.of(binary.toString(), file.toString())));
        process.start();
        return new PgBouncer(process, port, user, password);
    }

    public String jdbcUrl(String database) {
        return "jdbc:postgresql://127.0.0.1:" + port + "/" + database;
    }

    /** Waits until the server behind it accepts the login. */
    public Connection connect(String database) {
        return Awaitility.await("PgBouncer: " + process.lastLines())
                .atMost(Patience.seconds(20))
                .ignoreExceptionsInstanceOf(SQLException.class)
                .until(() -> Jdbc.connect(jdbcUrl(database), login), connection -> true);
    }

    @Override
    public void close() {
        process.close();
    }
}
