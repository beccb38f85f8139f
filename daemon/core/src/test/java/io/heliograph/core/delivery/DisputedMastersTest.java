package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.fakes.FakeLog;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.raft.GroupMember;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two nodes of three apply one entry differently. The tests run their rounds, and step their workers. */
class DisputedMastersTest {

    private static final String OLD = "old:3306";
    private static final String A = "a:3306";
    private static final String B = "b:3306";
    private static final String C = "c:3306";

    private static final class Node {
        final StateMachineFixture state = new StateMachineFixture();
        final FakeStore store = new FakeStore();
        final Delivery delivery = new Delivery(state::desired, () -> FakeStore.OWNER, new Attempts());
        final List<String> submitted = new ArrayList<>();
        final FakeLog log;
        final DisputedMasters disputes;

        Node(String id) {
            log = new FakeLog(id, state.machine())
                    .members(Stream.of("dc1", "dc2", "dc3")
                            .map(each -> new GroupMember(each, each + ":1", "http://" + each, true))
                            .toList());
            disputes = new DisputedMasters(log, state.machine()::state, delivery, submitted::add);
            delivery.put("consul", "fake", store, KeyLayout.CLASSIC, DriftSettings.DEFAULT);
            state.setListeners(delivery::changed, delivery::changedAll);
            delivery.open();
        }

        String stored(String alias) {
            return store.sets().get("mysql/master/" + alias).entries().get(0).value();
        }

        /** A repair and a delivery never share a batch. */
        void deliver() {
            delivery.workers().forEach(DeliveryWorker::step);
            delivery.workers().forEach(DeliveryWorker::step);
        }
    }

    private final Node dc1 = new Node("dc1");
    private final Node dc2 = new Node("dc2");
    private final List<Node> nodes = List.of(dc1, dc2);

    @BeforeEach
    void start() {
        FakeLog.connect(dc1.log, dc2.log);
        publish("orders", OLD);
        publish("users", OLD);
    }

    @AfterEach
    void stop() {
        nodes.forEach(node -> node.delivery.close());
    }

    private void publish(String alias, String master) {
        nodes.forEach(node -> node.state.setMaster(alias, master));
        runRounds();
    }

    private void runRounds() {
        nodes.forEach(node -> node.disputes.compareNow());
        nodes.forEach(Node::deliver);
    }

    private void diverge() {
        dc1.state.setMaster("orders", A);
        dc2.state.setMaster("orders", B);
        reportMismatch();
    }

    private void reportMismatch() {
        dc1.log.differFrom("dc2");
        dc2.log.differFrom("dc1");
        runRounds();
    }

    private void expectStored(String alias, String master) {
        assertThat(nodes).extracting(node -> node.stored(alias)).containsOnly(master);
    }

    @Test
    void when_no_majority_decides_then_that_cluster_is_held_and_the_others_are_delivered() {
        diverge();
        publish("users", C);

        expectStored("orders", OLD);
        expectStored("users", C);
        assertThat(nodes)
                .allSatisfy(node -> assertThat(node.delivery.holds())
                        .containsExactly(new Hold("orders", Map.of("dc1", A, "dc2", B))));
    }

    @ParameterizedTest
    @ValueSource(strings = {A, B, C})
    void when_a_master_is_published_then_the_hold_ends(String master) {
        diverge();
        publish("orders", master);

        expectStored("orders", master);
        assertThat(nodes).allSatisfy(node -> {
            assertThat(node.delivery.holds()).isEmpty();
            assertThat(node.submitted).containsExactly("orders");
        });
    }

    @Test
    void when_a_majority_has_the_state_of_a_node_then_only_that_node_delivers() {
        diverge();
        dc1.log.agreeing = List.of("dc3");
        runRounds();

        assertThat(dc1.stored("orders")).isEqualTo(A);
        assertThat(dc2.stored("orders")).isEqualTo(OLD);
    }

    @Test
    void when_the_other_node_goes_down_then_the_hold_stays() {
        diverge();
        dc2.log.close();
        dc1.disputes.round();
        dc1.deliver();

        assertThat(dc1.stored("orders")).isEqualTo(OLD);
        assertThat(dc1.delivery.holds()).hasSize(1);
    }

    @Test
    void when_a_store_is_added_during_a_hold_then_it_gets_only_the_other_clusters() {
        diverge();
        FakeStore added = new FakeStore();
        dc1.delivery.put("added", "fake", added, KeyLayout.CLASSIC, DriftSettings.DEFAULT);
        dc1.deliver();

        assertThat(added.sets()).containsOnlyKeys("mysql/master/users");
    }

    @Test
    void when_the_states_differ_elsewhere_and_one_node_lags_then_nothing_is_held() {
        dc1.state.put("k", "1");
        dc2.state.put("k", "2");
        dc1.state.setMaster("orders", A);
        reportMismatch();

        assertThat(dc1.stored("orders")).isEqualTo(A);
        assertThat(nodes).allSatisfy(node -> assertThat(node.delivery.holds()).isEmpty());
    }
}
