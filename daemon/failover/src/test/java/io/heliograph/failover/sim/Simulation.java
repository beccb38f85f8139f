package io.heliograph.failover.sim;

import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.sim.check.Erasures;
import io.heliograph.failover.sim.check.Promises;
import io.heliograph.failover.sim.check.RareStates;
import io.heliograph.failover.sim.check.Safety;
import io.heliograph.fsm.CommandResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Three nodes, one cluster and its applications, in virtual time. One queue orders all events, and one seed decides
 * every latency and every election, so that a run can be repeated. {@link Safety} checks its properties at every event,
 * in scripted scenarios as in random histories. A failure is an {@link AssertionError} with the seed and the trace.
 */
public final class Simulation {

    public static final String ALIAS = "orders";
    public static final String PREFIX = "mysql/master";
    static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    /** Servers replicate once in this period. */
    static final long TICK_MILLIS = 20;

    private static final long POLL_MILLIS = 50;
    private static final int TRACE_LINES = Integer.getInteger("simulation.trace", 200);

    /** What goes wrong with one statement of Heliograph. */
    public record Interference(long delayMillis, boolean losesResponse, boolean isError) {
        public static final Interference NONE = new Interference(0, false, false);
        public static final Interference LOST_RESPONSE = new Interference(0, true, false);
        public static final Interference ERROR = new Interference(0, false, true);

        public static Interference late(long millis) {
            return new Interference(millis, false, false);
        }
    }

    private record Scheduled(long time, long order, Runnable action) implements Comparable<Scheduled> {
        @Override
        public int compareTo(Scheduled other) {
            return time != other.time ? Long.compare(time, other.time) : Long.compare(order, other.order);
        }
    }

