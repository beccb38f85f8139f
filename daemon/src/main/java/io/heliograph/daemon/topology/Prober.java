package io.heliograph.daemon.topology;

import io.heliograph.command.Monitoring;
import io.heliograph.daemon.masters.PeriodicTask;
import io.heliograph.daemon.topology.MasterDecision.Verdict;
import io.heliograph.daemon.topology.ProbeResult.State;
import io.heliograph.db.RoleProbe;
import io.heliograph.db.ServerError;
import io.heliograph.db.ServerStatus;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the servers of all monitored clusters, and keeps the last result of each: the published master every second,
 * replicas less often, and all servers of a cluster that has just changed five times a second. With thousands of
 * clusters the intervals grow, and the first node that notices a change tells the others.
 *
 * <p>Threads: one periodic task schedules the probes, and results arrive on the threads of each {@link RoleProbe}. Any
 * thread may call the other methods.
 */
public final class Prober implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Prober.class);
    private static final Duration TICK = Duration.ofMillis(100);
    private static final Duration MASTER_INTERVAL = Duration.ofSeconds(1);
    /** Ticks between two probes of a master. */
    private static final long TURNS = MASTER_INTERVAL.toMillis() / TICK.toMillis();

    private static final Duration URGENT_INTERVAL = Duration.ofMillis(200);
    /** After a change, the probe interval is the time since the change divided by this. */
    private static final int URGENCY = 40;
    /** Each monitored cluster adds this much to the probe interval of stable masters. */
    private static final Duration INTERVAL_PER_CLUSTER = Duration.ofMillis(10);
    /**
     * Maximum number of probes in flight. More would overload this node, until healthy servers time out and appear dead.
     */
    private static final int MAX_IN_FLIGHT = 200;
    /** A probe that takes this many times the average latency no longer counts as in flight, so that dead servers do not starve others. */
    private static final int SLOW_PROBE_FACTOR = 4;

    private static final int LATENCY_SAMPLES = 16;

    private static final Duration LONGEST_INTERVAL = Duration.ofSeconds(3);
    /** Maximum probe interval of a replica; must stay below {@link TopologyMonitor#FRESH}. */
    private static final Duration MAX_REPLICA_INTERVAL = Duration.ofSeconds(8);
    /** How long a promotion that a hook reports stays valid, and how long the hook's request waits. */
    public static final Duration HOOK_VALIDITY = Duration.ofSeconds(4);
    /** Connections are renewed, because an open one keeps working when the server refuses new ones. */
    private static final Duration CONNECTION_AGE = Duration.ofMinutes(1);

    private static final Duration URGENT_CONNECTION_AGE = Duration.ofSeconds(2);
    /** Time for each new connection while many clusters change at once. */
    private static final Duration LOGIN_COST = Duration.ofMillis(20);

    /** The same for each probe that is not urgent. */
    private static final Duration PROBE_COST = Duration.ofMillis(1);

    private static final int MAX_NOTE = 200;

    /**
     * The raw result of one probe.
     *
     * @param server null if the probe failed
     * @param nanos when the probe started
     * @param sinceNanos since when it has responded like this
     */
    private record RawResult(State state, @Nullable ServerStatus server, long nanos, long sinceNanos, String note) {

        boolean isLike(RawResult other) {
            return state == other.state && (server == null || server.hasRoleOf(Objects.requireNonNull(other.server)));
        }
    }

    private static final class Target {
        private volatile @Nullable RawResult last;
        /** Last identity seen at this address; kept when a probe fails. */
        private volatile ServerStatus server = ServerStatus.UNKNOWN;

        /** The clusters that it belongs to. */
        private final Set<ClusterState> clusters = ConcurrentHashMap.newKeySet();

        private volatile boolean isInFlight;
        private @Nullable Long probedNanos;

        /** Whether a probe is in flight, and is expected to complete soon. */
        boolean isWaitedFor(long nanos, long limitNanos) {
            RawResult before = last;
            return isInFlight
                    && probedNanos != null
                    && nanos - probedNanos < limitNanos
                    && (before == null || before.state() != State.UNREACHABLE);
        }

        /**
         * @param isMaster whether it is published as the master
         * @return whether its state or role has changed
         */
        boolean set(RawResult next, boolean isMaster) {
            RawResult before = last;
            if (before == null) {
                last = next;
                return next.server() == null || next.server().isWritable() != isMaster;
            }
            if (next.isLike(before)) {
                last = new RawResult(next.state, next.server, next.nanos, before.sinceNanos, next.note);
                return false;
            }
            last = next;
            return true;
        }
    }

    /**
     * Whether a cluster is as published, as far as this node sees.
     *
     * @param isUrgent whether it may need another master; false for a problem that can last for months, such as a replica that is off
     * @param nanos when that was compared
     */
    private record Difference(RegisteredCluster cluster, boolean isDifferent, boolean isUrgent, long nanos) {}

    /**
     * The servers of a cluster. No other server is probed.
     *
     * @param known what the group knows of them
     */
    private record Servers(
            RegisteredCluster cluster, List<HostPort> all, Map<HostPort, ServerStatus> known, ServerNames names) {}

    /**
     * A probe that is due.
     *
     * @param maxAge of the connection
     * @param delay time since the last probe, divided by the wanted interval; the highest value is probed first
     */
    private record DueProbe(
            ClusterState tracked, HostPort server, Target target, RoleProbe probe, Duration maxAge, double delay) {}

    /** What this node knows of a cluster. */
    private static final class ClusterState {
        private final ServerHistory.Tracker tracker = new ServerHistory.Tracker();
        /** When a probe result last changed. */
        private volatile long changedNanos;
        /** When something has changed, as far as other nodes or failover tools say. */
        private volatile long changedElsewhereNanos;

        private volatile @Nullable RegisteredCluster cluster;
        /** When this node saw its revision first. */
        private volatile long publishedNanos;
        /** The last call of a failover tool. */
        private volatile @Nullable Hook hook;

        /** Whether a probe of one of its servers was postponed. */
        private boolean isDelayed;

        private volatile @Nullable Difference difference;
        private volatile @Nullable Servers servers;

        /** A new cluster starts as stable, so that thousands of new ones do not starve each other. */
        ClusterState(long nanos) {
            changedNanos = nanos - URGENCY * MASTER_INTERVAL.toNanos();
            changedElsewhereNanos = changedNanos;
        }

        long sinceChange(long nanos) {
            return nanos - Math.max(changedNanos, changedElsewhereNanos);
        }

        @SuppressWarnings("ReferenceEquality") // each change makes a new object
        void revise(RegisteredCluster current, long nanos) {
            RegisteredCluster before = cluster;
            if (before == current) {
                return; // thousands of clusters, ten times a second
            }
            if (before == null || !before.revision().equals(current.revision())) {
                publishedNanos = nanos;
            }
            cluster = current;
        }

        /** Whether something has changed, and no master was published since. */
        boolean isUnpublished(long nanos) {
            return nanos - publishedNanos > sinceChange(nanos);
        }

        boolean hasJustChanged(long nanos) {
            return sinceChange(nanos) < HOOK_VALIDITY.toNanos() && isUnpublished(nanos);
        }

        boolean isBusy(long nanos) {
            return sinceChange(nanos) < URGENCY * MASTER_INTERVAL.toNanos();
        }

        /** Otherwise, decisions need fresh probes of all servers. */
        boolean isStable(long nanos) {
            Difference last = difference;
            return !isBusy(nanos) && last != null && !last.isUrgent();
        }
    }

    private final Supplier<ReplicatedState> state;
    private final Map<Monitoring.Kind, RoleProbe> probes;
    private final Duration interval;
    private final LongSupplier clock;
    private final Map<HostPort, Target> targets = new ConcurrentHashMap<>();
    /** Targets with a probe in flight. */
    private final Set<Target> inFlight = ConcurrentHashMap.newKeySet();

    private final Map<String, ClusterState> clusters = new ConcurrentHashMap<>();
    private int ticks;
    /** Stable clusters take turns, one each tick. */
    private volatile int turns = 1;
    /** Moving average of the probe latency. */
    private volatile long averageLatencyNanos = MASTER_INTERVAL.toNanos();
    /** Servers of clusters that have changed lately, in this round and in the last one. */
    private int urgent;

    private int urgentBefore;

    /**
     * @param isOwn whether the tool has called this node
     */
    private record Hook(long nanos, HostPort master, boolean isOwn) {}

    private final PeriodicTask task = new PeriodicTask("prober", TICK, this::tickIfMonitoring);

    /**
     * @param probes clusters of other kinds are not probed by this node
     * @param interval for replicas
     */
    public Prober(
            Supplier<ReplicatedState> state, Map<Monitoring.Kind, ? extends RoleProbe> probes, Duration interval) {
        this(state, probes, interval, System::nanoTime);
    }

    Prober(
            Supplier<ReplicatedState> state,
            Map<Monitoring.Kind, ? extends RoleProbe> probes,
            Duration interval,
            LongSupplier clock) {
        this.state = state;
        this.probes = Map.copyOf(probes);
        this.interval = interval.compareTo(MAX_REPLICA_INTERVAL) < 0 ? interval : MAX_REPLICA_INTERVAL;
        this.clock = clock;
    }

    public void start() {
        task.start();
    }

    /** The state has changed: a cluster may be monitored now. */
    void wake() {
        task.wake();
    }

    private Duration tickIfMonitoring() {
        tick();
        boolean isIdle = state.get().clusters().monitored().isEmpty() && targets.isEmpty();
        return isIdle ? PeriodicTask.UNTIL_WOKEN : TICK;
    }

    void tick() {
        int free = MAX_IN_FLIGHT - waiting();
        if (free <= 0) {
            return;
        }
        Collection<RegisteredCluster> monitored = state.get().clusters().monitored();
        urgentBefore = urgent;
        urgent = 0;
        ticks++;
        long stable = Math.min(monitored.size() * INTERVAL_PER_CLUSTER.toMillis(), LONGEST_INTERVAL.toMillis());
        turns = Math.toIntExact(Math.max(MASTER_INTERVAL.toMillis(), stable) / TICK.toMillis());
        List<DueProbe> due = new ArrayList<>();
        for (RegisteredCluster cluster : monitored) {
            Monitoring monitoring = cluster.monitoringOrNull();
            RoleProbe probe = monitoring == null ? null : probes.get(monitoring.kind());
            ClusterState tracked = tracked(cluster.alias());
            tracked.revise(cluster, clock.getAsLong());
            boolean isNext = tracked.isDelayed
                    || Math.floorMod(cluster.alias().hashCode() - ticks, turns) == 0
                    || !tracked.isStable(clock.getAsLong());
            if (monitoring != null && probe != null && (isNext || wasDisconnected(monitoring, probe))) {
                tracked.isDelayed = false;
                Servers servers = servers(cluster, tracked);
                servers.all().forEach(server -> addIfDue(servers, tracked, server, probe, due));
            }
        }
        if (due.size() > free) {
            due.sort(Comparator.comparingDouble(dueProbe -> -dueProbe.delay()));
            due.subList(free, due.size()).forEach(dueProbe -> dueProbe.tracked().isDelayed = true);
        }
        due.stream().limit(free).forEach(this::send);
        if (ticks % turns == 0) {
            forget();
        }
    }

    /** Number of probes in flight that are expected to complete soon. */
    private int waiting() {
        long now = clock.getAsLong();
        long limit = Math.max(TICK.toNanos(), SLOW_PROBE_FACTOR * averageLatencyNanos);
        int waiting = 0;
        for (Target target : inFlight) {
            waiting += target.isWaitedFor(now, limit) ? 1 : 0;
        }
        return waiting;
    }

    private static boolean wasDisconnected(Monitoring monitoring, RoleProbe probe) {
        // thousands of servers, ten times a second
        for (HostPort server : monitoring.servers()) {
            if (probe.wasDisconnected(server.host(), server.port())) {
                return true;
            }
        }
        return false;
    }

    /** Closes the connections to servers that no cluster has any more. */
    private void forget() {
        Map<String, RegisteredCluster> monitored = state.get().clusters().monitored().stream()
                .collect(Collectors.toMap(RegisteredCluster::alias, cluster -> cluster));
        clusters.keySet().retainAll(monitored.keySet());
        Set<HostPort> wanted = new HashSet<>();
        monitored.forEach((alias, cluster) -> {
            ClusterState tracked = tracked(alias);
            List<HostPort> servers = servers(cluster, tracked).all();
            tracked.tracker.retain(servers);
            wanted.addAll(servers);
        });
        targets.keySet().removeIf(server -> {
            boolean isForgotten = !wanted.contains(server);
            if (isForgotten) {
                probes.values().forEach(probe -> probe.forget(server.host(), server.port()));
            }
            return isForgotten;
        });
        Set<ClusterState> all = new HashSet<>(clusters.values());
        targets.values().forEach(target -> target.clusters.retainAll(all));
    }

    private ClusterState tracked(String alias) {
        return clusters.computeIfAbsent(alias, unused -> new ClusterState(clock.getAsLong()));
    }

    /** The last call of a failover tool, if it still counts. */
    private @Nullable Hook hook(ClusterState tracked) {
        Hook last = tracked.hook;
        return last == null || clock.getAsLong() - last.nanos() > HOOK_VALIDITY.toNanos() ? null : last;
    }

    @SuppressWarnings("ReferenceEquality") // each change makes a new object
    private Servers servers(RegisteredCluster cluster, ClusterState tracked) {
        Servers known = tracked.servers;
        if (known == null || known.cluster() != cluster) {
            known = new Servers(
                    cluster,
                    cluster.monitoring().orElseThrow().servers(),
                    TopologyMonitor.knownFromLog(cluster),
                    names(cluster, this::lastAt));
            tracked.servers = known;
        }
        return known;
    }

    /** The status last seen at an address; {@link ServerStatus#UNKNOWN} if there is none. */
    private ServerStatus lastAt(HostPort address) {
        Target target = targets.get(address);
        return target == null ? ServerStatus.UNKNOWN : target.server;
    }

    private boolean isUnreachable(HostPort address) {
        Target target = targets.get(address);
        RawResult last = target == null ? null : target.last;
        return last != null && last.state() == State.UNREACHABLE;
    }

    /**
     * The names of a cluster's servers.
     *
     * @param last the status last seen at an address
     */
    private ServerNames names(RegisteredCluster cluster, Function<HostPort, ServerStatus> last) {
        RoleProbe probe = probes.get(cluster.monitoring().orElseThrow().kind());
        return new ServerNames(
                cluster,
                last,
                this::isUnreachable,
                probe == null ? (server, host) -> server.host().equals(host) : probe::isSameHost);
    }

    /** The names of a cluster's servers, preferring the statuses that a reparent has just queried itself. */
    public ServerNames names(RegisteredCluster cluster, Map<HostPort, ServerStatus> answers) {
        return names(cluster, address -> answers.getOrDefault(address, lastAt(address)));
    }

    private void addIfDue(Servers servers, ClusterState tracked, HostPort server, RoleProbe probe, List<DueProbe> due) {
        Target target = targets.computeIfAbsent(server, unused -> new Target());
        target.clusters.add(tracked);
        long now = clock.getAsLong();
        // replicas of thousands of masters less often, too
        boolean isMaster = server.equals(servers.cluster().master().address());
        long normal = isMaster
                ? MASTER_INTERVAL.toNanos()
                : tracked.isStable(now)
                        ? Math.min(MAX_REPLICA_INTERVAL.toNanos(), interval.toNanos() * turns / TURNS)
                        : interval.toNanos();
        long urgency = tracked.sinceChange(now) / URGENCY;
        long pause = tracked.isBusy(now) ? Math.min(normal, Math.max(URGENT_INTERVAL.toNanos(), urgency)) : normal;
        boolean isUrgent = pause < normal;
        urgent += isUrgent ? 1 : 0;
        if (isUrgent && hook(tracked) == null && (!tracked.isUnpublished(now) || isUnreachable(server))) {
            // thousands of clusters can wait for their new masters, and these probes cannot reveal one
            long longest = isUnreachable(server) ? LONGEST_INTERVAL.toNanos() : normal;
            pause = Math.max(pause, Math.min(longest, urgentBefore * PROBE_COST.toNanos()));
        }
        Long before = target.probedNanos;
        boolean isNew = before == null || probe.wasDisconnected(server.host(), server.port());
        long since = before == null ? 0 : now - before;
        if (target.isInFlight || (!isNew && since < pause)) {
            return;
        }
        long wanted = tracked.isUnpublished(now) ? Math.min(normal, urgency + 1) : normal;
        // new ones in any order: those of one data centre may all hang
        double delay = isNew
                ? Double.MAX_VALUE / (1 + Math.floorMod(server.hashCode(), MAX_IN_FLIGHT))
                : (double) since / wanted;
        // thousands of logins would only delay the probes
        long login = Math.max(URGENT_CONNECTION_AGE.toNanos(), urgentBefore * LOGIN_COST.toNanos());
        long stable = isMaster ? CONNECTION_AGE.toNanos() : CONNECTION_AGE.toNanos() * turns / TURNS;
        Duration maxAge = Duration.ofNanos(isUrgent ? Math.min(login, stable) : stable);
        due.add(new DueProbe(tracked, server, target, probe, maxAge, delay));
    }

    private void send(DueProbe dueProbe) {
        Target target = dueProbe.target();
        HostPort server = dueProbe.server();
        if (target.isInFlight) {
            return; // it belongs to two clusters
        }
        long now = clock.getAsLong();
        target.isInFlight = true;
        inFlight.add(target);
        target.probedNanos = now;
        dueProbe.probe().probe(server.host(), server.port(), dueProbe.maxAge()).whenComplete((status, failure) -> {
            // date a status by the start of its probe, and a failure by its end
            RawResult answer = failure == null
                    ? new RawResult(State.REACHABLE, status, now, now, "")
                    : failed(failure, clock.getAsLong());
            if (failure == null) {
                target.server = status;
                long usual = averageLatencyNanos;
                averageLatencyNanos = usual + (clock.getAsLong() - now - usual) / LATENCY_SAMPLES;
            }
            try {
                onResult(server, target, answer);
            } catch (RuntimeException e) {
                LOG.warn("Cannot use the response of {}: {}", server, e.toString());
            } finally {
                inFlight.remove(target);
                target.isInFlight = false;
            }
        });
    }

    /** Records a result for every cluster that contains the server. */
    private void onResult(HostPort server, Target target, RawResult answer) {
        boolean isMaster = target.clusters.stream()
                .flatMap(tracked -> Stream.ofNullable(tracked.cluster))
                .anyMatch(cluster -> server.equals(cluster.master().address()));
        boolean isChanged = target.set(answer, isMaster);
        for (ClusterState tracked : target.clusters) {
            if (isChanged) {
                tracked.changedNanos = clock.getAsLong();
            }
            RegisteredCluster cluster = tracked.cluster;
            if (cluster != null) {
                Servers servers = servers(cluster, tracked);
                tracked.tracker.add(server, probeResult(server, answer, servers), servers.known(), answer.nanos());
            }
        }
    }

    private static RawResult failed(Throwable thrown, long nanos) {
        Throwable cause = thrown.getCause();
        Throwable failure = thrown instanceof CompletionException && cause != null ? cause : thrown;
        boolean isNotProbed = failure instanceof UnknownHostException || failure instanceof CancellationException;
        // a malformed response still shows that the server is reachable
        boolean hasAnswered =
                failure instanceof ServerError error ? !error.isNotServing() : failure instanceof RuntimeException;
        State state = isNotProbed ? State.NOT_PROBED : hasAnswered ? State.FAILED : State.UNREACHABLE;
        String note =
                failure instanceof TimeoutException ? "no response in time" : String.valueOf(failure.getMessage());
        return new RawResult(state, null, nanos, nanos, note.substring(0, Math.min(note.length(), MAX_NOTE)));
    }

    /** The result of a probe that threw. */
    static ProbeResult failed(Throwable thrown) {
        RawResult none = failed(thrown, 0);
        return ProbeResult.without(none.state(), none.note());
    }

    /** Probes the servers of this cluster more often for a while, because something has changed. */
    void expedite(String alias) {
        ClusterState tracked = clusters.get(alias);
        if (tracked != null) {
            tracked.changedElsewhereNanos = clock.getAsLong();
        }
    }

    /**
     * As {@link #expedite}, because a hook has reported a promotion. The report expires after {@link #HOOK_VALIDITY}.
     *
     * @param isOwn whether the hook has called this node, which tells the others
     */
    public void reportPromotion(String alias, HostPort master, boolean isOwn) {
        expedite(alias);
        ClusterState tracked = tracked(alias);
        synchronized (tracked) {
            Hook known = hook(tracked);
            if (known == null || isOwn || !known.isOwn()) {
                tracked.hook = new Hook(clock.getAsLong(), master, isOwn);
            }
        }
    }

    /** This node's last probe result for each server of a cluster; empty if it does not monitor the cluster. */
    public Map<HostPort, ProbeResult> report(String alias) {
        Map<HostPort, ProbeResult> report = new LinkedHashMap<>();
        RegisteredCluster cluster = state.get().clusters().get(alias).orElse(null);
        Monitoring monitoring = cluster == null ? null : cluster.monitoringOrNull();
        if (cluster == null || monitoring == null || !probes.containsKey(monitoring.kind())) {
            return report;
        }
        ClusterState tracked = tracked(alias);
        Servers servers = servers(cluster, tracked);
        for (HostPort server : servers.all()) {
            Target target = targets.get(server);
            RawResult last = target == null ? null : target.last;
            if (last != null) {
                report.put(
                        server, probeResult(server, last, servers).with(tracked.tracker.of(server, clock.getAsLong())));
            }
        }
        return report;
    }

    private ProbeResult probeResult(HostPort server, RawResult last, Servers servers) {
        ServerStatus status = last.server();
        ProbeResult probeResult = status == null
                ? ProbeResult.without(last.state(), last.note())
                : servers.names().observe(server, status);
        return probeResult.withAge(millisSince(last.nanos()), millisSince(last.sinceNanos()));
    }

    private long millisSince(long nanos) {
        return Duration.ofNanos(clock.getAsLong() - nanos).toMillis();
    }

    /** Types of database that this node has a login for. */
    public Set<Monitoring.Kind> kinds() {
        return probes.keySet();
    }

    /**
     * Finds the servers of a cluster. Never fails.
     *
     * @param from follows replication from these, in both directions
     * @param monitored others that belong to the cluster in any case
     * @param allowed others that may be probed if a discovered server reports them
     */
    public CompletableFuture<ServerSearch.Result> find(
            Monitoring.Kind kind, List<HostPort> from, List<HostPort> monitored, List<HostPort> allowed) {
        return new ServerSearch(Objects.requireNonNull(probes.get(kind))).run(from, monitored, allowed);
    }

    /** The clusters that are not as published, as far as this node sees. */
    public Set<String> differences() {
        return state.get().clusters().monitored().stream()
                .filter(cluster -> {
                    try {
                        return isDifferentNow(cluster, tracked(cluster.alias()));
                    } catch (RuntimeException e) {
                        LOG.warn("Cannot compare cluster {}; retrying: {}", cluster.alias(), e.toString());
                        return true;
                    }
                })
                .map(RegisteredCluster::alias)
                .collect(Collectors.toSet());
    }

    /** The monitored server that an address refers to; the address itself if there is none. */
    public HostPort canonical(String alias, HostPort named) {
        return state.get()
                .clusters()
                .get(alias)
                .filter(cluster -> cluster.monitoring()
                        .filter(monitoring -> probes.containsKey(monitoring.kind()))
                        .isPresent())
                .map(cluster -> names(cluster, this::lastAt).canonical(named))
                .orElse(named);
    }

    /** Promotions that hooks have recently reported to this node, by alias. */
    public Map<String, HostPort> reportedPromotions() {
        Map<String, HostPort> named = new HashMap<>();
        clusters.forEach((alias, tracked) -> {
            Hook hook = hook(tracked);
            if (hook != null && hook.isOwn()) {
                named.put(alias, canonical(alias, hook.master()));
            }
        });
        return named;
    }

    /** Clusters in which a probe result has just changed, and no master was published since. */
    Set<String> changed() {
        long now = clock.getAsLong();
        return clusters.entrySet().stream()
                .filter(each -> now - each.getValue().changedNanos < HOOK_VALIDITY.toNanos()
                        && each.getValue().isUnpublished(now))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    @SuppressWarnings("ReferenceEquality") // each change makes a new object
    private boolean isDifferentNow(RegisteredCluster cluster, ClusterState tracked) {
        Difference known = tracked.difference;
        long now = clock.getAsLong();
        if (tracked.hasJustChanged(now)) {
            return true; // better compared once too often
        }
        long interval = Math.min(MAX_REPLICA_INTERVAL.toNanos(), turns * TICK.toNanos() * turns / TURNS);
        if (known == null
                || known.cluster() != cluster
                || known.nanos() - tracked.changedNanos <= 0
                || now - known.nanos() >= interval) {
            known = compare(cluster, now);
            tracked.difference = known;
        }
        return known.isDifferent();
    }

    private Difference compare(RegisteredCluster cluster, long now) {
        Map<HostPort, ProbeResult> report = report(cluster.alias());
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        TopologyView view = TopologyView.merge(monitoring.servers(), List.of(report), 3 * interval.toMillis(), 1)
                .orElseThrow();
        boolean isBlank = state.get().isBlank(cluster);
        if (isBlank || report.isEmpty()) {
            return new Difference(cluster, isBlank, isBlank, now);
        }
        Map<HostPort, ServerStatus> known = TopologyMonitor.knownFromLog(cluster);
        HostPort master = cluster.master().address();
        Verdict verdict = MasterDecision.decide(master, known, Set.of(), view);
        boolean isUrgent = verdict.newMaster().isPresent()
                || verdict.condition().severity() == Condition.Severity.CRITICAL
                || TopologyMonitor.returned(state.get(), cluster, view).isPresent();
        boolean isDifferent = isUrgent
                || verdict.condition() != Condition.NONE
                || Candidates.of(cluster, view.withAliases()).faulty().isPresent()
                || TopologyMonitor.mustRemember(MasterDecision.nextKnown(master, known, view), known);
        return new Difference(cluster, isDifferent, isUrgent, now);
    }

    @Override
    public void close() {
        task.close();
        probes.values().forEach(RoleProbe::close);
    }
}
