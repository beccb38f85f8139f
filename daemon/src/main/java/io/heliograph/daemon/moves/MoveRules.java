package io.heliograph.daemon.moves;

import io.heliograph.command.Move;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.topology.Observation;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.db.History;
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
 * How the master of a cluster moves to another server. The leader calls {@link #next} again and again, and performs the actions.
 *
 * <p><b>Safety:</b> the replicated state names the only server that may be opened, which means made writable. A move has two phases. While
 * it is closing, no server may be opened. Then {@link Action.Name} names the new master, and publishes it. To give up, it names the old one.
 *
 * <p><b>Crashes:</b> the rules keep no state, and every action can be repeated. So a new leader continues where the last one stopped.
 */
public final class MoveRules {

    /** A planned switch begins to stop writes when the new master lacks no more than these. */
    private static final int FEW = 50;
    /** After this time, a planned switch is given up. */
    public static final Duration LIMIT = Duration.ofSeconds(10);
    /** For so long, a failover waits for the preferred server to apply what it has received. */
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    public enum Statement {
        /** Make it read-only, unless a statement prevents that for a second. */
        FREEZE("becomes read-only"),
        /** Make it read-only, and close its client connections. */
        CLOSE("becomes read-only, and its clients are ended"),
        /** Stop receiving, and go on applying: MariaDB forgets the rest when both have stopped. */
        STOP_RECEIVING("stops receiving"),
        APPLY("applies what it has received"),
        /** Stop replicating, and accept writes. */
        OPEN("begins to accept writes"),
        /** Replicate from another server, unless it has transactions that the other one lacks. */
        FOLLOW("begins to follow the new master"),
        /** Receive, apply and acknowledge again. */
        RESUME("goes on replicating");

        private final String text;

        Statement(String text) {
            this.text = text;
        }

        /** What the server does then. */
        String text() {
            return text;
        }
    }

    /** What the leader does next. */
    public sealed interface Action {
        /** Append a log entry that names the server that may be opened, and publishes it. */
        record Name(HostPort server) implements Action {}

        /**
         * Append a log entry that ends the move.
         *
         * @param differing servers that have writes which the master lacks, and do not follow it
         */
        record End(List<HostPort> differing) implements Action {}

        /**
         * @param source for {@link Statement#FOLLOW}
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
    /** Servers that do not become the master. */
    private final Set<HostPort> never;

    private final Preference preference;
    /** Since the move began. */
    private final Duration elapsed;
    /** What the servers say. The leader asks on the connection that has the server's lock. */
    private final Map<HostPort, Observation> view;

    /** Servers that replicated from the master, directly or not, when it was last seen healthy. */
    private final List<HostPort> eligible;

    private MoveRules(
            RegisteredCluster cluster, Map<HostPort, Observation> view, Preference preference, Duration elapsed) {
        this.master = cluster.master().address();
        this.servers = cluster.watch().orElseThrow().servers();
        this.eligible = cluster.watch().orElseThrow().eligible();
        this.never = new HashSet<>(cluster.policy().never());
        Move move = cluster.moveOrNull();
        if (move != null && move.kind() == Move.Kind.AUTOMATIC) {
            never.addAll(preference.excluded().keySet());
        }
        this.view = view;
        this.preference = preference;
        this.elapsed = elapsed;
    }

    /**
     * The actions that can be performed now, at the same time.
     *
     * @param view the servers that respond
     * @param preference who should become the master
     * @param elapsed since the move began
     */
    public static List<Action> next(
            RegisteredCluster cluster, Map<HostPort, Observation> view, Preference preference, Duration elapsed) {
        MoveRules rules = new MoveRules(cluster, view, preference, elapsed);
        Move move = Objects.requireNonNull(cluster.moveOrNull());
        if (move.phase() == Move.Phase.OPENING) {
            return rules.open(move);
        }
        return List.of(move.isFailover() ? rules.closeForFailover(move) : rules.closeForSwitch(move));
    }

    /**
     * What to do for a cluster whose master does not move.
     *
     * @param gone servers that have not responded for long
     */
    public static List<Action.Run> tend(
            RegisteredCluster cluster, Map<HostPort, Observation> view, Set<HostPort> gone) {
        MoveRules rules = new MoveRules(cluster, view, Preference.NONE, Duration.ZERO);
        List<Action.Run> actions = rules.acknowledgeAgain(cluster.semiSync());
        if (actions.isEmpty() && cluster.policy().isAutomatic()) {
            actions.addAll(rules.adopt(gone));
        }
        return actions;
    }

    /** Replicas of a replica that is gone follow the master instead. */
    private List<Action.Run> adopt(Set<HostPort> gone) {
        Observation leader = view.get(master);
        return leader == null || !leader.writable()
                ? List.of()
                : servers.stream()
                        .filter(server -> !server.equals(master) && view.containsKey(server))
                        .filter(server -> {
                            Observation at = Objects.requireNonNull(view.get(server));
                            return isStarted(at)
                                    && !at.isConnected()
                                    && at.source() != null
                                    && gone.contains(at.source());
                        })
                        .map(server -> new Action.Run(server, Statement.FOLLOW, master))
                        .toList();
    }

    /** Servers whose acknowledgement counts. A person says that the old master is off: then no other fence is needed. */
    private static List<HostPort> acknowledging(Move move) {
        return move.kind() == Move.Kind.AUTOMATIC ? move.semiSync().servers() : List.of();
    }

    private static boolean isStarted(Observation replica) {
        return replica.server().sources().stream().anyMatch(source -> source.isStarted());
    }

    /** Replicas that a person has stopped. They stay so. During a failover, Heliograph stops others, too. */
    static List<HostPort> stopped(RegisteredCluster cluster, Map<HostPort, Observation> view) {
        Move last = cluster.isMoving() ? cluster.moveOrNull() : null;
        return Stream.concat(
                        stopped(view)
                                .filter(server ->
                                        last == null || last.differing().contains(server)),
                        last == null
                                ? Stream.of()
                                : last.differing().stream()
                                        .filter(server -> cluster.isClosing() || !view.containsKey(server)))
                .distinct()
                .toList();
    }

    private static Stream<HostPort> stopped(Map<HostPort, Observation> view) {
        return view.entrySet().stream()
                .filter(each -> !each.getValue().server().sources().isEmpty()
                        && !isStarted(each.getValue())
                        && !isApplying(each.getValue()))
                .map(Map.Entry::getKey);
    }

    private static boolean isApplying(Observation replica) {
        return replica.server().sources().stream().anyMatch(source -> source.isApplying());
    }

    private static boolean lacks(Observation server, History other) {
        return !server.server().executed().hasAllOf(other);
    }

    /** Whether a server has received what the other one has, except for that one's own transactions. */
    private static boolean hasAllOf(Observation server, Observation other) {
        return server.server().retrieved().hasAllOf(other.server().retrieved().without(other.own()));
    }

    /**
     * A replica that was restarted may have forgotten acknowledged writes. It acknowledges new ones only after the leader has seen it.
     */
    private List<Action.Run> acknowledgeAgain(SemiSync semiSync) {
        List<Action.Run> actions = new ArrayList<>();
        for (HostPort server : semiSync.servers()) {
            Observation at = view.get(server);
            if (at != null
                    && master.equals(at.source())
                    && isStarted(at)
                    && !at.server().isAcknowledging()) {
                actions.add(new Action.Run(server, Statement.RESUME));
            }
        }
        return actions;
    }

    private Action closeForSwitch(Move move) {
        Observation old = view.get(move.from());
        Observation to = view.get(move.to());
        if (elapsed.compareTo(LIMIT) > 0) {
            return new Action.Name(move.from());
        }
        if (old == null || to == null) {
            return new Action.Await((old == null ? move.from() : move.to()) + " does not respond");
        }
        if (!to.own().isUnknown()) {
            // it can get them from its source at any time, if that is a replica
            return old.writable()
                    ? new Action.Await(move.to() + " has writes of its own: " + to.own())
                    : new Action.Name(move.from());
        }
        History executed = old.server().executed();
        if (old.writable()) {
            return executed.without(to.server().executed()).size() > FEW
                    ? new Action.Await(move.to() + " is too far behind")
                    : new Action.Run(move.from(), Statement.FREEZE);
        }
        return lacks(to, executed)
                ? new Action.Await(move.to() + " applies the last writes")
                : new Action.Name(move.to());
    }

    /** Whether a person gives up a master that responds, but whose writes do not end. */
    private static boolean isGivenUp(Move move) {
        return move.witnesses().contains(move.from());
    }

    private Action closeForFailover(Move move) {
        Observation old = view.get(move.from());
        if (old == null && isGivenUp(move) && elapsed.compareTo(LIMIT) <= 0) {
            return new Action.Await(move.from() + " does not respond"); // it did a moment ago, and can be writable
        }
        if (old != null && isGivenUp(move)) {
            if (old.writable()) {
                return new Action.Run(move.from(), Statement.CLOSE);
            }
            // some of its last writes may never arrive
            Optional<Map.Entry<HostPort, Observation>> behind = view.entrySet().stream()
                    .filter(each -> move.from().equals(each.getValue().source())
                            && isStarted(each.getValue())
                            && !hasAllOf(each.getValue(), old))
                    .findFirst();
            if (behind.isPresent() && elapsed.compareTo(LIMIT) <= 0) {
                return new Action.Await(behind.get().getKey() + " gets the last writes");
            }
        }
        Map<HostPort, Observation> members = members(move);
        Map.Entry<HostPort, Observation> best = candidate(move, members);
        for (HostPort server : servers) {
            Observation at = view.get(server);
            if (at != null && !server.equals(move.from()) && isStarted(at) && !isBelow(server, move)) {
                Observation donor = isDonor(at.source()) ? view.get(at.source()) : null;
                if (donor != null && !hasAllOf(at, donor) && best == null) {
                    return new Action.Await(server + " gets the last writes from " + at.source());
                }
                if (isApplying(at)) {
                    return new Action.Run(server, Statement.STOP_RECEIVING);
                }
                if (at.server().canLead()) {
                    return new Action.Run(server, Statement.APPLY);
                }
                // it would forget what it has received, and counts for nothing
            }
        }
        for (HostPort server : move.witnesses()) {
            if (!view.containsKey(server) && !server.equals(move.from())) {
                return new Action.Await(server + " does not respond any more: it may have writes that the others lack");
            }
        }
        if (!view.containsKey(move.from()) && !isFenced(move)) {
            return new Action.Await(unfenced(move));
        }
        if (best == null) {
            return fetch(move, members);
        }
        return best.getKey().equals(move.from())
                ? new Action.Name(best.getKey())
                : Objects.requireNonNullElse(apply(best), new Action.Name(best.getKey()));
    }

    /** Lets a server apply what it has received; null if it has. */
    private static @Nullable Action apply(Map.Entry<HostPort, Observation> server) {
        Observation at = server.getValue();
        if (!lacks(at, at.server().retrieved())) {
            return null;
        }
        return isApplying(at)
                ? new Action.Await(server.getKey() + " applies what it has received")
                : new Action.Run(server.getKey(), Statement.APPLY);
    }

    /**
     * Whether the old master can get no acknowledgement any more, wherever it is, and each acknowledged write is on a server that responds.
     */
    private boolean isFenced(Move move) {
        List<HostPort> acknowledging = acknowledging(move).stream()
                .filter(server -> !server.equals(move.from()))
                .toList();
        long stopped = acknowledging.stream()
                .map(view::get)
                .filter(at -> at != null && !isStarted(at) && hasKept(at, move.samples()))
                .count();
        return stopped > acknowledging.size() - Math.max(1, move.semiSync().needed());
    }

    /** Why it is not clear that each acknowledged write is on a server that responds. */
    private String unfenced(Move move) {
        List<HostPort> others = acknowledging(move).stream()
                .filter(server -> !server.equals(move.from()))
                .toList();
        return others.stream()
                .filter(server -> !view.containsKey(server))
                .findFirst()
                .map(server -> server + " does not respond: it may have writes that the others lack")
                .or(() -> others.stream()
                        .filter(server -> !hasKept(Objects.requireNonNull(view.get(server)), move.samples()))
                        .findFirst()
                        .map(server -> server + " was restarted, and may have lost writes that nobody else has"))
                .orElse("the replicas still receive");
    }

    /** Whether a replica has all that it has acknowledged. A restart can lose received writes until it has caught up with a later sample. */
    private static boolean hasKept(Observation replica, List<Move.Sample> samples) {
        return samples.stream()
                .filter(sample -> sample.time() > replica.server().started())
                .findFirst()
                .map(sample -> replica.server().retrieved().hasAllOf(History.parse(sample.position())))
                .orElse(false);
    }

    /**
     * The server that has received the writes of all others: the old master if it is back, or the one that a person names, or else the
     * preferred one. If that one applies them slowly, it is the one that has the least to apply.
     */
    private Map.@Nullable Entry<HostPort, Observation> candidate(Move move, Map<HostPort, Observation> members) {
        return members.entrySet().stream()
                .filter(each -> canLead(each)
                        && hasAll(move, each.getValue(), members)
                        && (!isLosing(move) || hasKnown(each.getValue(), move.samples())))
                .min(Comparator.comparing((Map.Entry<HostPort, Observation> each) ->
                                !each.getKey().equals(master) && !each.getKey().equals(move.to()))
                        .thenComparing(each -> elapsed.compareTo(PATIENCE) < 0 ? preference.rank(each.getKey()) : 0)
                        .thenComparing(each -> each.getValue()
                                .server()
                                .retrieved()
                                .without(each.getValue().server().executed())
                                .size())
                        .thenComparing(each -> preference.rank(each.getKey())))
                .orElse(null);
    }

    /** Whether acknowledged writes may be lost: replication is asynchronous, and nobody says that the master is off. */
    static boolean isLosing(Move move) {
        return move.kind() == Move.Kind.AUTOMATIC && move.semiSync().needed() == 0;
    }

    /** Whether a server has what a master is known to have had. */
    static boolean hasKnown(Observation server, List<Move.Sample> samples) {
        return samples.stream()
                .allMatch(sample -> server.server().retrieved().hasAllOf(History.parse(sample.position())));
    }

    private boolean canLead(Map.Entry<HostPort, Observation> server) {
        return server.getValue().server().canLead()
                && server.getValue().own().isUnknown()
                && !never.contains(server.getKey());
    }

    /** Whether a server has all writes that may have been acknowledged. */
    private static boolean hasAll(Move move, Observation server, Map<HostPort, Observation> members) {
        List<HostPort> acknowledging = acknowledging(move);
        return members.entrySet().stream()
                .filter(other -> acknowledging.isEmpty()
                        || acknowledging.contains(other.getKey())
                        || other.getValue().server().canLead())
                .allMatch(other -> hasAllOf(server, other.getValue()));
    }

    /** Only a server that never becomes the master has the last writes: the next master gets them from there. */
    private Action fetch(Move move, Map<HostPort, Observation> members) {
        Map.Entry<HostPort, Observation> next = members.entrySet().stream()
                .filter(each -> canLead(each) && each.getValue().source() != null)
                .findFirst()
                .orElse(null);
        Map.Entry<HostPort, Observation> donor = members.entrySet().stream()
                .filter(each -> isDonor(each.getKey())
                        && each.getValue().server().canLead()
                        && each.getValue().own().isUnknown() // they would spread
                        && hasAll(move, each.getValue(), members))
                .findFirst()
                .orElse(null);
        if (next == null || donor == null) {
            Optional<HostPort> other = members.entrySet().stream()
                    .filter(each -> isDonor(each.getKey())
                            && !each.getValue().own().isUnknown()
                            && hasAll(move, each.getValue(), members))
                    .map(Map.Entry::getKey)
                    .findFirst();
            if (other.isPresent()) {
                return new Action.Await("only " + other.get()
                        + " has the last writes, and it also has writes of its own, which would spread: to lose both, stop it, and"
                        + " add --force");
            }
            return new Action.Await(
                    isLosing(move)
                            ? "no replica that responds has what the master had: more would be lost than allowed"
                            : "no server that can be the master has the writes of all others");
        }
        // with the connection to the old source, a server forgets what it has not applied, and sends only what it has
        return Stream.of(next, donor)
                .flatMap(each -> Stream.ofNullable(apply(each)))
                .findFirst()
                .orElseGet(() -> new Action.Run(next.getKey(), Statement.FOLLOW, donor.getKey()));
    }

    private boolean isDonor(@Nullable HostPort server) {
        return server != null && never.contains(server) && !server.equals(master);
    }

    /**
     * The old master and its replicas, in the order of preference. If nobody had followed it yet, the master before it and its replicas have
     * what was acknowledged.
     */
    private Map<HostPort, Observation> members(Move move) {
        boolean isFollowed =
                view.containsKey(master) || view.values().stream().anyMatch(each -> master.equals(each.source()));
        HostPort before = move.before();
        HostPort first = isFollowed || before == null ? master : before;
        Map<HostPort, Observation> members = new LinkedHashMap<>();
        Stream.concat(Stream.of(first, move.to()), servers.stream()).forEach(name -> {
            Observation server = name.equals(move.from()) && isGivenUp(move) ? null : view.get(name);
            if (server != null
                    && (name.equals(first)
                            || first.equals(server.source())
                            || isDonor(server.source())
                            || (before == null && isOrphan(name, server, move)))) {
                members.put(name, server);
            }
        });
        return members;
    }

    /** Whether a server replicated from a replica that is gone, too. */
    private boolean isOrphan(HostPort name, Observation server, Move move) {
        HostPort source = server.source();
        return source != null
                && eligible.contains(name)
                && eligible.contains(source)
                && !source.equals(move.from())
                && !view.containsKey(source);
    }

    /** Whether it replicates from another replica, and stays there. One whose acknowledgement counts must follow the master itself. */
    private boolean isBelow(HostPort server, Move move) {
        HostPort source = Objects.requireNonNull(view.get(server)).source();
        Observation above = source == null ? null : view.get(source);
        return source != null
                && above != null
                && !above.writable()
                && above.source() != null
                && mayStayBelow(source, server, move);
    }

    /**
     * Whether it receives from another replica that has not answered in this round: that one lives, and may be busy with its own move. Nobody
     * knows whom it follows, so that this counts only in the first seconds.
     */
    private boolean isBelowSilent(HostPort server, Move move) {
        Observation at = Objects.requireNonNull(view.get(server));
        HostPort source = at.source();
        return source != null
                && elapsed.compareTo(LIMIT) <= 0
                && at.receiving()
                && servers.contains(source)
                && !view.containsKey(source)
                && mayStayBelow(source, server, move);
    }

    private boolean mayStayBelow(HostPort source, HostPort server, Move move) {
        return !source.equals(master)
                && !source.equals(move.from())
                && !source.equals(move.before())
                && !isDonor(source)
                && !move.semiSync().servers().contains(server);
    }

    private List<Action> open(Move move) {
        Observation opened = view.get(master);
        if (opened == null) {
            return List.of(new Action.Await(master + " does not respond"));
        }
        List<Action> actions = new ArrayList<>();
        if (!opened.writable() || opened.source() != null) {
            actions.add(new Action.Run(master, Statement.OPEN));
        }
        List<HostPort> differing = new ArrayList<>();
        for (HostPort server : servers) {
            Observation at = view.get(server);
            if (server.equals(master) || (at != null && !at.isSeen())) {
                continue; // another name of the same server
            }
            boolean isFollowing =
                    at != null && (master.equals(at.source()) || isBelow(server, move) || isBelowSilent(server, move));
            if (at == null) {
                actions.add(new Action.Await(server + " does not respond"));
            } else if (at.writable() && !master.equals(at.source())) {
                actions.add(new Action.Run(server, Statement.CLOSE));
            } else if (isFollowing
                    && server.equals(move.from())
                    && lacks(opened, at.server().begunEver())) {
                differing.add(server); // somebody has written there since
            } else if (isFollowing) {
                if (!move.differing().contains(server)
                        && (!isStarted(at)
                                || !isApplying(at)
                                || (!at.server().isAcknowledging()
                                        && move.semiSync().servers().contains(server)))) {
                    actions.add(new Action.Run(server, Statement.RESUME));
                }
            } else if (lacks(opened, at.server().retrieved().without(at.own()))) {
                differing.add(server);
            } else {
                actions.add(new Action.Run(server, Statement.FOLLOW, master));
            }
        }
        return actions.isEmpty() ? List.of(new Action.End(differing)) : actions;
    }
}
