package io.heliograph.failover.db;

import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** What changes all the time on a healthy server: the master's transactions arrive, and counters move. */
public final class OrdinaryProgress {

    /** Settings that matter only through their trend, or through the {@link ServerStatus#relayLog}. */
    private static final Set<String> COUNTERS = Set.of(
            ServerStatus.HEARTBEATS,
            ServerStatus.QUIET_MILLIS,
            ServerStatus.RECEIVER_STATE,
            ServerStatus.BINLOG_WRITES,
            ServerStatus.RECEIVED_ACKS,
            ServerStatus.THREADS_CONNECTED,
            ServerStatus.RELAY_LOG_POSITION,
            ServerStatus.APPLIED_SOURCE_POSITION);

    /** No rule tells a lag of up to this many seconds from none. */
    public static final int NEGLIGIBLE_LAG_SECONDS = 1;

    private OrdinaryProgress() {}

    /**
     * Whether two probes of one server differ only by ordinary progress. A transaction of another origin is not
     * ordinary, and neither is one that has vanished.
     *
     * @param master the last status of the cluster's writable master; with {@link ServerStatus#UNKNOWN}, no transaction
     *     is ordinary
     */
    @SuppressWarnings("ReferenceEquality") // the server has not been probed since
    public static boolean isOnlyDifference(ServerStatus before, ServerStatus now, ServerStatus master) {
        return before == now
                || (now.hasRoleOf(before)
                        && now.starts() == before.starts()
                        && now.timeline() == before.timeline()
                        && now.replicas() == before.replicas()
                        && now.received().isEmpty() == before.received().isEmpty()
                        && now.replicationBlockers().equals(before.replicationBlockers())
                        && now.promotionBlockers().equals(before.promotionBlockers())
                        && Objects.equals(now.blockedWrites(), before.blockedWrites())
                        && now.usesConnections(100) == before.usesConnections(100)
                        && now.mayHaveWrittenSinceStart() == before.mayHaveWrittenSinceStart()
                        && hasSameSettings(before, now, master)
                        && hasOnlyGained(before.position(), now.position(), master)
                        && hasOnlyGained(before.history(), now.history(), master)
                        && !hasReusedSequenceNumbers(before.history(), now.history(), master)
                        && (now.sources().isEmpty() || explainsReplication(before, now, master)));
    }

    private static boolean explainsReplication(ServerStatus before, ServerStatus now, ServerStatus master) {
        ServerStatus.Source earlier = before.sources().get(0);
        ServerStatus.Source later = now.sources().get(0);
        boolean standsStill =
                now.position().equals(before.position()) && later.retrieved().equals(earlier.retrieved());
        return now.sources().size() == 1
                && later.isStarted() == earlier.isStarted()
                && later.isApplying() == earlier.isApplying()
                && later.error().equals(earlier.error())
                && notableLag(now) == notableLag(before)
                && now.relayLog().equals(before.relayLog())
                && hasOnlyGained(earlier.retrieved(), later.retrieved(), master)
                // progress can reveal that a replica has skipped the transactions of an earlier master
                && (standsStill
                        || (later.isReceiving()
                                && later.isApplying()
                                && now.executed().contains(ofOthers(master.position(), master))));
    }

    private static int notableLag(ServerStatus replica) {
        return replica.lagSeconds() > NEGLIGIBLE_LAG_SECONDS ? replica.lagSeconds() : Math.min(0, replica.lagSeconds());
    }

    private static boolean hasSameSettings(ServerStatus before, ServerStatus now, ServerStatus master) {
        for (Map.Entry<String, String> setting : now.settings().entrySet()) {
            String name = setting.getKey();
            if (!setting.getValue().equals(before.settings().get(name))
                    && !COUNTERS.contains(name)
                    && !name.equals(now.semiSyncVariable(true, "yes_tx"))
                    && !(master.isWritable()
                            && now.isWritable()
                            && name.equals(now.semiSyncVariable(true, "wait_sessions")))) {
                return false;
            }
        }
        return now.settings().size() == before.settings().size();
    }

    /** Whether a set is unchanged, or has only gained further transactions of the master. */
    private static boolean hasOnlyGained(GtidSet before, GtidSet now, ServerStatus master) {
        return now.equals(before)
                || (master.isWritable()
                        && now.contains(before)
                        && !before.of(master.id()).isEmpty()
                        && ofOthers(now, master).equals(ofOthers(before, master)));
    }

    /**
     * Whether a MariaDB history has gained transactions of the master with sequence numbers that another origin had
     * reached already. That changes the result of {@link ServerStatus#certainPartOf}.
     */
    private static boolean hasReusedSequenceNumbers(GtidSet before, GtidSet now, ServerStatus master) {
        GtidSet others = now.equals(before) ? GtidSet.NONE : ofOthers(before, master);
        return !others.isEmpty()
                && !others.afterNewestOf(before.of(master.id())).equals(others.afterNewestOf(now.of(master.id())));
    }

    private static GtidSet ofOthers(GtidSet gtids, ServerStatus master) {
        return gtids.subtract(gtids.of(master.id()));
    }
}
