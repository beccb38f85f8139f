package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ReplicationError;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The receiver of the last server makes ten attempts to connect, one a second. */
@Tag("ha")
@Tag("simulation")
class ReceiverScenarioTest extends Scenario {

    private final List<Long> restarts = new ArrayList<>();
    private final List<String> log = new ArrayList<>();

    @Override
    void start(Setup setup) {
        super.start(setup);
        last.setConnectRetry(1_000);
        last.setRetryCount(10);
        sim.effectListener = (node, effect) -> {
            if (effect instanceof Effect.Start start
                    && start.call() instanceof Call.Execute<?> execute
                    && execute.operation() instanceof Operation.StartReceiver) {
                restarts.add(sim.now());
            } else if (effect instanceof Effect.Log line) {
                log.add(line.message());
            }
        };
    }

    private boolean isStopped() {
        return !last.status().sources().get(0).isStarted();
    }

    /** The network heals when the receiver has ended. */
    private void useUpRetries() {
        Runnable heal = sim.network.cut(Network.host(last), Network.host(last.source()));
        sim.expect("the receiver ends", 20_000, this::isStopped);
        heal.run();
    }

    private void expectNoRestart() {
        sim.expectAlways("the receiver is stopped", 15_000, this::isStopped);
    }

    private void expectRestart() {
        sim.expect("the replica is connected", 5_000, () -> last.replicatesFrom(db1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_receiver_has_used_up_its_retries_then_it_is_restarted_and_sends_acks_again(String version) {
        start(Setup.semiSync(version, 3));

        useUpRetries();

        expectRestart();
        sim.run(1_000);
        assertThat(last.isAcknowledging()).isTrue();
        assertThat(log)
                .filteredOn(line -> line.startsWith("Started the receiver of db3:3306"))
                .hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_operator_stops_a_receiver_between_two_attempts_then_it_stays_stopped(String version) {
        start(Setup.asynchronous(version, 3));
        sim.run(20_000);
        Runnable heal = cutFromMaster(last);
        sim.run(6_000);
        assertThat(last.status().sources().get(0).cause().number()).isEqualTo(2003);

        last.stopReceiver();
        heal.run();

        expectNoRestart();
    }

    @ParameterizedTest
    @CsvSource({"13114,", "1045, 0"})
    void when_a_receiver_ends_with_another_error_then_it_stays_stopped(int number, Long retrySeconds) {
        start(Setup.asynchronous(MYSQL, 3));

        last.failReceiver(new ReplicationError(number, false, retrySeconds));

        expectNoRestart();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_applier_is_stopped_too_then_the_relay_log_is_kept(String version) {
        start(Setup.asynchronous(version, 3));
        last.stopApplier();
        sim.run(1_000);

        useUpRetries();

        expectNoRestart();
        assertThat(last.status().retrieved()).isNotEqualTo(last.status().executed());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_cluster_is_paused_or_the_replica_is_in_maintenance_then_the_restart_waits(boolean isPause) {
        start(Setup.asynchronous(MYSQL, 3));
        sim.operator.pause(isPause ? null : last, HOUR);
        useUpRetries();
        expectNoRestart();

        sim.operator.pause(isPause ? null : last, 0);

        expectRestart();
    }

    @Test
    void when_the_master_is_down_then_the_restart_waits_until_it_is_back() {
        start(Setup.asynchronous(MYSQL, 3));
        sim.operator.pause(db1, HOUR);
        db1.freeze();
        useUpRetries();
        expectNoRestart();

        db1.thaw();

        expectRestart();
    }

    @Test
    void when_its_source_is_not_the_published_master_then_a_receiver_stays_stopped() {
        start(Setup.asynchronous(MYSQL, 4).below(4, 2));

        useUpRetries();

        expectNoRestart();
    }

    @Test
    void when_the_receiver_keeps_failing_then_it_is_restarted_every_ten_seconds() {
        start(Setup.asynchronous(MYSQL, 3));
        last.setRetryCount(1);

        cutFromMaster(last);
        sim.run(32_000);

        assertThat(restarts).hasSize(3);
    }
}
