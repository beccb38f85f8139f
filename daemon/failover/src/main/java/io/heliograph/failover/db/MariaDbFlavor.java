package io.heliograph.failover.db;

import io.heliograph.command.failover.RelayLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** MariaDB. */
final class MariaDbFlavor extends Flavor {

    /** The first version with {@code MASTER_DEMOTE_TO_SLAVE}, which a demoted master needs to rejoin. */
    private static final String OLDEST = "10.10";

    /** By release series, the first patch release with MDEV-33465. The series between these ended without it. */
    private static final Map<String, Integer> FIRST_WITH_INIT_RPL_ROLE =
            Map.of("10.6", 19, "10.11", 9, "11.1", 6, "11.2", 5, "11.4", 3, "11.5", 2);

    private static final List<String> ADMIN = List.of(
            "SLAVE MONITOR",
            "REPLICATION SLAVE ADMIN",
            "REPLICATION MASTER ADMIN",
            "READ_ONLY ADMIN",
            "CONNECTION ADMIN",
            "PROCESS",
            "RELOAD");

    MariaDbFlavor(String fullVersion) {
        super(fullVersion);
    }

    @Override
    public String product() {
        return "MariaDB";
    }

    @Override
    public Optional<String> requiredUpgrade() {
        return Optional.of(OLDEST).filter(oldest -> isOlder(fullVersion, oldest));
    }

    /**
     * A new relay log begins with file 1, and continues in file 2 once the receiver has connected. Within a file, the
     * applier's positions in the relay log and in the source's binary log advance together. Measured on 10.11.
     */
    @Override
    RelayLog relayLog(ServerStatus replica) {
        long file = replica.trailingNumber(ServerStatus.RELAY_LOG_FILE);
        return file <= 1 && replica.isDrained()
                ? RelayLog.EMPTY
                : new RelayLog(
                        file,
                        replica.trailingNumber(ServerStatus.APPLIED_SOURCE_POSITION)
                                - replica.trailingNumber(ServerStatus.RELAY_LOG_POSITION),
                        replica.trailingNumber("com_start_slave") + replica.trailingNumber("com_start_all_slaves"));
    }

    @Override
    public boolean showsFiltersWithoutSource() {
        return true;
    }

    @Override
    public boolean canBypassReadOnly() {
        return true;
    }

    @Override
    public boolean discardsRelayLogOnStart() {
        return true;
    }

    @Override
    public boolean changesOptionsWhileApplying() {
        return false;
    }

    @Override
    public boolean waitsForPartialTransaction() {
        return false;
    }

    @Override
    public boolean executesBeforeAck() {
        return true;
    }

    @Override
    public boolean blocksLoginsUntilAck() {
        return false;
    }

    @Override
    public boolean keepsKilledCommits() {
        return false;
    }

    @Override
    public boolean closesSocketsInUse() {
        return false;
    }

    /**
     * Sequence numbers grow within a domain, and a server that was restored from a backup lists only the last GTID of
     * each.
     */
    @Override
    public boolean canResume(ServerStatus replica, GtidSet purged) {
        return replica.position().hasReached(purged);
    }

    @Override
    public Optional<String> purgedVariable() {
        return Optional.empty();
    }

    @Override
    public boolean hasUniqueId() {
        return false;
    }

    @Override
    public boolean servesDivergedReplicas() {
        return false;
    }

    @Override
    public boolean supportsClone() {
        return false;
    }

    @Override
    public boolean needsSemiSyncPlugins() {
        return false;
    }

    @Override
    public String sourceKeyword() {
        return "master";
    }

    @Override
    public String replicaKeyword() {
        return "slave";
    }

    @Override
    public String readOnlyVariable() {
        return "read_only";
    }

    @Override
    public String idVariable() {
        return "server_id";
    }

    @Override
    boolean truncatesIfStartedWithAcks() {
        return !isOlder(fullVersion, "10.6")
                && isOlder(fullVersion, "11.6")
                && patch() < FIRST_WITH_INIT_RPL_ROLE.getOrDefault(version(), Integer.MAX_VALUE);
    }

    @Override
    public String showReplicaStatus() {
        return "show all slaves status";
    }

    @Override
    public String column(String mySqlName) {
        return switch (mySqlName) {
            case "Channel_Name" -> "Connection_name";
            case "Source_UUID" -> "Master_Server_Id";
            case "Retrieved_Gtid_Set" -> "Gtid_IO_Pos";
            default -> mySqlName.replace("Source", "Master").replace("Replica_", "Slave_");
        };
    }

