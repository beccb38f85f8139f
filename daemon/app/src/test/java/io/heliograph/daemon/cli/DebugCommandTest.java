package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationLoader;
import io.heliograph.daemon.Daemon;
import io.heliograph.daemon.cli.terminal.StreamingJson;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.daemon.node.Bootstrap;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.raft.net.TlsContext;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** {@code heliograph debug}. Every secret that the test chooses contains {@code PLANTED}. */
@Isolated("a node sets the log level of the process")
@Tag("interfaces")
class DebugCommandTest {

    private static final String SETTINGS = """
        hooks: { post-promote: leak }
        kv: { entry-prefixes: app }
        notifications:
          command: leak
          url: "http://user:PLANTED-a@ECHO/hooks/PLANTED-b?sig=PLANTED-c"
          proxy: "http://user:PLANTED-d@ECHO"
          secret-file: webhook.secret
        stores:
          - { name: by-env, type: consul, url: "http://ECHO", service-tags: PLANTED-e }
          - { name: by-file, type: consul, url: "http://ECHO/b", token-file: consul.token }
          - { name: all, type: consul, url: "http://ECHO/c", token-file: consul.token, datacenters: all }
          - { name: kube, type: kubernetes, namespace: db, kubeconfig: kubeconfig, timeout: 2s }
          - { name: zk, type: zookeeper, connect: "127.0.0.1:1", auth-file: zk.login, timeout: 200ms }
          - { name: etcd, type: etcd, endpoints: ["http://127.0.0.1:1"], user: u, password-file: etcd.password, timeout: 200ms }
          - { name: pg, type: jdbc, url: "jdbc:postgresql://127.0.0.1:1/a", timeout: 1s }
          - name: sql
            type: jdbc
            url: "jdbc:mariadb://127.0.0.1:1/a?keyStorePassword=PLANTED-f&other=PLANTED-g"
            user: u
            password-file: sql.password
            timeout: 1s
            layout: { keys: { "{prefix}/{alias}": "app:PLANTED-h@tcp({master})" } }
        """;

    private static final String KUBECONFIG = """
        current-context: a
        contexts: [{ name: a, context: { cluster: a, user: a } }]
        clusters: [{ name: a, cluster: { server: "http://ECHO" } }]
        users: [{ name: a, user: { token: PLANTED-kube } }]
        """;

    @TempDir
    Path directory;

    private Path archive() {
        return directory.resolve("debug.zip");
    }

