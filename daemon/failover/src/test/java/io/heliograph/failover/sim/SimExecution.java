package io.heliograph.failover.sim;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One {@link Operation} on a {@link SimServer}, as the statements that {@code MySqlAdmin} sends. It can be abandoned
 * between any two.
 */
public final class SimExecution<T> {

    private static final long LOCK_WAIT_MILLIS = 1_000;
    private static final long READ_ONLY_LOCK_DELAY_MILLIS = 200;
    private static final long RECONNECT_MILLIS = 250;
    private static final long NEXT_ATTEMPT_MILLIS = 1_500;
    private static final long FENCE_WAIT_MILLIS = 10_000;
    private static final long STALLED_FENCE_WAIT_MILLIS = 3_000;
    private static final long QUERY_TIMEOUT_MILLIS = 3_000;
    private static final long STATEMENT_TIMEOUT_MILLIS = 30_000;

    /**
     * @param isDone polled after {@code begin}, until the statement returns
     * @param onTimeout runs if it has not returned after {@code timeoutMillis}
     */
    private record Statement(
            String text, Runnable begin, BooleanSupplier isDone, long timeoutMillis, Runnable onTimeout) {}

    private final SimServer server;
    private final long session;
    private final Deque<Statement> statements = new ArrayDeque<>();
    private Object result = true;
    private @Nullable Outcome<T> failure;
    private long waitingSince = -1;
    private boolean isCommitted;

    /**
     * @param session from {@link SimServer#lock}
     */
    public SimExecution(SimServer server, long session, Operation<T> operation) {
        this.server = server;
        this.session = session;
        if (operation instanceof Operation.Demote) {
            demote();
        } else if (operation instanceof Operation.Fence fence) {
            boolean blocks = fence.blocksAllUsers()
                    && server.isMariaDb()
                    && server.status().fencingAcks() == 0;
            if (blocks) {
                add("block all commits", server::blockCommits);
            }
            fence(blocks || server.waitsForAcks());
            verifyFence();
        } else if (operation instanceof Operation.BlockCommits) {
            add("block all commits", server::blockCommits);
        } else if (operation instanceof Operation.PersistFence) {
            add("persist super_read_only", () -> {
                server.hasPersistedFence = true;
                server.beginReadOnly();
            });
        } else if (operation instanceof Operation.BarReplicas bar) {
            List<SimServer> replicas = bar.replicas().stream()
                    .filter(replica -> !sharesHost(replica, bar.otherReplicas()))
                    .map(server.servers()::get)
                    .toList();
            add("bar " + replicas, () -> result = server.bar(replicas, bar.fingerprint()));
        } else if (operation instanceof Operation.DisconnectClients) {
            add("kill clients", server::killClients);
        } else if (operation instanceof Operation.StopReceiver stop) {
            add("stop replica io_thread", server::stopReceiver);
            if (!stop.keepsAcks()) {
                add("disable ACKs", () -> server.setSendsAcks(false));
            }
        } else if (operation instanceof Operation.StartReceiver) {
            add("start replica io_thread", () -> start(server::startReceiver));
        } else if (operation instanceof Operation.StopClone) {
            add("kill the clone", server::stopClone);
        } else if (operation instanceof Operation.AdmitReceiver admit) {
            admitReceiver(server.servers().get(admit.source()));
        } else if (operation instanceof Operation.StartApplier) {
            add("start replica sql_thread", () -> start(server::startApplier));
        } else if (operation instanceof Operation.Promote promote) {
            promote(promote);
        } else if (operation instanceof Operation.Repoint repoint) {
            repoint(repoint);
        } else if (operation instanceof Operation.DisableEvents) {
            add(
                    "disable the events",
                    () -> server.enabledEvents().forEach(event -> server.alterEvent(event, false, false)));
        } else if (operation instanceof Operation.SetReadOnly) {
            add("set read_only", server::beginReadOnly);

        } else if (operation instanceof Operation.ConfigureReplica replica) {
            configureReplica(replica);
        } else if (operation instanceof Operation.ConfigureMaster master) {
            configureMaster(master);
        } else if (operation instanceof Operation.SetSemiSync set) {
            add("set semi-sync " + set.isEnabled(), () -> server.setWaitsForAcks(set.isEnabled()));
        } else if (operation instanceof Operation.KillDumpThread kill) {
            Optional<SimServer> identified = server.servers().all().stream()
                    .filter(each -> !server.isMariaDb() && each.id().equals(kill.id()))
                    .findFirst();
            SimServer replica = identified.orElseGet(() -> server.servers().get(kill.replica()));
            boolean sharesHost = identified.isEmpty() && sharesHost(kill.replica(), kill.otherReplicas());
            add("kill the dump thread", () -> result = !sharesHost && server.killDumpThread(replica));
        } else if (operation instanceof Operation.WriteMarker) {
            commit("write a marker", QUERY_TIMEOUT_MILLIS, () -> {});
            add("read the position", () -> result = server.status().executed());
        } else if (operation instanceof Operation.InjectEmptyTransactions cover) {
            cover.gtids()
                    .forEach(gtid -> commit(
                            "cover a GTID",
                            QUERY_TIMEOUT_MILLIS,
                            client -> (server.isMariaDb() || server.commitEmpty(gtid)) && server.writeAsAdmin(client),
                            () -> {}));
        } else if (operation instanceof Operation.StartApplierPast) {
            add(
                    "suspend gtid_strict_mode",
                    () -> server.strictModeResumesAt = server.servers().now() + 5_000);
            add("start replica sql_thread", () -> start(server::startApplier));
        } else if (operation instanceof Operation.FindCommittingClient) {
            add("read the process list", () -> result = server.committingClient());
        } else if (operation instanceof Operation.EnableEvents enable) {
            enableEvents(enable.disabled());
        } else {
            throw new IllegalArgumentException("the model lacks " + operation);
        }
    }

