package io.heliograph.failover.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class StreakTest {

    private final Streak streak = new Streak();

    private void observe(long sent, long received, boolean holds) {
        streak.observe(new Sample<>("", new Moment(sent), new Moment(received)), holds);
    }

    @Test
    void when_one_sample_takes_long_then_it_proves_no_duration() {
        observe(0, 1_000, true);
        assertThat(streak.heldFor(Duration.ofNanos(1))).isFalse();
    }

    @Test
    void when_two_samples_hold_then_only_the_time_between_them_counts() {
        observe(0, 10, true);
        observe(30, 90, true);
        assertThat(streak.heldFor(Duration.ofNanos(20))).isTrue();
        assertThat(streak.heldFor(Duration.ofNanos(21))).isFalse();
    }

    @Test
    void when_a_sample_contradicts_then_the_streak_starts_again() {
        observe(0, 0, true);
        observe(50, 50, false);
        assertThat(streak.holds()).isFalse();
        observe(60, 60, true);
        observe(70, 70, true);
        assertThat(streak.heldFor(Duration.ofNanos(11))).isFalse();
    }
}
