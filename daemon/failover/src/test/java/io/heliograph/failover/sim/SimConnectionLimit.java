package io.heliograph.failover.sim;

import io.heliograph.failover.db.ServerStatus;
import java.util.Map;

/**
 * The connections that applications hold on a server. The nodes have kept theirs, so a full server refuses only
 * replicas.
 */
public final class SimConnectionLimit {

    public static final int MAX = 100;

    private int used;
    private long raisedUntil = -1;

    public void use(int connections) {
        used = connections;
    }

    void raiseUntil(long millis) {
        raisedUntil = millis;
    }

    boolean refusesReplicas(long millis) {
        return used >= MAX && millis > raisedUntil;
    }

    void addTo(Map<String, String> settings) {
        settings.put(ServerStatus.MAX_CONNECTIONS, Integer.toString(MAX));
        settings.put(ServerStatus.THREADS_CONNECTED, Integer.toString(used));
    }
}
