package io.heliograph.failover.roles;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.Replacement;
import io.heliograph.command.failover.Verdict;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** Repoints a server to the master: an old master, its replicas, an orphan, or a server that the operator names. */
public final class Rejoining {

    /**
     * A rejoined master must stay free of errant transactions this long: MariaDB lets privileged users bypass
     * {@code read_only}.
     */
    private static final Duration REJOIN_QUIET_PERIOD = Duration.ofSeconds(3);

    /** When an intermediate master has been down this long, its replicas are repointed to the master. */
    private static final Duration ORPHAN_DELAY = Duration.ofSeconds(10);

    private final RoleRound round;
    private final RegisteredCluster cluster;
    private final RoleState state;
    private final ClusterView view;
    private final ClusterView probes;
    private final RoleMemory memory;
    private final Now now;
    private final HostPort master;
    private final ReplicaRole replicaRole;

    Rejoining(RoleRound round) {
        this.round = round;
        this.cluster = round.cluster();
        this.state = round.cluster().roles();
        this.view = round.view();
        this.probes = round.probes();
        this.memory = round.memory();
        this.now = round.now();
        this.master = round.master();
        this.replicaRole = new ReplicaRole(round);
    }

    /**
     * Begins or ends a rejoin, which stands for any pending repointing: of an old master, a replica or an
     * orphan.
     */
    RoleState beginOrEndRejoin(RoleState next, HostPort server) {
        if (!next.of(server).mustRejoin()) {
            if (next.of(server).isReplaced()
                    && round.at(server).isConnected()
                    && master.equals(Replicas.topOf(server, view))
                    && mayFollowMaster(server)) {
                return next.with(server, its -> its.with(Replacement.NONE)); // the operator has attached it
            }
            return isOrphan(server)
                    ? withThreadsToStart(next.with(server, its -> its.withRejoin(true)), server, round.at(server))
                    : next;
        }
        if (isWritableAndNotDirectReplica(server)) {
            return next;
        }
        if (round.at(server).source() == null
                && !next.of(server).isReplaced()
                && !next.of(server).startsApplier()) {
            return next.with(
                    server,
                    its -> its.withRejoin(false)); // it was down during a reparent, and the operator has detached it
        }
        if (!mayFollowMaster(server)) {
            return next.of(server).isDiverged() ? next.with(server, ServerState::withoutRepointing) : next;
        }
        if (!round.isAttached(server)) {
            return round.mayChange(server) ? withThreadsToStart(next, server, round.at(server)) : next;
        }
        boolean isOver = !next.of(server).startsReceiver()
                && !next.of(server).startsApplier()
                && awaitRejoin(server).isEmpty()
                && !(isRefusedByMaster(server) && round.needsPurged(server, master));
        return isOver ? next.with(server, its -> its.withRejoin(false).with(Replacement.NONE)) : next;
    }

    RoleState withNeedsPurged(RoleState next, HostPort server) {
        if (!next.of(server).mustRejoin() || (round.isAttached(server) && !isRefusedByMaster(server))) {
            return next.with(server, its -> its.withNeedsPurged(false));
        }
        return memory.purged().of(master, round.at(master)).isEmpty()
                ? next
                : next.with(server, its -> its.withNeedsPurged(round.needsPurged(server, master)));
    }

    /** Whether a replica has the master as its source, but the master cannot send from its position. */
    private boolean isRefusedByMaster(HostPort server) {
        ProbeResult replica = round.at(server);
        return master.equals(replica.source())
                && replica.server().sources().stream().anyMatch(ServerStatus.Source::isPositionRefused);
    }

