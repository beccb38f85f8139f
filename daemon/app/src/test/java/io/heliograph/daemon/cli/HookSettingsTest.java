package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code heliograph-publish} has its own reader of {@code cli.yaml}, which must agree with that of the command. */
class HookSettingsTest {

    private static final String DOWN = "http://127.0.0.1:1";

    @TempDir
    private Path home;

    private Path files;
    private FakeServer server;

    @BeforeEach
    void start() throws Exception {
        files = Files.createDirectories(home.resolve(".config/heliograph"));
        server = new FakeServer();
        assumeTrue(new ProcessBuilder("sh", "-c", "command -v curl").start().waitFor() == 0, "skipped: needs curl");
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private Run hook() throws Exception {
        return hook(Map.of());
    }

    private Run hook(Map<String, String> variables) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("../../deploy/hooks/heliograph-publish", "orders", "db1:3306");
        builder.environment().putAll(Map.of("HELIOGRAPH_CLI", files.toString(), "HOME", home.toString()));
        builder.environment().putAll(variables);
        Process process = builder.start();
        String err = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Run(process.waitFor(), "", err);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "endpoints: [\"DOWN\", \"URL\"]\ntoken-file: my token\n",
                "\uFEFFendpoints: [ URL// ] \r\ntoken-file: my token  # the hook's\r\n",
                "---\n# endpoints: [DOWN]\nendpoints:\n  - DOWN # dc1\n\n  - 'URL/api/'\noutput: json\ntoken-file: \"my token\"\n...\n",
                "token-file: ~/.config/heliograph/my token\nendpoints:\n- URL",
                "endpoints: [\n  DOWN,\n  URL,\n]\ntoken-file:\n  my token\n",
                "endpoints: DOWN, URL\ntoken-file: 'my token'\n",
                "endpoints: \"DOWN,\n  URL\"\ntoken-file: my token\n",
                "endpoints: >-\n  DOWN\n  URL\ntoken-file: !!str my token\n",
                "{\"endpoints\":[\"URL\"],\"token-file\":\"./my token\"}",
                "{endpoints: [URL], token-file: my token}",
                "  \"endpoints\" : &all [URL]\n  ca: &file my token\n  token-file: *file\n",
                "<<: { endpoints: [URL] }\ntoken-file: my token\n"
            })
    void when_the_command_accepts_the_settings_then_the_hook_uses_the_same_node_and_token(String yaml)
            throws Exception {
        Files.writeString(
                files.resolve("cli.yaml"), yaml.replace("URL", server.url()).replace("DOWN", DOWN));
        Files.writeString(files.resolve("my token"), "\uFEFF\r\n name.secret \r\n");

        assertThat(Run.with(Map.of("HOME", home.toString()), "snapshot", "take").err())
                .isEmpty();
        hook().expectDone();

        assertThat(server.requests).last().asString().startsWith("PUT /v1/clusters/orders/master");
        assertThat(server.authorizations).containsExactly("Bearer name.secret", "Bearer name.secret");
    }

    @Test
    void when_there_is_a_write_token_then_the_hook_prefers_it_to_the_operators() throws Exception {
        Files.writeString(files.resolve("cli.yaml"), "endpoints: [" + server.url() + "]\ntoken-file: admin.token\n");
        Files.writeString(files.resolve("admin.token"), "admin.secret\n");
        Files.writeString(files.resolve("write.token"), "\uFEFFwrite.secret");

        hook().expectDone();

        assertThat(server.authorizations).containsExactly("Bearer write.secret");
    }

    @Test
    void when_curl_is_missing_then_the_hook_says_so() throws Exception {
        Files.writeString(files.resolve("cli.yaml"), "endpoints: [" + server.url() + "]\n");

        Run run = hook(Map.of("PATH", files.toString()));

        assertThat(run.exitCode()).isEqualTo(3);
        assertThat(run.err()).hasLineCount(1).contains("curl is not on the PATH");
    }

    @ParameterizedTest
    @ValueSource(strings = {"cli.yaml", "write.token"})
    void when_a_file_is_utf_16_then_the_hook_names_the_cause(String name) throws Exception {
        Files.writeString(files.resolve("cli.yaml"), "endpoints: [" + server.url() + "]\n");
        Path file = Files.writeString(files.resolve("write.token"), "write.secret\n")
                .resolveSibling(name);
        Files.writeString(file, Files.readString(file), StandardCharsets.UTF_16);

        Run run = hook();

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains(name + " is not UTF-8");
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(ints = {301, 400})
    void when_the_server_expects_tls_then_neither_the_command_nor_the_hook_sends_the_token_in_clear(int status)
            throws Exception {
        server.livenessStatus = status;
        Files.writeString(files.resolve("cli.yaml"), "endpoints: [" + server.url() + "]\ntoken-file: write.token\n");
        Files.writeString(files.resolve("write.token"), "write.secret\n");
        Map<String, String> user = Map.of("HOME", home.toString());

        Run.with(user, "leader").expectFailure(3, "use https://");
        Run.with(user, "submit", "-e", DOWN + "," + server.url()).expectFailure(3, "use https://");
        assertThat(hook(Map.of("HELIOGRAPH_SECONDS", "0")).exitCode()).isEqualTo(3);

        assertThat(server.authorizations).isEmpty();
    }
}
