package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.ConfigurationSource;
import io.heliograph.core.config.Section;
import io.heliograph.daemon.admin.Declaration;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.net.HostPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/**
 * Reads and writes the file of {@code heliograph apply}; see {@code docs/how-to/monitoring.md}. Its keys are the
 * options of {@code cluster configure}. {@link Declaration} judges each value, and this class adds the line to its
 * verdict.
 */
final class ClustersFile {

    /** Enough for more than 20,000 clusters of three servers. */
    private static final int MAX_MIB = 8;

    private static final String SERVERS = "servers";
    static final String INITIAL_MASTER = "initial-master";
    private static final String SHARED = "shared-servers";
    private static final Pattern CAPITAL = Pattern.compile("[A-Z]");

    /** The servers of a stand-in cluster, for the checks that must not depend on the servers in the file. */
    private static final List<String> STAND_INS = List.of("a.invalid:1", "b.invalid:1");

    /** {@link #canonical} declarations by alias, in the order of the file. */
    final Map<String, ObjectNode> clusters = new LinkedHashMap<>();

    /** Servers that may belong to several clusters. */
    final Set<String> shared = new HashSet<>();

    /** The aliases that have {@code accept-unbounded-loss: true}, which is no part of a declaration. */
    final Set<String> acceptingUnboundedLoss = new HashSet<>();

    /** The values of {@code initial-master} by alias, which are no part of a declaration either. */
    final Map<String, String> initialMasters = new HashMap<>();

    /** Alias by server, in lower case, because host names ignore it. */
    private final Map<String, String> owners = new HashMap<>();

    private ClustersFile() {}

    /**
     * @param file {@code -} for standard input
     * @param mayBeEmpty whether a file without clusters is valid
     * @throws ConfigurationException with all problems of the file
     */
    static ClustersFile read(Path file, boolean mayBeEmpty) throws ConfigurationException {
        boolean isPipe = file.toString().equals("-");
        ConfigurationSource source = new ConfigurationSource(isPipe ? Path.of("standard input") : file, Map.of());
        Section root = source.read(() -> isPipe ? System.in : Files.newInputStream(file), MAX_MIB);
        ClustersFile read = new ClustersFile();
        root.texts(SHARED, "").forEach(item -> address(root, SHARED, item, item).ifPresent(read.shared::add));
        root.require("clusters");
        Section blocks = root.section("clusters");
        if (!mayBeEmpty && root.isWritten("clusters") && blocks.keys().isEmpty()) {
            root.problem("clusters", "is empty, so --prune would remove every cluster");
        }
        blocks.keys().stream()
                .takeWhile(alias -> root.acceptsProblems())
                .forEach(alias -> read.readCluster(blocks, alias));
        root.done();
        source.throwProblems();
        return read;
    }

    /** @param alias a key of {@link #clusters} */
    ObjectNode declaration(String alias) {
        return Objects.requireNonNull(clusters.get(alias));
    }

    /**
     * The declaration with the servers that the cluster now has in its ranges; see {@link Declaration#withAdmitted}.
     */
    ObjectNode withAdmitted(String alias, JsonNode current) {
        if (!declaration(alias).has("admit") || current.isEmpty()) {
            return declaration(alias);
        }
        try {
            return (ObjectNode) Json.tree(Declaration.of(Declaration.withAdmitted(
                    settings(declaration(alias)).orElseThrow(),
                    settings((ObjectNode) current).orElse(null))));
        } catch (IllegalArgumentException e) {
            throw CliException.refused(String.valueOf(e.getMessage()));
        }
    }

