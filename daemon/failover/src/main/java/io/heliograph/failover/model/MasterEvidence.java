package io.heliograph.failover.model;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one node knows about the last minute of a master that it cannot reach. Nodes exchange it; times are ages
 * in milliseconds.
 *
 * @param positions the master's GTID positions, oldest first; empty if the node has never probed it
 * @param aliveMillis its last sign of life, an error included; {@link ServerHistory#NEVER} for none
 * @param silentMillis when the first probe after that sign of life was sent
 * @param downBefore replicas that were already unreachable while the master still responded
 * @param localNodes the ids of the nodes in the master's data centre that responded at its last sign of life; of all
 *     nodes, if that data centre is not declared. Empty without a maximum data loss
 * @param released null unless the master's commits had to wait for ACKs
 * @param hadExtraClient whether the master has counted a semi-sync replica that can be a vanished one, and that may
 *     still hold the only copy of a write
 * @param possiblyWritableMillis as {@code aliveMillis}, but a response in which it was read-only does not count
 * @param isFaltering whether it has lately greeted this node without completing the probe, as happens when packets
 *     are lost
 */
public record MasterEvidence(
        List<Position> positions,
        long aliveMillis,
        long silentMillis,
        List<HostPort> downBefore,
        Set<String> localNodes,
        @Nullable ReleasedCommits released,
        boolean hadExtraClient,
        long possiblyWritableMillis,
        boolean isFaltering) {

    /**
     * The last count of the master's commits without a semi-sync ACK.
     *
     * @param runId the process that has counted them
     * @param position the master's GTID position in the first probe with this count
     * @param hasGrown whether the probe before that had a lower count, and Heliograph cannot have caused the difference
     */
    public record ReleasedCommits(String runId, long count, GtidSet position, boolean hasGrown) {}

    /**
     * @param ageMillis when the probe was sent: the master had at least {@code gtids} from then on, and no more before
     */
    public record Position(long ageMillis, GtidSet gtids) {}

    /** Adds the time that has passed since the node computed the ages. */
    public MasterEvidence olderBy(long millis) {
        return new MasterEvidence(
                positions.stream()
                        .map(each -> new Position(each.ageMillis + millis, each.gtids))
                        .toList(),
                aliveMillis + millis,
                silentMillis + millis,
                downBefore,
                localNodes,
                released,
                hadExtraClient,
                possiblyWritableMillis + millis,
                isFaltering);
    }
}
