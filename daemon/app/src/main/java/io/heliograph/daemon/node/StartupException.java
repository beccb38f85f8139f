package io.heliograph.daemon.node;

import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.NotBootstrappedException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The node cannot start. The message is one line for the operator. */
public final class StartupException extends Exception {

    private static final long serialVersionUID = 1L;

    private final int exitCode;

    StartupException(int exitCode, String message) {
        this(exitCode, message, null);
    }

    public StartupException(int exitCode, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.exitCode = exitCode;
    }

    /**
     * Explains why a command could not use the data directory.
     *
     * @param context start of the message of an I/O error
     * @throws RuntimeException the failure itself, if it is unchecked and not caused by the disk
     */
    public static StartupException of(Exception failure, Path dataDir, String context) {
        try {
            DiskFailure.throwIfCause(dataDir, failure);
        } catch (StartupException e) {
            return e;
        }
        String message = String.valueOf(failure.getMessage());
        if (failure instanceof StartupException known) {
            return known;
        } else if (failure instanceof CorruptLogException) {
            return new StartupException(FailStop.CORRUPTED_DATA, message, failure);
        } else if (failure instanceof NotBootstrappedException) {
            return new StartupException(FailStop.NOT_BOOTSTRAPPED, message, failure);
        } else if (failure instanceof RuntimeException bug) {
            throw bug;
        }
        return new StartupException(1, context + message, failure);
    }

    /** Exit code for the process. */
    public int exitCode() {
        return exitCode;
    }
}
