package io.heliograph.it.traffic;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Judges the acknowledged rows of a run in which Heliograph reparents. All times are the applications', in microseconds
 * since the epoch.
 *
 * <h2>Data loss</h2>
 *
 * No row may be lost, except in a failover of an asynchronous cluster. There, the first and the last lost row must have
 * been acknowledged within the maximum data loss of each other.
 *
 * <h2>Split brain</h2>
 *
 * No other server may acknowledge a row once the new master has acknowledged its first. A row of the old master that
 * was sent before that moment, and that every server has, does not count: it was committed before the promotion, and
 * only the reply was late.
 *
 * <h2>A frozen master</h2>
 *
 * Nothing can fence a frozen server. In an asynchronous cluster, it completes the commits in flight when it thaws, and
 * accepts more until a node fences it. The rows that it acknowledges within the maximum data loss after the thaw are
 * counted on their own, and do not fail the run. Later ones do, and so does any in a semi-synchronous cluster.
 */
final class Safety {

    /**
     * An acknowledged row.
     *
     * @param server number of the server that committed it
     * @param isLost whether any server lacks it at the end of the run
     */
    record Write(int server, long sentMicros, long acknowledgedMicros, boolean isLost) {}

    /**
     * One scenario, from the failure to the recovery.
     *
     * @param newMaster equal to {@code oldMaster} if the master stayed
     * @param isFailover whether the old master was dead or cut off
     * @param thawedMicros when the old master resumed, if it was frozen
     */
    record Episode(
            String name,
            long fromMicros,
            long toMicros,
            int oldMaster,
            int newMaster,
            boolean isFailover,
            OptionalLong thawedMicros) {}

    /**
     * @param longestLossMicros longest time between the first and the last row that one failover lost
     * @param splitBrainRows rows that a second master acknowledged
     * @param thawedRows lost rows that an asynchronous master acknowledged just after it thawed; in neither of the
     *     other figures
     * @param notes losses that the rules allow
     * @param problems violations; the run fails if there is one
     */
    record Verdict(
            long longestLossMicros, int splitBrainRows, int thawedRows, List<String> notes, List<String> problems) {}

    private final List<Episode> episodes;
    private final long limitMicros;
    /** When the new master of each episode acknowledged its first row; absent if it never did. */
    private final Map<Episode, Long> firstAcknowledged = new LinkedHashMap<>();

    private final Map<Episode, List<Write>> lost = new LinkedHashMap<>();
    private final Map<Episode, List<Write>> splitBrain = new LinkedHashMap<>();
    private final Map<Episode, List<Write>> thawed = new LinkedHashMap<>();
    private final List<String> notes = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();

    private Safety(List<Episode> episodes, Duration maxDataLoss) {
        this.episodes = episodes;
        this.limitMicros = maxDataLoss.toNanos() / 1000;
    }

    /**
     * @param episodes in the order of time
     * @param maxDataLoss zero for a semi-synchronous cluster
     */
    static Verdict judge(List<Episode> episodes, List<Write> writes, Duration maxDataLoss) {
        return new Safety(episodes, maxDataLoss).judge(writes);
    }

    private Verdict judge(List<Write> writes) {
        for (Write write : writes) {
            episodeAt(write.acknowledgedMicros())
                    .filter(episode -> episode.newMaster() == write.server())
                    .ifPresent(episode -> firstAcknowledged.merge(episode, write.acknowledgedMicros(), Math::min));
        }
        episodes.stream()
                .filter(episode -> !firstAcknowledged.containsKey(episode))
                .forEach(episode -> problems.add(
                        "%s: dc%d acknowledged no row as the master".formatted(episode.name(), episode.newMaster())));
        int unexplained = 0;
        for (Write write : writes) {
            Optional<Episode> during = episodeAt(write.acknowledgedMicros());
            if (during.filter(episode -> isJustAfterThaw(write, episode)).isPresent()) {
                add(thawed, during.orElseThrow(), write);
                continue;
            }
            during.filter(episode -> isOfSecondMaster(write, episode))
                    .ifPresent(episode -> add(splitBrain, episode, write));
            if (write.isLost()) {
                Optional<Episode> reparent = nextReparent(write);
                reparent.ifPresent(episode -> add(lost, episode, write));
                unexplained += reparent.isPresent() ? 0 : 1;
            }
        }
        if (unexplained > 0) {
            problems.add(unexplained + " acknowledged rows are lost, although their server was not demoted afterwards");
        }
        lost.forEach(this::reportLoss);
        splitBrain.forEach(this::reportSplitBrain);
        thawed.forEach(this::reportThaw);
        return new Verdict(
                lost.values().stream().mapToLong(Safety::span).max().orElse(0),
                splitBrain.values().stream().mapToInt(List::size).sum(),
                thawed.values().stream().mapToInt(List::size).sum(),
                List.copyOf(notes),
                List.copyOf(problems));
    }

