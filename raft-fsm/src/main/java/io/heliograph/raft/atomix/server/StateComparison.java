package io.heliograph.raft.atomix.server;

import io.atomix.utils.concurrent.ThreadContext;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.atomix.log.DurableFiles;
import io.heliograph.raft.net.MemberMessaging;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the digests of this node's recent states with those of the other members. The state at a log index depends
 * only on the log, so the digests must be equal in every version of the program.
 *
 * <p>Both nodes of an exchange remember a mismatch. A node that differs from a majority of the voters also stops, and
 * marks its directory so that it cannot start again.
 *
 * <p>Request and response have the same format, which must never change: lines of UTF-8, first the sender's id, then
 * one {@code index:hash} for each state.
 *
 * <p>Threads: any. Digests are compared on the membership thread.
 */
public final class StateComparison {

    /** The file that marks the directory of a node that has stopped. It holds the error message. */
    public static final String MARKER = "state-mismatch";

    private static final Logger LOG = LoggerFactory.getLogger(StateComparison.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** @param byIndex {@code index:hash} of recent states; empty if the member has not responded */
    private record Digests(String member, NavigableMap<Long, String> byIndex) {

        static Digests decode(byte[] message) {
            List<String> lines =
                    new String(message, StandardCharsets.UTF_8).lines().toList();
            NavigableMap<Long, String> byIndex = new TreeMap<>();
            lines.subList(1, lines.size()).forEach(digest -> byIndex.put(RecentDigests.indexOf(digest), digest));
            return new Digests(lines.get(0), byIndex);
        }

        byte[] encode() {
            return (member + "\n" + String.join("\n", byIndex.values())).getBytes(StandardCharsets.UTF_8);
        }
    }

    /** The first and the newest index at which the state of a member was seen to differ. */
    private record Mismatch(long first, long newest) {}

    private final String self;
    private final String subject;
    private final MemberMessaging network;
    private final ThreadContext thread;
    private final RaftNode node;
    private final DurableFiles files;
    private final FailStop failStop;
    private final Map<String, Mismatch> mismatches = new ConcurrentHashMap<>();

    /** By member, the newest index at which its state was seen to be equal. */
    private final Map<String, Long> matches = new ConcurrentHashMap<>();

    public StateComparison(
            String self,
            MemberMessaging network,
            ThreadContext thread,
            RaftNode node,
            DurableFiles files,
            FailStop failStop) {
        this.self = self;
        this.subject = node.identity().group().subject() + "-digests";
        this.network = network;
        this.thread = thread;
        this.node = node;
        this.files = files;
        this.failStop = failStop;
    }

    /** Returns the message with which the node of this directory has stopped after a mismatch; empty if it has not. */
    public static Optional<String> earlierStop(DurableFiles files) throws IOException {
        return Optional.ofNullable(files.read(MARKER)).map(message -> new String(message, StandardCharsets.UTF_8));
    }

    void serve() {
        network.serve(
                subject,
                request -> ownDigests()
                        .thenApplyAsync(
                                own -> {
                                    updateMismatch(own, Digests.decode(request));
                                    return own.encode();
                                },
                                thread));
    }

    /** See {@link io.heliograph.raft.ReplicatedLog#compareState}. */
    public CompletableFuture<Void> compare() {
        return ownDigests()
                .thenComposeAsync(this::compareWithMembers, thread)
                .completeOnTimeout(null, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** See {@link io.heliograph.raft.ReplicatedLog#mismatchedMembers}. */
    public List<String> mismatchedMembers() {
        return mismatches.keySet().stream().sorted().toList();
    }

    /** See {@link io.heliograph.raft.ReplicatedLog#agreeingMembers}. */
    public List<String> agreeingMembers() {
        long since = mismatches.values().stream().mapToLong(Mismatch::first).reduce(0, Math::max);
        return matches.entrySet().stream()
                .filter(match -> match.getValue() >= since && !mismatches.containsKey(match.getKey()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private CompletableFuture<Digests> ownDigests() {
        return node.digests().thenApply(byIndex -> new Digests(self, byIndex));
    }

    private CompletableFuture<Void> compareWithMembers(Digests own) {
        Map<String, GroupMember> members = node.latestMembers().members();
        mismatches.keySet().retainAll(members.keySet());
        matches.keySet().retainAll(members.keySet());
        List<String> voters = members.values().stream()
                .filter(GroupMember::voting)
                .map(GroupMember::id)
                .toList();
        List<CompletableFuture<Digests>> responses = members.keySet().stream()
                .filter(id -> !id.equals(self))
                .map(id -> exchange(own, id))
                .toList();
        return CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
                .thenRunAsync(
                        () -> stopIfOutvoted(
                                own,
                                responses.stream()
                                        .map(CompletableFuture::join)
                                        .filter(other -> voters.contains(other.member()))
                                        .toList(),
                                voters.size() / 2 + 1),
                        thread);
    }

    private CompletableFuture<Digests> exchange(Digests own, String member) {
        return network.send(member, subject, own.encode(), TIMEOUT)
                .thenApplyAsync(
                        response -> {
                            Digests other =
                                    new Digests(member, Digests.decode(response).byIndex());
                            updateMismatch(own, other);
                            return other;
                        },
                        thread)
                .exceptionally(failure -> new Digests(member, Collections.emptyNavigableMap()));
    }

    /** The newest index that both have decides. Equal states from before a known mismatch do not end it. */
    private void updateMismatch(Digests own, Digests other) {
        String member = other.member();
        Mismatch known = mismatches.get(member);
        own.byIndex().tailMap(known == null ? 0 : known.newest(), true).descendingKeySet().stream()
                .filter(other.byIndex()::containsKey)
                .findFirst()
                .ifPresent(index -> {
                    String mine = own.byIndex().get(index);
                    String theirs = other.byIndex().get(index);
                    if (Objects.equals(mine, theirs)) {
                        matches.put(member, index);
                        if (mismatches.remove(member) != null) {
                            LOG.info("State mismatch with {} resolved: both nodes have {}", member, mine);
                        }
                    } else if (mismatches.put(member, new Mismatch(known == null ? index : known.first(), index))
                            == null) {
                        LOG.error("State mismatch with {}: it has {}, and this node has {}", member, theirs, mine);
                    }
                });
    }

    private void stopIfOutvoted(Digests own, List<Digests> voters, int majority) {
        Map<String, Integer> votes = new TreeMap<>();
        for (Digests voter : voters) {
            for (Map.Entry<Long, String> theirs : voter.byIndex().entrySet()) {
                String mine = own.byIndex().get(theirs.getKey());
                if (mine != null
                        && !mine.equals(theirs.getValue())
                        && votes.merge(theirs.getValue(), 1, Integer::sum) >= majority) {
                    stop("the state of this node differs from that of a majority: " + mine + ", not "
                            + theirs.getValue()
                            + "; install the version that the other nodes run, move the data directory away, and start"
                            + " this node again (docs/runbooks/state-mismatch.md)");
                    return;
                }
            }
        }
    }

    /** Without the marker, each restart would let the node deliver its state, and lead, until the next comparison. */
    private void stop(String message) {
        try {
            files.replace(MARKER, message.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.error("Cannot write {}: {}", files.path(MARKER), e.getMessage());
        }
        failStop.stop(FailStop.STATE_MACHINE, message, new IllegalStateException(MARKER));
    }
}
