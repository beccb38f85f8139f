package io.heliograph.daemon.node;

import com.google.common.base.Throwables;
import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.NotBootstrappedException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The node cannot start. The message is one line for the operator. */
public final class StartupException extends Exception {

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
        if (failure instanceof StartupException known) {
            return known;
        }
        // before the other cases, whose advice is to replace the data
        for (Throwable cause : Throwables.getCausalChain(failure)) {
            if (cause instanceof AccessDeniedException denied) {
                return accessDenied(denied, dataDir);
            }
        }
        String message = String.valueOf(failure.getMessage());
        return switch (failure) {
            case CorruptLogException _ -> new StartupException(FailStop.CORRUPTED_DATA, message, failure);
            case NotBootstrappedException _ -> new StartupException(FailStop.NOT_BOOTSTRAPPED, message, failure);
            case RuntimeException bug -> throw bug;
            default -> new StartupException(1, context + message, failure);
        };
    }

    private static StartupException accessDenied(AccessDeniedException denied, Path dataDir) {
        Path file = Path.of(String.valueOf(denied.getFile()));
        if (dataDir.startsWith(file) && Files.notExists(file)) {
            return new StartupException(
                    1,
                    "user " + System.getProperty("user.name") + " may not create the data directory " + dataDir
                            + "; create it as root, and make the service's user its owner",
                    denied);
        }
        return new StartupException(
                1,
                "user " + System.getProperty("user.name") + " has no permission for " + file
                        + "; run the command as the service's user, and make that user the owner of "
                        + (file.startsWith(dataDir) ? dataDir + " and its files (chown -R)" : file),
                denied);
    }

    /** Exit code for the process. */
    public int exitCode() {
        return exitCode;
    }
}
