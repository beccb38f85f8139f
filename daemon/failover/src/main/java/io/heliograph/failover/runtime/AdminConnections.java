package io.heliograph.failover.runtime;

import static io.heliograph.failover.db.client.ServerRequest.outcomeOf;

import io.heliograph.failover.control.step.Call;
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
import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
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

    private final @Nullable DatabaseProbe probe;
    private final Function<String, @Nullable ReplicationLogin> replication;
    private final Map<String, Map<HostPort, MySqlAdmin>> clusters = new ConcurrentHashMap<>();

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
        status.result()
                .map(SourceTls::of)
                .filter(SourceTls::isKnown)
                .ifPresent(tls -> replicaTls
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
        if (probe == null) {
            return Outcome.failed(Outcome.State.NOT_SENT, NO_LOGIN);
        }
        try (MySqlInspector inspector = new MySqlInspector(server, probe, () -> replication.apply(alias))) {
            return outcomeOf(() -> inspector.inspect(inspection));
        }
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
