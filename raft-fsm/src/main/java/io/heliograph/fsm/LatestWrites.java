package io.heliograph.fsm;

import io.heliograph.command.Command.Stamped;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The newest {@link Stamped} write about each subject, which keeps an earlier request from undoing it. Of more than
 * {@value #CAPACITY} subjects, the oldest are dropped. A write that is older than a dropped one is rejected, whatever
 * its subject.
 *
 * <p>Threads: the state machine's. Any thread may call {@link #newestStamp}.
 */
public final class LatestWrites {
    static final int CAPACITY = 10_000;

    /** See {@link Stamped} for the components. */
    record LatestWrite(String subject, long stamp, long intent) {}

    private final NavigableMap<String, LatestWrite> bySubject = new TreeMap<>();
    private final NavigableSet<LatestWrite> byAge =
            new TreeSet<>(Comparator.comparingLong(LatestWrite::stamp).thenComparing(LatestWrite::subject));
    private long droppedStamp;
    private long hash;
    private volatile long newestStamp;

    /** The highest stamp of all writes; 0 for none. */
    public long newestStamp() {
        return newestStamp;
    }

    /**
     * Whether a later write with another intent concerns one of its subjects, a part of one, or the whole around one.
     */
    boolean supersede(Stamped write) {
        if (write.stamp() < droppedStamp) {
            return true;
        }
        for (String subject : write.subjects()) {
            for (int end = subject.indexOf('\n'); end >= 0; end = subject.indexOf('\n', end + 1)) {
                if (supersedes(bySubject.get(subject.substring(0, end + 1)), write)) {
                    return true;
                }
            }
            for (LatestWrite part :
                    bySubject.subMap(subject, subject + Character.MAX_VALUE).values()) {
                if (supersedes(part, write)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean supersedes(@Nullable LatestWrite latest, Stamped write) {
        return latest != null && latest.stamp() > write.stamp() && latest.intent() != write.intent();
    }

    void record(Stamped write) {
        write.subjects().forEach(subject -> add(new LatestWrite(subject, write.stamp(), write.intent())));
    }

    private void add(LatestWrite write) {
        LatestWrite before = bySubject.get(write.subject());
        if (before != null && before.stamp() > write.stamp()) {
            return;
        } else if (before != null) {
            remove(before);
        }
        bySubject.put(write.subject(), write);
        byAge.add(write);
        hash += hashOf(write);
        newestStamp = Math.max(newestStamp, write.stamp());
        if (bySubject.size() > CAPACITY) {
            LatestWrite oldest = Objects.requireNonNull(byAge.first());
            droppedStamp = Math.max(droppedStamp, oldest.stamp());
            remove(oldest);
        }
    }

    private void remove(LatestWrite write) {
        bySubject.remove(write.subject());
        byAge.remove(write);
        hash -= hashOf(write);
    }

    /** The Java language specifies the hash code of a string, but not that of a record. */
    private static long hashOf(LatestWrite write) {
        return (write.subject().hashCode() * 2L + 1) * (write.stamp() ^ write.intent());
    }

    /** Sorted by subject. */
    List<LatestWrite> all() {
        return List.copyOf(bySubject.values());
    }

    long droppedStamp() {
        return droppedStamp;
    }

    /** A hash of {@link #all}; 0 if there are none, as at format level 1. */
    long hash() {
        return hash;
    }

    void restore(List<LatestWrite> writes, long dropped) {
        writes.forEach(this::add);
        droppedStamp = dropped;
    }
}
