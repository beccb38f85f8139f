package io.heliograph.it.e2e.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.servers.Concurrently;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes real asynchronous clusters without any account of Heliograph to automatic failover, with only the SQL that
 * {@code doctor} prints.
 */
@Tag("standalone")
@Tag("ha")
class DoctorIT {

    /** Runs statements in one session, as an administrator. */
    private interface Client {
        void run(int server, String... statements) throws SQLException;
    }

    private interface Query {
        String firstValue(String sql) throws SQLException;
    }

    @TempDir
    Path passwords;

    private HeliographGroup group;

    @Test
    void when_its_sql_has_run_on_mariadb_then_nothing_is_missing() throws Exception {
        try (MariaDbReplicas servers = MariaDbReplicas.start(3, "--sql-mode=NO_BACKSLASH_ESCAPES")) {
            setUp(
                    IntStream.rangeClosed(1, 3)
                            .mapToObj(i -> servers.server(i).address())
                            .toList(),
                    servers::run,
                    () -> Jdbc.connect(
                            servers.server(1).jdbcUrl(),
                            servers.server(1).user(),
                            servers.server(1).password()));
            assertRequireIsKept(servers::run, sql -> servers.query(1, sql));
        }
    }

    @Test
    void when_its_sql_has_run_on_mysql_without_plugins_then_nothing_is_missing() throws Exception {
        List<MySqlServer> servers = Concurrently.start(IntStream.rangeClosed(1, 3)
                .<Supplier<MySqlServer>>mapToObj(
                        id -> () -> MySqlServer.start(MySqlServer.Release.V8_4, "--server-id=" + id))
                .toList());
        try {
            MySqlServer master = servers.get(0);
            for (MySqlServer replica : servers.subList(1, 3)) {
                replica.run(
                        MySqlServer.Release.V8_4.resetBinaryLogs(),
                        "change replication source to source_host = '127.0.0.1', source_port = %d, source_auto_position = 1"
                                .formatted(HostPort.parse(master.address()).port()),
                        "change replication source to source_user = '%s', source_password = '%s', source_ssl = 1"
                                .formatted(master.user(), master.password()),
                        "start replica",
                        "set global super_read_only = 1");
            }
            setUp(
                    servers.stream().map(MySqlServer::address).toList(),
                    (server, statements) -> servers.get(server - 1).run(statements),
                    () -> Jdbc.connect(master.jdbcUrl(), master.user(), master.password()));
            assertThat(servers.get(1).query("select @@super_read_only")).isEqualTo("1");
            assertRequireIsKept((server, statements) -> master.run(statements), master::query);
        } finally {
            servers.forEach(MySqlServer::close);
        }
    }

    @Test
    void when_a_replica_names_another_host_then_the_master_gets_no_account_for_it() throws Exception {
        Map<String, Object> topology = Map.of(
                "mysql",
                login("heliograph_monitor", "monitor"),
                "admin",
                login("heliograph_admin", "admin"),
                "replication",
                login("heliograph_repl", "replication"));
        try (MariaDbReplicas servers = MariaDbReplicas.start(2);
                ServerSocket impostor = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                HeliographGroup started = HeliographGroup.builder()
                        .nodes("dc1")
                        .topology(topology)
                        .start()) {
            group = started;
            group.awaitNewestFormats();
            String master = servers.server(1).address();
            group.awaitLeader()
                    .put(
                            "/v1/clusters/orders",
                            Map.of(
                                    "master",
                                    master,
                                    "servers",
                                    List.of(servers.server(2).address())))
                    .orThrow();
            pipe(generateSql(master), servers.server(1));
            pipe(generateSql(servers.server(2).address()), servers.server(2));
            await("the accounts")
                    .atMost(Patience.seconds(30))
                    .untilAsserted(() -> assertThat(checklist().path("checks"))
                            .filteredOn(
                                    check -> !check.path("neededFor").asText().equals("auto-failover"))
                            .filteredOn(check -> !check.path("message").asText().contains("add extra_port"))
                            .allMatch(check -> check.path("state").asText().equals("ok")));
            String before = accounts(servers);

            servers.run(
                    2,
                    "set sql_log_bin = 0",
                    "rename user heliograph_admin@'127.0.0.1' to heliograph_admin@'%'",
                    "revoke reload on *.* from heliograph_admin@'%'");
            assertThat(pipe(generateSql(master), servers.server(1))).contains("knows node dc1 as %");
            assertThat(accounts(servers)).isEqualTo(before);

            new Thread(() -> rejectEveryHost(impostor)).start();
            group.awaitLeader()
                    .patch("/v1/clusters/orders", Map.of("addServers", List.of("127.0.0.1:" + impostor.getLocalPort())))
                    .orThrow();
            assertThat(pipe(generateSql(master), servers.server(1))).contains("knows node dc1 as 203.0.113.66");
            assertThat(accounts(servers)).isEqualTo(before);
        }
    }

