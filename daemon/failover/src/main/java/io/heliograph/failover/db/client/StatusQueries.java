package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Filters;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerAdvice;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.Source;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.kv.ServerText;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The queries for a {@link ServerStatus}, and the conversion of their rows. A failed query fails the future like
 * {@link SqlConnection#query}.
 */
final class StatusQueries {

    /**
     * MariaDB executes the first conditional comment, and MySQL the second. {@code run} is the start time, which
     * reveals restarts.
     */
    static final String MYSQL_STATUS = """
            select @@global.read_only as read_only, @@global.server_id as id, @@version as version, current_user() as account,
                @@global.max_connections as max_connections, {measures} as measures
            /*M! , @@global.gtid_current_pos as position,
                 concat_ws(',', @@global.gtid_binlog_state, @@global.gtid_slave_pos) as history,
                 (select unix_timestamp() - variable_value from information_schema.global_status
                  where variable_name = 'UPTIME') as run,
                 (select variable_value from information_schema.global_status
                  where variable_name = 'SLAVES_CONNECTED') as replicas,
                 (select variable_value from information_schema.global_status
                  where variable_name = 'BINLOG_SNAPSHOT_FILE' and variable_value like '%.%') as log,
                 @@global.replicate_ignore_db as Replicate_Ignore_DB, @@global.replicate_ignore_table as Replicate_Ignore_Table,
                 @@global.replicate_wild_ignore_table as Replicate_Wild_Ignore_Table, @@global.replicate_do_db as Replicate_Do_DB,
                 @@global.replicate_do_table as Replicate_Do_Table, @@global.replicate_wild_do_table as Replicate_Wild_Do_Table,
                 nullif(@@global.replicate_events_marked_for_skip, 'REPLICATE') as Replicate_Events_Marked_For_Skip,
                 concat('log_bin=', @@global.log_bin, ' log_slave_updates=', @@global.log_slave_updates,
                        ' sync_binlog=', @@global.sync_binlog, ' binlog_format=', @@global.binlog_format,
                        ' innodb_flush_log_at_trx_commit=', @@global.innodb_flush_log_at_trx_commit,
                        ' slave_skip_errors=', left(@@global.slave_skip_errors, 50), ' slave_exec_mode=', @@global.slave_exec_mode,
                        ' hostname=', @@global.hostname, ' port=', @@global.port, ' slave_net_timeout=', @@global.slave_net_timeout,
                        ' rpl_semi_sync_slave_enabled=', @@global.rpl_semi_sync_slave_enabled,
                        ' rpl_semi_sync_master_enabled=', @@global.rpl_semi_sync_master_enabled,
                        ' rpl_semi_sync_master_timeout=', @@global.rpl_semi_sync_master_timeout,
                        ' rpl_semi_sync_master_wait_no_slave=', @@global.rpl_semi_sync_master_wait_no_slave,
                        ' rpl_semi_sync_master_wait_point=', @@global.rpl_semi_sync_master_wait_point, ' ',
                  (select group_concat(lower(variable_name), '=', variable_value separator ' ') from information_schema.global_status
                    where variable_name in ('RPL_SEMI_SYNC_MASTER_CLIENTS', 'RPL_SEMI_SYNC_MASTER_STATUS',
                      'RPL_SEMI_SYNC_MASTER_WAIT_SESSIONS', 'RPL_SEMI_SYNC_SLAVE_STATUS', 'BINLOG_BYTES_WRITTEN',
                      'THREADS_CONNECTED', 'RPL_STATUS', 'COM_CHANGE_MASTER', 'COM_STOP_SLAVE', 'COM_START_SLAVE',
                      'COM_START_ALL_SLAVES', 'RPL_SEMI_SYNC_MASTER_GET_ACK',
                        'RPL_SEMI_SYNC_MASTER_NO_TX', 'RPL_SEMI_SYNC_MASTER_NO_TIMES', 'RPL_SEMI_SYNC_MASTER_YES_TX'))) as settings */
            /*!80000 , @@global.server_uuid as uuid, @@global.gtid_executed as position,
                 (select unix_timestamp() - variable_value from performance_schema.global_status
                  where variable_name = 'Uptime') as run,
                 (select group_concat(variable_name, '=', variable_value separator ' ') from performance_schema.global_variables
                  where variable_name in ('group_replication_group_name', 'gtid_mode', 'log_bin', 'log_replica_updates',
                      'performance_schema',
                      'replica_net_timeout', 'super_read_only', 'hostname', 'port', 'sync_binlog', 'innodb_flush_log_at_trx_commit',
                      'binlog_format', 'replica_skip_errors', 'replica_exec_mode', 'skip_replica_start')
                    or variable_name like 'rpl_semi_sync_%' and variable_name not like '%trace_level') as settings,
                (select group_concat(lower(variable_name), '=', variable_value separator ' ') from performance_schema.global_status
                  where variable_name like 'Rpl_semi_sync_%' and substring_index(variable_name, '_', -1) in ('clients', 'status', 'sessions', 'tx', 'times')
                    or variable_name in ('Binlog_cache_use', 'Binlog_stmt_cache_use', 'Threads_connected'))
                  as counters */""".replace("{measures}", Measures.SETTINGS);

    /**
     * Group Replication: returns the primary while a majority of the members is online, or this member if it has left
     * the group.
     */
    private static final String MYSQL_GROUP = """
            select member_id, member_host, member_port, member_state, @@global.server_uuid as uuid
            from performance_schema.replication_group_members
            where member_state = 'OFFLINE' or member_role = 'PRIMARY' and 2 * (select count(*) from performance_schema.replication_group_members
                where member_state in ('ONLINE', 'RECOVERING')) > (select count(*) from performance_schema.replication_group_members)""";

    /** Limits what a hostile server can make this node store. */
    private static final int MAX_SOURCES = 50;
    /** Maximum total length of the GTID sets in one response. */
    private static final int MAX_GTIDS = 1 << 14;
    /** Other values are truncated to this length. */
    private static final int MAX_TEXT = Filters.MAX_LENGTH;

    private static final int MAX_SETTINGS = 3_000;

    private static final int EXPECTED_SETTINGS = 64;

    private static final Set<String> GTIDS = Set.of("position", "history", "Gtid_IO_Pos", "Retrieved_Gtid_Set");

    private static final Set<String> IDS = Set.of("id", "uuid", "run", "Source_UUID", "Master_Server_Id", "member_id");
    private static final Pattern IDENTIFIERS = Pattern.compile("[\\w.:,-]*");
    private static final Pattern NOT_IN_SETTINGS = Pattern.compile("[^\\w.:,= -]");

    static final String TABLE_DENIED_ERROR = "1142";
    static final Set<String> ACCESS_DENIED_ERRORS = Set.of("1227", TABLE_DENIED_ERROR);

    private static final String SYNTAX_ERROR = "1064";

    /**
     * Of the binary log that MariaDB 12.3 can keep in InnoDB. That log ignores {@code sync_binlog}, rules out {@code
     * AFTER_SYNC}, and need not begin a file at a restart (MariaDB's {@code Docs/replication/binlog.md}).
     */
    private static final String INNODB_LOG_SUFFIX = ".ibb";

    /** The columns of the replication status that become {@link ServerStatus#settings}, with their keys. */
    private static final Map<String, String> SOURCE_SETTINGS = Map.of(
            "Slave_heartbeat_period",
            ServerStatus.HEARTBEAT_PERIOD,
            "Slave_received_heartbeats",
            ServerStatus.HEARTBEATS,
            "Slave_IO_State",
            ServerStatus.RECEIVER_STATE,
            "Replica_IO_State",
            ServerStatus.RECEIVER_STATE,
            "Connect_Retry",
            ServerStatus.CONNECT_RETRY,
            "Relay_Log_File",
            ServerStatus.RELAY_LOG_FILE,
            "Relay_Log_Pos",
            ServerStatus.RELAY_LOG_POSITION,
            "Exec_Master_Log_Pos",
            ServerStatus.APPLIED_SOURCE_POSITION,
            "SQL_Delay",
            ServerStatus.DELAY);

    /**
     * MySQL passes each transaction through one of two caches. MariaDB's DDL bypasses them, but is counted in its
     * bytes.
     */
    private static final List<String> BINLOG_COUNTERS =
            List.of("binlog_cache_use", "binlog_stmt_cache_use", "binlog_bytes_written");

    /**
     * The WAL senders that serve standbys. That of a logical subscriber has a database, and {@code pg_receivewal}
     * reports what it has written, but replays nothing.
     */
    static final String POSTGRES_STANDBYS = """
            pg_stat_replication where state in ('streaming', 'catchup') and (replay_lsn is not null or write_lsn is null)
                and pid not in (select pid from pg_stat_activity where datid is not null)""";

    private static final String POSTGRES_STATUS = """
            select not pg_is_in_recovery() as writable, pg_has_role('pg_read_all_stats', 'usage') as may_read, r.status, r.sender_host, r.sender_port,
                   case when pg_last_wal_receive_lsn() <= pg_last_wal_replay_lsn() then 0
                        else round(extract(epoch from now() - pg_last_xact_replay_timestamp())) end as lag,
                   r.flushed_lsn || ' ' || r.last_msg_receipt_time as received, s.system_identifier as id,
                   extract(epoch from pg_postmaster_start_time()) as run,
                   (select count(*) from {standbys}) as replicas,
                   case when pg_is_in_recovery() then coalesce(r.received_tli, c.timeline_id)::text
                        else left(pg_walfile_name(pg_current_wal_lsn()), 8) end as timeline,
                   coalesce(case when pg_is_in_recovery() then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
                        else pg_current_wal_flush_lsn() end, '0/0') - '0/0' as position
            from pg_control_system() s cross join pg_control_checkpoint() c left join pg_stat_wal_receiver r on true""".replace("{standbys}", POSTGRES_STANDBYS);

    private static final Pattern CONNECTION_ID = Pattern.compile("[0-9]{1,18}");

    private static final CompletableFuture<Map<String, String>> NO_HEARTBEATS =
            CompletableFuture.completedFuture(Map.of());

    private StatusQueries() {}

    /**
     * Queries the status of a MySQL or MariaDB server.
     *
     * @param maxAge a master's replication status is queried at most ten times in this period. Zero for a single read,
     *     which omits MySQL's heartbeats
     * @param inspected by {@link ServerStatus#runId}, further settings that an earlier query has read
     */
    static CompletableFuture<ServerStatus> mysql(
            SqlConnection connection, Duration maxAge, Function<String, Map<String, String>> inspected) {
        var status = select(connection, MYSQL_STATUS);
        // the queries that will be needed share one round trip

        boolean mayHaveSource = connection.noSourceNanos == null;
        String expected = maxAge.isZero()
                ? Objects.requireNonNullElseGet(
                        connection.sourcesQuery, Flavor.of(connection.version)::showReplicaStatus)
                : mayHaveSource ? connection.sourcesQuery : null;
        var early = expected == null ? null : select(connection, expected);
        var earlyHeartbeats = expected == null ? null : heartbeats(connection, maxAge);
        return status.thenCompose(rows -> {
            Map<String, String> role = rows.get(0);
            Map<String, String> settings = settings(connection, role);
            settings.putAll(inspected.apply(role.getOrDefault("run", "")));
            Flavor flavor = Flavor.of(settings.getOrDefault("version", ""));
            boolean isGroup =
                    !settings.getOrDefault("group_replication_group_name", "").isEmpty();
            String statement = isGroup ? MYSQL_GROUP : flavor.showReplicaStatus();
            Long noSourceNanos = connection.noSourceNanos;
            if (noSourceNanos != null
                    && !isGroup
                    && isWritable(role)
                    && System.nanoTime() - noSourceNanos < maxAge.toNanos() / 10) {
                return CompletableFuture.completedFuture(mysqlServer(role, settings, List.of(), flavor, false));
            }
            if (!statement.equals(connection.sourcesQuery)) {
                connection.sourcesQuery = statement;
                connection.heartbeatQuery =
                        isGroup ? null : flavor.heartbeatQuery().orElse(null);
            }
            var response = early != null && statement.equals(expected) ? early : select(connection, statement);
            var heartbeats = earlyHeartbeats != null || (isWritable(role) && !mayHaveSource)
                    ? earlyHeartbeats
                    : heartbeats(connection, maxAge);
            return response.exceptionally(failure -> {
                        throw explain(failure, isGroup, flavor);
                    })
                    .thenCombine(Objects.requireNonNullElse(heartbeats, NO_HEARTBEATS), (all, counted) -> {
                        List<Map<String, String>> sources = all.stream()
                                .filter(row ->
                                        !DatabaseProbe.TEST_CHANNEL.equals(row.get(flavor.column("Channel_Name"))))
                                .toList();
                        connection.noSourceNanos = sources.isEmpty() ? System.nanoTime() : null;
                        settings.putAll(counted);
                        return mysqlServer(role, settings, sources, flavor, isGroup);
                    });
        });
    }

    /**
     * The settings of the {@link Flavor#heartbeatQuery}; none if it fails. Then it is not repeated on this connection.
     */
    private static CompletableFuture<Map<String, String>> heartbeats(SqlConnection connection, Duration maxAge) {
        String query = connection.heartbeatQuery;
        if (query == null || maxAge.isZero()) {
            return NO_HEARTBEATS;
        }
        return select(connection, query).handle((rows, failure) -> {
            if (failure != null) {
                connection.heartbeatQuery = null;
                return Map.of();
            }
            Map<String, String> counted = new HashMap<>(rows.isEmpty() ? Map.of() : rows.get(0));
            counted.keySet()
                    .retainAll(
                            List.of(ServerStatus.HEARTBEAT_PERIOD, ServerStatus.HEARTBEATS, ServerStatus.QUIET_MILLIS));
            return counted;
        });
    }

    /**
     * Names the missing privilege or the old version if the server has rejected the query for its replication status.
     */
    private static CompletionException explain(Throwable failure, boolean isGroup, Flavor flavor) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof ServerError error && ACCESS_DENIED_ERRORS.contains(error.code())) {
            cause = new ServerError(
                    error.code(), "the user needs the privilege " + Privileges.forProbe(flavor, isGroup));
        } else if (cause instanceof ServerError error && error.code().equals(SYNTAX_ERROR)) {
            cause = ServerAdvice.unsupportedVersion(flavor)
                    .map(text -> new ServerError(ServerError.UNSUPPORTED_VERSION, "it " + text))
                    .orElse(error);
        }
        return new CompletionException(cause);
    }

    /** Runs a query and limits the size of the result, which is stored, compared and sent to the other nodes. */
    private static CompletableFuture<List<Map<String, String>>> select(SqlConnection connection, String sql) {
        return connection.query(sql).thenApply(rows -> {
            if (rows.size() > MAX_SOURCES) {
                throw new CompletionException(new ServerError("the server reports " + rows.size() + " sources"));
            }
            int gtids = 0;
            for (Map<String, String> row : rows) {
                row.replaceAll((column, text) -> GTIDS.contains(column) ? text : truncate(column, text));
                for (String column : GTIDS) {
                    gtids += row.getOrDefault(column, "").length();
                }
                if (!hasIdentifiers(row, IDS) || !hasIdentifiers(row, GTIDS)) {
                    throw new CompletionException(new ServerError("its ids or GTIDs have invalid characters"));
                }
            }
            if (gtids > MAX_GTIDS) {
                throw new CompletionException(
                        new ServerError("its GTIDs have " + gtids + " characters, more than " + MAX_GTIDS));
            }
            return rows;
        });
    }

    private static boolean hasIdentifiers(Map<String, String> row, Set<String> columns) {
        for (String column : columns) {
            String text = row.get(column);
            if (text != null && !isIdentifier(text)) {
                return false;
            }
        }
        return true;
    }

    /** Whether an id or a GTID set is safe for the Raft log, for messages, and for the environment of a hook. */
    static boolean isIdentifier(String text) {
        return IDENTIFIERS.matcher(text.replace(",\n", ",")).matches();
    }

    private static String truncate(String column, String text) {
        int max = column.equals("settings") ? MAX_SETTINGS : MAX_TEXT;
        String start = text.length() <= max ? text : text.substring(0, max);
        for (int i = 0; i < start.length(); i++) {
            if (start.charAt(i) < ' ') {
                return start.replaceAll("\\p{Cntrl}", " "); // in the JSON of the API, each would take six characters
            }
        }
        return start;
    }

    private static Map<String, String> settings(SqlConnection connection, Map<String, String> role) {
        Map<String, String> settings = new HashMap<>(EXPECTED_SETTINGS);
        settings.put("version", ServerText.name(role.getOrDefault("version", "")));
        settings.put(ServerStatus.MAX_CONNECTIONS, role.getOrDefault("max_connections", ""));
        settings.put("account", ServerText.name(role.getOrDefault("account", "")));
        if (connection.lacksTls) {
            settings.put(SourceTls.NOT_OFFERED, "1");
        }
        String text = role.getOrDefault("settings", "");
        var variables = connection.variables;
        if (variables == null || !variables.getKey().equals(text)) {
            variables = Map.entry(text, assignments(text));
            connection.variables = variables;
        }
        settings.putAll(variables.getValue());
        settings.putAll(assignments(role.getOrDefault("counters", "")));
        settings.putAll(assignments(role.getOrDefault("measures", "")));
        BINLOG_COUNTERS.stream()
                .map(settings::remove)
                .filter(Objects::nonNull)
                .reduce((one, other) -> one.equals("0") ? other : one)
                .ifPresent(count -> settings.put(ServerStatus.BINLOG_WRITES, count));
        return settings;
    }

    /** Parses words of the form {@code name=value}. */
    private static Map<String, String> assignments(String text) {
        Map<String, String> values = new HashMap<>();
        String words = NOT_IN_SETTINGS.matcher(text).replaceAll("?");
        int start = 0;
        while (start < words.length()) {
            int space = words.indexOf(' ', start);
            int end = space < 0 ? words.length() : space;
            int equals = words.indexOf('=', start);
            if (start < equals && equals < end) {
                values.put(words.substring(start, equals), words.substring(equals + 1, end));
            }
            start = end + 1;
        }
        return values;
    }

    private static ServerStatus mysqlServer(
            Map<String, String> role,
            Map<String, String> settings,
            List<Map<String, String>> rows,
            Flavor flavor,
            boolean isGroup) {
        String uuid = role.getOrDefault("uuid", "");
        List<Source> sources = isGroup
                ? rows.stream()
                        .filter(row -> !uuid.equals(row.get("member_id")) && !"OFFLINE".equals(row.get("member_state")))
                        .map(StatusQueries::primary)
                        .toList()
                : rows.stream().map(row -> mysqlSource(row, flavor)).toList();
        rows.stream()
                .limit(1)
                .forEach(row -> SOURCE_SETTINGS.forEach((column, key) -> {
                    if (row.containsKey(column)) {
                        settings.put(key, row.get(column));
                    }
                }));
        rows.stream().limit(1).forEach(row -> settings.putAll(SourceTls.settings(flavor, row)));
        settings.putAll(Filters.settings(role));
        rows.forEach(row -> settings.putAll(Filters.settings(row)));
        String log = role.getOrDefault("log", "0");
        boolean hasInnoDbLog = log.endsWith(INNODB_LOG_SUFFIX);

        return new ServerStatus(
                        role.getOrDefault(flavor.hasUniqueId() ? "uuid" : "id", ""),
                        role.getOrDefault("run", ""),
                        hasInnoDbLog ? 0 : Integer.parseInt(log.substring(log.lastIndexOf('.') + 1)),
                        0,
                        flavor.gtids(role.getOrDefault("position", "")),
                        flavor.gtids(role.getOrDefault("history", "")),
                        received(rows, flavor),
                        number(role, "replicas", -1),
                        // a member that has lost the group's majority cannot commit
                        isWritable(role) && !(isGroup && rows.isEmpty()),
                        sources,
                        isGroup
                                ? List.of("belongs to Group Replication, which elects its own master")
                                : hasInnoDbLog
                                        ? List.of("has binlog_storage_engine = innodb, which is not supported")
                                        : ServerAdvice.replicationBlockers(flavor, settings, rows),
                        ServerAdvice.promotionBlockers(settings, rows),
                        List.of(),
                        Map.of(),
                        null,
                        settings)
                .withValidNumbers()
                .withFailoverWarnings();
    }

    /**
     * The receiver's position in its source's binary log. Empty while it is reconnecting, but not if the operator has
     * stopped it. Also empty with several sources, because progress could not be attributed to one of them.
     */
    static String received(List<Map<String, String>> rows, Flavor flavor) {
        Map<String, String> row = rows.size() == 1 ? rows.get(0) : Map.of();
        String connection = row.getOrDefault(flavor.column("Replica_IO_Running"), "");
        return connection.equals("Connecting")
                ? ""
                : row.getOrDefault(flavor.column("Source_Log_File"), "")
                        + row.getOrDefault(flavor.column("Read_Source_Log_Pos"), "");
    }

    /** MariaDB 12 has more values than on and off. */
    private static boolean isWritable(Map<String, String> role) {
        return List.of("0", "OFF").contains(role.get("read_only"));
    }

    /** A replica whose applier is stopped without an error, for example during a backup, still counts as receiving. */
    static Source mysqlSource(Map<String, String> row, Flavor flavor) {
        String receives = row.getOrDefault(flavor.column("Replica_IO_Running"), "No");
        boolean isApplying = "Yes".equals(row.get(flavor.column("Replica_SQL_Running")));
        String thread = receives.equals("Yes") ? ReplicationErrors.APPLIER : ReplicationErrors.RECEIVER;
        return new Source(
                row.getOrDefault(flavor.column("Source_UUID"), ""),
                row.getOrDefault(flavor.column("Source_Host"), ""),
                number(row, flavor.column("Source_Port"), 0),
                receives.equals("Yes") && (isApplying || "0".equals(row.get("Last_SQL_Errno"))),
                !receives.equals("No"),
                isApplying,
                lag(row.get(flavor.column("Seconds_Behind_Source"))),
                flavor.gtids(row.getOrDefault(flavor.column("Retrieved_Gtid_Set"), "")),
                row.getOrDefault(thread + "Error", ""),
                ReplicationErrors.of(row, thread),
                !row.getOrDefault("Last_SQL_Errno", "0").equals("0"));
    }

    /** Returns -1 for NULL, and for a value that is not an int. */
    private static int lag(@Nullable String seconds) {
        try {
            return seconds == null ? -1 : Integer.parseInt(seconds);
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    /** The elected primary of a group, which all other members receive from. */
    private static Source primary(Map<String, String> row) {
        return Source.of(
                row.getOrDefault("member_id", ""),
                row.getOrDefault("member_host", ""),
                number(row, "member_port", 0),
                "ONLINE".equals(row.get("member_state")));
    }

    static CompletableFuture<ServerStatus> postgresql(SqlConnection connection) {
        return select(connection, POSTGRES_STATUS).thenApply(rows -> postgresServer(rows.get(0)));
    }

    private static ServerStatus postgresServer(Map<String, String> row) {
        if (!"t".equals(row.get("may_read"))) {
            throw new CompletionException(new ServerError("the user needs the role pg_read_all_stats"));
        }
        boolean isWritable = "t".equals(row.get("writable"));
        boolean isReceiving = "streaming".equals(row.get("status"));
        Source source = new Source(
                "",
                row.getOrDefault("sender_host", ""),
                number(row, "sender_port", 0),
                isReceiving,
                true,
                true,
                lag(row.get("lag")),
                GtidSet.NONE,
                "",
                null,
                false);
        String id = row.getOrDefault("id", "");
        return new ServerStatus(
                id,
                row.getOrDefault("run", ""),
                0,
                Integer.parseInt(row.getOrDefault("timeline", "0"), isWritable ? 16 : 10),
                GtidSet.parse(id + ":1-" + row.getOrDefault("position", "0")),
                GtidSet.NONE,
                row.getOrDefault("received", ""),
                number(row, "replicas", -1),
                isWritable,
                isWritable ? List.of() : List.of(source),
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                null,
                Map.of());
    }

    /** The {@code id} of the only row; 0 if there are more or fewer rows, or it is no number. */
    static long onlyConnection(List<Map<String, String>> rows) {
        String id = rows.size() == 1 ? rows.get(0).getOrDefault("id", "") : "";
        return CONNECTION_ID.matcher(id).matches() ? Long.parseLong(id) : 0;
    }

    static int number(Map<String, String> row, String column, int ifNull) {
        String text = row.get(column);
        return text == null ? ifNull : Integer.parseInt(text);
    }
}
