package io.heliograph.failover.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class ElasticPoolTest {

    private static final Duration SOON = Patience.seconds(20);

    private final Semaphore gate = new Semaphore(0);
    private final List<Thread> started = new CopyOnWriteArrayList<>();
    private final List<String> events = new CopyOnWriteArrayList<>();

    private void block(ElasticPool pool, int tasks) {
        for (int i = 0; i < tasks; i++) {
            pool.execute(() -> {
                started.add(Thread.currentThread());
                try {
                    gate.acquire();
                } catch (InterruptedException e) {
                    events.add("interrupted");
                }
            });
        }
        await().atMost(SOON).until(() -> started.size() == tasks);
    }

    @Test
    void when_a_trickle_of_tasks_follows_a_burst_then_the_spare_threads_end() {
        try (ElasticPool pool = new ElasticPool("trickle", 8, Duration.ofSeconds(1))) {
            block(pool, 8);
            gate.release(8);

            await().atMost(SOON).pollInterval(Duration.ofMillis(20)).until(() -> {
                CompletableFuture.runAsync(() -> {}, pool).join();
                return started.stream().filter(Thread::isAlive).count() <= 2;
            });
        }
    }

    @Test
    void when_the_limit_is_reached_then_tasks_wait_and_run_in_order_although_one_fails() {
        try (ElasticPool pool = new ElasticPool("limit", 2)) {
            block(pool, 2);
            pool.execute(() -> events.add("first"));
            pool.execute(() -> {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("expected by the test");
            });
            pool.execute(() -> events.add(Thread.interrupted() ? "interrupted" : "last"));
            await().during(Duration.ofMillis(200)).atMost(SOON).until(events::isEmpty);

            gate.release();

            await().atMost(SOON).until(() -> events.size() == 2);
            assertThat(events).containsExactly("first", "last");
        }
    }

    @Test
    void when_more_tasks_than_the_limit_run_one_after_another_then_each_ends() {
        try (ElasticPool pool = new ElasticPool("sequence", 1)) {
            for (int i = 0; i < 1_000; i++) {
                assertThat(CompletableFuture.runAsync(() -> {}, pool)).succeedsWithin(SOON);
            }
        }
    }

    @Test
    void when_the_pool_is_closed_then_the_running_task_is_interrupted_and_no_other_starts() {
        ElasticPool pool = new ElasticPool("closed", 1);
        block(pool, 1);
        pool.execute(() -> events.add("queued"));

        pool.close();

        assertThatThrownBy(() -> pool.execute(() -> {}))
                .isInstanceOf(RejectedExecutionException.class)
                .hasMessage("this node is shutting down");
        await().atMost(SOON).until(() -> !started.get(0).isAlive());
        assertThat(events).containsExactly("interrupted");
    }
}
