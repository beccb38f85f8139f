package io.heliograph.command.failover;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.net.HostPort;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A switchover or failover of a monitored cluster, running or completed. It is part of the replicated state, so that a
 * new leader resumes it.
 *
 * @param id log index of the command that began it; 0 until that command is applied
 * @param to the new master; equal to {@code from} until a failover without a named candidate has chosen one, and after
 *     a rollback or an abort before the promotion
 * @param earlierMasters the masters that unfinished previous reparents have replaced, newest first. They may return
 *     writable, and servers may still replicate from them
 * @param reason for the history; after a rollback, its cause. Empty after an abort that kept the old master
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
        Baseline baseline,
        Progress progress,
        String reason,
        String by,
        List<Step> timeline) {

    /**
     * A longer timeline drops the oldest step of its most frequent type, so that the promotion and the end are always
     * kept.
     */
    public static final int MAX_STEPS = 100;

    /** Type of operation. */
    public enum Kind {
        /** Planned: the old master is reachable, and no data is lost. */
        SWITCHOVER,
        /** The operator has declared the old master dead. No transaction of a reachable replica is lost. */
        MANUAL_FAILOVER,
        /** The nodes consider the old master dead. Applications may still reach it. */
        AUTOMATIC_FAILOVER,
        /** As {@link #MANUAL_FAILOVER}, but the operator accepts the loss of whatever the candidate lacks. */
        FORCED_FAILOVER,
        /** As {@link #SWITCHOVER}, but the pre-failover hook cannot veto. */
        FORCED_SWITCHOVER;

        public boolean isFailover() {
            return this != SWITCHOVER && this != FORCED_SWITCHOVER;
        }
    }

    /** Phase of a reparent, in order. */
    public enum Phase {
        /** No server of the cluster may be made writable. */
        DEMOTING,
        /** The published master may be made writable, and no other server. */
        PROMOTING,
        /** The promotion is finished, and is never repeated. The other servers become replicas of the new master. */
        REPOINTING,
        /**
         * The reachable servers have been repointed, or the operator has aborted the reparent. {@link RoleState} has
         * what remains to do.
         */
        DONE
    }

    /**
     * What was true when the reparent began, and cannot be read from the servers later.
     *
     * @param semiSync the semi-sync settings of the old master, which the new one inherits
     * @param isAsynchronous whether commits can complete without ACKs despite these settings, for example after a short
     *     timeout
     * @param witnesses for a manual failover, the servers that were reachable: each must report its GTID set before a
     *     promotion
     * @param runningReceivers replicas whose receiver is to run afterwards; one that the operator had stopped stays
     *     stopped
     * @param runningAppliers the same for the applier
     * @param minimumGtids for an automatic failover with asynchronous replication, the GTID set that a candidate needs
     *     to stay within the maximum data loss; otherwise empty
     */
    public record Baseline(
            SemiSync semiSync,
            boolean isAsynchronous,
            List<HostPort> witnesses,
            List<HostPort> runningReceivers,
            List<HostPort> runningAppliers,
            String minimumGtids) {

        public static final Baseline NONE = new Baseline(SemiSync.NONE, false, List.of(), List.of(), List.of(), "");

        public Baseline {
            witnesses = Monitoring.sorted(witnesses);
            runningReceivers = Monitoring.sorted(runningReceivers);
            runningAppliers = Monitoring.sorted(runningAppliers);
        }
    }

    /** Something that stays true for the rest of a reparent. */
    public enum Fact {
        /** A node has the pre-failover hook, so that a leader without it must not continue. */
        NEEDS_PRE_FAILOVER,
        PRE_FAILOVER_SUCCEEDED,
        /** As {@link #NEEDS_PRE_FAILOVER}, for the fence hook. */
        NEEDS_FENCE,
        /** The fence hook has stopped or isolated the old master. */
        FENCE_SUCCEEDED,
        /** This lossless failover is beyond the {@link FailoverLimit}, and does not run the fence hook. */
        SKIPS_FENCE,
        /** The operator has asked that no hook run. */
        SKIPS_HOOKS,
        /**
         * The leader may have changed a server, or started the fence hook. Until then, a pause ends an automatic
         * failover.
         */
        UNDER_WAY,
        /**
         * It began with a reachable, read-only master, and was not counted towards the limit. If that master dies,
         * another failover replaces it.
         */
        REPROMOTION,
        /** The operator has forced a failover to a replica that could not apply its relay log at that time. */
        DISCARDS_RELAY_LOG,
        /** The operator has named a data centre, and the preflight has chosen the candidate there. */
        CHOSEN_IN_DATA_CENTRE
    }

    /**
     * What a later leader, or another node, needs to know. The timeline tells the operator of it, but can drop steps.
     *
     * @param facts in the order of their declaration
     * @param postPromoteFailure null until that hook has ended; empty if it succeeded; otherwise one line for the
     *     operator
     * @param waitingFor null while the reparent makes progress
     */
    public record Progress(
            Set<Fact> facts,
            @Nullable String postPromoteFailure,
            @Nullable Wait waitingFor) {

        public static final Progress NONE = of();

        public Progress {
            facts = Collections.unmodifiableSet(new TreeSet<>(facts));
        }

        public static Progress of(Fact... facts) {
            return new Progress(Set.of(facts), null, null);
        }

        /** Adds what the leader has learned since, and replaces what it waits for. */
        public Progress with(Progress later) {
            Set<Fact> all = new TreeSet<>(facts);
            all.addAll(later.facts);
            return new Progress(
                    all, postPromoteFailure == null ? later.postPromoteFailure : postPromoteFailure, later.waitingFor);
        }
    }

    /**
     * What a reparent waits for.
     *
     * @param name the name of the blocker in the API, such as {@code hook-veto}
     * @param server null for the cluster
     */
    public record Wait(String name, @Nullable HostPort server, String message, Remedy remedy) {}

    /**
     * @throws IllegalArgumentException if the reason is too long
     */
    public Reparent {

        earlierMasters = List.copyOf(earlierMasters);

        timeline = List.copyOf(timeline);
        if (reason.length() > Step.MAX_REASON) {
            throw new IllegalArgumentException("a reason has at most " + Step.MAX_REASON + " characters");
        }
    }

    /** A reparent for {@code Command.BeginReparent}. */
    public static Reparent of(Kind kind, HostPort from, HostPort to, Baseline baseline, String reason) {
        return new Reparent(
                0, kind, from, to, Phase.DEMOTING, List.of(), baseline, Progress.NONE, reason, "", List.of());
    }

    public boolean isFailover() {
        return kind.isFailover();
    }

    /** The reason for the operator to read. It also covers an abort. The state machine never calls this. */
    public String explanation() {
        return reason.isEmpty()
                ? Step.first(Step.Type.ABORTED, timeline).map(Step::text).orElse("")
                : reason;
    }

    public boolean has(Fact fact) {
        return progress.facts.contains(fact);
    }

    /** Whether a hook can still block it, so that it begins without withdrawing the master. */
    public boolean needsHook() {
        return has(Fact.NEEDS_PRE_FAILOVER) || (has(Fact.NEEDS_FENCE) && !has(Fact.SKIPS_FENCE));
    }

    public Reparent with(Fact fact) {
        return with(Progress.of(fact));
    }

    /**
     * Returns the semi-sync settings that a safety rule may rely on; {@link Baseline#semiSync} has those that follow
     * the role.
     */
    public SemiSync semiSync() {
        return baseline.isAsynchronous() ? SemiSync.NONE : baseline.semiSync();
    }

    /**
     * Returns this reparent as the command at {@code index} records it.
     *
     * @param last the previous reparent; null for none
     * @param unfinished the {@link #earlierMasters}
     */
    public Reparent begun(long index, String caller, @Nullable Reparent last, List<HostPort> unfinished) {
        // a failover that replaces a blocked one continues its outage
        List<Step> outage = last == null || last.phase != Phase.DEMOTING
                ? List.of()
                : Step.startOfOutage(last.timeline).stream().toList();
        return new Reparent(index, kind, from, to, phase, unfinished, baseline, progress, reason, caller, outage)
                .with(timeline);
    }

    /** Whether the master is promoted, but has not been seen to be able to commit. */
    public boolean awaitsFirstCommit() {
        return phase == Phase.REPOINTING
                && Step.first(Step.Type.WRITES_RESUMED, timeline).isEmpty();
    }

    /** Enters {@link Phase#PROMOTING}. */
    public Reparent promoting(HostPort master, String why) {
        return new Reparent(
                id,
                kind,
                from,
                master,
                Phase.PROMOTING,
                earlierMasters,
                baseline,
                progress.with(Progress.NONE),
                why,
                by,
                timeline);
    }

    public Reparent in(Phase next) {
        return new Reparent(
                id, kind, from, to, next, earlierMasters, baseline, progress.with(Progress.NONE), reason, by, timeline);
    }

    /** Adds facts, and replaces what it waits for. */
    public Reparent with(Progress later) {
        return new Reparent(
                id, kind, from, to, phase, earlierMasters, baseline, progress.with(later), reason, by, timeline);
    }

    /** Replaces the {@link Baseline#semiSync}. */
    public Reparent with(SemiSync semiSync) {
        Baseline next = new Baseline(
                semiSync,
                baseline.isAsynchronous,
                baseline.witnesses,
                baseline.runningReceivers,
                baseline.runningAppliers,
                baseline.minimumGtids);
        return new Reparent(id, kind, from, to, phase, earlierMasters, next, progress, reason, by, timeline);
    }

    /** Removes replicas from the {@link Baseline#runningReceivers} and the {@link Baseline#runningAppliers}. */
    public Reparent withoutRunningThreadsOf(List<HostPort> replicas) {
        Baseline next = new Baseline(
                baseline.semiSync,
                baseline.isAsynchronous,
                baseline.witnesses,
                baseline.runningReceivers.stream()
                        .filter(each -> !replicas.contains(each))
                        .toList(),
                baseline.runningAppliers.stream()
                        .filter(each -> !replicas.contains(each))
                        .toList(),
                baseline.minimumGtids);
        return new Reparent(id, kind, from, to, phase, earlierMasters, next, progress, reason, by, timeline);
    }

    /** Appends to the timeline. Skips a step that it has, because a command whose outcome is unknown is repeated. */
    public Reparent with(List<Step> steps) {
        // the old and the new leader can each report the promotion
        boolean isPromoted = timeline.stream().anyMatch(step -> step.type() == Step.Type.PROMOTED);
        List<Step> all = Stream.concat(
                        timeline.stream(),
                        steps.stream().filter(step -> !isPromoted || step.type() != Step.Type.PROMOTED))
                .distinct()
                .toList();
        return new Reparent(
                id, kind, from, to, phase, earlierMasters, baseline, progress, reason, by, Step.shortened(all));
    }
}
