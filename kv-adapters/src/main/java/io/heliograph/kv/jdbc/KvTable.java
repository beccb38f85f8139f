package io.heliograph.kv.jdbc;

import com.google.common.collect.Lists;
import io.heliograph.kv.Fences;
import io.heliograph.kv.Limits;
import io.heliograph.kv.Owner;
import io.heliograph.kv.ReadBudget;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoredEntry;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The SQL statements on the table, the same for all databases. {@link JdbcStoreAdapter} describes the rows. A number
 * outside of the range of revisions counts as {@link Revision#NONE}.
 */
final class KvTable {

    /** Rows that are in memory at the same time. */
    private static final int FETCH_ROWS = 32;

    private static final String IS_TOO_LONG = "octet_length(store_value) > " + Limits.MAX_VALUE_BYTES;

    /** The server shortens the keys and values of other applications, which can be very long. */
    private static final String COLUMNS = "substr(store_key, 1, 600), case when " + IS_TOO_LONG
            + " then substr(store_value, 1, 100) else store_value end, revision, " + IS_TOO_LONG;

    /** Ends a shortened value. None of Heliograph's values contains U+0000, so none is mistaken for a shortened one. */
    private static final String SHORTENED = "…\0";

    private static final String HAS_NO_REVISION =
            "(revision is null or revision <= 0 or revision > " + Revision.MAX_VALUE + ")";
    private static final String IS_OLDER = " and (revision < ? or " + HAS_NO_REVISION + ")";

    private final String update;
    private final String insert;
    private final String delete;
    private final String updateOwner;
    private final String selectRevisions;
    private final String selectHighest;
    private final String selectAll;
    private final String selectBelow;

    KvTable(String table) {
        update = "update " + table + " set store_value = ?, revision = ?, last_updated = current_timestamp"
                + " where store_key = ?";
        insert = "insert into " + table + " (store_value, revision, store_key, last_updated)"
                + " values (?, ?, ?, current_timestamp)";
        delete = "delete from " + table + " where store_key = ?";
        updateOwner = "update " + table
                + " set store_value = ?, last_updated = current_timestamp where store_key = ? and store_value = ?";
        selectRevisions = "select substr(store_key, 1, 600), revision from " + table + " where store_key in ";
        selectHighest = "select max(revision) from " + table + " where store_key like '" + Fences.TOMBSTONES
                + "%' and revision <= " + Revision.MAX_VALUE;
        selectAll = "select " + COLUMNS + " from " + table;
        selectBelow = selectAll + " where store_key = ? or store_key like ? escape '!'";
    }

    /**
     * Reads {@code prefix} and all keys below it, in no particular order. Within a transaction, the driver fetches a
     * few rows at a time.
     *
     * @return empty if the result exceeds a {@link ReadBudget}
     */
    Optional<List<StoredEntry>> read(Connection connection, String prefix) throws SQLException {
        ReadBudget budget = new ReadBudget();
        try (PreparedStatement statement = connection.prepareStatement(prefix.isEmpty() ? selectAll : selectBelow)) {
            if (!prefix.isEmpty()) {
                statement.setString(1, prefix);
                statement.setString(2, prefix.replaceAll("[!%_]", "!$0") + "/%");
            }
            statement.setFetchSize(FETCH_ROWS);
            List<StoredEntry> found = new ArrayList<>();
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    StoredEntry entry = entry(rows);
                    String key = entry.key();
                    if (!budget.take(entry)) {
                        return Optional.empty();
                    }
                    // SQLite's "like" ignores case
                    boolean isBelow = prefix.isEmpty() || key.equals(prefix) || key.startsWith(prefix + "/");
                    if (isBelow && !Limits.isReserved(key)) {
                        found.add(entry);
                    }
                }
            }
            return Optional.of(found);
        }
    }

    private static StoredEntry entry(ResultSet row) throws SQLException {
        String value = row.getBoolean(4) ? row.getString(2) + SHORTENED : row.getString(2);
        return new StoredEntry(row.getString(1), value == null ? "" : value, revision(row.getLong(3)));
    }

    /** Reads the existing rows of {@code keys}; empty if they exceed a {@link ReadBudget}. */
    Optional<List<StoredEntry>> readKeys(Connection connection, List<String> keys) throws SQLException {
        ReadBudget budget = new ReadBudget();
        List<StoredEntry> found = new ArrayList<>();
        for (List<String> part : Lists.partition(keys, FETCH_ROWS)) {
            select(connection, selectAll + " where store_key in ", part, row -> {
                StoredEntry entry = entry(row);
                if (budget.take(entry)) {
                    found.add(entry);
                }
            });
            if (budget.isExceeded()) {
                return Optional.empty();
            }
        }
        return Optional.of(found);
    }

    /** Reads the revisions of the existing rows of {@code keys}, by key. */
    Map<String, Revision> revisions(Connection connection, List<String> keys) throws SQLException {
        Map<String, Revision> found = new HashMap<>();
        select(connection, selectRevisions, keys, row -> found.put(row.getString(1), revision(row.getLong(2))));
        return found;
    }

    private interface RowHandler {
        void handle(ResultSet row) throws SQLException;
    }

    private static void select(Connection connection, String sql, List<String> keys, RowHandler handler)
            throws SQLException {
        if (keys.isEmpty()) {
            return;
        }
        String parameters = "(" + "?, ".repeat(keys.size() - 1) + "?)";
        // the drivers hold the whole result in memory, and a view can have any number of rows for a key
        String limit = " limit " + (keys.size() + 1);
        try (PreparedStatement statement = connection.prepareStatement(sql + parameters + limit)) {
            for (int i = 0; i < keys.size(); i++) {
                statement.setString(i + 1, keys.get(i));
            }
            try (ResultSet rows = statement.executeQuery()) {
                for (int count = 1; rows.next(); count++) {
                    if (count > keys.size()) {
                        throw new Schema.UnusableTableException(
                                "the table has several rows for one key; make store_key its primary key");
                    }
                    handler.handle(rows);
                }
            }
        }
    }

    /** The highest revision of all tombstones. */
    Revision highestTombstone(Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(selectHighest);
                ResultSet row = statement.executeQuery()) {
            return row.next() ? revision(row.getLong(1)) : Revision.NONE;
        }
    }

    /**
     * Updates rows that have an older revision.
     *
     * @param orSame whether to update rows with the same revision, too
     * @return rows that were not updated because they are newer, have no revision, or do not exist
     */
    List<Row> updateOlder(Connection connection, List<Row> rows, boolean orSame) throws SQLException {
        return execute(connection, update + " and revision < ? and revision > 0", rows, (statement, row) -> {
            bind(statement, row);
            statement.setLong(4, row.revision().value() + (orSame ? 1 : 0));
        });
    }

    /** Updates rows that have no revision; returns those that were not updated. */
    List<Row> updateWithoutRevision(Connection connection, List<Row> rows) throws SQLException {
        return execute(connection, update + " and " + HAS_NO_REVISION, rows, KvTable::bind);
    }

    /** Updates rows whatever their revision; returns those that do not exist. */
    List<Row> update(Connection connection, List<Row> rows) throws SQLException {
        return execute(connection, update, rows, KvTable::bind);
    }

    void insert(Connection connection, List<Row> rows) throws SQLException {
        execute(connection, insert, rows, KvTable::bind);
    }

    /** Deletes rows that are older or have no revision; returns those that were not deleted. */
    List<Row> deleteOlder(Connection connection, List<Row> rows, boolean orSame) throws SQLException {
        return execute(connection, delete + IS_OLDER, rows, (statement, row) -> {
            statement.setString(1, row.key());
            statement.setLong(2, row.revision().value() + (orSame ? 1 : 0));
        });
    }

    void delete(Connection connection, List<String> keys) throws SQLException {
        List<Row> rows =
                keys.stream().map(key -> new Row(key, "", Revision.NONE)).toList();
        execute(connection, delete, rows, (statement, row) -> statement.setString(1, row.key()));
    }

    /**
     * Changes the owner from {@code found} to {@code next}, which may be the same, and locks the row until the end of
     * the transaction.
     *
     * @return false if the owner is not {@code found}
     */
    boolean lockOwner(Connection connection, String found, String next) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(updateOwner)) {
            statement.setString(1, next);
            statement.setString(2, Owner.KEY);
            statement.setString(3, found);
            return statement.executeUpdate() == 1;
        }
    }

    /** The owner; empty if the table has none. */
    Optional<String> owner(Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(selectAll + " where store_key = ? limit 1")) {
            statement.setString(1, Owner.KEY);
            try (ResultSet rows = statement.executeQuery()) {
                return rows.next() ? Optional.of(rows.getString(2)) : Optional.empty();
            }
        }
    }

    private interface Binder {
        void bind(PreparedStatement statement, Row row) throws SQLException;
    }

    /** Executes a statement for each row; returns the rows for which it changed nothing. */
    private static List<Row> execute(Connection connection, String sql, List<Row> rows, Binder binder)
            throws SQLException {
        if (rows.isEmpty()) {
            return List.of();
        }
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (Row row : rows) {
                binder.bind(statement, row);
                statement.addBatch();
            }
            return unchanged(rows, statement.executeBatch());
        }
    }

    private static List<Row> unchanged(List<Row> rows, int[] counts) throws SQLException {
        List<Row> unchanged = new ArrayList<>();
        for (int i = 0; i < rows.size(); i++) {
            if (counts[i] < 0) {
                throw new SQLException("the driver does not report the number of changed rows");
            }
            if (counts[i] == 0) {
                unchanged.add(rows.get(i));
            }
        }
        return unchanged;
    }

    private static void bind(PreparedStatement statement, Row row) throws SQLException {
        statement.setString(1, row.value());
        statement.setLong(2, row.revision().value());
        statement.setString(3, row.key());
    }

    private static Revision revision(long stored) {
        return stored < 0 || stored > Revision.MAX_VALUE ? Revision.NONE : new Revision(stored);
    }

    /** Content of a row to write. */
    record Row(String key, String value, Revision revision) {}
}
