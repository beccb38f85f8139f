package io.heliograph.daemon.health;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tells a member behind a one-way firewall from one that is down: its queries keep arriving, although it responds to
 * none of this node's. Times are those of {@link System#nanoTime}.
 *
 * <p>Threads: any.
 */
final class OneWayPeers {

    /** Longer than a member's pause between two queries, and than a member that has just started takes to respond. */
    private static final Duration LIMIT = Duration.ofSeconds(6);

    /** The first and the last query of a member since its last response. */
    private record Queries(long firstNanos, long lastNanos) {}

    private final ReplicatedLog log;
    private final Map<String, Queries> byMember = new ConcurrentHashMap<>();

    OneWayPeers(ReplicatedLog log) {
        this.log = log;
    }

    void recordRequest(String member, long nanos) {
        byMember.merge(
                member,
                new Queries(nanos, nanos),
                (earlier, now) -> isRecent(earlier, nanos) ? new Queries(earlier.firstNanos, nanos) : now);
    }

    void recordResponse(String member) {
        byMember.remove(member);
    }

    /** @param member one that has not responded to the last query */
    Optional<ActiveCondition> conditionOf(String member, long nanos) {
        Queries queries = byMember.get(member);
        if (queries == null || !isRecent(queries, nanos) || queries.lastNanos - queries.firstNanos <= LIMIT.toNanos()) {
            return Optional.empty();
        }
        return Optional.of(describe(log, Condition.NODE_DOWN, "node", member));
    }

    /** @param role what the member is to this node */
    static ActiveCondition describe(ReplicatedLog log, Condition kind, String role, String member) {
        String self = log.status().self();
        String address = log.member(member)
                .map(GroupMember::raft)
                .map(raft -> " at " + raft)
                .orElse("");
        return ActiveCondition.of(
                kind,
                "the " + role + " " + member + " reaches " + self + ", but " + self
                        + " cannot connect to it, as behind a one-way firewall",
                Remedy.of("Let " + self + " connect to " + member + address
                        + ". A firewall must allow both directions."));
    }

    private static boolean isRecent(Queries queries, long nanos) {
        return nanos - queries.lastNanos <= LIMIT.toNanos();
    }
}
