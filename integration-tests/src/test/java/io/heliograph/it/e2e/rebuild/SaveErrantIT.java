package io.heliograph.it.e2e.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.it.servers.ServerBinaries;
import io.heliograph.it.servers.SmallDisk;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The shipped {@code pre-rebuild} hook on real servers, called as the leader calls it. */
@Tag("ha")
@Tag("standalone")
@SuppressWarnings("NullAway.Init")
class SaveErrantIT {
    private static final String TABLE = "create table t (id int auto_increment primary key, note longtext)";
    private static final String NOTES = "select group_concat(left(trim(leading '\n' from note), 5) order by id) from t";
    private static final String LARGE = "insert into t (note) values (repeat('large', 4 << 20))";

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Map<String, String> variables = new HashMap<>();

    @TempDir
    Path directory;

    private MariaDbReplicas servers;

    @BeforeEach
    void configure() throws IOException {
        variables.put("ADMIN_USER", "saver");
        variables.put(
                "ADMIN_PASSWORD_FILE",
                Files.writeString(directory.resolve("password"), "secret").toString());
        variables.put("SAVE_DIRECTORY", directory.resolve("errant").toString());
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"V8_0", "V8_4"})
    void when_mysql_has_crashed_then_its_errant_transactions_are_saved_and_replay_unless_purged(
            MySqlServer.Release release) throws Exception {
        Path tools = ServerBinaries.mysqlbinlog().getParent();
        MySqlServer server = MySqlServer.start(release);
        resources.push(server);
        String address = server.address();
        String uuid = server.query("select @@server_uuid");
        server.run(createUser());
        server.run(
                release.resetBinaryLogs(),
                TABLE,
                insert("replicated"),
                "flush binary logs",
                insert("plain"),
                insert("between"));
        // each kind of transaction is the last one of a log, where only its own events show that it is complete
        server.run(
                "create table copied as select 'selected' as note",
                "flush binary logs",
                "create table defined (a int)",
                "flush binary logs");
        server.run("set binlog_transaction_compression = on", insert("compressed".repeat(50)), "flush binary logs");
        server.run("xa start 'x'", insert("prepared"), "xa end 'x'", "xa prepare 'x'");
        server.run("flush binary logs", "xa commit 'x'", "flush binary logs", LARGE);
        server.run(
                "set binlog_format = statement",
                insert("\n# at 4\nSET @@SESSION.GTID_NEXT= '" + uuid + ":99'/*!*/;\nCOMMIT/*!*/;\n# at 9\n"));
        server.restart();

        save(address, uuid + ":3-3").fails("its identity is unverified");
        variables.put("ADMIN_TRUST_SERVER_KEYS", "true");
        variables.put("ADMIN_CA", server.query("select @@datadir") + "ca.pem");
        save(address, uuid + ":3-3").fails("TLS: "); // a generated certificate names no host
        variables.remove("ADMIN_CA");
        Run saved = save(address, uuid + ":3-3:5-11").saves(uuid + ":3-3:5-11");
        assertThat(save(address, uuid + ":11-11:99-99")
                        .fails("lack " + uuid + ":99-99")
                        .value("gtids"))
                .isEqualTo(uuid + ":11-11");

        server.run("truncate t", "drop table copied, defined");
        replay(saved, tools + "/", "mysql", address);
        assertThat(server.query(NOTES)).isEqualTo("plain,compr,prepa,large,# at ");
        assertThat(server.query("select sum(note = repeat('large', 4 << 20)) from t"))
                .isEqualTo("1");
        assertThat(server.query("select note from copied left join defined on true"))
                .isEqualTo("selected");

        if (release == MySqlServer.Release.V8_4) {
            server.run("set gtid_next = 'AUTOMATIC:repair'", insert("tagged"), "flush binary logs");
            server.run("set gtid_next = '" + uuid + ":repair:5000000000'", insert("high"));
            String tagged = uuid + ":repair:1-1:5000000000-5000000000";
            server.run("truncate t");
            replay(save(address, tagged).saves(tagged), tools + "/", "mysql", address);
            assertThat(server.query(NOTES)).isEqualTo("tagge,high");
        }

        server.run("purge binary logs to 'binlog.000003'");
        save(address, uuid + ":5-9").fails("purged");
        save(address, uuid + ":6-9").saves(uuid + ":6-9");
        server.run("revoke replication slave on *.* from saver");
        save(address, uuid + ":6-9").fails("doctor command");
    }

    @Test
    void when_the_masters_transactions_follow_errant_ones_then_only_those_are_saved_and_replay_unless_purged()
            throws Exception {
        start(2);
        catchUp();
        servers.run(2, "insert into t values (-1, 'first')", "flush binary logs");
        servers.run(1, insert("replicated"), insert("replicated"));
        catchUp();
        servers.run(
                2,
                "create table defined (a text) engine = MyISAM",
                "insert into defined values ('second')",
                "flush binary logs");
        servers.run(
                2,
                "set insert_id = 100",
                insert(
                        "\n# at 4\n#260101 10:00:00 server id 2  end_log_pos 9 \tGTID 0-2-99 trans\nCOMMIT/*!*/;\n# at 9\n"));
        servers.run(1, insert("replicated"));
        catchUp();
        servers.run(2, "stop slave");

        Run saved = save(2, "0-2:1-6").saves("0-2:1-6");
        assertThat(Files.getPosixFilePermissions(saved.file())).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        Run incomplete = save(2, "0-2:1-99").fails("lack 0-2:7-99");
        assertThat(incomplete.value("gtids")).isEqualTo("0-2:1-6");
        assertThat(incomplete.file()).isNotEqualTo(saved.file());

        servers.run(1, "truncate t");
        replay(saved, "", "mariadb", servers.server(1).address());
        assertThat(servers.query(1, NOTES)).isEqualTo("first,# at ");
        assertThat(servers.query(1, "select a from defined")).isEqualTo("second");
        assertThat(servers.query(1, "select @@gtid_binlog_state"))
                .as("only new GTIDs")
                .isEqualTo("0-1-9");

        await(() -> {
            servers.run(2, "purge binary logs to 'binlog.000002'"); // has no effect before the binlog checkpoint
            return servers.query(2, "show binary logs").equals("binlog.000002");
        });
        save(2, "0-2:1-6").fails("purged");
        save(2, "0-2:3-6").saves("0-2:3-6");

        try (RandomAccessFile log =
                new RandomAccessFile(data(2).resolve("binlog.000002").toFile(), "rw")) {
            log.setLength(Files.readString(data(2).resolve("binlog.000002"), StandardCharsets.ISO_8859_1)
                    .lastIndexOf("COMMIT"));
        }
        save(2, "0-2:3-6").fails("lack 0-2:5-5"); // although 0-2-6 follows, and numbers can be skipped
        servers.run(2, "revoke replication slave on *.* from saver");
        save(2, "0-2:3-6").fails("doctor command");
    }

    @Test
    void when_mariadb_logs_xa_or_compressed_or_huge_events_then_they_replay() throws Exception {
        start(1, "--binlog-format=ROW", "--max-allowed-packet=64M");
        servers.run(1, LARGE, "set global binlog_checksum = NONE, global log_bin_compress = 1");
        servers.run(
                1,
                "create table defined (a int) comment '" + "long".repeat(100) + "'",
                "flush binary logs",
                insert("compressed".repeat(50)));
        servers.run(1, "xa start 'x'", insert("prepared"), "xa end 'x'", "xa prepare 'x'");
        save(1, "0-1:5-5").saves("0-1:5-5");
        servers.run(1, "xa commit 'x'");
        Run saved = save(1, "0-1:2-6").saves("0-1:2-6");

        servers.run(1, "truncate t", "drop table defined");
        replay(saved, "", "mariadb", servers.server(1).address());
        assertThat(servers.query(1, NOTES)).isEqualTo("large,compr,prepa");
        assertThat(servers.query(1, "select count(*) from defined")).isEqualTo("0");
    }

    @Test
    void when_a_saved_event_is_damaged_then_it_does_not_replay() throws Exception {
        start(1);
        servers.run(1, insert("right"), "truncate t");
        Run saved = save(1, "0-1:2-2").saves("0-1:2-2");
        String events = Files.readString(saved.file(), StandardCharsets.ISO_8859_1);
        Files.writeString(saved.file(), events.replace("right", "wrong"), StandardCharsets.ISO_8859_1);

        assertThatThrownBy(() -> replay(saved, "", "mariadb", servers.server(1).address()))
                .hasMessageContaining("crc check failed");
    }

    @Test
    void when_an_event_is_damaged_or_the_numbers_go_backwards_then_the_save_fails() throws Exception {
        start(1, "--gtid-strict-mode=0");
        servers.run(1, insert("right"), "flush binary logs");
        servers.run(
                1, "set gtid_domain_id = 6, gtid_seq_no = 100", insert("high"), "set gtid_seq_no = 50", insert("low"));
        Path log = data(1).resolve("binlog.000001");
        String events = Files.readString(log, StandardCharsets.ISO_8859_1);
        Files.writeString(log, events.replace("right", "wrong"), StandardCharsets.ISO_8859_1);

        assertAll(
                () -> save(1, "0-1:2-2").fails("checksum"),
                () -> save(1, "6-1:1-50").fails("go backwards"));
    }

    @Test
    void when_a_crash_has_torn_a_binary_log_then_the_complete_transactions_are_saved() throws Exception {
        start(1);
        Path log = data(1).resolve("binlog.000001");
        servers.run(1, insert("complete"));
        long end = Files.size(log);
        servers.run(1, insert("torn"));
        servers.server(1).stop();
        try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "rw")) {
            file.setLength(file.length() - 5);
            servers.server(1).startWithoutWaiting();
            await(() -> servers.query(1, "select @@gtid_binlog_state").equals("0-1-2"));
            Run incomplete = save(1, "0-1:2-3").fails("lack 0-1:3-3");
            assertThat(incomplete.value("gtids")).isEqualTo("0-1:2-2");
            assertThat(Commands.text(incomplete.file())).contains("complete").doesNotContain("torn");

            file.setLength(end + 25); // within the GTID event
            assertThat(Commands.text(save(1, "0-1:2-2").saves("0-1:2-2").file()))
                    .contains("complete");
        }
    }

    @Test
    void when_the_name_of_a_binary_log_contains_a_client_command_then_it_is_only_a_name() throws Exception {
        start(1);
        Path data = data(1);
        servers.server(1).stop();
        String name = "binlog.000001' limit 1;system touch executed;select '.000001";
        Files.copy(data.resolve("binlog.000001"), data.resolve(name));
        Files.writeString(data.resolve("binlog.index"), "./binlog.000001\n./" + name + "\n");
        servers.server(1).startWithoutWaiting();
        await(() -> servers.query(1, "select 1").equals("1"));

        Path file = save(1, "0-1:1-1").saves("0-1:1-1").file();
        assertThat(file.getFileName().toString()).matches("orders-[0-9TZ._-]+binlog");
        assertThat(directory.resolve("executed")).doesNotExist();
    }

    @Test
    void when_saves_are_large_or_many_or_concurrent_then_half_of_the_volume_stays_free() throws Exception {
        Path volume = Files.createDirectory(directory.resolve("errant"));
        SmallDisk disk = SmallDisk.mount(volume, 180);
        resources.push(disk);
        start(1, "--binlog-format=ROW", "--max-allowed-packet=64M");
        servers.run(1, LARGE, LARGE, LARGE, LARGE, LARGE); // 20 MiB each

        save(1, "0-1:2-6").fails("too little disk space");
        assertThat(volume).isEmptyDirectory();

        Run first = save(1, "0-1:2-4").saves("0-1:2-4");
        Files.createFile(volume.resolve(first.process().pid() + "-1.partial")); // as if it had been killed
        List<Run> concurrent = List.of(save(1, "0-1:5-6"), save(1, "0-1:5-6"), save(1, "0-1:5-6"));
        Awaitility.await()
                .atMost(Patience.seconds(90))
                .pollInterval(Duration.ofMillis(5))
                .failFast(
                        () -> assertThat(volume.toFile().getUsableSpace() >> 20).isGreaterThan(85))
                .until(() -> concurrent.stream().noneMatch(run -> run.process().isAlive()));
        for (Run run : concurrent) {
            run.fails("too little disk space");
        }
        assertThat(volume.toFile().listFiles()).containsExactly(first.file().toFile());

        variables.put("SAVE_DIRECTORY", volume.resolve("empty").toString());
        disk.fill(60);
        save(1, "0-1:1-1").fails("too little disk space");
    }

    /** Afterwards, the master has one transaction, 0-1-1. */
    private void start(int count, String... options) throws SQLException {
        servers = MariaDbReplicas.start(
                count,
                Stream.concat(Stream.of("--log-bin=binlog"), Stream.of(options)).toArray(String[]::new));
        resources.push(servers);
        for (int server = 1; server <= count; server++) {
            servers.run(server, createUser());
        }
        servers.run(1, TABLE);
    }

    private static String[] createUser() {
        return new String[] {
            "set sql_log_bin = 0",
            "create user saver identified by 'secret'",
            "grant replication slave, replication client on *.* to saver",
            "create user dba identified by 'secret'",
            "grant all on *.* to dba"
        };
    }

    private static String insert(String note) {
        return "insert into t (note) values (\"" + note + "\")";
    }

    private Path data(int server) throws SQLException {
        return Path.of(servers.query(server, "select @@datadir"));
    }

    private void catchUp() throws SQLException {
        String position = servers.query(1, "select @@gtid_binlog_pos");
        await(() -> servers.query(2, "select @@gtid_slave_pos").equals(position));
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Patience.seconds(60))
                .ignoreExceptionsInstanceOf(SQLException.class)
                .until(condition);
    }

    /** Runs the guide's commands for this client. */
    private void replay(Run saved, String tools, String client, String address) {
        String commands = Documentation.block("docs/how-to/rebuild.md", "Replay with " + client);
        String login = "--no-defaults -udba -psecret -h" + address.replace(":", " -P");
        Commands.run(List.of(
                "bash",
                "-eo",
                "pipefail",
                "-c",
                "cd '%s'; PATH='%s':$PATH; %s"
                        .formatted(
                                directory,
                                tools,
                                commands.replace("FILE", saved.file().toString())
                                        .replace("-h MASTER", login))));
    }

    private Run save(int server, String errant) throws IOException {
        return save(servers.server(server).address(), errant);
    }

    private Run save(String address, String errant) throws IOException {
        String[] server = address.split(":", 2);
        Path output = Files.createTempFile(directory, "hook", ".log");
        ProcessBuilder builder =
                new ProcessBuilder(Distribution.script() + "-save-errant", "orders", server[0], server[1]);
        builder.environment().clear();
        builder.environment()
                .putAll(Map.of(
                        "PATH",
                        "/usr/bin:/bin",
                        "JAVA_HOME",
                        System.getProperty("java.home"),
                        "HELIOGRAPH_ERRANT_GTIDS",
                        errant));
        variables.forEach((name, value) -> builder.environment().put("HELIOGRAPH_" + name, value));
        Process process = builder.directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        resources.push(() -> process.destroyForcibly().waitFor());
        return new Run(process, output);
    }

    private record Run(Process process, Path output) {
        Run saves(String gtids) {
            awaitExit(0);
            assertThat(value("gtids")).isEqualTo(gtids);
            return this;
        }

        /** The leader shows only the last line. */
        Run fails(String cause) {
            awaitExit(1);
            assertThat(Commands.text(output).lines()).last().asString().contains(cause);
            return this;
        }

        private void awaitExit(int code) {
            assertThat(process.onExit()).succeedsWithin(Patience.seconds(90));
            assertThat(process.exitValue()).as(Commands.text(output)).isEqualTo(code);
        }

        String value(String name) {
            return Commands.text(output).replaceFirst("(?sm).*^" + name + ": (\\S+).*", "$1");
        }

        Path file() {
            return Path.of(value("file"));
        }
    }
}
