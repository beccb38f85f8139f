package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.delivery.StoreStatus;
import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.explain.ConditionText;
import io.heliograph.daemon.ha.explain.Runbooks;
import io.heliograph.daemon.ha.model.ActiveCondition;
import io.heliograph.daemon.ha.model.ClusterStatus;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.notify.Problems;
import io.heliograph.daemon.notify.Problems.Subject;
import io.heliograph.fsm.RegisteredCluster;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A one-line summary of the most severe current problem. The web page, {@code heliograph status} and its monitoring
 * check all show it.
 *
 * @param worst the most severe kind of problem, with the clusters, nodes or stores that have it; a summary if there is
 *     no problem
 * @param others the other kinds of problems, in short; empty if there are none
 * @param problems each one, the worst first
 */
record Headline(Statement worst, String others, List<Statement> problems) {

    /** Delivery lag above which a store is critical, because it may serve a stale master. */
    static final int OUTDATED_SECONDS = 30;

    private static final double BEHIND_SECONDS = 10;
    /** Maximum number of names that one statement lists. */
    private static final int MAX_NAMES = 3;

    private static final Comparator<Problem> WORST_FIRST =
            Comparator.comparing(Problem::severity).reversed().thenComparing(Problem::kind);

    /**
     * One sentence, and the next step.
     *
     * @param text the problem, such as {@code orders has no working master}
     * @param advice the reason, and what to do; ends with the command if there is one
     * @param command a complete command that helps; empty if there is none
     * @param runbook see {@link Runbooks#path}; empty if all is well
     */
    record Statement(Severity severity, String text, String advice, String command, String runbook) {

        ObjectNode json() {
            return Json.object()
                    .put("severity", severity.text())
                    .put("text", text)
                    .put("advice", advice)
                    .put("command", command)
                    .put("runbook", runbook);
        }
    }

    /**
     * A cluster, as this node sees it.
     *
     * @param isBlank whether its keys are empty
     * @param isAutomatic whether automatic failover is on, even if paused
     * @param status empty if it is not monitored
     */
    record Cluster(String alias, boolean isBlank, boolean isAutomatic, Optional<ClusterStatus> status) {

        static Cluster of(RegisteredCluster cluster, LocalNode node, LiveController controller) {
            return new Cluster(
                    cluster.alias(),
                    node.state().isBlank(cluster),
                    cluster.policy().isAutomatic(),
                    controller.status(cluster.alias()));
        }
    }

    /** Kinds of problems; of the same severity, the first is the worst. */
    enum Kind {
        FAILOVER_LIMIT("holds failovers back", "hold failovers back"),
        NO_MASTER("has no working master", "have no working master"),
        NO_LEADER("has no leader", "have no leader"),
        UNREACHABLE_MASTER("has a master that the nodes cannot reach", "have masters that the nodes cannot reach"),
        ONLY_COPY("can lose writes", "can lose writes"),
        FULL_MASTER("has a master that refuses new connections", "have masters that refuse new connections"),
        STORE_BLANKED("has no masters", "have no masters"),
        RESTORE_CONFLICT("needs a decision", "need a decision"),
        STORE_FENCED("gets no new masters", "get no new masters"),
        SEVERAL_GROUPS("is in another group", "are in different groups"),
        OLD_MASTER("names an old master", "name old masters"),
        STORE_OUTDATED("may lead applications to old masters", "may lead applications to old masters"),
        CERTIFICATE_EXPIRED("has expired", "have expired"),
        NODE_DOWN("does not respond", "do not respond"),
        NODE_STARTING("is starting", "are starting"),
        STORE_DOWN("is down", "are down"),
        UNPUBLISHED("is not published", "are not published"),
        PROBES_LATE("are late", "are late"),
        CONDITION("needs attention", "need attention"),
        NOTIFICATIONS_FAILING("do not arrive", "do not arrive"),

        STORE_LAGGING("lags behind", "lag behind"),
        STORE_ERROR("reports an error", "report errors"),
        DRIFT("was changed by another client", "were changed by another client"),
        CONFIGURATION_INVALID("has an error", "have errors"),
        DNS_MISMATCH("gives a suspect address for a master", "give suspect addresses for a master"),
        CERTIFICATE_EXPIRES("expires soon", "expire soon"),
        CONFIGURATION_CHANGED("needs a restart", "need a restart");

