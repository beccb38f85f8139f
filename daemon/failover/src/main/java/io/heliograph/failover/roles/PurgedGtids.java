package io.heliograph.failover.roles;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.plan.Action;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the leader knows about the transactions that each server has executed, but can no longer send. A replica that
 * needs any of them must keep its source and its relay log. They are read apart from a server's status, and before its
 * promotion, because on MariaDB that read waits behind commits that have no ACK yet.
 */
public final class PurgedGtids {

    /** An older result does not justify discarding a relay log. */
    private static final Duration TTL = Duration.ofSeconds(10);

    /** @param known the result of the last successful read of this process; null for none */
    private record Result(
            String runId,
            Sample<Outcome<GtidSet>> read,
            @Nullable GtidSet known) {}

    private final Map<HostPort, Result> results = new HashMap<>();
    private final Set<HostPort> reading = new HashSet<>();

    /** Returns false if that server is being read already. */
    public boolean begin(Action.ReadPurged read) {
        return reading.add(read.server());
    }

    public void completed(Action.ReadPurged read, Sample<Outcome<GtidSet>> result) {
        reading.remove(read.server());
        Result last = results.get(read.server());
        GtidSet before = last != null && last.runId().equals(read.runId()) ? last.known() : null;
        results.put(
                read.server(),
                new Result(read.runId(), result, result.value().result().orElse(before)));
    }

    /** Call when a reparent begins: the operator may have purged binary logs just before. */
    public void forget() {
        results.clear();
    }

    /** The last successful result, however old: the set only grows. Empty if there is none for this process. */
    Optional<GtidSet> of(HostPort server, ProbeResult current) {
        return result(server, current).map(Result::known);
    }

    /** Whether the last read has succeeded, within the {@link #TTL}. */
    boolean isCertain(HostPort server, ProbeResult current, Moment now) {
        return isFresh(server, current, now)
                && result(server, current)
                        .flatMap(result -> result.read().value().result())
                        .isPresent();
    }

    /** Whether a read has ended within the {@link #TTL}, even if it failed. */
    boolean isFresh(HostPort server, ProbeResult current, Moment now) {
        return result(server, current)
                .filter(result -> !now.isAfter(result.read().received().plus(TTL)))
                .isPresent();
    }

    /** Whether the result would no longer be fresh if the server were promoted in a few seconds. */
    boolean expiresSoon(HostPort server, ProbeResult current, Moment now) {
        return !isFresh(server, current, now.plus(TTL.dividedBy(2)));
    }

    private Optional<Result> result(HostPort server, ProbeResult current) {
        return Optional.ofNullable(results.get(server))
                .filter(result -> result.runId().equals(current.server().runId()));
    }
}
