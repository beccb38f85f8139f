package io.heliograph.fsm;

import io.heliograph.command.BinaryFormat;
import java.nio.ByteBuffer;

/**
 * Order-independent hash of a set of parts, updated incrementally in constant time.
 *
 * <p>Threads: guarded by the lock of the state machine.
 */
final class PartsHash<T> {

    private final BinaryFormat.Writer<T> writer;
    private long sum;

    /** @param writer writes everything that nodes must agree on */
    PartsHash(BinaryFormat.Writer<T> writer) {
        this.writer = writer;
    }

    void add(T part) {
        sum += hash(part);
    }

    void remove(T part) {
        sum -= hash(part);
    }

    long value() {
        return sum;
    }

    private long hash(T part) {
        return ByteBuffer.wrap(StateDigest.sha256().digest(BinaryFormat.encode(part, writer)))
                .getLong();
    }
}
