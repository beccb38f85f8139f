package io.heliograph.it.e2e.proxies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.e2e.ReparentFixture;
import io.heliograph.it.e2e.WritingApplication;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.ConsulTemplate;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.GreetingServer;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the templates in {@value #GUIDE} with consul-template and HAProxy. Each proxy serves the clusters {@code orders}
 * and {@code users}. Database servers are numbered from 1, the initial master.
 */
@Tag("current-servers")
class ConsulTemplateIT {

    private static final String GUIDE = "docs/how-to/connect/haproxy.md";
    private static final String CLUSTER = "/v1/clusters/orders";
    private static final String ORDERS_KEY = "mysql/master/orders";
    private static final String REPLICAS_KEY = "mysql/replicas/orders";
    private static final String USERS_KEY = "mysql/master/users";
    private static final Duration SOON = Patience.seconds(30);

    @TempDir
    Path directory;

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final List<Writer> writers = new ArrayList<>();
    private ConsulTemplate.Launcher launcher;
    private GreetingServer first;
    private GreetingServer second;
    private MariaDbReplicas databases;
    private DataCentres centres;

    /** A proxy, and its ports for the two clusters. */
    private record Proxy(ConsulTemplate template, int orders, int users) {

        void awaitMaster(int port, GreetingServer master) {
            eventually(
                    "the master behind the proxy",
                    () -> assertThat(ProxyClient.masterAt(port))
                            .as(template::lastLines)
                            .contains(master.address()));
        }
    }

    /** An application that knows only its proxy, and writes to a schema of its own. */
    private record Writer(String schema, Proxy proxy, WritingApplication application) {}

    @BeforeEach
    void start() throws IOException {
        launcher = closeLater(new ConsulTemplate.Launcher());
        first = closeLater(new GreetingServer("127.0.0.21"));
        second = closeLater(new GreetingServer("127.0.0.22"));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void when_the_settings_are_the_defaults_then_both_templates_lead_every_data_centre_to_each_new_master()
            throws Exception {
        startCluster(4, Map.of());
        for (String id : DataCentres.IDS) {
            startWriter(id + "_recipe", startProxy(centres.consul(id), recipe()));
            startWriter(id + "_unguarded", startProxy(centres.consul(id), unguarded()));
        }
        expectWritesOn(1);

        leader().post(CLUSTER + "/switchover", Map.of("candidate", address(2))).orThrow();
        expectWritesOn(2);
        assertNoRowIsLost(2);

        // a semi-sync failover
        configure(Map.of("autoFailover", true));
        await("the protection")
                .atMost(SOON)
                .until(
                        this::topology,
                        topology -> topology.at("/monitoring/protected").asBoolean());
        killMaster(2);
        int master = awaitMasterOtherThan(2);
        expectWritesOn(master);
        assertNoRowIsLost(master);

        // an asynchronous failover, which may lose the last rows
        leader().post(CLUSTER + "/acknowledge", Map.of()).orThrow();
        configure(Map.of("autoFailover", false, "removeServers", List.of(address(2))));
        for (int server : List.of(1, 3, 4)) {
            databases.run(
                    server,
                    "set global rpl_semi_sync_master_enabled = 0",
                    "set global rpl_semi_sync_slave_enabled = 0");
        }
        configure(Map.of("autoFailover", true, "maxDataLoss", "30s", "acceptUnboundedLoss", true));
        killMaster(master);
        int dead = master;
        master = awaitMasterOtherThan(dead);
        expectWritesOn(master);

        // an aborted failover, which must not stop the proxies from following the other cluster
        leader().post(CLUSTER + "/acknowledge", Map.of()).orThrow();
        configure(Map.of("removeServers", List.of(address(dead))));
        abortFailoverOf(master);
        expectProxiesToFollowUsers();
        for (Writer writer : writers) {
            assertThat(writer.proxy().template().rendered()).contains(address(master));
        }

        leader().post(CLUSTER + "/failover", Map.of("force", true)).orThrow();
        expectWritesOn(awaitMasterOtherThan(master));
    }

    @Test
    void when_blank_after_empties_the_key_then_only_the_recipe_survives() throws Exception {
        startCluster(2, Map.of("blank-after", "10s"));
        ConsulServer consul = centres.consul("dc1");
        Proxy guarded = startProxy(consul, recipe());
        Proxy unguarded = startProxy(consul, unguarded());
        unguarded.awaitMaster(unguarded.users(), first);
        startWriter("recipe", guarded);
        expectWritesOn(1);
        configure(Map.of("autoFailover", true, "maxDataLoss", "30s", "acceptUnboundedLoss", true));

        abortFailoverOf(1);

        eventually("the empty key", () -> assertThat(consul.get(ORDERS_KEY)).contains(""));
        eventually(
                "the removal of the master",
                () -> assertThat(guarded.template().rendered()).doesNotContain(address(1)));
        eventually(
                "the exit of consul-template",
                () -> assertThat(unguarded.template().isAlive()).isFalse());
        expectProxiesToFollowUsers();
        assertThat(ProxyClient.masterAt(unguarded.users())).contains(first.address());

        leader().post(CLUSTER + "/failover", Map.of("force", true)).orThrow();
        expectWritesOn(2);
    }

    @Test
    void when_a_key_is_missing_or_empty_then_the_recipe_rejects_only_that_cluster() throws IOException {
        ConsulServer consul = closeLater(ConsulServer.start("dc1"));
        consul.put(USERS_KEY, second.address());
        Proxy proxy = startProxy(consul, recipe());
        proxy.awaitMaster(proxy.users(), second);
        assertThat(ProxyClient.masterAt(proxy.orders())).isEmpty();

        for (Runnable removal : List.<Runnable>of(() -> consul.delete(ORDERS_KEY), () -> consul.put(ORDERS_KEY, ""))) {
            consul.put(ORDERS_KEY, first.address());
            ProxyClient open = awaitConnection(proxy.orders());

            removal.run();

            assertThat(open.isClosedWithin(SOON)).isTrue();
            assertThat(ProxyClient.masterAt(proxy.orders())).isEmpty();
            assertThat(ProxyClient.masterAt(proxy.users())).contains(second.address());
        }
    }

    /** The old master keeps its connections here, so only HAProxy can close them. */
    @Test
    void when_one_master_changes_then_the_reload_closes_the_connections_of_both_clusters() throws IOException {
        ConsulServer consul = closeLater(ConsulServer.start("dc1"));
        consul.put(ORDERS_KEY, first.address());
        consul.put(USERS_KEY, first.address());
        Proxy proxy = startProxy(consul, recipe());
        ProxyClient toOldMaster = awaitConnection(proxy.orders());
        ProxyClient toOtherCluster = awaitConnection(proxy.users());

        consul.put(ORDERS_KEY, second.address());

        await("the new master").atMost(SOON).pollInterval(Duration.ofMillis(5)).until(() -> {
            assertThat(ProxyClient.masterAt(proxy.users()))
                    .as("a new connection to the other cluster")
                    .contains(first.address());
            return ProxyClient.masterAt(proxy.orders()).equals(Optional.of(second.address()));
        });
        long reloaded = System.nanoTime();
        assertThat(toOtherCluster.isClosedWithin(SOON)).isTrue();
        System.out.printf(
                "connection of the other cluster closed %d ms after the reload%n",
                Duration.ofNanos(System.nanoTime() - reloaded).toMillis());
        assertThat(toOldMaster.isClosedWithin(Patience.seconds(1))).isTrue();
        assertThat(ProxyClient.masterAt(proxy.users())).contains(first.address());
    }

    /** Uses the default probe interval and the default lag. */
    @Test
    void when_replicas_lag_die_and_join_and_the_master_fails_over_then_reads_continue() throws Exception {
        startCluster(4, Map.of("interval", "5s"));
        configure(Map.of("autoFailover", true, "publishReplicas", true, "noPromote", List.of(address(3))));
        Proxy writes = startProxy(centres.consul("dc3"), recipe());
        startWriter("recipe", writes);
        ProxyClient toMaster = awaitConnection(writes.users());
        int port = FreePorts.next();
        closeLater(launcher.start(
                centres.consul("dc3"),
                Documentation.block(GUIDE, "/etc/consul-template.hcl"),
                Documentation.block(GUIDE, "/etc/haproxy/reads.ctmpl").replace(":3316\n", ":" + port + "\n")));
        ReadingApplication reader = closeLater(new ReadingApplication(port));
        expectReadsOn(reader, 2, 3, 4);

        databases.run(3, "stop slave", "change master to master_delay = 600", "start slave");
        expectReadsOn(reader, 2, 4);
        assertThat(topology().findValuesAsText("readBlocker"))
                .anyMatch(blocker -> blocker.startsWith(address(3)) && blocker.endsWith("behind"));
        assertThat(topology().path("servers"))
                .filteredOn(server -> server.path("servesReads").asBoolean())
                .map(server -> server.path("server").asText())
                .containsExactlyInAnyOrder(address(2), address(4));

        long killed = System.nanoTime();
        databases.server(4).stop();
        awaitList(2);
        Duration listedWhileDead = Duration.ofNanos(System.nanoTime() - killed);
        expectReadsOn(reader, 2);

        databases.add();
        databases.createAdmin(5);
        String position = databases.query(1, "select @@gtid_binlog_pos");
        assertThat(databases.query(5, "select master_gtid_wait('" + position + "', 60)"))
                .isEqualTo("0");
        configure(Map.of("addServers", List.of(address(5)), "removeServers", List.of(address(4))));
        expectReadsOn(reader, 2, 5);
        assertThat(toMaster.isClosedWithin(Duration.ofSeconds(1))).isFalse();

        killMaster(1);
        int master = awaitMasterOtherThan(1);
        expectReadsOn(reader, master == 2 ? 5 : 2);
        expectWritesOn(master);

        configure(Map.of("publishReplicas", false));
        eventually(
                "reads on the master", () -> assertThat(reader.recentServers()).containsOnly(address(master)));
        assertThat(centres.consul("dc3").get(REPLICAS_KEY)).isEmpty();
        System.out.printf("dead replica listed for %d ms; %s%n", listedWhileDead.toMillis(), reader);
        assertThat(listedWhileDead).isLessThan(Patience.seconds(15));
        assertThat(reader.longestGap()).isLessThan(Patience.seconds(3));
    }

    private List<String> awaitList(int... servers) {
        List<String> addresses =
                IntStream.of(servers).mapToObj(this::address).sorted().toList();
        await("the list in every store")
                .atMost(Patience.seconds(90))
                .untilAsserted(() -> assertThat(DataCentres.IDS)
                        .allSatisfy(id -> assertThat(centres.consul(id).get(REPLICAS_KEY))
                                .contains(String.join(",", addresses))));
        return addresses;
    }

    private void expectReadsOn(ReadingApplication reader, int... servers) {
        List<String> listed = awaitList(servers);
        eventually(
                "reads on " + listed, () -> assertThat(reader.recentServers()).hasSameElementsAs(listed));
    }

    // ---- proxies

    private static String recipe() {
        return Documentation.block(GUIDE, "/etc/haproxy/haproxy.ctmpl");
    }

    /** The recipe without any guard, and with the guide's example of an existing server line for each cluster. */
    private static String unguarded() {
        String line = Documentation.block(GUIDE, "An unguarded line");
        String template = recipe().replaceAll(".*\"mysql/master/(\\w+)\".*\n", line.replace("orders", "$1"))
                .replace("init-addr libc,none ", "");
        assertThat(template).doesNotContain("keyOrDefault", "init-addr");
        return template;
    }

    private Proxy startProxy(ConsulServer consul, String template) throws IOException {
        int orders = FreePorts.next();
        int users = FreePorts.next();
        ConsulTemplate started = launcher.start(
                consul,
                Documentation.block(GUIDE, "/etc/consul-template.hcl"),
                template.replace(":3306\n", ":" + orders + "\n").replace(":3307\n", ":" + users + "\n"));
        return new Proxy(closeLater(started), orders, users);
    }

    /** Waits until the proxy has a master behind this port, and returns the connection. */
    private ProxyClient awaitConnection(int port) {
        return closeLater(await("a connection")
                .atMost(SOON)
                .until(() -> ProxyClient.connect(port), Optional::isPresent)
                .orElseThrow());
    }

    private void expectProxiesToFollowUsers() {
        centres.publish("users", second.address());
        writers.stream().map(Writer::proxy).forEach(proxy -> proxy.awaitMaster(proxy.users(), second));
    }

    // ---- applications

    private void startWriter(String schema, Proxy proxy) throws SQLException {
        databases.run(
                1, "create database " + schema, "grant all on " + schema + ".* to " + MariaDbReplicas.APPLICATION);
        proxy.awaitMaster(proxy.users(), first);
        WritingApplication application = closeLater(
                WritingApplication.start(List.of("jdbc:mariadb://127.0.0.1:" + proxy.orders() + "/" + schema)));
        application.setThrottled(true);
        writers.add(new Writer(schema, proxy, application));
    }

    /** Waits until every application has written more rows, and requires these rows on the server. */
    private void expectWritesOn(int server) throws SQLException {
        for (Writer writer : writers) {
            Set<Integer> earlier = writer.application().acknowledged();
            eventually(
                    "writes of " + writer.schema() + " on server " + server,
                    () -> assertThat(writer.application().acknowledged().size())
                            .as(writer.proxy().template()::lastLines)
                            .isGreaterThan(earlier.size() + 2));
            Set<Integer> rows = new HashSet<>(writer.application().acknowledged());
            rows.removeAll(earlier);
            assertHasRows(server, writer, rows);
        }
    }

    private void assertNoRowIsLost(int master) throws SQLException {
        for (Writer writer : writers) {
            assertHasRows(master, writer, writer.application().acknowledged());
        }
    }

    private void assertHasRows(int server, Writer writer, Set<Integer> rows) throws SQLException {
        String numbers = rows.stream().map(String::valueOf).collect(Collectors.joining(","));
        assertThat(databases.query(
                        server, "select count(*) from " + writer.schema() + ".numbers where i in (" + numbers + ")"))
                .as("acknowledged rows of %s on server %d", writer.schema(), server)
                .isEqualTo(Integer.toString(rows.size()));
    }

    // ---- the cluster

    /** Starts MariaDB servers for {@code orders} and three data centres, and publishes both clusters. */
    private void startCluster(int servers, Map<String, Object> topologySettings) throws SQLException, IOException {
        databases = closeLater(MariaDbReplicas.start(servers, "--max-connections=60"));
        for (int server = 1; server <= servers; server++) {
            databases.createAdmin(server);
        }
        databases.createApplication();
        Map<String, Object> topology = new HashMap<>(topologySettings);
        topology.putIfAbsent("interval", "1s");
        topology.put("mysql", MariaDbReplicas.login(MariaDbReplicas.MONITOR));
        topology.put("admin", MariaDbReplicas.login(MariaDbReplicas.ADMIN));
        topology.put("replication", MariaDbReplicas.replicationLogin());
        Path hook = writePrePromoteHook("true");
        centres = closeLater(
                DataCentres.start(group -> group.topology(topology).hooks(Map.of("pre-promote", hook.toString()))));
        List<String> addresses =
                IntStream.rangeClosed(1, servers).mapToObj(this::address).toList();
        leader().put(CLUSTER, Map.of("master", address(1), "servers", addresses))
                .orThrow();
        centres.register("users", first.address());
        centres.awaitMaster("orders", address(1), DataCentres.IDS);
        centres.awaitMaster("users", first.address(), DataCentres.IDS);
    }

    private Path writePrePromoteHook(String command) throws IOException {
        Path hook = Files.writeString(directory.resolve("pre-promote"), "#!/bin/sh\n" + command + "\n");
        return Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwx------"));
    }

    private void configure(Map<String, Object> settings) {
        leader().patch(CLUSTER, settings).orThrow();
    }

    private void killMaster(int master) {
        await("readiness for an automatic failover")
                .atMost(SOON)
                .pollInterval(Duration.ofMillis(250))
                .until(
                        () -> leader().post(CLUSTER + "/failover", Map.of("dryRun", true))
                                .orThrow()
                                .path("readiness"),
                        readiness -> readiness.path("automatic").asBoolean()
                                && readiness.path("ready").asBoolean());
        databases.server(master).stop();
    }

    /** Kills the master, and aborts its failover at the last step before the new master would be published. */
    private void abortFailoverOf(int master) throws IOException {
        Path called = directory.resolve("called");
        writePrePromoteHook("touch '" + called + "'; exit 1");
        killMaster(master);
        eventually(
                "the pre-promote hook",
                () -> assertThat(called).as(() -> topology().toString()).exists());
        leader().post(CLUSTER + "/abort", Map.of()).orThrow();
        writePrePromoteHook("true");
    }

    /** Waits until the failover has completed, and returns the new master. */
    private int awaitMasterOtherThan(int old) {
        String master = await("the failover")
                .atMost(SOON)
                .until(
                        this::topology,
                        topology -> !topology.path("master").asText().equals(address(old))
                                && topology.at("/lastOperation/phase").asText().equals("done"))
                .path("master")
                .asText();
        return IntStream.iterate(1, server -> server + 1)
                .filter(server -> address(server).equals(master))
                .findFirst()
                .orElseThrow();
    }

    private JsonNode topology() {
        return ReparentFixture.topology(leader());
    }

    private HeliographNode leader() {
        return centres.group.awaitLeader();
    }

    private String address(int server) {
        return databases.server(server).address();
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }

    private static void eventually(String what, ThrowingRunnable assertion) {
        await(what).atMost(SOON).untilAsserted(assertion);
    }
}
