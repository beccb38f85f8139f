package io.heliograph.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.config.KeyPage.Row;
import io.heliograph.testing.ReferencePage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Generates {@code docs/reference/configuration.md}, and compares it with the loader. */
class ConfigurationReferenceTest {

    @TempDir
    private static Path directory = Path.of("");

    private static Map<Row, Set<String>> stores = Map.of();

    @BeforeAll
    static void readKeys() throws IOException {
        stores = KeyPage.rows();
        Path account = Files.createDirectory(directory.resolve("account"));
        Files.writeString(account.resolve("token"), "token");
        Files.writeString(account.resolve("ca.crt"), "");
    }

    @Test
    void when_the_page_is_generated_then_it_equals_the_committed_one() throws IOException {
        ReferencePage.check("configuration.md", Map.of("keys", KeyPage.tables()));
    }

    @Test
    void when_a_key_is_in_a_record_then_it_is_described_there() {
        assertThat(stores.keySet())
                .hasSizeGreaterThan(50)
                .allSatisfy(key -> assertThat(key.meaning()).as(key.path()).endsWith("."));
    }

    @Test
    void when_a_key_is_changed_then_it_needs_either_a_restart_or_a_reload() {
        for (Row key : stores.keySet()) {
            boolean live = key.path()
                    .matches("(stores\\[]|snapshot|log|topology\\.(mysql|postgresql|admin|replication|clusters))\\..*");
            assertThat(key.change()).as(key.path()).isEqualTo(live ? "reload" : "restart");
        }
    }

    @Test
    void when_a_default_is_set_explicitly_then_the_configuration_is_the_same() throws ConfigurationException {
        int tried = 0;
        for (Row key : stores.keySet()) {
            if (!key.fallback().isEmpty()) {
                assertThat(load(good(key).put(key.path(), key.fallback())))
                        .as(key.path())
                        .isEqualTo(load(good(key)));
                tried++;
            }
        }
        assertThat(tried).isGreaterThan(8);
    }

    @Test
    void when_a_duration_is_at_a_limit_then_it_is_valid_and_beyond_it_is_not() throws ConfigurationException {
        List<Row> durations = stores.keySet().stream()
                .filter(key -> key.type().startsWith("duration, "))
                .toList();
        assertThat(durations).hasSizeGreaterThan(3);
        for (Row key : durations) {
            String[] ends = key.type().substring("duration, ".length()).split(" to ");
            Duration least = Durations.parse(ends[0]).orElseThrow();
            Duration most = Durations.parse(ends[1]).orElseThrow();
            load(good(key).put(key.path(), ends[0]));
            load(good(key).put(key.path(), ends[1]));
            expectProblem(key, least.minusMillis(1).toMillis() + "ms", "is not between");
            expectProblem(key, most.plusMillis(1).toMillis() + "ms", "is not between");
        }
    }

    @Test
    void when_the_values_of_a_key_are_listed_then_exactly_these_are_valid() throws ConfigurationException {
        for (Row key : stores.keySet()) {
            if (!key.words().isEmpty()) {
                expectProblem(key, "nosuch", "'nosuch'");
            }
            for (String word : key.words()) {
                if (!Set.of("creator", "sasl").contains(word) && !key.path().equals("stores[].type")) {
                    load(good(key).put(key.path(), word));
                }
            }
        }
    }

    @Test
    void when_a_value_has_another_type_then_it_is_rejected() {
        Map<String, String> bad = Map.of(
                "name", "a/b",
                "host:port", "nowhere",
                "http or https URL", "nowhere",
                "JDBC URL", "nowhere",
                "name of a table", "a b",
                "servers, and a path", "a:b:c",
                "none, or a block", "nosuch",
                "local, all, or a list of names", "nosuch",
                "key, 1 to 100 bytes", "x".repeat(101));
        Set<String> tried = new LinkedHashSet<>();
        for (Row key : stores.keySet()) {
            String value = bad.get(key.type());
            if (value != null) {
                expectProblem(key, value, "");
                tried.add(key.type());
            }
        }
        assertThat(tried).isEqualTo(bad.keySet());
    }

