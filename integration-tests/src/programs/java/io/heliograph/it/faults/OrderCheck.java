package io.heliograph.it.faults;

import io.heliograph.it.faults.Operation.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that an operation has a later position than all operations that ended before it started. The position of a
 * write is its revision, compared over all keys. A refused publish is compared with the operations on its key. Its
 * position is directly after the write of the master that it returned.
 */
final class OrderCheck {
    /** An operation and its position: twice the revision, and one more for a refused publish. */
    private record Positioned(Operation operation, long position) {
        boolean isAfter(Positioned other) {
            boolean bothRefusals = (position & 1) == 1;
            return position > other.position || (position == other.position && bothRefusals);
        }
    }

    private OrderCheck() {}

    static List<Violation> check(CheckerInput input, WriteIndex writes) {
        List<Positioned> all = new ArrayList<>();
        TreeMap<String, List<Positioned>> byKey = new TreeMap<>();
        for (Operation write : writes.executed()) {
            Positioned positioned = new Positioned(write, writes.revision(write) * 2);
            all.add(positioned);
            byKey.computeIfAbsent(write.key(), unused -> new ArrayList<>()).add(positioned);
        }
        for (Operation refused : input.operations()) {
            Operation actual = RefusalCheck.writeOfActualMaster(refused, writes);
            if (actual != null && writes.revision(actual) > 0) {
                byKey.computeIfAbsent(refused.key(), unused -> new ArrayList<>())
                        .add(new Positioned(refused, writes.revision(actual) * 2 + 1));
            }
        }
        List<Violation> found = outOfOrder(all);
        byKey.values().forEach(positioned -> found.addAll(outOfOrder(positioned)));
        return found;
    }

    /** Compares each operation with the latest position among the operations that had ended before its start. */
    private static List<Violation> outOfOrder(List<Positioned> positioned) {
        List<Positioned> starting = new ArrayList<>(positioned);
        starting.sort(Comparator.comparingLong(each -> each.operation().start()));
        List<Positioned> ending = new ArrayList<>(positioned);
        ending.removeIf(each -> each.operation().outcome() == Outcome.UNKNOWN);
        ending.sort(Comparator.comparingLong(each -> each.operation().end()));
        List<Violation> found = new ArrayList<>();
        Positioned latest = null;
        int ended = 0;
        for (Positioned each : starting) {
            while (ended < ending.size()
                    && ending.get(ended).operation().end() < each.operation().start()) {
                latest = later(latest, ending.get(ended));
                ended++;
            }
            if (latest != null && !each.isAfter(latest)) {
                found.add(Violation.other("out of order: " + each.operation() + ", at revision " + each.position() / 2
                        + ", started after the end of " + latest.operation() + ", at revision "
                        + latest.position() / 2));
            }
        }
        return found;
    }

    private static Positioned later(@Nullable Positioned one, Positioned other) {
        return one == null || other.position() > one.position() ? other : one;
    }
}
