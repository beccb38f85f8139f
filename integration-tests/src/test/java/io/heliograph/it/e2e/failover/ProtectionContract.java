package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.failover.db.Flavor;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.SharedGroup;
import io.heliograph.it.e2e.RelayedServers;
import io.heliograph.it.e2e.WritingApplication;
import io.heliograph.it.servers.Certificates;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The life of a cluster with automatic failover, while an application writes. Each failure starts from the state that
 * the one before has left. Whenever the master changes, the new one must have every acknowledged write.
 */
abstract class ProtectionContract {

    static final Duration SOON = Patience.seconds(30);
    static final String CLUSTER = "/v1/clusters/orders";

    /** Longer than the leader needs to act on a change. */
    static final Duration SEVERAL_ROUNDS = Duration.ofSeconds(3);

    /** The documented time until a master commits alone, and from a replica's return to the next write. */
    private static final Duration FIVE_SECONDS = Duration.ofSeconds(5);

    @RegisterExtension
    static final SharedGroup NODE =
            new SharedGroup(() -> HeliographGroup.builder().nodes("dc1").topology(RelayedServers.topology()));

    private final RelayedServers.Product product;
    final RelayedServers servers;
    HeliographNode node;
    WritingApplication application;

    ProtectionContract(RelayedServers.Product product) {
        this.product = product;
        this.servers = new RelayedServers(product);
    }

    /** Takes servers with default settings to a protected cluster that prefers server 2. */
    void start(String... serverOptions) throws Exception {
        servers.start(3, serverOptions);
        node = NODE.get().awaitLeader();
        node.put(CLUSTER, Map.of("master", servers.address(1), "servers", servers.addresses()))
                .orThrow();
        application = WritingApplication.start(servers.jdbcUrls());
        for (int replica : List.of(2, 3)) {
            eventually(
                    "the table",
                    () -> assertThat(servers.query(replica, "show tables like 'numbers'"))
                            .isNotEmpty());
        }
        long begin = System.nanoTime();

        heliograph("cluster configure orders --auto-failover --prefer " + servers.address(2));

        report("set-up", since(begin));
        assertThat(topology().at("/monitoring/protected").asBoolean()).isTrue();
        awaitProtectionBy(2, 3);
    }

    @AfterEach
    void stop() throws InterruptedException {
        servers.close();
        if (application != null) {
            application.close();
        }
    }

    @Test
    void when_the_old_master_stays_dead_then_the_cluster_survives_a_restart_and_a_second_failover() throws Exception {
        start();
        servers.kill(1);
        int first = expectAnySuccessor("first failover");
        awaitProtectionBy(otherThan(first));
        assertThat(numbers("/monitoring/rejoining")).containsExactly(1);
        eventually(
                "the dead server before the cooldown",
                () -> assertThat(conditions()).containsExactly("dead-replica", "failover-unavailable"));
        assertThat(topology().at("/problems/0/remedy/step").asText()).startsWith("Start " + servers.address(1));
        assertThat(topology().at("/problems/1/remedy/command").asText()).isEqualTo("heliograph acknowledge orders");

        assertThat(topology().at("/monitoring/cooldownUntil").isTextual()).isTrue();
        servers.kill(first);
        servers.startAgain(first);
        report("restart of the master in the cooldown, from its return", timeToNextWrite());
        int replica = otherThan(master());
        assertNoWriteIsLost();
        awaitProtectionBy(replica);

        heliograph("acknowledge orders");
        awaitCandidates(replica);
        killMasterAndExpect(replica, "second failover, with the old master dead");
        assertThat(topology().at("/monitoring/cooldownUntil").isTextual()).isTrue();

        heliograph("cluster configure orders --remove-server " + servers.address(1));
        assertThat(numbers("/monitoring/servers")).containsExactlyInAnyOrder(2, 3);
        assertThat(numbers("/monitoring/rejoining")).doesNotContain(1);
    }

