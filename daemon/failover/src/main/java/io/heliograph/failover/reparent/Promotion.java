package io.heliograph.failover.reparent;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.SemiSync;
import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.roles.Roles;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The phases that switchover and failover share: makes the published master writable, once, and ends the reparent when
 * {@link Roles} has repointed the reachable servers.
 */
final class Promotion {

    /** A distant replica is repointed, and has logged in, within this time. */
    private static final Duration CONNECT_TIME = Duration.ofMillis(1_800);
    /** A shorter wait, which lets the next round finish the preparation of the replicas. */
    private static final Duration PREPARATION_TIME = Duration.ofMillis(100);

    private final Round round;
    private final RegisteredCluster cluster;
    private final Reparent reparent;
    private final Attempt attempt;
    private final HostPort master;

    Promotion(Round round) {
        this.round = round;
        this.cluster = round.cluster();
        this.reparent = round.reparent();
        this.attempt = round.attempt();
        this.master = cluster.master().address();
    }

    /**
     * @param reconciling what {@link Roles} does or waits for in this round, including the protection; empty once it
     *     has finished
     */
    List<Action> next(List<Action> reconciling) {
        return reparent.phase() == Reparent.Phase.PROMOTING
                ? Action.firstOf(
                        this::awaitMaster,
                        this::finishPromotion,
                        this::checkForRival,
                        this::checkForLostTransactions,
                        this::fenceOldMaster,
                        this::promoteMaster)
                : complete(reconciling.isEmpty() && round.roles().canMasterCommit() && !isAnyServerBusy());
    }

    // ---- promoting

    private List<Action> awaitMaster() {
        if (!round.isReachable(master) && round.probes().isDown(master)) {
            attempt.awaitsReplicasSince = null;
        }
        return round.isReachable(master)
                ? List.of()
                : Action.await(
                        master,
                        ServerClauses.PUBLISHED_BUT_UNREACHABLE,
                        Advice.start(master).or(Advice.forceFailover(cluster.alias(), null)));
    }

    private List<Action> finishPromotion() {
        return round.at(master).writable() && round.at(master).source() == null
                ? List.of(new Action.Enter(Reparent.Phase.REPOINTING, TimelineText.acceptsWrites(master)))
                : List.of();
    }

    private List<Action> checkForRival() {
        return Replicas.rival(cluster, round.view(), this::mayFence).<Action>map(Action.Wait::new).stream()
                .toList();
    }

    private List<Action> checkForLostTransactions() {
        return FailoverPlan.blockerOfPromoting(cluster, round.view()).stream()
                .<Action>map(blocker -> new Action.Wait(new Blocker(
                        Blocker.Kind.WAITING,
                        master,
                        blocker.message(),
                        Advice.START_REPLICAS.or(Advice.forceFailover(
                                cluster.alias(), master.equals(blocker.server()) ? null : blocker.server())))))
                .toList();
    }

    /** The old master of a failover can return at any moment. */
    private List<Action> fenceOldMaster() {
        if (attempt.beingFenced != null && !round.hasTakenLongerThan(Attempt.TIMEOUT)) {
            return Action.await(attempt.beingFenced, ServerClauses.BEING_FENCED, Advice.WAIT);
        }
        return round.hasTakenLongerThan(Attempt.TIMEOUT) && reparent.semiSync().requiredAcks() > 0
                ? List.of() // stop trying: without replicas, the old master's commits get no ACK
                : round.servers().stream()
                        .filter(server -> !server.equals(master) && Replicas.isPromoted(round.at(server)))
                        .flatMap(server -> Action.run(server, new Operation.Fence()).stream())
                        .toList();
    }

    /**
     * One account statement hangs a MySQL master that has no semi-sync replica yet. So that master becomes writable
     * only once its replicas have connected, or semi-sync is off.
     */
    private List<Action> promoteMaster() {
        SemiSync semiSync = semiSync();
        ServerStatus status = round.at(master).server();
        List<Action> repointing = round.roles().repointing();
        Duration wait = Duration.ZERO;
        if (status.flavor().blocksLoginsUntilAck()) {
            if (cluster.roles().protection() == RoleState.Protection.COMMITTING_ALONE
                    && status.isSemiSyncMaster()
                    && round.roles().mayCommitAlone()) {
                return Action.run(master, new Operation.SetSemiSync(false));
            } else if (semiSync.requiredAcks() > 0 && status.semiSyncClients() < semiSync.requiredAcks()) {

                wait = nextReplicaWait(semiSync, repointing);
                if (wait.isZero() && round.roles().mayCommitAlone()) {
                    return List.of(new Action.CommitRoles(cluster.roles().with(RoleState.Protection.COMMITTING_ALONE)));
                }
            }
        }
        Operation<?> promote = new Operation.Promote(semiSync.requiredAcks(), semiSync.timeoutMillis(), wait);
        return Stream.concat(Action.run(master, promote).stream(), repointing.stream())
                .toList();
    }

