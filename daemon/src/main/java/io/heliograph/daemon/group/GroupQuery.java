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
import org.jspecify.annotations.Nullable;

/**
 * A question that every member answers, this node included. Questions and answers travel as JSON over the connections of the
 * group, so only members can ask. Members of different versions ignore each other's unknown fields.
 *
 * <p>Threads: any. Answers are computed and read on threads of this class, because the network's threads must not block.
 *
 * @param <Q> question
 * @param <A> answer
 */
public final class GroupQuery<Q, A> {

    /**
     * Type of a question or answer, generic arguments included: {@code new Type<>() {}}.
     *
     * @param <T> a type that Jackson can write and read
     */
    public abstract static class Type<T> extends TypeReference<T> {}

    private static final int THREADS = 8;

    private static final JsonMapper JSON = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .addMixIn(HostPort.class, HostPortText.class)
            .build();

    private static final ThreadPoolExecutor EXECUTOR = executor();

    /** An address is text in JSON. */
    private interface HostPortText {

        @Override
        @JsonValue
        String toString();

        @JsonCreator
        static @Nullable HostPort parse(String unused) {
            return null; // Jackson calls the method of HostPort
        }
    }

    private final ReplicatedLog log;
    private final String subject;
    private final Type<A> answerType;
    private final Function<Q, CompletableFuture<A>> own;
    /** Ids of members that gave no answer to the last question. */
    private final Set<String> silent = ConcurrentHashMap.newKeySet();

    /**
     * @param name name of the question, the same on all nodes
     * @param own returns this node's answer; may block
     */
    public GroupQuery(
            ReplicatedLog log,
            String name,
            Type<Q> questionType,
            Type<A> answerType,
            Function<Q, CompletableFuture<A>> own) {
        this.log = log;
        this.subject = "heliograph-" + name;
        this.answerType = answerType;
        this.own = own;
        log.serve(subject, question -> answer(() -> read(question, questionType))
                .thenApplyAsync(GroupQuery::write, EXECUTOR));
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

    private interface Question<Q> {
        Q get() throws IOException;
    }

    private CompletableFuture<A> answer(Question<Q> question) {
        return CompletableFuture.supplyAsync(
                        () -> {
                            try {
                                return own.apply(question.get());
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        },
                        EXECUTOR)
                .thenCompose(answer -> answer);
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

    /** Asks one member. Fails without an answer in time. */
    public CompletableFuture<A> ask(String member, Q question, Duration timeout) {
        CompletableFuture<A> answer = member.equals(log.status().self())
                ? answer(() -> question)
                : log.ask(member, subject, write(question), timeout)
                        .thenApplyAsync(
                                json -> {
                                    try {
                                        return read(json, answerType);
                                    } catch (IOException e) {
                                        throw new UncheckedIOException(e);
                                    }
                                },
                                EXECUTOR);
        return answer.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Asks all members at once. Never fails: a member without an answer in time has an empty one. */
    public CompletableFuture<Map<GroupMember, Optional<A>>> askAll(Q question, Duration timeout) {
        return askAll(question, timeout, Set.of());
    }

    /**
     * As {@link #askAll(Object, Duration)}, but does not wait for members that gave no answer to the last question. Their answers
     * count if they come before those of the others.
     */
    public CompletableFuture<Map<GroupMember, Optional<A>>> askResponsive(Q question, Duration timeout) {
        return askAll(question, timeout, Set.copyOf(silent));
    }

    private CompletableFuture<Map<GroupMember, Optional<A>>> askAll(Q question, Duration timeout, Set<String> ignored) {
        Map<GroupMember, CompletableFuture<Optional<A>>> answers = new LinkedHashMap<>();
        for (GroupMember member : log.members()) {
            answers.put(member, ask(member.id(), question, timeout).handle((answer, failure) -> {
                if (failure == null) {
                    silent.remove(member.id());
                } else {
                    silent.add(member.id());
                }
                return Optional.ofNullable(answer);
            }));
        }
        return CompletableFuture.allOf(answers.entrySet().stream()
                        .filter(answer -> !ignored.contains(answer.getKey().id()))
                        .map(Map.Entry::getValue)
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> {
                    Map<GroupMember, Optional<A>> all = new LinkedHashMap<>();
                    answers.forEach((member, answer) -> all.put(member, answer.getNow(Optional.empty())));
                    return all;
                });
    }
}
