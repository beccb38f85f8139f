package io.heliograph.failover.topology;

import io.heliograph.command.failover.Step;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * What the replicas had not received when their master was last seen, from the evidence of all nodes. Times are ages in
 * milliseconds, by monotonic clocks.
 *
 * @param positions the master's GTID positions, newest first
 * @param deathMillis when the master was last seen. One that is isolated rather than dead has accepted writes since
 * @param possiblyWritableMillis as {@code deathMillis}, but a response in which the master was read-only does not count
 */
public record DataLoss(List<MasterEvidence.Position> positions, long deathMillis, long possiblyWritableMillis) {

    /** The nodes take turns, and together probe a master more often than this. */
    private static final long MAX_UNOBSERVED_MILLIS = 1_500;

    public static DataLoss of(List<MasterEvidence> evidence) {
        long alive =
                evidence.stream().mapToLong(MasterEvidence::aliveMillis).min().orElse(0);
        // use the earliest silence since any node last saw the master. A node that lost it before was only cut off
        long death = evidence.stream()
                .mapToLong(MasterEvidence::silentMillis)
                .filter(silent -> silent <= alive)
                .max()
                .orElse(alive);
        // greater than alive only if the last response was read-only; 0 if a node does not report it
        long possiblyWritable = evidence.stream()
                .mapToLong(MasterEvidence::possiblyWritableMillis)
                .min()
                .orElse(0);
        return new DataLoss(
                evidence.stream()
                        .flatMap(each -> each.positions().stream())
                        .sorted(Comparator.comparingLong(MasterEvidence.Position::ageMillis))
                        .toList(),
                death,
                possiblyWritable > alive ? possiblyWritable : death);
    }

    /** The period whose writes a replica may lack; empty if it has none of the known positions. */
    public Optional<Long> millis(ServerStatus replica) {
        return millisUntil(deathMillis, replica);
    }

    /** As {@link #millis}, if the master accepted writes until this long ago. */
    public Optional<Long> millisUntil(long endMillis, ServerStatus replica) {
        return positions.stream()
                .filter(each -> replica.retrieved().contains(each.gtids()))
                .findFirst()
                .map(each -> Math.max(0, each.ageMillis() - endMillis));
    }

    /** Whether a replica lacks a transaction that the master had this long ago. */
    public boolean lacksOlderThan(long ageMillis, ServerStatus replica) {
        return positions.stream()
                .filter(each -> each.ageMillis() > ageMillis)
                .limit(1)
                .anyMatch(each -> !replica.retrieved().contains(each.gtids()));
    }

    /**
     * The oldest position that a candidate may have to lose at most {@code limitMillis}; empty if none is recent
     * enough.
     */
    public Optional<GtidSet> minimum(long limitMillis) {
        return oldestWithin(deathMillis + limitMillis);
    }

    /**
     * As {@link #minimum}, but counted back from {@link #possiblyWritableMillis}.
     *
     * @return the newest position if none is recent enough; no GTIDs if none is known
     */
    public GtidSet minimumWhenPossiblyWritable(long limitMillis) {
        return oldestWithin(possiblyWritableMillis + limitMillis)
                .orElse(positions.isEmpty() ? GtidSet.NONE : positions.get(0).gtids());
    }

    private Optional<GtidSet> oldestWithin(long ageMillis) {
        return positions.stream()
                .filter(each -> each.ageMillis() <= ageMillis)
                .reduce((newer, older) -> older)
                .map(MasterEvidence.Position::gtids);
    }

    /** The transactions that the master is known to have had, and that a replica lacks. */
    public GtidSet transactions(ServerStatus replica) {
        return positions.isEmpty() ? GtidSet.NONE : positions.get(0).gtids().subtract(replica.retrieved());
    }

    /**
     * The step with which the outage of a dead master begins. Its time is known only if a node has seen the master
     * writable shortly before.
     *
     * @param millis the wall clock, in milliseconds since 1970
     */
    public Step startOfOutage(HostPort master, long millis) {
        return !positions.isEmpty() && positions.get(0).ageMillis() - deathMillis <= MAX_UNOBSERVED_MILLIS
                ? new Step(millis - deathMillis, Step.Type.WRITES_STOPPED, TimelineText.stoppedResponding(master))
                : new Step(millis - deathMillis, Step.Type.WRITES_ALREADY_STOPPED, TimelineText.outageFound(master));
    }

    public static String seconds(long millis) {
        return (millis + 999) / 1000 + " s";
    }
}
