package io.heliograph.daemon.topology;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverWishes;
import io.heliograph.command.Master;
import io.heliograph.command.Watch;
import io.heliograph.daemon.topology.MasterDecision.Verdict;
import io.heliograph.daemon.topology.Observation.State;
import io.heliograph.db.History;
import io.heliograph.db.Server.Source;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A random history of one cluster in three data centres: servers that fail, hang, return writable, empty or with old data, a failover
 * tool that works in steps and from any side of a partition, hooks that are late, wrong or missing, operators who make mistakes, and
 * nodes that observe, agree and publish.
 *
 * <p>One tick is a second. The seed decides everything.
 */
final class ClusterHistory {

    private static final int CENTRES = 3;
    private static final long FRESH_MILLIS = TopologyMonitor.FRESH.toMillis();
    /** Within this time, each replica was asked. */
    private static final int CALM_SECONDS = 6;

    /** How long a promoted server may wait for its publication. */
    static final int SOON = 5;

    private static final int LATE = 30;

    static final String PUBLISHED = "published";
    /** An address that leads to another server after a failover. */
    static final HostPort VIRTUAL = new HostPort("virtual", 3306);

    private static final List<HostPort> ADDRESSES =
            IntStream.range(0, 10).mapToObj(i -> new HostPort("db" + i, 3306)).toList();

    enum Kind {
        MYSQL,
        MARIADB,
        POSTGRESQL
    }

    /** The rules of the group. Tests replace one to see whether the histories find out. */
    static class Rules {

        /** Rounds in a row with the same result. */
        int rounds() {
            return 2;
        }

        /** Whether servers start in the same second, as after a power cut, and so at each restart. Only PostgreSQL names a more exact time. */
        boolean isStartedTogether() {
            return false;
        }

        Optional<TopologyView> merge(
                Collection<HostPort> servers, Collection<Map<HostPort, Observation>> reports, long freshMillis) {
            return TopologyView.merge(servers, reports, freshMillis, CENTRES);
        }

        io.heliograph.db.Server answer(io.heliograph.db.Server answer) {
            return answer;
        }

        Verdict decide(
                HostPort published,
                Map<HostPort, io.heliograph.db.Server> known,
                Set<HostPort> named,
                TopologyView view) {
            return MasterDecision.decide(published, known, named, view);
        }
    }

    /** See {@link Rules#isStartedTogether}. */
    static final Rules STARTED_TOGETHER = new Rules() {
        @Override
        boolean isStartedTogether() {
            return true;
        }
    };

    private record Due(int tick, Runnable action) {}

    /**
     * The last answer of a server.
     *
     * @param answer null if there was none
     */
    private record Seen(int tick, State state, io.heliograph.db.@Nullable Server answer) {

        boolean isLike(Seen other) {
            return state == other.state && (answer == null || answer.hasRoleOf(other.answer));
        }

        Observation observation(HostPort server, ServerNames names) {
            return answer == null ? Observation.without(state, "") : names.observe(server, answer);
        }
    }

    private record Promotion(int server, int tick) {}

    /** A database server. */
    final class Server {
        private final int number;
        boolean isAlive = true;
        private boolean isHung;
        /** Whether its data was lost, or replaced by older or other data. */
        private boolean isLost;
        /** Whether a firewall is between it and the nodes. */
        boolean isHidden;
        /** Nodes that never reach it. */
        final Set<Integer> hiddenFrom = new HashSet<>();

        boolean isWritable;
        /** Whether replication is configured only. */
        boolean isStopped;

        @Nullable
        Integer source;
        /** Identifier of a server outside the cluster that it collects data from; empty for none. */
        String outside = "";

        private String id;
        private int run;
        /** Of MariaDB: the number of its binary log. */
        int starts = 50;
        /** Writable, but nobody writes there. */
        boolean isIdle;
        /** Whether its source does not accept its login. */
        boolean isRefused;

        int timeline = 1;
        private Map<String, Long> data = new TreeMap<>();
        private long received;
        /** When it received from the master last, or from the published one. */
        private int healthyTick;

        Server(int number) {
            this.number = number;
            runs++;
            run = rules.isStartedTogether() && kind != Kind.POSTGRESQL ? 0 : runs;
            id = kind == Kind.POSTGRESQL ? "cluster" : "server" + number;
            isWritable = number == 0;
            source = number == 0 ? null : 0;
            data.put(kind == Kind.MYSQL ? "server0" : kind == Kind.MARIADB ? "0-server0" : id, 100L);
        }

