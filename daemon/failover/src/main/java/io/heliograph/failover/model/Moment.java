package io.heliograph.failover.model;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A reading of one node's monotonic clock. It is never stored, and never sent to another node: nodes exchange ages. */
public record Moment(long nanos) implements Comparable<Moment> {

    public Moment plus(Duration duration) {
        return new Moment(nanos + duration.toNanos());
    }

    /** Negative if {@code earlier} is later. */
    public Duration since(Moment earlier) {
        return Duration.ofNanos(nanos - earlier.nanos);
    }

    public boolean isAfter(Moment other) {
        return compareTo(other) > 0;
    }

    @Override
    public int compareTo(Moment other) {
        return Long.signum(nanos - other.nanos);
    }

    /** As {@link #since}, in whole milliseconds and without an allocation. */
    public long millisSince(Moment earlier) {
        return (nanos - earlier.nanos) / 1_000_000;
    }

    /** Null only if both are. */
    public static @Nullable Moment earlier(@Nullable Moment one, @Nullable Moment other) {
        return one == null || (other != null && one.isAfter(other)) ? other : one;
    }
}
