package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code check-config} works next to a running node and changes nothing. */
class CheckConfigTest {

    @TempDir
    private Path directory;

    private Path write(int raft, int http, String rest) throws IOException {
        return Files.writeString(directory.resolve("h.yaml"), """
                group: orders
                node: { id: dc1, data-dir: data }
                raft:
                  listen: "127.0.0.1:%1$d"
                  members: { dc1: { raft: "127.0.0.1:%1$d", http: "http://127.0.0.1:%2$d" } }
                http: { listen: "127.0.0.1:%2$d" }
                stores:
                - { name: lite, type: jdbc, url: "jdbc:sqlite:%3$s/other.db" }
                %4$s
                """.formatted(raft, http, directory, rest));
    }

    /** All files with modification time and size. */
    private Map<String, String> files() throws IOException {
        Map<String, String> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                files.put(file.toString(), Files.getLastModifiedTime(file) + " " + Files.size(file));
            }
        }
        return files;
    }

    @Test
    void when_the_node_is_running_then_its_configuration_is_checked_and_nothing_is_changed() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        try (FileChannel channel =
                        FileChannel.open(data.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock lock = channel.lock();
                ServerSocket raft = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ServerSocket http = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Path file = write(raft.getLocalPort(), http.getLocalPort(), "");
            Map<String, String> before = files();

            Run.of("check-config", "--config", file.toString())
                    .expectDone(file + ": valid; node dc1 of group orders, 1 member, 1 store besides the internal one");

            assertThat(lock.isValid()).isTrue();
            assertThat(files()).isEqualTo(before);
        }
    }

    @Test
    void when_there_is_no_data_directory_then_none_is_created() throws IOException {
        Path file = write(10008, 3000, "");

        Run.of("check-config", "--config", file.toString());

        assertThat(files()).containsOnlyKeys(file.toString());
        assertThat(directory.resolve("data")).doesNotExist();
    }

    @Test
    void when_hooks_cannot_be_run_then_each_is_an_error_with_its_next_step() throws IOException {
        Path plain = Files.createFile(directory.resolve("plain"));
        Path folder = Files.createDirectory(directory.resolve("folder"));
        Path file = write(10008, 3000, "hooks: { pre-failover: plain, pre-promote: folder, post-promote: missing }");

        Run run = Run.of("check-config", "--config", file.toString());

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err().lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("hooks.pre-failover: cannot run " + plain, "chmod +x"),
                        line -> assertThat(line)
                                .contains("hooks.pre-promote: cannot run " + folder, "correct the path"),
                        line -> assertThat(line).contains("hooks.post-promote: cannot run ", "correct the path"));
    }

    @Test
    void when_the_configuration_is_invalid_then_it_exits_with_2_and_a_line_per_problem() throws IOException {
        Path file = write(10008, 70000, "logg: { level: loud }\nlog: { level: loud }");

        Run run = Run.of("check-config", "--config", file.toString());

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.out()).isEmpty();
        assertThat(run.err().lines())
                .containsExactly(
                        "heliograph: " + file
                                + ":5: raft.members.dc1.http: 'http://127.0.0.1:70000' is not a URL like http://10.0.1.5:3000",
                        "heliograph: " + file + ":6: http.listen: port 70000 is not between 1 and 65535",
                        "heliograph: " + file + ":9: logg: is not a known key; did you mean 'log'?",
                        "heliograph: " + file
                                + ":10: log.level: 'loud' is not one of off, error, warn, info, debug, trace");
    }
}
