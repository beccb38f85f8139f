package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Table;
import io.heliograph.net.HostPort;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code heliograph doctor}. */
@Command(
        name = "doctor",
        description = {
            "Check that a cluster's servers have what Heliograph needs.",
            "The command checks the accounts and settings that MySQL and MariaDB need for"
                    + " monitoring, switchover and automatic failover. It changes nothing, and exits with 1 if"
                    + " something is missing or could not be checked. To print the missing statements and"
                    + " options, use heliograph generate."
        },
        footer = {"heliograph doctor orders", "heliograph doctor -f clusters.yaml"})
final class DoctorCommand extends ChecklistCommand {

    @Option(names = "--allow-user", paramLabel = "USER", description = ReparentCommand.ALLOW_USER)
    List<String> allowedUsers = List.of();

    @Override
    RequestBody request() {
        return super.request().list("allowUsers", allowedUsers);
    }

    @Override
    public Integer call() throws ConfigurationException {
        List<Selected> clusters = select();
        if (clusters.size() == 1) {
            JsonNode checklist = checklist(clusters.get(0));
            print(checklist, () -> printChecks(clusters.get(0).alias(), checklist));
            return exitCode(checklist);
        }
        ArrayNode checklists = ApiClient.object().arrayNode();
        int exitCode = forEach(clusters, cluster -> {
            JsonNode checklist = checklist(cluster);
            checklists.add(checklist);
            if (!isJson()) {
                printLine("Cluster " + cluster.alias());
                printChecks(cluster.alias(), checklist);
                printLine("");
            }
            return exitCode(checklist);
        });
        printedAsJson(checklists);
        return exitCode;
    }

    private static int exitCode(JsonNode checklist) {
        return checklist.path("ok").asBoolean() ? ExitCodes.DONE : ExitCodes.REFUSED;
    }

    /** It becomes part of a command that the operator pastes into a shell. */
    private static HostPort addressOf(JsonNode remedy) {
        String text = remedy.path("server").asText();
        try {
            return HostPort.parse(text);
        } catch (IllegalArgumentException e) {
            throw SetupScript.unexpected("server", text);
        }
    }

    private void printChecks(String alias, JsonNode checklist) {
        Table table = new Table(List.of("SERVER", "NEEDED FOR", "STATE", "CHECK"), "STATE");
        String previous = "";
        for (JsonNode check : checklist.path("checks")) {
            String subject = check.path("server").asText(alias);
            table.row(
                    subject.equals(previous) ? "" : subject,
                    check.path("neededFor").asText(),
                    check.path("state").asText(),
                    check.path("message").asText());
            previous = subject;
        }
        print(table);
        printLine("");
        List<String> states = checklist.path("checks").findValuesAsText("state");
        printLine(
                checklist.path("ok").asBoolean()
                        ? "Nothing is missing."
                        : Collections.frequency(states, "missing") + " missing, "
                                + Collections.frequency(states, "unknown") + " unknown.");
        if (checklist.path("masterUnknown").asBoolean()) {
            printLine("Statements for the master: " + suggest("generate sql " + alias) + " --master SERVER");
            return;
        }
        for (JsonNode remedy : checklist.path("servers")) {
            HostPort address = addressOf(remedy);
            if (SetupScript.isNeeded(remedy)) {
                printLine("Statements for " + address + ": " + suggest("generate sql " + alias + " " + address));
            }
        }
        printLine("Option files are not checked; to see what they need: "
                + suggest("generate option-file " + alias + " SERVER"));
    }
}
