package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.NoResponseException;
import io.heliograph.it.daemon.PreviousVersion;
import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.TestDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Replaces the program of each node, one by one, as an operator does. */
class UpgradeIT {

    /** Longer than two checks of the leader. */
    private static final Duration SEVERAL_CHECKS = Duration.ofSeconds(5);

    private static final TestDirectory DIRECTORY = TestDirectory.create("upgrade");
    private static final Path PREVIOUS = DIRECTORY.path().resolve("previous");

    @BeforeAll
    static void build() throws IOException {
        PreviousVersion.create(PREVIOUS);
    }

    @AfterAll
    static void delete() {
        DIRECTORY.close();
    }

    private static Path installations(Path version) throws IOException {
        Path installations = Files.createTempDirectory(DIRECTORY.path(), "installations");
        for (String id : List.of("dc1", "dc2", "dc3")) {
            Files.createSymbolicLink(installations.resolve(id), version);
        }
        return installations;
    }

    private static void install(Path version, Path installations, HeliographNode node) throws IOException {
        if (node.isRunning()) {
            assertThat(node.terminate()).isEqualTo(143);
        }
        Files.delete(installations.resolve(node.id()));
        Files.createSymbolicLink(installations.resolve(node.id()), version);
    }

    private static JsonResponse failover(HeliographNode node, int generation) {
        return node.post(
                "/v1/clusters/orders/failover",
                Map.of("master", "127.0.0." + generation + ":3306", "generation", generation));
    }

    private static void awaitLevel(HeliographGroup group, int level) {
        await().atMost(DataCentres.SOON)
                .untilAsserted(() -> assertThat(group.nodes()).allSatisfy(node -> assertThat(
                                node.requireStatus().path("formatLevel").asInt())
                        .isEqualTo(level)));
    }

    private static void assertLevelStays(HeliographGroup group, HeliographNode leader, String cause) {
        await().during(SEVERAL_CHECKS).atMost(SEVERAL_CHECKS.multipliedBy(2)).untilAsserted(() -> assertThat(
                        leader.requireStatus().path("formatLevel").asInt())
                .isEqualTo(1));
        assertThat(failover(leader, 9).status()).isEqualTo(503);
        assertThat(group.cli("status", "--endpoint", leader.httpUri().toString())
                        .stdout())
                .contains("upgrade not complete: " + cause + "; format level 1 of " + PreviousVersion.newestLevel());
    }

    @Test
    void when_nodes_are_upgraded_one_by_one_then_writes_go_on_and_the_new_format_waits_for_the_last_node()
            throws Exception {
        Path installations = installations(PREVIOUS);
        try (HeliographGroup group =
                        HeliographGroup.builder().installedIn(installations).start();
                Load load = new Load(group)) {
            HeliographNode last = group.awaitLeader();
            last.put("/v1/clusters/orders", Map.of("master", "127.0.0.1:3306")).orThrow();
            for (HeliographNode node : group.others(last)) {
                install(Distribution.home(), installations, node);
                node.start();
                load.awaitMore();
            }

            HeliographNode leader = group.others(last).get(0);
            leader.post("/v1/leader", Map.of("to", leader.id())).orThrow();
            assertLevelStays(group, leader, last.id() + " has version " + PreviousVersion.NUMBER);
            assertThat(last.terminate()).isEqualTo(143);
            assertLevelStays(group, leader, last.id() + " does not respond");
            last.start();
            load.awaitMore();

            install(Distribution.home(), installations, last);
            last.start();
            awaitLevel(group, PreviousVersion.newestLevel());
            assertThat(failover(last, 7).status()).isEqualTo(200);
            assertThat(failover(leader, 6).status()).isEqualTo(409);
            last.post("/v1/leader", Map.of("to", last.id())).orThrow();
            assertThat(failover(leader, 8).status()).isEqualTo(200);
            load.awaitMore();
            load.finish();
            group.awaitSameState();
        }
    }

    private static Path byHttp() throws IOException {
        Path version = DIRECTORY.path().resolve("by-http");
        if (!Files.exists(version)) {
            PreviousVersion.createByHttp(version);
        }
        return version;
    }

