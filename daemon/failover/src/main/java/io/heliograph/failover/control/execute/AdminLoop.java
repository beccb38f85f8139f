package io.heliograph.failover.control.execute;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Guard;
import io.heliograph.failover.control.step.Priority;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.plan.Action;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the rounds in which a node changes the servers of one cluster. The order within a round keeps a deposed leader
 * from doing harm:
 *
 * <ol>
 *   <li>take each server's lock, which ends the connection of any earlier leader, and read its status on that
 *       connection;
 *   <li>decide;
 *   <li>pass a Raft barrier: this node was still the leader after it had the locks, so that any later leader must take
 *       them away. See also {@link #beginPhase};
 *   <li>execute on the same connections, with a {@link Guard} that is checked between statements.
 * </ol>
 */
public final class AdminLoop {

    /**
     * A round waits this long for its reads, and again for its operations. Slower servers miss the next rounds. While
     * this node is delayed, the round waits longer.
     */
    private static final Duration ROUND_TIMEOUT = Duration.ofSeconds(1);

    private static final int MAX_EXTENSIONS = 4;
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

    private final String alias;
    private final Context context;
    private final Supplier<Set<HostPort>> secondAddresses;
    private final Supplier<Priority> priority;
    private final Consumer<Sample<Map<HostPort, Outcome<ServerStatus>>>> decide;
    /** The call in flight on each server. There is at most one. */
    private final Map<HostPort, Call<?>> busy = new HashMap<>();
    /** Servers whose last read succeeded. A round waits for them. */
    private final Set<HostPort> responsive = new HashSet<>();

    /**
     * Servers whose port refused the last read. Outside a reparent, a round waits for them too: a rebuild must see that
     * its server is stopped.
     */
    private final Set<HostPort> refusing = new HashSet<>();

    /** The wait in progress; null while the loop is stopped. */
    private @Nullable Wait wait;
    /**
     * Whether leadership was confirmed since a connection was last lost. A deposed leader must not take its locks back.
     */
    private boolean isConfirmed;

    /** The round that is being decided; null between two decisions. */
    private @Nullable Decision deciding;

    /** @param hasCommitted whether this node has committed a command since the reads, and has just applied it */
    private record Decision(Sample<Map<HostPort, Outcome<ServerStatus>>> reads, boolean hasCommitted) {}

    /** Continues the loop when all its calls have completed, or at its deadline. */
    private final class Wait {
        private @Nullable Moment deadline;
        private final Runnable then;
        private int pending;
        private int extensions;
        private boolean isForOperations;

        /** Whether its round has no read to wait for. */
        private boolean hasNoReads;

        /** Whether it lies between two rounds. Without a deadline, the next round is in the {@link WorkQueue}. */
        private boolean isPause;

        Wait(@Nullable Duration limit, Runnable then) {
            this.deadline = limit == null ? null : context.moment().plus(limit);
            this.then = then;
            wait = this;
        }

        @SuppressWarnings("ReferenceEquality") // a newer wait supersedes this one
        boolean isCurrent() {
            return wait == this;
        }

        /** An operation can hang for half a minute, in which the other servers may need a round. */
        boolean mayBeExtended() {
            return pending > 0
                    && context.wasDelayedWithin(ROUND_TIMEOUT)
                    && (!isForOperations || extensions < MAX_EXTENSIONS);
        }

        void completeOne() {
            if (--pending == 0 && isCurrent()) {
                then.run();
            }
        }
    }

    /** @param secondAddresses are not read: two connections to one server would take its lock from each other
     * @param priority of the next round, after a pause
     * @param decide gets the reads that have completed in each round, and must call {@link #act} or {@link #stop}
     */
    public AdminLoop(
            String alias,
            Context context,
            Supplier<Set<HostPort>> secondAddresses,
            Supplier<Priority> priority,
            Consumer<Sample<Map<HostPort, Outcome<ServerStatus>>>> decide) {
        this.alias = alias;
        this.context = context;
        this.secondAddresses = secondAddresses;
        this.priority = priority;
        this.decide = decide;
    }

    public boolean isRunning() {
        return wait != null;
    }

    /**
     * @param reachable the servers that the first round waits for
     */
    public void start(Collection<HostPort> reachable) {
        responsive.clear();
        refusing.clear();
        responsive.addAll(reachable);
        isConfirmed = false;
        beginRound();
    }

    public void stop() {
        if (wait != null) {
            wait = null;
            context.emit(new Effect.Release(alias));
        }
    }

    public @Nullable Moment wakeAt() {
        return wait == null ? null : wait.deadline;
    }

    /** Continues if the deadline has come, and updates the priority of a round that waits for its turn. */
    public void tick() {
        Wait current = wait;
        if (current == null || !context.hasCome(current.deadline)) {
            return;
        }
        if (current.isPause) {
            current.deadline = null;
            context.work().submit(this, priority.get(), alias, () -> {
                if (current.isCurrent()) {
                    current.then.run();
                }
            });
        } else if (current.deadline != null && current.mayBeExtended()) {
            current.extensions++;
            current.deadline = context.moment().plus(ROUND_TIMEOUT);
        } else if (current.deadline != null) {
            current.then.run();
        }
    }

    /** Ends a pause between two rounds early. */
    public void hurry() {
        if (wait != null && wait.isPause) {
            beginRound();
        }
    }

    /** Lets the next round begin within this time, without the servers whose operations are still running then. */
    void limitWait(Duration limit) {
        if (wait != null && wait.isForOperations) {
            wait.deadline = context.moment().plus(limit);
        }
    }

    /** Whether an operation is still running on this server. */
    boolean isExecuting(HostPort server) {
        return busy.get(server) instanceof Call.Execute;
    }

    private Optional<RegisteredCluster> cluster() {
        return context.state()
                .clusters()
                .get(alias)
                .filter(cluster -> cluster.monitoring().isPresent());
    }

    private void beginRound() {
        if (isConfirmed) {
            cluster().ifPresentOrElse(this::read, this::stop);
        } else {
            afterBarrier(this::beginRound);
        }
    }

    private void afterBarrier(Runnable next) {
        Wait barrier = new Wait(null, () -> {});
        context.call(new Call.Barrier(), result -> {
            if (barrier.isCurrent()) {
                isConfirmed = result.value();
                if (isConfirmed) {
                    next.run();
                } else {
                    sleep(RETRY_INTERVAL);
                }
            }
        });
    }

    private void read(RegisteredCluster cluster) {
        Moment sent = context.moment();
        Guard guard = Guard.of(context.leaderTerm(), cluster);
        Map<HostPort, Outcome<ServerStatus>> outcomes = new HashMap<>();
        Set<HostPort> awaited = new HashSet<>();
        Wait reads = new Wait(ROUND_TIMEOUT, () -> {
            isConfirmed &= !responsive.removeAll(awaited);
            refusing.removeAll(awaited);
            if (guard.holds(context.state(), alias, context.leaderTerm())) {
                decide(new Decision(new Sample<>(new HashMap<>(outcomes), sent, context.moment()), false));
            } else {
                beginRound(); // the reads may predate the new phase
            }
        });
        Set<HostPort> skipped = secondAddresses.get();
        for (HostPort server : cluster.servers()) {
            if (busy.containsKey(server) || skipped.contains(server)) {
                continue;
            }
            if (isAwaited(cluster, server)) {
                awaited.add(server);
                reads.pending++;
            }
            call(server, new Call.ReadLocked(alias, server), result -> {
                outcomes.put(server, result.value());
                refusing.remove(server);
                if (result.value().state() == Outcome.State.REFUSED) {
                    refusing.add(server);
                }
                if (result.value().value() == null) {
                    isConfirmed &= !responsive.remove(server);
                } else {
                    responsive.add(server);
                }
                boolean isAwaited = awaited.remove(server);
                if (isAwaited
                        && reads.isCurrent()
                        && reads.extensions > 0
                        && result.value().state() == Outcome.State.UNREACHABLE) {
                    beginRound(); // the other reads have aged while this one timed out
                } else if (isAwaited) {
                    reads.completeOne();
                }
            });
        }
        if (reads.pending == 0) {
            // no server is known to respond: take what arrives in a short time
            new Wait(RETRY_INTERVAL, reads.then).hasNoReads = true;
        }
    }

    private void decide(Decision decision) {
        sleep(RETRY_INTERVAL); // superseded by the decision, unless that fails
        deciding = decision;
        try {
            decide.accept(decision.reads());
        } finally {
            deciding = null;
        }
    }

    private boolean isAwaited(RegisteredCluster cluster, HostPort server) {
        return refusing.contains(server)
                ? !cluster.isReparenting()
                : responsive.contains(server) && isNeeded(cluster, server);
    }

    /** A distant third server must not prolong the outage of a switchover. */
    private static boolean isNeeded(RegisteredCluster cluster, HostPort server) {
        Reparent reparent = cluster.reparentOrNull();
        return reparent == null
                || !cluster.isDemoting()
                || reparent.isFailover()
                || server.equals(reparent.from())
                || server.equals(reparent.to());
    }

    private <R> void call(HostPort server, Call<R> call, Consumer<Sample<R>> continuation) {
        busy.put(server, call);
        context.call(call, result -> {
            busy.remove(server);
            continuation.accept(result);
        });
    }

    /**
     * Ends a round: runs the operations, and then pauses.
     *
     * @param cluster the state that the operations were decided on
     * @param completed gets each result, even one that comes after the round
     * @param pause evaluated after the operations
     */
    void act(
            RegisteredCluster cluster,
            List<Action.Run> runs,
            BiConsumer<Action.Run, Sample<? extends Outcome<?>>> completed,
            Supplier<Duration> pause) {
        if (runs.isEmpty()) {
            sleep(pause.get());
            return;
        }
        Guard guard = Guard.of(context.leaderTerm(), cluster);
        Runnable execute = () -> {
            Wait operations = new Wait(ROUND_TIMEOUT, () -> sleep(pause.get()));
            operations.isForOperations = true;
            for (Action.Run run : runs) {
                if (!busy.containsKey(run.server())) {
                    operations.pending++;
                    call(run.server(), new Call.Execute<>(alias, run.server(), run.operation(), guard), result -> {
                        completed.accept(run, result);
                        if (wait != null
                                && wait.hasNoReads
                                && busy.values().stream().noneMatch(Call.Execute.class::isInstance)) {
                            beginRound(); // the operations have outlasted their round, and their servers can be read
                            // again
                        } else {
                            operations.completeOne();
                        }
                    });
                }
            }
            if (operations.pending == 0) {
                sleep(RETRY_INTERVAL);
            }
        };
        if (runs.stream().allMatch(run -> run.operation() instanceof Operation.FindCommittingClient)) {
            execute.run(); // changes nothing, and applications are waiting
        } else if (deciding != null && deciding.hasCommitted()) {
            execute.run(); // the commit was the barrier
        } else {
            long pausedUntil = context.state().pausedUntil(cluster);
            afterBarrier(() -> {
                if (hasSameSettings(cluster) && context.state().pausedUntil(cluster) == pausedUntil) {
                    execute.run();
                } else {
                    beginRound(); // the operator has begun a pause, for example
                }
            });
        }
    }

    private boolean hasSameSettings(RegisteredCluster decidedOn) {
        return cluster()
                .filter(now -> now.policy().equals(decidedOn.policy())
                        && now.restrictions()
                                .pauses()
                                .equals(decidedOn.restrictions().pauses()))
                .isPresent();
    }

    /** Ends a round with a call whose result the next round needs. */
    public <R> void await(Call<R> call, Consumer<Sample<R>> completed, Duration pause) {
        await(call, completed, () -> sleep(pause));
    }

    private <R> void await(Call<R> call, Consumer<Sample<R>> completed, Runnable next) {
        Wait response = new Wait(null, () -> {});
        context.call(call, result -> {
            completed.accept(result);
            if (response.isCurrent() && Boolean.FALSE.equals(result.value())) {
                sleep(RETRY_INTERVAL); // a rejected command is not proposed again at once
            } else if (response.isCurrent()) {
                next.run();
            }
        });
    }

    /**
     * Ends a decision with a command that begins a phase in which applications cannot write. That phase's first round
     * decides on the same reads, if they are complete and at most {@link #ROUND_TIMEOUT} old. The commit is its
     * barrier: only a node that no longer leads forwards a command, and then the {@link Guard} fails.
     *
     * @param mayReuseReads must reject a reparent that an operator has begun since, and one whose next step is no
     *     operation: only an operation notices that another node has taken a lock
     */
    public void beginPhase(Command command, Predicate<Reparent> mayReuseReads, Consumer<Sample<Boolean>> completed) {
        Decision decided = Objects.requireNonNull(deciding);
        await(new Call.Commit(command), completed, () -> {
            boolean reusesReads = !decided.hasCommitted()
                    && context.isWithin(ROUND_TIMEOUT, decided.reads().sent())
                    && cluster()
                            .filter(cluster -> coversAwaitedServers(decided, cluster))
                            .map(RegisteredCluster::reparentOrNull)
                            .filter(mayReuseReads)
                            .isPresent();
            if (reusesReads) {
                decide(new Decision(decided.reads(), true));
            } else {
                beginRound();
            }
        });
    }

    private boolean coversAwaitedServers(Decision decision, RegisteredCluster cluster) {
        return cluster.servers().stream()
                .filter(server -> isAwaited(cluster, server))
                .allMatch(decision.reads().value()::containsKey);
    }

    public void sleep(Duration pause) {
        if (pause.isZero()) {
            beginRound();
        } else {
            new Wait(pause, this::beginRound).isPause = true;
        }
    }
}
