package io.heliograph.failover.control.decide;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.control.probe.Probes;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Faltering;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.NodeContact;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.failover.model.Streak;
import io.heliograph.failover.topology.DataLoss;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Evidence;
import io.heliograph.failover.topology.Isolation;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.Witnesses;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects the evidence about one master, and decides whether it has failed. A new master gets a new detector. */
public final class FailureDetector {

    /** The nodes and the replicas must agree for this long that the master is dead, however long it has been silent. */
    private static final Duration DEAD_CONFIRMATION = Duration.ofMillis(200);

    /** Replaces the default delay once a crash is proven. A pause, lost packets or a busy node never cause refusals. */
    private static final Duration PROVEN_CRASH_DELAY = Duration.ofMillis(600);

    /** Silence proves nothing until a probe has timed out. */
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    /** An older round says nothing about the master. */
    private static final Duration ROUND_TTL = Duration.ofSeconds(5);

    /** A failover that has waited for others begins only with a probe of its master that is this recent. */
    private static final Duration PROBE_TTL = Duration.ofSeconds(3);

    private final String alias;
    private final Context context;
    private final Probes probes;
    private final HostPort master;
    private final Evidence evidence;
    private final Streak deadStreak = new Streak();

    /** See {@link Isolation#isRefusing}. */
    private final Streak refusing = new Streak();

    /** See {@link Isolation#isPortClosed}. */
    private final Streak portClosed = new Streak();

    /** Since when its port has refused each probe of this node, after it had closed the connection; null if not. */
    private @Nullable Moment crashedAt;

    private @Nullable Sample<List<Report>> lastRound;

    /** The {@link Witnesses#silence} in that round; null for none. */
    private @Nullable Duration replicaSilence;

    /** When the nodes' silence in that round reaches the stall timeout; null unless the master is dead. */
    private @Nullable Moment timesOutAt;

    /** The master's status when it was last writable. A restart turns semi-sync off. */
    private @Nullable ServerStatus lastWritable;

    /** Since when its writes had been blocked when it was last writable; null if they were not. */
    private @Nullable Moment blockedSince;

    FailureDetector(String alias, Context context, Probes probes, HostPort master) {
        this.alias = alias;
        this.context = context;
        this.probes = probes;
        this.master = master;
        this.evidence = new Evidence(master);
    }

    // ---- inputs

    /** @param isFencing whether this node is fencing the master, which can still be writable with semi-sync off */
    public void onProbe(
            RegisteredCluster cluster, HostPort server, Sample<Outcome<ServerStatus>> result, boolean isFencing) {
        evidence.observe(cluster, server, result);
        if (!server.equals(master)) {
            return;
        }
        Outcome<ServerStatus> probe = result.value();
        boolean looksCrashed = probe.state() == Outcome.State.REFUSED && probes.hasClosedConnection(master);
        crashedAt = looksCrashed ? Objects.requireNonNullElse(crashedAt, result.received()) : null;
        if (!isFencing) {
            probe.result()
                    .filter(status -> status.isWritable() && status.blockedWrites() == null)
                    .ifPresent(status -> lastWritable = status);
            probe.result().filter(ServerStatus::isWritable).ifPresent(status -> {
                blockedSince = status.blockedWrites() == null ? null : blockedSince;
                noteBlockedWrites(status, result.received());
            });
        }
        if (probe.state() == Outcome.State.OK && !cluster.isDemoting()) {
            // the master can return, and die again, before the next monitoring round
            deadStreak.observe(result, false);
        }
        if (probe.state() == Outcome.State.OK || probe.state() == Outcome.State.ERROR) {
            refusing.observe(result, false);
            portClosed.observe(result, false);
            noteLocalNodes(cluster);
        }
    }

    /** See {@link ClusterController#onRound}. */
    public void onRound(
            RegisteredCluster cluster, Sample<List<Report>> reports, boolean isMasterDead, @Nullable Duration silence) {
        lastRound = reports;
        replicaSilence = silence;
        timesOutAt = isMasterDead && context.isLeader()
                ? reports.received()
                        .plus(stallTimeout(cluster)
                                .minusMillis(DataLoss.of(evidenceIn(reports)).deathMillis()))
                : null;
        if (context.isLeader()) {
            evidence.lapse().observePeers(alias, reports);
        }
        deadStreak.observe(reports, isMasterDead);
        NodeContact contact = context.contactOf(reports);
        refusing.observe(reports, Isolation.isRefusing(cluster, contact));
        portClosed.observe(reports, Isolation.isPortClosed(cluster, contact));
        if (blockedSince != null) {
            // this node may have started later than the others
            reports.value().stream()
                    .flatMap(report -> Stream.ofNullable(
                            report.clusters().getOrDefault(alias, Map.of()).get(master)))
                    .forEach(probe -> noteBlockedWrites(probe.server(), reports.received()));
        }
    }

