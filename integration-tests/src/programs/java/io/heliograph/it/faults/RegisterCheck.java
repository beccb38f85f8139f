package io.heliograph.it.faults;

import io.heliograph.it.faults.Operation.Outcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the masters of each cluster without revisions: only by what clients sent and received, and by the documented
 * rules for {@code expected} and {@code generation}. Searches for a linearization: an order that explains every
 * response and respects real time (Wing and Gong). Other checks trust the revisions; this one does not.
 */
final class RegisterCheck {
    /** Limit of the search; a history that needs more is reported as undecided. */
    private static final int MAX_VISITED = 2_000_000;

    /**
     * @param done operations that have taken effect, by their position in the list
     * @param master the published one; a removal leaves it in the keys
     */
    private record Step(BitSet done, @Nullable String master, long generation, boolean isRegistered) {}

    private final List<Operation> operations;
    /** Null if no node has the key. */
    private final @Nullable String last;

    /** Operations that certainly took effect, or were certainly refused. */
    private final BitSet certain = new BitSet();

    private RegisterCheck(List<Operation> operations, @Nullable String last) {
        this.operations = operations;
        this.last = last;
        for (int i = 0; i < operations.size(); i++) {
            certain.set(i, operations.get(i).outcome() != Outcome.UNKNOWN);
        }
    }

    static List<Violation> check(CheckerInput input) {
        List<Violation> found = new ArrayList<>();
        Map<String, List<Operation>> clusters = input.operations().stream()
                .filter(each -> each.key().startsWith(Requests.MASTERS) && each.isWrite())
                .filter(each -> each.outcome() != Outcome.REFUSED || each.seen() != null)
                .collect(Collectors.groupingBy(Operation::key));
        clusters.forEach((key, all) -> {
            Set<String> seen = all.stream()
                    .flatMap(each -> Stream.of(each.expected(), each.seen()).filter(Objects::nonNull))
                    .collect(Collectors.toSet());
            String last = input.newestStates().stream()
                    .flatMap(state -> Stream.ofNullable(state.entries().get(key)))
                    .map(Versioned::value)
                    .findFirst()
                    .orElse(null);
            seen.add(String.valueOf(last));
            // a write of unknown outcome whose value was never read may still have raised the generation
            List<Operation> relevant = all.stream()
                    .filter(each -> each.outcome() != Outcome.UNKNOWN
                            || each.generation() > 0
                            || Requests.isTransient(key)
                            || seen.contains(each.value()))
                    .sorted(Comparator.comparingLong(Operation::start))
                    .toList();
            String problem = new RegisterCheck(relevant, last).problem();
            if (!problem.isEmpty()) {
                found.add(Violation.other("not linearizable: " + key + ": " + problem));
            }
        });
        return found;
    }

    /** Empty if a linearization exists. */
    private String problem() {
        Deque<Step> open = new ArrayDeque<>(List.of(new Step(new BitSet(), null, 0, false)));
        Set<Step> visited = new HashSet<>();
        Step furthest = open.getFirst();
        while (!open.isEmpty()) {
            Step at = open.pop();
            if (!visited.add(at)) {
                continue;
            }
            if (missing(at).isEmpty() && (last == null || last.equals(at.master()))) {
                return "";
            }
            if (visited.size() > MAX_VISITED) {
                return "undecided after " + MAX_VISITED + " steps";
            }
            furthest = at.done().cardinality() > furthest.done().cardinality() ? at : furthest;
            next(at).forEach(open::push);
        }
        int wrong = missing(furthest).nextSetBit(0);
        return "after " + furthest.done().cardinality() + " of " + operations.size() + " requests, the master is "
                + furthest.master() + ", and this is wrong: "
                + (wrong < 0 ? "in the end, it is " + last : operations.get(wrong));
    }

    private BitSet missing(Step at) {
        BitSet missing = (BitSet) certain.clone();
        missing.andNot(at.done());
        return missing;
    }

    /** Each operation that began before the first of the others ended can be the next. */
    private List<Step> next(Step at) {
        long firstEnd = missing(at).stream()
                .mapToLong(i -> operations.get(i).end())
                .min()
                .orElse(Long.MAX_VALUE);
        List<Step> next = new ArrayList<>();
        for (int i = at.done().nextClearBit(0);
                i < operations.size() && operations.get(i).start() <= firstEnd;
                i = at.done().nextClearBit(i + 1)) {
            Step after = after(at, i);
            if (after != null) {
                next.add(after);
            }
        }
        // those without a response last: they are rarely needed
        next.sort(
                Comparator.comparing((Step step) -> missing(step).cardinality()).reversed());
        return next;
    }

    /** Returns null if the response would be wrong. */
    private @Nullable Step after(Step at, int number) {
        Operation operation = operations.get(number);
        boolean isLate = operation.generation() > 0 && operation.generation() <= at.generation();
        boolean isOther = operation.expected() != null && !operation.expected().equals(at.master());
        boolean isAccepted = switch (operation.kind()) {
            case ADD -> !at.isRegistered();
            case REMOVE -> at.isRegistered();
            default -> !isLate && !isOther;
        };
        boolean isRight = switch (operation.outcome()) {
            case DONE -> isAccepted;
            case REFUSED -> !isAccepted && Objects.equals(operation.seen(), at.isRegistered() ? at.master() : "");
            case UNKNOWN -> true;
        };
        if (!isRight) {
            return null;
        }
        BitSet done = (BitSet) at.done().clone();
        done.set(number);
        if (!isAccepted) {
            return new Step(done, at.master(), at.generation(), at.isRegistered());
        }
        return operation.kind() == Operation.Kind.REMOVE
                ? new Step(done, at.master(), 0, false)
                : new Step(done, operation.value(), Math.max(at.generation(), operation.generation()), true);
    }
}
