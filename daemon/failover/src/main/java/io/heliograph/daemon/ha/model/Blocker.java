package io.heliograph.daemon.ha.model;

import io.heliograph.command.Remedy;
import io.heliograph.command.Reparent;
import io.heliograph.daemon.condition.Condition;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A reason why a switchover, failover or rebuild cannot run.
 *
 * @param server the server that it is about; null for the cluster
 * @param message the cause, one line for the operator
 * @param remedy {@link Remedy#NONE} if the message says all that the rule knows
 */
public record Blocker(Kind kind, @Nullable HostPort server, String message, Remedy remedy) {

    public Blocker(Kind kind, String message) {
        this(kind, null, message);
    }

    public Blocker(Kind kind, @Nullable HostPort server, String message) {
        this(kind, server, message, Remedy.NONE);
    }

    /**
     * A blocker without a remedy, whose message begins with the server's address.
     *
     * @param predicate continues a sentence whose subject is the server
     */
    public static Blocker about(Kind kind, HostPort server, String predicate) {
        return new Blocker(kind, server, server + " " + predicate);
    }

    /** As {@link #text}, for a list under the server's address: without that address, if the message begins with it. */
    public String textWithoutSubject() {
        return text().replaceFirst("^" + Pattern.quote(server + " "), "");
    }

    /** The message and the remedy in one line, for an error. */
    public String text() {
        return message + remedy.afterMessage();
    }

    /**
     * The blocker that the log has recorded for a running reparent. A name from a newer version counts as
     * {@link Kind#WAITING}.
     */
    public static Blocker of(Reparent.Wait wait) {
        Kind kind = Arrays.stream(Kind.values())
                .filter(each -> each.text().equals(wait.name()))
                .findFirst()
                .orElse(Kind.WAITING);
        return new Blocker(kind, wait.server(), wait.message(), wait.remedy());
    }

    /** The form for the log. */
    public Reparent.Wait toWait() {
        return new Reparent.Wait(kind.text(), server, message, remedy);
    }

    /**
     * Describes the end of a pause, maintenance or cooldown, given in milliseconds since 1970: "until
     * 2026-01-01T06:43:00Z".
     */
    public static String until(long millis) {
        return millis >= ReplicatedState.INDEFINITELY
                ? "since the group was restored"
                : "until " + Instant.ofEpochSecond(millis / 1000);
    }

    /**
     * The names are part of the API: {@code blockers[].name} in a response, and {@code ignore} in a request. A kind
     * that has the cause of a {@link Condition} has its name, so several kinds can share one.
     */
    public enum Kind {
        // the cluster
        UNMONITORED(false),
        MASTER_UNMONITORED(false),
        UNSUPPORTED_DATABASE(false),
        MISSING_LOGIN(false),
        OPERATION_RUNNING(false),
        NO_CANDIDATE(false),
        INVALID_CANDIDATE(false),
        POSSIBLE_DATA_LOSS(true),
        /** Every candidate lacks too much, but one may still catch up from its intermediate master. */
        MAY_CATCH_UP(POSSIBLE_DATA_LOSS),
        NO_QUORUM(false),
        PAUSED(false),
        COOLDOWN(false),
        /** The group has started as many automatic failovers that may lose data as it may. */
        FAILOVER_LIMIT(false),
        UNPROTECTED(false),
        COMMITTING_ALONE(true),
        /** An unreachable replica may have writes that the candidate lacks. */
        UNSEEN_REPLICA(true, Condition.DEAD_REPLICA),
        HOOK_VETO(true),
        ASYNCHRONOUS(false),
        SPLIT_BRAIN(false),
        /** A data centre would not receive the new master. Never blocks a failover. */
        UNDELIVERABLE(true),
        /** A running switchover or failover waits for a server. */
        WAITING(false),

        // the master
        MASTER_REACHABLE(false),
        UNREACHABLE_MASTER(false),
        MASTER_READ_ONLY(false),
        WRITES_BLOCKED(false),
        PRIVILEGED_CLIENT(true),

        // the candidate
        DEAD_REPLICA(false),
        NO_PROMOTE(false),
        OTHER_DATA_CENTRE(false),
        MAINTENANCE(true),
        DUPLICATE_SERVER_ID(false, Condition.UNMET_PREREQUISITE),
        UNRELATED_DATA(false, Condition.ERRANT_TRANSACTIONS),
        WRONG_SOURCE(false, Condition.REPLICATION_STOPPED),
        REPLICATION_STOPPED(false),
        REPLICA_LAGGING(false),
        ERRANT_TRANSACTIONS(false),
        SUSPECTED_ERRANT_TRANSACTIONS(true, Condition.ERRANT_TRANSACTIONS),
        /** It has missed a change of master, and has not been compared with a live master since. */
        UNCHECKED(false),
        MISSING_SCHEMAS(false),
        EVENT_SCHEDULER_OFF(false, Condition.UNMET_PREREQUISITE),
        REPLICATION_TEST_FAILED(false),
        /** Another replica needs transactions that the candidate has purged. Never blocks a failover. */
        PURGED_TRANSACTIONS(true),

        // a rebuild
        /** The server is being rebuilt, or is incomplete. */
        OUT_OF_SERVICE(false),
        /** The server is a master, a donor or the source of a replica, or the master needs its ACKs. */
        SERVER_IN_USE(false),
        NO_DONOR(false),
        VERSION_MISMATCH(false),
        MISSING_HOOK(false),
        /** The donor has persistent tables outside InnoDB, or may have. */
        UNCLONEABLE_TABLES(false),
        /** The server has schemas that the master and the donor lack. */
        UNIQUE_SCHEMAS(false),

        // any server
        PROBE_FAILED(false),
        RESTARTED(false),
        DATA_CHANGED(false),
        REPLICATION_SETTINGS(false, Condition.UNMET_PREREQUISITE),
        UNMET_PREREQUISITE(false),
        MISSING_PLUGIN(false, Condition.UNMET_PREREQUISITE),
        MISSING_PRIVILEGES(false),
        UNSUPPORTED_VERSION(false),
        OLDER_VERSION(true);

        private final boolean isIgnorable;

        private final String text;

        Kind(boolean isIgnorable) {
            this.isIgnorable = isIgnorable;
            this.text = name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        Kind(boolean isIgnorable, Condition sameCause) {
            this.isIgnorable = isIgnorable;
            this.text = sameCause.text();
        }

        Kind(Kind general) {
            this.isIgnorable = general.isIgnorable;
            this.text = general.text;
        }

        /** The kind for a replica whose status cannot be read. */
        public static Kind ofUnreadable(ProbeResult replica) {
            return replica.isDown() ? DEAD_REPLICA : PROBE_FAILED;
        }

        /** Whether it says that a failover may lose writes. No switchover has such a blocker. */
        public boolean isAboutLoss() {
            return this == POSSIBLE_DATA_LOSS
                    || this == MAY_CATCH_UP
                    || this == UNSEEN_REPLICA
                    || this == COMMITTING_ALONE;
        }

        /** Whether it says that the cluster is not protected. */
        public boolean isUnprotected() {
            return this == UNPROTECTED || this == COMMITTING_ALONE;
        }

        /** Whether the operator may override it, with {@code switchover --ignore} or {@code failover --force}. */
        public boolean isIgnorable() {
            return isIgnorable;
        }

        /** The name in kebab case, such as {@code older-version}. */
        public String text() {
            return text;
        }
    }
}
