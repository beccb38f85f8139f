package io.heliograph.daemon.health;

import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.KnownStore;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Impact;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Version;
import io.heliograph.core.delivery.Delivery;
import io.heliograph.core.delivery.Hold;
import io.heliograph.core.delivery.StoreRecorder;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.failover.explain.Commands;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.KnownStores;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.StateMachine;
import io.heliograph.kv.Revision;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MembershipStatus;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Collects the reports from which {@link Health} is judged.
 *
 * <p>Threads: any.
 */
public final class HealthCollector {

    /** Between two calls of {@link #refresh}. */
    public static final Duration PAUSE = Duration.ofSeconds(2);

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final int MAX_ALIASES = 10;

    /**
     * The parts of this node that it reads.
     *
     * @param caughtUp whether this node has caught up with a leader since it started
     * @param conditions see {@link NodeHealth#ownConditions}
     */
    public record Sources(
            Configuration configuration,
            ReplicatedLog log,
            StateMachine machine,
            Delivery delivery,
            StoreRecorder recorder,
            BooleanSupplier caughtUp,
            Supplier<List<ActiveCondition>> conditions) {}

    private record Request(boolean omitsDigest, String sender) {}

    private record Response(
            MemberStatus.Node status,
            List<ActiveCondition> conditions,
            NodeHealth.Backlogs backlogs,
            List<String> leaderSettings,
            List<KnownStore> stores,
            List<Hold> holds) {}

    /**
     * The result of one query to all members.
     *
     * @param holds see {@link StateMismatch#ofHolds}
     */
    private record Survey(
            long startedNanos, List<NodeHealth> nodes, NamedMasters masters, Map<String, ActiveCondition> holds) {}

    private static final QueryFormat<Request, Response> NODE_QUERY = new QueryFormat<>(
            "node", QueriesProto.NodeRequest.getDefaultInstance(), QueriesProto.NodeResponse.getDefaultInstance()) {};

    private final Sources node;
    private final LiveController controller;
    private final LogProgress progress;
    private final OneWayPeers peers;
    private final GroupQuery<Request, Response> query;

    /** What this node had applied at each recent query, by the monotonic clock; guarded by this. */
    private final NavigableMap<Long, Revision> appliedByNanos = new TreeMap<>();

    private volatile Survey latest = new Survey(
            System.nanoTime(),
            List.of(),
            new NamedMasters(List.of(), new NamedMasters.Cutoff(0, Revision.NONE, Revision.NONE, true)),
            Map.of());

    public HealthCollector(Sources node, LiveController controller) {
        this.node = node;
        this.controller = controller;
        this.progress = new LogProgress(node.log(), node.configuration().raft().electionTimeout(), node.caughtUp());
        this.peers = new OneWayPeers(node.log());
        this.query = new GroupQuery<>(
                node.log(), NODE_QUERY, request -> CompletableFuture.completedFuture(respond(request)));
    }

    /** The time after which this node may have missed changes; empty if it is current. Does not block. */
    public Optional<Instant> behindSince() {
        return progress.isCurrent()
                ? Optional.empty()
                : Optional.of(asOf(node.log().status()));
    }

    /** Queries all members, and compares their states meanwhile. Never fails, and completes within two seconds. */
    public CompletableFuture<List<NodeHealth>> nodes() {
        return survey(false, node.log().compareState()).thenApply(Survey::nodes);
    }

    /** Judges everything after a new query, as in {@link #nodes}. */
    public CompletableFuture<Health> health() {
        return survey(false, node.log().compareState()).thenApply(this::judge);
    }

    /** Queries all members for {@link #cached} and {@link #report}. Blocks for up to two seconds. */
    public void refresh() {
        survey(true, CompletableFuture.completedFuture(true)).join();
    }

    /** Judges everything by the members' last responses. It queries no node. */
    public Health cached() {
        return judge(latest);
    }

    /** Has the problems of {@link #cached}, but omits the clusters that cannot have one, which may be thousands. */
    public Health cachedProblems() {
        Survey survey = latest;
        ClusterRegistry clusters = node.machine().state().clusters();
        return judge(
                survey,
                Stream.of(
                                clusters.monitored().stream().map(RegisteredCluster::alias),
                                clusters.withWarning().stream().map(RegisteredCluster::alias),
                                survey.holds.keySet().stream(),
                                survey.masters.possiblyOld(clusters))
                        .flatMap(aliases -> aliases)
                        .distinct()
                        .sorted()
                        .flatMap(alias -> clusters.get(alias).stream()));
    }

    /** Judges one cluster as {@link #cached} does. */
    public ClusterReport report(RegisteredCluster cluster) {
        return report(cluster, latest);
    }

    private ClusterReport report(RegisteredCluster cluster, Survey survey) {
        return ClusterReport.of(
                cluster,
                controller,
                survey.masters.of(cluster, node.machine().state()),
                survey.holds.getOrDefault(
                        cluster.alias(),
                        ClusterReport.holdAfterRestore(cluster, node.machine().state())));
    }

