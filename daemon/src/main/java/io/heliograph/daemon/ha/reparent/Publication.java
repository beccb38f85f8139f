package io.heliograph.daemon.ha.reparent;

import io.heliograph.command.KnownServer;
import io.heliograph.command.Reparent;
import io.heliograph.command.RoleState;
import io.heliograph.command.RoleState.Flag;
import io.heliograph.command.RoleState.Protection;
import io.heliograph.command.SemiSync;
import io.heliograph.command.Step;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.explain.RebuildText;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.model.ServerHistory;
import io.heliograph.daemon.ha.rebuild.AutoRebuild;
import io.heliograph.daemon.ha.roles.Roles;
import io.heliograph.daemon.ha.roles.SemiSyncSet;
import io.heliograph.daemon.ha.topology.Durability;
import io.heliograph.daemon.ha.topology.Replicas;
import io.heliograph.daemon.ha.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.stream.Stream;

/**
 * Computes the {@link RoleState} that the log entry of a new master carries: its semi-sync set, and the work that
 * {@link Roles} takes over.
 */
final class Publication {

    private final Round round;
    private final RegisteredCluster cluster;
    private final Reparent reparent;
    private final HostPort old;
    private final HostPort master;

    private Publication(Round round, HostPort master) {
        this.round = round;
        this.cluster = round.cluster();
        this.reparent = round.reparent();
        this.old = reparent.from();
        this.master = master;
    }

    /** @param master the server to publish; the old master, if that stays */
    static RoleState of(Round round, HostPort master) {
        return new Publication(round, master).roles();
    }

