package io.heliograph.it.bench;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * As much of MySQL 8.4 as monitoring, the set-up of semi-sync and a failover need. Replication takes no time, and the
 * only transactions are the leader's markers. Not thread-safe.
 */
final class FakeServer {

    static final int PORT = 3306;

    /** Begins the query for the readers of the binary log. */
    static final String LISTING = "select user as name";

    private static final int NET_TIMEOUT_SECONDS = 4;
    private static final Pattern ASSIGNMENT = Pattern.compile("global (\\w+) = ([^,]*)");
    private static final Pattern SOURCE_HOST = Pattern.compile("source_host = '([^']*)'");
    private static final Map<String, String> NO_ROW = Map.of();
    private static final String WAITS_FOR_ACKS = "rpl_semi_sync_source_enabled";
    private static final String SENDS_ACKS = "rpl_semi_sync_replica_enabled";

    private final String host;
    private final String uuid;
    private final Function<String, FakeServer> servers;
    private final Map<String, String> variables = new HashMap<>(Map.of(
            "log_bin",
            "ON",
            "sync_binlog",
            "1",
            "innodb_flush_log_at_trx_commit",
            "1",
            "log_replica_updates",
            "ON",
            "gtid_mode",
            "ON",
            "replica_net_timeout",
            Integer.toString(NET_TIMEOUT_SECONDS),
            "rpl_semi_sync_source_timeout",
            "86400000",
            "rpl_semi_sync_source_wait_point",
            "AFTER_SYNC"));

    /** The number of transactions from each server, by its UUID. */
    private final Map<String, Integer> executed = new TreeMap<>();

    private final Map<String, FakeServer> replicas = new HashMap<>();

    private @Nullable FakeServer source;
    private boolean isWritable = true;
    private boolean isReceiving;
    private boolean isApplying;
    private boolean isReceiverSemiSync;
    private boolean hasTestChannel;
    private boolean isStopped;
    private long darkNanos;
    private long promotedNanos;
    private long acceptingNanos;

    /** A master with 100 transactions, if it has no source. */
    FakeServer(String host, String uuid, @Nullable FakeServer source, Function<String, FakeServer> servers) {
        this.host = host;
        this.uuid = uuid;
        this.servers = servers;
        variables.put(WAITS_FOR_ACKS, "0");
        variables.put(SENDS_ACKS, "0");
        if (source == null) {
            executed.put(uuid, 100);
        } else {
            isWritable = false;
            changeSource(source);
            setReplicating(true);
        }
    }

    void stop() {
        replicas.values().forEach(FakeServer::replicate);
        isStopped = true;
    }

    /** Cuts this server off. Its replicas notice that after their net timeout, and its master keeps counting it. */
    void darken() {
        replicas.values().forEach(FakeServer::replicate);
        darkNanos = System.nanoTime();
    }

    boolean isDark() {
        return darkNanos != 0;
    }

    private boolean isDarkBeyondNetTimeout() {
        return isDark() && System.nanoTime() - darkNanos > TimeUnit.SECONDS.toNanos(NET_TIMEOUT_SECONDS);
    }

    boolean isStopped() {
        return isStopped;
    }

    /** As another failover tool would do it. */
    void promote() {
        changeSource(null);
        isWritable = true;
    }

    void changeSource(@Nullable FakeServer next) {
        replicate();
        if (source != null) {
            source.replicas.remove(host);
        }
        source = next;
        if (next != null) {
            next.replicas.put(host, this);
        }
    }

    void setReplicating(boolean isReplicating) {
        setReceiving(isReplicating);
        isApplying = isReplicating;
    }

    /**
     * The {@link System#nanoTime} from which, after a promotion by the nodes, it was writable and had a replica's ACKs;
     * 0 before.
     */
    long acceptingNanos() {
        return acceptingNanos;
    }

    private void setReceiving(boolean isStarted) {
        replicate();
        isReceiverSemiSync = isStarted && (isReceiving ? isReceiverSemiSync : isOn(SENDS_ACKS));
        isReceiving = isStarted;
        if (source != null) {
            source.noteAcceptance();
        }
    }

    private void noteAcceptance() {
        if (promotedNanos != 0 && acceptingNanos == 0 && waitsForAcks() && semiSyncClients() > 0) {
            acceptingNanos = System.nanoTime();
        }
    }

    boolean waitsForAcks() {
        return isOn(WAITS_FOR_ACKS);
    }

    private boolean isOn(String variable) {
        return "1".equals(variables.get(variable));
    }

    private boolean isConnected() {
        return isReceiving && source != null && !source.isStopped && !source.isDarkBeyondNetTimeout() && !isStopped;
    }

    private long semiSyncClients() {
        return replicas.values().stream()
                .filter(each -> each.isConnected() && each.isReceiverSemiSync)
                .count();
    }

    private void replicate() {
        if (source != null && isConnected()) {
            source.executed.forEach((origin, count) -> executed.merge(origin, count, Math::max));
        }
    }

    // ---- statements