    private Health judge(Survey survey) {
        return judge(survey, node.machine().state().clusters().all().stream());
    }

    /** Leaves the clusters out until this node has caught up, because its state may be stale. */
    private Health judge(Survey survey, Stream<RegisteredCluster> clusters) {
        return Health.of(
                survey.nodes,
                node.caughtUp().getAsBoolean()
                        ? clusters.map(cluster -> report(cluster, survey)).toList()
                        : List.of());
    }

    private CompletableFuture<Survey> survey(boolean omitsDigest, CompletableFuture<?> comparison) {
        Request request = new Request(omitsDigest, node.configuration().node().id());
        long started = System.nanoTime();
        NamedMasters.Cutoff cutoff = advanceCutoff();
        RaftStatus before = node.log().status();
        // not on the thread of the Raft transport: it takes a while for thousands of clusters
        return query.broadcast(request, TIMEOUT).thenCombineAsync(comparison, (responses, compared) -> {
            List<Response> received =
                    responses.values().stream().flatMap(Optional::stream).toList();
            progress.recordQuery(
                    before,
                    id -> received.stream().anyMatch(each -> each.status().id().equals(id)));
            received.forEach(each -> peers.recordResponse(each.status().id()));
            List<ActiveCondition> own = ownConditions(received);
            List<NodeHealth> nodes = responses.entrySet().stream()
                    .map(each -> each.getValue()
                            .map(response -> healthOf(response, own))
                            .orElseGet(() -> unreachable(each.getKey().id())))
                    .toList();
            Survey survey = new Survey(started, nodes, new NamedMasters(nodes, cutoff), StateMismatch.ofHolds(nodes));
            keepIfNewer(survey);
            return survey;
        });
    }

    private synchronized void keepIfNewer(Survey survey) {
        if (survey.startedNanos - latest.startedNanos > 0) {
            latest = survey;
        }
    }

    /** Notes what this node has applied now, and returns the cutoff for a query that begins now. */
    private synchronized NamedMasters.Cutoff advanceCutoff() {
        long now = System.nanoTime();
        Revision applied = node.machine().state().lastRevision();
        appliedByNanos.put(now, applied);
        Map.Entry<Long, Revision> overdue = appliedByNanos.floorEntry(now - NamedMasters.GRACE.toNanos());
        if (overdue != null) {
            appliedByNanos.headMap(overdue.getKey()).clear();
        }
        return new NamedMasters.Cutoff(
                System.currentTimeMillis() - NamedMasters.GRACE.toMillis(),
                overdue == null ? Revision.NONE : overdue.getValue(),
                applied,
                progress.isCurrent());
    }

    private Response respond(Request request) {
        peers.recordRequest(request.sender, System.nanoTime());
        ReplicatedState state = node.machine().state();
        // read first, so that it includes no change that the lists of unconfirmed masters have yet to see
        Revision applied = state.lastRevision();
        NodeHealth.Backlogs backlogs =
                new NodeHealth.Backlogs(applied, node.delivery().unconfirmed(state.clusters()));
        return new Response(
                ownStatus(request.omitsDigest ? "" : node.machine().digest()),
                ownConditions(List.of()),
                backlogs,
                leaderSettings(),
                node.recorder().current(),
                node.delivery().holds());
    }

    private List<String> leaderSettings() {
        Configuration.Hooks hooks = node.configuration().hooks();
        Configuration.Notifications notifications = node.configuration().notifications();
        Map<String, Boolean> isSet = Map.of(
                "hooks.pre-failover",
                hooks.preFailover() != null,
                "hooks.fence",
                hooks.fence() != null,
                "hooks.pre-promote",
                hooks.prePromote() != null,
                "hooks.post-promote",
                hooks.postPromote() != null,
                "hooks.pre-rebuild",
                hooks.preRebuild() != null,
                "hooks.rebuild",
                hooks.rebuild() != null,
                "notifications.command",
                notifications.command() != null,
                "notifications.url",
                notifications.url() != null);
        return isSet.entrySet().stream()
                .filter(Map.Entry::getValue)
                .map(Map.Entry::getKey)
                .toList();
    }

    private NodeHealth healthOf(Response response, List<ActiveCondition> ownConditions) {
        MemberStatus.Node status = response.status();
        // a node without a quorum cannot record its stores, and a starting node has yet to read their records
        KnownStores recorded = node.machine().state().stores();
        KnownStores stores = status.delivering()
                ? recorded.after(new Command.RecordStores(status.id(), response.stores()))
                : recorded;
        // this node has responded to itself before the comparison of the states ended
        boolean isOwn = status.id().equals(node.configuration().node().id());
        return new NodeHealth(
                status,
                isOwn ? ownConditions : response.conditions(),
                stores.all().stream()
                        .filter(store -> store.node().equals(status.id())
                                || (isOwn
                                        && store.isMissing()
                                        && node.log().member(store.node()).isEmpty()))
                        .toList(),
                response.backlogs(),
                response.leaderSettings(),
                response.holds());
    }

