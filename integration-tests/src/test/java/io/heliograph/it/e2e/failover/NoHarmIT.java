package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.GroupBuilder;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.RelayedServers;
import io.heliograph.it.e2e.RelayedServers.Product;
import io.heliograph.it.e2e.WritingApplication;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.ServerBinaries;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Firewalls, starved nodes and a silent name server, around servers that are healthy. The application connects
 * directly, and writes throughout.
 */
@Tag("ha")
class NoHarmIT {

    private static final Duration SOON = Patience.seconds(30);

    /** Several times what the blanking of the keys needs. */
    private static final Duration FAULT = Duration.ofSeconds(10);

    private static final String NAME_SERVER = "127.0.53.53";

    @TempDir
    Path directory;

    private final Deque<AutoCloseable> started = new ArrayDeque<>();
    private HeliographGroup group;
    private RelayedServers servers;
    private WritingApplication application;

    @AfterEach
    void stop() throws Exception {
        while (!started.isEmpty()) {
            started.pop().close();
        }
    }

    // ---- faults of the nodes

    @Test
    void when_the_nodes_are_cut_off_starved_or_blind_then_a_healthy_master_keeps_its_writes_and_its_keys()
            throws Exception {
        start(HeliographGroup.builder().withRaftRelays(), new RelayedServers(Product.MARIADB), "--max-data-loss 10s");

        hideReplicas();
        group.hang("dc1");
        expectNoHarm("one node is cut off");
        group.hang("dc2");
        expectNoHarm("all nodes are cut off");
        healAll();

        for (int second = 0; second < FAULT.toSeconds(); second += 3) {
            hideReplicas();
            group.hang("dc" + (1 + second / 3 % 3));
            await("a flaky network")
                    .during(Duration.ofMillis(2_500))
                    .atMost(SOON)
                    .failFast(() -> !isWritable(1))
                    .until(() -> isWritable(1));
            healAll();
        }

        List<HeliographNode> starved = group.others(group.awaitLeader());
        starved.forEach(HeliographNode::pause);
        servers.run(3, "stop replica");
        expectNoHarm("two nodes are starved during a backup");
        starved.forEach(HeliographNode::resume);

        servers.network(2).freeze();
        servers.network(1).freeze();
        expectNoHarm("the nodes reach only the stopped replica");
        eventually(
                () -> assertThat(topology("orders").path("condition").asText()).isEqualTo("unreachable-master"));
        assertThat(topology("orders").path("withdrawn").asBoolean()).isFalse();
        assertThat(topology("orders").has("lastOperation")).isFalse();
    }

    @Test
    void when_a_node_keeps_stalling_then_the_status_says_so_once() throws Exception {
        start(oneNode(), new RelayedServers(Product.MARIADB), "--no-strict");
        HeliographNode node = group.awaitLeader();

        for (int stall = 0; stall < 4; stall++) {
            node.pause();
            await("the stall").during(Duration.ofSeconds(7)).atMost(SOON).until(() -> isWritable(1));
            node.resume();
            topology("orders");
        }

        eventually(
                () -> assertThat(node.get("/v1/status").body().path("problems").findValuesAsText("name"))
                        .containsExactly("probes-late"));
        assertThat(node.log()).containsOnlyOnce("Probes are late").doesNotContain("dead-master");
    }

    // ---- a firewall that admits only the application

    @ParameterizedTest
    @EnumSource
    void when_two_masters_are_cut_off_then_one_failover_waits_for_the_limit_and_the_history_gets_the_real_loss(
            Product product) throws Exception {
        start(oneNode(), new RelayedServers(product), "--max-data-loss 10s");
        RelayedServers users = new RelayedServers(Product.MARIADB);
        protect("users", users, 2, "--max-data-loss 10s");
        assertThat(heliograph("cluster show orders")).contains("worst-case data loss: unbounded", "not fenced");

        servers.network(1).freeze();
        awaitFailover("orders");
        users.network(1).freeze();

        assertThat(failover().path("dataLoss").asText())
                .contains("not fenced: writes that the old master still accepts are lost");
        eventually(() -> assertThat(worstProblem().path("consequences").findValuesAsText("subject"))
                .containsExactly("users"));
        await("the keys of users")
                .during(FAULT.dividedBy(2))
                .atMost(SOON)
                .until(() -> !topology("users").path("withdrawn").asBoolean()
                        && !topology("users").has("lastOperation"));
        heliograph(
                worstProblem().at("/remedy/lastResort/command").asText().substring("heliograph ".length()) + " --yes");
        awaitFailover("users");

        application.stop();
        servers.network(1).heal();
        expectMeasuredLoss();
    }

