package io.heliograph.it.e2e.proxies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.GreetingServer;
import io.heliograph.it.servers.HaProxy;
import io.heliograph.it.servers.HaProxyGuide;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.PgBouncer;
import io.heliograph.it.servers.PostgresServer;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Runs the configurations in {@code docs/how-to/connect} with a real HAProxy: connections follow the master, and reach
 * only one.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("current-servers")
class HaProxyIT {

    private static final int FAILOVERS = Integer.getInteger("heliograph.proxy.failovers", 30);
    private static final Duration SOON = Patience.seconds(30);
    private static final Duration LIMIT = Patience.seconds(1);

    /** Tests that start a group of their own run last and close {@link #centres}: only one group may run at a time. */
    private static final int WITH_OWN_GROUP = Order.DEFAULT + 1;

    private static GreetingServer db1;
    private static GreetingServer db2;
    private static DataCentres centres;

    @BeforeAll
    static void start() {
        db1 = new GreetingServer("127.0.0.21");
        db2 = new GreetingServer("127.0.0.22");
        centres = DataCentres.start(group -> group);
        centres.register("orders", db1.address());
    }

    @AfterAll
    static void stop() {
        centres.close();
        db1.close();
        db2.close();
    }

    /** A proxy, and the port of its {@code listen} section. */
    private record Proxy(HaProxy process, int port) implements AutoCloseable {

        Optional<String> master() {
            return ProxyClient.masterAt(port);
        }

        void awaitMaster(String master) {
            await("master behind HAProxy: " + process.lastLines())
                    .atMost(SOON)
                    .pollInterval(Duration.ofMillis(20))
                    .until(() -> master().equals(Optional.of(master)));
        }

        void awaitRejection() {
            await("rejection").atMost(SOON).until(() -> master().isEmpty());
        }

        @Override
        public void close() {
            process.close();
        }
    }

    /** The configuration with Consul, for one data centre. */
    private static Proxy followConsul(String id, String alias) {
        return followConsul(centres.consul(id), alias, HaProxyGuide.withConsul());
    }

    private static Proxy followConsul(ConsulServer consul, String alias, String configuration) {
        int port = FreePorts.next();
        return new Proxy(
                HaProxy.start(
                        configuration
                                .replace("127.0.0.1:3306", "127.0.0.1:" + port)
                                .replace("127.0.0.1:8600", "127.0.0.1:" + consul.dnsPort())
                                .replace("orders", alias),
                        Map.of()),
                port);
    }

    /** Times from the request of a failover, as an application sees them. */
    private record Switch(Duration cut, Duration reached) {}

    /**
     * Watches a failover through one proxy.
     *
     * @param old connection to the master before
     */
    private static Switch watch(Proxy proxy, ProxyClient old, String next, long startedNanos) {
        CompletableFuture<Duration> cut = CompletableFuture.supplyAsync(() -> {
            assertThat(old.isClosedWithin(SOON)).as("old connection").isTrue();
            return Duration.ofNanos(System.nanoTime() - startedNanos);
        });
        while (!proxy.master().equals(Optional.of(next))) {
            assertThat(System.nanoTime() - startedNanos).isLessThan(SOON.toNanos());
            pause();
        }
        Duration reached = Duration.ofNanos(System.nanoTime() - startedNanos);
        for (int i = 0; i < 20; i++) {
            assertThat(proxy.master())
                    .as("after the first connection to the new master")
                    .contains(next);
            pause();
        }
        return new Switch(cut.join(), reached);
    }

    /** Pause between two connections, to limit the CPU time of the test. */
    private static void pause() {
        LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
    }

    private static Duration percentile(List<Duration> sorted, double share) {
        return sorted.get((int) Math.min(sorted.size() - 1, Math.round(share * sorted.size())));
    }

    private static void report(String what, List<Duration> times) {
        List<Duration> sorted = times.stream().sorted().toList();
        System.out.printf(
                "%s: median %d ms, 95 %% %d ms, maximum %d ms%n",
                what,
                percentile(sorted, 0.5).toMillis(),
                percentile(sorted, 0.95).toMillis(),
                sorted.get(sorted.size() - 1).toMillis());
        assertThat(percentile(sorted, 0.5)).as(what).isLessThan(LIMIT);
        // other processes on this machine can delay a single failover
        assertThat(sorted.get(sorted.size() - 1)).as(what).isLessThan(LIMIT.multipliedBy(5));
    }

