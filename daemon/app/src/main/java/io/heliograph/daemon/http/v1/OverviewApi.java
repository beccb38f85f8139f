package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.core.auth.Caller;
import io.heliograph.core.auth.Role;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.daemon.health.Badge;
import io.heliograph.daemon.health.ClusterReport;
import io.heliograph.daemon.health.Health;
import io.heliograph.daemon.health.NamedMaster;
import io.heliograph.daemon.health.Problem;
import io.heliograph.daemon.health.Subject;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.LazyList;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.Tenure;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code GET /v1/overview}: one row for each cluster, with the master that each data centre names. Every severity comes
 * from the problems of {@link Health}. The node filters, sorts and limits the rows, so that the response stays small
 * however many clusters there are.
 */
public record OverviewApi(LocalNode node, StatusApi status, LiveController controller) {

    private static final int DEFAULT_ROWS = 100;
    private static final int MAX_PROBLEMS = 5;
    private static final Comparator<Ranked> STALE_FIRST = Comparator.comparing(
                    (Ranked each) -> each.report().names(NamedMaster.State.OLD))
            .thenComparing(Ranked::severity)
            .thenComparing(Ranked::hasProblem)
            .reversed()
            .thenComparing(each -> each.cluster().alias());

    @ResponseSchema("Overview")
    record Overview(
            int total,
            int monitored,
            int matching,
            @Nullable String caller,
            @Nullable String denied,
            @Nullable String rebuildDenied,
            @Nullable Instant pausedUntil,
            @Nullable LastChange lastChange,
            @JsonUnwrapped LocalNode.Age age,
            boolean current,
            StatusApi.GroupStatus status,
            List<NodeSeverity> nodes,
            int waitingCount,
            List<String> waiting,
            LazyList<Row> clusters) {}

    record LastChange(String cluster, MasterChange.Kind kind, HostPort to, Instant time) {
        /** @param history oldest first */
        static @Nullable LastChange of(List<MasterChange> history) {
            MasterChange last = history.isEmpty() ? null : history.getLast();
            return last == null
                    ? null
                    : new LastChange(last.alias(), last.kind(), last.to(), Instant.ofEpochMilli(last.decidedAt()));
        }
    }

    record NodeSeverity(String id, Severity severity, Map<String, Severity> stores) {
        static NodeSeverity of(String id, Health health) {
            List<Problem> own = health.problems().stream()
                    .flatMap(Problem::flatten)
                    .filter(each -> each.subject().type() == Subject.Type.NODE
                            && each.subject().name().equals(id))
                    .toList();
            BinaryOperator<Severity> worse = BinaryOperator.maxBy(Comparator.<Severity>naturalOrder());
            return new NodeSeverity(
                    id,
                    own.stream().map(Problem::severity).reduce(Severity.OK, worse),
                    own.stream()
                            .filter(each -> !each.subject().store().isEmpty())
                            .collect(Collectors.toMap(each -> each.subject().store(), Problem::severity, worse)));
        }
    }

    record Row(
            String alias,
            HostPort master,
            @Nullable String denied,
            @Nullable Long replicas,
            @Nullable Integer replicating,
            @Nullable Integer lagSeconds,
            Badge health,
            @Nullable String failover,
            @Nullable Instant changedAt,
            List<Named> named) {}

    record Named(@JsonUnwrapped NamedMaster named, @Nullable Severity severity) {
        static Named of(NamedMaster named) {
            return new Named(
                    named,
                    named.state() == NamedMaster.State.OLD
                            ? Condition.OLD_MASTER.impact().severity()
                            : null);
        }
    }

    private record Ranked(RegisteredCluster cluster, ClusterReport report, Severity severity) {

