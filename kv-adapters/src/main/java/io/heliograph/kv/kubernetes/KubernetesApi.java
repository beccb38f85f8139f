package io.heliograph.kv.kubernetes;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Throwables;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ListMeta;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.http.AsyncBody;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.heliograph.kv.Deadline;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.ReadBudget;
import io.heliograph.kv.SecretFile;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.URLEncoder;
import java.net.http.HttpConnectTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import javax.net.ssl.SSLHandshakeException;
import okio.Buffer;
import org.jspecify.annotations.Nullable;

/**
 * The requests to the API server, within one namespace. The client's own retries and back-offs are turned off. Its
 * typed API buffers responses and events of any size, so this class builds the requests itself.
 *
 * <p>Threads: any.
 */
final class KubernetesApi implements AutoCloseable {

    /** The API server assembles a whole page before the client can refuse it. */
    private static final long PAGE = 100;

    /**
     * Limit for all pages together. It can exceed the limit for one page, because only a summary of each object is
     * kept.
     */
    private static final long MAX_LIST_BYTES = 2 * StoreAdapter.MAX_READ_BYTES;

    /**
     * A list that was too large is not requested again for this long, because the retries of writes would repeat it
     * every second.
     */
    private static final Duration TOO_LARGE_PAUSE = Duration.ofSeconds(10);

    private static final int TOO_MANY_REQUESTS = 429;

    /** Limit for one object or event. The API server stores at most 1.5 MiB for an object. */
    static final int MAX_OBJECT_BYTES = 2 << 20;

    static final ObjectMapper JSON = new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    /** A part of a list. */
    record Page<T>(ListMeta metadata, List<T> items) {}

    /** A request that has failed, and the result for the write set that needed it. */
    static final class Failure extends Exception {
        private final int status;
        private final transient StoreResult result;

        private Failure(int status, String message, StoreResult result) {
            super(message);
            this.status = status;
            this.result = result;
        }

        private static Failure unavailable(String message) {
            return new Failure(0, message, new StoreResult.Unavailable(message));
        }

        /** Whether the object was created, changed or deleted since it was read. */
        boolean isConflict() {
            return status == HttpURLConnection.HTTP_CONFLICT;
        }

        /** Whether the responses have exceeded their {@link ReadBudget}. */
        boolean isTooLarge() {
            return status == HttpURLConnection.HTTP_ENTITY_TOO_LARGE;
        }

        StoreResult result() {
            return result;
        }
    }

    private final KubernetesSettings settings;
    private final Config config;
    private final Map<Class<?>, Deadline> tooLargeUntil = new ConcurrentHashMap<>();
    private @Nullable KubernetesClient client;
    private boolean isClosed;

    /** @throws IOException if the files of the login cannot be used */
    KubernetesApi(KubernetesSettings settings) throws IOException {
        this.settings = settings;
        this.config = configOf(settings.login());
        int millis = (int) settings.timeout().toMillis();
        config.setConnectionTimeout(millis);
        config.setRequestTimeout(millis);
        config.setRequestRetryBackoffLimit(0);
        config.setUserAgent("heliograph");
        // after a failed login, the API server sends GOAWAY, and Java can then drop the response that says why
        config.setHttp2Disable(true);
    }

    /** Ignores {@code KUBECONFIG} and {@code ~/.kube/config}, which could name another Kubernetes cluster. */
    static Config configOf(KubernetesSettings.Login login) throws IOException {
        if (login instanceof KubernetesSettings.Kubeconfig kubeconfig) {
            return configOf(kubeconfig.file(), kubeconfig.context());
        }
        KubernetesSettings.ServiceAccount account = (KubernetesSettings.ServiceAccount) login;
        for (String file : List.of("token", "ca.crt")) {
            if (!Files.isReadable(account.directory().resolve(file))) {
                throw new IOException("cannot read " + account.directory().resolve(file));
            }
        }
        Config config = Config.empty();
        config.setMasterUrl(account.url());
        config.setCaCertFile(account.directory().resolve("ca.crt").toString());
        config.setOauthToken(
                SecretFile.open(account.directory().resolve("token")).get());
        return config;
    }

