package io.heliograph.daemon.health;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.core.condition.Impact;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ReadinessText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * All that is wrong with the group, its nodes, their stores and its clusters. One fault is one problem, however many
 * subjects it affects.
 *
 * @param problems the worst first
 */
public record Health(List<NodeHealth> nodes, List<ClusterReport> clusters, List<Problem> problems) {

    /** @param nodes all members; empty if they have not been queried */
    public static Health of(List<NodeHealth> nodes, List<ClusterReport> clusters) {
        List<Problem> problems = new ArrayList<>();
        clusters.forEach(cluster -> problems.addAll(cluster.problems()));
        nodes.forEach(node -> problems.addAll(node.problems()));
        nodes.forEach(node -> foldNodeFault(node, nodes, problems));
        for (NodeHealth node : nodes) {
            if (node.status() instanceof MemberStatus.Unreachable silent && !isFollowed(node, nodes)) {
                foldDataCentre(silent, nodes, clusters, problems);
            }
        }
        if (!nodes.isEmpty() && nodes.stream().noneMatch(node -> node.isLeader() || isFollowed(node, nodes))) {
            foldLostQuorum(nodes, problems);
        }
        StaleDataCentre.fold(nodes, clusters, problems);
        problems.addAll(differingSettings(nodes));
        foldFailoverLimit(clusters, problems);
        StateMismatch.fold(nodes, problems);
        problems.sort(Problem.WORST_FIRST);
        return new Health(nodes, clusters, List.copyOf(problems));
    }

    public Severity severity() {
        return Problem.worstOf(problems.stream());
    }

    /** One sentence without a full stop: the worst problem, or else a summary of the group. */
    public String headline() {
        if (!problems.isEmpty()) {
            return problems.get(0).title();
        }
        long unmonitored =
                clusters.stream().filter(cluster -> cluster.status() == null).count();
        long ready = clusters.stream().filter(ClusterReport::isAutomatic).count();
        Set<String> withStore = nodes.stream()
                .flatMap(node -> node.externalStores().stream())
                .map(store -> NamedMasters.dataCentreOf(store, nodes))
                .collect(Collectors.toSet());
        Set<String> others = nodes.stream()
                .map(NodeHealth::dataCentre)
                .filter(name -> !withStore.contains(name))
                .collect(Collectors.toCollection(TreeSet::new));
        int counted = withStore.isEmpty() ? others.size() : withStore.size();
        String uncounted = withStore.isEmpty() || others.isEmpty()
                ? ""
                : "; " + String.join(", ", others) + (others.size() == 1 ? " has no store" : " have no store");
        return "All is well: " + (counted == 1 ? "1 data centre has " : counted + " data centres agree on ")
                + clusters.size() + (clusters.size() == 1 ? " master" : " masters") + uncounted
                + (ready > 0 ? "; " + ready + " ready for automatic failover" : "")
                + (unmonitored > 0 && unmonitored < clusters.size() ? "; " + unmonitored + " not monitored" : "");
    }

    /** Whether a node does not respond to this one, although a node hears it as its leader. */
    private static boolean isFollowed(NodeHealth node, List<NodeHealth> nodes) {
        return node.status() instanceof MemberStatus.Unreachable
                && nodes.stream().anyMatch(each -> each.follows(node));
    }

    /**
     * A hung disk and a one-way connection explain why the node does not start, and why its stores lag. The connection
     * also explains why the leader seems to be down.
     */
    private static void foldNodeFault(NodeHealth node, List<NodeHealth> nodes, List<Problem> problems) {
        for (ActiveCondition fault : node.ownConditions()) {
            boolean isOneWay = fault.kind() == Condition.LEADER_UNREACHABLE;
            Problem cause = new Problem(Subject.node(node.id()), fault);
            if ((isOneWay || fault.kind() == Condition.DISK_STALLED) && problems.remove(cause)) {
                Set<Subject> leaders = nodes.stream()
                        .filter(other ->
                                isOneWay && node.follows(other) && other.status() instanceof MemberStatus.Unreachable)
                        .map(other -> Subject.node(other.id()))
                        .collect(Collectors.toSet());
                Predicate<Problem> follows = each -> each.subject().type() == Subject.Type.NODE
                        && (each.subject().name().equals(node.id()) || leaders.contains(each.subject()))
                        && (each.is(Condition.NODE_DOWN) || each.is(Condition.STORE_BEHIND));
                Impact worst = problems.stream()
                        .filter(follows)
                        .map(each -> each.condition().impact())
                        .reduce(fault.impact(), BinaryOperator.minBy(Comparator.<Impact>naturalOrder()));
                problems.add(new Problem(cause.subject(), fault.withImpact(worst)).absorb(problems, follows));
            }
        }
    }

