package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.Operation;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The threads with which a master sends its binary log to its replicas. Not thread-safe. */
record DumpThreads(AdminSession admin, DatabaseProbe probe) {

    /**
     * Without {@code skip_name_resolve}, the process list has host names. The probe resolves those in the background.
     */
    private static final Duration LOOKUP_TIME = Duration.ofMillis(500);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private static final String THREADS =
            "select id as id, user as user, host as host from information_schema.processlist"
                    + " where command in ('Binlog Dump', 'Binlog Dump GTID') limit 1000";

    /** Carries out {@link Operation.KillDumpThread}. */
    boolean kill(Operation.KillDumpThread operation) throws ServerError, IOException {
        Optional<List<String>> identified = withUuid(operation.id());
        List<String> ids = identified.isPresent() ? identified.get() : withHost(operation);
        if (!ids.isEmpty()) {
            admin.checkGuard();
            admin.session().kill(ids);
        }
        return !ids.isEmpty();
    }

    /** A receiver sets a user variable when it connects. Empty if the master cannot show those. */
    private Optional<List<String>> withUuid(String uuid) throws ServerError, IOException {
        List<String> needed = admin.flavor().dumpThreadPrivileges();
        if (uuid.isEmpty()
                || needed.isEmpty()
                || !Privileges.missing(admin.session(), needed).isEmpty()) {
            return Optional.empty();
        }
        List<Map<String, String>> threads = admin.run(
                "select id as id, lower(convert(variable_value using ascii)) as uuid from information_schema.processlist"
                        + " join performance_schema.user_variables_by_thread on thread_id = ps_thread_id(id)"
                        + " where command like 'Binlog Dump%' and variable_name in ('replica_uuid', 'slave_uuid') limit 1000");
        return Optional.of(ServerSession.ids(threads.stream()
                .filter(thread -> uuid.equals(thread.get("uuid")))
                .toList()));
    }

    private List<String> withHost(Operation.KillDumpThread operation) throws ServerError, IOException {
        HostPort replica = operation.replica();
        if (sharesHost(replica, operation.otherReplicas())) {
            return List.of();
        }
        List<Map<String, String>> threads = admin.run(THREADS);
        long end = System.nanoTime() + LOOKUP_TIME.toNanos();
        while (idsOf(replica, threads).isEmpty() && System.nanoTime() - end < 0) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        List<String> ids = idsOf(replica, threads);
        return ids.size() == 1 ? ids : List.of();
    }

    /**
     * Carries out {@link Operation.BarReplicas}. It bars only the replication users, because applications or a node can
     * run on a replica's host.
     *
     * @param login this node's; the other replicas show which user the operator has chosen
     */
    boolean bar(Operation.BarReplicas operation, @Nullable ReplicationLogin login) throws ServerError, IOException {
        List<Map<String, String>> threads = admin.run(THREADS);
        Set<String> users = new TreeSet<>(login == null ? List.of() : List.of(login.user()));
        threads.forEach(thread -> users.add(thread.getOrDefault("user", "")));
        String clients = operation.replicas().stream()
                .filter(replica -> !sharesHost(replica, operation.otherReplicas()))
                .map(probe::namesOf)
                .filter(names -> threads.stream()
                        .map(DumpThreads::hostOf)
                        .noneMatch(host -> names.stream().anyMatch(host::equalsIgnoreCase)))
                .flatMap(List::stream)
                .flatMap(host -> users.stream().map(user -> (user + "@" + host).toLowerCase(Locale.ROOT)))
                .distinct()
                .map(client -> "'" + HexFormat.of().withUpperCase().formatHex(SqlConnection.utf8(client)) + "'")
                .collect(Collectors.joining(", "));
        if (clients.isEmpty()) {
            Measures.lift(admin, Measure.REPLICA_BAR);
            return false;
        }
        admin.change(InitConnect.BAR.set(
                operation.fingerprint(),
                "set @heliograph_bar = (select null union all select null from dual where hex(lower(user())) in ("
                        + clients + "))"));
        // a replica can have logged in since the first query
        admin.session()
                .kill(ServerSession.ids(admin.run("select id as id from information_schema.processlist"
                        + " where id <> connection_id() and hex(lower(concat(user, '@',"
                        + " regexp_replace(host, ':[0-9]+$', '')))) in (" + clients + ") limit 1000")));
        return true;
    }

    private boolean sharesHost(HostPort replica, List<HostPort> others) {
        return others.stream().anyMatch(other -> probe.isSameHost(replica, other.host()));
    }

    private List<String> idsOf(HostPort replica, List<Map<String, String>> threads) {
        return ServerSession.ids(threads.stream()
                .filter(thread -> probe.isSameHost(replica, hostOf(thread)))
                .toList());
    }

    private static String hostOf(Map<String, String> thread) {
        return thread.getOrDefault("host", "").replaceFirst(":\\d+$", "");
    }
}
