package io.heliograph.raft.atomix.log;

import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.FailStop;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Current term and vote of this node (Raft paper, figure 2: persistent state). Both are durable before another node can
 * observe them. The vote is never cleared within its term: a node that votes twice can elect two leaders.
 *
 * <p>File {@code vote}, a {@link ChecksummedFile}: long term, id of the candidate or nothing.
 *
 * <p>Threads: the Raft thread; {@link #term} any.
 */
public final class VoteRecord {

    private static final String FILE = "vote";

    private final DurableFiles files;
    private final FailStop failStop;
    private volatile long term;
    private String votedFor;

    private VoteRecord(DurableFiles files, FailStop failStop, long term, String votedFor) {
        this.files = files;
        this.failStop = failStop;
        this.term = term;
        this.votedFor = votedFor;
    }

    /** Writes the record of a node that has not voted. */
    public static void create(DurableFiles files, long term) throws IOException {
        ChecksummedFile.write(files, FILE, encode(term, ""));
    }

    /** @throws CorruptLogException if the record is damaged or missing */
    public static VoteRecord open(DurableFiles files, FailStop failStop) throws CorruptLogException {
        try {
            byte[] body = ChecksummedFile.read(files, FILE);
            if (body == null) {
                throw new IOException(files.path(FILE) + " is missing");
            }
            ByteBuffer bytes = ByteBuffer.wrap(body);
            long term = bytes.getLong();
            return new VoteRecord(
                    files, failStop, term, new String(body, Long.BYTES, bytes.remaining(), StandardCharsets.UTF_8));
        } catch (IOException | RuntimeException e) {
            throw new CorruptLogException(
                    "vote record: " + e.getMessage() + "; this node may have voted and must not vote again"
                            + DurableFiles.REJOIN,
                    e);
        }
    }

    public long term() {
        return term;
    }

    /**
     * Starts a new term.
     *
     * @param candidate receives this node's vote in the same step, which saves a write; empty for none
     */
    public void begin(long newTerm, String candidate) {
        if (newTerm > term) {
            store(newTerm, candidate);
        }
    }

    /**
     * Votes for the candidate if this node has not voted in the current term. Returns whether the candidate has the
     * vote.
     */
    public boolean voteFor(String candidate) {
        if (votedFor.isEmpty()) {
            store(term, candidate);
        }
        return votedFor.equals(candidate);
    }

    private void store(long newTerm, String candidate) {
        try {
            ChecksummedFile.write(files, FILE, encode(newTerm, candidate));
        } catch (IOException e) {
            failStop.stop(
                    FailStop.CORRUPTED_DATA,
                    "cannot write " + files.path(FILE) + ": " + e.getMessage()
                            + "; free or repair the disk, then restart",
                    e);
            throw new IllegalStateException("the vote is not durable", e);
        }
        term = newTerm;
        votedFor = candidate;
    }

    private static byte[] encode(long term, String candidate) {
        byte[] name = candidate.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(Long.BYTES + name.length)
                .putLong(term)
                .put(name)
                .array();
    }
}
