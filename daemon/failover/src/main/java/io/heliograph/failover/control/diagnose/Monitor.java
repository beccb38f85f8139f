package io.heliograph.failover.control.diagnose;

import static io.heliograph.failover.control.diagnose.Progress.AGREEMENT_PERIOD;
import static io.heliograph.failover.control.diagnose.Progress.MAX_SETTLING;
import static io.heliograph.failover.control.diagnose.Progress.WARNING_INTERVAL;

import io.heliograph.command.Command;
import io.heliograph.command.Master;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.ServerState;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.probe.ProbeScheduler;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Guard;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.detect.PromotionDetector;
import io.heliograph.failover.detect.PromotionDetector.Detection;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.NodeContact;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.roles.VanishedReplicas;
import io.heliograph.failover.status.Diagnosis;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Durability;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.Witnesses;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Runs the monitoring rounds: merges the nodes' probe results, and diagnoses each cluster that is not as published. The
 * leader publishes a promotion when all rounds of {@link Progress#AGREEMENT_PERIOD} agree on it.
 *
 * <h2>Failures</h2>
 *
 * A leader that was frozen, or has lost its leadership, changes nothing: its command names the revision of the cluster
 * that it was decided on. A new leader starts to count rounds again; the servers still show the same.
 */
public final class Monitor {

    /** The leader does not act on reports that have waited longer, for example while it was frozen. */
    private static final Duration DECISION_TIMEOUT = Duration.ofSeconds(2);

    /** Conditions that may be wrong until every server has been probed. */
    private static final Set<Condition> NEEDS_ALL_SERVERS =
            EnumSet.of(Condition.REPLICATION_STOPPED, Condition.PROBE_FAILED);

    private static final Detection HEALTHY = Detection.keep(Condition.NONE);

    public interface Listener {
        /** See {@code ClusterController.onRound}. */
        void onRound(String alias, Sample<List<Report>> reports, boolean isMasterDead, @Nullable Duration silence);
    }

    private final Context context;
    private final Duration blankAfter;
    private final ProbeScheduler probes;
    private final Listener listener;
    private final RoundPlanner planner;
    private final Leadership leadership;
    private final Map<String, Progress> clusters = new LinkedHashMap<>();
    /** The start of the next round; null for at once. */
    private @Nullable Moment roundAt;

    private boolean isRoundRunning;

    public Monitor(Context context, Duration blankAfter, ProbeScheduler probes, Listener listener) {
        this.context = context;
        this.blankAfter = blankAfter;
        this.probes = probes;
        this.listener = listener;
        this.planner = new RoundPlanner(context, probes, clusters);
        this.leadership = new Leadership(context, probes.node());
    }

    /** Call for a monitored cluster that is new or has changed, and when one of its pauses has ended. */
    public void update(RegisteredCluster cluster) {
        Progress progress = clusters.computeIfAbsent(cluster.alias(), unused -> new Progress(context, probes, cluster));
        if (!progress.cluster.isWithdrawn()
                || !cluster.master().address().equals(progress.cluster.master().address())) {
            progress.withdrawnAt = context.moment();
        }
        if (!cluster.revision().equals(progress.cluster.revision())) {
            progress.revisedAt = context.moment();
            progress.examinationEndedAt = null;
            progress.incompleteSince = context.moment();
            progress.isOutdated = false;
            progress.restart();
        }
        progress.demotingSince =
                progress.cluster.isDemoting() && Guard.of(0, progress.cluster).equals(Guard.of(0, cluster))
                        ? progress.demotingSince
                        : context.moment();
        progress.transitions.update(progress.cluster, cluster, context.moment());
        progress.cluster = cluster;
        progress.changedAt = context.moment();
        if (cluster.isDemoting()) {
            progress.set(Diagnosis.running(cluster));
        }
    }

    public void remove(String alias) {
        clusters.remove(alias);
    }

    /** A new leader counts rounds again, and at once. */
    public void onLeadershipChanged() {
        roundAt = null;
        for (Progress progress : clusters.values()) {
            if (!progress.diagnosis.isHealthy() || progress.isDifferent) {
                progress.changedAt = context.moment();
            }
            progress.lostAt = null;
            progress.examinationEndedAt = null;
            progress.restart();
        }
    }

    public Diagnosis diagnosis(String alias) {
        return Objects.requireNonNull(clusters.get(alias)).diagnosis;
    }

    /** For how long this node has known of the running demotion; meaningless without one. */
    public Duration demotionAge(String alias) {
        return context.moment().since(Objects.requireNonNull(clusters.get(alias)).demotingSince);
    }

    /**
     * Starts a round if one is due. Returns the start of the next one; null while one runs, or no cluster is monitored.
     */
    public @Nullable Moment advance() {
        if (isRoundRunning || clusters.isEmpty()) {
            return null;
        }
        if (!context.hasCome(roundAt)) {
            return roundAt;
        }
        Map<String, RegisteredCluster> requested = new LinkedHashMap<>();
        Call.AskPeers call = planner.next(requested);
        isRoundRunning = true;
        context.call(call, round -> onReports(requested, round));
        return null;
    }

    private void onReports(Map<String, RegisteredCluster> requested, Sample<List<Report>> round) {
        isRoundRunning = false;
        roundAt = context.moment().plus(RoundPlanner.INTERVAL); // in case of an exception
        NodeContact contact = context.contactOf(round);
        planner.adaptTo(contact);
        context.setContact(contact);
        noteChanges(round.value());

        requested.forEach((alias, cluster) -> {
            Progress progress = clusters.get(alias);
            // skip a cluster that has changed since the nodes were asked
            if (progress != null
                    && cluster.equals(progress.cluster)
                    && context.state().clusters().get(alias).equals(Optional.of(cluster))) {
                // each cluster keeps its last round, which must not grow with the fleet
                List<Report> reports = round.value().stream()
                        .map(report -> report.about(alias))
                        .toList();
                context.runFor(alias, () -> evaluate(progress, round.with(reports)));
            }
        });
        roundAt = context.moment().plus(planner.pauseAfter(round));
    }

    /** Records which clusters to probe and to compare, and how often. */
    private void noteChanges(List<Report> reports) {
        Set<Monitoring.Kind> monitored = kindsOfMajority(reports);
        Set<String> different = new HashSet<>();
        Set<String> changed = new HashSet<>();
        Set<String> unprotected = new HashSet<>();
        Map<String, Set<HostPort>> reported = new HashMap<>();
        for (Report report : reports) {
            different.addAll(report.differences());
            changed.addAll(report.changed());
            unprotected.addAll(report.semiSyncOff().keySet());
            report.named().forEach((alias, server) -> {
                reported.computeIfAbsent(alias, unused -> new HashSet<>()).add(server);
                probes.expedite(alias);
            });
        }
        changed.forEach(probes::expedite);
        Set<HostPort> disputed = leadership.onRound(reports);
        clusters.forEach((alias, progress) -> {
            Monitoring.Kind kind = progress.cluster.monitoring().orElseThrow().kind();
            boolean isDifferent = !monitored.contains(kind) || different.contains(alias);
            if (isDifferent != progress.isDifferent) {
                progress.comparedAt = context.moment().plus(WARNING_INTERVAL.negated()); // a condition may have ended
            }
            progress.isDifferent = isDifferent;
            progress.reported = reported.getOrDefault(alias, Set.of());
            progress.isOutdated |= changed.contains(alias)
                    || unprotected.contains(alias)
                    || (!disputed.isEmpty() && !Collections.disjoint(disputed, progress.cluster.servers()));
            if (changed.contains(alias) || !progress.reported.isEmpty()) {
                progress.changedAt = context.moment();
            }
        });
    }

    private void evaluate(Progress progress, Sample<List<Report>> round) {
        RegisteredCluster cluster = progress.cluster;
        List<Map<HostPort, ProbeResult>> reports = round.value().stream()
                .map(report -> report.clusters().getOrDefault(cluster.alias(), Map.of()))
                .filter(report -> !report.isEmpty())
                .toList();
        long revisionMillis = round.received().since(progress.revisedAt).toMillis();
        if (revisionMillis < MAX_SETTLING.toMillis() && !hasBeenProbed(progress, reports, revisionMillis)) {
            return;
        }
        Duration waited = context.moment().since(round.received());
        long freshMillis = Math.min(ClusterView.FRESH.minus(waited).toMillis(), revisionMillis);
        ClusterView view = ClusterView.merge(cluster.servers(), reports, freshMillis, context.voters())
                .map(merged -> Replicas.withoutRecipients(cluster, merged))
                .orElse(null);
        boolean isLate = awaitsOverloadedNodes(progress, view, reports, freshMillis);
        if (!isLate) {
            progress.noteExamination(round);
        }
        boolean isMasterDead = false;
        if (isLate) {
            progress.masterDead.observe(round, false);
        } else if (cluster.isDemoting()) {
            isMasterDead = view != null
                    && KnownServers.isMasterDead(cluster.master().address(), KnownServers.knownFromLog(cluster), view)
                    && new Witnesses(cluster, view).confirmDeath();
        } else if (view == null) {
            progress.masterDead.observe(round, false);
            progress.isOutdated |= progress.hasProposal();
            boolean awaitsProbes = kindsOfMajority(round.value())
                            .contains(cluster.monitoring().orElseThrow().kind())
                    && (revisionMillis < MAX_SETTLING.toMillis() || context.isAnyNodeOverloaded());
            // the report of a busy node can be late once; an overloaded node has the condition instead of each cluster
            progress.set(
                    progress.hadQuorum || probes.isOverloaded() || awaitsProbes
                            ? progress.diagnosis.withoutProposal()
                            : Diagnosis.of(cluster, Condition.NO_QUORUM));
        } else if (cluster.isWithdrawn()
                && revisionMillis < MAX_SETTLING.toMillis()
                && isUnprobed(cluster.master().address(), view)) {
            return; // the withdrawal has discarded the probes, but has not ended the condition
        } else {
            boolean areProbesLate = lacksFreshResults(view, reports, freshMillis);
            isMasterDead = decide(progress, round.with(view), areProbesLate).condition() == Condition.DEAD_MASTER;
            progress.set(progress.transitions.addTo(progress.diagnosis, round.with(view), reports));
        }
        if (isBlankingOverdue(progress)) {
            blank(progress, "its failover has published no master");
        }
        progress.hadQuorum = view != null;
        Duration silence = isMasterDead && view != null
                ? new Witnesses(cluster, view).silence().orElse(null)
                : null;

        // a waiting failover keeps its place, but begins only after a round with fresh evidence
        if (isLate && context.failovers().isWaiting(cluster.alias())) {
            progress.isOutdated = true;
        } else {
            listener.onRound(cluster.alias(), round, isMasterDead, silence);
        }
    }

    /**
     * Whether a round about an outage shows only that the nodes are late. The diagnosis then stays as it is.
     *
     * @param view null without a majority
     */
    private boolean awaitsOverloadedNodes(
            Progress progress, @Nullable ClusterView view, List<Map<HostPort, ProbeResult>> reports, long freshMillis) {
        RegisteredCluster cluster = progress.cluster;
        HostPort master = cluster.master().address();
        if (!context.isAnyNodeOverloaded()
                || !(probes.isMasterDown(cluster) || progress.diagnosis.isCritical())
                || cluster.isDemoting()
                || progress.hasProposal()) {
            return false;
        }
        return view == null
                || ((view.isDown(master) || isUnprobed(master, view))
                        && !view.isHeardByReplica(master)
                        && lacksFreshResults(view, reports, freshMillis));
    }

    /** The types of database for which a majority of the nodes has a login. */
    private Set<Monitoring.Kind> kindsOfMajority(List<Report> reports) {
        Map<Monitoring.Kind, Integer> logins = new EnumMap<>(Monitoring.Kind.class);
        reports.forEach(report -> report.kinds().forEach(kind -> logins.merge(kind, 1, Integer::sum)));
        logins.values().removeIf(count -> 2 * count <= context.voters());
        return logins.keySet();
    }

    /**
     * Whether the state of a server is unknown because its probes have not completed, as opposed to a name that does
     * not resolve. If that lasts, the nodes report an {@link Overload}.
     */
    private boolean lacksFreshResults(ClusterView view, List<Map<HostPort, ProbeResult>> reports, long freshMillis) {
        return view.servers().keySet().stream()
                .filter(server -> isUnprobed(server, view))
                .map(server -> reports.stream()
                        .flatMap(report -> Stream.ofNullable(report.get(server)))
                        .filter(result -> result.ageMillis() <= freshMillis)
                        .count())
                .anyMatch(fresh -> 2 * fresh <= context.voters());
    }

    private static boolean isUnprobed(HostPort server, ClusterView view) {
        return view.servers().containsKey(server) && view.get(server).state() == ProbeResult.State.NOT_PROBED;
    }

    /** Whether the nodes have probed the master since its publication, and all other servers once. */
    private static boolean hasBeenProbed(
            Progress progress, List<Map<HostPort, ProbeResult>> reports, long revisionMillis) {
        List<HostPort> servers = progress.cluster.servers();
        HostPort master = progress.cluster.master().address();
        progress.hasProbedAll |=
                servers.stream().allMatch(server -> reports.stream().anyMatch(report -> report.containsKey(server)));
        return progress.hasProbedAll
                && (!servers.contains(master)
                        || reports.stream()
                                .flatMap(report -> Stream.ofNullable(report.get(master)))
                                .anyMatch(each -> each.ageMillis() < revisionMillis));
    }

    /** Diagnoses a cluster and, on the leader, commits what follows from that. */
    private Detection decide(Progress progress, Sample<ClusterView> round, boolean areProbesLate) {
        RegisteredCluster cluster = progress.cluster;
        ClusterView view = round.value();
        Map<HostPort, ServerStatus> before = KnownServers.knownFromLog(cluster);
        Map<HostPort, ServerStatus> known =
                KnownServers.nextKnown(cluster.master().address(), before, view);
        progress.needsFrequentRounds =
                KnownServers.hasLeavingServer(cluster.master().address(), known, view)
                        || VanishedReplicas.needsRounds(cluster, view);
        // until an old master rejoins, another server may get its address
        cluster.roles().all(ServerState::isReplaced).stream()
                .filter(server -> before.containsKey(server)
                        && !cluster.roles().of(server).isDiverged())
                .forEach(server -> known.putIfAbsent(server, Objects.requireNonNull(before.get(server))));
        cluster.roles().restartingWithCopy().forEach(known::remove);
        Detection detection = diagnose(progress, before, known, view, areProbesLate);
        progress.set(Diagnosis.of(
                cluster,
                detection,
                Divergence.withErrantTransactions(cluster, view),
                progress.diagnosis,
                context.now().millis()));
        if (context.isLeader() && context.isWithin(DECISION_TIMEOUT, round.received())) {
            act(progress, before, known, round);
        }
        return detection;
    }

    /**
     * @param before the known servers in the Raft log
     * @param known the known servers now
     * @param areProbesLate see {@link #lacksFreshResults}
     */
    private Detection diagnose(
            Progress progress,
            Map<HostPort, ServerStatus> before,
            Map<HostPort, ServerStatus> known,
            ClusterView view,
            boolean areProbesLate) {
        RegisteredCluster cluster = progress.cluster;
        HostPort master = cluster.master().address();

        Optional<HostPort> returned = PromotionDetector.returned(context.state(), cluster, view);
        if (returned.isPresent()) {
            return new Detection(returned.get(), Condition.NONE);
        }
        Detection detection = PromotionDetector.decide(master, known, cluster.roles(), progress.reported, view);
        if (detection.condition() == Condition.DEAD_MASTER && !new Witnesses(cluster, view).confirmDeath()) {
            return new Detection(
                    null,
                    Condition.UNREACHABLE_MASTER,
                    detection.detail().isEmpty()
                            ? master + ": " + view.get(master).note()
                            : detection.detail());
        }
        HostPort proposal = detection.masterOrNull();
        if (proposal != null && cluster.roles().of(proposal).isIncomplete()) {
            // the state machine would not publish it. After a restore of the group, the rebuild may have finished long
            // ago
            return new Detection(null, Condition.DATA_CHANGED, RebuildText.incompleteActsAsMaster(proposal), proposal);
        }
        if (proposal != null && isAboutToBeFenced(cluster, proposal, view)) {
            return new Detection(
                    null,
                    Condition.SPLIT_BRAIN,
                    proposal + " is a replaced master, and still accepts writes",
                    proposal);
        }
        if (cluster.isWithdrawn() && detection.newMaster().isEmpty()) {
            boolean isBack = isMasterBack(progress, detection.condition(), before, view);
            boolean isReportedByHook = progress.reported.contains(master);
            if (context.state().isWithdrawnUntilConfirmed(cluster)
                    && !isReportedByHook
                    && (isBack || view.isReachable(master))
                    && detection.condition() != Condition.DATA_CHANGED) {
                return Detection.keep(Condition.UNCONFIRMED_MASTER);
            } else if (isBack) {
                return new Detection(master, detection.condition());
            }
        }
        boolean isProbed =
                view.servers().values().stream().noneMatch(each -> each.state() == ProbeResult.State.NOT_PROBED);
        Moment incompleteSince = Objects.requireNonNullElse(progress.incompleteSince, context.moment());
        progress.incompleteSince = isProbed ? null : incompleteSince;
        if (isProbed || detection.newMaster().isPresent() || !NEEDS_ALL_SERVERS.contains(detection.condition())) {
            return detection;
        }
        Condition last = progress.diagnosis.detection().condition();
        boolean isNew = detection.condition() != last;
        if (areProbesLate && view.results().noneMatch(each -> each.state() == ProbeResult.State.FAILED)) {
            // a late probe begins no condition, but does not show that a failed master is back either
            boolean mayStillBeDown = progress.diagnosis.isCritical() && !view.isReachable(master);
            return isNew && !mayStillBeDown ? HEALTHY : detection;
        }
        return isNew && context.isWithin(MAX_SETTLING, incompleteSince) ? HEALTHY : detection;
    }

    private static boolean isAboutToBeFenced(RegisteredCluster cluster, HostPort server, ClusterView view) {
        return cluster.roles().of(server).isUnfenced()
                && view.get(server)
                        .server()
                        .runId()
                        .equals(cluster.roles().of(server).runId());
    }

    /**
     * Whether a withdrawn master has returned, and no other server was promoted meanwhile.
     *
     * @param known the known servers when the master was lost
     */
    private boolean isMasterBack(
            Progress progress, Condition condition, Map<HostPort, ServerStatus> known, ClusterView view) {
        HostPort master = progress.cluster.master().address();
        Moment lostAt = progress.lostAt;
        boolean isReplaced = view.servers().keySet().stream()
                .filter(server -> !server.equals(master) && view.get(server).writable())
                // a new leader does not know when the master was lost; then each known server that has left it counts
                .anyMatch(server -> lostAt == null
                        ? known.containsKey(server) && !view.rootOf(server).equals(master)
                        : view.get(server).history().changedMillis()
                                <= context.moment().since(lostAt).toMillis());
        return (!isReplaced || progress.reported.contains(master))
                && switch (condition) {
                    case NONE, REPLICATION_STOPPED, WRITABLE_REPLICA -> true;
                    case SPLIT_BRAIN -> view.get(master).writable();
                    case UNREACHABLE_MASTER, PROBE_FAILED -> view.hasRunningReplica(master);
                    default -> false;
                };
    }

    /**
     * Commits at most one change, the first that applies: publish, verify a restored master, blank the master's keys,
     * record the known servers.
     */
    private void act(
            Progress progress,
            Map<HostPort, ServerStatus> before,
            Map<HostPort, ServerStatus> known,
            Sample<ClusterView> round) {
        ClusterView view = round.value();
        HostPort master = progress.cluster.master().address();
        boolean isWithdrawn = progress.cluster.isWithdrawn();
        boolean isDead = KnownServers.isMasterDead(master, known, view);
        progress.isRemembered &= isDead;
        HostPort proposal = progress.diagnosis.detection().masterOrNull();
        if (proposal != null) {
            if (!view.isNewerThan(round.received().since(progress.proposedAt).toMillis(), proposal)) {
                probes.probeForDecision(progress.cluster.alias());
            } else if (!progress.proposedAt.plus(AGREEMENT_PERIOD).isAfter(round.sent())) {
                publish(progress, proposal);
            }
            return;
        }
        if (progress.awaitsVerification() && !isWithdrawn && isUndisputedAndWritable(progress, view)) {
            verify(progress);
            return;
        }
        if (!isWithdrawn && !blankAfter.isZero()) {
            boolean wasDead = progress.masterDead.holds();

            progress.masterDead.observe(
                    round,
                    KnownServers.isMasterDead(master, before, view)
                            && new Witnesses(progress.cluster, view).allowBlanking());
            progress.lostAt = !wasDead && progress.masterDead.holds() ? round.received() : progress.lostAt;
        }
        if (!isWithdrawn && progress.masterDead.heldFor(blankAfter) && !context.isHeldByLimit(progress.cluster)) {
            blank(progress, "its master is dead");
        } else if (isDead && !progress.isRemembered) {
            remember(progress, KnownServers.remembered(known, view), true);
        } else if (!(isWithdrawn && view.get(master).writable())
                // the recorded process is the evidence that keeps a rollback from promoting a master that lost commits
                && !(progress.cluster.isChangingMaster()
                        && Durability.hasRestartedDuringSwitchover(progress.cluster, view))
                && KnownServers.mustRemember(known, before)) {
            remember(progress, known, false);
        }
    }

    /** A replaced master can be writable beside its successor, and so can an empty server at its address. */
    private static boolean isUndisputedAndWritable(Progress progress, ClusterView view) {
        HostPort master = progress.cluster.master().address();
        return view.servers().containsKey(master)
                && view.get(master).writable()
                && progress.diagnosis.detection().condition() != Condition.DATA_CHANGED
                && view.servers().keySet().stream()
                        .noneMatch(other -> !other.equals(master)
                                && view.get(other).writable()
                                && !view.rootOf(other).equals(master));
    }

    private void verify(Progress progress) {
        RegisteredCluster cluster = progress.cluster;
        commit(
                progress,
                new Command.VerifyMaster(cluster.alias(), cluster.revision().value()),
                () -> context.log(
                        Level.INFO,
                        "Restored master of " + cluster.alias() + " verified: "
                                + cluster.master().address() + " is writable"));
    }

    private void publish(Progress progress, HostPort master) {
        RegisteredCluster cluster = progress.cluster;
        String alias = cluster.alias();
        HostPort old = cluster.master().address();
        String reason = PromotionDetector.replaced(context.state(), alias).contains(master)
                ? "observed by the nodes; this address was the master before"
                : "observed by the nodes";
        long millis = context.now().millis();
        Command.SetMaster set = new Command.SetMaster(
                alias, cluster.prefix(), new Master(master, "", ""), null, false, reason, millis, 0);
        commit(
                progress,
                new Command.SetDetectedMaster(set, cluster.revision().value()),
                () -> context.log(
                        Level.INFO,
                        master.equals(old)
                                ? "Master of " + alias + " republished: " + master + " is reachable again"
                                : "Promotion in " + alias + " detected: " + master + " replaces " + old));
    }

    /** Whether a stalled or aborted failover has left a withdrawn master in the keys for {@link #blankAfter}. */
    private boolean isBlankingOverdue(Progress progress) {
        RegisteredCluster cluster = progress.cluster;
        return context.isLeader()
                && !blankAfter.isZero()
                && cluster.isWithdrawn()
                && !context.state().isBlank(cluster)
                && !context.isWithin(blankAfter, progress.withdrawnAt)
                && !progress.isCommitting
                && !progress.hasProposal()
                // a new revision would end the wait for the operator's confirmation
                && !context.state().isWithdrawnUntilConfirmed(cluster);
    }

    private void blank(Progress progress, String cause) {
        String alias = progress.cluster.alias();
        Command blank = new Command.WithdrawMaster(
                alias, progress.cluster.revision().value(), context.now().millis(), true);
        commit(progress, blank, () -> context.log(Level.WARN, "Keys of " + alias + " blanked: " + cause));
    }

    /**
     * @param isFinal whether the master has died, so that the positions no longer change
     */
    private void remember(Progress progress, Map<HostPort, ServerStatus> known, boolean isFinal) {
        if (!progress.commits.tryTake(context.moment())) {
            return;
        }
        RegisteredCluster cluster = progress.cluster;
        List<KnownServer> servers = new ArrayList<>();
        known.forEach((server, status) -> servers.add(KnownServers.entryOf(server, status)));
        commit(
                progress,
                new Command.SetKnown(cluster.alias(), cluster.revision().value(), servers),
                () -> progress.isRemembered =
                        isFinal && progress.cluster.revision().equals(cluster.revision()));
    }

    /** The cluster is not compared until the commit has ended, because without a quorum commits would pile up. */
    private void commit(Progress progress, Command command, Runnable onSuccess) {
        progress.isCommitting = true;
        context.call(new Call.Commit(command), isApplied -> {
            progress.isCommitting = false;
            if (isApplied.value()) {
                onSuccess.run();
            }
        });
    }
}
