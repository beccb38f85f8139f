package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.it.daemon.GroupBuilder;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Connections between nodes: TLS, rejected peers, and floods of connections. */
@Tag("raft")
class TransportIT {

    private static final String UNENCRYPTED_WARNING = "WARN .*(?i:encrypt).*raft\\.listen";
    private static final ObjectMapper JSON = new ObjectMapper();

    private static ObjectNode configuration(HeliographNode node) throws IOException {
        JsonNode read = JSON.readTree(Files.readString(node.configFile()));
        return (ObjectNode) read;
    }

    private static void write(HeliographNode node, String alias, String master) {
        node.publish(alias, master).orThrow();
    }

    @Test
    void when_nodes_use_tls_then_they_replicate_and_survive_a_killed_leader() {
        try (Certificates certificates = new Certificates();
                HeliographGroup group =
                        HeliographGroup.builder().tls(certificates).start()) {
            HeliographNode leader = group.awaitLeader();
            write(leader, "before", "127.0.0.21:3306");

            leader.kill9();
            HeliographNode next = group.awaitLeaderAmong(group.others(leader));
            write(next, "after", "127.0.0.22:3306");

            leader.start();
            await().atMost(DataCentres.SOON)
                    .until(() -> leader.get("/v1/clusters/after").status() == 200);
            assertThat(leader.get("/v1/clusters/before")
                            .orThrow()
                            .path("master")
                            .asText())
                    .isEqualTo("127.0.0.21:3306");
            assertThat(group.nodes())
                    .allSatisfy(node -> assertThat(node.log()).doesNotContainPattern(UNENCRYPTED_WARNING));
        }
    }

    /**
     * Starts a node that tries to connect to the members of {@code group}, and waits until both sides log the reason
     * why it is rejected.
     */
    private static void assertRejected(
            GroupBuilder rejected, HeliographGroup group, String nodeReason, String memberReason) throws IOException {
        try (HeliographGroup other = rejected.nodes("dc4").build()) {
            HeliographNode node = other.node("dc4");
            ObjectNode configuration = configuration(node);
            ObjectNode members = (ObjectNode) configuration.path("raft").path("members");
            members.setAll(
                    (ObjectNode) configuration(group.node("dc1")).path("raft").path("members"));
            Files.writeString(node.configFile(), configuration.toString());
            String before = group.node("dc1").log();

            node.start();

            // if the first handshake times out, the next line about that peer comes 30 s later
            Duration limit = DataCentres.SOON.plusSeconds(30);
            await().atMost(limit)
                    .untilAsserted(() -> assertThat(node.log()).containsPattern("WARN .*dc1.*" + nodeReason));
            await().atMost(limit)
                    .untilAsserted(() -> assertThat(group.node("dc1").log().substring(before.length()))
                            .containsPattern("WARN .*127\\.0\\.0\\.1.*" + memberReason));
            assertThat(node.requireStatus().path("hasQuorum").asBoolean()).isFalse();
            write(group.awaitLeader(), "unaffected", "127.0.0.23:3306");
        }
    }

    @Test
    void when_a_node_has_another_ca_or_group_or_no_tls_then_it_is_rejected_and_both_sides_log_the_reason()
            throws IOException {
        try (Certificates certificates = new Certificates();
                Certificates foreign = new Certificates();
                HeliographGroup group =
                        HeliographGroup.builder().tls(certificates).start()) {
            assertRejected(
                    HeliographGroup.builder().tls(foreign), group, "certificate.*raft\\.tls\\.ca", "certificate");
        }
        try (Certificates certificates = new Certificates();
                HeliographGroup group =
                        HeliographGroup.builder().tls(certificates).start()) {
            assertRejected(
                    HeliographGroup.builder().name("payments").tls(certificates),
                    group,
                    "another group, 'payments'",
                    "another group, 'payments'");
        }
        try (Certificates certificates = new Certificates();
                HeliographGroup group =
                        HeliographGroup.builder().tls(certificates).start()) {
            assertRejected(HeliographGroup.builder(), group, "TLS", "TLS");
        }
    }

    @Tag("standalone")
    @Test
    void when_a_certificate_file_is_missing_then_server_and_check_config_name_file_and_key() throws IOException {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").build()) {
            HeliographNode node = group.node("dc1");
            ObjectNode configuration = configuration(node);
            ((ObjectNode) configuration.path("raft"))
                    .putObject("tls")
                    .put("certificate", "nosuch.pem")
                    .put("key", "nosuch.key")
                    .put("ca", "nosuch-ca.pem");
            Files.writeString(node.configFile(), configuration.toString());
            Path missing = node.configFile().resolveSibling("nosuch.key");

            node.launch();

            assertThat(node.awaitExit()).isEqualTo(2);
            assertThat(node.log()).containsPattern("raft\\.tls\\.key: .*" + missing);
            assertThat(node.log().lines().filter(line -> line.startsWith("heliograph: ")))
                    .hasSize(3);
            assertThat(group.cli("check-config", "--config", node.configFile().toString())
                            .stderr())
                    .containsPattern("raft\\.tls\\.key: .*" + missing);
        }
    }

    @Tag("standalone")
    @Test
    void when_a_node_listens_without_tls_on_a_public_address_then_it_logs_a_warning() throws IOException {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").build()) {
            HeliographNode node = group.node("dc1");
            ObjectNode configuration = configuration(node);
            ObjectNode raft = (ObjectNode) configuration.path("raft");
            raft.put("tls", "none");
            raft.put("listen", raft.path("listen").asText().replace("127.0.0.1", "0.0.0.0"));
            Files.writeString(node.configFile(), configuration.toString());

            node.bootstrap();
            node.start();

            assertThat(node.log()).containsPattern(UNENCRYPTED_WARNING + " 0\\.0\\.0\\.0");
        }
    }

    @Test
    void when_every_raft_port_is_flooded_with_connections_then_the_leader_stays_and_accepts_writes() throws Exception {
        try (Certificates certificates = new Certificates();
                HeliographGroup group = HeliographGroup.builder()
                        .tls(certificates)
                        .electionTimeout(Duration.ofSeconds(2))
                        .start()) {
            HeliographNode leader = group.awaitLeader();
            write(leader, "flood", "127.0.0.20:3306");
            long term = term(leader);
            long descriptors = descriptors(leader);

            try (ConnectionFlood flood = new ConnectionFlood()) {
                for (HeliographNode node : group.nodes()) {
                    flood.start(configuration(node).path("raft").path("listen").asText());
                }
                int written = 0;
                while (flood.connections() < 3_000 || written < 100) {
                    write(leader, "flood", "127.0.0.21:" + (3000 + written % 2));
                    written++;
                }
                assertThat(descriptors(leader)).isLessThan(descriptors + 400);
            }

            assertThat(group.awaitLeader()).isEqualTo(leader);
            assertThat(term(leader)).isEqualTo(term);
            await().atMost(DataCentres.SOON).until(() -> descriptors(leader) < descriptors + 20);
        }
    }

    private static long term(HeliographNode node) {
        return node.requireStatus().path("term").asLong();
    }

    private static long descriptors(HeliographNode node) throws IOException {
        ProcessHandle process = ProcessHandle.current()
                .descendants()
                .filter(child -> child.info()
                        .commandLine()
                        .orElse("")
                        .contains(node.configFile().toString()))
                .findFirst()
                .orElseThrow();
        try (Stream<Path> open = Files.list(Path.of("/proc", Long.toString(process.pid()), "fd"))) {
            return open.count();
        }
    }
}