    @Test
    void when_the_old_master_has_diverged_then_a_second_failover_runs_and_it_rejoins_after_a_restore()
            throws Exception {
        start();
        servers.network(1).freeze();
        CompletableFuture<Boolean> isAcknowledged = CompletableFuture.supplyAsync(() -> {
            try {
                servers.run(1, "insert into numbers values (-1)");
                return true;
            } catch (SQLException e) {
                return false;
            }
        });
        int replica = otherThan(expectAnySuccessor("failover of an isolated master"));
        servers.network(1).heal();
        eventually(
                "the divergence",
                () -> assertThat(numbers("/lastOperation/errantServers")).containsExactly(1));
        assertThat(isAcknowledged).succeedsWithin(SOON).isEqualTo(false);
        assertThat(servers.query(1, "select @@global.read_only")).isEqualTo("1");
        assertThat(node.post(CLUSTER + "/rejoin", Map.of("server", servers.address(1)))
                        .body()
                        .path("blockers")
                        .findValuesAsText("name"))
                .containsExactly("errant-transactions");

        heliograph("acknowledge orders");
        awaitCandidates(replica);
        killMasterAndExpect(replica, "second failover, with the old master diverged");

        servers.restore(1);
        assertThat(heliograph(acceptData(1) + " --dry-run")).doesNotContain("does not respond");
        CliResult accepted = cli(acceptData(1) + " --yes");
        assertThat(accepted.exitCode()).as("%s", accepted).isZero();
        assertThat(accepted.toString()).doesNotContain("not repaired");
        heliograph("rejoin orders " + servers.address(1));
        awaitProtectionBy(1);
        application.stop();
        eventually("all rows", () -> assertThat(application.rowsOf(0)).isEqualTo(application.rowsOf(replica - 1)));
    }

    @Test
    void when_one_replica_is_dead_and_the_other_restarts_then_writes_resume_and_the_master_can_fail_over()
            throws Exception {
        start();
        long begin = System.nanoTime();
        servers.kill(3);
        awaitProtectionBy(2);
        report("a dead replica leaves the set", since(begin));

        servers.kill(2);
        awaitBlockedCommit(master());
        Duration blocked = timeToNextWrite();
        report("the master commits alone", blocked);
        assertThat(blocked).isBetween(FIVE_SECONDS.minusSeconds(1), Patience.seconds(9));
        assertThat(topology().at("/monitoring/protected").asBoolean(true)).isFalse();
        servers.startAgain(2);
        begin = System.nanoTime();
        awaitProtectionBy(2);
        report("protected again, from the replica's return", since(begin));

        heliograph("cluster configure orders --strict");
        servers.kill(2);
        awaitBlockedCommit(master());
        int written = application.acknowledged().size();
        always(
                "blocked writes",
                FIVE_SECONDS.plus(SEVERAL_ROUNDS),
                () -> assertThat(application.acknowledged().size()).isEqualTo(written));
        servers.startAgain(2);
        Duration resumed = timeToNextWrite();
        report("strict: writes resume, from the replica's return", resumed);
        assertThat(resumed).isLessThan(Patience.of(FIVE_SECONDS));
        awaitProtectionBy(2);

        node.patch(CLUSTER, Map.of("strict", false)).orThrow();
        awaitCandidates(2);
        killMasterAndExpect(2, "failover with one of two replicas dead");
        servers.startAgain(3);
        awaitProtectionBy(3);
    }

    /** On MariaDB, each commit that begins to wait moves the GTID position. */
    @Test
    void when_further_commits_join_those_that_wait_then_the_condition_stays() throws Exception {
        start();
        heliograph("cluster configure orders --strict");
        servers.run(2, "stop replica");
        servers.run(3, "stop replica");
        eventually("the condition", () -> assertThat(conditions()).contains("writes-blocked"));

        for (int row = -1; row > -4; row--) {
            String insert = "insert into numbers values (" + row + ")";
            new Thread(new FutureTask<>(() -> {
                        servers.run(1, insert);
                        return true;
                    }))
                    .start();
            always(
                    "the condition",
                    Duration.ofSeconds(2),
                    () -> assertThat(conditions()).contains("writes-blocked"));
        }
    }

