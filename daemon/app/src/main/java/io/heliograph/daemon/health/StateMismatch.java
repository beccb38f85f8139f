package io.heliograph.daemon.health;

import io.heliograph.command.Remedy;
import io.heliograph.daemon.condition.ActiveCondition;
import io.heliograph.daemon.condition.Condition;
import java.util.List;
import java.util.Optional;

/** Describes nodes whose states differ. Both nodes of a pair report it, because two cannot tell which is right. */
final class StateMismatch {

    private static final Remedy REFILL = Remedy.of(
            "Upgrade no further node. Start the nodes that are down, so that a majority can decide."
                    + " Give the node that stops with exit code 11 the version of the others, and an empty data directory.");

    private StateMismatch() {}

    /** The condition of a node that differs from these members; empty if there are none. */
    static Optional<ActiveCondition> of(String self, List<String> others) {
        return condition(others.stream()
                .map(other -> self.compareTo(other) < 0 ? self + " and " + other : other + " and " + self)
                .map(pair -> pair + " have different states at the same log index")
                .toList());
    }

    /** Replaces the reports of the nodes by one problem of the group, which names each pair once. */
    static void fold(List<Problem> problems) {
        List<String> facts = problems.stream()
                .filter(each -> each.is(Condition.STATE_MISMATCH))
                .flatMap(each -> each.condition().facts().stream())
                .distinct()
                .sorted()
                .toList();
        problems.removeIf(each -> each.is(Condition.STATE_MISMATCH));
        condition(facts).ifPresent(found -> problems.add(0, new Problem(Subject.GROUP, found)));
    }

    private static Optional<ActiveCondition> condition(List<String> facts) {
        return facts.stream().findFirst().map(first -> ActiveCondition.of(Condition.STATE_MISMATCH, first, REFILL)
                .withFacts(facts.subList(1, facts.size())));
    }
}
