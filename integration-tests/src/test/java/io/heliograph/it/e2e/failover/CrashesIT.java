package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.e2e.RelayedServers;
import io.heliograph.it.e2e.RelayedServers.Product;
import io.heliograph.it.e2e.WritingApplication;
import io.heliograph.testing.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Crashes after which only the master may still have an acknowledged write. Three nodes protect three servers that have
 * the options of {@code generate option-file}, while several clients write. Servers are numbered from 1, the initial
 * master.
 */
@Tag("ha")
class CrashesIT {

    private static final Duration SOON = Patience.seconds(60);

    /** Several times what the failover of a crashed master takes. */
    private static final Duration FAILOVER_TIME = Duration.ofSeconds(8);

    private static final String ORDERS = "/v1/clusters/orders";
    private static final List<Integer> ALL = List.of(1, 2, 3);
    private static final int CRASHES = 10;
    private static final int CLIENTS = 4;

    private enum StartOrder {
        TOGETHER,
        MASTER_FIRST,
        MASTER_BETWEEN_REPLICAS,
        MASTER_LAST
    }

    private final Deque<AutoCloseable> started = new ArrayDeque<>();
    private final ExecutorService background = Executors.newCachedThreadPool();
    private HeliographGroup group;
    private RelayedServers servers;
    private WritingApplication application;

    @AfterEach
    void stop() throws Exception {
        background.shutdownNow();
        while (!started.isEmpty()) {
            started.pop().close();
        }
    }

    // ---- all servers crash

    @ParameterizedTest
    @EnumSource
    void when_all_servers_crash_ten_times_then_writes_resume_and_no_acknowledged_row_is_missing(Product product)
            throws Exception {
        start(product);

        for (int crash = 0; crash < CRASHES; crash++) {
            int master = master();
            StartOrder order = StartOrder.values()[crash % StartOrder.values().length];
            List<Integer> lagging = replicasOf(master).subList(0, crash % 3);
            String round = "crash %d (%s, lagging: %s)".formatted(crash + 1, order, lagging);
            for (int replica : lagging) {
                blockApplier(replica);
            }
            application.awaitWrites(100);

            concurrently(ALL, servers::kill);
            startAll(order, master);

            awaitWrites("after " + round);
            awaitProtection("after " + round);
            assertThat(application.missingOn(master() - 1))
                    .as("rows missing after " + round)
                    .isEmpty();
        }
        expectAllRowsOn(ALL);
    }

    private void startAll(StartOrder order, int master) throws Exception {
        List<Integer> replicas = replicasOf(master);
        switch (order) {
            case TOGETHER -> concurrently(ALL, servers::startAgain);
            case MASTER_FIRST -> {
                servers.startAgain(master);
                awaitWrites("without replicas");
                concurrently(replicas, servers::startAgain);
            }
            case MASTER_BETWEEN_REPLICAS -> {
                servers.startAgain(replicas.get(0));
                servers.startAgain(master);
                awaitWrites("with one replica");
                servers.startAgain(replicas.get(1));
            }
            case MASTER_LAST -> {
                concurrently(replicas, servers::startAgain);
                expectNoFailover(master);
                servers.startAgain(master);
            }
        }
    }

    // ---- the operator restarts replication while the master is dead

    @Test
    void when_mariadb_replicas_have_discarded_their_relay_logs_then_writes_wait_for_the_master() throws Exception {
        start(Product.MARIADB);
        restartLaggingReplicasOfDeadMaster();

        expectNoFailover(1);
        assertThat(application.missingOn(1))
                .as("rows that server 2 has discarded")
                .isNotEmpty();
        assertThat(application.missingOn(2))
                .as("rows that server 3 has discarded")
                .isNotEmpty();
        servers.startAgain(1);

        awaitWrites("after the master's return");
        awaitProtection("after the master's return");
        expectAllRowsOn(ALL);
    }

