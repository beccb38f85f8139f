package io.heliograph.it.e2e.hooks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.EtcdServer;
import io.heliograph.it.servers.PostgresAccount;
import io.heliograph.it.servers.ProcessHost;
import io.heliograph.it.servers.ServerBinaries;
import io.heliograph.it.servers.TestDirectory;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The real Patroni and repmgr run the hooks, with the settings and commands of the guide. The tests of upgrades leave
 * monitoring off, so that only a hook can publish a primary.
 */
class PostgresToolsIT {
    private static final String GUIDE = Documentation.read("docs/how-to/connect/failover-tools.md");
    private static final String REJECTED = "already got a master of generation ";

    /** @param name also the name of its data directory */
    private record Server(String name, int port, int patroniPort) {
        Server(String name) {
            this(name, FreePorts.next(), FreePorts.next());
        }

        String address() {
            return "127.0.0.1:" + port;
        }
    }

    private final Path patroni = ServerBinaries.patroni();
    private final Path repmgr = ServerBinaries.repmgr();
    private final List<ProcessHost> patronis = new ArrayList<>();
    private final Server db1 = new Server("db1");
    private final Server db2 = new Server("db2");
    private final PostgresAccount postgres = new PostgresAccount();
    private final TestCredentials credentials = new TestCredentials();
    private final String hookToken = credentials.create("db", "write", "--cluster", "orders", "--cluster", "15-main");
    private final ConsulServer consul = ConsulServer.start("dc1");
    private final HeliographGroup group = HeliographGroup.builder()
            .nodes("a")
            .storeFor("a", Stores.consul("consul", consul))
            .topology(Map.of(
                    "postgresql",
                    Map.of(
                            "user",
                            "heliograph_monitor",
                            "password-file",
                            Files.writeString(postgres.home().resolve("monitor.password"), "secret")
                                    .toString())))
            .withAuthentication(credentials)
            .start();

    private String scope = "orders";

    PostgresToolsIT() throws IOException {}

    @BeforeEach
    void installAccessForHooks() throws IOException {
        postgres.write("cli.yaml", "endpoints: [" + group.node("a").httpUri() + "]\n");
        postgres.write("ca.pem", Files.readString(credentials.ca()));
        postgres.write("write.token", hookToken);
    }

    @AfterEach
    void stop() throws IOException {
        try (postgres;
                credentials;
                consul;
                group) {
            patronis.forEach(ProcessHost::close);
        }
    }

    @Test
    void when_patroni_promotes_then_the_primary_is_published_also_after_an_upgrade_and_its_rollback()
            throws IOException {
        try (EtcdServer etcd = EtcdServer.start()) {
            ProcessHost patroni1 = patroni(db1, etcd);
            ProcessHost patroni2 = patroni(db2, etcd);
            patroni1.start();
            awaitPublished(db1);
            patroni2.start();
            switchOverWithPatroni(db2);
            switchOverWithPatroni(db1);
            String beforeUpgrade = generation();
            assertThat(beforeUpgrade)
                    .as("a higher timeline than that of the failover below")
                    .endsWith("3");

            patroni2.terminate();
            patroni1.terminate();
            upgrade(db1);
            postgres.run("rm -r db2");
            etcd.deleteAll();
            patroni1.start();
            awaitPatroni(db1, "primary");
            patroni2.start();
            awaitPatroniCandidate(db2);
            patroni1.kill();
            postgres.crash(db1.name());
            awaitPublished(db2);
            assertRejected("heliograph-publish orders " + db1.address() + " " + beforeUpgrade);

            patroni2.terminate();
            rollBack(db1);
            etcd.deleteAll();
            patroni1.start();
            await("the rejection of Patroni's callback")
                    .until(() -> patroni1.output().contains(REJECTED));
            resetGeneration(db2);
            postgres.run(patroniApi(db1) + documented("sudo -u postgres heliograph-patroni", db1));
            awaitPublished(db1);
        }
    }

