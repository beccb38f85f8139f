package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph status}. */
@Command(
        name = "status",
        description = "Show all problems, the worst first, and the state of the nodes and stores.",
        footer = {"heliograph status", "heliograph status --check --timeout 5s", "heliograph status --check orders"})
final class StatusCommand extends ClientCommand {

    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(2);
    private static final int MAX_PROBLEMS = 10;
    /** Severities by exit code of {@code --check}. */
    private static final List<String> CHECK_RESULTS = List.of("ok", "warning", "critical");

    private static final String CLEAR = "\u001b[H\u001b[2J";

    @Option(
            names = {"-w", "--watch"},
            description = "Refresh every two seconds until interrupted.")
    boolean watch;

    @Option(
            names = "--check",
            description = "Act as a monitoring plugin, and print only the worst problem. The exit code is 0 if"
                    + " all is well, 1 for a warning, 2 for a critical problem, and 3 if the state is unknown"
                    + " or the command itself fails.")
    boolean check;

    @Parameters(arity = "0..1", paramLabel = "ALIAS", description = "With --check, judge only this cluster.")
    @Nullable
    String alias;

    @Override
    public Integer call() {
        if (check) {
            return alias == null ? check() : checkCluster(alias);
        } else if (alias != null) {
            throw CliException.usage("an alias needs --check; for its details, run heliograph cluster show " + alias);
        }
        int result = watch ? ExitCodes.DONE : show();
        while (watch && !Thread.currentThread().isInterrupted()) {
            try {
                out().print(console().environment().outIsTerminal() ? CLEAR : "");
                result = show();
            } catch (CliException e) {
                printLine(String.valueOf(e.getMessage())); // keep polling: the node may come back
            }
            out().flush();
            LockSupport.parkNanos(REFRESH_INTERVAL.toNanos());
        }
        return result;
    }

    /** Reads the status from a node that knows the leader, if there is one. */
    private static JsonNode read(ApiClient api) {
        return api.get("/v1/status", status -> hasLeader(status.path("nodes")));
    }

    /** Follows the Nagios plugin API: one line of output, and exit codes 0 to 3. */
    private int check() {
        JsonNode status = read(api());
        return judge(
                status,
                status.at("/headline/severity").asText(),
                status.at("/headline/text").asText());
    }

    private int checkCluster(String name) {
        JsonNode cluster =
                api().get(ClusterCommand.path(name), each -> each.path("quorum").asBoolean());
        if (!cluster.path("quorum").asBoolean()) {
            return judge(cluster, "unknown", "the node has no quorum");
        }
        String title = cluster.at("/problems/0/title")
                .asText(name + " has the master " + cluster.path("master").asText());
        return judge(cluster, cluster.path("severity").asText("ok"), title);
    }

    private int judge(JsonNode subject, String severity, String text) {
        int problems = subject.path("problems").size();
        if (!printedAsJson(subject)) {
            console()
                    .printCheck(severity.toUpperCase(Locale.ROOT)
                            + (problems > 1 ? " (1 of " + problems + " problems)" : "") + ": " + text
                            + (problems == 0 ? "" : ProblemText.summary(subject.at("/problems/0"))));
        }
        int result = CHECK_RESULTS.indexOf(severity);
        return result < 0 ? ExitCodes.CHECK_UNKNOWN : result;
    }

    private int show() {
        JsonNode nodes;
        if (isJson()) {
            nodes = api().get("/v1/nodes", StatusCommand::hasLeader); // scripts rely on this array
            printedAsJson(nodes);
        } else {
            ApiClient api = api();
            JsonNode status = read(api);
            nodes = status.path("nodes");
            printProblems(status, api);
            printNodes(nodes, status.path("problems"));
            printStores(nodes);
        }
        return hasLeader(nodes) || followsSilentLeader(nodes) ? ExitCodes.DONE : ExitCodes.NOT_REACHABLE;
    }

    private void printProblems(JsonNode status, ApiClient api) {
        JsonNode problems = status.path("problems");
        List<String> notes = new ArrayList<>();
        if (problems.isEmpty()) {
            notes.add("OK: " + status.at("/headline/text").asText());
        } else if (problems.size() > MAX_PROBLEMS) {
            notes.add("and " + (problems.size() - MAX_PROBLEMS)
                    + " more problems; see heliograph status --check --output json");
        }
        status.path("pauses").forEach(pause -> notes.add("NOTE: " + pause.asText()));
        problems.valueStream()
                .limit(MAX_PROBLEMS)
                .forEach(each -> ProblemText.lines(each, api).forEach(this::printLine));
        notes.forEach(this::printLine);
        if (!notes.isEmpty()) {
            out().println();
        }
    }

