package io.heliograph.failover.db;

import io.heliograph.command.failover.RelayLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** MySQL, and servers that are derived from it, such as Percona Server. */
final class MySqlFlavor extends Flavor {

    private static final Pattern WHITESPACE = Pattern.compile("\\s");

    /** Versions before 8.0.26, which introduced {@code log_replica_updates} and {@code replica_net_timeout}. */
    private static final Pattern TOO_OLD = Pattern.compile("[1-7]\\.|8\\.0\\.(1?\\d|2[0-5])\\b");

    /**
     * The version that introduced {@code SET_ANY_DEFINER}, {@code DISABLE ON REPLICA} and
     * {@code SHOW BINARY LOG STATUS}.
     */
    private static final String NEW_SYNTAX = "8.2";

    /** At one attempt a second, a month. MySQL 8.4 makes only ten attempts by default. */
    private static final int RETRY_COUNT = 30 * 86_400;

    private static final String LOCKS =
            " from performance_schema.metadata_locks join performance_schema.threads on thread_id = owner_thread_id";

    private static final List<String> ADMIN = List.of(
            "REPLICATION CLIENT",
            "REPLICATION_SLAVE_ADMIN",
            "SYSTEM_VARIABLES_ADMIN",
            "CONNECTION_ADMIN",
            "PROCESS",
            "RELOAD");

    MySqlFlavor(String fullVersion) {
        super(fullVersion);
    }

    @Override
    public String product() {
        return "MySQL";
    }

    @Override
    public Optional<String> requiredUpgrade() {
        return Optional.of("8.0.26")
                .filter(unused -> TOO_OLD.matcher(fullVersion).lookingAt());
    }

    /**
     * {@code Retrieved_Gtid_Set} is cleared only with the relay log (MySQL manual, "SHOW REPLICA STATUS Statement").
     */
    @Override
    RelayLog relayLog(ServerStatus replica) {
        ServerStatus.Source source = replica.sources().get(0);
        GtidSet ofSource = source.retrieved().of(source.id());
        return ofSource.isEmpty() ? RelayLog.EMPTY : new RelayLog(1, ofSource.lowestNumber(), RelayLog.NOT_COUNTED);
    }

    @Override
    public boolean showsFiltersWithoutSource() {
        return false;
    }

    @Override
    public boolean canBypassReadOnly() {
        return false;
    }

    @Override
    public boolean discardsRelayLogOnStart() {
        return false;
    }

    @Override
    public boolean changesOptionsWhileApplying() {
        return true;
    }

    @Override
    public boolean waitsForPartialTransaction() {
        return true;
    }

    @Override
    public boolean executesBeforeAck() {
        return false;
    }

    @Override
    public boolean blocksLoginsUntilAck() {
        return true;
    }

    @Override
    public boolean keepsKilledCommits() {
        return true;
    }

    @Override
    public boolean closesSocketsInUse() {
        return true;
    }

    /** MySQL manual, "GTID Auto-Positioning". */
    @Override
    public boolean canResume(ServerStatus replica, GtidSet purged) {
        return replica.executed().contains(purged);
    }

    @Override
    public Optional<String> purgedVariable() {
        return Optional.of("gtid_purged");
    }

    @Override
    public boolean hasUniqueId() {
        return true;
    }

    @Override
    public boolean servesDivergedReplicas() {
        return true;
    }

    @Override
    public boolean supportsClone() {
        return true;
    }

    @Override
    public boolean needsSemiSyncPlugins() {
        return true;
    }

    @Override
    public String sourceKeyword() {
        return "source";
    }

    @Override
    public String replicaKeyword() {
        return "replica";
    }

    @Override
    public String readOnlyVariable() {
        return "super_read_only";
    }

    @Override
    public String idVariable() {
        return "server_uuid";
    }

    @Override
    boolean truncatesIfStartedWithAcks() {
        return false;
    }

    @Override
    public String showReplicaStatus() {
        return "show replica status";
    }

    @Override
    public String column(String mySqlName) {
        return mySqlName;
    }

    @Override
    public GtidSet gtids(String text) {
        return GtidSet.parse(WHITESPACE.matcher(text).replaceAll(""));
    }

    @Override
    public boolean usesGtids(Map<String, String> settings, Map<String, String> source) {
        return "ON".equals(settings.get("gtid_mode")) && (source.isEmpty() || "1".equals(source.get("Auto_Position")));
    }

    @Override
    public String showBinaryLogStatus() {
        return isOlder(fullVersion, NEW_SYNTAX) ? "show master status" : "show binary log status";
    }

    @Override
    public String lockHolderQuery() {
        return "select distinct processlist_id as id" + LOCKS
                + " where object_type = 'COMMIT' and lock_type = 'SHARED' and lock_status = 'GRANTED' limit 2";
    }