    private Map<String, String> entries() throws IOException {
        Map<String, String> entries = new TreeMap<>();
        try (ZipFile zip = new ZipFile(archive().toFile())) {
            for (ZipEntry entry : zip.stream().toList()) {
                entries.put(
                        entry.getName().replace("heliograph-debug/", ""),
                        new String(zip.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return entries;
    }

    private Run run(String line) {
        return Run.with(Map.of("XDG_CONFIG_HOME", directory.toString()), line.split(" "));
    }

    private String done(String line) {
        Run run = run(line);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }

    /** Rejects every request, and quotes its credentials without a word that would mark them as such. */
    private static HttpServer echoingServer() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            String credentials = Stream.of("X-Consul-Token", "Authorization")
                    .flatMap(name -> exchange.getRequestHeaders().getOrDefault(name, List.of()).stream())
                    .map(value -> value.replaceFirst("^\\w+ ", ""))
                    .collect(Collectors.joining(" "));
            byte[] body = ("{\"kind\":\"Status\",\"code\":403,\"message\":\"echo " + credentials + " \"}")
                    .getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(403, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        return server;
    }

    private Daemon startWithSecrets(String echo) throws Exception {
        Path group = directory.resolve("group");
        done("init --group=test --data-dir=data --directory=" + group + " dc1=" + WarmUp.freeAddress());
        Files.move(group.resolve("cli"), directory.resolve("heliograph"));
        Path own = group.resolve("dc1");
        for (String name : List.of(
                "monitor.password",
                "admin.password",
                "replication.password",
                "webhook.secret",
                "etcd.password",
                "sql.password")) {
            Files.writeString(own.resolve(name), "PLANTED-" + name);
        }
        // so long that an error message ends inside it
        Files.writeString(own.resolve("consul.token"), "PLANTED-".repeat(100));
        Files.writeString(own.resolve("zk.login"), "user:PLANTED-zk");
        Files.writeString(own.resolve("kubeconfig"), KUBECONFIG.replace("ECHO", echo));
        Files.writeString(
                own.resolve("leak"), "#!/bin/sh\necho 'ipmitool -P PLANTED-hook; failed. PLANTED-too'\nexit 7\n");
        Files.setPosixFilePermissions(own.resolve("leak"), PosixFilePermissions.fromString("rwx------"));
        Path file = own.resolve("heliograph.yaml");
        Files.writeString(
                file,
                Files.readString(file).replace("stores:\n", SETTINGS.replace("ECHO", echo)) + "# PLANTED-comment\n");
        Configuration configuration = ConfigurationLoader.load(
                file,
                Map.of(
                        "HELIOGRAPH_LOG_LEVEL",
                        "off",
                        "HELIOGRAPH_STORES_PG_URL",
                        "jdbc:postgresql://127.0.0.1:1/a?password=PLANTED@PLANTED",
                        "CONSUL_HTTP_TOKEN",
                        "PLANTED-env",
                        "CONSUL_HTTP_AUTH",
                        "user:PLANTED-basic"));
        Bootstrap.run(configuration);
        return Daemon.start(configuration, file, () -> configuration);
    }

    @Test
    void when_every_kind_of_secret_is_planted_then_the_archive_has_the_facts_and_none_of_the_secrets()
            throws Exception {
        HttpServer echo = echoingServer();
        Logger logger = (Logger) LoggerFactory.getLogger("io.heliograph");
        logger.setLevel(Level.INFO);
        logger.setAdditive(false); // keeps the console quiet
        List<String> secrets = new ArrayList<>(List.of(
                "PLANTED",
                "sha256$",
                Base64.getEncoder().encodeToString("user:PLANTED-basic".getBytes(StandardCharsets.UTF_8))));
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true);
                Daemon unused =
                        startWithSecrets("127.0.0.1:" + echo.getAddress().getPort())) {
            two.follow(one);
            one.write();
            await().atMost(Patience.seconds(30)).untilAsserted(() -> done("kv put app/dsn PLANTED-entry"));
            Path writer = directory.resolve("writer.token");
            done("token create ci --role write --secret-file " + writer);
            String ownSecret = Files.readString(directory.resolve("heliograph/admin.token"))
                    .strip()
                    .split("\\.", 2)[1];
            String otherToken = Files.readString(writer).strip();
            secrets.addAll(List.of(
                    ownSecret,
                    otherToken.split("\\.", 2)[1],
                    Files.readAllLines(directory.resolve("group/dc1/node.key")).get(2)));
            done("cluster add orders " + one.address() + " --server " + two.address());
            done("switchover orders --ignore undeliverable --reason PLANTED-unknown");
            LoggerFactory.getLogger(getClass())
                    .info(String.join(
                            ",",
                            "pasted",
                            ownSecret,
                            otherToken,
                            "PLANTED-admin.password",
                            "PLANTED-zk",
                            "PLANTED-d",
                            "hooks/PLANTED-b?sig=PLANTED-c"));
            one.moreStatus = Map.of("Last_SQL_Errno", "1062", "Last_SQL_Error", "Duplicate entry 'PLANTED-row'");
            await().atMost(Patience.seconds(30)).untilAsserted(() -> {
                assertThat(done("cluster show orders -o json")).contains("PLANTED-hook", "1062");
                assertThat(StreamingJson.parse(done("status -o json")).findValuesAsText("lastError"))
                        .filteredOn(error -> error.contains("echo "))
                        .hasSizeGreaterThanOrEqualTo(3);
            });
            giveReasons(one, two);

            run("debug " + archive() + " --token-file " + writer).expectFailure(1, "admin");
            assertThat(archive()).doesNotExist();
            done("debug " + archive());

            assertThat(entries()).containsOnlyKeys("summary.json", "status.json", "nodes.json", "nodes/dc1.json");
            assertThat(entries().values().stream().flatMap(String::lines))
                    .filteredOn(line -> secrets.stream().anyMatch(line::contains))
                    .isEmpty();
            assertThat(entries().get("status.json")).contains("with the reason [redacted]");
            assertThat(entries().get("nodes.json")).contains("echo [redacted]");
            assertThat(entries().get("nodes/dc1.json"))
                    .contains(
                            "java.version",
                            "jdbc:mariadb://127.0.0.1:1/[redacted]",
                            "heliograph_monitor",
                            "exit code 7: [redacted]",
                            "pasted",
                            "Node dc1 of group test started",
                            "Switchover of orders completed",
                            "; reason: [redacted]",
                            "/begin-downtime/[redacted]",
                            "PROMOTED",
                            "0-1:",
                            two.version);
            assertThat(Files.getPosixFilePermissions(archive()))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        } finally {
            echo.stop(0);
            logger.setLevel(null);
            logger.setAdditive(true);
        }
    }

    /** Gives a reason in each way but a reparent. The reason of the downtime stays only in the log. */
    private void giveReasons(FakeDatabase replica, FakeDatabase master) throws Exception {
        String reason = " --reason PLANTED\";\nPLANTED";
        done("cluster add users 127.0.0.1:2");
        done("publish users 127.0.0.1:3" + reason);
        done("pause --for 1h" + reason);
        done("pause orders --for 1h" + reason);
        done("maintenance " + master.address() + " --for 1h" + reason);
        String server = replica.address().toString().replace(':', '/');
        Path cli = directory.resolve("heliograph");
        String endpoint = Files.readString(cli.resolve("cli.yaml")).replaceFirst("(?s).*?(https://[\\d.:]+).*", "$1");
        HttpClient.newBuilder()
                .sslContext(TlsContext.client(cli.resolve("ca.pem"), Optional.empty(), Instant.now())
                        .context())
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create(endpoint + "/api/begin-downtime/" + server + "/me/PLANTED"))
                                .header(
                                        "Authorization",
                                        "Bearer "
                                                + Files.readString(cli.resolve("admin.token"))
                                                        .strip())
                                .header("Heliograph-Reason", "PLANTED")
                                .build(),
                        HttpResponse.BodyHandlers.discarding());
        done("maintenance " + replica.address() + " --for 1h");
    }

