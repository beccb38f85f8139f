package io.heliograph.daemon.reparent;

import io.heliograph.command.Reparent;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.daemon.topology.ProbeResult;
import io.heliograph.db.GtidSet;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules of a switchover or failover, as a pure function of the replicated state and the servers' status. The leader calls {@link #next}
 * in a loop, and executes the actions.
 *
 * <p><b>Safety:</b> only the master in the replicated state may be made writable. A reparent has two phases. While demoting, no server may
 * be made writable. {@link Action.Publish} then commits the new master, and promotion begins. An abort publishes the old master instead.
 *
 * <p><b>Crashes:</b> the rules keep no state, and every action is idempotent, so that a new leader resumes where the previous one stopped.
 */
public final class ReparentRules {

    /** A switchover demotes the master only when the candidate is at most this many transactions behind. */
    private static final int MAX_BACKLOG = 50;
    /** A switchover that has not published the new master after this time is aborted. It also bounds some waits of a failover. */
    public static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** For this long, a failover favours the preferred candidate even if another one has less relay log to apply. */
    private static final Duration PREFERENCE_TIMEOUT = Duration.ofSeconds(1);

    public enum Statement {
        /** Make the master read-only; fails if a running statement delays that for a second. */
        DEMOTE("is being made read-only"),
        /** Make a former master read-only, and kill its client connections. */
        FENCE("is being made read-only, and its clients are being disconnected"),
        /** Stop the receiver thread only: MariaDB discards its relay log once both threads have stopped. */
        STOP_RECEIVER("is stopping its receiver thread"),
        START_APPLIER("is starting its applier thread"),
        /** Remove the replication source, and make the server writable. */
        PROMOTE("is being promoted"),
        /** Change the replication source, unless the server has transactions that the new source lacks. */
        REPOINT("is being repointed to the new master"),
        /** Start both replication threads, with semi-sync if the server is to send ACKs. */
        START_REPLICATION("is restarting replication");

        private final String text;

        Statement(String text) {
            this.text = text;
        }

        /** Progress text that follows the server's address. */
        String text() {
            return text;
        }
    }

    /** What the leader does next. */
    public sealed interface Action {
        /** Append a log entry that publishes this server as the master, and allows its promotion. */
        record Publish(HostPort server) implements Action {}

        /**
         * Append a log entry that completes the reparent.
         *
         * @param errantServers servers with transactions that the master lacks, which have not rejoined
         */
        record Complete(List<HostPort> errantServers) implements Action {}

        /**
         * @param source for {@link Statement#REPOINT}
         */
        record Run(HostPort server, Statement statement, @Nullable HostPort source) implements Action {
            Run(HostPort server, Statement statement) {
                this(server, statement, null);
            }
        }

        record Await(String reason) implements Action {}
    }

    private final HostPort master;
    private final List<HostPort> servers;
    /** Servers that must not be promoted. */
    private final Set<HostPort> noPromote;

    private final Preference preference;
    private final Duration elapsed;
    /** The reachable servers, each probed over the connection that holds its lock. */
    private final Map<HostPort, ProbeResult> view;

    /** Servers that replicated from the master, directly or indirectly, when it was last healthy. */
    private final List<HostPort> eligible;

    private ReparentRules(
            RegisteredCluster cluster, Map<HostPort, ProbeResult> view, Preference preference, Duration elapsed) {
        this.master = cluster.master().address();
        this.servers = cluster.monitoring().orElseThrow().servers();
        this.eligible = cluster.monitoring().orElseThrow().eligible();
        this.noPromote = new HashSet<>(cluster.policy().noPromote());
        Reparent reparent = cluster.reparentOrNull();
        if (reparent != null && reparent.kind() == Reparent.Kind.AUTOMATIC_FAILOVER) {
            noPromote.addAll(preference.excluded().keySet());
        }
        this.view = view;
        this.preference = preference;
        this.elapsed = elapsed;
    }

