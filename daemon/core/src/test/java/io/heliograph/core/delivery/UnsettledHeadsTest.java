package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ForwardingMap;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.kv.Revision;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class UnsettledHeadsTest {

    private final StateMachineFixture state = new StateMachineFixture();
    private final Map<String, HeadState> heads = new HashMap<>();
    private final List<Object> lookups = new ArrayList<>();

    private final UnsettledHeads unsettled = new UnsettledHeads(state::desired, new ForwardingMap<>() {
        @Override
        protected Map<String, HeadState> delegate() {
            return heads;
        }

        @Override
        public HeadState get(Object name) {
            lookups.add(name);
            return super.get(name);
        }
    });

    @BeforeEach
    void deliverMany() {
        for (int i = 0; i < 100; i++) {
            state.put("k" + i, "old");
            deliver("k" + i);
        }
        assertThat(unsettled.summary().heads()).isEmpty();
        lookups.clear();
    }

    private void deliver(String name) {
        heads.computeIfAbsent(name, HeadState::new).delivered =
                state.writeSet(name).revision();
    }

    @Test
    void when_one_write_set_changes_then_no_other_is_compared() {
        state.put("k7", "new");
        Revision revision = state.writeSet("k7").revision();
        assertThat(unsettled.summary())
                .isEqualTo(new UnsettledHeads.Summary(
                        List.of("k7"), revision, state.writeSet("k99").revision()));

        deliver("k7");

        assertThat(unsettled.summary()).isEqualTo(new UnsettledHeads.Summary(List.of(), revision, revision));
        assertThat(lookups).containsOnly("k7");
    }

    @Test
    void when_a_change_is_no_longer_among_the_recent_ones_then_it_is_still_found() {
        state.put("k7", "new");
        for (int i = 0; i < 4_096; i++) {
            state.put("k8", "v" + i);
        }

        assertThat(unsettled.summary().heads()).containsExactly("k7", "k8");
    }

    @Test
    void when_a_snapshot_replaces_the_state_then_its_changes_are_found() {
        state.put("k7", "new");
        state.machine().restore(state.machine().snapshot());

        assertThat(unsettled.summary().heads()).containsExactly("k7");
    }
}
