package io.heliograph.failover.db.client;

import javax.net.ssl.SSLContext;

/** How a database connection is encrypted. */
public record DatabaseTls(SSLContext context, Mode mode) {

    /** What the server must offer. */
    public enum Mode {
        /** A certificate for its host name, which the context verifies. */
        VERIFIED,
        /** Any certificate. A server on a loopback address may have none. */
        REQUIRED,
        /** Nothing. The connection is encrypted if the server allows that. */
        OPTIONAL
    }
}
