package io.heliograph.failover.roles;

import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.NoLossProof;
import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.MasterEvidence.ReleasedCommits;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.MasterHistory;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds out whether applications were told of the transactions that a lossless failover has left on its old master. The
 * evidence is that server's count of commits without a semi-sync ACK.
 *
 * <ol>
 *   <li>The entry that publishes the new master records the baseline of that count.
 *   <li>When the old master returns, a higher count refutes the proof. Otherwise, the log notes that the fence begins.
 *       From then on, the server's status proves no release, because the fence's own kills raise the count.
 *   <li>The first fence reads the count once more, just before it kills. That reading completes or refutes the proof.
 *       Only the leader's memory has this reading, so after a change of leader the finding is unknown.
 * </ol>
 */
public final class NoLossProofs {

    private NoLossProofs() {}

    /**
     * The first stage, for the entry that publishes the new master.
     *
     * @param evidence of all nodes, about the old master
     * @param runId the process that has last accepted writes as the old master
     * @param promoted the status of the new master
     * @param mayHaveKilledClients whether the failover may have killed clients of the old master
     * @param hasIgnoredReplica whether a replica has vanished
     */
    public static NoLossProof begin(
            List<MasterEvidence> evidence,
            String runId,
            ServerStatus promoted,
            boolean mayHaveKilledClients,
            boolean hasIgnoredReplica) {
        List<ReleasedCommits> newestFirst = evidence.stream()
                .sorted(Comparator.comparingLong(MasterEvidence::aliveMillis))
                .flatMap(each -> Stream.ofNullable(each.released()))
                .filter(each -> each.runId().equals(runId))
                .toList();
        Long baseline = newestFirst.stream()
                .filter(each -> promoted.retrieved().contains(each.position()))
                .map(ReleasedCommits::count)
                .findFirst()
                .orElse(null);
        boolean isRefuted = newestFirst.stream()
                .filter(each -> each.hasGrown() && !promoted.retrieved().contains(each.position()))
                .anyMatch(each -> baseline == null || each.count() > baseline);
        return isRefuted
                ? new NoLossProof.Refuted(false)
                : new NoLossProof.UntilFenced(mayHaveKilledClients, baseline, hasIgnoredReplica);
    }

    /** The next stage for a reachable server other than the master. */
    static NoLossProof next(RoleRound round, RoleState state, HostPort server) {
        ServerState recorded = state.of(server);
        ServerStatus status = round.at(server).server();
        if (recorded.noLossProof() instanceof NoLossProof.Shared shared) {
            return recorded.verdict() instanceof Verdict.Consistent && !recorded.mustRejoin()
                    ? NoLossProof.UNPROVEN
                    : shared;
        } else if (!recorded.isOldMaster() && !state.isOutOfService(server)) {
            return NoLossProof.UNPROVEN;
        } else if (recorded.noLossProof() instanceof NoLossProof.Fenced fenced) {
            return covers(fenced, status) ? fenced : NoLossProof.UNPROVEN;
        } else if (recorded.noLossProof() instanceof NoLossProof.UntilFenced pending) {
            return recorded.runId().equals(status.runId())
                    ? ofReplacedProcess(round, server, pending)
                    : ofLaterProcess(round, server, pending);
        }
        return recorded.noLossProof();
    }

    /** Adds what the old masters and their replicas show about each other. Call after {@link #next}. */
    static RoleState withFindingsOfReplicas(RoleRound round, RoleState current) {
        RoleState next = current;
        for (HostPort server : current.all(ServerState::wasIgnoredByFailover)) {
            ServerState replica = current.of(server);
            if (hasRestartedWithoutAcks(round, server)) {
                NoLossProof shared = replica.formerSources().stream()
                        .filter(old -> current.of(old).hasUnrefutedNoLossProof())
                        .<NoLossProof>map(old -> new NoLossProof.Shared(old, ""))
                        .findFirst()
                        .orElse(replica.noLossProof());
                next = next.with(server, its -> its.withIgnoredByFailover(false).with(shared));
            } else if (replica.isDiverged() && round.view().isReachable(server)) {
                // it may have acknowledged its extra transactions
                next = next.with(server, its -> its.withIgnoredByFailover(false).with(new NoLossProof.Refuted(false)));
                for (HostPort old : replica.formerSources()) {
                    next = next.with(old, its -> its.isReplaced() ? its.with(new NoLossProof.Refuted(false)) : its);
                }
            } else if (round.master().equals(round.at(server).source()) && !replica.isUnchecked()) {
                next = next.with(server, its -> its.withIgnoredByFailover(false));
            }
        }
        for (HostPort server : round.cluster().servers()) {
            if (next.of(server).noLossProof() instanceof NoLossProof.Shared shared) {
                NoLossProof proof = ofReplica(round, next, server, shared);
                next = next.with(server, its -> its.with(proof));
            }
        }
        return next;
    }

    /**
     * Such a replica can catch a commit of the returned old master before it is repointed, but has not acknowledged it.
     * The old master's finding stays unknown.
     */
    private static boolean hasRestartedWithoutAcks(RoleRound round, HostPort server) {
        String before = round.cluster().roles().of(server).runId();
        ServerStatus status = round.at(server).server();
        return round.view().isReachable(server)
                && !before.isEmpty()
                && !before.equals(status.runId())
                && !status.maySendAcks();
    }

