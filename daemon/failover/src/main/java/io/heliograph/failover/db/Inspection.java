package io.heliograph.failover.db;

import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A request to a MySQL or MariaDB server that changes no role. Unlike an {@link Operation}, it needs no lock.
 *
 * @param <T> its result
 */
public sealed interface Inspection<T> {

    /**
     * Lists the scheduled events that the operator has disabled, as {@code schema.name}. Only a master knows them,
     * because a replica disables every event.
     */
    record ReadDisabledEvents() implements Inspection<Set<String>> {}

    /** Lists the enabled scheduled events of a replica, as {@code schema.name}; none without {@code EVENT}. */
    record ReadEnabledEvents() implements Inspection<Set<String>> {}

    /** Lists the privileges that this node's user lacks for a switchover. Also reads the binary log's filters. */
    record ReadMissingPrivileges() implements Inspection<MissingPrivileges> {}

    /**
     * On a master, finds the servers for which the replication user has no account. Each gets a clause that says so.
     *
     * @param connected those of the servers that receive from this master
     */
    record ReadMissingAccounts(List<HostPort> servers, Set<HostPort> connected)
            implements Inspection<Map<HostPort, String>> {}

    /** Lists the connected users that can write despite {@code read_only}. */
    record ReadPrivilegedUsers() implements Inspection<List<String>> {}

    /** Disconnects the remote clients whose users may write, unless the server is writable; returns their number. */
    record DisconnectWriters() implements Inspection<Integer> {}

    /**
     * Reads the transactions that a server has executed, but no longer has in its binary log. On MariaDB, this can time
     * out while commits hang.
     */
    record ReadPurged() implements Inspection<GtidSet> {}

    /** Lists the schemas of a server. */
    record ReadSchemas() implements Inspection<Schemas> {}

    /**
     * Lists the tables outside InnoDB. Later statuses of the server include the result. Can take ten seconds on a
     * server with very many tables.
     */
    record ReadTables() implements Inspection<Tables> {}

    /** Removes a measure, if the server still has it. */
    record Lift(Measure measure) implements Inspection<Boolean> {}

    /** Whether a MySQL master is in the middle of sending an event to a replica. */
    record IsSending() implements Inspection<Boolean> {}

    /**
     * Disconnects the users whose commits wait on a writable semi-sync master, and returns the number of connections.
     * No client sees such a commit succeed. MySQL keeps the commits waiting, and gets the {@link Measure#LOGIN_GATE}.
     * MariaDB completes them.
     */
    record DisconnectWaitingUsers() implements Inspection<Integer> {}

    /**
     * Disconnects the clients whose commits hang on a server with a stalled disk, and returns their number. When the
     * disk returns, MariaDB would release these commits without an ACK if a client has cancelled one meanwhile. So it
     * also begins no other write, and is read-only from then on.
     */
    record DisconnectStalledCommits() implements Inspection<Integer> {}

    /** Commits a transaction that changes no data on a writable master. Its ACK covers all earlier commits. */
    record RequestAck() implements Inspection<Boolean> {}

    /** Inspects the recipient or a donor of a rebuild. */
    record ReadCopyFacts() implements Inspection<CopyFacts> {}
}
