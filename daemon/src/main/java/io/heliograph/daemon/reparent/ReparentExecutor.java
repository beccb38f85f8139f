package io.heliograph.daemon.reparent;

import io.heliograph.command.Command;
import io.heliograph.command.KnownServer;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.masters.PeriodicTask;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.daemon.reparent.FailoverDecision.Verdict;
import io.heliograph.daemon.reparent.ReparentRules.Action;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.daemon.topology.ProbeResult;
import io.heliograph.daemon.topology.Topology;
import io.heliograph.db.DatabaseProbe;
import io.heliograph.db.GtidSet;
import io.heliograph.db.ServerError;
import io.heliograph.db.ServerStatus;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import io.heliograph.raft.ReplicatedLog;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes switchovers and failovers on the leader. {@link ReparentRules} choose the actions from the replicated state and the servers'
 * status.
 *
 * <p><b>Leadership:</b> before each action, the leader confirms its leadership with a barrier. Its statements need the server's lock, which
 * the next leader takes over ({@link MySqlAdmin}).
 */
public final class ReparentExecutor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ReparentExecutor.class);
    private static final Duration TICK = Duration.ofMillis(20);
    /** For one round of statements, and for a response of the leader. */
    private static final Duration ROUND_TIMEOUT = Duration.ofSeconds(1);
    /** Short, because applications cannot write while a master is being demoted. */
    private static final Duration DEMOTION_POLL_INTERVAL = Duration.ofMillis(5);

    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = ReparentRules.TIMEOUT;

    /** The demoted master's GTID set must stay unchanged this long before the candidate is promoted. */
    private static final Duration DEMOTION_QUIET_PERIOD = Duration.ofMillis(50);

    private static final Duration GRACE_PERIOD = Duration.ofSeconds(3);
    /** A rejoined master must stay free of errant transactions this long before the reparent completes. */
    private static final Duration REJOIN_QUIET_PERIOD = Duration.ofSeconds(3);
    /** After this time without enough semi-sync replicas, the new master falls back to asynchronous replication. */
    private static final Duration SEMI_SYNC_ACK_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration EVENTS_REFRESH_INTERVAL = Duration.ofMinutes(1);

    /** An older list of disabled events is not trusted. */
    private static final Duration EVENTS_TTL = Duration.ofMinutes(5);

    /** When an intermediate master has been unreachable this long, its replicas are repointed to the master. */
    private static final Duration ORPHAN_DELAY = Duration.ofSeconds(10);
    /** Time for proxies to close their connections. Without semi-sync, nothing else keeps applications from an isolated master. */
    private static final Duration PROXY_DRAIN_TIME = Duration.ofSeconds(1);
    /** Bounds the delay that an unavailable store adds to a failover. */
    private static final Duration FENCING_TIMEOUT = Duration.ofSeconds(3);
    /**
     * The credentials that replicas use at a new master.
     *
     * @param user a database user with the {@code REPLICATION SLAVE} privilege on each server
     */
    public record Login(String user, String password) {}

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final WriteService writes;
    private final @Nullable DatabaseProbe probe;
    private final Function<String, @Nullable Login> replication;
    private final Topology topology;
    private final InstantSource clock;
    private final FailoverDecision decision;
    private final OldMaster oldMaster;
    /**
     * The disabled events of a master, cached for a failover.
     *
     * @param disabled null until the master has responded
     * @param respondedAt time of the last response, in epoch milliseconds
     * @param queriedAt time of the last query
     */
    private record Events(HostPort master, @Nullable Set<String> disabled, long respondedAt, long queriedAt) {}

    private final Map<String, Events> events = new ConcurrentHashMap<>();
    private final GroupQuery<String, String> blockerQuery;
    private final Map<String, String> blockers = new ConcurrentHashMap<>();
    private final Set<String> running = ConcurrentHashMap.newKeySet();
    private final ExecutorService threads = Executors.newCachedThreadPool(new DefaultThreadFactory("reparent", true));
    private final PeriodicTask task = new PeriodicTask("reparent", TICK, this::round);
    private long transferredAt;

    /**
     * @param probe connections to MySQL and MariaDB servers; null if this node has no login for them
     * @param replication the replication user for a cluster's alias; null for none
     * @param hook the pre-failover hook; null for none
     * @param undelivered this node's stores that do not have the newest keys of a cluster yet
     */
    public ReparentExecutor(
            ReplicatedLog log,
            Supplier<ReplicatedState> state,
            WriteService writes,
            Topology topology,
            @Nullable DatabaseProbe probe,
            Function<String, @Nullable Login> replication,
            @Nullable Path hook,
            Function<RegisteredCluster, List<String>> undelivered,
            InstantSource clock) {
        this.log = log;
        this.state = state;
        this.writes = writes;
        this.topology = topology;
        this.probe = probe;
        this.replication = replication;
        this.clock = clock;
        this.decision = new FailoverDecision(state, topology, new PreFailoverHook(hook), clock);
        this.oldMaster = new OldMaster(log, state, topology.prober(), probe, undelivered, threads);
        this.blockerQuery = new GroupQuery<>(
                log,
                "reparent",
                new GroupQuery.Type<>() {},
                new GroupQuery.Type<>() {},
                alias -> CompletableFuture.completedFuture(blockers.getOrDefault(alias, "")));
    }

    public void start() {
        task.start();
    }

    /** Call after each change of the replicated state: a reparent may have begun. */
    public void wake() {
        task.wake();
    }

    public ReparentPlanner planner(String alias) {
        return new ReparentPlanner(probe, topology, threads, () -> replication.apply(alias));
    }

    /** Like {@link ReparentPlanner#plan}, but retries for a few seconds while the previous reparent is still repointing servers. */
    public ReparentPlanner.Plan plan(RegisteredCluster cluster, ReparentPlanner.Request request) {
        ReparentPlanner planner = planner(cluster.alias());
        ReparentPlanner.Plan plan = planner.plan(cluster, request);
        RegisteredCluster now = cluster;
        long end = System.nanoTime() + GRACE_PERIOD.toNanos();
        while (!plan.problems().isEmpty() && now.isReparenting() && !now.isDemoting() && System.nanoTime() < end) {
            pause(GRACE_PERIOD.dividedBy(10));
            now = state.get().clusters().get(cluster.alias()).orElse(cluster);
            plan = planner.plan(now, request);
        }
        return plan;
    }

    /** Commits the start of a plan that has no blockers. The leader then executes it. */
    public WriteOutcome begin(String alias, ReparentPlanner.Plan plan, String by) {
        return writes.beginReparent(alias, plan.revision(), Objects.requireNonNull(plan.reparent()), by);
    }

    /** Completes when the new master is published or the reparent is aborted; with null if neither happens within 12 seconds. */
    public CompletableFuture<@Nullable Reparent> awaitPromotion(String alias, WriteOutcome.Committed begun) {
        return awaitPromotion(
                alias,
                begun.revision().index(),
                System.nanoTime()
                        + TIMEOUT.plus(ROUND_TIMEOUT).plus(ROUND_TIMEOUT).toNanos());
    }

    private CompletableFuture<@Nullable Reparent> awaitPromotion(String alias, long id, long endNanos) {
        Reparent reparent = state.get()
                .clusters()
                .get(alias)
                .map(RegisteredCluster::reparentOrNull)
                .orElse(null);
        boolean hasBegun = state.get().lastIndex() >= id;
        if (hasBegun && (reparent == null || reparent.phase() != Reparent.Phase.DEMOTING)) {
            return CompletableFuture.completedFuture(reparent);
        }
        return System.nanoTime() > endNanos
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.supplyAsync(
                                () -> awaitPromotion(alias, id, endNanos),
                                CompletableFuture.delayedExecutor(TICK.toMillis(), TimeUnit.MILLISECONDS))
                        .thenCompose(later -> later);
    }

    /**
     * What the leader says that a cluster's reparent or automatic failover waits for; empty if nothing, or if the leader does not respond.
     */
    public CompletableFuture<String> blocker(String alias) {
        String leader = log.status().leaderOrNull();
        return leader == null
                ? CompletableFuture.completedFuture("there is no leader")
                : blockerQuery.send(leader, alias, ROUND_TIMEOUT).exceptionally(failure -> "");
    }

    // ---- rounds

    private Duration round() {
        Collection<RegisteredCluster> toReconcile = state.get().clusters().toReconcile();
        decision.retain(toReconcile);
        for (RegisteredCluster cluster : toReconcile) {
            if (cluster.policy().isAutomatic()) {
                decision.sample(cluster);
                refreshEvents(cluster);
            }
            if (probe == null && log.status().isLeader() && clock.millis() - transferredAt > TIMEOUT.toMillis()) {
                transferredAt = clock.millis();
                LOG.warn(
                        "Cannot reparent {} without a login (topology.mysql); transferring leadership",
                        cluster.alias());
                transferLeadership();
            }
            if (probe != null && log.status().isLeader() && running.add(cluster.alias())) {
                threads.execute(() -> {
                    try {
                        new Reconciler(cluster.alias(), probe).run();
                    } catch (RuntimeException e) {
                        LOG.warn("Reconciling {} failed; retrying: {}", cluster.alias(), e.toString());
                    } finally {
                        running.remove(cluster.alias());
                        blockers.remove(cluster.alias());
                    }
                });
            }
        }
        return toReconcile.isEmpty() ? PeriodicTask.UNTIL_WOKEN : TICK;
    }

    /** To a voter that has a login: two without one would pass it back and forth. */
    private void transferLeadership() {
        topology.probes().ofAll(Set.of()).thenAccept(reports -> reports.entrySet().stream()
                .filter(each ->
                        each.getKey().voting() && each.getValue().kinds().contains(Monitoring.Kind.MYSQL))
                .findFirst()
                .ifPresent(able -> log.transferLeadership(able.getKey().id(), TIMEOUT)));
    }

    /**
     * Periodically caches the master's disabled events, which its replicas do not know. Every node does so, because any can become leader.
     */
    private void refreshEvents(RegisteredCluster cluster) {
        DatabaseProbe open = probe;
        String alias = cluster.alias();
        HostPort master = cluster.master().address();
        Events last = events.get(alias);
        Events known = last != null && last.master().equals(master) ? last : new Events(master, null, 0, 0);
        long now = clock.millis();
        if (open == null || cluster.isReparenting() || now - known.queriedAt() < EVENTS_REFRESH_INTERVAL.toMillis()) {
            return;
        }
        events.put(alias, new Events(master, known.disabled(), known.respondedAt(), now));
        threads.execute(() -> {
            try (MySqlAdmin server = new MySqlAdmin(master, open, false, () -> null, true)) {
                events.put(alias, new Events(master, server.disabledEvents(), now, now));
            } catch (ServerError | IOException e) {
                // keep the cached list
            }
        });
    }

    private boolean confirmLeadership() {
        return log.status().isLeader()
                && log.barrier(ROUND_TIMEOUT)
                        .handle((index, failure) -> failure == null)
                        .join();
    }

    /** The control loop of one cluster, while this node leads. */
    private final class Reconciler {

        private final String alias;
        private final MySqlAdmins servers;
        /** Servers that responded last time. */
        private Set<HostPort> responsive = new HashSet<>();
        /** The master's GTID set after a no-op transaction. The candidate must contain it before the master is demoted. */
        private @Nullable GtidSet written;
        /** Since when all servers replicate from the new master. */
        private @Nullable Long repointedNanos;
        /** Since when too few replicas acknowledge the writes of the new master. */
        private @Nullable Long unacknowledgedNanos;
        /** Whether the events of the new master run. */
        private boolean hasEvents;
        /** Since when the old master has been unreachable during a switchover. */
        private @Nullable Long unreachableNanos;
        /** What this round waits for, the most important first. */
        private final Queue<String> waits = new ConcurrentLinkedQueue<>();
        /** The demoted master's GTID set when it was first seen read-only, and when that was. */
        private @Nullable GtidSet demotedGtids;

        private long demotedNanos;
        /** When this round's probes began. Their results say nothing about the time since then. */
        private long probedNanos;
        /** Since when this node knows that no store names the old master. */
        private @Nullable Long blankedNanos;
        /** The reparent in progress, and its deadline by this node's clock. */
        private long reparentId;

        private long deadline;
        /** Ranks the candidates of this reparent. */
        private Preference preference = Preference.NONE;

        private long preferenceId = -1;
        /** Consecutive probes that found the master without its semi-sync fence. */
        private int unfenced;
        /** Time until the next round. */
        private Duration backoff = Duration.ZERO;
        /** Servers with a statement in flight. Stopping a replica waits for the transaction that it is applying. */
        private final Set<HostPort> busy = ConcurrentHashMap.newKeySet();
        /** The last statement on each server. It is not repeated at once. */
        private final Map<HostPort, Action> last = new HashMap<>();

        Reconciler(String alias, DatabaseProbe open) {
            this.alias = alias;
            this.servers = new MySqlAdmins(open, topology.prober(), threads, true, () -> replication.apply(alias));
        }

        void run() {
            try (MySqlAdmins connections = servers) {
                boolean isReparenting = confirmLeadership();
                while (isReparenting) {
                    waits.clear();
                    isReparenting = log.status().isLeader() && step();
                }
            }
        }

        /**
         * @return whether there is more to do
         */
        private boolean step() {
            RegisteredCluster cluster = state.get().clusters().get(alias).orElse(null);
            if (cluster == null || !cluster.needsReconciling()) {
                return false;
            }
            Reparent reparent = cluster.isReparenting() ? cluster.reparentOrNull() : null;
            Map<HostPort, ProbeResult> observed = topology.prober().report(alias);
            Set<HostPort> unreachable = new HashSet<>(observed.keySet());
            observed.values().removeIf(each -> !each.isReachable() || each.ageMillis() > TIMEOUT.toMillis());
            unreachable.removeAll(observed.keySet());
            if (reparent == null && checkIdle(cluster, observed)) {
                servers.close();
                pause(decision.isImminent(alias) ? TICK : IDLE_INTERVAL);
                return true;
            }
            servers.add(cluster.monitoring().orElseThrow().servers(), unreachable);
            // a third server that is far away must not make applications wait
            Set<HostPort> awaited = reparent != null && cluster.isDemoting() && !reparent.isFailover()
                    ? Set.of(reparent.from(), reparent.to())
                    : servers.addresses();
            probedNanos = System.nanoTime();
            Map<HostPort, ServerStatus> statuses = servers.probeAll(awaited, new HashMap<>());
            if (!statuses.keySet().containsAll(responsive) && !confirmLeadership()) {
                return false; // the next leader has taken the locks
            }
            responsive = new HashSet<>(statuses.keySet());
            Map<HostPort, ProbeResult> view = servers.view(cluster, statuses);
            servers.changedIdentities().forEach((server, reason) -> waits.add(server + " " + reason));
            if (cluster.policy().isAutomatic() && !cluster.isDemoting() && beginFailover(cluster, view)) {
                return true;
            }
            if (reparent == null) {
                reconcile(cluster, view);
                pause(IDLE_INTERVAL);
                return true;
            }
            if (cluster.policy().isAutomatic() && !cluster.isDemoting()) {
                checkFence(cluster, view.get(cluster.master().address()));
            }
            if (reparent.kind() == Reparent.Kind.AUTOMATIC_FAILOVER
                    && cluster.isDemoting()
                    && !view.containsKey(reparent.from())
                    && clock.millis() < cluster.restrictions().cooldownUntil()) {
                explain("the master restarted and died again during the cooldown" + advice());
                pause(IDLE_INTERVAL);
                return true;
            }
            boolean hasTimedOut = hasTimedOut(reparent) || hasMasterDied(cluster, reparent, view);
            Duration elapsed = hasTimedOut ? TIMEOUT.plusMillis(1) : TIMEOUT.minusMillis(deadline - clock.millis());
            if (reparent.phase() == Reparent.Phase.PROMOTING) {
                completeRole(cluster, reparent, view);
            }
            List<Action> actions = ReparentRules.next(cluster, view, preference(cluster, reparent), elapsed);
            List<Action.Run> statements = new ArrayList<>();
            boolean isDone = false;
            for (Action action : actions) {
                if (action instanceof Action.Await await) {
                    waits.add(await.reason()
                            + (hasTimedOut && reparent.isFailover() && cluster.isDemoting() ? advice() : ""));
                } else if (action instanceof Action.Run run) {
                    if (run.statement() != ReparentRules.Statement.DEMOTE || isApplying(reparent, view)) {
                        statements.add(run);
                    }
                } else if (action instanceof Action.Publish publish) {
                    isDone = publish(reparent, publish.server(), view);
                } else if (action instanceof Action.Complete end) {
                    String disconnected = disconnected(cluster, statuses, end.errantServers());
                    waits.add(disconnected);
                    repointedNanos = disconnected.isEmpty() ? repointedNanos : null;
                    isDone = disconnected.isEmpty() && complete(reparent, end.errantServers());
                }
            }
            statements.removeIf(run -> busy.contains(run.server()));
            repointedNanos = actions.stream().anyMatch(Action.Complete.class::isInstance) ? repointedNanos : null;
            boolean isNew = statements.stream().anyMatch(run -> !run.equals(last.get(run.server())));
            execute(statements, reparent.semiSync(), reparent, view);
            statements.forEach(
                    run -> waits.add(run.server() + " " + run.statement().text()));
            explain(waits.stream()
                    .filter(reason -> !reason.isEmpty())
                    .findFirst()
                    .orElse(""));
            if (isDone || isNew || repointedNanos != null) {
                backoff = Duration.ZERO;
            } else if (reparent.phase() == Reparent.Phase.DEMOTING && statements.isEmpty()) {
                pause(DEMOTION_POLL_INTERVAL);
            } else {
                // a server can be down for weeks, but applications wait for their master
                ProbeResult promoted = view.get(cluster.master().address());
                backoff = promoted == null || !promoted.writable()
                        ? IDLE_INTERVAL.dividedBy(2)
                        : backoff.compareTo(TIMEOUT) < 0 ? backoff.plus(IDLE_INTERVAL) : TIMEOUT;
                pauseDuring(reparent, cluster.policy().isAutomatic() ? IDLE_INTERVAL : backoff);
            }
            return true;
        }

        /**
         * Whether a cluster without a reparent needs no action. Uses the monitor's probes, so that the admin login is used only for
         * changes.
         *
         * @param observed the reachable servers
         */
        private boolean checkIdle(RegisteredCluster cluster, Map<HostPort, ProbeResult> observed) {
            blockers.remove(alias); // left over from the last reparent
            if (cluster.policy().isAutomatic()) {
                Verdict verdict = decision.evaluate(cluster, observed);
                if (verdict.isDue()) {
                    return false;
                }
                if (verdict.needsFailover()) {
                    explain(verdict.blocker() + advice());
                }
                checkFence(cluster, observed.get(cluster.master().address()));
            }
            return ReparentRules.reconcile(cluster, observed, deadServers()).isEmpty();
        }

        private void explain(String reason) {
            blockers.put(alias, reason);
        }

        /**
         * Completes the reparent once the former master has had no writes for a while: MariaDB lets privileged users bypass read_only.
         *
         * @return whether it is complete
         */
        private boolean complete(Reparent reparent, List<HostPort> errantServers) {
            repointedNanos = repointedNanos == null ? Long.valueOf(System.nanoTime()) : repointedNanos;
            if (errantServers.isEmpty() && probedNanos - repointedNanos < REJOIN_QUIET_PERIOD.toNanos()) {
                waits.add("all servers replicate from " + reparent.to());
                pause(IDLE_INTERVAL.dividedBy(5));
                return false;
            }
            writes.endReparent(alias, reparent.id(), errantServers);
            return true;
        }

        /**
         * Enables the new master's events once it has enough semi-sync replicas; until then, {@code ALTER EVENT} would block, too. After
         * {@link #SEMI_SYNC_ACK_TIMEOUT}, the master falls back to asynchronous replication until they return, and automatic failover is
         * suspended.
         */
        private void completeRole(RegisteredCluster cluster, Reparent reparent, Map<HostPort, ProbeResult> view) {
            HostPort address = cluster.master().address();
            ProbeResult master = view.get(address);
            if (master == null || !master.writable() || busy.contains(address)) {
                return;
            }
            boolean isAcknowledged = view.values().stream()
                            .filter(at -> address.equals(at.source())
                                    && at.receiving()
                                    && at.server().isSemiSyncReplica())
                            .count()
                    >= reparent.semiSync().requiredAcks();
            boolean isSemiSyncMaster =
                    reparent.semiSync().requiredAcks() > 0 && master.server().isSemiSyncMaster();
            changeWhile(reparent, servers.get(address));
            long now = System.nanoTime();
            unacknowledgedNanos =
                    isAcknowledged ? null : unacknowledgedNanos == null ? Long.valueOf(now) : unacknowledgedNanos;
            try {
                if (isAcknowledged && reparent.semiSync().requiredAcks() > 0 && !isSemiSyncMaster) {
                    LOG.info("Semi-sync re-enabled on {}", address);
                    servers.get(address).setSemiSyncMaster(true);
                } else if (isSemiSyncMaster
                        && unacknowledgedNanos != null
                        && now - unacknowledgedNanos > SEMI_SYNC_ACK_TIMEOUT.toNanos()
                        && suspendFailover(cluster)) {
                    LOG.warn("Semi-sync disabled on {}: too few replicas send ACKs", address);
                    servers.get(address).setSemiSyncMaster(false);
                }
                if (!hasEvents && (isAcknowledged || !isSemiSyncMaster)) {
                    hasEvents = completeEvents(cluster, reparent, view);
                }
            } catch (ServerError | IOException e) {
                waits.add(address + ": " + e.getMessage());
            }
        }

        /**
         * Enables events on the new master, except those that the operator had disabled on the old one.
         *
         * @return whether that is done
         */
        private boolean completeEvents(RegisteredCluster cluster, Reparent reparent, Map<HostPort, ProbeResult> view)
                throws ServerError, IOException {
            MySqlAdmin master = servers.get(cluster.master().address());
            Events known = events.get(alias);
            Set<String> disabled = view.containsKey(reparent.from())
                    ? servers.get(reparent.from()).disabledEvents()
                    : known != null
                                    && known.master().equals(reparent.from())
                                    && clock.millis() - known.respondedAt() < EVENTS_TTL.toMillis()
                            ? known.disabled()
                            : null;
            if (disabled == null
                    && cluster.monitoring().orElseThrow().servers().contains(reparent.from())
                    && master.hasReplicatedEvents()) {
                waits.add("scheduled events stay disabled until " + reparent.from()
                        + " responds, or is removed from the cluster");
                return false;
            }
            master.setEvents(true, disabled == null ? Set.of() : disabled);
            return true;
        }

        /** Suspends automatic failover, if it is on. Returns whether it is off now. */
        private boolean suspendFailover(RegisteredCluster cluster) {
            return !cluster.policy().isAutomatic() || writes.suspendFailover(alias) instanceof WriteOutcome.Committed;
        }

        /** Why a repointed replica is not connected; empty if all are. */
        private static String disconnected(
                RegisteredCluster cluster, Map<HostPort, ServerStatus> statuses, List<HostPort> errantServers) {
            return statuses.entrySet().stream()
                    .filter(each -> cluster.monitoring().orElseThrow().servers().contains(each.getKey())
                            && !errantServers.contains(each.getKey()))
                    .flatMap(each -> each.getValue().sources().stream()
                            .filter(source -> source.isApplying() && !source.isReceiving())
                            .map(source -> each.getKey() + " is not connected to " + source.host() + " yet"
                                    + (source.error().isEmpty() ? "" : ": " + source.error())))
                    .findFirst()
                    .orElse("");
        }

        /** Suspends automatic failover if the master has lost its semi-sync fence, because a failover could then lose commits. */
        private void checkFence(RegisteredCluster cluster, @Nullable ProbeResult master) {
            if (master == null || master.ageMillis() > IDLE_INTERVAL.toMillis()) {
                return; // skip stale samples, so that none is counted twice
            }
            boolean isUnfenced = master.writable()
                    && master.server().fencingAcks()
                            < cluster.policy().semiSync().requiredAcks();
            unfenced = isUnfenced ? unfenced + 1 : 0;
            if (unfenced > 2) {
                LOG.warn(
                        "Automatic failover of {} suspended: commits on {} no longer wait for enough semi-sync ACKs",
                        alias,
                        cluster.master().address());
                writes.suspendFailover(alias);
                unfenced = 0;
            }
        }

        /** Returns early if the reparent changes. */
        private void pauseDuring(Reparent reparent, Duration time) {
            long end = clock.millis() + time.toMillis();
            while (clock.millis() < end
                    && state.get()
                            .clusters()
                            .get(alias)
                            .filter(cluster -> reparent.equals(cluster.reparentOrNull()))
                            .isPresent()) {
                pause(TICK);
            }
        }

        /**
         * Whether the candidate applies the master's transactions. An undetected dead connection or a backup lock would prolong the outage.
         */
        private boolean isApplying(Reparent reparent, Map<HostPort, ProbeResult> view) {
            try {
                written = written == null ? servers.get(reparent.from()).writeNoOp() : written;
            } catch (ServerError | IOException e) {
                waits.add(reparent.from() + ": " + e.getMessage());
                return false;
            }
            boolean isApplying = Objects.requireNonNull(view.get(reparent.to()))
                    .server()
                    .executed()
                    .contains(written);
            if (!isApplying) {
                waits.add(reparent.to() + " has not applied the newest transactions");
            }
            return isApplying;
        }

        private String advice() {
            return "; to fail over manually, run heliograph failover " + alias;
        }

        private void changeWhile(@Nullable Reparent reparent, MySqlAdmin server) {
            server.changeWhile(() -> log.status().isLeader() && Objects.equals(reparent, currentReparent()));
        }

        private @Nullable Reparent currentReparent() {
            return state.get()
                    .clusters()
                    .get(alias)
                    .filter(RegisteredCluster::isReparenting)
                    .map(RegisteredCluster::reparentOrNull)
                    .orElse(null);
        }

        /** Computed once for each failover. */
        private Preference preference(RegisteredCluster cluster, Reparent reparent) {
            if (preferenceId != reparent.id()) {
                preferenceId = reparent.id();
                preference = cluster.isDemoting() && reparent.isFailover() ? Preference.of(cluster) : Preference.NONE;
            }
            return preference;
        }

        private boolean hasTimedOut(Reparent reparent) {
            if (reparentId != reparent.id()) {
                reparentId = reparent.id();
                deadline = clock.millis() + TIMEOUT.toMillis();
                written = null;
                repointedNanos = null;
                unacknowledgedNanos = null;
                hasEvents = false;
                demotedGtids = null;
                blankedNanos = null;
            }
            return clock.millis() > deadline;
        }

        /** Whether the master has died during a switchover, which is then aborted without waiting for the timeout. */
        private boolean hasMasterDied(RegisteredCluster cluster, Reparent reparent, Map<HostPort, ProbeResult> view) {
            boolean isUnreachable =
                    cluster.isDemoting() && !reparent.isFailover() && !view.containsKey(reparent.from());
            unreachableNanos = !isUnreachable
                    ? null
                    : unreachableNanos == null ? Long.valueOf(System.nanoTime()) : unreachableNanos;
            return unreachableNanos != null && System.nanoTime() - unreachableNanos > GRACE_PERIOD.toNanos();
        }

        private void reconcile(RegisteredCluster cluster, Map<HostPort, ProbeResult> view) {
            execute(ReparentRules.reconcile(cluster, view, deadServers()), cluster.semiSync(), null, view);
        }

        /** Servers that this node has been unable to reach for {@link #ORPHAN_DELAY}. */
        private Set<HostPort> deadServers() {
            return topology.prober().report(alias).entrySet().stream()
                    .filter(each -> each.getValue().state() == ProbeResult.State.UNREACHABLE
                            && each.getValue().sinceMillis() > ORPHAN_DELAY.toMillis())
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toSet());
        }

        /**
         * Begins a failover if the master is dead.
         *
         * @return whether it began
         */
        private boolean beginFailover(RegisteredCluster cluster, Map<HostPort, ProbeResult> view) {
            Verdict verdict = decision.evaluate(cluster, view);
            if (!verdict.isDue()) {
                if (verdict.needsFailover()) {
                    explain(verdict.blocker() + advice());
                }
                return false;
            }
            Reparent reparent = decision.begin(cluster, view, reason -> explain(reason + advice()));
            return reparent != null
                    && writes.beginReparent(alias, cluster.revision().value(), reparent, "")
                            instanceof WriteOutcome.Committed;
        }

        /** Runs one statement on each server in parallel, and waits for at most {@link #ROUND_TIMEOUT}. */
        private void execute(
                List<Action.Run> statements,
                SemiSync semiSync,
                @Nullable Reparent reparent,
                Map<HostPort, ProbeResult> view) {
            statements.forEach(run -> last.put(run.server(), run));
            if (!statements.isEmpty() && confirmLeadership()) {
                CompletableFuture.allOf(statements.stream()
                                .map(run -> CompletableFuture.runAsync(
                                        () -> execute(run, semiSync, reparent, view), threads))
                                .toArray(CompletableFuture<?>[]::new))
                        .completeOnTimeout(null, ROUND_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .join();
            }
        }

        /** Whether the nodes have fenced an unreachable old master, or have run out of time to do so. */
        private boolean fenceOldMaster(Reparent reparent) {
            long elapsed = TIMEOUT.toMillis() - (deadline - clock.millis());
            String pending = oldMaster.fence(alias, reparent);
            if (pending.isEmpty()) {
                blankedNanos = blankedNanos == null ? Long.valueOf(System.nanoTime()) : blankedNanos;
                if (System.nanoTime() - blankedNanos < PROXY_DRAIN_TIME.toNanos()) {
                    waits.add("proxies are closing their connections to " + reparent.from());
                    return false;
                }
            } else if (elapsed < FENCING_TIMEOUT.toMillis()) {
                blankedNanos = null; // a node can have been late
                waits.add(pending);
                return false;
            } else {
                LOG.warn("Fencing of {} timed out, and the failover continues: {}", reparent.from(), pending);
            }
            return true;
        }

        /** A switchover first waits for a quiet period on the old master: MariaDB lets privileged users bypass read_only. */
        private boolean publish(Reparent reparent, HostPort server, Map<HostPort, ProbeResult> view) {
            if (ReparentRules.allowsDataLoss(reparent)
                    && !server.equals(reparent.from())
                    && !fenceOldMaster(reparent)) {
                return false;
            }
            ProbeResult old = view.get(reparent.from());
            if (reparent.isFailover() || server.equals(reparent.from()) || old == null) {
                String reason = blockers.getOrDefault(alias, "");
                commitMaster(
                        reparent,
                        server,
                        !reparent.isFailover()
                                ? "aborted: " + (reason.isEmpty() ? "timed out" : reason)
                                : reparent.reason() + loss(reparent, server, view));
                return true;
            }
            if (demotedGtids == null) {
                demotedGtids = old.server().executed();
                demotedNanos = System.nanoTime();
            }
            String writer = demotedGtids.contains(old.server().executed())
                    ? servers.get(reparent.from()).committingClient()
                    : "a client";
            if (!writer.isEmpty()) {
                writes.promoteMaster(
                        alias,
                        reparent.id(),
                        reparent.from(),
                        "aborted: " + writer + " writes to " + reparent.from()
                                + " although it is read-only; revoke READ_ONLY ADMIN and SUPER from this user");
            } else if (probedNanos - demotedNanos >= DEMOTION_QUIET_PERIOD.toNanos()
                    || !old.server().isMariaDb()) {
                commitMaster(reparent, server, reparent.reason());
            }
            return true;
        }

        /**
         * Publishes the new master, and logs the identity of both servers: the old one can return after weeks, or another at its address.
         */
        private void commitMaster(Reparent reparent, HostPort server, String reason) {
            List<KnownServer> known = state.get()
                    .clusters()
                    .get(alias)
                    .flatMap(RegisteredCluster::monitoring)
                    .map(Monitoring::known)
                    .orElse(List.of());
            String text = reason.substring(0, Math.min(reason.length(), Command.MAX_REASON));
            if (writes.promoteMaster(alias, reparent.id(), server, text) instanceof WriteOutcome.Committed promoted
                    && !server.equals(reparent.from())) {
                List<KnownServer> both = known.stream()
                        .filter(each -> each.server().equals(reparent.from())
                                || each.server().equals(server))
                        .toList();
                writes.setKnown(alias, promoted.revision().value(), both);
            }
        }

        /** Describes the transactions that only the dead master has, as far as this node has seen; empty if there are none. */
        private String loss(Reparent reparent, HostPort next, Map<HostPort, ProbeResult> view) {
            ProbeResult dead = topology.prober().report(alias).get(reparent.from());
            ProbeResult promoted = view.get(next);
            if (dead == null || promoted == null || next.equals(reparent.from())) {
                return "";
            }
            GtidSet lost = dead.history()
                    .written()
                    .executed()
                    .subtract(promoted.server().executed());
            return lost.isEmpty()
                    ? ""
                    : "; only " + reparent.from() + " has at least " + lost.size() + " transactions: " + lost
                            + ". Save them before that server is rebuilt";
        }

        private void execute(
                Action.Run run, SemiSync semiSync, @Nullable Reparent reparent, Map<HostPort, ProbeResult> view) {
            MySqlAdmin server = servers.get(run.server());
            boolean isSemiSync = semiSync.servers().contains(run.server());
            busy.add(run.server());
            changeWhile(reparent, server);
            try {
                switch (run.statement()) {
                    case DEMOTE -> server.demote();
                    case FENCE -> server.fence();
                    case STOP_RECEIVER -> server.stopReceiver();
                    case START_APPLIER -> server.startApplier();
                    case PROMOTE -> server.promote(semiSync.requiredAcks(), semiSync.timeoutMillis());
                    case REPOINT -> {
                        HostPort source = Objects.requireNonNull(run.source());
                        server.repoint(
                                source,
                                Objects.requireNonNull(view.get(run.server())).errant(),
                                servers.get(source),
                                isSemiSync,
                                reparent == null || !reparent.unrepointed().contains(run.server()));
                    }
                    case START_REPLICATION -> server.startReplication(isSemiSync);
                }
            } catch (ServerError | IOException e) {
                waits.add(run.server() + ": " + e.getMessage());
                if (reparent != null && run.statement() == ReparentRules.Statement.DEMOTE && e instanceof ServerError) {
                    // applications have already waited for a second: abort rather than retry
                    writes.promoteMaster(
                            alias,
                            reparent.id(),
                            reparent.from(),
                            "aborted: " + reparent.from() + " does not become read-only, because "
                                    + server.demotionBlocker());
                }
            } finally {
                busy.remove(run.server());
            }
        }
    }

    static void pause(Duration time) {
        try {
            TimeUnit.MILLISECONDS.sleep(time.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CompletionException(e);
        }
    }

    @Override
    public void close() {
        task.close();
        threads.shutdownNow();
    }
}
