package io.heliograph.failover.topology;

import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Verdict;
import io.heliograph.command.failover.Verdict.Cause;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides the {@link Verdict} of each MySQL or MariaDB server. Only the promotion of a server with a duplicate id
 * sets a verdict elsewhere.
 *
 * <p>A server is <b>diverged</b> if the Raft log says so, if its donor diverged during its rebuild, or if one of these
 * is true:
 *
 * <ol>
 *   <li>It has an errant transaction. With a live master, that is a transaction which the master lacks, and cannot just
 *       have sent. Without one, it is a transaction that the replica, or its intermediate master, has committed under
 *       its own id.
 *   <li>It has a suspect GTID, which its recorded verdict lists. The cluster lost or rejected that transaction while
 *       the server was away. It counts even if the master has the same GTID, because the GTID may have been reused.
 *   <li>It lacks transactions that have its own id. A replica skips those without an error, which leaves a gap.
 *   <li>It has the id of the master, or had that id when the leader last read it.
 * </ol>
 *
 * <p>Otherwise, a comparison with a live master makes it <b>consistent</b>. Without a live master, it keeps its
 * recorded verdict, which may be <b>unchecked</b>.
 *
 * <p>A result from probes is shown, but never recorded. {@code Verdicts} records the result from locked reads. ADR 11
 * gives the reasons for these rules.
 */
public final class Divergence {

    /** How a server differs from its cluster. The components are the four rules of the class, in their order. */
    public record Difference(GtidSet errant, GtidSet suspect, GtidSet skipped, boolean hasIdOfMaster) {

        static final Difference NONE = new Difference(GtidSet.NONE, GtidSet.NONE, GtidSet.NONE, false);

        /** The errant and the suspect transactions. */
        public GtidSet extra() {
            return errant.union(suspect);
        }

        public boolean isEmpty() {
            return extra().isEmpty() && skipped.isEmpty() && !hasIdOfMaster;
        }
    }

    private final RegisteredCluster cluster;
    private final ClusterView view;
    private final HostPort master;

    /** The status of a live master. Otherwise its last writable status, which can be empty. */
    private final ServerStatus masterStatus;

    private final boolean hasLiveMaster;

    private Divergence(RegisteredCluster cluster, ClusterView view, HostPort master, boolean hasLiveMaster) {
        this.cluster = cluster;
        this.view = view;
        this.master = master;
        this.hasLiveMaster = hasLiveMaster;
        this.masterStatus = hasLiveMaster
                ? view.get(master).server()
                : view.get(master).history().written();
    }

    /**
     * Compares with the published master. It is live if it accepts writes, has kept its data, and replicates from none
     * of the other servers.
     */
    public static Divergence of(RegisteredCluster cluster, ClusterView view) {
        HostPort master = cluster.master().address();
        ProbeResult probe = view.get(master);
        return new Divergence(
                cluster,
                view,
                master,
                probe.writable()
                        && !(view.servers().containsKey(probe.source()) && Replicas.isApplierRunning(probe))
                        && !probe.history().isReplaced());
    }

    /** Compares with the candidate that a reparent is about to publish, which counts as the live master. */
    public static Divergence against(HostPort candidate, RegisteredCluster cluster, ClusterView view) {
        return new Divergence(cluster, view, candidate, true);
    }

    public boolean hasLiveMaster() {
        return hasLiveMaster;
    }

    /** The recorded verdict, updated by what the view shows. */
    public Verdict verdictOf(HostPort server) {
        Verdict recorded = cluster.roles().of(server).verdict();
        Difference difference = differenceOf(server);
        if (difference.isEmpty()) {
            return recorded instanceof Verdict.Unchecked && isComparable(server) ? Verdict.CONSISTENT : recorded;
        }
        GtidSet gtids = difference.extra();
        Cause cause = gtids.isEmpty() ? Cause.SKIPPED_TRANSACTIONS : Cause.ERRANT_TRANSACTIONS;
        if (recorded instanceof Verdict.Diverged diverged) {
            gtids = gtids.union(GtidSet.parse(diverged.gtids()));
            cause = diverged.withGtids(gtids.abridged().toString()).cause();
        }
        return new Verdict.Diverged(
                difference.hasIdOfMaster() ? Cause.DUPLICATE_ID : cause,
                gtids.abridged().toString());
    }

    /** The verdict with which a rebuilt server starts. Its donor was consistent when the copy began. */
    public Verdict verdictOfCopyFrom(HostPort donor) {
        Verdict ofDonor = verdictOf(donor);
        return ofDonor instanceof Verdict.Diverged
                ? new Verdict.Diverged(Cause.DIVERGED_DONOR, ofDonor.gtids())
                : new Verdict.Unchecked(ofDonor.gtids());
    }

