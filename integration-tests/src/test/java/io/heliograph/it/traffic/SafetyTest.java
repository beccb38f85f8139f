package io.heliograph.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.traffic.Safety.Episode;
import io.heliograph.it.traffic.Safety.Verdict;
import io.heliograph.it.traffic.Safety.Write;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Times are in seconds. Server 1 fails at 10, and server 2 acknowledges its first row at 18. */
class SafetyTest {

    private static final Duration SEMI_SYNC = Duration.ZERO;
    private static final Duration ASYNC = Duration.ofSeconds(5);

    private static final Episode CUT = episode(10, 40, 1, 2, true);
    private static final Episode FROZEN =
            new Episode("frozen", micros(10), micros(40), 1, 2, true, OptionalLong.of(micros(25)));

    @Test
    void when_the_masters_follow_each_other_without_loss_then_the_run_passes() {
        assertThat(judge(CUT, SEMI_SYNC, kept(1, 9), kept(1, 10.1), kept(2, 30)))
                .isEqualTo(new Verdict(0, 0, 0, List.of(), List.of()));
    }

    @Test
    void when_a_semi_synchronous_failover_loses_one_row_then_the_run_fails() {
        assertThat(judge(CUT, SEMI_SYNC, lost(1, 10.1)).problems()).hasSize(1);
    }

    @Test
    void when_an_asynchronous_switchover_loses_one_row_then_the_run_fails() {
        assertThat(judge(episode(10, 40, 1, 2, false), ASYNC, lost(1, 10.1)).problems())
                .hasSize(1);
    }

    @Test
    void when_the_lost_rows_span_the_limit_then_the_run_passes_and_reports_them() {
        Verdict verdict = judge(CUT, ASYNC, lost(1, 10), lost(1, 15));

        assertThat(verdict.problems()).isEmpty();
        assertThat(verdict.notes()).hasSize(1);
        assertThat(verdict.longestLossMicros()).isEqualTo(micros(5));
    }

    @Test
    void when_rows_from_before_the_failure_extend_the_loss_beyond_the_limit_then_the_run_fails() {
        Verdict verdict = judge(CUT, ASYNC, lost(1, 9.5), lost(1, 15));

        assertThat(verdict.problems()).hasSize(1);
        assertThat(verdict.longestLossMicros()).isEqualTo(micros(5.5));
        assertThat(verdict.splitBrainRows()).isZero();
    }

    @Test
    void when_a_server_fails_twice_then_each_failover_has_its_own_limit() {
        Verdict verdict = Safety.judge(
                List.of(CUT, episode(41, 50, 2, 1, false), episode(51, 70, 1, 3, true)),
                List.of(lost(1, 10), lost(1, 13), kept(2, 18), kept(1, 42), lost(1, 50.5), lost(1, 54.5), kept(3, 60)),
                ASYNC);

        assertThat(verdict.problems()).isEmpty();
        assertThat(verdict.longestLossMicros()).isEqualTo(micros(4));
    }

    @Test
    void when_a_row_of_the_last_master_is_lost_then_the_run_fails() {
        assertThat(judge(CUT, ASYNC, lost(2, 30)).problems()).hasSize(1);
    }

    @Test
    void when_the_old_master_acknowledges_a_row_after_the_new_one_then_the_run_fails_even_within_the_limit() {
        Verdict verdict = judge(CUT, ASYNC, lost(1, 17.9), lost(1, 18.1));

        assertThat(verdict.splitBrainRows()).isOne();
        assertThat(verdict.problems()).hasSize(1);
    }

    @Test
    void when_a_second_master_loses_nothing_then_the_run_still_fails() {
        assertThat(judge(CUT, SEMI_SYNC, kept(1, 19)).splitBrainRows()).isOne();
        assertThat(judge(CUT, SEMI_SYNC, kept(1, 45)).splitBrainRows()).isOne();
        assertThat(judge(CUT, SEMI_SYNC, kept(3, 12)).splitBrainRows()).isOne();
        assertThat(judge(episode(10, 40, 2, 2, false), SEMI_SYNC, kept(1, 12)).problems())
                .hasSize(1);
    }

    @Test
    void when_a_commit_is_in_flight_at_the_promotion_then_it_is_a_split_brain_only_if_it_is_lost() {
        assertThat(judge(FROZEN, SEMI_SYNC, new Write(1, micros(10), micros(25.1), false)))
                .isEqualTo(new Verdict(0, 0, 0, List.of(), List.of()));
        assertThat(judge(CUT, ASYNC, new Write(1, micros(10), micros(25.1), true))
                        .splitBrainRows())
                .isOne();
    }

    @Test
    void when_an_asynchronous_master_thaws_then_its_rows_are_a_figure_of_their_own() {
        Verdict verdict = judge(FROZEN, ASYNC, lost(1, 10), new Write(1, micros(10), micros(25.1), true), lost(1, 26));

        assertThat(verdict.thawedRows()).isEqualTo(2);
        assertThat(verdict.longestLossMicros()).isZero();
        assertThat(verdict.problems()).isEmpty();
    }

    @Test
    void when_a_thawed_master_is_not_fenced_within_the_limit_then_the_run_fails() {
        Verdict verdict = judge(FROZEN, ASYNC, lost(1, 26), lost(1, 30.1));

        assertThat(verdict.thawedRows()).isOne();
        assertThat(verdict.splitBrainRows()).isOne();
        assertThat(verdict.problems()).hasSize(1);
    }

    @Test
    void when_a_semi_synchronous_master_acknowledges_a_new_row_after_it_thaws_then_the_run_fails() {
        Verdict verdict = judge(FROZEN, SEMI_SYNC, lost(1, 25.1));

        assertThat(verdict.thawedRows()).isZero();
        assertThat(verdict.splitBrainRows()).isOne();
        assertThat(verdict.problems()).hasSize(2);
    }

    @Test
    void when_the_new_master_acknowledges_nothing_then_the_run_fails() {
        assertThat(Safety.judge(List.of(CUT), List.of(kept(1, 20)), ASYNC).problems())
                .hasSize(1);
    }

    private static Verdict judge(Episode episode, Duration maxDataLoss, Write... writes) {
        List<Write> all = new ArrayList<>(List.of(writes));
        all.add(kept(2, 18));
        return Safety.judge(List.of(episode), all, maxDataLoss);
    }

    private static Episode episode(double from, double to, int oldMaster, int newMaster, boolean isFailover) {
        return new Episode("test", micros(from), micros(to), oldMaster, newMaster, isFailover, OptionalLong.empty());
    }

    private static Write kept(int server, double acknowledged) {
        return new Write(server, micros(acknowledged - 0.001), micros(acknowledged), false);
    }

    private static Write lost(int server, double acknowledged) {
        return new Write(server, micros(acknowledged - 0.001), micros(acknowledged), true);
    }

    private static long micros(double seconds) {
        return Math.round(seconds * 1e6);
    }
}
