package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.Tokens;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.daemon.http.server.RouteAccessTest;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.model.Hook;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code apply} and {@code cluster export} against a node with a real HTTP server. */
@Tag("ci")
class ApplyCommandTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final String SERVERS = "servers: [db1:3306, db2:3306, db3:3306]";
    private static final String ONE_UNCHANGED = "0 added, 0 changed, 0 removed, 1 unchanged, 0 failed";

    @TempDir
    private Path directory;

    private TestNode node;
    private Map<String, String> environment = Map.of();

    @BeforeEach
    void start() throws IOException {
        node = TestNode.alone();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private void use(TestNode other) {
        node.close();
        node = other;
    }

    private Run run(String command) {
        return Run.with(environment, (command + " -e http://127.0.0.1:" + node.port()).split(" "));
    }

    private Run done(String command) {
        Run run = run(command);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }

    private Run applyText(String text, String... options) {
        try {
            Path file = Files.writeString(directory.resolve("clusters.yaml"), text);
            return run(("apply -f " + file + " " + String.join(" ", options)).strip());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** @param clusters the entries of {@code clusters}, in YAML's flow style */
    private Run apply(String clusters, String... options) {
        return applyText("clusters: {" + clusters + "}", options);
    }

    private static void expectFailed(Run run, String... words) {
        assertThat(run.err()).contains(words);
        assertThat(run.exitCode()).isEqualTo(5);
    }

    private ClusterRegistry clusters() {
        return node.state.machine().state().clusters();
    }

    private RegisteredCluster orders() {
        return clusters().get("orders").orElseThrow();
    }

    private void addOrders() {
        done("cluster add orders db1:3306 --server db2:3306 --server db3:3306");
    }

    private static String servers(FakeDatabase... databases) {
        return "servers: " + Stream.of(databases).map(FakeDatabase::address).toList();
    }

    @Test
    void when_a_file_has_many_errors_then_all_are_reported_with_their_lines_and_nothing_changes() {
        Run run = applyText("""
                clusters:
                  fine: {}
                  orders:
                    servers:
                      - db1:3306@dc 1
                      - db2
                      - db3:3306
                      - db3:3306
                    cooldwn: 1h
                    max-data-loss: 1s
                    auto-failover: maybe
                    same-dc-only: true
                    prefer:
                      - db3:3306
                      - db9:3306
                    master: db1:3306
                  shop:
                    servers: [DB3:3306]
                    failover-delay: 11m
                  fine: {}
                  a/b: {}
                  users: {cooldown: 1h}
                  pg: {servers: [p1:1, p2:1], kind: postgresql, auto-failover: true}
                  cut:
                cluster: {}
                """);

        assertThat(run.err())
                .hasLineCount(18)
                .contains(
                        "yaml:20: clusters.fine: is given twice",
                        "yaml:5: clusters.orders.servers: the data centre of db1:3306 should be",
                        "yaml:6: clusters.orders.servers: 'db2' is not host:port",
                        "yaml:8: clusters.orders.servers: lists db3:3306 twice",
                        "yaml:9: clusters.orders.cooldwn: is not a known key; did you mean 'cooldown'?",
                        "yaml:10: clusters.orders.max-data-loss: should be a time from 3s to 50s, such as 5s, or none, not",
                        "yaml:11: clusters.orders.auto-failover: should be true or false, not 'maybe'",
                        "yaml:12: clusters.orders.same-dc-only: needs the data centre of every server",
                        "yaml:15: clusters.orders.prefer: names db9:3306",
                        "yaml:16: clusters.orders.master: does not belong in the file",
                        "yaml:18: clusters.shop.servers: DB3:3306 is also a server of orders",
                        "yaml:18: clusters.shop.servers: a monitored cluster has 2 to 50",
                        "yaml:19: clusters.shop.failover-delay: should be a time",
                        "yaml:21: clusters.a/b: alias 'a/b' contains",
                        "yaml:22: clusters.users.servers: should list the master",
                        "yaml:23: clusters.pg.auto-failover: automatic failover supports only MySQL",
                        "yaml:24: clusters.cut: should list its servers, or be {}",
                        "yaml:25: cluster: is not a known key; did you mean 'clusters'?");
        assertThat(run.err()
                        .lines()
                        .map(line -> Integer.parseInt(line.replaceFirst(".*yaml:(\\d+):.*", "$1")))
                        .toList())
                .isSorted();
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(node.log.appended()).isZero();
    }

    @Test
    void when_the_file_is_empty_then_nothing_is_pruned() {
        addOrders();
        applyText("", "--prune").expectFailure(2, "clusters: is missing");
        applyText("clusters:\n", "--prune").expectFailure(2, "clusters.yaml:1: clusters: is empty");
        apply("")
                .expectDone(
                        "0 added, 0 changed, 0 removed, 0 unchanged, 0 failed; 1 not in the file, and kept without --prune");
        assertThat(clusters().all()).hasSize(1);
    }

    @Test
    void when_an_export_is_applied_then_nothing_differs_and_nothing_is_appended() {
        addOrders();
        node.setPolicy(FailoverPolicy.asynchronous(5_000, List.of(DB2)));
        done(
                "cluster configure orders --server db1:3306@a --server db2:3306@a --server db3:3306@b --same-dc-only --prefer db3:3306"
                        + " --publish-replicas --max-replica-lag 3s"
                        + " --prefer db1:3306 --cooldown 0s --failover-delay 90s");
        done("cluster add true db4:5432 --server [::1]:5432 --server db3:3306 --kind postgresql");
        done("cluster add plain db5:3306");
        node.commit(new Command.DeclareCluster("later"));
        int appended = node.log.appended();

        String exported = done("cluster export").out();

        assertThat(exported).isEqualTo("""
                shared-servers:
                  - db3:3306
                clusters:
                  later: {}
                  orders:
                    servers:
                      - db1:3306@a
                      - db2:3306@a
                      - db3:3306@b
                    auto-failover: true
                    max-data-loss: 5s
                    failover-delay: 90s
                    cooldown: 0s
                    no-promote:
                      - db2:3306
                    prefer:
                      - db3:3306
                      - db1:3306
                    same-dc-only: true
                    publish-replicas: true
                    max-replica-lag: 3s
                  plain: {}
                  'true':
                    kind: postgresql
                    servers:
                      - '[::1]:5432'
                      - db3:3306
                      - db4:5432
                """);
        for (String text : List.of(exported, done("cluster export -o json").out())) {
            Run.typing(text, false, "apply", "-f", "-", "--prune", "-e", "http://127.0.0.1:" + node.port())
                    .expectDone("0 added, 0 changed, 0 removed, 4 unchanged, 0 failed");
        }
        assertThat(node.log.appended()).isEqualTo(appended);
    }

    @Test
    void when_a_setting_or_server_is_absent_then_it_returns_to_its_default_or_is_removed() {
        done("cluster add orders db1:3306@a --server db2:3306@b --server db3:3306");
        done(
                "cluster configure orders --cooldown 5m --failover-delay 5s --max-data-loss 9s --prefer db2:3306 --no-promote db1:3306");
        RegisteredCluster before = orders();
        String file = "orders: {servers: [db4:3306, db2:3306, db1:3306@a], kind: mariadb, stall-timeout: 3000ms}";

        apply(file, "--dry-run")
                .expectDone(
                        "orders: would be changed; master db1:3306",
                        "  - server db2:3306@b",
                        "  - server db3:3306",
                        "  - max-data-loss 9s",
                        "  - failover-delay 5s",
                        "  - cooldown 5m",
                        "  - no-promote db1:3306",
                        "  - prefer db2:3306",
                        "  + server db2:3306",
                        "  + server db4:3306",
                        "dry run: 0 added, 1 changed, 0 removed, 0 unchanged, 0 failed");
        assertThat(orders()).isEqualTo(before);

        assertThat(apply(file).exitCode()).isZero();
        assertThat(orders().policy()).isEqualTo(FailoverPolicy.NONE);
        apply(file).expectDone(ONE_UNCHANGED);
    }

    @Test
    void when_a_cluster_is_changed_then_its_master_restrictions_and_identities_stay() {
        addOrders();
        node.setPolicy(FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 1), List.of()));
        done("publish orders db2:3306");
        node.commit(new Command.SetKnown(
                "orders", orders().revision().value(), List.of(new KnownServer(DB1, "run", 1, 0, "0-1-1", ""))));

        done("pause orders --for 1h");
        done("maintenance db3:3306 --for 1h --force");
        RegisteredCluster before = orders();

        Run run = apply("orders: {" + SERVERS + ", auto-failover: true, cooldown: 0s, strict: true}");

        assertThat(run.out()).contains("orders: changed; master db2:3306");
        assertThat(orders().policy().isStrict()).isTrue();
        assertThat(orders().withPolicy(before.policy()))
                .usingRecursiveComparison()
                .ignoringFields("monitoringOrNull.roles.version")
                .isEqualTo(before);
    }

    @Test
    void when_a_change_would_drop_the_master_a_pause_or_the_identities_then_only_that_cluster_fails() {
        addOrders();
        node.commit(new Command.Pause("orders", DB2, System.currentTimeMillis() + 3_600_000, 0, ""));
        RegisteredCluster before = orders();

        expectFailed(
                apply("orders: {servers: [db2:3306, db3:3306]}, next: {}"),
                "1 of 2 clusters failed",
                "orders: the servers omit the master, db1:3306");
        expectFailed(apply("orders: {}"), "would end a pause or maintenance");
        expectFailed(apply("orders: {" + SERVERS + ", kind: postgresql}", "--dry-run"), "would discard the identities");

        assertThat(orders()).isEqualTo(before);
        assertThat(clusters().waiting()).containsExactly("next");
        done("maintenance db2:3306 --end");
        assertThat(apply("orders: {}").exitCode()).isZero();
        assertThat(orders().monitoring()).isEmpty();
    }

    @Test
    void when_lossless_automatic_failover_is_turned_off_then_a_warning_says_that_commits_can_block() {
        addOrders();
        for (String file : List.of("orders: {" + SERVERS + "}", "orders: {}")) {
            node.setPolicy(FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 1), List.of()));

            assertThat(apply(file).err()).contains("still waits for semi-sync ACKs");
        }
    }

    @Test
    void when_a_failover_is_running_then_the_cluster_is_neither_changed_nor_pruned() {
        addOrders();
        node.masters.beginReparent(
                "orders",
                orders().revision().value(),
                Reparent.of(Reparent.Kind.MANUAL_FAILOVER, DB1, DB2, Reparent.Baseline.NONE, ""),
                "");
        RegisteredCluster before = orders();

        expectFailed(apply("orders: {servers: [db1:3306, db3:3306]}"), "a switchover or failover is running");
        expectFailed(apply("other: {}", "--prune"), "orders: not removed, because a switchover or failover is running");

        assertThat(orders()).isEqualTo(before);
    }

    @Test
    void when_a_master_is_published_while_a_new_cluster_is_probed_then_it_stays() throws IOException {
        use(TestNode.withLogin("dc1", Map.of("dc1", FreePorts.next())));
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true)) {
            two.follow(one);
            two.fault = sql -> {
                node.masters.add("orders", two.address(), true, null);
                return null;
            };
            assertThat(apply("orders: {" + servers(one, two) + "}").out()).contains("master " + two.address());
            assertThat(orders().master().address()).isEqualTo(two.address());
        }
    }

    @Test
    void when_a_cluster_is_unmonitored_then_it_waits_for_its_first_publish() {
        apply("legacy: {}, gone: {}")
                .expectDone(
                        "legacy: added; waits for its first publish",
                        "gone: added; waits for its first publish",
                        "2 added, 0 changed, 0 removed, 0 unchanged, 0 failed");
        assertThat(node.state.writeSets()).isEmpty();
        assertThat(node.client.get("/v1/clusters").json()).isEmpty();
        assertThat(done("cluster list").out()).containsPattern("legacy +waits for its first publish");
        run("cluster show legacy").expectFailure(1, "heliograph publish legacy MASTER");

        done("publish legacy db1:3306");
        apply("legacy: {}", "--prune")
                .expectDone("gone: removed", "0 added, 0 changed, 1 removed, 1 unchanged, 0 failed");

        assertThat(clusters().waiting()).isEmpty();
        run("publish gone db2:3306").expectFailure(1, "no cluster has the alias 'gone'");
    }

    @Test
    void when_a_monitored_cluster_is_new_then_only_the_writable_source_of_all_others_is_published() throws IOException {
        try (Trio trio = new Trio(Set.of("dc2"));
                FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true);
                FakeDatabase three = new FakeDatabase(3, true)) {
            String file = "orders: {" + servers(one, two, three) + "}";
            expectFailed(apply(file), "node dc1 has no login");
            use(trio.dc2);
            one.follow(two);
            expectFailed(apply(file), "several servers are writable");
            two.follow(null);
            three.follow(one);
            expectFailed(apply(file), "no server is writable");
            two.readOnly = false;
            one.follow(three);
            expectFailed(apply(file), three.address() + " does not replicate from the writable server");
            one.follow(two);
            one.io = "No";
            expectFailed(apply(file), "no replica is connected");
            one.io = "Yes";
            three.down();
            expectFailed(apply(file), "the probe of " + three.address() + " failed");
            three.isDown = false;
            assertThat(apply(file, "--dry-run").out()).contains("orders: would be added; master " + two.address());
            assertThat(trio.dc1.log.appended() + node.log.appended()).isZero();

            assertThat(apply(file).out()).contains("orders: added; master " + two.address());

            assertThat(orders().servers()).hasSize(3);
            node = TestNode.alone(); // the trio closes its own nodes
        }
    }

    @ParameterizedTest
    @CsvSource({"true, has removed the cluster", "false, orders was registered without automatic failover"})
    void when_a_removal_or_an_election_interrupts_a_declaration_then_it_is_a_conflict(boolean isRemoval, String error)
            throws IOException {
        use(TestNode.monitoring());
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true)) {
            two.follow(one);
            one.write();
            afterRegistration(
                    isRemoval
                            ? this::removeOrders
                            : () -> node.log.respondWith(
                                    new CommitOutcome.Rejected(CommitOutcome.Reason.UNAVAILABLE, "no leader")));
            String declaration =
                    "{'servers':['%s','%s'],'autoFailover':true,'maxDataLoss':'5s','acceptUnboundedLoss':true}"
                            .formatted(one.address(), two.address())
                            .replace('\'', '"');

            Reply reply = node.client.call("PUT", "/v1/clusters/orders/declaration", declaration);

            assertThat(reply.status()).isEqualTo(409);
            assertThat(reply.body()).contains(error);
            assertThat(reply.json().path("outcome").asText()).isEqualTo(isRemoval ? "refused" : "partial");
        }
    }

    @Test
    void when_a_new_cluster_is_removed_before_its_automatic_failover_is_enabled_then_it_stays_removed()
            throws IOException {
        use(TestNode.monitoring());
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true)) {
            two.follow(one);
            one.write();
            afterRegistration(this::removeOrders);

            expectFailed(
                    apply("orders: {" + servers(one, two)
                            + ", auto-failover: true, max-data-loss: 5s, accept-unbounded-loss: true}"),
                    "orders");

            assertThat(clusters().all()).isEmpty();
        }
    }

    @Test
    void when_a_maximum_data_loss_has_no_fence_hook_then_only_a_new_bound_must_be_accepted() throws IOException {
        use(TestNode.monitoring());
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true)) {
            two.follow(one);
            one.write();
            String file = "orders: {" + servers(one, two) + ", auto-failover: true, max-data-loss: %s}";
            String[] refusal = {"no bound", "hooks.fence", "--accept-unbounded-loss", "accept-unbounded-loss: true"};
            expectFailed(apply(file.formatted("5s"), "--dry-run"), refusal);
            expectFailed(apply(file.formatted("5s, accept-unbounded-loss: false"), "--force"), refusal);
            assertThat(clusters().all()).noneMatch(cluster -> cluster.policy().isAutomatic());

            String accepted = file.formatted("5s, accept-unbounded-loss: true");
            assertThat(apply(accepted).exitCode()).isZero();
            assertThat(apply(accepted).out()).contains(ONE_UNCHANGED);
            assertThat(apply(file.formatted("5s")).out()).contains(ONE_UNCHANGED);
            assertThat(apply(file.formatted("5s, cooldown: 1m")).exitCode()).isZero();
            done("cluster configure orders --auto-failover --max-data-loss 5s --cooldown 2m");

            expectFailed(apply(file.formatted("9s"), "--dry-run"), refusal);
            run("cluster configure orders --max-data-loss 9s --force").expectFailure(ExitCodes.REFUSED, refusal[0]);
            assertThat(orders().policy().maxDataLossMillis()).isEqualTo(5_000);
            assertThat(apply(file.formatted("8s, accept-unbounded-loss: true")).exitCode())
                    .isZero();
            done("cluster configure orders --max-data-loss 9s --accept-unbounded-loss");

            done("cluster configure orders --no-auto-failover --max-data-loss 7s");
            run("cluster configure orders --auto-failover").expectFailure(ExitCodes.REFUSED, refusal[0]);
        }
    }

    @Test
    void when_the_node_has_a_fence_hook_then_a_maximum_data_loss_needs_no_acceptance() throws IOException {
        use(TestNode.monitoring(Map.of(Hook.FENCE, Path.of("/bin/true"))));
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true)) {
            two.follow(one);
            one.write();

            Run run = apply("orders: {" + servers(one, two) + ", auto-failover: true, max-data-loss: 5s}");

            assertThat(run.exitCode()).as(run.err()).isZero();
            assertThat(orders().policy().isAsynchronous()).isTrue();
        }
    }

    @Test
    void when_automatic_failover_is_lossless_then_only_its_readiness_notes_the_held_logins() throws IOException {
        use(TestNode.monitoring());
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true)) {
            two.follow(one);
            one.write();
            apply("orders: {" + servers(one, two) + "}");
            await().untilAsserted(() -> assertThat(done("cluster show orders").out())
                    .contains("failover readiness")
                    .doesNotContain(ReadinessText.LOGINS_HELD));

            node.setPolicy(FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 1), List.of()));

            await().untilAsserted(() ->
                    assertThat(done("cluster show orders").out()).contains("  - note: " + ReadinessText.LOGINS_HELD));
        }
    }

    private void removeOrders() {
        node.masters.append(new Command.RemoveCluster("orders"));
    }

    /** Runs once, before the registration has its response. */
    private void afterRegistration(Runnable action) {
        node.log.afterCommand = command -> {
            if (command instanceof Command.AddCluster) {
                node.log.afterCommand = next -> {};
                action.run();
            }
        };
    }

    @Test
    void when_the_servers_are_not_ready_for_automatic_failover_then_the_new_cluster_is_monitored_without_it()
            throws IOException {
        use(TestNode.monitoring());
        try (FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true)) {
            two.follow(one);
            one.write();
            two.variables.put("log_bin", "OFF");
            String file = "orders: {" + servers(one, two)
                    + ", auto-failover: true, max-data-loss: 5s, accept-unbounded-loss: true}";
            expectFailed(apply(file), "orders: is now monitored, but automatic failover of orders would not work");
            assertThat(orders().monitoring()).isPresent();

            two.variables.put("log_bin", "ON");
            Run dryRun = apply(file, "--dry-run");
            assertThat(dryRun.out()).contains("+ auto-failover true");
            assertThat(dryRun.err())
                    .contains("orders: the dry run did not check whether automatic failover would work");
            assertThat(orders().policy().isAutomatic()).isFalse();
            two.heartbeat = "30.000";
            Run enabled = apply(file);
            assertThat(enabled.err()).isEmpty();
            assertThat(enabled.out()).contains(two.address() + ": set master_heartbeat_period = 0.25");
            assertThat(orders().policy().isAutomatic()).isTrue();

            two.heartbeat = "30.000";
            apply(file);
            assertThat(two.heartbeat).isEqualTo("30.000");
        }
    }

    @Test
    void when_a_cluster_is_pruned_then_its_keys_stay_unless_its_servers_are_stranded() {
        addOrders();
        String renamed = "shop: {" + SERVERS + "}";
        expectFailed(apply(renamed), "db1:3306 is also a server of orders, which is not in the file");
        expectFailed(apply(renamed, "--prune"), "orders: not removed, because shop failed to take over db1:3306");
        assertThat(apply("other: {}", "--prune", "--dry-run").out())
                .contains("orders: would be removed; its keys stay in the stores");
        assertThat(clusters().all()).hasSize(1);

        assertThat(apply("other: {}", "--prune").exitCode()).isZero();

        assertThat(clusters().all()).isEmpty();
        assertThat(node.state.writeSet("mysql/master/orders").entries().get(0).value())
                .isEqualTo("db1:3306");
    }

    @Test
    void when_the_token_is_limited_then_it_changes_and_prunes_only_its_own_clusters() throws IOException {
        Tokens tokens = RouteAccessTest.tokens();
        use(new TestNode(
                "dc1",
                Map.of("dc1", FreePorts.next()),
                Authenticator.requiring(() -> tokens, InstantSource.system()),
                null,
                true));
        List.of("orders", "eu-old", "payments").forEach(alias -> node.masters.add(alias, DB1, false, null));
        node.monitor("orders", Monitoring.Kind.MYSQL, List.of(DB1, DB2));
        String file = "orders: {}, eu-new: {}, us-new: {}";

        environment = Map.of("HELIOGRAPH_TOKEN", "reader.secret");
        assertThat(apply(file, "--dry-run").out())
                .contains("dry run: 2 added, 1 changed, 0 removed, 0 unchanged, 0 failed");
        environment = Map.of("HELIOGRAPH_TOKEN", "hook.secret");
        Run run = apply(file, "--prune");

        expectFailed(
                run,
                "2 of 4 clusters failed",
                "configuring a monitored cluster needs admin",
                "hook may change only orders, eu-*");
        assertThat(run.out()).contains("eu-old: removed", "1 not in the file, but outside the token's clusters");
        assertThat(clusters().all()).extracting(RegisteredCluster::alias).containsExactly("orders", "payments");
        assertThat(clusters().waiting()).containsExactly("eu-new");
    }

    /**
     * Runs an action once, when at least ten clusters have been added. A batch of commands can add several at a time.
     */
    private AtomicBoolean midway(Runnable action) {
        AtomicBoolean hasRun = new AtomicBoolean();
        node.state.machine().onChange(() -> {
            if (clusters().waiting().size() >= 10 && hasRun.compareAndSet(false, true)) {
                action.run();
            }
        });
        return hasRun;
    }

    @Test
    void when_an_election_interrupts_the_run_then_it_continues_afterwards() {
        AtomicBoolean wasInterrupted = midway(() -> {
            node.log.loseLeader();
            CompletableFuture.runAsync(node.log::becomeLeader, CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS));
        });
        Run run = apply(IntStream.range(0, 100).mapToObj(i -> "c" + i + ": {}").collect(Collectors.joining(", ")));
        assertThat(run.out()).as(run.err()).contains("100 added");
        assertThat(wasInterrupted).isTrue();
    }

    @Test
    void when_the_quorum_is_lost_midway_then_the_rest_is_not_attempted_and_a_repetition_completes() {
        String file = IntStream.range(0, 100).mapToObj(i -> "c" + i + ": {}").collect(Collectors.joining(", "));
        node.log.loseLeader();
        assertThat(apply(file).exitCode()).isEqualTo(3);

        node.log.becomeLeader();
        midway(node.log::loseLeader);
        expectFailed(apply(file, "--timeout", Patience.seconds(2).toMillis() + "ms"), "c99: not attempted");

        node.log.becomeLeader();
        assertThat(apply(file).exitCode()).isZero();
        assertThat(clusters().waiting()).hasSize(100);
    }

    @Test
    void when_a_cluster_is_paused_or_in_maintenance_then_it_is_not_pruned() {
        addOrders();
        node.setPolicy(FailoverPolicy.asynchronous(5_000, List.of()));
        node.commit(new Command.Pause("orders", null, System.currentTimeMillis() + 3_600_000, 0, ""));
        expectNotPruned();
        done("resume orders");
        node.commit(new Command.Pause("orders", DB2, System.currentTimeMillis() + 3_600_000, 0, ""));
        expectNotPruned();
        done("maintenance db2:3306 --end");
        assertThat(apply("other: {}", "--prune", "--dry-run").exitCode()).isZero();
    }

    private void expectNotPruned() {
        expectFailed(apply("other: {}", "--prune", "--dry-run"), "heliograph cluster remove orders");
        expectFailed(apply("other: {}", "--prune"), "heliograph cluster remove orders");
        assertThat(clusters().all()).hasSize(1);
    }

    @Test
    void when_a_dry_run_would_enable_semi_sync_then_it_names_the_round_trip_of_each_commit() {
        addOrders();
        String settings = "servers: [db1:3306@dc1, db2:3306@dc2, db3:3306], auto-failover: true";

        assertThat(apply("orders: {" + settings + "}", "--dry-run").out())
                .contains("each commit: from db1:3306 in dc1 to the nearest of db2:3306 in dc2, db3:3306");
        assertThat(apply("orders: {servers: [db1:3306, db2:3306], auto-failover: true}", "--dry-run")
                        .out())
                .contains("each commit: from db1:3306 to db2:3306");
        assertThat(apply("orders: {" + settings + ", max-data-loss: 5s, accept-unbounded-loss: true}", "--dry-run")
                        .out())
                .contains("would be changed")
                .doesNotContain("semi-sync");
    }

    @Test
    void when_a_cluster_with_semi_sync_is_given_up_in_any_way_then_the_response_says_what_stays_on_its_servers() {
        List<Supplier<String>> ways = List.of(
                () -> apply("orders: {}", "--dry-run").err(),
                () -> apply("next: {}", "--prune").err(),
                () -> node.client.get("/api/forget-cluster/orders").body(),
                () -> apply("orders: {}").err());
        for (Supplier<String> way : ways) {
            addOrders();
            node.setPolicy(FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 1), List.of()));

            assertThat(way.get())
                    .contains("rpl_semi_sync_master_enabled = 0", "the replicas keep their semi-sync ACKs");
        }
    }
}
