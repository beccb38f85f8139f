package io.heliograph.failover.sim.check;

import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimOperator;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Compares the leader's status with the true state of the servers. The status must show the dangers for which
 * {@link Safety} has an exemption, and offer only commands that would be accepted. It may be wrong for
 * {@link #STALE_MILLIS}, while a node cannot probe a running server, and while it says {@code no-quorum}
 * because the nodes cannot query each other.
 */
public final class Warnings {

    public static final long CHECK_MILLIS = 1_000;

    /** The replicas of a stable cluster are probed every eight seconds, and a probe times out after two. */
    private static final long STALE_MILLIS = 12_000;

    private static final Set<Condition> MINOR = Set.of(Condition.REPLICA_LAGGING, Condition.FAILOVER_UNAVAILABLE);

    private final Simulation sim;
    private final Map<String, Long> wrongSince = new HashMap<>();

    public Warnings(Simulation sim) {
        this.sim = sim;
    }

    public void check() {
        List<String> errors = isObservable() ? errors(sim.status()) : List.of();
        wrongSince.keySet().retainAll(errors);
        for (String error : errors) {
            sim.check(
                    sim.now() - wrongSince.computeIfAbsent(error, unused -> sim.now()) < STALE_MILLIS, "L2: " + error);
        }
    }

    private boolean isObservable() {
        SimNode leader = sim.log.leader();
        return leader != null
                && leader.isRunning()
                && leader.status() != null
                && !(leader.status().has(Condition.NO_QUORUM)
                        && sim.nodes.stream().anyMatch(node -> node.dropsInboundQueries || node.dropsOutboundQueries))
                && sim.servers.all().stream().filter(SimServer::isRunning).allMatch(this::canBeProbed);
    }

    private boolean canBeProbed(SimServer server) {
        return !server.isOutOfConnections()
                && sim.nodes.stream().filter(SimNode::isRunning).allMatch(node -> node.reaches(server));
    }

    private List<String> errors(ClusterStatus status) {
        List<String> errors = new ArrayList<>();
        for (ActiveCondition condition : status.conditions()) {
            for (String command : SimOperator.commandsOf(condition.remedy())) {
                sim.operator.dryRun(command).stream()
                        .findFirst()
                        .ifPresent(blocker -> errors.add(condition.kind().text() + " offers " + command
                                + ", which is refused: " + blocker.kind().text()));
            }
        }
        if (sim.cluster().isChangingMaster()) {
            return errors;
        }

        SimServer master = sim.master();
        boolean isMasterWritable = master.isRunning() && master.isWritable();
        if (!isMasterWritable && status.worst().severity() != Condition.Severity.CRITICAL) {
            errors.add("the master accepts no writes, and no condition is critical");
        }
        if (isMasterWritable
                && sim.cluster().policy().isLossless()
                && !master.waitsForAcks()
                && (status.readiness() instanceof Readiness.Ready
                        || status.conditions().isEmpty())) {
            errors.add("the master waits for no ACK, and the cluster is said to be protected");
        }
        for (SimServer server : sim.servers.all()) {
            if (server != master && needsCondition(server, status) && !hasCondition(status, server)) {
                errors.add(server + " is down, writable, or has another server's id, but has no condition");
            }
        }
        return errors;
    }

    private boolean needsCondition(SimServer server, ClusterStatus status) {
        if (server.isRunning() && server.isWritable()) {
            return true;
        }
        // a twin that is shown to need a rebuild does not count: it must not disqualify a candidate, or the donor whose
        // id it has copied
        boolean hasTwin = sim.servers.all().stream()
                .filter(other ->
                        !(sim.cluster().roles().of(other.address()).isIncomplete() && hasCondition(status, other)))
                .anyMatch(other ->
                        other != server && other.isRunning() && other.id().equals(server.id()));
        return (hasTwin || !server.isRunning())
                && !sim.cluster().isInMaintenance(server.address(), sim.leader().wallMillis());
    }

    /** Lag and settings do not count: they do not tell the operator that a server needs a repair. */
    public static boolean hasCondition(ClusterStatus status, SimServer server) {
        return status.conditions().stream()
                .anyMatch(each -> server.address().equals(each.server())
                        && !MINOR.contains(each.kind())
                        && !each.remedy().equals(Advice.REMOVE_ACKS_OPTION));
    }
}
