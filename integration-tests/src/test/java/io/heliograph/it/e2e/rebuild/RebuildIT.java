package io.heliograph.it.e2e.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.Page;
import io.heliograph.it.e2e.RelayedServers;
import io.heliograph.it.e2e.RelayedServers.Product;
import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.ProcessHost;
import io.heliograph.it.servers.RebuildHooks;
import io.heliograph.it.servers.TestDirectory;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * {@code heliograph rebuild} on three nodes: MySQL with the clone plugin and no supervisor, MariaDB with the shipped
 * hooks. Servers are numbered from 1, the initial master.
 */
@Tag("ha")
class RebuildIT {

    private static final Duration SOON = Patience.seconds(90);
    private static final String ORDERS = "/v1/clusters/orders";
    private static final String ADMIN = MariaDbReplicas.ADMIN + "@'%'";
    private static final String REPLICATOR = RelayedServers.REPLICATION_USER + "@'%'";
    private static final String UNLOGGED = "set sql_log_bin = 0";

    @TempDir
    Path directory;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private boolean isMySql;
    private RelayedServers servers;
    private HeliographGroup group;

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @ParameterizedTest
    @EnumSource(Product.class)
    void when_an_old_master_has_diverged_then_it_is_rebuilt_despite_an_abort_a_new_leader_and_a_failover(
            Product product) throws Exception {
        start(product, 3);
        failOverWithAnUnacknowledgedRow();
        int master = master();
        int donor = master == 2 ? 3 : 2;
        expectBlockers(master, donor);

        abortDuringTheCopy(donor);

        HeliographNode leader = group.awaitLeader();
        ProcessHost repair = beginRebuild(1);
        awaitProgress(repair);
        // an unplanned election can have restarted an earlier copy
        int copies = Collections.frequency(rebuildOf(1).path("timeline").findValuesAsText("type"), "copying");
        leader.kill9();
        group.awaitLeaderAmong(group.others(leader));
        servers.run(master, "insert into notes values (100, 'during the copy')");
        awaitReadiness();
        eventually("a copy under the new leader", () -> {
            assertThat(rebuildOf(1).path("timeline").findValuesAsText("type"))
                    .filteredOn("copying"::equals)
                    .hasSize(isMySql ? copies : copies + 1);
            assertThat(rebuildOf(1).path("bytes").asLong()).isPositive();
        });
        servers.kill(master);
        awaitFailoverFrom(master);
        assertThat(master()).isEqualTo(donor);
        assertThat(rebuildOf(1).path("phase").asText()).isEqualTo("copying");
        holdCopy(1, false);

        awaitCompletion(repair, 1);
        assertThat(servers.query(1, "select group_concat(id) from notes where id >= 99"))
                .isEqualTo("100");
    }

    @ParameterizedTest
    @EnumSource(Product.class)
    void when_a_new_writable_server_is_empty_then_it_is_added_filled_and_sends_acks(Product product) throws Exception {
        start(product, 4);
        String add = "cluster configure orders --server " + address(4);
        servers.run(4, UNLOGGED, "set global read_only = 0");
        assertThat(heliograph(1, add)).as("it has a database").contains(address(4));
        servers.run(4, UNLOGGED, "drop database " + servers.query(4, "select database()"));

        assertThat(heliograph(0, add)).contains("heliograph rebuild orders " + address(4));

        awaitCompletion(beginRebuild(4), 4);
        eventually("no condition", () -> assertThat(conditions()).isEmpty());
    }

    @ParameterizedTest
    @EnumSource(Product.class)
    void when_the_master_purges_what_a_dead_replica_needs_then_the_status_offers_a_rebuild_that_works(Product product)
            throws Exception {
        start(product, 3);
        servers.kill(3);
        servers.run(1, "insert into notes values (50, 'to be purged')");
        awaitEqualData(2);
        servers.run(1, "flush binary logs");
        String newest = servers.query(1, isMySql ? "show binary log status" : "show master status");
        // the master keeps a file until its dump threads and its binlog checkpoint have left it
        eventually("the purge", () -> {
            servers.run(1, "purge binary logs to '" + newest + "'");
            assertThat(servers.query(1, "show binary logs")).isEqualTo(newest);
        });

        servers.startAgain(3);

        eventually(
                "the advice",
                () -> assertThat(topology().path("problems"))
                        .filteredOn(each -> each.path("name").asText().equals("replication-stopped"))
                        .singleElement()
                        .asString()
                        .contains("heliograph rebuild orders " + address(3)));
        awaitCompletion(beginRebuild(3), 3);
    }

