package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.ChildProcesses;
import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.RebuildHooks;
import io.heliograph.it.servers.SshServer;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The shipped {@code rebuild} hook on real servers, called as the leader calls it. */
@Tag("ha")
@Tag("standalone")
@SuppressWarnings("NullAway.Init")
class RebuildHooksIT {
    private static final String TABLE = "create table t (id int auto_increment primary key, note text)";
    private static final String ALL = "0-1:1-999999999,0-2:1-999999999,0-3:1-999999999,7-9:1-1";

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    @TempDir
    Path directory;

    private MariaDbReplicas servers;
    private RebuildHooks hooks;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void when_the_donor_sends_code_as_its_size_or_position_then_the_recipient_does_not_run_it() throws Exception {
        start(2);
        Path executed = directory.resolve("executed");
        hooks.configure(hooks.rebuild(), "gtids_of_backup() { echo '0-1-sleep(1)'; echo 0-1-1; }");
        expectRefusal(rebuild(2, 1, "running", ALL), 1, "invalid GTIDs");

        hooks.configure(
                hooks.rebuild(),
                "check_donor() { echo \"donor: 1 $(mariadb-backup --version 2>&1 | series)\" 'options[$(>%s)]'; }"
                        .formatted(executed));
        expectRefusal(rebuild(2, 1, "stopped", ""), 69, "invalid server id, version or size");
    }

    private void expectRefusal(Run run, int exitCode, String cause) throws InterruptedException {
        await(() -> !run.process().isAlive());
        assertThat(directory.resolve("executed")).doesNotExist();
        run.fails(exitCode, cause);
    }

    @Test
    void when_the_donor_is_under_load_then_the_copy_replicates_survives_a_crash_and_can_be_promoted() throws Exception {
        start(3, "--rpl-semi-sync-slave-enabled", "--event-scheduler=ON", "--gtid-strict-mode");
        servers.run(
                1,
                "set server_id = 3",
                insert("earlier master"),
                "set server_id = 9, gtid_domain_id = 7",
                "create table u (a int)");
        servers.run(
                1,
                "create event tick on schedule every 1 second do " + insert("event"),
                "create event writer on schedule at now() do while not exists (select * from u) do " + insert("load")
                        + "; do sleep(0.002); end while");

        for (int donor : List.of(1, 3)) {
            servers.run(2, "stop slave", insert("errant"));
            Run run = rebuild(2, donor, "running", ALL).exits(0);

            assertThat(run.values("progress")).isNotEmpty().allMatch(line -> line.matches("\\d+ [1-9]\\d+"));
            assertThat(servers.query(2, "select @@read_only")).isIn("1", "ON");
            assertThat(servers.query(2, "select status from mysql.event where name = 'tick'"))
                    .isEqualTo("SLAVESIDE_DISABLED");
            // each transaction of domain 0 is a row, except for one table and two events
            String last = "0-1-" + servers.query(2, "select count(*) + 3 from t");
            servers.server(2).stop();
            servers.server(2).startWithoutWaiting();
            await(() -> servers.query(2, "select 1").equals("1"));
            assertThat(servers.query(2, "select @@gtid_slave_pos")).isEqualTo(last + ",7-9-1");
            assertThat(servers.query(2, "select @@gtid_binlog_pos")).isEqualTo(last + ",7-9-1");
            assertThat(servers.query(2, "select @@gtid_binlog_state").split(","))
                    .containsExactlyInAnyOrder("0-3-2", last, "7-9-1");
            assertThat(servers.query(1, "select @@gtid_binlog_pos"))
                    .as("the load continues")
                    .doesNotContain(last + ",");
            servers.repoint(2, 1);
            catchUp(2, 1);
        }

        servers.run(1, "drop event tick", "insert into u values (1)");
        await(() -> servers.query(1, "select count(*) from mysql.event").equals("0"));
        catchUp(2, 1);
        catchUp(3, 1);
        assertThat(rows(2)).isEqualTo(rows(1));
        servers.promote(2);
        servers.repoint(3, 2);
        servers.run(2, insert("promoted"));
        catchUp(3, 2);
        assertThat(rows(3)).isEqualTo(rows(2));
    }

