package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.core.delivery.Delivery;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.daemon.health.HealthCollector;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.StateMachine;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.ReplicatedLog;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code GET /v1/events}: live changes of this node as server-sent events.
 *
 * <p>While there are clients, one thread compares the node's state with the previous one four times a second, and sends
 * the differences to all clients. A change that is undone between two comparisons is not sent. The first event of a
 * stream, {@code hello}, is the response of {@code GET /v1/node}, so that a client misses nothing when it reconnects. A
 * stream ends when its token is revoked or changed.
 */
public final class EventsApi implements AutoCloseable {

    static final int MAX_STREAMS = 200;

    private static final Logger LOG = LoggerFactory.getLogger(EventsApi.class);
    private static final long COMPARE_MILLIS = 250;
    private static final long COMPARISONS_PER_KEEP_ALIVE = 15_000 / COMPARE_MILLIS;

    @ResponseSchema("LeaderEvent")
    record LeaderEvent(@Nullable String leader, long term, boolean hasQuorum) {}

    @ResponseSchema("MasterEvent")
    record MasterEvent(
            String cluster,
            @Nullable String from,
            @Nullable String to,
            @JsonInclude(Include.NON_NULL) MasterChange.@Nullable Kind kind,
            @JsonUnwrapped HistoryApi.@Nullable Cause cause) {}

    @ResponseSchema("DriftEvent")
    record DriftEvent(String store, long drifted) {}

    @ResponseSchema("RemovedStore")
    record RemovedStore(String name, String state) {}

    private final ReplicatedLog log;
    private final StateMachine machine;
    private final Delivery delivery;
    private final HealthCollector health;
    private final Set<EventStream> streams = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("events", true));

    // guarded by this, with all fields below
    private boolean closed;
    /** Whether the previous state is known, and {@link #run} is scheduled. */
    private boolean hasPrevious;

    private long lastId;
    private long comparisons;
    private String leader = "";
    private long index = -1;
    private Map<String, String> masters = Map.of();
    private Map<String, StoreStatus> stores = Map.of();

    public EventsApi(LocalNode node, HealthCollector health) {
        this.log = node.log();
        this.machine = node.machine();
        this.delivery = node.delivery();
        this.health = health;
    }

    public void addTo(Router router) {
        router.addStream("/v1/events", this::open);
    }

    /**
     * Starts a stream.
     *
     * @throws HttpProblem 503 when there are too many
     */
    private void open(Response response, Callback callback, BooleanSupplier authorized) {
        EventStream stream = new EventStream(response, callback, authorized, streams::remove);
        synchronized (this) {
            if (closed || streams.size() >= MAX_STREAMS) {
                throw new HttpProblem(
                        ProblemKind.BUSY,
                        closed
                                ? "this node is stopping"
                                : "already " + MAX_STREAMS + " event streams; retry in a moment");
            }
            if (!hasPrevious) {
                // before hello is built: a change in between is then sent twice instead of never
                compare(false);
                hasPrevious = true;
                compareLater();
            }
            String hello = "retry: 2000\n\n" + format(0, "hello", health.ownStatus());
            response.setStatus(200);
            response.getHeaders().put("Content-Type", "text/event-stream; charset=UTF-8");
            response.getHeaders().put("Cache-Control", "no-store");
            response.getHeaders().put("X-Accel-Buffering", "no");
            streams.add(stream);
            stream.send(hello);
        }
    }

    private static String format(long id, String type, Object data) {
        return "id: " + id + "\nevent: " + type + "\ndata: " + Json.text(data) + "\n\n";
    }

    private void compareLater() {
        timer.schedule(this::run, COMPARE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private synchronized void run() {
        if (closed || streams.isEmpty()) {
            hasPrevious = false;
            return;
        }
        compareLater();
        try {
            streams.forEach(EventStream::endUnlessAuthorized);
            compare(true);
            if (++comparisons % COMPARISONS_PER_KEEP_ALIVE == 0) {
                streams.forEach(stream -> stream.send(": keep-alive\n\n"));
            }
        } catch (RuntimeException e) {
            LOG.warn("Cannot send events: {}", e.toString());
        }
    }

    /**
     * Replaces the previous state with the current one.
     *
     * @param send whether to send the differences
     */
    private void compare(boolean send) {
        compareLeader(send);
        compareMasters(send);
        compareStores(send);
    }

    private void event(boolean send, String type, Object data) {
        if (send) {
            String event = format(++lastId, type, data);
            streams.forEach(stream -> stream.send(event));
        }
    }

    private void compareLeader(boolean send) {
        RaftStatus status = log.status();
        String current = status.leader().orElse("") + " " + status.term() + " " + status.hasQuorum();
        if (!current.equals(leader)) {
            leader = current;
            event(send, "leader", new LeaderEvent(status.leader().orElse(null), status.term(), status.hasQuorum()));
        }
    }

    private void compareMasters(boolean send) {
        long applied = machine.state().lastIndex();
        if (applied == index) {
            return;
        }
        index = applied;
        Map<String, String> current = new HashMap<>();
        for (RegisteredCluster cluster : machine.state().clusters().all()) {
            // the entry that is being applied is not in the history yet
            boolean isEarly = cluster.revision().index() > applied
                    && cluster.revision().epoch() == machine.state().epoch()
                    && masters.containsKey(cluster.alias());
            current.put(
                    cluster.alias(),
                    isEarly
                            ? masters.get(cluster.alias())
                            : cluster.master().address().toString());
        }
        Map<String, MasterChange> latestChanges = new HashMap<>();
        machine.state().history().all().forEach(change -> latestChanges.put(change.alias(), change));
        current.forEach((alias, master) -> {
            String previous = masters.get(alias);
            if (!master.equals(previous)) {
                event(send, "master", master(alias, previous, master, latestChanges.get(alias)));
            }
        });
        masters.forEach((alias, master) -> {
            if (!current.containsKey(alias)) {
                event(send, "master", master(alias, master, null, null));
            }
        });
        masters = current;
    }

    private static MasterEvent master(
            String alias, @Nullable String from, @Nullable String to, @Nullable MasterChange change) {
        return change != null && change.to().toString().equals(to)
                ? new MasterEvent(alias, from, to, change.kind(), HistoryApi.Cause.of(change))
                : new MasterEvent(alias, from, to, null, null);
    }

    private void compareStores(boolean send) {
        Map<String, StoreStatus> current = new HashMap<>();
        for (StoreStatus status : delivery.status()) {
            current.put(status.name(), status);
            StoreStatus previous = stores.get(status.name());
            if (previous == null || !isSame(previous, status)) {
                event(send, "store", health.store(status));
            }
            if (previous != null && previous.drifted() != status.drifted()) {
                event(send, "drift", new DriftEvent(status.name(), status.drifted()));
            }
        }
        stores.keySet().forEach(name -> {
            if (!current.containsKey(name)) {
                event(send, "store", new RemovedStore(name, "removed"));
            }
        });
        stores = current;
    }

    /** Ignores the lag, which changes all the time. */
    private static boolean isSame(StoreStatus one, StoreStatus other) {
        return one.state() == other.state()
                && one.pending() == other.pending()
                && one.drifted() == other.drifted()
                && one.headRevision().equals(other.headRevision())
                && one.deliveredRevision().equals(other.deliveredRevision())
                && one.lastError().equals(other.lastError());
    }

    /** Ends all streams, and rejects new ones. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        timer.shutdownNow();
        streams.forEach(EventStream::end);
    }
}
