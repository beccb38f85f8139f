package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.HostileServerTest.LOGGED_IN;
import static io.heliograph.failover.db.client.HostileServerTest.mysqlPacket;
import static io.heliograph.failover.db.client.HostileServerTest.postgresMessage;
import static io.heliograph.failover.db.client.HostileServerTest.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.jdbc.JdbcSettings;
import io.heliograph.kv.jdbc.JdbcStoreAdapter;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No client gives an unverified server its password or a file, whatever that server requests. */
@Tag("ha")
@SuppressWarnings("NullAway.Init")
class HostileRequestsTest {
    private static final String SECRET = "s3cret";
    private static final DatabaseLogin LOGIN = new DatabaseLogin("helio", SECRET, null, false);
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"mysql_clear_password", "dialog", "sha256_password", "caching_sha2_password"})
    void when_mysql_requests_the_password_then_it_gets_neither_the_text_nor_a_request_for_its_key(String method)
            throws IOException {
        Set<String> responses = ConcurrentHashMap.newKeySet();
        runMySqlClients(client -> {
            client.greet();
            client.send(mysqlPacket(2, text("\376" + method + "\0\4Enter your password\0")));
            if (method.equals("caching_sha2_password")) {
                client.readPacket(); // the hash
                client.send(mysqlPacket(4, 1, 4)); // full authentication
            }
            responses.add(client.readPacket());
            client.send(mysqlPacket(6, 0xFF, 1045 % 256, 1045 / 256));
        });
        assertThat(responses)
                .as("only the empty password, which ends the login")
                .containsExactly("\0");
    }

    @Test
    void when_mysql_requests_a_file_then_it_gets_none() throws IOException {
        Path file = Files.writeString(directory.resolve("node.key"), SECRET);
        runMySqlClients(client -> {
            client.greet();
            client.send(LOGGED_IN);
            client.readPacket();
            client.send(mysqlPacket(1, text("\373" + file)));
        });
    }

    @Test
    void when_postgresql_requests_the_password_then_it_gets_none() throws IOException {
        ScriptedServer.Script script = client -> {
            while (client.read(ByteBuffer.wrap(client.read(4)).getInt() - 4).length == 4) {
                client.send(text("N")); // declines TLS
            }
            client.send(postgresMessage('R', new byte[] {0, 0, 0, 3}));
        };
        try (DatabaseProbe probe = DatabaseProbe.postgresql(server -> LOGIN, Patience.seconds(5))) {
            expectNoSecret("probe", script, server -> probe.probeOnce(server).join());
        }
        expectNoSecret("store", script, server -> readStore("jdbc:postgresql://" + server + "/kv"));
    }

    private void runMySqlClients(ScriptedServer.Script script) throws IOException {
        Duration timeout = Patience.seconds(5);
        try (DatabaseProbe probe = DatabaseProbe.mysql(server -> LOGIN, server -> LOGIN, timeout);
                SavedFile file = new SavedFile(directory)) {
            expectNoSecret("probe", script, server -> probe.probeOnce(server).join());
            expectNoSecret("admin", script, server -> new AdminSession(server, probe, true).status());
            expectNoSecret(
                    "save",
                    script,
                    server ->
                            new ErrantTransactions(server, LOGIN, timeout, timeout).save(GtidSet.parse("0-1:1"), file));
        }
        expectNoSecret("store", script, server -> readStore("jdbc:mariadb://" + server + "/kv"));
    }

    private static void readStore(String url) throws StoreException {
        try (StoreAdapter store = JdbcStoreAdapter.open(
                new JdbcSettings("sql", new Owner("test"), url, LOGIN.user(), SECRET, TIMEOUT, "kv_store"))) {
            store.read("");
        }
    }

    private static void expectNoSecret(String name, ScriptedServer.Script script, ThrowingConsumer<HostPort> client)
            throws IOException {
        try (ScriptedServer server = new ScriptedServer(script)) {
            assertThatThrownBy(() -> client.accept(server.address())).isInstanceOf(Exception.class);
            assertThat(server.received()).as(name).contains(LOGIN.user()).doesNotContain(SECRET);
        }
    }
}