    private record Line(long time, String text) {
        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%8.3f %s", time / 1000.0, text);
        }
    }

    public final long seed;
    public final Setup setup;
    public final SplittableRandom random;
    public final Network network;
    public final SimHooks hooks;
    public final SimServers servers = new SimServers();
    public final SimLog log = new SimLog(this);
    public final Applications applications = new Applications(this);
    public final Safety safety = new Safety(this);
    public final SimCatalogs catalogs = new SimCatalogs();
    public final SimRebuilds rebuilds = new SimRebuilds(this);
    public final Erasures erasures = new Erasures(this);
    public final Promises promises = new Promises(this);
    public final SimOperator operator = new SimOperator(this);
    public final List<SimNode> nodes = new ArrayList<>();

    /** The extra time that a packet takes to or from each server. */
    public final long[] distanceMillis = new long[SimServers.MAX_SERVERS];

    /** Decides the fate of each statement, by its server and its text in {@link SimExecution}. */
    public BiFunction<SimServer, String, Interference> interference = (server, statement) -> Interference.NONE;

    /** Sees each effect after the environment has begun to carry it out. */
    public BiConsumer<SimNode, Effect> effectListener = (node, effect) -> {};

    /** Runs after each command that has changed the cluster. */
    public Runnable commitListener = () -> {};

    /** When the last statement that a fault has delayed, or whose response it has dropped, ends or times out. */
    public long interferenceEndsAt;

    private final PriorityQueue<Scheduled> queue = new PriorityQueue<>();
    private final List<Line> trace = new ArrayList<>();
    private final String[] shown = new String[Network.DATA_CENTRES];
    private long order;

    /** Starts the servers and the nodes; {@code node0} wins the first election. */
    public Simulation(long seed, Setup setup) {
        this.seed = seed;
        this.setup = setup;
        this.random = new SplittableRandom(seed);
        this.hooks = new SimHooks(this);
        this.network = new Network(setup.dataCentres);
        startServers();
        for (int i = 0; i < Network.DATA_CENTRES; i++) {
            nodes.add(new SimNode(this, i));
        }
        operator.addCluster();
        if (!setup.staysAtFirstLevel) {
            log.commit(null, new Command.RaiseLevel(FormatLevel.SUPPORTED.highest()));
        }
        nodes.forEach(SimNode::start);
        log.elect(nodes.get(0));
        every(TICK_MILLIS, () -> {
            servers.tick();
            nodes.forEach(node -> node.process().tick());
        });
        every(Applications.WRITE_MILLIS, () -> {
            log.tick();
            rebuilds.tick();
            applications.tick();
            safety.tick();
            promises.tick();
        });
    }

    private void startServers() {
        for (String version : setup.versions) {
            servers.add(new HostPort("db" + (servers.all().size() + 1), 3306), version);
        }
        servers.setNetwork((one, other) -> network.isConnected(Network.host(one), Network.host(other)));
        servers.all().forEach(each -> each.showsHeartbeats = setup.showsHeartbeats);
        for (int i = 2; i <= setup.versions.size(); i++) {
            db(i).setSendsAcks(setup.sendsAcks(i) && !setup.hasDefaults);
            db(i).setDelay(setup.delayed.contains(i) ? 3_600_000 : 0);
            db(i).changeSource(db(setup.intermediateMasters.getOrDefault(i, 1)));
            db(i).startReplication();
        }
        if (setup.hasDefaults) {
            // the leader does not set a delayed MariaDB replica up
            servers.all().stream()
                    .filter(each -> !each.isDelayed() || !each.isMariaDb())
                    .forEach(SimServer::useDefaults);
            db(1).setRequiredAcks(Math.max(1, setup.requiredAcks));
            db(1).setWritable();
        } else if (setup.ackTimeoutMillis > 0) {
            servers.all()
                    .forEach(each -> each.configureSemiSync(setup.ackTimeoutMillis, setup.sendsAcks(each.index() + 1)));
            servers.execute(db(1), new Operation.Promote(1, setup.ackTimeoutMillis));
        } else {
            servers.execute(db(1), new Operation.Promote(setup.requiredAcks, SimServers.DAY_MILLIS));
        }
        if (setup.hasEvents) {
            db(1).createEvent("shop.purge", true);
            db(1).createEvent("shop.off", false);
        }
    }

    // ---- the cluster

    /** The server {@code dbN}. */
    public SimServer db(int number) {
        return servers.all().get(number - 1);
    }

    /** As committed. */
    public RegisteredCluster cluster() {
        return log.state().clusters().get(ALIAS).orElseThrow();
    }

    /** The published master, even while its keys are blank. */
    public SimServer master() {
        return servers.get(cluster().master().address());
    }

    /** The running or last switchover or failover. */
    public Reparent reparent() {
        return Objects.requireNonNull(cluster().reparentOrNull(), "no reparent has begun");
    }

    public List<SimServer> writable() {
        return servers.all().stream().filter(SimServer::isWritable).toList();
    }

    public SimNode leader() {
        return Objects.requireNonNull(log.leader(), "no node leads");
    }

    /** The status that the leader shows. */
    public ClusterStatus status() {
        return Objects.requireNonNull(leader().status(), "the leader shows no status");
    }

    // ---- time

    public long now() {
        return servers.now();
    }

    void at(long time, Runnable action) {
        queue.add(new Scheduled(Math.max(time, now()), order++, action));
    }

    public void after(long millis, Runnable action) {
        at(now() + millis, action);
    }

    public void every(long millis, Runnable action) {
        after(millis, () -> {
            action.run();
            every(millis, action);
        });
    }

    /** After {@code delay}, runs {@code then} as soon as the condition holds, or {@code onTimeout} at the deadline. */
    public void await(long delay, BooleanSupplier condition, long deadline, Runnable then, Runnable onTimeout) {
        if (now() + delay > deadline) {
            at(deadline, onTimeout);
            return;
        }
        after(delay, () -> {
            if (condition.getAsBoolean()) {
                then.run();
            } else {
                await(Math.min(2 * Math.max(delay, 1), POLL_MILLIS), condition, deadline, then, onTimeout);
            }
        });
    }

    public void run(long millis) {
        runUntil(() -> false, millis);
    }

    /** Returns false if the condition has not held after any event within this time. */
    public boolean runUntil(BooleanSupplier condition, long millis) {
        long end = now() + millis;
        while (!condition.getAsBoolean()) {
            if (queue.element().time() > end) {
                servers.setTime(end);
                return false;
            }
            Scheduled next = queue.remove();
            servers.setTime(next.time());
            try {
                next.action().run();
            } catch (RuntimeException e) {
                throw new AssertionError(describe(e.toString()), e);
            }
        }
        return true;
    }

    /** Fails unless the condition holds within this time. */
    public void expect(String what, long millis, BooleanSupplier condition) {
        check(runUntil(condition, millis), "not within " + millis + " ms: " + what);
    }

    /** Fails unless the condition holds throughout this time. */
    public void expectAlways(String what, long millis, BooleanSupplier condition) {
        check(!runUntil(() -> !condition.getAsBoolean(), millis), "no longer true: " + what);
    }

    long latency() {
        return 1 + random.nextInt(3);
    }

    long latency(SimServer server) {
        return latency() + distanceMillis[server.index()];
    }

    public boolean happens(double probability) {
        return probability > 0 && random.nextDouble() < probability;
    }

    // ---- observation

    void onEffect(SimNode node, Effect effect) {
        if (effect instanceof Effect.Log line) {
            trace(node + " logs: " + line.message());
        } else if (effect instanceof Effect.Show show && show.status() != null && node == log.leader()) {
            ClusterStatus status = show.status();
            promises.check(status);
            String summary = status.condition().text() + " "
                    + SimOperator.commandsOf(status.worst().remedy());
            if (!summary.equals(shown[node.index()])) {
                shown[node.index()] = summary;
                trace(node + " shows " + summary + " " + status.message());
            }
        }
        safety.onEffect(node, effect);
        effectListener.accept(node, effect);
    }

    void onCommit(
            @Nullable SimNode proposer, Command command, CommandResult result, @Nullable RegisteredCluster before) {
        if (command instanceof Command.Barrier || before == null) {
            return;
        }
        boolean isChanged = result instanceof CommandResult.Done done && done.changed();
        trace((proposer == null ? "the operator" : proposer)
                + (isChanged ? " commits " : " fails to commit ")
                + summarize(command));
        if (isChanged) {
            safety.onCommit(proposer, command, before);
            hooks.onCommit(command);
            erasures.onCommit(command, before);
            commitListener.run();
        }
    }

    private String summarize(Command command) {
        if (command instanceof Command.BeginReparent begin) {
            Reparent reparent = begin.reparent();
            return reparent.kind() + " " + reparent.from() + " -> " + reparent.to() + " " + reparent.baseline();
        } else if (command instanceof Command.PromoteMaster promote) {
            return "PROMOTE_MASTER " + promote.command().master().address() + ", " + describe(promote.roles());
        } else if (command instanceof Command.SetDetectedMaster detected) {
            return "SET_DETECTED_MASTER " + detected.command().master().address();
        } else if (command instanceof Command.AdvanceReparent advance) {
            return "ADVANCE_REPARENT " + advance.phase();
        } else if (command instanceof Command.SetRoleState set) {
            return describe(set.state());
        }
        return command.type().toString();
    }

    private String describe(RoleState state) {
        return state.protection()
                + servers.all().stream()
                        .map(server -> " " + server + RareStates.namesOf(state.of(server.address()))
                                + state.of(server.address()).verdict().gtids()
                                + state.runningRebuild(server.address())
                                        .map(rebuild -> rebuild.phase().text())
                                        .orElse(""))
                        .filter(text -> !text.endsWith("[]"))
                        .collect(Collectors.joining());
    }

    void onRestore() {
        safety.onRestore();
        erasures.onRestore();
    }

    public void trace(String text) {
        trace.add(new Line(now(), text));
    }

    /** Everything that has happened, one line for each event. */
    public List<String> trace() {
        return trace.stream().map(Line::toString).toList();
    }

    public void check(boolean holds, String problem) {
        if (!holds) {
            throw new AssertionError(describe(problem));
        }
    }

    private String describe(String problem) {
        List<String> lines = new ArrayList<>(List.of("seed " + seed + ": " + problem, setup.toString()));
        trace.subList(Math.max(0, trace.size() - TRACE_LINES), trace.size())
                .forEach(line -> lines.add(line.toString()));
        lines.add(new Line(now(), problem).toString());
        servers.all().forEach(server -> lines.add(server.describe()));
        nodes.forEach(node -> lines.add(node + (node.isRunning() ? ": " + node.status() : " is not running")));
        return String.join("\n", lines);
    }
}
