package io.heliograph.failover.sim;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Report;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.Map;

/**
 * What remains of a report that another node sends. It is far cheaper than the codec, to which {@code WireTest}
 * holds it.
 */
public final class Wire {

    private Wire() {}

    public static Report transmit(Report report) {
        Map<String, Map<HostPort, ProbeResult>> clusters = new HashMap<>();
        report.clusters().forEach((alias, servers) -> {
            Map<HostPort, ProbeResult> sent = new HashMap<>(servers);
            sent.replaceAll(
                    (server, each) -> each.withStatus(transmit(each.server())).withErrant(GtidSet.NONE));
            clusters.put(alias, sent);
        });
        Map<String, MasterEvidence> evidence = new HashMap<>(report.deadMasters());
        evidence.replaceAll((alias, each) -> new MasterEvidence(
                each.positions().stream()
                        .map(position -> new MasterEvidence.Position(
                                position.ageMillis(),
                                GtidSet.parse(position.gtids().toString())))
                        .toList(),
                each.aliveMillis(),
                each.silentMillis(),
                each.downBefore(),
                each.localNodes(),
                each.released(),
                each.hadExtraClient(),
                each.possiblyWritableMillis(),
                each.isFaltering()));
        return new Report(
                report.kinds(),
                report.differences(),
                report.changed(),
                report.named(),
                clusters,
                evidence,
                report.hooks(),
                report.node(),
                report.dataCentre(),
                report.isOverloaded(),
                report.semiSyncOff(),
                report.reach());
    }

    private static ServerStatus transmit(ServerStatus status) {
        return new ServerStatus(
                status.id(),
                status.runId(),
                status.starts(),
                status.timeline(),
                status.position(),
                status.history(),
                status.received(),
                status.replicas(),
                status.isWritable(),
                status.sources(),
                status.replicationBlockers(),
                status.promotionBlockers(),
                status.failoverWarnings(),
                status.findings(),
                status.blockedWrites(),
                Map.of());
    }
}
