package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command.DeleteCluster;
import io.heliograph.command.Command.DeleteEntry;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Delivery to a store with a configured layout. */
class DeliveryLayoutTest {

    private static final KeyLayout LAYOUT =
            KeyLayout.of(Optional.of(Map.of("db/{alias}/rw", "{master}")), Optional.empty(), "mysql/master");

    private final OneStore one = new OneStore(LAYOUT, DriftSettings.DEFAULT);
    private final FakeClock clock = one.clock;
    private final FakeStore store = one.store;
    private final StateMachineFixture state = one.state;
    private final DeliveryWorker worker = one.worker;

    @Test
    void when_a_master_is_set_and_deleted_then_the_keys_of_the_layout_are_written_and_deleted() throws Exception {
        state.setMaster("orders", "db1:3306");
        worker.step();
        assertThat(store.read(""))
                .extracting(entry -> entry.key() + "=" + entry.value())
                .containsExactly("db/orders/rw=db1:3306");
        assertThat(worker.status().pending()).isZero();

        state.apply(new DeleteCluster("orders"));
        worker.step();

        assertThat(store.read("")).isEmpty();
        assertThat(store.sets().get("db/orders/rw").isDeletion()).isTrue();
        assertThat(worker.status().pending()).isZero();
    }

    @Test
    void when_a_key_of_the_layout_was_changed_manually_then_it_is_repaired() {
        state.setMaster("orders", "db1:3306");
        worker.step();
        worker.step();
        store.changeManually("db/orders/rw", "other:1");
        clock.advance(Duration.ofMinutes(6));

        worker.step();
        worker.step();

        assertThat(store.hasManualChanges()).isFalse();
        assertThat(worker.status().drifted()).isZero();
    }

    @Test
    void when_a_plain_entry_has_a_key_of_the_layout_then_it_is_parked_and_the_others_are_delivered() {
        state.put("db/users/rw", "mine");
        state.put("feature/x", "on");
        worker.step();

        assertThat(worker.status().state()).isEqualTo(StoreStatus.State.PARKED);
        assertThat(worker.status().lastError()).contains("'db/users/rw'").contains("layout");
        assertThat(store.sets()).containsOnlyKeys("feature/x");
    }

    @Test
    void when_a_plain_entry_with_a_key_of_the_layout_is_deleted_then_the_master_stays() {
        state.setMaster("users", "db1:3306");
        worker.step();
        state.put("db/users/rw", "mine");
        worker.step();
        state.apply(new DeleteEntry("db/users/rw"));
        worker.step();
        clock.advance(Duration.ofMinutes(6));
        worker.step();

        assertThat(store.sets().get("db/users/rw").entries().get(0).value()).isEqualTo("db1:3306");
        assertThat(worker.status().state()).isEqualTo(StoreStatus.State.UP);
        assertThat(worker.status().pending()).isZero();
    }

    @Test
    void when_a_plain_entry_is_older_than_the_layout_then_its_deletion_reaches_the_store() {
        state.put("db/users/rw", "mine");
        store.write(state.writeSet("db/users/rw"));

        state.apply(new DeleteEntry("db/users/rw"));
        worker.step();

        assertThat(store.sets().get("db/users/rw").isDeletion()).isTrue();
        assertThat(worker.status().state()).isEqualTo(StoreStatus.State.UP);
        assertThat(worker.status().pending()).isZero();
    }
}
