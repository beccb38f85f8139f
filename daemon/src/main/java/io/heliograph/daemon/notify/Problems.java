package io.heliograph.daemon.notify;

import io.heliograph.daemon.health.ClusterReport;
import io.heliograph.daemon.health.Health;
import io.heliograph.daemon.health.NodeHealth;
import io.heliograph.daemon.health.Problem;
import io.heliograph.daemon.health.Subject;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The {@link Health} of the group, by subject, for the notifications.
 *
 * <p>Threads: any; one calls {@link #refresh}.
 */
public final class Problems {

    public static final Duration PAUSE = Duration.ofSeconds(3);

    /**
     * @param bySubject the worst first
     * @param unsettled the subjects that have no problem of their own, but are not known to be healthy
     */
    record Current(Map<Subject, List<Problem>> bySubject, Predicate<Subject> unsettled) {}

    private final ReplicatedLog log;
    private final Supplier<List<NodeHealth>> nodes;
    private final Supplier<List<ClusterReport>> clusters;
    private volatile List<NodeHealth> lastNodes = List.of();

    /** @param nodes queries all nodes, which can take seconds */
    public Problems(ReplicatedLog log, Supplier<List<NodeHealth>> nodes, Supplier<List<ClusterReport>> clusters) {
        this.log = log;
        this.nodes = nodes;
        this.clusters = clusters;
    }

    /** Queries all nodes. Without a quorum, the previous reports are kept, because this node's view is incomplete. */
    public void refresh() {
        if (log.status().hasQuorum()) {
            lastNodes = nodes.get();
        }
    }

    Current current() {
        Health health = Health.of(lastNodes, clusters.get());
        Set<Subject> affected = health.problems().stream()
                .flatMap(Problem::flatten)
                .map(Problem::subject)
                .collect(Collectors.toSet());
        Set<String> silent = health.nodes().stream()
                .filter(node -> !node.isInService())
                .map(NodeHealth::id)
                .collect(Collectors.toSet());
        return new Current(
                health.problems().stream().collect(Collectors.groupingBy(Problem::subject)),
                subject -> affected.contains(subject)
                        || (subject.type() == Subject.Type.NODE && silent.contains(subject.name())));
    }
}
