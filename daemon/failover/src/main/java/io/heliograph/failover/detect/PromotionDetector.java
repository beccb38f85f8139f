package io.heliograph.failover.detect;

import io.heliograph.command.failover.RoleState;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.explain.ReportText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.failover.topology.Evidence;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects a promotion that Heliograph did not perform. <b>The published master stays until the known servers of its
 * replication topology show another master, after it was last seen writable.</b> If the evidence is ambiguous, the
 * result is only a {@link Condition}. {@code docs/reference/topology.md} has the decision table.
 *
 * <p>Each known server (see {@link KnownServers}) points to a master: its replication source, or itself once it has
 * been promoted. {@link Evidence} lists what is sufficient. If the master stays, {@link ClusterHealth} gives the
 * condition.
 *
 * <p>All times are ages in milliseconds: the smaller of two is the more recent event.
 */
public final class PromotionDetector {

    /** Tolerance between events on different replicas, which are probed and repointed at different times. */
    private static final long REPLICA_SKEW_MILLIS = 10_000;

    /**
     * @param masterOrNull the new master; null to keep the published one
     * @param detail replaces the condition's description; may be empty
     * @param server the server that the condition is about; null for the master
     */
    public record Detection(
            @Nullable HostPort masterOrNull,
            Condition condition,
            String detail,
            @Nullable HostPort server) {

        public Detection(@Nullable HostPort masterOrNull, Condition condition, String detail) {
            this(masterOrNull, condition, detail, null);
        }

        public Detection(@Nullable HostPort masterOrNull, Condition condition) {
            this(masterOrNull, condition, "");
        }

        public static Detection keep(Condition condition) {
            return new Detection(null, condition);
        }

        /** The detail, or else the condition's description. */
        public String description() {
            return detail.isEmpty() ? ConditionText.describe(condition) : detail;
        }

        /** Whether a restored group waits for the operator to confirm the published master. */
        public boolean awaitsConfirmation() {
            return condition == Condition.UNCONFIRMED_MASTER && server == null;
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
        /** It was promoted after the old master had died, and no known server points to another master. */
        PROMOTED_AFTER_DEATH
    }

    private final KnownServers servers;
    private final HostPort published;
    private final ClusterView view;
    private final ProbeResult master;
    /** Time since the master was last seen writable. */
    private final long lastWritableMillis;

    private PromotionDetector(KnownServers servers) {
        this.servers = servers;
        this.published = servers.published;
        this.view = servers.view;
        this.master = servers.master;
        this.lastWritableMillis = servers.lastWritableMillis;
    }

    /**
     * @param known see {@link KnownServers#nextKnown}
     * @param roles affects only the condition, and never the choice of a new master
     * @param reported servers that hooks have reported as promoted
     */
    public static Detection decide(
            HostPort published,
            Map<HostPort, ServerStatus> known,
            RoleState roles,
            Set<HostPort> reported,
            ClusterView view) {
        return new PromotionDetector(new KnownServers(published, known, view)).decide(roles, reported);
    }

    /**
     * Why a report that a server has been promoted is not accepted.
     *
     * @param clause continues a sentence whose subject is that server
     * @param isEvidence false if there is nothing to compare
     */
    record Objection(String clause, boolean isEvidence) {}

    /** Compares a server with the published master. Empty if it may replace that master. */
    static Optional<Objection> objection(KnownServers servers, HostPort server) {
        PromotionDetector detector = new PromotionDetector(servers);
        return Optional.ofNullable(detector.rejection(server))
                .map(rejection -> rejection.condition() == Condition.DATA_CHANGED
                                && detector.required(server).stream().allMatch(GtidSet::isEmpty)
                        ? detector.comparedWithoutRequiredPosition(server)
                        : new Objection(rejection.detail(), true));
    }

    /**
     * Compares a server with the master's last known transactions, and with the master's replicas, which show what a
     * master had that is not monitored.
     */
    private Objection comparedWithoutRequiredPosition(HostPort server) {
        ServerStatus status = view.get(server).server();
        GtidSet missing = missing(servers, server);
        if (!missing.isEmpty() || history(server).isReplaced()) {
            return new Objection(ServerClauses.hasTooLittle(status.position(), missing), true);
        }
        List<GtidSet> positions = servers
                .others(other -> !other.equals(server)
                        && view.isReachable(other)
                        && published.equals(view.get(other).source()))
                .stream()
                .map(replica -> view.get(replica).server().position())
                .toList();
        boolean isRecent = history(server).receivedMillis() <= KnownServers.GRACE_MILLIS;
        return isRecent || positions.isEmpty() || positions.stream().anyMatch(status.executed()::contains)
                ? new Objection(ReportText.NOT_COMPARABLE, false)
                : new Objection(ServerClauses.hasTooLittle(status.position(), positions.get(0)), true);
    }

    /** What the published master had when it was last seen writable, and this server lacks. */
    static GtidSet missing(KnownServers servers, HostPort server) {
        return new PromotionDetector(servers)
                .last(servers.published, servers.master.history().written())
                .position()
                .subtract(servers.view.get(server).server().executed());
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
                        && published.equals(view.secondAddresses().get(before)))
                .findFirst();
    }

