package io.heliograph.raft;

/** The node is empty, and no other member is configured that could admit it to a group. */
public final class NotBootstrappedException extends Exception {

    public NotBootstrappedException(String message) {
        super(message);
    }
}
