package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.AdminSession.STATEMENT_TIMEOUT;
import static io.heliograph.failover.db.client.AdminSession.TIMEOUT;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.kv.ServerText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the writes of a server: makes it read-only, finds the clients that still commit, and kills them. Not
 * thread-safe.
 */
final class Fencing {

    private static final Logger LOG = LoggerFactory.getLogger(Fencing.class);
    /**
     * After this time, a pending {@code set global read_only} has taken its lock, so that new writes queue behind it.
     */
    static final Duration READ_ONLY_LOCK_DELAY = Duration.ofMillis(200);

    /** Maximum number of client connections per query of the process list. */
    static final int MAX_CLIENTS = 1_000;

    /**
     * Matches a client that waits for a semi-sync ACK. With group commit, one client waits on behalf of its whole
     * group.
     */
    static final String WAITS_FOR_ACK = "state like 'Waiting for semi-sync%'";

    static final String IS_COMMITTING = "user <> 'system user' and (" + WAITS_FOR_ACK
            + " or state in ('Commit', 'waiting for handler commit', 'Waiting for prior transaction to commit'))";

    /** Matches the connection of a fence while its {@code set global read_only} waits. */
    private static final String QUEUES_WRITES =
            "id = is_used_lock('" + AdminSession.LOCK + "') and state like 'Waiting for %'";

    /** Such a thread delays {@code read_only}. One that was killed between two statements does not. */
    private static final String ROLLS_BACK_STATEMENT = "info is not null and id in"
            + " (select trx_mysql_thread_id from information_schema.innodb_trx where trx_state = 'ROLLING BACK')";

    /** The server renews {@code innodb_trx} only if no client has read it for 100 ms. */
    private static final Duration ROLLBACK_POLL_INTERVAL = Duration.ofMillis(250);

    /** The time for which a fence queues the writes of a semi-sync master. It outlasts all other steps of the fence. */
    private static final Duration QUEUE_TIME = STATEMENT_TIMEOUT.multipliedBy(3);

    /**
     * A busy application writes again within this time of being disconnected. The periodic probes find a slower one.
     */
    private static final Duration RECONNECT_TIME = Duration.ofMillis(250);

    /** MariaDB normally completes the commits of killed clients within this time. */
    private static final Duration KILLED_COMMIT_TIME = Duration.ofSeconds(1);

    private static final Duration DISCONNECT_INTERVAL = Duration.ofMillis(50);
    private static final Duration DISCONNECT_TIME = Duration.ofMillis(800);

    private static final String LOCK_WAIT_TIMEOUT_ERROR = "1205";

    private final AdminSession admin;
    /** Clients that were committing at the previous call of {@link #committingClient}. */
    private Set<String> committing = Set.of();

    Fencing(AdminSession admin) {
        this.admin = admin;
    }

    String readOnly() {
        return "set global " + admin.flavor().readOnlyVariable() + " = 1";
    }

    /**
     * Makes the master read-only. Fails if a running statement delays that for a second, because other writes queue
     * meanwhile.
     *
     * @return the time since the statement was sent
     */
    Duration demote() throws ServerError, IOException {
        admin.checkGuard();
        ServerSession locked = admin.session();
        long begin = System.nanoTime();
        locked.post("set session lock_wait_timeout = 1");
        CompletableFuture<?> settingReadOnly = locked.send(readOnly());
        locked.post(AdminSession.SESSION_SETTINGS);
        var commits = findCommits();
        try {
            admin.finish(locked, readOnly(), settingReadOnly, begin, TIMEOUT);
        } catch (ServerError e) {
            throw e.code().equals(LOCK_WAIT_TIMEOUT_ERROR) ? new ServerError(e.code(), demotionBlocker()) : e;
        }
        committingClient(commits);
        return Duration.ofNanos(System.nanoTime() - begin);
    }