    /**
     * As {@link #returned(Collection, HostPort, ClusterView)}. Searches the history only if a server has two addresses.
     */
    public static Optional<HostPort> returned(ReplicatedState state, RegisteredCluster cluster, ClusterView view) {
        return view.secondAddresses().isEmpty()
                ? Optional.empty()
                : returned(replaced(state, cluster.alias()), cluster.master().address(), view);
    }

    /**
     * The addresses that detected or reported promotions have replaced, newest first, since any other change or the
     * return to one of them. Hooks give no reason, so a publish with one is the operator's choice of an address.
     */
    public static List<HostPort> replaced(ReplicatedState state, String alias) {
        List<HostPort> replaced = new ArrayList<>();
        for (MasterChange change : state.history().of(alias)) {
            boolean isPromotion = change.kind() == MasterChange.Kind.DETECTED
                    || (change.kind() == MasterChange.Kind.PUBLISHED
                            && change.reason().isEmpty());
            if (isPromotion && !replaced.contains(change.to())) {
                replaced.add(0, change.from());
            } else {
                replaced.clear();
            }
        }
        return replaced;
    }

    private Detection decide(RoleState roles, Set<HostPort> reported) {
        Set<HostPort> writable = servers.others(server -> view.get(server).writable());
        for (Evidence evidence : Evidence.values()) {
            List<HostPort> proven = writable.stream()
                    .filter(server -> switch (evidence) {
                        case REPORTED_BY_HOOK -> reported.contains(server) && rejection(server) == null;
                        case OLD_MASTER_REPOINTED -> isSourceOfOldMaster(server);
                        case REPLICAS_REPOINTED ->
                            view.reachedByMajority().contains(server) && hasRepointedReplicas(server);
                        case PROMOTED_AFTER_DEATH ->
                            view.reachedByMajority().contains(server) && servers.isDead && wasPromoted(server);
                    })
                    .toList();
            if (proven.size() == 1) {
                return new Detection(proven.get(0), servers.isWritable ? Condition.SPLIT_BRAIN : Condition.NONE);
            } else if (!proven.isEmpty()) {
                break;
            }
        }
        Detection now = new ClusterHealth(servers, roles, this::rejection).diagnose();
        return reported.stream()
                .filter(server -> !server.equals(published))
                .flatMap(server -> Stream.ofNullable(rejection(server)))
                .findFirst()
                .map(rejection -> {
                    String reason = ConditionText.promotionRejected(rejection.server(), rejection.detail());
                    // advice and command are about the server of the condition
                    return rejection.condition() == Condition.NONE
                            ? new Detection(null, now.condition(), reason + "; " + now.description(), now.server())
                            : new Detection(null, rejection.condition(), reason, rejection.server());
                })
                .orElse(now);
    }

