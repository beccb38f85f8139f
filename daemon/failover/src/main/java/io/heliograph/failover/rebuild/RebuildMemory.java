package io.heliograph.failover.rebuild;

import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.db.CopyFacts;
import io.heliograph.failover.db.CopyResult;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.SaveResult;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What one node remembers about the rebuilds of a cluster: its jobs, and their results. A save is not in the Raft log
 * on purpose. A rebuilt server reuses the GTIDs that it has lost, so that a save counts only for the process and the
 * attempt for which it was made.
 */
public final class RebuildMemory {

    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);

    /**
     * Longer than the timeout of the read, so that a server which hangs does not let the facts of the others expire.
     */
    private static final Duration FACTS_TTL = Duration.ofSeconds(8);

    /** What this node has done for one rebuild. */
    static final class Work {
        private final long rebuildId;

        /** The last job, for as long as the rebuild waits for it or for its result. */
        @Nullable
        RebuildJob job;

        /** The process of the server whose transactions were last saved. */
        String savedRun = "";

        @Nullable
        SaveResult saved;

        @Nullable
        CopyResult copied;

        Rebuild.Progress hookProgress = Rebuild.Progress.NONE;
        int jobCount;

        /** Whether the recipient and the donor are being inspected again, because nothing else delays the erasure. */
        boolean hasRenewedFacts;

        /** The permission that this node has proposed, until it starts a job. */
        Rebuild.@Nullable Erasure unusedErasure;

        /** Since when {@link RebuildCheck} has found a blocker in every round. */
        @Nullable
        Moment blockedSince;

        @Nullable
        Moment progressLoggedAt;

        @Nullable
        Moment waitingSince;

        /** What a clone had copied in the last round. */
        long clonedBytes;

        /** Since when the clone has copied nothing while its donor was unreachable. */
        @Nullable
        Moment donorLostSince;

        private Work(long rebuildId) {
            this.rebuildId = rebuildId;
        }
    }

    private final Map<HostPort, Work> work = new HashMap<>();
    private final Map<HostPort, Sample<Outcome<CopyFacts>>> facts = new HashMap<>();

    /** When this node last saw something happen to each server that makes earlier facts obsolete. */
    private final Map<HostPort, Moment> changedAt = new HashMap<>();

    /** The servers whose {@link ServerState#hasAbandonedClone} this node has carried out. */
    private final Set<HostPort> stoppedClones = new HashSet<>();

    // ---- inputs

    /** Forgets what no rebuild waits for any more. Call whenever the log or the leadership has changed. */
    public void retain(RoleState roles, Predicate<RebuildJob> isWanted) {
        stoppedClones.retainAll(roles.all(ServerState::hasAbandonedClone));
        work.keySet().retainAll(roles.rebuilding());
        for (Work each : work.values()) {
            if (each.job != null && !isWanted.test(each.job)) {
                reset(each, null);
            }
        }
    }

    public void started(RebuildJob job) {
        Work current = of(job.server(), job.rebuild());
        reset(current, job);
        current.jobCount++;
        current.unusedErasure = null;
    }

    private static void reset(Work current, @Nullable RebuildJob job) {
        current.job = job;
        current.saved = null;
        current.copied = null;
        current.donorLostSince = null;
        current.hookProgress = Rebuild.Progress.NONE;
    }

    public void saved(RebuildJob job, SaveResult result) {
        awaiting(job).ifPresent(current -> current.saved = result);
    }

    public void copied(RebuildJob job, Sample<CopyResult> result) {
        awaiting(job).ifPresent(current -> current.copied = result.value());
        changedAt.put(job.server(), result.received());
    }

    public void progressed(RebuildJob job, Rebuild.Progress progress) {
        awaiting(job).ifPresent(current -> current.hookProgress = progress);
    }

    private Optional<Work> awaiting(RebuildJob job) {
        return Optional.ofNullable(work.get(job.server())).filter(current -> job.equals(current.job));
    }

    public void inspected(HostPort server, Sample<Outcome<CopyFacts>> result) {
        facts.put(server, result);
    }

    void expireFacts(HostPort server, Moment at) {
        changedAt.put(server, at);
    }

    public void stoppedClone(HostPort server, Moment at) {
        stoppedClones.add(server);
        changedAt.put(server, at);
    }

    // ---- outputs

    Work of(HostPort server, Rebuild rebuild) {
        return work.compute(
                server,
                (unused, known) -> known != null && known.rebuildId == rebuild.id() ? known : new Work(rebuild.id()));
    }

    boolean hasStoppedClone(HostPort server) {
        return stoppedClones.contains(server);
    }

    /** The result of a recent read of this process, even a failed one; empty if there is none. */
    Optional<Outcome<CopyFacts>> facts(HostPort server, ServerStatus current, Moment now) {
        Moment changed = changedAt.get(server);
        return Optional.ofNullable(facts.get(server))
                .filter(read -> !now.isAfter(read.received().plus(FACTS_TTL.plus(restAfter(read.value()))))
                        && (changed == null || !changed.isAfter(read.sent())))
                .map(Sample::value)
                .filter(read -> read.result()
                        .map(each -> each.runId().equals(current.runId()))
                        .orElse(true));
    }

    /** Keeps a rebuild that waits from scanning a server with very many tables all the time. */
    private static Duration restAfter(Outcome<CopyFacts> read) {
        return read.result()
                .map(each -> each.tables().scanTime().multipliedBy(10))
                .orElse(Duration.ZERO);
    }

    boolean isRefreshDue(HostPort server, ServerStatus current, Moment now) {
        return facts(server, current, now.plus(FACTS_TTL.minus(REFRESH_INTERVAL)))
                .isEmpty();
    }
}
