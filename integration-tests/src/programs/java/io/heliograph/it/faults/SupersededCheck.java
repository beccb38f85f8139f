package io.heliograph.it.faults;

import io.heliograph.it.faults.Absences.Absence;
import io.heliograph.it.watch.StoreWatch.View;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that the stores of one node show no master that was both published and superseded while the node was away.
 *
 * <p>The node can apply such a master only after its return. It must then wait for a barrier, which follows every
 * publish that was acknowledged before the return. Any other master may appear arbitrarily late: its write may have
 * been under way, or its replacement may follow the barrier.
 */
final class SupersededCheck {
    private record Superseded(Operation by, Absence during) {}

    /** By master, which is unique in the run. */
    private final Map<String, Superseded> forbidden = new HashMap<>();

    SupersededCheck(List<Operation> history, List<Absence> absences) {
        List<Operation> newestFirst = history.stream()
                .filter(operation -> operation.kind() == Operation.Kind.PUBLISH && operation.isCommitted())
                .sorted(Comparator.comparingLong(Operation::revision).reversed())
                .toList();
        for (Absence absence : absences) {
            Map<String, Operation> newestAtReturn = new HashMap<>();
            for (Operation publish : newestFirst) {
                Operation newer = newestAtReturn.get(publish.key());
                if (newer != null && publish.start() > absence.from()) {
                    forbidden.put(publish.value(), new Superseded(newer, absence));
                }
                if (publish.end() < absence.to()) {
                    newestAtReturn.putIfAbsent(publish.key(), publish);
                }
            }
        }
    }

    /** Number of masters that the stores must not show. */
    int size() {
        return forbidden.size();
    }

    /** @param origin {@link System#nanoTime} at the start of the run */
    List<Violation> check(List<View> views, long origin) {
        List<Violation> found = new ArrayList<>();
        for (View view : views) {
            Superseded superseded = forbidden.get(view.master());
            long seen = view.nanoTime() - origin;
            if (superseded != null && seen < superseded.during().restored()) {
                Absence absence = superseded.during();
                found.add(Violation.other(
                        "superseded master: %s showed %s at %.3f s; its node was %s from %.3f to %.3f s, and missed %s"
                                .formatted(
                                        view.store(),
                                        view.master(),
                                        seen / 1e9,
                                        absence.cause(),
                                        absence.from() / 1e9,
                                        absence.to() / 1e9,
                                        superseded.by())));
            }
        }
        return found;
    }
}
