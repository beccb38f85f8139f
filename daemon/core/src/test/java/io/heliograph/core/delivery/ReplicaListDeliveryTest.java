package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Impact;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ReplicaListDeliveryTest {

    private static final String LIST = "mysql/replicas/orders";
    private static final String MASTER = "mysql/master/orders";
    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final ClusterSettings SETTINGS =
            new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2), FailoverPolicy.NONE, Placement.NONE, 10_000);

    private OneStore one = storeWith(DriftSettings.Policy.REPAIR);

    private static OneStore storeWith(DriftSettings.Policy policy) {
        return new OneStore(KeyLayout.CLASSIC, new DriftSettings(policy, Duration.ofMinutes(1), Runnable::run));
    }

    @BeforeEach
    void publishList() {
        one.state.setMaster("orders", "db1:3306");
        one.state.apply(new Command.ConfigureCluster("orders", DB1, null, SETTINGS));
        one.state.apply(new Command.SetReplicas(
                "orders", one.state.writeSet(MASTER).revision().value(), "mysql/replicas", List.of(DB2)));
    }

    private void runFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            one.worker.step();
            one.clock.advance(Duration.ofSeconds(1));
        }
    }

    private void failList(StoreResult result) {
        one.store.respondWith((store, set) -> set.head().equals(LIST) ? result : store.write(set));
    }

    private void assertStoreIsHealthy() {
        assertThat(one.worker.status())
                .extracting(StoreStatus::state, StoreStatus::pending, StoreStatus::lagMillis, StoreStatus::lastError)
                .containsExactly(StoreStatus.State.UP, 0, 0L, "");
    }

    @Test
    void when_masters_become_due_after_a_list_then_they_are_written_before_it() {
        IntStream.range(0, 300).forEach(i -> one.state.setMaster("other" + i, "db9:3306"));
        runFor(5);

        assertThat(one.store.written()).hasSize(302);
        assertThat(one.store.batches()).last().isEqualTo(List.of(one.state.writeSet(LIST)));
    }

    static Stream<StoreResult> failures() {
        return Stream.of(
                new StoreResult.Rejected("permission denied"),
                new StoreResult.Indeterminate("timeout"),
                new StoreResult.Conflict("another client"),
                new StoreResult.Fenced(Revision.of(9, 9)));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void when_the_store_does_not_take_a_list_then_it_stays_healthy_and_the_list_is_retried(StoreResult failure) {
        failList(failure);
        for (int second = 0; second < 100; second++) {
            runFor(1);
            assertStoreIsHealthy();
        }

        one.store.heal();
        runFor(61);
        assertThat(one.store.sets()).isEqualTo(one.state.writeSets());
        assertThat(one.worker.replicaListWarning()).isEmpty();
    }

    @Test
    void when_the_store_is_away_for_two_seconds_then_the_list_follows_within_five() {
        failList(new StoreResult.Unavailable("connection refused"));
        runFor(3);
        one.store.heal();
        runFor(5);

        assertThat(one.store.sets()).isEqualTo(one.state.writeSets());
    }

    @Test
    void when_the_writes_of_a_list_hang_then_they_occupy_the_worker_only_twice_a_minute() {
        AtomicInteger attempts = new AtomicInteger();
        one.store.respondWith((store, set) -> {
            if (!set.head().equals(LIST)) {
                return store.write(set);
            }
            attempts.incrementAndGet();
            one.clock.advance(Duration.ofSeconds(5));
            return new StoreResult.Indeterminate("timeout");
        });
        runFor(5);
        attempts.set(0);
        runFor(50);

        assertThat(attempts).hasValue(1);
    }

    @Test
    void when_drift_is_only_reported_and_a_list_is_changed_then_a_warning_says_so() {
        one = storeWith(DriftSettings.Policy.ALERT);
        publishList();
        runFor(20);
        one.store.changeManually(LIST, "db7:3306");
        one.store.report(LIST);
        runFor(3);

        assertThat(one.worker.replicaListWarning()).map(ActiveCondition::impact).contains(Impact.OLD_REPLICA_LIST);
        assertStoreIsHealthy();
    }

    @Test
    void when_a_list_is_rejected_then_a_warning_names_the_permission_until_the_option_is_off() {
        failList(new StoreResult.Rejected("permission denied"));
        runFor(3);
        ActiveCondition warning = one.worker.replicaListWarning().orElseThrow();
        assertThat(warning.impact()).isEqualTo(Impact.OLD_REPLICA_LIST);
        assertThat(warning.toString())
                .contains("permission denied", "write permission for the keys below mysql/replicas/");

        one.state.apply(new Command.ConfigureCluster("orders", DB1, SETTINGS, null));
        runFor(3);
        assertThat(one.worker.replicaListWarning()).isEmpty();
        assertStoreIsHealthy();
    }

    @Test
    void when_another_client_changes_a_list_then_it_is_repaired_without_watching_a_wider_path() {
        runFor(20);
        one.store.changeManually(LIST, "db7:3306");
        one.store.report(LIST);
        runFor(3);

        assertThat(one.store.hasManualChanges()).isFalse();
        assertThat(one.store.watched()).containsExactlyInAnyOrder("mysql/master", "mysql/replicas");
    }
}
