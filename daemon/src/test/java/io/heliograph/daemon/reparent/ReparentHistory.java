package io.heliograph.daemon.reparent;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverRestrictions;
import io.heliograph.command.Master;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.command.Reparent.Sample;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.reparent.ReparentRules.Action;
import io.heliograph.daemon.reparent.ReparentRules.Statement;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.daemon.topology.ProbeResult;
import io.heliograph.db.GtidSet;
import io.heliograph.db.ServerStatus;
import io.heliograph.db.ServerStatus.Source;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A seeded simulation of a cluster with semi-sync replication, or with asynchronous replication and a maximum data loss. Each of three data
 * centres has a node, a database server and an application. Servers crash, restart, lag, lose their relay logs and get errant transactions;
 * networks partition; leaders change, and deposed ones resume after a pause as if they still led.
 */
final class ReparentHistory {

    /** The rules of {@link ReparentRules}, and those of the executor. Tests remove one. */
    static class Rules {
        List<? extends Action> next(
                RegisteredCluster cluster, Map<HostPort, ProbeResult> view, Preference preference, Duration elapsed) {
            return cluster.reparentOrNull() == null
                    ? ReparentRules.reconcile(cluster, view, gone(cluster, view))
                    : ReparentRules.next(cluster, view, preference, elapsed);
        }

        private static Set<HostPort> gone(RegisteredCluster cluster, Map<HostPort, ProbeResult> view) {
            return cluster.monitoringOrNull().servers().stream()
                    .filter(server -> !view.containsKey(server))
                    .collect(Collectors.toSet());
        }

        /** Whether a statement needs the lock of its server, which a newer leader takes away. */
        boolean locks() {
            return true;
        }

        /** Whether a leader confirms its leadership between probing and acting. */
        boolean confirmsLeadership() {
            return true;
        }

        /** Whether a replica compares its GTID set with the new source's again after replication has stopped. */
        boolean comparesAgain() {
            return true;
        }

        /** Whether a replica acknowledges after a restart before the leader has seen it. */
        boolean acknowledgesAtOnce() {
            return false;
        }

        /** Whether the leader of a group commit is killed last; otherwise the rest of the group is told that it succeeded. */
        boolean killsGroupLeaderLast() {
            return true;
        }

        /** Whether servers start read-only. */
        boolean startsReadOnly() {
            return true;
        }
    }

    private static final GtidSet NOTHING = GtidSet.NONE;
    private static final Map<String, String> ACKNOWLEDGING = Map.of("rpl_semi_sync_replica_enabled", "ON");
    private static final int PLACES = 3;
    private static final int MOST_SERVERS = 4;
    private static final int FAULTS = 500;
    private static final int REPAIR = 400;
    private static final int MAX_OUTAGE = 60;
    private static final int DEAD_MASTER_TICKS = 8;
    private static final Duration TICK = Duration.ofMillis(400);
    private static final int COOLDOWN_TICKS = 60;

    private record Write(int origin, int number) {}

    private final class Database {
        final HostPort name;
        final int index;
        final int place;
        boolean isUp = true;
        /** Whether it stays down until the repair. */
        boolean isBroken;

        boolean isWritable;
        boolean receives = true;
        boolean applies = true;
        boolean acknowledges = true;

        @Nullable
        Database source;

        final List<Write> log = new ArrayList<>();
        final Deque<Write> relay = new ArrayDeque<>();
        final int[] executed = new int[MOST_SERVERS];
        final int[] received = new int[MOST_SERVERS];
        final Set<Write> own = new HashSet<>();
        final Map<Write, Set<Database>> waiting = new LinkedHashMap<>();
        int position;
        int demoting;
        int speed = 5;
        int started = -1000;
        int promotion;
        Object lock = this;

        Database(int index) {
            this.index = index;
            this.place = index % PLACES;
            this.name = new HostPort("db" + index, 3306);
        }

        void execute(Write write) {
            log.add(write);
            executed[write.origin()] = write.number();
        }

        Write write() {
            Write write = new Write(index, executed[index] + 1);
            execute(write);
            received[index] = write.number();
            return write;
        }