    @Test
    void when_a_clone_would_empty_a_myisam_table_then_no_rebuild_begins_until_it_is_converted() throws Exception {
        start(Product.MYSQL_8_4, 3);
        servers.run(1, "create table rates (id int) engine = MyISAM", "insert into rates values (1), (2), (3)");
        heliograph(0, "cluster configure orders --auto-rebuild");
        failOverWithAnUnacknowledgedRow();
        int donor = master() == 2 ? 3 : 2;
        String rebuild = "rebuild orders " + address(1) + " --yes";

        eventually(
                "both automatic attempts",
                () -> assertThat(rebuildOf(1).path("timeline").findValuesAsText("text"))
                        .filteredOn(text -> text.contains(".rates (MyISAM)"))
                        .hasSize(2));
        assertThat(heliograph(1, rebuild)).contains("uncloneable-tables", ".rates (MyISAM)");
        assertThat(heliograph(1, "doctor orders --rebuild")).contains("a clone would leave empty: heliograph.rates");

        runUnlogged(donor, "revoke references on *.* from " + ADMIN);
        assertThat(heliograph(1, rebuild)).contains("uncloneable-tables", "grant references on *.*");
        runUnlogged(donor, "grant references on *.* to " + ADMIN);
        assertThat(servers.query(1, "select count(*) from rates")).isEqualTo("3");

        servers.run(master(), "alter table rates engine = InnoDB", "insert into notes values (100, 'converted')");
        awaitEqualData(donor);
        awaitCompletion(beginRebuild(1), 1);
        assertThat(servers.query(1, "select count(*) from rates")).isEqualTo("3");
    }

    @ParameterizedTest
    @EnumSource(Product.class)
    void when_schemas_differ_despite_equal_gtids_then_the_operator_decides(Product product) throws Exception {
        start(product, 3);
        servers.run(1, "create database billing", "insert into notes values (50, 'with billing')");
        awaitEqualData(2);
        awaitEqualData(3);
        failOverWithAnUnacknowledgedRow();
        int donor = master() == 2 ? 3 : 2;
        runUnlogged(1, "create database reports");
        Files.createDirectory(Path.of(servers.query(master(), "select @@datadir"), "lost+found"));
        assertThat(heliograph(1, "rebuild orders " + address(1) + " --yes"))
                .contains("unique-schemas", "lack: reports;");

        runUnlogged(donor, "drop database billing");
        awaitCompletion(beginRebuild(1, "--discard-schema=reports"), 1);
        eventually("the comparison", () -> assertThat(conditions()).contains("missing-schemas"));
        HeliographNode leader = group.awaitLeader();
        leader.kill9();
        group.awaitLeaderAmong(group.others(leader));
        String switchover = "switchover orders --dry-run --ignore undeliverable --ignore privileged-client --candidate "
                + address(1);
        assertThat(heliograph(1, switchover))
                .contains("missing-schemas", "billing")
                .doesNotContain("lost+found");

        heliograph(0, "unsafe accept-data orders " + address(1) + " --yes");
        heliograph(0, switchover);
    }

