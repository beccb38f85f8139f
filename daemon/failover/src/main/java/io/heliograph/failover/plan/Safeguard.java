package io.heliograph.failover.plan;

/** What a {@link FailoverPlan} can insist on. Each kind of request overrides some of these; see {@link #appliesTo}. */
enum Safeguard {
    /** No other server acts as a master. */
    NO_RIVAL,
    /** The semi-sync set proves that the reachable replicas have every acknowledged write. */
    SEMI_SYNC_PROOF,
    /** The old master can get no further ACK. */
    NO_REMAINING_ACKS,
    /** The candidate gets all transactions that must be kept. */
    COMPLETE_CANDIDATE,
    /** The candidate lacks no more than the cluster's maximum data loss. */
    LOSS_LIMIT,
    /** The transactions of every reachable replica must be kept, even if it sends no ACKs and cannot be a donor. */
    KEEP_WRITES_OF_ALL_REPLICAS,
    /** The failover waits for unreachable replicas. */
    AWAIT_UNREACHABLE_REPLICAS,
    /** The operator is told if the old master, a detached server or another candidate has more than the candidate. */
    NO_NEWER_SERVER,
    /** An old master that responds resumes, unless it may have lost commits. */
    KEEP_MASTER;

    /** @param request an automatic, manual or forced failover */
    boolean appliesTo(Request request, Situation situation) {
        boolean isRunning = situation.running() != null;
        if (request.isForced()) {
            // it waits briefly for a replica, so that one slow response hides no loss
            return this == KEEP_WRITES_OF_ALL_REPLICAS
                    || (this == AWAIT_UNREACHABLE_REPLICAS
                            && isRunning
                            && !situation.hasTakenLongerThan(Choice.RESCUE_TIMEOUT));
        }
        boolean isSemiSync = situation.semiSync().requiredAcks() > 0;
        boolean replacesLiveMaster = situation.wasReachableAtStart(situation.master());
        if (request.isAutomatic()) {
            return switch (this) {
                case NO_RIVAL, NO_REMAINING_ACKS -> true;
                case SEMI_SYNC_PROOF, COMPLETE_CANDIDATE -> isSemiSync;
                case LOSS_LIMIT, KEEP_WRITES_OF_ALL_REPLICAS -> !isSemiSync;
                case KEEP_MASTER -> !situation.isOutlook() && !replacesLiveMaster;
                case AWAIT_UNREACHABLE_REPLICAS, NO_NEWER_SERVER -> false;
            };
        }
        return switch (this) {
            case NO_RIVAL, COMPLETE_CANDIDATE, KEEP_WRITES_OF_ALL_REPLICAS, AWAIT_UNREACHABLE_REPLICAS -> true;
            case SEMI_SYNC_PROOF -> isSemiSync && situation.cluster().policy().isLossless();
            // the operator learns of everything beforehand; later, a hung master or a stray server must not block
            case NO_NEWER_SERVER -> !isRunning;
            case KEEP_MASTER -> isRunning && !replacesLiveMaster;
            case NO_REMAINING_ACKS, LOSS_LIMIT -> false;
        };
    }
}
