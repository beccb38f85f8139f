package io.heliograph.failover.reparent;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.Streak;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one leader remembers of one switchover or failover. A new reparent or a new term gets a new object, so that
 * everything here can be lost: the next leader finds it out again from the log and the servers.
 */
public final class Attempt {

    /**
     * A switchover that has not published its candidate after this time rolls back. It also bounds some waits of a
     * failover.
     */
    public static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** A switchover needs a candidate that applies a transaction within this time of its commit. */
    public static final Duration MAX_CATCH_UP = Duration.ofSeconds(2);

    final Streak oldMasterUnreachable = new Streak();
    /** The old master is read-only, and its GTID set is still {@link #demotedGtids}. */
    final Streak oldMasterQuiet = new Streak();
    /** No store names the old master, and no node that reaches it finds it writable. */
    final Streak fencedByPeers = new Streak();
    /** The peers have not finished fencing the old master. */
    final Streak fencingThroughPeers = new Streak();
    /** The reparent is in the phase {@code REPOINTING}. */
    final Streak repointing = new Streak();

    /** Since when the published master has been ready for its semi-sync replicas; null if it is not. */
    @Nullable
    Moment awaitsReplicasSince;

    /** The old master's position with which the candidate's lag is being measured. */
    @Nullable
    Sample<GtidSet> catchUpTarget;
    /** The old master's GTID set when it was first seen read-only. */
    @Nullable
    GtidSet demotedGtids;
    /** Why the switchover must roll back; empty if it need not. */
    String rollbackCause = "";
    /** What the peers have not fenced yet; empty for nothing. */
    String pendingFence = "";
    /** When they last responded; null for never. */
    @Nullable
    Moment peersRespondedAt;

    @Nullable
    HostPort beingFenced;

    /** Since when the old master's port has refused connections; null if it does not. */
    @Nullable
    Moment refusingSince;

    /** Whether clients of the old master could write despite {@code read_only}. */
    boolean hasPrivilegedUsers;

    /** Whether a node in the old master's data centre has reported in the last monitoring round. */
    boolean hasLocalReport;

    Candidates.Observations observations = Candidates.Observations.NONE;

    /** The monitored addresses that last led to the old master, as its own does when a virtual one is published. */
    List<HostPort> addressesOfOldMaster = List.of();

    /** Whether the old master has had a stalled disk, so that the nodes have disconnected its clients. */
    boolean hasSeenStall;

    int clientChecks;

    private final long id;
    private final Hooks hooks;
    private final Map<HostPort, String> errors = new HashMap<>();
    /** For each server, the first sample with its current GTID set. */
    private final Map<HostPort, Sample<GtidSet>> applied = new HashMap<>();

    private String lastWait = TimelineText.TIMED_OUT;

    /** Moves forward by each wait for a hook. */
    private Moment started;
    /** The start of the last round, if that waited for a hook. */
    private @Nullable Moment clockStopped;

    public Attempt(long id, Moment started, Set<Hook> configuredHooks) {
        this.id = id;
        this.started = started;
        this.hooks = new Hooks(configuredHooks);
    }

    public Hooks hooks() {
        return hooks;
    }

    public long id() {
        return id;
    }

    /**
     * Time since this leader began or resumed the reparent, without the waits for hooks, which have their own timeout.
     */
    public Duration elapsed(Moment now) {
        return now.since(started);
    }

    /** The time until the next round does not count as {@link #elapsed}. */
    void stopClock(Moment now) {
        clockStopped = now;
    }

    void resumeClock(Moment now) {
        if (clockStopped != null) {
            started = started.plus(now.since(clockStopped));
            clockStopped = null;
        }
    }

    public boolean isWaitingForHook() {
        return clockStopped != null;
    }

    public void completed(Action.Run run, Sample<? extends Outcome<?>> result) {
        Outcome<?> outcome = result.value();
        Operation<?> operation = run.operation();
        Object value = outcome.value();
        if (value == null) {
            errors.put(run.server(), outcome.message());
            if (operation instanceof Operation.Demote && outcome.state() == Outcome.State.ERROR) {
                // roll back instead of retrying: applications have already waited for a second
                rollbackCause = TimelineText.demotionFailed(run.server(), outcome.message());
            }
            return;
        }
        errors.remove(run.server());
        if (operation instanceof Operation.WriteMarker) {
            catchUpTarget = result.with((GtidSet) value);

        } else if (operation instanceof Operation.Promote promote && awaitsReplicasSince == null) {
            awaitsReplicasSince = result.received().plus(promote.replicaWait().negated());
        } else if (operation instanceof Operation.Demote) {
            clientChecks = 1;
        } else if (operation instanceof Operation.FindCommittingClient) {
            clientChecks++;
            rollbackCause = value.equals("") ? rollbackCause : privilegedWriter((String) value, run.server());
        }
    }

    Duration waitedForReplicas(Moment now) {
        return awaitsReplicasSince == null ? Duration.ZERO : now.since(awaitsReplicasSince);
    }

    static String privilegedWriter(String client, HostPort server) {
        return TimelineText.privilegedWriter(client, server);
    }

    void recordProgress(HostPort server, Sample<ProbeResult> replica) {
        if (Replicas.isDrained(replica.value())) {
            applied.remove(server);
        } else {
            applied.merge(
                    server,
                    replica.with(replica.value().server().executed()),
                    (old, next) -> old.value().equals(next.value()) ? old : next);
        }
    }

    /** For how long a replica has applied nothing; empty if it has nothing to apply. */
    Optional<Duration> stalledFor(HostPort server, Moment now) {
        return Optional.ofNullable(applied.get(server)).map(first -> now.since(first.received()));
    }

    /** The error of the last operation on a server, if it failed. */
    public Optional<String> errorOf(HostPort server) {
        return Optional.ofNullable(errors.get(server));
    }

    public void peersResponded(Sample<String> pending) {
        pendingFence = pending.value();
        peersRespondedAt = pending.received();
        fencingThroughPeers.observe(pending, !pendingFence.isEmpty());
        fencedByPeers.observe(pending, pendingFence.isEmpty());
    }

    /**
     * @param server on which a {@link Operation.Fence} is still running, so that it is missing from the view; null for
     *     none
     */
    public void setBeingFenced(@Nullable HostPort server) {
        beingFenced = server;
    }

    public void noteStall(boolean isOldMasterStalled) {
        hasSeenStall |= isOldMasterStalled;
    }

    public void setRefusingSince(@Nullable Moment moment) {
        refusingSince = moment;
    }

    public void setHasLocalReport(boolean has) {
        hasLocalReport = has;
    }

    public void setHasPrivilegedUsers(boolean has) {
        hasPrivilegedUsers = has;
    }

    public void setAddressesOfOldMaster(List<HostPort> addresses) {
        addressesOfOldMaster = addresses;
    }

    public void setObservations(Candidates.Observations latest) {
        observations = latest;
    }

    public void waitsFor(Blocker blocker) {
        lastWait = blocker.message();
    }

    String lastWait() {
        return lastWait;
    }
}
