package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Precedence of endpoints and tokens: command line, environment, {@code cli.yaml}. */
class SettingsTest {

    @TempDir
    private Path home;

    private FakeServer server;
    private FakeServer other;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer().respond(200, "{\"snapshotIndex\":1}");
        other = new FakeServer().respond(200, "{\"snapshotIndex\":2}");
    }

    @AfterEach
    void stop() {
        server.close();
        other.close();
    }

    private Path settings(String yaml) throws Exception {
        Path file = home.resolve(".config/heliograph/cli.yaml");
        Files.createDirectories(file.getParent());
        return Files.writeString(file, yaml);
    }

    private Run run(Map<String, String> environment, String... arguments) {
        Map<String, String> all = new HashMap<>(environment);
        all.putIfAbsent("HOME", home.toString());
        return Run.with(all, arguments);
    }

    private Run take(Map<String, String> environment) {
        return run(environment, "snapshot", "take");
    }

    @Test
    void when_the_settings_have_endpoints_then_options_and_environment_take_precedence() throws Exception {
        settings("endpoints: [" + server.url() + "/]\n");
        take(Map.of()).expectDone("snapshot at index 1");
        take(Map.of("HELIOGRAPH_ENDPOINTS", " " + other.url() + " ")).expectDone("snapshot at index 2");
        run(Map.of("HELIOGRAPH_ENDPOINTS", server.url()), "snapshot", "take", "--endpoint", other.url())
                .expectDone("snapshot at index 2");
        settings("endpoints: " + other.url() + "," + server.url() + "\n");
        take(Map.of()).expectDone("snapshot at index 2");
    }

    @Test
    void when_an_endpoint_option_is_repeated_or_precedes_the_subcommand_then_it_applies() {
        other.respond(
                503,
                "{\"type\":\"urn:heliograph:problem:starting\",\"title\":\"Starting\",\"detail\":\"this node is starting\"}");
        run(Map.of(), "snapshot", "take", "-e", other.url(), "-e", server.url()).expectDone("snapshot at index 1");
        server.respond(200, "{\"leader\":\"dc2\"}");
        run(Map.of(), "leader", "--endpoint", server.url(), "transfer", "dc2").expectDone("dc2 is the leader");
    }

    @Test
    void when_xdg_config_home_is_set_then_the_settings_are_read_from_there() throws Exception {
        settings("endpoints: http://127.0.0.1:1\n");
        Path elsewhere = Files.createDirectories(home.resolve("xdg/heliograph"));
        Files.writeString(elsewhere.resolve("cli.yaml"), "endpoints: " + server.url() + "\noutput: json\n");
        Map<String, String> environment =
                Map.of("XDG_CONFIG_HOME", home.resolve("xdg").toString());
        assertThat(take(environment).out()).isEqualToIgnoringWhitespace("{\"snapshotIndex\":1}");
        run(environment, "snapshot", "take", "-o", "text").expectDone("snapshot at index 1");
        server.respond(409, "{\"detail\":\"no\"}");
        assertThat(take(environment).err()).isEqualToIgnoringNewLines("{\"detail\":\"no\",\"exitCode\":1}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    endpoint: x | 1: endpoint: is not a known key; did you mean 'endpoints'?
                    nosuch: x | 1: nosuch: is not a known key; known here: endpoints, token-file, ca, certificate, key, output
                    endpoints: [nowhere] | 1: endpoints: 'nowhere' is not a URL like http://127.0.0.1:3000
                    endpoints: {a: b} | 1: endpoints: should be one value
                    \\noutput: xml | 2: output: 'xml' is not one of text, json
                    output: text\\noutput: json | 2: output: is given twice
                    key: a.pem | 1: key: certificate and key belong together: set both
                    just words | 1: should be a block of keys
                    a: [b | 2: is not YAML:
                    token-file: t | 1: token-file: there is no file
                    token-file: [] | 1: token-file: should be one value
                    """)
    void when_the_settings_are_invalid_then_one_line_names_file_line_and_key(String yaml, String message)
            throws Exception {
        Path file = settings(yaml.replace("\\n", "\n") + "\n");
        take(Map.of()).expectFailure(2, "heliograph: " + file + ":" + message);
        assertThat(server.requests).isEmpty();
    }

    @Test
    void when_several_tokens_are_set_then_the_one_with_the_highest_precedence_is_sent() throws Exception {
        settings("endpoints: " + server.url() + "\ntoken-file: secrets/written.token\n");
        Path written = Files.createDirectories(home.resolve(".config/heliograph/secrets"));
        Files.writeString(written.resolve("written.token"), "written\n");
        Path named = Files.writeString(home.resolve("named.token"), "named\n");
        Path given = Files.writeString(home.resolve("given.token"), "  given  \n");
        take(Map.of());
        take(Map.of("HELIOGRAPH_TOKEN_FILE", named.toString()));
        take(Map.of("HELIOGRAPH_TOKEN_FILE", named.toString(), "HELIOGRAPH_TOKEN", "value"));
        run(Map.of("HELIOGRAPH_TOKEN", "value"), "snapshot", "take", "--token-file", given.toString());
        settings("endpoints: " + server.url() + "\ntoken-file: ~/named.token\n");
        take(Map.of());
        assertThat(server.authorizations)
                .containsExactly("Bearer written", "Bearer named", "Bearer value", "Bearer given", "Bearer named");
    }

    @Test
    void when_a_token_is_malformed_then_it_is_neither_sent_nor_printed() throws Exception {
        Path token = Files.writeString(home.resolve("token"), "two\r\nX-Evil: lines\n");
        Run run = run(Map.of(), "status", "-e", server.url(), "--token-file", token.toString());
        run.expectFailure(2, "--token-file: " + token + " should contain one token and nothing else");
        assertThat(run.err()).doesNotContain("Evil");
        Files.writeString(token, " \n");
        run(Map.of(), "status", "-e", server.url(), "--token-file", token.toString())
                .expectFailure(2, token + " is empty");
        run(Map.of("HELIOGRAPH_TOKEN", "a b"), "status", "-e", server.url())
                .expectFailure(2, "HELIOGRAPH_TOKEN should contain one token");
        run(Map.of(), "status", "-e", "http://me:secret@127.0.0.1:1")
                .expectFailure(2, "user and password are not allowed");
        assertThat(server.requests).isEmpty();
    }

    @Test
    void when_the_token_is_missing_or_insufficient_then_it_exits_with_1_and_a_hint() {
        server.respond(401, "{\"detail\":\"who are you?\"}");
        run(Map.of(), "cluster", "list", "-e", server.url() + "," + other.url())
                .expectFailure(
                        1,
                        server.url() + " requires a valid token (--token-file or HELIOGRAPH_TOKEN_FILE)",
                        "who are you?");
        server.respond(403, "{\"detail\":\"needs write\"}");
        run(Map.of(), "submit", "-e", server.url()).expectFailure(1, "does not allow this: needs write");
        assertThat(other.requests).isEmpty();
    }
}
