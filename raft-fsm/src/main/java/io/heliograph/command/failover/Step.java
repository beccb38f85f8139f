package io.heliograph.command.failover;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One event in the timeline of a switchover, failover or rebuild.
 *
 * @param time in milliseconds since 1970, by the clock of the node that recorded it; for display only
 * @param event null unless the state machine has added this step
 * @param detail the argument of the event, or else the whole text; cut after {@value #MAX_REASON} characters
 * @param maxLostSeconds the longest period of writes that a {@code DATA_LOSS} step says can be lost; null if it names
 *     none, and below {@link LossOutcome#LEVEL}
 */
public record Step(
        long time,
        Type type,
        @Nullable Event event,
        String detail,
        @Nullable Long maxLostSeconds) {

    /** Maximum length of a reason or a detail, in characters. */
    public static final int MAX_REASON = 1000;

    /** The first paragraph of each constant's Javadoc appears in {@code docs/reference/failover.md}. */
    public enum Type {
        /** The first probe of a dead master failed, or a live one was demoted. The outage counts from here. */
        WRITES_STOPPED,
        /** The group recorded the start of the operation, and its reason. */
        STARTED,
        /** A hook succeeded or failed, or the operation is waiting for it. */
        HOOK,
        /**
         * The old master can no longer complete writes, because it is read-only, is stopped, or gets no semi-sync ACKs.
         */
        FENCED,
        /** The leader chose the replica to promote. The step says why. */
        CANDIDATE_CHOSEN,
        /** Writes were lost, or may have been. The step names the transactions or the period. */
        DATA_LOSS,
        /** The group recorded the new master, and the nodes began writing it to the stores. */
        PUBLISHED,
        /** The new master became writable. Its commits may still wait for a semi-sync replica. */
        PROMOTED,
        /** A server now replicates from the new master. */
        REPOINTED,
        /**
         * The operation has been waiting for two seconds, or a hook has vetoed it. The step gives the cause, and a
         * command if one would help.
         *
         * <p>Only {@link Reparent.Progress#waitingFor} says whether it still waits.
         */
        BLOCKED,
        /** The operation was ended before it could complete. */
        ABORTED,
        /**
         * The operation is over. The step names any server that does not replicate from the new master, and says if the
         * {@code post-promote} hook failed. It appears as {@code rolled-back} if an aborted operation has kept the
         * old master.
         */
        COMPLETED,
        /**
         * Replaces {@code fenced} if nothing proves that the old master has stopped accepting writes. More writes may
         * be lost.
         */
        NOT_FENCED,
        /** A rebuild saved errant transactions. The step names the file. */
        SAVED,
        /** A rebuild began to copy the data. */
        COPYING,
        /** A rebuild finished its copy. */
        COPIED,
        /** A rebuild, or its copy, failed. */
        FAILED,
        /**
         * The new master can commit, because it has its semi-sync replicas or needs none. This ends the outage, though
         * proxies follow a moment later.
         */
        WRITES_RESUMED,
        /** Replaces {@code writes-stopped} if writes had stopped earlier, but no node saw when. */
        WRITES_ALREADY_STOPPED;

        /** The name in kebab case, as in the API. */
        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** The steps that the state machine adds. Their wording is not stored, so that it can change between versions. */
    public enum Event {
        /** The argument is the server. */
        MASTER_PUBLISHED(Type.PUBLISHED),
        FENCE_SKIPPED(Type.HOOK),
        /** The argument is the caller, or empty. */
        REBUILD_STARTED(Type.STARTED),
        /** The argument is the caller, or empty. */
        ABORTED_BY_CALLER(Type.ABORTED),
        ABORTED_BY_PAUSE(Type.ABORTED),
        ABORTED_BY_RESTORE(Type.ABORTED),
        ABORTED_BY_PUBLICATION(Type.ABORTED);

        private final Type type;

        Event(Type type) {
            this.type = type;
        }
    }

    public Step {
        detail = detail.substring(0, Math.min(detail.length(), MAX_REASON));
    }

    /** A step in the words of the node that proposes it. */
    public Step(long time, Type type, String text) {
        this(time, type, null, text, null);
    }

    /** A step of the state machine. The argument is empty if the event has none. */
    public static Step of(long time, Event event, String argument) {
        return new Step(time, event.type, event, argument, null);
    }

    /** One line for the operator. The state machine never calls this. */
    public String text() {
        if (event == null) {
            return detail;
        }
        String caller = detail.isEmpty() ? "the operator" : detail;
        return switch (event) {
            case MASTER_PUBLISHED -> detail + " is published as the master";
            case FENCE_SKIPPED ->
                "fence skipped: the group's failover limit is reached, and semi-sync fences the old master";
            case REBUILD_STARTED -> "rebuild started by " + caller;
            case ABORTED_BY_CALLER -> "aborted by " + caller;
            case ABORTED_BY_PAUSE -> "stopped by a pause, before it had changed anything";
            case ABORTED_BY_RESTORE -> "aborted, because the group was restored";
            case ABORTED_BY_PUBLICATION -> "aborted, because the server was published as the master";
        };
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
