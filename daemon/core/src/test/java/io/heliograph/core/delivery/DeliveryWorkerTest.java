package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.delivery.StoreStatus.State;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.LogLines;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoreResult.Conflict;
import io.heliograph.kv.StoreResult.Fenced;
import io.heliograph.kv.StoreResult.Indeterminate;
import io.heliograph.kv.StoreResult.Rejected;
import io.heliograph.kv.StoreResult.Unavailable;
import io.heliograph.kv.WriteSet;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("captures the log of the whole JVM")
class DeliveryWorkerTest {

    private static final Duration MINUTE = Duration.ofSeconds(60);

    private final OneStore one = new OneStore();
    private final FakeClock clock = one.clock;
    private final FakeStore store = one.store;
    private final StateMachineFixture state = one.state;
    private final Attempts metrics = one.metrics;
    private final DeliveryWorker worker = one.worker;

    @Test
    void when_nothing_is_due_then_the_store_is_not_called() {
        assertThat(worker.step()).isZero();
        assertThat(store.attempts()).isZero();
    }

    @Test
    void when_a_head_changed_several_times_then_only_the_newest_is_written() {
        state.put("k", "1");
        state.put("k", "2");
        state.put("k", "3");
        assertThat(worker.step()).isZero();
        assertThat(store.written()).containsExactly(state.writeSet("k"));
        assertThat(store.sets().get("k").entries()).containsExactly(new Entry("k", "3"));
        assertThat(metrics.results).containsExactly("consul DELIVERED");
        assertThat(metrics.timed).isEqualTo(1);
    }

    @Test
    void when_a_head_is_delivered_then_it_is_not_written_again() {
        state.put("k", "1");
        worker.step();
        worker.changed(List.of("k", "nosuch"));
        worker.changedAll();
        assertThat(worker.step()).isZero();
        assertThat(worker.step()).isZero();
        assertThat(store.attempts()).isEqualTo(1);
    }

    @Test
    void when_many_heads_changed_then_batches_are_limited_and_oldest_first() {
        for (int i = 0; i < 300; i++) {
            state.put("k" + i, "1");
        }
        worker.step();
        worker.step();
        worker.step();
        assertThat(store.batches()).extracting(List::size).containsExactly(128, 128, 44);
        assertThat(store.written().get(0).head()).isEqualTo("k0");
        assertThat(store.sets()).isEqualTo(state.writeSets());
    }

    @Test
    void when_a_store_is_down_during_many_changes_then_each_head_is_written_once() {
        store.respondWith((s, set) -> new Unavailable("connection refused"));
        for (int i = 0; i < 3000; i++) {
            state.put("k" + i % 3, "v" + i);
            if (i % 100 == 0) {
                worker.step();
            }
        }
        assertThat(worker.status().pending()).isEqualTo(3);
        int before = store.attempts();
        store.heal();
        worker.step();
        worker.step();
        assertThat(store.attempts()).isEqualTo(before + 2);
        assertThat(store.written()).hasSize(3);
        assertThat(store.sets()).isEqualTo(state.writeSets());
    }

    @Test
    void when_a_store_is_unavailable_then_all_heads_stay_due_and_pauses_grow_to_a_cap() {
        state.put("a", "1");
        state.put("b", "1");
        store.respondWith((s, set) -> new Unavailable("connection refused"));
        long full = 100;
        for (int i = 0; i < 12; i++) {
            assertThat(worker.step().toMillis()).isBetween(full / 2, full);
            full = Math.min(1000, full * 2);
        }
        assertThat(store.batches().get(0)).hasSize(2);
        assertThat(store.batches().stream().skip(1).flatMap(List::stream).map(WriteSet::head))
                .as("then one at a time, in turn")
                .containsExactly("a", "b", "a", "b", "a", "b", "a", "b", "a", "b", "a");
        assertThat(worker.status().state()).isEqualTo(State.DOWN);
        assertThat(worker.status().lastError()).isEqualTo("connection refused");
    }

