package io.heliograph.daemon.http.write;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.core.auth.Caller;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.core.masters.Intent;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteOutcome.Committed;
import io.heliograph.core.masters.WriteOutcome.Refused;
import io.heliograph.core.masters.WriteOutcome.Unavailable;
import io.heliograph.core.masters.WriteOutcome.Unknown;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.LazyList;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.write.WaitOptions.Level;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.explain.LossSummary;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.GroupMember;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles writes: commits the write, then waits for its delivery if the client requested that, and renders the response
 * of {@code /v1}.
 *
 * <p>A wait that ends early, for any reason, is answered with 202: the write is committed and delivery continues. A
 * wait holds no thread. The number of waits is limited; a write above the limit is rejected before it is committed.
 */
public final class WriteHandler {

    /** Maximum number of writes that wait for their delivery at the same time. */
    static final int MAX_WAITS = 500;

    /** Timeout for the token check; short, so that no write starts after its client has timed out. */
    private static final Duration TOKEN_CHECK_TIMEOUT = Duration.ofSeconds(3);

    /** Allowance for the network round trip to a member. */
    private static final Duration ROUND_TRIP = Duration.ofSeconds(1);

    /**
     * Request for the stores of a member that hold these write sets. The member responds when all do, or after the
     * timeout.
     *
     * @param heads head key to revision
     */
    private record Delivered(Map<String, Long> heads, long timeoutMillis) {}

    @ResponseSchema("Written")
    public record Written(
            long revision,
            String outcome,
            boolean changed,
            @JsonInclude(Include.NON_NULL) @Nullable LossSummary loss,
            LazyList<Entry> entries,
            @JsonInclude(Include.NON_NULL) @Nullable LazyList<String> deleted,
            @JsonInclude(Include.NON_EMPTY) List<String> warnings,
            @JsonInclude(Include.NON_EMPTY) List<String> serverChanges,
            Map<String, Map<String, Boolean>> delivered,
            @JsonInclude(Include.NON_NULL) @Nullable List<String> unreachable) {}

    @ResponseSchema(value = "ReparentResult", isPart = true)
    record Deliveries(
            Map<String, Map<String, Boolean>> delivered,
            @JsonInclude(Include.NON_NULL) @Nullable List<String> unreachable) {}

    private static final QueryFormat<Delivered, Map<String, Boolean>> DELIVERED_QUERY = new QueryFormat<>(
            "delivered",
            QueriesProto.DeliveredRequest.getDefaultInstance(),
            QueriesProto.DeliveredResponse.getDefaultInstance()) {};

    private final Semaphore permits = new Semaphore(MAX_WAITS);
    private final Set<DeliveryWait> waits = ConcurrentHashMap.newKeySet();
    private final LocalNode node;
    private final WriteService service;
    private final Executor executor;
    private final GroupQuery<Delivered, Map<String, Boolean>> delivered;
    private volatile boolean ended;

    /**
     * @param executor runs what follows a wait
     */
    public WriteHandler(LocalNode node, WriteService service, Executor executor) {
        this.service = service;
        this.node = node;
        this.executor = executor;
        this.delivered = new GroupQuery<>(node.log(), DELIVERED_QUERY, this::delivered);
    }

    private CompletableFuture<Map<String, Boolean>> delivered(Delivered question) {
        Map<String, Revision> heads = new HashMap<>();
        question.heads.forEach((head, revision) -> heads.put(head, new Revision(revision)));
        return node.delivery()
                .await(heads, Duration.ofMillis(question.timeoutMillis))
                .orElseGet(() -> CompletableFuture.failedFuture(new IllegalStateException("too many requests wait")));
    }

    private CompletableFuture<Map<String, Boolean>> send(
            GroupMember member, Map<String, Revision> heads, Duration timeout) {
        Map<String, Long> revisions = new HashMap<>();
        heads.forEach((head, revision) -> revisions.put(head, revision.value()));
        return delivered.send(member.id(), new Delivered(revisions, timeout.toMillis()), timeout.plus(ROUND_TRIP));
    }

