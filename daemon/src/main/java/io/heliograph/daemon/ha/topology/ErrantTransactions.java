package io.heliograph.daemon.ha.topology;

import io.heliograph.command.KnownServer;
import io.heliograph.command.Monitoring;
import io.heliograph.command.RoleState;
import io.heliograph.daemon.db.Flavor;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds the transactions by which a MySQL or MariaDB replica differs from the rest of its cluster. */
public final class ErrantTransactions {

    private ErrantTransactions() {}

    /**
     * Returns a copy of the view with {@link ProbeResult#errant} set for each replica: the transactions that originated
     * on it, or on its sources, and that no other server has.
     */
    public static ClusterView mark(RegisteredCluster cluster, ClusterView view) {
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        HostPort master = cluster.master().address();
        ClusterView direct = view.map((server, probe) -> {
            if (probe.server().sources().isEmpty() || monitoring.kind() != Monitoring.Kind.MYSQL) {
                return probe;
            }
            GtidSet errant = uniqueTo(probe.server().originated(), server, view);
            if (!errant.isEmpty() && !server.equals(master)) {
                // the master may be down: use its last known GTID set
                errant = errant.subtract(view.get(master).history().written().executed());
            }
            for (KnownServer known : monitoring.known()) {
                // use the GTID sets in the Raft log too, because a server may be down. Only the master's history
                // counts: that of a replaced one can list transactions that the cluster has lost
                errant = errant.isEmpty() || Replicas.isDownstreamOf(known.server(), server, view)
                        ? errant
                        : errant.subtract(GtidSet.parse(known.position()))
                                .subtract(GtidSet.parse(known.server().equals(master) ? known.gtidHistory() : ""));
            }
            return probe.withErrant(errant);
        });
        return direct.map((server, probe) -> probe.withErrant(withInherited(server, master, direct)));
    }

    /**
     * The transactions of a read-only server that the master lacks, wherever they originated: an old master's, for
     * example. Unlike {@link ProbeResult#errant}, this needs a writable master, and is empty without one.
     * {@link RoleState.Flag#ERRANT} keeps the result beyond its death.
     */
    public static GtidSet missingOnMaster(RegisteredCluster cluster, HostPort server, ClusterView view) {
        ProbeResult probe = view.get(server);
        ServerStatus status = probe.server();
        ServerStatus master = view.get(cluster.master().address()).server();
        boolean hasOutsideSource = status.sources().size() > 1
                || (probe.source() != null && !view.servers().containsKey(probe.source()));
        if (cluster.monitoring().orElseThrow().kind() != Monitoring.Kind.MYSQL
                || !master.isWritable()
                || !master.sources().isEmpty()
                || probe.writable()
                || hasOutsideSource
                || (probe.isConnected() && !Flavor.ofId(master.id()).servesDivergedReplicas())) {
            return GtidSet.NONE;
        }
        GtidSet missing = status.errantComparedTo(master);
        if (missing.isEmpty() || !probe.isConnected()) {
            return missing;
        }
        // The master's probe may be older, and an import commits foreign GTIDs. So a GTID counts only if
        // it is not in the relay log, or originated in the cluster. Majority views lack the relay log.
        boolean isRelayLogKnown = view.basis() != ClusterView.Basis.MAJORITY
                && !status.sources().isEmpty()
                && status.replicationBlockers().isEmpty();
        GtidSet notReceived =
                isRelayLogKnown ? missing.subtract(status.sources().get(0).retrieved()) : GtidSet.NONE;
        return view.results()
                .map(other ->
                        other.isReachable() ? other.server() : other.history().written())
                .map(other -> missing.of(other.id()))
                .reduce(notReceived, GtidSet::union);
    }

    /** A replica inherits the errant transactions that it has received from its intermediate masters. */
    private static GtidSet withInherited(HostPort server, HostPort master, ClusterView direct) {
        ProbeResult probe = direct.get(server);
        GtidSet errant = probe.errant();
        Set<HostPort> path = new HashSet<>(Set.of(server));
        HostPort source = probe.source();
        while (source != null && !source.equals(master) && path.add(source)) {
            ProbeResult upstream = direct.get(source);
            GtidSet missing = upstream.errant().subtract(probe.server().retrieved());
            errant = errant.union(upstream.errant().subtract(missing));
            source = upstream.source();
        }
        return errant;
    }

