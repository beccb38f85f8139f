package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph rebuild}. */
@Command(
        name = "rebuild",
        description = {
            "Erase a server, copy another server's data to it, and make it a replica (beta).",
            "The command waits until the server has caught up. If you press Ctrl-C, the rebuild"
                    + " continues. To end it, use heliograph abort. You need a monitored MySQL or MariaDB"
                    + " cluster, and the role admin."
        },
        footer = {
            "heliograph rebuild orders db1:3306 --dry-run",
            "heliograph rebuild orders db1:3306 --donor db3:3306 --yes"
        })
final class RebuildCommand extends ClientCommand {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /**
     * How long the command waits for a node that has a quorum, unless {@code --timeout} is given. Outlasts the restart
     * of a node.
     */
    private static final Duration CONTACT_TIMEOUT = Duration.ofMinutes(2);

    @Parameters(index = "0", paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Parameters(index = "1", paramLabel = "SERVER", description = "The server to erase, as HOST:PORT.")
    String server = "";

    @Option(
            names = "--donor",
            paramLabel = "SERVER",
            description = "The server to copy from. Default: a healthy replica, or else the master.")
    @Nullable
    String donor;

    @Option(
            names = "--method",
            paramLabel = "clone|hook",
            description = "Whether to copy with MySQL's clone plugin, or with the program in hooks.rebuild. The"
                    + " default is the plugin if the server has loaded it, and otherwise the hook.")
    @Nullable
    String method;

    @Option(
            names = "--discard-errant",
            description = "Erase the server's errant transactions, which the master does not have, without saving"
                    + " them first.")
    boolean discardErrant;

    @Option(
            names = "--discard-schema",
            paramLabel = "NAME",
            description = "Erase this schema even though neither the master nor the donor has it. You can repeat"
                    + " the option.")
    List<String> discardSchemas = new ArrayList<>();

    @Option(
            names = "--dry-run",
            description = "Only check, and show what would happen. The exit code is 1 if there are blockers.")
    boolean dryRun;

    @Mixin
    Confirmation confirmation = new Confirmation();

    @Option(
            names = "--no-wait",
            description = "Return as soon as the rebuild has begun. You can follow its progress with heliograph"
                    + " cluster show.")
    boolean noWait;

    private @Nullable String confirmedErrant;

    @Override
    public Integer call() throws InterruptedException {
        if (dryRun) {
            JsonNode plan = send(true);
            print(plan, () -> printPlan(plan, "is possible"));
            return plan.path("blockers").isEmpty() ? ExitCodes.DONE : ExitCodes.REFUSED;
        } else confirmation.require(this, "a rebuild erases the server (preview it with --dry-run)", this::preview);
        ObjectNode response = (ObjectNode) send(false);
        if (confirmation.yes && !isJson()) {
            printPlan(response, "started");
        }
        if (noWait) {
            return print(response, "follow it with heliograph cluster show " + alias);
        }
        out().flush();
        JsonNode ended = follow(response.path("rebuild"));
        response.set("rebuild", ended);
        if (!ended.path("phase").asText().equals("completed")) {
            boolean isErased = ended.path("incomplete").asBoolean();
            throw new CliException(isErased ? ExitCodes.PARTIAL : ExitCodes.REFUSED, failure(ended), response);
        }
        return print(response, "rebuild of " + server + " completed");
    }

    /**
     * Shows the result of a dry run, and pins its donor, method and errant transactions, so that only what is confirmed
     * can begin.
     */
    private String preview() {
        JsonNode plan = send(true);
        if (!plan.path("blockers").isEmpty()) {
            throw CliException.refused(blocked(plan));
        }
        printPlan(plan, "is possible");
        donor = plan.path("donor").asText();
        method = plan.path("method").asText();
        confirmedErrant = plan.path("errantTransactions").asText();
        return "All data on " + server + " will be erased. Rebuild it?";
    }

    private JsonNode send(boolean isDryRun) {
        RequestBody body = new RequestBody()
                .put("server", server)
                .put("donor", donor)
                .put("method", method)
                .flag("discardErrant", discardErrant)
                .list("discardSchemas", discardSchemas)
                .put("expectedErrant", confirmedErrant)
                .flag("dryRun", isDryRun);
        try (Progress progress = progress("checking the servers")) {
            return api(timeoutOr(ReparentCommand.TIMEOUT))
                    .call("POST", ClusterCommand.path(alias) + "/rebuild", body.text());
        } catch (CliException e) {
            ObjectNode problem = e.response();
            throw problem == null || problem.path("blockers").isEmpty()
                    ? e
                    : new CliException(e.exitCode(), blocked(problem), problem);
        }
    }

    private String blocked(JsonNode plan) {
        return CliException.list("rebuild of " + server + " is blocked", ClusterText.blockers(plan));
    }

    private void printPlan(JsonNode plan, String state) {
        if (!plan.path("blockers").isEmpty()) {
            blocked(plan).lines().forEach(this::printLine);
            return;
        }
        String errant = plan.path("errantTransactions").asText();
        printLine("rebuild of " + server + " " + state + ": " + ClusterText.copy(plan));
        // with --discard-errant, a warning names them
        if (!discardErrant) {
            printLine("errant transactions: "
                    + (errant.isEmpty() ? "none" : errant + "; hooks.pre-rebuild saves them first"));
        }
        printWarnings(plan);
    }

    /**
     * Reports the rebuild until it has ended, and returns its last state. Changes to another node if one fails, or
     * loses its quorum.
     */
    private JsonNode follow(JsonNode begun) throws InterruptedException {
        JsonNode rebuild = begun;
        ApiClient api = api();
        long lastContact = System.nanoTime();
        try (Progress progress = progress("rebuilding; Ctrl-C leaves it running")) {
            report(rebuild, progress);
            while (rebuild.path("running").asBoolean()) {
                TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL.toMillis());
                Optional<JsonNode> polled = poll(api, begun);
                if (polled.isPresent()) {
                    rebuild = polled.get();
                    lastContact = System.nanoTime();
                    report(rebuild, progress);
                } else if (System.nanoTime() - lastContact
                        < timeoutOr(CONTACT_TIMEOUT).toNanos()) {
                    api = api(); // a client stays with its node
                } else {
                    throw unknown("no node with a quorum responds, and it may still be running");
                }
            }
        }
        return rebuild;
    }

