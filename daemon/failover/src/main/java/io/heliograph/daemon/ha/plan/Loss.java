package io.heliograph.daemon.ha.plan;

import io.heliograph.daemon.db.GtidSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a failover loses. Only {@link FailoverPlan} creates one.
 *
 * @param periodMillis the longest period of writes that can be missing; null if nothing bounds it in time
 * @param transactions those that some node has seen, and that the new master lacks. With {@link Kind#NONE},
 *     they got no semi-sync ACK
 * @param caveats why older writes may be missing although their GTIDs are not, such as a table outside InnoDB; one line
 *     each
 */
public record Loss(Kind kind, @Nullable Long periodMillis, GtidSet transactions, List<String> caveats) {

    /** What is proven about the writes that applications were told of, except commits released without an ACK. */
    public enum Kind {
        NONE,
        /** At most the writes of the period are lost. Without a period, exactly the listed transactions are. */
        BOUNDED,
        UNKNOWN
    }

    public boolean isNone() {
        return kind == Kind.NONE;
    }

    public boolean isUnknown() {
        return kind == Kind.UNKNOWN;
    }
}
