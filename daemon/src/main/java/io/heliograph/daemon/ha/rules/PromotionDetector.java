package io.heliograph.daemon.ha.rules;

import io.heliograph.command.KnownServer;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.model.ProbeResult.State;
import io.heliograph.daemon.ha.model.ServerHistory;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects a promotion that Heliograph did not perform. <b>The published master stays until the members of its
 * replication topology show another master, after it was last seen writable.</b> If the evidence is ambiguous, the
 * result is only a {@link Condition}. {@code docs/reference/topology.md} has the decision table.
 *
 * <p>The members are the servers that replicated from the master while it was healthy, and still have that data. Each
 * member points to a master: its replication source, or itself once it has been promoted. {@link Evidence} lists what
 * is sufficient.
 *
 * <p>All times are ages in milliseconds: the smaller of two is the more recent event.
 */
public final class PromotionDetector {

    /** How long a server remains a member after it was detached from the master. */
    static final long MEMBERSHIP_GRACE_MILLIS = 60_000;
    /** Tolerance between events on different replicas, which are probed and repointed at different times. */
    private static final long REPLICA_SKEW_MILLIS = 10_000;
    /** A master whose replicas still receive new events this long after it became unreachable is partitioned from the nodes, not dead. */
    private static final long PARTITION_THRESHOLD_MILLIS = 5_000;

    /**
     * @param masterOrNull the new master; null to keep the published one
     * @param detail replaces the condition's description; may be empty
     * @param server the server that the condition is about; null for the master
     */
    public record Verdict(
            @Nullable HostPort masterOrNull, Condition condition, String detail, @Nullable HostPort server) {

        public Verdict(@Nullable HostPort masterOrNull, Condition condition, String detail) {
            this(masterOrNull, condition, detail, null);
        }

        public Verdict(@Nullable HostPort masterOrNull, Condition condition) {
            this(masterOrNull, condition, "");
        }

        public static Verdict keep(Condition condition) {
            return new Verdict(null, condition);
        }

        /** The detail, or else the condition's description. */
        String description() {
            return detail.isEmpty() ? condition.description() : detail;
        }

        public Optional<HostPort> newMaster() {
            return Optional.ofNullable(masterOrNull);
        }
    }

    /** Why a writable server is the new master, the strongest first. */
    private enum Evidence {
        /** A hook reported its promotion, and it has the master's data. */
        REPORTED_BY_HOOK,
        /** The old master replicates from it. */
        OLD_MASTER_REPOINTED,
        /** Replicas were repointed to it: at least one if the old master is dead, otherwise all. */
        REPLICAS_REPOINTED,
        /** It was promoted after the old master had died, and no member points to another master. */
        PROMOTED_AFTER_DEATH
    }

    private final HostPort published;
    /** The members, each with its recorded status. */
    private final Map<HostPort, ServerStatus> known;

    private final ClusterView view;
    private final ProbeResult master;
    /** False if the published address responds with a different server, or with one that has lost transactions. */
    private final boolean isSameServer;
    /** Whether the published address leads to another server of the cluster now, as a virtual one does after a failover. */
    private final boolean isVirtual;

    private final boolean isWritable;
    private final boolean isDead;
    /** Time since the master was last seen writable. */
    private final long lastWritableMillis;

    private PromotionDetector(HostPort published, Map<HostPort, ServerStatus> known, ClusterView view) {
        this.published = published;
        this.known = known;
        this.view = view;
        this.master = view.get(published);
        this.lastWritableMillis = master.history().aliveMillis();
        this.isVirtual = known.keySet().stream().anyMatch(this::leadsTo);
        this.isSameServer = !master.isReachable() || isVirtual || hasKeptTransactions(published);
        this.isWritable = master.writable() && isSameServer;
        this.isDead = !isSameServer
                || (master.isDown()
                        && !view.hasConnectedReplica(published)
                        && !view.aliases().containsValue(published)
                        && master.history().sentMillis() >= lastWritableMillis - PARTITION_THRESHOLD_MILLIS);
    }

    /**
     * Whether the published address is an alias of this server. The Raft log identifies a server by its start time,
     * which MySQL and MariaDB give only to the second, so for them the server IDs at both addresses must match too.
     */
    private boolean leadsTo(HostPort server) {
        ServerStatus before = known.getOrDefault(server, ServerStatus.UNKNOWN);
        if (server.equals(published)
                || before.run().isEmpty()
                || !master.server().isSameRun(before)) {
            return false;
        }
        ProbeResult probe = view.get(server);
        ServerStatus last =
                probe.isReachable() ? probe.server() : probe.history().received();
        return master.server().timeline() > 0
                || published.equals(view.aliases().get(server))
                || master.server().id().equals(last.id());
    }

