package io.heliograph.raft.atomix.server;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer.Role;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.RaftRequest;
import io.atomix.protocols.raft.protocol.TransferRequest;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.server.MessageCodec.Response;
import io.heliograph.raft.atomix.snapshot.SnapshotEnvelope;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the Raft requests of the other members, in this order: check the term, apply the rules of the Raft paper,
 * call the library, fsync, respond.
 *
 * <p>Threads: the Raft thread; any thread for {@link #handle} and {@link #hearsLeader}.
 */
final class IncomingMessages {

    private static final Logger LOG = LoggerFactory.getLogger(IncomingMessages.class);

    /**
     * A message from a leader.
     *
     * @param committed the leader's commit index; this node's state may be stale until it has applied that index
     */
    private record Contact(long nanos, long committed) {}

    /** A snapshot that is received in parts. */
    private record PartialSnapshot(long index, int nextPart, ByteArrayOutputStream bytes) {}

    private final GuardedRaftContext raft;
    private final long electionTimeoutNanos;
    private final FailStop failStop;
    private final LogPosition joined;
    private final AppliedIndex applied;
    private final ContactGaps gaps;
    private final BooleanSupplier leadsWithQuorum;
    private final Function<SnapshotEnvelope, CompletableFuture<Void>> install;
    private @Nullable PartialSnapshot partial;
    /** The first entry that the most recent leader is known to have committed in its own term. */
    private LogPosition firstCommit = LogPosition.START;

    private volatile long heardFromLeaderNanos;
    private volatile Contact latest = new Contact(System.nanoTime(), 0);
    /** The last message before {@link #latest} whose commit index this node had applied when the next one arrived. */
    private volatile Contact confirmed = latest;

    /**
     * @param joined this node rejects candidates whose log ends before this position
     * @param install installs a received snapshot
     */
    IncomingMessages(
            GuardedRaftContext raft,
            FailStop failStop,
            LogPosition joined,
            AppliedIndex applied,
            ContactGaps gaps,
            BooleanSupplier leadsWithQuorum,
            Function<SnapshotEnvelope, CompletableFuture<Void>> install) {
        this.raft = raft;
        this.failStop = failStop;
        this.joined = joined;
        this.applied = applied;
        this.gaps = gaps;
        this.leadsWithQuorum = leadsWithQuorum;
        this.install = install;
        this.electionTimeoutNanos = raft.getElectionTimeout().toNanos();
        this.heardFromLeaderNanos = System.nanoTime() - 2 * electionTimeoutNanos;
    }

    /** Whether a leader sent a message within the last {@code timeouts} election timeouts. */
    boolean hearsLeader(double timeouts) {
        return System.nanoTime() - heardFromLeaderNanos < timeouts * electionTimeoutNanos;
    }

    /**
     * The {@link System#nanoTime} of the latest leader message whose commit index this node has applied. Granted votes
     * and snapshots do not count.
     */
    long currentNanos() {
        Contact last = latest;
        return applied.get() >= last.committed ? last.nanos : confirmed.nanos;
    }

    CompletableFuture<byte[]> handle(byte[] bytes) {
        MessageCodec.Request request = MessageCodec.decode(bytes);
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        raft.getThreadContext().execute(() -> {
            if (raft.getRole() == Role.INACTIVE) {
                response.completeExceptionally(new IllegalStateException("this node is stopping"));
                return;
            }
            respond(request).whenComplete((result, error) -> {
                if (error == null) {
                    // the term may have increased meanwhile: a deposed leader must not count this response
                    response.complete(new Response(raft.getTerm(), result.isOk(), result.lastIndex()).encode());
                } else {
                    response.completeExceptionally(error);
                }
            });
        });
        return response;
    }

    private CompletableFuture<Response> respond(MessageCodec.Request request) {
        if (!raft.isPlausible(request.term())) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException("term " + request.term() + " is too far above that of this node"));
        }
        RaftRequest message = request.message();
        if (message instanceof PollRequest poll) {
            return response(grantsPreVote(poll), 0);
        }
        if (request.term() > raft.getTerm()) {
            boolean votes = message instanceof VoteRequest vote && isUpToDate(vote.lastLogIndex(), vote.lastLogTerm());
            raft.stepDown(
                    request.term(), votes ? ((VoteRequest) message).candidate().id() : "");
        }
        if (request.term() < raft.getTerm()) {
            return response(false, raft.log().last().index());
        }
        return switch (message) {
            case AppendRequest append -> append(append);
            case InstallRequest part -> install(part).thenApply(isOk -> new Response(0, isOk, raft.getCommitIndex()));
            case VoteRequest vote -> response(grantsVote(vote), 0);
            case TransferRequest _ -> {
                LOG.info("The leader transfers leadership to this node");
                raft.transition(Role.CANDIDATE);
                yield response(true, 0);
            }
            default -> throw new IllegalArgumentException("not a Raft request: " + message);
        };
    }

    private static CompletableFuture<Response> response(boolean isOk, long lastIndex) {
        return CompletableFuture.completedFuture(new Response(0, isOk, lastIndex));
    }

    // ---- entries and heartbeats

    private CompletableFuture<Response> append(AppendRequest request) {
        recordLeader(request.leader());
        if (contradicts(request)) {
            return response(false, raft.getCommitIndex());
        }
        // the library restarts the election timeout, compares the entries with the log, appends and commits them
        // (figure 2, AppendEntries, steps 2 to 5)
        AppendResponse outcome =
                raft.getRaftRole().onAppend(withoutCommitted(request)).join();
        if (hasCommitted(request)) {
            Contact previous = latest;
            confirmed = applied.get() >= previous.committed ? previous : confirmed;
            latest = new Contact(System.nanoTime(), request.commitIndex());
        }
        CompletableFuture<Response> durable =
                raft.log().forced().thenApply(done -> new Response(0, outcome.succeeded(), outcome.lastLogIndex()));
        return raft.canVote() ? durable : afterApplying(durable);
    }

    /**
     * Delays a response until the committed entries are applied. A non-voter is promoted on the basis of its responses,
     * and must not be promoted if an entry crashes its state machine.
     */
    private CompletableFuture<Response> afterApplying(CompletableFuture<Response> response) {
        // queues behind those entries, then returns to the Raft thread
        return response.thenApplyAsync(Function.identity(), raft.stateThread())
                .thenApplyAsync(Function.identity(), raft.getThreadContext());
    }

    /** Whether the leader has committed an entry of its term, and so knows the commit index (Raft paper, section 8). */
    private boolean hasCommitted(AppendRequest request) {
        long index = request.commitIndex();
        DurableLog log = raft.log();
        boolean isKnown = index >= log.before().index() && index <= log.last().index();
        if (firstCommit.term() < request.term() && isKnown && log.termOf(index) == request.term()) {
            firstCommit = new LogPosition(index, request.term());
        }
        return firstCommit.term() == request.term() && firstCommit.index() <= index;
    }

    /** Records the sender as the leader of the current term. */
    private void recordLeader(MemberId leader) {
        heardFromLeaderNanos = System.nanoTime();
        gaps.recordContact(heardFromLeaderNanos);
        if (raft.getRole() == Role.LEADER) {
            stop("two leaders in term " + raft.getTerm() + ": this node and " + leader);
        }
        raft.setLeader(leader);
    }

    /** Whether the leader's log conflicts with a committed entry. That violates Raft's safety, so the node stops. */
    private boolean contradicts(AppendRequest request) {
        DurableLog log = raft.log();
        long index = request.prevLogIndex();
        long term = request.prevLogTerm();
        for (int i = 0; i <= request.entries().size() && index <= raft.getCommitIndex(); i++) {
            if (index >= log.before().index() && log.termOf(index) != term) {
                stop("the leader " + request.leader() + " has another entry " + index
                        + " than this node, where it is committed");
                return true;
            }
            if (i < request.entries().size()) {
                index++;
                term = request.entries().get(i).term();
            }
        }
        return false;
    }

    /** Strips the entries that this node has committed: the leader has the same ones (Raft paper, section 5.4). */
    private AppendRequest withoutCommitted(AppendRequest request) {
        long committed = raft.getCommitIndex();
        if (request.prevLogIndex() >= committed) {
            return request;
        }
        List<RaftLogEntry> entries = request.entries();
        int known = (int) Math.min(entries.size(), committed - request.prevLogIndex());
        return AppendRequest.builder()
                .withTerm(request.term())
                .withLeader(request.leader())
                .withPrevLogIndex(committed)
                .withPrevLogTerm(raft.log().termOf(committed))
                .withEntries(entries.subList(known, entries.size()))
                .withCommitIndex(request.commitIndex())
                .build();
    }

    private void stop(String problem) {
        failStop.stop(
                FailStop.STATE_MACHINE, problem + "; compare the nodes' state", new IllegalStateException(problem));
    }

    // ---- snapshots

    private CompletableFuture<Boolean> install(InstallRequest request) {
        recordLeader(request.leader());
        restartElectionTimeout(request);
        if (request.snapshotIndex() <= raft.getCommitIndex()) {
            return CompletableFuture.completedFuture(true);
        }
        PartialSnapshot current = partial;
        if (request.chunkOffset() == 0) {
            current = new PartialSnapshot(request.snapshotIndex(), 0, new ByteArrayOutputStream());
        } else if (current == null
                || current.index != request.snapshotIndex()
                || current.nextPart != request.chunkOffset()) {
            partial = null;
            return CompletableFuture.completedFuture(false);
        }
        current.bytes.writeBytes(request.data());
        partial = new PartialSnapshot(current.index, request.chunkOffset() + 1, current.bytes);
        if (request.complete()) {
            partial = null;
            try {
                return install.apply(SnapshotEnvelope.decode(current.bytes.toByteArray()))
                        .thenApply(done -> true);
            } catch (IOException e) {
                // the parts may come from two leaders with different snapshots; the leader restarts the transfer
                LOG.warn("Cannot install the snapshot of {}: {}", request.leader(), e.getMessage());
                return CompletableFuture.completedFuture(false);
            }
        }
        return CompletableFuture.completedFuture(true);
    }

    /** The library restarts the election timeout only on a heartbeat. */
    private void restartElectionTimeout(InstallRequest request) {
        raft.getRaftRole()
                .onAppend(AppendRequest.builder()
                        .withTerm(request.term())
                        .withLeader(request.leader())
                        .withPrevLogIndex(0)
                        .withPrevLogTerm(0)
                        .withEntries(List.of())
                        .withCommitIndex(0)
                        .build());
    }

    // ---- elections

    private boolean grantsVote(VoteRequest request) {
        boolean granted = isUpToDate(request.lastLogIndex(), request.lastLogTerm())
                && raft.voteFor(request.candidate().id());
        if (granted) {
            // the candidate's first heartbeat is due: reject other candidates' pre-votes until then
            heardFromLeaderNanos = System.nanoTime();
        }
        return granted;
    }

    /**
     * Rejects pre-votes while a leader is active (Ongaro's dissertation, sections 4.2.3 and 9.6), and during this
     * node's own election. On slow disks, two nodes would otherwise depose each other in turn, each while the other one
     * persists its vote.
     */
    private boolean grantsPreVote(PollRequest request) {
        return raft.getRole() != Role.CANDIDATE
                && !hasLeader()
                && isUpToDate(request.lastLogIndex(), request.lastLogTerm());
    }

    /** Whether a leader is active, or this node has just voted for one. */
    boolean hasLeader() {
        return raft.getRole() == Role.LEADER ? leadsWithQuorum.getAsBoolean() : hearsLeader(0.8);
    }

    private boolean isUpToDate(long lastIndex, long lastTerm) {
        LogPosition candidate = new LogPosition(lastIndex, lastTerm);
        return candidate.compareTo(raft.lastCounted()) >= 0
                && candidate.compareTo(joined) >= 0
                && raft.isComplete(candidate);
    }
}
