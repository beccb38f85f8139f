package io.heliograph.raft;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Outcome of a command: committed, rejected, or unknown. */
public sealed interface CommitOutcome {

    /** First byte of {@link #encode}, beside the numbers of {@link Reason}. */
    int COMMITTED = 0;

    int UNKNOWN = 5;

    /**
     * A majority has fsynced the command, and this node has applied it.
     *
     * @param index index of the log entry
     * @param result result of the state machine, in its encoding
     */
    record Committed(long index, ResultBytes result) implements CommitOutcome {}

    /**
     * The command was not appended, and never will be.
     *
     * @param message one line for the operator
     */
    record Rejected(Reason reason, String message) implements CommitOutcome {}

    /**
     * The command may be committed already, or later, or never. Commands are idempotent, so a retry is safe.
     *
     * @param cause one line for the operator
     */
    record Unknown(String cause) implements CommitOutcome {}

    /** Why a command was not appended. */
    enum Reason {
        /**
         * The node is not the leader, is about to step down, or must commit another entry first. Used only between
         * nodes: the forwarding node retries.
         */
        RETRY(1),
        /** The command does not fit into one log entry. */
        TOO_LARGE(2),
        /** Temporary: there is no leader, or another operation must finish first. */
        UNAVAILABLE(3),
        /** The request is not valid in the current state. */
        REFUSED(4);

        private final int wireId;

        Reason(int wireId) {
            this.wireId = wireId;
        }
    }

    /** Encodes the outcome for the node that forwarded the request to the leader. */
    default byte[] encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            if (this instanceof Committed committed) {
                out.writeByte(COMMITTED);
                out.writeLong(committed.index);
                out.write(committed.result.bytes);
            } else if (this instanceof Rejected rejected) {
                out.writeByte(rejected.reason.wireId);
                out.write(rejected.message.getBytes(StandardCharsets.UTF_8));
            } else {
                out.writeByte(UNKNOWN);
                out.write(((Unknown) this).cause.getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** Decodes the leader's response. An outcome that this version does not support becomes {@link Unknown}. */
    static CommitOutcome decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        int type = in.hasRemaining() ? in.get() : UNKNOWN;
        if (type == COMMITTED && in.remaining() >= Long.BYTES) {
            return new Committed(in.getLong(), new ResultBytes(Arrays.copyOfRange(bytes, in.position(), bytes.length)));
        }
        String message = StandardCharsets.UTF_8.decode(in).toString();
        return Arrays.stream(Reason.values())
                .filter(reason -> reason.wireId == type)
                .findFirst()
                .<CommitOutcome>map(reason -> new Rejected(reason, message))
                .orElseGet(() -> new Unknown(message));
    }

    /** Bytes with value equality. Immutable. */
    final class ResultBytes {
        private final byte[] bytes;

        public ResultBytes(byte[] bytes) {
            this.bytes = bytes.clone();
        }

        public byte[] bytes() {
            return bytes.clone();
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof ResultBytes that && Arrays.equals(bytes, that.bytes);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(bytes);
        }

        @Override
        public String toString() {
            return bytes.length + " bytes";
        }
    }
}