    @Test
    void when_masters_change_then_connections_in_every_data_centre_follow_and_never_go_back() {
        List<Proxy> proxies = new ArrayList<>();
        DataCentres.IDS.forEach(id -> proxies.add(followConsul(id, "orders")));
        try {
            String master = centres.group
                    .awaitLeader()
                    .get("/v1/clusters/orders")
                    .body()
                    .path("master")
                    .asText();
            List<Duration> cut = new ArrayList<>();
            List<Duration> reached = new ArrayList<>();
            for (Proxy proxy : proxies) {
                proxy.awaitMaster(master);
            }
            for (int i = 0; i < FAILOVERS; i++) {
                String next = master.equals(db1.address()) ? db2.address() : db1.address();
                List<ProxyClient> old = proxies.stream()
                        .map(proxy -> ProxyClient.connect(proxy.port()).orElseThrow())
                        .toList();
                assertThat(old).extracting(ProxyClient::master).containsOnly(master);
                HeliographNode leader = centres.group.awaitLeader();
                long started = System.nanoTime();
                List<CompletableFuture<Switch>> switches = new ArrayList<>();
                for (int at = 0; at < proxies.size(); at++) {
                    Proxy proxy = proxies.get(at);
                    ProxyClient before = old.get(at);
                    switches.add(CompletableFuture.supplyAsync(() -> watch(proxy, before, next, started)));
                }
                leader.put("/v1/clusters/orders/master", Map.of("master", next)).orThrow();
                switches.stream().map(CompletableFuture::join).forEach(each -> {
                    cut.add(each.cut());
                    reached.add(each.reached());
                });
                old.forEach(ProxyClient::close);
                master = next;
            }
            report("old connection cut", cut);
            report("new master reached", reached);
        } finally {
            proxies.forEach(Proxy::close);
        }
    }

    @Test
    void when_consul_stops_then_the_proxy_keeps_the_master_and_without_a_service_it_rejects() {
        centres.register("billing", db1.address());
        centres.awaitMaster("billing", db1.address(), DataCentres.IDS);
        centres.consul("dc1").stop();
        try (Proxy proxy = followConsul("dc1", "billing")) {
            assertThat(proxy.master()).as("started before Consul").isEmpty();
            centres.consul("dc1").restart();
            proxy.awaitMaster(db1.address());

            ProxyClient open = ProxyClient.connect(proxy.port()).orElseThrow();
            centres.consul("dc1").stop();
            assertThat(open.isClosedWithin(Duration.ofSeconds(2))).isFalse();
            assertThat(proxy.master()).contains(db1.address());
            // a single Consul server can report the service as missing until it has replayed its log
            centres.consul("dc1").restart();
            open.isClosedWithin(Duration.ofSeconds(2));
            proxy.awaitMaster(db1.address());
            open = ProxyClient.connect(proxy.port()).orElseThrow();

            centres.group
                    .awaitLeader()
                    .delete("/v1/clusters/billing?deleteKeys=true")
                    .orThrow();
            assertThat(open.isClosedWithin(SOON)).isTrue();
            proxy.awaitRejection();
        } finally {
            centres.consul("dc1").restart();
        }
    }

    /** Otherwise, pooled connections write to the old master until the application restarts. */
    @Test
    void when_the_proxy_was_reloaded_before_a_failover_then_old_connections_end_too() {
        centres.register("shop", db1.address());
        try (Proxy proxy = followConsul("dc2", "shop")) {
            proxy.awaitMaster(db1.address());
            ProxyClient open = ProxyClient.connect(proxy.port()).orElseThrow();
            proxy.process().reload();
            centres.publish("shop", db2.address());
            proxy.awaitMaster(db2.address());
            assertThat(open.isClosedWithin(Duration.ofSeconds(10))).isTrue();
        }
    }

