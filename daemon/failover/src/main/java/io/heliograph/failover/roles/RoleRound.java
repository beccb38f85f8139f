package io.heliograph.failover.roles;

import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;

/**
 * What the rules of {@link Roles} know in one round, and what the leader may change in it.
 *
 * @param pausedUntil the end of the cluster's or the group's pause, in milliseconds since 1970
 */
record RoleRound(
        RegisteredCluster cluster, ClusterView view, ClusterView probes, RoleMemory memory, long pausedUntil, Now now) {

    /** How long a rejoin waits for a receiver to connect, or for an intermediate master to respond. */
    static final Duration REJOIN_TIMEOUT = Duration.ofSeconds(8);

    HostPort master() {
        return cluster.master().address();
    }

    SemiSyncSet semiSync() {
        return new SemiSyncSet(cluster, view, probes, memory, now);
    }

    ProbeResult at(HostPort server) {
        return view.get(server);
    }

    boolean hasWritableMaster() {
        return at(master()).writable() && !cluster.isChangingMaster();
    }

    List<HostPort> replicas() {
        return view.reachable().stream()
                .filter(server -> !server.equals(master()))
                .toList();
    }

    /** The replicas whose replication and settings this class maintains. */
    List<HostPort> maintainedReplicas() {
        return replicas().stream()
                .filter(server -> !cluster.roles().isHeldByRebuild(server))
                .toList();
    }

    /**
     * Whether the leader maintains the settings of this replica now. It does not if the replica has no monitored
     * source.
     */
    boolean ownsSettings(HostPort server) {
        return cluster.policy().isAutomatic()
                && !isLeftToOperator(server)
                && view.get(at(server).source()).state() != ProbeResult.State.NOT_PROBED;
    }

    /**
     * Whether pending work on this server may run now. A reparent or rebuild that has begun completes, despite a pause
     * or maintenance.
     */
    boolean mayChange(HostPort server) {
        return cluster.isReparenting()
                || cluster.roles().runningRebuild(server).isPresent()
                || !isLeftToOperator(server);
    }

    /** Whether a pause or maintenance leaves this server to the operator. */
    private boolean isLeftToOperator(HostPort server) {
        return pausedUntil > now.millis() || cluster.isInMaintenance(server, now.millis());
    }

    /** Whether a server has the master as its source, or an intermediate master that it may keep. */
    boolean isAttached(HostPort server) {
        HostPort source = at(server).source();
        if (source == null || source.equals(master())) {
            return source != null;
        }
        if (!Replicas.mayBeIntermediateMaster(cluster, source, server)) {
            return false;
        }
        return view.isReachable(source)
                ? Replicas.isReplica(at(source))
                // it has missed this round, but is alive, and may be busy being repointed
                : at(server).receiving()
                        && memory.rejoinTime(server, now.monotonic()).compareTo(REJOIN_TIMEOUT) < 0;
    }

    /** Whether a recent read proves that this source can send all that the replica has yet to apply. */
    boolean canResume(HostPort replica, HostPort source) {
        return memory.purged().isCertain(source, at(source), now.monotonic()) && !needsPurged(replica, source);
    }

    /** Whether a replica is known to need transactions that this source has purged. */
    boolean needsPurged(HostPort replica, HostPort source) {
        return memory.purged()
                .of(source, at(source))
                .filter(at(replica).server()::needsAnyOf)
                .isPresent();
    }
}
