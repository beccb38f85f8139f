package io.heliograph.core.delivery;

import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import java.time.Duration;
import java.util.Random;

/** A worker with a fake store, the state that it delivers, and a clock. */
final class OneStore {

    final FakeClock clock = new FakeClock();
    final FakeStore store = new FakeStore();
    final StateMachineFixture state = new StateMachineFixture();
    final Attempts metrics = new Attempts();
    final DeliveryWorker worker;

    OneStore() {
        this(KeyLayout.CLASSIC, DriftSettings.DEFAULT);
    }

    OneStore(KeyLayout layout, DriftSettings drift) {
        worker = new DeliveryWorker(
                new StoreWithLayout(
                        "consul",
                        "fake",
                        store,
                        layout,
                        state::desired,
                        new QuorumLoss("", Duration.ZERO, () -> Duration.ZERO, new CatchUp()),
                        new CatchUp()),
                drift,
                () -> FakeStore.OWNER,
                metrics,
                clock,
                new Random(7));
        state.setListeners(worker::changed, worker::changedAll);
    }
}