    @Test
    void when_the_network_fails_briefly_and_then_a_replica_is_silent_then_only_a_dead_master_is_replaced()
            throws Exception {
        start();
        heliograph("cluster configure orders --failover-delay 30s");
        servers.network(1).freeze();
        always("the master", Duration.ofSeconds(10), () -> assertThat(master()).isOne());
        servers.network(1).heal();
        Duration resumed = timeToNextWrite();
        report("network fault of 10 s, from its end", resumed);
        assertThat(resumed).isLessThan(Patience.of(FIVE_SECONDS));
        awaitProtectionBy(2, 3);
        assertThat(master()).isOne();
        heliograph("cluster configure orders --failover-delay default");

        servers.silence(3);
        String declaration = "unsafe declare-stopped orders " + servers.address(3);
        eventually(
                "the command",
                () -> assertThat(topology().at("/readiness/blockers").findValuesAsText("command"))
                        .contains("heliograph " + declaration));
        always(
                "the member",
                SEVERAL_ROUNDS,
                () -> assertThat(numbers("/monitoring/semiSyncSet")).contains(3));
        heliograph(declaration + " --yes");
        awaitProtectionBy(2);
        awaitCandidates(2);
        killMasterAndExpect(2, "failover with a silent replica");
    }

    @Test
    void when_the_operator_stops_replication_threads_then_they_stay_stopped_and_that_replica_is_not_promoted()
            throws Exception {
        start();
        servers.run(2, "stop replica sql_thread");
        awaitCandidates(3);
        killMasterAndExpect(3, "failover with the preferred replica ruled out");
        servers.run(2, "start replica");
        awaitProtectionBy(2);

        stopReplicationAndExpectItToStay(2);
        heliograph("pause orders --for 10m");
        stopReplicationAndExpectItToStay(2);
        heliograph("resume orders");
        heliograph("maintenance " + servers.address(2) + " --for 10m --force"); // it is the last one to send ACKs
        stopReplicationAndExpectItToStay(2);
        assertNoWriteIsLost();
    }

    @Test
    void when_the_candidate_has_purged_what_a_replica_has_yet_to_apply_then_that_replica_keeps_its_relay_log()
            throws Exception {
        start();
        servers.run(3, "stop replica sql_thread");
        application.awaitWrites(100);
        servers.eraseBinaryLogs(2);
        awaitCandidates(2);
        String switchover = "switchover orders --candidate " + servers.address(2);

        assertThat(blockersOfSwitchoverTo(2)).containsExactly("purged-transactions");
        heliograph(switchover + " --ignore purged-transactions");

        expectMaster(2, "switchover to a server without old binary logs");
        assertThat(conditions()).contains("purged-transactions");
        assertThat(topology().at("/lastOperation/timeline").toString())
                .doesNotContain(servers.address(3) + " replicates from");
        always(
                "its source",
                SEVERAL_ROUNDS,
                () -> assertThat("127.0.0.1:" + servers.replicaStatus(3, "Source_Port"))
                        .isEqualTo(servers.address(1)));
        servers.run(3, "start replica sql_thread");
        awaitProtectionBy(1, 3);
        application.stop();
        eventually("all rows", () -> assertThat(application.rowsOf(2)).isEqualTo(application.rowsOf(1)));
        eventually("no condition", () -> assertThat(conditions()).isEmpty());
    }

    /** False where the test of the login could crash the master. */
    boolean testsReplicationLogin() {
        return true;
    }

