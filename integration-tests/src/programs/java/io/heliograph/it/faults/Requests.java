package io.heliograph.it.faults;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.faults.Client.End;
import io.heliograph.it.faults.Client.Response;
import io.heliograph.it.faults.Operation.Kind;
import io.heliograph.it.faults.Operation.Outcome;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Sends the operations of the workload and records each in the history when it has ended. Threads: any. */
final class Requests {
    /** Prefix of the keys of masters. */
    static final String MASTERS = "mysql/master/";

    /** Prefix of the aliases of the clusters that are added and removed. */
    static final String TRANSIENT = "transient";

    private final Client client;
    private final History history;
    private final Timeline timeline;
    private final Findings findings;
    private final LongSupplier clock;

    Requests(Client client, History history, Timeline timeline, Findings findings, LongSupplier clock) {
        this.client = client;
        this.history = history;
        this.timeline = timeline;
        this.findings = findings;
        this.clock = clock;
    }

    /** The fields of an {@link Operation} that are known before the request is sent. */
    private record Intent(
            long id,
            Kind kind,
            String key,
            @Nullable String value,
            @Nullable String expected,
            long generation) {}

    CompletableFuture<Operation> put(FaultNode node, String key) {
        return put(node, key, 0);
    }

    CompletableFuture<Operation> put(FaultNode node, String key, int paddingBytes) {
        long id = history.nextId();
        String value = "v" + id + "x".repeat(paddingBytes);
        String body = Client.json(Map.of("value", value));
        return send(node, new Intent(id, Kind.PUT, key, value, null, 0), "PUT", "/v1/kv/" + key, body);
    }

    CompletableFuture<Operation> register(FaultNode node, String alias) {
        long id = history.nextId();
        String master = uniqueMaster(id);
        String body = Client.json(Map.of("master", master, "register", true));
        Intent intent = new Intent(id, Kind.REGISTER, MASTERS + alias, master, null, 0);
        return send(node, intent, "PUT", "/v1/clusters/" + alias + "/master", body);
    }

    /**
     * @param generation 0 for none
     */
    CompletableFuture<Operation> publish(FaultNode node, String alias, @Nullable String expected, long generation) {
        long id = history.nextId();
        String master = uniqueMaster(id);
        Map<String, Object> body = new HashMap<>(Map.of("master", master, "reason", "operation " + id));
        if (expected != null) {
            body.put("expected", expected);
        }
        if (generation > 0) {
            body.put("generation", generation);
        }
        Intent intent = new Intent(id, Kind.PUBLISH, MASTERS + alias, master, expected, generation);
        return send(node, intent, "PUT", "/v1/clusters/" + alias + "/master", Client.json(body));
    }

    CompletableFuture<Operation> add(FaultNode node, String alias, boolean hasReplica) {
        long id = history.nextId();
        String master = uniqueMaster(id);
        List<String> replicas = hasReplica ? List.of(uniqueMaster(history.nextId())) : List.of();
        String body = Client.json(Map.of("master", master, "servers", replicas));
        return send(
                node, new Intent(id, Kind.ADD, MASTERS + alias, master, null, 0), "PUT", "/v1/clusters/" + alias, body);
    }

    CompletableFuture<Operation> remove(FaultNode node, String alias) {
        Intent intent = new Intent(history.nextId(), Kind.REMOVE, MASTERS + alias, null, null, 0);
        return send(node, intent, "DELETE", "/v1/clusters/" + alias, null);
    }

    static boolean isTransient(String key) {
        return key.startsWith(MASTERS + TRANSIENT);
    }

    CompletableFuture<Operation> read(FaultNode node, String key) {
        Intent intent = new Intent(history.nextId(), Kind.READ, key, null, null, 0);
        return send(node, intent, "GET", "/v1/kv/" + key, null);
    }

    /** The nodes probe some of these addresses, so all are closed ports on loopback. */
    private static String uniqueMaster(long id) {
        return "127.%d.%d.%d:1".formatted(id >> 16 & 255, id >> 8 & 255, id & 255);
    }

    private CompletableFuture<Operation> send(
            FaultNode node, Intent intent, String method, String path, @Nullable String body) {
        long start = clock.getAsLong();
        // an add can wait for the log twice: for a barrier, and for its commit
        Duration timeout = Client.TIMEOUT.multipliedBy(intent.kind() == Kind.ADD ? 2 : 1);
        return client.send(node.url(), method, path, body, timeout).thenApply(response -> {
            Operation operation = operation(node, intent, start, clock.getAsLong(), response);
            history.add(operation);
            checkResponse(operation, response);
            return operation;
        });
    }

    static Outcome outcome(boolean isRead, Response response) {
        if (response.status() == 200 || (isRead && response.status() == 404)) {
            return Outcome.DONE;
        }
        boolean isRefusal = response.end() == End.NEVER_SENT
                || (response.status() >= 400 && response.status() < 500)
                || (response.status() == 503
                        && !"unknown".equals(response.body().path("outcome").asText()));
        return isRefusal ? Outcome.REFUSED : Outcome.UNKNOWN;
    }

    private static Operation operation(FaultNode node, Intent intent, long start, long end, Response response) {
        Outcome outcome = outcome(intent.kind() == Kind.READ, response);
        JsonNode body = response.body();
        long revision = outcome == Outcome.DONE ? body.path("revision").asLong() : 0;
        String field = intent.kind() == Kind.READ ? "value" : "actual";
        String seen = body.path(field).isTextual() ? body.path(field).asText() : null;
        String master = body.at("/entries/0/value").asText();
        if (intent.kind() == Kind.ADD && outcome == Outcome.DONE && !master.equals(intent.value())) {
            outcome = Outcome.REFUSED;
            seen = master;
        } else if (intent.kind() == Kind.REMOVE
                && outcome == Outcome.DONE
                && !body.path("changed").asBoolean(true)) {
            outcome = Outcome.REFUSED; // which is right only if the alias was not registered
            revision = 0;
            seen = "";
        }
        String changed = body.path("changed").isBoolean() ? ", changed " + body.path("changed") : "";
        String problem =
                body.path("detail").isTextual() ? ": " + body.path("detail").asText() : "";
        return new Operation(
                intent.id(),
                intent.kind(),
                intent.key(),
                intent.value(),
                intent.expected(),
                intent.generation(),
                node.id(),
                start,
                end,
                outcome,
                revision,
                seen,
                response.detail() + changed + problem);
    }

    private void checkResponse(Operation operation, Response response) {
        if (response.end() == End.TIMED_OUT
                && timeline.wasReachable(operation.node(), operation.start(), operation.end())) {
            findings.add(Violation.other("timeout: a running and reachable node did not respond: " + operation));
        }
        if (response.status() == 500) {
            findings.add(Violation.other("internal error: " + operation));
        }
        if (operation.isCommitted() && !response.body().path("changed").asBoolean(true)) {
            findings.add(Violation.other("written twice: the response says that nothing changed: " + operation));
        }
    }
}
