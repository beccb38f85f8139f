package io.heliograph.failover.db;

import io.heliograph.command.failover.RelayLog;
import io.heliograph.format.LocalOnly;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.lang3.math.NumberUtils;
import org.jspecify.annotations.Nullable;

/**
 * The result of one probe of a database server: identity, GTID sets, role, replication sources and settings. Monitoring
 * and reparenting use the same query. Immutable; the nodes exchange it.
 *
 * @param id {@code server_uuid} of MySQL, {@code server_id} of MariaDB, or {@code system_identifier} of PostgreSQL,
 *     which all servers of a cluster share; empty if unknown. MariaDB's is unique only within one replication topology
 * @param runId identifies the server process: its start time by the server's clock, compared only for equality; empty
 *     if unknown
 * @param starts sequence number of MariaDB's current binary log file, which increases with every restart on the same
 *     data; 0 if unknown
 * @param timeline PostgreSQL's timeline ID, which increases with each promotion; 0 for other databases
 * @param position {@code gtid_executed} of MySQL, {@code gtid_current_pos} of MariaDB, or the WAL position of
 *     PostgreSQL
 * @param history MariaDB's {@code gtid_binlog_state} and {@code gtid_slave_pos}, which also list earlier masters;
 *     otherwise empty
 * @param received opaque position of the receiver in its source's log; changes while the source sends
 * @param replicas number of connected replicas; -1 if unknown
 * @param isWritable whether it accepts writes
 * @param sources the servers that it replicates from; usually at most one
 * @param replicationBlockers why it cannot be repointed to another master. In this list and the next two, each entry
 *     continues a sentence whose subject is the server
 * @param promotionBlockers why it cannot be promoted
 * @param failoverWarnings settings that would make an automatic failover slow, or let it lose transactions
 * @param findings the prerequisites that its own settings violate, each with a clause like those of the lists above
 * @param blockedWrites clients whose writes hang; null for none
 * @param settings the MySQL or MariaDB variables that reparenting depends on, plus {@code version} and this node's
 *     {@code account}
 */
