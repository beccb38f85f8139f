package io.heliograph.kv.jdbc;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Creates the table if it is missing, and adds the column {@code revision} if necessary. A complete table is only
 * checked, so that the user does not need the permission to create tables.
 */
final class Schema {

    /** A defect of the table, in Heliograph's own words. {@link SqlFailure} classifies its SQL state as rejected. */
    static final class UnusableTableException extends SQLException {
        UnusableTableException(String message) {
            super(message, "44000");
        }
    }

    private static final String ORCHESTRATOR_COLUMNS = "store_key, store_value, last_updated";

    private final JdbcSettings settings;
    private final Dialect dialect;
    private final String table;
    private volatile boolean checked;

    Schema(JdbcSettings settings) {
        this.settings = settings;
        this.dialect = settings.dialect();
        this.table = settings.table();
    }

    /**
     * Checks the table once, until {@link #forget}.
     *
     * @param connection without an open transaction
     */
    void ensure(Connection connection) throws SQLException {
        if (checked) {
            return;
        }
        if (check(connection) != null) {
            SQLException createFailure = execute(connection, dialect.createTable(table));
            if (check(connection) != null) {
                // a table without orchestrator's columns belongs to another application
                boolean isOrchestratorTable = select(connection, ORCHESTRATOR_COLUMNS) == null;
                SQLException upgradeFailure =
                        isOrchestratorTable ? execute(connection, dialect.upgradeTable(table)) : null;
                SQLException problem = check(connection);
                if (problem != null) {
                    throw failure(problem, createFailure != null ? createFailure : upgradeFailure);
                }
            }
        }
        Optional<String> defect = Transaction.run(connection, settings, this::defect);
        if (defect.isPresent()) {
            throw new UnusableTableException("table " + table + " cannot be used: " + defect.get());
        }
        checked = true;
    }

    /** Why the table cannot be used although it has all columns; empty if it can. */
    private Optional<String> defect(Connection connection) throws SQLException {
        Optional<String> query = dialect.defectsQuery(table);
        if (query.isEmpty()) {
            return query;
        }
        try (Statement statement = connection.createStatement();
                ResultSet lines = statement.executeQuery(query.get())) {
            return lines.next() ? Optional.of(lines.getString(1)) : Optional.empty();
        }
    }

    /** Call this when a statement failed: the table may have been dropped. */
    void forget() {
        checked = false;
    }

    /** The SQL state comes from {@code ddlFailure}, because that statement has to succeed at the next attempt. */
    private SQLException failure(SQLException problem, @Nullable SQLException ddlFailure) {
        String line = "table " + table + " cannot be used: " + SqlFailure.describe(problem);
        return ddlFailure == null
                ? new SQLException(line, problem)
                : new SQLException(line + "; cannot create or alter it", ddlFailure);
    }

    /**
     * Returns the error if the table or a column is missing or not accessible, otherwise null. Throws transient errors.
     */
    private @Nullable SQLException check(Connection connection) throws SQLException {
        SQLException failure = select(connection, ORCHESTRATOR_COLUMNS + ", revision");
        if (failure != null
                && !SqlFailure.isMissing(failure)
                && SqlFailure.kindOf(failure) != SqlFailure.Kind.REJECTED) {
            throw failure;
        }
        return failure;
    }

    private @Nullable SQLException select(Connection connection, String columns) {
        return execute(connection, "select " + columns + " from " + table + " where 1 = 0");
    }

    /** Returns the failure instead of throwing it, because another node may have executed the same statement. */
    private @Nullable SQLException execute(Connection connection, String sql) {
        try (Transaction transaction = Transaction.begin(connection, settings);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
            transaction.commit();
            return null;
        } catch (SQLException e) {
            return e;
        }
    }
}
