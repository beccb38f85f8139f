package io.heliograph.command;

import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Temporary restrictions on the automatic failover of a cluster. Each one expires by itself, and configuring the
 * cluster ends only the maintenance of a server that it removes. Times are in milliseconds since 1970, by the clock of
 * the node that proposed the command.
 *
 * @param pauses at most one for each server and one for the cluster; sorted
 * @param cooldownUntil end of the cooldown after the last automatic failover; 0 if there was none, or an operator
 *     acknowledged it
 */
public record FailoverRestrictions(List<Pause> pauses, long cooldownUntil) {

    public static final FailoverRestrictions NONE = new FailoverRestrictions(List.of(), 0);

    /**
     * A pause of automatic failover, or the maintenance of one server.
     *
     * @param server the server in maintenance; null for a pause of the cluster
     * @param reason given by the operator; may be empty
     */
    public record Pause(@Nullable HostPort server, long until, String reason) {}

    public FailoverRestrictions {
        pauses = pauses.stream()
                .sorted(Comparator.comparing(pause -> String.valueOf(pause.server())))
                .toList();
    }

    /** Replaces the pause of the same server, and drops those that have expired by {@code now}. */
    public FailoverRestrictions with(Pause next, long now) {
        Stream<Pause> others = pauses.stream().filter(each -> !Objects.equals(each.server(), next.server()));
        return new FailoverRestrictions(
                Stream.concat(others, Stream.of(next))
                        .filter(each -> each.until() > now)
                        .toList(),
                cooldownUntil);
    }

    /** Drops the maintenance of the servers that are no longer monitored. */
    public FailoverRestrictions retaining(List<HostPort> monitored) {
        return new FailoverRestrictions(
                pauses.stream()
                        .filter(each -> each.server() == null || monitored.contains(each.server()))
                        .toList(),
                cooldownUntil);
    }

    public FailoverRestrictions withCooldownUntil(long until) {
        return new FailoverRestrictions(pauses, until);
    }

    /**
     * Returns the end of a server's maintenance or of the cluster's pause; 0 for none. The time may have passed.
     *
     * @param server null for the cluster
     */
    public long pausedUntil(@Nullable HostPort server) {
        return pauses.stream()
                .filter(each -> Objects.equals(each.server(), server))
                .mapToLong(Pause::until)
                .findFirst()
                .orElse(0);
    }
}
