package io.heliograph.failover.sim;

import io.heliograph.failover.sim.SimServer.Backup;
import io.heliograph.failover.sim.SimServer.Transaction;
import io.heliograph.failover.sim.check.Promotions;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What another failover tool, its hooks and the operators do to a cluster that Heliograph only monitors. Each method
 * tells {@link Promotions} what was meant. Some client writes to every writable server, published or not.
 */
public final class OtherTools {

    private static final long WRITE_MILLIS = 500;
    private static final int FOREIGN_TRANSACTIONS = 1_000;

    public final Promotions promotions;

    private final Simulation sim;
    private final Set<SimServer> idle = new HashSet<>();

    public OtherTools(Simulation sim) {
        this.sim = sim;
        this.promotions = new Promotions(sim);
        sim.applications.isIdle = true;
        sim.servers.all().forEach(server -> server.setConnectRetry(1_000));
        // between the full seconds at which scenarios act, so that the replicas are up to date then
        sim.after(WRITE_MILLIS / 2, () -> sim.every(WRITE_MILLIS, this::write));
    }

    private void write() {
        sim.servers.all().stream().filter(server -> !idle.contains(server)).forEach(SimServer::write);
    }

    /** An idle server gets no writes, even if it is writable. */
    public void setIdle(SimServer server, boolean isIdle) {
        if (isIdle) {
            idle.add(server);
        } else {
            idle.remove(server);
        }
    }

    // ---- roles

    /** Makes a server the master, and resets its replication. */
    public void promote(SimServer server) {
        server.changeSource(null);
        promoteWithSource(server);
    }

    /** Makes a server the master, and leaves its replication as it is. PostgreSQL cannot do that. */
    public void promoteWithSource(SimServer server) {
        sim.trace("the tool promotes " + server);
        makeWritable(server);
        promotions.onPromoted(server);
    }

    /** Makes a replica an independent copy, for tests. It stays among the monitored servers. */
    public void detach(SimServer server) {
        sim.trace("the operator detaches " + server);
        server.changeSource(null);
        makeWritable(server);
        promotions.onCopied(server);
    }

    private void makeWritable(SimServer server) {
        if (server.isPostgres()) {
            server.changeSource(null);
            server.beginTimeline();
        }
        idle.remove(server);
        server.setWritable();
    }

    public void repoint(SimServer replica, SimServer source) {
        sim.trace(replica + " is repointed to " + source);
        replica.changeSource(source);
        replica.startReplication();
    }

    /** Makes a server a read-only replica; with a copy of the source's data, if it has diverged or has lost its own. */
    public void attach(SimServer replica, SimServer source) {
        replica.beginReadOnly();
        if (hasMoreThan(replica, source) || promotions.hasLostData(replica) || !replica.isRunning()) {
            rebuild(replica, source);
        }
        repoint(replica, source);
    }

    public void rebuild(SimServer server, SimServer donor) {
        sim.trace(server + " is rebuilt");
        server.copyFrom(donor);
        promotions.onRebuilt(server);
    }

    /** Whether a server has transactions that the other one lacks, or whose GTIDs the other one has forgotten. */
    public static boolean hasMoreThan(SimServer server, SimServer other) {
        return server.hasMoreThan(other)
                || !Set.copyOf(other.backUp().binlog())
                        .containsAll(server.backUp().binlog());
    }

    /** A hook reports a server as promoted, to the first node that runs. */
    public void report(SimServer server) {
        sim.trace("a hook reports " + server);
        promotions.onReported(server);
        sim.nodes.stream()
                .filter(SimNode::isRunning)
                .findFirst()
                .ifPresent(node -> new SimReport(sim, node, server.address()).round());
    }

    /** The operator accepts the data of the published master. */
    public void acknowledge() {
        run("unsafe accept-data orders " + sim.cluster().master().address());
    }

    /** Runs {@code heliograph COMMAND}, which settles who the master is. */
    public void run(String command) {
        sim.check(sim.operator.run("heliograph " + command), "refused: " + command);
        promotions.onAccepted();
    }

    // ---- processes and data

    /** Starts a server. Without a source, it starts writable. */
    public void restart(SimServer server) {
        server.restart(true);
        if (server.source() == null) {
            server.setWritable();
        }
    }

    /** Starts a server from a backup: writable, and without a source. It loses nothing if the backup is up to date. */
    public void restore(SimServer server, Backup backup) {
        sim.trace(server + " starts with " + backup.binlog().size() + " transactions");
        Backup before = server.backUp();
        if (!backup.binlog().equals(before.binlog()) || backup.timeline() != before.timeline()) {
            promotions.onDataLost(server);
        }
        server.restore(backup);
        server.setWritable();
    }

    /** Starts a server on a new, empty volume. */
    public void wipe(SimServer server) {
        int id = sim.servers.nextId();
        restore(server, new Backup(List.of(), id, 0, 1, id));
    }

    /** The data of the master of another cluster. */
    public Backup foreignData() {
        int id = sim.servers.nextId();
        List<Transaction> binlog = IntStream.rangeClosed(1, FOREIGN_TRANSACTIONS)
                .mapToObj(number -> new Transaction(sim.servers.nextTransactionId(), id, number, sim.now()))
                .toList();
        return new Backup(binlog, id, 0, 1, id);
    }

    /** The servers of another cluster start at all addresses. */
    public void startOtherCluster(SimServer master) {
        Backup data = foreignData();
        for (SimServer server : sim.servers.all()) {
            restore(server, server == master ? data : data.reinstalled(sim.servers.nextId()));
            if (server != master) {
                server.beginReadOnly();
                repoint(server, master);
            }
        }
    }

    /** Returns the action that brings a server back with its present data and role. */
    public Runnable save(SimServer server) {
        Backup data = server.backUp();
        @Nullable SimServer source = server.source();
        boolean isWritable = server.isWritable();
        return () -> {
            server.restore(data);
            promotions.onRebuilt(server);
            if (source != null) {
                repoint(server, source);
            }
            if (isWritable) {
                server.setWritable();
            }
        };
    }

    // ---- the network

    /** Puts a firewall between a server and all nodes, and returns the action that removes it. */
    public Runnable hide(SimServer server) {
        return sim.network.cut(
                List.of(Network.host(server)),
                sim.nodes.stream().map(Network::host).toList());
    }
}
