package io.heliograph.failover.topology;

import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The known servers of a cluster, and the state of its published master. The known servers are the master,
 * and the servers that replicated from it while it was healthy and still have that data. The Raft log records each of
 * them with its process and its GTID set, so that a new leader can tell a promoted replica from a server that was
 * restarted, restored or replaced.
 *
 * <p>All times are ages in milliseconds: the smaller of two is the more recent event.
 */
public final class KnownServers {

    /** How long a server remains known after it was detached from the master. */
    public static final long GRACE_MILLIS = 60_000;
    /**
     * A master whose replicas still receive new events this long after it became unreachable is partitioned from the
     * nodes, not dead.
     */
    private static final long PARTITION_THRESHOLD_MILLIS = 5_000;

    public final HostPort published;
    /** The known servers, each with its recorded status. */
    public final Map<HostPort, ServerStatus> known;

    public final ClusterView view;
    public final ProbeResult master;
    /** False if the published address responds with a different server, or with one that has lost transactions. */
    public final boolean isSameServer;
    /**
     * Whether the published address leads to another server of the cluster now, as a virtual one does after a failover.
     */
    public final boolean isVirtual;

    public final boolean isWritable;
    public final boolean isDead;
    /** Time since the master was last seen writable. */
    public final long lastWritableMillis;

    public KnownServers(HostPort published, Map<HostPort, ServerStatus> known, ClusterView view) {
        this.published = published;
        this.known = known;
        this.view = view;
        this.master = view.get(published);
        this.lastWritableMillis = master.history().aliveMillis();
        this.isVirtual = known.keySet().stream().anyMatch(this::leadsTo);
        this.isSameServer = !master.isReachable() || isVirtual || hasKeptTransactions(published);
        this.isWritable = master.writable() && isSameServer;
        this.isDead = !isSameServer
                || (master.isDown()
                        && !view.isHeardByReplica(published)
                        && !view.secondAddresses().containsValue(published)
                        // a stalled master still sends its old events
                        && (master.isDownWithStalledDisk()
                                || master.history().sentMillis() >= lastWritableMillis - PARTITION_THRESHOLD_MILLIS));
    }

    /**
     * Whether the published address is a second address of this server. The Raft log identifies a server by its start
     * time, which MySQL and MariaDB give only to the second, so for them the server IDs at both addresses must match
     * too.
     */
    private boolean leadsTo(HostPort server) {
        ServerStatus before = known.getOrDefault(server, ServerStatus.UNKNOWN);
        if (server.equals(published)
                || before.runId().isEmpty()
                || !master.server().isSameRun(before)) {
            return false;
        }
        ProbeResult probe = view.get(server);
        ServerStatus last =
                probe.isReachable() ? probe.server() : probe.history().received();
        return master.server().timeline() > 0
                || published.equals(view.secondAddresses().get(server))
                || master.server().id().equals(last.id());
    }

    /**
     * The known servers, as the Raft log has recorded them. The status of a server is unknown after the operator has
     * accepted its data.
     */
    public static Map<HostPort, ServerStatus> knownFromLog(RegisteredCluster cluster) {
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        Map<HostPort, ServerStatus> known = new HashMap<>();
        known.put(cluster.master().address(), ServerStatus.UNKNOWN);
        monitoring.lastReplicas().forEach(server -> known.put(server, ServerStatus.UNKNOWN));
        for (KnownServer each : monitoring.known()) {
            GtidSet position = GtidSet.parse(each.position());
            GtidSet history = GtidSet.parse(each.gtidHistory());
            known.put(
                    each.server(),
                    ServerStatus.of("", each.runId(), each.starts(), each.timeline(), position, history));
        }
        return known;
    }

    /**
     * Whether the known servers in the Raft log are out of date: one has joined, left, restarted or lost transactions,
     * or a former master's GTIDs are missing.
     */
    public static boolean mustRemember(Map<HostPort, ServerStatus> known, Map<HostPort, ServerStatus> before) {
        return !known.keySet().equals(before.keySet())
                || known.entrySet().stream().anyMatch(each -> {
                    ServerStatus old = Objects.requireNonNull(before.get(each.getKey()));
                    ServerStatus now = each.getValue();
                    return !old.runId().equals(now.runId())
                            || old.starts() > now.starts()
                            || !now.executed().contains(old.position())
                            || lacksGtidsOfFormerMasters(old.executed(), now, known.values());
                });
    }

    /**
     * Whether the log lacks GTIDs that a master has from other known servers. Unless the log has them, a node that
     * starts after the master's death reports them as errant. False for GTID sets that are too long for the log,
     * because no commit would help.
     */
    private static boolean lacksGtidsOfFormerMasters(
            GtidSet logged, ServerStatus server, Collection<ServerStatus> known) {
        return server.isWritable()
                && server.sources().isEmpty()
                && known.stream()
                        .filter(other -> !other.id().equals(server.id()))
                        .anyMatch(other ->
                                !logged.contains(server.allTransactions().of(other.id())))
                && Stream.of(server.position(), server.history())
                        .allMatch(gtids -> gtids.toString().length() <= KnownServer.MAX_GTID_SET_LENGTH);
    }

    /** The entry that records this status in the Raft log. */
    public static KnownServer entryOf(HostPort server, ServerStatus status) {
        return new KnownServer(
                server,
                status.runId(),
                status.starts(),
                status.timeline(),
                status.position().toString(),
                status.history().toString());
    }

