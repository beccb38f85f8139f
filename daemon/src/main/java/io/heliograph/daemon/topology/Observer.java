package io.heliograph.daemon.topology;

import io.heliograph.command.Watch;
import io.heliograph.daemon.masters.PeriodicTask;
import io.heliograph.daemon.topology.MasterDecision.Verdict;
import io.heliograph.daemon.topology.Observation.State;
import io.heliograph.db.RoleProbe;
import io.heliograph.db.Server;
import io.heliograph.db.ServerError;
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
 * Asks the servers of all watched clusters for their role, and keeps the last answer of each: the published master every second,
 * replicas less often, and all servers of a cluster in which anything has just changed five times a second. Thousands of masters are asked
 * less often: whichever node notices a change first tells the others.
 *
 * <p>Threads: one task; the answers come on threads of the probes. Other methods: any.
 */
public final class Observer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Observer.class);
    private static final Duration TICK = Duration.ofMillis(100);
    private static final Duration MASTER_INTERVAL = Duration.ofSeconds(1);
    /** Ticks between two questions to a master. */
    private static final long TURNS = MASTER_INTERVAL.toMillis() / TICK.toMillis();

    private static final Duration URGENT_INTERVAL = Duration.ofMillis(200);
    /** After a change, a server is asked again each time when this part of the time since the change has passed. */
    private static final int URGENCY = 40;
    /** Time for each cluster in which nothing has changed lately. */
    private static final Duration CALM_COST = Duration.ofMillis(10);
    /**
     * Questions that wait for an answer at the same time. More would only delay the answers, until living servers seem to be dead because
     * this node, or its machine, has too much to do.
     */
    private static final int MAX_WAITING = 200;
    /** A server that takes so many times longer than others may be dead, and does not keep them from being asked. */
    private static final int SLOWER = 4;

    private static final int AVERAGED = 16;

    private static final Duration LONGEST_INTERVAL = Duration.ofSeconds(3);
    /** The longest one between two questions to a replica: older answers would not count. */
    private static final Duration CALM_INTERVAL = Duration.ofSeconds(8);
    /** How long a call of a failover tool counts, and waits for an answer. */
    public static final Duration HOOK_VALIDITY = Duration.ofSeconds(4);
    /** An open connection works even if the server accepts no new one. */
    private static final Duration CONNECTION_AGE = Duration.ofMinutes(1);

    private static final Duration URGENT_CONNECTION_AGE = Duration.ofSeconds(2);
    /** Time for each new connection while many clusters change at once. */
    private static final Duration LOGIN_COST = Duration.ofMillis(20);

    /** The same for each question that can wait. */
    private static final Duration QUESTION_COST = Duration.ofMillis(1);

    private static final int MAX_NOTE = 200;

    /**
     * What a server has answered.
     *
     * @param server null if it did not answer
     * @param nanos when it was asked
     * @param sinceNanos since when it has responded like this
     */
    private record Answer(State state, @Nullable Server server, long nanos, long sinceNanos, String note) {

        boolean isLike(Answer other) {
            return state == other.state && (server == null || server.hasRoleOf(Objects.requireNonNull(other.server)));
        }
    }

    private static final class Target {
        private volatile @Nullable Answer last;
        /** Who has answered there last. Silence is no news. */
        private volatile Server server = Server.UNKNOWN;

        /** The clusters that it belongs to. */
        private final Set<Observed> clusters = ConcurrentHashMap.newKeySet();

        private volatile boolean isAsked;
        private @Nullable Long askedNanos;

        /** Whether this node waits for its answer, and can expect one soon. */
        boolean isWaitedFor(long nanos, long limitNanos) {
            Answer before = last;
            return isAsked
                    && askedNanos != null
                    && nanos - askedNanos < limitNanos
                    && (before == null || before.state() != State.GONE);
        }

        /**
         * @param isMaster whether it is published as the master
         * @return whether it says something new
         */
        boolean set(Answer next, boolean isMaster) {
            Answer before = last;
            if (before == null) {
                last = next;
                return next.server() == null || next.server().isWritable() != isMaster;
            }
            if (next.isLike(before)) {
                last = new Answer(next.state, next.server, next.nanos, before.sinceNanos, next.note);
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
     * The servers of a cluster. No other one is asked, whoever names it.
     *
     * @param known what the group knows of them
     */
    private record Servers(
            RegisteredCluster cluster, List<HostPort> all, Map<HostPort, Server> known, ServerNames names) {}

    /**
     * A question that is due.
     *
     * @param maxAge of the connection
     * @param delay time since the last question, compared with the time that should be between two: the longest delay comes first
     */
    private record Question(
            Observed observed, HostPort server, Target target, RoleProbe probe, Duration maxAge, double delay) {}

    /** What this node knows of a cluster. */
    private static final class Observed {
        private final Past.Memory memory = new Past.Memory();
        /** When a server has answered differently. */
        private volatile long changedNanos;
        /** When something has changed, as far as other nodes or failover tools say. */
        private volatile long changedElsewhereNanos;

        private volatile @Nullable RegisteredCluster cluster;
        /** When this node saw its revision first. */
        private volatile long publishedNanos;
        /** The last call of a failover tool. */
        private volatile @Nullable Hook hook;

        /** Whether a question to one of its servers had to wait. */
        private boolean isDelayed;

        private volatile @Nullable Difference difference;
        private volatile @Nullable Servers servers;

        /** A new one is calm, so that thousands of new ones do not keep each other from being asked. */
        Observed(long nanos) {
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

        /** Otherwise, decisions need fresh answers of all servers. */
        boolean isCalm(long nanos) {
            Difference last = difference;
            return !isBusy(nanos) && last != null && !last.isUrgent();
        }
    }

    private final Supplier<ReplicatedState> state;
    private final Map<Watch.Kind, RoleProbe> probes;
    private final Duration interval;
    private final LongSupplier clock;
    private final Map<HostPort, Target> targets = new ConcurrentHashMap<>();
    /** Those that have not answered yet. */
    private final Set<Target> asked = ConcurrentHashMap.newKeySet();

    private final Map<String, Observed> clusters = new ConcurrentHashMap<>();
    private int ticks;
    /** Calm clusters take turns, one each tick. */
    private volatile int turns = 1;
    /** How long servers take to answer: an average of the last ones. */
    private volatile long usualNanos = MASTER_INTERVAL.toNanos();
    /** Servers of clusters that have changed lately, in this round and in the last one. */
    private int urgent;

    private int urgentBefore;

    /**
     * @param isOwn whether the tool has called this node
     */
    private record Hook(long nanos, HostPort master, boolean isOwn) {}

    private final PeriodicTask task = new PeriodicTask("observer", TICK, this::tickIfWatching);

    /**
     * @param probes clusters of other kinds are not observed by this node
     * @param interval for replicas
     */
    public Observer(Supplier<ReplicatedState> state, Map<Watch.Kind, ? extends RoleProbe> probes, Duration interval) {
        this(state, probes, interval, System::nanoTime);
    }

    Observer(
            Supplier<ReplicatedState> state,
            Map<Watch.Kind, ? extends RoleProbe> probes,
            Duration interval,
            LongSupplier clock) {
        this.state = state;
        this.probes = Map.copyOf(probes);
        this.interval = interval.compareTo(CALM_INTERVAL) < 0 ? interval : CALM_INTERVAL;
        this.clock = clock;
    }

    public void start() {
        task.start();
    }

    /** The state has changed: a cluster may be watched now. */
    void wake() {
        task.wake();
    }

    private Duration tickIfWatching() {
        tick();
        boolean isIdle = state.get().clusters().watched().isEmpty() && targets.isEmpty();
        return isIdle ? PeriodicTask.UNTIL_WOKEN : TICK;
    }

    void tick() {
        int free = MAX_WAITING - waiting();
        if (free <= 0) {
            return;
        }
        Collection<RegisteredCluster> watched = state.get().clusters().watched();
        urgentBefore = urgent;
        urgent = 0;
        ticks++;
        long calm = Math.min(watched.size() * CALM_COST.toMillis(), LONGEST_INTERVAL.toMillis());
        turns = Math.toIntExact(Math.max(MASTER_INTERVAL.toMillis(), calm) / TICK.toMillis());
        List<Question> due = new ArrayList<>();
        for (RegisteredCluster cluster : watched) {
            Watch watch = cluster.watchOrNull();
            RoleProbe probe = watch == null ? null : probes.get(watch.kind());
            Observed observed = observed(cluster.alias());
            observed.revise(cluster, clock.getAsLong());
            boolean isNext = observed.isDelayed
                    || Math.floorMod(cluster.alias().hashCode() - ticks, turns) == 0
                    || !observed.isCalm(clock.getAsLong());
            if (watch != null && probe != null && (isNext || hasLost(watch, probe))) {
                observed.isDelayed = false;
                Servers servers = servers(cluster, observed);
                servers.all().forEach(server -> addIfDue(servers, observed, server, probe, due));
            }
        }
        if (due.size() > free) {
            due.sort(Comparator.comparingDouble(question -> -question.delay()));
            due.subList(free, due.size()).forEach(question -> question.observed().isDelayed = true);
        }
        due.stream().limit(free).forEach(this::ask);
        if (ticks % turns == 0) {
            forget();
        }
    }

    /** Number of questions that will be answered soon. */
    private int waiting() {
        long now = clock.getAsLong();
        long limit = Math.max(TICK.toNanos(), SLOWER * usualNanos);
        int waiting = 0;
        for (Target target : asked) {
            waiting += target.isWaitedFor(now, limit) ? 1 : 0;
        }
        return waiting;
    }

    private static boolean hasLost(Watch watch, RoleProbe probe) {
        // thousands of servers, ten times a second
        for (HostPort server : watch.servers()) {
            if (probe.hasLost(server.host(), server.port())) {
                return true;
            }
        }
        return false;
    }

    /** Closes the connections to servers that no cluster has any more. */
    private void forget() {
        Map<String, RegisteredCluster> watched = state.get().clusters().watched().stream()
                .collect(Collectors.toMap(RegisteredCluster::alias, cluster -> cluster));
        clusters.keySet().retainAll(watched.keySet());
        Set<HostPort> wanted = new HashSet<>();
        watched.forEach((alias, cluster) -> {
            Observed observed = observed(alias);
            List<HostPort> servers = servers(cluster, observed).all();
            observed.memory.retain(servers);
            wanted.addAll(servers);
        });
        targets.keySet().removeIf(server -> {
            boolean isForgotten = !wanted.contains(server);
            if (isForgotten) {
                probes.values().forEach(probe -> probe.forget(server.host(), server.port()));
            }
            return isForgotten;
        });
        Set<Observed> all = new HashSet<>(clusters.values());
        targets.values().forEach(target -> target.clusters.retainAll(all));
    }

    private Observed observed(String alias) {
        return clusters.computeIfAbsent(alias, unused -> new Observed(clock.getAsLong()));
    }

    /** The last call of a failover tool, if it still counts. */
    private @Nullable Hook hook(Observed observed) {
        Hook last = observed.hook;
        return last == null || clock.getAsLong() - last.nanos() > HOOK_VALIDITY.toNanos() ? null : last;
    }

    @SuppressWarnings("ReferenceEquality") // each change makes a new object
    private Servers servers(RegisteredCluster cluster, Observed observed) {
        Servers known = observed.servers;
        if (known == null || known.cluster() != cluster) {
            known = new Servers(
                    cluster,
                    cluster.watch().orElseThrow().servers(),
                    TopologyMonitor.knownFromLog(cluster),
                    names(cluster, this::lastAt));
            observed.servers = known;
        }
        return known;
    }

    /** Who has answered last at an address; {@link Server#UNKNOWN} if nobody has. */
    private Server lastAt(HostPort address) {
        Target target = targets.get(address);
        return target == null ? Server.UNKNOWN : target.server;
    }

    private boolean isSilent(HostPort address) {
        Target target = targets.get(address);
        Answer last = target == null ? null : target.last;
        return last != null && last.state() == State.GONE;
    }

    /**
     * The names of a cluster's servers.
     *
     * @param last what has answered last at an address
     */
    private ServerNames names(RegisteredCluster cluster, Function<HostPort, Server> last) {
        RoleProbe probe = probes.get(cluster.watch().orElseThrow().kind());
        return new ServerNames(
                cluster,
                last,
                this::isSilent,
                probe == null ? (server, host) -> server.host().equals(host) : probe::isSameHost);
    }

    /** The same for servers that a move has asked by itself. */
    public ServerNames names(RegisteredCluster cluster, Map<HostPort, Server> answers) {
        return names(cluster, address -> answers.getOrDefault(address, lastAt(address)));
    }

    private void addIfDue(Servers servers, Observed observed, HostPort server, RoleProbe probe, List<Question> due) {
        Target target = targets.computeIfAbsent(server, unused -> new Target());
        target.clusters.add(observed);
        long now = clock.getAsLong();
        // replicas of thousands of masters less often, too
        boolean isMaster = server.equals(servers.cluster().master().address());
        long normal = isMaster
                ? MASTER_INTERVAL.toNanos()
                : observed.isCalm(now)
                        ? Math.min(CALM_INTERVAL.toNanos(), interval.toNanos() * turns / TURNS)
                        : interval.toNanos();
        long urgency = observed.sinceChange(now) / URGENCY;
        long pause = observed.isBusy(now) ? Math.min(normal, Math.max(URGENT_INTERVAL.toNanos(), urgency)) : normal;
        boolean isUrgent = pause < normal;
        urgent += isUrgent ? 1 : 0;
        if (isUrgent && hook(observed) == null && (!observed.isUnpublished(now) || isSilent(server))) {
            // thousands of clusters can wait for their new masters, and these answers name none
            long longest = isSilent(server) ? LONGEST_INTERVAL.toNanos() : normal;
            pause = Math.max(pause, Math.min(longest, urgentBefore * QUESTION_COST.toNanos()));
        }
        Long before = target.askedNanos;
        boolean isNew = before == null || probe.hasLost(server.host(), server.port());
        long since = before == null ? 0 : now - before;
        if (target.isAsked || (!isNew && since < pause)) {
            return;
        }
        long wanted = observed.isUnpublished(now) ? Math.min(normal, urgency + 1) : normal;
        // new ones in any order: those of one data centre may all hang
        double delay = isNew
                ? Double.MAX_VALUE / (1 + Math.floorMod(server.hashCode(), MAX_WAITING))
                : (double) since / wanted;
        // thousands of logins would only delay the answers
        long login = Math.max(URGENT_CONNECTION_AGE.toNanos(), urgentBefore * LOGIN_COST.toNanos());
        long calm = isMaster ? CONNECTION_AGE.toNanos() : CONNECTION_AGE.toNanos() * turns / TURNS;
        Duration maxAge = Duration.ofNanos(isUrgent ? Math.min(login, calm) : calm);
        due.add(new Question(observed, server, target, probe, maxAge, delay));
    }

    private void ask(Question question) {
        Target target = question.target();
        HostPort server = question.server();
        if (target.isAsked) {
            return; // it belongs to two clusters
        }
        long now = clock.getAsLong();
        target.isAsked = true;
        asked.add(target);
        target.askedNanos = now;
        question.probe().ask(server.host(), server.port(), question.maxAge()).whenComplete((said, failure) -> {
            // an answer describes the past; that there is none is known only now
            Answer answer =
                    failure == null ? new Answer(State.SEEN, said, now, now, "") : failed(failure, clock.getAsLong());
            if (failure == null) {
                target.server = said;
                long usual = usualNanos;
                usualNanos = usual + (clock.getAsLong() - now - usual) / AVERAGED;
            }
            try {
                answered(server, target, answer);
            } catch (RuntimeException e) {
                LOG.warn("Cannot use the response of {}: {}", server, e.toString());
            } finally {
                asked.remove(target);
                target.isAsked = false;
            }
        });
    }

    /** All clusters with this server learn from its answer, whichever had it asked. */
    private void answered(HostPort server, Target target, Answer answer) {
        boolean isMaster = target.clusters.stream()
                .flatMap(observed -> Stream.ofNullable(observed.cluster))
                .anyMatch(cluster -> server.equals(cluster.master().address()));
        boolean isChanged = target.set(answer, isMaster);
        for (Observed observed : target.clusters) {
            if (isChanged) {
                observed.changedNanos = clock.getAsLong();
            }
            RegisteredCluster cluster = observed.cluster;
            if (cluster != null) {
                Servers servers = servers(cluster, observed);
                observed.memory.add(server, observation(server, answer, servers), servers.known(), answer.nanos());
            }
        }
    }

    private static Answer failed(Throwable thrown, long nanos) {
        Throwable cause = thrown.getCause();
        Throwable failure = thrown instanceof CompletionException && cause != null ? cause : thrown;
        boolean isNotAsked = failure instanceof UnknownHostException || failure instanceof CancellationException;
        // an answer without sense is an answer
        boolean hasAnswered =
                failure instanceof ServerError error ? !error.isNotServing() : failure instanceof RuntimeException;
        State state = isNotAsked ? State.NOT_ASKED : hasAnswered ? State.UNCLEAR : State.GONE;
        String note =
                failure instanceof TimeoutException ? "no response in time" : String.valueOf(failure.getMessage());
        return new Answer(state, null, nanos, nanos, note.substring(0, Math.min(note.length(), MAX_NOTE)));
    }

    /** Why a server has not answered. */
    static Observation failed(Throwable thrown) {
        Answer none = failed(thrown, 0);
        return Observation.without(none.state(), none.note());
    }

    /** Asks the servers of this cluster more often for a while, because something has changed. */
    void observe(String alias) {
        Observed observed = clusters.get(alias);
        if (observed != null) {
            observed.changedElsewhereNanos = clock.getAsLong();
        }
    }

    /**
     * As {@link #observe}, because a failover tool names the new master.
     *
     * @param isOwn whether it has called this node, which tells the others
     */
    public void named(String alias, HostPort master, boolean isOwn) {
        observe(alias);
        Observed observed = observed(alias);
        synchronized (observed) {
            Hook known = hook(observed);
            if (known == null || isOwn || !known.isOwn()) {
                observed.hook = new Hook(clock.getAsLong(), master, isOwn);
            }
        }
    }

    /** The last answers of the servers of a cluster; empty if this node does not observe it. */
    public Map<HostPort, Observation> report(String alias) {
        Map<HostPort, Observation> report = new LinkedHashMap<>();
        RegisteredCluster cluster = state.get().clusters().get(alias).orElse(null);
        Watch watch = cluster == null ? null : cluster.watchOrNull();
        if (cluster == null || watch == null || !probes.containsKey(watch.kind())) {
            return report;
        }
        Observed observed = observed(alias);
        Servers servers = servers(cluster, observed);
        for (HostPort server : servers.all()) {
            Target target = targets.get(server);
            Answer last = target == null ? null : target.last;
            if (last != null) {
                report.put(
                        server, observation(server, last, servers).with(observed.memory.of(server, clock.getAsLong())));
            }
        }
        return report;
    }

    /** How far the servers of a cluster are from this node, in microseconds; without those that never had a connection. */
    Map<HostPort, Long> distances(String alias) {
        Map<HostPort, Long> distances = new HashMap<>();
        state.get().clusters().get(alias).flatMap(RegisteredCluster::watch).ifPresent(watch -> {
            RoleProbe probe = probes.get(watch.kind());
            if (probe != null) {
                watch.servers()
                        .forEach(server -> distances.put(server, probe.distanceMicros(server.host(), server.port())));
                distances.values().removeIf(micros -> micros == 0);
            }
        });
        return distances;
    }

    private Observation observation(HostPort server, Answer last, Servers servers) {
        Server said = last.server();
        Observation observation = said == null
                ? Observation.without(last.state(), last.note())
                : servers.names().observe(server, said);
        return observation.withAge(millisSince(last.nanos()), millisSince(last.sinceNanos()));
    }

    private long millisSince(long nanos) {
        return Duration.ofNanos(clock.getAsLong() - nanos).toMillis();
    }

    /** Types of database that this node observes. */
    public Set<Watch.Kind> kinds() {
        return probes.keySet();
    }

    /**
     * Finds the servers of a cluster. Never fails.
     *
     * @param from follows replication from these, in both directions
     * @param watched others that belong to the cluster in any case
     * @param allowed others that are asked if these name them
     */
    public CompletableFuture<ServerSearch.Result> find(
            Watch.Kind kind, List<HostPort> from, List<HostPort> watched, List<HostPort> allowed) {
        return new ServerSearch(Objects.requireNonNull(probes.get(kind))).run(from, watched, allowed);
    }

    /** The clusters that are not as published, as far as this node sees. */
    public Set<String> differences() {
        return state.get().clusters().watched().stream()
                .filter(cluster -> {
                    try {
                        return isDifferentNow(cluster, observed(cluster.alias()));
                    } catch (RuntimeException e) {
                        LOG.warn("Cannot compare cluster {}; retrying: {}", cluster.alias(), e.toString());
                        return true;
                    }
                })
                .map(RegisteredCluster::alias)
                .collect(Collectors.toSet());
    }

    /** The watched server that a tool names by another name or address; otherwise the same. */
    public HostPort canonical(String alias, HostPort named) {
        return state.get()
                .clusters()
                .get(alias)
                .filter(cluster -> cluster.watch()
                        .filter(watch -> probes.containsKey(watch.kind()))
                        .isPresent())
                .map(cluster -> names(cluster, this::lastAt).canonical(named))
                .orElse(named);
    }

    /** New masters that failover tools have named to this node lately, by cluster. */
    public Map<String, HostPort> named() {
        Map<String, HostPort> named = new HashMap<>();
        clusters.forEach((alias, observed) -> {
            Hook hook = hook(observed);
            if (hook != null && hook.isOwn()) {
                named.put(alias, canonical(alias, hook.master()));
            }
        });
        return named;
    }

    /** Clusters in which a server has just answered differently, and no master was published since. */
    Set<String> changed() {
        long now = clock.getAsLong();
        return clusters.entrySet().stream()
                .filter(each -> now - each.getValue().changedNanos < HOOK_VALIDITY.toNanos()
                        && each.getValue().isUnpublished(now))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    @SuppressWarnings("ReferenceEquality") // each change makes a new object
    private boolean isDifferentNow(RegisteredCluster cluster, Observed observed) {
        Difference known = observed.difference;
        long now = clock.getAsLong();
        if (observed.hasJustChanged(now)) {
            return true; // better compared once too often
        }
        long interval = Math.min(CALM_INTERVAL.toNanos(), turns * TICK.toNanos() * turns / TURNS);
        if (known == null
                || known.cluster() != cluster
                || known.nanos() - observed.changedNanos <= 0
                || now - known.nanos() >= interval) {
            known = compare(cluster, now);
            observed.difference = known;
        }
        return known.isDifferent();
    }

    private Difference compare(RegisteredCluster cluster, long now) {
        Map<HostPort, Observation> report = report(cluster.alias());
        Watch watch = cluster.watch().orElseThrow();
        TopologyView view = TopologyView.merge(watch.servers(), List.of(report), 3 * interval.toMillis(), 1)
                .orElseThrow();
        boolean isBlank = state.get().isBlank(cluster);
        if (isBlank || report.isEmpty()) {
            return new Difference(cluster, isBlank, isBlank, now);
        }
        Map<HostPort, Server> known = TopologyMonitor.knownFromLog(cluster);
        HostPort master = cluster.master().address();
        Verdict verdict = MasterDecision.decide(master, known, Set.of(), view);
        boolean isUrgent = verdict.newMaster().isPresent()
                || verdict.condition().severity() == Condition.Severity.CRITICAL
                || TopologyMonitor.returned(state.get(), cluster, view).isPresent();
        boolean isDifferent = isUrgent
                || verdict.condition() != Condition.NONE
                || Successors.of(cluster, view.withAliases()).faulty().isPresent()
                || TopologyMonitor.mustRemember(MasterDecision.nextKnown(master, known, view), known);
        return new Difference(cluster, isDifferent, isUrgent, now);
    }

    @Override
    public void close() {
        task.close();
        probes.values().forEach(RoleProbe::close);
    }
}
