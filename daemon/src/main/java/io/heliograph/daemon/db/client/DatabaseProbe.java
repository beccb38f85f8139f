package io.heliograph.daemon.db.client;

import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.db.ServerStatus.BlockedWrites.Cause;
import io.heliograph.daemon.db.ServerStatus.Source;
import io.heliograph.net.HostPort;
import io.heliograph.net.NameLookup;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Probes servers over one persistent connection each. A server that hangs does not delay the others.
 *
 * <p>Threads: one event loop serves all connections. DNS lookups have their own threads, with a separate pool for host names that the
 * servers report.
 */
public final class DatabaseProbe implements RoleProbe {

    /** After this time without a DNS response, a host's last known address is used. */
    private static final Duration STALE_ADDRESS_TIMEOUT = Duration.ofMillis(200);
    /** Long, so that a slow DNS server does not cause repeated lookups. */
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration ADDRESS_TTL = Duration.ofSeconds(10);
    private static final Duration STALL_THRESHOLD = Duration.ofMillis(200);

    /** MariaDB executes the first conditional comment, and MySQL the second. {@code run} is the start time, which reveals restarts. */
    private static final String MYSQL_ROLE =
            """
            select @@global.read_only as read_only, @@global.server_id as id, @@version as version, current_user() as account
            /*M! , @@global.gtid_current_pos as position,
                 concat_ws(',', @@global.gtid_binlog_state, @@global.gtid_slave_pos) as history,
                 (select unix_timestamp() - variable_value from information_schema.global_status
                  where variable_name = 'UPTIME') as run,
                 (select variable_value from information_schema.global_status
                  where variable_name = 'SLAVES_CONNECTED') as replicas,
                 (select variable_value from information_schema.global_status
                  where variable_name = 'BINLOG_SNAPSHOT_FILE' and variable_value like '%.%') as log,
                 concat('log_bin=', @@global.log_bin, ' log_slave_updates=', @@global.log_slave_updates,
                        ' slave_net_timeout=', @@global.slave_net_timeout,
                        ' rpl_semi_sync_slave_enabled=', @@global.rpl_semi_sync_slave_enabled,
                        ' rpl_semi_sync_master_enabled=', @@global.rpl_semi_sync_master_enabled,
                        ' rpl_semi_sync_master_timeout=', @@global.rpl_semi_sync_master_timeout,
                        ' rpl_semi_sync_master_wait_no_slave=', @@global.rpl_semi_sync_master_wait_no_slave,
                        ' rpl_semi_sync_master_wait_point=', @@global.rpl_semi_sync_master_wait_point) as settings */
            /*!80000 , @@global.server_uuid as uuid, @@global.gtid_executed as position,
                 (select unix_timestamp() - variable_value from performance_schema.global_status
                  where variable_name = 'Uptime') as run,
                 (select group_concat(variable_name, '=', variable_value separator ' ') from performance_schema.global_variables
                  where variable_name in ('group_replication_group_name', 'gtid_mode', 'log_bin', 'log_replica_updates',
                      'replica_net_timeout') or variable_name like 'rpl_semi_sync_%' and variable_name not like '%trace_level') as settings */""";

    /** Group Replication: returns the primary while a majority of the members is online, or this member if it has left the group. */
    private static final String MYSQL_GROUP =
            """
            select member_id, member_host, member_port, member_state, @@global.server_uuid as uuid
            from performance_schema.replication_group_members
            where member_state = 'OFFLINE' or member_role = 'PRIMARY' and 2 * (select count(*) from performance_schema.replication_group_members
                where member_state in ('ONLINE', 'RECOVERING')) > (select count(*) from performance_schema.replication_group_members)""";

    /** Each query needs different privileges, and may fail. A {@code client} row has only the replica's host, not its port. */
    private static final List<String> MYSQL_REPLICAS = List.of(
            "show /*M! slave hosts */ /*!80022 replicas */",
            """
            select other.member_host as Host, other.member_port as Port
            from performance_schema.replication_group_members other join performance_schema.replication_group_members self
            on self.member_id = @@global.server_uuid and self.member_role = 'PRIMARY' and other.member_id <> self.member_id""",
            """
            select left(host, char_length(host) - locate(':', reverse(host))) as client
            from information_schema.processlist where command like 'Binlog Dump%'""");

