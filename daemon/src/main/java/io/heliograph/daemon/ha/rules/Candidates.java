package io.heliograph.daemon.ha.rules;

import io.heliograph.command.KnownServer;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Placement;
import io.heliograph.command.Reparent;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.Blocker.Kind;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The replicas of a cluster, each with the blockers that prevent its promotion. The API, switchovers and failovers all
 * use this one evaluation.
 *
 * @param all one for each monitored server other than the master
 * @param misconfigured servers whose settings would make an automatic failover slow or unsafe
 */
public record Candidates(List<Candidate> all, List<Candidate> misconfigured) {

    /** With more replication lag, a switchover would block writes for too long. */
    static final int MAX_LAG_SECONDS = 10;
    /** With more replication lag, the cluster has the condition {@link Condition#REPLICA_LAGGING}. */
    private static final int LAG_WARNING_SECONDS = 60;

    private static final ProbeResult NOT_PROBED = ProbeResult.without(ProbeResult.State.NOT_PROBED, "");

    /**
     * A replica, evaluated for promotion.
     *
     * @param blockers why it cannot be promoted; empty if it can. Each message continues a sentence whose subject is the server
     * @param condition its fault as a replica; {@link Condition#NONE} if it is healthy, or its state is intentional
     */
    public record Candidate(HostPort server, List<Blocker> blockers, Condition condition) {

        /** The message of the first blocker; empty if there is none. */
        public String blocker() {
            return blockers.isEmpty() ? "" : blockers.get(0).message();
        }

        /** Whether it has blockers, and the operator may ignore all of them. */
        public boolean isIgnorable() {
            return !isEligible()
                    && blockers.stream().allMatch(each -> each.kind().isIgnorable());
        }

        public boolean isEligible() {
            return blockers.isEmpty();
        }

        /** The server's address, followed by {@link #blocker}. */
        public String message() {
            return server + " " + blocker();
        }
    }

    /**
     * @param cluster must be monitored
     * @param view probe results by server; a missing master counts as unreachable, a missing replica as not probed
     * @param millis the wall clock, for maintenance
     */
    public static Candidates of(RegisteredCluster cluster, Map<HostPort, ProbeResult> view, long millis) {
        HostPort master = cluster.master().address();
        List<HostPort> servers = cluster.monitoring().orElseThrow().servers();
        return new Candidates(
                servers.stream()
                        .filter(server -> !server.equals(master))
                        .filter(server ->
                                !view.containsKey(server) || !view.get(server).isAlias())
                        .map(server -> evaluate(cluster, server, view, millis))
                        .toList(),
                servers.stream()
                        .filter(server -> cluster.policy().isAutomatic() && !cluster.isReparenting())
                        // the master's settings matter only if semi-sync must prove zero loss
                        .filter(server -> cluster.policy().maxDataLossMillis() == 0 || !server.equals(master))
                        .flatMap(server -> view.getOrDefault(server, NOT_PROBED).server().failoverWarnings().stream()
                                .map(text ->
                                        fault(server, Kind.REPLICATION_SETTINGS, text, Condition.FAILOVER_UNAVAILABLE)))
                        .toList());
    }

    /** Whether {@code --same-dc-only} keeps an automatic failover from promoting this server. */
    static boolean isInOtherDataCentre(RegisteredCluster cluster, HostPort server) {
        Placement placement = cluster.monitoring().orElseThrow().placement();
        return placement.isSameDcOnly()
                && !placement.isSameDataCentre(cluster.master().address(), server);
    }

    /** The replicas without a blocker. */
    public List<HostPort> eligible() {
        return all.stream().filter(Candidate::isEligible).map(Candidate::server).toList();
    }

    public Optional<Candidate> get(HostPort server) {
        return all.stream().filter(each -> each.server().equals(server)).findFirst();
    }

    /** The first server that has a condition. */
    public Optional<Candidate> faulty() {
        return Stream.concat(all.stream(), misconfigured.stream())
                .filter(each -> each.condition() != Condition.NONE)
                .findFirst();
    }

    private static Candidate evaluate(
            RegisteredCluster cluster, HostPort server, Map<HostPort, ProbeResult> view, long millis) {
        ProbeResult probe = view.getOrDefault(server, NOT_PROBED);
        Candidate fault = fault(cluster, server, probe, view);
        if (cluster.policy().noPromote().contains(server)) {
            return fault(
                    server,
                    Kind.NO_PROMOTE,
                    "is excluded from promotion (heliograph cluster configure --no-promote)",
                    fault.condition());
        }
        if (cluster.isInMaintenance(server, millis)) {
            String maintenance =
                    "is in maintenance " + Blocker.until(cluster.restrictions().pausedUntil(server));
            Stream<Blocker> first = Stream.of(new Blocker(Kind.MAINTENANCE, maintenance));
            return new Candidate(
                    server, Stream.concat(first, fault.blockers().stream()).toList(), Condition.NONE);
        }
        return fault;
    }