    /**
     * Returns the actions that are due now; they can run in parallel. The cluster must have a reparent in progress.
     *
     * @param view the reachable servers
     * @param preference ranks the candidates of a failover
     * @param elapsed time since this leader began or resumed the reparent
     */
    public static List<Action> next(
            RegisteredCluster cluster, Map<HostPort, ProbeResult> view, Preference preference, Duration elapsed) {
        ReparentRules rules = new ReparentRules(cluster, view, preference, elapsed);
        Reparent reparent = Objects.requireNonNull(cluster.reparentOrNull());
        if (reparent.phase() == Reparent.Phase.PROMOTING) {
            return rules.promote(reparent);
        }
        return List.of(reparent.isFailover() ? rules.demoteForFailover(reparent) : rules.demoteForSwitchover(reparent));
    }

    /**
     * Returns the repairs for a cluster with no reparent in progress: re-enabling semi-sync ACKs, and repointing orphaned replicas.
     *
     * @param view the reachable servers
     * @param dead servers that have been unreachable for long enough to count as dead
     */
    public static List<Action.Run> reconcile(
            RegisteredCluster cluster, Map<HostPort, ProbeResult> view, Set<HostPort> dead) {
        ReparentRules rules = new ReparentRules(cluster, view, Preference.NONE, Duration.ZERO);
        List<Action.Run> actions = rules.reenableAcks(cluster.semiSync());
        if (actions.isEmpty() && cluster.policy().isAutomatic()) {
            actions.addAll(rules.repointOrphans(dead));
        }
        return actions;
    }

    /** Repoints the replicas of a dead intermediate master to the master. */
    private List<Action.Run> repointOrphans(Set<HostPort> dead) {
        ProbeResult current = view.get(master);
        return current == null || !current.writable()
                ? List.of()
                : servers.stream()
                        .filter(server -> !server.equals(master) && view.containsKey(server))
                        .filter(server -> {
                            ProbeResult at = Objects.requireNonNull(view.get(server));
                            return isReceiverStarted(at)
                                    && !at.isConnected()
                                    && at.source() != null
                                    && dead.contains(at.source());
                        })
                        .map(server -> new Action.Run(server, Statement.REPOINT, master))
                        .toList();
    }

    /** The semi-sync servers that fence the old master. Empty for a manual failover, where the operator asserts that it is down. */
    private static List<HostPort> semiSyncServers(Reparent reparent) {
        return reparent.kind() == Reparent.Kind.AUTOMATIC_FAILOVER
                ? reparent.semiSync().servers()
                : List.of();
    }

    private static boolean isReceiverStarted(ProbeResult replica) {
        return replica.server().sources().stream().anyMatch(source -> source.isStarted());
    }

    /** Replicas that the operator has stopped, and that stay stopped. Excludes those that an unfinished reparent has stopped. */
    static List<HostPort> stopped(RegisteredCluster cluster, Map<HostPort, ProbeResult> view) {
        Reparent last = cluster.isReparenting() ? cluster.reparentOrNull() : null;
        return Stream.concat(
                        stopped(view)
                                .filter(server ->
                                        last == null || last.unrepointed().contains(server)),
                        last == null
                                ? Stream.of()
                                : last.unrepointed().stream()
                                        .filter(server -> cluster.isDemoting() || !view.containsKey(server)))
                .distinct()
                .toList();
    }

    private static Stream<HostPort> stopped(Map<HostPort, ProbeResult> view) {
        return view.entrySet().stream()
                .filter(each -> !each.getValue().server().sources().isEmpty()
                        && !isReceiverStarted(each.getValue())
                        && !isApplierRunning(each.getValue()))
                .map(Map.Entry::getKey);
    }

    private static boolean isApplierRunning(ProbeResult replica) {
        return replica.server().sources().stream().anyMatch(source -> source.isApplying());
    }

    private static boolean lacks(ProbeResult server, GtidSet other) {
        return !server.server().executed().contains(other);
    }

    /** Whether a server has received all transactions of the other one, except its errant ones. */
    private static boolean contains(ProbeResult server, ProbeResult other) {
        return server.server().retrieved().contains(other.server().retrieved().subtract(other.errant()));
    }

