package io.heliograph.daemon.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.text.SafeText;
import io.heliograph.daemon.cli.client.HttpTransport.RawResponse;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.StreamingJson;
import io.heliograph.daemon.json.OrchestratorErrors;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import okhttp3.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Client of the HTTP API with failover between endpoints. After the first successful request it stays with that node,
 * because responses about a node's stores are valid for that node only.
 *
 * <p>With several endpoints it first sends a liveness check: a hanging node accepts connections, and the outcome of a
 * write sent to it would be unknown. A node whose response says that it is behind is tried last, the most outdated one
 * at the very end. The client tries the next endpoint when nothing was sent, when the node rejected the request because
 * it has no quorum or has not caught up, and, for reads, when no response arrived. It never retries a write whose
 * outcome is unknown.
 *
 * <p>Credentials go to an {@code http} endpoint only after the liveness check, which carries none, has shown that the
 * server does not expect TLS. That server's {@code http.tls} decides whether clear text is permitted.
 *
 * <p>Every write carries a <i>stamp</i>, the group's clock as a node has read it just before. With it, the group can
 * refuse a write that arrives after this client has timed out, and after a later write.
 */
public final class ApiClient {

    private static final String PROBLEM = "urn:heliograph:problem:";
    /** Problem types of a node that did not process the request. */
    private static final Set<String> NOT_READY =
            Set.of(PROBLEM + "starting", PROBLEM + "catching-up", PROBLEM + "stopping");
    /** Messages of the orchestrator-compatible API when the node has no leader. */
    private static final Set<String> NO_LEADER = Set.of(OrchestratorErrors.NOT_LEADER, OrchestratorErrors.UNHEALTHY);

    private static final Duration LIVENESS_TIMEOUT = Duration.ofSeconds(2);

    /** In each response of a node that is not current: the time after which it may have missed changes. */
    private static final String BEHIND = "Heliograph-Behind";

    private static final Pattern STAMP_COOKIE = Pattern.compile("heliograph-stamp=[0-9]+");

    /** How long the writes of {@link #reusingConnections} share a stamp. */
    private static final Duration STAMP_REUSE = Duration.ofSeconds(1);

    /**
     * @param cookie the header that carries it; none if the node's version has no stamps
     * @param nanos when it was requested, as {@link System#nanoTime}
     */
    private record Stamp(Headers cookie, long nanos) {

        static Stamp of(RawResponse response, long nanos) {
            Optional<Matcher> found = response.headers().values("Set-Cookie").stream()
                    .map(STAMP_COOKIE::matcher)
                    .filter(Matcher::lookingAt)
                    .findFirst();
            return new Stamp(
                    found.map(cookie -> Headers.of("Cookie", cookie.group())).orElseGet(Headers::of), nanos);
        }
    }

    /** A successful response; the status is below 300. */
    public record Response(int status, JsonNode body) {}

    private record Request(
            String method, String path, String body, boolean isWrite, Predicate<JsonNode> isSufficient) {}

    private final List<Endpoint> endpoints;
    private final Duration timeout;
    private final Consumer<String> log;
    private final HttpTransport http;
    private final boolean hasAuthorization;
    private @Nullable Endpoint current;
    private Consumer<String> notes = line -> {};
    private String addressOption = "--endpoint or HELIOGRAPH_ENDPOINTS";
    private String login = "a valid token (--token-file or HELIOGRAPH_TOKEN_FILE)";
    private String hint = "";
    private boolean prefersCurrentNode = true;
    private boolean sharesStamps;
    private volatile @Nullable Stamp sharedStamp;

    /**
     * @param endpoints tried in this order; at least one
     * @param timeout limit for one request
     * @param log receives one line per request, for {@code --verbose}
     */
    public ApiClient(List<Endpoint> endpoints, ClientCredentials credentials, Duration timeout, Consumer<String> log) {
        this.endpoints = List.copyOf(endpoints);
        this.timeout = timeout;
        this.log = log;
        this.http = new HttpTransport(credentials);
        this.hasAuthorization = credentials.authorization().isPresent();
    }

