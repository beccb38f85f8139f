package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Base class of {@code heliograph switchover} and {@code heliograph failover}. */
abstract class ReparentCommand extends ClientCommand {

    /** Longer than the server waits for the promotion. */
    private static final Duration REPARENT_TIMEOUT = Duration.ofSeconds(20);

    @Parameters(paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Option(
            names = "--candidate",
            paramLabel = "SERVER",
            description = "The replica to promote; default: the best candidate.")
    @Nullable
    String candidate;

    @Option(
            names = "--dry-run",
            description = "Show the candidate and all blockers; change nothing. Exit code 1 if there are blockers.")
    boolean dryRun;

    @Option(names = "--reason", paramLabel = "TEXT", description = "Reason, recorded in the history.")
    @Nullable
    String reason;

    /** {@code switchover} or {@code failover}: the command, and the last segment of its path. */
    abstract String operation();

    /** Adds the options that override blockers. */
    abstract RequestBody addOverrides(RequestBody body);

    @Override
    public Integer call() {
        JsonNode response = send(dryRun);
        if (!printedAsJson(response)) {
            print(response, dryRun);
        }
        return response.path("blockers").isEmpty() ? ExitCodes.DONE : ExitCodes.REFUSED;
    }

    final JsonNode send(boolean isDryRun) {
        RequestBody body = new RequestBody()
                .put("candidate", candidate)
                .flag("dryRun", isDryRun)
                .put("reason", reason);
        String timeout = givenTimeout();
        try (Progress progress = progress(operation() + " of " + alias)) {
            return api(timeout == null ? REPARENT_TIMEOUT : parseTimeout(timeout))
                    .call(
                            "POST",
                            ClusterCommand.path(alias) + "/" + operation(),
                            addOverrides(body).text());
        } catch (CliException e) {
            ObjectNode problem = e.response();
            throw problem == null || problem.path("blockers").isEmpty()
                    ? e
                    : new CliException(e.exitCode(), blocked(problem), problem);
        }
    }

    /** A heading, and one line per blocker. */
    final String blocked(JsonNode plan) {
        List<String> blockers = new ArrayList<>();
        for (JsonNode blocker : plan.path("blockers")) {
            blockers.add(blocker.path("name").asText() + ": "
                    + blocker.path("message").asText());
        }
        return CliException.list(operation() + " of " + alias + " is blocked", blockers);
    }

    final void print(JsonNode response, boolean isDryRun) {
        if (response.path("blockers").isEmpty()) {
            printLine(operation() + " of " + alias + (isDryRun ? " is possible: " : " completed: ")
                    + response.path("from").asText() + " -> "
                    + response.path("to").asText());
        } else {
            withOptionNames(blocked(response)).lines().forEach(this::printLine);
        }
        long lost = response.path("lostTransactions").asLong();
        if (lost > 0) {
            printLine("at least " + lost + " transactions exist only on the dead master and "
                    + (isDryRun ? "would be lost" : "are lost"));
        }
        if (!isDryRun && !response.path("reason").asText("").isEmpty()) {
            printLine("reason: " + response.path("reason").asText()); // also describes the lost writes
        }
        printWarnings(response);
    }

    /** {@code heliograph switchover}. */
    @Command(
            name = "switchover",
            description = {
                "Promote a replica while the master is alive, without data loss.",
                "Demotes the master, waits for the candidate to catch up, promotes and publishes it, and repoints the other"
                        + " servers. For monitored MySQL and MariaDB clusters."
            },
            footer = {
                "heliograph switchover orders --dry-run",
                "heliograph switchover orders --candidate db2:3306 --reason upgrade"
            })
    static final class Switchover extends ReparentCommand {

        @Option(
                names = "--ignore",
                paramLabel = "BLOCKER",
                description = "Proceed despite this blocker; --dry-run lists their names. Repeatable.")
        List<String> ignore = List.of();

        @Override
        String operation() {
            return "switchover";
        }

        @Override
        RequestBody addOverrides(RequestBody body) {
            return body.list("ignore", ignore);
        }
    }

    /** {@code heliograph failover}. */
    @Command(
            name = "failover",
            description = {
                "Promote a replica because the master is dead.",
                "Make sure that the old master is down or fenced: writes that it still accepts are lost. For monitored MySQL"
                        + " and MariaDB clusters. To announce a master that another tool has promoted, use publish."
            },
            footer = {"heliograph failover orders --dry-run", "heliograph failover orders --candidate db2:3306 --yes"})
    static final class Failover extends ReparentCommand {

        @Option(names = "--force", description = "Proceed despite the blockers that --dry-run marks with --force.")
        boolean force;

        @Option(names = "--yes", description = "Do not prompt for confirmation. Required without a terminal.")
        boolean yes;

        @Override
        public Integer call() {
            if (!dryRun && !yes) {
                confirm();
            }
            return super.call();
        }

        /** Shows the result of a dry run, and pins its candidate, so that only the confirmed server can be promoted. */
        private void confirm() {
            if (!console().environment().isInteractive() || isJson()) {
                throw new CliException(
                        ExitCodes.USAGE,
                        "a failover can lose writes, and needs --yes without a terminal or with JSON output; preview it with --dry-run");
            }
            JsonNode plan = send(true);
            if (!plan.path("blockers").isEmpty()) {
                throw new CliException(ExitCodes.REFUSED, blocked(plan));
            }
            print(plan, true);
            candidate = plan.path("to").asText();
            if (!console()
                    .confirm("Writes that " + plan.path("from").asText() + " still accepts will be lost. Promote "
                            + candidate + "?")) {
                throw new CliException(ExitCodes.REFUSED, "not confirmed; nothing changed");
            }
        }

        @Override
        String operation() {
            return "failover";
        }

        @Override
        RequestBody addOverrides(RequestBody body) {
            return body.flag("force", force);
        }
    }
}
