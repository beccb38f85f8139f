package io.heliograph.failover.reparent;

import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.RoleState.Protection;
import io.heliograph.command.failover.SemiSync;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.NoLossProof;
import io.heliograph.command.failover.ServerState.Replacement;
import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Situation;
import io.heliograph.failover.rebuild.AutoRebuild;
import io.heliograph.failover.roles.NoLossProofs;
import io.heliograph.failover.roles.Rejoining;
import io.heliograph.failover.roles.ReplicaRole;
import io.heliograph.failover.roles.Roles;
import io.heliograph.failover.roles.SemiSyncSet;
import io.heliograph.failover.roles.Verdicts;
import io.heliograph.failover.topology.AckSenders;
import io.heliograph.failover.topology.Durability;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.stream.Stream;

/**
 * Computes what the log entry of a new master carries: its {@link LossOutcome}, its semi-sync set, and the work that
 * {@link Roles} takes over.
 */
final class Publication {

    private final Round round;
    private final RegisteredCluster cluster;
    private final Reparent reparent;
    private final HostPort old;
    private final HostPort master;

    /** @param master the server to publish; the old master, if that stays */
    Publication(Round round, HostPort master) {
        this.round = round;
        this.cluster = round.cluster();
        this.reparent = round.reparent();
        this.old = reparent.from();
        this.master = master;
    }

    /** What is known now of the writes that applications saw succeed. */
    LossOutcome outcome() {
        if (!reparent.isFailover()) {
            return new LossOutcome.Kept(true);
        }
        boolean hasReleased =
                !master.equals(old) && isLosslessFailover() && beginProof() instanceof NoLossProof.Refuted;
        if (hasReleased) {
            return new LossOutcome.Lost(Math.max(1, round.plan().missingCompletedCommits()));
        }
        LossOutcome planned = round.plan().outcome();
        if (planned instanceof LossOutcome.Kept && hasReleasedBefore()) {
            planned = new LossOutcome.Kept(false);
        }
        return planned instanceof LossOutcome.Kept && mayHaveReleasedAtShutdown()
                ? new LossOutcome.Unknown(LossOutcome.Cause.UNCHECKED_COMMITS)
                : planned;
    }

    /** A master that has released commits before can have done so again after its last probe. */
    private boolean hasReleasedBefore() {
        return round.evidence().stream()
                .flatMap(each -> Stream.ofNullable(each.released()))
                .anyMatch(MasterEvidence.ReleasedCommits::hasGrown);
    }

    /** MySQL reports success for the commits that hang when it shuts down, which looks like a crash from outside. */
    private boolean mayHaveReleasedAtShutdown() {
        return round.fence() instanceof Situation.Stopped
                && round.at(master).server().flavor().keepsKilledCommits()
                && (round.roles().hadHungCommits() || round.startOfBlockedWrites() != null);
    }

    RoleState roles() {
        RoleState next = cluster.roles();
        if (master.equals(old) && !reparent.isFailover()) {
            return next.withMasterState(
                    its -> its.withEventsToEnable(true)); // a switchover has changed no other server yet
        }
        for (HostPort server : round.view().reachable()) {
            next = server.equals(old) ? next : ReplicaRole.noteProcess(cluster, next, server, round.at(server));
        }
        if (reparent.isFailover()) {
            next = Verdicts.withDuplicateIdOf(next, cluster, round.view(), master);
        }
        next = master.equals(old)
                ? Verdicts.withResumedMaster(next, master, round.now().millis())
                : withSharedProofs(withVerdicts(withReplacedMaster(next)));
        for (HostPort server : round.servers()) {
            if (mustRejoin(next, server)) {
                next = next.with(server, its -> its.withRejoin(true));
                if (round.isReachable(server)) {
                    next = Rejoining.withThreadsToStart(next, server, round.at(server));
                }
            }
        }
        SemiSync inherited = reparent.baseline().semiSync();
        boolean mayBlockCommits =
                inherited.requiredAcks() > 0 && inherited.timeoutMillis() > SemiSyncReplicas.ORDINARY_TIMEOUT_MILLIS;
        // an interrupted fence can have turned semi-sync off, and a master that is still writable is not promoted
        boolean hasLostSemiSync = inherited.requiredAcks() > 0
                && round.at(master).writable()
                && !round.at(master).server().isSemiSyncMaster();
        boolean lacksReplicas = round.lacksReplicasForAcks(next);
        next = next.withMasterState(its -> its.withEventsToEnable(true)
                .withSemiSyncToEnable((mayBlockCommits || hasLostSemiSync || lacksReplicas)
                        && !cluster.policy().isLossless()));
        next = Durability.withMasterProcess(
                cluster, next, master, round.at(master).server());
        next = outcome() instanceof LossOutcome.Lost
                ? next.with(old, its -> its.with(new NoLossProof.Refuted(false)))
                : next;
        next = next.protection() == Protection.RELEASING_COMMITS ? next.with(Protection.UNPROTECTED) : next;
        return cluster.policy().isLossless() && !master.equals(old) ? withSemiSyncSet(next) : next;
    }