    @Test
    void when_a_memory_table_makes_a_restarted_replica_errant_then_the_advice_names_it_and_works() throws Exception {
        start(Product.MARIADB, 3);
        String table = "heliograph.cache (MEMORY)";
        servers.run(1, "create table cache (id int) engine = MEMORY", "insert into notes values (50, 'with cache')");
        awaitEqualData(3);
        servers.kill(3);
        servers.startAgain(3);
        servers.query(3, "select count(*) from cache");

        eventually(
                "the advice",
                () -> assertThat(topology().path("problems"))
                        .filteredOn(each -> each.path("name").asText().equals("errant-transactions"))
                        .singleElement()
                        .asString()
                        .containsSubsequence(table, "errant transaction", "First convert"));
        eventually("the condition", () -> assertThat(conditions()).contains("unmet-prerequisite"));
        assertThat(group.awaitLeader()
                        .post(ORDERS + "/doctor", Map.of())
                        .orThrow()
                        .toString())
                .contains(table);
        assertThat(heliograph(0, "rebuild orders " + address(3) + " --dry-run")).contains(table);
        assertThat(heliograph(0, "switchover orders --dry-run --ignore undeliverable --ignore privileged-client"))
                .contains(table);

        servers.run(1, "alter table cache engine = InnoDB", "insert into notes values (51, 'converted')");
        awaitEqualData(2);
        awaitCompletion(beginRebuild(3), 3);
        servers.query(3, "select count(*) from cache");
        heliograph(0, "cluster configure orders --no-auto-failover");
        servers.run(1, "create table rates (id int) engine = MyISAM");
        assertThat(heliograph(0, "cluster configure orders --auto-failover"))
                .contains("heliograph.rates (MyISAM)")
                .doesNotContain(table);
    }

    @Test
    void when_an_operator_uses_the_page_then_a_rebuild_is_shown_aborted_and_repeated() throws Exception {
        start(Product.MARIADB, 3);
        Page page = closedLater(new Page());
        String card = "//*[@data-server = '" + address(3) + "']";
        heliograph(0, "cluster configure orders --auto-rebuild");
        holdCopy(3, true);
        page.open(group.awaitLeader(), "#/clusters/orders");
        page.awaitText("#readiness", "Automatic rebuild is on");

        page.press(card, "Rebuild…");
        page.awaitText("#plan", "would be erased", "a copy of " + address(2));
        page.browser().click("//option[. = 'clone']");
        page.awaitText("#plan", "unmet-prerequisite");
        assertThat(page.count("dialog .primary:disabled")).isEqualTo(1);
        page.browser().click("//option[. = 'hook']");
        page.browser().click("//option[. = '" + address(1) + "']");
        page.awaitText("#plan", "the donor is the master");
        page.inspect("dialog-rebuild");
        assertThat(topology().path("rebuilds")).as("after the dry runs").isEmpty();
        page.complete("Erase and rebuild", "bad disk", "has begun");
        page.awaitText("[data-rebuild]", "copying " + address(1), "MiB of");
        page.inspect("cluster-rebuilding");
        assertThat(group.nodes())
                .anyMatch(node -> node.log()
                        .lines()
                        .anyMatch(line -> line.contains("/rebuild by") && line.contains("reason: bad disk")));

        page.press("Abort…");
        page.awaitText("#plan", "would stay incomplete");
        page.complete("Abort", "too slow", "The server is incomplete");
        page.awaitText("[data-server='" + address(3) + "']", "incomplete");
        holdCopy(3, false);
        page.press(card, "Rebuild…");
        page.complete("Erase and rebuild", "again", "has begun");
        eventually(
                "the end", () -> assertThat(page.text("[data-rebuild] summary")).endsWith("completed"));
    }

