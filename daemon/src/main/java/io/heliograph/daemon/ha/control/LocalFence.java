package io.heliograph.daemon.ha.control;

import io.heliograph.command.Reparent;
import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerStatus;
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
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Fences a master that the majority cannot reach, but that this node, and so probably the applications of its data centre, can. With
 * asynchronous replication, nothing else stops them from writing there. The node does that when the leader asks, or by {@link SelfFence}.
 *
 * <p>It never makes a master writable: after the quorum has returned, it proposes a failover of the master to itself, which the leader
 * executes. A restart loses that intent, and leaves the condition {@code master-read-only} to the operator.
 */
final class LocalFence {

    /** An older probe does not show that the master is still reachable. */
    private static final Duration MAX_PROBE_AGE = Duration.ofMillis(1_500);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /**
     * A self-fence that this node has sent. It may have taken effect even if it failed.
     *
     * @param run the master's process
     * @param lastReparent see {@link #lastReparent}
     * @param ended when the last statement returned or timed out
     */
    private record Demotion(String run, long lastReparent, HostPort unconfirmed, Moment ended, boolean hasSucceeded) {}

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

    private @Nullable Demotion demotion;
    /** The process of the master that was seen read-only without a quorum; empty for none. */
    private String readOnlyRun = "";
    /** Whether a leader or the operator has made that process writable. That stands until the lease has been renewed. */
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
        if (!isWritable(cluster)) {
            return "";
        }
        fence(cluster, "the leader cannot reach it", () -> true, (run, isFenced) -> {});
        return cluster.master().address() + " is still writable";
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
        review(cluster);
        noteOverride(view.get(master), selfFence == null || selfFence.isConfirmed(promotable, master, view));
        isDue = replica != null
                && !isOverridden
                && isWritable(cluster)
                && (demotion == null || !demotion.hasSucceeded());
        if (replica != null && isDue) {
            fence(
                    cluster,
                    Diagnosis.selfFencingCause(replica),
                    () -> isDue,
                    (run, isFenced) ->
                            demotion = new Demotion(run, lastReparent(cluster), replica, context.moment(), isFenced));
        }
    }

    private void noteOverride(ProbeResult master, boolean isLeaseRenewed) {
        boolean isUndone = master.writable() && master.server().run().equals(readOnlyRun);
        isOverridden = !isLeaseRenewed && (isOverridden || isUndone);
        if (master.isReachable() || selfFence == null) {
            readOnlyRun =
                    master.isReachable() && !master.writable() ? master.server().run() : "";
        }
    }

    /** Whether this node has begun to fence the master, and has not seen that undone. */
    boolean isFencing() {
        return isBusy || demotion != null;
    }

    /** Whether a self-fence needs the admin connections. */
    boolean isDue() {
        return isDue;
    }

    /** Whether the master may be read-only because of this node, which has its quorum back. */
    boolean needsRepromotion(RegisteredCluster cluster) {
        review(cluster);
        return demotion != null && selfFence == null && !isBusy;
    }

    /** What this node shows after a self-fence, until it has a quorum. */
    Optional<Diagnosis> diagnosis(RegisteredCluster cluster) {
        if (isDue && failure != null) {
            return Optional.of(Diagnosis.selfFencingFailed(cluster, failure.value()));
        }
        return Optional.ofNullable(demotion)
                .filter(sent -> sent.hasSucceeded() && selfFence != null)
                .map(sent -> Diagnosis.selfFenced(cluster, sent.unconfirmed()));
    }

    /** Forgets the self-fence when it has been undone, or the log has decided who the master is. */
    private void review(RegisteredCluster cluster) {
        Demotion sent = demotion;
        if (sent == null || isBusy) {
            return;
        }
        ProbeResult master = masterOf(cluster);

        boolean isReplaced = (!cluster.isDemoting() && lastReparent(cluster) != sent.lastReparent())
                || (master.isReachable() && !master.server().run().equals(sent.run()));
        boolean isUndone =
                master.writable() && context.moment().since(sent.ended()).toMillis() > master.ageMillis();
        if (isReplaced || isUndone) {
            demotion = null;
        }
    }

    /** Changes when a reparent begins, and when it publishes a master or is aborted. */
    private static long lastReparent(RegisteredCluster cluster) {
        Reparent reparent = cluster.reparentOrNull();
        return reparent == null ? 0 : cluster.isDemoting() ? -reparent.id() : reparent.id();
    }

    private ProbeResult masterOf(RegisteredCluster cluster) {
        return probes.report(alias).getOrDefault(cluster.master().address(), ProbeResult.NOT_PROBED);
    }

    private boolean isWritable(RegisteredCluster cluster) {
        ProbeResult master = masterOf(cluster);
        return master.writable() && master.ageMillis() <= MAX_PROBE_AGE.toMillis();
    }

    /**
     * @param isStillDue is asked with the master's lock held
     * @param onEnd gets the {@link ServerStatus#run} of the master, and whether the statements have succeeded
     */
    private void fence(
            RegisteredCluster cluster, String cause, BooleanSupplier isStillDue, BiConsumer<String, Boolean> onEnd) {
        if (isBusy
                || isExecuting.getAsBoolean()
                || (failure != null && context.isWithin(RETRY_INTERVAL, failure.received()))) {
            return;
        }
        isBusy = true;
        HostPort master = cluster.master().address();
        context.call(new Call.ReadLocked(alias, master), read -> {
            ServerStatus status = read.value().value();
            if (status == null
                    || !status.isWritable()
                    || Replicas.hasChangedIdentity(cluster, master, Map.of(master, status))
                    || !isStillDue.getAsBoolean()) {
                finish();
                return;
            }
            context.call(new Call.Execute<>(alias, master, new Operation.Fence(), Guard.of(0, cluster)), result -> {
                boolean isFenced = result.value().state() == Outcome.State.OK;
                context.log(
                        Level.WARN,
                        isFenced
                                ? "Master of " + alias + " fenced: " + master + " is read-only, because " + cause
                                : "Cannot make " + master + " read-only: "
                                        + result.value().message());
                failure = isFenced ? null : result.with(result.value().message());
                onEnd.accept(status.run(), isFenced);
                finish();
            });
        });
    }

    private void finish() {
        isBusy = false;
        if (!isExecuting.getAsBoolean()) {
            context.emit(new Effect.Release(alias));
        }
    }
}