    @Test
    void when_two_clusters_have_debians_scope_then_the_first_keeps_the_alias_through_an_upgrade_and_a_failover()
            throws IOException {
        scope = "15-main";
        try (EtcdServer etcd = EtcdServer.start();
                EtcdServer otherEtcd = EtcdServer.start()) {
            ProcessHost patroni1 = patroni(db1, etcd);
            patroni1.start();
            awaitPublished(db1);

            ProcessHost other = patroni(new Server("other"), otherEtcd);
            other.start();
            await("the rejection of the second cluster")
                    .until(() -> other.output().contains("belongs to another cluster"));
            assertPublished(db1);
            other.terminate();

            patroni1.terminate();
            upgrade(db1);
            etcd.deleteAll();
            patroni1.start();
            awaitPatroni(db1, "primary");
            patroni(db2, etcd).start();
            awaitPatroniCandidate(db2);
            patroni1.kill();
            postgres.crash(db1.name());
            awaitPublished(db2);
        }
    }

    @Test
    void when_heliograph_is_down_then_repmgr_promotes_at_once_and_the_primary_is_published_later() throws IOException {
        configureRepmgr(db1);
        configureRepmgr(db2);
        initdb(db1);
        start(db1);
        repmgr(db1, "primary register");
        addStandby(db1, db2);
        postgres.crash(db1.name());

        group.node("a").pause();
        try {
            repmgr(db2, "standby promote");
        } finally {
            group.node("a").resume();
        }

        awaitPublished(db2);
    }

    @Test
    void when_repmgr_promotes_then_the_primary_is_published_also_after_an_upgrade_and_its_rollback()
            throws IOException {
        configureRepmgr(db1);
        configureRepmgr(db2);
        initdb(db1);
        start(db1);
        repmgr(db1, "primary register");
        awaitPublished(db1);
        String beforeFailover = generation();
        failOverWithRepmgr(db1, db2);
        assertRejected("heliograph-publish orders " + db1.address() + " " + beforeFailover);
        String beforeUpgrade = generation();

        postgres.run("pg_ctl stop -D db2");
        upgrade(db2);
        start(db2);
        failOverWithRepmgr(db2, db1);
        assertRejected("heliograph-publish orders " + db2.address() + " " + beforeUpgrade);

        postgres.crash(db1.name());
        rollBack(db2);
        start(db2);
        String register = documented("sudo -u postgres heliograph-repmgr", db2);
        assertRejected(register);
        resetGeneration(db1);
        postgres.run(register);
        awaitPublished(db2);
    }

    @Test
    void when_the_hook_never_arrives_then_the_monitoring_of_the_guide_notices_the_promotion() throws IOException {
        configureRepmgr(db1);
        configureRepmgr(db2);
        initdb(db1);
        start(db1);
        repmgr(db1, "primary register");
        addStandby(db1, db2);
        monitor();
        postgres.run(documented("sudo -u postgres heliograph-repmgr", db1));

        postgres.write("write.token", "expired");
        postgres.crash(db1.name());
        repmgr(db2, "standby promote");

        awaitPublished(db2);
        postgres.write("write.token", hookToken);
        postgres.run(documented("sudo -u postgres heliograph-repmgr", db2));
    }

    @Test
    void when_the_cluster_is_monitored_then_a_switchover_of_patroni_is_published() throws IOException {
        try (EtcdServer etcd = EtcdServer.start()) {
            patroni(db1, etcd).start();
            awaitPublished(db1);
            patroni(db2, etcd).start();
            awaitPatroniCandidate(db2);
            monitor();

            switchOverWithPatroni(db2);

            postgres.run(patroniApi(db2) + documented("sudo -u postgres heliograph-patroni", db2));
        }
    }

