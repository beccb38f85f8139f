package io.heliograph.failover.sim;

import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The applications of all data centres. They connect to the master that their own data centre's store names, and keep a
 * connection until it fails, however long ago the store named another server.
 */
public final class Applications {

    /** One application writes in each period. */
    public static final long WRITE_MILLIS = 100;

    private static final long CLIENT_TIMEOUT_MILLIS = 10_000;

    private static final class Client {
        @Nullable
        HostPort published;

        final List<String> seenHosts = new ArrayList<>();

        @Nullable
        SimServer server;

        long generation;
        long lastResponse;
    }

    private final Simulation sim;
    private final List<Client> clients =
            Stream.generate(Client::new).limit(Network.DATA_CENTRES).toList();
    private int turn;
    private long lastAckTime;
    private @Nullable SimServer lastAckServer;

    /** After this time, the applications' driver cancels a commit; 0 for never. */
    public long queryTimeoutMillis;

    /** While set, the applications do not write. */
    public boolean isIdle;

    Applications(Simulation sim) {
        this.sim = sim;
    }

    /** The master that a data centre's store names; null if its keys are blank. */
    public @Nullable HostPort published(int dataCentre) {
        return clients.get(dataCentre).published;
    }

    void publish(int dataCentre, @Nullable HostPort master) {
        sim.check(master != null || !sim.setup.blankAfter.isZero(), "the keys are empty, but blank-after is not set");
        Client client = clients.get(dataCentre);
        if (!Objects.equals(client.published, master)) {
            client.seenHosts.add(master == null ? "" : master.host());
        }
        client.published = master;
    }

    /** The hosts that a data centre's store has named, oldest first; an empty string stands for blank keys. */
    public List<String> seenHosts(int dataCentre) {
        return clients.get(dataCentre).seenHosts;
    }

    /** The server that has acknowledged a write within the last second; null for none. */
    public @Nullable SimServer servedBy() {
        return sim.now() - lastAckTime <= 1_000 ? lastAckServer : null;
    }

    public long lastAckTime() {
        return lastAckTime;
    }

    /** Each server that has a client gets one write. */
    void tick() {
        int written = 0;
        turn++;
        for (int i = 0; i < clients.size() && !isIdle; i++) {
            int dataCentre = (turn + i) % clients.size();
            Client client = clients.get(dataCentre);
            SimServer server = connection(client, dataCentre);
            if (server != null && (written & 1 << server.index()) == 0) {
                written |= 1 << server.index();
                if (queryTimeoutMillis > 0) {
                    server.timeOutCommits(queryTimeoutMillis);
                }
                // a pool has a limited number of connections
                if (server.waitingCommits() < 5) {
                    server.write(transaction -> onAck(server, transaction));
                }
            }
        }
    }

    private @Nullable SimServer connection(Client client, int dataCentre) {
        SimServer server = client.server;
        if (server != null && !responds(server, dataCentre)) {
            boolean isReset = server.state() == SimServer.State.KILLED;
            client.server = isReset || sim.now() - client.lastResponse > CLIENT_TIMEOUT_MILLIS ? null : server;
            // the pool opens further connections, to the published master
            return null;
        }
        if (server == null || server.clientGeneration() != client.generation || !server.isWritable()) {
            server = client.published == null ? null : sim.servers.get(client.published);
            if (server != null
                    && (!responds(server, dataCentre) || server.isOutOfConnections() || server.refusesApplications())) {
                server = null;
            }
            client.server = server;
            client.generation = server == null ? 0 : server.clientGeneration();
        }
        client.lastResponse = sim.now();
        return server;
    }

    private boolean responds(SimServer server, int dataCentre) {
        return server.isRunning() && sim.network.isConnected(Network.application(dataCentre), Network.host(server));
    }

    private void onAck(SimServer server, SimServer.Transaction transaction) {
        lastAckTime = sim.now();
        lastAckServer = server;
        sim.safety.onAck(server, transaction);
    }
}
