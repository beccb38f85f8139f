package io.heliograph.raft.net;

import io.heliograph.net.HostPort;
import io.heliograph.net.NameLookup;
import io.heliograph.raft.RequestFailedException;
import io.heliograph.raft.TlsFiles;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to the other members of the group and handles theirs. {@link MemberLink} is the sending side,
 * {@link PeerServer} the receiving side.
 *
 * <p>Threads: any. Handlers run on the network's threads and must not block. Every request completes, normally or
 * exceptionally, within its timeout plus the time to connect: at most one second to resolve the host name, one to
 * connect, and two for the handshake.
 */
public final class MemberNetwork implements MemberMessaging {

    private static final Logger LOG = LoggerFactory.getLogger(MemberNetwork.class);

    private final String self;
    private final EventLoopGroup loop =
            new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("raft-links", true), NioIoHandler.newFactory());
    private final Map<String, PeerServer.Service> services = new ConcurrentHashMap<>();
    private volatile Map<String, Instant> accepted = Map.of();
    private final Map<String, MemberLink> links = new ConcurrentHashMap<>();
    private final MemberLink.NetworkContext shared;
    private final PeerServer server;

    private MemberNetwork(String groupName, String self, @Nullable PeerTls tls, NameLookup names) {
        this.self = self;
        RateLimitedLog log = new RateLimitedLog(line -> LOG.warn("{}", line), System::nanoTime);
        this.shared = new MemberLink.NetworkContext(
                groupName, self, loop, NioSocketChannel::new, names, tls, log, this::acceptedSince);
        this.server = new PeerServer(shared, this::addressOf, services);
    }

    /**
     * Opens the network and listens for connections.
     *
     * @param groupName name of the group; peers of another one are rejected
     * @param self id of this node
     * @param listen {@code host:port} to listen on
     * @param members {@code host:port} of every member by id
     * @param tls certificates for mutual TLS; null for plain TCP
     * @throws TlsFilesException if a certificate or key is not usable
     * @throws IOException if listening fails
     * @throws IllegalArgumentException if an address is not {@code host:port}
     */
    public static MemberNetwork open(
            String groupName, String self, String listen, Map<String, String> members, @Nullable TlsFiles tls)
            throws IOException {
        return open(groupName, self, listen, members, tls, InetAddress::getAllByName);
    }

    static MemberNetwork open(
            String groupName,
            String self,
            String listen,
            Map<String, String> members,
            @Nullable TlsFiles tls,
            NameLookup.Resolver names)
            throws IOException {
        HostPort address = HostPort.parse(listen);
        PeerTls peerTls = tls == null ? null : new PeerTls(tls);
        MemberNetwork network = new MemberNetwork(groupName, self, peerTls, new NameLookup(names));
        try {
            network.setMembers(members);
            Map<String, Instant> accepted = new HashMap<>();
            members.keySet().forEach(id -> accepted.put(id, Instant.EPOCH));
            network.accept(accepted);
            network.server.open(address);
            return network;
        } catch (InterruptedException e) {
            network.close();
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while opening " + listen, e);
        } catch (IllegalArgumentException e) {
            network.close();
            throw e;
        } catch (Exception e) { // Netty throws the cause itself, checked or not
            network.close();
            throw new IOException(e.getMessage(), e);
        }
    }

    private @Nullable Instant acceptedSince(String id) {
        return accepted.get(id);
    }

    private @Nullable HostPort addressOf(String id) {
        MemberLink link = links.get(id);
        return link == null ? null : link.address();
    }

    /**
     * Replaces the member list. Closes the links to members that left or moved to another address; their pending
     * requests fail. Other links stay open.
     *
     * @param addressesById {@code host:port} of every member by id, with or without this node
     * @throws IllegalArgumentException if an address is not {@code host:port}; the list is unchanged then
     */
    @Override
    public void setMembers(Map<String, String> addressesById) {
        Map<String, HostPort> wanted = new HashMap<>();
        addressesById.forEach((id, address) -> wanted.put(id, HostPort.parse(address)));
        wanted.remove(self);
        synchronized (links) {
            links.values().removeIf(link -> {
                boolean stays = link.address().equals(wanted.get(link.member()));
                if (!stays) {
                    link.close();
                }
                return !stays;
            });
            wanted.forEach((id, address) -> links.computeIfAbsent(id, added -> new MemberLink(shared, added, address)));
        }
    }

    @Override
    public void accept(Map<String, Instant> certificatesSince) {
        Map<String, Instant> before = accepted;
        accepted = Map.copyOf(certificatesSince);
        synchronized (links) {
            // the machine at the old address may still be connected
            links.replaceAll((id, link) -> {
                if (!certificatesSince
                        .getOrDefault(id, Instant.EPOCH)
                        .isAfter(before.getOrDefault(id, Instant.EPOCH))) {
                    return link;
                }
                link.close();
                return new MemberLink(shared, id, link.address());
            });
        }
    }

    @Override
    public void serve(String subject, Function<byte[], CompletableFuture<byte[]>> handler) {
        services.put(subject, new PeerServer.Service(handler, false));
    }

    @Override
    public void serveAnyone(String subject, Function<byte[], CompletableFuture<byte[]>> handler) {
        services.put(subject, new PeerServer.Service(handler, true));
    }

    @Override
    public void stopServing(String subject) {
        services.remove(subject);
    }

    @Override
    public CompletableFuture<byte[]> send(String member, String subject, byte[] request, Duration timeout) {
        if (member.equals(self)) {
            PeerServer.Service service = services.get(subject);
            return service == null
                    ? CompletableFuture.failedFuture(new RequestFailedException(Frame.NO_HANDLER + subject, null))
                    : service.handler().apply(request);
        }
        MemberLink link = links.get(member);
        return link == null
                ? CompletableFuture.failedFuture(new RequestFailedException("no member has the id " + member, null))
                : link.send(subject, request, timeout);
    }

    PeerServer server() {
        return server;
    }

    /** Closes all connections. The port is free when this returns. */
    @Override
    public void close() {
        server.close();
        links.values().forEach(MemberLink::close);
        shared.names().close();
        loop.shutdownGracefully(0, 2, TimeUnit.SECONDS);
    }
}