    @Test
    void when_a_store_is_up_again_then_it_gets_all_heads_and_the_next_outage_begins_with_short_pauses() {
        state.put("a", "1");
        store.respondWith((s, set) -> new Unavailable("connection refused"));
        for (int i = 0; i < 12; i++) {
            worker.step();
        }
        store.heal();
        assertThat(worker.step()).isZero();
        assertThat(store.sets()).isEqualTo(state.writeSets());
        assertThat(worker.status().state()).isEqualTo(State.UP);
        assertThat(worker.status().lastError()).isEmpty();
        state.put("a", "2");
        store.respondWith((s, set) -> new Unavailable("connection refused"));
        assertThat(worker.step()).isLessThanOrEqualTo(Duration.ofMillis(100));
    }

    @Test
    void when_a_store_requests_a_pause_then_it_is_limited_to_a_minute() {
        state.put("a", "1");
        store.respondWith((s, set) -> new Unavailable("busy", Duration.ofSeconds(30)));
        assertThat(worker.step()).isEqualTo(Duration.ofSeconds(30));
        store.respondWith((s, set) -> new Unavailable("busy", Duration.ofDays(1)));
        assertThat(worker.step()).isEqualTo(MINUTE);
    }

    @Test
    void when_one_head_is_rejected_then_it_is_parked_and_the_others_are_delivered() {
        state.put("good1", "1");
        state.put("bad", "1");
        state.put("good2", "1");
        reject("bad");
        assertThat(worker.step()).isZero();
        assertThat(store.sets()).containsOnlyKeys("good1", "good2");
        assertThat(worker.status().state()).isEqualTo(State.PARKED);
        assertThat(worker.status().pending()).isEqualTo(1);
        state.put("good1", "2");
        worker.step();
        assertThat(store.batches().get(1)).containsExactly(state.writeSet("good1"));
    }

    private void reject(String head) {
        store.respondWith((s, set) -> set.head().equals(head) ? new Rejected("too large") : s.write(set));
    }

    @Test
    void when_a_head_is_rejected_then_status_shows_the_reason() {
        state.put("bad", "1");
        reject("bad");
        worker.step();
        assertThat(worker.status().lastError()).isEqualTo("bad: too large");
    }

    @Test
    void when_a_parked_head_changes_then_it_is_retried_at_once() {
        state.put("bad", "1");
        reject("bad");
        worker.step();
        store.heal();
        state.put("bad", "2");
        worker.step();
        assertThat(store.sets()).isEqualTo(state.writeSets());
    }

    @Test
    void when_the_store_holds_a_newer_revision_then_it_shows_as_fenced_and_ours_as_pending() {
        WriteSet newer = new WriteSet(Revision.of(2, 1), List.of(new Entry("k", "theirs")));
        store.write(newer);
        state.put("k", "ours");
        assertThat(worker.step()).isZero();
        worker.step();
        assertThat(store.attempts()).isEqualTo(1);
        assertThat(store.sets().get("k")).isEqualTo(newer);
        assertThat(worker.status().state()).isEqualTo(State.FENCED);
        assertThat(worker.status().lastError()).isEqualTo("the store's revision 2199023255553 of k is newer than ours");
        assertThat(worker.status().pending()).isEqualTo(1);
        assertThat(worker.isHeld("k", state.writeSet("k").revision())).isFalse();
    }

    @Test
    void when_the_newer_revision_is_gone_then_ours_is_delivered_after_the_pause() {
        store.respondWith((s, set) -> new Fenced(Revision.of(2, 1)));
        state.put("k", "ours");
        worker.step();
        store.heal();
        clock.advance(DeliveryWorker.PARKED_PAUSE);
        worker.step();
        assertThat(store.sets()).isEqualTo(state.writeSets());
        assertThat(worker.status().state()).isEqualTo(State.UP);
        assertThat(worker.status().pending()).isZero();
        assertThat(worker.status().lastError()).isEmpty();
    }

    /** A Consul that has just started does not know its tokens yet. */
    @Test
    void when_a_store_rejects_what_it_accepts_a_moment_later_then_the_write_is_delivered_within_a_second() {
        store.respondWith((s, set) -> new Rejected("ACL not found"));
        state.put("k", "ours");
        worker.step();
        store.heal();
        clock.advance(Duration.ofSeconds(1));
        worker.step();
        assertThat(store.sets()).isEqualTo(state.writeSets());
    }

