package io.heliograph.daemon.cli;

import static io.heliograph.daemon.cli.ClusterText.suffix;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code heliograph cluster show}. */
@Command(
        name = "show",
        description = {
            "Show one cluster in detail.",
            "The output begins with whether the last change of master has lost writes. It has the master, the"
                    + " settings and the replication tree. It also says what"
                    + " would happen if the master died now, and lists the steps of the last switchover or"
                    + " failover."
        },
        footer = "heliograph cluster show orders")
final class ClusterShowCommand extends ClientCommand {

    @Parameters(paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Override
    public Integer call() {
        ApiClient api = api();
        JsonNode topology = api.find(ClusterCommand.path(alias) + "/topology");
        boolean isMonitored = !topology.isMissingNode();
        JsonNode cluster = isMonitored ? topology : api.get(ClusterCommand.path(alias));

        if (printedAsJson(cluster)) {
            return ExitCodes.DONE;
        }
        ClusterText.loss(cluster).ifPresent(text -> printLine("last change of master: " + text));
        JsonNode problems = cluster.path("problems");
        boolean isListed = !problems.isEmpty() && !cluster.hasNonNull("proposal");
        printLine(
                "master " + cluster.path("master").asText() + (isListed ? "" : suffix(": ", cluster.path("message"))));
        problems.forEach(each -> ProblemText.lines(each, api).forEach(this::printLine));
        if (cluster.path("blank").asBoolean()) {
            printLine("the keys are empty until a master is published");
        } else if (cluster.path("withdrawn").asBoolean()) {
            printLine("the master is withdrawn, but the keys name it until a master is published");
        }
        ClusterText.settings(cluster).forEach(this::printLine);
        if (isMonitored) {
            printOperation(topology);
            topology.path("rebuilds").forEach(this::printRebuild);
            printCandidates(topology);

            printServers(new ReplicationTree(topology));
            topology.path("servers").forEach(this::printReadBlocker);
        }
        return ExitCodes.DONE;
    }

    private void printOperation(JsonNode topology) {
        JsonNode operation = topology.path("lastOperation");
        if (operation.isObject()) {
            String phase = operation.path("phase").asText();
            boolean isDone = phase.equals("done");
            String from = operation.path("from").asText();
            String to = operation.path("to").asText();
            String masters = !from.equals(to)
                    ? from + " -> " + to
                    : phase.equals("demoting") ? "from " + from : from + " remains the master";
            printLine((isDone ? "last " : "running ") + operation.path("kind").asText() + ": " + masters
                    + (isDone ? "" : ", " + phase));
            ClusterText.timeline(operation).forEach(this::printLine);
            ClusterText.cost(operation).forEach(line -> printLine("  " + line));
        }
    }

    private void printRebuild(JsonNode rebuild) {
        printLine((rebuild.path("running").asBoolean() ? "running" : "last") + " rebuild of "
                + rebuild.path("server").asText() + ": " + rebuild.path("phase").asText() + ", "
                + ClusterText.copy(rebuild));
        ClusterText.timeline(rebuild).forEach(this::printLine);
        ClusterText.progress(rebuild).forEach(this::printLine);
    }

    private void printCandidates(JsonNode topology) {
        List<String> eligible = new ArrayList<>();
        List<String> blocked = new ArrayList<>();
        for (JsonNode server : topology.path("servers")) {
            String address = server.path("server").asText();
            String blocker = suffix(" ", server.path("blocker"));
            // a failover promotes a lagging replica if it has no other
            boolean isLastResort =
                    address.equals(topology.at("/readiness/candidate").asText());
            if (server.path("eligible").asBoolean() || isLastResort) {
                eligible.add(address);
            }
            if (!blocker.isEmpty()) {
                blocked.add((isLastResort ? "last resort: " : "not a candidate: ") + address + blocker);
            }
        }
        printLine("candidates: " + (eligible.isEmpty() ? "none" : String.join(", ", eligible)));
        blocked.forEach(this::printLine);
    }

    private void printReadBlocker(JsonNode server) {
        String blocker = server.path("readBlocker").asText();
        if (!blocker.isEmpty()) {
            String address = server.path("server").asText();
            printLine((blocker.startsWith(address + " ") ? "no reads: " : "no reads on " + address + ": ") + blocker);
        }
    }

    private void printServers(ReplicationTree tree) {
        printLine("");
        print(tree.table());
        tree.disagreements().ifPresent(probes -> {
            printLine("");
            printLine("the nodes disagree:");
            print(probes);
        });
    }
}
