package io.heliograph.daemon.topology;

import io.heliograph.command.Watch;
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
 * Decides where this node logs in: only at servers that an administrator has named. Whoever gets a login could pass it on to another server,
 * and has its rights there. Names from other callers, from database servers and from hooks are compared with these, never called.
 *
 * <p>Threads: any.
 */
public final class NamedServers {

    /** Servers in the request of an administrator. This node may log in there until it is closed. */
    public final class Request implements AutoCloseable {
        private final String alias;
        private final Watch.Kind kind;
        private final Set<HostPort> servers;

        private Request(String alias, Watch.Kind kind, Collection<HostPort> servers) {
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

    /** For routes that need the role {@code admin}. */
    public Request name(String alias, Watch.Kind kind, Collection<HostPort> servers) {
        Request request = new Request(alias, kind, servers);
        requests.add(request);
        return request;
    }

    /** The cluster that a server belongs to, as an administrator says; empty if this node must not log in there. */
    public Optional<String> clusterOf(Watch.Kind kind, HostPort server) {
        Stream<String> requested = requests.stream()
                .filter(request -> request.kind == kind && request.servers.contains(server))
                .map(request -> request.alias);
        Stream<String> watched = state.get()
                .clusters()
                .watching(server)
                .filter(cluster -> cluster.watch().orElseThrow().kind() == kind)
                .map(RegisteredCluster::alias);
        return Stream.concat(watched, requested).findFirst();
    }
}
