package io.heliograph.daemon.delivery;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs histories with random seeds. {@code -Dsimulation.histories=N} changes their number, {@code -Dheliograph.seed=N} repeats
 * one of them.
 */
@Tag("simulation")
class DeliverySimulationTest {

    private static final int HISTORIES = Integer.getInteger("simulation.histories", 50);
    private static final int EVENTS = 100;

    @Test
    void when_anything_happens_then_revisions_only_rise_and_the_store_ends_in_the_desired_state() {
        Long only = Long.getLong("heliograph.seed");
        if (only != null) {
            run(only);
            return;
        }
        SplittableRandom seeds = new SplittableRandom();
        for (int i = 0; i < HISTORIES; i++) {
            run(seeds.nextLong(Integer.MAX_VALUE));
        }
    }

    private static void run(long seed) {
        try {
            new Simulation(seed).run(EVENTS);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
    }
}
