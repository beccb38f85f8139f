package io.heliograph.raft.atomix.membership;

import io.heliograph.raft.GroupMember;
import io.heliograph.raft.atomix.log.LogEntry;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Member lists in this node's log. The newest one is in effect, whether or not it is committed (Raft paper, section 6).
 * A truncation restores the previous one.
 *
 * <p>Threads: any.
 */
public final class MemberHistory {

    /**
     * A member list.
     *
     * @param index index of its log entry, 0 for the first list of the group
     * @param members members by id
     */
    public record MemberList(long index, SortedMap<String, GroupMember> members) {}

    private final NavigableMap<Long, SortedMap<String, GroupMember>> lists = new TreeMap<>();

    /** @param base the newest list that is known to be committed */
    public MemberHistory(MemberList base) {
        lists.put(base.index, base.members);
    }

    /** Adds the list of a log entry. Entries of other types change nothing. */
    public synchronized void appended(long index, LogEntry entry) {
        if (entry.type() == LogEntry.Type.MEMBERS && index > lists.firstKey()) {
            try {
                lists.put(index, MembersCodec.decode(entry.content()));
            } catch (IOException e) {
                throw new IllegalStateException("log entry " + index + ": " + e.getMessage(), e);
            }
        }
    }

    /** Removes the lists of truncated entries. The first list is committed and stays. */
    public synchronized void truncated(long lastIndex) {
        lists.tailMap(Math.max(lastIndex, lists.firstKey()), false).clear();
    }

    /** Adds the list that was in effect at a snapshot. Other lists up to the snapshot were never committed. */
    public synchronized void restored(MemberList base, long snapshotIndex) {
        if (base.index >= lists.firstKey()) {
            lists.headMap(Math.max(snapshotIndex, base.index), true).clear();
            lists.put(base.index, base.members);
        }
    }

    /** Returns the list in effect. */
    public synchronized MemberList latest() {
        return at(Long.MAX_VALUE);
    }

    /** Returns the list that is in effect after the entry at {@code commitIndex}, and all later ones. */
    public synchronized List<SortedMap<String, GroupMember>> since(long commitIndex) {
        return List.copyOf(lists.tailMap(at(commitIndex).index, true).values());
    }

    /** Returns the list that was in effect after the entry at {@code index}, or the oldest known one. */
    public synchronized MemberList at(long index) {
        Map.Entry<Long, SortedMap<String, GroupMember>> found = lists.floorEntry(index);
        Map.Entry<Long, SortedMap<String, GroupMember>> list = found == null ? lists.firstEntry() : found;
        return new MemberList(list.getKey(), list.getValue());
    }
}