        private final String one;
        private final String many;

        Kind(String one, String many) {
            this.one = one;
            this.many = many;
        }

        String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** @param condition names the runbook. For a cluster, it is more specific than the kind */
    private record Problem(Kind kind, String condition, Severity severity, String name, String reason, String command) {

        Problem(Kind kind, Severity severity, String name, String reason, String command) {
            this(kind, kind.text(), severity, name, reason, command);
        }

        Statement about(List<String> names) {
            String others = names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "";
            String advice = names.size() > 1 ? name + ": " + reason : reason;
            return new Statement(
                    severity,
                    names.stream().limit(MAX_NAMES).collect(Collectors.joining(", ")) + others + " "
                            + (names.size() > 1 ? kind.many : kind.one),
                    command.isEmpty() ? advice : advice + ". Run: " + command,
                    command,
                    Runbooks.path(condition));
        }
    }

    /**
     * @param nodes all members, as in {@code GET /v1/nodes}
     */
    static Headline of(List<JsonNode> nodes, List<Cluster> clusters) {
        List<Problem> problems = new ArrayList<>();
        clusters.forEach(cluster -> add(cluster, problems));
        List<String> held = clusters.stream()
                .filter(cluster -> cluster.status()
                        .filter(ClusterStatus::awaitsFailoverLimit)
                        .isPresent())
                .map(Cluster::alias)
                .toList();
        if (!held.isEmpty()) {
            problems.removeIf(problem -> problem.kind == Kind.NO_MASTER && held.contains(problem.name));
            problems.add(new Problem(
                    Kind.FAILOVER_LIMIT,
                    Severity.CRITICAL,
                    "The group",
                    ConditionText.heldByLimit(held),
                    Commands.RELEASE_FAILOVERS));
        }
        if (nodes.stream()
                .noneMatch(node -> node.path("role").asText().equals("leader")
                        && node.path("hasQuorum").asBoolean())) {
            problems.add(new Problem(
                    Kind.NO_LEADER,
                    Severity.CRITICAL,
                    "The group",
                    "masters cannot be changed until more than half of the nodes run and reach each other",
                    ""));
        }
        nodes.forEach(node -> add(node, problems));
        problems.sort(WORST_FIRST);
        if (problems.isEmpty()) {
            return new Headline(healthy(nodes.size(), clusters), "", List.of());
        }
        List<Statement> summary = problems.stream()
                .collect(Collectors.groupingBy(
                        problem -> List.of(problem.severity, problem.kind), LinkedHashMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(same -> same.get(0)
                        .about(same.stream().map(Problem::name).distinct().toList()))
                .toList();
        return new Headline(
                summary.get(0),
                summary.stream().skip(1).map(Statement::text).collect(Collectors.joining("; ")),
                problems.stream().map(each -> each.about(List.of(each.name))).toList());
    }

    /** The worst problem of each node and store, for notifications. */
    static Map<Subject, Problems.Problem> ofNodes(List<JsonNode> nodes) {
        List<Problem> problems = new ArrayList<>();
        nodes.forEach(node -> add(node, problems));
        return problems.stream()
                .sorted(WORST_FIRST)
                .collect(Collectors.toMap(
                        problem -> new Subject("node", problem.name),
                        problem -> new Problems.Problem(
                                problem.kind.text(),
                                problem.severity,
                                problem.kind.one + ": " + problem.reason,
                                problem.command),
                        (worst, other) -> worst));
    }

    static Severity severityOf(Cluster cluster) {
        return worst(problems -> add(cluster, problems));
    }

    /** Includes the problems of the node's stores. */
    static Severity severityOfNode(JsonNode node) {
        return worst(problems -> add(node, problems));
    }

    static Severity severityOfStore(JsonNode store) {
        return worst(problems -> add("", store, problems));
    }

    private static Severity worst(Consumer<List<Problem>> finder) {
        List<Problem> problems = new ArrayList<>();
        finder.accept(problems);
        return problems.stream().min(WORST_FIRST).map(Problem::severity).orElse(Severity.OK);
    }

    private static Statement healthy(int nodes, List<Cluster> clusters) {
        long unmonitored =
                clusters.stream().filter(cluster -> cluster.status().isEmpty()).count();
        long ready = clusters.stream().filter(Cluster::isAutomatic).count();
        String text = "All is well: " + (nodes == 1 ? "1 data centre has " : nodes + " data centres agree on ")
                + clusters.size() + (clusters.size() == 1 ? " master" : " masters")
                + (ready > 0 ? "; " + ready + " ready for automatic failover" : "")
                + (unmonitored > 0 ? "; " + unmonitored + " not monitored" : "");
        return new Statement(Severity.OK, text, "", "", "");
    }

    private static void add(Cluster cluster, List<Problem> problems) {
        String alias = cluster.alias();
        List<Problem> own = cluster.status().stream()
                .flatMap(status -> status.conditions().stream())
                .filter(each -> each.severity() != Severity.OK)
                .map(each -> new Problem(
                        kindOf(each), each.kind().text(), each.severity(), alias, each.message(), each.command()))
                .toList();
        problems.addAll(own);
        if (cluster.isBlank() && own.stream().noneMatch(each -> each.kind == Kind.NO_MASTER)) {
            problems.add(new Problem(
                    Kind.NO_MASTER,
                    Condition.DEAD_MASTER.text(),
                    Severity.CRITICAL,
                    alias,
                    "its keys are empty until a master is published",
                    Commands.show(alias)));
        } else if (own.isEmpty()
                && cluster.isAutomatic()
                && !(cluster.status().map(ClusterStatus::readiness).orElse(null) instanceof Readiness.Ready)) {
            // a blocker is a condition, but this node may have no assessment
            problems.add(new Problem(
                    Kind.CONDITION,
                    Condition.FAILOVER_UNAVAILABLE.text(),
                    Severity.WARNING,
                    alias,
                    "this node cannot confirm that its automatic failover is ready",
                    Commands.show(alias)));
        }
    }

    private static Kind kindOf(ActiveCondition condition) {
        if (condition.kind() == Condition.COMMITTING_ALONE
                || (condition.kind() == Condition.SPLIT_BRAIN && condition.severity() == Severity.CRITICAL)) {
            return Kind.ONLY_COPY;
        } else if (condition.kind() == Condition.UNREACHABLE_MASTER) {
            return Kind.UNREACHABLE_MASTER;
        } else if (condition.kind() == Condition.TOO_MANY_CONNECTIONS && condition.severity() == Severity.CRITICAL) {
            return Kind.FULL_MASTER;
        }
        return condition.severity() == Severity.CRITICAL ? Kind.NO_MASTER : Kind.CONDITION;
    }

    private static void add(JsonNode node, List<Problem> problems) {
        String id = node.path("id").asText();
        if (!node.path("oldMasters").isEmpty()) {
            problems.add(new Problem(
                    Kind.OLD_MASTER,
                    Severity.CRITICAL,
                    id,
                    "it does not respond, and its stores were last seen to name " + describeOldMasters(node)
                            + "; start it, or keep the applications of its data centre from writing",
                    ""));
        } else if (!node.path("reachable").asBoolean()) {
            problems.add(new Problem(
                    Kind.NODE_DOWN,
                    Severity.WARNING,
                    id,
                    "check the machine, the service heliograph and the network; its stores keep the last masters, unless they have a standby writer",
                    ""));
        } else if (node.path("standing").asText().equals("member")
                && !node.path("standingNote").asText().isEmpty()) {
            problems.add(new Problem(
                    Kind.SEVERAL_GROUPS,
                    Severity.CRITICAL,
                    id,
                    node.path("standingNote").asText(),
                    ""));
        } else if (!node.path("delivering").asBoolean(true)) {
            // its stores report down until it has caught up, so skip them
            String note = node.path("standingNote").asText();
            problems.add(new Problem(
                    Kind.NODE_STARTING,
                    Severity.WARNING,
                    id,
                    note.isEmpty() ? "it delivers masters when it has caught up with the leader" : note,
                    ""));
        } else {
            for (JsonNode store : node.path("stores")) {
                String name = id + "/" + store.path("name").asText();
                add(name, store, problems);
                addUnpublished(name, store, problems);
            }
        }
        node.path("warnings").forEach(warning -> problems.add(ofWarning(id, warning)));
        if (problems.stream().anyMatch(each -> each.kind == Kind.RESTORE_CONFLICT && each.name.startsWith(id + "/"))) {
            // the advice for a fenced store would overwrite the newer master
            problems.removeIf(each -> each.kind == Kind.STORE_FENCED && each.name.startsWith(id + "/"));
        }
    }

    /**
     * The first word of a condition is its subject, as in {@code dc1/certificate}. A newer node can have unknown
     * conditions.
     */
    private static Problem ofWarning(String id, JsonNode warning) {
        String condition = warning.path("condition").asText();
        Kind kind = Stream.of(Kind.values())
                .filter(each -> each.text().equals(condition))
                .findFirst()
                .orElse(Kind.STORE_ERROR);
        return new Problem(
                kind,
                kind == Kind.CERTIFICATE_EXPIRED || kind == Kind.RESTORE_CONFLICT
                        ? Severity.CRITICAL
                        : Severity.WARNING,
                id + "/" + condition.split("-", 2)[0],
                warning.path("reason").asText(),
                warning.path("command").asText());
    }

    private static void add(String name, JsonNode store, List<Problem> problems) {
        String state = store.path("state").asText();
        double lag = store.path("lagSeconds").asDouble();
        String error = store.path("lastError").asText();
        if (state.equals("fenced")) {
            problems.add(new Problem(
                    Kind.STORE_FENCED,
                    Severity.CRITICAL,
                    name,
                    "it holds newer revisions, because the group was rebuilt, or another group writes there, too",
                    "heliograph adopt --dry-run"));
        } else if (error.equals(StoreStatus.BLANKED)) {
            problems.add(new Problem(
                    Kind.STORE_BLANKED,
                    Severity.CRITICAL,
                    name,
                    "blank-without-quorum has emptied its master keys; they return when its node has a quorum",
                    ""));
        } else if (!store.path("oldMasters").isEmpty()) {
            problems.add(new Problem(
                    Kind.OLD_MASTER,
                    Severity.CRITICAL,
                    name,
                    "it was last seen to name " + describeOldMasters(store) + "; " + storeAdvice(error),
                    ""));
        } else if (lag > OUTDATED_SECONDS) {
            problems.add(new Problem(Kind.STORE_OUTDATED, Severity.CRITICAL, name, storeAdvice(error), ""));
        } else if (state.equals("down")) {
            problems.add(new Problem(Kind.STORE_DOWN, Severity.WARNING, name, storeAdvice(error), ""));
        } else if (!state.equals("up") || lag > BEHIND_SECONDS) {
            problems.add(new Problem(Kind.STORE_LAGGING, Severity.WARNING, name, storeAdvice(error), ""));
        } else if (!error.isEmpty()) {
            problems.add(new Problem(Kind.STORE_ERROR, Severity.WARNING, name, error, ""));
        }
        if (store.path("drifted").asInt() > 0) {
            problems.add(new Problem(Kind.DRIFT, Severity.WARNING, name, "find the client that writes these keys", ""));
        }
    }

    /** @param holder a node or a store whose {@code oldMasters} is not empty */
    private static String describeOldMasters(JsonNode holder) {
        JsonNode all = holder.path("oldMasters");
        return all.valueStream()
                        .limit(MAX_NAMES)
                        .map(old -> old.path("named").asText() + " for "
                                + old.path("cluster").asText() + ", whose master is "
                                + old.path("master").asText())
                        .collect(Collectors.joining(", and "))
                + (all.size() > MAX_NAMES ? ", and others" : "");
    }

    /** These are problems of single clusters, and do not count against the store. */
    private static void addUnpublished(String name, JsonNode store, List<Problem> problems) {
        store.path("unpublished")
                .forEach(each -> problems.add(new Problem(
                        Kind.UNPUBLISHED,
                        severityOfUnpublished(each),
                        each.path("cluster").asText() + " in " + name,
                        each.path("reason").asText(),
                        "")));
    }

    /** @param unpublished an item of a store's list of that name */
    static Severity severityOfUnpublished(JsonNode unpublished) {
        return unpublished.path("wasPublished").asBoolean() ? Severity.CRITICAL : Severity.WARNING;
    }

    private static String storeAdvice(String error) {
        return (error.isEmpty() ? "check the store" : "check the store: " + error)
                + "; Heliograph updates it as soon as it accepts writes";
    }
}
