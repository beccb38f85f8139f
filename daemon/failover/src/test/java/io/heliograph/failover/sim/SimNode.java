package io.heliograph.failover.sim;

import io.heliograph.command.Command;
import io.heliograph.failover.control.Controller;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.Guard;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.control.step.Settings;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.fsm.CommandResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.StateListener;
import io.heliograph.fsm.StateMachine;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A Heliograph node: the real {@link Controller} and {@link StateMachine}, in an environment that only carries out
 * effects.
 */
public final class SimNode {

    private static final long FENCE_TIMEOUT_MILLIS = 500;
    private static final long TRANSFER_MILLIS = 100;

    private final Simulation sim;
    private final int index;
    private Process process;
    private long durableIndex = 2; // the cluster is configured

    /** The error of its wall clock. */
    public long clockOffsetMillis;

    /** It applies committed entries this much later. */
    public long applyLagMillis;

    /** The revision in the store of its data centre. */
    private Revision delivered = Revision.NONE;

    /** While set, the store of its data centre accepts no writes. */
    public boolean isStoreDown;

    /** While set, it gets responses from the other nodes, but none of their queries. */
    public boolean dropsInboundQueries;

    /** While set, it responds to the other nodes, but cannot connect to them. */
    public boolean dropsOutboundQueries;

    SimNode(Simulation sim, int index) {
        this.sim = sim;
        this.index = index;
        this.process = new Process();
    }

    public int index() {
        return index;
    }

    @Override
    public String toString() {
        return "node" + index;
    }

    public Process process() {
        return process;
    }

    public boolean isRunning() {
        return process.isRunning();
    }

    boolean reaches(SimNode other) {
        return isRunning() && other.isRunning() && sim.network.isConnected(index, other.index);
    }

    public boolean reaches(SimServer server) {
        return isRunning() && server.isRunning() && sim.network.isConnected(index, Network.host(server));
    }

    public long wallMillis() {
        return Simulation.START.toEpochMilli() + sim.now() + clockOffsetMillis;
    }

    public ReplicatedState state() {
        return process.machine.state();
    }

    /** What {@code cluster show} would print; null before the first round. */
    public @Nullable ClusterStatus status() {
        return process.status;
    }

    /** See {@link Effect.ShowRoutes}. */
    public Map<String, List<HostPort>> missingRoutes() {
        return process.missingRoutes;
    }

    /** Sends a query to the controller of this running node. */
    public <R> R ask(Query<R> query) {
        return process.ask(query);
    }

    public void start() {
        if (!process.isAlive) {
            process = new Process();
            process.begin();
        }
    }

    public void kill() {
        if (process.isAlive) {
            process.isAlive = false;
            durableIndex = state().lastIndex();
            sim.log.forget(this);
        }
    }

    public void restart() {
        kill();
        start();
    }

    /** Stops the process, like a long garbage collection or a suspended virtual machine. */
    public void freeze() {
        process.isFrozen = true;
    }

    public void thaw() {
        if (process.isFrozen) {
            process.isFrozen = false;
            process.thawedAt = sim.now();
            process.stepDownAt = sim.now() + sim.random.nextLong(2_000);
            process.deafUntil = sim.now() + sim.random.nextLong(300);
            process.deferred.forEach(action -> sim.after(0, () -> process.run(action)));
            process.deferred.clear();
        }
    }

    /**
     * @param leaderTerm the current term if this node leads in it; otherwise 0
     */
    void hearFromLeader(long leaderTerm) {
        if (sim.now() >= process.deafUntil) {
            process.stepDownAt = sim.now() + 2_000;
            process.setLeaderTerm(leaderTerm);
            process.replicate();
        }
    }

    /** A leader steps down two election timeouts after it has lost its quorum. */
    boolean stepsDownIfDue() {
        if (sim.now() >= process.stepDownAt) {
            process.setLeaderTerm(0);
        }
        return process.leaderTerm == 0;
    }

    /** One run of the daemon. Everything in it is lost when the node is killed. */
    public final class Process {

        private final StateMachine machine = new StateMachine(SimLog.GROUP, new StateListener() {});
        private final Controller controller = new Controller(
                machine::state,
                new Settings(
                        Set.of(sim.setup.kind()),
                        sim.setup.replicaInterval,
                        sim.setup.isSmallFleet ? Settings.MAX_WATCHED_CLUSTERS : 0,
                        sim.setup.blankAfter,
                        "mysql/replicas",
                        sim.setup.hooksOn(index),
                        Duration.ofMillis(SimHooks.TIMEOUT_MILLIS),
                        sim.setup.limit,
                        SimNode.this.toString(),
                        sim.setup.hasDeclaredNodes ? "dc" + index : "elsewhere",
                        (server, name) -> server.host().equals(name)));
        private final SimConnections connections = new SimConnections(sim, SimNode.this, this);
        private final List<Runnable> deferred = new ArrayList<>();
        private final boolean[] isUnresponsive = new boolean[Network.DATA_CENTRES];

