package io.heliograph.failover.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class SharedBarrierTest {

    private final List<CompletableFuture<Long>> begun = new ArrayList<>();
    private final SharedBarrier barrier = new SharedBarrier(() -> {
        begun.add(new CompletableFuture<>());
        return begun.get(begun.size() - 1);
    });

    @Test
    void when_callers_arrive_during_a_barrier_then_they_share_the_next_one() {
        CompletableFuture<?> first = barrier.pass();
        CompletableFuture<?> second = barrier.pass();
        CompletableFuture<?> third = barrier.pass();

        begun.get(0).complete(1L);

        assertThat(first).isCompleted();
        assertThat(List.of(second, third)).noneMatch(CompletableFuture::isDone);
        begun.get(1).complete(2L);
        assertThat(List.of(second, third)).allMatch(CompletableFuture::isDone);
        assertThat(begun).hasSize(2);
    }

    @Test
    void when_a_barrier_fails_then_only_its_own_callers_do() {
        CompletableFuture<?> first = barrier.pass();
        CompletableFuture<?> second = barrier.pass();

        begun.get(0).completeExceptionally(new TimeoutException());
        begun.get(1).complete(2L);

        assertThat(first).isCompletedExceptionally();
        assertThat(second).isCompleted();
        assertThat(barrier.pass()).isNotDone();
        assertThat(begun).hasSize(3);
    }
}
