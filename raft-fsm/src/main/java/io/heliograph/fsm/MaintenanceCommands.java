package io.heliograph.fsm;

import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverRestrictions.Pause;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The rules for the maintenance of a semi-sync replica, and of a data centre. */
final class MaintenanceCommands {

    private MaintenanceCommands() {}

    /** Empty if the maintenance may begin. Prolonging one takes nothing away. */
    static Optional<CommandResult> refusal(ReplicatedState now, Command.BeginMaintenance command) {
        HostPort server = Objects.requireNonNull(command.pause().server());
        long time = command.pause().decidedAt();
        return now.clusters()
                .get(command.pause().alias())
                .filter(cluster -> !cluster.isInMaintenance(server, time)
                        && command.others().stream()
                                        .filter(other -> cluster.servers().contains(other)
                                                && !cluster.isInMaintenance(other, time))
                                        .filter(other -> !cluster.policy().isLossless()
                                                || cluster.roles().of(other).isInSemiSyncSet())
                                        .count()
                                < command.requiredAcks())
                .map(cluster -> new Refused.LastAckSender(server));
    }

    static CommandResult maintainDataCentre(ReplicatedState now, Command.MaintainDataCentre command, String by) {
        Map<String, Pause> next = new HashMap<>(now.dataCentreMaintenance());
        next.put(command.dataCentre(), new Pause(null, command.until(), command.reason(), by));
        next.values().removeIf(each -> each.until() <= command.decidedAt());
        boolean isChange = !next.equals(now.dataCentreMaintenance());
        now.setDataCentreMaintenance(next);
        for (RegisteredCluster cluster : List.copyOf(now.clusters().monitored())) {
            RegisteredCluster marked = withAvoidedDataCentres(now, cluster);
            if (!marked.restrictions().equals(cluster.restrictions())) {
                now.clusters().put(marked);
            }
        }
        return Results.withoutKeys(isChange);
    }

    /** The rules see only the cluster, so it has a copy of what concerns it. */
    static RegisteredCluster withAvoidedDataCentres(ReplicatedState now, RegisteredCluster cluster) {
        return cluster.withRestrictions(cluster.restrictions()
                .avoiding(cluster.servers().stream()
                        .flatMap(server -> cluster.dataCentreOf(server).stream())
                        .filter(now.dataCentreMaintenance()::containsKey)
                        .toList()));
    }
}