    /** Records which threads are to run after a server has been repointed: those that the operator has not stopped. */
    public static RoleState withThreadsToStart(RoleState state, HostPort server, ProbeResult replica) {
        if (replica.source() == null) {
            return state.with(server, its -> its.withStartsReceiver(true).withStartsApplier(true));
        }
        boolean isApplying =
                Replicas.isApplierRunning(replica) || replica.server().hasApplierError();
        // if the threads are not recorded, start the receiver whenever the applier runs: a failover may have stopped it
        boolean isReceiving = Replicas.isReceiverStarted(replica)
                || (isApplying && !state.of(server).startsApplier());
        RoleState next = isReceiving ? state.with(server, its -> its.withStartsReceiver(true)) : state;
        return isApplying ? next.with(server, its -> its.withStartsApplier(true)) : next;
    }

    /**
     * A failover stops the receivers. The log lists them first, also that of a replica which has returned since the
     * failover began.
     */
    RoleState withReceiversToRestartAfterFailover(RoleState current) {
        RoleState next = current;
        Reparent reparent = cluster.reparentOrNull();
        if (reparent != null
                && cluster.isDemoting()
                && reparent.isFailover()
                && reparent.has(Reparent.Fact.UNDER_WAY)) {
            for (HostPort server : round.replicas()) {
                next = master.equals(round.at(server).source()) && Replicas.isReceiverStarted(round.at(server))
                        ? next.with(server, its -> its.withStartsReceiver(true))
                        : next;
            }
        }
        return next;
    }

    /** A promotion can be waiting for a semi-sync replica that has restarted since the publication. */
    RoleState withReplicasBackDuringPromotion(RoleState current) {
        RoleState next = current;
        for (HostPort server :
                cluster.isChangingMaster() && !cluster.isDemoting() ? round.replicas() : List.<HostPort>of()) {
            ServerState recorded = current.of(server);
            ProbeResult replica = round.at(server);
            if (recorded.isInSemiSyncSet()
                    && recorded.mustRejoin()
                    && replica.source() != null
                    && !recorded.runId().equals(replica.server().runId())) {
                next = withThreadsToStart(ReplicaRole.noteProcess(cluster, next, server, replica), server, replica);
            }
        }
        return next;
    }

    List<Action> rejoin(HostPort server) {
        ProbeResult replica = round.at(server);
        if (isWritableAndNotDirectReplica(server)) {
            // fence it only if its applier runs; otherwise, it is a replaced master, or an operator has promoted it
            return round.mayChange(server) && !Replicas.isPromoted(replica)
                    ? Action.run(server, new Operation.Fence())
                    : List.of();
        }
        if (!mayFollowMaster(server)) {
            return List.of();
        }
        if (round.isAttached(server)) {
            return Action.firstOf(
                    () -> replicaRole.configure(server),
                    () -> replicaRole.startThreads(server),
                    () -> replicaRole.admitReceiver(server),
                    () -> awaitRejoin(server));
        }
        // repointing stops both threads, so the log must already list those to start again
        boolean areThreadsListed = withThreadsToStart(state, server, replica).equals(state);
        if (!round.mayChange(server) || !areThreadsListed || round.needsPurged(server, master)) {
            return List.of();
        }
        if (!mayDiscardRelayLog(server)) {
            return memory.purged().isFresh(master, round.at(master), now.monotonic())
                    ? List.of()
                    : List.of(readPurged(master));
        }

        return Action.run(
                server,
                new Operation.Repoint(
                        master,
                        replica.errant().union(Divergence.of(cluster, view).acceptedButUnlisted(server)),
                        replicaRole.acks(state, server),
                        state.of(server).startsReceiver(),
                        state.of(server).startsApplier()));
    }

    /**
     * Repointing discards the relay log, which may have the only copy of transactions that the master has purged. If
     * the read has failed, the master's commits may be waiting for this very replica: it is repointed if its relay log
     * is empty, and no leader has found it to need any.
     */
    boolean mayDiscardRelayLog(HostPort server) {
        if (round.at(server)
                        .server()
                        .executed()
                        .contains(round.at(master).server().executed())
                || round.canResume(server, master)) {
            return true;
        }
        return memory.purged().isFresh(master, round.at(master), now.monotonic())
                && !round.needsPurged(server, master)
                && !state.of(server).needsPurged()
                && Replicas.isDrained(round.at(server));
    }

