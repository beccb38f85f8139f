package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.RoleState;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.history.Faults;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new MySQL master becomes writable only when it can commit. */
@Tag("simulation")
@Tag("ci")
class FirstCommitScenarioTest extends Scenario {

    /** Returns the master at the moment at which it has become writable. */
    private SimServer promote(String cause, long connectMillis) {
        SimServer old = sim.master();
        sim.servers.all().forEach(each -> each.setConnectTime(connectMillis));
        switch (cause) {
            case "crash" -> old.kill();
            case "restart" -> old.restart(true);
            default -> heliograph("switchover orders");
        }
        sim.expect("the end of the writes", 5_000, () -> !old.isWritable());
        if (cause.equals("rollback")) {
            sim.servers.all().forEach(Faults::restartThreadsInTurn);
            heliograph("abort orders");
        }
        sim.expect("a writable master", 15_000, () -> sim.master().isWritable());
        assertThat(sim.master() == old).isEqualTo(cause.equals("restart") || cause.equals("rollback"));
        return sim.master();
    }

    @ParameterizedTest
    @ValueSource(strings = {"crash", "switchover", "restart", "rollback"})
    void when_the_replicas_connect_slowly_then_the_master_stays_read_only_until_one_has(String cause) {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 4));

        SimServer master = promote(cause, 3_000);

        assertThat(master.waitsForAcks()).isTrue();
        assertThat(master.semiSyncReplicas(0)).isPositive();
        expectProtection(15_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"crash", "switchover", "restart", "rollback"})
    void when_no_replica_connects_then_the_master_commits_alone_before_it_is_writable(String cause) {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 4));

        SimServer master = promote(cause, HOUR);

        assertThat(master.waitsForAcks()).isFalse();
        assertThat(sim.cluster().roles().protection()).isEqualTo(RoleState.Protection.COMMITTING_ALONE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_semi_sync_is_strict_or_the_operators_then_it_stays_on_although_no_replica_connects(boolean isStrict) {
        start(
                isStrict
                        ? Setup.semiSync(MYSQL, 3).strict()
                        : Setup.semiSync(MYSQL, 3).manual());

        assertThat(promote("switchover", HOUR).waitsForAcks()).isTrue();
    }

    @Test
    void when_the_leader_dies_during_the_wait_in_a_pause_then_the_next_one_waits_too() {
        start(Setup.semiSync(MYSQL, 3));
        sim.servers.all().forEach(each -> each.setConnectTime(HOUR));
        db1.kill();
        sim.expect("the wait", 15_000, () -> sim.master() != db1 && sim.master().waitsForAcks());

        sim.operator.pause(null, HOUR);
        sim.leader().kill();

        sim.expect("a writable master", 15_000, () -> sim.master().isWritable());
        assertThat(sim.master().waitsForAcks()).isFalse();
    }

    @Test
    void when_a_replica_restarts_during_the_wait_then_the_master_does_not_commit_alone() {
        start(Setup.semiSync(MYSQL, 3));
        sim.servers.all().forEach(SimServer::kill);
        db1.restart(true);
        sim.expect("the wait", 15_000, db1::waitsForAcks);

        db2.restart(true);

        sim.expect("a writable master", 15_000, db1::isWritable);
        assertThat(db1.waitsForAcks()).isTrue();
        assertThat(db1.semiSyncReplicas(0)).isOne();
    }

    @Test
    void when_the_master_is_mariadb_then_it_waits_for_no_replica() {
        start(Setup.semiSync(MARIADB, 3));

        assertThat(promote("crash", 3_000).semiSyncReplicas(0)).isZero();
    }
}
