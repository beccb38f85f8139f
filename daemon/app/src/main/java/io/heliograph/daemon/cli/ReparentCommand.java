package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Progress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Base class of {@code heliograph switchover} and {@code heliograph failover}. */
abstract class ReparentCommand extends WriteCommand {

    /** Longer than the server waits for the promotion. */
    static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** Help text of {@code --allow-user}. */
    static final String ALLOW_USER =
            "Allow a switchover while this database user is connected, even though the user can"
                    + " write to a read-only server. You can repeat the option.";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    @Parameters(paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Option(
            names = "--candidate",
            paramLabel = "SERVER|@DC",
            description = "The replica to promote, or its data centre. By default, Heliograph chooses one.")
    @Nullable
    String candidate;

    @Option(
            names = "--dry-run",
            description = "Only check, and show what would happen. The exit code is 1 if there are blockers.")
    boolean dryRun;

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "Your reason for this change. It appears in heliograph history.")
    @Nullable
    String reason;

    /** {@code switchover} or {@code failover}: the command, and the last segment of its path. */
    abstract String operation();

    /** Adds the options that override blockers. */
    abstract RequestBody addOverrides(RequestBody body);

    @Override
    Duration requestTimeout() {
        return TIMEOUT;
    }

    @Override
    public Integer call() {
        ApiClient.Response sent = send(dryRun);
        JsonNode response = sent.body();
        if (!printedAsJson(response)) {
            print(response, dryRun);
        }
        if (!response.path("blockers").isEmpty()) {
            return ExitCodes.REFUSED;
        }
        return dryRun ? ExitCodes.DONE : reportDelivery(sent);
    }

    final ApiClient.Response send(boolean isDryRun) {
        RequestBody body = new RequestBody()
                .serverOrDataCentre("candidate", candidate)
                .flag("dryRun", isDryRun)
                .put("reason", reason);
        Progress progress = progress(operation() + " of " + alias);
        // with JSON output, standard error is JSON too
        boolean showsSteps = !isDryRun && !isJson();
        Consumer<JsonNode> report = operation ->
                (showsSteps ? ClusterText.timeline(operation) : List.<String>of()).forEach(progress::report);
        Thread follower = new Thread(() -> follow(report), "timeline");
        follower.setDaemon(true);
        try {
            if (showsSteps) {
                follower.start();
            }
            ApiClient.Response response = send(
                    "POST",
                    ClusterCommand.path(alias) + "/" + operation(),
                    Map.of(),
                    addOverrides(body).text());
            report.accept(response.body());
            return response;
        } catch (CliException e) {
            ObjectNode problem = e.response();
            if (problem == null) {
                throw e;
            }
            report.accept(problem);
            throw problem.path("blockers").isEmpty() ? e : new CliException(e.exitCode(), blocked(problem), problem);
        } finally {
            follower.interrupt();
            progress.close();
        }
    }

