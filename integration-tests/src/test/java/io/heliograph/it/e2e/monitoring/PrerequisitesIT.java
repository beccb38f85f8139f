package io.heliograph.it.e2e.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.SharedGroup;
import io.heliograph.it.e2e.RelayedServers;
import io.heliograph.it.e2e.RelayedServers.Product;
import io.heliograph.testing.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The table of prerequisites on real servers, with the silent losses that justify its rows. */
@Tag("ha")
class PrerequisitesIT {

    private static final String CLUSTER = "/v1/clusters/orders";
    private static final String ENABLE = "cluster configure orders --auto-failover";

    @RegisterExtension
    static final SharedGroup NODE =
            new SharedGroup(() -> HeliographGroup.builder().nodes("dc1").topology(RelayedServers.topology()));

    private RelayedServers servers;
    private HeliographNode node;

    private void start(Product product, int count, String... options) throws Exception {
        servers = new RelayedServers(product);
        servers.start(count, options);
        servers.run(1, "create table notes (id int primary key, note char(36))");
        node = NODE.get().awaitLeader();
        node.put(CLUSTER, Map.of("master", servers.address(1), "servers", servers.addresses()))
                .orThrow();
        for (int replica = 2; replica <= count; replica++) {
            awaitEqualGtids(replica);
        }
    }

    @AfterEach
    void stop() {
        servers.close();
    }

    @ParameterizedTest
    @EnumSource(Product.class)
    void when_a_server_is_not_durable_or_not_unique_then_automatic_failover_is_refused(Product product)
            throws Exception {
        start(product, 3);
        servers.run(1, "set global sync_binlog = 0");
        servers.run(2, "set global innodb_flush_log_at_trx_commit = 2");
        assertThat(heliograph(ENABLE, 1))
                .contains(
                        servers.address(1) + " has sync_binlog = 0",
                        servers.address(2) + " has innodb_flush_log_at_trx_commit = 2");
        servers.run(1, "set global sync_binlog = 1");
        servers.run(2, "set global innodb_flush_log_at_trx_commit = 1");
        heliograph(ENABLE, 0);

        assertThat(heliograph("cluster configure orders --server 127.0.0.1:" + servers.query(2, "select @@port"), 1))
                .contains("is the same server as " + servers.address(2));

        servers.run(1, "set global sync_binlog = 100");
        awaitInTopology("/conditions", "unmet-prerequisite", "sync_binlog = 100");
        servers.kill(1);
        awaitFailover();
    }

    @Test
    void when_mariadb_truncates_at_recovery_or_shares_an_id_then_doctor_and_the_refusal_say_so() throws Exception {
        start(Product.MARIADB, 2, "--init-rpl-role=SLAVE");
        servers.run(2, "set global server_id = 1");

        for (String command : List.of("doctor orders", ENABLE + " --max-data-loss 5s --accept-unbounded-loss")) {
            assertThat(heliograph(command, 1)).contains("has init_rpl_role = SLAVE", "has the same server_id");
        }
    }

    @ParameterizedTest
    @EnumSource(Product.class)
    void when_a_member_gets_any_filter_then_it_leaves_the_set_and_only_force_promotes_it(Product product)
            throws Exception {
        start(product, 3);
        heliograph(ENABLE, 0);
        Map<String, String> filters = product == Product.MARIADB
                ? Map.of(
                        "replicate_ignore_domain_ids = 7",
                        "change master to ignore_domain_ids = (7)",
                        "replicate_ignore_server_ids = 9",
                        "change master to ignore_server_ids = (9)",
                        "replicate_rewrite_db",
                        "set global replicate_rewrite_db = 'a->b'",
                        "replicate_events_marked_for_skip",
                        "set global replicate_events_marked_for_skip = filter_on_slave")
                : Map.of(
                        "replicate_rewrite_db",
                        "change replication filter replicate_rewrite_db = ((a, b))",
                        "replicate_ignore_db = a",
                        "change replication filter replicate_ignore_db = (a)");
        String[] names = filters.keySet().toArray(String[]::new);

        servers.run(2, "stop replica");
        servers.run(2, filters.values().toArray(String[]::new));
        servers.run(2, "start replica");

        awaitInTopology("/conditions", names);
        eventually(() -> assertThat(topology().at("/monitoring/semiSyncSet"))
                .map(JsonNode::asText)
                .containsExactly(servers.address(3)));
        awaitEqualGtids(2);
        servers.kill(3);
        servers.kill(1);
        String failover = "failover orders --candidate " + servers.address(2);
        assertThat(heliograph(failover + " --dry-run", 1)).contains(names);
        assertThat(heliograph(failover + " --force --dry-run", 0)).contains(names);
        assertThat(heliograph(failover + " --force --yes", 0)).contains("an unknown number of older writes");
    }

