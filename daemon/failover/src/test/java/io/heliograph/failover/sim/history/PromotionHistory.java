package io.heliograph.failover.sim.history;

import io.heliograph.core.condition.Condition;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.OtherTools;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * One random history of a cluster that Heliograph only monitors. {@link Accidents} strike it, and another failover tool
 * works in steps, from any side of a partition, with hooks that are late or missing. {@link Promotions} checks S5
 * throughout. In the end the operators repair everything: the tool's master must be published then, and so must the
 * next one, within {@link #SOON_MILLIS}.
 *
 * <h2>Exemptions</h2>
 *
 * After the repair, and only if the leader shows a condition, the operator may run one command:
 *
 * <ol>
 *   <li>{@code unsafe accept-data}, if the tool's master is published, and the condition asks which data to keep.
 *   <li>{@code publish}, if the tool's master had lost data, lacked transactions of another server, is not monitored,
 *       or is PostgreSQL.
 * </ol>
 */
public final class PromotionHistory {

    /** How long a promoted server may wait for its publication. */
    public static final long SOON_MILLIS = 5_000;

    /** The tool promotes no replica that lacks more transactions than this: those of ten seconds. */
    private static final int MAX_MISSING = 20;

    /** The conditions that ask the operator which data to keep. */
    private static final Set<Condition> NEEDS_OPERATOR =
            Set.of(Condition.DATA_CHANGED, Condition.UNCONFIRMED_MASTER, Condition.SPLIT_BRAIN);

    private final SplittableRandom random;
    private final Simulation sim;
    private final OtherTools tools;
    private final Accidents accidents;

    /**
     * For each promotion that was still the last one after {@link #SOON_MILLIS}, whether it had been published by then.
     */
    private final List<Boolean> outcomes = new ArrayList<>();

    PromotionHistory(long seed) {
        random = new SplittableRandom(seed).split();
        String version = any(List.of(SimServer.MYSQL, SimServer.MARIADB, SimServer.POSTGRESQL));
        Setup setup = Setup.asynchronous(version, 2 + random.nextInt(4)).manual();
        setup.replicaInterval = Duration.ofSeconds(random.nextBoolean() ? 1 : 5);
        if (happens(.25)) {
            setup.virtualAddress();
            if (random.nextBoolean() && setup.versions.size() > 2) {
                setup.unmonitored(1);
            }
        }
        sim = new Simulation(seed, setup);
        if (random.nextBoolean()) {
            sim.servers.all().forEach(server -> server.setStartedEarlier(1 + server.index()));
        }
        tools = new OtherTools(sim);
        accidents = new Accidents(sim, tools, random.split());
    }

    Simulation simulation() {
        return sim;
    }

    List<Boolean> outcomes() {
        return outcomes;
    }

    private boolean happens(double probability) {
        return random.nextDouble() < probability;
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private SimServer master() {
        return tools.promotions.master();
    }

    PromotionHistory run() {
        sim.run(8_000);
        for (int second = accidents.seconds(); second > 0; second--) {
            sim.after(random.nextLong(1_000), () -> {
                accidents.strikeSometimes();
                watchMaster();
            });
            sim.run(1_000);
        }
        sim.run(12_000);
        repair();
        checkPlainFailover();
        return this;
    }

    // ---- the other tool

    private void watchMaster() {
        if (!accidents.isToolBusy()) {
            boolean isFailed = !master().isRunning()
                    || tools.promotions.hasLostData(master())
                    || sim.nodes.stream()
                                    .filter(node -> reaches(node, master()))
                                    .count()
                            < 2;
            if (happens(isFailed ? .15 : .01)) {
                failOver(any(sim.nodes), !isFailed);
            }
        }
    }

    /** Whether a tool that runs beside this node reaches the server. */
    private boolean reaches(SimNode place, SimServer server) {
        return server.isRunning() && sim.network.isConnected(Network.host(place), Network.host(server));
    }

    private void failOver(SimNode place, boolean isPlanned) {
        SimServer old = master();
        List<SimServer> candidates = sim.servers.all().stream()
                .filter(each -> each.source() == old && !each.isWritable() && reaches(place, each))
                .filter(each -> sim.setup.isMonitored(each) || happens(.3))
                .filter(each ->
                        tools.promotions.hasLostData(old) || old.missingOn(each).size() <= MAX_MISSING)
                .toList();
        if (candidates.isEmpty() || (isPlanned && !reaches(place, old))) {
            return;
        }
        SimServer next = any(candidates);
        tools.promotions.onChosen(next);
        long at = 0;
        if (isPlanned) {
            sim.trace("the tool demotes " + old);
            old.beginReadOnly();
            at += 100 + random.nextLong(2_000);
        }
        for (SimServer each : sim.servers.all()) {
            accidents.later(at + random.nextLong(3_000), () -> {
                if (each != next && each.source() == old && reaches(place, each)) {
                    tools.repoint(each, next);
                }
            });
        }
        at += random.nextLong(2_000);
        accidents.later(at, () -> promote(place, old, next, isPlanned));
        accidents.keepToolBusy(at + 5_000);
    }

    private void promote(SimNode place, SimServer old, SimServer next, boolean isPlanned) {
        tools.promotions.onChosen(null);
        if (!next.isRunning() || tools.promotions.hasLostData(next)) {
            return;
        }
        if (happens(.8)) {
            tools.promote(next);
            // as MySQL's manual describes it; a former master would reuse the GTIDs of its earlier transactions
            if (!next.isMariaDb()
                    && !next.isPostgres()
                    && next.status().executed().of(next.id()).isEmpty()
                    && happens(.2)) {
                sim.trace("the tool resets the GTIDs of " + next);
                next.resetGtids();
            }
        } else {
            tools.promoteWithSource(next);
        }
        accidents.later(SOON_MILLIS, () -> {
            if (master() == next) {
                outcomes.add(sim.master() == next);
            }
        });
        if (sim.setup.hasVirtualAddress) {
            accidents.later(random.nextLong(8_000), this::reassignVirtualAddress);
        }
        boolean isFenced = isPlanned || happens(.7);
        boolean isAttached = isPlanned || happens(.7);
        accidents.later(random.nextLong(3_000), () -> {
            if (isFenced && master() == next && reaches(place, old)) {
                sim.trace("the tool fences " + old);
                old.beginReadOnly();
                if (isAttached) {
                    tools.attach(old, next);
                }
            }
        });
        if (happens(.6)) {
            accidents.later(random.nextLong(happens(.1) ? 60_000 : 4_000), () -> tools.report(next));
        }
    }

    private void reassignVirtualAddress() {
        sim.trace("the virtual address leads to " + master());
        sim.servers.reassignVirtualAddress(master());
    }

    // ---- the end

    private void repair() {
        sim.trace("the operators repair everything");
        accidents.endAll();
        SimServer master = master();
        boolean isDoubtful = tools.promotions.hasLostData(master)
                || !sim.setup.isMonitored(master)
                || master.isPostgres() // a WAL position does not tell which timeline it belongs to
                || sim.servers.all().stream().anyMatch(each -> OtherTools.hasMoreThan(each, master));
        if (!master.isRunning()) {
            master.restart(true);
        }
        master.changeSource(null);
        master.setWritable();
        // as a replica, a server would skip the transactions of its own that it lacks
        others(master).stream()
                .filter(each -> !each.isPostgres() && each.lacksOwnTransactionsOf(master))
                .forEach(each -> tools.rebuild(each, master));
        others(master).forEach(each -> tools.attach(each, master));
        tools.promotions.onChosen(null);
        tools.promotions.onRebuilt(master); // whatever it has lost, the operators have made its data the cluster's
        if (sim.setup.hasVirtualAddress) {
            reassignVirtualAddress();
        }
        sim.run(15_000);
        HostPort address = sim.setup.hasVirtualAddress ? SimServers.VIRTUAL : master.address();
        ClusterStatus status = sim.status();
        if (NEEDS_OPERATOR.contains(status.condition()) && sim.master() == master) {
            tools.acknowledge();
        } else if ((sim.master() != master || status.condition() == Condition.MASTER_UNMONITORED)
                && status.condition() != Condition.NONE
                && isDoubtful) {
            tools.run("publish orders " + address);
        }
        sim.expect(
                master + " is published as " + address + ", and nothing is wrong",
                15_000,
                () -> sim.cluster().master().address().equals(address)
                        && sim.master() == master
                        && sim.status().condition() == Condition.NONE);
        sim.run(12_000);
    }

    private List<SimServer> others(SimServer server) {
        return sim.servers.all().stream().filter(each -> each != server).toList();
    }

    /** The master dies, the tool promotes a replica and repoints the others, and no hook reports that. */
    private void checkPlainFailover() {
        SimServer old = master();
        List<SimServer> candidates =
                others(old).stream().filter(sim.setup::isMonitored).toList();
        if (candidates.isEmpty()) {
            return;
        }
        SimServer next = any(candidates);
        sim.trace("FAULT: " + old + " dies");
        old.kill();
        sim.run(1_000 + random.nextLong(5_000));
        tools.promote(next);
        others(old).stream().filter(each -> each != next).forEach(each -> tools.repoint(each, next));
        sim.expect("the promoted " + next + " is published", SOON_MILLIS, () -> sim.master() == next);
    }
}
