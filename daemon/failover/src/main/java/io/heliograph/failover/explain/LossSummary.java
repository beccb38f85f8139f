package io.heliograph.failover.explain;

import io.heliograph.command.failover.LossOutcome;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.MasterHistory;
import io.heliograph.fsm.RegisteredCluster;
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

    /** Returns null if no change of master is on record that has led to the cluster's master. */
    public static @Nullable LossSummary ofLast(RegisteredCluster cluster, MasterHistory history) {
        List<MasterChange> changes = history.of(cluster.alias());
        // a removed cluster may have had the same alias
        return changes.isEmpty()
                        || !changes.getLast().to().equals(cluster.master().address())
                ? null
                : of(changes.getLast());
    }
}
