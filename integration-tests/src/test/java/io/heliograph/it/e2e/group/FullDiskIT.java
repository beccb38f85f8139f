package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.SmallDisk;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node with a full disk exits with an error message and loses nothing. */
@Tag("raft")
class FullDiskIT {

    private static final int DISK_MEGABYTES = 64;

    private static void submit(HeliographGroup group, HeliographNode except, String alias) {
        group.awaitLeaderAmong(group.others(except))
                .publish(alias, "127.0.0.21:3306")
                .orThrow();
    }

    /** Writes 3 MB to the log: more than it has reserved, and more than a restart frees. */
    private static void fillLog(HeliographGroup group, HeliographNode except) {
        for (int i = 0; i < 50; i++) {
            group.awaitLeaderAmong(group.others(except))
                    .put("/v1/kv/filler", Map.of("value", i + "x".repeat(60_000)))
                    .orThrow();
        }
    }

    private static void awaitCluster(HeliographNode node, String alias) {
        await().atMost(DataCentres.SOON)
                .until(() -> node.get("/v1/clusters/" + alias).status() == 200);
    }

    /** Checks exit code 10, an error message that names the directory, and that there is no stack trace. */
    private static void assertDiskFull(HeliographNode node) {
        assertThat(node.awaitExit()).as(node::lastLines).isEqualTo(10);
        assertThat(node.log().lines().filter(line -> line.startsWith("heliograph: ")))
                .last()
                .asString()
                .contains(node.dataDir().toString(), "No space left on device");
        assertThat(node.log()).doesNotContain("\tat ");
    }

    @Test
    void when_a_disk_is_full_then_the_node_exits_with_10_and_loses_nothing_and_the_others_continue()
            throws IOException {
        try (HeliographGroup group = HeliographGroup.builder().start()) {
            HeliographNode node = group.others(group.awaitLeader()).get(0);
            node.kill9();
            // the node starts with an empty disk, and the leader admits it again
            try (SmallDisk disk = SmallDisk.mount(node.dataDir(), DISK_MEGABYTES)) {
                node.start();
                fillLog(group, node);
                submit(group, node, "before");
                awaitCluster(node, "before");

                disk.fill(0);
                submit(group, node, "meanwhile");
                fillLog(group, node);
                assertDiskFull(node);

                disk.fill(0);
                node.launch();
                assertDiskFull(node);

                disk.free();
                node.start();
                awaitCluster(node, "meanwhile");
                group.awaitSameState();
                node.kill9();
            }
        }
    }

    @Test
    void when_a_command_starts_on_a_full_or_read_only_disk_then_one_error_names_the_directory_and_the_next_step()
            throws IOException {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").start()) {
            HeliographNode node = group.awaitLeader();
            node.kill9();
            String config = node.configFile().toString();
            String data = node.dataDir().toString();
            try (SmallDisk disk = SmallDisk.mount(node.dataDir(), DISK_MEGABYTES)) {
                disk.fill(0);
                assertOneError(group.cli("bootstrap", "--config", config), data, "free some space");
                assertOneError(
                        group.cli("init", "--group", "g", "--directory", data + "/g", "dc1=127.0.0.1"),
                        data,
                        "free some space");
                assertThat(node.dataDir().resolve("g")).doesNotExist();
                disk.free();
                node.bootstrap();

                // enough for the small files, but not for SQLite's native library
                disk.fill(1);
                assertOneError(group.cli("server", "--config", config), data, "free some space");
                disk.free();
                disk.setReadOnly(true);
                assertOneError(
                        group.cli("snapshot", "restore", "--config", config, "--survivor", "--abandon-group", "orders"),
                        data,
                        "mount it read-write");
            }
        }
    }

    private static void assertOneError(CliResult result, String directory, String advice) {
        assertThat(result.exitCode()).as(result.toString()).isEqualTo(10);
        assertThat(result.stderr().lines().filter(line -> !line.contains(" WARN ")))
                .singleElement()
                .asString()
                .contains(directory, advice);
    }
}