    private boolean sharesHost(HostPort replica, List<HostPort> others) {
        return server.servers().get(replica).sharesHost
                || others.stream().anyMatch(other -> other.host().equals(replica.host()));
    }

    private void configureMaster(Operation.ConfigureMaster master) {
        add("enable semi-sync", () -> {
            server.setSendsAcks(false);
            server.setAckTimeout(master.ackTimeoutMillis());
            server.setWaitsWithoutReplicas(true);
            server.setRequiredAcks(master.requiredAcks());
            server.setWaitsForAcks(true);
        });
    }

    private void lift(Measure measure) {
        if (measure.isOn(server.status())) {
            add("lift " + measure, () -> server.lift(measure));
        }
    }

    private void admitReceiver(SimServer source) {
        statements.add(new Statement(
                "make room on " + source,
                () -> source.connectionLimit.raiseUntil(server.servers().now() + NEXT_ATTEMPT_MILLIS),
                () -> server.status().sources().stream().noneMatch(ServerStatus.Source::awaitsFreeConnection),
                NEXT_ATTEMPT_MILLIS,
                () -> fail(Outcome.State.ERROR, "its receiver has not connected")));
    }

    private void demote() {
        for (String event : server.enabledEvents()) {
            commit("disable " + event, STATEMENT_TIMEOUT_MILLIS, () -> server.alterEvent(event, false, false));
        }
        BooleanSupplier isDone = () -> {
            result = Duration.ofMillis(server.servers().now() - waitingSince);
            return isReadOnly();
        };
        statements.add(new Statement("set read_only", server::beginReadOnly, isDone, LOCK_WAIT_MILLIS, () -> {
            server.cancelReadOnly();
            fail(Outcome.State.ERROR, "a long-running statement blocks it");
        }));
    }

    private void fence(boolean waitedForAcks) {
        statements.add(new Statement(
                "set read_only", server::beginReadOnly, this::isReadOnly, READ_ONLY_LOCK_DELAY_MILLIS, () -> {}));
        add("kill clients", () -> {
            result = server.status().commitsWithoutAck();
            server.killClients();
        });
        add("disable semi-sync if commits still wait", () -> {
            if (server.isReadOnlyPending() && server.waitingCommits() > 0) {
                server.setWaitsForAcks(false);
            }
        });
        statements.add(new Statement(
                "await read_only",
                () -> {},
                this::isReadOnly,
                server.canWriteToDisk() ? FENCE_WAIT_MILLIS : STALLED_FENCE_WAIT_MILLIS,
                () -> {
                    server.cancelReadOnly();
                    server.setWaitsForAcks(waitedForAcks);
                    fail(Outcome.State.ERROR, "read_only has timed out");
                }));
    }

