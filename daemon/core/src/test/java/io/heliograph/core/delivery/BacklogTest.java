package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.fakes.FakeClock;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BacklogTest {

    private static final Duration MINUTE = Duration.ofSeconds(60);

    private final FakeClock clock = new FakeClock();
    private final Map<String, HeadState> heads = new HashMap<>();
    private final Backlog backlog = new Backlog(heads, head -> false, clock);

    private HeadState head(String name) {
        return heads.get(name);
    }

    private List<String> next(int limit) {
        return backlog.next(limit).stream().map(head -> head.name).toList();
    }

    @Test
    void when_heads_are_added_many_times_then_the_backlog_contains_each_once() {
        for (int i = 0; i < 100_000; i++) {
            backlog.add(List.of("a", "b", "c"));
        }
        assertThat(backlog.size()).isEqualTo(3);
        assertThat(next(10)).containsExactly("a", "b", "c");
    }

    @Test
    void when_the_next_heads_are_read_then_they_stay_due_until_removed() {
        backlog.add(List.of("a", "b", "c"));
        assertThat(next(2)).containsExactly("a", "b");
        assertThat(next(2)).containsExactly("a", "b");
        backlog.remove(head("a"));
        assertThat(next(2)).containsExactly("b", "c");
    }

    @Test
    void when_a_head_changes_now_then_it_goes_first_and_some_others_with_it() {
        backlog.add(IntStream.range(0, 1_000).mapToObj(i -> "old" + i).toList());
        backlog.addFresh(List.of("new", "old999"));
        assertThat(next(128)).startsWith("new", "old999", "old0").hasSize(18);
        backlog.postpone(head("new"));
        backlog.remove(head("old999"));
        assertThat(next(128)).startsWith("old0").hasSize(128);
        assertThat(backlog.size()).isEqualTo(1_000);
    }

    @Test
    void when_a_head_changes_during_a_pause_then_the_pause_ends() throws Exception {
        FutureTask<Boolean> pause = new FutureTask<>(() -> {
            backlog.pause(Duration.ZERO, MINUTE);
            return true;
        });
        Thread paused = new Thread(pause);
        paused.start();
        await().atMost(Patience.seconds(10)).until(() -> paused.getState() == Thread.State.TIMED_WAITING);
        backlog.addFresh(List.of("new"));
        assertThat(pause.get(Patience.seconds(10).toSeconds(), TimeUnit.SECONDS))
                .isTrue();
    }

    @Test
    void when_a_head_is_parked_then_it_counts_but_is_not_due_until_its_pause_is_over() {
        backlog.add(List.of("a", "b"));
        backlog.park(head("a"), MINUTE);
        assertThat(next(9)).containsExactly("b");
        assertThat(backlog.size()).isEqualTo(2);
        clock.advance(MINUTE.minusMillis(1));
        assertThat(next(9)).containsExactly("b");
        clock.advance(Duration.ofMillis(1));
        assertThat(next(9)).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void when_a_parked_head_is_added_then_it_is_due_at_once() {
        backlog.add(List.of("a"));
        backlog.park(head("a"), MINUTE);
        backlog.add(List.of("a"));
        assertThat(next(9)).containsExactly("a");
        assertThat(backlog.size()).isEqualTo(1);
    }

    @Test
    void when_several_heads_wait_then_lag_is_the_age_of_the_oldest() {
        assertThat(backlog.lagMillis()).isZero();
        backlog.add(List.of("a"));
        clock.advance(Duration.ofSeconds(5));
        backlog.add(List.of("a", "b"));
        clock.advance(Duration.ofSeconds(2));
        assertThat(backlog.lagMillis()).isEqualTo(7000);
        backlog.remove(head("a"));
        assertThat(backlog.lagMillis()).isEqualTo(2000);
        backlog.remove(head("b"));
        assertThat(backlog.lagMillis()).isZero();
    }

    @Test
    void when_a_parked_head_becomes_due_again_then_its_lag_continues() {
        backlog.add(List.of("a"));
        clock.advance(Duration.ofSeconds(5));
        backlog.park(head("a"), MINUTE);
        clock.advance(MINUTE);
        assertThat(backlog.lagMillis()).isEqualTo(65_000);
        assertThat(next(9)).containsExactly("a");
        assertThat(backlog.lagMillis()).isEqualTo(65_000);
        backlog.remove(head("a"));
        assertThat(backlog.lagMillis()).isZero();
    }

    @Test
    void when_the_clock_goes_back_then_lag_is_not_negative() {
        backlog.add(List.of("a"));
        clock.advance(Duration.ofSeconds(-5));
        assertThat(backlog.lagMillis()).isZero();
    }
}
