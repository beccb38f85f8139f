package io.heliograph.daemon.http.server;

import io.heliograph.daemon.orchestrator.OrchestratorReplacements;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Finds the handler for a method and a path. A segment of a pattern is a word, {@code {name}} for any one segment, or
 * {@code {name*}} for one or more segments at the end. Routes are added before the server starts.
 */
public final class Router {

    /** Handles a request; may block. */
    public interface Handler {
        ApiResponse handle(ApiRequest request);

        /** Starts to handle the request, and does not hold the thread after it returns. */
        default CompletableFuture<ApiResponse> begin(ApiRequest request) {
            return CompletableFuture.completedFuture(handle(request));
        }
    }

    /** Handles a request that takes long without holding a thread; may block before it returns. */
    public interface AsyncHandler extends Handler {
        @Override
        CompletableFuture<ApiResponse> begin(ApiRequest request);

        @Override
        default ApiResponse handle(ApiRequest request) {
            return begin(request).join();
        }
    }

    /**
     * Handles a request that queries database servers, which can take seconds. Runs on a separate pool, with at most
     * one request per caller and cluster at a time.
     */
    public interface SlowHandler extends AsyncHandler {}

    /** Handles a write that accepts the query parameter {@code dryRun}. All other writes reject it. */
    public interface DryRunHandler extends AsyncHandler {}

    /** Responds with a stream without a fixed end; must not block. */
    public interface StreamHandler extends Handler {
        /**
         * Starts the stream, and completes {@code callback} at its end.
         *
         * @param authorized whether the caller's token is still valid; the stream must end within about a second when
         *     not
         */
        void open(Response response, Callback callback, BooleanSupplier authorized);

        @Override
        default ApiResponse handle(ApiRequest request) {
            throw new IllegalStateException("a stream is not a single response");
        }
    }

    /**
     * The route of a request.
     *
     * @param pathValues decoded values of the names in the pattern
     */
    public record Match(Handler handler, Map<String, String> pathValues, RouteAccess access) {}

    /**
     * @param pattern as it was added
     */
    public record RouteInfo(String method, String pattern, RouteAccess access) {}

    private record Route(String method, List<String> pattern, RouteAccess access, Handler handler) {}

    /** Wraps the handlers of routes that change nothing. */
    public interface Guard {
        Handler around(String pattern, Handler handler);
    }

    private final List<Route> routes;
    private final Guard guard;
    private Supplier<Map<String, String>> commonHeaders = Map::of;

    public Router() {
        this(new ArrayList<>(), (pattern, handler) -> handler);
    }

    private Router(List<Route> routes, Guard guard) {
        this.routes = routes;
        this.guard = guard;
    }

    /**
     * Returns a view that adds routes to this router, and guards each read, so that a new one cannot omit the check.
     */
    public Router guardedBy(Guard reads) {
        return new Router(routes, reads);
    }

    /** Adds a route that requires the role {@code read} for GET, and {@code write} for other methods. */
    public Router add(String method, String pattern, Handler handler) {
        return add(method, pattern, RouteAccess.defaultFor(method), handler);
    }

    public Router add(String method, String pattern, RouteAccess access, Handler handler) {
        Handler guarded = access.changes() ? handler : guard.around(pattern, handler);
        routes.add(new Route(method, List.of(pattern.substring(1).split("/")), access, guarded));
        return this;
    }

    public Router addAsync(String method, String pattern, AsyncHandler handler) {
        return add(method, pattern, handler);
    }

    public Router addAsync(String method, String pattern, RouteAccess access, AsyncHandler handler) {
        return add(method, pattern, access, handler);
    }

    public Router addSlow(String method, String pattern, RouteAccess access, SlowHandler handler) {
        return add(method, pattern, access, handler);
    }

    /** As {@link #addAsync(String, String, AsyncHandler)}, for a {@link DryRunHandler}. */
    public Router addWithDryRun(String method, String pattern, DryRunHandler handler) {
        return add(method, pattern, handler);
    }

    public Router addStream(String pattern, StreamHandler handler) {
        return add("GET", pattern, handler);
    }

    /** Sets the source of headers that every response gets. It must not block. */
    public void setCommonHeaders(Supplier<Map<String, String>> source) {
        commonHeaders = source;
    }

    Map<String, String> commonHeaders() {
        return commonHeaders.get();
    }

    /** Every route, in the order in which they were added. */
    List<RouteInfo> routes() {
        return routes.stream()
                .map(route -> new RouteInfo(route.method, "/" + String.join("/", route.pattern), route.access))
                .toList();
    }

    /**
     * @param segments decoded segments of the path
     * @throws HttpProblem 404 for an unknown path, 405 for a known path with another method
     */
    Match find(String method, List<String> segments) {
        TreeSet<String> allowed = new TreeSet<>();
        String routeMethod = method.equals("HEAD") ? "GET" : method;
        for (Route route : routes) {
            Optional<Map<String, String>> values = match(route.pattern, segments);
            if (values.isPresent()) {
                // HEAD is a safe method (RFC 9110, section 9.2.1): it must not run a GET that changes state
                boolean isUnsafeHead = method.equals("HEAD") && route.access.changes();
                if (route.method.equals(routeMethod) && !isUnsafeHead) {
                    return new Match(route.handler, values.get(), route.access);
                }
                allowed.add(route.method);
                if (route.method.equals("GET") && !route.access.changes()) {
                    allowed.add("HEAD");
                }
            }
        }
        String path = "/" + String.join("/", segments);
        if (allowed.isEmpty()) {
            String advice = segments.size() > 1 && segments.get(0).equals("api")
                    ? "; " + OrchestratorReplacements.adviceFor(segments.get(1))
                    : "";
            throw new HttpProblem(ProblemKind.NOT_FOUND, "unknown path " + path + advice);
        }
        return otherMethod(method, path, allowed);
    }

    /** Responds to OPTIONS (RFC 9110, section 9.3.7), and rejects every other method. */
    private static Match otherMethod(String method, String path, Set<String> allowed) {
        String supported = allowed.stream().filter(each -> !each.equals("HEAD")).collect(Collectors.joining(", "));
        allowed.add("OPTIONS");
        String header = String.join(", ", allowed);
        if (method.equals("OPTIONS")) {
            return new Match(
                    request -> ApiResponse.text(204, "").withHeader("Allow", header), Map.of(), RouteAccess.OPEN);
        }
        throw new HttpProblem(ProblemKind.METHOD_NOT_ALLOWED, path + " supports " + supported, Map.of("Allow", header));
    }

    /** The values of the pattern's names; empty when the path does not match. */
    private static Optional<Map<String, String>> match(List<String> pattern, List<String> segments) {
        Map<String, String> values = new LinkedHashMap<>();
        for (int i = 0; i < pattern.size(); i++) {
            String part = pattern.get(i);
            if (i >= segments.size()) {
                return Optional.empty();
            }
            if (part.endsWith("*}")) {
                values.put(
                        part.substring(1, part.length() - 2), String.join("/", segments.subList(i, segments.size())));
                return Optional.of(values);
            }
            if (part.startsWith("{")) {
                values.put(part.substring(1, part.length() - 1), segments.get(i));
            } else if (!part.equals(segments.get(i))) {
                return Optional.empty();
            }
        }
        return pattern.size() == segments.size() ? Optional.of(values) : Optional.empty();
    }
}
