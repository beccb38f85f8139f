package io.heliograph.failover.topology;

import io.heliograph.command.failover.RoleState;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.failover.model.Streak;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one node concludes from its own periodic probes of a cluster, for as long as the cluster has the same master.
 */
public final class Evidence {

    private static final Duration RETENTION = Duration.ofMinutes(1);
    /** Positions that are closer together are thinned out. */
    private static final Duration RESOLUTION = Duration.ofMillis(900);
    /** A replica was down before the master if the master responded this long after the replica first did not. */
    private static final Duration DOWN_BEFORE_MASTER = Duration.ofSeconds(2);
    /** The leader records a cluster as unprotected when the master has counted unknown replicas for this long. */
    private static final Duration SEMI_SYNC_GRACE = Duration.ofSeconds(2);

    private final HostPort master;
    private final List<Sample<GtidSet>> positions = new ArrayList<>();

    private final Map<HostPort, Moment> unreachableSince = new LinkedHashMap<>();

    private final CancelledCommitDetector cancelledCommits = new CancelledCommitDetector();
    private Set<String> localNodes = Set.of();
    private final SemiSyncLapse lapse;
    private Streak unknownClients = new Streak();
    private final ExtraClientDetector extraClient = new ExtraClientDetector();
    private @Nullable Moment alive;
    private @Nullable Moment possiblyWritable;
    private @Nullable Moment silent;

    public Evidence(HostPort master) {
        this.master = master;
        this.lapse = new SemiSyncLapse(master);
    }

    public void observe(RegisteredCluster cluster, HostPort server, Sample<Outcome<ServerStatus>> probe) {
        Outcome.State state = probe.value().state();
        ServerStatus status = probe.value().value();
        if (state == Outcome.State.NOT_SENT) {
            return;
        }
        if (!server.equals(master)) {
            if (status != null) {
                extraClient.observeReplica(cluster.roles(), server, probe.with(status));
            }
            if (probe.value().isDown()) {
                unreachableSince.putIfAbsent(server, probe.received());
            } else {
                unreachableSince.remove(server);
            }
        } else if (probe.value().isDown()) {
            silent = silent == null ? probe.sent() : silent;
        } else {
            alive = probe.received();
            silent = null;
            if (status == null || status.isWritable()) {
                possiblyWritable = alive;
            }
            if (status != null) {
                lapse.observe(cluster, probe.with(status));
            }
            if (status != null && status.isWritable()) {
                observeMaster(cluster, probe.with(status));
            }
        }
    }

    /** Call for each sign of life of the master. See {@link MasterEvidence#localNodes}. */
    public void setLocalNodes(Set<String> current) {
        localNodes = current;
    }

    private void observeMaster(RegisteredCluster cluster, Sample<ServerStatus> probe) {
        cancelledCommits.observe(cluster, probe);
        GtidSet position = probe.value().position();
        int size = positions.size();
        if (size >= 2
                && positions
                                .get(size - 1)
                                .sent()
                                .since(positions.get(size - 2).sent())
                                .compareTo(RESOLUTION)
                        < 0) {
            positions.remove(size - 1);
        }
        Duration retention = cluster.policy().maxDataLossMillis() > 0 ? RETENTION : Duration.ZERO;
        positions.removeIf(each -> probe.sent().isAfter(each.sent().plus(retention)));
        positions.add(probe.with(position));
        RoleState roles = cluster.roles();
        long known = roles.all(SemiSyncReplicas::mayBeClient).size();
        extraClient.observeMaster(roles, probe);
        unknownClients.observe(probe, roles.isProtected() && probe.value().semiSyncClients() > known);
    }

    /**
     * @param sentMillis when a replica last received from the master although this node could not reach it; see
     *     {@link ServerHistory}
     * @param isFaltering see {@link MasterEvidence#isFaltering}
     */
    public MasterEvidence asOf(Moment now, long sentMillis, boolean isFaltering) {
        Moment lastAlive = alive;
        return new MasterEvidence(
                positions.stream()
                        .map(each -> new MasterEvidence.Position(
                                now.since(each.sent()).toMillis(), each.value()))
                        .toList(),
                Math.min(sentMillis, ageMillis(lastAlive, now)),
                silent == null ? 0 : now.since(silent).toMillis(),
                unreachableSince.entrySet().stream()
                        .filter(each -> lastAlive != null
                                && lastAlive.isAfter(each.getValue().plus(DOWN_BEFORE_MASTER)))
                        .map(Map.Entry::getKey)
                        .toList(),
                localNodes,
                cancelledCommits.last(),
                hadExtraClient(),
                Math.min(sentMillis, ageMillis(possiblyWritable, now)),
                isFaltering);
    }

    private static long ageMillis(@Nullable Moment event, Moment now) {
        return event == null ? ServerHistory.NEVER : now.since(event).toMillis();
    }

    public CancelledCommitDetector cancelledCommits() {
        return cancelledCommits;
    }

    public SemiSyncLapse lapse() {
        return lapse;
    }

    /** Whether semi-sync has lapsed, or a server outside the set could send ACKs at the master's last probe. */
    public boolean hasLostSemiSync() {
        return lapse.holds() || unknownClients.holds();
    }

    /** Call whenever the cluster or the leadership may have changed. */
    public void onLog(RegisteredCluster cluster, boolean isLeader, Moment now) {
        cancelledCommits.onClusterChanged(cluster);
        lapse.onLog(cluster, isLeader, now);
        if (!cluster.roles().isProtected()) {
            unknownClients = new Streak(); // earlier probes say nothing about the next time that it is
        }
    }

    public boolean mustEndProtection() {
        return lapse.holds() || unknownClients.heldFor(SEMI_SYNC_GRACE) || extraClient.isConnected();
    }

    /** See {@link MasterEvidence#hadExtraClient}. */
    public boolean hadExtraClient() {
        return extraClient.mayHoldOnlyCopy();
    }
}
