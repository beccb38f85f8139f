package io.heliograph.it.stores;

import static org.awaitility.Awaitility.await;

import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.KubernetesApiServer;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kubernetes with the shipped Role. The value of a head key stands for the endpoint of its EndpointSlice. */
@Tag("standalone")
@Tag("stores")
class DocumentedKubernetesIT extends DocumentedStoreContract {

    private static final String NAMESPACE = "--namespace=databases";
    private static final int BATCHES = 6;

    @AutoClose
    private KubernetesApiServer server;

    private Path directory;

    @Override
    Map<String, Object> prepare(Path secretFile) throws IOException {
        server = KubernetesApiServer.start();
        Path login = server.prepareStore("databases");
        directory = secretFile.getParent();
        Files.copy(login.resolve("token"), secretFile);
        Files.copy(login.resolve("ca.crt"), directory.resolve("ca.crt"));
        return Map.of(
                "type",
                "kubernetes",
                "namespace",
                "databases",
                "url",
                server.url(),
                "service-account",
                directory.toString());
    }

    private static String slice(String head) {
        return head.replace("mysql/master/", "endpointslice/") + "-master";
    }

    @Override
    void put(String key, String value) {
        server.kubectl(
                NAMESPACE,
                "patch",
                slice(key),
                "--type=merge",
                "--patch=endpoints: [{addresses: [%s]}]"
                        .formatted(HostPort.parse(value).host()));
    }

    @Override
    String get(String key) {
        return server.kubectl(
                        NAMESPACE, "get", slice(key), "--output=jsonpath={.endpoints[*].addresses[*]}:{.ports[*].port}")
                .strip();
    }

    @Test
    void when_the_watch_is_denied_then_that_is_a_condition_until_it_is_permitted() throws IOException {
        Path role = Documentation.file("deploy/kubernetes/store/role.yaml");
        Path withoutWatch = Files.writeString(
                directory.resolve("role.yaml"), Files.readString(role).replace(" watch,", ""));
        server.kubectl(NAMESPACE, "apply", "--filename=" + withoutWatch);
        try {
            node().terminate(); // an open watch keeps its permission
            node().start();
            await().atMost(SOON).ignoreExceptions().untilAsserted(() -> publish("shop", MASTER));
            assertWatchIsReported("HTTP 403 for the verb watch");
        } finally {
            server.kubectl(NAMESPACE, "apply", "--filename=" + role);
        }
        await().atMost(SOON).until(this::lastError, String::isEmpty);
    }

    @Test
    @Override
    void when_the_store_holds_more_than_the_heap_then_the_node_still_repairs_and_publishes() throws Exception {
        publish("stock", MASTER);
        String slice = """
    {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
     "metadata": {"generateName": "large-", "annotations": {"a": "%s"}, "labels": {"large": "%d",
       "app.kubernetes.io/managed-by": "heliograph", "endpointslice.kubernetes.io/managed-by": "heliograph.io"}}}
    """;
        try {
            for (int batch = 0; batch < BATCHES; batch++) {
                Path fifty = Files.writeString(
                        directory.resolve("large.json"),
                        slice.formatted("x".repeat(250_000), batch).repeat(50));
                server.kubectl(NAMESPACE, "create", "--validate=false", "--filename=" + fifty);
            }
            put("mysql/master/stock", "192.0.2.66:3306");
            awaitMaster("stock", MASTER);
            publish("stock", "192.0.2.2:3306");

            node().publish("new", MASTER).orThrow();
            await().atMost(SOON).until(this::lastError, error -> error.contains("exceed the read limit"));
        } finally {
            for (int batch = 0; batch < BATCHES; batch++) {
                server.kubectl(
                        "delete",
                        "--raw=/apis/discovery.k8s.io/v1/namespaces/databases/endpointslices?labelSelector=large="
                                + batch);
            }
        }
        awaitMaster("new", MASTER);
    }
}
