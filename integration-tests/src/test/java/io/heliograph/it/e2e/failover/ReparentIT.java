package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.DistantServers;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.e2e.MasterChanges;
import io.heliograph.it.e2e.ReparentFixture;
import io.heliograph.it.e2e.WritingApplication;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code heliograph switchover} and {@code heliograph failover} with three MariaDB servers, while an application
 * writes.
 */
@Tag("ha")
class ReparentIT extends ReparentFixture {

    @Test
    void when_a_switchover_runs_then_no_write_is_lost_and_all_replicas_are_repointed() throws Exception {
        try (WritingApplication application = application()) {
            for (int to : new int[] {2, 3, 1}) {
                application.awaitWrites(20);
                CliResult check = cli("switchover", "orders", "--candidate", address(to), "--dry-run");
                assertThat(check.exitCode()).as(check.toString()).isZero();
                // another name of the same server
                CliResult result =
                        cli("switchover", "orders", "--candidate", address(to).replace("127.0.0.1", "localhost"));
                assertThat(result.exitCode())
                        .as(() -> result + group.awaitLeader().lastLines())
                        .isZero();
                awaitReparentDone(group.awaitLeader());
                assertThat(master()).isEqualTo(to);
                MasterChanges.assertRecorded(group, "switchover", address(to));
                assertThat(topology().path("lastOperation").path("errantServers"))
                        .isEmpty();
                application.awaitWrites(20);
            }
            JsonResponse takeover = group.awaitLeader()
                    .get("/api/graceful-master-takeover-auto/orders/"
                            + address(2).replace(':', '/'));
            assertThat(takeover.body().path("Code").asText())
                    .as(takeover.toString())
                    .isEqualTo("OK");
            awaitReparentDone(group.awaitLeader());
            application.awaitWrites(20);
            System.out.printf("MariaDB: no writes for %s ms during switchovers%n", application.pauses());
            application.stop();
            for (int i = 1; i <= 3; i++) {
                int server = i;
                await("all rows on " + i)
                        .atMost(SOON)
                        .untilAsserted(() ->
                                assertThat(application.missingOn(server - 1)).isEmpty());
            }
        }
    }

    /** A group of one node stands in for the shared one, which has no hooks. */
    @Test
    void when_hooks_fail_then_the_shown_commands_complete_a_switchover_and_a_failover() throws Exception {
        Path hook = Files.writeString(directory.resolve("hook"), """
                #!/bin/sh
                cd "$(dirname "$0")"
                echo $HELIOGRAPH_KIND $HELIOGRAPH_HOOK $HELIOGRAPH_NEW_MASTER_HOST:$HELIOGRAPH_NEW_MASTER_PORT >> runs
                if [ $HELIOGRAPH_HOOK = "$(cat failing)" ]; then echo the router is down; exit 1; fi
                """);
        assertThat(hook.toFile().setExecutable(true)).isTrue();
        String path = hook.toString();
        group.awaitLeader().delete("/v1/clusters/orders").orThrow();
        try (HeliographGroup single = nodes().nodes("n1")
                .hooks(Map.of("pre-failover", path, "pre-promote", path, "post-promote", path))
                .start()) {
            group = single;
            single.awaitNewestFormats();
            HeliographNode node = single.awaitLeader();
            node.put("/v1/clusters/orders", Map.of("master", address(1), "servers", addresses()))
                    .orThrow();

            Files.writeString(directory.resolve("failing"), "pre-failover");
            String veto = switchover(Map.of("candidate", address(2)))
                    .body()
                    .path("detail")
                    .asText();
            assertThat(veto).contains("the pre-failover hook failed: exit code 1: the router is down");
            await().atMost(SOON).until(() -> topology().toString().contains("post-promote succeeded"));
            runInShell(veto.substring(veto.indexOf("heliograph switchover")));
            awaitReparentDone(node);

            Files.writeString(directory.resolve("failing"), "pre-promote");
            databases.server(2).stop();
            Thread failover = new Thread(() -> failover(Map.of("candidate", address(3))));
            failover.start();
            await().atMost(SOON)
                    .until(() -> topology()
                            .at("/problems/0/remedy/lastResort/command")
                            .asText()
                            .endsWith("--force"));
            assertThat(query(3, "select @@read_only + 0")).isEqualTo("1");
            runInShell(topology().at("/problems/0/remedy/lastResort/command").asText() + " --yes");
            failover.join();
            assertThat(query(3, "select @@read_only + 0")).isEqualTo("0");

            await().atMost(SOON)
                    .untilAsserted(() -> assertThat(Files.readAllLines(directory.resolve("runs")).stream()
                                    .distinct())
                            .containsExactly(
                                    "switchover pre-failover " + address(2),
                                    "switchover post-promote " + address(1),
                                    "switchover pre-promote " + address(2),
                                    "switchover post-promote " + address(2),
                                    "manual-failover pre-failover " + address(3),
                                    "manual-failover pre-promote " + address(3),
                                    "forced-failover pre-failover " + address(3),
                                    "forced-failover pre-promote " + address(3),
                                    "forced-failover post-promote " + address(3)));
        }
    }

