package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledIfSystemProperty(named = "user.name", matches = "root")
class RootGuardTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bootstrap --config=@/h.yaml",
                "server --config=@/h.yaml",
                "snapshot restore --survivor --abandon-group=test --config=@/h.yaml",
                "token create a --role=read --tokens-file=@/service/tokens.yaml",
                "token create a --role=read --tokens-file=@/new --secret-file=@/service/a.token",
                "import-config @/orchestrator.json --to=@/service/h.yaml",
                "init --group=test --directory=@/service/test dc1=127.0.0.1",
                "init --group=test --directory=@/new --configure-cli dc1=127.0.0.1"
            })
    void when_root_would_write_to_the_directory_of_another_user_then_nothing_is_written(String command)
            throws IOException {
        Path service = giveAway(Files.createDirectory(directory.resolve("service")));
        configure();
        Files.writeString(directory.resolve("orchestrator.json"), "{}");

        run(command).expectFailure(1, "service belongs to user", "sudo -u");

        assertThat(service).isEmptyDirectory();
        assertThat(directory.resolve("new")).doesNotExist();
    }

    @Test
    void when_another_user_owns_the_configuration_then_root_creates_no_data_directory() throws IOException {
        giveAway(configure());

        run("bootstrap --config=@/h.yaml").expectFailure(1, "sudo -u");

        assertThat(directory.resolve("service")).doesNotExist();
    }

    @Test
    void when_another_user_has_planted_a_link_then_root_does_not_follow_it() throws IOException {
        Path victim = Files.writeString(directory.resolve("victim"), "unchanged");
        Path planted = giveAway(Files.createSymbolicLink(directory.resolve("planted"), directory));
        Files.createSymbolicLink(directory.resolve("own"), planted.resolve("victim"));

        run("token create a --role=read --tokens-file=@/new --secret-file=@/own")
                .expectFailure(1, "planted belongs to");

        assertThat(victim).hasContent("unchanged");
    }

    @Test
    void when_root_replaces_a_file_in_its_own_directory_then_the_file_keeps_its_owner() throws IOException {
        run("token create a --role=read --tokens-file=@/tokens");
        Path tokens = giveAway(directory.resolve("tokens"));

        run("token revoke a --tokens-file=@/tokens").expectDone();

        assertThat(Files.getAttribute(tokens, "unix:uid")).isEqualTo(1);
    }

    private Run run(String command) {
        return Run.with(
                Map.of("HOME", directory + "/service"),
                Stream.of(command.split(" "))
                        .map(word -> word.replace("@", directory.toString()))
                        .toArray(String[]::new));
    }

    private Path configure() throws IOException {
        String text = """
                group: test
                node: { id: dc1, data-dir: service }
                raft:
                  listen: "127.0.0.1:%1$d"
                  members: { dc1: { raft: "127.0.0.1:%1$d", http: "http://127.0.0.1:%2$d" } }
                http: { listen: "127.0.0.1:%2$d" }
                """.formatted(FreePorts.next(), FreePorts.next());
        return Files.writeString(directory.resolve("h.yaml"), text);
    }

    private static Path giveAway(Path path) throws IOException {
        return Files.setAttribute(path, "unix:uid", 1, LinkOption.NOFOLLOW_LINKS);
    }
}
