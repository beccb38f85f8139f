package io.heliograph.raft.atomix.membership;

import io.atomix.utils.concurrent.ThreadContext;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MembershipStatus;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.atomix.log.DurableFiles;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.log.VoteRecord;
import io.heliograph.raft.net.MemberMessaging;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds an empty node to an existing group. An empty node is new or has lost its disk; in the second case it may have
 * cast votes and acknowledged entries of which it has no record. It therefore participates only after the leader has
 * taken these steps:
 *
 * <ol>
 *   <li>Demote the node to a non-voter, and commit that member list without it.
 *   <li>Commit one more entry, and send its position: the node rejects candidates whose log ends before it.
 *   <li>Promote the node to a voter when it has caught up.
 * </ol>
 *
 * <p>This class never creates a group; only {@code heliograph bootstrap} does.
 *
 * <p>The identity file is written last, so a crash before that leaves the node empty.
 *
 * <p>Threads: the membership thread; {@link #status} any.
 */
public final class JoinProcedure {

    /** Subject of the request for a node's identity. */
    public static final String IDENTITY = "heliograph-who";
    /** Subject of the request to the leader to admit a node. */
    public static final String ADMIT = "heliograph-admit";

    private static final Logger LOG = LoggerFactory.getLogger(JoinProcedure.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Duration ADMIT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);

    private final RaftSettings settings;
    private final DurableFiles files;
    private final MemberMessaging network;
    private final ThreadContext thread;
    private final FailStop failStop;
    private final Consumer<NodeIdentity> joined;
    private final Map<String, String> addresses = new TreeMap<>();
    private volatile MembershipStatus status =
            new MembershipStatus(MembershipStatus.State.JOINING, "looking for the group");

    /** @param joined receives the identity after it is durable */
    public JoinProcedure(
            RaftSettings settings,
            DurableFiles files,
            MemberMessaging network,
            ThreadContext thread,
            FailStop failStop,
            Consumer<NodeIdentity> joined) {
        this.settings = settings;
        this.files = files;
        this.network = network;
        this.thread = thread;
        this.failStop = failStop;
        this.joined = joined;
        settings.members().forEach((id, member) -> addresses.put(id, member.raft()));
    }

    public MembershipStatus status() {
        return status;
    }

    /** Finds the group by querying all known members, then requests admission. Retries until it is admitted. */
    public void start() {
        thread.execute(this::attempt);
    }

    private void attempt() {
        identities(network, addresses.keySet(), settings.self()).thenAcceptAsync(this::join, thread);
    }

    /** Requests the identity of each node. Nodes that do not respond are omitted from the result. */
    public static CompletableFuture<Map<String, NodeIdentity>> identities(
            MemberMessaging network, Set<String> ids, String self) {
        Map<String, NodeIdentity> found = new ConcurrentHashMap<>();
        CompletableFuture<?>[] requests = ids.stream()
                .filter(id -> !id.equals(self))
                .map(id -> network.send(id, IDENTITY, new byte[0], TIMEOUT).handle((response, error) -> {
                    try {
                        if (response != null) {
                            found.put(id, NodeIdentity.decode(response));
                        }
                    } catch (IOException e) {
                        LOG.warn("Invalid identity response from {}: {}", id, e.getMessage());
                    }
                    return id;
                }))
                .toArray(CompletableFuture[]::new);
        return CompletableFuture.allOf(requests).thenApply(done -> new TreeMap<>(found));
    }

    private void join(Map<String, NodeIdentity> others) {
        TreeSet<String> silent = new TreeSet<>(addresses.keySet());
        silent.removeAll(others.keySet());
        silent.remove(settings.self());
        others.values().removeIf(other -> other.state() != MembershipStatus.State.MEMBER);
        if (others.values().stream().anyMatch(NodeIdentity::hasBegun)) {
            others.values().removeIf(other -> !other.hasBegun()); // its founder joins, too
        }
        if (others.values().stream().anyMatch(this::isListed)) {
            others.values().removeIf(other -> !isListed(other)); // a group that does not know this node cannot admit it
        }
        long newest = others.values().stream()
                .mapToLong(other -> other.group().incarnation())
                .max()
                .orElse(0);
        // a restored group replaces an older one only if nothing is lost
        others.values()
                .removeIf(other -> other.group().incarnation() < newest
                        && others.values().stream()
                                .map(NodeIdentity::group)
                                .anyMatch(next -> next.incarnation() == newest
                                        && next.origin().group()
                                                == other.group().number()
                                        && next.origin().last().compareTo(other.committed()) >= 0));
        if (others.isEmpty()) {
            retry((silent.isEmpty() ? "no other node is a member of a group" : "no response from " + silent)
                    + "; if the group exists, start its members or repair the connection; only for a new group, run"
                    + " 'heliograph bootstrap' on one node");
        } else if (others.values().stream().map(NodeIdentity::group).distinct().count() > 1) {
            retry("the configured members belong to different groups: "
                    + others.entrySet().stream()
                            .map(other -> other.getKey() + " to "
                                    + other.getValue().group().subject())
                            .collect(Collectors.joining(", "))
                    + "; keep one of them: see docs/runbooks/several-groups.md");
        } else {
            learnAddresses(others);
            requestAdmission(others);
        }
    }

    private boolean isListed(NodeIdentity other) {
        return other.members().members().containsKey(settings.self());
    }

    /** The leader may be missing in this node's configuration, but the other members know it. */
    private void learnAddresses(Map<String, NodeIdentity> others) {
        for (NodeIdentity other : others.values()) {
            for (GroupMember member : other.members().members().values()) {
                if (!member.raft().isEmpty()) {
                    addresses.putIfAbsent(member.id(), member.raft());
                }
            }
        }
        try {
            network.setMembers(addresses);
        } catch (IllegalArgumentException e) {
            LOG.error("Cannot connect to a member: {}", e.getMessage());
        }
    }

    private void requestAdmission(Map<String, NodeIdentity> others) {
        byte[] self = settings.self().getBytes(StandardCharsets.UTF_8);
        Map<String, String> refusals = new ConcurrentHashMap<>();
        CompletableFuture<?>[] requests = others.keySet().stream()
                .map(id -> network.send(id, ADMIT, self, ADMIT_TIMEOUT)
                        .thenAcceptAsync(this::becomeMember, thread)
                        .exceptionally(error -> {
                            Throwable cause = error.getCause() == null ? error : error.getCause();
                            refusals.put(id, String.valueOf(cause.getMessage()));
                            return null;
                        }))
                .toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(requests)
                .thenRunAsync(
                        () -> {
                            if (status.state() == MembershipStatus.State.JOINING) {
                                retry("the leader must admit this empty node: "
                                        + refusals.values().stream()
                                                .findFirst()
                                                .orElse("this node cannot reach a leader"));
                            }
                        },
                        thread);
    }

    private void becomeMember(byte[] approval) {
        if (status.state() != MembershipStatus.State.JOINING || Arrays.equals(approval, notLeading())) {
            return;
        }
        ByteBuffer bytes = ByteBuffer.wrap(approval);
        long term = bytes.getLong();
        byte[] encoded = new byte[bytes.remaining()];
        bytes.get(encoded);
        NodeIdentity identity;
        try {
            identity = NodeIdentity.decode(encoded);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        try {
            VoteRecord.create(files, term);
            DurableLog.create(files, LogPosition.START);
            identity.write(files);
        } catch (IOException e) {
            failStop.stop(
                    FailStop.CORRUPTED_DATA,
                    "cannot write to " + settings.directory() + ": " + e.getMessage()
                            + "; free or repair the disk, then restart",
                    e);
            return;
        }
        status = MembershipStatus.IS_MEMBER;
        joined.accept(identity);
    }

    /** The response to {@link #ADMIT} of a node that is not the leader. A leader's refusal is an error. */
    public static byte[] notLeading() {
        return new byte[0];
    }

    /** Encodes the leader's response to {@link #ADMIT}. */
    public static byte[] approval(long term, NodeIdentity identity) {
        byte[] encoded = identity.encode();
        return ByteBuffer.allocate(Long.BYTES + encoded.length)
                .putLong(term)
                .put(encoded)
                .array();
    }

    private void retry(String note) {
        if (!status.note().equals(note)) {
            LOG.info("Not a member yet: {}", note);
            status = new MembershipStatus(MembershipStatus.State.JOINING, note);
        }
        thread.schedule(RETRY_DELAY, this::attempt);
    }
}