    /** Empty for the master, for an unreachable server, and for PostgreSQL. */
    public Difference differenceOf(HostPort server) {
        if (server.equals(master)
                || !view.isReachable(server)
                || cluster.monitoring().orElseThrow().kind() != Monitoring.Kind.MYSQL) {
            return Difference.NONE;
        }
        ServerStatus status = view.get(server).server();

        return new Difference(
                isComparable(server) ? missingOnMaster(server) : committedOnReplicas(server),
                suspectOn(cluster.roles().of(server), status),
                status.id().equals(idOf(master)) ? GtidSet.NONE : skipped(server),
                hasIdOfMaster(server));
    }

    /**
     * The errant and suspect transactions to show for a server. A second writable server gets no verdict, because the
     * operator may publish it. For such a server, these are the transactions that the live master lacks.
     */
    public GtidSet extraOn(HostPort server) {
        GtidSet extra = differenceOf(server).extra();
        return hasLiveMaster && Replicas.isPromoted(view.get(server)) ? extra.union(missingOnMaster(server)) : extra;
    }

    /** Whether the master is live, and the server can get transactions only from its own cluster. */
    public boolean isComparable(HostPort server) {
        ProbeResult probe = view.get(server);
        boolean hasOutsideSource = probe.server().sources().size() > 1
                || (probe.isConnected() && !view.servers().containsKey(probe.source()));
        return hasLiveMaster && probe.isReachable() && !Replicas.isPromoted(probe) && !hasOutsideSource;
    }

    /**
     * Returns a copy of the view with {@link ProbeResult#errant} set. A failover need not keep these transactions. So
     * GTIDs of the master are left out: after their reuse, they can stand for acknowledged writes.
     */
    public static ClusterView withErrantTransactions(RegisteredCluster cluster, ClusterView view) {
        Divergence divergence = of(cluster, view);
        return view.map((server, probe) -> {
            GtidSet extra = divergence.differenceOf(server).extra();
            return extra.isEmpty()
                    ? probe
                    : probe.withErrant(extra.subtract(extra.of(divergence.idOf(divergence.master))));
        });
    }

    // ---- errant transactions

    private GtidSet missingOnMaster(HostPort server) {
        ServerStatus status = view.get(server).server();
        GtidSet missing = status.retrieved().subtract(masterStatus.executed());
        // MariaDB's position shows only the last origin of each domain. Its history has the earlier origins.
        GtidSet inHistory = status.history().subtract(masterStatus.executed());
        for (HostPort origin :
                inHistory.isEmpty() ? Set.<HostPort>of() : view.servers().keySet()) {
            GtidSet ofOrigin = inHistory.of(idOf(origin));
            GtidSet unaccepted = ofOrigin.isEmpty() ? ofOrigin : ofOrigin.subtract(acceptedGtids(origin));
            // an accepted transaction still counts if it is in the position, and too recent to be unlisted
            GtidSet recent = masterStatus.missingFromHistory(missing.intersection(ofOrigin));
            missing = missing.subtract(ofOrigin).union(unaccepted.isEmpty() ? recent : unaccepted);
        }
        if (!masterStatus.isWritable()) {
            // a candidate that has lost its own transactions will reuse their GTIDs, even if the log has accepted them
            return missing.union(masterStatus.ownMissingFrom(status));
        }
        return missing.isEmpty()
                ? missing
                : missing.subtract(possiblyUnlistedByMaster(missing, server)).subtract(inRepairElsewhere(server));
    }

    /** A replica can receive the empty transactions of a repair before the master lists them. */
    private GtidSet inRepairElsewhere(HostPort server) {
        return cluster.roles().all(ServerState::awaitsRepair).stream()
                .filter(other -> !other.equals(server))
                .map(other -> GtidSet.parse(cluster.roles().of(other).verdict().gtids()))
                .reduce(GtidSet.NONE, GtidSet::union);
    }

    /**
     * Those of the given transactions that the master may have sent without listing them. Its status can be older than
     * the replica's, and MySQL lists a commit only after its ACK.
     */
    private GtidSet possiblyUnlistedByMaster(GtidSet transactions, HostPort server) {
        ProbeResult probe = view.get(server);
        GtidSet ofMaster = transactions.of(masterStatus.id());
        boolean isBelowMaster = Replicas.isDownstreamOf(server, master, view);
        if (!probe.isConnected() && !(isBelowMaster && masterStatus.waitingCommits() > 0)) {
            // a receiver can have stopped a moment ago, which may refuse a command, but must not lead to a verdict
            boolean isCertain = view.basis() == ClusterView.Basis.PREFLIGHT
                    || (view.basis() == ClusterView.Basis.LOCKED_READS && !isBelowMaster);
            return isCertain && !masterStatus.hasLogged(ofMaster) ? GtidSet.NONE : ofMaster;
        }
        // an import on the master commits GTIDs of servers outside the cluster
        GtidSet imported = transactions;
        for (HostPort origin : view.servers().keySet()) {
            imported = imported.subtract(imported.of(idOf(origin)));
        }
        ServerStatus status = probe.server();
        boolean listsAllReceived = view.basis() != ClusterView.Basis.MAJORITY
                && status.history().isEmpty()
                && !status.sources().isEmpty()
                && status.replicationBlockers().isEmpty();
        return ofMaster.union(
                listsAllReceived ? imported.intersection(status.sources().get(0).retrieved()) : imported);
    }

