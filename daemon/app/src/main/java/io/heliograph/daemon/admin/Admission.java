package io.heliograph.daemon.admin;

import io.heliograph.command.failover.AddressRange;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.masters.Decision;
import io.heliograph.core.masters.WriteService;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.ReplicationAccounts;
import io.heliograph.failover.explain.SetupText;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.runtime.NamedServers;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Decides whether a server that no administrator has named may join a cluster. An administrator has named its range
 * instead, so a database server or a token only chooses among those addresses.
 *
 * <p>Threads: any. The methods block while servers are probed.
 */
public record Admission(
        String nodeId, Supplier<ReplicatedState> state, LiveController controller, WriteService service) {

    /** Checks the ranges that an administrator wants to admit. */
    Decision<ClusterSettings> checkRanges(String alias, ClusterSettings next) {
        List<AddressRange> before = state.get()
                .clusters()
                .get(alias)
                .flatMap(RegisteredCluster::monitoring)
                .map(each -> each.placement().admitted())
                .orElse(List.of());
        if (needsChoiceOfAcks(next)) {
            return Decision.conflict(SetupText.CHOOSE_ACKS_FOR_RANGES);
        } else if (before.containsAll(next.placement().admitted())) {
            return Decision.of(next);
        }
        try (NamedServers.Request unused = controller.named().name(alias, next.kind(), next.servers())) {
            if (!probe(next.kind()).verifies(next.servers().get(0))) {
                return Decision.conflict(
                        "--admit needs verified certificates, and node " + nodeId + " has no ca; set topology."
                                + next.kind().name().toLowerCase(Locale.ROOT) + ".ca on every node");
            }
        }
        return next.placement().admitted().stream()
                .flatMap(range -> overlap(alias, range).stream())
                .findFirst()
                .<Decision<ClusterSettings>>map(Decision::conflict)
                .orElse(Decision.of(next));
    }

    /** Otherwise, the first replacement of a server would wait for an administrator. */
    private static boolean needsChoiceOfAcks(ClusterSettings next) {
        Placement placement = next.placement();
        Set<String> dataCentres = new HashSet<>(placement.dataCentres().values());
        placement.admitted().forEach(range -> dataCentres.add(range.dataCentre()));
        return !placement.admitted().isEmpty()
                && next.policy().isLossless()
                && next.policy().acksFrom() == null
                && dataCentres.size() > 1;
    }

    /** A host in both ranges would get logins that open both clusters. */
    private Optional<String> overlap(String alias, AddressRange range) {
        return state.get().clusters().monitored().stream()
                .filter(other -> other.monitoring().orElseThrow().placement().admitted().stream()
                        .anyMatch(range::overlaps))
                .map(RegisteredCluster::alias)
                .filter(other -> !other.equals(alias)
                        && !(hasOwnLogins(alias) && hasOwnLogins(other) && !controller.hasSameLogins(alias, other)))
                .findFirst()
                .map(other -> range + " overlaps a range of " + other
                        + "; separate the ranges, or give both clusters their own logins in topology.clusters");
    }

    private boolean hasOwnLogins(String alias) {
        return controller.settings().usersOfCluster().apply(alias).size() == LiveController.User.values().length;
    }

    /**
     * Checks a server with the monitoring login, and returns its status. It must lie in a range, be no other cluster's,
     * and be a read-only replica by its own word and by that of its source.
     */
    Decision<ServerStatus> check(RegisteredCluster cluster, HostPort server) {
        String alias = cluster.alias();
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        Optional<String> obstacle = monitoring
                .placement()
                .rangeOf(server)
                .map(range -> overlap(alias, range))
                .orElse(Optional.of(server + " lies in no admitted range of " + alias))
                .or(() -> service.findOtherOwner(alias, server, other -> true)
                        .map(other -> server + " is a server of another cluster"));
        if (obstacle.isPresent()) {
            return Decision.conflict(obstacle.get());
        }
        Outcome<ServerStatus> outcome;
        try (NamedServers.Request unused = controller.named().examine(alias, monitoring.kind(), server)) {
            outcome = probe(monitoring.kind())
                    .probeOnce(server)
                    .thenApply(Outcome::ok)
                    .exceptionally(DatabaseProbe::outcomeOf)
                    .join();
        }
        ServerStatus status = outcome.value();
        if (status == null) {
            return Decision.conflict("the probe of " + server + " failed: " + outcome.message());
        } else if (status.isWritable()) {
            return Decision.conflict(server + " is writable; only a read-only replica is admitted");
        }
        ProbeResult seen = controller.names(cluster, Map.of(server, status)).observe(server, status);
        HostPort source = seen.source();
        return !seen.isSecondAddress()
                        && seen.receiving()
                        && source != null
                        && cluster.servers().contains(source)
                        && isReadFrom(monitoring.kind(), source, server)
                ? Decision.of(status)
                : Decision.conflict(
                        "no server of " + alias + " has " + server + " as its replica; start its replication first");
    }

    private boolean isReadFrom(Monitoring.Kind kind, HostPort source, HostPort replica) {
        // Linux connects from 127.0.0.1, whichever loopback address the server listens on
        String address = replica.host().startsWith("127.") ? "127.0.0.1" : replica.host();
        return probe(kind).readBinlogClients(source).exceptionally(failure -> List.of()).join().stream()
                .flatMap(client -> ReplicationAccounts.resolve(client.host()))
                .anyMatch(address::equals);
    }

    private DatabaseProbe probe(Monitoring.Kind kind) {
        return Objects.requireNonNull(controller.settings().probes().get(kind));
    }
}
