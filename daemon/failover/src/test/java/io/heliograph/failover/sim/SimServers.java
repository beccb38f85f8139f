package io.heliograph.failover.sim;

import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * The {@link SimServer}s of one cluster, their clock and the network between them. Nothing happens unless the caller
 * advances the time.
 *
 * <pre>{@code
 * SimServers servers = new SimServers();
 * SimServer master = servers.add(HostPort.parse("db1:3306"), SimServer.MARIADB);
 * SimServer replica = servers.add(HostPort.parse("db2:3306"), SimServer.MARIADB);
 * servers.replicateFrom(master, 1);
 * master.write();
 * servers.advance(100);
 * servers.execute(replica, new Operation.StopReceiver());
 * }</pre>
 */
public final class SimServers {

    public static final int MAX_SERVERS = 8;

    /** A server that is reinstalled gets a new id. */
    static final int MAX_IDS = 48;

    /** A virtual IP address or a load balancer. It leads to the first server, until it is reassigned. */
    public static final HostPort VIRTUAL = new HostPort("virtual", 3306);

    /** The semi-sync timeout that the documentation asks for. */
    public static final long DAY_MILLIS = 86_400_000;

    private static final int TICK_MILLIS = 10;

    private final List<SimServer> all = new ArrayList<>();
    private BiPredicate<SimServer, SimServer> network = (one, other) -> true;
    private long now;
    private int transactions;
    private int ids = MAX_SERVERS;
    private int virtualIndex;
    private boolean isVirtualDown;

    /** Adds an empty, read-only server without a source. */
    public SimServer add(HostPort address, String version) {
        SimServer server = new SimServer(this, all.size(), address, version);
        all.add(server);
        return server;
    }

    /**
     * Makes one server the writable master, and all others its replicas.
     *
     * @param requiredAcks 0 for asynchronous replication
     */
    public void replicateFrom(SimServer master, int requiredAcks) {
        for (SimServer each : all) {
            if (each != master) {
                each.setSendsAcks(requiredAcks > 0);
                each.changeSource(master);
                each.startReplication();
            }
        }
        execute(master, new Operation.Promote(requiredAcks, DAY_MILLIS));
        advance(TICK_MILLIS);
    }

    /** Takes the server's lock, and runs an operation to its end. The time advances while a statement waits. */
    public <T> Outcome<T> execute(SimServer server, Operation<T> operation) {
        SimExecution<T> execution = new SimExecution<>(server, server.lock(), operation);
        while (true) {
            Optional<Outcome<T>> outcome = execution.step();
            if (outcome.isPresent()) {
                return outcome.get();
            }
            if (execution.isWaiting()) {
                advance(TICK_MILLIS);
            }
        }
    }

    public void advance(long millis) {
        for (long end = now + millis; now < end; ) {
            setTime(Math.min(end, now + TICK_MILLIS));
            tick();
        }
    }

    /** Moves the clock without replicating. */
    void setTime(long millis) {
        now = millis;
    }

    /** Lets every replica receive and apply, and every master complete its commits. */
    void tick() {
        for (SimServer each : all) {
            each.replicate();
        }
        for (SimServer each : all) {
            each.completeCommits();
        }
    }

    /** Milliseconds since the start. */
    public long now() {
        return now;
    }

    public List<SimServer> all() {
        return all;
    }

    /** The server that an address leads to. */
    public SimServer get(HostPort address) {
        if (address.equals(VIRTUAL)) {
            return all.get(virtualIndex);
        }
        for (SimServer each : all) {
            if (each.address().equals(address)) {
                return each;
            }
        }
        throw new IllegalArgumentException("no server " + address);
    }

    /** Sets whether packets pass between a replica and its source. */
    public void setNetwork(BiPredicate<SimServer, SimServer> isConnected) {
        network = isConnected;
    }

    public boolean isConnected(SimServer replica, SimServer source) {
        return network.test(replica, source);
    }

    public void reassignVirtualAddress(SimServer server) {
        virtualIndex = server.index();
        isVirtualDown = false;
    }

    public void setVirtualAddressDown(boolean isDown) {
        isVirtualDown = isDown;
    }

    /** Whether the address drops all packets, whatever the state of its server. */
    public boolean isDown(HostPort address) {
        return isVirtualDown && address.equals(VIRTUAL);
    }

    /** An id that no server has had. */
    public int nextId() {
        return ids++;
    }

    int nextTransactionId() {
        return transactions++;
    }
}
