package io.heliograph.it.faults;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Checks that all nodes end with the same state and the same history, and that each internal store matches
 * the state.
 */
final class AgreementCheck {
    private static final int SHOWN = 3;

    private AgreementCheck() {}

    static List<Violation> check(CheckerInput input) {
        List<Violation> found = new ArrayList<>();
        if (input.states().isEmpty()) {
            found.add(Violation.other("no node returned its final state"));
            return found;
        }
        FinalState first = input.newestStates().get(0);
        for (FinalState state : input.states()) {
            if (state.lastApplied() != first.lastApplied()) {
                found.add(Violation.other("final applied indexes differ: %s %d, %s %d"
                        .formatted(state.node(), state.lastApplied(), first.node(), first.lastApplied())));
            }
        }
        for (FinalState state : input.newestStates()) {
            if (!state.digest().equals(first.digest())) {
                found.add(Violation.divergent("digests differ: %s %s, %s %s"
                        .formatted(first.node(), first.digest(), state.node(), state.digest())));
            }
            if (!state.entries().equals(first.entries())) {
                found.add(Violation.divergent("entries differ between " + first.node() + " and " + state.node() + ": "
                        + difference(first.entries(), state.entries())));
            }
            if (!state.changes().equals(first.changes())) {
                found.add(Violation.divergent("histories differ between " + first.node() + " and " + state.node()));
            }
            if (!state.stored().equals(state.entries())) {
                found.add(Violation.divergent("the internal store of " + state.node() + " differs from its state: "
                        + difference(state.entries(), state.stored())));
            }
        }
        return found;
    }

    private static String difference(Map<String, Versioned> one, Map<String, Versioned> other) {
        TreeSet<String> keys = new TreeSet<>(one.keySet());
        keys.addAll(other.keySet());
        return keys.stream()
                .filter(key -> !java.util.Objects.equals(one.get(key), other.get(key)))
                .limit(SHOWN)
                .map(key -> key + ": " + one.get(key) + " and " + other.get(key))
                .toList()
                .toString();
    }
}