        boolean isUp() {
            return isAlive && !isHung;
        }

        boolean acceptsWrites() {
            return isUp() && isWritable && (kind != Kind.POSTGRESQL || source == null);
        }

        void write() {
            long count = 1L + random.nextInt(3);
            if (kind == Kind.MARIADB) {
                // all servers count together
                data.put(
                        "0-" + id,
                        count
                                + data.values().stream()
                                        .mapToLong(each -> each)
                                        .max()
                                        .orElse(0));
            } else {
                data.merge(id, count, Long::sum);
            }
        }

        boolean isReceiving() {
            return source != null
                    && isUp()
                    && servers[source].isUp()
                    && !isStopped
                    && !isRefused
                    && isLinked(databaseCuts, number % CENTRES, source % CENTRES)
                    && canContinueFrom(servers[source]);
        }

        /** The newest transaction of MariaDB implies all earlier ones. */
        private Map<String, Long> needed() {
            return kind != Kind.MARIADB
                    ? data
                    : data.entrySet().stream()
                            .max(Map.Entry.comparingByValue())
                            .map(each -> Map.of(each.getKey(), each.getValue()))
                            .orElse(Map.of());
        }

        private boolean canContinueFrom(Server from) {
            return needed().entrySet().stream()
                    .filter(each -> kind != Kind.MYSQL || each.getKey().equals(from.id))
                    .allMatch(each -> each.getValue() <= from.data.getOrDefault(each.getKey(), 0L));
        }

        void replicate() {
            if (isReceiving() && random.nextDouble() < 0.9) {
                servers[source].data.forEach((origin, count) -> {
                    received += Math.max(0, count - data.getOrDefault(origin, 0L));
                    data.merge(origin, count, Math::max);
                });
                timeline = servers[source].timeline;
                boolean isHealthy =
                        source == master().number || source == last() || servers[source].healthyTick >= tick - 1;
                healthyTick = isHealthy ? tick : healthyTick;
            }
        }

        void promote(boolean isReset) {
            source = isReset || kind == Kind.POSTGRESQL ? null : source;
            isWritable = true;
            isIdle = false;
            isLost = false;
            timeline += kind == Kind.POSTGRESQL ? 1 : 0;
        }

        void restart() {
            isAlive = true;
            isHung = false;
            runs++;
            run = rules.isStartedTogether() && kind != Kind.POSTGRESQL ? run + 1 : runs;
            starts++;
        }

        /** After a power cut, without what was not fsynced. */
        void restartWith(Map<String, Long> synced) {
            restart();
            data = new TreeMap<>(synced);
        }

        /** Starts with other data, and without the settings of replication. */
        void replaceBy(String newId, Map<String, Long> newData) {
            restart();
            id = newId;
            data = new TreeMap<>(newData);
            source = null;
            isWritable = true;
            starts = 1;
            isLost = true;
        }

        /** What it has; for a backup. */
        Map<String, Long> data() {
            return Map.copyOf(data);
        }

        String id() {
            return id;
        }

        void takeIdOf(Server other) {
            id = other.id;
        }

        /** Started from a backup of another server, and writable for a moment. */
        void rebuildFrom(Server other) {
            replaceBy(id, other.data);
            timeline = other.timeline;
            if (kind != Kind.POSTGRESQL) {
                await(2);
                data = new TreeMap<>(other.data); // nobody writes there
            }
            isWritable = false;
            source = other.number;
        }

        /** Whether a tool or a person may name it: it lacks at most what it received too late. */
        boolean isComplete() {
            return acceptsWrites()
                    && (tick - healthyTick <= (kind == Kind.POSTGRESQL && !isLost ? 70 : 20)
                            || Stream.of(servers).allMatch(each -> each.healthyTick <= healthyTick + 10)
                            || hasDataOf(this, master(), 0));
        }