    /**
     * Marks every address of the old master: a virtual one will lead to the new master, and the server then responds
     * only at its own.
     */
    private RoleState withReplacedMaster(RoleState state) {
        boolean isReadOnly = round.isReachable(old) && !round.at(old).writable();
        boolean isLossless = isLosslessFailover();
        RoleState next = state.withMaster(old, master, round.cluster().servers());
        for (HostPort earlier :
                state.all(its -> its.hasUnrefutedNoLossProof() || its.noLossProof() instanceof NoLossProof.Shared)) {
            // keep the proof only after a switchover or lossless failover: other changes can lose acknowledged writes
            if (!earlier.equals(master) && (isLossless || !reparent.isFailover())) {
                next = next.with(earlier, its -> its.with(state.of(earlier).noLossProof()));
            }
        }
        next = isLossless ? withProofOfRecipients(next) : next;
        for (HostPort vanished : reparent.isFailover() ? state.all(ServerState::hasVanished) : List.<HostPort>of()) {
            next = vanished.equals(master) ? next : next.with(vanished, its -> its.withIgnoredByFailover(true));
        }
        for (HostPort address : Stream.concat(Stream.of(old), round.attempt().addressesOfOldMaster.stream())
                .toList()) {
            next = next.with(
                    address,
                    its -> its.with(isReadOnly ? Replacement.FENCED : Replacement.UNFENCED)
                            .rejoining()
                            .withRunId(runIdOfOldMaster())
                            .with(isLossless ? beginProof() : NoLossProof.UNPROVEN));
            // an earlier failure must not count against the automatic rebuild
            next = AutoRebuild.hasNoUnfinishedRebuild(next, address) ? next : next.withRebuild(address, null);
        }
        return next;
    }

    private NoLossProof beginProof() {
        NoLossProof proof = NoLossProofs.begin(
                round.evidence(),
                cluster.roles().of(old).runId(),
                round.at(master).server(),
                round.isReachable(old) || reparent.baseline().witnesses().contains(old),
                !cluster.roles().all(ServerState::hasVanished).isEmpty());
        // the commits of the disconnected clients raise the count when the disk returns, before any fence reads it
        return round.attempt().hasSeenStall && proof instanceof NoLossProof.UntilFenced pending
                ? new NoLossProof.UntilFenced(true, null, pending.hasIgnoredReplica())
                : proof;
    }

    /** A replica that this failover has left unchecked or diverged can have extra transactions of the old master. */
    private RoleState withSharedProofs(RoleState state) {
        RoleState next = state;
        for (HostPort server : state.of(old).hasUnrefutedNoLossProof() ? round.servers() : List.<HostPort>of()) {
            ServerState replica = state.of(server);
            if (cluster.roles().of(server).verdict() instanceof Verdict.Consistent
                    && !(replica.verdict() instanceof Verdict.Consistent)
                    && !replica.isReplaced()
                    && !replica.wasIgnoredByFailover()
                    && !state.isOutOfService(server)) {
                next = next.with(server, its -> its.with(new NoLossProof.Shared(old, "")));
            }
        }
        return next;
    }

    /** Whether the new master has every write that got its ACK, and the old one has not written after a restart. */
    private boolean isLosslessFailover() {
        RoleState roles = cluster.roles();
        return reparent.isFailover()
                && cluster.policy().isLossless()
                && round.plan().isLossless()
                && (runIdOfOldMaster().equals(roles.of(old).runId()) || hasOldMasterRestartedUnused());
    }

    /** Whether the old master is back read-only, and has written nothing since its start. */
    private boolean hasOldMasterRestartedUnused() {
        ProbeResult returned = round.at(old);
        return returned.isReachable()
                && !returned.writable()
                && !returned.server().mayHaveWrittenSinceStart();
    }

