package io.heliograph.daemon.admin;

import io.heliograph.command.Monitoring;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.group.QueriesProto;
import io.heliograph.daemon.group.QueryFormat;
import io.heliograph.daemon.ha.explain.RebuildText;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.masters.Decision;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Keeps {@code publish} from sending applications to a read-only or dead server. Every node probes the server on a new
 * connection, because the last periodic probe may predate a promotion.
 *
 * <p>Threads: any.
 */
public final class PublishCheck {

    private static final Duration PROBE_TIMEOUT = Duration.ofMillis(1_500);
    private static final Duration QUERY_TIMEOUT = PROBE_TIMEOUT.plusMillis(500);

    private record Target(String alias, HostPort server) {}

    /**
     * @param master the address to publish; for a monitored server, the listed one, since any other name would count as
     *     unmonitored
     */
    public record Approval(HostPort master, List<String> warnings) {}

    private enum Finding {
        WRITABLE,
        READ_ONLY,
        UNREACHABLE,
        /** The node has no login, or the server responded with an error, which is a sign of life. */
        UNKNOWN
    }

    private static final QueryFormat<Target, Finding> PROBE_QUERY = new QueryFormat<>(
            "probe",
            QueriesProto.ProbeRequest.getDefaultInstance(),
            QueriesProto.ProbeResponse.getDefaultInstance()) {};

    private final Supplier<ReplicatedState> state;
    private final BooleanSupplier caughtUp;
    private final LiveController controller;
    private final WriteService service;
    private final GroupQuery<Target, Finding> query;

    /** @param caughtUp whether this node has caught up with a leader since it started */
    public PublishCheck(
            ReplicatedLog log,
            Supplier<ReplicatedState> state,
            BooleanSupplier caughtUp,
            LiveController controller,
            WriteService service) {
        this.state = state;
        this.caughtUp = caughtUp;
        this.controller = controller;
        this.service = service;
        this.query = new GroupQuery<>(log, PROBE_QUERY, this::probe);
    }

    /**
     * Catches up with the leader where an outdated state would let an unlisted address pass {@link #check}: the node
     * would not find the cluster, or would probe a former master. Other calls save the round trip.
     *
     * @param given the cluster's alias, or its master's address
     * @return the failure if no leader responds
     */
    public Optional<WriteOutcome> catchUpFor(String given, HostPort master) {
        boolean isUnlisted = monitoring(given)
                .filter(each -> !each.servers().contains(master))
                .isPresent();
        return isUnlisted || given.contains(":") || !caughtUp.getAsBoolean() ? service.catchUp() : Optional.empty();
    }

    /**
     * Blocks for a few seconds at most. A server that is not monitored is not probed: the nodes log in only where an
     * administrator has named the server.
     * @return a conflict if the server is read-only, out of service or a replaced master, if a majority of the
     *     voters cannot reach it, or if it is not monitored while the published master accepts writes (any monitored
     *     server, if that master is not monitored either)
     */
    public Decision<Approval> check(String alias, HostPort master) {
        HostPort server = monitoring(alias)
                .flatMap(monitoring -> service.findServer(master, monitoring.servers()))
                .orElse(null);
        RegisteredCluster cluster = state.get()
                .clusters()
                .get(alias)
                .filter(each -> each.monitoring().isPresent())
                .orElse(null);
        if (cluster == null) {
            return Decision.of(new Approval(master, List.of()));
        }
        if (server == null) {
            HostPort current = cluster.master().address();
            List<HostPort> listed = cluster.servers();
            Optional<HostPort> writable = master.equals(current)
                    ? Optional.empty()
                    : findWritable(alias, listed.contains(current) ? List.of(current) : listed);
            if (writable.isPresent()) {
                return Decision.conflict(master + " is not a monitored server of " + alias + ", whose master "
                        + writable.get() + " accepts writes; check the address; to publish it anyway, add --force");
            }
            return Decision.of(new Approval(
                    master,
                    List.of(master + " is not a monitored server of " + alias
                            + ", and was published without a probe; if it is mistyped, publish the right one")));
        }
        if (cluster.roles().isOutOfService(server)) {
            return Decision.conflict(master + " cannot be published: it "
                    + RebuildText.outOfService(cluster.roles(), server) + "; see heliograph cluster show " + alias);
        }
        if (cluster.roles().of(server).isReplaced()) {
            return Decision.conflict(
                    master
                            + " was replaced as the master, and may lack writes that were acknowledged since; to end its fencing and publish it anyway, add --force");
        }
        Map<GroupMember, Optional<Finding>> findings =
                probeOnAllNodes(alias, server).join();
        if (findings.containsValue(Optional.of(Finding.READ_ONLY))) {
            return Decision.conflict(
                    master + " is read-only; to promote it, run heliograph switchover " + alias + " --candidate "
                            + server
                            + " (failover if the master is dead). --force publishes it until the nodes detect a writable master");
        }
        List<GroupMember> voters =
                findings.keySet().stream().filter(GroupMember::voting).toList();
        List<String> cutOff = voters.stream()
                .filter(voter -> Optional.of(Finding.UNREACHABLE).equals(findings.get(voter)))
                .map(GroupMember::id)
                .toList();
        if (cutOff.size() > voters.size() / 2) {
            return Decision.conflict(master + " is unreachable from " + String.join(", ", cutOff)
                    + "; see heliograph cluster show " + alias + "; to publish it anyway, add --force");
        }
        return Decision.of(new Approval(server, List.of()));
    }

    private Optional<HostPort> findWritable(String alias, List<HostPort> servers) {
        List<CompletableFuture<Optional<HostPort>>> probes = servers.stream()
                .map(server -> probeOnAllNodes(alias, server).thenApply(findings -> Optional.of(server)
                        .filter(unused -> findings.containsValue(Optional.of(Finding.WRITABLE)))))
                .toList();
        return probes.stream().flatMap(each -> each.join().stream()).findFirst();
    }

    private CompletableFuture<Map<GroupMember, Optional<Finding>>> probeOnAllNodes(String alias, HostPort server) {
        return query.broadcastToResponsive(new Target(alias, server), QUERY_TIMEOUT);
    }

    private Optional<Monitoring> monitoring(String alias) {
        return state.get().clusters().get(alias).flatMap(RegisteredCluster::monitoring);
    }

    private CompletableFuture<Finding> probe(Target target) {
        return monitoring(target.alias())
                .filter(monitoring -> monitoring.servers().contains(target.server())
                        && controller.kinds().contains(monitoring.kind()))
                .map(monitoring -> probe(monitoring.kind(), target.server()))
                .orElse(CompletableFuture.completedFuture(Finding.UNKNOWN));
    }

    /**
     * The timeout starts first: a node's first connection can take a while to set up, and the query must not expire
     * before it.
     */
    private CompletableFuture<Finding> probe(Monitoring.Kind kind, HostPort server) {
        CompletableFuture<Finding> timeout = new CompletableFuture<Finding>()
                .completeOnTimeout(Finding.UNREACHABLE, PROBE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        return controller
                .find(kind, List.of(), List.of(server), List.of())
                .thenApply(
                        found -> finding(Objects.requireNonNull(found.servers().get(server))))
                .applyToEither(timeout, finding -> finding);
    }

    private static Finding finding(ProbeResult result) {
        return switch (result.state()) {
            case REACHABLE -> result.writable() ? Finding.WRITABLE : Finding.READ_ONLY;
            case UNREACHABLE, REFUSING -> Finding.UNREACHABLE;
            case FAILED, NOT_PROBED, OTHER_IDENTITY, OUT_OF_SERVICE -> Finding.UNKNOWN;
        };
    }
}
