package io.heliograph.failover.topology;

import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.RelayLog;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.SemiSync;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Step;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Facts about replicas that several rules need. */
public final class Replicas {

    /** A restarted server with more unknown transactions than this may be a different server. */
    private static final int MAX_UNKNOWN_TRANSACTIONS = 10_000;

    private Replicas() {}

    /**
     * Converts direct reads to a view, with errant transactions.
     *
     * @param outcomes by server; one that has none has not responded in time
     * @param probedMaster the last periodic probe of the master, whose history says what a dead one had; null if there
     *     is none
     */
    public static ClusterView view(
            RegisteredCluster cluster,
            ClusterView.Basis basis,
            ServerNames names,
            Map<HostPort, Outcome<ServerStatus>> outcomes,
            @Nullable ProbeResult probedMaster) {
        List<HostPort> servers = cluster.servers();
        Map<HostPort, ServerStatus> statuses = Outcome.successes(outcomes);
        Map<HostPort, ProbeResult> results = new HashMap<>();
        for (HostPort server : servers) {
            Outcome<ServerStatus> outcome =
                    outcomes.getOrDefault(server, Outcome.failed(Outcome.State.UNREACHABLE, ConditionText.NO_RESPONSE));
            ServerStatus status = outcome.value();
            if (status == null) {
                results.put(server, ProbeResult.failed(outcome));
            } else {
                results.put(server, names.observe(server, status));
            }
        }
        ClusterView view = ClusterView.of(basis, servers, results);
        for (HostPort server : statuses.keySet()) {
            view = hasChangedIdentity(cluster, server, statuses)
                    ? view.withholding(server, ProbeResult.State.OTHER_IDENTITY, "")
                    : view;
        }
        if (probedMaster != null) {
            view = view.map((server, read) ->
                    server.equals(cluster.master().address()) ? read.withHistory(probedMaster.history()) : read);
        }
        return Divergence.withErrantTransactions(cluster, withoutRecipients(cluster, view));
    }

    /**
     * Converts this node's periodic probes to a view, without errant transactions.
     *
     * @param probes the last result of each server that has one
     */
    public static ClusterView view(RegisteredCluster cluster, Map<HostPort, ProbeResult> probes) {
        return withoutRecipients(cluster, ClusterView.of(ClusterView.Basis.OWN_PROBES, cluster.servers(), probes));
    }

    /**
     * Adds to direct reads what only the periodic probes can tell: which replicas hear nothing from their source. One
     * that has received more since, does.
     */
    public static ClusterView withSilence(ClusterView reads, ClusterView probes) {
        return reads.map((server, read) -> {
            ProbeResult probe = probes.get(server);
            return probe.history().isSourceSilent()
                            && read.server().received().equals(probe.server().received())
                    ? read.withHistory(probe.history())
                    : read;
        });
    }

    /**
     * Withholds the responses of the servers that a rebuild may erase at any moment, or has left incomplete, so that no
     * other rule relies on their data or changes them. A replica of the semi-sync set stays visible, and so does a
     * writable server, unless the copy may have made it so.
     */
    public static ClusterView withoutRecipients(RegisteredCluster cluster, ClusterView view) {
        RoleState roles = cluster.roles();
        ClusterView shown = view;
        for (HostPort server : view.servers().keySet()) {
            Rebuild.Phase phase =
                    roles.runningRebuild(server).map(Rebuild::phase).orElse(Rebuild.Phase.COMPLETED);
            boolean isCopying = phase == Rebuild.Phase.COPYING || phase == Rebuild.Phase.RESTARTING;
            boolean isIdle = (phase == Rebuild.Phase.SAVING || roles.of(server).isIncomplete())
                    && !view.actual(server).writable();
            if ((isCopying || isIdle) && isDisregarded(cluster, server)) {
                shown = shown.withholding(
                        server, ProbeResult.State.OUT_OF_SERVICE, RebuildText.outOfService(roles, server));
            }
        }
        return shown;
    }

    /**
     * Whether no switchover or failover waits for this server, or for its transactions: it is out of service, and has
     * left the semi-sync set.
     */
    public static boolean isDisregarded(RegisteredCluster cluster, HostPort server) {
        return cluster.roles().isOutOfService(server)
                && !cluster.roles().of(server).isInSemiSyncSet();
    }