    /**
     * @param known see {@link #nextKnown(HostPort, Map, ClusterView)}
     * @param reported servers that hooks have reported as promoted
     */
    public static Verdict decide(
            HostPort published, Map<HostPort, ServerStatus> known, Set<HostPort> reported, ClusterView view) {
        return new PromotionDetector(published, known, view).decide(reported);
    }

    /**
     * Finds a previously published address that leads to the current master again, as a virtual IP does some seconds
     * after a promotion. It is published again because applications may be unable to reach the server's own address.
     *
     * @param replaced addresses that were replaced by detected promotions
     */
    static Optional<HostPort> returned(Collection<HostPort> replaced, HostPort published, ClusterView view) {
        return replaced.stream()
                .filter(before -> view.get(published).isReachable()
                        && published.equals(view.aliases().get(before)))
                .findFirst();
    }

    /** As {@link #returned(Collection, HostPort, ClusterView)}. Searches the history only if a server has two addresses. */
    public static Optional<HostPort> returned(ReplicatedState state, RegisteredCluster cluster, ClusterView view) {
        return view.aliases().isEmpty()
                ? Optional.empty()
                : returned(replaced(state, cluster.alias()), cluster.master().address(), view);
    }

    /** The addresses that detected promotions have replaced, newest first, since any other change or the return to one of them. */
    public static List<HostPort> replaced(ReplicatedState state, String alias) {
        List<HostPort> replaced = new ArrayList<>();
        for (MasterChange change : state.history().all()) {
            if (!change.alias().equals(alias)) {
                continue;
            }
            if (change.kind() == MasterChange.Kind.DETECTED && !replaced.contains(change.to())) {
                replaced.add(0, change.from());
            } else {
                replaced.clear();
            }
        }
        return replaced;
    }

    /** The members, as the Raft log has recorded them. Their statuses are unknown after the list of servers has changed. */
    public static Map<HostPort, ServerStatus> knownFromLog(RegisteredCluster cluster) {
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        Map<HostPort, ServerStatus> known = new HashMap<>();
        known.put(cluster.master().address(), ServerStatus.UNKNOWN);
        monitoring.eligible().forEach(server -> known.put(server, ServerStatus.UNKNOWN));
        for (KnownServer each : monitoring.known()) {
            GtidSet position = GtidSet.parse(each.position());
            known.put(
                    each.server(),
                    ServerStatus.of("", each.run(), each.starts(), each.timeline(), position, GtidSet.NONE));
        }
        return known;
    }

    /** Whether the members in the Raft log are out of date: one has joined, left, restarted or lost transactions. */
    public static boolean mustRemember(Map<HostPort, ServerStatus> known, Map<HostPort, ServerStatus> before) {
        return !known.keySet().equals(before.keySet())
                || known.entrySet().stream().anyMatch(each -> {
                    ServerStatus old = Objects.requireNonNull(before.get(each.getKey()));
                    ServerStatus now = each.getValue();
                    return !old.run().equals(now.run())
                            || old.starts() > now.starts()
                            || !now.executed().contains(old.position());
                });
    }

    /** Whether neither the nodes nor replicas reach the published master, or another server has its address. */
    public static boolean isDead(HostPort published, Map<HostPort, ServerStatus> known, ClusterView view) {
        return new PromotionDetector(published, known, view).isDead;
    }

    private Verdict decide(Set<HostPort> reported) {
        Set<HostPort> writable = others(server -> view.get(server).writable());
        for (Evidence evidence : Evidence.values()) {
            List<HostPort> proven = writable.stream()
                    .filter(server -> switch (evidence) {
                        case REPORTED_BY_HOOK -> reported.contains(server) && rejection(server) == null;
                        case OLD_MASTER_REPOINTED -> isSourceOfOldMaster(server);
                        case REPLICAS_REPOINTED -> view.reachedByMajority().contains(server)
                                && hasRepointedReplicas(server);
                        case PROMOTED_AFTER_DEATH -> view.reachedByMajority().contains(server)
                                && isDead
                                && wasPromoted(server);
                    })
                    .toList();
            if (proven.size() == 1) {
                return new Verdict(proven.get(0), isWritable ? Condition.SPLIT_BRAIN : Condition.NONE);
            } else if (!proven.isEmpty()) {
                break;
            }
        }
        Verdict now = condition(writable);
        return reported.stream()
                .filter(server -> !server.equals(published))
                .flatMap(server -> Stream.ofNullable(rejection(server)))
                .findFirst()
                .map(rejection -> {
                    String reason = rejection.server() + " was reported as promoted, but " + rejection.detail();
                    // advice and command are about the server of the condition
                    return rejection.condition() == Condition.NONE
                            ? new Verdict(null, now.condition(), reason + "; " + now.description(), now.server())
                            : new Verdict(null, rejection.condition(), reason, rejection.server());
                })
                .orElse(now);
    }

