package io.heliograph.failover.detect;

import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.detect.Survey.Finding;
import io.heliograph.failover.explain.ReportText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The check of a master that a hook, an operator or a program has reported for a monitored cluster. It rejects the
 * server on evidence. Without evidence, it accepts the server with a warning, unless the published master accepts
 * writes.
 *
 * @param server by its listed address, if it is monitored
 */
public record ReportedMaster(RegisteredCluster cluster, HostPort server) {
    /** For this long, a promotion may still be finishing, so a rejected server is probed again. */
    public static final Duration PATIENCE = Duration.ofMillis(3_500);

    /** Between two such probes. */
    public static final Duration PAUSE = Duration.ofMillis(100);

    /** The result of one round of the check. */
    public sealed interface Result {}

    public record Accepted(List<String> warnings) implements Result {}

    /** @param isFinal whether no further probe can change that */
    public record Rejected(String message, boolean isFinal) implements Result {}

    /** The check continues with new probes of these servers, for {@link ReportedMaster#after}. */
    public record NeedsProbes(List<HostPort> servers) implements Result {}

    /** The first step, which needs no probe. A server that is not monitored is never probed. */
    public Result begin() {
        if (!cluster.servers().contains(server)) {
            return withoutEvidence(ReportText.unmonitored(cluster.alias()), Map.of());
        } else if (cluster.roles().isOutOfService(server)) {
            return new Rejected(ReportText.outOfService(cluster, server), true);
        } else if (cluster.roles().of(server).isReplaced()) {
            return new Rejected(ReportText.replaced(server), true);
        }
        return new NeedsProbes(List.of(server));
    }

    /** @param surveys of all servers that this round has asked for so far */
    public Result after(Map<HostPort, Survey> surveys) {
        Survey survey = surveys.get(server);
        if (survey == null) {
            return withoutEvidence(ReportText.unmonitored(cluster.alias()), surveys);
        } else if (survey.hasAny(Finding.READ_ONLY)) {
            // only the operator can tell a wish to undo the fence from a late report of the old master
            boolean isFenced = cluster.roles().of(server).displacement() == ServerState.Displacement.FENCED;
            return new Rejected(
                    isFenced ? ReportText.fenced(server, published()) : ReportText.readOnly(cluster.alias(), server),
                    false);
        } else if (survey.hasMajority(Finding.UNREACHABLE)) {
            return reject(ReportText.unreachableFrom(survey.nodesWith(Finding.UNREACHABLE)));
        }
        ClusterView view = view(survey);
        HostPort compared = view.secondAddresses().getOrDefault(server, server);
        ProbeResult probe = view.get(compared);
        if (!survey.hasAny(Finding.WRITABLE) || !probe.isReachable()) {
            return withoutEvidence(
                    probe.note().isEmpty() ? ReportText.NO_RESULT : ServerClauses.cannotBeProbed(probe.note()),
                    surveys);
        }
        Map<HostPort, ServerStatus> known =
                KnownServers.nextKnown(published(), KnownServers.knownFromLog(cluster), view);
        KnownServers servers = new KnownServers(published(), known, view);
        if (server.equals(published())
                || compared.equals(view.secondAddresses().getOrDefault(published(), published()))) {
            return servers.isSameServer ? new Accepted(List.of()) : reject(ReportText.IS_ANOTHER_SERVER);
        }
        return PromotionDetector.objection(servers, compared)
                .map(objection -> objection.isEvidence()
                        ? reject(objection.clause())
                        : withoutEvidence(objection.clause(), surveys))
                .orElseGet(() -> accept(PromotionDetector.missing(servers, compared)));
    }

    /** An asynchronous failover can lose the last transactions. Rejecting its server would only add an outage. */
    private Result accept(GtidSet missing) {
        return new Accepted(
                missing.isEmpty()
                        ? List.of()
                        : List.of(published() + " " + ServerClauses.diverged(server, missing.toString())));
    }

    private HostPort published() {
        return cluster.master().address();
    }

    private ClusterView view(Survey survey) {
        List<Map<HostPort, ProbeResult>> reports = survey.reports();
        return ClusterView.merge(cluster.servers(), reports, ClusterView.FRESH.toMillis(), reports.size())
                .map(merged -> Replicas.withoutRecipients(cluster, merged))
                .orElseGet(() -> ClusterView.of(ClusterView.Basis.MAJORITY, cluster.servers(), Map.of()));
    }

    private Result reject(String clause) {
        return new Rejected(ReportText.refused(cluster.alias(), server, clause), false);
    }

    /** @param clause why the nodes cannot judge the server */
    private Result withoutEvidence(String clause, Map<HostPort, Survey> surveys) {
        List<HostPort> masters = possibleMasters();
        if (!surveys.keySet().containsAll(masters)) {
            return new NeedsProbes(masters);
        }
        Optional<HostPort> writable = surveys.entrySet().stream()
                .filter(each ->
                        masters.contains(each.getKey()) && each.getValue().hasAny(Finding.WRITABLE))
                .map(Map.Entry::getKey)
                .findFirst();
        return writable.isPresent()
                ? new Rejected(ReportText.besideWritableMaster(server, clause, writable.get()), false)
                : new Accepted(List.of(ReportText.unchecked(server, clause)));
    }

    /**
     * The servers that must not accept writes. If the published master is not monitored, any server may be behind it.
     */
    private List<HostPort> possibleMasters() {
        if (server.equals(published())) {
            return List.of();
        } else if (cluster.servers().contains(published())) {
            return List.of(published());
        }
        return cluster.servers().contains(server) ? List.of() : cluster.servers();
    }
}
