package io.heliograph.daemon.ha.rules;

import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.db.Sign;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Moment;
import io.heliograph.daemon.ha.model.NodeContact;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.model.Sample;
import io.heliograph.daemon.ha.model.Streak;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a node without a quorum must demote the master of an asynchronous cluster. One object lasts for one loss of the quorum.
 *
 * <p>The master holds a lease, which the node renews by confirming that every promotable replica receives from it: the majority cannot
 * promote such a replica. This is the idea of Patroni's DCS failsafe mode. A leader renews it with a {@link Sign.Lease}, but never once a
 * failover has begun. So a failover may promote {@link Isolation#PROMOTION_DELAY} after it has stopped the receivers.
 */
public final class SelfFence {

    /** A node demotes the master within this time of its last quorum or confirmation. */
    public static final Duration TIMEOUT = Duration.ofSeconds(3);
    /** A replica that is down or stopped for this long while the node has a quorum is not promotable. */
    private static final Duration DOWN_BEFORE_QUORUM_LOSS = Duration.ofSeconds(5);

    /** The rest of {@link #TIMEOUT} is for the next round and the statement. */
    private static final Duration LEASE = Duration.ofMillis(2_300);
    /** Time for a probe or a round to get its response. Replicas are probed rarely while there is a quorum. */
    private static final Duration RESPONSE_TIME = Duration.ofSeconds(1);
    /** Time for nodes and replicas to reconnect after this node has started, or a partition between it and the master has healed. */
    private static final Duration RECONNECT_TIME = Duration.ofSeconds(10);

    private final Streak withoutQuorum = new Streak();

    /** Replicas that were not promotable when the quorum was lost, and have not received since. */
    private final Set<HostPort> ignored = new HashSet<>();
    /** When the last probe that confirmed each replica was sent. */
    private final Map<HostPort, Moment> confirmed = new HashMap<>();
    /** When the first probe after each replica's last confirmation was sent. It has failed, or is in flight. */
    private final Map<HostPort, Moment> doubted = new HashMap<>();

    /** The last new position of each replica's receiver. */
    private final Map<HostPort, Progress> progress = new HashMap<>();

    /**
     * @param masterGtids the master's GTID set when the position was first seen
     */
    private record Progress(String received, GtidSet masterGtids) {}

    private Moment notBefore;
    private Sign lastLease = Sign.NONE;
    private @Nullable Moment leaderLeaseEnd;

    /**
     * @param view this node's last probe results
     * @param lastQuorum the last round with a leader; null if there has been none since this node started
     * @param watchingSince since when this node probes the replicas often
     */
    public SelfFence(
            RegisteredCluster cluster,
            ClusterView view,
            @Nullable NodeContact lastQuorum,
            Moment watchingSince,
            Moment now) {
        notBefore = lastQuorum == null ? now.plus(RECONNECT_TIME) : watchingSince.plus(RESPONSE_TIME);
        // a failover stops the receivers of promotable replicas
        if (lastQuorum != null && !cluster.isDemoting()) {
            long millis = now.since(lastQuorum.round().sent())
                    .plus(DOWN_BEFORE_QUORUM_LOSS)
                    .toMillis();
            Set<HostPort> unreachable = lastQuorum.unreachable();
            view.servers().forEach((server, at) -> {
                boolean isDown = at.isReachable() ? !Replicas.isReceiverStarted(at) : unreachable.contains(server);
                if (isDown && at.sinceMillis() > millis) {
                    ignored.add(server);
                }
            });
        }
    }

    /** Whether the cluster has automatic failover with self-fencing. */
    public static boolean appliesTo(RegisteredCluster cluster) {
        return cluster.policy().isAsynchronous() && cluster.policy().isSelfFencing();
    }

    /** Whether a node has made this server read-only. Without the sign, {@code read_only} is the operator's. */
    public static boolean hasFenced(ProbeResult server) {
        return !server.writable() && server.server().sign().equals(Sign.SELF_FENCED);
    }

    /**
     * Records the master's sign, and returns whether a leader has renewed the lease. Each sign counts once, so that a master whose clock is set back
     * cannot prolong it.
     *
     * @param readAt when the query was sent
     */
    public boolean observeSign(ServerStatus master, Moment readAt, Moment now) {
        if (master.sign() instanceof Sign.Lease lease
                && !lease.equals(lastLease)
                && lease.readAt() <= master.clockMillis()) {
            lastLease = lease;
            leaderLeaseEnd =
                    readAt.plus(LEASE.minusMillis(Math.min(LEASE.toMillis(), master.clockMillis() - lease.readAt())));
        }
        return leaderLeaseEnd != null && leaderLeaseEnd.isAfter(now);
    }

    /**
     * The replicas that an automatic failover may promote; empty during a pause or the master's maintenance. The cooldown does not matter.
     *
     * @param pausedUntil the end of the cluster's or the group's pause, in milliseconds since 1970
     * @param millis the wall clock
     */
    public static List<HostPort> promotable(RegisteredCluster cluster, long pausedUntil, long millis) {
        HostPort master = cluster.master().address();
        return !appliesTo(cluster) || pausedUntil > millis || cluster.isInMaintenance(master, millis)
                ? List.of()
                : Candidates.allowedBySettings(cluster, millis);
    }

    /**
     * The {@link #promotable} replicas that a node would not ignore if it lost its quorum now.
     *
     * @param view this node's last probe results
     */
    public static List<HostPort> leaseReplicas(List<HostPort> promotable, ClusterView view) {
        return promotable.stream()
                .filter(server -> Replicas.isReceiverStarted(view.get(server)))
                .toList();
    }

    /**
     * Records a round without a quorum, and returns a replica that has let the lease expire; empty while the lease holds.
     *
     * @param promotable see {@link #promotable}
     * @param view this node's last probe results, with ages as of {@code now}
     * @param pendingSince when the probe that is in flight to a server was sent; null for none
     * @param isLocal whether this node is in the master's data centre
     */
    public Optional<HostPort> observe(
            Sample<?> round,
            HostPort master,
            List<HostPort> promotable,
            ClusterView view,
            Function<HostPort, @Nullable Moment> pendingSince,
            boolean isLocal,
            Moment now) {
        withoutQuorum.observe(round, true);
        GtidSet masterGtids = view.get(master).server().position();
        view.servers().forEach((server, at) -> {
            progress.merge(
                    server,
                    new Progress(at.server().received(), masterGtids),
                    (old, next) -> old.received().equals(next.received()) ? old : next);
            if (receives(server, master, view)) {
                ignored.remove(server);
                doubted.compute(server, (unused, before) -> pendingSince.apply(server));
                confirmed.put(server, now.plus(Duration.ofMillis(-at.ageMillis())));
            } else if (at.state() == ProbeResult.State.NOT_PROBED) {
                doubted.remove(server); // this node has stalled
            } else {
                doubted.putIfAbsent(server, now.plus(Duration.ofMillis(-at.ageMillis())));
            }
        });
        if (!isLocal && view.isDown(master)) {
            notBefore = now.plus(RECONNECT_TIME);
        }
        ProbeResult probe = view.get(master);
        if (observeSign(probe.server(), now.plus(Duration.ofMillis(-probe.ageMillis())), round.sent())
                || notBefore.isAfter(round.sent())
                || !withoutQuorum.heldFor(Duration.ZERO)) {
            return Optional.empty();
        }
        return promotable.stream()
                .filter(server -> !ignored.contains(server)
                        && !view.isAlias(server)
                        && (!confirmed.containsKey(server) || isOlder(confirmed.get(server), LEASE, round))
                        && isOlder(doubted.get(server), RESPONSE_TIME, round))
                .findFirst();
    }

    /** Whether the last probe of each of these replicas has confirmed it. */
    public boolean isConfirmed(List<HostPort> promotable, HostPort master, ClusterView view) {
        return promotable.stream().allMatch(server -> ignored.contains(server) || receives(server, master, view));
    }

    private boolean receives(HostPort server, HostPort master, ClusterView view) {
        ProbeResult replica = view.get(server);
        GtidSet masterGtids = view.get(master).server().position();
        // a replica that is cut off reports a connection until its net timeout
        boolean isStalled = master.equals(replica.source())
                && progress.containsKey(server)
                && !progress.get(server).masterGtids().contains(masterGtids)
                && !replica.server().retrieved().contains(masterGtids);
        return view.isAlias(server) || (master.equals(Replicas.topOf(server, view)) && !isStalled);
    }

    private static boolean isOlder(@Nullable Moment moment, Duration age, Sample<?> evidence) {
        return moment != null && !moment.plus(age).isAfter(evidence.sent());
    }
}
