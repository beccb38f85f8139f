package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Progress;
import io.heliograph.daemon.cli.terminal.StreamingJson;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code heliograph apply}: compares the file with the group, and sends requests only for the clusters that differ. */
@Command(
        name = "apply",
        description = {
            "Set the servers and settings of clusters from a file.",
            "A setting that the file omits returns to its default, and a server that it omits is no"
                    + " longer monitored. The command never changes the master of a registered cluster, and"
                    + " never ends a pause, maintenance or cooldown. It exits with 5 if it could apply only"
                    + " some of the clusters."
        },
        footer = {"heliograph apply -f clusters.yaml --dry-run", "heliograph apply -f clusters.yaml --prune"})
final class ApplyCommand extends ClientCommand {

    static final String DECLARATIONS = "/v1/declarations";

    /** Concurrent requests overlap their probes, and share fsyncs of the Raft log. */
    private static final int PARALLEL_REQUESTS = 16;

    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

    /** The values of {@code result} in the output, in the order of the summary. */
    private static final List<String> RESULTS = List.of("added", "changed", "removed", "unchanged", "failed");

    @Option(
            names = {"-f", "--file"},
            required = true,
            paramLabel = "FILE",
            description = "A file that describes clusters, in the format of heliograph cluster export. Use - to"
                    + " read standard input.")
    Path file = Path.of("");

    @Option(names = "--dry-run", description = "Only check, and show what would happen.")
    boolean dryRun;

    @Option(
            names = "--prune",
            description = "Also remove the clusters that are not in the file, if your token may change them."
                    + " Their keys stay in the stores, unless you add --delete-keys.")
    boolean prune;

    @Option(
            names = "--delete-keys",
            description = "Also delete the cluster's keys from every store. This needs --prune.")
    boolean deleteKeys;

    @Option(
            names = "--force",
            description = "Override the checks whose error message offers --force. This turns automatic failover"
                    + " on despite ignorable blockers. It also removes a replica that may still send semi-sync"
                    + " ACKs, which ends the cluster's protection against data loss.")
    boolean force;

    /** The items of {@link #DECLARATIONS}, by alias. */
    private final Map<String, JsonNode> known = new TreeMap<>();

    private final Set<String> acceptingUnboundedLoss = new HashSet<>();
    private final Map<String, String> initialMasters = new HashMap<>();

    /** {@link System#nanoTime} when the node last accepted or refused a request. */
    private volatile long lastAvailable;

    @Override
    public Integer call() throws ConfigurationException {
        if (deleteKeys && !prune) {
            throw CliException.usage("--delete-keys needs --prune");
        }
        // enabling automatic failover restarts replicas
        ApiClient api = api(timeoutOr(ClusterConfigureCommand.TIMEOUT)).reusingConnections();
        ClustersFile wanted = ClustersFile.read(file, !prune);
        acceptingUnboundedLoss.addAll(wanted.acceptingUnboundedLoss);
        initialMasters.putAll(wanted.initialMasters);
        JsonNode state = api.get(DECLARATIONS);
        lastAvailable = System.nanoTime();
        state.path("clusters")
                .forEach(cluster -> known.put(cluster.path("alias").asText(), cluster));
        List<String> pruned = new ArrayList<>();
        List<String> kept = new ArrayList<>();
        known.keySet().stream()
                .filter(alias -> !wanted.clusters.containsKey(alias))
                .forEach(alias -> (prune && known(alias).path("inScope").asBoolean() ? pruned : kept).add(alias));
        Map<String, String> taken = owners(kept.stream(), this::current);
        taken.keySet().removeAll(wanted.shared);
        boolean isDiffOnly = dryRun && state.path("role").asText().equals("read");

        List<ObjectNode> reports = new ArrayList<>(forEach(
                wanted.clusters.keySet(),
                (alias, report) -> declare(
                        isDiffOnly ? null : api, alias, wanted.withAdmitted(alias, current(alias)), taken, report)));
        Map<String, String> stranded =
                owners(failed(reports).map(report -> report.path("alias").asText()), wanted::declaration);
        reports.addAll(forEach(pruned, (alias, report) -> remove(api, alias, stranded, report)));

        ObjectNode output = ApiClient.object().put("dryRun", dryRun);
        output.putArray("clusters").addAll(reports);
        output.set("kept", ApiClient.texts(kept));
        print(output, () -> printText(reports, kept.size()));
        if (isDiffOnly && !isJson() && reports.stream().anyMatch(report -> report.has("difference"))) {
            console().printNote("the nodes did not check these changes, because the token has the role read");
        }
        List<String> errors = failed(reports)
                .map(report -> report.path("alias").asText() + ": "
                        + report.path("error").asText())
                .toList();
        if (!errors.isEmpty()) {
            throw new CliException(
                    ExitCodes.PARTIAL,
                    CliException.list(
                            errors.size() + " of " + reports.size() + " clusters " + (dryRun ? "would fail" : "failed"),
                            errors));
        }
        return ExitCodes.DONE;
    }

