package io.heliograph.failover.runtime;

import static io.heliograph.failover.db.client.ServerRequest.outcomeOf;

import io.heliograph.failover.control.Call;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.MySqlAdmin;
import io.heliograph.failover.db.client.MySqlClone;
import io.heliograph.failover.db.client.MySqlInspector;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.failover.db.client.ReplicationTest;
import io.heliograph.failover.db.client.ServerError;
import io.heliograph.failover.db.client.ServerRequest;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The admin connections through which the controller changes MySQL and MariaDB servers: one for each cluster and
 * server, holding that server's lock.
 *
 * <p><b>Threads:</b> any. No method throws; all but {@link #release} and {@link #close} block.
 */
public final class AdminConnections implements AutoCloseable {

    private static final String NO_REPLICATION_USER =
            "this node has no replication user; set topology.replication in its configuration";
    private static final String NO_LOGIN = "this node has no MySQL login; set topology.mysql in its configuration";

    /**
     *
     * @param nanos when it ended
     */
    private record LoginTest(Input input, ReplicationTest test, long nanos) {

        /** For a login that can begin to fail although the input stays the same. */
        private static final Duration SUCCESS_TTL = Duration.ofHours(1);

        /** A failure can have a cause that the input does not show. */
        private static final Duration FAILURE_TTL = Duration.ofMinutes(5);

        record Input(
                HostPort master, HostPort replica, ReplicationLogin login, SourceTls tls, String accountsVersion) {}

        boolean holdsFor(Input current, long nowNanos, MySqlInspector replica) throws IOException {
            if (!input.equals(current)) {
                return false;
            }
            boolean isRecent = nowNanos - nanos < (test.isOk() ? SUCCESS_TTL : FAILURE_TTL).toNanos();
            return isRecent
                    || (test.isOk()
                            && !input.tls().usesCertificates()
                            && !replica.mayPasswordExpire(input.login().user()));
        }
    }

    private final @Nullable DatabaseProbe probe;
    private final Function<String, @Nullable ReplicationLogin> replication;
    private final Map<String, Map<HostPort, MySqlAdmin>> clusters = new ConcurrentHashMap<>();
    private final LongSupplier nanoTime;

    /** The last one for each replica, so that a change of the likely candidate repeats none. */
    private final Map<HostPort, LoginTest> loginTests = new ConcurrentHashMap<>();

    /**
     * By cluster, the TLS options that each server had when it was last read as a replica. A promotion erases them on
     * the server.
     */
    private final Map<String, Map<HostPort, SourceTls>> replicaTls = new ConcurrentHashMap<>();

    /**
     * @param probe null if this node has no login for MySQL
     * @param replication the replication user for a cluster's alias; null for none
     */
    public AdminConnections(@Nullable DatabaseProbe probe, Function<String, @Nullable ReplicationLogin> replication) {
        this(probe, replication, System::nanoTime);
    }

    /** @param nanoTime a clock like {@link System#nanoTime}, for the age of a {@link #testReplicationLogin} */
    public AdminConnections(
            @Nullable DatabaseProbe probe,
            Function<String, @Nullable ReplicationLogin> replication,
            LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.probe = probe;
        this.replication = replication;
    }

    /** Carries out {@link Call.ReadLocked}. */
    public Outcome<ServerStatus> readLocked(String alias, HostPort server) {
        DatabaseProbe open = probe;
        if (open == null) {
            return Outcome.failed(Outcome.State.NOT_SENT, NO_LOGIN);
        }
        MySqlAdmin admin = clusters.computeIfAbsent(alias, unused -> new ConcurrentHashMap<>())
                .computeIfAbsent(server, unused -> new MySqlAdmin(server, open, () -> replication.apply(alias)));
        Outcome<ServerStatus> status = outcomeOf(admin::status);
        status.result().map(SourceTls::of).filter(SourceTls::isKnown).ifPresent(tls -> replicaTls
                .computeIfAbsent(alias, unused -> new ConcurrentHashMap<>())
                .put(server, tls));
        if (admin != connections(alias).get(server)) {
            admin.close(); // released meanwhile
        }
        return status;
    }

    /** Carries out {@link Call.Execute}. */
    public <T> Outcome<T> execute(String alias, HostPort server, Operation<T> operation, BooleanSupplier guard) {
        MySqlAdmin admin = connections(alias).get(server);
        return admin == null
                ? Outcome.failed(Outcome.State.NOT_SENT, "this node does not hold the server's lock")
                : outcomeOf(() -> admin.execute(
                        operation, guard, source -> lastStatus(alias, source), source -> tlsFor(alias, source)));
    }

    /**
     * The options that the new source had as a replica; otherwise those of another replica, preferably one with TLS.
     */
    private SourceTls tlsFor(String alias, HostPort source) {
        Map<HostPort, SourceTls> known = replicaTls.getOrDefault(alias, Map.of());
        return known.getOrDefault(
                source,
                known.values().stream()
                        .max(Comparator.comparing(SourceTls::isEnabled))
                        .orElse(SourceTls.UNKNOWN));
    }

    private ServerStatus lastStatus(String alias, HostPort server) {
        MySqlAdmin admin = connections(alias).get(server);
        return admin == null ? ServerStatus.UNKNOWN : admin.last();
    }

    private Map<HostPort, MySqlAdmin> connections(String alias) {
        return clusters.getOrDefault(alias, Map.of());
    }

    /** Carries out {@link Call.Inspect}. */
    public <T> Outcome<T> inspect(String alias, HostPort server, Inspection<T> inspection) {
        return withoutLock(alias, server, inspector -> () -> inspector.inspect(inspection));
    }

    /** A clone that has not connected yet, which the caller must close. Fails if this node lacks a login. */
    public Outcome<MySqlClone> newClone(String alias, HostPort recipient, HostPort donor) {
        ReplicationLogin login = replication.apply(alias);
        if (probe == null || login == null) {
            return Outcome.failed(Outcome.State.NOT_SENT, probe == null ? NO_LOGIN : NO_REPLICATION_USER);
        }
        return Outcome.ok(
                new MySqlClone(recipient, probe, new MySqlClone.Donor(donor, login, tlsFor(alias, recipient))));
    }

    /**
     * Carries out {@link Call.TestReplicationLogin}, on connections of its own. Each test leaves lines in the master's
     * error log, so its result is reused until the login or the replica's accounts change. A failure is tested again
     * after five minutes. A success is tested again after an hour if a password or a certificate can expire.
     */
    public Outcome<String> testReplicationLogin(String alias, HostPort master, HostPort replica) {
        ReplicationLogin login = replication.apply(alias);
        if (login == null) {
            return Outcome.ok(NO_REPLICATION_USER);
        }
        return withoutLock(alias, replica, source -> () -> {
            SourceTls tls = SourceTls.of(source.status());
            LoginTest.Input input = new LoginTest.Input(master, replica, login, tls, source.accountsVersion());
            LoginTest last = loginTests.get(replica);
            if (last == null || !last.holdsFor(input, nanoTime.getAsLong(), source)) {
                last = new LoginTest(input, runLoginTest(input), nanoTime.getAsLong());
                loginTests.put(replica, last);
            }
            if (last.test().result() == ReplicationTest.Result.NO_CONNECTION) {
                throw new IOException(last.test().message());
            }
            return last.test().message();
        });
    }

    private ReplicationTest runLoginTest(LoginTest.Input input) throws ServerError, IOException {
        try (MySqlInspector master = new MySqlInspector(input.master(), Objects.requireNonNull(probe), input::login)) {
            ServerStatus status = master.status();
            if (!status.isWritable() || !status.sources().isEmpty()) {
                throw new IOException(
                        input.master() + " is no longer the master"); // a second channel would disturb its first
            }
            ReplicationTest test = master.testReplicationFrom(input.replica(), input.tls());
            return test;
        }
    }

    private <T> Outcome<T> withoutLock(
            String alias, HostPort server, Function<MySqlInspector, ServerRequest<T>> request) {
        if (probe == null) {
            return Outcome.failed(Outcome.State.NOT_SENT, NO_LOGIN);
        }
        try (MySqlInspector admin = new MySqlInspector(server, probe, () -> replication.apply(alias))) {
            return outcomeOf(request.apply(admin));
        }
    }

    /** Closes a cluster's connections, which ends their operations and releases their locks. */
    public void release(String alias) {
        Map<HostPort, MySqlAdmin> released = clusters.remove(alias);
        if (released != null) {
            released.values().forEach(MySqlAdmin::close);
        }
    }

    @Override
    public void close() {
        clusters.keySet().forEach(this::release);
    }
}