    @Test
    void when_mariadb_replicas_have_discarded_their_relay_logs_then_a_forced_failover_reports_an_unknown_loss()
            throws Exception {
        start(Product.MARIADB);
        restartLaggingReplicasOfDeadMaster();
        expectNoFailover(1);

        String output = heliograph("failover orders --force --yes");

        awaitWrites("after the forced failover");
        assertThat(application.missingOn(master() - 1)).as("lost rows").isNotEmpty();
        JsonNode failover =
                group.awaitLeader().get("/v1/history?cluster=orders").body().path(0);
        assertThat(failover.path("dataLoss").asText()).contains("unknown");
        assertThat(output).contains("unknown");
        assertThat(output + failover).doesNotContain("No application was told");
    }

    @Test
    void when_mysql_replicas_restart_their_threads_then_they_keep_their_relay_logs_and_the_failover_loses_nothing()
            throws Exception {
        start(Product.MYSQL_8_4);

        restartLaggingReplicasOfDeadMaster();

        awaitWrites("after the failover");
        expectAllRowsOn(replicasOf(1));
    }

    /** During a pause, which has ended on return. MariaDB discards a relay log when both threads were stopped. */
    private void restartLaggingReplicasOfDeadMaster() throws Exception {
        heliograph("pause orders --for 10m");
        Map<Integer, Connection> locks = Map.of(2, blockApplier(2), 3, blockApplier(3));
        application.awaitWrites(500);
        servers.kill(1);
        for (Map.Entry<Integer, Connection> lock : locks.entrySet()) {
            int replica = lock.getKey();
            Future<?> restart = background.submit(() -> {
                servers.run(replica, "stop replica", "start replica");
                return null;
            });
            // STOP REPLICA waits for the applier's current transaction
            String stopping = "select id from information_schema.processlist where state like 'Killing%'";
            await("STOP REPLICA")
                    .atMost(SOON)
                    .until(() -> restart.isDone()
                            || !servers.query(replica, stopping).isEmpty());
            lock.getValue().close();
            restart.get();
        }
        heliograph("resume orders");
    }

    // ---- replicas of a busy master crash

    /** A false verdict is permanent, so that the semi-sync set would never be complete again. */
    @ParameterizedTest
    @EnumSource
    void when_replicas_crash_during_an_import_and_switchovers_then_none_is_called_diverged(Product product)
            throws Exception {
        start(product);
        application.stop(); // the switchovers need a quiet master
        servers.run(1, "create table imported (id int primary key)");
        AtomicInteger imported = new AtomicInteger();
        for (int round = 0; round < ALL.size(); round++) {
            int master = master();
            int crashing = replicasOf(master).get(0);
            int next = replicasOf(master).get(1);
            servers.run(
                    next,
                    "stop replica",
                    "set global " + servers.either("slave_parallel_threads", "replica_parallel_workers") + " = 4",
                    "start replica");
            AtomicBoolean isImporting = new AtomicBoolean(true);
            Future<?> importing = background.submit(() -> {
                importRows(master, imported, isImporting);
                return null;
            });

            int before = imported.get();
            eventually(() -> assertThat(imported).hasValueGreaterThan(before + 100));
            servers.kill(crashing);
            servers.startAgain(crashing);
            awaitProtection("after the crash of server " + crashing);
            isImporting.set(false);
            importing.get();

            for (int replica : replicasOf(master)) {
                eventually(() -> assertThat(servers.query(replica, "select count(*) from imported"))
                        .isEqualTo(imported.toString()));
            }
            heliograph("switchover orders --ignore privileged-client --candidate " + servers.address(next));
            awaitProtection("after the switchover to server " + next);
        }

        eventually(() -> assertThat(topology().path("conditions")).isEmpty());
    }

    /** Commits as fast as it can, in turn with its own GTIDs and those of a server outside the cluster. */
    private void importRows(int master, AtomicInteger count, AtomicBoolean isImporting) throws SQLException {
        try (Connection connection = servers.connect(master);
                Statement statement = connection.createStatement()) {
            while (isImporting.get()) {
                int id = count.incrementAndGet();
                statement.execute(servers.either(
                        "set session server_id = 99",
                        "set gtid_next = '99999999-9999-9999-9999-999999999999:" + id + "'"));
                statement.execute("insert into imported values (" + id + ")");
                statement.execute(
                        servers.either("set session server_id = @@global.server_id", "set gtid_next = automatic"));
                statement.execute("update imported set id = -id where id = " + id);
            }
        }
    }

