package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Progress;
import io.heliograph.daemon.cli.terminal.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code heliograph adopt}. */
@Command(
        name = "adopt",
        description = {
            "Take over stores that an earlier or another Raft group has written to.",
            "Such stores reject this group's writes, for example after a restore. This command"
                    + " makes the group's writes count as the newest ones, and rewrites all keys. If a store"
                    + " belongs to another group, send the command to the node of that store.",
            "After a restore, this also overwrites masters that are newer than the snapshot. Check"
                    + " heliograph cluster list first."
        },
        footer = "heliograph adopt --dry-run")
final class AdoptCommand extends ClientCommand {

    private static final String EPOCH = "/v1/epoch";

    @Option(
            names = "--store",
            paramLabel = "STORE",
            description = "The store to use. Give its name. Default: all stores.")
    String store = "";

    @Option(names = "--dry-run", description = "Only check, and show what would happen.")
    boolean dryRun;

    /**
     * A row of the output.
     *
     * @param node node of the store; empty for the node that received the request
     */
    private record StoreRow(String node, String name, long epoch, boolean isFenced, String owner, String problem) {

        boolean isForeign(String group) {
            return !owner.isEmpty() && !owner.equals(group);
        }
    }

    @Override
    public Integer call() {
        ApiClient api = api().aboutOneNode();
        JsonNode response = readEpochs(api);
        String group = response.path("group").asText();
        long epoch = response.path("epoch").asLong();
        List<StoreRow> rows = rows(response);
        if (!store.isEmpty() && rows.stream().noneMatch(each -> each.name.equals(store))) {
            throw CliException.usage("no node has a store '" + store + "'");
        }
        List<String> foreign = rows.stream()
                .filter(each -> each.node.isEmpty() && each.isForeign(group))
                .map(StoreRow::name)
                .toList();
        long newEpoch = newEpoch(rows, group, epoch);
        if (newEpoch > 0 && !dryRun) {
            // raise the epoch first: otherwise revisions of another group in our epoch would count as ours
            try (Progress progress = progress("raising the epoch to " + newEpoch)) {
                response = api.call("PUT", EPOCH, ApiClient.object().put("atLeast", newEpoch));
            }
        }
        if (!dryRun) {
            adopt(api, foreign, newEpoch);
        }
        if (!printedAsJson(response)) {
            print(rows, group);
            printChanges(foreign, epoch, newEpoch, rows.stream().allMatch(row -> row.problem.isEmpty()));
        }
        return ExitCodes.DONE;
    }

    private JsonNode readEpochs(ApiClient api) {
        try (Progress progress = progress("reading the epoch of each store")) {
            return api.get(EPOCH + "?everywhere=true");
        }
    }

    private List<StoreRow> rows(JsonNode response) {
        List<StoreRow> rows = new ArrayList<>(rows("", response));
        response.path("elsewhere").properties().forEach(node -> {
            if (node.getValue().has("problem")) {
                console()
                        .printNote("cannot read the stores of " + node.getKey() + ": "
                                + node.getValue().path("problem").asText());
            }
            rows.addAll(rows(node.getKey(), node.getValue()));
        });
        return rows;
    }

    private List<StoreRow> rows(String node, JsonNode response) {
        List<StoreRow> rows = new ArrayList<>();
        for (Map.Entry<String, JsonNode> each : response.path("stores").properties()) {
            JsonNode state = each.getValue();
            if (store.isEmpty() || each.getKey().equals(store)) {
                rows.add(new StoreRow(
                        node,
                        each.getKey(),
                        state.path("epoch").asLong(),
                        state.path("fenced").asBoolean(),
                        state.path("owner").asText(),
                        state.path("problem").asText()));
            }
        }
        return rows;
    }

    private void adopt(ApiClient api, List<String> foreign, long newEpoch) {
        List<String> changes = new ArrayList<>();
        if (newEpoch > 0) {
            changes.add("the epoch was raised to " + newEpoch);
        }
        int number = 0;
        for (String name : foreign) {
            number++;
            try (Progress progress =
                    progress("adopting store " + name + " (" + number + " of " + foreign.size() + ")")) {
                api.call("POST", "/v1/stores/" + ApiClient.encoded(name) + "/adopt", ApiClient.object());
            } catch (CliException e) {
                throw e.after(changes);
            }
            changes.add("store " + name + " was adopted");
        }
    }

    private void printChanges(List<String> foreign, long epoch, long newEpoch, boolean areAllRead) {
        foreign.forEach(name -> printLine("store " + name + (dryRun ? " would be" : "") + " adopted"));
        if (newEpoch > 0) {
            out().println("epoch " + (dryRun ? "would be " : "") + "raised from " + epoch + " to " + newEpoch);
        } else if (foreign.isEmpty()) {
            out().println("nothing to adopt" + (areAllRead ? "" : " in the stores that could be read")
                    + "; the epoch is " + epoch);
        }
    }

    /**
     * The epoch that this group needs; 0 when the current one is high enough. It must be above that of every store of
     * this group, and of every store to adopt.
     */
    private static long newEpoch(List<StoreRow> stores, String group, long epoch) {
        long highest = 0;
        boolean isTooLow = false;
        for (StoreRow row : stores) {
            boolean isToAdopt = row.node.isEmpty() && row.isForeign(group);
            if (isToAdopt || !row.isForeign(group)) {
                highest = Math.max(highest, row.epoch);
                // a restored group still has revisions of earlier epochs
                isTooLow |= row.epoch > epoch || row.isFenced || (isToAdopt && row.epoch > 0);
            }
        }
        return isTooLow ? Math.max(highest, epoch) + 1 : 0;
    }

    private void print(List<StoreRow> stores, String group) {
        Table table = new Table(List.of("NODE", "STORE", "EPOCH", "NOTE"));
        for (StoreRow row : stores) {
            boolean isRead = row.problem.isEmpty();
            table.row(
                    row.node.isEmpty() ? "(this node)" : row.node,
                    row.name,
                    isRead ? Long.toString(row.epoch) : "-",
                    isRead ? note(row, group) : "cannot be read: " + row.problem);
        }
        print(table);
    }

    private static String note(StoreRow row, String group) {
        if (row.isForeign(group)) {
            String hint = row.node.isEmpty() ? "" : "; to adopt it, run this command with the endpoint of " + row.node;
            return "belongs to group '" + row.owner + "'" + hint;
        }
        return row.isFenced ? "holds newer revisions than ours" : "";
    }
}
