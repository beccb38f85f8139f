package io.heliograph.failover.db.client;

import io.heliograph.net.HostPort;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a database server, whose queries run in the order in which they are sent. Whatever the server sends
 * costs a bounded amount of memory.
 *
 * <p>Threads: those of Netty; {@link #query} any.
 */
abstract class SqlConnection extends SimpleChannelInboundHandler<ByteBuf> {

    /** Longest message that a server may send. */
    static final int MAX_MESSAGE = 1 << 18;

    /** Bytes of one response, or of the login. */
    private static final int MAX_RESPONSE = 1 << 20;
    /** Bytes charged for each message and each field, because an empty one also takes memory. */
    private static final int OVERHEAD = 64;

    /** Completes when MySQL or MariaDB has sent its handshake. */
    final CompletableFuture<Void> greeted = new CompletableFuture<>();

    /** Completes after the login. */
    final CompletableFuture<SqlConnection> loggedIn = new CompletableFuture<>();

    /** Completes if the server ends the connection. */
    final CompletableFuture<Void> lost = new CompletableFuture<>();

    /**
     * {@link System#nanoTime} at which the server last reported no replication source; null if it has one, or was not
     * queried.
     */
    volatile @Nullable Long noSourceNanos;

    /** The statement with which the replication sources were last queried; null before the first time. */
    volatile @Nullable String sourcesQuery;

    /** The query for a replica's heartbeats; null if none is needed, or the server has denied it. */
    volatile @Nullable String heartbeatQuery;

    /**
     * The last list of variables, which rarely changes, and what was parsed from it; null before the first. Confined to
     * Netty's thread.
     */
    Map.@Nullable Entry<String, Map<String, String>> variables;

    /** The version in the handshake of MySQL or MariaDB; empty before it, and for PostgreSQL. */
    volatile String version = "";

    /** Whether that handshake has offered no TLS. */
    volatile boolean lacksTls;

    final DatabaseLogin login;
    private final HostPort server;
    private final boolean isLoopback;
    private volatile boolean hasTls;
    private @Nullable ChannelHandlerContext context;

    /** The queries that await their responses, oldest first. */
    private final Queue<CompletableFuture<List<Map<String, String>>>> results = new ArrayDeque<>();

    // the response in progress
    final List<String> columns = new ArrayList<>();
    private final List<Map<String, String>> rows = new ArrayList<>();
    private int received;
    private int maxResponse = MAX_RESPONSE;

    private boolean isFlushDue;

    SqlConnection(HostPort server, boolean isLoopback, DatabaseLogin login) {
        this.server = server;
        this.isLoopback = isLoopback;
        this.login = login;
    }

    /**
     * Sends a query, without waiting for the responses to earlier ones. It runs even if one of those fails.
     *
     * @return the rows, as maps from column name to value without SQL NULLs; fails with a {@link ServerError}, or with
     *     an {@link IOException} after which the connection is closed
     */
    CompletableFuture<List<Map<String, String>>> query(String sql) {
        return request(connected -> sendQuery(connected, sql));
    }

    /** As {@link #query}, for any command. {@code send} runs on Netty's thread, and need not flush. */
    CompletableFuture<List<Map<String, String>>> request(Consumer<ChannelHandlerContext> send) {
        CompletableFuture<List<Map<String, String>>> future = new CompletableFuture<>();
        ChannelHandlerContext connected = context;
        if (connected == null) {
            return CompletableFuture.failedFuture(new IOException("not connected"));
        }
        connected.executor().execute(() -> {
            if (!connected.channel().isActive()) {
                future.completeExceptionally(new IOException("the connection is closed"));
                return;
            }
            results.add(future);
            send.accept(connected);
            if (!isFlushDue) {
                // queries that are sent together share one system call
                isFlushDue = true;
                connected.executor().execute(() -> {
                    isFlushDue = false;
                    connected.flush();
                });
            }
        });
        return future;
    }

    /** Need not flush. */
    abstract void sendQuery(ChannelHandlerContext connected, String sql);

    /** Tells the server that the session ends, and flushes. */
    abstract void sendQuit(ChannelHandlerContext connected);

    abstract void received(ChannelHandlerContext connected, ByteBuf message) throws ServerError, IOException;

    /** The event loop of a connection that has logged in. */
    ScheduledExecutorService loop() {
        return Objects.requireNonNull(context).executor();
    }

    LastLogins.Transport transport() {
        return hasTls
                ? LastLogins.Transport.TLS
                : isLoopback ? LastLogins.Transport.LOOPBACK : LastLogins.Transport.CLEAR;
    }

    boolean isOpen() {
        ChannelHandlerContext connected = context;
        return connected != null && connected.channel().isActive();
    }

    /**
     * Fails the pending queries, and never waits for the server. An idle session first announces its end, because the
     * server would otherwise log it as aborted. Any thread may call this.
     */
    void close() {
        lost.cancel(false);
        ChannelHandlerContext connected = context;
        if (connected == null) {
            return;
        }
        if (connected.executor().inEventLoop()) {
            quitAndClose(connected);
            return;
        }
        try {
            connected.executor().execute(() -> quitAndClose(connected));
        } catch (RejectedExecutionException e) {
            // the event loop has closed all its connections
        }
    }

    private void quitAndClose(ChannelHandlerContext connected) {
        // the flush would also send a pending statement, which the caller no longer wants
        if (isOpen() && !awaitsResponse()) {
            sendQuit(connected);
        }
        connected.close();
    }

    // ---- for the protocols

    void addRow(Map<String, String> row) throws ServerError {
        count(row.size() * OVERHEAD);
        rows.add(row);
    }

    private void count(int bytes) throws ServerError {
        received += bytes;
        if (received > maxResponse) {
            throw new ServerError("the response is too large");
        }
    }

    /** Replaces the limit for one response, and forgets what has been received. Only for Netty's thread. */
    void allow(int bytes) {
        maxResponse = bytes;
        received = 0;
    }

    boolean awaitsResponse() {
        return !results.isEmpty();
    }

    void completeQuery(@Nullable Throwable error) {
        CompletableFuture<List<Map<String, String>>> ended = results.poll();
        if (ended == null) {
            return;
        }
        List<Map<String, String>> all = List.copyOf(rows);
        columns.clear();
        rows.clear();
        received = 0;
        if (error != null) {
            ended.completeExceptionally(error);
        } else {
            ended.complete(all);
        }
    }

    /**
     * Why the login must not continue with a server that offers no TLS; null if it may.
     *
     * @param section of the configuration, such as {@code topology.mysql}
     */
    @Nullable
    ServerError refusalOfClearText(String section) {
        if (login.has(DatabaseTls.Mode.VERIFIED)) {
            return new ServerError("the server does not offer TLS, which " + section + ".ca requires");
        }
        return login.has(DatabaseTls.Mode.REQUIRED) && !isLoopback
                ? new ServerError("the server does not offer TLS: give it a certificate, or set " + section
                        + ".tls to optional on a trusted network")
                : null;
    }

    /** Starts TLS, before anything secret is sent. */
    void startTls(ChannelHandlerContext connected, DatabaseTls tls) {
        hasTls = true;
        SSLEngine engine = tls.context().createSSLEngine(server.host(), server.port());
        engine.setUseClientMode(true);
        if (tls.mode() == DatabaseTls.Mode.VERIFIED) {
            SSLParameters parameters = engine.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            engine.setSSLParameters(parameters);
        }
        connected.pipeline().addFirst(new SslHandler(engine));
    }

    static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static String readText(ByteBuf message, int length) {
        return message.readCharSequence(length, StandardCharsets.UTF_8).toString();
    }

    static String readRest(ByteBuf message) {
        return readText(message, message.readableBytes());
    }

    static String readZeroTerminated(ByteBuf message) {
        String text = readText(message, message.bytesBefore((byte) 0));
        message.skipBytes(1);
        return text;
    }

    static byte[] digest(String algorithm, byte[]... parts) {
        return compute(() -> {
            MessageDigest digest = MessageDigest.getInstance(algorithm);
            for (byte[] part : parts) {
                digest.update(part);
            }
            return digest.digest();
        });
    }

    /** Masks the bytes in place, repeating a mask that is shorter. */
    static byte[] xor(byte[] bytes, byte[] mask) {
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] ^= mask[i % mask.length];
        }
        return bytes;
    }

    /** For algorithms that every JVM has. */
    static byte[] compute(Callable<byte[]> computation) {
        try {
            return computation.call();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    // ---- Netty

    @Override
    public void channelActive(ChannelHandlerContext connected) throws Exception {
        context = connected;
        super.channelActive(connected);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext connected, ByteBuf message) throws Exception {
        count(OVERHEAD + message.readableBytes());
        received(connected, message);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext connected, Throwable cause) {
        if (cause.getCause() instanceof SSLException tls) {
            fail(new ServerError(ServerError.TLS_FAILED, "TLS: " + tls.getMessage()));
        } else if (cause instanceof SocketException) {
            failAsLost(cause); // a reset
        } else if (cause instanceof IOException || cause instanceof ServerError) {
            fail(cause);
        } else {
            // the peer is up, but does not speak the protocol
            fail(new ServerError(ServerError.describeInvalid(cause)));
        }
        connected.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext connected) {
        failAsLost(new IOException("the server closed the connection"));
    }

    /** The owner of a failed query closes the connection, after which its loss would no longer be reported. */
    private void failAsLost(Throwable cause) {
        lost.complete(null);
        fail(cause);
    }

    private void fail(Throwable cause) {
        loggedIn.completeExceptionally(cause);
        while (awaitsResponse()) {
            completeQuery(cause);
        }
    }
}