    @Test
    void when_a_store_has_rejected_writes_for_an_hour_then_all_are_delivered_within_a_second_of_the_repair() {
        store.respondWith((s, set) -> new Rejected("permission denied"));
        IntStream.range(0, 20).forEach(i -> state.put("k" + i, "ours"));
        for (int second = 0; second < 3_600; second++) {
            worker.step();
            clock.advance(Duration.ofSeconds(1));
        }
        assertThat(store.attempts()).as("one a second, whatever their number").isBetween(3_600, 3_620);

        store.heal();
        worker.step();
        worker.step();

        assertThat(store.sets()).isEqualTo(state.writeSets());
        assertThat(worker.status().state()).isEqualTo(State.UP);
    }

    @Test
    void when_a_master_is_unpublishable_then_the_store_stays_up_and_takes_it_as_soon_as_it_can() {
        StoreResult.Unpublishable problem = new StoreResult.Unpublishable("the name is taken", false);
        store.respondWith((s, set) -> set.head().equals("bad") ? problem : s.write(set));
        state.put("bad", "1");
        state.put("good", "1");
        worker.step();
        clock.advance(MINUTE);
        worker.step();

        assertThat(worker.unpublishable(10)).isEqualTo(Map.of("bad", problem));
        assertThat(worker.isHeld("bad", state.writeSet("bad").revision())).isFalse();
        assertThat(worker.status().state()).isEqualTo(State.UP);
        assertThat(worker.status().lagMillis()).isZero();

        store.heal();
        clock.advance(Duration.ofSeconds(1));
        worker.step();
        assertThat(store.sets()).isEqualTo(state.writeSets());
        assertThat(worker.unpublishable(10)).isEmpty();
    }

    @Test
    void when_a_fenced_head_is_delivered_then_the_store_is_not_fenced_any_more() {
        store.write(new WriteSet(Revision.of(1, 2), List.of(new Entry("k", "theirs"))));
        state.put("k", "1");
        worker.step();
        state.put("x", "1");
        state.put("k", "2");
        worker.step();
        assertThat(worker.status().state()).isEqualTo(State.UP);
        assertThat(store.sets()).isEqualTo(state.writeSets());
    }

    @Test
    void when_another_client_writes_at_the_same_time_then_the_head_is_retried_and_the_store_is_not_down() {
        state.put("k", "1");
        store.respondWith((s, set) -> new Conflict("changed by another"));
        assertThat(worker.step()).isPositive();
        assertThat(worker.status().state()).isEqualTo(State.UP);
        assertThat(worker.status().lastError()).isEqualTo("k: changed by another");
        store.heal();
        assertThat(worker.step()).isZero();
        assertThat(store.sets()).isEqualTo(state.writeSets());
    }

    @Test
    void when_a_response_was_lost_then_the_head_is_retried_until_the_result_is_known() {
        state.put("k", "1");
        store.respondWith((s, set) -> {
            s.write(set);
            return new Indeterminate("connection reset");
        });
        assertThat(worker.step()).isPositive();
        assertThat(worker.isHeld("k", state.writeSet("k").revision())).isFalse();
        assertThat(worker.status().state()).isEqualTo(State.DOWN);
        store.heal();
        assertThat(worker.step()).isZero();
        assertThat(metrics.results).containsExactly("consul INDETERMINATE", "consul ALREADY_CURRENT");
        assertThat(store.written()).hasSize(1);
        assertThat(worker.isHeld("k", state.writeSet("k").revision())).isTrue();
    }

    @Test
    void when_an_adapter_throws_then_the_head_is_retried() {
        state.put("k", "1");
        store.respondWith((s, set) -> {
            throw new IllegalStateException("a bug");
        });
        assertThat(worker.step()).isPositive();
        assertThat(worker.status().lastError()).contains("a bug");
        store.heal();
        worker.step();
        assertThat(store.sets()).isEqualTo(state.writeSets());
    }

