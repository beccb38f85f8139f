package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.Table;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph cluster}. */
@Command(
        name = "cluster",
        description = "Add, configure, list, show, export, rename and remove database clusters.",
        footer = {"heliograph cluster add orders db1:3306", "heliograph cluster list"},
        subcommands = {
            ClusterAddCommand.class,
            ClusterConfigureCommand.class,
            ClusterCommand.ListAll.class,
            ClusterShowCommand.class,
            ClusterCommand.Export.class,
            ClusterCommand.Rename.class,
            ClusterCommand.Remove.class
        })
final class ClusterCommand {

    static String path(String alias) {
        return "/v1/clusters/" + ApiClient.encoded(alias);
    }

    /** {@code heliograph cluster list}. */
    @Command(name = "list", description = "List the clusters and their masters.", footer = "heliograph cluster list")
    static final class ListAll extends ClientCommand {
        @Option(
                names = "--consistent",
                description = "Wait until the node has applied every committed change, so that the result is up to"
                        + " date. This fails if the node has no quorum.")
        boolean consistent;

        @Option(
                names = "--data-centre",
                paramLabel = "DC",
                description = "List only the clusters whose master is declared to be in this data centre.")
        @Nullable
        String dataCentre;

        @Override
        public Integer call() {
            JsonNode clusters = api().get("/v1/clusters?waiting=true" + (consistent ? "&consistent=true" : ""));
            if (dataCentre != null && clusters instanceof ArrayNode all) {
                all.removeIf(cluster -> !dataCentreOf(cluster).equals(dataCentre));
            }
            return print(clusters, () -> {
                Table table = new Table(
                        List.of("ALIAS", "MASTER", "AUTO-FAILOVER", "DC", "READINESS", "STATE", "CONDITION"), "STATE");

                clusters.forEach(cluster -> table.row(
                        cluster.path("alias").asText(),
                        cluster.path("master").asText(),
                        cluster.hasNonNull("monitoring") ? ClusterText.autoFailover(cluster.path("monitoring")) : "",
                        dataCentreOf(cluster),
                        readiness(cluster.path("readiness")),
                        cluster.path("severity").asText(cluster.hasNonNull("monitoring") ? "unknown" : ""),
                        condition(cluster)));
                print(table.withoutEmptyColumns());
            });
        }

        private static String dataCentreOf(JsonNode cluster) {
            return cluster.at("/monitoring/dataCentres")
                    .path(cluster.path("master").asText())
                    .asText();
        }

        private static String readiness(JsonNode readiness) {
            return ClusterText.suffix("ready: ", readiness.path("candidate"))
                    + ClusterText.suffix("blocked: ", readiness.at("/blockers/0/name"));
        }

        private static String condition(JsonNode cluster) {
            if (cluster.path("waiting").asBoolean()) {
                return "waits for its first publish";
            }
            JsonNode worst = cluster.at("/problems/0");
            // a condition that is no problem, such as that of a standby cluster, is shown if there is nothing worse
            String name = worst.path("name").asText(cluster.path("condition").asText("none"));
            String message = worst.isMissingNode()
                    ? cluster.path("message").asText()
                    : String.join(" ", ApiClient.strings(worst.path("facts")));
            int more = cluster.path("problems").size() - 1;
            String condition =
                    name.equals("none") ? "" : name + (more > 0 ? " (and " + more + " more)" : "") + ": " + message;
            String withdrawal = cluster.path("withdrawn").asBoolean() ? "master is withdrawn" : "";
            withdrawal += cluster.path("blank").asBoolean() ? ", and its keys are empty" : "";
            return condition + (condition.isEmpty() || withdrawal.isEmpty() ? "" : "; ") + withdrawal;
        }
    }

    /** {@code heliograph cluster export}. */
    @Command(
            name = "export",
            description = "Print the servers and settings of all clusters, as a file for heliograph apply.",
            footer = "heliograph cluster export")
    static final class Export extends ClientCommand {
        @Override
        public Integer call() {
            Map<String, JsonNode> clusters = new TreeMap<>();
            api().get(ApplyCommand.DECLARATIONS)
                    .path("clusters")
                    .forEach(cluster -> clusters.put(cluster.path("alias").asText(), cluster.path("declaration")));
            ObjectNode document = ClustersFile.document(clusters);
            return print(document, () -> ClustersFile.yaml(document).lines().forEach(this::printLine));
        }
    }

    /** {@code heliograph cluster rename}. */
    @Command(
            name = "rename",
            description = {
                "Give a cluster another alias.",
                "The keys of the old alias follow the master, and the old alias reaches the cluster, until you run"
                        + " heliograph cluster remove OLD --delete-keys."
            },
            footer = "heliograph cluster rename orders checkout")
    static final class Rename extends WriteCommand {

        @Parameters(index = "0", paramLabel = "OLD", description = ALIAS)
        String alias = "";

        @Parameters(index = "1", paramLabel = "NEW", description = "Its new name.")
        String newAlias = "";

        @Override
        public Integer call() {
            return write(
                    "POST",
                    path(alias) + "/rename",
                    new RequestBody().put("alias", newAlias).text());
        }
    }

    /** {@code heliograph cluster remove}. */
    @Command(
            name = "remove",
            description = {
                "Remove a cluster from Heliograph.",
                "Its keys stay in the stores, where they are no longer updated, unless you add" + " --delete-keys."
            },
            footer = "heliograph cluster remove orders --delete-keys")
    static final class Remove extends WriteCommand {
        @Parameters(paramLabel = "ALIAS", description = ALIAS)
        String alias = "";

        @Option(names = "--delete-keys", description = "Also delete the cluster's keys from every store.")
        boolean deleteKeys;

        @Override
        public Integer call() {
            return write("DELETE", path(alias), deleteKeys ? Map.of("deleteKeys", "true") : Map.of(), "");
        }

        @Override
        void printWrite(JsonNode response) {
            if (!response.path("changed").asBoolean()) {
                printLine("unchanged: no cluster has the alias " + alias);
                return;
            }
            printLine(alias + (deleteKeys ? " removed" : " removed; its keys, if any, stay in the stores"));
            if (deleteKeys) {
                super.printWrite(response);
            }
        }
    }
}