    private void readCluster(Section blocks, String alias) {
        check(() -> Command.checkAlias(alias), message -> blocks.problem(alias, message));
        if (blocks.isValue(alias)) {
            // a truncated file must not stop the monitoring of its last cluster
            blocks.problem(alias, "should list its servers, or be {} for an unmonitored cluster");
            return;
        }
        Section block = blocks.section(alias);
        List<String> servers = readServers(block, alias);
        List<String> addresses = RequestBody.addresses(servers);
        ObjectNode declaration =
                new RequestBody().list(SERVERS, addresses).dataCentres(servers).json();
        block.text(INITIAL_MASTER)
                .flatMap(text -> address(block, INITIAL_MASTER, text, text))
                .ifPresent(master -> {
                    initialMasters.put(alias, master);
                    if (!addresses.isEmpty() && !addresses.contains(master)) {
                        block.problem(INITIAL_MASTER, "should be one of the servers");
                    }
                });
        if (addresses.isEmpty() && block.keys().stream().anyMatch(key -> !key.equals(INITIAL_MASTER))) {
            block.problem(
                    SERVERS, "should list the master and its replicas; an unmonitored cluster is {}, without settings");
        }
        boolean hasServers =
                !addresses.isEmpty() && check(() -> canonical(declaration), message -> block.problem(SERVERS, message));
        ObjectNode settings = hasServers
                ? declaration
                : standIn(addresses.stream()
                        .limit(Monitoring.MAX_SERVERS - STAND_INS.size())
                        .toList());
        // first, because a range gives its servers their data centre
        readLists(block, settings, List.of("admit", "binlogClients"));
        for (String field : List.of("kind", "acksFrom", "maxDataLoss", "failoverDelay", "stallTimeout", "cooldown")) {
            block.text(key(field))
                    .map(text -> text.equals(RequestBody.NONE)
                                    && List.of("maxDataLoss", "cooldown").contains(field)
                            ? "0s"
                            : text)
                    .ifPresent(text -> merge(
                            settings,
                            ApiClient.object().put(field, text),
                            message -> block.problem(key(field), message)));
        }
        for (String field : List.of("autoFailover", "autoRebuild", "strict", "sameDcOnly", "publishReplicas")) {
            block.flag(key(field))
                    .filter(isOn -> hasServers)
                    .ifPresent(isOn -> merge(
                            settings,
                            ApiClient.object().put(field, isOn),
                            message -> block.problem(key(field), message)));
        }
        if (block.flag(key("acceptUnboundedLoss")).orElse(false)) {
            acceptingUnboundedLoss.add(alias);
        }
        // after publishReplicas, which it needs
        block.text(key("maxReplicaLag"))
                .filter(text -> hasServers)
                .ifPresent(text -> merge(
                        settings,
                        ApiClient.object().put("maxReplicaLag", text),
                        message -> block.problem(key("maxReplicaLag"), message)));
        readLists(block, settings, List.of("noPromote", "prefer"));
        if (block.keys().contains("master") && block.isWritten("master")) {
            block.problem(
                    "master",
                    "does not belong in the file, because a failover changes it; list it under servers, or use heliograph publish");
        }
        block.done();
        clusters.put(alias, hasServers ? canonical(settings) : ApiClient.object());
    }

    private static void readLists(Section block, ObjectNode settings, List<String> fields) {
        for (String field : fields) {
            for (String item : block.texts(key(field), "")) {
                ObjectNode longer = settings.deepCopy().retain(field);
                longer.withArrayProperty(field).add(item);
                merge(settings, longer, message -> block.problem(key(field), item, message));
            }
        }
    }

    /** Returns the valid items of {@code servers}, as {@code HOST:PORT[@DC]}. */
    private List<String> readServers(Section block, String alias) {
        List<String> servers = new ArrayList<>();
        for (String item : block.texts(SERVERS, "")) {
            String given = RequestBody.address(item);
            address(block, SERVERS, item, given).ifPresent(server -> {
                String owner = owners.put(server.toLowerCase(Locale.ROOT), alias);
                if (alias.equals(owner)) {
                    block.problem(SERVERS, item, "lists " + server + " twice");
                } else if (owner != null && !shared.contains(server)) {
                    block.problem(SERVERS, item, sharedWith(server, owner));
                }
                String normal = server + item.substring(given.length());
                boolean isValid = merge(
                        standIn(List.of(server)),
                        new RequestBody().dataCentres(List.of(normal)).json(),
                        message -> block.problem(SERVERS, item, message));
                servers.add(isValid ? normal : server);
            });
        }
        return servers;
    }

