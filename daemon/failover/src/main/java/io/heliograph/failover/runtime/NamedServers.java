package io.heliograph.failover.runtime;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The allowlist of database servers: this node logs in only to servers that an administrator has named. A malicious
 * server could relay a login to a real one and gain its privileges there. Addresses from other callers, database
 * servers and hooks are only compared with the list.
 *
 * <p>Threads: any.
 */
public final class NamedServers {

    /** Allows logins to the servers in an administrator's request until it is closed. */
    public final class Request implements AutoCloseable {
        private final String alias;
        private final Monitoring.Kind kind;
        private final Set<HostPort> servers;

        private Request(String alias, Monitoring.Kind kind, Collection<HostPort> servers) {
            this.alias = alias;
            this.kind = kind;
            this.servers = Set.copyOf(servers);
        }

        @Override
        public void close() {
            requests.remove(this);
        }
    }

    private final Supplier<ReplicatedState> state;
    private final Set<Request> requests = ConcurrentHashMap.newKeySet();

    public NamedServers(Supplier<ReplicatedState> state) {
        this.state = state;
    }

    /** Allows these servers temporarily. Call it only for a request with the role {@code admin}. */
    public Request name(String alias, Monitoring.Kind kind, Collection<HostPort> servers) {
        Request request = new Request(alias, kind, servers);
        requests.add(request);
        return request;
    }

    /** The alias of the cluster that the server is allowed for; empty if this node must not log in to it. */
    public Optional<String> clusterOf(Monitoring.Kind kind, HostPort server) {
        Stream<String> requested = requests.stream()
                .filter(request -> request.kind == kind && request.servers.contains(server))
                .map(request -> request.alias);
        Stream<String> monitored = state.get()
                .clusters()
                .monitoring(server)
                .filter(cluster -> cluster.monitoring().orElseThrow().kind() == kind)
                .map(RegisteredCluster::alias);
        return Stream.concat(monitored, requested).findFirst();
    }
}
