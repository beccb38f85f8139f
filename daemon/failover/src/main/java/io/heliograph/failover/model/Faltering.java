package io.heliograph.failover.model;

import io.heliograph.failover.db.Outcome;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Tells a server on a path that loses packets from a silent one. Both let probes time out, but a server that hangs or
 * is cut off greets no new connection, and one that has only paused completes the probe that it greets.
 */
public final class Faltering {

    /** How long the evidence lasts, and how long a faltering master may fail every probe. */
    public static final Duration PATIENCE = Duration.ofSeconds(30);

    private boolean hasTimedOut;
    private boolean hasGreeted;
    private @Nullable Moment falteredAt;

    /** Call when the server has greeted the probe in flight. */
    public void onGreeting() {
        hasGreeted = hasTimedOut;
    }

    /** Call at the end of each probe. */
    public void onResult(Outcome.State state, Moment now) {
        hasTimedOut = state == Outcome.State.UNREACHABLE;
        if (state == Outcome.State.REFUSED) {
            falteredAt = null;
        } else if (hasTimedOut && hasGreeted) {
            falteredAt = now;
        }
        hasGreeted = false;
    }

    public boolean holds(Moment now) {
        return hasGreeted || (falteredAt != null && falteredAt.plus(PATIENCE).isAfter(now));
    }
}
