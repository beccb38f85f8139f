package io.heliograph.daemon.admin;

import io.heliograph.command.Command;
import io.heliograph.command.failover.AcksFrom;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.masters.Decision;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.failover.explain.SetupText;
import io.heliograph.failover.model.Checklist;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.preflight.Doctor.Origin;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.runtime.NamedServers;
import io.heliograph.failover.topology.ServerNames;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a {@link Declaration} does to a cluster. A declaration names no master, and is committed by the
 * compare-and-set of {@link ClusterSetup}, so it cannot undo a concurrent change.
 *
 * <p>The node logs in to the declared servers, so the caller must have checked that an administrator has named them.
 *
 * <p>Threads: any. The methods block while servers are probed.
 */
public record Declarations(
        String nodeId,
        Supplier<ReplicatedState> state,
        LiveController controller,
        Preflights preflights,
        WriteService service,
        ClusterSetup setup) {

    /**
     * @param master null for a cluster that waits for its first master
     * @param write commits the declaration
     */
    public record Plan(@Nullable HostPort master, boolean isOnlyPublished, Supplier<WriteOutcome> write) {

        Plan(@Nullable HostPort master, Supplier<WriteOutcome> write) {
            this(master, false, write);
        }
    }

    /**
     * What a request adds to the declaration; see {@link SettingsPatch}.
     *
     * @param initialMaster published if the cluster is new, and cannot be monitored; null for none
     */
    public record Overrides(
            boolean isForced,
            boolean acceptsUnboundedLoss,
            @Nullable HostPort initialMaster) {}

    /**
     * Checks a declaration, and finds the master of a new cluster. Changes nothing.
     *
     * @param known null for a new cluster
     * @param declared null for an unmonitored cluster
     */
    public Decision<Plan> plan(
            String alias, @Nullable RegisteredCluster known, @Nullable ClusterSettings declared, Overrides overrides) {
        return setup.names()
                .check(
                        alias,
                        Stream.concat(
                                        Stream.ofNullable(overrides.initialMaster()),
                                        Stream.ofNullable(declared).flatMap(each -> each.servers().stream()))
                                .toList())
                .flatMap(checked -> planChecked(alias, known, declared, overrides))
                .map(plan -> new Plan(
                        plan.master(),
                        plan.isOnlyPublished(),
                        () -> setup.names().registering(alias, plan.write())));
    }

    private Decision<Plan> planChecked(
            String alias, @Nullable RegisteredCluster known, @Nullable ClusterSettings declared, Overrides overrides) {
        HostPort initial = overrides.initialMaster();
        if (declared == null && known == null) {
            return Decision.of(
                    initial == null
                            ? new Plan(null, () -> service.append(new Command.DeclareCluster(alias)))
                            : publishOnly(alias, initial, List.of()));
        } else if (declared == null) {
            return planChange(Objects.requireNonNull(known), null, overrides);
        }
        return setup.checkHooks(
                        known == null ? FailoverPolicy.NONE : known.policy(),
                        declared,
                        overrides.acceptsUnboundedLoss())
                .flatMap(checked -> setup.admission().checkRanges(alias, checked))
                .flatMap(checked ->
                        known == null || (initial != null && known.monitoring().isEmpty())
                                ? planFirstMonitoring(alias, known, checked, overrides)
                                : planChange(known, checked, overrides));
    }

    private Plan publishOnly(String alias, HostPort master, List<String> warnings) {
        return new Plan(master, true, () -> {
            WriteOutcome outcome = service.add(alias, master, false, null);
            return outcome instanceof WriteOutcome.Committed done ? done.with(warnings) : outcome;
        });
    }

    private Decision<Plan> planChange(
            RegisteredCluster known, @Nullable ClusterSettings declared, Overrides overrides) {
        return patch(known, declared, overrides)
                .map(patch -> new Plan(known.master().address(), () -> setup.apply(known, patch)));
    }

    /**
     * Registration changes nothing if another caller has published a master since the probes; the settings then apply
     * to that cluster.
     */
    private Decision<Plan> planFirstMonitoring(
            String alias, @Nullable RegisteredCluster known, ClusterSettings declared, Overrides overrides) {
        Map<HostPort, ProbeResult> probes = probe(alias, declared);
        List<String> failures = failures(alias, declared, probes);
        HostPort initial = overrides.initialMaster();
        if (failures.isEmpty()) {
            return known != null
                    ? planChange(known, declared, overrides)
                    : findMaster(alias, declared, probes)
                            .map(master -> new Plan(
                                    master,
                                    () -> setup.register(
                                            new ClusterSetup.NewCluster(alias, master, false, declared),
                                            cluster -> patch(cluster, declared, overrides),
                                            next -> probes.values())));
        } else if (initial == null) {
            return noMaster(failures);
        }
        // the file may be older than a failover
        Optional<String> contradiction = probes.entrySet().stream()
                .filter(probe -> known == null
                        && probe.getValue().isReachable()
                        && probe.getValue().writable() != probe.getKey().equals(initial))
                .map(probe -> "the initial master is " + initial + ", but " + probe.getKey()
                        + (probe.getValue().writable() ? " is writable" : " is read-only"))
                .findFirst();
        return contradiction.isPresent()
                ? noMaster(
                        Stream.concat(contradiction.stream(), failures.stream()).toList())
                : Decision.of(publishOnly(
                        alias,
                        known == null ? initial : known.master().address(),
                        List.of("it is published, but not monitored: " + String.join("; ", failures))));
    }

    /**
     * For a dry run: one line on the cost of semi-sync, if the declaration turns it on. Reads no server, and so assumes
     * one ACK for each commit, from any replica.
     */
    public static List<String> serverChanges(
            @Nullable RegisteredCluster known, @Nullable ClusterSettings declared, @Nullable HostPort master) {
        boolean wasLossless = known != null && known.policy().isLossless();
        return master != null
                        && declared != null
                        && declared.policy().isAutomatic()
                        && !declared.policy().isAsynchronous()
                        && !wasLossless
                ? List.of(SetupText.commitCost(master, likelyAckSenders(master, declared), 1, declared.placement()))
                : List.of();
    }

    private static List<HostPort> likelyAckSenders(HostPort master, ClusterSettings declared) {
        List<HostPort> distant = declared.servers().stream()
                .filter(server -> !declared.placement().isSameDataCentre(master, server))
                .toList();
        return declared.policy().acksFrom() == AcksFrom.OTHER_DATA_CENTRE && !distant.isEmpty()
                ? distant
                : declared.servers();
    }

    /** Whether the cluster has a pause of its own, or a server in maintenance. */
    public static boolean isPaused(RegisteredCluster cluster) {
        return cluster.restrictions().pauses().stream().anyMatch(pause -> pause.until() > System.currentTimeMillis());
    }

    /** Refuses a change that an unattended run must not make. */
    private static Decision<SettingsPatch> patch(
            RegisteredCluster cluster, @Nullable ClusterSettings declared, Overrides overrides) {
        ClusterSettings current = cluster.settings().orElse(null);
        HostPort master = cluster.master().address();
        String configure = "heliograph cluster configure " + cluster.alias();
        if (cluster.isDemoting() || (declared == null && cluster.isChangingMaster())) {
            return Decision.conflict("a switchover or failover is running; try again when it has ended");
        }
        if (declared == null) {
            if (isPaused(cluster)) {
                return Decision.conflict(
                        "stopping its monitoring would end a pause or maintenance; list its servers, or run "
                                + configure + " --no-monitor");
            }
        } else if (current != null && current.kind() != declared.kind()) {
            return Decision.conflict(
                    "another kind would discard the identities of its servers; correct the kind, or run " + configure
                            + " --kind " + name(declared.kind()));
        } else if (!declared.servers().contains(master)
                && (current == null || current.servers().contains(master))) {
            return Decision.conflict("the servers omit the master, " + master + "; list it, or switch over first");
        }
        return Decision.of(Declaration.patch(current, declared, overrides));
    }

    private static String name(Monitoring.Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    /** Empty if this node has no login. */
    private Map<HostPort, ProbeResult> probe(String alias, ClusterSettings declared) {
        if (!controller.kinds().contains(declared.kind())) {
            return Map.of();
        }
        try (NamedServers.Request unused = controller.named().name(alias, declared.kind(), declared.servers())) {
            return preflights
                    .find(declared.kind(), List.of(), declared.servers(), List.of())
                    .join()
                    .servers();
        }
    }

    /** Empty if all servers of the new cluster respond. */
    private List<String> failures(String alias, ClusterSettings declared, Map<HostPort, ProbeResult> probes) {
        List<HostPort> servers = declared.servers();
        if (!controller.kinds().contains(declared.kind())) {
            return List.of("node " + nodeId + " has no login; set topology." + name(declared.kind())
                    + " in its configuration");
        }
        // a server that does not respond may be writable, too
        List<String> failures = servers.stream()
                .filter(server ->
                        !probes.getOrDefault(server, ProbeResult.NOT_PROBED).isReachable())
                .map(server -> probes.containsKey(server)
                        ? "the probe of " + server + " failed: "
                                + Objects.requireNonNull(probes.get(server)).note()
                        : server + " is a second address of a listed server")
                .toList();
        boolean hasError = declared.kind() == Monitoring.Kind.MYSQL
                && probes.values().stream().anyMatch(probe -> probe.state() == ProbeResult.State.FAILED);
        Stream<String> advice = hasError
                ? Stream.of("to see what the servers lack, run heliograph doctor -f FILE " + alias)
                : Stream.of();
        return Stream.concat(failures.stream(), advice).toList();
    }

    /**
     * Returns the only writable server.
     *
     * @return a refusal unless all others replicate from it, directly or through each other
     */
    private Decision<HostPort> findMaster(String alias, ClusterSettings declared, Map<HostPort, ProbeResult> probes) {
        List<HostPort> writable = declared.servers().stream()
                .filter(server -> Objects.requireNonNull(probes.get(server)).writable())
                .toList();
        if (writable.size() != 1) {
            return noMaster(List.of(
                    writable.isEmpty()
                            ? "no server is writable"
                            : "several servers are writable: "
                                    + writable.stream().map(HostPort::toString).collect(Collectors.joining(", "))));
        }
        return checkReplication(alias, declared, writable.get(0), probes);
    }

    private Decision<HostPort> checkReplication(
            String alias, ClusterSettings declared, HostPort master, Map<HostPort, ProbeResult> probes) {
        ServerNames names = new ServerNames(
                Declaration.cluster(alias, master, declared),
                server -> probes.getOrDefault(server, ProbeResult.NOT_PROBED).server(),
                server -> false,
                this::isSameHost);
        Map<HostPort, ProbeResult> replicas = new HashMap<>(probes);
        replicas.remove(master);
        replicas.replaceAll((server, probe) -> names.observe(server, probe.server()));
        List<String> strays = declared.servers().stream()
                // the limit ends a cycle
                .filter(server -> Stream.iterate(
                                server,
                                Objects::nonNull,
                                each -> replicas.getOrDefault(each, ProbeResult.NOT_PROBED)
                                        .source())
                        .limit(probes.size())
                        .noneMatch(master::equals))
                .map(server -> server + " does not replicate from the writable server, " + master)
                .toList();
        if (!strays.isEmpty()) {
            return noMaster(strays);
        }
        // an empty server at the master's address has replicas, too, but none that receives
        if (replicas.values().stream().noneMatch(replica -> master.equals(replica.source()) && replica.isConnected())) {
            return noMaster(List.of("no replica is connected to the writable server, " + master));
        }
        return Decision.of(master);
    }

    private boolean isSameHost(HostPort server, String host) {
        try {
            return service.findServer(new HostPort(host, server.port()), List.of(server))
                    .isPresent();
        } catch (IllegalArgumentException e) {
            return false; // a replica can report anything as its source
        }
    }

    private static <T> Decision<T> noMaster(List<String> reasons) {
        return new Decision.Rejected<>(
                new WriteOutcome.Refused("cannot determine the master of the new cluster", reasons));
    }

    /** @param master the cluster's first server stands in for it if {@code isMasterUnknown} */
    public record Examined(HostPort master, boolean isMasterUnknown, Checklist checklist) {}

    /**
     * Runs the checks of {@code heliograph doctor} on declared MySQL or MariaDB servers. Commits nothing.
     *
     * @param named the master according to the operator; null for none
     * @param includesRebuild whether to check what a rebuild needs, even without automatic rebuild
     * @param allowedUsers the database users whose connections block no switchover
     */
    public Decision<Examined> examine(
            String alias,
            ClusterSettings declared,
            @Nullable HostPort named,
            boolean includesRebuild,
            Set<String> allowedUsers) {
        // an unmonitored cluster's master is only the word of a caller with the role write
        Optional<RegisteredCluster> monitored = state.get()
                .clusters()
                .get(alias)
                .filter(cluster -> cluster.monitoring().isPresent());
        if (monitored.filter(RegisteredCluster::isChangingMaster).isPresent()) {
            return Decision.conflict("a switchover or failover is running; try again when it has ended");
        }
        Optional<HostPort> published = monitored.map(cluster -> cluster.master().address());
        if (published.isPresent() && named != null && !published.get().equals(named)) {
            return Decision.conflict("the master of " + alias + " is " + published.get() + ", not " + named);
        }
        try (NamedServers.Request unused = controller.named().name(alias, declared.kind(), declared.servers())) {
            Optional<HostPort> found =
                    published.or(() -> Optional.ofNullable(named)).or(() -> onlyWritable(declared));
            HostPort master = found.orElse(declared.servers().get(0));
            Checklist checklist = preflights
                    .doctor()
                    .check(
                            Declaration.cluster(alias, master, declared),
                            found.isPresent() ? Origin.DECLARED : Origin.DECLARED_WITHOUT_MASTER,
                            includesRebuild || declared.policy().isAutoRebuild(),
                            allowedUsers);
            return Decision.of(new Examined(master, found.isEmpty(), checklist));
        }
    }

    /** Empty unless all other servers are seen to be read-only: one that denies the login may be writable, too. */
    private Optional<HostPort> onlyWritable(ClusterSettings declared) {
        if (!controller.kinds().contains(declared.kind())) {
            return Optional.empty();
        }
        Map<HostPort, ProbeResult> probes = preflights
                .find(declared.kind(), List.of(), declared.servers(), List.of())
                .join()
                .servers();
        List<HostPort> possible = probes.entrySet().stream()
                .filter(probe ->
                        probe.getValue().writable() || !probe.getValue().isReachable())
                .map(Map.Entry::getKey)
                .toList();
        // a server is missing from the probes if another one claims its identity
        return possible.size() == 1 && probes.size() == declared.servers().size()
                ? Optional.of(possible.get(0))
                : Optional.empty();
    }
}
