package io.heliograph.it.bench;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Markdown table of measured times, raw limits and their ratios. docs/design/benchmarks.md has the same titles. */
final class Report {
    private record Row(String title, String heliograph, String raw, String ratio) {}

    private final List<Row> rows = new ArrayList<>();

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
        rows.forEach(
                row -> out.printf("| %s | %s | %s | %s |%n", row.title(), row.heliograph(), row.raw(), row.ratio()));
    }

    /** The percentile of unsorted values: 0.5 is the median. */
    static double percentile(double[] values, double share) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted[(int) Math.min(sorted.length - 1L, Math.round(Math.ceil(share * sorted.length)) - 1)];
    }
}
