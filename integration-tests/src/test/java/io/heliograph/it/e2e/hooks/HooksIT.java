package io.heliograph.it.e2e.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.servers.Documentation;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The scripts in {@code deploy/hooks}, as failover tools run them. Each cluster has its own addresses, because
 * publishing another cluster's master causes a warning.
 */
class HooksIT {

    private static final Path HOOKS = Documentation.file("deploy/hooks");

    @TempDir
    private static Path directory;

    private static TestCredentials credentials;
    private static HeliographGroup group;

    @BeforeAll
    static void start() throws Exception {
        credentials = new TestCredentials();
        // before the start: a running node reads its tokens file only once a second
        Files.writeString(directory.resolve("write.token"), credentials.create("hooks", "write"));
        group = HeliographGroup.builder().withAuthentication(credentials).start();
        writeSettings(group.nodes().stream()
                .map(node -> '"' + node.httpUri().toString() + '"')
                .toList());
        Files.copy(credentials.ca(), directory.resolve("ca.pem"));
    }

    @AfterAll
    static void stop() {
        group.close();
        credentials.close();
    }

    /** As {@code heliograph init} writes them. */
    private static void writeSettings(List<String> endpoints) throws IOException {
        Files.writeString(
                directory.resolve("cli.yaml"),
                "endpoints: [" + String.join(", ", endpoints) + "]\nca: ca.pem\ntoken-file: admin.token\n");
    }

