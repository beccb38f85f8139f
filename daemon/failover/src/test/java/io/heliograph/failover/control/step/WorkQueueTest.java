package io.heliograph.failover.control.step;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.model.Moment;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WorkQueueTest {

    private static final Call.Probe PROBE =
            new Call.Probe(Monitoring.Kind.MYSQL, new HostPort("db1", 3306), Duration.ZERO);
    private static final Moment START = new Moment(0);

    private final WorkQueue queue = new WorkQueue();
    private final List<Priority> started = new ArrayList<>();
    private long completed;
    private boolean isDelayed;

    private void submit(Object key, Priority priority) {
        queue.submit(key, priority, "orders", () -> {
            queue.onStarted(started.size(), PROBE, START);
            started.add(priority);
        });
    }

    private void submitMany(int count, Priority priority) {
        IntStream.range(0, count).forEach(i -> submit(new Object(), priority));
    }

    private void run(boolean failoversWait) {
        queue.run(failoversWait, isDelayed, task -> task.action().run());
    }

    private void complete(int calls, boolean failoversWait) {
        for (int i = 0; i < calls; i++) {
            run(failoversWait);
            queue.release(completed++);
        }
    }

    @Test
    void when_tasks_wait_then_the_most_urgent_starts_first() {
        Stream.of(Priority.values()).sorted(Comparator.reverseOrder()).forEach(each -> submit(each, each));

        run(false);

        assertThat(started).containsExactly(Priority.values());
    }

    @Test
    void when_a_waiting_task_becomes_urgent_then_it_runs_once_with_its_new_priority() {
        submit("round", Priority.ROUTINE);
        submit("probe", Priority.MASTER_PROBE);
        submit("round", Priority.RUNNING);

        run(false);

        assertThat(started).containsExactly(Priority.RUNNING, Priority.MASTER_PROBE);
    }

    @Test
    void when_urgent_work_never_ends_then_it_gets_most_turns_and_every_priority_gets_some() {
        Stream.of(Priority.values()).forEach(each -> submitMany(4_000, each));

        complete(2_500, true);

        List<Priority> latest = started.subList(500, 2_500);
        assertThat(latest).contains(Priority.values());
        assertThat(Collections.frequency(latest, Priority.RUNNING)).isGreaterThan(1_400);
        assertThat(Collections.frequency(latest, Priority.ROUTINE)).isLessThan(6);
    }

    @Test
    void when_failovers_wait_for_evidence_then_routine_work_does_not_take_the_free_room() {
        submitMany(10, Priority.ROUTINE);

        run(true);

        assertThat(started).isEmpty();
    }

    @Test
    void when_silent_servers_fill_the_capacity_then_other_work_starts_before_they_time_out() {
        IntStream.range(0, 100).forEach(i -> queue.onProbeLatency(Duration.ofMillis(70)));
        submitMany(WorkQueue.MAX_CAPACITY + 1, Priority.MASTER_PROBE);
        run(false);
        assertThat(started).hasSize(WorkQueue.MAX_CAPACITY);

        queue.tick(START.plus(Duration.ofMillis(300)));
        run(false);

        assertThat(started).hasSize(WorkQueue.MAX_CAPACITY + 1);
    }

    @ParameterizedTest
    @CsvSource({"70, 32", "800, 16"})
    void when_some_probes_are_slow_then_only_the_fastest_decides_the_capacity(long fastestMillis, int rounds) {
        submitMany(WorkQueue.MAX_CAPACITY, Priority.MASTER_PROBE);
        run(false);
        queue.onProbeLatency(Duration.ofMillis(fastestMillis));
        queue.onProbeLatency(Duration.ofMillis(1_900));

        queue.tick(START);

        assertThat(queue.maxRounds()).isEqualTo(rounds);
    }

    @Test
    void when_a_cluster_is_removed_then_its_tasks_do_not_run() {
        submitMany(3, Priority.DUE);

        queue.cancel("orders");
        run(false);

        assertThat(started).isEmpty();
    }

    @Test
    void when_failovers_wait_for_a_delayed_node_then_probes_get_only_their_share_until_it_has_caught_up() {
        submitMany(40, Priority.MASTER_PROBE);
        submitMany(16, Priority.DUE);

        isDelayed = true;
        run(true);
        assertThat(Collections.frequency(started, Priority.MASTER_PROBE)).isEqualTo(2);

        isDelayed = false;
        run(true);
        assertThat(started).hasSize(WorkQueue.MAX_CAPACITY / 4);
    }

    @Test
    void when_a_delayed_node_has_no_urgent_work_then_its_probes_go_on() {
        submitMany(40, Priority.REPLICA_PROBE);
        isDelayed = true;

        complete(40, true);

        assertThat(started).hasSize(40);
    }
}