    private void monitor() {
        postgres.run("psql -p " + db1.port() + " -c 'create role heliograph_monitor login in role pg_read_all_stats'");
        heliograph(documented("heliograph cluster add orders 10.0.0.1", db1).replace("10.0.0.2:5432", db2.address()));
        // a new cluster has no condition even before the nodes have seen that db2 replicates
        await("a healthy cluster with a known replica").untilAsserted(() -> {
            JsonNode topology =
                    group.node("a").get("/v1/clusters/orders/topology").body();
            assertThat(topology.path("condition").asText()).isEqualTo("none");
            assertThat(topology.path("servers"))
                    .filteredOn(server -> server.path("server").asText().equals(db2.address()))
                    .singleElement()
                    .matches(server -> server.path("known").asBoolean(), "is known");
        });
    }

    /** The guide's code block that begins with this text, with the server's address and the test's paths. */
    private String documented(String beginning, Server server) {
        return Pattern.compile("(?<=```(yaml)?\n)" + Pattern.quote(beginning) + "[^`]*")
                .matcher(GUIDE)
                .results()
                .map(MatchResult::group)
                .findFirst()
                .orElseThrow(() -> new AssertionError("the guide has no code block that begins with " + beginning))
                .replace("sudo -u postgres ", "")
                .replace("/usr/bin", postgres.home().toString())
                .replace("10.0.0.1:5432", server.address())
                .replace("SCOPE", "orders");
    }

    private ProcessHost patroni(Server server, EtcdServer etcd) throws IOException {
        String settings = """
                  listen: %2$s
                  connect_address: %2$s
                  data_dir: %3$s/%1$s
                  pgpass: %3$s/%1$s.pgpass
                  parameters: {unix_socket_directories: %3$s, shared_buffers: 16MB, fsync: "off"}
                  basebackup: [no-sync, checkpoint: fast]
                  authentication:
                    superuser: {username: postgres}
                    replication: {username: replicator, password: secret}
                scope: %6$s
                tags: {role: reports, timeline: 99}
                name: %1$s
                restapi: {listen: "127.0.0.1:%4$d", connect_address: "127.0.0.1:%4$d"}
                etcd3: {host: "%5$s"}
                watchdog: {mode: "off"}
                bootstrap:
                  dcs: {loop_wait: 1}
                  initdb: [no-sync]
                """.formatted(
                        server.name(),
                        server.address(),
                        postgres.home(),
                        server.patroniPort(),
                        URI.create(etcd.url()).getAuthority(),
                        scope);
        postgres.write(server.name() + ".yml", documented("postgresql:", server) + settings);
        ProcessHost process = new ProcessHost(
                TestDirectory.create("patroni-" + server.name()),
                postgres.shell(patroniApi(server) + "exec " + patroni + " " + server.name() + ".yml"));
        patronis.add(process);
        return process;
    }

    private static String patroniApi(Server server) {
        return "export PATRONI_API=http://127.0.0.1:" + server.patroniPort() + "\n";
    }

    private void awaitPatroni(Server server, String role) {
        await(server.name() + " as Patroni's " + role)
                .until(() -> succeeds(patroniApi(server) + "curl --fail $PATRONI_API/" + role));
    }

    private void awaitPatroniCandidate(Server server) {
        awaitPatroni(server, "replica");
        awaitStreaming(server);
    }

    private void switchOverWithPatroni(Server candidate) {
        awaitPatroniCandidate(candidate);
        postgres.run(patroni.resolveSibling("patronictl") + " -c db1.yml switchover --force --candidate "
                + candidate.name());
        awaitPublished(candidate);
    }

    private void configureRepmgr(Server server) throws IOException {
        String settings = """
                node_id=%2$d
                node_name='%1$s'
                conninfo='host=127.0.0.1 port=%2$d user=postgres dbname=postgres'
                data_directory='%3$s/%1$s'
                pg_basebackup_options='--no-sync'
                """.formatted(server.name(), server.port(), postgres.home());
        postgres.write(server.name() + ".conf", settings + documented("event_notification_command", server));
    }