    private boolean anyOther(Predicate<HostPort> filter) {
        return !others(filter).isEmpty();
    }

    /** The matching servers, without the published master. */
    private Set<HostPort> others(Predicate<HostPort> filter) {
        return view.servers().keySet().stream()
                .filter(server -> !server.equals(published) && filter.test(server))
                .collect(Collectors.toSet());
    }

    /** Whether a server is a member that has not restarted since it was recorded, or whose new PostgreSQL timeline proves a promotion. */
    private boolean isMember(HostPort server) {
        ServerStatus before = known.get(server);
        ServerStatus now = view.get(server).server();
        return before != null
                && (before.run().isEmpty()
                        || before.run().equals(now.run())
                        || (now.timeline() > before.timeline() && hasKeptTransactions(server)));
    }

    /** Whether a server is the published master, or replicates from it directly or through intermediate masters. */
    private boolean isBelowMaster(HostPort server) {
        return view.rootOf(server, published).equals(published);
    }

    private ServerHistory history(HostPort server) {
        return view.get(server).history();
    }

    /** Whether a server still has the transactions that were recorded for it. */
    private boolean hasKeptTransactions(HostPort server) {
        ServerStatus before = known.getOrDefault(server, ServerStatus.UNKNOWN);
        ServerStatus now = view.get(server).server();
        ServerHistory history = history(server);
        return before.run().isEmpty()
                || before.run().equals(now.run())
                || (now.continues(before) && now.continues(history.received()) && !history.isReplaced());
    }

    /** The master that a member points to: the root of its sources, or itself if promoted. Null if it gives no evidence. */
    private @Nullable HostPort masterOf(HostPort server) {
        ProbeResult probe = view.get(server);
        if (!probe.isReachable() || !isMember(server)) {
            return null;
        }
        if (probe.writable() && !probe.receiving()) {
            boolean isAlwaysWritable = published.equals(probe.source()) && promotedMillis(server) > lastWritableMillis;
            return isAlwaysWritable ? null : server;
        }
        HostPort root = view.rootOf(server, published);
        return view.get(probe.source()).writable() || root.equals(server) ? probe.source() : root;
    }

    /** Whether no other member points to another master, and no other server has become writable since the master last was. */
    private boolean isUncontested(HostPort server) {
        return !anyOther(other -> !other.equals(server)
                && (masterOf(other) == null
                        ? view.get(other).writable() && history(other).changedMillis() < lastWritableMillis
                        : !server.equals(masterOf(other))));
    }

    private boolean hasRepointedReplicas(HostPort server) {
        // ignore a replica that was repointed long ago, when the server was only an intermediate master
        long changedMillis =
                Math.min(master.history().changedMillis(), history(server).changedMillis());
        long since = Math.min(MEMBERSHIP_GRACE_MILLIS, REPLICA_SKEW_MILLIS + changedMillis);
        boolean isRepointed = anyOther(replica -> !replica.equals(server)
                && server.equals(masterOf(replica))
                && history(replica).repointedMillis() < (isDead ? lastWritableMillis : since));
        return isRepointed
                && (isWritable ? server.equals(masterOf(server)) : hasData(server))
                && (isDead || (isAbandonedFor(server) && isUncontested(server)));
    }

    /**
     * Whether the reachable master replicates from the server, or has no replicas left. If it does not report a replica
     * count (MySQL), it must have been read-only for a while.
     */
    private boolean isAbandonedFor(HostPort server) {
        if (master.receiving()
                && server.equals(master.source())
                && view.get(server).source() == null) {
            return true;
        }
        if (master.server().replicas() < 0) {
            return master.isReachable() && !isWritable && lastWritableMillis >= REPLICA_SKEW_MILLIS;
        }
        Predicate<HostPort> isAccountedFor = member -> view.get(member).isReachable()
                // it was already down before the promotion
                || history(member).receivedMillis() > promotedMillis(server) + REPLICA_SKEW_MILLIS;
        return master.server().replicas() == 0
                && (!isWritable || known.keySet().stream().allMatch(isAccountedFor));
    }

