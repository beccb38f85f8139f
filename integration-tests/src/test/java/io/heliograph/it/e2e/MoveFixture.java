package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.SharedGroup;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Three MariaDB servers, whose master three nodes can move. Numbers begin with 1, the first master. */
abstract class MoveFixture {

    static final Duration SOON = Patience.seconds(30);

    @RegisterExtension
    static final SharedGroup NODES = new SharedGroup(() -> HeliographGroup.builder()
            .topology(Map.of(
                    "interval",
                    "1s",
                    "mysql",
                    MariaDbReplicas.login(MariaDbReplicas.OBSERVER),
                    "clusters",
                    Map.of("orders", Map.of("moves", MariaDbReplicas.login(MariaDbReplicas.MOVER))),
                    "replication",
                    MariaDbReplicas.replicationLogin())));

    @TempDir
    Path directory;

    MariaDbReplicas databases;
    HeliographGroup group;

    @BeforeEach
    void start() throws Exception {
        databases = MariaDbReplicas.start(3);
        for (int i = 1; i <= 3; i++) {
            databases.createMover(i);
        }
        databases.createApplication();
        group = NODES.get();
        group.awaitLeader()
                .put("/v1/clusters/orders", Map.of("master", address(1)))
                .orThrow();
        group.awaitLeader()
                .put("/v1/clusters/orders/watch", Map.of("servers", addresses()))
                .orThrow();
    }

    @AfterEach
    void stop() {
        databases.close();
    }

    String address(int number) {
        return databases.server(number).address();
    }

    List<String> addresses() {
        return IntStream.rangeClosed(1, 3).mapToObj(this::address).toList();
    }

    Connection connect(int number) throws SQLException {
        return DriverManager.getConnection(
                databases.server(number).jdbcUrl(),
                databases.server(number).user(),
                databases.server(number).password());
    }

    String ask(int number, String sql) throws SQLException {
        try (Connection connection = connect(number);
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(sql)) {
            return result.next() ? result.getString(1) : "";
        }
    }

    WritingApplication application() throws SQLException {
        return WritingApplication.start(IntStream.rangeClosed(1, 3)
                .mapToObj(number -> databases.server(number).jdbcUrl())
                .toList());
    }

    JsonNode watch() {
        return watch(group.awaitLeader());
    }

    static JsonNode watch(HeliographNode node) {
        return node.get("/v1/clusters/orders/watch").body();
    }

    int master() {
        return addresses().indexOf(watch().path("master").asText()) + 1;
    }

    JsonResponse move(Map<String, Object> body) {
        return group.awaitLeader().post("/v1/clusters/orders/switch", body);
    }

    /** What prevents a move. */
    String problems(Map<String, Object> wish) {
        return move(wish).body().path("problems").toString();
    }

    void awaitEnd(HeliographNode node) {
        await("the end of the move").atMost(SOON).untilAsserted(() -> assertThat(
                        watch(node).path("move").path("phase").asText("done"))
                .as(() -> watch(node) + node.lastLines())
                .isEqualTo("done"));
    }

    void replicateSemiSynchronously() throws SQLException {
        databases.run(
                1,
                "set global rpl_semi_sync_master_timeout = 86400000",
                "set global rpl_semi_sync_master_wait_point = 'AFTER_SYNC'",
                "set global rpl_semi_sync_master_enabled = 1");
        for (int i = 2; i <= 3; i++) {
            databases.run(
                    i,
                    "set global slave_net_timeout = 4",
                    "set global rpl_semi_sync_slave_enabled = 1",
                    "stop slave",
                    "change master to master_heartbeat_period = 2",
                    "start slave");
        }
    }
}
