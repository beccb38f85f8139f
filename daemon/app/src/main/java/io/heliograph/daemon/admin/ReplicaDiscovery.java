package io.heliograph.daemon.admin;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.heliograph.command.failover.AddressRange;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.masters.Decision;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.client.ReplicationAccounts;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.runtime.UnmonitoredReplicas.Reader;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks for unmonitored replicas on every node. The leader adds those that pass the {@link Admission}, as {@code
 * cluster configure --server} would.
 *
 * <p>Threads: one at a time.
 */
public final class ReplicaDiscovery {

    /** Between two calls of {@link #round}. */
    public static final Duration PAUSE = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaDiscovery.class);

    /** A server can report any number of replicas. */
    private static final int ATTEMPTS_PER_CLUSTER = 2;

    private final ClusterSetup setup;
    private final BooleanSupplier isLeader;

    private final Cache<HostPort, Boolean> attempted =
            CacheBuilder.newBuilder().expireAfterWrite(Duration.ofSeconds(15)).build();

    /** Why each server was last refused, so that the log says it once. */
    private final Cache<HostPort, String> refusals =
            CacheBuilder.newBuilder().expireAfterAccess(Duration.ofMinutes(10)).build();

    /** The last state in which each server in a range was a known member. */
    private final Cache<HostPort, RegisteredCluster> memberships =
            CacheBuilder.newBuilder().expireAfterAccess(Duration.ofDays(1)).build();

    public ReplicaDiscovery(ClusterSetup setup, BooleanSupplier isLeader) {
        this.setup = setup;
        this.isLeader = isLeader;
    }

    public void round() {
        LiveController controller = setup.controller();
        Collection<RegisteredCluster> clusters = setup.state().get().clusters().monitored();
        for (RegisteredCluster cluster : clusters) {
            Monitoring monitoring = cluster.monitoring().orElseThrow();
            if (!monitoring.placement().admitted().isEmpty()) {
                monitoring.known().forEach(known -> memberships.put(known.server(), cluster));
            }
        }
        controller
                .unmonitoredReplicas()
                .refresh(
                        clusters,
                        alias -> controller
                                .status(alias)
                                .filter(status -> status.conditions().isEmpty())
                                .isPresent())
                .forEach(this::discover);
    }

    private void discover(String alias, List<Reader> readers) {
        List<AddressRange> ranges = setup.state()
                .get()
                .clusters()
                .get(alias)
                .flatMap(RegisteredCluster::monitoring)
                .map(each -> each.placement().admitted())
                .orElse(List.of());
        if (ranges.isEmpty() || !isLeader.getAsBoolean()) {
            return;
        }
        List<HostPort> candidates = readers.stream()
                .map(reader -> reader.client().host())
                .distinct()
                .flatMap(ReplicationAccounts::resolve)
                .flatMap(address -> ranges.stream()
                        .flatMap(range ->
                                Stream.of(new HostPort(address, range.port())).filter(range::contains)))
                .filter(server -> setup.state()
                                .get()
                                .clusters()
                                .monitoring(server)
                                .findAny()
                                .isEmpty()
                        && attempted.getIfPresent(server) == null)
                .limit(ATTEMPTS_PER_CLUSTER)
                .toList();
        for (HostPort server : candidates) {
            ReplicatedState state = setup.state().get();
            state.clusters()
                    .get(alias)
                    .filter(cluster -> cluster.monitoring().isPresent()
                            && !cluster.isChangingMaster()
                            && !state.isPausedByRestore())
                    .ifPresent(cluster -> admit(cluster, server));
        }
    }

    private void admit(RegisteredCluster cluster, HostPort server) {
        attempted.put(server, true);
        WriteOutcome outcome = setup.admission()
                .check(cluster, server)
                .flatMap(status -> wasRemoved(server, status)
                        ? Decision.<ServerStatus>conflict("it was removed, and has not restarted since")
                        : Decision.of(status))
                .thenWrite(status -> setup.apply(cluster, SettingsPatch.adding(List.of(server), null, null, false)));
        if (outcome instanceof WriteOutcome.Committed) {
            LOG.info("Admitted the replica {} to {}", server, cluster.alias());
        } else if (outcome instanceof WriteOutcome.Refusal refusal) {
            String reason = refusal instanceof WriteOutcome.Refused refused
                            && !refused.problems().isEmpty()
                    ? String.join("; ", refused.problems())
                    : refusal.message();
            if (!reason.equals(refusals.asMap().put(server, reason))) {
                LOG.warn("Cannot admit {} to {}: {}", server, cluster.alias(), reason);
            }
        }
    }

    /** A removed server keeps replicating until it is shut down. */
    private boolean wasRemoved(HostPort server, ServerStatus status) {
        RegisteredCluster before = memberships.getIfPresent(server);
        return before != null
                && status.isSameRun(KnownServers.knownFromLog(before).getOrDefault(server, ServerStatus.UNKNOWN));
    }
}
