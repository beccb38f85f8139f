package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Measure;
import java.io.IOException;
import java.util.List;

/** What a node without a quorum may do about the commits that wait for an ACK on a master. Not thread-safe. */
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
            order by %3$s, %1$s limit %4$d"""
                    .formatted(Fencing.IS_COMMITTING, IS_OWN_USER, Fencing.WAITS_FOR_ACK, Fencing.MAX_CLIENTS);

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
            return new Fencing(admin).whileWritesQueue(this::kill);
        }
        if (!Measure.LOGIN_GATE.isOn(admin.last())) {
            admin.run(RAISE_GATE);
        }
        return kill();
    }

    private int kill() throws ServerError, IOException {
        List<String> sessions = ServerSession.ids(admin.run(SESSIONS_OF_WAITING_USERS));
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
