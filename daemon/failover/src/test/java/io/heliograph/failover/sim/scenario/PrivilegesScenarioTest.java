package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.Condition;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Privileges and passwords that stop working after automatic failover was turned on. */
@Tag("ha")
@Tag("simulation")
class PrivilegesScenarioTest extends Scenario {

    private static final long CHECK_MILLIS = 70_000;
    private static final long RECHECK_MILLIS = 8_000;

    private void revoke(String privilege, SimServer... servers) {
        for (SimServer server : servers) {
            server.setMissingPrivileges(privilege);
        }
        sim.run(CHECK_MILLIS);
    }

    @Test
    void when_no_replica_can_be_made_writable_then_nothing_is_published_until_the_grant() {
        start(Setup.semiSync(MYSQL, 3));
        revoke("SYSTEM_VARIABLES_ADMIN", db1, db2, last);

        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.MISSING_PRIVILEGES);
        assertThat(sim.status().condition()).isEqualTo(Condition.FAILOVER_UNAVAILABLE);
        assertThat(sim.status().message()).endsWith("grant system_variables_admin on *.* to 'admin'@'%'");

        db1.kill();
        expectNoPromotion(30_000);
        assertThat(sim.cluster().isReparenting()).isFalse();

        last.setMissingPrivileges();
        expectMaster(last, RECHECK_MILLIS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_best_candidate_cannot_be_made_writable_then_another_is_promoted(boolean isLossless) {
        start(isLossless ? Setup.semiSync(MARIADB, 3) : Setup.asynchronous(MARIADB, 3));
        sim.operator.prefer(db2);
        revoke("READ_ONLY ADMIN", db2);

        assertThat(ready().candidate()).isEqualTo(last.address());
        db1.kill();
        expectMaster(last);
    }

    @Test
    void when_the_receiver_of_any_replica_cannot_be_stopped_then_the_readiness_is_blocked() {
        start(Setup.semiSync(MYSQL, 3));
        revoke("REPLICATION_SLAVE_ADMIN", last);

        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.MISSING_PRIVILEGES);
        assertThat(blocker().server()).isEqualTo(last.address());
    }

    @ParameterizedTest
    @ValueSource(strings = {"CONNECTION_ADMIN", "SYSTEM_USER"})
    void when_only_fencing_lacks_a_privilege_then_the_status_warns_and_the_failover_runs(String privilege) {
        start(Setup.semiSync(MYSQL, 3));
        revoke(privilege, db1, db2, last);

        assertThat(ready().warningMessages())
                .anyMatch(
                        warning -> warning.startsWith(
                                "missing privileges on db1:3306; see heliograph doctor orders, or on that server only, run: set sql_log_bin = 0; grant"));
        assertThat(sim.status().condition()).isEqualTo(Condition.FAILOVER_UNAVAILABLE);
        db1.kill();
        expectFailover();
    }

    @Test
    void when_the_replicas_have_no_accounts_then_every_node_forecasts_a_master_without_replicas() {
        start(Setup.semiSync(MARIADB, 3));
        sim.servers.all().forEach(server -> server.lacksReplicationAccount = true);

        sim.expect(
                "every node shows it",
                65_000,
                () -> sim.nodes.stream()
                        .allMatch(node -> Objects.requireNonNull(node.status()).has(Condition.FAILOVER_UNAVAILABLE)));

        assertThat(ready().warningMessages())
                .anyMatch(warning -> warning.contains(last.address() + " could not replicate"))
                .anyMatch(warning -> warning.contains("would commit alone"));
        sim.servers.all().forEach(server -> server.lacksReplicationAccount = false);
        sim.expect(
                "all is well", RECHECK_MILLIS, () -> sim.status().conditions().isEmpty());
    }

    @Test
    void when_the_check_fails_then_it_does_not_block() {
        start(Setup.semiSync(MYSQL, 3));
        revoke("RELOAD", db2, last);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.MISSING_PRIVILEGES);

        db2.setOutOfConnections(true);

        sim.expect("it is ready", RECHECK_MILLIS, () -> sim.status().readiness() instanceof Readiness.Ready);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_last_replica_was_repointed_with_an_old_password_then_it_gets_the_new_one_and_writes_resume(
            String version) {
        start(Setup.semiSync(version, 3).strict());
        sim.operator.prefer(db2);
        last.hasOldPassword = true;

        db1.kill();

        expectMaster(db2, 20_000);
        expectProtectionBy(last);
    }
}
