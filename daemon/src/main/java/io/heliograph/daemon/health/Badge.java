package io.heliograph.daemon.health;

import io.heliograph.daemon.condition.Condition;
import io.heliograph.daemon.condition.Condition.Severity;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.plan.Candidates;
import io.heliograph.daemon.ha.plan.Candidates.Candidate;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * The state of one thing in a few words, for a table.
 *
 * @param severity null for a state that is neither good nor bad
 */
public record Badge(@Nullable Severity severity, String state) {

    static final Badge UNKNOWN = new Badge(Severity.WARNING, "unknown");

    /** The severity by which it is sorted. */
    public Severity rank() {
        return severity == null ? Severity.OK : severity;
    }

    /** @param errant null if they are unknown */
    public static Badge ofServer(
            HostPort server,
            RegisteredCluster cluster,
            ProbeResult probe,
            Candidates candidates,
            @Nullable GtidSet errant) {
        boolean isMaster = server.equals(cluster.master().address());
        Condition condition = errant == null || errant.isEmpty()
                ? candidates.get(server).map(Candidate::condition).orElse(Condition.NONE)
                : Condition.ERRANT_TRANSACTIONS;
        if (cluster.roles().isOutOfService(server) && !probe.writable()) {
            return new Badge(
                    Severity.WARNING, cluster.roles().runningRebuild(server).isPresent() ? "rebuilding" : "incomplete");
        } else if (!isMaster && cluster.isInMaintenance(server, System.currentTimeMillis()) && !probe.writable()) {
            return new Badge(null, probe.isReachable() ? "in maintenance" : "in maintenance, unreachable");
        } else if (probe.isSecondAddress()) {
            return new Badge(null, "second address");
        }
        Severity fault = isMaster ? Severity.CRITICAL : Severity.WARNING;
        return switch (probe.state()) {
            case NOT_PROBED -> new Badge(null, "not probed");
            case UNREACHABLE, REFUSING -> new Badge(fault, "unreachable");
            case OUT_OF_SERVICE -> new Badge(Severity.WARNING, "out of service");
            case FAILED, OTHER_IDENTITY -> new Badge(Severity.WARNING, "probe failed");
            case REACHABLE -> {
                if (isMaster) {
                    yield !probe.writable()
                            ? new Badge(fault, "read-only")
                            : probe.server().blockedWrites() == null
                                    ? new Badge(Severity.OK, "writable")
                                    : new Badge(fault, "writes blocked");
                } else if (probe.writable()) {
                    yield new Badge(probe.source() == null ? Severity.CRITICAL : Severity.WARNING, "writable");
                } else if (condition != Condition.NONE) {
                    yield new Badge(Severity.WARNING, condition.text());
                }
                yield probe.receiving() ? new Badge(Severity.OK, "replicating") : new Badge(fault, "not receiving");
            }
        };
    }
}