    /** Raises the alarm for each old master that has returned with writes which applications may have seen succeed. */
    static RoleState withMeasuredLosses(MasterHistory history, RegisteredCluster cluster, RoleState current) {
        RoleState next = current;
        for (HostPort server :
                current.all(its -> its.isOldMaster() && !(its.noLossProof() instanceof NoLossProof.Refuted))) {
            boolean hasLost = history.lastReplacing(cluster.alias(), server)
                    .filter(change -> change.outcome() instanceof LossOutcome.Lost
                            || (change.loss() != null && change.loss().mayHaveAcknowledgedWrites()))
                    .isPresent();
            next = hasLost && !server.equals(cluster.master().address())
                    ? next.with(server, its -> its.with(new NoLossProof.Refuted(false)))
                    : next;
        }
        return next;
    }

    /** The replica keeps a copy of what the proof covers, because it can return after the old master was rebuilt. */
    private static NoLossProof ofReplica(RoleRound round, RoleState state, HostPort server, NoLossProof.Shared shared) {
        ServerState old = state.of(shared.oldMaster());
        GtidSet covered = GtidSet.parse(shared.coveredGtids());
        GtidSet added = GtidSet.NONE;
        if (old.noLossProof() instanceof NoLossProof.Fenced fenced) {
            added = GtidSet.parse(fenced.fencedGtids());
        } else if (old.noLossProof() instanceof NoLossProof.UntilFenced) {
            // the old master may never return, and its finding is then unknown
            boolean isOldMasterDown = round.probes().isDown(shared.oldMaster())
                    && !round.at(server).isConnected();
            added = isOldMasterDown && state.of(server).isDiverged()
                    ? round.at(server).server().allTransactions()
                    : added;
        } else if (old.isReplaced() || covered.isEmpty()) {
            return NoLossProof.UNPROVEN;
        }
        GtidSet ofOldMaster = added.of(old.identity().id());
        return covered.contains(ofOldMaster)
                ? shared
                : new NoLossProof.Shared(
                        shared.oldMaster(), covered.union(ofOldMaster).toString());
    }

    /** Whether a server has written nothing since its fence. */
    public static boolean covers(NoLossProof.Fenced fenced, ServerStatus status) {
        return GtidSet.parse(fenced.fencedGtids()).contains(status.everOriginated());
    }

    private static NoLossProof ofReplacedProcess(RoleRound round, HostPort server, NoLossProof.UntilFenced pending) {
        ServerStatus status = round.at(server).server();
        Long baseline = pending.baseline();
        if (!status.isWritable() && !status.mayHaveWrittenSinceStart()) {
            return fenced(status, false); // it had restarted before the promotion
        }
        boolean awaitsAcks = status.fencingAcks() > 0
                && SemiSyncReplicas.waitsForAcks(status, round.cluster().policy());
        long countBeforeKills = pending.mayHaveKilledClients()
                ? round.memory().commitsWithoutAckAtFirstFence(server)
                : status.commitsWithoutAck();
        boolean wasSemiSyncOff = !awaitsAcks && !pending.mayHaveKilledClients(); // the fence turns it off, too
        if (wasSemiSyncOff || (baseline != null && countBeforeKills > baseline)) {
            // without extra transactions, this is decided after the fence
            return hasExtraTransactions(round, status)
                    ? new NoLossProof.Refuted(false)
                    : status.isWritable() ? pending : fenced(status, false);
        } else if (status.isWritable()) {
            return awaitsAcks
                    ? new NoLossProof.UntilFenced(true, baseline, pending.hasIgnoredReplica())
                    : NoLossProof.UNPROVEN;
        }
        // FLUSH STATUS also clears the count of commits with an ACK, which an old master cannot raise again
        boolean wasReset = !status.hasCommitsWithAck();
        boolean mayHaveCommittedSinceFence = !awaitsAcks && status.flavor().canBypassReadOnly();
        return fenced(
                status,
                baseline != null
                        && !pending.hasIgnoredReplica()
                        && !wasReset
                        && !mayHaveCommittedSinceFence
                        && (baseline == countBeforeKills || (awaitsAcks && baseline == status.commitsWithoutAck())));
    }

    /** A restart has cleared the count. The new process must have written nothing. */
    private static NoLossProof ofLaterProcess(RoleRound round, HostPort server, NoLossProof.UntilFenced pending) {
        ServerStatus status = round.at(server).server();
        if (!status.mayHaveWrittenSinceStart()) {
            return status.isWritable()
                    ? new NoLossProof.UntilFenced(true, null, pending.hasIgnoredReplica())
                    : fenced(status, false);
        }
        boolean wasWritable = status.isWritable() || pending.mayHaveKilledClients();
        boolean hasCommittedAlone =
                !status.isSemiSyncMaster() || Measure.COMMIT_BLOCK.isOn(status) || status.commitsWithoutAck() > 0;
        return wasWritable && hasCommittedAlone && hasExtraTransactions(round, status)
                ? new NoLossProof.Refuted(false)
                : NoLossProof.UNPROVEN;
    }

    /** The master can miss a round, so its last probe counts, too. */
    private static boolean hasExtraTransactions(RoleRound round, ServerStatus old) {
        return Stream.of(round.view(), round.probes())
                .noneMatch(view -> view.get(round.master()).server().executed().contains(old.originated()));
    }

    private static NoLossProof fenced(ServerStatus status, boolean isProven) {
        return new NoLossProof.Fenced(status.allTransactions().toString(), isProven);
    }
}
