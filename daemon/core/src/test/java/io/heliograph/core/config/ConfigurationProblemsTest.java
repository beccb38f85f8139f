package io.heliograph.core.config;

import static io.heliograph.core.config.ConfigFile.MINIMAL;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Problems are reported in one line with file, line and key. */
class ConfigurationProblemsTest {

    @TempDir
    private Path directory;

    private ConfigFile config;

    @BeforeEach
    void makeFile() {
        config = new ConfigFile(directory);
    }

    private void expect(String text, String... problems) {
        assertThat(config.problems(text)).containsExactly(problems);
    }

    private static String minimal(String from, String to) {
        assertThat(MINIMAL).contains(from);
        return MINIMAL.replace(from, to);
    }

    @Test
    void when_the_file_is_missing_then_it_is_reported() {
        try {
            ConfigurationLoader.load(directory.resolve("nosuch.yaml"), Map.of());
            throw new AssertionError("there is no such file");
        } catch (ConfigurationException e) {
            assertThat(config.lines(e)).containsExactly("nosuch.yaml: there is no such file");
            assertThat(e.problems()).hasSize(1);
        }
    }

    @Test
    void when_the_file_is_a_directory_then_it_is_reported() {
        try {
            ConfigurationLoader.load(directory, Map.of());
            throw new AssertionError("a directory is no file");
        } catch (ConfigurationException e) {
            assertThat(e.problems())
                    .singleElement()
                    .asString()
                    .startsWith(directory + ": ")
                    .endsWith("Is a directory");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\n\n", "# nothing\n", "---\n"})
    void when_the_file_is_empty_then_every_required_key_is_reported(String text) {
        assertThat(config.problems(text))
                .extracting(line -> line.replaceFirst("^h.yaml(:[12])?: ", ""))
                .containsExactly(
                        "group: is missing",
                        "node.id: is missing",
                        "node.data-dir: is missing",
                        "raft.listen: is missing",
                        "raft.members: is missing: list every node of the group, including this one",
                        "http.listen: is missing");
    }

    @Test
    void when_the_file_is_not_yaml_then_the_line_is_named() {
        assertThat(config.problems("group: a\nnode: {id: x\nraft: y\n"))
                .singleElement()
                .asString()
                .startsWith("h.yaml:3: is not YAML: ");
    }

    @Test
    void when_the_file_has_two_documents_then_it_is_rejected() {
        assertThat(config.problems(MINIMAL + "---\ngroup: b\n"))
                .singleElement()
                .asString()
                .startsWith("h.yaml:8: is not YAML: expected a single document");
    }

    @Test
    void when_the_file_is_not_utf_8_then_it_is_rejected() throws Exception {
        Files.write(config.file(), "group: größe\n".getBytes(StandardCharsets.ISO_8859_1));
        try {
            ConfigurationLoader.load(config.file(), Map.of());
            throw new AssertionError("not UTF-8");
        } catch (ConfigurationException e) {
            assertThat(config.lines(e)).singleElement().asString().isEqualTo("h.yaml: is not UTF-8 text");
        }
    }

    @Test
    void when_the_file_is_too_large_then_it_is_rejected() {
        expect("group: " + "x".repeat(2 * 1024 * 1024), "h.yaml: is larger than 1 MiB");
    }

    @Test
    void when_there_are_several_problems_then_all_are_reported_at_once() {
        assertThat(config.problems("""
                        groupp: orders
                        node: { id: "dc 1", data-dir: data }
                        raft:
                          listen: nowhere
                          election-timeout: soon
                          members: { dc1: { raft: "127.0.0.1:0", http: "ftp://x" } }
                        http: [ 1 ]
                        kv: { master-prefix: "a//b" }
                        """))
                .hasSize(11)
                .allMatch(line -> line.matches("h\\.yaml(:\\d)?: [a-z.1-]+: .+"))
                .contains("h.yaml:1: groupp: is not a known key; did you mean 'group'?");
    }

    @Test
    void when_the_webhook_url_is_invalid_then_the_problem_does_not_repeat_it() {
        expect(
                MINIMAL + "notifications: { url: 'hooks.slack.com/services/s3cret' }\n",
                "h.yaml:8: notifications.url: is not a URL like https://chat.example.com/hooks/abc");
    }

    @Test
    void when_the_proxy_is_invalid_then_the_problem_does_not_repeat_its_password() {
        expect(
                MINIMAL + "notifications: { proxy: 'socks5://ann:s3cret@proxy' }\n",
                "h.yaml:8: notifications.proxy: should be none, or like http://proxy:3128; percent-encode special characters in a password");
    }

    @Test
    void when_a_key_is_unknown_then_a_similar_key_or_all_keys_are_suggested() {
        expect(
                MINIMAL.replace("election", "") + "snapshots: {}\nzzz: 1\n",
                "h.yaml:8: snapshots: is not a known key; did you mean 'snapshot'?",
                "h.yaml:9: zzz: is not a known key; known here: group, node, raft, http, kv, snapshot, log, stores, topology, hooks, notifications");
        expect(
                minimal("data-dir: data }", "data-dir: data, data_dir: x }"),
                "h.yaml:2: node.data_dir: is not a known key; did you mean 'data-dir'?");
        expect(
                minimal("http: \"http://127.0.0.1:3000\"", "http: \"http://127.0.0.1:3000\", weight: 1"),
                "h.yaml:6: raft.members.dc1.weight: is not a known key; known here: raft, http");
    }

    @Test
    void when_a_key_is_set_twice_then_the_second_is_reported() {
        expect(MINIMAL + "group: again\n", "h.yaml:8: group: is given twice");
    }

    @Test
    void when_a_value_has_the_wrong_form_then_it_is_reported() {
        expect(minimal("group: orders", "group: [orders]"), "h.yaml:1: group: should be one value");
        expect(minimal("group: orders", "group:"), "h.yaml:1: group: has no value");
        expect(MINIMAL + "kv: 1\n", "h.yaml:8: kv: should be a block of keys");
        expect(MINIMAL + "stores: {a: 1}\n", "h.yaml:8: stores: should be a list");
        expect(MINIMAL + "snapshot: {[1]: 2}\n", "h.yaml:8: snapshot: a key should be a plain word");
        assertThat(config.problems(MINIMAL + "stores:\n  - consul\n"))
                .contains("h.yaml:9: stores.1: should be a block of keys");
    }

    @Test
    void when_a_name_has_an_invalid_character_then_the_character_is_reported() {
        assertThat(config.problems(minimal("group: orders", "group: a/b")))
                .singleElement()
                .asString()
                .startsWith("h.yaml:1: group: group 'a/b' contains a character")
                .contains("'/' (U+002F) at position 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"10", "10 s", "-1s", "1.5s", "10S", "soon", "99999999999s"})
    void when_a_duration_is_invalid_then_the_problem_has_examples(String text) {
        expect(
                MINIMAL + "snapshot: {after-failover: " + text + "}\n",
                "h.yaml:8: snapshot.after-failover: '" + text
                        + "' is not a duration, for example 750ms, 10s, 5m, 1h or 90d");
    }

    @Test
    void when_a_duration_is_out_of_range_then_the_range_is_reported() {
        expect(
                MINIMAL + "snapshot: {after-failover: 99ms}\n",
                "h.yaml:8: snapshot.after-failover: 99ms is not between 100ms and 3600s");
        expect(
                minimal("listen: 127.0.0.1:10008", "listen: 127.0.0.1:10008\n  election-timeout: 61s"),
                "h.yaml:5: raft.election-timeout: 61s is not between 100ms and 60s");
        expect(
                minimal("http: { ", "http: { request-timeout: 6m, "),
                "h.yaml:7: http.request-timeout: 6m is not between 100ms and 300s");
        expect(
                MINIMAL + "stores: [{name: z, type: zookeeper, connect: z, timeout: 3m}]\n",
                "h.yaml:8: stores.z.timeout: 3m is not between 100ms and 120s");
    }

    @Test
    void when_an_address_is_invalid_then_it_is_reported() {
        expect(
                minimal("listen: 127.0.0.1:10008", "listen: 127.0.0.1"),
                "h.yaml:4: raft.listen: '127.0.0.1' is not host:port, for example db1:3306");
        expect(
                minimal("raft: \"127.0.0.1:10008\"", "raft: \"127.0.0.1:70000\""),
                "h.yaml:6: raft.members.dc1.raft: port 70000 is not between 1 and 65535");
        expect(
                minimal("\"http://127.0.0.1:3000\"", "\"127.0.0.1:3000\""),
                "h.yaml:6: raft.members.dc1.http: '127.0.0.1:3000' is not a URL like http://10.0.1.5:3000");
    }

    @Test
    void when_there_are_more_than_a_thousand_problems_then_the_rest_is_summarized() {
        assertThat(config.problems(MINIMAL + "a: 1\n".repeat(1_500)))
                .hasSize(1_001)
                .last()
                .isEqualTo("h.yaml: has more than 1000 problems");
    }

    @Test
    void when_a_value_a_key_or_a_list_is_too_long_then_the_limit_is_reported() {
        expect(
                minimal("group: orders", "group: " + "x".repeat(16_385)),
                "h.yaml:1: group: has 16385 characters; the limit is 16384");
        expect(MINIMAL + "stores: [" + "{}, ".repeat(257) + "]\n", "h.yaml:8: stores: has 257 items; the limit is 256");
        assertThat(config.problems(MINIMAL + "? " + "x".repeat(513) + "\n: 1\n"))
                .singleElement()
                .asString()
                .hasSizeLessThan(400)
                .endsWith("xxx: is too long; the limit is 512 characters");
    }

    @Test
    void when_this_node_is_not_a_member_then_the_members_are_listed() {
        expect(
                minimal("id: dc1", "id: dc9"),
                "h.yaml:6: raft.members: does not list this node, 'dc9'; listed are [dc1]");
    }

    @Test
    void when_two_members_have_the_same_address_then_the_second_is_reported() {
        String two = "    dc1: { raft: \"127.0.0.1:10008\", http: \"http://127.0.0.1:3000\" }\n";
        expect(
                MINIMAL.replace(two, two + two.replace("dc1", "dc2")),
                "h.yaml:7: raft.members.dc2.raft: 127.0.0.1:10008 is also the address of another member",
                "h.yaml:7: raft.members.dc2.http: http://127.0.0.1:3000 is also the address of another member");
        expect(
                MINIMAL.replace(
                        two,
                        two
                                + two.replace("dc1", "dc2")
                                        .replace("10008", "10009")
                                        .replace("3000", "3000/")),
                "h.yaml:7: raft.members.dc2.http: http://127.0.0.1:3000 is also the address of another member");
    }

    @ParameterizedTest
    @CsvSource({"\\0, U+0000", "\\n, U+000A", "\\r, U+000D", "\\t, U+0009", "\\e, U+001B", "\\x9b, U+009B"})
    void when_a_value_has_a_control_character_then_its_code_is_reported(String escape, String name) {
        expect(
                minimal("data-dir: data", "data-dir: \"da" + escape + "ta\""),
                "h.yaml:2: node.data-dir: has a control character, " + name + ", at position 3");
        expect(
                minimal("group: orders", "group: \"" + escape + "\""),
                "h.yaml:1: group: has a control character, " + name + ", at position 1");
        expect(
                MINIMAL + "stores:\n- {name: c, type: consul, url: 'http://127.0.0.1:1', token-file: \"c" + escape
                        + "\"}\n",
                "h.yaml:9: stores.c.token-file: has a control character, " + name + ", at position 2");
    }

    @Test
    void when_a_key_has_line_ends_or_terminal_escapes_then_the_problem_is_one_safe_line() {
        expect(
                MINIMAL + "\"zz\\nh.yaml:1: forged\\e[2J\\u202e\": 1\n",
                "h.yaml:8: zz?h.yaml:1: forged?[2J?: is not a known key;"
                        + " known here: group, node, raft, http, kv, snapshot, log, stores, topology, hooks, notifications");
    }

    @Test
    void when_log_keys_are_invalid_then_each_is_reported() {
        expect(
                MINIMAL
                        + "log:\n  level: verbose\n  format: xml\n  levels: { a.b: 3, '..': info, c: [], d: debug }\n  file: x\n",
                "h.yaml:9: log.level: 'verbose' is not one of off, error, warn, info, debug, trace",
                "h.yaml:10: log.format: 'xml' is not one of text, json",
                "h.yaml:11: log.levels.a.b: '3' is not one of off, error, warn, info, debug, trace",
                "h.yaml:11: log.levels.c: should be one value",
                "h.yaml:11: log.levels...: is not a logger name, for example io.heliograph.daemon.http",
                "h.yaml:12: log.file: is not a known key; known here: level, levels, format");
    }

    @Test
    void when_a_variable_has_a_line_end_then_the_variable_is_reported() {
        assertThat(config.problems(MINIMAL, Map.of("HELIOGRAPH_GROUP", "a\nb")))
                .containsExactly("environment HELIOGRAPH_GROUP: group: has a control character, U+000A, at position 2");
    }

    @Test
    void when_the_http_address_is_not_loopback_then_authentication_must_be_configured() {
        for (String address : List.of("0.0.0.0:3000", "192.0.2.1:3000", "[::]:3000")) {
            expect(
                    minimal("listen: \"127.0.0.1:3000\"", "listen: \"" + address + "\""),
                    "h.yaml:7: http.listen: " + address
                            + " is not a loopback address, so anyone who can reach it could change masters;"
                            + " set auth (tokens-file; 'heliograph init' creates the files), or 'auth: none' to allow"
                            + " this");
        }
    }

    @Test
    void when_the_raft_address_is_not_loopback_then_tls_must_be_configured() throws Exception {
        String open = minimal("listen: 127.0.0.1:10008", "listen: 10.0.1.5:10008");
        expect(
                open,
                "h.yaml:4: raft.listen: 10.0.1.5:10008 is not a loopback address, so anyone who can reach it could"
                        + " change masters; set tls (certificate, key and ca; 'heliograph init' creates the files),"
                        + " or 'tls: none' to allow this");
        expect(
                open.replace("raft:\n", "raft:\n  tls: off\n"),
                "h.yaml:4: raft.tls: should be 'none' or a block with certificate, key and ca, not 'off'");
        assertThat(config.load(open.replace("raft:\n", "raft:\n  tls: none\n"))
                        .raft()
                        .tls())
                .isNull();
    }

    @Test
    void when_a_variable_is_unknown_then_it_is_reported() {
        assertThat(config.problems(MINIMAL, Map.of("HELIOGRAPH_HTTP_LISTENN", "x", "HELIOGRAPH_A", "y")))
                .containsExactly(
                        "environment HELIOGRAPH_A: does not override any key",
                        "environment HELIOGRAPH_HTTP_LISTENN: does not override any key");
    }

    /** An operator may set them system-wide, for example in /etc/environment. */
    @Test
    void when_a_hook_or_the_command_line_has_a_variable_then_it_is_no_problem() throws Exception {
        Map<String, String> variables = new TreeMap<>();
        for (String place :
                List.of("deploy/hooks", "deploy/compose", "deploy/packaging/debian", "docs/reference/cli.md")) {
            try (Stream<Path> files = Files.walk(Path.of("../..", place))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    Pattern.compile("HELIOGRAPH_[A-Z_]+")
                            .matcher(Files.readString(file))
                            .results()
                            .forEach(found -> variables.put(found.group(), "dc1"));
                }
            }
        }
        assertThat(variables).containsKeys("HELIOGRAPH_CLI", "HELIOGRAPH_SECONDS", "HELIOGRAPH_ENDPOINTS");
        assertThat(config.load(MINIMAL, variables)).isEqualTo(config.load(MINIMAL));
    }

    @Test
    void when_a_variable_has_an_invalid_value_then_the_variable_is_reported_instead_of_the_line() {
        assertThat(config.problems(MINIMAL, Map.of("HELIOGRAPH_RAFT_LISTEN", "nowhere")))
                .containsExactly(
                        "environment HELIOGRAPH_RAFT_LISTEN: raft.listen: 'nowhere' is not host:port, for example db1:3306");
    }

    @Test
    void when_a_database_login_has_a_ca_but_permits_clear_text_then_that_is_reported() throws Exception {
        assertThat(config.problems(MINIMAL + "topology: {mysql: {user: a, password-file: b, ca: c, tls: optional}}\n"))
                .contains("h.yaml:8: topology.mysql.tls: contradicts ca, which requires TLS; remove one of them");
    }

    @Test
    void when_a_key_is_retired_then_the_problem_names_its_replacement() throws Exception {
        String retired = "cluster: a\ntopology: {failover-program: a, moves: a, clusters: {orders: {moves: a}}}\n";
        assertThat(String.join("\n", config.problems(MINIMAL + retired)))
                .contains(
                        " cluster: is not a known key; did you mean 'group'?",
                        "topology.failover-program: is not a known key; did you mean 'hooks.pre-failover'?",
                        "topology.moves: is not a known key; did you mean 'admin'?",
                        "topology.clusters.orders.moves: is not a known key; did you mean 'admin'?");
    }
}
