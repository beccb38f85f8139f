package io.heliograph.raft;

/** Ends the process when continuing could make the state of this node differ from the others. */
public interface FailStop {

    /** Exit code: damaged data. */
    int CORRUPTED_DATA = 10;

    /** Exit code: the state machine failed. */
    int STATE_MACHINE = 11;

    /** Exit code: the node is empty and cannot join a group. */
    int NOT_BOOTSTRAPPED = 12;

    /** Exit code: the data directory has the format of another version, and is unchanged. */
    int UNSUPPORTED_FORMAT = 13;

    /**
     * Ends the process at once. Returns only in tests.
     *
     * @param exitCode one of the constants
     * @param message one line for the operator: what failed, the cause, and what to do
     * @param cause the exception
     */
    void stop(int exitCode, String message, Throwable cause);
}
