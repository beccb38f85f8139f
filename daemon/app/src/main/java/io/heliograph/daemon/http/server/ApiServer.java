package io.heliograph.daemon.http.server;

import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.config.Configuration;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP server: a Jetty server with limits for connections, headers, bodies and time. Handlers may block. */
public final class ApiServer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ApiServer.class);
    private static final int MAX_THREADS = 64;
    private static final int MAX_HEADER_BYTES = 16 * 1024;
    private static final int MAX_CONNECTIONS = 1_024;
    /** Idle timeout of connections without a pending request. */
    private static final long IDLE_MILLIS = 30_000;
    /** Idle timeout while {@link #MAX_CONNECTIONS} are open. */
    private static final long IDLE_MILLIS_WHEN_FULL = 2_000;

    /** A client whose connection does not fit into the queue repeats its attempt only after a second. */
    private static final int BACKLOG = MAX_CONNECTIONS;

    private static final long GRACE_MILLIS = 300;
    private static final long POLL_MILLIS = 10;

    /**
     * Timeouts for clients.
     *
     * @param head to send the head of a request, from its first byte to the last
     * @param body to send the body
     * @param largeResponse to wait until a large response is built
     */
    record Timeouts(Duration head, Duration body, Duration largeResponse) {
        static final Timeouts DEFAULT =
                new Timeouts(Duration.ofSeconds(30), BodyReader.DEFAULT_TIMEOUT, Duration.ofSeconds(5));
    }

    private final Server server;
    private final ServerConnector connector;
    private final RequestDispatcher dispatcher;
    private volatile Runnable onDrain = () -> {};

    private ApiServer(Server server, ServerConnector connector, RequestDispatcher dispatcher) {
        this.server = server;
        this.connector = connector;
        this.dispatcher = dispatcher;
    }

    /**
     * Listens on {@code http.listen}. Every response is 503 until {@link #serve}.
     *
     * @throws IOException when the address or the certificate cannot be used; the message is one line
     */
    public static ApiServer open(Configuration.Http settings, Authenticator authenticator) throws IOException {
        return open(settings, authenticator, Timeouts.DEFAULT);
    }

    static ApiServer open(Configuration.Http settings, Authenticator authenticator, Timeouts timeouts)
            throws IOException {
        QueuedThreadPool threads = new QueuedThreadPool(MAX_THREADS, 4);
        threads.setName("http");
        threads.setDaemon(true);
        // After a malformed request, Jetty 12.1 can still read into a buffer that another of its threads has released.
        // A pool would give that buffer to the next connection, whose request would then be corrupted.
        Server server = new Server(threads, null, ByteBufferPool.NON_POOLING);
        ServerConnector connector = connector(server, settings);
        LargeResponseLimiter largeResponses = new LargeResponseLimiter(timeouts.largeResponse());
        SlowClientMonitor slowClients = new SlowClientMonitor(
                connector.getScheduler(),
                timeouts.head(),
                MAX_CONNECTIONS * 3 / 4,
                largeResponses::hasRejectedRecently);
        connector.addBean(slowClients);
        ArrivalTimes arrivals = new ArrivalTimes(System::nanoTime, threads);
        RequestDispatcher dispatcher = new RequestDispatcher(
                new RequestAuthorizer(authenticator, settings),
                new BodyReader(timeouts.body()),
                largeResponses,
                slowClients,
                arrivals);
        server.setHandler(dispatcher);
        server.setErrorHandler(new RequestDispatcher.JettyErrorHandler());
        try {
            server.start();
        } catch (Exception e) {
            stop(server);
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException("cannot listen on http.listen " + settings.listen() + ": " + cause.getMessage(), e);
        }
        tick(arrivals, connector);
        return new ApiServer(server, connector, dispatcher);
    }

    private static void tick(ArrivalTimes arrivals, ServerConnector connector) {
        if (connector.isRunning()) {
            arrivals.tick();
            connector.getScheduler().schedule(() -> tick(arrivals, connector), ArrivalTimes.TICK);
        }
    }

    private static ServerConnector connector(Server server, Configuration.Http settings) throws IOException {
        HttpConfiguration http = new HttpConfiguration();
        http.setSendServerVersion(false);
        // direct buffers are too expensive without a pool
        http.setUseInputDirectByteBuffers(false);
        http.setUseOutputDirectByteBuffers(false);
        http.setUriCompliance(OrchestratorRequests.COMPLIANCE);
        http.setRequestHeaderSize(MAX_HEADER_BYTES);
        Configuration.HttpTls tls = settings.tls();
        ServerConnector connector = tls == null
                ? new ServerConnector(server, 1, 1, new HttpConnectionFactory(http))
                : HttpsConnector.connector(server, tls, http);
        HostPort address = HostPort.parse(settings.listen());
        connector.setHost(address.host());
        connector.setPort(address.port());
        connector.setIdleTimeout(IDLE_MILLIS);
        connector.setAcceptQueueSize(BACKLOG);
        connector.setShutdownIdleTimeout(IDLE_MILLIS);
        NetworkConnectionLimit limit = new NetworkConnectionLimit(MAX_CONNECTIONS, connector);
        limit.setEndPointIdleTimeout(IDLE_MILLIS_WHEN_FULL);
        connector.addBean(limit);
        server.addConnector(connector);
        return connector;
    }

    void serve(Router router) {
        serve(router, () -> {}, status -> {});
    }

    /**
     * Starts to handle requests.
     *
     * @param onDrain called when the server stops; it must complete requests that wait for something
     * @param onStatus gets the status of every response
     */
    public void serve(Router router, Runnable onDrain, IntConsumer onStatus) {
        this.onDrain = onDrain;
        dispatcher.start(router, onStatus);
    }

    /** All routes; empty before {@link #serve}. */
    public List<Router.RouteInfo> routes() {
        return dispatcher.routes();
    }

    /** The server's threads, for handlers that continue a request later. */
    public Executor threads() {
        return server.getThreadPool();
    }

    /** The threads for writes, for handlers that commit one later. */
    public Executor writers() {
        return dispatcher.writers();
    }

    /**
     * Stops admitting requests; call it before anything that handlers use is closed. New connections are refused at
     * once. An open connection is served for another 300 ms and closed after its next response, so that a busy client
     * changes nodes without an error. Every later request gets 503 {@code stopping} and reaches no handler.
     *
     * @param timeout the longest wait for the responses to admitted requests
     */
    public void drain(Duration timeout) {
        dispatcher.drain();
        connector.shutdown();
        onDrain.run();
        try {
            Thread.sleep(GRACE_MILLIS);
            dispatcher.refuseNewRequests();
            long deadline = System.nanoTime() + timeout.toNanos();
            while (dispatcher.pending() > 0 && System.nanoTime() - deadline < 0) {
                Thread.sleep(POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            dispatcher.refuseNewRequests();
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        stop(server);
    }

    private static void stop(Server server) {
        try {
            server.stop();
        } catch (Exception e) {
            LOG.warn("Cannot stop the HTTP server: {}", e.toString());
        }
    }
}
