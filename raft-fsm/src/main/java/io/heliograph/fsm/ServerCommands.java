package io.heliograph.fsm;

import static io.heliograph.fsm.Results.outOfService;
import static io.heliograph.fsm.Results.withoutKeys;

import io.heliograph.command.Command.AbortRebuild;
import io.heliograph.command.Command.Acknowledge;
import io.heliograph.command.Command.BeginRebuild;
import io.heliograph.command.Command.DeclareStopped;
import io.heliograph.command.Command.Rejoin;
import io.heliograph.command.Command.SetKnown;
import io.heliograph.command.Command.SetRoleState;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Step;
import io.heliograph.command.failover.Verdict;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Optional;

/** Applies the commands that record the identities, roles and rebuilds of servers. They write no keys. */
final class ServerCommands {

    private ServerCommands() {}

    static CommandResult setKnown(ReplicatedState now, SetKnown command) {
        Optional<RegisteredCluster> known = ClusterCommands.stillCurrent(now, command.alias(), command.revision());
        known.ifPresent(cluster -> {
            Monitoring monitoring = cluster.monitoring().orElseThrow();
            List<HostPort> eligible = command.known().stream()
                    .map(KnownServer::server)
                    .filter(server -> !server.equals(cluster.master().address()))
                    .toList();
            now.clusters().put(cluster.withMonitoring(monitoring.withKnown(eligible, command.known())));
        });
        return withoutKeys(known.isPresent());
    }

    static CommandResult setRoleState(ReplicatedState now, SetRoleState command) {
        Optional<RegisteredCluster> known = now.clusters()
                .get(command.alias())
                .filter(cluster -> cluster.monitoring().isPresent()
                        && cluster.revision().value() == command.revision()
                        && cluster.roles().version() == command.state().version());
        known.ifPresent(
                cluster -> now.clusters().put(withoutErasedIdentities(cluster).withRoles(command.state())));
        return withoutKeys(known.isPresent());
    }

    private static RegisteredCluster withoutErasedIdentities(RegisteredCluster cluster) {
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        List<HostPort> erased = cluster.roles().restartingWithCopy();
        return cluster.withMonitoring(monitoring.withKnown(
                monitoring.lastReplicas().stream()
                        .filter(server -> !erased.contains(server))
                        .toList(),
                monitoring.known().stream()
                        .filter(each -> !erased.contains(each.server()))
                        .toList()));
    }

    static CommandResult beginRebuild(ReplicatedState now, BeginRebuild command, String by) {
        RegisteredCluster cluster = now.clusters().get(command.alias()).orElse(null);
        if (cluster == null || cluster.monitoring().isEmpty()) {
            return new Refused.UnknownCluster(command.alias());
        }
        HostPort server = command.server();
        HostPort donor = command.plan().donor();
        RoleState roles = cluster.roles();
        if (roles.runningRebuild(server).isPresent()) {
            return outOfService(cluster, server);
        }
        boolean isCurrent = cluster.master().address().equals(command.master())
                && !cluster.isChangingMaster()
                && cluster.servers().containsAll(List.of(server, donor));
        boolean isBusy = roles.isOutOfService(donor)
                || roles.recipientOf(donor).isPresent()
                || roles.recipientOf(server).isPresent();
        if (!isCurrent || isBusy || server.equals(command.master()) || server.equals(donor)) {
            return new Refused.ClusterChanged(command.alias());
        }
        Step started = Step.of(command.decidedAt(), Step.Event.REBUILD_STARTED, by);
        return ClusterCommands.updateMonitored(
                now,
                command.alias(),
                unused -> cluster.withRoles(roles.withNewRebuild(server, command.plan(), started)));
    }

    static CommandResult abortRebuild(ReplicatedState now, AbortRebuild command, String by) {
        Step aborted = Step.of(command.decidedAt(), Step.Event.ABORTED_BY_CALLER, by);
        return ClusterCommands.updateMonitored(
                now,
                command.alias(),
                cluster -> cluster.roles().runningRebuild(command.server()).isEmpty()
                        ? cluster
                        : cluster.withRoles(cluster.roles().withEndedRebuild(command.server(), aborted)));
    }

    static CommandResult rejoin(ReplicatedState now, Rejoin command) {
        HostPort server = command.server();
        boolean isOutdated = now.clusters()
                .get(command.alias())
                .filter(cluster -> cluster.isDemoting()
                        || !cluster.master().address().equals(command.master())
                        || server.equals(command.master())
                        || cluster.roles().isOutOfService(server)
                        || cluster.monitoring()
                                .filter(each -> !each.servers().contains(server))
                                .isPresent())
                .isPresent();
        return isOutdated
                ? new Refused.ClusterChanged(command.alias())
                : ClusterCommands.updateMonitored(
                        now,
                        command.alias(),
                        cluster -> cluster.withRoles(cluster.roles()
                                .with(
                                        server,
                                        its -> its.with(Verdict.CONSISTENT).rejoining())));
    }

    static CommandResult declareStopped(ReplicatedState now, DeclareStopped command) {
        return ClusterCommands.updateMonitored(
                now,
                command.alias(),
                cluster -> cluster.roles().of(command.server()).awaitsDeclaration()
                        ? cluster.withRoles(cluster.roles()
                                .with(command.server(), its -> its.with(ServerState.Absence.DECLARED_STOPPED)))
                        : cluster);
    }

    static CommandResult acknowledge(ReplicatedState now, Acknowledge command) {
        HostPort server = command.server();
        RegisteredCluster known = now.clusters().get(command.alias()).orElse(null);
        if (known != null
                && server != null
                && (known.roles().runningRebuild(server).isPresent()
                        || known.roles().of(server).hasAbandonedClone())) {
            return outOfService(known, server);
        }
        if (known == null) {
            return new Refused.UnknownCluster(command.alias());
        } else if (server == null) {
            RegisteredCluster next = known.withRestrictions(known.restrictions().withoutCooldown())
                    .withRejectedPublish(null);
            RoleState reviewed = known.roles().withReviewedLosses().withAcknowledgedRebuilds();
            next = reviewed.equals(known.roles()) ? next : next.withRoles(reviewed);
            now.clusters().put(next);
            return new CommandResult.Done(next.revision(), !next.equals(known), List.of());
        }
        return ClusterCommands.updateMonitored(now, command.alias(), cluster -> {
            Monitoring monitoring = cluster.monitoring().orElseThrow();
            List<KnownServer> others = monitoring.known().stream()
                    .filter(each -> !each.server().equals(server))
                    .toList();
            RegisteredCluster accepted =
                    cluster.withMonitoring(monitoring.withKnown(monitoring.lastReplicas(), others));
            RoleState roles = cluster.roles().with(server, ServerState::acceptedByOperator);
            return roles.equals(cluster.roles()) ? accepted : accepted.withRoles(roles);
        });
    }
}