    /** At 80 ms each, twelve round trips take a second. */
    @Test
    void when_the_servers_are_far_from_the_leader_then_writes_stop_for_at_most_twelve_round_trips() throws Exception {
        try (DistantServers distant = new DistantServers(MariaDbReplicas.ADMIN, Duration.ofMillis(80));
                WritingApplication application = application()) {
            List<String> relays =
                    List.of(distant.relayTo(address(1)), distant.relayTo(address(2)), distant.relayTo(address(3)));
            HeliographNode leader = group.awaitLeader();
            leader.delete("/v1/clusters/orders").orThrow();
            leader.put("/v1/clusters/orders", Map.of("master", relays.get(0), "servers", relays))
                    .orThrow();
            for (boolean isSemiSync : new boolean[] {false, true}) {
                if (isSemiSync) {
                    replicateSemiSynchronously(2);
                }
                application.awaitWrites(20);

                String candidate = relays.get(isSemiSync ? 2 : 1);
                switchover(Map.of("candidate", candidate)).orThrow();

                awaitReparentDone(leader);
                application.awaitWrites(20);
                // the rounds before the promotion, and then the longer of the promotion and the repointing of a replica
                // for the first ACK
                int roundTrips = distant.roundTrips(relays.get(isSemiSync ? 1 : 0), "read_only = 1", "stop slave")
                        - 1
                        + Math.max(
                                distant.roundTrips(candidate, "stop slave", "read_only = 0"),
                                isSemiSync ? distant.roundTrips(relays.get(0), "stop slave", "start slave") : 0);
                System.out.printf(
                        "MariaDB, semi-sync %s: no writes for %d ms, %d round trips%n",
                        isSemiSync, application.outage().toMillis(), roundTrips);
                assertThat(roundTrips).isLessThanOrEqualTo(12);
            }
            application.stop();
            assertThat(application.missingOn(2)).isEmpty();
            assertThat(query(3, "select @@rpl_semi_sync_master_enabled")).isEqualTo("1");
        }
    }

    /** MariaDB lets some users write to a read-only server. */
    @Test
    void when_an_application_writes_to_a_read_only_server_then_the_master_stays() throws Exception {
        databases.run(1, "grant all on *.* to " + MariaDbReplicas.APPLICATION + "@'%'");
        try (WritingApplication application = application()) {
            application.awaitWrites(20);
            startHeartbeat();

            CliResult result = cli("switchover", "orders", "--candidate", address(2));

            assertThat(result.exitCode()).as(result.toString()).isEqualTo(1);
            assertThat(result.stderr()).contains("READ_ONLY ADMIN");
            awaitReparentDone(group.awaitLeader());
            assertThat(topology().path("master").asText()).isEqualTo(address(1));
            application.awaitWrites(20);
        }
    }

    /**
     * Writes in a server-side loop until the master stops: a pause of this JVM could outlast the quiet period of a
     * demotion.
     */
    private void startHeartbeat() throws SQLException {
        databases.run(1, "create table beats (i serial)");
        new Thread(() -> {
                    try {
                        databases.run(
                                1, "begin not atomic loop insert into beats values (); do sleep(0.005); end loop; end");
                    } catch (SQLException e) {
                        // the server has stopped
                    }
                })
                .start();
        await().atMost(SOON).until(() -> Integer.parseInt(query(1, "select count(*) from beats")) > 1);
    }