    @Test
    void when_a_key_is_missing_then_it_is_reported_only_if_it_is_required() {
        for (Row key : stores.keySet()) {
            if (!key.path().endsWith("<name>")) {
                // problems name a store without a name by its position
                String line = concrete(key).replaceAll("stores.s.name$", "stores.1.name") + ": is missing";
                List<String> problems = problems(good(key).block(container(key)).remove(key.path()), Map.of());
                assertThat(problems.stream().anyMatch(problem -> problem.endsWith(line)))
                        .as(key.path() + " " + problems)
                        .isEqualTo(!key.needed().isEmpty());
            }
        }
    }

    @Test
    void when_a_key_has_a_variable_then_this_variable_overrides_it() {
        for (Row key : stores.keySet()) {
            String name = KeyPage.variable(concrete(key));
            KeyDocument document = good(key);
            if (!key.path().startsWith("http.auth")) {
                document.block(container(key));
            }
            if (key.path().endsWith("<name>")) {
                document.put(key.path(), "info");
            }
            String expected = !key.variable().isEmpty()
                    ? "environment " + name + ": " + concrete(key) + ": has a control character, U+0001, at position 1"
                    : "environment " + name + ": does not override any key";
            assertThat(problems(document, Map.of(name, "\u0001")))
                    .as(key.path())
                    .contains(expected);
        }
    }

    @Test
    void when_only_variables_set_a_block_then_the_block_exists() {
        assertThat(problems(
                        good(stores.keySet().iterator().next()),
                        Map.of(
                                "HELIOGRAPH_HTTP_TLS_CERTIFICATE", "nosuch.pem",
                                "HELIOGRAPH_HTTP_AUTH_TOKENS_FILE", "nosuch.yaml",
                                "HELIOGRAPH_RAFT_TLS_KEY", "nosuch.key")))
                .noneMatch(problem -> problem.contains("does not override"))
                .anyMatch(problem -> problem.endsWith("http.tls.key: is missing"))
                .anyMatch(problem -> problem.contains("nosuch.yaml: there is no such file"))
                .anyMatch(problem -> problem.endsWith("raft.tls.ca: is missing"));
    }

    private static String container(Row key) {
        return key.parent().isEmpty() ? "node" : key.parent();
    }

    /** A minimal valid configuration, with a store of a type that has this key. */
    private static KeyDocument good(Row key) {
        KeyDocument document = new KeyDocument()
                .put("group", "orders")
                .put("node.id", KeyDocument.NAME)
                .put("node.data-dir", "data")
                .put("raft.listen", "127.0.0.1:10008")
                .put("raft.members.<name>.raft", "127.0.0.1:10008")
                .put("raft.members.<name>.http", "http://127.0.0.1:3000")
                .put("http.listen", "127.0.0.1:3000");
        if (key.path().matches("topology\\.(mysql|postgresql)\\..*")) {
            document.put(key.parent() + ".user", "helio").put(key.parent() + ".password-file", "tried.yaml");
        }
        for (String type : stores.getOrDefault(key, Set.of()).stream().limit(1).toList()) {
            document.put("stores[].name", "s").put("stores[].type", type);
            switch (type) {
                case "consul" -> document.put("stores[].url", "http://127.0.0.1:8500");
                case "zookeeper" -> document.put("stores[].connect", "127.0.0.1:2181");
                case "etcd" -> document.put("stores[].endpoints", "http://127.0.0.1:2379");
                case "kubernetes" ->
                    document.put("stores[].namespace", "databases")
                            .put("stores[].url", "https://127.0.0.1:6443")
                            .put("stores[].service-account", "account");
                default -> document.put("stores[].url", "jdbc:sqlite:x");
            }
        }
        return document;
    }

    /** The path of the key in problems. */
    private static String concrete(Row key) {
        return key.path().replace("stores[]", "stores.s").replace("<name>", KeyDocument.NAME);
    }

    private static Configuration load(KeyDocument document) throws ConfigurationException {
        return ConfigurationLoader.load(document.write(directory.resolve("tried.yaml")), Map.of());
    }

    private static List<String> problems(KeyDocument document, Map<String, String> environment) {
        try {
            ConfigurationLoader.load(document.write(directory.resolve("tried.yaml")), environment);
            return List.of();
        } catch (ConfigurationException e) {
            return e.problems().stream().map(Problem::toString).toList();
        }
    }

    private static void expectProblem(Row key, String value, String words) {
        assertThat(problems(good(key).put(key.path(), value), Map.of()))
                .as(key.path() + ": " + value)
                .anySatisfy(line -> assertThat(line)
                        .contains(key.path().equals("stores[].name") ? "stores." : concrete(key), words));
    }
}
