package io.heliograph.failover.control.step;

/** The order of all work of an overloaded node, the most urgent first. */
public enum Priority {

    /** Fences, and reparents that are making progress. */
    RUNNING(1),

    /** Failovers that are due or blocked, the probes that they need, and blocked commits. */
    DUE(64),

    /** Finds the next outage. */
    MASTER_PROBE(8),

    REPLICA_PROBE(16),

    /** Work on the servers of a cluster that accepts writes, such as restoring its protection. */
    RECONCILING(16),

    /** Inspections, and whatever else no decision waits for. */
    ROUTINE(32);

    /**
     * This priority may start one in this many units of load, even if more urgent work waits. The number is high where
     * a task leads to many further calls.
     */
    final int shareDivisor;

    Priority(int shareDivisor) {
        this.shareDivisor = shareDivisor;
    }

    /** Whether this work gets only a reduced share while failovers wait. */
    boolean yieldsToFailovers() {
        return compareTo(RECONCILING) >= 0;
    }
}