    /**
     * Whether a different server responds at an address, or the same one has lost its data. MariaDB's {@code server_id}
     * cannot tell, because many unrelated masters use the same one.
     *
     * @param statuses must include {@code server}
     */
    public static boolean hasChangedIdentity(
            RegisteredCluster cluster, HostPort server, Map<HostPort, ServerStatus> statuses) {
        ServerStatus now = Objects.requireNonNull(statuses.get(server));
        ServerStatus master = statuses.getOrDefault(cluster.master().address(), ServerStatus.UNKNOWN);
        KnownServer known = known(cluster, server).orElse(null);
        if (known != null && known.runId().equals(now.runId())) {
            return false;
        }
        GtidSet knownGtids = known == null ? GtidSet.NONE : GtidSet.parse(known.position());
        GtidSet unknown = now.executed().subtract(knownGtids).subtract(master.executed());
        return (!knownGtids.isEmpty()
                        && unknown.size() > MAX_UNKNOWN_TRANSACTIONS
                        && 2 * unknown.size() > now.executed().size())
                || isFromOtherCluster(cluster.roles(), now, master)
                || (known != null && known.starts() > 0 && now.starts() > 0 && now.starts() <= known.starts())
                // it lacks more than half of its known transactions; a crash would lose only the last few
                || 2 * knownGtids.subtract(now.executed()).size() > knownGtids.size();
    }

    /**
     * Whether a server's transactions share no origin with those of the master, or with those that the Raft log has
     * accepted. A MariaDB master that was restored from a backup lists no earlier masters.
     */
    public static boolean isFromOtherCluster(RoleState roles, ServerStatus server, ServerStatus master) {
        return server.executed().isUnrelatedTo(master.executed())
                && (master.history().isEmpty()
                        || roles.servers().values().stream()
                                .map(each -> GtidSet.parse(each.identity().acceptedGtids()))
                                .allMatch(accepted -> accepted.isEmpty() || accepted.isUnrelatedTo(server.executed())));
    }

    public static Optional<KnownServer> known(RegisteredCluster cluster, HostPort server) {
        return cluster.monitoring().orElseThrow().known().stream()
                .filter(each -> each.server().equals(server))
                .findFirst();
    }

    /**
     * The {@link Reparent.Baseline#runningReceivers}. One that has ended with an error, or that an aborted failover has
     * stopped, counts.
     */
    public static List<HostPort> runningReceivers(RegisteredCluster cluster, ClusterView view) {
        return view.reachable().stream()
                .filter(server -> {
                    ProbeResult replica = view.get(server);
                    HostPort source = replica.source();
                    return isReceiverStarted(replica)
                            || wasReceivingBeforeFailover(cluster, server, view)
                            || (source != null
                                    && isApplierRunning(replica)
                                    && (replica.server().sources().get(0).hasEndedWithError()
                                            || cluster.roles().of(source).isReplaced()));
                })
                .toList();
    }

    /**
     * The {@link Reparent.Baseline#runningAppliers}. One that has ended with an error, or that a leader is to start,
     * counts.
     */
    public static List<HostPort> runningAppliers(RegisteredCluster cluster, ClusterView view) {
        return cluster.servers().stream()
                .filter(server -> cluster.roles().of(server).startsApplier()
                        || isApplierRunning(view.get(server))
                        || view.get(server).server().hasApplierError())
                .toList();
    }

    /**
     * Whether a server may keep this source through a reparent. A semi-sync replica never does: it must replicate from
     * the master.
     */
    public static boolean mayBeIntermediateMaster(RegisteredCluster cluster, HostPort source, HostPort server) {
        Reparent reparent = cluster.reparentOrNull();
        boolean isOfReparent = reparent != null
                && (source.equals(reparent.from())
                        || reparent.earlierMasters().contains(source)
                        || reparent.semiSync().servers().contains(server));
        ServerState recorded = cluster.roles().of(server);
        return !isOfReparent
                && !(recorded.mustRejoin() && recorded.formerSources().contains(source))
                && !cluster.roles().of(server).isBelowDonor()
                && !cluster.roles().isOutOfService(source)
                && !cluster.roles().of(source).isReplaced()
                && !source.equals(cluster.master().address())
                && cluster.servers().contains(source)
                && !cluster.roles().of(server).isInSemiSyncSet();
    }

    /** Whether a server is reachable and read-only, and has a source. */
    public static boolean isReplica(ProbeResult server) {
        return server.isReachable() && !server.writable() && server.source() != null;
    }

    /**
     * The semi-sync settings that the next master inherits, unless the cluster's policy has them.
     *
     * @param source has the timeout and the ACK count; null if the master did not wait for ACKs
     */
    public static SemiSync semiSync(RegisteredCluster cluster, ClusterView view, @Nullable ServerStatus source) {
        RoleState roles = cluster.roles();
        HostPort master = cluster.master().address();
        Reparent.Baseline last = cluster.reparentOrNull() == null
                ? Reparent.Baseline.NONE
                : cluster.reparentOrNull().baseline();
        if (source == null) {
            boolean isInherited = cluster.isReparenting() || roles.master().mustEnableSemiSync();
            return isInherited && last.isAsynchronous() ? last.semiSync() : SemiSync.NONE;
        }
        return new SemiSync(
                cluster.servers().stream()
                        .filter(server -> server.equals(master)
                                // keep a semi-sync replica that has yet to rejoin: the failover has turned its ACKs off
                                || (roles.of(server).mustRejoin()
                                        && last.semiSync().servers().contains(server))
                                || view.get(server).server().isSemiSyncReplica())
                        .toList(),
                source.requiredAcks(),
                Measure.operatorsTimeoutMillis(source));
    }