    /** Whether a replica was promoted after the master had died, and no member points to another master. */
    private boolean wasPromoted(HostPort server) {
        return isMember(server)
                && promotedMillis(server) < lastWritableMillis
                && history(server).receivedMillis() <= lastWritableMillis + MEMBERSHIP_GRACE_MILLIS
                && isUncontested(server);
    }

    /** Age of a promotion. For a replica that was always writable, that is when its replication source was reset. */
    private long promotedMillis(HostPort server) {
        ServerHistory history = history(server);
        boolean wasDetached = published.equals(history.previousSource()) || known.containsKey(history.previousSource());
        return view.get(server).source() == null && wasDetached
                ? Math.min(history.changedMillis(), history.repointedMillis())
                : history.changedMillis();
    }

    /** Whether the old master was repointed to this server, or already replicated from it when it was promoted. */
    private boolean isSourceOfOldMaster(HostPort server) {
        if (!isSameServer
                || isVirtual
                || master.writable()
                || master.source() == null
                || !view.rootOf(master.source()).equals(server)
                || !(isMember(published) || hasData(server))) {
            return false;
        }
        boolean isPromoted = isMember(server) && history(server).changedMillis() <= lastWritableMillis;
        return lastWritableMillis < ServerHistory.NEVER
                ? master.history().repointedMillis() < lastWritableMillis || (master.receiving() && isPromoted)
                // after a restart of all nodes, the time of the repointing is unknown
                : master.receiving()
                        && others(other -> view.get(other).writable()).size() == 1;
    }

    /** Whether a server has the published master's data, as shown by its membership or its GTID set. */
    private boolean hasData(HostPort server) {
        return isMember(server) || required(server).stream().anyMatch(each -> hasReplicated(view.get(server), each));
    }

    /**
     * The last status of each replica that replicated until the end, or else of the master. A new master must contain
     * the GTID set of one of them.
     */
    private List<ServerStatus> required(HostPort server) {
        Set<HostPort> replicas = others(each -> !each.equals(server) && known.containsKey(each));
        long healthy = replicas.stream()
                .mapToLong(each -> history(each).receivedMillis())
                .min()
                .orElse(ServerHistory.NEVER);
        List<ServerStatus> last = replicas.stream()
                .filter(each -> history(each).receivedMillis() <= healthy + REPLICA_SKEW_MILLIS)
                // a replica that was repointed to the server already has newer transactions from it
                .map(each -> last(
                        each,
                        server.equals(masterOf(each))
                                ? ServerStatus.UNKNOWN
                                : history(each).received()))
                .toList();
        return last.isEmpty() ? List.of(last(published, master.history().written())) : last;
    }

    /** The more recent of a server's remembered status and its status in the Raft log. */
    private ServerStatus last(HostPort server, ServerStatus remembered) {
        ServerStatus before = known.getOrDefault(server, ServerStatus.UNKNOWN);
        return remembered.continues(before) ? remembered : before;
    }

    /**
     * Whether a server received these transactions through replication. A detached copy reuses the same sequence
     * numbers for its own transactions, so its executed set alone proves nothing.
     */
    private static boolean hasReplicated(ProbeResult server, ServerStatus required) {
        GtidSet received = server.history().received().executed();
        GtidSet all = required.position();
        return !all.isEmpty() // MySQL without GTIDs proves nothing
                && server.server().executed().contains(all)
                && (received.isEmpty() || received.contains(all));
    }

