package io.heliograph.failover.db.client;

import org.jspecify.annotations.Nullable;

/**
 * Credentials and TLS settings for a database connection.
 *
 * @param tls null for connections without TLS
 * @param trustsKeys whether a MySQL server may get the password although its certificate or RSA key is unverified
 */
public record DatabaseLogin(
        String user, String password, @Nullable DatabaseTls tls, boolean trustsKeys) {
    boolean has(DatabaseTls.Mode mode) {
        return tls != null && tls.mode() == mode;
    }

    /** Omits the password. */
    @Override
    public String toString() {
        return "DatabaseLogin[user=" + user + "]";
    }
}
