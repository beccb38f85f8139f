package io.heliograph.daemon.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LargeResponseLimiterTest {

    private static final int LARGE = LargeResponseLimiter.LARGE_BYTES;

    private final CompletableFuture<String> built = new CompletableFuture<>();
    private final AtomicInteger started = new AtomicInteger();

    private List<CompletableFuture<String>> occupy(LargeResponseLimiter limiter, int requests) {
        List<CompletableFuture<String>> pending = Stream.generate(() -> limiter.build(() -> {
                    started.incrementAndGet();
                    return built.join();
                }))
                .limit(requests)
                .toList();
        await().atMost(Patience.seconds(10)).until(started::get, count -> count == LargeResponseLimiter.MAX_BUILDING);
        return pending;
    }

    @Test
    void when_there_are_many_requests_then_few_responses_are_built_at_a_time_and_the_others_wait() {
        List<CompletableFuture<String>> pending = occupy(new LargeResponseLimiter(Duration.ofMinutes(5), LARGE), 100);

        built.complete("text");
        assertThat(pending).extracting(CompletableFuture::join).containsOnly("text");
    }

    @Test
    void when_the_wait_takes_too_long_then_the_request_is_rejected() {
        Duration timeout = Patience.seconds(1);
        LargeResponseLimiter limiter = new LargeResponseLimiter(timeout, LARGE);
        occupy(limiter, LargeResponseLimiter.MAX_BUILDING);
        CompletableFuture<String> late = limiter.build(() -> "text");

        built.completeOnTimeout("text", timeout.toMillis() + 1, TimeUnit.MILLISECONDS);
        assertThatThrownBy(late::join).hasCauseInstanceOf(HttpProblem.class).hasMessageContaining("too many requests");
    }

    @Test
    void when_a_build_fails_then_later_ones_still_run() {
        LargeResponseLimiter limiter = new LargeResponseLimiter(Duration.ofMinutes(5), LARGE);
        for (int i = 0; i < 3 * LargeResponseLimiter.MAX_BUILDING; i++) {
            CompletableFuture<String> failed = limiter.build(() -> {
                throw new IllegalStateException("expected by this test");
            });
            assertThatThrownBy(failed::join).hasCauseInstanceOf(IllegalStateException.class);
        }
        assertThat(limiter.build(() -> "text").join()).isEqualTo("text");
    }

    @Test
    void when_unsent_responses_reach_the_limit_then_others_are_rejected_unless_forced() {
        LargeResponseLimiter limiter = new LargeResponseLimiter(Duration.ofMillis(50), 2L * LARGE);
        Optional<Runnable> first = limiter.reserve(3 * LARGE, false);
        assertThat(first).as("a single response may be larger").isPresent();
        assertThat(limiter.hasRejectedRecently()).isFalse();
        assertThat(limiter.reserve(LARGE, false)).isEmpty();
        assertThat(limiter.hasRejectedRecently()).isTrue();
        assertThat(limiter.reserve(LARGE - 1, false)).as("short").isPresent();
        Optional<Runnable> forced = limiter.reserve(LARGE, true);
        assertThat(forced).isPresent();

        first.orElseThrow().run();
        assertThat(limiter.reserve(LARGE, false)).isPresent();
        assertThat(limiter.reserve(1 + LARGE, false)).isEmpty();
    }
}