    /** PgBouncer disconnects a client together with the server of its transaction, however short that is. */
    @Test
    void when_pgbouncer_uses_the_proxy_then_its_idle_clients_stay_connected_during_a_failover() throws Exception {
        try (PostgresServer one = PostgresServer.start();
                PostgresServer two = PostgresServer.start()) {
            centres.register("pg", one.address());
            try (Proxy proxy = followConsul("dc3", "pg")) {
                await("a master").atMost(SOON).until(() -> isOpen(proxy.port()));
                String configuration = Documentation.block(HaProxyGuide.PAGE, "pgbouncer.ini")
                        .replace("port=5432", "port=" + proxy.port() + " dbname=" + databaseOf(one));
                try (PgBouncer bouncer = PgBouncer.start(configuration, one.user(), one.password());
                        Connection idle = bouncer.connect("orders");
                        Connection busy = bouncer.connect("orders")) {
                    busy.setAutoCommit(false);
                    assertThat(portOf(busy)).isEqualTo(one.port());
                    assertThat(portOf(idle)).isEqualTo(one.port());

                    centres.publish("pg", two.address());

                    await("the end of the transaction").atMost(SOON).until(() -> !busy.isValid(0));
                    await("the new master").atMost(SOON).ignoreExceptions().until(() -> {
                        try (Connection next = bouncer.connect("orders")) {
                            return portOf(next) == two.port();
                        }
                    });
                    assertThat(portOf(idle)).isEqualTo(two.port());
                }
            }
        }
    }

    private static String databaseOf(PostgresServer server) {
        return server.jdbcUrl().substring(server.jdbcUrl().lastIndexOf('/') + 1);
    }

    private static int portOf(Connection client) throws SQLException {
        try (Statement statement = client.createStatement();
                ResultSet port = statement.executeQuery("select inet_server_port()")) {
            port.next();
            return port.getInt(1);
        }
    }

    /** PostgreSQL sends nothing before the client does. */
    private static boolean isOpen(int port) {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.setSoTimeout(300);
            return socket.getInputStream().read() >= 0;
        } catch (SocketTimeoutException e) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** The configuration without Consul. */
    private static Proxy pollNodes(HeliographGroup group, TestCredentials credentials, boolean withFence) {
        int port = FreePorts.next();
        String configuration = withFence ? HaProxyGuide.withoutConsulWithQuorumCheck() : HaProxyGuide.withoutConsul();
        return pollNodes(
                group,
                credentials,
                configuration,
                port,
                Map.of(
                        "127.0.0.1:3306",
                        "127.0.0.1:" + port,
                        "10.0.0.1:3306",
                        db1.address(),
                        "10.0.0.2:3306",
                        db2.address()));
    }

    /**
     * @param replacements for the addresses in the configuration, besides those of the nodes
     */
    private static Proxy pollNodes(
            HeliographGroup group,
            TestCredentials credentials,
            String documented,
            int port,
            Map<String, String> replacements) {
        Map<String, String> addresses = new LinkedHashMap<>(replacements);
        for (int i = 1; i <= 3; i++) {
            addresses.put(
                    "10.0." + i + ".5:3000", group.node("dc" + i).httpUri().getAuthority());
        }
        String agent = Integer.toString(FreePorts.next());
        addresses.put("3008", agent);
        addresses.put("/etc/haproxy/heliograph-ca.pem", credentials.ca().toString());
        assertThat(documented).contains(addresses.keySet());
        // in one pass, because a free port can contain the digits of a documented one
        String configuration = Pattern.compile(
                        addresses.keySet().stream().map(Pattern::quote).collect(Collectors.joining("|")))
                .matcher(documented)
                .replaceAll(match -> Matcher.quoteReplacement(addresses.get(match.group())));
        String token = credentials.create("proxy-" + agent, "read").strip();
        return new Proxy(HaProxy.start(configuration, Map.of("HELIOGRAPH_TOKEN", token)), port);
    }

