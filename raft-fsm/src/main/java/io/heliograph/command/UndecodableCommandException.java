package io.heliograph.command;

/**
 * A log entry is not a command that this version knows. The process must end, because a node that skipped the entry
 * would differ from the others.
 */
public final class UndecodableCommandException extends RuntimeException {

    public UndecodableCommandException(String message) {
        super(message);
    }

    public UndecodableCommandException(String message, Throwable cause) {
        super(message, cause);
    }
}