    private static void run(MariaDbServer server, String... statements) throws SQLException {
        try (Connection connection = DriverManager.getConnection(server.jdbcUrl(), server.user(), server.password());
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                statement.execute(each);
            }
        }
    }

    /** A cluster has no condition before its servers were observed, too. */
    private static void awaitEligible(HeliographGroup group) {
        await("an eligible replica").atMost(DataCentres.SOON).until(() -> group.awaitLeader()
                .get("/v1/clusters/orders/watch")
                .body()
                .findValuesAsText("eligible")
                .contains("true"));
    }

    private static void awaitWatch(HeliographGroup group, String field, String value) {
        await(field + " " + value).atMost(DataCentres.SOON).untilAsserted(() -> {
            JsonNode watch =
                    group.awaitLeader().get("/v1/clusters/orders/watch").body();
            assertThat(watch.path(field).asText()).as(watch::toString).isEqualTo(value);
        });
    }

    @Tag("long")
    @Test
    void when_nodes_are_upgraded_then_they_still_know_the_servers_of_a_watched_cluster() throws Exception {
        Path password = Files.writeString(DIRECTORY.path().resolve("password"), "only-for-tests\n");
        Path installations = installations(byHttp());
        try (MariaDbServer one = MariaDbServer.start("--server-id=1", "--log-bin", "--log-slave-updates");
                MariaDbServer two = MariaDbServer.start("--server-id=2", "--log-bin", "--log-slave-updates");
                HeliographGroup group = HeliographGroup.builder()
                        .installedIn(installations)
                        .topology(Map.of(
                                "interval",
                                "1s",
                                "mysql",
                                Map.of("user", one.user(), "password-file", password.toString())))
                        .start()) {
            run(two, "reset master", "set global read_only = 1");
            run(
                    two,
                    "change master to master_host='127.0.0.1', master_port=%s, master_user='%s', master_password='%s', master_use_gtid=slave_pos"
                            .formatted(one.address().split(":")[1], one.user(), one.password()),
                    "start slave");
            awaitLevel(group, 2);
            group.awaitLeader()
                    .put("/v1/clusters/orders", Map.of("master", one.address()))
                    .orThrow();
            group.awaitLeader()
                    .put("/v1/clusters/orders/watch", Map.of("servers", List.of(one.address(), two.address())))
                    .orThrow();
            awaitWatch(group, "condition", "none");
            awaitEligible(group);
            HeliographNode last = group.awaitLeader();
            List<HeliographNode> order = new ArrayList<>(group.others(last));
            order.add(last);
            for (HeliographNode upgraded : order) {
                install(Distribution.home(), installations, upgraded);
                upgraded.start();
            }
            awaitLevel(group, PreviousVersion.newestLevel());
            awaitWatch(group, "condition", "none");
            awaitEligible(group);
            one.stop();
            awaitWatch(group, "condition", "master-gone");
            run(two, "stop slave", "set global read_only = 0");
            awaitWatch(group, "master", two.address());
            group.awaitSameState();
        }
    }

    /** The nodes of that version forward writes by HTTP, and do not know requests over the Raft connections. */
    @Test
    void when_nodes_that_forward_by_http_are_upgraded_then_every_node_takes_writes_all_the_time() throws Exception {
        Path installations = installations(byHttp());
        try (TestCredentials credentials = new TestCredentials().withNodeTokens();
                HeliographGroup group = HeliographGroup.builder()
                        .withAuthentication(credentials)
                        .installedIn(installations)
                        .start();
                Load load = new Load(group)) {
            HeliographNode last = group.awaitLeader();
            int generation = 1;
            last.put("/v1/clusters/orders", Map.of("master", "127.0.0.1:3306")).orThrow();
            // earlier, the group has no generations
            awaitLevel(group, 2);
            List<HeliographNode> order = new ArrayList<>(group.others(last));
            order.add(last);
            for (HeliographNode upgraded : order) {
                install(Distribution.home(), installations, upgraded);
                upgraded.start();
                await().atMost(DataCentres.SOON)
                        .until(() -> upgraded.get("/health/ready").status() == 200);
                for (HeliographNode node : group.nodes()) {
                    JsonResponse response = failover(node, ++generation);
                    assertThat(response.status())
                            .as("%s writes after the upgrade of %s: %s", node.id(), upgraded.id(), response.body())
                            .isEqualTo(200);
                }
                load.awaitMore();
            }
            load.finish();
            group.awaitSameState();
        }
    }

    @Tag("long")
    @Test
    void when_the_new_format_is_in_use_then_an_old_node_stops_and_the_group_and_the_data_are_unchanged()
            throws Exception {
        Path installations = installations(Distribution.home());
        try (HeliographGroup group = HeliographGroup.builder()
                .installedIn(installations)
                .snapshotAfterFailover(Duration.ofHours(1))
                .start()) {
            awaitLevel(group, PreviousVersion.newestLevel());
            HeliographNode leader = group.awaitLeader();
            leader.put("/v1/clusters/orders", Map.of("master", "127.0.0.1:3306"))
                    .orThrow();
            assertThat(failover(leader, 7).status()).isEqualTo(200);
            HeliographNode old = group.others(leader).get(0);
            group.awaitSameState();

            install(PREVIOUS, installations, old);
            assertStops(old, 11);
            install(Distribution.home(), installations, old);
            old.start();
            group.awaitSameState();
            old.post("/v1/snapshots", Map.of()).orThrow();
            install(PREVIOUS, installations, old);
            assertStops(old, 10);

            // it joins with an empty disk, and gets no vote because it cannot read the log
            old.wipeData();
            assertStops(old, 11);
            await().during(SEVERAL_CHECKS)
                    .atMost(SEVERAL_CHECKS.multipliedBy(2))
                    .until(() -> !isVoting(leader, old.id()));
            assertThat(failover(leader, 8).status()).isEqualTo(200);

            old.wipeData();
            install(Distribution.home(), installations, old);
            old.start();
            group.awaitSameState();
        }
    }

    private static void assertStops(HeliographNode old, int exitCode) {
        old.launch();
        assertThat(old.awaitExit()).isEqualTo(exitCode);
        assertThat(old.lastLines()).contains("run a newer version of heliograph");
    }

    private static boolean isVoting(HeliographNode node, String id) {
        for (JsonNode member : node.get("/v1/members").orThrow()) {
            if (member.path("id").asText().equals(id)) {
                return member.path("voting").asBoolean();
            }
        }
        throw new AssertionError("no member " + id);
    }

    /** Changes the master of a cluster all the time. Each change expects the one before it, so a lost write ends the load. */
    private static final class Load implements AutoCloseable {

        private static final String CLUSTER = "/v1/clusters/load";

        private final HeliographGroup group;
        private final ExecutorService thread = Executors.newSingleThreadExecutor();
        private final AtomicBoolean stopped = new AtomicBoolean();
        private final Future<?> writing;
        private volatile int acknowledged = 1;

        Load(HeliographGroup group) {
            this.group = group;
            group.awaitLeader().put(CLUSTER, Map.of("master", master(1))).orThrow();
            writing = thread.submit(this::write);
        }

        private static String master(int number) {
            return "127.0.1.1:" + number;
        }

        private void write() {
            while (!stopped.get()) {
                int next = acknowledged + 1;
                Map<String, String> body = Map.of("master", master(next), "expected", master(acknowledged));
                for (HeliographNode node : group.nodes()) {
                    if (node.isRunning() && isWritten(node, body, next)) {
                        acknowledged = next;
                        break;
                    }
                }
            }
        }

        private static boolean isWritten(HeliographNode node, Map<String, String> body, int next) {
            try {
                JsonResponse response = node.post(CLUSTER + "/failover", body);
                if (response.status() == 409) {
                    // an earlier request whose response was lost
                    assertThat(response.body().path("actual").asText()).isEqualTo(master(next));
                }
                return response.status() == 200 || response.status() == 409;
            } catch (NoResponseException e) {
                return false;
            }
        }

        void awaitMore() {
            int before = acknowledged;
            await().atMost(DataCentres.SOON).until(() -> writing.isDone() || acknowledged > before + 20);
            assertThat(writing).isNotDone();
        }

        void finish() throws Exception {
            stopped.set(true);
            writing.get();
            assertThat(group.awaitLeader().get(CLUSTER).orThrow().path("master").asText())
                    .isEqualTo(master(acknowledged));
        }

        @Override
        public void close() {
            stopped.set(true);
            thread.shutdown();
        }
    }
}