    /**
     * The configuration for reads, as the cluster {@code shop}: reads avoid the master, unless the replica is unusable.
     */
    private static void checkReads(HeliographGroup group, TestCredentials credentials) throws SQLException {
        int port = FreePorts.next();
        try (MariaDbReplicas databases = MariaDbReplicas.start(2)) {
            MariaDbServer master = databases.server(1);
            String replica = databases.server(2).address();
            group.awaitLeader()
                    .put("/v1/clusters/shop", Map.of("master", master.address(), "servers", List.of(replica)))
                    .orThrow();
            Map<String, String> addresses = Map.of(
                    "orders",
                    "shop",
                    "127.0.0.1:3306",
                    "127.0.0.1:" + FreePorts.next(),
                    "127.0.0.1:3307",
                    "127.0.0.1:" + port,
                    "3009",
                    Integer.toString(FreePorts.next()),
                    "10.0.0.1:3306",
                    master.address(),
                    "10.0.0.2:3306",
                    replica);
            try (Proxy proxy = pollNodes(group, credentials, HaProxyGuide.withoutConsulWithReads(), port, addresses)) {
                awaitReads(proxy, master, replica);

                databases.run(2, "stop slave", "change master to master_delay = 3600", "start slave");
                databases.run(1, "set timestamp = unix_timestamp() - 60", "create table late (id int)");
                awaitReads(proxy, master, master.address());
                assertThat(group.node("dc2").get("/metrics").body().asText())
                        .containsPattern("replication_lag_seconds\\S+ [6-9]\\d\\.0");

                databases.run(2, "stop slave", "change master to master_delay = 0", "start slave");
                awaitReads(proxy, master, replica);
            }
            group.awaitLeader().delete("/v1/clusters/shop?deleteKeys=true").orThrow();
        }
    }

    /** Waits until several connections in a row reach this server. */
    private static void awaitReads(Proxy proxy, MariaDbServer master, String server) {
        String url = master.jdbcUrl().replace(master.address(), "127.0.0.1:" + proxy.port());
        await("reads on " + server)
                .during(Duration.ofMillis(500))
                .atMost(SOON)
                .ignoreExceptions()
                .until(() -> {
                    try (Connection client = Jdbc.connect(url, master.user(), master.password());
                            Statement statement = client.createStatement();
                            ResultSet port = statement.executeQuery("select @@port")) {
                        return port.next() && server.endsWith(":" + port.getInt(1));
                    }
                });
    }

    @Order(WITH_OWN_GROUP)
    @Test
    void when_there_is_no_consul_then_writes_and_reads_follow_the_nodes_that_respond() throws SQLException {
        centres.close();
        try (TestCredentials credentials = new TestCredentials();
                HeliographGroup group = HeliographGroup.builder()
                        .withAuthentication(credentials)
                        .topology(Map.of("interval", "1s", "mysql", MariaDbReplicas.login(MariaDbReplicas.MONITOR)))
                        .start();
                Proxy proxy = pollNodes(group, credentials, false)) {
            group.awaitLeader()
                    .put("/v1/clusters/orders", Map.of("master", db1.address()))
                    .orThrow();
            proxy.awaitMaster(db1.address());
            List<Duration> cut = new ArrayList<>();
            List<Duration> reached = new ArrayList<>();
            for (int i = 0; i < FAILOVERS / 3; i++) {
                String next = i % 2 == 0 ? db2.address() : db1.address();
                try (ProxyClient old = ProxyClient.connect(proxy.port()).orElseThrow()) {
                    HeliographNode leader = group.awaitLeader();
                    long started = System.nanoTime();
                    leader.put("/v1/clusters/orders/master", Map.of("master", next))
                            .orThrow();
                    Switch seen = watch(proxy, old, next, started);
                    cut.add(seen.cut());
                    reached.add(seen.reached());
                }
            }
            report("old connection cut, without Consul", cut);
            report("new master reached, without Consul", reached);
            checkReads(group, credentials);

            // the node that HAProxy polls first
            group.node("dc1").kill9();
            String other = FAILOVERS / 3 % 2 == 0 ? db2.address() : db1.address();
            group.awaitLeader()
                    .put("/v1/clusters/orders/master", Map.of("master", other))
                    .orThrow();
            proxy.awaitMaster(other);
        }
    }

