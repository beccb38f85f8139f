package io.heliograph.daemon.ha.model;

import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One thing that is wrong with a cluster.
 *
 * @param server the server that it is about; null for the master, or the cluster as a whole
 * @param severity that of the kind, unless the effect on applications is worse
 * @param message the symptom and the next step, one sentence
 * @param command a complete command that ends it; empty if there is none, or if it could do harm
 * @param since when this node first showed it
 */
public record ActiveCondition(
        Condition kind, @Nullable HostPort server, Severity severity, String message, String command, Instant since) {

    /** With the severity of its kind, and no time yet. */
    public ActiveCondition(Condition kind, @Nullable HostPort server, String message, String command) {
        this(kind, server, kind.severity(), message, command, Instant.EPOCH);
    }

    /** Whether both are the same problem, even if its details have changed. */
    public boolean isSameAs(ActiveCondition other) {
        return kind == other.kind && Objects.equals(server, other.server);
    }

    public ActiveCondition withSince(Instant time) {
        return new ActiveCondition(kind, server, severity, message, command, time);
    }

    public ActiveCondition withSeverity(Severity effect) {
        return new ActiveCondition(kind, server, effect, message, command, since);
    }

    public ActiveCondition withCommand(String next) {
        return new ActiveCondition(kind, server, severity, message, next, since);
    }

    public ActiveCondition withMessage(String next) {
        return new ActiveCondition(kind, server, severity, next, command, since);
    }
}
