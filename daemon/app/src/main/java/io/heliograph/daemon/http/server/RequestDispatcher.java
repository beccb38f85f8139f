package io.heliograph.daemon.http.server;

import io.heliograph.core.auth.AddressLimiter;
import io.heliograph.core.auth.AuthenticatedCaller;
import io.heliograph.core.auth.Caller;
import io.heliograph.fsm.AmbiguousAddressException;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpStream;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IteratingNestedCallback;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes each request from Jetty through all steps: find the route, authorize the caller, read the body, call the
 * handler, write the audit line, send the response. Every failure becomes a problem response.
 */
public final class RequestDispatcher extends Handler.Abstract {

    private static final Logger LOG = LoggerFactory.getLogger(RequestDispatcher.class);

    /** Query parameters of writes under {@code /v1}. */
    private static final Set<String> WRITE_PARAMETERS = Set.of("wait", "timeout", "deleteKeys");

    private static final Set<String> DRY_RUN_PARAMETERS = Set.of("wait", "timeout", "dryRun");

    /** Threads for writes, which block until the commit. A separate pool, so that reads cannot starve. */
    private static final int WRITERS = 64;

    /** Longest wait for a thread. A request must not start after its client may have retried on another node. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(2);

    /** Bytes of the bodies of requests that wait for a thread. */
    private static final int MAX_WAITING_BYTES = 16 << 20;

    private final AtomicInteger pending = new AtomicInteger();
    private final AtomicInteger waitingBytes = new AtomicInteger();
    /** Threads for requests that query database servers, so that these cannot delay a change of master. */
    private final ExecutorService slow = Executors.newCachedThreadPool(new DefaultThreadFactory("servers", true));
    /** Caller and cluster of each such request in progress; one caller cannot block another. */
    private final Set<String> busy = ConcurrentHashMap.newKeySet();

    private final ThreadPoolExecutor writers = new ThreadPoolExecutor(
            WRITERS,
            WRITERS,
            3,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory("writer", true));

    /** Limits audit lines of unauthenticated clients: a flood would bury other lines, or overflow the system log. */
    private final AddressLimiter anonymousAuditLimiter = new AddressLimiter(InstantSource.system());

    private final RequestAuthorizer authorizer;
    private final BodyReader bodies;
    private final LargeResponseLimiter largeResponses;
    private final SlowClientMonitor slowClients;
    private final ArrivalTimes arrivals;
    private volatile @Nullable Router router;
    private volatile boolean draining;
    private volatile boolean stopping;
    private volatile IntConsumer onStatus = status -> {};

    RequestDispatcher(
            RequestAuthorizer authorizer,
            BodyReader bodies,
            LargeResponseLimiter largeResponses,
            SlowClientMonitor slowClients,
            ArrivalTimes arrivals) {
        this.arrivals = arrivals;
        this.authorizer = authorizer;
        this.bodies = bodies;
        this.largeResponses = largeResponses;
        this.slowClients = slowClients;
        writers.allowCoreThreadTimeOut(true);
    }

    /**
     * Starts to use the routes. Before that, every response is 503.
     *
     * @param statusListener gets the status of every response
     */
    void start(Router routes, IntConsumer statusListener) {
        onStatus = statusListener;
        router = routes;
    }

    List<Router.RouteInfo> routes() {
        Router current = router;
        return current == null ? List.of() : current.routes();
    }

    Executor writers() {
        return writers;
    }

    /** Closes each connection after its next response. */
    void drain() {
        draining = true;
    }

    /**
     * Refuses every later request with 503. A request that was admitted before is already counted in {@link #pending}.
     */
    void refuseNewRequests() {
        stopping = true;
    }

    /** Number of requests without a complete response. */
    int pending() {
        return pending.get();
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        pending.incrementAndGet();
        // a request may wait for a commit longer than Jetty's idle timeout; bodies have a timeout of their own
        request.addIdleTimeoutListener(timeout -> false);
        Connection connection = request.getConnectionMetaData().getConnection();
        request.addHttpStreamWrapper(stream -> closingOnCancel(stream, connection));
        slowClients.handling(connection);
        // idle() comes first: the connection's next request may start as soon as Jetty's callback completes
        Callback completed =
                Callback.from(() -> slowClients.idle(connection), Callback.from(callback, pending::decrementAndGet));
        Router.Match route;
        try {
            route = findRoute(request);
            if (route.handler() instanceof Router.StreamHandler stream) {
                AuthenticatedCaller caller = authorize(request, route.access());
                if (request.getMethod().equals("HEAD")) {
                    respond(request, response, completed, ApiResponse.text(200, ""), false);
                    return true;
                }
                stream.open(response, callback, caller.isValid());
                pending.decrementAndGet();
                onStatus.accept(200);
                return true;
            }
        } catch (RuntimeException e) {
            respond(request, response, completed, problem(request, e), false);
            return true;
        }
        boolean changesState = route.access().changes();
        call(request, route)
                .whenComplete((result, failure) -> respond(
                        request,
                        response,
                        completed,
                        failure == null ? result : problem(request, failure),
                        changesState));
        return true;
    }

