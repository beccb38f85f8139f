package io.heliograph.failover.explain;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Faltering;
import io.heliograph.net.HostPort;
import java.math.BigDecimal;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The messages of conditions and of health checks, and their parts. {@link Advice} has the next steps. */
public final class ConditionText {

    public static final String FAILOVER_BLOCKED = "the failover is blocked";
    public static final String SWITCHOVER_BLOCKED = "the switchover is blocked";
    public static final String FAILOVER_SLOW = "the master is unreachable, and its failover is slow";
    public static final String DEAD_MASTER_BLOCKED = "the master is unreachable, and automatic failover is blocked";
    public static final String STAYS_READ_ONLY = "the master is read-only, and stays so";
    public static final String BEING_PROMOTED = "the master is read-only: the leader is making it writable";
    public static final String AUTOMATIC_FAILOVER_ON = "automatic failover is on";
    public static final String FAILOVER_HANDICAPPED = "an automatic failover could not fence or repoint every server";
    public static final String FAILOVER_UNAVAILABLE = "automatic failover is unavailable";
    public static final String NO_RESPONSE = "no response in time";

    public static final String NO_BETTER_LEADER =
            "only the leader changes servers, and no other node reaches all that it does, and more";

    private static final int MAX_NAMED = 5;

    public static final String PROBES_LATE =
            "the node cannot keep up with its probes, so that conditions and failovers can be late";
    public static final String DEATH_UNCONFIRMED = "no replica is seen to have lost it, so it may be healthy";

    public static final String OTHER_SERVER = "a different server responds at the address of the master";
    public static final String LOST_TRANSACTIONS = "the master lacks transactions that it had before";
    public static final String NO_TRANSACTIONS = "it has no transactions";
    public static final String RECORDED_INCOMPLETE = "it is recorded as incomplete";
    public static final String MAY_LACK_WRITES = "another server may have newer writes";

    private ConditionText() {}

    /** What a condition of the master says if the detector has no detail. */
    public static String describe(Condition condition) {
        return switch (condition) {
            case NONE -> ClusterStatus.PUBLISHED;
            case DEAD_MASTER -> "the master is unreachable, and no replica has been promoted";
            case UNREACHABLE_MASTER ->
                "the master is unreachable for Heliograph, but no replica confirms that it is dead";
            case PROBE_FAILED -> "the master is reachable, but its probe fails";
            case STANDBY_CLUSTER -> "the master is read-only, and replicates from another cluster";
            case MASTER_READ_ONLY -> "the master is read-only, and no other server is writable";
            case SPLIT_BRAIN -> "a second server is writable, and does not replicate from the master";
            case UNCONFIRMED_MASTER ->
                "the last published master is back, but stays withdrawn, because the restored group may have missed a failover";
            case REPLICATION_STOPPED ->
                "no replica is replicating from the master, so there is no candidate for a failover";
            case NO_QUORUM -> "no majority of the nodes is monitoring the servers";
            default -> "the cluster " + condition.title();
        };
    }

    public static String reparentRunning(boolean isFailover) {
        return isFailover ? "a failover is in progress" : "a switchover is in progress";
    }

    public static String failoverRefused(String blocker) {
        return "a manual failover is blocked, because " + blocker;
    }

    public static String unfenced(HostPort server) {
        return server + " was replaced as the master, but is not fenced";
    }

    public static String commitsNothing(HostPort server) {
        return "the writes on " + server + " hang";
    }

    public static String bypassesReadOnly(HostPort server) {
        return server + " commits writes although it is read-only";
    }

    public static String automaticFailoverTo(HostPort candidate, FailoverPolicy.Timing timing, boolean mayLosePackets) {
        long stall = timing.effectiveStallTimeoutMillis();
        String start = "an automatic failover to " + candidate + " starts when the master has ";
        return mayLosePackets
                ? "the network may only be losing packets, because the master has accepted some connections; " + start
                        + "answered no probe for " + seconds(Math.max(stall, Faltering.PATIENCE.toMillis()))
                : start + "been dead for " + seconds(timing.delayMillis()) + ", or silent for " + seconds(stall);
    }

    private static String seconds(long millis) {
        return BigDecimal.valueOf(millis, 3).stripTrailingZeros().toPlainString() + " s";
    }

    public static String full(HostPort server, int limit) {
        return server + " has used all of its " + limit + " connections, and refuses clients with error 1040";
    }

    public static String nearlyFull(HostPort server, int percent, int limit) {
        return server + " has used at least " + percent + " % of its " + limit + " connections";
    }

    public static String needsPurged(HostPort replica, HostPort master) {
        return replica + " needs transactions that " + master + " has purged from its binary log";
    }

    public static String acksAtStartup(HostPort replica) {
        return replica + " has started with semi-sync ACKs on";
    }

    public static String semiSyncLeftOn(HostPort master) {
        return master + " still waits for semi-sync ACKs, so its commits can block after the replicas restart";
    }

    public static String faultOf(HostPort server, boolean isFormerMaster, String fault) {
        return server + (isFormerMaster ? ", the former master, " : " ") + fault;
    }

    public static String notRejoined(HostPort server) {
        return server + " had errant transactions, and has not rejoined";
    }

    public static String promotionRejected(@Nullable HostPort server, String cause) {
        return server + " was reported as promoted, but " + cause;
    }

    public static String isMaster(HostPort server) {
        return server + " is the master";
    }

    public static String inMaintenance(HostPort server, String until) {
        return server + " is in maintenance " + until;
    }

    public static String unfitForReads(boolean isItself, HostPort server, String problem) {
        return (isItself ? "" : "its source ") + server + " " + problem;
    }

    public static String notBelowMaster(HostPort server, HostPort master) {
        return server + " does not replicate from the master, " + master;
    }

    public static String rival(HostPort server) {
        return server + " is writable, but is not the published master";
    }

    /** For the response to a pause that came too late. */
    public static String reparentContinues(String operation, String alias) {
        return "the " + operation + " of " + alias + " is running, and a pause does not stop it; to end it, run "
                + Commands.abort(alias);
    }

    public static String lostWrites(List<HostPort> oldMasters) {
        return "the cluster lacks transactions of " + joined(oldMasters) + " that applications may have seen succeed";
    }

    public static String neighbourAcks(HostPort master, List<HostPort> neighbours) {
        return "no replica in another data centre keeps up with " + master + ", so it commits on the ACK of "
                + joined(neighbours) + ", in its own data centre";
    }

    private static String joined(List<HostPort> servers) {
        return servers.stream().map(HostPort::toString).collect(Collectors.joining(" and "));
    }

    public static String failoversWait(int count) {
        return count == 1 ? "1 failover is waiting" : count + " failovers are waiting";
    }

    public static String lacksRoutes(String node, List<HostPort> servers) {
        String named = servers.stream().limit(MAX_NAMED).map(HostPort::toString).collect(Collectors.joining(", "));
        return "the node " + node + " cannot reach " + named
                + (servers.size() > MAX_NAMED ? " and " + (servers.size() - MAX_NAMED) + " more" : "");
    }

    public static String unmonitoredReplica(String client, HostPort source) {
        return client + " replicates from " + source + ", but is not monitored, so no change of master repoints it";
    }
}
