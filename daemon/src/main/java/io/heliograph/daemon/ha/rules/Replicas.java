package io.heliograph.daemon.ha.rules;

import io.heliograph.command.KnownServer;
import io.heliograph.command.Reparent;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Facts about replicas that several rules need. */
public final class Replicas {

    /** A restarted server with more unknown transactions than this may be a different server. */
    private static final int MAX_UNKNOWN_TRANSACTIONS = 10_000;

    private Replicas() {}

    /**
     * Converts the statuses of one round to the view that the rules use, in the order of the cluster's servers and with errant transactions.
     * Omits servers whose identity has changed, so that no statement runs on them.
     */
    public static Map<HostPort, ProbeResult> view(
            RegisteredCluster cluster, ServerNames names, Map<HostPort, ServerStatus> statuses) {
        Map<HostPort, ProbeResult> view = new LinkedHashMap<>();
        for (HostPort server : cluster.monitoring().orElseThrow().servers()) {
            ServerStatus status = statuses.get(server);
            if (status != null && !hasChangedIdentity(cluster, server, statuses)) {
                view.put(server, names.observe(server, status));
            }
        }
        view.putAll(Candidates.withErrantTransactions(cluster, view));
        return view;
    }

    /**
     * Whether a different server responds at an address, or the same one has lost its data. MariaDB's {@code server_id} cannot tell,
     * because many unrelated masters use the same one.
     *
     * @param statuses must include {@code server}
     */
    public static boolean hasChangedIdentity(
            RegisteredCluster cluster, HostPort server, Map<HostPort, ServerStatus> statuses) {
        ServerStatus now = Objects.requireNonNull(statuses.get(server));
        ServerStatus master = statuses.getOrDefault(cluster.master().address(), ServerStatus.UNKNOWN);
        KnownServer known = known(cluster, server).orElse(null);
        if (known != null && known.run().equals(now.run())) {
            return false;
        }
        GtidSet knownGtids = known == null ? GtidSet.NONE : GtidSet.parse(known.position());
        GtidSet unknown = now.executed().subtract(knownGtids).subtract(master.executed());
        return (!knownGtids.isEmpty()
                        && unknown.size() > MAX_UNKNOWN_TRANSACTIONS
                        && 2 * unknown.size() > now.executed().size())
                || now.executed().isUnrelatedTo(master.executed())
                || now.executed().isUnrelatedTo(knownGtids)
                || (known != null && known.starts() > 0 && now.starts() > 0 && now.starts() <= known.starts())
                // a crash loses the last transactions at most
                || 2 * knownGtids.subtract(now.executed()).size() > knownGtids.size();
    }

    static Optional<KnownServer> known(RegisteredCluster cluster, HostPort server) {
        return cluster.monitoring().orElseThrow().known().stream()
                .filter(each -> each.server().equals(server))
                .findFirst();
    }

    /** Replicas that the operator has stopped, for {@link Reparent.Baseline}. Excludes those that an unfinished reparent has stopped. */
    public static List<HostPort> stopped(RegisteredCluster cluster, Map<HostPort, ProbeResult> view) {
        Reparent last = cluster.isReparenting() ? cluster.reparentOrNull() : null;
        Predicate<HostPort> isStopped = server -> {
            ProbeResult at = view.get(server);
            return at != null && !at.server().sources().isEmpty() && !isReceiverStarted(at) && !isApplierRunning(at);
        };
        return last == null
                ? view.keySet().stream().filter(isStopped).toList()
                : last.baseline().stoppedReplicas().stream()
                        .filter(server -> cluster.isDemoting() || !view.containsKey(server) || isStopped.test(server))
                        .toList();
    }

    /**
     * The semi-sync settings that the next master inherits, unless the cluster's policy has them.
     *
     * @param source has the timeout and the ACK count; null if the master did not wait for ACKs
     */
    public static SemiSync semiSync(
            RegisteredCluster cluster, Map<HostPort, ProbeResult> view, @Nullable ServerStatus source) {
        // a running reparent has turned semi-sync off on the servers that it has not repointed yet
        Reparent.Baseline running = cluster.isReparenting()
                ? Objects.requireNonNull(cluster.reparentOrNull()).baseline()
                : Reparent.Baseline.NONE;
        if (source == null) {
            return running.isAsynchronous() ? running.semiSync() : SemiSync.NONE;
        }
        return new SemiSync(
                cluster.monitoring().orElseThrow().servers().stream()
                        .filter(server -> server.equals(cluster.master().address())
                                || running.semiSync().servers().contains(server)
                                || (view.containsKey(server)
                                        && view.get(server).server().isSemiSyncReplica()))
                        .toList(),
                source.requiredAcks(),
                source.semiSyncTimeoutMillis());
    }