        io.heliograph.db.Server answer() {
            boolean isReceiving = isReceiving();
            int replicas = (int) IntStream.range(0, servers.length)
                            .filter(i -> servers[i].isReceiving() && servers[i].source == number)
                            .count()
                    + (this == master() ? unwatched : 0);
            List<Source> sources = new ArrayList<>();
            if (source != null) {
                boolean isNamed = kind != Kind.POSTGRESQL || isReceiving;
                sources.add(Source.of(
                        kind == Kind.POSTGRESQL ? "" : servers[source].id,
                        isNamed ? address(source).host() : "",
                        isNamed ? 3306 : 0,
                        isReceiving));
            }
            if (!outside.isEmpty()) {
                sources.add(Source.of(outside, "outside", 3306, true));
            }
            return rules.answer(TestServers.server(
                            id,
                            "run" + run,
                            kind == Kind.MARIADB ? starts : 0,
                            kind == Kind.POSTGRESQL ? timeline : 0,
                            hasHistory ? History.upTo(needed()) : History.NONE,
                            hasHistory ? History.upTo(Map.copyOf(data)) : History.NONE,
                            source != null && !isReceiving && !isStopped ? "" : "" + received,
                            kind == Kind.MYSQL ? -1 : replicas))
                    .with(isWritable && (kind != Kind.POSTGRESQL || source == null), sources);
        }
    }

    private final long seed;
    private final Random random;
    /** Of events that happen in some histories only. */
    private final Random special;

    private final Rules rules;
    private final Kind kind;
    private int runs;
    private final Server[] servers;
    /** Replicas of the master that nobody watches. */
    private int unwatched;
    /** Whether the servers number their transactions. */
    boolean hasHistory = true;
    /** When a server has answered differently last. */
    private int changedTick;

    private final Set<Set<Integer>> databaseCuts = new HashSet<>();
    private final Set<Set<Integer>> raftCuts = new HashSet<>();
    /** Servers that the tool or an operator promoted, in order. */
    private final List<Promotion> promoted = new ArrayList<>(List.of(new Promotion(0, 0)));

    private final List<Integer> published = new ArrayList<>(List.of(0));
    /** The address that applications get. */
    private HostPort address = address(0);

    private @Nullable RegisteredCluster cluster;
    /** Addresses that the nodes have replaced. */
    private final Set<HostPort> replaced = new LinkedHashSet<>();

    /** The server that the virtual address leads to; null if there is no such address. */
    private @Nullable Integer virtual;
    /** Whether nobody reaches the virtual address. */
    boolean isVirtualDown;
    /** For so long, the virtual address has led to the master, and another one is published. */
    private int unusedTicks;
    /** Whether that lasted. */
    private boolean isLeftNeedlessly;

    private final List<Map<HostPort, Seen>> seen = IntStream.range(0, CENTRES)
            .mapToObj(i -> (Map<HostPort, Seen>) new HashMap<HostPort, Seen>())
            .toList();
    /** Who has answered last at each address, by node. */
    private final List<Map<HostPort, io.heliograph.db.Server>> answered = IntStream.range(0, CENTRES)
            .mapToObj(i -> (Map<HostPort, io.heliograph.db.Server>) new HashMap<HostPort, io.heliograph.db.Server>())
            .toList();

    private final Past.Memory[] memories = new Past.Memory[CENTRES];
    /** Until when a node's observer stands still. */
    private final int[] stuckUntil = new int[CENTRES];

    private final List<Due> due = new ArrayList<>();
    /** What the log says, as in {@link TopologyMonitor}. */
    private Map<HostPort, io.heliograph.db.Server> known = Map.of(address(0), io.heliograph.db.Server.UNKNOWN);
    /** Calls of hooks, with the time until which they count. */
    private final Map<HostPort, Integer> named = new HashMap<>();

    private Verdict verdict = Verdict.keep(Condition.NONE);
    private boolean isDead;
    private int agreed;
    private int tick;
    private int busyUntil;
    private int detachedTick;
    private int publishedTick;
    private int replacedUntil;
    private final Map<Promotion, String> outcomes = new HashMap<>();

    ClusterHistory(long seed, Rules rules) {
        this(seed, rules, Kind.values()[(int) (seed / 4 % 3)], 2 + (int) (seed % 4));
    }

    /** A history in which nothing happens by itself. */
    ClusterHistory(Kind kind, int size) {
        this(kind, size, new Rules());
    }

    ClusterHistory(Kind kind, int size, Rules rules) {
        this(1, rules, kind, size);
        busyUntil = Integer.MAX_VALUE;
        await(10);
    }

    private ClusterHistory(long seed, Rules rules, Kind kind, int size) {
        this.seed = seed;
        this.random = new Random(seed);
        this.special = new Random(~seed);
        this.rules = rules;
        this.kind = kind;
        servers = new Server[size];
        for (int i = 0; i < servers.length; i++) {
            servers[i] = new Server(i);
        }
        for (int i = 0; i < CENTRES; i++) {
            memories[i] = new Past.Memory();
        }
    }