    @Test
    void when_the_donor_of_a_clone_is_killed_or_frozen_then_the_rebuild_fails_within_a_minute() throws Exception {
        start(Product.MYSQL_8_4, 3);
        runUnlogged(2, "create table ballast (id int) autoextend_size = 256M");
        servers.run(3, "set global super_read_only = 0", "insert into notes values (99, 'errant')");
        holdCopy(3, true);
        for (boolean isFrozen : List.of(false, true)) {
            eventually(
                    "a healthy donor",
                    () -> heliograph(0, "rebuild orders " + address(3) + " --dry-run --donor " + address(2)));
            ProcessHost command = beginRebuild(3, "--donor", address(2));
            awaitProgress(command);
            if (isFrozen) {
                servers.process(2).pause();
            } else {
                servers.kill(2);
            }

            await("the failure")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> rebuildOf(3).path("phase").asText().equals("failed"));
            awaitOutput(command, "the donor " + address(2) + " does not respond");
            // sql_mode rejects the text for as long as the clone holds its lock
            await("the end of the statement")
                    .atMost(Duration.ofMinutes(2))
                    .pollInterval(Duration.ofSeconds(1))
                    .untilAsserted(() -> assertThatCode(() -> servers.runWithoutDatabase(
                                    3, "set sql_mode = if(is_free_lock('heliograph-clone'), '', 'still cloning')"))
                            .doesNotThrowAnyException());
            if (!isFrozen) {
                servers.startAgain(2);
            }
        }
    }

    // ---- steps

    /**
     * Leaves a protected cluster of three servers, with 16 MiB of rows. A fourth server has only its accounts and an
     * empty database.
     */
    private void start(Product product, int count) throws Exception {
        isMySql = product == Product.MYSQL_8_4;
        servers = closedLater(new RelayedServers(product));
        servers.bypassesRelays = true; // the backup hook refuses a forwarded port
        servers.start(
                count,
                servers.either("--read-only", "--plugin-load-add=mysql_clone.so")
                        .split(" "));
        for (int server = 1; server <= count; server++) {
            prepare(server);
        }
        servers.run(1, "create table notes (id int primary key, note longtext)");
        for (int row = 1; row <= 16; row++) {
            servers.run(1, "insert into notes values (" + row + ", repeat('x', 1 << 20))");
        }
        group = closedLater(HeliographGroup.builder()
                .nodes("dc1", "dc2", "dc3")
                .topology(RelayedServers.topology())
                .hooks(hooks(count))
                .start());
        group.awaitLeader()
                .put(ORDERS, Map.of("master", address(1), "servers", List.of(address(2), address(3))))
                .orThrow();
        awaitEqualData(2);
        awaitEqualData(3);
        heliograph(0, "cluster configure orders --auto-failover --cooldown 0s");
        awaitReadiness();
    }

    private void prepare(int server) throws SQLException {
        runUnlogged(server, "grant show databases, replication slave on *.* to " + ADMIN);
        if (isMySql) {
            runUnlogged(
                    server,
                    "grant clone_admin on *.* to " + ADMIN,
                    "grant select on performance_schema.clone_status to " + ADMIN,
                    "grant select on performance_schema.clone_progress to " + ADMIN,
                    "grant backup_admin on *.* to " + REPLICATOR);
        }
        String login = servers.either(
                        "change master to master_user = '%s', master_password = '%s'",
                        "change replication source to source_user = '%s', source_password = '%s'")
                .formatted(RelayedServers.REPLICATION_USER, MariaDbReplicas.PASSWORD);
        if (server == 4) {
            servers.run(server, "stop replica", "reset replica all");
        } else if (server > 1) {
            servers.run(server, "stop replica", login, "start replica");
        }
    }

    private Map<String, Object> hooks(int count) throws IOException, SQLException {
        if (isMySql) {
            return Map.of(
                    "pre-rebuild",
                    closedLater(RebuildHooks.forMySql()).saveErrant().toString());
        }
        RebuildHooks hooks = closedLater(RebuildHooks.forMariaDb(IntStream.rangeClosed(1, count)
                .mapToObj(server -> (MariaDbServer) servers.process(server))
                .toList()));
        // a network that slows down to 32 KiB/s after 2 MiB of a stream
        hooks.configure(hooks.rebuild(), """
                remote() {
                  site_helper "$@" | {
                    stdbuf -o0 head -c 2M
                    site_part="$(mktemp -p '%1$s')"
                    while [ -e '%1$s/hold' ] && head -c 16K >"$site_part" && [ -s "$site_part" ]; do
                      cat "$site_part" && sleep 0.5
                    done
                    cat
                  }
                }""".formatted(directory));
        // the donor aborts after 30 s with so slow a reader, but only the test may end a held copy
        hooks.configure(hooks.helper(), "timeout() { command timeout --foreground 1h \"${@:3}\"; }");
        return Map.of(
                "pre-rebuild",
                hooks.saveErrant().toString(),
                "rebuild",
                hooks.rebuild().toString());
    }

    /** Throttles the copies into a server so that they take many minutes, or ends that. */
    private void holdCopy(int server, boolean isHeld) throws IOException, SQLException {
        if (isMySql) {
            servers.runWithoutDatabase(server, "set global clone_max_data_bandwidth = " + (isHeld ? 1 : 0));
        } else if (isHeld) {
            Files.createFile(directory.resolve("hold"));
        } else {
            Files.delete(directory.resolve("hold"));
        }
    }

    /** Server 1 locks its replicas out, and dies while the commit of row 99 waits for an ACK. */
    private void failOverWithAnUnacknowledgedRow() throws Exception {
        String sessions = "select id from information_schema.processlist where ";
        group.awaitLeader().patch(ORDERS, Map.of("strict", true)).orThrow();
        servers.run(1, UNLOGGED, "alter user " + REPLICATOR + " account lock");
        await("no replica").atMost(SOON).ignoreException(SQLException.class).until(() -> {
            String dump = servers.query(1, sessions + "command like 'Binlog Dump%'");
            if (!dump.isEmpty()) {
                servers.run(1, "kill " + dump);
            }
            return dump.isEmpty();
        });
        FutureTask<Boolean> insert = new FutureTask<>(() -> {
            servers.run(1, "insert into notes values (99, 'never acknowledged')");
            return true;
        });
        new Thread(insert).start();
        eventually(
                "a blocked commit",
                () -> assertThat(servers.query(1, sessions + "state like 'Waiting for semi-sync%'"))
                        .isNotEmpty());
        servers.kill(1);
        assertThat(insert).failsWithin(SOON);
        awaitFailoverFrom(1);
        group.awaitLeader().patch(ORDERS, Map.of("strict", false)).orThrow();
        servers.startAgain(1);
        eventually("the divergence", () -> assertThat(conditions()).contains("errant-transactions"));
    }

    private void expectBlockers(int master, int donor) throws SQLException {
        String rebuild = "rebuild orders " + address(1);
        assertThat(heliograph(1, "rebuild orders " + address(master) + " --yes"))
                .contains("server-in-use");
        assertThat(heliograph(
                        1,
                        rebuild + " --dry-run --donor " + address(1) + " --method " + servers.either("clone", "hook")))
                .contains("no-donor", servers.either("unmet-prerequisite", "missing-hook"));
        if (isMySql) {
            runUnlogged(1, "revoke clone_admin on *.* from " + ADMIN);
            assertThat(heliograph(1, rebuild + " --yes")).contains("missing-privileges", "grant clone_admin");
            runUnlogged(1, "grant clone_admin on *.* to " + ADMIN);
        }
        assertThat(group.awaitLeader()
                        .post(ORDERS + "/rebuild", Map.of("server", address(1), "expectedErrant", ""))
                        .body()
                        .path("detail")
                        .asText())
                .contains("changed since the dry run");
        assertThat(heliograph(0, rebuild + " --dry-run")).contains("donor " + address(donor), "saves them first");
        assertThat(topology().path("rebuilds")).isEmpty();
    }

    private void abortDuringTheCopy(int donor) throws Exception {
        if (isMySql) {
            // the lowest bandwidth of a clone is 1 MiB/s
            runUnlogged(donor, "create table ballast (id int) autoextend_size = 256M");
        }
        holdCopy(1, true);
        ProcessHost command = beginRebuild(1);
        awaitProgress(command);
        String file = command.output().replaceFirst("(?s).* saved [^\n]*? in [^/]*(/\\S+): .*", "$1");
        assertThat(Commands.text(Path.of(file))).contains("never acknowledged");
        assertThat(heliograph(0, "cluster show orders")).contains("operation-running", "progress: ", file);
        assertThat(heliograph(1, "rebuild orders " + address(donor) + " --yes")).contains("server-in-use");

        heliograph(0, "abort orders " + address(1));

        assertThat(command.awaitExit()).isEqualTo(5);
        eventually("the condition", () -> assertThat(conditions()).contains("rebuild-stalled"));
        assertThat(heliograph(1, "rejoin orders " + address(1))).contains("incomplete");
        assertThat(heliograph(1, "publish orders " + address(1) + " --force")).contains("incomplete");
    }

    private ProcessHost beginRebuild(int server, String... options) {
        ProcessHost command = new ProcessHost(
                TestDirectory.create("rebuild"),
                Stream.concat(
                                Stream.of(
                                        Distribution.script().toString(),
                                        "rebuild",
                                        "orders",
                                        address(server),
                                        "--yes",
                                        "-e",
                                        endpoints()),
                                Stream.of(options))
                        .toList());
        resources.add(0, command::close);
        command.start();
        return command;
    }

    private void awaitProgress(ProcessHost command) {
        awaitOutput(command, "progress: \\d+ MiB of \\d+ MiB, \\d+ %");
    }

    private void awaitOutput(ProcessHost command, String pattern) {
        eventually(
                pattern,
                () -> assertThat(!command.isAlive() || command.output().matches("(?s).*" + pattern + ".*"))
                        .isTrue());
        assertThat(command.output()).containsPattern(pattern);
    }

    private void awaitCompletion(ProcessHost command, int server) {
        if (isMySql) {
            awaitOutput(command, "waiting: .* start it");
            eventually("the condition", () -> assertThat(conditions()).contains("rebuild-stalled"));
            servers.kill(server);
            servers.startAgain(server);
        }
        awaitOutput(command, "has caught up");
        assertThat(command.awaitExit()).isZero();
        System.out.print(command.output());
        eventually("its ACKs", () -> {
            assertThat(topology().at("/monitoring/protected").asBoolean()).isTrue();
            assertThat(topology().at("/monitoring/semiSyncSet"))
                    .extracting(JsonNode::asText)
                    .contains(address(server));
            assertThat(servers.query(
                            server,
                            "select @@rpl_semi_sync_%s_enabled + 0".formatted(servers.either("slave", "replica"))))
                    .isEqualTo("1");
        });
        awaitEqualData(server);
    }

    private void awaitEqualData(int replica) {
        String checksum = "select sum(crc32(concat(id, note))) from notes";
        eventually(
                "equal data",
                () -> assertThat(servers.query(replica, checksum)).isEqualTo(servers.query(master(), checksum)));
    }

    private void awaitReadiness() {
        eventually(
                "readiness",
                () -> assertThat(topology().at("/readiness/ready").asBoolean()).isTrue());
    }

    private void awaitFailoverFrom(int old) {
        eventually("the failover", () -> {
            assertThat(master()).isNotEqualTo(old);
            assertThat(topology().at("/lastOperation/phase").asText()).isEqualTo("done");
        });
    }

    // ---- tools

    private <T extends AutoCloseable> T closedLater(T resource) {
        resources.add(0, resource);
        return resource;
    }

    /** Also on a read-only server. */
    private void runUnlogged(int server, String... statements) throws SQLException {
        List<String> all = new ArrayList<>(List.of(statements));
        all.add(0, UNLOGGED);
        if (isMySql) {
            all.add(0, "set @before = @@super_read_only, global super_read_only = 0");
            all.add("set global super_read_only = @before");
        }
        servers.run(server, all.toArray(String[]::new));
    }

    /** Returns standard output and standard error. */
    private String heliograph(int exitCode, String command) {
        CliResult result = group.cli((command + " -e " + endpoints()).split(" "));
        assertThat(result.exitCode()).as("%s: %s", command, result).isEqualTo(exitCode);
        return result.stdout() + result.stderr();
    }

    /** The leader first, so that a command loses its node with it. */
    private String endpoints() {
        HeliographNode leader = group.awaitLeader();
        return Stream.concat(Stream.of(leader), group.others(leader).stream())
                .map(node -> node.httpUri().toString())
                .collect(Collectors.joining(","));
    }

    private void eventually(String what, ThrowingRunnable assertion) {
        try {
            await(what).atMost(SOON).pollInterval(Duration.ofMillis(300)).untilAsserted(assertion);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(e.getMessage() + "\n" + topology(), e);
        }
    }

    private JsonNode topology() {
        return group.nodes().stream()
                .filter(HeliographNode::isRunning)
                .findFirst()
                .orElseThrow()
                .get(ORDERS + "/topology")
                .orThrow();
    }

    private JsonNode rebuildOf(int server) {
        return topology()
                .path("rebuilds")
                .valueStream()
                .filter(each -> each.path("server").asText().equals(address(server)))
                .findFirst()
                .orElse(MissingNode.getInstance());
    }

    private List<String> conditions() {
        return topology().path("conditions").findValuesAsText("name");
    }

    private int master() {
        return servers.addresses().indexOf(topology().path("master").asText()) + 1;
    }

    private String address(int server) {
        return servers.address(server);
    }
}
