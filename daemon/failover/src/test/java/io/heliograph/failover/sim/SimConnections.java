package io.heliograph.failover.sim;

import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.db.CommitStall;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The connections of one node's process to the servers, with the timeouts of {@code DatabaseProbe} and
 * {@code AdminSession}. As with TCP, a statement that was sent during a partition can still arrive after its sender has
 * timed out.
 */
final class SimConnections {

    private static final long PROBE_TIMEOUT_MILLIS = 2_000;
    private static final long QUERY_TIMEOUT_MILLIS = 3_000;
    private static final long STATEMENT_TIMEOUT_MILLIS = 30_000;
    private static final long RETRANSMISSION_MILLIS = 60_000;

    private static final long LOST = -1;

    private record Monitor(SimServer server, long run, long openedAt) {

        boolean isOpenTo(SimServer other) {
            return server == other && other.isRunning() && run == other.run();
        }
    }

    /** The admin connection to one server. It serves one call at a time. */
    private static final class Admin {
        final Deque<Runnable> calls = new ArrayDeque<>();

        long readAt;

        /** From {@link SimServer#lock}; 0 while it is closed, and {@link #LOST} until a read has reported that. */
        long session;
    }

    private final Simulation sim;
    private final SimNode node;
    private final SimNode.Process process;
    private final Map<HostPort, Monitor> monitors = new TreeMap<>(Comparator.comparing(HostPort::host));
    private final Map<SimServer, Admin> admins = new HashMap<>();
    private final Map<HostPort, CommitStall> stalls = new HashMap<>();

    SimConnections(Simulation sim, SimNode node, SimNode.Process process) {
        this.sim = sim;
        this.node = node;
        this.process = process;
    }

    /** Whether a packet gets a response, if only a reset. */
    private boolean responds(SimServer server) {
        return receives(server) && sim.network.delivers(Network.host(server), Network.host(node));
    }

    private boolean receives(SimServer server) {
        return sim.network.delivers(Network.host(node), Network.host(server))
                && (server.isRunning() || server.state() == SimServer.State.KILLED);
    }

    private boolean responds(HostPort address) {
        return !sim.servers.isDown(address) && responds(sim.servers.get(address));
    }

    /** Sends a query, which the server answers with {@code read}. */
    private <T> void query(HostPort address, long timeoutMillis, Supplier<Outcome<T>> read, Consumer<Outcome<T>> done) {
        SimServer server = sim.servers.get(address);
        long start = sim.now();
        Runnable timeOut = () -> process.run(() -> done.accept(
                process.hasStalledSince(start)
                        ? Outcome.failed(Outcome.State.NOT_SENT, "this node stalled during the probe")
                        : Outcome.failed(Outcome.State.UNREACHABLE, "no response")));
        sim.await(
                sim.latency(server),
                () -> !sim.servers.isDown(address) && responds(server),
                start + timeoutMillis,
                () -> {
                    Outcome<T> outcome = server.isRunning() && !server.rejectsNodes ? read.get() : Outcome.refused();
                    process.after(sim.latency(server), () -> done.accept(outcome));
                },
                timeOut);
    }

    private static <T> Outcome<T> tooManyConnections() {
        return Outcome.failed(Outcome.State.ERROR, "Too many connections");
    }

    // ---- monitoring

    void probe(HostPort address, Duration maxAge, Consumer<Outcome<ServerStatus>> done) {
        SimServer server = sim.servers.get(address);
        Monitor known = monitors.get(address);
        boolean isOpen = known != null && sim.now() - known.openedAt() < maxAge.toMillis();
        long openedAt = isOpen ? known.openedAt() : sim.now();
        if (known == null && server.greetsThroughCuts && server.isRunning()) {
            process.after(sim.latency(server), () -> process.greeted(address));
        }
        Monitor[] used = new Monitor[1];
        query(
                address,
                PROBE_TIMEOUT_MILLIS,
                () -> {
                    if (isOpen && !known.isOpenTo(server)) {
                        return Outcome.failed(Outcome.State.UNREACHABLE, "connection reset");
                    }
                    used[0] = new Monitor(server, server.run(), openedAt);
                    return !isOpen && server.isOutOfConnections()
                            ? tooManyConnections()
                            : Outcome.ok(withBlockedWrites(address, server));
                },
                (Outcome<ServerStatus> outcome) -> {
                    monitors.compute(address, (unused, old) -> outcome.result().isPresent() ? used[0] : null);
                    done.accept(outcome);
                });
    }

