package io.heliograph.failover.control.step;

import io.heliograph.command.Command;
import io.heliograph.failover.model.Moment;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts a node's work by {@link Priority}, and only as fast as the node finishes it. Work waits here, before it has
 * read anything, so that no call times out in a queue. A slow node completes fewer calls, and so starts fewer.
 *
 * <p>A task waits while the calls in flight fill the capacity. Once it has begun, its further calls start at
 * once. On a node that keeps up, a task runs at the end of the step that has submitted it, or soon after.
 */
public final class WorkQueue {

    /** Between two ticks of the controller. */
    public static final Duration TICK = Duration.ofMillis(100);

    /** In units of load: 192 probes, or the rounds of 32 clusters with three servers. */
    public static final int MAX_CAPACITY = 192;

    private static final int MIN_CAPACITY = 24;

    /** Longer than any round trip, and so short that evidence outlasts the calls that lead to its use. */
    private static final Duration TARGET_LATENCY = Duration.ofMillis(400);

    private static final Duration RESIZE_INTERVAL = Duration.ofSeconds(1);

    /** While failovers wait, the share of routine work is divided by this. */
    private static final int ROUTINE_DIVISOR_DURING_FAILOVERS = 32;

    /** Above zero, so that a node which is otherwise idle keeps probing. */
    private static final int PROBE_LOAD_WHILE_DELAYED = 3;

    /** The load of a barrier or a commit, which is that of the reads that follow it. */
    public static final int ROUND_LOAD = 6;

    /** Most routine tasks start no call. A backlog of them must not hold the controller's thread. */
    private static final int ROUTINE_TASKS_PER_STEP = 4;

    private static final int SLOW_PROBE_FACTOR = 4;
    private static final int LATENCY_SAMPLES = 16;

    /** @param alias of the cluster that it works on; empty for a probe */
    public record Task(String alias, Runnable action) {}

    private record Started(Call<?> call, int load, Moment at) {}

    /** The tasks of one priority. */
    private static final class Lane {
        private final Priority priority;
        private final Map<Object, Task> tasks = new LinkedHashMap<>();

        /** The {@link #totalLoad} from which the first task goes before more urgent ones. */
        private long nextTurnAtLoad;

        Lane(Priority priority) {
            this.priority = priority;
        }
    }

    private final Map<Priority, Lane> lanes = new EnumMap<>(Priority.class);
    private final Map<Object, Lane> laneOf = new HashMap<>();

    /** The calls that count towards the {@link #load}, by id. */
    private final Map<Long, Started> inFlight = new HashMap<>();

    private int load;
    private int capacity = MAX_CAPACITY;
    private @Nullable Moment resizeAt;

    /** Of the probes that have completed since the last {@link #resize}. */
    private long shortestLatencyNanos = Long.MAX_VALUE;

    /** The load of all calls that were ever started. */
    private long totalLoad;

    private long probeLatencyNanos = Duration.ofSeconds(1).toNanos();

    // ---- tasks

    /** Replaces the waiting task that has this key. It keeps its place if its priority is the same. */
    public void submit(Object key, Priority priority, String alias, Runnable action) {
        Lane lane = lanes.computeIfAbsent(priority, Lane::new);
        Lane before = laneOf.put(key, lane);
        if (before != null && before.priority != priority) {
            before.tasks.remove(key);
        }
        if (lane.tasks.isEmpty()) {
            lane.nextTurnAtLoad = Math.max(lane.nextTurnAtLoad, totalLoad + priority.shareDivisor);
        }
        lane.tasks.put(key, new Task(alias, action));
    }

    /** Discards the waiting tasks of a cluster. */
    public void cancel(String alias) {
        lanes.values()
                .forEach(lane ->
                        lane.tasks.values().removeIf(task -> task.alias().equals(alias)));
        laneOf.entrySet().removeIf(each -> !each.getValue().tasks.containsKey(each.getKey()));
    }

    /**
     * How many statuses or replica lists one batch may cover. Like all routine work, they yield while failovers wait.
     *
     * @return at least 1
     */
    public static int routineBatchSize(int usualSize, boolean failoversWait) {
        return failoversWait ? 1 + (usualSize - 1) / ROUTINE_DIVISOR_DURING_FAILOVERS : usualSize;
    }

    /** How many clusters can have a round in flight. */
    public int maxRounds() {
        return capacity / ROUND_LOAD;
    }

    public boolean isFull() {
        return load >= capacity;
    }

