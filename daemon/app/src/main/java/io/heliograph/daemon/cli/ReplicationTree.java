package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats the servers of the API's {@code Topology}: one line for each, with every replica below its source. */
final class ReplicationTree {

    private final JsonNode topology;
    private final List<JsonNode> servers;

    ReplicationTree(JsonNode topology) {
        this.topology = topology;
        this.servers = topology.path("servers").valueStream().toList();
    }

    /**
     * The master's tree comes first. A server whose source is unknown, such as a dead one, begins a tree of its own.
     */
    Table table() {
        boolean isPostgres = topology.at("/monitoring/kind").asText().equals("postgresql");
        Table table = new Table(
                List.of("SERVER", "STATE", "LAG", isPostgres ? "WAL POSITION" : "GTID POSITION", "NOTES"), "STATE");
        Set<String> listed = new HashSet<>();
        // a ring has no root, so servers with a source can begin a tree, too
        servers.stream()
                .sorted(Comparator.comparing((JsonNode server) -> !isMaster(server))
                        .thenComparing(server -> sourceOf(server).isPresent()))
                .forEach(root -> addTree(table, root, 0, listed));
        return table;
    }

    private void addTree(Table table, JsonNode server, int depth, Set<String> listed) {
        if (!listed.add(address(server))) {
            return;
        }
        table.row(
                (depth == 0 ? "" : "   ".repeat(depth - 1) + "+- ")
                        + address(server)
                        + ClusterText.suffix("@", server.path("dataCentre")),
                server.path("state").asText(),
                server.hasNonNull("lagSeconds") && !isMaster(server)
                        ? server.path("lagSeconds").asText() + " s"
                        : "",
                server.path("position").asText(""),
                String.join(", ", notes(server, depth == 0)));
        servers.stream()
                .filter(replica -> sourceOf(replica).equals(Optional.of(server)))
                .forEach(replica -> addTree(table, replica, depth + 1, listed));
    }

    private List<String> notes(JsonNode server, boolean isRoot) {
        List<String> notes = new ArrayList<>();
        if (isMaster(server)) {
            notes.add("master");
        }
        if (server.path("servesReads").asBoolean()) {
            notes.add("serves reads");
        }
        if (isRoot && server.hasNonNull("source")) {
            notes.add("source " + server.path("source").asText());
        }
        if (!server.path("semiSync").asText("off").equals("off")) {
            notes.add(server.path("semiSync").asText());
        }
        if (ApiClient.strings(topology.at("/monitoring/prefer")).contains(address(server))) {
            notes.add("preferred");
        }
        if (ApiClient.strings(topology.at("/monitoring/noPromote")).contains(address(server))) {
            notes.add("never promoted");
        }
        if (!server.path("errantTransactions").asText("").isEmpty()) {
            notes.add("errant " + server.path("errantTransactions").asText());
        }
        if (!isDisputed(server)) {
            // the note of a connected replica is its lag, which has a column
            probes(server)
                    .filter(probe -> !probe.path("receiving").asBoolean())
                    .map(probe -> probe.path("note").asText(""))
                    .filter(note -> !note.isEmpty())
                    .findFirst()
                    .ifPresent(notes::add);
        }
        return notes;
    }

    /** Each node's probe of the servers on whose role or source the nodes disagree; empty if they agree on all. */
    Optional<Table> disagreements() {
        List<JsonNode> disputed =
                servers.stream().filter(ReplicationTree::isDisputed).toList();
        Table table = new Table(List.of("SERVER", "NODE", "ROLE", "SINCE", "SOURCE", "NOTE"), "ROLE");
        for (JsonNode server : disputed) {
            for (var byNode : server.path("probes").properties()) {
                JsonNode probe = byNode.getValue();
                table.row(
                        address(server),
                        byNode.getKey(),
                        ClusterText.role(probe),
                        since(Duration.ofMillis(probe.path("sinceMillis").asLong())),
                        source(probe),
                        probe.path("note").asText());
            }
        }
        return disputed.isEmpty() ? Optional.empty() : Optional.of(table);
    }

    private static boolean isDisputed(JsonNode server) {
        Set<List<String>> views = probes(server)
                .map(probe -> List.of(ClusterText.role(probe), source(probe)))
                .collect(Collectors.toSet());
        return views.size() > 1;
    }

    private static Stream<JsonNode> probes(JsonNode server) {
        return server.path("probes").valueStream();
    }

    private static String source(JsonNode probe) {
        return probe.path("source").asText("") + (probe.path("receiving").asBoolean() ? ", connected" : "");
    }

    private Optional<JsonNode> sourceOf(JsonNode replica) {
        return servers.stream()
                .filter(server -> address(server).equals(replica.path("source").asText()))
                .findFirst();
    }

    private boolean isMaster(JsonNode server) {
        return address(server).equals(topology.path("master").asText());
    }

    private static String address(JsonNode server) {
        return server.path("server").asText();
    }

    private static String since(Duration time) {
        return time.toHours() > 2
                ? time.toHours() + " h"
                : time.toMinutes() > 2 ? time.toMinutes() + " min" : time.toSeconds() + " s";
    }
}
