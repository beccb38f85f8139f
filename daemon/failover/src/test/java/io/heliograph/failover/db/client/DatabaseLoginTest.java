package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.HostileServerTest.LOGGED_IN;
import static io.heliograph.failover.db.client.HostileServerTest.mysqlPacket;
import static io.heliograph.failover.db.client.HostileServerTest.postgresMessage;
import static io.heliograph.failover.db.client.HostileServerTest.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.failover.db.client.DatabaseTls.Mode;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.apache.commons.lang3.StringUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Logins to servers that offer no TLS, or reject them. {@code DatabaseTlsIT} has the real servers. */
class DatabaseLoginTest {

    private static final String USER = "monitoring_user";

    private static DatabaseProbe probe(boolean isMySql, Mode mode, boolean isLoopback) throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[0], null);
        Logins logins = server -> new DatabaseLogin(USER, "secret", new DatabaseTls(context, mode), true);
        return new DatabaseProbe(isMySql, logins, logins, Patience.seconds(5), address -> isLoopback);
    }

    private static void logIn(DatabaseProbe probe, ScriptedServer server) {
        probe.openSession(server.address(), true).join().close();
    }

    private static String readStartup(ScriptedServer.Peer client) throws IOException {
        return new String(client.read(ByteBuffer.wrap(client.read(4)).getInt() - 4), StandardCharsets.ISO_8859_1);
    }

    private static ScriptedServer withoutTls(boolean isMySql) throws IOException {
        return new ScriptedServer(client -> {
            if (isMySql) {
                client.greet();
                client.send(LOGGED_IN);
            } else {
                readStartup(client);
                client.send(text("N"));
                readStartup(client);
                client.send(postgresMessage('Z', text("I")));
            }
        });
    }

    @ParameterizedTest
    @CsvSource({
        "true, REQUIRED, false, topology.mysql.tls",
        "true, VERIFIED, true, topology.mysql.ca",
        "false, REQUIRED, false, topology.postgresql.tls",
        "false, VERIFIED, true, topology.postgresql.ca"
    })
    void when_a_server_lacks_the_required_tls_then_it_gets_no_login_and_the_error_names_the_setting(
            boolean isMySql, Mode mode, boolean isLoopback, String setting) throws Exception {
        try (ScriptedServer server = withoutTls(isMySql);
                DatabaseProbe probe = probe(isMySql, mode, isLoopback)) {
            assertThatThrownBy(() -> logIn(probe, server))
                    .hasCauseInstanceOf(ServerError.class)
                    .hasMessageContaining(setting);
            assertThat(server.received()).doesNotContain(USER);
            assertThat(probe.lastLogins().unencrypted()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "true, REQUIRED, true",
        "true, OPTIONAL, true",
        "true, OPTIONAL, false",
        "false, REQUIRED, true",
        "false, OPTIONAL, false"
    })
    void when_a_login_may_lack_tls_then_it_succeeds_and_is_listed_unless_it_stays_on_loopback(
            boolean isMySql, Mode mode, boolean isLoopback) throws Exception {
        try (ScriptedServer server = withoutTls(isMySql);
                DatabaseProbe probe = probe(isMySql, mode, isLoopback)) {
            logIn(probe, server);

            assertThat(probe.lastLogins().unencrypted()).isEqualTo(isLoopback ? List.of() : List.of(server.address()));
            assertThat(probe.lastLogins().hasTls(server.address())).isFalse();

            probe.forget(server.address());
            assertThat(probe.lastLogins().unencrypted()).isEmpty();
        }
    }

    @Test
    void when_a_login_lacks_the_required_tls_then_it_runs_to_its_end_without_a_proof() throws Exception {
        AtomicReference<String> proof = new AtomicReference<>("none was sent");
        try (ScriptedServer server = new ScriptedServer(client -> {
                    client.greet();
                    client.send(mysqlPacket(2, text("\376mysql_native_password\0" + "x".repeat(20) + "\0")));
                    proof.set(client.readPacket());
                    client.send(mysqlPacket(4, 0xFF, 0x15, 4));
                });
                DatabaseProbe probe = probe(true, Mode.REQUIRED, false)) {
            assertThatThrownBy(() -> logIn(probe, server)).hasMessageContaining("does not offer TLS");

            assertThat(server.received()).contains("heliograph_needs_tls\0\0");
            assertThat(proof).hasValue("");
        }
    }

    @Test
    void when_a_server_blocks_this_host_then_it_is_listed_until_it_admits_a_login() throws Exception {
        AtomicBoolean isBlocking = new AtomicBoolean(true);
        try (ScriptedServer server = new ScriptedServer(client -> {
                    if (isBlocking.get()) {
                        client.send(mysqlPacket(0, 0xFF, 1129 % 256, 1129 / 256));
                    } else {
                        client.greet();
                        client.send(LOGGED_IN);
                    }
                });
                DatabaseProbe probe = probe(true, Mode.OPTIONAL, true)) {
            assertThatThrownBy(() -> logIn(probe, server)).hasMessageContaining("max_connect_errors");
            assertThat(probe.lastLogins().blocking()).containsExactly(server.address());

            isBlocking.set(false);
            logIn(probe, server);
            assertThat(probe.lastLogins().blocking()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"3955, too many failed logins", "3032, offline_mode"})
    void when_mysql_turns_a_login_away_then_the_error_names_the_cause(int code, String cause) throws Exception {
        try (ScriptedServer server = new ScriptedServer(client -> {
                    client.greet();
                    client.send(mysqlPacket(2, 0xFF, code % 256, code / 256));
                });
                DatabaseProbe probe = probe(true, Mode.OPTIONAL, true)) {
            assertThatThrownBy(() -> logIn(probe, server)).hasMessageContaining(cause);
        }
    }

    @ParameterizedTest
    @CsvSource({"100000, the server closed the connection", "100001, scram_iterations"})
    void when_scram_needs_many_iterations_then_they_are_computed_up_to_a_limit(int iterations, String error)
            throws Exception {
        try (ScriptedServer server = new ScriptedServer(client -> {
                    readStartup(client);
                    client.send(text("N"));
                    readStartup(client);
                    client.send(postgresMessage('R', text("\0\0\0\12SCRAM-SHA-256\0\0")));
                    client.read(1);
                    String nonce = StringUtils.substringAfter(readStartup(client), ",r=");
                    client.send(postgresMessage('R', text("\0\0\0\13r=" + nonce + ",s=AAAA,i=" + iterations)));
                    client.read(1);
                    throw new IOException("has received the proof: " + readStartup(client));
                });
                DatabaseProbe probe = probe(false, Mode.OPTIONAL, true)) {
            assertThatThrownBy(() -> logIn(probe, server)).hasMessageContaining(error);
        }
    }
}
