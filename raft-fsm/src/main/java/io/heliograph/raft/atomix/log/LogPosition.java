package io.heliograph.raft.atomix.log;

/**
 * Index and term of a log entry; 0 and 0 before the first one.
 *
 * <p>The order is that of Raft paper, section 5.4.1: a log is more up to date if its last entry has a higher term, or
 * the same term and a higher index.
 */
public record LogPosition(long index, long term) implements Comparable<LogPosition> {

    public static final LogPosition START = new LogPosition(0, 0);

    @Override
    public int compareTo(LogPosition other) {
        return term == other.term ? Long.compare(index, other.index) : Long.compare(term, other.term);
    }
}
