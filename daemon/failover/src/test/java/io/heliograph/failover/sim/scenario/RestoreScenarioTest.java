package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Reparent;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.Commands;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.OtherTools;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimOperator;
import io.heliograph.failover.sim.SimServer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A group that was restored from a snapshot publishes a withdrawn master only if the operator has confirmed it. */
@Tag("ha")
@Tag("simulation")
class RestoreScenarioTest extends Scenario {

    private boolean isWithdrawn() {
        return sim.cluster().isWithdrawn();
    }

    private void expectUnconfirmedMaster() {
        sim.expect("a node leads", 15_000, () -> sim.log.leader() != null);
        sim.expect("the master is unconfirmed", 15_000, () -> sim.status().condition() == Condition.UNCONFIRMED_MASTER);
        sim.expectAlways("the master stays withdrawn", 60_000, this::isWithdrawn);
        assertThat(sim.status().condition()).isEqualTo(Condition.UNCONFIRMED_MASTER);
        assertThat(sim.status().conditions())
                .extracting(each -> each.remedy().command())
                .isSubsetOf(
                        "",
                        Commands.show("orders"),
                        Commands.publish("orders", sim.safety.current().address()));
    }

    private void expectKeysOf(SimServer server) {
        sim.expect("the keys name " + server, 10_000, () -> sim.master() == server && !isWithdrawn());
    }

    /** Leaves a restored group whose master has died after the restore, and whose keys are empty. */
    private void loseMasterAfterRestore(boolean isPublished) {
        Setup setup = Setup.asynchronous(MARIADB, 3);
        setup.blankAfter = Duration.ofSeconds(3);
        start(setup);
        sim.operator.restore(sim.log.backup());
        sim.run(4_000);
        if (isPublished) {
            heliograph("publish orders db1:3306");
            sim.run(2_000);
        }
        db1.kill();
        sim.expect("the master is withdrawn", 15_000, this::isWithdrawn);
    }

    private void restartWritable() {
        db1.restart(false);
        sim.operator.run(Commands.makeWritable(db1.address()));
    }