    private static Candidate fault(
            RegisteredCluster cluster, HostPort server, ProbeResult probe, Map<HostPort, ProbeResult> view) {
        HostPort master = cluster.master().address();
        ProbeResult masterProbe = view.getOrDefault(master, ProbeResult.without(ProbeResult.State.UNREACHABLE, ""));
        ServerStatus status = probe.server();
        if (!probe.isReachable()) {
            return switch (probe.state()) {
                case UNREACHABLE -> fault(
                        server, Kind.PROBE_FAILED, "does not respond: " + probe.note(), Condition.DEAD_REPLICA);
                case FAILED -> fault(
                        server,
                        Kind.PROBE_FAILED,
                        "responds with an error: " + probe.note(),
                        Condition.REPLICA_PROBE_FAILED);
                default -> fault(server, Kind.PROBE_FAILED, "has not been probed yet", Condition.NONE);
            };
        }
        Optional<HostPort> duplicate = view.entrySet().stream()
                .filter(other -> cluster.monitoring().orElseThrow().kind() == Monitoring.Kind.MYSQL
                        && !status.id().isEmpty()
                        && status.id().equals(other.getValue().server().id())
                        && !other.getKey().equals(server))
                .map(Map.Entry::getKey)
                .findFirst();
        if (duplicate.isPresent()) {
            return fault(
                    server,
                    Kind.DUPLICATE_SERVER_ID,
                    "has the same server_id or server_uuid as " + duplicate.get()
                            + ", which makes replication skip writes",
                    Condition.REPLICA_PROBE_FAILED);
        }
        if (status.executed().isUnrelatedTo(masterProbe.server().executed())) {
            return fault(server, Kind.UNRELATED_DATA, "has the data of another cluster", Condition.ERRANT_TRANSACTIONS);
        }
        boolean isSourceUnknown = ProbeResult.UNKNOWN.equals(probe.source()); // PostgreSQL without a connection
        Reparent last = cluster.isReparenting() && !masterProbe.isReachable() ? cluster.reparentOrNull() : null;
        // until a replica is repointed to the new master, the previous master and its replicas have the data
        boolean isOfPreviousMaster =
                last != null && (last.from().equals(server) || last.from().equals(probe.source()));
        boolean hasMonitoredSource = probe.receiving() && probe.source() != null && view.containsKey(probe.source());
        boolean isInChain = masterProbe.isReachable()
                ? hasMonitoredSource && isDownstreamOf(server, master, view)
                : isOrphan(cluster, server, view) || isBelowDonor(cluster, probe, view);
        if (!master.equals(probe.source())
                && !isOfPreviousMaster
                && !isInChain
                && !(isSourceUnknown && !masterProbe.isReachable())) {
            return fault(
                    server,
                    Kind.WRONG_SOURCE,
                    "does not replicate from " + master
                            + (probe.source() == null || isSourceUnknown ? "" : ", but from " + probe.source()),
                    hasMonitoredSource || (probe.writable() && probe.source() == null)
                            ? Condition.NONE
                            : Condition.REPLICATION_STOPPED);
        }
        // with a dead master, a stopped replica can still apply its relay log
        boolean hasStopped = !status.sources().isEmpty() && !status.isReplicating();
        if ((masterProbe.isReachable() && hasStopped) || (masterProbe.writable() && !probe.receiving())) {
            return fault(
                    server,
                    Kind.REPLICATION_STOPPED,
                    "does not replicate" + (probe.note().isEmpty() ? ": replication has stopped" : ": " + probe.note()),
                    Condition.REPLICATION_STOPPED);
        }
        if (!status.isPromotable()) {
            return fault(
                    server,
                    Kind.REPLICATION_SETTINGS,
                    String.join(
                            "; it ",
                            status.replicationBlockers().isEmpty()
                                    ? status.promotionBlockers()
                                    : status.replicationBlockers()),
                    Condition.NONE);
        }
        if (!probe.errant().isEmpty()) {
            return fault(
                    server,
                    Kind.ERRANT_TRANSACTIONS,
                    "has errant transactions: " + probe.errant()
                            + "; if they do not matter, commit empty transactions with these GTIDs on the master",
                    Condition.ERRANT_TRANSACTIONS);
        }
        GtidSet skipped = Replicas.skipped(probe, view);
        if (!skipped.isEmpty()) {
            return fault(
                    server,
                    Kind.ERRANT_TRANSACTIONS,
                    "has skipped " + skipped.size() + " of its own transactions, which a crash had removed: " + skipped,
                    Condition.ERRANT_TRANSACTIONS);
        }
        if (masterProbe.writable() && status.lagSeconds() > MAX_LAG_SECONDS) {
            // an old master that was reattached by hand
            String cause = status.fencingAcks() > 0
                    ? "; as a semi-sync master, its applier waits for ACKs (on that server, run set global "
                            + status.semiSyncVariable(true, "enabled") + " = 0)"
                    : "";
            return fault(
                    server,
                    Kind.REPLICA_LAGGING,
                    "is " + status.lagSeconds() + " s behind" + cause,
                    status.lagSeconds() > LAG_WARNING_SECONDS ? Condition.REPLICA_LAGGING : Condition.NONE);
        }
        GtidSet suspected = uniqueTo(status.everOriginated(), server, view);
        return masterProbe.writable() && !suspected.isEmpty()
                ? fault(
                        server,
                        Kind.SUSPECTED_ERRANT_TRANSACTIONS,
                        "may have errant transactions, which no other server has: " + suspected
                                + " (or it was the master before the others were rebuilt)",
                        Condition.NONE)
                : new Candidate(server, List.of(), Condition.NONE);
    }