    /**
     * A silent node, together with most servers beside it, is the loss of a data centre. A cluster that has lost its
     * master there stays a problem of its own, because it needs its own decision.
     */
    private static void foldDataCentre(
            MemberStatus.Unreachable node,
            List<NodeHealth> nodes,
            List<ClusterReport> clusters,
            List<Problem> problems) {
        String dataCentre = node.dataCentre();
        Set<Problem> outages = clusters.stream()
                .flatMap(cluster -> cluster.problems().stream().filter(each -> cluster.isOutageIn(dataCentre, each)))
                .collect(Collectors.toSet());
        long servers = clusters.stream()
                .flatMap(cluster -> cluster.dataCentres().values().stream())
                .filter(dataCentre::equals)
                .count();
        Set<Subject> stores = nodes.stream()
                .flatMap(writer -> writer.status().stores().stream()
                        .filter(store -> isBeside(node, store) && store.state() == StoreStatus.State.DOWN)
                        .map(store -> Subject.store(writer.id(), store.name())))
                .collect(Collectors.toSet());
        if (servers == 0 ? stores.isEmpty() : 2L * outages.size() <= servers) {
            return;
        }
        Subject subject = Subject.node(node.id());
        Predicate<Problem> follows = each -> each.subject().equals(subject)
                || stores.contains(each.subject())
                || (each.is(Condition.DEAD_REPLICA) && outages.contains(each));
        ActiveCondition lost = ActiveCondition.of(
                        Condition.DATA_CENTRE_UNREACHABLE,
                        "neither the node nor the other machines in " + dataCentre + " respond",
                        Remedy.of("Restore the network or the power of " + dataCentre
                                + ". Its node, stores and replicas then catch up by themselves."))
                .withFact("they may still be running")
                .withImpact(problems.stream()
                        .filter(follows)
                        .min(Problem.WORST_FIRST)
                        .orElseThrow()
                        .condition()
                        .impact());
        problems.sort(Problem.WORST_FIRST);
        problems.add(new Problem(subject, lost).absorb(problems, follows));
    }

    /** Whether a store that another node writes is in the data centre of this node. */
    private static boolean isBeside(MemberStatus.Unreachable node, MemberStatus.Store store) {
        return store.name().endsWith("@" + node.dataCentre())
                || (store.standbyFor() != null && store.standbyFor().startsWith(node.id() + "/"));
    }

    private static void foldLostQuorum(List<NodeHealth> nodes, List<Problem> problems) {
        List<String> responding = nodes.stream()
                .filter(node -> node.status() instanceof MemberStatus.Node)
                .map(NodeHealth::id)
                .toList();
        // that a running node hears no leader is the problem itself, and no consequence
        nodes.stream()
                .filter(NodeHealth::isInService)
                .forEach(node -> problems.removeIf(
                        each -> each.is(Condition.NODE_DOWN) && each.subject().equals(Subject.node(node.id()))));
        ActiveCondition lost = ActiveCondition.of(
                        Condition.NO_QUORUM,
                        2 * responding.size() > nodes.size()
                                ? "no node that responds is the leader, so no master can be changed"
                                : String.join(", ", responding)
                                        + " cannot reach a leader, but the nodes that do not respond may have one",
                        Remedy.of(
                                "Start nodes, or repair the network, until more than half of them reach each other. If only this node is cut off, ask another one."))
                .withImpact(Impact.NO_NEW_MASTERS);
        problems.add(new Problem(Subject.GROUP, lost)
                .absorb(
                        problems,
                        each -> each.severity() != Severity.CRITICAL
                                && (each.is(Condition.NODE_DOWN) || each.is(Condition.NO_QUORUM))));
    }

    private static void foldFailoverLimit(List<ClusterReport> clusters, List<Problem> problems) {
        Set<Subject> held = clusters.stream()
                .filter(cluster -> cluster.status() != null && cluster.status().awaitsFailoverLimit())
                .map(cluster -> Subject.cluster(cluster.alias()))
                .collect(Collectors.toSet());
        if (!held.isEmpty()) {
            ActiveCondition limit =
                    ActiveCondition.of(Condition.FAILOVER_LIMIT, ReadinessText.FAILOVER_LIMIT, Advice.FAILOVER_LIMIT);
            problems.add(
                    0,
                    new Problem(Subject.GROUP, limit)
                            .absorb(problems, each -> each.is(Condition.DEAD_MASTER) && held.contains(each.subject())));
        }
    }

    /** Only the leader runs hooks and sends notifications, so an election would turn such a setting on or off. */
    private static List<Problem> differingSettings(List<NodeHealth> nodes) {
        List<NodeHealth> responding = nodes.stream()
                .filter(node -> node.status() instanceof MemberStatus.Node)
                .toList();
        List<String> facts = new ArrayList<>();
        responding.stream()
                .flatMap(node -> node.leaderSettings().stream())
                .distinct()
                .sorted()
                .forEach(key -> {
                    String without = responding.stream()
                            .filter(node -> !node.leaderSettings().contains(key))
                            .map(NodeHealth::id)
                            .collect(Collectors.joining(", "));
                    if (!without.isEmpty()) {
                        facts.add(key + " is not set on " + without);
                    }
                });
        ActiveCondition differs = ActiveCondition.of(
                Condition.CONFIGURATION_DIFFERS,
                "only the leader runs hooks and sends notifications",
                Remedy.of(
                        "Set the same hooks and notifications on every node, and restart the nodes that you change."));
        return facts.isEmpty() ? List.of() : List.of(new Problem(Subject.GROUP, differs.withFacts(facts)));
    }
}