    private JsonNode known(String alias) {
        return known.getOrDefault(alias, MissingNode.getInstance());
    }

    private JsonNode current(String alias) {
        return known(alias).path("declaration");
    }

    /** The alias of one of these clusters for each of their servers. */
    private static Map<String, String> owners(Stream<String> aliases, Function<String, JsonNode> declarations) {
        Map<String, String> owners = new HashMap<>();
        aliases.forEach(
                alias -> ClustersFile.servers(declarations.apply(alias)).forEach(server -> owners.put(server, alias)));
        return owners;
    }

    private static Stream<ObjectNode> failed(List<ObjectNode> reports) {
        return reports.stream().filter(report -> report.has("error"));
    }

    /** Runs an action for each cluster, in parallel, and returns the reports that the actions have filled in. */
    private List<ObjectNode> forEach(Collection<String> aliases, BiConsumer<String, ObjectNode> action) {
        ExecutorService threads = Executors.newFixedThreadPool(PARALLEL_REQUESTS);
        try (Progress progress = progress("applying " + aliases.size() + " clusters")) {
            List<CompletableFuture<ObjectNode>> reports = aliases.stream()
                    .map(alias -> CompletableFuture.supplyAsync(() -> report(alias, action), threads))
                    .toList();
            return reports.stream().map(CompletableFuture::join).toList();
        } finally {
            threads.shutdownNow();
        }
    }

    private ObjectNode report(String alias, BiConsumer<String, ObjectNode> action) {
        ObjectNode report = ApiClient.object()
                .put("alias", alias)
                .put("result", "unchanged")
                .put("master", known(alias).path("master").textValue());
        try {
            action.accept(alias, report);
        } catch (CliException e) {
            report.put("result", "failed").put("error", report.path("error").asText() + e.oneLine());
        }
        return report;
    }

    /**
     * @param api null to report only the difference
     * @param taken the alias by server, for the clusters that stay although the file omits them
     */
    private void declare(
            @Nullable ApiClient api,
            String alias,
            ObjectNode declaration,
            Map<String, String> taken,
            ObjectNode report) {
        JsonNode current = current(alias);
        boolean getsMaster = initialMasters.containsKey(alias) && !report.hasNonNull("master");
        report.put("waiting", declaration.isEmpty() && !report.hasNonNull("master") && !getsMaster);
        if (declaration.equals(current) && !getsMaster) {
            return;
        }
        report.put("result", current.isMissingNode() ? "added" : "changed")
                .set("difference", difference(current, declaration));
        for (String server : ClustersFile.servers(declaration)) {
            if (taken.containsKey(server) && !ClustersFile.servers(current).contains(server)) {
                throw CliException.refused(
                        ClustersFile.sharedWith(server, taken.get(server) + ", which is not in the file"));
            }
        }
        if (api == null) {
            return;
        }
        if (dryRun
                && declaration.has("autoFailover")
                && Stream.of("autoFailover", "servers", "noPromote", "maxDataLoss")
                        .anyMatch(field -> !declaration.path(field).equals(current.path(field)))) {
            report.withArrayProperty("warnings").add("the dry run did not check whether automatic failover would work");
        }
        if (!dryRun && current.isEmpty() && declaration.has("autoFailover")) {
            // if the servers are not ready for automatic failover, the cluster is at least monitored
            List<String> automation = List.of("autoFailover", "autoRebuild");
            if (!put(api, alias, declaration.deepCopy().without(automation), report)) {
                return;
            }
            report.put("error", "is now monitored, but ");
            // unlike a second declaration, a patch cannot register a cluster that has been removed meanwhile
            String patch = withOverrides(alias, declaration.deepCopy().retain(automation));
            addChangesAndWarnings(send(api, "PATCH", ClusterCommand.path(alias), patch), report);
            report.remove("error");
        } else {
            put(api, alias, declaration, report);
        }
    }

    /** Returns false if the cluster is only published, because its servers cannot be monitored. */
    private boolean put(ApiClient api, String alias, ObjectNode declaration, ObjectNode report) {
        ObjectNode request = declaration.deepCopy().put("dryRun", dryRun);
        if (initialMasters.containsKey(alias)) {
            request.put("initialMaster", initialMasters.get(alias));
        }
        String body = withOverrides(alias, request);
        JsonNode response = send(api, "PUT", ClusterCommand.path(alias) + "/declaration", body);
        report.put("master", response.path("master").textValue());
        addChangesAndWarnings(response, report);
        boolean isOnlyPublished =
                !declaration.isEmpty() && response.path("publishedOnly").asBoolean();
        if (isOnlyPublished) {
            report.put("result", known(alias).hasNonNull("master") ? "unchanged" : "added")
                    .remove("difference");
        }
        return !isOnlyPublished;
    }