    /**
     * Cancels a write by closing its connection, which is unusable afterwards anyway. Jetty (12.1.15, 12.1.16) waits
     * instead until the write has released its buffer, and waits forever if the write has just failed: in {@code
     * HttpConnection.SendCallback.cancel}, for example while the server stops. No response reuses a buffer.
     */
    private static HttpStream closingOnCancel(HttpStream stream, Connection connection) {
        return new HttpStream.Wrapper(stream) {
            @Override
            public Runnable cancelSend(Throwable cause, Callback callback) {
                return () -> {
                    connection.getEndPoint().close(cause);
                    callback.failed(cause);
                };
            }
        };
    }

    private Router.Match findRoute(Request request) {
        OrchestratorRequests.checkOtherPath(request);
        if (stopping) {
            throw new HttpProblem(ProblemKind.STOPPING, "this node is stopping");
        }
        Router current = router;
        if (current == null) {
            throw new HttpProblem(ProblemKind.STARTING, "this node is starting");
        }
        return current.find(request.getMethod(), segments(request));
    }

    /** The decoded segments of the path, without a trailing slash. */
    private static List<String> segments(Request request) {
        String path = request.getHttpURI().getPath();
        List<String> segments = new ArrayList<>();
        try {
            for (String segment : path.substring(1).split("/", -1)) {
                String decoded = URLDecoder.decode(segment.replace("+", "%2B"), StandardCharsets.UTF_8);
                segments.add(OrchestratorRequests.segment(request, decoded));
            }
        } catch (RuntimeException e) {
            throw HttpProblem.badRequest("cannot decode the path");
        }
        if (segments.size() > 1 && segments.get(segments.size() - 1).isEmpty()) {
            segments.remove(segments.size() - 1);
        }
        return segments;
    }

    /** Authorizes the request, reads its body, calls the handler, and logs the outcome of a request to change state. */
    private CompletableFuture<ApiResponse> call(Request request, Router.Match route) {
        boolean changesState = route.access().changes();
        AtomicReference<@Nullable ApiRequest> received = new AtomicReference<>();
        CompletableFuture<ApiResponse> result;
        try {
            long arrivalNanos = arrivals.earliest(request.getBeginNanoTime());
            boolean isAfterFreeze = arrivals.isAfterFreeze();
            AuthenticatedCaller sender = authorize(request, route.access());
            if (changesState) {
                checkCluster(sender.caller(), route.pathValues());
                if (StampCookie.of(request).isEmpty() && isAfterFreeze) {
                    throw new HttpProblem(
                            ProblemKind.BUSY,
                            "this node was frozen, and cannot tell how long this request has waited; try again");
                }
            }
            result = bodies.read(request, route.access().maxBodyBytes())
                    .thenCompose(body -> {
                        ApiRequest apiRequest =
                                new ApiRequest(request, route.pathValues(), body, sender, arrivalNanos, isAfterFreeze);
                        received.set(apiRequest);
                        if (request.getHttpURI().getPath().startsWith("/v1/")) {
                            if (changesState) {
                                checkWrite(route.handler(), apiRequest);
                            }
                            checkType(request, body);
                        }
                        return changesState
                                ? write(route.handler(), apiRequest)
                                : route.handler().begin(apiRequest);
                    })
                    .thenCompose(this::build);
        } catch (RuntimeException e) {
            result = CompletableFuture.failedFuture(e);
        }
        return route.access().isAudited()
                ? result.exceptionally(failure -> problem(request, failure))
                        .thenApply(response -> audit(request, received.get(), response))
                : result;
    }

    private CompletableFuture<ApiResponse> build(ApiResponse response) {
        return response.content() instanceof ApiResponse.Deferred deferred
                ? largeResponses.build(deferred.text()).thenApply(text -> response.with(new ApiResponse.Text(text)))
                : CompletableFuture.completedFuture(response);
    }