    /**
     * Commits the write; blocks until its outcome is known. The audit log gets the outcome.
     *
     * @param write calls the {@link WriteService}, on this thread
     */
    public WriteOutcome commit(ApiRequest request, Supplier<WriteOutcome> write) {
        request.body(); // rejects a body that is not text, before anything is written
        WriteOutcome outcome =
                service.onBehalfOf(request.origin(), () -> checkCaller(request).orElseGet(write));
        request.setOutcome(outcome);
        return outcome;
    }

    /**
     * Orders a request whose effect is no command among the other writes. Blocks like {@link #commit}.
     *
     * @return empty if the request may proceed
     */
    public Optional<WriteOutcome> claim(ApiRequest request, Intent intent) {
        return Optional.of(service.onBehalfOf(
                        request.origin(), () -> service.claim(intent).orElse(Committed.UNCHANGED)))
                .filter(outcome -> !(outcome instanceof Committed));
    }

    /**
     * Checks the caller's token against the current state: a node that was down or partitioned may have missed a
     * revocation.
     *
     * @return the failure if the check cannot be made; empty if the caller may write
     * @throws HttpProblem 401 if the token is no longer valid
     */
    private Optional<WriteOutcome> checkCaller(ApiRequest request) {
        if (request.caller().equals(Caller.ANONYMOUS_ADMIN)) {
            return Optional.empty();
        }
        boolean isCurrent = node.caughtUp().getAsBoolean()
                && node.log().status().lastContact().compareTo(ROUND_TRIP) < 0;
        if (!isCurrent) {
            // waits for a leader, as the write would
            CommitOutcome outcome = node.log()
                    .append(CommandCodec.encode(new Command.Barrier()), TOKEN_CHECK_TIMEOUT)
                    .join();
            if (!(outcome instanceof CommitOutcome.Committed)) {
                return Optional.of(new Unavailable(
                        outcome instanceof CommitOutcome.Rejected rejected
                                ? rejected.message()
                                : "no majority responded; see heliograph status"));
            }
        }
        if (!request.isCallerValid()) {
            throw new HttpProblem(
                    ProblemKind.NOT_AUTHENTICATED,
                    "the token " + request.caller().name() + " is not valid any more");
        }
        return Optional.empty();
    }

    /** Commits the write, and waits for its delivery as the query demands. Blocks until it is committed or rejected. */
    public CompletableFuture<ApiResponse> write(ApiRequest request, Supplier<WriteOutcome> write) {
        WaitOptions options = WaitOptions.of(request);
        if (options.level() == Level.COMMITTED) {
            return CompletableFuture.completedFuture(render(commit(request, write)));
        }
        if (!permits.tryAcquire()) {
            return CompletableFuture.completedFuture(ProblemKind.NOT_AVAILABLE.response(
                    MAX_WAITS + " writes are waiting for their delivery already; try again, or with wait=committed",
                    NotCommitted.REFUSED));
        }
        CompletableFuture<ApiResponse> response;
        try {
            WriteOutcome outcome = commit(request, write);
            response =
                    outcome instanceof Committed committed && !committed.heads().isEmpty()
                            ? await(committed, options, written -> written)
                            : CompletableFuture.completedFuture(render(outcome));
        } catch (RuntimeException e) {
            permits.release();
            throw e;
        }
        return response.whenComplete((done, failure) -> permits.release());
    }

    /**
     * Waits for the delivery of a master that a switchover or failover has published. Does not block. The wait is
     * exempt from {@link #MAX_WAITS}, because it is too late to reject the request.
     *
     * @return {@code result} with the status 200 or 202; after a wait, with {@code delivered} and {@code unreachable}
     */
    public CompletableFuture<ApiResponse> awaitDelivery(Committed published, WaitOptions options, Record result) {
        return options.level() == Level.COMMITTED
                ? CompletableFuture.completedFuture(ApiResponse.ok(result))
                : await(published, options, written -> new Deliveries(written.delivered(), written.unreachable()))
                        .thenApply(response -> response.withFields(result));
    }

