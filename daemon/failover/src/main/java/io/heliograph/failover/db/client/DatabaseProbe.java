package io.heliograph.failover.db.client;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.heliograph.failover.db.CommitStall;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.Tables;
import io.heliograph.net.HostPort;
import io.heliograph.net.NameLookup;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Probes the servers of one type of database, over one persistent connection each. A server that hangs does not delay
 * the others.
 *
 * <p>Threads: any; no public method blocks. Futures can complete on the one event loop that serves all connections,
 * which callbacks must not block. DNS lookups have their own threads, with a separate pool for host names that the
 * servers report.
 */
public final class DatabaseProbe implements AutoCloseable {

    /** After this time without a DNS response, a host's last known address is used. */
    private static final Duration STALE_ADDRESS_TIMEOUT = Duration.ofMillis(200);
    /** Long, so that a slow DNS server does not cause repeated lookups. */
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration ADDRESS_TTL = Duration.ofSeconds(10);

    /** A probe that has lasted this many times its timeout has spent most of that time in this node. */
    private static final int STALL_FACTOR = 2;

    /** The hosts that replicas connect from, in the column {@code client}. */
    static final String MYSQL_REPLICA_HOSTS = """
            select left(host, char_length(host) - locate(':', reverse(host))) as client
            from information_schema.processlist where command like 'Binlog Dump%'""";

    /**
     * Each query needs different privileges, and may fail. A {@code client} row has only the replica's host, not its
     * port.
     */
    private static final List<String> MYSQL_REPLICAS =
            List.of("show /*M! slave hosts */ /*!80022 replicas */", """
            select other.member_host as Host, other.member_port as Port
            from performance_schema.replication_group_members other join performance_schema.replication_group_members self
            on self.member_id = @@global.server_uuid and self.member_role = 'PRIMARY' and other.member_id <> self.member_id""", MYSQL_REPLICA_HOSTS);

    private static final List<String> POSTGRES_REPLICAS = List.of(
            "select coalesce(host(client_addr), 'localhost') as client from " + StatusQueries.POSTGRES_STANDBYS);

    private static final String NO_HBA_ENTRY = "28000";

    /** Client addresses of a replica that runs on the same machine as its source. */
    private static final Set<String> LOCAL = Set.of("localhost", "127.0.0.1", "::1");
    /** Limits what a hostile server can make this node store. */
    private static final int MAX_REPLICAS = 100;

    private static final int MAX_SOURCE_NAMES = 50;

    /**
     * Name of the temporary replication channel that tests whether a server can connect to another one. It applies
     * nothing.
     */
    static final String TEST_CHANNEL = "heliograph";

    /**
     * The replicas that are connected to a server, as far as the user's privileges show them.
     *
     * @param count 0 if there are none, or if the privileges are missing
     * @param addresses unvalidated guesses of the form {@code host:port}: a replica can report a wrong host or none,
     *     and its connection does not reveal its listening port
     */
    public record Replicas(int count, List<String> addresses) {}

    private record Opened(CompletableFuture<SqlConnection> connection, long nanos) {

        boolean isUsable(Duration maxAge) {
            return System.nanoTime() - nanos < maxAge.toNanos() && isOpen();
        }

        /** Also true during the login. */
        boolean isOpen() {
            return !connection.isCompletedExceptionally()
                    && (!connection.isDone() || connection.join().isOpen());
        }

        void close() {
            connection.thenAccept(SqlConnection::close);
        }
    }

