package io.heliograph.kv.jdbc;

import com.google.common.base.Throwables;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.ServerText;
import java.io.IOException;
import java.sql.BatchUpdateException;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.util.Objects;
import java.util.Set;

/** Classifies the exceptions of JDBC drivers by SQLSTATE. SQLite has no SQLSTATEs, only result codes. */
final class SqlFailure {

    enum Kind {
        /** The database does not respond, or cannot write at the moment. */
        UNAVAILABLE,
        /** A concurrent transaction interfered; a retry may succeed. */
        CONFLICT,
        /** The database rejects the values, or the user lacks a permission. */
        REJECTED
    }

    /** Missing table or column: {@link Schema} creates it at the next attempt. */
    private static final Set<String> MISSING = Set.of("42S02", "42P01", "42S22", "42703");

    /**
     * SQLSTATE classes: data exception, integrity constraint violation, invalid authorization, syntax error or access
     * rule violation, check option violation, and exceptions raised by triggers.
     */
    private static final Set<String> REJECTING = Set.of("22", "23", "28", "42", "44", "45", "P0");

    /**
     * PostgreSQL: another client of a pooled session, or another node, has created the same statement, cursor, table or
     * column.
     */
    private static final Set<String> TRANSIENT_STATES = Set.of("42P05", "42P03", "42P07", "42701");

    /**
     * MySQL and MariaDB report exhausted limits like syntax errors: ER_TOO_MANY_USER_CONNECTIONS, ER_USER_LIMIT_REACHED
     * and ER_MAX_PREPARED_STMT_COUNT_REACHED.
     */
    private static final Set<Integer> MARIADB_LIMITS = Set.of(1203, 1226, 1461);

    /** SQLSTATE class for a transaction rollback, for example after a deadlock. */
    private static final Set<String> CONFLICTING = Set.of("40");

    private static final String POSTGRESQL_DUPLICATE_KEY = "23505";
    private static final String MARIADB_DEFAULT_STATE = "42000";
    private static final int MARIADB_DUPLICATE_KEY = 1062;

    /** ER_CHECKREAD: a write conflict under {@code innodb_snapshot_isolation}, the default since MariaDB 11.6. */
    private static final int MARIADB_RECORD_CHANGED = 1020;

    /** SQLITE_TOOBIG, SQLITE_CONSTRAINT and SQLITE_MISMATCH. */
    private static final Set<Integer> SQLITE_REJECTING = Set.of(18, 19, 20);

    /** SQLITE_CORRUPT and SQLITE_NOTADB. */
    private static final Set<Integer> SQLITE_DAMAGED = Set.of(11, 26);

    private SqlFailure() {}

    static Kind kindOf(SQLException failure) {
        if (TRANSIENT_STATES.contains(stateOf(failure)) || hasCode(failure, MARIADB_LIMITS)) {
            return Kind.UNAVAILABLE;
        }
        if (isConnectionLoss(failure)) {
            return isState(failure, Set.of("28", "42")) ? Kind.REJECTED : Kind.UNAVAILABLE;
        }
        if (isDuplicateKey(failure)
                || isState(failure, CONFLICTING)
                || hasCode(failure, Set.of(MARIADB_RECORD_CHANGED))) {
            return Kind.CONFLICT;
        }
        String state = stateOf(failure);
        boolean isRejected = state.isEmpty()
                ? SQLITE_REJECTING.contains(failure.getErrorCode())
                : isState(failure, REJECTING) && !MISSING.contains(state);
        return isRejected ? Kind.REJECTED : Kind.UNAVAILABLE;
    }

    /** Whether SQLite finds that its file is no database, or is malformed. */
    static boolean isDamagedFile(SQLException failure) {
        return hasCode(failure, SQLITE_DAMAGED);
    }

    /**
     * Whether the server has {@code EMPTY_STRING_IS_NULL}. The driver's first statement then sets
     * {@code session_track_system_variables} to null, and fails before Heliograph can set its own SQL mode.
     */
    private static boolean isEmptyStringNull(SQLException failure) {
        for (Throwable cause : failure) {
            if (String.valueOf(cause.getMessage()).matches(".*'session_track_system_variables'.*'NULL'.*")) {
                return true;
            }
        }
        return false;
    }

