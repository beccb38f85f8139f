package io.heliograph.daemon.ha.detect;

import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.detect.Survey.Finding;
import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.explain.RebuildText;
import io.heliograph.daemon.ha.explain.ServerClauses;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.topology.KnownServers;
import io.heliograph.daemon.ha.topology.Replicas;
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

    private static final String FORCE = "; to publish it anyway, add --force";

    /** The result of one round of the check. */
    public sealed interface Result {}

    public record Accepted(List<String> warnings) implements Result {}

    /** @param isFinal whether no further probe can change that */
    public record Rejected(String message, boolean isFinal) implements Result {}

    /** The check goes on with new probes of these servers, for {@link ReportedMaster#after}. */
    public record NeedsProbes(List<HostPort> servers) implements Result {}

    /** The first step, which needs no probe. A server that is not monitored is never probed. */
    public Result begin() {
        if (!cluster.servers().contains(server)) {
            return withoutEvidence("is not a monitored server of " + cluster.alias(), Map.of());
        } else if (cluster.roles().isOutOfService(server)) {
            return new Rejected(
                    server + " cannot be published: it " + RebuildText.outOfService(cluster.roles(), server) + "; see "
                            + Commands.show(cluster.alias()),
                    true);
        } else if (cluster.roles().of(server).isReplaced()) {
            return new Rejected(
                    server
                            + " was replaced as the master, and may lack writes that were acknowledged since; to end its fencing and publish it anyway, add --force",
                    true);
        }
        return new NeedsProbes(List.of(server));
    }

    /** @param surveys of all servers that this round has asked for so far */
    public Result after(Map<HostPort, Survey> surveys) {
        Survey survey = surveys.get(server);
        if (survey == null) {
            return withoutEvidence("is not a monitored server of " + cluster.alias(), surveys);
        } else if (survey.hasAny(Finding.READ_ONLY)) {
            return new Rejected(
                    server + " is read-only; to promote it, run heliograph switchover " + cluster.alias()
                            + " --candidate " + server
                            + " (failover if the master is dead). --force publishes it until the nodes detect a writable master",
                    false);
        } else if (survey.hasMajority(Finding.UNREACHABLE)) {
            return reject("is unreachable from " + String.join(", ", survey.nodesWith(Finding.UNREACHABLE)));
        }
        ClusterView view = view(survey);
        HostPort compared = view.secondAddresses().getOrDefault(server, server);
        ProbeResult probe = view.get(compared);
        if (!survey.hasAny(Finding.WRITABLE) || !probe.isReachable()) {
            return withoutEvidence(
                    ServerClauses.cannotBeProbed(probe.note().isEmpty() ? "no node has a result" : probe.note()),
                    surveys);
        }
        Map<HostPort, ServerStatus> known =
                KnownServers.nextKnown(published(), KnownServers.knownFromLog(cluster), view);
        KnownServers servers = new KnownServers(published(), known, view);
        if (server.equals(published())
                || compared.equals(view.secondAddresses().getOrDefault(published(), published()))) {
            return servers.isSameServer
                    ? new Accepted(List.of())
                    : reject("has lost transactions, or another server has its address");
        }
        return PromotionDetector.objection(servers, compared)
                .map(objection -> objection.isEvidence()
                        ? reject(objection.clause())
                        : withoutEvidence(objection.clause(), surveys))
                .orElse(new Accepted(List.of()));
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
        return new Rejected(server + " " + clause + "; see " + Commands.show(cluster.alias()) + FORCE, false);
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
                ? new Rejected(
                        server + " " + clause + ", and the master " + writable.get()
                                + " accepts writes; check the address" + FORCE,
                        false)
                : new Accepted(List.of(server + " " + clause
                        + ", and was published unchecked; if it is the wrong server, publish the right one"));
    }

    /** The servers that must not accept writes. If the published master is not monitored, any server may be behind it. */
    private List<HostPort> possibleMasters() {
        if (server.equals(published())) {
            return List.of();
        } else if (cluster.servers().contains(published())) {
            return List.of(published());
        }
        return cluster.servers().contains(server) ? List.of() : cluster.servers();
    }
}