    private void repmgr(Server server, String arguments) {
        postgres.run(repmgr + " -f " + server.name() + ".conf " + arguments);
    }

    private void addStandby(Server primary, Server replica) {
        postgres.run("rm -rf " + replica.name());
        repmgr(replica, "standby clone --fast-checkpoint -h 127.0.0.1 -U postgres -d postgres -p " + primary.port());
        start(replica);
        awaitStreaming(replica);
        repmgr(replica, "standby register --force --wait-sync");
    }

    private void failOverWithRepmgr(Server primary, Server replica) {
        addStandby(primary, replica);
        postgres.crash(primary.name());
        repmgr(replica, "standby promote");
        awaitPublished(replica);
    }

    private void initdb(Server server) {
        postgres.run("initdb --no-sync -U postgres -D " + server.name());
    }

    private void start(Server server) {
        postgres.run("pg_ctl start -D %1$s -l %1$s.log -o \"-F -h 127.0.0.1 -p %2$d -k $PGHOST\""
                .formatted(server.name(), server.port()));
    }

    /** Even within one version, {@code pg_upgrade} changes the system identifier, and resets the timeline. */
    private void upgrade(Server server) {
        postgres.run("mv " + server.name() + " before-upgrade");
        initdb(server);
        // Patroni has written the former paths of these files into postgresql.conf
        postgres.run("sed -i -E '/^(hba|ident)_file/d' before-upgrade/postgresql.conf");
        postgres.run("pg_upgrade --no-sync -b %1$s -B %1$s -d before-upgrade -D %2$s"
                .formatted(postgres.bin(), server.name()));
    }

    private void rollBack(Server server) {
        postgres.run("rm -r %1$s; mv before-upgrade %1$s".formatted(server.name()));
    }

    private void resetGeneration(Server published) {
        heliograph(documented("heliograph cluster remove", published));
        assertPublished(published);
    }

    private void heliograph(String line) {
        List<String> words = new ArrayList<>(List.of(line.strip().split(" ")));
        words.add("--ca=" + credentials.ca());
        CliResult result = Distribution.cli(
                words.subList(1, words.size()),
                Map.of(
                        "HELIOGRAPH_ENDPOINTS", group.node("a").httpUri().toString(),
                        "HELIOGRAPH_TOKEN", credentials.bearer()));
        assertThat(result.exitCode()).as(result.toString()).isZero();
    }

    /** The generation that the last hook has sent. Only a rejection shows it. */
    private String generation() {
        String rejection = Distribution.run(postgres.shell("heliograph-publish orders 127.0.0.1:1 1"), Map.of())
                .stderr();
        assertThat(rejection).contains(REJECTED);
        return rejection.replaceFirst("(?s).*" + REJECTED + "(\\d+).*", "$1");
    }

    private void assertRejected(String call) {
        assertThatIllegalStateException().isThrownBy(() -> postgres.run(call)).withMessageContaining(REJECTED);
    }

    private void awaitStreaming(Server replica) {
        await("replication to " + replica.name())
                .until(() -> succeeds("psql -p " + replica.port()
                        + " -c 'select status from pg_stat_wal_receiver' | grep streaming"));
    }

    private void awaitPublished(Server primary) {
        await(primary.name() + " in Consul").untilAsserted(() -> assertPublished(primary));
    }

    private void assertPublished(Server primary) {
        assertThat(consul.get("mysql/master/" + scope)).contains(primary.address());
    }

    private boolean succeeds(String script) {
        return Distribution.run(postgres.shell(script), Map.of()).exitCode() == 0;
    }

    /** A failover begins only when Patroni's leader key has expired, which takes 30 seconds. */
    private static ConditionFactory await(String what) {
        return Awaitility.await(what).atMost(Patience.seconds(90)).pollInterval(Duration.ofMillis(500));
    }
}
