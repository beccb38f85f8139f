package io.heliograph.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.servers.Documentation;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How {@code quickstart.sh} fails, and what it needs on macOS. {@code .ci/run} runs its stories. */
@Tag("standalone")
class QuickstartIT {

    @TempDir
    Path home;

    private void script(String name, String commands) throws IOException {
        Path file = Files.createDirectories(home.resolve("bin")).resolve(name);
        Files.writeString(file, "#!/bin/sh\n" + commands);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    /** Runs the shell commands before the server of dc2. The other nodes hang, and readlink lacks {@code -f}. */
    private String errorWhenDc2Runs(String commands) throws IOException {
        script("readlink", "[ \"$1\" != -f ] && PATH=/usr/bin:/bin exec readlink \"$@\"");
        script("heliograph", """
                case $1$PWD in
                  server*/dc2) %s ;;
                  server*) echo another node; exec sleep 100 ;;
                esac
                exec '%s' "$@"
                """.formatted(commands, Distribution.script()));
        CliResult result = Distribution.run(
                List.of(Documentation.file("deploy/quickstart.sh").toString(), "--check"),
                Map.of("PATH", home.resolve("bin") + ":" + System.getenv("PATH")));
        assertThat(result.exitCode()).as(result.toString()).isEqualTo(1);
        return result.stderr();
    }

    @Test
    void when_a_node_dies_then_the_quickstart_ends_with_the_error_of_that_node_alone() throws IOException {
        assertThat(errorWhenDc2Runs("echo 'misspelt: 1' >>heliograph.yaml"))
                .containsSubsequence("dc2 has ended", "misspelt")
                .doesNotContain("another node");
    }

    @Test
    void when_sqlite_has_no_library_for_the_system_then_the_quickstart_does_not_wait() throws IOException {
        assertThat(errorWhenDc2Runs("export HELIOGRAPH_JAVA_OPTS=-Dorg.sqlite.osinfo.architecture=vax"))
                .containsSubsequence("dc2 cannot load SQLite", "UnsatisfiedLinkError");
    }

    @Test
    void when_it_is_built_then_sqlite_has_its_libraries_for_macos() throws IOException {
        try (DirectoryStream<Path> jars =
                        Files.newDirectoryStream(Distribution.home().resolve("lib"), "sqlite-jdbc-*");
                ZipFile jar = new ZipFile(jars.iterator().next().toFile())) {
            assertThat(jar.stream().map(ZipEntry::getName))
                    .contains(
                            "org/sqlite/native/Mac/aarch64/libsqlitejdbc.dylib",
                            "org/sqlite/native/Mac/x86_64/libsqlitejdbc.dylib");
        }
    }
}
