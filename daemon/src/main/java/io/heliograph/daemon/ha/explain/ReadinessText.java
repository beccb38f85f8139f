package io.heliograph.daemon.ha.explain;

import io.heliograph.daemon.db.GtidSet;
import io.heliograph.net.HostPort;
import org.jspecify.annotations.Nullable;

/** The blockers and warnings of an automatic failover, and why a candidate ranks first. Each is one line without a full stop. */
public final class ReadinessText {

    public static final String RECEIVER_CANNOT_BE_STOPPED = "a receiver cannot be stopped: ";
    public static final String REPARENT_RUNNING = "a switchover or failover is running";
    public static final String NO_CANDIDATE_PREFIX = "no replica can be promoted: ";
    public static final String LOSS_UNKNOWN =
            "no node has probed the master since it started, so that the data loss is unknown";
    public static final String MAX_DATA_LOSS_OPTION = "--max-data-loss 5s";
    public static final String ONLY_CANDIDATE = "the only candidate";
    public static final String OLDEST_VERSION = "the other servers can replicate from its version";
    public static final String SAME_DATA_CENTRE = "in the data centre of the master";
    public static final String MOST_UP_TO_DATE = "no other candidate is more up to date";

    private ReadinessText() {}

    public static String keepRunning(String warning) {
        return warning + "; keep it running until another one does";
    }

    public static String paused(String until) {
        return "automatic failover is paused " + until;
    }

    public static String masterInMaintenance(HostPort master, String until) {
        return "the master, " + master + ", is in maintenance " + until;
    }

    public static String cooldown(String until) {
        return "automatic failover is in cooldown " + until;
    }

    public static String committingAlone(HostPort master) {
        return master + " commits without semi-sync ACKs, and has the only copy of its newest writes";
    }

    public static String unprotected(HostPort master) {
        return "the semi-sync replicas are not known to have every write that " + master + " has acknowledged";
    }

    public static String noCandidate(String cause) {
        return "no replica can be promoted: " + cause;
    }

    /**
     * @param missing those that the master is known to have had
     * @param period null if it exceeds what the nodes remember
     */
    public static String lacksWrites(HostPort candidate, GtidSet missing, @Nullable String period) {
        return candidate + (missing.isEmpty() ? " may lack " : " lacks at least " + missing.sizeText() + ", ")
                + (period == null ? "more than the last minute" : "up to the last " + period) + " of writes";
    }

    public static String exceedsMaxDataLoss(String cause, String limit) {
        return cause + "; the maximum data loss is " + limit;
    }

    public static String asynchronous(HostPort master) {
        return "commits on " + master
                + " do not wait for a semi-sync ACK indefinitely, and no maximum data loss is set";
    }

    public static String semiSyncReplicaUnreachable(HostPort server, boolean needsDeclaration) {
        return "the semi-sync replica " + server
                + " is unreachable, and could hold the only copy of an acknowledged write"
                + (needsDeclaration ? ", unless you are sure that it is stopped" : "");
    }

    public static String semiSyncReplicaUnverified(HostPort server) {
        return "the semi-sync replica " + server
                + " has not been seen to catch up since it started, and may have lost acknowledged writes";
    }

    public static String possiblePartition(HostPort replica, boolean isMasterAlive) {
        return replica
                + (isMasterAlive ? " has only just become unreachable" : " became unreachable together with the master")
                + ", so that a failure cannot be told from a network partition";
    }

    public static String unfenced(HostPort master) {
        return master
                + " may still accept writes: the node that was cut off with it does not self-fence, because of a pause,"
                + " maintenance, or replicas that were down. Fence " + master + " first";
    }

    public static String stillConnected(HostPort replica) {
        return replica + " is still connected to the master, which may be alive";
    }

    public static String replicationLoginFails(String problem) {
        return "the replication login does not work: " + problem + "; correct topology.replication, or the account";
    }

    public static String dataCentreFailure(@Nullable String dataCentre) {
        return "if the master's whole data centre, " + dataCentre + ", fails, there is no automatic failover";
    }

    /** @param fault begins with the replica's address */
    public static String lastResort(String fault) {
        return fault + ": for lack of a better candidate, a failover would promote it, once it has caught up";
    }

    public static String acksWithoutPassingOn(HostPort replica) {
        return replica
                + " sends ACKs, but cannot pass transactions on: the failover is blocked if only it has the last one";
    }

    public static String stillSemiSyncReplica(HostPort replica) {
        return replica + " is still a semi-sync replica: do not stop it until this warning has gone";
    }

    public static String noReplicaAfterFailover(HostPort candidate) {
        return "after the failover, " + candidate + " would have no replica";
    }

    public static String tooFewAcksAfterFailover(HostPort candidate, boolean isStrict) {
        return "after the failover, too few replicas would send ACKs to " + candidate + ": "
                + (isStrict ? "writes would block" : "it would commit alone, without automatic failover,")
                + " until another one is back";
    }

    public static String noKnownFence(HostPort master) {
        return "nothing is known to fence an isolated master, whose writes would be lost: declare the data centre of "
                + master + ", in which a node must run, or set hooks.pre-failover";
    }

    public static String noFence(String dataCentre) {
        return "nothing can fence an isolated master, whose writes would be lost: no node with a login and node.data-centre "
                + dataCentre + " responds, and hooks.pre-failover is not set";
    }

    public static String maxDataLossTooShort(String needed) {
        return "if the master fails together with a node, the failover can be blocked: self-fencing needs a maximum data loss of "
                + needed;
    }

    public static String stoppingBlocksWrites(HostPort replica, boolean isStrict, long timeoutSeconds) {
        return "stopping " + replica + " will block writes"
                + (isStrict ? "" : " for " + timeoutSeconds + " s, and end the protection")
                + ": too few other replicas send semi-sync ACKs";
    }
}
