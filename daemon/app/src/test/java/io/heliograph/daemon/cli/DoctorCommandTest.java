package io.heliograph.daemon.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * {@code heliograph doctor} against a fake MariaDB master with two replicas. {@code DoctorIT} runs its output on real
 * servers.
 */
@Tag("interfaces")
class DoctorCommandTest {

    private static final String SQL = "generate sql orders --user helio --user repl";

    private static final String DENIAL = "Access denied for user 'helio'@'%s' (using password: YES)";

    @TempDir
    Path settings;

    private FakeDatabase master;
    private FakeDatabase two;
    private FakeDatabase three;
    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        master = new FakeDatabase(1, true);
        two = new FakeDatabase(2, true);
        three = new FakeDatabase(3, true);
        two.follow(master);
        three.follow(master);
        master.write();
        all().forEach(each -> each.semiSync(each == master));
        node = TestNode.monitoring();
        Path directory = Files.createDirectory(settings.resolve("heliograph"));
        Files.writeString(directory.resolve("monitor.password"), "it's\\\n");
        Files.writeString(directory.resolve("replication.password"), "secret\n");
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        for (FakeDatabase each : all()) {
            each.close();
        }
    }

    private List<FakeDatabase> all() {
        return List.of(master, two, three);
    }

    private Run run(String line) {
        return Run.with(
                Map.of("XDG_CONFIG_HOME", settings.toString()),
                (line + " -e http://127.0.0.1:" + node.port()).split(" "));
    }

    private Run add() {
        return run("cluster add orders " + master.address() + " --server " + two.address() + " --server "
                + three.address());
    }

    /** The nodes cannot tell the master, because every server denies the login. */
    @Test
    void when_one_server_of_an_unregistered_cluster_names_another_host_then_no_account_is_printed_for_it()
            throws IOException {
        Path file = Files.writeString(
                settings.resolve("clusters.yaml"),
                "clusters: { orders: { servers: %s } }"
                        .formatted(all().stream()
                                .map(each -> "'" + each.address() + "'")
                                .toList()));
        String command = "generate sql orders -f " + file + " --user helio --user repl";
        for (FakeDatabase liar : all()) {
            all().forEach(each -> each.denial = DENIAL.formatted(each == liar ? "203.0.113.66" : "10.0.0.5"));

            Run run = run(command);

            assertThat(run.out()).doesNotContain("203.0.113.66");
            assertThat(run.err()).contains("name the master with --master");
        }
        all().forEach(each -> each.denial = DENIAL.formatted("10.0.0.5"));
        assertThat(run(command).out()).contains("'helio'@'10.0.0.5'");
        for (FakeDatabase each : all()) {
            assertThat(run(command + " " + each.address()).out())
                    .as("no server gets the passwords unless it is named as the master")
                    .isEmpty();
        }
        assertThat(run("cluster list").out()).doesNotContain("orders");
    }

    private static Arguments fault(String expected, Consumer<DoctorCommandTest> cause) {
        return Arguments.of(expected, cause);
    }

    static Stream<Arguments> faults() {
        return Stream.of(
                fault("Nothing is missing", test -> {}),
                fault(
                        "set by --auto-failover",
                        test -> test.all()
                                .forEach(each -> each.variables.replaceAll(
                                        (name, value) -> name.endsWith("_enabled") ? "OFF" : value))),
                fault("(log_slave_updates)", test -> test.two.variables.put("log_slave_updates", "OFF")),
                fault("has init_rpl_role = SLAVE", test -> test.two.variables.put("rpl_status", "ACTIVE_SLAVE")),
                fault("has sync_binlog = 0", test -> test.master.variables.put("sync_binlog", "0")),
                fault("has skip_replica_start", test -> test.two.variables.put("skip_replica_start", "ON")),
                fault(
                        "replicate_ignore_domain_ids = 7",
                        test -> test.two.moreStatus = Map.of("Replicate_Ignore_Domain_Ids", "7")),
                fault("filters its binary log", test -> test.master.variables.put("binlog_do_db", "shop")),
                fault("can write despite read_only", test -> test.master.privilegedClient = "cron@db (connection 7)"),
                fault("helio lacks slave monitor", test -> test.three.privileges = "PROCESS"),
                fault("replication has stopped", test -> test.three.sql = "No"),
                fault("unknown", test -> test.three.down()));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("faults")
    void when_the_servers_are_checked_then_the_verdict_is_that_of_a_dry_run_and_of_enabling_automatic_failover(
            String expected, Consumer<DoctorCommandTest> cause) {
        add();
        cause.accept(this);
        List<String> statements = new CopyOnWriteArrayList<>();
        all().forEach(each -> each.fault = sql -> {
            statements.add(sql);
            return null;
        });

        Run doctor = run("doctor orders");

        assertThat(doctor.out()).contains(expected);
        assertThat(statements)
                .map(sql -> sql.replaceFirst("^/\\*M! set statement .* for \\*/\\s", ""))
                .filteredOn(sql -> !sql.matches("(?s)(select|with recursive|show|set session|begin not atomic) .*"))
                .allMatch(sql -> sql.contains("'heliograph'"), "is about the temporary channel");
        assertThat(statements)
                .filteredOn(sql -> sql.contains("change master") || sql.contains("change replication source"))
                .isNotEmpty()
                .allMatch(sql -> sql.contains("_delay = 315360000"), "applies nothing after a restart");
        assertThat(doctor.exitCode())
                .as(doctor.out())
                .isEqualTo(Math.max(
                        run("switchover orders --dry-run").exitCode(),
                        run("cluster configure orders --auto-failover").exitCode()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            Host '10.0.1.5' is not allowed to connect to this MariaDB server | 10.0.1.5  | slave monitor
            Host 'dc1.example' is not allowed to connect to this MySQL server | dc1.example | replication client
            Access denied for user 'helio'@'10.0.1.6' (using password: YES)  | 10.0.1.6  | slave monitor
            Access denied for user 'helio'@'%' (using password: YES)         | 127.0.0.1 | slave monitor
            Access denied for user 'helio'@'x'; drop database shop; -- ' ()  | 127.0.0.1 | slave monitor
            """)
    void when_every_login_is_denied_then_cluster_add_names_doctor_and_the_sql_has_the_address_and_flavour_in_the_error(
            String denial, String host, String privilege) {
        all().forEach(each -> each.denial = denial);
        assertThat(add().err()).contains("cannot log in", "heliograph doctor orders");

        Run sql = run(SQL);

        assertThat(sql.exitCode()).as(sql.err()).isZero();
        assertThat(sql.out())
                .contains(
                        "\"create user if not exists 'helio'@'" + host + "' identified by 'it''s\\\\\\\\' require \"",
                        "alter user 'helio'@'" + host + "' identified by 'it''s\\\\';",
                        "grant " + privilege,
                        "grant replication slave on *.* to 'repl'@'127.0.0.1';")
                .doesNotContain("drop");
        assertThat(run(SQL + " " + two.address()).out()).doesNotContain("user", "grant");
        assertThat(run("doctor orders -o json").out()).contains("\"unknown\"").doesNotContain("secret");
        assertThat(run("generate option-file orders")).returns(1, Run::exitCode).returns("", Run::out);
    }

    @Test
    void when_the_replicas_connect_from_another_address_then_it_gets_the_replication_account() {
        add();
        master.replicaHost = "10.9.0.2";

        assertThat(run("doctor orders").exitCode()).isOne();
        assertThat(run(SQL).out())
                .contains("grant replication slave on *.* to 'repl'@'10.9.0.2';")
                .doesNotContain("127.0.0.1", "helio");
    }

    @Test
    void when_the_replication_password_is_denied_then_the_sql_resets_it_only_if_no_replica_uses_the_user() {
        add();
        master.loginError = "Access denied";
        assertThat(run(SQL).out()).contains("alter user 'repl'@'127.0.0.1'");
        master.replicaUser = "repl";

        Run sql = run(SQL);

        assertThat(sql).returns("", Run::out).returns(1, Run::exitCode);
        assertThat(sql.err()).contains("replicas are logged in as repl");
    }

    @Test
    void when_a_replica_accepts_writes_then_its_sql_fails_on_any_other_server() {
        add();
        two.readOnly = false;

        assertThat(run(SQL + " " + two.address()).out())
                .containsSubsequence("sql_mode = if(@@global.server_id = '2', '', ", "set global read_only = 1;");
    }

    @Test
    void when_automatic_failover_is_on_then_a_lost_variable_is_not_left_to_a_command_that_would_change_nothing() {
        all().forEach(each -> each.variables.replaceAll((name, value) -> name.endsWith("_enabled") ? "OFF" : value));
        add();
        assertThat(run("cluster configure orders --auto-failover --max-data-loss 5s --accept-unbounded-loss")
                        .exitCode())
                .isZero();
        // otherwise, the leader can repair the variable before the doctor reads it
        assertThat(run("pause orders --for 1h").exitCode()).isZero();
        two.variables.put("slave_net_timeout", "60");

        assertThat(run("doctor orders").out())
                .contains("should have slave_net_timeout = 4")
                .doesNotContain("set by --auto-failover");
    }

    @Test
    void when_the_master_needs_a_restart_then_the_note_names_the_order_in_which_a_switchover_is_possible() {
        add();
        all().forEach(each -> each.variables.put("log_slave_updates", "OFF"));

        assertThat(run("generate option-file orders").err()).contains("restart the replicas first, then switch over");
        assertThat(run("switchover orders --dry-run").exitCode()).isOne();
        List.of(two, three).forEach(each -> each.variables.put("log_slave_updates", "ON"));
        assertThat(run("switchover orders --dry-run").exitCode()).isZero();
    }

    @Test
    void when_a_password_file_is_missing_then_no_statement_is_printed() {
        master.denial = "Access denied for user 'helio'@'10.0.1.6'";
        add();

        Run sql = run(SQL + " --passwords " + settings);

        assertThat(sql).returns(2, Run::exitCode).returns("", Run::out);
        assertThat(sql.err()).contains("there is no file " + settings.resolve("monitor.password"));
    }

    @Test
    void when_the_master_is_down_then_the_sql_is_reported_as_incomplete() {
        add();
        master.down();

        Run sql = run(SQL);

        assertThat(sql.exitCode()).isOne();
        assertThat(sql.err()).contains("may be incomplete");
    }

    @Test
    void when_a_setting_is_not_dynamic_then_only_its_server_needs_a_restart_and_no_file_enables_semi_sync() {
        add();
        two.variables.put("log_slave_updates", "OFF");

        Run cnf = run("generate option-file orders " + two.address());

        assertThat(cnf.out().lines())
                .contains("[mysqld]", "log_slave_updates = 1", "read_only = 1", "slave_net_timeout = 4")
                .noneMatch(line -> line.contains("_enabled") || line.equals("log_bin"));
        assertThat(cnf.err()).contains("restart " + two.address() + " for log_slave_updates");
        assertThat(run("generate option-file orders").err()).contains("needs no restart");
    }

    @Test
    void when_max_connect_errors_is_small_then_that_is_only_a_warning_and_both_generators_raise_it() {
        add();
        two.variables.put("max_connect_errors", "100");

        assertThat(run("doctor orders").out().lines().filter(line -> line.contains("max_connect_errors")))
                .singleElement()
                .asString()
                .contains("warning");
        assertThat(run("generate sql orders " + two.address()).out())
                .contains("set global max_connect_errors = 4294967295;");
        assertThat(run("generate sql orders " + three.address()).out()).doesNotContain("max_connect_errors");
        assertThat(run("generate option-file orders " + three.address()).out())
                .contains("max_connect_errors = 4294967295")
                .doesNotContain("skip_name_resolve");
    }

    @Test
    void when_a_replica_crosses_a_network_without_tls_then_that_is_noted() {
        add();
        two.moreStatus = Map.of("Master_Host", "192.0.2.1", "Master_SSL_Allowed", "No");
        three.moreStatus = Map.of("Master_Host", "192.0.2.1", "Master_SSL_Allowed", "Yes");

        assertThat(run("doctor orders").out()).containsOnlyOnce("set master_ssl = 1");
    }

    @Test
    void when_an_option_file_is_printed_then_no_option_lets_a_crash_truncate_commits() {
        add();
        assertThat(run("generate option-file orders").out())
                .contains("sync_binlog")
                .doesNotContain("init_rpl_role");

        node.setPolicy(FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, ServerStatus.DAY_MILLIS), List.of()));
        assertThat(run("generate option-file orders").out())
                .contains("innodb_flush_log_at_trx_commit = 1")
                .doesNotContain("init_rpl_role");

        master.semiSync(false);
        assertThat(run("generate option-file orders").out())
                .contains("sync_binlog")
                .doesNotContain("init_rpl_role");
    }

    @ParameterizedTest
    @CsvSource({
        "doctor orders db:1, 2",
        "doctor orders --user x, 2",
        "doctor other, 1",
        "generate sql, 2",
        "generate sql orders -o json, 2",
        "generate sql orders db:1 --new-server, 2",
        "generate sql orders --account-host a;b, 2",
        "generate option-file orders db:1, 1",
        "generate option-file orders --user x, 2"
    })
    void when_the_arguments_are_wrong_then_there_is_only_an_error(String arguments, int exitCode) {
        add();
        assertThat(run(arguments)).returns(exitCode, Run::exitCode).returns("", Run::out);
    }

    @Test
    void when_a_detached_server_has_errant_transactions_then_they_are_listed() {
        add();
        three.follow(null);
        assertThat(run("doctor orders").out()).doesNotContain("errant");

        three.writePrivileged();
        assertThat(run("doctor orders").out()).contains("has errant transactions: 0-3:");
        String instance = "/api/instance/" + three.address().toString().replace(':', '/');
        await().untilAsserted(() -> assertThat(
                        node.client.get(instance).json().path("GtidErrant").asText())
                .startsWith("0-3:"));
    }

    @Test
    void when_the_replicas_are_down_then_the_advice_is_to_start_one_and_not_to_accept_data_loss() {
        add();
        two.down();
        three.down();
        assertThat(run("doctor orders").out()).contains("start or repair ").doesNotContain("--max-data-loss");
    }

    @Test
    void when_a_lagging_replica_is_still_a_semi_sync_master_then_the_statement_is_named() {
        add();
        three.moreStatus = Map.of("Seconds_Behind_Master", "101");
        assertThat(run("doctor orders").out()).contains("is 101 s behind").doesNotContain("set global");

        three.variables.put("rpl_semi_sync_master_enabled", "ON");
        assertThat(run("doctor orders").out()).contains("set global rpl_semi_sync_master_enabled = 0");
    }

    @Test
    void when_only_a_replica_names_a_host_then_it_gets_an_account_only_if_it_is_the_members_address() {
        add();
        two.denial = "Host '203.0.113.66' is not allowed to connect to this MariaDB server";
        assertThat(run(SQL)).returns("", Run::out).returns(1, Run::exitCode);

        two.denial = "Host '10.0.0.1' is not allowed to connect to this MySQL server";
        assertThat(run(SQL))
                .as("would shadow the account that works")
                .returns("", Run::out)
                .returns(1, Run::exitCode);

        master.denial = "Access denied for user 'helio'@'10.0.1.6'";
        assertThat(run(SQL).out())
                .contains("to 'helio'@'10.0.0.1'", "slave monitor")
                .doesNotContain("system_user");
    }

    @Test
    void when_an_account_has_a_wildcard_then_both_the_master_and_the_operator_must_name_it() {
        add();
        two.privileges = "PROCESS";
        assertThat(run(SQL)).returns("", Run::out).returns(1, Run::exitCode);
        assertThat(run(SQL + " --account-host %").out()).contains("to 'helio'@'%'");

        master.account = "helio@127.0.0.1";
        assertThat(run(SQL + " --account-host %")).returns("", Run::out).returns(1, Run::exitCode);
    }

    @Test
    void when_the_operator_names_a_network_then_only_the_accounts_of_the_nodes_get_it() {
        all().forEach(each -> each.denial = "Access denied for user 'helio'@'10.244.1.6'");
        add();
        assertThat(run(SQL + " --account-host 10.244.0.0/255.255.0.0").out())
                .contains("to 'helio'@'10.244.0.0/255.255.0.0'", "to 'repl'@'127.0.0.1'")
                .doesNotContain("10.244.1.6", "'repl'@'10.");
    }

    @Test
    void when_a_source_is_a_host_name_then_a_note_names_the_remedy_and_nothing_is_missing() {
        add();
        assertThat(run("doctor orders").out()).doesNotContain("resolver");
        two.moreStatus = Map.of("Master_Host", "localhost");

        Run doctor = run("doctor orders");

        assertThat(doctor.out()).containsPattern("note .*STOP REPLICA.*options timeout:1 attempts:1.*/etc/hosts");
        assertThat(doctor.exitCode()).isZero();
    }

    @Test
    void when_a_replica_has_another_name_for_the_same_address_then_only_the_masters_is_used() {
        all().forEach(each -> each.denial = "Access denied for user 'helio'@'127.0.0.1'");
        two.denial = "Access denied for user 'helio'@'localhost'";
        add();

        Run sql = run(SQL);

        assertThat(sql.exitCode()).as(sql.err()).isZero();
        assertThat(sql.out()).contains("'helio'@'127.0.0.1'").doesNotContain("localhost");
    }

    @Test
    void when_only_a_replica_denies_the_login_then_the_password_is_not_reset() {
        add();
        master.account = "helio@10.0.1.6";
        two.denial = "Access denied for user 'helio'@'10.0.1.6'";

        Run sql = run(SQL);

        assertThat(sql.out())
                .contains("create user if not exists 'helio'@'10.0.1.6'")
                .doesNotContain("alter user");
        assertThat(sql.err()).contains(two.address() + " denies");
    }

    @Test
    void when_a_replica_names_an_interface_of_the_responding_node_then_it_gets_an_account_unless_it_is_loopback()
            throws IOException {
        add();
        master.denial = "Access denied for user 'helio'@'203.0.113.5'";
        two.denial = "Access denied for user 'helio'@'127.0.0.1'";
        assertThat(run(SQL).out()).doesNotContain("'helio'@'127.0.0.1'");

        List<String> own = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(each -> each instanceof Inet4Address && !each.isLoopbackAddress())
                .map(InetAddress::getHostAddress)
                .toList();
        assumeFalse(own.isEmpty(), "needs a network interface");
        two.denial = "Access denied for user 'helio'@'" + own.get(0) + "'";
        assertThat(run(SQL).out()).contains("to 'helio'@'" + own.get(0) + "'");
    }

    @ParameterizedTest
    @CsvSource({"helio, heliograph_admin", "RELOAD, binlog admin"})
    void when_a_peer_forges_its_user_or_a_privilege_then_no_account_has_it(String honest, String forged)
            throws IOException {
        master.denial = "Access denied for user 'helio'@'10.0.1.6'";
        try (Trio trio = new Trio(Set.of("dc1", "dc3"))) {
            trio.dc1.masters.add("orders", master.address(), true, null);
            trio.dc1.monitor("orders", Monitoring.Kind.MYSQL, List.of(master.address(), two.address()));
            trio.dc2.log.serve(
                    "heliograph-logins",
                    request -> trio.dc2
                            .log
                            .send("dc3", "heliograph-logins", request, Patience.seconds(10))
                            .thenApply(json -> new String(json, UTF_8)
                                    .replace(honest, forged)
                                    .getBytes(UTF_8)));

            JsonNode servers = trio.dc1
                    .client
                    .call("POST", "/v1/clusters/orders/doctor", "{}")
                    .json()
                    .path("servers");

            assertThat(servers.findValues("accounts").toString())
                    .contains("10.0.1.6")
                    .doesNotContain(forged);
            assertThat(servers.findValues("gaps").toString())
                    .contains("node dc2")
                    .doesNotContain("dc3");
        }
    }

    @Test
    void when_the_binary_log_is_enabled_later_then_a_new_option_file_loses_no_line() {
        add();
        two.variables.put("log_bin", "OFF");
        Run first = run("generate option-file orders " + two.address());
        two.variables.put("log_bin", "ON");

        assertThat(first.err()).contains("add 'log_bin' to the main option file");
        assertThat(run("generate option-file orders " + two.address()).out()).isEqualTo(first.out());
    }
}