    /** Registers the master by an address that leads to it. Its own address is not watched. */
    void registerVirtualAddress() {
        virtual = last();
        address = VIRTUAL;
        watchAgain();
    }

    /** As a failover tool or a load balancer does after a promotion. */
    void moveVirtualAddress(int server) {
        virtual = server;
        isVirtualDown = false;
    }

    private List<HostPort> watched() {
        return Stream.concat(
                        Stream.ofNullable(virtual == null ? null : VIRTUAL),
                        Stream.of(servers)
                                .filter(each -> virtual == null || each.number != 0 || address.equals(address(0)))
                                .map(each -> address(each.number)))
                .toList();
    }

    private RegisteredCluster cluster() {
        if (cluster == null || !cluster.master().address().equals(address)) {
            cluster = register();
        }
        return cluster;
    }

    private RegisteredCluster register() {
        return new RegisteredCluster(
                "orders",
                address,
                "mysql/master",
                new Master(address, "", ""),
                Revision.NONE,
                0,
                new Watch(kind == Kind.POSTGRESQL ? Watch.Kind.POSTGRESQL : Watch.Kind.MYSQL, watched(), List.of()),
                FailoverPolicy.NONE,
                null,
                FailoverWishes.NONE);
    }

    Server server(int number) {
        return servers[number];
    }

    void setUnwatched(int replicas) {
        unwatched = replicas;
    }

    void await(int seconds) {
        for (int i = 0; i < seconds; i++) {
            tick(false);
        }
    }

    static HostPort address(int server) {
        return ADDRESSES.get(server);
    }

    private int number(HostPort server) {
        return server.equals(VIRTUAL) ? virtual : Integer.parseInt(server.host().substring(2));
    }

    private static boolean isLinked(Set<Set<Integer>> cuts, int one, int other) {
        return one == other || !cuts.contains(Set.of(one, other));
    }

    private Server master() {
        return servers[promoted.get(promoted.size() - 1).server()];
    }

    private void later(int atTick, Runnable action) {
        due.add(new Due(atTick, action));
    }

    private boolean reaches(int centre, Server server) {
        return server.isUp()
                && !server.isHidden
                && !server.hiddenFrom.contains(centre)
                && isLinked(databaseCuts, centre, server.number % CENTRES);
    }

    // ---- the tool and the operators

    private void failOver(boolean isPlanned) {
        Server old = master();
        int eye = random.nextInt(CENTRES);
        List<Server> replicas = new ArrayList<>();
        for (Server each : servers) {
            boolean isReplica = each.source != null && each.source == old.number && !each.isWritable;
            if (each != old && reaches(eye, each) && isReplica && (old.isLost || hasDataOf(each, old, 19))) {
                replicas.add(each);
            }
        }
        if (replicas.isEmpty() || (isPlanned && !reaches(eye, old))) {
            return;
        }
        Server next = replicas.get(random.nextInt(replicas.size()));
        int at = tick;
        if (isPlanned) {
            later(at, () -> old.isWritable = false);
            at += random.nextInt(3);
        }
        for (Server each : servers) {
            if (each != old && each != next) {
                later(at + random.nextInt(4), () -> {
                    if (reaches(eye, each) && each.source != null && each.source == old.number) {
                        each.source = next.number;
                        each.isStopped = false;
                    }
                });
            }
        }
        at += random.nextInt(3);
        boolean isReset = random.nextDouble() < 0.8;
        // not twice: it would count from 1 again, and its new transactions would look like the old ones
        boolean isManual = kind == Kind.MYSQL
                && random.nextDouble() < 0.2
                && promoted.stream().noneMatch(each -> each.server() == next.number);
        later(at, () -> {
            if (isManual) {
                next.data.clear(); // as MySQL's manual describes it
            }
            next.promote(isReset);
            promoted.add(new Promotion(next.number, tick));
        });
        if (virtual != null) {
            later(at + special.nextInt(8), () -> moveVirtualAddress(master().number));
        }
        boolean isFenced = isPlanned || random.nextDouble() < 0.7;
        boolean isAttached = isPlanned || random.nextDouble() < 0.7;
        later(at + random.nextInt(4), () -> {
            if (reaches(eye, old) && isFenced && master() == next) {
                old.isWritable = false;
                if (isAttached) {
                    rebuild(old, next);
                }
            }
        });
        if (random.nextDouble() < 0.6) {
            int delay = random.nextDouble() < 0.1 ? 5 + random.nextInt(60) : random.nextInt(4);
            later(at + 1 + delay, () -> call(next));
        }
        busyUntil = at + 5;
    }

