package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Measure;
import java.io.IOException;
import java.util.List;

/** What any node may do about the commits that hang on a master. Not thread-safe. */
record WaitingCommits(AdminSession admin) {

    /** Matches the sessions of the user who is logging in, although a user with {@code PROCESS} sees all. */
    static final String IS_OWN_USER = "locate(concat(user, '@'), user()) = 1";

    /**
     * MySQL keeps a killed session until its commit has its ACK. For exactly that long, the subquery has too many rows,
     * and so refuses the logins of its user.
     */
    private static final String RAISE_GATE = InitConnect.GATE.set(
            "while commits get no ACK",
            "set @heliograph_gate = (select null union all select null from information_schema.processlist"
                    + " where command = 'Killed' and " + IS_OWN_USER + " and " + Fencing.IS_COMMITTING + ")");

    /** Includes the idle sessions of those users, which could otherwise begin a commit just before a shutdown. */
    private static final String SESSIONS_OF_WAITING_USERS =
            """
            select id as id from information_schema.processlist
            where command not in ('Binlog Dump', 'Binlog Dump GTID', 'clone', 'Daemon', 'Killed')
              and (%1$s or not %2$s and user in (
                select distinct user from information_schema.processlist where command <> 'Killed' and %1$s))
            order by %3$s, %1$s limit %4$d""".formatted(Fencing.IS_COMMITTING, IS_OWN_USER, Fencing.WAITS_FOR_ACK, Fencing.MAX_CLIENTS);

    /** All that could still commit. MariaDB shows a cancelled commit as killed, although its client is connected. */
    private static final String SESSIONS_OF_STALLED_SERVER =
            """
            select id as id from information_schema.processlist
             where %1$s or not %2$s and user <> 'system user' and (state = 'Waiting for backup lock'
                   or id in (select trx_mysql_thread_id from information_schema.innodb_trx))
             order by %3$s, command = 'Killed' limit %4$d""".formatted(Fencing.IS_COMMITTING, IS_OWN_USER, Fencing.WAITS_FOR_ACK, 10 * Fencing.MAX_CLIENTS);

    /** Carries out {@link Inspection.IsSending}. */
    boolean isSending() throws ServerError, IOException {
        return !admin.run("select id from information_schema.processlist where command like 'Binlog Dump%'"
                        + " and state not like '%has sent all binlog%' limit 1")
                .isEmpty();
    }

    /** Carries out {@link Inspection.DisconnectWaitingUsers}. */
    int disconnectUsers() throws ServerError, IOException {
        if (!isBlocked()) {
            return 0;
        } else if (!admin.flavor().keepsKilledCommits()) {
            return new Fencing(admin).whileWritesQueue(() -> kill(SESSIONS_OF_WAITING_USERS));
        }
        if (!Measure.LOGIN_GATE.isOn(admin.last())) {
            admin.run(RAISE_GATE);
        }
        return kill(SESSIONS_OF_WAITING_USERS);
    }

    /** Carries out {@link Inspection.DisconnectStalledCommits}. */
    int disconnectStalled() throws ServerError, IOException {
        if (!admin.flavor().keepsKilledCommits()) {
            queueWritesUntilReadOnly();
        }
        return kill(SESSIONS_OF_STALLED_SERVER);
    }

    /**
     * A client that reconnects would join the group commit of a killed one, and be told of its success. The statement
     * waits for the stalled commits, and new writes wait behind it. It would end with its connection, so that stays
     * open. Each node keeps one.
     */
    private void queueWritesUntilReadOnly() throws ServerError, IOException {
        String readOnly = new Fencing(admin).readOnly();
        if (admin.run("select id from information_schema.processlist where info = '" + readOnly + "' and " + IS_OWN_USER
                        + " and locate(concat(substring_index(user(), '@', -1), ':'), host) = 1")
                .isEmpty()) {
            ServerSession other = admin.connect();
            other.post("set session lock_wait_timeout = 31536000, max_statement_time = 0");
            ServerSession.completesWithin(
                    other.send(readOnly).whenComplete((rows, failure) -> other.close()), Fencing.READ_ONLY_LOCK_DELAY);
        }
    }

    private int kill(String query) throws ServerError, IOException {
        List<String> sessions = ServerSession.ids(admin.run(query));
        admin.session().kill(sessions);
        return sessions.size();
    }

    /** Carries out {@link Inspection.RequestAck}. */
    boolean requestAck() throws ServerError, IOException {
        if (isBlocked()) {
            admin.writeNoOp();
        }
        return true;
    }

    private boolean isBlocked() {
        return admin.last().isWritable() && admin.last().waitingCommits() > 0;
    }
}
