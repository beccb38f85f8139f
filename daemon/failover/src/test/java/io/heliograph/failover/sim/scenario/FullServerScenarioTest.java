package io.heliograph.failover.sim.scenario;

import static io.heliograph.failover.sim.SimConnectionLimit.MAX;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Applications use all connections of a server. */
@Tag("ha")
@Tag("simulation")
class FullServerScenarioTest extends Scenario {

    private Severity severityOf(SimServer server) {
        return sim.status().conditions().stream()
                .filter(each -> each.kind() == Condition.TOO_MANY_CONNECTIONS
                        && server.address().equals(each.server()))
                .map(ActiveCondition::severity)
                .findFirst()
                .orElse(Severity.OK);
    }

    @Test
    void when_the_master_fills_up_then_a_warning_becomes_critical_and_does_not_flap() {
        start(Setup.semiSync(MYSQL, 3));
        db1.connectionLimit.use(90);
        sim.expect("a warning", 5_000, () -> severityOf(db1) == Severity.WARNING);
        db1.connectionLimit.use(MAX);
        sim.expect("it is critical", 5_000, () -> severityOf(db1) == Severity.CRITICAL);

        for (int used : new int[] {99, MAX, 50, MAX, 89}) {
            db1.connectionLimit.use(used);
            sim.expectAlways("it stays critical", 8_000, () -> severityOf(db1) == Severity.CRITICAL);
        }

        sim.expect("all is well", 15_000, () -> sim.status().conditions().isEmpty());
    }

    @Test
    void when_a_peak_is_short_then_there_is_no_condition() {
        start(Setup.semiSync(MYSQL, 3));
        db1.connectionLimit.use(MAX);
        sim.after(1_500, () -> db1.connectionLimit.use(10));

        sim.expectAlways("all is well", 10_000, () -> sim.status().conditions().isEmpty());
    }

    @Test
    void when_replicas_are_full_then_they_have_warnings_beside_their_faults_and_stay_candidates() {
        start(Setup.asynchronous(MYSQL, 3));
        db2.connectionLimit.use(MAX);
        last.connectionLimit.use(MAX);
        last.stopReplication();
        sim.run(20_000);

        assertThat(severityOf(db2)).isEqualTo(Severity.WARNING);
        assertThat(severityOf(last)).isEqualTo(Severity.WARNING);
        assertThat(sim.status().condition()).isEqualTo(Condition.REPLICATION_STOPPED);
        assertThat(ready().candidate()).isEqualTo(db2.address());
    }

    @Test
    void when_the_new_master_is_full_then_its_replica_connects_before_it_commits_alone() {
        start(Setup.semiSync(MARIADB, 3));
        sim.servers.all().forEach(server -> server.connectionLimit.use(MAX));
        sim.run(5_000);

        db1.kill();

        expectFailover();
        sim.expectAlways("commits need an ACK", 10_000, () -> sim.master().waitsForAcks());
        expectProtectionBy(sim.master() == db2 ? last : db2);
        assertThat(severityOf(db1)).isEqualTo(Severity.OK);
    }

    @Test
    void when_the_old_master_is_the_only_replica_of_a_full_master_then_it_rejoins() {
        start(Setup.semiSync(MYSQL, 2));
        db2.connectionLimit.use(MAX);

        heliograph("switchover orders");

        expectMaster(db2);
        expectProtectionBy(db1);
    }

    @Test
    void when_the_only_semi_sync_replica_loses_its_connection_to_a_full_master_in_a_pause_then_it_gets_another() {
        start(Setup.semiSync(MYSQL, 2));
        db2.setConnectRetry(1_000);
        sim.operator.pause(null, HOUR);
        db1.connectionLimit.use(MAX);

        // at each distance from the replica's next probe, and each time after the cluster has become stable again
        for (int i = 0; i < 8; i++) {
            db2.reconnect();
            sim.expectAlways("commits need an ACK", 46_000, db1::waitsForAcks);
        }
        expectMaster(db1);
    }

    @Test
    void when_an_asynchronous_replica_is_refused_in_a_pause_then_it_connects_after_the_pause() {
        start(Setup.asynchronous(MYSQL, 3));
        sim.operator.pause(null, HOUR);
        db1.connectionLimit.use(MAX);
        db2.reconnect();
        sim.expectAlways("it is refused", 15_000, () -> !isReceiving(db2));

        heliograph("resume orders");

        sim.expect("it is connected", 5_000, () -> isReceiving(db2));
    }

    private static boolean isReceiving(SimServer replica) {
        return replica.status().sources().get(0).isReceiving();
    }
}
