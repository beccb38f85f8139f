package io.heliograph.daemon.admin;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.SemiSync;
import io.heliograph.command.failover.ServerState;
import io.heliograph.core.config.Durations;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The rules for a request to pause automatic failover, or to begin a maintenance. */
public final class Pauses {

    private static final Duration SHORTEST = Duration.ofMinutes(1);

    /** Every pause expires, also orchestrator's unlimited {@code disable-global-recoveries}. */
    public static final Duration LONGEST = Duration.ofDays(30);

    private Pauses() {}

    /**
     * Parses the length of a pause or a maintenance.
     *
     * @throws IllegalArgumentException with a message that continues the name of the field
     */
    public static Duration parseDuration(String text) {
        return Durations.parse(text)
                .filter(time -> time.compareTo(SHORTEST) >= 0 && time.compareTo(LONGEST) <= 0)
                .orElseThrow(() -> new IllegalArgumentException(
                        "should be a time from 1m to 30d, such as 2h, not '" + text + "'"));
    }

    /**
     * Commits the pause, and warns of each reparent that a pause has come too late for.
     *
     * @param by the caller, for the status; may be empty
     */
    public static WriteOutcome commit(
            WriteService service, Supplier<ReplicatedState> state, Command.Pause pause, String by) {
        WriteOutcome outcome = service.append(pause, by);
        if (!(outcome instanceof WriteOutcome.Committed done)
                || pause.server() != null
                || pause.until() <= pause.decidedAt()) {
            return outcome;
        }
        return done.with(state.get().clusters().monitored().stream()
                .filter(cluster -> cluster.isChangingMaster()
                        && (pause.alias().isEmpty() || pause.alias().equals(cluster.alias())))
                .flatMap(cluster -> Stream.ofNullable(cluster.reparentOrNull())
                        .filter(reparent -> reparent.has(Reparent.Fact.UNDER_WAY))
                        .map(reparent ->
                                ConditionText.reparentContinues(TimelineText.operation(reparent), cluster.alias())))
                .toList());
    }

    /**
     * The command that begins a maintenance, unless commits could then get too few ACKs.
     *
     * @param probes recent ones; empty if this node has no login
     */
    public static Command guarded(
            Command.Pause maintenance, RegisteredCluster cluster, Map<HostPort, ProbeResult> probes) {
        HostPort server = Objects.requireNonNull(maintenance.server());
        ClusterView view = Replicas.view(cluster, probes);
        ServerStatus master = view.get(cluster.master().address()).server();
        List<HostPort> senders = probes.isEmpty()
                ? cluster.roles().semiSyncSet()
                : SemiSyncReplicas.acknowledging(cluster, view).toList();
        int required = cluster.policy().isLossless()
                ? cluster.policy().ackWait().requiredAcks()
                : master.isSemiSyncMaster() ? master.requiredAcks() : 0;
        // a member of the set that is not connected may still hold the only copy of a write
        boolean isNeeded = senders.contains(server)
                || (cluster.roles().of(server).isInSemiSyncSet()
                        && view.isReachable(server)
                        && !view.isReachable(cluster.master().address()));
        return isNeeded && required > 0
                ? new Command.BeginMaintenance(
                        maintenance,
                        senders.stream().filter(other -> !other.equals(server)).toList(),
                        required)
                : maintenance;
    }

    /** What to tell an operator who has put the master into maintenance; otherwise empty. */
    public static List<String> warnings(RegisteredCluster cluster, Command.Pause pause) {
        HostPort master = cluster.master().address();
        return master.equals(pause.server()) && pause.until() > pause.decidedAt()
                ? List.of(master
                        + " is the master, and gets no automatic failover during its maintenance; to avoid an outage, run heliograph switchover "
                        + cluster.alias() + " --from " + master)
                : List.of();
    }

    /** Records the end of each expired maintenance of a data centre, because the ranking of candidates has no clock. */
    public static void endExpired(WriteService service, ReplicatedState state) {
        long now = System.currentTimeMillis();
        if (state.dataCentreMaintenance().values().stream().anyMatch(each -> each.until() <= now)) {
            service.append(new Command.MaintainDataCentre("", 0, now, ""));
        }
    }

    /** Whether the leader has yet to take this server, which is in maintenance, out of the semi-sync set. */
    public static boolean awaitsExclusion(RegisteredCluster cluster, HostPort server) {
        long now = System.currentTimeMillis();
        SemiSync semiSync = cluster.semiSync();
        List<HostPort> replicas = semiSync.servers().stream()
                .filter(each -> !each.equals(cluster.master().address()))
                .toList();
        return cluster.policy().isAutomatic()
                && replicas.contains(server)
                && cluster.isInMaintenance(server, now)
                && replicas.stream()
                                .filter(each -> !cluster.isInMaintenance(each, now))
                                .count()
                        >= semiSync.requiredAcks();
    }

    /**
     * Ends the cooldown of a cluster. One that has expired by this node's clock is reported as unchanged. It is still
     * cleared, because the leader's clock may be behind.
     */
    public static WriteOutcome endCooldown(WriteService service, RegisteredCluster cluster) {
        long until = cluster.restrictions().cooldownUntil();
        boolean hasExpired = until > 0
                && until <= System.currentTimeMillis()
                && cluster.tenure().rejected() == null;
        WriteOutcome outcome = service.append(new Command.Acknowledge(cluster.alias(), null));
        List<HostPort> unreviewed = cluster.roles().all(ServerState::hasUnreviewedLoss);
        if (!unreviewed.isEmpty() && outcome instanceof WriteOutcome.Committed done) {
            return done.with(
                    List.of("this has also ended the problem lost-writes: " + ConditionText.lostWrites(unreviewed)));
        }
        return hasExpired && outcome instanceof WriteOutcome.Committed ? WriteOutcome.Committed.UNCHANGED : outcome;
    }
}
