package io.heliograph.failover.control;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The automatic failovers that are due, and wait for an overloaded leader. Their evidence expires meanwhile. The nodes
 * renew it only for the {@link #next} few, so that this costs the same however many wait.
 */
final class FailoverQueue {

    private final WorkQueue work;

    private final Set<String> waiting = new LinkedHashSet<>();

    FailoverQueue(WorkQueue work) {
        this.work = work;
    }

    void join(String alias) {
        waiting.add(alias);
    }

    /** The cluster has had its turn, it no longer needs a failover, or this node no longer leads. */
    void leave(String alias) {
        waiting.remove(alias);
    }

    boolean isWaiting(String alias) {
        return waiting.contains(alias);
    }

    int size() {
        return waiting.size();
    }

    /** As many as can run at once, in the order in which they became due. */
    List<String> next() {
        return waiting.isEmpty()
                ? List.of()
                : waiting.stream().limit(work.maxRounds()).toList();
    }
}
