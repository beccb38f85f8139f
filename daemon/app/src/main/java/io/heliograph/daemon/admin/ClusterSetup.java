package io.heliograph.daemon.admin;

import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.config.Suggestion;
import io.heliograph.core.masters.Decision;
import io.heliograph.core.masters.Intent;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.failover.explain.Commands;
import io.heliograph.failover.explain.SetupText;
import io.heliograph.failover.model.Checklist;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.preflight.Doctor;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.roles.SetupCheck;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.runtime.NamedServers;
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Registers, configures and removes clusters. Adding and configuring are idempotent, so that configuration management
 * can repeat them: neither changes the master of a registered cluster, nor ends a cooldown.
 *
 * <p>The node logs in to the servers of a patch, so the caller must have checked that an administrator has sent it, or
 * must use {@link #applyWithinRanges}.
 *
 * <p>Threads: any. The methods block until their writes have an outcome.
 */
public record ClusterSetup(
        String nodeId,
        Supplier<ReplicatedState> state,
        LiveController controller,
        Preflights preflights,
        WriteService service,
        NameCheck names) {

    /**
     * Registers a cluster, or adds servers to a registered one.
     *
     * @param unresolvedOk whether to accept a master whose host name does not resolve
     * @param servers see {@link SettingsPatch#adding}; null if the request names no servers
     */
    public WriteOutcome add(String alias, HostPort master, boolean unresolvedOk, @Nullable SettingsPatch servers) {
        return names.check(alias, servers == null ? List.of(master) : servers.added())
                .thenWrite(checked -> names.registering(alias, () -> addChecked(alias, master, unresolvedOk, servers)));
    }

    private WriteOutcome addChecked(
            String alias, HostPort master, boolean unresolvedOk, @Nullable SettingsPatch servers) {
        if (servers == null) {
            WriteOutcome outcome = service.add(alias, master, unresolvedOk, null);
            RegisteredCluster cluster = state.get().clusters().get(alias).orElse(null);
            return outcome instanceof WriteOutcome.Committed added && !added.changed() && cluster != null
                    ? warnOfOtherMaster(cluster, master, added)
                    : names.warnOfOtherCluster(alias, master, outcome);
        }
        RegisteredCluster known = state.get().clusters().get(alias).orElse(null);
        if (known != null) {
            return addServers(known, master, servers);
        }
        return servers.applyTo(null, master)
                .flatMap(settings -> servers.force() ? Decision.of(settings) : checkMaster(alias, master, settings))
                .thenWrite(settings -> register(
                        new NewCluster(alias, master, unresolvedOk, settings),
                        cluster -> Decision.of(servers),
                        next -> probe(alias, next.kind(), next.servers())));
    }

    /** Removes a cluster. The outcome warns of the settings that stay on its servers. */
    public WriteOutcome remove(String alias, boolean deletesKeys) {
        RegisteredCluster before = state.get().clusters().get(alias).orElse(null);
        return warnOfLeftovers(before, null, service.remove(alias, deletesKeys));
    }

    Admission admission() {
        return new Admission(nodeId, state, controller, service);
    }

    /**
     * As {@link #apply}, for a patch that {@link SettingsPatch#staysWithin} the ranges, from a caller who is no
     * administrator.
     */
    public WriteOutcome applyWithinRanges(RegisteredCluster cluster, SettingsPatch patch) {
        Decision<?> checked = Decision.of(cluster);
        for (HostPort server : patch.added()) {
            if (!cluster.servers().contains(server)) {
                checked = checked.flatMap(unused -> admission().check(cluster, server));
            }
        }
        return checked.thenWrite(unused -> apply(cluster, patch));
    }

    /** Never registers the cluster, so it cannot undo a concurrent removal. */
    private WriteOutcome addServers(RegisteredCluster cluster, HostPort namedMaster, SettingsPatch patch) {
        WriteOutcome.Committed unchanged = warnOfOtherMaster(cluster, namedMaster, service.unchanged(cluster));
        ClusterSettings current = cluster.settings().orElse(null);
        return patch.applyTo(current, cluster.master().address())
                .thenWrite(next -> next.equals(current)
                        ? restate(cluster, next).orElse(unchanged)
                        : combined(cluster.alias(), unchanged, apply(cluster, patch)));
    }

    /** An earlier request that is still on its way must not undo these settings, either. */
    private Optional<WriteOutcome> restate(RegisteredCluster cluster, ClusterSettings settings) {
        return Intent.of(new Command.ConfigureCluster(
                        cluster.alias(), cluster.master().address(), settings, settings))
                .flatMap(service::claim);
    }

    record NewCluster(String alias, HostPort master, boolean unresolvedOk, ClusterSettings settings) {}

    /**
     * Registers a new cluster together with its settings, as one command that is never repeated. A second command
     * enables automatic failover, or applies the settings if another request has registered the cluster first.
     *
     * @param change returns the patch that the second command applies
     * @param prober see {@link #apply}
     * @return a conflict if the cluster is removed before the second command
     */
    WriteOutcome register(
            NewCluster wanted,
            Function<RegisteredCluster, Decision<SettingsPatch>> change,
            Function<ClusterSettings, Collection<ProbeResult>> prober) {
        String alias = wanted.alias();
        ClusterSettings settings = wanted.settings();
        WriteOutcome first = service.add(alias, wanted.master(), wanted.unresolvedOk(), withoutAutoFailover(settings));
        if (!(names.warnOfOtherCluster(alias, wanted.master(), first) instanceof WriteOutcome.Committed added)) {
            return first;
        }
        if (added.changed()) {
            added = added.with(loginWarnings(alias, settings, prober.apply(settings)))
                    .with(dataCentreWarnings(alias, null, settings));
        }
        RegisteredCluster cluster = state.get().clusters().get(alias).orElse(null);
        if (!added.changed() && cluster != null) {
            added = warnOfOtherMaster(cluster, wanted.master(), added);
        }
        if (added.changed() && !settings.policy().isAutomatic()) {
            return added;
        }
        return cluster == null
                ? removedMeanwhile(alias)
                : combined(alias, added, change.apply(cluster).thenWrite(patch -> apply(cluster, patch, prober)));
    }

    private static WriteOutcome removedMeanwhile(String alias) {
        return new WriteOutcome.Refused(
                Reason.CONCURRENT_CHANGE,
                "another request has removed the cluster '" + alias + "' meanwhile; add it again if it is still needed",
                null);
    }

    private static ClusterSettings withoutAutoFailover(ClusterSettings settings) {
        return settings.policy().isAutomatic()
                ? settings.withPolicy(FailoverPolicy.manual(settings.policy().noPromote()))
                : settings;
    }

    private static WriteOutcome.Committed warnOfOtherMaster(
            RegisteredCluster cluster, HostPort named, WriteOutcome.Committed added) {
        HostPort actual = cluster.master().address();
        return actual.equals(named)
                ? added
                : added.with(List.of("the master of " + cluster.alias() + " stays " + actual
                        + "; only publish, switchover and failover change it"));
    }

    /** The outcome of registering a cluster and then configuring it. */
    private static WriteOutcome combined(String alias, WriteOutcome.Committed added, WriteOutcome configured) {
        if (configured instanceof WriteOutcome.Refused refused && refused.reason() == Reason.UNKNOWN_CLUSTER) {
            return removedMeanwhile(alias);
        } else if (added.changed() && !(configured instanceof WriteOutcome.Committed)) {
            return configured.after(alias + " was registered without automatic failover");
        }
        return configured instanceof WriteOutcome.Committed second
                ? new WriteOutcome.Committed(
                                added.revision(),
                                added.changed() || second.changed(),
                                added.entries(),
                                List.of(),
                                added.heads(),
                                added.warnings(),
                                second.serverChanges())
                        .with(second.warnings())
                : configured;
    }

    /** Rejects a replica that is named as the master, before anything is registered. */
    private Decision<ClusterSettings> checkMaster(String alias, HostPort master, ClusterSettings settings) {
        if (probe(alias, settings.kind(), List.of(master)).stream()
                .anyMatch(result -> result.isReachable() && !result.writable())) {
            return Decision.conflict(master
                    + " is read-only; name the writable server as the master, or add --force for a standby cluster");
        }
        return Decision.of(settings);
    }

    /**
     * Commits the new settings as one command. Checks the servers only if the change concerns them, so a repetition
     * needs none to be up.
     */
    public WriteOutcome apply(RegisteredCluster cluster, SettingsPatch patch) {
        return apply(cluster, patch, next -> probe(cluster.alias(), next.kind(), next.servers()));
    }

    /** @param prober supplies the probes for the warnings about new servers */
    private WriteOutcome apply(
            RegisteredCluster cluster, SettingsPatch patch, Function<ClusterSettings, Collection<ProbeResult>> prober) {
        if (patch.stopsMonitoring()) {
            return warnOfLeftovers(cluster, null, service.configure(cluster, null));
        }
        return names.check(cluster.alias(), patch.added())
                .flatMap(checked -> patch.applyTo(
                        cluster.settings().orElse(null), cluster.master().address()))
                .flatMap(next -> checkHooks(cluster.policy(), next, patch.acceptUnboundedLoss()))
                .flatMap(next -> admission().checkRanges(cluster.alias(), next))
                .thenWrite(next -> configure(cluster, next, patch.force(), prober));
    }

    private WriteOutcome configure(
            RegisteredCluster cluster,
            ClusterSettings next,
            boolean isForced,
            Function<ClusterSettings, Collection<ProbeResult>> prober) {
        ClusterSettings current = cluster.settings().orElse(null);
        boolean hasSameServers = current != null
                && current.kind() == next.kind()
                && current.servers().equals(next.servers());
        boolean isVerified = hasSameServers
                && !SetupCheck.lacksChoiceOfAcks(next)
                && cluster.policy()
                        .withTiming(next.policy().timing())
                        .withStrict(next.policy().isStrict())
                        .withAutoRebuild(next.policy().isAutoRebuild())
                        .equals(next.policy());
        // the warning ends with the server that such a replica reads from
        List<String> leftBehind = next.servers().containsAll(cluster.servers())
                ? List.of()
                : controller.unmonitoredReplicas().warnings(cluster);
        WriteOutcome outcome = next.policy().isAutomatic() && !isVerified
                ? enableAutoFailover(cluster, next, isForced)
                : service.configure(cluster, next);
        outcome = warnOfLeftovers(cluster, next, outcome);
        outcome = next.policy().isAutoRebuild() && !cluster.policy().isAutoRebuild()
                ? warnOfRebuildNeeds(cluster.alias(), outcome)
                : outcome;
        return outcome instanceof WriteOutcome.Committed done
                ? done.with(hasSameServers ? List.of() : loginWarnings(cluster.alias(), next, prober.apply(next)))
                        .with(dataCentreWarnings(cluster.alias(), current, next))
                        .with(leftBehind)
                : outcome;
    }

    /**
     * Warns of each new data centre that has neither a node nor a server of another cluster. That is no error, because
     * a data centre needs no node.
     *
     * @param before null for a cluster that was not monitored
     */
    private List<String> dataCentreWarnings(String alias, @Nullable ClusterSettings before, ClusterSettings next) {
        Set<String> known = new TreeSet<>(
                before == null ? Set.of() : before.placement().dataCentres().values());
        Set<String> added = new TreeSet<>(next.placement().dataCentres().values());
        if (!known.containsAll(added)) {
            state.get().clusters().all().stream()
                    .filter(other -> !other.alias().equals(alias))
                    .flatMap(other -> other.monitoring().stream())
                    .forEach(other ->
                            known.addAll(other.placement().dataCentres().values()));
        }
        if (!known.containsAll(added)) {
            known.addAll(controller.dataCentresOfNodes());
        }
        return added.stream()
                .filter(name -> !known.contains(name))
                .map(name -> "no node and no other cluster is in the data centre '" + name + "'"
                        + Suggestion.among(known, name))
                .toList();
    }

    /** Refuses a change that turns a setting on that needs a hook which this node lacks. */
    Decision<ClusterSettings> checkHooks(FailoverPolicy current, ClusterSettings next, boolean acceptsUnboundedLoss) {
        if (next.policy().isAutoRebuild() && !current.isAutoRebuild() && !controller.isConfigured(Hook.PRE_REBUILD)) {
            return Decision.conflict("--auto-rebuild needs a hook that saves errant transactions, and node " + nodeId
                    + " has none; set hooks.pre-rebuild on every node");
        }
        boolean hasNewBound = next.policy().isAsynchronous()
                && !(current.isAsynchronous()
                        && current.maxDataLossMillis() == next.policy().maxDataLossMillis());
        if (hasNewBound && !acceptsUnboundedLoss && !controller.isConfigured(Hook.FENCE)) {
            return Decision.conflict("--max-data-loss needs a fence hook, and node " + nodeId
                    + " has none. A master that is only cut off keeps accepting writes, so the loss has no bound."
                    + " Set hooks.fence on every node, or add --accept-unbounded-loss"
                    + " (in a clusters file, accept-unbounded-loss: true)");
        }
        return Decision.of(next);
    }

    /** Otherwise, the operator would learn of a missing plugin, grant or hook only after the next failover. */
    private WriteOutcome warnOfRebuildNeeds(String alias, WriteOutcome outcome) {
        RegisteredCluster cluster = state.get().clusters().get(alias).orElse(null);
        if (cluster == null || !(outcome instanceof WriteOutcome.Committed done)) {
            return outcome;
        }
        return done.with(SetupText.autoRebuildWarnings(cluster))
                .with(preflights.doctor().check(cluster, Doctor.Origin.REGISTERED, true, Set.of()).checks().stream()
                        .filter(check -> check.need() == Checklist.Need.REBUILD
                                && (check.state() == Checklist.State.MISSING
                                        || check.state() == Checklist.State.WARNING))
                        .limit(1)
                        .map(check -> "an automatic rebuild may fail ("
                                + (check.server() == null ? "" : check.server() + ": ") + check.message() + "); run "
                                + Commands.doctor(alias))
                        .toList());
    }

    /** @param next null if the cluster is removed, or no longer monitored */
    private static WriteOutcome warnOfLeftovers(
            @Nullable RegisteredCluster before, @Nullable ClusterSettings next, WriteOutcome outcome) {
        return before != null && outcome instanceof WriteOutcome.Committed done
                ? done.with(SetupText.leftovers(before, next))
                : outcome;
    }

    private WriteOutcome enableAutoFailover(RegisteredCluster cluster, ClusterSettings next, boolean isForced) {
        List<String> problems = new ArrayList<>();
        try (NamedServers.Request unused = controller.named().name(cluster.alias(), next.kind(), next.servers())) {
            WriteOutcome outcome =
                    preflights.planner().setup().enableAutoFailover(cluster, next, isForced, service, problems);
            if (outcome instanceof WriteOutcome.Refused refused && !problems.isEmpty()) {
                return new WriteOutcome.Refused(refused.message(), problems);
            }
            return outcome;
        }
    }

    /**
     * Warns if this node has no login, if it cannot log in to a server, or if its account accepts the password from
     * any host.
     */
    private List<String> loginWarnings(String alias, ClusterSettings settings, Collection<ProbeResult> probes) {
        if (!controller.kinds().contains(settings.kind())) {
            return List.of("node " + nodeId + " cannot monitor these servers: set topology."
                    + settings.kind().name().toLowerCase(Locale.ROOT)
                    + " in its configuration (docs/how-to/monitoring.md)");
        }
        boolean reachesNone = probes.stream().noneMatch(ProbeResult::isReachable);
        List<String> errors = probes.stream()
                .filter(probe -> probe.state() == ProbeResult.State.FAILED)
                .map(ProbeResult::note)
                .distinct()
                .toList();
        List<String> warnings = new ArrayList<>();
        if (reachesNone || !errors.isEmpty()) {
            warnings.add("node " + nodeId + " cannot log in to " + (reachesNone ? "any server" : "some servers")
                    + " of " + alias
                    + (errors.isEmpty() ? "" : ": " + String.join("; ", errors)) + "; run heliograph "
                    + (settings.kind() == Monitoring.Kind.MYSQL ? "doctor " : "cluster show ") + alias);
        }
        probes.stream()
                .map(ProbeResult::account)
                .filter(account -> account.endsWith("@%"))
                .distinct()
                .map(account -> "the account " + account
                        + " can log in from any host: restrict it to the addresses of the nodes (docs/how-to/tls.md)")
                .forEach(warnings::add);
        return warnings;
    }

    /** Probes servers that an administrator has just named; empty if this node has no login. */
    public Collection<ProbeResult> probe(String alias, Monitoring.Kind kind, List<HostPort> servers) {
        if (!controller.kinds().contains(kind)) {
            return List.of();
        }
        try (NamedServers.Request unused = controller.named().name(alias, kind, servers)) {
            return preflights
                    .find(kind, List.of(), servers, List.of())
                    .join()
                    .servers()
                    .values();
        }
    }
}