    @Test
    void when_the_replication_user_has_no_account_for_the_servers_then_readiness_says_so() throws Exception {
        start();
        for (String privilege : Flavor.of(servers.query(1, "select @@version")).accountsPrivileges()) {
            servers.run(1, "grant " + privilege + " to " + MariaDbReplicas.ADMIN);
        }
        String rename = "rename user " + RelayedServers.REPLICATION_USER + "@'%s' to " + RelayedServers.REPLICATION_USER
                + "@'%s'";
        eventually("no condition", () -> assertThat(conditions()).isEmpty());

        servers.run(1, rename.formatted("%", "192.0.2.%"));

        await("the warning")
                .atMost(SOON.plusMinutes(1))
                .untilAsserted(
                        () -> assertThat(topology().at("/readiness/warnings").toString())
                                .contains(servers.address(3) + " could not replicate", "would commit alone"));
        assertThat(conditions()).containsExactly("failover-unavailable");
        servers.run(1, rename.formatted("192.0.2.%", "127.0.0.%"));
        eventually("no condition", () -> assertThat(conditions()).isEmpty());
    }

    @Test
    void when_the_replicas_verify_certificates_then_all_of_them_do_after_a_switchover() throws Exception {
        try (Certificates certificates = new Certificates()) {
            Path files = certificates.issue("database", "127.0.0.1");
            String ca = files.resolve("ca.pem").toString();
            start(
                    "--ssl-ca=" + ca,
                    "--ssl-cert=" + files.resolve("node.pem"),
                    "--ssl-key=" + files.resolve("node.key"));
            servers.run(1, "alter user " + RelayedServers.REPLICATION_USER + "@'%' require ssl");
            if (testsReplicationLogin()) {
                changeSourceOfReplicas("%1$s_ssl = 0");
                assertThat(node.post(CLUSTER + "/switchover", Map.of("dryRun", true))
                                .orThrow()
                                .path("blockers")
                                .toString())
                        .contains("requires TLS")
                        .doesNotContain("Access denied");
            }
            changeSourceOfReplicas("%1$s_ssl = 1, %1$s_ssl_verify_server_cert = 1, %1$s_ssl_ca = '" + ca + "'");

            heliograph("switchover orders --candidate " + servers.address(2));

            expectMaster(2, "switchover with verified certificates");
            awaitProtectionBy(1, 3);
            for (int replica : List.of(1, 3)) {
                assertThat(servers.replicaStatus(replica, "Source_SSL_Verify_Server_Cert"))
                        .isEqualTo("Yes");
                assertThat(servers.replicaStatus(replica, "Source_SSL_CA_File")).isEqualTo(ca);
            }
        }
    }

    /** @param options with {@code %1$s} for {@code master} or {@code source} */
    private void changeSourceOfReplicas(String options) throws SQLException {
        String change = servers.either("change master to ", "change replication source to ")
                // MariaDB would reset the period, and the leader would then restart the replica at any moment
                + (options + ", %1$s_heartbeat_period = 0.25").formatted(servers.either("master", "source"));
        for (int replica : List.of(2, 3)) {
            servers.run(replica, "stop replica", change, "start replica");
            awaitProtectionBy(2, 3);
        }
    }

    private List<String> blockersOfSwitchoverTo(int candidate) {
        return node.post(CLUSTER + "/switchover", Map.of("dryRun", true, "candidate", servers.address(candidate)))
                .orThrow()
                .path("blockers")
                .findValuesAsText("name");
    }

    private List<String> conditions() {
        return topology().path("conditions").findValuesAsText("name");
    }

    /** For the only replica, whose ACKs the master's commits wait for. Starts it again at the end. */
    private void stopReplicationAndExpectItToStay(int replica) throws SQLException {
        servers.run(replica, "stop replica");
        always(
                "stopped threads",
                SEVERAL_ROUNDS,
                () -> assertThat(threads(replica)).isEqualTo("No No"));
        application.awaitWrites(20);
        assertThat(threads(replica)).isEqualTo("No No");
        servers.run(replica, "start replica");
        awaitProtectionBy(replica);
    }

    @Test
    void when_errant_transactions_are_accepted_then_two_failovers_succeed() throws Exception {
        repairAndFailOverTwice("--loose-gtid-strict-mode=0");
    }