    @ParameterizedTest
    @EnumSource(Product.class)
    void when_all_servers_filter_system_schemas_then_that_warns_and_a_failover_keeps_all_rows(Product product)
            throws Exception {
        start(
                product,
                3,
                "--replicate-wild-ignore-table=mysql.%",
                "--replicate-wild-ignore-table=performance_schema.%",
                "--binlog-ignore-db=mysql");
        String before = gtids(1);

        assertThat(heliograph(ENABLE, 0)).contains("mysql.%", "binlog_ignore_db = mysql");

        assertThat(gtids(1)).as("the marker is not filtered").isNotEqualTo(before);
        awaitInTopology("/readiness/warnings", "mysql.%", "binlog_ignore_db = mysql");
        servers.run(1, "insert into notes values (1, 'kept')");
        servers.kill(1);
        assertThat(note(awaitFailover())).isEqualTo("kept");
    }

    @ParameterizedTest
    @EnumSource(Product.class)
    void when_replicas_start_without_replication_then_the_condition_has_the_cause_and_the_command(Product product)
            throws Exception {
        start(product, 3, "--skip-slave-start");
        assertThat(heliograph(ENABLE, 0).contains("skip_replica_start")).isEqualTo(product == Product.MYSQL_8_4);

        for (int replica : List.of(2, 3)) {
            servers.kill(replica);
            servers.startAgain(replica);
        }

        for (int replica : List.of(2, 3)) {
            String rejoin = "rejoin orders " + servers.address(replica);
            awaitInTopology("/problems", servers.either("skip_slave_start", "skip_replica_start"), rejoin);
            heliograph(rejoin, 0);
        }
        eventually(() -> assertThat(topology().path("conditions")).isEmpty());
    }

    @Test
    void when_a_memory_table_has_made_every_replica_errant_then_a_failover_can_be_forced() throws Exception {
        start(Product.MARIADB, 3, "--gtid-strict-mode");
        servers.run(1, "create table sessions (id int primary key) engine = memory");
        heliograph(ENABLE, 0);
        for (int replica : List.of(2, 3)) {
            servers.kill(replica);
            servers.startAgain(replica);
            servers.query(replica, "select * from sessions");
            servers.run(1, "insert into notes values (" + replica + ", 'new')");
        }
        eventually(() -> assertThat(servers.replicaStatus(3, "Last_SQL_Error")).contains("out-of-order"));
        eventually(() -> assertThat(topology().path("conditions").findValuesAsText("name"))
                .filteredOn("errant-transactions"::equals)
                .hasSize(2));
        servers.kill(1);

        String failover = "failover orders --force --candidate " + servers.address(3);
        assertThat(heliograph(failover + " --dry-run", 0))
                .contains("errant transactions", "applier error", "would be lost");
        heliograph(failover + " --yes", 0);

        assertThat(awaitFailover()).isEqualTo(3);
    }

