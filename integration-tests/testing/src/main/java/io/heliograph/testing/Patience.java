package io.heliograph.testing;

import java.lang.management.ManagementFactory;
import java.time.Duration;

/**
 * Time limits of tests, in all modules. A limit is written for a machine that runs nothing but the tests. It grows with
 * the number of threads that compete for a core: there, a test may last longer, but must not fail.
 * {@code -Dtests.slowdown=1} keeps all limits as written.
 *
 * <p>Use it for the time in which something must happen. Do not use it for pauses, or for a limit that a timeout of the
 * product must keep unless that timeout grows, too.
 */
public final class Patience {

    /** Runnable threads for each core that the tests cause by themselves. */
    private static final double OWN_LOAD = 2;

    private static final double MAX_SLOWDOWN = 10;

    private Patience() {}

    public static Duration seconds(long seconds) {
        return of(Duration.ofSeconds(seconds));
    }

    public static Duration of(Duration quiet) {
        return Duration.ofMillis(Math.round(quiet.toMillis() * slowdown()));
    }

    private static double slowdown() {
        String fixed = System.getProperty("tests.slowdown");
        if (fixed != null) {
            return Double.parseDouble(fixed);
        }
        // negative if the system does not report it
        double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
        return Math.max(1, Math.min(MAX_SLOWDOWN, load / Runtime.getRuntime().availableProcessors() / OWN_LOAD));
    }
}