    @Override
    public GtidSet gtids(String text) {
        return GtidSet.ofMariaDb(text);
    }

    @Override
    public boolean usesGtids(Map<String, String> settings, Map<String, String> source) {
        return !"No".equals(source.get("Using_Gtid"));
    }

    @Override
    public String showBinaryLogStatus() {
        return "show master status";
    }

    @Override
    public String lockHolderQuery() {
        return "select distinct thread_id as id from information_schema.metadata_lock_info"
                + " where lock_mode in ('MDL_BACKUP_FTWRL2', 'MDL_BACKUP_WAIT_COMMIT') limit 2";
    }

    @Override
    public List<String> lockHolderPrivileges() {
        return List.of();
    }

    @Override
    public Optional<String> missingLockPluginQuery() {
        return Optional.of(MISSING_LOCK_PLUGIN);
    }

    @Override
    public String findLockHolder() {
        return "select id, user, host, time, left(info, 60) as statement from information_schema.processlist"
                + " where command in (\"Sleep\", \"Query\", \"Execute\") and state not like \"Waiting for%\""
                + " and id <> connection_id() order by time desc";
    }

    @Override
    public String disableOnReplica() {
        return "disable on slave";
    }

    @Override
    public String replication(String verb, String argument, String channel) {
        return (verb + " slave" + named(channel) + " " + argument).strip();
    }

    @Override
    public String changeSource(List<String> options, String channel) {
        return "change master" + named(channel) + " to " + String.join(", ", options);
    }

    @Override
    public List<String> retryOptions() {
        return List.of("master_connect_retry = 1"); // there is no option for their number before 12.0
    }

    @Override
    public List<String> firstSourceOptions() {
        return List.of("master_use_gtid = slave_pos", "master_demote_to_slave = 1");
    }

    /**
     * {@code SHOW ALL SLAVES STATUS} counts the connections before it locks their list, and crashes the server if one
     * is removed in between. Measured on 11.8.9. That code came with {@code information_schema.SLAVE_STATUS} in 11.6.
     */
    @Override
    public boolean canRemoveChannel() {
        return isOlder(fullVersion, "11.6");
    }

    @Override
    public List<String> testChannelOptions() {
        return List.of("master_use_gtid = current_pos");
    }

    @Override
    public List<String> loginOptions(boolean hasTls) {
        return List.of();
    }

    @Override
    public List<String> connectionLimitPrivileges() {
        return List.of("CONNECTION ADMIN");
    }

    @Override
    public String globalStatusTable() {
        return "information_schema.global_status";
    }

    @Override
    public String binaryLogPrivilege() {
        return "binlog monitor";
    }

    @Override
    public String probePrivilege() {
        return "slave monitor";
    }

    @Override
    public Optional<String> heartbeatQuery() {
        return Optional.empty();
    }

    @Override
    public Optional<String> fullDiskQuery(int secondsWithoutCommit) {
        return Optional.empty();
    }

    @Override
    public List<String> fullDiskPrivileges() {
        return List.of();
    }

    @Override
    public List<String> dumpThreadPrivileges() {
        return List.of();
    }

    @Override
    public List<String> heartbeatPrivileges() {
        return List.of();
    }

    /** A stopping receiver connects to its source once more, to kill its dump thread. */
    @Override
    public Optional<String> shortenReceiverStop() {
        return Optional.of("set global rpl_semi_sync_slave_kill_conn_timeout = 1");
    }

    @Override
    public List<String> accountsPrivileges() {
        return List.of("select on mysql.*");
    }

    @Override
    public OptionFile.Option adminPortOption() {
        return new OptionFile.Option("extra_port", "33062");
    }

    @Override
    public String roleGrantsQuery() {
        return "select role, user as grantee from mysql.roles_mapping union all select 'PUBLIC', user from mysql.user";
    }

    @Override
    public List<String> adminPrivileges(boolean isFailover, boolean runsEvents) {
        List<String> needed = new ArrayList<>(ADMIN);
        if (!isFailover) {
            needed.add("BINLOG MONITOR");
        }
        if (runsEvents) {
            needed.addAll(List.of("EVENT", "SET USER"));
        }
        if (runsEvents && !isFailover) {
            needed.add("BINLOG ADMIN"); // to disable the events of a replica
        }
        return needed;
    }

    @Override
    public boolean showsGrantsOfRoles() {
        return true;
    }

    private static String named(String channel) {
        return channel.isEmpty() ? "" : " '" + channel + "'";
    }
}
