package io.heliograph.failover.model;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Measures for how long something has been true, from evidence alone: time in which nothing was sampled proves nothing.
 */
public final class Streak {

    private @Nullable Sample<?> first;
    private @Nullable Sample<?> last;

    /** Records a sample. One that contradicts ends the streak. */
    public void observe(Sample<?> evidence, boolean holds) {
        first = !holds ? null : first == null ? evidence : first;
        last = holds ? evidence : null;
    }

    /**
     * Whether one sample was sent at least this long after another was received, and none between them or since
     * contradicts.
     */
    public boolean heldFor(Duration duration) {
        return first != null
                && last != null
                && last.sent().since(first.received()).compareTo(duration) >= 0;
    }

    /** When the first sample of the streak was received; empty if it does not hold. */
    public Optional<Moment> since() {
        return Optional.ofNullable(first).map(Sample::received);
    }

    public boolean holds() {
        return first != null;
    }
}
