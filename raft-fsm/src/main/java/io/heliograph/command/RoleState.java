package io.heliograph.command;

import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the leader's reconciler keeps in the Raft log about a monitored cluster, so that any later leader can continue:
 * the semi-sync set, whether it protects the cluster, and the work that is pending on each server. Immutable.
 *
 * <p>The invariant: <b>while the cluster is {@link Protection#PROTECTED}, the {@link Flag#MEMBER}s include every
 * replica that can hold the only copy of an acknowledged write.</b>
 *
 * @param version counts the changes, and the reparents that have begun. A command that is based on another version
 *     changes nothing
 * @param servers has no entry for a server about which there is nothing to record
 */
public record RoleState(long version, Protection protection, Map<HostPort, Server> servers) {

    public static final RoleState NONE = new RoleState(0, Protection.UNPROTECTED, Map.of());

    /** Whether an automatic failover may rely on semi-sync ACKs. Each value has a fixed number in the log. */
    public enum Protection {
        /**
         * It may not. The leader works towards {@link #PROTECTED}. Also the value for a cluster without lossless
         * automatic failover.
         */
        UNPROTECTED(1),
        /** The master's commits wait for ACKs, and enough members have every earlier commit. */
        PROTECTED(2),
        /** Too few replicas send ACKs. Only in this state may the leader turn semi-sync off on the master. */
        COMMITTING_ALONE(3),
        /**
         * The leader makes the master read-only, disconnects the clients whose commits hang, and makes it writable
         * again.
         */
        RELEASING_COMMITS(4);

        private final int wireId;

        Protection(int wireId) {
            this.wireId = wireId;
        }

        int wireId() {
            return wireId;
        }
    }

    /** A fact about one server. Each value has a fixed number in the log. */
    public enum Flag {
        /** It is in the semi-sync set: it may send ACKs to the master. Never set for the master. */
        MEMBER(1),
        /** This member may have lost writes that it had acknowledged: it has restarted, or discarded its relay log. */
        UNVERIFIED(2),
        /**
         * Its last process started with ACKs on, so that the end of that process does not prove that it will send none.
         */
        STARTS_WITH_ACKS(3),
        /** The operator has declared it stopped, and the leader has not reached it since. */
        DECLARED_STOPPED(4),
        /** It was the master, has been replaced, and has not rejoined. */
        REPLACED(5),
        /** No leader has seen this replaced master read-only. */
        UNFENCED(6),
        /**
         * It is to be repointed to the master: an old master, one of its replicas, an orphan, or the server of
         * {@code heliograph rejoin}.
         */
        REJOIN(7),
        /** It has transactions that the master lacks, so that it could not rejoin, or should not have been attached. */
        ERRANT(8),
        /**
         * The leader stops its receiver, or has stopped it, and any leader starts it again. Other stopped receivers are
         * the operator's.
         */
        START_RECEIVER(9),
        /** As {@link #START_RECEIVER}, for the applier. */
        START_APPLIER(10),
        /** The scheduled events of this new master have yet to be enabled. */
        ENABLE_EVENTS(11),
        /** This new master inherits semi-sync without lossless automatic failover, and has not had enough ACKs yet. */
        ENABLE_SEMI_SYNC(12),
        /**
         * Its {@link #REJOIN} waits, because it has not applied transactions that the master has purged from its binary
         * log.
         */
        NEEDS_PURGED(13),
        /**
         * It had transactions that its master had lost, or was down and may have had them, when that master began to
         * reuse their GTIDs. Only the operator can compare its data.
         */
        MAY_HAVE_DIVERGED(14),
        /**
         * A {@link Rebuild} may have erased its data, and has not finished. Only another one, or the operator's word,
         * clears this.
         */
        INCOMPLETE(15),
        /** A clone that is no longer wanted may still be running on it. */
        STOP_CLONE(16),
        /**
         * A lossless failover has replaced it, and nothing suggests that an application was told of a transaction that
         * only it has.
         */
        NO_ACKNOWLEDGED_LOSS(17),
        /** The process that such a failover replaced has been seen again, still waiting for ACKs. */
        SEEN_AWAITING_ACKS(18),
        /**
         * A failover repoints it to a donor, or has done so. Unlike an intermediate master, that source is not kept.
         */
        BELOW_DONOR(19),
        /**
         * It has transactions that its master lost in a restart, or is down and may have them. That is harmless until
         * the master accepts writes again, and reuses their GTIDs.
         */
        AHEAD_OF_MASTER(20),
        /**
         * This master may still wait indefinitely for ACKs, although lossless automatic failover has been turned off.
         * The leader clears the flag once commits cannot block.
         */
        SEMI_SYNC_LEFT_ON(21),
        /**
         * After a restart, this master may lack acknowledged commits. Either the recorded process does not flush them,
         * or a later process has shown signs of a loss.
         */
        NOT_DURABLE(22);

        private final int wireId;

        Flag(int wireId) {
            this.wireId = wireId;
        }

        int wireId() {
            return wireId;
        }
    }

    /**
     * @param runId the {@link KnownServer#runId} of the process that the flags are about; empty if unknown
     * @param relayLog the relay log in which this member keeps what it acknowledges to the master
     * @param formerSources earlier masters to which it may still send ACKs, because it has not been repointed; sorted.
     *     It is a member again if one of them is promoted
     * @param fencedGtids with {@link Flag#NO_ACKNOWLEDGED_LOSS}, its GTID set when a leader first saw it read-only;
     *     empty before that
     * @param ambiguousGtids errant transactions that it has, or may have, and whose GTIDs another server can reuse: a
     *     rebuild has erased them there, or they have that server's id. After the reuse, a comparison with the master
     *     no longer shows them
     * @param errantGtids its errant transactions that originated on other servers, as last seen. Their origin can lose
     *     them, become the master, and reuse their GTIDs while this server is down
     * @param rebuild the running or last one; null for none
     */
    public record Server(
            String runId,
            RelayLog relayLog,
            Set<Flag> flags,
            List<HostPort> formerSources,
            String fencedGtids,
            String ambiguousGtids,
            String errantGtids,
            MissingSchemas missingSchemas,
            @Nullable Rebuild rebuild) {

        static final Server NONE =
                new Server("", RelayLog.EMPTY, Set.of(), List.of(), "", "", "", MissingSchemas.NOT_COMPARED, null);

        public Server {
            flags = Collections.unmodifiableSet(copy(flags));
            formerSources = Monitoring.sorted(formerSources);
        }

        private static Set<Flag> copy(Set<Flag> flags) {
            return flags.isEmpty() ? EnumSet.noneOf(Flag.class) : EnumSet.copyOf(flags);
        }
    }

    /** The flags for which the leader reconciles a cluster even without automatic failover. */
    private static final Set<Flag> PENDING = EnumSet.complementOf(EnumSet.of(
            Flag.MEMBER,
            Flag.MAY_HAVE_DIVERGED,
            Flag.INCOMPLETE,
            Flag.BELOW_DONOR,
            Flag.UNVERIFIED,
            Flag.NOT_DURABLE,
            Flag.STARTS_WITH_ACKS,
            Flag.DECLARED_STOPPED));

    public RoleState {
        Map<HostPort, Server> kept = new HashMap<>(servers);
        kept.values().removeIf(Server.NONE::equals);
        servers = Map.copyOf(kept);
    }

    // ---- queries

    public boolean isProtected() {
        return protection == Protection.PROTECTED;
    }

    /** Never null. */
    public Server of(HostPort server) {
        return servers.getOrDefault(server, Server.NONE);
    }

    public boolean has(HostPort server, Flag flag) {
        return of(server).flags().contains(flag);
    }

    /** The servers that have this flag; sorted. */
    public List<HostPort> all(Flag flag) {
        List<HostPort> flagged = new ArrayList<>();
        servers.forEach((server, entry) -> {
            if (entry.flags().contains(flag)) {
                flagged.add(server);
            }
        });
        return Monitoring.sorted(flagged);
    }

    /** The semi-sync set; sorted. */
    public List<HostPort> members() {
        return all(Flag.MEMBER);
    }

    /** Whether a switchover, a failover or a command has left work for the leader. */
    public boolean hasPendingWork() {
        return protection == Protection.RELEASING_COMMITS
                || servers.values().stream()
                        .anyMatch(each -> !Collections.disjoint(each.flags(), PENDING)
                                || !each.ambiguousGtids().isEmpty()
                                || !each.errantGtids().isEmpty()
                                || (each.rebuild() != null && each.rebuild().isRunning()));
    }

    /** The rebuild that is running on a server. */
    public Optional<Rebuild> runningRebuild(HostPort server) {
        return Optional.ofNullable(of(server).rebuild()).filter(Rebuild::isRunning);
    }

    /** The servers on which a rebuild is running; sorted. */
    public List<HostPort> rebuilding() {
        return Monitoring.sorted(servers.keySet().stream()
                .filter(server -> runningRebuild(server).isPresent())
                .toList());
    }

    /**
     * Whether a server is being rebuilt, or is {@link Flag#INCOMPLETE}. It may then be no candidate, donor or new
     * member, and gets no reads.
     */
    public boolean isOutOfService(HostPort server) {
        return has(server, Flag.INCOMPLETE) || runningRebuild(server).isPresent();
    }

    /** The servers that have just got their copy, so that their recorded identities and positions no longer apply. */
    public List<HostPort> restartingWithCopy() {
        return rebuilding().stream()
                .filter(server -> runningRebuild(server).orElseThrow().phase() == Rebuild.Phase.RESTARTING)
                .toList();
    }

    /** Whether a rebuild has taken a server out of replication, and has not handed it back to catch up. */
    public boolean isHeldByRebuild(HostPort server) {
        return runningRebuild(server)
                .filter(rebuild -> rebuild.phase() != Rebuild.Phase.CATCHING_UP)
                .isPresent();
    }

    /** The server that this one is the donor for; empty once the copy is complete. */
    public Optional<HostPort> recipientOf(HostPort donor) {
        return rebuilding().stream()
                .filter(server -> runningRebuild(server)
                        .filter(rebuild -> rebuild.plan().donor().equals(donor)
                                && rebuild.phase().compareTo(Rebuild.Phase.COPYING) <= 0)
                        .isPresent())
                .findFirst();
    }

    // ---- copies with the same version

    public RoleState with(Protection next) {
        return new RoleState(version, next, servers);
    }

    /** Ends {@link Protection#PROTECTED}; any other value stays. */
    public RoleState unprotected() {
        return isProtected() ? with(Protection.UNPROTECTED) : this;
    }

    public RoleState with(HostPort server, Flag... flags) {
        return set(server, true, flags);
    }

    public RoleState without(HostPort server, Flag... flags) {
        return set(server, false, flags);
    }

    /** Sets or clears flags of a server. */
    public RoleState set(HostPort server, boolean isSet, Flag... flags) {
        Server before = of(server);
        Set<Flag> next = Server.copy(before.flags());
        boolean isChanged = isSet ? next.addAll(List.of(flags)) : next.removeAll(List.of(flags));
        return isChanged
                ? with(
                        server,
                        new Server(
                                before.runId(),
                                before.relayLog(),
                                next,
                                before.formerSources(),
                                before.fencedGtids(),
                                before.ambiguousGtids(),
                                before.errantGtids(),
                                before.missingSchemas(),
                                before.rebuild()))
                : this;
    }

    public RoleState withRunId(HostPort server, String runId) {
        Server old = of(server);
        return with(
                server,
                new Server(
                        runId,
                        old.relayLog,
                        old.flags,
                        old.formerSources,
                        old.fencedGtids,
                        old.ambiguousGtids,
                        old.errantGtids,
                        old.missingSchemas,
                        old.rebuild));
    }

    public RoleState withRelayLog(HostPort server, RelayLog relayLog) {
        Server old = of(server);
        return with(
                server,
                new Server(
                        old.runId,
                        relayLog,
                        old.flags,
                        old.formerSources,
                        old.fencedGtids,
                        old.ambiguousGtids,
                        old.errantGtids,
                        old.missingSchemas,
                        old.rebuild));
    }

    public RoleState withFormerSources(HostPort server, List<HostPort> sources) {
        Server old = of(server);
        return with(
                server,
                new Server(
                        old.runId,
                        old.relayLog,
                        old.flags,
                        sources,
                        old.fencedGtids,
                        old.ambiguousGtids,
                        old.errantGtids,
                        old.missingSchemas,
                        old.rebuild));
    }

    public RoleState withFencedGtids(HostPort server, String gtids) {
        Server old = of(server);
        return with(
                server,
                new Server(
                        old.runId,
                        old.relayLog,
                        old.flags,
                        old.formerSources,
                        gtids,
                        old.ambiguousGtids,
                        old.errantGtids,
                        old.missingSchemas,
                        old.rebuild));
    }

    public RoleState withAmbiguousGtids(HostPort server, String gtids) {
        Server old = of(server);
        return with(
                server,
                new Server(
                        old.runId,
                        old.relayLog,
                        old.flags,
                        old.formerSources,
                        old.fencedGtids,
                        gtids,
                        old.errantGtids,
                        old.missingSchemas,
                        old.rebuild));
    }

    public RoleState withErrantGtids(HostPort server, String gtids) {
        Server old = of(server);
        return with(
                server,
                new Server(
                        old.runId,
                        old.relayLog,
                        old.flags,
                        old.formerSources,
                        old.fencedGtids,
                        old.ambiguousGtids,
                        gtids,
                        old.missingSchemas,
                        old.rebuild));
    }

    public RoleState withMissingSchemas(HostPort server, MissingSchemas missing) {
        Server old = of(server);
        return with(
                server,
                new Server(
                        old.runId,
                        old.relayLog,
                        old.flags,
                        old.formerSources,
                        old.fencedGtids,
                        old.ambiguousGtids,
                        old.errantGtids,
                        missing,
                        old.rebuild));
    }

    public RoleState withRebuild(HostPort server, @Nullable Rebuild rebuild) {
        Server old = of(server);
        return with(
                server,
                new Server(
                        old.runId,
                        old.relayLog,
                        old.flags,
                        old.formerSources,
                        old.fencedGtids,
                        old.ambiguousGtids,
                        old.errantGtids,
                        old.missingSchemas,
                        rebuild));
    }

    /** Begins a rebuild. It continues the timeline of one that did not complete, which names the saved transactions. */
    public RoleState withNewRebuild(HostPort server, Rebuild.Plan plan, Step started) {
        Rebuild last = of(server).rebuild();
        List<Step> earlier = last == null || last.phase() == Rebuild.Phase.COMPLETED ? List.of() : last.timeline();
        return withRebuild(
                server,
                new Rebuild(version, plan, Rebuild.Phase.PREPARING, null, Rebuild.Progress.NONE, null, earlier)
                        .with(started));
    }

    /**
     * Ends the rebuild that is running on a server, if there is one, before it has completed.
     *
     * @param end of the type {@link Step.Type#ABORTED} or {@link Step.Type#FAILED}
     */
    public RoleState withEndedRebuild(HostPort server, Step end) {
        Rebuild rebuild = runningRebuild(server).orElse(null);
        if (rebuild == null) {
            return this;
        }
        Rebuild.Phase phase = end.type() == Step.Type.ABORTED ? Rebuild.Phase.ABORTED : Rebuild.Phase.FAILED;
        RoleState next =
                withCloneToStop(server).withRebuild(server, rebuild.in(phase).with(end));
        return rebuild.erasure() == null ? next : next.with(server, Flag.INCOMPLETE);
    }

    /** Sets {@link Flag#STOP_CLONE} if the server's rebuild may have started a clone. */
    public RoleState withCloneToStop(HostPort server) {
        return runningRebuild(server)
                .filter(rebuild -> rebuild.phase() == Rebuild.Phase.COPYING
                        && rebuild.plan().method() == Rebuild.Method.CLONE)
                .map(rebuild -> with(server, Flag.STOP_CLONE))
                .orElse(this);
    }

    /** For a command that has no time of its own. */
    private RoleState withAbortedRebuild(HostPort server, String cause) {
        return runningRebuild(server)
                .map(rebuild ->
                        withEndedRebuild(server, new Step(rebuild.lastStep().time(), Step.Type.ABORTED, cause)))
                .orElse(this);
    }

    private RoleState with(HostPort server, Server entry) {
        if (entry.equals(of(server))) {
            return this;
        }
        Map<HostPort, Server> next = new HashMap<>(servers);
        next.put(server, entry);
        return new RoleState(version, protection, next);
    }

    /** Forgets every other server. The cluster is no longer protected if one of those was a member. */
    public RoleState retaining(Collection<HostPort> monitored) {
        Map<HostPort, Server> next = new HashMap<>(servers);
        next.keySet().retainAll(monitored);
        RoleState kept = new RoleState(version, protection, next);
        return monitored.containsAll(members()) ? kept : kept.unprotected();
    }

    /**
     * Replaces the semi-sync set by servers about whose ACKs nothing is known.
     *
     * @param replicas empty if automatic failover no longer relies on semi-sync
     */
    public RoleState withUnverifiedMembers(Collection<HostPort> replicas) {
        RoleState next = forEach((state, server) -> state.without(
                        server, Flag.MEMBER, Flag.UNVERIFIED, Flag.STARTS_WITH_ACKS, Flag.DECLARED_STOPPED)
                .withFormerSources(server, List.of())
                .withRelayLog(server, RelayLog.EMPTY)
                .withRunId(server, has(server, Flag.REPLACED) ? of(server).runId() : ""));
        for (HostPort server : replicas) {
            next = next.set(server, !has(server, Flag.INCOMPLETE), Flag.MEMBER, Flag.UNVERIFIED);
        }
        return protection == Protection.RELEASING_COMMITS ? next : next.with(Protection.UNPROTECTED);
    }

    /**
     * What a group keeps when it is restored from an old snapshot: the {@link #restoredFacts}, the replaced masters,
     * and whether those are to rejoin. Any of them may have been promoted again since, so their processes are
     * forgotten: each is fenced only beside a published master that is writable.
     */
    public RoleState restored() {
        RoleState next = restoredFacts();
        for (HostPort server : all(Flag.REPLACED)) {
            next = next.with(server, Flag.REPLACED).set(server, has(server, Flag.REJOIN), Flag.REJOIN);
        }
        return next;
    }

    /**
     * The part of {@link #restored} that is safe without a pause: facts about a server that probes cannot rediscover.
     * They may be out of date, but without them a diverged replica could be promoted. Running rebuilds are aborted, and
     * incomplete servers stay out of service.
     */
    public RoleState restoredFacts() {
        RoleState next = NONE;
        for (HostPort server : servers.keySet()) {
            next = next.withRebuild(server, of(server).rebuild())
                    .withAmbiguousGtids(server, of(server).ambiguousGtids())
                    .withErrantGtids(server, of(server).errantGtids())
                    .withMissingSchemas(server, of(server).missingSchemas().outdated())
                    .withAbortedRebuild(server, "aborted, because the group was restored")
                    .without(server, Flag.STOP_CLONE);
            boolean isIncomplete = has(server, Flag.INCOMPLETE) || next.has(server, Flag.INCOMPLETE);
            // since the snapshot, an incomplete server may have been rebuilt and written to, and a master may have
            // reused its lost GTIDs
            boolean mayHaveDiverged =
                    isIncomplete || has(server, Flag.AHEAD_OF_MASTER) || has(server, Flag.MAY_HAVE_DIVERGED);
            next = next.set(server, isIncomplete, Flag.INCOMPLETE)
                    .set(server, mayHaveDiverged, Flag.MAY_HAVE_DIVERGED)
                    .set(server, has(server, Flag.NOT_DURABLE), Flag.NOT_DURABLE)
                    .set(server, has(server, Flag.SEMI_SYNC_LEFT_ON), Flag.SEMI_SYNC_LEFT_ON);
        }
        return next;
    }

    /**
     * Drops the work of an unfinished reparent, because the operator takes over. Replaced masters are still fenced, but
     * one that has yet to rejoin is not rebuilt automatically.
     */
    public RoleState withoutRepointing() {
        return forEach(
                (state, server) -> (has(server, Flag.REJOIN) ? state.without(server, Flag.NO_ACKNOWLEDGED_LOSS) : state)
                        .without(
                                server,
                                Flag.REJOIN,
                                Flag.NEEDS_PURGED,
                                Flag.START_RECEIVER,
                                Flag.START_APPLIER,
                                Flag.ENABLE_EVENTS,
                                Flag.ENABLE_SEMI_SYNC));
    }

    /**
     * The state for another master. The members stay, and remember the old master as a source; servers that remember
     * the new master are members again. The cluster is not protected.
     */
    public RoleState withMaster(HostPort old, HostPort master) {
        RoleState next = forEach((state, server) -> {
            List<HostPort> sources = of(server).formerSources();
            return state.without(
                            server,
                            Flag.ENABLE_EVENTS,
                            Flag.ENABLE_SEMI_SYNC,
                            Flag.NOT_DURABLE,
                            Flag.SEMI_SYNC_LEFT_ON,
                            Flag.NEEDS_PURGED,
                            Flag.NO_ACKNOWLEDGED_LOSS)
                    .withRelayLog(server, RelayLog.EMPTY)
                    // another master reuses none of the old one's GTIDs
                    .set(server, has(server, Flag.AHEAD_OF_MASTER) && master.equals(old), Flag.AHEAD_OF_MASTER)
                    .set(server, has(server, Flag.MEMBER) || sources.contains(master), Flag.MEMBER)
                    .withFormerSources(
                            server,
                            Stream.concat(sources.stream(), Stream.of(old).filter(each -> has(server, Flag.MEMBER)))
                                    .distinct()
                                    .limit(Monitoring.MAX_SERVERS)
                                    .toList());
        });
        return next.with(master, Server.NONE)
                .withRebuild(
                        master,
                        withAbortedRebuild(master, "aborted, because the server was published as the master")
                                .of(master)
                                .rebuild())
                .set(master, has(master, Flag.STARTS_WITH_ACKS), Flag.STARTS_WITH_ACKS)
                .set(master, has(old, Flag.SEMI_SYNC_LEFT_ON), Flag.SEMI_SYNC_LEFT_ON)
                .with(Protection.UNPROTECTED);
    }

    private RoleState forEach(BiFunction<RoleState, HostPort, RoleState> change) {
        RoleState next = this;
        for (HostPort server : servers.keySet()) {
            next = change.apply(next, server);
        }
        return next;
    }
}
