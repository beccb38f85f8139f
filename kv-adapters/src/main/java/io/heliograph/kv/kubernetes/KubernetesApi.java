package io.heliograph.kv.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.api.model.ListOptions;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.Watch;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.dsl.NonNamespaceOperation;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.SecretFile;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import java.io.IOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.http.HttpConnectTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * The requests to the API server, within one namespace. The client's own retries and back-offs are turned off.
 *
 * <p>Threads: any.
 */
final class KubernetesApi implements AutoCloseable {

    private static final long PAGE = 500;

    /** An object takes about this much heap while it is read. */
    private static final int OBJECT_BYTES = 1_024;

    private static final int TOO_MANY_REQUESTS = 429;

    /** A request that has failed, and the result for the write set that needed it. */
    static final class Failure extends Exception {
        private static final long serialVersionUID = 1L;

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

        StoreResult result() {
            return result;
        }
    }

    private final KubernetesSettings settings;
    private final Config config;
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
        config.setWatchReconnectLimit(0);
        config.setUserAgent("heliograph");
        // after a failed login, the API server sends GOAWAY, and Java 17 then drops the response that says why
        config.setHttp2Disable(true);
    }

    /** Ignores {@code KUBECONFIG} and {@code ~/.kube/config}, which could name another Kubernetes cluster. */
    private static Config configOf(KubernetesSettings.Login login) throws IOException {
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
        config.setOauthTokenProvider(SecretFile.open(account.directory().resolve("token"))::get);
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
        var objects = objects(type);
        return Optional.ofNullable(request(false, () -> objects.withName(name).get()));
    }

    /** Creates an object that has no {@code resourceVersion}, and otherwise replaces exactly that version. */
    <T extends HasMetadata> T save(Class<T> type, T object) throws Failure {
        Resource<T> resource = objects(type).resource(object);
        if (object.getMetadata().getResourceVersion() == null) {
            return request(true, resource::create);
        }
        try {
            return request(true, resource::update);
        } catch (Failure e) {
            throw e.status == HttpURLConnection.HTTP_NOT_FOUND
                    ? new Failure(HttpURLConnection.HTTP_CONFLICT, String.valueOf(e.getMessage()), e.result)
                    : e;
        }
    }

    /** All objects with Heliograph's label, at one moment. */
    <T extends HasMetadata> List<T> list(Class<T> type) throws Failure {
        List<T> all = new ArrayList<>();
        String next = null;
        do {
            KubernetesResourceList<T> page = page(type, PAGE, next);
            all.addAll(page.getItems());
            next = page.getMetadata().getContinue();
            if (all.size() > StoreAdapter.MAX_READ_BYTES / OBJECT_BYTES) {
                throw Failure.unavailable("the namespace has too many objects for this node's heap");
            }
        } while (next != null && !next.isEmpty());
        return all;
    }

    /** @param after the {@code continue} token of the previous page; null for the first */
    <T extends HasMetadata> KubernetesResourceList<T> page(Class<T> type, long limit, @Nullable String after)
            throws Failure {
        ListOptions options = new ListOptions();
        options.setLimit(limit);
        options.setContinue(after);
        var managed = objects(type).withLabel(MasterObjects.MANAGED_BY, MasterObjects.HELIOGRAPH);
        return request(false, () -> managed.list(options));
    }

    /** Watches the objects with Heliograph's label, from now on. Blocks until the watch is established. */
    <T extends HasMetadata> Watch watch(Class<T> type, Watcher<T> watcher) throws Failure {
        ListOptions options = new ListOptions();
        options.setResourceVersion(page(type, 1, null).getMetadata().getResourceVersion());
        var managed = objects(type).withLabel(MasterObjects.MANAGED_BY, MasterObjects.HELIOGRAPH);
        return request(false, () -> managed.watch(options, watcher));
    }

    private synchronized <T extends HasMetadata>
            NonNamespaceOperation<T, KubernetesResourceList<T>, Resource<T>> objects(Class<T> type) throws Failure {
        if (isClosed) {
            throw Failure.unavailable("the store is closed");
        }
        KubernetesClient open = client;
        if (open == null) {
            open = request(
                    false,
                    () -> new KubernetesClientBuilder().withConfig(config).build());
            client = open;
        }
        return open.resources(type).inNamespace(settings.namespace());
    }

    private <T> T request(boolean isWrite, Supplier<T> request) throws Failure {
        try {
            return request.get();
        } catch (KubernetesClientException e) {
            throw failure(e, isWrite);
        }
    }

    private Failure failure(KubernetesClientException e, boolean isWrite) {
        int status = e.getCode();
        String message = e.getStatus() == null || e.getStatus().getMessage() == null
                ? config.getMasterUrl() + ": " + causeOf(e)
                : ErrorMessages.oneLine(e.getStatus().getMessage());
        if (status == HttpURLConnection.HTTP_UNAUTHORIZED) {
            message = "the API server refuses the login: " + message;
        }
        if (status >= HttpURLConnection.HTTP_BAD_REQUEST
                && status < HttpURLConnection.HTTP_INTERNAL_ERROR
                && status != TOO_MANY_REQUESTS) {
            return new Failure(status, message, new StoreResult.Rejected(message));
        }
        return isWrite && status != TOO_MANY_REQUESTS && !isConnectFailure(e)
                ? new Failure(status, message, new StoreResult.Indeterminate(message))
                : Failure.unavailable(message);
    }

    private static String causeOf(KubernetesClientException e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException) {
                return "cannot connect"; // the JDK's client gives no reason
            }
        }
        return ErrorMessages.oneLine(e.getCause() == null ? e : e.getCause());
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
