package io.heliograph.daemon.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ArrivalTimesTest {
    private final List<Runnable> queued = new ArrayList<>();
    private boolean areThreadsBlocked;
    private long now;
    private final ArrivalTimes arrivals = new ArrivalTimes(() -> now, queued::add);

    private void tick(int times) {
        for (int i = 0; i < times; i++) {
            now += ArrivalTimes.TICK.toNanos();
            arrivals.tick();
            if (!areThreadsBlocked) {
                queued.forEach(Runnable::run);
                queued.clear();
            }
        }
    }

    @Test
    void when_the_server_runs_steadily_then_a_request_has_arrived_when_it_is_read() {
        tick(20);
        now += ArrivalTimes.TICK.toNanos();
        assertThat(arrivals.earliest(now)).isEqualTo(now);
        assertThat(arrivals.isAfterFreeze()).isFalse();
    }

    @Test
    void when_the_process_was_frozen_then_requests_are_in_doubt_until_the_backlog_is_read() {
        tick(20);
        now += Duration.ofSeconds(2).toNanos();
        assertThat(arrivals.isAfterFreeze()).as("before the first tick").isTrue();
        tick(3);
        assertThat(arrivals.isAfterFreeze()).isTrue();
        tick(3);
        assertThat(arrivals.isAfterFreeze()).isFalse();
        assertThat(arrivals.earliest(now)).isEqualTo(now);
    }

    @Test
    void when_the_process_has_paused_briefly_then_a_request_counts_as_older_than_the_pause() {
        tick(20);
        long paused = now;
        now += Duration.ofMillis(500).toNanos();
        tick(1);
        assertThat(arrivals.isAfterFreeze()).isFalse();
        assertThat(arrivals.earliest(now)).isLessThanOrEqualTo(paused);
    }

    @Test
    void when_all_threads_were_blocked_then_a_request_counts_as_older_than_that() {
        tick(20);
        long blocked = now;
        areThreadsBlocked = true;
        tick(100);
        assertThat(arrivals.earliest(now)).isLessThanOrEqualTo(blocked);
    }
}