    /** A restarted replica may have lost acknowledged transactions with its relay log, so that only the leader re-enables its ACKs. */
    private List<Action.Run> reenableAcks(SemiSync semiSync) {
        List<Action.Run> actions = new ArrayList<>();
        for (HostPort server : semiSync.servers()) {
            ProbeResult at = view.get(server);
            if (at != null
                    && master.equals(at.source())
                    && isReceiverStarted(at)
                    && !at.server().isSemiSyncReplica()) {
                actions.add(new Action.Run(server, Statement.START_REPLICATION));
            }
        }
        return actions;
    }

    private Action demoteForSwitchover(Reparent reparent) {
        ProbeResult old = view.get(reparent.from());
        ProbeResult to = view.get(reparent.to());
        if (elapsed.compareTo(TIMEOUT) > 0) {
            return new Action.Publish(reparent.from());
        }
        if (old == null || to == null) {
            return new Action.Await((old == null ? reparent.from() : reparent.to()) + " is unreachable");
        }
        if (!to.errant().isEmpty()) {
            // checked in every round: it can inherit them from an intermediate master at any time
            return old.writable()
                    ? new Action.Await(reparent.to() + " has errant transactions: " + to.errant())
                    : new Action.Publish(reparent.from());
        }
        GtidSet executed = old.server().executed();
        if (old.writable()) {
            return executed.subtract(to.server().executed()).size() > MAX_BACKLOG
                    ? new Action.Await(reparent.to() + " has too much replication lag")
                    : new Action.Run(reparent.from(), Statement.DEMOTE);
        }
        return lacks(to, executed)
                ? new Action.Await(reparent.to() + " is applying the last transactions")
                : new Action.Publish(reparent.to());
    }

    /** True for a manual failover of a reachable master whose commits hang. */
    private static boolean isMasterHung(Reparent reparent) {
        return reparent.witnesses().contains(reparent.from());
    }

    private Action demoteForFailover(Reparent reparent) {
        ProbeResult old = view.get(reparent.from());
        if (old == null && isMasterHung(reparent) && elapsed.compareTo(TIMEOUT) <= 0) {
            return new Action.Await(reparent.from() + " is unreachable"); // it may still be writable
        }
        if (old != null && isMasterHung(reparent)) {
            if (old.writable()) {
                return new Action.Run(reparent.from(), Statement.FENCE);
            }
            // wait only until the timeout: a hung master may never send its last transactions
            Optional<Map.Entry<HostPort, ProbeResult>> behind = view.entrySet().stream()
                    .filter(each -> reparent.from().equals(each.getValue().source())
                            && isReceiverStarted(each.getValue())
                            && !contains(each.getValue(), old))
                    .findFirst();
            if (behind.isPresent() && elapsed.compareTo(TIMEOUT) <= 0) {
                return new Action.Await(behind.get().getKey() + " is receiving the last transactions");
            }
        }
        Map<HostPort, ProbeResult> members = members(reparent);
        Map.Entry<HostPort, ProbeResult> best = selectCandidate(reparent, members);
        for (HostPort server : servers) {
            ProbeResult at = view.get(server);
            if (at != null
                    && !server.equals(reparent.from())
                    && isReceiverStarted(at)
                    && !staysBelowIntermediate(server, reparent)) {
                ProbeResult donor = isDonor(at.source()) ? view.get(at.source()) : null;
                if (donor != null && !contains(at, donor) && best == null) {
                    return new Action.Await(server + " is receiving the last transactions from " + at.source());
                }
                if (isApplierRunning(at)) {
                    return new Action.Run(server, Statement.STOP_RECEIVER);
                }
                if (at.server().isPromotable()) {
                    return new Action.Run(server, Statement.START_APPLIER);
                }
                // not promotable, and its applier is stopped: stopping the receiver would discard its relay log
            }
        }
        for (HostPort server : reparent.witnesses()) {
            if (!view.containsKey(server) && !server.equals(reparent.from())) {
                return new Action.Await(
                        server + " has become unreachable, and may have transactions that the others lack");
            }
        }
        if (!view.containsKey(reparent.from()) && !isFenced(reparent)) {
            return new Action.Await(fencingBlocker(reparent));
        }
        if (best == null) {
            return catchUpFromDonor(reparent, members);
        }
        return best.getKey().equals(reparent.from())
                ? new Action.Publish(best.getKey())
                : Objects.requireNonNullElse(drainRelayLog(best), new Action.Publish(best.getKey()));
    }