    /**
     * Describes what blocks {@link #demote}: the connection with the longest-running statement, or a table that an idle
     * one has locked.
     */
    private String demotionBlocker() {
        try {
            return Stream.concat(
                            admin
                                    .run("select id as id, concat(user, '@', host) as client, time as seconds"
                                            + " from information_schema.processlist where command = 'Query' and time >= 1"
                                            + " and state not like 'Waiting for%' and user <> 'system user'"
                                            // another node's commit watch waits for its turn
                                            + " and not (state = 'User lock' and " + WaitingCommits.IS_OWN_USER + ")"
                                            + " and id <> connection_id() order by time desc limit 1")
                                    .stream()
                                    .map(row -> "connection " + shown(row, "id") + " (" + shown(row, "client")
                                            + ") has run a statement for " + shown(row, "seconds") + " s"),
                            admin.run("show open tables where in_use > 0").stream()
                                    .map(row -> "a connection has locked " + shown(row, "Database") + "."
                                            + shown(row, "Table")))
                    .findFirst()
                    .orElse("a long-running statement blocks it");
        } catch (ServerError | IOException e) {
            return "a long-running statement blocks it";
        }
    }

    /** A name or number, for a message. */
    private static String shown(Map<String, String> row, String column) {
        return ServerText.name(row.getOrDefault(column, ""));
    }

    /** Carries out {@link Operation.FindCommittingClient}. */
    String findCommittingClient() throws ServerError, IOException {
        return committingClient(findCommits());
    }

    private CompletableFuture<List<Map<String, String>>> findCommits() throws ServerError, IOException {
        return !admin.flavor().canBypassReadOnly()
                ? CompletableFuture.completedFuture(List.of())
                : admin.session()
                        .send("select concat(user, '@', host) as client from information_schema.processlist"
                                + " where command = 'Query' and state like 'Commit%' and user <> 'system user'");
    }

    /**
     * A client that commits despite {@code read_only}; empty if none was seen. A commit seen by two consecutive calls
     * was not rejected.
     */
    private String committingClient(CompletableFuture<List<Map<String, String>>> commits)
            throws ServerError, IOException {
        Set<String> before = committing;
        committing = admin.session().await(commits, TIMEOUT).stream()
                .map(row -> shown(row, "client"))
                .collect(Collectors.toSet());
        return committing.stream().filter(before::contains).findFirst().orElse("");
    }

    /**
     * Makes a former master read-only, and kills its client connections. Commits that wait for a semi-sync ACK block
     * {@code read_only}, so their clients are killed once no new write can start. Semi-sync stays on until then:
     * turning it off would report these commits as successful, although no replica has them.
     *
     * @return see {@link Operation.Fence}
     */
    long fence(boolean blocksAllUsers) throws ServerError, IOException {
        if (blocksAllUsers && admin.flavor().canBypassReadOnly() && admin.last().fencingAcks() == 0) {
            Measures.blockCommits(admin);
            admin.refresh();
        }
        CompletableFuture<Long> withoutAck = new CompletableFuture<>();
        makeReadOnlyAndKillClients(withoutAck);
        if (admin.flavor().canBypassReadOnly()) {
            GtidSet fenced = admin.refresh().originated();
            LockSupport.parkNanos(RECONNECT_TIME.toNanos());
            if (!fenced.contains(admin.refresh().originated())) {
                throw new ServerError(
                        "", "a client with READ ONLY ADMIN still writes, although the server is read-only");
            }
        }
        return withoutAck.getNow(-1L);
    }

    /** Does not wait for the response, so that the query shares a round trip with the kills that follow it. */
    private void readCommitsWithoutAck(ServerSession via, CompletableFuture<Long> result) {
        var unused = via.send("show global status where variable_name in ('"
                        + admin.last().semiSyncVariable(true, "no_tx") + "', '"
                        + admin.last().semiSyncVariable(true, "no_times") + "')")
                .thenApply(rows -> Long.parseLong(rows.get(0).getOrDefault("Value", ""))
                        + Long.parseLong(rows.get(1).getOrDefault("Value", "")))
                .exceptionally(failure -> -1L)
                .thenAccept(result::complete);
    }

