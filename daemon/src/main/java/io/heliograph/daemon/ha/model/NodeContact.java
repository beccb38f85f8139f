package io.heliograph.daemon.ha.model;

import io.heliograph.command.Monitoring;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The voters that responded to this node's last monitoring round. Self-fencing takes its quorum from here rather than from Raft, so that an
 * election does not look like a partition.
 *
 * @param round their reports, this node's included
 * @param voters number of members with a vote
 * @param self the id of this node
 */
public record NodeContact(Sample<List<Report>> round, int voters, String self) {

    private static final Duration PROMPT = Duration.ofMillis(500);

    /** The ids of the nodes that responded. */
    public Set<String> nodes() {
        return round.value().stream().map(Report::node).collect(Collectors.toSet());
    }

    public boolean hasMajority() {
        return 2 * round.value().size() > voters;
    }

    /** Whether a majority responded, and the leader hears this node's reports, so that it considers no master dead that this node reaches. */
    public boolean hasLeader() {
        return hasMajority()
                && round.value().stream().anyMatch(report -> report.followers().contains(self));
    }

    /** Whether the round has a leader, and has not waited for a node: the reports that it has may be as old as its timeout. */
    public boolean hasLeaderNow() {
        return hasLeader() && round.received().since(round.sent()).compareTo(PROMPT) < 0;
    }

    /** Whether no failover of this master can begin without this node: it has a leader, or a majority has not lost the master. */
    public boolean hasQuorumFor(HostPort master) {
        long withoutLoss = round.value().stream()
                .filter(report -> !report.unreachable().contains(master))
                .count();
        return hasLeader() || 2 * withoutLoss > voters;
    }

    /**
     * The ids of the nodes that could fence a master in this data centre.
     *
     * @param dataCentre null if it is not declared, so that any node may be there
     */
    public Set<String> nodesIn(@Nullable String dataCentre) {
        return withLogin()
                .filter(report -> dataCentre == null || report.dataCentre().equals(dataCentre))
                .map(Report::node)
                .collect(Collectors.toSet());
    }

    /** Whether a voter has not responded, or does not hear the leader. It may be about to self-fence. */
    public boolean isAnyNodeCutOff() {
        return round.value().size() < voters || !round.value().stream().allMatch(Report::hasLeader);
    }

    /** The data centres whose failure would leave nodes running, but without a majority; sorted. */
    public List<String> indispensableDataCentres() {
        return round.value().stream()
                .map(Report::dataCentre)
                .distinct()
                .filter(failed -> {
                    long left = round.value().stream()
                            .filter(report -> !report.dataCentre().equals(failed))
                            .count();
                    return left > 0 && 2 * left <= voters;
                })
                .sorted()
                .toList();
    }

    private Stream<Report> withLogin() {
        return round.value().stream().filter(report -> report.kinds().contains(Monitoring.Kind.MYSQL));
    }

    /** The servers that none of these nodes reaches. */
    public Set<HostPort> unreachable() {
        return withLogin()
                .map(Report::unreachable)
                .reduce((some, others) -> some.stream().filter(others::contains).collect(Collectors.toSet()))
                .orElse(Set.of());
    }
}