        void forgetReceived() {
            relay.clear();
            position = 0;
            System.arraycopy(executed, 0, received, 0, MOST_SERVERS);
        }

        void repoint(Database next) {
            source = next;
            isWritable = false;
            forgetReceived();
            receives = true;
            applies = true;
            acknowledges = true;
        }

        boolean has(Write write) {
            return executed[write.origin()] >= write.number();
        }

        boolean hasReceived(Write write) {
            return received[write.origin()] >= write.number();
        }

        /** Its errant transactions. */
        Set<Write> errantWrites() {
            return databases.stream()
                    .flatMap(each -> each.own.stream())
                    .filter(write -> hasReceived(write) && !master().has(write))
                    .collect(Collectors.toSet());
        }

        boolean hasMoreThan(Database other) {
            int[] mine = received.clone();
            errantWrites().forEach(write -> mine[write.origin()] = Math.min(mine[write.origin()], write.number() - 1));
            return IntStream.range(0, MOST_SERVERS).anyMatch(each -> mine[each] > other.executed[each]);
        }
    }

    private final class Node {
        final int place;
        boolean isUp = true;
        boolean leads;
        int pausedUntil;
        int busyUntil;
        int gone;
        Object session = new Object();
        RegisteredCluster known = state;
        HostPort sampled = state.master().address();
        final Deque<Seen> samples = new ArrayDeque<>();

        Node(int place) {
            this.place = place;
        }
    }

    /** A sample of a master's GTID set. */
    private record Seen(int time, int[] executed) {}

    private record Death(int database, int time) {}

    private record Sent(int time, Node node, Object session, Action action, @Nullable Reparent reparent) {}

    private final Random random;
    private final Rules rules;
    private final List<Database> databases;
    private RegisteredCluster state;
    private final List<Node> nodes;
    private final boolean[][] cutDatabases = new boolean[PLACES][PLACES];
    private final boolean[][] cutNodes = new boolean[PLACES][PLACES];
    private final Database[] connected = new Database[PLACES];
    private final Database[] published = new Database[PLACES];
    private final List<Sent> sent = new ArrayList<>();
    private final Set<Write> acknowledged = new HashSet<>();
    private final Map<Write, Integer> acknowledgedAt = new HashMap<>();
    /** The maximum data loss in ticks; 0 with semi-sync replication. */
    private final int maxDataLoss;
    /** The masters that a failover replaced, and when each died. */
    private final List<Death> deaths = new ArrayList<>();

    private final Set<String> violations = new TreeSet<>();
    private final Map<String, Integer> seen = new HashMap<>();
    private @Nullable Node leader;
    private int now;
    private int promotion;
    /** When a switchover times out. */
    private int deadline;

    private long reparents;
    private int lastFailover = -COOLDOWN_TICKS;
    private int lastAcknowledged;
    private boolean isFaulty;
    private boolean hasErrantServers;

    ReparentHistory(long seed, Rules rules) {
        this(seed, rules, 0);
    }

    ReparentHistory(long seed, Rules rules, int maxDataLoss) {
        this.maxDataLoss = maxDataLoss;
        this.random = new Random(seed * 0x9E3779B97F4A7C15L);
        this.rules = rules;
        // Odd seeds have a fourth server and need two ACKs. Every fourth seed has a no-promote fourth server, which
        // sends no ACKs in half of these.
        int more = (int) (seed % 2);
        boolean hasBackup = seed % 4 == 2;
        databases = IntStream.range(0, MOST_SERVERS - 1 + more + (hasBackup ? 1 : 0))
                .mapToObj(Database::new)
                .toList();
        Database first = databases.get(0);
        List<HostPort> names = databases.stream().map(database -> database.name).toList();
        List<HostPort> acknowledging = databases.stream()
                .filter(database -> seed % 8 != 6 || database.index < MOST_SERVERS - 1)
                .map(database -> database.name)
                .toList();
        List<HostPort> noPromote = hasBackup ? List.of(names.get(MOST_SERVERS - 1)) : List.of();
        state = new RegisteredCluster(
                "orders",
                first.name,
                "mysql/master",
                new Master(first.name, "", ""),
                Revision.NONE,
                0,
                new Monitoring(Monitoring.Kind.MYSQL, names, names),
                maxDataLoss > 0
                        ? FailoverPolicy.asynchronous(maxDataLoss, noPromote)
                        : FailoverPolicy.lossless(new SemiSync(acknowledging, 1 + more, 0), noPromote),
                null,
                FailoverRestrictions.NONE);
        nodes = IntStream.range(0, PLACES).mapToObj(Node::new).toList();
        databases.forEach(database -> database.source = database == first ? null : first);
        if (maxDataLoss > 0 && seed % 4 == 3) {
            databases.get(MOST_SERVERS - 1).source = databases.get(1); // below an intermediate master
        }
        first.isWritable = true;
        first.receives = false;
        first.applies = false;
        Arrays.fill(connected, first);
        Arrays.fill(published, first);
    }

