package io.heliograph.core.group;

import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A request that every member serves, including this node. It travels over the group's connections, so only
 * members can send it. {@code queries.proto} has the messages, and the rules for nodes of different versions.
 *
 * <p>Threads: any. Responses are computed and parsed on this class's threads, because the network's threads must not
 * block.
 *
 * @param <Q> request type
 * @param <A> response type
 */
public final class GroupQuery<Q, A> {

    private static final int THREADS = 8;

    private static final ThreadPoolExecutor EXECUTOR = executor();

    private final ReplicatedLog log;
    private final String subject;
    private final QueryFormat<Q, A> format;
    private final Function<Q, CompletableFuture<A>> own;
    /** Ids of the members that did not respond to the last request. */
    private final Set<String> unresponsive = ConcurrentHashMap.newKeySet();

    /** @param own computes this node's response; may block */
    public GroupQuery(ReplicatedLog log, QueryFormat<Q, A> format, Function<Q, CompletableFuture<A>> own) {
        this.log = log;
        this.subject = "heliograph-" + format.name;
        this.format = format;
        this.own = own;
        log.serve(
                subject,
                request -> respond(() -> format.requests.decode(request))
                        .thenApplyAsync(format.responses::encode, EXECUTOR));
    }

    /** A query that has no arguments. */
    public static <A> GroupQuery<Empty, A> of(ReplicatedLog log, QueryFormat<Empty, A> format, Supplier<A> own) {
        return new GroupQuery<>(log, format, unused -> CompletableFuture.completedFuture(own.get()));
    }

    private static ThreadPoolExecutor executor() {
        ThreadPoolExecutor executor = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory("group-query", true));
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }

    private CompletableFuture<A> respond(Supplier<Q> request) {
        return CompletableFuture.supplyAsync(() -> own.apply(request.get()), EXECUTOR)
                .thenCompose(response -> response);
    }

    /**
     * Sends the request to one member. Fails on timeout, without a connection, if the handler throws, or if the request
     * or response cannot be decoded.
     */
    public CompletableFuture<A> send(String member, Q request, Duration timeout) {
        CompletableFuture<A> response = member.equals(log.status().self())
                ? respond(() -> request)
                : log.send(member, subject, format.requests.encode(request), timeout)
                        .thenApplyAsync(format.responses::decode, EXECUTOR);
        return response.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Sends the request to all members in parallel. Never fails: a member without a response maps to empty. */
    public CompletableFuture<Map<GroupMember, Optional<A>>> broadcast(Q request, Duration timeout) {
        return broadcast(request, timeout, Set.of());
    }

    /**
     * As {@link #broadcast(Object, Duration)}, but does not wait for members that did not respond to the last request.
     * Their responses are included if they arrive before the others are complete.
     */
    public CompletableFuture<Map<GroupMember, Optional<A>>> broadcastToResponsive(Q request, Duration timeout) {
        return broadcast(request, timeout, Set.copyOf(unresponsive));
    }

    private CompletableFuture<Map<GroupMember, Optional<A>>> broadcast(
            Q request, Duration timeout, Set<String> ignored) {
        Map<GroupMember, CompletableFuture<Optional<A>>> responses = new LinkedHashMap<>();
        for (GroupMember member : log.members()) {
            responses.put(member, send(member.id(), request, timeout).handle((response, failure) -> {
                if (failure == null) {
                    unresponsive.remove(member.id());
                } else {
                    unresponsive.add(member.id());
                }
                return Optional.ofNullable(response);
            }));
        }
        return CompletableFuture.allOf(responses.entrySet().stream()
                        .filter(response -> !ignored.contains(response.getKey().id()))
                        .map(Map.Entry::getValue)
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> {
                    Map<GroupMember, Optional<A>> all = new LinkedHashMap<>();
                    responses.forEach((member, response) -> all.put(member, response.getNow(Optional.empty())));
                    return all;
                });
    }
}