    /** The action that drains a server's relay log; null if it is drained. */
    private static @Nullable Action drainRelayLog(Map.Entry<HostPort, ProbeResult> server) {
        ProbeResult at = server.getValue();
        if (!lacks(at, at.server().retrieved())) {
            return null;
        }
        return isApplierRunning(at)
                ? new Action.Await(server.getKey() + " is applying its relay log")
                : new Action.Run(server.getKey(), Statement.START_APPLIER);
    }

    /**
     * Whether enough semi-sync replicas have stopped receiving that the old master cannot commit, and that every acknowledged transaction
     * is on a reachable server.
     */
    private boolean isFenced(Reparent reparent) {
        List<HostPort> semiSyncServers = semiSyncServers(reparent).stream()
                .filter(server -> !server.equals(reparent.from()))
                .toList();
        long stopped = semiSyncServers.stream()
                .map(view::get)
                .filter(at -> at != null && !isReceiverStarted(at) && hasKeptAcknowledged(at, reparent.samples()))
                .count();
        return stopped
                > semiSyncServers.size() - Math.max(1, reparent.semiSync().requiredAcks());
    }

    /** Explains why {@link #isFenced} is false. */
    private String fencingBlocker(Reparent reparent) {
        List<HostPort> others = semiSyncServers(reparent).stream()
                .filter(server -> !server.equals(reparent.from()))
                .toList();
        return others.stream()
                .filter(server -> !view.containsKey(server))
                .findFirst()
                .map(server -> server + " is unreachable, and may have transactions that the others lack")
                .or(() -> others.stream()
                        .filter(server ->
                                !hasKeptAcknowledged(Objects.requireNonNull(view.get(server)), reparent.samples()))
                        .findFirst()
                        .map(server ->
                                server + " was restarted, and may have lost transactions that no other replica has"))
                .orElse("the receiver threads of the replicas are still running");
    }

    /**
     * Whether a replica still has every transaction that it acknowledged. A restart can discard the relay log, so that the replica must
     * contain a sample of the master that was taken after its start.
     */
    private static boolean hasKeptAcknowledged(ProbeResult replica, List<Reparent.Sample> samples) {
        return samples.stream()
                .filter(sample -> sample.time() > replica.server().started())
                .findFirst()
                .map(sample -> replica.server().retrieved().contains(GtidSet.parse(sample.position())))
                .orElse(false);
    }

    /**
     * Selects one of the most advanced servers: the old master if it is back, else the operator's candidate, else the preferred one. After
     * {@link #PREFERENCE_TIMEOUT}, the shortest relay log outranks the preference. Returns null if none can be promoted.
     */
    private Map.@Nullable Entry<HostPort, ProbeResult> selectCandidate(
            Reparent reparent, Map<HostPort, ProbeResult> members) {
        return members.entrySet().stream()
                .filter(each -> isPromotable(each)
                        && isMostAdvanced(reparent, each.getValue(), members)
                        && (!allowsDataLoss(reparent) || hasReceivedSamples(each.getValue(), reparent.samples())))
                .min(Comparator.comparing((Map.Entry<HostPort, ProbeResult> each) ->
                                !each.getKey().equals(master) && !each.getKey().equals(reparent.to()))
                        .thenComparing(
                                each -> elapsed.compareTo(PREFERENCE_TIMEOUT) < 0 ? preference.rank(each.getKey()) : 0)
                        .thenComparing(each -> each.getValue()
                                .server()
                                .retrieved()
                                .subtract(each.getValue().server().executed())
                                .size())
                        .thenComparing(each -> preference.rank(each.getKey())))
                .orElse(null);
    }

