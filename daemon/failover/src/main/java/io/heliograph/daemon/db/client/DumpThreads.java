package io.heliograph.daemon.db.client;

import io.heliograph.daemon.db.Operation;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/** The threads with which a master sends its binary log to its replicas. Not thread-safe. */
record DumpThreads(AdminSession admin, DatabaseProbe probe) {

    /**
     * Without {@code skip_name_resolve}, the process list has host names. The probe resolves those in the background.
     */
    private static final Duration LOOKUP_TIME = Duration.ofMillis(500);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** Carries out {@link Operation.KillDumpThread}. */
    boolean kill(Operation.KillDumpThread operation) throws ServerError, IOException {
        HostPort replica = operation.replica();
        if (operation.otherReplicas().stream().anyMatch(other -> probe.isSameHost(replica, other.host()))) {
            return false;
        }
        List<Map<String, String>> threads =
                admin.run("select id as id, host as host from information_schema.processlist"
                        + " where command in ('Binlog Dump', 'Binlog Dump GTID') limit 1000");
        long end = System.nanoTime() + LOOKUP_TIME.toNanos();
        while (idsOf(replica, threads).isEmpty() && System.nanoTime() - end < 0) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        List<String> ids = idsOf(replica, threads);
        if (ids.size() != 1) {
            return false;
        }
        admin.checkGuard();
        admin.session().kill(ids);
        return true;
    }

    private List<String> idsOf(HostPort replica, List<Map<String, String>> threads) {
        return ServerSession.ids(threads.stream()
                .filter(thread -> probe.isSameHost(
                        replica, thread.getOrDefault("host", "").replaceFirst(":\\d+$", "")))
                .toList());
    }
}
