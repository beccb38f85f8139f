package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.delivery.NewerMaster;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Table;
import io.heliograph.daemon.node.LoggedChange;
import io.heliograph.daemon.node.Recovery;
import io.heliograph.daemon.node.StartupException;
import io.heliograph.kv.ErrorMessages;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph snapshot}. */
@Command(
        name = "snapshot",
        description = {
            "Take, save, inspect and restore snapshots of the Raft group's state.",
            "A snapshot contains what Heliograph knows, such as masters, settings and tokens. It is"
                    + " not a backup of your databases."
        },
        footer = "heliograph snapshot save saved.snapshot",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            SnapshotCommand.Take.class,
            SnapshotCommand.Save.class,
            SnapshotCommand.Inspect.class,
            SnapshotCommand.Restore.class
        })
final class SnapshotCommand {

    /** {@code heliograph snapshot take}. */
    @Command(
            name = "take",
            description = "Make a node write a snapshot to its own data directory now.",
            footer = "heliograph snapshot take")
    static final class Take extends ClientCommand {
        @Override
        public Integer call() {
            JsonNode response = api().aboutOneNode().call("POST", "/v1/snapshots", "");
            return print(
                    response,
                    "snapshot at index " + response.path("snapshotIndex").asLong());
        }
    }

    /** {@code heliograph snapshot save}. */
    @Command(
            name = "save",
            description = "Download a node's current state to a file, as a backup.",
            footer = "heliograph snapshot save saved.snapshot")
    static final class Save extends ClientCommand {
        @Parameters(paramLabel = "FILE", description = "The file to create, which must not exist yet.")
        Path file = Path.of("");

        @Override
        public Integer call() {
            JsonNode response = api().get("/v1/snapshots/newest");
            byte[] bytes = Base64.getDecoder().decode(response.path("bytes").asText());
            try {
                Files.write(file, bytes, StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
            } catch (FileAlreadyExistsException e) {
                throw CliException.refused(file + " already exists; nothing was written");
            } catch (IOException e) {
                throw CliException.refused(file + " cannot be written: " + ErrorMessages.oneLine(e))
                        .after(
                                Files.exists(file)
                                        ? List.of("the incomplete file " + file + " was created")
                                        : List.of());
            }
            ObjectNode saved = ApiClient.object().put("file", file.toString()).put("bytes", bytes.length);
            return print(
                    saved,
                    bytes.length + " bytes of node " + response.path("node").asText() + " saved to " + file);
        }
    }

    /** {@code heliograph snapshot inspect}. */
    @Command(
            name = "inspect",
            description = "Check a saved snapshot and summarize its content, without a running node.",
            footer = "heliograph snapshot inspect saved.snapshot --group production")
    static final class Inspect extends CliCommand {
        @Parameters(paramLabel = "FILE", description = "A file that heliograph snapshot save has written.")
        Path file = Path.of("");

        @Option(
                names = "--group",
                required = true,
                paramLabel = "NAME",
                description = "The name of the Raft group. It must be the group that saved the snapshot.")
        String group = "";

        @Override
        public Integer call() {
            Recovery.Contents contents;
            try {
                contents = Recovery.inspect(group, file);
            } catch (IOException e) {
                throw CliException.refused(file + ": " + e.getMessage());
            }
            ObjectNode shown = ApiClient.object()
                    .put("group", group)
                    .put("index", contents.index())
                    .put("term", contents.term())
                    .put("epoch", contents.epoch())
                    .put("digest", contents.digest());
            shown.set("members", ApiClient.texts(contents.members()));
            shown.put("clusters", contents.clusters())
                    .put("keys", contents.keys())
                    .put("history", contents.failovers());
            return print(shown, () -> {
                printLine("group      " + group);
                printLine("index      " + contents.index() + " of term " + contents.term());
                printLine("epoch      " + contents.epoch());
                printLine("digest     " + contents.digest());
                printLine("members    " + contents.members());
                printLine("clusters   " + contents.clusters());
                printLine("keys       " + contents.keys());
                printLine("history    " + contents.failovers());
            });
        }
    }

