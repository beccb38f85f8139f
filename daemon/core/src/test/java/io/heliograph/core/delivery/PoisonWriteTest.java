package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.delivery.StoreStatus.State;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoreResult.Unavailable;
import io.heliograph.kv.WriteSet;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A store that never responds to batches with one particular write set, because of a locked row or a packet limit. */
class PoisonWriteTest {

    private static final String BAD = "k100";

    private final OneStore one = new OneStore();
    private final FakeStore store = one.store;
    private final StateMachineFixture state = one.state;
    private final DeliveryWorker worker = one.worker;

    private void timeOutOnBad() {
        store.respondWith((s, set) -> lastBatch().contains(BAD) ? new Unavailable("timed out") : s.write(set));
    }

    private List<String> lastBatch() {
        List<List<WriteSet>> batches = store.batches();
        return batches.get(batches.size() - 1).stream().map(WriteSet::head).toList();
    }

    private void steps(int many) {
        for (int i = 0; i < many; i++) {
            worker.step();
        }
    }

    private void timeOutAlone() {
        timeOutOnBad();
        state.put(BAD, "1");
        steps(3);
        assertThat(worker.status().state()).isEqualTo(State.DOWN);
    }

    @Test
    void when_one_of_many_times_out_then_the_others_are_delivered_and_it_shows_as_parked() {
        for (int i = 0; i < 300; i++) {
            state.put("k" + i, "1");
        }
        timeOutOnBad();
        steps(250);
        assertThat(store.sets()).hasSize(299).doesNotContainKey(BAD);
        assertThat(worker.status().pending()).isEqualTo(1);
        assertThat(worker.status().state()).isEqualTo(State.PARKED);
        assertThat(worker.status().lastError())
                .isEqualTo(BAD + ": this write set times out while others succeed: timed out");
    }

    /** Each timeout takes seconds. */
    @Test
    void when_one_of_the_newest_times_out_then_a_newer_one_waits_for_a_single_timeout() {
        for (int i = 0; i < 1_000; i++) {
            state.put("old" + i, "1");
        }
        state.put(BAD, "1");
        state.put("new", "1");
        timeOutOnBad();
        int timeouts = 0;
        while (!store.sets().containsKey("new")) {
            int before = store.attempts();
            worker.step();
            timeouts += store.attempts() > before && lastBatch().contains(BAD) ? 1 : 0;
            assertThat(timeouts).isLessThanOrEqualTo(1);
        }
    }

    @Test
    void when_changes_are_continuous_then_heads_that_timed_out_once_are_still_written() {
        for (int i = 0; i < 8; i++) {
            state.put("late" + i, "1");
        }
        store.respondWith((s, set) -> new Unavailable("timed out"));
        worker.step();
        store.respondWith(FakeStore::write);
        for (int i = 0; i < 50; i++) {
            state.put("busy", Integer.toString(i));
            worker.step();
        }
        assertThat(store.sets()).hasSize(9);
    }

    @Test
    void when_one_timed_out_alone_and_another_is_added_then_the_new_one_goes_first_and_alone() {
        timeOutAlone();
        state.put("new", "1");
        worker.step();
        assertThat(lastBatch()).containsExactly("new");
        assertThat(store.sets()).containsOnlyKeys("new");
        worker.step();
        assertThat(worker.status().state()).isEqualTo(State.PARKED);
    }

    @Test
    void when_a_write_is_poison_then_it_is_only_tried_alone_with_growing_pauses() {
        timeOutAlone();
        state.put("new", "1");
        steps(2);
        int tried = 0;
        for (int second = 0; second < 600; second++) {
            state.put("x" + second % 7, "" + second);
            worker.step();
            assertThat(lastBatch()).doesNotContain(BAD);
            assertThat(worker.status().pending()).isEqualTo(1);
            int before = store.attempts();
            worker.step();
            tried += store.attempts() - before;
            one.clock.advance(Duration.ofSeconds(1));
        }
        assertThat(tried).isBetween(8, 14);
    }

    @Test
    void when_the_store_accepts_a_poison_write_again_then_it_is_delivered_after_its_pause() {
        timeOutAlone();
        state.put("new", "1");
        steps(2);
        store.heal();
        one.clock.advance(DeliveryWorker.PARKED_PAUSE);
        worker.step();
        assertThat(store.sets()).isEqualTo(state.writeSets());
        assertThat(worker.status().state()).isEqualTo(State.UP);
        assertThat(worker.status().lastError()).isEmpty();
    }

    @Test
    void when_the_store_was_down_then_no_write_is_poison_and_all_are_delivered_within_a_few_steps() {
        store.respondWith((s, set) -> new Unavailable("connection refused"));
        for (int i = 0; i < 300; i++) {
            state.put("k" + i, "1");
        }
        steps(400);
        assertThat(worker.status().state()).isEqualTo(State.DOWN);
        store.heal();
        steps(12);
        assertThat(store.sets()).isEqualTo(state.writeSets());
        assertThat(worker.status().state()).isEqualTo(State.UP);
    }

    @Test
    void when_the_store_is_up_again_then_poison_writes_are_retried_at_once() {
        timeOutAlone();
        state.put("new", "1");
        steps(2);
        store.respondWith((s, set) -> new Unavailable("connection refused"));
        state.put("new", "2");
        worker.step();
        assertThat(worker.status().state()).isEqualTo(State.DOWN);
        store.heal();
        steps(3);
        assertThat(store.sets()).isEqualTo(state.writeSets());
    }

    @Test
    void when_the_store_responded_to_some_of_a_batch_then_the_pause_is_short() {
        store.respondWith((s, set) -> set.head().endsWith("7") ? busy() : s.write(set));
        for (int i = 0; i < 100; i++) {
            state.put("k" + i, "1");
        }
        assertThat(worker.step()).isLessThanOrEqualTo(Backoff.FIRST);
        state.put("k1", "2");
        assertThat(worker.step()).isLessThanOrEqualTo(Backoff.FIRST);
        assertThat(worker.status().pending()).isEqualTo(10);
    }

    private static StoreResult busy() {
        return new Unavailable("timed out");
    }
}
