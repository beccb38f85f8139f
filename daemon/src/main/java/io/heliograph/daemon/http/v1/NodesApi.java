package io.heliograph.daemon.http.v1;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.FormatLevel;
import io.heliograph.daemon.config.Version;
import io.heliograph.daemon.delivery.StoreStatus;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Revision;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MembershipStatus;
import io.heliograph.raft.RaftRole;
import io.heliograph.raft.RaftStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@code /v1/node} and {@code /v1/nodes}: the state of this node, and of all members. */
public final class NodesApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_ALIASES = 10;

    /**
     * @param state null if the member did not respond
     * @param reachable null if this node describes only itself
     */
    record Node(String id, @JsonUnwrapped @Nullable State state, @JsonInclude(NON_NULL) @Nullable Boolean reachable) {}

    /** What a node reports about itself, to clients and to other members. {@code openapi.yaml} describes the fields. */
    record State(
            String cluster,
            String version,
            RaftRole role,
            MembershipStatus.State standing,
            String standingNote,
            long term,
            @Nullable Leader leader,
            boolean hasQuorum,
            Instant asOf,
            long commitIndex,
            long lastApplied,
            long snapshotIndex,
            int formatLevel,
            int supportedFormatLevel,
            long epoch,
            String stateDigest,
            boolean delivering,
            List<String> mastersWithoutAddress,
            List<Warning> warnings,
            List<MembersApi.Member> members,
            List<Store> stores) {}

    record Leader(String id, String http) {}

    /**
     * @param condition text, because a newer node can report one that this node does not know
     */
    record Warning(String condition, String reason, String command) {}

    /** A {@link StoreStatus} with times in seconds. */
    record Store(
            String name,
            String type,
            StoreStatus.State state,
            Revision headRevision,
            Revision deliveredRevision,
            int pending,
            double lagSeconds,
            int drifted,
            @Nullable Double verifiedSecondsAgo,
            String lastError) {

        static Store of(StoreStatus status) {
            return new Store(
                    status.name(),
                    status.type(),
                    status.state(),
                    status.headRevision(),
                    status.deliveredRevision(),
                    status.pending(),
                    status.lagMillis() / 1000.0,
                    status.drifted(),
                    status.sinceVerified()
                            .map(since -> since.toMillis() / 1000.0)
                            .orElse(null),
                    status.lastError());
        }
    }

    private final LocalNode node;
    private final GroupQuery<String, State> query;

    public NodesApi(LocalNode node) {
        this.node = node;
        this.query = new GroupQuery<>(
                node.log(),
                "node",
                new GroupQuery.Type<>() {},
                new GroupQuery.Type<>() {},
                question -> CompletableFuture.completedFuture(state()));
    }

    public void addTo(Router router) {
        router.add("GET", "/v1/node", request -> ApiResponse.json(200, own()))
                .addAsync("GET", "/v1/nodes", request -> all().thenApply(nodes -> ApiResponse.json(200, nodes)));
    }

    /** The state of all members. */
    CompletableFuture<List<Node>> all() {
        return query.askAll("", TIMEOUT).thenApply(answers -> {
            List<Node> nodes = new ArrayList<>();
            answers.forEach((member, state) -> nodes.add(new Node(member.id(), state.orElse(null), state.isPresent())));
            return nodes;
        });
    }

    Node own() {
        return new Node(node.id(), state(), null);
    }

    private State state() {
        RaftStatus status = node.log().status();
        MembershipStatus membership = node.log().membershipStatus();
        ReplicatedState state = node.machine().state();
        Leader leader = status.leader()
                .map(id -> new Leader(
                        id, node.log().member(id).map(GroupMember::http).orElse("")))
                .orElse(null);
        List<String> unresolved = state.clusters().all().stream()
                .filter(cluster -> (cluster.master().ipv4() + cluster.master().ipv6()).isEmpty())
                .limit(MAX_ALIASES)
                .map(RegisteredCluster::alias)
                .toList();
        List<Warning> warnings = node.warnings().get().stream()
                .map(warning -> new Warning(warning.kind().text(), warning.reason(), warning.command()))
                .toList();
        return new State(
                node.configuration().cluster(),
                Version.TEXT,
                status.role(),
                membership.state(),
                membership.note(),
                status.term(),
                leader,
                status.hasQuorum(),
                node.age().asOf(),
                status.commitIndex(),
                status.lastApplied(),
                status.snapshotIndex(),
                state.level(),
                FormatLevel.SUPPORTED.highest(),
                state.epoch(),
                node.machine().digest(),
                node.delivery().isOpen(),
                unresolved,
                warnings,
                MembersApi.list(node),
                node.delivery().status().stream().map(Store::of).toList());
    }
}
