package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.kv.StoreResult;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A store that is down for 100,000 writes. */
@Tag("ci")
class LongOutageTest {

    private static final int WRITES = 100_000;
    private static final int KEYS = 50;
    private static final int STEP_EVERY = 100;

    private final OneStore one = new OneStore();
    private final FakeStore store = one.store;
    private final StateMachineFixture state = one.state;
    private final DeliveryWorker worker = one.worker;

    @Test
    void when_a_store_is_down_for_many_writes_then_only_the_newest_of_each_key_is_kept_and_written() {
        store.respondWith((s, set) -> new StoreResult.Unavailable("connection refused"));
        for (int i = 0; i < WRITES; i++) {
            state.put("k" + i % KEYS, Integer.toString(i));
            if (i % STEP_EVERY == 0) {
                worker.step();
                assertThat(worker.status().pending()).isLessThanOrEqualTo(KEYS);
            }
        }
        assertThat(store.batches()).allMatch(batch -> batch.size() <= KEYS);

        store.heal();
        for (int doubled = 1; doubled <= KEYS; doubled *= 2) {
            worker.step();
        }

        assertThat(store.written()).hasSize(KEYS);
        assertThat(store.sets()).isEqualTo(state.writeSets());
        assertThat(worker.status().pending()).isZero();
    }
}
