package io.heliograph.raft.atomix.server;

import io.atomix.utils.concurrent.Scheduled;
import io.atomix.utils.concurrent.ThreadContext;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MembershipStatus.State;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.membership.JoinProcedure;
import io.heliograph.raft.atomix.membership.NodeIdentity;
import io.heliograph.raft.net.MemberMessaging;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically compares this node with the other members, and stops it in two cases:
 *
 * <ul>
 *   <li>The group has removed this node, or was superseded by a restored group that contains all of this node's log. A
 *       removed node receives no more messages, so it has to poll.
 *   <li>This node's state has diverged from that of a majority at the same log index; see {@link StateComparison}.
 * </ul>
 *
 * <p>Also transfers leadership from a leader that cannot reach a member to a voter that can.
 *
 * <p>Threads: the membership thread.
 */
public final class GroupChecks {

    private static final Logger LOG = LoggerFactory.getLogger(GroupChecks.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    /** Number of intervals between full checks. Without a quorum, membership is checked at every interval. */
    private static final int FULL_CHECK_INTERVALS = 10;

    /** Subject suffix of the request for the members that a node can reach. */
    private static final String REACH = "-reach";

    private static final int REACH_INTERVALS = 5;

    private final RaftSettings settings;
    private final MemberMessaging network;
    private final ThreadContext thread;
    private final RaftNode node;
    private final NodeIdentity identity;
    private final StateComparison states;
    private final byte[] barrier;
    private final Consumer<State> leave;
    /** Nodes of other groups. */
    private volatile Set<String> foreign = Set.of();

    private @Nullable Scheduled timer;
    private boolean hasLeft;
    private int intervals;
    /** Number of consecutive intervals in which this leader could not reach every member. */
    private int unreachedIntervals;

    /**
     * @param barrier a no-op command
     * @param leave is notified if this node is no longer a member
     */
    public GroupChecks(
            RaftSettings settings,
            MemberMessaging network,
            ThreadContext thread,
            RaftNode node,
            NodeIdentity identity,
            StateComparison states,
            byte[] barrier,
            Consumer<State> leave) {
        this.settings = settings;
        this.network = network;
        this.thread = thread;
        this.node = node;
        this.identity = identity;
        this.states = states;
        this.barrier = barrier;
        this.leave = leave;
    }

    public void start() {
        states.serve();
        network.serve(
                identity.group().subject() + REACH,
                request -> reached().thenApply(ids -> String.join("\n", ids).getBytes(StandardCharsets.UTF_8)));
        timer = thread.schedule(INTERVAL, INTERVAL, this::check);
        // usually completes before this node casts its first vote
        JoinProcedure.identities(network, node.latestMembers().members().keySet(), settings.self())
                .thenAcceptAsync(others -> node.knowCommitted(committedBy(others)), thread);
    }

    private CompletableFuture<?> leaveIf(CompletableFuture<Boolean> condition, State why) {
        return condition.thenAcceptAsync(
                holds -> {
                    if (holds) {
                        hasLeft = true;
                        Objects.requireNonNull(timer).cancel();
                        leave.accept(why);
                    }
                },
                thread);
    }

    private void check() {
        boolean isFullCheck = ++intervals % FULL_CHECK_INTERVALS == 0;
        if (isFullCheck || !node.status().hasQuorum()) {
            Set<String> ids = new TreeSet<>(settings.members().keySet());
            ids.addAll(node.latestMembers().members().keySet());
            JoinProcedure.identities(network, ids, settings.self()).thenAcceptAsync(this::checkMembership, thread);
        }
        boolean reachesAll = !node.status().isLeader()
                || node.latestMembers().members().keySet().stream().allMatch(node::hasRecentResponse);
        unreachedIntervals = reachesAll ? 0 : unreachedIntervals + 1;
        if (unreachedIntervals % REACH_INTERVALS == 2) {
            findBetterLeader();
        }
        states.compare();
    }

    /**
     * The members that respond to an identity request, including this node. Raft responses are no measure of
     * reachability: a member that lost its disk sends none.
     */
    private CompletableFuture<Set<String>> reached() {
        return JoinProcedure.identities(network, node.latestMembers().members().keySet(), settings.self())
                .thenApply(found -> {
                    Set<String> ids = new TreeSet<>(found.keySet());
                    ids.add(settings.self());
                    return ids;
                });
    }

    /**
     * Handles a partial partition: a member that is cut off from the leader alone cannot be elected, because the other
     * members still receive heartbeats. Leadership is transferred to a voter that reaches a strict superset of the
     * members that this leader reaches.
     */
    private void findBetterLeader() {
        node.latestMembers().members().values().stream()
                .filter(member -> member.voting() && node.hasRecentResponse(member.id()))
                .map(GroupMember::id)
                .filter(id -> !id.equals(settings.self()))
                .forEach(id -> network.send(
                                id, identity.group().subject() + REACH, new byte[0], TIMEOUT.multipliedBy(2))
                        .thenApply(response -> Set.of(new String(response, StandardCharsets.UTF_8).split("\n")))
                        // query after the other node has, so that a member that has just started is not counted
                        // for that node alone
                        .thenCompose(
                                theirs -> reached().thenAcceptAsync(own -> transferIfBetter(id, theirs, own), thread)));
    }

    private void transferIfBetter(String id, Set<String> theirs, Set<String> own) {
        if (unreachedIntervals > 0 && theirs.size() > own.size() && theirs.containsAll(own)) {
            unreachedIntervals = 0;
            LOG.info("Transferring leadership to {}: it reaches more members than this leader", id);
            node.transferLeadership(id);
        }
    }

    /** Trusts current members only: a removed node can still be in the configuration and in this node's member list. */
    private void checkMembership(Map<String, NodeIdentity> others) {
        Map<String, NodeIdentity> members = new TreeMap<>(others);
        members.keySet().retainAll(node.latestMembers().members().keySet());
        members.values().removeIf(other -> other.state() != State.MEMBER);
        boolean isAlone = members.isEmpty() && !node.status().hasQuorum();
        // all members that this node knows may have been removed or replaced while it was down
        LogPosition committed = committedBy(members);
        node.knowCommitted(committed);
        boolean isReplaceable = isReplaceable(others);
        // report other groups only when it is known that this node stays in its own
        CompletableFuture.allOf((isAlone ? others : members)
                        .values().stream()
                                .map(other -> checkMembership(other, committed, isReplaceable))
                                .toArray(CompletableFuture<?>[]::new))
                .thenRunAsync(() -> recordOtherGroups(hasLeft ? Map.of() : others), thread);
    }

    /** The newest entry that other members of this group have committed. */
    private LogPosition committedBy(Map<String, NodeIdentity> others) {
        return others.values().stream()
                .filter(other -> other.state() == State.MEMBER && other.group().equals(identity.group()))
                .map(NodeIdentity::committed)
                .max(Comparator.naturalOrder())
                .orElse(LogPosition.START);
    }

    /**
     * Whether the evidence covers a majority of the voters, so that every committed entry is known to at least one of
     * them. It counts this node, the restored node, and the nodes that are already superseded.
     */
    private boolean isReplaceable(Map<String, NodeIdentity> others) {
        long left = others.values().stream()
                .filter(other ->
                        other.state() == State.SUPERSEDED && other.group().equals(identity.group()))
                .count();
        long voters = node.latestMembers().members().values().stream()
                .filter(GroupMember::voting)
                .count();
        return left + 2 > voters / 2;
    }

    /**
     * @param committed the newest entry that members of this group have committed
     */
    private CompletableFuture<?> checkMembership(NodeIdentity other, LogPosition committed, boolean isReplaceable) {
        if (other.group().incarnation() > identity.group().incarnation() && isReplaceable) {
            return leaveIf(node.leaveIfSuperseded(other.group(), committed, barrier), State.SUPERSEDED);
        }
        if (other.group().equals(identity.group())) {
            node.reported(other.members());
            return leaveIf(node.isRemovedFrom(other), State.REMOVED);
        }
        return CompletableFuture.completedFuture(null);
    }

    private void recordOtherGroups(Map<String, NodeIdentity> others) {
        Set<String> found = new TreeSet<>();
        others.forEach((id, other) -> {
            if (other.state() == State.MEMBER && !other.group().equals(identity.group())) {
                found.add(id);
            }
        });
        boolean isNew = !foreign.containsAll(found);
        foreign = found;
        if (isNew) {
            LOG.error("{}", problem());
        }
    }

    /** Describes other groups with the same name in one line; empty if there are none. */
    public String problem() {
        Set<String> others = foreign;
        return others.isEmpty()
                ? ""
                : String.join(", ", others) + (others.size() == 1 ? " belongs" : " belong")
                        + " to another group named "
                        + settings.groupName()
                        + ", and each has writes that the other one lacks; keep one: see docs/runbooks/several-groups.md";
    }
}
