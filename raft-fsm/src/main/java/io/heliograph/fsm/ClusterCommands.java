package io.heliograph.fsm;

import static io.heliograph.fsm.Results.outOfService;
import static io.heliograph.fsm.Results.rejectDuringSwitchover;
import static io.heliograph.fsm.Results.unchanged;
import static io.heliograph.fsm.Results.withoutKeys;

import io.heliograph.command.Command.AddCluster;
import io.heliograph.command.Command.ConfigureCluster;
import io.heliograph.command.Command.DeclareCluster;
import io.heliograph.command.Command.DeleteCluster;
import io.heliograph.command.Command.RemoveCluster;
import io.heliograph.command.Command.SetAlias;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.RoleState;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Applies the commands that add, configure, rename and remove clusters. */
final class ClusterCommands {

    private final Publisher publisher;

    ClusterCommands(Publisher publisher) {
        this.publisher = publisher;
    }

    CommandResult addCluster(ReplicatedState now, long index, AddCluster command) {
        SetMaster set = command.command();
        Optional<RegisteredCluster> known = now.clusters().get(set.alias());
        if (known.isPresent()) {
            return unchanged(now, known.get());
        } else if (isFormerAlias(now, set.alias())) {
            return new Refused.AliasInUse(set.alias());
        }
        Done published = publisher.publishNewMaster(now, index, set, known, null, MasterChange.Kind.PUBLISHED, "");
        ClusterSettings settings = command.settings();
        if (settings != null) {
            now.clusters().put(configured(now, now.clusters().get(set.alias()).orElseThrow(), settings));
        }
        return published;
    }

    static CommandResult declare(ReplicatedState now, DeclareCluster command) {
        return isFormerAlias(now, command.alias())
                ? new Refused.AliasInUse(command.alias())
                : withoutKeys(now.clusters().declare(command.alias()));
    }

    private static boolean isFormerAlias(ReplicatedState now, String alias) {
        return now.clusters().formerAliases().current(alias).isPresent();
    }

    CommandResult configure(ReplicatedState now, long index, ConfigureCluster command) {
        RegisteredCluster cluster = now.clusters().get(command.alias()).orElse(null);
        if (cluster == null) {
            return new Refused.UnknownCluster(command.alias());
        }
        ClusterSettings current = cluster.settings().orElse(null);
        ClusterSettings next = command.next();
        if (Objects.equals(current, next)) {
            return new Done(cluster.revision(), false, List.of());
        }
        if (!Objects.equals(current, command.expected())
                || !cluster.master().address().equals(command.master())) {
            return new Refused.ClusterChanged(command.alias());
        }
        Optional<Refused> switchover = rejectDuringSwitchover(cluster);
        if (switchover.isPresent()) {
            return switchover.get();
        }
        for (HostPort server : cluster.roles().rebuilding()) {
            if (next == null || !next.servers().contains(server)) {
                return outOfService(cluster, server);
            }
        }
        RegisteredCluster configured = next == null ? cluster.withMonitoring(null) : configured(now, cluster, next);
        now.clusters().put(configured);
        pruneReplicaList(now, index, cluster);
        // without monitoring, nothing else would publish a withdrawn master again
        return next == null && configured.isWithdrawn()
                ? publisher.republish(now, index, configured)
                : new Done(cluster.revision(), true, List.of());
    }

    private void pruneReplicaList(ReplicatedState now, long index, RegisteredCluster cluster) {
        List<String> heads = ReplicaCommands.prune(now, Revision.of(now.epoch(), index), cluster.alias());
        if (!heads.isEmpty()) {
            publisher.announce(heads);
        }
    }

    private static RegisteredCluster configured(
            ReplicatedState now, RegisteredCluster cluster, ClusterSettings settings) {
        return MaintenanceCommands.withAvoidedDataCentres(
                now,
                cluster.withMonitoring(monitoring(cluster, settings))
                        .withPolicy(settings.policy())
                        .withRoles(roles(cluster, settings))
                        .withRestrictions(cluster.restrictions().retaining(settings.servers())));
    }

