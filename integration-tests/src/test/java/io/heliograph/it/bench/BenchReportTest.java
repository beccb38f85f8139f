package io.heliograph.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class BenchReportTest {

    private final Report report = new Report();

    private String table() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        report.print(new PrintStream(out, true, StandardCharsets.UTF_8));
        return out.toString(StandardCharsets.UTF_8);
    }

    @Test
    void when_a_part_times_out_then_its_rows_stay_and_the_benchmark_fails() {
        report.attempt("mass", () -> {
            report.add("set-up", "3 s");
            throw new AssertionError("timed out\nlast lines");
        });

        assertThat(table()).contains("| set-up | 3 s |", "| **FAILED**: mass | timed out |");
        assertThat(report.hasFailed()).isTrue();
    }

    @Test
    void when_failovers_stall_then_the_table_has_the_finished_ones_and_names_the_others() {
        new FailoverTimes(List.of(3.0, 5.0), List.of("o7"), 60).addTo(report, "fleet", 100);

        assertThat(table())
                .contains("median | 5.00 s", "last | unfinished", "2 of 3", "after the first | 55.00 s", "such as o7");
        assertThat(report.hasFailed()).isTrue();
    }

    @Test
    void when_no_failover_finishes_then_the_table_says_so() {
        new FailoverTimes(List.of(), List.of("o0"), 60).addTo(report, "fleet", 15);

        assertThat(table()).contains("0 of 1", "**FAILED**");
    }

    @Test
    void when_all_failovers_finish_then_only_a_gap_between_two_of_them_is_a_failure() {
        FailoverTimes times = new FailoverTimes(List.of(20.0, 35.0, 36.0), List.of(), 60);
        times.addTo(report, "fleet", 16);
        assertThat(report.hasFailed()).isFalse();

        times.addTo(report, "fleet", 15);
        assertThat(report.hasFailed()).isTrue();
    }

    @Test
    void when_several_nodes_log_an_event_then_it_counts_once_and_only_in_its_phase() {
        StringBuilder log = new StringBuilder("Leader is dc1, term 1\n");
        NodeLogs logs = new NodeLogs(() -> List.of(log.toString(), log.toString()));
        log.append("""
                GC(7) Pause Full (Allocation Failure) 230M->120M(400M) 912.345ms
                GC(8) Concurrent Mark Cycle 2000.123ms
                Leader is dc2, term 4
                Condition of cluster-00001 is committing-alone: text
                Condition of cluster-00001 is failover-unavailable: text
                """);
        logs.endPhase(report, "the set-up");
        log.append("Leader is dc2, term 4\nCondition of cluster-00001 is none: text\n");
        logs.endPhase(report, "the failovers");

        assertThat(table().lines().skip(2).map(row -> row.split("\\|", -1)[2].strip()))
                .containsExactly(
                        "1",
                        "912 ms",
                        "`committing-alone` (1)",
                        "`failover-unavailable` (1)",
                        "0",
                        "0 ms",
                        "none",
                        "none");
    }
}