    /** Whether {@code server} is {@code top}, or replicates from it directly or through intermediate masters. */
    private static boolean isDownstreamOf(HostPort server, HostPort top, Map<HostPort, ProbeResult> view) {
        Set<HostPort> path = new HashSet<>();
        HostPort current = server;
        while (current != null && !current.equals(top) && path.add(current)) {
            ProbeResult probe = view.get(current);
            current = probe == null ? null : probe.source();
        }
        return top.equals(current);
    }

    /** Whether the server's source is an intermediate master that is unreachable, like the master. */
    private static boolean isOrphan(RegisteredCluster cluster, HostPort server, Map<HostPort, ProbeResult> view) {
        List<HostPort> eligible = cluster.monitoring().orElseThrow().eligible();
        HostPort source = Objects.requireNonNull(view.get(server)).source();
        return source != null
                && eligible.contains(server)
                && eligible.contains(source)
                && !view.getOrDefault(source, NOT_PROBED).isReachable();
    }

    /** Whether a replica's source is a replica of the master that can pass its transactions on, but must not be promoted. */
    private static boolean isBelowDonor(
            RegisteredCluster cluster, ProbeResult replica, Map<HostPort, ProbeResult> view) {
        HostPort source = replica.source();
        return source != null
                && cluster.master()
                        .address()
                        .equals(view.getOrDefault(source, NOT_PROBED).source())
                && (cluster.policy().noPromote().contains(source) || isInOtherDataCentre(cluster, source));
    }

    private static Candidate fault(HostPort server, Kind kind, String message, Condition condition) {
        return new Candidate(server, List.of(new Blocker(kind.about(message), message)), condition);
    }

    /** The subset of {@code originated} that no server has, apart from {@code server} and its downstream replicas. */
    private static GtidSet uniqueTo(GtidSet originated, HostPort server, Map<HostPort, ProbeResult> view) {
        GtidSet rest = originated;
        for (Map.Entry<HostPort, ProbeResult> other : view.entrySet()) {
            rest = isDownstreamOf(other.getKey(), server, view) || rest.isEmpty()
                    ? rest
                    : rest.subtract(other.getValue().server().retrieved());
        }
        return rest;
    }

    /**
     * Returns a copy of the view with {@link ProbeResult#errant} set for each MySQL or MariaDB replica: the
     * transactions that originated on it, or on its sources, and that no other server has.
     */
    public static Map<HostPort, ProbeResult> withErrantTransactions(
            RegisteredCluster cluster, Map<HostPort, ProbeResult> view) {
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        Map<HostPort, ProbeResult> direct = new HashMap<>(view);
        direct.replaceAll((server, probe) -> {
            if (probe.server().sources().isEmpty() || monitoring.kind() != Monitoring.Kind.MYSQL) {
                return probe;
            }
            GtidSet errant = uniqueTo(probe.server().originated(), server, view);
            for (KnownServer known : monitoring.known()) {
                // use the GTID sets in the Raft log too, because a server may be down
                errant = known.server().equals(server) || errant.isEmpty()
                        ? errant
                        : errant.subtract(GtidSet.parse(known.position()));
            }
            return probe.with(errant);
        });
        Map<HostPort, ProbeResult> inherited = new HashMap<>(direct);
        inherited.replaceAll((server, probe) -> probe.with(withInheritedErrant(server, probe, direct)));
        return inherited;
    }

    /** A replica inherits the errant transactions that it has received from its intermediate masters. */
    private static GtidSet withInheritedErrant(HostPort server, ProbeResult probe, Map<HostPort, ProbeResult> direct) {
        GtidSet errant = probe.errant();
        Set<HostPort> path = new HashSet<>(Set.of(server));
        HostPort source = probe.source();
        while (source != null && direct.containsKey(source) && path.add(source)) {
            ProbeResult upstream = direct.get(source);
            GtidSet missing = upstream.errant().subtract(probe.server().retrieved());
            errant = errant.union(upstream.errant().subtract(missing));
            source = upstream.source();
        }
        return errant;
    }
}
