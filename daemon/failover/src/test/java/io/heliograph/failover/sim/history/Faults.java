package io.heliograph.failover.sim.history;

import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.failover.sim.check.Safety;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Everything that can happen to servers, nodes and the network, and everything that an operator may do meanwhile. */
public final class Faults {

    private static final long[] DURATIONS = {200, 1_000, 2_500, 5_000, 9_000, 15_000, 30_000};

    /**
     * @param weight how often it is drawn
     * @param canLast whether it may last while the liveness properties are checked
     */
    enum Kind {
        KILL_SERVER(12, true),
        POWER_OFF_SERVER(6, true),
        FREEZE_SERVER(6, true),
        RESTART_SERVER(8, false),
        CRASH_ALL_SERVERS(3, false),
        CRASH_WITHOUT_DURABILITY(2, false),
        RELEASE_COMMITS(3, false),
        RESTART_THREADS_IN_TURN(2, false),
        DISCARD_RELAY_LOG(2, false),
        TOUCH_REPLICAS_AS_MASTER_DIES(2, false),
        OUT_OF_CONNECTIONS(4, false),
        FULL_DISK(3, true),
        STALLED_DISK(3, false),
        ERRANT_TRANSACTION(3, false),
        BLOCK_APPLIER(3, true),
        BREAK_APPLIER(2, true),
        STOP_REPLICATION(2, true),
        PURGE_BINARY_LOGS(3, false),
        SLOW_RECEIVER(5, true),
        LONG_STATEMENT(2, false),
        UNRELIABLE_STATEMENTS(6, false),
        DISTANT_SERVER(2, true),
        IDLE_APPLICATIONS(2, false),
        CUT_REPLICATION(4, true),
        ISOLATE_SERVER(3, true),
        HIDE_SERVER_FROM_NODE(3, false),
        HIDE_SERVER_FROM_NODES(2, false),
        ISOLATE_DATA_CENTRE(6, false),
        KILL_DATA_CENTRE(3, false),
        KILL_NODE(5, true),
        FREEZE_NODE(5, false),
        ISOLATE_NODE(2, false),
        SEPARATE_NODE_FROM_GROUP(4, false),
        ONE_WAY_TO_SERVER(2, false),
        ONE_WAY_BETWEEN_NODES(3, false),
        ISOLATE_SERVER_WITH_APPLICATION(2, false),
        CHANGE_LEADER(6, false),
        SLOW_FOLLOWER(2, false),
        UNKNOWN_OUTCOMES(3, false),
        STORE_DOWN(2, false),
        CLOCK_JUMP(4, true),
        RESTORE_GROUP(2, false),
        PAUSE(4, true),
        MAINTENANCE(6, true),
        ACKNOWLEDGE(4, false),
        CONFIGURE(2, false),
        ABORT(2, false),
        SWITCHOVER(10, false),
        MANUAL_FAILOVER(3, false),
        FORCED_FAILOVER(2, false),
        PROMOTION_BY_HAND(3, false);

        private final int weight;
        private final boolean canLast;

        Kind(int weight, boolean canLast) {
            this.weight = weight;
            this.canLast = canLast;
        }
    }

    private static final List<Kind> OF_NODES = List.of(
            Kind.HIDE_SERVER_FROM_NODE,
            Kind.HIDE_SERVER_FROM_NODES,
            Kind.HIDE_SERVER_FROM_NODES,
            Kind.ONE_WAY_TO_SERVER,
            Kind.ONE_WAY_BETWEEN_NODES,
            Kind.KILL_NODE,
            Kind.FREEZE_NODE,
            Kind.ISOLATE_NODE,
            Kind.SEPARATE_NODE_FROM_GROUP,
            Kind.CHANGE_LEADER,
            Kind.SLOW_FOLLOWER,
            Kind.UNKNOWN_OUTCOMES,
            Kind.CLOCK_JUMP);

    private static final Runnable NOTHING = () -> {};

    private final Simulation sim;
    private final SplittableRandom random;
    private final List<Kind> deck = new ArrayList<>();
    private final List<Runnable> passing = new ArrayList<>();
    private final List<Runnable> lasting = new ArrayList<>();
    /** The servers whose repair ends each fault. A cut link can be repaired from either end. */
    private final Map<Runnable, List<SimServer>> servers = new IdentityHashMap<>();

    private final List<byte[]> backups = new ArrayList<>();
    private boolean isNodeLost;

