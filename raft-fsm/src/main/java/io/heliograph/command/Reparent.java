package io.heliograph.command;

import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A switchover or failover of a monitored cluster, running or completed. It is part of the replicated state, so that a new leader resumes
 * it.
 *
 * @param id log index of the command that began it; 0 until that command is applied
 * @param to the new master; equal to {@code from} until an automatic failover has chosen its candidate, and after an abort
 * @param earlierMaster the old master of an unfinished previous reparent, from which servers may still replicate; null for none
 * @param witnesses for a manual failover, the servers that were reachable when it began: each must report its GTID set before a
 *     candidate is promoted
 * @param semiSync the semi-sync settings for the new master
 * @param unrepointed servers that do not replicate from the new master: until {@link Phase#DONE}, replicas that the operator had stopped
 *     and that stay stopped; then, servers with errant transactions
 * @param samples for an automatic failover, the old master's GTID positions of its last minute, oldest first
 * @param reason for the history; after an abort, its cause
 * @param by the caller; may be empty
 */
public record Reparent(
        long id,
        Kind kind,
        HostPort from,
        HostPort to,
        Phase phase,
        @Nullable HostPort earlierMaster,
        List<HostPort> witnesses,
        SemiSync semiSync,
        List<HostPort> unrepointed,
        List<Sample> samples,
        String reason,
        String by) {

    /** Type of operation, with its number in the log. */
    public enum Kind {
        /** Planned: the old master is reachable, and no data is lost. */
        SWITCHOVER(1),
        /** The operator has declared the old master dead. */
        MANUAL_FAILOVER(2),
        /** The nodes consider the old master dead. Applications may still reach it. */
        AUTOMATIC_FAILOVER(3);

        private final int wireId;

        Kind(int wireId) {
            this.wireId = wireId;
        }

        int wireId() {
            return wireId;
        }
    }

    /** Phase of a reparent, with its number in the log. */
    public enum Phase {
        /** No server of the cluster may be made writable. */
        DEMOTING(1),
        /** The published master may be made writable, and no other server. */
        PROMOTING(2),
        /** Every server has been repointed, or has errant transactions. */
        DONE(3);

        private final int wireId;

        Phase(int wireId) {
            this.wireId = wireId;
        }

        int wireId() {
            return wireId;
        }
    }

    /**
     * The GTID position of a master at one time.
     *
     * @param time in milliseconds since 1970
     * @param position as in {@link KnownServer}
     */
    public record Sample(long time, String position) {}

    public Reparent {
        witnesses = Monitoring.sorted(witnesses);
        unrepointed = Monitoring.sorted(unrepointed);
        samples = List.copyOf(samples);
        if (reason.length() > Command.MAX_REASON) {
            throw new IllegalArgumentException("a reason has at most " + Command.MAX_REASON + " characters");
        }
    }

    public boolean isFailover() {
        return kind != Kind.SWITCHOVER;
    }

    /**
     * Returns this reparent as the command at {@code index} records it.
     *
     * @param last the previous reparent; null for none
     */
    public Reparent begun(long index, String caller, @Nullable Reparent last) {
        HostPort unfinished = last != null && last.phase == Phase.PROMOTING ? last.from : null;
        return with(index, to, phase, unfinished, unrepointed, samples, reason, caller);
    }

    /** Enters {@link Phase#PROMOTING}, and drops the samples. */
    public Reparent promoting(HostPort master, String why) {
        return with(id, master, Phase.PROMOTING, earlierMaster, unrepointed, List.of(), why, by);
    }

    public Reparent done(List<HostPort> errantServers) {
        return with(id, to, Phase.DONE, earlierMaster, errantServers, samples, reason, by);
    }

    private Reparent with(
            long nextId,
            HostPort nextTo,
            Phase next,
            @Nullable HostPort nextEarlierMaster,
            List<HostPort> nextUnrepointed,
            List<Sample> nextSamples,
            String nextReason,
            String nextBy) {
        return new Reparent(
                nextId,
                kind,
                from,
                nextTo,
                next,
                nextEarlierMaster,
                witnesses,
                semiSync,
                nextUnrepointed,
                nextSamples,
                nextReason,
                nextBy);
    }
}
