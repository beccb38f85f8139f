package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.AdminSession.TIMEOUT;
import static io.heliograph.failover.db.client.ServerSession.quoted;

import io.heliograph.failover.db.CopyResult;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of {@code CLONE INSTANCE} into a server (MySQL manual, "Cloning Remote Data").
 *
 * <p><b>Lock:</b> its connection holds the user-level lock {@value #LOCK}, which a new leader leaves alone. The server
 * continues a clone whose client is gone, and keeps the lock until it ends.
 *
 * <p><b>Settings:</b> a clone needs {@code super_read_only} off. For as long as that may be so,
 * {@code clone_valid_donor_list} is set, so that any leader can undo the changes. Only {@code super_read_only = ON} is
 * persisted, and stays so: the events that come with a master's data must not run. A server with {@code --no-defaults}
 * or {@code persisted_globals_load = OFF} ignores that, and needs the setting among its options.
 *
 * <p><b>Threads:</b> {@link #run} blocks, possibly for hours; any thread may call {@link #close}.
 */
public final class MySqlClone implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MySqlClone.class);

    static final String LOCK = "heliograph-clone";

    /**
     * An entry of the donor list. It must outlast this node, but not the server's process, and MySQL has no global user
     * variables.
     */
    private static final String SCHEDULER_WAS_ON = "event-scheduler-was-on.invalid:1";

    /**
     * After this time, the server takes the lock from a node that is frozen or cut off, unless the clone is running.
     */
    private static final int IDLE_TIMEOUT_SECONDS = 30;

    private static final Duration CONNECTION_CHECK_INTERVAL = Duration.ofSeconds(10);

    /** The copy is complete, and the server shuts down instead of restarting. */
    private static final String NO_SUPERVISOR_ERROR = "3707";

    /**
     * @param login needs {@code BACKUP_ADMIN}
     * @param tls the options with which the recipient would replicate
     */
    public record Donor(HostPort address, ReplicationLogin login, SourceTls tls) {}

    private final AdminSession admin;
    private final Donor donor;

    private String connectionId = "";
    private boolean hasChangedSettings;
    private boolean hasStoppedApplier;

    public MySqlClone(HostPort recipient, DatabaseProbe probe, Donor donor) {
        this.admin = new AdminSession(recipient, probe, true);
        this.donor = donor;
    }

    /**
     * Erases the recipient, and copies the donor into it, unless the recipient is writable or differs from the
     * arguments. Call it once. After {@link CopyResult.Kind#UNKNOWN}, the clone may be running, and only
     * {@code Operation.StopClone} or a restart restores the settings.
     *
     * @param runId the {@link ServerStatus#runId} that the recipient must have
     * @param gtids every transaction that it may have
     * @param mayErase asked with the lock, before the first change and again before the last comparison; may block for
     *     a few seconds
     */
    public CopyResult run(String runId, GtidSet gtids, BooleanSupplier mayErase) {
        try {
            lock();
            check(runId, gtids, mayErase);
            prepare();
            check(runId, gtids, mayErase);
        } catch (ServerError e) {
            return undo(CopyResult.Kind.REFUSED, explain(e));
        } catch (IOException e) {
            return undo(CopyResult.Kind.OUTDATED, String.valueOf(e.getMessage()));
        }
        try {
            copy();
            return CopyResult.COMPLETED;
        } catch (ServerError e) {
            return e.code().equals(NO_SUPERVISOR_ERROR) ? CopyResult.COMPLETED : conclude(e);
        } catch (IOException e) {
            return new CopyResult(CopyResult.Kind.UNKNOWN, String.valueOf(e.getMessage()));
        }
    }

    private void lock() throws ServerError, IOException {
        admin.open().post("set session wait_timeout = " + IDLE_TIMEOUT_SECONDS);
        Map<String, String> row = admin.run("select get_lock('" + LOCK + "', 1) as done, connection_id() as id")
                .get(0);
        if (!"1".equals(row.get("done"))) {
            throw new NotSent("another clone into it is running");
        }
        connectionId = row.getOrDefault("id", "");
    }

    private void check(String runId, GtidSet gtids, BooleanSupplier mayErase) throws ServerError, IOException {
        if (!mayErase.getAsBoolean()) {
            throw new NotSent("the leader or the master has changed");
        }
        ServerStatus now = admin.refresh();
        if (!now.runId().equals(runId)) {
            throw new NotSent("it has restarted");
        } else if (now.isWritable()) {
            throw new NotSent("it has become writable");
        } else if (!gtids.contains(now.allTransactions())) {
            throw new NotSent("it has new transactions");
        } else if (now.sources().stream().anyMatch(ServerStatus.Source::isStarted)) {
            throw new NotSent("its receiver has been started");
        }
    }

    /** Stops whatever could write once {@code super_read_only} is off, and then turns that off. */
    private void prepare() throws ServerError, IOException {
        boolean isSchedulerOn = !admin.run("select 1 from dual where @@global.event_scheduler = 'ON'")
                        .isEmpty()
                || donorList(admin).contains(SCHEDULER_WAS_ON);
        hasChangedSettings = true;
        admin.set(
                "clone_valid_donor_list",
                "'" + quoted(donor.address().toString()) + (isSchedulerOn ? "," + SCHEDULER_WAS_ON : "") + "'");
        for (String option : List.of("ssl_ca", "ssl_cert", "ssl_key")) {
            String file = donor.tls().options().get(option);
            if (file != null && donor.tls().isEnabled()) {
                admin.set(
                        "clone_" + option,
                        "coalesce(nullif(@@global.clone_" + option + ", ''), '" + quoted(file) + "')");
            }
        }
        if (isSchedulerOn) {
            admin.set("event_scheduler", "off");
        }
        if (admin.last().sources().stream().anyMatch(ServerStatus.Source::isApplying)) {
            hasStoppedApplier = true;
            MySqlAdmin.stopReplication(admin);
        }
        new Fencing(admin).disconnectClients(TIMEOUT);
        admin.session().requireReleasedSockets();
        admin.change("set persist super_read_only = 1");
        admin.set("super_read_only", "0");
    }

    private void copy() throws ServerError, IOException {
        // without the clause, the server uses TLS if the donor offers it
        String tls =
                SourceOptions.orDefault(donor.tls(), admin, donor.address()).isEnabled() ? " require ssl" : "";
        String sql = "clone instance from '" + quoted(donor.login().user()) + "'@'"
                + quoted(donor.address().host()) + "':" + donor.address().port();
        ServerSession locked = admin.session();
        long begin = System.nanoTime();
        CompletableFuture<?> cloning =
                locked.send(sql + " identified by '" + quoted(donor.login().password()) + "'" + tls);
        LOG.info("{}: {}{}: started", admin.address(), sql, tls);
        boolean isWaiting = true;
        while (isWaiting) {
            isWaiting = !ServerSession.completesWithin(cloning, CONNECTION_CHECK_INTERVAL) && mayHoldLock();
        }
        admin.finish(locked, sql + tls, cloning, begin, TIMEOUT);
    }

    /** A firewall can drop a connection that is silent for hours, without telling this node. */
    private boolean mayHoldLock() {
        try (ServerSession other = admin.connect()) {
            return lockOwner(other).equals(connectionId);
        } catch (ServerError | IOException e) {
            return true;
        }
    }

    /** The same error can come before and after the data is dropped, so the server is asked how far it got. */
    private CopyResult conclude(ServerError failure) {
        try {
            boolean isUntouched = admin.run(
                            "select 1 from performance_schema.clone_status s, performance_schema.clone_progress p"
                                    + " where s.pid = connection_id() and p.state <> 'Not Started' limit 1")
                    .isEmpty();
            return isUntouched
                    ? undo(CopyResult.Kind.REFUSED, explain(failure))
                    : undo(CopyResult.Kind.FAILED, String.valueOf(failure.getMessage()));
        } catch (ServerError | IOException e) {
            return undo(CopyResult.Kind.FAILED, explain(failure));
        }
    }

    private String explain(ServerError refusal) {
        return refusal.getMessage()
                + switch (refusal.code()) {
                    case "1142", "1193", "1227", "1524" ->
                        "; the doctor command, with --rebuild, lists what is missing";
                    case "3862" ->
                        "; the user " + donor.login().user() + " must be able to log in to "
                                + donor.address() + " from " + admin.address().host()
                                + ", and needs BACKUP_ADMIN";
                    case "3864", "3865", "3866" -> "; choose another donor with --donor";
                    case "3867", "3868", "3869", "3870" ->
                        "; configure both servers alike: performance_schema.clone_status on " + admin.address()
                                + " names the difference";
                    case "3634" -> "; wait until the other clone has ended";
                    default -> "; the error log of " + admin.address() + " has the details";
                };
    }

    private CopyResult undo(CopyResult.Kind kind, String message) {
        try {
            if (hasChangedSettings) {
                restoreSettings(admin);
            }
            if (hasStoppedApplier && kind != CopyResult.Kind.FAILED) {
                admin.change(admin.flavor().replication("start", "sql_thread", ""));
            }
        } catch (ServerError e) {
            return new CopyResult(kind, message + "; its settings could not be restored: " + e.getMessage());
        } catch (IOException e) {
            return new CopyResult(CopyResult.Kind.UNKNOWN, message);
        }
        return new CopyResult(kind, message);
    }

    /** Carries out {@code Operation.StopClone}, on the connection that holds the reparent lock. */
    static void stop(AdminSession admin) throws ServerError, IOException {
        String owner = lockOwner(admin.session());
        if (!owner.isEmpty()) {
            admin.checkGuard();
            admin.session().kill(List.of(owner));
            admin.run("do get_lock('" + LOCK + "', 1), release_lock('" + LOCK + "')");
            if (!lockOwner(admin.session()).isEmpty()) {
                throw new ServerError("its clone has been killed, but has not ended yet");
            }
            LOG.info("{}: killed its clone", admin.address());
        }
        restoreSettings(admin);
    }

    private static void restoreSettings(AdminSession admin) throws ServerError, IOException {
        String donors = donorList(admin);
        if (donors.isEmpty()) {
            return;
        }
        // a server that an operator has made writable stays so
        admin.set("super_read_only", "@@global.read_only");
        if (donors.contains(SCHEDULER_WAS_ON)) {
            admin.set("event_scheduler", "on");
        }
        admin.set("clone_valid_donor_list", "default");
    }

    /** Empty without the plugin. */
    private static String donorList(AdminSession admin) throws ServerError, IOException {
        return admin.run("show global variables like 'clone_valid_donor_list'").stream()
                .map(row -> row.getOrDefault("Value", ""))
                .findFirst()
                .orElse("");
    }

    /** The id of the clone's connection; empty for none. */
    static String lockOwner(ServerSession session) throws ServerError, IOException {
        return session.run("select is_used_lock('" + LOCK + "') as owner", TIMEOUT)
                .get(0)
                .getOrDefault("owner", "");
    }

    /**
     * Closes the connection, so that {@link #run} returns. The server continues a clone that has begun. Does not block.
     */
    @Override
    public void close() {
        admin.close();
    }
}
