package io.heliograph.failover.control.execute;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.slf4j.event.Level;

/**
 * Lets the leader lift each {@link Measure} whose cause has ended. It goes by the servers' status, and not by the log,
 * so it also serves clusters whose automatic failover has been turned off.
 */
public final class SpentMeasures {

    private final String alias;
    private final Context context;
    private final Set<HostPort> busy = new HashSet<>();

    /** The servers whose failure has been logged. */
    private final Set<HostPort> failing = new HashSet<>();

    public SpentMeasures(String alias, Context context) {
        this.alias = alias;
        this.context = context;
    }

    /** Call for each successful periodic probe. */
    public void onProbe(RegisteredCluster cluster, HostPort server, ServerStatus status) {
        if (context.isLeader() && firstSpent(cluster, server, status).isPresent() && busy.add(server)) {
            // a deposed leader, or one that still replays its log, does not know the cause of a newer measure
            context.call(
                    new Call.Barrier(),
                    isCurrent -> context.state()
                            .clusters()
                            .get(alias)
                            .filter(unused -> isCurrent.value())
                            .flatMap(current -> firstSpent(current, server, status))
                            .ifPresentOrElse(measure -> lift(server, measure), () -> busy.remove(server)));
        }
    }

    private static Optional<Measure> firstSpent(RegisteredCluster cluster, HostPort server, ServerStatus status) {
        return Measure.of(status).stream()
                .filter(measure -> !cluster.isChangingMaster() && isSpent(measure, cluster, server, status))
                .findFirst();
    }

    private static boolean isSpent(Measure measure, RegisteredCluster cluster, HostPort server, ServerStatus status) {
        FailoverPolicy policy = cluster.policy();
        boolean isMaster = server.equals(cluster.master().address());
        boolean isServing = isMaster && status.isWritable();
        return switch (measure) {
            case COMMIT_WATCH -> !policy.isLossless();
            // otherwise the watch, or any node's BlockedCommits, lowers it
            case LOGIN_GATE -> !policy.isLossless() || !status.isSemiSyncMaster();
            // an old master keeps it, because it must get no ACK
            case REPLICA_BAR ->
                !policy.isLossless()
                        || (isMaster
                                ? cluster.roles().all(ServerState::hasVanished).isEmpty()
                                : !status.sources().isEmpty());
            case COMMIT_BLOCK ->
                !policy.isAutomatic() || !status.sources().isEmpty() || (isServing && !policy.isLossless());
            // a clone relies on it
            case PERSISTED_FENCE ->
                isServing || (!policy.isAutomatic() && !cluster.roles().isOutOfService(server));
        };
    }

    private void lift(HostPort server, Measure measure) {
        context.call(new Call.Inspect<>(alias, server, new Inspection.Lift(measure)), result -> {
            busy.remove(server);
            if (result.value().state() != Outcome.State.ERROR) {
                failing.remove(server);
            } else if (failing.add(server)) {
                context.log(
                        Level.WARN,
                        "Cannot lift the " + measure.key().replace('_', ' ') + " of " + server + " in " + alias
                                + "; retrying: " + result.value().message());
            }
        });
    }
}
