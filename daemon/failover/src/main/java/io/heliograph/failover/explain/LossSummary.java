package io.heliograph.failover.explain;

import io.heliograph.command.failover.LossOutcome;
import io.heliograph.fsm.MasterChange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The object {@code loss} of the API and of notifications: the current {@link LossOutcome} of a change of master.
 *
 * @param atLeast a number of transactions; null unless writes were lost
 * @param cause null unless the outcome is unknown
 * @param text see {@link OutcomeText#of}
 */
public record LossSummary(Outcome outcome, @Nullable Long atLeast, LossOutcome.@Nullable Cause cause, String text) {

    /** The kinds of {@link LossOutcome}. */
    public enum Outcome {
        NONE,
        LOST,
        UNKNOWN;

        public static Outcome of(LossOutcome outcome) {
            return outcome instanceof LossOutcome.Kept ? NONE : outcome instanceof LossOutcome.Lost ? LOST : UNKNOWN;
        }
    }

    public static LossSummary of(MasterChange change) {
        LossOutcome outcome = change.outcome();
        return new LossSummary(
                Outcome.of(outcome),
                outcome instanceof LossOutcome.Lost lost ? lost.atLeast() : null,
                outcome instanceof LossOutcome.Unknown unknown ? unknown.cause() : null,
                OutcomeText.of(change));
    }

    /**
     * @param history one cluster's changes of master, oldest first
     * @return null if it is empty
     */
    public static @Nullable LossSummary ofLast(List<MasterChange> history) {
        return history.isEmpty() ? null : of(history.get(history.size() - 1));
    }
}
