package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands reject data in an unsupported, older format, and change none of it. {@code StartIT} covers the server. */
@Tag("ci")
class EarlierBuildTest {

    private static final Path SAVED = Path.of("src/test/resources/golden/snapshot-of-earlier-build.hex");

    private static final String CAUSE = "an early development build; use the version of heliograph that wrote it";

    @TempDir
    private Path directory;

    private String configuration;
    private String snapshot;

    @BeforeEach
    void writeFiles() throws IOException {
        String text = """
                group: orders
                node: { id: dc1, data-dir: data }
                raft:
                  listen: "127.0.0.1:%1$d"
                  members: { dc1: { raft: "127.0.0.1:%1$d", http: "http://127.0.0.1:3000" } }
                http: { listen: "127.0.0.1:3000" }
                """.formatted(FreePorts.next());
        configuration = Files.writeString(directory.resolve("h.yaml"), text).toString();
        byte[] saved = HexFormat.of().parseHex(Files.readString(SAVED).replace("\n", ""));
        snapshot = Files.write(directory.resolve("saved"), saved).toString();
    }

    /** Modification time and content of every file and directory. */
    private Map<Path, String> files() throws IOException {
        Map<Path, String> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path file : all.toList()) {
                String content = Files.isDirectory(file) ? "" : HexFormat.of().formatHex(Files.readAllBytes(file));
                files.put(file, Files.getLastModifiedTime(file) + " " + content);
            }
        }
        return files;
    }

    private Run restore(String source) {
        return Run.of("snapshot", "restore", "--config", configuration, source, "--abandon-group", "orders");
    }

    @ParameterizedTest
    @ValueSource(strings = {"log", "snapshot"})
    void when_the_data_directory_is_from_an_earlier_build_then_commands_exit_with_13_and_change_nothing(String file)
            throws IOException {
        Path data = directory.resolve("data");
        Files.copy(
                Path.of(snapshot), Files.createDirectories(data.resolve("raft")).resolve(file));
        Files.writeString(data.resolve("node.json"), "{\"cluster\":\"orders\",\"id\":\"dc1\",\"format\":3}");
        Map<Path, String> before = files();

        Run.of("bootstrap", "--config", configuration).expectFailure(13, data.toString(), CAUSE);
        restore("--survivor").expectFailure(13, data.toString(), CAUSE);
        restore("--snapshot=" + snapshot).expectFailure(13, data.toString(), CAUSE);

        assertThat(files()).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void when_a_snapshot_is_from_an_earlier_build_then_it_is_neither_inspected_nor_restored(int version)
            throws IOException {
        Path file = Path.of(snapshot);
        Files.write(
                file,
                ByteBuffer.wrap(Files.readAllBytes(file))
                        .putInt(Integer.BYTES, version)
                        .array());

        Run.of("snapshot", "inspect", snapshot, "--group", "orders").expectFailure(1, CAUSE);
        restore("--snapshot=" + snapshot).expectFailure(1, CAUSE);

        assertThat(directory.resolve("data/raft")).doesNotExist();
    }
}
