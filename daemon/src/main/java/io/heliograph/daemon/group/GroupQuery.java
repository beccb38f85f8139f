package io.heliograph.daemon.group;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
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
import org.jspecify.annotations.Nullable;

/**
 * A request that every member serves, including this node. Requests and responses are sent as JSON over the group's
 * connections, so only members can send them. Unknown fields are ignored, for compatibility between versions.
 *
 * <p>Threads: any. Responses are computed and parsed on this class's threads, because the network's threads must not
 * block.
 *
 * @param <Q> request type
 * @param <A> response type
 */
public final class GroupQuery<Q, A> {

    /**
     * Type of a request or response, generic arguments included: {@code new Type<>() {}}.
     *
     * @param <T> a type that Jackson can write and read
     */
    public abstract static class Type<T> extends TypeReference<T> {}

    private static final int THREADS = 8;

    private static final JsonMapper JSON = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .addMixIn(HostPort.class, HostPortText.class)
            .addMixIn(Instant.class, InstantText.class)
            .build();

    private static final ThreadPoolExecutor EXECUTOR = executor();

    /** Jackson mix-in that encodes an address as a JSON string. */
    public interface HostPortText {

        @Override
        @JsonValue
        String toString();

        @JsonCreator
        static @Nullable HostPort parse(String unused) {
            return null; // Jackson calls the method of HostPort
        }
    }

    /** Jackson mix-in that encodes a time as a JSON string. */
    interface InstantText {

        @Override
        @JsonValue
        String toString();

        @JsonCreator
        static @Nullable Instant parse(CharSequence unused) {
            return null; // Jackson calls the method of Instant
        }
    }

    private final ReplicatedLog log;
    private final String subject;
    private final Type<A> responseType;
    private final Function<Q, CompletableFuture<A>> own;
    /** Ids of the members that did not respond to the last request. */
    private final Set<String> unresponsive = ConcurrentHashMap.newKeySet();

    /**
     * @param name name of the query, the same on all nodes
     * @param own computes this node's response; may block
     */
    public GroupQuery(
            ReplicatedLog log,
            String name,
            Type<Q> requestType,
            Type<A> responseType,
            Function<Q, CompletableFuture<A>> own) {
        this.log = log;
        this.subject = "heliograph-" + name;
        this.responseType = responseType;
        this.own = own;
        log.serve(subject, request -> respond(() -> read(request, requestType))
                .thenApplyAsync(GroupQuery::write, EXECUTOR));
    }

    /** A query that ignores its request, which callers leave empty. */
    public static <A> GroupQuery<String, A> of(ReplicatedLog log, String name, Type<A> responseType, Supplier<A> own) {
        return new GroupQuery<>(
                log, name, new Type<>() {}, responseType, unused -> CompletableFuture.completedFuture(own.get()));
    }

    private static ThreadPoolExecutor executor() {
        ThreadPoolExecutor executor = new ThreadPoolExecutor(
                THREADS, THREADS, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), runnable -> {
                    Thread thread = new Thread(runnable, "group-query");
                    thread.setDaemon(true);
                    return thread;
                });
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }

    private interface RequestSource<Q> {
        Q get() throws IOException;
    }

    private CompletableFuture<A> respond(RequestSource<Q> request) {
        return CompletableFuture.supplyAsync(
                        () -> {
                            try {
                                return own.apply(request.get());
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        },
                        EXECUTOR)
                .thenCompose(response -> response);
    }

    private static <T> T read(byte[] json, Type<T> type) throws IOException {
        return JSON.readValue(json, type);
    }

    private static byte[] write(Object value) {
        try {
            return JSON.writeValueAsBytes(value);
        } catch (JacksonException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends the request to one member. Fails on timeout, without a connection, or if the handler throws. */
    public CompletableFuture<A> send(String member, Q request, Duration timeout) {
        CompletableFuture<A> response = member.equals(log.status().self())
                ? respond(() -> request)
                : log.send(member, subject, write(request), timeout)
                        .thenApplyAsync(
                                json -> {
                                    try {
                                        return read(json, responseType);
                                    } catch (IOException e) {
                                        throw new UncheckedIOException(e);
                                    }
                                },
                                EXECUTOR);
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
