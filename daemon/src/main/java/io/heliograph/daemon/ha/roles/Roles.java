package io.heliograph.daemon.ha.roles;

import io.heliograph.command.RelayLog;
import io.heliograph.command.Reparent;
import io.heliograph.command.RoleState;
import io.heliograph.command.RoleState.Flag;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.db.Operation.Acks;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.explain.ServerClauses;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Now;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.model.ServerHistory;
import io.heliograph.daemon.ha.plan.Action;
import io.heliograph.daemon.ha.plan.Leader;
import io.heliograph.daemon.ha.rebuild.AutoRebuild;
import io.heliograph.daemon.ha.rebuild.Rebuilding;
import io.heliograph.daemon.ha.topology.Durability;
import io.heliograph.daemon.ha.topology.ErrantTransactions;
import io.heliograph.daemon.ha.topology.Replicas;
import io.heliograph.daemon.ha.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * The reconciler: decides the next operation that moves each server towards its role. The same rules set a cluster up,
 * repoint the replicas after a promotion, and repair a server after its restart. {@link SemiSyncSet} decides who sends
 * ACKs, and whether the master waits for them. {@code docs/design/reconciler.md} has the table of what the leader may
 * change. {@link Rebuilding} replaces the data of a server.
 *
 * <p>A round either commits a new {@link RoleState}, or runs operations that the committed one allows. So the log
 * always knows first, and any leader can finish what another one has begun.
 *
 * <h2>A replica that has restarted</h2>
 *
 * It starts with semi-sync ACKs off, and may have lost its relay log. If it starts with its threads stopped, they stay
 * stopped; if it starts writable and replicates, {@link #makeReadOnly} corrects that. Every step needs a writable
 * master. A pause or maintenance postpones {@code read_only} and the timeouts, but not the ACKs. An asynchronous
 * cluster has neither ACKs, nor a set, nor markers. If the replica's option file turns ACKs on, it is flagged
 * {@link Flag#STARTS_WITH_ACKS}; unless it is a member, the cluster is then unprotected until the last step.
 *
 * <ol>
 *   <li>{@link #noteProcess} records its new process. If it is still in the semi-sync set, it is now
 *       {@link Flag#UNVERIFIED}, which blocks an automatic failover. If it had left the set while it was down,
 *       {@link SemiSyncSet#withMembers} admits it again.
 *   <li>{@link #withThreadsToRestart} finds that it needs a {@link #reconfiguration}, and sets
 *       {@link Flag#START_RECEIVER}.
 *   <li>{@link #configure} restarts its receiver with ACKs on and, if it has lost them, with short timeouts. If that is
 *       interrupted, {@link #startThreads} starts the receiver. Then the flag is cleared, and a receiver that stops
 *       later is the operator's business.
 *   <li>The master commits a marker transaction. When enough members have received it, the replica is verified, and the
 *       cluster is protected.
 * </ol>
 *
 * Threads: one object serves one round, on the controller's thread.
 */
public final class Roles {

    /**
     * A rejoined master must stay free of errant transactions this long: MariaDB lets privileged users bypass
     * {@code read_only}.
     */
    private static final Duration REJOIN_QUIET_PERIOD = Duration.ofSeconds(3);

    /** How long a rejoin waits for a receiver to connect, or for an intermediate master to respond. */
    private static final Duration REJOIN_TIMEOUT = Duration.ofSeconds(8);

    /** When an intermediate master has been down this long, its replicas are repointed to the master. */
    private static final Duration ORPHAN_DELAY = Duration.ofSeconds(10);

    private static final List<Action> POLL = List.of(new Action.Poll());

    private final RegisteredCluster cluster;
    private final RoleState state;
    private final ClusterView view;
    private final ClusterView probes;
    private final RoleMemory memory;
    private final Leader leader;
    private final long pausedUntil;
    private final Now now;
    private final HostPort master;
    private final SemiSyncSet semiSync;

    /**
     * @param cluster must be monitored
     * @param view locked reads; or the periodic probes, to find out whether it is worth taking the locks
     * @param probes this node's periodic probes, which tell since when a server is down, and whether its port refuses
     *     connections
     */
    public Roles(
            RegisteredCluster cluster,
            ClusterView view,
            ClusterView probes,
            RoleMemory memory,
            Leader leader,
            Now now) {
        this.cluster = cluster;
        this.state = cluster.roles();
        this.view = view;
        this.probes = probes;
        this.memory = memory;
        this.leader = leader;
        this.pausedUntil = leader.state().pausedUntil(cluster);
        this.now = now;
        this.master = cluster.master().address();
        this.semiSync = new SemiSyncSet(cluster, view, probes, memory, now);
    }

    /**
     * Returns one {@link Action.CommitRoles}, or the operations that are due; empty if there is nothing to do or to
     * wait for.
     */
    public List<Action> next() {
        if (leader.state().isPausedByRestore() && cluster.reparentOrNull() == null) {
            return List.of(); // the group was restored, and the operator has not confirmed its masters
        }
        RoleState next = nextState();
        if (!next.equals(state)) {
            return List.of(new Action.CommitRoles(next));
        }
        List<Action> rebuilds = servers().stream()
                .flatMap(server -> new Rebuilding(
                                cluster, view, memory.rebuilds(), memory.recentPosition(), leader, now, server)
                        .next(() -> isAttached(server)).stream())
                .toList();
        Optional<Action> commit =
                rebuilds.stream().filter(Action.CommitRoles.class::isInstance).findFirst();
        if (commit.isPresent()) {
            return List.of(commit.get());
        }
        List<Action> actions = new ArrayList<>(fenceReplacedMasters());
        actions.addAll(rebuilds);
        actions.addAll(disconnectPrivilegedWriters());
        actions.addAll(
                cluster.isChangingMaster()
                        ? prefetchPurgedGtids()
                        : Action.firstOf(semiSync::releaseCommits, this::maintainMaster));
        if (hasWritableMaster()) {
            maintainedReplicas().forEach(server -> actions.addAll(maintainReplica(server)));
        }
        return actions.stream().distinct().toList();
    }

    /**
     * The operations that repoint the replicas while their master is being promoted, whose first commit needs their
     * ACKs.
     */
    public List<Action> repointing() {
        return maintainedReplicas().stream()
                .filter(server -> state.has(server, Flag.REJOIN))
                .flatMap(server -> rejoin(server).stream())
                .filter(Action.Run.class::isInstance)
                .toList();
    }

    private boolean hasWritableMaster() {
        return at(master).writable() && !cluster.isChangingMaster();
    }

    // ---- what the log must know

    private RoleState nextState() {
        RoleState next = withHoldersOfReusedGtids(withHoldersOfLostTransactions(), at(master));
        for (HostPort server : replicas()) {
            next = withAmbiguousGtids(
                    AutoRebuild.observe(cluster, next, server, at(server).server()), server);
            next = hasWritableMaster() || state.has(server, Flag.REPLACED)
                    ? noteProcess(cluster, next, server, at(server))
                    : next;
        }
        if (!hasWritableMaster()) {
            next = withReceiversToRestartAfterFailover(Durability.withPossibleLoss(cluster, next, view));
            return withRelayLogs(next);
        }
        next = withFinishedPromotion(
                cluster.policy().isAutomatic()
                        ? Durability.withMasterProcess(
                                cluster, next, master, at(master).server())
                        : next);
        for (HostPort server : maintainedReplicas()) {
            next = withPurgedFlag(withRejoin(next, server), server);
            next = next.has(server, Flag.REJOIN) ? next : next.without(server, Flag.BELOW_DONOR);
        }
        for (HostPort server : servers()) {
            next = next.withErrantGtids(server, errantGtids(next, server).toString());
        }
        next = semiSync.withMembers(
                withResolvedAliases(next),
                server -> mayChange(server)
                        && !hasDiverged(server)
                        && (isAttached(server) || mayDiscardRelayLog(server)));
        for (HostPort server : maintainedReplicas()) {
            next = withThreadsToRestart(next, server);
        }
        return withRelayLogs(semiSync.withProtection(next));
    }

    /**
     * Records the relay log of each member. A member that has discarded the recorded one is {@link Flag#UNVERIFIED}.
     * Before the leader itself discards a relay log, it records that no write depends on it.
     */
    private RoleState withRelayLogs(RoleState current) {
        RoleState next = current;
        boolean commitsAnyway = !current.equals(state);
        for (HostPort server : replicas()) {
            RelayLog recorded = state.of(server).relayLog();
            RelayLog actual = Replicas.relayLogFromMaster(cluster, at(server));
            boolean isMember = current.has(server, Flag.MEMBER);
            boolean isDiscarded = isMember && state.has(server, Flag.MEMBER) && !actual.continues(recorded);
            next = isDiscarded ? next.with(server, Flag.UNVERIFIED) : next;
            if (cluster.isChangingMaster()) {
                continue; // a failover records its own changes, and must not wait for further commits
            }
            boolean hasThreadStarted = actual.threadStarts() != recorded.threadStarts();
            if (!isMember || willDrainAndRestart(current, server) || isDrainedForRestart(current, server)) {
                next = next.withRelayLog(server, RelayLog.EMPTY);
            } else if (isDiscarded || commitsAnyway || hasThreadStarted || actual.hasOutgrown(recorded)) {
                next = next.withRelayLog(server, actual);
            }
        }
        return next;
    }

    /**
     * Whether a leader was interrupted while it restarted both threads, after the replica had applied its relay log.
     */
    private boolean isDrainedForRestart(RoleState current, HostPort server) {
        return current.has(server, Flag.START_APPLIER)
                && !Replicas.isReceiverStarted(at(server))
                && Replicas.isDrained(at(server));
    }

    /** Whether the leader is about to restart both threads of a replica, after that has applied its relay log. */
    private boolean willDrainAndRestart(RoleState current, HostPort server) {
        return hasWritableMaster()
                && at(server).server().mustDrainForTimeouts()
                && reconfiguration(current, server)
                        .filter(Operation.ConfigureReplica::setsTimeouts)
                        .isPresent();
    }

    /**
     * An operator or a failover can make a master writable that has lost transactions. It then reuses their GTIDs, and
     * no later probe can tell which replicas have the lost ones. So those replicas are flagged while the restarted
     * master is still read-only, and count as diverged once it is writable.
     */
    private RoleState withHoldersOfLostTransactions() {
        RoleState next = state;
        if (hasWritableMaster()) {
            for (HostPort server : state.all(Flag.AHEAD_OF_MASTER)) {
                next = next.without(server, Flag.AHEAD_OF_MASTER).with(server, Flag.MAY_HAVE_DIVERGED);
            }
        } else if (hasMasterRestartedReadOnly()) {
            for (HostPort server : servers()) {
                next = next.set(
                        server, !server.equals(master) && mayHoldLostTransactions(server), Flag.AHEAD_OF_MASTER);
            }
        }
        return next;
    }

    /**
     * Flags each server whose {@link RoleState.Server#errantGtids} originated on this master, unless the master has
     * provably kept them. If it has written since its start, it may have reused their GTIDs already.
     */
    public static RoleState withHoldersOfReusedGtids(RoleState state, ProbeResult master) {
        ServerStatus status = master.server();
        RoleState next = state;
        for (HostPort holder : master.isReachable() ? state.servers().keySet() : Set.<HostPort>of()) {
            GtidSet errant = GtidSet.parse(state.of(holder).errantGtids());
            GtidSet ofMaster = errant.isEmpty() ? errant : errant.of(status.id());
            if (!ofMaster.isEmpty()) {
                boolean hasKeptThem = status.hasLogged(ofMaster) && !status.mayHaveWrittenSinceStart();
                next = (hasKeptThem ? next : next.with(holder, Flag.MAY_HAVE_DIVERGED))
                        .withErrantGtids(holder, errant.subtract(ofMaster).toString());
            }
        }
        return next;
    }

    /**
     * The {@link RoleState.Server#errantGtids} of a server. Ambiguous GTIDs have a record of their own, with which a
     * rebuild can save them.
     */
    private GtidSet errantGtids(RoleState current, HostPort server) {
        GtidSet errant = GtidSet.parse(current.of(server).errantGtids());
        ServerStatus status = at(server).server();
        if (view.isReachable(server) && current.has(server, Flag.ERRANT) && !current.isOutOfService(server)) {
            // the transactions of a replica that is connected to another source could change the record in every round
            GtidSet found =
                    at(server).isConnected() && !master.equals(at(server).source())
                            ? GtidSet.NONE
                            : ErrantTransactions.missingOnMaster(cluster, server, view);
            errant = errant.union(found.subtract(found.of(status.id())));
        }
        errant = errant.subtract(at(master).server().executed())
                .subtract(GtidSet.parse(current.of(server).ambiguousGtids()));
        return view.isReachable(server) && !errant.isEmpty() ? errant.intersection(status.allTransactions()) : errant;
    }

    /**
     * The demoting phase counts, too: a failover keeps the restarted master if the replica that is ahead of it fails.
     */
    private boolean hasMasterRestartedReadOnly() {
        String writableRunId = state.of(master).runId();
        return view.isReachable(master)
                && (!cluster.isChangingMaster() || cluster.isDemoting())
                && !at(master).writable()
                && !writableRunId.isEmpty()
                && !writableRunId.equals(at(master).server().runId());
    }

    /** Whether a replica may have transactions that the restarted master has lost. */
    private boolean mayHoldLostTransactions(HostPort server) {
        ServerStatus status = at(master).server();
        boolean isFlagged = state.has(server, Flag.AHEAD_OF_MASTER);
        if (view.isReachable(server)) {
            // a privileged client can reuse the GTIDs despite read_only
            return isAheadOfMaster(at(server).server()) || (isFlagged && status.mayHaveWrittenSinceStart());
        }
        ServerHistory own = probes.get(server).history();
        ServerHistory ofMaster = probes.get(master).history();
        boolean hasMasterLostAny = isAheadOfMaster(ofMaster.written())
                || isAheadOfMaster(own.received())
                || replicas().stream()
                        .anyMatch(other -> isAheadOfMaster(at(other).server()));
        return isFlagged
                || (hasMasterLostAny
                        && !view.isSecondAddress(server)
                        && !state.has(server, Flag.REPLACED)
                        && !state.isOutOfService(server)
                        && own.hasReplicatedUntilEndOf(ofMaster));
    }

    private boolean isAheadOfMaster(ServerStatus other) {
        ServerStatus status = at(master).server();
        return !status.hasLogged(other.retrieved().of(status.id()));
    }

    /**
     * Records the process of a reachable replica. A new one makes a member {@link Flag#UNVERIFIED}. A replaced master
     * is recorded only while it is read-only, so that {@link #fenceReplacedMasters} can tell one that has started
     * writable.
     */
    public static RoleState noteProcess(
            RegisteredCluster cluster, RoleState state, HostPort server, ProbeResult replica) {
        boolean isReplaced = state.has(server, Flag.REPLACED);
        if (isReplaced ? replica.writable() : !cluster.policy().isLossless()) {
            return state;
        }
        String before = state.of(server).runId();
        RoleState next = state.without(server, Flag.UNFENCED)
                .withRunId(server, replica.server().runId());
        if (before.equals(replica.server().runId()) || !cluster.policy().isLossless()) {
            return next;
        }
        return next.set(server, state.has(server, Flag.MEMBER), Flag.UNVERIFIED)
                .set(server, !before.isEmpty() && replica.server().isSemiSyncReplica(), Flag.STARTS_WITH_ACKS);
    }

    /**
     * A server stays errant while it has transactions whose GTIDs another server can reuse: those that a rebuild has
     * erased there, and those that it has written under that server's id. One that has none is no longer suspected.
     */
    private RoleState withAmbiguousGtids(RoleState next, HostPort server) {
        GtidSet held = ErrantTransactions.ambiguousOn(next, server, at(server).server());
        String id = at(server).server().id();
        // between publishing a new master and promoting it, the old master's transactions only seem to be errant
        boolean isComparable = !cluster.isChangingMaster() || cluster.isDemoting();
        GtidSet underSharedId = isComparable
                        && replicas().stream()
                                .anyMatch(other -> !other.equals(server)
                                        && at(other).server().id().equals(id))
                ? at(server).errant()
                : GtidSet.NONE;
        if (!held.contains(underSharedId)) {
            return next.withAmbiguousGtids(server, held.union(underSharedId).toString())
                    .with(server, Flag.ERRANT);
        }
        return held.isEmpty() ? next.withAmbiguousGtids(server, "") : next.with(server, Flag.ERRANT);
    }

    /**
     * A failover stops the receivers. The log lists them first, also that of a replica which has returned since the
     * failover began.
     */
    private RoleState withReceiversToRestartAfterFailover(RoleState current) {
        RoleState next = current;
        Reparent reparent = cluster.reparentOrNull();
        if (reparent != null
                && cluster.isDemoting()
                && reparent.isFailover()
                && reparent.has(Reparent.Fact.UNDER_WAY)) {
            for (HostPort server : replicas()) {
                next = master.equals(at(server).source()) && Replicas.isReceiverStarted(at(server))
                        ? next.with(server, Flag.START_RECEIVER)
                        : next;
            }
        }
        return next;
    }

    /**
     * For a replaced master's address that has become the alias of an unflagged server. If that is the old master's
     * process, it takes over the pending fence. If it is the new master, or a replica, nothing is pending any more.
     */
    private RoleState withResolvedAliases(RoleState current) {
        RoleState next = current;
        for (HostPort address : current.all(Flag.REPLACED)) {
            HostPort server = view.secondAddresses().get(address);
            if (server == null || current.has(server, Flag.REPLACED) || !view.isReachable(server)) {
                continue;
            }
            Flag[] pending = {Flag.REPLACED, Flag.UNFENCED, Flag.REJOIN, Flag.START_RECEIVER, Flag.START_APPLIER};
            String runId = current.of(address).runId();
            if (server.equals(master) || at(server).source() != null) {
                next = AutoRebuild.withoutEvidence(next, address)
                        .without(address, pending)
                        .without(address, Flag.ERRANT);
            } else if (current.has(address, Flag.UNFENCED)
                    && at(server).server().runId().equals(runId)) {
                next = AutoRebuild.withoutEvidence(next, address)
                        .without(address, pending)
                        .with(server, pending)
                        .withRunId(server, runId);
            }
        }
        return next;
    }

    /** Clears the flags of a new master whose semi-sync or scheduled events have been enabled. */
    private RoleState withFinishedPromotion(RoleState next) {
        boolean hasSemiSync =
                !inheritsSemiSync() || (at(master).server().isSemiSyncMaster() && semiSync.hasEnoughAcks());
        RoleState rest = hasSemiSync ? next.without(master, Flag.ENABLE_SEMI_SYNC) : next;
        return memory.hasEnabledEvents() ? rest.without(master, Flag.ENABLE_EVENTS) : rest;
    }

    /**
     * Sets or clears {@link Flag#REJOIN}, which stands for any pending repointing: of an old master, a replica or an
     * orphan.
     */
    private RoleState withRejoin(RoleState next, HostPort server) {
        if (!next.has(server, Flag.REJOIN)) {
            if (Replicas.isDownstreamOf(server, master, view) && hasForeignErrantTransactions(server)) {
                return next.with(server, Flag.ERRANT);
            }
            // the GTID set of a writable server has not been compared
            boolean isUnproven = at(server).writable() && next.has(server, Flag.ERRANT);
            if (!isUnproven
                    && at(server).isConnected()
                    && master.equals(Replicas.topOf(server, view))
                    && !hasDiverged(server)) {
                return next.without(server, Flag.ERRANT, Flag.REPLACED, Flag.UNFENCED); // the operator has attached it
            }
            return isOrphan(server) ? withThreadsToStart(next.with(server, Flag.REJOIN), server, at(server)) : next;
        }
        if (isWritableAndNotDirectReplica(server)) {
            return next;
        }
        if (at(server).source() == null && !next.has(server, Flag.REPLACED) && !next.has(server, Flag.START_APPLIER)) {
            return next.without(server, Flag.REJOIN); // it was down during a reparent, and the operator has detached it
        }
        if (hasDiverged(server)) {
            return next.with(server, Flag.ERRANT).without(server, Flag.REJOIN, Flag.START_RECEIVER, Flag.START_APPLIER);
        }
        if (!isAttached(server)) {
            return mayChange(server) ? withThreadsToStart(next, server, at(server)) : next;
        }
        boolean isOver = !next.has(server, Flag.START_RECEIVER)
                && !next.has(server, Flag.START_APPLIER)
                && awaitRejoin(server).isEmpty();
        return isOver ? next.without(server, Flag.REJOIN, Flag.REPLACED, Flag.UNFENCED) : next;
    }

    private RoleState withPurgedFlag(RoleState next, HostPort server) {
        if (!next.has(server, Flag.REJOIN) || isAttached(server)) {
            return next.without(server, Flag.NEEDS_PURGED);
        }
        return memory.purged().of(master, at(master)).isEmpty()
                ? next
                : next.set(server, needsPurged(server, master), Flag.NEEDS_PURGED);
    }

    /** Records which threads are to run after a server has been repointed: those that the operator has not stopped. */
    public static RoleState withThreadsToStart(RoleState state, HostPort server, ProbeResult replica) {
        if (replica.source() == null) {
            return state.with(server, Flag.START_RECEIVER, Flag.START_APPLIER);
        }
        boolean isApplying =
                Replicas.isApplierRunning(replica) || replica.server().hasApplierError();
        // if the threads are not recorded, start the receiver whenever the applier runs: a failover may have stopped it
        boolean isReceiving =
                Replicas.isReceiverStarted(replica) || (isApplying && !state.has(server, Flag.START_APPLIER));
        RoleState next = isReceiving ? state.with(server, Flag.START_RECEIVER) : state;
        return isApplying ? next.with(server, Flag.START_APPLIER) : next;
    }

    /**
     * Records the replication threads that a {@link #reconfiguration} is about to restart, and forgets those that run
     * again.
     */
    private RoleState withThreadsToRestart(RoleState next, HostPort server) {
        ProbeResult replica = at(server);
        if (next.has(server, Flag.REJOIN) && !isAttached(server)) {
            return next;
        }
        Optional<Operation.ConfigureReplica> change = reconfiguration(next, server);
        if (change.isPresent()) {
            RoleState restarting = Replicas.isReceiverStarted(replica) ? next.with(server, Flag.START_RECEIVER) : next;
            return willDrainAndRestart(next, server) ? restarting.with(server, Flag.START_APPLIER) : restarting;
        }
        boolean isDetached = replica.source() == null || next.has(replica.source(), Flag.REPLACED);
        RoleState rest = isDetached || Replicas.isReceiverStarted(replica) || memory.hasStartedReceiver(server)
                ? next.without(server, Flag.START_RECEIVER)
                : next;
        return isDetached || Replicas.isApplierRunning(replica) || memory.hasStartedApplier(server)
                ? rest.without(server, Flag.START_APPLIER)
                : rest;
    }

    // ---- replaced masters

    /**
     * The process that was replaced is fenced in every phase, even while an operator may be promoting a server by hand.
     * A later process is fenced if it has started writable beside a working master. One that was seen read-only has
     * been made writable by the operator.
     */
    private List<Action> fenceReplacedMasters() {
        return replicas().stream()
                .filter(server -> state.has(server, Flag.REPLACED) && at(server).writable())
                .filter(server -> mayBeRecordedProcess(server) ? state.has(server, Flag.UNFENCED) : hasWritableMaster())
                .flatMap(server -> Action.run(server, new Operation.Fence()).stream())
                .toList();
    }

    /** MariaDB has no {@code super_read_only}. Only its GTID position shows whether a fence works. */
    private List<Action> disconnectPrivilegedWriters() {
        return replicas().stream()
                .filter(server -> state.has(server, Flag.REPLACED)
                        && !at(server).writable()
                        && probes.get(server).bypassesReadOnly())
                .flatMap(server -> Action.run(server, new Operation.DisconnectClients()).stream())
                .toList();
    }

    /** The log has no process for a master that failed in the first moments of its monitoring. */
    private boolean mayBeRecordedProcess(HostPort server) {
        String recorded = state.of(server).runId();
        return recorded.isEmpty()
                ? state.has(server, Flag.UNFENCED)
                : recorded.equals(at(server).server().runId());
    }

    // ---- the master

    private List<Action> maintainMaster() {
        return at(master).writable()
                ? Action.firstOf(semiSync::maintainMaster, this::inheritSemiSync, this::enableEvents, this::pollIfFull)
                : List.of();
    }

    /** The next periodic probe of a refused replica can come only after the master has begun to commit alone. */
    private List<Action> pollIfFull() {
        ServerStatus status = at(master).server();
        return state.isProtected() && status.usesConnections(100) && status.lacksSemiSyncClients() ? POLL : List.of();
    }

    private boolean inheritsSemiSync() {
        return state.has(master, Flag.ENABLE_SEMI_SYNC) && !cluster.policy().isLossless();
    }

    /**
     * Without lossless automatic failover, semi-sync is the operator's. But a promotion must not leave commits waiting
     * without a replica.
     */
    private List<Action> inheritSemiSync() {
        boolean isOn = at(master).server().isSemiSyncMaster();
        return inheritsSemiSync() && (isOn ? semiSync.mustCommitAlone() : semiSync.hasEnoughAcks())
                ? Action.run(master, new Operation.SetSemiSync(!isOn))
                : List.of();
    }

    /** Only while commits can complete, because {@code ALTER EVENT} would block, too. */
    private List<Action> enableEvents() {
        Reparent reparent = cluster.reparentOrNull();
        ServerStatus status = at(master).server();
        boolean mayBlock = status.isSemiSyncMaster()
                && status.semiSyncTimeoutMillis() > SemiSyncReplicas.ORDINARY_TIMEOUT_MILLIS
                && !semiSync.hasEnoughAcks();
        if (reparent == null || !state.has(master, Flag.ENABLE_EVENTS) || mayBlock || !mayChange(master)) {
            return List.of();
        }
        Set<String> disabled = memory.disabledEvents();
        if (disabled != null || !servers().contains(reparent.from())) {
            return Action.run(master, new Operation.EnableEvents(Objects.requireNonNullElse(disabled, Set.of())));
        }
        if (view.isReachable(reparent.from())) {
            return List.of(new Action.ReadDisabledEvents(reparent.from()));
        }
        return memory.hasUnknownEvents() ? List.of() : Action.run(master, new Operation.EnableEvents(null));
    }

    // ---- the replicas

    private List<Action> maintainReplica(HostPort server) {
        if (state.has(server, Flag.REJOIN)) {
            return rejoin(server);
        }
        return Action.firstOf(
                () -> configure(server),
                () -> startThreads(server),
                () -> restartEndedReceiver(server),
                () -> admitReceiver(server),
                () -> makeReadOnly(server),
                () -> disableEvents(server));
    }

    private List<Action> rejoin(HostPort server) {
        ProbeResult replica = at(server);
        if (isWritableAndNotDirectReplica(server)) {
            // fence it only if its applier runs; otherwise, it is a replaced master, or an operator has promoted it
            return mayChange(server) && !Replicas.isPromoted(replica)
                    ? Action.run(server, new Operation.Fence())
                    : List.of();
        }
        if (hasDiverged(server)) {
            return List.of();
        }
        if (isAttached(server)) {
            return Action.firstOf(
                    () -> configure(server),
                    () -> startThreads(server),
                    () -> admitReceiver(server),
                    () -> awaitRejoin(server));
        }
        // repointing stops both threads, so the log must already list those to start again
        boolean areThreadsListed = withThreadsToStart(state, server, replica).equals(state);
        if (!mayChange(server) || !areThreadsListed || needsPurged(server, master)) {
            return List.of();
        }
        if (!mayDiscardRelayLog(server)) {
            return memory.purged().isFresh(master, at(master), now.monotonic())
                    ? List.of()
                    : List.of(readPurged(master));
        }

        return Action.run(
                server,
                new Operation.Repoint(
                        master,
                        replica.errant(),
                        acks(state, server),
                        state.has(server, Flag.START_RECEIVER),
                        state.has(server, Flag.START_APPLIER)));
    }

    /**
     * Repointing discards the relay log, which may have the only copy of transactions that the master has purged. If
     * the read has failed, the master's commits may be waiting for this very replica: it is repointed if its relay log
     * is empty, and no leader has found it to need any.
     */
    private boolean mayDiscardRelayLog(HostPort server) {
        if (at(server).server().executed().contains(at(master).server().executed()) || canResume(server, master)) {
            return true;
        }
        return memory.purged().isFresh(master, at(master), now.monotonic())
                && !needsPurged(server, master)
                && !state.has(server, Flag.NEEDS_PURGED)
                && Replicas.isDrained(at(server));
    }

    /** For each server that the running reparent may promote, so that repointing need not wait. */
    private List<Action> prefetchPurgedGtids() {
        Reparent reparent = Objects.requireNonNull(cluster.reparentOrNull());
        return view.reachable().stream()
                .filter(server -> server.equals(reparent.to()) || (reparent.isFailover() && cluster.isDemoting()))
                .filter(server -> memory.purged().expiresSoon(server, at(server), now.monotonic()))
                .map(this::readPurged)
                .toList();
    }

    private Action readPurged(HostPort server) {
        return new Action.ReadPurged(server, at(server).server().runId());
    }

    /** Returns an empty list once an attached server needs no more attention. */
    private List<Action> awaitRejoin(HostPort server) {
        ProbeResult replica = at(server);
        Duration waited = memory.rejoinTime(server, now.monotonic());
        if (waited.compareTo(REJOIN_TIMEOUT) < 0 && Replicas.isReceiverStarted(replica) && !replica.isConnected()) {
            String error = replica.server().sources().get(0).error();
            return Action.await(server, ServerClauses.notConnectedYet(replica.source(), error.isEmpty(), error), "");
        }
        boolean isEarly = state.has(server, Flag.REPLACED) && waited.compareTo(REJOIN_QUIET_PERIOD) < 0;
        return isEarly || !view.isReachable(replica.source()) ? POLL : List.of();
    }

    private List<Action> configure(HostPort server) {
        return reconfiguration(state, server)
                .map(change -> Action.run(server, change))
                .orElse(List.of());
    }

    /**
     * The change that a replica's ACKs, timeouts and password need; empty if they are correct, or cannot be changed
     * now.
     */
    private Optional<Operation.ConfigureReplica> reconfiguration(RoleState current, HostPort server) {
        ProbeResult replica = at(server);
        ServerStatus status = replica.server();
        boolean isStarted = Replicas.isReceiverStarted(replica);
        if (replica.source() == null || (isStarted && !status.canRestartReceiver())) {
            return Optional.empty();
        }
        Acks wanted =
                master.equals(replica.source()) && (cluster.policy().isLossless() || current.has(server, Flag.REJOIN))
                        ? acks(current, server)
                        : Acks.UNCHANGED;
        boolean changesAcks =
                switch (wanted) {
                    case ON -> !status.isAcknowledging() && (isStarted || current.has(server, Flag.START_RECEIVER));
                    case OFF -> status.maySendAcks();
                    case UNCHANGED -> false;
                };
        boolean setsTimeouts = ownsSettings(server)
                && (replica.receiving() || view.isReachable(replica.source()))
                && status.canSetTimeouts()
                && (status.hasSlowTimeouts() || hasSlowHeartbeatInProbe(server) || status.isLoginDenied())
                && semiSync.canSpare(current, server);
        return Optional.of(new Operation.ConfigureReplica(changesAcks ? wanted : Acks.UNCHANGED, setsTimeouts))
                .filter(change ->
                        (changesAcks || setsTimeouts) && !memory.hasJustTried(server, status, change, now.monotonic()));
    }

    /**
     * On MySQL, only the periodic probes have the heartbeat period. The last one may be older than a repointing or a
     * restart, which has corrected it.
     */
    private boolean hasSlowHeartbeatInProbe(HostPort server) {
        ServerStatus probed = probes.get(server).server();
        return at(server).server().heartbeatPeriod().isEmpty()
                && probed.hasSlowHeartbeat()
                && probed.hasSourcesOf(at(server).server())
                && !memory.hasJustRestarted(server, now.monotonic());
    }

    /** Without lossless automatic failover, the replicas that sent ACKs to the old master send them to the new one. */
    private Acks acks(RoleState current, HostPort server) {
        if (cluster.policy().isLossless()) {
            return semiSync.acks(current, server);
        }
        Reparent reparent = cluster.reparentOrNull();
        return reparent != null
                        && reparent.baseline().semiSync().servers().contains(server)
                        && at(server).server().supportsSemiSync()
                ? Acks.ON
                : Acks.UNCHANGED;
    }

    /** Starts the threads that a leader has stopped, also during a pause or maintenance. */
    private List<Action> startThreads(HostPort server) {
        if (state.has(server, Flag.START_APPLIER) && !Replicas.isApplierRunning(at(server))) {
            return Action.run(server, new Operation.StartApplier());
        }
        return state.has(server, Flag.START_RECEIVER) && !Replicas.isReceiverStarted(at(server))
                ? Action.run(server, new Operation.StartReceiver())
                : List.of();
    }

    private List<Action> restartEndedReceiver(HostPort server) {
        return ownsSettings(server)
                        && master.equals(at(server).source())
                        && memory.hasReceiverGivenUp(server, at(server).server(), now.monotonic())
                ? Action.run(server, new Operation.StartReceiver())
                : List.of();
    }

    /**
     * For a receiver that a full master refuses. Commits may wait for a member of the semi-sync set, so a pause does
     * not stop that.
     */
    private List<Action> admitReceiver(HostPort server) {
        ServerStatus status = at(server).server();
        Operation<?> admit = new Operation.AdmitReceiver(master);
        return status.sources().stream().anyMatch(ServerStatus.Source::awaitsFreeConnection)
                        && master.equals(at(server).source())
                        && (ownsSettings(server)
                                || state.has(server, Flag.MEMBER)
                                || (state.has(server, Flag.REJOIN) && mayChange(server)))
                        && !memory.hasJustTried(server, status, admit, now.monotonic())
                ? Action.run(server, admit)
                : List.of();
    }

    /** A server that does not replicate may have been promoted by hand. */
    private List<Action> makeReadOnly(HostPort server) {
        ProbeResult replica = at(server);
        return ownsSettings(server)
                        && replica.receiving()
                        && replica.server().isReplicating()
                        && !replica.server().isReadOnlyForAll()
                ? Action.run(server, new Operation.SetReadOnly())
                : List.of();
    }

    /** An event with a privileged definer writes despite {@code read_only}, and so creates errant transactions. */
    private List<Action> disableEvents(HostPort server) {
        return memory.runsEvents(server) && ownsSettings(server) && at(server).receiving()
                ? Action.run(server, new Operation.DisableEvents())
                : List.of();
    }

    // ---- facts

    /** Whether a recent read proves that this source can send all that the replica has yet to apply. */
    public boolean canResume(HostPort replica, HostPort source) {
        return memory.purged().isCertain(source, at(source), now.monotonic()) && !needsPurged(replica, source);
    }

    /** Whether a replica is known to need transactions that this source has purged. */
    public boolean needsPurged(HostPort replica, HostPort source) {
        return memory.purged()
                .of(source, at(source))
                .filter(at(replica).server()::needsAnyOf)
                .isPresent();
    }

    /**
     * Whether the leader maintains the settings of this replica now. It does not if the replica has no monitored
     * source.
     */
    private boolean ownsSettings(HostPort server) {
        return cluster.policy().isAutomatic()
                && !isLeftToOperator(server)
                && view.get(at(server).source()).state() != ProbeResult.State.NOT_PROBED;
    }

    /**
     * Whether pending work on this server may run now. A reparent or rebuild that has begun completes, despite a pause
     * or maintenance.
     */
    private boolean mayChange(HostPort server) {
        return cluster.isReparenting() || state.runningRebuild(server).isPresent() || !isLeftToOperator(server);
    }

    /** Whether a pause or maintenance leaves this server to the operator. */
    private boolean isLeftToOperator(HostPort server) {
        return pausedUntil > now.millis() || cluster.isInMaintenance(server, now.millis());
    }

    /** Whether a replica keeps trying to connect to a source that has been down for {@link #ORPHAN_DELAY}. */
    private boolean isOrphan(HostPort server) {
        ProbeResult replica = at(server);
        ProbeResult source = probes.get(replica.source());
        return !state.has(server, Flag.ERRANT)
                && ownsSettings(server)
                && Replicas.isReceiverStarted(replica)
                && !replica.isConnected()
                && !view.isReachable(replica.source())
                && source.isDown()
                && source.sinceMillis() > ORPHAN_DELAY.toMillis();
    }

    /** Whether a server is writable, and has another source than the master, or none. */
    private boolean isWritableAndNotDirectReplica(HostPort server) {
        return at(server).writable() && !master.equals(at(server).source());
    }

    /** Whether a server has the master as its source, or an intermediate master that it may keep. */
    private boolean isAttached(HostPort server) {
        HostPort source = at(server).source();
        if (source == null || source.equals(master)) {
            return source != null;
        }
        if (!Replicas.mayBeIntermediateMaster(cluster, source, server)) {
            return false;
        }
        return view.isReachable(source)
                ? Replicas.isReplica(at(source))
                // it has missed this round, but is alive, and may be busy being repointed
                : at(server).receiving()
                        && memory.rejoinTime(server, now.monotonic()).compareTo(REJOIN_TIMEOUT) < 0;
    }

    /** Whether a server cannot be a replica of the master: it has other transactions, or lacks some of its own. */
    private boolean hasDiverged(HostPort server) {
        ServerStatus status = at(server).server();
        ServerStatus source = at(master).server();
        if (!ErrantTransactions.ambiguousOn(state, server, status).isEmpty()) {
            return true;
        } else if (isAttached(server)) {
            // a privileged client can have written to the old master after its demotion
            return state.has(server, Flag.REPLACED) && !source.executed().contains(status.everOriginated());
        }
        GtidSet needed = status.retrieved().subtract(at(server).errant());
        // MySQL sends a commit that waits for its ACK, but does not list it as executed
        boolean mayHaveWaitingCommits = source.waitingCommits() > 0 && Replicas.isDownstreamOf(server, master, view);
        if (mayHaveWaitingCommits || master.equals(Replicas.topOf(server, view))) {
            // through the old master, it can have received what the master committed after this round had read it
            needed = needed.subtract(needed.of(source.id()));
        }
        return !source.executed().contains(needed)
                || !status.ownMissingFrom(source).isEmpty();
    }

    /**
     * Errant transactions that originated on another server. The Raft log records them, because they would pass for a
     * dead master's last writes.
     */
    private boolean hasForeignErrantTransactions(HostPort server) {
        return !at(server).errant().contains(ErrantTransactions.missingOnMaster(cluster, server, view));
    }

    private List<HostPort> replicas() {
        return view.reachable().stream()
                .filter(server -> !server.equals(master))
                .toList();
    }

    /** The replicas whose replication and settings this class maintains. */
    private List<HostPort> maintainedReplicas() {
        return replicas().stream()
                .filter(server -> !state.isHeldByRebuild(server))
                .toList();
    }

    private List<HostPort> servers() {
        return cluster.servers();
    }

    private ProbeResult at(HostPort server) {
        return view.get(server);
    }
}