    /** Why a reported promotion of this server is rejected; null if it is accepted. */
    private @Nullable Verdict rejection(HostPort server) {
        ProbeResult probe = view.get(server);
        if (!probe.writable()) {
            String reason = probe.isReachable()
                    ? "is read-only"
                    : view.servers().containsKey(server) ? "cannot be probed: " + probe.note() : "is not monitored";
            return reject(server, Condition.NONE, reason);
        }
        if (probe.receiving()
                && !server.equals(view.get(probe.source()).source())
                && (isWritable || !published.equals(probe.source()))) {
            return reject(server, Condition.NONE, "still replicates from " + probe.source());
        }
        boolean isPostgres = probe.server().timeline() > 0;
        boolean isPromoted = probe.server().timeline()
                > last(published, master.history().written()).timeline();
        // a detached copy was writable before the master became read-only
        boolean isLater = isPromoted || promotedMillis(server) <= lastWritableMillis;
        boolean isRecent = lastWritableMillis < ServerHistory.NEVER
                && probe.history().receivedMillis()
                        <= lastWritableMillis + (isLater && !isDead ? MEMBERSHIP_GRACE_MILLIS : REPLICA_SKEW_MILLIS);
        boolean isOutdated = !isLater
                && anyOther(other ->
                        view.get(other).writable() && isMember(other) && promotedMillis(other) <= lastWritableMillis);
        if (isOutdated) {
            return reject(server, Condition.NONE, "was superseded by a later promotion");
        }
        // a server that was restored from a backup would still have the old timeline
        if (isRecent && isPromoted == isPostgres && known.containsKey(server) && hasKeptTransactions(server)) {
            return null;
        }
        List<ServerStatus> required = required(server);
        // a restored PostgreSQL backup reuses WAL positions
        boolean isAmbiguous = isWritable
                || (isPostgres && !isPromoted)
                || anyOther(other -> !other.equals(server) && view.get(other).writable() && isMember(other));
        if (isAmbiguous || required.stream().noneMatch(each -> hasReplicated(probe, each))) {
            return reject(
                    server,
                    Condition.MISSING_TRANSACTIONS,
                    describeGap(probe.server().position(), required.get(0).position()));
        }
        return probe.history().changedMillis() > master.history().changedMillis()
                ? reject(
                        server,
                        Condition.NONE,
                        "was promoted before the current master " + published + ", so the report is out of date")
                : null;
    }

    private static String describeGap(GtidSet executed, GtidSet required) {
        return "has " + (executed.isEmpty() ? "no transactions with a GTID" : executed)
                + (required.isEmpty() ? "" : "; it needs " + required);
    }

    private static Verdict reject(HostPort server, Condition condition, String reason) {
        return new Verdict(null, condition, reason, server);
    }

    /** The condition of a cluster whose published master stays. */
    private Verdict condition(Set<HostPort> writable) {
        if (!isSameServer) {
            return Verdict.keep(
                    master.server().isSameServerAs(master.history().written())
                            ? Condition.MISSING_TRANSACTIONS
                            : Condition.IDENTITY_CHANGED);
        }
        List<HostPort> rivals = writable.stream()
                .filter(server -> !isBelowMaster(server))
                // those that have the data first
                .sorted(Comparator.comparing((HostPort server) -> rejection(server) != null)
                        .thenComparing(HostPort::toString))
                .toList();
        return isWritable ? conditionWithWritableMaster(writable, rivals) : conditionWithoutWritableMaster(rivals);
    }

    /**
     * @param writable the other writable servers
     * @param rivals those of them that do not replicate from the master
     */
    private Verdict conditionWithWritableMaster(Set<HostPort> writable, List<HostPort> rivals) {
        ServerStatus status = master.server();
        if (status.blockedWrites() != null) {
            return about(Condition.WRITES_BLOCKED, published, "responds, but " + status.blockedWrites());
        }
        for (HostPort rival : rivals) {
            if (view.get(rival).server().executed().isUnrelatedTo(status.executed())) {
                return about(
                        Condition.ERRANT_TRANSACTIONS, rival, "accepts writes, and has the data of another cluster");
            }
        }
        if (!rivals.isEmpty()) {
            return about(
                    Condition.SPLIT_BRAIN, rivals.get(0), "is writable too, and does not replicate from " + published);
        }
        if (!writable.isEmpty()) {
            return about(Condition.WRITABLE_REPLICA, writable.iterator().next(), "is a replica, and accepts writes");
        }
        if (!view.hasRunningReplica(published)) {
            return Verdict.keep(Condition.NO_REPLICA);
        }
        boolean hasFailedProbe = anyOther(server -> view.get(server).state() == State.FAILED);
        return Verdict.keep(hasFailedProbe ? Condition.REPLICA_PROBE_FAILED : Condition.NONE);
    }