    @Test
    void when_a_check_fails_then_the_server_is_not_even_stopped() throws Exception {
        start(2);
        servers.run(1, "create user weak@localhost");
        catchUp(2, 1);
        servers.run(2, "set global max_connections = 33");

        rebuild(2, 2, "running", ALL).fails(69, "is the donor");
        run(hooks.rebuild(), servers.server(2).address(), Map.of("PRODUCT", "MySQL", "SERVER_STATE", "running"))
                .fails(69, "not MariaDB");
        String target = servers.server(2).address().split(":")[1];
        Map<String, String> causes = Map.of(
                "remote() { ssh -F none -p " + FreePorts.next() + " \"$1\" \"$3\"; }",
                "Connection refused",
                "remote() { [ $2 != " + target + " ] || { echo no route; exit 255; }; sh -c \"$3\"; }",
                "no route",
                "data_directory() { echo " + data(1) + "; }",
                "check data_directory",
                "server_program() { no-such-program; }",
                "not found",
                "eval \"site_$(declare -f server_program)\"; server_program() { site_server_program \"$@\" --read-only=0; }",
                "would start writable",
                "eval \"site_$(declare -f server_program)\"; server_program() { site_server_program \"$@\" --server-id=1; }",
                "same server_id",
                "eval \"site_$(declare -f client_options)\"; client_options() { site_client_options \"$@\"; echo --user=weak; }",
                "RELOAD",
                "stop_server() { false; }",
                "cannot stop");
        Path settings = Path.of(hooks.rebuild() + ".conf");
        String working = Files.readString(settings);
        for (Map.Entry<String, String> cause : causes.entrySet()) {
            Files.writeString(settings, working + cause.getKey());
            rebuild(2, 1, "running", ALL).fails(69, cause.getValue());
        }
        Files.writeString(settings, working);

        rebuild(2, 1, "stopped", "").fails(75, "is running");
        rebuild(2, 1, "running", "").fails(75, "0-1-2");
        rebuild(2, 1, "running", "0-1:1-1,0-2:1-9").fails(75, "0-1-2");
        servers.run(2, "set global read_only = 0");
        rebuild(2, 1, "running", ALL).fails(75, "is writable");
        servers.server(2).pause();
        rebuild(2, 1, "stopped", "").fails(75, "is running");
        servers.server(2).resume();
        assertThat(servers.query(2, "select @@max_connections")).isEqualTo("33");
        servers.server(2).stop();
        rebuild(2, 1, "running", ALL).fails(75, "is stopped");
    }

    @Test
    void when_a_privileged_client_writes_after_the_check_then_nothing_is_erased() throws Exception {
        start(2);
        int last = 1;
        for (String signal : List.of("TERM", "KILL")) {
            hooks.configure(
                    hooks.rebuild(),
                    "stop_server() { sql 'insert into heliograph.t values ()'; site_kill $1 $2 " + signal + "; }");
            rebuild(2, 1, "running", "0-1:1-1,0-2:1-" + last).fails(75, "committed 0-2-" + (last + 1));
            assertThat(servers.query(2, "select count(*) from t")).isEqualTo(String.valueOf(last++));
        }
        hooks.configure(hooks.rebuild(), "stop_server() { site_kill $1 $2 KILL; }");
        rebuild(2, 1, "running", "0-1:1-1,0-2:1-3").exits(0);
        assertThat(rows(2)).isEqualTo(rows(1));
    }