    private static CliResult run(Map<String, String> environment, String... command) throws Exception {
        List<String> all = new ArrayList<>(Arrays.asList(command));
        if (!command[0].startsWith("/")) {
            all.set(0, HOOKS.resolve(command[0]).toString());
        }
        Path err = Files.createTempFile(directory, "err", "");
        ProcessBuilder builder = new ProcessBuilder(all).redirectError(err.toFile());
        builder.environment().put("HELIOGRAPH_CLI", directory.toString());
        builder.environment().putAll(environment);
        Process process = builder.start();
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor(Patience.seconds(90).toSeconds(), TimeUnit.SECONDS))
                .isTrue();
        return new CliResult(process.exitValue(), out, Files.readString(err));
    }

    private static CliResult publish(String... arguments) throws Exception {
        String[] command = new String[arguments.length + 1];
        command[0] = "heliograph-publish";
        System.arraycopy(arguments, 0, command, 1, arguments.length);
        return run(Map.of(), command);
    }

    private static Future<CliResult> launch(Map<String, String> environment, String... command) {
        FutureTask<CliResult> task = new FutureTask<>(() -> run(environment, command));
        new Thread(task, "hook").start();
        return task;
    }

    /** The environment of a hook that has these endpoints. */
    private static Map<String, String> through(List<URI> endpoints) throws IOException {
        Path files = Files.createTempDirectory(directory, "cli");
        for (String file : List.of("write.token", "ca.pem")) {
            Files.copy(directory.resolve(file), files.resolve(file));
        }
        Files.writeString(files.resolve("cli.yaml"), "endpoints: " + endpoints + "\n");
        return new HashMap<>(Map.of("HELIOGRAPH_CLI", files.toString()));
    }

    private static HoldingRelay relay(String heldMethod) throws IOException {
        return new HoldingRelay(group.awaitLeader().httpUri(), credentials.trust(), heldMethod);
    }

    private static CliResult callback(FakePatroni patroni, String scope) throws Exception {
        return run(
                Map.of("PATRONI_API", patroni.url()),
                "heliograph-patroni",
                patroni.address(),
                "on_role_change",
                "primary",
                scope);
    }

    /** PostgreSQL's system identifier for an initdb in that second. */
    private static long identifier(int second, int process) {
        return (1_700_000_000L + second) << 32 | process;
    }

    private static void assertMaster(String alias, String master) {
        group.awaitSameState();
        for (JsonNode cluster : group.awaitLeader().get("/v1/clusters").body()) {
            if (cluster.path("alias").asText().equals(alias)) {
                assertThat(cluster.path("master").asText()).isEqualTo(master);
                return;
            }
        }
        throw new AssertionError("no cluster " + alias);
    }

    private static void assertDone(CliResult result) {
        assertThat(result.stderr()).isEmpty();
        assertThat(result.exitCode()).isZero();
    }

    @Test
    void when_a_master_is_published_then_new_and_known_clusters_change_unless_the_call_is_stale() throws Exception {
        assertDone(publish("a:b@c~1,d", "127.0.1.9:3306"));
        assertMaster("a:b@c~1,d", "127.0.1.9:3306");

        assertDone(publish("orders", "127.0.1.1:3306", "7"));
        assertDone(publish("orders", "127.0.1.2:3306", "8"));
        assertDone(publish("orders", "127.0.1.2:3306", "8"));
        CliResult stale = publish("orders", "127.0.1.1:3306", "7");
        assertThat(stale.exitCode()).isEqualTo(1);
        assertThat(stale.stderr()).contains("rejected: ").contains("generation 8");
        assertMaster("orders", "127.0.1.2:3306");
    }

    @Test
    void when_usage_or_address_is_invalid_then_the_error_is_one_line() throws Exception {
        for (String[] arguments : new String[][] {
            {"orders"},
            {"", "db:1"},
            {"orders", "db\"1:1"},
            {"orders", "db:1", "x"},
            {"orders", "db"},
            {"my orders", "db:1"},
            {"a/b", "db:1"}
        }) {
            CliResult result = publish(arguments);
            assertThat(result.exitCode()).isEqualTo(2);
            assertThat(result.stderr().lines()).hasSize(1);
        }
    }

    @Test
    void when_nodes_are_down_then_the_next_one_gets_the_call_and_without_any_the_exit_code_is_3() throws Exception {
        List<HeliographNode> nodes = List.copyOf(group.nodes());
        nodes.get(0).kill9();
        try {
            CliResult result = publish("billing", "127.0.2.1:3306");
            assertThat(result.exitCode()).isZero();
            assertMaster("billing", "127.0.2.1:3306");
        } finally {
            group.startAll();
        }
        Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        Files.writeString(elsewhere.resolve("cli.yaml"), "endpoints: [http://127.0.0.1:1]\n");
        Map<String, String> down = Map.of("HELIOGRAPH_CLI", elsewhere.toString(), "HELIOGRAPH_SECONDS", "0");
        assertThat(run(down, "heliograph-publish", "billing", "127.0.2.2:3306").exitCode())
                .isEqualTo(3);
    }

    /** The frozen node is listed eight times, which makes a long wait for it stand out even on a busy machine. */
    @Test
    void when_the_first_endpoint_is_frozen_then_the_hook_does_not_wait_for_it() throws Exception {
        HeliographNode leader = group.awaitLeader();
        HeliographNode frozen = group.others(leader).get(0);
        List<URI> endpoints = new ArrayList<>(Collections.nCopies(8, frozen.httpUri()));
        endpoints.add(leader.httpUri());
        assertDone(publish("frozen", "127.0.3.1:3306"));
        frozen.pause();
        try {
            long start = System.nanoTime();
            assertDone(run(through(endpoints), "heliograph-publish", "frozen", "127.0.3.2:3306"));
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Patience.seconds(12));
        } finally {
            frozen.resume();
        }
        assertMaster("frozen", "127.0.3.2:3306");
    }

    @Test
    void when_a_node_hangs_after_its_health_check_then_the_next_one_gets_the_call() throws Exception {
        try (HoldingRelay hanging = relay("PUT")) {
            Map<String, String> environment =
                    through(List.of(hanging.uri(), group.awaitLeader().httpUri()));
            assertDone(run(environment, "heliograph-publish", "hanging", "127.0.4.1:3306"));
            assertMaster("hanging", "127.0.4.1:3306");
        }
    }

    @Test
    void when_every_node_hangs_then_the_hook_ends_at_its_time_limit() throws Exception {
        try (HoldingRelay hanging = relay("PUT")) {
            Map<String, String> environment = through(Collections.nCopies(3, hanging.uri()));
            environment.put("HELIOGRAPH_SECONDS", "5");
            long start = System.nanoTime();
            CliResult result = run(environment, "heliograph-publish", "limited", "127.0.5.1:3306");
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Patience.seconds(15));
            assertThat(result.exitCode()).isEqualTo(4);
        }
    }

    @Test
    void when_a_call_is_delayed_past_a_later_one_then_neither_it_nor_its_retry_replaces_the_master() throws Exception {
        assertDone(publish("delayed", "127.0.6.1:3306"));
        try (HoldingRelay relay = relay("PUT")) {
            Future<CliResult> earlier =
                    launch(through(List.of(relay.uri())), "heliograph-publish", "delayed", "127.0.6.2:3306");
            relay.awaitHeldRequests(1);
            assertDone(publish("delayed", "127.0.6.3:3306"));

            relay.release();

            assertThat(earlier.get().exitCode()).as(earlier.get().stderr()).isEqualTo(1);
            assertMaster("delayed", "127.0.6.3:3306");
        }
    }

    @Test
    void when_a_delayed_call_arrives_during_a_later_one_then_the_later_one_succeeds() throws Exception {
        assertDone(publish("overtaken", "127.0.7.1:3306"));
        try (HoldingRelay first = relay("PUT");
                HoldingRelay second = relay("PUT")) {
            Future<CliResult> earlier =
                    launch(through(List.of(first.uri())), "heliograph-publish", "overtaken", "127.0.7.2:3306");
            first.awaitHeldRequests(1);
            Future<CliResult> later =
                    launch(through(List.of(second.uri())), "heliograph-publish", "overtaken", "127.0.7.3:3306");
            second.awaitHeldRequests(1);

            first.release();
            assertDone(earlier.get());
            second.release();

            assertDone(later.get());
            assertMaster("overtaken", "127.0.7.3:3306");
        }
    }

    @Test
    void when_a_call_reaches_no_node_until_after_a_later_one_then_it_does_not_replace_the_master() throws Exception {
        try (HoldingRelay relay = relay("GET")) {
            Future<CliResult> earlier =
                    launch(through(List.of(relay.uri())), "heliograph-publish", "cut-off", "127.0.13.1:3306");
            relay.awaitHeldRequests(2);
            assertDone(publish("cut-off", "127.0.13.2:3306"));

            relay.release();

            assertThat(earlier.get().stderr()).contains("would undo a later change");
            assertMaster("cut-off", "127.0.13.2:3306");
        }
    }

    @Test
    void when_a_call_reaches_no_node_for_a_while_then_it_still_replaces_an_earlier_master() throws Exception {
        assertDone(publish("patient", "127.0.14.1:3306"));
        try (HoldingRelay relay = relay("GET")) {
            Future<CliResult> later =
                    launch(through(List.of(relay.uri())), "heliograph-publish", "patient", "127.0.14.2:3306");
            relay.awaitHeldRequests(5);

            relay.release();

            assertDone(later.get());
            assertMaster("patient", "127.0.14.2:3306");
        }
    }

    /** The wrapper lifts the hook's time limits, which a busy machine could exceed. */
    @Test
    void when_the_first_node_accepts_then_the_hook_needs_one_curl_and_one_connection(@TempDir Path programs)
            throws Exception {
        Path trace = programs.resolve("trace");
        install(programs.resolve("curl"), """
                for argument; do
                  shift
                  [ "$previous" = --max-time ] && set -- "$@" 60 || set -- "$@" "$argument"
                  previous="$argument"
                done
                echo started >>%1$s
                exec /usr/bin/curl "$@" --verbose 2>>%1$s
                """.formatted(trace));
        Map<String, String> environment =
                through(List.of(URI.create(group.awaitLeader().httpUri() + "/")));
        environment.put("PATH", programs + ":/usr/bin:/bin");

        assertDone(run(environment, "heliograph-publish", "direct", "127.0.15.1:3306"));

        assertThat(Files.readString(trace))
                .containsOnlyOnce("started")
                .containsOnlyOnce("Trying ")
                .containsOnlyOnce("> PUT ")
                .contains("> Cookie: heliograph-stamp=");
    }

    private static void install(Path program, String script) throws IOException {
        Files.writeString(program, "#!/bin/sh\n" + script);
        assertThat(program.toFile().setExecutable(true)).isTrue();
    }

    /** Scripts stand in for psql and logger. Like orchestrator, the test waits until the hook's output is closed. */
    @ParameterizedTest
    @CsvSource({
        "repmgr, 127.0.8.2:5432, heliograph-repmgr repmgr %s standby_promote 1",
        "orchestrator, 127.0.8.3:5432, ORC_FAILURE_CLUSTER_ALIAS=orchestrator heliograph-publish orchestrator %s"
    })
    void when_there_is_no_quorum_then_the_failover_tool_continues_and_the_master_is_published_later(
            String alias, String master, String call, @TempDir Path programs) throws Exception {
        Path syslog = Files.createFile(programs.resolve("syslog"));
        install(programs.resolve("psql"), "echo 7");
        install(programs.resolve("logger"), "cat >>" + syslog);
        Map<String, String> environment =
                Map.of("PATH", programs + ":" + HOOKS + ":/usr/bin:/bin", "HELIOGRAPH_SECONDS", "60");
        List<HeliographNode> majority = List.copyOf(group.nodes()).subList(0, 2);
        majority.forEach(HeliographNode::pause);
        try {
            assertThat(run(environment, "/bin/sh", "-c", call.formatted(master) + " 2>&1")
                            .stdout())
                    .contains("keeps trying");
        } finally {
            majority.forEach(HeliographNode::resume);
        }
        Awaitility.await("the outcome in syslog")
                .atMost(Patience.seconds(60))
                .untilAsserted(() -> assertThat(syslog).content().contains("published " + master));
        assertMaster(alias, master);
    }

    @Test
    void when_the_token_is_revoked_then_the_hook_fails_at_once_and_names_the_token() throws Exception {
        Path revoked = Files.createDirectory(directory.resolve("revoked"));
        for (String file : List.of("cli.yaml", "ca.pem")) {
            Files.copy(directory.resolve(file), revoked.resolve(file));
        }
        Files.writeString(revoked.resolve("write.token"), "of-yesterday");
        long start = System.nanoTime();
        CliResult result =
                run(Map.of("HELIOGRAPH_CLI", revoked.toString()), "heliograph-publish", "stock", "127.0.0.1:3306");
        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.stderr()).contains("rejected: ").contains("token");
        assertThat(System.nanoTime() - start).isLessThan(TimeUnit.SECONDS.toNanos(20));
    }

    /** The line that {@code import-config} prints. orchestrator sets the variables, and runs it with a shell. */
    @Test
    void when_orchestrator_runs_the_imported_line_then_the_successor_is_published() throws Exception {
        String imported = Documentation.block("docs/how-to/connect/failover-tools.md", "orchestrator.conf.json");
        String line = new ObjectMapper()
                .readTree(imported)
                .path("PostMasterFailoverProcesses")
                .path(0)
                .asText();
        Map<String, String> variables = Map.of(
                "ORC_FAILURE_CLUSTER_ALIAS",
                "my.cluster",
                "ORC_SUCCESSOR_HOST",
                "127.0.0.9",
                "ORC_SUCCESSOR_PORT",
                "3307");
        assertDone(run(variables, "/bin/bash", "-c", line.replace("/usr/bin", HOOKS.toString())));
        assertMaster("my.cluster", "127.0.0.9:3307");
    }

    @Test
    void when_patroni_changes_a_role_then_only_a_primary_is_published_with_its_generation() throws Exception {
        HttpServer patroni = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        int[] requests = {0};
        patroni.createContext("/primary", exchange -> {
            // Patroni may take the leader lock after the callback, and the promotion completes later still
            requests[0]++;
            String server = requests[0] > 4
                    ? "\"role\": \"master\", \"timeline\": 5"
                    : "\"role\": \"replica\", \"timeline\": 4";
            if (requests[0] != 5) {
                // from the year 2039, so it exceeds a signed 64-bit number; Patroni omits it during a bootstrap
                server += ", \"database_system_identifier\": \"9448928055295999999\"";
            }
            byte[] body = ("{\"state\": \"running\", " + server + ", \"xlog\": {\"location\": 1}}")
                    .getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(requests[0] > 2 ? 200 : 503, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        patroni.start();
        try {
            Map<String, String> api = Map.of(
                    "PATRONI_API", "http://127.0.0.1:" + patroni.getAddress().getPort());
            assertDone(run(api, "heliograph-patroni", "127.0.0.5:5432", "on_role_change", "replica", "pg"));
            assertThat(requests[0]).isZero();
            assertDone(run(api, "heliograph-patroni", "127.0.0.5:5432", "on_role_change", "master", "pg"));
            assertMaster("pg", "127.0.0.5:5432");
            assertThat(publish("pg", "127.0.0.6:5432", "2200000000000005").stderr())
                    .as("another master of the same generation")
                    .contains("already got a master of generation 2200000000000005;");
        } finally {
            patroni.stop(0);
        }
    }

    @Test
    void when_tags_have_the_names_of_patronis_fields_then_the_hook_ignores_them() throws Exception {
        try (FakePatroni patroni = new FakePatroni("127.0.9.5", 0, identifier(0, 1), 3)) {
            assertDone(callback(patroni, "tagged"));
        }
        assertThat(publish("tagged", "127.0.9.6:5432", "1").stderr()).contains("generation 1700000000000003;");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "a new cluster while the first is down, 11-main, 127.1.1, 60, 1, false",
        "a failover of a newer cluster while the first is down, 13-main, 127.1.3, 60, 2, false",
        "a failover of a cluster that was created in the same second, 12-main, 127.1.2, 0, 2, true"
    })
    void when_a_second_cluster_has_debians_scope_then_the_first_keeps_the_alias(
            String name, String scope, String subnet, int createdLater, int timeline, boolean isFirstUp)
            throws Exception {
        try (FakePatroni first = new FakePatroni(subnet + ".5", 0, identifier(0, 1), 1);
                FakePatroni second = new FakePatroni(
                        subnet + ".6",
                        isFirstUp ? first.port() : 0,
                        identifier(createdLater, 2),
                        timeline,
                        subnet + ".6")) {
            assertDone(callback(first, scope));

            CliResult result = callback(second, scope);

            assertThat(result.exitCode()).isEqualTo(1);
            assertThat(result.stderr()).contains("belongs to another cluster", second.address() + " ALIAS");
            assertMaster(scope, first.address());
        }
    }

    @Test
    void when_an_operator_has_registered_debians_scope_then_only_a_failover_changes_its_master() throws Exception {
        assertDone(publish("10-main", "127.0.15.5:5432"));
        try (FakePatroni patroni = new FakePatroni("127.0.15.6", 0, identifier(60, 2), 2, "127.0.15.6")) {
            Map<String, String> environment = Map.of("PATRONI_API", patroni.url());

            assertThat(run(environment, "heliograph-patroni", patroni.address(), "on_start", "primary", "10-main")
                            .stderr())
                    .contains("belongs to another cluster");
            assertMaster("10-main", "127.0.15.5:5432");

            assertDone(callback(patroni, "10-main"));
            assertMaster("10-main", patroni.address());
        }
    }

    @Test
    void when_two_clusters_with_debians_scope_start_at_once_then_only_one_is_published() throws Exception {
        try (FakePatroni first = new FakePatroni("127.0.11.5", 0, identifier(0, 1), 1);
                FakePatroni second = new FakePatroni("127.0.11.6", 0, identifier(60, 2), 1);
                HoldingRelay relay = relay("PUT")) {
            Map<String, String> environment = through(List.of(relay.uri()));
            environment.put("PATRONI_API", second.url());
            Future<CliResult> loser =
                    launch(environment, "heliograph-patroni", second.address(), "on_start", "primary", "14-main");
            relay.awaitHeldRequests(1);
            assertDone(callback(first, "14-main"));

            relay.release();

            assertThat(loser.get().stderr()).contains("belongs to another cluster");
            assertMaster("14-main", first.address());
        }
    }

    @Test
    void when_a_lone_cluster_has_debians_scope_then_it_keeps_the_alias_through_failovers_and_upgrades()
            throws Exception {
        try (FakePatroni created = new FakePatroni("127.0.12.5", 0, identifier(0, 1), 1);
                FakePatroni withoutOldPrimary = new FakePatroni("127.0.12.6", 0, identifier(0, 1), 2, "127.0.12.6");
                FakePatroni upgraded = new FakePatroni("127.0.12.6", 0, identifier(60, 1), 1, "127.0.12.6");
                FakePatroni upgradedOnOtherMember =
                        new FakePatroni("127.0.12.7", 0, identifier(120, 1), 1, "127.0.12.7", "127.0.12.6")) {
            for (FakePatroni primary : List.of(created, withoutOldPrimary, upgraded, upgradedOnOtherMember)) {
                assertDone(callback(primary, "15-main"));
                assertMaster("15-main", primary.address());
            }
        }
    }

    @Test
    void when_repmgr_reports_a_failed_promotion_or_another_event_then_nothing_is_published() throws Exception {
        assertDone(run(Map.of(), "heliograph-repmgr", "rep", "127.0.0.1:1", "standby_promote", "0"));
        assertDone(run(Map.of(), "heliograph-repmgr", "rep", "127.0.0.1:1", "standby_register", "1"));

        assertThat(group.awaitLeader().get("/v1/clusters/rep").status()).isEqualTo(404);
    }

    @Test
    void when_a_callback_lacks_an_argument_then_the_hook_does_not_report_success() throws Exception {
        assertThat(run(Map.of(), "heliograph-patroni", "on_start", "primary", "pg")
                        .exitCode())
                .isEqualTo(2);
        assertThat(run(Map.of(), "heliograph-repmgr", "127.0.0.1:1", "standby_promote", "1")
                        .exitCode())
                .isEqualTo(2);
    }

    /** The node is listed eight times, because a busy machine can fail some of the hook's short health checks. */
    @Test
    void when_a_node_probes_before_it_refuses_then_orchestrator_gets_the_refusal(@TempDir Path files) throws Exception {
        HttpServer node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext("/", exchange -> {
            exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(exchange.getRequestMethod().equals("PUT") ? 409 : 200, 0);
            CompletableFuture.delayedExecutor(exchange.getResponseCode() == 409 ? 3_500 : 0, TimeUnit.MILLISECONDS)
                    .execute(exchange::close);
        });
        node.start();
        try {
            String endpoint = "http://127.0.0.1:" + node.getAddress().getPort();
            Files.writeString(files.resolve("cli.yaml"), "endpoints: " + Collections.nCopies(8, endpoint) + "\n");
            Map<String, String> environment = Map.of(
                    "HELIOGRAPH_CLI", files.toString(), "HELIOGRAPH_SECONDS", "5", "ORC_FAILURE_CLUSTER_ALIAS", "a");
            assertThat(run(environment, "heliograph-publish", "a", "db1:1").exitCode())
                    .isEqualTo(1);
        } finally {
            node.stop(0);
        }
    }

    /** With the status 0, the connection breaks after the request. */
    @ParameterizedTest
    @CsvSource({
        "0, none, 4",
        "504, urn:heliograph:problem:outcome-unknown, 4",
        "503, proxy, 4",
        "503, urn:heliograph:problem:not-available, 3",
        "409, urn:heliograph:problem:conflict, 1"
    })
    void when_a_call_fails_then_the_exit_code_says_whether_it_may_have_been_applied(
            int status, String type, int exitCode, @TempDir Path files) throws Exception {
        HttpServer node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext("/health", exchange -> {
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        node.createContext("/v1", exchange -> {
            exchange.getRequestBody().readAllBytes();
            if (status > 0) {
                exchange.sendResponseHeaders(status, 0);
                exchange.getResponseBody().write(("{\"type\":\"" + type + "\"}").getBytes(StandardCharsets.UTF_8));
            }
            exchange.close();
        });
        node.start();
        try {
            Files.writeString(
                    files.resolve("cli.yaml"),
                    "endpoints: [http://127.0.0.1:" + node.getAddress().getPort() + "]\n");
            Map<String, String> once = Map.of("HELIOGRAPH_CLI", files.toString(), "HELIOGRAPH_SECONDS", "0");
            assertThat(run(once, "heliograph-publish", "a", "db1:1").exitCode()).isEqualTo(exitCode);
        } finally {
            node.stop(0);
        }
    }
}