    private static final List<String> POSTGRES_REPLICAS = List.of(
            "select coalesce(host(client_addr), 'localhost') as client from pg_stat_replication where state in ('streaming', 'catchup')");

    /** Client addresses of a replica that runs on the same machine as its source. */
    private static final Set<String> LOCAL = Set.of("localhost", "127.0.0.1", "::1");
    /** Limits what a hostile server can make this node store. */
    private static final int MAX_REPLICAS = 100;

    private static final int MAX_SOURCES = 50;
    /** Maximum total length of the GTID sets in one response. */
    private static final int MAX_GTIDS = 1 << 14;
    /** Other values are truncated to this length. */
    private static final int MAX_TEXT = 300;

    private static final int MAX_SETTINGS = 3_000;

    private static final Set<String> GTIDS = Set.of("position", "history", "Gtid_IO_Pos", "Retrieved_Gtid_Set");

    private static final Set<String> ACCESS_DENIED_ERRORS = Set.of("1227", "1142");
    /** The first version with {@code MASTER_DEMOTE_TO_SLAVE}, which a demoted master needs to rejoin. */
    private static final String OLDEST_MARIADB = "10.10";

    private static final List<String> FILTERS = Stream.of(
                    "Do_DB", "Ignore_DB", "Do_Table", "Ignore_Table", "Wild_Do_Table", "Wild_Ignore_Table")
            .map("Replicate_"::concat)
            .toList();

    private static final String POSTGRES_ROLE =
            """
            select not pg_is_in_recovery() as writable, pg_has_role('pg_read_all_stats', 'usage') as may_read, r.status, r.sender_host, r.sender_port,
                   case when pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn() then 0
                        else round(extract(epoch from now() - pg_last_xact_replay_timestamp())) end as lag,
                   r.flushed_lsn || ' ' || r.last_msg_receipt_time as received, s.system_identifier as id,
                   extract(epoch from pg_postmaster_start_time()) as run,
                   (select count(*) from pg_stat_replication where state in ('streaming', 'catchup')) as replicas,
                   case when pg_is_in_recovery() then coalesce(r.received_tli, c.timeline_id)::text
                        else left(pg_walfile_name(pg_current_wal_lsn()), 8) end as timeline,
                   coalesce(case when pg_is_in_recovery() then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
                        else pg_current_wal_flush_lsn() end, '0/0') - '0/0' as position
            from pg_control_system() s cross join pg_control_checkpoint() c left join pg_stat_wal_receiver r on true""";

    /**
     * Finds clients whose writes hang; needs the {@code PROCESS} privilege. On a full disk, the state is {@code Waiting for someone to free
     * space}.
     */
    private static final String MYSQL_BLOCKED_WRITES =
            """
            select lower(state) as state, count(*) as clients, max(time) as seconds from information_schema.processlist
            where command in ('Query', 'Execute') and time >= 3 and user <> 'system user'
              and (state like '%commit%' or state like 'Waiting for semi-sync%' or state like '%free space%'
                   or state in ('Waiting for backup lock', 'Waiting for global read lock'))
            group by state""";

    /** Name of the temporary replication channel that tests whether a server can connect to another one. It applies nothing. */
    static final String TEST_CHANNEL = "heliograph";

    /** A master whose GTID set is unchanged for this long is checked for blocked writes. */
    private static final Duration IDLE_THRESHOLD = Duration.ofSeconds(5);

    private interface Protocol {

        SqlConnection connection(String host, int port, DatabaseLogin login, SocketChannel channel);

        CompletableFuture<ServerStatus> probe(SqlConnection connection, Duration maxAge);

        /** Statements that list replicas. */
        List<String> replicas();
    }

    private record Opened(CompletableFuture<SqlConnection> connection, long nanos) {

        boolean isUsable(Duration maxAge) {
            return System.nanoTime() - nanos < maxAge.toNanos()
                    && !connection.isCompletedExceptionally()
                    && (!connection.isDone() || connection.join().isOpen());
        }

        void close() {
            connection.thenAccept(SqlConnection::close);
        }
    }