    private void noteBlockedWrites(ServerStatus status, Moment received) {
        ServerStatus.BlockedWrites blocked = status.blockedWrites();
        if (blocked != null) {
            Moment since = received.plus(Duration.ofSeconds(blocked.seconds()).negated());
            blockedSince = blockedSince == null || blockedSince.isAfter(since) ? since : blockedSince;
        }
    }

    private void noteLocalNodes(RegisteredCluster cluster) {
        NodeContact contact = context.contact();
        if (contact != null && cluster.policy().maxDataLossMillis() > 0) {
            evidence.setLocalNodes(contact.nodesIn(Isolation.dataCentreOfMaster(cluster)));
        }
    }

    /**
     * Repeats the probe of the dead master if it is too old. Returns true if both it and the last round are recent
     * enough to begin the failover.
     */
    boolean refreshEvidence() {
        Moment deadSince = deadStreak.since().orElse(null);
        if (deadSince == null) {
            return true; // no failover is due
        }
        Moment oldest = Collections.max(List.of(deadSince, context.moment().plus(PROBE_TTL.negated())));
        return probes.refreshProbeOfMaster(alias, oldest) && hasRecentRound();
    }

    /** Whether the last monitoring round is recent enough to begin a failover. */
    public boolean hasRecentRound() {
        return context.isFresh(lastRound, ROUND_TTL);
    }

    // ---- findings

    HostPort master() {
        return master;
    }

    /** What this node's own probes have shown. */
    public Evidence localEvidence() {
        return evidence;
    }

    /** Whether the nodes and the replicas agree that the master is dead, for however short a time. */
    public boolean isMasterDead() {
        return deadStreak.holds();
    }

    /** Whether the master {@link #isMasterDead is dead}, and the cluster's delays may still hold its failover back. */
    public boolean hasJustDied(RegisteredCluster cluster) {
        Duration longest = Collections.max(List.of(failoverDelay(cluster), stallTimeout(cluster)));
        return deadStreak.holds() && !deadStreak.heldFor(longest);
    }

    /** When the failover may become due without a new probe or round; null if no such moment lies ahead. */
    public @Nullable Moment timesOutAt() {
        return context.hasCome(timesOutAt) ? null : timesOutAt;
    }

    /** Since when {@link Isolation#isRefusing} has held; empty if it does not hold. */
    public Optional<Moment> refusingSince() {
        return refusing.since();
    }

    /** The last monitoring round; null if it is too old, or the master is reachable. */
    @Nullable
    NodeContact contactDuringOutage(ClusterView view) {
        Sample<List<Report>> round = lastRound;
        return round != null && !view.isReachable(master) && context.isFresh(round, ROUND_TTL)
                ? context.contactOf(round)
                : null;
    }

    FailoverTrigger.Findings findings(RegisteredCluster cluster, ClusterView view) {
        return new FailoverTrigger.Findings(
                hasRecentRound() && hasBeenDeadLongEnough(cluster, view),
                probes.isStalled(master),
                lastRound != null,
                lastWritable,
                startOfBlockedWrites());
    }

    /**
     * The step with which the outage begins if the master's writes were blocked when it was last writable; otherwise
     * null.
     */
    public @Nullable Step startOfBlockedWrites() {
        return blockedSince == null
                ? null
                : new Step(
                        context.now().millisAt(blockedSince),
                        Step.Type.WRITES_ALREADY_STOPPED,
                        TimelineText.outageFound(master));
    }

    /** The master's status when it was last writable; null if this node has never seen it writable. */
    public @Nullable ServerStatus lastWritable() {
        return lastWritable;
    }

    /**
     * A master that has crashed gets the failover delay, or less if that is proven. A silent one gets the stall
     * timeout, from the start of its silence.
     */
    private boolean hasBeenDeadLongEnough(RegisteredCluster cluster, ClusterView view) {
        Streak dead = deadStreak;
        if (!dead.heldFor(DEAD_CONFIRMATION)) {
            return false;
        } else if (isCrashProven(cluster, view)) {
            return true;
        }
        Duration deadFor = context.moment().since(dead.since().orElseThrow());
        Duration lostByNodes =
                Duration.ofMillis(DataLoss.of(evidence(cluster, view)).deathMillis());
        if (mayOnlyLosePackets(cluster) && lostByNodes.compareTo(Faltering.PATIENCE) < 0) {
            return false;
        }
        Duration lostByReplicas = Objects.requireNonNullElse(replicaSilence, deadFor.plus(shortestNetTimeout(view)));
        Duration untilReplicasNoticed = lostByNodes.minus(deadFor);
        // silence cannot be noticed before a probe has timed out; behind a proxy, that is the only sign of a crash
        boolean wasNoticedAtOnce = replicaSilence == null && untilReplicasNoticed.compareTo(PROBE_TIMEOUT) < 0;
        boolean hasCrashed = wasNoticedAtOnce || portClosed.heldFor(failoverDelay(cluster));
        boolean hasStalled =
                Collections.min(List.of(lostByNodes, lostByReplicas)).compareTo(stallTimeout(cluster)) >= 0;
        // replicas that lose the master much later than the nodes may only be reconnecting
        boolean isOneFailure = untilReplicasNoticed.toSeconds() <= ServerStatus.MAX_NET_TIMEOUT_SECONDS;
        return dead.heldFor(failoverDelay(cluster)) ? hasCrashed || hasStalled : isOneFailure && hasStalled;
    }

