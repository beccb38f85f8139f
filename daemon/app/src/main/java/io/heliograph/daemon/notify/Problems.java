package io.heliograph.daemon.notify;

import io.heliograph.core.condition.Condition;
import io.heliograph.daemon.health.Health;
import io.heliograph.daemon.health.NodeHealth;
import io.heliograph.daemon.health.Problem;
import io.heliograph.daemon.health.Subject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The {@link Health} of the group, by subject, for the notifications.
 *
 * @param bySubject the worst first
 * @param unsettled the subjects that have no problem of their own, but are not known to be healthy
 */
record Problems(Map<Subject, List<Problem>> bySubject, Predicate<Subject> unsettled) {

    static Problems of(Health health) {
        Set<Subject> affected = health.problems().stream()
                .flatMap(Problem::flatten)
                // a stale data centre has a notification of its own, and must not keep the outage of a cluster open
                .filter(each -> each.condition().kind() != Condition.OLD_MASTER)
                .map(Problem::subject)
                .collect(Collectors.toSet());
        Set<String> silent = health.nodes().stream()
                .filter(node -> !node.isInService())
                .map(NodeHealth::id)
                .collect(Collectors.toSet());
        return new Problems(
                health.problems().stream().collect(Collectors.groupingBy(Problem::subject)),
                subject -> affected.contains(subject)
                        || (subject.type() == Subject.Type.NODE && silent.contains(subject.name())));
    }
}