    @Override
    public List<String> lockHolderPrivileges() {
        return List.of("select on performance_schema.metadata_locks", "select on performance_schema.threads");
    }

    @Override
    public Optional<String> missingLockPluginQuery() {
        return Optional.empty();
    }

    @Override
    public String findLockHolder() {
        return "select processlist_id, processlist_user, processlist_time, object_type, object_name, lock_type" + LOCKS
                + " where processlist_id <> connection_id() and (processlist_state like \"Waiting for%\") is not true"
                + " order by lock_type = \"SHARED\" desc, processlist_time desc";
    }

    @Override
    public String disableOnReplica() {
        return isOlder(fullVersion, NEW_SYNTAX) ? "disable on slave" : "disable on replica";
    }

    @Override
    public String replication(String verb, String argument, String channel) {
        return (verb + " replica " + argument).strip() + named(channel);
    }

    @Override
    public String changeSource(List<String> options, String channel) {
        return "change replication source to " + String.join(", ", options) + named(channel);
    }

    @Override
    public List<String> retryOptions() {
        return List.of("source_connect_retry = 1", "source_retry_count = " + RETRY_COUNT);
    }

    @Override
    public List<String> firstSourceOptions() {
        return List.of("source_auto_position = 1");
    }

    @Override
    public boolean canRemoveChannel() {
        return true;
    }

    @Override
    public List<String> testChannelOptions() {
        return firstSourceOptions();
    }

    @Override
    public List<String> loginOptions(boolean hasTls) {
        return hasTls ? List.of() : List.of("get_source_public_key = 1");
    }

    @Override
    public List<String> connectionLimitPrivileges() {
        return List.of("CONNECTION_ADMIN", "SYSTEM_VARIABLES_ADMIN");
    }

    @Override
    public String globalStatusTable() {
        return "performance_schema.global_status";
    }

    @Override
    public String binaryLogPrivilege() {
        return "replication client";
    }

    @Override
    public String probePrivilege() {
        return "replication client";
    }

    @Override
    public Optional<String> heartbeatQuery() {
        return Optional.of("""
                select heartbeat_interval as heartbeat_period, count_received_heartbeats as heartbeats,
                       if(queueing_transaction = '', timestampdiff(microsecond,
                          greatest(last_heartbeat_timestamp, last_queued_transaction_end_queue_timestamp), now(6)) div 1000, 0)
                       as quiet_millis
                from performance_schema.replication_connection_configuration
                join performance_schema.replication_connection_status using (channel_name) where channel_name = ''""");
    }

    /** The server logs {@code EE_DISK_FULL_WITH_RETRY_MSG} when it begins to wait, and then every ten minutes. */
    @Override
    public Optional<String> fullDiskQuery(int secondsWithoutCommit) {
        return Optional.of("select 1 from performance_schema.error_log where error_code = 'MY-000035'"
                + " and logged > now() - interval " + (secondsWithoutCommit + 60L) + " second limit 1");
    }

    @Override
    public List<String> fullDiskPrivileges() {
        return List.of("select on performance_schema.error_log");
    }

    @Override
    public List<String> dumpThreadPrivileges() {
        return List.of("select on performance_schema.user_variables_by_thread");
    }

    @Override
    public List<String> heartbeatPrivileges() {
        return List.of(
                "select on performance_schema.replication_connection_configuration",
                "select on performance_schema.replication_connection_status");
    }

    @Override
    public Optional<String> shortenReceiverStop() {
        return Optional.empty();
    }

    @Override
    public List<String> accountsPrivileges() {
        return List.of(
                "select (user, host, password_lifetime, repl_slave_priv, insert_priv, update_priv, delete_priv) on mysql.user",
                "select on mysql.db",
                "select on mysql.tables_priv",
                "select on mysql.role_edges");
    }

    @Override
    public OptionFile.Option adminPortOption() {
        return new OptionFile.Option("admin_address", "127.0.0.1");
    }

    @Override
    public String roleGrantsQuery() {
        return "select from_user as role, to_user as grantee from mysql.role_edges";
    }

    @Override
    public List<String> adminPrivileges(boolean isFailover, boolean runsEvents) {
        List<String> needed = new ArrayList<>(ADMIN);
        if (!isFailover) {
            // kills an applier, and clients that have it. Without it, a failover is slower at worst
            needed.add("SYSTEM_USER");
        }
        if (runsEvents) {
            needed.addAll(List.of(
                    "EVENT", isOlder(fullVersion, NEW_SYNTAX) ? "SET_USER_ID" : "SET_ANY_DEFINER", "SYSTEM_USER"));
        }
        return needed.stream().distinct().toList();
    }

    @Override
    public boolean showsGrantsOfRoles() {
        return false;
    }

    private static String named(String channel) {
        return channel.isEmpty() ? "" : " for channel '" + channel + "'";
    }
}
