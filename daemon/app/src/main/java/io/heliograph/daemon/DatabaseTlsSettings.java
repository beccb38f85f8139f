package io.heliograph.daemon;

import io.heliograph.core.config.Configuration.DatabaseEncryption;
import io.heliograph.failover.db.client.DatabaseTls;
import io.heliograph.failover.db.client.DatabaseTls.Mode;
import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.net.TlsContext;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings of a database login, as a node and its {@code pre-rebuild} hook get them.
 *
 * @param encryption null if it is not set
 * @param own the node's certificate, which needs a CA; null for none
 */
public record DatabaseTlsSettings(
        @Nullable DatabaseEncryption encryption,
        @Nullable Path ca,
        @Nullable TlsFiles own) {

    /**
     * @return null for connections without TLS
     * @throws IOException if a file cannot be used
     */
    public @Nullable DatabaseTls read() throws IOException {
        Instant now = Instant.now();
        if (ca != null) {
            return new DatabaseTls(
                    TlsContext.client(ca, Optional.ofNullable(own), now).context(), Mode.VERIFIED);
        }
        return encryption == DatabaseEncryption.NONE
                ? null
                : new DatabaseTls(
                        TlsContext.clientWithoutVerification(Optional.empty(), now)
                                .context(),
                        encryption == DatabaseEncryption.REQUIRED ? Mode.REQUIRED : Mode.OPTIONAL);
    }
}
