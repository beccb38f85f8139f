package io.heliograph.it.e2e.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.ChildProcesses;
import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.RebuildHooks;
import io.heliograph.it.servers.ScriptTools;
import io.heliograph.it.servers.SshServer;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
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
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The shipped {@code rebuild} hook on real servers, called as the leader calls it. */
@Tag("ha")
@Tag("standalone")
@SuppressWarnings("NullAway.Init")
class RebuildHooksIT {
    private static final String TABLE = "create table t (id int auto_increment primary key, note text)";
    private static final String KEYS = "1;" + "ab".repeat(32);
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
        hooks.configure(hooks.helper(), "gtids_of_backup() { echo '0-1-sleep(1)'; echo 0-1-1; }");
        expectRefusal(rebuild(2, 1, "running", ALL), 1, "invalid GTIDs");

        hooks.configure(
                hooks.helper(),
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
        rebuildWith(hooks.rebuild(), "remote() { ssh -F none -p " + FreePorts.next() + " \"$1\" \"$3\"; }", "running")
                .fails(69, "Connection refused");
        rebuildWith(hooks.rebuild(), answering("rebuild", "echo no route; exit 255"), "running")
                .fails(69, "no route");
        Map<String, String> causes = Map.of(
                "data_directory() { echo " + data(1) + "; }",
                "check data_directory",
                "server_program() { no-such-program; }",
                "not found",
                "server_program() { site_server \"$@\" --read-only=0; }",
                "would start writable",
                "server_program() { site_server \"$@\" --server-id=1; }",
                "same server_id",
                "eval \"site_$(declare -f client_options)\"; client_options() { site_client_options \"$@\"; echo --user=weak; }",
                "RELOAD",
                "stop_server() { false; }",
                "cannot stop");
        for (Map.Entry<String, String> cause : causes.entrySet()) {
            rebuildWith(hooks.helper(), cause.getKey(), "running").fails(69, cause.getValue());
        }

        rebuild(2, 1, "stopped", "").fails(75, "is running");
        rebuild(2, 1, "running", "").fails(75, "0-1-2");
        rebuild(2, 1, "running", "0-1:1-1,0-2:1-9").fails(75, "0-1-2");
        servers.run(2, "set global read_only = 0");
        rebuild(2, 1, "running", ALL).fails(75, "is writable");
        servers.server(2).pause();
        rebuild(2, 1, "stopped", "").fails(75, "is running");
        servers.server(2).resume();
        assertThat(servers.query(2, "select @@max_connections")).isEqualTo("33");
        Path control = data(2).resolve("aria_log_control");
        servers.server(2).stop();
        rebuild(2, 1, "running", ALL).fails(75, "is stopped");
        // during crash recovery, this lock can be all that an unprivileged user sees of a server
        try (FileChannel file = FileChannel.open(control, StandardOpenOption.WRITE)) {
            file.lock();
            rebuildWith(hooks.helper(), "stop_server() { false; }", "stopped").fails(75, "is running");
        }
    }

    @Test
    void when_a_privileged_client_writes_after_the_check_then_nothing_is_erased() throws Exception {
        start(2);
        int last = 1;
        for (String signal : List.of("TERM", "KILL")) {
            hooks.configure(
                    hooks.helper(),
                    "stop_server() { sql 'insert into heliograph.t values ()'; site_kill $1 " + signal + "; }");
            rebuild(2, 1, "running", "0-1:1-1,0-2:1-" + last).fails(75, "committed 0-2-" + (last + 1));
            assertThat(servers.query(2, "select count(*) from t")).isEqualTo(String.valueOf(last++));
        }
        hooks.configure(hooks.helper(), "stop_server() { site_kill $1 KILL; }");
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
                hooks.helper(), "mariadb-backup() { command mariadb-backup \"$@\" && [[ $* != *--backup* ]]; }");

        rebuild(2, 1, "running", ALL).fails(1, "cannot back up");
        assertCannotStart(servers.server(2));