    @Test
    void when_the_backup_fails_then_the_server_cannot_start_and_a_rerun_replaces_its_logs_elsewhere() throws Exception {
        Path logs = Files.createDirectory(directory.resolve("logs"));
        start(2, "--log-bin=../binlog", "--relay-log=" + logs.resolve("relay"), "--master-info-file=../master.info");
        Path parent = data(2).resolve("..");
        servers.run(2, insert("errant"), "flush binary logs");
        List<Path> old =
                List.of(parent.resolve("binlog.000002"), parent.resolve("master.info"), logs.resolve("relay.000002"));
        assertThat(old).allMatch(Files::exists);
        hooks.configure(
                hooks.rebuild(), "mariadb-backup() { command mariadb-backup \"$@\" && [[ $* != *--backup* ]]; }");

        rebuild(2, 1, "running", ALL).fails(1, "cannot back up");
        assertCannotStart(servers.server(2));

        hooks.configure(hooks.rebuild(), "unset -f mariadb-backup");
        rebuild(2, 1, "stopped", "").exits(0);
        assertThat(old).noneMatch(Files::exists);
        assertThat(servers.query(2, "select @@gtid_binlog_state")).isEqualTo("0-1-1");
        assertThat(rows(2)).isEqualTo(rows(1));
    }

    @Test
    void when_a_run_over_ssh_is_killed_then_its_remote_parts_end_and_the_waiting_run_repairs_the_server()
            throws Exception {
        start(2);
        Path data = data(2);
        Path pidFile = Path.of(servers.query(2, "select @@pid_file"));
        servers.run(2, insert("errant"));
        SshServer ssh = closeLater(SshServer.start());
        Path settings = Path.of(hooks.rebuild() + ".conf");
        Files.writeString(
                settings,
                Files.readString(settings).replaceAll("(?m)^remote.*", "ssh_config=" + ssh.clientConfiguration()));
        hooks.configure(hooks.rebuild(), "start_server() { server_program \"$@\" & }");
        resources.push(() -> {
            if (Files.exists(pidFile)) {
                ProcessHandle.of(pid(pidFile)).ifPresent(ProcessHandle::destroyForcibly);
            }
        });

        // Each run hangs silently in a later step: the backup on the donor, its preparation, the last rename.
        Run previous = null;
        long hanging = 0;
        for (String step : List.of("mariadb-backup --backup", "mariadb-backup --prepare", "mv rebuild/mysql", "")) {
            Path hangs = Files.createTempFile(directory, "hangs", ".pid");
            hooks.configure(hooks.rebuild(), "unset -f mariadb-backup mv");
            if (!step.isEmpty()) {
                String[] words = step.split(" ");
                hooks.configure(
                        hooks.rebuild(),
                        "%1$s() { [[ $* != *%2$s* ]] || sh -c 'echo $$ >%3$s; exec sleep 900'; command %1$s \"$@\"; }"
                                .formatted(words[0], words[1], hangs));
            }
            Run run = rebuild(2, 1, previous == null ? "running" : "stopped", ALL);
            if (previous != null) {
                await(() -> run.text().contains("waiting for another rebuild"));
                assertCannotStart(servers.server(2));
                assertThat(run.values("progress")).isEmpty();
                previous.kill();
                Path process = Path.of("/proc/" + hanging, "cwd");
                await(() -> !Files.exists(process));
            }
            if (step.isEmpty()) {
                run.exits(0);
            } else {
                await(() -> Files.size(hangs) > 0 || !run.process().isAlive());
                assertThat(hangs).as(run.text()).isNotEmptyFile();
                hanging = pid(hangs);
            }
            previous = run;
        }

        Commands.run(List.of("flock", "--nonblock", data.toString(), "true"));
        servers.repoint(2, 1);
        servers.run(1, insert("later"));
        catchUp(2, 1);
        assertThat(rows(2)).isEqualTo(rows(1));
    }

    private void assertCannotStart(MariaDbServer server) {
        String script = ". \"$0.conf\"; ! server_program " + server.address().replace(':', ' ');
        assertThat(Commands.run(List.of("bash", "-c", script, hooks.rebuild().toString())))
                .contains("Can't open and lock privilege tables");
    }

