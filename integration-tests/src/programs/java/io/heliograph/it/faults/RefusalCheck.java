package io.heliograph.it.faults;

import io.heliograph.it.faults.Operation.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a refused conditional publish returns the actual master: a master that was written before and is not the
 * expected one. {@link OrderCheck} checks that it can have been the master at that time.
 */
final class RefusalCheck {
    private RefusalCheck() {}

    static List<Violation> check(CheckerInput input, WriteIndex writes) {
        List<Violation> found = new ArrayList<>();
        for (Operation refused : input.operations()) {
            String problem = isRefusal(refused) ? problem(refused, input, writes) : null;
            if (problem != null) {
                found.add(Violation.other("wrong refusal: " + problem + ": " + refused));
            }
        }
        return found;
    }

    private static boolean isRefusal(Operation operation) {
        return operation.isWrite() && operation.outcome() == Outcome.REFUSED && operation.seen() != null;
    }

    /**
     * The write of the master that a refused publish returned; null for other operations and for an unknown master.
     */
    static @Nullable Operation writeOfActualMaster(Operation refused, WriteIndex writes) {
        return isRefusal(refused) ? writes.find(refused.key(), refused.seen()) : null;
    }

    private static @Nullable String problem(Operation refused, CheckerInput input, WriteIndex writes) {
        Operation actual = writeOfActualMaster(refused, writes);
        if (actual == null || actual.outcome() == Outcome.REFUSED || actual.start() > refused.end()) {
            return "the returned master was not written before";
        }
        if (actual.value() != null && actual.value().equals(refused.expected())) {
            return "the returned master is the expected one";
        }
        if (writes.revision(actual) == 0 && input.changesCompleteFrom() == 0) {
            return "the returned master is in no history entry";
        }
        return null;
    }
}