    private CompletableFuture<ApiResponse> await(
            Committed committed, WaitOptions options, Function<Written, Record> body) {
        DeliveryWait wait = new DeliveryWait(
                options,
                committed.heads(),
                node.id(),
                node.log().members(),
                node.state().stores(),
                this::send,
                executor);
        waits.add(wait);
        if (ended) {
            wait.end();
        }
        return wait.start()
                .whenComplete((reached, failure) -> waits.remove(wait))
                .thenApply(reached -> ApiResponse.json(
                        reached ? 200 : 202, body.apply(written(committed, wait.known(), wait.unreachable()))));
    }

    /** Ends every wait with 202; later writes do not wait. */
    public void end() {
        ended = true;
        waits.forEach(DeliveryWait::end);
    }

    /** Renders the outcome of a write that does not wait for its delivery. */
    public ApiResponse render(WriteOutcome outcome) {
        if (!(outcome instanceof Committed committed)) {
            return problem(outcome);
        }
        return ApiResponse.ok(written(committed, Map.of(), null));
    }

    /**
     * Lists every member, without stores if nothing is known of it.
     *
     * @param known what members reported during a wait
     * @param unreachable null without a wait
     */
    private Written written(
            Committed committed, Map<String, Map<String, Boolean>> known, @Nullable List<String> unreachable) {
        Map<String, Map<String, Boolean>> stores = new LinkedHashMap<>();
        node.log().members().forEach(member -> stores.put(member.id(), Map.of()));
        stores.put(node.id(), node.delivery().delivered(committed.heads()));
        stores.putAll(known);
        return new Written(
                committed.revision().value(),
                "committed",
                committed.changed(),
                loss(committed),
                LazyList.of(committed.entries()),
                committed.deleted().isEmpty() ? null : LazyList.of(committed.deleted()),
                committed.warnings(),
                committed.serverChanges(),
                stores,
                unreachable);
    }

    /** Null unless the write has replaced the master of a monitored cluster. */
    private @Nullable LossSummary loss(Committed committed) {
        ReplicatedState state = node.state();
        return committed.heads().keySet().stream()
                .flatMap(head -> state.clusters().ofHead(head).stream())
                .filter(cluster -> committed.changed() && cluster.monitoring().isPresent())
                .flatMap(cluster -> state.history().of(cluster.alias()).stream())
                .filter(change -> change.revision().equals(committed.revision()))
                .findFirst()
                .map(LossSummary::of)
                .orElse(null);
    }

    /** Renders an outcome other than {@link Committed}. */
    public static ApiResponse problem(WriteOutcome outcome) {
        if (outcome instanceof Unknown unknown) {
            return ProblemKind.OUTCOME_UNKNOWN.response(
                    unknown.message() + "; the write may have been applied", NotCommitted.UNKNOWN);
        }
        if (outcome instanceof WriteOutcome.Partial partial) {
            return ProblemKind.PARTLY_APPLIED.response(
                    partial.message(), NotCommitted.PARTIAL, new ProblemKind.Causes(partial.problems()));
        }
        if (outcome instanceof WriteOutcome.Invalid invalid) {
            return ProblemKind.BAD_REQUEST.response(
                    invalid.message(), ProblemKind.Location.of(invalid.field(), invalid.message()));
        }
        if (!(outcome instanceof Refused refused)) {
            return ProblemKind.NOT_AVAILABLE.response(((Unavailable) outcome).message(), NotCommitted.REFUSED);
        }
        return kind(refused)
                .response(
                        refused.message(),
                        new NotCommitted("refused", refused.actual()),
                        new ProblemKind.Causes(refused.problems()));
    }

    private static ProblemKind kind(Refused refused) {
        if (refused.reason() == null) {
            return ProblemKind.CONFLICT;
        }
        return switch (refused.reason()) {
            case UNKNOWN_CLUSTER -> ProblemKind.UNKNOWN_CLUSTER;
            case UNKNOWN_KEY -> ProblemKind.UNKNOWN_KEY;
            case UNKNOWN_TOKEN -> ProblemKind.UNKNOWN_TOKEN;
            case UNEXPECTED_MASTER,
                    KEY_IN_USE,
                    OLD_GENERATION,
                    TOKEN_REFUSED,
                    CONCURRENT_CHANGE,
                    OUT_OF_SERVICE,
                    SUPERSEDED -> ProblemKind.CONFLICT;
        };
    }
}
