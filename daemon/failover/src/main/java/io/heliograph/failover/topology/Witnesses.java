package io.heliograph.failover.topology;

import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Tells a dead master from one that the nodes cannot see. That no replica is seen connected proves nothing: the
 * connected ones may be hidden by the same firewall, and a backup may have stopped the others.
 */
public final class Witnesses {

    private final RegisteredCluster cluster;
    private final ClusterView view;
    private final HostPort published;
    private final ProbeResult master;

    /** @param view the majority's, for which {@link KnownServers#isMasterDead} holds */
    public Witnesses(RegisteredCluster cluster, ClusterView view) {
        this.cluster = cluster;
        this.view = view;
        this.published = cluster.master().address();
        this.master = view.get(published);
    }

    /**
     * Whether a replica is seen to have lost the master. One that had lost it long before counts only if no other
     * replica has vanished. A reparent that is under way has no witnesses left, and a master whose address another
     * server has taken needs no witness.
     */
    public boolean confirmDeath() {
        Reparent reparent = cluster.reparentOrNull();
        boolean hasStoppedReceivers =
                reparent != null && cluster.isChangingMaster() && reparent.has(Reparent.Fact.UNDER_WAY);
        boolean isOtherServer = master.isReachable();
        return isOtherServer
                || hasStoppedReceivers
                || view.results()
                        .filter(this::hasLostMaster)
                        .anyMatch(replica -> wasReceiving(replica)
                                || (Replicas.isReceiverStarted(replica)
                                        && vanished().isEmpty()));
    }

    /**
     * As {@link #confirmDeath}, unless the master may be at work behind a partition, with replicas that would block a
     * failover. The keys of a silent master that may be replaced with a loss are left to its failover, which the
     * group's limit counts.
     */
    public boolean allowBlanking() {
        List<HostPort> vanished = master.state() == ProbeResult.State.UNREACHABLE ? vanished() : List.of();
        return confirmDeath()
                && !(cluster.policy().isAsynchronous() && master.state() == ProbeResult.State.UNREACHABLE)
                && vanished.size() < view.reachable().size()
                && vanished.stream().noneMatch(cluster.roles().semiSyncSet()::contains);
    }

    /** The shortest silence among the replicas that have lost the master by its heartbeats; empty if there is none. */
    public Optional<Duration> silence() {
        return view.results()
                .filter(replica ->
                        published.equals(replica.source()) && replica.history().isSourceSilent())
                .map(replica -> Duration.ofMillis(replica.history().silenceMillis()))
                .min(Comparator.naturalOrder());
    }

    /** A receiver that the operator has stopped has no error. */
    private boolean hasLostMaster(ProbeResult replica) {
        return !replica.hearsSource()
                && (published.equals(replica.source()) || ProbeResult.UNKNOWN.equals(replica.source()))
                && replica.server().sources().stream()
                        .allMatch(
                                source -> source.isStarted() || !source.error().isEmpty());
    }

    /** The replicas that have gone silent together with the master, or may still send it ACKs. */
    private List<HostPort> vanished() {
        return view.servers().keySet().stream()
                .filter(server -> !server.equals(published)
                        && !view.isReachable(server)
                        && !Replicas.isDisregarded(cluster, server)
                        && (wasReceiving(view.get(server))
                                || (cluster.roles().semiSyncSet().contains(server)
                                        && view.get(server).state() != ProbeResult.State.REFUSING)))
                .toList();
    }

    /**
     * Whether it replicated until the master was last seen. True if no node has seen the master since its own start.
     */
    private boolean wasReceiving(ProbeResult replica) {
        return replica.history().receivedMillis() <= master.history().aliveMillis() + ClusterView.FRESH.toMillis();
    }
}
