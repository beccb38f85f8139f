package io.heliograph.daemon.ha.rules;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverRestrictions;
import io.heliograph.command.Master;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.db.ServerStatus.Source;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Moment;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.model.ProbeResult.State;
import io.heliograph.daemon.ha.model.ServerHistory;
import io.heliograph.daemon.ha.model.TestServers;
import io.heliograph.daemon.ha.rules.PromotionDetector.Verdict;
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
 * nodes that probe, agree and publish.
 *
 * <p>One tick is a second. The seed decides everything.
 */
final class ClusterHistory {

    private static final int CENTRES = 3;
    private static final long FRESH_MILLIS = ClusterView.FRESH.toMillis();
    /** Within this time, each replica has been probed. */
    private static final int PROBE_CYCLE_SECONDS = 6;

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

    /** The rules of the group. Tests replace one to check that the simulation detects the fault. */
    static class Rules {

        /** Rounds in a row with the same result. */
        int rounds() {
            return 2;
        }

        /**
         * Whether servers start in the same second, as after a power cut, and so at each restart. Only PostgreSQL
         * reports a more exact time.
         */
        boolean isStartedTogether() {
            return false;
        }

        Optional<ClusterView> merge(
                Collection<HostPort> servers, Collection<Map<HostPort, ProbeResult>> reports, long freshMillis) {
            return ClusterView.merge(servers, reports, freshMillis, CENTRES);
        }

        ServerStatus answer(ServerStatus answer) {
            return answer;
        }