    private static boolean hasLeader(JsonNode nodes) {
        return nodes.valueStream()
                .anyMatch(node -> node.path("role").asText().equals("leader")
                        && node.path("hasQuorum").asBoolean());
    }

    /** Behind a one-way firewall, a node hears a leader that it cannot query. */
    private static boolean followsSilentLeader(JsonNode nodes) {
        return nodes.valueStream()
                .filter(node -> node.path("hasQuorum").asBoolean())
                .anyMatch(node -> nodes.valueStream()
                        .anyMatch(leader -> !leader.path("reachable").asBoolean()
                                && leader.path("id").equals(node.at("/leader/id"))));
    }

    /** The positions in the Raft log matter only while a node, a store or the group has a problem. */
    private void printNodes(JsonNode nodes, JsonNode problems) {
        boolean showsLog = problems.valueStream().anyMatch(problem -> !problem.hasNonNull("cluster"));
        Table table = new Table(List.of("NODE", "ROLE", "TERM", "APPLIED", "SNAPSHOT", "STATE", "VERSION"), "ROLE");
        for (JsonNode node : nodes) {
            if (node.path("reachable").asBoolean()) {
                table.row(
                        node.path("id").asText(),
                        role(node),
                        showsLog ? node.path("term").asText() : "",
                        showsLog ? node.path("lastApplied").asText() : "",
                        showsLog ? node.path("snapshotIndex").asText() : "",
                        showsLog ? node.path("stateDigest").asText() : "",
                        node.path("version").asText());
            } else {
                table.row(node.path("id").asText(), "unreachable", "", "", "", "", "");
            }
        }
        print(table.withoutEmptyColumns());
        printUpgrade(nodes);
        for (JsonNode node : nodes) {
            if (node.path("reachable").asBoolean() && !node.path("hasQuorum").asBoolean()) {
                printLine(node.path("id").asText() + ": no quorum; changes after "
                        + node.path("asOf").asText() + " may be missing");
            }
            if (!node.path("standingNote").asText().isEmpty()) {
                printLine(node.path("id").asText() + ": "
                        + node.path("standingNote").asText());
            }
        }
    }

    /** Names the members that keep the group from using the newest formats. */
    private void printUpgrade(JsonNode nodes) {
        int newest = 0;
        int level = 1;
        for (JsonNode node : nodes) {
            newest = Math.max(newest, node.path("supportedFormatLevel").asInt());
            // a node that joins has not received the level yet
            level = Math.max(level, node.path("formatLevel").asInt());
        }
        List<String> old = new ArrayList<>();
        for (JsonNode node : nodes) {
            boolean isReachable = node.path("reachable").asBoolean();
            if (!isReachable || node.path("supportedFormatLevel").asInt() < newest) {
                old.add(node.path("id").asText()
                        + (isReachable ? " has version " + node.path("version").asText() : " does not respond"));
            }
        }
        if (level < newest && !old.isEmpty()) {
            printLine("upgrade not complete: " + String.join(", ", old) + "; format level " + level + " of " + newest);
        }
    }

    /** The Raft role; for a node that is not a member, the reason. */
    private static String role(JsonNode node) {
        String standing = node.path("standing").asText("member");
        return standing.equals("member") ? node.path("role").asText() : standing;
    }

    private void printStores(JsonNode nodes) {
        Table table = new Table(List.of("NODE", "STORE", "TYPE", "STATE", "PENDING", "LAG", "LAST ERROR"), "STATE");
        for (JsonNode node : nodes) {
            for (JsonNode store : node.path("stores")) {
                boolean isBehind = store.path("pending").asLong() > 0;
                table.row(
                        node.path("id").asText(),
                        store.path("name").asText(),
                        store.path("type").asText(),
                        store.path("state").asText(),
                        isBehind ? store.path("pending").asText() : "",
                        isBehind ? store.path("lagSeconds").asText() + " s" : "",
                        store.path("lastError").asText());
            }
        }
        out().println();
        print(table.withoutEmptyColumns());
    }
}
