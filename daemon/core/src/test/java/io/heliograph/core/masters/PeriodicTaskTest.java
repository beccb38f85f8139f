package io.heliograph.core.masters;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PeriodicTaskTest {

    private static final Duration SOON = Duration.ofMillis(1);

    private final LinkedBlockingQueue<String> runs = new LinkedBlockingQueue<>();

    private void awaitRun() throws InterruptedException {
        assertThat(runs.poll(Patience.seconds(30).toSeconds(), TimeUnit.SECONDS))
                .isEqualTo("run");
    }

    @Test
    void when_a_task_has_nothing_to_do_then_it_runs_once_for_each_change() throws InterruptedException {
        try (PeriodicTask task = new PeriodicTask("test", SOON, () -> {
            runs.add("run");
            return PeriodicTask.UNTIL_WOKEN;
        })) {
            task.start();
            for (int i = 0; i < 100; i++) {
                awaitRun();
                assertThat(runs).isEmpty();
                task.wake();
            }
        }
    }

    /** The task has read the state already: it must read it again. */
    @Test
    void when_the_state_changes_during_a_run_then_another_run_follows() throws InterruptedException {
        PeriodicTask[] task = new PeriodicTask[1];
        int[] count = new int[1];
        task[0] = new PeriodicTask("test", SOON, () -> {
            if (count[0]++ == 0) {
                task[0].wake();
            }
            runs.add("run");
            return PeriodicTask.UNTIL_WOKEN;
        });
        try (PeriodicTask started = task[0]) {
            started.start();
            awaitRun();
            awaitRun();
        }
    }

    @Test
    void when_a_task_fails_then_it_runs_again() throws InterruptedException {
        try (PeriodicTask task = PeriodicTask.start("test", SOON, () -> {
            runs.add("run");
            throw new IllegalStateException("broken");
        })) {
            awaitRun();
            awaitRun();
        }
    }
}