    private void verifyFence() {
        if (server.isMariaDb()) {
            GtidSet[] fenced = new GtidSet[1];
            statements.add(new Statement(
                    "watch the position",
                    () -> fenced[0] = server.status().originated(),
                    () -> false,
                    RECONNECT_MILLIS,
                    () -> {
                        if (!fenced[0].contains(server.status().originated())) {
                            fail(Outcome.State.ERROR, "a client still writes");
                        }
                    }));
        }
    }

    private boolean isReadOnly() {
        return !server.isWritable();
    }

    private void promote(Operation.Promote promote) {
        if (server.source() != null) {
            add("stop replica", server::stopReplication);
            add("reset replica all", () -> server.changeSource(null));
        }
        lift(Measure.PERSISTED_FENCE);
        if (promote.requiredAcks() == 0) {
            lift(Measure.COMMIT_BLOCK);
        } else {
            add("disable ACKs", () -> server.setSendsAcks(false));
            add("set the semi-sync timeout and count", () -> {
                server.setAckTimeout(promote.ackTimeoutMillis());
                server.setRequiredAcks(promote.requiredAcks());
            });
            add("enable semi-sync", () -> server.setWaitsForAcks(true));
        }
        if (!promote.replicaWait().isZero()) {
            statements.add(new Statement(
                    "await the replicas",
                    () -> {},
                    () -> server.semiSyncReplicas(0) >= promote.requiredAcks(),
                    promote.replicaWait().toMillis(),
                    () -> {
                        result = false;
                        statements.removeLast();
                    }));
        }
        add("set writable", server::setWritable);
    }

    private void repoint(Operation.Repoint repoint) {
        SimServer source = server.servers().get(repoint.source());
        if (server.source() == null) {
            add("kill clients", server::killClients);
        } else {
            add("stop replica", server::stopReplication);
        }
        add("compare GTID sets", () -> {
            if (!source.status().hasLogged(server.status().retrieved().subtract(repoint.errant()))) {
                fail(Outcome.State.ERROR, "it has transactions that " + repoint.source() + " lacks");
            } else if (!server.status().ownMissingFrom(source.status()).isEmpty()) {
                fail(Outcome.State.ERROR, "it has lost some of its own transactions");
            }
        });
        if (server.waitsForAcks()) {
            add("kill committing clients", server::killClients);
            lift(Measure.COMMIT_BLOCK);
            add("disable semi-sync", () -> server.setWaitsForAcks(false));
        }
        boolean setsTimeout =
                repoint.acks() == Operation.Acks.ON && server.status().hasLongNetTimeout();
        if (repoint.acks() != Operation.Acks.UNCHANGED) {
            add(
                    repoint.acks() == Operation.Acks.ON ? "enable ACKs" : "disable ACKs",
                    () -> setVariables(repoint.acks(), setsTimeout));
        }
        add("change source to " + source, () -> {
            if (server.isReceiverStarted() || server.isApplying()) {
                fail(Outcome.State.ERROR, "replication is running (error 1198)");
                return;
            }
            server.changeSource(source);
            server.setConnectRetry(1_000);
            server.setHeartbeat(ServerStatus.HEARTBEAT_SECONDS);
        });
        if (!server.isMariaDb()
                && repoint.acks() == Operation.Acks.ON
                && repoint.startsReceiver()
                && repoint.startsApplier()) {
            add("start replica io_thread", () -> startThreads(true, false));
            add("start replica sql_thread", () -> startThreads(false, true));
        } else if (repoint.startsReceiver() || repoint.startsApplier()) {
            add("start replica", () -> startThreads(repoint.startsReceiver(), repoint.startsApplier()));
        }
    }

    private void startThreads(boolean receiver, boolean applier) {
        if (receiver) {
            server.startReceiver();
        }
        if (applier) {
            server.startApplier();
        }
    }

    private void setVariables(Operation.Acks acks, boolean setsTimeout) {
        if (acks != Operation.Acks.UNCHANGED) {
            server.setSendsAcks(acks == Operation.Acks.ON);
        }
        if (setsTimeout && server.netTimeoutSeconds() > 10) {
            server.setNetTimeout(4);
        }
    }

