package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.Table;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph history}. */
@Command(
        name = "history",
        description = "List the latest changes of master, newest first.",
        footer = {"heliograph history orders --limit 5", "heliograph history orders --timeline"})
final class HistoryCommand extends ClientCommand {

    private static final int MAX_LIMIT = 1_000;

    @Parameters(paramLabel = "ALIAS", arity = "0..1", description = "The name of one cluster. Default: all clusters.")
    @Nullable
    String alias;

    @Option(names = "--limit", paramLabel = "NUMBER", description = "List at most this many changes. Default: 20.")
    int limit = 20;

    @Option(names = "--timeline", description = "Show the steps of each switchover and failover.")
    boolean timeline;

    @Override
    public Integer call() {
        JsonNode found = api().get("/v1/history?limit=" + Math.clamp(limit, 0, MAX_LIMIT)
                + (alias == null ? "" : "&cluster=" + ApiClient.encoded(alias)));
        if (found.isEmpty() && alias != null) {
            api().get(ClusterCommand.path(alias)); // fails for a mistyped alias
        }
        return print(found, () -> {
            Table table = new Table(
                    List.of("LOST WRITES", "TIME", "CLUSTER", "KIND", "OLD MASTER", "NEW MASTER", "BY", "REASON"));
            found.forEach(change -> table.row(
                    lostWrites(change.path("loss")),
                    change.path("time").asText(),
                    change.path("cluster").asText(),
                    change.path("kind").asText(),
                    change.path("from").asText(),
                    change.path("to").asText(),
                    change.path("by").asText(),
                    change.path("reason").asText()));
            List<String> lines = table.lines(console().usesColours());
            for (int row = 0; row < lines.size(); row++) {
                out().println(lines.get(row));
                // the first line is the heading
                details(found.path(row - 1)).forEach(this::printLine);
            }
        });
    }

    private static String lostWrites(JsonNode loss) {
        return loss.hasNonNull("atLeast")
                ? "at least " + loss.path("atLeast").asLong()
                : loss.path("outcome").asText();
    }

    /** The lines below the row of a change. */
    private List<String> details(JsonNode change) {
        List<String> lines = new ArrayList<>();
        // the column KIND already shows that another tool has changed the master
        boolean needsCause = change.path("loss").hasNonNull("cause")
                && !change.at("/loss/cause").asText().equals("other-tool");
        if (timeline || needsCause) {
            ClusterText.loss(change).ifPresent(text -> lines.add("  " + text));
        }
        if (timeline) {
            lines.addAll(ClusterText.timeline(change));
            ClusterText.cost(change).forEach(line -> lines.add("  " + line));
        } else if (change.at("/measuredLoss/count").asLong() > 0) {
            lines.add("  "
                    + change.path(change.hasNonNull("dataLoss") ? "dataLoss" : "unconfirmedCommits")
                            .asText());
        }
        return lines;
    }
}
