package io.heliograph.failover.sim.history;

import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.failover.sim.check.Liveness;
import io.heliograph.failover.sim.check.RareStates;
import io.heliograph.failover.sim.check.Warnings;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * One random history: a cluster, and either {@link OrdinaryFailures} or the compound episodes of its {@link Profile}.
 * In each episode, faults overlap. Then most of them end, and the cluster must recover, and must survive the failure of
 * its master if it says so. Then all of them end, and it must converge. The operator may help with both. Last, only the
 * nodes have faults.
 */
final class RandomHistory {

    /** Time for every node to probe every server, and for the leader to act on that. */
    private static final long STEADY_MILLIS = 12_000;

    /** Gives the settings a generator of their own. */
    private static final long SETTINGS_OFFSET = 1_000_260;

    private static final long REBUILDS_OFFSET = 2_000_003;

    private final Profile profile;
    private final RareStates rareStates;
    private final SplittableRandom random;
    private final SplittableRandom rebuilds;
    private final Simulation sim;
    private final Faults faults;
    private final Liveness liveness;
    private boolean neededOperator;

    RandomHistory(Profile profile, long seed) {
        this.profile = profile;
        random = new SplittableRandom(seed).split();
        Setup setup = withSettings(addHooks(setup(), seed), new SplittableRandom(seed + SETTINGS_OFFSET));
        if (profile == Profile.ORDINARY) {
            OrdinaryFailures.allowFailover(setup);
        }
        if (profile == Profile.ORDINARY && setup.versions.size() == 3 && seed % 11 < 3) {
            setup.dataCentre(2, 0).dataCentre(3, 0);
        }
        if (seed % 17 < 11) {
            setup.acksFromOtherDataCentre();
        }
        setup.hasDeclaredNodes = seed % 4 != 0;
        setup.showsHeartbeats = seed % 5 != 0;
        setup.staysAtFirstLevel = seed % 13 < 2;
        setup.isSmallFleet = seed % 29 < 6;
        if (seed % 7 == 3) {
            setup.stallTimeout(8_000);
        }
        setup.isStrict = setup.requiredAcks > 0 && oneIn(3);

        setup.limit = oneIn(5) ? new FailoverLimit(1, 600_000) : FailoverLimit.DEFAULT;
        setup.hasDefaults = setup.isAutomatic && setup.ackTimeoutMillis == 0 && oneIn(2);
        rebuilds = new SplittableRandom(seed + REBUILDS_OFFSET);
        setup.canRebuild = rebuilds.nextInt(3) > 0;
        setup.isAutoRebuild = setup.canRebuild && setup.requiredAcks > 0 && rebuilds.nextInt(4) > 0;
        sim = new Simulation(seed, setup);
        sim.rebuilds.copyMillis = List.of(500, 3_000, 12_000).get(rebuilds.nextInt(3));
        sim.applications.queryTimeoutMillis = setup.requiredAcks > 0 && setup.isAutomatic && seed % 19 < 6 ? 1_000 : 0;
        sim.servers.all().forEach(each -> each.evadesBar = seed % 23 < 6);
        sim.rebuilds.listsHistory = seed % 3 == 0;
        faults = new Faults(sim, profile, random.split());
        rareStates = new RareStates(sim);
        liveness = new Liveness(sim);
        sim.every(Warnings.CHECK_MILLIS, new Warnings(sim)::check);
    }

    Simulation simulation() {
        return sim;
    }

    Set<String> rareStates() {
        return rareStates.reached();
    }

    /** How often L1 was checked. */
    int checkedFailovers() {
        return liveness.checkedFailovers();
    }

    /** Whether the operator had to intervene after a compound failure; see {@link SimOperator#interventions}. */
    boolean neededOperator() {
        return neededOperator;
    }

    private boolean oneIn(int times) {
        return random.nextInt(times) == 0;
    }

