package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three nodes, and a plain HTTP client whose write is held up on a node's machine, or between two nodes. */
@Tag("raft")
class LateWritesIT {
    private static final Duration SOON = Patience.seconds(30);

    private static HeliographGroup group;

    @BeforeAll
    static void start() {
        group = HeliographGroup.builder()
                .nodes("dc1", "dc2", "dc3")
                .withRaftRelays()
                .start();
        group.awaitNewestFormats();
    }

    @AfterAll
    static void stop() {
        group.close();
    }

    /** The kernel takes the request, even while the node is frozen. */
    private static Socket send(HeliographNode node, String alias, String master) throws IOException {
        String body = "{\"master\":\"" + master + "\"}";
        Socket socket = new Socket(node.httpUri().getHost(), node.httpUri().getPort());
        socket.setSoTimeout((int) SOON.toMillis());
        socket.getOutputStream()
                .write(("PUT /v1/clusters/" + alias + "/master HTTP/1.1\r\nHost: "
                                + node.httpUri().getAuthority()
                                + "\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: "
                                + body.length() + "\r\n\r\n" + body)
                        .getBytes(StandardCharsets.UTF_8));
        return socket;
    }

    private static String statusLine(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .findFirst()
                .orElseThrow();
    }

    private static void register(HeliographNode node, String alias) {
        node.put("/v1/clusters/" + alias, Map.of("master", "10.1.0.1:3306")).orThrow();
        group.awaitSameState();
    }

    private static String master(HeliographNode node, String alias) {
        return node.get("/v1/clusters/" + alias + "?consistent=true")
                .body()
                .path("master")
                .asText();
    }

    private static void holdFor(Duration time, HeliographNode leader, String alias, String master) {
        await().during(time).atMost(SOON).until(() -> master(leader, alias).equals(master));
    }

    @Test
    void when_a_frozen_node_reads_a_write_after_a_later_one_then_the_later_master_stays() throws IOException {
        for (Duration freeze : List.of(Duration.ofMillis(500), Duration.ofSeconds(2))) {
            String alias = "frozen-" + freeze.toMillis();
            HeliographNode leader = group.awaitLeader();
            HeliographNode frozen = group.others(leader).get(0);
            register(leader, alias);
            frozen.pause();
            try (Socket stale = send(frozen, alias, "10.1.0.2:3306")) {
                leader.publish(alias, "10.1.0.3:3306").orThrow();
                holdFor(freeze, leader, alias, "10.1.0.3:3306");
                frozen.resume();

                assertThat(statusLine(stale)).containsAnyOf("409", "503");
            }
            assertThat(master(leader, alias)).isEqualTo("10.1.0.3:3306");
        }
    }

    @Test
    void when_a_thawed_node_says_that_it_is_ready_then_it_takes_a_write() {
        HeliographNode leader = group.awaitLeader();
        HeliographNode frozen = group.others(leader).get(0);
        register(leader, "thawed");
        frozen.pause();
        holdFor(Duration.ofMillis(1_500), leader, "thawed", "10.1.0.1:3306");
        frozen.resume();

        await().pollInterval(Duration.ofMillis(10))
                .atMost(SOON)
                .until(() -> frozen.get("/health/ready").status() == 200);

        frozen.publish("thawed", "10.1.0.2:3306").orThrow();
        assertThat(master(leader, "thawed")).isEqualTo("10.1.0.2:3306");
    }

    @Test
    void when_a_partition_holds_up_a_forwarded_write_then_the_later_master_stays() throws IOException {
        HeliographNode leader = group.awaitLeader();
        HeliographNode away = group.others(leader).get(1);
        register(leader, "forwarded");
        group.freeze(away.id());
        try (Socket stale = send(away, "forwarded", "10.1.0.2:3306")) {
            holdFor(Duration.ofMillis(500), leader, "forwarded", "10.1.0.1:3306");
            leader.publish("forwarded", "10.1.0.3:3306").orThrow();
            group.healAll();

            assertThat(statusLine(stale)).containsAnyOf("409", "504");
        }
        holdFor(Duration.ofSeconds(2), group.awaitLeader(), "forwarded", "10.1.0.3:3306");
    }
}