        /** Each process has its own origin of the monotonic clock. */
        private final long originNanos = sim.random.nextLong() / 2;

        private boolean isAlive;
        private boolean isFrozen;
        private long thawedAt = -1;
        private long deafUntil;
        private long stepDownAt;
        private long leaderTerm;
        private long replicatedIndex;
        private long wakeGeneration;
        private @Nullable ClusterStatus status;
        private Map<String, List<HostPort>> missingRoutes = Map.of();
        private @Nullable Object reply;

        private void begin() {
            isAlive = true;
            machine.restore(sim.log.snapshot());
            applyUpTo(Math.min(durableIndex, sim.log.lastIndex()));
            step(new Event.LeadershipChanged(0, Network.DATA_CENTRES));
            step(new Event.Applied());
            after(100, this::deliver);
        }

        boolean isRunning() {
            return isAlive && !isFrozen;
        }

        /** Whether it was frozen at any time since this one. */
        boolean hasStalledSince(long time) {
            return thawedAt >= time;
        }

        /** Runs an action in this process: now, after it has thawed, or never. */
        void run(Runnable action) {
            if (isRunning()) {
                action.run();
            } else if (isAlive) {
                deferred.add(action);
            }
        }

        void after(long millis, Runnable action) {
            sim.after(millis, () -> run(action));
        }

        void greeted(HostPort server) {
            step(new Event.Greeted(server));
        }

        void tick() {
            if (isRunning()) {
                connections.closedByServers().forEach(server -> step(new Event.ConnectionLost(server)));
            }
        }

        // ---- the log

        private void setLeaderTerm(long term) {
            if (term != leaderTerm) {
                leaderTerm = term;
                after(sim.latency(), () -> step(new Event.LeadershipChanged(term, Network.DATA_CENTRES)));
            }
        }

        /** Receives the committed entries, and applies them a little later. */
        public void replicate() {
            long last = sim.log.lastIndex();
            if (last > replicatedIndex) {
                replicatedIndex = last;
                after(sim.latency() + applyLagMillis, () -> {
                    applyUpTo(last);
                    step(new Event.Applied());
                    after(20 + sim.random.nextLong(200), this::deliver);
                });
            }
        }

        private void applyUpTo(long last) {
            for (long next = machine.state().lastIndex() + 1; next <= last; next++) {
                machine.apply(next, sim.log.entry(next));
            }
        }

        void afterApplying(long entry, long deadline, Runnable then, Runnable onTimeout) {
            sim.await(10, () -> machine.state().lastIndex() >= entry, deadline, then, onTimeout);
        }

        private RegisteredCluster cluster() {
            return machine.state().clusters().get(Simulation.ALIAS).orElseThrow();
        }

        /** The value of the master's key in the desired state. */
        private @Nullable HostPort desired() {
            return machine.state().isBlank(cluster())
                    ? null
                    : cluster().master().address();
        }

        private void deliver() {
            if (isStoreDown) {
                after(200, this::deliver);
            } else {
                sim.applications.publish(index, desired());
                delivered = cluster().revision();
            }
        }

        public boolean holds(Guard guard) {
            return guard.holds(machine.state(), Simulation.ALIAS, leaderTerm);
        }

        // ---- the event loop

        private Moment moment() {
            return new Moment(originNanos + sim.now() * 1_000_000);
        }

        private void step(Event event) {
            for (Effect effect : controller.step(event, new Now(moment(), Instant.ofEpochMilli(wallMillis())))) {
                carryOut(effect);
                sim.onEffect(SimNode.this, effect);
            }
        }

        @SuppressWarnings("unchecked") // the controller answers a Query<R> with an R
        private <R> R ask(Query<R> query) {
            reply = null;
            step(new Event.Request(0, query));
            return (R) Objects.requireNonNull(reply, "the controller did not reply in the same step");
        }

