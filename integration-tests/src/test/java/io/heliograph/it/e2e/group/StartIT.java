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
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.ProcessHost;
import io.heliograph.it.servers.TestDirectory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Starts groups of one and five nodes, and checks starts that must fail with an exit code and a one-line message. */
@Tag("raft")
class StartIT {

    /** Reads the configuration, which {@link HeliographGroup} writes as JSON, a subset of YAML. */
    private static ObjectNode configuration(HeliographNode node) throws IOException {
        JsonNode read = new ObjectMapper().readTree(Files.readString(node.configFile()));
        return (ObjectNode) read;
    }

    private static void change(HeliographNode node, ObjectNode configuration) throws IOException {
        Files.writeString(node.configFile(), configuration.toString());
    }

    /** Starts a node that must exit, and returns its only error message. */
    private static String startError(HeliographNode node, int exitCode) {
        node.launch();
        assertThat(node.awaitExit()).as(node::lastLines).isEqualTo(exitCode);
        List<String> ours = node.log()
                .lines()
                .filter(line -> line.startsWith("heliograph: "))
                .toList();
        assertThat(ours).as(node::lastLines).hasSize(1);
        assertThat(node.log()).doesNotContain("\tat ");
        return ours.get(0);
    }

    @Tag("standalone")
    @Test
    void when_a_group_has_one_node_then_it_keeps_acknowledged_writes_after_a_kill() {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").start()) {
            HeliographNode node = group.awaitLeader();
            node.put("/v1/clusters/alone", Map.of("master", "127.0.0.21:3306")).orThrow();

            node.kill9();
            node.start();
            await().atMost(DataCentres.SOON)
                    .until(() -> node.get("/health/ready").status() == 200);

            assertThat(node.get("/v1/clusters/alone").orThrow().path("master").asText())
                    .isEqualTo("127.0.0.21:3306");
        }
    }

    @Test
    void when_two_of_five_nodes_are_dead_then_the_others_accept_writes() {
        try (HeliographGroup group = HeliographGroup.builder()
                .nodes("dc1", "dc2", "dc3", "dc4", "dc5")
                .electionTimeout(Duration.ofMillis(1500))
                .start()) {
            List<HeliographNode> nodes = List.copyOf(group.nodes());
            nodes.get(0).kill9();
            nodes.get(1).kill9();
            List<HeliographNode> alive = nodes.subList(2, 5);
            HeliographNode leader = group.awaitLeaderAmong(alive);

            leader.put("/v1/clusters/five", Map.of("master", "127.0.0.21:3306")).orThrow();

            for (HeliographNode node : alive) {
                await().atMost(DataCentres.SOON)
                        .until(() -> node.get("/v1/clusters/five").status() == 200);
            }
        }
    }

    @Tag("standalone")
    @Test
    void when_the_configuration_is_invalid_then_every_message_names_file_line_and_key() throws IOException {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").build()) {
            HeliographNode node = group.node("dc1");
            ObjectNode configuration = configuration(node);
            configuration.put("groop", "orders").remove("group");
            change(node, configuration);

            node.launch();

            assertThat(node.awaitExit()).isEqualTo(2);
            assertThat(node.log())
                    .contains("heliograph: " + node.configFile() + ":1: group: ")
                    .containsPattern("groop: .*'group'");
            assertThat(node.dataDir()).doesNotExist();
        }
    }

    @Tag("standalone")
    @Test
    void when_the_node_accepts_requests_then_systemd_is_notified() throws IOException {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").build();
                TestDirectory path = TestDirectory.create("path")) {
            HeliographNode node = group.node("dc1");
            node.bootstrap();
            Path notified = path.path().resolve("notified");
            Path command = path.path().resolve("systemd-notify");
            Files.writeString(command, "#!/bin/sh\necho \"$@\" >" + notified + "\n");
            Files.setPosixFilePermissions(command, PosixFilePermissions.fromString("rwx------"));
            List<String> server = List.of(
                    "env",
                    "NOTIFY_SOCKET=/run/systemd/notify",
                    "PATH=" + path.path() + ":" + System.getenv("PATH"),
                    Distribution.script().toString(),
                    "server",
                    "--config",
                    node.configFile().toString());
            ProcessHost process = new ProcessHost(TestDirectory.create("server"), server);
            process.start();
            try {
                await().atMost(DataCentres.SOON)
                        .until(() -> Files.exists(notified)
                                && Files.readString(notified).equals("--ready\n"));
                assertThat(node.get("/health/live").status()).isEqualTo(200);
            } finally {
                process.close();
            }
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(node.dataDir())))
                    .isEqualTo("rwx------");
            assertThat(PosixFilePermissions.toString(
                            Files.getPosixFilePermissions(node.dataDir().resolve("node.json"))))
                    .isEqualTo("rw-------");
        }
    }

    @Tag("standalone")
    @Test
    void when_a_port_is_in_use_then_the_message_names_the_key_and_nothing_is_written() throws IOException {
        for (String section : List.of("http", "raft")) {
            try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").build();
                    ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
                HeliographNode node = group.node("dc1");
                ObjectNode configuration = configuration(node);
                String address = "127.0.0.1:" + taken.getLocalPort();
                ((ObjectNode) configuration.path(section)).put("listen", address);
                change(node, configuration);

                assertThat(startError(node, 1)).contains(section + ".listen", address);
                assertThat(node.dataDir()).doesNotExist();
            }
        }
    }

    @Tag("standalone")
    @Test
    void when_the_data_directory_is_in_use_or_belongs_to_another_node_then_the_message_names_it() throws IOException {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").start();
                HeliographGroup other =
                        HeliographGroup.builder().name("payments").nodes("dc9").build()) {
            HeliographNode owner = group.awaitLeader();
            HeliographNode intruder = other.node("dc9");
            ObjectNode configuration = configuration(intruder);
            ((ObjectNode) configuration.path("node"))
                    .put("data-dir", owner.dataDir().toString());
            change(intruder, configuration);

            assertThat(startError(intruder, 1)).contains(owner.dataDir().toString(), "in use");
            owner.terminate();
            assertThat(secondStartError(intruder)).contains("dc1", "orders", "dc9", "payments");
        }
    }

    private static String secondStartError(HeliographNode node) {
        node.launch();
        assertThat(node.awaitExit()).isEqualTo(1);
        return node.log().lines().reduce((first, last) -> last).orElse("");
    }

    @Tag("standalone")
    @Test
    void when_the_data_directory_is_from_an_earlier_build_then_the_server_exits_with_13_and_creates_nothing()
            throws IOException {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").build()) {
            HeliographNode node = group.node("dc1");
            Path identity = Files.createDirectories(node.dataDir()).resolve("node.json");
            String earlier = "{\"cluster\":\"orders\",\"id\":\"dc1\",\"format\":3}";
            Files.writeString(identity, earlier);

            assertThat(startError(node, 13)).contains(node.dataDir().toString(), "is not supported");
            assertThat(node.dataDir().toFile().list()).containsExactly("node.json");
            assertThat(identity).hasContent(earlier);
        }
    }

    @Tag("standalone")
    @Test
    void when_the_snapshot_is_damaged_then_the_server_exits_with_10_and_names_the_file() throws IOException {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").start()) {
            HeliographNode node = group.awaitLeader();
            node.put("/v1/clusters/damaged", Map.of("master", "127.0.0.21:3306"))
                    .orThrow();
            node.post("/v1/snapshots", Map.of()).orThrow();
            node.kill9();
            Path snapshot = node.dataDir().resolve("raft/snapshot");
            byte[] bytes = Files.readAllBytes(snapshot);
            bytes[100] ^= 1;
            Files.write(snapshot, bytes);

            assertThat(startError(node, 10)).contains(snapshot.toString(), "checksum");
            assertThat(Files.readAllBytes(snapshot)).isEqualTo(bytes);
        }
    }

    @Tag("standalone")
    @Test
    void when_a_node_is_empty_and_only_knows_itself_then_it_exits_with_12_until_it_is_bootstrapped_once()
            throws IOException {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").build()) {
            HeliographNode node = group.node("dc1");
            assertThat(startError(node, 12)).contains("'heliograph bootstrap'");

            node.bootstrap();
            node.start();
            group.awaitLeader();
            node.terminate();

            CliResult again =
                    group.cli("bootstrap", "--config", node.configFile().toString());
            assertThat(again.exitCode()).isZero();
            assertThat(again.stdout()).startsWith("unchanged: ").hasLineCount(1);
        }
    }

    @Test
    void when_another_member_has_a_group_then_bootstrap_is_rejected_and_the_empty_node_joins() {
        try (HeliographGroup group = HeliographGroup.builder().start()) {
            HeliographNode wiped = group.others(group.awaitLeader()).get(0);
            wiped.kill9();
            wiped.wipeData();

            CliResult rejected =
                    group.cli("bootstrap", "--config", wiped.configFile().toString());

            assertThat(rejected.exitCode()).isEqualTo(1);
            assertThat(rejected.stderr()).contains("belongs to a group already; start " + wiped.id());
            wiped.start();
            group.awaitSameState();
        }
    }

    @Test
    void when_the_leader_is_stopped_then_it_transfers_leadership_first() {
        try (HeliographGroup group = HeliographGroup.builder().start()) {
            HeliographNode leader = group.awaitLeader();

            assertThat(leader.terminate()).isIn(0, 143);

            assertThat(leader.log()).containsPattern("Leadership transferred to dc[1-3]");
            HeliographNode next = group.awaitLeaderAmong(group.others(leader));
            next.put("/v1/clusters/handed", Map.of("master", "127.0.0.21:3306")).orThrow();
        }
    }
}