    private void makeReadOnlyAndKillClients(CompletableFuture<Long> withoutAck) throws ServerError, IOException {
        ServerSession locked = admin.session();
        admin.checkGuard();
        long begin = System.nanoTime();
        if (admin.last().isSemiSyncMaster()) {
            locked.post("set session lock_wait_timeout = " + QUEUE_TIME.toSeconds());
        }
        CompletableFuture<?> settingReadOnly = locked.send(readOnly());
        locked.post(AdminSession.SESSION_SETTINGS);
        Duration timeout = STATEMENT_TIMEOUT;
        try (ServerSession other = admin.connect()) {
            ServerSession.completesWithin(settingReadOnly, READ_ONLY_LOCK_DELAY);
            // asked before the kills, because a client that reconnects after them must find the queue
            boolean areWritesQueued =
                    !settingReadOnly.isDone() && admin.last().isSemiSyncMaster() && hasThread(other, QUEUES_WRITES);
            // the clients of a server that stays writable would only reconnect
            if (!settingReadOnly.isCompletedExceptionally()) {
                killClients(other, TIMEOUT, () -> readCommitsWithoutAck(other, withoutAck));
            }
            if (!settingReadOnly.isDone() && admin.last().isSemiSyncMaster()) {
                timeout = TIMEOUT; // when a stalled disk returns, only the next attempt ends its commits
                killCommittingClients(other);
                if (!admin.flavor().keepsKilledCommits()) {
                    // semi-sync should stay on, because it also blocks the clients that read_only lets through
                    ServerSession.completesWithin(settingReadOnly, KILLED_COMMIT_TIME);
                }
                // commits that wait for a stalled disk instead must still find semi-sync on when it returns
                if (areWritesQueued
                        && awaitRollbacks(other, settingReadOnly, begin + STATEMENT_TIMEOUT.toNanos())
                        && hasThread(other, WAITS_FOR_ACK)
                        // if the statement has ended, it may have failed, and the server may still be writable
                        && !settingReadOnly.isDone()) {
                    releaseKilledCommits(other, settingReadOnly);
                }
            }
        } finally {
            admin.finish(locked, readOnly(), settingReadOnly, begin, timeout);
        }
    }