    private final boolean isMySql;
    private final Logins logins;
    private final Logins adminLogins;
    private final Duration timeout;
    private final Predicate<InetAddress> isLoopback;
    private final BinlogClients binlogClients;
    private final LastLogins lastLogins = new LastLogins();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("database-probe", true), NioIoHandler.newFactory());
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private final NameLookup lookups = new NameLookup(InetAddress::getAllByName);
    private final NameLookup sourceLookups = new NameLookup(InetAddress::getAllByName);
    private final Map<HostPort, Opened> connections = new ConcurrentHashMap<>();

    private final Map<HostPort, Headroom> headrooms = new ConcurrentHashMap<>();
    private final Map<HostPort, CommitWatch> watches = new ConcurrentHashMap<>();
    private volatile BiConsumer<HostPort, ServerRequest<Boolean>> maintenanceDue = (server, request) -> {};
    private volatile Predicate<HostPort> isManaged = server -> false;
    private volatile Consumer<HostPort> connectionLost = server -> {};
    private volatile Consumer<HostPort> greeted = server -> {};

    private final Map<HostPort, CommitStall> stalls = new ConcurrentHashMap<>();

    /**
     * The binary log filters of each server's last inspected process, by its run id. Only a restart changes them. A
     * probe does not query them: on MariaDB, the privilege also reveals all data, and the statement waits while commits
     * hang.
     */
    private final Map<HostPort, Map<String, Map<String, String>>> binlogFilters = new ConcurrentHashMap<>();

    /** The {@link Tables#settings} of each server's last listing. They outlast a restart, as the tables do. */
    private final Map<HostPort, Map<String, String>> tables = new ConcurrentHashMap<>();

    /** Last known address of each host that this node connects to. */
    private final Map<String, InetAddress> addresses = new ConcurrentHashMap<>();

    /**
     * Resolves the host names that replicas use for one server, one at a time, so that a hostile server delays only its
     * own cluster.
     */
    private final class SourceNames {
        private record Resolution(@Nullable InetAddress address, long nanos) {}

        private final Cache<String, Resolution> known = CacheBuilder.newBuilder()
                .concurrencyLevel(1)
                .maximumSize(MAX_SOURCE_NAMES)
                .build();
        private boolean isResolving;

        synchronized @Nullable InetAddress get(String name) {
            Resolution cached = known.getIfPresent(name);
            if (!isResolving && (cached == null || System.nanoTime() - cached.nanos() > ADDRESS_TTL.toNanos())) {
                isResolving = true;
                sourceLookups.resolve(name, LOOKUP_TIMEOUT).whenComplete((found, failure) -> put(name, found));
            }
            return cached == null ? null : cached.address();
        }

        private synchronized void put(String name, @Nullable List<InetAddress> found) {
            Resolution last = known.getIfPresent(name);
            InetAddress address = found != null ? found.get(0) : last == null ? null : last.address();
            known.put(name, new Resolution(address, System.nanoTime()));
            isResolving = false;
        }
    }

    private final Map<HostPort, SourceNames> sourceNames = new ConcurrentHashMap<>();

    DatabaseProbe(
            boolean isMySql, Logins logins, Logins adminLogins, Duration timeout, Predicate<InetAddress> isLoopback) {
        this.isLoopback = isLoopback;
        this.isMySql = isMySql;
        this.binlogClients = new BinlogClients(isMySql);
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
        return new DatabaseProbe(true, logins, adminLogins, timeout, InetAddress::isLoopbackAddress);
    }

    /** For PostgreSQL 13 and newer. */
    public static DatabaseProbe postgresql(Logins logins, Duration timeout) {
        return new DatabaseProbe(false, logins, logins, timeout, InetAddress::isLoopbackAddress);
    }

    /**
     * Probes a server over a persistent connection, which serves one probe at a time.
     *
     * @param maxAge reconnects if the connection is older, because a server that accepts no new connections can still
     *     respond on an old one. A master's replication status is queried at most ten times in this period
     * @return fails with {@link ServerError} if the server responds with an error; with {@link UnknownHostException} or
     *     {@link CancellationException} if this node could not probe it; with any other exception if it is unreachable
     */
    public CompletableFuture<ServerStatus> probe(HostPort server, Duration maxAge) {
        Opened opened = open(server, maxAge);
        CompletableFuture<ServerStatus> response = opened.connection()
                .thenComposeAsync(
                        connection -> status(server, connection, maxAge)
                                .thenCompose(status -> isMySql
                                        ? BlockedWriteQueries.addTo(
                                                status,
                                                connection,
                                                stalls.computeIfAbsent(server, unused -> new CommitStall()))
                                        : CompletableFuture.completedFuture(status)),
                        loop);
        return withTimeout(response).whenComplete((status, failure) -> {
            if (failure == null ? status.maxConnections() > 0 : isTooManyConnections(failure)) {
                observeConnections(server, status);
            }
            if (failure != null) {
                connections.remove(server, opened);
                opened.close();
            } else if (connections.containsKey(server)) {
                binlogClients.refresh(server, opened.connection().join(), status);
            }
        });
    }

    private Opened open(HostPort server, Duration maxAge) {
        return connections.compute(server, (unused, known) -> {
            if (known != null && known.isUsable(maxAge)) {
                return known;
            }
            return new Opened(replace(server, known), System.nanoTime());
        });
    }

    /**
     * Keeps the old connection if the server is full: a client would take its place, and the server could no longer be
     * monitored.
     */
    private CompletableFuture<SqlConnection> replace(HostPort server, @Nullable Opened old) {
        CompletableFuture<SqlConnection> next = connect(server, logins, old == null ? greeted : _ -> {});
        next.thenCompose(connection -> connection.lost).thenRun(() -> connectionLost.accept(server));
        if (old == null) {
            return next;
        }
        return next.handle((connection, failure) -> {
                    if (isTooManyConnections(failure) && old.isOpen()) {
                        return old.connection();
                    }
                    old.close();
                    return next;
                })
                .thenCompose(chosen -> chosen);
    }

    private static boolean isTooManyConnections(@Nullable Throwable failure) {
        return ServerError.hasCode(failure, ServerError.TOO_MANY_CONNECTIONS);
    }

    /** @param status null if the server was too full for the probe */
    private void observeConnections(HostPort server, @Nullable ServerStatus status) {
        Headroom headroom =
                headrooms.computeIfAbsent(server, unused -> new Headroom(server, () -> openSession(server, true)));
        if (!connections.containsKey(server)) {
            forget(server); // it was forgotten during the probe
        } else if (headroom.observe(status)) {
            maintenanceDue.accept(
                    server,
                    () -> (status == null && isManaged.test(server))
                            ? admitProbe(server, headroom)
                            : headroom.maintain());
        }
    }

    /**
     * Opens the connection for the next probes of a full server. Without them, a replaced master would not be fenced.
     * Blocks.
     */
    private boolean admitProbe(HostPort server, Headroom headroom) throws ServerError, IOException {
        DatabaseLogin login = logins.at(server);
        if (login == null) {
            return false;
        }
        return headroom.admit(login.user(), () -> {
            Opened opened = open(server, Duration.ofDays(1)); // a probe may have got in meanwhile
            return ServerSession.awaitLogin(opened.connection().thenApply(ServerSession::new))
                    .isOpen();
        });
    }

    /**
     * Calls the listener, on an I/O thread, with each blocking request that keeps a server accessible when it is full.
     *
     * @param managed whether the leader manages a server. No variable of any other is changed for a probe
     */
    public void onMaintenanceDue(Predicate<HostPort> managed, BiConsumer<HostPort, ServerRequest<Boolean>> listener) {
        isManaged = managed;
        maintenanceDue = listener;
    }

    /** Call for each probe of a MariaDB master that is to have the {@link Measure#COMMIT_WATCH}. */
    public void watchCommits(HostPort server, ServerStatus status) {
        watches.computeIfAbsent(server, unused -> new CommitWatch(server, () -> openSession(server, true)))
                .demand(status);
    }

    /** Null unless this is a MySQL or MariaDB server that has responded to a {@link #probe}. */
    @Nullable
    Headroom headroom(HostPort server) {
        return headrooms.get(server);
    }

    /** Like {@link #probe}, over a temporary connection, so that it can run concurrently with other probes. */
    public CompletableFuture<ServerStatus> probeOnce(HostPort server) {
        CompletableFuture<SqlConnection> connected = connect(server, logins);
        return withTimeout(connected.thenCompose(connection -> status(server, connection, Duration.ZERO)))
                .whenComplete((status, failure) -> connected.thenAccept(SqlConnection::close));
    }

    private CompletableFuture<ServerStatus> status(HostPort server, SqlConnection connection, Duration maxAge) {
        return isMySql
                ? StatusQueries.mysql(connection, maxAge, runId -> inspected(server, runId))
                : StatusQueries.postgresql(connection);
    }

    /** The settings that the admin user has read, and that every status of this server process includes. */
    Map<String, String> inspected(HostPort server, String runId) {
        Map<String, String> settings = new HashMap<>(tables.getOrDefault(server, Map.of()));
        settings.putAll(binlogFilters.getOrDefault(server, Map.of()).getOrDefault(runId, Map.of()));
        return settings;
    }

    /** Adds a listing to every later status. One that has timed out replaces no earlier one. */
    void rememberTables(HostPort server, Tables listing, boolean hasTimedOut) {
        tables.merge(server, listing.settings(), (earlier, later) -> hasTimedOut ? earlier : later);
    }

    void rememberBinlogFilters(HostPort server, String runId, Map<String, String> filters) {
        binlogFilters.put(server, Map.of(runId, filters));
    }

    public BinlogClients binlogClients() {
        return binlogClients;
    }

    /** Lists a server's {@link BinlogClients} now, over a temporary connection. Fails like {@link #probe}. */
    public CompletableFuture<List<BinlogClients.Client>> readBinlogClients(HostPort server) {
        CompletableFuture<SqlConnection> connected = connect(server, logins);
        return connected
                .thenCompose(connection -> binlogClients.read(connection, ServerStatus.UNKNOWN))
                .orTimeout(2 * timeout.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((clients, failure) -> connected.thenAccept(SqlConnection::close));
    }

    /** Whether this node would verify the certificate of a named server before it logs in. */
    public boolean verifies(HostPort server) {
        DatabaseLogin login = logins.at(server);
        return login != null && login.has(DatabaseTls.Mode.VERIFIED);
    }

    /** The user of the probes; empty for a server that no administrator has named. */
    String monitoringUser(HostPort server) {
        DatabaseLogin login = logins.at(server);
        return login == null ? "" : login.user();
    }

    public LastLogins lastLogins() {
        return lastLogins;
    }

    /** Classifies the exception of a failed probe. */
    public static Outcome<ServerStatus> outcomeOf(Throwable thrown) {
        Throwable cause = thrown.getCause();
        Throwable failure = thrown instanceof CompletionException && cause != null ? cause : thrown;
        boolean isNotSent = failure instanceof UnknownHostException || failure instanceof CancellationException;
        if (isRefusal(failure)) {
            return Outcome.refused();
        }
        if (failure instanceof RuntimeException && !isNotSent) {
            // a malformed response still shows that the server is reachable
            return Outcome.failed(Outcome.State.ERROR, ServerError.describeInvalid(failure));
        }
        boolean hasResponded = failure instanceof ServerError error && !error.isNotServing();
        return Outcome.failed(
                isNotSent ? Outcome.State.NOT_SENT : hasResponded ? Outcome.State.ERROR : Outcome.State.UNREACHABLE,
                failure instanceof TimeoutException ? "no response in time" : String.valueOf(failure.getMessage()));
    }

    static boolean isRefusal(Throwable failure) {
        return failure instanceof ConnectException && !(failure instanceof ConnectTimeoutException);
    }

    /**
     * Calls the listener, on an I/O thread, when a server closes the persistent connection: an early sign of a crash.
     */
    public void onConnectionLost(Consumer<HostPort> listener) {
        connectionLost = listener;
    }

    /** Calls the listener, on an I/O thread, when a server greets a persistent connection that renews no other. */
    public void onGreeted(Consumer<HostPort> listener) {
        greeted = listener;
    }

    /** Lists a server's replicas. Never fails: an error gives an empty result. */
    public CompletableFuture<Replicas> replicas(HostPort server) {
        CompletableFuture<SqlConnection> connected = connect(server, logins);
        CompletableFuture<List<Map<String, String>>> listed = connected.thenApply(connection -> List.of());
        for (String statement : isMySql ? MYSQL_REPLICAS : POSTGRES_REPLICAS) {
            listed = listed.thenCompose(rows -> connected
                    .join()
                    .query(statement)
                    .thenApply(
                            more -> Stream.concat(rows.stream(), more.stream()).toList())
                    .exceptionally(failure -> rows));
        }
        return listed.orTimeout(2 * timeout.toMillis(), TimeUnit.MILLISECONDS).handle((rows, failure) -> {
            connected.thenAccept(SqlConnection::close);
            return replicas(failure == null ? rows : List.of(), server);
        });
    }

    private static Replicas replicas(List<Map<String, String>> rows, HostPort source) {
        List<String> clients = values(rows, "client").toList();
        // most replicas listen on the same port as their source
        List<String> ports = Stream.concat(Stream.of(String.valueOf(source.port())), values(rows, "Port"))
                .distinct()
                .toList();
        Stream<String[]> reported = rows.stream()
                .filter(row -> row.containsKey("Port"))
                .map(row -> new String[] {row.getOrDefault("Host", ""), row.get("Port")});
        Stream<String[]> guessed =
                clients.stream().distinct().flatMap(client -> ports.stream().map(each -> new String[] {client, each}));
        List<String> addresses = Stream.concat(reported, guessed)
                .limit(MAX_REPLICAS)
                .map(each -> (LOCAL.contains(each[0]) ? source.host() : each[0]) + ":" + each[1])
                .distinct()
                .toList();
        return new Replicas(Math.max(clients.size(), rows.size() - clients.size()), addresses);
    }

    private static Stream<String> values(List<Map<String, String>> rows, String column) {
        return rows.stream().flatMap(row -> Stream.ofNullable(row.get(column)));
    }

    /**
     * Opens a separate connection to a MySQL or MariaDB server, with the admin or the monitoring login. Fails like
     * {@link #probe}.
     */
    CompletableFuture<ServerSession> openSession(HostPort server, boolean isAdmin) {
        return connect(server, isAdmin ? adminLogins : logins).thenApply(ServerSession::new);
    }

    /** An error after a long stall of this node proves nothing: the server may have stopped waiting for the login. */
    private CompletableFuture<ServerStatus> withTimeout(CompletableFuture<ServerStatus> response) {
        long stalledAt = System.nanoTime() + STALL_FACTOR * timeout.toNanos();
        ServerTimeout.limit(response, timeout, loop);
        return response.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                System.nanoTime() - stalledAt < 0
                                || failure instanceof TimeoutException
                                || failure.getCause() instanceof TimeoutException
                        ? failure
                        : new CancellationException("this node stalled during the probe")));
    }

    /**
     * Whether a server and a host name resolve to the same IP address. Uses cached addresses, and refreshes them in the
     * background.
     */
    public boolean isSameHost(HostPort server, String name) {
        if (server.host().equalsIgnoreCase(name)) {
            return true;
        }
        InetAddress first = known(server.host());
        InetAddress second = known(name);
        if (first != null && second == null) {
            second = sourceNames
                    .computeIfAbsent(server, unused -> new SourceNames())
                    .get(name);
        }
        return first != null && first.equals(second);
    }

    /** The names by which another server may know the host of this one. Blocks for a reverse lookup. */
    List<String> namesOf(HostPort server) {
        InetAddress address = known(server.host());
        return address == null
                ? List.of(server.host())
                : List.of(server.host(), NetUtil.toAddressString(address), address.getCanonicalHostName());
    }

    /** The address of a host that this node connects to, or of an IP address. */
    private @Nullable InetAddress known(String host) {
        InetAddress address = addresses.get(host);
        return address == null ? NetUtil.createInetAddressFromIpAddressString(host) : address;
    }

    /** Closes the connections to a server that is no longer monitored, and lifts its measures. */
    public void forget(HostPort server) {
        stalls.remove(server);
        binlogClients.forget(server);
        lastLogins.forget(server);
        binlogFilters.remove(server);
        tables.remove(server);
        sourceNames.remove(server);
        CommitWatch watch = watches.remove(server);
        if (watch != null) {
            watch.close();
        }
        Headroom headroom = headrooms.remove(server);
        if (headroom != null) {
            headroom.liftMeasuresAndClose();
        }
        Opened known = connections.remove(server);
        if (known != null) {
            known.close();
        }
    }

    private CompletableFuture<SqlConnection> connect(HostPort server, Logins allowed) {
        return connect(server, allowed, _ -> {});
    }

    private CompletableFuture<SqlConnection> connect(HostPort server, Logins allowed, Consumer<HostPort> onGreeting) {
        DatabaseLogin login = allowed.at(server);
        if (login == null) {
            return CompletableFuture.failedFuture(new CancellationException(
                    "no administrator has named this server, or it lies in an admitted range and this node has no ca"));
        }
        DatabaseLogin withoutTls = new DatabaseLogin(login.user(), login.password(), null, login.trustsKeys());
        return address(server.host())
                .thenCompose(address -> logIn(server, address, login, onGreeting)
                        .exceptionallyCompose(failure -> login.has(DatabaseTls.Mode.OPTIONAL) && isTlsUnusable(failure)
                                ? logIn(server, address, withoutTls, onGreeting)
                                : CompletableFuture.failedFuture(failure)))
                .whenComplete((connection, failure) -> lastLogins.record(server, connection, failure));
    }

    /** A server can offer only obsolete protocols, and {@code pg_hba.conf} can admit a user only without TLS. */
    private static boolean isTlsUnusable(Throwable failure) {
        return ServerError.hasCode(failure, ServerError.TLS_FAILED) || ServerError.hasCode(failure, NO_HBA_ENTRY);
    }

    private CompletableFuture<SqlConnection> logIn(
            HostPort server, InetAddress address, DatabaseLogin login, Consumer<HostPort> onGreeting) {
        SqlConnection connection = isMySql
                ? new MySqlConnection(server, isLoopback.test(address), login)
                : new PostgresConnection(server, isLoopback.test(address), login);
        connection.greeted.thenRun(() -> onGreeting.accept(server));
        ChannelFuture connecting = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, 0)
                .handler(connection)
                .connect(new InetSocketAddress(address, server.port()));
        CompletableFuture<Boolean> established = new CompletableFuture<>();
        ServerTimeout.limit(established, timeout, loop);
        established.exceptionally(connection.loggedIn::completeExceptionally);
        connecting.addListener(connected -> {
            established.complete(true);
            Throwable cause = connected.cause();
            if (cause instanceof ChannelException) {
                // this node has too many open files, for example
                cause = new CancellationException("this node cannot open a connection: " + cause.getCause());
            }
            if (cause != null) {
                connection.loggedIn.completeExceptionally(cause);
            }
        });
        ServerTimeout.limit(connection.loggedIn, timeout.multipliedBy(2), loop);
        connection.loggedIn.whenComplete((open, failure) -> {
            if (failure instanceof TimeoutException) {
                connecting.channel().close();
            }
        });
        return connection.loggedIn;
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

    @Override
    public void close() {
        connections.values().forEach(Opened::close);
        headrooms.values().forEach(Headroom::close);
        watches.values().forEach(CommitWatch::close);
        lookups.close();
        sourceLookups.close();
        if (!isClosed.getAndSet(true)) {
            // A shutdown aborts the connections before it runs the queued tasks, which end them properly.
            loop.execute(() -> loop.shutdownGracefully(0, 1, TimeUnit.SECONDS));
        }
    }
}
