package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.ClusterSettings;
import io.heliograph.command.Command;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.config.Suggestion;
import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.explain.SetupText;
import io.heliograph.daemon.ha.model.Checklist;
import io.heliograph.daemon.ha.model.Hook;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.runtime.Doctor;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.ha.runtime.NamedServers;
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
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sets clusters up: {@code cluster add}, {@code cluster configure} and {@code acknowledge}. Adding and configuring are
 * idempotent, so that configuration management can repeat them: neither changes the master of a registered cluster, nor
 * ends a cooldown.
 */
public record SettingsApi(
        LocalNode node,
        LiveController controller,
        WriteService service,
        WriteHandler writes,
        ClusterJson json,
        DryRuns dryRuns) {

    public void addTo(Router router) {
        router.addSlow("PUT", "/v1/clusters/{alias}", RouteAccess.WRITE, this::add)
                .addSlow("PATCH", "/v1/clusters/{alias}", RouteAccess.ADMIN, this::configure)
                .addAsync("POST", "/v1/clusters/{alias}/acknowledge", this::acknowledge);
    }

    private CompletableFuture<ApiResponse> add(ApiRequest request) {
        String given = Fields.alias(request);
        ObjectNode body =
                Json.body(request.body(), List.of("master", "unresolvedOk", "kind", "servers", "dataCentres", "force"));
        HostPort master = Fields.address("master", Json.requiredText(body, "master"));
        boolean unresolvedOk = Json.flag(body, "unresolvedOk");
        List<HostPort> servers = Fields.addresses(body, "servers").orElse(List.of());
        if (servers.isEmpty()
                && (body.hasNonNull("kind") || !body.path("dataCentres").isEmpty())) {
            throw HttpProblem.badRequest(
                    "a kind or a data centre applies only to a monitored cluster; name the replicas with --server");
        }
        if (!servers.isEmpty()) {
            requireAdmin(request, "naming servers");
        }
        if (!servers.isEmpty() || given.contains(":")) {
            node.catchUp();
        }
        String alias = service.aliasOf(given, master);
        ClustersApi.checkSpace(node, alias);
        SettingsPatch patch = new SettingsPatch(
                body, Stream.concat(Stream.of(master), servers.stream()).toList());
        return write(request, alias, () -> {
            ClustersApi.checkOwnership(request, service, alias, master);
            RegisteredCluster known = node.state().clusters().get(alias).orElse(null);
            if (known != null && !servers.isEmpty()) {
                return addServers(known, master, patch);
            }
            return register(
                    new NewCluster(
                            alias, master, unresolvedOk, servers.isEmpty() ? null : checkNew(alias, master, patch)),
                    cluster -> patch,
                    next -> probe(alias, next.kind(), next.servers()));
        });
    }

    /** Never registers the cluster, so it cannot undo a concurrent removal. */
    private WriteOutcome addServers(RegisteredCluster cluster, HostPort namedMaster, SettingsPatch patch) {
        WriteOutcome.Committed unchanged = warnOfOtherMaster(cluster, namedMaster, service.unchanged(cluster));
        ClusterSettings current = cluster.settings().orElse(null);
        return Objects.equals(current, patch.applyTo(current, cluster.master().address()))
                ? unchanged
                : combined(cluster.alias(), unchanged, apply(cluster, patch));
    }

    /** @param settings null for an unmonitored cluster */
    record NewCluster(String alias, HostPort master, boolean unresolvedOk, @Nullable ClusterSettings settings) {}

    /**
     * Registers a new cluster together with its settings, as one command that is never repeated. A second command
     * enables automatic failover, or applies the settings if another request has registered the cluster first.
     *
     * @param change returns the patch that the second command applies
     * @param prober see {@link #apply}
     * @return a conflict if the cluster is removed before the second command
     */
    WriteOutcome register(
            NewCluster wanted,
            Function<RegisteredCluster, SettingsPatch> change,
            Function<ClusterSettings, Collection<ProbeResult>> prober) {
        String alias = wanted.alias();
        ClusterSettings settings = wanted.settings();
        WriteOutcome first = service.add(alias, wanted.master(), wanted.unresolvedOk(), withoutAutoFailover(settings));
        if (!(first instanceof WriteOutcome.Committed added)) {
            return first;
        }
        if (added.changed() && settings != null) {
            added = added.with(loginWarnings(alias, settings, prober.apply(settings)))
                    .with(dataCentreWarnings(alias, null, settings));
        }
        RegisteredCluster cluster = node.state().clusters().get(alias).orElse(null);
        if (!added.changed() && cluster != null) {
            added = warnOfOtherMaster(cluster, wanted.master(), added);
        }
        if (settings == null || (added.changed() && !settings.policy().isAutomatic())) {
            return added;
        }
        return cluster == null
                ? removedMeanwhile(alias)
                : combined(alias, added, apply(cluster, change.apply(cluster), prober));
    }

    private static WriteOutcome removedMeanwhile(String alias) {
        return new WriteOutcome.Refused(
                Reason.CONCURRENT_CHANGE,
                "another request has removed the cluster '" + alias + "' meanwhile; add it again if it is still needed",
                null);
    }

    private static @Nullable ClusterSettings withoutAutoFailover(@Nullable ClusterSettings settings) {
        return settings != null && settings.policy().isAutomatic()
                ? settings.withPolicy(FailoverPolicy.manual(settings.policy().noPromote()))
                : settings;
    }

    private static WriteOutcome.Committed warnOfOtherMaster(
            RegisteredCluster cluster, HostPort named, WriteOutcome.Committed added) {
        HostPort actual = cluster.master().address();
        return actual.equals(named)
                ? added
                : added.with(List.of("the master of " + cluster.alias() + " stays " + actual
                        + "; only publish, switchover and failover change it"));
    }

    /** The outcome of registering a cluster and then configuring it. */
    private static WriteOutcome combined(String alias, WriteOutcome.Committed added, WriteOutcome configured) {
        if (configured instanceof WriteOutcome.Refused refused && refused.reason() == Reason.UNKNOWN_CLUSTER) {
            return removedMeanwhile(alias);
        } else if (added.changed() && configured instanceof WriteOutcome.Unavailable unavailable) {
            // not a 503: clients would repeat the request, although it has registered the cluster
            return new WriteOutcome.Refused(
                    "automatic failover of " + alias + " was not enabled: " + unavailable.message());
        }
        return configured instanceof WriteOutcome.Committed second
                ? new WriteOutcome.Committed(
                                added.revision(),
                                added.changed() || second.changed(),
                                added.entries(),
                                List.of(),
                                added.heads(),
                                added.warnings(),
                                second.serverChanges())
                        .with(second.warnings())
                : configured;
    }

    /** Rejects bad settings, and a replica named as the master, before anything is registered. */
    private ClusterSettings checkNew(String alias, HostPort master, SettingsPatch patch) {
        ClusterSettings settings = Objects.requireNonNull(patch.applyTo(null, master));
        if (!patch.isForced()
                && probe(alias, settings.kind(), List.of(master)).stream()
                        .anyMatch(result -> result.isReachable() && !result.writable())) {
            throw HttpProblem.conflict(master
                    + " is read-only; name the writable server as the master, or add --force for a standby cluster");
        }
        return settings;
    }

    private CompletableFuture<ApiResponse> configure(ApiRequest request) {
        ObjectNode body = Json.body(request.body(), SettingsPatch.FIELDS);
        SettingsPatch patch =
                new SettingsPatch(body, Fields.addresses(body, "addServers").orElse(List.of()));
        node.catchUp();
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        return write(request, cluster.alias(), () -> apply(cluster, patch));
    }

    /**
     * Commits the new settings as one command. Checks the servers only if the change concerns them, so a repetition
     * needs none to be up.
     */
    WriteOutcome apply(RegisteredCluster cluster, SettingsPatch patch) {
        return apply(cluster, patch, next -> probe(cluster.alias(), next.kind(), next.servers()));
    }

    /** @param prober supplies the probes for the warnings about new servers */
    WriteOutcome apply(
            RegisteredCluster cluster, SettingsPatch patch, Function<ClusterSettings, Collection<ProbeResult>> prober) {
        ClusterSettings current = cluster.settings().orElse(null);
        ClusterSettings next = patch.applyTo(current, cluster.master().address());
        if (next == null) {
            return warnOfLeftovers(cluster, null, service.configure(cluster, null));
        }
        checkHooks(cluster.policy(), next.policy());
        boolean hasSameServers = current != null
                && current.kind() == next.kind()
                && current.servers().equals(next.servers());
        boolean isVerified = hasSameServers
                && cluster.policy()
                        .withTiming(next.policy().timing())
                        .withStrict(next.policy().isStrict())
                        .withAutoRebuild(next.policy().isAutoRebuild())
                        .equals(next.policy());
        WriteOutcome outcome = next.policy().isAutomatic() && !isVerified
                ? enableAutoFailover(cluster, next, patch.isForced())
                : service.configure(cluster, next);
        outcome = warnOfLeftovers(cluster, next, outcome);
        outcome = next.policy().isAutoRebuild() && !cluster.policy().isAutoRebuild()
                ? warnOfRebuildNeeds(cluster.alias(), outcome)
                : outcome;
        return outcome instanceof WriteOutcome.Committed done
                ? done.with(hasSameServers ? List.of() : loginWarnings(cluster.alias(), next, prober.apply(next)))
                        .with(dataCentreWarnings(cluster.alias(), current, next))
                : outcome;
    }

    /**
     * Warns of each new data centre that has neither a node nor a server of another cluster. That is no error, because
     * a data centre needs no node.
     *
     * @param before null for a cluster that was not monitored
     */
    private List<String> dataCentreWarnings(String alias, @Nullable ClusterSettings before, ClusterSettings next) {
        Set<String> known = new TreeSet<>(
                before == null ? Set.of() : before.placement().dataCentres().values());
        Set<String> added = new TreeSet<>(next.placement().dataCentres().values());
        if (!known.containsAll(added)) {
            node.state().clusters().all().stream()
                    .filter(other -> !other.alias().equals(alias))
                    .flatMap(other -> other.monitoring().stream())
                    .forEach(other ->
                            known.addAll(other.placement().dataCentres().values()));
        }
        if (!known.containsAll(added)) {
            known.addAll(controller.dataCentresOfNodes());
        }
        return added.stream()
                .filter(name -> !known.contains(name))
                .map(name -> "no node and no other cluster is in the data centre '" + name + "'"
                        + Suggestion.among(known, name))
                .toList();
    }

    /** @throws HttpProblem 409 if the change turns a setting on that needs a hook which this node lacks */
    void checkHooks(FailoverPolicy current, FailoverPolicy next) {
        if (next.isAutoRebuild() && !current.isAutoRebuild() && !controller.isConfigured(Hook.PRE_REBUILD)) {
            throw HttpProblem.conflict("--auto-rebuild needs a hook that saves errant transactions, and node "
                    + node.id() + " has none; set hooks.pre-rebuild on every node");
        }
    }

    /** Otherwise, the operator would learn of a missing plugin, grant or hook only after the next failover. */
    private WriteOutcome warnOfRebuildNeeds(String alias, WriteOutcome outcome) {
        if (!(outcome instanceof WriteOutcome.Committed done)) {
            return outcome;
        }
        return done.with(
                controller
                        .doctor()
                        .check(node.cluster(alias), Doctor.Origin.REGISTERED, true, Set.of())
                        .checks()
                        .stream()
                        .filter(check -> check.need() == Checklist.Need.REBUILD
                                && (check.state() == Checklist.State.MISSING
                                        || check.state() == Checklist.State.WARNING))
                        .limit(1)
                        .map(check -> "an automatic rebuild may fail ("
                                + (check.server() == null ? "" : check.server() + ": ") + check.message() + "); run "
                                + Commands.doctor(alias))
                        .toList());
    }

    /** @param next null if the cluster is removed, or no longer monitored */
    static WriteOutcome warnOfLeftovers(
            @Nullable RegisteredCluster before, @Nullable ClusterSettings next, WriteOutcome outcome) {
        return before != null && outcome instanceof WriteOutcome.Committed done
                ? done.with(SetupText.leftovers(before, next))
                : outcome;
    }

    private WriteOutcome enableAutoFailover(RegisteredCluster cluster, ClusterSettings next, boolean isForced) {
        List<String> problems = new ArrayList<>();
        try (NamedServers.Request unused = controller.named().name(cluster.alias(), next.kind(), next.servers())) {
            WriteOutcome outcome = controller.planner().enableAutoFailover(cluster, next, isForced, service, problems);
            if (outcome instanceof WriteOutcome.Refused refused && !problems.isEmpty()) {
                throw new HttpProblem(ProblemKind.CONFLICT, refused.message(), problems);
            }
            return outcome;
        }
    }

    /**
     * Warns if this node has no login, if it cannot log in to any server, or if its account accepts the password from
     * any host.
     */
    private List<String> loginWarnings(String alias, ClusterSettings settings, Collection<ProbeResult> probes) {
        if (!controller.kinds().contains(settings.kind())) {
            return List.of("node " + node.id() + " cannot monitor these servers: set topology."
                    + settings.kind().name().toLowerCase(Locale.ROOT)
                    + " in its configuration (docs/how-to/monitoring.md)");
        }
        if (probes.stream().noneMatch(ProbeResult::isReachable)) {
            return List.of("node " + node.id() + " cannot log in to any server of " + alias + "; run heliograph "
                    + (settings.kind() == Monitoring.Kind.MYSQL ? "doctor " : "cluster show ") + alias);
        }
        return probes.stream()
                .map(ProbeResult::account)
                .filter(account -> account.endsWith("@%"))
                .distinct()
                .map(
                        account -> "the account " + account
                                + " can log in from any host: restrict it to the addresses of the nodes (docs/how-to/database-logins.md)")
                .toList();
    }

    /** Probes servers that an administrator has just named; empty if this node has no login. */
    private Collection<ProbeResult> probe(String alias, Monitoring.Kind kind, List<HostPort> servers) {
        if (!controller.kinds().contains(kind)) {
            return List.of();
        }
        try (NamedServers.Request unused = controller.named().name(alias, kind, servers)) {
            return controller
                    .find(kind, List.of(), servers, List.of())
                    .join()
                    .servers()
                    .values();
        }
    }

    private CompletableFuture<ApiResponse> acknowledge(ApiRequest request) {
        ObjectNode body = Fields.optionalBody(request, List.of("server", "stopped", "dryRun"));
        Optional<HostPort> stopped = Fields.optionalAddress(body, "stopped");
        if (stopped.isPresent()) {
            return declareStopped(request, body, stopped.get());
        }
        HostPort server = Fields.optionalAddress(body, "server").orElse(null);
        if (server != null) {
            requireAdmin(request, "accepting the data of a server");
        }
        String alias = request.path("alias");
        ClustersApi.requireMonitored(node, alias, server);
        Command command = new Command.Acknowledge(alias, server);
        if (!DryRuns.isRequested(request, body)) {
            return write(request, alias, () -> service.append(command));
        } else if (server != null) {
            throw Fields.invalid("dryRun", "cannot be combined with server");
        }
        return CompletableFuture.completedFuture(dryRuns.ofCluster(alias, command));
    }

    /** Needs the role write, like a forced failover: a wrong declaration can lose no more. */
    private CompletableFuture<ApiResponse> declareStopped(ApiRequest request, ObjectNode body, HostPort server) {
        if (body.hasNonNull("server") || Json.flag(body, "dryRun")) {
            throw Fields.invalid("stopped", "cannot be combined with server or dryRun");
        }
        String alias = request.path("alias");
        node.catchUp();
        ClustersApi.requireMonitored(node, alias, server);
        RegisteredCluster cluster = node.cluster(alias);
        if (server.equals(cluster.master().address())) {
            throw HttpProblem.conflict(server + " is the master; if it is dead, run heliograph failover " + alias);
        }
        if (probe(alias, cluster.monitoring().orElseThrow().kind(), List.of(server)).stream()
                .anyMatch(result -> !result.isDown())) {
            throw HttpProblem.conflict(
                    server + " responds; to take it out of the semi-sync set, run heliograph maintenance " + server
                            + " --for 1h");
        }
        if (probe(
                        alias,
                        cluster.monitoring().orElseThrow().kind(),
                        List.of(cluster.master().address()))
                .stream()
                .allMatch(ProbeResult::isDown)) {
            throw HttpProblem.conflict("the master does not respond, so " + server
                    + " cannot leave the semi-sync set: it may have the only copy of a write; start one of the two, or see heliograph cluster show "
                    + alias);
        }
        return write(request, alias, () -> service.append(new Command.DeclareStopped(alias, server)));
    }

    private CompletableFuture<ApiResponse> write(ApiRequest request, String alias, Supplier<WriteOutcome> write) {
        return writes.write(request, write).thenApply(response -> json.withCluster(response, alias));
    }

    /** Only an administrator decides where the nodes log in, and which server they trust. */
    static void requireAdmin(ApiRequest request, String action) {
        if (!request.isByAdmin()) {
            throw new HttpProblem(
                    ProblemKind.NOT_ALLOWED,
                    request.caller().name() + " has the role "
                            + request.caller().role().word() + "; " + action + " needs admin");
        }
    }
}
