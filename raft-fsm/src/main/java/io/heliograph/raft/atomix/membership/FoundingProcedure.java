package io.heliograph.raft.atomix.membership;

import io.atomix.utils.concurrent.ThreadContext;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MembershipStatus.State;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.atomix.log.DurableFiles;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import io.heliograph.raft.net.MemberMessaging;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the group of a node that has been bootstrapped, the founder, and lets an empty node answer founders.
 *
 * <p>Threads: the membership thread; the public methods any.
 */
public final class FoundingProcedure {

    /** The node that owns the identity. */
    public interface Node {
        NodeIdentity identity();

        /** Replaces the identity by one that is durable already. */
        void assume(NodeIdentity written);

        /** Replaces the identity, and writes it. */
        void save(NodeIdentity changed);

        /** Starts to participate in the group. */
        void joined(NodeIdentity member);

        boolean isClosed();
    }

    /** Subject of the request by which a bootstrapped node (the founder) reserves an empty node for its new group. */
    private static final String PROMISE = "heliograph-promise";

    private static final Logger LOG = LoggerFactory.getLogger(FoundingProcedure.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);

    private final RaftSettings settings;
    private final DurableFiles files;
    private final MemberMessaging network;
    private final ThreadContext thread;
    private final JoinProcedure joining;
    private final Node node;
    private volatile String founding = "";

    public FoundingProcedure(
            RaftSettings settings,
            DurableFiles files,
            MemberMessaging network,
            ThreadContext thread,
            JoinProcedure joining,
            Node node) {
        this.settings = settings;
        this.files = files;
        this.network = network;
        this.thread = thread;
        this.joining = joining;
        this.node = node;
    }

    /** Answers the requests of founders. */
    public void serve() {
        network.serveAnyone(
                PROMISE,
                request -> CompletableFuture.supplyAsync(() -> promise(request), thread)
                        .thenCompose(promised -> promised));
    }

    /** Call on a founder. */
    public void start() {
        thread.execute(this::found);
    }

    /** Why the bootstrap of this node's new group has not completed. */
    public String note() {
        return founding;
    }

    /**
     * Starts the new group once a majority of the configured nodes has promised not to join another new group.
     * Otherwise, a partitioned node that was bootstrapped after losing its disk would start a second group. If a group
     * exists already, this node joins it.
     *
     * <p>After a crash, the node is either empty or a founder that repeats this procedure. A promise is durable before
     * it is sent.
     */
    private void found() {
        JoinProcedure.identities(network, settings.members().keySet(), settings.self())
                .thenAcceptAsync(this::found, thread);
    }

    private void found(Map<String, NodeIdentity> others) {
        if (node.isClosed()) {
            return;
        }
        List<NodeIdentity> members = others.values().stream()
                .filter(other -> other.state() == State.MEMBER)
                .toList();
        boolean hasOther = members.stream()
                .anyMatch(other -> other.hasBegun()
                        // tie-break between two new groups: the lower number wins
                        || other.group().number() < node.identity().group().number());
        if (hasOther) {
            LOG.warn("Bootstrap cancelled: a group exists already, and this node joins it");
            node.save(NodeIdentity.NONE);
            joining.start();
        } else if (!members.isEmpty()) {
            thread.schedule(RETRY_DELAY, this::found); // wait until the other founder withdraws or starts its group
        } else {
            others.values().removeIf(other -> other.state() != State.JOINING);
            requestPromises(others.keySet()).thenAcceptAsync(this::beginWith, thread);
        }
    }

    /** Returns the nodes that promise not to join another new group. */
    private CompletableFuture<Set<String>> requestPromises(Set<String> empty) {
        byte[] self = settings.self().getBytes(StandardCharsets.UTF_8);
        byte[] request = ByteBuffer.allocate(Long.BYTES + self.length)
                .putLong(node.identity().group().number())
                .put(self)
                .array();
        Set<String> promised = ConcurrentHashMap.newKeySet();
        return CompletableFuture.allOf(empty.stream()
                        .map(id -> network.send(id, PROMISE, request, TIMEOUT).handle((done, failure) -> {
                            if (failure == null) {
                                promised.add(id);
                            }
                            return id;
                        }))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> promised);
    }

    private void beginWith(Set<String> promised) {
        if (node.isClosed()) {
            return;
        }
        TreeSet<String> missing = new TreeSet<>(settings.members().keySet());
        missing.removeAll(promised);
        missing.remove(settings.self());
        if (2 * missing.size() < settings.members().size()) {
            node.joined(node.identity());
            return;
        }
        String note = "the new group begins when a majority of the nodes responds; start " + String.join(", ", missing)
                + ", or repair the connection";
        if (!note.equals(founding)) {
            LOG.info("Bootstrap incomplete: {}", note);
            founding = note;
        }
        thread.schedule(RETRY_DELAY, this::found);
    }

    /**
     * Promises a founder not to join another new group, unless a different founder holds that promise and has not
     * withdrawn. Runs on the membership thread.
     *
     * @param request group number, followed by the founder's id
     */
    private CompletableFuture<byte[]> promise(byte[] request) {
        long number = ByteBuffer.wrap(request).getLong();
        String founder = new String(request, Long.BYTES, request.length - Long.BYTES, StandardCharsets.UTF_8);
        Set<String> known = node.identity().members().members().keySet();
        if (node.identity().state() != State.JOINING || joining.status().state() != State.JOINING) {
            return CompletableFuture.failedFuture(new IllegalStateException("this node is not empty"));
        }
        if (known.isEmpty() || known.contains(founder)) {
            return CompletableFuture.completedFuture(keep(number, founder));
        }
        return JoinProcedure.identities(network, known, settings.self())
                .thenApplyAsync(
                        others -> {
                            boolean isFree = !others.isEmpty()
                                    && others.values().stream()
                                            .noneMatch(other -> other.group().number()
                                                    == node.identity().group().number());
                            if (!isFree || joining.status().state() != State.JOINING) {
                                throw new IllegalStateException("this node waits for the group of " + known);
                            }
                            return keep(number, founder);
                        },
                        thread);
    }

    private byte[] keep(long number, String founder) {
        TreeMap<String, GroupMember> first = new TreeMap<>(Map.of(founder, GroupMember.asConfigured(founder, false)));
        NodeIdentity promise = new NodeIdentity(
                State.JOINING, new NodeIdentity.Group(0, number), LogPosition.START, new MemberList(0, first));
        if (!promise.equals(node.identity())) {
            try {
                promise.write(files);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            node.assume(promise);
        }
        return new byte[0];
    }
}
