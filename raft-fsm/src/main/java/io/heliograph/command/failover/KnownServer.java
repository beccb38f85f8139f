package io.heliograph.command.failover;

import io.heliograph.net.HostPort;

/**
 * Identity and position of a monitored server, recorded while the master was healthy. They distinguish it from whatever
 * appears at the same address later: an empty server, a restored backup, or a server of another cluster.
 *
 * @param runId identifies its process: the start time by the server's own clock
 * @param starts counts the starts on the same data directory; 0 if unknown
 * @param timeline the PostgreSQL timeline; 0 for MySQL
 * @param position its GTID set as text; empty if unknown, or longer than {@link #MAX_GTID_SET_LENGTH}
 * @param gtidHistory likewise, MariaDB's {@code gtid_binlog_state} and {@code gtid_slave_pos}, which also have the
 *     transactions of earlier masters; empty for other databases
 */
public record KnownServer(
        HostPort server, String runId, int starts, int timeline, String position, String gtidHistory) {

    /** The longest {@link #position} or {@link #gtidHistory}, in characters. */
    public static final int MAX_GTID_SET_LENGTH = 4_000;

    public KnownServer {
        position = position.length() > MAX_GTID_SET_LENGTH ? "" : position;
        gtidHistory = gtidHistory.length() > MAX_GTID_SET_LENGTH ? "" : gtidHistory;
    }
}