    /** Whether neither the nodes nor replicas reach the published master, or another server has its address. */
    public static boolean isMasterDead(HostPort published, Map<HostPort, ServerStatus> known, ClusterView view) {
        return new KnownServers(published, known, view).isDead;
    }

    /**
     * Whether a detached replica is still known, and will be forgotten within a minute even if no server changes.
     */
    public static boolean hasLeavingServer(HostPort published, Map<HostPort, ServerStatus> known, ClusterView view) {
        KnownServers now = new KnownServers(published, known, view);
        return now.isWritable
                && now.anyOther(server ->
                        known.containsKey(server) && !now.isBelowMaster(server) && now.detachedMillis(server) > 0);
    }

    public boolean anyOther(Predicate<HostPort> filter) {
        return !others(filter).isEmpty();
    }

    /** The matching servers, without the published master. */
    public Set<HostPort> others(Predicate<HostPort> filter) {
        return view.servers().keySet().stream()
                .filter(server -> !server.equals(published) && filter.test(server))
                .collect(Collectors.toSet());
    }

    /**
     * Whether a server is known, and either has not restarted since it was recorded, or has a new PostgreSQL timeline
     * that proves a promotion. That timeline must be higher than the master's, which its standbys follow.
     */
    public boolean isRecognized(HostPort server) {
        ServerStatus before = known.get(server);
        ServerStatus now = view.get(server).server();
        int masterTimeline = known.getOrDefault(published, ServerStatus.UNKNOWN).timeline();
        return before != null
                && (before.runId().isEmpty()
                        || before.runId().equals(now.runId())
                        || (now.timeline() > Math.max(before.timeline(), masterTimeline)
                                && hasKeptTransactions(server)));
    }

    /** Whether a server is the published master, or replicates from it directly or through intermediate masters. */
    public boolean isBelowMaster(HostPort server) {
        return view.rootOf(server, published).equals(published);
    }

    ServerHistory history(HostPort server) {
        return view.get(server).history();
    }

    /** Whether a server still has the transactions that were recorded for it. */
    public boolean hasKeptTransactions(HostPort server) {
        ServerStatus before = known.getOrDefault(server, ServerStatus.UNKNOWN);
        ServerStatus now = view.get(server).server();
        ServerHistory history = history(server);
        return before.runId().isEmpty()
                || before.runId().equals(now.runId())
                || (now.continues(before) && now.continues(history.received()) && !history.isReplaced());
    }

    /**
     * Computes the known servers: the master and its direct or indirect replicas. The set changes only while the master
     * is healthy. A detached replica remains known for another minute, because a failover tool may have promoted it; a
     * replica that is down or stopped remains known indefinitely.
     */
    public static Map<HostPort, ServerStatus> nextKnown(
            HostPort published, Map<HostPort, ServerStatus> before, ClusterView view) {
        KnownServers now = new KnownServers(published, before, view);
        Map<HostPort, ServerStatus> next = new HashMap<>();
        if (!now.isWritable && !now.isRepaired()) {
            before.forEach((server, old) -> next.put(
                    server, now.isReplicaAgain(server) ? view.get(server).server() : old));
            return next;
        }
        view.servers().forEach((server, probe) -> {
            boolean isReplica = probe.receiving() && now.isBelowMaster(server);
            ServerStatus old = before.get(server);
            if (server.equals(published) || isReplica) {
                next.put(server, probe.server());
            } else if (old != null && now.detachedMillis(server) <= GRACE_MILLIS) {
                next.put(server, old);
            }
        });
        return next;
    }

    /** Time since a replica became writable, or was repointed outside the cluster; 0 if it is only stopped or down. */
    private long detachedMillis(HostPort server) {
        ProbeResult probe = view.get(server);
        boolean hasForeignSource = probe.receiving() && probe.source() != null && !isBelowMaster(server);
        return probe.isReachable() && (probe.writable() || hasForeignSource)
                ? Math.min(probe.history().changedMillis(), probe.history().repointedMillis())
                : 0;
    }

    /**
     * Whether replicas have replicated for a minute from a master whose data changed, which means that an operator
     * repaired the cluster.
     */
    private boolean isRepaired() {
        GtidSet had = known.getOrDefault(published, ServerStatus.UNKNOWN).position();
        return !isSameServer
                && !master.server().executed().isEmpty()
                && !had.isUnrelatedTo(master.server().executed())
                && anyOther(replica -> view.get(replica).receiving()
                        && published.equals(view.get(replica).source())
                        && history(replica).receivedMillis() < lastWritableMillis - GRACE_MILLIS);
    }

    /** Whether a replica was restarted as a replica, with its data. */
    private boolean isReplicaAgain(HostPort server) {
        ProbeResult probe = view.get(server);
        return !server.equals(published)
                && probe.isReachable()
                && !probe.writable()
                && !isRecognized(server)
                && hasKeptTransactions(server)
                && !probe.server().executed().isEmpty();
    }

    /** The same servers, each with its status from when the master was last healthy. */
    public static Map<HostPort, ServerStatus> remembered(Map<HostPort, ServerStatus> known, ClusterView view) {
        Map<HostPort, ServerStatus> next = new HashMap<>(known);
        next.replaceAll((server, before) -> {
            ServerHistory history = view.get(server).history();
            ServerStatus last =
                    history.aliveMillis() < history.receivedMillis() ? history.written() : history.received();
            // the nodes that have seen the newest status may all have restarted
            return last.runId().equals(before.runId()) && last.executed().contains(before.position()) ? last : before;
        });
        return next;
    }
}