    // ---- fixture

    private void start(Product product) throws Exception {
        servers = new RelayedServers(product);
        started.push(servers);
        servers.bypassesRelays = true;
        String semiSync = servers.either("rpl_semi_sync_master", "loose_rpl_semi_sync_source");
        List<String> options = List.of(
                "sync_binlog = 1",
                "max_connect_errors = 4294967295",
                "innodb_flush_log_at_trx_commit = 1",
                servers.either("log_slave_updates", "log_replica_updates") + " = 1",
                servers.either("slave", "replica") + "_net_timeout = 4",
                semiSync + "_timeout = 86400000",
                semiSync + "_wait_point = AFTER_SYNC");
        servers.start(
                ALL.size(),
                options.stream().map(option -> "--" + option.replace(" ", "")).toArray(String[]::new));
        group = HeliographGroup.builder().topology(RelayedServers.topology()).start();
        started.push(group);
        group.awaitLeader()
                .put(ORDERS, Map.of("master", servers.address(1), "servers", servers.addresses()))
                .orThrow();
        heliograph("cluster configure orders --auto-failover");
        awaitProtection("at the start");
        assertThat(heliograph("generate option-file orders").lines())
                .filteredOn(line -> line.matches("\\w+ = .*") && !line.contains("read_only"))
                .as("the options that doctor asks for; RelayedServers sets read_only")
                .isNotEmpty()
                .isSubsetOf(options);
        application = WritingApplication.start(servers.jdbcUrls(), CLIENTS);
        started.push(application);
        application.awaitWrites(100);
    }

    /** The replica keeps receiving and sending ACKs, but applies nothing until the returned connection ends. */
    private Connection blockApplier(int replica) throws SQLException {
        Connection connection = servers.connect(replica);
        started.push(connection);
        try (Statement statement = connection.createStatement()) {
            // at first, the replica may not have the table yet
            await("the lock")
                    .atMost(SOON)
                    .ignoreExceptionsInstanceOf(SQLException.class)
                    .untilAsserted(() -> statement.execute("lock tables numbers read"));
        }
        return connection;
    }

    private void concurrently(List<Integer> numbers, IntConsumer action) throws Exception {
        List<Callable<Object>> tasks = numbers.stream()
                .map(server -> Executors.callable(() -> action.accept(server)))
                .toList();
        for (Future<?> task : background.invokeAll(tasks)) {
            task.get();
        }
    }

    private void awaitWrites(String when) {
        int before = application.acknowledged().size();
        eventually(() -> assertThat(application.acknowledged().size())
                .as(() -> "writes " + when + ": " + topology())
                .isGreaterThan(before + CLIENTS));
    }

    private void awaitProtection(String when) {
        eventually(() -> {
            JsonNode topology = topology();
            JsonNode monitoring = group.awaitLeader().get(ORDERS).body().path("monitoring");
            assertThat(monitoring.path("protected").asBoolean()
                            && monitoring.path("semiSyncSet").size() == 2
                            && topology.at("/readiness/ready").asBoolean())
                    .as("protected and ready %s: %s %s", when, monitoring, topology)
                    .isTrue();
        });
    }

    private void expectNoFailover(int master) {
        await("no failover")
                .during(FAILOVER_TIME)
                .atMost(SOON)
                .failFast("a replica was promoted", () -> master() != master)
                .until(() -> topology().path("conditions").toString().contains("dead-master"));
    }

    private void expectAllRowsOn(List<Integer> numbers) throws InterruptedException {
        application.stop();
        for (int server : numbers) {
            eventually(() -> assertThat(application.missingOn(server - 1))
                    .as("rows missing on server " + server)
                    .isEmpty());
        }
    }

    private static List<Integer> replicasOf(int master) {
        return ALL.stream().filter(server -> server != master).toList();
    }

    private int master() {
        return servers.addresses().indexOf(topology().path("master").asText()) + 1;
    }

    private JsonNode topology() {
        return group.awaitLeader().get(ORDERS + "/topology").body();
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
