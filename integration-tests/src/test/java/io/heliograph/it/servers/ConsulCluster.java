package io.heliograph.it.servers;

import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;

/** Several Consul servers of one datacenter, on loopback. */
public final class ConsulCluster implements AutoCloseable {
    private static final Duration ELECTION_TIMEOUT = Patience.seconds(60);

    private final List<ConsulServer> servers;

    private ConsulCluster(List<ConsulServer> servers) {
        this.servers = servers;
    }

    /**
     * Starts the servers and waits until each accepts writes.
     *
     * @param settings configuration in HCL
     */
    public static ConsulCluster start(String datacenter, int size, String... settings) {
        ConsulCluster ensemble = new ConsulCluster(ConsulServer.together(datacenter, size, List.of(settings)));
        // they can only elect a leader together
        ensemble.servers.forEach(RealServer::launch);
        ensemble.servers.forEach(RealServer::awaitReady);
        return ensemble;
    }

    /** Waits for the leader. All servers must be up. */
    public ConsulServer leader() {
        return leaderOf(servers);
    }

    /** Waits for the leader among these servers, which must be up. */
    public ConsulServer leaderOf(Collection<ConsulServer> up) {
        Callable<List<ConsulServer>> leading =
                () -> up.stream().filter(ConsulServer::leads).toList();
        return Awaitility.await("one leader")
                .atMost(ELECTION_TIMEOUT)
                .pollInterval(Duration.ofMillis(100))
                .ignoreExceptions()
                .until(leading, found -> found.size() == 1)
                .get(0);
    }

    public List<ConsulServer> servers() {
        return servers;
    }

    /** All servers but the leader. All must be up. */
    public List<ConsulServer> followers() {
        return except(leader());
    }

    /** All servers but one. */
    public List<ConsulServer> except(ConsulServer one) {
        return servers.stream().filter(each -> each != one).toList();
    }

    /** Restarts stopped servers with their data and waits until each server accepts writes. */
    public void heal() {
        servers.forEach(RealServer::startAgainIfStopped);
        servers.forEach(RealServer::awaitReady);
    }

    @Override
    public void close() {
        servers.forEach(RealServer::close);
    }
}
