package io.heliograph.failover.sim.history;

import io.heliograph.failover.model.Hook;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.failover.sim.check.Liveness;
import io.heliograph.failover.sim.history.Faults.Kind;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Two or three ordinary failures in a row, each followed by the check of L3. Only the state before a failure decides
 * whether it may strike, and whether it may last:
 *
 * <ul>
 *   <li>The cluster is protected. Servers may still be down or diverged since an earlier failure.
 *   <li>The master fails only if the settings and the remaining servers promise a failover. Readiness must then agree.
 *   <li>A server, a node or a data centre may stay down if a server that can accept writes remains. At most one node is
 *       down at a time. The master stays down only if no replica that sends ACKs fails with it. Without
 *       semi-sync, that needs a fence hook, a node beside the master, or a majority of replicas elsewhere.
 * </ul>
 */
final class OrdinaryFailures {

    private static final List<Kind> OF_SERVER = List.of(
            Kind.KILL_SERVER,
            Kind.POWER_OFF_SERVER,
            Kind.FREEZE_SERVER,
            Kind.ISOLATE_SERVER,
            Kind.ISOLATE_SERVER_WITH_APPLICATION);
    private static final List<Kind> OF_NODE = List.of(Kind.KILL_NODE, Kind.FREEZE_NODE, Kind.ISOLATE_NODE);
    private static final List<Kind> OF_DATA_CENTRE = List.of(Kind.KILL_DATA_CENTRE, Kind.ISOLATE_DATA_CENTRE);
    private static final List<Long> DURATIONS = List.of(200L, 1_000L, 2_500L, 5_000L, 9_000L, 15_000L);

    /** Time for a crashed server to return, and for the status to show a change. */
    private static final long NOTICE_MILLIS = 4_000;

    /** After a little more than this, the failover of a master with a stalled disk begins. */
    private static final long STALL_MILLIS = 28_000;

    private static final long HANDOVER_MILLIS = 10_000;
    private static final long SLOW_LINK_MILLIS = 20_000;

    private final Simulation sim;
    private final Faults faults;
    private final Liveness liveness;
    private final SplittableRandom random;

    /** The servers that stay down, each with the action that brings it back. */
    private final Map<SimServer, Runnable> down = new LinkedHashMap<>();

    /** Brings back the node that stays down, and its data centre if that has failed; null while all nodes are up. */
    private @Nullable Runnable restoreNode;

    private boolean isHealing;

    /**
     * Whether the last failure of an asynchronous cluster ended between the start of the fence hook and the promotion.
     * The nodes can then learn of writes beyond the maximum data loss, which only the powered-off master has. See
     * docs/risks.md#the-fence-hook-stops-a-master-that-has-just-returned.
     */
    private boolean hasEndedDuringFencing;

    OrdinaryFailures(Simulation sim, Faults faults, Liveness liveness, SplittableRandom random) {
        this.sim = sim;
        this.faults = faults;
        this.liveness = liveness;
        this.random = random;
    }

    /** Removes the settings that forbid an automatic failover. A hook that fails would be a second fault. */
    static void allowFailover(Setup setup) {
        setup.isAutomatic = true;
        setup.isSameDcOnly = false;
        for (Hook hook : List.copyOf(setup.hooks())) {
            if (!setup.behaviour(hook).failure.isEmpty()) {
                setup.hook(hook, SimHooks.Behaviour.SUCCEEDS);
            }
        }
    }

    void run() {
        sim.every(NOTICE_MILLIS, this::powerOnFencedServers);
        liveness.checkHealing(Set.of());
        for (int count = 2 + random.nextInt(2); count > 0; count--) {
            prepare();
            fail();
            checkHealing();
        }
        restoreAllServers();
    }

    private boolean oneIn(int times) {
        return random.nextInt(times) == 0;
    }

    private void checkHealing() {
        isHealing = true;
        sim.run(NOTICE_MILLIS);
        liveness.checkHealing(down.keySet());
        isHealing = false;
        hasEndedDuringFencing = false;
    }

    /** The fence hook prolongs the failure of a master until its host has power again. */
    private void powerOnFencedServers() {
        if (isHealing && (!sim.cluster().isReparenting() || hasEndedDuringFencing)) {
            presentServers().stream()
                    .filter(each -> each.state() == SimServer.State.POWERED_OFF && sim.hooks.hasFenced(each))
                    .forEach(each -> each.restart(true));
        }
    }

    private List<SimServer> presentServers() {
        return sim.servers.all().stream()
                .filter(each -> !down.containsKey(each))
                .toList();
    }

