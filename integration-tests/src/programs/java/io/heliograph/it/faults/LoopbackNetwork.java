package io.heliograph.it.faults;

import io.heliograph.it.daemon.TcpRelay;
import io.heliograph.testing.FreePorts;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** Runs all nodes on 127.0.0.1, connected by relays. A cut freezes the relays of a link in both directions. */
final class LoopbackNetwork implements Network {
    private final Map<String, Integer> raftPorts = new TreeMap<>();
    private final Map<String, Integer> httpPorts = new TreeMap<>();
    private final Map<Cuts.Pair, List<TcpRelay>> relays = new TreeMap<>();
    private Set<Cuts.Pair> frozen = new TreeSet<>();

    LoopbackNetwork(List<String> nodes) {
        nodes.forEach(node -> {
            raftPorts.put(node, FreePorts.next());
            httpPorts.put(node, FreePorts.next());
        });
        for (String from : nodes) {
            for (String to : nodes) {
                if (!from.equals(to)) {
                    relays.put(new Cuts.Pair(from, to), List.of(relay(raftPorts, to), relay(httpPorts, to)));
                }
            }
        }
    }

    private static TcpRelay relay(Map<String, Integer> ports, String to) {
        return TcpRelay.start(FreePorts.next(), port(ports, to));
    }

    private static int port(Map<String, Integer> ports, String node) {
        Integer port = ports.get(node);
        if (port == null) {
            throw new IllegalArgumentException("unknown node " + node + "; nodes: " + ports.keySet());
        }
        return port;
    }

    private static Endpoint endpoint(int raft, int http) {
        return new Endpoint("127.0.0.1:" + raft, "https://127.0.0.1:" + http);
    }

    @Override
    public String describe() {
        return "loopback, no network namespaces: links are only cut in both directions, and members do not change";
    }

    @Override
    public boolean supportsOneWayCuts() {
        return false;
    }

    @Override
    public List<String> commandPrefix(String node) {
        return List.of();
    }

    @Override
    public String host(String node) {
        return "127.0.0.1";
    }

    @Override
    public Endpoint endpoint(String node) {
        return endpoint(port(raftPorts, node), port(httpPorts, node));
    }

    @Override
    public Map<String, Endpoint> endpointsFrom(String node) {
        Map<String, Endpoint> endpoints = new TreeMap<>();
        endpoints.put(node, endpoint(node));
        relays.forEach((pair, both) -> {
            if (pair.from().equals(node)) {
                endpoints.put(
                        pair.to(), endpoint(both.get(0).port(), both.get(1).port()));
            }
        });
        return endpoints;
    }

    @Override
    public void apply(Set<Cuts.Pair> cuts) {
        Set<Cuts.Pair> wanted = new TreeSet<>();
        cuts.forEach(pair -> {
            wanted.add(pair);
            wanted.add(new Cuts.Pair(pair.to(), pair.from()));
        });
        List<CompletableFuture<Void>> changes = relays.entrySet().stream()
                .filter(link -> wanted.contains(link.getKey()) != frozen.contains(link.getKey()))
                .flatMap(link -> link.getValue().stream()
                        .map(relay -> CompletableFuture.runAsync(
                                wanted.contains(link.getKey()) ? relay::freeze : relay::heal)))
                .toList();
        changes.forEach(CompletableFuture::join);
        frozen = wanted;
    }

    @Override
    public void close() {
        relays.values().forEach(both -> both.forEach(TcpRelay::close));
    }
}
