package io.heliograph.failover.model;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the API, the metrics and the notifications say about a monitored cluster. Immutable.
 *
 * @param conditions all that is wrong, causes before their consequences; empty if all is well.
 * @param proposal the promotion that the nodes have detected, until it is published; null for none
 * @param readiness null for PostgreSQL, and on a node without a login. With automatic failover off, it says what would
 *     happen if it were on
 * @param verdict what the nodes have concluded about the master, in one line; says why a reported promotion is not
 *     published
 */
public record ClusterStatus(
        List<ActiveCondition> conditions,
        @Nullable HostPort proposal,
        @Nullable Readiness readiness,
        String verdict) {

    /** The verdict on a healthy cluster. */
    public static final String PUBLISHED = "the master is published";

    /** Of a cluster that has not been evaluated yet. */
    public static final ClusterStatus INITIAL = new ClusterStatus(List.of(), null, null);

    private static final ActiveCondition HEALTHY = new ActiveCondition(Condition.NONE, null, PUBLISHED, Remedy.NONE);

    public ClusterStatus {
        conditions = List.copyOf(conditions);
    }

    public ClusterStatus(List<ActiveCondition> conditions, @Nullable HostPort proposal, @Nullable Readiness readiness) {
        this(conditions, proposal, readiness, PUBLISHED);
    }

    /** The first of the most severe conditions, for a summary; of the kind {@link Condition#NONE} if there is none. */
    public ActiveCondition worst() {
        return conditions.stream()
                .reduce((first, next) -> next.severity().compareTo(first.severity()) > 0 ? next : first)
                .orElse(HEALTHY);
    }

    /** The kind of the {@link #worst} condition. */
    public Condition condition() {
        return worst().kind();
    }

    /** The message of the {@link #worst} condition, unless a new master is about to be published. */
    public String message() {
        return proposal == null
                ? worst().message()
                : proposal + " is the new master" + (conditions.isEmpty() ? "" : "; " + worst().message());
    }

    public boolean has(Condition kind) {
        return conditions.stream().anyMatch(each -> each.kind() == kind);
    }

    /** Whether its master is dead, and only the group's failover limit keeps the failover from starting. */
    public boolean awaitsFailoverLimit() {
        return readiness instanceof Readiness.Blocked blocked
                && blocked.blockers().get(0).kind() == Blocker.Kind.FAILOVER_LIMIT;
    }
}
