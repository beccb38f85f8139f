package io.heliograph.failover.sim.history;

import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.OtherTools;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServer.Backup;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.failover.sim.check.Promotions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** The faults and the operators' mistakes of a {@link PromotionHistory}. Many of them resemble a promotion. */
final class Accidents {

    /** The probability of an accident in each second. */
    private static final double RATE = .12;

    private static final int SECONDS = 150;

    /** The other cluster needs an id for each server, and ids are limited. */
    private static final int MAX_OTHER_CLUSTERS = 2;

    private enum Kind {
        /** A replica becomes a copy for tests. */
        DETACHED_COPY,
        WRITABLE_REPLICA,
        READ_ONLY_MASTER,
        /** The server may return writable, and without its source. */
        CRASH,
        FREEZE,
        /** New connections fail, and so do the probes that need one. */
        OUT_OF_CONNECTIONS,
        LOST_VOLUME,
        RESTORED_BACKUP,
        /** The servers of another cluster have all addresses for a while. */
        OTHER_CLUSTER,
        /** A server replicates from another cluster, whose master may have the id of one of this cluster. */
        OUTSIDE_SOURCE,
        /** A replica restarts with the id of another server. */
        DUPLICATE_ID,
        /** All replicas are stopped for a change of the schema. */
        STOPPED_REPLICAS,
        VIRTUAL_ADDRESS_DOWN,
        FALSE_REPORT,
        DATABASE_PARTITION,
        RAFT_PARTITION,
        PARTITION,
        FROZEN_NODE,
        NODE_RESTARTS
    }

    private final Simulation sim;
    private final OtherTools tools;
    private final Promotions promotions;
    private final SplittableRandom random;

    /** Whether some faults last for more than the minute after which a detached replica is forgotten. */
    private final boolean hasLongFaults;

    /** The next steps of the tool and the operators. */
    private final List<Runnable> pending = new ArrayList<>();

    /** The ends of the faults that the final repair of the servers would not end. */
    private final List<Runnable> ends = new ArrayList<>();

    private final List<Kind> deck = new ArrayList<>();

    /** The servers that have the id of another one. */
    private final Set<SimServer> twins = new HashSet<>();

    private long toolBusyUntil;
    private long quietUntil;
    private int otherClusters;

    /** Each history leaves out half of the kinds, so that the others meet more often. */
    Accidents(Simulation sim, OtherTools tools, SplittableRandom random) {
        this.sim = sim;
        this.tools = tools;
        this.promotions = tools.promotions;
        this.random = random;
        this.hasLongFaults = random.nextInt(5) == 0;
        for (Kind kind : Kind.values()) {
            if (isPossible(kind) && (kind == Kind.CRASH || random.nextBoolean())) {
                deck.add(kind);
            }
        }
    }

    private boolean isPossible(Kind kind) {
        return switch (kind) {
            case VIRTUAL_ADDRESS_DOWN -> sim.setup.hasVirtualAddress;
            case OUTSIDE_SOURCE, DUPLICATE_ID, WRITABLE_REPLICA -> !sim.db(1).isPostgres();
            default -> true;
        };
    }

    /** For how long accidents should strike. */
    int seconds() {
        return hasLongFaults ? 2 * SECONDS : SECONDS;
    }

    boolean isToolBusy() {
        return sim.now() <= toolBusyUntil;
    }

    void keepToolBusy(long millis) {
        toolBusyUntil = sim.now() + millis;
    }

    /** Schedules a step that {@link #endAll} cancels. */
    void later(long millis, Runnable step) {
        schedule(pending, millis, step);
    }

    /** Schedules a step that {@link #endAll} brings forward. */
    private void endAfter(long millis, Runnable end) {
        schedule(ends, millis, end);
    }

    private void schedule(List<Runnable> list, long millis, Runnable action) {
        list.add(action);
        sim.after(millis, () -> {
            if (list.remove(action)) {
                action.run();
            }
        });
    }

