package io.heliograph.kv.consul;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.kv.Limits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * The part of Consul's HTTP API that the adapter uses: reading a key or a range, transactions, and a plain write with
 * {@code cas}. Tests can add faults for the next requests.
 */
final class FakeConsul implements AutoCloseable {

    static final int MAX_BODY = 512 * 1024;

    /** A key as Consul holds it. Flags are unsigned. */
    record Stored(String value, String flags, long modifyIndex) {}

    /** Replaces or delays the response to the next read or write. */
    @FunctionalInterface
    interface Fault {
        /**
         * @param proceed processes the request and responds
         */
        void apply(HttpExchange exchange, Proceed proceed) throws IOException;
    }

    @FunctionalInterface
    interface Proceed {
        void run() throws IOException;
    }

    private static final String CONSISTENT = "consistent";
    private static final ObjectMapper JSON = new ObjectMapper();

    private static final String DENIED = "Permission denied";

    final Queue<Fault> onRead = new ConcurrentLinkedQueue<>();
    final Queue<Fault> onWrite = new ConcurrentLinkedQueue<>();

    /** Method, raw path and query of each request. */
    final Queue<String> requests = new ConcurrentLinkedQueue<>();

    /** Keys without read permission. */
    final Set<String> denied = ConcurrentHashMap.newKeySet();

    final Queue<String> tokens = new ConcurrentLinkedQueue<>();

    private final Map<String, Stored> keys = new TreeMap<>();
    private final HttpServer server;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final CountDownLatch closing = new CountDownLatch(1);
    private long index = 10;

