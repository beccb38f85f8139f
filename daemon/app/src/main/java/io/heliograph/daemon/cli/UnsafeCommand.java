package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Progress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph unsafe}: the operator overrules a safety check, with knowledge that the nodes cannot have. */
@Command(
        name = "unsafe",
        description = {
            "Overrule a safety check. These commands can lose data.",
            "With each command, you vouch for something that the nodes cannot check. The command"
                    + " says what it can lose, and asks for confirmation."
        },
        footer = "heliograph unsafe declare-stopped orders db3:3306",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            UnsafeCommand.AcceptData.class,
            UnsafeCommand.DeclareStopped.class,
            UnsafeCommand.ReleaseFailovers.class
        })
final class UnsafeCommand {

    /** Base class of the subcommands that concern one server. */
    abstract static class ServerSubcommand extends WriteCommand {
        @Parameters(index = "0", paramLabel = "ALIAS", description = ALIAS)
        String alias = "";

        @Parameters(index = "1", paramLabel = "SERVER", description = "The server, as HOST:PORT.")
        String server = "";

        @Mixin
        Confirmation confirmation = new Confirmation();

        final String path(String action) {
            return ClusterCommand.path(alias) + "/unsafe/" + action;
        }

        final RequestBody body() {
            return new RequestBody().put("server", server);
        }
    }

    /** {@code heliograph unsafe accept-data}. */
    @Command(
            name = "accept-data",
            description = {
                "Trust the data that a server has now, without a check.",
                "Use this after you have restored, replaced or repaired the server, and have checked"
                        + " its data yourself. The nodes forget that the server had other data, had diverged,"
                        + " lacked schemas, or was left incomplete by a rebuild. You need the role admin.",
                "If a replica has committed errant transactions, the leader also repairs its GTIDs. Rows"
                        + " that those transactions have changed stay different.",
                "If the server is the master, or is promoted later, every write that it lacks is lost."
            },
            footer = {
                "heliograph unsafe accept-data orders db2:3306 --dry-run",
                "heliograph unsafe accept-data orders db2:3306"
            })
    static final class AcceptData extends ServerSubcommand {
        @Option(
                names = "--dry-run",
                description = "Only check, and show what would happen. This lists the errant statements and their"
                        + " tables, without any values. The exit code is 1 if they cannot be repaired.")
        boolean dryRun;

        @Option(
                names = "--expect",
                paramLabel = "GTIDS",
                description = "Refuse unless the errant transactions are still those of the dry run, which prints"
                        + " this value.")
        @Nullable
        String expected;

        @Override
        public Integer call() {
            if (dryRun) {
                JsonNode preview = preview();
                String errant = preview.path("errantTransactions").asText();
                boolean isPossible = !preview.hasNonNull("blocker");
                print(preview, () -> {
                    printPreview(preview);
                    if (isPossible && errant.matches("[\\w:,-]+")) {
                        String which =
                                preview.path("omissions").isEmpty() ? "exactly these" : "these and the unlisted ones";
                        printLine("to accept " + which + ", run: heliograph unsafe accept-data " + alias + " " + server
                                + " --expect " + errant);
                    }
                });
                return isPossible ? ExitCodes.DONE : ExitCodes.REFUSED;
            }
            String risk = "if " + server
                    + " is the master, or is promoted later, every write that it lacks is lost, and its differing rows become the valid ones";
            confirmation.require(this, risk, () -> {
                JsonNode preview = preview();
                printPreview(preview);
                expected = Objects.requireNonNullElse(
                        expected, preview.path("errantTransactions").asText());
                return "Warning: " + risk + ". Accept its data without a check?";
            });
            return write(
                    "POST",
                    path("accept-data"),
                    body().put("expectedErrant", expected).text());
        }

        @Override
        Duration requestTimeout() {
            return Duration.ofSeconds(45); // the node reads the servers, and then searches or waits for 15 s
        }

        private JsonNode preview() {
            try (Progress progress = progress("reading the errant transactions")) {
                return api(timeoutOr(requestTimeout()))
                        .call(
                                "POST",
                                path("accept-data"),
                                body().flag("dryRun", true).text());
            }
        }

        private void printPreview(JsonNode preview) {
            printLine("errant transactions found on " + server + ": "
                    + preview.path("transactions").size());
            for (JsonNode each : preview.path("transactions")) {
                List<String> tables = ApiClient.strings(each.path("tables"));
                printLine("  " + each.path("gtid").asText()
                        + (tables.isEmpty() ? "" : " changes rows of " + String.join(", ", tables)));
                ApiClient.strings(each.path("statements")).forEach(statement -> printLine("    " + statement));
            }
            ApiClient.strings(preview.path("omissions"))
                    .forEach(cause -> printLine("this list is incomplete: " + cause));
            if (preview.hasNonNull("blocker")) {
                printLine("they cannot be repaired: " + preview.path("blocker").asText());
            }
        }

        @Override
        String summary(JsonNode response) {
            return summary(
                    response, "the data of " + server + " is accepted", "there is nothing to accept on " + server);
        }
    }

    /** {@code heliograph unsafe declare-stopped}. */
    @Command(
            name = "declare-stopped",
            description = {
                "Declare that an unreachable replica is stopped.",
                "An unreachable semi-sync replica blocks automatic failover, because it could be the"
                        + " only replica that has a write. After this command, a failover no longer waits for it."
                        + " First make sure that its process has ended, or that its host is powered off.",
                "If the replica is still running, a failover can lose the writes that only it has" + " received."
            },
            footer = "heliograph unsafe declare-stopped orders db3:3306")
    static final class DeclareStopped extends ServerSubcommand {
        @Override
        public Integer call() {
            String risk =
                    "if " + server + " is still running, a failover can lose the writes that only it has received";
            confirmation.require(this, risk, () -> "Warning: " + risk + ". Have you made sure that it is stopped?");
            return write("POST", path("declare-stopped"), body().text());
        }

        @Override
        String summary(JsonNode response) {
            boolean isInSet = ApiClient.strings(response.at("/cluster/monitoring/semiSyncSet"))
                    .contains(server);
            return summary(
                    response,
                    server
                            + " is declared stopped; it leaves the semi-sync set once enough other replicas have caught up",
                    server + (isInSet ? " has already been declared stopped" : " is not in the semi-sync set"));
        }
    }

    /** {@code heliograph unsafe release-failovers}. */
    @Command(
            name = "release-failovers",
            description = {
                "Start all automatic failovers that topology.failover-limit holds back.",
                "The limit exists because a network failure can make many masters seem dead at once."
                        + " First make sure that the masters which heliograph status lists are really down.",
                "Each failover can lose its master's latest writes, and all writes that this master" + " still accepts."
            },
            footer = "heliograph unsafe release-failovers")
    static final class ReleaseFailovers extends WriteCommand {
        private static final String RISK =
                "each failover can lose its master's latest writes, and all writes that this master still accepts";

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Override
        public Integer call() {
            confirmation.require(this, RISK, () -> "Warning: " + RISK + ". Start all waiting failovers?");
            return write("POST", "/v1/unsafe/release-failovers", "{}");
        }

        @Override
        String summary(JsonNode response) {
            return summary(
                    response,
                    "released the failovers of " + String.join(", ", ApiClient.strings(response.path("released"))),
                    "no failover waits for the group's limit");
        }
    }
}
