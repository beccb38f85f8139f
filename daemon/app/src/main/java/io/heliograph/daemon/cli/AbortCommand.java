package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.Progress;
import io.heliograph.daemon.cli.terminal.Table;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph abort}. */
@Command(
        name = "abort",
        description = {
            "End a running switchover, failover or rebuild.",
            "If a switchover has not published its new master yet, it is rolled back. In every"
                    + " other case, the servers stay as they are, so the cluster may be left without a"
                    + " writable master. If a rebuild has begun to copy data, its server stays out of service"
                    + " until you rebuild it again."
        },
        footer = {"heliograph abort orders", "heliograph abort orders db1:3306 --dry-run"})
final class AbortCommand extends ClientCommand {

    @Parameters(index = "0", paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "SERVER",
            description = "The server whose rebuild you want to end. You can omit it if only one rebuild is"
                    + " running, and there was no switchover or failover in the last five minutes.")
    @Nullable
    String server;

    @Option(names = "--dry-run", description = "Only check, and show what would happen.")
    boolean dryRun;

    @Override
    public Integer call() {
        RequestBody body = new RequestBody().put("server", server).flag("dryRun", dryRun);
        JsonNode response;
        try (Progress progress = progress("aborting")) {
            response = api(timeoutOr(ReparentCommand.TIMEOUT))
                    .call(
                            "POST",
                            ClusterCommand.path(alias) + "/abort",
                            body.json().isEmpty() ? "" : body.text());
        }
        if (dryRun) {
            return printEffects(response);
        }
        return response.has("server")
                ? print(response, describeRebuild(response))
                : print(response, () -> printReparent(response));
    }

    private String describeRebuild(JsonNode response) {
        String rebuild = "rebuild of " + response.path("server").asText();
        return response.path("aborted").asBoolean()
                ? rebuild + " aborted; " + ClusterText.aftermath(alias, response.path("rebuild"))
                : "no " + rebuild + " is running";
    }

    private static String publication(JsonNode response) {
        if (response.path("blank").asBoolean()) {
            return "; the keys are empty";
        }
        return response.path("withdrawn").asBoolean() ? " is withdrawn, but the keys still name it" : " is published";
    }

    private void printReparent(JsonNode response) {
        printLine(
                response.path("aborted").asBoolean()
                        ? response.at("/lastOperation/kind").asText("operation") + " of " + alias + " aborted"
                        : "no switchover or failover of " + alias + " is running");
        printLine("master " + response.path("master").asText() + publication(response));
        if (response.hasNonNull("cooldownUntil")) {
            printLine("automatic failover is " + (response.path("cooldownBegan").asBoolean() ? "now" : "still")
                    + " in cooldown until " + response.path("cooldownUntil").asText()
                    + "; end it with heliograph acknowledge " + alias);
        }
        Table table = new Table(List.of("SERVER", "ROLE", "SOURCE", "REPLICATION", "NOTE"), "ROLE");
        response.path("servers")
                .forEach(server -> table.row(
                        server.path("server").asText(),
                        ClusterText.role(server),
                        server.path("source").asText(""),
                        server.hasNonNull("source") ? replication(server) : "",
                        server.path("note").asText()));
        print(table);
        if (!response.path("problems").isEmpty()) {
            printLine("");
            ApiClient api = api();
            response.path("problems")
                    .forEach(each -> ProblemText.lines(each, api).forEach(this::printLine));
        }
    }

    private static String replication(JsonNode server) {
        if (server.path("receiving").asBoolean()) {
            return server.path("applying").asBoolean() ? "running" : "receiver only";
        }
        return server.path("applying").asBoolean() ? "applier only" : "stopped";
    }
}
