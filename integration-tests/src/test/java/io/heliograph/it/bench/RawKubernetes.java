package io.heliograph.it.bench;

import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.servers.KubernetesApiServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A namespace, and a minimal client that replaces EndpointSlices without a {@code resourceVersion}, as many at a time as a node does. */
final class RawKubernetes implements StoreBench.Store {
    private static final int PARALLEL_WRITES = 16;
    private static final String SLICE =
            """
            {"apiVersion":"discovery.k8s.io/v1","kind":"EndpointSlice","metadata":{"name":"raw%d"},"addressType":"IPv4",
             "endpoints":[{"addresses":["192.0.2.1"]}],"ports":[{"name":"sql","port":%d}]}""";

    private final String namespace;
    private final Path login;
    private final String slices;
    private final String token;
    private final HttpClient http;
    private int created;

    RawKubernetes(KubernetesApiServer server, String namespace) throws IOException {
        this.namespace = namespace;
        login = server.prepareStore(namespace);
        slices = server.url() + "/apis/discovery.k8s.io/v1/namespaces/" + namespace + "/endpointslices";
        token = Files.readString(login.resolve("token"));
        http = HttpClient.newBuilder()
                .sslContext(TestCredentials.trust(login.resolve("ca.crt")))
                .build();
    }

    @Override
    public Map<String, Object> configuration() {
        return Map.of(
                "name",
                "kubernetes",
                "type",
                "kubernetes",
                "namespace",
                namespace,
                "kubeconfig",
                login.resolve("kubeconfig").toString());
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(slices + path))
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", "application/json");
    }

    @Override
    public void watch(Runnable changed) {
        // Without a version, the API server waits for its cache to reach etcd's revision, which takes a write of an
        // EndpointSlice.
        HttpResponse<Stream<String>> events = http.sendAsync(
                        request("?watch=true&resourceVersion=0").build(), BodyHandlers.ofLines())
                .join();
        Thread thread = new Thread(() -> events.body().forEach(event -> changed.run()), "watch-" + namespace);
        thread.setUncaughtExceptionHandler(
                (unused, failure) -> {}); // the stream ends with the server; before that, the benchmark times out
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void write(int clusters, int port) {
        if (clusters == 1) {
            writeOne(0, port);
        } else {
            Bench.inParallel(IntStream.range(0, PARALLEL_WRITES)
                    .<Callable<Void>>mapToObj(first -> () -> {
                        for (int cluster = first; cluster < clusters; cluster += PARALLEL_WRITES) {
                            writeOne(cluster, port);
                        }
                        return null;
                    })
                    .toList());
        }
        created = Math.max(created, clusters);
    }

    private void writeOne(int cluster, int port) {
        HttpRequest.BodyPublisher body = BodyPublishers.ofString(SLICE.formatted(cluster, port));
        HttpRequest.Builder request = cluster < created
                ? request("/raw" + cluster).PUT(body)
                : request("").POST(body);
        try {
            HttpResponse<String> response = http.send(request.build(), BodyHandlers.ofString());
            if (response.statusCode() > 201) {
                throw new IllegalStateException(
                        "the API server returned " + response.statusCode() + ": " + response.body());
            }
        } catch (IOException e) {
            throw new IllegalStateException("cannot write to the API server: " + e, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
