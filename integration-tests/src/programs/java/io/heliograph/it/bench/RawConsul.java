package io.heliograph.it.bench;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.it.servers.ConsulServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;

/** Minimal client that measures the raw limit: it writes the same keys to the same Consul and compares nothing. */
final class RawConsul {
    /** Data that the client writes for each cluster. The nodes write both. */
    enum Writes {
        KEYS,
        KEYS_AND_SERVICE
    }

    /** Head of the keys of a cluster. */
    static final String SINGLE_HEAD = "raw/single/" + Bench.alias(0);

    /** Consul's limit of operations per transaction. */
    private static final int MAX_OPERATIONS = 64;

    private static final String NODE = "raw-masters";

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final String url;
    private final Writes writes;
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** Changes each key and service on each write: Consul skips unchanged ones. */
    private final AtomicLong revision = new AtomicLong(System.nanoTime());

    RawConsul(ConsulServer server, Writes writes) {
        this.url = server.url();
        this.writes = writes;
        if (writes == Writes.KEYS_AND_SERVICE) {
            Map<String, Object> node = Map.of("Node", NODE, "Address", "127.0.0.1");
            transact(List.of(Map.of("Node", Map.of("Verb", "set", "Node", node))));
        }
    }

    static String head(int cluster) {
        return "raw/master/" + Bench.alias(cluster);
    }

    /** Returns the seconds for {@link #publish} in all Consuls in parallel. */
    static double publishInAll(Collection<ConsulServer> consuls, int clusters, Writes writes) {
        List<Callable<Void>> tasks = consuls.stream()
                .map(consul -> new RawConsul(consul, writes))
                .<Callable<Void>>map(client -> () -> {
                    client.publish(clusters);
                    return null;
                })
                .toList();
        long started = System.nanoTime();
        Bench.inParallel(tasks);
        return Bench.seconds(started);
    }

    /** Prepares one transaction for each cluster and Consul. */
    static Burst separateTransactions(Collection<ConsulServer> consuls, int clusters, Writes writes) {
        List<Burst.Put> puts = new ArrayList<>();
        for (ConsulServer consul : consuls) {
            RawConsul client = new RawConsul(consul, writes);
            URI uri = URI.create(consul.url() + "/v1/txn");
            for (int i = 0; i < clusters; i++) {
                puts.add(new Burst.Put(
                        uri,
                        JSON.valueToTree(client.set(head(i), "127.0.0.1:3306")).toString()));
            }
        }
        return new Burst(puts);
    }

    /** Writes each cluster, in as few transactions as Consul allows, one after the other. */
    void publish(int clusters) {
        List<Map<String, Object>> operations = new ArrayList<>();
        for (int i = 0; i < clusters; i++) {
            List<Map<String, Object>> next = set(head(i), "127.0.0.1:3306");
            if (operations.size() + next.size() > MAX_OPERATIONS) {
                transact(operations);
                operations.clear();
            }
            operations.addAll(next);
        }
        transact(operations);
    }

    /** Writes one cluster. */
    void publishOne(String head, String master) {
        transact(set(head, master));
    }

    private List<Map<String, Object>> set(String head, String value) {
        List<Map<String, Object>> operations = new ArrayList<>();
        long next = revision.incrementAndGet();
        for (String suffix : List.of("", "/hostname", "/port", "/ipv4", "/ipv6")) {
            Map<String, Object> operation = new LinkedHashMap<>();
            operation.put("Verb", "set");
            operation.put("Key", head + suffix);
            operation.put("Value", Base64.getEncoder().encodeToString(value.getBytes(StandardCharsets.UTF_8)));
            operation.put("Flags", next);
            operations.add(Map.of("KV", operation));
        }
        if (writes == Writes.KEYS_AND_SERVICE) {
            String name = head.replace('/', '-');
            Map<String, String> meta = Map.of("cluster", name, "revision", Long.toString(next));
            Map<String, Object> service =
                    Map.of("ID", name, "Service", name, "Address", "127.0.0.1", "Port", 3306, "Meta", meta);
            operations.add(Map.of("Service", Map.of("Verb", "set", "Node", NODE, "Service", service)));
        }
        return operations;
    }

    private void transact(List<Map<String, Object>> operations) {
        try {
            HttpResponse<String> response = http.send(
                    HttpRequest.newBuilder(URI.create(url + "/v1/txn"))
                            .timeout(TIMEOUT)
                            .PUT(BodyPublishers.ofByteArray(JSON.writeValueAsBytes(operations)))
                            .build(),
                    BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                throw new IllegalStateException("Consul returned " + response.statusCode() + ": " + response.body());
            }
        } catch (IOException e) {
            throw new IllegalStateException("cannot write to Consul: " + e, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
