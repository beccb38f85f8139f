package io.heliograph.failover.plan;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.SemiSync;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.topology.DataLoss;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * All that a {@link FailoverPlan} is made from.
 *
 * @param view the servers, with their errant transactions
 * @param lastWrites the positions that the nodes have seen on the master
 * @param millis the wall clock, for maintenance; in milliseconds since 1970
 */
public record Situation(
        RegisteredCluster cluster,
        ClusterView view,
        Stage stage,
        Fence fence,
        IgnoredReplicas ignoredReplicas,
        DataLoss lastWrites,
        Candidates.Observations observations,
        long millis) {

    /** Which of the vanished replicas a failover may ignore. */
    public enum IgnoredReplicas {
        NONE,
        IN_OTHER_DATA_CENTRES,
        ALL;

        /** @param includesNeighbours whether a master in an isolated data centre is ruled out, or will be fenced */
        public static IgnoredReplicas of(List<MasterEvidence> evidence, boolean includesNeighbours) {
            if (evidence.stream().anyMatch(MasterEvidence::hadExtraClient)) {
                return NONE;
            }
            return includesNeighbours ? ALL : IN_OTHER_DATA_CENTRES;
        }
    }

    /** When the plan is made. */
    public sealed interface Stage {}

    /**
     * The readiness: the master is taken as dead, whatever the view shows.
     *
     * @param isMasterDead whether the nodes and the replicas agree that it is. Only then is a forced failover offered
     */
    public record Outlook(boolean isMasterDead) implements Stage {}

    /** Before a failover begins, or for its dry run. */
    public record Proposed() implements Stage {}

    /**
     * @param elapsed since this leader began or resumed the failover, without the time of hooks
     * @param blockedAppliers the replicas that have a relay log to apply, and make no progress
     */
    public record Running(Reparent reparent, Duration elapsed, Set<HostPort> blockedAppliers) implements Stage {}

    /** What keeps the old master from accepting writes, apart from the lack of semi-sync ACKs. */
    public sealed interface Fence {}

    /** No fence is known. */
    public record Unfenced() implements Fence {}

    /** The leader reads the master, and has made it read-only, or will do so. */
    public record ReadOnly() implements Fence {}

    /**
     * @param ageMillis for how long the master has provably accepted no write
     * @param proof a clause for the timeline
     */
    public record Stopped(long ageMillis, String proof) implements Fence {}

    /** @param worstCaseMillis the period of writes that can be lost until the fence hook has stopped the master */
    public record ByHook(long worstCaseMillis) implements Fence {}

    HostPort master() {
        return cluster.master().address();
    }

    /** Null unless the stage is {@link Running}. */
    @Nullable
    Reparent running() {
        return stage instanceof Running running ? running.reparent() : null;
    }

    boolean hasTakenLongerThan(Duration duration) {
        return stage instanceof Running running && running.elapsed().compareTo(duration) > 0;
    }

    /** Whether the master is only assumed to be dead. Its replicas then differ because their probes differ in age. */
    boolean isMasterStillWriting() {
        return isOutlook() && view.get(master()).writable();
    }

    /** The readiness of a cluster without automatic failover says what turning that on would give. */
    boolean isHypothetical() {
        return isOutlook() && !cluster.policy().isAutomatic();
    }

    /** The ACKs of each commit, and the servers that can have sent them. */
    SemiSync semiSync() {
        Reparent running = running();
        if (isHypothetical() && cluster.policy().maxDataLossMillis() == 0) {
            return new SemiSync(
                    view.servers().keySet().stream()
                            .filter(server -> !view.isReachable(server)
                                    || view.get(server).server().isSemiSyncReplica())
                            .toList(),
                    1,
                    ServerStatus.DAY_MILLIS);
        }
        return running == null ? cluster.semiSync() : running.semiSync();
    }

    /** Whether the failover is running, and the server was reachable when it began. */
    boolean wasReachableAtStart(HostPort server) {
        return stage instanceof Running running
                && running.reparent().baseline().witnesses().contains(server);
    }

    boolean isOutlook() {
        return stage instanceof Outlook;
    }
}
