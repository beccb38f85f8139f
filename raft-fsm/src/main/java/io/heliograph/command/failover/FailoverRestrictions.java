package io.heliograph.command.failover;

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
 * @param cooldownCause null without a cooldown
 * @param lastFailoverAt when the last automatic failover replaced the master, even an acknowledged one; 0 for never
 * @param avoidedDataCentres those of its servers that are in maintenance, until the leader records the end; sorted
 */
public record FailoverRestrictions(
        List<Pause> pauses,
        long cooldownUntil,
        @Nullable CooldownCause cooldownCause,
        long lastFailoverAt,
        List<String> avoidedDataCentres) {

    public static final FailoverRestrictions NONE = new FailoverRestrictions(List.of(), 0, null, 0);

    /**
     * A pause of automatic failover, or the maintenance of one server.
     *
     * @param server the server in maintenance; null for a pause of the cluster
     * @param reason given by the operator; may be empty
     * @param by the caller; empty if unknown
     */
    public record Pause(@Nullable HostPort server, long until, String reason, String by) {

        public static final Pause NONE = new Pause(null, 0, "", "");
    }

    /**
     * What has started a cooldown.
     *
     * @param master the master that the operation has replaced, or was to replace
     * @param abortedBy the caller who has aborted the operation, or empty if unknown; null after an automatic failover
     */
    public record CooldownCause(HostPort master, @Nullable String abortedBy) {}

    public FailoverRestrictions {
        pauses = pauses.stream()
                .sorted(Comparator.comparing(pause -> String.valueOf(pause.server())))
                .toList();
        avoidedDataCentres = avoidedDataCentres.stream().distinct().sorted().toList();
    }

    /** With no data centre in maintenance. */
    public FailoverRestrictions(
            List<Pause> pauses, long cooldownUntil, @Nullable CooldownCause cooldownCause, long lastFailoverAt) {
        this(pauses, cooldownUntil, cooldownCause, lastFailoverAt, List.of());
    }

    public FailoverRestrictions avoiding(List<String> dataCentres) {
        return new FailoverRestrictions(pauses, cooldownUntil, cooldownCause, lastFailoverAt, dataCentres);
    }

    /** Replaces the pause of the same server, and drops those that have expired by {@code now}. */
    public FailoverRestrictions with(Pause next, long now) {
        Stream<Pause> others = pauses.stream().filter(each -> !Objects.equals(each.server(), next.server()));
        return new FailoverRestrictions(
                Stream.concat(others, Stream.of(next))
                        .filter(each -> each.until() > now)
                        .toList(),
                cooldownUntil,
                cooldownCause,
                lastFailoverAt,
                avoidedDataCentres);
    }

    /** Drops the maintenance of the servers that are no longer monitored. */
    public FailoverRestrictions retaining(List<HostPort> monitored) {
        return new FailoverRestrictions(
                pauses.stream()
                        .filter(each -> each.server() == null || monitored.contains(each.server()))
                        .toList(),
                cooldownUntil,
                cooldownCause,
                lastFailoverAt,
                avoidedDataCentres);
    }

    public FailoverRestrictions withoutPauses() {
        return new FailoverRestrictions(List.of(), cooldownUntil, cooldownCause, lastFailoverAt);
    }

    public FailoverRestrictions withCooldown(long until, CooldownCause cause) {
        return new FailoverRestrictions(pauses, until, cause, lastFailoverAt, avoidedDataCentres);
    }

    public FailoverRestrictions withFailoverAt(long time) {
        return new FailoverRestrictions(pauses, cooldownUntil, cooldownCause, time, avoidedDataCentres);
    }

    public FailoverRestrictions withoutCooldown() {
        return new FailoverRestrictions(pauses, 0, null, lastFailoverAt, avoidedDataCentres);
    }

    /**
     * Returns the end of a server's maintenance or of the cluster's pause; 0 for none. The time may have passed.
     *
     * @param server null for the cluster
     */
    public long pausedUntil(@Nullable HostPort server) {
        return pauseOf(server).until();
    }

    /** As {@link #pausedUntil}, with the caller and the reason; {@link Pause#NONE} for none. */
    public Pause pauseOf(@Nullable HostPort server) {
        for (Pause each : pauses) {
            if (Objects.equals(each.server(), server)) {
                return each;
            }
        }
        return Pause.NONE;
    }
}
