package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.command.ClusterSettings;
import io.heliograph.command.Command;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.ha.explain.SetupText;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.ha.runtime.NamedServers;
import io.heliograph.daemon.ha.topology.ServerNames;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes' part of {@code heliograph apply} and {@code cluster export}: reads and replaces the {@link Declaration} of
 * clusters. A declaration names no master, and is committed by the compare-and-set of {@link SettingsApi}, so it cannot
 * undo a concurrent change.
 */
public record DeclarationsApi(
        LocalNode node, LiveController controller, WriteService service, WriteHandler writes, SettingsApi settings) {

    /** Waiting clusters have no keys, so {@link ClustersApi#checkSpace} does not limit them. */
    private static final int MAX_WAITING = 10_000;

    private static final List<String> BODY = Stream.concat(Declaration.FIELDS.stream(), Stream.of("force", "dryRun"))
            .toList();

    public void addTo(Router router) {
        router.add("GET", "/v1/declarations", node.read(this::list))
                .addSlow("PUT", "/v1/clusters/{alias}/declaration", RouteAccess.WRITE, this::declare);
    }

    /**
     * Catches up, because the client compares its file with the response. Unlike {@code consistent=true}, that appends
     * nothing.
     */
    private ApiResponse list(ApiRequest request) {
        if (!node.tryCatchUp()) {
            return TopologyApi.notAvailable();
        }
        ClusterRegistry clusters = node.state().clusters();
        ObjectNode json = Json.object().put("role", request.caller().role().word());
        json.set(
                "clusters",
                Json.list(Stream.concat(
                        clusters.waiting().stream().map(alias -> item(request, alias, null)),
                        clusters.all().stream().map(cluster -> item(request, cluster.alias(), cluster)))));
        return ApiResponse.ok(json);
    }

    private static ObjectNode item(ApiRequest request, String alias, @Nullable RegisteredCluster cluster) {
        return Json.object()
                .put("alias", alias)
                .put(
                        "master",
                        cluster == null ? null : cluster.master().address().toString())
                .put("inScope", request.caller().mayChange(alias))
                .put("paused", cluster != null && isPaused(cluster))
                .put("promoting", cluster != null && cluster.isChangingMaster())
                .set(
                        "declaration",
                        Declaration.of(
                                cluster == null ? null : cluster.settings().orElse(null)));
    }

    /** Whether the cluster has a pause of its own, or a server in maintenance. */
    private static boolean isPaused(RegisteredCluster cluster) {
        return cluster.restrictions().pauses().stream().anyMatch(pause -> pause.until() > System.currentTimeMillis());
    }

    private CompletableFuture<ApiResponse> declare(ApiRequest request) {
        String alias = Fields.alias(request);
        ObjectNode body = Json.body(request.body(), BODY);
        ClusterSettings declared = Declaration.parse(body);
        boolean isForced = Json.flag(body, "force");
        boolean isDryRun = DryRuns.isRequested(request, body);
        node.catchUp();
        RegisteredCluster known = node.state().clusters().get(alias).orElse(null);
        if (declared != null || (known != null && known.monitoring().isPresent())) {
            SettingsApi.requireAdmin(request, "configuring a monitored cluster");
        }
        if (declared != null) {
            settings.checkHooks(known == null ? FailoverPolicy.NONE : known.policy(), declared.policy());
        }
        ClustersApi.checkSpace(node, alias);
        Supplier<WriteOutcome> write;
        HostPort master;
        if (known != null) {
            SettingsPatch patch = patch(known, declared, isForced);
            master = known.master().address();
            write = () -> settings.apply(known, patch);
        } else if (declared != null) {
            Map<HostPort, ProbeResult> probes = probeAll(alias, declared);
            HostPort found = findMaster(alias, declared, probes);
            master = found;
            write = () -> add(alias, found, declared, probes, isForced);
        } else if (node.state().clusters().waiting().size() < MAX_WAITING) {
            master = null;
            write = () -> service.append(new Command.DeclareCluster(alias));
        } else {
            throw new HttpProblem(ProblemKind.FULL, MAX_WAITING + " clusters wait for their first master already");
        }
        if (isDryRun) {
            return CompletableFuture.completedFuture(ApiResponse.ok(preview(known, declared, master)));
        }
        return writes.write(request, write)
                .thenApply(response -> response.withField(
                        "master",
                        TextNode.valueOf(node.state()
                                .clusters()
                                .get(alias)
                                .map(each -> each.master().address().toString())
                                .orElse(null))));
    }

    /** The response to a dry run. It reads no server, and so assumes one ACK for each commit, from any replica. */
    private static ObjectNode preview(
            @Nullable RegisteredCluster known, @Nullable ClusterSettings declared, @Nullable HostPort master) {
        ObjectNode json = Json.object().put("master", Objects.toString(master, null));
        boolean wasLossless = known != null && known.policy().isLossless();
        if (master != null
                && declared != null
                && declared.policy().isAutomatic()
                && !declared.policy().isAsynchronous()
                && !wasLossless) {
            json.putArray("serverChanges")
                    .add(SetupText.commitCost(master, declared.servers(), 1, declared.placement()));
        }
        if (known != null) {
            SetupText.leftovers(known, declared)
                    .forEach(line -> json.withArrayProperty("warnings").add(line));
        }
        return json;
    }

    /**
     * Registration changes nothing if another caller has published a master since the probes; the settings then apply
     * to that cluster.
     */
    private WriteOutcome add(
            String alias,
            HostPort master,
            ClusterSettings declared,
            Map<HostPort, ProbeResult> probes,
            boolean isForced) {
        return settings.register(
                new SettingsApi.NewCluster(alias, master, false, declared),
                cluster -> patch(cluster, declared, isForced),
                next -> probes.values());
    }

    /** @throws HttpProblem 409 for a change that an unattended run must not make */
    private static SettingsPatch patch(
            RegisteredCluster cluster, @Nullable ClusterSettings declared, boolean isForced) {
        ClusterSettings current = cluster.settings().orElse(null);
        HostPort master = cluster.master().address();
        String configure = "heliograph cluster configure " + cluster.alias();
        if (cluster.isDemoting() || (declared == null && cluster.isChangingMaster())) {
            throw HttpProblem.conflict("a switchover or failover is running; try again when it has ended");
        }
        if (declared == null) {
            if (isPaused(cluster)) {
                throw HttpProblem.conflict(
                        "stopping its monitoring would end a pause or maintenance; list its servers, or run "
                                + configure + " --no-monitor");
            }
        } else if (current != null && current.kind() != declared.kind()) {
            throw HttpProblem.conflict(
                    "another kind would discard the identities of its servers; correct the kind, or run " + configure
                            + " --kind " + name(declared.kind()));
        } else if (!declared.servers().contains(master)
                && (current == null || current.servers().contains(master))) {
            throw HttpProblem.conflict("the servers omit the master, " + master + "; list it, or switch over first");
        }
        return Declaration.patch(current, declared, isForced);
    }

    private static String name(Monitoring.Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    /** @throws HttpProblem 409 unless all servers of the new cluster respond */
    private Map<HostPort, ProbeResult> probeAll(String alias, ClusterSettings declared) {
        List<HostPort> servers = declared.servers();
        if (!controller.kinds().contains(declared.kind())) {
            throw noMaster(List.of("node " + node.id() + " has no login; set topology." + name(declared.kind())
                    + " in its configuration"));
        }
        Map<HostPort, ProbeResult> probes;
        try (NamedServers.Request unused = controller.named().name(alias, declared.kind(), servers)) {
            probes = controller
                    .find(declared.kind(), List.of(), servers, List.of())
                    .join()
                    .servers();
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
        if (!failures.isEmpty()) {
            boolean hasError = declared.kind() == Monitoring.Kind.MYSQL
                    && probes.values().stream().anyMatch(probe -> probe.state() == ProbeResult.State.FAILED);
            Stream<String> advice = hasError
                    ? Stream.of("to see what the servers lack, run heliograph doctor -f FILE " + alias)
                    : Stream.of();
            throw noMaster(Stream.concat(failures.stream(), advice).toList());
        }
        return probes;
    }

    /**
     * Returns the only writable server.
     *
     * @throws HttpProblem 409 unless all others replicate from it, directly or through each other
     */
    private HostPort findMaster(String alias, ClusterSettings declared, Map<HostPort, ProbeResult> probes) {
        List<HostPort> writable = declared.servers().stream()
                .filter(server -> Objects.requireNonNull(probes.get(server)).writable())
                .toList();
        if (writable.size() != 1) {
            throw noMaster(List.of(
                    writable.isEmpty()
                            ? "no server is writable"
                            : "several servers are writable: "
                                    + writable.stream().map(HostPort::toString).collect(Collectors.joining(", "))));
        }
        checkReplication(alias, declared, writable.get(0), probes);
        return writable.get(0);
    }

    private void checkReplication(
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
                                server, Objects::nonNull, each -> replicas.getOrDefault(each, ProbeResult.NOT_PROBED)
                                        .source())
                        .limit(probes.size())
                        .noneMatch(master::equals))
                .map(server -> server + " does not replicate from the writable server, " + master)
                .toList();
        if (!strays.isEmpty()) {
            throw noMaster(strays);
        }
        // an empty server at the master's address has replicas, too, but none that receives
        if (replicas.values().stream().noneMatch(replica -> master.equals(replica.source()) && replica.isConnected())) {
            throw noMaster(List.of("no replica is connected to the writable server, " + master));
        }
    }

    private boolean isSameHost(HostPort server, String host) {
        try {
            return service.findServer(new HostPort(host, server.port()), List.of(server))
                    .isPresent();
        } catch (IllegalArgumentException e) {
            return false; // a replica can report anything as its source
        }
    }

    private static HttpProblem noMaster(List<String> reasons) {
        return new HttpProblem(ProblemKind.CONFLICT, "cannot determine the master of the new cluster", reasons);
    }
}
