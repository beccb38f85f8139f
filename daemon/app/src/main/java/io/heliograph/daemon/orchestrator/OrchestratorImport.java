package io.heliograph.daemon.orchestrator;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.SecretHash;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.ConfigurationSource;
import io.heliograph.core.config.TokensFile;
import io.heliograph.core.text.SafeText;
import io.heliograph.kv.Limits;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/**
 * Converts the KV stores, the Raft group and the HTTP server of an {@code orchestrator.conf.json} to a configuration of
 * Heliograph.
 */
public final class OrchestratorImport {

    private static final String HOOK =
            "/usr/bin/heliograph-publish \"$ORC_FAILURE_CLUSTER_ALIAS\" \"$ORC_SUCCESSOR_HOST:$ORC_SUCCESSOR_PORT\"";

    private static final String NOT_NEEDED = "is not needed: Heliograph writes all keys of a master in one transaction";

    /** Notes about keys that are not converted, if they are set. */
    private static final Map<String, String> NOTES = Map.of(
            "ConsulKVStoreProvider", NOT_NEEDED,
            "ConsulMaxKVsPerTransaction", NOT_NEEDED,
            "ReadOnly", "has no counterpart; use tokens with the role read",
            "RemoveForgottenClustersFromKV", "use 'heliograph cluster remove --delete-keys'",
            "SSLSkipVerify", "certificates and host names are always verified");

    /** Settings whose counterpart cannot be turned off, so that {@code false} needs a note, too. */
    private static final Set<String> ALWAYS_ON = Set.of(
            "DelayMasterPromotionIfSQLThreadNotUpToDate", "ApplyMySQLPromotionAfterMasterFailover", "UseSuperReadOnly");

    private static final Pattern SETTING = Pattern.compile("`([A-Z][A-Za-z]+)`");
    /**
     * Heliograph's counterparts of orchestrator's other settings. {@code docs/how-to/migrate-from-orchestrator.md} has
     * the same table.
     */
    private static final Map<String, String> COUNTERPARTS = counterparts();

    /**
     * The converted configuration.
     *
     * @param yaml the configuration file
     * @param notes keys that were not converted, and assumptions, one line each: {@code KEY: …}
     * @param secrets contents of secret files by name; they belong next to the configuration file
     * @param tokens content of {@code tokens.yaml}, next to the configuration file; null when it is not needed
     */
    public record Result(
            String yaml,
            List<String> notes,
            Map<String, String> secrets,
            @Nullable Tokens tokens) {
        /** Omits the secrets. */
        @Override
        public String toString() {
            return "Result[notes=" + notes + ", secrets=" + secrets.keySet() + "]";
        }
    }

    private static final int HTTP_PORT = 3000;

    private final String group;
    private final ConfigurationSource source;
    private final ObjectNode old;
    /** Settings that have no counterpart and no note of their own. */
    private final List<String> dropped = new ArrayList<>();

    private final Set<String> used = new LinkedHashSet<>();
    private final List<String> notes = new ArrayList<>();
    private final Map<String, String> secrets = new LinkedHashMap<>();
    private @Nullable Tokens tokens;

    private OrchestratorImport(String group, ConfigurationSource source, ObjectNode old) {
        this.group = group;
        this.source = source;
        this.old = old;
    }

    /**
     * @param file name of the file, for error messages
     * @param json content of the file
     * @param group name of the new group
     * @throws ConfigurationException with all problems of the file
     */
    public static Result run(String file, String json, String group) throws ConfigurationException {
        ConfigurationSource source = new ConfigurationSource(Path.of(file), Map.of());
        try {
            Limits.checkName("group", group);
            JsonNode read = new ObjectMapper()
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .readTree(json);
            if (read instanceof ObjectNode object) {
                return new OrchestratorImport(group, source, object).run();
            }
            source.problem(0, "", "should be a JSON object");
        } catch (JsonProcessingException e) {
            source.problem(
                    e.getLocation() == null ? 0 : e.getLocation().getLineNr(),
                    "",
                    "is not JSON: " + e.getOriginalMessage());
        } catch (IllegalArgumentException e) {
            source.problem(0, "--group", String.valueOf(e.getMessage()));
        }
        throw new ConfigurationException(source.problems());
    }