    private ServerHistory history(HostPort server) {
        return view.get(server).history();
    }

    /**
     * The master that a known server points to: the root of its sources, or itself if promoted. Null if it gives no
     * evidence.
     */
    private @Nullable HostPort masterOf(HostPort server) {
        ProbeResult probe = view.get(server);
        if (!probe.isReachable() || !servers.isRecognized(server)) {
            return null;
        }
        if (probe.writable() && !probe.receiving()) {
            boolean isAlwaysWritable = published.equals(probe.source()) && promotedMillis(server) > lastWritableMillis;
            return isAlwaysWritable ? null : server;
        }
        HostPort root = view.rootOf(server, published);
        return view.get(probe.source()).writable() || root.equals(server) ? probe.source() : root;
    }

    /**
     * Whether no other known server points to another master, and no other server has become writable since the master
     * last was.
     */
    private boolean isUncontested(HostPort server) {
        return !servers.anyOther(other -> !other.equals(server)
                && (masterOf(other) == null ? hasBecomeWritable(other) : !server.equals(masterOf(other))));
    }

    /**
     * Whether a server became writable after the master last was. One that has failed since may still have taken
     * writes.
     */
    private boolean hasBecomeWritable(HostPort server) {
        ServerHistory history = history(server);
        boolean wasWritable =
                view.isReachable(server) ? view.get(server).writable() : history.aliveMillis() < lastWritableMillis;
        return wasWritable && history.changedMillis() < lastWritableMillis;
    }