    private String withOverrides(String alias, ObjectNode body) {
        if (acceptingUnboundedLoss.contains(alias)) {
            body.put("acceptUnboundedLoss", true);
        }
        return StreamingJson.text(body.put("force", force));
    }

    private static void addChangesAndWarnings(JsonNode response, ObjectNode report) {
        response.path("serverChanges")
                .forEach(change -> report.withArrayProperty("serverChanges").add(change));
        response.path("warnings")
                .forEach(warning -> report.withArrayProperty("warnings").add(warning));
    }

    /**
     * @param stranded the alias by server, for the clusters of the file that failed: one may be this cluster under a
     *     new alias
     */
    private void remove(ApiClient api, String alias, Map<String, String> stranded, ObjectNode report) {
        for (String server : ClustersFile.servers(current(alias))) {
            if (stranded.containsKey(server)) {
                throw CliException.refused(
                        "not removed, because " + stranded.get(server) + " failed to take over " + server);
            }
        }
        if (known(alias).path("promoting").asBoolean()) {
            throw CliException.refused("not removed, because a switchover or failover is running");
        }
        if (known(alias).path("paused").asBoolean()) {
            throw CliException.refused(
                    "not removed, because that would end a pause or maintenance; run heliograph cluster remove "
                            + alias);
        }
        if (!dryRun) {
            addChangesAndWarnings(
                    send(api, "DELETE", ClusterCommand.path(alias) + (deleteKeys ? "?deleteKeys=true" : ""), ""),
                    report);
        }
        report.put("result", "removed");
    }

    /**
     * Repeats a request that certainly changed nothing, so that a run outlasts an election. Sends no more requests once
     * the node has been unavailable for {@code --timeout}, instead of waiting that long for each remaining cluster.
     */
    private JsonNode send(ApiClient api, String method, String path, String body) {
        CliException failure =
                CliException.refused("not attempted, because the node stopped responding or has no quorum");
        while (System.nanoTime() - lastAvailable < timeoutOr(DEFAULT_TIMEOUT).toNanos()) {
            try {
                JsonNode response = api.call(method, path, body);
                lastAvailable = System.nanoTime();
                return response;
            } catch (CliException e) {
                if (e.exitCode() == ExitCodes.UNKNOWN) {
                    throw e;
                } else if (e.exitCode() != ExitCodes.NOT_REACHABLE) {
                    lastAvailable = System.nanoTime();
                    throw e;
                }
                failure = e;
                LockSupport.parkNanos(RETRY_PAUSE.toNanos());
            }
        }
        throw failure;
    }

    /** The lines of the cluster's block that disappear and appear, as in a unified diff. */
    private static JsonNode difference(JsonNode current, JsonNode wanted) {
        List<String> before = lines(current);
        List<String> after = lines(wanted);
        return ApiClient.texts(Stream.concat(
                        before.stream().filter(line -> !after.contains(line)).map(line -> "- " + line),
                        after.stream().filter(line -> !before.contains(line)).map(line -> "+ " + line))
                .toList());
    }

    private static List<String> lines(JsonNode declaration) {
        return ClustersFile.block(declaration)
                .propertyStream()
                .flatMap(field -> {
                    JsonNode value = field.getValue();
                    return field.getKey().equals("servers")
                            ? value.valueStream().map(server -> "server " + server.asText())
                            : Stream.of(field.getKey() + " "
                                    + (value.isArray() ? String.join(", ", ApiClient.strings(value)) : value.asText()));
                })
                .toList();
    }

    private void printText(List<ObjectNode> reports, int kept) {
        for (ObjectNode report : reports) {
            String alias = report.path("alias").asText();
            String result = report.path("result").asText();
            String master = ClusterText.suffix("; master ", report.path("master"));
            String remark = report.path("waiting").asBoolean() ? "; waits for its first publish" : master;
            String keys = !report.hasNonNull("master")
                    ? ""
                    : deleteKeys ? ", with its keys" : "; its keys stay in the stores";
            switch (result) {
                case "failed" -> printLine(alias + (dryRun ? ": would fail" : ": failed"));
                case "unchanged" -> {}
                default ->
                    printLine(alias + ": " + (dryRun ? "would be " : "") + result
                            + (result.equals("removed") ? keys : remark));
            }
            report.path("difference").forEach(line -> printLine("  " + line.asText()));
            report.path("serverChanges").forEach(line -> printLine("  " + line.asText()));
            report.path("warnings")
                    .forEach(warning -> console().printNote("warning: " + alias + ": " + warning.asText()));
        }
        String counts = RESULTS.stream()
                .map(result -> reports.stream()
                                .filter(report -> report.path("result").asText().equals(result))
                                .count() + " " + result)
                .collect(Collectors.joining(", "));
        String others = "; " + kept + " not in the file, "
                + (prune ? "but outside the token's clusters" : "and kept without --prune");
        printLine((dryRun ? "dry run: " : "") + counts + (kept == 0 ? "" : others));
    }
}
