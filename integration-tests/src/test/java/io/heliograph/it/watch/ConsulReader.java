package io.heliograph.it.watch;

import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.ConsulServer.Changed;
import io.heliograph.it.servers.ConsulServer.Stored;
import java.time.Duration;
import java.util.Map;

/** Reads by blocking queries, which return all keys of the prefix after a change. */
public final class ConsulReader implements KeyReader {
    private static final Duration MAX_WAIT = Duration.ofMillis(100);

    private final ConsulServer server;
    private final String head;
    private final Duration maxWait;
    private long index;

    public ConsulReader(ConsulServer server, String head) {
        this(server, head, MAX_WAIT);
    }

    /** Reads the keys of all clusters. Waits longer for a change, because each response is large. */
    public static ConsulReader ofAllClusters(ConsulServer server) {
        return new ConsulReader(server, StoreWatch.PREFIX, Duration.ofSeconds(2));
    }

    private ConsulReader(ConsulServer server, String head, Duration maxWait) {
        this.server = server;
        this.head = head;
        this.maxWait = maxWait;
    }

    @Override
    public Map<String, Stored> read() {
        Changed changed = server.awaitChange(head, index, maxWait);
        // Consul's documentation: reset the index to 0 when it falls
        index = changed.index() < index ? 0 : changed.index();
        return changed.entries();
    }
}