public record ServerStatus(
        String id,
        String runId,
        int starts,
        int timeline,
        GtidSet position,
        GtidSet history,
        String received,
        int replicas,
        boolean isWritable,
        List<Source> sources,
        List<String> replicationBlockers,
        List<String> promotionBlockers,
        List<String> failoverWarnings,
        Map<Prerequisite, String> findings,
        @Nullable BlockedWrites blockedWrites,
        @LocalOnly Map<String, String> settings) {

    /** Placeholder for a server that has not been probed successfully. */
    public static final ServerStatus UNKNOWN = of("", "", GtidSet.NONE);

    /** With a shorter semi-sync timeout, replication counts as asynchronous. */
    public static final long DAY_MILLIS = 86_400_000;
    /** A longer {@code replica_net_timeout} delays the detection of a dead master. */
    public static final int MAX_NET_TIMEOUT_SECONDS = 10;
    /** The {@code replica_net_timeout} that replaces a longer one. */
    private static final int NET_TIMEOUT_SECONDS = 4;
    /** How often an idle source sends a heartbeat to a replica that the leader has set up. */
    public static final double HEARTBEAT_SECONDS = 0.25;

    /**
     * The keys in {@link #settings} for a replica's heartbeat period in seconds, and for the number of heartbeats that
     * it has received. On MySQL, only periodic probes have them, and only with the {@link Flavor#heartbeatPrivileges}.
     */
    public static final String HEARTBEAT_PERIOD = "heartbeat_period";

    public static final String HEARTBEATS = "heartbeats";

    /** The key in {@link #settings} for {@link #quietMillis}. */
    public static final String QUIET_MILLIS = "quiet_millis";

    /** The key in {@link #settings} for {@link #receiverLagSeconds}. */
    private static final String RECEIVER_LAG = "receiver_lag";

    /** The key in {@link #settings} for what the receiver thread is doing, in the words of the process list. */
    public static final String RECEIVER_STATE = "receiver_state";
    /** The key in {@link #settings} for the seconds between two attempts of a receiver to connect. */
    public static final String CONNECT_RETRY = "connect_retry";
    /** The key in {@link #settings} for the delay of a replica in seconds. */
    public static final String DELAY = "delay";

    /**
     * The key in {@link #settings} for a counter that is 0 until this process has written a transaction to its binary
     * log.
     */
    public static final String BINLOG_WRITES = "binlog_writes";

    /** The key in {@link #settings} for the number of semi-sync ACKs that a MariaDB server has received. */
    public static final String RECEIVED_ACKS = "rpl_semi_sync_master_get_ack";

    /** The key in {@link #settings} that is present if {@link #hasStalledDisk}. */
    private static final String STALLED_DISK = "stalled_disk";

    private static final String STALLED_SOURCE = "stalled_source";

    /** The keys in {@link #settings} for the limit and the number of connections. */
    public static final String MAX_CONNECTIONS = "max_connections";

    public static final String THREADS_CONNECTED = "threads_connected";

    /** The keys in {@link #settings} for the applier's position: in the relay log, and in the source's binary log. */
    public static final String RELAY_LOG_FILE = "relay_log_file";

    public static final String RELAY_LOG_POSITION = "relay_log_pos";
    public static final String APPLIED_SOURCE_POSITION = "exec_master_log_pos";

    /**
     * The newer and the older name of each semi-sync setting. The rules read these too often to compose them each time.
     */
    private static final Map<String, List<String>> SOURCE_VARIABLES = semiSyncVariables(
            "source",
            "master",
            "enabled",
            "status",
            "clients",
            "timeout",
            "wait_point",
            "wait_sessions",
            "no_tx",
            "no_times",
            "yes_tx");

    private static final Map<String, List<String>> REPLICA_VARIABLES =
            semiSyncVariables("replica", "slave", "enabled", "status");

    private static final int MAX_DIGITS = 18;
    private static final Pattern SECONDS = Pattern.compile("\\d{1,9}(\\.\\d+)?");

    /** MySQL manual, "Replication I/O (Receiver) Thread States". */
    private static final Set<String> AWAITING_EVENT =
            Set.of("Waiting for source to send event", "Waiting for master to send event");

    /**
     * Clients whose writes hang on a reachable server.
     *
     * @param clients how many were last seen waiting
     * @param seconds for how long, at least, writes have waited without any commit; see {@link CommitStall}
     * @param holder the id of the only connection that holds a global lock; 0 unless {@link Flavor#lockHolderQuery}
     *     names one
     */
    public record BlockedWrites(Cause cause, int clients, int seconds, long holder) {

        /** In order of precedence: if several apply, the first one is reported. */
        public enum Cause {
            FULL_DISK("its disk is full"),
            SEMI_SYNC_ACK("too few replicas send a semi-sync ACK"),
            COMMIT("commits to its binary log hang, as on a full or failing disk"),
            LOCK("a connection holds a global read lock, a backup lock or a table lock");

            private final String text;

            Cause(String text) {
                this.text = text;
            }
        }

        public BlockedWrites withHolder(long connection) {
            return new BlockedWrites(cause, clients, seconds, connection);
        }

        @Override
        public String toString() {
            return "nothing has been committed for " + seconds + " s, and " + clients
                    + (clients == 1 ? " write waits" : " writes wait") + ", because " + cause.text;
        }
    }

    /**
     * One replication source of a server.
     *
     * @param id the source's {@link ServerStatus#id}; empty if unknown
     * @param host host name or IP address as configured on the replica; empty if unknown
     * @param isReceiving whether the receiver (I/O) thread is connected, and the applier has not stopped with an error
     * @param isStarted whether the receiver thread is running or connecting
     * @param isApplying whether the applier (SQL) thread is running
     * @param lagSeconds replication lag as the replica reports it; -1 if unknown
     * @param retrieved the transactions that the receiver has written to the relay log
     * @param error the last error of the receiver or applier, by kind and number, without the server's message; empty
     *     if there is none
     * @param cause that error for the rules; null if there is none. A node of format level 1 sends only the text: such
     *     an error justifies no action, and lifts no guard
     */
    public record Source(
            String id,
            String host,
            int port,
            boolean isReceiving,
            boolean isStarted,
            boolean isApplying,
            int lagSeconds,
            GtidSet retrieved,
            String error,
            @Nullable ReplicationError cause,
            boolean hasApplierError) {

        public static Source of(String id, String host, int port, boolean isReceiving) {
            return new Source(id, host, port, isReceiving, true, true, -1, GtidSet.NONE, "", null, false);
        }

        /**
         * Whether an error has ended the receiver. A receiver that the operator stops while it reconnects keeps its
         * last network error. So such an error counts only if the retries can have run out within an hour.
         */
        public boolean hasEndedWithError() {
            return !isStarted && cause != null && (!cause.isTransient() || hasUsedUpRetries(Duration.ofHours(1)));
        }

        /** Whether the receiver has ended, because the source cannot send from its position. */
        public boolean isPositionRefused() {
            return !isStarted && cause != null && ReplicationError.refusesPosition(cause.number());
        }

        /**
         * Whether the source may have refused this replica for having GTIDs that the source lacked. The error stays
         * until the receiver restarts, even if the source issues those GTIDs meanwhile.
         */
        public boolean wasAheadOfSource() {
            return !isStarted && (cause == null ? !error.isEmpty() : cause.wasAhead());
        }

        /** Whether MariaDB's {@code gtid_strict_mode} has stopped the applier, and the receiver is connected. */
        public boolean isOutOfOrder() {
            return isStarted && !isApplying && hasError(ReplicationError.GTID_OUT_OF_ORDER);
        }

        /** Whether its error is only that a receiver, which has been stopped since, could not connect. */
        public boolean hasOutdatedError() {
            return !isStarted && !hasApplierError && cause != null && cause.isTransient();
        }

        /** Whether the receiver's last attempt to connect found no server. */
        public boolean hasFailedToConnect() {
            return !isReceiving && cause != null && cause.isConnectFailure();
        }

        /** Whether the receiver keeps trying to connect, and the source was full at its last attempt. */
        public boolean awaitsFreeConnection() {
            return isStarted && !isReceiving && cause != null && cause.isSourceFull();
        }

        private boolean hasError(int number) {
            return cause != null && cause.number() == number;
        }

        /**
         * Whether the receiver has ended after its last attempt to connect, and not because its login is wrong.
         *
         * @param triedFor the longest time for which it can have tried to connect
         */
        public boolean hasUsedUpRetries(Duration triedFor) {
            Long needed = isStarted || cause == null || cause.isAccessDenied() ? null : cause.retrySeconds();
            return needed != null && triedFor.toSeconds() >= needed;
        }
    }

    /** Nodes do not send {@code settings} to each other. */
    public ServerStatus {
        settings = Objects.requireNonNullElse(settings, Map.of());
    }

    /** A status with identity and GTID sets only. */
    public static ServerStatus of(
            String id, String runId, int starts, int timeline, GtidSet position, GtidSet history) {
        return new ServerStatus(
                id, runId, starts, timeline, position, history, "", -1, false, List.of(), List.of(), List.of(),
                List.of(), Map.of(), null, Map.of());
    }

    public static ServerStatus of(String id, String runId, GtidSet position) {
        return of(id, runId, 0, 0, position, GtidSet.NONE);
    }

    /** Keeps only the identity, the GTID sets and the findings. */
    public ServerStatus withoutRole() {
        return of(id, runId, starts, timeline, position, history)
                .copy(false, List.of(), List.of(), findings, null, Map.of());
    }

    /** The status that it would have after a promotion without applying its relay log. */
    public ServerStatus withoutRelayLog() {
        return with(isWritable, List.of());
    }

    public ServerStatus with(boolean writable, List<Source> from) {
        return copy(writable, from, failoverWarnings, findings, blockedWrites, settings);
    }

    public ServerStatus with(@Nullable BlockedWrites clients) {
        return copy(isWritable, sources, failoverWarnings, findings, clients, settings);
    }

    /** See {@link CommitStall#isDiskStalled}. False in a status that another node has probed. */
    public boolean hasStalledDisk() {
        return settings.containsKey(STALLED_DISK);
    }

    public ServerStatus withStalledDisk() {
        return withSettings(Map.of(STALLED_DISK, "1"));
    }

    /** The status without {@link #receiverProgress}: a stalled source still sends heartbeats and old events. */
    public ServerStatus withStalledSource() {
        return withSettings(Map.of(STALLED_SOURCE, "1"));
    }

    public ServerStatus withReceiverLag(long seconds) {
        return withSettings(Map.of(RECEIVER_LAG, Long.toString(seconds)));
    }

    /** The part of {@link #lagSeconds} that is not the applier's; 0 if it is negligible or has not been measured. */
    public long receiverLagSeconds() {
        return NumberUtils.toLong(settings.get(RECEIVER_LAG));
    }

    public boolean hasStalledSource() {
        return settings.containsKey(STALLED_SOURCE);
    }

    private ServerStatus withSettings(Map<String, String> changed) {
        Map<String, String> all = new HashMap<>(settings);
        all.putAll(changed);
        return copy(isWritable, sources, failoverWarnings, findings, blockedWrites, all);
    }

    /** Replaces the replication lag behind each source. */
    public ServerStatus withLag(int seconds) {
        return with(
                isWritable,
                sources.stream()
                        .map(each -> new Source(
                                each.id,
                                each.host,
                                each.port,
                                each.isReceiving,
                                each.isStarted,
                                each.isApplying,
                                seconds,
                                each.retrieved,
                                each.error,
                                each.cause,
                                each.hasApplierError))
                        .toList());
    }

    private ServerStatus copy(
            boolean writable,
            List<Source> from,
            List<String> warnings,
            Map<Prerequisite, String> found,
            @Nullable BlockedWrites clients,
            Map<String, String> variables) {
        return new ServerStatus(
                id,
                runId,
                starts,
                timeline,
                position,
                history,
                received,
                replicas,
                writable,
                from,
                replicationBlockers,
                promotionBlockers,
                warnings,
                found,
                clients,
                variables);
    }

    /** The transactions that the server has committed. */
    public GtidSet executed() {
        return position.having(history);
    }

    /** The executed transactions, plus those that wait in the relay log. */
    public GtidSet retrieved() {
        return sources.isEmpty()
                ? executed()
                : position.union(sources.get(0).retrieved()).having(history);
    }

    /** Whether it has applied its whole relay log. */
    public boolean isDrained() {
        return executed().contains(retrieved());
    }

    /**
     * The identity of its relay log. {@link RelayLog#EMPTY} without a source, and in a status that another node has
     * probed.
     */
    public RelayLog relayLog() {
        return sources.isEmpty() || settings.isEmpty() ? RelayLog.EMPTY : flavor().relayLog(this);
    }

    /** Whether starting a replication thread would discard transactions that it has received. */
    public boolean losesRelayLogOnStart() {
        return flavor().discardsRelayLogOnStart()
                && sources.stream().noneMatch(source -> source.isStarted() || source.isApplying())
                && !isDrained();
    }

    /** The number at the end of a setting; 0 if there is none. */
    long trailingNumber(String setting) {
        String text = settings.getOrDefault(setting, "");
        int start = startOfNumber(text);
        return start == text.length() ? 0 : Long.parseLong(text, start, text.length(), 10);
    }

    /** Where the digits at the end begin, of which at most as many count as fit into a long. */
    private static int startOfNumber(String text) {
        int start = text.length();
        while (start > Math.max(0, text.length() - MAX_DIGITS)
                && text.charAt(start - 1) >= '0'
                && text.charAt(start - 1) <= '9') {
            start--;
        }
        return start;
    }

    /** The part of {@link #position} that originated on this server. */
    public GtidSet originated() {
        return position.of(id);
    }

    /**
     * Like {@link #originated}, but includes MariaDB transactions that another server's have superseded in the
     * position.
     */
    public GtidSet everOriginated() {
        return history.isEmpty() ? originated() : history.of(id);
    }

    /**
     * The transactions with this server's id that the other server has, and this one lacks. A replica would skip them
     * without an error, so only a rebuild brings them back. A MariaDB server that was rebuilt from a backup lists none
     * of its own transactions, but has those before its position.
     */
    public GtidSet ownMissingFrom(ServerStatus other) {
        return ownMissingFrom(other.position.union(other.history));
    }

    /** As {@link #ownMissingFrom(ServerStatus)}, for the given transactions. */
    public GtidSet ownMissingFrom(GtidSet transactions) {
        GtidSet missing = transactions.of(id).subtract(executed());
        return history.isEmpty() || missing.isEmpty()
                ? missing
                : missing.withOriginsOf(history).union(missing.notBefore(position));
    }

    /**
     * Those of the given transactions that this MariaDB server certainly lacks: it does not list them, although its
     * {@link #history} has an older entry. Empty for MySQL.
     *
     * <p>A server that was restored from a backup lists nothing before the backup's position, so it may have older
     * transactions without listing them. Its history is therefore trusted only from the oldest entry that another
     * server wrote. If there is no such entry, the whole history is trusted.
     */
    public GtidSet missingFromHistory(GtidSet transactions) {
        GtidSet missing = history.isEmpty() ? GtidSet.NONE : transactions.subtract(executed());
        return missing.isEmpty() ? missing : missing.afterOldestOf(history.subtract(history.of(id)));
    }

    /**
     * Whether it has yet to apply any of the transactions that another server has purged, and so cannot replicate from
     * that one.
     */
    public boolean needsAnyOf(GtidSet purged) {
        return !flavor().canResume(this, purged);
    }

    /** Replication lag behind the first source; -1 if unknown. */
    public int lagSeconds() {
        return sources.isEmpty() ? -1 : sources.get(0).lagSeconds();
    }

    public boolean receivesFrom(ServerStatus master) {
        return sources.stream()
                .anyMatch(source -> source.isReceiving() && source.id().equals(master.id()));
    }

    /** Whether both replication threads are started for every source. The receiver may still be connecting. */
    public boolean isReplicating() {
        return !sources.isEmpty() && sources.stream().allMatch(source -> source.isStarted() && source.isApplying());
    }

    /** Whether its settings allow it to become the master. */
    public boolean isPromotable() {
        return replicationBlockers.isEmpty() && promotionBlockers.isEmpty();
    }

    /** Whether both statuses come from the same server process. */
    public boolean isSameRun(ServerStatus other) {
        return runId.equals(other.runId) && (id.isEmpty() || other.id.isEmpty() || id.equals(other.id));
    }

    /**
     * Whether the two report different host names or ports. That tells two servers apart that share an id, and have
     * started in the same second. False for a status that another node has probed.
     */
    public boolean hasDifferentHostOrPort(ServerStatus other) {
        return differsIn("hostname", other) || differsIn("port", other);
    }

    private boolean differsIn(String setting, ServerStatus other) {
        String own = settings.get(setting);
        return own != null && !own.equals(other.settings.getOrDefault(setting, own));
    }

    /** Whether this is the same process as {@code before}, or a restarted one that has lost no transaction. */
    public boolean continues(ServerStatus before) {
        return runId.equals(before.runId)
                || (executed().contains(before.position)
                        // MySQL without GTIDs has only its server_uuid
                        && (!before.position.isEmpty() || before.id.isEmpty() || before.id.equals(id))
                        && isStartedAfter(before));
    }

    /** Whether it is the same server as before, although it may have lost transactions. */
    public boolean isSameServerAs(ServerStatus before) {
        return !before.id.isEmpty()
                && before.id.equals(id)
                && isStartedAfter(before)
                && !before.executed().isUnrelatedTo(executed());
    }

    private boolean isStartedAfter(ServerStatus before) {
        return before.starts == 0 || starts == 0 || starts > before.starts;
    }

    /** Whether the process, writability, sources and the presence of blocked writes are unchanged. */
    public boolean hasRoleOf(ServerStatus before) {
        return isWritable == before.isWritable
                && (blockedWrites == null) == (before.blockedWrites == null)
                && isSameRun(before)
                && hasConnectionsOf(before);
    }

    /** Whether it is configured to replicate from the same addresses as the other one, and from at least one. */
    public boolean hasSourcesOf(ServerStatus other) {
        return !sources.isEmpty() && addresses().equals(other.addresses());
    }

    private List<String> addresses() {
        return sources.stream()
                .map(source -> source.host() + " " + source.port())
                .toList();
    }

    private boolean hasConnectionsOf(ServerStatus before) {
        boolean isSame = sources.size() == before.sources.size();
        for (int i = 0; isSame && i < sources.size(); i++) {
            Source now = sources.get(i);
            Source then = before.sources.get(i);
            isSame = now.id.equals(then.id)
                    && now.host.equals(then.host)
                    && now.port == then.port
                    && now.isReceiving == then.isReceiving;
        }
        return isSame;
    }

    // ---- semi-synchronous replication

    /**
     * The name of a semi-sync variable on this server. MySQL 8.0.26 added plugins that say source and replica for
     * master and slave.
     *
     * @param setting the end of the name, such as {@code enabled}
     * @throws IllegalArgumentException for a setting that Heliograph does not use
     */
    public String semiSyncVariable(boolean isSource, String setting) {
        List<String> names = (isSource ? SOURCE_VARIABLES : REPLICA_VARIABLES).get(setting);
        if (names == null) {
            throw new IllegalArgumentException("unknown semi-sync setting " + setting);
        }
        return names.get(settings.containsKey(names.get(0)) ? 0 : 1);
    }

    private static Map<String, List<String>> semiSyncVariables(String newerRole, String olderRole, String... settings) {
        return Stream.of(settings)
                .collect(Collectors.toUnmodifiableMap(
                        setting -> setting,
                        setting -> List.of(
                                "rpl_semi_sync_" + newerRole + "_" + setting,
                                "rpl_semi_sync_" + olderRole + "_" + setting)));
    }

    public static boolean isOn(@Nullable String setting) {
        return "1".equals(setting) || "ON".equalsIgnoreCase(setting);
    }

    /** Whether both semi-sync plugins, source and replica, are available. */
    public boolean supportsSemiSync() {
        return settings.containsKey(semiSyncVariable(true, "enabled"))
                && settings.containsKey(semiSyncVariable(false, "enabled"));
    }

    /** Whether its settings let it send ACKs, and pass on what it acknowledges. An applier error is no setting. */
    public boolean isFitForAcks() {
        return supportsSemiSync() && !isDelayed() && (isPromotable() || hasApplierError());
    }

    /** Whether it is configured to send semi-sync ACKs to its source. */
    public boolean isSemiSyncReplica() {
        return isOn(settings.get(semiSyncVariable(false, "enabled")));
    }

    /** Whether ACKs are configured, and its receiver, if connected, has started since. */
    public boolean isAcknowledging() {
        boolean isConnected = sources.stream().anyMatch(Source::isReceiving);
        return isSemiSyncReplica()
                && (!isConnected || isOn(settings.getOrDefault(semiSyncVariable(false, "status"), "ON")));
    }

    /** Whether ACKs are configured, or were when its receiver started. */
    public boolean maySendAcks() {
        return isSemiSyncReplica()
                || (sources.stream().anyMatch(Source::isStarted)
                        && isOn(settings.get(semiSyncVariable(false, "status"))));
    }

    /** The number of semi-sync replicas that are connected to it, as far as it knows; -1 if unknown. */
    public int semiSyncClients() {
        return Integer.parseInt(settings.getOrDefault(semiSyncVariable(true, "clients"), "-1"));
    }

    /** Whether it is known to have fewer semi-sync replicas than a commit needs. */
    public boolean lacksSemiSyncClients() {
        return semiSyncClients() >= 0 && semiSyncClients() < requiredAcks();
    }

    /**
     * The number of sessions that wait for a semi-sync ACK now. With group commit, one waits on behalf of its whole
     * group.
     */
    public long waitingCommits() {
        return Long.parseUnsignedLong(settings.getOrDefault(semiSyncVariable(true, "wait_sessions"), "0"));
    }

    /**
     * How many of its {@link #executed} transactions can still wait for a semi-sync ACK; null unless commits need one.
     * Each of them occupies a connection.
     */
    public @Nullable Long maxWaitingCommits() {
        if (!isSemiSyncMaster() || hasFallenBack()) {
            return null;
        }
        return waitingCommits() > 0 && flavor().executesBeforeAck()
                ? Math.max(waitingCommits(), count(THREADS_CONNECTED))
                : 0;
    }

    /**
     * The number of commits that have stopped waiting for their semi-sync ACK without getting it; -1 if unknown. A
     * restart or {@code FLUSH STATUS} resets it (MariaDB manual, "Semisynchronous Replication Plugin Status
     * Variables"). The server counts no commit while semi-sync is off, so each such period counts as one.
     */
    public long commitsWithoutAck() {
        long commits = semiSyncCount("no_tx");
        long periods = semiSyncCount("no_times");
        return commits < 0 || periods < 0 ? -1 : commits + periods;
    }

    /** Whether any commit has got its ACK since {@link #commitsWithoutAck} was last reset. */
    public boolean hasCommitsWithAck() {
        return commitsWithAck() > 0;
    }

    /** The number of commits that have got their ACK; -1 if unknown. */
    public long commitsWithAck() {
        return semiSyncCount("yes_tx");
    }

    private long semiSyncCount(String name) {
        String count = settings.getOrDefault(semiSyncVariable(true, name), "");
        return !count.isEmpty() && startOfNumber(count) == 0 ? Long.parseLong(count) : -1;
    }

    /**
     * Whether a replica that has received this has a commit that waits here. MySQL adds its GTID only after the ACK,
     * MariaDB before.
     */
    public boolean areWaitingCommitsIn(GtidSet received) {
        return received.contains(position) && (flavor().executesBeforeAck() || !position.contains(received.of(id)));
    }

    /**
     * Whether it has written these transactions to its binary log. While commits wait for an ACK, MySQL does not list
     * all of its own.
     */
    public boolean hasLogged(GtidSet transactions) {
        boolean isListComplete = waitingCommits() == 0 || flavor().executesBeforeAck();
        return executed().contains(isListComplete ? transactions : transactions.subtract(transactions.of(id)));
    }

    /** Whether semi-sync is enabled, but a timeout has made commits asynchronous. */
    public boolean hasFallenBack() {
        return isSemiSyncMaster() && !isOn(settings.getOrDefault(semiSyncVariable(true, "status"), "ON"));
    }

    /**
     * Whether each commit is flushed to the binary log and the redo log before it returns. False if that is unknown, as
     * in a status that another node has probed.
     */
    public boolean flushesCommits() {
        return Prerequisite.FLUSH_VARIABLES.stream().allMatch(variable -> "1".equals(settings.get(variable)));
    }

    /**
     * Whether the crash recovery of this MariaDB process truncates the transactions that the storage engine has not
     * committed durably, even acknowledged ones. False in a status that another node has probed.
     *
     * <p>The option {@code init_rpl_role = SLAVE} causes that (MDEV-33465). It has no variable, but the status {@code
     * Rpl_status} reflects it. For older releases, see {@link Flavor#truncatesIfStartedWithAcks}. Their variable counts
     * only on a server without a source, because the leader sets it on running replicas.
     */
    public boolean truncatesAfterCrash() {
        return !truncatingOption().isEmpty();
    }

    /** The cause of {@link #truncatesAfterCrash}; empty for none. */
    String truncatingOption() {
        if (List.of("IDLE_SLAVE", "ACTIVE_SLAVE").contains(settings.getOrDefault("rpl_status", ""))) {
            return "init_rpl_role = SLAVE";
        }
        return sources.isEmpty() && isSemiSyncReplica() && flavor().truncatesIfStartedWithAcks()
                ? "rpl_semi_sync_slave_enabled = ON in " + flavor().release()
                : "";
    }

    /** Whether it is configured to wait for semi-sync ACKs before a commit returns. */
    public boolean isSemiSyncMaster() {
        return isOn(settings.get(semiSyncVariable(true, "enabled")));
    }

    /**
     * How long a commit waits for an ACK. MariaDB's maximum, the largest unsigned long, becomes {@link Long#MAX_VALUE}.
     */
    public long semiSyncTimeoutMillis() {
        long millis = Long.parseUnsignedLong(settings.getOrDefault(semiSyncVariable(true, "timeout"), "10000"));
        return millis < 0 ? Long.MAX_VALUE : millis;
    }

    public int requiredAcks() {
        return Integer.parseInt(settings.getOrDefault(new RoleSettings(this).ackCountVariable(), "1"));
    }

    /**
     * The number of ACKs that a commit waits for, if it waits at least a day even when no replica is connected;
     * otherwise 0.
     */
    public int fencingAcks() {
        return isSemiSyncMaster() && semiSyncTimeoutMillis() >= DAY_MILLIS && waitsWithoutReplicas()
                ? Math.max(1, requiredAcks())
                : 0;
    }

    boolean waitsWithoutReplicas() {
        return isOn(settings.getOrDefault(new RoleSettings(this).waitNoReplicaVariable(), "1"));
    }

    /**
     * Whether this replica would notice a dead master late, time out between two heartbeats of an idle one, or
     * reconnect late. A new net timeout changes neither of the others (MySQL manual, "CHANGE REPLICATION SOURCE TO
     * Statement"), so they are set together.
     */
    public boolean hasSlowTimeouts() {
        return hasLongNetTimeout() || needsTimeoutOptions();
    }

    /** Whether it needs the {@link RoleSettings#timeoutOptions}, or may: its heartbeat period can be unknown. */
    public boolean needsTimeoutOptions() {
        return (heartbeatPeriod().isPresent() ? hasSlowHeartbeat() : hasLongNetTimeout())
                || !settings.getOrDefault(CONNECT_RETRY, "1").equals("1");
    }

    /** Whether its heartbeats are known to be off, or rarer than {@link #HEARTBEAT_SECONDS}. */
    public boolean hasSlowHeartbeat() {
        return heartbeatPeriod().stream().anyMatch(seconds -> seconds == 0 || seconds > HEARTBEAT_SECONDS);
    }

    /** In seconds; empty if unknown. */
    public OptionalDouble heartbeatPeriod() {
        String period = settings.getOrDefault(HEARTBEAT_PERIOD, "");
        return SECONDS.matcher(period).matches()
                ? OptionalDouble.of(Double.parseDouble(period))
                : OptionalDouble.empty();
    }

    /**
     * An opaque value that changes with each event and each heartbeat that this replica receives. A live source changes
     * it at least every {@link #HEARTBEAT_SECONDS}, unless one event takes longer to arrive.
     *
     * @return empty if an unchanged value would prove nothing: the heartbeats are slow or unknown, or the receiver is
     *     not waiting for an event, as with a full disk
     */
    public Optional<String> receiverProgress() {
        if (hasStalledSource()) {
            return Optional.of("");
        }
        boolean isListening = sources.size() == 1 && !received.isEmpty() && isAwaitingEvent();
        return isListening
                        && settings.containsKey(HEARTBEATS)
                        && heartbeatPeriod().isPresent()
                        && !hasSlowHeartbeat()
                ? Optional.of(received + " " + settings.get(HEARTBEATS))
                : Optional.empty();
    }

    /** Whether its receiver has logged in, and waits for the next event. */
    public boolean isAwaitingEvent() {
        return AWAITING_EVENT.contains(settings.getOrDefault(RECEIVER_STATE, ""));
    }

    /** The time since a replica has received a heartbeat or a transaction, by its own clock; 0 if it does not say. */
    public long quietMillis() {
        return NumberUtils.toLong(settings.get(QUIET_MILLIS));
    }

    /** Whether setting its timeouts stops its applier, and discards its relay log. */
    public boolean mustDrainForTimeouts() {
        return !flavor().changesOptionsWhileApplying() && (needsTimeoutOptions() || isLoginDenied());
    }

    /** Whether its receiver keeps trying to connect with a login that its source rejects. */
    public boolean isLoginDenied() {
        return sources.size() == 1
                && sources.get(0).isStarted()
                && !sources.get(0).isReceiving()
                && sources.get(0).hasError(ReplicationError.WRONG_LOGIN);
    }

    /** Whether it keeps its relay log if its receiver is stopped and started. */
    public boolean canRestartReceiver() {
        return !flavor().discardsRelayLogOnStart() || sources.stream().allMatch(Source::isApplying);
    }

    /** Whether both threads are started, and it would lose nothing of its relay log if its timeouts were set. */
    public boolean canSetTimeouts() {
        if (sources.size() != 1 || !isReplicating() || !replicationBlockers.isEmpty()) {
            return false;
        }
        return !mustDrainForTimeouts()
                || (!isDelayed() && (sources.get(0).isReceiving() ? lagSeconds() <= 1 : isDrained()));
    }

    /** Whether it has an {@code SQL_Delay}. */
    public boolean isDelayed() {
        return !settings.getOrDefault(DELAY, "0").equals("0");
    }

    public boolean hasApplierError() {
        return sources.stream().anyMatch(Source::hasApplierError);
    }

    /** Whether it has the {@link Flavor#readOnlyVariable} set. */
    public boolean isReadOnlyForAll() {
        return !isWritable && isOn(settings.getOrDefault("super_read_only", "ON"));
    }

    /** Whether MySQL's {@code super_read_only} is known to be on. */
    public boolean isSuperReadOnly() {
        return isOn(settings.getOrDefault("super_read_only", "OFF"));
    }

    int shortNetTimeoutSeconds() {
        return hasLongNetTimeout() ? NET_TIMEOUT_SECONDS : netTimeoutSeconds();
    }

    /** Whether, as a replica, it would take too long to detect a dead master. */
    public boolean hasLongNetTimeout() {
        return netTimeoutSeconds() > MAX_NET_TIMEOUT_SECONDS;
    }

    /** How long, as a replica, it waits for a silent source. */
    public int netTimeoutSeconds() {
        return Integer.parseInt(
                settings.getOrDefault("slave_net_timeout", settings.getOrDefault("replica_net_timeout", "60")));
    }

    /**
     * The transactions of an old master that the current one lacks. The size of the set is their
     * number on MariaDB, too.
     *
     * @param seenEarlier what the old master is known to have had, and may have lost in a crash
     */
    public GtidSet lostComparedTo(ServerStatus master, GtidSet seenEarlier) {
        GtidSet had = position.union(history).union(seenEarlier);
        GtidSet missing = had.subtract(master.executed()).subtract(had.of(master.id));
        return history.isEmpty() ? missing : withoutInherited(missing).inSequenceAfter(had.subtract(missing));
    }

    /** Of these missing transactions, those that follow what this server has. Their size is their number. */
    public GtidSet countable(GtidSet missing) {
        return history.isEmpty() ? missing : missing.intersection(missing.inSequenceAfter(retrieved()));
    }

    /** As {@link #retrieved}, with the transactions that MariaDB's position has superseded. */
    public GtidSet allTransactions() {
        return GtidSet.parse(retrieved().union(history).toString());
    }

    /**
     * The transactions that would be lost if this server were erased. On MariaDB, not every number in that set need
     * exist.
     *
     * @param wasMaster whether the master descends from this server. It then has the transactions of earlier masters,
     *     even if it was restored from a backup that does not list them
     */
    public GtidSet uniqueComparedTo(ServerStatus master, boolean wasMaster) {
        GtidSet unique = allTransactions().subtract(master.executed());
        return wasMaster && !history.isEmpty() ? withoutInherited(unique) : unique;
    }

    /** Of the transactions that a successor does not list, drops those that precede this server's own which it has. */
    private GtidSet withoutInherited(GtidSet unlisted) {
        return unlisted.notBefore(everOriginated().subtract(unlisted));
    }

    /**
     * Those of its {@link #uniqueComparedTo unique} transactions that certainly exist. MariaDB's origins share the
     * sequence numbers of their domain, so these are the last one of each origin, and the numbers after the last
     * transaction that it shares with the master.
     */
    public GtidSet certainPartOf(GtidSet unique) {
        GtidSet shared = allTransactions().subtract(unique);
        return history.isEmpty()
                ? unique
                : unique.afterNewestOf(shared).inSequenceAfter(shared).union(unique.lastOfEachOrigin());
    }

    /** Whether this process has written to its binary log, or does not say. */
    public boolean mayHaveWrittenSinceStart() {
        return !"0".equals(settings.get(BINLOG_WRITES));
    }

    /** {@code max_connections}; 0 for PostgreSQL, and in a status that another node has probed. */
    public int maxConnections() {
        return count(MAX_CONNECTIONS);
    }

    /** Whether at least this share of {@link #maxConnections} is in use; false if that is unknown. */
    public boolean usesConnections(int percent) {
        int limit = maxConnections();
        return limit > 0 && 100L * count(THREADS_CONNECTED) >= (long) percent * limit;
    }

    private int count(String setting) {
        String text = settings.getOrDefault(setting, "0");
        try {
            return Math.max(0, Integer.parseInt(text));
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    /** The dialect and behaviour of a MySQL or MariaDB server. Only the node that has probed it knows its version. */
    public Flavor flavor() {
        return Flavor.of(settings.getOrDefault("version", ""));
    }

    /** Major and minor version, such as 10.11. */
    public String version() {
        return flavor().version();
    }

    /**
     * Returns this status, whose accessors then no longer throw.
     *
     * @throws NumberFormatException if the server has reported text for a numeric setting
     */
    public ServerStatus withValidNumbers() {
        semiSyncClients();
        waitingCommits();
        semiSyncTimeoutMillis();
        requiredAcks();
        netTimeoutSeconds();
        return this;
    }

    /** Computes {@link #failoverWarnings} for the server's current role, and the {@link #findings}. */
    public ServerStatus withFailoverWarnings() {
        return copy(
                isWritable,
                sources,
                ServerAdvice.failoverWarnings(this),
                Prerequisite.check(this),
                blockedWrites,
                settings);
    }
}