    /** Leaves a restored group that knows only the start of the failover from {@code db1} to {@code db2}. */
    private void restoreUnfinishedFailover() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);
        byte[] backup = sim.log.backup();
        expectMaster(db2);
        expectCompletion();
        sim.run(2_000);
        sim.operator.restore(backup);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_old_master_returns_beside_its_successor_then_nothing_advises_against_the_successor(
            boolean isWritable) {
        restoreUnfinishedFailover();
        last.stopReplication();
        last.changeSource(db1);
        db1.restart(false);
        if (isWritable) {
            db1.setWritable();
        }

        expectUnconfirmedMaster();
        assertThat(sim.status().conditions())
                .filteredOn(each -> db2.address().equals(each.server()))
                .singleElement()
                .satisfies(each -> assertThat(each.remedy()).isEqualTo(Advice.MASTER_FIRST));

        heliograph("publish orders db2:3306");
        expectKeysOf(db2);
    }

    @Test
    void when_the_operator_starts_and_compares_the_servers_as_advised_then_the_successor_is_published() {
        restoreUnfinishedFailover();
        db2.kill();
        db1.restart(false);
        expectUnconfirmedMaster();

        runShownCommand();

        assertThat(sim.master()).isSameAs(db2);
    }

    @Test
    void when_a_group_without_automatic_failover_is_restored_with_empty_keys_then_they_stay_empty() {
        Setup setup = Setup.asynchronous(MARIADB, 3);
        setup.isAutomatic = false;
        setup.blankAfter = Duration.ofSeconds(3);
        start(setup);
        db1.kill();
        sim.expect("the master is withdrawn", 15_000, this::isWithdrawn);
        sim.operator.restore(sim.log.backup());

        restartWritable();

        expectUnconfirmedMaster();
        assertThat(sim.log.state().isPausedByRestore()).isFalse();
    }

    @Test
    void when_an_empty_server_returns_at_the_address_of_an_unconfirmed_master_then_that_is_the_condition() {
        loseMasterAfterRestore(false);

        new OtherTools(sim).restore(db1, new SimServer.Backup(List.of(), sim.servers.nextId(), 0, 1, 0));

        sim.expect("the identity has changed", 15_000, () -> sim.status().has(Condition.DATA_CHANGED));
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "read-only", "pause", "maintenance", "leader change", "replica down"})
    void when_the_old_master_returns_and_its_successor_is_down_then_it_stays_withdrawn(String complication) {
        restoreUnfinishedFailover();
        db2.kill();
        sim.run(4_000);
        switch (complication) {
            case "pause" -> sim.operator.pause(null, HOUR);
            case "maintenance" -> sim.operator.pause(db1, HOUR);
            case "leader change" -> sim.log.elect(sim.nodes.get((sim.leader().index() + 1) % 3));
            case "replica down" -> last.kill();
            default -> {}
        }
        if (complication.equals("read-only")) {
            db1.restart(false);
        } else {
            restartWritable();
        }

        expectUnconfirmedMaster();
    }

    @ParameterizedTest
    @ValueSource(strings = {"publish orders db1:3306", "resume"})
    void when_the_operator_confirms_a_master_that_is_back_then_its_keys_are_refilled(String command) {
        loseMasterAfterRestore(false);
        restartWritable();
        expectUnconfirmedMaster();
        assertThat(SimOperator.commandsOf(sim.status().worst().remedy()))
                .contains("heliograph publish orders db1:3306");

        heliograph(command);

        expectKeysOf(db1);
        sim.expect("the condition has ended", 5_000, () -> !sim.status().has(Condition.UNCONFIRMED_MASTER));
    }

    @Test
    void when_the_operator_has_published_the_master_since_the_restore_then_its_return_refills_the_keys() {
        loseMasterAfterRestore(true);

        restartWritable();

        expectKeysOf(db1);
        assertThat(sim.log.state().isPausedByRestore()).isTrue();
    }

    @Test
    void when_only_its_replicas_reach_the_master_that_is_back_then_it_stays_withdrawn() {
        loseMasterAfterRestore(false);
        sim.network.cut(List.of(0, 1, 2), List.of(Network.host(db1)));

        restartWritable();

        expectUnconfirmedMaster();
    }

    @Test
    void when_a_hook_reports_the_master_that_is_back_then_its_keys_are_refilled() {
        loseMasterAfterRestore(false);
        restartWritable();
        expectUnconfirmedMaster();

        new OtherTools(sim).report(db1);

        expectKeysOf(db1);
    }

    private boolean isUnverified() {
        return sim.log.state().clusters().isUnverified("orders");
    }

    @ParameterizedTest
    @ValueSource(strings = {"dead", "read-only", "rival"})
    void when_the_restored_master_is_not_the_only_writable_one_then_its_keys_wait_until_it_is(String fault) {
        Setup setup = Setup.asynchronous(MARIADB, 3);
        setup.isAutomatic = false;
        start(setup);
        byte[] backup = sim.log.backup();
        if (fault.equals("rival")) {
            last.stopReplication();
            last.setWritable();
        } else {
            db1.kill();
        }
        if (fault.equals("read-only")) {
            db1.restart(false);
        }
        sim.operator.restore(backup);

        sim.expectAlways("the keys wait", 20_000, this::isUnverified);

        switch (fault) {
            case "rival" -> last.kill();
            case "dead" -> restartWritable();
            default -> sim.operator.run(Commands.makeWritable(db1.address()));
        }
        sim.expect("the master is verified", 15_000, () -> !isUnverified());
    }

    @Test
    void when_the_restored_master_is_healthy_then_a_probe_verifies_it() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.operator.restore(sim.log.backup());
        assertThat(isUnverified()).isTrue();

        sim.expect("the master is verified", 5_000, () -> !isUnverified());
    }
}
