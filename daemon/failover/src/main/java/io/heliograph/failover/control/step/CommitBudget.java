package io.heliograph.failover.control.step;

import io.heliograph.failover.model.Moment;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Limits how often the leader records what the servers of one cluster report. A server can report something new in
 * every read, and all clusters share the Raft log. To the rules, a postponed commit looks like a slow leader.
 */
public final class CommitBudget {

    /** Between two commits, once the burst is used up. */
    public static final Duration INTERVAL = Duration.ofMillis(500);

    /** Far more than a failover needs. */
    private static final int BURST = 50;

    /** When a whole burst is available again; null before the first commit. */
    private @Nullable Moment refilledAt;

    /** Returns whether a commit may start now, and counts it if so. */
    public boolean tryTake(Moment now) {
        Moment from = refilledAt != null && refilledAt.isAfter(now) ? refilledAt : now;
        if (from.isAfter(now.plus(INTERVAL.multipliedBy(BURST - 1)))) {
            return false;
        }
        refilledAt = from.plus(INTERVAL);
        return true;
    }
}