    /**
     * Keeps connections open from now on, which saves a TLS handshake for each request. Only for writes that are safe
     * to repeat: the outcome of one is unknown if the node has just closed its connection. After the first response,
     * several threads may send requests. Writes that follow each other closely share a stamp.
     */
    public ApiClient reusingConnections() {
        http.reuseConnections();
        sharesStamps = true;
        return this;
    }

    /** For a server that is no node: how error messages name its address and its login. */
    public ApiClient configuredBy(String option, String credentials) {
        addressOption = option;
        login = credentials;
        return this;
    }

    /** Adds a sentence to the error that no node can be used. */
    public ApiClient hinting(String sentence) {
        hint = ". " + sentence;
        return this;
    }

    /** @param listener receives one line for each result that comes from a node which is behind */
    public ApiClient noting(Consumer<String> listener) {
        notes = listener;
        return this;
    }

    /**
     * For requests about one node, such as its stores. Uses the first node that responds, even if that node is behind,
     * or has no stamp to give.
     */
    public ApiClient aboutOneNode() {
        prefersCurrentNode = false;
        return this;
    }

    /** The URL of a path on the node that has responded last; on the first node, if none has. */
    public String urlOf(String path) {
        return (current == null ? endpoints.get(0) : current) + path;
    }

    public static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }

    public static ArrayNode texts(Collection<String> texts) {
        ArrayNode list = JsonNodeFactory.instance.arrayNode();
        texts.forEach(list::add);
        return list;
    }

    /** The items of a JSON array as text; empty for a missing node. */
    public static List<String> strings(JsonNode array) {
        return array.valueStream().map(JsonNode::asText).toList();
    }

    /** Encodes one path segment or query value. */
    public static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    public JsonNode get(String path) {
        return call("GET", path, "");
    }

    /**
     * Tries endpoints until a response is sufficient, for example from a node that has a quorum; otherwise returns the
     * first response.
     */
    public JsonNode get(String path, Predicate<JsonNode> isSufficient) {
        return send(new Request("GET", path, "", false, isSufficient)).body();
    }

    /** Like {@link #get(String)}, but returns a missing node for the status 404. */
    public JsonNode find(String path) {
        try {
            return get(path);
        } catch (CliException e) {
            ObjectNode problem = e.response();
            if (problem == null || problem.path("status").asInt() != 404) {
                throw e;
            }
            return MissingNode.getInstance();
        }
    }

    /** A state-changing GET of the orchestrator-compatible API. */
    public JsonNode write(String path) {
        return send(new Request("GET", path, "", true, response -> true)).body();
    }

    public JsonNode call(String method, String path, ObjectNode body) {
        return call(method, path, StreamingJson.text(body));
    }

    /**
     * @return the body of a successful response
     * @throws CliException with the server's error message otherwise
     */
    public JsonNode call(String method, String path, String body) {
        return send(method, path, body).body();
    }

    /** Like {@link #call(String, String, String)}, but returns the status, too. */
    public Response send(String method, String path, String body) {
        return send(new Request(method, path, body, !method.equals("GET"), response -> true));
    }

    private Response send(Request request) {
        List<Endpoint> candidates = current == null ? endpoints : List.of(current);
        boolean hasChoice = candidates.size() > 1;
        candidates.forEach(endpoint -> endpoint.at(request.path())); // an invalid path is reported without any request
        List<Endpoint> queue = new ArrayList<>(candidates);
        Map<Endpoint, String> behindSince = new HashMap<>();
        Stamp stamp = request.isWrite() ? recentStamp() : null;
        TryNextNodeException failure = null;
        Runnable noteOfInsufficient = () -> {};
        Response insufficient = null;
        while (!queue.isEmpty()) {
            Endpoint endpoint = queue.remove(0);
            try {
                boolean needsStamp = request.isWrite() && stamp == null;
                if (hasChoice || needsStamp || (current == null && isExposing(endpoint))) {
                    long asked = System.nanoTime();
                    boolean isHurried = hasChoice && timeout.compareTo(LIVENESS_TIMEOUT) > 0;
                    RawResponse live = checkLiveness(endpoint, needsStamp, isHurried ? LIVENESS_TIMEOUT : timeout);
                    if (hasChoice && isBehind(live) && !behindSince.containsKey(endpoint)) {
                        log.accept(endpoint + " is behind");
                        behindSince.put(endpoint, String.valueOf(live.headers().get(BEHIND)));
                        queue.add(endpoint);
                        queue.sort(Comparator.<Endpoint, Boolean>comparing(behindSince::containsKey)
                                .thenComparing(each -> behindSince.getOrDefault(each, ""), Comparator.reverseOrder()));
                        continue;
                    }
                    stamp = needsStamp ? share(Stamp.of(live, asked)) : stamp;
                }
                RawResponse raw = send(endpoint, request, stamp);
                Response response = checked(endpoint, raw);
                if (request.isSufficient().test(response.body())) {
                    return accepted(endpoint, raw, response);
                } else if (insufficient == null) {
                    insufficient = response;
                    noteOfInsufficient = () -> noteIfBehind(endpoint, raw);
                }
            } catch (TryNextNodeException next) {
                log.accept(next.failure.message());
                failure = next.orMoreTelling(failure);
            }
        }
        if (insufficient != null) {
            noteOfInsufficient.run();
            return insufficient;
        }
        // on a busy machine, the first connection can take longer than the liveness timeout
        Endpoint slow =
                failure != null && failure.failure.response() == null && hasChoice ? firstAlive(candidates) : null;
        if (slow != null) {
            try {
                if (request.isWrite() && stamp == null) {
                    stamp = Stamp.of(checkLiveness(slow, true, timeout), System.nanoTime());
                }
                RawResponse raw = send(slow, request, stamp);
                return accepted(slow, raw, checked(slow, raw));
            } catch (TryNextNodeException last) {
                failure = last.orMoreTelling(failure);
            }
        }
        throw failure == null ? CliException.usage("no endpoint given") : summary(candidates, failure);
    }

    private Response accepted(Endpoint endpoint, RawResponse raw, Response response) {
        current = endpoint;
        noteIfBehind(endpoint, raw);
        return response;
    }

    private boolean isBehind(RawResponse raw) {
        return prefersCurrentNode && raw.headers().get(BEHIND) != null;
    }

    private void noteIfBehind(Endpoint endpoint, RawResponse raw) {
        if (isBehind(raw)) {
            notes.accept("found no current node: " + endpoint + " has no quorum or is behind, so changes after "
                    + SafeText.line(String.valueOf(raw.headers().get(BEHIND))) + " may be missing");
        }
    }

    private Stamp share(Stamp stamp) {
        sharedStamp = sharesStamps ? stamp : null;
        return stamp;
    }

    private @Nullable Stamp recentStamp() {
        Stamp stamp = sharedStamp;
        return stamp != null && System.nanoTime() - stamp.nanos() < STAMP_REUSE.toNanos() ? stamp : null;
    }

    private CliException summary(List<Endpoint> candidates, TryNextNodeException last) {
        CliException failure = last.failure;
        if (failure.response() != null || failure.exitCode() != ExitCodes.NOT_REACHABLE) {
            return failure;
        }
        String others = candidates.size() > 1 ? "; tried all of " + candidates : "";
        String question =
                last.contact == Contact.NONE ? "; is the server running? Set its address with " + addressOption : "";
        return new CliException(ExitCodes.NOT_REACHABLE, failure.message() + others + question + hint);
    }

    /** Checks all nodes in parallel, with the full request timeout. Null if none responds. */
    private @Nullable Endpoint firstAlive(List<Endpoint> candidates) {
        CompletableFuture<@Nullable Endpoint> first = new CompletableFuture<>();
        CompletableFuture<?>[] all = candidates.stream()
                .map(endpoint -> CompletableFuture.runAsync(
                        () -> {
                            try {
                                RawResponse raw = http.send(endpoint.at("/health/live"), "GET", "", timeout);
                                if (!isProxyError(raw) && !expectsTls(endpoint, raw)) {
                                    first.complete(endpoint);
                                }
                            } catch (IOException e) {
                                log.accept(endpoint + ": " + e.getMessage());
                            }
                        },
                        Thread::startVirtualThread))
                .toArray(CompletableFuture<?>[]::new);
        CompletableFuture.allOf(all).thenRun(() -> first.complete(null));
        return first.join();
    }

    /**
     * @param wantsStamp whether to ask for a stamp. The connection then stays open for the write, which follows at once
     *     and needs no second TLS handshake
     */
    private RawResponse checkLiveness(Endpoint endpoint, boolean wantsStamp, Duration limit)
            throws TryNextNodeException {
        RawResponse raw;
        try {
            raw = wantsStamp
                    ? http.send(
                            endpoint.at("/health/live?stamp"), "GET", "", Headers.of("Connection", "keep-alive"), limit)
                    : http.send(endpoint.at("/health/live"), "GET", "", limit);
        } catch (HttpTransport.NotSentException e) {
            throw unreachable(endpoint, e);
        } catch (HttpTransport.ResponseTimeoutException e) {
            throw new TryNextNodeException(endpoint + " does not respond", Contact.NONE);
        } catch (IOException e) {
            throw new TryNextNodeException(describeBreak(endpoint, e), Contact.CONNECTION);
        }
        if (isProxyError(raw)) {
            throw new TryNextNodeException(describeProxyError(endpoint, raw), Contact.CONNECTION);
        } else if (expectsTls(endpoint, raw)) {
            throw new TryNextNodeException(
                    endpoint + " responded with " + raw.status() + ", so it got no token; use https://",
                    Contact.CONNECTION);
        } else if (wantsStamp && prefersCurrentNode && raw.status() == 503) {
            JsonNode problem = json(endpoint, raw);
            throw new TryNextNodeException(
                    new CliException(
                            ExitCodes.NOT_REACHABLE,
                            SafeText.line(problem.path("detail").asText()),
                            (ObjectNode) problem),
                    Contact.RESPONSE);
        }
        return raw;
    }

    private boolean isExposing(Endpoint endpoint) {
        return hasAuthorization && !endpoint.at("/").isHttps();
    }

    /** Proxies respond to clear text on their TLS port with 400, and on their other port with a redirect. */
    private boolean expectsTls(Endpoint endpoint, RawResponse live) {
        return isExposing(endpoint) && live.status() >= 300 && live.status() <= 400;
    }

    private static String describeBreak(Endpoint endpoint, IOException e) {
        return "the connection to " + endpoint + " broke: " + e.getMessage();
    }

    private static TryNextNodeException unreachable(Endpoint endpoint, HttpTransport.NotSentException e) {
        return new TryNextNodeException(
                endpoint + " cannot be reached: " + e.getMessage(), e.hasAnswered ? Contact.CONNECTION : Contact.NONE);
    }

    private RawResponse send(Endpoint endpoint, Request request, @Nullable Stamp stamp) throws TryNextNodeException {
        try {
            Headers cookie = stamp == null ? Headers.of() : stamp.cookie();
            RawResponse raw = http.send(endpoint.at(request.path()), request.method(), request.body(), cookie, timeout);
            if (isProxyError(raw)) {
                throw noResponse(request, describeProxyError(endpoint, raw), Contact.CONNECTION);
            }
            log.accept(endpoint + " responded with " + raw.status() + " to " + request.method() + " " + request.path());
            if (raw.status() == 404) {
                current = endpoint;
                noteIfBehind(endpoint, raw);
            }
            return raw;
        } catch (HttpTransport.NotSentException e) {
            throw unreachable(endpoint, e);
        } catch (HttpTransport.ResponseTimeoutException e) {
            throw noResponse(request, endpoint + " did not respond within " + timeout.toMillis() + " ms", Contact.NONE);
        } catch (IOException e) {
            throw noResponse(request, describeBreak(endpoint, e), Contact.CONNECTION);
        }
    }

    /**
     * Whether this is a 502, 503 or 504 that no node has written. The proxy may have passed the request on before it
     * gave up.
     */
    private static boolean isProxyError(RawResponse raw) {
        try {
            return raw.status() >= 502
                    && raw.status() <= 504
                    && !StreamingJson.parse(raw.body()).path("type").asText().startsWith(PROBLEM);
        } catch (IOException e) {
            return true;
        }
    }

    private static String describeProxyError(Endpoint endpoint, RawResponse raw) {
        return "a proxy at " + endpoint + " responded with " + raw.status();
    }

    /** Ends the command when the request was a write: its outcome is unknown, so no other node may get it. */
    private static TryNextNodeException noResponse(Request request, String message, Contact contact) {
        if (request.isWrite()) {
            throw new CliException(ExitCodes.UNKNOWN, message + "; the write may or may not have happened");
        }
        return new TryNextNodeException(message, contact);
    }

    /** The parsed response; throws for an error status. */
    private Response checked(Endpoint endpoint, RawResponse raw) throws TryNextNodeException {
        JsonNode body = json(endpoint, raw);
        int status = raw.status();
        if (status < 300) {
            return new Response(status, body);
        }
        String detail =
                SafeText.line(body.path("detail").asText(body.path("Message").asText("status " + status)));
        ObjectNode problem = body instanceof ObjectNode object ? object : null;
        if (status == 401 || status == 403) {
            String reason = status == 401 ? " requires " + login + ": " : " does not allow this: ";
            throw new CliException(ExitCodes.REFUSED, endpoint + reason + detail, problem);
        }
        boolean isPartial = body.path("outcome").asText().equals("partial");
        CliException failure = new CliException(
                isPartial ? ExitCodes.PARTIAL : ExitCodes.of(status, detail),
                message(detail, strings(body.path("problems"))),
                problem);
        boolean isRefused = body.path("outcome").asText().equals("refused")
                || NOT_READY.contains(body.path("type").asText());
        boolean hasNoLeader = status == 500 && NO_LEADER.contains(detail);
        if ((status == 503 && isRefused) || hasNoLeader) {
            throw new TryNextNodeException(failure, Contact.RESPONSE);
        }
        throw failure;
    }

    /**
     * Several problems become a list. A {@code detail} that repeats them contributes only the text before the first.
     */
    private static String message(String detail, List<String> problems) {
        if (problems.size() < 2) {
            return problems.stream()
                    .filter(problem -> !detail.contains(problem))
                    .findFirst()
                    .map(problem -> CliException.list(detail, problems))
                    .orElse(detail);
        }
        int first = detail.indexOf(problems.get(0));
        String heading = (first < 0 ? detail : detail.substring(0, first)).replaceFirst(":\\s*$", "");
        return CliException.list(heading.isEmpty() ? problems.size() + " problems" : heading, problems);
    }

    private static JsonNode json(Endpoint endpoint, RawResponse raw) {
        try {
            return StreamingJson.parse(raw.body());
        } catch (IOException e) {
            int status = raw.status();
            int exitCode = status < 300 ? ExitCodes.REFUSED : ExitCodes.of(status, "");
            throw new CliException(exitCode, endpoint + " responded with " + status + ", but without JSON");
        }
    }

    /** What a failed attempt has got from the server, from the least to the most telling. */
    private enum Contact {
        NONE,
        /** A TLS handshake, a closed connection, or a response that no node has written. */
        CONNECTION,
        RESPONSE
    }

    /** This node cannot process the request; another one may. */
    private static final class TryNextNodeException extends Exception {
        private final transient CliException failure;
        private final Contact contact;

        TryNextNodeException(String message, Contact contact) {
            this(new CliException(ExitCodes.NOT_REACHABLE, message), contact);
        }

        TryNextNodeException(CliException failure, Contact contact) {
            super(failure.message(), null, false, false);
            this.failure = failure;
            this.contact = contact;
        }

        /** The failure to report: the last response of a node, or else the first of those that got furthest. */
        TryNextNodeException orMoreTelling(@Nullable TryNextNodeException earlier) {
            return earlier == null || contact == Contact.RESPONSE || contact.compareTo(earlier.contact) > 0
                    ? this
                    : earlier;
        }
    }
}