    @Test
    void when_the_application_has_all_privileges_then_readiness_warns_and_the_fence_is_not_taken_to_work()
            throws Exception {
        start(oneNode(), new RelayedServers(Product.MARIADB), "--max-data-loss 10s");
        servers.run(
                1,
                "set sql_log_bin = 0",
                "grant read only admin on *.* to " + MariaDbReplicas.APPLICATION,
                "grant select on mysql.* to " + MariaDbReplicas.ADMIN);
        eventually(() -> assertThat(topology("orders").at("/readiness/warnings").toString())
                .contains("read_only would not fence", MariaDbReplicas.APPLICATION));

        servers.network(1).freeze();
        awaitFailover("orders");
        servers.network(1).heal();

        eventually(() -> assertThat(worstProblem().path("facts").toString())
                .contains("commits writes although it is read-only"));
        // the leader kills the connections of this test, too
        await("repeated disconnections")
                .atMost(SOON)
                .ignoreExceptionsInstanceOf(SQLException.class)
                .until(() -> kills() > 30);
        assertThat(group.awaitLeader().log()).doesNotContain("its clients are disconnected");
        application.stop();
        expectMeasuredLoss();
    }

    // ---- hooks

    @Test
    void when_hooks_hang_then_a_pause_stops_the_failover_only_before_the_fence_and_skip_hooks_gets_past_that()
            throws Exception {
        Path hook = hook();
        start(
                oneNode().hooks(Map.of("pre-failover", hook.toString(), "fence", hook.toString(), "timeout", "600s")),
                new RelayedServers(Product.MARIADB),
                "--no-strict");

        servers.kill(1);
        eventually(() -> assertThat(directory.resolve("hook.pre-failover")).exists());
        assertThat(heliograph("pause orders --for 10m")).doesNotContain("abort orders");
        assertThat(topology("orders").at("/lastOperation/reason").asText()).startsWith("stopped by a pause");
        assertThat(servers.replicaStatus(2, "Replica_IO_Running")).isEqualTo("Connecting");

        Files.createFile(directory.resolve("hook.pre-failover.passes"));
        heliograph("resume orders");
        eventually(() -> assertThat(directory.resolve("hook.fence")).exists());
        assertThat(heliograph("pause orders --for 10m")).contains("is running", "heliograph abort orders");

        heliograph("failover orders --force --skip-hooks --yes");
        assertThat(isWritable(master())).isTrue();
    }

    @Test
    void when_a_hook_fences_late_then_the_totals_cover_the_real_loss_and_the_next_lossless_failover_skips_it()
            throws Exception {
        start(
                oneNode().hooks(Map.of("fence", hook().toString())),
                new RelayedServers(Product.MARIADB),
                "--max-data-loss 5s --failover-delay 10s");
        RelayedServers users = new RelayedServers(Product.MARIADB);
        protect("users", users, 3, "--no-strict");
        long promisedMillis =
                topology("orders").at("/readiness/worstCaseLossMillis").asLong();

        servers.network(1).freeze();
        long cut = System.nanoTime();
        eventually(() -> assertThat(directory.resolve("hook.fence")).exists());
        application.awaitWrites(10);
        long lostMillis = (System.nanoTime() - cut) / 1_000_000;
        servers.silence(1);
        Files.createFile(directory.resolve("hook.fence.passes"));

        awaitFailover("orders");
        String reported =
                failover().path("dataLoss").asText().replaceAll(".*at most (\\d+) s .* the fence hook succeeded", "$1");
        System.out.printf(
                "lost %d ms of writes; timeline: %s s; readiness: %d ms%n", lostMillis, reported, promisedMillis);
        assertThat(1_000 * Long.parseLong(reported)).isBetween(lostMillis, promisedMillis);

        Files.delete(directory.resolve("hook.fence"));
        users.kill(1);
        awaitFailover("users");
        assertThat(directory.resolve("hook.fence")).doesNotExist();
    }