    private static long pid(Path file) throws IOException {
        return Long.parseLong(Files.readString(file).strip());
    }

    /** Afterwards, every server has one transaction, 0-1-1. */
    private void start(int count, String... options) throws Exception {
        String all = "--read-only --log-bin=binlog " + String.join(" ", options);
        servers = closeLater(MariaDbReplicas.start(count, all.split(" ")));
        hooks = closeLater(RebuildHooks.forMariaDb(
                IntStream.rangeClosed(1, count).mapToObj(servers::server).toList()));
        servers.run(1, "set global read_only = 0", TABLE);
        for (int replica = 2; replica <= count; replica++) {
            catchUp(replica, 1);
        }
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }

    private static String insert(String note) {
        return "insert into t (note) values (\"" + note + "\")";
    }

    private Path data(int server) throws SQLException {
        return Path.of(servers.query(server, "select @@datadir"));
    }

    private String rows(int server) throws SQLException {
        return servers.query(server, "select concat(count(*), ' ', bit_xor(crc32(concat(id, note)))) from t");
    }

    private void catchUp(int replica, int source) throws SQLException {
        String position = servers.query(source, "select @@gtid_binlog_pos");
        assertThat(servers.query(
                        replica,
                        "select master_gtid_wait('%s', %d)"
                                .formatted(position, Patience.seconds(30).toSeconds())))
                .as("server %d reaches %s", replica, position)
                .isEqualTo("0");
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Patience.seconds(60))
                .ignoreExceptionsInstanceOf(SQLException.class)
                .until(condition);
    }

    private Run rebuild(int server, int donor, String state, String gtids) throws IOException {
        String[] from = servers.server(donor).address().split(":");
        return run(
                hooks.rebuild(),
                servers.server(server).address(),
                Map.of(
                        "PRODUCT",
                        "MariaDB",
                        "DONOR_HOST",
                        from[0],
                        "DONOR_PORT",
                        from[1],
                        "SERVER_STATE",
                        state,
                        "SERVER_GTIDS",
                        gtids));
    }

    private Run run(Path hook, String address, Map<String, String> variables) throws IOException {
        String[] server = address.split(":");
        Path output = Files.createTempFile(directory, "hook", ".log");
        ProcessBuilder builder = new ProcessBuilder(hook.toString(), "orders", server[0], server[1]);
        builder.directory(directory.toFile());
        builder.environment().clear();
        builder.environment().put("PATH", "/usr/local/bin:/usr/bin:/bin");
        variables.forEach((name, value) -> builder.environment().put("HELIOGRAPH_" + name, value));
        Run run = new Run(
                builder.redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start(),
                output);
        ChildProcesses.killAtExit(run.process().toHandle());
        resources.push(run::kill);
        return run;
    }

    private record Run(Process process, Path output) {
        Run exits(int code) throws InterruptedException {
            assertThat(process.waitFor(Patience.seconds(90).toSeconds(), TimeUnit.SECONDS))
                    .as(this::text)
                    .isTrue();
            assertThat(process.exitValue()).as(this::text).isEqualTo(code);
            return this;
        }

        /** The leader shows only the last line. */
        void fails(int code, String cause) throws InterruptedException {
            assertThat(exits(code).text().lines()).last().asString().contains(cause);
        }

        String text() {
            return Commands.text(output);
        }

        List<String> values(String name) {
            return text().lines()
                    .filter(line -> line.startsWith(name + ": "))
                    .map(line -> line.substring(name.length() + 2))
                    .toList();
        }

        void kill() {
            if (process.isAlive()) {
                List<ProcessHandle> descendants = process.descendants().toList();
                process.destroyForcibly();
                descendants.forEach(ProcessHandle::destroyForcibly);
            }
        }
    }
}