    /** A job has run {@code flush privileges} on every server. Server 3 has further errant transactions. */
    void repairAndFailOverTwice(String... serverOptions) throws Exception {
        start(serverOptions);
        servers.run(1, "grant replication slave on *.* to " + MariaDbReplicas.ADMIN);
        servers.run(1, "create table notes (note longtext) comment 'x' /* " + "x".repeat(300_000) + " */");
        for (int replica : List.of(2, 3)) {
            eventually(
                    "the table",
                    () -> assertThat(servers.query(replica, "show tables like 'notes'"))
                            .isNotEmpty());
        }
        for (int server : List.of(1, 2, 3)) {
            servers.run(server, "flush privileges");
        }
        awaitCandidates();
        eventually(
                "the advice",
                () -> assertThat(topology().path("problems").toString())
                        .contains(acceptData(2), acceptData(3))
                        .doesNotContain("0-2:1-"));
        String outdated = commandIn(heliograph(acceptData(3) + " --dry-run"));
        heliograph("pause orders --for 1h");
        servers.run(
                3,
                "flush local binary logs",
                servers.either("do 0", "set global super_read_only = 0"),
                "create user bob identified by 'secret'",
                "set binlog_format = row",
                "insert into notes values ('secret')",
                servers.either("do 0", "set binlog_transaction_compression = 1"),
                "delete from notes");
        heliograph("resume orders");
        assertThat(cli(outdated).stderr()).contains("have changed");

        String ofSecond = heliograph(acceptData(2) + " --dry-run");
        String ofThird = heliograph(acceptData(3) + " --dry-run");
        assertThat(ofSecond).contains(": 1\n", "flush privileges").doesNotContain("incomplete");
        assertThat(ofThird.toLowerCase(Locale.ROOT))
                .containsSubsequence(": 4\n", "flush privileges", "create user", ".notes", "insert", ".notes", "delete")
                .doesNotContain("secret", "incomplete");
        heliograph(commandIn(ofSecond));
        heliograph(commandIn(ofThird));
        awaitProtectionBy(2, 3);
        awaitCandidates(2, 3);

        servers.kill(1);
        int replica = otherThan(expectAnySuccessor("first failover after the repair"));
        awaitProtectionBy(replica);
        heliograph("acknowledge orders");
        awaitCandidates(replica);
        killMasterAndExpect(replica, "second failover after the repair");
    }

    // ---- steps

    String acceptData(int server) {
        return "unsafe accept-data orders " + servers.address(server);
    }

    private static String commandIn(String dryRun) {
        return dryRun.substring(dryRun.indexOf("unsafe accept-data")).strip() + " --yes";
    }

    CliResult cli(String command) {
        return NODE.get().cli((command + " -e " + node.httpUri()).split(" "));
    }

    String heliograph(String command) {
        CliResult result = cli(command);
        assertThat(result.exitCode()).as("%s: %s", command, result).isZero();
        return result.stdout();
    }

    private void killMasterAndExpect(int successor, String event) throws SQLException {
        servers.kill(master());
        expectMaster(successor, event);
    }

    /** The preferred replica succeeds server 1 only if the other one has not received more. */
    int expectAnySuccessor(String event) throws SQLException {
        eventually(event, () -> assertThat(master()).isNotEqualTo(1));
        int successor = master();
        expectMaster(successor, event);
        return successor;
    }

    static int otherThan(int replica) {
        return replica == 2 ? 3 : 2;
    }

    void expectMaster(int successor, String event) throws SQLException {
        eventually(event, () -> {
            assertThat(master()).isEqualTo(successor);
            assertThat(topology().at("/lastOperation/phase").asText()).isEqualTo("done");
        });
        application.awaitWrites(20);
        report(event + ", without writes", application.outage());
        assertNoWriteIsLost();
    }

    private void assertNoWriteIsLost() throws SQLException {
        assertThat(application.missingOn(master() - 1)).isEmpty();
    }

