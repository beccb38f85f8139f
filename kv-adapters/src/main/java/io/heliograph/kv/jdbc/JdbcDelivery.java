package io.heliograph.kv.jdbc;

import io.heliograph.kv.Deadline;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Writes one batch to the table, in one transaction if possible. If the database rejects it, each write set gets a
 * transaction of its own, so that one bad write set does not block the others.
 */
final class JdbcDelivery {

    private static final int MAX_ATTEMPTS = 5;

    private final Connection connection;
    private final JdbcSettings settings;
    private final KvTable table;
    private final Owner owner;
    private final WriteCondition condition;
    private final Function<SQLException, String> describe;
    private final Deadline deadline;
    private final Map<String, StoreResult> results = new HashMap<>();
    /** Why no further transaction is started; empty while the database responds. */
    private String outage = "";

    /**
     * @param describe turns an exception into one line without secrets
     * @param deadline after it, no transaction is started
     */
    JdbcDelivery(
            Connection connection,
            JdbcSettings settings,
            KvTable table,
            Owner owner,
            WriteCondition condition,
            Function<SQLException, String> describe,
            Deadline deadline) {
        this.connection = connection;
        this.settings = settings;
        this.table = table;
        this.owner = owner;
        this.condition = condition;
        this.describe = describe;
        this.deadline = deadline;
    }

    /** Returns a result for each head of the batch. */
    Map<String, StoreResult> run(List<WriteSet> batch) {
        try {
            results.putAll(transact(batch));
        } catch (SQLException e) {
            if (SqlFailure.kindOf(e) == SqlFailure.Kind.UNAVAILABLE) {
                StoreResult result = resultOf(e);
                batch.forEach(set -> results.put(set.head(), result));
            } else {
                batch.forEach(this::writeAlone);
            }
        }
        return results;
    }

    private void writeAlone(WriteSet set) {
        for (int attempt = 1; !results.containsKey(set.head()); attempt++) {
            if (outage.isEmpty() && deadline.hasPassed()) {
                outage = "timed out";
            }
            if (!outage.isEmpty()) {
                results.put(set.head(), new StoreResult.Unavailable("not sent: " + outage));
                return;
            }
            try {
                results.putAll(transact(List.of(set)));
            } catch (SQLException e) {
                if (SqlFailure.kindOf(e) != SqlFailure.Kind.CONFLICT || attempt == MAX_ATTEMPTS) {
                    results.put(set.head(), resultOf(e));
                }
            }
        }
    }

    /**
     * Writes the sets in one transaction.
     *
     * @return a result for each head; {@code Indeterminate} for written ones if the response to the commit is lost
     * @throws SQLException when the transaction was rolled back
     */
    private Map<String, StoreResult> transact(List<WriteSet> sets) throws SQLException {
        try (Transaction transaction = Transaction.begin(connection, settings)) {
            Map<String, StoreResult> written = new WriteSetWriter(connection, table, owner, condition).write(sets);
            if (written.values().stream().anyMatch(JdbcDelivery::isDelivered)) {
                commit(transaction, written);
            }
            return written;
        }
    }

    private void commit(Transaction transaction, Map<String, StoreResult> written) throws SQLException {
        try {
            transaction.commit();
        } catch (SQLException e) {
            if (transaction.rollback() && SqlFailure.kindOf(e) == SqlFailure.Kind.CONFLICT) {
                throw e;
            }
            outage = "committing: " + describe.apply(e);
            StoreResult unknown = new StoreResult.Indeterminate(outage);
            written.replaceAll((head, result) -> isDelivered(result) ? unknown : result);
        }
    }

    private static boolean isDelivered(StoreResult result) {
        return result.type() == StoreResult.Type.DELIVERED;
    }

    private StoreResult resultOf(SQLException failure) {
        String line = describe.apply(failure);
        return switch (SqlFailure.kindOf(failure)) {
            case CONFLICT -> new StoreResult.Conflict(line);
            case REJECTED -> new StoreResult.Rejected(line + " in table " + settings.table());
            case UNAVAILABLE -> {
                outage = line;
                yield new StoreResult.Unavailable(line);
            }
        };
    }
}
