package io.heliograph.command.failover;

import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the log records about one server. It is part of the {@link RoleState}. Immutable.
 *
 * <p>Its parts are small, independent types instead of flags, so that they cannot contradict each other. A replaced
 * master, a rebuilt server and a replica that has missed a failover are all unchecked until their comparison, and then
 * either rejoin or are diverged. The old master of a switchover stays consistent, and rejoins at once.
 */
public record ServerState(
        Identity identity,
        Verdict verdict,
        SemiSyncRole semiSyncRole,
        UnseenAcks unseenAcks,
        Replacement replacement,
        PendingWork pending,
        Data data,
        @Nullable Displacement displacement) {

    /** The state of a server about which nothing is recorded. */
    public static final ServerState INITIAL = new ServerState(
            new Identity("", "", ""),
            Verdict.CONSISTENT,
            SemiSyncRole.OUTSIDE,
            UnseenAcks.NONE,
            Replacement.NONE,
            new PendingWork(Rejoin.NONE, false, false, false),
            new Data(Completeness.COMPLETE, NoLossProof.UNPROVEN, MissingSchemas.NOT_COMPARED, null),
            null);

    /**
     * @param id its {@code server_uuid} on MySQL, or {@code server_id} on MariaDB; empty until a leader has compared it
     *     with the master
     * @param acceptedGtids the transactions with that id which are part of the cluster's history
     * @param runId the {@link KnownServer#runId} of the process that this state is about; empty if unknown
     */
    public record Identity(String id, String acceptedGtids, String runId) {}

    /** Whether a replica is in the semi-sync set, and so may send ACKs. The master never is. */
    public sealed interface SemiSyncRole {

        SemiSyncRole OUTSIDE = new Outside();

        record Outside() implements SemiSyncRole {}

        /**
         * @param isVerified false if it may have lost writes that it had acknowledged, by a restart or with its relay
         *     log
         * @param relayLog the relay log in which it keeps what it acknowledges
         */
        record Inside(boolean isVerified, RelayLog relayLog) implements SemiSyncRole {}
    }

    /**
     * What tells whether a server can send ACKs while the leader does not reach it.
     *
     * @param formerSources earlier masters from which it has not been repointed; sorted. It is in the semi-sync set
     *     again if one of them is promoted
     * @param startsWithAcks whether its last process started with ACKs on, so that the next process may, too
     * @param wasIgnoredByFailover whether it had vanished at a failover, and has not been compared and repointed since
     */
    public record UnseenAcks(
            List<HostPort> formerSources, boolean startsWithAcks, Absence absence, boolean wasIgnoredByFailover) {

        static final UnseenAcks NONE = new UnseenAcks(List.of(), false, Absence.NONE, false);

        public UnseenAcks {
            formerSources = Monitoring.sorted(formerSources);
        }
    }

    /** Why the leader does not wait for a replica that it cannot reach. */
    public enum Absence {
        NONE,
        /** The operator has declared it stopped. */
        DECLARED_STOPPED,
        /** Neither the nodes nor the current master have heard from it, so it is assumed to send no ACKs. */
        VANISHED
    }

    /** Whether the server is an old master that has not rejoined. */
    public enum Replacement {
        NONE,
        /** No leader has seen it read-only since it was replaced. */
        UNFENCED,
        FENCED
    }

    /**
     * Marks an old master that a publication has replaced, without a reparent. Unlike a {@link Replacement}, it may be
     * the real master, and the published one a copy. So it is fenced only on evidence, and neither rejoins nor is
     * rebuilt. The mark ends when it replicates.
     */
    public enum Displacement {
        DUE,
        /** A leader may have made it read-only. If it is published again, the leader undoes that. */
        FENCED;

        /** The {@link FormatLevel} from which the state machine sets it. */
        public static final int LEVEL = 2;
    }

    /**
     * The changes of its replication that any leader completes.
     *
     * @param startsReceiver whether the leader is to start its receiver. Any other stopped receiver is left to the
     *     operator
     * @param startsApplier the same for its applier
     * @param isBelowDonor whether a failover has chosen a donor as its source. Unlike an intermediate master, a donor
     *     is not kept
     */
    public record PendingWork(Rejoin rejoin, boolean startsReceiver, boolean startsApplier, boolean isBelowDonor) {}

    /** Whether a server is to be repointed to the master: an old master, its replicas, or an orphan. */
    public enum Rejoin {
        NONE,
        DUE,
        /** It must first apply transactions that the master has purged from its binary log. */
        NEEDS_PURGED
    }

    /**
     * What is known about its data besides the verdict.
     *
     * @param rebuild the running or last one; null for none
     */
    public record Data(
            Completeness completeness,
            NoLossProof noLossProof,
            MissingSchemas missingSchemas,
            @Nullable Rebuild rebuild) {}

    /** Whether a {@link Rebuild} may have erased its data. */
    public enum Completeness {
        COMPLETE,
        /** Only a rebuild that finishes, or the operator, ends this. */
        INCOMPLETE,
        /** Incomplete, and a clone that is no longer wanted may still be running. */
        ABANDONED_CLONE
    }

    /**
     * The stages of the proof that no application was told of the transactions that only this server has. A lossless
     * failover is not enough, because a server can release a commit that has no ACK.
     */
    public sealed interface NoLossProof {

        NoLossProof UNPROVEN = new Unproven();

        /** What the evidence shows so far. */
        LossFinding finding();

        record Unproven() implements NoLossProof {
            @Override
            public LossFinding finding() {
                return LossFinding.UNKNOWN;
            }
        }

        /**
         * A lossless failover has replaced the server, and no leader has seen it read-only.
         *
         * @param mayHaveKilledClients whether a fence may have begun, which raises the count of commits without an ACK
         * @param baseline that count while the new master still had all of this server's transactions; null if unknown
         * @param hasIgnoredReplica whether the failover has assumed that a vanished replica sent no ACK
         */
        record UntilFenced(
                boolean mayHaveKilledClients, @Nullable Long baseline, boolean hasIgnoredReplica)
                implements NoLossProof {
            @Override
            public LossFinding finding() {
                return LossFinding.UNKNOWN;
            }
        }

        /**
         * The server is read-only, and nothing shows that it has released a commit.
         *
         * @param fencedGtids its GTID set when a leader first saw it read-only; the proof covers no later write
         * @param isProven false if the count of commits without an ACK is missing, or was reset
         */
        record Fenced(String fencedGtids, boolean isProven) implements NoLossProof {
            @Override
            public LossFinding finding() {
                return isProven ? LossFinding.NOT_ACKNOWLEDGED : LossFinding.UNKNOWN;
            }
        }

        /**
         * A replica may have extra transactions of a master that a lossless failover has replaced.
         *
         * @param coveredGtids those that an automatic rebuild may erase; empty while that master's finding is awaited
         */
        record Shared(HostPort oldMaster, String coveredGtids) implements NoLossProof {
            @Override
            public LossFinding finding() {
                return LossFinding.UNKNOWN;
            }
        }

        /**
         * Commits have completed without the ACK of the semi-sync set, and the server has transactions that the cluster
         * lacks.
         *
         * @param isReviewed whether the operator has run {@code heliograph acknowledge} since
         */
        record Refuted(boolean isReviewed) implements NoLossProof {
            @Override
            public LossFinding finding() {
                return LossFinding.POSSIBLY_ACKNOWLEDGED;
            }
        }
    }

    // ---- identity and verdict

    public String runId() {
        return identity.runId;
    }

    public boolean isDiverged() {
        return verdict instanceof Verdict.Diverged;
    }

    /** Whether the leader is to repair the errant transactions of its verdict. */
    public boolean awaitsRepair() {
        return verdict instanceof Verdict.Diverged diverged && diverged.cause() == Verdict.Cause.ACCEPTED_TRANSACTIONS;
    }

    public boolean isUnchecked() {
        return verdict instanceof Verdict.Unchecked;
    }

    public ServerState withRunId(String runId) {
        return with(new Identity(identity.id, identity.acceptedGtids, runId));
    }

    public ServerState withId(String id, String acceptedGtids) {
        return with(new Identity(id, acceptedGtids, identity.runId));
    }

    /** The operator has checked its data. A difference that the next comparison still finds makes it diverged again. */
    public ServerState acceptedByOperator() {
        return withId(
                        identity.id,
                        isDiverged() ? union(identity.acceptedGtids, verdict.gtids()) : identity.acceptedGtids)
                .with(Verdict.CONSISTENT)
                .with(Completeness.COMPLETE)
                .withMissingSchemas(missingSchemas().accepted())
                .withAcknowledgedRebuild();
    }

    public boolean hasUnacknowledgedRebuild() {
        Rebuild last = rebuild();
        return last != null && last.isUnacknowledged();
    }

    ServerState withAcknowledgedRebuild() {
        Rebuild last = rebuild();
        return last == null ? this : withRebuild(last.withUnacknowledged(false));
    }

    /** Adds GTIDs that the server may hold. It becomes unchecked, unless it is diverged. */
    ServerState suspectedOf(String gtids) {
        return withSuspectGtids(union(verdict.gtids(), gtids));
    }

    /** Replaces the GTIDs of its verdict. It becomes unchecked, unless it is diverged. */
    public ServerState withSuspectGtids(String gtids) {
        return with(
                verdict instanceof Verdict.Diverged diverged
                        ? diverged.withGtids(gtids)
                        : new Verdict.Unchecked(gtids));
    }

    /** Diverged by {@link Verdict.Cause#DUPLICATE_ID}. The GTIDs of its verdict stay. */
    public ServerState withDuplicateId() {
        return with(new Verdict.Diverged(Verdict.Cause.DUPLICATE_ID, verdict().gtids()));
    }

    /** The notation of GTID sets allows an origin to appear twice. */
    private static String union(String gtids, String others) {
        return gtids.isEmpty() || others.isEmpty() ? gtids + others : gtids + "," + others;
    }

    // ---- semi-sync

    public boolean isInSemiSyncSet() {
        return semiSyncRole instanceof SemiSyncRole.Inside;
    }

    /** False outside the semi-sync set. */
    public boolean isUnverified() {
        return semiSyncRole instanceof SemiSyncRole.Inside inside && !inside.isVerified;
    }

    /** {@link RelayLog#EMPTY} outside the semi-sync set. */
    public RelayLog relayLog() {
        return semiSyncRole instanceof SemiSyncRole.Inside inside ? inside.relayLog : RelayLog.EMPTY;
    }

    public List<HostPort> formerSources() {
        return unseenAcks.formerSources;
    }

    public boolean startsWithAcks() {
        return unseenAcks.startsWithAcks;
    }

    public boolean isDeclaredStopped() {
        return unseenAcks.absence == Absence.DECLARED_STOPPED;
    }

    public boolean hasVanished() {
        return unseenAcks.absence == Absence.VANISHED;
    }

    public boolean wasIgnoredByFailover() {
        return unseenAcks.wasIgnoredByFailover;
    }

    public boolean isInSetOrVanished() {
        return isInSemiSyncSet() || hasVanished();
    }

    /** Whether the operator's declaration that it is stopped would change anything. */
    public boolean awaitsDeclaration() {
        return isInSetOrVanished() && !isDeclaredStopped();
    }

    /** A replica that enters the set is verified, because it has acknowledged nothing yet. */
    public ServerState inSemiSyncSet(boolean isInside) {
        return with(isInside ? new SemiSyncRole.Inside(!isUnverified(), relayLog()) : SemiSyncRole.OUTSIDE);
    }

    /** Has no effect outside the semi-sync set. */
    public ServerState withVerified(boolean isVerified) {
        return isInSemiSyncSet() ? with(new SemiSyncRole.Inside(isVerified, relayLog())) : this;
    }

    /** Has no effect outside the semi-sync set. */
    public ServerState withRelayLog(RelayLog relayLog) {
        return isInSemiSyncSet() ? with(new SemiSyncRole.Inside(!isUnverified(), relayLog)) : this;
    }

    public ServerState withFormerSources(List<HostPort> sources) {
        return with(new UnseenAcks(sources, startsWithAcks(), unseenAcks.absence, wasIgnoredByFailover()));
    }

    public ServerState withStartsWithAcks(boolean starts) {
        return with(new UnseenAcks(formerSources(), starts, unseenAcks.absence, wasIgnoredByFailover()));
    }

    public ServerState withIgnoredByFailover(boolean wasIgnored) {
        return with(new UnseenAcks(formerSources(), startsWithAcks(), unseenAcks.absence, wasIgnored));
    }

    public ServerState with(Absence next) {
        return with(new UnseenAcks(formerSources(), startsWithAcks(), next, wasIgnoredByFailover()));
    }

    /** Forgets all about its ACKs. Only a replaced master keeps its process, for the fence. */
    ServerState withoutSemiSync() {
        return with(SemiSyncRole.OUTSIDE).with(UnseenAcks.NONE).withRunId(isReplaced() ? runId() : "");
    }

    // ---- replacement and pending work

    public boolean isReplaced() {
        return replacement != Replacement.NONE;
    }

    public boolean isDisplaced() {
        return displacement != null;
    }

    /** Whether it was the master, and has not replicated since. Also true of a master whose fence is to be undone. */
    public boolean isOldMaster() {
        return isReplaced() || isDisplaced();
    }

    public ServerState withDisplacement(@Nullable Displacement next) {
        return new ServerState(identity, verdict, semiSyncRole, unseenAcks, replacement, pending, data, next);
    }

    public boolean isUnfenced() {
        return replacement == Replacement.UNFENCED;
    }

    public boolean mustRejoin() {
        return pending.rejoin != Rejoin.NONE;
    }

    public boolean needsPurged() {
        return pending.rejoin == Rejoin.NEEDS_PURGED;
    }

    public boolean startsReceiver() {
        return pending.startsReceiver;
    }

    public boolean startsApplier() {
        return pending.startsApplier;
    }

    public boolean isBelowDonor() {
        return pending.isBelowDonor;
    }

    /** Whether the leader must reconcile its cluster even without automatic failover. */
    boolean hasPendingWork() {
        return isOldMaster()
                || isUnchecked()
                || awaitsRepair()
                || mustRejoin()
                || startsReceiver()
                || startsApplier()
                || hasAbandonedClone()
                || hasUnrefutedNoLossProof()
                || (data.rebuild != null && data.rebuild.isRunning());
    }

    /** Has no effect unless it is a replaced master. */
    public ServerState fenced() {
        return isReplaced() ? with(Replacement.FENCED) : this;
    }

    public ServerState withRejoin(boolean isDue) {
        return isDue == mustRejoin() ? this : with(isDue ? Rejoin.DUE : Rejoin.NONE);
    }

    /** Has no effect unless it {@link #mustRejoin}. */
    public ServerState withNeedsPurged(boolean needs) {
        return mustRejoin() ? with(needs ? Rejoin.NEEDS_PURGED : Rejoin.DUE) : this;
    }

    public ServerState withStartsReceiver(boolean starts) {
        return with(new PendingWork(pending.rejoin, starts, startsApplier(), isBelowDonor()));
    }

    public ServerState withStartsApplier(boolean starts) {
        return with(new PendingWork(pending.rejoin, startsReceiver(), starts, isBelowDonor()));
    }

    public ServerState withBelowDonor(boolean isBelow) {
        return with(new PendingWork(pending.rejoin, startsReceiver(), startsApplier(), isBelow));
    }

    /** It is to be repointed to the master, and both its threads are to be started. */
    public ServerState rejoining() {
        return withRejoin(true).withStartsReceiver(true).withStartsApplier(true);
    }

    /** It is neither repointed nor started. */
    public ServerState withoutRepointing() {
        return with(new PendingWork(Rejoin.NONE, false, false, isBelowDonor()));
    }

    // ---- data

    public boolean isIncomplete() {
        return data.completeness != Completeness.COMPLETE;
    }

    public boolean hasAbandonedClone() {
        return data.completeness == Completeness.ABANDONED_CLONE;
    }

    /** Whether a lossless failover has replaced it, and no evidence contradicts that; see {@link NoLossProof}. */
    public boolean hasUnrefutedNoLossProof() {
        return data.noLossProof instanceof NoLossProof.UntilFenced || data.noLossProof instanceof NoLossProof.Fenced;
    }

    /** Whether its proof is {@link NoLossProof.Refuted}, and the operator has yet to acknowledge that. */
    public boolean hasUnreviewedLoss() {
        return data.noLossProof instanceof NoLossProof.Refuted refuted && !refuted.isReviewed;
    }

    public NoLossProof noLossProof() {
        return data.noLossProof;
    }

    public MissingSchemas missingSchemas() {
        return data.missingSchemas;
    }

    public @Nullable Rebuild rebuild() {
        return data.rebuild;
    }

    public ServerState withIncomplete(boolean isIncomplete) {
        return isIncomplete == isIncomplete()
                ? this
                : with(isIncomplete ? Completeness.INCOMPLETE : Completeness.COMPLETE);
    }

    public ServerState withMissingSchemas(MissingSchemas next) {
        return with(new Data(data.completeness, data.noLossProof, next, data.rebuild));
    }

    public ServerState withRebuild(@Nullable Rebuild next) {
        return with(new Data(data.completeness, data.noLossProof, data.missingSchemas, next));
    }

    // ---- copies

    public ServerState with(Completeness next) {
        return with(new Data(next, data.noLossProof, data.missingSchemas, data.rebuild));
    }

    /** Keeps an unreviewed loss, so that neither a rebuild nor a change of master hides it. */
    public ServerState with(NoLossProof next) {
        return hasUnreviewedLoss() && !(next instanceof NoLossProof.Refuted)
                ? this
                : with(new Data(data.completeness, next, data.missingSchemas, data.rebuild));
    }

    private ServerState with(Rejoin next) {
        return with(new PendingWork(next, startsReceiver(), startsApplier(), isBelowDonor()));
    }

    private ServerState with(Identity next) {
        return new ServerState(next, verdict, semiSyncRole, unseenAcks, replacement, pending, data, displacement);
    }

    public ServerState with(Verdict next) {
        return new ServerState(identity, next, semiSyncRole, unseenAcks, replacement, pending, data, displacement);
    }

    private ServerState with(SemiSyncRole next) {
        return new ServerState(identity, verdict, next, unseenAcks, replacement, pending, data, displacement);
    }

    private ServerState with(UnseenAcks next) {
        return new ServerState(identity, verdict, semiSyncRole, next, replacement, pending, data, displacement);
    }

    public ServerState with(Replacement next) {
        return new ServerState(identity, verdict, semiSyncRole, unseenAcks, next, pending, data, displacement);
    }

    private ServerState with(PendingWork next) {
        return new ServerState(identity, verdict, semiSyncRole, unseenAcks, replacement, next, data, displacement);
    }

    private ServerState with(Data next) {
        return new ServerState(identity, verdict, semiSyncRole, unseenAcks, replacement, pending, next, displacement);
    }
}
