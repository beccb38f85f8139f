package io.heliograph.failover.control.execute;

import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.Streak;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Keeps the master of a lossless cluster from reporting success for commits that get no ACK. Every node that reaches
 * the master does that, with or without a quorum.
 *
 * <ul>
 *   <li>MariaDB releases commits that a client cancels. The {@link Measure#COMMIT_WATCH} keeps such clients out.
 *   <li>MySQL releases commits when it shuts down. A node without a quorum disconnects their clients beforehand.
 *   <li>Both keep a commit waiting if its replica has reconnected between the receipt and the ACK. The leader ends
 *       that. Without a quorum, this node does: the ACK of a marker covers the commit on MySQL. MariaDB cannot write a
 *       marker then, so its clients are disconnected.
 *   <li>MariaDB releases cancelled commits when a stalled disk returns, too. Their clients are disconnected as soon as
 *       a failover has begun.
 * </ul>
 */
public final class BlockedCommits {

    /** No client is disconnected before the ACKs and all replicas have stood still for this long. */
    private static final Duration DISCONNECT_AFTER = Duration.ofSeconds(10);

    /** After this time, an ACK is no longer on its way. */
    private static final Duration STUCK_AFTER = Duration.ofSeconds(2);

    private final String alias;
    private final Context context;
    private final Map<HostPort, ServerStatus> last = new HashMap<>();

    /** Commits wait, none has got its ACK, and no replica has received anything. */
    private Streak standstill = new Streak();

    /** The master at the previous probe. The standstill of one master says nothing about the next. */
    private @Nullable HostPort watched;

    /** Whether the master has been seen to send a large transaction. Its end can still be on its way. */
    private boolean mayBeSending;

    private boolean hasRequestedAck;
    private boolean isBusy;

    public BlockedCommits(String alias, Context context) {
        this.alias = alias;
        this.context = context;
    }

    /** Call for each successful periodic probe; {@code probes} includes it. */
    public void onProbe(
            RegisteredCluster cluster, HostPort server, Sample<ServerStatus> probe, Supplier<ClusterView> probes) {
        ServerStatus status = probe.value();
        ServerStatus before = Objects.requireNonNullElse(last.put(server, status), status);
        last.keySet().retainAll(cluster.servers());
        if (!server.equals(cluster.master().address())) {
            standstill = status.received().equals(before.received())
                            || status.received().isEmpty()
                    ? standstill
                    : new Streak();
            return;
        }
        boolean isManaged = cluster.policy().isLossless() && status.isWritable() && status.isSemiSyncMaster();
        boolean releasesOnKill = !status.flavor().keepsKilledCommits();
        if (isManaged && releasesOnKill) {
            context.emit(new Effect.WatchCommits(server, status));
        }
        boolean isWaiting = isManaged
                && server.equals(watched)
                && status.waitingCommits() > 0
                && status.isSameRun(before)
                && status.commitsWithAck() == before.commitsWithAck();
        watched = server;
        standstill.observe(probe, isWaiting);
        mayBeSending &= isWaiting && status.semiSyncClients() > 0;
        hasRequestedAck &= isWaiting;
        if (isBusy) {
            return;
        } else if (!isWaiting && !releasesOnKill && Measure.LOGIN_GATE.isOn(status)) {
            inspect(server, new Inspection.Lift(Measure.LOGIN_GATE), done -> {});
        } else if (standstill.heldFor(STUCK_AFTER) && context.hasLostMajority()) {
            act(server, releasesOnKill, haveReplicasReceived(cluster, status, probes.get()));
        }
    }

    /**
     * Call for each probe of a server that {@link io.heliograph.failover.control.probe.Probes#isStalled is stalled}.
     */
    public void onStall(RegisteredCluster cluster, HostPort server) {
        boolean isReplaced = server.equals(cluster.master().address())
                ? cluster.isDemoting()
                : cluster.roles().of(server).isUnfenced();
        if (isReplaced && !isBusy) {
            inspect(server, new Inspection.DisconnectStalledCommits(), count -> {});
        }
    }

    private void act(HostPort master, boolean releasesOnKill, boolean isStuck) {
        boolean isDue = standstill.heldFor(DISCONNECT_AFTER);
        if (releasesOnKill) {
            if (isStuck && isDue) {
                disconnect(master);
            }
        } else if (isStuck && !hasRequestedAck) {
            hasRequestedAck = true;
            inspect(master, new Inspection.RequestAck(), done -> {});
        } else if (!mayBeSending) {
            // this node may not reach the replica that is receiving
            inspect(master, new Inspection.IsSending(), isSending -> {
                mayBeSending = isSending;
                if (isDue && !isSending) {
                    disconnect(master);
                }
            });
        }
    }

    private static boolean haveReplicasReceived(RegisteredCluster cluster, ServerStatus master, ClusterView probes) {
        return !master.lacksSemiSyncClients()
                && SemiSyncReplicas.acknowledging(cluster, probes)
                                .filter(replica -> master.areWaitingCommitsIn(
                                        probes.get(replica).server().retrieved()))
                                .count()
                        >= Math.max(1, master.requiredAcks());
    }

    private void disconnect(HostPort master) {
        inspect(master, new Inspection.DisconnectWaitingUsers(), count -> {
            if (count > 0) {
                context.log(
                        Level.WARN,
                        "Commits on " + master + " in " + alias
                                + " get no ACK, and this node has no quorum; connections closed: " + count);
            }
        });
    }

    /** The next probe repeats a request that has failed. */
    private <T> void inspect(HostPort master, Inspection<T> inspection, Consumer<T> then) {
        isBusy = true;
        context.call(new Call.Inspect<>(alias, master, inspection), result -> {
            isBusy = false;
            result.value().result().ifPresent(then);
        });
    }
}