    /**
     * Whether a server can replace another one. A tool chooses no replica that has been off for long.
     *
     * @param most transactions that it may lack
     */
    private boolean hasDataOf(Server replica, Server old, int most) {
        return old.data.entrySet().stream()
                .allMatch(each -> each.getValue() - replica.data.getOrDefault(each.getKey(), 0L) <= most);
    }

    /** Makes a server a replica, with the data that it needs. */
    private void rebuild(Server replica, Server source) {
        replica.source = source.number;
        replica.isWritable = false;
        if (!replica.canContinueFrom(source) || !source.data.keySet().containsAll(replica.data.keySet())) {
            replica.data = new TreeMap<>(source.data);
        }
        replica.timeline = source.timeline;
    }

    /** A hook names the server. */
    void call(Server server) {
        named.put(address(server.number), tick + 4);
    }

    /** While the published master is down, and in the seconds before, operators make a replica writable only to promote it. */
    private boolean isHealthy() {
        Server master = servers[last()];
        return tick > Math.max(busyUntil, replacedUntil + 10)
                && due.stream().noneMatch(each -> each.tick() <= tick + CALM_SECONDS)
                && master.acceptsWrites()
                && !master.isLost
                && IntStream.range(0, CENTRES)
                                .filter(centre -> reaches(centre, master))
                                .count()
                        > 1;
    }

    private void disturb() {
        Server server = servers[random.nextInt(servers.length)];
        Server master = master();
        int end = tick + 2 + random.nextInt(24);
        switch (random.nextInt(14)) {
            case 0 -> {
                if (server != master && server.isUp() && isHealthy()) {
                    server.promote(true); // a copy for tests, still among the watched servers
                    detachedTick = tick;
                }
            }
            case 1 -> {
                master.isWritable = false;
                later(end, () -> master.isWritable = master.isWritable || master == master());
            }
            case 2 -> {
                if (server.isUp() && isHealthy()) {
                    server.isWritable = true;
                    detachedTick = tick;
                }
            }
            case 3 -> {
                server.isAlive = false;
                boolean isForgetful = random.nextDouble() < 0.2 && kind != Kind.POSTGRESQL;
                boolean isWritable = random.nextDouble() < 0.5;
                later(end, () -> {
                    server.restart();
                    server.isWritable = isWritable || (server == master() && server.source == null);
                    server.source = isForgetful ? null : server.source;
                });
            }
            case 4 -> {
                server.isHung = true;
                later(end, () -> server.isHung = false);
            }
            case 5 -> cut(end, true, false);
            case 6 -> cut(end, false, true);
            case 7 -> cut(end, true, true);
            case 8 -> stuckUntil[random.nextInt(CENTRES)] = end;
            case 9 -> { // its volume is lost
                server.isAlive = false;
                later(end, () -> server.replaceBy("new" + runs, Map.of()));
            }
            case 10 -> { // a backup is restored
                Map<String, Long> backup = Map.copyOf(server.data);
                String id = server.id;
                later(end, () -> server.replaceBy(id, backup));
            }
            case 11 -> startOthers(end);
            case 12 -> {
                int node = random.nextInt(CENTRES);
                for (int i = 0; i < CENTRES; i++) {
                    if (i == node || random.nextDouble() < 0.2) {
                        restartNodes(i);
                    }
                }
            }
            default -> call(server);
        }
    }

    /** What happens in some histories only: the others stay as they are if this changes. */
    private void disturbSpecially() {
        Server master = master();
        int end = tick + 2 + special.nextInt(80);
        Server server = servers[special.nextInt(servers.length)];
        if (virtual != null && tick > replacedUntil) {
            isVirtualDown = true;
            later(end, () -> isVirtualDown = false);
        } else if (kind != Kind.POSTGRESQL && seed % 5 == 1 && isHealthy()) {
            // a server of another cluster, which has the identifier of one of this cluster
            String id = kind == Kind.MARIADB ? servers[special.nextInt(servers.length)].id : "foreign";
            server.outside = id;
            boolean isMoved = server != master && special.nextBoolean();
            Integer source = server.source;
            server.source = isMoved ? null : source;
            later(end, () -> {
                server.outside = "";
                server.source = isMoved && server.source == null && !server.isWritable ? source : server.source;
            });
        } else if (seed % 5 == 2 && special.nextBoolean()) {
            server.isAlive = false;
            later(end + 80, server::restart);
        } else if (seed % 5 == 2 && isHealthy()) {
            // all replicas are stopped for a change of the schema
            master.isIdle = true;
            Stream.of(servers).forEach(each -> each.isStopped = each != master);
            later(end + 60, () -> {
                master.isIdle = false;
                Stream.of(servers).forEach(each -> each.isStopped = false);
            });
        }
    }

