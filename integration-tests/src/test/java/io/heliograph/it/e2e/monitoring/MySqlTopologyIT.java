package io.heliograph.it.e2e.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.servers.Certificates;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rows of the decision table with three MySQL 9 servers, over TLS. */
@Tag("ha")
class MySqlTopologyIT {

    private static final Duration SOON = Patience.seconds(20);

    @TempDir
    private Path directory;

    private static void repoint(MySqlServer replica, MySqlServer source) throws SQLException {
        replica.run(
                "stop replica",
                "change replication source to source_host='127.0.0.1', source_port=%s, source_user='%s', source_password='%s', source_auto_position=1, source_ssl=1, source_connect_retry=1"
                        .formatted(source.address().split(":")[1], source.user(), source.password()),
                "start replica",
                "set global super_read_only = 1");
    }

    private static JsonNode topology(HeliographGroup group) {
        return group.awaitLeader().get("/v1/clusters/orders/topology").body();
    }

    private static void awaitField(HeliographGroup group, String field, String value) {
        await(field + " " + value)
                .atMost(SOON)
                .untilAsserted(() -> assertThat(topology(group).path(field).asText())
                        .as(() -> topology(group).toString())
                        .isEqualTo(value));
    }

    private static void awaitEligible(HeliographGroup group, int replicas) {
        await("eligible replicas")
                .atMost(SOON)
                .until(() -> topology(group).findValuesAsText("known").stream()
                                .filter("true"::equals)
                                .count()
                        == replicas);
    }

    /** Rows 1, 2, 4, 5, 9 and 16. */
    @Test
    void when_a_replica_is_promoted_then_it_is_published() throws Exception {
        try (Certificates certificates = new Certificates()) {
            Path files = certificates.issue("db", "127.0.0.1");
            try (MySqlServer one = MySqlServer.start(files, "--server-id=1");
                    MySqlServer two = MySqlServer.start(files, "--server-id=2");
                    MySqlServer three = MySqlServer.start(files, "--server-id=3")) {
                one.run("create user helio@'%' identified by 'observe'");
                // the write test after their start has left errant transactions
                two.run("reset binary logs and gtids");
                three.run("reset binary logs and gtids");
                repoint(two, one);
                repoint(three, one);
                Path password = Files.writeString(directory.resolve("password"), "observe\n");
                Map<String, Object> login = Map.of(
                        "user",
                        "helio",
                        "password-file",
                        password.toString(),
                        "ca",
                        files.resolve("ca.pem").toString());
                try (HeliographGroup group = HeliographGroup.builder()
                        .topology(Map.of("interval", "1s", "mysql", login))
                        .start()) {
                    group.awaitNewestFormats();
                    group.awaitLeader()
                            .put(
                                    "/v1/clusters/orders",
                                    Map.of(
                                            "master",
                                            one.address(),
                                            "servers",
                                            List.of(one.address(), two.address(), three.address())))
                            .orThrow();
                    awaitField(group, "condition", "probe-failed");
                    assertThat(topology(group).toString()).contains("replication client");
                    one.run("grant replication client on *.* to helio@'%'");
                    awaitField(group, "condition", "none");
                    awaitEligible(group, 2);

                    one.stop();
                    awaitField(group, "condition", "dead-master");
                    // as MySQL's manual describes a failover
                    two.run("stop replica", "reset binary logs and gtids", "set global read_only = 0");
                    awaitField(group, "condition", "unconfirmed-master");
                    long started = System.nanoTime();
                    repoint(three, two);
                    awaitField(group, "master", two.address());
                    System.out.printf(
                            "MySQL: published %d ms after the first replica was repointed%n",
                            (System.nanoTime() - started) / 1_000_000);

                    one.restart(); // writable
                    awaitField(group, "condition", "split-brain");
                    assertThat(topology(group).path("master").asText()).isEqualTo(two.address());
                }
            }
        }
    }

    private static MySqlServer member(int number, String addresses) {
        return MySqlServer.start(
                "--server-id=" + number,
                "--report-host=127.0.0.1",
                "--plugin-load-add=group_replication.so",
                "--loose-group-replication-group-name=11111111-2222-3333-4444-555555555555",
                "--loose-group-replication-local-address=" + addresses.split(",")[number - 1],
                "--loose-group-replication-group-seeds=" + addresses,
                "--loose-group-replication-start-on-boot=OFF",
                "--loose-group-replication-recovery-use-ssl=ON",
                "--loose-group-replication-member-expel-timeout=0");
    }

    private static void join(MySqlServer member) throws SQLException {
        member.run(
                "reset binary logs and gtids",
                "change replication source to source_user='%s', source_password='%s' for channel 'group_replication_recovery'"
                        .formatted(member.user(), member.password()),
                "start group_replication");
    }

    @Test
    void when_a_group_elects_another_primary_then_it_is_published() throws Exception {
        String addresses =
                "127.0.0.1:" + FreePorts.next() + ",127.0.0.1:" + FreePorts.next() + ",127.0.0.1:" + FreePorts.next();
        try (MySqlServer one = member(1, addresses);
                MySqlServer two = member(2, addresses);
                MySqlServer three = member(3, addresses)) {
            one.run("set global group_replication_bootstrap_group = on");
            join(one);
            one.run(
                    "set global group_replication_bootstrap_group = off",
                    "create user helio@'%' identified by 'observe'",
                    "grant replication client on *.* to helio@'%'");
            join(two);
            join(three);
            Path password = Files.writeString(directory.resolve("password"), "observe\n");
            try (HeliographGroup group = HeliographGroup.builder()
                    .topology(Map.of(
                            "interval",
                            "1s",
                            "mysql",
                            Map.of("user", "helio", "password-file", password.toString(), "trust-server-keys", true)))
                    .start()) {
                group.awaitNewestFormats();
                group.awaitLeader()
                        .put(
                                "/v1/clusters/orders",
                                Map.of(
                                        "master",
                                        one.address(),
                                        "servers",
                                        List.of(one.address(), two.address(), three.address())))
                        .orThrow();
                awaitField(group, "condition", "probe-failed");
                assertThat(topology(group).toString())
                        .contains("select on performance_schema.replication_group_members");
                one.run("grant select on performance_schema.replication_group_members to helio@'%'");
                awaitField(group, "condition", "none");

                one.stop();
                await("the elected primary")
                        .atMost(SOON.multipliedBy(2))
                        .untilAsserted(
                                () -> assertThat(topology(group).path("master").asText())
                                        .as(() -> topology(group).toString())
                                        .isIn(two.address(), three.address()));
                String elected = topology(group).path("master").asText();
                awaitField(group, "condition", "dead-replica");

                one.restart(); // writable, and no longer a member of the group
                awaitField(group, "condition", "split-brain");
                assertThat(topology(group).path("master").asText()).isEqualTo(elected);
            }
        }
    }
}