    /** Polls the cluster, and reports the operation that begins after the first poll, until interrupted. */
    private void follow(Consumer<JsonNode> report) {
        try {
            ApiClient api = api();
            JsonNode previous = api.get(ClusterCommand.path(alias)).at("/lastOperation/id");
            while (true) {
                TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL.toMillis());
                JsonNode operation = api.get(ClusterCommand.path(alias)).path("lastOperation");
                if (!operation.path("id").equals(previous)) {
                    report.accept(operation);
                }
            }
        } catch (CliException | InterruptedException e) {
            // the response has the whole timeline
        }
    }

    /** A heading, and one line per blocker. */
    final String blocked(JsonNode plan) {
        return CliException.list(operation() + " of " + alias + " is blocked", ClusterText.blockers(plan));
    }

    final void print(JsonNode response, boolean isDryRun) {
        if (response.has("unchanged")) {
            printLine("unchanged: " + response.path("unchanged").asText());
            return;
        }
        ClusterText.loss(response).ifPresent(this::printLine);
        if (response.path("blockers").isEmpty()) {
            printLine(operation() + " of " + alias + (isDryRun ? " is possible: " : " completed: ")
                    + response.path("from").asText() + " -> "
                    + response.path("to").asText());
        } else {
            blocked(response).lines().forEach(this::printLine);
        }
        long lost = response.path("lostTransactions").asLong();
        if (isLossless(response)) {
            if (isDryRun) {
                printLine("no acknowledged write would be lost");
            }
            if (lost > 0) {
                printLine(response.path("to").asText() + " lacks at least " + lost
                        + (lost == 1 ? " unconfirmed commit" : " unconfirmed commits")
                        + ", which no application saw succeed");
            }
        } else if (lost > 0 && !response.hasNonNull("dataLoss")) {
            printLine("at least " + lost + (lost == 1 ? " transaction" : " transactions")
                    + " of the master or another replica that the candidate lacks "
                    + (isDryRun ? "would be" : lost == 1 ? "is" : "are") + " lost");
        }
        if (!isDryRun && !response.path("reason").asText("").isEmpty()) {
            // the reason of a failover ends with its data loss, which has its own line
            printLine("reason: "
                    + response.path("reason")
                            .asText()
                            .replace(ClusterText.suffix("; ", response.path("dataLoss")), ""));
        }
        ClusterText.cost(response).forEach(this::printLine);
        if (dryRun) {
            ClusterText.readiness(response).forEach(this::printLine);
        }
        printWarnings(response);
    }

    /** For the response of a finished operation, or of a dry run. */
    private static boolean isLossless(JsonNode response) {
        return response.at("/loss/outcome")
                .asText(response.path("expectedLoss").asText())
                .equals("none");
    }

    /** {@code heliograph switchover}. */
    @Command(
            name = "switchover",
            description = {
                "Promote a replica while the master is alive, without data loss.",
                "Heliograph makes the master read-only, and waits for the replica to catch up. It then"
                        + " publishes and promotes the replica, and repoints the other servers to it. You need a"
                        + " monitored MySQL or MariaDB cluster."
            },
            footer = {
                "heliograph switchover orders --dry-run",
                "heliograph switchover orders --candidate db2:3306 --reason upgrade",
                "heliograph switchover orders --from @dc1"
            })
    static final class Switchover extends ReparentCommand {

        @Option(
                names = "--from",
                paramLabel = "SERVER|@DC",
                description = "Switch over away from this server or data centre. If the master is elsewhere,"
                        + " nothing changes, so you can repeat the command.")
        @Nullable
        String from;

        @Option(
                names = "--ignore",
                paramLabel = "BLOCKER",
                description = "Proceed despite this blocker, if it is one that can be ignored. A dry run lists the"
                        + " names of the current blockers. You can repeat the option.")
        List<String> ignore = List.of();

        @Option(names = "--allow-user", paramLabel = "USER", description = ALLOW_USER)
        List<String> allowedUsers = List.of();

        @Override
        String operation() {
            return "switchover";
        }

        @Override
        RequestBody addOverrides(RequestBody body) {
            return body.serverOrDataCentre("from", from).list("ignore", ignore).list("allowUsers", allowedUsers);
        }
    }

    /** {@code heliograph failover}. */
    @Command(
            name = "failover",
            description = {
                "Promote a replica because the master is dead.",
                "First make sure that the old master is down, or cut off from all applications. Any"
                        + " writes that it still accepts are lost.",
                "You need a monitored MySQL or MariaDB cluster. If another tool has already promoted a"
                        + " replica, use heliograph publish instead."
            },
            footer = {"heliograph failover orders --dry-run", "heliograph failover orders --candidate db2:3306 --yes"})
    static final class Failover extends ReparentCommand {

        @Option(
                names = "--force",
                description = "Override the checks whose error message offers --force. This can lose acknowledged"
                        + " writes, so read the output of --dry-run first.")
        boolean force;

        @Option(
                names = "--skip-hooks",
                description = "Run no hooks, and kill a hook that is running. This needs --force. You must stop or"
                        + " isolate the old master yourself.")
        boolean skipHooks;

        @Mixin
        Confirmation confirmation = new Confirmation();

        private @Nullable Long confirmedLoss;

        @Override
        public Integer call() {
            if (!dryRun) {
                confirmation.require(this, "a failover can lose writes (preview it with --dry-run)", this::preview);
            }
            return super.call();
        }

        /**
         * Shows the result of a dry run, and pins its candidate and its data loss, so that only what is confirmed can
         * happen.
         */
        private String preview() {
            JsonNode plan = send(true).body();
            if (!plan.path("blockers").isEmpty()) {
                throw CliException.refused(blocked(plan));
            }
            print(plan, true);
            candidate = plan.path("to").asText();
            confirmedLoss = plan.path("lostTransactions").asLong();
            String master = plan.path("from").asText();
            return (isLossless(plan)
                            ? "Make sure that " + master + " is down, or cut off from all applications."
                            : "Writes that " + master + " still accepts will be lost.")
                    + " Promote " + candidate + "?";
        }

        @Override
        String operation() {
            return "failover";
        }

        @Override
        RequestBody addOverrides(RequestBody body) {
            return body.flag("force", force).flag("skipHooks", skipHooks).put("maxLostTransactions", confirmedLoss);
        }
    }
}