    @Test
    void when_a_mistyped_master_is_published_by_force_then_no_hook_runs_for_it() throws Exception {
        start(oneNode().hooks(Map.of("fence", hook().toString())), new RelayedServers(Product.MARIADB), "--no-strict");
        assertThat(group.awaitLeader().publish("orders", "127.0.0.1:1").status())
                .isEqualTo(409);

        heliograph("publish orders 127.0.0.1:1 --force");

        assertThat(group.awaitLeader()
                        .post("/v1/clusters/orders/failover", Map.of("force", true))
                        .body()
                        .path("blockers")
                        .findValuesAsText("name"))
                .containsExactly("master-unmonitored");
        assertThat(directory.resolve("hook.fence")).doesNotExist();
    }

    /** It creates the file {@code hook.NAME}, and succeeds once there is a {@code hook.NAME.passes}. */
    private Path hook() throws IOException {
        Path hook = Files.writeString(directory.resolve("hook"), """
                #!/bin/sh
                touch "$0.$HELIOGRAPH_HOOK"
                while [ -e "$0" ] && [ ! -e "$0.$HELIOGRAPH_HOOK.passes" ]; do sleep 0.1; done
                """);
        return Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwx------"));
    }

    // ---- a silent name server

    @Test
    void when_the_replicas_hang_in_a_dns_lookup_then_the_timeline_names_that_and_advises_no_force() throws Exception {
        if (Distribution.run(List.of("unshare", "--mount", "true"), Map.of()).exitCode() != 0) {
            throw ServerBinaries.missing("namespaces");
        }
        started.push(new DatagramSocket(new InetSocketAddress(NAME_SERVER, 53)));
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n");
        Path resolver = Files.writeString(
                directory.resolve("resolv.conf"),
                "nameserver " + NAME_SERVER + "\nsearch .\noptions timeout:10 attempts:2\n");
        RelayedServers isolated = new RelayedServers(Product.MARIADB);
        isolated.commandPrefix = List.of(
                "unshare",
                "--mount",
                "sh",
                "-c",
                "mount --bind %s /etc/hosts && mount --bind %s /etc/resolv.conf && exec \"$@\""
                        .formatted(hosts, resolver),
                "sh");
        start(oneNode(), isolated, "--no-strict");
        for (int replica : List.of(2, 3)) {
            servers.run(replica, "stop replica", "change master to master_host = 'localhost'", "start replica");
            eventually(() -> assertThat(servers.replicaStatus(replica, "Replica_IO_Running"))
                    .isEqualTo("Yes"));
        }
        await("readiness")
                .during(Duration.ofSeconds(3))
                .atMost(SOON)
                .until(() -> topology("orders").at("/readiness/ready").asBoolean());

        Files.writeString(hosts, "");
        servers.kill(1);

        eventually(() ->
                assertThat(worstProblem().path("facts").toString()).contains("DNS lookup", "heliograph doctor orders"));
        await("the end of the lookup").atMost(SOON.plusMinutes(1)).until(() -> master() != 1);
        assertThat(failover().path("timeline").findValuesAsText("text"))
                .noneMatch(text -> text.contains("--force") || text.contains("is unreachable"));
    }

    // ---- fixture

    private static GroupBuilder oneNode() {
        return HeliographGroup.builder().nodes("dc1");
    }

    private void start(GroupBuilder nodes, RelayedServers orders, String options) throws Exception {
        Map<String, Object> topology = new HashMap<>(RelayedServers.topology());
        topology.putAll(Map.of("blank-after", "3s", "failover-limit", options.contains("--max-data-loss") ? 1 : 10));
        group = nodes.topology(topology).start();
        started.push(group);
        servers = orders;
        protect("orders", orders, 3, options);
        application = WritingApplication.start(orders.directJdbcUrls().subList(0, 1));
        started.push(application);
        application.awaitWrites(100);
    }

