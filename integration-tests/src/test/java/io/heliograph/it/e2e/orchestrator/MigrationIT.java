package io.heliograph.it.e2e.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the shell blocks of the migration guide in their order, on servers that have no account of Heliograph, while
 * orchestrator stays connected.
 */
@Tag("interfaces")
class MigrationIT {

    private static final String GUIDE = "docs/how-to/migrate-from-orchestrator.md";
    private static final Duration SOON = Patience.seconds(30);

    @TempDir
    Path home;

    private MariaDbReplicas databases;
    private FakeOrchestrator orchestrator;
    private HeliographGroup group;

    @Test
    void when_the_guide_is_followed_then_heliograph_fails_the_cluster_over() throws Exception {
        Map<String, Object> logins = Map.of(
                "mysql", login("heliograph_monitor", "monitor"),
                "admin", login("heliograph_admin", "admin"),
                "replication", login("heliograph_repl", "replication"));
        try (MariaDbReplicas servers = MariaDbReplicas.start(3);
                FakeOrchestrator running = new FakeOrchestrator(servers);
                HeliographGroup nodes =
                        HeliographGroup.builder().topology(logins).start()) {
            databases = servers;
            orchestrator = running;
            group = nodes;
            group.awaitNewestFormats();
            Files.writeString(home.resolve("orchestrator.conf.json"), "{\"RecoveryPeriodBlockSeconds\":600}");

            assertThat(follow(step("Import the clusters"))).contains("the downtime of " + address(3));
            assertAccountsAreMissing();

            assertThat(follow(step("Register the clusters")))
                    .contains("orders: changed; master " + address(1), "+ server " + address(3));

            assertThat(follow(step("Check the servers"))).contains("Nothing is missing.");
            assertThat(follow("heliograph generate option-file orders"))
                    .contains("read_only")
                    .doesNotContain("init_rpl_role");
            assertOtherPrivilegedClientsStillBlock();

            follow(step("Test a switchover"));
            assertThat(master()).as("the preferred server").isEqualTo(address(2));

            assertThat(follow(step("Enable automatic failover")))
                    .contains("failover readiness: ready", "cooldown: 10m");
            assertThat(follow("heliograph generate option-file orders")).doesNotContain("init_rpl_role");
            assertThat(shell("heliograph doctor orders").stdout())
                    .contains("GTIDs")
                    .doesNotContain("init_rpl_role");

            await("orchestrator").atMost(SOON).until(() -> orchestrator.isConnectedTo(2));
            databases.server(2).stop();
            await("the failover").atMost(SOON).until(() -> !master().equals(address(2)));
            int promoted = master().equals(address(1)) ? 1 : 3;
            await("the promotion")
                    .atMost(SOON)
                    .until(() ->
                            databases.query(promoted, "select @@read_only + 0").equals("0"));

            assertRollbackBlocksNoCommit(step("Roll back"), promoted);
        }
    }

    private static String step(String name) {
        return Documentation.block(GUIDE, name);
    }

    private void assertRollbackBlocksNoCommit(String commands, int master) throws Exception {
        await("the end of the failover")
                .atMost(SOON)
                .until(() -> group.awaitLeader()
                        .get("/v1/clusters/orders")
                        .orThrow()
                        .at("/lastOperation/phase")
                        .asText()
                        .equals("done"));
        follow("sed -i '/auto-failover: true$/d' clusters.yaml");
        follow("heliograph apply -f clusters.yaml");
        await("the warning").atMost(SOON).until(this::warnsOfSemiSync);
        follow(commands);
        await("the end of the warning").atMost(SOON).until(() -> !warnsOfSemiSync());

        databases.server(master == 1 ? 3 : 1).stop();

        assertTimeoutPreemptively(SOON, () -> databases.run(master, "create table after_rollback (i int)"));
    }

    private boolean warnsOfSemiSync() throws Exception {
        return follow("heliograph cluster show orders").contains("still waits for semi-sync ACKs");
    }

    /**
     * Without the master's name, too, the statements are right; and with a second cluster in the file, no server
     * executes them.
     */
    private void assertAccountsAreMissing() throws Exception {
        assertThat(shell("heliograph apply -f clusters.yaml").stderr())
                .contains("published, but not monitored", "heliograph doctor -f FILE orders");
        String named = follow("heliograph generate sql -f clusters.yaml --master " + address(1));
        assertThat(named).contains("'heliograph_admin'@'127.0.0.1'");
        assertThat(follow("heliograph generate sql -f clusters.yaml")).isEqualTo(named);

        follow("{ cat clusters.yaml; echo \"  users: { servers: ['127.0.0.1:1', '127.0.0.1:2'] }\"; } >two.yaml");
        CliResult both = shell("heliograph generate sql -f two.yaml >two.sql || true; <two.sql mysql -h 127.0.0.1 -P "
                + address(1).split(":")[1]);
        assertThat(both.stderr()).contains("this script is for several clusters");
        assertThat(home.resolve("two.sql")).content().contains("-- grant slave monitor", "(admin.password)");
        assertThat(databases.query(1, "select count(*) from mysql.user where user like 'heliograph\\_%'"))
                .isEqualTo("0");
        assertThat(master()).as("the file's initial master").isEqualTo(address(1));
    }

    private void assertOtherPrivilegedClientsStillBlock() throws Exception {
        assertThat(shell("heliograph switchover orders").stderr()).contains("add --allow-user orchestrator");
        databases.run(
                1, "create user heartbeat identified by 'beat'", "grant read_only admin, select on *.* to heartbeat");
        try (Connection unused = Jdbc.connect(databases.server(1).jdbcUrl(), "heartbeat", "beat")) {
            CliResult blocked = shell("heliograph switchover orders --allow-user orchestrator");

            assertThat(blocked.exitCode()).isEqualTo(1);
            assertThat(blocked.stderr()).contains("heartbeat@").doesNotContain("orchestrator@");
        }
    }

    private Map<String, String> login(String user, String role) throws IOException {
        Path file = Files.createDirectories(home.resolve(".config/heliograph")).resolve(role + ".password");
        return Map.of(
                "user", user, "password-file", Files.writeString(file, role).toString());
    }

    private String address(int number) {
        return databases.server(number).address();
    }

    private String master() {
        return group.awaitLeader()
                .get("/v1/clusters/orders")
                .orThrow()
                .path("master")
                .asText();
    }

    /** Requires every command to succeed, and returns the standard output. */
    private String follow(String commands) {
        CliResult result = shell(commands);
        assertThat(result.exitCode()).as(commands + result).isZero();
        return result.stdout();
    }

    private CliResult shell(String commands) {
        MariaDbServer server = databases.server(1);
        String script = """
                set -eo pipefail
                cd
                orchestrator-client() { echo %s; }
                mysql() { command %s --no-defaults --user=%s --password=%s "$@"; }
                %s""".formatted(
                        orchestrator.master(),
                        MariaDbServer.client(),
                        server.user(),
                        server.password(),
                        commands.replace("/etc/orchestrator", "orchestrator")
                                .replace("http://orchestrator:3000", orchestrator.url()));
        return Distribution.run(
                List.of("bash", "-c", script),
                Map.of(
                        "HOME", home.toString(),
                        "XDG_CONFIG_HOME", home.resolve(".config").toString(),
                        "PATH", Distribution.script().getParent() + ":" + System.getenv("PATH"),
                        "HELIOGRAPH_ENDPOINTS", group.awaitLeader().httpUri().toString()));
    }
}
