package io.heliograph.fsm;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Order-independent hash of a set of parts, updated incrementally in constant time.
 *
 * <p>Threads: guarded by the lock of the state machine.
 */
final class PartsHash {

    /** Writes everything that nodes must agree on. */
    interface Part {
        void write(DataOutputStream out) throws IOException;
    }

    private long sum;

    void add(Part part) {
        sum += hash(part);
    }

    void remove(Part part) {
        sum -= hash(part);
    }

    long value() {
        return sum;
    }

    private static long hash(Part part) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            part.write(new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return ByteBuffer.wrap(StateDigest.sha256().digest(bytes.toByteArray())).getLong();
    }
}
