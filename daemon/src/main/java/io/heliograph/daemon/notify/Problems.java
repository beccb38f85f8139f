package io.heliograph.daemon.notify;

import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.explain.ConditionText;
import io.heliograph.daemon.ha.model.ActiveCondition;
import io.heliograph.daemon.ha.model.ClusterStatus;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The current problems of monitored clusters, nodes and stores, as this node sees them.
 *
 * <p>Threads: any; one calls {@link #refresh}.
 */
public final class Problems {

    public static final Duration PAUSE = Duration.ofSeconds(3);

    /**
     * @param type {@code cluster}, {@code group}, or {@code node} for a node or one of its stores
     * @param name such as {@code orders}, {@code dc1} or {@code dc1/consul}
     */
    public record Subject(String type, String name) {

        static final String CLUSTER = "cluster";

        /** The node of a store. */
        private Subject node() {
            return new Subject(type, name.split("/", 2)[0]);
        }

        String sentence(String message) {
            return name + (type.equals(CLUSTER) ? ": " : " ") + message;
        }
    }

    /**
     * @param condition a short name
     * @param message one sentence; for a node or a store, without its subject, such as {@code is down}
     * @param command the suggested command; empty if there is none
     * @param others the other conditions of a cluster, which are no more severe; causes first
     */
    public record Problem(
            String condition, Severity severity, String message, String command, List<ActiveCondition> others) {

        static final Problem RESOLVED = new Problem("none", Severity.OK, "all is well again", "");

        public Problem(String condition, Severity severity, String message, String command) {
            this(condition, severity, message, command, List.of());
        }

        /** Without the other conditions that began later. */
        Problem asOf(Instant time) {
            return new Problem(
                    condition,
                    severity,
                    message,
                    command,
                    others.stream().filter(each -> !each.since().isAfter(time)).toList());
        }

        /** Changes when a condition begins or ends, but not with its details. */
        String id() {
            return condition
                    + others.stream()
                            .map(each -> " " + each.kind().text() + "@" + each.server())
                            .distinct()
                            .sorted()
                            .collect(Collectors.joining());
        }
    }

    private final ReplicatedLog log;
    private final Supplier<Map<String, ClusterStatus>> clusters;
    private final Supplier<Map<Subject, Problem>> nodes;
    private volatile Map<Subject, Problem> ofNodes = Map.of();

    /**
     * @param clusters those with a condition, by alias
     * @param nodes queries all nodes, which can take seconds
     */
    public Problems(
            ReplicatedLog log, Supplier<Map<String, ClusterStatus>> clusters, Supplier<Map<Subject, Problem>> nodes) {
        this.log = log;
        this.clusters = clusters;
        this.nodes = nodes;
    }

    /** Queries all nodes. Without a quorum, the previous problems are kept, because this node's view is incomplete. */
    public void refresh() {
        if (log.status().hasQuorum()) {
            Map<Subject, Problem> next = new HashMap<>(nodes.get());
            // the state of an unreachable node's stores is unknown, so keep their problems
            ofNodes.forEach((subject, problem) -> {
                if (next.containsKey(subject.node())) {
                    next.putIfAbsent(subject, problem);
                }
            });
            ofNodes = next;
        }
    }

    Map<Subject, Problem> all() {
        Map<Subject, Problem> all = new HashMap<>(ofNodes);
        clusters.get()
                .forEach((alias, status) -> all.put(
                        new Subject(Subject.CLUSTER, alias),
                        new Problem(
                                status.condition().text(),
                                status.worst().severity(),
                                status.message(),
                                status.command(),
                                status.conditions().stream()
                                        .filter(each -> !each.equals(status.worst()))
                                        .toList())));
        List<String> held = clusters.get().entrySet().stream()
                .filter(each -> each.getValue().awaitsFailoverLimit())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
        if (!held.isEmpty()) {
            all.put(
                    new Subject("group", "The group"),
                    new Problem(
                            "failover-limit",
                            Severity.CRITICAL,
                            "holds failovers back: " + ConditionText.heldByLimit(held),
                            Commands.RELEASE_FAILOVERS));
        }
        return all;
    }
}
