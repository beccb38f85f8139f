package io.heliograph.daemon.http.v1;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.daemon.health.ClusterReport;
import io.heliograph.daemon.health.Problem;
import io.heliograph.daemon.health.Subject;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The schema {@code HealthProblem}. */
record ProblemJson(
        Condition name,
        Severity severity,
        String subject,
        @Nullable String cluster,
        String title,
        @Nullable HostPort server,
        @Nullable Instant since,
        List<String> facts,
        String impact,
        Remedy remedy,
        String runbook,
        List<Consequence> consequences,
        int consequenceCount,
        List<String> affectedClusters) {

    /** The loss of a data centre can have thousands. */
    private static final int MAX_CONSEQUENCES = 6;

    record Consequence(Condition name, String subject, List<String> facts, Remedy.@Nullable LastResort lastResort) {}

    static List<ProblemJson> listOf(ClusterReport cluster) {
        return cluster.problems().stream().map(ProblemJson::of).toList();
    }

    static ProblemJson of(Problem problem) {
        // the facts of a stale data centre name its clusters already
        List<Problem> shown = problem.consequences().stream()
                .filter(each -> each.condition().kind() != Condition.OLD_MASTER)
                .toList();
        ActiveCondition condition = problem.condition();
        return new ProblemJson(
                condition.kind(),
                condition.severity(),
                problem.subject().toString(),
                clusterOf(problem),
                problem.title(),
                condition.server(),
                condition.since().equals(Instant.EPOCH) ? null : condition.since(),
                condition.sentences(),
                condition.impact().sentence(),
                condition.remedy(),
                condition.kind().runbook(),
                shown.stream()
                        .limit(MAX_CONSEQUENCES)
                        .map(each -> consequence(each, condition.remedy()))
                        .toList(),
                shown.size(),
                problem.consequences().stream()
                        .flatMap(each -> Stream.ofNullable(clusterOf(each)))
                        .distinct()
                        .limit(MAX_CONSEQUENCES)
                        .toList());
    }

    private static Consequence consequence(Problem problem, Remedy ofCause) {
        ActiveCondition condition = problem.condition();
        Remedy.LastResort own = condition.remedy().lastResort();
        return new Consequence(
                condition.kind(),
                problem.subject().toString(),
                condition.sentences(),
                Objects.equals(own, ofCause.lastResort()) ? null : own);
    }

    private static @Nullable String clusterOf(Problem problem) {
        return problem.subject().type() == Subject.Type.CLUSTER
                ? problem.subject().name()
                : null;
    }
}
