package io.heliograph.daemon.ha.control;

import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.db.Sign;
import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.explain.ConditionText;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Moment;
import io.heliograph.daemon.ha.model.NodeContact;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.model.Sample;
import io.heliograph.daemon.ha.rules.Diagnosis;
import io.heliograph.daemon.ha.rules.Isolation;
import io.heliograph.daemon.ha.rules.Replicas;
import io.heliograph.daemon.ha.rules.SelfFence;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Fences a master that the majority cannot reach, but that this node, and so probably the applications of its data centre, can. With
 * asynchronous replication, nothing else stops them from writing there. The node does that when the leader asks, or by {@link SelfFence}.
 *
 * <p>It never makes a master writable: a self-fence leaves its {@link Sign} first, by which any leader knows that it may undo it.
 */
final class LocalFence {

    /** An older probe does not show that the master is still reachable. */
    private static final Duration MAX_PROBE_AGE = Duration.ofMillis(1_500);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final String alias;
    private final Context context;
    private final ClusterController.Probes probes;
    private final BooleanSupplier isExecuting;
    private final String dataCentre;
    private boolean isBusy;

    /** Null while this node has a quorum. */
    private @Nullable SelfFence selfFence;

    /** Since when the replicas are probed often, because the quorum is lost or may be; null if they are not. */
    private @Nullable Moment watchingSince;

    private boolean isDue;
    /** Why the last fence failed, and when; null if it did not. */
    private @Nullable Sample<String> failure;

    /** The replica for whose sake this node has self-fenced, or tried to; null if it has not since it lost its quorum. */
    private @Nullable HostPort unconfirmed;
    /** The process of the master that was seen read-only without a quorum; empty for none. */
    private String readOnlyRunId = "";
    /** Whether the operator has made that process writable. That stands until the lease has been renewed. */
    private boolean isOverridden;

    /**
     * @param isExecuting whether this node executes a reparent itself, and so holds the admin connections
     * @param dataCentre of this node
     */
    LocalFence(
            String alias,
            Context context,
            ClusterController.Probes probes,
            BooleanSupplier isExecuting,
            String dataCentre) {
        this.alias = alias;
        this.context = context;
        this.probes = probes;
        this.isExecuting = isExecuting;
        this.dataCentre = dataCentre;
    }

    /** Fences for the leader. Returns what is pending; empty if nothing is. */
    String fence(long reparentId) {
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
        withLock(cluster, read -> stopWrites(cluster, read.value(), "the leader cannot reach it"));
        return cluster.master().address() + " still accepts writes";
    }

    /** Call after each round that is late or has no leader, and after the next one. */
    void onRound(RegisteredCluster cluster, NodeContact contact) {
        HostPort master = cluster.master().address();
        boolean isInDoubt = SelfFence.appliesTo(cluster) && !contact.hasQuorumFor(master);
        boolean isWatching =
                isInDoubt || (SelfFence.appliesTo(cluster) && contact.hasLeader() && !contact.hasLeaderNow());
        probes.setWithoutQuorum(alias, isWatching);
        Moment since = Objects.requireNonNullElse(watchingSince, context.moment());
        watchingSince = isWatching ? since : null;
        ClusterView view = Replicas.view(cluster, isInDoubt ? probes.report(alias) : Map.of());
        if (!isInDoubt) {
            selfFence = null;
            failure = null;
            unconfirmed = null;
        } else if (selfFence == null) {
            selfFence = new SelfFence(cluster, view, context.lastContactWithLeader(), since, context.moment());
        }
        List<HostPort> promotable = SelfFence.promotable(
                cluster, context.state().pausedUntil(cluster), context.now().millis());
        boolean isLocal = dataCentre.equals(Isolation.dataCentreOfMaster(cluster));
        HostPort replica = selfFence == null
                ? null
                : selfFence
                        .observe(
                                contact.round(),
                                master,
                                promotable,
                                view,
                                probes::pendingSince,
                                isLocal,
                                context.moment())
                        .orElse(null);
        ProbeResult probe = view.get(master);
        noteOverride(
                probe,
                selfFence == null
                        || selfFence.isConfirmed(promotable, master, view)
                        || probe.server().sign() instanceof Sign.Lease);
        isDue = replica != null && !isOverridden && acceptsWrites(cluster);
        if (replica != null && isDue) {
            withLock(cluster, read -> signAndFence(cluster, read, replica));
        }
    }