    /** All servers are off; those of another cluster start at their addresses. */
    private void startOthers(int end) {
        // the nodes need a moment to know the servers of a new master
        if (tick > 170
                || tick < publishedTick + 2
                || isVirtualDown
                || Stream.of(servers).filter(each -> each.isWritable).count() != 1
                || last() != master().number
                || !isHealthy()) {
            return;
        }
        due.clear();
        replacedUntil = end;
        busyUntil = end + 1;
        int first = random.nextInt(servers.length);
        for (Server each : servers) {
            String id = each.id;
            Map<String, Long> data = Map.copyOf(each.data);
            int starts = each.starts;
            Integer source = each.source;
            boolean isWritable = each.isWritable;
            each.replaceBy("other" + (kind == Kind.POSTGRESQL ? 0 : each.number), Map.of("other", 1_000L));
            each.isWritable = each.number == first;
            each.source = each.number == first ? null : first;
            later(end, () -> {
                each.replaceBy(id, data);
                each.starts = starts + 1;
                each.isLost = false;
                each.source = source;
                each.isWritable = isWritable;
            });
        }
    }

    private void cut(int end, boolean isDatabase, boolean isRaft) {
        int centre = random.nextInt(CENTRES);
        Set<Set<Integer>> links = new HashSet<>();
        int only = random.nextDouble() < 0.4 ? (centre + 1 + random.nextInt(2)) % CENTRES : -1;
        for (int other = 0; other < CENTRES; other++) {
            if (other != centre && (only < 0 || only == other)) {
                links.add(Set.of(centre, other));
            }
        }
        if (isDatabase) {
            databaseCuts.addAll(links);
            later(end, () -> databaseCuts.removeAll(links));
        }
        if (isRaft) {
            raftCuts.addAll(links);
            later(end, () -> raftCuts.removeAll(links));
        }
    }

    // ---- Heliograph

    private void observe() {
        for (int node = 0; node < CENTRES; node++) {
            if (stuckUntil[node] > tick) {
                continue;
            }
            for (Server server : servers) {
                if (random.nextDouble() < 0.15
                        || (isCalm() && server.number != last() && (tick + server.number) % 5 != 0)) {
                    continue; // slow: the last answer stays
                }
                ask(node, address(server.number), reaches(node, server) ? server : null);
            }
            if (virtual != null && special.nextDouble() < 0.85) {
                Server behind = servers[virtual];
                ask(node, VIRTUAL, !isVirtualDown && reaches(node, behind) ? behind : null);
            }
        }
    }

    /**
     * @param server null if it does not respond
     */
    private void ask(int node, HostPort asked, @Nullable Server server) {
        Seen now = new Seen(tick, State.GONE, null);
        if (server != null) {
            boolean isUnclear = random.nextDouble() < 0.01 && busyUntil < Integer.MAX_VALUE;
            now = isUnclear ? new Seen(tick, State.UNCLEAR, null) : new Seen(tick, State.SEEN, server.answer());
        }
        if (now.answer() != null) {
            answered.get(node).put(asked, now.answer());
        }
        Seen before = seen.get(node).put(asked, now);
        if (before == null || !before.isLike(now)) {
            changedTick = tick;
        }
        memories[node].add(asked, now.observation(asked, names(node)), known, tick * 1_000_000_000L);
    }

    /** Who the addresses lead to, as one node knows it. */
    private ServerNames names(int node) {
        return new ServerNames(
                cluster(),
                address -> answered.get(node).getOrDefault(address, io.heliograph.db.Server.UNKNOWN),
                address -> seen.get(node).containsKey(address)
                        && seen.get(node).get(address).state() == State.GONE,
                (server, host) -> server.host().equals(host));
    }

    /** Then replicas are asked less often. */
    private boolean isCalm() {
        return tick - changedTick > 40;
    }

    /** The nodes are restarted and forget everything that is not in the log. */
    void restartNodes(int... nodes) {
        for (int node : nodes) {
            memories[node] = new Past.Memory();
            seen.get(node).clear();
            answered.get(node).clear();
        }
    }

