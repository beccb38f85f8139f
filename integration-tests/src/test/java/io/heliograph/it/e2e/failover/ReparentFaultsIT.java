package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.e2e.ReparentFixture;
import io.heliograph.it.e2e.WritingApplication;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** Switchovers and failovers while nodes, servers and connections fail. */
@Tag("ha")
class ReparentFaultsIT extends ReparentFixture {

    private static void awaitLog(HeliographNode node, int from, String text) {
        await(text)
                .atMost(SOON)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> node.log().substring(from).contains(text));
    }

    /** Runs one switchover for each of its statements, and kills the leader after that statement. */
    @Test
    void when_the_leader_dies_during_a_switchover_then_the_next_one_completes_it_without_a_lost_write()
            throws Exception {
        try (WritingApplication application = application()) {
            for (String step : new String[] {
                "FROM: set global read_only = 1",
                "TO: stop slave",
                "TO: reset slave all",
                "TO: set global read_only = 0",
                "OTHER: change master",
                "FROM: change master to"
            }) {
                application.awaitWrites(20);
                int from = master();
                int to = from % 3 + 1;
                HeliographNode leader = group.awaitLeader();
                int before = leader.log().length();
                CompletableFuture<JsonResponse> running = CompletableFuture.supplyAsync(
                        () -> leader.post("/v1/clusters/orders/switchover", Map.of("candidate", address(to))));
                awaitLog(
                        leader,
                        before,
                        step.replace("FROM", address(from))
                                .replace("TO", address(to))
                                .replace("OTHER", address(to % 3 + 1)));

                leader.kill9();

                HeliographNode next = group.awaitLeaderAmong(group.others(leader));
                running.handle((response, failure) -> response).join();
                awaitReparentDone(next);
                application.awaitWrites(20);
                for (int i = 1; i <= 3; i++) {
                    assertThat(query(i, "select @@global.read_only"))
                            .as("server %s after %s; %s", i, step, topology(next))
                            .isEqualTo(
                                    address(i)
                                                    .equals(topology(next)
                                                            .path("master")
                                                            .asText())
                                            ? "0"
                                            : "1");
                }
                leader.start();
                group.awaitSameState();
            }
            System.out.printf("no writes for %s ms%n", application.pauses());
            application.stop();
            assertThat(application.missingOn(master() - 1)).isEmpty();
        }
    }

    @Test
    void when_a_replica_is_down_then_repeated_switchovers_succeed() throws Exception {
        databases.server(3).stop();
        assertThat(switchover(Map.of("candidate", address(2), "dryRun", true))
                        .orThrow()
                        .at("/warnings/0")
                        .asText())
                .startsWith("the check of " + address(3) + " failed");
        try (WritingApplication application = application()) {
            for (int to : new int[] {2, 1, 2}) {
                application.awaitWrites(20);
                JsonResponse response = switchover(Map.of("candidate", address(to)));
                assertThat(response.status()).as(response.toString()).isEqualTo(200);
                assertThat(response.body().at("/warnings/0").asText())
                        .startsWith("the check of " + address(3) + " failed");
            }
            application.awaitWrites(20);
        }
    }

    /** The only server with the last acknowledged writes is still applying them. */
    @Test
    void when_the_best_replica_loses_a_connection_during_a_failover_then_the_failover_waits_for_it() throws Exception {
        replicateSemiSynchronously();
        try (WritingApplication application = application()) {
            application.awaitWrites(50);
            await("the table")
                    .atMost(SOON)
                    .until(() -> query(3, "show tables like 'numbers'").equals("numbers"));
            databases.run(2, "stop slave io_thread");
            try (Connection busy = connect(3);
                    Statement lock = busy.createStatement()) {
                lock.execute("lock tables numbers read");
                application.awaitWrites(50);
                databases.server(1).stop();
                CompletableFuture<JsonResponse> running = CompletableFuture.supplyAsync(() -> failover(Map.of()));
                await("server 3").atMost(SOON).until(() -> topology().toString().contains("is applying its relay log"));
                databases.run(3, "kill " + query(3, "select is_used_lock('heliograph')"));
                await("the next connection")
                        .atMost(SOON)
                        .until(() -> query(3, "select is_used_lock('heliograph')") != null);
                lock.execute("unlock tables");
                running.join();
            }
            application.awaitWrites(5);
            application.stop();
            assertThat(application.missingOn(master() - 1)).isEmpty();
        }
    }

    /** Backups stop the applier thread. MariaDB discards its relay log if the receiver thread stops, too. */
    @Test
    void when_the_applier_of_the_best_replica_is_stopped_then_a_failover_keeps_its_relay_log() throws Exception {
        replicateSemiSynchronously();
        try (WritingApplication application = application()) {
            application.awaitWrites(50);
            databases.run(3, "stop slave io_thread");
            databases.run(2, "stop slave sql_thread");
            application.awaitWrites(50);
            databases.server(1).stop();

            failover(Map.of()).orThrow();

            application.stop();
            assertThat(application.missingOn(1)).isEmpty();
        }
    }

    @Test
    void when_the_new_master_dies_before_replicas_are_repointed_then_a_failover_promotes_one_of_them()
            throws Exception {
        for (int i = 2; i <= 3; i++) {
            databases.run(i, "stop slave", "change master to master_host = 'localhost'", "start slave");
        }
        try (WritingApplication application = application()) {
            application.awaitWrites(50);
            await("the replica")
                    .atMost(SOON)
                    .untilAsserted(() -> assertThat(switchoverBlockers(2)).isEqualTo("[]"));
            HeliographNode leader = group.awaitLeader();
            CompletableFuture<JsonResponse> running =
                    CompletableFuture.supplyAsync(() -> switchover(Map.of("candidate", address(2))));
            awaitLog(leader, 0, address(2) + ": stop slave");
            databases.server(2).stop();
            running.join();

            await("a new master")
                    .atMost(SOON)
                    .untilAsserted(() -> assertThat(failover(Map.of()).status())
                            .as(() -> failoverBlockers())
                            .isEqualTo(200));

            application.awaitWrites(20);
        }
    }

    @Test
    void when_a_statement_runs_for_long_then_the_master_stays_and_a_second_switchover_is_refused() throws Exception {
        databases.run(1, "create table slow (i int)");
        try (WritingApplication application = application();
                Connection busy = connect(1);
                Statement statement = busy.createStatement();
                Connection holder = connect(1);
                Statement gate = holder.createStatement()) {
            application.awaitWrites(20);
            gate.execute("do get_lock('gate', 0)");
            CompletableFuture<Boolean> slow = CompletableFuture.supplyAsync(() -> {
                try {
                    return statement.execute("insert into slow select get_lock('gate', 120)");
                } catch (SQLException e) {
                    throw new IllegalStateException(e);
                }
            });
            await("the statement")
                    .atMost(SOON)
                    .until(() -> query(
                                    1, "select count(*) from information_schema.processlist where state = 'User lock'")
                            .equals("1"));
            HeliographNode leader = group.awaitLeader();
            CompletableFuture<JsonResponse> first =
                    CompletableFuture.supplyAsync(() -> switchover(Map.of("candidate", address(2))));
            // the switchover aborts after a second, and reading its phase from the API could take longer
            await("the demotion")
                    .atMost(SOON)
                    .pollInterval(Duration.ofMillis(20))
                    .until(() -> query(
                                    1,
                                    "select count(*) from information_schema.processlist where info like 'set global read_only%'")
                            .equals("1"));

            JsonResponse second = leader.post("/v1/clusters/orders/switchover", Map.of("candidate", address(3)));

            assertThat(second.body().path("blockers").findValuesAsText("name")).contains("operation-running");
            assertThat(first.join().body().path("detail").asText())
                    .startsWith("aborted: " + address(1) + " does not become read-only, because connection")
                    .contains("has run a statement")
                    .doesNotContain("insert into slow");
            application.awaitWrites(20);
            assertThat(master()).isEqualTo(1);
            assertThat(slow).as("the statement").isNotDone();
            gate.execute("do release_lock('gate')");
            slow.join();
        }
    }

    @Test
    void when_a_server_cannot_take_part_then_a_blocker_gives_the_reason() throws Exception {
        databases.run(1, "create table first (i int)");
        await("the replica")
                .atMost(SOON)
                .untilAsserted(() -> assertThat(switchoverBlockers(2)).isEqualTo("[]"));

        databases.run(
                1,
                "set sql_log_bin = 0",
                "grant select on mysql.* to " + MariaDbReplicas.ADMIN + "@'%'",
                "create user heartbeat@'%' identified by 'beat'",
                "grant read only admin, select on *.* to heartbeat@'%'");
        try (Connection heartbeat = Jdbc.connect(databases.server(1).jdbcUrl(), "heartbeat", "beat")) {
            assertThat(heartbeat.isValid(1)).isTrue();
            awaitBlocker("heartbeat@", "can write despite read_only");
        }
        databases.run(2, "stop slave", "change master to master_delay = 10", "start slave");
        awaitBlocker(address(2) + " is a delayed replica");
        databases.run(
                2,
                "stop slave",
                "change master to master_delay = 0",
                "set global replicate_ignore_table = 'test.first'",
                "start slave");
        awaitBlocker(address(2) + " has replication filters");
        databases.run(2, "stop slave", "set global replicate_ignore_table = ''", "start slave");
        databases.run(
                2,
                "set sql_log_bin = 0",
                "revoke replication slave admin on *.* from '" + MariaDbReplicas.ADMIN + "'@'%'");
        awaitBlocker("grant replication slave admin on *.* to");

        databases.run(3, "stop slave", "change master to master_use_gtid = no", "start slave");
        awaitBlocker(address(3) + " replicates without GTIDs");
        databases.run(3, "stop slave", "reset slave all");
        databases.run(
                3,
                "change master 'main' to master_host='127.0.0.1', master_port=%s, master_user='%s', master_password='%s', master_use_gtid=slave_pos"
                        .formatted(
                                address(1).split(":")[1],
                                databases.server(1).user(),
                                databases.server(1).password()),
                "start slave 'main'");
        awaitBlocker(address(3) + " uses multi-source replication or a named channel");

        databases.run(2, "create table own (i int)");
        databases.run(1, "create table later (i int)");
        await("the later write")
                .atMost(SOON)
                .until(() -> query(2, "show tables like 'later'").equals("later"));
        awaitBlocker(address(2) + " may have errant transactions");
        databases.run(2, "stop slave sql_thread");
        awaitBlocker(address(2) + " does not replicate");

        databases.run(1, "set sql_log_bin = 0", "alter user " + MariaDbReplicas.ADMIN + "@'%' identified by 'other'");
        assertThat(failoverBlockers())
                .as("a master that rejects the login is not dead")
                .contains("responds with an error");
    }

    /** As after a rebuild that has copied the transaction, and that the Raft log does not know. */
    @Test
    void when_both_replicas_have_the_same_errant_transaction_then_it_blocks_a_switchover_to_either() throws Exception {
        databases.run(1, "create table earlier (i int)");
        awaitTableOnReplicas("earlier");
        databases.run(2, "create table own (i int)");
        String[] gtid = query(2, "select @@gtid_binlog_pos").split("-");
        databases.run(3, "set server_id = " + gtid[1], "set gtid_seq_no = " + gtid[2], "create table own (i int)");
        databases.run(1, "create table later (i int)");
        awaitTableOnReplicas("later");

        for (int replica : List.of(2, 3)) {
            assertThat(switchoverBlockers(replica)).contains(address(replica) + " may have errant transactions");
        }
    }

    private void awaitTableOnReplicas(String table) {
        for (int replica : List.of(2, 3)) {
            await(table)
                    .atMost(SOON)
                    .until(() ->
                            query(replica, "show tables like '" + table + "'").equals(table));
        }
    }

    /** Waits for a blocker of a switchover to server 2: a replica connects and applies writes asynchronously. */
    private void awaitBlocker(String... texts) {
        await().atMost(SOON)
                .pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertThat(switchoverBlockers(2)).contains(texts));
    }

    /** For example a new node without the section {@code topology}. */
    @Test
    void when_the_leader_has_no_login_for_the_servers_then_another_node_runs_the_switchover() throws Exception {
        NODES.discardAfterTest();
        // dc3, because dc1 and dc2 would each transfer the leadership to the other first
        HeliographNode withLogin = group.node("dc3");
        for (HeliographNode node : group.others(withLogin)) {
            Map<String, Object> configuration = new Yaml().load(Files.readString(node.configFile()));
            configuration.remove("topology");
            Files.writeString(node.configFile(), new Yaml().dump(configuration));
            node.kill9();
            node.start();
            group.awaitSameState();
        }
        withLogin.kill9();
        group.awaitLeaderAmong(group.others(withLogin));
        withLogin.start();
        group.awaitSameState();

        withLogin.post("/v1/clusters/orders/switchover", Map.of("candidate", address(2)));

        await("the new master").atMost(SOON.multipliedBy(2)).untilAsserted(() -> {
            JsonNode now = topology(withLogin);
            assertThat(now.path("lastOperation").path("phase").asText())
                    .as(now.toString())
                    .isEqualTo("done");
        });
    }
}
