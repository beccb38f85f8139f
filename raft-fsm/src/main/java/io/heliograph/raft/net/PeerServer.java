package io.heliograph.raft.net;

import io.heliograph.net.HostPort;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.EOFException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Accepts connections from peers and passes their requests to handlers.
 *
 * <p>Until its {@link Handshake} is complete, a connection is one of the {@link PendingConnections}, which are limited
 * in number, time and memory, because anyone who can reach the port can open them. Afterwards it is one of the {@link
 * InboundConnections}, and a {@link RequestHandler} serves it.
 */
final class PeerServer {

    static final int MAX_PENDING = 256;

    /**
     * Handler for the requests with one subject.
     *
     * @param forAnyone whether it also serves peers that are not accepted
     */
    record Service(Function<byte[], CompletableFuture<byte[]>> handler, boolean forAnyone) {}

    private final MemberLink.NetworkContext shared;
    private final Function<String, @Nullable HostPort> members;
    private final Map<String, Service> services;
    private final PendingConnections pending = new PendingConnections(MAX_PENDING, new Random());
    private final InboundConnections connections;
    /** Separate from the links' event loop, because unauthenticated peers can keep it busy. */
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("raft-inbound", true), NioIoHandler.newFactory());

    private @Nullable Channel listening;

    /**
     * @param members address of a member by id, null for other ids
     * @param services by subject
     */
    PeerServer(
            MemberLink.NetworkContext shared,
            Function<String, @Nullable HostPort> members,
            Map<String, Service> services) {
        this.shared = shared;
        this.members = members;
        this.services = services;
        this.connections = new InboundConnections(this::isMember);
    }

    private boolean isMember(String id) {
        return members.apply(id) != null;
    }

    /**
     * Starts listening.
     *
     * @throws Exception if that fails; Netty throws the cause itself, checked or not
     */
    @SuppressWarnings("java:S112")
    void open(HostPort address) throws Exception {
        listening = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.ALLOCATOR, UnpooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, new AdaptiveRecvByteBufAllocator(64, 2048, 64 * 1024))
                .childHandler(initializer())
                .bind(new InetSocketAddress(address.host(), address.port()))
                .sync()
                .channel();
    }

    private ChannelInitializer<SocketChannel> initializer() {
        return new ChannelInitializer<>() {
            @Override
            protected void initChannel(SocketChannel channel) {
                Channel dropped = pending.add(channel);
                if (dropped != null) {
                    logRejection("a connection", "", dropped, "too many connections before the handshake");
                    dropped.close();
                }
                channel.closeFuture().addListener(closed -> pending.remove(channel));
                PeerTls tls = shared.tls();
                if (tls != null) {
                    channel.pipeline().addLast(new OptionalTlsHandler(tls));
                }
                channel.pipeline().addLast(new Frame.Codec());
                channel.pipeline().addLast(new Handshake(shared.groupName(), shared.self(), new HandshakeCallbacks()));
            }
        };
    }

    /** Accepts a peer without TLS up to the handshake, so that it can be told the reason for its rejection. */
    private static final class OptionalTlsHandler extends OptionalSslHandler {

        private final PeerTls tls;

        OptionalTlsHandler(PeerTls tls) {
            super(tls.acceptingContext());
            this.tls = tls;
        }

        @Override
        protected SslHandler newSslHandler(ChannelHandlerContext context, SslContext unused) {
            return tls.accepting(context.alloc());
        }

        @Override
        protected @Nullable ChannelHandler newNonSslHandler(ChannelHandlerContext context) {
            return null;
        }
    }

    private final class HandshakeCallbacks implements Handshake.Callbacks {

        @Override
        public boolean isConnecting() {
            return false;
        }

        @Override
        public @Nullable String rejectionReason(String peer, Channel channel) {
            if (peer.equals(shared.self())) {
                return "it uses the id '" + peer + "' of this node";
            }
            return shared.tls() == null ? null : certificateProblem(peer, channel);
        }

        /** For ids without a known address, such as a node that is about to join, a trusted CA is enough here. */
        private @Nullable String certificateProblem(String peer, Channel channel) {
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            if (tls == null) {
                return "it does not use TLS, which this node requires; set raft.tls on that node";
            }
            X509Certificate certificate = PeerTls.certificate(tls);
            if (certificate == null) {
                return "it sent no certificate";
            }
            return members.apply(peer) == null ? null : nameProblem(peer, new CertificateNames(certificate));
        }

        @Override
        public void completed(String peer, ChannelHandlerContext context) {
            Channel channel = context.channel();
            pending.remove(channel);
            connections.add(peer, channel).forEach(Channel::close);
            channel.closeFuture().addListener(closed -> connections.remove(peer, channel));
            X509Certificate certificate = PeerTls.certificate(context.pipeline().get(SslHandler.class));
            context.pipeline().replace(context.handler(), "requests", new RequestHandler(peer, certificate));
        }

        @Override
        public void failed(String peer, Channel channel, Throwable reason) {
            // port scans and load balancer checks connect and close
            if (!(reason instanceof EOFException) && !PeerErrors.isConnectionLoss(reason)) {
                logRejection("a connection", peer, channel, PeerErrors.message(reason));
            }
        }
    }

    /** A certificate must name the host or the id of the node that uses it. */
    private @Nullable String nameProblem(String peer, CertificateNames names) {
        HostPort address = members.apply(peer);
        if (names.matchesNode(peer) || (address != null && names.matchesHost(address.host()))) {
            return null;
        }
        return "it uses the id '" + peer + "', but its certificate names neither that id nor "
                + (address == null ? "its host" : address.host()) + ", only " + names;
    }

    private void logRejection(String rejected, String peer, Channel channel, String reason) {
        String from = channel.remoteAddress() instanceof InetSocketAddress remote
                ? remote.getAddress().getHostAddress()
                : String.valueOf(channel.remoteAddress());
        boolean member = isMember(peer);
        shared.log()
                .warn(
                        member,
                        (member ? peer + " " : "") + rejected + from,
                        "Rejected " + rejected + " from " + from + (peer.isEmpty() ? "" : ", node '" + peer + "'")
                                + ": " + reason);
    }

    int pendingConnections() {
        return pending.size();
    }

    int connections() {
        return connections.size();
    }

    /** Stops listening. The port is free when this returns. */
    void close() {
        if (listening != null) {
            listening.close().awaitUninterruptibly();
        }
        // Java releases the port only after the event loop has processed the channel's closure
        loop.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
    }

    /**
     * Connections before the handshake. Above the limit, drops a connection of the IP address that has most of them, so
     * that a flood displaces itself and not a member. Picks it at random: if the oldest were dropped, a member behind
     * the same address as a flood could never finish its handshake. Threads: any.
     */
    static final class PendingConnections {

        private final int limit;
        private final RandomGenerator random;
        private final Map<InetAddress, List<Channel>> byAddress = new HashMap<>();
        private int size;

        PendingConnections(int limit, RandomGenerator random) {
            this.limit = limit;
            this.random = random;
        }

        /** Adds a connection. Returns the one to close for it, or null. */
        synchronized @Nullable Channel add(Channel channel) {
            Channel dropped = size < limit ? null : pickFromLargest();
            if (dropped != null) {
                remove(dropped);
            }
            byAddress
                    .computeIfAbsent(addressOf(channel), address -> new ArrayList<>())
                    .add(channel);
            size++;
            return dropped;
        }

        synchronized void remove(Channel channel) {
            InetAddress address = addressOf(channel);
            List<Channel> channels = byAddress.get(address);
            if (channels != null && channels.remove(channel)) {
                size--;
                if (channels.isEmpty()) {
                    byAddress.remove(address);
                }
            }
        }

        private @Nullable Channel pickFromLargest() {
            List<Channel> largest = List.of();
            for (List<Channel> channels : byAddress.values()) {
                if (channels.size() > largest.size()) {
                    largest = channels;
                }
            }
            return largest.isEmpty() ? null : largest.get(random.nextInt(largest.size()));
        }

        synchronized int size() {
            return size;
        }

        private static InetAddress addressOf(Channel channel) {
            return channel.remoteAddress() instanceof InetSocketAddress remote && remote.getAddress() != null
                    ? remote.getAddress()
                    : InetAddress.getLoopbackAddress();
        }
    }

    /**
     * Connections after the handshake, by the peer's id. A peer needs one; further ones are kept up to a limit, then
     * the oldest is closed, because its other end is probably gone. The number of peers that are not members is
     * limited, too. Threads: any.
     */
    static final class InboundConnections {

        static final int MAX_PER_PEER = 4;
        static final int MAX_NON_MEMBERS = 16;

        private final Predicate<String> isMember;
        private final Map<String, List<Channel>> byId = new LinkedHashMap<>();

        InboundConnections(Predicate<String> isMember) {
            this.isMember = isMember;
        }

        /** Adds a connection. Returns those to close for it. */
        synchronized List<Channel> add(String id, Channel channel) {
            List<Channel> dropped = new ArrayList<>();
            List<Channel> own = byId.remove(id);
            if (own == null) {
                own = new ArrayList<>();
            }
            if (own.size() >= MAX_PER_PEER) {
                dropped.add(own.remove(0));
            }
            own.add(channel);
            byId.put(id, own);
            long nonMembers = byId.keySet().stream().filter(isMember.negate()).count();
            Iterator<Map.Entry<String, List<Channel>>> oldestFirst =
                    byId.entrySet().iterator();
            while (nonMembers > MAX_NON_MEMBERS && oldestFirst.hasNext()) {
                Map.Entry<String, List<Channel>> peer = oldestFirst.next();
                if (!isMember.test(peer.getKey())) {
                    dropped.addAll(peer.getValue());
                    oldestFirst.remove();
                    nonMembers--;
                }
            }
            return dropped;
        }

        synchronized void remove(String id, Channel channel) {
            List<Channel> own = byId.get(id);
            if (own != null && own.remove(channel) && own.isEmpty()) {
                byId.remove(id);
            }
        }

        synchronized int size() {
            return byId.values().stream().mapToInt(List::size).sum();
        }
    }

    /** Serves the requests of one connection. Stops reading while the peer does not read the responses. */
    private final class RequestHandler extends SimpleChannelInboundHandler<Frame> {

        private static final int MAX_RUNNING = 1024;

        /** Total size of running requests; leaves room for several of the largest. */
        private static final long MAX_RUNNING_BYTES = 4L * Frame.MAX_BYTES;

        private final String peer;
        private final @Nullable X509Certificate certificate;
        private final @Nullable CertificateNames names;
        private final AtomicInteger running = new AtomicInteger();
        private final AtomicLong runningBytes = new AtomicLong();

        /** @param certificate null without TLS */
        RequestHandler(String peer, @Nullable X509Certificate certificate) {
            this.peer = peer;
            this.certificate = certificate;
            this.names = certificate == null ? null : new CertificateNames(certificate);
        }

        /** Why the certificate is not valid for a member, or null. The members can change after the handshake. */
        private @Nullable String certificateProblem() {
            String problem = shared.ageProblem(peer, certificate);
            return problem != null || names == null ? problem : nameProblem(peer, names);
        }

        private void reject(ChannelHandlerContext context, Frame request, String reason, boolean close) {
            logRejection("a request", peer, context.channel(), reason);
            ChannelFuture written = context.writeAndFlush(Frame.failure(request.id, reason));
            if (close) {
                written.addListener(ChannelFutureListener.CLOSE);
            }
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, Frame frame) {
            if (frame.kind != Frame.Kind.REQUEST) {
                context.close();
                return;
            }
            Service service = services.get(frame.subject);
            if (service == null) {
                context.writeAndFlush(Frame.failure(frame.id, Frame.NO_HANDLER + frame.subject));
                return;
            }
            if (!service.forAnyone && shared.certificatesSince().apply(peer) == null) {
                reject(context, frame, MemberMessaging.notAMember(peer), false);
                return;
            }
            String problem = service.forAnyone ? null : certificateProblem();
            if (problem != null) {
                // the next connection can have a renewed certificate
                reject(context, frame, problem, true);
                return;
            }
            int size = frame.payload.length;
            int requests = running.incrementAndGet();
            long bytes = runningBytes.addAndGet(size);
            if (requests > MAX_RUNNING || bytes > MAX_RUNNING_BYTES) {
                finished(size);
                context.writeAndFlush(Frame.failure(frame.id, "too many requests at once"));
                return;
            }
            handle(service.handler, frame).whenComplete((response, error) -> {
                finished(size);
                if (error != null) {
                    context.writeAndFlush(Frame.failure(frame.id, String.valueOf(error.getMessage())));
                } else if (Frame.isTooLarge("", response)) {
                    context.writeAndFlush(Frame.failure(frame.id, Frame.tooLarge(response)));
                } else {
                    context.writeAndFlush(new Frame(Frame.Kind.REPLY, frame.id, "", response));
                }
            });
        }

        private void finished(int size) {
            running.decrementAndGet();
            runningBytes.addAndGet(-size);
        }

        private static CompletableFuture<byte[]> handle(
                Function<byte[], CompletableFuture<byte[]>> handler, Frame frame) {
            try {
                return handler.apply(frame.payload);
            } catch (RuntimeException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            context.channel().config().setAutoRead(context.channel().isWritable());
            context.fireChannelWritabilityChanged();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }
    }
}
