package io.heliograph.failover.sim.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.testing.Seeds;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random histories of clusters that other tools manage, which must hold the property of {@link Promotions}.
 *
 * <p>{@link Seeds} chooses them. A failure prints the last {@code -Dsimulation.trace=N} lines of its trace.
 */
class PromotionSimulationTest {

    /** With fewer promotions, their share is a matter of chance. */
    private static final int SAMPLE = 100;

    @Tag("random")
    @Tag("simulation")
    @Tag("ha")
    @Test
    void when_accidents_combine_then_no_wrong_master_is_published_and_most_promotions_are_detected_quickly()
            throws InterruptedException {
        Queue<Boolean> outcomes = new ConcurrentLinkedQueue<>();
        Seeds.check(
                Seeds.histories(3, 400),
                seed -> outcomes.addAll(new PromotionHistory(seed).run().outcomes()));
        long soon = outcomes.stream().filter(isPublished -> isPublished).count();
        System.out.printf(
                "%d of %d promoted servers are published within %d ms%n",
                soon, outcomes.size(), PromotionHistory.SOON_MILLIS);
        if (outcomes.size() >= SAMPLE) {
            assertThat(soon).isGreaterThan(outcomes.size() * 4L / 5);
        }
    }
}
