package io.heliograph.command.failover;

/** What a change of master has done to the writes that applications saw succeed. */
public sealed interface LossOutcome {

    /** The {@link FormatLevel} from which the log records it. */
    int LEVEL = 2;

    /**
     * No acknowledged write was lost.
     *
     * @param hadStopped whether the old master was read-only, or had ended, before it could release a commit without an
     *     ACK
     */
    record Kept(boolean hadStopped) implements LossOutcome {}

    /** @param atLeast the number of transactions that the cluster lacks, without those that only waited for an ACK */
    record Lost(long atLeast) implements LossOutcome {}

    record Unknown(Cause cause) implements LossOutcome {}

    /** Why the outcome is unknown. */
    enum Cause {
        /** An operator or another tool has promoted the new master. */
        OTHER_TOOL,
        /** The old master may have acknowledged writes that no reachable replica has. */
        UNPROTECTED,
        /** A forced failover of a protected cluster has not waited for the proof. */
        FORCED,
        /** A vanished replica is only assumed to have sent no ACK. */
        VANISHED_REPLICA,
        /** The new master can lack writes although it has their GTIDs. */
        MISLEADING_GTIDS,
        /** The old master has further commits, and nothing shows whether applications saw them succeed. */
        UNCHECKED_COMMITS,
        /** The failover ran below {@link #LEVEL}, and its timeline reports a possible loss, or has been dropped. */
        NOT_RECORDED
    }

    /** Whether applications may have seen the success of each transaction that only the old master has. */
    default boolean suspectsAllCommits() {
        return this instanceof Lost || equals(new Unknown(Cause.UNPROTECTED));
    }

    /** This outcome, corrected by what the old master had when it returned. A known loss never shrinks. */
    default LossOutcome after(MeasuredLoss measured) {
        long completed = measured.count() - measured.unconfirmed();
        if (this instanceof Lost lost) {
            return new Lost(Math.max(lost.atLeast, completed));
        } else if (completed > 0 && measured.mayHaveAcknowledgedWrites()) {
            return new Lost(completed);
        } else if (equals(new Unknown(Cause.MISLEADING_GTIDS))) {
            return this;
        } else if (measured.count() == 0) {
            return this instanceof Kept || !measured.isExact() ? this : new Kept(false);
        }
        return measured.finding() == LossFinding.NOT_ACKNOWLEDGED
                ? new Kept(false)
                : new Unknown(Cause.UNCHECKED_COMMITS);
    }
}