    /** The transactions of a replica that it, or an intermediate master above it, has committed as a replica. */
    private GtidSet committedOnReplicas(HostPort server) {
        GtidSet committed = GtidSet.NONE;
        for (HostPort origin : view.servers().keySet()) {
            ServerStatus status = view.get(origin).server();
            if (!status.sources().isEmpty()
                    && !status.id().equals(idOf(master))
                    && Replicas.isDownstreamOf(server, origin, view)) {
                GtidSet own = (hasRecordedId(origin) ? status.everOriginated() : status.originated())
                        .subtract(masterStatus.executed())
                        .subtract(view.get(master).server().executed());
                committed = own.isEmpty() ? committed : committed.union(own.subtract(acceptedGtids(origin)));
            }
        }
        return committed.isEmpty()
                ? committed
                : committed.intersection(view.get(server).server().allTransactions());
    }

    /**
     * The transactions with a server's id that are part of the cluster's history. The master alone cannot tell: it may
     * be dead, and a MariaDB server that was restored from a backup lists no earlier origins.
     */
    public GtidSet acceptedGtids(HostPort origin) {
        GtidSet accepted = GtidSet.parse(cluster.roles().of(origin).identity().acceptedGtids());
        if (!hasRecordedId(origin)) {
            GtidSet witnessed = heldOutsideSubtreeOf(origin).of(idOf(origin));
            accepted = accepted.union(
                    hasLiveMaster ? witnessed.subtract(masterStatus.missingFromHistory(witnessed)) : witnessed);
        }
        GtidSet listed = masterStatus.position().union(masterStatus.history());
        if (!hasLiveMaster) {
            listed = Replicas.known(cluster, master)
                    .map(known -> GtidSet.parse(known.position()).union(GtidSet.parse(known.gtidHistory())))
                    .orElse(GtidSet.NONE)
                    .union(listed);
        }
        boolean listsEverything = hasLiveMaster && masterStatus.history().isEmpty();
        return (listsEverything ? listed : listed.union(accepted))
                .of(idOf(origin))
                .abridged();
    }

    /** What the servers have, or had, that do not replicate from this one. It stands in for a missing record. */
    private GtidSet heldOutsideSubtreeOf(HostPort origin) {
        GtidSet held = GtidSet.NONE;
        for (HostPort other : view.servers().keySet()) {
            if (!Replicas.isDownstreamOf(other, origin, view) || other.equals(master) || origin.equals(master)) {
                held = held.union(view.get(other).server().allTransactions())
                        .union(GtidSet.parse(Replicas.known(cluster, other)
                                .map(KnownServer::position)
                                .orElse("")));
            }
        }
        return held;
    }

    /**
     * The transactions of another server that a MariaDB candidate does not list, and is assumed to have from a backup.
     * Empty for MySQL, which lists every transaction, and unless the log calls both servers consistent.
     */
    public static GtidSet unlistedOn(HostPort candidate, HostPort other, RegisteredCluster cluster, ClusterView view) {
        boolean hasHistory = !view.get(candidate).server().history().isEmpty();
        boolean areConsistent = Stream.of(candidate, other)
                .allMatch(server -> cluster.roles().of(server).verdict() instanceof Verdict.Consistent);
        return hasHistory && areConsistent
                ? against(candidate, cluster, view).acceptedButUnlisted(other)
                : GtidSet.NONE;
    }

    /**
     * The transactions in a server's position that the log has accepted, and that are older than all that the master
     * lists. A MariaDB master that was restored from a backup lists nothing before the backup's position.
     */
    public GtidSet acceptedButUnlisted(HostPort server) {
        return acceptedButUnlisted(view.get(server).server().retrieved());
    }

    /** As {@link #acceptedButUnlisted(HostPort)}, for the given transactions. */
    public GtidSet acceptedButUnlisted(GtidSet transactions) {
        GtidSet unlisted = transactions.subtract(masterStatus.executed());
        GtidSet olderThanHistory = unlisted.subtract(masterStatus.missingFromHistory(unlisted));
        return olderThanHistory.isEmpty()
                ? olderThanHistory
                : olderThanHistory.intersection(view.servers().keySet().stream()
                        .map(this::acceptedGtids)
                        .reduce(GtidSet.NONE, GtidSet::union));
    }

    // ---- suspect GTIDs

