package io.heliograph.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.servers.Concurrently;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.ProcessHost;
import io.heliograph.it.servers.TestDirectory;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;

/** Three nodes as {@code heliograph init} configures them, with TLS and tokens. Each has its own Consul. */
final class SecureGroup implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration SOON = Duration.ofMinutes(2);

    record Node(String id, URI endpoint, ProcessHost process, ConsulServer consul) {}

    private final TestDirectory directory = TestDirectory.create("group");
    private final Path files = directory.path().resolve("bench");
    private final List<Node> nodes = new ArrayList<>();
    private final SSLContext tls;
    private final HttpClient http;
    private final String adminToken;

    /** Returns when all three nodes are voters. */
    SecureGroup() throws IOException {
        List<ConsulServer> consuls = Concurrently.start(Bench.IDS.stream()
                .<Supplier<ConsulServer>>map(id -> () -> Bench.startConsul(id))
                .toList());
        List<String> init = new ArrayList<>(
                List.of("init", "--group=bench", "--directory=" + files, "--data-dir=data", "--trust-server-keys"));
        for (String id : Bench.IDS) {
            String address = FreePorts.nextAddress();
            init.add(id + "=" + address + "," + FreePorts.next());
            List<String> server = List.of(
                    "env",
                    Bench.JAVA_OPTIONS + "=" + System.getenv().getOrDefault(Bench.JAVA_OPTIONS, ""),
                    Distribution.script().toString(),
                    "server",
                    "--config=" + configuration(id));
            nodes.add(new Node(
                    id,
                    URI.create("https://" + address),
                    new ProcessHost(TestDirectory.create(id), server),
                    consuls.get(nodes.size())));
        }
        command(init.toArray(String[]::new));
        Files.createSymbolicLink(directory.path().resolve("heliograph"), cliDirectory());
        adminToken = token("admin");
        tls = TestCredentials.trust(cliDirectory().resolve("ca.pem"));
        http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(tls)
                .build();
        for (Node node : nodes) {
            // the list of stores is the last section of the file
            Files.writeString(
                    configuration(node.id()),
                    "- { name: consul, type: consul, url: '" + node.consul().url() + "' }\n",
                    StandardOpenOption.APPEND);
        }
        command("bootstrap", "--config=" + configuration(nodes.get(0).id()));
        nodes.forEach(node -> node.process().start());
        await("three voters", () -> {
            List<String> voting = get(nodes.get(0), "/v1/members").findValuesAsText("voting");
            return Collections.frequency(voting, "true") == nodes.size();
        });
    }

    private Path configuration(String id) {
        return files.resolve(id).resolve("heliograph.yaml");
    }

    /** In the order of the endpoints in {@code cli.yaml}. */
    List<Node> nodes() {
        return nodes;
    }

    List<ConsulServer> consuls() {
        return nodes.stream().map(Node::consul).toList();
    }

    /** Has {@code cli.yaml}, the CA and the tokens. */
    Path cliDirectory() {
        return files.resolve("cli");
    }

    String token(String role) throws IOException {
        return Files.readString(cliDirectory().resolve(role + ".token")).strip();
    }

    SSLContext tls() {
        return tls;
    }

    /**
     * Runs the command {@code heliograph} as an administrator, and returns its standard output.
     *
     * @throws IllegalStateException unless the exit code is 0
     */
    String command(String... words) {
        CliResult result = Distribution.cli(
                List.of(words), Map.of("XDG_CONFIG_HOME", directory.path().toString()));
        if (result.exitCode() != 0) {
            throw new IllegalStateException("heliograph " + words[0] + " failed: " + result);
        }
        return result.stdout();
    }

    /** Does nothing if the node leads already. */
    void transferLeadership(Node to) {
        await(
                to.id() + " as the leader",
                () -> send(to, "POST", "/v1/leader", Map.of("to", to.id()))
                        .orThrow()
                        .path("leader")
                        .asText()
                        .equals(to.id()));
    }

    JsonNode get(Node node, String path) throws IOException, InterruptedException {
        return send(request(node, path).build()).orThrow();
    }

    JsonResponse send(Node node, String method, String path, Map<String, ?> body)
            throws IOException, InterruptedException {
        return send(request(node, path)
                .header("Content-Type", "application/json")
                .method(method, BodyPublishers.ofString(JSON.writeValueAsString(body)))
                .build());
    }

    private HttpRequest.Builder request(Node node, String path) {
        return HttpRequest.newBuilder(node.endpoint().resolve(path))
                .timeout(SOON)
                .header("Authorization", "Bearer " + adminToken);
    }

    private JsonResponse send(HttpRequest request) throws IOException, InterruptedException {
        HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
        return new JsonResponse(response.statusCode(), JSON.readTree(response.body()));
    }

    /** Repeats a condition that is false or throws, as a request does while a node starts or has no leader. */
    static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what).atMost(SOON).ignoreExceptions().until(condition);
    }

    @Override
    public void close() {
        nodes.forEach(node -> node.process().close());
        consuls().forEach(ConsulServer::close);
        directory.close();
    }
}
