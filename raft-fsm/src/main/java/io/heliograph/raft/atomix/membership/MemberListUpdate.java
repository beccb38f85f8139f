package io.heliograph.raft.atomix.membership;

import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MemberChange;
import io.heliograph.raft.RaftSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.SortedMap;
import java.util.TreeMap;

/** Applies a {@link MemberChange} to the member list. Each change affects the vote of at most one member. */
public final class MemberListUpdate {

    /** New certificates are backdated by this much, to tolerate clock skew. */
    public static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(5);

    private MemberListUpdate() {}

    /**
     * Returns the new list; the same one if nothing changes.
     *
     * @param settings settings of the leader, which cannot remove itself
     * @throws IllegalArgumentException if the change is not possible; the message is one line
     */
    public static SortedMap<String, GroupMember> apply(
            MemberChange change, SortedMap<String, GroupMember> members, RaftSettings settings) {
        TreeMap<String, GroupMember> next = new TreeMap<>(members);
        GroupMember known = members.get(change.id());
        if (change instanceof MemberChange.Add add) {
            checkAddress(members, settings, add.id(), add.raft());
            GroupMember added = known == null
                    ? new GroupMember(add.id(), add.raft(), add.http(), false)
                    : new GroupMember(add.id(), add.raft(), add.http(), known.voting(), known.certificatesSince());
            if (known == null || !settings.resolved(known).equals(added)) {
                next.put(add.id(), added);
            }
            return next;
        }
        if (known == null) {
            throw new IllegalArgumentException("no member has the id '" + change.id() + "'");
        }
        if (change.id().equals(settings.self())) {
            throw new IllegalArgumentException(
                    change.id() + " is the leader; transfer leadership first (heliograph leader transfer)");
        }
        if (change instanceof MemberChange.Replace replace) {
            checkAddress(members, settings, replace.id(), replace.raft());
            long since = Instant.now().minus(CLOCK_TOLERANCE).getEpochSecond();
            next.put(replace.id(), new GroupMember(replace.id(), replace.raft(), replace.http(), false, since));
        } else {
            next.remove(change.id());
        }
        return next;
    }

    private static void checkAddress(
            SortedMap<String, GroupMember> members, RaftSettings settings, String id, String raft) {
        for (GroupMember member : members.values()) {
            if (!member.id().equals(id) && settings.resolved(member).raft().equals(raft)) {
                throw new IllegalArgumentException("the address " + raft + " belongs to member " + member.id());
            }
        }
    }
}