    /** Applies the settings, and keeps the eligibility and identity of the servers that stay. */
    private static Monitoring monitoring(RegisteredCluster cluster, ClusterSettings settings) {
        Optional<Monitoring> before = cluster.monitoring().filter(each -> each.kind() == settings.kind());
        List<HostPort> servers = settings.servers();

        return new Monitoring(
                settings.kind(),
                servers,
                settings.placement(),
                before.stream()
                        .flatMap(each -> each.lastReplicas().stream())
                        .filter(servers::contains)
                        .toList(),
                before.stream()
                        .flatMap(each -> each.known().stream())
                        .filter(each -> servers.contains(each.server()))
                        .toList(),
                cluster.roles(),
                settings.maxReplicaLagMillis());
    }

    /** When lossless automatic failover is turned on, any of its replicas may already send ACKs. */
    private static RoleState roles(RegisteredCluster cluster, ClusterSettings next) {
        RoleState roles = cluster.roles().retaining(next.servers());
        FailoverPolicy policy = next.policy();
        if (policy.isLossless() != cluster.policy().isLossless()) {
            roles = roles.withMasterState(its -> its.withSemiSyncLeftOn(!policy.isLossless()));
        }
        if (policy.ackWait().requiredAcks() != cluster.policy().ackWait().requiredAcks()) {
            return roles.withUnverifiedSet(possibleAckSenders(next, cluster));
        }
        return roles;
    }

    static List<HostPort> possibleAckSenders(ClusterSettings settings, RegisteredCluster cluster) {
        return settings.servers().stream()
                .filter(server -> settings.policy().isLossless()
                        && !server.equals(cluster.master().address()))
                .toList();
    }

    CommandResult remove(ReplicatedState now, long index, RemoveCluster command) {
        return removeWith(now, command.alias(), cluster -> removeCluster(now, index, cluster));
    }

    CommandResult delete(ReplicatedState now, long index, DeleteCluster command) {
        return removeWith(now, command.alias(), cluster -> deleteCluster(now, index, cluster));
    }

    CommandResult setAlias(ReplicatedState now, long index, SetAlias command) {
        if (now.clusters().formerAliases().current(command.from()).equals(Optional.of(command.to()))) {
            return unchanged(now, now.clusters().get(command.to()).orElseThrow());
        }
        return unlessSwitchingOver(now, command.from(), cluster -> rename(now, index, cluster, command));
    }

    /** Removes a cluster that waits for its first master, or else applies {@code removal} to the registered one. */
    private static CommandResult removeWith(
            ReplicatedState now, String alias, Function<RegisteredCluster, CommandResult> removal) {
        if (!now.clusters().waiting().contains(alias)) {
            return unlessSwitchingOver(
                    now,
                    alias,
                    cluster -> cluster.roles().rebuilding().isEmpty()
                            ? removal.apply(cluster)
                            : outOfService(cluster, cluster.roles().rebuilding().get(0)));
        }
        now.clusters().remove(alias);
        return withoutKeys(true);
    }

    /** Applies a change to a registered cluster, unless {@link Results#rejectDuringSwitchover} rejects it. */
    private static CommandResult unlessSwitchingOver(
            ReplicatedState now, String alias, Function<RegisteredCluster, CommandResult> change) {
        RegisteredCluster cluster = now.clusters().get(alias).orElse(null);
        if (cluster == null) {
            return new Refused.UnknownCluster(alias);
        }
        Optional<Refused> switchover = rejectDuringSwitchover(cluster);
        return switchover.isPresent() ? switchover.get() : change.apply(cluster);
    }

