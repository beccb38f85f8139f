package io.heliograph.daemon.ha.rules;

import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.MasterEvidence;
import io.heliograph.daemon.ha.model.Moment;
import io.heliograph.daemon.ha.model.Sample;
import io.heliograph.daemon.ha.model.ServerHistory;
import io.heliograph.daemon.ha.model.Streak;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What one node concludes from its own periodic probes of a cluster, for as long as the cluster has the same master. */
public final class Evidence {

    private static final Duration RETENTION = Duration.ofMinutes(1);
    /** Positions that are closer together are thinned out. */
    private static final Duration RESOLUTION = Duration.ofMillis(900);
    /** A replica was down before the master if the master responded this long after the replica first did not. */
    private static final Duration DOWN_BEFORE_MASTER = Duration.ofSeconds(2);
    /** Time for a commit to show in the master's GTID set after its ACK was sent. */
    private static final Duration COMMIT_DELAY = Duration.ofMillis(200);
    /** Automatic failover is suspended when the master's commits have not waited for enough ACKs for this long. */
    private static final Duration SEMI_SYNC_GRACE = Duration.ofSeconds(2);

    /** The restart of a receiver is over when it has run for this long. A single probe can predate the statement that stops it. */
    private static final Duration RESTART_QUIET_PERIOD = Duration.ofSeconds(1);

    /** A replica, for as long as its process, its semi-sync setting and its maintenance stay the same. */
    private static final class Replica {
        private final String run;
        private final boolean sendsAcks;
        /** A probe from before its maintenance does not show that its ACKs are still off. */
        private final long maintenanceUntil;

        /** Its receiver runs, although the log lists it as restarting. */
        private final Streak restarted = new Streak();

        private final Moment since;
        /** The master's first position after {@link #since}. It includes every write that the replica acknowledged before. */
        private @Nullable GtidSet checkpoint;

        Replica(ServerStatus status, long maintenanceUntil, Moment since) {
            this.maintenanceUntil = maintenanceUntil;
            this.run = status.run();
            this.sendsAcks = status.isSemiSyncReplica();
            this.since = since;
        }

        boolean isUnchanged(ServerStatus status, long until) {
            return run.equals(status.run()) && sendsAcks == status.isSemiSyncReplica() && maintenanceUntil == until;
        }
    }

    private final HostPort master;
    private final List<Sample<GtidSet>> positions = new ArrayList<>();
    private final Map<HostPort, Replica> replicas = new HashMap<>();
    private final Map<HostPort, Moment> unreachableSince = new LinkedHashMap<>();
    /** When each replica was first seen without a connection that could lead to the master. */
    private final Map<HostPort, Moment> detachedSince = new HashMap<>();

    private MasterEvidence.SelfFencing selfFencing = MasterEvidence.SelfFencing.NONE;
    private Streak withoutSemiSync = new Streak();
    private @Nullable Moment alive;
    private @Nullable Moment silent;

    public Evidence(HostPort master) {
        this.master = master;
    }

    public void observe(RegisteredCluster cluster, HostPort server, Sample<Outcome<ServerStatus>> probe) {
        Outcome.State state = probe.value().state();
        ServerStatus status = probe.value().value();
        if (state == Outcome.State.NOT_SENT) {
            return;
        }
        if (!server.equals(master)) {
            if (probe.value().isDown()) {
                unreachableSince.putIfAbsent(server, probe.received());
            } else {
                unreachableSince.remove(server);
            }
            if (status != null) {
                long until = cluster.restrictions().pausedUntil(server);
                Replica replica = replicas.compute(
                        server,
                        (unused, known) -> known != null && known.isUnchanged(status, until)
                                ? known
                                : new Replica(status, until, probe.received()));
                replica.restarted.observe(
                        probe,
                        status.isReplicating() && cluster.acks().restarting().contains(server));
            }
        } else if (probe.value().isDown()) {
            silent = silent == null ? probe.sent() : silent;
        } else {
            alive = probe.received();
            silent = null;
            if (status != null && status.isWritable()) {
                observeMaster(cluster, probe.with(status));
            }
        }
    }

    /**
     * Records a replica's probe for self-fencing.
     *
     * @param view includes that probe
     */
    public void observeReplica(HostPort server, ClusterView view, Moment received) {

        HostPort top = Replicas.topOf(server, view);
        if (top.equals(master) || !view.isReachable(top)) {
            detachedSince.remove(server);
        } else {
            detachedSince.putIfAbsent(server, received);
        }
    }

    /** Call for each sign of life of the master: a node that is cut off together with it learns nothing later. */
    public void setSelfFencing(MasterEvidence.SelfFencing current) {
        selfFencing = current;
    }

    /** Since when none of these replicas can have received from the master; empty if one may still do so. */
    public Optional<Moment> detachedSince(Collection<HostPort> servers) {
        return detachedSince.keySet().containsAll(servers)
                ? servers.stream().map(detachedSince::get).max(Comparator.naturalOrder())
                : Optional.empty();
    }

    private void observeMaster(RegisteredCluster cluster, Sample<ServerStatus> probe) {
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
        replicas.values().stream()
                .filter(replica -> replica.checkpoint == null && probe.sent().isAfter(replica.since.plus(COMMIT_DELAY)))
                .forEach(replica -> replica.checkpoint = position);
        withoutSemiSync.observe(
                probe, probe.value().fencingAcks() < cluster.policy().semiSync().requiredAcks());
    }

    /**
     * @param sentMillis when a replica last received from the master although this node could not reach it; see {@link ServerHistory}
     */
    public MasterEvidence asOf(Moment now, long sentMillis) {
        Moment lastAlive = alive;
        return new MasterEvidence(
                positions.stream()
                        .map(each -> new MasterEvidence.Position(
                                now.since(each.sent()).toMillis(), each.value()))
                        .toList(),
                Math.min(
                        sentMillis,
                        lastAlive == null
                                ? ServerHistory.NEVER
                                : now.since(lastAlive).toMillis()),
                silent == null ? 0 : now.since(silent).toMillis(),
                unreachableSince.entrySet().stream()
                        .filter(each -> lastAlive != null
                                && lastAlive.isAfter(each.getValue().plus(DOWN_BEFORE_MASTER)))
                        .map(Map.Entry::getKey)
                        .toList(),
                selfFencing);
    }

    /** Whether the master's commits did not wait for enough ACKs in its last probe. */
    public boolean hasLostSemiSync() {
        return withoutSemiSync.holds();
    }

    /** Call while automatic failover is suspended: earlier probes must not suspend it again once the operator has repaired the master. */
    public void forgetLostSemiSync() {
        withoutSemiSync = new Streak();
    }

    public boolean mustSuspend() {
        return withoutSemiSync.heldFor(SEMI_SYNC_GRACE);
    }

    /** Whether the leader's restart of this replica's receiver is over. */
    boolean isReceiverRestartOver(HostPort server) {
        Replica replica = replicas.get(server);
        return replica != null && replica.restarted.heldFor(RESTART_QUIET_PERIOD);
    }

    /** A GTID set that includes every write that this replica acknowledged before its last restart or change of its semi-sync setting. */
    Optional<GtidSet> checkpoint(RegisteredCluster cluster, HostPort server, ServerStatus status) {
        return Optional.ofNullable(replicas.get(server))
                .filter(replica ->
                        replica.isUnchanged(status, cluster.restrictions().pausedUntil(server)))
                .map(replica -> replica.checkpoint);
    }
}
