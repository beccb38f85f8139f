package io.heliograph.daemon.http.v1;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverWishes;
import io.heliograph.command.Move;
import io.heliograph.command.SemiSync;
import io.heliograph.command.Watch;
import io.heliograph.daemon.config.Durations;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.ProblemKind.Outcome;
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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Watched clusters: registers their servers, and shows what the nodes observe. */
public final class TopologyApi {

    private static final Duration CATCH_UP = Duration.ofSeconds(2);

    private static final Duration LAST_LOOK = Duration.ofMillis(500);

    /** The nodes look about once a second, and need some seconds to be sure that a master is gone. */
    private static final Duration LEAST_LOSS = Duration.ofSeconds(3);

    private static final Duration MOST_LOSS = Duration.ofSeconds(50);

    /** A null component leaves that setting unchanged. */
    private record WatchRequest(
            @Nullable String kind,
            List<HostPort> servers,
            @Nullable Boolean failover,
            @Nullable List<HostPort> never,
            @Nullable String mayLose,
            @Nullable List<HostPort> prefer,
            @Nullable Boolean onlyHere,
            boolean force) {}

    private record DiscoverRequest(
            @Nullable String kind,
            List<HostPort> servers,
            @Nullable List<HostPort> watched,
            @Nullable List<HostPort> allowed,
            @Nullable String alias) {}

    /**
     * @param register has no effect; hooks send the same body to {@code failover} if the cluster is not watched
     */
    private record ObserveRequest(HostPort master, boolean register, @Nullable Long generation) {}

    private record Discovered(List<HostPort> notAsked, List<String> warnings, List<DiscoveredServer> servers) {}

    private record DiscoveredServer(
            Observation.State state,
            boolean writable,
            @Nullable HostPort source,
            boolean receiving,
            String note,
            HostPort server) {}

    /** A watched cluster. {@code openapi.yaml} describes the fields of this record and the next three. */
    private record WatchedCluster(
            Watch.Kind kind,
            HostPort master,
            boolean blank,
            boolean automaticFailover,
            @Nullable String mayLose,
            @Nullable Instant failoverWaitsUntil,
            String waitsFor,
            @JsonUnwrapped @Nullable ClusterCondition condition,
            @JsonInclude(NON_NULL) @Nullable LastMove move,
            List<WatchedServer> servers,
            @Nullable String pausedUntil,
            @Nullable HostPort next,
            String nextReason,
            boolean onlyHere,
            List<HostPort> prefer) {}

    private record LastMove(List<HostPort> differing, HostPort from, HostPort to, Move.Phase phase, String reason) {

        static LastMove of(Move move) {
            List<HostPort> differing = move.phase() == Move.Phase.DONE ? move.differing() : List.of();
            return new LastMove(differing, move.from(), move.to(), move.phase(), move.reason());
        }
    }

    private record WatchedServer(
            HostPort server,
            boolean eligible,
            String obstacle,
            boolean known,
            @Nullable Integer lagSeconds,
            Map<String, Observed> observations,
            @Nullable String place) {}

