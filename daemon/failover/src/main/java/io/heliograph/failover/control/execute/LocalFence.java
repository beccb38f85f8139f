package io.heliograph.failover.control.execute;

import io.heliograph.failover.control.probe.Probes;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Guard;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Fences a master that the majority cannot reach, but that this node, and so probably the applications of its data
 * centre, can. With asynchronous replication, nothing else stops them from writing there. The node does that when the
 * leader asks.
 */
public final class LocalFence {

    /** An older probe does not show that the master is still reachable. */
    private static final Duration MAX_PROBE_AGE = Duration.ofMillis(1_500);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final String alias;
    private final Context context;
    private final Probes probes;
    private final BooleanSupplier isExecuting;
    private boolean isBusy;

    /** When the last fence failed; null if it did not. */
    private @Nullable Moment failedAt;

    /**
     * @param isExecuting whether this node executes a reparent itself, and so holds the admin connections
     */
    public LocalFence(String alias, Context context, Probes probes, BooleanSupplier isExecuting) {
        this.alias = alias;
        this.context = context;
        this.probes = probes;
        this.isExecuting = isExecuting;
    }

    /** Fences for the leader. Returns what is pending; empty if nothing is. */
    public String fence(long reparentId) {
        RegisteredCluster cluster = context.state()
                .clusters()
                .get(alias)
                .filter(each -> each.isDemoting() && Guard.of(0, each).reparentId() == reparentId)
                .orElse(null);
        if (cluster == null) {
            return "a node does not know of the failover yet";
        }
        ProbeResult master = masterOf(cluster);
        Moment sent = probes.pendingSince(cluster.master().address());
        if (master.writable() && !acceptsWrites(cluster) && (sent == null || context.isWithin(MAX_PROBE_AGE, sent))) {
            // among many clusters, an old probe does not mean that the master has gone silent
            probes.probeSoon(alias);
            return cluster.master().address() + " may still accept writes";
        }
        if (!acceptsWrites(cluster) && !isUnverified()) {
            return "";
        }
        lockAndStopWrites(cluster);
        return cluster.master().address() + " still accepts writes";
    }

    /** Whether this node is fencing the master now. */
    public boolean isFencing() {
        return isBusy;
    }

    /**
     * Whether a fence is running, or has just failed. The probes need a moment to see writes despite {@code read_only}.
     */
    private boolean isUnverified() {
        return isBusy || (failedAt != null && context.isWithin(MAX_PROBE_AGE, failedAt));
    }

    private ProbeResult masterOf(RegisteredCluster cluster) {
        return probes.report(alias).getOrDefault(cluster.master().address(), ProbeResult.NOT_PROBED);
    }

    private boolean acceptsWrites(RegisteredCluster cluster) {
        ProbeResult master = masterOf(cluster);
        return (master.writable() || master.bypassesReadOnly()) && master.ageMillis() <= MAX_PROBE_AGE.toMillis();
    }

    private void lockAndStopWrites(RegisteredCluster cluster) {
        if (isBusy || isExecuting.getAsBoolean() || (failedAt != null && context.isWithin(RETRY_INTERVAL, failedAt))) {
            return;
        }
        isBusy = true;
        HostPort master = cluster.master().address();
        context.call(
                new Call.ReadLocked(alias, master),
                read -> read.value()
                        .result()
                        .filter(status ->
                                status.isWritable() || masterOf(cluster).bypassesReadOnly())
                        .filter(status -> !Replicas.hasChangedIdentity(cluster, master, Map.of(master, status)))
                        .ifPresentOrElse(status -> stopWrites(cluster, status), this::finish));
    }

    private void stopWrites(RegisteredCluster cluster, ServerStatus status) {
        HostPort master = cluster.master().address();
        Operation<?> operation = status.isWritable() ? new Operation.Fence() : new Operation.DisconnectClients();
        context.call(new Call.Execute<>(alias, master, operation, Guard.of(0, cluster)), result -> {
            failedAt = result.value().state() == Outcome.State.OK ? null : result.received();
            if (failedAt != null) {
                context.log(
                        Level.WARN,
                        "Cannot fence " + master + ": " + result.value().message());
            } else if (status.isWritable()) {
                context.log(
                        Level.WARN,
                        "Master of " + alias + " made read-only: " + master + ", because the leader cannot reach it");
            }
            finish();
        });
    }

    private void finish() {
        isBusy = false;
        if (!isExecuting.getAsBoolean()) {
            context.emit(new Effect.Release(alias));
        }
    }
}
