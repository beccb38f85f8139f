package io.heliograph.it.daemon;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.servers.ProcessHost;
import io.heliograph.it.servers.TestDirectory;
import io.heliograph.testing.Patience;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/** A daemon process, with its configuration file and data in its own directory. */
public final class HeliographNode {
    private static final Duration START_TIMEOUT = Patience.seconds(60);
    private static final Duration PROBE_TIMEOUT = Patience.seconds(2);

    private final String id;
    private final URI httpUri;
    private final Path script;
    private final Path configFile;
    private final Path dataDir;
    private final ProcessHost process;
    private final JsonClient http;

    HeliographNode(
            String id,
            URI httpUri,
            Path script,
            TestDirectory directory,
            Path configFile,
            Path dataDir,
            @Nullable TestCredentials credentials,
            Map<String, String> environment) {
        this.id = id;
        this.httpUri = httpUri;
        this.script = script;
        this.configFile = configFile;
        this.dataDir = dataDir;
        List<String> command = new ArrayList<>(List.of("env"));
        environment.forEach((name, value) -> command.add(name + "=" + value));
        command.addAll(List.of(script.toString(), "server", "--config", configFile.toString()));
        this.process = new ProcessHost(directory, environment.isEmpty() ? command.subList(1, command.size()) : command);
        this.http = new JsonClient(httpUri, credentials);
    }

    public String id() {
        return id;
    }

    /** Base URL of the HTTP API, without a trailing slash. */
    public URI httpUri() {
        return httpUri;
    }

    public Path configFile() {
        return configFile;
    }

    public Path dataDir() {
        return dataDir;
    }

    /** Creates a new group with this node. The others join when they start. */
    public void bootstrap() {
        CliResult result =
                Distribution.run(List.of(script.toString(), "bootstrap", "--config", configFile.toString()), Map.of());
        if (result.exitCode() != 0) {
            throw new IllegalStateException(id + " was not bootstrapped: " + result.stderr());
        }
    }

    boolean isNew() {
        return !Files.exists(dataDir);
    }

    /** Starts the process and waits until it responds; it may not know a leader yet. */
    public void start() {
        launch();
        awaitLive();
    }

    /** Starts the process without waiting. */
    public void launch() {
        if (process.isAlive()) {
            throw new IllegalStateException(id + " is already running");
        }
        process.start();
    }

    /** Waits until the process responds. */
    public void awaitLive() {
        try {
            Awaitility.await(id)
                    .atMost(START_TIMEOUT)
                    .pollInterval(Duration.ofMillis(100))
                    .until(() -> !process.isAlive() || isLive());
        } catch (ConditionTimeoutException e) {
            throw new IllegalStateException(id + " does not respond; its last lines:\n" + process.lastLines(), e);
        }
        if (!process.isAlive()) {
            throw new IllegalStateException(
                    "%s exited with %d; its last lines:%n%s".formatted(id, process.awaitExit(), process.lastLines()));
        }
    }

    private boolean isLive() {
        try {
            return http.send("GET", "/health/live", null, PROBE_TIMEOUT).status() == 200;
        } catch (NoResponseException e) {
            return false;
        }
    }

    public boolean isRunning() {
        return process.isAlive();
    }

    /** Sends SIGKILL; the data stays. */
    public void kill9() {
        process.kill();
    }

    /** Sends SIGTERM, waits for the process to exit and returns the exit code. */
    public int terminate() {
        return process.terminate();
    }

    /** Waits until the process exits by itself; returns the exit code. */
    public int awaitExit() {
        return process.awaitExit();
    }

    /** Sends SIGHUP. */
    public void hangUp() {
        process.hangUp();
    }

    /** Sends SIGSTOP. */
    public void pause() {
        process.pause();
    }

    /** Sends SIGCONT. */
    public void resume() {
        process.resume();
    }

    /** Deletes the data directory, like a replaced disk. The node must be stopped. */
    public void wipeData() {
        if (process.isAlive()) {
            throw new IllegalStateException(id + " is still running");
        }
        TestDirectory.delete(dataDir);
    }

    /** All output to stdout and stderr since the first start. */
    public String log() {
        return process.output();
    }

    /** The end of {@link #log()}. */
    public String lastLines() {
        return process.lastLines();
    }

    /** Response of {@code GET /v1/node}, empty without a response within two seconds. */
    public Optional<JsonNode> status() {
        if (!process.isAlive()) {
            return Optional.empty();
        }
        try {
            JsonResponse response = http.send("GET", "/v1/node", null, PROBE_TIMEOUT);
            return response.status() == 200 ? Optional.of(response.body()) : Optional.empty();
        } catch (NoResponseException e) {
            return Optional.empty();
        }
    }

    /**
     * The query parameter {@code timeout} with the highest value that fits both this client's timeout and the API's
     * limit.
     */
    public static String longestWait() {
        return "timeout=" + Math.min(60, JsonClient.TIMEOUT.toSeconds() - 2) + "s";
    }

    /** As {@link #status}, for a node that must respond: waits as long as other requests. */
    public JsonNode requireStatus() {
        return get("/v1/node").orThrow();
    }

    /** Status of a store in {@code GET /v1/node}. */
    public JsonNode store(String name) {
        return findStore(name).orElseThrow(() -> new NoSuchElementException(id + " has no store " + name));
    }

    /** Status of a store, empty if the node has none of this name. */
    public Optional<JsonNode> findStore(String name) {
        for (JsonNode store : requireStatus().path("stores")) {
            if (store.path("name").asText().equals(name)) {
                return Optional.of(store);
            }
        }
        return Optional.empty();
    }

    public JsonResponse get(String path) {
        return send("GET", path, null);
    }

    public JsonResponse put(String path, Object body) {
        return send("PUT", path, body);
    }

    public JsonResponse post(String path, Object body) {
        return send("POST", path, body);
    }

    public JsonResponse patch(String path, Object body) {
        return send("PATCH", path, body);
    }

    /** Publishes a master ({@code host:port}), and registers the cluster if it is new. Does not wait for delivery. */
    public JsonResponse publish(String alias, String master) {
        return put("/v1/clusters/" + alias + "/master", Map.of("master", master, "register", true));
    }

    public JsonResponse delete(String path) {
        return send("DELETE", path, null);
    }

    /**
     * Sends a request, waiting at most 20 seconds.
     *
     * @throws NoResponseException without a response
     */
    public JsonResponse send(String method, String path, @Nullable Object body) {
        return http.send(method, path, body, JsonClient.TIMEOUT);
    }

    void close() {
        process.close();
    }

    @Override
    public String toString() {
        return id;
    }
}