    /** An episode lasts until the next one begins, so that no row escapes between two. */
    private Optional<Episode> episodeAt(long micros) {
        return episodes.stream()
                .filter(episode -> episode.fromMicros() <= micros)
                .reduce((earlier, later) -> later);
    }

    /** A failover can lose rows from before its episode. */
    private Optional<Episode> nextReparent(Write write) {
        return episodes.stream()
                .filter(episode -> episode.oldMaster() == write.server()
                        && episode.newMaster() != write.server()
                        && episode.toMicros() >= write.acknowledgedMicros())
                .findFirst();
    }

    private boolean isJustAfterThaw(Write write, Episode episode) {
        if (episode.thawedMicros().isEmpty() || write.server() != episode.oldMaster() || !write.isLost()) {
            return false;
        }
        long sinceThaw = write.acknowledgedMicros() - episode.thawedMicros().getAsLong();
        return sinceThaw >= 0 && sinceThaw < limitMicros;
    }

    private boolean isOfSecondMaster(Write write, Episode episode) {
        if (write.server() != episode.oldMaster()) {
            return write.server() != episode.newMaster();
        }
        long first = firstAcknowledged.getOrDefault(episode, Long.MAX_VALUE);
        return write.server() != episode.newMaster()
                && write.acknowledgedMicros() > first
                && (write.sentMicros() > first || write.isLost());
    }

    private void reportLoss(Episode episode, List<Write> writes) {
        boolean mayLose = episode.isFailover() && limitMicros > 0;
        String text = "%s: lost %d acknowledged rows within %s"
                .formatted(episode.name(), writes.size(), seconds(span(writes)));
        if (mayLose && span(writes) <= limitMicros) {
            notes.add(text);
        } else {
            problems.add(text + (mayLose ? "; the limit is " + seconds(limitMicros) : "; none may be lost"));
        }
    }

    private void reportSplitBrain(Episode episode, List<Write> writes) {
        problems.add("%s: split brain: dc%d acknowledged %d rows within %s while dc%d was the master"
                .formatted(
                        episode.name(),
                        writes.get(0).server(),
                        writes.size(),
                        seconds(span(writes)),
                        episode.newMaster()));
    }

    private void reportThaw(Episode episode, List<Write> writes) {
        long thaw = episode.thawedMicros().orElseThrow();
        notes.add(
                "%s: lost %d rows that the old master acknowledged up to %s after it thawed; %d of them were in flight"
                        .formatted(
                                episode.name(),
                                writes.size(),
                                seconds(times(writes).getMax() - thaw),
                                writes.stream()
                                        .filter(write -> write.sentMicros() < thaw)
                                        .count()));
    }

    private static void add(Map<Episode, List<Write>> byEpisode, Episode episode, Write write) {
        byEpisode.computeIfAbsent(episode, key -> new ArrayList<>()).add(write);
    }

    private static LongSummaryStatistics times(List<Write> writes) {
        return writes.stream().mapToLong(Write::acknowledgedMicros).summaryStatistics();
    }

    private static long span(List<Write> writes) {
        LongSummaryStatistics times = times(writes);
        return times.getMax() - times.getMin();
    }

    private static String seconds(long micros) {
        return String.format(Locale.ROOT, "%.2f s", micros / 1e6);
    }
}