    private final Protocol protocol;
    private final Logins logins;
    private final Logins adminLogins;
    private final Duration timeout;
    private final EventLoopGroup loop = new NioEventLoopGroup(1, new DefaultThreadFactory("database-probe", true));
    private final NameLookup lookups = new NameLookup(InetAddress::getAllByName);
    private final NameLookup aliasLookups = new NameLookup(InetAddress::getAllByName);
    private final Map<String, Opened> connections = new ConcurrentHashMap<>();

    private volatile Consumer<HostPort> connectionLost = server -> {};

    /**
     * A master whose GTID set has not changed since {@code nanos}.
     *
     * @param checkedNanos when its process list was last checked
     */
    private record Idle(
            GtidSet position, long nanos, long checkedNanos, ServerStatus.@Nullable BlockedWrites blockedWrites) {}

    private final Map<String, Idle> idle = new ConcurrentHashMap<>();

    /** Last known address of each host that this node connects to. */
    private final Map<String, InetAddress> addresses = new ConcurrentHashMap<>();

    /** Resolves the host names that replicas use for one server, one at a time, so that a hostile server delays only its own cluster. */
    private final class Aliases {
        private record Alias(@Nullable InetAddress address, long nanos) {}

        private final Map<String, Alias> known = new LinkedHashMap<>(16, 0.75f, true) {
            @Override
            protected boolean removeEldestEntry(Map.Entry<String, Alias> eldest) {
                return size() > MAX_SOURCES;
            }
        };
        private boolean isResolving;

        synchronized @Nullable InetAddress get(String name) {
            Alias alias = known.get(name);
            if (!isResolving && (alias == null || System.nanoTime() - alias.nanos() > ADDRESS_TTL.toNanos())) {
                isResolving = true;
                aliasLookups.resolve(name, LOOKUP_TIMEOUT).whenComplete((found, failure) -> put(name, found));
            }
            return alias == null ? null : alias.address();
        }

        private synchronized void put(String name, @Nullable List<InetAddress> found) {
            Alias last = known.get(name);
            InetAddress address = found != null ? found.get(0) : last == null ? null : last.address();
            known.put(name, new Alias(address, System.nanoTime()));
            isResolving = false;
        }
    }

    private final Map<HostPort, Aliases> aliases = new ConcurrentHashMap<>();

    private DatabaseProbe(Protocol protocol, Logins logins, Logins adminLogins, Duration timeout) {
        this.protocol = protocol;
        this.logins = logins;
        this.adminLogins = adminLogins;
        this.timeout = timeout;
    }

    /**
     * For MySQL 8.0.22 and newer, and MariaDB 10.5 and newer.
     *
     * @param adminLogins credentials for {@link #openSession}
     */
    public static DatabaseProbe mysql(Logins logins, Logins adminLogins, Duration timeout) {
        return new DatabaseProbe(
                new Protocol() {
                    @Override
                    public SqlConnection connection(String host, int port, DatabaseLogin used, SocketChannel channel) {
                        MySqlConnection connection = new MySqlConnection(host, port, used);
                        connection.addTo(channel.pipeline());
                        return connection;
                    }

                    @Override
                    public CompletableFuture<ServerStatus> probe(SqlConnection connection, Duration maxAge) {
                        return probeMySql(connection, maxAge);
                    }

                    @Override
                    public List<String> replicas() {
                        return MYSQL_REPLICAS;
                    }
                },
                logins,
                adminLogins,
                timeout);
    }

    /** For PostgreSQL 13 and newer. */
    public static DatabaseProbe postgresql(Logins logins, Duration timeout) {
        return new DatabaseProbe(
                new Protocol() {
                    @Override
                    public SqlConnection connection(String host, int port, DatabaseLogin used, SocketChannel channel) {
                        PostgresConnection connection = new PostgresConnection(host, port, used);
                        channel.pipeline().addLast(connection);
                        return connection;
                    }

                    @Override
                    public CompletableFuture<ServerStatus> probe(SqlConnection connection, Duration maxAge) {
                        return select(connection, POSTGRES_ROLE).thenApply(rows -> postgresServer(rows.get(0)));
                    }

                    @Override
                    public List<String> replicas() {
                        return POSTGRES_REPLICAS;
                    }
                },
                logins,
                logins,
                timeout);
    }