    private CommandResult rename(ReplicatedState now, long index, RegisteredCluster cluster, SetAlias command) {
        if (command.to().equals(command.from())) {
            return new Done(cluster.revision(), false, List.of());
        }
        // the leader's jobs belong to the alias
        Optional<HostPort> recipient = cluster.roles().rebuilding().stream().findFirst();
        if (recipient.isPresent()) {
            return outOfService(cluster, recipient.get());
        }
        if (now.clusters()
                .named(command.to())
                .filter(other -> !other.alias().equals(command.from()))
                .isPresent()) {
            return new Refused.AliasInUse(command.to());
        }
        Revision revision = Revision.of(now.epoch(), index);
        List<String> heads = new ArrayList<>();
        if (now.isBlank(cluster)) {
            // below FORMER_ALIASES, the keys of the old alias stay as they are from now on
            Publisher.publish(now, cluster.withRevision(revision), command.decidedAt(), heads);
        }
        if (now.clusters().isUnverified(command.from())) {
            now.clusters().markUnverified(command.to());
        }
        if (now.level() >= FormatLevel.FORMER_ALIASES) {
            keepFormerAlias(now, cluster, command.to());
        }
        now.clusters().remove(command.from());
        pruneReplicaList(now, index, cluster);
        Tenure takeover = Publisher.tenureOfNewAlias(
                now, command.prefix() + "/" + command.to(), cluster.master().address(), revision, command.decidedAt());
        WriteSet set = Publisher.publish(
                now,
                cluster.published(command.to(), command.prefix(), cluster.master(), revision)
                        .withTenure(takeover.followsOtherThan(cluster.master().address()) ? takeover : cluster.tenure())
                        .withWithdrawn(false),
                command.decidedAt(),
                heads);
        // a removed cluster may have had this alias: its newer master in a store is not this cluster's
        now.desired().inherited.remove(set.head());
        publisher.announce(heads);
        return new Done(revision, true, set.entries());
    }

    private static void keepFormerAlias(ReplicatedState now, RegisteredCluster cluster, String next) {
        FormerAliases former = now.clusters().formerAliases();
        former.headOf(next).ifPresent(former::remove);
        former.headsOf(cluster.alias()).forEach(head -> former.add(head, next));
        former.add(cluster.head(), next);
        now.history().updateAll(change -> change.alias().equals(cluster.alias()) ? change.withAlias(next) : change);
        now.history().older().rename(cluster.alias(), next);
    }

    private Done removeCluster(ReplicatedState now, long index, RegisteredCluster cluster) {
        // its keys stay as they are from now on
        Done done = now.isBlank(cluster) ? publisher.republish(now, index, cluster) : withoutKeys(true);
        now.clusters()
                .formerAliases()
                .headsOf(cluster.alias())
                .forEach(now.clusters().formerAliases()::remove);
        now.clusters().remove(cluster.alias());
        now.history().older().remove(cluster.alias());
        pruneReplicaList(now, index, cluster);
        return done;
    }

    private Done deleteCluster(ReplicatedState now, long index, RegisteredCluster cluster) {
        for (String head : now.clusters().formerAliases().headsOf(cluster.alias())) {
            now.desired().owning(head).ifPresent(set -> publisher.delete(now, index, set));
        }
        now.clusters().remove(cluster.alias());
        now.history().older().remove(cluster.alias());
        pruneReplicaList(now, index, cluster);
        return now.desired()
                .owning(cluster.head())
                .map(set -> publisher.delete(now, index, set))
                .orElse(withoutKeys(true));
    }

    /**
     * Returns the cluster if a decision based on {@code revision} is still valid, and no reparent is demoting its
     * master.
     */
    static Optional<RegisteredCluster> stillCurrent(ReplicatedState now, String alias, long revision) {
        return now.clusters()
                .get(alias)
                .filter(cluster -> cluster.monitoring().isPresent()
                        && !cluster.isDemoting()
                        && cluster.revision().value() == revision);
    }

    /** Changes a monitored cluster without publishing anything. */
    static CommandResult updateMonitored(ReplicatedState now, String alias, UnaryOperator<RegisteredCluster> change) {
        Optional<RegisteredCluster> known =
                now.clusters().get(alias).filter(cluster -> cluster.monitoring().isPresent());
        if (known.isEmpty()) {
            return new Refused.UnknownCluster(alias);
        }
        RegisteredCluster next = change.apply(known.get());
        now.clusters().put(next);
        return new Done(next.revision(), !next.equals(known.get()), List.of());
    }
}
