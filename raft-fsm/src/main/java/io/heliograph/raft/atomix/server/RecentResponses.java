package io.heliograph.raft.atomix.server;

import io.heliograph.raft.GroupMember;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.atomix.membership.MemberHistory;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Which members responded to this leader within the last two election timeouts. Only responses to entries, heartbeats
 * and snapshots count.
 *
 * <p>Threads: any.
 */
final class RecentResponses {

    private static final long NEVER = Long.MAX_VALUE / 4;

    private final MemberHistory history;
    private final AppliedIndex applied;
    private final ContactGaps gaps;
    private final String self;
    private final long windowNanos;
    private final Map<String, Long> responseNanos = new ConcurrentHashMap<>();
    private final Set<String> unseen = ConcurrentHashMap.newKeySet();
    /** When this node last won an election; initially, when it started. */
    private volatile long leaderSinceNanos = System.nanoTime();
    /** Time of the last contact with a majority in earlier leaderships. */
    private volatile long earlierNanos = leaderSinceNanos;
    /** The first entry of its term that this leader has committed. */
    private volatile long firstCommit = Long.MAX_VALUE;

    RecentResponses(RaftSettings settings, MemberHistory history, AppliedIndex applied, ContactGaps gaps) {
        this.history = history;
        this.applied = applied;
        this.gaps = gaps;
        this.self = settings.self();
        this.windowNanos = 2 * settings.electionTimeout().toNanos();
    }

    void leadershipBegins() {
        earlierNanos = majorityNanos();
        firstCommit = Long.MAX_VALUE;
        responseNanos.clear();
        leaderSinceNanos = System.nanoTime();
    }

    /** Records that this leader has committed an entry of its term. */
    void committed(long index) {
        firstCommit = Math.min(firstCommit, index);
    }

    void received(String member) {
        unseen.add(member);
        long now = System.nanoTime();
        responseNanos.put(member, now);
        gaps.recordContact(now - majorityAgeNanos(now));
    }

    private boolean isRecent(long nanos) {
        return System.nanoTime() - nanos < windowNanos;
    }

    boolean isFrom(String member) {
        Long nanos = responseNanos.get(member);
        return member.equals(self) || (nanos != null && isRecent(nanos));
    }

    /** Whether the member responded since the last call for it. */
    boolean isNewFrom(String member) {
        return unseen.remove(member);
    }

    /** Whether the member had two election timeouts to respond to this leader, and did not. */
    boolean isSilent(String member) {
        return !isFrom(member) && !isRecent(leaderSinceNanos);
    }

    /** Whether this leader is in contact with a majority, or was elected recently. */
    boolean hasQuorum() {
        return isRecent(leaderSinceNanos)
                || missingOf(history.latest().members().values()).isEmpty();
    }

    /**
     * Time of the last contact with a majority, as the leader; also valid after the end of the leadership. A new leader
     * does not know what is committed before it has committed an entry of its term (Raft paper, section 8).
     */
    long majorityNanos() {
        if (applied.get() < firstCommit) {
            return earlierNanos;
        }
        long now = System.nanoTime();
        return now - Math.min(majorityAgeNanos(now), now - leaderSinceNanos);
    }

    /** The shortest period before {@code now} in which a majority has responded. */
    private long majorityAgeNanos(long now) {
        long[] ages = history.latest().members().values().stream()
                .filter(GroupMember::voting)
                .mapToLong(voter ->
                        voter.id().equals(self) ? 0 : now - responseNanos.getOrDefault(voter.id(), now - NEVER))
                .sorted()
                .toArray();
        return ages.length == 0 ? 0 : ages[ages.length / 2];
    }

    /** Returns the unresponsive voters if the remaining ones are not a majority; otherwise an empty list. */
    List<String> missingOf(Collection<GroupMember> members) {
        List<String> voters = members.stream()
                .filter(GroupMember::voting)
                .map(GroupMember::id)
                .toList();
        List<String> missing = voters.stream().filter(id -> !isFrom(id)).toList();
        return 2 * missing.size() < voters.size() ? List.of() : missing;
    }
}
