package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.heliograph.command.Command;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Entry;
import io.heliograph.net.HostPort;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CapacityTest {

    /** Leaves one MiB for the state. */
    private final Capacity capacity = new Capacity(41 << 20);

    private final StateMachineFixture fixture = new StateMachineFixture();
    private final ReplicatedState state = fixture.machine().state();

    private boolean hasRoom() {
        return catchThrowable(() -> capacity.checkCluster(state, "new", List.of())) == null;
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster", "declaration", "key"})
    void when_many_small_things_are_added_then_each_costs_more_than_its_characters(String kind) {
        int added = 0;
        for (; added < 1_000 && hasRoom(); added++) {
            switch (kind) {
                case "cluster" -> fixture.setMaster("c" + added, "db:1");
                case "declaration" -> fixture.apply(new Command.DeclareCluster("c" + added));
                default -> fixture.put("k" + added, "");
            }
        }

        assertThat(added).isBetween(80, 512);
    }

    @Test
    void when_the_state_is_full_then_only_growth_is_refused_and_a_deletion_makes_room() {
        fixture.setMaster("orders", "db1:1");
        fixture.apply(new Command.DeclareCluster("waiting"));
        fixture.put("large", "x".repeat(60_000));

        assertThat(hasRoom()).isFalse();
        assertThatThrownBy(() -> capacity.checkCluster(state, "orders", List.of(HostPort.parse("db1:1"))))
                .isInstanceOf(HttpProblem.class);
        capacity.checkCluster(state, "orders", List.of());
        capacity.checkCluster(state, "waiting", List.of());
        capacity.check(state, Capacity.growthBy(state, new Entry("large", "y".repeat(60_000))));

        fixture.apply(new Command.DeleteEntry("large"));
        assertThat(hasRoom()).isTrue();
    }
}