    @Test
    void when_a_manual_failover_runs_then_no_acknowledged_write_is_lost_and_the_old_master_rejoins() throws Exception {
        databases.run(
                1, "set global rpl_semi_sync_master_timeout = 60000", "set global rpl_semi_sync_master_enabled = 1");
        for (int i = 2; i <= 3; i++) {
            databases.run(i, "set global rpl_semi_sync_slave_enabled = 1", "stop slave", "start slave");
        }
        try (WritingApplication application = application()) {
            application.awaitWrites(200);
            assertThat(cli("failover", "orders", "--yes").stderr())
                    .contains("is reachable; run heliograph switchover orders");

            databases.server(1).stop();
            assertThat(cli("switchover", "orders").stderr()).contains("heliograph failover orders");
            CliResult result = cli("failover", "orders", "--yes");

            assertThat(result.exitCode())
                    .as(() -> result + group.awaitLeader().lastLines())
                    .isZero();
            application.awaitWrites(20);
            application.stop();
            System.out.printf("MariaDB: no writes for %s ms around a dead master%n", application.pauses());
            String master = topology().path("master").asText();
            int next = master.equals(address(2)) ? 2 : 3;
            assertThat(application.missingOn(next - 1)).isEmpty();
            awaitReparentDone(group.awaitLeader());
            databases.server(1).restart(); // writable
            await("the end of the rejoin")
                    .atMost(SOON)
                    .until(() -> topology().at("/monitoring/rejoining").isEmpty());
            assertThat(query(1, "select @@read_only + 0")).isEqualTo("1");
            // an unacknowledged write is an errant transaction, which prevents the rejoin
            if (topology().path("lastOperation").path("errantServers").isEmpty()) {
                await("the former master")
                        .atMost(SOON)
                        .untilAsserted(() -> assertThat(application.rowsOf(0)).isEqualTo(application.rowsOf(next - 1)));
            }
        }
    }

    @Test
    void when_the_semi_sync_timeout_is_ordinary_then_it_survives_a_restart_within_the_delay_and_a_failover()
            throws Exception {
        String waits =
                "select concat(@@read_only + 0, ' ', @@rpl_semi_sync_master_enabled + 0, ' ', @@rpl_semi_sync_master_timeout)";
        replicateSemiSynchronously();
        databases.run(1, "set global rpl_semi_sync_master_timeout = 3000");
        configureReadOnlyStart(1);
        runInShell(
                "heliograph cluster configure orders --auto-failover --max-data-loss 5s --accept-unbounded-loss --failover-delay 5m --prefer "
                        + address(2));
        awaitReady(2);

        databases.server(1).stop();
        await("the delay").atMost(SOON).until(() -> topology().toString().contains("has been dead for 300 s"));
        databases.server(1).startWithoutWaiting();

        await("the restarted master")
                .atMost(SOON)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(query(1, waits)).isEqualTo("0 1 3000"));
        awaitReparentDone(group.awaitLeader());
        runInShell("heliograph cluster configure orders --failover-delay default");
        awaitReady(2);
        databases.server(1).stop();