    FakeConsul() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 50);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/v1/", this::handle);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    synchronized void put(String key, String value, String flags) {
        keys.put(key, new Stored(value, flags, ++index));
    }

    synchronized void remove(String key) {
        keys.remove(key);
    }

    synchronized Map<String, Stored> keys() {
        return new TreeMap<>(keys);
    }

    /** All keys except Heliograph's own. */
    Map<String, Stored> entries() {
        Map<String, Stored> entries = keys();
        entries.keySet().removeIf(Limits::isReserved);
        return entries;
    }

    long writes() {
        return requests.stream()
                .filter(request -> request.startsWith("PUT") && !request.contains(CONSISTENT))
                .count();
    }

    /** Does not respond until the fake is closed. */
    Fault hang() {
        return (exchange, proceed) -> await(Long.MAX_VALUE);
    }

    /** Sends one byte every 20 ms. */
    Fault trickle() {
        return (exchange, proceed) -> {
            exchange.sendResponseHeaders(200, 0);
            while (!await(20)) {
                exchange.getResponseBody().write(' ');
                exchange.getResponseBody().flush();
            }
        };
    }

    /** Processes the request and closes the connection without a response. */
    Fault loseResponse() {
        return (exchange, proceed) -> write(exchange);
    }

    static Fault dropConnection() {
        return (exchange, proceed) -> {};
    }

    static Fault respond(int status, String text) {
        return (exchange, proceed) -> send(exchange, status, text);
    }

    /** Runs {@code rival} before the request is processed. */
    static Fault runFirst(Runnable rival) {
        return (exchange, proceed) -> {
            rival.run();
            proceed.run();
        };
    }

    @Override
    public void close() {
        closing.countDown();
        server.stop(0);
        threads.shutdownNow();
    }

    private boolean await(long millis) {
        try {
            return closing.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    private void handle(HttpExchange exchange) throws IOException {
        requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
        String token = exchange.getRequestHeaders().getFirst("X-Consul-Token");
        if (token != null) {
            tokens.add(token);
        }
        boolean isGet = exchange.getRequestMethod().equals("GET");
        boolean isRead = isGet || exchange.getRequestURI().toString().contains(CONSISTENT);
        Fault fault = (isRead ? onRead : onWrite).poll();
        Proceed proceed = () -> {
            Response response = isGet ? read(exchange) : write(exchange);
            send(exchange, response.status(), response.text());
        };
        try (exchange) {
            if (fault == null) {
                proceed.run();
            } else {
                fault.apply(exchange, proceed);
            }
        }
    }

    private synchronized Response read(HttpExchange exchange) {
        String key = exchange.getRequestURI().getPath().substring("/v1/kv/".length());
        String query = exchange.getRequestURI().getQuery();
        boolean recurse = query != null && query.contains("recurse");
        if (denied.contains(key)) {
            return new Response(403, DENIED);
        }
        ArrayNode found = JSON.createArrayNode();
        keys.forEach((name, stored) -> {
            if (recurse ? name.startsWith(key) : name.equals(key)) {
                found.add(describe(name, stored));
            }
        });
        exchange.getResponseHeaders().add("X-Consul-Index", Long.toString(index));
        return found.isEmpty() ? new Response(404, "") : new Response(200, found.toString());
    }

    private static ObjectNode describe(String key, Stored stored) {
        byte[] value = stored.value().getBytes(StandardCharsets.UTF_8);
        ObjectNode node = JSON.createObjectNode()
                .put("LockIndex", 0)
                .put("Key", key)
                .put("Flags", new BigInteger(stored.flags()))
                .put("CreateIndex", stored.modifyIndex())
                .put("ModifyIndex", stored.modifyIndex());
        return value.length == 0
                ? node.putNull("Value")
                : node.put("Value", Base64.getEncoder().encodeToString(value));
    }

    private synchronized Response write(HttpExchange exchange) throws IOException {
        byte[] body = exchange.getRequestBody().readAllBytes();
        if (body.length > MAX_BODY) {
            return new Response(413, "Request body too large, max size: 524288 bytes.");
        }
        String path = exchange.getRequestURI().getPath();
        return path.equals("/v1/txn") ? transact(JSON.readTree(body)) : putKey(exchange, path, body);
    }

    private Response transact(JsonNode operations) {
        if (operations.size() > 64) {
            return new Response(413, "Transaction contains too many operations (" + operations.size() + " > 64)");
        }
        ArrayNode errors = JSON.createArrayNode();
        List<JsonNode> accepted = new ArrayList<>();
        for (JsonNode wrapped : operations) {
            JsonNode operation = wrapped.get("KV");
            String key = operation.get("Key").asText();
            boolean isStale = switch (operation.get("Verb").asText()) {
                case "get" -> indexOf(key) == 0 || denied.contains(key);
                case "cas" -> indexOf(key) != operation.get("Index").asLong();
                case "delete-cas", "check-index" ->
                    indexOf(key) == 0 || indexOf(key) != operation.get("Index").asLong();
                case "check-not-exists" -> indexOf(key) != 0;
                default -> false;
            };
            if (isStale) {
                errors.addObject()
                        .put("OpIndex", accepted.size())
                        .put("What", errorText(operation.get("Verb").asText(), key));
            }
            accepted.add(operation);
        }
        if (!errors.isEmpty()) {
            return new Response(409, "{\"Results\":null,\"Errors\":" + errors + "}");
        }
        ArrayNode results = JSON.createArrayNode();
        if (accepted.stream()
                .allMatch(operation -> operation.get("Verb").asText().equals("get"))) {
            accepted.forEach(operation -> results.addObject()
                    .set(
                            "KV",
                            describe(
                                    operation.get("Key").asText(),
                                    keys.get(operation.get("Key").asText()))));
        } else {
            index++;
            accepted.forEach(this::execute);
            accepted.stream()
                    .map(operation -> operation.get("Key").asText())
                    .filter(keys::containsKey)
                    .forEach(key -> results.addObject()
                            .set("KV", describe(key, keys.get(key)).putNull("Value")));
        }
        return new Response(200, "{\"Results\":" + results + ",\"Errors\":null}");
    }

    private String errorText(String verb, String key) {
        if (!verb.equals("get")) {
            return "failed to set key \"" + key + "\", index is stale";
        }
        return denied.contains(key) ? DENIED : "key \"" + key + "\" doesn't exist";
    }

    private void execute(JsonNode operation) {
        String key = operation.get("Key").asText();
        switch (operation.get("Verb").asText()) {
            case "set", "cas" -> {
                byte[] value =
                        Base64.getDecoder().decode(operation.path("Value").asText(""));
                String text = new String(value, StandardCharsets.UTF_8);
                keys.put(key, new Stored(text, operation.get("Flags").asText(), index));
            }
            case "delete", "delete-cas" -> keys.remove(key);
            default -> {}
        }
    }

    private Response putKey(HttpExchange exchange, String path, byte[] body) {
        String key = path.substring("/v1/kv/".length());
        Map<String, String> query = new TreeMap<>();
        for (String part : exchange.getRequestURI().getQuery().split("&")) {
            query.put(part.substring(0, part.indexOf('=')), part.substring(part.indexOf('=') + 1));
        }
        if (indexOf(key) != Long.parseLong(query.getOrDefault("cas", "-1"))) {
            return new Response(200, "false");
        }
        keys.put(key, new Stored(new String(body, StandardCharsets.UTF_8), query.getOrDefault("flags", "0"), ++index));
        return new Response(200, "true");
    }

    private long indexOf(String key) {
        Stored stored = keys.get(key);
        return stored == null ? 0 : stored.modifyIndex();
    }

    private static void send(HttpExchange exchange, int status, String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        exchange.getRequestBody().readAllBytes();
        exchange.getResponseHeaders().add("Content-Type", "application/json");
        if (status == 429) {
            exchange.getResponseHeaders().add("Retry-After", "5");
        }
        exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
        if (bytes.length > 0) {
            exchange.getResponseBody().write(bytes);
        }
    }

    private record Response(int status, String text) {}
}
