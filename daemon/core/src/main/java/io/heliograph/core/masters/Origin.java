package io.heliograph.core.masters;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * When a caller has requested a write.
 *
 * @param stamp the time on the {@link GroupClock} that the caller has fetched before it sent the request, if it has
 * @param arrivalNanos by {@link System#nanoTime}, no later than the request has reached this machine
 */
public record Origin(OptionalLong stamp, long arrivalNanos) {
    /** No caller times out so soon. A write that is superseded by then has only lost a race. */
    private static final Duration RACE = Duration.ofMillis(250);

    /** The time of the request. A caller cannot claim one in the future, which would block the writes of others. */
    long stampOn(GroupClock clock) {
        long ageMicros = TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - arrivalNanos);
        long now = clock.now();
        return Math.min(now, stamp.orElse(now - ageMicros));
    }

    /** Whether the caller is still waiting, so that the write may take a new stamp. */
    boolean isRacing() {
        return stamp.isEmpty() && System.nanoTime() - arrivalNanos < RACE.toNanos();
    }
}