        /** Missing keys are listed as a problem of their store. */
        boolean hasProblem() {
            return severity != Severity.OK || report.names(NamedMaster.State.NONE);
        }
    }

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/overview", request -> {
            request.checkQueryNames(Set.of("search", "cluster", "problems", "offset", "limit"));
            int limit = Fields.limit(request, DEFAULT_ROWS);
            if (limit > 0) {
                node.checkCaughtUp(); // without rows, a starting node can still report on the members
            }
            return status.collector()
                    .health()
                    .thenApplyAsync(health -> ApiResponse.ok(overview(request, health, limit)));
        });
    }

    private static int offset(ApiRequest request) {
        String text = request.query("offset").orElse("0");
        if (!text.matches("[0-9]{1,9}")) {
            throw HttpProblem.badRequest("the parameter offset should be a number of rows, not '" + text + "'");
        }
        return Integer.parseInt(text);
    }

    private Overview overview(ApiRequest request, Health health, int limit) {
        boolean onlyProblems = Fields.queryFlag(request, "problems");
        Collection<RegisteredCluster> all = node.state().clusters().all();
        // the problems and the rows rest on the same status of each cluster
        Map<String, ClusterReport> reports = health.clusters().stream()
                .collect(Collectors.toMap(ClusterReport::alias, each -> each, (first, unused) -> first, HashMap::new));
        String search = request.query("search").orElse("").strip().toLowerCase(Locale.ROOT);
        List<Ranked> matching = request.query("cluster")
                .map(alias -> Stream.of(node.cluster(alias)))
                .orElseGet(all::stream)
                .map(cluster -> {
                    ClusterReport report = reports.computeIfAbsent(
                            cluster.alias(), alias -> status.collector().report(cluster));
                    return new Ranked(cluster, report, report.severity());
                })
                .filter(each -> !onlyProblems || each.hasProblem())
                .filter(each -> search.isEmpty() || matches(each, search))
                .sorted(STALE_FIRST)
                .toList();
        List<Ranked> shown =
                matching.stream().skip(offset(request)).limit(limit).toList();
        Map<String, Map<HostPort, Integer>> lags = shown.isEmpty()
                ? Map.of()
                : controller.lags(
                        shown.stream().map(each -> each.cluster().alias()).toList());
        List<String> waiting = node.state().clusters().waiting().stream()
                .filter(alias -> alias.toLowerCase(Locale.ROOT).contains(search))
                .toList();
        Caller caller = request.caller();
        return new Overview(
                all.size(),
                node.state().clusters().monitored().size(),
                matching.size(),
                caller.nameInHistory().isEmpty() ? null : caller.name(),
                denial(caller, null),
                request.isByAdmin()
                        ? null
                        : caller.name() + " has the role " + caller.role().word() + "; a rebuild needs the role admin",
                ClusterJson.deadline(node.state().pausedUntil()),
                LastChange.of(node.state().history().all()),
                node.age(),
                status.collector().behindSince().isEmpty(),
                status.render(health, MAX_PROBLEMS),
                health.nodes().stream()
                        .map(each -> NodeSeverity.of(each.id(), health))
                        .toList(),
                waiting.size(),
                waiting.stream().limit(limit).toList(),
                LazyList.of(shown, each -> row(each, lags.get(each.cluster().alias()), caller)));
    }

    private static boolean matches(Ranked row, String search) {
        RegisteredCluster cluster = row.cluster();
        Stream<HostPort> servers = Stream.of(
                        Stream.of(cluster.master().address()),
                        cluster.servers().stream(),
                        Stream.ofNullable(cluster.formerMaster()).map(Tenure.FormerMaster::address),
                        row.report().named().stream().flatMap(named -> Stream.ofNullable(named.master())))
                .flatMap(each -> each);
        return Stream.concat(Stream.of(cluster.alias()), servers.map(HostPort::toString))
                .anyMatch(name -> name.toLowerCase(Locale.ROOT).contains(search));
    }

    /**
     * Why the caller may not change a cluster; null if it may.
     *
     * @param alias null for a change of the whole group
     */
    private static @Nullable String denial(Caller caller, @Nullable String alias) {
        if (!caller.role().includes(Role.WRITE)) {
            return caller.name() + " has the role " + caller.role().word() + "; changes need the role write";
        }
        return (alias == null ? caller.clusters().isEmpty() : caller.mayChange(alias))
                ? null
                : caller.name() + " may change only " + String.join(", ", caller.clusters());
    }

    /** @param lags null if this node does not probe the cluster */
    private Row row(Ranked ranked, @Nullable Map<HostPort, Integer> lags, Caller caller) {

        RegisteredCluster cluster = ranked.cluster();
        ClusterReport report = ranked.report();
        HostPort master = cluster.master().address();
        List<Integer> knownLags = lags == null
                ? List.of()
                : lags.values().stream().filter(seconds -> seconds >= 0).toList();
        // only MySQL and MariaDB have a readiness, and only after every server has been probed
        boolean isProbed =
                lags != null && report.status() != null && report.status().readiness() != null;
        return new Row(
                cluster.alias(),
                master,
                denial(caller, cluster.alias()),
                cluster.monitoring()
                        .map(each -> each.servers().stream()
                                .filter(server -> !server.equals(master))
                                .count())
                        .orElse(null),
                isProbed ? knownLags.size() : null,
                knownLags.stream().max(Comparator.naturalOrder()).orElse(null),
                report.health(),
                report.failover(),
                Optional.ofNullable(cluster.formerMaster())
                        .filter(former -> cluster.tenure().followsOtherThan(master))
                        .map(former -> Instant.ofEpochMilli(former.replacedAt()))
                        .orElse(null),
                report.named().stream().map(Named::of).toList());
    }
}
