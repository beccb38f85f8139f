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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A namespace, and a minimal client that replaces EndpointSlices without a {@code resourceVersion}, as many at a time
 * as a node does.
 */
final class RawKubernetes implements StoreBench.Store {
    private static final int PARALLEL_WRITES = 16;
    private static final Pattern VERSION = Pattern.compile("\"resourceVersion\":\"(\\d+)\"");
    private static final String SLICE = """
            {"apiVersion":"discovery.k8s.io/v1","kind":"EndpointSlice","metadata":{"name":"raw-%s"},"addressType":"IPv4",
             "endpoints":[{"addresses":["192.0.2.1"]}],"ports":[{"name":"sql","port":%d}]}""";

    private final String namespace;
    private final Path login;
    private final String slices;
    private final String token;
    private final HttpClient http;
    private int created;

    /**
     * Of the last event. Without one, the API server would wait for its cache to reach etcd's revision, which takes a
     * write of an EndpointSlice.
     */
    private volatile String version = "0";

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
        Stream<String> first = openWatch();
        Thread thread = new Thread(
                // the API server ends the watch of a client that falls behind
                () -> Stream.iterate(first, ended -> openWatch())
                        .forEach(events -> events.forEach(event -> {
                            Matcher found = VERSION.matcher(event);
                            if (!found.find()) {
                                throw new IllegalStateException("the watch has failed: " + event);
                            }
                            version = found.group(1);
                            changed.run();
                        })),
                "watch-" + namespace);
        thread.setUncaughtExceptionHandler((unused, failure) -> {
            if (failure instanceof IllegalStateException) { // otherwise, the server has been stopped
                System.err.println(failure.getMessage());
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private Stream<String> openWatch() {
        return http.sendAsync(request("?watch=true&resourceVersion=" + version).build(), BodyHandlers.ofLines())
                .join()
                .body();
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
        HttpRequest.BodyPublisher body = BodyPublishers.ofString(SLICE.formatted(Bench.alias(cluster), port));
        HttpRequest.Builder request = cluster < created
                ? request("/raw-" + Bench.alias(cluster)).PUT(body)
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