    /**
     * Passes the tasks that may start now to the runner.
     *
     * @param failoversWait if so, routine work gets only a fraction of its share, even if there is room
     * @param isDelayed see {@link Context#wasDelayedWithin}. While failovers wait, such a node starts fewer checks
     */
    public void run(boolean failoversWait, boolean isDelayed, Consumer<Task> runner) {
        int routineLeft = ROUTINE_TASKS_PER_STEP;
        while (!isFull() && !laneOf.isEmpty()) {
            Lane lane = next(routineLeft > 0, failoversWait, isDelayed);
            if (lane == null) {
                return;
            }
            Object key = lane.tasks.keySet().iterator().next();
            laneOf.remove(key);
            routineLeft -= lane.priority.yieldsToFailovers() ? 1 : 0;
            long before = totalLoad;
            runner.accept(lane.tasks.remove(key));
            long charged = (totalLoad - before)
                    * lane.priority.shareDivisor
                    * (failoversWait && lane.priority.yieldsToFailovers() ? ROUTINE_DIVISOR_DURING_FAILOVERS : 1);
            // a lane keeps at most MAX_CAPACITY of credit; tasks that ran on spare capacity leave no debt
            lane.nextTurnAtLoad = Math.max(before - MAX_CAPACITY, Math.min(lane.nextTurnAtLoad, before)) + charged;
        }
    }

    /** The least urgent lane that has its turn, or else the most urgent one; null if no task may start. */
    private @Nullable Lane next(boolean allowsRoutine, boolean failoversWait, boolean isDelayed) {
        Lane chosen = null;
        for (Lane lane : lanes.values()) {
            boolean isRoutine = lane.priority.yieldsToFailovers();
            if (!lane.tasks.isEmpty()
                    && (allowsRoutine || !isRoutine)
                    && (lane.nextTurnAtLoad <= totalLoad
                            || (chosen == null && (!failoversWait || fitsBesideFailovers(lane.priority, isDelayed))))) {
                chosen = lane;
            }
        }
        return chosen;
    }

    /** Each call in flight prolongs each step of a failover, so the checks leave most of the capacity free. */
    private boolean fitsBesideFailovers(Priority priority, boolean isDelayed) {
        return switch (priority) {
            case RUNNING, DUE -> true;
            case MASTER_PROBE, REPLICA_PROBE -> load < (isDelayed ? PROBE_LOAD_WHILE_DELAYED : capacity / 4);
            case RECONCILING, ROUTINE -> false;
        };
    }

    // ---- calls

    void onStarted(long id, Call<?> call, Moment now) {
        int added = loadOf(call);
        if (added > 0) {
            inFlight.put(id, new Started(call, added, now));
            load += added;
            totalLoad += added;
        }
    }

    /** Hooks, rebuilds and queries to other nodes have their own limits. */
    private static int loadOf(Call<?> call) {
        if (call instanceof Call.Probe
                || (call instanceof Call.Commit commit
                        && (commit.command() instanceof Command.SetKnown
                                || commit.command() instanceof Command.VerifyMaster))) {
            return 1;
        } else if (call instanceof Call.ReadLocked || call instanceof Call.Execute) {
            return 2;
        } else if (call instanceof Call.Inspect) {
            return 4;
        }
        return usesLog(call) ? ROUND_LOAD : 0;
    }

    private static boolean usesLog(Call<?> call) {
        return call instanceof Call.Barrier || call instanceof Call.Commit;
    }

    /** The call has completed, or only waits for a silent server. */
    public void release(long id) {
        Started started = inFlight.remove(id);
        load -= started == null ? 0 : started.load();
    }

    /** Call every {@link #TICK}. */
    public void tick(Moment now) {
        if (shortestLatencyNanos < Long.MAX_VALUE && (resizeAt == null || now.isAfter(resizeAt))) {
            resize();
            resizeAt = now.plus(RESIZE_INTERVAL);
        }
        releaseSlowCalls(now);
    }

    /**
     * If even the fastest probe was slow, calls queue inside this node. See Nichols and Jacobson, "Controlling Queue
     * Delay", ACM Queue 10(5), 2012.
     */
    private void resize() {
        double factor = (double) TARGET_LATENCY.toNanos() / Math.max(1, shortestLatencyNanos);
        double next = capacity * Math.max(isFull() ? 0.5 : 1, Math.min(2, factor));
        capacity = (int) Math.max(MIN_CAPACITY, Math.min(MAX_CAPACITY, next));
        shortestLatencyNanos = Long.MAX_VALUE;
    }

    /** Silent servers cost no CPU time, and must not hold up the work on others. */
    private void releaseSlowCalls(Moment now) {
        long slowNanos = slowProbeThreshold().toNanos();
        inFlight.values().removeIf(each -> {
            boolean isSlow = !usesLog(each.call()) && now.nanos() - each.at().nanos() >= slowNanos * each.load();
            load -= isSlow ? each.load() : 0;
            return isSlow;
        });
    }

    /** @param latency of a probe that got a response, including all waits inside this node */
    public void onProbeLatency(Duration latency) {
        shortestLatencyNanos = Math.min(shortestLatencyNanos, latency.toNanos());
        probeLatencyNanos += (latency.toNanos() - probeLatencyNanos) / LATENCY_SAMPLES;
    }

    /** A probe that takes this long is waiting for its server, and not for this node. */
    public Duration slowProbeThreshold() {
        return Duration.ofNanos(Math.max(TICK.toNanos(), SLOW_PROBE_FACTOR * probeLatencyNanos));
    }
}