    /** Whether the table or one of its columns does not exist. */
    static boolean isMissing(SQLException failure) {
        return MISSING.contains(stateOf(failure))
                || String.valueOf(failure.getMessage()).matches("(?s).*no such (table|column).*");
    }

    private static boolean hasCode(SQLException failure, Set<Integer> codes) {
        for (Throwable cause : failure) {
            if (cause instanceof SQLException e && codes.contains(e.getErrorCode())) {
                return true;
            }
        }
        return false;
    }

    /** A concurrent transaction inserted the same key. */
    private static boolean isDuplicateKey(SQLException failure) {
        String state = stateOf(failure);
        if (state.isEmpty()) {
            String message = Objects.requireNonNullElse(failure.getMessage(), "");
            return message.contains("SQLITE_CONSTRAINT_PRIMARYKEY") || message.contains("SQLITE_CONSTRAINT_UNIQUE");
        }
        return state.equals(POSTGRESQL_DUPLICATE_KEY)
                || (state.startsWith("23") && failure.getErrorCode() == MARIADB_DUPLICATE_KEY);
    }

    /**
     * One line without wrapper messages: those of a batch quote the statement with all values, those of a pool
     * statistics.
     */
    static String describe(SQLException failure) {
        if (isEmptyStringNull(failure)) {
            return "MariaDB's driver cannot connect while the server's global sql_mode contains EMPTY_STRING_IS_NULL; remove that mode, or use another server";
        }
        if (failure instanceof BatchUpdateException batch && batch.getNextException() != null) {
            return line(batch.getNextException());
        }
        if (failure instanceof SQLTransientConnectionException) {
            Throwable cause = failure.getCause();
            return cause == null ? "no connection within the timeout" : "no connection: " + line(cause);
        }
        return line(failure);
    }

    /**
     * Replaces a server's messages, which can quote rows, and keeps a driver's own. These have no error number, and an
     * SQLSTATE of class 08 (connection) or S1 (MariaDB's authentication plugins).
     */
    private static String line(Throwable failure) {
        return ErrorMessages.oneLine(failure, cause -> {
            if (cause instanceof SQLException e
                    && e.getSQLState() != null
                    && !isDriverDefault(e)
                    && !(e instanceof Schema.UnusableTableException)) {
                if (e.getErrorCode() > 0) {
                    return ServerText.error(Integer.toString(e.getErrorCode()));
                } else if (e.getErrorCode() == 0 && !e.getSQLState().matches("(08|S1).*")) {
                    return ServerText.error(e.getSQLState());
                }
            }
            return cause.getMessage();
        });
    }

    /** Whether the connection broke, so that the database rolls back. */
    static boolean isConnectionLoss(SQLException failure) {
        return Throwables.getCausalChain(failure).stream()
                .anyMatch(cause -> cause instanceof SQLNonTransientConnectionException
                        || cause instanceof SQLTransientConnectionException
                        || cause instanceof SQLRecoverableException
                        || cause instanceof IOException
                        || (cause instanceof SQLException e && isState(e, Set.of("08", "57")) && !isCancelled(e)));
    }

    /** PostgreSQL's query_canceled: a statement timed out, but the connection still works. */
    private static boolean isCancelled(SQLException failure) {
        return "57014".equals(failure.getSQLState());
    }

    private static boolean isState(SQLException failure, Set<String> classes) {
        String state = stateOf(failure);
        return state.length() == 5 && classes.contains(state.substring(0, 2));
    }

    /**
     * MariaDB's driver uses this state by default, even for a closed socket. Errors of the server also have an error
     * code.
     */
    private static boolean isDriverDefault(SQLException failure) {
        return MARIADB_DEFAULT_STATE.equals(failure.getSQLState()) && failure.getErrorCode() <= 0;
    }

    /**
     * The SQL state closest to the root cause, because the pool wraps the driver's exception; empty if there is none.
     */
    private static String stateOf(SQLException failure) {
        String state = "";
        for (Throwable cause : Throwables.getCausalChain(failure)) {
            if (cause instanceof SQLException e && e.getSQLState() != null) {
                state = isDriverDefault(e) ? "" : e.getSQLState();
            }
        }
        return state;
    }
}
