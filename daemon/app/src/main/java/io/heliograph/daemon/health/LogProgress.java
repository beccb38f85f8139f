package io.heliograph.daemon.health;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this node keeps up with the Raft log, and names what hinders it. A quorum is not enough, because a
 * node whose disk hangs still hears the leader.
 *
 * <p>Threads: any.
 */
final class LogProgress {

    private static final Logger LOG = LoggerFactory.getLogger(LogProgress.class);

    /** A disk hangs if one write or fsync takes longer. */
    private static final Duration DISK_LIMIT = Duration.ofSeconds(3);

    /** In election timeouts, how long {@link RaftStatus#hasQuorum} outlasts the contact with a leader. */
    private static final int QUORUM_TIMEOUTS = 2;

    /** In election timeouts, how old the state of a node with a quorum may be. */
    private static final int LAG_TIMEOUTS = 10;

    /**
     * Queries to the leader that have failed in a row, while this node followed it.
     *
     * @param firstNanos when the first one had failed, as {@link System#nanoTime}
     * @param isLasting whether the leader was still heard so long afterwards that it cannot have died or been cut off
     */
    private record Failures(String leader, long firstNanos, boolean isLasting) {}

    private final ReplicatedLog log;
    private final Duration electionTimeout;
    private final BooleanSupplier caughtUp;
    private volatile @Nullable Failures failures;

    /** Guarded by this. */
    private List<Condition> logged = List.of();

    /** @param caughtUp whether this node has caught up with a leader since it started */
    LogProgress(ReplicatedLog log, Duration electionTimeout, BooleanSupplier caughtUp) {
        this.log = log;
        this.electionTimeout = electionTimeout;
        this.caughtUp = caughtUp;
    }

    /** Whether this node has a quorum, and has recently applied all that was committed. */
    boolean isCurrent() {
        RaftStatus status = log.status();
        return caughtUp.getAsBoolean()
                && status.hasQuorum()
                && !isOlderThan(LAG_TIMEOUTS, status)
                && stalledDisk().isEmpty();
    }

    private boolean isOlderThan(int timeouts, RaftStatus status) {
        return status.lastContact().compareTo(electionTimeout.multipliedBy(timeouts)) > 0;
    }

    /**
     * Records a finished query to all members, and logs new conditions.
     *
     * @param before this node's status when the query began
     */
    synchronized void recordQuery(RaftStatus before, Predicate<String> hasResponded) {
        String leader = followed(before);
        Failures earlier = failures;
        long now = System.nanoTime();
        if (leader == null || !leader.equals(followed(log.status())) || hasResponded.test(leader)) {
            failures = null;
        } else if (earlier == null || !earlier.leader.equals(leader)) {
            failures = new Failures(leader, now, false);
        } else {
            long limit = electionTimeout.multipliedBy(QUORUM_TIMEOUTS + 1).toNanos();
            failures = new Failures(leader, earlier.firstNanos, now - earlier.firstNanos > limit);
        }
        List<ActiveCondition> faults = Stream.concat(stalledDisk().stream(), oneWayConnection().stream())
                .toList();
        faults.stream()
                .filter(fault -> !logged.contains(fault.kind()))
                .forEach(fault -> LOG.warn("Condition {}: {}", fault.kind().text(), fault.message()));
        logged = faults.stream().map(ActiveCondition::kind).toList();
    }

    private static @Nullable String followed(RaftStatus status) {
        return status.hasQuorum() && !status.isLeader() ? status.leaderOrNull() : null;
    }

    List<ActiveCondition> conditions() {
        return Stream.concat(stalledDisk().or(this::behind).stream(), oneWayConnection().stream())
                .toList();
    }

    private Optional<ActiveCondition> stalledDisk() {
        Duration wait = log.diskWait();
        if (wait.compareTo(DISK_LIMIT) <= 0) {
            return Optional.empty();
        }
        String self = log.status().self();
        return Optional.of(ActiveCondition.of(
                Condition.DISK_STALLED,
                "the node " + self + " has waited " + wait.toSeconds()
                        + " s for a write to its disk, and applies no change meanwhile",
                Remedy.of("Repair the disk that holds the data directory of " + self
                        + ". The node then catches up by itself.")));
    }

    private Optional<ActiveCondition> behind() {
        RaftStatus status = log.status();
        if (!caughtUp.getAsBoolean() || !isOlderThan(status.hasQuorum() ? LAG_TIMEOUTS : QUORUM_TIMEOUTS, status)) {
            return Optional.empty();
        }
        String self = status.self();
        String age = status.lastContact().toSeconds() + " s";
        return Optional.of(
                status.hasQuorum()
                        ? ActiveCondition.of(
                                Condition.NODE_DOWN,
                                "the node " + self + " hears the leader, but has been behind it for " + age,
                                Remedy.of("Check the load on the machine of " + self + ", and its network."))
                        : ActiveCondition.of(
                                Condition.NODE_DOWN,
                                "the node " + self + " has heard no leader for " + age,
                                Remedy.of("Let the other nodes connect to " + addressOf(self)
                                        + ". A firewall must allow both directions.")));
    }

    private Optional<ActiveCondition> oneWayConnection() {
        Failures known = failures;
        RaftStatus status = log.status();
        if (known == null || !known.isLasting || !known.leader.equals(followed(status))) {
            return Optional.empty();
        }
        return Optional.of(OneWayPeers.describe(log, Condition.LEADER_UNREACHABLE, "leader", known.leader));
    }

    private String addressOf(String id) {
        return id
                + log.member(id)
                        .map(GroupMember::raft)
                        .map(address -> " at " + address)
                        .orElse("");
    }
}