    /** A person accepts the data of the master. */
    void watchAgain() {
        known = Map.of(address, io.heliograph.db.Server.UNKNOWN);
    }

    /** The address that applications get. */
    HostPort address() {
        return address;
    }

    Condition condition() {
        return verdict.condition();
    }

    private void publish() {
        int start = random.nextInt(CENTRES);
        List<HostPort> all = cluster().watchOrNull().servers();
        for (int i = 0; i < CENTRES; i++) {
            int leader = (start + i) % CENTRES;
            List<Integer> peers = IntStream.range(0, CENTRES)
                    .filter(node -> isLinked(raftCuts, leader, node))
                    .boxed()
                    .toList();
            if (2 * peers.size() > CENTRES) {
                rules.merge(all, peers.stream().map(this::report).toList(), FRESH_MILLIS)
                        .ifPresent(this::decide);
                return;
            }
        }
    }

    private Map<HostPort, Observation> report(int node) {
        Map<HostPort, Observation> report = new HashMap<>();
        ServerNames names = names(node);
        seen.get(node).forEach((server, last) -> {
            // others only if they answer
            if (last.answer() != null || cluster().watchOrNull().servers().contains(server)) {
                report.put(
                        server,
                        last.observation(server, names)
                                .withAge(1_000L * (tick - last.tick()))
                                .with(memories[node].of(server, tick * 1_000_000_000L)));
            }
        });
        return report;
    }

    private void decide(TopologyView view) {
        HostPort before = address;
        named.values().removeIf(until -> until < tick);
        Set<HostPort> called = named.keySet().stream()
                .map(server -> view.aliases().getOrDefault(server, server))
                .filter(server -> !server.equals(before))
                .collect(Collectors.toSet());
        Map<HostPort, io.heliograph.db.Server> now = MasterDecision.nextKnown(before, known, view);
        HostPort proposed = verdict.masterOrNull();
        boolean wasDead = isDead;
        isDead = MasterDecision.isDead(before, now, view);
        verdict = MasterDecision.returned(replaced, before, view)
                .map(back -> new Verdict(back, Condition.NONE))
                .orElseGet(() -> rules.decide(before, now, called, view));
        if (verdict.masterOrNull() == null && isDead && !wasDead) {
            log(MasterDecision.remembered(now, view));
        } else if (verdict.masterOrNull() == null && TopologyMonitor.mustRemember(now, known)) {
            log(now);
        }
        boolean isAccepted = verdict.masterOrNull() == null
                && view.get(address).server().run().equals("run" + servers[last()].run)
                && view.get(address).server().id().equals(servers[last()].id)
                && !Set.of(Condition.OTHER_SERVER, Condition.HISTORY_MISSING).contains(verdict.condition());
        if (isAccepted && published.get(published.size() - 1) != last()) {
            published.add(last()); // the virtual address leads to another server, which counts as the master
        }
        HostPort next = verdict.masterOrNull();
        agreed = next != null && next.equals(proposed) ? agreed + 1 : 1;
        boolean isCalled = next != null && called.contains(next) && servers[number(next)].isComplete();
        if (next != null && (agreed >= rules.rounds() || called.contains(next))) {
            published.add(number(next));
            if (replaced.contains(next)) {
                replaced.clear();
            } else {
                replaced.add(before);
            }
            address = next;
            publishedTick = tick;
            if (isCalled && servers[number(next)] != master()) {
                promoted.add(new Promotion(number(next), tick)); // by whoever named it
            }
            known = Map.of(next, io.heliograph.db.Server.UNKNOWN);
            verdict = Verdict.keep(Condition.NONE);
        }
    }

    private void log(Map<HostPort, io.heliograph.db.Server> next) {
        known = new HashMap<>(next);
        known.replaceAll((address, server) -> io.heliograph.db.Server.of(
                "", server.run(), server.starts(), server.timeline(), server.position(), History.NONE));
    }

    // ---- time

    /** The published server. */
    int last() {
        return address.equals(VIRTUAL) ? virtual : published.get(published.size() - 1);
    }

