package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.MySqlAdmin;
import io.heliograph.it.faults.Impairment;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.it.servers.ScriptTools;
import io.heliograph.net.HostPort;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** MySQL closes the socket of a killed client at once, and gives its descriptor to the next file that it opens. */
@Tag("standalone")
@Tag("ha")
class KilledTlsClientIT {
    private static final int CLIENTS = 4;
    private static final String SENDERS = "select count(*) from information_schema.processlist"
            + " where state = 'Sending to client' and info like 'select repeat%'";

    @TempDir
    private Path directory;

    private Impairment host;
    private MySqlServer server;
    private DatabaseProbe node;
    private MySqlAdmin admin;
    private ServerStatus status;

    @BeforeEach
    void start() throws Exception {
        host = new Impairment(directory);
        server = startImpaired(directory);
        server.run(
                "create user " + MariaDbReplicas.ADMIN + " identified by '" + MariaDbReplicas.PASSWORD + "'",
                "grant all on *.* to " + MariaDbReplicas.ADMIN);
        node = RealPair.newNode();
        admin = new MySqlAdmin(HostPort.parse(server.address()), node, () -> null);
        status = admin.status();
    }

    @AfterEach
    void stop() throws Exception {
        admin.close();
        node.close();
        server.close();
    }

    @Test
    void when_a_fence_kills_clients_in_the_middle_of_a_response_then_it_waits_for_them() throws Exception {
        holdUpClients(Duration.ofSeconds(1));

        execute(new Operation.Fence());

        assertThat(query(server, SENDERS)).isEqualTo("0");
        execute(new Operation.PersistFence());
        assertRestartsFenced();
    }

    @Test
    void when_killed_clients_keep_their_sockets_then_the_fence_holds_and_is_persisted_later() throws Exception {
        holdUpClients(Duration.ofSeconds(15));

        execute(new Operation.Fence());

        assertThat(query(server, "select @@global.super_read_only")).isEqualTo("1");
        assertThatIOException()
                .isThrownBy(() -> execute(new Operation.PersistFence()))
                .withMessage("a killed connection still uses its socket");
        // a new connection could get the descriptor of a killed one, and so its bytes
        await().atMost(Patience.seconds(30))
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> execute(new Operation.PersistFence()));
        assertRestartsFenced();
    }

    private void holdUpClients(Duration time) {
        host.holdUpSenders(time, Duration.ofMillis(1_500));
        for (int client = 0; client < CLIENTS; client++) {
            Thread.startVirtualThread(() -> readUntilKilled(server));
        }
        await().atMost(Patience.seconds(30)).until(() -> query(server, SENDERS).equals(String.valueOf(CLIENTS)));
    }

    private void execute(Operation<?> step) throws Exception {
        admin.execute(step, () -> true, _ -> status, _ -> SourceTls.unverified(false));
    }

    private void assertRestartsFenced() {
        host.end();
        server.stop();
        server.startWithoutWaiting();
        await().atMost(Patience.seconds(90))
                .failFast(
                        () -> assertThat(server.isAlive()).as(server::lastLines).isTrue())
                .ignoreExceptionsInstanceOf(SQLException.class)
                .untilAsserted(() -> assertThat(query(server, "select @@global.super_read_only"))
                        .isEqualTo("1"));
    }

    private static MySqlServer startImpaired(Path directory) {
        Stream<String> variables =
                Impairment.environment(directory, ScriptTools.faultsLibrary(directory)).entrySet().stream()
                        .map(each -> each.getKey() + "=" + each.getValue());
        return MySqlServer.startAt(
                MySqlServer.Release.V8_4,
                Stream.concat(Stream.of("env"), variables).toList(),
                "127.0.0.1",
                FreePorts.next(),
                MySqlServer.LOAD_PERSISTED);
    }

    private static void readUntilKilled(MySqlServer server) {
        try {
            query(server, "select repeat('x', 10000000)");
        } catch (SQLException killed) {
            // by the fence
        }
    }

    private static String query(MySqlServer server, String sql) throws SQLException {
        try (Connection connection = Jdbc.connect(server.jdbcUrl(), server.user(), server.password());
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            rows.next();
            return rows.getString(1);
        }
    }
}
