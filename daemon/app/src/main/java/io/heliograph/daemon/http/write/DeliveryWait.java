package io.heliograph.daemon.http.write;

import io.heliograph.command.KnownStore;
import io.heliograph.daemon.http.write.WaitOptions.Level;
import io.heliograph.fsm.KnownStores;
import io.heliograph.kv.Revision;
import io.heliograph.raft.GroupMember;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the delivery of one write.
 *
 * <p>Each member gets one query and responds when its stores hold the write. A member that cannot be reached is queried
 * again after {@link #RETRY_PAUSE}. At the end, members that have not responded yet are queried for their current
 * state.
 *
 * <p>Threads: any; holds none.
 */
final class DeliveryWait {

    /** Longest timeout of one query, so that an abandoned query does not occupy the member for long. */
    static final Duration MAX_QUERY = Duration.ofSeconds(10);

    private static final Duration RETRY_PAUSE = Duration.ofMillis(500);
    private static final Duration FINAL_QUERY = Duration.ofMillis(500);

    /** Waits until all stores of a member hold the write sets, or for the timeout; returns the state of each store. */
    interface MemberQuery {
        CompletableFuture<Map<String, Boolean>> send(GroupMember member, Map<String, Revision> heads, Duration timeout);
    }

    private final WaitOptions options;
    private final Map<String, Revision> heads;
    private final String self;
    private final List<GroupMember> members;
    private final KnownStores recordedStores;
    private final MemberQuery query;
    private final Executor executor;
    private final long deadline;
    private final CompletableFuture<Boolean> reached = new CompletableFuture<>();

    private final Map<String, Map<String, Boolean>> known = new HashMap<>();
    private final Set<String> unreachable = new HashSet<>();
    private final Map<String, CompletableFuture<Map<String, Boolean>>> running = new HashMap<>();
    private boolean finished;

    /**
     * @param heads what stores must hold, head key to revision
     * @param self id of this node
     * @param group all members of the group
     * @param executor runs what follows a response
     */
    DeliveryWait(
            WaitOptions options,
            Map<String, Revision> heads,
            String self,
            List<GroupMember> group,
            KnownStores recordedStores,
            MemberQuery query,
            Executor executor) {
        this.options = options;
        this.heads = heads;
        this.self = self;
        this.members = options.level() == Level.LOCAL
                ? group.stream().filter(member -> member.id().equals(self)).toList()
                : group;
        this.recordedStores = recordedStores;
        this.query = query;
        this.executor = executor;
        this.deadline = System.nanoTime() + options.timeout().toNanos();
    }

    /** Starts to wait; completes with whether the requested level was reached in time. */
    CompletableFuture<Boolean> start() {
        // queries all members even if the first ones suffice: the response lists them all
        members.forEach(this::query);
        reached.completeOnTimeout(false, options.timeout().toNanos(), TimeUnit.NANOSECONDS);
        return reached.thenComposeAsync(
                inTime -> queryRunning().thenApplyAsync(done -> inTime || isReached(), executor), executor);
    }

    /** Ends the wait now. */
    void end() {
        reached.complete(false);
    }

    private void query(GroupMember member) {
        Duration left = Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
        CompletableFuture<Map<String, Boolean>> response =
                send(member, left.compareTo(MAX_QUERY) > 0 ? MAX_QUERY : left);
        synchronized (this) {
            running.put(member.id(), response);
        }
        response.whenComplete((stores, failure) -> responded(member, stores));
    }

    private CompletableFuture<Map<String, Boolean>> send(GroupMember member, Duration timeout) {
        try {
            return query.send(member, heads, timeout);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void responded(GroupMember member, @Nullable Map<String, Boolean> stores) {
        update(member, stores);
        if (isReached()) {
            reached.complete(true);
        } else if (isAwaited(member.id()) && !reached.isDone()) {
            CompletableFuture.delayedExecutor(RETRY_PAUSE.toMillis(), TimeUnit.MILLISECONDS, executor)
                    .execute(() -> {
                        if (!reached.isDone()) {
                            query(member);
                        }
                    });
        }
    }

    /**
     * @param stores null if the member did not respond
     */
    private synchronized void update(GroupMember member, @Nullable Map<String, Boolean> stores) {
        if (finished) {
            return;
        }
        running.remove(member.id());
        if (stores == null) {
            unreachable.add(member.id());
        } else {
            unreachable.remove(member.id());
            known.put(member.id(), stores);
        }
    }

    private synchronized boolean isDelivered(String id) {
        Map<String, Boolean> stores = known.get(id);
        return stores != null && stores.values().stream().allMatch(held -> held);
    }

    /** A missing store can return during the wait. */
    private boolean isAwaited(String id) {
        return !isDelivered(id) || known().getOrDefault(id, Map.of()).containsValue(false);
    }

    private boolean isReached() {
        return switch (options.level()) {
            case COMMITTED -> true;
            case LOCAL -> isDelivered(self);
            case QUORUM -> {
                List<GroupMember> voting =
                        members.stream().filter(GroupMember::voting).toList();
                yield voting.stream().filter(member -> isDelivered(member.id())).count() > voting.size() / 2;
            }
            case ALL ->
                members.stream().allMatch(member -> isDelivered(member.id()))
                        && known().values().stream().noneMatch(stores -> stores.containsValue(false));
        };
    }

    /** Queries the current state of the members that have not responded, then cancels their queries. */
    private CompletableFuture<Void> queryRunning() {
        Set<String> waiting;
        synchronized (this) {
            waiting = Set.copyOf(running.keySet());
        }
        return CompletableFuture.allOf(members.stream()
                        .filter(member -> waiting.contains(member.id()))
                        .map(member -> send(member, Duration.ZERO)
                                .orTimeout(FINAL_QUERY.toMillis(), TimeUnit.MILLISECONDS)
                                .handle((stores, failure) -> {
                                    update(member, stores);
                                    return member;
                                }))
                        .toArray(CompletableFuture<?>[]::new))
                .whenComplete((done, failure) -> finish());
    }

    /** Ignores later responses: a cancelled query does not mean that the member is unreachable. */
    private void finish() {
        List<CompletableFuture<Map<String, Boolean>>> queries;
        synchronized (this) {
            finished = true;
            queries = List.copyOf(running.values());
        }
        queries.forEach(each -> each.cancel(true));
    }

    /** The latest state of the stores of each member that responded. A wait for all includes the missing stores. */
    synchronized Map<String, Map<String, Boolean>> known() {
        Map<String, Map<String, Boolean>> all = new LinkedHashMap<>();
        known.forEach((node, reported) -> {
            Map<String, Boolean> stores = new LinkedHashMap<>(reported);
            if (options.level() == Level.ALL) {
                recordedStores.of(node).stream()
                        .filter(store -> !isConfigured(store))
                        .forEach(store -> stores.merge(store.name(), isDeliveredByStandby(store), Boolean::logicalAnd));
            }
            all.put(node, stores);
        });
        return all;
    }

    /** Whether the node's response lists this store, and not a store of another type that has taken its name. */
    private synchronized boolean isConfigured(KnownStore store) {
        boolean isReplaced = store.isMissing()
                && recordedStores.of(store.node()).stream()
                        .anyMatch(other -> !other.isMissing() && other.name().equals(store.name()));
        return !isReplaced && known.getOrDefault(store.node(), Map.of()).containsKey(store.name());
    }

    private synchronized boolean isDeliveredByStandby(KnownStore missing) {
        return recordedStores.all().stream()
                .filter(other -> other.target().equals(missing.target()) && isConfigured(other))
                .anyMatch(other -> known.getOrDefault(other.node(), Map.of()).getOrDefault(other.name(), false));
    }

    /** The queried members that did not respond to the latest query, in order. */
    synchronized List<String> unreachable() {
        return members.stream()
                .map(GroupMember::id)
                .filter(unreachable::contains)
                .toList();
    }
}
