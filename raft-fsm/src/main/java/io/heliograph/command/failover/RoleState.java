package io.heliograph.command.failover;

import io.heliograph.command.failover.ServerState.Completeness;
import io.heliograph.command.failover.ServerState.NoLossProof;
import io.heliograph.command.failover.ServerState.Replacement;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the leader's reconciler keeps in the Raft log about a monitored cluster, so that any later leader can continue:
 * the semi-sync set, whether it protects the cluster, and the work that is pending on each server. Immutable.
 *
 * <p>The invariant: <b>while the cluster is {@link Protection#PROTECTED}, the semi-sync set includes every
 * replica that can hold the only copy of an acknowledged write.</b>
 *
 * @param version counts the changes, and the reparents that have begun. A command that is based on another version
 *     changes nothing
 * @param servers has no entry for a server about which there is nothing to record
 */
public record RoleState(long version, Protection protection, MasterState master, Map<HostPort, ServerState> servers) {

    public static final RoleState NONE = new RoleState(0, Protection.UNPROTECTED, MasterState.INITIAL, Map.of());

    /** Whether an automatic failover may rely on semi-sync ACKs. */
    public enum Protection {
        /**
         * It may not. The leader works towards {@link #PROTECTED}. Also the value for a cluster without lossless
         * automatic failover.
         */
        UNPROTECTED,
        /** The master's commits wait for ACKs, and enough semi-sync replicas have every earlier commit. */
        PROTECTED,
        /** Too few replicas send ACKs. Only in this state may the leader turn semi-sync off on the master. */
        COMMITTING_ALONE,
        /**
         * The leader makes the master read-only, disconnects the clients whose commits hang, and makes it writable
         * again.
         */
        RELEASING_COMMITS
    }

    public RoleState {
        Map<HostPort, ServerState> kept = new HashMap<>(servers);
        kept.values().removeIf(ServerState.INITIAL::equals);
        servers = Map.copyOf(kept);
    }

    // ---- queries

    public boolean isProtected() {
        return protection == Protection.PROTECTED;
    }

    /** Never null. */
    public ServerState of(HostPort server) {
        return servers.getOrDefault(server, ServerState.INITIAL);
    }

    /** The matching servers among those that have an entry; sorted. */
    public List<HostPort> all(Predicate<ServerState> filter) {
        List<HostPort> matching = new ArrayList<>();
        servers.forEach((server, entry) -> {
            if (filter.test(entry)) {
                matching.add(server);
            }
        });
        matching.sort(Monitoring.ORDER);
        return matching.isEmpty() ? List.of() : Collections.unmodifiableList(matching);
    }

    /** The semi-sync set; sorted. */
    public List<HostPort> semiSyncSet() {
        return all(ServerState::isInSemiSyncSet);
    }

    /** Whether a switchover, a failover or a command has left work for the leader. */
    public boolean hasPendingWork() {
        return protection == Protection.RELEASING_COMMITS
                || master.hasPendingWork()
                || servers.values().stream().anyMatch(ServerState::hasPendingWork);
    }

    /** The rebuild that is running on a server. */
    public Optional<Rebuild> runningRebuild(HostPort server) {
        return Optional.ofNullable(of(server).rebuild()).filter(Rebuild::isRunning);
    }

    /** The servers on which a rebuild is running; sorted. */
    public List<HostPort> rebuilding() {
        return all(its -> its.rebuild() != null && its.rebuild().isRunning());
    }

    /**
     * Whether a server is being rebuilt, or is incomplete. It may then be no candidate, donor or new
     * semi-sync replica, and gets no reads.
     */
    public boolean isOutOfService(HostPort server) {
        return of(server).isIncomplete() || runningRebuild(server).isPresent();
    }

    /** The servers that have just got their copy, so that their recorded identities and positions no longer apply. */
    public List<HostPort> restartingWithCopy() {
        return rebuilding().stream()
                .filter(server -> runningRebuild(server).orElseThrow().phase() == Rebuild.Phase.RESTARTING)
                .toList();
    }

    /** Whether a rebuild has taken a server out of replication, and has not handed it back to catch up. */
    public boolean isHeldByRebuild(HostPort server) {
        return runningRebuild(server)
                .filter(rebuild -> rebuild.phase() != Rebuild.Phase.CATCHING_UP)
                .isPresent();
    }

    /** The server that this one is the donor for; empty once the copy is complete. */
    public Optional<HostPort> recipientOf(HostPort donor) {
        return rebuilding().stream()
                .filter(server -> runningRebuild(server)
                        .filter(rebuild -> rebuild.plan().donor().equals(donor)
                                && rebuild.phase().compareTo(Rebuild.Phase.COPYING) <= 0)
                        .isPresent())
                .findFirst();
    }

    // ---- copies with the same version

    public RoleState with(Protection next) {
        return new RoleState(version, next, master, servers);
    }

    /** Ends {@link Protection#PROTECTED}; any other value stays. */
    public RoleState unprotected() {
        return isProtected() ? with(Protection.UNPROTECTED) : this;
    }

    /** Changes the state of one server. */
    public RoleState with(HostPort server, UnaryOperator<ServerState> change) {
        ServerState before = of(server);
        ServerState after = change.apply(before);
        if (after.equals(before)) {
            return this;
        }
        Map<HostPort, ServerState> next = new HashMap<>(servers);
        next.put(server, after);
        return new RoleState(version, protection, master, next);
    }

    public RoleState withMasterState(UnaryOperator<MasterState> change) {
        MasterState next = change.apply(master);
        return next.equals(master) ? this : new RoleState(version, protection, next, servers);
    }

    private RoleState withEach(Collection<HostPort> some, UnaryOperator<ServerState> change) {
        RoleState next = this;
        for (HostPort server : some) {
            next = next.with(server, change);
        }
        return next;
    }

    /** The operator has acknowledged every loss; see {@link ServerState#hasUnreviewedLoss}. */
    public RoleState withReviewedLosses() {
        return withEach(all(ServerState::hasUnreviewedLoss), its -> its.with(new NoLossProof.Refuted(true)));
    }

    /** Ends the problems of failed rebuilds that have left their servers complete. */
    public RoleState withAcknowledgedRebuilds() {
        return withEach(all(ServerState::hasUnacknowledgedRebuild), ServerState::withAcknowledgedRebuild);
    }

    public RoleState withRebuild(HostPort server, @Nullable Rebuild rebuild) {
        return with(server, its -> its.withRebuild(rebuild));
    }

    /** Begins a rebuild. It continues the timeline of one that did not complete, which names the saved transactions. */
    public RoleState withNewRebuild(HostPort server, Rebuild.Plan plan, Step started) {
        Rebuild last = of(server).rebuild();
        List<Step> earlier = last == null || last.phase() == Rebuild.Phase.COMPLETED ? List.of() : last.timeline();
        return withRebuild(
                server,
                new Rebuild(version, plan, Rebuild.Phase.PREPARING, null, Rebuild.Progress.NONE, null, earlier, false)
                        .with(started));
    }

    /**
     * Ends the rebuild that is running on a server, if there is one, before it has completed.
     *
     * @param end of the type {@link Step.Type#ABORTED} or {@link Step.Type#FAILED}
     */
    public RoleState withEndedRebuild(HostPort server, Step end) {
        Rebuild rebuild = runningRebuild(server).orElse(null);
        if (rebuild == null) {
            return this;
        }
        Rebuild.Phase phase = end.type() == Step.Type.ABORTED ? Rebuild.Phase.ABORTED : Rebuild.Phase.FAILED;
        RoleState next =
                withCloneToStop(server).withRebuild(server, rebuild.in(phase).with(end));
        return rebuild.erasure() == null ? next : next.with(server, its -> its.withIncomplete(true));
    }

    /** Records an abandoned clone if the server's rebuild may have started a clone. */
    public RoleState withCloneToStop(HostPort server) {
        return runningRebuild(server)
                .filter(rebuild -> rebuild.phase() == Rebuild.Phase.COPYING
                        && rebuild.plan().method() == Rebuild.Method.CLONE)
                .map(rebuild -> with(server, its -> its.with(Completeness.ABANDONED_CLONE)))
                .orElse(this);
    }

    /** For a command that has no time of its own. */
    private RoleState withAbortedRebuild(HostPort server, Step.Event cause) {
        return runningRebuild(server)
                .map(rebuild ->
                        withEndedRebuild(server, Step.of(rebuild.lastStep().time(), cause, "")))
                .orElse(this);
    }

    /** Forgets every other server. The cluster is no longer protected if one of those was in the set. */
    public RoleState retaining(Collection<HostPort> monitored) {
        Map<HostPort, ServerState> next = new HashMap<>(servers);
        next.keySet().retainAll(monitored);
        RoleState kept = new RoleState(version, protection, master, next);
        return monitored.containsAll(semiSyncSet()) ? kept : kept.unprotected();
    }

    /**
     * Replaces the semi-sync set by servers about whose ACKs nothing is known.
     *
     * @param replicas empty if automatic failover no longer relies on semi-sync
     */
    public RoleState withUnverifiedSet(Collection<HostPort> replicas) {
        RoleState next = withEach(servers.keySet(), ServerState::withoutSemiSync)
                .withEach(
                        replicas, its -> its.inSemiSyncSet(!its.isIncomplete()).withVerified(false));
        return protection == Protection.RELEASING_COMMITS ? next : next.with(Protection.UNPROTECTED);
    }

    /**
     * What a group keeps when it is restored from an old snapshot: the {@link #restoredFacts}, the replaced masters,
     * and whether those are to rejoin. Any of them may have been promoted again since, so their processes are
     * forgotten: each is fenced only beside a published master that is writable.
     */
    public RoleState restored() {
        RoleState next = restoredFacts();
        for (HostPort server : all(ServerState::isReplaced)) {
            next = next.with(
                    server,
                    its -> its.with(Replacement.FENCED).withRejoin(of(server).mustRejoin()));
        }
        return next;
    }

    /**
     * The part of {@link #restored} that is safe without a pause: facts about a server that probes cannot rediscover.
     * They may be out of date, but without them a diverged replica could be promoted. Running rebuilds are aborted, and
     * incomplete servers stay out of service.
     */
    public RoleState restoredFacts() {
        RoleState next = NONE.withMasterState(
                its -> its.withDurable(master.isDurable()).withSemiSyncLeftOn(master.isSemiSyncLeftOn()));
        for (HostPort server : servers.keySet()) {
            ServerState old =
                    withAbortedRebuild(server, Step.Event.ABORTED_BY_RESTORE).of(server);
            // since the snapshot, an incomplete server may have been rebuilt and written to
            Verdict verdict = old.isIncomplete()
                    ? new Verdict.Diverged(
                            Verdict.Cause.RESTORED_GROUP, old.verdict().gtids())
                    : old.verdict().withoutRepair();
            next = next.with(
                    server,
                    its -> its.with(verdict)
                            .withId("", old.identity().acceptedGtids())
                            .with(old.hasUnreviewedLoss() ? old.noLossProof() : NoLossProof.UNPROVEN)
                            .withIncomplete(old.isIncomplete())
                            .withRebuild(old.rebuild())
                            .withMissingSchemas(old.missingSchemas().outdated()));
        }
        // the master may have accepted writes since, and reused the GTIDs of its lost commits
        MasterState.LostCommits lost = master.lostCommits();
        return lost == null
                ? next
                : next.withEach(lost.possibleHolders(), its -> its.suspectedOf(lost.reusableGtids()));
    }

    /**
     * Drops the work of an unfinished reparent, because the operator takes over. Replaced masters are still fenced, but
     * one that has yet to rejoin is not rebuilt automatically.
     */
    public RoleState withoutRepointing() {
        return withEach(all(ServerState::mustRejoin), its -> its.with(NoLossProof.UNPROVEN))
                .withEach(servers.keySet(), ServerState::withoutRepointing)
                .withMasterState(its -> its.withEventsToEnable(false).withSemiSyncToEnable(false));
    }

    /**
     * For a master that was published without a reparent, so that no server was compared with it.
     *
     * @param isReconciled whether the leader will compare them. Otherwise their ids are forgotten, because nothing
     *     would keep their accepted GTIDs up to date
     */
    public RoleState withoutComparison(Collection<HostPort> monitored, boolean isReconciled) {
        return withEach(
                monitored,
                its -> isReconciled
                        ? its.suspectedOf("")
                        : its.withId("", its.identity().acceptedGtids()));
    }

    /**
     * The state for another master, which is consistent. The replicas of the semi-sync set stay in it, and remember the
     * old master as a source. Servers that remember the new master enter the set again. The cluster is not protected.
     * If the new master was diverged by {@link Verdict.Cause#DUPLICATE_ID}, all other servers get that verdict.
     */
    public RoleState withMaster(HostPort old, HostPort promoted, List<HostPort> monitored) {
        Rebuild rebuild = withAbortedRebuild(promoted, Step.Event.ABORTED_BY_PUBLICATION)
                .of(promoted)
                .rebuild();
        // both servers issue the same GTIDs, so no comparison can show whose writes a server has
        boolean hadSameId = of(promoted).verdict() instanceof Verdict.Diverged diverged
                && diverged.cause() == Verdict.Cause.DUPLICATE_ID;
        return withEach(servers.keySet(), its -> underNewMaster(its, old, promoted))
                .withEach(hadSameId ? monitored : List.of(), ServerState::withDuplicateId)
                .with(
                        promoted,
                        its -> ServerState.INITIAL
                                .withId(its.identity().id(), its.identity().acceptedGtids())
                                .withStartsWithAcks(its.startsWithAcks())
                                .with(its.hasUnreviewedLoss() ? its.noLossProof() : NoLossProof.UNPROVEN)
                                .withRebuild(rebuild))
                .withMasterState(its -> MasterState.INITIAL.withSemiSyncLeftOn(its.isSemiSyncLeftOn()))
                .with(Protection.UNPROTECTED);
    }

    private static ServerState underNewMaster(ServerState server, HostPort old, HostPort promoted) {
        List<HostPort> sources = Stream.concat(
                        server.formerSources().stream(), server.isInSetOrVanished() ? Stream.of(old) : Stream.empty())
                .distinct()
                .limit(Monitoring.MAX_SERVERS)
                .toList();
        return (server.hasVanished() ? server.with(ServerState.Absence.NONE) : server)
                .withNeedsPurged(false)
                .with(server.noLossProof() instanceof NoLossProof.Refuted refuted ? refuted : NoLossProof.UNPROVEN)
                .withRelayLog(RelayLog.EMPTY)
                .inSemiSyncSet(
                        server.isInSemiSyncSet() || server.formerSources().contains(promoted))
                .withFormerSources(sources);
    }
}
