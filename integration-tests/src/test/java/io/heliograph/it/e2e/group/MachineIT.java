package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.TestDirectory;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A running node survives what happens to its Java and to the reader of its output. */
@Tag("standalone")
@Tag("raft")
class MachineIT {

    private static final String JAVA_HOME = System.getProperty("java.home");

    @TempDir
    private Path directory;

    private static HeliographGroup start(Map<String, String> environment) {
        return HeliographGroup.builder().nodes("dc1").environment(environment).start();
    }

    private static Path script(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, "#!/bin/sh\n" + text + "\n").toFile().setExecutable(true);
        return file;
    }

    @Test
    void when_an_update_deletes_java_then_the_node_still_runs_programs() throws IOException {
        Path java = directory.resolve("java");
        Commands.run(List.of("cp", "-a", JAVA_HOME + "/.", java.toString()));
        Path events = directory.resolve("events");
        Path command = script(directory.resolve("notify"), "cat >>" + events);
        try (HeliographGroup group =
                start(Map.of("JAVA_HOME", java.toString(), "HELIOGRAPH_NOTIFICATIONS_COMMAND", command.toString()))) {
            HeliographNode node = group.node("dc1");
            node.publish("shop", "127.0.0.31:3306").orThrow();
            TestDirectory.delete(java);

            node.publish("shop", "127.0.0.32:3306").orThrow();

            await().atMost(Patience.seconds(20))
                    .untilAsserted(() -> assertThat(Commands.text(events)).contains("127.0.0.32:3306"));
        }
    }

    @Test
    void when_nothing_reads_the_output_then_the_node_works_and_reports_lost_audit_lines() throws IOException {
        Path pipe = directory.resolve("pipe");
        Commands.run(List.of("mkfifo", pipe.toString()));
        script(
                directory.resolve("bin/java"),
                "[ $1 = -version ] || exec 2>%s\nexec %s/bin/java \"$@\"".formatted(pipe, JAVA_HOME));
        RandomAccessFile reader = new RandomAccessFile(pipe.toFile(), "rw");
        try (reader;
                HeliographGroup group = start(Map.of("JAVA_HOME", directory.toString()))) {
            HeliographNode node = group.node("dc1");
            Commands.run(List.of("sh", "-c", "yes | dd of=$0 oflag=nonblock bs=1 || true", pipe.toString()));

            node.publish("shop", "127.0.0.31:3306").orThrow();
            node.publish("shop", "127.0.0.32:3306").orThrow();

            reader.close();
            await().atMost(Patience.seconds(20))
                    .untilAsserted(() -> assertThat(node.get("/v1/status")
                                    .orThrow()
                                    .path("problems")
                                    .findValuesAsText("name"))
                            .contains("audit-lines-lost"));
        }
    }
}
