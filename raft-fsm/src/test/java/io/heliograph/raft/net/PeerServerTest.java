package io.heliograph.raft.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.UnixOperatingSystemMXBean;
import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.net.TestCa.CertificateSpec;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Unknown peers at the Raft port, which must not disturb members. */
@Tag("raft")
class PeerServerTest {

    private static final Duration HANDSHAKE = Duration.ofMillis(Handshake.TIMEOUT_MILLIS);

    @TempDir
    Path directory;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private String address;
    private MemberNetwork a;
    private MemberNetwork b;

    @BeforeEach
    void open() throws Exception {
        address = Net.freeAddress();
        a = start(address, "a", null);
        b = start(Net.freeAddress(), "b", null);
    }

    private MemberNetwork start(String listen, String id, @Nullable TlsFiles tls) throws Exception {
        MemberNetwork network = MemberNetwork.open("test", id, listen, Map.of("a", address), tls);
        opened.push(network);
        Net.serveWho(network, id);
        return network;
    }

    @AfterEach
    void close() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    private List<RawPeer> connect(int count) throws Exception {
        List<RawPeer> peers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            RawPeer peer = RawPeer.plain(address);
            opened.push(peer);
            peers.add(peer);
        }
        return peers;
    }

    private static <T> T result(CompletableFuture<T> future) throws Exception {
        return future.get(Net.PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Retries, because the member shares the address of the flood: its connection may be dropped for the next one of
     * the flood, see {@link PeerServer.PendingConnections}.
     */
    private void awaitMember() {
        await().atMost(Net.PATIENCE)
                .ignoreExceptions()
                .until(() -> result(Net.who(b, "a")).equals("a"));
    }

    private void awaitNoPending() {
        await().atMost(Net.PATIENCE).until(() -> a.server().pendingConnections() == 0);
    }

    @Test
    void when_500_peers_connect_and_send_nothing_then_a_member_can_connect_and_they_are_closed() throws Exception {
        List<RawPeer> silent = connect(500);
        assertThat(a.server().pendingConnections()).isLessThanOrEqualTo(PeerServer.MAX_PENDING);

        awaitMember();

        awaitNoPending();
        for (RawPeer peer : silent) {
            assertThat(peer.isRejected()).isTrue();
        }
        assertThat(a.server().connections()).isEqualTo(1);
    }

    @Test
    void when_a_member_is_connected_then_a_flood_does_not_close_its_connection() throws Exception {
        assertThat(result(Net.who(b, "a"))).isEqualTo("a");
        a.serveAnyone("never", request -> new CompletableFuture<>());
        CompletableFuture<byte[]> waiting = b.send("a", "never", new byte[0], Duration.ofMinutes(5));

        connect(2 * PeerServer.MAX_PENDING);
        awaitNoPending();

        assertThat(waiting).isNotDone();
        assertThat(result(Net.who(b, "a"))).isEqualTo("a");
    }

    @Test
    void when_a_node_of_an_earlier_build_connects_then_it_is_rejected() throws Exception {
        try (RawPeer earlier = RawPeer.plain(address)) {
            earlier.send(RawPeer.frame(Frame.Kind.HELLO.wireId, 1, "test", new byte[] {'b'}));
            assertThat(earlier.receive()).isEqualTo(Frame.Kind.FAILURE.wireId);
        }
    }

    @Test
    void when_a_node_of_an_earlier_build_accepts_a_connection_then_it_gets_no_request() throws Exception {
        try (ServerSocket earlier = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            address = "127.0.0.1:" + earlier.getLocalPort();
            CompletableFuture<byte[]> response =
                    start(Net.freeAddress(), "c", null).send("a", "who", new byte[0], Net.PATIENCE);
            try (Socket connection = earlier.accept()) {
                connection.setSoTimeout((int) Net.PATIENCE.toMillis());
                connection.getOutputStream().write(RawPeer.frame(Frame.Kind.HELLO.wireId, 1, "test", new byte[] {'a'}));
                assertThat(connection.getInputStream().readAllBytes()).isEqualTo(RawPeer.hello("test", "c"));
            }
            assertThat(response)
                    .failsWithin(Net.PATIENCE)
                    .withThrowableThat()
                    .withMessageContaining("protocol versions 1 and 2 are incompatible");
        }
    }

    @Test
    void when_a_peer_sends_garbage_then_its_connection_is_closed() throws Exception {
        Random random = new Random(20261123);
        List<byte[]> garbage = new ArrayList<>(List.of(
                lengthOf(Integer.MAX_VALUE),
                lengthOf(Integer.MIN_VALUE),
                lengthOf(-1),
                lengthOf(0),
                lengthOf(Frame.MAX_HELLO_BYTES + 1),
                lengthOf(Frame.MAX_BYTES),
                "GET / HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(java.nio.charset.StandardCharsets.US_ASCII),
                RawPeer.frame(2, 1, "who", new byte[0]),
                RawPeer.frame(4, 0, "", new byte[100]),
                RawPeer.frame(77, 0, "", new byte[0]),
                new byte[] {0, 0, 0, 11, 1, 0, 0, 0, 0, 0, 0, 0, 0, (byte) 0xff, (byte) 0xff},
                new byte[] {0, 0, 0, 1, 1}));
        for (int i = 0; i < 50; i++) {
            byte[] bytes = new byte[4 + random.nextInt(100_000)];
            random.nextBytes(bytes);
            garbage.add(bytes);
        }
        for (byte[] bytes : garbage) {
            try (RawPeer peer = RawPeer.plain(address)) {
                peer.send(bytes);
                assertThat(peer.isRejected())
                        .as(Arrays.toString(Arrays.copyOf(bytes, 16)))
                        .isTrue();
            }
        }

        awaitNoPending();
        assertThat(a.server().connections()).isZero();
        assertThat(result(Net.who(b, "a"))).isEqualTo("a");
    }

    private static byte[] lengthOf(int length) {
        return ByteBuffer.allocate(64).putInt(length).array();
    }

    @Test
    void when_a_peer_sends_garbage_after_the_handshake_then_its_connection_is_closed() throws Exception {
        try (RawPeer peer = RawPeer.plain(address)) {
            peer.send(RawPeer.hello("test", "b"));
            assertThat(peer.receive()).isEqualTo(1);

            peer.send(lengthOf(Integer.MAX_VALUE));

            assertThat(peer.isRejected()).isTrue();
        }
        await().atMost(Net.PATIENCE).until(() -> a.server().connections() == 0);
    }

    @Test
    void when_a_peer_sends_half_a_frame_then_its_connection_times_out() throws Exception {
        try (RawPeer peer = RawPeer.plain(address)) {
            peer.send(Arrays.copyOf(RawPeer.hello("test", "b"), 9));

            assertThat(peer.isRejected()).isTrue();
        }
    }

    @Test
    void when_a_handshake_arrives_byte_by_byte_then_the_timeout_applies_to_all_of_it() throws Exception {
        long started = System.nanoTime();
        try (RawPeer peer = RawPeer.plain(address)) {
            await().atMost(Net.PATIENCE).pollInterval(HANDSHAKE.dividedBy(8)).until(() -> {
                peer.send((byte) 0);
                return a.server().pendingConnections() == 0;
            });
        }
        assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(HANDSHAKE.multipliedBy(4));
    }

    @Test
    void when_tls_handshakes_stay_unfinished_then_members_can_connect_and_the_others_are_closed() throws Exception {
        TestCa ca = new TestCa("group-ca");
        close();
        a = start(address, "a", ca.issue(directory.resolve("a"), new CertificateSpec("a").loopback()));
        b = start(Net.freeAddress(), "b", ca.issue(directory.resolve("b"), new CertificateSpec("b").loopback()));
        byte[] unfinished = ByteBuffer.allocate(40)
                .put((byte) 22)
                .putShort((short) 0x0301)
                .putShort((short) 512)
                .put((byte) 1)
                .array();
        for (RawPeer peer : connect(500)) {
            peer.send(unfinished);
        }

        awaitMember();

        awaitNoPending();
        assertThat(a.server().connections()).isEqualTo(1);
    }

    @Test
    void when_thousands_of_peers_have_connected_then_memory_and_descriptors_have_not_grown() throws Exception {
        UnixOperatingSystemMXBean system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        sendGarbage(500);
        awaitNoPending();
        long descriptors = system.getOpenFileDescriptorCount();
        ByteBufAllocatorMetricProvider buffers = (ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT;
        long direct = buffers.metric().usedDirectMemory();

        sendGarbage(5_000);
        awaitNoPending();

        assertThat(buffers.metric().usedDirectMemory() - direct).isLessThanOrEqualTo(16 * 1024 * 1024);
        await().atMost(Net.PATIENCE).until(() -> system.getOpenFileDescriptorCount() - descriptors < 50);
        assertThat(result(Net.who(b, "a"))).isEqualTo("a");
    }

    private void sendGarbage(int count) throws Exception {
        Random random = new Random(count);
        for (int i = 0; i < count; i++) {
            byte[] bytes = new byte[random.nextInt(2_000)];
            random.nextBytes(bytes);
            try (RawPeer peer = RawPeer.plain(address)) {
                peer.send(bytes);
            }
        }
    }

    @Test
    void when_a_peer_does_not_read_responses_then_its_requests_are_no_longer_read() throws Exception {
        AtomicInteger handled = new AtomicInteger();
        byte[] large = new byte[1024 * 1024];
        a.serveAnyone("large", request -> {
            handled.incrementAndGet();
            return CompletableFuture.completedFuture(large);
        });
        RawPeer peer = RawPeer.plain(address);
        opened.push(peer);
        peer.send(RawPeer.hello("test", "greedy"));
        assertThat(peer.receive()).isEqualTo(1);
        byte[] request = RawPeer.frame(2, 1, "large", new byte[64 * 1024]);

        CompletableFuture<Void> sending = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 2_000; i++) {
                peer.send(request);
            }
        });

        await().atMost(Net.PATIENCE).until(() -> handled.get() > 0);
        await().during(Duration.ofSeconds(1))
                .atMost(Net.PATIENCE)
                .until(() -> !sending.isDone() && handled.get() < 200);
    }
}
