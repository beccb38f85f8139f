package io.heliograph.daemon.topology;

import io.heliograph.command.KnownServer;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.daemon.masters.PeriodicTask;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.daemon.topology.Condition.Severity;
import io.heliograph.daemon.topology.MasterDecision.Verdict;
import io.heliograph.db.GtidSet;
import io.heliograph.db.ServerStatus;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import io.heliograph.raft.ReplicatedLog;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Merges the nodes' probe results, and diagnoses the {@link Condition} of each monitored cluster. The leader publishes a new
 * master when all rounds of {@link #AGREEMENT_PERIOD} agree on it.
 *
 * <h2>Failures</h2>
 *
 * A leader that sleeps, or lost its leadership, changes nothing: its command names the revision of the cluster that it was decided
 * on. A new leader starts to count rounds again; the servers still show the same.
 */
public final class TopologyMonitor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TopologyMonitor.class);
    /** Of the leader, which publishes. */
    private static final Duration INTERVAL = Duration.ofMillis(200);
    /** Of the others, which only show the conditions. */
    private static final Duration FOLLOWER_INTERVAL = Duration.ofMillis(500);
    /** How much longer than a round the pause after it is: the leader needs the answers of the nodes sooner. */
    private static final int FOLLOWER_PAUSE = 5;
    /** Older probe results are ignored. Replicas of stable clusters are probed every eight seconds. */
    static final Duration FRESH = Duration.ofSeconds(10);
    /** How long all rounds must agree before the publication. The new master must have been probed again meanwhile. */
    private static final Duration AGREEMENT_PERIOD = Duration.ofMillis(300);
    /** After a publication, a cluster is not judged for so long. */
    private static final Duration SETTLING = Duration.ofMillis(700);
    /** The same while the nodes have not probed all servers. */
    private static final Duration LONGEST_SETTLING = Duration.ofSeconds(10);
    /** After this time without a change, a cluster with a condition is compared less often. */
    private static final Duration STABLE_AFTER = Duration.ofSeconds(30);

    private static final Duration STABLE_INTERVAL = Duration.ofSeconds(2);
    /** The same for a condition that can last for months. */
    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(2);
    /** For so long after a change, the leader compares more often. */
    private static final Duration URGENT = Duration.ofSeconds(10);
    /** A decision that waits longer, for example without a majority, is made again. */
    private static final Duration DECISION_TIMEOUT = Duration.ofSeconds(2);
    /** A failover that takes longer is reported as stuck, so that an operator acts. */
    private static final Duration LONGEST_FAILOVER = Duration.ofSeconds(15);
    /** Reasons in the history. */
    private static final String OBSERVED = "observed by the nodes";

    private static final String RETURNED = "the address leads to the master again";

    private static final String SUSPENDED =
            "automatic failover is suspended, because commits stopped waiting for enough semi-sync ACKs";
    /** Conditions that may be wrong until every server has been probed. */
    private static final Set<Condition> NEEDS_ALL_SERVERS =
            Set.of(Condition.NO_REPLICA, Condition.REPLICA_PROBE_FAILED, Condition.MASTER_PROBE_FAILED);
    /** Conditions of a replica. They end only when a newer probe contradicts them. */
    private static final Set<Condition> OF_REPLICAS = Set.of(
            Condition.DEAD_REPLICA,
            Condition.REPLICA_PROBE_FAILED,
            Condition.REPLICATION_STOPPED,
            Condition.REPLICA_LAGGING,
            Condition.ERRANT_TRANSACTIONS,
            Condition.FAILOVER_UNAVAILABLE);
    /** Clusters that one round compares. With more, the answers of the nodes would come too late. */
    private static final int MAX_COMPARED = 200;
    /** Changes that one round commits at the same time. */
    private static final int WRITERS = MAX_COMPARED;

    /** Collects the nodes' probe results. */
    public interface Group {

        /**
         * @param aliases clusters to report
         * @return the answers of all voters that respond in time, this node included
         */
        List<Report> reports(Set<String> aliases);

        /** Number of members with a vote. */
        int voters();
    }

    /**
     * The probe results of one node.
     *
     * @param kinds types of database that it has a login for
     * @param differences clusters that it does not see as published
     * @param changed clusters in which a probe result has just changed
     * @param named promotions that hooks have reported to it, by alias
     * @param clusters probe results by alias; ages include the time of the request
     * @param hasPreFailoverHook whether {@code hooks.pre-failover} is configured on it
     */
    public record Report(
            Set<Monitoring.Kind> kinds,
            Set<String> differences,
            Set<String> changed,
            Map<String, HostPort> named,
            Map<String, Map<HostPort, ProbeResult>> clusters,
            boolean hasPreFailoverHook) {

        /** Adds the time that the request has taken to the age of each probe result. */
        Report olderBy(long millis) {
            Map<String, Map<HostPort, ProbeResult>> older = new HashMap<>();
            clusters.forEach((alias, servers) -> {
                Map<HostPort, ProbeResult> aged = new HashMap<>();
                servers.forEach((server, each) -> aged.put(server, each.olderBy(millis)));
                older.put(alias, aged);
            });
            return new Report(kinds, differences, changed, named, older, hasPreFailoverHook);
        }
    }

    /**
     * State of a monitored cluster.
     *
     * @param since since when it has this condition
     * @param proposal the new master that the group agrees on; null for none
     * @param proposedNanos since when all rounds agree on it
     * @param detail more about the condition; may be empty
     * @param advice the next step for the operator; may be empty
     * @param command the suggested command; empty for the default, {@code cluster show}
     */
    public record Status(
            Condition condition,
            Instant since,
            @Nullable HostPort proposal,
            long proposedNanos,
            String detail,
            String advice,
            String command) {
        static final Status INITIAL = new Status(Condition.NONE, Instant.EPOCH, null, 0, "", "", "");

        boolean isAgreed(long nanos) {
            return proposal != null && nanos - proposedNanos >= AGREEMENT_PERIOD.toNanos();
        }

        Status withoutProposal() {
            return condition == Condition.NONE
                    ? INITIAL
                    : new Status(condition, since, null, 0, detail, advice, command);
        }

        /** One sentence. */
        public String message() {
            return proposal == null
                    ? (detail.isEmpty() ? condition.description() : detail) + (advice.isEmpty() ? "" : ": " + advice)
                    : proposal + " is the new master"
                            + (condition == Condition.NONE ? "" : "; " + condition.description());
        }

        /** One complete command that helps; empty if all is well. */
        public String command(String alias) {
            return condition == Condition.NONE || !command.isEmpty() ? command : "heliograph cluster show " + alias;
        }
    }

    private final Group group;
    private final Supplier<ReplicatedState> state;
    private final ReplicatedLog log;
    private final WriteService writes;
    private final Duration blankAfter;
    private final LongSupplier clock;
    private final Map<String, Progress> clusters = new ConcurrentHashMap<>();
    private final PeriodicTask task = new PeriodicTask("topology", INTERVAL, this::roundIfDue);
    /** Commits changes, while the next rounds compare other clusters. */
    private final ExecutorService writers;

    private long term = -1;
    /** When the nodes were queried in this round. Their reports say nothing about the time since then. */
    private long roundNanos;
    /** When a node that does not lead compares again. */
    private long restedNanos;

    /** What this node remembers of a monitored cluster. Written by the task's thread. */
    private static final class Progress {
        private volatile Status status = Status.INITIAL;
        /** The server that the condition is about; null for the master. */
        private @Nullable HostPort server;
        /** Whether the condition comes from the Raft log, and so ends without waiting for a probe. */
        private boolean isFromLog;

        private long revision = -1;
        /** When this node saw the revision first: earlier observations belong to another master. */
        private long revisedNanos;
        /** Since when the published master has been gone; null if it is not. */
        private @Nullable Long deadSince;
        /** When it was gone last, while its keys are empty. */
        private @Nullable Long lostSince;
        /** Whether too few nodes answered in the last round. */
        private boolean isUnseen;
        /** When all servers last had a fresh probe. */
        private long probedNanos;
        /** Whether each server has been probed once. */
        private boolean isComplete;
        /** Whether the log says what the servers had when the master died. */
        private volatile boolean isRemembered;
        /** Whether a node does not see it as published. */
        private boolean isDifferent;
        /** Servers that failover tools name as the new master. */
        private Set<HostPort> named = Set.of();

        /** When a server or a failover tool has said something new. */
        private long changedNanos;

        private long comparedNanos;
        private volatile boolean isWriting;

        boolean isDue(long nanos) {
            // a replica can be off for months, but a master can be waiting for the nodes
            boolean isUrgent = status.proposal() != null
                    || status.condition() == Condition.NO_MONITORING_QUORUM
                    || status.condition().severity() == Severity.CRITICAL;
            Duration pause = isUrgent ? STABLE_INTERVAL : WARNING_INTERVAL;
            return !isWriting
                    && (nanos - changedNanos < STABLE_AFTER.toNanos() || nanos - comparedNanos >= pause.toNanos());
        }

        /** Of more clusters than one round compares, the earliest come first: those that applications wait for. */
        long turnNanos() {
            if (status.proposal() != null) {
                return comparedNanos - DECISION_TIMEOUT.toNanos();
            }
            return comparedNanos - revisedNanos < URGENT.toNanos()
                    ? comparedNanos + DECISION_TIMEOUT.toNanos()
                    : comparedNanos;
        }

        void revise(long next, long nanos) {
            if (revision != next) {
                revision = next;
                revisedNanos = nanos;
                changedNanos = nanos;
                deadSince = null;
                isRemembered = false;
            }
        }

        boolean isAsPublished() {
            return status.equals(Status.INITIAL);
        }

        /** A new leader counts rounds again, and at once. */
        void forgetRounds(long nanos) {
            changedNanos = isAsPublished() ? changedNanos : nanos;
            deadSince = null;
            lostSince = null;
            isRemembered = false;
            status = isAsPublished()
                    ? status
                    : new Status(
                            status.condition(),
                            status.since(),
                            null,
                            0,
                            "",
                            status.condition().advice(),
                            "");
        }
    }

    /**
     * @param blankAfter after this time without the master, its keys are empty; zero for never
     */
    public TopologyMonitor(
            Group group, Supplier<ReplicatedState> state, ReplicatedLog log, WriteService writes, Duration blankAfter) {
        this(
                group,
                state,
                log,
                writes,
                blankAfter,
                Executors.newFixedThreadPool(WRITERS, new DefaultThreadFactory("topology-writer", true)),
                System::nanoTime);
    }

    TopologyMonitor(
            Group group,
            Supplier<ReplicatedState> state,
            ReplicatedLog log,
            WriteService writes,
            Duration blankAfter,
            ExecutorService writers,
            LongSupplier clock) {
        this.group = group;
        this.state = state;
        this.log = log;
        this.writes = writes;
        this.blankAfter = blankAfter;
        this.writers = writers;
        this.clock = clock;
    }

    public void start() {
        restedNanos = clock.getAsLong();
        task.start();
    }

    /** The state has changed: a cluster may be monitored now. */
    void wake() {
        task.wake();
    }

    private Duration roundIfDue() {
        long started = clock.getAsLong();
        if (!log.status().isLeader() && started - restedNanos < 0) {
            return INTERVAL;
        }
        round();
        long ended = clock.getAsLong();
        restedNanos = ended + Math.max(FOLLOWER_INTERVAL.toNanos(), FOLLOWER_PAUSE * (ended - started));
        boolean isUrgent = clusters.values().stream()
                .anyMatch(known -> started - known.changedNanos < URGENT.toNanos() || known.status.proposal() != null);
        return clusters.isEmpty() ? PeriodicTask.UNTIL_WOKEN : isUrgent ? INTERVAL.dividedBy(3) : INTERVAL;
    }

    /** State of a cluster; empty if it is not monitored. */
    public Optional<Status> status(String alias) {
        return state.get()
                .clusters()
                .get(alias)
                .filter(cluster -> cluster.monitoring().isPresent())
                .map(cluster -> Optional.ofNullable(clusters.get(alias))
                        .map(known -> known.status)
                        .orElse(Status.INITIAL));
    }

    /**
     * The candidates for promotion, evaluated on the merged probe results of these nodes.
     *
     * @param reports one for each node
     */
    public static Candidates candidates(RegisteredCluster cluster, Collection<Map<HostPort, ProbeResult>> reports) {
        List<Map<HostPort, ProbeResult>> some =
                reports.stream().filter(report -> !report.isEmpty()).toList();
        return Candidates.of(
                cluster,
                TopologyView.merge(cluster.monitoring().orElseThrow().servers(), some, FRESH.toMillis(), some.size())
                        .map(TopologyView::withAliases)
                        .orElse(Map.of()));
    }

    /** Monitored clusters with a condition, by alias. */
    public Map<String, Status> conditions() {
        Map<String, Status> all = new HashMap<>();
        clusters.forEach((alias, known) -> all.put(alias, known.status));
        all.values().removeIf(status -> status.condition() == Condition.NONE);
        return all;
    }

    /** One comparison of all clusters that are not as published. */
    void round() {
        Map<String, RegisteredCluster> monitored = state.get().clusters().monitored().stream()
                .collect(Collectors.toMap(RegisteredCluster::alias, cluster -> cluster));
        clusters.keySet().retainAll(monitored.keySet());
        if (monitored.isEmpty()) {
            return;
        }
        if (term != log.status().term()) {
            term = log.status().term();
            clusters.values().forEach(progress -> progress.forgetRounds(clock.getAsLong()));
        }
        monitored.forEach((alias, cluster) -> clusters.computeIfAbsent(alias, unused -> new Progress())
                .revise(cluster.revision().value(), clock.getAsLong()));
        Set<String> requested = monitored.values().stream()
                .filter(this::mustCompare)
                .map(RegisteredCluster::alias)
                .sorted(Comparator.comparing(
                                (String alias) -> progress(alias).named.isEmpty())
                        .thenComparingLong(alias -> progress(alias).turnNanos()))
                .limit(MAX_COMPARED)
                .collect(Collectors.toSet());
        roundNanos = clock.getAsLong();
        requested.forEach(alias -> progress(alias).comparedNanos = roundNanos);
        List<Report> reports = group.reports(requested);
        note(monitored.values(), reports);
        for (String alias : requested) {
            try {
                compare(Objects.requireNonNull(monitored.get(alias)), reports);
            } catch (RuntimeException e) {
                // the answers of one cluster must not keep others from getting a new master
                LOG.warn("Cannot evaluate the probe results of cluster {}; retrying: {}", alias, e.toString());
            }
        }
    }

    private void compare(RegisteredCluster cluster, List<Report> reports) {
        Progress progress = progress(cluster.alias());
        List<Map<HostPort, ProbeResult>> own = reports.stream()
                .map(report -> report.clusters().getOrDefault(cluster.alias(), Map.of()))
                .filter(report -> !report.isEmpty())
                .toList();
        long sinceRevision = roundNanos - progress.revisedNanos;
        if (sinceRevision < LONGEST_SETTLING.toNanos() && !isProbed(cluster, progress, own)) {
            return;
        }
        List<HostPort> servers = cluster.monitoring().orElseThrow().servers();
        long freshNanos = Math.min(FRESH.toNanos(), sinceRevision) - (clock.getAsLong() - roundNanos);
        decide(
                cluster,
                TopologyView.merge(servers, own, Duration.ofNanos(freshNanos).toMillis(), group.voters())
                        .orElse(null));
    }

    private boolean mustCompare(RegisteredCluster cluster) {
        Progress progress = progress(cluster.alias());
        boolean isSettled = !progress.isDifferent
                && progress.isAsPublished()
                && !cluster.isDemoting()
                && errantServers(cluster).isEmpty()
                && !cluster.policy().isSuspended();
        long now = clock.getAsLong();
        return !isSettled && now - progress.revisedNanos >= SETTLING.toNanos() && progress.isDue(now);
    }

    /** Commits a change of this cluster, which is not compared meanwhile. */
    private void write(Progress progress, Runnable change) {
        long started = clock.getAsLong();
        progress.isWriting = true;
        writers.execute(() -> {
            try {
                if (clock.getAsLong() - started < DECISION_TIMEOUT.toNanos()) {
                    change.run();
                }
            } catch (RuntimeException e) {
                LOG.warn("Cannot change a cluster; retrying: {}", e.toString());
            } finally {
                progress.isWriting = false;
            }
        });
    }

    /** Whether the nodes have probed the master since its publication, and all other servers once. */
    private boolean isProbed(RegisteredCluster cluster, Progress progress, List<Map<HostPort, ProbeResult>> reports) {
        List<HostPort> servers = cluster.monitoring().orElseThrow().servers();
        HostPort master = cluster.master().address();
        progress.isComplete |=
                servers.stream().allMatch(server -> reports.stream().anyMatch(report -> report.containsKey(server)));
        long sinceRevision =
                Duration.ofNanos(roundNanos - progress.revisedNanos).toMillis();
        return progress.isComplete
                && (!servers.contains(master)
                        || reports.stream()
                                .flatMap(report -> Stream.ofNullable(report.get(master)))
                                .anyMatch(each -> each.ageMillis() < sinceRevision));
    }

    /** Monitored servers that the last reparent could not repoint, because they have errant transactions. */
    private static List<HostPort> errantServers(RegisteredCluster cluster) {
        Reparent reparent = cluster.reparentOrNull();
        return reparent == null || reparent.phase() != Reparent.Phase.DONE
                ? List.of()
                : reparent.unrepointed().stream()
                        .filter(cluster.monitoring().orElseThrow().servers()::contains)
                        .toList();
    }

    private Progress progress(String alias) {
        return Objects.requireNonNull(clusters.get(alias));
    }

    /** Records which clusters to compare, and how often. */
    private void note(Collection<RegisteredCluster> monitored, List<Report> reports) {
        Map<Monitoring.Kind, Integer> monitors = new EnumMap<>(Monitoring.Kind.class);
        Set<String> different = new HashSet<>();
        Set<String> changed = new HashSet<>();
        Map<String, Set<HostPort>> named = new HashMap<>();
        for (Report report : reports) {
            report.kinds().forEach(kind -> monitors.merge(kind, 1, Integer::sum));
            different.addAll(report.differences());
            changed.addAll(report.changed());
            report.named().forEach((alias, server) -> named.computeIfAbsent(alias, unused -> new HashSet<>())
                    .add(server));
        }
        changed.addAll(named.keySet());
        int voters = group.voters();
        long now = clock.getAsLong();
        for (RegisteredCluster cluster : monitored) {
            Progress progress = progress(cluster.alias());
            boolean hasQuorum =
                    2 * monitors.getOrDefault(cluster.monitoring().orElseThrow().kind(), 0) > voters;
            boolean isDifferent = !hasQuorum || different.contains(cluster.alias());
            if (isDifferent != progress.isDifferent) {
                progress.comparedNanos = now - WARNING_INTERVAL.toNanos(); // a condition may have ended
            }
            progress.isDifferent = isDifferent;
            progress.changedNanos = changed.contains(cluster.alias()) ? now : progress.changedNanos;
            progress.named = named.getOrDefault(cluster.alias(), Set.of());
        }
    }

    /** What the group knows of the servers. After their list has changed, only which ones are eligible. */
    static Map<HostPort, ServerStatus> knownFromLog(RegisteredCluster cluster) {
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        Map<HostPort, ServerStatus> known = new HashMap<>();
        known.put(cluster.master().address(), ServerStatus.UNKNOWN);
        monitoring.eligible().forEach(server -> known.put(server, ServerStatus.UNKNOWN));
        monitoring
                .known()
                .forEach(each -> known.put(
                        each.server(),
                        ServerStatus.of(
                                "",
                                each.run(),
                                each.starts(),
                                each.timeline(),
                                GtidSet.parse(each.position()),
                                GtidSet.NONE)));
        return known;
    }

    /** Whether the log does not say yet which servers are known: others than before, restarted ones, or ones with a new history. */
    static boolean mustRemember(Map<HostPort, ServerStatus> known, Map<HostPort, ServerStatus> before) {
        return !known.keySet().equals(before.keySet())
                || known.entrySet().stream().anyMatch(each -> {
                    ServerStatus old = Objects.requireNonNull(before.get(each.getKey()));
                    ServerStatus now = each.getValue();
                    return !old.run().equals(now.run())
                            || old.starts() > now.starts()
                            || !old.position().subtract(now.executed()).isEmpty();
                });
    }

    /**
     * @param isLast whether the master has died, so that they say no more
     */
    private void remember(RegisteredCluster cluster, Map<HostPort, ServerStatus> known, boolean isLast) {
        List<KnownServer> servers = known.entrySet().stream()
                .map(each -> new KnownServer(
                        each.getKey(),
                        each.getValue().run(),
                        each.getValue().starts(),
                        each.getValue().timeline(),
                        each.getValue().position().toString()))
                .toList();
        Progress progress = progress(cluster.alias());
        write(
                progress,
                () -> progress.isRemembered =
                        writes.setKnown(cluster.alias(), cluster.revision().value(), servers)
                                        instanceof WriteOutcome.Committed
                                && isLast);
    }

    private boolean isCurrent(RegisteredCluster cluster) {
        return state.get().clusters().get(cluster.alias()).equals(Optional.of(cluster));
    }

    private void decide(RegisteredCluster cluster, @Nullable TopologyView view) {
        Progress progress = progress(cluster.alias());
        if (!isCurrent(cluster)) {
            return; // it has changed since the nodes were asked
        }
        if (cluster.isDemoting()) {
            Status last = progress.status;
            boolean isKnown =
                    last.condition() == Condition.DEAD_MASTER && !last.command().isEmpty();
            boolean isLong = last.condition() == Condition.FAILOVER_RUNNING
                    && Instant.now().isAfter(last.since().plus(LONGEST_FAILOVER));
            boolean isFailover =
                    Objects.requireNonNull(cluster.reparentOrNull()).isFailover();
            boolean isStuck = isFailover && (isKnown || isLong);
            update(
                    cluster,
                    progress,
                    isStuck
                            ? new Verdict(
                                    null,
                                    Condition.DEAD_MASTER,
                                    "the master is unreachable, and its failover is waiting for a server (see heliograph cluster show "
                                            + cluster.alias() + ")")
                            : Verdict.keep(isFailover ? Condition.FAILOVER_RUNNING : Condition.SWITCHOVER_RUNNING),
                    isStuck ? "heliograph failover " + cluster.alias() : "");
            return;
        }
        boolean wasUnseen = progress.isUnseen;
        progress.isUnseen = view == null;
        if (view == null) {
            progress.deadSince = null;
            // the answer of a busy node can be late once
            Status last = progress.status;
            if (wasUnseen) {
                update(cluster, progress, Verdict.keep(Condition.NO_MONITORING_QUORUM), "");
            } else {
                progress.status = last.withoutProposal();
            }
            return;
        }
        Map<HostPort, ServerStatus> before = knownFromLog(cluster);
        Map<HostPort, ServerStatus> known =
                MasterDecision.nextKnown(cluster.master().address(), before, view);
        Reparent reparent = cluster.reparentOrNull();
        if (cluster.isReparenting() && reparent != null && before.containsKey(reparent.from())) {
            // until the old master rejoins, another server may get its address
            known.putIfAbsent(reparent.from(), Objects.requireNonNull(before.get(reparent.from())));
        }
        Verdict seen = diagnose(cluster, progress, before, known, view);
        String maintenance = Preference.maintenance(cluster, cluster.master().address());
        Verdict verdict = seen.condition() == Condition.DEAD_MASTER && !maintenance.isEmpty()
                ? new Verdict(
                        seen.masterOrNull(),
                        Condition.MASTER_IN_MAINTENANCE,
                        "the master is unreachable, and " + maintenance)
                : seen;
        update(cluster, progress, verdict, command(cluster, verdict, view));
        if (log.status().isLeader()) {
            act(cluster, progress, before, known, view);
        }
    }

    /**
     * @param before what the log says of the servers
     * @param known what it should say now
     */
    private Verdict diagnose(
            RegisteredCluster cluster,
            Progress progress,
            Map<HostPort, ServerStatus> before,
            Map<HostPort, ServerStatus> known,
            TopologyView view) {
        HostPort master = cluster.master().address();
        Optional<HostPort> back = returned(state.get(), cluster, view);
        if (back.isPresent()) {
            return new Verdict(back.get(), Condition.NONE);
        }
        Verdict verdict = MasterDecision.decide(master, known, progress.named, view);
        if (state.get().isBlank(cluster)
                && verdict.newMaster().isEmpty()
                && isBack(progress, master, verdict.condition(), before, view)) {
            return new Verdict(master, verdict.condition());
        }
        boolean isProbed =
                view.servers().values().stream().noneMatch(each -> each.state() == ProbeResult.State.NOT_PROBED);
        if (isProbed) {
            progress.probedNanos = clock.getAsLong();
        } else if (verdict.newMaster().isEmpty()
                && NEEDS_ALL_SERVERS.contains(verdict.condition())
                && clock.getAsLong() - Math.max(progress.probedNanos, progress.revisedNanos)
                        < LONGEST_SETTLING.toNanos()) {
            verdict = Verdict.keep(Condition.NONE);
        }
        if (!verdict.equals(Verdict.keep(Condition.NONE))) {
            return verdict;
        }
        Optional<Verdict> errantServers = errantServers(cluster).stream()
                .flatMap(server -> Stream.ofNullable(errantTransactions(server, master, view)))
                .findFirst();
        boolean awaitsProbe = !isProbed && !progress.isFromLog && OF_REPLICAS.contains(progress.status.condition());
        progress.isFromLog = errantServers.isPresent() || cluster.policy().isSuspended();
        if (progress.isFromLog) {
            return errantServers.orElse(new Verdict(null, Condition.FAILOVER_UNAVAILABLE, SUSPENDED));
        }
        return Candidates.of(cluster, view.withAliases())
                .faulty()
                .map(replica -> new Verdict(null, replica.condition(), replica.message(), replica.server()))
                // the probe of a replica in a stable cluster can be late
                .orElse(
                        awaitsProbe
                                ? new Verdict(
                                        null, progress.status.condition(), progress.status.detail(), progress.server)
                                : verdict);
    }

    /** The errant transactions of a former master; null if it has none, and has rejoined. */
    private static @Nullable Verdict errantTransactions(HostPort server, HostPort master, TopologyView view) {
        ServerStatus former = view.get(server).server();
        GtidSet more = former.executed()
                .union(former.everOriginated()) // MariaDB can replicate despite errant transactions
                .subtract(view.get(master).server().executed());
        return view.rootOf(server).equals(master) && more.isEmpty()
                ? null
                : new Verdict(
                        null,
                        Condition.ERRANT_TRANSACTIONS,
                        more.isEmpty()
                                ? ""
                                : server + " has " + more.size() + " transactions that " + master + " lacks: " + more,
                        server);
    }

    /** Commits at most one change, the first that applies: empty the master's keys, remember the servers, publish. */
    private void act(
            RegisteredCluster cluster,
            Progress progress,
            Map<HostPort, ServerStatus> before,
            Map<HostPort, ServerStatus> known,
            TopologyView view) {
        HostPort master = cluster.master().address();
        boolean isBlank = state.get().isBlank(cluster);
        boolean isDead = MasterDecision.isDead(master, known, view);
        progress.isRemembered &= isDead;
        Status now = progress.status;
        HostPort proposal = now.proposal();
        if (proposal == null && !isBlank && blank(cluster, progress, view)) {
            return;
        }
        if (proposal == null && isDead && !progress.isRemembered) {
            remember(cluster, MasterDecision.remembered(known, view), true);
        } else if (proposal == null && !(isBlank && view.get(master).writable()) && mustRemember(known, before)) {
            remember(cluster, known, false);
        } else if (proposal != null
                && now.isAgreed(roundNanos)
                && view.isNewerThan(
                        Duration.ofNanos(roundNanos - now.proposedNanos()).toMillis(), proposal)) {
            write(progress, () -> publish(cluster, proposal));
        }
    }

    /**
     * Whether a master whose keys are empty has returned, and no other server was promoted meanwhile.
     *
     * @param known when the master was lost
     */
    private boolean isBack(
            Progress progress,
            HostPort master,
            Condition condition,
            Map<HostPort, ServerStatus> known,
            TopologyView view) {
        Long lost = progress.lostSince;
        // a new leader does not know since when; then each replica that has left the master counts
        long gone =
                lost == null ? -1 : Duration.ofNanos(clock.getAsLong() - lost).toMillis();
        boolean isReplaced = view.servers().keySet().stream()
                .filter(server -> !server.equals(master) && view.get(server).writable())
                .anyMatch(server -> lost == null
                        ? known.containsKey(server) && !view.rootOf(server).equals(master)
                        : view.get(server).history().changedMillis() <= gone);
        return (!isReplaced || progress.named.contains(master))
                && switch (condition) {
                    case NONE, NO_REPLICA, REPLICA_PROBE_FAILED, WRITABLE_REPLICA, SPLIT_BRAIN -> true;
                    case UNREACHABLE_MASTER, MASTER_PROBE_FAILED -> view.hasRunningReplica(master);
                    default -> false;
                };
    }

    /**
     * Empties the keys of a master that has been gone for long.
     *
     * @return whether this was tried
     */
    private boolean blank(RegisteredCluster cluster, Progress progress, TopologyView view) {
        HostPort master = cluster.master().address();
        // if no server responds, the network of the nodes may have failed
        boolean isDead = MasterDecision.isDead(master, knownFromLog(cluster), view)
                && view.servers().values().stream().anyMatch(ProbeResult::isReachable);
        if (!isDead || blankAfter.isZero()) {
            progress.deadSince = null;
            return false;
        }
        long since = progress.deadSince == null ? clock.getAsLong() : progress.deadSince;
        progress.deadSince = since;
        progress.lostSince = since;
        boolean isDue = roundNanos - since >= blankAfter.toNanos();
        if (isDue) {
            write(progress, () -> {
                if (writes.blank(cluster.alias(), cluster.revision().value()) instanceof WriteOutcome.Committed done
                        && done.changed()) {
                    LOG.warn("Keys of {} blanked: its master is dead", cluster.alias());
                }
            });
        }
        return isDue;
    }

    /** See {@link MasterDecision#returned}. Searches the history only if a server has two addresses. */
    static Optional<HostPort> returned(ReplicatedState state, RegisteredCluster cluster, TopologyView view) {
        return view.aliases().isEmpty()
                ? Optional.empty()
                : MasterDecision.returned(
                        replaced(state, cluster), cluster.master().address(), view);
    }

    /** Addresses of the master that the nodes have replaced since an operator or a tool last published one. */
    private static List<HostPort> replaced(ReplicatedState state, RegisteredCluster cluster) {
        List<HostPort> replaced = new ArrayList<>();
        List<MasterChange> all = state.history().all();
        for (int i = all.size() - 1; i >= 0; i--) {
            MasterChange last = all.get(i);
            if (last.alias().equals(cluster.alias())) {
                if (!last.reason().equals(OBSERVED)) {
                    break;
                }
                replaced.add(last.from());
            }
        }
        return replaced;
    }

    private void publish(RegisteredCluster cluster, HostPort master) {
        boolean isReturned = replaced(state.get(), cluster).contains(master);
        WriteOutcome outcome = writes.publishDetected(
                cluster.alias(), master, cluster.revision().value(), isReturned ? RETURNED : OBSERVED);
        if (outcome instanceof WriteOutcome.Committed committed && committed.changed()) {
            LOG.info(
                    master.equals(cluster.master().address())
                            ? "Master of {} republished: {} is reachable again"
                            : "Promotion in {} detected: {} replaces {}",
                    cluster.alias(),
                    master,
                    cluster.master().address());
        }
    }

    /** A complete command that ends the condition; empty if there is none, or if it could do harm. */
    private String command(RegisteredCluster cluster, Verdict verdict, TopologyView view) {
        boolean isMySql = cluster.monitoring().orElseThrow().kind() == Monitoring.Kind.MYSQL;
        HostPort server =
                Objects.requireNonNullElse(verdict.server(), cluster.master().address());
        if (!isMonitored(cluster, verdict)) {
            return "heliograph history " + cluster.alias(); // check who published it before the nodes log in there
        }
        String usual = verdict.condition().command(cluster.alias(), server);
        return switch (verdict.condition()) {
            case WRITES_BLOCKED -> Objects.requireNonNull(
                                            view.get(server).server().blockedWrites())
                                    .cause()
                            == ServerStatus.BlockedWrites.Cause.SEMI_SYNC_ACK
                    ? Condition.mysql(
                            server,
                            "set global rpl_semi_sync_"
                                    // only MySQL has such an identifier
                                    + (view.get(server).server().id().contains("-") ? "source" : "master")
                                    + "_enabled = 0")
                    : Condition.DEAD_MASTER.command(cluster.alias(), server);
            case DEAD_MASTER, STALE_WRITABLE_SERVER -> {
                List<HostPort> eligible =
                        Candidates.of(cluster, view.withAliases()).eligible();
                yield eligible.isEmpty()
                                || (cluster.policy().isAutomatic()
                                        && paused(cluster).isEmpty())
                        ? ""
                        : isMySql
                                ? usual
                                : "psql -h " + eligible.get(0).host() + " -p "
                                        + eligible.get(0).port() + " -c 'select pg_promote()'";
            }
            case UNCONFIRMED_PROMOTION -> usual;
            case FAILOVER_UNAVAILABLE -> cluster.policy().isSuspended()
                    ? "heliograph cluster configure " + cluster.alias() + " --auto-failover"
                    : "";
            default -> isMySql ? usual : "";
        };
    }

    private static boolean isMonitored(RegisteredCluster cluster, Verdict verdict) {
        return verdict.server() == null
                || cluster.monitoring().orElseThrow().servers().contains(verdict.server());
    }

    /** Until when there is no automatic failover; empty if there is. */
    private String paused(RegisteredCluster cluster) {
        long until = Math.max(state.get().pausedUntil(), cluster.restrictions().pausedUntil(null));
        return until > System.currentTimeMillis() ? "automatic failover is paused until " + Preference.text(until) : "";
    }

    private String advice(RegisteredCluster cluster, Verdict verdict, String command) {
        if (verdict.condition() == Condition.DEAD_MASTER && cluster.policy().isAutomatic()) {
            String paused = paused(cluster);
            return !paused.isEmpty()
                    ? paused
                    : command.isEmpty()
                            ? "automatic failover is on; if it does not start, heliograph cluster show names the blocker"
                            : verdict.condition().advice();
        }
        if (verdict.detail().equals(SUSPENDED)) {
            return "restore semi-synchronous replication, then turn automatic failover on again";
        }
        return (isMonitored(cluster, verdict) ? verdict.condition() : Condition.MASTER_UNMONITORED)
                .advice(
                        cluster.alias(),
                        Objects.requireNonNullElse(
                                verdict.server(), cluster.master().address()));
    }

    private Status update(RegisteredCluster cluster, Progress known, Verdict verdict, String command) {
        Status before = known.status;
        boolean isSame = before.condition() == verdict.condition();
        boolean isAgreed = Objects.equals(before.proposal(), verdict.masterOrNull());
        String advice = advice(cluster, verdict, command);
        if (!isSame) {
            known.changedNanos = clock.getAsLong();
            LOG.warn(
                    "Condition of {} is {}: {}{}",
                    cluster.alias(),
                    verdict.condition().text(),
                    verdict.detail().isEmpty() ? verdict.condition().description() : verdict.detail(),
                    advice.isEmpty() ? "" : ": " + advice);
        }
        known.server = verdict.server();
        known.status = verdict.equals(Verdict.keep(Condition.NONE))
                ? Status.INITIAL
                : new Status(
                        verdict.condition(),
                        isSame && !known.isAsPublished() ? before.since() : Instant.now(),
                        verdict.masterOrNull(),
                        isAgreed ? before.proposedNanos() : clock.getAsLong(),
                        verdict.detail(),
                        advice,
                        command);
        return known.status;
    }

    @Override
    public void close() {
        task.close();
        writers.shutdownNow();
    }
}
