package io.heliograph.daemon.db;

/**
 * An SQL statement for an administrator to run. It never contains a password.
 *
 * @param sql without a semicolon
 * @param passwordFile the name of the file whose password completes the statement, as a string literal; empty for none
 */
public record Statement(String sql, String passwordFile) {}