    private static Map<String, String> counterparts() {
        Map<String, String> counterparts = new HashMap<>();
        for (String row : settingsTable().split("\n")) {
            String[] cells = row.split(" *\\| *");
            if (cells.length > 2) {
                // strip Markdown links, which are useless in a terminal
                String text =
                        cells[2].replaceAll("\\[([^]]*)]\\([^)]*\\)", "$1").replace("`", "");
                SETTING.matcher(cells[1]).results().forEach(key -> counterparts.put(key.group(1), text));
            }
        }
        return counterparts;
    }

    /** A table in Markdown. */
    static String settingsTable() {
        try (InputStream in =
                Objects.requireNonNull(OrchestratorImport.class.getResourceAsStream("orchestrator-settings.md"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Result run() throws ConfigurationException {
        Map<String, Object> file = new LinkedHashMap<>();
        file.put("group", group);
        note("group", "orchestrator has no such name; the group name owns the stores, so do not change it later");
        String httpListen = httpListen();
        raft(file, httpListen);
        file.put("http", http(httpListen));
        String masterPrefix = masterPrefix();
        // the default prefix of the replicas would lie within this one
        file.put(
                "kv",
                masterPrefix.equals("mysql")
                        ? map("master-prefix", masterPrefix, "replica-prefix", "mysql-replicas")
                        : map("master-prefix", masterPrefix));
        List<Object> stores = new ArrayList<>();
        consul(stores);
        zookeeper(stores);
        if (!stores.isEmpty()) {
            file.put("stores", stores);
            note(
                    "drift",
                    "alert keeps the nodes from undoing orchestrator's writes; remove it when orchestrator no longer writes to the stores");
        }
        noteHook();
        noteOtherKeys();
        noteNeeds(!stores.isEmpty());
        source.throwProblems();
        DumperOptions options = new DumperOptions();
        options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
        return new Result(new Yaml(options).dump(file), List.copyOf(notes), Map.copyOf(secrets), tokens);
    }

    private static Map<String, Object> map(Object... pairs) {
        Map<String, Object> map = new LinkedHashMap<>();
        for (int i = 0; i < pairs.length; i += 2) {
            map.put(pairs[i].toString(), pairs[i + 1]);
        }
        return map;
    }

    /** Adds a note about a key, old or new. It becomes a YAML comment, so it must be one line. */
    private void note(String key, String message) {
        notes.add(SafeText.line(key + ": " + message));
    }

    /** The value of a setting; {@code fallback} if it is missing or null, or after recording a problem. */
    private <T> T value(String key, String type, T fallback, Predicate<JsonNode> isValid, Function<JsonNode, T> read) {
        used.add(key);
        JsonNode value = old.path(key);
        if (value.isMissingNode() || value.isNull()) {
            return fallback;
        }
        if (!isValid.test(value)) {
            source.problem(0, key, "should be " + type);
            return fallback;
        }
        return read.apply(value);
    }

    private String text(String key, String fallback) {
        String text = value(key, "text", fallback, JsonNode::isTextual, JsonNode::asText);
        return text.isEmpty() ? fallback : text;
    }

    private boolean isTrue(String key) {
        return value(key, "true or false", false, JsonNode::isBoolean, JsonNode::asBoolean);
    }

    private List<String> texts(String key) {
        return value(
                key,
                "a list of text",
                List.of(),
                value -> value.isArray() && value.valueStream().allMatch(JsonNode::isTextual),
                value -> value.valueStream().map(JsonNode::asText).toList());
    }

    private String httpListen() {
        String listen = text("ListenAddress", ":" + HTTP_PORT);
        if (!text("ListenSocket", "").isEmpty()) {
            // a local socket must not become an address that other machines can reach
            note("ListenSocket", "has no counterpart; http.listen is a loopback address");
            return "127.0.0.1:" + HTTP_PORT;
        }
        return listen.startsWith(":") ? "0.0.0.0" + listen : listen;
    }

    private void raft(Map<String, Object> file, String httpListen) {
        int port = value("DefaultRaftPort", "a whole number", 10008, JsonNode::isInt, JsonNode::asInt);
        String bind = withPort(text("RaftBind", "127.0.0.1"), port);
        String advertised = withPort(text("RaftAdvertise", bind), port);
        List<String> nodes =
                texts("RaftNodes").stream().map(node -> withPort(node, port)).toList();
        if (!isTrue("RaftEnabled")) {
            note(
                    "RaftEnabled",
                    "is false: a group of one node; if other orchestrators use the same backend, create one group for all"
                            + " of them with 'heliograph init' instead, because several groups would block each other");
            nodes = List.of();
        }
        if (nodes.isEmpty()) {
            bind = "127.0.0.1:" + port;
            advertised = bind;
            nodes = List.of(advertised);
        }
        String scheme = isTrue("UseSSL") ? "https" : "http";
        String httpPort = httpListen.substring(httpListen.lastIndexOf(':') + 1);
        String ownUrl = text("HTTPAdvertise", "");
        int own = ownIndex(nodes, advertised, bind);
        Map<String, Object> members = new LinkedHashMap<>();
        for (int i = 0; i < nodes.size(); i++) {
            String url = i == own && !ownUrl.isEmpty()
                    ? ownUrl.replaceAll("/+$", "")
                    : scheme + "://" + host(nodes.get(i)) + ":" + portOf(ownUrl, httpPort);
            members.put("dc" + (i + 1), map("raft", nodes.get(i), "http", url));
        }
        if (nodes.size() > 1) {
            note(
                    "RaftNodes",
                    "the nodes are named dc1, dc2 and so on, in this order, and are assumed to use the same HTTP port;"
                            + " raft.members must be the same on every node");
        }
        file.put("node", map("id", "dc" + (own + 1), "data-dir", "/var/lib/heliograph"));
        file.put("raft", map("listen", bind, "members", members));
        note("DefaultRaftPort", "and the HTTP port are taken if orchestrator runs on the same machine: set others");
        if (nodes.size() > 1) {
            note(
                    "raft.tls",
                    "is missing, because orchestrator has nothing like it, and the node does not start without it; 'heliograph"
                            + " init' creates certificates");
        }
    }

    private int ownIndex(List<String> nodes, String advertised, String bind) {
        int own = nodes.indexOf(advertised) >= 0 ? nodes.indexOf(advertised) : nodes.indexOf(bind);
        if (own < 0) {
            note(
                    "RaftNodes",
                    "contains neither RaftAdvertise nor RaftBind; this node is assumed to be the first one: check"
                            + " node.id");
            return 0;
        }
        return own;
    }

    private static String portOf(String url, String fallback) {
        try {
            int port = URI.create(url).getPort();
            return port < 0 ? fallback : Integer.toString(port);
        } catch (IllegalArgumentException e) {
            return fallback;
        }
    }

    private static String withPort(String address, int port) {
        return address.matches(".*[^:]:[0-9]+") || address.matches("\\[.*]:[0-9]+") ? address : address + ":" + port;
    }

    private static String host(String address) {
        return address.substring(0, address.lastIndexOf(':'));
    }

    private String masterPrefix() {
        String prefix = value("KVClusterMasterPrefix", "text", "mysql/master", JsonNode::isTextual, JsonNode::asText)
                .replaceAll("^/+|/+$", "");
        if (!prefix.isEmpty()) {
            return prefix;
        }
        note(
                "KVClusterMasterPrefix",
                "puts masters at the top of each store, which is not supported; kv.master-prefix is mysql/master, so"
                        + " clients of the stores must read other keys");
        return "mysql/master";
    }

    private Map<String, Object> http(String listen) {
        Map<String, Object> http = map("listen", listen, "state-changing-gets", true);
        String method = text("AuthenticationMethod", "");
        String user = text("HTTPAuthUser", "");
        String password = text("HTTPAuthPassword", "");
        boolean isBasic = method.equals("basic") || method.equals("multi");
        tokens = new Tokens(isBasic ? basic(method, user, password) : Map.of(), Map.of());
        if (method.isEmpty() && !(isTrue("UseSSL") && isTrue("UseMutualTLS"))) {
            note("AuthenticationMethod", "is empty; create tokens with 'heliograph token create'");
        } else if (!method.isEmpty() && !isBasic) {
            note(
                    "AuthenticationMethod",
                    "'" + method + "' has no counterpart; create tokens with 'heliograph token create'");
        }
        http.put("auth", map("tokens-file", "tokens.yaml"));
        tls(http);
        return http;
    }

    private Map<String, Tokens.Token> basic(String method, String user, String password) {
        Map<String, Tokens.Token> known = new LinkedHashMap<>();
        if (user.isEmpty() || password.isEmpty()) {
            note("HTTPAuthUser", "user or password is not set; create tokens with 'heliograph token create'");
        } else {
            try {
                TokensFile.checkName(user);
                known.put(user, new Tokens.Token(Role.ADMIN, SecretHash.ofPassword(password)));
                note("HTTPAuthPassword", "tokens.yaml has a hash of it; existing clients keep their user and password");
            } catch (IllegalArgumentException e) {
                note("HTTPAuthUser", e.getMessage() + "; create a token with 'heliograph token create'");
            }
        }
        if (method.equals("multi")) {
            note(
                    "AuthenticationMethod",
                    "'multi' allowed reads without a password; Heliograph requires a token with the role read");
        }
        return known;
    }

    private void tls(Map<String, Object> http) {
        String certificate = text("SSLCertFile", "");
        String key = text("SSLPrivateKeyFile", "");
        String ca = text("SSLCAFile", "");
        boolean mutual = isTrue("UseMutualTLS");
        if (isTrue("UseSSL")) {
            if (certificate.isEmpty() || key.isEmpty()) {
                source.problem(0, "UseSSL", "needs SSLCertFile and SSLPrivateKeyFile");
            }
            Map<String, Object> tls = map("certificate", certificate, "key", key);
            if (mutual && !ca.isEmpty()) {
                tls.put("client-ca", ca);
                note("UseMutualTLS", "add the subjects of client certificates to tokens.yaml, under certificates");
            }
            http.put("tls", tls);
        } else if (!(certificate + key + ca).isEmpty() || mutual) {
            note("UseSSL", "is false, so certificates and keys are not converted");
        }
    }

    private void consul(List<Object> stores) {
        String address = text("ConsulAddress", "");
        String scheme = text("ConsulScheme", "http");
        String token = text("ConsulAclToken", "");
        boolean everywhere = isTrue("ConsulCrossDataCenterDistribution");
        String caDirectory = text("ConsulTLSCAPath", "");
        String caFile = text("ConsulTLSCAFile", "");
        String ca = caFile.isEmpty() ? caDirectory : caFile;
        Map<String, Object> tls = map("ca", ca, "server-name", text("ConsulTLSServerName", ""));
        tls.values().removeIf(""::equals);
        if (isTrue("ConsulTLSSkipVerify")) {
            note("ConsulTLSSkipVerify", "is not converted; set tls.ca and tls.server-name in the store consul");
        }
        if (!text("ConsulTLSCertFile", "").isEmpty()) {
            tls.putAll(map("certificate", text("ConsulTLSCertFile", ""), "key", text("ConsulTLSPrivateKeyFile", "")));
        }
        if (address.isEmpty()) {
            return;
        }
        if (address.startsWith("unix:")) {
            note("ConsulAddress", "Unix sockets are not supported; add a store with the agent's HTTP address");
            return;
        }
        String url = address.matches("https?://.*") ? address : scheme + "://" + address;
        Map<String, Object> store = map("name", "consul", "type", "consul", "url", url, "drift", "alert");
        if (!token.isEmpty()) {
            store.put("token-file", "consul.token");
            secrets.put("consul.token", token + "\n");
            note(
                    "ConsulAclToken",
                    "is in consul.token next to this file; it also needs write access to keys below heliograph/");
        }
        if (url.startsWith("https:") && ca.isEmpty()) {
            note(
                    "ConsulAddress",
                    "uses https, and Heliograph verifies the agent's certificate, unlike orchestrator;"
                            + " for a private CA, set tls.ca and tls.server-name in the store consul");
        }
        if (everywhere) {
            store.put("datacenters", "all");
        }
        Optional<String> unreadable = Stream.of("ca", "certificate", "key")
                .filter(key -> tls.containsKey(key) && !Files.isReadable(Path.of(String.valueOf(tls.get(key)))))
                .findFirst();
        if (unreadable.isPresent()) {
            note(
                    switch (unreadable.get()) {
                        case "ca" -> caFile.isEmpty() ? "ConsulTLSCAPath" : "ConsulTLSCAFile";
                        case "key" -> "ConsulTLSPrivateKeyFile";
                        default -> "ConsulTLSCertFile";
                    },
                    "cannot be read here, so the store consul has no block tls; see docs/how-to/stores/consul.md");
        } else if (!tls.isEmpty()) {
            store.put("tls", tls);
        }
        stores.add(store);
    }

    private void zookeeper(List<Object> stores) {
        String address = text("ZkAddress", "");
        if (address.isEmpty()) {
            return;
        }
        String servers = Stream.of(address.split("[, ]+"))
                .map(server -> server.matches(".*:[0-9]+") ? server : server + ":2181")
                .collect(Collectors.joining(","));
        stores.add(map("name", "zookeeper", "type", "zookeeper", "connect", servers, "drift", "alert"));
    }

    /**
     * Adds the note for setups in which orchestrator still performs failovers, and publishes the new master through a
     * hook.
     */
    private void noteHook() {
        String key = "PostMasterFailoverProcesses";
        ArrayNode processes = old.arrayNode();
        texts(key).stream().filter(process -> !process.contains("heliograph")).forEach(processes::add);
        // orchestrator runs them one after the other, and the nodes refuse a master that is still read-only
        boolean isWritable = old.path("ApplyMySQLPromotionAfterMasterFailover").asBoolean(true);
        processes.insert(isWritable ? 0 : processes.size(), HOOK);
        note(
                key,
                "set this in orchestrator's configuration, and remove ConsulAddress and ZkAddress there: \"" + key
                        + "\": " + processes);
        if (processes.size() > 1) {
            note(key, "once Heliograph runs the failovers: " + COUNTERPARTS.get(key));
        }
    }

    private void noteOtherKeys() {
        for (String key : List.of("URLPrefix", "StatusEndpoint")) {
            String path = text(key, "");
            if (!path.isEmpty() && !path.equals("/api/status")) {
                note(
                        key,
                        "has no counterpart: clients that use '" + path
                                + "' must use the default path, or a proxy that rewrites it");
            }
        }
        old.fieldNames().forEachRemaining(key -> {
            Optional<String> similar = Stream.concat(used.stream(), NOTES.keySet().stream())
                    .filter(each -> each.equalsIgnoreCase(key))
                    .findFirst();
            if (similar.isPresent() && !similar.get().equals(key)) {
                source.problem(0, key, "should be written " + similar.get());
            } else if (similar.isEmpty()) {
                String counterpart = COUNTERPARTS.get(key);
                JsonNode value = old.path(key);
                boolean isSet = value.isContainerNode()
                        ? !value.isEmpty()
                        : !value.asText().matches("|false|0|null");
                if (counterpart == null) {
                    dropped.add(key);
                } else if (isSet || ALWAYS_ON.contains(key)) {
                    note(key, "is not converted; in Heliograph: " + counterpart);
                }
            } else if (NOTES.containsKey(key) && !old.path(key).equals(BooleanNode.FALSE)) {
                note(key, NOTES.getOrDefault(key, ""));
            }
        });
        if (!dropped.isEmpty()) {
            note("dropped without a counterpart", String.join(", ", dropped));
        }
    }

    /** What a node needs besides the converted settings. */
    private void noteNeeds(boolean hasStores) {
        if (!hasStores) {
            note(
                    "stores",
                    "is missing, so masters are published only in each node's SQLite store; see docs/how-to/stores.md");
        }
        note(
                "topology",
                "is missing, so the nodes can publish masters, but neither monitor nor fail over a cluster; add the logins of"
                        + " docs/how-to/monitoring.md");
        note(
                "node.data-dir",
                "starts empty, because orchestrator's data is not converted; run 'heliograph bootstrap' on one node, and import the"
                        + " clusters with 'heliograph import-config --orchestrator'");
    }
}
