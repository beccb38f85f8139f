package io.heliograph.it.faults;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Builds the history of master changes of the whole run from lists that nodes return at different times, because a node
 * keeps only the newest master changes. Threads: any.
 */
final class MasterChangeLog {
    /** Number of master changes that a node keeps. A shorter list is complete. */
    static final int KEPT_PER_NODE = 1000;

    private final TreeMap<Long, List<MasterChange>> byRevision = new TreeMap<>();
    private final Findings findings;
    private long completeFrom;

    MasterChangeLog(Findings findings) {
        this.findings = findings;
    }

    /** Adds a list that a node returned, newest first. Changes of different clusters can share a revision. */
    synchronized void add(String node, List<MasterChange> newestFirst) {
        TreeMap<Long, List<MasterChange>> listed = new TreeMap<>();
        long later = Long.MAX_VALUE;
        for (MasterChange each : newestFirst) {
            List<MasterChange> entry = listed.computeIfAbsent(each.revision(), unused -> new ArrayList<>());
            if (each.revision() > later
                    || entry.stream().anyMatch(other -> other.alias().equals(each.alias()))) {
                findings.add(Violation.other(node + " lists master changes out of order: revision " + each.revision()
                        + " comes after " + later));
            }
            later = each.revision();
            entry.add(each);
        }
        if (newestFirst.size() >= KEPT_PER_NODE) {
            // the node may have kept only a part of the oldest revision
            Map.Entry<Long, List<MasterChange>> oldest = listed.pollFirstEntry();
            List<MasterChange> known = byRevision.get(oldest.getKey());
            if (byRevision.isEmpty() || byRevision.lastKey() < oldest.getKey()) {
                completeFrom = oldest.getKey() + 1;
            } else if (known != null && !known.containsAll(oldest.getValue())) {
                reportDivergence(node, oldest.getValue(), known);
            }
        }
        listed.forEach((revision, changes) -> {
            List<MasterChange> known = byRevision.putIfAbsent(revision, changes);
            if (known != null && !known.equals(changes)) {
                reportDivergence(node, changes, known);
            }
        });
    }

    private void reportDivergence(String node, List<MasterChange> changes, List<MasterChange> known) {
        findings.add(Violation.divergent(node + " lists " + changes + " at the revision of " + known));
    }

    /** The revision from which the history is complete. */
    synchronized long completeFrom() {
        return completeFrom;
    }

    synchronized List<MasterChange> all() {
        return byRevision.values().stream().flatMap(List::stream).toList();
    }
}
