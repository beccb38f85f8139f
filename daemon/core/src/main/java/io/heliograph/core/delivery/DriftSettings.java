package io.heliograph.core.delivery;

import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * Settings for the drift check of one store.
 *
 * @param policy action on drift
 * @param verifyInterval time between two drift checks; varies by a tenth, so that nodes do not read at the same time
 * @param scanner runs the scans, so that they do not delay deliveries; limits how many run at once
 */
public record DriftSettings(Policy policy, Duration verifyInterval, Executor scanner) {

    public static final DriftSettings DEFAULT = new DriftSettings(Policy.REPAIR, Duration.ofMinutes(5));

    /** Scans on the worker's thread. */
    public DriftSettings(Policy policy, Duration verifyInterval) {
        this(policy, verifyInterval, Runnable::run);
    }

    /** Action on drift. */
    public enum Policy {
        /** Rewrite drifted keys. */
        REPAIR,
        /** Only report them. */
        ALERT
    }
}