    /** For each server that the running reparent may promote, so that repointing need not wait. */
    List<Action> prefetchPurgedGtids() {
        Reparent reparent = Objects.requireNonNull(cluster.reparentOrNull());
        return view.reachable().stream()
                .filter(server -> server.equals(reparent.to()) || (reparent.isFailover() && cluster.isDemoting()))
                .filter(server -> !reparent.isFailover() || mayBeAheadOfOthers(server, reparent.from()))
                .filter(server -> memory.purged().expiresSoon(server, round.at(server), now.monotonic()))
                .map(this::readPurged)
                .toList();
    }

    /** If not, nothing that it has purged can be missed, and the login for that read would only delay the failover. */
    private boolean mayBeAheadOfOthers(HostPort server, HostPort oldMaster) {
        GtidSet held = round.at(server).server().retrieved();
        return cluster.servers().stream()
                .filter(other -> !other.equals(server))
                .anyMatch(other -> view.isReachable(other)
                        ? !round.at(other).server().executed().contains(held)
                        : !other.equals(oldMaster));
    }

    private Action readPurged(HostPort server) {
        return new Action.ReadPurged(server, round.at(server).server().runId());
    }

    /** Returns an empty list once an attached server needs no more attention. */
    private List<Action> awaitRejoin(HostPort server) {
        ProbeResult replica = round.at(server);
        if (isRefusedByMaster(server)
                && !round.needsPurged(server, master)
                && !memory.purged().isFresh(master, round.at(master), now.monotonic())) {
            return List.of(readPurged(master));
        }
        Duration waited = memory.rejoinTime(server, now.monotonic());
        if (waited.compareTo(RoleRound.REJOIN_TIMEOUT) < 0
                && Replicas.isReceiverStarted(replica)
                && !replica.isConnected()) {
            String error = replica.server().sources().get(0).error();
            return Action.await(
                    server, ServerClauses.notConnectedYet(replica.source(), error.isEmpty(), error), Remedy.NONE);
        }
        boolean isEarly = state.of(server).isReplaced() && waited.compareTo(REJOIN_QUIET_PERIOD) < 0;
        return isEarly || !view.isReachable(replica.source()) ? Action.POLL : List.of();
    }

    /** Whether a replica keeps trying to connect to a source that has been down for {@link #ORPHAN_DELAY}. */
    private boolean isOrphan(HostPort server) {
        ProbeResult replica = round.at(server);
        ProbeResult source = probes.get(replica.source());
        return round.ownsSettings(server)
                && Replicas.isReceiverStarted(replica)
                && !replica.isConnected()
                && !view.isReachable(replica.source())
                && source.isDown()
                && source.sinceMillis() > ORPHAN_DELAY.toMillis()
                && mayFollowMaster(server);
    }

    /** Whether a server is writable, and has another source than the master, or none. */
    private boolean isWritableAndNotDirectReplica(HostPort server) {
        return round.at(server).writable() && !master.equals(round.at(server).source());
    }

    /**
     * Whether a server may replicate from the master. A diverged replica may if it does so already, or if it differs
     * only by its own writes: it worked before the reparent, and works the same way afterwards.
     */
    boolean mayFollowMaster(HostPort server) {
        Divergence divergence = Divergence.of(cluster, view);
        Verdict verdict = divergence.verdictOf(server);
        if (!(verdict instanceof Verdict.Diverged)) {
            return verdict instanceof Verdict.Consistent;
        }
        Divergence.Difference difference = divergence.differenceOf(server);
        boolean differsByOwnWrites = round.at(server).source() != null
                && difference.skipped().isEmpty()
                && round.at(server).server().everOriginated().contains(difference.extra());
        return !state.of(server).isReplaced() && (round.isAttached(server) || differsByOwnWrites);
    }
}
