package io.heliograph.it.faults;

import io.heliograph.it.faults.Operation.Kind;
import io.heliograph.it.faults.Operation.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps writes to revisions: those of acknowledged writes, and those seen in reads, lists and final states.
 *
 * <p>Each value is written only once in a run, so it identifies its write. Each write must have one revision. Only
 * publishes of different clusters may share one, because they can share a log entry.
 */
final class WriteIndex {
    private final Map<String, Operation> byValue = new HashMap<>();
    private final Map<Long, List<Operation>> byRevision = new HashMap<>();
    private final Map<Long, Long> revisions = new HashMap<>();
    private final List<Violation> violations = new ArrayList<>();

    WriteIndex(CheckerInput input) {
        input.operations().stream()
                .filter(Operation::isWrite)
                .forEach(operation -> byValue.put(name(operation.key(), operation.value()), operation));
        input.operations().stream().filter(Operation::isCommitted).forEach(this::recordAcknowledged);
        input.operations().stream()
                .filter(read -> read.kind() == Kind.READ && read.seen() != null)
                .forEach(read -> recordSeen(read.key(), read.seen(), read.revision(), "a read, " + read));
        input.changes()
                .forEach(each -> recordSeen(
                        Requests.MASTERS + each.alias(), each.to(), each.revision(), "the history, " + each));
        for (FinalState state : input.states()) {
            state.entries().forEach((key, entry) -> {
                if (isWorkloadKey(key) && !Requests.isTransient(key)) {
                    recordSeen(key, entry.value(), entry.revision(), "the final state of " + state.node());
                }
            });
        }
    }

    /** Whether the workload writes this key itself. Heliograph derives the other keys of a cluster. */
    private static boolean isWorkloadKey(String key) {
        return !key.startsWith(Requests.MASTERS) || key.indexOf('/', Requests.MASTERS.length()) < 0;
    }

    private static String name(String key, @Nullable String value) {
        return key + "=" + value;
    }

    private void recordAcknowledged(Operation operation) {
        if (operation.revision() <= 0) {
            violations.add(Violation.other("acknowledged without a revision: " + operation));
            return;
        }
        Operation other = claim(operation.revision(), operation);
        if (other != null) {
            violations.add(
                    Violation.lost("two acknowledged writes have the same revision: " + other + "; " + operation));
        }
        revisions.put(operation.id(), operation.revision());
    }

    private void recordSeen(String key, @Nullable String value, long revision, String where) {
        Operation write = byValue.get(name(key, value));
        if (write == null) {
            violations.add(Violation.other("never written: " + key + " = " + value + ", seen in " + where));
            return;
        }
        if (write.outcome() == Outcome.REFUSED) {
            violations.add(Violation.other("refused, but written at revision " + revision + ": " + write));
        }
        Operation holder = claim(revision, write);
        if (holder != null) {
            String text = "revision " + revision + " is " + holder + " and, in " + where + ", " + write;
            violations.add(holder.isCommitted() ? Violation.lost(text) : Violation.divergent(text));
        }
        Long known = revisions.putIfAbsent(write.id(), revision);
        if (known != null && known != revision) {
            violations.add(Violation.other(
                    "written twice: at revision " + known + " and, in " + where + ", at " + revision + ": " + write));
        }
    }

    /**
     * Records the write at this revision, and returns another one there that cannot share it; null if there is none.
     */
    private @Nullable Operation claim(long revision, Operation write) {
        List<Operation> holders = byRevision.computeIfAbsent(revision, unused -> new ArrayList<>());
        for (Operation other : holders) {
            boolean isBatch = other.kind() == Kind.PUBLISH
                    && write.kind() == Kind.PUBLISH
                    && !other.key().equals(write.key());
            if (other.id() == write.id()) {
                return null;
            } else if (!isBatch) {
                return other;
            }
        }
        holders.add(write);
        return null;
    }

    List<Violation> violations() {
        return violations;
    }

    /** The write of this value, with any outcome; null if there was none. */
    @Nullable
    Operation find(String key, @Nullable String value) {
        return byValue.get(name(key, value));
    }

    /** The revision of a write, or 0 if it was seen nowhere. */
    long revision(Operation write) {
        return revisions.getOrDefault(write.id(), 0L);
    }

    /** All writes that are known to have been executed. */
    List<Operation> executed() {
        return byValue.values().stream()
                .filter(write -> revisions.containsKey(write.id()))
                .toList();
    }

    /** Acknowledged writes of each key. */
    Map<String, List<Operation>> acknowledgedByKey() {
        Map<String, List<Operation>> result = new TreeMap<>();
        byValue.values().stream()
                .filter(Operation::isCommitted)
                .forEach(write -> result.computeIfAbsent(write.key(), unused -> new ArrayList<>())
                        .add(write));
        return result;
    }
}