    /** Each history leaves out a third of the kinds, so that the others meet more often. */
    Faults(Simulation sim, Profile profile, SplittableRandom random) {
        this.sim = sim;
        this.random = random;
        for (Kind kind : profile.faults) {
            if (kind == Kind.KILL_SERVER || random.nextInt(3) > 0) {
                deck.addAll(Collections.nCopies(kind.weight, kind));
            }
        }
    }

    <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    /** Takes a snapshot that {@link Kind#RESTORE_GROUP} may restore. */
    void backUp() {
        backups.add(sim.log.backup());
    }

    /** Injects a fault, and schedules its end. */
    void injectAny() {
        injectAnywhere(any(deck));
    }

    /** As {@link #injectAny}, for a fault that leaves the servers and their replication alone. */
    void injectOnNodes() {
        injectAnywhere(any(OF_NODES));
    }

    void injectAnywhere(Kind kind) {
        SimServer server = random.nextInt(5) < 2 ? sim.master() : any(sim.servers.all());
        SimNode node = random.nextBoolean() && sim.log.leader() != null ? sim.leader() : any(sim.nodes);
        long millis = DURATIONS[random.nextInt(DURATIONS.length)];
        // the group needs its quorum for the liveness properties
        boolean lasts = kind.canLast && random.nextInt(4) == 0 && !(kind == Kind.KILL_NODE && isNodeLost);
        isNodeLost |= lasts && kind == Kind.KILL_NODE;
        String name = kind + " (" + server + ", " + node + ")";
        sim.trace("FAULT " + name + (lasts ? ", lasting" : " for " + millis + " ms"));
        Runnable undo = inject(kind, server, node, lasts ? 600_000 : millis);
        if (undo != NOTHING) {
            Runnable end = () -> {
                sim.trace("END of " + name);
                undo.run();
            };
            (lasts ? lasting : passing).add(end);
            servers.put(end, kind == Kind.CUT_REPLICATION ? List.of(server, sim.master()) : List.of(server));
            sim.after(millis, () -> {
                if (passing.remove(end)) {
                    end.run();
                }
            });
        }
    }

    /**
     * A replica restarts with the id of another server, as after copying an option file. In half of the cases, that
     * lasts.
     */
    void duplicateId() {
        SimServer server = any(sim.servers.all());
        SimServer twin =
                any(sim.servers.all().stream().filter(each -> each != server).toList());
        if (server != sim.master() && server.isRunning()) {
            int own = server.backUp().id();
            sim.trace("FAULT: " + server + " restarts with the id of " + twin);
            server.restartWithIdOf(twin);
            Runnable end = () -> {
                sim.trace("END: " + server + " restarts with its own id");
                server.restartWithId(own);
            };
            (random.nextBoolean() ? lasting : passing).add(end);
            servers.put(end, List.of(server));
        }
    }

    /** Ends all faults but the lasting ones. */
    void endPassing() {
        end(passing);
    }

    /** Ends the lasting faults of one server, and starts it if a hook has powered it off. */
    void endOn(SimServer server) {
        List<Runnable> own = new ArrayList<>(lasting);
        own.removeIf(fault -> !servers.getOrDefault(fault, List.of()).contains(server));
        lasting.removeAll(own);
        end(own);
        start(server);
    }

    void endAll() {
        end(passing);
        end(lasting);
        isNodeLost = false;
    }

    private static void end(List<Runnable> faults) {
        List<Runnable> all = List.copyOf(faults);
        faults.clear();
        all.forEach(Runnable::run);
    }

    /** Kills, powers off, freezes or isolates the master, until {@link #endAll}. */
    void failMaster() {
        Kind kind = any(List.of(
                Kind.KILL_SERVER, Kind.POWER_OFF_SERVER, Kind.FREEZE_SERVER, Kind.ISOLATE_SERVER_WITH_APPLICATION));
        sim.trace("FAULT " + kind + " (the master " + sim.master() + "), lasting");
        lasting.add(inject(kind, sim.master(), sim.leader(), 0));
    }