    /** Waits until exactly these replicas protect the cluster, by the log and by the servers' own state. */
    void awaitProtectionBy(int... replicas) {
        eventually("the protection", () -> {
            assertThat(topology().at("/monitoring/protected").asBoolean()).isTrue();
            assertThat(numbers("/monitoring/semiSyncSet"))
                    .containsExactlyInAnyOrderElementsOf(
                            IntStream.of(replicas).boxed().toList());
            int master = master();
            String prefix = servers.either("@@rpl_semi_sync_master_", "@@rpl_semi_sync_source_");
            assertThat(servers.query(master, "select concat(%1$senabled + 0, ' ', %1$stimeout)".formatted(prefix)))
                    .isEqualTo("1 86400000");
            for (int replica : replicas) {
                assertThat(threads(replica)).isEqualTo("Yes Yes");
                assertThat("127.0.0.1:" + servers.replicaStatus(replica, "Source_Port"))
                        .isEqualTo(servers.address(master));
                assertThat(servers.replicaStatus(replica, "Connect_Retry")).isEqualTo("1");
                assertThat(servers.query(
                                replica,
                                "select concat(@@slave_net_timeout, ' ', @@rpl_semi_sync_%s_enabled + 0)"
                                        .formatted(servers.either("slave", "replica"))))
                        .isEqualTo("4 1");
            }
        });
        application.awaitWrites(20);
    }

    void awaitCandidates(Integer... candidates) {
        eventually(
                "readiness", () -> assertThat(numbers("/readiness/candidates")).containsExactlyInAnyOrder(candidates));
    }

    void awaitBlockedCommit(int server) {
        await("a blocked commit")
                .atMost(SOON)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> !servers.query(
                                server,
                                "select id from information_schema.processlist where state like 'Waiting for semi-sync%'")
                        .isEmpty());
    }

    private Duration timeToNextWrite() {
        long begin = System.nanoTime();
        int written = application.acknowledged().size();
        eventually(
                "the next write",
                () -> assertThat(application.acknowledged().size()).isGreaterThan(written));
        return since(begin);
    }

    void eventually(String what, ThrowingRunnable assertion) {
        await(what).atMost(SOON).untilAsserted(() -> withTopology(assertion));
    }

    void always(String what, Duration time, ThrowingRunnable assertion) {
        await(what)
                .during(time)
                .atMost(time.plus(SOON))
                .failFast(what, () -> withTopology(assertion))
                .until(() -> true);
    }

    private void withTopology(ThrowingRunnable assertion) throws Throwable {
        try {
            assertion.run();
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "\n" + topology(), e);
        }
    }

    private void report(String event, Duration time) {
        System.out.printf("%s: %s: %d ms%n", product, event, time.toMillis());
    }

    // ---- facts

    private static Duration since(long nanos) {
        return Duration.ofNanos(System.nanoTime() - nanos);
    }

    JsonNode topology() {
        return node.get(CLUSTER + "/topology").orThrow();
    }

    private int master() {
        return servers.addresses().indexOf(topology().path("master").asText()) + 1;
    }

    /** The numbers of the servers in a list of the topology. */
    private List<Integer> numbers(String pointer) {
        List<Integer> numbers = new ArrayList<>();
        topology()
                .at(pointer)
                .forEach(address -> numbers.add(servers.addresses().indexOf(address.asText()) + 1));
        return numbers;
    }

    int commitsWithoutAck(int server) throws SQLException {
        return Integer.parseInt(servers.query(
                server,
                "select variable_value from " + servers.either("information_schema", "performance_schema")
                        + ".global_status where variable_name like 'Rpl_semi_sync_%_no_tx'"));
    }

    /** Whether receiver and applier run. */
    private String threads(int replica) throws SQLException {
        return servers.replicaStatus(replica, "Replica_IO_Running") + " "
                + servers.replicaStatus(replica, "Replica_SQL_Running");
    }

    @Test
    void when_a_removed_and_detached_server_is_added_again_then_it_rejoins_and_protects_the_cluster() throws Exception {
        start();
        servers.run(3, "stop replica", "reset replica all");
        heliograph("cluster configure orders --remove-server " + servers.address(3));
        awaitProtectionBy(2);

        heliograph("cluster configure orders --server " + servers.address(3));
        heliograph("rejoin orders " + servers.address(3));

        awaitProtectionBy(2, 3);
    }
}
