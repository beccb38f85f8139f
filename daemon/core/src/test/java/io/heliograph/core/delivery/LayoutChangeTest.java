package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command.AliasedMaster;
import io.heliograph.command.Command.SubmitMasters;
import io.heliograph.core.delivery.DriftSettings.Policy;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A store that was written with another layout than the configured one. */
class LayoutChangeTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final FakeClock clock = new FakeClock();
    private final FakeStore store = new FakeStore();
    private final StateMachineFixture state = new StateMachineFixture();

    /** Starts a node whose layout has this value for the head key, and lets it check twice for drift. */
    private DeliveryWorker run(String value, Policy policy) {
        KeyLayout layout = KeyLayout.of(Optional.of(Map.of("db/{alias}", value)), Optional.empty(), "mysql/master");
        DeliveryWorker worker = new DeliveryWorker(
                new StoreWithLayout(
                        "consul",
                        "fake",
                        store,
                        layout,
                        state::desired,
                        new QuorumLoss("", Duration.ZERO, () -> Duration.ZERO, new CatchUp()),
                        new CatchUp()),
                new DriftSettings(policy, MINUTE),
                () -> FakeStore.OWNER,
                new Attempts(),
                clock,
                new Random(1));
        state.setListeners(worker::changed, worker::changedAll);
        worker.changedAll();
        checkTwice(worker);
        return worker;
    }

    private void checkTwice(DeliveryWorker worker) {
        for (int i = 0; i < 4; i++) {
            worker.step();
            clock.advance(MINUTE);
        }
    }

    private String head() throws Exception {
        return store.read("db/orders").get(0).value();
    }

    @Test
    void when_the_layout_changes_values_then_they_are_rewritten() throws Exception {
        state.setMaster("orders", "db1:3306");
        run("{ipv4}:3306", Policy.REPAIR);
        assertThat(head()).isEqualTo("10.0.0.1:3306");

        run("{master}", Policy.REPAIR);

        assertThat(head()).isEqualTo("db1:3306");
    }

    @Test
    void when_the_policy_is_alert_then_values_are_rewritten_by_the_next_submit() throws Exception {
        state.setMaster("orders", "db1:3306");
        run("{ipv4}:3306", Policy.ALERT);

        DeliveryWorker worker = run("{master}", Policy.ALERT);
        assertThat(head()).isEqualTo("10.0.0.1:3306");
        assertThat(worker.status().drifted()).isEqualTo(1);
        state.apply(new SubmitMasters(
                "mysql/master",
                List.of(new AliasedMaster(
                        "orders",
                        state.machine()
                                .state()
                                .clusters()
                                .get("orders")
                                .orElseThrow()
                                .master())),
                0));
        checkTwice(worker);

        assertThat(head()).isEqualTo("db1:3306");
        assertThat(worker.status().drifted()).isZero();
    }
}
