package io.heliograph.daemon.db.client;

import io.heliograph.net.HostPort;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Implements as much of the MariaDB and MySQL protocol as a reparent needs. Replication is immediate. */
public final class FakeDatabase implements AutoCloseable {
    /** By port. */
    private static final Map<Integer, FakeDatabase> ALL = new ConcurrentHashMap<>();

    private final int id;
    private final boolean isMariaDb;
    private final ServerSocket socket;
    public volatile String version;
    public volatile boolean readOnly;
    public volatile long latencyMillis;
    /** Port of the source; 0 for none. */
    public volatile int source;

    public volatile String io = "Yes";
    public volatile String sql = "Yes";
    /** In seconds; only MariaDB reports it. */
    public volatile String heartbeat = "0.25";

    public volatile boolean isDown;
    public volatile int clients;
    /** Client whose commit takes long; empty for none. */
    public volatile String committing = "";

    /** Client that has READ ONLY ADMIN; empty for none. */
    public volatile String privilegedClient = "";

    /**
     * The message with which every login is rejected: error 1130 if it begins with "Host", otherwise 1045; empty for
     * none.
     */
    public volatile String denial = "";
    /** The address that its replicas connect from; empty to list none. Only 127.0.0.1 has a replication account. */
    public volatile String replicaHost = "";
    /** The user that its replicas are logged in as. */
    public volatile String replicaUser = "legacy";
    /** The result of {@code current_user()}. */
    public volatile String account = "helio@%";
    /** The {@code character_set_client} of its scheduled events. */
    public volatile String eventCharacterSet = "utf8mb4";
    /** The global privileges of every user. */
    public volatile String privileges = "ALL PRIVILEGES";

    public final Map<String, String> variables = new ConcurrentHashMap<>();
    /** Last transaction of each origin. */
    public final Map<Integer, Long> executed = new TreeMap<>();

    /** The receiver error of a test channel; empty if it connects. */
    public volatile String loginError = "";
    /** Scheduled events, with their status. */
    public final Map<String, String> events = new ConcurrentHashMap<>();
    /** Whether a backup keeps it from applying what it receives. */
    public volatile boolean isLocked;
    /** Whether it applies writes one by one. */
    public volatile boolean isSlow;
    /** Whether commits hang, although the server responds. */
    public volatile boolean areCommitsBlocked;

    private int testChannelPort;
    /** Whether all clients are in one group commit, whose leader, the first client, waits for a semi-sync ACK. */
    public volatile boolean isCommitting;
    /** Clients that begin to write while the others are being killed. */
    public volatile int unseen;
    /** Clients that were told that their commit succeeded, although no replica has it. */
    public volatile int falselyAcknowledged;

    private int lastOrigin;
    /** Fault injection. Returns null for the usual response, {@code hang}, or a text that begins with {@code error}. */
    public volatile Function<String, String> fault = sql -> null;
    /** Overrides columns of the replication status. */
    public volatile Map<String, String> moreStatus = Map.of();

    private final Map<Long, Socket> connections = new ConcurrentHashMap<>();
    private static final int FIRST_CLIENT = 100_000;
    private long nextConnection = 10;
    private long lockOwner;

    public FakeDatabase(int id, boolean isMariaDb) throws IOException {
        this.id = id;
        this.isMariaDb = isMariaDb;
        this.version = isMariaDb ? "10.11.9-MariaDB" : "9.7.4";
        socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        ALL.put(socket.getLocalPort(), this);
        variables.put("log_bin", "ON");
        variables.put("sync_binlog", "1");
        variables.put("innodb_flush_log_at_trx_commit", "1");
        variables.put("log_slave_updates", "ON");
        variables.put("slave_net_timeout", "4");
        if (!isMariaDb) {
            variables.put("gtid_mode", "ON");
        }
        Thread accept = new Thread(() -> {
            while (!socket.isClosed()) {
                try {
                    Socket client = socket.accept();
                    Thread thread = new Thread(() -> serve(client));
                    thread.setDaemon(true);
                    thread.start();
                } catch (IOException e) {
                    return;
                }
            }
        });
        accept.setDaemon(true);
        accept.start();
    }

    public HostPort address() {
        return new HostPort("127.0.0.1", socket.getLocalPort());
    }

    private static String uuid(int id) {
        return "0000000" + id + "-0000-0000-0000-000000000000";
    }

    /**
     * @param other null for no source
     */
    public synchronized void follow(@Nullable FakeDatabase other) {
        source = other == null ? 0 : other.socket.getLocalPort();
        readOnly = true;
    }

    public boolean isOn(String variable) {
        return List.of("1", "ON").contains(variables.getOrDefault(variable, "0"));
    }

