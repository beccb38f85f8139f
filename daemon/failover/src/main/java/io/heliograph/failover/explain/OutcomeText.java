package io.heliograph.failover.explain;

import io.heliograph.command.failover.LossOutcome;
import io.heliograph.fsm.MasterChange;
import io.heliograph.net.HostPort;

/** The one sentence in which every interface states a {@link LossOutcome}. */
public final class OutcomeText {

    private OutcomeText() {}

    /** Begins with a capital, and ends with a full stop. */
    public static String of(MasterChange change) {
        LossOutcome outcome = change.outcome();
        if (outcome instanceof LossOutcome.Lost lost) {
            return "Writes were lost: at least " + lost.atLeast()
                    + (lost.atLeast() == 1 ? " transaction" : " transactions") + " of " + change.from() + ".";
        } else if (outcome instanceof LossOutcome.Unknown unknown) {
            return "It is unknown whether writes were lost, because " + reason(unknown.cause(), change.from()) + ".";
        }
        return "No acknowledged write was lost.";
    }

    private static String reason(LossOutcome.Cause cause, HostPort old) {
        return switch (cause) {
            case OTHER_TOOL -> "Heliograph did not promote the new master";
            case UNPROTECTED -> old + " may have acknowledged writes that no reachable replica had";
            case FORCED -> "the failover was forced, and did not wait for a proof";
            case VANISHED_REPLICA -> "a vanished replica is only assumed to have sent no ACK";
            case MISLEADING_GTIDS -> "the new master can lack writes although it has their GTIDs";
            case UNCHECKED_COMMITS ->
                old + " had further commits, and nothing shows whether applications saw them succeed";
            case NOT_RECORDED -> "the failover ran before all nodes were upgraded; read its timeline";
        };
    }
}