    /** A rejected login gets an audit line on every route. On audited routes, {@link #call} writes it. */
    private AuthenticatedCaller authorize(Request request, RouteAccess access) {
        try {
            return authorizer.authorize(request, access);
        } catch (HttpProblem e) {
            ApiResponse response = e.response();
            boolean isRejectedLogin =
                    (response.status() == 401 || response.status() == 429) && RequestAuthorizer.hasCredentials(request);
            if (isRejectedLogin && !access.isAudited()) {
                audit(request, null, response);
            }
            throw e;
        }
    }

    private CompletableFuture<ApiResponse> write(Router.Handler handler, ApiRequest request) {
        if (handler instanceof Router.SlowHandler) {
            return callSlowHandler(handler, request);
        }
        long received = System.nanoTime();
        int length = request.length();
        if (waitingBytes.addAndGet(length) > MAX_WAITING_BYTES) {
            waitingBytes.addAndGet(-length);
            throw new HttpProblem(ProblemKind.NOT_AVAILABLE, "too many writes are waiting; try again");
        }
        return CompletableFuture.supplyAsync(
                        () -> {
                            waitingBytes.addAndGet(-length);
                            if (System.nanoTime() - received > MAX_WAIT.toNanos()) {
                                throw new HttpProblem(
                                        ProblemKind.NOT_AVAILABLE, "too many writes are waiting; try again");
                            }
                            return handler.begin(request);
                        },
                        writers)
                .thenCompose(response -> response);
    }

    private CompletableFuture<ApiResponse> callSlowHandler(Router.Handler handler, ApiRequest request) {
        String cluster =
                request.path("alias") + request.path("hint") + request.path("host") + " " + request.path("port");
        String key = request.caller().name() + " " + cluster;
        if (!cluster.isBlank() && !busy.add(key)) {
            throw new HttpProblem(
                    ProblemKind.NOT_AVAILABLE,
                    "another of your requests is still querying the servers of this cluster; try again");
        }
        return CompletableFuture.supplyAsync(() -> handler.begin(request), slow)
                .whenComplete((response, failure) -> busy.remove(key))
                .thenCompose(response -> response);
    }

    /** A token restricted to some clusters may only use paths that name one, so new paths are denied by default. */
    private static void checkCluster(Caller caller, Map<String, String> path) {
        if (!caller.mayChange(path.getOrDefault("alias", ":"))) {
            throw HttpProblem.outsideClusters(caller, ", by their alias");
        }
    }

    /** Requires JSON: a page of another site can send form and plain-text bodies without a CORS preflight. */
    private static void checkType(Request request, byte[] body) {
        String type = request.getHeaders().get(HttpHeader.CONTENT_TYPE);
        if (body.length > 0 && (type == null || !type.startsWith("application/json"))) {
            throw new HttpProblem(
                    ProblemKind.NOT_JSON,
                    "the body has " + (type == null ? "no Content-Type" : "the Content-Type " + type)
                            + ", not application/json");
        }
    }

    /**
     * @param received null when the request was rejected before its body was complete
     */
    private ApiResponse audit(Request request, @Nullable ApiRequest received, ApiResponse response) {
        RequestOutcome outcome = RequestOutcome.of(response, received);
        Caller caller = received == null ? RequestAuthorizer.callerOf(request).orElse(null) : received.caller();
        if (caller != null
                || anonymousAuditLimiter.begin(Request.getRemoteAddr(request)).isZero()) {
            AuditLog.log(request, caller, response.status(), outcome);
        }
        return response.withHeader(RequestOutcome.HEADER, outcome.toString());
    }

    private static ApiResponse problem(Request request, Throwable failure) {
        Throwable cause = HttpProblem.causeOf(failure);
        if (cause instanceof HttpProblem problem) {
            return problem.response();
        }
        if (cause instanceof AmbiguousAddressException ambiguous) {
            Caller caller = RequestAuthorizer.callerOf(request).orElse(Caller.ANONYMOUS_ADMIN);
            return ProblemKind.AMBIGUOUS_ADDRESS.response(ambiguous.describe(caller::mayChange));
        }
        LOG.error(
                "Request failed: {} {}",
                request.getMethod(),
                request.getHttpURI().getPath(),
                cause);
        return ProblemKind.FAULT.response("internal error; see the log of this node");
    }

