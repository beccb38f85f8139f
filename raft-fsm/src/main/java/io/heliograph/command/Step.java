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
         * Applications could no longer write: the last sign of life of a dead master, or the demotion of a live one.
         */
        WRITES_STOPPED(1),
        STARTED(2),
        HOOK(3),
        FENCED(4),
        /** The text gives the reason for the choice. */
        CANDIDATE_CHOSEN(5),
        DATA_LOSS(6),
        PUBLISHED(7),
        /** The master accepts writes. */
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
        FAILED(17);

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
     * Returns the milliseconds from {@link Type#WRITES_STOPPED} to {@link Type#PROMOTED}; empty unless the timeline has
     * both.
     */
    public static Optional<Long> outageMillis(List<Step> timeline) {
        return timeOf(Type.WRITES_STOPPED, timeline)
                .flatMap(stopped -> timeOf(Type.PROMOTED, timeline).map(promoted -> Math.max(0, promoted - stopped)));
    }

    private static Optional<Long> timeOf(Type type, List<Step> timeline) {
        return timeline.stream()
                .filter(step -> step.type == type)
                .map(Step::time)
                .findFirst();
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
