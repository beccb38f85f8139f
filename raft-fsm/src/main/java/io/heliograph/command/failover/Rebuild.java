package io.heliograph.command.failover;

import io.heliograph.command.failover.Reparent.Wait;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replacement of one server's data by a copy, running or ended. It is part of the {@link RoleState}, so that a new
 * leader continues it. {@code docs/design/failover.md#rebuilds} has the phases, and what a crash leaves behind.
 *
 * @param id the {@link RoleState#version} on which it began
 * @param erasure null before {@link Phase#COPYING}
 * @param waitingFor null while it makes progress
 * @param timeline oldest first, beginning with the attempts that have failed before it; at most
 *     {@value Reparent#MAX_STEPS} steps
 * @param isUnacknowledged whether it has failed, and the operator has not acknowledged that
 */
public record Rebuild(
        long id,
        Plan plan,
        Phase phase,
        @Nullable Erasure erasure,
        Progress progress,
        @Nullable Wait waitingFor,
        List<Step> timeline,
        boolean isUnacknowledged) {

    /** The format level from which a failure is {@link #isUnacknowledged}. */
    public static final int ACKNOWLEDGEMENT_LEVEL = 2;

    /** In order. */
    public enum Phase {
        /** The server stops receiving, and leaves the semi-sync set. */
        PREPARING,
        /** Its errant transactions are saved. */
        SAVING,
        /** Its data is erased and replaced. */
        COPYING,
        /** The copy is complete, and the server has yet to respond with it. */
        RESTARTING,
        CATCHING_UP,
        COMPLETED,
        FAILED,
        ABORTED;

        /** The name in kebab case, as in the API. */
        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** What makes the copy. */
    public enum Method {
        /** MySQL manual, "The Clone Plugin". */
        CLONE,
        /** The program in {@code hooks.rebuild}. */
        HOOK;

        /** The name in the API. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * @param discardsErrant whether the operator has chosen to erase errant transactions without saving them
     * @param discardedSchemas those that the operator has chosen to erase although only this server has them
     * @param automaticAttempt counts from 1; 0 for an operator's rebuild
     */
    public record Plan(
            HostPort donor,
            Method method,
            boolean discardsErrant,
            List<String> discardedSchemas,
            int automaticAttempt) {
        public static final int MAX_DISCARDED_SCHEMAS = 100;

        public Plan {
            discardedSchemas = List.copyOf(discardedSchemas);
        }

        public boolean isAutomatic() {
            return automaticAttempt > 0;
        }
    }

    /**
     * The leader's permission to erase the server once. It is void if the server is no longer as described here.
     *
     * @param term only the leader of this Raft term may use it
     * @param master the master that the server was compared with
     * @param runId the {@link KnownServer#runId} of the server's process; empty if none was running
     * @param gtids every transaction that the server may have, including those in its relay log
     * @param previousClone identifies the last clone into the server, so that it is not taken for this one; empty for
     *     none
     * @param wasIncomplete whether an earlier attempt had set incomplete
     */
    public record Erasure(
            long term, HostPort master, String runId, String gtids, String previousClone, boolean wasIncomplete) {}

    /** @param totalBytes an estimate; 0 if unknown */
    public record Progress(long bytes, long totalBytes) {
        public static final Progress NONE = new Progress(0, 0);

        /** 0 to 100; 0 if the total is unknown. */
        public int percent() {
            return totalBytes <= 0 ? 0 : (int) Math.min(100, 100.0 * bytes / totalBytes);
        }
    }

    public Rebuild {
        timeline = List.copyOf(timeline);
    }

    public boolean isRunning() {
        return phase.compareTo(Phase.COMPLETED) < 0;
    }

    /** Returns the newest step, which says how an ended rebuild has ended. */
    public Step lastStep() {
        return timeline.get(timeline.size() - 1);
    }

    /** Enters a phase, and ends any wait. */
    public Rebuild in(Phase next) {
        return new Rebuild(id, plan, next, erasure, progress, null, timeline, isUnacknowledged);
    }

    /** Enters {@link Phase#COPYING}. */
    public Rebuild copying(Erasure permission) {
        return new Rebuild(id, plan, Phase.COPYING, permission, Progress.NONE, null, timeline, isUnacknowledged);
    }

    /** Returns to {@link Phase#SAVING}, which withdraws the {@link Erasure}. */
    public Rebuild withoutErasure() {
        return new Rebuild(id, plan, Phase.SAVING, null, Progress.NONE, null, timeline, isUnacknowledged);
    }

    public Rebuild withDonor(HostPort donor) {
        Plan next = new Plan(donor, plan.method, plan.discardsErrant, plan.discardedSchemas, plan.automaticAttempt);
        return new Rebuild(id, next, phase, erasure, progress, waitingFor, timeline, isUnacknowledged);
    }

    public Rebuild with(Progress next) {
        return new Rebuild(id, plan, phase, erasure, next, waitingFor, timeline, isUnacknowledged);
    }

    public Rebuild withWait(@Nullable Wait wait) {
        return new Rebuild(id, plan, phase, erasure, progress, wait, timeline, isUnacknowledged);
    }

    /** Appends to the timeline. */
    public Rebuild with(Step step) {
        return new Rebuild(
                id,
                plan,
                phase,
                erasure,
                progress,
                waitingFor,
                Step.shortened(Stream.concat(timeline.stream(), Stream.of(step)).toList()),
                isUnacknowledged);
    }

    public Rebuild withUnacknowledged(boolean next) {
        return new Rebuild(id, plan, phase, erasure, progress, waitingFor, timeline, next);
    }

    /** Drops what the current attempt was about to erase. Earlier attempts keep their steps. */
    public Rebuild withoutAnnouncedLoss() {
        List<Step> steps = new ArrayList<>(timeline);
        int copying = steps.stream().map(Step::type).toList().lastIndexOf(Step.Type.COPYING);
        while (copying > 0 && steps.get(copying - 1).type() == Step.Type.DATA_LOSS) {
            steps.remove(--copying);
        }
        return new Rebuild(id, plan, phase, erasure, progress, waitingFor, steps, isUnacknowledged);
    }
}