    /** Empty if no node with a quorum responds. */
    private Optional<JsonNode> poll(ApiClient api, JsonNode begun) {
        String path = ClusterCommand.path(alias);
        Optional<JsonNode> found;
        try {
            JsonNode cluster = api.get(path, each -> each.path("quorum").asBoolean());
            if (!cluster.path("quorum").asBoolean()) {
                return Optional.empty();
            }
            // another node may not have applied the start yet
            found = find(cluster, begun).or(() -> find(api.get(path + "?consistent=true"), begun));
        } catch (CliException e) {
            if (e.exitCode() == ExitCodes.NOT_REACHABLE) {
                return Optional.empty();
            }
            throw unknown(e.message());
        }
        return Optional.of(
                found.orElseThrow(() -> unknown("it has ended, and a later change has replaced its record")));
    }

    private static Optional<JsonNode> find(JsonNode cluster, JsonNode begun) {
        return cluster.path("rebuilds")
                .valueStream()
                .filter(each -> each.path("server").equals(begun.path("server"))
                        && each.path("id").equals(begun.path("id")))
                .findFirst();
    }

    private void report(JsonNode rebuild, Progress progress) {
        if (isJson()) {
            return; // standard error is JSON too
        }
        List<String> steps = ClusterText.timeline(rebuild);
        int firstOfAttempt = rebuild.path("timeline").findValuesAsText("type").lastIndexOf("started");
        steps.stream().skip(Math.max(0, firstOfAttempt)).forEach(progress::report);
        ClusterText.progress(rebuild).forEach(progress::report);
    }

    private String failure(JsonNode rebuild) {
        JsonNode timeline = rebuild.path("timeline");
        return "rebuild of " + server + " did not complete: "
                + timeline.path(timeline.size() - 1).path("text").asText() + "; "
                + ClusterText.aftermath(alias, rebuild);
    }

    private CliException unknown(String cause) {
        return new CliException(
                ExitCodes.UNKNOWN,
                "the outcome of the rebuild of " + server + " is unknown: " + cause + "; see heliograph cluster show "
                        + alias);
    }
}
