package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command.RemoveCluster;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.fsm.MasterHistory;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeliveryTimesTest {

    private final StateMachineFixture state = new StateMachineFixture();
    private final FakeClock clock = new FakeClock();
    private final Map<String, Revision> held = new HashMap<>();
    private final List<Duration> arrived = new ArrayList<>();
    private final DeliveryTimes times =
            new DeliveryTimes(() -> state.machine().state(), "mysql/master", clock, arrived::add);

    private void update() {
        times.update((head, revision) -> !revision.isNewerThan(held.getOrDefault(head, Revision.NONE)));
    }

    @BeforeEach
    void start() {
        update();
    }

    private static Revision revision(long index) {
        return Revision.of(1, index);
    }

    @Test
    void when_a_master_change_was_delivered_then_its_first_time_stays() {
        state.setMaster("a", "db1:1");
        state.setMaster("a", "db2:1");
        state.setMaster("b", "db1:1");
        update();
        assertThat(times.times()).isEmpty();
        held.put("mysql/master/a", revision(2));
        Instant first = clock.instant();
        update();
        clock.advance(Duration.ofSeconds(5));
        held.put("mysql/master/b", revision(3));
        update();
        assertThat(times.times()).containsExactly(Map.entry(revision(2), first));
    }

    @Test
    void when_a_newer_master_change_was_delivered_instead_then_the_older_one_is_skipped() {
        for (int i = 1; i <= 3; i++) {
            state.setMaster("a", "db" + i + ":1");
        }
        update();
        held.put("mysql/master/a", revision(3));
        update();
        assertThat(times.times().keySet()).containsExactly(revision(2), revision(3));
        assertThat(arrived).hasSize(2);
        assertThat(times.skipped())
                .containsExactly(new SkippedMaster(revision(2).value(), HostPort.parse("db2:1")));
    }

    @Test
    void when_a_master_was_delivered_although_the_next_one_was_committed_then_it_is_not_skipped() {
        for (int i = 1; i <= 3; i++) {
            state.setMaster("a", "db" + i + ":1");
        }
        for (int i = 2; i <= 3; i++) {
            held.put("mysql/master/a", revision(i));
            update();
        }
        assertThat(times.times()).hasSize(2);
        assertThat(times.skipped()).isEmpty();
    }

    @Test
    void when_a_master_change_is_older_than_this_process_then_its_time_is_unknown() {
        state.setMaster("a", "db1:1");
        state.setMaster("a", "db2:1");
        DeliveryTimes restarted = new DeliveryTimes(() -> state.machine().state(), "mysql/master", clock, arrived::add);
        restarted.update((head, revision) -> true);
        assertThat(restarted.times()).containsExactly(Map.entry(revision(2), DeliveryTimes.UNKNOWN));
        assertThat(arrived).isEmpty();
    }

    @Test
    void when_the_cluster_is_removed_then_its_master_changes_still_get_their_time() {
        state.setMaster("a", "db1:1");
        state.setMaster("a", "db2:1");
        state.apply(new RemoveCluster("a"));
        held.put("mysql/master/a", revision(2));
        update();
        assertThat(times.times()).containsOnlyKeys(revision(2));
    }

    @Test
    void when_the_history_drops_master_changes_then_their_times_are_removed() {
        state.setMaster("never", "db1:1");
        state.setMaster("never", "db2:1");
        state.setMaster("a", "db0:1");
        held.put("mysql/master/a", revision(1_000_000));
        for (int i = 1; i <= MasterHistory.CAPACITY + 10; i++) {
            state.setMaster("a", "db" + i + ":1");
            update();
        }
        assertThat(times.times()).hasSize(MasterHistory.CAPACITY);
        held.put("mysql/master/never", revision(1_000_000));
        update();
        assertThat(times.times()).hasSize(MasterHistory.CAPACITY).doesNotContainKey(revision(2));
    }
}