    /** Configures semi-sync as automatic failover requires. */
    public void semiSync(boolean isMaster) {
        variables.put("rpl_semi_sync_master_enabled", isMaster ? "ON" : "OFF");
        variables.put("rpl_semi_sync_master_timeout", "86400000");
        variables.put("rpl_semi_sync_master_wait_point", "AFTER_SYNC");
        variables.put("rpl_semi_sync_slave_enabled", isMaster ? "OFF" : "ON");
    }

    /** Unreachable, or dead. */
    public void down() {
        isDown = true;
        for (Socket each : connections.values()) {
            try {
                each.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    public synchronized boolean has(FakeDatabase other) {
        return other.executed.entrySet().stream()
                .allMatch(each -> executed.getOrDefault(each.getKey(), 0L) >= each.getValue());
    }

    public synchronized boolean write() {
        if (readOnly) {
            return false;
        }
        writePrivileged();
        return true;
    }

    /** Writes despite {@code read_only}, as a privileged user can. */
    public synchronized void writePrivileged() {
        long next = isMariaDb
                ? executed.values().stream().mapToLong(each -> each).max().orElse(0) + 1
                : executed.getOrDefault(id, 0L) + 1;
        executed.put(id, next);
        lastOrigin = id;
    }

    private void replicate() {
        FakeDatabase from = ALL.get(source);
        if (from != null && !from.isDown && !isLocked && io.equals("Yes") && sql.equals("Yes")) {
            // after a switchover, two servers briefly replicate from each other
            if (ALL.get(from.source) != this) {
                from.replicate();
            }
            Map<Integer, Long> theirs;
            int last;
            synchronized (from) {
                theirs = new TreeMap<>(from.executed);
                last = from.lastOrigin;
            }
            synchronized (this) {
                if (isLocked || !io.equals("Yes")) {
                    return; // changed concurrently
                }
                boolean[] isNew = {false};
                theirs.forEach((origin, all) -> {
                    long number = isSlow ? Math.min(all, executed.getOrDefault(origin, 0L) + 1) : all;
                    isNew[0] |= executed.getOrDefault(origin, 0L) < number;
                    executed.merge(origin, number, Math::max);
                });
                lastOrigin = isNew[0] ? last : lastOrigin;
            }
        }
    }

    private synchronized String position() {
        if (executed.isEmpty()) {
            return "";
        }
        return isMariaDb ? "0-" + lastOrigin + "-" + executed.get(lastOrigin) : history();
    }

    private synchronized String history() {
        List<String> all = new ArrayList<>();
        executed.forEach(
                (origin, last) -> all.add(isMariaDb ? "0-" + origin + "-" + last : uuid(origin) + ":1-" + last));
        return String.join(",", all);
    }

    // ---- protocol

    private void serve(Socket client) {
        long connection;
        synchronized (this) {
            connection = ++nextConnection;
            connections.put(connection, client);
        }
        try (client) {
            if (isDown) {
                return;
            }
            client.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(client.getInputStream());
            OutputStream out = client.getOutputStream();
            ByteArrayOutputStream greeting = new ByteArrayOutputStream();
            greeting.write(10);
            greeting.write((version + "\0").getBytes(StandardCharsets.UTF_8));
            greeting.write(new byte[] {1, 0, 0, 0});
            greeting.write("12345678".getBytes(StandardCharsets.UTF_8));
            greeting.write(0);
            greeting.write(new byte[] {(byte) 0xff, (byte) 0xf7, 45, 2, 0, (byte) 0x0f, 0, 21});
            greeting.write(new byte[10]);
            greeting.write("123456789012\0".getBytes(StandardCharsets.UTF_8));
            greeting.write("mysql_native_password\0".getBytes(StandardCharsets.UTF_8));
            if (denial.startsWith("Host")) {
                error(out, 0, 1130, denial);
                return;
            }
            send(out, 0, greeting.toByteArray());
            read(in);
            if (!denial.isEmpty()) {
                error(out, 2, 1045, denial);
                return;
            }
            send(out, 2, new byte[] {0, 0, 0, 2, 0, 0, 0});
            while (true) {
                byte[] packet = read(in);
                if (packet[0] != 3) {
                    return;
                }
                String query = new String(packet, 1, packet.length - 1, StandardCharsets.UTF_8);
                if (latencyMillis > 0) {
                    Thread.sleep(latencyMillis);
                }
                String special = fault.apply(query);
                if ("hang".equals(special)) {
                    Thread.sleep(1_000_000);
                }
                if (special != null && special.startsWith("error")) {
                    error(out, 1, errorNumber(special), special);
                    continue;
                }
                List<Map<String, String>> rows = answer(query, connection);
                if (rows == null) {
                    send(out, 1, new byte[] {0, 0, 0, 2, 0, 0, 0});
                } else {
                    rows(out, rows);
                }
            }
        } catch (IOException | InterruptedException e) {
            // the connection has ended
        } finally {
            synchronized (this) {
                connections.remove(connection);
                release(connection);
            }
        }
    }

    private static int errorNumber(String message) {
        return Map.of("not owner", 1095, "syntax", 1064, "too many connections", 1040, "access denied", 1045)
                .entrySet()
                .stream()
                .filter(kind -> message.contains(kind.getKey()))
                .map(Map.Entry::getValue)
                .findAny()
                .orElse(1105);
    }

    private synchronized void release(long connection) {
        if (lockOwner == connection) {
            lockOwner = 0;
        }
    }

    private static final Pattern SET = Pattern.compile("global (\\w+) = ([^,]*)");
    private static final Pattern PORT = Pattern.compile("_port = (\\d+)");

    private List<Map<String, String>> answer(String query, long connection) throws IOException, InterruptedException {
        replicate();
        if (query.contains("_lock('heliograph rehearsal'")) {
            return List.of(Map.of("done", "1"));
        }
        if (query.startsWith("select get_lock")) {
            synchronized (this) {
                boolean isFree = lockOwner == 0 || lockOwner == connection;
                if (isFree) {
                    lockOwner = connection;
                }
                return List.of(Map.of("done", isFree ? "1" : "0"));
            }
        }
        if (query.startsWith("select is_used_lock")) {
            synchronized (this) {
                return List.of(lockOwner == 0 ? Map.of("x", "") : Map.of("owner", Long.toString(lockOwner)));
            }
        }
        if (query.contains("'heliograph'") && !query.startsWith("select")) {
            Matcher port = PORT.matcher(query);
            testChannelPort =
                    port.find() ? Integer.parseInt(port.group(1)) : query.startsWith("reset") ? 0 : testChannelPort;
            return null;
        }
        if (query.equals("flush user_resources")) {
            if (areCommitsBlocked) {
                Thread.sleep(1_000_000);
            }
            write();
            return null;
        }
        if (query.startsWith("show master status") || query.startsWith("show binary log status")) {
            return List.of(Map.of("Binlog_Do_DB", variables.getOrDefault("binlog_do_db", "")));
        }
        if (query.equals("select @@global.gtid_purged as purged")) {
            return List.of(Map.of("purged", ""));
        }
        if (query.equals("show binary logs")) {
            return List.of(Map.of("Log_name", "binlog.000001"));
        }
        if (query.startsWith("show binlog events")) {
            return List.of(Map.of("Event_type", "Gtid", "Info", "BEGIN GTID 0-1-1"));
        }
        if (query.contains("user = 'event_scheduler'")) {
            return events.containsValue("ENABLED") ? List.of(Map.of("id", "5")) : List.of();
        }
        if (query.startsWith("select concat(event_schema")) {
            return events.entrySet().stream()
                    .filter(each -> each.getValue().equals("DISABLED"))
                    .map(each -> Map.of("name", "shop." + each.getKey()))
                    .toList();
        }
        if (query.startsWith("select event_name")) {
            return events.containsValue("SLAVESIDE_DISABLED") ? List.of(Map.of("event_name", "any")) : List.of();
        }
        if (query.startsWith("select @@global.event_scheduler")) {
            return List.of(Map.of("scheduler", variables.getOrDefault("event_scheduler", "ON")));
        }
        if (query.startsWith("select event_schema")) {
            String status = query.contains("'ENABLED'") ? "ENABLED" : "SLAVESIDE_DISABLED";
            return events.entrySet().stream()
                    .filter(each -> each.getValue().equals(status))
                    .map(each -> Map.of("s", "shop", "n", each.getKey(), "d", "dba@%", "c", eventCharacterSet))
                    .toList();
        }
        if (query.startsWith("alter definer = `dba`@`%` event `shop`.`")) {
            String event = query.substring(query.indexOf(".`") + 2, query.lastIndexOf('`'));
            events.put(
                    event,
                    query.endsWith(" enable")
                            ? "ENABLED"
                            : query.endsWith(" disable") ? "DISABLED" : "SLAVESIDE_DISABLED");
            return null;
        }
        if (query.startsWith("select lower(state)")) {
            return areCommitsBlocked
                    ? List.of(Map.of("state", "waiting for someone to free space", "clients", "7", "seconds", "9"))
                    : List.of();
        }
        if (query.startsWith("begin not atomic")) {
            return null;
        }
        if (query.startsWith("select @found")) {
            return List.of(Map.of("clients", privilegedClient));
        }
        if (query.startsWith("kill ")) {
            long killed = Long.parseLong(query.substring(5));
            clients -= killed >= FIRST_CLIENT ? 1 : 0;
            if (killed == FIRST_CLIENT && isCommitting) {
                falselyAcknowledged += clients;
                isCommitting = false;
            }
            Socket ended = connections.get(killed);
            release(killed);
            if (ended != null) {
                ended.close();
            }
            return null;
        }
        if (query.startsWith("show global status like 'Rpl_semi")) {
            long replicas = ALL.values().stream()
                    .filter(each -> each.source == socket.getLocalPort()
                            && !each.isDown
                            && each.isOn("rpl_semi_sync_slave_enabled"))
                    .count();
            return List.of(Map.of("Variable_name", "Rpl_semi_sync_master_clients", "Value", Long.toString(replicas)));
        }
        if (query.startsWith("show grants")) {
            return List.of(Map.of("Grants for me", "GRANT " + privileges + " ON *.* TO `helio`@`%`"));
        }
        if (query.contains("'Binlog Dump%' and user = '")) {
            return query.contains("'" + replicaUser + "'") ? List.of(Map.of("id", "6")) : List.of();
        }
        if (query.startsWith("select left(host") && !replicaHost.isEmpty()) {
            return List.of(Map.of("client", replicaHost));
        }
        if (query.startsWith("select repl_slave_priv") && query.contains("'127.0.0.1'")) {
            return List.of(Map.of("granted", "Y"));
        }
        if (query.contains("from information_schema.tables")) {
            return List.of();
        }
        if (query.startsWith("select current_role")) {
            return List.of(Map.of("roles", "NONE"));
        }
        if (query.startsWith("select current_user")) {
            return List.of(Map.of("me", account));
        }
        if (query.startsWith("select id from information_schema.processlist")) {
            int seen = query.contains("where id <> connection_id()") ? clients - unseen : clients;
            unseen = seen == clients ? unseen : 0;
            boolean isLast = query.contains("order by state like 'Waiting for semi-sync%'");
            int limit = query.contains("%commit%") && !isCommitting
                    ? 0
                    : Integer.parseInt(query.substring(query.lastIndexOf(' ') + 1));
            return IntStream.range(0, clients)
                    .map(i -> isLast ? clients - 1 - i : i)
                    .limit(Math.min(limit, seen))
                    .mapToObj(i -> Map.of("id", Integer.toString(FIRST_CLIENT + i)))
                    .toList();
        }
        if (query.startsWith("select concat(user")) {
            return committing.isEmpty() ? List.of() : List.of(Map.of("client", committing));
        }
        if (query.startsWith("select @@global.read_only as read_only")) {
            Map<String, String> row = new LinkedHashMap<>();
            row.put("read_only", readOnly ? "1" : "0");
            row.put(
                    "settings",
                    variables.entrySet().stream()
                            .map(each -> each.getKey() + "=" + each.getValue())
                            .collect(Collectors.joining(" ")));
            row.put("position", position());
            row.put("history", isMariaDb ? history() : "");
            row.put("id", Integer.toString(id));
            row.put("uuid", isMariaDb ? "" : uuid(id));
            row.put("version", version);
            row.put("run", "1000");
            row.put("log", "1");
            return List.of(row);
        }
        if (query.equals("show all slaves status") || query.equals("show replica status")) {
            if (testChannelPort != 0) {
                boolean isPossible = loginError.isEmpty() && !ALL.get(testChannelPort).isDown;
                return List.of(Map.of(
                        isMariaDb ? "Connection_name" : "Channel_Name",
                        "heliograph",
                        isMariaDb ? "Slave_IO_Running" : "Replica_IO_Running",
                        isPossible ? "Yes" : "Connecting",
                        "Last_IO_Errno",
                        isPossible ? "0" : loginError.contains("not in the") ? "1236" : "1045",
                        "Last_IO_Error",
                        loginError));
            }
            FakeDatabase from = ALL.get(source);
            if (from == null) {
                return List.of();
            }
            String s = isMariaDb ? "Master_" : "Source_";
            String r = isMariaDb ? "Slave_" : "Replica_";
            Map<String, String> row = new LinkedHashMap<>();
            row.put(s + "Host", "127.0.0.1");
            row.put(s + "Port", Integer.toString(source));
            row.put(s + (isMariaDb ? "Server_Id" : "UUID"), isMariaDb ? Integer.toString(from.id) : uuid(from.id));
            row.put(r + "IO_Running", from.isDown && io.equals("Yes") ? "Connecting" : io);
            row.put(r + "SQL_Running", sql);
            row.put("Using_Gtid", "Slave_Pos");
            row.put("Auto_Position", "1");
            row.put("SQL_Delay", "0");
            row.put("Last_SQL_Errno", "0");
            row.put(isMariaDb ? "Gtid_IO_Pos" : "Retrieved_Gtid_Set", isMariaDb ? position() : "");
            if (isMariaDb) {
                row.put("Slave_heartbeat_period", heartbeat);
            }
            row.putAll(moreStatus);
            return List.of(row);
        }
        Matcher set = SET.matcher(query);
        if (query.startsWith("set global rpl_semi_sync_master_enabled = 0") && isCommitting) {
            falselyAcknowledged += clients;
            isCommitting = false;
        }
        while (query.startsWith("set global read_only = 1") && isCommitting) {
            Thread.sleep(1);
        }
        while (query.startsWith("set global ") && set.find()) {
            if (set.group(1).endsWith("read_only")) {
                readOnly = set.group(2).equals("1");
            } else {
                variables.put(set.group(1), set.group(2));
            }
        }
        if (query.startsWith("reset ")) {
            source = 0;
        } else if (query.equals("stop slave") || query.equals("stop replica")) {
            io = "No";
            sql = "No";
        } else if (query.endsWith(" io_thread")) {
            io = query.startsWith("stop") ? "No" : "Yes";
        } else if (query.endsWith(" sql_thread")) {
            sql = query.startsWith("stop") ? "No" : "Yes";
        } else if (query.startsWith("start ")) {
            io = "Yes";
            sql = "Yes";
        } else if (query.startsWith("change ")) {
            if (query.contains("_heartbeat_period = ")) {
                heartbeat = query.replaceFirst(".*_heartbeat_period = ([0-9.]+).*", "$1");
            }
            Matcher port = PORT.matcher(query);
            if (port.find()) {
                source = Integer.parseInt(port.group(1));
            }
        }
        return null;
    }

    private static byte[] read(DataInputStream in) throws IOException {
        int length = in.readUnsignedByte() | in.readUnsignedByte() << 8 | in.readUnsignedByte() << 16;
        in.readUnsignedByte();
        byte[] packet = new byte[length];
        in.readFully(packet);
        return packet;
    }

    private static void packet(ByteArrayOutputStream out, int sequence, byte[] payload) {
        out.write(payload.length);
        out.write(payload.length >> 8);
        out.write(payload.length >> 16);
        out.write(sequence);
        out.writeBytes(payload);
    }

    private static void send(OutputStream out, int sequence, byte[] payload) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        packet(all, sequence, payload);
        out.write(all.toByteArray());
        out.flush();
    }

    private static void error(OutputStream out, int sequence, int code, String text) throws IOException {
        ByteArrayOutputStream packet = new ByteArrayOutputStream();
        packet.write(0xff);
        packet.write(code);
        packet.write(code >> 8);
        packet.writeBytes(("#HY000" + text).getBytes(StandardCharsets.UTF_8));
        send(out, sequence, packet.toByteArray());
    }

    private static void text(ByteArrayOutputStream out, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        if (bytes.length < 251) {
            out.write(bytes.length);
        } else {
            out.write(0xfc);
            out.write(bytes.length);
            out.write(bytes.length >> 8);
        }
        out.writeBytes(bytes);
    }

    private static void rows(OutputStream out, List<Map<String, String>> rows) throws IOException {
        List<String> columns =
                rows.isEmpty() ? List.of("none") : List.copyOf(rows.get(0).keySet());
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        int sequence = 1;
        packet(all, sequence++, new byte[] {(byte) columns.size()});
        for (String column : columns) {
            ByteArrayOutputStream definition = new ByteArrayOutputStream();
            for (String each : List.of("def", "", "", "", column, column)) {
                text(definition, each);
            }
            packet(all, sequence++, definition.toByteArray());
        }
        byte[] end = {(byte) 0xfe, 0, 0, 2, 0};
        packet(all, sequence++, end);
        for (Map<String, String> row : rows) {
            ByteArrayOutputStream values = new ByteArrayOutputStream();
            columns.forEach(column -> text(values, row.get(column)));
            packet(all, sequence++, values.toByteArray());
        }
        packet(all, sequence, end);
        out.write(all.toByteArray());
        out.flush();
    }

    @Override
    public void close() throws IOException {
        ALL.remove(socket.getLocalPort(), this); // another server can get the port of its source
        socket.close();
        down();
    }
}
