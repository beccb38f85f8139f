package io.heliograph.it.daemon;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** A group of daemons, each a process on this machine. */
public final class HeliographGroup implements AutoCloseable {
    private static final Duration TIMEOUT = Patience.seconds(60);
    private static final Duration POLL = Duration.ofMillis(50);

    /** The groups of this JVM that have several nodes and are not closed. */
    private static final Set<HeliographGroup> OPEN = ConcurrentHashMap.newKeySet();

    private final Map<String, HeliographNode> nodes;
    private final NodeLinks links;

    HeliographGroup(Map<String, HeliographNode> nodes, NodeLinks links) {
        this.nodes = nodes;
        this.links = links;
        if (nodes.size() > 1) {
            OPEN.add(this);
        }
    }

    /** Two groups overload two cores, and then election timeouts and probe timeouts fire at random. */
    static void checkNoOtherGroup() {
        if ("standalone".equals(System.getProperty("tests.lane"))) {
            throw new IllegalStateException("a test tagged standalone runs beside another group: start one node only");
        }
        if (OPEN.stream().flatMap(group -> group.nodes().stream()).anyMatch(HeliographNode::isRunning)) {
            throw new IllegalStateException("another group is still running: close it first");
        }
    }

    public static GroupBuilder builder() {
        return new GroupBuilder();
    }

    public HeliographNode node(String id) {
        HeliographNode node = nodes.get(id);
        if (node == null) {
            throw new IllegalArgumentException("no node " + id + " among " + nodes.keySet());
        }
        return node;
    }

    public Collection<HeliographNode> nodes() {
        return nodes.values();
    }

    /** All nodes but this one. */
    public List<HeliographNode> others(HeliographNode node) {
        return nodes.values().stream().filter(other -> !other.equals(node)).toList();
    }

    /**
     * Starts all stopped nodes at the same time and waits until they have a leader and the same state. Bootstraps a new
     * group.
     */
    public void startAll() {
        if (nodes.values().stream().allMatch(HeliographNode::isNew)) {
            nodes.values().iterator().next().bootstrap();
        }
        List<HeliographNode> started =
                nodes.values().stream().filter(node -> !node.isRunning()).toList();
        started.forEach(HeliographNode::launch);
        try {
            started.forEach(HeliographNode::awaitLive);
        } catch (IllegalStateException e) {
            throw new IllegalStateException("the group did not start:\n" + describe(), e);
        }
        awaitLeader();
        awaitSameState();
        Awaitility.await("every node ready")
                .atMost(TIMEOUT)
                .pollInterval(POLL)
                .until(() -> started.stream()
                        .allMatch(node -> node.get("/health/ready").status() == 200));
    }

    /** The current leader, if any; with several, that of the highest term. */
    public Optional<HeliographNode> leader() {
        return leaderAmong(nodes.values());
    }

    private static Optional<HeliographNode> leaderAmong(Collection<HeliographNode> candidates) {
        record Leading(HeliographNode node, long term) {}
        return candidates.stream()
                .flatMap(node -> node
                        .status()
                        .filter(HeliographGroup::leads)
                        .map(status -> new Leading(node, status.path("term").asLong()))
                        .stream())
                .max(Comparator.comparingLong(Leading::term))
                .map(Leading::node);
    }

    private static boolean leads(JsonNode status) {
        return "leader".equalsIgnoreCase(status.path("role").asText())
                && status.path("hasQuorum").asBoolean();
    }

    /** Waits until a node is leader and has a quorum. */
    public HeliographNode awaitLeader() {
        return awaitLeaderAmong(nodes.values());
    }