    @ParameterizedTest
    @EnumSource(Product.class)
    void when_only_a_delayed_replica_is_left_then_a_forced_failover_tells_the_cost(Product product) throws Exception {
        start(product, 2);
        servers.run(
                2,
                "stop replica",
                servers.either("change master to master", "change replication source to source") + "_delay = 3600",
                "start replica");
        servers.run(1, "insert into notes values (1, 'lost')");
        eventually(() ->
                assertThat(servers.replicaStatus(2, "SQL_Remaining_Delay")).isNotNull());
        servers.kill(1);

        String failover = "failover orders --force --candidate " + servers.address(2);
        assertThat(heliograph(failover + " --dry-run", 0)).contains("at least 1 transaction", "has not applied");
        assertThat(heliograph(failover + " --yes", 0)).contains("1 transaction");

        assertThat(note(awaitFailover())).isEmpty();
    }

    // ---- silent losses

    @ParameterizedTest
    @EnumSource(Product.class)
    void when_settings_lose_writes_despite_equal_gtids_then_doctor_names_them(Product product) throws Exception {
        start(
                product,
                2,
                "--binlog-ignore-db=archive",
                "--binlog-format=statement",
                "--slave-skip-errors=all",
                "--innodb-lock-wait-timeout=1",
                "--slave-transaction-retries=0");

        servers.run(1, "create database archive", "use archive", "create table old as select 1 as id");
        servers.run(1, "insert into notes values (1, uuid())");
        awaitEqualGtids(2);
        assertThat(servers.query(2, "show databases like 'archive'"))
                .as("binlog_ignore_db")
                .isEmpty();
        assertThat(note(2)).as("binlog_format").isNotEmpty().isNotEqualTo(note(1));

        try (Connection report = servers.connect(2);
                Statement statement = report.createStatement()) {
            statement.execute("begin");
            statement.execute("select * from notes lock in share mode");
            servers.run(1, "update notes set note = 'changed'");
            awaitEqualGtids(2);
        }
        assertThat(note(2)).as("slave_skip_errors").isNotEqualTo("changed");

        assertThat(heliograph("doctor orders", 1))
                .contains("binlog_ignore_db = archive", "binlog_format = STATEMENT", "_skip_errors = ");
    }

    @Test
    void when_an_idempotent_applier_drops_an_update_then_its_server_is_no_candidate() throws Exception {
        start(Product.MARIADB, 2, "--binlog-format=row", "--slave-exec-mode=idempotent");
        servers.run(1, "set sql_log_bin = 0", "insert into notes values (1, 'not in the backup')");

        servers.run(1, "update notes set note = 'changed'");

        awaitEqualGtids(2);
        assertThat(note(2)).isEmpty();
        assertThat(heliograph(ENABLE + " --max-data-loss 5s --accept-unbounded-loss", 1))
                .contains(servers.address(2) + " has slave_exec_mode = IDEMPOTENT");
    }

    // ---- steps

    /** Returns all that the command has printed. */
    private String heliograph(String command, int exitCode) {
        CliResult result = NODE.get().cli((command + " -e " + node.httpUri()).split(" "));
        assertThat(result.exitCode()).as("%s: %s", command, result).isEqualTo(exitCode);
        return result.stdout() + result.stderr();
    }

    /** Returns the number of the new master, after a write there. */
    private int awaitFailover() throws SQLException {
        awaitInTopology("/lastOperation/phase", "done");
        int master = servers.addresses().indexOf(topology().path("master").asText()) + 1;
        assertThat(servers.query(master, "select @@read_only + 0")).isEqualTo("0");
        servers.run(master, "insert into notes values (100, 'new')");
        return master;
    }

    private void awaitEqualGtids(int replica) {
        eventually(() -> assertThat(gtids(replica)).isEqualTo(gtids(1)));
    }

    private void awaitInTopology(String pointer, String... texts) {
        eventually(() -> assertThat(topology().at(pointer).toString()).contains(texts));
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Patience.seconds(30)).untilAsserted(assertion);
    }

    private String gtids(int server) throws SQLException {
        return servers.query(server, "select @@global." + servers.either("gtid_current_pos", "gtid_executed"));
    }

    private String note(int server) throws SQLException {
        return servers.query(server, "select note from notes where id = 1");
    }

    private JsonNode topology() {
        return node.get(CLUSTER + "/topology").orThrow();
    }
}
