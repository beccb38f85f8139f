package io.heliograph.it.faults;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * Builds the history of master changes of the whole run from lists that nodes return at different times, because a node
 * keeps only the newest master changes. Threads: any.
 */
final class MasterChangeLog {
    /** Number of master changes that a node keeps. A shorter list is complete. */
    static final int KEPT_PER_NODE = 1000;

    private final TreeMap<Long, MasterChange> byRevision = new TreeMap<>();
    private final Findings findings;
    private long completeFrom;

    MasterChangeLog(Findings findings) {
        this.findings = findings;
    }

    /** Adds a list that a node returned, newest first. */
    synchronized void add(String node, List<MasterChange> newestFirst) {
        recordGap(newestFirst);
        long later = Long.MAX_VALUE;
        for (MasterChange each : newestFirst) {
            if (each.revision() >= later) {
                findings.add(Violation.other(node + " lists master changes out of order: revision " + each.revision()
                        + " comes after " + later));
            }
            later = each.revision();
            MasterChange known = byRevision.putIfAbsent(each.revision(), each);
            if (known != null && !known.equals(each)) {
                findings.add(Violation.divergent(node + " lists " + each + " at the revision of " + known));
            }
        }
    }

    /** Records a gap if the oldest master change of a full list is newer than all known ones. */
    private void recordGap(List<MasterChange> newestFirst) {
        if (newestFirst.size() < KEPT_PER_NODE) {
            return;
        }
        long oldest = newestFirst.get(newestFirst.size() - 1).revision();
        if (byRevision.isEmpty() || byRevision.lastKey() < oldest) {
            completeFrom = oldest;
        }
    }

    /** The revision from which the history is complete. */
    synchronized long completeFrom() {
        return completeFrom;
    }

    synchronized List<MasterChange> all() {
        return new ArrayList<>(byRevision.values());
    }
}