    public static boolean isReceiverStarted(ProbeResult replica) {
        return replica.server().sources().stream().anyMatch(ServerStatus.Source::isStarted);
    }

    public static boolean isApplierRunning(ProbeResult replica) {
        return replica.server().sources().stream().anyMatch(ServerStatus.Source::isApplying);
    }

    /** Whether {@code server} is {@code top}, or replicates from it directly or through intermediate masters. */
    public static boolean isDownstreamOf(HostPort server, HostPort top, ClusterView view) {
        Set<HostPort> path = new HashSet<>();
        HostPort current = server;
        while (current != null && !current.equals(top) && path.add(current)) {
            current = view.get(current).source();
        }
        return top.equals(current);
    }

    /**
     * Follows the connected receivers upwards from a server, to the first one that is not connected or not reachable.
     */
    public static HostPort topOf(HostPort server, ClusterView view) {
        HostPort top = server;
        for (int hops = 0; hops < view.servers().size(); hops++) {
            ProbeResult at = view.get(top);
            if (!at.isConnected() || at.source() == null) {
                break;
            }
            top = at.source();
        }
        return top;
    }

    /** Whether a server has applied its whole relay log. */
    public static boolean isDrained(ProbeResult replica) {
        return replica.server().isDrained();
    }

    /** Whether a server has received all transactions of the other one, except its errant ones. */
    public static boolean contains(ProbeResult server, ProbeResult other) {
        return server.server().retrieved().contains(other.server().retrieved().subtract(other.errant()));
    }

    /**
     * Whether a server acts as a master. A failover never stops an applier, so an operator or another tool has done
     * that.
     */
    public static boolean isPromoted(ProbeResult server) {
        return server.isReachable() && server.writable() && !isApplierRunning(server);
    }

    /**
     * Finds a server besides the published master that acts as a master. Heliograph neither demotes it nor promotes
     * another one beside it.
     *
     * @param exempt does not count
     */
    public static Optional<Blocker> rival(RegisteredCluster cluster, ClusterView view, Predicate<HostPort> exempt) {
        return cluster.servers().stream()
                .filter(server -> !server.equals(cluster.master().address()) && !exempt.test(server))
                .filter(server -> isPromoted(view.get(server)))
                .findFirst()
                .map(server -> {
                    ProbeResult rival = view.get(server);
                    boolean isComplete = view.results()
                                    .noneMatch(other -> other.writable() && !other.equals(rival) && isPromoted(other))
                            && view.results().allMatch(other -> contains(rival, other));
                    ProbeResult master = view.get(cluster.master().address());
                    // no failover replaces a working master: the operator must make one of the two read-only
                    Remedy otherwise = master.writable() && !cluster.isDemoting()
                            ? Remedy.NONE
                            : Advice.forceFailover(cluster.alias(), null);
                    return new Blocker(
                            Blocker.Kind.SPLIT_BRAIN,
                            server,
                            ConditionText.rival(server),
                            isComplete ? Advice.forcePublish(cluster.alias(), server) : otherwise);
                });
    }

    /**
     * Whether a semi-sync replica still has every write that it acknowledged; see unverified.
     */
    public static boolean isVerified(RegisteredCluster cluster, HostPort server, ClusterView view) {
        ServerState recorded = cluster.roles().of(server);
        // While the master works, a periodic probe can be older than the record.
        // So rely on what the leader has recorded from locked reads.
        boolean mayBeOutdated = view.basis() == ClusterView.Basis.OWN_PROBES
                && view.get(cluster.master().address()).writable();
        return view.isReachable(server)
                && view.get(server).server().runId().equals(recorded.runId())
                && (mayBeOutdated
                        || relayLogFromMaster(cluster, view.get(server)).continues(recorded.relayLog()))
                && !cluster.roles().of(server).isUnverified();
    }

    /** Empty for a replica that has another source than the master. */
    public static RelayLog relayLogFromMaster(RegisteredCluster cluster, ProbeResult replica) {
        return cluster.master().address().equals(replica.source())
                ? replica.server().relayLog()
                : RelayLog.EMPTY;
    }

    /** Whether a failover that has promoted no server may have stopped this receiver. An abort leaves it stopped. */
    public static boolean wasReceivingBeforeFailover(RegisteredCluster cluster, HostPort server, ClusterView view) {
        Reparent last = cluster.reparentOrNull();
        return last != null
                && last.isFailover()
                && last.baseline().runningReceivers().contains(server)
                && last.timeline().stream().noneMatch(step -> step.type() == Step.Type.PROMOTED)
                && isApplierRunning(view.get(server))
                && !view.get(cluster.master().address()).writable();
    }
}
