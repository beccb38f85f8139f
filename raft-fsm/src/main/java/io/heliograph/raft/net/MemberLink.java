package io.heliograph.raft.net;

import io.heliograph.kv.ErrorMessages;
import io.heliograph.net.HostPort;
import io.heliograph.net.NameLookup;
import io.heliograph.raft.RequestFailedException;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to one member. Connects when the first request is sent, and again after the connection was lost;
 * resolves the host name each time. Threads: any.
 */
final class MemberLink {

    /** Shared by all links of a {@link MemberNetwork} and its {@link PeerServer}. */
    record NetworkContext(
            String groupName,
            String self,
            EventLoopGroup loop,
            ChannelFactory<? extends Channel> sockets,
            NameLookup names,
            @Nullable PeerTls tls,
            RateLimitedLog log,
            Function<String, @Nullable Instant> certificatesSince) {

        /** Returns an error if the certificate was issued before the peer's machine was replaced, otherwise null. */
        @Nullable
        String ageProblem(String peer, @Nullable X509Certificate certificate) {
            Instant since = certificatesSince.apply(peer);
            Instant from =
                    certificate == null ? null : certificate.getNotBefore().toInstant();
            return since == null || from == null || !from.isBefore(since)
                    ? null
                    : "its certificate is valid from " + from + "; since '" + peer
                            + "' was replaced, it must be valid from " + since + " or later: create a new one";
        }
    }

    private static final Duration RESOLVE_TIMEOUT = Duration.ofSeconds(1);
    private static final int CONNECT_MILLIS = 1000;

    /** Timeout for name lookup, connect and handshake together. */
    private static final long TOTAL_MILLIS =
            RESOLVE_TIMEOUT.toMillis() + CONNECT_MILLIS + Handshake.TIMEOUT_MILLIS + 500;

    /** After a failed handshake, requests fail for this long without a new attempt. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final NetworkContext shared;
    private final String member;
    private final HostPort address;

    /** The connection, perhaps not open yet; null before the first attempt and after a loss. Guarded by this. */
    private @Nullable CompletableFuture<Connection> current;

    /** Guarded by this. */
    private boolean closed;

    /** Number of attempts; each uses the next IP address of the host. Guarded by this. */
    private int attempts;

    /** The last failed handshake. Guarded by this. */
    private @Nullable IOException rejection;

    private long rejectionNanos;

    /** A second connection for large requests; null in the second link itself. */
    private final @Nullable MemberLink large;

    MemberLink(NetworkContext shared, String member, HostPort address) {
        this(shared, member, address, new MemberLink(shared, member, address, null));
    }

    private MemberLink(NetworkContext shared, String member, HostPort address, @Nullable MemberLink large) {
        this.shared = shared;
        this.member = member;
        this.address = address;
        this.large = large;
    }

    String member() {
        return member;
    }

    HostPort address() {
        return address;
    }