    @Override
    public CompletableFuture<ServerStatus> probe(String host, int port, Duration maxAge) {
        String key = host + " " + port;
        Opened opened = connections.compute(key, (unused, known) -> {
            if (known != null && known.isUsable(maxAge)) {
                return known;
            }
            if (known != null) {
                known.close();
            }
            return connectPersistent(host, port);
        });
        return probe(opened, maxAge, server -> addBlockedWrites(key, opened, server))
                .whenComplete((role, failure) -> {
                    if (failure != null) {
                        connections.remove(key, opened);
                        opened.close();
                    }
                });
    }

    /** Calls the listener, on an I/O thread, when a server closes the persistent connection: an early sign of a crash. */
    public void onConnectionLost(Consumer<HostPort> listener) {
        connectionLost = listener;
    }

    private Opened connectPersistent(String host, int port) {
        Opened opened = new Opened(connect(host, port, logins), System.nanoTime());
        opened.connection()
                .thenCompose(connection -> connection.lost)
                .thenRun(() -> connectionLost.accept(new HostPort(host, port)));
        return opened;
    }

    @Override
    public CompletableFuture<ServerStatus> probeOnce(String host, int port) {
        Opened opened = new Opened(connect(host, port, logins), System.nanoTime());
        return probe(opened, Duration.ZERO, CompletableFuture::completedFuture)
                .whenComplete((role, failure) -> opened.close());
    }

    @Override
    public CompletableFuture<Replicas> replicas(String host, int port) {
        CompletableFuture<SqlConnection> connected = connect(host, port, logins);
        CompletableFuture<List<Map<String, String>>> listed = connected.thenApply(connection -> List.of());
        for (String statement : protocol.replicas()) {
            listed = listed.thenCompose(rows -> connected
                    .join()
                    .query(statement)
                    .handle((more, failure) -> failure == null
                            ? Stream.concat(rows.stream(), more.stream()).toList()
                            : rows));
        }
        return listed.orTimeout(2 * timeout.toMillis(), TimeUnit.MILLISECONDS).handle((rows, failure) -> {
            connected.thenAccept(SqlConnection::close);
            return failure == null ? replicas(rows, host, port) : new Replicas(0, List.of());
        });
    }

    /**
     * @param host of their source
     * @param port of their source, which most replicas also listen on
     */
    private static Replicas replicas(List<Map<String, String>> rows, String host, int port) {
        List<String> clients = values(rows, "client").toList();
        List<String> ports = Stream.concat(Stream.of(String.valueOf(port)), values(rows, "Port"))
                .distinct()
                .toList();
        Stream<String[]> reported = rows.stream()
                .filter(row -> row.containsKey("Port"))
                .map(row -> new String[] {row.getOrDefault("Host", ""), row.get("Port")});
        Stream<String[]> guessed =
                clients.stream().distinct().flatMap(client -> ports.stream().map(each -> new String[] {client, each}));
        List<String> addresses = Stream.concat(reported, guessed)
                .limit(MAX_REPLICAS)
                .map(each -> (LOCAL.contains(each[0]) ? host : each[0]) + ":" + each[1])
                .distinct()
                .toList();
        return new Replicas(Math.max(clients.size(), rows.size() - clients.size()), addresses);
    }

    private static Stream<String> values(List<Map<String, String>> rows, String column) {
        return rows.stream().flatMap(row -> Stream.ofNullable(row.get(column)));
    }

    /** Opens a separate connection to a MySQL or MariaDB server, with the admin login. Fails like {@link #probe}. */
    CompletableFuture<ServerSession> openSession(String host, int port) {
        return connect(host, port, adminLogins)
                .orTimeout(2 * timeout.toMillis(), TimeUnit.MILLISECONDS)
                .thenApply(ServerSession::new);
    }

