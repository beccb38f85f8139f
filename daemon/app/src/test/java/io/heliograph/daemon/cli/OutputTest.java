package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.cli.terminal.CliEnvironment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Text output, with and without a terminal, and JSON output. */
class OutputTest {

    private static final String EVIL = "\\u001b[31mred\\u009b2J\\nline\\u202e\\u0007";
    private static final String SHOWN = "?[31mred?2J?line??";
    private static final CliEnvironment TERMINAL = new CliEnvironment(Map.of(), true, true, false);

    private FakeServer server;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private Run atTerminal(CliEnvironment terminal, String... arguments) {
        Map<String, String> variables = new HashMap<>(terminal.variables());
        variables.put("HELIOGRAPH_ENDPOINTS", server.url());
        return Run.in(
                new CliEnvironment(variables, terminal.outIsTerminal(), terminal.errIsTerminal(), false), arguments);
    }

    @Test
    void when_responses_contain_terminal_escapes_then_they_are_replaced() {
        server.respond(200, "[{\"alias\":\"" + EVIL + "\",\"master\":\"m\",\"revision\":1}]");
        assertThat(Run.at(server, "cluster", "list").out())
                .contains(SHOWN + "  m")
                .doesNotContain("\u001b");
        server.respond(
                200,
                "{\"revision\":1,\"changed\":true,\"entries\":[{\"key\":\"" + EVIL + "\",\"value\":\"" + EVIL
                        + "\"}],\"deleted\":[\"" + EVIL + "\"]}");
        Run.at(server, "submit")
                .expectDone("committed at revision 1", "  " + SHOWN + " = " + SHOWN, "  " + SHOWN + " deleted");
        server.respond(409, "{\"detail\":\"" + EVIL + "\"}");
        Run.at(server, "submit").expectFailure(1);
        assertThat(Run.at(server, "submit").err())
                .startsWith("heliograph: ?[31mred?2J")
                .doesNotContain("\u001b");
        Run.of("\u001b[2Jx", "-e", server.url()).expectFailure(2, "?[2Jx");
        server.respond(200, "{\"entries\":[{\"key\":\"" + EVIL + "\",\"value\":\"v\"}]}");
        Run.at(server, "-c", "submit-masters-to-kv-stores").expectDone(SHOWN + ":v");
    }

    @Test
    void when_a_value_is_read_then_unsafe_characters_are_replaced_only_on_a_terminal() {
        server.respond(200, "{\"value\":\"a\\nb\\t\\u001b[2J\"}");
        assertThat(Run.at(server, "kv", "get", "k").out()).isEqualTo("a\nb\t\u001b[2J\n");
        assertThat(atTerminal(TERMINAL, "kv", "get", "k").out()).isEqualTo("a\nb\t?[2J\n");
    }

    @Test
    void when_json_is_printed_then_unsafe_characters_are_escaped() {
        server.respond(200, "{\"value\":\"\u009b2J\u202e \u00e4\"}");
        assertThat(Run.at(server, "kv", "get", "k", "-o", "json").out())
                .isEqualToIgnoringWhitespace("{\"value\":\"\\u009b2J\\u202e \u00e4\"}");
    }

    @Test
    void when_output_goes_to_a_terminal_then_it_has_colours_unless_disabled() {
        server.respond(200, "[{\"id\":\"a\",\"raft\":\"r\",\"http\":\"h\",\"voting\":true},{\"id\":\"not yet\"}]");
        assertThat(atTerminal(TERMINAL, "member", "list").out())
                .contains("\u001b[1mID ")
                .contains("\u001b[32myes\u001b[0m")
                .contains("\nnot yet ")
                .endsWith("\u001b[33mnot yet\u001b[0m\n");
        for (Map<String, String> plain : java.util.List.of(Map.of("NO_COLOR", "1"), Map.of("TERM", "dumb"))) {
            assertThat(atTerminal(new CliEnvironment(plain, true, true, false), "member", "list")
                            .out())
                    .doesNotContain("\u001b");
        }
        assertThat(atTerminal(new CliEnvironment(Map.of(), false, true, false), "member", "list")
                        .out())
                .doesNotContain("\u001b");
        server.respond(409, "{\"detail\":\"no\"}");
        assertThat(atTerminal(TERMINAL, "submit").err()).startsWith("\u001b[31mheliograph:\u001b[0m no");
        assertThat(atTerminal(TERMINAL, "--help").out()).contains("\u001b[");
        assertThat(Run.of("--help").out()).doesNotContain("\u001b[");
    }

    @Test
    void when_the_output_is_json_then_an_error_is_one_object_on_stderr() {
        server.respond(409, "{\"title\":\"Conflict\",\"status\":409,\"detail\":\"it is\\n db2\",\"actual\":\"db2:1\"}");
        Run run = Run.at(server, "publish", "a", "db1:1", "-o", "json");
        assertThat(run.out()).isEmpty();
        assertThat(run.err())
                .isEqualToIgnoringNewLines("{\"title\":\"Conflict\",\"status\":409,\"detail\":\"it is\\n db2\","
                        + "\"actual\":\"db2:1\",\"exitCode\":1}");
        assertThat(Run.of("submit", "--nosuch", "--output", "json").err())
                .isEqualToIgnoringNewLines("{\"detail\":\"Unknown option: '--nosuch'; see heliograph submit --help\","
                        + "\"exitCode\":2}");
        assertThat(Run.of("status", "--output=json", "-e", "x").err())
                .isEqualToIgnoringNewLines(
                        "{\"detail\":\"'x' is not a URL like http://127.0.0.1:3000\",\"exitCode\":2}");
    }

    @Test
    void when_the_usage_is_wrong_then_the_message_says_how_to_correct_it() {
        assertThat(Run.of("add", "orders", "db1:1").err()).contains("did you mean 'heliograph cluster add'?");
        assertThat(Run.of("nosuch", "orders").err()).contains("'nosuch'").doesNotContain("did you mean");
        assertThat(Run.of("publish", "a", "db1:1", "--generation", "x").err()).contains("'x' is not a whole number");
    }

    @Test
    void when_a_command_needs_no_server_then_it_supports_json_too(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("h.yaml"), """
                group: orders
                node: {id: dc1, data-dir: d}
                raft:
                  listen: "127.0.0.1:1"
                  members: {dc1: {raft: "127.0.0.1:1", http: "http://127.0.0.1:2"}}
                http: {listen: "127.0.0.1:2"}
                """);
        assertThat(Run.of("check-config", "--config", file.toString(), "-o", "json")
                        .out())
                .isEqualToIgnoringWhitespace(
                        "{\"file\":\"" + file
                                + "\",\"node\":\"dc1\",\"group\":\"orders\",\"members\":1,\"stores\":0,\"warnings\":[],\"environment\":[]}");
        Files.writeString(file, "group: orders\n");
        assertThat(Run.of("check-config", "--config", file.toString(), "-o", "json")
                        .err()
                        .lines())
                .singleElement()
                .asString()
                .contains("\"problems\":[\"" + file, "\"exitCode\":2");
        assertThat(Run.of("snapshot", "inspect", "--group", "x", "nosuch", "-o", "json")
                        .err())
                .startsWith("{\"detail\":\"nosuch: ");
    }
}
