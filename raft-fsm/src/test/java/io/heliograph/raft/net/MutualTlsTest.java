package io.heliograph.raft.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.net.HostPort;
import io.heliograph.raft.RequestFailedException;
import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.net.TestCa.CertificateSpec;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Rejected connections between nodes, with and without TLS: both logs name the reason. */
@Isolated("captures the log of the whole JVM")
@Tag("raft")
class MutualTlsTest {

    @TempDir
    Path directory;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private LogLines log;
    private TestCa ca;
    private String addressA;
    private String addressB;

    @BeforeEach
    void prepare() throws Exception {
        log = new LogLines();
        ca = new TestCa("group-ca");
        addressA = Net.freeAddress();
        addressB = Net.freeAddress();
    }

    @AfterEach
    void close() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
        log.close();
    }

    private TlsFiles files(String id) throws Exception {
        return ca.issue(directory.resolve(id), new CertificateSpec(id).loopback());
    }

    private MemberNetwork open(String groupName, String id, String listen, @Nullable TlsFiles tls) throws Exception {
        MemberNetwork network = MemberNetwork.open(groupName, id, listen, Map.of("a", addressA, "b", addressB), tls);
        opened.push(network);
        Net.serveWho(network, id);
        return network;
    }

    private static <T> T result(CompletableFuture<T> future) throws Exception {
        return future.get(Net.PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static void assertFails(MemberNetwork from, String to, String reason) {
        assertThatThrownBy(() -> result(Net.who(from, to))).hasStackTraceContaining(reason);
    }

    @Test
    void when_both_certificates_are_valid_then_requests_of_every_size_work() throws Exception {
        MemberNetwork a = open("test", "a", addressA, files("a"));
        MemberNetwork b = open("test", "b", addressB, files("b"));
        byte[] large = new byte[Frame.MAX_BYTES - 1024];
        Arrays.fill(large, (byte) 7);
        b.serve("echo", CompletableFuture::completedFuture);

        assertThat(result(Net.who(a, "b"))).isEqualTo("b");
        assertThat(result(Net.who(b, "a"))).isEqualTo("a");
        assertThat(result(a.send("b", "echo", large, Net.PATIENCE))).isEqualTo(large);
        // the other node would close the connection, which Raft messages need, too
        assertThat(a.send("b", "echo", new byte[Frame.MAX_BYTES], Net.PATIENCE))
                .failsWithin(Net.PATIENCE)
                .withThrowableThat()
                .havingRootCause()
                .isInstanceOf(RequestFailedException.class);
        assertThat(log.all()).isEmpty();
    }

    @Test
    void when_the_certificate_is_for_another_host_then_the_connecting_node_rejects_it() throws Exception {
        MemberNetwork a = open("test", "a", addressA, files("a"));
        open("test", "b", addressB, ca.issue(directory.resolve("b"), new CertificateSpec("b").address("127.0.0.2")));

        assertFails(a, "b", "its certificate is for another host");

        log.awaitLine("No connection to member b at " + addressB, "127.0.0.1");
        log.awaitLine("Rejected a connection from 127.0.0.1", "it does not accept this node's certificate");
    }

    @Test
    void when_a_member_has_a_host_name_then_the_certificate_must_contain_it() throws Exception {
        int port = HostPort.parse(addressB).port();
        addressB = "b.example.org:" + port;
        MemberNetwork a = MemberNetwork.open("test", "a", addressA, Map.of("b", addressB), files("a"), host ->
                new InetAddress[] {InetAddress.getByName("127.0.0.1")});
        opened.push(a);
        MemberNetwork named = open(
                "test",
                "b",
                "127.0.0.1:" + port,
                ca.issue(directory.resolve("b"), new CertificateSpec("b").host("b.example.org")));
        assertThat(result(Net.who(a, "b"))).isEqualTo("b");

        named.close();
        open("test", "b", "127.0.0.1:" + port, files("b"));
        org.awaitility.Awaitility.await()
                .atMost(Net.PATIENCE)
                .untilAsserted(() -> assertFails(a, "b", "its certificate is for another host"));
    }

    @Test
    void when_another_ca_signed_the_certificate_then_both_sides_reject_the_connection() throws Exception {
        MemberNetwork a = open("test", "a", addressA, files("a"));
        TlsFiles foreign = new TestCa("foreign-ca").issue(directory.resolve("b"), new CertificateSpec("b").loopback());
        MemberNetwork b = open("test", "b", addressB, foreign);

        assertFails(b, "a", "its certificate is not signed by a CA in raft.tls.ca");
        log.awaitLine("No connection to member a at " + addressA, "not signed by a CA");
        log.awaitLine("Rejected a connection from 127.0.0.1", "it does not accept this node's certificate");

        assertFails(a, "b", "its certificate is not signed by a CA in raft.tls.ca");
    }

    @Test
    void when_only_the_connecting_nodes_certificate_is_from_another_ca_then_it_is_rejected() throws Exception {
        open("test", "a", addressA, files("a"));
        TlsFiles foreign = new TestCa("foreign-ca").issue(directory.resolve("b"), new CertificateSpec("b").loopback());
        try (RawPeer peer = RawPeer.tls(addressA, foreign, ca.certificate)) {
            peer.send(RawPeer.hello("test", "b"));

            assertThat(peer.isRejected()).isTrue();
        }
        log.awaitLine("Rejected a connection from 127.0.0.1", "it sent no certificate signed by a CA");
    }

    @Test
    void when_a_certificate_expires_after_the_start_then_the_peer_is_rejected() throws Exception {
        open("test", "a", addressA, files("a"));
        java.time.Instant now = java.time.Instant.now();
        TlsFiles expired = ca.issue(
                directory.resolve("b"),
                new CertificateSpec("b").loopback().valid(now.minusSeconds(86_400), now.minusSeconds(60)));
        try (RawPeer peer = RawPeer.tls(addressA, expired, ca.certificate)) {
            peer.send(RawPeer.hello("test", "b"));

            assertThat(peer.isRejected()).isTrue();
        }
        log.awaitLine("Rejected a connection from 127.0.0.1", "its certificate has expired");
    }

    @Test
    void when_a_node_uses_the_id_of_another_member_then_it_is_rejected() throws Exception {
        addressB = "b.example.org:10008";
        MemberNetwork a = open("test", "a", addressA, files("a"));
        assertThat(a).isNotNull();
        TlsFiles others = ca.issue(directory.resolve("c"), new CertificateSpec("c").loopback());
        MemberNetwork impostor = MemberNetwork.open("test", "b", Net.freeAddress(), Map.of("a", addressA), others);
        opened.push(impostor);

        assertFails(impostor, "a", "it uses the id 'b', but its certificate names neither that id nor b.example.org");

        log.awaitLine("Rejected a connection from 127.0.0.1, node 'b'", "only CN=c, 127.0.0.1");
        log.awaitLine("No connection to member a", "it rejected this node: it uses the id 'b'");
    }

    @Test
    void when_the_certificate_contains_the_members_id_or_host_then_it_is_accepted() throws Exception {
        addressB = "b.example.org:10008";
        open("test", "a", addressA, files("a"));
        for (CertificateSpec spec : new CertificateSpec[] {
            new CertificateSpec("b"), new CertificateSpec("x").host("b"), new CertificateSpec("x").host("*.example.org")
        }) {
            TlsFiles files = ca.issue(directory.resolve("b"), spec);
            try (MemberNetwork b = MemberNetwork.open("test", "b", Net.freeAddress(), Map.of("a", addressA), files)) {
                assertThat(result(Net.who(b, "a"))).isEqualTo("a");
            }
        }
        assertThat(log.all()).isEmpty();
    }

    @Test
    void when_a_peer_is_not_a_member_then_a_certificate_of_the_ca_is_enough() throws Exception {
        open("test", "a", addressA, files("a"));
        try (MemberNetwork joining = MemberNetwork.open(
                "test",
                "d",
                Net.freeAddress(),
                Map.of("a", addressA),
                ca.issue(directory.resolve("d"), new CertificateSpec("x")))) {
            assertThat(result(Net.who(joining, "a"))).isEqualTo("a");
        }
    }

    private static void serve(MemberNetwork network) {
        network.serve("write", request -> CompletableFuture.completedFuture(request));
    }

    private static void assertRejected(MemberNetwork from, String reason) {
        assertThatThrownBy(() -> result(from.send("a", "write", new byte[1], Net.TIMEOUT)))
                .hasStackTraceContaining(reason);
    }

    @Test
    void when_a_member_was_removed_then_its_requests_are_rejected_on_an_open_connection_and_under_any_id()
            throws Exception {
        MemberNetwork a = open("test", "a", addressA, files("a"));
        serve(a);
        MemberNetwork b = open("test", "b", addressB, files("b"));
        assertThat(result(b.send("a", "write", new byte[1], Net.TIMEOUT))).hasSize(1);

        a.accept(Map.of("a", Instant.EPOCH, "c", Instant.EPOCH));

        assertRejected(b, "'b' is not a member");
        assertThat(result(Net.who(b, "a")))
                .as("it can learn that it was removed")
                .isEqualTo("a");
        log.awaitLine("Rejected a request from 127.0.0.1, node 'b'", "is not a member");
        MemberNetwork impostor = MemberNetwork.open("test", "c", Net.freeAddress(), Map.of("a", addressA), files("b"));
        opened.push(impostor);
        assertRejected(impostor, "it uses the id 'c', but its certificate names neither that id nor its host");
    }

    @Test
    void when_a_member_was_replaced_then_only_a_certificate_issued_since_then_is_accepted() throws Exception {
        MemberNetwork a = open("test", "a", addressA, files("a"));
        serve(a);
        MemberNetwork old = open("test", "b", addressB, files("b"));
        Instant replaced = Instant.now().truncatedTo(ChronoUnit.SECONDS);

        a.accept(Map.of("a", Instant.EPOCH, "b", replaced));

        assertRejected(old, "since 'b' was replaced, it must be valid from " + replaced);
        a.setMembers(Map.of("a", addressA, "b", addressB));
        assertFails(a, "b", "since 'b' was replaced, it must be valid from " + replaced);
        TlsFiles newFiles = ca.issue(
                directory.resolve("new"),
                new CertificateSpec("b").loopback().valid(replaced, replaced.plusSeconds(3600)));
        MemberNetwork next = MemberNetwork.open("test", "b", Net.freeAddress(), Map.of("a", addressA), newFiles);
        opened.push(next);
        assertThat(result(next.send("a", "write", new byte[1], Net.TIMEOUT))).hasSize(1);
    }

    @Test
    void when_only_the_accepting_side_has_tls_then_both_logs_say_so() throws Exception {
        open("test", "a", addressA, files("a"));
        MemberNetwork plain = open("test", "b", addressB, null);

        assertFails(plain, "a", "it does not use TLS, which this node requires");

        log.awaitLine("Rejected a connection from 127.0.0.1, node 'b'", "it does not use TLS");
        log.awaitLine(
                "No connection to member a", "it rejected this node: it does not use TLS, which this node requires");
    }

    @Test
    void when_only_the_connecting_side_has_tls_then_both_logs_say_so() throws Exception {
        open("test", "a", addressA, null);
        MemberNetwork withTls = open("test", "b", addressB, files("b"));

        assertFails(withTls, "a", "it does not use TLS");

        log.awaitLine("Rejected a connection from 127.0.0.1", "it speaks TLS and this node does not");
        log.awaitLine("No connection to member a", "it does not use TLS; set raft.tls on that node");
    }

    @Test
    void when_a_peer_belongs_to_another_group_then_it_is_rejected() throws Exception {
        open("test", "a", addressA, files("a"));
        MemberNetwork other = open("payments", "b", addressB, files("b"));

        assertFails(other, "a", "it belongs to another group, 'payments'");

        log.awaitLine("Rejected a connection from 127.0.0.1, node 'b'", "it belongs to another group, 'payments'");
        log.awaitLine("No connection to member a", "it rejected this node: it belongs to another group");
    }

    @Test
    void when_a_rejected_node_retries_then_it_connects_at_most_once_a_second() throws Exception {
        open("test", "a", addressA, files("a"));
        MemberNetwork other = open("payments", "b", addressB, files("b"));
        assertFails(other, "a", "another group");

        long started = System.nanoTime();
        for (int i = 0; i < 1000; i++) {
            assertFails(other, "a", "another group");
        }

        assertThat(log.all().stream().filter(line -> line.startsWith("Rejected")))
                .hasSize(1);
        assertThat(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - started)).isLessThan(10);
    }

    @Test
    void when_another_node_listens_at_the_address_then_the_log_names_it() throws Exception {
        MemberNetwork a = open("test", "a", addressA, files("a"));
        open("test", "x", addressB, files("x"));

        assertFails(a, "b", "it is node 'x', not 'b'");
        log.awaitLine("No connection to member b at " + addressB, "it is node 'x', not 'b'");
    }

    @Test
    void when_a_peer_uses_this_nodes_id_then_it_is_rejected() throws Exception {
        open("test", "a", addressA, null);
        try (RawPeer peer = RawPeer.plain(addressA)) {
            peer.send(RawPeer.hello("test", "a"));

            assertThat(peer.isRejected()).isTrue();
        }
        log.awaitLine("Rejected", "it uses the id 'a' of this node");
    }

    @Test
    void when_a_peer_sends_control_characters_then_the_log_stays_one_line() throws Exception {
        open("test", "a", addressA, null);
        try (RawPeer peer = RawPeer.plain(addressA)) {
            peer.send(RawPeer.hello("x\nERROR forged", "b\u001b[31m"));

            assertThat(peer.isRejected()).isTrue();
        }
        assertThat(log.awaitLine("it belongs to another group, 'x?ERROR forged'"))
                .doesNotContain("\n", "\u001b");
    }

    @Test
    void when_a_handler_fails_then_the_error_message_arrives_unchanged() throws Exception {
        MemberNetwork a = open("test", "a", addressA, files("a"));
        MemberNetwork b = open("test", "b", addressB, files("b"));
        b.serve("fails", request -> CompletableFuture.failedFuture(new IllegalStateException("no, für immer")));

        assertThatThrownBy(() -> result(a.send("b", "fails", "x".getBytes(StandardCharsets.UTF_8), Net.TIMEOUT)))
                .hasStackTraceContaining("the peer returned an error: no, für immer");
    }

    @Test
    void when_certificates_are_renewed_by_another_ca_then_new_connections_use_them_without_a_restart()
            throws Exception {
        MemberNetwork a = open("test", "a", addressA, files("a"));
        open("test", "b", addressB, files("b"));
        assertThat(result(Net.who(a, "b"))).isEqualTo("b");

        ca = new TestCa("next-ca");
        Files.writeString(directory.resolve("a").resolve("node.key"), "half of a key");
        files("a");
        files("b");
        TlsFiles newcomer = files("c");
        org.awaitility.Awaitility.await()
                .atMost(Net.PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> {
                    try (MemberNetwork c = MemberNetwork.open(
                            "test", "c", Net.freeAddress(), Map.of("a", addressA, "b", addressB), newcomer)) {
                        assertThat(result(Net.who(c, "a"))).isEqualTo("a");
                        assertThat(result(Net.who(c, "b"))).isEqualTo("b");
                    }
                });
        assertThat(result(Net.who(a, "b"))).as("the existing connection").isEqualTo("b");
    }
}
