package io.heliograph.daemon.ha.model;

import io.heliograph.net.HostPort;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What the API, the metrics and the notifications say about a monitored cluster. Immutable.
 *
 * @param since since when it has this condition
 * @param message the symptom and the next step, one sentence
 * @param command a complete command that helps; empty if all is well
 * @param proposal the promotion that the nodes have detected, until it is published; null for none
 * @param readiness null for PostgreSQL, and on a node without a login. With automatic failover off, it says what would happen if it
 *     were on
 */
public record ClusterStatus(
        Condition condition,
        Instant since,
        String message,
        String command,
        @Nullable HostPort proposal,
        @Nullable Readiness readiness) {

    /** Of a cluster that has not been evaluated yet. */
    public static final ClusterStatus INITIAL =
            new ClusterStatus(Condition.NONE, Instant.EPOCH, Condition.NONE.description(), "", null, null);
}
