package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link Measure#COMMIT_WATCH} running on one MariaDB master.
 *
 * <p>MariaDB reports success for a whole group of commits if one of them is cancelled while it waits for its ACK. A
 * driver cancels over a new connection, so the {@link Measure#LOGIN_GATE} prevents that. The gate scans the process
 * list, which a healthy master cannot afford. It must be up before the first timeout of a client expires, even if no
 * node reaches the master any more. So the server itself raises it, in a statement that outlives its connection.
 *
 * <p>Each node runs that statement. One holds a lock and polls; the others wait for the lock. The holder ends when
 * semi-sync is off, or with the first ACK after a minute. Its node then repeats it, if it is still wanted.
 *
 * <p>Threads: any; no method blocks.
 */
final class CommitWatch {

    private static final Logger LOG = LoggerFactory.getLogger(CommitWatch.class);

    static final String LOCK = "'" + AdminSession.LOCK + " watch'";

    /** After a start, the probes need this long to show the statement. Also the pause after a failure. */
    private static final Duration START_TIME = Duration.ofSeconds(5);

    /** The statement is repeated only if a probe of the master has asked for it within this time. */
    private static final Duration DEMAND_TTL = Duration.ofSeconds(30);

    /** The last connections are the applications', and the reserved one is the operator's. */
    private static final int MAX_CONNECTIONS_PERCENT = 95;

    /**
     * Holds a login while its user has a session in a commit, until any commit gets an ACK. Refuses it after three
     * seconds. It needs no node to let logins in again, and any other error lets them pass.
     */
    private static final String GATE = """
            begin not atomic
              declare pauses int default 0;
              declare is_held bool default true;
              declare acks, first_acks text;
              begin
                declare exit handler for sqlexception set is_held = false;
                while is_held and pauses <= 60 do
                  do sleep(if(pauses = 0, 0, 0.05));
                  set acks = (select variable_value from information_schema.session_status
                    where variable_name = 'RPL_SEMI_SYNC_MASTER_YES_TX');
                  set first_acks = coalesce(first_acks, acks), pauses = pauses + 1;
                  set is_held = acks = first_acks and (pauses %% 10 <> 1 or exists (
                    select 1 from information_schema.processlist where %s and %s));
                end while;
              end;
              if is_held then
                signal sqlstate '08004' set message_text = 'heliograph: commits of this user wait for a semi-sync ACK';
              end if;
            end""".formatted(WaitingCommits.IS_OWN_USER, Fencing.IS_COMMITTING);

    /** The operator's global settings must not break the gate. */
    private static final String RAISE_GATE = InitConnect.GATE.set(
            "while commits get no ACK",
            "set statement sql_mode = '', max_statement_time = 0, tmp_memory_table_size = 16777216,"
                    + " tmp_disk_table_size = 1073741824 for execute immediate '" + ServerSession.quoted(GATE) + "'");

    /** The gate rises when four polls have seen commits wait since the last ACK, which takes 0.3 to 0.4 s. */
    private static final String WATCH =
            """
            begin not atomic
              declare due datetime default sysdate() + interval 1 minute;
              declare polls, waiting, acks, last_acks bigint;
              while @@global.rpl_semi_sync_master_enabled and sysdate() < due and polls is null do
                set polls = if(get_lock(%1$s, 2), if(%2$s, 4, 0), null);
              end while;
              watching: while @@global.rpl_semi_sync_master_enabled and polls is not null do
                select sum(if(variable_name like '%%SESSIONS', variable_value, 0)),
                       sum(if(variable_name like '%%TX', variable_value, 0))
                  into waiting, acks from information_schema.session_status
                  where variable_name in ('RPL_SEMI_SYNC_MASTER_WAIT_SESSIONS', 'RPL_SEMI_SYNC_MASTER_YES_TX');
                if acks <> last_acks and sysdate() >= due then leave watching; end if;
                set polls = if(acks <> last_acks, 0, polls) + (waiting > 0), last_acks = acks;
                if polls >= 4 and not %2$s then %3$s;
                elseif polls < 4 and %2$s then %4$s;
                end if;
                do sleep(0.1);
              end while;
              if polls is not null and %2$s then %4$s; end if;
              do release_lock(%1$s);
            end""".formatted(LOCK, InitConnect.GATE.position(), RAISE_GATE, InitConnect.GATE.remove());

    private final HostPort server;
    private final Supplier<CompletableFuture<ServerSession>> adminLogin;

    /** Null while this node runs no statement. */
    private @Nullable CompletableFuture<ServerSession> session;

    private long startedNanos = System.nanoTime() - START_TIME.toNanos();
    private long demandedNanos;
    private String lastError = "";

    CommitWatch(HostPort server, Supplier<CompletableFuture<ServerSession>> adminLogin) {
        this.server = server;
        this.adminLogin = adminLogin;
    }

    /** Call for each probe of a master that is to be watched. */
    synchronized void demand(ServerStatus status) {
        demandedNanos = System.nanoTime();
        // a firewall can drop the silent connection without telling this node
        boolean isRunning = session != null && Measure.COMMIT_WATCH.isOn(status);
        if (isRunning || isWithin(START_TIME, startedNanos) || status.usesConnections(MAX_CONNECTIONS_PERCENT)) {
            return;
        }
        close();
        CompletableFuture<ServerSession> login = adminLogin.get().thenApply(open -> {
            open.post(AdminSession.SESSION_SETTINGS + ", max_statement_time = 0, slow_query_log = 0");
            return open;
        });
        session = login;
        startedNanos = demandedNanos;
        run(login);
    }

    private void run(CompletableFuture<ServerSession> login) {
        long begin = System.nanoTime();
        login.thenCompose(open -> open.send(WATCH)).whenComplete((rows, failure) -> ended(login, begin, failure));
    }

    @SuppressWarnings("ReferenceEquality") // the same attempt
    private synchronized void ended(CompletableFuture<ServerSession> login, long begin, @Nullable Throwable failure) {
        if (login != session) {
            return;
        } else if (failure == null && !isWithin(DEMAND_TTL, begin) && isWithin(DEMAND_TTL, demandedNanos)) {
            run(login);
            return;
        }
        close();
        if (failure == null) {
            startedNanos -= START_TIME.toNanos(); // semi-sync was off, and may be on again at once
        } else if (failure.getCause() instanceof ServerError error
                && !error.code().equals(lastError)) {
            lastError = error.code();
            LOG.warn("{}: cannot watch for commits that get no ACK; retrying: {}", server, error.getMessage());
        }
    }

    private static boolean isWithin(Duration time, long sinceNanos) {
        return System.nanoTime() - sinceNanos < time.toNanos();
    }

    /** A statement that holds the lock continues on the server. */
    synchronized void close() {
        if (session != null) {
            session.thenAccept(ServerSession::close);
            session = null;
        }
    }
}
