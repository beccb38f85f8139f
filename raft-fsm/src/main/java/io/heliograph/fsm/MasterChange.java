package io.heliograph.fsm;

import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.Step;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the history: one change of a cluster's master.
 *
 * @param from old master
 * @param to new master
 * @param reason given by the caller; may be empty
 * @param revision revision of the new write set
 * @param decidedAt time on the node that proposed the change, in milliseconds since 1970
 * @param by the caller; empty if unknown
 * @param timeline of a switchover or failover, unless {@link MasterHistory} has dropped it; otherwise empty
 * @param loss null until the old master of a failover has returned
 * @param lossRevision the {@link Revision#value} of the log entry that has last recorded the loss; 0 without one
 * @param outcomeAtPromotionOrNull see {@link #outcomeAtPromotion}; null unless a reparent has recorded it
 */
public record MasterChange(
        String alias,
        Kind kind,
        HostPort from,
        HostPort to,
        String reason,
        Revision revision,
        long decidedAt,
        String by,
        List<Step> timeline,
        @Nullable MeasuredLoss loss,
        long lossRevision,
        @Nullable LossOutcome outcomeAtPromotionOrNull) {

    /** What this change has lost, by all evidence so far. */
    public LossOutcome outcome() {
        return loss == null ? outcomeAtPromotion() : outcomeAtPromotion().after(loss);
    }

    /** What was known when the new master was published. */
    public LossOutcome outcomeAtPromotion() {
        if (outcomeAtPromotionOrNull != null) {
            return outcomeAtPromotionOrNull;
        }
        return switch (kind) {
            case PUBLISHED, DETECTED -> new LossOutcome.Unknown(LossOutcome.Cause.OTHER_TOOL);
            case SWITCHOVER -> new LossOutcome.Kept(true);
            case FAILOVER ->
                timeline.isEmpty() || Step.first(Step.Type.DATA_LOSS, timeline).isPresent()
                        ? new LossOutcome.Unknown(LossOutcome.Cause.NOT_RECORDED)
                        : new LossOutcome.Kept(false);
        };
    }

    MasterChange with(List<Step> steps) {
        return with(steps, loss, lossRevision, outcomeAtPromotionOrNull);
    }

    /**
     * Drops the timeline, and shortens the reason. Keeps the outcome, which an entry of the first format level derives
     * from its timeline.
     */
    MasterChange abridged(int maxReason) {
        String shortened = reason.codePointCount(0, reason.length()) <= maxReason
                ? reason
                : reason.substring(0, reason.offsetByCodePoints(0, maxReason - 3)) + "...";
        return new MasterChange(
                alias,
                kind,
                from,
                to,
                shortened,
                revision,
                decidedAt,
                by,
                List.of(),
                loss,
                lossRevision,
                outcomeAtPromotion());
    }

    MasterChange with(MeasuredLoss measured, Revision recorded) {
        return with(timeline, measured, recorded.value(), outcomeAtPromotionOrNull);
    }

    MasterChange withAlias(String next) {
        return new MasterChange(
                next,
                kind,
                from,
                to,
                reason,
                revision,
                decidedAt,
                by,
                timeline,
                loss,
                lossRevision,
                outcomeAtPromotionOrNull);
    }

    MasterChange with(LossOutcome outcome) {
        return with(timeline, loss, lossRevision, outcome);
    }

    private MasterChange with(
            List<Step> steps, @Nullable MeasuredLoss measured, long at, @Nullable LossOutcome outcome) {
        return new MasterChange(alias, kind, from, to, reason, revision, decidedAt, by, steps, measured, at, outcome);
    }

    /** How the master was changed. */
    public enum Kind {
        /** An operator or a tool named the new master. */
        PUBLISHED,
        /** The nodes detected a promotion that Heliograph did not perform. */
        DETECTED,
        SWITCHOVER,
        /** Manual or automatic. */
        FAILOVER;

        /** Name in the API, in metrics and in notifications. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
