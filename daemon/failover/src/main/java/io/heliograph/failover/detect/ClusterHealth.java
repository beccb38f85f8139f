package io.heliograph.failover.detect;

import io.heliograph.command.failover.RoleState;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.detect.PromotionDetector.Detection;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Diagnoses a cluster whose published master stays: the one {@link Condition} that matters most for the master and its
 * rivals.
 */
public final class ClusterHealth {

    private final KnownServers servers;
    private final HostPort published;
    private final ClusterView view;
    private final ProbeResult master;
    private final Function<HostPort, @Nullable Detection> rejection;
    private final RoleState roles;

    /** @param rejection why a server could not be the new master even if a hook reported it; null if it could */
    public ClusterHealth(KnownServers servers, RoleState roles, Function<HostPort, @Nullable Detection> rejection) {
        this.servers = servers;
        this.published = servers.published;
        this.view = servers.view;
        this.master = servers.master;
        this.rejection = rejection;
        this.roles = roles;
    }

    /** Returns a detection without a new master. */
    Detection diagnose() {
        if (!servers.isSameServer) {
            return new Detection(
                    null,
                    Condition.DATA_CHANGED,
                    hasOtherId() ? ConditionText.OTHER_SERVER : ConditionText.LOST_TRANSACTIONS);
        }
        Set<HostPort> writable = servers.others(server -> view.get(server).writable());
        List<HostPort> rivals = writable.stream()
                .filter(server -> !servers.isBelowMaster(server))
                // those that have the data first
                .sorted(Comparator.comparing((HostPort server) -> rejection.apply(server) != null)
                        .thenComparing(HostPort::toString))
                .toList();
        return servers.isWritable
                ? conditionWithWritableMaster(writable, rivals)
                : conditionWithoutWritableMaster(rivals);
    }

    /**
     * @param writable the other writable servers
     * @param rivals those of them that do not replicate from the master
     */
    private Detection conditionWithWritableMaster(Set<HostPort> writable, List<HostPort> rivals) {
        ServerStatus status = master.server();
        if (status.blockedWrites() != null) {
            return about(Condition.WRITES_BLOCKED, published, ServerClauses.writesBlocked(status.blockedWrites()));
        }
        Optional<Detection> second = Stream.concat(rivals.stream(), writable.stream())
                .flatMap(server -> ofOtherWritable(server, published, roles, view).stream())
                .min(Comparator.comparing(detection -> detection.condition() != Condition.ERRANT_TRANSACTIONS));
        if (second.isPresent()) {
            return second.get();
        }
        return Detection.keep(view.hasRunningReplica(published) ? Condition.NONE : Condition.REPLICATION_STOPPED);
    }

    /** The condition of a server that accepts writes although it is not the published master; empty for any other. */
    public static Optional<Detection> ofOtherWritable(
            HostPort server, HostPort published, RoleState roles, ClusterView view) {
        ProbeResult probe = view.get(server);
        boolean isAwaitingMaster = !view.isReachable(published)
                && probe.server().isReplicating()
                && Replicas.isDownstreamOf(server, published, view);
        if (server.equals(published) || !probe.writable()) {
            return Optional.empty();
        } else if (view.rootOf(server, published).equals(published) || isAwaitingMaster) {
            return Optional.of(about(Condition.WRITABLE_REPLICA, server, ServerClauses.WRITABLE_REPLICA));
        }
        return Optional.of(
                Replicas.isFromOtherCluster(
                                roles, probe.server(), view.get(published).server())
                        ? about(Condition.ERRANT_TRANSACTIONS, server, ServerClauses.WRITABLE_WITH_UNRELATED_DATA)
                        : about(Condition.SPLIT_BRAIN, server, ServerClauses.splitBrain(published)));
    }

    private Detection conditionWithoutWritableMaster(List<HostPort> rivals) {
        if (!view.servers().containsKey(published) && !view.secondAddresses().containsKey(published)) {
            return about(Condition.MASTER_UNMONITORED, published, ServerClauses.PUBLISHED_BUT_UNMONITORED);
        }
        if (!servers.isDead && !master.isReachable()) {
            return new Detection(
                    null,
                    master.isDown() ? Condition.UNREACHABLE_MASTER : Condition.PROBE_FAILED,
                    master.note().isEmpty() ? "" : published + ": " + master.note());
        }
        if (!rivals.isEmpty()) {
            HostPort rival = rivals.get(0);
            Detection rejected = rejection.apply(rival);
            return rejected == null
                    ? about(Condition.UNCONFIRMED_MASTER, rival, ServerClauses.UNCONFIRMED_PROMOTION)
                    : about(Condition.SPLIT_BRAIN, rival, ServerClauses.staleWritable(rejected.detail()));
        }
        HostPort source = master.receiving() ? master.source() : null;
        boolean isStandby = source != null && !view.servers().containsKey(source);
        if (source != null
                && isStandby
                && servers.anyOther(server -> view.get(server).receiving()
                        && source.equals(view.get(server).source()))) {
            return about(Condition.MASTER_READ_ONLY, source, ServerClauses.UNMONITORED_NEW_MASTER);
        }
        return Detection.keep(
                servers.isDead
                        ? Condition.DEAD_MASTER
                        : isStandby ? Condition.STANDBY_CLUSTER : Condition.MASTER_READ_ONLY);
    }

    /** False if the earlier id is unknown: the Raft log does not record it. */
    private boolean hasOtherId() {
        String earlier = servers.known
                .getOrDefault(published, master.history().written())
                .id();
        return !earlier.isEmpty() && !earlier.equals(master.server().id());
    }

    private static Detection about(Condition condition, HostPort server, String text) {
        return new Detection(null, condition, server + " " + text, server);
    }
}