    /** Adds the blocked writes of a master. To keep probes cheap, the process list is queried only while the master is idle. */
    private CompletableFuture<ServerStatus> addBlockedWrites(String key, Opened opened, ServerStatus server) {
        long now = System.nanoTime();
        Idle known = idle.get(key);
        if (!server.isWritable()
                || server.settings().isEmpty()
                || known == null
                || !known.position().equals(server.position())) {
            idle.put(key, new Idle(server.position(), now, now, null));
            return CompletableFuture.completedFuture(server);
        }
        if (now - known.nanos() < IDLE_THRESHOLD.toNanos()
                || (known.blockedWrites() == null && now - known.checkedNanos() < IDLE_THRESHOLD.toNanos())) {
            return CompletableFuture.completedFuture(server.with(known.blockedWrites()));
        }
        return opened.connection().join().query(MYSQL_BLOCKED_WRITES).handle((rows, failure) -> {
            ServerStatus.BlockedWrites blockedWrites = failure == null ? blockedWrites(rows) : known.blockedWrites();
            idle.put(key, new Idle(known.position(), known.nanos(), now, blockedWrites));
            return server.with(blockedWrites);
        });
    }

    static ServerStatus.@Nullable BlockedWrites blockedWrites(List<Map<String, String>> rows) {
        return rows.stream()
                .map(row -> {
                    String state = row.getOrDefault("state", "");
                    Cause cause = state.contains("space")
                            ? Cause.FULL_DISK
                            : state.contains("semi-sync")
                                    ? Cause.SEMI_SYNC_ACK
                                    : state.contains("lock") ? Cause.LOCK : Cause.COMMIT;
                    return new ServerStatus.BlockedWrites(
                            cause,
                            Integer.parseInt(row.getOrDefault("clients", "1")),
                            Integer.parseInt(row.getOrDefault("seconds", "0")));
                })
                .reduce((one, other) -> new ServerStatus.BlockedWrites(
                        one.cause().compareTo(other.cause()) < 0 ? one.cause() : other.cause(),
                        one.clients() + other.clients(),
                        Math.max(one.seconds(), other.seconds())))
                .orElse(null);
    }

    private CompletableFuture<ServerStatus> probe(
            Opened opened, Duration maxAge, Function<ServerStatus, CompletableFuture<ServerStatus>> more) {
        CompletableFuture<ServerStatus> response = opened.connection()
                .thenCompose(connection -> protocol.probe(connection, maxAge))
                .thenCompose(more);
        // time out on the event loop, so that a stall of this node (load, GC pause) is not mistaken for a dead server
        loop.execute(() -> {
            long end = System.nanoTime() + timeout.toNanos();
            loop.schedule(
                    () -> response.completeExceptionally(
                            System.nanoTime() - end < STALL_THRESHOLD.toNanos()
                                    ? new TimeoutException()
                                    : new CancellationException("this node stalled during the probe")),
                    timeout.toMillis(),
                    TimeUnit.MILLISECONDS);
        });
        return response;
    }

    @Override
    public boolean isSameHost(HostPort server, String name) {
        if (server.host().equalsIgnoreCase(name)) {
            return true;
        }
        InetAddress first = known(server.host());
        InetAddress second = known(name);
        if (first != null && second == null) {
            second = aliases.computeIfAbsent(server, unused -> new Aliases()).get(name);
        }
        return first != null && first.equals(second);
    }

    /** The address of a host that this node connects to, or of an IP address. */
    private @Nullable InetAddress known(String host) {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        return literal == null ? addresses.get(host) : literal;
    }

    @Override
    public void forget(String host, int port) {
        idle.remove(host + " " + port);
        aliases.remove(new HostPort(host, port));
        Opened known = connections.remove(host + " " + port);
        if (known != null) {
            known.close();
        }
    }

