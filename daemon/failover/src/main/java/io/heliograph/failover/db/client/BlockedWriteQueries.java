package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.StatusQueries.number;

import io.heliograph.failover.db.CommitStall;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import io.heliograph.failover.db.ServerStatus.BlockedWrites.Cause;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds out why a MySQL or MariaDB master commits nothing. Runs on the event loop of the probes. */
final class BlockedWriteQueries {

    /**
     * Finds the writes that wait; needs the {@code PROCESS} privilege. It has one alternative for each kind of wait:
     *
     * <ul>
     *   <li>A full disk or a global lock stops all writes. MySQL's backup lock stops only DDL.
     *   <li>A commit counts only if it is slow, because those that bypass the binary log show no progress.
     *   <li>Waits for an ACK or a table also occur while other clients commit. Only GTIDs can rule that out.
     *   <li>A write that is slow inside InnoDB counts only with a hung fsync; see {@link #FSYNCS}.
     * </ul>
     *
     * <p>DDL and maintenance statements can wait for a lock that lets the applications write, so they do not count.
     */
    private static final String WAITING_WRITES = """
            select lower(state) as state, count(*) as clients, max(time) as seconds
              from (select state, time, lower(substring_index(ltrim(left(coalesce(info, ''), 100)), ' ', 1)) as verb
                      from {schema}.processlist
                     where command in ('Query', 'Execute', 'Bulk_execute', 'Killed') and user <> 'system user') running
             where (state like '%free space%'
                    or state in ('Waiting for global read lock', 'Waiting for commit lock' /*M! , 'Waiting for backup lock' */)
                    or time >= 3 and (state like '%commit%' or state like 'Waiting for semi-sync%'
                                      or state in ('update', 'updating'))
                    or @@global.log_bin /*!80000 and @@global.gtid_mode = 'ON' */
                       and (state like 'Waiting for semi-sync%'
                            or state like 'Waiting for table%' and verb not in ('select', 'show')))
               and not ((state like '%lock' or state like '%flush')
                        and verb in ('alter', 'analyze', 'backup', 'create', 'drop', 'flush', 'lock', 'optimize',
                                     'rename', 'truncate'))
             group by state""";

    /**
     * The seconds for which the oldest committing transaction had run before the commits stopped, but at most one for
     * each of its rows. Copying its events into the binary log takes less time than writing them did.
     */
    private static final String EXTRA_SECONDS = """
            select max(least(cast(trx_rows_modified as signed),
                timestampdiff(second, trx_started, convert_tz(now(), @@session.time_zone, 'SYSTEM')) - {seconds})) as seconds
              from information_schema.innodb_trx
             where trx_mysql_thread_id in (select id from {schema}.processlist where state like '%commit%')""";

    /**
     * InnoDB holds latches during some fsyncs, such as when a file grows. If such a one hangs, no write gets as far as
     * its commit, and the process list looks as it does for a row lock.
     */
    private static final String FSYNCS =
            "show global status where variable_name in ('Innodb_data_fsyncs', 'Innodb_data_pending_fsyncs')";

    private BlockedWriteQueries() {}

    /** Adds the blocked writes to the status of a probe. Never fails. */
    static CompletableFuture<ServerStatus> addTo(ServerStatus status, SqlConnection connection, CommitStall stall) {
        long now = System.nanoTime();
        if (!stall.observe(status, now)) {
            if (hasPerformanceSchema(status) && status.isWritable() && stall.isWarmUpDue(status, now)) {
                Stream.concat(
                                Stream.of("select 1 from performance_schema.processlist limit 0"),
                                status.flavor().fullDiskQuery(0).stream())
                        .forEach(connection::query);
            }
            return CompletableFuture.completedFuture(status);
        }
        return connection
                .query(withSchema(WAITING_WRITES, status))
                .thenCompose(rows -> withoutWorkingWrites(rows, connection, stall, now))
                .thenApply(rows -> status.with(stall.addWaiters(waiters(rows), now)))
                .exceptionally(failure -> status.with(stall.blockedWrites(now)))
                .thenCompose(found -> explain(found, connection, stall).exceptionally(failure -> found));
    }

