package io.heliograph.core.masters;

import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The clock that orders the requests to all nodes, in microseconds. It starts from the wall clock, and then runs with
 * the monotonic clock. It jumps forward to any later time that another member reports or that the log contains
 * (Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", rule IR2'). So the members agree
 * within the delay of one message, whatever their wall clocks say.
 *
 * <p>Threads: any.
 */
public final class GroupClock {
    /** Between two calls of {@link #synchronize}, until a majority has responded once. */
    public static final Duration FIRST_PAUSE = Duration.ofMillis(100);

    private static final Duration PAUSE = Duration.ofSeconds(5);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final QueryFormat<Long, Long> CLOCK_QUERY = new QueryFormat<>(
            "clock", QueriesProto.ClockReading.getDefaultInstance(), QueriesProto.ClockReading.getDefaultInstance()) {};

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final LongSupplier nanoTime;
    private final GroupQuery<Long, Long> query;

    /** What to add to the monotonic clock. It only rises. */
    private final AtomicLong offset;

    private volatile boolean isSynchronized;

    GroupClock(ReplicatedLog log, Supplier<ReplicatedState> state, Instant start, LongSupplier nanoTime) {
        this.log = log;
        this.state = state;
        this.nanoTime = nanoTime;
        this.offset = new AtomicLong(ChronoUnit.MICROS.between(Instant.EPOCH, start) - monotonic());
        this.query = new GroupQuery<>(log, CLOCK_QUERY, theirs -> CompletableFuture.completedFuture(advanceTo(theirs)));
    }

    /** The current time, which is after every write that this node has applied. Does not block. */
    public long now() {
        return advanceTo(state.get().latestWrites().newestStamp() + 1);
    }

    private long advanceTo(long micros) {
        long monotonic = monotonic();
        return monotonic + offset.accumulateAndGet(micros - monotonic, Math::max);
    }

    private long monotonic() {
        return TimeUnit.NANOSECONDS.toMicros(nanoTime.getAsLong());
    }

    /**
     * Exchanges the time with all members. Blocks until a majority has responded, for two seconds at most.
     *
     * @return the pause before the next call
     */
    public Duration synchronize() {
        List<GroupMember> members = log.members();
        AtomicInteger missing = new AtomicInteger(members.size() / 2 + 1);
        CompletableFuture<Boolean> majority = new CompletableFuture<>();
        CompletableFuture<?>[] exchanges = members.stream()
                .map(member -> query.send(member.id(), now(), TIMEOUT).thenAccept(theirs -> {
                    advanceTo(theirs);
                    if (missing.decrementAndGet() == 0) {
                        isSynchronized = true;
                        majority.complete(true);
                    }
                }))
                .toArray(CompletableFuture<?>[]::new);
        CompletableFuture.anyOf(majority, CompletableFuture.allOf(exchanges).handle((done, failure) -> false))
                .join();
        return isSynchronized ? PAUSE : FIRST_PAUSE;
    }
}