    private record Observed(
            Observation.State state,
            boolean writable,
            @Nullable HostPort source,
            boolean receiving,
            long ageMillis,
            long sinceMillis,
            String note) {

        static Observed of(Observation seen) {
            return new Observed(
                    seen.state(),
                    seen.writable(),
                    seen.source(),
                    seen.receiving(),
                    seen.ageMillis(),
                    seen.sinceMillis(),
                    seen.note());
        }
    }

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
        WatchRequest named = request.body(WatchRequest.class);
        Watch.Kind kind = kind(named.kind, usual);
        try {
            if (!named.servers.contains(master)) {
                throw new IllegalArgumentException("the servers do not include the master, " + master);
            }
            new Watch(kind, named.servers, List.of());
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
        try (NamedServers.Request unused = topology.named().name(alias, kind, named.servers)) {
            policy = policy(node.cluster(alias), kind, named);
            warnings = openAccounts(kind, named.servers);
        }
        return writes.write(request, () -> {
            WriteOutcome watched = service.watch(alias, kind, named.servers);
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
    private List<String> openAccounts(Watch.Kind kind, List<HostPort> servers) {
        if (!topology.observer().kinds().contains(kind)) {
            return List.of();
        }
        return topology.observer().find(kind, List.of(), servers, List.of()).join().servers().values().stream()
                .map(Observation::account)
                .filter(account -> account.endsWith("@%"))
                .distinct()
                .map(account -> "the databases let " + account
                        + " log in from everywhere: name the addresses of the nodes instead (docs/access.md)")
                .toList();
    }

    /** Returns the new failover policy, or null if the request does not change it. Other servers need another one. */
    private @Nullable FailoverPolicy policy(RegisteredCluster cluster, Watch.Kind kind, WatchRequest named) {
        Duration loss = named.mayLose == null ? null : loss(named.mayLose);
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
        long mayLose = loss != null ? loss.toMillis() : named.failover == null ? before.mayLoseMillis() : 0;
        List<HostPort> never = named.never == null ? before.never() : named.never;
        if (!isAutomatic) {
            return new FailoverPolicy(SemiSync.NONE, never, 0);
        }
        List<String> problems = new ArrayList<>();
        RegisteredCluster next = cluster.withWatch(new Watch(kind, named.servers, List.of()));
        FailoverPolicy policy =
                moves.planner(cluster.alias()).failoverPolicy(next, never, mayLose, named.force, problems);
        if (!problems.isEmpty()) {
            throw new HttpProblem(
                    ProblemKind.CONFLICT, "no automatic failover is possible: " + String.join("; ", problems));
        }
        // only a person who asks for it confirms the next one
        return named.failover == null ? policy.failedOver(before.lastAt()) : policy;
    }

    /**
     * @param usual type of database if the request names none
     */
    private static Watch.Kind kind(@Nullable String text, Watch.Kind usual) {
        return switch (Objects.requireNonNullElse(text, usual.name()).toLowerCase(Locale.ROOT)) {
            case "mysql", "mariadb" -> Watch.Kind.MYSQL;
            case "postgresql" -> Watch.Kind.POSTGRESQL;
            default -> throw new HttpProblem(
                    ProblemKind.BAD_REQUEST, "kind should be mysql, mariadb or postgresql, not '" + text + "'");
        };
    }

    private static Duration loss(String text) {
        return Durations.parse(text)
                .filter(loss -> loss.compareTo(LEAST_LOSS) >= 0 && loss.compareTo(MOST_LOSS) <= 0)
                .orElseThrow(() -> new HttpProblem(
                        ProblemKind.BAD_REQUEST,
                        "mayLose should be a time from " + Durations.text(LEAST_LOSS) + " to "
                                + Durations.text(MOST_LOSS) + ", such as 5s, not '" + text + "'"));
    }

    /** Finds the servers of a cluster. */
    private CompletableFuture<ApiResponse> discover(ApiRequest request) {
        DiscoverRequest named = request.body(DiscoverRequest.class);
        Watch.Kind kind = kind(named.kind, Watch.Kind.MYSQL);
        if (!topology.observer().kinds().contains(kind)) {
            throw new HttpProblem(
                    ProblemKind.BAD_REQUEST,
                    "node " + node.id() + " has no login for " + kind.name().toLowerCase(Locale.ROOT)
                            + ": see topology in its configuration");
        }
        List<HostPort> watched = Objects.requireNonNullElse(named.watched, List.of());
        List<HostPort> allowed = Objects.requireNonNullElse(named.allowed, List.of());
        List<HostPort> all =
                Stream.of(named.servers, watched, allowed).flatMap(List::stream).toList();
        NamedServers.Request logins = topology.named().name(Objects.requireNonNullElse(named.alias, ""), kind, all);
        return topology.observer()
                .find(kind, named.servers, watched, allowed)
                .whenComplete((found, failure) -> logins.close())
                .thenApply(found -> {
                    List<DiscoveredServer> servers = new ArrayList<>();
                    found.servers()
                            .forEach((server, seen) -> servers.add(new DiscoveredServer(
                                    seen.state(),
                                    seen.writable(),
                                    seen.source(),
                                    seen.receiving(),
                                    seen.note(),
                                    server)));
                    return ApiResponse.json(
                            200, new Discovered(List.copyOf(found.notAsked()), List.copyOf(found.warnings()), servers));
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
        ObserveRequest body = request.body(ObserveRequest.class);
        HostPort master = body.master();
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
        long generation = Objects.requireNonNullElse(body.generation(), 0L);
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
        return ProblemKind.NOT_AVAILABLE.response("this node does not reach a leader", Outcome.REFUSED);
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
        return topology.observations()
                .ofAll(Set.of(alias))
                .thenCombine(
                        waitsFor,
                        (reports, reason) -> ApiResponse.json(200, describe(cluster, watch, reports, reason)));
    }

    private WatchedCluster describe(
            RegisteredCluster cluster, Watch watch, Map<GroupMember, Report> reports, String waitsFor) {
        Map<String, Map<HostPort, Observation>> byNode = new LinkedHashMap<>();
        reports.forEach(
                (member, report) -> byNode.put(member.id(), report.clusters().getOrDefault(cluster.alias(), Map.of())));
        Successors successors = TopologyMonitor.successors(cluster, byNode.values());
        Preference preference = Preference.of(cluster, reports.values());
        HostPort next = preference.best(successors.able());
        FailoverPolicy policy = cluster.policy();
        Instant cooldownEnd = MoveExecutor.waitsUntil(policy);
        long paused =
                Math.max(node.machine().state().pausedUntil(), cluster.wishes().pausedUntil(null));
        Move move = cluster.moveOrNull();
        return new WatchedCluster(
                watch.kind(),
                cluster.master().address(),
                node.machine().state().isBlank(cluster),
                policy.isAutomatic(),
                policy.mayLoseMillis() == 0 ? null : Durations.text(Duration.ofMillis(policy.mayLoseMillis())),
                policy.isAutomatic() && cooldownEnd.isAfter(Instant.now()) ? cooldownEnd : null,
                waitsFor,
                ClusterCondition.of(topology.monitor(), cluster.alias(), false).orElse(null),
                move == null ? null : LastMove.of(move),
                watch.servers().stream()
                        .map(server -> describe(server, watch, successors, byNode, place(server, reports)))
                        .toList(),
                paused > System.currentTimeMillis() ? Preference.text(paused) : null,
                next,
                next == null ? "" : preference.reason(next),
                cluster.wishes().isLocal(),
                cluster.wishes().preferred());
    }

    private static WatchedServer describe(
            HostPort server,
            Watch watch,
            Successors successors,
            Map<String, Map<HostPort, Observation>> byNode,
            @Nullable String place) {
        Integer lag = byNode.values().stream()
                .flatMap(report -> Stream.ofNullable(report.get(server)))
                .filter(Observation::isSeen)
                .min(Comparator.comparingLong(Observation::ageMillis))
                .map(at -> at.server().lagSeconds())
                .filter(seconds -> seconds >= 0)
                .orElse(null);
        Map<String, Observed> observations = new LinkedHashMap<>();
        byNode.forEach((id, report) -> {
            Observation observation = report.get(server);
            if (observation != null) {
                observations.put(id, Observed.of(observation));
            }
        });
        return new WatchedServer(
                server,
                successors.able().contains(server),
                successors.get(server).map(Successor::obstacle).orElse(""),
                watch.eligible().contains(server),
                lag,
                observations,
                place);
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
}
