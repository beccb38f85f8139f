package io.heliograph.kv.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.SocketTimeoutException;
import java.sql.BatchUpdateException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlFailureTest {

    @ParameterizedTest
    @CsvSource({
        "22001, REJECTED", // value too long
        "42501, REJECTED", // insufficient privilege
        "P0001, REJECTED", // raised by a trigger
        "42P01, UNAVAILABLE", // undefined table, PostgreSQL
        "42S02, UNAVAILABLE", // undefined table, MariaDB
        "23505, CONFLICT", // duplicate key
        "23514, REJECTED", // check constraint
        "40001, CONFLICT", // deadlock
        "40P01, CONFLICT", // deadlock, PostgreSQL
        "08S01, UNAVAILABLE", // connection lost
        "57P01, UNAVAILABLE", // server shuts down
        "57014, UNAVAILABLE", // statement timed out
        "25006, UNAVAILABLE", // read only
        "42P05, UNAVAILABLE", // another client of a pooled session has prepared a statement of this name
        "HY000, UNAVAILABLE",
    })
    void when_there_is_an_sql_state_then_its_class_decides(String state, SqlFailure.Kind kind) {
        assertThat(SqlFailure.kindOf(new SQLException("x", state))).isEqualTo(kind);
    }

    @ParameterizedTest
    @CsvSource({"5, UNAVAILABLE", "8, UNAVAILABLE", "13, UNAVAILABLE", "18, REJECTED", "19, REJECTED"})
    void when_there_is_only_an_error_code_then_it_is_one_of_sqlite(int code, SqlFailure.Kind kind) {
        assertThat(SqlFailure.kindOf(new SQLException("x", null, code))).isEqualTo(kind);
    }

    @Test
    void when_the_key_already_exists_then_it_is_a_conflict_in_every_database() {
        assertThat(SqlFailure.kindOf(new SQLException("Duplicate entry", "23000", 1062)))
                .isEqualTo(SqlFailure.Kind.CONFLICT);
        assertThat(SqlFailure.kindOf(new SQLException("[SQLITE_CONSTRAINT_PRIMARYKEY] A primary key", null, 19)))
                .isEqualTo(SqlFailure.Kind.CONFLICT);
        assertThat(SqlFailure.kindOf(new SQLException("Column cannot be null", "23000", 1048)))
                .isEqualTo(SqlFailure.Kind.REJECTED);
    }

    @Test
    void when_the_pool_times_out_then_the_drivers_exception_decides() {
        assertThat(SqlFailure.kindOf(new SQLTransientConnectionException("timed out", new SQLException("no", "28000"))))
                .isEqualTo(SqlFailure.Kind.REJECTED);
        assertThat(SqlFailure.kindOf(new SQLTransientConnectionException("timed out")))
                .isEqualTo(SqlFailure.Kind.UNAVAILABLE);
    }

    /**
     * The pool reports a dead connection like this: MariaDB's driver has no better SQL state.
     */
    @Test
    void when_the_driver_reports_a_closed_socket_then_nothing_was_rejected() {
        SQLException socket = new SQLException("(conn=3) Cannot set the network timeout", "42000");

        assertThat(SqlFailure.kindOf(socket)).isEqualTo(SqlFailure.Kind.UNAVAILABLE);
        assertThat(SqlFailure.kindOf(new SQLTransientConnectionException("timed out", "42000", socket)))
                .isEqualTo(SqlFailure.Kind.UNAVAILABLE);
        SQLException denied = new SQLException("Access denied for user 'a' to database 'b'", "42000", 1044);
        assertThat(SqlFailure.kindOf(new SQLTransientConnectionException("timed out", "42000", denied)))
                .isEqualTo(SqlFailure.Kind.REJECTED);
    }

    @Test
    void when_a_failure_is_described_then_statements_and_statistics_are_left_out() {
        BatchUpdateException batch = new BatchUpdateException("Batch entry 0 update kv_store set ...", null);
        batch.setNextException(new SQLException("value too long"));

        assertThat(SqlFailure.describe(batch)).isEqualTo("value too long");
        assertThat(SqlFailure.describe(
                        new SQLTransientConnectionException("(total=0, idle=0)", new SQLException("refused"))))
                .isEqualTo("no connection: refused");
        assertThat(SqlFailure.describe(new SQLTransientConnectionException("(total=0, idle=0)")))
                .isEqualTo("no connection within the timeout");
    }

    @Test
    void when_a_server_quotes_data_then_only_the_kind_and_the_code_of_its_error_are_described() {
        SQLException trigger = new SQLException("(conn=3) card 4111 isn't valid", "45000", 1644);
        SQLException row = new SQLException("ERROR: Failing row contains (4111)", "23514");

        assertThat(SqlFailure.describe(trigger)).isEqualTo("A trigger or routine raised an error (error 1644)");
        assertThat(SqlFailure.describe(new SQLException("cannot alter it", row)))
                .isEqualTo("cannot alter it: A check constraint fails (error 23514)");
        assertThat(SqlFailure.describe(new SQLException("Connection to db1 refused", "08001")))
                .as("the driver's own message")
                .isEqualTo("Connection to db1 refused");
    }

    /** MySQL's default authentication without TLS. The server's log has nothing about it. */
    @Test
    void when_the_driver_cannot_encrypt_the_password_then_its_own_message_is_kept() {
        SQLException driver = new SQLException("RSA public key is not available client side", "S1009");

        assertThat(SqlFailure.describe(new SQLTransientConnectionException("timed out", "S1009", driver)))
                .isEqualTo("no connection: RSA public key is not available client side");
    }

    @Test
    void when_the_socket_fails_then_the_connection_is_lost() {
        assertThat(SqlFailure.isConnectionLoss(new SQLException("x", new SocketTimeoutException())))
                .isTrue();
        assertThat(SqlFailure.isConnectionLoss(new SQLException("cancelled", "57014")))
                .isFalse();
    }
}
