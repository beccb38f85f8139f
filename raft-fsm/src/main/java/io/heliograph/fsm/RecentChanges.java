package io.heliograph.fsm;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The heads of the write sets that have changed last, so that a periodic reader need not compare all of them. It is no
 * part of the replicated state.
 *
 * <p>Threads: any.
 */
public final class RecentChanges {

    private static final int CAPACITY = 4_096;

    private final String[] heads = new String[CAPACITY];
    private long count;

    synchronized void add(String head) {
        heads[(int) (count++ % CAPACITY)] = head;
    }

    /** The number of changes so far. */
    public synchronized long count() {
        return count;
    }

    /** Returns the heads that have changed since {@link #count} had this value; empty if some are forgotten. */
    public synchronized Optional<List<String>> since(long earlier) {
        if (count - earlier > CAPACITY) {
            return Optional.empty();
        }
        List<String> changed = new ArrayList<>();
        for (long at = earlier; at < count; at++) {
            changed.add(heads[(int) (at % CAPACITY)]);
        }
        return Optional.of(changed);
    }
}
