package io.heliograph.kv.jdbc;

import io.heliograph.kv.Fences;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.jdbc.KvTable.Row;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes several write sets within the current transaction of a connection. The caller commits.
 *
 * <p>Locks: updating an existing head locks its row. Transactions that insert or delete heads lock the owner's row
 * instead, because a missing row cannot be locked. The first statement is always an update: only then does SQLite wait
 * for the write lock.
 */
final class WriteSetWriter {

    /** SQL state of a conflict: a row changed between two statements of the transaction. */
    private static final String SERIALIZATION_FAILURE = "40001";

    private final Connection connection;
    private final KvTable table;
    private final Owner owner;
    private final WriteCondition condition;
    private final Map<String, StoreResult> results = new HashMap<>();

    WriteSetWriter(Connection connection, KvTable table, Owner owner, WriteCondition condition) {
        this.connection = connection;
        this.table = table;
        this.owner = owner;
        this.condition = condition;
    }

    /**
     * @param sets write sets with distinct heads
     * @return a result for each head
     */
    Map<String, StoreResult> write(List<WriteSet> sets) throws SQLException {
        // the same order in all transactions prevents deadlocks
        List<WriteSet> ordered =
                sets.stream().sorted(Comparator.comparing(WriteSet::head)).toList();
        List<WriteSet> writes =
                ordered.stream().filter(set -> !set.isDeletion()).toList();
        List<WriteSet> deletions = ordered.stream().filter(WriteSet::isDeletion).toList();
        List<Row> notUpdated = table.updateOlder(connection, heads(writes), includesSame());
        Optional<StoreResult> rejection = checkOwner(!notUpdated.isEmpty() || !deletions.isEmpty());
        if (rejection.isPresent()) {
            sets.forEach(set -> results.put(set.head(), rejection.get()));
            return results;
        }
        Map<String, Revision> found = revisions(notUpdated, deletions);
        insertHeads(notUpdated, found);
        writeOtherKeys(writes);
        delete(deletions, found);
        return results;
    }

    private boolean includesSame() {
        return condition == WriteCondition.OLDER_OR_SAME;
    }

    /**
     * Checks the owner, and takes ownership if the table has none or if this group has a higher epoch.
     *
     * @param lock whether to keep other transactions from inserting and deleting heads until the commit
     * @return why this group may not write to the table; empty if it may
     */
    private Optional<StoreResult> checkOwner(boolean lock) throws SQLException {
        String ours = owner.text();
        if (lock && table.lockOwner(connection, ours, ours)) {
            return Optional.empty();
        }
        Optional<String> found = table.owner(connection);
        if (found.isEmpty()) {
            table.insert(connection, List.of(new Row(Owner.KEY, ours, Revision.NONE)));
            return Optional.empty();
        }
        Optional<StoreResult> rejection = owner.rejection(found.get());
        boolean mustUpdate = rejection.isEmpty() && owner.mustUpdate(found.get());
        if (rejection.isEmpty()
                && (mustUpdate || lock)
                && !table.lockOwner(connection, found.get(), mustUpdate ? ours : found.get())) {
            throw new SQLException("the owner changed during the transaction", SERIALIZATION_FAILURE);
        }
        return rejection;
    }

    /** Reads the revisions of heads that were not updated or are to be deleted, and of their tombstones. */
    private Map<String, Revision> revisions(List<Row> notUpdated, List<WriteSet> deletions) throws SQLException {
        List<String> heads = Stream.concat(
                        notUpdated.stream().map(Row::key), deletions.stream().map(WriteSet::head))
                .toList();
        return table.revisions(
                connection,
                Stream.concat(heads.stream(), heads.stream().map(Fences::tombstoneKey))
                        .toList());
    }

    /**
     * Inserts missing heads, and updates those without a revision. Heads that are current or fenced get their result.
     */
    private void insertHeads(List<Row> notUpdated, Map<String, Revision> found) throws SQLException {
        List<Row> missing = new ArrayList<>();
        List<Row> withoutRevision = new ArrayList<>();
        List<String> tombstones = new ArrayList<>();
        for (Row row : notUpdated) {
            Optional<StoreResult> refusal = condition.refusal(row.revision(), fenceOf(row.key(), found));
            if (refusal.isPresent()) {
                results.put(row.key(), refusal.get());
                continue;
            }
            String tombstone = Fences.tombstoneKey(row.key());
            if (found.containsKey(tombstone)) {
                tombstones.add(tombstone);
            }
            (found.containsKey(row.key()) ? withoutRevision : missing).add(row);
        }
        requireNone(table.updateWithoutRevision(connection, withoutRevision));
        table.insert(connection, missing);
        table.delete(connection, tombstones);
    }

    private static Revision fenceOf(String head, Map<String, Revision> found) {
        return Fences.of(
                found.getOrDefault(head, Revision.NONE), found.getOrDefault(Fences.tombstoneKey(head), Revision.NONE));
    }

    private static void requireNone(List<Row> changed) throws SQLException {
        if (!changed.isEmpty()) {
            throw new SQLException(
                    "row '" + changed.get(0).key() + "' changed during the transaction", SERIALIZATION_FAILURE);
        }
    }

    private void writeOtherKeys(List<WriteSet> writes) throws SQLException {
        List<Row> others = new ArrayList<>();
        for (WriteSet set : writes) {
            if (!results.containsKey(set.head())) {
                results.put(set.head(), new StoreResult.Delivered());
                set.entries().stream()
                        .skip(1)
                        .forEach(entry -> others.add(new Row(entry.key(), entry.value(), set.revision())));
            }
        }
        table.insert(connection, table.update(connection, others));
    }

    private void delete(List<WriteSet> deletions, Map<String, Revision> found) throws SQLException {
        List<WriteSet> allowed = new ArrayList<>();
        for (WriteSet set : deletions) {
            Optional<StoreResult> refusal = condition.refusal(set.revision(), fenceOf(set.head(), found));
            results.put(set.head(), refusal.orElse(new StoreResult.Delivered()));
            if (refusal.isEmpty()) {
                allowed.add(set);
            }
        }
        List<Row> existing = heads(
                allowed.stream().filter(set -> found.containsKey(set.head())).toList());
        requireNone(table.deleteOlder(connection, existing, includesSame()));
        table.delete(
                connection,
                allowed.stream().flatMap(set -> set.keys().stream().skip(1)).toList());
        Map<Boolean, List<Row>> tombstones = allowed.stream()
                .map(set -> new Row(Fences.tombstoneKey(set.head()), "", set.revision()))
                .collect(Collectors.partitioningBy(row -> found.containsKey(row.key())));
        table.update(connection, Objects.requireNonNull(tombstones.get(true)));
        table.insert(connection, Objects.requireNonNull(tombstones.get(false)));
    }

    private static List<Row> heads(List<WriteSet> sets) {
        Function<WriteSet, Row> head =
                set -> new Row(set.head(), set.entries().get(0).value(), set.revision());
        return sets.stream().map(head).toList();
    }
}