    /**
     * @param changesState such a response is never replaced by 503 for lack of memory: the client must learn the
     *     outcome
     */
    private void respond(
            Request request, Response response, Callback callback, ApiResponse result, boolean changesState) {
        // Jetty closes a connection with an unread body; the header keeps the client from using it again
        if (draining || !request.consumeAvailable()) {
            response.getHeaders().put(HttpHeader.CONNECTION, "close");
        }
        ApiResponse sent =
                OrchestratorRequests.isCompatiblePath(request) ? OrchestratorResponses.withCode(result) : result;
        Iterator<byte[]> parts;
        byte[] first;
        try {
            parts = BodyParts.of(sent);
            first = parts.next();
        } catch (RuntimeException e) {
            respond(request, response, callback, problem(request, e), false);
            return;
        }
        boolean compresses = parts.hasNext()
                && sent.contentType().startsWith("application/json")
                && request.getHeaders()
                        .getQualityCSV(HttpHeader.ACCEPT_ENCODING)
                        .contains("gzip");
        Optional<Runnable> release = largeResponses.reserve(
                first.length + BodyParts.heldBytes(parts) + (compresses ? GzipEncoder.HELD_BYTES : 0), changesState);
        if (release.isEmpty()) {
            respond(request, response, callback, LargeResponseLimiter.busy().response(), false);
            return;
        }
        onStatus.accept(sent.status());
        Optional.ofNullable(router).ifPresent(routes -> routes.commonHeaders().forEach(response.getHeaders()::put));
        putHeaders(sent, response);
        if (!parts.hasNext()) {
            response.getHeaders().put(HttpHeader.CONTENT_LENGTH, first.length);
        }
        Callback done = Callback.from(release.get(), callback);
        GzipEncoder gzip = compresses ? new GzipEncoder() : null;
        if (gzip != null) {
            response.getHeaders().put(HttpHeader.CONTENT_ENCODING, "gzip");
            done = Callback.from(gzip::close, done);
        }
        sendParts(request, first, parts, gzip, response, done);
    }

    /** Creates each part after the previous one has been sent. */
    private void sendParts(
            Request request,
            byte[] first,
            Iterator<byte[]> parts,
            @Nullable GzipEncoder gzip,
            Response response,
            Callback callback) {
        new IteratingNestedCallback(callback) {
            private boolean isFirst = true;

            @Override
            protected Action process() throws IOException {
                if (!isFirst && !parts.hasNext()) {
                    return Action.SUCCEEDED;
                }
                Connection connection = request.getConnectionMetaData().getConnection();
                slowClients.handling(connection);
                byte[] plain = isFirst ? first : parts.next();
                byte[] part = gzip == null ? plain : gzip.encode(plain, !parts.hasNext());
                isFirst = false;
                slowClients.sending(connection, part.length);
                response.write(!parts.hasNext(), ByteBuffer.wrap(part), this);
                return Action.SCHEDULED;
            }

            /** An element can wait for the controller, which Jetty's selector thread must not. */
            @Override
            public InvocationType getInvocationType() {
                return InvocationType.BLOCKING;
            }
        }.iterate();
    }

    private static void putHeaders(ApiResponse sent, Response response) {
        response.setStatus(sent.status());
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, sent.contentType());
        response.getHeaders().put(HttpHeader.CACHE_CONTROL, "no-store");
        sent.headers().forEach((name, value) -> response.getHeaders().put(name, value));
    }

    /** Responds to requests that Jetty rejects before they reach the dispatcher. */
    static final class JettyErrorHandler extends ErrorHandler {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            int status = response.getStatus();
            if (status == 500 && request.getAttribute(ERROR_EXCEPTION) instanceof EofException ended) {
                // the server is stopping. That is no fault, and the request's outcome is as unknown as after a crash
                request.getConnectionMetaData().getConnection().getEndPoint().close(ended);
                callback.succeeded();
                return true;
            }
            Object message = request.getAttribute(ERROR_MESSAGE);
            // Jetty checks the path last: 400 means that the request is HTTP, but its path is ambiguous or undecodable
            ProblemKind kind = status == 400 ? ProblemKind.BAD_REQUEST : ProblemKind.NOT_HTTP;
            ApiResponse problem = kind.response(status, message == null ? "rejected" : message.toString());
            // the path may be unreadable; fields for orchestrator's clients do no harm to others
            String path = request.getHttpURI().getPath();
            ApiResponse sent =
                    path != null && path.startsWith("/v1/") ? problem : OrchestratorResponses.withCode(problem);
            putHeaders(sent, response);
            response.write(true, StandardCharsets.UTF_8.encode(sent.body()), callback);
            return true;
        }
    }

    /** Rejects what a write would ignore, because the caller may have meant it as a request for a dry run. */
    private static void checkWrite(Router.Handler handler, ApiRequest request) {
        request.checkQueryNames(handler instanceof Router.DryRunHandler ? DRY_RUN_PARAMETERS : WRITE_PARAMETERS);
        if (request.isDelete() && !request.body().matches("[\\s{}]*")) {
            throw HttpProblem.badRequest("DELETE takes no body; put its parameters into the query");
        }
    }
}