    /**
     * Executes a statement.
     *
     * @param sql may be cut off after {@link FakeServerHost#MAX_STATEMENT} characters
     * @return the only row of a query, which is empty for no row; null for any other statement
     */
    @Nullable
    Map<String, String> execute(String sql) {
        if (sql.startsWith("select") || sql.startsWith("show")) {
            return query(sql);
        } else if (sql.endsWith("for channel 'heliograph'") || (sql.startsWith("change") && isWritable)) {
            hasTestChannel = sql.startsWith("start");
        } else if (sql.startsWith("set global")) {
            ASSIGNMENT.matcher(sql).results().forEach(each -> set(each.group(1), each.group(2)));
        } else if (sql.startsWith("start replica") || sql.startsWith("stop replica")) {
            boolean starts = sql.startsWith("start");
            setReceiving(sql.endsWith("sql_thread") ? isReceiving : starts);
            isApplying = sql.endsWith("io_thread") ? isApplying : starts;
        } else if (sql.startsWith("reset replica")) {
            changeSource(null);
        } else if (sql.startsWith("change")) {
            Matcher address = SOURCE_HOST.matcher(sql);
            if (address.find()) {
                changeSource(servers.apply(address.group(1)));
            }
        } else if (sql.startsWith("flush")) {
            executed.merge(uuid, 1, Integer::sum);
        }
        return null;
    }

    private void set(String variable, String value) {
        if (!variable.endsWith("read_only")) {
            variables.put(variable, value);
        } else if (value.equals("0") && !isWritable) {
            isWritable = true;
            promotedNanos = System.nanoTime();
            noteAcceptance();
        } else {
            isWritable = value.equals("0");
        }
    }

    private Map<String, String> query(String sql) {
        if (sql.startsWith("select @@global.read_only as read_only")) {
            return status();
        } else if (sql.startsWith("show replica status")) {
            return replicaStatus();
        } else if (sql.startsWith("select heartbeat_interval")) {
            return source == null ? NO_ROW : Map.of("heartbeat_period", "0.250", "heartbeats", heartbeats());
        } else if (sql.startsWith("select get_lock") || sql.startsWith("select release_lock")) {
            return Map.of("done", "1");
        } else if (sql.startsWith(LISTING) && !replicas.isEmpty()) {
            return Map.of("name", "any", "client", replicas.keySet().iterator().next(), "seconds", "3600");
        } else if (sql.startsWith("show grants")) {
            return Map.of("grants", "GRANT ALL PRIVILEGES ON *.* TO `any`@`%`");
        } else if (sql.startsWith("select current_role") || sql.startsWith("select current_user")) {
            return Map.of("roles", "NONE", "me", "any@127.0.0.1");
        } else if (sql.startsWith("select @@") || sql.startsWith("show binary log status")) {
            return Map.of("purged", "", "scheduler", "ON");
        }
        return NO_ROW;
    }

    private String heartbeats() {
        long lastHeard = source != null && source.isDark() ? source.darkNanos : System.nanoTime();
        return Long.toString(lastHeard / 250_000_000);
    }

    private String position() {
        replicate();
        return executed.entrySet().stream()
                .map(each -> each.getKey() + ":1-" + each.getValue())
                .collect(Collectors.joining(","));
    }

    private Map<String, String> status() {
        StringBuilder settings = new StringBuilder(isWritable ? "super_read_only=OFF" : "super_read_only=ON");
        variables.forEach(
                (name, value) -> settings.append(' ').append(name).append('=').append(value));
        Map<String, String> row = new LinkedHashMap<>();
        row.put("read_only", isWritable ? "0" : "1");
        row.put("version", "8.4.0");
        row.put("max_connections", "1000");
        row.put("uuid", uuid);
        row.put("position", position());
        row.put("run", "1700000000");
        row.put("settings", settings.toString());
        row.put(
                "counters",
                "threads_connected=10 rpl_semi_sync_source_wait_sessions=0 rpl_semi_sync_source_clients="
                        + semiSyncClients()
                        + " rpl_semi_sync_source_status=" + (waitsForAcks() ? "ON" : "OFF")
                        + " rpl_semi_sync_replica_status=" + (isReceiverSemiSync ? "ON" : "OFF"));
        return row;
    }

    private Map<String, String> replicaStatus() {
        FakeServer from = source;
        if (from == null) {
            return hasTestChannel ? Map.of("Channel_Name", "heliograph", "Replica_IO_Running", "Yes") : NO_ROW;
        }
        Map<String, String> row = new LinkedHashMap<>();
        row.put("Replica_IO_State", isConnected() ? "Waiting for source to send event" : "");
        row.put("Source_UUID", from.uuid);
        row.put("Source_Host", from.host);
        row.put("Source_Port", Integer.toString(PORT));
        row.put("Source_Log_File", "binlog.000001");
        row.put("Replica_IO_Running", isConnected() ? "Yes" : isReceiving ? "Connecting" : "No");
        row.put("Replica_SQL_Running", isApplying ? "Yes" : "No");
        row.put("Last_SQL_Errno", "0");
        row.put("Seconds_Behind_Source", "0");
        row.put("Auto_Position", "1");
        return row;
    }
}
