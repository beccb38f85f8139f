package io.heliograph.daemon.health;

import io.heliograph.command.FormatLevel;
import io.heliograph.daemon.condition.ActiveCondition;
import io.heliograph.daemon.config.Configuration;
import io.heliograph.daemon.config.Version;
import io.heliograph.daemon.delivery.Delivery;
import io.heliograph.daemon.delivery.DeliveryCheck;
import io.heliograph.daemon.delivery.StoreStatus;
import io.heliograph.daemon.group.Empty;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.group.QueriesProto;
import io.heliograph.daemon.group.QueryFormat;
import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.explain.ReadinessText;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.runtime.LiveController;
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
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Collects the reports from which {@link Health} is judged.
 *
 * <p>Threads: any.
 */
public final class HealthCollector {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** A store may name the old master this long after a change, before that is reported. */
    private static final Duration OLD_MASTER_GRACE = Duration.ofSeconds(5);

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
            DeliveryCheck deliveryCheck,
            BooleanSupplier caughtUp,
            Supplier<List<ActiveCondition>> conditions) {}

    private record Response(MemberStatus.Node status, List<ActiveCondition> conditions) {}

    private static final QueryFormat<Empty, Response> NODE_QUERY = new QueryFormat<>(
            "node", QueriesProto.Empty.getDefaultInstance(), QueriesProto.NodeResponse.getDefaultInstance()) {};

    private final Sources node;
    private final LiveController controller;
    private final GroupQuery<Empty, Response> query;

    public HealthCollector(Sources node, LiveController controller) {
        this.node = node;
        this.controller = controller;
        this.query = GroupQuery.of(node.log(), NODE_QUERY, () -> new Response(ownStatus(), ownConditions()));
    }

    /** Queries all members, and compares their states meanwhile. Never fails, and completes within two seconds. */
    public CompletableFuture<List<NodeHealth>> nodes() {
        return query.broadcast(new Empty(), TIMEOUT)
                .thenCombine(node.log().compareState(), (responses, compared) -> responses.entrySet().stream()
                        .map(each -> each.getValue()
                                .map(this::healthOf)
                                .orElseGet(() -> unreachable(each.getKey().id())))
                        .toList());
    }

    /** This node has responded to itself before the comparison ended, so its conditions are read again. */
    private NodeHealth healthOf(Response response) {
        boolean isOwn =
                response.status().id().equals(node.configuration().node().id());
        return new NodeHealth(response.status(), isOwn ? ownConditions() : response.conditions());
    }

    private List<ActiveCondition> ownConditions() {
        return Stream.concat(
                        StateMismatch.of(
                                node.configuration().node().id(), node.log().mismatchedMembers())
                                .stream(),
                        node.conditions().get().stream())
                .toList();
    }

    /** Empty until this node has caught up, because its state may be stale. */
    public List<ClusterReport> clusters() {
        ReplicatedState state = node.machine().state();
        return node.caughtUp().getAsBoolean()
                ? state.clusters().all().stream()
                        .map(cluster -> ClusterReport.of(cluster, controller))
                        .toList()
                : List.of();
    }

    /** The problems of the clusters, of this node and of its stores. It queries no other node. */
    public List<Problem> localProblems() {
        return Stream.concat(
                        clusters().stream().flatMap(cluster -> cluster.problems().stream()),
                        new NodeHealth(ownStatus(), ownConditions()).problems().stream())
                .toList();
    }

    /** The pauses and the maintenance in effect, one line each. */
    public List<String> pauses() {
        ReplicatedState state = node.machine().state();
        long now = System.currentTimeMillis();
        List<String> lines = new ArrayList<>();
        if (state.pausedUntil() > now) {
            lines.add(ReadinessText.paused(Blocker.until(state.pausedUntil())) + "; end the pause with "
                    + Commands.RESUME_ALL);
        }
        for (RegisteredCluster cluster : state.clusters().monitored()) {
            cluster.restrictions().pauses().stream()
                    .filter(pause -> pause.until() > now)
                    .forEach(pause -> lines.add((pause.server() == null
                                    ? "automatic failover of " + cluster.alias() + " is paused "
                                    : pause.server() + " is in maintenance ")
                            + Blocker.until(pause.until())));
        }
        return lines;
    }

    public MemberStatus.Node ownStatus() {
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
                node.machine().digest(),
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
                oldMasters(cluster -> node.delivery().held(status.name(), cluster.head())),
                unpublished);
    }

    private NodeHealth unreachable(String id) {
        OptionalLong index = node.deliveryCheck().lastIndexIfCutOff(id);
        Revision held = index.isEmpty()
                ? Revision.NONE
                : Revision.of(node.machine().state().epoch(), index.getAsLong());
        return new NodeHealth(
                new MemberStatus.Unreachable(id, false, controller.dataCentreOf(id), oldMasters(cluster -> held)),
                List.of());
    }

    private List<OldMaster> oldMasters(Function<RegisteredCluster, Revision> held) {
        return OldMaster.find(node.machine().state(), held, System.currentTimeMillis() - OLD_MASTER_GRACE.toMillis())
                .stream()
                .limit(MAX_ALIASES)
                .toList();
    }
}