    /**
     * A node that is behind cannot judge its stores by its own state, so it uses what the other stores have confirmed.
     *
     * @param responses of the members, if they have been queried
     */
    private List<ActiveCondition> ownConditions(List<Response> responses) {
        Revision applied = node.machine().state().lastRevision();
        boolean hasMissedMaster = !progress.isCurrent()
                && responses.stream()
                        .flatMap(response -> response.stores().stream())
                        .anyMatch(store -> store.confirmed().isNewerThan(applied));
        return Stream.of(
                        StateMismatch.of(
                                node.configuration().node().id(), node.log().mismatchedMembers())
                                .stream(),
                        progress.conditions().stream()
                                .map(each -> hasMissedMaster
                                        ? each.withFact("it has missed a master that other data centres have")
                                                .withImpact(Impact.WRONG_MASTER)
                                        : each),
                        node.conditions().get().stream())
                .flatMap(each -> each)
                .toList();
    }

    /** The pauses and the maintenance in effect, one line each. */
    public List<String> pauses() {
        ReplicatedState state = node.machine().state();
        long now = System.currentTimeMillis();
        List<String> lines = new ArrayList<>();
        if (state.pausedUntil() > now) {
            lines.add(ReadinessText.paused(state.pause()) + "; see what its end would do with " + Commands.RESUME_ALL
                    + " --dry-run");
        }
        new TreeMap<>(state.dataCentreMaintenance())
                .forEach((name, terms) ->
                        lines.add("the data centre " + name + " is in maintenance " + ReadinessText.terms(terms)));
        for (RegisteredCluster cluster : state.clusters().monitored()) {
            cluster.restrictions().pauses().stream()
                    .filter(pause -> pause.until() > now)
                    .forEach(pause -> lines.add((pause.server() == null
                                    ? "automatic failover of " + cluster.alias() + " is paused "
                                    : pause.server() + " is in maintenance ")
                            + ReadinessText.terms(pause)));
        }
        return lines;
    }

    public MemberStatus.Node ownStatus() {
        return ownStatus(node.machine().digest());
    }

    private MemberStatus.Node ownStatus(String digest) {
        RaftStatus raft = node.log().status();
        MembershipStatus membership = node.log().membershipStatus();
        ReplicatedState state = node.machine().state();
        String id = node.configuration().node().id();
        MemberStatus.Leader leader = raft.leader()
                .map(each -> new MemberStatus.Leader(
                        each, node.log().member(each).map(GroupMember::http).orElse("")))
                .orElse(null);
        return new MemberStatus.Node(
                id,
                true,
                Objects.requireNonNullElse(node.configuration().node().dataCentre(), id),
                node.configuration().group(),
                Version.TEXT,
                raft.role(),
                membership.state(),
                membership.note(),
                raft.term(),
                leader,
                raft.hasQuorum(),
                asOf(raft),
                raft.commitIndex(),
                raft.lastApplied(),
                raft.snapshotIndex(),
                state.level(),
                FormatLevel.SUPPORTED.highest(),
                state.epoch(),
                digest,
                node.delivery().isOpen(),
                node.log().members().stream().map(MemberStatus.Member::of).toList(),
                node.delivery().status().stream().map(this::store).toList());
    }

    /** Time of the node's last contact with a majority; its state includes at least what was committed before. */
    public static Instant asOf(RaftStatus status) {
        return Instant.now().minus(status.lastContact()).truncatedTo(ChronoUnit.MILLIS);
    }

    public MemberStatus.Store store(StoreStatus status) {
        List<MemberStatus.Unpublished> unpublished = new ArrayList<>();
        node.delivery()
                .unpublishable(status.name(), MAX_ALIASES)
                .forEach((head, problem) -> unpublished.add(new MemberStatus.Unpublished(
                        head.substring(head.lastIndexOf('/') + 1), problem.reason(), problem.wasPublished())));
        return new MemberStatus.Store(
                status.name(),
                status.type(),
                node.delivery().standbyFor(status.name()).orElse(null),
                status.state(),
                status.headRevision().value(),
                status.deliveredRevision().value(),
                status.pending(),
                status.lagMillis() / 1000.0,
                status.drifted(),
                status.sinceVerified().map(since -> since.toMillis() / 1000.0).orElse(null),
                status.lastError(),
                status.isBlanked(),
                unpublished);
    }

    private NodeHealth unreachable(String id) {
        List<KnownStore> stores = node.machine().state().stores().of(id);
        String dataCentre = stores.stream()
                .filter(store -> !store.isMissing())
                .map(KnownStore::dataCentre)
                .findFirst()
                .orElse(controller.dataCentreOf(id));
        return new NodeHealth(
                new MemberStatus.Unreachable(id, false, dataCentre),
                peers.conditionOf(id, System.nanoTime()).stream().toList(),
                stores,
                NodeHealth.Backlogs.UNKNOWN,
                List.of(),
                List.of());
    }
}
