package io.heliograph.failover.model;

import java.time.Instant;

/**
 * The time of an event, read once by the event loop.
 *
 * @param monotonic for deadlines and ages
 * @param wall for pauses, the cooldown and display; it can jump, so that no safety limit depends on it
 */
public record Now(Moment monotonic, Instant wall) {

    /** The wall clock in milliseconds since 1970. */
    public long millis() {
        return wall.toEpochMilli();
    }

    /** Converts a moment for display, to milliseconds since 1970. */
    public long millisAt(Moment moment) {
        return millis() - monotonic.since(moment).toMillis();
    }
}