    private RoleState roles() {
        RoleState next = cluster.roles();
        if (master.equals(old) && !reparent.isFailover()) {
            return next.with(master, Flag.ENABLE_EVENTS); // a switchover has changed no other server yet
        }
        for (HostPort server : round.view().reachable()) {
            next = server.equals(old) ? next : Roles.noteProcess(cluster, next, server, round.at(server));
        }
        next = master.equals(old) ? next : withReplacedMaster(next);
        for (HostPort server : round.servers()) {
            if (mustRejoin(next, server)) {
                next = next.without(server, Flag.ERRANT).with(server, Flag.REJOIN);
                if (round.isReachable(server)) {
                    next = Roles.withThreadsToStart(next, server, round.at(server));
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
        next = withPossibleDivergence(Roles.withHoldersOfReusedGtids(next, round.at(master)))
                .with(master, Flag.ENABLE_EVENTS)
                .set(
                        master,
                        (mayBlockCommits || hasLostSemiSync)
                                && !cluster.policy().isLossless(),
                        Flag.ENABLE_SEMI_SYNC);
        next = Durability.withMasterProcess(
                cluster, next, master, round.at(master).server());
        next = next.protection() == Protection.RELEASING_COMMITS ? next.with(Protection.UNPROTECTED) : next;
        return cluster.policy().isLossless() && !master.equals(old) ? withSemiSyncSet(next) : next;
    }

    /**
     * A master that has lost transactions reuses their GTIDs. A replica that has the lost ones would then skip the new
     * ones, and show no sign of it.
     */
    private RoleState withPossibleDivergence(RoleState state) {
        ServerStatus status = round.at(master).server();
        // a leader that has just started never saw the master before its restart, and relies on what its peers saw
        GtidSet written = round.probes().get(old).history().written().position();
        RoleState next = state;
        for (HostPort server : round.servers()) {
            ServerHistory history = round.probes().get(server).history();
            GtidSet lost = round.loss()
                    .transactions(status)
                    .union(written.union(history.received().position()).subtract(status.executed()))
                    .of(status.id());
            if (master.equals(old) && Replicas.isOutOfServiceNonMember(cluster, server)) {
                GtidSet received =
                        round.view().actual(server).server().retrieved().of(status.id());
                next = lost.isEmpty() && status.hasLogged(received) ? next : withDivergedRecipient(next, server);
            } else {
                boolean mayHaveReceivedLost = master.equals(old)
                        && !lost.isEmpty()
                        && !round.isReachable(server)
                        && !state.has(server, Flag.REPLACED)
                        && history.hasReplicatedUntilEndOf(
                                round.probes().get(old).history());
                next = !round.view().isSecondAddress(server)
                                && (mayHaveReceivedLost || hasTransactionsLostByMaster(server))
                        ? next.with(server, Flag.MAY_HAVE_DIVERGED)
                        : next;
            }
        }
        return next;
    }

    /** The master can have lost them long ago, before it was replaced and rejoined. */
    private boolean hasTransactionsLostByMaster(HostPort server) {
        ServerStatus status = round.at(master).server();
        ServerStatus known = round.isReachable(server)
                ? round.at(server).server()
                : round.probes().get(server).history().received();
        // those that a rebuild has erased there are recorded already, so that they can be saved
        GtidSet recorded = GtidSet.parse(cluster.roles().of(server).ambiguousGtids());
        return !server.equals(master)
                && !cluster.roles().isOutOfService(server)
                && !status.hasLogged(known.retrieved().of(status.id()).subtract(recorded));
    }

    /** A failover does not wait for the transactions of a server that is being rebuilt. */
    private RoleState withDivergedRecipient(RoleState state, HostPort server) {
        return state.with(server, Flag.MAY_HAVE_DIVERGED)
                .withEndedRebuild(server, round.step(Step.Type.FAILED, RebuildText.MASTER_HAS_LOST));
    }

    /**
     * Marks every address of the old master: a virtual one will lead to the new master, and the server then responds
     * only at its own.
     */
    private RoleState withReplacedMaster(RoleState state) {
        boolean isReadOnly = round.isReachable(old) && !round.at(old).writable();
        boolean isLossless = isLosslessFailover();
        RoleState next = state.withMaster(old, master);
        for (HostPort earlier : state.all(Flag.NO_ACKNOWLEDGED_LOSS)) {
            // keep the flag only after a switchover or lossless failover: other changes can lose acknowledged writes
            next = next.set(
                    earlier,
                    !earlier.equals(master) && (isLossless || !reparent.isFailover()),
                    Flag.NO_ACKNOWLEDGED_LOSS);
        }
        next = isLossless ? withUnacknowledgedOnRecipients(next) : next;
        for (HostPort address : Stream.concat(Stream.of(old), round.attempt().addressesOfOldMaster.stream())
                .toList()) {
            next = next.with(address, Flag.REPLACED, Flag.REJOIN, Flag.START_RECEIVER, Flag.START_APPLIER)
                    .set(address, !isReadOnly, Flag.UNFENCED)
                    .withRunId(address, runIdOfOldMaster())
                    .set(address, isLossless, Flag.NO_ACKNOWLEDGED_LOSS);
            // an earlier failure must not count against the automatic rebuild
            next = AutoRebuild.hasNoUnfinishedRebuild(next, address) ? next : next.withRebuild(address, null);
        }
        return next;
    }

    /**
     * Whether the new master has every write that an application was told of, and the old one has not written after a
     * restart.
     */
    private boolean isLosslessFailover() {
        RoleState roles = cluster.roles();
        return reparent.isFailover()
                && new LossReport(round).isProvenLossless()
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
     * A server that is catching up can have received commits that no member has. The next attempt of its rebuild may
     * erase them.
     */
    private RoleState withUnacknowledgedOnRecipients(RoleState state) {
        RoleState next = state;
        for (HostPort server : state.rebuilding()) {
            ProbeResult copy = round.at(server);
            if (!state.isHeldByRebuild(server)
                    && copy.isReachable()
                    && copy.errant().isEmpty()) {
                next = next.with(server, Flag.NO_ACKNOWLEDGED_LOSS)
                        .withFencedGtids(server, copy.server().allTransactions().toString());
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
        if (server.equals(master) || round.view().isSecondAddress(server)) {
            return false;
        }
        // a switchover does not wait for the reads of third servers
        ProbeResult last =
                round.isReachable(server) ? round.at(server) : round.probes().get(server);
        if (state.has(server, Flag.ERRANT)) {
            return old.equals(last.source());
        }
        boolean isDetached = last.isReachable() && last.source() == null && !last.writable();
        return !isDetached || state.has(server, Flag.REPLACED) || state.has(server, Flag.REJOIN);
    }

    /**
     * After a switchover, the old master has every acknowledged write, and takes its successor's place in the set.
     * After a failover, the set consists of the replicas that can be repointed now, and protects nothing until they
     * have the new master's transactions.
     */
    private RoleState withSemiSyncSet(RoleState state) {
        if (!reparent.isFailover()) {
            return state.with(old, Flag.MEMBER)
                    .with(cluster.roles().isProtected() ? Protection.PROTECTED : Protection.UNPROTECTED);
        }
        RoleState next = state;
        for (HostPort server : round.servers()) {
            boolean isMember =
                    !server.equals(master) && (mayAcknowledge(state, server) || willAcknowledge(state, server));
            next = next.set(server, isMember, Flag.MEMBER).without(server, Flag.UNVERIFIED);
        }
        boolean lacksAcks = next.members().stream().filter(round::isReachable).count()
                < cluster.policy().semiSync().requiredAcks();
        return lacksAcks && !cluster.policy().isStrict() ? next.with(Protection.COMMITTING_ALONE) : next;
    }

    /** Whether a server may have the new master as its source already, with ACKs on. */
    private boolean mayAcknowledge(RoleState state, HostPort server) {
        return round.isReachable(server)
                ? master.equals(round.at(server).source())
                        && round.at(server).server().maySendAcks()
                : state.of(server).formerSources().contains(master);
    }

    private boolean willAcknowledge(RoleState state, HostPort server) {
        ProbeResult replica = round.at(server);
        return replica.isReachable()
                && !state.isOutOfService(server)
                && state.has(server, Flag.REJOIN)
                && state.has(server, Flag.START_RECEIVER)
                && Replicas.contains(round.at(master), replica)
                && replica.server().ownMissingFrom(round.at(master).server()).isEmpty()
                && !round.roles().needsPurged(server, master)
                && (state.has(server, Flag.MEMBER)
                        || SemiSyncSet.isAdmissible(
                                cluster,
                                state,
                                server,
                                round.view(),
                                round.now().millis()));
    }
}
