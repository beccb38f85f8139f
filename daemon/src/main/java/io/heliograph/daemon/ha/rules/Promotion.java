package io.heliograph.daemon.ha.rules;

import io.heliograph.command.Reparent;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The phases that switchover and failover share: makes the published master writable, once, and every other server its replica. The
 * replicas are repointed during the promotion, because the first commit of a semi-sync master needs their ACKs.
 */
final class Promotion {

    /** After this time without enough semi-sync replicas, the new master falls back to asynchronous replication. */
    private static final Duration SEMI_SYNC_ACK_TIMEOUT = Duration.ofSeconds(5);
    /** With at most this semi-sync timeout, the default of the servers, the new master is left to fall back by itself. */
    private static final long ORDINARY_TIMEOUT_MILLIS = 10_000;
    /** A rejoined master must stay free of errant transactions this long: MariaDB lets privileged users bypass {@code read_only}. */
    private static final Duration REJOIN_QUIET_PERIOD = Duration.ofSeconds(3);

    private final Round round;
    private final RegisteredCluster cluster;
    private final Reparent reparent;
    private final Attempt attempt;
    private final HostPort master;
    private final SemiSync semiSync;
    /** Whether {@link #semiSync} only follows the role, and protects no write. */
    private final boolean isAsynchronous;

    private final List<HostPort> errantServers = new ArrayList<>();

    Promotion(Round round) {
        this.round = round;
        this.cluster = round.cluster();
        this.reparent = round.reparent();
        this.attempt = round.attempt();
        this.master = cluster.master().address();
        this.isAsynchronous = reparent.baseline().isAsynchronous()
                && cluster.policy().semiSync().requiredAcks() == 0;
        SemiSync wanted = cluster.policy().isAutomatic() && !isAsynchronous
                ? cluster.semiSync()
                : reparent.baseline().semiSync();
        this.semiSync = maySkipSemiSync(master) ? new SemiSync(wanted.servers(), 0, 0) : wanted;
    }

    /** A missing plugin must not keep an asynchronous cluster without a master. */
    private boolean maySkipSemiSync(HostPort server) {
        return isAsynchronous
                && round.isReachable(server)
                && !round.at(server).server().supportsSemiSync();
    }

    List<Action> next() {
        if (reparent.phase() == Reparent.Phase.PROMOTING) {
            return Round.firstOf(
                    this::awaitMaster,
                    this::finishPromotion,
                    this::checkForRival,
                    this::fenceOldMaster,
                    this::promoteMaster);
        }
        if (!round.isReachable(master) || !round.at(master).writable()) {
            return Round.await(master, round.isReachable(master) ? "is read-only" : "is unreachable", "");
        }
        List<Action> actions = new ArrayList<>(maintainMaster());
        actions.addAll(repointServers());
        attempt.repointed.observe(round.sample(), actions.isEmpty());
        actions.addAll(attempt.hooks().postPromote(reparent));
        boolean isComplete =
                actions.isEmpty() && (!errantServers.isEmpty() || attempt.repointed.heldFor(REJOIN_QUIET_PERIOD));
        return isComplete ? List.of(new Action.Enter(Reparent.Phase.DONE, errantServers)) : actions;
    }

    // ---- promoting

    private List<Action> awaitMaster() {
        return round.isReachable(master)
                ? List.of()
                : Round.await(master, "is published, but unreachable", Replicas.force(cluster));
    }

    private List<Action> finishPromotion() {
        ProbeResult promoted = round.at(master);
        if (!promoted.writable() || promoted.source() != null) {
            return List.of();
        }
        return Stream.concat(
                        Stream.of(new Action.Enter(Reparent.Phase.REPOINTING, List.of())), repointServers().stream())
                .toList();
    }

    private List<Action> checkForRival() {
        return Replicas.rival(cluster, round.view(), this::mayFence).<Action>map(Action.Wait::new).stream()
                .toList();
    }

    /** The old master of a failover can return at any moment. */
    private List<Action> fenceOldMaster() {
        if (attempt.beingFenced != null && !round.hasTakenLongerThan(Attempt.TIMEOUT)) {
            return Round.await(attempt.beingFenced, "is being fenced", "");
        }
        return round.hasTakenLongerThan(Attempt.TIMEOUT) && semiSync.requiredAcks() > 0 && !isAsynchronous
                ? List.of() // its commits get no ACK
                : round.servers().stream()
                        .filter(server -> !server.equals(master)
                                && round.isReachable(server)
                                && Replicas.isPromoted(round.at(server)))
                        .flatMap(server -> Round.run(server, new Operation.Fence()).stream())
                        .toList();
    }

    private List<Action> promoteMaster() {
        Operation<?> promote = new Operation.Promote(semiSync.requiredAcks(), semiSync.timeoutMillis());
        return Stream.concat(Round.run(master, promote).stream(), repointServers().stream())
                .toList();
    }