    /**
     * Keeps the writes queued while a killed statement rolls back, which can take hours. Between two attempts of a
     * fence, they reach their commits, and become errant.
     *
     * @param end by {@link System#nanoTime}
     * @return false if that time came first, or {@code settingReadOnly} ended meanwhile
     */
    private boolean awaitRollbacks(ServerSession via, CompletableFuture<?> settingReadOnly, long end)
            throws ServerError, IOException {
        while (hasThread(via, ROLLS_BACK_STATEMENT)) {
            admin.checkGuard();
            if (System.nanoTime() > end || ServerSession.completesWithin(settingReadOnly, ROLLBACK_POLL_INTERVAL)) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasThread(ServerSession via, String condition) throws ServerError, IOException {
        return !via.run("select id from information_schema.processlist where " + condition + " limit 1", TIMEOUT)
                .isEmpty();
    }

    /**
     * Turns semi-sync off. Only the pending statement then keeps the queued writes from succeeding without an ACK, so
     * semi-sync returns before that statement can time out.
     */
    private void releaseKilledCommits(ServerSession via, CompletableFuture<?> settingReadOnly)
            throws ServerError, IOException {
        String semiSync = "set global " + admin.last().semiSyncVariable(true, "enabled");
        admin.checkGuard();
        try {
            admin.finish(via, semiSync + " = 0", via.send(semiSync + " = 0"), System.nanoTime(), STATEMENT_TIMEOUT);
            ServerSession.completesWithin(settingReadOnly, TIMEOUT);
        } finally {
            if (settingReadOnly.state() != Future.State.SUCCESS) {
                restoreSemiSync(via, semiSync + " = 1");
            }
        }
    }

    /** Carries out {@link Operation.DisconnectClients}. */
    void disconnectWhileWriting() throws ServerError, IOException {
        long end = System.nanoTime() + DISCONNECT_TIME.toNanos();
        GtidSet before;
        do {
            before = admin.last().position();
            whileWritesQueue(() -> killClients(admin.session(), TIMEOUT));
            LockSupport.parkNanos(DISCONNECT_INTERVAL.toNanos());
        } while (System.nanoTime() < end && !admin.refresh().position().equals(before));
    }

    /**
     * Runs kills while no write can begin on a MariaDB semi-sync master. Otherwise a client that has just reconnected
     * could join the group commit of a killed one, and be told of its success. The lock ends with its connection, and
     * times out if a long statement delays it.
     */
    <T> T whileWritesQueue(ServerRequest<T> kills) throws ServerError, IOException {
        if (admin.flavor().keepsKilledCommits() || !admin.last().isSemiSyncMaster()) {
            return kills.send();
        }
        try (ServerSession other = admin.connect()) {
            other.post("set session lock_wait_timeout = 2, wait_timeout = 2");
            ServerSession.completesWithin(other.send("flush tables with read lock"), READ_ONLY_LOCK_DELAY);
            return kills.send();
        }
    }

    /**
     * After a failed fence, the server may still be writable, and only semi-sync keeps it from acknowledging commits.
     *
     * @param via is closed afterwards; the queued clients may have left no room for a new connection
     */
    private void restoreSemiSync(ServerSession via, String sql) {
        try (ServerSession other = via.isOpen() ? via : admin.connect()) {
            admin.finish(other, sql, other.send(sql), System.nanoTime(), STATEMENT_TIMEOUT);
        } catch (ServerError | IOException e) {
            LOG.warn("{} may be writable without semi-sync: {} failed: {}", admin.address(), sql, e.getMessage());
        }
    }

    /**
     * Kills clients until none is committing. MySQL disconnects them at once, but keeps their threads until semi-sync
     * is off.
     */
    void killCommittingClients(ServerSession via) throws ServerError, IOException {
        long end = System.nanoTime() + STATEMENT_TIMEOUT.toNanos();
        String waiting = "select id from information_schema.processlist where " + IS_COMMITTING
                + (admin.flavor().keepsKilledCommits() ? " and command <> 'Killed'" : "") + " limit 1";
        while (!via.run(waiting, TIMEOUT).isEmpty()) {
            if (System.nanoTime() > end) {
                throw new ServerError("", "clients are still waiting for their commits");
            }
            killClients(via, TIMEOUT);
        }
    }

    /**
     * As {@link #killClients}, for a read-only server: a client that stays connected cannot write, and must not keep it
     * from rejoining.
     */
    boolean disconnectClients(Duration time) throws ServerError, IOException {
        try {
            return admin.last().waitingCommits() > 0
                    ? whileWritesQueue(() -> killClients(admin.session(), time))
                    : killClients(admin.session(), time);
        } catch (ServerError e) {
            LOG.warn("{}: {}", admin.address(), e.getMessage());
            return true;
        }
    }

    /**
     * Kills all client connections, except those that replicate, clone or probe. The leader of a group commit is killed
     * last; otherwise MariaDB reports success to the rest of the group.
     * @return false if the time ran out first
     * @throws ServerError if it may not kill a client, after it has killed the others
     */
    private boolean killClients(ServerSession via, Duration time) throws ServerError, IOException {
        return killClients(via, time, () -> {});
    }

    private boolean killClients(ServerSession via, Duration time, Runnable beforeKills)
            throws ServerError, IOException {
        int killed = 0;
        long end = System.nanoTime() + time.toNanos();
        List<String> clients;
        do {
            clients = ServerSession.ids(via.run(
                    "select id from information_schema.processlist where id <> connection_id()"
                            // each statement of the fence passes through the state "Commit"
                            + " and not id <=> is_used_lock('" + AdminSession.LOCK + "')"
                            + " and command not in ('Binlog Dump', 'Binlog Dump GTID', 'clone', 'Daemon', 'Killed')"
                            + " and (user not in ('system user', 'event_scheduler', substring_index(user(), '@', 1))"
                            + " and not " + admin.probeSqlFilter()
                            // includes a no-op transaction of this node that timed out
                            + " or " + IS_COMMITTING + ")"
                            + " order by " + WAITS_FOR_ACK + " limit " + MAX_CLIENTS,
                    TIMEOUT));
            if (!clients.isEmpty()) {
                admin.checkGuard();
                beforeKills.run();
                via.kill(clients);
            }
            killed += clients.size();
        } while (clients.size() == MAX_CLIENTS && System.nanoTime() < end);
        LOG.debug("{}: ended {} client connections", admin.address(), killed);
        return clients.size() < MAX_CLIENTS;
    }
}
