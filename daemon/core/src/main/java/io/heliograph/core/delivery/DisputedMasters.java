package io.heliograph.core.delivery;

import static io.heliograph.fsm.DesiredState.aliasIn;

import io.heliograph.core.group.Empty;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.fsm.DesiredState;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds back the keys of each cluster about whose master the nodes differ, unless a majority shares this node's view.
 *
 * <p>It asks only the {@link ReplicatedLog#mismatchedMembers} for their masters, so it sends nothing while the states
 * are equal. A hold lasts until a majority agrees with this node, even if the member that differs goes down. A publish
 * needs a majority too, and so ends every hold.
 *
 * <p>Threads: any.
 */
public final class DisputedMasters {

    /** Between two calls of {@link #round}. */
    public static final Duration PAUSE = Duration.ofMillis(500);

    private static final Logger LOG = LoggerFactory.getLogger(DisputedMasters.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** @param master the value of the head key; empty if the keys are blank or deleted */
    private record Published(Revision revision, String master) {
        static final Published NOTHING = new Published(Revision.NONE, "");
    }

    /** @param applied read before the masters, which can therefore be newer */
    private record Masters(Revision applied, Map<String, Published> byHead) {

        Published of(String head) {
            return byHead.getOrDefault(head, Published.NOTHING);
        }
    }

    /** @param seenAt the nodes had different masters at this position of the log */
    private record Dispute(Revision seenAt, Map<String, String> masters) {}

    private static final QueryFormat<Empty, Masters> MASTERS_QUERY = new QueryFormat<>(
            "masters", QueriesProto.Empty.getDefaultInstance(), QueriesProto.MastersResponse.getDefaultInstance()) {};

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final Delivery delivery;
    private final Predicate<String> submit;
    private final GroupQuery<Empty, Masters> query;

    /** By head; guarded by this. */
    private final Map<String, Dispute> disputes = new TreeMap<>();

    /** The aliases whose dispute has ended, and that await {@link #submit}; guarded by this. */
    private final Set<String> settled = new HashSet<>();

    /**
     * @param submit gives the master of this alias a new revision, and returns false if it must be called again. After
     *     a dispute, a store can hold the wrong master with a higher revision than the right one has
     */
    public DisputedMasters(
            ReplicatedLog log, Supplier<ReplicatedState> state, Delivery delivery, Predicate<String> submit) {
        this.log = log;
        this.state = state;
        this.delivery = delivery;
        this.submit = submit;
        this.query = GroupQuery.of(log, MASTERS_QUERY, this::ownMasters);
    }

    /** Call it before the first delivery, because a restart forgets the holds. Waits for the other members. */
    public void compareNow() {
        log.compareState().join();
        round();
    }

    /** Begins and ends holds. Blocks only while the states differ, and just after that. */
    public synchronized void round() {
        Set<String> before = Set.copyOf(disputes.keySet());
        if (before.isEmpty() && isUndecided()) {
            // the member that differs may have been compared a moment before those that agree
            log.compareState()
                    .copy()
                    .completeOnTimeout(null, PAUSE.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }
        if (isUndecided()) {
            compare(ownMasters(), mastersOf(log.mismatchedMembers()));
        } else {
            disputes.clear();
        }
        if (!before.isEmpty() || !disputes.isEmpty()) {
            apply(before);
        }
        settled.removeIf(alias -> log.status().hasQuorum() && submit.test(alias));
    }

    private boolean isUndecided() {
        return !log.mismatchedMembers().isEmpty() && !isMajority(Set.of());
    }

    /** Whether these members form a majority, together with this node and the members that have its whole state. */
    private boolean isMajority(Set<String> supporters) {
        Set<String> all = new HashSet<>(supporters);
        all.addAll(log.agreeingMembers());
        all.add(log.status().self());
        List<String> voters = log.members().stream()
                .filter(GroupMember::voting)
                .map(GroupMember::id)
                .toList();
        return 2 * voters.stream().filter(all::contains).count() > voters.size();
    }

    private void compare(Masters own, Map<String, Masters> others) {
        others.values().forEach(other -> {
            Revision common = Collections.min(List.of(own.applied, other.applied));
            Stream.concat(own.byHead.keySet().stream(), other.byHead.keySet().stream())
                    .filter(head -> differAt(common, own.of(head), other.of(head)))
                    .forEach(head -> disputes.putIfAbsent(head, new Dispute(common, new TreeMap<>())));
        });
        disputes.entrySet().removeIf(each -> {
            String master = own.of(each.getKey()).master;
            Dispute dispute = each.getValue();
            Set<String> supporters = new HashSet<>();
            dispute.masters.put(log.status().self(), master);
            others.forEach((id, other) -> {
                // a member that has not got that far may have yet to apply the disputed change
                if (!dispute.seenAt.isNewerThan(other.applied)) {
                    String theirs = other.of(each.getKey()).master;
                    dispute.masters.put(id, theirs);
                    if (theirs.equals(master)) {
                        supporters.add(id);
                    }
                }
            });
            return isMajority(supporters);
        });
    }

    /** A write set that is newer than the position is one that the slower node has yet to apply. */
    private static boolean differAt(Revision position, Published one, Published other) {
        return !one.master.equals(other.master)
                && !one.revision.isNewerThan(position)
                && !other.revision.isNewerThan(position);
    }

    private void apply(Set<String> before) {
        Map<String, Hold> holds = new TreeMap<>();
        disputes.forEach((head, dispute) -> {
            holds.put(aliasIn(head), new Hold(aliasIn(head), Map.copyOf(dispute.masters)));
            if (!before.contains(head)) {
                LOG.error(
                        "Holding the keys of {}: the nodes have different masters, {}", aliasIn(head), dispute.masters);
            }
        });
        before.stream()
                .filter(head -> !disputes.containsKey(head))
                .map(DesiredState::aliasIn)
                .forEach(alias -> {
                    LOG.info(
                            "Delivering {} again: the nodes no longer differ about its master, or a majority agrees",
                            alias);
                    settled.add(alias);
                });
        DesiredState desired = state.get().desired();
        Stream<String> replicaLists = desired.all().stream()
                .map(WriteSet::head)
                .filter(head -> desired.isReplicaList(head) && holds.containsKey(aliasIn(head)));
        delivery.hold(
                List.copyOf(holds.values()),
                Stream.concat(disputes.keySet().stream(), replicaLists).collect(Collectors.toSet()));
    }

    private Masters ownMasters() {
        ReplicatedState now = state.get();
        Revision applied = now.lastRevision();
        Map<String, Published> byHead = new HashMap<>();
        for (WriteSet set : now.desired().all()) {
            // a plain entry and a replica list have only one key
            if (set.keys().size() > 1) {
                String master = set.isDeletion() || set.isBlank()
                        ? ""
                        : set.entries().get(0).value();
                byHead.put(set.head(), new Published(set.revision(), master));
            }
        }
        return new Masters(applied, byHead);
    }

    /** Leaves out the members that do not respond. */
    private Map<String, Masters> mastersOf(List<String> members) {
        Map<String, CompletableFuture<Optional<Masters>>> responses = new HashMap<>();
        members.forEach(id -> responses.put(
                id, query.send(id, new Empty(), TIMEOUT).handle((masters, failure) -> Optional.ofNullable(masters))));
        Map<String, Masters> found = new HashMap<>();
        responses.forEach((id, response) -> response.join().ifPresent(masters -> found.put(id, masters)));
        return found;
    }
}
