package io.heliograph.failover.topology;

import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Sample;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tells commits that wait for the transfer of a large transaction from commits that get no semi-sync ACK. A receiver's
 * position in the binary log moves with each event, but its GTID set only at the end of a transaction.
 *
 * <p>A replica that catches up with many small transactions does not count: that can take hours.
 *
 * <p>Threads: the controller's.
 */
public final class LargeTransaction {
    /** All other commits wait, too. So a slow or hostile replica must not prolong a transfer forever. */
    private static final Duration MAX_TRANSFER = Duration.ofSeconds(30);

    /** When a replica was first and last seen to advance, since the master's position last changed. */
    private record Progress(Moment first, Moment last) {}

    private final Map<HostPort, ServerStatus> replicas = new HashMap<>();
    private ServerStatus master = ServerStatus.UNKNOWN;
    private @Nullable Progress progress;

    /** Call with each status of one of the cluster's servers. */
    public void observe(RegisteredCluster cluster, HostPort server, Sample<ServerStatus> sample) {
        ServerStatus status = sample.value();
        if (server.equals(cluster.master().address())) {
            boolean isSameWait =
                    status.waitingCommits() > 0 && status.position().equals(master.position());
            progress = isSameWait ? progress : null;
            master = status;
            return;
        }
        ServerStatus before = replicas.put(server, status);
        if (before != null && master.waitingCommits() > 0 && hasAdvancedWithinTransaction(before, status)) {
            progress = new Progress(progress == null ? sample.received() : progress.first(), sample.received());
        }
    }

    private boolean hasAdvancedWithinTransaction(ServerStatus before, ServerStatus now) {
        return acknowledgesMaster(before)
                && acknowledgesMaster(now)
                && !now.received().equals(before.received())
                && now.sources()
                        .get(0)
                        .retrieved()
                        .equals(before.sources().get(0).retrieved());
    }

    private boolean acknowledgesMaster(ServerStatus replica) {
        return !replica.received().isEmpty()
                && replica.isAcknowledging()
                && replica.sources().stream().anyMatch(source -> source.id().equals(master.id()));
    }

    /**
     * Whether the master's commits wait for a transaction of which a semi-sync replica has recently received a part.
     */
    public boolean isInTransit(Moment now) {
        return progress != null
                && !master.lacksSemiSyncClients()
                && !now.isAfter(progress.last().plus(SemiSyncReplicas.ACK_TIMEOUT))
                && !now.isAfter(progress.first().plus(MAX_TRANSFER));
    }
}