    /** MySQL copies {@code information_schema.processlist} into a file, which hangs with the disk. */
    static String withSchema(String query, ServerStatus status) {
        return query.replace("{schema}", hasPerformanceSchema(status) ? "performance_schema" : "information_schema");
    }

    private static boolean hasPerformanceSchema(ServerStatus status) {
        return "ON".equals(status.settings().get("performance_schema"));
    }

    private static CompletableFuture<List<Map<String, String>>> withoutWorkingWrites(
            List<Map<String, String>> rows, SqlConnection connection, CommitStall stall, long now) {
        List<Map<String, String>> waiting = rows.stream()
                .filter(row -> !row.getOrDefault("state", "").startsWith("updat"))
                .toList();
        if (!waiting.isEmpty() || rows.isEmpty()) {
            return CompletableFuture.completedFuture(waiting);
        }
        return connection.query(FSYNCS).thenApply(counters -> {
            Map<String, String> values = new HashMap<>();
            counters.forEach(row -> values.put(row.get("Variable_name"), row.get("Value")));
            boolean isPending = number(values, "Innodb_data_pending_fsyncs", 0) > 0;
            return stall.addFsyncs(values.getOrDefault("Innodb_data_fsyncs", ""), now) && isPending ? rows : waiting;
        });
    }

    private static @Nullable BlockedWrites waiters(List<Map<String, String>> rows) {
        return rows.stream()
                .map(row -> new BlockedWrites(
                        cause(row.getOrDefault("state", "")), number(row, "clients", 1), number(row, "seconds", 0), 0))
                .reduce((one, other) -> new BlockedWrites(
                        one.cause().compareTo(other.cause()) < 0 ? one.cause() : other.cause(),
                        one.clients() + other.clients(),
                        Math.max(one.seconds(), other.seconds()),
                        0))
                .orElse(null);
    }

    private static Cause cause(String state) {
        if (state.contains("space")) {
            return Cause.FULL_DISK;
        }
        return state.contains("semi-sync")
                ? Cause.SEMI_SYNC_ACK
                : state.endsWith("lock") || state.endsWith("flush") ? Cause.LOCK : Cause.COMMIT;
    }

    /** Finds the holder of a lock, or tells a stalled disk from a full one and from a large transaction. */
    private static CompletableFuture<ServerStatus> explain(
            ServerStatus status, SqlConnection connection, CommitStall stall) {
        BlockedWrites blocked = status.blockedWrites();
        Flavor flavor = status.flavor();
        if (blocked != null && blocked.cause() == Cause.LOCK) {
            return connection
                    .query(flavor.lockHolderQuery())
                    .thenApply(rows -> status.with(blocked.withHolder(StatusQueries.onlyConnection(rows))));
        } else if (blocked == null || blocked.cause() != Cause.COMMIT) {
            return CompletableFuture.completedFuture(status);
        }
        return isDiskFull(connection, flavor, blocked)
                .thenCompose(isFull -> isFull
                        ? CompletableFuture.completedFuture(status.with(
                                new BlockedWrites(Cause.FULL_DISK, blocked.clients(), blocked.seconds(), 0)))
                        : extraTime(status, connection, blocked, stall)
                                .thenApply(extra -> stall.isDiskStalled(extra) ? status.withStalledDisk() : status));
    }

    private static CompletableFuture<Boolean> isDiskFull(
            SqlConnection connection, Flavor flavor, BlockedWrites blocked) {
        return flavor.fullDiskQuery(blocked.seconds())
                .map(query -> connection.query(query).thenApply(rows -> !rows.isEmpty()))
                .orElse(CompletableFuture.completedFuture(false));
    }

    private static CompletableFuture<Duration> extraTime(
            ServerStatus status, SqlConnection connection, BlockedWrites blocked, CommitStall stall) {
        if (!stall.isDiskStalled(Duration.ZERO)) {
            return CompletableFuture.completedFuture(Duration.ZERO);
        }
        return connection
                .query(withSchema(EXTRA_SECONDS, status).replace("{seconds}", Integer.toString(blocked.seconds())))
                .thenApply(rows -> Duration.ofSeconds(Math.max(0, number(rows.get(0), "seconds", 0))));
    }
}
