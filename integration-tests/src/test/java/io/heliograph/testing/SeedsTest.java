package io.heliograph.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Every simulation passes if {@link Seeds#check} loses a failure. */
class SeedsTest {

    @Test
    void when_histories_fail_then_the_others_still_run_and_each_failed_seed_has_a_line() {
        long first = Seeds.first();
        Queue<Long> seen = new ConcurrentLinkedQueue<>();
        AssertionError violation = new AssertionError("two masters\nthe trace");

        assertThatThrownBy(() -> Seeds.check(100, seed -> {
                    seen.add(seed);
                    if (seed == first + 3) {
                        throw violation;
                    } else if (seed == first + 70) {
                        throw new IllegalStateException("a bug");
                    }
                }))
                .hasMessage("""
                        failed histories: 2
                        failed seed %d: java.lang.AssertionError: two masters
                        failed seed %d: java.lang.IllegalStateException: a bug""", first + 3, first + 70)
                .cause()
                .isSameAs(violation);
        assertThat(seen)
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.range(first, first + 100).boxed().toList());
    }
}
