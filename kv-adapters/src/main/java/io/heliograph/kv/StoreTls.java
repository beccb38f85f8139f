package io.heliograph.kv;

import javax.net.ssl.SSLContext;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * TLS settings for connections to a store.
 *
 * @param context contains the client certificate, if there is one
 * @param trust the CA certificates for the server's certificate
 * @param serverName DNS name that is sent by SNI and expected in the server's certificate; null for the host of the URL
 * @param isVerified false to accept a certificate for any name
 */
public record StoreTls(
        SSLContext context,
        X509TrustManager trust,
        @Nullable String serverName,
        boolean isVerified) {

    /** Leaves out context and trust, because they can refer to secrets. */
    @Override
    public String toString() {
        return "StoreTls";
    }
}