    /** Waits until one of these nodes is leader and has a quorum. */
    public HeliographNode awaitLeaderAmong(Collection<HeliographNode> candidates) {
        try {
            return Awaitility.await("a leader among " + candidates)
                    .atMost(TIMEOUT)
                    .pollInterval(POLL)
                    .until(() -> leaderAmong(candidates), Optional::isPresent)
                    .orElseThrow();
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "no leader among %s after %s s:%n%s".formatted(candidates, TIMEOUT.toSeconds(), describe()), e);
        }
    }

    /** Waits until the group uses the newest formats, shortly after its start. */
    public void awaitNewestFormats() {
        Awaitility.await("the newest format level")
                .atMost(TIMEOUT)
                .until(() -> nodes.values().stream()
                        .flatMap(node -> node.status().stream())
                        .allMatch(status -> status.path("formatLevel").equals(status.path("supportedFormatLevel"))));
    }

    /** Waits until all running nodes have applied the same index and have the same state. */
    public void awaitSameState() {
        try {
            Awaitility.await("the same state on all nodes")
                    .atMost(TIMEOUT)
                    .pollInterval(POLL)
                    .until(this::isSameState);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "the nodes still differ after %s s:%n%s".formatted(TIMEOUT.toSeconds(), describe()), e);
        }
    }

    private boolean isSameState() {
        List<HeliographNode> running =
                nodes.values().stream().filter(HeliographNode::isRunning).toList();
        List<JsonNode> seen =
                running.stream().flatMap(node -> node.status().stream()).toList();
        long committed = seen.stream()
                .mapToLong(status -> status.path("commitIndex").asLong())
                .max()
                .orElse(0);
        return seen.size() == running.size()
                && seen.stream().allMatch(status -> status.path("lastApplied").asLong() >= committed)
                && seen.stream()
                                .map(status -> status.path("stateDigest").asText())
                                .distinct()
                                .count()
                        == 1;
    }

    /** Cuts all Raft and HTTP connections between this node and the others; needs {@code withRaftRelays()}. */
    public void cut(String id) {
        links.onLinksOf(id, TcpRelay::cut);
    }

    /** Cuts the connections between two nodes. */
    public void cut(String one, String other) {
        links.onLinkBetween(one, other, TcpRelay::cut);
    }

    /** Like {@link #cut(String)}, but connections stay open and silent, as after a cable is pulled. */
    public void freeze(String id) {
        links.onLinksOf(id, TcpRelay::freeze);
    }

    /** Like {@link #cut(String)}, but new connections are accepted and stay silent, as with a process that hangs. */
    public void hang(String id) {
        links.onLinksOf(id, TcpRelay::hang);
    }

    /** Ends every cut, freeze and hang of this node. */
    public void heal(String id) {
        links.onLinksOf(id, TcpRelay::heal);
    }

    /** Lets the others connect to this node again, but not the reverse, like a one-way firewall. */
    public void healTowards(String id) {
        links.onLinksTo(id, TcpRelay::heal);
    }

    /** Lets this node connect to the others again, but not the reverse. */
    public void healFrom(String id) {
        links.onLinksFrom(id, TcpRelay::heal);
    }

    /** Ends every cut, freeze and hang. */
    public void healAll() {
        links.onAll(TcpRelay::heal);
    }

    /** Runs {@code bin/heliograph} with these arguments. */
    public CliResult cli(String... arguments) {
        return Distribution.cli(List.of(arguments));
    }

    /** Waits until the log has stopped growing. The nodes append entries shortly after each delivery of a master. */
    public void awaitIdleLog() {
        HeliographNode leader = awaitLeader();
        AtomicLong previous = new AtomicLong();
        Awaitility.await("an idle log")
                .atMost(Patience.seconds(60))
                .during(Duration.ofSeconds(2))
                .until(
                        () -> leader.requireStatus().path("commitIndex").asLong(),
                        index -> previous.getAndSet(index) == index);
    }

    /** Status and last log lines of every node, for the message of a failed test. */
    public String describe() {
        return nodes.values().stream()
                .map(node -> "%s: %s%n%s"
                        .formatted(
                                node, node.status().map(JsonNode::toString).orElse("(no response)"), node.lastLines()))
                .collect(Collectors.joining("\n"));
    }

    /** Kills all nodes and deletes their data. */
    @Override
    public void close() {
        nodes.values().forEach(HeliographNode::close);
        links.close();
        OPEN.remove(this);
    }
}
