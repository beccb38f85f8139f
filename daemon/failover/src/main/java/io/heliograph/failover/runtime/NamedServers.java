package io.heliograph.failover.runtime;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The allowlist of database servers: this node logs in only to servers that an administrator has named, one by one or
 * by an admitted range. A malicious server could relay a login to a real one and gain its privileges there. Addresses
 * from other callers, database servers and hooks are only compared with the list.
 *
 * <p>Threads: any.
 */
public final class NamedServers {

    /** Allows logins to the servers in an administrator's request until it is closed. */
    public final class Request implements AutoCloseable {
        private final String alias;
        private final Monitoring.Kind kind;
        private final Set<HostPort> servers;

        private final boolean allowsAdmin;

        private Request(String alias, Monitoring.Kind kind, Collection<HostPort> servers, boolean allowsAdmin) {
            this.allowsAdmin = allowsAdmin;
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

    /**
     * Allows these servers temporarily. Call it only if an administrator has named them, or they have been admitted.
     */
    public Request name(String alias, Monitoring.Kind kind, Collection<HostPort> servers) {
        return open(new Request(alias, kind, servers, true));
    }

    /** Allows the monitoring login to a server temporarily, if it lies in an admitted range of the cluster. */
    public Request examine(String alias, Monitoring.Kind kind, HostPort server) {
        return open(new Request(alias, kind, isInRange(alias, server) ? List.of(server) : List.of(), false));
    }

    private Request open(Request request) {
        requests.add(request);
        return request;
    }

    /** Whether a server lies in an admitted range of the cluster. Only its certificate then proves what it is. */
    public boolean isInRange(String alias, HostPort server) {
        return state.get()
                .clusters()
                .get(alias)
                .flatMap(RegisteredCluster::monitoring)
                .flatMap(each -> each.placement().rangeOf(server))
                .isPresent();
    }

    /** The alias of the cluster that the server is allowed for; empty if this node must not log in to it. */
    public Optional<String> clusterOf(Monitoring.Kind kind, HostPort server) {
        return clusterOf(kind, server, false);
    }

    /** @param isAdmin whether the login is that of the admin user */
    public Optional<String> clusterOf(Monitoring.Kind kind, HostPort server, boolean isAdmin) {
        Stream<String> requested = requests.stream()
                .filter(request ->
                        request.kind == kind && request.servers.contains(server) && (request.allowsAdmin || !isAdmin))
                .map(request -> request.alias);
        Stream<String> monitored = state.get()
                .clusters()
                .monitoring(server)
                .filter(cluster -> cluster.monitoring().orElseThrow().kind() == kind)
                .map(RegisteredCluster::alias);
        return Stream.concat(monitored, requested).findFirst();
    }
}
