package io.heliograph.fsm;

/** A snapshot is damaged, of an unknown version or of another group. The message is one line. */
public final class SnapshotException extends RuntimeException {

    public SnapshotException(String message) {
        super(message);
    }

    public SnapshotException(String message, Throwable cause) {
        super(message, cause);
    }
}
