package io.heliograph.failover.control.step;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The automatic failovers that are due, and wait for an overloaded leader. Their evidence expires meanwhile. The nodes
 * renew it only for the {@link #next} few, so that this costs the same however many wait.
 */
public final class FailoverQueue {

    private final WorkQueue work;

    private final Set<String> waiting = new LinkedHashSet<>();

    FailoverQueue(WorkQueue work) {
        this.work = work;
    }

    public void join(String alias) {
        waiting.add(alias);
    }

    /** The cluster has had its turn, it no longer needs a failover, or this node no longer leads. */
    public void leave(String alias) {
        waiting.remove(alias);
    }

    public boolean isWaiting(String alias) {
        return waiting.contains(alias);
    }

    public int size() {
        return waiting.size();
    }

    /** As many as can run at once, in the order in which they became due. */
    public List<String> next() {
        return waiting.isEmpty()
                ? List.of()
                : waiting.stream().limit(work.maxRounds()).toList();
    }
}
