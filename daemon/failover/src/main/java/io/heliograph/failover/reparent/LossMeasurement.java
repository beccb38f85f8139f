package io.heliograph.failover.reparent;

import io.heliograph.command.Command;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.NoLossProof;
import io.heliograph.command.failover.Step;
import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.failover.roles.NoLossProofs;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.MasterHistory;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Measures what a failover has really lost, once its old master has returned and accepts no more writes. */
public final class LossMeasurement {

    private LossMeasurement() {}

    /**
     * Returns a measurement that the history lacks. A recorded loss only grows, so that rebuilding the server does not
     * erase it.
     *
     * @param view locked reads, or the same as {@code probes}
     * @param probes this node's periodic probes
     * @param markers transactions that no application has written
     * @param millis the wall clock, in milliseconds since 1970
     */
    public static Optional<Command.RecordLoss> due(
            ReplicatedState state,
            RegisteredCluster cluster,
            ClusterView view,
            ClusterView probes,
            GtidSet markers,
            long millis) {
        MasterHistory history = state.history();
        ProbeResult master = view.get(cluster.master().address());
        return cluster.roles().all(ServerState::isOldMaster).stream()
                .filter(old -> master.writable() && !cluster.isChangingMaster())
                .filter(old -> view.isReachable(old)
                        && !view.get(old).writable()
                        && !probes.get(old).bypassesReadOnly())
                .filter(old -> !(cluster.roles().of(old).noLossProof() instanceof NoLossProof.UntilFenced))
                .flatMap(old -> failoverFrom(old, cluster, history).stream())
                .filter(failover -> isNewerThan(failover, cluster, view, millis))
                .flatMap(failover -> measure(failover, cluster, view, probes, markers, state.level(), millis).stream())
                .findFirst()
                .or(() -> cluster.servers().stream()
                        .flatMap(server -> oldMastersOf(server, cluster.roles().of(server)).stream()
                                .flatMap(old -> failoverFrom(old, cluster, history).stream())
                                .flatMap(failover -> measureOnReplica(failover, cluster.roles(), server, view, millis)
                                        .or(() -> withSavedFiles(failover, cluster, server, millis))
                                        .map(loss -> new Command.RecordLoss(
                                                failover.alias(),
                                                failover.revision().value(),
                                                loss))
                                        .stream()))
                        .findFirst());
    }

    /** A node that has stalled can apply a failover before it has probed the two masters again. */
    private static boolean isNewerThan(
            MasterChange failover, RegisteredCluster cluster, ClusterView view, long millis) {
        long maxAge = Math.min(ClusterView.FRESH.toMillis(), Math.max(0, millis - failover.decidedAt()));
        return view.get(failover.from()).ageMillis() <= maxAge
                && view.get(cluster.master().address()).ageMillis() <= maxAge;
    }

    /** The old masters whose failovers can have left transactions on this server. */
    private static List<HostPort> oldMastersOf(HostPort server, ServerState state) {
        if (state.isOldMaster()) {
            return List.of(server);
        } else if (state.noLossProof() instanceof NoLossProof.Shared shared) {
            return shared.coveredGtids().isEmpty() ? List.of() : List.of(shared.oldMaster());
        }
        return state.hasUnreviewedLoss() && state.isDiverged() ? state.formerSources() : List.of();
    }

    /** A replica shows a part of the loss, even if the old master never returns. */
    private static Optional<MeasuredLoss> measureOnReplica(
            MasterChange failover, RoleState roles, HostPort server, ClusterView view, long millis) {
        ServerState replica = roles.of(server);
        MeasuredLoss loss = failover.loss();
        GtidSet extra = view.get(server).server().certainPartOf(view.get(server).errant());
        if (replica.isOldMaster() || !replica.isDiverged() || extra.isEmpty()) {
            return Optional.empty();
        } else if (loss == null) {
            return view.isReachable(failover.from())
                    ? Optional.empty()
                    : Optional.of(new MeasuredLoss(
                            extra.toString(),
                            extra.size(),
                            false,
                            replica.noLossProof() instanceof NoLossProof.Shared && hadStopped(failover)
                                    ? LossFinding.NOT_ACKNOWLEDGED
                                    : replica.noLossProof().finding(),
                            "",
                            millis,
                            0));
        }
        return replica.hasUnreviewedLoss() ? asPossiblyAcknowledged(loss, millis) : Optional.empty();
    }

