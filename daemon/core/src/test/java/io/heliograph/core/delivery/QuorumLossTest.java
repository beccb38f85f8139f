package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.kv.Entry;
import io.heliograph.kv.StoreResult.Unavailable;
import io.heliograph.kv.WriteSet;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A store whose master keys are blanked while its node is isolated. */
class QuorumLossTest {

    private final FakeStore store = new FakeStore();
    private final StateMachineFixture state = new StateMachineFixture();
    private Duration lastContact = Duration.ZERO;
    private final CatchUp catchUp = new CatchUp();
    private Duration limit = Duration.ofSeconds(30);
    private DriftSettings.Policy policy = DriftSettings.Policy.REPAIR;
    private DeliveryWorker worker = worker();

    private DeliveryWorker worker() {
        QuorumLoss quorum = new QuorumLoss("consul", limit, () -> lastContact, catchUp);
        DeliveryWorker next = new DeliveryWorker(
                new StoreWithLayout("consul", "fake", store, KeyLayout.CLASSIC, state::desired, quorum, catchUp),
                new DriftSettings(policy, Duration.ofMinutes(1)),
                () -> FakeStore.OWNER,
                new Attempts(),
                new FakeClock(),
                new Random(7));
        state.setListeners(next::changed, next::changedAll);
        return next;
    }

    @BeforeEach
    void publish() {
        state.setMaster("orders", "db1:3306");
        state.put("feature/x", "on");
        steps();
        expect("db1:3306");
    }

    private void steps() {
        for (int i = 0; i < 4; i++) {
            worker.step();
        }
    }

    private CatchUp.Gap recordGap() {
        return catchUp.recordGap(worker.status().headRevision());
    }

    private void expect(String master) {
        assertThat(store.sets().get("mysql/master/orders").entries())
                .startsWith(new Entry("mysql/master/orders", master));
        assertThat(store.sets().get("feature/x").entries()).containsExactly(new Entry("feature/x", "on"));
        assertThat(worker.status().pending()).isZero();
    }

    @Test
    void when_there_is_no_quorum_for_too_long_then_master_keys_are_blanked_until_it_returns() {
        lastContact = Duration.ofSeconds(30);
        steps();
        expect("db1:3306");

        lastContact = Duration.ofSeconds(31);
        steps();
        expect("");
        assertThat(worker.status().lastError()).contains("no quorum");

        lastContact = Duration.ZERO;
        CatchUp.Gap gap = recordGap();
        steps();
        expect("");
        catchUp.confirm(gap);
        steps();
        expect("db1:3306");
        assertThat(worker.status().lastError()).isEmpty();
    }

    @Test
    void when_the_node_gets_another_configuration_meanwhile_then_the_masters_are_back_whatever_the_policy() {
        lastContact = Duration.ofSeconds(31);
        steps();
        limit = Duration.ZERO;
        policy = DriftSettings.Policy.ALERT;
        worker = worker();
        worker.changedAll();
        steps();
        expect("db1:3306");
    }

    @Test
    void when_the_store_is_down_at_that_moment_then_it_is_emptied_when_it_is_back() {
        store.respondWith((each, set) -> new Unavailable("connection refused"));
        lastContact = Duration.ofSeconds(31);
        steps();
        store.heal();
        steps();
        expect("");
    }

    /** Another batch would delete a key again that another client has created since. */
    @Test
    void when_the_node_compares_all_keys_meanwhile_then_only_masters_are_written_again() {
        state.apply(new Command.DeleteEntry("feature/x"));
        steps();
        int before = store.written().size();
        lastContact = Duration.ofSeconds(31);
        worker = worker();
        worker.changedAll();
        steps();
        assertThat(store.written().subList(before, store.written().size()))
                .extracting(WriteSet::head)
                .containsExactly("mysql/master/orders");
    }

    @Test
    void when_the_quorum_is_lost_again_while_a_master_is_held_back_then_its_keys_are_blanked() {
        recordGap();
        state.setMaster("orders", "db2:3306");
        steps();

        lastContact = Duration.ofSeconds(31);
        steps();

        expect("");
    }
}
