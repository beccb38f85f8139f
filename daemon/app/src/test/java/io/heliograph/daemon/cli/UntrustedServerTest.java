package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Operations with a master that no administrator has named, and with names that a server or its users have chosen. */
class UntrustedServerTest {

    private FakeDatabase master;
    private FakeDatabase replica;
    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        master = new FakeDatabase(1, true);
        replica = new FakeDatabase(2, true);
        replica.follow(master);
        master.write();
        node = TestNode.monitoring();
        run("cluster add orders " + master.address() + " --server " + replica.address());
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        master.close();
        replica.close();
    }

    private Run run(String line) {
        return Run.atUrl("http://127.0.0.1:" + node.port(), line.split(" "));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "switchover orders",
                "failover orders --yes",
                "failover orders --force --yes",
                "-c api -path graceful-master-takeover/orders",
                "cluster configure orders --auto-failover --force"
            })
    void when_the_master_is_not_monitored_then_no_operation_starts_and_the_way_out_is_named(String command) {
        assertThat(run("publish orders 127.0.0.1:1 --force").exitCode()).isZero();

        Run refused = run(command);

        assertThat(refused.out() + refused.err())
                .contains("127.0.0.1:1 is not a monitored server", "heliograph publish orders", "--server 127.0.0.1:1");
        assertThat(refused.exitCode()).isOne();
        assertThat(node.state
                        .machine()
                        .state()
                        .clusters()
                        .get("orders")
                        .orElseThrow()
                        .reparentOrNull())
                .isNull();
    }

    @Test
    void when_the_master_is_not_monitored_then_no_server_rejoins_it() {
        run("publish orders 127.0.0.1:1 --force");
        replica.follow(null);

        run("rejoin orders " + replica.address()).expectFailure(1, "127.0.0.1:1");
    }

    @Test
    void when_a_replica_names_another_user_then_the_advised_grant_is_for_the_configured_one() {
        replica.privileges = "PROCESS";
        replica.account = "intruder@10.0.1.5";

        Run plan = run("switchover orders --dry-run");

        assertThat(plan.out() + plan.err())
                .contains("on that server only, run: set sql_log_bin = 0; grant", "to 'helio'@'10.0.1.5'")
                .doesNotContain("intruder");
    }

    @ParameterizedTest
    @CsvSource({"utf8mb4, true", "gbk, false"})
    void when_the_name_of_an_event_could_end_its_quotes_then_it_is_not_sent(String characterSet, boolean isSent) {
        master.events.put("中` rename to other.event #", "ENABLED");
        master.eventCharacterSet = characterSet;
        List<String> statements = recordStatements();

        assertThat(run("switchover orders").exitCode()).isZero();

        assertThat(statements.stream().anyMatch(sql -> sql.contains("other.event")))
                .isEqualTo(isSent);
    }

    /** A demoted master gets the TLS options of a replica. */
    @Test
    void when_a_replica_invents_a_tls_option_then_no_statement_on_the_master_has_it() {
        replica.moreStatus = Map.of("Master_SSL_Cipher", "x',master_host='quoted");
        replica.variables.put("source_tls.host", "intruder");
        List<String> statements = recordStatements();

        assertThat(run("switchover orders").exitCode()).isZero();

        assertThat(statements)
                .anyMatch(sql -> sql.contains("'x'',master_host=''quoted'"))
                .noneMatch(sql -> sql.contains("intruder"));
    }

    @Test
    void when_every_text_of_a_replica_is_code_then_no_command_prints_it() {
        String code = "';$(reboot)<img>\033[2J";
        replica.account = "helio@" + code;
        replica.privileges = "PROCESS";
        replica.replicaHost = code;
        Stream.of(
                        "version",
                        "account",
                        "hostname",
                        "binlog_format",
                        "sync_binlog",
                        "slave_skip_errors",
                        "slave_exec_mode",
                        "binlog_do_db",
                        "rpl_semi_sync_master_wait_point")
                .forEach(variable -> replica.variables.put(variable, replica.version + code));
        replica.moreStatus = Stream.of(
                        "Master_Host",
                        "Connection_name",
                        "Last_SQL_Error",
                        "Last_IO_Error",
                        "Slave_IO_State",
                        "Replicate_Do_DB",
                        "SQL_Delay")
                .collect(Collectors.toMap(column -> column, column -> code));
        replica.version += code;
        await().atMost(Patience.seconds(20))
                .until(() -> run("cluster show orders -o json").out().contains("reboot"));

        String server = " " + replica.address();
        assertThat(List.of(
                        "status",
                        "cluster show orders",
                        "cluster show orders -o json",
                        "doctor orders",
                        "generate sql orders" + server,
                        "generate option-file orders" + server,
                        "switchover orders --dry-run",
                        "failover orders --dry-run",
                        "rebuild orders " + replica.address() + " --dry-run",
                        "cluster configure orders --auto-failover"))
                .allSatisfy(command -> {
                    Run result = run(command);
                    assertThat((result.out() + result.err())
                                    .lines()
                                    .filter(line ->
                                            line.matches("(?s).*(\\$\\(|<img|\033|unexpected error|internal error).*")))
                            .isEmpty();
                });
    }

    private List<String> recordStatements() {
        List<String> statements = new CopyOnWriteArrayList<>();
        master.fault = sql -> {
            statements.add(sql);
            return null;
        };
        return statements;
    }
}