        await("the new master")
                .atMost(SOON)
                .untilAsserted(() -> assertThat(query(2, waits)).isEqualTo("0 1 3000"));
        await("its semi-sync replica")
                .atMost(SOON)
                .until(() -> query(
                                2,
                                "select variable_value from information_schema.global_status where variable_name = 'RPL_SEMI_SYNC_MASTER_CLIENTS'")
                        .equals("1"));
        assertThat(topology().path("lastOperation").toString()).contains("of writes are lost");
    }

    @Tag("quick")
    @Test
    void when_failover_is_automatic_then_a_replica_is_promoted_without_a_lost_write() throws Exception {
        try (WritingApplication application = application()) {
            application.awaitWrites(100);

            CliResult enabled = cli("cluster", "configure", "orders", "--auto-failover", "--no-promote", address(3));

            assertThat(enabled.toString())
                    .contains(address(2) + ": set rpl_semi_sync_slave_enabled = 1, slave_net_timeout = 4")
                    .contains("failover readiness: ready; would promote " + address(2));
            assertThat(switchoverBlockers(3)).contains(address(3) + " is excluded from promotion");
            application.awaitWrites(100);
            awaitReady(2);

            databases.server(1).stop();

            await("the new master")
                    .atMost(Patience.seconds(40))
                    .untilAsserted(() -> assertThat(topology().path("master").asText())
                            .as(() -> group.awaitLeader().lastLines())
                            .isEqualTo(address(2)));
            application.awaitWrites(50);
            application.stop();
            System.out.printf("MariaDB: no writes for %s ms around an automatic failover%n", application.pauses());
            assertThat(application.missingOn(1)).isEmpty();
        }
    }

    @Test
    void when_a_file_is_applied_again_after_a_failover_then_the_new_master_and_the_cooldown_stay(
            @TempDir Path directory) throws Exception {
        group.awaitLeader().delete("/v1/clusters/orders").orThrow();
        replicateSemiSynchronously();
        String text = "clusters:\n  orders:\n    servers: " + addresses() + "\n    auto-failover: true\n    prefer: ["
                + address(3) + "]\n";
        String file =
                Files.writeString(directory.resolve("clusters.yaml"), text).toString();
        CliResult added = cli("apply", "-f", file);
        assertThat(added.stdout()).as(added.stderr()).contains("orders: added; master " + address(1));
        awaitReady(3);

        databases.server(1).stop();
        await("the new master").atMost(Patience.seconds(40)).until(() -> master() == 3);
        String cooldownUntil = topology().at("/monitoring/cooldownUntil").textValue();
        Files.writeString(Path.of(file), text + "    cooldown: 0s\n");

        CliResult changed = cli("apply", "-f", file, "--prune");
        assertThat(changed.stdout()).as(changed.stderr()).contains("orders: changed; master " + address(3));
        assertThat(topology().at("/monitoring/cooldownUntil").textValue())
                .isNotNull()
                .isEqualTo(cooldownUntil);
    }

    /** Configuration management runs the set-up commands repeatedly, whichever server is the master by then. */
    @Test
    void when_the_documented_set_up_runs_again_after_a_failover_then_nothing_changes() throws Exception {
        group.awaitLeader().delete("/v1/clusters/orders?deleteKeys=true").orThrow();
        List<String> setUp = documentedSetUp();
        setUp.forEach(this::runInShell);
        assertThat(isProtected()).isTrue();
        awaitHealthy();

        databases.server(1).stop();
        await("the failover")
                .atMost(Patience.seconds(40))
                .untilAsserted(() -> assertThat(master())
                        .as(() -> topology() + group.awaitLeader().lastLines())
                        .isNotEqualTo(1));
        MasterChanges.assertRecorded(group, "failover", address(master()));
        Map<String, Object> afterFailover = publishedState();
        assertThat(topology().at("/monitoring/cooldownUntil").isTextual())
                .as("cooldown")
                .isTrue();

        setUp.forEach(this::runInShell);
        assertThat(publishedState()).as("while the old master is dead").isEqualTo(afterFailover);

        databases.server(1).startWithoutWaiting(); // restart() would write an errant transaction
        awaitReparentDone(group.awaitLeader());
        String replicating =
                "select variable_value from information_schema.global_status where variable_name = 'SLAVE_RUNNING'";
        await("the rejoin")
                .atMost(SOON)
                .ignoreExceptions()
                .until(() -> query(1, replicating).equals("ON"));
        setUp.forEach(this::runInShell);
        assertThat(publishedState()).as("after the old master has rejoined").isEqualTo(afterFailover);

        runInShell("heliograph acknowledge orders");
        assertThat(topology().at("/monitoring/cooldownUntil").isNull())
                .as("no cooldown")
                .isTrue();
    }

    /** The guide's commands, with the addresses of this test's servers. */
    private List<String> documentedSetUp() {
        String block = Documentation.block("docs/how-to/automatic-failover.md", "Set up the cluster");
        for (int i = 1; i <= 3; i++) {
            assertThat(block).contains("db" + i + ":3306");
            block = block.replace("db" + i + ":3306", address(i));
        }
        // the accounts exist already; the tutorial's test runs doctor
        return block.lines()
                .filter(line -> line.startsWith("heliograph cluster "))
                .toList();
    }

    /** Master, revision, settings, cooldown and history of the cluster, and its keys in each node's store. */
    private Map<String, Object> publishedState() {
        group.awaitSameState();
        HeliographNode leader = group.awaitLeader();
        JsonNode cluster = leader.get("/v1/clusters/orders").orThrow();
        // these follow the servers, not the commands
        cluster.withObject("/monitoring").remove(List.of("protected", "semiSyncSet", "rejoining"));
        Map<String, Object> state = new TreeMap<>();
        for (String field : List.of("master", "revision", "monitoring")) {
            state.put(field, cluster.required(field));
        }
        state.put("history", leader.get("/v1/history").orThrow().findValuesAsText("revision"));
        for (HeliographNode node : group.nodes()) {
            List<String> values = await("the keys on " + node)
                    .atMost(SOON)
                    .until(
                            () -> node.get("/v1/kv?store=internal&prefix=mysql/master/orders")
                                    .orThrow()
                                    .findValuesAsText("value"),
                            stored -> stored.contains(cluster.path("master").asText()));
            state.put(node.id(), values);
        }
        return state;
    }

    /** What the web page, {@code heliograph status} and alerts tell an operator to run. */
    @Test
    void when_an_operator_runs_each_printed_command_then_the_condition_ends() throws Exception {
        awaitHealthy();

        databases.run(1, "set global read_only = 1");
        runSuggestedCommand("master-read-only", "set global read_only = 0");
        awaitHealthy();

        databases.run(2, "set global read_only = 0");
        runSuggestedCommand("writable-replica", "set global read_only = 1");
        awaitHealthy();

        databases.server(1).stop();
        databases.promote(2);
        runSuggestedCommand("unconfirmed-master", "heliograph publish orders " + address(2));
        assertThat(master()).isEqualTo(2);
        MasterChanges.assertRecorded(group, "published", address(2));
        databases.repoint(3, 2);

        databases.server(1).restart();
        runSuggestedCommand("split-brain", "set global read_only = 1");
        // this group has no rebuild hooks; RebuildIT runs the command
        awaitSuggestedCommand("errant-transactions", "heliograph rebuild orders " + address(1));

        databases.server(2).stop();
        runSuggestedCommand("dead-master", "heliograph failover orders");
        assertThat(master()).isEqualTo(3);
        MasterChanges.assertRecorded(group, "failover", address(3));
    }

    /** An operator has disabled semi-synchronous replication for a moment. */
    @Test
    void when_semi_sync_is_turned_off_on_the_master_then_the_leader_turns_it_on_and_protection_returns()
            throws Exception {
        replicateSemiSynchronously();
        await("automatic failover")
                .atMost(SOON)
                .until(() -> group.awaitLeader()
                                .patch("/v1/clusters/orders", Map.of("autoFailover", true))
                                .status()
                        == 200);
        await("the protection").atMost(SOON).until(this::isProtected);
        String before = query(1, "select @@global.gtid_binlog_pos");

        databases.run(1, "set global rpl_semi_sync_master_enabled = 0");

        await("the marker")
                .atMost(SOON)
                .until(() -> !query(1, "select @@global.gtid_binlog_pos").equals(before));
        assertThat(query(1, "select @@global.rpl_semi_sync_master_enabled + 0")).isEqualTo("1");
        await("the protection").atMost(SOON).until(this::isProtected);
        awaitHealthy();
    }

    private boolean isProtected() {
        return topology().at("/monitoring/protected").asBoolean();
    }

    private void awaitHealthy() {
        await("no problem")
                .atMost(SOON)
                .untilAsserted(() -> assertThat(headline().path("severity").asText())
                        .as(() -> headline() + " " + topology())
                        .isEqualTo("ok"));
    }

    private void awaitSuggestedCommand(String condition, String expected) {
        await(condition).atMost(SOON).untilAsserted(() -> {
            assertThat(topology().path("condition").asText())
                    .as(() -> topology().toString())
                    .isEqualTo(condition);
            assertThat(suggestedCommand(expected))
                    .as(() -> topology().path("problems").toString())
                    .contains(expected);
        });
    }

    /** Waits for a condition, and runs the command that the status suggests for it. */
    private void runSuggestedCommand(String condition, String expected) throws IOException {
        awaitSuggestedCommand(condition, expected);
        Files.writeString(
                directory.resolve(".my.cnf"),
                "[client]%nuser=%s%npassword=%s%n"
                        .formatted(
                                databases.server(1).administrator(),
                                databases.server(1).password()));
        String command = suggestedCommand(expected);
        // without a terminal, a failover cannot prompt for confirmation
        runInShell(command.startsWith("heliograph failover") ? command + " --yes" : command);
    }

    /** The command of the safe step or of the last resort that contains this text; empty if neither does. */
    private String suggestedCommand(String text) {
        return topology().at("/problems/0/remedy").findValuesAsText("command").stream()
                .filter(command -> command.contains(text))
                .findFirst()
                .orElse("");
    }
}
