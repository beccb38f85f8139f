package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.Condition;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A guarantee that has ended is neither relied on nor hidden. */
@Tag("simulation")
@Tag("ci")
class LostProtectionScenarioTest extends Scenario {

    private void turnSemiSyncOff() {
        sim.safety.onSemiSyncOffByHand(db1);
        db1.setWaitsForAcks(false);
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", 1500", MYSQL + ", 1500", MARIADB + ", 30000"})
    void when_only_followers_see_semi_sync_off_then_there_is_no_automatic_failover(String version, long millis) {
        start(Setup.semiSync(version, 2));
        sim.network.cut(List.of(Network.host(db1)), List.of(Network.host(sim.leader()), Network.host(db2)));
        sim.run(10_000);

        turnSemiSyncOff();
        sim.run(millis);
        db1.kill();

        expectNoPromotion(30_000);
        assertThat(sim.cluster().roles().isProtected()).isFalse();
    }

    @Test
    void when_a_follower_has_seen_semi_sync_off_for_a_moment_then_only_a_new_marker_protects_the_cluster() {
        start(Setup.semiSync(MARIADB, 3));
        Runnable reachLeader = sim.network.cut(Network.host(db1), Network.host(sim.leader()));
        turnSemiSyncOff();
        sim.run(1_500);
        db1.setWaitsForAcks(true);

        sim.expect("no protection", 3_000, () -> !sim.cluster().roles().isProtected());
        reachLeader.run();

        expectProtection(10_000);
    }

    @Test
    void when_a_node_with_evidence_loses_its_route_and_its_log_stalls_then_it_does_not_veto_for_good() {
        start(Setup.semiSync(MARIADB, 3));
        SimNode follower = sim.nodes.get(2);
        follower.applyLagMillis = HOUR;
        Runnable reachLeader = sim.network.cut(Network.host(db1), Network.host(sim.leader()));
        turnSemiSyncOff();
        sim.run(3_000);
        sim.network.cut(Network.host(db1), Network.host(follower));
        reachLeader.run();
        sim.run(10_000);
        sim.expectAlways("the protection", 10_000, () -> sim.cluster().roles().isProtected());

        db1.kill();

        expectFailover();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_only_a_neighbour_keeps_up_then_that_is_critical_until_a_distant_replica_does(boolean isStrict) {
        Setup setup = Setup.semiSync(MARIADB, 3).dataCentre(2, 0).acksFromOtherDataCentre();
        start(isStrict ? setup.strict() : setup);
        sim.expectAlways("no condition", 10_000, () -> !sim.status().has(Condition.NEIGHBOUR_ACKS));

        last.setReceiveLag(60_000);
        sim.expect("the condition", 20_000, () -> sim.status().has(Condition.NEIGHBOUR_ACKS));
        sim.expectAlways(
                "it is critical",
                30_000,
                () -> sim.status().conditions().stream()
                        .anyMatch(each -> each.kind() == Condition.NEIGHBOUR_ACKS
                                && each.severity() == Condition.Severity.CRITICAL));
        last.setReceiveLag(0);

        sim.expect("its end", 5_000, () -> !sim.status().has(Condition.NEIGHBOUR_ACKS));
    }

    @Test
    void when_no_server_is_distant_then_only_the_readiness_warns() {
        start(Setup.semiSync(MARIADB, 2).dataCentre(2, 0).acksFromOtherDataCentre());

        sim.expectAlways("no condition", 10_000, () -> !sim.status().has(Condition.NEIGHBOUR_ACKS));
        assertThat(sim.status().readiness().toString()).contains("whole data centre");
    }

    @Test
    void when_a_switchover_turns_a_sender_of_acks_into_a_neighbour_then_nothing_is_critical() {
        start(Setup.semiSync(MARIADB, 4)
                .dataCentre(2, 1)
                .dataCentre(3, 1)
                .dataCentre(4, 2)
                .acksFromOtherDataCentre());

        heliograph("switchover orders --candidate db2:3306");

        sim.expectAlways("no condition", 20_000, () -> !sim.status().has(Condition.NEIGHBOUR_ACKS));
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_replicas_stay_behind_after_a_large_transaction_then_committing_alone_lasts(String version) {
        start(Setup.semiSync(version, 3));

        List.of(db2, last).forEach(each -> each.transferEndsAt = sim.now() + 100_000);
        sim.expect("semi-sync is off", 45_000, () -> !db1.waitsForAcks());
        sim.run(500);

        sim.expectAlways(
                "the condition",
                50_000,
                () -> !db1.waitsForAcks() && sim.status().has(Condition.COMMITTING_ALONE));
        expectProtection(30_000);
    }
}
