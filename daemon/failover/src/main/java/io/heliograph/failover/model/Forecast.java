package io.heliograph.failover.model;

import io.heliograph.fsm.DryRun;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a command would do to one cluster, and how the controller would react, by this node's probes.
 *
 * @param readiness after the command; null for PostgreSQL, on a node without a login, and until every server has been
 *     probed
 * @param holds the maintenance or cooldown that a running automatic failover would wait for
 * @param isMasterReachable false also if this node has not probed the published master
 * @param blockerOfPromoting why a running reparent would not make that master writable; null for no reason
 */
public record Forecast(
        DryRun dryRun,
        @Nullable Readiness readiness,
        Reaction reaction,
        List<Blocker> holds,
        boolean isMasterReachable,
        @Nullable Blocker blockerOfPromoting) {

    /** What the leader would do after the command. */
    public enum Reaction {
        NONE,
        /** Begin an automatic failover at once. */
        FAILOVER,
        /** Begin one as soon as the master, which this node cannot reach, has been dead for the failover delay. */
        FAILOVER_AFTER_DELAY,
        /** Make the master, which has restarted read-only, writable again. */
        REPROMOTION,
        /** Begin to replace the master, which has restarted and may have lost commits. */
        REPLACEMENT,
        /** Continue an automatic failover that has been waiting for a maintenance or the cooldown. */
        CONTINUE_FAILOVER
    }
}