    @Order(WITH_OWN_GROUP)
    @Test
    void when_the_quorum_is_lost_then_only_the_fence_closes_the_proxy() {
        centres.close();
        try (TestCredentials credentials = new TestCredentials();
                HeliographGroup group = HeliographGroup.builder()
                        .withAuthentication(credentials)
                        .start();
                Proxy open = pollNodes(group, credentials, false);
                Proxy fenced = pollNodes(group, credentials, true)) {
            group.awaitLeader()
                    .put("/v1/clusters/orders", Map.of("master", db1.address()))
                    .orThrow();
            open.awaitMaster(db1.address());
            fenced.awaitMaster(db1.address());
            try (ProxyClient kept = ProxyClient.connect(open.port()).orElseThrow();
                    ProxyClient closed = ProxyClient.connect(fenced.port()).orElseThrow()) {
                group.node("dc2").kill9();
                group.node("dc3").kill9();
                assertThat(closed.isClosedWithin(SOON)).isTrue();
                fenced.awaitRejection();
                assertThat(kept.isClosedWithin(Duration.ofSeconds(5))).isFalse();
                assertThat(open.master()).contains(db1.address());
                group.node("dc2").start();
                fenced.awaitMaster(db1.address());
                assertThat(kept.isClosedWithin(Duration.ofSeconds(1))).isFalse();
            }
        }
    }

    /** The configuration with Consul that closes if no node is ready. */
    private static String withLease(HeliographGroup group, TestCredentials credentials) {
        String configuration = HaProxyGuide.withConsulAndQuorumCheck();
        for (int i = 1; i <= 3; i++) {
            configuration = configuration.replace(
                    "10.0." + i + ".5:3000", group.node("dc" + i).httpUri().getAuthority());
        }
        return configuration
                .replace("3009", Integer.toString(FreePorts.next()))
                .replace("/etc/haproxy/heliograph-ca.pem", credentials.ca().toString());
    }

    @Order(WITH_OWN_GROUP)
    @Test
    void when_a_data_centre_is_isolated_then_its_proxies_reject_connections_if_configured_to() {
        centres.close();
        try (TestCredentials credentials = new TestCredentials();
                ConsulServer plain = ConsulServer.start("plain");
                ConsulServer blank = ConsulServer.start("blank")) {
            Map<String, Object> store = Stores.consul("blank", blank);
            store.put("blank-without-quorum", "3s");
            String documented = HaProxyGuide.withConsul();
            try (HeliographGroup group = HeliographGroup.builder()
                            .withAuthentication(credentials)
                            .snapshotAfterFailover(Duration.ofMillis(500))
                            .storeFor("dc1", Stores.consul("plain", plain))
                            .storeFor("dc1", store)
                            .start();
                    Proxy open = followConsul(plain, "orders", documented);
                    Proxy leased = followConsul(plain, "orders", withLease(group, credentials));
                    Proxy blanked = followConsul(blank, "orders", documented)) {
                group.awaitLeader()
                        .put("/v1/clusters/orders", Map.of("master", db1.address()))
                        .orThrow();
                List<Proxy> all = List.of(open, leased, blanked);
                all.forEach(proxy -> proxy.awaitMaster(db1.address()));
                try (ProxyClient kept = ProxyClient.connect(open.port()).orElseThrow();
                        ProxyClient ofLease = ProxyClient.connect(leased.port()).orElseThrow();
                        ProxyClient ofBlank =
                                ProxyClient.connect(blanked.port()).orElseThrow()) {
                    group.node("dc2").kill9();
                    group.node("dc3").kill9();
                    assertThat(ofBlank.isClosedWithin(SOON)).isTrue();
                    assertThat(ofLease.isClosedWithin(SOON)).isTrue();
                    leased.awaitRejection();
                    blanked.awaitRejection();
                    assertThat(kept.isClosedWithin(Duration.ofSeconds(1))).isFalse();
                }
                group.node("dc2").start();
                all.forEach(proxy -> proxy.awaitMaster(db1.address()));

                // the node restarts before it has blanked the keys
                HeliographNode isolated = group.node("dc1");
                isolated.kill9();
                group.node("dc2").kill9();
                assertThat(blanked.master()).contains(db1.address());
                isolated.start();
                blanked.awaitRejection();
                assertThat(open.master()).contains(db1.address());
                group.node("dc2").start();
                blanked.awaitMaster(db1.address());
            }
        }
    }
}
