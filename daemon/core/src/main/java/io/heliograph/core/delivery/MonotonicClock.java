package io.heliograph.core.delivery;

import java.time.Instant;
import java.time.InstantSource;

/**
 * Clock that never goes back, so that changes of the system time do not affect pauses. Its instants count from an
 * arbitrary time: only the difference between two of them is meaningful.
 *
 * <p>Threads: any.
 */
final class MonotonicClock implements InstantSource {

    private final long start = System.nanoTime();

    @Override
    public Instant instant() {
        return Instant.ofEpochSecond(0, System.nanoTime() - start);
    }
}