    /**
     * The operation itself waits, which saves a round when the replicas come. Meanwhile, the master misses the rounds,
     * so no further replica is repointed.
     *
     * @param repointing this round's operations on the replicas
     * @return zero when the time is up
     */
    private Duration nextReplicaWait(SemiSync semiSync, List<Action> repointing) {
        long connecting = repointing.stream()
                .filter(action -> action instanceof Action.Run run && startsSemiSyncReceiver(run))
                .count();
        Duration slice = connecting >= semiSync.requiredAcks() ? CONNECT_TIME : PREPARATION_TIME;
        long leftMillis = Math.min(round.roles().ackTimeout().toMillis(), semiSync.timeoutMillis())
                - attempt.waitedForReplicas(round.now().monotonic()).toMillis();
        return Duration.ofMillis(Math.max(0, Math.min(leftMillis, slice.toMillis())));
    }

    private boolean startsSemiSyncReceiver(Action.Run run) {
        return run.operation() instanceof Operation.Repoint repoint
                ? repoint.startsReceiver() && repoint.acks() == Operation.Acks.ON
                : run.operation() instanceof Operation.StartReceiver
                        && round.at(run.server()).server().isSemiSyncReplica();
    }

    private SemiSync semiSync() {
        if (cluster.policy().isLossless()) {
            return cluster.roles().protection() == RoleState.Protection.COMMITTING_ALONE
                    ? SemiSync.NONE
                    : cluster.semiSync();
        }
        if (cluster.roles().master().mustEnableSemiSync() && round.lacksReplicasForAcks(cluster.roles())) {
            return SemiSync.NONE; // the reconciler turns it on when a replica is back
        }
        // a missing plugin must not keep an asynchronous cluster without a master
        return reparent.baseline().isAsynchronous()
                        && !round.at(master).server().supportsSemiSync()
                ? SemiSync.NONE
                : reparent.baseline().semiSync();
    }

    /** Heliograph fences the masters that it has replaced, but never a server that an operator has promoted. */
    private boolean mayFence(HostPort server) {
        return reparent.kind() == Reparent.Kind.FORCED_FAILOVER
                || reparent.earlierMasters().contains(server)
                || (server.equals(reparent.from()) && reparent.isFailover());
    }

    // ---- repointing

    /**
     * Whether a server that is to be repointed has missed this round although it is alive, most likely because it is
     * being repointed.
     */
    private boolean isAnyServerBusy() {
        return cluster.roles().all(ServerState::mustRejoin).stream()
                .anyMatch(server -> round.at(server).state() == ProbeResult.State.UNREACHABLE
                        && round.probes().isReachable(server));
    }

    /** Whatever is left after {@link Attempt#TIMEOUT} stays pending in the {@link RoleState}. */
    private List<Action> complete(boolean isSettled) {
        attempt.repointing.observe(round.sample(), true);
        boolean isOverdue = attempt.repointing.heldFor(Attempt.TIMEOUT);
        List<Action> hook =
                round.at(master).writable() || isOverdue ? attempt.hooks().postPromote(reparent) : List.of();
        return hook.isEmpty() && (isSettled || isOverdue)
                ? List.of(new Action.Enter(Reparent.Phase.DONE, describeEnd()))
                : hook;
    }

    private String describeEnd() {
        Map<String, List<String>> byOutcome = new LinkedHashMap<>();
        round.servers().stream()
                .filter(server -> !server.equals(master) && !round.view().isSecondAddress(server))
                .forEach(server -> outcome(server)
                        .ifPresent(text -> byOutcome
                                .computeIfAbsent(text, unused -> new ArrayList<>())
                                .add(server.toString())));
        List<String> parts = new ArrayList<>();
        byOutcome.forEach((text, servers) -> parts.add(text + ": " + String.join(", ", servers)));
        if (parts.isEmpty()) {
            parts.add(TimelineText.allReplicate(master));
        }
        String hookFailure = attempt.hooks().progress(reparent).postPromoteFailure();
        if (hookFailure != null && !hookFailure.isEmpty()) {
            parts.add(hookFailure);
        }
        return String.join("; ", parts);
    }

    /** Empty for a server that this round has seen to replicate from the master. */
    private Optional<String> outcome(HostPort server) {
        ProbeResult replica = round.at(server);
        if (cluster.roles().isOutOfService(server)) {
            return Optional.of(TimelineText.OUT_OF_SERVICE);
        } else if (cluster.roles().of(server).isDiverged()
                && !cluster.roles().of(server).mustRejoin()
                && (cluster.roles().of(server).isReplaced()
                        || !Replicas.isDownstreamOf(server, master, round.view()))) {
            return Optional.of(TimelineText.NOT_REPOINTED_ERRANT);
        } else if (!replica.isReachable()) {
            return Optional.of(
                    cluster.roles().of(server).mustRejoin() ? TimelineText.NOT_REPOINTED_YET : "unreachable");
        } else if (cluster.roles().of(server).needsPurged()) {
            return Optional.of(TimelineText.repointedAfterPurged(master));
        } else if (!Replicas.isDownstreamOf(server, master, round.view())) {
            return Optional.of(TimelineText.NOT_REPOINTED);
        } else if (!replica.server().isReplicating()) {
            return Optional.of(TimelineText.REPLICATION_STOPPED);
        }
        return replica.receiving() ? Optional.empty() : Optional.of(TimelineText.NOT_CONNECTED);
    }
}