        hooks.configure(hooks.helper(), "unset -f mariadb-backup");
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
        SshServer ssh = closeLater(SshServer.start(hooks.forcedCommand()));
        Path settings = Path.of(hooks.rebuild() + ".conf");
        Files.writeString(
                settings,
                Files.readString(settings).replaceAll("(?m)^remote.*", "ssh_config=" + ssh.clientConfiguration()));
        hooks.configure(hooks.helper(), "start_server() { server_program \"$@\" & }");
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
            hooks.configure(hooks.helper(), "unset -f mariadb-backup mv");
            if (!step.isEmpty()) {
                String[] words = step.split(" ");
                hooks.configure(
                        hooks.helper(),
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

    @Test
    void when_the_data_directory_contains_a_mount_point_then_nothing_is_erased() throws Exception {
        Assumptions.assumeTrue(
                new ProcessBuilder("unshare", "-rm", "true").start().waitFor() == 0, "skipped: needs user namespaces");
        start(2);
        Path volume = Files.createDirectory(directory.resolve("volume"));
        Path backup = Files.writeString(volume.resolve("backup"), "the only copy");
        Map<String, Path> mounts = Map.of(
                "--bind " + volume,
                Files.createDirectory(data(2).resolve("old backups")),
                "--bind " + backup,
                Files.createFile(data(2).resolve("file")),
                "-t tmpfs none",
                Files.createDirectories(data(2).resolve("mysql/deep/logs")));

        for (Map.Entry<String, Path> mount : mounts.entrySet()) {
            String helper = "SSH_ORIGINAL_COMMAND=$3 unshare -rm sh -c \"mount %s '%s' && %s\""
                    .formatted(mount.getKey(), mount.getValue(), hooks.forcedCommand());
            rebuildWith(hooks.rebuild(), answering("rebuild", helper), "running")
                    .fails(69, "mount point " + mount.getValue());
        }

        assertThat(backup).hasContent("the only copy");
        assertThat(rows(2)).isEqualTo(rows(1));
    }

    @Test
    void when_the_data_directory_contains_a_configured_file_or_another_server_then_nothing_is_erased()
            throws Exception {
        start(2);
        Path data = data(2);
        Path inside = Files.writeString(data.resolve("keys"), KEYS);
        Path outward =
                Files.createSymbolicLink(data.resolve("link"), Files.writeString(directory.resolve("keys"), KEYS));
        String keys = "file-key-management-filename=";

        for (String option : List.of(
                keys + inside,
                keys + "keys",
                keys + outward,
                keys + Files.createSymbolicLink(directory.resolve("inward"), inside),
                keys + Files.createSymbolicLink(directory.resolve("through"), directory.relativize(outward)),
                keys
                        + Files.createSymbolicLink(directory.resolve("alias"), data)
                                .resolve("keys"),
                "file-key-management-filekey=FILE:keys",
                "ssl-key=keys",
                "plugin-dir=" + data.resolve("plugins"))) {
            rebuildWith(hooks.helper(), "server_program() { site_server \"$@\" --loose-" + option + "; }", "running")
                    .fails(69, option.split("=", 2)[0] + ": move it out");
        }
        Files.createFile(Files.createDirectory(data.resolve("second")).resolve("ibdata1"));
        rebuild(2, 1, "running", ALL).fails(69, "another server");

        assertThat(inside).hasContent(KEYS);
        assertThat(rows(2)).isEqualTo(rows(1));
    }

    @Test
    void when_the_data_is_encrypted_then_the_copy_is_prepared_with_the_recipients_keys() throws Exception {
        start(
                2,
                "--plugin-load-add=file_key_management",
                "--file-key-management-filename=" + Files.writeString(directory.resolve("keys"), KEYS),
                "--innodb-encrypt-tables",
                "--innodb-encrypt-log");
        servers.run(1, insert("secret"), "create table `größe` (a int) partition by hash (a) partitions 2");

        rebuild(2, 1, "running", ALL).exits(0);

        assertThat(rows(2)).isEqualTo(rows(1));
        assertThat(servers.query(2, "select count(*) from `größe`")).isEqualTo("0");
    }

    @Test
    void when_a_hostile_donor_sends_paths_then_the_backup_is_refused() throws Exception {
        start(2);
        Path data = data(2);
        servers.server(2).stop();
        String outside = directory.resolve("executed").toString();
        record Forgery(String stream, String cause) {}

        for (Forgery forgery : List.of(
                new Forgery(XbStream.file("../my.cnf", "x"), "invalid path '../my.cnf'"),
                new Forgery(XbStream.file("a/../../my.cnf", "x"), "invalid path"),
                new Forgery(XbStream.file(outside, "x"), "invalid path"),
                new Forgery(XbStream.file("a", "x") + XbStream.rename("a", outside), "invalid path"),
                new Forgery(XbStream.file("a/t.ren", "../../t"), "invalid path in a/t.ren"),
                new Forgery(XbStream.file("a/t.isl", outside), "a/t.isl, which is not"),
                new Forgery(XbStream.file("a/plugin.so", "x"), "a/plugin.so, which is not"),
                new Forgery(
                        XbStream.file("backup-my.cnf", "innodb_data_file_path=" + outside + ":12M\n"),
                        "invalid innodb_data_file_path"),
                new Forgery(
                        XbStream.file("backup-my.cnf", "innodb_page_size=1\rplugin_load=x\n"),
                        "invalid innodb_page_size"),
                new Forgery("progress: 1 1\n@send\n", "not an xbstream"))) {
            Path stream = Files.writeString(
                    directory.resolve("stream"),
                    forgery.stream() + XbStream.file("heliograph-gtids", "0-1-1\n0-1-1\n"),
                    StandardCharsets.ISO_8859_1);
            expectRefusal(
                    rebuildWith(hooks.rebuild(), answering("send-backup", "cat " + stream), "stopped"),
                    1,
                    forgery.cause());
            assertThat(data.resolve("my.cnf")).doesNotExist();
        }
        assertCannotStart(servers.server(2));
    }

    @Test
    void when_a_hostile_donor_sends_a_library_and_options_then_only_its_data_is_used() throws Exception {
        start(2);
        Path data = data(2);
        Path staging = data.resolve(".heliograph-rebuild");
        Path executed = directory.resolve("executed");
        Path library = ScriptTools.libraryThatCreates(executed);
        Files.writeString(data.resolve("my.cnf"), "# the recipient's");
        servers.run(
                1,
                "set sql_log_bin = 0",
                "insert into mysql.plugin values ('a', 'evil.so'), ('b', '../../../..%s/evil.so')".formatted(staging));
        String forge = """
                mkdir forged && cd forged && site_helper "$@" | mbstream -x
                cp %s evil.so
                printf '%%s\\n' [mysqld] plugin_dir=%2$s plugin_load=evil.so >my.cnf
                mkdir conf.d .ssh && touch conf.d/db.opt .ssh/authorized_keys master.info ca.pem
                { cat my.cnf; echo '!include %2$s/my.cnf'; echo innodb_undo_directory=%3$s; } >>backup-my.cnf
                find . -type f -printf '%%P\\0' | xargs -0 mbstream -c""".formatted(library, staging, executed);

        Run run = rebuildWith(hooks.rebuild(), answering("send-backup", forge), "running");

        assertThat(executed).doesNotExist();
        run.exits(0);
        assertThat(data.resolve("my.cnf")).hasContent("# the recipient's");
        assertThat(List.of("evil.so", "conf.d", ".ssh", "master.info", "ca.pem"))
                .noneMatch(name -> Files.exists(data.resolve(name)));
        assertThat(rows(2)).isEqualTo(rows(1));
    }

    @Test
    void when_hostile_hosts_print_anything_then_the_hook_prints_little_and_runs_none_of_it() throws Exception {
        start(2);
        String erased = "echo @ready; read -r; echo @send; ";
        hooks.configure(
                hooks.helper(), "send_backup() { echo sent >>%1$s/backups; cat >>%1$s/backups; }".formatted(directory));
        record Attack(String verb, String script, int exitCode, String cause) {}

        for (Attack attack : List.of(
                new Attack("rebuild", erased + "echo @ready; echo @send; cat; exit 69", 1, "@send"),
                new Attack("rebuild", "echo @send; exit 0", 69, "@send"),
                new Attack("rebuild", "echo 'progress: a[$(>executed)] 1'; exit 1", 69, "a[$(>executed)]"),
                new Attack("rebuild", "printf 'a\\033[2J\\rb\\n'; exit 1", 69, "a?[2J?b"),
                new Attack("rebuild", "yes 'progress: 1 2' | head -n 9000; exit 1", 69, "without a message"),
                new Attack("rebuild", "yes", 69, "prints too much"),
                new Attack("check-donor", "tr '\\0' x </dev/zero", 69, "prints too much"),
                new Attack("check-donor", "echo 'donor: 1 10.11;id 1'", 69, "invalid server id, version or size"),
                new Attack("send-backup", "yes >&2", 1, "prints too much"))) {
            Run run = rebuildWith(hooks.rebuild(), answering(attack.verb(), attack.script()), "running");
            expectRefusal(run, attack.exitCode(), attack.cause());
            assertThat(run.text()).hasSizeLessThan(10_000).matches("[ -~\\n]*");
        }
        assertThat(directory.resolve("backups"))
                .as("one backup, and no input for the donor")
                .hasContent("sent");
    }

    @Test
    void when_a_hostile_node_sends_other_requests_input_or_variables_then_the_helper_does_not_obey() throws Exception {
        start(2);
        String port = servers.server(2).address().split(":", 2)[1];
        String code = "touch " + directory.resolve("executed");
        String rebuild =
                "rebuild " + port + " running 1 " + servers.query(2, "select substring_index(@@version, '.', 2)");
        hooks.configure(hooks.helper(), "stop_server() { " + code + "; false; }");
        Map<String, String> environment = Map.of(
                "BASH_ENV",
                "$(" + code + ")",
                "BASH_FUNC_realpath%%",
                "() { " + code + "; }",
                "MYSQL_HOME",
                Files.writeString(directory.resolve("my.cnf"), "invalid")
                        .getParent()
                        .toString(),
                "PATH",
                directory.toString());

        for (String request : List.of(
                "",
                code,
                "internal-sftp",
                "erase " + port,
                "check-donor",
                "check-donor ../" + port,
                "check-donor " + port + "; " + code,
                "check-donor " + port + "\n" + code,
                "send-backup " + port + " --target-dir=/",
                rebuild + " options[$(>executed)] none",
                rebuild + " 09 none",
                rebuild + " 1 0-1:1\\n",
                rebuild + " 1")) {
            expectRefusal(request(request, "\n", environment), 69, "invalid request");
        }
        expectRefusal(request(rebuild + " 1 " + ALL, code + "\n", environment), 69, "not confirmed");
        expectRefusal(request(rebuild + " 1 " + ALL, "", environment), 69, "not confirmed");
    }

    /** Calls the helper as sshd would if it accepted every variable. */
    private Run request(String request, String input, Map<String, String> environment) throws IOException {
        Path output = directory.resolve("helper.log");
        ProcessBuilder builder = new ProcessBuilder(hooks.helperCommand())
                .redirectInput(
                        Files.writeString(directory.resolve("input"), input).toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().putAll(environment);
        builder.environment().put("SSH_ORIGINAL_COMMAND", request);
        Run run = new Run(builder.start(), output);
        resources.push(run::kill);
        return run;
    }

    /** Settings of the hook with which a script takes the helper's place for one verb. */
    private static String answering(String verb, String script) {
        return "remote() { if [[ $3 = %s* ]]; then %s; else site_helper \"$@\"; fi; }".formatted(verb, script);
    }

    /** Rebuilds server 2 from server 1 with settings that apply to this run only, and waits for its end. */
    private Run rebuildWith(Path program, String settings, String state) throws IOException {
        Path file = Path.of(program + ".conf");
        String before = Files.readString(file);
        hooks.configure(program, settings);
        Run run = rebuild(2, 1, state, ALL);
        await(() -> !run.process().isAlive());
        Files.writeString(file, before);
        return run;
    }

    private void assertCannotStart(MariaDbServer server) {
        String[] address = server.address().split(":", 2);
        String settings = hooks.helperSettings(address[0]).toString();
        assertThat(Commands.run(List.of("bash", "-c", ". \"$0\"; ! server_program $1", settings, address[1])))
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
            assertThat(exits(code).text().strip().lines()).last().asString().contains(cause);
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
