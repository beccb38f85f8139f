package io.heliograph.daemon.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LargeResponseLimiterTest {

    private static final ApiResponse RESPONSE = ApiResponse.text(200, "");
    private static final int LARGE = LargeResponseLimiter.LARGE_BYTES;

    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AfterEach
    void stop() {
        threads.shutdownNow();
    }

    @Test
    void when_there_are_many_requests_then_few_responses_are_built_at_a_time_some_wait_and_the_rest_are_rejected()
            throws Exception {
        LargeResponseLimiter limiter = new LargeResponseLimiter(Duration.ofSeconds(20), LARGE);
        CompletableFuture<ApiResponse> built = new CompletableFuture<>();
        AtomicInteger started = new AtomicInteger();
        List<Future<ApiResponse>> pending = new ArrayList<>();
        for (int i = 0; i < LargeResponseLimiter.MAX_BUILDING + LargeResponseLimiter.MAX_WAITING; i++) {
            pending.add(threads.submit(() -> limiter.build(() -> {
                started.incrementAndGet();
                return built.join();
            })));
        }
        await().atMost(Patience.seconds(10)).until(started::get, count -> count == LargeResponseLimiter.MAX_BUILDING);
        await().atMost(Patience.seconds(10)).until(() -> isRejected(limiter));
        assertThat(started).hasValue(LargeResponseLimiter.MAX_BUILDING);

        built.complete(RESPONSE);
        for (Future<ApiResponse> each : pending) {
            assertThat(each.get()).isEqualTo(RESPONSE);
        }
        assertThat(started).hasValue(LargeResponseLimiter.MAX_BUILDING + LargeResponseLimiter.MAX_WAITING);
    }

    /** Sends another request, which waits if there is still room. */
    private boolean isRejected(LargeResponseLimiter limiter) {
        Future<?> another = threads.submit(() -> limiter.build(() -> RESPONSE));
        try {
            another.get(200, TimeUnit.MILLISECONDS);
            return false;
        } catch (ExecutionException e) {
            return e.getCause() instanceof HttpProblem;
        } catch (Exception e) {
            return false;
        }
    }

    @Test
    void when_the_wait_takes_too_long_then_the_request_is_rejected() {
        LargeResponseLimiter limiter = new LargeResponseLimiter(Duration.ofMillis(50), LARGE);
        CompletableFuture<ApiResponse> built = new CompletableFuture<>();
        AtomicInteger started = new AtomicInteger();
        for (int i = 0; i < LargeResponseLimiter.MAX_BUILDING; i++) {
            threads.submit(() -> limiter.build(() -> {
                started.incrementAndGet();
                return built.join();
            }));
        }
        await().atMost(Patience.seconds(10)).until(started::get, count -> count == LargeResponseLimiter.MAX_BUILDING);
        assertThatExceptionOfType(HttpProblem.class)
                .isThrownBy(() -> limiter.build(() -> RESPONSE))
                .withMessageContaining("too many requests");
        built.complete(RESPONSE);
    }

    @Test
    void when_a_build_fails_then_its_permit_is_released() {
        LargeResponseLimiter limiter = new LargeResponseLimiter(Duration.ofMillis(50), LARGE);
        for (int i = 0; i < 3 * LargeResponseLimiter.MAX_BUILDING; i++) {
            assertThatExceptionOfType(IllegalStateException.class)
                    .isThrownBy(() -> limiter.build(() -> {
                        throw new IllegalStateException("expected by this test");
                    }));
        }
        assertThat(limiter.build(() -> RESPONSE)).isEqualTo(RESPONSE);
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
