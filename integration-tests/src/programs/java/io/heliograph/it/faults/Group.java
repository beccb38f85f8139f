package io.heliograph.it.faults;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;

/** The nodes of a run: the expected members, and a spare node. Threads: any. */
final class Group {
    private final Map<String, FaultNode> nodes = new LinkedHashMap<>();
    private final Set<String> active = new ConcurrentSkipListSet<>();
    private final Client client;

    /**
     * @param nodes members and the spare node
     * @param active number of nodes at the start of the list that are the initial members
     */
    Group(List<FaultNode> nodes, int active, Client client) {
        nodes.forEach(node -> this.nodes.put(node.id(), node));
        nodes.subList(0, active).forEach(this::activate);
        this.client = client;
    }

    /** The expected members. */
    List<FaultNode> active() {
        return nodes.values().stream()
                .filter(node -> active.contains(node.id()))
                .toList();
    }

    Set<String> activeIds() {
        return new TreeSet<>(active);
    }

    Optional<FaultNode> spare() {
        return nodes.values().stream()
                .filter(node -> !active.contains(node.id()))
                .findFirst();
    }

    void activate(FaultNode node) {
        active.add(node.id());
    }

    void deactivate(FaultNode node) {
        active.remove(node.id());
    }

    List<FaultNode> all() {
        return new ArrayList<>(nodes.values());
    }

    void launch(FaultNode node) {
        node.launch(client);
    }

    /** Returns {@code GET /v1/node} of each node that responds. */
    Map<FaultNode, JsonNode> statuses() {
        Map<FaultNode, CompletableFuture<Client.Response>> responses = new LinkedHashMap<>();
        nodes.values().stream()
                .filter(FaultNode::isRunning)
                .forEach(node -> responses.put(node, client.get(node, "/v1/node")));
        Map<FaultNode, JsonNode> statuses = new LinkedHashMap<>();
        responses.forEach((node, future) -> {
            Client.Response response = future.join();
            if (response.status() == 200) {
                statuses.put(node, response.body());
            }
        });
        return statuses;
    }

    /** Whether the leader lists exactly the expected members as voters. */
    boolean allMembersVote() {
        return leader().map(node -> client.get(node, "/v1/members").join())
                .filter(response -> response.status() == 200)
                .map(response -> {
                    Set<String> voting = new TreeSet<>();
                    for (JsonNode member : response.body()) {
                        if (member.path("voting").asBoolean()) {
                            voting.add(member.path("id").asText());
                        }
                    }
                    return voting.equals(activeIds());
                })
                .orElse(false);
    }

    /** The leader with the highest term among the nodes that respond. */
    Optional<FaultNode> leader() {
        return statuses().entrySet().stream()
                .filter(each -> isLeader(each.getValue()))
                .max(Comparator.comparingLong(
                        each -> each.getValue().path("term").asLong()))
                .map(Map.Entry::getKey);
    }

    static boolean isLeader(JsonNode status) {
        return "leader".equals(status.path("role").asText());
    }
}
