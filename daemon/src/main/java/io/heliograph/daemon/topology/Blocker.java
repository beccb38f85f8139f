package io.heliograph.daemon.topology;

import java.util.Locale;

/**
 * A reason why a switchover or failover cannot run.
 *
 * @param message one line for the operator
 */
public record Blocker(Kind kind, String message) {

    /** The names are part of the API: {@code blockers[].name} in a response, and {@code ignore} in a request. */
    public enum Kind {
        // the cluster
        UNMONITORED(false),
        UNSUPPORTED_DATABASE(false),
        MISSING_LOGIN(false),
        SWITCHOVER_RUNNING(false),
        NO_CANDIDATE(false),
        INVALID_CANDIDATE(false),
        POSSIBLE_DATA_LOSS(true),

        // the master
        MASTER_REACHABLE(false),
        MASTER_UNREACHABLE(false),
        MASTER_READ_ONLY(false),
        WRITES_BLOCKED(false),
        BINLOG_FILTER(false),
        PRIVILEGED_CLIENT(true),

        // the candidate
        NO_PROMOTE(false),
        MAINTENANCE(true),
        DUPLICATE_SERVER_ID(false),
        UNRELATED_DATA(false),
        WRONG_SOURCE(false),
        REPLICATION_STOPPED(false),
        REPLICA_LAGGING(false),
        ERRANT_TRANSACTIONS(false),
        SUSPECTED_ERRANT_TRANSACTIONS(true),
        EVENT_SCHEDULER_OFF(false),
        REPLICATION_TEST_FAILED(false),

        // any server
        PROBE_FAILED(false),
        IDENTITY_CHANGED(false),
        REPLICATION_SETTINGS(false),
        MISSING_PLUGIN(false),
        MISSING_PRIVILEGES(false),
        OLDER_VERSION(true);

        private final boolean isIgnorable;

        Kind(boolean isIgnorable) {
            this.isIgnorable = isIgnorable;
        }

        /** Whether the operator may override it, with {@code switchover --ignore} or {@code failover --force}. */
        public boolean isIgnorable() {
            return isIgnorable;
        }

        /** The name in kebab case, such as {@code older-version}. */
        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }
}