    /** {@code heliograph snapshot restore}. */
    @Command(
            name = "restore",
            description = {
                "Create a new group with one node after a majority of the nodes is lost for good.",
                "Stop this node first. The data of all other nodes is abandoned, so the changes that"
                        + " only they had are lost.",
                "All tokens are suspended until you confirm them, and the command prints a new admin token."
            },
            footer = "heliograph snapshot restore --survivor --abandon-group production")
    static final class Restore extends CliCommand {

        /** Exactly one of these options is required. */
        static final class RestoreSource {
            @Option(
                    names = "--snapshot",
                    paramLabel = "FILE",
                    description = "Restore this saved snapshot. The node's data directory must be empty.")
            @Nullable
            Path file;

            @Option(
                    names = "--survivor",
                    description = "Restore the state that has survived in this node's data directory.")
            boolean survivor;
        }

        @Mixin
        ConfigOption config = new ConfigOption();

        @ArgGroup(multiplicity = "1")
        RestoreSource origin = new RestoreSource();

        @Option(
                names = "--abandon-group",
                required = true,
                paramLabel = "NAME",
                description = "The name of the old group, to confirm that you abandon it. This cannot be undone.")
        String group = "";

        @Option(
                names = "--ignore-running-members",
                description = "Restore even if a majority of the other nodes is running. Their writes are lost.")
        boolean allowSplitBrain;

        @Option(
                names = "--overwrite-newer-masters",
                description = "Publish the masters of the snapshot even where a store has newer ones.")
        boolean overwrite;

        @Option(
                names = "--stop-before",
                paramLabel = "INDEX",
                description = "Drop this log entry and all later ones. Use this with --survivor, for the first"
                        + " entry that cannot be applied.")
        @Nullable
        Long stopBefore;

        @Option(
                names = "--confirm-token",
                paramLabel = "NAME",
                description = "Do not suspend this token, because you know that it was not revoked. You can repeat"
                        + " the option.")
        List<String> confirmedTokens = List.of();

        @Option(names = "--dry-run", description = "Only check, and show what would happen.")
        boolean dryRun;

        @Override
        public Integer call() throws ConfigurationException, StartupException {
            Configuration configuration = config.loadAsOwner();
            if (!group.equals(configuration.group())) {
                throw CliException.usage("the configuration belongs to group '" + configuration.group() + "', not '"
                        + group + "'; nothing was changed");
            }
            Path file = origin.file;
            if (file != null && stopBefore != null) {
                throw CliException.usage("--stop-before needs --survivor, because a saved snapshot has no log entries");
            }
            Recovery.Options options = new Recovery.Options(allowSplitBrain, overwrite, dryRun, confirmedTokens);
            Recovery.Report report = file == null
                    ? Recovery.fromSurvivor(configuration, stopBefore, options)
                    : Recovery.fromFile(configuration, file, options);
            print(configuration.node().id(), report);
            return ExitCodes.DONE;
        }

