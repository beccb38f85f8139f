package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.db.client.FakeDatabase;
import io.heliograph.daemon.http.TestNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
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
        List<String> statements = new CopyOnWriteArrayList<>();
        master.fault = sql -> {
            statements.add(sql);
            return null;
        };

        assertThat(run("switchover orders").exitCode()).isZero();

        assertThat(statements.stream().anyMatch(sql -> sql.contains("other.event")))
                .isEqualTo(isSent);
    }
}