    private Setup setup() {
        boolean isMariaDb = random.nextBoolean();
        boolean isSemiSync = random.nextBoolean() || (profile.isFocused() && !oneIn(3));
        int count = List.of(isSemiSync && profile != Profile.ORDINARY ? 3 : 2, 3, 3, 4, 4, 5)
                .get(random.nextInt(6));
        String version = isMariaDb ? SimServer.MARIADB : SimServer.MYSQL;
        Setup setup = isSemiSync ? Setup.semiSync(version, count) : Setup.asynchronous(version, count);
        if (count > 3 && oneIn(3)) {
            setup = oneIn(2) ? setup.delayed(count) : isSemiSync ? setup.noPromote(count) : setup.below(count, 2);
        } else if (count > 3 && isSemiSync && !isMariaDb && oneIn(2)) {
            setup.requiredAcks(2);
        } else if (count > 2 && oneIn(6)) {
            setup = isSemiSync ? setup.noPromote(count) : setup.delayed(count);
        }
        if (oneIn(3)) {
            setup.dataCentre(2, 0);
            setup.isSameDcOnly = oneIn(4);
        }
        if (oneIn(6)) {
            setup.version(2, isMariaDb ? SimServer.NEWER_MARIADB : SimServer.NEWER_MYSQL);
        }
        setup.isAutomatic = !oneIn(10) || profile.isFocused();
        setup.hasEvents = oneIn(4);

        setup.blankAfter = oneIn(6) ? Duration.ofSeconds(3) : Duration.ZERO;
        int fence = oneIn(3) ? random.nextInt(4) : 0;
        return fence == 0 ? setup : setup.hook(Hook.FENCE, SimHooks.Behaviour.values()[fence - 1]);
    }

    /** Every third history has hooks of all kinds. Their own generator leaves the other histories as they are. */
    private static Setup addHooks(Setup setup, long seed) {
        SplittableRandom draws = new SplittableRandom(-seed);
        SimHooks.Behaviour[] all = SimHooks.Behaviour.values();
        for (Hook hook : EnumSet.range(Hook.PRE_FAILOVER, Hook.POST_PROMOTE)) {
            if (seed % 3 == 1 && draws.nextInt(4) > 0) {
                setup.hook(hook, all[Math.max(0, draws.nextInt(-2, all.length))]);
            }
        }
        return setup;
    }

    /** Every second cluster has other than the default settings. */
    private static Setup withSettings(Setup setup, SplittableRandom random) {
        if (random.nextInt() < 0) {
            return setup;
        }
        if (setup.requiredAcks == 0 && random.nextInt(4) > 0) {
            setup.ackTimeout(random.nextBoolean() ? 1_000 : 10_000);
        }
        return setup.timing(
                List.of(1_400, 1_400, 6_000, 60_000).get(random.nextInt(4)),
                List.of(0, 20_000, 3_600_000).get(random.nextInt(3)));
    }

    RandomHistory run() {
        sim.run(oneIn(8) ? 500 : 6_000);
        if (profile == Profile.ORDINARY) {
            new OrdinaryFailures(sim, faults, liveness, random).run();
        } else {
            for (int episode = 0; episode < profile.episodes(); episode++) {
                runCompoundEpisode();
            }
        }
        sim.safety.checkEqualData();
        if (profile == Profile.MIXED) {
            checkNoHarm();
        }
        sim.safety.checkFinalMaster();
        return this;
    }

    private void runCompoundEpisode() {
        faults.backUp();
        if (sim.seed % 8 == 5 && !profile.isFocused()) {
            faults.duplicateId();
        } else if (sim.seed % 8 == 6 && !profile.isFocused()) {
            faults.injectAnywhere(Faults.Kind.RELEASE_COMMITS);
        }
        injectFaults();
        faults.endPassing();
        sim.run(STEADY_MILLIS);
        int interventions = sim.operator.interventions();
        liveness.checkRecovery(this::repair);
        if (oneIn(2)) {
            sim.operator.run("heliograph acknowledge orders");
        }
        if (oneIn(2)) {
            liveness.checkProtection(faults::endOn);
        }
        if (awaitSteadyState() && !liveness.checkFailover(this::failMaster)) {
            liveness.checkNoFailover(this::failMaster);
        }
        repair();
        liveness.checkConvergence();
        neededOperator |= sim.operator.interventions() > interventions;
        sim.operator.mustTidy = false;
    }

