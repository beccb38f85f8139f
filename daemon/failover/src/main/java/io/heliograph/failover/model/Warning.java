package io.heliograph.failover.model;

/**
 * What could go wrong in a failover although the cluster is {@link Readiness.Ready ready}.
 *
 * @param message one line for the operator
 */
public record Warning(Kind kind, String message) {

    /** How the warning limits the promise for a failure of the master alone. */
    public enum Kind {
        /** Nothing stops a master that is only cut off, so the loss has no bound. */
        NOT_FENCED,
        /** The failover would wait for the group's limit. */
        FAILOVER_LIMIT,
        /** A replica would be slow to notice the failure. */
        SLOW_DETECTION,
        /** The failover may have to wait until a replica has caught up. */
        LAGGING_REPLICA,
        /** The last transaction may be only on a replica that cannot be a donor. */
        NO_DONOR,
        /** The new master would wait for ACKs that no replica sends. */
        WRITES_BLOCKED,
        /** The failover would assume that a vanished replica sends no ACKs. */
        VANISHED_REPLICA,
        /** A vanished replica blocks the failover if it may be behind a partition together with the master. */
        VANISHED_NEIGHBOUR,
        /** The loss of the master's whole data centre would get no automatic failover. */
        DATA_CENTRE_LOSS,
        OTHER
    }

    /** Of the kind {@link Kind#OTHER}. */
    public Warning(String message) {
        this(Kind.OTHER, message);
    }
}