        private void carryOut(Effect effect) {
            if (effect instanceof Effect.Start start) {
                Moment sent = moment();
                // never in the step that started the call
                call(
                        start.call(),
                        result -> after(
                                0, () -> step(new Event.Completed(start.id(), new Sample<>(result, sent, moment())))));
            } else if (effect instanceof Effect.WakeAt wake) {
                long generation = ++wakeGeneration;
                long millis = (wake.moment().since(moment()).toNanos() + 999_999) / 1_000_000;
                after(Math.max(1, millis), () -> {
                    if (generation == wakeGeneration) {
                        step(new Event.Tick());
                    }
                });
            } else if (effect instanceof Effect.Reply answer) {
                reply = answer.value();
            } else if (effect instanceof Effect.Show show) {
                status = show.status();
            } else if (effect instanceof Effect.Release) {
                connections.release();
            } else if (effect instanceof Effect.Disconnect disconnect) {
                connections.disconnect(disconnect.server());
            } else if (effect instanceof Effect.WatchCommits watch) {
                connections.watchCommits(sim.servers.get(watch.master()));
            } else if (effect instanceof Effect.CancelRebuildJob cancel) {
                sim.rebuilds.cancel(this, cancel.job());
            } else if (effect instanceof Effect.KillHook) {
                sim.hooks.kill(this);
            } else if (effect instanceof Effect.ShowRoutes routes) {
                missingRoutes = routes.missing();
            } else if (effect instanceof Effect.TransferLeadership transfer) {
                after(TRANSFER_MILLIS, () -> transferLeadership(transfer.node()));
            } else if (!(effect instanceof Effect.Log || effect instanceof Effect.ShowOverload)) {
                throw new AssertionError("unexpected " + effect);
            }
        }

        private void transferLeadership(String id) {
            sim.nodes.stream()
                    .filter(node -> !sim.log.dropsTransfers)
                    .filter(next -> next.toString().equals(id) && sim.log.leader() == SimNode.this && reaches(next))
                    .findFirst()
                    .ifPresent(sim.log::elect);
        }

        private void call(Call<?> call, Consumer<Object> done) {
            if (call instanceof Call.Probe probe) {
                connections.probe(probe.server(), probe.maxConnectionAge(), done::accept);
            } else if (call instanceof Call.ReadLocked read) {
                connections.readLocked(sim.servers.get(read.server()), done::accept);
            } else if (call instanceof Call.Execute<?> execute) {
                connections.execute(execute, done::accept);
            } else if (call instanceof Call.Inspect<?> inspect) {
                inspect(sim.servers.get(inspect.server()), inspect.inspection(), done);
            } else if (call instanceof Call.SaveErrant save) {
                sim.rebuilds.save(SimNode.this, save.job(), done::accept);
            } else if (call instanceof Call.Copy copy) {
                sim.rebuilds.copy(SimNode.this, copy.job(), done::accept);
            } else if (call instanceof Call.ReadHookProgress read) {
                done.accept(sim.rebuilds.progress(sim.servers.get(read.job().server())));
            } else if (call instanceof Call.Barrier) {
                barrier(done);
            } else if (call instanceof Call.Commit commit) {
                sim.hooks.onProposal(SimNode.this, commit.command());
                sim.log.append(
                        SimNode.this,
                        commit.command(),
                        result -> done.accept(result instanceof CommandResult.Done applied && applied.changed()));
            } else if (call instanceof Call.AskPeers ask) {
                askPeers(ask, done);
            } else if (call instanceof Call.FencePeers fence) {
                broadcast(
                        peer -> peer.fence(fence),
                        FENCE_TIMEOUT_MILLIS,
                        replies -> done.accept(replies.values().stream()
                                .filter(pending -> !pending.isEmpty())
                                .findFirst()
                                .orElse("")));
            } else if (call instanceof Call.RunHook hook) {
                sim.hooks.start(SimNode.this, hook, done);
            } else {
                throw new AssertionError("unexpected " + call);
            }
        }