        private void print(String node, Recovery.Report report) {
            ObjectNode shown = ApiClient.object()
                    .put("node", node)
                    .put("epoch", report.epoch())
                    .put("clusters", report.clusters())
                    .put("keys", report.keys())
                    .put("index", report.index())
                    .put("before", report.before())
                    .put("paused", report.isPaused())
                    .put("dryRun", dryRun)
                    .put("unverified", report.unverified())
                    .put("adminToken", report.adminToken());
            shown.set("suspendedTokens", ApiClient.texts(report.suspended()));
            LoggedChange lastKept = report.lastKept();
            shown.set("lastKept", lastKept == null ? shown.nullNode() : json(lastKept));
            Recovery.LastMasterChange lastMasterChange = report.lastMasterChange();
            shown.set("lastMasterChange", lastMasterChange == null ? shown.nullNode() : json(lastMasterChange));
            shown.putArray("dropped")
                    .addAll(report.dropped().stream().map(Restore::json).toList());
            Table table = new Table(List.of("CLUSTER", "SNAPSHOT", "STORE", "NEWER", "RESULT"));
            ArrayNode newer = shown.putArray("newer");
            for (NewerMaster each : report.newer()) {
                String known =
                        each.known() == null ? "" : each.known().address().toString();
                boolean isSuperseded = report.newer().stream()
                        .anyMatch(other -> other.alias().equals(each.alias())
                                && other.revision().isNewerThan(each.revision())
                                && !other.text().equals(each.text()));
                String result = report.undecided().contains(each) ? "undecided" : isSuperseded ? "superseded" : "kept";
                if (overwrite) {
                    result = known.isEmpty() ? "unmanaged" : "overwritten";
                }
                table.row(each.alias(), known.isEmpty() ? "-" : known, each.store(), each.text(), result);
                newer.addObject()
                        .put("cluster", each.alias())
                        .put("snapshot", known)
                        .put("store", each.store())
                        .put("newer", each.text())
                        .put("result", result);
            }
            report.unreadable()
                    .forEach((store, error) -> console().printNote("cannot read store " + store + ": " + error));
            if (printedAsJson(shown)) {
                return;
            }
            printLine("node " + node + (dryRun ? " would be" : " is") + " the only member of a new group, epoch "
                    + report.epoch());
            printLine((dryRun ? "would restore " : "restored ") + report.clusters()
                    + (report.clusters() == 1 ? " cluster and " : " clusters and ") + report.keys()
                    + (report.keys() == 1 ? " key" : " keys") + ", as of index " + report.index());
            if (origin.survivor) {
                printChanges(report);
            }
            if (!report.newer().isEmpty()) {
                printLine("these clusters are newer in a store than in the snapshot:");
                print(table);
            }
            if (!report.suspended().isEmpty()) {
                printLine("these tokens " + (dryRun ? "would be" : "are")
                        + " suspended, because they may have been revoked: " + String.join(" ", report.suspended()));
            }
            if (dryRun) {
                printLine("nothing was restored; to restore, repeat the command without --dry-run");
                return;
            }
            if (!report.undecided().isEmpty()) {
                printLine(
                        "the stores keep what is undecided; after the start, heliograph status shows the command for each");
            }
            printLine(
                    overwrite
                            ? "the masters of the snapshot will overwrite those in the stores of all nodes"
                            : "if a store that is down or belongs to another node has a newer master, the group adopts that master once it can read the store");
            if (report.unverified() > 0) {
                printLine(
                        "the keys of a monitored cluster stay as they are until a probe finds its master writable, or you publish one");
            }
            if (report.isPaused()) {
                printLine(
                        "automatic failover is paused, and no switchover or failover is resumed, because masters may have changed since; check them with heliograph cluster list, then run heliograph resume");
            }
            if (!report.before().isEmpty()) {
                printLine("the old log is kept in " + report.before());
            }
            printLine("save this new admin token, which is not shown again:");
            printLine(Objects.requireNonNull(report.adminToken()));
            printLine(
                    "next: start this node, and use that token to run heliograph token confirm for the tokens that you trust;"
                            + " then, for each other node, run heliograph member add, move its data directory away, and start it");
        }

        private static ObjectNode json(LoggedChange change) {
            return ApiClient.object().put("index", change.index()).put("summary", change.summary());
        }

        private static ObjectNode json(Recovery.LastMasterChange change) {
            return ApiClient.object()
                    .put("cluster", change.alias())
                    .put("from", change.from().toString())
                    .put("to", change.to().toString())
                    .put("time", Instant.ofEpochMilli(change.decidedAt()).toString());
        }

        private void printChanges(Recovery.Report report) {
            LoggedChange last = report.lastKept();
            printLine(
                    last == null
                            ? "the last change to keep is in the node's snapshot"
                            : "the last change to keep is entry " + last.index() + ": " + last.summary());
            // each master change triggers a snapshot, so the log rarely contains the last master change
            Recovery.LastMasterChange change = report.lastMasterChange();
            if (change != null) {
                printLine("the last master change to keep is to " + change.to() + " in cluster "
                        + change.alias() + ", at "
                        + Instant.ofEpochMilli(change.decidedAt()).truncatedTo(ChronoUnit.SECONDS));
            }
            if (report.dropped().isEmpty()) {
                printLine("the restore drops no change of this node's log");
                return;
            }
            printLine("the restore drops these changes:");
            Table table = new Table(List.of("ENTRY", "CHANGE"));
            report.dropped().forEach(each -> table.row(Long.toString(each.index()), each.summary()));
            print(table);
            if (!overwrite) {
                printLine("a dropped master still takes effect if a store has already received it");
            }
        }
    }
}
