package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.failover.sim.check.RareStates;
import io.heliograph.failover.sim.check.Safety;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Heliograph's own switchovers and failovers of a master that is published by a virtual address. */
@Tag("ha")
@Tag("simulation")
class VirtualAddressScenarioTest extends Scenario {

    private void startWithVirtualAddress(String version, boolean isSemiSync) {
        start((isSemiSync ? Setup.semiSync(version, 3) : Setup.asynchronous(version, 3)).virtualAddress());
        sim.run(4_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_only_the_load_balancer_is_down_then_no_replica_is_promoted(boolean isSemiSync) {
        startWithVirtualAddress(MARIADB, isSemiSync);
        ready();

        sim.servers.setVirtualAddressDown(true);

        expectNoPromotion(20_000);
        assertThat(db1.isWritable()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_address_follows_a_failover_then_the_new_master_is_not_fenced_through_it(boolean isSemiSync) {
        startWithVirtualAddress(MYSQL, isSemiSync);
        db1.kill();
        expectFailover();
        SimServer next = sim.master();

        sim.servers.reassignVirtualAddress(next);

        sim.expectAlways(next + " is the writable master", 20_000, () -> sim.master() == next && next.isWritable());
        db1.restart(true);

        sim.expect("the old master rejoins", 20_000, () -> !db1.isWritable() && db1.replicatesFrom(next));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_address_follows_a_switchover_then_the_old_master_rejoins(boolean isSemiSync) {
        startWithVirtualAddress(MARIADB, isSemiSync);
        heliograph("switchover orders --candidate " + db2.address());
        expectMaster(db2);
        expectCompletion();

        sim.servers.reassignVirtualAddress(db2);

        sim.expectAlways("db2 is the writable master", 20_000, () -> sim.master() == db2 && db2.isWritable());
        assertThat(last.replicatesFrom(db2)).isTrue();

        sim.expect("the old master rejoins", 10_000, () -> db1.replicatesFrom(db2));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_old_master_thaws_after_the_address_has_moved_then_it_is_fenced_at_its_own(boolean isSemiSync) {
        startWithVirtualAddress(MYSQL, isSemiSync);
        db1.freeze();
        expectFailover();
        sim.servers.reassignVirtualAddress(sim.master());
        sim.run(15_000);

        db1.thaw();

        sim.expect("db1 is fenced", Safety.FENCE_MILLIS, () -> !db1.isWritable());
        assertThat(RareStates.namesOf(sim.cluster().roles().of(SimServers.VIRTUAL)))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_address_dies_with_the_second_master_then_the_first_master_can_be_promoted(boolean isSemiSync) {
        startWithVirtualAddress(MARIADB, isSemiSync);
        heliograph("switchover orders --candidate " + db2.address());
        expectMaster(db2);
        sim.servers.reassignVirtualAddress(db2);
        sim.operator.prefer(db1);
        sim.run(20_000);

        db2.kill();

        expectMaster(db1);
    }
}
