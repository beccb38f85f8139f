package io.heliograph.kv;

/**
 * Position of a write: {@code epoch << 40 | index}, where index is the position in the Raft log. Revisions are totally
 * ordered. A store keeps the revision of each write set and rejects lower ones.
 *
 * <p>Always below 2<sup>53</sup>, so that JSON tools that parse numbers as doubles keep it exact.
 *
 * @param value epoch and index in one number, 0 for "none", at most {@link #MAX_VALUE}
 */
public record Revision(long value) implements Comparable<Revision> {

    /** No revision: the key is missing, or was written by something other than Heliograph. */
    public static final Revision NONE = new Revision(0);

    /**
     * Highest value of a revision. The epoch above it is never used, because some tools write 2<sup>53</sup> - 1 as a
     * maximum, and no revision could ever exceed such a fence.
     */
    public static final long MAX_VALUE = (1L << 53) - 1 - (1L << 40);

    /** Highest epoch. */
    public static final long MAX_EPOCH = MAX_VALUE >> 40;

    private static final int INDEX_BITS = 40;
    private static final long INDEX_MASK = (1L << INDEX_BITS) - 1;

    public Revision {
        if (value < 0 || value > MAX_VALUE) {
            throw new IllegalArgumentException("not a revision: " + value);
        }
    }

    /**
     * @param epoch 0 to {@link #MAX_EPOCH}
     * @param index index in the log, 0 to 2<sup>40</sup> - 1
     */
    public static Revision of(long epoch, long index) {
        if (epoch < 0 || epoch > MAX_EPOCH || index < 0 || index > INDEX_MASK) {
            throw new IllegalArgumentException("not a revision: epoch " + epoch + ", index " + index);
        }
        return new Revision(epoch << INDEX_BITS | index);
    }

    /**
     * Parses a decimal number, as a store keeps it; {@link #NONE} for any other text, and for a number that is too
     * high.
     */
    public static Revision parse(String text) {
        long number = text.matches("[0-9]{1,16}") ? Long.parseLong(text) : 0;
        return number > MAX_VALUE ? NONE : new Revision(number);
    }

    public long epoch() {
        return value >> INDEX_BITS;
    }

    public long index() {
        return value & INDEX_MASK;
    }

    public boolean isNewerThan(Revision other) {
        return value > other.value;
    }

    @Override
    public int compareTo(Revision other) {
        return Long.compare(value, other.value);
    }

    @Override
    public String toString() {
        return Long.toString(value);
    }
}
