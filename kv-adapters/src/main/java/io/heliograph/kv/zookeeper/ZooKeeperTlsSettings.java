package io.heliograph.kv.zookeeper;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * PEM files for TLS connections to a ZooKeeper ensemble. Host names are always verified.
 *
 * @param ca CA certificates for the servers' certificates
 * @param certificate client certificate, followed by intermediate ones; null for none
 * @param key private key of {@code certificate}, not encrypted
 */
public record ZooKeeperTlsSettings(
        Path ca, @Nullable Path certificate, @Nullable Path key) {

    /**
     * @throws IllegalArgumentException when only one of certificate and key is given
     */
    public ZooKeeperTlsSettings {
        if ((certificate == null) != (key == null)) {
            throw new IllegalArgumentException("certificate and key must be set together");
        }
    }
}
