package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.e2e.DataCentres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Adds and removes members under load, and rebuilds a group that lost its majority. */
@Tag("raft")
class MembersIT {

    /** Writes to a node without a pause until it is closed. */
    private static final class Writer implements AutoCloseable {
        final AtomicInteger acknowledged = new AtomicInteger();
        final List<String> failures = new CopyOnWriteArrayList<>();
        private final Thread thread;
        private volatile boolean stopped;

        Writer(HeliographNode node) {
            thread = new Thread(() -> {
                for (int i = 0; !stopped; i++) {
                    JsonResponse response = node.put("/v1/kv/load", Map.of("value", "v" + i));
                    if (response.status() == 200) {
                        acknowledged.incrementAndGet();
                    } else {
                        failures.add(response.status() + " " + response.body());
                    }
                }
            });
            thread.start();
        }

        @Override
        public void close() {
            stopped = true;
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @TempDir
    Path files;

    @Test
    void when_a_node_is_added_and_a_dead_one_removed_under_load_then_no_write_fails_and_the_new_one_votes()
            throws IOException {
        try (HeliographGroup group = HeliographGroup.builder()
                .nodes("dc1", "dc2", "dc3", "dc4")
                .electionTimeout(Duration.ofSeconds(3))
                .build()) {
            List<HeliographNode> three = start(group, "dc1", "dc2", "dc3");
            HeliographNode leader = group.awaitLeaderAmong(three);
            // a new group accepts no write before a majority has a vote
            await().atMost(DataCentres.SOON).until(() -> voters(leader).size() == 3);
            HeliographNode dead = three.stream()
                    .filter(node -> !node.equals(leader))
                    .findFirst()
                    .orElseThrow();
            HeliographNode fourth = group.node("dc4");
            JsonNode address =
                    configuration(fourth).path("raft").path("members").path("dc4");
            try (Writer writer = new Writer(leader)) {
                run(
                        leader,
                        "member",
                        "add",
                        "dc4",
                        "--raft",
                        address.path("raft").asText(),
                        "--http",
                        address.path("http").asText());
                fourth.start();
                await().atMost(DataCentres.SOON).until(() -> voters(leader).contains("dc4"));
                dead.kill9();
                run(leader, "member", "remove", dead.id());
                await().atMost(DataCentres.SOON)
                        .untilAsserted(() -> assertThat(voters(fourth))
                                .doesNotContain(dead.id())
                                .hasSize(3));
                int before = writer.acknowledged.get();
                await().atMost(DataCentres.SOON).until(() -> writer.acknowledged.get() > before + 20);

                assertThat(writer.failures).isEmpty();
            }
            dead.start();
            await().atMost(DataCentres.SOON)
                    .until(() -> dead.get("/v1/node")
                            .body()
                            .path("standing")
                            .asText()
                            .equals("removed"));
            assertThat(dead.put("/v1/kv/x", Map.of("value", "y"))
                            .body()
                            .path("detail")
                            .asText())
                    .contains("removed");
        }
    }

    @Test
    void when_a_node_is_wiped_twice_then_the_same_leader_admits_it_twice() {
        // a busy machine must not change the leader
        try (HeliographGroup group =
                HeliographGroup.builder().electionTimeout(Duration.ofSeconds(3)).start()) {
            HeliographNode leader = group.awaitLeader();
            HeliographNode wiped = group.others(leader).get(0);
            for (int round = 1; round <= 2; round++) {
                for (int i = 0; i < 10; i++) {
                    leader.put("/v1/clusters/c" + round + i, Map.of("master", "127.0.0.21:3306"))
                            .orThrow();
                }
                leader.post("/v1/snapshots", Map.of()).orThrow();
                wiped.kill9();
                wiped.wipeData();
                wiped.start();
                String last = "/v1/clusters/c" + round + 9;
                await().atMost(DataCentres.SOON).until(() -> wiped.get(last).status() == 200);
                await().atMost(DataCentres.SOON).until(() -> voters(leader).size() == 3);
            }
            assertThat(group.awaitLeader()).isEqualTo(leader);
            group.awaitSameState();
        }
    }

    @Test
    void when_a_majority_is_lost_then_a_survivor_bootstraps_a_new_group_that_supersedes_the_old_one()
            throws IOException {
        try (HeliographGroup group = HeliographGroup.builder().start()) {
            HeliographNode survivor = group.awaitLeader();
            List<HeliographNode> lost = group.others(survivor);
            long before = survivor.put("/v1/clusters/kept", Map.of("master", "127.0.0.21:3306"))
                    .orThrow()
                    .path("revision")
                    .asLong();
            Path saved = files.resolve("saved");
            run(survivor, "snapshot", "save", saved.toString());
            group.nodes().forEach(HeliographNode::kill9);
            lost.get(0).wipeData();

            String config = survivor.configFile().toString();
            CliResult wrong =
                    group.cli("snapshot", "restore", "--config", config, "--survivor", "--abandon-group", "other");
            assertThat(wrong.exitCode()).isEqualTo(2);
            assertThat(group.cli("snapshot", "restore", "--config", config, "--survivor")
                            .exitCode())
                    .isEqualTo(2);
            CliResult restored =
                    group.cli("snapshot", "restore", "--config", config, "--survivor", "--abandon-group", "orders");
            assertThat(restored.exitCode()).as(restored.stderr()).isZero();
            assertThat(restored.stdout()).containsPattern("epoch\\W+2\\b").contains("raft.before-1");

            survivor.start();
            await().atMost(DataCentres.SOON)
                    .until(() -> survivor.get("/v1/clusters/kept").status() == 200);
            long after = survivor.put("/v1/clusters/fresh", Map.of("master", "127.0.0.22:3306"))
                    .orThrow()
                    .path("revision")
                    .asLong();
            assertThat(after >> 40)
                    .as("one epoch for the restored state, and one for the new writes of the group")
                    .isEqualTo((before >> 40) + 2);

            for (HeliographNode node : lost) {
                JsonNode address =
                        configuration(survivor).path("raft").path("members").path(node.id());
                run(
                        survivor,
                        "member",
                        "add",
                        node.id(),
                        "--raft",
                        address.path("raft").asText(),
                        "--http",
                        address.path("http").asText());
            }
            lost.get(0).start();
            await().atMost(DataCentres.SOON)
                    .until(() -> lost.get(0).get("/v1/clusters/fresh").status() == 200);
            // the other node restarts with its old data, and must detect that its group was superseded
            lost.get(1).start();
            await().atMost(DataCentres.SOON)
                    .until(() -> lost.get(1)
                            .get("/v1/node")
                            .body()
                            .path("standing")
                            .asText()
                            .equals("superseded"));
            assertThat(lost.get(1).log()).doesNotContain("each has writes");
            lost.get(1).terminate();
            lost.get(1).wipeData();
            lost.get(1).start();
            await().atMost(DataCentres.SOON).until(() -> voters(survivor).size() == 3);
            group.awaitSameState();

            inspectAndRestore(group, saved);
        }
    }

    /** Restores the saved snapshot on a node: rejected while it has a log, accepted after a wipe. */
    private static void inspectAndRestore(HeliographGroup group, Path saved) throws IOException {
        CliResult inspected = group.cli("snapshot", "inspect", saved.toString(), "--group", "orders");
        assertThat(inspected.stdout()).containsPattern("epoch +1\\b").containsPattern("clusters +1\\b");
        HeliographNode node = group.nodes().iterator().next();
        group.nodes().forEach(HeliographNode::kill9);
        String[] restore = {
            "snapshot",
            "restore",
            "--config",
            node.configFile().toString(),
            "--snapshot",
            saved.toString(),
            "--abandon-group",
            "orders"
        };
        CliResult rejected = group.cli(restore);
        assertThat(rejected.exitCode()).isNotZero();
        assertThat(rejected.stderr()).contains(node.dataDir().resolve("raft") + " ");
        node.wipeData();
        assertThat(group.cli(restore).exitCode()).isZero();
        node.start();
        await().atMost(DataCentres.SOON)
                .until(() -> node.get("/v1/clusters/kept").status() == 200);
        assertThat(node.get("/v1/clusters/fresh").status()).isEqualTo(404);

        byte[] bytes = Files.readAllBytes(saved);
        bytes[bytes.length / 2] ^= 1;
        Files.write(saved, bytes);
        CliResult damaged = group.cli("snapshot", "inspect", saved.toString(), "--group", "orders");
        assertThat(damaged.exitCode()).isEqualTo(1);
        assertThat(damaged.stderr()).contains(saved.toString(), "checksum");
    }

    /** Starts some of the nodes as a group. */
    private static List<HeliographNode> start(HeliographGroup group, String... ids) throws IOException {
        List<HeliographNode> nodes = Arrays.stream(ids).map(group::node).toList();
        for (HeliographNode node : nodes) {
            ObjectNode configuration = configuration(node);
            ((ObjectNode) configuration.path("raft").path("members")).retain(ids);
            Files.writeString(node.configFile(), configuration.toString());
        }
        nodes.get(0).bootstrap();
        nodes.forEach(HeliographNode::launch);
        nodes.forEach(HeliographNode::awaitLive);
        return nodes;
    }

    private static ObjectNode configuration(HeliographNode node) throws IOException {
        return (ObjectNode) new ObjectMapper().readTree(Files.readString(node.configFile()));
    }

    private static List<String> voters(HeliographNode node) {
        return StreamSupport.stream(node.get("/v1/members").body().spliterator(), false)
                .filter(member -> member.path("voting").asBoolean())
                .map(member -> member.path("id").asText())
                .toList();
    }

    private static void run(HeliographNode node, String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.add("--endpoint");
        all.add(node.httpUri().toString());
        CliResult result = Distribution.cli(all);
        assertThat(result.exitCode()).as(result.stderr()).isZero();
    }
}
