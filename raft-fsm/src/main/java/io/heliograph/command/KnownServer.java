package io.heliograph.command;

import io.heliograph.net.HostPort;

/**
 * Identity and position of a monitored server, recorded while the master was healthy. They distinguish it from whatever appears at the
 * same address later: an empty server, a restored backup, or a server of another cluster.
 *
 * @param runId identifies its process: the start time by the server's own clock
 * @param starts counts the starts on the same data directory; 0 if unknown
 * @param timeline the PostgreSQL timeline; 0 for MySQL
 * @param position its GTID set as text; empty if unknown, or longer than 4,000 characters
 */
public record KnownServer(HostPort server, String runId, int starts, int timeline, String position) {

    /** The longest {@link #position}, in characters. */
    public static final int MAX_POSITION = 4_000;

    public KnownServer {
        position = position.length() > MAX_POSITION ? "" : position;
    }
}