    private static Optional<MeasuredLoss> asPossiblyAcknowledged(MeasuredLoss loss, long millis) {
        return loss.finding() == LossFinding.POSSIBLY_ACKNOWLEDGED
                ? Optional.empty()
                : Optional.of(new MeasuredLoss(
                        loss.gtids(),
                        loss.count(),
                        loss.isExact(),
                        LossFinding.POSSIBLY_ACKNOWLEDGED,
                        loss.saved(),
                        millis,
                        Math.min(loss.unconfirmed(), Math.max(0, loss.count() - 1))));
    }

    /** Copies the names of the saved files to the history, because a later rebuild replaces their timeline. */
    private static Optional<MeasuredLoss> withSavedFiles(
            MasterChange failover, RegisteredCluster cluster, HostPort server, long millis) {
        MeasuredLoss loss = failover.loss();
        if (loss == null) {
            return Optional.empty();
        }
        return cluster.roles().runningRebuild(server).stream()
                .flatMap(rebuild -> rebuild.timeline().stream())
                .filter(step -> step.type() == Step.Type.SAVED)
                .map(step -> loss.withSaved(step.text(), millis))
                .filter(next -> !next.equals(loss))
                .findFirst();
    }

    /** A finding never gets milder. An asynchronous master acknowledges every commit. */
    private static LossFinding findingOf(MasterChange failover, RegisteredCluster cluster, ServerStatus old) {
        NoLossProof proof = cluster.roles().of(failover.from()).noLossProof();
        if (proof instanceof NoLossProof.Fenced fenced && !NoLossProofs.covers(fenced, old)) {
            proof = NoLossProof.UNPROVEN;
        }
        LossFinding found = proof.finding();
        if (cluster.policy().isAsynchronous() || failover.outcomeAtPromotion().suspectsAllCommits()) {
            found = LossFinding.POSSIBLY_ACKNOWLEDGED;
        } else if (proof instanceof NoLossProof.Fenced && hadStopped(failover)) {
            found = LossFinding.NOT_ACKNOWLEDGED; // its restart has cleared a count that cannot have grown
        }
        MeasuredLoss recorded = failover.loss();
        return recorded == null ? found : Collections.max(List.of(found, recorded.finding()));
    }

    /**
     * Whether any of these commits has ended on a master that another tool has replaced: a probe saw that it
     * had, or a replica has acknowledged it.
     */
    private static boolean hasCompleted(GtidSet lost, ServerHistory seen, ClusterView probes) {
        return (!seen.written().id().isEmpty()
                        && seen.countCompleted(lost.intersection(seen.written().executed())) > 0)
                || probes.results()
                        .map(ProbeResult::server)
                        .filter(status -> !status.sources().isEmpty() && status.maySendAcks())
                        .anyMatch(
                                status -> !status.executed().intersection(lost).isEmpty());
    }

    private static boolean hadStopped(MasterChange failover) {
        return failover.outcomeAtPromotion() instanceof LossOutcome.Kept kept && kept.hadStopped();
    }

    private static Optional<MasterChange> failoverFrom(HostPort old, RegisteredCluster cluster, MasterHistory history) {
        return history.lastReplacing(cluster.alias(), old)
                .filter(change -> change.kind() != MasterChange.Kind.SWITCHOVER);
    }

