package io.heliograph.failover.db.client;

/**
 * Whether one server could replicate from another.
 *
 * @param message what went wrong, as one line that begins with the replica's address; empty if {@link #isOk}
 */
public record ReplicationTest(Result result, String message) {

    static final ReplicationTest PASSED = new ReplicationTest(Result.OK, "");

    /** How far the receiver got. */
    public enum Result {
        OK,
        /** The test could crash the server, so it has not run. */
        SKIPPED,
        /** The source has no such account, or the password is wrong (error 1045). */
        ACCESS_DENIED,
        /** Any other failure, such as no connection, a locked account, or one that requires TLS. */
        REFUSED
    }

    /** Whether the test has found no fault. */
    public boolean isOk() {
        return result == Result.OK || result == Result.SKIPPED;
    }
}
