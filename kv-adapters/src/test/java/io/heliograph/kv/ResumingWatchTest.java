package io.heliograph.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ResumingWatchTest {
    private static final class OldStream implements ResumingWatch.Stream {
        @Override
        public Optional<String> failure() {
            return Optional.empty();
        }

        @Override
        public boolean needsRenewal() {
            return true;
        }
    }

    /** A busy store, or a store whose scans take long, is pinged rarely. */
    @Test
    void when_the_stream_needs_renewal_at_every_ping_then_each_gap_is_reported_but_there_is_no_problem() {
        List<String> changed = new ArrayList<>();
        try (ResumingWatch watch = new ResumingWatch((paths, listener) -> new OldStream())) {
            watch.watch(List.of("t"), changed::add);
            for (int ping = 0; ping < 5; ping++) {
                watch.resume();
            }

            assertThat(changed).hasSize(5);
            assertThat(watch.problem()).isEmpty();
        }
    }
}
