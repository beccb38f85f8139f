package io.heliograph.daemon.config;

import java.util.Locale;

/**
 * A problem that a node finds in its own files, stores or name resolution, or with its notifications or probes. The
 * node works, but its next start, the next failover or the next alert can fail.
 *
 * @param reason the cause and the next step; must not contain secrets, because the role {@code read} and notifications
 *     show it
 * @param command a complete command for the node's machine; empty if there is none
 */
public record NodeWarning(Kind kind, String reason, String command) {

    /** Kinds of warnings. */
    public enum Kind {
        /** A store is newer than the restored snapshot, and the group cannot take its master over. */
        RESTORE_CONFLICT,
        CERTIFICATE_EXPIRED,
        CONFIGURATION_INVALID,
        CERTIFICATE_EXPIRES,
        CONFIGURATION_CHANGED,
        DNS_MISMATCH,
        NOTIFICATIONS_FAILING,
        PROBES_LATE;

        /** Name in the API, in metrics and in notifications. */
        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }
}