    /** The operator rebuilds diverged servers only after L3 has held without that. */
    private void restoreAllServers() {
        if (!down.isEmpty() || restoreNode != null) {
            sim.trace("END of the failures of " + down.keySet());
            down.values().forEach(Runnable::run);
            down.clear();
            Optional.ofNullable(restoreNode).ifPresent(Runnable::run);
            restoreNode = null;
            checkHealing();
        }
        endCooldown();
        boolean needsRebuild = !liveness.usableServers(Set.of()).equals(sim.servers.all());
        int interventions = sim.operator.interventions();
        liveness.checkConvergence();
        sim.check(needsRebuild || sim.operator.interventions() == interventions, "L3: the operator had to intervene");
    }

    private void endCooldown() {
        sim.operator.run("heliograph acknowledge orders");
    }

    /** Everyday events between two failures. They leave the cluster protected. */
    private void prepare() {
        if (!liveness.canProtect(liveness.usableServers(down.keySet())) || oneIn(6)) {
            restoreAllServers();
        }
        if (!liveness.isProtected() || !oneIn(5)) {
            endCooldown();
        }
        if (oneIn(4) && sim.operator.run("heliograph switchover orders")) {
            checkHealing();
        }
        if (oneIn(4)) {
            inject(Kind.CHANGE_LEADER, sim.master());
        }
        for (SimServer each : presentServers()) {
            each.setReceiveLag(faults.any(List.of(0L, 0L, 0L, 200L, 1_000L)));
            sim.distanceMillis[each.index()] = oneIn(5) ? 40 : 0;
            sim.trace(each + " lags " + each.receiveLagMillis() + " ms, and is " + sim.distanceMillis[each.index()]
                    + " ms away");
        }
        sim.run(1_500);
        liveness.checkHealing(down.keySet());
        if (oneIn(4)) {
            sim.after(NOTICE_MILLIS, inject(Kind.BLOCK_APPLIER, faults.any(presentServers())));
        }
        sim.run(random.nextLong(1_000));
        sim.expect("L3: the cluster is protected before the next failure", NOTICE_MILLIS, liveness::isProtected);
    }

    private void fail() {
        boolean mayMasterFail = isFailoverPromised();
        sim.expect("L3: the cluster is ready", NOTICE_MILLIS, () -> !mayMasterFail || liveness.isReady());
        SimServer server = victim(mayMasterFail);
        boolean isPostponed = oneIn(5);
        if (isPostponed) {
            sim.operator.pause(oneIn(2) ? null : faults.any(presentServers()), faults.any(DURATIONS));
        }
        int scope = random.nextInt(13);
        if (scope == 10) {
            stallDisk(server);
        } else if (scope == 11 && restoreNode == null) {
            sim.trace("FAULT: " + sim.leader() + " loses its route to " + server);
            restoreNode = faults.inject(Kind.HIDE_SERVER_FROM_NODE, server, sim.leader(), 0);
            sim.run(HANDOVER_MILLIS);
        } else if (scope == 12 && server != sim.master() && survivesWithout(List.of(server))) {
            sim.trace("FAULT: the link of " + server + " stays slow");
            server.setReceiveLag(SLOW_LINK_MILLIS);
            down.put(server, () -> server.setReceiveLag(0));
        } else if (scope == 0 && restoreNode == null) {
            Runnable end = inject(faults.any(OF_NODE), server);
            if (oneIn(2)) {
                restoreNode = end;
            } else {
                endLater(end);
            }
        } else if (scope == 1 && mayMasterFail) {
            sim.trace("FAULT: " + presentServers() + " crash");
            endLater(faults.crash(presentServers()));
        } else if (scope == 2) {
            endLater(inject(Kind.RESTART_SERVER, server));
        } else if (scope < 6 && mayMasterFail && restoreNode == null && !sharesDataCentreWithDownServer(server)) {
            failDataCentre(server, isPostponed);
        } else {
            failServer(server, isPostponed);
        }
    }

    /** Decided without the product's readiness. Only the end of the cooldown comes from the log. */
    private boolean isFailoverPromised() {
        boolean hasLocalWitness = sim.setup.hasDeclaredNodes && restoreNode == null;
        return liveness.canFailOver(liveness.usableServers(down.keySet()))
                && sim.cluster().restrictions().cooldownUntil() < sim.leader().wallMillis()
                && down.keySet().stream().noneMatch(liveness::mayStayInSet)
                && (sim.setup.requiredAcks == 0 || hasLocalWitness || !sharesDataCentreWithDownServer(sim.master()));
    }

    /** Whether applications can still write if these servers stay down, too. */
    private boolean survivesWithout(List<SimServer> victims) {
        Set<SimServer> lost = new HashSet<>(down.keySet());
        lost.addAll(victims);
        List<SimServer> rest = liveness.usableServers(lost);
        return rest.stream().anyMatch(liveness::isPromotable) && (!sim.setup.isStrict || liveness.canProtect(rest));
    }

