package io.heliograph.it.e2e.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.Browser;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.atomix.membership.JoinProcedure;
import io.heliograph.raft.atomix.membership.NodeIdentity;
import io.heliograph.raft.net.MemberNetwork;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Unauthorized clients and hostile servers. Each is rejected and logged, and the group continues to work. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class UntrustedPeersIT {

    private static final String MASTER = "127.0.0.61:3306";
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final TestCredentials CREDENTIALS = new TestCredentials();

    private static ConsulServer consul;
    private static HeliographGroup group;

    @TempDir
    private static Path directory;

    @BeforeAll
    static void start() throws Exception {
        Path password = Files.writeString(directory.resolve("password"), MariaDbReplicas.PASSWORD);
        consul = ConsulServer.start("untrusted");
        consul.put("vault/db-password", "of another application");
        group = HeliographGroup.builder()
                .withAuthentication(CREDENTIALS)
                .strict()
                .topology(Map.of(
                        "interval",
                        "1s",
                        "mysql",
                        Map.of("user", MariaDbReplicas.MONITOR, "password-file", password.toString())))
                .storeFor("dc1", Stores.consul("consul", consul))
                .start();
        group.awaitNewestFormats();
    }

    @AfterAll
    static void stop() {
        group.close();
        consul.close();
        CREDENTIALS.close();
    }

    @BeforeEach
    void register() {
        group.awaitLeader()
                .put("/v1/clusters/orders?wait=all&timeout=20s", Map.of("master", MASTER))
                .orThrow();
    }

    private static void assertUnaffected() {
        HeliographNode leader = group.awaitLeader();
        assertThat(leader.get("/v1/clusters/orders").orThrow().path("master").asText())
                .isEqualTo(MASTER);
        leader.post("/v1/clusters/orders/submit", Map.of()).orThrow();
        assertThat(consul.get("mysql/master/orders")).contains(MASTER);
    }

    private static JsonNode raft(String id) throws IOException {
        return new ObjectMapper().readTree(group.node(id).configFile().toFile()).path("raft");
    }

    /** Connects to the Raft ports of these nodes. */
    private static MemberNetwork connect(String as, @Nullable TlsFiles files, String... nodes) throws IOException {
        Map<String, String> addresses = new LinkedHashMap<>();
        for (String node : nodes) {
            addresses.put(node, raft(node).path("listen").asText());
        }
        return MemberNetwork.open("orders", as, "127.0.0.1:" + FreePorts.next(), addresses, files);
    }

    private static byte[] send(MemberNetwork from, String to, String subject, String body) throws Exception {
        return from.send(to, subject, body.getBytes(StandardCharsets.UTF_8), TIMEOUT)
                .get(Patience.seconds(20).toSeconds(), TimeUnit.SECONDS);
    }

    /**
     * @param node prefix of the node ids whose logs are searched
     */
    private static void awaitLog(String node, String... texts) {
        await().atMost(DataCentres.SOON)
                .untilAsserted(() -> assertThat(group.nodes().stream()
                                .filter(each -> each.id().startsWith(node))
                                .flatMap(each -> each.log().lines()))
                        .anySatisfy(line -> assertThat(line).contains(texts)));
    }

    @Test
    void when_a_client_without_a_certificate_connects_to_the_raft_port_then_it_reads_and_changes_nothing()
            throws Exception {
        try (MemberNetwork intruder = connect("intruder", null, "dc1")) {
            assertThatThrownBy(() -> send(intruder, "dc1", JoinProcedure.IDENTITY, ""))
                    .hasStackTraceContaining("it does not use TLS");
        }
        awaitLog("dc1", "Rejected a connection from 127.0.0.1", "it does not use TLS");
        assertUnaffected();
    }

    /** Runs last, because the group has two nodes afterwards. */
    @Order(Integer.MAX_VALUE)
    @Test
    void when_a_removed_member_uses_its_certificate_then_every_node_rejects_its_messages() throws Exception {
        if (group.awaitLeader().id().equals("dc3")) {
            group.awaitLeader().post("/v1/leader", Map.of("to", "dc2")).orThrow();
        }
        JsonNode tls = raft("dc3").path("tls");
        TlsFiles files = new TlsFiles(
                Path.of(tls.path("certificate").asText()),
                Path.of(tls.path("key").asText()),
                Path.of(tls.path("ca").asText()));
        group.node("dc3").kill9();
        group.awaitLeader().delete("/v1/members/dc3").orThrow();

        for (String id : List.of("dc3", "ghost")) {
            try (MemberNetwork removed = connect(id, files, "dc1", "dc2")) {
                for (String node : List.of("dc1", "dc2")) {
                    NodeIdentity identity = NodeIdentity.decode(send(removed, node, JoinProcedure.IDENTITY, ""));
                    await().atMost(DataCentres.SOON)
                            .untilAsserted(() -> assertThatThrownBy(() ->
                                            send(removed, node, identity.group().subject(), "append"))
                                    .hasStackTraceContaining("'" + id + "' is not a member"));
                    assertThatThrownBy(() -> send(removed, node, JoinProcedure.ADMIT, "dc2"))
                            .hasStackTraceContaining("'" + id + "' is not a member");
                }
            }
        }
        awaitLog("dc1", "Rejected a request from 127.0.0.1", "'dc3' is not a member");
        awaitLog("dc2", "Rejected a request from 127.0.0.1", "'dc3' is not a member");
        assertUnaffected();
    }

    private static HttpResponse<String> send(String method, String path, String token, String body) throws Exception {
        return HttpClient.newBuilder()
                .sslContext(CREDENTIALS.trust())
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create(group.node("dc1").httpUri() + path))
                                .method(method, BodyPublishers.ofString(body))
                                .header("Authorization", "Bearer " + token)
                                .header("Content-Type", "application/json")
                                .build(),
                        BodyHandlers.ofString());
    }

    /** A node reads its tokens file once a second, and gets the tokens of the group after the leader. */
    private static void awaitAccepted(String token) {
        await().atMost(DataCentres.SOON)
                .until(() -> send("GET", "/v1/clusters", token, "").statusCode() == 200);
    }

    @Test
    void when_a_token_has_a_low_role_then_it_cannot_reach_the_data_of_other_applications() throws Exception {
        String reader = CREDENTIALS.create("monitoring", "read").strip();
        String writer = CREDENTIALS.create("failover-script", "write").strip();
        awaitAccepted(reader);
        awaitAccepted(writer);

        HttpResponse<String> stored = send("GET", "/v1/kv?store=consul", reader, "");
        assertThat(stored.statusCode()).isEqualTo(200);
        assertThat(stored.body()).contains("mysql/master/orders").doesNotContain("vault");
        assertThat(send("PUT", "/v1/clusters/orders/master", reader, "{\"master\":\"6.6.6.6:3306\"}")
                        .statusCode())
                .isEqualTo(403);
        assertThat(send("PUT", "/v1/kv/vault/db-password", writer, "{\"value\":\"stolen\"}")
                        .statusCode())
                .isEqualTo(403);

        awaitLog("dc1", "audit", "/v1/clusters/orders/master", "monitoring", "403");
        awaitLog("dc1", "audit", "/v1/kv/vault/db-password", "failover-script", "403");
        assertThat(consul.get("vault/db-password")).contains("of another application");
        assertUnaffected();
    }

    @Test
    void when_the_hook_of_another_cluster_names_a_master_then_it_is_rejected() throws Exception {
        group.awaitLeader()
                .post("/v1/tokens", Map.of("name", "db7", "role", "write", "clusters", List.of("users", "orders-*")))
                .orThrow();
        String hook = group.awaitLeader()
                .post("/v1/tokens", Map.of("name", "db8", "role", "write", "clusters", List.of("users")))
                .orThrow()
                .path("token")
                .asText();
        awaitAccepted(hook);
        for (String body :
                List.of("{\"master\":\"6.6.6.6:3306\"}", "{\"master\":\"6.6.6.6:3306\",\"register\":true}")) {
            assertThat(send("PUT", "/v1/clusters/orders/master", hook, body).statusCode())
                    .isEqualTo(403);
            assertThat(send("PUT", "/v1/clusters/" + MASTER + "/master", hook, body)
                            .statusCode())
                    .isEqualTo(403);
        }
        awaitLog("dc1", "audit", "/v1/clusters/orders/master", "db8", "403");
        assertThat(send("PUT", "/v1/clusters/users", hook, "{\"master\":\"127.0.0.7:3306\"}")
                        .statusCode())
                .isEqualTo(200);
        group.awaitLeader().delete("/v1/tokens/db8").orThrow();
        await().atMost(DataCentres.SOON)
                .until(() -> send("GET", "/v1/clusters", hook, "").statusCode() == 401);
        assertUnaffected();
    }

    /** Sends enough incomplete bodies to fill the memory that a node reserves for request bodies. */
    @Test
    void when_a_caller_without_a_credential_never_completes_its_requests_then_writes_are_still_accepted()
            throws Exception {
        URI uri = URI.create(group.awaitLeader().httpUri().toString());
        byte[] part = "x".repeat(1024 * 1024 - 1).getBytes(StandardCharsets.US_ASCII);
        List<Socket> open = new ArrayList<>();
        try {
            for (int i = 0; i < 100; i++) {
                String request = i % 2 == 0 ? "GET /health/live" : "PUT /v1/clusters/orders/master";
                Socket socket = CREDENTIALS.trust().getSocketFactory().createSocket(uri.getHost(), uri.getPort());
                open.add(socket);
                try {
                    socket.getOutputStream()
                            .write((request + " HTTP/1.1\r\nHost: x\r\nContent-Length: 1048576\r\n\r\n")
                                    .getBytes(StandardCharsets.US_ASCII));
                    socket.getOutputStream().write(part);
                } catch (IOException e) {
                    // the node does not wait for the rest
                }
            }
            long started = System.nanoTime();
            assertUnaffected();
            assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(TIMEOUT);
        } finally {
            for (Socket socket : open) {
                socket.close();
            }
        }
        awaitLog("dc", "audit", "/v1/clusters/orders/master", "anonymous", "401");
    }

    /** A compromised replica accepts writes while the master lives, and another server sends an endless result set. */
    @Test
    void when_database_servers_are_hostile_then_the_master_stays_and_all_nodes_work() throws Exception {
        try (MariaDbReplicas databases = MariaDbReplicas.start(2);
                ServerSocket hostile = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            String master = databases.server(1).address();
            group.awaitLeader()
                    .put(
                            "/v1/clusters/shop",
                            Map.of(
                                    "master",
                                    master,
                                    "servers",
                                    List.of(
                                            master,
                                            databases.server(2).address(),
                                            "127.0.0.1:" + hostile.getLocalPort())))
                    .orThrow();
            await().atMost(DataCentres.SOON)
                    .until(() -> group.awaitLeader()
                            .get("/v1/clusters/shop/topology")
                            .body()
                            .path("servers")
                            .findValuesAsText("known")
                            .contains("true"));

            AtomicLong sent = new AtomicLong();
            Thread thread = new Thread(() -> sendColumns(hostile, sent));
            thread.setDaemon(true);
            thread.start();
            databases.promote(2);

            awaitLog("dc", "Condition of shop is split-brain");
            await().atMost(DataCentres.SOON).until(() -> sent.get() > 50_000_000);
            assertThat(group.awaitLeader()
                            .get("/v1/clusters/shop")
                            .orThrow()
                            .path("master")
                            .asText())
                    .isEqualTo(master);
            assertUnaffected();
            group.awaitLeader().delete("/v1/clusters/shop").orThrow();
        }
    }

    /** Speaks MySQL's protocol until the login is done, then sends the same column definition forever. */
    private static void sendColumns(ServerSocket server, AtomicLong sent) {
        byte[] greeting = packet(
                0,
                "\n9.0\0\0\0\0\00012345678" + "\0".repeat(11) + "\25" + "\0".repeat(10)
                        + "123456789012\0mysql_native_password\0");
        byte[] columns = packet(2, "\0\0\0\0\1x");
        while (!server.isClosed()) {
            try (Socket client = server.accept()) {
                OutputStream out = new BufferedOutputStream(client.getOutputStream(), 100_000);
                out.write(greeting);
                out.write(packet(2, "\0\0\0\2\0\0\0"));
                out.write(packet(1, "\376\377\377\377\377\0\0\0\0"));
                while (true) {
                    out.write(columns);
                    sent.addAndGet(columns.length);
                }
            } catch (IOException e) {
                // the node closed the connection, or the test is over
            }
        }
    }

    private static byte[] packet(int number, String text) {
        byte[] content = text.getBytes(StandardCharsets.ISO_8859_1);
        byte[] packet = new byte[content.length + 4];
        packet[0] = (byte) content.length;
        packet[3] = (byte) number;
        System.arraycopy(content, 0, packet, 4, content.length);
        return packet;
    }

    /** The node is as a developer starts it: on loopback, without authentication. */
    @Test
    void when_a_page_of_another_site_sends_requests_to_a_node_then_nothing_changes() throws Exception {
        HttpServer site = HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
        try (Browser browser = new Browser();
                HeliographGroup open =
                        HeliographGroup.builder().nodes("dc1").strict().start()) {
            HeliographNode node = open.awaitLeader();
            node.put("/v1/clusters/orders", Map.of("master", MASTER)).orThrow();
            byte[] page = "<body>another site".getBytes(StandardCharsets.UTF_8);
            site.createContext("/", request -> {
                request.sendResponseHeaders(200, page.length);
                request.getResponseBody().write(page);
                request.close();
            });
            site.start();
            browser.open("http://127.0.0.1:" + site.getAddress().getPort() + "/");

            browser.run("""
                    const node = arguments[0], body = '{"master":"6.6.6.6:3306"}';
                    const image = new Image();
                    image.src = node + '/api/set-cluster-alias/orders?alias=stolen';
                    document.body.append(image);
                    for (const type of ['text/plain', 'application/json']) {
                      fetch(node + '/v1/clusters/orders/promotion',
                        { method: 'POST', mode: 'no-cors', headers: { 'Content-Type': type }, body }).catch(() => {});
                    }
                    """, node.httpUri().toString());

            await().atMost(DataCentres.SOON)
                    .untilAsserted(() -> assertThat(
                                    node.log().lines().filter(line -> line.contains("audit") && line.contains(" 403 ")))
                            .anySatisfy(line -> assertThat(line).contains("/promotion"))
                            .anySatisfy(line -> assertThat(line).contains("/api/set-cluster-alias")));
            assertThat(node.get("/v1/clusters/orders").orThrow().path("master").asText())
                    .isEqualTo(MASTER);
        } finally {
            site.stop(0);
        }
    }
}