    void endAll() {
        pending.clear();
        List<Runnable> all = List.copyOf(ends);
        ends.clear();
        all.forEach(Runnable::run);
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    /** Call once a second. */
    void strikeSometimes() {
        if (sim.now() > quietUntil && random.nextDouble() < RATE) {
            Kind kind = any(deck);
            SimServer server = any(sim.servers.all());
            long millis = 2_000 + random.nextLong(hasLongFaults && random.nextInt(4) == 0 ? 140_000 : 24_000);
            sim.trace("FAULT " + kind + " (" + server + ") for " + millis + " ms");
            strike(kind, server, millis);
        }
    }

    private void strike(Kind kind, SimServer server, long millis) {
        switch (kind) {
            case DETACHED_COPY, WRITABLE_REPLICA -> copy(server, kind == Kind.DETACHED_COPY);
            case READ_ONLY_MASTER -> demoteMaster(millis);
            case CRASH -> crash(server, millis);
            case FREEZE -> {
                server.freeze();
                endAfter(millis, server::thaw);
            }
            case OUT_OF_CONNECTIONS -> {
                server.setOutOfConnections(true);
                endAfter(millis, () -> server.setOutOfConnections(false));
            }
            case LOST_VOLUME -> {
                server.powerOff();
                later(millis, () -> tools.wipe(server));
            }
            case RESTORED_BACKUP -> restoreLater(server, millis);
            case OTHER_CLUSTER -> startOtherCluster(server, millis);
            case OUTSIDE_SOURCE -> addOutsideSource(server, millis);
            case DUPLICATE_ID -> duplicateId(server);
            case STOPPED_REPLICAS -> stopReplicas(millis);
            case VIRTUAL_ADDRESS_DOWN -> {
                sim.servers.setVirtualAddressDown(true);
                endAfter(millis, () -> sim.servers.setVirtualAddressDown(false));
            }
            case FALSE_REPORT -> tools.report(server);
            case DATABASE_PARTITION -> partition(millis, true, false);
            case RAFT_PARTITION -> partition(millis, false, true);
            case PARTITION -> partition(millis, true, true);
            case FROZEN_NODE -> {
                SimNode node = any(sim.nodes);
                node.freeze();
                endAfter(millis, node::thaw);
            }
            case NODE_RESTARTS -> {
                SimNode node = any(sim.nodes);
                sim.nodes.stream()
                        .filter(each -> each == node || random.nextInt(5) == 0)
                        .forEach(SimNode::restart);
            }
        }
    }

    /** While the master is in trouble, operators make a replica writable only to promote it. */
    private boolean isCalm() {
        SimServer master = sim.master();
        return !isToolBusy()
                && master == promotions.master()
                && master.isRunning()
                && master.isWritable()
                && !promotions.hasLostData(master);
    }

    private boolean isReplicaInCalm(SimServer server) {
        return isCalm() && server.isRunning() && server.source() != null && server != sim.master();
    }

    private void copy(SimServer server, boolean isDetached) {
        if (isReplicaInCalm(server) && isDetached) {
            tools.detach(server);
        } else if (isReplicaInCalm(server)) {
            server.setWritable();
            promotions.onCopied(server);
        }
    }

    private void demoteMaster(long millis) {
        SimServer master = promotions.master();
        master.beginReadOnly();
        later(millis, () -> {
            if (master == promotions.master() && master.isRunning()) {
                master.setWritable();
            }
        });
    }

    private void crash(SimServer server, long millis) {
        if (random.nextBoolean()) {
            server.kill();
        } else {
            server.powerOff();
        }
        later(millis, () -> {
            sim.trace(server + " starts");
            if (random.nextInt(5) == 0 && !server.isPostgres()) {
                server.changeSource(null);
            }
            server.restart(true);
            boolean isWritable = server.isPostgres()
                    ? server.source() == null
                    : random.nextBoolean() || (server == promotions.master() && server.source() == null);
            if (isWritable) {
                server.setWritable();
            }
            sim.trace(server.describe());
        });
    }

    /**
     * The backup is a snapshot of the volume, or is loaded into a new installation. PostgreSQL may recover from its
     * archive.
     */
    private void restoreLater(SimServer server, long millis) {
        Backup backup = server.backUp();
        later(millis, () -> {
            tools.restore(server, random.nextBoolean() ? backup : backup.reinstalled(backup.id()));
            if (random.nextInt(3) == 0 && server.isPostgres()) {
                server.beginTimeline();
                promotions.onRecovered(server);
            }
        });
    }

    private void startOtherCluster(SimServer master, long millis) {
        List<SimServer> all = sim.servers.all();
        if (otherClusters == MAX_OTHER_CLUSTERS
                || !isCalm()
                || !pending.isEmpty()
                || !ends.isEmpty()
                || sim.writable().size() > 1
                || all.stream().anyMatch(each -> !each.isRunning() || promotions.hasLostData(each))
                || sim.cluster().monitoring().orElseThrow().known().size() < 2) {
            return;
        }
        otherClusters++;
        List<Runnable> returns = all.stream().map(tools::save).toList();
        tools.startOtherCluster(master);
        endAfter(millis, () -> {
            sim.trace("the cluster's own servers return");
            returns.forEach(Runnable::run);
        });
        quietUntil = sim.now() + millis;
        keepToolBusy(millis + 1_000);
    }

    private void addOutsideSource(SimServer server, long millis) {
        if (!isCalm()) {
            return;
        }
        SimServer source = server.source();
        boolean isRepointed = isReplicaInCalm(server) && random.nextBoolean();
        server.setOutsideSource(server.isMariaDb() ? any(sim.servers.all()).id() : "uuid-foreign");
        if (isRepointed) {
            server.changeSource(null);
        }
        endAfter(millis, () -> {
            server.setOutsideSource("");
            if (isRepointed
                    && source != null
                    && server.source() == null
                    && server.isRunning()
                    && !server.isWritable()) {
                tools.repoint(server, source);
            }
        });
    }

    private void duplicateId(SimServer server) {
        SimServer twin = any(sim.servers.all());
        // documented limits: twins that start in the same second count as one, and an unmonitored server is known only
        // by its id
        boolean areMonitored = sim.setup.isMonitored(server) && sim.setup.isMonitored(twin);
        if (isReplicaInCalm(server) && areMonitored && !twin.hasJustStarted() && twins.add(server)) {
            int own = server.backUp().id();
            server.restartWithIdOf(twin);
            ends.add(() -> {
                boolean wasWritable = server.isWritable();
                server.restartWithId(own);
                if (wasWritable) {
                    server.setWritable();
                }
            });
        }
    }

    private void stopReplicas(long millis) {
        SimServer master = sim.master();
        if (isCalm()) {
            tools.setIdle(master, true);
            sim.servers.all().forEach(SimServer::stopReplication);
            endAfter(millis, () -> {
                tools.setIdle(master, false);
                sim.servers.all().stream().filter(SimServer::isRunning).forEach(SimServer::startReplication);
            });
        }
    }

    /** Separates a data centre from one or both of the others. */
    private void partition(long millis, boolean cutsDatabases, boolean cutsRaft) {
        SimNode one = any(sim.nodes);
        SimNode spared = random.nextInt(5) < 2 ? any(sim.nodes) : one;
        for (SimNode other : sim.nodes) {
            if (other == one || other == spared) {
                continue;
            }
            sim.trace("dc" + one.index() + " is separated from dc" + other.index());
            if (cutsDatabases) {
                endAfter(millis, sim.network.cut(serversBeside(one), hostsBeside(other)));
                endAfter(millis, sim.network.cut(List.of(Network.host(one)), serversBeside(other)));
            }
            if (cutsRaft) {
                endAfter(millis, sim.network.cut(Network.host(one), Network.host(other)));
            }
        }
    }

    private List<Integer> serversBeside(SimNode node) {
        return sim.servers.all().stream()
                .map(Network::host)
                .filter(host -> sim.network.dataCentreOf(host) == node.index())
                .toList();
    }

    private List<Integer> hostsBeside(SimNode node) {
        return Stream.concat(serversBeside(node).stream(), Stream.of(Network.host(node)))
                .toList();
    }
}