    private static Optional<Command.RecordLoss> measure(
            MasterChange failover,
            RegisteredCluster cluster,
            ClusterView view,
            ClusterView probes,
            GtidSet markers,
            int level,
            long millis) {
        HostPort published = cluster.master().address();
        ServerStatus old = view.get(failover.from()).server();
        ServerStatus master = view.get(published).server();
        // a master with the same id reuses the GTIDs of the lost transactions
        boolean hasSharedId = old.id().equals(master.id())
                || (cluster.roles().of(failover.from()).verdict() instanceof Verdict.Diverged diverged
                        && diverged.cause() == Verdict.Cause.DUPLICATE_ID);
        if (hasSharedId
                || Replicas.hasChangedIdentity(
                        cluster, failover.from(), Map.of(failover.from(), old, published, master))) {
            return Optional.empty();
        }
        Optional<KnownServer> beforeFailover = Replicas.known(cluster, failover.from());
        GtidSet errant = old.certainPartOf(Divergence.suspectOn(cluster.roles().of(failover.from()), old));
        // the master has these GTIDs for other transactions, or is about to issue them again
        GtidSet reused = errant.intersection(master.executed()).union(errant.of(master.id()));
        GtidSet missing = old.lostComparedTo(
                master, GtidSet.parse(beforeFailover.map(KnownServer::position).orElse("")));
        GtidSet fromBackup = Divergence.against(published, cluster, view).acceptedButUnlisted(missing);
        GtidSet lost = missing.subtract(fromBackup).union(reused);
        MeasuredLoss recorded = failover.loss();
        if (recorded != null && recorded.count() >= lost.size()) {
            return asPossiblyAcknowledged(recorded, millis)
                    .filter(loss -> cluster.roles().of(failover.from()).hasUnreviewedLoss())
                    .map(loss -> new Command.RecordLoss(
                            failover.alias(), failover.revision().value(), loss));
        }
        // A crash can erase commits without a trace. The log may already have recorded the restart, so a probe must
        // have seen this very process writable. A status that comes from the log has no id.
        ServerHistory seen = probes.get(failover.from()).history();
        ServerStatus lastWritable = seen.written();
        boolean isExact = recorded != null
                ? recorded.isExact()
                : old.sources().isEmpty()
                        && !lastWritable.id().isEmpty()
                        && lastWritable.isSameRun(old)
                        && beforeFailover
                                .filter(known -> known.runId().equals(old.runId()))
                                .isPresent();
        GtidSet writes = lost.subtract(markers);
        boolean hasCompleted = failover.kind() != MasterChange.Kind.FAILOVER && hasCompleted(writes, seen, probes);
        boolean hasReleased = cluster.roles().of(failover.from()).noLossProof() instanceof NoLossProof.Refuted;
        // the fence of a MariaDB master lets privileged clients log commits that never return
        boolean hasBlocked = Measure.COMMIT_BLOCK.isOn(old) && old.waitingCommits() + old.commitsWithoutAck() > 0;
        GtidSet beforeFence = hasBlocked ? writes.intersection(lastWritable.executed()) : writes;
        // no probe tells the writes of a later process from the commits that waited when the master crashed
        boolean hasLaterProcess = failover.outcomeAtPromotion() instanceof LossOutcome.Kept && !isExact;
        // nor does a node that has started since know how many commits waited
        boolean hasWaitedUnseen = lastWritable.id().isEmpty()
                && cluster.policy().isAsynchronous()
                && Optional.ofNullable(cluster.reparentOrNull())
                        // a later reparent has inherited these settings
                        .filter(last -> last.baseline().semiSync().requiredAcks() > 0)
                        .isPresent();
        boolean isMixed = (hasLaterProcess || hasWaitedUnseen) && seen.maxWaitingCommits() == null;
        long completed = Math.max(isMixed ? 0 : seen.countCompleted(beforeFence), hasCompleted || hasReleased ? 1 : 0);
        return Optional.of(new Command.RecordLoss(
                failover.alias(),
                failover.revision().value(),
                new MeasuredLoss(
                        lost.toString(),
                        lost.size(),
                        isExact && reused.isEmpty(),
                        hasCompleted ? LossFinding.POSSIBLY_ACKNOWLEDGED : findingOf(failover, cluster, old),
                        recorded == null ? "" : recorded.saved(),
                        millis,
                        level < LossOutcome.LEVEL ? 0 : Math.max(0, lost.size() - completed))));
    }
}
