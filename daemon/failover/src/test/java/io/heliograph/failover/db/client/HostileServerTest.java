package io.heliograph.failover.db.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Whatever a database server sends costs this node bounded resources, and does not delay the probes of other servers.
 */
@Tag("ha")
class HostileServerTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    /** What is read, and what the buffers of the two sockets hold. */
    private static final long MAX_SENT = 24L << 20;

    private static final DatabaseLogin LOGIN = new DatabaseLogin("helio", "secret", null, true);

    /** Messages before the login, after it, and then repeated endlessly. */
    enum Response {
        COLUMNS_WITHOUT_END(mysql(LOGGED_IN, mysqlPacket(1, 0xFE, 255, 255, 255, 255, 0, 0, 0, 0)), COLUMN),
        ROWS_WITHOUT_END(
                mysql(LOGGED_IN, mysqlPacket(1, 1), COLUMN, mysqlPacket(3, 0xFE, 0, 0, 0, 0)), mysqlPacket(4, 0)),
        LOGIN_WITHOUT_END(mysql(), mysqlPacket(2, 1, 4)),
        KEYS_WITHOUT_END(
                mysql(mysqlPacket(2, 1, 4)), mysqlPacket(4, text("\1-----BEGIN PUBLIC KEY-----" + "A".repeat(90_000)))),
        NOTICES_WITHOUT_END(postgres(POSTGRES_LOGGED_IN), postgresMessage('N', new byte[] {0})),
        POSTGRES_ROWS_WITHOUT_END(
                postgres(POSTGRES_LOGGED_IN, postgresMessage('T', new byte[] {0, 0})),
                postgresMessage('D', new byte[] {0, 0})),
        CHALLENGES_WITHOUT_END(
                postgres(postgresMessage('R', text("\0\0\0\12SCRAM-SHA-256\0\0"))),
                postgresMessage('R', text("\0\0\0\13r=x,s=AAAA,i=20000")));

        private final boolean isPostgres;
        private final byte[] first;
        private final byte[] repeated;

        Response(byte[] first, byte[] repeated) {
            this.isPostgres = first[0] == 'R';
            this.first = first;
            this.repeated = repeated;
        }
    }

    static final byte[] LOGGED_IN = mysqlPacket(2, 0, 0, 0, 2, 0, 0, 0);
    private static final byte[] COLUMN = mysqlPacket(2, 0, 0, 0, 0, 1, 'x');
    private static final byte[] POSTGRES_LOGGED_IN =
            join(postgresMessage('R', new byte[4]), postgresMessage('Z', new byte[] {'I'}));

    static byte[] text(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    static byte[] join(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }

    static byte[] mysqlPacket(int sequence, int... payload) {
        byte[] bytes = new byte[payload.length];
        for (int i = 0; i < payload.length; i++) {
            bytes[i] = (byte) payload[i];
        }
        return mysqlPacket(sequence, bytes);
    }

    static byte[] mysqlPacket(int sequence, byte[] payload) {
        return join(
                new byte[] {
                    (byte) payload.length, (byte) (payload.length >> 8), (byte) (payload.length >> 16), (byte) sequence
                },
                payload);
    }

    private static byte[] mysql(byte[]... afterGreeting) {
        byte[] greeting = join(
                text("\n9.0\0"),
                new byte[4],
                text("12345678"),
                new byte[11],
                new byte[] {21},
                new byte[10],
                text("123456789012\0"),
                text("caching_sha2_password\0"));
        return join(mysqlPacket(0, greeting), join(afterGreeting));
    }

    static byte[] postgresMessage(char type, byte[] payload) {
        return join(
                new byte[] {(byte) type},
                ByteBuffer.allocate(Integer.BYTES)
                        .putInt(Integer.BYTES + payload.length)
                        .array(),
                payload);
    }

    private static byte[] postgres(byte[]... messages) {
        return join(messages);
    }

    private final AtomicLong sent = new AtomicLong();
    private final AtomicInteger open = new AtomicInteger();
    private ServerSocket server;

    @BeforeEach
    void listen() throws IOException {
        server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    @AfterEach
    void close() throws IOException {
        server.close();
    }

    /**
     * Sends the first bytes when the client has sent something, if it must speak first, and then repeats the others.
     */
    private void respond(byte[] first, byte[] repeated, boolean waits) {
        Thread thread = new Thread(() -> {
            while (!server.isClosed()) {
                try (Socket client = server.accept();
                        InputStream in = client.getInputStream();
                        OutputStream out = client.getOutputStream()) {
                    open.incrementAndGet();
                    if (waits && in.read() < 0) {
                        throw new IOException("closed");
                    }
                    out.write(first);
                    byte[] many = join(repeated, repeated, repeated, repeated, repeated, repeated, repeated, repeated);
                    while (true) {
                        out.write(many);
                        sent.addAndGet(many.length);
                    }
                } catch (IOException e) {
                    open.decrementAndGet(); // the client closed the connection
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private static DatabaseProbe probe(boolean isPostgres) {
        return isPostgres
                ? DatabaseProbe.postgresql(server -> LOGIN, TIMEOUT)
                : DatabaseProbe.mysql(server -> LOGIN, server -> LOGIN, TIMEOUT);
    }

    private void expectFailure(DatabaseProbe probe) {
        assertThatThrownBy(() -> probe.probe(new HostPort("127.0.0.1", server.getLocalPort()), TIMEOUT)
                        .join())
                .isInstanceOf(Exception.class);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_response_never_ends_then_the_connection_is_closed_soon_and_others_are_not_delayed(Response response)
            throws Exception {
        respond(response.first, response.repeated, response.isPostgres);
        try (DatabaseProbe probe = probe(response.isPostgres);
                ServerSocket closed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int port = closed.getLocalPort();
            closed.close();
            for (int i = 0; i < 3; i++) {
                expectFailure(probe);
                long started = System.nanoTime();
                assertThatThrownBy(() -> probe.probe(new HostPort("127.0.0.1", port), TIMEOUT)
                                .join())
                        .hasMessageContaining("refused");
                assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(TIMEOUT.dividedBy(2));
            }
            await("closed connections").atMost(Patience.seconds(10)).until(() -> open.get() == 0);
            assertThat(sent.get()).isLessThan(3 * MAX_SENT);
        }
    }

    private static byte[] field(String text) {
        int length = text.length();
        return join(
                length < 251
                        ? new byte[] {(byte) length}
                        : new byte[] {(byte) 0xFD, (byte) length, (byte) (length >> 8), (byte) (length >> 16)},
                text(text));
    }

    private static byte[] fields(Collection<String> texts) {
        return join(texts.stream().map(HostileServerTest::field).toArray(byte[][]::new));
    }

    static byte[] result(List<Map<String, String>> rows) {
        Map<String, String> first = new TreeMap<>(rows.isEmpty() ? Map.of("x", "") : rows.get(0));
        List<byte[]> packets = new ArrayList<>(List.of(mysqlPacket(1, first.size())));
        first.keySet().forEach(column -> packets.add(mysqlPacket(2, join(new byte[4], field(column)))));
        packets.add(mysqlPacket(3, 0xFE, 0, 0, 0, 0));
        rows.forEach(row -> packets.add(mysqlPacket(4, fields(new TreeMap<>(row).values()))));
        packets.add(mysqlPacket(5, 0xFE, 0, 0, 0, 0));
        return join(packets.toArray(byte[][]::new));
    }

    /**
     * Responds to the role query, and then to two queries for the replication status. The client must ignore the first
     * result, because the handshake has named another product.
     */
    private void respond(Map<String, String> role, List<Map<String, String>> sources) {
        Thread thread = new Thread(() -> {
            while (!server.isClosed()) {
                try (Socket client = server.accept();
                        DataInputStream in = new DataInputStream(client.getInputStream());
                        OutputStream out = client.getOutputStream()) {
                    out.write(mysql());
                    for (byte[] response :
                            List.of(LOGGED_IN, result(List.of(role)), result(List.of()), result(sources))) {
                        int length = Integer.reverseBytes(in.readInt()) & 0xFFFFFF;
                        in.readNBytes(length);
                        out.write(response);
                    }
                    in.read();
                } catch (IOException e) {
                    // the client closed the connection
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private static Map<String, String> role(String column, String text) {
        Map<String, String> role = new HashMap<>(
                Map.of("read_only", "1", "id", "7", "version", "10.11.1-MariaDB", "run", "3", "position", "0-7-1"));
        role.put(column, text);
        return role;
    }

    /** Each node stores a server's status, compares it, and sends it to the others. */
    @Test
    void when_a_gtid_set_is_too_long_then_the_probe_fails() {
        String gtids = IntStream.range(1, 4_000).mapToObj(i -> i + "-7-" + i).collect(Collectors.joining(","));
        respond(role("position", gtids), List.of());
        try (DatabaseProbe probe = probe(false)) {
            assertThatThrownBy(() -> probe.probeOnce(new HostPort("127.0.0.1", server.getLocalPort()))
                            .join())
                    .hasMessageContaining("its GTIDs have " + gtids.length());
        }
    }

    @Test
    void when_a_server_reports_thousands_of_sources_then_the_probe_fails_and_delays_no_other_one() throws Exception {
        respond(
                role("id", "7"),
                IntStream.range(0, 4_500)
                        .mapToObj(i -> Map.of("Master_Host", "n" + i + ".invalid", "Master_Port", "3306"))
                        .toList());
        try (DatabaseProbe probe = probe(false);
                ServerSocket closed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> probe.probeOnce(new HostPort("127.0.0.1", server.getLocalPort()))
                            .join())
                    .hasMessageContaining("reports 4500 sources");
            HostPort monitored = new HostPort("127.0.0.1", 3306);
            for (int i = 0; i < 4_500; i++) {
                assertThat(probe.isSameHost(monitored, "n" + i + ".invalid")).isFalse();
            }
            int port = closed.getLocalPort();
            closed.close();
            assertThatThrownBy(() ->
                            probe.probeOnce(new HostPort("localhost", port)).join())
                    .hasMessageContaining("refused");
        }
    }

    @Test
    void when_a_server_sends_a_long_value_then_it_is_truncated() {
        respond(role("run", "1".repeat(200_000)), List.of());
        try (DatabaseProbe probe = probe(false)) {
            assertThat(probe.probeOnce(new HostPort("127.0.0.1", server.getLocalPort()))
                            .join()
                            .runId())
                    .hasSize(300);
        }
    }

    private String outcome(boolean isPostgres) {
        try (DatabaseProbe probe = probe(isPostgres)) {
            return probe.probeOnce(new HostPort("127.0.0.1", server.getLocalPort()))
                    .handle((status, failure) -> failure == null
                            ? status.toString()
                            : DatabaseProbe.outcomeOf(failure).message())
                    .join();
        }
    }

    @Test
    void when_a_receiver_error_quotes_data_then_only_its_number_and_its_retries_are_kept() {
        respond(
                role("version", "10.11.1-MariaDB <!channel>"),
                List.of(Map.of(
                        "Last_IO_Errno",
                        "2003",
                        "Last_IO_Error",
                        "error connecting to 's3cret' - retry-time: 60  maximum-retries: 9  message: it's s3cret")));
        assertThat(outcome(false))
                .contains("Can't connect to server (error 2003) while connecting to the source;"
                        + " retry-time: 60  maximum-retries: 9")
                .contains("10.11.1-MariaDB???channel?")
                .doesNotContain("s3cret");
    }

    @Test
    void when_a_number_is_malformed_then_the_error_does_not_quote_it() {
        respond(role("replicas", "s3cret"), List.of());
        assertThat(outcome(false)).isEqualTo("invalid response (number format)");
    }

    @Test
    void when_mysql_sends_an_unlisted_error_then_only_its_number_is_kept() {
        respond(mysql(), mysqlPacket(2, text("\377\1\1#HY000s3cret")), false);
        assertThat(outcome(false)).isEqualTo("See the server's log (error 257)");
    }

    @Test
    void when_postgresql_sends_text_as_its_error_code_then_it_is_dropped() {
        byte[] error = postgresMessage('E', text("Cs3cret\0Ms3cret\0\0"));
        respond(error, error, true);
        assertThat(outcome(true)).isEqualTo("See the server's log (invalid error code)");
    }

    /** A rogue server could relay the login to another server. */
    @Test
    void when_no_administrator_has_named_a_server_then_the_probe_does_not_connect() throws Exception {
        server.setSoTimeout(500);
        try (DatabaseProbe probe = DatabaseProbe.mysql(named -> null, named -> null, TIMEOUT)) {
            int port = server.getLocalPort();
            for (CompletableFuture<?> attempt : List.of(
                    probe.probe(new HostPort("127.0.0.1", port), TIMEOUT),
                    probe.probeOnce(new HostPort("127.0.0.1", port)),
                    probe.openSession(new HostPort("127.0.0.1", port), true))) {
                assertThatThrownBy(attempt::join).hasMessageContaining("no administrator has named this server");
            }
            assertThat(probe.replicas(new HostPort("127.0.0.1", port)).join().addresses())
                    .isEmpty();
            assertThatThrownBy(server::accept).isInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void when_a_response_is_random_bytes_then_each_probe_fails_cleanly() {
        Random random = new Random(4711);
        try (DatabaseProbe mysql = probe(false);
                DatabaseProbe postgres = probe(true)) {
            byte[] valid = mysql(
                    LOGGED_IN, mysqlPacket(1, 1), COLUMN, mysqlPacket(3, 0xFE, 0, 0, 0, 0), mysqlPacket(4, 1, 'x'));
            byte[] broken = new byte[64];
            respond(valid, broken, false);
            for (int i = 0; i < 200; i++) {
                random.nextBytes(broken);
                valid[random.nextInt(valid.length)] = (byte) random.nextInt();
                expectFailure(i % 2 == 0 ? mysql : postgres);
            }
        }
    }

    /** These values reach the Raft log, messages, and the environment of hooks. */
    @ParameterizedTest
    @ValueSource(strings = {"id", "uuid", "run", "position", "history"})
    void when_an_id_or_a_gtid_contains_code_then_the_probe_fails(String column) {
        respond(role(column, "a[$(reboot)]-7-1"), List.of());
        assertThat(outcome(false)).contains("invalid characters").doesNotContain("reboot");
    }

    /** Otherwise, the rules and the API would throw whenever they look at this server. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "rpl_semi_sync_master_clients",
                "rpl_semi_sync_master_wait_sessions",
                "rpl_semi_sync_master_timeout",
                "rpl_semi_sync_master_wait_for_slave_count",
                "slave_net_timeout"
            })
    void when_a_numeric_setting_is_text_then_the_probe_fails(String setting) {
        respond(role("settings", setting + "=s3cret"), List.of());
        assertThat(outcome(false)).isEqualTo("invalid response (number format)");
    }
}
