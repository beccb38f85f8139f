package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.LogLines;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult.Unavailable;
import io.heliograph.kv.WriteSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drift checks of a worker, and their consequences. */
class DeliveryDriftTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration MORE_THAN_AN_INTERVAL =
            DriftSettings.DEFAULT.verifyInterval().multipliedBy(2);

    private final OneStore one = new OneStore();
    private final FakeClock clock = one.clock;
    private final FakeStore store = one.store;
    private final StateMachineFixture state = one.state;
    private final Attempts metrics = one.metrics;
    private final DeliveryWorker worker = one.worker;

    @Test
    void when_keys_are_changed_or_deleted_manually_then_they_are_repaired_and_counted() {
        state.put("t/a", "1");
        state.put("t/b", "1");
        state.put("t/c", "1");
        worker.step();
        worker.step();
        store.changeManually("t/a", "other");
        store.changeManually("t/b", null);
        assertThat(worker.step()).isZero();
        assertThat(store.hasManualChanges()).as("not checked yet").isTrue();

        clock.advance(MORE_THAN_AN_INTERVAL);
        worker.step();

        assertThat(store.hasManualChanges()).isFalse();
        assertThat(metrics.results)
                .containsExactly(
                        "consul DELIVERED",
                        "consul DELIVERED",
                        "consul DELIVERED",
                        "consul drifted",
                        "consul drifted",
                        "consul DELIVERED",
                        "consul repaired",
                        "consul DELIVERED",
                        "consul repaired");
        assertThat(worker.status().drifted()).isZero();
    }

    @Test
    void when_a_cluster_is_removed_then_its_keys_get_the_last_master_and_are_no_longer_managed() {
        state.setMaster("a", "db1:3306");
        state.setMaster("b", "db1:3306");
        worker.step();
        store.respondWith((s, set) -> new Unavailable("connection refused"));
        state.setMaster("a", "db2:3306");
        worker.step();
        state.apply(new Command.RemoveCluster("a"));
        state.apply(new Command.RemoveCluster("b"));
        store.heal();
        clock.advance(MINUTE);
        worker.step();
        assertThat(store.sets().get("mysql/master/a")).isEqualTo(state.writeSet("mysql/master/a"));

        store.changeManually("mysql/master/a", null);
        store.changeManually("mysql/master/b", "db9:3306");
        clock.advance(MORE_THAN_AN_INTERVAL);
        worker.step();
        worker.changedAll(); // as after a restart
        worker.step();

        assertThat(store.manuallyChangedHeads()).containsExactlyInAnyOrder("mysql/master/a", "mysql/master/b");
        assertThat(worker.status().pending()).isZero();
        assertThat(worker.status().drifted()).isZero();
    }

    @Test
    void when_a_repair_fails_then_status_shows_the_drift_until_it_is_repaired() {
        state.put("t/a", "1");
        worker.step();
        worker.step();
        store.changeManually("t/a", "other");
        store.respondWith((s, set) -> new Unavailable("connection refused"));
        clock.advance(MORE_THAN_AN_INTERVAL);

        worker.step();

        assertThat(worker.status().drifted()).isEqualTo(1);
        assertThat(worker.status().pending()).isEqualTo(1);
        store.heal();
        worker.step();
        assertThat(worker.status().drifted()).isZero();
        assertThat(store.hasManualChanges()).isFalse();
    }

    @Test
    void when_the_policy_is_alert_then_a_manual_change_stays_and_shows_until_the_next_revision() {
        OneStore watched = new OneStore(KeyLayout.CLASSIC, new DriftSettings(DriftSettings.Policy.ALERT, MINUTE));
        DeliveryWorker alerting = watched.worker;
        watched.state.put("t/a", "1");
        alerting.step();
        alerting.step();
        watched.store.changeManually("t/a", "other");
        watched.clock.advance(MORE_THAN_AN_INTERVAL);

        alerting.step();
        alerting.step();

        assertThat(watched.store.hasManualChanges()).isTrue();
        assertThat(alerting.status().drifted()).isEqualTo(1);
        assertThat(watched.metrics.results).containsExactly("consul DELIVERED", "consul drifted");
        watched.state.put("t/a", "2");
        alerting.step();
        assertThat(watched.store.hasManualChanges()).isFalse();
        assertThat(alerting.status().drifted()).isZero();
    }

    @Test
    void when_only_a_service_differs_then_it_is_repaired_even_if_the_policy_is_alert() {
        OneStore watched = new OneStore(KeyLayout.CLASSIC, new DriftSettings(DriftSettings.Policy.ALERT, MINUTE));
        watched.state.put("t/a", "1");
        watched.worker.step();
        watched.worker.step();
        watched.store.setServices(Map.of("t/a", "service a-master is missing"), "1 of 2 services not written");
        watched.clock.advance(MORE_THAN_AN_INTERVAL);

        try (LogLines log = LogLines.of(DriftCheck.class.getName())) {
            watched.worker.step();
            watched.worker.step();
            assertThat(log.messages()).anyMatch(line -> line.endsWith("(service a-master is missing); repairing them"));
        }

        assertThat(watched.store.findServiceDrift(List.of())).isEmpty();
        assertThat(watched.worker.status().drifted()).isZero();
        assertThat(watched.worker.status().state()).isEqualTo(StoreStatus.State.UP);
        assertThat(watched.worker.status().lastError()).isEqualTo("1 of 2 services not written");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_other_applications_fill_the_store_then_our_keys_are_read_one_by_one(boolean timesOut) {
        state.put("t/a", "1");
        state.put("t/b", "1");
        worker.step();
        worker.step();
        store.exceedReadLimit(true);
        if (timesOut) {
            store.timeOutRanges();
        }
        store.changeManually("t/a", "other");
        clock.advance(MORE_THAN_AN_INTERVAL);

        worker.step();
        worker.step();

        assertThat(store.hasManualChanges()).isFalse();
        assertThat(worker.status().lastError()).isEmpty();
    }

    @Test
    void when_a_store_was_checked_then_status_shows_how_long_ago() {
        assertThat(worker.status().sinceVerified()).isEmpty();
        state.put("t/a", "1");
        worker.step();
        worker.step();
        clock.advance(MINUTE);
        assertThat(worker.status().sinceVerified()).contains(MINUTE);
    }

    @Test
    void when_the_store_reports_a_manual_change_then_that_key_is_repaired_at_once() {
        state.put("t/a", "1");
        state.put("t/b", "1");
        worker.step();
        worker.step();
        store.changeManually("t/a", "other");
        store.changeManually("t/b", "other");

        store.report("t/a");
        worker.step();

        assertThat(metrics.results)
                .filteredOn(result -> result.contains("repaired"))
                .hasSize(1);
        assertThat(store.hasManualChanges()).as("t/b was not reported").isTrue();
        clock.advance(MORE_THAN_AN_INTERVAL);
        worker.step();
        assertThat(store.hasManualChanges()).isFalse();
    }

    @Test
    void when_the_store_reports_this_nodes_own_write_then_nothing_is_repaired_and_the_next_check_is_not_delayed() {
        state.put("t/a", "1");
        worker.step();
        worker.step();
        for (int i = 0; i < 100; i++) {
            store.report("t/a");
            worker.step();
            clock.advance(MINUTE);
        }

        assertThat(metrics.results).containsExactly("consul DELIVERED");
        assertThat(worker.status().sinceVerified())
                .hasValueSatisfying(since -> assertThat(since).isLessThan(MORE_THAN_AN_INTERVAL));
    }

    @Test
    void when_nothing_changes_then_the_store_is_read_once_per_interval() {
        state.put("t/a", "1");
        worker.step();
        for (int i = 0; i < 100; i++) {
            worker.step();
            clock.advance(MINUTE);
        }
        assertThat(store.reads()).isBetween(15, 25);
    }

    @Test
    void when_the_store_holds_a_newer_revision_then_it_shows_as_fenced_and_not_as_drift() {
        state.put("t/a", "1");
        worker.step();
        store.write(new WriteSet(Revision.of(1, 50), List.of(new Entry("t/a", "newer"))));
        clock.advance(MORE_THAN_AN_INTERVAL);

        worker.step();

        assertThat(worker.status().drifted()).isZero();
        assertThat(store.sets().get("t/a").entries()).containsExactly(new Entry("t/a", "newer"));
        assertThat(worker.status().state()).isEqualTo(StoreStatus.State.FENCED);
        assertThat(worker.isHeld("t/a", state.writeSet("t/a").revision())).isFalse();
    }

    @Test
    void when_the_store_cannot_be_read_then_delivery_continues() {
        state.put("t/a", "1");
        worker.step();
        store.close();
        clock.advance(MORE_THAN_AN_INTERVAL);
        worker.step();
        assertThat(worker.status().lastError()).isEqualTo("not verified: store is down");
        assertThat(worker.status().sinceVerified()).isEmpty();
        state.put("t/a", "2");

        worker.step();

        assertThat(store.sets().get("t/a").entries()).containsExactly(new Entry("t/a", "2"));
    }

    @Test
    void when_a_store_was_wiped_during_an_outage_then_it_is_filled_at_once() {
        state.put("t/a", "1");
        state.put("t/b", "1");
        worker.step();
        worker.step();
        store.respondWith((s, set) -> new Unavailable("connection refused"));
        state.put("t/a", "2");
        worker.step();
        store.restore(Map.of());
        store.heal();

        worker.step();
        worker.step();
        worker.step();

        assertThat(store.sets()).containsOnlyKeys("t/a", "t/b");
    }

    @Test
    void when_there_is_nothing_to_deliver_then_a_store_that_does_not_respond_shows_as_down() {
        store.failReads(true);
        worker.step();
        assertThat(worker.status().state()).isEqualTo(StoreStatus.State.DOWN);
        assertThat(worker.status().lastError()).isNotEmpty();

        store.failReads(false);
        clock.advance(MINUTE);
        worker.step();
        assertThat(worker.status().state()).isEqualTo(StoreStatus.State.UP);
        assertThat(worker.status().lastError()).isEmpty();
    }

    @Test
    void when_an_idle_store_stops_responding_then_it_shows_as_down_within_seconds() {
        state.put("k", "1");
        for (int i = 0; i < 5; i++) {
            worker.step();
            clock.advance(Duration.ofSeconds(6));
        }
        store.failReads(true);
        worker.step();
        assertThat(worker.status().state()).isEqualTo(StoreStatus.State.DOWN);
    }

    /** Without writes, only the drift checks can detect the outage. */
    @Test
    void when_a_store_dies_after_a_write_then_it_shows_as_down_after_two_checks() {
        state.put("k", "1");
        worker.step();
        assertThat(worker.status().state()).isEqualTo(StoreStatus.State.UP);
        store.failReads(true);
        for (int i = 0; i < 2; i++) {
            clock.advance(Duration.ofMinutes(6));
            worker.step();
        }
        assertThat(worker.status().state()).isEqualTo(StoreStatus.State.DOWN);
    }

    @Test
    void when_a_manual_change_is_not_repaired_then_the_head_does_not_count_as_delivered() {
        OneStore watched = new OneStore(KeyLayout.CLASSIC, new DriftSettings(DriftSettings.Policy.ALERT, MINUTE));
        watched.state.put("t/a", "1");
        watched.worker.step();
        watched.worker.step();
        Revision revision = watched.state.writeSet("t/a").revision();
        assertThat(watched.worker.isDelivered("t/a", revision)).isTrue();
        watched.store.changeManually("t/a", null);
        watched.clock.advance(MORE_THAN_AN_INTERVAL);
        watched.worker.step();

        assertThat(watched.worker.isDelivered("t/a", revision)).isFalse();
    }

    @Test
    void when_a_scan_takes_long_then_deliveries_continue_and_their_keys_do_not_count_as_drift() {
        List<Runnable> scans = new ArrayList<>();
        OneStore slow =
                new OneStore(KeyLayout.CLASSIC, new DriftSettings(DriftSettings.Policy.REPAIR, MINUTE, scans::add));
        slow.state.put("t/a", "1");
        slow.state.put("t/b", "1");
        slow.worker.step();
        slow.worker.step();
        assertThat(scans).hasSize(1);
        slow.store.changeManually("t/b", "other");
        slow.state.put("t/a", "2");

        slow.worker.step();
        assertThat(slow.store.sets().get("t/a").entries().get(0).value()).isEqualTo("2");
        assertThat(scans).as("one scan at a time").hasSize(1);

        scans.remove(0).run();
        slow.worker.step();
        slow.worker.step();
        assertThat(slow.store.hasManualChanges()).isFalse();
        assertThat(slow.metrics.results).containsOnlyOnce("consul drifted");
    }

    @Test
    void when_a_store_is_wiped_during_an_outage_then_an_earlier_scan_is_ignored() {
        List<Runnable> scans = new ArrayList<>();
        OneStore slow = new OneStore(
                KeyLayout.CLASSIC, new DriftSettings(DriftSettings.Policy.REPAIR, MINUTE.multipliedBy(60), scans::add));
        slow.state.put("t/a", "1");
        slow.worker.step();
        slow.worker.step();
        slow.store.respondWith((s, set) -> new Unavailable("connection refused"));
        slow.state.put("t/b", "1");
        slow.worker.step();
        scans.remove(0).run();
        slow.store.restore(Map.of());
        slow.store.heal();

        for (int i = 0; i < 4; i++) {
            slow.worker.step();
            scans.forEach(Runnable::run);
            scans.clear();
        }
        assertThat(slow.store.sets()).containsOnlyKeys("t/a", "t/b");
    }

    @Test
    void when_a_store_accepts_writes_but_not_reads_then_it_is_not_down() {
        state.put("t/b", "1");
        worker.step();
        store.failReads(true);
        for (int i = 0; i < 50; i++) {
            state.put("t/a", "v" + i);
            clock.advance(Duration.ofSeconds(30));
            worker.step();
            assertThat(worker.status().state()).isEqualTo(StoreStatus.State.UP);
        }
        assertThat(worker.status().lastError()).startsWith("not verified: ");
    }

    @Test
    void when_a_write_repairs_a_key_after_the_scan_read_it_then_it_does_not_count_as_drift() {
        List<Runnable> scans = new ArrayList<>();
        OneStore slow =
                new OneStore(KeyLayout.CLASSIC, new DriftSettings(DriftSettings.Policy.REPAIR, MINUTE, scans::add));
        slow.state.put("t/a", "1");
        slow.worker.step();
        slow.worker.step();
        slow.store.changeManually("t/a", "other");
        slow.state.put("t/a", "2");
        slow.store.respondWith((s, set) -> {
            scans.remove(0).run();
            return s.write(set);
        });
        slow.worker.step();
        slow.store.heal();

        slow.worker.step();
        slow.worker.step();

        assertThat(slow.metrics.results).containsExactly("consul DELIVERED", "consul DELIVERED");
    }

    @Test
    void when_the_watch_keeps_failing_then_the_status_says_so_and_drift_is_found_by_frequent_scans() {
        state.put("t/a", "1");
        worker.step();
        worker.step();
        store.setWatchProblem("permission denied");
        store.changeManually("t/a", "other");

        stepFor(20);
        assertThat(worker.status().lastError()).contains("the watch keeps failing", "permission denied", "below 't'");
        assertThat(store.hasManualChanges()).isFalse();

        store.setWatchProblem("");
        stepFor(6);
        assertThat(worker.status().lastError()).isEmpty();
    }

    @Test
    void when_the_first_master_follows_a_plain_entry_then_it_is_watched_before_the_next_interval() {
        state.put("t/a", "1");
        stepFor(20);
        state.setMaster("a", "db1:3306");
        stepFor(6);

        store.changeManually("mysql/master/a", "other");
        store.report("mysql/master/a");
        stepFor(2);

        assertThat(store.hasManualChanges()).isFalse();
    }

    @Test
    void when_foreign_changes_overflow_the_events_then_a_changed_key_is_still_repaired() {
        state.put("t/a", "1");
        stepFor(20);
        for (int i = 0; i < 100_000; i++) {
            store.report("t/foreign" + i);
        }

        store.changeManually("t/a", "other");
        store.report("t/a");
        stepFor(2);

        assertThat(store.hasManualChanges()).isFalse();
    }

    private void stepFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            clock.advance(Duration.ofSeconds(1));
            worker.step();
        }
    }

    @Test
    void when_the_scan_after_a_reported_change_fails_then_it_is_repeated_soon() {
        state.put("t/a", "1");
        stepFor(20);
        store.changeManually("t/a", "other");
        store.report("t/a");
        store.runDuringRead(() -> {
            throw new IllegalStateException("invalid response");
        });
        stepFor(1);
        store.runDuringRead(() -> {});
        assertThat(store.hasManualChanges()).isTrue();

        stepFor(12);

        assertThat(store.hasManualChanges()).isFalse();
    }

    @Test
    void when_a_partial_scan_finds_no_refused_service_then_the_problem_of_the_full_scan_stays() {
        state.put("t/a", "1");
        store.setServices(Map.of(), "refused");
        stepFor(20);

        store.setServices(Map.of(), "");
        store.report("t/a");
        stepFor(2);

        assertThat(worker.status().lastError()).isEqualTo("refused");
    }
}
