package io.heliograph.it.faults;

import java.util.List;
import java.util.Map;
import java.util.Set;

/** The network between nodes and clients, with links that can be cut. */
interface Network extends AutoCloseable {
    /** Addresses of a node: {@code host:port} for Raft, a base URL for HTTP. */
    record Endpoint(String raft, String http) {}

    /** One line for the output of the run. */
    String describe();

    /** Whether a link can be cut in one direction only, and clients can be cut off. */
    boolean supportsOneWayCuts();

    /** Prefix of each command that runs next to the node. */
    List<String> commandPrefix(String node);

    /** The addresses where a node listens. Clients use them too. */
    Endpoint endpoint(String node);

    /** The IP address of a node, also for the store next to it. */
    String host(String node);

    /** The addresses at which this node reaches each node, including itself. */
    Map<String, Endpoint> endpointsFrom(String node);

    /** Cuts exactly these links, and restores all others. */
    void apply(Set<Cuts.Pair> cuts);

    @Override
    void close();
}
