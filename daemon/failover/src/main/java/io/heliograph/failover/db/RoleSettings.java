package io.heliograph.failover.db;

import java.util.ArrayList;
import java.util.List;

/**
 * The settings that a MySQL or MariaDB server needs for a role, as the assignments and options of SQL statements.
 * Immutable.
 */
public final class RoleSettings {

    /** With any other, a semi-sync master shows a transaction to clients before a replica has it. */
    static final String WAIT_POINT = "AFTER_SYNC";

    private final ServerStatus status;

    public RoleSettings(ServerStatus status) {
        this.status = status;
    }

    /**
     * The assignments of global variables that make this server a semi-sync master, in the order in which to make them.
     */
    public List<String> masterAssignments(int acks, long timeoutMillis) {
        List<String> assignments = new ArrayList<>();
        if (status.isSemiSyncReplica()) {
            assignments.add(status.semiSyncVariable(false, "enabled") + " = 0");
        }
        assignments.add(status.semiSyncVariable(true, "timeout") + " = " + timeoutMillis);
        if (!WAIT_POINT.equals(
                status.settings().getOrDefault(status.semiSyncVariable(true, "wait_point"), WAIT_POINT))) {
            assignments.add(status.semiSyncVariable(true, "wait_point") + " = " + WAIT_POINT);
        }
        if (!status.waitsWithoutReplicas()) {
            assignments.add(waitNoReplicaVariable() + " = ON");
        }
        if (acks != status.requiredAcks()) {
            assignments.add(ackCountVariable() + " = " + acks);
        }
        assignments.add(status.semiSyncVariable(true, "enabled") + " = 1");
        return assignments;
    }

    /**
     * The assignments of global variables that it lacks as a replica.
     *
     * @param setsTimeout whether to shorten a long net timeout
     */
    public List<String> replicaAssignments(Operation.Acks acks, boolean setsTimeout) {
        List<String> assignments = new ArrayList<>();
        if (acks == (status.isSemiSyncReplica() ? Operation.Acks.OFF : Operation.Acks.ON)) {
            assignments.add(status.semiSyncVariable(false, "enabled") + (acks == Operation.Acks.ON ? " = 1" : " = 0"));
        }
        if (setsTimeout && status.hasLongNetTimeout()) {
            assignments.add(status.flavor().netTimeoutVariable() + " = " + status.shortNetTimeoutSeconds());
        }
        return assignments;
    }

    /**
     * The options of {@link Flavor#changeSource} with which a replica soon notices a silent source, and reconnects at
     * once.
     */
    public List<String> timeoutOptions() {
        List<String> options = new ArrayList<>();
        options.add(status.flavor().sourceOption("heartbeat_period") + " = " + ServerStatus.HEARTBEAT_SECONDS);
        options.addAll(status.flavor().retryOptions());
        return options;
    }

    /** The name of the variable for the number of ACKs that a commit needs. MariaDB has none, and always needs one. */
    String ackCountVariable() {
        return status.settings().containsKey("rpl_semi_sync_source_enabled")
                ? "rpl_semi_sync_source_wait_for_replica_count"
                : "rpl_semi_sync_master_wait_for_slave_count";
    }

    /** The name of the variable that keeps commits waiting while no replica is connected. */
    String waitNoReplicaVariable() {
        return status.settings().containsKey("rpl_semi_sync_source_enabled")
                ? "rpl_semi_sync_source_wait_no_replica"
                : "rpl_semi_sync_master_wait_no_slave";
    }
}