    /**
     * Sends a request. Fails with {@link RequestFailedException} without a connection, or if the member responds with
     * an error.
     *
     * @param timeout for the response, once connected; connecting has its own timeouts
     */
    CompletableFuture<byte[]> send(String subject, byte[] request, Duration timeout) {
        if (Frame.isTooLarge(subject, request)) {
            return CompletableFuture.failedFuture(new RequestFailedException(Frame.tooLarge(request), null));
        }
        if (large != null && request.length > MemberMessaging.LARGE_REQUEST_BYTES) {
            return large.send(subject, request, timeout);
        }
        return connection()
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        new RequestFailedException(ErrorMessages.oneLine(failure), failure)))
                .thenCompose(connection -> connection.send(subject, request, timeout));
    }

    private CompletableFuture<Connection> connection() {
        CompletableFuture<Connection> opened;
        int attempt;
        synchronized (this) {
            if (closed) {
                return CompletableFuture.failedFuture(closedException());
            }
            // a failed attempt stays here for a moment, until forget() removes it
            if (current != null && !current.isCompletedExceptionally()) {
                return current;
            }
            if (rejection != null && System.nanoTime() - rejectionNanos < RETRY_NANOS) {
                return CompletableFuture.failedFuture(rejection);
            }
            opened = new CompletableFuture<>();
            current = opened;
            attempt = attempts++;
        }
        connect(opened, attempt);
        return opened;
    }

    private IOException closedException() {
        return new IOException("the link to " + member + " at " + address + " was closed");
    }

    private void connect(CompletableFuture<Connection> opened, int attempt) {
        opened.orTimeout(TOTAL_MILLIS, TimeUnit.MILLISECONDS).whenComplete((connection, failure) -> {
            if (failure != null) {
                forget(opened);
            }
        });
        shared.names().resolve(address.host(), RESOLVE_TIMEOUT).whenComplete((found, failure) -> {
            if (failure != null) {
                opened.completeExceptionally(failure);
                return;
            }
            try {
                connect(opened, found.get(Math.floorMod(attempt, found.size())));
            } catch (RuntimeException e) { // from Netty, out of file descriptors or shut down
                opened.completeExceptionally(e);
            }
        });
    }

    private void connect(CompletableFuture<Connection> opened, InetAddress host) {
        ChannelFuture connecting = new Bootstrap()
                .group(shared.loop())
                .channelFactory(shared.sockets())
                // messages are rare and small: a pool would only take memory
                .option(ChannelOption.ALLOCATOR, UnpooledByteBufAllocator.DEFAULT)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .handler(initializer(opened))
                .connect(new InetSocketAddress(host, address.port()));
        connecting.addListener(connected -> {
            if (!connected.isSuccess()) {
                opened.completeExceptionally(connected.cause());
            }
        });
        Channel channel = connecting.channel();
        channel.closeFuture().addListener(done -> forget(opened));
        opened.whenComplete((connection, failure) -> {
            if (failure != null && channel.isRegistered()) {
                channel.close();
            }
        });
    }

    private ChannelInitializer<SocketChannel> initializer(CompletableFuture<Connection> opened) {
        return new ChannelInitializer<>() {
            @Override
            protected void initChannel(SocketChannel channel) {
                PeerTls tls = shared.tls();
                if (tls != null) {
                    channel.pipeline().addLast(tls.connecting(channel.alloc(), address));
                }
                channel.pipeline().addLast(new Frame.Codec());
                channel.pipeline()
                        .addLast(new Handshake(shared.groupName(), shared.self(), new HandshakeCallbacks(opened)));
            }
        };
    }

    private final class HandshakeCallbacks implements Handshake.Callbacks {

        private final CompletableFuture<Connection> opened;

        HandshakeCallbacks(CompletableFuture<Connection> opened) {
            this.opened = opened;
        }

        @Override
        public boolean isConnecting() {
            return true;
        }

        @Override
        public @Nullable String rejectionReason(String peer, Channel channel) {
            return peer.equals(member)
                    ? shared.ageProblem(
                            peer, PeerTls.certificate(channel.pipeline().get(SslHandler.class)))
                    : "it is node '" + peer + "', not '" + member + "'";
        }

        @Override
        public void completed(String peer, ChannelHandlerContext context) {
            Connection connection = new Connection(context.channel());
            context.pipeline().replace(context.handler(), "responses", connection);
            if (!opened.complete(connection)) {
                context.close();
            }
        }

        @Override
        public void failed(String peer, Channel channel, Throwable reason) {
            String message = PeerErrors.message(reason);
            IOException failure = new IOException(member + " at " + address + ": " + message, reason);
            // a peer that shuts down is not an error, and may restart immediately
            if (!(reason instanceof EOFException) && !PeerErrors.isConnectionLoss(reason)) {
                synchronized (MemberLink.this) {
                    rejection = failure;
                    rejectionNanos = System.nanoTime();
                }
                shared.log()
                        .warn(true, member, "No connection to member " + member + " at " + address + ": " + message);
            }
            opened.completeExceptionally(failure);
        }
    }

    @SuppressWarnings("ReferenceEquality") // the same attempt
    private synchronized void forget(CompletableFuture<Connection> lost) {
        if (current == lost) {
            current = null;
        }
    }

    /** Closes the connection, even while it is being opened. Later requests fail. */
    void close() {
        CompletableFuture<Connection> last;
        synchronized (this) {
            closed = true;
            last = current;
        }
        if (large != null) {
            large.close();
        }
        if (last != null) {
            last.completeExceptionally(closedException());
            last.thenAccept(Connection::close);
        }
    }

    /**
     * An open connection: sends requests and matches responses by id. If a request times out and nothing at all was
     * received meanwhile, resets the connection, so that the next request opens a new one instead of waiting for TCP to
     * time out.
     */
    private static final class Connection extends SimpleChannelInboundHandler<Frame> {

        private final Channel channel;
        private final AtomicLong nextId = new AtomicLong(1);
        private final Map<Long, CompletableFuture<byte[]>> pending = new ConcurrentHashMap<>();
        private volatile long receivedNanos = System.nanoTime();

        Connection(Channel channel) {
            this.channel = channel;
        }

        CompletableFuture<byte[]> send(String subject, byte[] request, Duration timeout) {
            long id = nextId.getAndIncrement();
            CompletableFuture<byte[]> response = new CompletableFuture<>();
            pending.put(id, response);
            long sentNanos = System.nanoTime();
            channel.writeAndFlush(new Frame(Frame.Kind.REQUEST, id, subject, request))
                    .addListener(written -> {
                        if (!written.isSuccess()) {
                            fail(id, written.cause());
                        }
                    });
            ScheduledFuture<?> timer = channel.eventLoop()
                    .schedule(() -> timedOut(id, sentNanos, timeout), timeout.toMillis(), TimeUnit.MILLISECONDS);
            response.whenComplete((received, failure) -> timer.cancel(false));
            if (!channel.isActive()) {
                fail(id, new IOException("the connection is closed"));
            }
            return response;
        }

        void close() {
            channel.close();
        }

        private void timedOut(long id, long sentNanos, Duration timeout) {
            boolean silent = receivedNanos - sentNanos < 0;
            if (fail(id, new TimeoutException("no response within " + timeout.toMillis() + " ms")) && silent) {
                // a reset, because the kernel would keep retransmitting the request after its caller has timed out
                channel.config().setOption(ChannelOption.SO_LINGER, 0);
                channel.close();
            }
        }

        private boolean fail(long id, Throwable cause) {
            CompletableFuture<byte[]> response = pending.remove(id);
            return response != null && response.completeExceptionally(cause);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, Frame frame) {
            receivedNanos = System.nanoTime();
            CompletableFuture<byte[]> response = pending.remove(frame.id);
            if (response == null) {
                return;
            }
            if (frame.kind == Frame.Kind.REPLY) {
                response.complete(frame.payload);
            } else {
                String message = frame.payloadText();
                response.completeExceptionally(
                        new RequestFailedException("the peer returned an error: " + message, null));
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            pending.keySet().forEach(id -> fail(id, new IOException("the connection was closed")));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }
    }
}