    /** Returns the action that ends the fault. Only the caller runs it. */
    Runnable inject(Kind kind, SimServer server, SimNode node, long millis) {
        int host = Network.host(server);
        List<Integer> nodes = sim.nodes.stream().map(Network::host).toList();
        return switch (kind) {
            case KILL_SERVER -> now(server::kill, () -> start(server));
            case POWER_OFF_SERVER -> now(server::powerOff, () -> start(server));
            case FREEZE_SERVER -> now(server::freeze, server::thaw);
            case RESTART_SERVER -> once(() -> server.restart(random.nextBoolean()));
            case CRASH_ALL_SERVERS -> crash(sim.servers.all());
            case CRASH_WITHOUT_DURABILITY -> crashWithoutDurability();
            case RELEASE_COMMITS -> releaseCommits();
            case RESTART_THREADS_IN_TURN -> once(() -> restartThreadsInTurn(server));
            case DISCARD_RELAY_LOG -> once(() -> discardRelayLog(server));
            case TOUCH_REPLICAS_AS_MASTER_DIES -> touchReplicasAsMasterDies();
            case OUT_OF_CONNECTIONS -> now(() -> exhaust(server), () -> server.setOutOfConnections(false));
            case FULL_DISK -> toggle(server::setDiskFull);
            case STALLED_DISK -> toggle(server::setDiskStalled);
            case ERRANT_TRANSACTION -> once(() -> writeErrant(server));
            case BLOCK_APPLIER -> toggle(server::setApplierBlocked);
            case BREAK_APPLIER -> now(() -> server.setApplierBroken(true), () -> repairApplier(server));
            case STOP_REPLICATION -> stopReplication(server);
            case PURGE_BINARY_LOGS -> once(() -> purge(server));
            case SLOW_RECEIVER ->
                now(() -> server.setReceiveLag(any(List.of(200L, 1_000L, 8_000L))), () -> server.setReceiveLag(0));
            case LONG_STATEMENT -> toggle(server::setLongStatement);
            case UNRELIABLE_STATEMENTS ->
                toggle(isOn ->
                        sim.interference = (target, statement) -> isOn ? interference() : Simulation.Interference.NONE);
            case DISTANT_SERVER -> toggle(isOn -> sim.distanceMillis[server.index()] = isOn ? 40 : 0);
            case IDLE_APPLICATIONS -> toggle(isOn -> sim.applications.isIdle = isOn);
            case CUT_REPLICATION -> sim.network.cut(host, Network.host(sim.master()));
            case ISOLATE_SERVER -> sim.network.isolate(List.of(host));
            case HIDE_SERVER_FROM_NODE -> sim.network.cut(host, Network.host(node));
            case HIDE_SERVER_FROM_NODES -> sim.network.cut(List.of(host), nodes);
            case ISOLATE_SERVER_WITH_APPLICATION ->
                sim.network.isolate(List.of(host, Network.application(sim.network.dataCentreOf(host))));
            case ONE_WAY_TO_SERVER -> sim.network.cutOneWay(host, Network.host(node));
            case ONE_WAY_BETWEEN_NODES ->
                random.nextBoolean()
                        ? toggle(isOn -> node.dropsInboundQueries = isOn)
                        : toggle(isOn -> node.dropsOutboundQueries = isOn);
            case ISOLATE_DATA_CENTRE -> sim.network.isolateDataCentre(sim.network.dataCentreOf(host));
            case KILL_DATA_CENTRE -> killDataCentre(sim.network.dataCentreOf(host));
            case KILL_NODE -> now(node::kill, node::start);
            case FREEZE_NODE -> now(node::freeze, node::thaw);
            case ISOLATE_NODE -> sim.network.isolate(List.of(Network.host(node)));
            case SEPARATE_NODE_FROM_GROUP ->
                sim.network.cut(
                        List.of(Network.host(node)),
                        nodes.stream()
                                .filter(each -> each != Network.host(node))
                                .toList());
            case CHANGE_LEADER -> once(() -> sim.log.elect(any(sim.nodes)));
            case SLOW_FOLLOWER -> toggle(isOn -> node.applyLagMillis = isOn ? any(List.of(100L, 2_000L)) : 0);
            case UNKNOWN_OUTCOMES -> toggle(isOn -> sim.log.responseLoss = isOn ? .3 : 0);
            case STORE_DOWN -> toggle(isOn -> node.isStoreDown = isOn);
            case CLOCK_JUMP -> jump(node, any(List.of(-7_200_000L, -20_000L, 20_000L, 7_200_000L)));
            case RESTORE_GROUP -> once(() -> sim.operator.restore(any(backups)));
            case PAUSE -> pause(null, millis);
            case MAINTENANCE -> pause(server, millis);
            case ACKNOWLEDGE -> once(() -> sim.operator.run("heliograph acknowledge orders"));
            case CONFIGURE -> once(() -> sim.operator.prefer(server));
            case ABORT -> once(() -> sim.operator.run("heliograph abort orders"));
            case SWITCHOVER -> once(() -> sim.operator.run("heliograph switchover orders" + candidate()));
            case MANUAL_FAILOVER -> failOver("heliograph failover orders" + candidate());
            case FORCED_FAILOVER -> failOver("heliograph failover orders --force" + candidate());
            case PROMOTION_BY_HAND -> promoteByHand();
        };
    }

