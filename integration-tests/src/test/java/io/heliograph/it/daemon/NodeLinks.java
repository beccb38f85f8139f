package io.heliograph.it.daemon;

import io.heliograph.testing.FreePorts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The connections between the nodes of a group: one relay per direction, pair and protocol (Raft, HTTP). */
final class NodeLinks implements AutoCloseable {
    private record Link(String from, String to, TcpRelay relay) {}

    private final List<Link> links = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Duration roundTrip;

    NodeLinks(Duration roundTrip) {
        this.roundTrip = roundTrip;
    }

    /** Starts relays from one node to the others. Returns the ports that this node must use instead of theirs. */
    Map<String, Ports> relaysFrom(String from, Map<String, Ports> ports) {
        Map<String, Ports> reachable = new TreeMap<>();
        ports.forEach((to, own) -> reachable.put(
                to, from.equals(to) ? own : new Ports(relay(from, to, own.raft()), relay(from, to, own.http()))));
        return reachable;
    }

    private int relay(String from, String to, int targetPort) {
        TcpRelay relay = TcpRelay.start(FreePorts.next(), targetPort, roundTrip);
        links.add(new Link(from, to, relay));
        return relay.port();
    }

    void onLinksOf(String node, Consumer<TcpRelay> action) {
        each(link -> link.from().equals(node) || link.to().equals(node), action);
    }

    void onLinksTo(String node, Consumer<TcpRelay> action) {
        each(link -> link.to().equals(node), action);
    }

    void onLinksFrom(String node, Consumer<TcpRelay> action) {
        each(link -> link.from().equals(node), action);
    }

    void onLinkBetween(String one, String other, Consumer<TcpRelay> action) {
        each(
                link -> (link.from().equals(one) && link.to().equals(other))
                        || (link.from().equals(other) && link.to().equals(one)),
                action);
    }

    void onAll(Consumer<TcpRelay> action) {
        each(link -> true, action);
    }

    private void each(Predicate<Link> which, Consumer<TcpRelay> action) {
        List<Link> found = links.stream().filter(which).toList();
        if (found.isEmpty()) {
            throw new IllegalStateException("no such connection: build the group withRaftRelays()");
        }
        // in parallel: each action takes time, and a partial cut is a different fault
        List<CompletableFuture<Void>> done = found.stream()
                .map(link -> CompletableFuture.runAsync(() -> action.accept(link.relay()), threads))
                .toList();
        done.forEach(CompletableFuture::join);
    }

    @Override
    public void close() {
        links.forEach(link -> link.relay().close());
        threads.shutdown();
    }
}
