package io.heliograph.kv;

import java.nio.ByteBuffer;

/**
 * Counts the bytes of one read across all its responses, so that the contents of a store cannot exhaust the heap.
 *
 * <p>Threads: any.
 */
public final class ReadBudget {

    /** Approximate memory for an entry in addition to its text. */
    public static final int ENTRY_BYTES = 128;

    /** A parsed JSON value needs memory even if it is as short as {@code []}. */
    private static final int MIN_JSON_VALUE_BYTES = 16;

    private final long maxBytes;
    private long bytes;
    private long jsonValues;

    /** A budget of {@link StoreAdapter#MAX_READ_BYTES}. */
    public ReadBudget() {
        this(StoreAdapter.MAX_READ_BYTES);
    }

    public ReadBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Counts bytes. Returns false if the budget is exceeded; the caller must then drop what it has received. */
    public synchronized boolean take(long count) {
        bytes += count;
        return !isExceeded();
    }

    /** As {@link #take(long)}, for an entry. */
    public boolean take(StoredEntry entry) {
        return take((long) ENTRY_BYTES + entry.key().length() + entry.value().length());
    }

    /** As {@link #take(long)}, for a part of a JSON text that is yet to be parsed. Leaves the buffer unchanged. */
    public synchronized boolean takeJson(ByteBuffer part) {
        for (int i = part.position(); i < part.limit(); i++) {
            byte next = part.get(i);
            if (next == ',' || next == '{' || next == '[') {
                jsonValues++;
            }
        }
        return take(part.remaining());
    }

    /** The bytes counted so far. */
    public synchronized long used() {
        return Math.max(bytes, jsonValues * MIN_JSON_VALUE_BYTES);
    }

    /** Whether more than the budget has been counted. */
    public boolean isExceeded() {
        return used() > maxBytes;
    }
}
