package io.heliograph.failover.control.step;

import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.NodeContact;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.Streak;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * The step in progress, as the parts of the controller see it: its time, the state of the node, and the way to cause
 * effects.
 */
public final class Context {

    /** The environment runs this many calls on admin connections at a time. Further ones wait for a thread. */
    public static final int ADMIN_THREADS = 128;

    private static final Duration MAJORITY_GRACE = Duration.ofSeconds(1);
    /** An event that is handled this much too late shows a stall of this node. */
    private static final Duration STALL = Duration.ofMillis(200);

    /** The leader repeats its count of waiting failovers in each monitoring round. */
    private static final Duration FAILOVER_COUNT_TTL = Duration.ofSeconds(5);

    private static final Duration FAILURE_LOG_INTERVAL = Duration.ofMinutes(1);

    /** A call that has not completed, and the cluster for which it was started. */
    private record Pending(String alias, Consumer<Sample<?>> continuation) {}

    private final Supplier<ReplicatedState> state;
    private final FailoverLimit limit;
    private final WorkQueue work = new WorkQueue();
    private final FailoverQueue failovers = new FailoverQueue(work);
    private final Map<Long, Pending> calls = new HashMap<>();
    /** When each recent exception was logged, by cluster and place. */
    private final Map<String, Moment> failures = new HashMap<>();
    /** The cluster that is being handled; empty for none. */
    private String alias = "";

    private List<Effect> effects = new ArrayList<>();
    private Now now = new Now(new Moment(0), Instant.EPOCH);
    private Set<Monitoring.Kind> kinds = Set.of();
    private long lastId;

    /** The calls that need an admin thread, including those that the {@link WorkQueue} no longer counts. */
    private final Set<Long> adminCalls = new HashSet<>();

    private long leaderTerm;
    private int voters = 1;
    private final Streak withoutMajority = new Streak();
    private @Nullable NodeContact contact;
    private @Nullable Moment delayedAt;
    private int failoversWaitingOnLeader;
    private Moment failoversCountedAt = new Moment(0);

    public Context(Supplier<ReplicatedState> state, FailoverLimit limit) {
        this.limit = limit;
        this.state = state;
    }

    /** Begins a step, and returns the list that receives its effects. */
    public List<Effect> begin(Now time) {
        now = time;
        effects = new ArrayList<>();
        return effects;
    }

    public Now now() {
        return now;
    }

    public Moment moment() {
        return now.monotonic();
    }

    /** Whether less than {@code duration} has passed since {@code start}. */
    public boolean isWithin(Duration duration, Moment start) {
        return moment().nanos() - start.nanos() < duration.toNanos();
    }

    /** Whether the sample exists, and was received at most {@code limit} ago. */
    public boolean isFresh(@Nullable Sample<?> sample, Duration limit) {
        return sample != null && !moment().isAfter(sample.received().plus(limit));
    }

    /** Null stands for "at once". */
    public boolean hasCome(@Nullable Moment moment) {
        return moment == null || !moment.isAfter(moment());
    }

    public ReplicatedState state() {
        return state.get();
    }

    public void setLeadership(Event.LeadershipChanged change) {
        leaderTerm = change.leaderTerm();
        voters = change.voters();
    }

    /** The types of database that this node has a login for. */
    public Set<Monitoring.Kind> kinds() {
        return kinds;
    }

    public void setKinds(Set<Monitoring.Kind> next) {
        kinds = Set.copyOf(next);
    }

    /** 0 if this node does not lead. */
    public long leaderTerm() {
        return leaderTerm;
    }

    public boolean isLeader() {
        return leaderTerm != 0;
    }

    public int voters() {
        return voters;
    }

    public NodeContact contactOf(Sample<List<Report>> round) {
        return new NodeContact(round, voters);
    }

    public void setContact(NodeContact latest) {
        contact = latest;
        withoutMajority.observe(latest.round(), !latest.hasMajority());
    }

    /** A single late round does not count. */
    public boolean hasLostMajority() {
        return withoutMajority.heldFor(MAJORITY_GRACE);
    }

    /** The last monitoring round; null before the first. */
    public @Nullable NodeContact contact() {
        return contact;
    }

    public boolean isAnyNodeOverloaded() {
        return contact != null && contact.round().value().stream().anyMatch(Report::isOverloaded);
    }

    /** Whether an automatic failover of this cluster would have to wait for the group's limit. */
    public boolean isHeldByLimit(RegisteredCluster cluster) {
        return state().recentFailovers().holds(cluster, limit, now.millis());
    }

    public FailoverQueue failovers() {
        return failovers;
    }

    public WorkQueue work() {
        return work;
    }

    /** Records how many failovers wait on the leader, which can be another node. */
    public void setFailoversWaitingOnLeader(int waitingFailovers) {
        failoversWaitingOnLeader = waitingFailovers;
        failoversCountedAt = moment();
    }

    /** How many failovers wait for an overloaded leader. */
    public int waitingFailovers() {
        return Math.max(
                failovers.size(), isWithin(FAILOVER_COUNT_TTL, failoversCountedAt) ? failoversWaitingOnLeader : 0);
    }

    /** @param due when this step should have run; null if that is unknown */
    public void noteIfDelayed(@Nullable Moment due) {
        if (work.isFull() || adminCalls.size() > ADMIN_THREADS || (due != null && !isWithin(STALL, due))) {
            delayedAt = moment();
        }
    }

    /** Whether this node has stalled, or has had more work than it can run, within this time. */
    public boolean wasDelayedWithin(Duration time) {
        return delayedAt != null && isWithin(time, delayedAt);
    }

    public void emit(Effect effect) {
        effects.add(effect);
    }

    public void log(Level level, String message) {
        emit(new Effect.Log(level, message));
    }

    /** Starts a call, and returns its id. The continuation runs in the step that completes it. */
    @SuppressWarnings("unchecked")
    public // the environment completes a Call<R> with an R
    <R> long call(Call<R> call, Consumer<Sample<R>> continuation) {
        calls.put(++lastId, new Pending(alias, result -> continuation.accept((Sample<R>) result)));
        work.onStarted(lastId, call, moment());
        if (call instanceof Call.ReadLocked || call instanceof Call.Execute || call instanceof Call.Inspect) {
            adminCalls.add(lastId);
        }
        emit(new Effect.Start(lastId, call));
        return lastId;
    }

    /**
     * Runs an action for one cluster, which owns the calls that it starts. Logs an exception, so that other clusters
     * continue.
     */
    public void runFor(String cluster, Runnable action) {
        String outer = alias;
        alias = cluster;
        try {
            action.run();
        } catch (RuntimeException e) {
            String place = Arrays.stream(e.getStackTrace())
                    .filter(frame -> frame.getClassName().startsWith("io.heliograph."))
                    .findFirst()
                    .map(frame -> " at " + frame)
                    .orElse("");
            failures.values().removeIf(logged -> !isWithin(FAILURE_LOG_INTERVAL, logged));
            if (failures.putIfAbsent(cluster + place, moment()) == null) {
                log(Level.ERROR, "Cannot evaluate cluster '" + cluster + "'; retrying: " + e + place);
            }
        } finally {
            alias = outer;
        }
    }

    /** The cluster that owns a call; empty for a probe or a monitoring round. */
    public String clusterOf(Event.Completed completed) {
        return Objects.requireNonNull(calls.get(completed.id())).alias();
    }

    public void complete(Event.Completed completed) {
        work.release(completed.id());
        adminCalls.remove(completed.id());
        Objects.requireNonNull(calls.remove(completed.id())).continuation().accept(completed.result());
    }
}