    private static Runnable now(Runnable begin, Runnable end) {
        begin.run();
        return end;
    }

    private static Runnable once(Runnable action) {
        return now(action, NOTHING);
    }

    private static Runnable toggle(Consumer<Boolean> setter) {
        return now(() -> setter.accept(true), () -> setter.accept(false));
    }

    private String candidate() {
        return random.nextBoolean()
                ? ""
                : " --candidate " + any(sim.servers.all()).address();
    }

    private void start(SimServer server) {
        if (!server.isRunning() && server.state() != SimServer.State.FROZEN) {
            server.restart(random.nextBoolean());
        }
    }

    /** The servers crash at the same moment. They return in any order, within three seconds of each other. */
    Runnable crash(List<SimServer> victims) {
        victims.forEach(random.nextBoolean() ? SimServer::kill : SimServer::powerOff);
        return () -> victims.forEach(each -> sim.after(random.nextLong(3_000), () -> start(each)));
    }

    /**
     * The operator turns durability off, and the master or all servers crash. The settings last until {@link #endAll}.
     */
    private Runnable crashWithoutDurability() {
        boolean truncates = sim.master().isMariaDb() && random.nextBoolean();
        List<SimServer> victims = random.nextBoolean() ? sim.servers.all() : List.of(sim.master());
        sim.trace(victims + (truncates ? " will truncate at recovery" : " no longer flush commits"));
        victims.forEach(each -> {
            each.setTruncatesAtRecovery(truncates);
            each.flushesCommits = truncates;
        });
        // reset the options before dead servers start: a running process cannot lose init_rpl_role
        lasting.add(
                0,
                () -> victims.forEach(each -> {
                    each.setTruncatesAtRecovery(false);
                    each.flushesCommits = true;
                }));
        return later(Safety.NOTICE_MILLIS, () -> crash(victims));
    }

    /**
     * The master is cut off with its application, and releases the commits that wait. On MariaDB, the application
     * cancels them. On MySQL, the operator shuts the master down.
     */
    private Runnable releaseCommits() {
        SimServer master = sim.master();
        Runnable heal = inject(Kind.ISOLATE_SERVER_WITH_APPLICATION, master, sim.nodes.get(0), 0);
        Runnable endRelease = later(random.nextLong(500, 9_000), () -> {
            sim.trace(master + " releases its commits");
            return master.isMariaDb() ? once(master::cancelCommits) : now(master::shutDown, () -> start(master));
        });
        // the partition lasts for long enough that the master is replaced
        return () -> sim.after(6_000, () -> {
            endRelease.run();
            if (random.nextInt(5) == 0) {
                master.flushStatus();
            }
            heal.run();
        });
    }

    /** Injects a fault after a delay, unless it has been ended by then. */
    private Runnable later(long millis, Supplier<Runnable> fault) {
        Runnable[] end = {null};
        sim.after(millis, () -> end[0] = end[0] == null ? fault.get() : end[0]);
        return () -> {
            end[0] = end[0] == null ? NOTHING : end[0];
            end[0].run();
        };
    }

    public static void restartThreadsInTurn(SimServer server) {
        if (server.isRunning() && server.isReplicating()) {
            server.stopReceiver();
            server.startReceiver();
            server.stopApplier();
            server.startApplier();
        }
    }

    private void discardRelayLog(SimServer server) {
        if (server.isRunning() && server.isReplicating()) {
            sim.trace(server + " discards its relay log");
            server.changeSourceOption();
        }
    }

