package io.heliograph.failover.topology;

import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.SemiSyncOff;
import io.heliograph.failover.model.Streak;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The evidence of any node that a protected cluster's master has run without semi-sync. Later probes do not cancel it,
 * because they do not show who has the writes of that time. It ends when the log calls the cluster unprotected, after
 * which only an acknowledged marker protects it again.
 */
public final class SemiSyncLapse {

    /** A fence turns semi-sync off for a moment before the master is read-only. */
    private static final Duration FENCE_TIME = Duration.ofSeconds(2);

    private final HostPort master;
    private final Streak duringReparent = new Streak();

    /** Null while the log calls the cluster unprotected. */
    private @Nullable Moment protectedSince;

    /** When this node, as the leader, last knew the cluster to be unprotected. Older evidence has been dealt with. */
    private @Nullable Moment settledAt;

    private boolean wasUnprotectedLeader;
    private @Nullable Moment seenAt;
    private boolean isReported;

    SemiSyncLapse(HostPort master) {
        this.master = master;
    }

    /** Call whenever the cluster or the leadership may have changed. */
    void onLog(RegisteredCluster cluster, boolean isLeader, Moment now) {
        boolean isProtected = cluster.roles().isProtected();
        settledAt = wasUnprotectedLeader && isLeader ? now : settledAt;
        wasUnprotectedLeader = isLeader && !isProtected;
        protectedSince = !isProtected ? null : Objects.requireNonNullElse(protectedSince, now);
        seenAt = isProtected ? seenAt : null;
        isReported &= isProtected && isLeader;
    }

    /** Call for each successful probe of the master. */
    void observe(RegisteredCluster cluster, Sample<ServerStatus> probe) {
        ServerStatus status = probe.value();
        boolean isOff = status.isWritable()
                && !SemiSyncReplicas.waitsForAcks(status, cluster.policy())
                && protectedSince != null
                && !protectedSince.isAfter(probe.sent());
        // the failover itself judges a master that has restarted, or that it has reached from the start
        Reparent reparent = cluster.reparentOrNull();
        duringReparent.observe(
                probe,
                isOff
                        && status.runId().equals(cluster.roles().of(master).runId())
                        && (reparent == null || !reparent.baseline().witnesses().contains(master)));
        if (cluster.isChangingMaster() ? duringReparent.heldFor(FENCE_TIME) : isOff) {
            seenAt = probe.received();
        }
    }

    /** Call on the leader, for each monitoring round. A node whose log is behind keeps reporting old evidence. */
    public void observePeers(String alias, Sample<List<Report>> round) {
        isReported |= protectedSince != null
                && round.value().stream()
                        .flatMap(
                                report -> Stream.ofNullable(report.semiSyncOff().get(alias)))
                        .filter(seen -> seen.master().equals(master))
                        .anyMatch(seen -> settledAt == null
                                || round.sent().since(settledAt).toMillis() > seen.ageMillis());
    }

    /** This node's own evidence, for its report. */
    public Optional<SemiSyncOff> own(Moment now) {
        return Optional.ofNullable(seenAt)
                .map(at -> new SemiSyncOff(master, now.since(at).toMillis()));
    }

    public boolean holds() {
        return seenAt != null || isReported;
    }
}