    Set<String> violations() {
        return violations;
    }

    Map<String, Integer> seen() {
        return seen;
    }

    int acknowledgedWrites() {
        return acknowledged.size();
    }

    private boolean happens(double probability) {
        return random.nextDouble() < probability;
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private void count(String event) {
        seen.merge(event, 1, Integer::sum);
    }

    private Database master() {
        return database(state.master().address());
    }

    /** The server that was promoted last. */
    private Database newest() {
        return databases.stream()
                .filter(each -> each.promotion == promotion)
                .findFirst()
                .orElseThrow();
    }

    private Database database(HostPort name) {
        return databases.get(state.monitoringOrNull().servers().indexOf(name));
    }

    private boolean acknowledges(Database database) {
        return state.policy().semiSync().servers().contains(database.name);
    }

    private boolean reaches(int place, Database database) {
        return database.isUp && !cutDatabases[place][database.place];
    }

    private boolean reaches(Node one, Node other) {
        return one.isUp && other.isUp && !cutNodes[one.place][other.place];
    }

    private boolean hasQuorum(Node node) {
        int reached = 0;
        for (Node other : nodes) {
            reached += reaches(node, other) ? 1 : 0;
        }
        return reached > PLACES / 2;
    }

    // --- databases and applications

    private void writeFrom(int place) {
        Database database = connected[place];
        if (!reaches(place, database) || !database.isWritable) {
            // one application looks for a writable server by itself
            List<Database> writable = databases.stream()
                    .filter(each -> each.isWritable && reaches(place, each))
                    .toList();
            connected[place] = place == 0 && !writable.isEmpty() ? any(writable) : published[place];
        } else if (database.demoting == 0) {
            database.waiting.put(database.write(), new HashSet<>());
        }
    }

    private void replicate(Database replica) {
        Database source = replica.source;
        if (!replica.isUp || source == null) {
            return;
        }
        if (replica.receives && reaches(replica.place, source)) {
            for (int count = any(List.of(0, 2, 8, 30)); count > 0 && replica.position < source.log.size(); ) {
                Write write = source.log.get(replica.position++);
                if (replica.received[write.origin()] < write.number()) {
                    replica.received[write.origin()] = write.number();
                    replica.relay.add(write);
                    count--;
                    if (replica.acknowledges && acknowledges(replica) && source.waiting.containsKey(write)) {
                        source.waiting.get(write).add(replica);
                    }
                }
            }
        }
        for (int count = replica.applies ? random.nextInt(replica.speed + 1) : 0;
                count > 0 && !replica.relay.isEmpty();
                count--) {
            Write write = replica.relay.remove();
            replica.execute(write);
            if (databases.get(write.origin()).own.contains(write) && source.source == null) {
                violations.add("an errant transaction has spread");
            }
        }
    }

    private void acknowledge(Database database) {
        if (!database.isUp) {
            return;
        }
        database.waiting.entrySet().removeIf(write -> {
            if (write.getValue().size() < state.policy().semiSync().requiredAcks()) {
                return false;
            }
            acknowledged.add(write.getKey());
            acknowledgedAt.put(write.getKey(), now);
            lastAcknowledged = now;
            // the last acknowledgement can come late for a write that another replica had received before it was
            // stopped
            if (maxDataLoss == 0 && database.promotion < promotion && !newest().has(write.getKey())) {
                violations.add("a former master acknowledges a write that the new one lacks");
            }
            return true;
        });
        if (database.demoting > 0) {
            database.demoting--;
            if (database.waiting.isEmpty()) {
                database.isWritable = false;
                database.demoting = 0;
            }
        }
    }

    private void run(Database database, Statement statement, @Nullable HostPort source) {
        count(statement.toString());
        switch (statement) {
            case DEMOTE -> database.demoting = 3;
            case FENCE -> {
                database.isWritable = false;
                if (!rules.killsGroupLeaderLast()) {
                    database.waiting.keySet().stream().skip(1).forEach(acknowledged::add);
                }
                database.waiting.clear();
            }
            case STOP_RECEIVER -> {
                database.receives = false;
                database.acknowledges = false;
            }
            case START_APPLIER -> database.applies = true;
            case PROMOTE -> {
                // an automatic failover that has begun meanwhile already assumes that the master may be writable
                boolean isDemoting =
                        state.isDemoting() && state.reparentOrNull().kind() != Reparent.Kind.AUTOMATIC_FAILOVER;
                if (database != master() || isDemoting) {
                    violations.add("a server is promoted that the log does not name");
                }
                database.source = null;
                database.receives = false;
                database.applies = false;
                database.forgetReceived();
                database.isWritable = true;
                database.promotion = ++promotion;
            }
            case REPOINT -> {
                Database next = database(source);
                if (rules.comparesAgain() && database.hasMoreThan(next)) {
                    database.receives = false;
                    database.acknowledges = false;
                } else {
                    database.repoint(next);
                }
            }
            case START_REPLICATION -> {
                database.receives = true;
                database.applies = true;
                database.acknowledges = true;
            }
        }
    }

    // --- the group

    /** Appends an entry if the node leads, and the entry still fits. */
    private boolean append(Node node, @Nullable Reparent expected, RegisteredCluster next) {
        Reparent reparent = state.reparentOrNull();
        boolean isExpected = expected == null
                ? !state.isDemoting()
                : reparent != null && reparent.id() == expected.id() && reparent.phase() == expected.phase();
        if (node != leader || !hasQuorum(node) || !isExpected) {
            return false;
        }
        state = next;
        return true;
    }

    private static RegisteredCluster with(RegisteredCluster cluster, HostPort master, @Nullable Reparent reparent) {
        return new RegisteredCluster(
                cluster.alias(),
                cluster.name(),
                cluster.prefix(),
                new Master(master, "", ""),
                cluster.revision(),
                0,
                cluster.monitoringOrNull(),
                cluster.policy(),
                reparent,
                cluster.restrictions());
    }

    private Reparent begun(
            Reparent.Kind kind, Database from, HostPort to, RegisteredCluster cluster, List<Sample> samples) {
        deadline = now + (int) ReparentRules.TIMEOUT.dividedBy(TICK);
        return new Reparent(
                ++reparents,
                kind,
                from.name,
                to,
                Reparent.Phase.DEMOTING,
                kind == Reparent.Kind.MANUAL_FAILOVER ? null : before(cluster),
                kind == Reparent.Kind.MANUAL_FAILOVER
                        ? databases.stream()
                                .filter(each -> each != from)
                                .map(each -> each.name)
                                .toList()
                        : List.of(),
                cluster.policy().semiSync(),
                List.of(),
                samples,
                "",
                "");
    }

    private void elect() {
        if (leader != null && (!hasQuorum(leader) || leader.pausedUntil > now + 4 || happens(.004))) {
            leader = null; // the old one may not know it
        }
        if (leader == null && happens(.3)) {
            List<Node> able = nodes.stream()
                    .filter(node -> hasQuorum(node) && node.pausedUntil <= now)
                    .toList();
            if (!able.isEmpty()) {
                leader = any(able);
                leader.leads = true;
                leader.busyUntil = 0;
                leader.session = new Object();
            }
        }
        for (Node node : nodes) {
            if (node != leader && node.pausedUntil <= now && happens(hasQuorum(node) ? .3 : .02)) {
                node.leads = false;
            }
            if (hasQuorum(node) && (node == leader || !node.leads)) {
                node.known = state;
            }
        }
    }

    private Map<HostPort, ProbeResult> probe(Node node) {
        Map<HostPort, ProbeResult> view = new HashMap<>();
        for (Database database : databases) {
            if (reaches(node.place, database)) {
                if (database.lock != node.session) {
                    database.lock = node.session;
                    database.demoting = 0; // the connection of the old leader ends, and its statement, too
                }
                boolean isReparenting = node.known.reparentOrNull() != null;
                view.put(
                        database.name,
                        observed(
                                database.isWritable,
                                database.source == null ? null : database.source.name,
                                database.receives,
                                database.applies,
                                database.acknowledges,
                                isReparenting ? gtids(database.executed) : NOTHING,
                                isReparenting ? gtids(database.received) : NOTHING,
                                isReparenting ? errantGtids(database) : NOTHING,
                                maxDataLoss > 0 || acknowledges(database),
                                database.started));
            }
        }
        return view;
    }

    /**
     * A probe result.
     *
     * @param own errant transactions
     * @param isPromotable whether it has binary logs, and neither a filter nor a delay
     */
    static ProbeResult observed(
            boolean isWritable,
            @Nullable HostPort source,
            boolean receives,
            boolean applies,
            boolean acknowledges,
            GtidSet executed,
            GtidSet received,
            GtidSet own,
            boolean isPromotable,
            long started) {
        List<Source> sources = source == null
                ? List.of()
                : List.of(new Source("", source.host(), 3306, receives, receives, applies, 0, received, ""));
        return ProbeResult.reachable(isWritable, source, receives)
                .with(new ServerStatus(
                        "",
                        "",
                        0,
                        0,
                        executed,
                        NOTHING,
                        "",
                        -1,
                        isWritable,
                        sources,
                        List.of(),
                        isPromotable ? List.of() : List.of("has no binary log"),
                        List.of(),
                        null,
                        started,
                        acknowledges ? ACKNOWLEDGING : Map.of()))
                .with(own);
    }

    private static GtidSet gtids(int[] last) {
        Map<String, Long> origins = new HashMap<>();
        for (int origin = 0; origin < MOST_SERVERS; origin++) {
            if (last[origin] > 0) {
                origins.put(Integer.toString(origin), (long) last[origin]);
            }
        }
        return GtidSet.upTo(origins);
    }

    private static GtidSet errantGtids(Database database) {
        Set<Write> own = database.errantWrites();
        return GtidSet.parse(
                own.stream().map(write -> write.origin() + ":" + write.number()).collect(Collectors.joining(",")));
    }

    /** A server in the data centre of the master comes first. */
    private Preference preference(RegisteredCluster cluster) {
        int place = database(cluster.master().address()).place;
        return new Preference(
                List.of(),
                databases.stream()
                        .filter(each -> each.place == place)
                        .map(each -> each.name)
                        .collect(Collectors.toSet()),
                Map.of());
    }

    private void lead(Node node) {
        if (node.pausedUntil > now || node.busyUntil > now) {
            return;
        }
        RegisteredCluster cluster = node.known;
        if (!cluster.isDemoting() && begin(node, cluster)) {
            return;
        }
        Duration elapsed = ReparentRules.TIMEOUT.plus(TICK.multipliedBy(now - deadline));
        List<? extends Action> actions = rules.next(cluster, probe(node), preference(cluster), elapsed);
        actions.stream()
                .filter(Action.Publish.class::isInstance)
                .forEach(action -> checkNearest(node, cluster, database(((Action.Publish) action).server())));
        if (isFaulty && happens(.1)) {
            node.pausedUntil = now + 5 + random.nextInt(95); // between probing and acting
        }
        for (Action action : actions) {
            boolean isRun = action instanceof Action.Run;
            if (isRun && rules.confirmsLeadership() && (node != leader || !hasQuorum(node))) {
                node.leads = false;
                return;
            }
            int delay = Math.max(node.pausedUntil - now, isRun ? any(List.of(0, 0, 0, 1, 5)) : 0);
            sent.add(new Sent(now + delay, node, node.session, action, cluster.reparentOrNull()));
            node.busyUntil = Math.max(node.busyUntil, now + delay + 1);
        }
    }

    /** After a failover, the master is in the same data centre if a server there has all that the new one has. */
    private void checkNearest(Node node, RegisteredCluster cluster, Database next) {
        Database old = database(cluster.reparentOrNull().from());
        if (cluster.reparentOrNull().kind() != Reparent.Kind.AUTOMATIC_FAILOVER || next.place == old.place) {
            return;
        }
        for (Database each : databases) {
            if (each.place == old.place
                    && each != old
                    && reaches(node.place, each)
                    && each.source == old
                    && !cluster.policy().noPromote().contains(each.name)
                    && (maxDataLoss > 0 || acknowledges(each))
                    && each.errantWrites().isEmpty()
                    && each.relay.isEmpty()
                    && IntStream.range(0, MOST_SERVERS)
                            .allMatch(origin -> each.received[origin] >= next.received[origin])) {
                violations.add("a server in another data centre becomes the master, although one there has the same");
            }
        }
        count("left the data centre");
    }

    private void arrive() {
        List<Sent> due = sent.stream().filter(each -> each.time() <= now).toList();
        sent.removeAll(due);
        for (Sent each : due) {
            if (!each.node().isUp) {
                continue;
            }
            if (each.action() instanceof Action.Run run) {
                Database database = database(run.server());
                if (reaches(each.node().place, database) && (!rules.locks() || database.lock == each.session())) {
                    run(database, run.statement(), run.source());
                }
            } else if (each.action() instanceof Action.Publish name && each.reparent() != null) {
                Reparent reparent = each.reparent();
                Reparent next = reparent.promoting(name.server(), "");
                if (append(each.node(), reparent, with(state, name.server(), next))) {
                    count((name.server().equals(reparent.from()) ? "aborted: " : "promoted: ")
                            + (reparent.isFailover() ? "failover" : "switchover"));
                }
            } else if (each.action() instanceof Action.Complete end) {
                hasErrantServers = !end.errantServers().isEmpty();
                append(each.node(), each.reparent(), with(state, state.master().address(), null));
            }
        }
    }

    /** Begins a failover if the master is dead, or occasionally a switchover. */
    private boolean begin(Node node, RegisteredCluster cluster) {
        Database master = database(cluster.master().address());
        List<Node> reports =
                nodes.stream().filter(other -> reaches(node, other)).toList();
        boolean isDead = reports.size() > PLACES / 2
                && reports.stream().noneMatch(other -> reaches(other.place, master))
                && databases.stream()
                        .noneMatch(each ->
                                each.isUp && each.receives && each.source == master && reaches(each.place, master));
        int last = reports.stream()
                .filter(other -> other.sampled.equals(cluster.master().address()) && !other.samples.isEmpty())
                .mapToInt(other -> other.samples.getLast().time())
                .max()
                .orElse(-1);
        boolean isRestarted = cluster.reparentOrNull() == null
                && reaches(node.place, master)
                && !master.isWritable
                && last >= 0
                && master.started > last;
        node.gone = isDead || isRestarted ? node.gone + 1 : 0;
        if (node.gone >= DEAD_MASTER_TICKS && last >= 0 && now - lastFailover >= COOLDOWN_TICKS) {
            List<Sample> samples = reports.stream()
                    .filter(other -> other.sampled.equals(cluster.master().address())
                            && !other.samples.isEmpty()
                            && other.samples.getLast().time() == last)
                    .findFirst()
                    .orElseThrow()
                    .samples
                    .stream()
                    .map(each -> new Sample(each.time(), gtids(each.executed()).toString()))
                    .toList();
            int death = isRestarted ? last : now - node.gone;
            if (maxDataLoss > 0) {
                samples = requiredSamples(node, master, samples, death);
                if (samples.isEmpty()) {
                    return false;
                }
            }
            Reparent reparent = begun(Reparent.Kind.AUTOMATIC_FAILOVER, master, master.name, cluster, samples);
            if (append(
                    node,
                    cluster.reparentOrNull(),
                    with(cluster, cluster.master().address(), reparent))) {
                deaths.add(new Death(master.index, death));
                lastFailover = now;
                count("failover");
                return true;
            }
        }
        if (!isFaulty || cluster.reparentOrNull() != null || !happens(.05)) {
            return false;
        }
        if (!master.isUp) {
            return beginManualFailover(node, cluster, master);
        }
        Database to = any(databases);
        boolean isPossible = !cluster.policy().noPromote().contains(to.name)
                && (to.source == master || (to.source != null && to.source.source == master && to.source.receives))
                && to.receives
                && to.applies
                && to.errantWrites().isEmpty()
                && reaches(node.place, to)
                && reaches(node.place, master)
                && master.isWritable;
        Reparent reparent = begun(Reparent.Kind.SWITCHOVER, master, to.name, cluster, List.of());
        return isPossible && append(node, null, with(cluster, master.name, reparent));
    }

    /** The sample that a candidate must contain. Empty unless most replicas have lost the master, and one of them contains it. */
    private List<Sample> requiredSamples(Node node, Database master, List<Sample> samples, int death) {
        List<Database> replicas =
                databases.stream().filter(each -> each != master).toList();
        List<Database> lost =
                replicas.stream().filter(each -> reaches(node.place, each)).toList();
        return !reaches(node.place, master) && lost.size() <= replicas.size() / 2
                ? List.of()
                : samples.stream()
                        .filter(sample -> sample.time() >= death - maxDataLoss)
                        .limit(1)
                        .filter(sample -> databases.stream()
                                .anyMatch(each -> reaches(node.place, each)
                                        && gtids(each.received).contains(GtidSet.parse(sample.position()))))
                        .toList();
    }

    private boolean mayBeLost(Write write) {
        return deaths.stream()
                .anyMatch(death -> maxDataLoss > 0
                        && death.database() == write.origin()
                        && acknowledgedAt.getOrDefault(write, 0) >= death.time() - maxDataLoss);
    }

    /** A manual failover. Every replica must be reachable, and together they must have every acknowledged write. */
    private boolean beginManualFailover(Node node, RegisteredCluster cluster, Database master) {
        List<Database> replicas =
                databases.stream().filter(each -> each != master).toList();
        boolean isPossible = replicas.stream().allMatch(each -> reaches(node.place, each))
                && acknowledged.stream().allMatch(write -> replicas.stream().anyMatch(each -> each.hasReceived(write)));
        Reparent reparent = begun(Reparent.Kind.MANUAL_FAILOVER, master, master.name, cluster, List.of());
        if (!isPossible || !append(node, null, with(cluster, master.name, reparent))) {
            return false;
        }
        master.isBroken = true; // it stays down
        count("manual failover");
        return true;
    }

    /** The previous master, if its reparent is incomplete. */
    private static @Nullable HostPort before(RegisteredCluster cluster) {
        return cluster.reparentOrNull() == null
                ? null
                : cluster.reparentOrNull().from();
    }

    // --- faults

    private void fail() {
        Database database = any(databases);
        Node node = any(nodes);
        int place = random.nextInt(PLACES);
        int event = random.nextInt(1000);
        boolean isReparenting = state.isDemoting() || (state.reparentOrNull() != null && database.source != master());
        if (isReparenting && database.isUp && database.source != null && happens(.05)) {
            database.isUp = false; // a replica restarts during a reparent
            start(database);
        }
        if (event < 8) {
            if (database.isUp && databases.stream().filter(each -> each.isUp).count() > 1) {
                database.isUp = false;
                database.isBroken = happens(.4);
                database.waiting.clear();
            }
        } else if (event < 38) {
            start(database);
        } else if (event < 42) {
            node.isUp = false;
            node.leads = false;
            node.samples.clear();
            node.session = new Object();
        } else if (event < 72) {
            node.isUp = true;
        } else if (event < 82) {
            boolean[][] links = event < 77 ? cutDatabases : cutNodes;
            cut(links, place);
            if (event == 81) {
                cut(cutDatabases, place);
            }
        } else if (event < 107) {
            heal();
        } else if (event < 117) {
            database.speed = any(List.of(1, 2, 5, 5, 20));
        } else if (event < 118) {
            database.applies = false;
        } else if (event < 128) {
            database.applies = database.source != null;
        } else if (event < 129 && database.isUp && database.source != null && state.reparentOrNull() == null) {
            // an errant transaction
            database.own.add(database.write());
        }
    }

    private void start(Database database) {
        if (!database.isUp && (!database.isBroken || !isFaulty)) {
            database.isUp = true;
            database.started = now;
            database.lock = database;
            database.demoting = 0;
            database.isWritable = database.source == null && !rules.startsReadOnly();
            database.receives = database.source != null;
            database.applies = database.source != null;
            database.acknowledges = rules.acknowledgesAtOnce();
            boolean isManualFailover = state.reparentOrNull() != null
                    && !state.reparentOrNull().witnesses().isEmpty();
            if (happens(.5) && !isManualFailover) {
                database.forgetReceived();
            }
        }
    }

    private void cut(boolean[][] links, int place) {
        for (int other = 0; other < PLACES; other++) {
            if (other != place && happens(.9)) {
                links[place][other] = true;
                links[other][place] = true;
            }
        }
    }

    private void heal() {
        for (int place = 0; place < PLACES; place++) {
            Arrays.fill(cutDatabases[place], false);
            Arrays.fill(cutNodes[place], false);
        }
    }

    // --- time

    private void tick() {
        now++;
        if (isFaulty) {
            fail();
        }
        elect();
        for (Node node : nodes) {
            sample(node);
            if (node.isUp && node.leads) {
                lead(node);
            }
        }
        arrive();
        for (Node node : nodes) {
            boolean isBlank = state.isDemoting() && state.reparentOrNull().isFailover();
            Database target = master();
            if (hasQuorum(node) && !isBlank && published[node.place] != target && happens(.5)) {
                published[node.place] = target;
                connected[node.place] = target; // the proxy closes connections to the old one
            }
            if (happens(.6)) {
                writeFrom(node.place);
            }
        }
        databases.forEach(this::replicate);
        databases.forEach(this::acknowledge);
    }

    /** Samples the master's GTID set; keeps every tenth sample and the newest one. */
    private void sample(Node node) {
        Database master = database(node.known.master().address());
        if (!node.isUp || !reaches(node.place, master) || !master.isWritable) {
            return;
        }
        if (!node.sampled.equals(master.name)) {
            node.sampled = master.name;
            node.samples.clear();
        }
        if (!node.samples.isEmpty() && node.samples.getLast().time() % 10 != 0) {
            node.samples.removeLast();
        }
        while (!node.samples.isEmpty() && node.samples.getFirst().time() < now - 60) {
            node.samples.removeFirst();
        }
        node.samples.add(new Seen(now, master.executed.clone()));
    }

    ReparentHistory run() {
        isFaulty = true;
        for (int tick = 0; tick < FAULTS; tick++) {
            tick();
        }
        isFaulty = false;
        heal();
        databases.forEach(this::start);
        databases.forEach(database -> {
            database.speed = 30;
            database.applies = database.source != null;
        });
        nodes.forEach(node -> {
            node.isUp = true;
            node.pausedUntil = 0;
        });
        for (int tick = 0; tick < REPAIR; tick++) {
            tick();
        }
        Database master = master();
        List<Write> lost =
                acknowledged.stream().filter(write -> !master.has(write)).toList();
        seen.merge("lost", lost.size(), Integer::sum);
        if (!lost.stream().allMatch(this::mayBeLost)) {
            violations.add("an acknowledged write is lost");
        }
        if (databases.stream()
                .anyMatch(each -> each.source == master && each.receives && each.applies && each.hasMoreThan(master))) {
            violations.add("a replica has errant transactions");
        }
        // the operator must promote a master that no node has a sample of, and rebuild replicas with errant
        // transactions
        boolean needsOperator = hasErrantServers
                || (master.isWritable ? state.reparentOrNull() != null : state.reparentOrNull() == null);
        if (now - lastAcknowledged > MAX_OUTAGE) {
            count("left to the operator");
            if (!needsOperator) {
                violations.add("there is no master in the end");
            }
        }
        return this;
    }
}
