package io.heliograph.core.delivery;

import static io.heliograph.core.delivery.DeliveryWorker.PARKED_PAUSE;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Impact;
import io.heliograph.core.delivery.DeliveryWorker.Write;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoreResult.AlreadyCurrent;
import io.heliograph.kv.StoreResult.Conflict;
import io.heliograph.kv.StoreResult.Delivered;
import io.heliograph.kv.StoreResult.Fenced;
import io.heliograph.kv.StoreResult.Rejected;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the replica lists of one {@link DeliveryWorker}, with retries that never keep a master waiting.
 *
 * <p>Threads: the worker's; {@link #warning} any.
 */
final class ReplicaListWriter {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaListWriter.class);

    /** The first pause before a failed list is written again. */
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /** After a list has timed out again, no such list is retried for this long, because masters would wait for it. */
    private static final Duration LIST_TIMEOUT_PAUSE = Duration.ofSeconds(30);

    /** A failed write of lists that took at least this long has timed out. A quicker one keeps no master waiting. */
    private static final Duration SLOW_LIST_WRITE = Duration.ofMillis(500);

    private final DeliveryWorker worker;
    private final String store;
    private final Backlog backlog;
    private final StoreHealth health;
    private final DeliveryMetrics metrics;
    private final InstantSource clock;

    /** The end of the {@link #LIST_TIMEOUT_PAUSE}, by {@link #clock}. */
    private long retryDueMillis = Long.MIN_VALUE;

    ReplicaListWriter(
            DeliveryWorker worker, Backlog backlog, StoreHealth health, DeliveryMetrics metrics, InstantSource clock) {
        this.worker = worker;
        this.store = worker.store().name();
        this.backlog = backlog;
        this.health = health;
        this.metrics = metrics;
        this.clock = clock;
    }

    /** A failure affects only the list. The masters and the drift check decide whether the store is down. */
    void write(List<Write> batch) {
        if (health.isDown()) {
            batch.forEach(write -> worker.park(write, PARKED_PAUSE));
            return;
        }
        Write first = batch.get(0);
        long startMillis = clock.millis();
        if (first.head().listTimeouts > 0 && startMillis < retryDueMillis) {
            backlog.park(first.head(), Duration.ofMillis(retryDueMillis - startMillis));
            return;
        }
        Iterator<StoreResult> results = worker.write(batch).iterator();
        batch.forEach(write -> settle(write, results.next()));
        if (first.head().listTimeouts > 1 && clock.millis() - startMillis >= SLOW_LIST_WRITE.toMillis()) {
            retryDueMillis = clock.millis() + LIST_TIMEOUT_PAUSE.toMillis();
        }
    }

    private void settle(Write write, StoreResult result) {
        HeadState head = write.head();
        boolean wasRefused = head.isRefused();
        metrics.attempted(store, result.type());
        health.settled(head);
        // after a timeout, a list is written alone, so that it cannot block the others
        head.listTimeouts = result.isOutage() ? head.listTimeouts + 1 : 0;
        head.listProblem = null;
        switch (result) {
            case Delivered _, AlreadyCurrent _ -> worker.settleAccepted(write, result, wasRefused);
            case Rejected rejected -> {
                if (!wasRefused && !write.set().isDeletion()) {
                    LOG.warn("Store {} rejects the replica list {}: {}; retrying", store, head.name, rejected.reason());
                }
                // turning the option off must end the warning in a store that has never allowed the list
                head.listProblem = write.set().isDeletion() && head.delivered == null ? null : rejected.reason();
                worker.park(write, PARKED_PAUSE);
            }
            case Fenced _ -> {
                head.settle();
                worker.park(write, PARKED_PAUSE);
            }
            default -> {
                if (head.listTimeouts > 1) {
                    head.listProblem = "the store does not respond to its writes";
                } else if (result instanceof Conflict conflict) {
                    head.listProblem = conflict.detail();
                }
                worker.park(write, DeliveryWorker.pause(RETRY_INTERVAL, Math.max(1, head.listTimeouts)));
            }
        }
    }

    /** Describes the first replica list that is refused or has drifted; empty for none, or if the store is down. */
    Optional<ActiveCondition> warning(Collection<HeadState> heads) {
        return heads.stream()
                .filter(head ->
                        head.isReplicaList && (head.listProblem != null || head.drift != null) && !health.isDown())
                .min(Comparator.comparing(head -> head.name))
                .map(head -> ActiveCondition.of(
                                Condition.STORE_BEHIND,
                                "the store '" + store + "' does not have the current replica list " + head.name,
                                Remedy.of("Check that the node has write permission for the keys below "
                                        + head.name.substring(0, head.name.lastIndexOf('/') + 1)
                                        + " in that store, and that no other client locks or writes them."))
                        .withFact(Objects.requireNonNullElse(
                                head.listProblem, Objects.requireNonNullElse(head.drift, "")))
                        .withImpact(Impact.OLD_REPLICA_LIST));
    }
}
