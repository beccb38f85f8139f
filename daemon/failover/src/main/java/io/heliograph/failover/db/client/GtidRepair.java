package io.heliograph.failover.db.client;

import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.ServerStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The statements that repair errant transactions. Each list of GTIDs comes from {@code GtidSet.singleGtids}. */
record GtidRepair(AdminSession admin) {

    private static final String COMMIT = "commit";
    private static final Duration ACK_DELAY = Duration.ofMillis(200);

    /** The leader does not read the master while an operation runs on it. */
    private static final Duration TIME_PER_ROUND = Duration.ofSeconds(1);

    /**
     * The server finishes this statement even if its client has gone, so a crash of the leader cannot leave the mode
     * off. It gives the applier five seconds to start. A running applier has no time limit, because the mode is checked
     * again when its transaction commits.
     */
    private static final String SUSPEND_STRICT_MODE = """
            begin not atomic
              declare polls bigint default 0;
              declare exit handler for sqlexception begin set global gtid_strict_mode = 1; resignal; end;
              set global gtid_strict_mode = 0;
              while @@global.gtid_binlog_pos regexp '(^|,)(%s)(,|$)'
                  and (polls < 100 or exists (select 1 from information_schema.processlist where command = 'Slave_SQL')) do
                set polls = polls + 1 + sleep(0.05);
              end while;
              set global gtid_strict_mode = 1;
            end""";

    /** What the admin user lacks for {@link #cover}, beyond its usual privileges. */
    MissingPrivileges missingPrivileges(List<String> gtids) throws ServerError, IOException {
        boolean isMySql = admin.flavor().hasUniqueId();
        String domain = isMySql ? "" : global("gtid_domain_id");
        boolean isOrdinary = gtids.stream()
                .allMatch(gtid -> isMySql
                        ? gtid.indexOf(':') == gtid.lastIndexOf(':')
                        : domainOf(gtid).equals(domain));
        return isOrdinary
                ? MissingPrivileges.NONE
                : admin.ofOwnAccount(Privileges.missing(
                        admin.session(), List.of(isMySql ? "TRANSACTION_GTID_TAG" : "BINLOG REPLAY")));
    }

    /** Uses another connection: a commit that waits for its ACK would keep the lock from the next leader. */
    void cover(List<String> gtids) throws ServerError, IOException {
        boolean isMySql = admin.flavor().hasUniqueId();
        String domain = isMySql ? "" : global("gtid_domain_id");
        try (ServerSession other = admin.connect()) {
            long end = System.nanoTime() + TIME_PER_ROUND.toNanos();
            for (String gtid : gtids) {
                if (isMySql) {
                    change(other, "set gtid_next = '" + gtid + "'");
                    other.post("begin");
                } else if (!domainOf(gtid).equals(domain)) {
                    domain = domainOf(gtid);
                    change(other, "set gtid_domain_id = " + domain);
                }
                change(other, isMySql ? COMMIT : AdminSession.NO_OP);
                if (System.nanoTime() > end) {
                    return;
                }
            }
        }
    }

    private void change(ServerSession other, String sql) throws ServerError, IOException {
        admin.checkGuard();
        admin.session(); // fails if another leader has taken the lock
        long begin = System.nanoTime();
        CompletableFuture<?> response = other.send(sql);
        // A replica that had this GTID when it connected is not sent it. Only a later transaction then brings the ACK.
        if (sql.equals(COMMIT) && !ServerSession.completesWithin(response, ACK_DELAY)) {
            admin.checkGuard();
            admin.writeNoOp();
        }
        try {
            admin.finish(other, sql, response, begin, AdminSession.TIMEOUT);
        } catch (IOException e) {
            throw new ServerError("", "commits are blocked (" + e.getMessage() + ")");
        }
    }

    /** Suspends the mode on another connection, because the next leader kills the connection that holds the lock. */
    void startApplierPast(List<String> gtids) throws ServerError, IOException {
        try (ServerSession other = admin.connect()) {
            if (isStrict()) {
                admin.checkGuard();
                other.post("set max_statement_time = 0");
                CompletableFuture<?> suspension = other.send(SUSPEND_STRICT_MODE.formatted(String.join("|", gtids)));
                long end = System.nanoTime() + AdminSession.TIMEOUT.toNanos();
                while (isStrict()) {
                    if (ServerSession.completesWithin(suspension, Duration.ofMillis(20)) || System.nanoTime() > end) {
                        other.await(suspension, Duration.ZERO);
                        throw new ServerError("", "gtid_strict_mode is still on");
                    }
                }
            }
            admin.change(admin.flavor().replication("start", "sql_thread", ""));
        }
    }

    private boolean isStrict() throws ServerError, IOException {
        return ServerStatus.isOn(global("gtid_strict_mode"));
    }

    private String global(String variable) throws ServerError, IOException {
        return admin.run("select @@global." + variable + " as value").get(0).getOrDefault("value", "");
    }

    private static String domainOf(String gtid) {
        return gtid.substring(0, gtid.indexOf('-'));
    }
}