    /** True for an automatic failover with asynchronous replication, which can lose committed transactions. */
    static boolean allowsDataLoss(Reparent reparent) {
        return reparent.kind() == Reparent.Kind.AUTOMATIC_FAILOVER
                && reparent.semiSync().requiredAcks() == 0;
    }

    /** Whether a server has received the GTID set of every sample. */
    static boolean hasReceivedSamples(ProbeResult server, List<Reparent.Sample> samples) {
        return samples.stream()
                .allMatch(sample -> server.server().retrieved().contains(GtidSet.parse(sample.position())));
    }

    private boolean isPromotable(Map.Entry<HostPort, ProbeResult> server) {
        return server.getValue().server().isPromotable()
                && server.getValue().errant().isEmpty()
                && !noPromote.contains(server.getKey());
    }

    /** Whether a server has received every transaction that another member may have acknowledged. */
    private static boolean isMostAdvanced(Reparent reparent, ProbeResult server, Map<HostPort, ProbeResult> members) {
        List<HostPort> semiSyncServers = semiSyncServers(reparent);
        return members.entrySet().stream()
                .filter(other -> semiSyncServers.isEmpty()
                        || semiSyncServers.contains(other.getKey())
                        || other.getValue().server().isPromotable())
                .allMatch(other -> contains(server, other.getValue()));
    }

    /** Only a no-promote server, the donor, has the last transactions: a candidate replicates from it until it has caught up. */
    private Action catchUpFromDonor(Reparent reparent, Map<HostPort, ProbeResult> members) {
        Map.Entry<HostPort, ProbeResult> next = members.entrySet().stream()
                .filter(each -> isPromotable(each) && each.getValue().source() != null)
                .findFirst()
                .orElse(null);
        Map.Entry<HostPort, ProbeResult> donor = members.entrySet().stream()
                .filter(each -> isDonor(each.getKey())
                        && each.getValue().server().isPromotable()
                        && each.getValue().errant().isEmpty() // errant transactions would spread
                        && isMostAdvanced(reparent, each.getValue(), members))
                .findFirst()
                .orElse(null);
        if (next == null || donor == null) {
            Optional<HostPort> other = members.entrySet().stream()
                    .filter(each -> isDonor(each.getKey())
                            && !each.getValue().errant().isEmpty()
                            && isMostAdvanced(reparent, each.getValue(), members))
                    .map(Map.Entry::getKey)
                    .findFirst();
            if (other.isPresent()) {
                return new Action.Await("only " + other.get()
                        + " has the last transactions, but also errant ones that would spread: to discard both, shut it down,"
                        + " and fail over with --force");
            }
            return new Action.Await(
                    allowsDataLoss(reparent)
                            ? "every reachable replica would exceed the maximum data loss"
                            : "no candidate has the transactions of all other replicas");
        }
        // drain both relay logs first: repointing discards the candidate's, and the donor sends only applied
        // transactions
        return Stream.of(next, donor)
                .flatMap(each -> Stream.ofNullable(drainRelayLog(each)))
                .findFirst()
                .orElseGet(() -> new Action.Run(next.getKey(), Statement.REPOINT, donor.getKey()));
    }

    private boolean isDonor(@Nullable HostPort server) {
        return server != null && noPromote.contains(server) && !server.equals(master);
    }

    /**
     * The old master and its replicas, in order of preference. If the previous reparent had not repointed any replica yet, the master
     * before it and its replicas hold the acknowledged transactions instead.
     */
    private Map<HostPort, ProbeResult> members(Reparent reparent) {
        boolean hasReplicas =
                view.containsKey(master) || view.values().stream().anyMatch(each -> master.equals(each.source()));
        HostPort before = reparent.earlierMaster();
        HostPort first = hasReplicas || before == null ? master : before;
        Map<HostPort, ProbeResult> members = new LinkedHashMap<>();
        Stream.concat(Stream.of(first, reparent.to()), servers.stream()).forEach(name -> {
            ProbeResult server = name.equals(reparent.from()) && isMasterHung(reparent) ? null : view.get(name);
            if (server != null
                    && (name.equals(first)
                            || first.equals(server.source())
                            || isDonor(server.source())
                            || (before == null && isOrphan(name, server, reparent)))) {
                members.put(name, server);
            }
        });
        return members;
    }

