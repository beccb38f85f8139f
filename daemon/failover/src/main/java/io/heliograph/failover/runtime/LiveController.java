package io.heliograph.failover.runtime;

import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.masters.WriteService;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Forecast;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.status.Conditions;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.ServerNames;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.StateMachine;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's running {@link Controller}, as the API, the metrics and the notifications see it.
 *
 * <p>Threads: any. {@link #status} and {@link #statuses} never block. The methods that query the controller wait for
 * its event loop, usually for less than a millisecond, and throw {@link CompletionException} if it is closed or does
 * not reply within ten seconds.
 */
public final class LiveController implements AutoCloseable {

    /** A database user of the nodes. In lower case, it names the password file. */
    public enum User {
        MONITOR,
        ADMIN,
        REPLICATION
    }

    /**
     * What the controller takes from this node's configuration.
     *
     * @param dataCentre of this node
     * @param probes connections to database servers by type
     * @param kinds the keys of {@code probes} that this node currently has a login for; it does not probe clusters of
     *     other types
     * @param replication the replication user for a cluster's alias; null for none
     * @param usersOfCluster the users that are configured for a cluster's alias, instead of for all clusters
     * @param hasSameLogins whether two aliases select the same logins
     * @param replicaInterval between two probes of a replica
     * @param blankAfter the keys of a dead master are blanked after this time; zero for never
     * @param replicaPrefix of the keys of the replica lists
     * @param hooks the programs that are configured
     * @param saveVariables for a cluster's alias, the variables that the {@code pre-rebuild} hook gets from the
     *     configuration
     */
    public record Settings(
            String dataCentre,
            Map<Monitoring.Kind, DatabaseProbe> probes,
            Supplier<Set<Monitoring.Kind>> kinds,
            Function<String, @Nullable ReplicationLogin> replication,
            Function<String, Set<User>> usersOfCluster,
            BiPredicate<String, String> hasSameLogins,
            Duration replicaInterval,
            Duration blankAfter,
            String replicaPrefix,
            Map<Hook, Path> hooks,
            Function<String, Map<String, String>> saveVariables,
            Duration hookTimeout,
            FailoverLimit failoverLimit) {}

    private final ReplicatedLog log;
    private final StateMachine machine;
    private final Settings settings;
    private final NamedServers named;
    private final Supplier<List<String>> undeliverable;
    private final LiveEnvironment environment;
    private final EventLoop loop;
    private final UnmonitoredReplicas unmonitoredReplicas;
    private volatile List<String> lastUndeliverable = List.of();

    /**
     * @param undelivered the stores of this node that do not have a cluster's newest keys
     * @param undeliverable one line for each node or store of the group that would not receive a new master; may block
     */
    public LiveController(
            ReplicatedLog log,
            StateMachine machine,
            WriteService writes,
            Settings settings,
            NamedServers named,
            Function<RegisteredCluster, List<String>> undelivered,
            Supplier<List<String>> undeliverable) {
        this.undeliverable = undeliverable;
        this.log = log;
        this.machine = machine;
        this.settings = settings;
        this.named = named;
        this.environment = new LiveEnvironment(log, machine::state, writes, settings, undelivered);
        this.loop = environment.loop();
        this.unmonitoredReplicas = new UnmonitoredReplicas(settings.probes(), this::report);
    }

    /** Whether this node's configuration has the same database logins for both aliases. */
    public boolean hasSameLogins(String alias, String other) {
        return settings.hasSameLogins().test(alias, other);
    }

    /** Starts to monitor the clusters. */
    public void start() {
        machine.onChange(loop::wake);
        log.onLeadershipChange(loop::wake);
        loop.wake();
    }

    /** The status of a cluster; empty if it is not monitored. */
    public Optional<ClusterStatus> status(String alias) {
        return machine.state()
                .clusters()
                .get(alias)
                .flatMap(RegisteredCluster::monitoring)
                .map(monitoring -> environment.statuses().getOrDefault(alias, ClusterStatus.INITIAL))
                .map(status -> withWarnings(alias, status));
    }

    /** The status of each monitored cluster that has been evaluated, by alias. */
    public Map<String, ClusterStatus> statuses() {
        if (lastUndeliverable.isEmpty() && unmonitoredReplicas.conditions().isEmpty()) {
            return Collections.unmodifiableMap(environment.statuses());
        }
        Map<String, ClusterStatus> warned = new HashMap<>(environment.statuses());
        warned.replaceAll(this::withWarnings);
        return warned;
    }

    /** The condition of this node while it cannot keep up with its work; otherwise empty. Never blocks. */
    public Optional<ActiveCondition> overload() {
        return Optional.of(environment.overload())
                .filter(Effect.ShowOverload::isOverloaded)
                .map(shown -> Conditions.ofOverloadedNode(shown.waitingFailovers()));
    }

    /** The condition of a leader that lacks a route, and has no better successor; otherwise empty. Never blocks. */
    public Optional<ActiveCondition> missingRoutes() {
        return Conditions.ofMissingRoutes(environment.routes().missing());
    }

    /** Types of database that this node has a login for. */
    public Set<Monitoring.Kind> kinds() {
        return settings.kinds().get();
    }

    /** Starts or stops monitoring after a reload has changed {@link #kinds}. Does not block. */
    public void onLoginsChanged() {
        loop.post(new Event.LoginsChanged(kinds()));
    }

    public boolean isConfigured(Hook hook) {
        return settings.hooks().containsKey(hook);
    }

    public NamedServers named() {
        return named;
    }

    public Settings settings() {
        return settings;
    }

    /**
     * Finds the nodes and stores that would not receive a new master, and lets the readiness warn of them. Blocks for
     * up to three seconds.
     */
    public List<String> undeliverable() {
        List<String> found = undeliverable.get();
        lastUndeliverable = found;
        return found;
    }

    /** The controller does not know the stores, and no failover depends on them. */
    private Readiness withDeliveryWarnings(Readiness readiness) {
        return readiness instanceof Readiness.Ready ready ? ready.withWarnings(lastUndeliverable) : readiness;
    }

    private ClusterStatus withWarnings(String alias, ClusterStatus status) {
        Readiness readiness = status.readiness();
        ActiveCondition unmonitored = unmonitoredReplicas.conditions().get(alias);
        return unmonitored == null && (readiness == null || lastUndeliverable.isEmpty())
                ? status
                : new ClusterStatus(
                        Stream.concat(status.conditions().stream(), Stream.ofNullable(unmonitored))
                                .toList(),
                        status.proposal(),
                        readiness == null ? null : withDeliveryWarnings(readiness),
                        status.verdict());
    }

    public UnmonitoredReplicas unmonitoredReplicas() {
        return unmonitoredReplicas;
    }

    /** See {@link Query.Assess}. */
    public Optional<Readiness> assess(String alias) {
        return loop.ask(new Query.Assess(alias)).map(this::withDeliveryWarnings);
    }

    /** See {@link Query.HaveClientsCancelled}. */
    public boolean haveClientsCancelled(String alias) {
        return loop.ask(new Query.HaveClientsCancelled(alias));
    }

    /** See {@link Query.ProbeSoon}. */
    public void probeSoon(String alias) {
        loop.ask(new Query.ProbeSoon(alias));
    }

    /** See {@link Query.RefreshStatus}. */
    public boolean refreshStatus(String alias) {
        return loop.ask(new Query.RefreshStatus(alias));
    }

    /** See {@link Query.DryRunOf}. */
    public Forecast forecast(String alias, Command command) {
        return loop.ask(new Query.DryRunOf(alias, command));
    }

    /** The {@link #reports} of one cluster. */
    public Map<HostPort, ProbeResult> report(String alias) {
        return reports(List.of(alias)).getOrDefault(alias, Map.of());
    }

    /** See {@link Query.Probes}. Each call waits for a turn of the controller, which takes long in a large fleet. */
    public Map<String, Map<HostPort, ProbeResult>> reports(List<String> aliases) {
        return aliases.isEmpty() ? Map.of() : loop.ask(new Query.Probes(aliases));
    }

    /** This node's view of a monitored cluster, without errant transactions. */
    public ClusterView view(RegisteredCluster cluster) {
        return Replicas.view(cluster, report(cluster.alias()));
    }

    /** See {@link Query.Lags}. Empty if the controller does not reply, because the other metrics matter most then. */
    public Map<String, Map<HostPort, Integer>> lags(Collection<String> aliases) {
        try {
            return loop.ask(new Query.Lags(aliases));
        } catch (CompletionException e) {
            return Map.of();
        }
    }

    /** See {@link Query.ReadProblem}. */
    public String readProblem(RegisteredCluster cluster, HostPort server, long maxLagMillis) {
        return loop.ask(new Query.ReadProblem(cluster, server, maxLagMillis));
    }

    /** See {@link Query.Canonical}. */
    public HostPort canonical(String alias, HostPort address) {
        return loop.ask(new Query.Canonical(alias, address));
    }

    /** See {@link Query.Names}. */
    public ServerNames names(RegisteredCluster cluster, Map<HostPort, ServerStatus> statuses) {
        return loop.ask(new Query.Names(cluster, statuses));
    }

    /**
     * See {@link Query.ProbeNow}. Completes on the controller's thread; empty if this node does not probe the server.
     */
    public CompletableFuture<Map<HostPort, ProbeResult>> probeNow(String alias, HostPort server) {
        CompletableFuture<Map<HostPort, ProbeResult>> probed = new CompletableFuture<>();
        return loop.ask(new Query.ProbeNow(alias, server, probed::complete))
                ? probed
                : CompletableFuture.completedFuture(Map.of());
    }

    /** The reports of all members that respond within a second, for display. Never fails. */
    public CompletableFuture<Map<GroupMember, Report>> reportsOfAll(Set<String> aliases) {
        return environment.reportsOfAll(aliases);
    }

    /** The {@code node.data-centre} that a member has last reported, or else its id, which is the default. */
    public String dataCentreOf(String member) {
        return environment.dataCentreOf(member);
    }

    /** Asks the members, and returns the {@link #dataCentreOf} each. Blocks for up to a second. */
    public Set<String> dataCentresOfNodes() {
        reportsOfAll(Set.of()).join();
        return log.members().stream().map(member -> dataCentreOf(member.id())).collect(Collectors.toSet());
    }

    /**
     * The merged probe results of these nodes, for display: they need not be a majority.
     *
     * @param reports one for each node
     */
    public static ClusterView merge(RegisteredCluster cluster, Collection<Map<HostPort, ProbeResult>> reports) {
        List<Map<HostPort, ProbeResult>> some =
                reports.stream().filter(report -> !report.isEmpty()).toList();
        List<HostPort> servers = cluster.servers();
        return ClusterView.merge(servers, some, ClusterView.FRESH.toMillis(), some.size())
                .map(merged -> Replicas.withoutRecipients(cluster, merged))
                .orElseGet(() -> ClusterView.of(ClusterView.Basis.MAJORITY, servers, Map.of()));
    }

    /** The candidates for promotion, evaluated on the result of {@link #merge}. */
    public static Candidates candidates(RegisteredCluster cluster, Collection<Map<HostPort, ProbeResult>> reports) {
        return Candidates.forSwitchover(cluster, merge(cluster, reports), System.currentTimeMillis());
    }

    @Override
    public void close() {
        environment.close();
    }
}
