package io.heliograph.command.failover;

import io.heliograph.net.HostPort;
import java.util.List;

/**
 * Semi-synchronous replication of a cluster.
 *
 * @param servers the master, and the replicas whose ACKs count; sorted
 * @param requiredAcks semi-sync ACKs that a commit waits for; 0 with asynchronous replication
 * @param timeoutMillis how long a commit waits for them before the master falls back to asynchronous replication
 */
public record SemiSync(List<HostPort> servers, int requiredAcks, long timeoutMillis) {

    /** Asynchronous replication. */
    public static final SemiSync NONE = new SemiSync(List.of(), 0, 0);

    public SemiSync {
        servers = Monitoring.sorted(servers);
    }
}
