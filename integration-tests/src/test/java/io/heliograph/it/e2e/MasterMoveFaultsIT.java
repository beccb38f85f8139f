package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.servers.MariaDbReplicas;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** Moves of masters while nodes, servers and connections fail. */
class MasterMoveFaultsIT extends MoveFixture {

    private static void awaitLog(HeliographNode node, int from, String text) {
        await(text)
                .atMost(SOON)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> node.log().substring(from).contains(text));
    }

    /** Kills the leader after each statement of a switch, one after the other. */
    @Test
    void when_the_leader_dies_during_a_switch_then_the_next_one_completes_it_without_a_lost_write() throws Exception {
        try (WritingApplication application = application()) {
            for (String moment : new String[] {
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
                CompletableFuture<JsonResponse> moving = CompletableFuture.supplyAsync(
                        () -> leader.post("/v1/clusters/orders/switch", Map.of("to", address(to))));
                awaitLog(
                        leader,
                        before,
                        moment.replace("FROM", address(from))
                                .replace("TO", address(to))
                                .replace("OTHER", address(to % 3 + 1)));

                leader.kill9();

                HeliographNode next = group.awaitLeaderAmong(group.others(leader));
                moving.handle((response, failure) -> response).join();
                awaitEnd(next);
                application.awaitWrites(20);
                for (int i = 1; i <= 3; i++) {
                    assertThat(ask(i, "select @@global.read_only"))
                            .as("server %s after %s; %s", i, moment, watch(next))
                            .isEqualTo(
                                    address(i).equals(watch(next).path("master").asText()) ? "0" : "1");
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
    void when_a_replica_is_down_then_the_master_can_be_switched_again_and_again() throws Exception {
        databases.server(3).stop();
        try (WritingApplication application = application()) {
            for (int to : new int[] {2, 1, 2}) {
                application.awaitWrites(20);
                JsonResponse response = move(Map.of("to", address(to)));
                assertThat(response.status()).as(response.toString()).isEqualTo(200);
            }
            application.awaitWrites(20);
        }
    }

    /** The only server with the last acknowledged writes is still applying them. */
    @Test
    void when_the_best_replica_loses_a_connection_during_a_failover_then_the_move_waits_for_it() throws Exception {
        replicateSemiSynchronously();
        try (WritingApplication application = application()) {
            application.awaitWrites(50);
            await("the table").atMost(SOON).until(() -> ask(3, "show tables like 'numbers'")
                    .equals("numbers"));
            databases.run(2, "stop slave io_thread");
            try (Connection busy = connect(3);
                    Statement lock = busy.createStatement()) {
                lock.execute("lock tables numbers read");
                application.awaitWrites(50);
                databases.server(1).stop();
                CompletableFuture<JsonResponse> moving =
                        CompletableFuture.supplyAsync(() -> move(Map.of("masterIsOff", true)));
                await("server 3").atMost(SOON).until(() -> watch().toString().contains("applies what it has received"));
                databases.run(3, "kill " + ask(3, "select is_used_lock('heliograph')"));
                await("the next connection")
                        .atMost(SOON)
                        .until(() -> ask(3, "select is_used_lock('heliograph')") != null);
                lock.execute("unlock tables");
                moving.join();
            }
            application.awaitWrites(5);
            application.stop();
            assertThat(application.missingOn(master() - 1)).isEmpty();
        }
    }

    /** Backups stop the thread that applies. MariaDB forgets what it has received if the other thread stops, too. */
    @Test
    void when_the_best_replica_applies_nothing_then_a_failover_keeps_what_it_has_received() throws Exception {
        replicateSemiSynchronously();
        try (WritingApplication application = application()) {
            application.awaitWrites(50);
            databases.run(3, "stop slave io_thread");
            databases.run(2, "stop slave sql_thread");
            application.awaitWrites(50);
            databases.server(1).stop();

            move(Map.of("masterIsOff", true)).orThrow();

            application.stop();
            assertThat(application.missingOn(1)).isEmpty();
        }
    }

    @Test
    void when_the_new_master_dies_before_others_follow_it_then_one_of_them_replaces_it() throws Exception {
        for (int i = 2; i <= 3; i++) {
            databases.run(i, "stop slave", "change master to master_host = 'localhost'", "start slave");
        }
        try (WritingApplication application = application()) {
            application.awaitWrites(50);
            await("the replica").atMost(SOON).untilAsserted(() -> assertThat(
                            problems(Map.of("to", address(2), "check", true)))
                    .isEqualTo("[]"));
            HeliographNode leader = group.awaitLeader();
            CompletableFuture<JsonResponse> moving =
                    CompletableFuture.supplyAsync(() -> move(Map.of("to", address(2))));
            awaitLog(leader, 0, address(2) + ": stop slave");
            databases.server(2).stop();
            moving.join();

            await("a new master").atMost(SOON).untilAsserted(() -> assertThat(
                            move(Map.of("masterIsOff", true)).status())
                    .as(() -> problems(Map.of("masterIsOff", true, "check", true)))
                    .isEqualTo(200));

            application.awaitWrites(20);
        }
    }

    @Test
    void when_a_statement_runs_for_long_then_the_master_stays_and_a_second_switch_is_refused() throws Exception {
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
            await("the statement").atMost(SOON).until(() -> ask(
                            1, "select count(*) from information_schema.processlist where state = 'User lock'")
                    .equals("1"));
            HeliographNode leader = group.awaitLeader();
            CompletableFuture<JsonResponse> first = CompletableFuture.supplyAsync(() -> move(Map.of("to", address(2))));
            // the move is given up after a second: asking all nodes for its phase could take longer
            await("the move").atMost(SOON).pollInterval(Duration.ofMillis(20)).until(() -> ask(
                            1,
                            "select count(*) from information_schema.processlist where info like 'set global read_only%'")
                    .equals("1"));

            JsonResponse second = leader.post("/v1/clusters/orders/switch", Map.of("to", address(3)));

            assertThat(second.body().path("detail").asText()).startsWith("the master moves already");
            assertThat(first.join().body().path("detail").asText())
                    .startsWith("given up: " + address(1) + " does not become read-only, because connection")
                    .contains("insert into slow");
            application.awaitWrites(20);
            assertThat(master()).isEqualTo(1);
            assertThat(slow).as("the statement").isNotDone();
            gate.execute("do release_lock('gate')");
            slow.join();
        }
    }

    @Test
    void when_a_server_cannot_take_part_then_one_sentence_says_why() throws Exception {
        Map<String, Object> check = Map.of("to", address(2), "check", true);
        databases.run(1, "create table first (i int)");
        await("the replica").atMost(SOON).untilAsserted(() -> assertThat(problems(check))
                .isEqualTo("[]"));

        databases.run(
                1,
                "set sql_log_bin = 0",
                "grant select on mysql.* to " + MariaDbReplicas.MOVER + "@'%'",
                "create user heartbeat@'%' identified by 'beat'",
                "grant read only admin, select on *.* to heartbeat@'%'");
        try (Connection heartbeat =
                DriverManager.getConnection(databases.server(1).jdbcUrl(), "heartbeat", "beat")) {
            assertThat(heartbeat.isValid(1)).isTrue();
            awaitProblem(check, "heartbeat@", "may write to a read-only server");
        }
        databases.run(2, "stop slave", "change master to master_delay = 10", "start slave");
        awaitProblem(check, address(2) + " replicates late on purpose");
        databases.run(
                2,
                "stop slave",
                "change master to master_delay = 0",
                "set global replicate_ignore_table = 'test.first'",
                "start slave");
        awaitProblem(check, address(2) + " does not replicate all tables");
        databases.run(2, "stop slave", "set global replicate_ignore_table = ''", "start slave");
        databases.run(
                2,
                "set sql_log_bin = 0",
                "revoke replication slave admin on *.* from '" + MariaDbReplicas.MOVER + "'@'%'");
        awaitProblem(check, "grant replication slave admin on *.* to");

        databases.run(3, "stop slave", "change master to master_use_gtid = no", "start slave");
        awaitProblem(check, address(3) + " replicates without GTIDs");
        databases.run(3, "stop slave", "reset slave all");
        databases.run(
                3,
                "change master 'main' to master_host='127.0.0.1', master_port=%s, master_user='%s', master_password='%s', master_use_gtid=slave_pos"
                        .formatted(
                                address(1).split(":")[1],
                                databases.server(1).user(),
                                databases.server(1).password()),
                "start slave 'main'");
        awaitProblem(check, address(3) + " has several sources, or one with a name");

        databases.run(2, "create table own (i int)");
        databases.run(1, "create table later (i int)");
        await("the later write").atMost(SOON).until(() -> ask(2, "show tables like 'later'")
                .equals("later"));
        awaitProblem(check, address(2) + " seems to have writes of its own");
        databases.run(2, "stop slave sql_thread");
        awaitProblem(check, address(2) + " does not replicate");

        databases.run(1, "set sql_log_bin = 0", "alter user " + MariaDbReplicas.MOVER + "@'%' identified by 'other'");
        assertThat(problems(Map.of("masterIsOff", true, "check", true)))
                .as("a master that rejects the login is not off")
                .contains("responds with an error");
    }

    /** A replica connects to its source, and applies a write, after the statement has returned. */
    private void awaitProblem(Map<String, Object> check, String... texts) {
        await().atMost(SOON).pollDelay(Duration.ZERO).untilAsserted(() -> assertThat(problems(check))
                .contains(texts));
    }

    /** For example a new node without the section {@code topology}. */
    @Test
    void when_the_leader_has_no_login_for_the_servers_then_another_node_moves_the_master() throws Exception {
        NODES.discardAfterTest();
        // the last one: each of the others would be the first choice of the other
        HeliographNode able = group.node("dc3");
        for (HeliographNode node : group.others(able)) {
            Map<String, Object> configuration = new Yaml().load(Files.readString(node.configFile()));
            configuration.remove("topology");
            Files.writeString(node.configFile(), new Yaml().dump(configuration));
            node.kill9();
            node.start();
            group.awaitSameState();
        }
        able.kill9();
        group.awaitLeaderAmong(group.others(able));
        able.start();
        group.awaitSameState();

        able.post("/v1/clusters/orders/switch", Map.of("to", address(2)));

        await("the new master").atMost(SOON.multipliedBy(2)).untilAsserted(() -> {
            JsonNode now = watch(able);
            assertThat(now.path("move").path("phase").asText())
                    .as(now.toString())
                    .isEqualTo("done");
        });
    }
}
