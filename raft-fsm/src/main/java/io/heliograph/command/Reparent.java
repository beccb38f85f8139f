package io.heliograph.command;

import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A switchover or failover of a monitored cluster, running or completed. It is part of the replicated state, so that a new leader resumes
 * it.
 *
 * @param id log index of the command that began it; 0 until that command is applied
 * @param to the new master; equal to {@code from} until a failover without a named candidate has chosen one, and after a rollback or an
 *     abort before the promotion
 * @param earlierMasters the masters that unfinished previous reparents have replaced, newest first. They may return writable, and servers
 *     may still replicate from them
 * @param unfenced masters that this or an earlier failover has replaced, and that no leader has seen read-only since; each with the {@link
 *     KnownServer#run} of the process that was replaced
 * @param errantServers servers that could not rejoin, because they have errant transactions; empty until {@link Phase#DONE}
 * @param reason for the history; after a rollback, its cause
 * @param by the caller; may be empty
 * @param timeline oldest first; at most {@value #MAX_STEPS} steps
 */
public record Reparent(
        long id,
        Kind kind,
        HostPort from,
        HostPort to,
        Phase phase,
        List<HostPort> earlierMasters,
        Map<HostPort, String> unfenced,
        Baseline baseline,
        List<HostPort> errantServers,
        String reason,
        String by,
        List<Step> timeline) {

    /** A longer timeline drops the oldest step of its most frequent type, so that the promotion and the end are always kept. */
    public static final int MAX_STEPS = 100;

    /** Type of operation, with its number in the log. */
    public enum Kind {
        /** Planned: the old master is reachable, and no data is lost. */
        SWITCHOVER(1),
        /** The operator has declared the old master dead. No transaction of a reachable replica is lost. */
        MANUAL_FAILOVER(2),
        /** The nodes consider the old master dead. Applications may still reach it. */
        AUTOMATIC_FAILOVER(3),
        /** As {@link #MANUAL_FAILOVER}, but the operator accepts the loss of whatever the candidate lacks. */
        FORCED_FAILOVER(4),
        /** As {@link #SWITCHOVER}, but the pre-failover hook cannot veto. */
        FORCED_SWITCHOVER(5);

        private final int wireId;

        Kind(int wireId) {
            this.wireId = wireId;
        }

        public boolean isFailover() {
            return this != SWITCHOVER && this != FORCED_SWITCHOVER;
        }

        int wireId() {
            return wireId;
        }
    }

    /** Phase of a reparent, in order, with its number in the log. */
    public enum Phase {
        /** No server of the cluster may be made writable. */
        DEMOTING(1),
        /** The published master may be made writable, and no other server. */
        PROMOTING(2),
        /** The promotion is finished, and is never repeated. The other servers become replicas of the new master. */
        REPOINTING(4),
        /** Every server has been repointed or has errant transactions, or the operator has aborted the reparent. */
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
     * What was true when the reparent began, and cannot be read from the servers later.
     *
     * @param semiSync the semi-sync settings of the old master, which the new one inherits
     * @param isAsynchronous whether commits can complete without ACKs despite these settings, for example after a short timeout
     * @param witnesses for a manual failover, the servers that were reachable: each must report its GTID set before a promotion
     * @param stoppedReplicas replicas that the operator had stopped; they are repointed, but stay stopped
     * @param minimumGtids for an automatic failover with asynchronous replication, the GTID set that a candidate needs to stay within the
     *     maximum data loss; otherwise empty
     */
    public record Baseline(
            SemiSync semiSync,
            boolean isAsynchronous,
            List<HostPort> witnesses,
            List<HostPort> stoppedReplicas,
            String minimumGtids) {

        public static final Baseline NONE = new Baseline(SemiSync.NONE, false, List.of(), List.of(), "");

        public Baseline {
            witnesses = Monitoring.sorted(witnesses);
            stoppedReplicas = Monitoring.sorted(stoppedReplicas);
        }
    }

    /**
     * @throws IllegalArgumentException if the reason is too long
     */
    public Reparent {
        errantServers = Monitoring.sorted(errantServers);
        earlierMasters = List.copyOf(earlierMasters);
        unfenced = Map.copyOf(unfenced);
        timeline = List.copyOf(timeline);
        if (reason.length() > Command.MAX_REASON) {
            throw new IllegalArgumentException("a reason has at most " + Command.MAX_REASON + " characters");
        }
    }

    /** A reparent for {@link Command.BeginReparent}. */
    public static Reparent of(Kind kind, HostPort from, HostPort to, Baseline baseline, String reason) {
        return new Reparent(
                0, kind, from, to, Phase.DEMOTING, List.of(), Map.of(), baseline, List.of(), reason, "", List.of());
    }

    public boolean isFailover() {
        return kind.isFailover();
    }

    /** Returns the semi-sync settings that a safety rule may rely on; {@link Baseline#semiSync} has those that follow the role. */
    public SemiSync semiSync() {
        return baseline.isAsynchronous() ? SemiSync.NONE : baseline.semiSync();
    }

    /** Returns the {@link #earlierMasters} of a reparent that would begin now. */
    public List<HostPort> unfinishedMasters() {
        return phase == Phase.DONE
                ? List.of()
                : Stream.concat(Stream.of(from), earlierMasters.stream())
                        .filter(server -> !server.equals(phase == Phase.DEMOTING ? from : to))
                        .distinct()
                        .limit(Monitoring.MAX_SERVERS)
                        .toList();
    }

    /**
     * Returns this reparent as the command at {@code index} records it.
     *
     * @param last the previous reparent; null for none
     */
    public Reparent begun(long index, String caller, @Nullable Reparent last) {
        List<HostPort> unfinished = last == null ? List.of() : last.unfinishedMasters();
        // a failover that replaces a blocked one continues its outage
        List<Step> outage = last == null || last.phase != Phase.DEMOTING
                ? List.of()
                : last.timeline.stream()
                        .filter(step -> step.type() == Step.Type.WRITES_STOPPED)
                        .limit(1)
                        .toList();
        Map<HostPort, String> inherited = new HashMap<>(last == null ? Map.of() : last.unfenced);
        inherited.keySet().retainAll(unfinished);
        return new Reparent(
                        index,
                        kind,
                        from,
                        to,
                        phase,
                        unfinished,
                        inherited,
                        baseline,
                        errantServers,
                        reason,
                        caller,
                        outage)
                .with(timeline);
    }

    /**
     * Enters {@link Phase#PROMOTING}.
     *
     * @param oldRun the {@link KnownServer#run} of the old master; empty if unknown
     */
    public Reparent promoting(HostPort master, String why, String oldRun) {
        Map<HostPort, String> next = new HashMap<>(unfenced);
        if (isFailover()) {
            next.put(from, oldRun);
        }
        next.remove(master);
        return new Reparent(
                id,
                kind,
                from,
                master,
                Phase.PROMOTING,
                earlierMasters,
                next,
                baseline,
                errantServers,
                why,
                by,
                timeline);
    }

    /** Removes servers from {@link #unfenced}. */
    public Reparent withFenced(List<HostPort> servers) {
        Map<HostPort, String> next = new HashMap<>(unfenced);
        servers.forEach(next::remove);
        return new Reparent(
                id, kind, from, to, phase, earlierMasters, next, baseline, errantServers, reason, by, timeline);
    }

    public Reparent in(Phase next, List<HostPort> errant) {
        return new Reparent(id, kind, from, to, next, earlierMasters, unfenced, baseline, errant, reason, by, timeline);
    }

    /** Appends to the timeline. Skips a step that it has, because a command whose outcome is unknown is repeated. */
    public Reparent with(List<Step> steps) {
        // the old and the new leader can each report the promotion
        boolean isPromoted = timeline.stream().anyMatch(step -> step.type() == Step.Type.PROMOTED);
        List<Step> all = Stream.concat(
                        timeline.stream(),
                        steps.stream().filter(step -> !isPromoted || step.type() != Step.Type.PROMOTED))
                .distinct()
                .collect(Collectors.toCollection(ArrayList::new));
        while (all.size() > MAX_STEPS) {
            Map<Step.Type, Long> counts =
                    all.stream().collect(Collectors.groupingBy(Step::type, Collectors.counting()));

            long most = Collections.max(counts.values());
            all.remove(all.stream()
                    .filter(step -> counts.getOrDefault(step.type(), 0L) == most)
                    .findFirst()
                    .orElseThrow());
        }
        return new Reparent(
                id, kind, from, to, phase, earlierMasters, unfenced, baseline, errantServers, reason, by, all);
    }
}