    /** Whether a server replicated from an intermediate master that is unreachable, too. */
    private boolean isOrphan(HostPort name, ProbeResult server, Reparent reparent) {
        HostPort source = server.source();
        return source != null
                && eligible.contains(name)
                && eligible.contains(source)
                && !source.equals(reparent.from())
                && !view.containsKey(source);
    }

    /** Whether a server stays below its intermediate master. A semi-sync replica never does: it must replicate from the master. */
    private boolean staysBelowIntermediate(HostPort server, Reparent reparent) {
        HostPort source = Objects.requireNonNull(view.get(server)).source();
        ProbeResult above = source == null ? null : view.get(source);
        return source != null
                && above != null
                && !above.writable()
                && above.source() != null
                && mayStayBelow(source, server, reparent);
    }

    /**
     * Whether a server stays below an intermediate master that missed this round of probes. That one is alive, and may be busy being
     * repointed. Its source is unknown, so that this applies only until {@link #TIMEOUT}.
     */
    private boolean staysBelowUnprobed(HostPort server, Reparent reparent) {
        ProbeResult at = Objects.requireNonNull(view.get(server));
        HostPort source = at.source();
        return source != null
                && elapsed.compareTo(TIMEOUT) <= 0
                && at.receiving()
                && servers.contains(source)
                && !view.containsKey(source)
                && mayStayBelow(source, server, reparent);
    }

    private boolean mayStayBelow(HostPort source, HostPort server, Reparent reparent) {
        return !source.equals(master)
                && !source.equals(reparent.from())
                && !source.equals(reparent.earlierMaster())
                && !isDonor(source)
                && !reparent.semiSync().servers().contains(server);
    }

    private List<Action> promote(Reparent reparent) {
        ProbeResult promoted = view.get(master);
        if (promoted == null) {
            return List.of(new Action.Await(master + " is unreachable"));
        }
        List<Action> actions = new ArrayList<>();
        if (!promoted.writable() || promoted.source() != null) {
            actions.add(new Action.Run(master, Statement.PROMOTE));
        }
        List<HostPort> errantServers = new ArrayList<>();
        for (HostPort server : servers) {
            ProbeResult at = view.get(server);
            if (server.equals(master) || (at != null && !at.isReachable())) {
                continue; // another name of the same server
            }
            boolean isRepointed = at != null
                    && (master.equals(at.source())
                            || staysBelowIntermediate(server, reparent)
                            || staysBelowUnprobed(server, reparent));
            if (at == null) {
                actions.add(new Action.Await(server + " is unreachable"));
            } else if (at.writable() && !master.equals(at.source())) {
                actions.add(new Action.Run(server, Statement.FENCE));
            } else if (isRepointed
                    && server.equals(reparent.from())
                    && lacks(promoted, at.server().everOriginated())) {
                errantServers.add(server); // a privileged client wrote there after the demotion
            } else if (isRepointed) {
                if (!reparent.unrepointed().contains(server)
                        && (!isReceiverStarted(at)
                                || !isApplierRunning(at)
                                || (!at.server().isSemiSyncReplica()
                                        && reparent.semiSync().servers().contains(server)))) {
                    actions.add(new Action.Run(server, Statement.START_REPLICATION));
                }
            } else if (lacks(promoted, at.server().retrieved().subtract(at.errant()))) {
                errantServers.add(server);
            } else {
                actions.add(new Action.Run(server, Statement.REPOINT, master));
            }
        }
        return actions.isEmpty() ? List.of(new Action.Complete(errantServers)) : actions;
    }
}