    private Verdict conditionWithoutWritableMaster(List<HostPort> rivals) {
        if (!view.servers().containsKey(published) && !view.aliases().containsKey(published)) {
            return about(Condition.MASTER_UNMONITORED, published, "is published, but not monitored");
        }
        if (!isDead && !master.isReachable()) {
            return new Verdict(
                    null,
                    master.isDown() ? Condition.UNREACHABLE_MASTER : Condition.MASTER_PROBE_FAILED,
                    master.note().isEmpty() ? "" : published + ": " + master.note());
        }
        if (!rivals.isEmpty()) {
            HostPort rival = rivals.get(0);
            Verdict rejection = rejection(rival);
            return rejection == null
                    ? about(
                            Condition.UNCONFIRMED_PROMOTION,
                            rival,
                            "is writable, but nothing confirms that it is the new master")
                    : about(
                            Condition.STALE_WRITABLE_SERVER,
                            rival,
                            "accepts writes, but cannot be the new master: it " + rejection.detail());
        }
        HostPort source = master.receiving() ? master.source() : null;
        boolean isStandby = source != null && !view.servers().containsKey(source);
        if (source != null
                && isStandby
                && anyOther(server -> view.get(server).receiving()
                        && source.equals(view.get(server).source()))) {
            return about(
                    Condition.MASTER_READ_ONLY,
                    source,
                    "seems to be the new master: all servers replicate from it. It is not monitored");
        }
        return Verdict.keep(
                isDead ? Condition.DEAD_MASTER : isStandby ? Condition.STANDBY_CLUSTER : Condition.MASTER_READ_ONLY);
    }

    private static Verdict about(Condition condition, HostPort server, String text) {
        return new Verdict(null, condition, server + " " + text, server);
    }

    /**
     * Computes the members: the master and its direct or indirect replicas. Membership changes only while the master is
     * healthy. A detached replica remains a member for another minute, because a failover tool may have promoted it; a
     * replica that is down or stopped remains one indefinitely.
     */
    public static Map<HostPort, ServerStatus> nextKnown(
            HostPort published, Map<HostPort, ServerStatus> before, ClusterView view) {
        PromotionDetector now = new PromotionDetector(published, before, view);
        Map<HostPort, ServerStatus> next = new HashMap<>();
        if (!now.isWritable && !now.isRepaired()) {
            before.forEach((server, old) -> next.put(
                    server, now.isReplicaAgain(server) ? view.get(server).server() : old));
            return next;
        }
        view.servers().forEach((server, probe) -> {
            boolean isReplica = probe.receiving() && now.isBelowMaster(server);
            ServerStatus old = before.get(server);
            if (server.equals(published) || isReplica) {
                next.put(server, probe.server());
            } else if (old != null && now.detachedMillis(server) <= MEMBERSHIP_GRACE_MILLIS) {
                next.put(server, old);
            }
        });
        return next;
    }

    /** Time since a replica became writable, or was repointed outside the cluster; 0 if it is only stopped or down. */
    private long detachedMillis(HostPort server) {
        ProbeResult probe = view.get(server);
        boolean hasForeignSource = probe.receiving() && probe.source() != null && !isBelowMaster(server);
        return probe.isReachable() && (probe.writable() || hasForeignSource)
                ? Math.min(probe.history().changedMillis(), probe.history().repointedMillis())
                : 0;
    }

    /**
     * Whether replicas have replicated for a minute from a master whose data changed, which means that an operator
     * repaired the cluster.
     */
    private boolean isRepaired() {
        GtidSet had = known.getOrDefault(published, ServerStatus.UNKNOWN).executed();
        return !isSameServer
                && !master.server().executed().isEmpty()
                && !had.isUnrelatedTo(master.server().executed())
                && anyOther(replica -> view.get(replica).receiving()
                        && published.equals(view.get(replica).source())
                        && history(replica).receivedMillis() < lastWritableMillis - MEMBERSHIP_GRACE_MILLIS);
    }

    /** Whether a replica was restarted as a replica, with its data. */
    private boolean isReplicaAgain(HostPort server) {
        ProbeResult probe = view.get(server);
        return !server.equals(published)
                && probe.isReachable()
                && !probe.writable()
                && !isMember(server)
                && hasKeptTransactions(server)
                && !probe.server().executed().isEmpty();
    }

    /** The same members, each with its status from when the master was last healthy. */
    public static Map<HostPort, ServerStatus> remembered(Map<HostPort, ServerStatus> known, ClusterView view) {
        Map<HostPort, ServerStatus> next = new HashMap<>(known);
        next.replaceAll((server, before) -> {
            ServerHistory history = view.get(server).history();
            ServerStatus last =
                    history.aliveMillis() < history.receivedMillis() ? history.written() : history.received();
            return last.run().equals(before.run()) ? last : before;
        });
        return next;
    }
}
