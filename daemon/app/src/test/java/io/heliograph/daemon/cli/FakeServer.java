package io.heliograph.daemon.cli;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Sends the same response to every request and records the requests, except liveness checks, which always succeed. */
public final class FakeServer implements AutoCloseable {

    private final HttpServer server;
    private final String scheme;
    public final List<String> requests = new CopyOnWriteArrayList<>();
    /** The {@code Authorization} header of each request; empty when there was none. */
    final List<String> authorizations = new CopyOnWriteArrayList<>();

    private final Map<String, String> responses = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile Runnable beforePost = () -> {};
    volatile int livenessStatus = 200;

    /** The {@code Cookie} header of each request; empty when there was none. */
    final List<String> cookies = new CopyOnWriteArrayList<>();

    /** The client's address of each connection. */
    final Set<InetSocketAddress> connections = ConcurrentHashMap.newKeySet();

    /** The next stamp; 0 for a version without stamps. */
    final AtomicLong stamp = new AtomicLong();

    /** The problem with which it responds to a request for a stamp. */
    volatile @Nullable String stampProblem;

    /** The value of {@code Heliograph-Behind}; null for a current node. */
    volatile @Nullable String behind;

    private volatile int status = 200;
    private volatile String body = "{}";

    public FakeServer() throws IOException {
        this(HttpServer.create(loopback(), 0), "http");
    }

    private FakeServer(HttpServer server, String scheme) {
        this.server = server;
        this.scheme = scheme;
        server.createContext("/", this::handle);
        server.setExecutor(threads);
        server.start();
    }

    /** A server with TLS. */
    static FakeServer secured(HttpsConfigurator tls) throws IOException {
        HttpsServer server = HttpsServer.create(loopback(), 0);
        server.setHttpsConfigurator(tls);
        return new FakeServer(server, "https");
    }

    private static InetSocketAddress loopback() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    }

    /** Sets the response for one path; the status is 200. */
    FakeServer respondAt(String path, String itsBody) {
        responses.put(path, itsBody);
        return this;
    }

    /** Sets the response for all other paths; with status 0, closes the connection after the request. */
    public FakeServer respond(int nextStatus, String nextBody) {
        status = nextStatus;
        body = nextBody;
        return this;
    }

    /** Delays the response to a POST until this has run; other requests are served meanwhile. */
    public void beforePost(Runnable action) {
        beforePost = action;
    }

    public String url() {
        return scheme + "://127.0.0.1:" + server.getAddress().getPort();
    }

    private void handle(HttpExchange exchange) throws IOException {
        connections.add(exchange.getRemoteAddress());
        if (behind != null) {
            exchange.getResponseHeaders().add("Heliograph-Behind", behind);
        }
        boolean wantsStamp = exchange.getRequestURI().toString().equals("/health/live?stamp");
        String problem = stampProblem;
        if (wantsStamp && problem != null) {
            exchange.sendResponseHeaders(503, 0);
            exchange.getResponseBody().write(problem.getBytes(StandardCharsets.UTF_8));
            exchange.close();
            return;
        } else if (wantsStamp && stamp.get() > 0) {
            exchange.getResponseHeaders()
                    .add("Set-Cookie", "heliograph-stamp=" + stamp.getAndIncrement() + "; Path=/v1");
        }
        if (exchange.getRequestURI().getPath().matches("/health/(live|ready)")) {
            if (livenessStatus == 301) {
                exchange.getResponseHeaders().add("Location", url().replace("http:", "https:") + "/health/live");
            }
            exchange.sendResponseHeaders(livenessStatus, -1);
            exchange.close();
            return;
        }
        String request = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        requests.add((exchange.getRequestMethod() + " " + exchange.getRequestURI() + " " + request).strip());
        authorizations.add(String.valueOf(exchange.getRequestHeaders()
                .getOrDefault("Authorization", List.of(""))
                .get(0)));
        cookies.add(
                exchange.getRequestHeaders().getOrDefault("Cookie", List.of("")).get(0));
        if (exchange.getRequestMethod().equals("POST")) {
            beforePost.run();
        }
        String atPath = responses.get(exchange.getRequestURI().getPath());
        if (status == 0 && atPath == null) {
            exchange.close();
            return;
        }
        byte[] bytes = (atPath == null ? body : atPath).getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(atPath == null ? status : 200, bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
