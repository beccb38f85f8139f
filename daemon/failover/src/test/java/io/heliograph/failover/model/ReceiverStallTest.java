package io.heliograph.failover.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReceiverStallTest {

    private final ReceiverStall stall = new ReceiverStall();

    @Test
    void when_the_master_advances_without_the_receiver_then_the_lag_grows_until_it_receives() {
        assertThat(lagAt(0, replica(10, "a"), master(10))).isZero();
        assertThat(lagAt(5, replica(10, "a"), master(11))).isZero();
        assertThat(lagAt(12, replica(10, "a"), master(11))).isEqualTo(7);
        assertThat(lagAt(13, replica(11, "b"), master(11))).isZero();
    }

    @Test
    void when_the_master_is_idle_then_a_replica_that_filters_transactions_does_not_lag() {
        for (int second = 0; second < 30; second += 5) {
            assertThat(lagAt(second, replica(8, "a"), master(10))).isZero();
        }
    }

    @Test
    void when_the_replica_was_probed_after_a_commit_and_the_master_before_then_it_does_not_lag() {
        assertThat(lagAt(0, replica(11, "b"), master(10))).isZero();
        assertThat(lagAt(5, replica(11, "b"), master(11))).isZero();
        assertThat(lagAt(30, replica(11, "b"), master(11))).isZero();
    }

    @Test
    void when_the_master_dies_then_the_reported_lag_counts() {
        lagAt(0, replica(10, "a"), master(10));
        lagAt(5, replica(10, "a"), master(11));
        assertThat(lagAt(12, replica(10, "a"), ServerStatus.UNKNOWN)).isZero();
    }

    private int lagAt(int second, ServerStatus replica, ServerStatus master) {
        Moment now = new Moment(Duration.ofSeconds(second).toNanos());
        return stall.observe(new Sample<>(replica, now, now), master, now).lagSeconds();
    }

    private static ServerStatus master(int transactions) {
        return ServerStatus.of("1", "", gtids(transactions)).with(true, List.of());
    }

    private static ServerStatus replica(int transactions, String received) {
        GtidSet gtids = gtids(transactions);
        List<ServerStatus.Source> sources =
                List.of(new ServerStatus.Source("1", "db1", 3306, true, true, true, 0, gtids, "", null, false));
        return new ServerStatus(
                "2",
                "",
                0,
                0,
                gtids,
                GtidSet.NONE,
                received,
                0,
                false,
                sources,
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                null,
                Map.of());
    }

    private static GtidSet gtids(int transactions) {
        return GtidSet.parse("3e11fa47-71ca-11e1-9e33-c80aa9429562:1-" + transactions);
    }
}
