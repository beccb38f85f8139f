package io.heliograph.failover.model;

import io.heliograph.command.failover.Monitoring;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The voters that responded to this node's last monitoring round.
 *
 * @param round their reports, this node's included
 * @param voters number of members with a vote
 */
public record NodeContact(Sample<List<Report>> round, int voters) {

    /** The ids of the nodes that responded. */
    public Set<String> nodes() {
        return round.value().stream().map(Report::node).collect(Collectors.toSet());
    }

    public boolean hasMajority() {
        return 2 * round.value().size() > voters;
    }

    /**
     * The ids of the nodes that could fence a master in this data centre.
     *
     * @param dataCentre null if it is not declared, so that any node may be there
     */
    public Set<String> nodesIn(@Nullable String dataCentre) {
        return round.value().stream()
                .filter(report -> report.kinds().contains(Monitoring.Kind.MYSQL))
                .filter(report -> dataCentre == null || report.dataCentre().equals(dataCentre))
                .map(Report::node)
                .collect(Collectors.toSet());
    }
}
