package io.heliograph.failover.topology;

import io.heliograph.command.failover.AcksFrom;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.db.Prerequisite.Use;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Derives which replicas should send semi-sync ACKs from the master and the settings. The semi-sync set follows by its
 * own protocol, so a wrong result here costs time, but never a write.
 *
 * <ol>
 *   <li>The master's direct replicas are eligible.
 *   <li>With {@link AcksFrom#OTHER_DATA_CENTRE}, the master's neighbours send ACKs only while too few others work.
 *   <li>Replicas with {@code --no-promote} send ACKs only if too few others would be left after a failover.
 * </ol>
 */
public final class AckSenders {

    private final RegisteredCluster cluster;
    private final RoleState state;
    private final HostPort master;
    private final ClusterView view;
    private final int requiredAcks;
    private final List<HostPort> eligible;
    private final List<HostPort> wanted;

    /**
     * @param cluster must be monitored
     * @param master the published master, or the one that is being published with {@code state}
     * @param view this node's own reads or probes, because only those have the servers' settings
     * @param millis the wall clock, for maintenance; in milliseconds since 1970
     */
    public AckSenders(RegisteredCluster cluster, RoleState state, HostPort master, ClusterView view, long millis) {
        this.cluster = cluster;
        this.state = state;
        this.master = master;
        this.view = view;
        this.requiredAcks = cluster.policy().ackWait().requiredAcks();
        Prerequisites prerequisites = new Prerequisites(cluster, view);
        this.eligible = cluster.servers().stream()
                .filter(server -> cluster.policy().isLossless() && !server.equals(master))
                .filter(server -> !cluster.isInMaintenance(server, millis)
                        && !state.of(server).isDiverged()
                        && !state.isOutOfService(server))
                .filter(server -> !view.isReachable(server)
                        || (view.get(server).server().isFitForAcks() && !staysBelowIntermediateMaster(server)))
                .filter(server -> !prerequisites.rulesOut(Use.ACKS, server))
                .toList();
        this.wanted = choose();
    }

    /** For the published master. */
    public static AckSenders of(RegisteredCluster cluster, ClusterView view, long millis) {
        return new AckSenders(cluster, cluster.roles(), cluster.master().address(), view, millis);
    }

    /** Whether the settings want no ACKs from this server, because it is in the master's data centre. */
    public static boolean isExcludedNeighbour(RegisteredCluster cluster, HostPort master, HostPort server) {
        return cluster.policy().acksFrom() == AcksFrom.OTHER_DATA_CENTRE
                && cluster.monitoring().orElseThrow().placement().isSameDataCentre(master, server);
    }

    /** The replicas that may send ACKs if the {@link #wanted} ones do not. Includes those. */
    public List<HostPort> eligible() {
        return eligible;
    }

    /** The replicas that should send ACKs; some of them may be down. */
    public List<HostPort> wanted() {
        return wanted;
    }

    /** Whether as many of the {@link #wanted} replicas work as a commit needs. */
    public boolean areEnough() {
        return countWorking(wanted) >= requiredAcks;
    }

    private List<HostPort> choose() {
        List<HostPort> preferred = eligible.stream()
                .filter(server -> !isExcludedNeighbour(cluster, master, server))
                .toList();
        List<HostPort> allowed = countWorking(preferred) >= requiredAcks ? preferred : eligible;
        List<HostPort> promotable = allowed.stream()
                .filter(server -> !cluster.policy().neverPromotes(server))
                .toList();
        Stream<HostPort> others = allowed.stream()
                .filter(cluster.policy()::neverPromotes)
                .sorted(Comparator.comparing((HostPort server) -> !works(server))
                        .thenComparing(server -> !state.of(server).isInSemiSyncSet()))
                .limit(Math.max(0, requiredAcks + 1 - countWorking(promotable)));
        return Stream.concat(promotable.stream(), others).toList();
    }

    private long countWorking(List<HostPort> servers) {
        return servers.stream().filter(this::works).count();
    }

    /** Whether a replica receives from the master, or the leader is about to make it do so. */
    private boolean works(HostPort server) {
        ProbeResult replica = view.get(server);
        ServerState recorded = state.of(server);
        boolean isStarting = !recorded.needsPurged()
                && (recorded.startsReceiver() || (recorded.mustRejoin() && Replicas.isReceiverStarted(replica)));
        boolean isDirect = master.equals(replica.source());
        boolean isConnecting = replica.server().sources().stream()
                .anyMatch(source -> source.isStarted() && source.error().isEmpty());
        return replica.isReachable()
                && !recorded.isUnchecked()
                && (isStarting || (isDirect && (replica.isConnected() || isConnecting)));
    }

    private boolean staysBelowIntermediateMaster(HostPort server) {
        HostPort source = view.get(server).source();
        return source != null && !source.equals(master) && Replicas.mayBeIntermediateMaster(cluster, source, server);
    }
}
