package io.heliograph.raft;

/** Terminates the process when continuing could make this node's state diverge from the other members'. */
public interface FailStop {

    /** Exit code: damaged data. */
    int CORRUPTED_DATA = 10;

    /** Exit code: the state machine failed, or its state differs from that of a majority. */
    int STATE_MACHINE = 11;

    /** Exit code: the node is empty and cannot join a group. */
    int NOT_BOOTSTRAPPED = 12;

    /** Exit code: the data directory has the format of another version, and is unchanged. */
    int UNSUPPORTED_FORMAT = 13;

    /**
     * Terminates the process immediately. Returns only in tests.
     *
     * @param exitCode one of the constants
     * @param message one line for the operator: what failed, the cause, and what to do
     * @param cause the exception
     */
    void stop(int exitCode, String message, Throwable cause);
}
