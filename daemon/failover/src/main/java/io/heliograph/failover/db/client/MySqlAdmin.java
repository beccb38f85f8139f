package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.AdminSession.STATEMENT_TIMEOUT;
import static io.heliograph.failover.db.client.AdminSession.TIMEOUT;

import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.RoleSettings;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link Operation}s on one MySQL or MariaDB server, while it holds that server's lock. The changes of replication
 * are here; {@code Fencing} and {@code ScheduledEvents} have the others, and {@code AdminSession} has the lock.
 *
 * <p><b>Threads:</b> methods are synchronized and block, except {@link #last} and {@link #close}.
 */
public final class MySqlAdmin implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MySqlAdmin.class);

    /** Between two checks whether a stopping applier waits for the rest of a partial transaction. */
    private static final Duration APPLIER_POLL_INTERVAL = Duration.ofMillis(200);

    /** Between two checks whether a new master has its semi-sync replicas. Each costs MySQL some milliseconds. */
    private static final Duration REPLICA_POLL_INTERVAL = Duration.ofMillis(8);

    private static final Duration RECEIVER_HEAD_START = Duration.ofMillis(60);

    private static final String ACCESS_DENIED_ERROR = "1227";
    private static final String BACKUP_LOCK_ERROR = "3857";

    private final AdminSession admin;
    private final Fencing fencing;
    private final ScheduledEvents events;
    private final DatabaseProbe probe;
    private final Supplier<@Nullable ReplicationLogin> replication;

    /** @param replication supplies the replication user, or null if this node has none */
    public MySqlAdmin(HostPort address, DatabaseProbe probe, Supplier<@Nullable ReplicationLogin> replication) {
        this.admin = new AdminSession(address, probe, true);
        this.fencing = new Fencing(admin);
        this.events = new ScheduledEvents(admin);
        this.probe = probe;
        this.replication = replication;
    }

    /**
     * Queries the server's status, after connecting and taking the lock if necessary. Disconnects after a failure.
     *
     * @throws IOException also once after the connection that held the lock was closed: the next leader may have taken
     *     the lock, and the caller must confirm its leadership before it takes the lock back
     */
    public synchronized ServerStatus status() throws ServerError, IOException {
        return admin.status();
    }

    /** The result of the last successful probe. */
    public ServerStatus last() {
        return admin.last();
    }

    /** Closes the connection for good, and so ends a running operation. Does not block. */
    @Override
    public void close() {
        admin.close();
    }

    /**
     * Runs an operation on the connection of the last {@link #status}, and relies on that status. Never reconnects. If
     * a statement is denied, the error ends with the {@code grant} that is missing.
     *
     * @param isWanted checked before each statement
     * @param lastStatus the last status of another server, for {@link Operation.Repoint}; must not block
     * @param replicaTls the options that a server without a source gets for this new source; must not block
     */
    @SuppressWarnings("unchecked") // each branch returns the result type of its operation
    public synchronized <T> T execute(
            Operation<T> next,
            BooleanSupplier isWanted,
            Function<HostPort, ServerStatus> lastStatus,
            Function<HostPort, SourceTls> replicaTls)
            throws ServerError, IOException {
        admin.begin(next, isWanted);
        try {
            return (T) dispatch(next, lastStatus, replicaTls);
        } catch (ServerError e) {
            boolean isDenied = e.code().equals(ACCESS_DENIED_ERROR);
            MissingPrivileges missing = isDenied || e.code().equals(ServerSession.KILL_DENIED_ERROR)
                    ? admin.missingPrivileges(false)
                    : MissingPrivileges.NONE;
            if (isDenied && missing.isEmpty()) {
                admin.disconnect(); // a connection keeps the global privileges that it had at its login
            }
            throw missing.isEmpty() ? e : new ServerError(e.code(), e.getMessage() + "; " + missing.advice());
        }
    }

    private Object dispatch(
            Operation<?> next, Function<HostPort, ServerStatus> lastStatus, Function<HostPort, SourceTls> replicaTls)
            throws ServerError, IOException {
        switch (next) {
            case Operation.Demote _ -> {
                events.disable();
                return fencing.demote();
            }
            case Operation.Fence fence -> {
                return fencing.fence(fence.blocksAllUsers());
            }
            case Operation.BlockCommits _ -> Measures.blockCommits(admin);
            case Operation.PersistFence _ -> Measures.persistFence(admin);
            case Operation.BarReplicas bar -> {
                return new DumpThreads(admin, probe).bar(bar, replication.get());
            }
            case Operation.KillDumpThread kill -> {
                return new DumpThreads(admin, probe).kill(kill);
            }
            case Operation.DisconnectClients _ -> fencing.disconnectWhileWriting();
            case Operation.StopReceiver stop -> stopReceiver(stop.keepsAcks());
            case Operation.StartReceiver _ -> start(true, false);
            case Operation.AdmitReceiver admit -> new RefusedReceiver(admin, admit.source()).admit();
            case Operation.StartApplier _ -> start(false, true);
            case Operation.StopClone _ -> MySqlClone.stop(admin);
            case Operation.Promote promote -> {
                return promote(promote);
            }
            case Operation.Repoint repoint ->
                repoint(repoint, lastStatus.apply(repoint.source()), replicaTls.apply(repoint.source()));
            case Operation.DisableEvents _ -> events.disableOnReplica();
            case Operation.SetReadOnly _ -> admin.change(fencing.readOnly());
            case Operation.ConfigureReplica replica -> configureReplica(replica);
            case Operation.ConfigureMaster master ->
                admin.set(settings().masterAssignments(master.requiredAcks(), master.ackTimeoutMillis()));
            case Operation.SetSemiSync semiSync ->
                admin.set(admin.last().semiSyncVariable(true, "enabled"), semiSync.isEnabled() ? "1" : "0");
            case Operation.WriteMarker _ -> {
                return admin.writeNoOp();
            }
            case Operation.InjectEmptyTransactions cover -> new GtidRepair(admin).cover(cover.gtids());
            case Operation.StartApplierPast past -> new GtidRepair(admin).startApplierPast(past.gtids());
            case Operation.FindCommittingClient _ -> {
                return fencing.findCommittingClient();
            }
            default -> {
                return events.enable(((Operation.EnableEvents) next).disabled());
            }
        }
        return true;
    }

    /**
     * Stops both threads. MySQL's multi-threaded applier first waits a minute for the rest of a partial transaction
     * (MySQL manual, "STOP REPLICA Statement"). Once every complete transaction is applied, killing the applier rolls
     * the partial one back at once.
     */
    static void stopReplication(AdminSession admin) throws ServerError, IOException {
        String sql = admin.flavor().replication("stop", "", "");
        admin.checkGuard();
        ServerSession locked = admin.session();
        long begin = System.nanoTime();
        CompletableFuture<?> stopping = locked.send(sql);
        try {
            while (admin.flavor().waitsForPartialTransaction()
                    && !ServerSession.completesWithin(stopping, APPLIER_POLL_INTERVAL)
                    && System.nanoTime() - begin < STATEMENT_TIMEOUT.toNanos()) {
                killApplierIfDrained(admin);
            }
        } catch (ServerError | IOException e) {
            LOG.warn("{}: {} may wait a minute for a partial transaction: {}", admin.address(), sql, e.getMessage());
        }
        try {
            admin.finish(locked, sql, stopping, begin, STATEMENT_TIMEOUT);
        } catch (ServerError e) {
            if (!e.code().equals(BACKUP_LOCK_ERROR)) {
                throw e;
            }
            // for as long as a backup runs (LOCK INSTANCE FOR BACKUP), MySQL refuses to stop even an idle applier
            admin.change(admin.flavor().replication("stop", "io_thread", ""));
            long end = System.nanoTime() + TIMEOUT.toNanos();
            while (killApplierIfDrained(admin)) {
                if (System.nanoTime() > end) {
                    throw e;
                }
                LockSupport.parkNanos(APPLIER_POLL_INTERVAL.toNanos() / 10);
            }
        }
    }

    /** Returns whether the applier was running. */
    private static boolean killApplierIfDrained(AdminSession admin) throws ServerError, IOException {
        try (ServerSession other = admin.connect()) {
            ServerStatus now = other.status(TIMEOUT);
            if (now.isDrained()) {
                admin.checkGuard();
                // the receiver has stopped already
                String threads = "select id as id from information_schema.processlist where user = 'system user'";
                other.kill(ServerSession.ids(other.run(threads, TIMEOUT)));
            }
            return now.sources().stream().anyMatch(ServerStatus.Source::isApplying);
        }
    }

    /**
     * Stops only the receiver thread: MariaDB discards its relay log when replication restarts after both threads were
     * stopped.
     */
    private void stopReceiver(boolean keepsAcks) throws ServerError, IOException {
        if (admin.last().maySendAcks()) {
            admin.flavor().shortenReceiverStop().ifPresent(admin.session()::post);
        }
        admin.change(statement("stop", "io_thread"));
        if (!keepsAcks && admin.last().supportsSemiSync()) {
            admin.set(admin.last().semiSyncVariable(false, "enabled"), "0");
        }
    }

    /**
     * Removes the replication source, enables semi-sync as a master, and makes the server writable.
     * {@code docs/design/failover.md} lists the variables that this sets.
     */
    private boolean promote(Operation.Promote promote) throws ServerError, IOException {
        ServerStatus now = admin.last();
        if (!now.sources().isEmpty()) {
            stopReplication(admin);
            admin.change(statement("reset", "all"));
        }
        Measures.lift(admin, Measure.PERSISTED_FENCE);
        if (promote.requiredAcks() > 0) {
            admin.set(new RoleSettings(now).masterAssignments(promote.requiredAcks(), promote.ackTimeoutMillis()));
        } else {
            Measures.lift(admin, Measure.COMMIT_BLOCK);
        }
        long end = System.nanoTime() + promote.replicaWait().toNanos();
        while (!promote.replicaWait().isZero() && admin.last().semiSyncClients() < promote.requiredAcks()) {
            if (System.nanoTime() > end) {
                return false;
            }
            LockSupport.parkNanos(REPLICA_POLL_INTERVAL.toNanos());
            admin.refresh();
        }
        admin.change("set global read_only = 0");
        return true;
    }

    /**
     * The GTID sets are compared after replication has stopped, so that nothing can arrive in between.
     *
     * @param source the last status of the new source
     * @param replicaTls for a server without a source; a replica keeps its own TLS options
     */
    private void repoint(Operation.Repoint repoint, ServerStatus source, SourceTls replicaTls)
            throws ServerError, IOException {
        HostPort master = repoint.source();
        ServerStatus now = admin.last();
        boolean isRepointed = now.sources().stream()
                .allMatch(each -> each.host().equals(master.host()) && each.port() == master.port());
        if (isRepointed
                && isRunning(now, repoint)
                && statusOf(master).hasLogged(now.retrieved().subtract(repoint.errant()))) {
            return;
        }
        boolean wasMaster = now.sources().isEmpty();
        if (wasMaster) {
            admin.session().post(TestChannel.cancellation());
        }
        TestChannel.removal(admin.flavor()).forEach(admin.session()::post);
        boolean hasClients = wasMaster && !fencing.disconnectClients(TIMEOUT);
        boolean keepsApplier = !wasMaster && canKeepApplier(now, repoint, source);
        if (!wasMaster && !keepsApplier) {
            stopReplication(admin);
        }
        GtidSet needed = admin.refresh().retrieved().subtract(repoint.errant());
        if (!source.executed().contains(needed) && !statusOf(master).hasLogged(needed)) {
            throw new ServerError("", "it has transactions that " + master + " lacks");
        }

        GtidSet own = admin.last().ownMissingFrom(source);
        if (!own.isEmpty()) {
            throw new ServerError(
                    "",
                    "it has lost " + own.size()
                            + " of its own transactions, which it would skip as a replica; rebuild it");
        }
        List<String> assignments = new ArrayList<>();
        if (admin.last().isSemiSyncMaster()) {
            fencing.killCommittingClients(admin.session());
            Measures.lift(admin, Measure.COMMIT_BLOCK);
            // otherwise the applier would wait for ACKs from replicas that this server no longer has
            assignments.add(now.semiSyncVariable(true, "enabled") + " = 0");
        }
        boolean setsTimeout =
                repoint.acks() == Operation.Acks.ON && admin.last().hasLongNetTimeout();
        assignments.addAll(settings().replicaAssignments(repoint.acks(), setsTimeout));
        admin.set(assignments);
        Flavor flavor = admin.flavor();
        ReplicationLogin login = replication.get();
        SourceTls tls = wasMaster ? SourceOptions.orDefault(replicaTls, admin, master) : SourceTls.of(now);
        List<String> options = new ArrayList<>(
                login == null && !wasMaster
                        ? SourceOptions.address(flavor, master)
                        : SourceOptions.of(flavor, master, login, tls.isEnabled()));
        options.addAll(settings().timeoutOptions()); // a new address resets the heartbeat period
        if (wasMaster) {
            options.addAll(SourceOptions.tls(flavor, tls));
            options.addAll(flavor.firstSourceOptions());
        }
        admin.change(flavor.changeSource(options, ""));
        if (keepsApplier) {
            start(true, false);
        } else if (flavor.blocksLoginsUntilAck()
                && repoint.acks() == Operation.Acks.ON
                && repoint.startsReceiver()
                && repoint.startsApplier()) {
            startReceiverFirst();
        } else {
            start(repoint.startsReceiver(), repoint.startsApplier());
        }
        new RefusedReceiver(admin, master).restartIfRefused();
        if (hasClients) {
            // the rest only now, because commits on the new master may be waiting for this server's ACK
            fencing.disconnectClients(STATEMENT_TIMEOUT);
        }
    }

    /**
     * Whether its applier may keep running, on a relay log that the new source would only send again. Restarting it
     * delays the first ACK, and takes as long as any lock that it waits for.
     */
    private static boolean canKeepApplier(ServerStatus replica, Operation.Repoint repoint, ServerStatus source) {
        return replica.flavor().changesOptionsWhileApplying()
                && repoint.startsReceiver()
                && repoint.startsApplier()
                && replica.sources().stream().allMatch(each -> each.isApplying() && !each.isStarted())
                && source.executed().contains(replica.retrieved())
                && replica.ownMissingFrom(source).isEmpty();
    }

    /** Uses a connection of its own: the source's admin connection may be waiting for this server's semi-sync ACK. */
    private ServerStatus statusOf(HostPort source) throws ServerError {
        try (AdminSession other = new AdminSession(source, probe, false)) {
            return other.status();
        } catch (ServerError | IOException e) {
            throw new ServerError("", "the probe of " + source + " failed: " + e.getMessage());
        }
    }

    /**
     * Whether replication runs as requested. Such a receiver must not be restarted: if it stops between receiving a
     * transaction and sending the ACK, MariaDB keeps that commit waiting even after the receiver has reconnected.
     */
    private static boolean isRunning(ServerStatus replica, Operation.Repoint repoint) {
        return replica.isReplicating()
                && repoint.startsReceiver()
                && repoint.startsApplier()
                && new RoleSettings(replica)
                        .replicaAssignments(repoint.acks(), false)
                        .isEmpty();
    }

    private void start(boolean receiver, boolean applier) throws ServerError, IOException {
        if (receiver || applier) {
            admin.change(statement("start", receiver && applier ? "" : receiver ? "io_thread" : "sql_thread"));
        }
    }

    /** A new MySQL master waits for this receiver, which cannot connect while the applier starts its workers. */
    private void startReceiverFirst() throws ServerError, IOException {
        start(true, false);

        long end = System.nanoTime() + RECEIVER_HEAD_START.toNanos();
        while (System.nanoTime() < end && !admin.refresh().isAwaitingEvent()) {
            LockSupport.parkNanos(REPLICA_POLL_INTERVAL.toNanos());
        }
        start(false, true);
    }

    private void configureReplica(Operation.ConfigureReplica replica) throws ServerError, IOException {
        List<String> assignments = settings().replicaAssignments(replica.acks(), replica.setsTimeouts());
        if (admin.last().sources().stream().noneMatch(ServerStatus.Source::isStarted)) {
            admin.set(assignments);
            return;
        }
        List<String> options = replica.setsTimeouts() ? outdatedSourceOptions() : List.of();
        boolean stopsApplier = replica.setsTimeouts() && admin.last().mustDrainForTimeouts();
        stopReceiver(true);
        admin.ignoreGuard(); // a pause must not leave the receiver stopped; a reparent ends this connection
        try {
            try {
                if (stopsApplier) {
                    awaitDrained();
                    stopReplication(admin);
                }
                admin.set(assignments);
                if (!options.isEmpty()) {
                    admin.change(admin.flavor().changeSource(options, ""));
                }
            } finally {
                start(true, stopsApplier);
            }

        } catch (NotSent e) {
            throw new IOException(e.getMessage(), e); // earlier statements were sent
        }
    }

    /** A replica that logs in as another user than this node's keeps its password, which is the operator's. */
    private List<String> outdatedSourceOptions() throws ServerError, IOException {
        // only the periodic probes have MySQL's heartbeat period, and setting it again does no harm there
        boolean mayNeedOptions =
                admin.last().needsTimeoutOptions() || admin.flavor().changesOptionsWhileApplying();
        List<String> options = new ArrayList<>(mayNeedOptions ? settings().timeoutOptions() : List.of());
        ReplicationLogin login = replication.get();
        if (login != null && admin.last().isLoginDenied() && login.user().equals(sourceUser())) {
            options.add(SourceOptions.password(admin.flavor(), login));
        }
        return options;
    }

    private String sourceUser() throws ServerError, IOException {
        return admin.run("show " + admin.flavor().replicaKeyword() + " status").stream()
                .map(row -> row.getOrDefault("Source_User", row.getOrDefault("Master_User", "")))
                .findFirst()
                .orElse("");
    }

    private void awaitDrained() throws ServerError, IOException {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        while (!admin.refresh().isDrained()) {
            if (System.nanoTime() > end) {
                throw new ServerError("", "it has not applied its relay log within " + TIMEOUT.toSeconds() + " s");
            }
            LockSupport.parkNanos(APPLIER_POLL_INTERVAL.toNanos() / 10);
        }
    }

    private RoleSettings settings() {
        return new RoleSettings(admin.last());
    }

    private String statement(String verb, String argument) {
        return admin.flavor().replication(verb, argument, "");
    }
}
