package io.heliograph.command.failover;

/**
 * How many automatic failovers that may lose data can start in the group. It limits the damage of a common cause, such
 * as a firewall rule.
 *
 * @param count at most this many start in any period
 * @param periodMillis by the wall clock of the leader
 */
public record FailoverLimit(int count, long periodMillis) {

    public static final FailoverLimit DEFAULT = new FailoverLimit(10, 600_000);

    /**
     * Whether an event counts at {@code now}; both in milliseconds since 1970. One of a leader whose clock was ahead
     * does, too.
     */
    public boolean covers(long time, long now) {
        return Math.abs(now - time) < periodMillis;
    }
}
