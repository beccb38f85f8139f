package io.heliograph.it.servers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;

/**
 * The account {@code postgres} on a database server, for tools that create and start PostgreSQL themselves. Its home
 * directory holds the hooks, their settings, the data directories and the servers' sockets.
 */
public final class PostgresAccount implements AutoCloseable {
    // the PATH may have links to only some of the programs
    private final Path bin = ServerBinaries.postgresBin()
            .orElseThrow(() -> ServerBinaries.missing("postgresql"))
            .resolve("postgres")
            .toRealPath()
            .getParent();
    private final TestDirectory directory = TestDirectory.create("postgres-home");

    public PostgresAccount() throws IOException {
        Files.setPosixFilePermissions(home(), PosixFilePermissions.fromString("rwxrwxrwx"));
        // the account may be unable to read the project's directory
        for (String hook : List.of("heliograph-publish", "heliograph-patroni", "heliograph-repmgr")) {
            write(hook, Documentation.read("deploy/hooks/" + hook));
        }
    }

    public Path home() {
        return directory.path();
    }

    /** The directory of PostgreSQL's programs. */
    public Path bin() {
        return bin;
    }

    /** Writes a file in the home directory, which the account can read and execute. */
    public void write(String name, String content) throws IOException {
        Files.setPosixFilePermissions(
                Files.writeString(home().resolve(name), content), PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    /** The command that runs a shell script in the home directory, with the hooks and PostgreSQL on the PATH. */
    public List<String> shell(String script) {
        return PostgresServer.asAccount(List.of(
                "env",
                "--ignore-environment",
                "--chdir=" + home(),
                "HOME=" + home(),
                "PGHOST=" + home(),
                "LC_ALL=C.UTF-8",
                "PGUSER=postgres",
                "HELIOGRAPH_CLI=" + home(),
                "PATH=" + home() + ":" + bin + ":/usr/bin:/bin",
                "sh",
                "-ec",
                script));
    }

    /**
     * Runs a shell script, and returns its output.
     *
     * @throws IllegalStateException if one of its commands fails
     */
    public String run(String script) {
        return Commands.run(shell(script)).strip();
    }

    /** Stops a server without a checkpoint, if it runs. */
    public void crash(String dataDirectory) {
        run("if pg_ctl status -D %1$s; then pg_ctl stop -m immediate -D %1$s; fi".formatted(dataDirectory));
    }

    /** Also stops the servers, which are no descendants of this JVM. */
    @Override
    public void close() throws IOException {
        try (directory;
                Stream<Path> files = Files.list(home())) {
            files.filter(data -> Files.exists(data.resolve("postmaster.pid"))).forEach(data -> crash(data.toString()));
        }
    }
}