    private void tick(boolean isDisturbed) {
        tick++;
        List<Due> now = due.stream().filter(each -> each.tick() <= tick).toList();
        due.removeAll(now);
        now.forEach(each -> each.action().run());
        // a master that dies before the nodes have seen that a copy was detached looks as if that was promoted
        if (isDisturbed && tick > Math.max(detachedTick + CALM_SECONDS, replacedUntil) && random.nextDouble() < 0.06) {
            disturb();
        }
        if (isDisturbed && special.nextDouble() < 0.01) {
            disturbSpecially();
        }
        Server master = master();
        if (tick > busyUntil) {
            long reachable = IntStream.range(0, CENTRES)
                    .filter(centre -> isLinked(databaseCuts, master.number % CENTRES, centre))
                    .count();
            if ((!master.isUp() || master.isLost || reachable == 1) && random.nextDouble() < 0.15) {
                failOver(false);
            } else if (isDisturbed && random.nextDouble() < 0.01) {
                failOver(true);
            }
        }
        for (Server each : servers) {
            if (each.acceptsWrites() && !each.isIdle) {
                each.write();
            }
            each.replicate();
        }
        observe();
        publish();
        checkVirtualAddress();
        measure();
    }

    /** Applications may reach the master by its virtual address only. */
    private void checkVirtualAddress() {
        boolean isUseful = virtual != null
                && virtual == last()
                && !isVirtualDown
                && IntStream.range(0, CENTRES).allMatch(centre -> reaches(centre, servers[virtual]));
        unusedTicks = isUseful && !address.equals(VIRTUAL) ? unusedTicks + 1 : 0;
        isLeftNeedlessly |= unusedTicks > LATE;
    }

    /** Finds out how soon a promoted server is published, and otherwise why not. */
    private void measure() {
        Promotion promotion = promoted.get(promoted.size() - 1);
        if (busyUntil == Integer.MAX_VALUE || promotion.tick() == 0 || outcomes.containsKey(promotion)) {
            return;
        }
        if (last() == promotion.server()) {
            outcomes.put(promotion, PUBLISHED);
        } else if (tick - promotion.tick() >= SOON) {
            boolean isUp = servers[promotion.server()].acceptsWrites();
            outcomes.put(promotion, isUp ? verdict.condition().text() : "down");
        }
    }

    /** Runs the history; afterwards, the operators repair everything. */
    ClusterHistory run() {
        if (seed % 5 == 0) {
            registerVirtualAddress();
        }
        for (int i = 0; i < (seed % 5 == 2 ? 400 : 200); i++) {
            tick(i > 5);
        }
        for (int i = 0; i < 12; i++) {
            tick(false);
        }
        databaseCuts.clear();
        raftCuts.clear();
        due.clear();
        busyUntil = Integer.MAX_VALUE;
        Server master = master();
        // lost servers return with their data; positions of PostgreSQL do not say which timeline they belong to
        boolean isBehind = master.isLost
                || kind == Kind.POSTGRESQL
                || !Stream.of(servers).allMatch(each -> hasDataOf(master, each, 0));
        if (virtual != null) {
            moveVirtualAddress(master.number);
        }
        for (Server each : servers) {
            each.isAlive = true;
            each.isStopped = false;
            each.outside = "";
            each.isHung = false;
            if (each == master) {
                each.isWritable = true;
                each.source = null;
            } else {
                rebuild(each, master);
            }
        }
        for (int node = 0; node < CENTRES; node++) {
            stuckUntil[node] = 0;
        }
        for (int i = 0; i < 12; i++) {
            tick(false);
        }
        // a person decides about data
        if (Set.of(Condition.OTHER_SERVER, Condition.HISTORY_MISSING).contains(verdict.condition())
                || (isBehind
                        && Set.of(Condition.WRITABLE_WITHOUT_PROOF, Condition.WRITABLE_WITHOUT_DATA)
                                .contains(verdict.condition()))) {
            published.add(master.number);
            address = virtual == null ? address(master.number) : VIRTUAL;
        }
        return this;
    }

    /** Whether a server was published that nobody had promoted, or an older master after a newer one. */
    boolean isWrong() {
        if (isLeftNeedlessly) {
            return true;
        }
        int at = 0;
        for (int each : published) {
            while (at < promoted.size() && promoted.get(at).server() != each) {
                at++;
            }
            if (at == promoted.size()) {
                return true;
            }
        }
        return false;
    }

    /** Whether the master is published after everything was repaired. */
    boolean isSettled() {
        return last() == master().number && (virtual == null || address.equals(VIRTUAL) || virtual != last());
    }

    /** For each promotion whether it was published soon, or the condition that prevented it. */
    Collection<String> outcomes() {
        return outcomes.values();
    }
}
