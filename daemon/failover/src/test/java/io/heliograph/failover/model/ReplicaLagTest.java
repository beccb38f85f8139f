package io.heliograph.failover.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicaLagTest {

    private final ReplicaLag lag = new ReplicaLag();

    @Test
    void when_a_slow_link_carries_a_quarter_of_the_writes_then_the_lag_is_the_age_of_what_is_missing() {
        for (int second = 0; second < 80; second += 2) {
            int seconds = lagAt(second, replica(10 + second, 0), master("1", 10 + 4 * second));

            assertThat(seconds).isBetween(second * 3 / 4 - 3, second * 3 / 4);
        }
        assertThat(lagAt(80, replica(330, 0), master("1", 330))).isZero();
    }

    @Test
    void when_the_master_is_idle_then_a_replica_that_filters_transactions_does_not_lag() {
        for (int second = 0; second < 30; second += 5) {
            assertThat(lagAt(second, replica(8, 0), master("1", 10))).isZero();
        }
    }

    @Test
    void when_a_replica_had_everything_a_moment_ago_then_a_higher_figure_of_its_own_does_not_count() {
        lagAt(0, replica(10, 0), master("1", 10));

        assertThat(lagAt(2, replica(10, 3_600), master("1", 11))).isEqualTo(2);
    }

    @Test
    void when_a_node_has_never_seen_a_replica_catch_up_then_its_own_figure_counts() {
        assertThat(lagAt(0, replica(3, 3_600), master("1", 10))).isEqualTo(3_600);
    }

    @Test
    void when_the_master_dies_then_the_lag_stops_growing() {
        lagAt(0, replica(10, 0), master("1", 10));
        lagAt(2, replica(10, 0), master("1", 11));
        assertThat(lagAt(5, replica(10, 0), master("1", 12))).isEqualTo(3);

        assertThat(lagAt(60, replica(10, 0), ServerStatus.UNKNOWN)).isEqualTo(3);
    }

    @Test
    void when_commits_wait_for_the_disk_of_the_master_then_no_replica_lags_by_them() {
        lagAt(0, replica(10, 0), master("1", 10));
        lagAt(2, replica(10, 0), master("1", 11));
        lagAt(7, replica(10, 0), master("1", 11));
        BlockedWrites blocked = new BlockedWrites(BlockedWrites.Cause.COMMIT, 1, 6, 0);

        assertThat(lagAt(8, replica(10, 0), master("1", 11).with(blocked))).isZero();
        assertThat(lagAt(40, replica(10, 0), ServerStatus.UNKNOWN)).isZero();
    }

    @Test
    void when_the_master_changes_then_the_measurement_starts_again() {
        lagAt(0, replica(10, 0), master("1", 10));
        lagAt(2, replica(10, 0), master("1", 20));
        assertThat(lagAt(30, replica(10, 0), master("1", 20))).isEqualTo(28);

        assertThat(lagAt(32, replica(10, 0), master("3", 10))).isZero();
    }

    private int lagAt(int second, ServerStatus replica, ServerStatus master) {
        Moment now = new Moment(Duration.ofSeconds(second).toNanos());
        return lag.observe(new Sample<>(replica, now, now), master, now).lagSeconds();
    }

    private static ServerStatus master(String id, int transactions) {
        return ServerStatus.of(id, "", gtids(transactions)).with(true, List.of());
    }

    private static ServerStatus replica(int transactions, int ownFigure) {
        GtidSet gtids = gtids(transactions);
        var source = new ServerStatus.Source("1", "db1", 3306, true, true, true, ownFigure, gtids, "", null, false);
        return ServerStatus.of("2", "", gtids).with(false, List.of(source));
    }

    private static GtidSet gtids(int transactions) {
        return GtidSet.parse("3e11fa47-71ca-11e1-9e33-c80aa9429562:1-" + transactions);
    }
}