        private void inspect(SimServer server, Inspection<?> inspection, Consumer<Object> done) {
            if (inspection instanceof Inspection.ReadDisabledEvents) {
                connections.readDisabledEvents(server, done::accept);
            } else if (inspection instanceof Inspection.ReadEnabledEvents) {
                connections.readEnabledEvents(server, done::accept);
            } else if (inspection instanceof Inspection.ReadMissingPrivileges) {
                connections.readMissingPrivileges(server, done::accept);
            } else if (inspection instanceof Inspection.ReadPrivilegedUsers) {
                connections.readPrivilegedUsers(server, done::accept);
            } else if (inspection instanceof Inspection.DisconnectWriters) {
                connections.disconnectWriters(server, done::accept);
            } else if (inspection instanceof Inspection.ReadPurged) {
                connections.readPurged(server, done::accept);
            } else if (inspection instanceof Inspection.ReadMissingAccounts read) {
                connections.inspect(
                        server,
                        master -> read.servers().stream()
                                .filter(each -> sim.servers.get(each).lacksReplicationAccount)
                                .collect(Collectors.toMap(each -> each, each -> "repl has no account")),
                        done::accept);
            } else if (inspection instanceof Inspection.ReadSchemas) {
                connections.inspect(server, sim.catalogs::schemas, done::accept);
            } else if (inspection instanceof Inspection.ReadTables) {
                connections.inspect(server, sim.catalogs::tables, done::accept);
            } else if (inspection instanceof Inspection.Lift lift) {
                connections.inspect(
                        server,
                        its -> {
                            sim.trace(SimNode.this + " -> " + its + ": lift " + lift.measure());
                            its.lift(lift.measure());
                            return true;
                        },
                        done::accept);
            } else if (inspection instanceof Inspection.IsSending) {
                connections.inspect(server, SimServer::isSending, done::accept);
            } else if (inspection instanceof Inspection.DisconnectWaitingUsers) {
                sim.safety.onDisconnectingUsers(SimNode.this, server);
                connections.inspect(server, SimServer::disconnectWaitingUsers, done::accept);
            } else if (inspection instanceof Inspection.DisconnectStalledCommits) {
                connections.inspect(server, SimServer::disconnectStalledCommits, done::accept);
            } else if (inspection instanceof Inspection.RequestAck) {
                connections.inspect(
                        server, its -> its.isWritable() && its.waitingCommits() > 0 && its.write(), done::accept);
            } else if (inspection instanceof Inspection.ReadCopyFacts) {
                connections.inspect(server, sim.rebuilds::facts, done::accept);
            } else {
                throw new AssertionError("unexpected " + inspection);
            }
        }

        /** Passes a barrier, and asks {@link RebuildJob#mayErase}. */
        void confirm(RebuildJob job, Consumer<Boolean> done) {
            barrier(isLeader ->
                    run(() -> done.accept(isLeader.equals(true) && job.mayErase(machine.state(), leaderTerm))));
        }

        private void barrier(Consumer<Object> done) {
            long term = leaderTerm;
            if (term == 0) {
                done.accept(false);
            } else {
                sim.log.append(
                        SimNode.this,
                        new Command.Barrier(),
                        result -> done.accept(result != null && term == leaderTerm));
            }
        }

        private void askPeers(Call.AskPeers ask, Consumer<Object> done) {
            long start = sim.now();
            broadcast(peer -> peer.ask(ask.query()), ask.timeout().toMillis(), replies -> {
                List<Report> reports = new ArrayList<>();
                replies.forEach(
                        (peer, report) -> reports.add(Wire.transmit(report).olderBy(sim.now() - start)));
                done.accept(reports);
            });
        }

        private String fence(Call.FencePeers call) {
            String pending = ask(new Query.Fence(call.alias(), call.reparentId()));
            return pending.isEmpty() && !delivered.equals(cluster().revision())
                    ? "the store of " + SimNode.this + " has not received the withdrawal"
                    : pending;
        }

        /**
         * Asks every node, as {@code GroupQuery.broadcastToResponsive} does: it waits only for those that responded
         * last time.
         */
        private <R> void broadcast(Function<Process, R> request, long timeoutMillis, Consumer<Map<Integer, R>> done) {
            Map<Integer, R> replies = new TreeMap<>();
            Set<SimNode> awaited = new HashSet<>();
            sim.nodes.stream().filter(peer -> !isUnresponsive[peer.index]).forEach(awaited::add);
            for (SimNode peer : sim.nodes) {
                Consumer<Boolean> end = hasReplied -> {
                    isUnresponsive[peer.index] = !hasReplied && peer != SimNode.this;
                    if (awaited.remove(peer) && awaited.isEmpty()) {
                        after(sim.latency(), () -> done.accept(replies));
                    }
                };
                sim.await(
                        sim.latency(),
                        () -> sim.network.isConnected(index, peer.index)
                                && !peer.process.isFrozen
                                && (peer == SimNode.this || !(peer.dropsInboundQueries || dropsOutboundQueries)),
                        sim.now() + timeoutMillis,
                        () -> {
                            boolean isUp = peer.isRunning();
                            if (isUp) {
                                replies.put(peer.index, request.apply(peer.process));
                            }
                            end.accept(isUp);
                        },
                        () -> end.accept(false));
            }
        }
    }
}