    @Test
    void when_a_head_changes_during_its_delivery_then_it_is_delivered_again() {
        state.put("k", "1");
        AtomicBoolean once = new AtomicBoolean();
        store.respondWith((s, set) -> {
            if (once.compareAndSet(false, true)) {
                state.put("k", "2");
            }
            return s.write(set);
        });
        worker.step();
        assertThat(worker.status().pending()).isEqualTo(1);
        worker.step();
        assertThat(store.written())
                .extracting(set -> set.entries().get(0).value())
                .containsExactly("1", "2");
        assertThat(worker.status().pending()).isZero();
    }

    @Test
    void when_write_sets_are_pending_then_status_shows_their_number_and_age() {
        state.put("a", "1");
        clock.advance(Duration.ofSeconds(5));
        state.put("b", "1");
        clock.advance(Duration.ofSeconds(2));
        StoreStatus waiting = worker.status();
        assertThat(waiting.pending()).isEqualTo(2);
        assertThat(waiting.lagMillis()).isEqualTo(7000);
        assertThat(waiting.headRevision()).isEqualTo(Revision.of(1, 2));
        assertThat(waiting.deliveredRevision()).isEqualTo(Revision.NONE);
        worker.step();
        assertThat(worker.status())
                .isEqualTo(new StoreStatus(
                        "consul",
                        "fake",
                        State.UP,
                        Revision.of(1, 2),
                        Revision.of(1, 2),
                        0,
                        0,
                        0,
                        Optional.empty(),
                        "",
                        false));
    }

    /** After a start or an outage, thousands of write sets are compared. */
    @Test
    void when_a_master_changes_while_many_write_sets_wait_then_the_newest_are_in_the_next_batches() {
        for (int i = 0; i < 1_000; i++) {
            state.put("k" + i, "1");
        }
        worker.changedAll();
        worker.step();
        state.put("k500", "2");
        worker.step();
        assertThat(store.sets().get("k500").entries().get(0).value()).isEqualTo("2");
        assertThat(store.batches().get(1)).hasSizeLessThan(20);

        store.respondWith((s, set) -> new Unavailable("connection refused"));
        state.put("k1", "2");
        worker.step();
        state.put("k2", "2");
        worker.step();
        store.heal();
        worker.step(); // shows that the store is up again
        worker.step();
        worker.step();
        assertThat(store.sets().get("k1").entries().get(0).value()).isEqualTo("2");
        assertThat(store.sets().get("k2").entries().get(0).value()).isEqualTo("2");
    }

    @Test
    void when_a_snapshot_replaces_the_state_then_only_the_difference_is_delivered() {
        state.put("same", "1");
        state.put("k", "1");
        worker.step();
        StateMachineFixture ahead = new StateMachineFixture();
        ahead.put("same", "1");
        ahead.put("k", "1");
        ahead.put("k", "2");
        ahead.put("new", "1");
        state.machine().restore(ahead.machine().snapshot());
        worker.step();
        assertThat(store.batches().get(1)).extracting(WriteSet::head).containsExactly("new", "k");
        assertThat(store.sets()).isEqualTo(ahead.writeSets());
    }

    @Test
    void when_a_cluster_replaces_a_plain_entry_then_the_old_head_is_not_pending() {
        state.put("mysql/master/a/port", "x");
        state.setMaster("a", "db1:3306");
        assertThat(worker.step()).isZero();
        assertThat(store.written()).extracting(WriteSet::head).containsExactly("mysql/master/a");
        assertThat(worker.status().pending()).isZero();
        assertThat(worker.status().lagMillis()).isZero();
    }

    @Test
    void when_a_store_goes_down_and_up_then_each_change_is_logged_once() {
        try (LogLines lines = LogLines.of(StoreHealth.class.getName())) {
            store.respondWith((s, set) -> new Unavailable("connection refused"));
            state.put("k", "1");
            for (int i = 0; i < 5; i++) {
                worker.step();
                clock.advance(MINUTE);
            }
            store.heal();
            worker.step();

            assertThat(lines.messages())
                    .containsExactly(
                            "Store consul is down: connection refused; retrying",
                            "Store consul is up again; 0 write sets to compare");
        }
    }
}
