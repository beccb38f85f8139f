package io.heliograph.failover.topology;

import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Sample;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Notices in one node's probes that the master counts a semi-sync replica which can be a vanished one. */
final class ExtraClientDetector {

    /** When this node learned that each replica is disconnected. Such a member explains no client. */
    private final Map<HostPort, Moment> disconnectedSince = new HashMap<>();

    private boolean isConnected;

    /** What the extra client can have acknowledged; null once a member is seen to have that. */
    private @Nullable GtidSet unconfirmed;

    void observeReplica(RoleState roles, HostPort server, Sample<ServerStatus> probe) {
        if (probe.value().sources().stream()
                .anyMatch(source -> source.isReceiving()
                        || (source.isStarted() && !probe.value().received().isEmpty()))) {
            disconnectedSince.remove(server);
        } else {
            disconnectedSince.putIfAbsent(server, probe.received());
        }
        if (!isConnected
                && unconfirmed != null
                && roles.of(server).isInSemiSyncSet()
                && probe.value().retrieved().contains(unconfirmed)) {
            unconfirmed = null;
        }
    }

    void observeMaster(RoleState roles, Sample<ServerStatus> probe) {
        boolean wasConnected = isConnected;
        isConnected = !roles.all(ServerState::hasVanished).isEmpty()
                && probe.value().semiSyncClients()
                        > roles.all(SemiSyncReplicas::mayBeClient).stream()
                                .filter(server ->
                                        !probe.sent().isAfter(disconnectedSince.getOrDefault(server, probe.sent())))
                                .count();
        unconfirmed = isConnected || wasConnected ? probe.value().position() : unconfirmed;
    }

    /** Whether the last probe of the master has counted an extra client. */
    boolean isConnected() {
        return isConnected;
    }

    boolean mayHoldOnlyCopy() {
        return unconfirmed != null;
    }
}
