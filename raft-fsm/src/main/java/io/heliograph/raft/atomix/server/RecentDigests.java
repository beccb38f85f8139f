package io.heliograph.raft.atomix.server;

import java.time.Duration;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The digests of some recent states, for {@link StateComparison}.
 *
 * <p>The nodes of a busy group are rarely at the same index, and a digest takes too long to compute one for each entry.
 * So each node takes a checkpoint at the multiples of a stride, which it adjusts to get about one checkpoint a second.
 * Strides are powers of two, so two nodes share all checkpoints of the longer stride.
 *
 * <p>Threads: the state thread.
 */
final class RecentDigests {

    private static final int CAPACITY = 32;
    private static final int MIN_STRIDE = 4;
    private static final int MAX_STRIDE = 4096;
    private static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(1);

    private final Supplier<String> current;
    private final LongSupplier nanoTime;
    private final NavigableMap<Long, String> checkpoints = new TreeMap<>();
    private int stride = MIN_STRIDE;
    private long halvedNanos;

    /** @param current computes {@code index:hash} of the current state */
    RecentDigests(Supplier<String> current, LongSupplier nanoTime) {
        this.current = current;
        this.nanoTime = nanoTime;
        this.halvedNanos = nanoTime.getAsLong();
    }

    static long indexOf(String digest) {
        return Long.parseLong(digest.substring(0, digest.indexOf(':')));
    }

    /** Call it after each log entry. Each checkpoint doubles the stride, and each interval halves it. */
    void applied(long index) {
        long now = nanoTime.getAsLong();
        if (now - halvedNanos >= CHECKPOINT_INTERVAL.toNanos()) {
            stride = Math.max(stride / 2, MIN_STRIDE);
            halvedNanos = now;
        }
        if (index % stride == 0) {
            stride = Math.min(stride * 2, MAX_STRIDE);
            addCurrent(checkpoints);
            if (checkpoints.size() > CAPACITY) {
                checkpoints.pollFirstEntry();
            }
        }
    }

    /** Returns a new map with the digests of the checkpoints and of the current state, by index. */
    NavigableMap<Long, String> all() {
        NavigableMap<Long, String> all = new TreeMap<>(checkpoints);
        addCurrent(all);
        return all;
    }

    private void addCurrent(NavigableMap<Long, String> digests) {
        String digest = current.get();
        digests.put(indexOf(digest), digest);
    }
}
