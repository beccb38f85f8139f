package io.heliograph.failover.db.client;

import java.io.IOException;

/** This node did not send a statement. */
final class NotSent extends IOException {
    NotSent(String message) {
        super(message);
    }
}
