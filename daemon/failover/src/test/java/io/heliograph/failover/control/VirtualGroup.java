package io.heliograph.failover.control;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.WorkQueue;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Three nodes that share a log and a fleet of clusters. Each node serves its calls in the order of their arrival, and
 * only {@link #callsPerTick} of them in a tick. The servers respond at once, so every delay is the node's own.
 */
final class VirtualGroup {

    final List<VirtualNode> nodes = Stream.generate(() -> new VirtualNode(Duration.ZERO, Monitoring.Kind.MYSQL))
            .limit(3)
            .toList();
    final Map<String, SimServers> clusters = new LinkedHashMap<>();

    /** The calls that have been served, oldest first. */
    final List<Call<?>> served = new ArrayList<>();

    /** The servers on which every operation fails. */
    final List<HostPort> rejectingServers = new ArrayList<>();

    int callsPerTick = Integer.MAX_VALUE;

    /** The nodes respond to each other's monitoring rounds only once in this many ticks. */
    int ticksPerRound = 1;

    private final Map<HostPort, SimServers> serversAt = new HashMap<>();
    private int leader;
    private long ticks;

    VirtualGroup(int count, String version) {
        nodes.forEach(node -> node.holdsCommits = true);
        leader().setLeader(true);
        for (int i = 0; i < count; i++) {
            String alias = "c" + i;
            SimServers servers = new SimServers();
            List<HostPort> addresses = Stream.of("m", "r", "s")
                    .map(role -> new HostPort(role + alias, 3306))
                    .toList();
            for (HostPort address : addresses) {
                servers.add(address, version);
                serversAt.put(address, servers);
            }
            servers.replicateFrom(servers.get(addresses.get(0)), 1);
            clusters.put(alias, servers);
            nodes.forEach(node -> node.add(alias, Monitoring.Kind.MYSQL, addresses));
        }
    }

    VirtualNode leader() {
        return nodes.get(leader);
    }

    void changeLeader() {
        leader().setLeader(false);
        leader = (leader + 1) % nodes.size();
        leader().setLeader(true);
    }

    SimServer server(HostPort address) {
        return serversAt.get(address).get(address);
    }

    boolean commit(Command command) {
        List<Boolean> results = nodes.stream().map(node -> node.commit(command)).toList();
        nodes.forEach(node -> node.step(new Event.Applied()));
        return results.get(0);
    }

    void tick() {
        nodes.forEach(node -> node.runFor(WorkQueue.TICK));
        clusters.values().forEach(servers -> servers.advance(WorkQueue.TICK.toMillis()));
        boolean servesRounds = ++ticks % ticksPerRound == 0;
        for (VirtualNode node : nodes) {
            node.pending(Call.class).stream()
                    .filter(start -> servesRounds || !(start.value().call() instanceof Call.AskPeers))
                    .limit(callsPerTick)
                    .forEach(start -> {
                        served.add(start.value().call());
                        node.complete(start, serve(node, start.value().call()));
                    });
        }
    }

    private Object serve(VirtualNode node, Call<?> call) {
        if (call instanceof Call.Probe probe) {
            return status(probe.server());
        } else if (call instanceof Call.ReadLocked read) {
            return status(read.server());
        } else if (call instanceof Call.Execute<?> execute && node == leader()) {
            return rejectingServers.contains(execute.server())
                    ? Outcome.failed(Outcome.State.ERROR, "access denied")
                    : serversAt.get(execute.server()).execute(server(execute.server()), execute.operation());
        } else if (call instanceof Call.Barrier) {
            return node == leader();
        } else if (call instanceof Call.Commit commit) {
            return commit(commit.command());
        } else if (call instanceof Call.AskPeers ask) {
            return nodes.stream().map(peer -> peer.ask(ask.query())).toList();
        } else if (call instanceof Call.Inspect<?> inspect && inspect.inspection() instanceof Inspection.ReadPurged) {
            return Outcome.ok(GtidSet.NONE);
        } else if (call instanceof Call.Inspect<?> inspect
                && inspect.inspection() instanceof Inspection.ReadDisabledEvents) {
            return Outcome.ok(Set.of());
        }
        return Outcome.failed(Outcome.State.NOT_SENT, "not simulated");
    }

    private Outcome<ServerStatus> status(HostPort address) {
        return server(address).isRunning() ? Outcome.ok(server(address).probe()) : Outcome.refused();
    }
}
