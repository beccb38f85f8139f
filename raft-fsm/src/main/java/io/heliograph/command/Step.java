package io.heliograph.command;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * One event in the timeline of a switchover, failover or rebuild.
 *
 * @param time in milliseconds since 1970, by the clock of the node that recorded it; for display only
 * @param text one line for the operator; cut after {@value Command#MAX_REASON} characters
 */
public record Step(long time, Type type, String text) {

    /** With its number in the log. */
    public enum Type {
        /**
         * Applications could no longer write: the first failed probe of a dead master, or the demotion of a live one.
         */
        WRITES_STOPPED(1),
        STARTED(2),
        HOOK(3),
        FENCED(4),
        /** The text gives the reason for the choice. */
        CANDIDATE_CHOSEN(5),
        DATA_LOSS(6),
        PUBLISHED(7),
        /** The master is writable. Its commits may still wait for a semi-sync replica. */
        PROMOTED(8),
        REPOINTED(9),
        /** The reparent has had to wait. Only {@link Reparent.Progress#waitingFor} says whether it still does. */
        BLOCKED(10),
        ABORTED(11),
        COMPLETED(12),
        /** Instead of {@link #FENCED}, if nothing proves that the old master has stopped accepting writes. */
        NOT_FENCED(13),
        /** A rebuild has saved errant transactions. The text names the file. */
        SAVED(14),
        COPYING(15),
        COPIED(16),
        FAILED(17),
        /** The promoted master can commit: it has its semi-sync replicas, or needs none. */
        WRITES_RESUMED(18),
        /** Instead of {@link #WRITES_STOPPED}, if writes stopped at an unknown earlier time. */
        WRITES_ALREADY_STOPPED(19);

        private final int wireId;

        Type(int wireId) {
            this.wireId = wireId;
        }

        int wireId() {
            return wireId;
        }

        /** The name in kebab case, as in the API. */
        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    public Step {
        text = text.substring(0, Math.min(text.length(), Command.MAX_REASON));
    }

    /**
     * Returns for how many milliseconds applications could not commit; see also {@link #isOutageLowerBound}. Empty
     * unless the timeline has the start of an outage, and a promotion.
     */
    public static Optional<Long> outageMillis(List<Step> timeline) {
        Optional<Step> end = first(Type.WRITES_RESUMED, timeline).or(() -> first(Type.PROMOTED, timeline));
        return startOfOutage(timeline).flatMap(start -> end.map(last -> Math.max(0, last.time - start.time)));
    }

    /** Whether the outage may be longer than {@link #outageMillis}, because its start or its end was not seen. */
    public static boolean isOutageLowerBound(List<Step> timeline) {
        return outageMillis(timeline).isPresent()
                && (startOfOutage(timeline).orElseThrow().type == Type.WRITES_ALREADY_STOPPED
                        || first(Type.WRITES_RESUMED, timeline).isEmpty());
    }

    /** Returns the step from which the outage counts; empty if there is none yet. */
    public static Optional<Step> startOfOutage(List<Step> timeline) {
        return timeline.stream()
                .filter(step -> step.type == Type.WRITES_STOPPED || step.type == Type.WRITES_ALREADY_STOPPED)
                .findFirst();
    }

    /** Returns the first step of a type; empty if the timeline has none. */
    public static Optional<Step> first(Type type, List<Step> timeline) {
        return timeline.stream().filter(step -> step.type == type).findFirst();
    }

    /** Drops steps beyond {@link Reparent#MAX_STEPS}. */
    static List<Step> shortened(List<Step> timeline) {
        List<Step> kept = new ArrayList<>(timeline);
        while (kept.size() > Reparent.MAX_STEPS) {
            Map<Type, Long> counts = kept.stream().collect(Collectors.groupingBy(Step::type, Collectors.counting()));
            long most = Collections.max(counts.values());
            kept.remove(kept.stream()
                    .filter(step -> counts.getOrDefault(step.type(), 0L) == most)
                    .findFirst()
                    .orElseThrow());
        }
        return kept;
    }
}
