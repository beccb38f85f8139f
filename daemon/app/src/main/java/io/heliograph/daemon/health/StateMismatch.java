package io.heliograph.daemon.health;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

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

    /** By alias, the condition of each cluster that one of the nodes does not deliver. */
    static Map<String, ActiveCondition> ofHolds(List<NodeHealth> nodes) {
        Map<String, Map<String, String>> masters = new TreeMap<>();
        nodes.stream()
                .flatMap(node -> node.holds().stream())
                .forEach(hold -> masters.computeIfAbsent(hold.alias(), alias -> new TreeMap<>())
                        .putAll(hold.masters()));
        Map<String, ActiveCondition> conditions = new TreeMap<>();
        masters.forEach((alias, byNode) -> conditions.put(alias, ofHold(alias, byNode)));
        return conditions;
    }

    private static ActiveCondition ofHold(String alias, Map<String, String> masters) {
        String views = masters.entrySet().stream()
                .map(each -> each.getKey() + " has " + (each.getValue().isEmpty() ? "none" : each.getValue()))
                .collect(Collectors.joining(", "));
        String commands = masters.values().stream()
                .filter(master -> !master.isEmpty())
                .distinct()
                .map(master -> "`heliograph publish " + alias + " " + master
                        + (masters.containsValue("") ? " --register`" : "`"))
                .collect(Collectors.joining(" or "));
        return ActiveCondition.of(
                        Condition.STATE_MISMATCH,
                        "the nodes differ about the master of " + alias + ": " + views,
                        Remedy.of("Find out which server is the master. Then end the hold with " + commands + "."))
                .withFact("a node that has no majority for its master leaves the keys as they are");
    }

    /**
     * Replaces the reports by one problem for each held cluster, even if this node does not know it, and one of the
     * group, which names each pair of nodes once.
     */
    static void fold(List<NodeHealth> nodes, List<Problem> problems) {
        List<String> facts = problems.stream()
                .filter(each ->
                        each.is(Condition.STATE_MISMATCH) && each.subject().type() == Subject.Type.NODE)
                .flatMap(each -> each.condition().facts().stream())
                .distinct()
                .sorted()
                .toList();
        problems.removeIf(each -> each.is(Condition.STATE_MISMATCH));
        condition(facts).ifPresent(found -> problems.add(0, new Problem(Subject.GROUP, found)));
        ofHolds(nodes).forEach((alias, hold) -> problems.add(new Problem(Subject.cluster(alias), hold)));
    }

    private static Optional<ActiveCondition> condition(List<String> facts) {
        return facts.stream()
                .findFirst()
                .map(first -> ActiveCondition.of(Condition.STATE_MISMATCH, first, REFILL)
                        .withFacts(facts.subList(1, facts.size())));
    }
}
