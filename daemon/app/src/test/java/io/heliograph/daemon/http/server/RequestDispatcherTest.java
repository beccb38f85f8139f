package io.heliograph.daemon.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.config.Defaults;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.testing.Patience;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.Test;

/**
 * Runs the dispatcher on a connector whose sockets fail at a chosen moment. {@link ApiServerTest} has all other cases.
 */
class RequestDispatcherTest {

    private static final Duration TIMEOUT = Patience.seconds(20);

    private final CompletableFuture<Void> writeFailed = new CompletableFuture<>();
    private final CompletableFuture<Void> writeCancelled = new CompletableFuture<>();

    @Test
    void when_the_server_stops_just_as_a_write_fails_then_it_does_not_hang() throws Exception {
        QueuedThreadPool threads = new QueuedThreadPool();
        threads.setDaemon(true);
        Server server = new Server(threads);
        ServerConnector connector = connectorWithFailingWrites(server);
        connector.setHost("127.0.0.1");
        server.addConnector(connector);
        RequestDispatcher dispatcher = new RequestDispatcher(
                new RequestAuthorizer(Authenticator.open(), Defaults.http("127.0.0.1:1", TestNode.REQUEST_TIMEOUT)),
                new BodyReader(TIMEOUT),
                new LargeResponseLimiter(TIMEOUT),
                new SlowClientMonitor(connector.getScheduler(), TIMEOUT, 1, () -> false),
                new ArrivalTimes(() -> 0, threads));
        server.setHandler(dispatcher);
        server.start();
        try (Socket socket = new Socket("127.0.0.1", connector.getLocalPort())) {
            socket.getOutputStream()
                    .write("GET /x HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(writeFailed).succeedsWithin(TIMEOUT);
            Thread stopping = new Thread(() -> LifeCycle.stop(server));
            stopping.setDaemon(true);
            stopping.start();
            await().atMost(TIMEOUT).until(server::isStopped);
            assertThat(dispatcher.pending()).isZero();
        }
    }

    @Test
    void when_jetty_ends_a_request_because_it_stops_then_the_client_gets_no_internal_error() throws Exception {
        Server server = new Server(new InetSocketAddress("127.0.0.1", 0));
        server.setErrorHandler(new RequestDispatcher.JettyErrorHandler());
        server.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                callback.failed(new EofException());
                return true;
            }
        });
        server.start();
        try (Socket socket = new Socket("127.0.0.1", server.getURI().getPort())) {
            socket.getOutputStream().write("GET /v1/node HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));

            assertThat(socket.getInputStream()).isEmpty();
        } finally {
            server.stop();
        }
    }

    /** A write fails at once, as it does if the client has gone, and its thread stalls until Jetty gives it up. */
    private ServerConnector connectorWithFailingWrites(Server server) {
        return new ServerConnector(server, 1, 1) {
            @Override
            protected SocketChannelEndPoint newEndPoint(
                    SocketChannel channel, ManagedSelector selector, SelectionKey key) {
                return new SocketChannelEndPoint(channel, selector, key, getScheduler()) {
                    @Override
                    public void write(Callback callback, ByteBuffer... buffers) {
                        callback.failed(new EofException("Broken pipe"));
                        writeFailed.complete(null);
                        writeCancelled.join();
                    }

                    @Override
                    public Callback cancelWrite(Throwable cause) {
                        writeCancelled.complete(null);
                        return super.cancelWrite(cause);
                    }

                    @Override
                    public void onClose(Throwable cause) {
                        writeCancelled.complete(null);
                        super.onClose(cause);
                    }
                };
            }
        };
    }
}
