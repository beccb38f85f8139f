package io.heliograph.it.bench;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.assertj.core.util.Throwables;

/** Markdown table of measured times, raw limits and their ratios. */
final class Report {
    private record Row(String title, String heliograph, String raw, String ratio) {}

    interface Part {
        void measure() throws Exception;
    }

    private final List<Row> rows = new ArrayList<>();
    private final List<Row> failures = new ArrayList<>();

    /** Runs a part of the benchmark. If it throws, its rows stay, and a further row gives the reason. */
    void attempt(String name, Part part) {
        try {
            part.measure();
        } catch (Exception | AssertionError e) {
            Bench.progress(name + " has failed: " + Throwables.getStackTrace(e));
            fail(name, Objects.toString(e.getMessage(), e.toString()));
        }
    }

    /** Ends the table with the first line of the reason, and makes the benchmark exit with 1. */
    void fail(String name, String reason) {
        failures.add(new Row(
                "**FAILED**: " + name, reason.lines().findFirst().orElse("").replace('|', '/'), "", ""));
    }

    boolean hasFailed() {
        return !failures.isEmpty();
    }

    /** Adds a row with a raw limit. Both times are in seconds. */
    void add(String title, double seconds, double rawSeconds) {
        rows.add(new Row(
                title, format(seconds), format(rawSeconds), String.format(Locale.ROOT, "%.1f", seconds / rawSeconds)));
    }

    /** Adds a row without a raw limit. */
    void add(String title, String value) {
        rows.add(new Row(title, value, "", ""));
    }

    static String format(double seconds) {
        return seconds < 1
                ? String.format(Locale.ROOT, "%.1f ms", seconds * 1000)
                : String.format(Locale.ROOT, "%.2f s", seconds);
    }

    void print(PrintStream out) {
        out.println("| | Heliograph | raw limit | ratio |");
        out.println("|---|---|---|---|");
        Stream.concat(rows.stream(), failures.stream())
                .forEach(row ->
                        out.printf("| %s | %s | %s | %s |%n", row.title(), row.heliograph(), row.raw(), row.ratio()));
    }

    /** The percentile of unsorted values: 0.5 is the median. */
    static double percentile(double[] values, double share) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted[(int) Math.min(sorted.length - 1L, Math.round(Math.ceil(share * sorted.length)) - 1)];
    }
}