    @Test
    void when_there_is_no_leader_and_a_node_is_down_then_the_archive_has_the_others_and_names_that_node()
            throws Exception {
        try (Trio trio = new Trio().open()) {
            trio.setMaster("orders", "db1:3306");
            trio.dc1.log.close();
            for (TestNode node : List.of(trio.dc2, trio.dc3)) {
                node.log.loseLeader();
                node.caughtUp = false;
            }

            Run run = run("debug " + archive() + " -e http://127.0.0.1:" + trio.dc2.port());

            assertThat(run.exitCode()).as(run.err()).isZero();
            assertThat(run.err()).contains("node dc1 did not respond");
            assertThat(entries())
                    .containsOnlyKeys("summary.json", "status.json", "nodes.json", "nodes/dc2.json", "nodes/dc3.json");
            assertThat(entries().get("summary.json")).containsIgnoringWhitespaces("\"unreachable\":[\"dc1\"]");
            assertThat(entries().get("nodes/dc3.json")).contains("db1:3306", "\"id\" : \"dc3\"");
        }
    }

    @Test
    void when_there_are_thousands_of_clusters_then_the_latest_are_reported_and_the_others_are_counted()
            throws Exception {
        try (TestNode node = TestNode.alone()) {
            IntStream.rangeClosed(1, 6_000).forEach(number -> node.state.setMaster("c" + number, "db1:" + number));

            done("debug " + archive() + " -e http://127.0.0.1:" + node.port());

            JsonNode report = StreamingJson.parse(entries().getOrDefault("nodes/dc1.json", ""));
            assertThat(report.at("/clusters/0/recorded/alias").asText()).isEqualTo("c6000");
            assertThat(report.path("clustersOmitted").asInt())
                    .isPositive()
                    .isEqualTo(6_000 - report.path("clusters").size());
        }
    }

    @Test
    void when_a_node_fails_or_lies_then_the_rest_is_written_and_no_file_is_overwritten() throws Exception {
        try (FakeServer node = new FakeServer().respond(500, "{\"detail\":\"internal error\"}")) {
            node.respondAt("/v1/debug", "[{\"id\":\"../../x\",\"report\":\"{}\"},{\"id\":\"dc2\",\"report\":\"{\"}]");

            assertThat(Run.at(node, "debug", archive().toString()).err())
                    .contains("status.json is missing", "node dc2 is missing");

            assertThat(entries()).containsOnlyKeys("summary.json", "nodes/..%2F..%2Fx.json");
            Run.at(node, "debug", archive().toString()).expectFailure(1, "already exists");
        }
    }
}