    /** Those GTIDs of a server's recorded verdict that it has. */
    public static GtidSet suspectOn(ServerState recorded, ServerStatus status) {
        GtidSet suspect = GtidSet.parse(recorded.verdict().gtids());
        return suspect.isEmpty() ? suspect : status.allTransactions().intersection(suspect);
    }

    /** Adds suspect GTIDs to a verdict. A consistent server becomes unchecked. */
    public static ServerState withSuspect(ServerState server, GtidSet gtids) {
        return server.withSuspectGtids(
                GtidSet.parse(server.verdict().gtids()).union(gtids).abridged().toString());
    }

    /** Makes errant transactions suspect on each server that cannot be read now. Needs a live master. */
    public RoleState withSuspectOnUnreachable(RoleState state, GtidSet errant) {
        GtidSet suspect = errant.subtract(masterStatus.executed());
        RoleState next = state;
        for (HostPort server : view.servers().keySet()) {
            next = suspect.isEmpty() || view.isReachable(server)
                    ? next
                    : next.with(server, its -> withSuspect(its, suspect));
        }
        return next;
    }

    // ---- skipped transactions

    private GtidSet skipped(HostPort server) {
        ProbeResult probe = view.get(server);
        ServerStatus status = probe.server();
        if (Replicas.isPromoted(probe)
                || status.waitingCommits() > 0
                || status.executed().isEmpty()) {
            return GtidSet.NONE;
        }
        return status.ownMissingFrom(masterStatus).union(status.history().isEmpty() ? gaps(probe) : GtidSet.NONE);
    }

    /**
     * MySQL skips by {@code server_id}, which a GTID does not show, so that only a gap reveals it. A replica applies
     * its source's transactions in order. Once it is beyond the master's position in the Raft log, it must have all of
     * that position. The master's own transactions do not count, because a parallel applier can reorder the newest
     * ones.
     */
    private GtidSet gaps(ProbeResult replica) {
        ServerStatus status = replica.server();
        if (!master.equals(replica.source())
                || status.sources().size() != 1
                || !status.replicationBlockers().isEmpty()) {
            return GtidSet.NONE;
        }
        String masterId = status.sources().get(0).id();
        GtidSet recorded = GtidSet.parse(
                Replicas.known(cluster, master).map(KnownServer::position).orElse(""));
        // the master can have lost part of that position in a crash, before its promotion
        GtidSet missing = recorded.subtract(status.retrieved()).intersection(masterStatus.executed());
        return missing.isEmpty() || recorded.contains(status.executed().of(masterId))
                ? GtidSet.NONE
                : missing.subtract(missing.of(masterId));
    }

    // ---- ids

    private boolean hasIdOfMaster(HostPort server) {
        ServerStatus status = view.get(server).server();
        String masterId = idOf(master);
        if (masterId.isEmpty() && master.equals(view.get(server).source())) {
            // a restored group has never seen a dead master, but its replicas remember its id
            masterId = status.sources().stream()
                    .map(ServerStatus.Source::id)
                    .findFirst()
                    .orElse("");
        }
        // a server without a source may be new and empty, or be the master itself at another address
        boolean isOtherServer = !status.sources().isEmpty()
                || (hasLiveMaster && !status.executed().isEmpty() && !status.isSameRun(masterStatus));
        return isOtherServer
                && !masterId.isEmpty()
                && (masterId.equals(status.id())
                        || masterId.equals(cluster.roles().of(server).identity().id()));
    }

    /** The id that a server has, or last had; empty if it is unknown. */
    public String idOf(HostPort server) {
        ProbeResult probe = view.get(server);
        String recorded = cluster.roles().of(server).identity().id();
        return probe.isReachable()
                ? probe.server().id()
                : recorded.isEmpty() ? probe.history().written().id() : recorded;
    }

    /** Whether the log has the {@link #acceptedGtids} for the id that a server has now. */
    public boolean hasRecordedId(HostPort server) {
        return cluster.roles().of(server).identity().id().equals(idOf(server));
    }

    /**
     * The errant transactions of a server that {@link ServerStatus#certainPartOf certainly exist}, for display; null if
     * they cannot be determined, and for the master.
     */
    public static @Nullable GtidSet knownErrant(HostPort server, RegisteredCluster cluster, ClusterView view) {
        ProbeResult probe = view.get(server);
        if (server.equals(cluster.master().address())
                || !probe.isReachable()
                || cluster.monitoring().orElseThrow().kind() != Monitoring.Kind.MYSQL) {
            return null;
        }
        Divergence divergence = of(cluster, view);
        // during a reparent, the new master's last probe can predate the old master's last transactions
        boolean isKnown = probe.source() != null || (divergence.hasLiveMaster() && !cluster.isReparenting());
        return isKnown ? probe.server().certainPartOf(divergence.extraOn(server)) : null;
    }
}
