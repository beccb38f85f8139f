package io.heliograph.core.config;

import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.net.TlsContext;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/**
 * PEM files for HTTPS clients of the API.
 *
 * @param ca CA certificates that verify the server; empty for Java's default truststore
 * @param certificate client certificate; empty for none
 * @param key private key of the client certificate, set if and only if that is
 */
public record HttpsFiles(Optional<Path> ca, Optional<Path> certificate, Optional<Path> key) {

    /**
     * Creates a context that verifies the server's certificate. The caller must check its host name.
     *
     * @param now certificates must be valid at this time
     * @throws IOException with one line that names the file, when a file is missing, is not PEM, or does not match the
     *     others
     */
    public TlsContext context(Instant now) throws IOException {
        Optional<TlsFiles> own = certificate.map(file -> new TlsFiles(file, key.orElseThrow(), ca.orElse(file)));
        return ca.isPresent() ? TlsContext.client(ca.get(), own, now) : TlsContext.clientWithDefaultCas(own, now);
    }
}
