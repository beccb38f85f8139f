package io.heliograph.command.failover;

import java.util.Locale;

/** Whether applications were told of the transactions that only an old master has. The mildest finding is first. */
public enum LossFinding {
    /** The replaced process waited for semi-sync ACKs until its fence, and released no commit without one. */
    NOT_ACKNOWLEDGED,
    /** The server has restarted, or its count of commits without an ACK is missing, or was reset. */
    UNKNOWN,
    /** That count has grown, or semi-sync was off. */
    POSSIBLY_ACKNOWLEDGED;

    /** The name in the API and in notifications, such as {@code possibly-acknowledged}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
