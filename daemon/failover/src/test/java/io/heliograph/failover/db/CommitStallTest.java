package io.heliograph.failover.db;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommitStallTest {

    private final CommitStall stall = new CommitStall();
    private int seconds;
    private int checks;

    /** @param age of the statement that waits, in seconds; negative for none */
    private @Nullable BlockedWrites probeAfter(int interval, int commits, int age) {
        seconds += interval;
        long now = Duration.ofSeconds(seconds).toNanos();
        if (!stall.observe(
                ServerStatus.of("a", "run", GtidSet.parse("a:1-" + commits)).with(true, List.of()), now)) {
            return null;
        }
        checks++;
        return stall.addWaiters(age < 0 ? null : new BlockedWrites(BlockedWrites.Cause.LOCK, 1, age, 0), now);
    }

    private void idleFor(int probes) {
        for (int i = 0; i < probes; i++) {
            probeAfter(1, 1, -1);
        }
    }

    @Test
    void when_commits_complete_then_the_process_list_is_never_checked() {
        for (int i = 1; i < 60; i++) {
            assertThat(probeAfter(1, i, i)).isNull();
        }
        assertThat(checks).isZero();
    }

    @Test
    void when_a_server_is_idle_then_it_is_checked_every_five_seconds() {
        idleFor(20);
        checks = 0;
        idleFor(100);
        assertThat(checks).isEqualTo(20);
    }

    @Test
    void when_an_old_statement_waits_briefly_then_writes_are_not_blocked() {
        idleFor(5);
        for (int i = 0; i < 20; i++) {
            assertThat(probeAfter(1, 1, i < 4 ? 600 : -1)).isNull();
        }
    }

    @Test
    void when_an_idle_server_is_blocked_then_its_idle_time_does_not_count() {
        idleFor(600);
        probeAfter(5, 1, 1);
        assertThat(probeAfter(5, 1, 1).seconds()).isEqualTo(5);
    }

    @Test
    void when_a_statement_is_older_than_the_last_commit_then_its_age_does_not_count() {
        idleFor(1);
        probeAfter(1, 1, Integer.MAX_VALUE);
        assertThat(probeAfter(5, 1, 1).seconds()).isEqualTo(6);
    }

    @ParameterizedTest
    @CsvSource({"1, 9", "3, 5"})
    void when_no_write_waits_any_more_then_the_finding_outlasts_some_probes(int interval, int probes) {
        idleFor(1);
        probeAfter(1, 1, 0);
        probeAfter(5, 1, 0);
        for (int i = 0; i < probes; i++) {
            assertThat(probeAfter(interval, 1, -1)).isNotNull();
        }
        assertThat(probeAfter(interval, 1, -1)).isNull();
    }

    @ParameterizedTest
    @CsvSource({"5, false", "60, true"})
    void when_writes_wait_inside_innodb_then_only_an_fsync_that_never_ends_is_a_stall(int fsync, boolean isStalled) {
        ServerStatus master = ServerStatus.of("1", "1", GtidSet.NONE).with(true, List.of());
        CommitStall stall = new CommitStall();
        for (int second = 0; second < 59; second++) {
            long now = Duration.ofSeconds(second).toNanos();
            stall.observe(master, now);
            boolean isHung = stall.addFsyncs(Integer.toString(second / fsync), now);
            stall.addWaiters(isHung ? new BlockedWrites(BlockedWrites.Cause.COMMIT, 1, second, 0) : null, now);
        }

        assertThat(stall.isDiskStalled(Duration.ZERO)).isEqualTo(isStalled);
    }

    @Test
    void when_commits_wait_for_the_disk_then_only_that_time_counts_towards_a_stall() {
        ServerStatus master = ServerStatus.of("1", "1", GtidSet.NONE).with(true, List.of());
        CommitStall stall = new CommitStall();
        for (int second = 0; second <= 51; second++) {
            long now = Duration.ofSeconds(second).toNanos();
            assertThat(stall.isDiskStalled(Duration.ZERO)).isEqualTo(second == 51);
            BlockedWrites.Cause cause = second < 20 ? BlockedWrites.Cause.LOCK : BlockedWrites.Cause.COMMIT;
            stall.observe(master, now);
            stall.addWaiters(new BlockedWrites(cause, 1, second, 0), now);
        }

        assertThat(stall.isDiskStalled(Duration.ofSeconds(5))).isFalse();
    }
}