    /** S6. */
    private void checkNoHarm() {
        SimServer master = sim.master();
        if (oneIn(3)) {
            stopSpareReplica();
        }
        BooleanSupplier isUnharmed = () ->
                sim.master() == master && liveness.isServed() && !sim.cluster().isWithdrawn();
        for (int count = 2 + random.nextInt(6); count > 0; count--) {
            faults.injectOnNodes();
            sim.expectAlways(
                    "S6: faults of the nodes do no harm", count == 1 ? 8_000 : random.nextLong(1_000), isUnharmed);
        }
        faults.endAll();
        sim.expect("S6: the cluster is unharmed after the faults", STEADY_MILLIS, isUnharmed);
    }

    /** A backup stops a replica that the master does not need. */
    private void stopSpareReplica() {
        SimServer replica = sim.db(1 + random.nextInt(sim.servers.all().size()));
        if (sim.master().semiSyncReplicas(0) > Math.max(1, sim.setup.requiredAcks)
                || !sim.master().waitsForAcks()) {
            sim.trace("a backup stops " + replica);
            replica.stopReplication();
        }
    }

    private void injectFaults() {
        // faults also strike between two effects of a reparent, which lasts only moments
        int[] strikes = {random.nextInt(4)};
        sim.effectListener = (node, effect) -> {
            if (effect instanceof Effect.Start start
                    && !(start.call() instanceof Call.Probe || start.call() instanceof Call.AskPeers)
                    && sim.cluster().isReparenting()
                    && sim.happens(.04)
                    && strikes[0]-- > 0) {
                sim.after(sim.random.nextInt(4), () -> {
                    faults.backUp();
                    faults.injectAny();
                });
            }
        };
        int total = profile.isFocused() ? 1 + random.nextInt(4) : 2 + random.nextInt(9);
        int focusAt = profile.isFocused() ? random.nextInt(total) : -1;
        for (int count = 0; count < total; count++) {
            startOrAbortRebuild();
            if (count == focusAt) {
                faults.injectAnywhere(profile.focus);
            } else {
                faults.injectAny();
            }
            sim.run(oneIn(3) ? random.nextLong(300) : random.nextLong(7_000));
        }
        sim.effectListener = (node, effect) -> {};
        sim.run(3_000);
    }

    /** The operator names any server, in any state. The next fault strikes in any phase. */
    private void startOrAbortRebuild() {
        if (!sim.setup.canRebuild || rebuilds.nextInt(4) > 0) {
            return;
        }
        HostPort server = sim.db(1 + rebuilds.nextInt(sim.servers.all().size())).address();
        sim.operator.run(
                sim.cluster().roles().runningRebuild(server).isPresent()
                        ? "heliograph abort orders " + server
                        : "heliograph rebuild orders " + server);
        sim.run(rebuilds.nextLong(1_500));
    }

    /** Whether the master has stayed the same for long enough that readiness reflects the lasting faults. */
    private boolean awaitSteadyState() {
        SimServer master = sim.master();
        // readiness notices a blocked applier or receiver by its lag of ten seconds
        boolean isBlocked =
                sim.servers.all().stream().anyMatch(each -> each.isApplierBlocked() || !each.canWriteToDisk());
        long millis = Math.max(0, sim.interferenceEndsAt - sim.now()) + (isBlocked ? 14_000 : 6_000);
        // a replica that has only just reconnected is a candidate before readiness can say so
        long connected = connectedReplicas();
        List<HostPort> rebuilding = sim.cluster().roles().rebuilding();
        return !sim.runUntil(
                () -> sim.master() != master
                        || !liveness.isServed()
                        || connectedReplicas() != connected
                        || !sim.cluster().roles().rebuilding().equals(rebuilding),
                millis);
    }

    private long connectedReplicas() {
        SimServer master = sim.master();
        return sim.servers.all().stream()
                .filter(each -> each.isConnectedTo(master))
                .count();
    }

    private void failMaster() {
        faults.failMaster();
        if (oneIn(3) && sim.nodes.stream().allMatch(SimNode::isRunning)) {
            SimNode leader = sim.leader();
            sim.after(random.nextLong(3_000), () -> {
                sim.trace("FAULT: " + leader + " restarts");
                leader.restart();
                sim.log.favour(leader);
            });
        }
    }

    private void repair() {
        faults.endAll();
        for (SimServer server : sim.servers.all()) {
            if (!server.isRunning()) {
                server.restart(true); // a hook has powered it off
            }
        }
    }
}
