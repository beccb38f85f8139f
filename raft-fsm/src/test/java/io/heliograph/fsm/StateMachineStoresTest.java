package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.KnownStore;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StateMachineStoresTest {

    private final Machine m = new Machine();

    private boolean recordStores(String node, String... names) {
        return m.done(new Command.RecordStores(
                        node,
                        Stream.of(names)
                                .map(name -> new KnownStore(node, node, name, "consul", null))
                                .toList()))
                .changed();
    }

    private List<String> stores() {
        return m.machine.state().stores().all().stream()
                .map(store -> store.path() + (store.isMissing() ? " missing" : ""))
                .toList();
    }

    @Test
    void when_a_node_omits_a_store_then_it_is_missing_until_it_returns() {
        recordStores("dc2", "a");
        recordStores("dc1", "b", "a");
        assertThat(recordStores("dc1", "a", "b")).isFalse();

        recordStores("dc1", "b");
        assertThat(stores()).containsExactly("dc1/a missing", "dc1/b", "dc2/a");

        recordStores("dc1", "a", "b");
        assertThat(stores()).containsExactly("dc1/a", "dc1/b", "dc2/a");
    }

    @Test
    void when_a_store_is_still_configured_then_only_the_removal_of_its_node_forgets_it() {
        recordStores("dc2", "a");
        recordStores("dc1", "a", "b");
        recordStores("dc1", "b");

        m.done(new Command.ForgetStores("dc1", "a"));
        m.done(new Command.ForgetStores("dc1", "b"));
        assertThat(stores()).containsExactly("dc1/b", "dc2/a");

        m.done(new Command.ForgetStores("dc1", null));
        assertThat(stores()).containsExactly("dc2/a");
    }
}
