package io.heliograph.failover.control.probe;

import static io.heliograph.failover.control.step.WorkQueue.TICK;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.control.probe.LocalComparison.Difference;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.Priority;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.control.step.Settings;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Faltering;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.NodeContact;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.ReplicaLag;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.SemiSyncOff;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.failover.topology.ServerNames;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Probes the servers of all monitored clusters, and keeps the last result of each: the published master at least every
 * second, replicas less often, and all servers of a cluster that has just changed five times a second. With thousands
 * of clusters the intervals grow, and the first node that notices a change tells the others.
 *
 * <p>Each cluster has a <em>turn</em> every one to three seconds, in which its due servers are probed. An unstable
 * cluster is also probed between its turns, but the more of them there are, the less often: see {@link #minInterval}.
 */
public final class ProbeScheduler implements Probes {

    private static final Duration MASTER_INTERVAL = Duration.ofSeconds(1);
    /** Ticks between two probes of a master. */
    private static final int TURNS = (int) MASTER_INTERVAL.dividedBy(TICK);

    private static final Duration URGENT_INTERVAL = Duration.ofMillis(200);
    /** A replica's silence counts only up to its last probe, so the failover waits for the next one. Every tick. */
    private static final Duration WITNESS_INTERVAL = TICK.dividedBy(2);
    /** After a change, the probe interval is the time since the change divided by this. */
    private static final int URGENCY = 40;

    private static final Duration STABLE_AFTER = MASTER_INTERVAL.multipliedBy(URGENCY);
    /**
     * Each monitored cluster adds this much to the probe interval of stable masters, and each unstable one to the
     * {@link #minInterval}.
     */
    private static final Duration INTERVAL_PER_CLUSTER = Duration.ofMillis(10);

    /** As many rounds as a {@link WorkQueue} of the smallest capacity has room for. */
    private static final int FEW_CLUSTERS = 4;

    private static final Duration MAX_MASTER_INTERVAL = Duration.ofSeconds(3);
    /** Must stay below {@link ClusterView#FRESH}. */
    private static final Duration MAX_REPLICA_INTERVAL = Duration.ofSeconds(8);
    /** The probe interval of a cluster that awaits a decision. Its results then stay fresh until they are used. */
    private static final Duration DECISION_INTERVAL = ClusterView.FRESH.dividedBy(2);
    /** Connections are renewed, because an open one keeps working when the server refuses new ones. */
    private static final Duration CONNECTION_AGE = Duration.ofMinutes(1);

    private static final Duration URGENT_CONNECTION_AGE = Duration.ofSeconds(2);
    /** An urgent probe renews its connection at most once in this many times the {@link #minInterval}. */
    private static final int INTERVALS_PER_LOGIN = 6;

    /** For this long after a change, the node's reports mention it. */
    private static final Duration NEWS_PERIOD = Duration.ofSeconds(4);

    /** A watched master's probe is overdue this long after twice the duration of the last one. */
    private static final Duration OVERDUE_MARGIN = Duration.ofMillis(10);

    /** A {@link Query.ProbeNow} waits this long for the servers that it does not name. */
    private static final Duration REQUEST_GRACE = Duration.ofMillis(100);

    /** For this long after a change, a new master is likely to appear. */
    private static final Duration PROMOTION_PERIOD = Duration.ofSeconds(10);

    public interface Listener {
        /** Called for each cluster of the server, after {@link #report} includes the result. */
        void onProbe(String alias, HostPort server, Sample<Outcome<ServerStatus>> result);
    }

    /**
     * The result of one probe.
     *
     * @param at the start of a successful probe, or the end of a failed one
     * @param since since when the server has responded like this
     */
    private record Result(Outcome<ServerStatus> outcome, Moment at, Moment since) {}

    /** A server, which can belong to several clusters. */
    private static final class Target {
        private final HostPort address;
        private final Set<Cluster> clusters = new LinkedHashSet<>();
        private final ReplicaLag lag = new ReplicaLag();
        private final Faltering faltering = new Faltering();
        private @Nullable Result last;

        /** Last identity seen at this address; kept when a probe fails. */
        private ServerStatus identity = ServerStatus.UNKNOWN;
        /** Null before the first probe, and when the next one is due at once. */
        private @Nullable Moment probedAt;

        /** The {@link Result#at} of the last result other than {@code NOT_SENT}; null for none. */
        private @Nullable Moment concludedAt;

        /** The duration of its last successful probe. */
        private Duration latency = TICK;

        /** Whether the probe in flight has been found slow. */
        private boolean isSlow;

        /** The commits that wait for its disk; null unless it {@link Probes#isStalled}. */
        private ServerStatus.@Nullable BlockedWrites stall;

        /** When it has closed the connection; null if it has responded since. */
        private @Nullable Moment closedAt;

        Target(HostPort address) {
            this.address = address;
        }

        boolean hasBlockedCommits() {
            return !isUnreachable()
                    && (identity.blockedWrites() != null
                            || (identity.waitingCommits() > 0 && identity.lacksSemiSyncClients()));
        }

        boolean isUnreachable() {
            return last != null && last.outcome().isDown();
        }
    }

    /** A {@link Query.ProbeNow} that waits for its probes. */
    private record Request(Query.ProbeNow query, Cluster cluster, Moment at) {}

    /** What this node knows of a cluster. */
    private final class Cluster {
        private final ServerHistory.Tracker histories = new ServerHistory.Tracker();

        private final News news = new News();
        private final LocalComparison comparison =
                new LocalComparison(context, ProbeScheduler.this, Duration.ofNanos(replicaIntervalNanos));
        private RegisteredCluster registered;
        /** The allowlist: no other server is probed. */
        private List<Target> servers = List.of();

        private Map<HostPort, ServerStatus> known = Map.of();
        /** When this node first saw its revision. */
        private Moment publishedAt = context.moment();

        /** The last publication, or the last change of a server that followed from it. */
        private Moment lastExpectedChangeAt = publishedAt;
        /**
         * When a probe result last changed. A new cluster starts as stable, so that thousands of new ones do not starve
         * each other.
         */
        private Moment changedAt = publishedAt.plus(Duration.ofDays(-1));
        /** The same, or later if other nodes have reported a change. */
        private Moment expeditedAt = changedAt;

        /**
         * The last result of each server under its canonical names; valid until the next result, while
         * {@link #cachedVersion} is the {@link #version}.
         */
        private final Map<Target, ProbeResult> observed = new HashMap<>();

        private long cachedVersion;
        private Moment prioritizedAt = changedAt;

        private @Nullable Difference difference;
        private Moment comparedAt = publishedAt;
        /** Whether the next tick must consider its servers, even out of turn. */
        private boolean isOverdue;
        /** Whether it has had a turn since its last {@link #difference}. A throttled cluster is compared only then. */
        private boolean mayCompare;

        /** The tick of its next turn; 0 before the first tick. */
        private long nextTurn;

        Cluster(RegisteredCluster registered) {
            this.registered = registered;
        }

        /** Whether something has changed that the last publication does not explain. */
        boolean isUnpublished() {
            return expeditedAt.isAfter(lastExpectedChangeAt);
        }

        /**
         * Whether this tick is its turn. The alias spreads the turns of the clusters. The nodes follow each other at
         * equal distances on the wall clock, so that one of them notices a hung master early.
         */
        boolean advanceTurn() {
            if (nextTurn == 0) {
                long slot = registered.alias().hashCode()
                        + (long) nodes.headSet(settings.node()).size() * turns / nodes.size();
                nextTurn = ticks + Math.floorMod(slot - context.now().millis() / TICK.toMillis(), turns);
            }
            boolean isTurn = nextTurn <= ticks;
            nextTurn += isTurn ? ((ticks - nextTurn) / turns + 1) * turns : 0;
            return isTurn;
        }

        /** See {@link #prioritize}. */
        boolean isPrioritized() {
            return context.isWithin(DECISION_INTERVAL, prioritizedAt);
        }

        /** Whether another master may appear at any moment. */
        boolean awaitsPromotion() {
            return isUnpublished() && context.isWithin(PROMOTION_PERIOD, expeditedAt);
        }

        /**
         * Whether its last change still decides how often it is probed. In a large fleet, that ends as soon as the
         * cluster is healthy again.
         */
        boolean hasJustChanged() {
            boolean hasRecovered =
                    turns > TURNS && difference != null && !difference.isDifferent() && comparedAt.isAfter(expeditedAt);
            return !hasRecovered && context.isWithin(STABLE_AFTER, expeditedAt);
        }

        /** Whether no decision is near, so that the servers can wait for their turn. */
        boolean isStable() {
            return !hasJustChanged() && difference != null && !difference.isUrgent();
        }
    }

    private final Context context;
    private final Settings settings;
    private final Listener listener;
    private final Predicate<String> hasLargeTransaction;
    private final Overload overload;
    private final long replicaIntervalNanos;
    private final Map<String, Cluster> clusters = new LinkedHashMap<>();
    private final Map<HostPort, Target> targets = new HashMap<>();
    private final List<Request> requests = new ArrayList<>();
    /** See {@link Report.Reach#unreached}. */
    private final Set<HostPort> unreached = new HashSet<>();

    /** The ids of this node, and of all that have ever reported to it. */
    private final NavigableSet<String> nodes = new TreeSet<>();

    /** When each running probe was started. */
    private final Map<Target, Moment> inFlight = new LinkedHashMap<>();

    /** See {@link #watchMaster} and {@link #awaitStallTimeout}. */
    private final Map<Target, Moment> betweenTicks = new LinkedHashMap<>();

    /**
     * Counts changes of servers and clusters: any of them can change which server an address refers to, even in another
     * cluster.
     */
    private long version;

    /** Also counts those that this node has missed, so that a busy node keeps its intervals. */
    private long ticks;

    private @Nullable Moment tickedAt;
    /** Stable clusters take turns; each is next once in this many ticks. */
    private int turns = TURNS;

    /** The clusters that were not {@link Cluster#isStable} in the last tick. */
    private int unstable;
    /** Those among them that {@link Cluster#awaitsPromotion await a promotion}. */
    private int awaitingPromotion;

    /** @param hasLargeTransaction by alias, see {@link ClusterController#isLargeTransactionInTransit} */
    public ProbeScheduler(
            Context context, Settings settings, Listener listener, Predicate<String> hasLargeTransaction) {
        this.context = context;
        this.settings = settings;
        this.listener = listener;
        this.hasLargeTransaction = hasLargeTransaction;
        this.overload = new Overload(context);
        this.nodes.add(settings.node());
        this.replicaIntervalNanos = Math.min(settings.replicaInterval().toNanos(), MAX_REPLICA_INTERVAL.toNanos());
    }

    /** Call for a monitored cluster that is new or has changed. */
    public void update(RegisteredCluster next) {
        Monitoring monitoring = next.monitoring().orElseThrow();
        if (!context.kinds().contains(monitoring.kind())) {
            remove(next.alias());
            return;
        }
        Cluster cluster = clusters.computeIfAbsent(next.alias(), unused -> new Cluster(next));
        if (!next.revision().equals(cluster.registered.revision())) {
            cluster.publishedAt = context.moment();
            cluster.lastExpectedChangeAt = context.moment();
        }
        cluster.registered = next;
        cluster.difference = null;
        cluster.histories.retain(monitoring.servers());
        setServers(cluster, monitoring.servers());
        cluster.known = KnownServers.knownFromLog(next);
    }

    public void remove(String alias) {
        Cluster cluster = clusters.remove(alias);
        if (cluster != null) {
            setServers(cluster, List.of());
        }
    }

    private void setServers(Cluster cluster, List<HostPort> addresses) {
        version++;
        for (Target target : cluster.servers) {
            if (!addresses.contains(target.address) && target.clusters.remove(cluster) && target.clusters.isEmpty()) {
                targets.remove(target.address);
                unreached.remove(target.address);
                context.emit(new Effect.Disconnect(target.address));
            }
        }
        cluster.servers = addresses.stream()
                .map(address -> targets.computeIfAbsent(address, Target::new))
                .toList();
        cluster.servers.forEach(target -> target.clusters.add(cluster));
        cluster.servers.stream().filter(target -> target.last == null).forEach(target -> unreached.add(target.address));
    }

    /** The server is probed at once, because a closed connection is an early sign of a crash. */
    public void onConnectionLost(HostPort server) {
        Target target = targets.get(server);
        if (target != null) {
            target.closedAt = context.moment();
            probeAtOnce(target);
        }
    }

    private void probeAtOnce(Target target) {
        probeSoon(target);
        target.clusters.forEach(cluster -> submitIfDue(cluster, target, false));
    }

    /** See {@link Event.Greeted}. */
    public void onGreeted(HostPort server) {
        Target target = targets.get(server);
        if (target != null && inFlight.containsKey(target)) {
            target.faltering.onGreeting();
        }
    }

    @Override
    public boolean isFaltering(HostPort server) {
        Target target = targets.get(server);
        return target != null && target.faltering.holds(context.moment());
    }

    @Override
    public boolean hasClosedConnection(HostPort server) {
        Target target = targets.get(server);
        return target != null && target.closedAt != null;
    }

    @Override
    public boolean isStalled(HostPort server) {
        Target target = targets.get(server);
        return target != null && target.stall != null;
    }

    @Override
    public boolean hasBlockedCommits(HostPort server) {
        Target target = targets.get(server);
        return target != null && target.hasBlockedCommits();
    }

    /** The id of this node. */
    public String node() {
        return settings.node();
    }

    /** Submits the probes that are due. */
    public void tick() {
        overload.tick(() -> clusters.values().stream().anyMatch(this::hasLateProbe));
        inFlight.forEach(this::noteIfSlow);
        Moment last = Objects.requireNonNullElse(tickedAt, context.moment());
        long passed = Math.max(1, context.moment().since(last).toNanos() / TICK.toNanos());
        tickedAt = tickedAt == null ? last : last.plus(TICK.multipliedBy(passed));
        ticks += passed;
        long stable = Math.min(clusters.size() * INTERVAL_PER_CLUSTER.toMillis(), MAX_MASTER_INTERVAL.toMillis());
        turns = Math.max(TURNS, (int) (stable / TICK.toMillis()));

        NodeContact contact = context.contact();
        if (contact != null && nodes.addAll(contact.nodes())) {
            clusters.values().forEach(cluster -> cluster.nextTurn = 0);
        }
        if (clusters.size() <= settings.maxWatchedClusters() && isOnWatch()) {
            clusters.values().forEach(this::watchMaster);
        }
        int unstableNow = 0;
        int awaitingNow = 0;
        for (Cluster cluster : clusters.values()) {
            boolean isStable = cluster.isStable();
            unstableNow += isStable ? 0 : 1;
            awaitingNow += !isStable && cluster.awaitsPromotion() ? 1 : 0;
            boolean hasTurn = cluster.advanceTurn();
            cluster.mayCompare |= hasTurn;
            if (hasTurn || cluster.isOverdue || (!isStable && !isThrottled(cluster))) {
                cluster.isOverdue = false;
                cluster.servers.forEach(target -> submitIfDue(cluster, target, hasTurn));
            }
        }
        unstable = unstableNow;
        awaitingPromotion = awaitingNow;
        requests.removeIf(this::advance);
    }

    /** The nodes take turns by the wall clock, and none is on watch more often than in every third tick. */
    private boolean isOnWatch() {
        long tick = context.now().millis() / TICK.toMillis();
        return tick % Math.max(3, nodes.size())
                == nodes.headSet(settings.node()).size();
    }

    /**
     * A master's silence counts only from the first probe that it does not answer, and a MariaDB replica's from its own
     * next probe. So the replicas are probed as soon as the answer is overdue.
     */
    private void watchMaster(Cluster cluster) {
        RegisteredCluster registered = cluster.registered;
        Target master = targets.get(registered.master().address());
        if (registered.policy().isAutomatic()
                && !registered.isChangingMaster()
                && master != null
                && !master.isUnreachable()
                && !inFlight.containsKey(master)) {
            probeSoon(master);
            Moment overdue =
                    context.moment().plus(master.latency.multipliedBy(2).plus(OVERDUE_MARGIN));
            cluster.servers.stream()
                    .filter(each -> !each.equals(master))
                    .forEach(each -> betweenTicks.put(each, overdue));
        }
    }

    /**
     * The shortest interval that this node can afford between two probes of an unstable cluster, in nanoseconds. It
     * grows with the number of such clusters. Those that await a promotion have a budget of their own, so that a
     * thousand old outages do not delay the end of a new one.
     */
    private long minInterval(Cluster cluster) {
        return (cluster.awaitsPromotion() ? awaitingPromotion : unstable) * INTERVAL_PER_CLUSTER.toNanos();
    }

    /** Whether so many clusters are unstable that this one is probed only in its turns, like a stable one. */
    private boolean isThrottled(Cluster cluster) {
        return minInterval(cluster) >= turns * TICK.toNanos();
    }

    @Override
    public boolean areFewUnstable() {
        return unstable <= FEW_CLUSTERS;
    }

    @Override
    public Optional<News.Version> news(RegisteredCluster current) {
        Cluster cluster = clusters.get(current.alias());
        return cluster == null
                ? Optional.empty()
                : Optional.of(cluster.news.observe(context.state(), current, report(current.alias()), context.now()));
    }

    /** Keeps the probes of a cluster fresh for a few seconds, before those of other clusters. */
    public void prioritize(String alias) {
        Cluster cluster = clusters.get(alias);
        if (cluster != null) {
            cluster.prioritizedAt = context.moment();
            cluster.isOverdue = true;
        }
    }

    /** Whether this node's last probe of a cluster's master got no sign of life. */
    public boolean isMasterDown(RegisteredCluster cluster) {
        return isUnreachable(cluster.master().address());
    }

    /** The leader needs new probes of a cluster to end its outage. They do not wait for the {@link #minInterval}. */
    public void probeForDecision(String alias) {
        Cluster cluster = clusters.get(alias);
        if (cluster != null && minInterval(cluster) > URGENT_INTERVAL.toNanos()) {
            probeSoon(alias);
        }
    }

    @Override
    public boolean refreshProbeOfMaster(String alias, Moment after) {
        Cluster cluster = clusters.get(alias);
        Target master =
                cluster == null ? null : targets.get(cluster.registered.master().address());
        if (cluster == null
                || master == null
                || (minInterval(cluster) <= MASTER_INTERVAL.toNanos()
                        && !context.wasDelayedWithin(MAX_MASTER_INTERVAL))) {
            return true; // it is probed all the time
        }
        boolean isRecent = master.concludedAt != null && master.concludedAt.isAfter(after);
        if (!isRecent && !inFlight.containsKey(master)) {
            prioritize(alias);
            probeSoon(master);
        }
        return isRecent;
    }

    @Override
    public @Nullable Moment pendingSince(HostPort server) {
        return inFlight.get(targets.get(server));
    }

    @Override
    public Duration masterInterval(String alias) {
        Cluster cluster = clusters.get(alias);
        return cluster == null || cluster.isStable() || minInterval(cluster) > MASTER_INTERVAL.toNanos()
                ? TICK.multipliedBy(turns)
                : MASTER_INTERVAL;
    }

    /**
     * A lower estimate of the time between two probes of a cluster by any of the nodes, which take turns. With few
     * clusters, it is shorter than any pause between two monitoring rounds.
     */
    public Duration resultInterval(String alias) {
        Cluster cluster = clusters.get(alias);
        if (cluster == null) {
            return Duration.ZERO;
        }
        long turn = turns * TICK.toNanos();
        long interval =
                cluster.hasJustChanged() ? minInterval(cluster) : clusters.size() * INTERVAL_PER_CLUSTER.toNanos();
        return Duration.ofNanos(Math.min(turn, interval) / Math.max(1, context.voters()));
    }

    private boolean hasLateProbe(Cluster cluster) {
        Duration gap = !cluster.isStable() && isThrottled(cluster) ? ClusterView.FRESH : Overload.MAX_PROBE_GAP;
        for (Target target : cluster.servers) {
            boolean isLate = target.address.equals(cluster.registered.master().address())
                    ? hasNoResultWithin(gap, target.concludedAt, cluster)
                    : hasNoResultWithin(
                            Overload.MAX_REPLICA_PROBE_GAP, target.last == null ? null : target.last.at(), cluster);
            if (isLate) {
                return true;
            }
        }
        return false;
    }

    private boolean hasNoResultWithin(Duration gap, @Nullable Moment lastResult, Cluster cluster) {
        return !context.isWithin(gap, cluster.publishedAt)
                && (lastResult == null || !context.isWithin(gap, lastResult));
    }

    /**
     * A master that is slow to respond may hang. Its replicas are probed at once, because their silence counts only
     * from a probe.
     */
    private void noteIfSlow(Target target, Moment sent) {
        // the probe was sent just after a tick, and must not miss the next one by that much
        if (target.isSlow
                || context.isWithin(context.work().slowProbeThreshold().minus(TICK.dividedBy(4)), sent)) {
            return;
        }
        target.isSlow = true;
        if (!target.isUnreachable()) {
            probeReplicasSoon(target);
        }
    }

    /** Does nothing unless this is the master of a cluster with automatic failover. */
    private void probeReplicasSoon(Target master) {
        for (Cluster cluster : master.clusters) {
            if (cluster.registered.policy().isAutomatic()
                    && cluster.registered.master().address().equals(master.address)) {
                cluster.servers.stream()
                        .filter(replica -> !replica.equals(master) && !inFlight.containsKey(replica))
                        .forEach(this::probeSoon);
            }
        }
    }

    /** Whether commits wait for connected replicas. Only their probes show whether a large transaction is the cause. */
    private static boolean awaitsTransfer(ServerStatus before, ServerStatus now) {
        return now.waitingCommits() > 0
                && !now.lacksSemiSyncClients()
                && now.position().equals(before.position());
    }

    public boolean isOverloaded() {
        return overload.isOverloaded();
    }

    @Override
    public boolean probeSoon(String alias) {
        Cluster cluster = clusters.get(alias);
        if (cluster != null) {
            prioritize(alias);
            cluster.servers.forEach(this::probeSoon);
        }
        return cluster != null;
    }

    private void probeSoon(Target target) {
        target.probedAt = null;
        target.clusters.forEach(cluster -> cluster.isOverdue = true);
    }

    private void submitIfDue(Cluster cluster, Target target, boolean hasTurn) {
        boolean isMaster = target.address.equals(cluster.registered.master().address());
        // a replaced master may accept writes as soon as it returns, but only the leader can fence it
        boolean mayBeWritable = isMaster
                || (context.isLeader()
                        && cluster.registered.roles().of(target.address).isUnfenced());
        long turn = TICK.toNanos() * turns;
        // with thousands of clusters, the replicas' interval grows like the masters'
        long stableInterval =
                mayBeWritable ? turn : Math.min(MAX_REPLICA_INTERVAL.toNanos(), replicaIntervalNanos * turns / TURNS);
        long urgency = context.moment().since(cluster.expeditedAt).toNanos() / URGENCY;
        long normal;
        long interval;
        boolean isUrgent = false;
        if (cluster.isStable() || isThrottled(cluster)) {
            normal = cluster.isStable() ? stableInterval : needsEveryTurn(cluster, target) ? turn : 2 * turn;
            // in every turn, or in the one that comes closest to the interval
            interval = hasTurn && normal <= turn ? 1 : normal - turn / 2 + 1;
        } else {
            normal = mayBeWritable ? MASTER_INTERVAL.toNanos() : replicaIntervalNanos;
            Duration shortest = isMaster || !mayFailOver(cluster.registered) ? URGENT_INTERVAL : WITNESS_INTERVAL;
            // the leader reads the servers itself until the new master is writable, and further probes delay that
            boolean needsNews =
                    cluster.hasJustChanged() && (context.isLeader() || !cluster.registered.isChangingMaster());
            interval = needsNews ? Math.min(normal, Math.max(shortest.toNanos(), urgency)) : normal;
            isUrgent = interval < normal && !cluster.registered.isChangingMaster();
            interval = Math.max(interval, Math.min(stableInterval, minInterval(cluster)));
        }
        interval = cluster.isPrioritized() ? Math.min(interval, DECISION_INTERVAL.toNanos()) : interval;
        Moment before = target.probedAt;
        long since = before == null ? interval : context.moment().since(before).toNanos();
        if (since < interval || inFlight.containsKey(target)) {
            cluster.isOverdue |= before == null;
            return;
        }
        // thousands of logins would only delay the probes
        long login = Math.max(URGENT_CONNECTION_AGE.toNanos(), INTERVALS_PER_LOGIN * minInterval(cluster));
        long stable = isMaster ? CONNECTION_AGE.toNanos() : CONNECTION_AGE.toNanos() * turns / TURNS;
        Duration maxConnectionAge = Duration.ofNanos(isUrgent ? Math.min(login, stable) : stable);
        context.work()
                .submit(
                        target,
                        priority(cluster, target, mayBeWritable),
                        "",
                        () -> start(cluster, target, maxConnectionAge));
    }

    private boolean mayFailOver(RegisteredCluster cluster) {
        return cluster.policy().isAutomatic() && !cluster.isDemoting() && isMasterDown(cluster);
    }

    private Priority priority(Cluster cluster, Target target, boolean mayBeWritable) {
        if (cluster.isPrioritized() || target.hasBlockedCommits()) {
            return Priority.DUE;
        }
        if (context.waitingFailovers() > 0 && canWaitForFailovers(cluster, target)) {
            return Priority.ROUTINE;
        }
        // another tool can promote any replica
        boolean mayBePromoted =
                cluster.awaitsPromotion() && !cluster.registered.policy().isAutomatic();
        return mayBeWritable || mayBePromoted || target.last == null ? Priority.MASTER_PROBE : Priority.REPLICA_PROBE;
    }

    /**
     * Whether a server of a cluster that {@link #isThrottled} is probed in each turn, rather than in every second one.
     * One node is enough to notice a change, and only the leader can act on it.
     */
    private boolean needsEveryTurn(Cluster cluster, Target target) {
        if (!context.isLeader()) {
            return false;
        } else if (target.address.equals(cluster.registered.master().address())) {
            return !target.isUnreachable();
        }
        return cluster.registered.roles().of(target.address).isUnfenced()
                || (cluster.awaitsPromotion() && !context.failovers().isWaiting(cluster.registered.alias()));
    }

    /** True for a dead replica, and for a cluster whose results would expire before the turn of its failover. */
    private boolean canWaitForFailovers(Cluster cluster, Target target) {
        RegisteredCluster registered = cluster.registered;
        boolean needsFence =
                context.isLeader() && registered.roles().of(target.address).isUnfenced();
        return registered.policy().isAutomatic()
                && !registered.isDemoting()
                && !cluster.awaitsPromotion()
                && !needsFence
                && (target.isUnreachable() || isMasterDown(registered));
    }

    private void start(Cluster cluster, Target target, Duration maxConnectionAge) {
        if (!target.clusters.contains(cluster)) {
            return; // it was removed while the probe waited
        }
        inFlight.put(target, context.moment());
        target.probedAt = context.moment();
        Monitoring.Kind kind = cluster.registered.monitoring().orElseThrow().kind();
        long id = context.call(
                new Call.Probe(kind, target.address, maxConnectionAge), sample -> onResult(target, sample));
        if (target.last != null && target.last.outcome().state() == Outcome.State.UNREACHABLE) {
            context.work().release(id);
        }
    }

    /** Records what only this node's raw result shows, and returns the result that the rules are to see. */
    private Sample<Outcome<ServerStatus>> noteResponse(Target target, Sample<Outcome<ServerStatus>> probe) {
        target.faltering.onResult(probe.value().state(), probe.received());
        ServerStatus status = probe.value().value();
        if (status == null) {
            target.stall = probe.value().state() == Outcome.State.REFUSED ? null : target.stall;
            if (!target.clusters.isEmpty()) {
                unreached.add(target.address);
            }
            return probe;
        }
        unreached.remove(target.address);
        target.closedAt = target.closedAt != null && target.closedAt.isAfter(probe.sent()) ? target.closedAt : null;
        boolean isStalled = status.hasStalledDisk()
                && status.fencingAcks() > 0
                && target.clusters.stream()
                        .allMatch(cluster -> cluster.registered.policy().isLossless());
        target.stall = isStalled ? status.blockedWrites() : null;
        return isStalled ? probe.with(Outcome.failed(Outcome.State.UNREACHABLE, ServerClauses.DISK_STALLED)) : probe;
    }

    private void onResult(Target target, Sample<Outcome<ServerStatus>> response) {
        inFlight.remove(target);
        target.isSlow = false;
        Sample<Outcome<ServerStatus>> sample = noteResponse(target, response);
        Outcome<ServerStatus> outcome = sample.value()
                .result()
                .map(reported -> Outcome.ok(corrected(target, sample.with(reported))))
                .orElse(sample.value());
        ServerStatus status = outcome.value();
        if (status != null) {
            if (awaitsTransfer(target.identity, status)) {
                probeReplicasSoon(target);
            }
            target.identity = status;
            target.latency = context.moment().since(sample.sent());
            target.clusters.stream()
                    .filter(cluster -> cluster.registered.master().address().equals(target.address))
                    .forEach(cluster -> cluster.servers.forEach(betweenTicks::remove));
        }
        if (status != null || outcome.state() == Outcome.State.REFUSED) {
            context.work().onProbeLatency(context.moment().since(sample.sent()));
        }
        Moment at = status == null ? sample.received() : sample.sent();
        Result before = target.last;
        boolean isChanged = before == null ? !isAsPublished(target, status) : !isAlike(outcome, before.outcome());
        Result result = new Result(outcome, at, before == null || isChanged ? at : before.since());
        target.last = result;
        target.concludedAt = outcome.state() == Outcome.State.NOT_SENT ? target.concludedAt : at;
        version += before == null || isChanged ? 1 : 0;
        target.clusters.forEach(cluster -> cluster.observed.clear());
        for (Cluster cluster : List.copyOf(target.clusters)) {
            if (isChanged || cluster.histories.of(target.address, at).bypassesReadOnly()) {
                if (isChanged && !cluster.isUnpublished() && followsFromReparent(cluster, target, before, status)) {
                    cluster.lastExpectedChangeAt = context.moment();
                }
                cluster.changedAt = context.moment();
                cluster.expeditedAt = context.moment();
            }
            String alias = cluster.registered.alias();
            context.runFor(alias, () -> {
                cluster.histories.add(
                        target.address, probeResult(cluster, target, result), cluster.known, at, sample.received());
                awaitStallTimeout(cluster, target, at);
                listener.onProbe(alias, target.address, sample);
            });
        }
        requests.removeIf(request -> target.clusters.contains(request.cluster()) && advance(request));
    }

    /** A replica's silence counts only up to its last probe, so the deciding one does not wait for a tick. */
    private void awaitStallTimeout(Cluster cluster, Target target, Moment probed) {
        if (mayFailOver(cluster.registered) && areFewUnstable()) {
            long timeout = cluster.registered.policy().timing().effectiveStallTimeoutMillis();
            long left = timeout - cluster.histories.of(target.address, probed).silenceMillis();
            if (left > 0 && left < TICK.toMillis()) {
                betweenTicks.put(target, probed.plus(Duration.ofMillis(left)));
            }
        }
    }

    /** Submits the probes that are due between two ticks, and returns when the next one is; null for none. */
    public @Nullable Moment probeBetweenTicks() {
        betweenTicks.entrySet().removeIf(each -> {
            boolean isDue = context.hasCome(each.getValue());
            if (isDue) {
                probeAtOnce(each.getKey());
            }
            return isDue;
        });
        return betweenTicks.isEmpty() ? null : Collections.min(betweenTicks.values());
    }

    /**
     * Corrects what a server cannot know by itself: its lag, why its commits wait, and whether its source has stalled.
     */
    private ServerStatus corrected(Target target, Sample<ServerStatus> probe) {
        Cluster cluster = target.clusters.stream().findFirst().orElse(null);
        Target master =
                cluster == null ? null : targets.get(cluster.registered.master().address());
        if (cluster == null || master == null || master.last == null) {
            return probe.value();
        }
        ServerStatus status = target.lag.observe(
                probe, master.last.outcome().result().orElse(ServerStatus.UNKNOWN), master.last.at());
        if (master.stall != null && !status.sources().isEmpty()) {
            return status.withStalledSource();
        }

        ServerStatus.BlockedWrites blocked = status.blockedWrites();
        boolean awaitsAck = blocked != null && blocked.cause() == ServerStatus.BlockedWrites.Cause.SEMI_SYNC_ACK;
        return awaitsAck && hasLargeTransaction.test(cluster.registered.alias()) ? status.with(null) : status;
    }

    /**
     * Whether a server has changed because the leader is promoting or repointing it. That announces no further
     * promotion.
     */
    private static boolean followsFromReparent(
            Cluster cluster, Target target, @Nullable Result before, @Nullable ServerStatus status) {
        RegisteredCluster registered = cluster.registered;
        if (before == null || status == null || registered.reparentOrNull() == null || registered.isDemoting()) {
            return false;
        }
        return (registered.isReparenting() || cluster.publishedAt.isAfter(before.at()))
                && before.outcome().result().filter(status::isSameRun).isPresent()
                && status.blockedWrites() == null
                && (isAsPublished(target, status) || (registered.isChangingMaster() && !status.isWritable()));
    }

    private static boolean isAsPublished(Target target, @Nullable ServerStatus status) {
        boolean isMaster = target.clusters.stream()
                .anyMatch(cluster -> cluster.registered.master().address().equals(target.address));
        return status != null && status.isWritable() == isMaster;
    }

    private static boolean isAlike(Outcome<ServerStatus> one, Outcome<ServerStatus> other) {
        ServerStatus status = one.value();
        return (one.state() == other.state() || (one.isDown() && other.isDown()))
                && (status == null || status.hasRoleOf(other.result().orElseThrow()));
    }

    private ProbeResult probeResult(Cluster cluster, Target target, Result result) {
        ServerStatus status = result.outcome().value();
        if (cluster.cachedVersion != version) {
            cluster.cachedVersion = version;
            cluster.observed.clear();
        }
        ProbeResult probe = cluster.observed.computeIfAbsent(
                target,
                unused -> status == null
                        ? failed(target, result)
                        : names(cluster.registered, Map.of()).observe(target.address, status));
        Moment now = context.moment();
        return probe.withAge(now.millisSince(result.at()), now.millisSince(result.since()));
    }

    /** A stalled server still answers a direct read as writable, so its result keeps the reason to replace it. */
    private static ProbeResult failed(Target target, Result result) {
        return ProbeResult.failed(result.outcome()).withStatus(ServerStatus.UNKNOWN.with(target.stall));
    }

    @Override
    public Map<HostPort, ProbeResult> report(String alias) {
        Map<HostPort, ProbeResult> report = new LinkedHashMap<>();
        Cluster cluster = clusters.get(alias);
        if (cluster == null) {
            return report;
        }
        for (Target target : cluster.servers) {
            if (target.last != null) {
                ServerHistory history = cluster.histories.of(target.address, context.moment());
                report.put(
                        target.address,
                        probeResult(cluster, target, target.last).withHistory(history));
            }
        }
        return report;
    }

    /** See {@link Query.Lags}. */
    public Map<String, Map<HostPort, Integer>> lags(Collection<String> aliases) {
        Map<String, Map<HostPort, Integer>> all = new HashMap<>();
        aliases.stream().map(clusters::get).filter(Objects::nonNull).forEach(cluster -> {
            Map<HostPort, Integer> lags = new HashMap<>();
            for (Target target : cluster.servers) {
                Result last = target.last;
                ServerStatus status = last != null && context.isWithin(ClusterView.FRESH, last.at())
                        ? last.outcome().value()
                        : null;
                lags.put(target.address, status == null ? -1 : status.lagSeconds());
            }
            lags.remove(cluster.registered.master().address());
            all.put(cluster.registered.alias(), lags);
        });
        return all;
    }

    /**
     * The names of a cluster's servers, preferring the given statuses to those of the last probes. Valid during this
     * step.
     */
    @Override
    public ServerNames names(RegisteredCluster cluster, Map<HostPort, ServerStatus> statuses) {
        return new ServerNames(
                cluster,
                address -> statuses.getOrDefault(address, identityAt(address)),
                this::isUnreachable,
                settings.isSameHost());
    }

    /** As {@link #names}, but a copy that any thread may use at any time. */
    public ServerNames copyOfNames(RegisteredCluster cluster, Map<HostPort, ServerStatus> statuses) {
        Map<HostPort, ServerStatus> identities = new HashMap<>(statuses);
        Stream.concat(
                        cluster.servers().stream(),
                        statuses.values().stream()
                                .flatMap(status -> status.sources().stream())
                                .map(ServerNames::addressOf))
                .forEach(address -> identities.putIfAbsent(address, identityAt(address)));
        Set<HostPort> unreachable =
                identities.keySet().stream().filter(this::isUnreachable).collect(Collectors.toSet());
        return new ServerNames(
                cluster,
                address -> identities.getOrDefault(address, ServerStatus.UNKNOWN),
                unreachable::contains,
                settings.isSameHost());
    }

    private ServerStatus identityAt(HostPort address) {
        Target target = targets.get(address);
        return target == null ? ServerStatus.UNKNOWN : target.identity;
    }

    private boolean isUnreachable(HostPort address) {
        Target target = targets.get(address);
        return target != null && target.isUnreachable();
    }

    /** The monitored server that an address refers to; the address itself if there is none. */
    public HostPort canonical(String alias, HostPort address) {
        Cluster cluster = clusters.get(alias);
        return cluster == null ? address : names(cluster.registered, Map.of()).canonical(address);
    }

    /** Probes the servers of this cluster more often for a while, because something has changed. */
    public void expedite(String alias) {
        Cluster cluster = clusters.get(alias);
        if (cluster != null) {
            cluster.expeditedAt = context.moment();
        }
    }

    /** See {@link Query.ProbeNow}. */
    public boolean probeNow(Query.ProbeNow query) {
        Cluster cluster = clusters.get(query.alias());
        if (cluster == null || !cluster.registered.servers().contains(query.server())) {
            return false;
        }
        Request request = new Request(query, cluster, context.moment());
        if (!advance(request)) {
            requests.add(request);
        }
        return true;
    }

    /** Starts the probes that a request lacks, or else answers it and returns true. */
    private boolean advance(Request request) {
        boolean isComplete = true;
        for (Target target : request.cluster().servers) {
            if (target.last != null && !request.at().isAfter(target.last.at())) {
                continue;
            }
            boolean isNamed = target.address.equals(request.query().server());
            boolean isInFlight = inFlight.containsKey(target);
            if (!isInFlight) {
                Duration age = isNamed ? URGENT_CONNECTION_AGE : CONNECTION_AGE;
                context.work().submit(target, Priority.RUNNING, "", () -> start(request.cluster(), target, age));
            }
            // a server that is still silent would delay each request by the timeout of a probe
            boolean isSilent = isInFlight && target.isSlow && target.isUnreachable();
            isComplete &= isSilent || (!isNamed && !context.isWithin(REQUEST_GRACE, request.at()));
        }
        if (isComplete) {
            request.query().whenProbed().accept(report(request.query().alias()));
        }
        return isComplete;
    }

    /** This node's report, with the probe results of the requested clusters. */
    public Report report(
            Set<String> requested, Map<String, MasterEvidence> deadMasters, Map<String, SemiSyncOff> semiSyncOff) {
        Set<String> differences = new HashSet<>();
        Set<String> changed = new HashSet<>();

        Map<String, Map<HostPort, ProbeResult>> results = new HashMap<>();
        clusters.forEach((alias, cluster) -> {
            if (cluster.isUnpublished() && context.isWithin(NEWS_PERIOD, cluster.changedAt)) {
                changed.add(alias);
            }
            if (isDifferent(alias, cluster)) {
                differences.add(alias);
            }

            if (requested.contains(alias)) {
                context.runFor(alias, () -> results.put(alias, report(alias)));
            }
        });
        return new Report(
                context.kinds(),
                differences,
                changed,
                Map.of(),
                results,
                deadMasters,
                settings.hooks(),
                settings.node(),
                settings.dataCentre(),
                overload.isOverloaded(),
                semiSyncOff,
                new Report.Reach(
                        Set.copyOf(unreached),
                        Optional.ofNullable(context.contact())
                                .map(NodeContact::nodes)
                                .orElse(Set.of())));
    }

    private boolean isDifferent(String alias, Cluster cluster) {
        if (cluster.isUnpublished() && context.isWithin(NEWS_PERIOD, cluster.expeditedAt)) {
            return true; // a needless round does no harm
        }

        boolean isOutdated = cluster.difference == null || !cluster.comparedAt.isAfter(cluster.changedAt);
        if (isOutdated && isThrottled(cluster) && (!cluster.mayCompare || cluster.hasJustChanged())) {
            return true; // the rounds limit their own work
        }
        long interval = Math.min(MAX_REPLICA_INTERVAL.toNanos(), TICK.toNanos() * turns * turns / TURNS);
        if (isOutdated || context.moment().nanos() - cluster.comparedAt.nanos() >= interval) {
            cluster.mayCompare = false;
            cluster.comparedAt = context.moment();
            // stays if the comparison throws
            cluster.difference = new Difference(true, true);
            context.runFor(alias, () -> cluster.difference = cluster.comparison.of(cluster.registered, cluster.known));
        }
        return Objects.requireNonNull(cluster.difference).isDifferent();
    }
}