    private ServerStatus withBlockedWrites(HostPort address, SimServer server) {
        ServerStatus status = server.probe();
        long now = Duration.ofMillis(sim.now()).toNanos();
        CommitStall stall = stalls.computeIfAbsent(address, unused -> new CommitStall());
        BlockedWrites blocked = stall.observe(status, now) ? stall.addWaiters(server.waitingWrites(), now) : null;
        if (blocked == null) {
            return status;
        }
        ServerStatus waiting = status.with(blocked.withHolder(server.lockHolder));
        return stall.isDiskStalled(Duration.ofMillis(server.largeTransactionMillis))
                ? waiting.withStalledDisk()
                : waiting;
    }

    void watchCommits(SimServer master) {
        if (receives(master) && !master.isOutOfConnections()) {
            master.demandWatch();
        }
    }

    void disconnect(HostPort address) {
        monitors.remove(address);
    }

    /** The addresses whose monitoring connection was reset since the last call. */
    List<HostPort> closedByServers() {
        List<HostPort> closed = new ArrayList<>();
        monitors.forEach((address, monitor) -> {
            if (!monitor.isOpenTo(sim.servers.get(address)) && responds(address)) {
                closed.add(address);
            }
        });
        closed.forEach(this::disconnect);
        return closed;
    }

    void readDisabledEvents(SimServer server, Consumer<Outcome<Set<String>>> done) {
        query(
                server.address(),
                QUERY_TIMEOUT_MILLIS,
                () -> server.isOutOfConnections() ? tooManyConnections() : Outcome.ok(server.disabledEvents()),
                done);
    }

    void readEnabledEvents(SimServer server, Consumer<Outcome<Set<String>>> done) {
        query(
                server.address(),
                QUERY_TIMEOUT_MILLIS,
                () -> server.isOutOfConnections() ? tooManyConnections() : Outcome.ok(server.enabledEvents()),
                done);
    }

    void readMissingPrivileges(SimServer server, Consumer<Outcome<MissingPrivileges>> done) {
        query(
                server.address(),
                QUERY_TIMEOUT_MILLIS,
                () -> server.isOutOfConnections() ? tooManyConnections() : Outcome.ok(server.missingPrivileges()),
                done);
    }

    /** On MariaDB, this waits behind the second of two commits that have no ACK. */
    void readPurged(SimServer server, Consumer<Outcome<GtidSet>> done) {
        server.purgedReads++;
        Runnable timeOut =
                () -> process.run(() -> done.accept(Outcome.failed(Outcome.State.UNREACHABLE, "no response")));
        Runnable read = () -> process.run(() -> inspect(server, SimServer::purged, done));
        long start = sim.now();
        if (!server.listsBinaryLogs() || (server.isMariaDb() && !server.canWriteToDisk())) {
            sim.after(QUERY_TIMEOUT_MILLIS, timeOut);
        } else if (server.isMariaDb() && server.waitingCommits() > 1) {
            // the read waits only for earlier commits (measured on 10.11, with 16 writers and round trips of 200 ms)
            sim.await(0, () -> !server.hasCommitWaitingSince(start), start + QUERY_TIMEOUT_MILLIS, read, timeOut);
        } else {
            read.run();
        }
    }

    <T> void inspect(SimServer server, Function<SimServer, T> read, Consumer<Outcome<T>> done) {
        query(
                server.address(),
                QUERY_TIMEOUT_MILLIS,
                () -> server.isOutOfConnections() ? tooManyConnections() : Outcome.ok(read.apply(server)),
                done);
    }

    void readPrivilegedUsers(SimServer server, Consumer<Outcome<List<String>>> done) {
        query(
                server.address(),
                QUERY_TIMEOUT_MILLIS,
                () -> Outcome.ok(server.committingClient().isEmpty() ? List.of() : List.of(server.committingClient())),
                done);
    }

    /** The applications leave a read-only server by themselves, so only the time is recorded. */
    void disconnectWriters(SimServer server, Consumer<Outcome<Integer>> done) {
        query(
                server.address(),
                QUERY_TIMEOUT_MILLIS,
                () -> {
                    server.writersDisconnectedAt = sim.now();
                    return Outcome.ok(0);
                },
                done);
    }

    // ---- admin connections

    private <T> void enqueue(Admin admin, Consumer<Consumer<Outcome<T>>> call, Consumer<Outcome<T>> done) {
        admin.calls.add(() -> call.accept(outcome -> {
            done.accept(outcome);
            admin.calls.remove();
            if (!admin.calls.isEmpty()) {
                admin.calls.element().run();
            }
        }));
        if (admin.calls.size() == 1) {
            admin.calls.element().run();
        }
    }

