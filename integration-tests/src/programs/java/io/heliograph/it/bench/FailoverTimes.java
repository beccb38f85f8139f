package io.heliograph.it.bench;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The progress of simultaneous failovers. All times are seconds since the fault.
 *
 * @param finished when each new master began to accept writes; sorted
 * @param unfinished the aliases of the clusters that still wait
 * @param end when the measurement ended
 */
record FailoverTimes(List<Double> finished, List<String> unfinished, double end) {

    private static final int MAX_ALIASES = 10;

    /** Adds the rows. An unfinished failover is a failure, and so is a gap of {@code maxGap} seconds or more. */
    void addTo(Report report, String title, double maxGap) {
        int count = finished.size() + unfinished.size();
        report.add(title + ", until the first cluster accepts writes", timeOf(0));
        report.add("… the median", timeOf(count / 2));
        report.add("… the last", timeOf(count - 1));
        report.add("… finished failovers", finished.size() + " of " + count);
        report.add("… longest gap after the first", finished.isEmpty() ? "" : Report.format(longestGap()));
        if (!unfinished.isEmpty()) {
            String some = unfinished.stream().limit(MAX_ALIASES).collect(Collectors.joining(", "));
            report.fail(title, unfinished.size() + " unfinished after " + Report.format(end) + ", such as " + some);
        } else if (longestGap() >= maxGap) {
            report.fail(title, "no failover finished for " + Report.format(longestGap()));
        }
    }

    private String timeOf(int rank) {
        return rank < finished.size() ? Report.format(finished.get(rank)) : "unfinished";
    }

    /** While clusters still wait, the time since the last finished failover is a gap, too. */
    private double longestGap() {
        double longest = unfinished.isEmpty() ? 0 : end - finished.get(finished.size() - 1);
        for (int i = 1; i < finished.size(); i++) {
            longest = Math.max(longest, finished.get(i) - finished.get(i - 1));
        }
        return longest;
    }
}