    private static Config configOf(Path file, @Nullable String context) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            throw new IOException("cannot read " + file);
        }
        Config config;
        try {
            config = Config.fromKubeconfig(context, file.toFile());
        } catch (RuntimeException e) { // its message can quote a token
            throw new IOException(file + " is not a valid kubeconfig");
        }
        if (config.getCurrentContext() == null
                || (context != null
                        && !context.equals(config.getCurrentContext().getName()))) {
            throw new IOException(file + " has no " + (context == null ? "current context" : "context " + context));
        }
        return config;
    }

    /** Empty if there is no such object. */
    <T extends HasMetadata> Optional<T> get(Class<T> type, String name) throws Failure {
        try {
            return Optional.of(send(
                    request(type, "/" + name), body -> JSON.readValue(body, type), new ReadBudget(MAX_OBJECT_BYTES)));
        } catch (Failure e) {
            if (e.status == HttpURLConnection.HTTP_NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Creates an object that has no {@code resourceVersion}, and otherwise replaces exactly that version. */
    <T extends HasMetadata> T save(Class<T> type, T object) throws Failure {
        boolean isNew = object.getMetadata().getResourceVersion() == null;
        HttpRequest.Builder request = request(
                        type, isNew ? "" : "/" + object.getMetadata().getName())
                .method(
                        isNew ? "POST" : "PUT",
                        "application/json",
                        JSON.valueToTree(object).toString());
        try {
            return send(request, body -> JSON.readValue(body, type), new ReadBudget(MAX_OBJECT_BYTES));
        } catch (Failure e) {
            throw !isNew && e.status == HttpURLConnection.HTTP_NOT_FOUND
                    ? new Failure(HttpURLConnection.HTTP_CONFLICT, String.valueOf(e.getMessage()), e.result)
                    : e;
        }
    }

    /**
     * Lists the objects with Heliograph's labels, at one moment. Fails above {@link #MAX_LIST_BYTES}.
     *
     * @param summary extracts what the caller keeps of an object
     */
    <T extends HasMetadata, R> List<R> list(Class<T> type, Function<T, R> summary) throws Failure {
        Deadline pause = tooLargeUntil.get(type);
        if (pause != null && !pause.hasPassed()) {
            throw tooLarge();
        }
        try {
            return allPages(type, summary);
        } catch (Failure e) {
            if (e.isTooLarge()) {
                tooLargeUntil.put(type, Deadline.in(TOO_LARGE_PAUSE));
            }
            throw e;
        }
    }

    private <T extends HasMetadata, R> List<R> allPages(Class<T> type, Function<T, R> summary) throws Failure {
        long remainingBytes = MAX_LIST_BYTES;
        List<R> all = new ArrayList<>();
        String next = "";
        do {
            ReadBudget budget = new ReadBudget(Math.min(remainingBytes, StoreAdapter.MAX_READ_BYTES));
            Page<T> page = page(type, selector(type) + "&limit=" + PAGE + "&continue=" + encoded(next), budget);
            remainingBytes -= budget.used();
            page.items().forEach(each -> all.add(summary.apply(each)));
            next = page.metadata().getContinue();
        } while (next != null && !next.isEmpty());
        return all;
    }

    /** As {@link #list}. If the list is too large, reads only the objects with these names, one by one. */
    <T extends HasMetadata, R> List<R> listOrGetEach(Class<T> type, Set<String> names, Function<T, R> summary)
            throws Failure {
        try {
            return list(type, summary);
        } catch (Failure e) {
            if (!e.isTooLarge()) {
                throw e;
            }
        }
        List<R> found = new ArrayList<>();
        for (String name : names) {
            get(type, name).filter(MasterObjects::hasLabels).map(summary).ifPresent(found::add);
        }
        return found;
    }

    /** The first objects that match a label selector; at most {@value #PAGE}. */
    <T extends HasMetadata> List<T> firstMatching(Class<T> type, String selector) throws Failure {
        return page(type, "?labelSelector=" + encoded(selector) + "&limit=" + PAGE, new ReadBudget())
                .items();
    }

    /** The current {@code resourceVersion} of the list. */
    String version(Class<? extends HasMetadata> type) throws Failure {
        return page(type, selector(type) + "&limit=1", new ReadBudget())
                .metadata()
                .getResourceVersion();
    }

    private <T extends HasMetadata> Page<T> page(Class<T> type, String query, ReadBudget budget) throws Failure {
        return send(
                request(type, query),
                body -> JSON.readValue(body, JSON.getTypeFactory().constructParametricType(Page.class, type)),
                budget);
    }

    /**
     * Watches the objects with Heliograph's labels, from now on. Blocks until the watch is established.
     *
     * @param events receives the bytes of the events, which are lines of JSON
     */
    AsyncBody watch(Class<? extends HasMetadata> type, AsyncBody.Consumer<List<ByteBuffer>> events) throws Failure {
        HttpRequest request = request(type, selector(type) + "&watch=true&resourceVersion=" + encoded(version(type)))
                .build();
        HttpResponse<AsyncBody> response =
                await(http().consumeBytes(request, events), Deadline.in(settings.timeout()), false);
        if (!response.isSuccessful()) {
            response.body().cancel();
            throw failure(
                    response.code(),
                    "HTTP " + response.code() + " for the verb watch on " + HasMetadata.getPlural(type),
                    false);
        }
        response.body().consume();
        return response.body();
    }

    private static String selector(Class<? extends HasMetadata> type) {
        return "?labelSelector="
                + encoded(MasterObjects.labels(type).entrySet().stream()
                        .map(label -> label.getKey() + "=" + label.getValue())
                        .collect(Collectors.joining(",")));
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    /** @param suffix follows the URL of all objects of this type */
    private HttpRequest.Builder request(Class<? extends HasMetadata> type, String suffix) throws Failure {
        String api = (HasMetadata.getGroup(type).isEmpty() ? "/api/" : "/apis/") + HasMetadata.getApiVersion(type);
        return http().newHttpRequestBuilder()
                .timeout(settings.timeout().toMillis(), TimeUnit.MILLISECONDS)
                .uri(config.getMasterUrl().replaceFirst("/$", "") + api + "/namespaces/" + settings.namespace() + "/"
                        + HasMetadata.getPlural(type) + suffix);
    }

    private synchronized HttpClient http() throws Failure {
        if (isClosed) {
            throw Failure.unavailable("the store is closed");
        }
        if (client == null) {
            try {
                client = new KubernetesClientBuilder().withConfig(config).build();
            } catch (KubernetesClientException e) {
                throw failure(e, false);
            }
        }
        return client.getHttpClient();
    }

    private interface Parser<T> {
        T parse(InputStream body) throws IOException;
    }

    private <T> T send(HttpRequest.Builder builder, Parser<T> parser, ReadBudget budget) throws Failure {
        HttpRequest request = builder.build();
        boolean isWrite = !request.method().equals("GET");
        Deadline deadline = Deadline.in(settings.timeout());
        Buffer body = new Buffer();
        HttpResponse<AsyncBody> response = await(
                http().consumeBytes(request, (parts, source) -> {
                    for (ByteBuffer part : parts) {
                        if (!budget.takeJson(part)) {
                            throw new IOException("the response exceeds the read limit");
                        }
                        body.write(part);
                    }
                    source.consume();
                }),
                deadline,
                isWrite);
        try {
            response.body().consume();
            await(response.body().done(), deadline, isWrite);
        } catch (Failure e) {
            response.body().cancel();
            throw budget.isExceeded() && response.isSuccessful() && !isWrite ? tooLarge() : e;
        }
        try {
            if (response.isSuccessful()) {
                return parser.parse(body.inputStream());
            }
            throw failure(
                    response.code(),
                    JSON.readTree(body.inputStream()).path("message").asText("HTTP " + response.code()),
                    isWrite);
        } catch (IOException e) {
            throw failure(
                    response.code(),
                    config.getMasterUrl() + ": HTTP " + response.code() + " with an invalid body",
                    isWrite);
        }
    }

    private <T> T await(CompletableFuture<T> step, Deadline deadline, boolean isWrite) throws Failure {
        try {
            return step.get(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw failure(Objects.requireNonNullElse(e.getCause(), e), isWrite);
        } catch (TimeoutException e) {
            throw failure(0, config.getMasterUrl() + ": no response within the timeout", isWrite);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw failure(e, isWrite);
        } finally {
            step.cancel(true);
        }
    }

    private Failure tooLarge() {
        return failure(
                HttpURLConnection.HTTP_ENTITY_TOO_LARGE,
                "the objects with Heliograph's labels in the namespace " + settings.namespace()
                        + " exceed the read limit: delete those of other applications, or raise the heap",
                false);
    }

    private Failure failure(Throwable cause, boolean isWrite) {
        return failure(0, config.getMasterUrl() + ": " + causeOf(cause), isWrite && !isConnectFailure(cause));
    }

    /** @param status 0 without a response */
    private static Failure failure(int status, String text, boolean mayHaveWritten) {
        String message = (status == HttpURLConnection.HTTP_UNAUTHORIZED ? "the API server refuses the login: " : "")
                + ErrorMessages.oneLine(text);
        if (status >= HttpURLConnection.HTTP_BAD_REQUEST
                && status < HttpURLConnection.HTTP_INTERNAL_ERROR
                && status != TOO_MANY_REQUESTS) {
            return new Failure(status, message, new StoreResult.Rejected(message));
        }
        return mayHaveWritten && status != TOO_MANY_REQUESTS
                ? new Failure(status, message, new StoreResult.Indeterminate(message))
                : Failure.unavailable(message);
    }

    private static String causeOf(Throwable failure) {
        return Throwables.getCausalChain(failure).stream().anyMatch(ConnectException.class::isInstance)
                ? "cannot connect" // the JDK's client gives no reason
                : ErrorMessages.oneLine(failure);
    }

    private static boolean isConnectFailure(Throwable failure) {
        return failure instanceof ConnectException
                || failure instanceof HttpConnectTimeoutException
                || failure instanceof SSLHandshakeException
                || (failure.getCause() != null && isConnectFailure(failure.getCause()));
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (client != null) {
            client.close();
        }
    }
}
