package io.heliograph.kv.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/**
 * A transaction that brings its own isolation level and timeouts, and leaves none of them in the session. Every
 * statement of the store runs in one: behind a pooling proxy, the next transaction can get another session, and other
 * clients get this one.
 */
final class Transaction implements AutoCloseable {

    private final Connection connection;
    private final Dialect dialect;
    private boolean isCommitted;

    private Transaction(Connection connection, Dialect dialect) {
        this.connection = connection;
        this.dialect = dialect;
    }

    /** Statements that return a value. */
    interface Work<T> {
        T run(Connection connection) throws SQLException;
    }

    static Transaction begin(Connection connection, JdbcSettings settings) throws SQLException {
        Transaction transaction = new Transaction(connection, settings.dialect());
        try {
            connection.setAutoCommit(false);
            transaction.execute(transaction.dialect.beforeTransaction(settings));
            return transaction;
        } catch (SQLException e) {
            transaction.close();
            throw e;
        }
    }

    /** Runs {@code work} in a transaction, and commits. */
    static <T> T run(Connection connection, JdbcSettings settings, Work<T> work) throws SQLException {
        try (Transaction transaction = begin(connection, settings)) {
            T result = work.run(connection);
            transaction.commit();
            return result;
        }
    }

    void commit() throws SQLException {
        connection.commit();
        isCommitted = true;
    }

    /** Returns false if the connection is dead; the database then rolls back by itself. */
    boolean rollback() {
        try {
            connection.rollback();
            return true;
        } catch (SQLException e) {
            return false;
        }
    }

    /** Rolls back unless the transaction is committed. */
    @Override
    public void close() {
        // enabling auto-commit would commit a transaction that is still open
        if (isCommitted || rollback()) {
            try {
                execute(dialect.afterTransaction());
                connection.setAutoCommit(true);
            } catch (SQLException e) {
                // does not change the outcome; the pool discards a dead connection
            }
        }
    }

    private void execute(List<String> statements) throws SQLException {
        for (String sql : statements) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(sql);
            }
        }
    }
}
