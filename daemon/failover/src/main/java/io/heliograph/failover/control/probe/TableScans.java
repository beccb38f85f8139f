package io.heliograph.failover.control.probe;

import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Prerequisite;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/** Decides when this node lists the tables of one cluster's servers: for each new process, and then periodically. */
final class TableScans {
    /** In probe intervals. */
    private static final int MIN_INTERVALS = 60;

    /** A server spends at most one part in this many of its time on the scans of one node. */
    private static final int REST_FACTOR = 1_000;

    private record Scan(String runId, Moment next) {}

    private final Context context;
    private final Supplier<Duration> probeInterval;
    private final Map<HostPort, Scan> last = new HashMap<>();

    TableScans(Context context, Supplier<Duration> probeInterval) {
        this.context = context;
        this.probeInterval = probeInterval;
    }

    /** Call for each successful periodic probe, while the master is writable. */
    void onProbe(RegisteredCluster cluster, HostPort server, ServerStatus status) {
        Scan before = last.get(server);
        boolean isDue = before == null || !before.runId().equals(status.runId()) || context.hasCome(before.next());
        if (!isDue || cluster.isReparenting() || !(cluster.policy().isAutomatic() || mayAffectAdvice(status))) {
            return;
        }
        Scan scan = new Scan(
                status.runId(), context.moment().plus(probeInterval.get().multipliedBy(MIN_INTERVALS)));
        last.put(server, scan);
        context.call(
                new Call.Inspect<>(cluster.alias(), server, new Inspection.ReadTables()),
                result -> result.value()
                        .result()
                        .ifPresent(tables -> last.replace(
                                server,
                                scan,
                                new Scan(
                                        scan.runId(),
                                        scan.next().plus(tables.scanTime().multipliedBy(REST_FACTOR))))));
    }

    /** Without automatic failover, the tables matter only as a cause of errant transactions. */
    private static boolean mayAffectAdvice(ServerStatus status) {
        return status.findings().containsKey(Prerequisite.NO_MEMORY_TABLES)
                || (!status.sources().isEmpty() && !status.everOriginated().isEmpty());
    }
}