    static boolean isReceiverStarted(ProbeResult replica) {
        return replica.server().sources().stream().anyMatch(ServerStatus.Source::isStarted);
    }

    static boolean isApplierRunning(ProbeResult replica) {
        return replica.server().sources().stream().anyMatch(ServerStatus.Source::isApplying);
    }

    /** Follows the connected receivers upwards from a server, to the first one that is not connected or not reachable. */
    static HostPort topOf(HostPort server, Map<HostPort, ProbeResult> view) {
        HostPort top = server;
        for (int hops = 0; hops < view.size(); hops++) {
            ProbeResult at = view.get(top);
            if (at == null || !at.isConnected() || at.source() == null) {
                break;
            }
            top = at.source();
        }
        return top;
    }

    /** Whether a server has applied its whole relay log. */
    static boolean isDrained(ProbeResult replica) {
        return replica.server().executed().contains(replica.server().retrieved());
    }

    /** Whether a server has received all transactions of the other one, except its errant ones. */
    public static boolean contains(ProbeResult server, ProbeResult other) {
        return server.server().retrieved().contains(other.server().retrieved().subtract(other.errant()));
    }

    /**
     * The transactions that a former MariaDB master has lost in a crash, and then skipped as a replica because they have its own {@code
     * server_id}. Its position does not show the gap.
     */
    static GtidSet skipped(ProbeResult replica, Map<HostPort, ProbeResult> view) {
        ServerStatus status = replica.server();
        boolean hasReplicatedSince = !status.sources().isEmpty()
                && status.originated().isEmpty()
                && !status.everOriginated().isEmpty();
        return !hasReplicatedSince
                ? GtidSet.NONE
                : view.values().stream()
                        .map(other -> status.ownMissingFrom(other.server()))
                        .reduce(GtidSet.NONE, GtidSet::union);
    }

    /** Whether a server acts as a master. A failover never stops an applier, so an operator or another tool has done that. */
    static boolean isPromoted(ProbeResult server) {
        return server.isReachable() && server.writable() && !isApplierRunning(server);
    }

    /**
     * Finds a server besides the published master that acts as a master. Heliograph neither demotes it nor promotes another one beside it.
     *
     * @param exempt does not count
     */
    public static Optional<Blocker> rival(
            RegisteredCluster cluster, Map<HostPort, ProbeResult> view, Predicate<HostPort> exempt) {
        return cluster.monitoring().orElseThrow().servers().stream()
                .filter(server -> !server.equals(cluster.master().address()) && !exempt.test(server))
                .filter(server -> view.containsKey(server) && isPromoted(view.get(server)))
                .findFirst()
                .map(server -> {
                    ProbeResult rival = Objects.requireNonNull(view.get(server));
                    boolean isComplete = view.values().stream()
                                    .noneMatch(other -> other.writable() && !other.equals(rival) && isPromoted(other))
                            && view.values().stream().allMatch(other -> contains(rival, other));
                    ProbeResult master = view.get(cluster.master().address());
                    // no failover replaces a working master: the operator must make one of the two read-only
                    String otherwise =
                            master != null && master.writable() && !cluster.isDemoting() ? "" : force(cluster);
                    return new Blocker(
                            Blocker.Kind.SPLIT_BRAIN,
                            server,
                            server + " is writable, but is not the published master",
                            isComplete ? "heliograph publish " + cluster.alias() + " " + server : otherwise);
                });
    }

    /** The command that promotes the best replica, whatever is lost. */
    static String force(RegisteredCluster cluster) {
        return "heliograph failover " + cluster.alias() + " --force";
    }

    /** Whether a semi-sync replica still has every write that it acknowledged; see {@link AckState#verifiedRuns}. */
    static boolean isVerified(RegisteredCluster cluster, HostPort server, ProbeResult replica) {
        return replica.server().run().equals(cluster.acks().verifiedRuns().get(server));
    }
}