    void readLocked(SimServer server, Consumer<Outcome<ServerStatus>> done) {
        Admin admin = admins.computeIfAbsent(server, unused -> new Admin());
        enqueue(
                admin,
                end -> query(server.address(), QUERY_TIMEOUT_MILLIS, () -> lockAndRead(server, admin), end),
                (Outcome<ServerStatus> read) -> {
                    admin.session = read.state() == Outcome.State.UNREACHABLE ? 0 : admin.session;
                    done.accept(read);
                });
    }

    private Outcome<ServerStatus> lockAndRead(SimServer server, Admin admin) {
        if (admin.session == 0) {
            if (server.isOutOfConnections()) {
                return tooManyConnections();
            }
            admin.session = server.lock();
        } else if (!server.isLockedBy(admin.session)) {
            return Outcome.failed(Outcome.State.UNREACHABLE, "the connection is lost");
        }

        admin.readAt = sim.now();
        return Outcome.ok(server.status());
    }

    void release() {
        admins.values().forEach(admin -> admin.session = 0);
        admins.clear();
    }

    <T> void execute(Call.Execute<T> call, Consumer<Outcome<T>> done) {
        SimServer server = sim.servers.get(call.server());
        Admin admin = admins.computeIfAbsent(server, unused -> new Admin());
        enqueue(admin, end -> new Running<>(call, server, admin, end).send(), done);
    }

    /** An operation in progress: the node sends a statement, the server runs it, and the response returns. */
    private final class Running<T> {
        private final Call.Execute<T> call;
        private final SimServer server;
        private final Admin admin;
        private final Consumer<Outcome<T>> done;
        private final SimExecution<T> execution;
        private final long readAt;
        private long statements;
        private boolean isDone;

        Running(Call.Execute<T> call, SimServer server, Admin admin, Consumer<Outcome<T>> done) {
            this.call = call;
            this.server = server;
            this.admin = admin;
            this.done = done;
            this.readAt = admin.readAt;
            this.execution = new SimExecution<>(server, admin.session, call.operation());
        }

        void send() {
            if (admin.session == 0 || admin.session == LOST || !process.holds(call.guard())) {
                finish(Outcome.failed(Outcome.State.NOT_SENT, "the operation has been superseded"));
                return;
            }
            long statement = ++statements;
            Simulation.Interference fault = sim.interference.apply(server, execution.statement());
            sim.safety.onStatement(node, call);
            if (!fault.equals(Simulation.Interference.NONE)) {
                long millis = fault.losesResponse() ? STATEMENT_TIMEOUT_MILLIS : fault.delayMillis();
                sim.safety.onInterference(server, millis);
                sim.interferenceEndsAt = Math.max(sim.interferenceEndsAt, sim.now() + millis);
            }
            boolean isDemote = call.operation() instanceof Operation.Demote;
            process.after(isDemote ? QUERY_TIMEOUT_MILLIS : STATEMENT_TIMEOUT_MILLIS, () -> {
                if (statement == statements) {
                    finish(Outcome.failed(Outcome.State.UNREACHABLE, "no response"));
                }
            });
            deliver(sim.latency(server) + fault.delayMillis(), fault);
        }

        private void deliver(long delay, Simulation.Interference fault) {
            sim.await(delay, () -> receives(server), sim.now() + RETRANSMISSION_MILLIS, () -> arrive(fault), () -> {});
        }

        private void arrive(Simulation.Interference fault) {
            boolean wasWritable = server.isWritable();
            if (!execution.isWaiting()) {
                sim.trace(node + " -> " + server + ": " + execution.statement());
            }
            Optional<Outcome<T>> outcome = fault.isError()
                    ? Optional.of(Outcome.failed(Outcome.State.ERROR, "an injected error"))
                    : execution.step();
            if (wasWritable != server.isWritable()) {
                sim.safety.onWritabilityChanged(node, server, readAt);
            }
            if (outcome.isEmpty() && execution.isWaiting()) {
                deliver(Simulation.TICK_MILLIS, fault);
            } else if (!fault.losesResponse()) {
                sim.await(
                        sim.latency(server),
                        () -> sim.network.delivers(Network.host(server), Network.host(node)),
                        sim.now() + STATEMENT_TIMEOUT_MILLIS,
                        () -> process.run(() -> {
                            if (!isDone) {
                                outcome.ifPresentOrElse(this::finish, this::send);
                            }
                        }),
                        () -> {});
            }
        }

        private void finish(Outcome<T> outcome) {
            if (!isDone) {
                isDone = true;
                if (outcome.state() == Outcome.State.UNREACHABLE && admin.session != 0) {
                    admin.session = LOST;
                }
                if (outcome.state() != Outcome.State.OK) {
                    sim.trace(node + " -> " + server + ": " + outcome.state() + ", " + outcome.message());
                }
                done.accept(outcome);
            }
        }
    }
}