    /** The fence does not depend on its sign: without that, only the operator can undo it. */
    private void signAndFence(RegisteredCluster cluster, Sample<ServerStatus> master, HostPort replica) {
        if (!isDue || selfFence == null || selfFence.observeSign(master.value(), master.sent(), context.moment())) {
            finish();
            return;
        }
        unconfirmed = replica;
        Runnable stop = () -> stopWrites(cluster, master.value(), Diagnosis.selfFencingCause(replica));
        if (master.value().isWritable()) {
            context.call(onMaster(cluster, new Operation.SetSign(Sign.SELF_FENCED)), result -> stop.run());
        } else {
            stop.run();
        }
    }

    private void noteOverride(ProbeResult master, boolean isLeaseRenewed) {
        boolean isUndone = master.writable() && master.server().runId().equals(readOnlyRunId);
        isOverridden = !isLeaseRenewed && (isOverridden || isUndone);
        if (master.isReachable() || selfFence == null) {
            readOnlyRunId =
                    master.isReachable() && !master.writable() ? master.server().runId() : "";
        }
    }

    /** Whether this node is fencing the master now. */
    boolean isFencing() {
        return isBusy;
    }

    /** Whether a self-fence needs the admin connections. */
    boolean isDue() {
        return isDue;
    }

    /** What this node shows after a self-fence, until it has a quorum. */
    Optional<Diagnosis> diagnosis(RegisteredCluster cluster) {
        if (!isDue && unconfirmed == null) {
            return Optional.empty();
        }
        ProbeResult master = masterOf(cluster);
        if (isDue && master.bypassesReadOnly()) {
            return Optional.of(Diagnosis.selfFencingFailed(
                    cluster, ConditionText.bypassesReadOnly(cluster.master().address()), ""));
        } else if (isDue && failure != null) {
            return Optional.of(Diagnosis.selfFencingFailed(
                    cluster,
                    failure.value(),
                    Commands.makeReadOnly(cluster.master().address())));
        }

        return Optional.ofNullable(unconfirmed)
                .filter(replica -> master.isReachable() && !acceptsWrites(cluster) && !isUnverified())
                .map(replica -> Diagnosis.selfFenced(cluster, replica));
    }

    /** Whether a fence is running, or has just failed. The probes need a moment to see writes despite {@code read_only}. */
    private boolean isUnverified() {
        return isBusy || (failure != null && context.isWithin(MAX_PROBE_AGE, failure.received()));
    }

    private ProbeResult masterOf(RegisteredCluster cluster) {
        return probes.report(alias).getOrDefault(cluster.master().address(), ProbeResult.NOT_PROBED);
    }

    private boolean acceptsWrites(RegisteredCluster cluster) {
        ProbeResult master = masterOf(cluster);
        return (master.writable() || master.bypassesReadOnly()) && master.ageMillis() <= MAX_PROBE_AGE.toMillis();
    }

    /** @param next gets the locked read of a master that still accepts writes, and must end with {@link #finish} */
    private void withLock(RegisteredCluster cluster, Consumer<Sample<ServerStatus>> next) {
        if (isBusy
                || isExecuting.getAsBoolean()
                || (failure != null && context.isWithin(RETRY_INTERVAL, failure.received()))) {
            return;
        }
        isBusy = true;
        HostPort master = cluster.master().address();
        context.call(new Call.ReadLocked(alias, master), read -> read.value()
                .result()
                .filter(status -> status.isWritable() || masterOf(cluster).bypassesReadOnly())
                .filter(status -> !Replicas.hasChangedIdentity(cluster, master, Map.of(master, status)))
                .map(read::with)
                .ifPresentOrElse(next, this::finish));
    }

    private void stopWrites(RegisteredCluster cluster, ServerStatus status, String cause) {
        HostPort master = cluster.master().address();
        context.call(
                onMaster(cluster, status.isWritable() ? new Operation.Fence() : new Operation.DisconnectClients()),
                result -> {
                    failure = result.value().state() == Outcome.State.OK
                            ? null
                            : result.with(result.value().message());
                    if (failure != null) {
                        context.log(Level.WARN, "Cannot fence " + master + ": " + failure.value());
                    } else if (status.isWritable()) {
                        context.log(
                                Level.WARN, "Master of " + alias + " made read-only: " + master + ", because " + cause);
                    }
                    finish();
                });
    }

    private Call.Execute<Boolean> onMaster(RegisteredCluster cluster, Operation<Boolean> operation) {
        return new Call.Execute<>(alias, cluster.master().address(), operation, Guard.of(0, cluster));
    }

    private void finish() {
        isBusy = false;
        if (!isExecuting.getAsBoolean()) {
            context.emit(new Effect.Release(alias));
        }
    }
}
