package io.heliograph.daemon.ha.model;

import io.heliograph.net.HostPort;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The voters that responded to this node's last monitoring round. Self-fencing takes its quorum from here rather than from Raft, so that an
 * election does not look like a partition.
 *
 * @param round their reports, this node's included
 * @param voters number of members with a vote
 */
public record NodeContact(Sample<List<Report>> round, int voters) {

    public int nodes() {
        return round.value().size();
    }

    /** Whether the leader and a majority responded. The leader then hears from this node before it considers any master dead. */
    public boolean hasLeader() {
        return 2 * nodes() > voters && round.value().stream().anyMatch(Report::isLeader);
    }

    /** Whether no failover of this master can begin without this node: the leader responded, or a majority has not lost the master. */
    public boolean hasQuorumFor(HostPort master) {
        long reaching = round.value().stream()
                .filter(report -> !report.unreachable().contains(master))
                .count();
        return hasLeader() || 2 * reaching > voters;
    }

    /**
     * @param dataCentre null if it is not declared
     */
    public boolean hasNodeIn(@Nullable String dataCentre) {
        return round.value().stream().anyMatch(report -> report.dataCentre().equals(dataCentre));
    }

    /** The servers that none of these nodes reaches. */
    public Set<HostPort> unreachable() {
        Set<HostPort> servers = new HashSet<>(
                round.value().isEmpty() ? Set.of() : round.value().get(0).unreachable());
        round.value().forEach(report -> servers.retainAll(report.unreachable()));
        return servers;
    }
}