        Verdict decide(
                HostPort published, Map<HostPort, ServerStatus> known, Set<HostPort> reported, ClusterView view) {
            return PromotionDetector.decide(published, known, reported, view);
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
     * The last probe of a server.
     *
     * @param answer null if the probe failed
     */
    private record Probe(int tick, State state, @Nullable ServerStatus answer) {

        boolean isLike(Probe other) {
            return state == other.state && (answer == null || answer.hasRoleOf(other.answer));
        }

        ProbeResult probeResult(HostPort server, ServerNames names) {
            return answer == null ? ProbeResult.without(state, "") : names.observe(server, answer);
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
        /** Writable, but receives no writes. */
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
                // all servers share the sequence numbers of one GTID domain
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

        /** A copy of its data, as a backup. */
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
                data = new TreeMap<>(other.data); // it received no writes meanwhile
            }
            isWritable = false;
            source = other.number;
        }

        /** Whether a hook may report it as promoted: it lacks at most the last transactions. */
        boolean isComplete() {
            return acceptsWrites()
                    && (tick - healthyTick <= (kind == Kind.POSTGRESQL && !isLost ? 70 : 20)
                            || Stream.of(servers).allMatch(each -> each.healthyTick <= healthyTick + 10)
                            || hasDataOf(this, master(), 0));
        }

        ServerStatus answer() {
            boolean isReceiving = isReceiving();
            int replicas = (int) IntStream.range(0, servers.length)
                            .filter(i -> servers[i].isReceiving() && servers[i].source == number)
                            .count()
                    + (this == master() ? unmonitoredReplicas : 0);
            List<Source> sources = new ArrayList<>();
            if (source != null) {
                boolean isReported = kind != Kind.POSTGRESQL || isReceiving;
                sources.add(Source.of(
                        kind == Kind.POSTGRESQL ? "" : servers[source].id,
                        isReported ? address(source).host() : "",
                        isReported ? 3306 : 0,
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
                            hasGtids ? GtidSet.upTo(needed()) : GtidSet.NONE,
                            hasGtids ? GtidSet.upTo(Map.copyOf(data)) : GtidSet.NONE,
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
    /** Replicas of the master that are not monitored. */
    private int unmonitoredReplicas;
    /** Whether the servers use GTIDs. */
    boolean hasGtids = true;
    /** When a probe result last changed. */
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
    /** Whether the virtual address is unreachable. */
    boolean isVirtualDown;
    /** How long the virtual address has led to the master while another address is published. */
    private int unusedTicks;
    /** Whether that lasted too long. */
    private boolean isLeftNeedlessly;

    private final List<Map<HostPort, Probe>> probes = IntStream.range(0, CENTRES)
            .mapToObj(i -> (Map<HostPort, Probe>) new HashMap<HostPort, Probe>())
            .toList();
    /** The status last seen at each address, by node. */
    private final List<Map<HostPort, ServerStatus>> lastStatus = IntStream.range(0, CENTRES)
            .mapToObj(i -> (Map<HostPort, ServerStatus>) new HashMap<HostPort, ServerStatus>())
            .toList();

    private final ServerHistory.Tracker[] trackers = new ServerHistory.Tracker[CENTRES];
    /** Until when a node's prober is stalled. */
    private final int[] stalledUntil = new int[CENTRES];

    private final List<Due> due = new ArrayList<>();
    /** The members in the Raft log, as in the controller. */
    private Map<HostPort, ServerStatus> known = Map.of(address(0), ServerStatus.UNKNOWN);
    /** Calls of hooks, with the time until which they count. */
    private final Map<HostPort, Integer> reported = new HashMap<>();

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
            trackers[i] = new ServerHistory.Tracker();
        }
    }

    /** Registers the master by an address that leads to it. Its own address is not monitored. */
    void registerVirtualAddress() {
        virtual = last();
        address = VIRTUAL;
        acknowledge();
    }

    /** As a failover tool or a load balancer does after a promotion. */
    void reassignVirtualAddress(int server) {
        virtual = server;
        isVirtualDown = false;
    }

    private List<HostPort> monitored() {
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
                new Monitoring(
                        kind == Kind.POSTGRESQL ? Monitoring.Kind.POSTGRESQL : Monitoring.Kind.MYSQL,
                        monitored(),
                        List.of()),
                FailoverPolicy.NONE,
                null,
                FailoverRestrictions.NONE);
    }

    Server server(int number) {
        return servers[number];
    }

    void setUnmonitoredReplicas(int replicas) {
        unmonitoredReplicas = replicas;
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
        int toolCentre = random.nextInt(CENTRES);
        List<Server> replicas = new ArrayList<>();
        for (Server each : servers) {
            boolean isReplica = each.source != null && each.source == old.number && !each.isWritable;
            if (each != old && reaches(toolCentre, each) && isReplica && (old.isLost || hasDataOf(each, old, 19))) {
                replicas.add(each);
            }
        }
        if (replicas.isEmpty() || (isPlanned && !reaches(toolCentre, old))) {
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
                    if (reaches(toolCentre, each) && each.source != null && each.source == old.number) {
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
            later(at + special.nextInt(8), () -> reassignVirtualAddress(master().number));
        }
        boolean isFenced = isPlanned || random.nextDouble() < 0.7;
        boolean isAttached = isPlanned || random.nextDouble() < 0.7;
        later(at + random.nextInt(4), () -> {
            if (reaches(toolCentre, old) && isFenced && master() == next) {
                old.isWritable = false;
                if (isAttached) {
                    rebuild(old, next);
                }
            }
        });
        if (random.nextDouble() < 0.6) {
            int delay = random.nextDouble() < 0.1 ? 5 + random.nextInt(60) : random.nextInt(4);
            later(at + 1 + delay, () -> reportPromotion(next));
        }
        busyUntil = at + 5;
    }

    /**
     * Whether a server can replace another one. A tool chooses no replica that has been down for long.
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

    /** A hook reports the server as promoted. */
    void reportPromotion(Server server) {
        reported.put(address(server.number), tick + 4);
    }

    /** While the published master is down, and in the seconds before, operators make a replica writable only to promote it. */
    private boolean isHealthy() {
        Server master = servers[last()];
        return tick > Math.max(busyUntil, replacedUntil + 10)
                && due.stream().noneMatch(each -> each.tick() <= tick + PROBE_CYCLE_SECONDS)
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
                    server.promote(true); // a copy for tests, still among the monitored servers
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
                boolean losesSource = random.nextDouble() < 0.2 && kind != Kind.POSTGRESQL;
                boolean isWritable = random.nextDouble() < 0.5;
                later(end, () -> {
                    server.restart();
                    server.isWritable = isWritable || (server == master() && server.source == null);
                    server.source = losesSource ? null : server.source;
                });
            }
            case 4 -> {
                server.isHung = true;
                later(end, () -> server.isHung = false);
            }
            case 5 -> cut(end, true, false);
            case 6 -> cut(end, false, true);
            case 7 -> cut(end, true, true);
            case 8 -> stalledUntil[random.nextInt(CENTRES)] = end;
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
            default -> reportPromotion(server);
        }
    }

    /** Faults with their own random source, so that changing them leaves the other seeds unchanged. */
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
            boolean isRepointed = server != master && special.nextBoolean();
            Integer source = server.source;
            server.source = isRepointed ? null : source;
            later(end, () -> {
                server.outside = "";
                server.source = isRepointed && server.source == null && !server.isWritable ? source : server.source;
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

    /** All servers go down; those of another cluster start at their addresses. */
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

    private void probeAll() {
        for (int node = 0; node < CENTRES; node++) {
            if (stalledUntil[node] > tick) {
                continue;
            }
            for (Server server : servers) {
                if (random.nextDouble() < 0.15
                        || (isStable() && server.number != last() && (tick + server.number) % 5 != 0)) {
                    continue; // slow: the last result stays
                }
                probe(node, address(server.number), reaches(node, server) ? server : null);
            }
            if (virtual != null && special.nextDouble() < 0.85) {
                Server behind = servers[virtual];
                probe(node, VIRTUAL, !isVirtualDown && reaches(node, behind) ? behind : null);
            }
        }
    }

    /**
     * @param server null if it does not respond
     */
    private void probe(int node, HostPort target, @Nullable Server server) {
        Probe now = new Probe(tick, State.UNREACHABLE, null);
        if (server != null) {
            boolean isFailed = random.nextDouble() < 0.01 && busyUntil < Integer.MAX_VALUE;
            now = isFailed ? new Probe(tick, State.FAILED, null) : new Probe(tick, State.REACHABLE, server.answer());
        }
        if (now.answer() != null) {
            lastStatus.get(node).put(target, now.answer());
        }
        Probe before = probes.get(node).put(target, now);
        if (before == null || !before.isLike(now)) {
            changedTick = tick;
        }
        trackers[node].add(target, now.probeResult(target, names(node)), known, new Moment(tick * 1_000_000_000L));
    }

    /** One node's mapping of addresses to servers. */
    private ServerNames names(int node) {
        return new ServerNames(
                cluster(),
                address -> lastStatus.get(node).getOrDefault(address, ServerStatus.UNKNOWN),
                address -> probes.get(node).containsKey(address)
                        && probes.get(node).get(address).state() == State.UNREACHABLE,
                (server, host) -> server.host().equals(host));
    }

    /** In a stable cluster, replicas are probed less often. */
    private boolean isStable() {
        return tick - changedTick > 40;
    }

    /** The nodes are restarted and forget everything that is not in the log. */
    void restartNodes(int... nodes) {
        for (int node : nodes) {
            trackers[node] = new ServerHistory.Tracker();
            probes.get(node).clear();
            lastStatus.get(node).clear();
        }
    }

    /** An operator acknowledges the data of the master. */
    void acknowledge() {
        known = Map.of(address, ServerStatus.UNKNOWN);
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
        List<HostPort> all = cluster().monitoringOrNull().servers();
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

    private Map<HostPort, ProbeResult> report(int node) {
        Map<HostPort, ProbeResult> report = new HashMap<>();
        ServerNames names = names(node);
        probes.get(node).forEach((server, last) -> {
            // others only if they answer
            if (last.answer() != null || cluster().monitoringOrNull().servers().contains(server)) {
                report.put(
                        server,
                        last.probeResult(server, names)
                                .withAge(1_000L * (tick - last.tick()))
                                .with(trackers[node].of(server, new Moment(tick * 1_000_000_000L))));
            }
        });
        return report;
    }

    private void decide(ClusterView view) {
        HostPort before = address;
        reported.values().removeIf(until -> until < tick);
        Set<HostPort> called = reported.keySet().stream()
                .map(server -> view.aliases().getOrDefault(server, server))
                .filter(server -> !server.equals(before))
                .collect(Collectors.toSet());
        Map<HostPort, ServerStatus> now = Membership.nextKnown(before, known, view);
        HostPort proposed = verdict.masterOrNull();
        boolean wasDead = isDead;
        isDead = Membership.isMasterDead(before, now, view);
        verdict = PromotionDetector.returned(replaced, before, view)
                .map(back -> new Verdict(back, Condition.NONE))
                .orElseGet(() -> rules.decide(before, now, called, view));
        if (verdict.masterOrNull() == null && isDead && !wasDead) {
            log(Membership.remembered(now, view));
        } else if (verdict.masterOrNull() == null && Membership.mustRemember(now, known)) {
            log(now);
        }
        boolean isAccepted = verdict.masterOrNull() == null
                && view.get(address).server().run().equals("run" + servers[last()].run)
                && view.get(address).server().id().equals(servers[last()].id)
                && !Set.of(Condition.IDENTITY_CHANGED, Condition.MISSING_TRANSACTIONS)
                        .contains(verdict.condition());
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
                promoted.add(new Promotion(number(next), tick)); // by the caller of the hook
            }
            known = Map.of(next, ServerStatus.UNKNOWN);
            verdict = Verdict.keep(Condition.NONE);
        }
    }

    private void log(Map<HostPort, ServerStatus> next) {
        known = new HashMap<>(next);
        known.replaceAll((address, server) ->
                ServerStatus.of("", server.run(), server.starts(), server.timeline(), server.position(), GtidSet.NONE));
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
        if (isDisturbed
                && tick > Math.max(detachedTick + PROBE_CYCLE_SECONDS, replacedUntil)
                && random.nextDouble() < 0.06) {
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
        probeAll();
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
            reassignVirtualAddress(master.number);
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
            stalledUntil[node] = 0;
        }
        for (int i = 0; i < 12; i++) {
            tick(false);
        }
        // an operator decides which data to keep
        if (Set.of(Condition.IDENTITY_CHANGED, Condition.MISSING_TRANSACTIONS).contains(verdict.condition())
                || (isBehind
                        && Set.of(Condition.UNCONFIRMED_PROMOTION, Condition.STALE_WRITABLE_SERVER)
                                .contains(verdict.condition()))) {
            published.add(master.number);
            address = virtual == null ? address(master.number) : VIRTUAL;
        }
        return this;
    }

    /** Whether a server was published that was never promoted, or an older master after a newer one. */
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
