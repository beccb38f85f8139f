package io.heliograph.failover.db.client;

import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Credentials and TLS settings for a database connection.
 *
 * @param tls verifies the server's certificate and host name; null for connections without TLS
 * @param trustsKeys whether, without TLS, the password may be encrypted with an unverified RSA key that a MySQL server
 *     sends
 */
public record DatabaseLogin(String user, String password, @Nullable SSLContext tls, boolean trustsKeys) {
    /** Omits the password. */
    @Override
    public String toString() {
        return "DatabaseLogin[user=" + user + "]";
    }
}
