package io.heliograph.failover.db.client;

import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What this node's last login to each server has shown, whichever user it was for.
 *
 * <p>Threads: any.
 */
public final class LastLogins {

    /** What protects a connection from the network. */
    enum Transport {
        TLS,
        LOOPBACK,
        CLEAR
    }

    private final Map<HostPort, Transport> transports = new ConcurrentHashMap<>();
    private final Set<HostPort> blocking = ConcurrentHashMap.newKeySet();

    LastLogins() {}

    /** @param connection null after a failure */
    void record(HostPort server, @Nullable SqlConnection connection, @Nullable Throwable failure) {
        if (connection != null) {
            transports.put(server, connection.transport());
        }
        if (ServerError.hasCode(failure, ServerError.HOST_BLOCKED)) {
            blocking.add(server);
        } else {
            blocking.remove(server);
        }
    }

    void forget(HostPort server) {
        transports.remove(server);
        blocking.remove(server);
    }

    /** Whether a login has proven that the server offers TLS. */
    boolean hasTls(HostPort server) {
        return transports.get(server) == Transport.TLS;
    }

    /** The servers beyond loopback to which this node logs in without TLS. */
    public List<HostPort> unencrypted() {
        return transports.entrySet().stream()
                .filter(each -> each.getValue() == Transport.CLEAR)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The servers that reject this node's host because of {@code max_connect_errors}. */
    public List<HostPort> blocking() {
        return List.copyOf(blocking);
    }
}
