package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverWishes;
import io.heliograph.command.Move;
import io.heliograph.command.SemiSync;
import io.heliograph.command.Watch;
import io.heliograph.daemon.config.Durations;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.daemon.moves.MoveExecutor;
import io.heliograph.daemon.topology.Condition;
import io.heliograph.daemon.topology.NamedServers;
import io.heliograph.daemon.topology.Observation;
import io.heliograph.daemon.topology.Observer;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.daemon.topology.Successors;
import io.heliograph.daemon.topology.Successors.Successor;
import io.heliograph.daemon.topology.Topology;
import io.heliograph.daemon.topology.TopologyMonitor;
import io.heliograph.daemon.topology.TopologyMonitor.Report;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Watched clusters: registers their servers, and shows what the nodes observe. */
public final class TopologyApi {

    private static final Duration CATCH_UP = Duration.ofSeconds(2);

    private static final Duration LAST_LOOK = Duration.ofMillis(500);

    private final LocalNode node;
    private final Topology topology;
    private final WriteService service;
    private final WriteHandler writes;
    private final MoveExecutor moves;

    public TopologyApi(
            LocalNode node, Topology topology, MoveExecutor moves, WriteService service, WriteHandler writes) {
        this.moves = moves;
        this.node = node;
        this.topology = topology;
        this.service = service;
        this.writes = writes;
    }

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/clusters/{alias}/watch", this::show)
                .addSlow("PUT", "/v1/clusters/{alias}/watch", RouteAccess.ADMIN, this::watch)
                .addAsync(
                        "DELETE",
                        "/v1/clusters/{alias}/watch",
                        request -> writes.write(request, () -> service.unwatch(request.path("alias"))))
                .addAsync("POST", "/v1/clusters/{alias}/observe", this::observe)
                .addSlow("POST", "/v1/discover", RouteAccess.ADMIN, this::discover);
    }

    /** Needs the role admin, because the nodes log in to the named servers. */
    private CompletableFuture<ApiResponse> watch(ApiRequest request) {
        HostPort master = node.cluster(request.path("alias")).master().address();
        Watch.Kind usual =
                node.cluster(request.path("alias")).watch().map(Watch::kind).orElse(Watch.Kind.MYSQL);
        Servers named = Servers.parse(request, usual, "failover", "never", "mayLose", "prefer", "onlyHere", "force");
        try {
            if (!named.servers.contains(master)) {
                throw new IllegalArgumentException("the servers do not include the master, " + master);
            }
            new Watch(named.kind, named.servers, List.of());
            for (HostPort server : Objects.requireNonNullElse(named.never, List.<HostPort>of())) {
                if (!named.servers.contains(server)) {
                    throw new IllegalArgumentException(
                            "the servers do not include " + server + ", which never becomes the master");
                }
            }
            for (HostPort server : Objects.requireNonNullElse(named.prefer, List.<HostPort>of())) {
                if (!named.servers.contains(server)) {
                    throw new IllegalArgumentException("the servers do not include " + server + ", which is preferred");
                }
            }
        } catch (IllegalArgumentException e) {
            throw new HttpProblem(ProblemKind.BAD_REQUEST, String.valueOf(e.getMessage()));
        }
        String alias = request.path("alias");
        FailoverPolicy policy;
        List<String> warnings;
        try (NamedServers.Request unused = topology.named().name(alias, named.kind, named.servers)) {
            policy = policy(node.cluster(alias), named);
            warnings = openAccounts(named);
        }
        return writes.write(request, () -> {
            WriteOutcome watched = service.watch(alias, named.kind, named.servers);
            WriteOutcome allowed = watched instanceof WriteOutcome.Committed && policy != null
                    ? service.setPolicy(alias, policy)
                    : watched;
            FailoverWishes wishes = node.cluster(alias).wishes();
            WriteOutcome last =
                    allowed instanceof WriteOutcome.Committed && (named.prefer != null || named.onlyHere != null)
                            ? service.prefer(
                                    alias,
                                    named.prefer == null ? wishes.preferred() : named.prefer,
                                    named.onlyHere == null ? wishes.isLocal() : named.onlyHere)
                            : allowed;
            return last instanceof WriteOutcome.Committed done ? done.with(warnings) : last;
        });
    }

    /** Accounts of this node that whoever gets the password can use from everywhere. */
    private List<String> openAccounts(Servers named) {
        if (!topology.observer().kinds().contains(named.kind)) {
            return List.of();
        }
        return topology
                .observer()
                .find(named.kind, List.of(), named.servers, List.of())
                .join()
                .servers()
                .values()
                .stream()
                .map(Observation::account)
                .filter(account -> account.endsWith("@%"))
                .distinct()
                .map(account -> "the databases let " + account
                        + " log in from everywhere: name the addresses of the nodes instead (docs/access.md)")
                .toList();
    }

    /** Returns the new failover policy, or null if the request does not change it. Other servers need another one. */
    private @Nullable FailoverPolicy policy(RegisteredCluster cluster, Servers named) {
        FailoverPolicy before = cluster.policy();
        boolean isAutomatic = named.failover == null ? before.isAutomatic() : named.failover;
        boolean isSame = cluster.watch()
                .filter(watch -> Set.copyOf(watch.servers()).equals(Set.copyOf(named.servers)))
                .isPresent();
        if (named.mayLose != null && !isAutomatic) {
            throw new HttpProblem(ProblemKind.BAD_REQUEST, "mayLose needs failover");
        }
        if (named.failover == null && named.never == null && named.mayLose == null && (isSame || !isAutomatic)) {
            return null;
        }
        long mayLose =
                named.mayLose != null ? named.mayLose.toMillis() : named.failover == null ? before.mayLoseMillis() : 0;
        List<HostPort> never = named.never == null ? before.never() : named.never;
        if (!isAutomatic) {
            return new FailoverPolicy(SemiSync.NONE, never, 0);
        }
        List<String> problems = new ArrayList<>();
        RegisteredCluster next = cluster.withWatch(new Watch(named.kind, named.servers, List.of()));
        FailoverPolicy policy =
                moves.planner(cluster.alias()).failoverPolicy(next, never, mayLose, named.isForced, problems);
        if (!problems.isEmpty()) {
            throw new HttpProblem(
                    ProblemKind.CONFLICT, "no automatic failover is possible: " + String.join("; ", problems));
        }
        // only a person who asks for it confirms the next one
        return named.failover == null ? policy.failedOver(before.lastAt()) : policy;
    }

    /** Servers in the body of a request. */
    private record Servers(
            String alias,
            Watch.Kind kind,
            List<HostPort> servers,
            List<HostPort> watched,
            List<HostPort> allowed,
            @Nullable Boolean failover,
            @Nullable List<HostPort> never,
            @Nullable Duration mayLose,
            @Nullable List<HostPort> prefer,
            @Nullable Boolean onlyHere,
            boolean isForced) {

        /** The nodes look about once a second, and need some seconds to be sure that a master is gone. */
        private static final Duration LEAST_LOSS = Duration.ofSeconds(3);

        private static final Duration MOST_LOSS = Duration.ofSeconds(50);

        /**
         * @param usual type of database if the request names none
         */
        static Servers parse(ApiRequest request, Watch.Kind usual, String... more) {
            List<String> fields = new ArrayList<>(List.of("kind", "servers"));
            fields.addAll(List.of(more));
            ObjectNode body = Json.body(request.body(), fields);
            String text = Json.text(body, "kind").orElse(usual.name());
            Watch.Kind kind =
                    switch (text.toLowerCase(Locale.ROOT)) {
                        case "mysql", "mariadb" -> Watch.Kind.MYSQL;
                        case "postgresql" -> Watch.Kind.POSTGRESQL;
                        default -> throw new HttpProblem(
                                ProblemKind.BAD_REQUEST,
                                "kind should be mysql, mariadb or postgresql, not '" + text + "'");
                    };
            return new Servers(
                    Json.text(body, "alias").orElse(""),
                    kind,
                    addresses(body, "servers"),
                    addresses(body, "watched"),
                    addresses(body, "allowed"),
                    body.hasNonNull("failover") ? Json.flag(body, "failover") : null,
                    body.hasNonNull("never") ? addresses(body, "never") : null,
                    Json.text(body, "mayLose").map(Servers::loss).orElse(null),
                    body.hasNonNull("prefer") ? addresses(body, "prefer") : null,
                    body.hasNonNull("onlyHere") ? Json.flag(body, "onlyHere") : null,
                    Json.flag(body, "force"));
        }

        private static Duration loss(String text) {
            return Durations.parse(text)
                    .filter(loss -> loss.compareTo(LEAST_LOSS) >= 0 && loss.compareTo(MOST_LOSS) <= 0)
                    .orElseThrow(() -> new HttpProblem(
                            ProblemKind.BAD_REQUEST,
                            "mayLose should be a time from " + Durations.text(LEAST_LOSS) + " to "
                                    + Durations.text(MOST_LOSS) + ", such as 5s, not '" + text + "'"));
        }

        private static List<HostPort> addresses(ObjectNode body, String field) {
            if (body.hasNonNull(field) && !body.get(field).isArray()) {
                throw new HttpProblem(ProblemKind.BAD_REQUEST, "the field " + field + " should be a list");
            }
            List<HostPort> addresses = new ArrayList<>();
            try {
                body.path(field).forEach(server -> addresses.add(HostPort.parse(server.asText())));
            } catch (IllegalArgumentException e) {
                throw new HttpProblem(ProblemKind.BAD_REQUEST, String.valueOf(e.getMessage()));
            }
            return addresses;
        }
    }

    /** Finds the servers of a cluster. */
    private CompletableFuture<ApiResponse> discover(ApiRequest request) {
        Servers named = Servers.parse(request, Watch.Kind.MYSQL, "watched", "allowed", "alias");
        if (!topology.observer().kinds().contains(named.kind)) {
            throw new HttpProblem(
                    ProblemKind.BAD_REQUEST,
                    "node " + node.id() + " has no login for "
                            + named.kind.name().toLowerCase(Locale.ROOT) + ": see topology in its configuration");
        }
        List<HostPort> all = Stream.of(named.servers, named.watched, named.allowed)
                .flatMap(List::stream)
                .toList();
        NamedServers.Request allowed = topology.named().name(named.alias, named.kind, all);
        return topology.observer()
                .find(named.kind, named.servers, named.watched, named.allowed)
                .whenComplete((found, failure) -> allowed.close())
                .thenApply(found -> {
                    ObjectNode json = Json.object();
                    json.set(
                            "notAsked",
                            Json.array(found.notAsked().stream()
                                    .map(HostPort::toString)
                                    .toList()));
                    json.set("warnings", Json.array(found.warnings()));
                    ArrayNode servers = json.putArray("servers");
                    found.servers().forEach((server, observation) -> {
                        ObjectNode each = json(observation);
                        each.remove(List.of("ageMillis", "sinceMillis"));
                        servers.add(each.put("server", server.toString()));
                    });
                    return ApiResponse.json(200, json);
                });
    }

    private Watch watched(String alias) {
        return node.cluster(alias)
                .watch()
                .orElseThrow(() -> new HttpProblem(
                        ProblemKind.UNKNOWN_CLUSTER,
                        "the cluster '" + alias + "' is not watched; see heliograph cluster watch"));
    }

    /** For hooks: responds when the nodes have published the named master, or with the reason why not. */
    private CompletableFuture<ApiResponse> observe(ApiRequest request) {
        ObjectNode body = Json.body(request.body(), List.of("master", "register", "generation"));
        HostPort master = ClustersApi.parseMaster("master", Json.requiredText(body, "master"));
        // a node that is cut off, or has just started, knows neither which clusters are watched nor their masters
        boolean isCurrent = node.log()
                .catchUp(CATCH_UP)
                .handle((index, failure) -> failure == null)
                .join();
        if (!isCurrent) {
            return CompletableFuture.completedFuture(notAvailable());
        }
        String alias = service.aliasOf(request.path("alias"), master);
        Watch watch = watched(alias);
        long generation = ClustersApi.generation(body);
        if (!topology.observer().kinds().contains(watch.kind())) {
            throw new HttpProblem(
                    ProblemKind.UNKNOWN_CLUSTER,
                    "node " + node.id() + " publishes no observed masters of '" + alias
                            + "': see topology in its configuration");
        }
        // while the call counts, the condition says why it is not followed
        long end = System.nanoTime() + Observer.HOOK_VALIDITY.minus(LAST_LOOK).toNanos();
        topology.observer().named(alias, master, true);
        return awaitPublished(alias, master, generation, end)
                .thenApplyAsync(published -> published
                        // the generation counts, and the addresses may have changed
                        ? writes.write(request, () -> confirm(request, alias, master, generation))
                                .join()
                        : node.log().status().hasQuorum()
                                ? ProblemKind.NOT_PUBLISHED.response(topology.monitor()
                                        .status(alias)
                                        .map(TopologyMonitor.Status::message)
                                        .orElse("the cluster is not watched any more"))
                                : notAvailable());
    }

    private static ApiResponse notAvailable() {
        return ProblemKind.NOT_AVAILABLE.response(
                "this node does not reach a leader", Json.object().put("outcome", "refused"));
    }

    /** Changes no master: it is rejected if another one was published since. */
    private WriteOutcome confirm(ApiRequest request, String alias, HostPort named, long generation) {
        HostPort master = topology.observer().canonical(alias, named);
        return service.failover(
                alias, master, false, master, generation, "", request.caller().nameInHistory());
    }

    /** Completes when the named master is published, or when the call is late, with true; after the end with false. */
    private CompletableFuture<Boolean> awaitPublished(String alias, HostPort master, long generation, long end) {
        RegisteredCluster cluster = node.cluster(alias);
        boolean isPublished =
                cluster.master().address().equals(topology.observer().canonical(alias, master))
                        && !node.machine().state().isBlank(cluster)
                        && topology.monitor()
                                .status(alias)
                                .filter(status -> status.condition() == Condition.OTHER_SERVER
                                        || status.condition() == Condition.HISTORY_MISSING)
                                .isEmpty();
        if (isPublished || (generation > 0 && generation < cluster.generation())) {
            return CompletableFuture.completedFuture(true);
        }
        return System.nanoTime() > end
                ? CompletableFuture.completedFuture(false)
                : CompletableFuture.supplyAsync(
                                () -> awaitPublished(alias, master, generation, end),
                                CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS))
                        .thenCompose(later -> later);
    }

    private CompletableFuture<ApiResponse> show(ApiRequest request) {
        String alias = request.path("alias");
        Watch watch = watched(alias);
        RegisteredCluster cluster = node.cluster(alias);
        CompletableFuture<String> waitsFor =
                cluster.isMoving() || cluster.policy().isAutomatic()
                        ? moves.waitsFor(alias)
                        : CompletableFuture.completedFuture("");
        return topology.observations().ofAll(Set.of(alias)).thenCombine(waitsFor, (reports, reason) -> {
            ObjectNode json = Json.object();
            json.put("kind", watch.kind().name().toLowerCase(Locale.ROOT));
            json.put("master", cluster.master().address().toString());
            json.put("blank", node.machine().state().isBlank(cluster));
            json.put("automaticFailover", cluster.policy().isAutomatic());
            long mayLose = cluster.policy().mayLoseMillis();
            json.put("mayLose", mayLose == 0 ? null : Durations.text(Duration.ofMillis(mayLose)));
            Instant until = MoveExecutor.waitsUntil(cluster.policy());
            boolean isWaiting = cluster.policy().isAutomatic() && until.isAfter(Instant.now());
            json.put("failoverWaitsUntil", isWaiting ? until.toString() : null);
            json.put("waitsFor", reason);
            describe(topology.monitor(), alias, json);
            Move move = cluster.moveOrNull();
            if (move != null) {
                ObjectNode last = json.putObject("move");
                last.set(
                        "differing",
                        Json.array((move.phase() == Move.Phase.DONE ? move.differing() : List.<HostPort>of())
                                .stream().map(HostPort::toString).toList()));
                last.put("from", move.from().toString())
                        .put("to", move.to().toString())
                        .put("phase", move.phase().name().toLowerCase(Locale.ROOT))
                        .put("reason", move.reason());
            }
            Map<String, Map<HostPort, Observation>> byNode = new LinkedHashMap<>();
            reports.forEach((member, report) ->
                    byNode.put(member.id(), report.clusters().getOrDefault(alias, Map.of())));
            ArrayNode servers = json.putArray("servers");
            Successors successors = TopologyMonitor.successors(cluster, byNode.values());
            Preference preference = Preference.of(cluster, reports.values());
            watch.servers()
                    .forEach(server -> servers.add(
                            describe(server, cluster, successors, byNode).put("place", place(server, reports))));
            long paused = Math.max(
                    node.machine().state().pausedUntil(), cluster.wishes().pausedUntil(null));
            json.put("pausedUntil", paused > System.currentTimeMillis() ? Preference.text(paused) : null);
            HostPort next = preference.best(successors.able());
            json.put("next", next == null ? null : next.toString());
            json.put("nextReason", next == null ? "" : preference.reason(next));
            json.put("onlyHere", cluster.wishes().isLocal());
            json.set(
                    "prefer",
                    Json.array(cluster.wishes().preferred().stream()
                            .map(HostPort::toString)
                            .toList()));
            return ApiResponse.json(200, json);
        });
    }

    /** Adds the condition of a watched cluster. */
    static void describe(TopologyMonitor monitor, String alias, ObjectNode json) {
        monitor.status(alias).ifPresent(status -> {
            json.put("condition", status.condition().text());
            json.put("severity", status.condition().severity().text());
            json.put("since", status.since().toString());
            json.put("message", status.message());
            json.put("command", status.command(alias));
            HostPort proposal = status.proposal();
            json.put("proposal", proposal == null ? null : proposal.toString());
        });
    }

    private static ObjectNode describe(
            HostPort server,
            RegisteredCluster cluster,
            Successors successors,
            Map<String, Map<HostPort, Observation>> byNode) {
        ObjectNode json = Json.object().put("server", server.toString());
        json.put("eligible", successors.able().contains(server));
        json.put("obstacle", successors.get(server).map(Successor::obstacle).orElse(""));
        json.put("known", cluster.watch().orElseThrow().eligible().contains(server));
        OptionalInt lag = byNode.values().stream()
                .flatMap(report -> Stream.ofNullable(report.get(server)))
                .filter(Observation::isSeen)
                .min(Comparator.comparingLong(Observation::ageMillis))
                .map(at -> at.server().lagSeconds())
                .filter(seconds -> seconds >= 0)
                .map(OptionalInt::of)
                .orElse(OptionalInt.empty());
        json.put("lagSeconds", lag.isPresent() ? lag.getAsInt() : null);
        ObjectNode seen = json.putObject("observations");
        byNode.forEach((id, report) -> {
            Observation observation = report.get(server);
            if (observation != null) {
                seen.set(id, json(observation));
            }
        });
        return json;
    }

    /** The node that is next to a server; null if another one is as near. */
    private static @Nullable String place(HostPort server, Map<GroupMember, Report> reports) {
        List<Map.Entry<GroupMember, Report>> near = reports.entrySet().stream()
                .filter(each -> each.getValue().distances().containsKey(server))
                .sorted(Comparator.comparing(each -> each.getValue().distances().getOrDefault(server, 0L)))
                .toList();
        return near.isEmpty()
                        || (near.size() > 1
                                && Preference.isSimilar(
                                        near.get(0).getValue().distances().getOrDefault(server, 0L),
                                        near.get(1).getValue().distances().getOrDefault(server, 0L)))
                ? null
                : near.get(0).getKey().id();
    }

    private static ObjectNode json(Observation observation) {
        return Json.object()
                .put("state", observation.state().name().toLowerCase(Locale.ROOT))
                .put("writable", observation.writable())
                .put(
                        "source",
                        observation.source() == null
                                ? null
                                : observation.source().toString())
                .put("receiving", observation.receiving())
                .put("ageMillis", observation.ageMillis())
                .put("sinceMillis", observation.sinceMillis())
                .put("note", observation.note());
    }
}
