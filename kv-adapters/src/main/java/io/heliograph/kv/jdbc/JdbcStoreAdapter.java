package io.heliograph.kv.jdbc;

import io.heliograph.kv.Deadline;
import io.heliograph.kv.Owner;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Stores write sets in a table {@code (store_key, store_value, last_updated, revision)} of SQLite, MariaDB, MySQL or
 * PostgreSQL. {@link Schema} creates the table, and adds the column {@code revision} to a table of orchestrator.
 *
 * <p>All rows of a write set hold its revision; that of the head's row is the fence. A deletion leaves a row
 * {@code heliograph/tombstone/<head>} with the fence. The owner is in the row {@code heliograph/owner}.
 *
 * <h2>Threads</h2>
 *
 * See {@link StoreAdapter}. One connection writes, others read. Each connection pool has a few threads.
 *
 * <h2>Time and failures</h2>
 *
 * The configured timeout applies separately to getting a connection, to each response of the server, and to waiting for
 * a lock. A connection that breaks before the commit is {@code Unavailable}, because the database rolls back. One that
 * breaks during the commit is {@code Indeterminate}. A failed login is {@code Rejected}.
 */
public final class JdbcStoreAdapter implements StoreAdapter {

    /** A batch starts no transaction after this multiple of the timeout. */
    private static final int BATCH_TIMEOUTS = 3;

    private final JdbcSettings settings;
    private final ConnectionPools pools;
    private final Schema schema;
    private final KvTable table;
    private final Runnable onDamage;
    private volatile Owner owner;

    private JdbcStoreAdapter(JdbcSettings settings, Runnable onDamage) {
        this.onDamage = onDamage;
        this.settings = settings;
        this.owner = settings.owner();
        this.pools = new ConnectionPools(settings);
        this.schema = new Schema(settings);
        this.table = new KvTable(settings.table());
    }

    /** Creates an adapter without contacting the database or loading the driver. */
    public static JdbcStoreAdapter open(JdbcSettings settings) {
        return open(settings, () -> {});
    }

    /**
     * As {@link #open(JdbcSettings)}.
     *
     * @param onDamage called by each call that finds an SQLite file damaged, on its thread; must not block
     */
    public static JdbcStoreAdapter open(JdbcSettings settings, Runnable onDamage) {
        return new JdbcStoreAdapter(settings, onDamage);
    }

    @Override
    public boolean isLoginUnencrypted() {
        return pools.isLoginUnencrypted();
    }

    @Override
    public void writeAs(Owner next) {
        owner = next;
    }

    @Override
    public List<StoreResult> write(List<WriteSet> batch, WriteCondition condition) {
        if (batch.isEmpty()) {
            return List.of();
        }
        try {
            Connection connection = pools.writer();
            List<StoreResult> results = write(new BorrowedConnection(connection), batch, condition);
            if (results.stream().anyMatch(StoreResult::isOutage)) {
                // the connection may stay read-only, or connected to a former master, after the database is writable
                // again
                pools.discard(connection);
            }
            return results;
        } catch (SQLException e) {
            return resultForAll(batch, e);
        }
    }

    /** Returns the connection to its pool. */
    private List<StoreResult> write(BorrowedConnection borrowed, List<WriteSet> batch, WriteCondition condition) {
        try (borrowed) {
            schema.ensure(borrowed.connection());
            Deadline deadline = Deadline.in(settings.timeout().multipliedBy(BATCH_TIMEOUTS));
            Map<String, StoreResult> results = new JdbcDelivery(
                            borrowed.connection(), settings, table, owner, condition, this::describeAndForget, deadline)
                    .run(batch);
            return batch.stream()
                    .map(set -> Objects.requireNonNull(results.get(set.head()), set.head()))
                    .toList();
        } catch (SQLException e) {
            return resultForAll(batch, e);
        }
    }

    private List<StoreResult> resultForAll(List<WriteSet> batch, SQLException failure) {
        StoreResult result = SqlFailure.kindOf(failure) == SqlFailure.Kind.REJECTED
                ? new StoreResult.Rejected(describe(failure))
                : new StoreResult.Unavailable(describe(failure));
        return batch.stream().map(set -> result).toList();
    }

    @Override
    public List<StoredEntry> read(String prefix) throws StoreException {
        List<StoredEntry> found = query("reading " + settings.table(), connection -> table.read(connection, prefix))
                .orElseThrow(() -> new ReadLimitExceededException(
                        settings.name(), "the keys below '" + prefix + "'", MAX_READ_BYTES));
        return found.stream().sorted(Comparator.comparing(StoredEntry::key)).toList();
    }

    @Override
    public List<StoredEntry> readKeys(Collection<String> keys) throws StoreException {
        return query("reading " + settings.table(), connection -> table.readKeys(connection, List.copyOf(keys)))
                .orElseThrow(
                        () -> new ReadLimitExceededException(settings.name(), "the requested keys", MAX_READ_BYTES));
    }

    @Override
    public Revision highestFence() throws StoreException {
        return query("reading the tombstones in " + settings.table(), table::highestTombstone);
    }

    @Override
    public Optional<String> owner() throws StoreException {
        return query("reading the owner in " + settings.table(), table::owner);
    }

    /**
     * @param what describes the query, for the exception
     */
    private <T> T query(String what, Transaction.Work<T> query) throws StoreException {
        try (BorrowedConnection borrowed = new BorrowedConnection(pools.reader())) {
            schema.ensure(borrowed.connection());
            return Transaction.run(borrowed.connection(), settings, query);
        } catch (SQLException e) {
            throw failure(what, e);
        }
    }

    @Override
    public void adopt() throws StoreException {
        try (BorrowedConnection borrowed = new BorrowedConnection(pools.writer())) {
            schema.ensure(borrowed.connection());
            List<KvTable.Row> row = List.of(new KvTable.Row(Owner.KEY, owner.text(), Revision.NONE));
            try (Transaction transaction = Transaction.begin(borrowed.connection(), settings)) {
                table.insert(borrowed.connection(), table.update(borrowed.connection(), row));
                transaction.commit();
            }
        } catch (SQLException e) {
            throw failure("writing the owner in " + settings.table(), e);
        }
    }

    /** Does not keep the driver's exception as the cause, because its message may contain the password. */
    private StoreException failure(String what, SQLException failure) {
        String line = describeAndForget(failure);
        return new StoreException(
                "store '" + settings.name() + "': " + what + ": " + line,
                new SQLException(line, failure.getSQLState()));
    }

    @Override
    public void close() {
        pools.close();
    }

    /** Also makes the next call check the table again, because it may have been dropped. */
    private String describeAndForget(SQLException failure) {
        schema.forget();
        return describe(failure);
    }

    /**
     * Describes the failure in one line. SQLite reports a full disk with several different errors. Reports a damaged
     * file.
     */
    private String describe(SQLException failure) {
        if (settings.dialect() == Dialect.SQLITE && SqlFailure.isDamagedFile(failure) && !settings.isDiskFull()) {
            // an open connection would keep the file that the operator moves away
            pools.discardAll();
            onDamage.run();
            return settings.sqliteFile()
                    + " is damaged: save any tables of your own, and move it and its -wal and -shm files"
                    + " away; the node then fills a new one";
        }
        return settings.isDiskFull() ? "the disk is full" : settings.redact(SqlFailure.describe(failure));
    }

    /** Returns a connection to its pool on close. If that fails, the pool discards the connection. */
    private record BorrowedConnection(Connection connection) implements AutoCloseable {
        @Override
        public void close() {
            try {
                connection.close();
            } catch (SQLException e) {
                // does not change the result
            }
        }
    }
}