    /**
     * As {@link ProbeResult#errant}, including the MariaDB transactions that later ones of the master have superseded
     * in the position. Transactions that are also on an independent replica count as a former master's, unless the
     * master's history rules that out.
     */
    public static GtidSet suspected(HostPort server, RegisteredCluster cluster, ClusterView view) {
        if (cluster.monitoring().orElseThrow().kind() != Monitoring.Kind.MYSQL) {
            return GtidSet.NONE; // a PostgreSQL standby writes no WAL of its own, but has the id of its primary
        }
        GtidSet suspected = GtidSet.NONE;
        for (HostPort origin : withOrigins(server, cluster, view)) {
            GtidSet own = view.actual(origin).server().everOriginated();
            for (HostPort other : view.servers().keySet()) {
                own = own.isEmpty() || withOrigins(other, cluster, view).contains(origin)
                        ? own
                        : own.subtract(view.get(other).server().retrieved());
            }
            suspected = suspected.union(own);
        }
        ServerStatus master = view.get(cluster.master().address()).server();
        if (master.isWritable() && master.sources().isEmpty()) {
            for (HostPort origin : view.reachable()) {
                suspected = suspected.union(
                        master.missingFromHistory(view.get(origin).server().everOriginated()));
            }
        }
        return suspected.isEmpty()
                ? suspected
                : suspected.intersection(view.get(server).server().retrieved());
    }

    /**
     * A replica, and the other replicas that it may have its transactions from: its sources, and the donors of their
     * last rebuilds.
     */
    private static Set<HostPort> withOrigins(HostPort server, RegisteredCluster cluster, ClusterView view) {
        Set<HostPort> found = new HashSet<>();
        Deque<HostPort> next = new ArrayDeque<>(List.of(server));
        while (!next.isEmpty()) {
            HostPort at = next.remove();
            if (!at.equals(cluster.master().address()) && found.add(at)) {
                Optional.ofNullable(view.get(at).source()).ifPresent(next::add);
                Optional.ofNullable(cluster.roles().of(at).rebuild())
                        .ifPresent(rebuild -> next.add(rebuild.plan().donor()));
            }
        }
        return found;
    }

    /** The subset of {@code originated} that no server has, apart from {@code server} and its downstream replicas. */
    private static GtidSet uniqueTo(GtidSet originated, HostPort server, ClusterView view) {
        GtidSet rest = originated;
        for (HostPort other : view.servers().keySet()) {
            rest = rest.isEmpty() || Replicas.isDownstreamOf(other, server, view)
                    ? rest
                    : rest.subtract(view.get(other).server().retrieved());
        }
        return rest;
    }

    /**
     * The transactions that a former master has lost, in a crash or a restore, and then skipped as a replica because
     * they have its {@code server_id}.
     */
    public static GtidSet skipped(RegisteredCluster cluster, ProbeResult replica, ClusterView view) {
        return replica.server().history().isEmpty()
                ? gaps(cluster, replica)
                : ownMissing(cluster.roles(), replica.server(), view);
    }

    /**
     * For MySQL. A replica applies its source's transactions in order. Once it is beyond the master's position in the
     * Raft log, it must have all of that position. The master's own transactions do not count, because a parallel
     * applier can reorder the newest ones.
     */
    private static GtidSet gaps(RegisteredCluster cluster, ProbeResult replica) {
        ServerStatus status = replica.server();
        HostPort master = cluster.master().address();
        if (!master.equals(replica.source())
                || status.sources().size() != 1
                || !status.replicationBlockers().isEmpty()) {
            return GtidSet.NONE;
        }
        String masterId = status.sources().get(0).id();
        GtidSet recorded = GtidSet.parse(
                Replicas.known(cluster, master).map(KnownServer::position).orElse(""));
        GtidSet missing = recorded.subtract(status.executed());
        return missing.isEmpty() || recorded.contains(status.executed().of(masterId))
                ? GtidSet.NONE
                : missing.subtract(missing.of(masterId));
    }

    /** For MariaDB, whose position does not show a gap. */
    private static GtidSet ownMissing(RoleState roles, ServerStatus status, ClusterView view) {
        boolean hasReplicatedSince = !status.sources().isEmpty()
                && status.originated().isEmpty()
                && !status.everOriginated().isEmpty();
        return !hasReplicatedSince
                ? GtidSet.NONE
                : view.reachable().stream()
                        .map(other -> status.ownMissingFrom(view.get(other).server())
                                .subtract(GtidSet.parse(roles.of(other).ambiguousGtids())))
                        .reduce(GtidSet.NONE, GtidSet::union);
    }

    /** Those of a server's {@link RoleState.Server#ambiguousGtids} that it has. */
    public static GtidSet ambiguousOn(RoleState roles, HostPort server, ServerStatus status) {
        GtidSet erased = GtidSet.parse(roles.of(server).ambiguousGtids());
        return erased.isEmpty() ? erased : erased.intersection(status.allTransactions());
    }
}
