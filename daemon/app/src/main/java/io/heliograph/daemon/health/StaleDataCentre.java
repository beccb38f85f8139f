package io.heliograph.daemon.health;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Impact;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Makes one problem of all the old masters that a data centre names, and of the faults that have caused them.
 *
 * @param clusters by alias, what the data centre names; not empty
 * @param ofClusters the problem of each of these clusters
 */
record StaleDataCentre(String name, Map<String, NamedMaster> clusters, List<Problem> ofClusters) {

    private static final int MAX_EXAMPLES = 3;
    private static final Set<Condition> CAUSES = Set.of(
            Condition.DATA_CENTRE_UNREACHABLE,
            Condition.NODE_DOWN,
            Condition.DISK_STALLED,
            Condition.LEADER_UNREACHABLE,
            Condition.STORE_DOWN,
            Condition.STORE_BEHIND,
            Condition.STORE_MISSING);

    /** Replaces the clusters' {@link Condition#OLD_MASTER} in the list by one problem for each data centre. */
    static void fold(List<NodeHealth> nodes, List<ClusterReport> reports, List<Problem> problems) {
        Map<String, StaleDataCentre> stale = new TreeMap<>();
        for (ClusterReport report : reports) {
            report.oldMasters().forEach(old -> {
                StaleDataCentre dataCentre = stale.computeIfAbsent(
                        old.dataCentre(), name -> new StaleDataCentre(name, new LinkedHashMap<>(), new ArrayList<>()));
                dataCentre.clusters.put(report.alias(), old);
                dataCentre.ofClusters.add(new Problem(
                        Subject.cluster(report.alias()),
                        old.condition(report.alias(), report.master().address())));
            });
        }
        problems.removeIf(each -> each.is(Condition.OLD_MASTER));
        stale.values().forEach(each -> problems.add(0, each.absorbCauses(nodes, problems)));
    }

    private Problem absorbCauses(List<NodeHealth> nodes, List<Problem> problems) {
        List<String> local = nodes.stream()
                .filter(node -> node.dataCentre().equals(name))
                .map(NodeHealth::id)
                .toList();
        Set<Subject> writers = new HashSet<>();
        local.forEach(id -> writers.add(Subject.node(id)));
        nodes.stream()
                .flatMap(node -> node.externalStores().stream())
                .filter(store -> store.target().location().equals(name)
                        || local.contains(store.target().location()))
                .forEach(store -> writers.add(Subject.store(store.node(), store.name())));
        clusters.values().forEach(old -> writers.add(Subject.store(old.node(), old.store())));
        List<Problem> causes = problems.stream()
                .filter(each -> isCause(each) && writers.contains(each.subject()))
                // the fault of a node explains those of its stores
                .sorted(Comparator.comparing(each -> !each.subject().store().isEmpty()))
                .toList();
        problems.removeAll(causes);

        return new Problem(
                Subject.node(local.isEmpty() ? name : local.get(0)),
                condition(causes),
                Stream.concat(causes.stream().flatMap(Problem::flatten), ofClusters.stream())
                        .toList());
    }

    /** Drift is a cause. A store that another group has taken over is critical by itself. */
    private static boolean isCause(Problem problem) {
        return (CAUSES.contains(problem.condition().kind())
                        && problem.condition().impact() != Impact.OLD_REPLICA_LIST)
                || (problem.is(Condition.STORE_CONFLICT) && problem.severity() == Condition.Severity.WARNING);
    }

    private ActiveCondition condition(List<Problem> causes) {
        List<String> facts = ofClusters.stream()
                .limit(MAX_EXAMPLES)
                .flatMap(each -> each.condition().facts().stream())
                .toList();
        HostPort only =
                clusters.size() == 1 ? clusters.values().iterator().next().master() : null;
        String fence = only == null
                ? "Make sure that no old master accepts writes."
                : "Make sure that " + only + " accepts no writes.";
        String repair = causes.isEmpty()
                ? "Find out why the store does not take the new master."
                : causes.get(0).condition().remedy().step();
        Instant since = clusters.values().stream()
                .flatMap(old -> Stream.ofNullable(old.since()))
                .min(Comparator.naturalOrder())
                .orElse(Instant.EPOCH);
        return new ActiveCondition(
                        Condition.OLD_MASTER,
                        null,
                        Condition.OLD_MASTER.impact(),
                        facts,
                        Remedy.of(fence + " " + repair),
                        null,
                        since)
                .withFact(
                        clusters.size() > MAX_EXAMPLES ? "this concerns " + clusters.size() + " clusters in all" : "");
    }
}
