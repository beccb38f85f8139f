package io.heliograph.it.servers;

import io.heliograph.it.daemon.Distribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Links to the shipped {@code pre-rebuild} and {@code rebuild} hooks, with settings for the tests' servers. A local
 * shell takes the place of ssh, and this object that of systemd, so a test can still kill or pause a server that was
 * rebuilt.
 */
public final class RebuildHooks implements AutoCloseable {
    private static final String HELPER = "deploy/mariadb-helper/heliograph-mariadb-helper";

    private final TestDirectory directory = TestDirectory.create("rebuild-hooks");
    private final ScheduledExecutorService supervisor = Executors.newSingleThreadScheduledExecutor();

    private RebuildHooks() throws IOException {
        Files.createSymbolicLink(saveErrant(), Distribution.home().resolve("bin/heliograph-save-errant"));
        Files.createSymbolicLink(
                rebuild(), Documentation.file("deploy/hooks/" + rebuild().getFileName()));
        configure(rebuild(), "site_directory='" + directory.path() + "'");
        configure(rebuild(), "site_program='" + Documentation.file(HELPER) + "'");
        configure(rebuild(), """
                site_helper() { SSH_ORIGINAL_COMMAND="$3" "$site_program" "$site_directory/$1.conf"; }
                remote() { site_helper "$@"; }
                """);
        configure(helper(), """
                site_option() { tr '\\0' '\\n' <"$site_directory/$site_host:$1" | sed -n "s/^--$2=//p"; }
                site_kill() { kill "-$2" "$(cat "$(site_option "$1" pid-file)")" || true; }
                site_server() { mapfile -d '' site_command <"$site_directory/$site_host:$1" && "${site_command[@]}" "${@:2}"; }
                stop_server() { ! is_running || site_kill "$1" TERM; }
                start_server() { touch "$site_directory/$site_host:$1.start"; }
                data_directory() { site_option "$1" datadir; }
                client_options() { printf '%s\\n' --no-defaults --user=root "--socket=$(site_option "$1" socket)"; }
                server_program() { site_server "$@"; }
                """);
    }

    /** Installs {@link #saveErrant}, which is all that MySQL needs. */
    public static RebuildHooks forMySql() throws IOException {
        return new RebuildHooks();
    }

    /**
     * Installs both hooks. Skips or fails the test if mariadb-backup is not installed.
     *
     * @param servers running; the hook rebuilds only those that were started with {@code --read-only} and
     *     {@code --log-bin}
     */
    public static RebuildHooks forMariaDb(List<MariaDbServer> servers) throws IOException, SQLException {
        ServerBinaries.mariadbBackup();
        RebuildHooks hooks = new RebuildHooks();
        for (MariaDbServer server : servers) {
            hooks.supervise(server);
        }
        return hooks;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the hook reports a server that does not start
    private void supervise(MariaDbServer server) throws IOException, SQLException {
        try (Connection connection = Jdbc.connect(server.jdbcUrl(), server.user(), server.password());
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("select @@pid_file")) {
            result.next();
            String pid = Files.readString(Path.of(result.getString(1))).strip();
            Files.write(
                    directory.path().resolve(server.address()), Files.readAllBytes(Path.of("/proc", pid, "cmdline")));
        }
        String host = server.address().split(":", 2)[0];
        Files.writeString(
                helperSettings(host),
                "site_directory='%s' site_host=%s; . '%s.conf'".formatted(directory.path(), host, helper()));
        Path request = directory.path().resolve(server.address() + ".start");
        supervisor.scheduleWithFixedDelay(
                () -> {
                    if (request.toFile().delete()) {
                        server.stop();
                        server.startWithoutWaiting();
                    }
                },
                0,
                50,
                TimeUnit.MILLISECONDS);
    }

    /** The program for {@code hooks.pre-rebuild}. */
    public Path saveErrant() {
        return directory.path().resolve("heliograph-save-errant");
    }

    /** The program for {@code hooks.rebuild}. */
    public Path rebuild() {
        return directory.path().resolve("heliograph-mariadb-backup");
    }

    /** Stands for the helpers of all hosts in {@link #configure}. */
    public Path helper() {
        return directory.path().resolve("helper");
    }

    /** The file that the helper of one host reads. */
    public Path helperSettings(String host) {
        return directory.path().resolve(host + ".conf");
    }

    /** The helper and its argument, for the servers on 127.0.0.1. */
    public List<String> helperCommand() {
        return List.of(
                Documentation.file(HELPER).toString(),
                helperSettings("127.0.0.1").toString());
    }

    /** {@link #helperCommand}, quoted for a shell. */
    public String forcedCommand() {
        return "'" + String.join("' '", helperCommand()) + "'";
    }

    /** Appends shell code to the settings of a program, where it overrides earlier definitions. */
    public void configure(Path hook, String settings) throws IOException {
        Files.writeString(
                Path.of(hook + ".conf"), settings + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    @Override
    public void close() {
        supervisor.shutdownNow();
        directory.close();
    }
}