    /** Responds with error 1130 instead of a handshake, until the socket is closed. */
    private static void rejectEveryHost(ServerSocket listener) {
        byte[] text = "Host '203.0.113.66' is not allowed to connect to this MariaDB server".getBytes(UTF_8);
        ByteBuffer packet = ByteBuffer.allocate(7 + text.length).order(ByteOrder.LITTLE_ENDIAN);
        packet.putInt(3 + text.length).put((byte) 0xff).putShort((short) 1130).put(text);
        while (!listener.isClosed()) {
            try (Socket client = listener.accept()) {
                client.getOutputStream().write(packet.array());
            } catch (IOException e) {
                // the client has left, or the test has ended
            }
        }
    }

    @Test
    void when_a_node_responds_with_code_then_the_client_runs_none_of_it() throws Exception {
        login("heliograph_admin", "admin");
        Path proof = passwords.resolve("proof");
        String shell = "\nsystem touch " + proof + "\n";
        try (MariaDbReplicas servers = MariaDbReplicas.start(1)) {
            String before = accounts(servers);
            for (Map<String, ?> forged : List.<Map<String, ?>>of(
                    Map.of("sql", List.of(Map.of("statement", "create user intruder"), Map.of("statement", shell))),
                    Map.of("gaps", List.of(shell)),
                    account("heliograph_admin", "10.0.1.5", "reload on *.* to intruder;" + shell),
                    account("heliograph_admin", "%", "reload"),
                    account("heliograph_admin2", "203.0.113.66", "reload"),
                    account("root", "localhost", "reload"))) {
                pipe(generateSqlFrom(forged), servers.server(1));

                assertThat(proof).doesNotExist();
                assertThat(accounts(servers)).as("%s", forged).isEqualTo(before);
            }
        }
    }

    /** The node says nothing of the clause, and the user has a further account without one. */
    private void assertRequireIsKept(Client client, Query master) throws Exception {
        login("heliograph_admin", "admin");
        client.run(
                1,
                "create user heliograph_admin@'10.0.0.1' identified by 'x', heliograph_admin@'10.0.0.2' identified by 'x'");
        String clause =
                "select concat_ws('|', ssl_type, hex(x509_subject), hex(x509_issuer), hex(ssl_cipher)) from mysql.user where user = 'heliograph_admin' and host = ";
        String[] script = generateSqlFrom(account("heliograph_admin", "10.0.0.3", "reload"))
                .stdout()
                .lines()
                .toArray(String[]::new);
        for (String require : List.of(
                "ssl", "x509", "issuer '/CN=CA'", "subject '/CN=dc1' and issuer '/CN=CA' and cipher 'AES256-SHA'")) {
            client.run(1, "alter user heliograph_admin@'10.0.0.2' require " + require);
            client.run(1, script);
            assertThat(master.firstValue(clause + "'10.0.0.3'"))
                    .isNotEmpty()
                    .isEqualTo(master.firstValue(clause + "'10.0.0.2'"));
            client.run(1, "drop user heliograph_admin@'10.0.0.3'");
        }
    }

    private static Map<String, ?> account(String user, String host, String privilege) {
        return Map.of(
                "accounts",
                List.of(Map.of(
                        "user",
                        user,
                        "host",
                        host,
                        "login",
                        "admin",
                        "denied",
                        true,
                        "privileges",
                        List.of(privilege))));
    }

    private static String accounts(MariaDbReplicas servers) throws SQLException {
        return servers.query(
                1, "select group_concat(user, '@', host, ' ', md5(priv) order by user, host) from mysql.global_priv");
    }

