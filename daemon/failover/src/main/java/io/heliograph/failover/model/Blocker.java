package io.heliograph.failover.model;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.Condition;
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
     * that has the cause of a {@link Condition} has its name, so several kinds can share one. The Javadoc of the
     * constant with that name appears in {@code docs/reference/failover.md}.
     */
    public enum Kind {
        // the cluster
        /** The cluster's servers are not monitored. Add them with {@code cluster configure --server}. */
        UNMONITORED(false),
        /** The published master is not one of the cluster's servers. */
        MASTER_UNMONITORED(false),
        /**
         * The cluster runs PostgreSQL, whose servers Heliograph does not change. Use a failover tool for PostgreSQL.
         */
        UNSUPPORTED_DATABASE(false),
        /** This node has no login for the database servers. Add one under {@code topology} in its configuration. */
        MISSING_LOGIN(false),
        /** Another switchover or failover is running. */
        OPERATION_RUNNING(false),
        /** No replica can be promoted. Resolve the blockers of at least one replica. */
        NO_CANDIDATE(false),
        /** The named server is the master, or does not belong to the cluster. */
        INVALID_CANDIDATE(false),
        /**
         * The nodes cannot prove that the candidate has every acknowledged write, or is within {@code --max-data-loss}.
         * Bring back the server that the message names, or let it catch up.
         */
        POSSIBLE_DATA_LOSS(true),
        /** Every candidate lacks too much, but a replica may still catch up from its source or its relay log. */
        MAY_CATCH_UP(POSSIBLE_DATA_LOSS),
        /** This node cannot reach a majority of the Heliograph nodes. */
        NO_QUORUM(false),
        /**
         * An operator has paused automatic failover, or the group started paused after a restore. Run {@code heliograph
         * resume}, with the alias unless all clusters are paused. After a restore, first check the published masters.
         */
        PAUSED(false),
        /** A recent failover blocks further automatic ones. Run {@code heliograph acknowledge ALIAS}. */
        COOLDOWN(false),
        /** Too many automatic failovers that may lose data have started recently, across all clusters. */
        FAILOVER_LIMIT(false),
        /**
         * The nodes cannot confirm that the semi-sync replicas have every acknowledged write. If the master works, wait
         * for a replica to catch up. If an unmonitored replica sends ACKs, add it to the cluster.
         */
        UNPROTECTED(false),
        /** The master has stopped waiting for replicas, so it may have the only copy of its newest writes. */
        COMMITTING_ALONE(true),
        /** An unreachable replica may have writes that the candidate lacks. */
        UNSEEN_REPLICA(true, Condition.DEAD_REPLICA),
        /** A hook has failed. Repair it. */
        HOOK_VETO(true),
        /**
         * Commits do not wait for a replica, and {@code --max-data-loss} allows no loss. Set up semi-sync replication.
         */
        ASYNCHRONOUS(false),
        /** A server other than the master is writable. */
        SPLIT_BRAIN(false),
        /** A data centre would not receive the new master. Repair its node or store. This never blocks a failover. */
        UNDELIVERABLE(true),
        /** A running operation is waiting for the server or hook that the message names. */
        WAITING(false),

        // the master
        /**
         * The master seems to be alive, so a failover could leave two writable servers. Run a switchover, or stop the
         * master first.
         */
        MASTER_REACHABLE(false),
        /** The master does not respond, and this operation needs it. */
        UNREACHABLE_MASTER(false),
        /** The master is read-only, and this operation needs a writable master. */
        MASTER_READ_ONLY(false),
        /** The master cannot commit, or would be unable to commit without the named replica. */
        WRITES_BLOCKED(false),
        /** A connected user has a privilege that lets it write to a read-only server. Revoke the privilege. */
        PRIVILEGED_CLIENT(true),

        // the candidate
        /** A replica does not respond. It may have writes that the others lack. */
        DEAD_REPLICA(false),
        /** The replica is marked with {@code --no-promote}. Choose another candidate. */
        NO_PROMOTE(false),
        /**
         * The cluster has {@code --same-dc-only}, and the replica is not in the master's data centre. Set {@code
         * --no-same-dc-only}, or fail over manually.
         */
        OTHER_DATA_CENTRE(false),
        /** The server is in maintenance. End it with {@code heliograph maintenance SERVER --end}. */
        MAINTENANCE(true),
        DUPLICATE_SERVER_ID(false, Condition.UNMET_PREREQUISITE),
        UNRELATED_DATA(false, Condition.ERRANT_TRANSACTIONS),
        WRONG_SOURCE(false, Condition.REPLICATION_STOPPED),
        /** The replica does not replicate from the master. */
        REPLICATION_STOPPED(false),
        /** The candidate would need too long to catch up. */
        REPLICA_LAGGING(false),
        /** The server has, or may have, transactions that the master lacks. */
        ERRANT_TRANSACTIONS(false),
        SUSPECTED_ERRANT_TRANSACTIONS(true, Condition.ERRANT_TRANSACTIONS),
        /**
         * The replica missed a change of master, and its transactions have not been compared with the new master's yet.
         * Start the master if it is down, and wait.
         */
        UNCHECKED(false),
        /** The replica lacks schemas that the master has. */
        MISSING_SCHEMAS(false),
        EVENT_SCHEDULER_OFF(false, Condition.UNMET_PREREQUISITE),
        /**
         * The replication user cannot log in to the candidate. Correct the account, or the login in {@code
         * topology.replication}.
         */
        REPLICATION_TEST_FAILED(false),
        /** Another replica needs transactions that the candidate has purged. This never blocks a failover. */
        PURGED_TRANSACTIONS(true),

        // a rebuild
        /**
         * The server is being rebuilt, or an unfinished rebuild may have erased its data. Wait for the rebuild, or
         * start it again.
         */
        OUT_OF_SERVICE(false),
        /**
         * The server is the master, a donor or the source of a replica, or the master needs its semi-sync ACKs. Let
         * another server take that role first.
         */
        SERVER_IN_USE(false),
        /** No healthy server is available as the donor. Repair a replica, or name a server with {@code --donor}. */
        NO_DONOR(false),
        /** The donor and the server run different release series, such as 8.0 and 8.4. Choose another donor. */
        VERSION_MISMATCH(false),
        /** The node has no {@code hooks.rebuild} to copy the data. Set it on every node. */
        MISSING_HOOK(false),
        /**
         * The donor has, or may have, tables outside InnoDB. MySQL's clone plugin would leave them empty. Convert them
         * to InnoDB, or use {@code --method hook}.
         */
        UNCLONEABLE_TABLES(false),
        /**
         * The rebuild would erase schemas that neither the master nor the donor has. Save them, and name each with
         * {@code --discard-schema}.
         */
        UNIQUE_SCHEMAS(false),

        // any server
        /** A server responds with an error, or has not been probed yet. */
        PROBE_FAILED(false),
        /**
         * A semi-sync replica has restarted, and may have discarded writes that it had received but not applied. Start
         * the master if it is down, so that the replica can fetch them again.
         */
        RESTARTED(false),
        /** The server at this address has a different identity or different data than before. */
        DATA_CHANGED(false),
        REPLICATION_SETTINGS(false, Condition.UNMET_PREREQUISITE),
        /** A server has an unsuitable setting, or lacks a plugin. */
        UNMET_PREREQUISITE(false),
        MISSING_PLUGIN(false, Condition.UNMET_PREREQUISITE),
        /** Heliograph's database user lacks a privilege. Run {@code heliograph doctor} to see which. */
        MISSING_PRIVILEGES(false),
        /** The server's version of MySQL or MariaDB is too old. Upgrade it. */
        UNSUPPORTED_VERSION(false),
        /**
         * A server runs an older version than the candidate, and might be unable to replicate from it. Upgrade the
         * other replicas first.
         */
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