    private CompletableFuture<SqlConnection> connect(String host, int port, Logins allowed) {
        DatabaseLogin login = allowed.at(new HostPort(host, port));
        if (login == null) {
            return CompletableFuture.failedFuture(new CancellationException("no administrator has named this server"));
        }
        return address(host).thenCompose(address -> {
            CompletableFuture<SqlConnection> result = new CompletableFuture<>();
            new Bootstrap()
                    .group(loop)
                    .channel(NioSocketChannel.class)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(timeout.toMillis()))
                    .handler(new ChannelInitializer<SocketChannel>() {
                        @Override
                        protected void initChannel(SocketChannel channel) {
                            protocol.connection(host, port, login, channel)
                                    .loggedIn
                                    .whenComplete((connection, failure) -> {
                                        if (failure == null) {
                                            result.complete(connection);
                                        } else {
                                            result.completeExceptionally(failure);
                                        }
                                    });
                            // a login that hangs
                            channel.eventLoop()
                                    .schedule(
                                            () -> result.isDone() ? channel : channel.close(),
                                            2 * timeout.toMillis(),
                                            TimeUnit.MILLISECONDS);
                        }
                    })
                    .connect(new InetSocketAddress(address, port))
                    .addListener(connected -> {
                        Throwable cause = connected.cause();
                        if (cause instanceof ChannelException) {
                            // this node has too many open files, for example
                            result.completeExceptionally(new CancellationException(
                                    "this node cannot open a connection: " + cause.getCause()));
                        } else if (cause != null) {
                            result.completeExceptionally(cause);
                        }
                    });
            return result;
        });
    }

    /** Falls back to the last known address, so that a slow DNS server does not make databases look dead. */
    private CompletableFuture<InetAddress> address(String host) {
        CompletableFuture<InetAddress> found = lookups.resolve(host, LOOKUP_TIMEOUT)
                .thenApply(all -> {
                    addresses.put(host, all.get(0));
                    return all.get(0);
                });
        InetAddress last = addresses.get(host);
        return last == null
                ? found.copy()
                        .orTimeout(timeout.toMillis() / 2, TimeUnit.MILLISECONDS)
                        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                                failure instanceof TimeoutException
                                        ? new CancellationException("the DNS lookup timed out")
                                        : failure))
                : found.copy()
                        .completeOnTimeout(last, STALE_ADDRESS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .exceptionally(failure -> last);
    }

    /**
     * Queries the status of a MySQL or MariaDB server.
     *
     * @param maxAge a master's replication status is queried at most ten times in this period
     */
    static CompletableFuture<ServerStatus> probeMySql(SqlConnection connection, Duration maxAge) {
        return select(connection, MYSQL_ROLE).thenCompose(rows -> {
            Map<String, String> role = rows.get(0);
            Map<String, String> settings = settings(role);
            boolean isMariaDb = role.getOrDefault("version", "").contains("MariaDB");
            boolean isGroup =
                    !settings.getOrDefault("group_replication_group_name", "").isEmpty();
            String statement = isGroup ? MYSQL_GROUP : isMariaDb ? "show all slaves status" : "show replica status";
            Long noSourceNanos = connection.noSourceNanos;
            if (noSourceNanos != null
                    && !isGroup
                    && isWritable(role)
                    && System.nanoTime() - noSourceNanos < maxAge.toNanos() / 10) {
                return CompletableFuture.completedFuture(mysqlServer(role, settings, List.of(), isMariaDb, false));
            }
            return select(connection, statement).handle((all, failure) -> {
                if (failure == null) {
                    List<Map<String, String>> sources = all.stream()
                            .filter(row -> !TEST_CHANNEL.equals(row.get("Connection_name"))
                                    && !TEST_CHANNEL.equals(row.get("Channel_Name")))
                            .toList();
                    connection.noSourceNanos = sources.isEmpty() ? System.nanoTime() : null;
                    return mysqlServer(role, settings, sources, isMariaDb, isGroup);
                }
                Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                throw new CompletionException(
                        cause instanceof ServerError error && ACCESS_DENIED_ERRORS.contains(error.code())
                                ? new ServerError(
                                        error.code(),
                                        "the user needs the privilege "
                                                + (isGroup
                                                        ? "select on performance_schema.replication_group_members"
                                                        : isMariaDb ? "slave monitor" : "replication client"))
                                : cause);
            });
        });
    }

    /** Runs a query and limits the size of the result, which is stored, compared and sent to the other nodes. */
    private static CompletableFuture<List<Map<String, String>>> select(SqlConnection connection, String sql) {
        return connection.query(sql).thenApply(rows -> {
            if (rows.size() > MAX_SOURCES) {
                throw new CompletionException(new ServerError("", "the server reports " + rows.size() + " sources"));
            }
            int gtids = 0;
            for (Map<String, String> row : rows) {
                row.replaceAll((column, text) -> GTIDS.contains(column) ? text : truncate(column, text));
                gtids += GTIDS.stream()
                        .mapToInt(column -> row.getOrDefault(column, "").length())
                        .sum();
            }
            if (gtids > MAX_GTIDS) {
                throw new CompletionException(
                        new ServerError("", "its GTIDs have " + gtids + " characters, more than " + MAX_GTIDS));
            }
            return rows;
        });
    }

    private static String truncate(String column, String text) {
        int max = column.equals("settings") ? MAX_SETTINGS : MAX_TEXT;
        String start = text.length() <= max ? text : text.substring(0, max);
        // in JSON, each would become six characters
        return start.chars().allMatch(each -> each >= ' ') ? start : start.replaceAll("\\p{Cntrl}", " ");
    }

    private static Map<String, String> settings(Map<String, String> role) {
        Map<String, String> settings = new HashMap<>();
        settings.put("version", role.getOrDefault("version", ""));
        settings.put("account", role.getOrDefault("account", ""));
        for (String each : role.getOrDefault("settings", "").split(" ")) {
            int end = each.indexOf('=');
            if (end > 0) {
                settings.put(each.substring(0, end), each.substring(end + 1));
            }
        }
        return settings;
    }

    private static ServerStatus mysqlServer(
            Map<String, String> role,
            Map<String, String> settings,
            List<Map<String, String>> rows,
            boolean isMariaDb,
            boolean isGroup) {
        String uuid = role.getOrDefault("uuid", "");
        List<Source> sources = isGroup
                ? rows.stream()
                        .filter(row -> !uuid.equals(row.get("member_id")) && !"OFFLINE".equals(row.get("member_state")))
                        .map(DatabaseProbe::primary)
                        .toList()
                : rows.stream().map(row -> mysqlSource(row, isMariaDb)).toList();
        String log = role.getOrDefault("log", "0");
        String position = role.getOrDefault("position", "").replace("\n", "");
        return new ServerStatus(
                        isMariaDb ? role.getOrDefault("id", "") : uuid,
                        role.getOrDefault("run", ""),
                        Integer.parseInt(log.substring(log.lastIndexOf('.') + 1)),
                        0,
                        isMariaDb ? GtidSet.ofMariaDb(position) : GtidSet.parse(position),
                        isMariaDb ? GtidSet.ofMariaDb(role.getOrDefault("history", "")) : GtidSet.NONE,
                        received(rows),
                        Integer.parseInt(role.getOrDefault("replicas", "-1")),
                        // a member that has lost the group's majority cannot commit
                        isWritable(role) && !(isGroup && rows.isEmpty()),
                        sources,
                        isGroup
                                ? List.of("belongs to Group Replication, which elects its own master")
                                : replicationBlockers(settings, rows, isMariaDb),
                        promotionBlockers(settings, rows),
                        List.of(),
                        null,
                        settings)
                .withFailoverWarnings();
    }

    private static List<String> replicationBlockers(
            Map<String, String> settings, List<Map<String, String>> sources, boolean isMariaDb) {
        Map<String, String> row = sources.isEmpty() ? Map.of() : sources.get(0);
        List<String> found = new ArrayList<>();
        if (sources.size() > 1
                || !(row.getOrDefault("Connection_name", "") + row.getOrDefault("Channel_Name", "")).isEmpty()) {
            found.add("uses multi-source replication or a named channel");
        }
        boolean hasGtids = isMariaDb
                ? sources.isEmpty() || !"No".equals(row.get("Using_Gtid"))
                : "ON".equals(settings.get("gtid_mode")) && (sources.isEmpty() || "1".equals(row.get("Auto_Position")));
        String version = settings.getOrDefault("version", "");
        if (isMariaDb && ServerStatus.isOlder(version, OLDEST_MARIADB)) {
            found.add("runs MariaDB " + version + ", which cannot be demoted to a replica; upgrade to " + OLDEST_MARIADB
                    + " or newer");
        }
        if (!hasGtids) {
            found.add("replicates without GTIDs");
        }
        return found;
    }

    private static List<String> promotionBlockers(Map<String, String> settings, List<Map<String, String>> sources) {
        Map<String, String> row = sources.isEmpty() ? Map.of() : sources.get(0);
        List<String> found = new ArrayList<>();
        if (!ServerStatus.isOn(settings.get("log_bin"))
                || !(ServerStatus.isOn(settings.get("log_slave_updates"))
                        || ServerStatus.isOn(settings.get("log_replica_updates")))) {
            found.add("does not write replicated transactions to a binary log (log_bin, log_slave_updates)");
        }
        if (FILTERS.stream().anyMatch(filter -> !row.getOrDefault(filter, "").isEmpty())) {
            found.add("has replication filters");
        }
        if (!row.getOrDefault("SQL_Delay", "0").equals("0")) {
            found.add("is a delayed replica (SQL_Delay)");
        }
        if (!row.getOrDefault("Last_SQL_Error", "").isEmpty()) {
            found.add("has an applier error: " + row.get("Last_SQL_Error"));
        }
        return found;
    }

    /**
     * The receiver's position in its source's binary log. Empty while it is reconnecting, but not if the operator has stopped it. Also
     * empty with several sources, because progress could not be attributed to one of them.
     */
    static String received(List<Map<String, String>> rows) {
        Map<String, String> row = rows.size() == 1 ? rows.get(0) : Map.of();
        String connection = row.getOrDefault("Slave_IO_Running", row.getOrDefault("Replica_IO_Running", ""));
        return connection.equals("Connecting")
                ? ""
                : row.getOrDefault("Master_Log_File", row.getOrDefault("Source_Log_File", ""))
                        + row.getOrDefault("Read_Master_Log_Pos", row.getOrDefault("Read_Source_Log_Pos", ""));
    }

    /** MariaDB 12 has more values than on and off. */
    private static boolean isWritable(Map<String, String> role) {
        return List.of("0", "OFF").contains(role.get("read_only"));
    }

    /** A replica whose applier is stopped without an error, for example during a backup, still counts as receiving. */
    static Source mysqlSource(Map<String, String> row, boolean isMariaDb) {
        String source = isMariaDb ? "Master_" : "Source_";
        String replica = isMariaDb ? "Slave_" : "Replica_";
        String receives = row.getOrDefault(replica + "IO_Running", "No");
        boolean isApplying = "Yes".equals(row.get(replica + "SQL_Running"));
        String retrieved = row.getOrDefault(isMariaDb ? "Gtid_IO_Pos" : "Retrieved_Gtid_Set", "")
                .replaceAll("\\s", "");
        return new Source(
                row.getOrDefault(source + (isMariaDb ? "Server_Id" : "UUID"), ""),
                row.getOrDefault(source + "Host", ""),
                Integer.parseInt(row.getOrDefault(source + "Port", "0")),
                receives.equals("Yes") && (isApplying || "0".equals(row.get("Last_SQL_Errno"))),
                !receives.equals("No"),
                isApplying,
                lag(row.get("Seconds_Behind_" + (isMariaDb ? "Master" : "Source"))),
                isMariaDb ? GtidSet.ofMariaDb(retrieved) : GtidSet.parse(retrieved),
                receives.equals("Yes")
                        ? row.getOrDefault("Last_SQL_Error", "")
                        : row.getOrDefault("Last_IO_Error", ""));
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
                Integer.parseInt(row.getOrDefault("member_port", "0")),
                "ONLINE".equals(row.get("member_state")));
    }

    private static ServerStatus postgresServer(Map<String, String> row) {
        if (!"t".equals(row.get("may_read"))) {
            throw new CompletionException(new ServerError("", "the user needs the role pg_read_all_stats"));
        }
        boolean isWritable = "t".equals(row.get("writable"));
        boolean isReceiving = "streaming".equals(row.get("status"));
        Source source = new Source(
                "",
                row.getOrDefault("sender_host", ""),
                Integer.parseInt(row.getOrDefault("sender_port", "0")),
                isReceiving,
                true,
                true,
                lag(row.get("lag")),
                GtidSet.NONE,
                "");
        String id = row.getOrDefault("id", "");
        return new ServerStatus(
                id,
                row.getOrDefault("run", ""),
                0,
                Integer.parseInt(row.getOrDefault("timeline", "0"), isWritable ? 16 : 10),
                GtidSet.parse(id + ":1-" + row.getOrDefault("position", "0")),
                GtidSet.NONE,
                row.getOrDefault("received", ""),
                Integer.parseInt(row.getOrDefault("replicas", "-1")),
                isWritable,
                isWritable ? List.of() : List.of(source),
                List.of(),
                List.of(),
                List.of(),
                null,
                Map.of());
    }

    @Override
    public void close() {
        connections.values().forEach(Opened::close);
        lookups.close();
        aliasLookups.close();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