    /** Runs the command against a stub of a node, which reports these fields for the master. */
    private CliResult generateSqlFrom(Map<String, ?> fields) throws IOException {
        Map<String, Object> server = new HashMap<>(fields);
        server.put("server", "db1:3306");
        byte[] body = new ObjectMapper().writeValueAsBytes(Map.of("master", "db1:3306", "servers", List.of(server)));
        HttpServer node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        node.start();
        try {
            CliResult result = Distribution.cli(
                    List.of("generate", "sql", "orders", "--passwords", passwords.toString()),
                    Map.of(
                            "HELIOGRAPH_ENDPOINTS",
                            "http://127.0.0.1:" + node.getAddress().getPort()));
            assertThat(result.exitCode()).as(result.stderr()).isIn(0, 1);
            return result;
        } finally {
            node.stop(0);
        }
    }

    /**
     * Passes the command's output to the real client. Omits {@code --binary-mode}, which is only the second line of
     * defence.
     *
     * @return the command's standard error
     */
    private String pipe(CliResult doctor, MariaDbServer server) throws Exception {
        HostPort address = HostPort.parse(server.address());
        Process client = new ProcessBuilder(
                        MariaDbServer.client().toString(),
                        "--no-defaults",
                        "--host=" + address.host(),
                        "--port=" + address.port(),
                        "--user=" + server.user(),
                        "--password=" + server.password())
                .redirectInput(Files.writeString(passwords.resolve("script.sql"), doctor.stdout())
                        .toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(client.getInputStream().readAllBytes(), UTF_8);
        assertThat(client.waitFor()).as(output).isZero();
        return doctor.stderr();
    }

    private void setUp(List<String> servers, Client client, Callable<Connection> master) throws Exception {
        Map<String, Object> monitor = login("o'monitor", "monitor");
        monitor.put("trust-server-keys", true);
        Map<String, Object> topology = Map.of(
                "mysql", monitor,
                "replication", login("repl", "replication"),
                "clusters", Map.of("orders", Map.of("admin", login("orders_admin", "orders.admin"))));
        try (HeliographGroup started =
                HeliographGroup.builder().nodes("dc1").topology(topology).start()) {
            group = started;
            group.awaitNewestFormats();
            group.awaitLeader()
                    .put("/v1/clusters/orders", Map.of("master", servers.get(0), "servers", servers))
                    .orThrow();

            String[] accounts = sql(servers.get(0));
            assertThatThrownBy(() -> client.run(2, accounts)).hasMessageContaining("run this on the writable master");
            client.run(1, accounts);
            client.run(1, accounts);
            await("the accounts")
                    .atMost(Patience.seconds(30))
                    .until(() -> !checklist().findValuesAsText("state").contains("unknown"));
            for (int server = 1; server <= 3; server++) {
                String[] statements = sql(servers.get(server - 1));
                assertThat(statements).noneMatch(each -> each.startsWith("grant"));
                assertThat(cli("generate", "option-file", "orders", servers.get(server - 1))
                                .stdout())
                        .contains("sync_binlog = 1");
                client.run(server, statements);
                client.run(server, statements);
            }
            awaitNothingMissing();
            assertStatusNamesLockHolder(master);
            assertNewServerGetsItsAccounts(client);

            client.run(
                    1,
                    "alter user repl@'127.0.0.1' identified by 'wrong'",
                    "revoke reload on *.* from orders_admin@'127.0.0.1'");
            await("the replicated password")
                    .atMost(Patience.seconds(30))
                    .until(() -> checklist().findParents("denied").stream()
                            .anyMatch(each -> each.path("user").asText().equals("repl")
                                    && each.path("denied").asBoolean()));
            String[] repairs = sql(servers.get(0));
            assertThat(repairs)
                    .anyMatch(each -> each.startsWith("alter user 'repl'"))
                    .contains("grant reload on *.* to 'orders_admin'@'127.0.0.1';")
                    .noneMatch(each -> each.contains("monitor"));
            client.run(1, repairs);
            awaitNothingMissing();

            assertThat(group.awaitLeader()
                            .post("/v1/clusters/orders/switchover", Map.of("dryRun", true))
                            .orThrow()
                            .path("blockers"))
                    .isEmpty();
            group.awaitLeader()
                    .patch("/v1/clusters/orders", Map.of("autoFailover", true))
                    .orThrow();
            assertThat(cli("-c", "set-cluster-alias", "-i", "orders", "-alias", "sales")
                            .stderr())
                    .contains("logins have changed");
        }
    }

    private void assertStatusNamesLockHolder(Callable<Connection> master) throws Exception {
        try (Connection holder = master.call();
                Statement locking = holder.createStatement();
                Connection writer = master.call();
                Statement writing = writer.createStatement();
                ResultSet id = locking.executeQuery("select connection_id()")) {
            id.next();
            String kill = "'kill " + id.getLong(1) + "'";
            writing.execute("create database locked");
            writing.execute("create table locked.numbers (i int primary key)");
            locking.execute("flush tables with read lock");
            FutureTask<Boolean> write =
                    new FutureTask<>(() -> writing.execute("insert into locked.numbers values (1)"));
            new Thread(write).start();
            try {
                await("the holder")
                        .pollInterval(Duration.ofSeconds(2))
                        .atMost(Patience.seconds(30))
                        .untilAsserted(() -> assertThat(cli("status").stdout()).contains("writes-blocked", kill));
            } finally {
                locking.execute("unlock tables");
            }
            write.get();
        }
    }

    private Map<String, Object> login(String user, String file) throws IOException {
        Path password = Files.writeString(passwords.resolve(file + ".password"), file + "'\";\\");
        return new HashMap<>(Map.of("user", user, "password-file", password.toString()));
    }

    private CliResult cli(String... arguments) {
        return Distribution.cli(
                List.of(arguments),
                Map.of("HELIOGRAPH_ENDPOINTS", group.awaitLeader().httpUri().toString()));
    }

    private CliResult generateSql(String server) {
        return cli(
                "generate",
                "sql",
                "orders",
                server,
                "--passwords=" + passwords,
                "--user=o'monitor",
                "--user=orders_admin",
                "--user=repl");
    }

    /** Server 3 stands in for a new one: it stops replicating, and loses the admin account. */
    private void assertNewServerGetsItsAccounts(Client client) throws Exception {
        CliResult result = cli(
                "generate",
                "sql",
                "orders",
                "--new-server",
                "--passwords=" + passwords,
                "--user=o'monitor",
                "--user=orders_admin");
        assertThat(result.exitCode()).as(result.stderr()).isZero();
        String[] statements = result.stdout().lines().toArray(String[]::new);
        for (int server = 1; server <= 2; server++) {
            int listed = server;
            assertThatThrownBy(() -> client.run(listed, statements))
                    .hasMessageContaining("neither replicates nor has replicas");
        }
        // MariaDB ignores the comments for MySQL 8
        client.run(
                3,
                "stop replica",
                "set sql_log_bin = 0 /*!80000 , global super_read_only = 0 */",
                "drop user orders_admin@'127.0.0.1'",
                "set sql_log_bin = 1 /*!80000 , global super_read_only = 1 */");
        assertThat(checklist().findValuesAsText("state")).contains("missing");

        client.run(3, statements);
        client.run(3, statements);

        client.run(3, "start replica");
        awaitNothingMissing();
    }

    private String[] sql(String server) {
        CliResult result = generateSql(server);
        assertThat(result.exitCode()).as(result.stderr()).isZero();
        return result.stdout().lines().toArray(String[]::new);
    }

    private JsonNode checklist() {
        return group.awaitLeader().post("/v1/clusters/orders/doctor", Map.of()).orThrow();
    }

    /** The accounts reach the replicas asynchronously. */
    private void awaitNothingMissing() {
        await("the checklist").atMost(Patience.seconds(30)).untilAsserted(() -> {
            JsonNode checklist = checklist();
            assertThat(checklist.toString().contains("round trip to each commit"))
                    .as("the cost of semi-sync, until it is on")
                    .isEqualTo(checklist.toString().contains("can be enabled"));
            // the operator chooses the administrative port, so no script opens it
            assertThat(checklist.findParents("state"))
                    .as("%s", checklist)
                    .filteredOn(check -> !List.of("ok", "automatic")
                            .contains(check.path("state").asText()))
                    .hasSameSizeAs(checklist.path("servers"))
                    .allMatch(
                            check -> check.path("message").asText().matches(".* add (extra_port|admin_address) = .*"));
            assertThat(checklist.path("servers")).allSatisfy(server -> {
                assertThat(server.path("accounts")).isEmpty();
                assertThat(server.path("semiSyncPlugins")).isEmpty();
                assertThat(server.path("flushCommits").asBoolean()).isFalse();
                assertThat(server.path("writableReplicaId").isNull()).isTrue();
            });
        });
    }
}
