package io.heliograph.raft.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.net.HostPort;
import io.heliograph.net.NameLookup;
import io.netty.channel.ChannelException;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.DataInputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MemberLinkTest {

    private final MultiThreadIoEventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final NameLookup names = new NameLookup(InetAddress::getAllByName);
    private final AtomicBoolean outOfDescriptors = new AtomicBoolean();
    private MemberNetwork b;
    private MemberLink.NetworkContext shared;
    private MemberLink link;

    @BeforeEach
    void open() throws Exception {
        String address = Net.freeAddress();
        b = Net.open("b", address, Map.of());
        shared = new MemberLink.NetworkContext(
                "test",
                "a",
                loops,
                () -> {
                    if (outOfDescriptors.get()) {
                        throw new ChannelException("Too many open files");
                    }
                    return new NioSocketChannel();
                },
                names,
                null,
                new RateLimitedLog(line -> {}, System::nanoTime),
                id -> null);
        link = new MemberLink(shared, "b", HostPort.parse(address));
    }

    @AfterEach
    void close() {
        link.close();
        b.close();
        names.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private byte[] send() throws Exception {
        CompletableFuture<byte[]> response = link.send("who", new byte[0], Net.TIMEOUT);
        return response.get(Net.PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Test
    void when_no_socket_can_be_opened_then_requests_fail_at_once_until_one_can() throws Exception {
        outOfDescriptors.set(true);
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(this::send).hasStackTraceContaining("Too many open files");
        }

        outOfDescriptors.set(false);

        assertThat(send()).containsExactly('b');
    }

    /** After an orderly close, the kernel would deliver the request when the partition ends. */
    @Test
    void when_a_member_falls_silent_then_its_connection_is_reset() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            MemberLink toSilent = new MemberLink(shared, "b", new HostPort("127.0.0.1", silent.getLocalPort()));
            CompletableFuture<byte[]> response = toSilent.send("who", new byte[0], Duration.ofMillis(200));
            try (Socket accepted = silent.accept()) {
                accepted.setSoTimeout((int) Net.PATIENCE.toMillis());
                DataInputStream in = new DataInputStream(accepted.getInputStream());
                byte[] hello = in.readNBytes(in.readInt());
                hello[hello.length - 1] = 'b';
                accepted.getOutputStream()
                        .write(ByteBuffer.allocate(Integer.BYTES + hello.length)
                                .putInt(hello.length)
                                .put(hello)
                                .array());

                assertThatThrownBy(in::readAllBytes).isInstanceOf(SocketException.class);
                assertThatThrownBy(response::join).hasCauseInstanceOf(TimeoutException.class);
            } finally {
                toSilent.close();
            }
        }
    }

    @Tag("ci")
    @Test
    void when_the_event_loops_have_stopped_then_a_request_fails() throws Exception {
        loops.shutdownGracefully(0, 0, TimeUnit.SECONDS).await(Net.PATIENCE.toMillis());

        assertThatThrownBy(this::send).isInstanceOf(java.util.concurrent.ExecutionException.class);
    }
}