    private boolean hasRepointedReplicas(HostPort server) {
        // ignore a replica that was repointed long ago, when the server was only an intermediate master
        long changedMillis =
                Math.min(master.history().changedMillis(), history(server).changedMillis());
        long since = Math.min(KnownServers.GRACE_MILLIS, REPLICA_SKEW_MILLIS + changedMillis);
        // beside a writable master, a server that was detached long before it got a replica is a copy
        long notAfter = servers.isWritable ? promotedMillis(server) - REPLICA_SKEW_MILLIS : 0;
        boolean isRepointed = servers.anyOther(replica -> !replica.equals(server)
                && server.equals(masterOf(replica))
                && history(replica).repointedMillis() >= notAfter
                && history(replica).repointedMillis() < (servers.isDead ? lastWritableMillis : since));
        return isRepointed
                && (servers.isWritable ? server.equals(masterOf(server)) : hasData(server))
                && (servers.isDead || (isAbandonedFor(server) && isUncontested(server)));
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
            return master.isReachable() && !servers.isWritable && lastWritableMillis >= REPLICA_SKEW_MILLIS;
        }
        Predicate<HostPort> isAccountedFor = other -> view.get(other).isReachable()
                // it was already down before the promotion
                || history(other).receivedMillis() > promotedMillis(server) + REPLICA_SKEW_MILLIS;
        return master.server().replicas() == 0
                && (!servers.isWritable || servers.known.keySet().stream().allMatch(isAccountedFor));
    }

    /** Whether a replica was promoted after the master had died, and no known server points to another master. */
    private boolean wasPromoted(HostPort server) {
        return servers.isRecognized(server)
                && promotedMillis(server) < lastWritableMillis
                && history(server).receivedMillis() <= lastWritableMillis + KnownServers.GRACE_MILLIS
                && isUncontested(server);
    }

    /** Age of a promotion. For a replica that was always writable, that is when its replication source was reset. */
    private long promotedMillis(HostPort server) {
        ServerHistory history = history(server);
        boolean wasDetached =
                published.equals(history.previousSource()) || servers.known.containsKey(history.previousSource());
        return view.get(server).source() == null && wasDetached
                ? Math.min(history.changedMillis(), history.repointedMillis())
                : history.changedMillis();
    }

    /** Whether the old master was repointed to this server, or already replicated from it when it was promoted. */
    private boolean isSourceOfOldMaster(HostPort server) {
        if (!servers.isSameServer
                || servers.isVirtual
                || master.writable()
                || master.source() == null
                || (history(server).isReplaced() && !servers.isRecognized(server))
                || !view.rootOf(master.source()).equals(server)
                || !(servers.isRecognized(published) || hasData(server))) {
            return false;
        }
        boolean isPromoted = servers.isRecognized(server) && history(server).changedMillis() <= lastWritableMillis;
        String idAsMaster = master.history().written().id();
        boolean hasNewId =
                !idAsMaster.isEmpty() && !idAsMaster.equals(master.server().id());
        // the time of the repointing is unknown after a restart of all nodes, or a rebuild that changed the master's id
        boolean isTimeUnknown = lastWritableMillis >= ServerHistory.NEVER || (hasNewId && servers.isRecognized(server));
        boolean isOnlyWritable =
                servers.others(other -> view.get(other).writable()).size() == 1;
        // MySQL replicates even from a source that has lost its data
        boolean isOnlyPossibleMaster = master.receiving() && isOnlyWritable && hasData(server);
        return (lastWritableMillis < ServerHistory.NEVER
                        && (master.history().repointedMillis() < lastWritableMillis
                                || (master.receiving() && isPromoted)))
                || (isTimeUnknown && isOnlyPossibleMaster);
    }

    /** Whether a server has the published master's data, as shown by the Raft log or its GTID set. */
    private boolean hasData(HostPort server) {
        return servers.isRecognized(server)
                || required(server).stream().anyMatch(each -> hasReplicated(view.get(server), each));
    }

    /**
     * The last position of each replica that replicated until the end, or else of the master. A new master must contain
     * one of them.
     */
    private List<GtidSet> required(HostPort server) {
        Set<HostPort> replicas = servers.others(each -> !each.equals(server) && servers.known.containsKey(each));
        long healthy = replicas.stream()
                .mapToLong(each -> history(each).receivedMillis())
                .min()
                .orElse(ServerHistory.NEVER);
        List<GtidSet> last = replicas.stream()
                .filter(each -> history(each).receivedMillis() <= healthy + REPLICA_SKEW_MILLIS)
                .map(each -> server.equals(masterOf(each))
                        ? beforeRepointing(each, server)
                        : last(each, history(each).received()).position())
                .toList();
        return last.isEmpty()
                ? List.of(last(published, master.history().written()).position())
                : last;
    }

    /**
     * The recorded position of a replica, without what it has received from its new source. A source refuses a replica
     * that is ahead of it, except on MySQL.
     */
    private GtidSet beforeRepointing(HostPort replica, HostPort source) {
        GtidSet recorded = last(replica, ServerStatus.UNKNOWN).position();
        GtidSet inherited =
                recorded.subtract(recorded.of(view.get(source).server().id()));
        ServerStatus status = view.get(source).server();
        GtidSet current = view.get(replica).server().position();
        // the recorded position can be hours old
        GtidSet notFromSource = current.subtract(current.of(status.id()));
        if (!view.get(replica).isConnected()) {
            return recorded.union(notFromSource);
        }
        boolean mayBeAhead = status.timeline() == 0 && Flavor.ofId(status.id()).servesDivergedReplicas();
        GtidSet required = mayBeAhead ? inherited.union(notFromSource) : inherited;
        return required.isEmpty() ? recorded : required;
    }

    /**
     * The more recent of a server's remembered status and its status in the Raft log. A node that has not reported may
     * have logged a later status of the same process.
     */
    private ServerStatus last(HostPort server, ServerStatus remembered) {
        ServerStatus before = servers.known.getOrDefault(server, ServerStatus.UNKNOWN);
        return remembered.continues(before) && remembered.executed().contains(before.position()) ? remembered : before;
    }

    /**
     * Whether a server received these transactions through replication. A detached copy reuses the sequence numbers
     * of its id for its own transactions, so for those its executed set alone proves nothing.
     */
    private static boolean hasReplicated(ProbeResult server, GtidSet required) {
        GtidSet received = server.history().received().executed();
        return !required.isEmpty() // MySQL without GTIDs proves nothing
                && server.server().executed().contains(required)
                && (received.isEmpty()
                        || received.contains(required.of(server.server().id())));
    }

    /** Why a reported promotion of this server is rejected; null if it is accepted. */
    private @Nullable Detection rejection(HostPort server) {
        ProbeResult probe = view.get(server);
        if (!probe.writable()) {
            String reason = probe.isReachable()
                    ? ServerClauses.READ_ONLY
                    : view.servers().containsKey(server)
                            ? ServerClauses.cannotBeProbed(probe.note())
                            : ServerClauses.UNMONITORED;
            return reject(server, Condition.NONE, reason);
        }
        // a replica that has only lost its connection to a working master has not been promoted
        boolean mayBeWorking = servers.isWritable || (!servers.isDead && !master.isReachable());
        boolean isReconnecting = mayBeWorking
                && published.equals(probe.source())
                && probe.server().isReplicating();
        if ((probe.receiving() || isReconnecting)
                && !server.equals(view.get(probe.source()).source())
                && (mayBeWorking || !published.equals(probe.source()))) {
            return reject(server, Condition.NONE, ServerClauses.stillReplicates(probe.source()));
        }
        boolean isPostgres = probe.server().timeline() > 0;
        boolean isPromoted = probe.server().timeline()
                > last(published, master.history().written()).timeline();
        // a detached copy was writable before the master became read-only
        boolean isLater = isPromoted || promotedMillis(server) <= lastWritableMillis;
        boolean isRecent = lastWritableMillis < ServerHistory.NEVER
                && probe.history().receivedMillis()
                        <= lastWritableMillis
                                + (isLater && !servers.isDead ? KnownServers.GRACE_MILLIS : REPLICA_SKEW_MILLIS);
        boolean isOutdated = !isLater
                && servers.anyOther(other -> view.get(other).writable()
                        && servers.isRecognized(other)
                        && promotedMillis(other) <= lastWritableMillis);
        if (isOutdated) {
            return reject(server, Condition.NONE, ServerClauses.SUPERSEDED);
        }
        boolean hasRival = servers.isWritable
                || servers.anyOther(
                        other -> !other.equals(server) && view.get(other).writable() && servers.isRecognized(other));
        // a restart alone can make a replica writable, so a report does not prefer it to a rival
        boolean isTrusted = servers.isRecognized(server) || (!hasRival && servers.known.containsKey(server));
        // a server that was restored from a backup would still have the old timeline
        if (isRecent && isPromoted == isPostgres && isTrusted && servers.hasKeptTransactions(server)) {
            return null;
        }
        List<GtidSet> required = required(server);
        // a restored PostgreSQL backup reuses WAL positions
        boolean isAmbiguous = hasRival || (isPostgres && !isPromoted);
        boolean hasAll = required.stream().anyMatch(each -> hasReplicated(probe, each));
        if (isAmbiguous || !hasAll) {
            boolean hasTheGtids = required.stream()
                    .anyMatch(
                            each -> !each.isEmpty() && probe.server().executed().contains(each));
            return reject(
                    server,
                    Condition.DATA_CHANGED,
                    hasTheGtids && hasRival
                            ? ServerClauses.HAS_RIVAL
                            : ServerClauses.hasTooLittle(probe.server().position(), required.get(0)));
        }
        return probe.history().changedMillis() > master.history().changedMillis()
                ? reject(server, Condition.NONE, ServerClauses.promotedEarlier(published))
                : null;
    }

    private static Detection reject(HostPort server, Condition condition, String reason) {
        return new Detection(null, condition, reason, server);
    }
}