    private void protect(String alias, RelayedServers cluster, int count, String options) throws Exception {
        started.push(cluster);
        cluster.start(count);
        group.awaitLeader()
                .put("/v1/clusters/" + alias, Map.of("master", cluster.address(1), "servers", cluster.addresses()))
                .orThrow();
        eventually(() ->
                assertThat(cluster.replicaStatus(count, "Replica_IO_Running")).isEqualTo("Yes"));
        heliograph("cluster configure " + alias + " --auto-failover --accept-unbounded-loss " + options);
        eventually(() ->
                assertThat(topology(alias).at("/readiness/ready").asBoolean()).isTrue());
    }

    /** From the nodes only: a replica's connection to the master does not pass its own relay. */
    private void hideReplicas() {
        servers.network(2).freeze();
        servers.network(3).freeze();
    }

    private void healAll() {
        group.healAll();
        servers.network(2).heal();
        servers.network(3).heal();
    }

    private void expectNoHarm(String fault) throws SQLException {
        long kills = kills();
        await(fault).during(FAULT).atMost(SOON).failFast(() -> !isWritable(1)).until(() -> isWritable(1));
        application.awaitWrites(10);
        assertThat(kills()).as("killed connections while " + fault).isEqualTo(kills);
    }

    private long kills() throws SQLException {
        return Long.parseLong(
                servers.query(
                        1,
                        servers.either(
                                "select variable_value from information_schema.global_status where variable_name = 'COM_KILL'",
                                "select count_star from performance_schema.events_statements_summary_global_by_event_name where event_name = 'statement/sql/kill'")));
    }

    /** Each row is one transaction. */
    private void expectMeasuredLoss() {
        eventually(() -> {
            assertThat(failover().hasNonNull("measuredLoss")).isTrue();
            assertThat(topology("orders").path("conditions").findValuesAsText("name"))
                    .contains("lost-writes");
        });
        assertThat(failover().at("/loss/outcome").asText()).isEqualTo("lost");
        heliograph("acknowledge orders");
        // the old master is no longer disconnecting its clients by then
        await("the end of the alarm")
                .during(Duration.ofSeconds(1))
                .atMost(SOON)
                .until(() -> topology("orders").path("conditions").findValuesAsText("severity").stream()
                        .noneMatch("critical"::equals));
        String rows = "select count(*) from numbers";
        eventually(() -> assertThat(failover().at("/measuredLoss/count").asLong())
                .isPositive()
                .isEqualTo(Long.parseLong(servers.query(1, rows)) - Long.parseLong(servers.query(master(), rows))));
        assertThat(failover().at("/measuredLoss/exact").asBoolean()).isTrue();
        assertThat(heliograph("history orders"))
                .contains(failover().at("/measuredLoss/gtids").asText());
    }

    private void awaitFailover(String alias) {
        eventually(() ->
                assertThat(topology(alias).at("/lastOperation/phase").asText()).isEqualTo("done"));
    }

    private boolean isWritable(int server) throws SQLException {
        return servers.query(server, "select @@global.read_only").equals("0");
    }

    private int master() {
        return servers.addresses().indexOf(topology("orders").path("master").asText()) + 1;
    }

    private JsonNode topology(String alias) {
        return group.awaitLeader().get("/v1/clusters/" + alias + "/topology").body();
    }

    private JsonNode failover() {
        return group.awaitLeader().get("/v1/history?cluster=orders").body().path(0);
    }

    private JsonNode worstProblem() {
        return group.awaitLeader().get("/v1/status").body().at("/problems/0");
    }

    /** Requires exit code 0, and returns all output. */
    private String heliograph(String arguments) {
        CliResult result = Distribution.cli(
                List.of(arguments.split(" ")),
                Map.of("HELIOGRAPH_ENDPOINTS", group.awaitLeader().httpUri().toString()));
        assertThat(result.exitCode()).as("%s: %s", arguments, result).isZero();
        return result.toString();
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(SOON).untilAsserted(assertion);
    }
}