    /**
     * The replicas lag, and the master dies. Just before or after that, the operator stops or restarts their threads.
     */
    private Runnable touchReplicasAsMasterDies() {
        SimServer master = sim.master();
        long deathMillis = 1_500;
        List<Runnable> ends = new ArrayList<>(List.of(later(deathMillis, () -> crash(List.of(master)))));
        List<Kind> touches = random.nextBoolean()
                ? List.of(Kind.DISCARD_RELAY_LOG)
                : List.of(Kind.DISCARD_RELAY_LOG, Kind.STOP_REPLICATION, Kind.RESTART_THREADS_IN_TURN);
        for (SimServer each : sim.servers.all()) {
            Kind touch = any(touches);
            if (each != master) {
                each.setReceiveLag(any(List.of(0L, 200L, 1_000L)));
                each.setApplierBlocked(true);
                sim.after(deathMillis + 1_000, () -> {
                    each.setReceiveLag(0);
                    each.setApplierBlocked(false);
                });
                ends.add(later(
                        deathMillis + random.nextLong(-500, 1_000), () -> inject(touch, each, sim.nodes.get(0), 0)));
            }
        }
        // the master stays down for long enough to be replaced
        return () -> sim.after(6_000, () -> ends.forEach(Runnable::run));
    }

    /** In half of the cases the replicas lose their connections, too, and cannot open new ones. */
    private void exhaust(SimServer server) {
        server.setOutOfConnections(true);
        if (random.nextBoolean()) {
            sim.servers.all().stream().filter(each -> each.source() == server).forEach(SimServer::reconnect);
        }
    }

    private void writeErrant(SimServer server) {
        if (server.source() != null && server != sim.master() && !sim.cluster().isReparenting()) {
            server.writeAsAdmin(transaction -> {});
        }
    }

    /** The operator leaves the binary logs of a source alone, because its replicas may need them. */
    private void purge(SimServer server) {
        if (server.isRunning() && sim.servers.all().stream().noneMatch(each -> each.source() == server)) {
            server.purgeBinaryLogs();
        }
    }

    private static void repairApplier(SimServer server) {
        server.setApplierBroken(false);
        if (server.isRunning() && server.hasApplierError()) {
            server.startApplier();
        }
    }

    /** The operator takes a backup, and does not start replication in the midst of a failover. */
    private Runnable stopReplication(SimServer server) {
        if (!server.isRunning() || sim.cluster().isReparenting()) {
            return NOTHING;
        }
        sim.safety.onStoppedByOperator(server);
        return now(server::stopReplication, () -> {
            if (server.isRunning() && !sim.cluster().isDemoting()) {
                server.startReplication();
                sim.safety.onStartedByOperator(server);
                // a repointing that was decided just before leaves the threads stopped
                sim.operator.mustTidy |=
                        sim.cluster().roles().of(server.address()).mustRejoin();
            } else {
                sim.operator.mustTidy = true;
            }
        });
    }

    private Simulation.Interference interference() {
        return switch (random.nextInt(12)) {
            case 0 -> Simulation.Interference.LOST_RESPONSE;
            case 1 -> Simulation.Interference.ERROR;
            case 2, 3 -> Simulation.Interference.late(any(List.of(300L, 2_000L, 8_000L)));
            default -> Simulation.Interference.NONE;
        };
    }

    private Runnable killDataCentre(int dataCentre) {
        List<SimServer> there = sim.servers.all().stream()
                .filter(each -> sim.network.dataCentreOf(Network.host(each)) == dataCentre)
                .toList();
        there.forEach(SimServer::powerOff);
        sim.nodes.get(dataCentre).kill();
        return () -> {
            there.forEach(this::start);
            sim.nodes.get(dataCentre).start();
        };
    }

    private static Runnable jump(SimNode node, long millis) {
        return toggle(isOn -> node.clockOffsetMillis += isOn ? millis : -millis);
    }

    /** A short pause expires by itself. */
    private Runnable pause(@Nullable SimServer server, long millis) {
        sim.operator.pause(server, millis);
        return millis < 600_000 ? NOTHING : () -> sim.operator.pause(server, 0);
    }

    /** The operator first shuts the master down, as the documentation demands. */
    private Runnable failOver(String command) {
        SimServer master = sim.master();
        master.kill();
        sim.after(random.nextLong(3_000), () -> sim.operator.run(command));
        return () -> start(master);
    }

    /** With automatic failover on, the operator pauses it first. */
    private Runnable promoteByHand() {
        SimServer master = sim.master();
        SimServer next = any(sim.servers.all());
        if (next == master || !next.isRunning() || sim.cluster().isReparenting() || next.isDelayed()) {
            return NOTHING;
        }
        sim.operator.pause(null, any(List.of(2_000L, 8_000L, 20_000L)));
        master.kill();
        boolean repointsOthers = random.nextBoolean();
        sim.after(500, () -> sim.operator.promoteByHand(next, repointsOthers));
        return () -> start(master);
    }
}