    /**
     * TCP's backoff silences a lossy path for many seconds. An asynchronous master gets no further time, because it may
     * be accepting writes that would be lost.
     */
    public boolean mayOnlyLosePackets(RegisteredCluster cluster) {
        return isMasterDead()
                && lastRound != null
                && cluster.policy().isLossless()
                && !portClosed.holds()
                && !probes.isStalled(master)
                && (probes.isFaltering(master) || evidenceIn(lastRound).stream().anyMatch(MasterEvidence::isFaltering));
    }

    private boolean isCrashProven(RegisteredCluster cluster, ClusterView view) {
        return cluster.roles().isProtected()
                && cluster.policy().timing().delayMillis() == FailoverPolicy.Timing.DEFAULT.delayMillis()
                && crashedAt != null
                && lastRound != null
                && !crashedAt.plus(PROVEN_CRASH_DELAY).isAfter(lastRound.sent())
                // the other nodes' reports of the first refusals take up to two rounds
                && refusing.heldFor(PROVEN_CRASH_DELAY.dividedBy(2))
                && view.results()
                        .filter(replica -> master.equals(replica.source()))
                        .flatMap(replica -> replica.server().sources().stream())
                        .allMatch(source -> !source.isStarted() || source.hasFailedToConnect());
    }

    private static Duration shortestNetTimeout(ClusterView view) {
        return Duration.ofSeconds(view.results()
                .filter(each -> each.source() != null)
                .mapToInt(each -> each.server().netTimeoutSeconds())
                .min()
                .orElse(0));
    }

    private static Duration failoverDelay(RegisteredCluster cluster) {
        return Duration.ofMillis(cluster.policy().timing().delayMillis());
    }

    static Duration stallTimeout(RegisteredCluster cluster) {
        return Duration.ofMillis(cluster.policy().timing().effectiveStallTimeoutMillis());
    }

    /** The evidence of all nodes about a dead master; otherwise this node's. */
    List<MasterEvidence> evidence(RegisteredCluster cluster, ClusterView view) {
        Sample<List<Report>> round = lastRound;
        MasterEvidence own = ownEvidence();
        if (round == null
                || view.get(master).isReachable()
                || (!cluster.isDemoting() && !context.isFresh(round, ROUND_TTL))) {
            return List.of(own);
        }
        long age = context.moment().since(round.received()).toMillis();
        List<MasterEvidence> all =
                evidenceIn(round).stream().map(each -> each.olderBy(age)).toList();
        return all.isEmpty() ? List.of(own) : all;
    }

    private List<MasterEvidence> evidenceIn(Sample<List<Report>> round) {
        return round.value().stream()
                .flatMap(report -> Stream.ofNullable(report.deadMasters().get(alias)))
                .toList();
    }

    public MasterEvidence ownEvidence() {
        ProbeResult probe = probes.report(alias).get(master);
        return evidence.asOf(
                context.moment(),
                probe == null ? ServerHistory.NEVER : probe.history().sentMillis(),
                probes.isFaltering(master));
    }

    /**
     * This node's probes. If it has never seen the master writable, the master's last status comes from its peers: the
     * Raft log's position can be hours old.
     */
    ClusterView view(RegisteredCluster cluster) {
        ClusterView view = Replicas.view(cluster, probes.report(alias));
        Sample<List<Report>> round = lastRound;
        if (round != null && view.get(master).history().aliveMillis() >= ServerHistory.NEVER) {
            List<ServerHistory> ofPeers = round.value().stream()
                    .flatMap(report -> Stream.ofNullable(
                            report.clusters().getOrDefault(alias, Map.of()).get(master)))
                    .map(ProbeResult::history)
                    .toList();
            view = view.map((server, probe) -> server.equals(master)
                    ? probe.withHistory(probe.history().withLastWritableStatusFrom(ofPeers))
                    : probe);
        }
        return Divergence.withErrantTransactions(cluster, view);
    }
}
