package io.heliograph.core.delivery;

import io.heliograph.testing.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the histories of {@link Simulation} that {@link Seeds} chooses. */
@Tag("random")
@Tag("simulation")
@Tag("stores")
class DeliverySimulationTest {

    private static final int EVENTS = 100;

    @Test
    void when_anything_happens_then_revisions_only_rise_and_the_store_ends_in_the_desired_state()
            throws InterruptedException {
        Seeds.check(Seeds.histories(50, 10_000), seed -> new Simulation(seed).run(EVENTS));
    }
}