    /** Heliograph fences the masters that it has replaced, but never a server that an operator has promoted. */
    private boolean mayFence(HostPort server) {
        boolean isPromoting = reparent.phase() == Reparent.Phase.PROMOTING;
        return (reparent.kind() == Reparent.Kind.FORCED_FAILOVER && isPromoting)
                || reparent.earlierMasters().contains(server)
                || (server.equals(reparent.from()) && (reparent.isFailover() || !isPromoting));
    }

    // ---- repointing

    /** Scheduled events are enabled only when commits can complete, because {@code ALTER EVENT} would block, too. */
    private List<Action> maintainMaster() {
        GtidSet promoted = Objects.requireNonNullElse(
                attempt.promotedGtids, round.at(master).server().executed());
        attempt.promotedGtids = promoted;
        long acks = round.view()
                .results()
                .filter(at -> master.equals(at.source())
                        && at.receiving()
                        && at.server().isSemiSyncReplica()
                        // a replica with a full disk is connected, too
                        && at.server().retrieved().contains(promoted))
                .count();
        boolean hasAcks = acks >= semiSync.requiredAcks();
        boolean waitsForAcks =
                semiSync.requiredAcks() > 0 && round.at(master).server().isSemiSyncMaster();
        attempt.lacksAcks.observe(round.sample(), !hasAcks);
        if (hasAcks && semiSync.requiredAcks() > 0 && !waitsForAcks) {
            return Round.run(master, new Operation.SetSemiSync(true));
        }
        if (hasAcks || !waitsForAcks) {
            return enableEvents();
        }
        if (!attempt.lacksAcks.heldFor(SEMI_SYNC_ACK_TIMEOUT)) {
            return Round.await(master, "has too few semi-sync replicas", "");
        }
        if (isAsynchronous && semiSync.timeoutMillis() <= ORDINARY_TIMEOUT_MILLIS) {
            return enableEvents();
        }
        // no automatic failover may rely on ACKs from now on
        return cluster.policy().isAutomatic() && !isAsynchronous
                ? List.of(new Action.SuspendFailover())
                : Round.run(master, new Operation.SetSemiSync(false));
    }

    private List<Action> enableEvents() {
        if (attempt.hasEnabledEvents) {
            return List.of();
        }
        HostPort old = reparent.from();
        if (attempt.disabledEvents == null && round.isReachable(old)) {
            return List.of(new Action.ReadDisabledEvents());
        }
        return Round.run(
                master,
                new Operation.EnableEvents(
                        attempt.disabledEvents == null && !round.servers().contains(old)
                                ? Set.of()
                                : attempt.disabledEvents));
    }

    private List<Action> repointServers() {
        return round.servers().stream()
                .filter(server -> !server.equals(master) && !round.view().isAlias(server))
                .flatMap(server -> repoint(server).stream())
                .toList();
    }

    private boolean isNoPromote(HostPort server) {
        return Candidates.forSwitchover(cluster, round.view(), round.now().millis())
                .has(server, Blocker.Kind.NO_PROMOTE);
    }

    private List<Action> repoint(HostPort server) {
        if (!round.isReachable(server)) {
            return Round.await(server, "is unreachable, and is repointed when it returns", "");
        }
        ProbeResult at = round.at(server);

        if (at.writable() && !master.equals(at.source())) {
            return !Replicas.isPromoted(at) || mayFence(server)
                    ? Round.run(server, new Operation.Fence())
                    : Round.await(server, "is writable, and may have been promoted by hand", "");
        }
        boolean isRepointed = master.equals(at.source()) || round.mayStayBelow(server, this::isNoPromote);
        // a privileged client can have written to the old master after its demotion
        GtidSet needed = !isRepointed
                ? at.server().retrieved().subtract(at.errant())
                : server.equals(reparent.from()) ? at.server().everOriginated() : GtidSet.NONE;
        if (!isRepointed && master.equals(Replicas.topOf(server, round.view()))) {
            // through the old master, it can have received what the master committed after this round had read it
            needed = needed.subtract(needed.of(round.at(master).server().id()));
        }
        if (!round.at(master).server().executed().contains(needed)) {
            errantServers.add(server);
            return List.of();
        }
        boolean mustRun = !reparent.baseline().stoppedReplicas().contains(server);
        boolean sendsAcks = semiSync.servers().contains(server)
                && !maySkipSemiSync(server)
                && !Reconcile.isLeaving(
                        cluster, round.view(), server, round.now().millis());
        if (!isRepointed) {
            return Round.run(server, new Operation.Repoint(master, at.errant(), sendsAcks, mustRun));
        }
        if (mustRun
                && (!at.server().isReplicating() || (sendsAcks && !at.server().isSemiSyncReplica()))) {
            return Round.run(server, new Operation.StartReplication(sendsAcks));
        }
        return at.server().sources().stream()
                .filter(source -> source.isApplying() && !source.isReceiving())
                .findFirst()
                .map(source -> Round.await(
                        server,
                        "is not connected to " + source.host() + " yet"
                                + (source.error().isEmpty() ? "" : ": " + source.error()),
                        ""))
                .orElse(List.of());
    }
}