    private void failDataCentre(SimServer server, boolean isPostponed) {
        List<SimServer> there = presentServers().stream()
                .filter(each -> sim.setup.areNeighbours(each, server))
                .toList();
        Kind kind = faults.any(OF_DATA_CENTRE);
        boolean hasMaster = there.contains(sim.master());
        // an isolated asynchronous master would keep serving its own application
        boolean staysWritable = sim.setup.requiredAcks == 0 && kind == Kind.ISOLATE_DATA_CENTRE;
        if (!survivesWithout(there) || (hasMaster && (isCompoundWithMaster(there) || staysWritable)) || oneIn(3)) {
            endLater(inject(kind, server));
            return;
        }
        // they send ACKs while a distant replica is rebuilt, and stay in the set until a later marker has its ACK
        sim.expect(
                "L3: the master's neighbours have left the semi-sync set",
                NOTICE_MILLIS,
                () -> !hasMaster || there.stream().noneMatch(this::isInSemiSyncSet));
        Runnable failure = () -> {
            restoreNode = inject(kind, server);
            there.forEach(each -> down.put(each, () -> {}));
            sim.trace("the data centre of " + there + " stays down");
        };
        if (!hasMaster || isPostponed || !liveness.checkFailover(failure)) {
            failure.run();
        }
    }

    private boolean isInSemiSyncSet(SimServer server) {
        return server != sim.master() && sim.cluster().roles().semiSyncSet().contains(server.address());
    }

    /** @param victims the master and its neighbours */
    private boolean isCompoundWithMaster(List<SimServer> victims) {
        List<SimServer> usable = liveness.usableServers(down.keySet());
        if (sim.setup.requiredAcks > 0) {
            return liveness.expectedSenders(usable).stream().anyMatch(victims::contains);
        }
        long survivors = usable.stream().filter(each -> !victims.contains(each)).count();
        return victims.size() - 1 >= survivors && !sim.setup.hasFencingHook() && !sim.setup.hasDeclaredNodes;
    }

    /** Favours servers that have replicas. */
    private SimServer victim(boolean mayMasterFail) {
        List<SimServer> victims = presentServers().stream()
                .filter(each -> mayMasterFail || each != sim.master())
                .toList();
        List<SimServer> sources = victims.stream()
                .filter(each -> victims.stream().anyMatch(replica -> replica.source() == each))
                .toList();
        return faults.any(sources.isEmpty() || oneIn(2) ? victims : sources);
    }

    /** The return of that data centre would end the earlier failure, too. */
    private boolean sharesDataCentreWithDownServer(SimServer server) {

        return down.keySet().stream().anyMatch(each -> sim.setup.areNeighbours(each, server));
    }

    /** Only ACKs fence a master whose disk can return at any moment. */
    private void stallDisk(SimServer server) {
        Runnable end = inject(Kind.STALLED_DISK, server);
        if (survivesWithout(List.of(server)) && (server != sim.master() || sim.setup.requiredAcks > 0)) {
            sim.run(STALL_MILLIS + random.nextLong(NOTICE_MILLIS * 2));
            if (!oneIn(3)) {
                sim.trace(server + " stays down");
                down.put(server, end);
                return;
            }
        }
        endLater(end);
    }

    private void failServer(SimServer server, boolean isPostponed) {
        Kind kind = faults.any(OF_SERVER);
        // the checks need an application that reaches the master
        boolean staysDown =
                kind != Kind.ISOLATE_SERVER_WITH_APPLICATION && survivesWithout(List.of(server)) && !oneIn(5);
        if (!staysDown && oneIn(2)) {
            endLater(inject(kind, server));
            return;
        }
        Runnable failure = () -> {
            down.put(server, inject(kind, server));
            maybeChangeLeader();
        };
        if (server != sim.master() || isPostponed || !liveness.checkFailover(failure)) {
            failure.run();
        }
        if (staysDown) {
            sim.trace(server + " stays down");
        } else {
            endLater(Objects.requireNonNull(down.remove(server)));
        }
    }

    private void endLater(Runnable end) {
        maybeChangeLeader();
        sim.run(faults.any(DURATIONS));
        sim.trace("END of the failure");
        hasEndedDuringFencing = sim.cluster().policy().isAsynchronous()
                && (sim.hooks.running().stream().anyMatch(run -> run.call.hook() == Hook.FENCE)
                        || (sim.cluster().isDemoting() && sim.hooks.hasFenced(sim.master())));
        end.run();
    }

    private void maybeChangeLeader() {
        if (oneIn(4)) {
            sim.after(random.nextLong(3_000), () -> sim.log.elect(faults.any(sim.nodes)));
        }
    }

    private Runnable inject(Kind kind, SimServer server) {
        SimNode node = oneIn(2) ? sim.leader() : faults.any(sim.nodes);
        sim.trace("FAULT " + kind + " (" + server + ", " + node + ")");
        return faults.inject(kind, server, node, 0);
    }
}