    /**
     * A server that is catching up can have received commits that no semi-sync replica has. The next attempt of its
     * rebuild may erase them.
     */
    private RoleState withProofOfRecipients(RoleState state) {
        RoleState next = state;
        for (HostPort server : state.rebuilding()) {
            ProbeResult copy = round.at(server);
            if (!state.isHeldByRebuild(server)
                    && copy.isReachable()
                    && copy.errant().isEmpty()) {
                next = next.with(
                        server,
                        its -> its.with(new NoLossProof.Fenced(
                                copy.server().allTransactions().toString(), false)));
            }
        }
        return next;
    }

    /**
     * With automatic failover, the leader records a restart of the master sooner than it records the identities of all
     * servers.
     */
    private String runIdOfOldMaster() {
        if (round.isReachable(old)) {
            return round.at(old).server().runId();
        }
        String recorded =
                cluster.policy().isAutomatic() ? cluster.roles().of(old).runId() : "";
        // use the log's run id only if the probes saw that process writable: a restored log can name an earlier one
        String seen = round.probes().get(old).history().written().runId();
        return recorded.isEmpty()
                ? Replicas.known(cluster, old)
                        .map(KnownServer::runId)
                        .filter(seen::equals)
                        .orElse("")
                : recorded;
    }

    /** A server that the operator has detached, or has yet to rebuild, stays as it is. */
    private boolean mustRejoin(RoleState state, HostPort server) {
        if (server.equals(master)
                || round.view().isSecondAddress(server)
                || (state.of(server).isDisplaced() && !state.of(server).isReplaced())) {
            return false;
        }
        // a switchover does not wait for the reads of third servers
        ProbeResult last =
                round.isReachable(server) ? round.at(server) : round.probes().get(server);
        if (state.of(server).isDiverged() && state.of(server).isReplaced()) {
            return false;
        }
        boolean isDetached = last.isReachable() && last.source() == null && !last.writable();
        return !isDetached || state.of(server).isReplaced() || state.of(server).mustRejoin();
    }

    /**
     * After a switchover, the old master has every acknowledged write, and takes its successor's place in the set.
     * After a failover, the set consists of the replicas that can be repointed now, and protects nothing until they
     * have the new master's transactions.
     */
    private RoleState withSemiSyncSet(RoleState state) {
        if (!reparent.isFailover()) {
            return state.with(old, its -> its.inSemiSyncSet(true))
                    .with(cluster.roles().isProtected() ? Protection.PROTECTED : Protection.UNPROTECTED);
        }
        AckSenders senders =
                new AckSenders(cluster, state, master, round.view(), round.now().millis());
        RoleState next = state;
        for (HostPort server : round.servers()) {
            boolean isInSet = !server.equals(master)
                    && (mayAcknowledge(state, server) || willAcknowledge(state, server, senders));
            next = next.with(server, its -> its.inSemiSyncSet(isInSet).withVerified(true));
        }
        boolean lacksAcks =
                next.semiSyncSet().stream().filter(round::isReachable).count()
                        < cluster.policy().ackWait().requiredAcks();
        return lacksAcks && !cluster.policy().isStrict() ? next.with(Protection.COMMITTING_ALONE) : next;
    }

    /** Whether a server may have the new master as its source already, with ACKs on. */
    private boolean mayAcknowledge(RoleState state, HostPort server) {
        return round.isReachable(server)
                ? master.equals(round.at(server).source())
                        && round.at(server).server().maySendAcks()
                : state.of(server).formerSources().contains(master);
    }

    private boolean willAcknowledge(RoleState state, HostPort server, AckSenders senders) {
        ProbeResult replica = round.at(server);
        return replica.isReachable()
                && !state.isOutOfService(server)
                && state.of(server).mustRejoin()
                && state.of(server).startsReceiver()
                && state.of(server).verdict() instanceof Verdict.Consistent
                && !round.roles().needsPurged(server, master)
                && (state.of(server).isInSemiSyncSet()
                        ? senders.wanted().contains(server) || !senders.areEnough()
                        : senders.wanted().contains(server) && SemiSyncSet.isAdmissible(state.of(server), replica));
    }

    private RoleState withVerdicts(RoleState state) {
        return reparent.isFailover()
                ? Verdicts.afterFailover(
                        state, cluster, round.view(), master, round.plan().missingTransactions())
                : Verdicts.afterSwitchover(state, cluster, round.view(), master);
    }
}