    private void configureReplica(Operation.ConfigureReplica replica) {
        if (!server.isReceiverStarted()) {
            add("set the variables", () -> setVariables(replica.acks(), replica.setsTimeouts()));
            return;
        }
        boolean stopsApplier = replica.setsTimeouts() && server.status().mustDrainForTimeouts();
        add("stop replica io_thread", server::stopReceiver);
        if (stopsApplier) {
            BooleanSupplier isDrained =
                    () -> server.status().executed().contains(server.status().retrieved());
            statements.add(new Statement("await the applier", () -> {}, isDrained, QUERY_TIMEOUT_MILLIS, () -> {
                server.startReplication();
                fail(Outcome.State.ERROR, "it has not applied its relay log");
            }));
            add("stop replica", server::stopReplication);
        }
        add("set the variables", () -> setVariables(replica.acks(), replica.setsTimeouts()));
        if (replica.setsTimeouts() && (server.status().needsTimeoutOptions() || !server.isMariaDb())) {
            add("set the timeouts", () -> {
                server.setHeartbeat(ServerStatus.HEARTBEAT_SECONDS);
                server.setConnectRetry(1_000);
            });
        }
        if (replica.setsTimeouts() && server.status().isLoginDenied()) {
            add("set the password", () -> server.hasOldPassword = false);
        }
        add("start replica", () -> startThreads(true, stopsApplier));
    }

    private void enableEvents(@Nullable Set<String> disabled) {
        if (disabled == null) {
            add("read the events", () -> result = server.replicatedEvents().isEmpty());
            return;
        }
        add("read the events", () -> {});
        for (String event : server.replicatedEvents()) {
            commit(
                    "enable " + event,
                    STATEMENT_TIMEOUT_MILLIS,
                    () -> server.alterEvent(event, true, !disabled.contains(event)));
        }
    }

    private void start(Runnable threads) {
        if (server.source() == null) {
            fail(Outcome.State.ERROR, "the server is not configured as a replica");
        } else {
            threads.run();
        }
    }

    private void add(String text, Runnable action) {
        statements.add(new Statement(text, action, () -> true, 0, () -> {}));
    }

    /** A statement that is written to the binary log, and so waits for semi-sync ACKs. */
    private void commit(String text, long timeoutMillis, Runnable change) {
        commit(text, timeoutMillis, server::writeAsAdmin, change);
    }

    private void commit(
            String text, long timeoutMillis, Predicate<Consumer<SimServer.Transaction>> write, Runnable change) {
        Runnable begin = () -> {
            isCommitted = false;
            if (write.test(transaction -> isCommitted = true)) {
                change.run();
            }
        };
        statements.add(new Statement(
                text, begin, () -> isCommitted, timeoutMillis, () -> fail(Outcome.State.ERROR, "commits are blocked")));
    }

    private void fail(Outcome.State state, String message) {
        failure = Outcome.failed(state, message);
    }

    /** The statement that {@link #step} begins or waits for. */
    public String statement() {
        return statements.element().text();
    }

    /** Whether a statement has begun, and has not returned. */
    public boolean isWaiting() {
        return waitingSince >= 0;
    }

    /**
     * Runs the next statement, or checks whether the waiting one has returned. Returns the outcome after the last one,
     * or a failure.
     */
    @SuppressWarnings("unchecked") // each operation sets a result of its own type
    public Optional<Outcome<T>> step() {
        if (!server.isRunning() || !server.isLockedBy(session)) {
            return Optional.of(Outcome.failed(Outcome.State.UNREACHABLE, "the connection is lost"));
        }
        Statement next = Objects.requireNonNull(statements.peek(), "the operation has ended");
        long now = server.servers().now();
        if (!isWaiting()) {
            waitingSince = now;
            next.begin().run();
        }
        if (!next.isDone().getAsBoolean()) {
            if (now - waitingSince < next.timeoutMillis()) {
                return Optional.empty();
            }
            next.onTimeout().run();
        }
        waitingSince = -1;
        statements.remove();
        if (failure != null) {
            return Optional.of(failure);
        }
        return statements.isEmpty() ? Optional.of(Outcome.ok((T) result)) : Optional.empty();
    }
}