    static String sharedWith(String server, String owner) {
        return server + " is also a server of " + owner + "; if that is intended, list it under " + SHARED;
    }

    private static Optional<String> address(Section block, String key, String item, String text) {
        try {
            return Optional.of(HostPort.parse(text).toString());
        } catch (IllegalArgumentException e) {
            block.problem(key, item, String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    /** A valid declaration that has these servers, however few they are. */
    private static ObjectNode standIn(List<String> servers) {
        return new RequestBody()
                .list(
                        SERVERS,
                        Stream.concat(STAND_INS.stream(), servers.stream()).toList())
                .json();
    }

    /** Sets these fields of a valid declaration if it stays valid; otherwise reports why not, and returns false. */
    static boolean merge(ObjectNode declaration, ObjectNode fields, Consumer<String> report) {
        boolean isValid = check(() -> canonical(declaration.deepCopy().setAll(fields)), report);
        if (isValid) {
            declaration.setAll(fields);
        }
        return isValid;
    }

    /**
     * Returns a declaration in the form of {@link Declaration#of}, in which the nodes list it.
     *
     * @throws IllegalArgumentException with one line about the first invalid field
     */
    static ObjectNode canonical(ObjectNode declaration) {
        return (ObjectNode) Json.tree(Declaration.of(settings(declaration).orElse(null)));
    }

    private static Optional<ClusterSettings> settings(ObjectNode declaration) {
        try {
            return HttpProblem.require(Json.bind(declaration, Declaration.class).settings());
        } catch (HttpProblem e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private static boolean check(Runnable check, Consumer<String> report) {
        try {
            check.run();
            return true;
        } catch (IllegalArgumentException e) {
            // the report begins with the key
            String problem =
                    e.getCause() instanceof HttpProblem cause ? cause.location().fieldProblem() : null;
            report.accept(problem == null ? String.valueOf(e.getMessage()) : problem);
            return false;
        }
    }

    /** The name of a request field in kebab case. */
    static String key(String field) {
        return CAPITAL.matcher(field).replaceAll("-$0").toLowerCase(Locale.ROOT);
    }

    static List<String> servers(JsonNode declaration) {
        return ApiClient.strings(declaration.path(SERVERS));
    }

    /** The block of the file for a canonical declaration. */
    static ObjectNode block(JsonNode declaration) {
        ObjectNode block = ApiClient.object();
        if (declaration.has("kind")) {
            block.set("kind", declaration.get("kind")); // it comes first
        }
        declaration.properties().forEach(field -> block.set(key(field.getKey()), field.getValue()));
        JsonNode dataCentres = block.remove("data-centres");
        if (dataCentres != null) {
            block.set(
                    SERVERS,
                    ApiClient.texts(servers(declaration).stream()
                            .map(server -> server + ClusterText.suffix("@", dataCentres.path(server)))
                            .toList()));
        }
        return block;
    }

    /** The whole file for these canonical declarations, by alias. */
    static ObjectNode document(Map<String, ? extends JsonNode> declarations) {
        Set<String> seen = new HashSet<>();
        Set<String> repeated = new HashSet<>();
        List<String> all = declarations.values().stream()
                .flatMap(each -> servers(each).stream())
                .toList();
        all.stream()
                .map(server -> server.toLowerCase(Locale.ROOT))
                .filter(server -> !seen.add(server))
                .forEach(repeated::add);
        List<String> shared = all.stream()
                .filter(server -> repeated.contains(server.toLowerCase(Locale.ROOT)))
                .distinct()
                .sorted()
                .toList();
        ObjectNode document = new RequestBody().list(SHARED, shared).json();
        ObjectNode blocks = document.putObject("clusters");
        declarations.forEach((alias, declaration) -> blocks.set(alias, block(declaration)));
        return document;
    }

    static String yaml(ObjectNode document) {
        DumperOptions options = new DumperOptions();
        options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
        options.setIndentWithIndicator(true);
        options.setIndicatorIndent(2);
        return new Yaml(options).dump(new ObjectMapper().convertValue(document, Map.class));
    }
}
