package io.heliograph.it.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.heliograph.it.servers.Commands;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code bin/heliograph}, and the files that are installed with it. */
@Tag("standalone")
class StartScriptIT {

    private static final String FROM_ARCHIVE = "io.heliograph.daemon.cli.Main source: shared objects file (top)";

    private static final String JAVA_8 = "echo 'openjdk version \"1.8.0_392\"' >&2; [ $1 = -version ]";

    @TempDir
    private Path directory;

    private CliResult run(Path script, Map<String, String> environment, File out, String... arguments)
            throws Exception {
        ProcessBuilder builder = new ProcessBuilder(script.toString());
        builder.command().addAll(List.of(arguments));
        Commands.cleanEnvironment(builder);
        builder.environment().putAll(environment);
        Path err = directory.resolve("err");
        Process process =
                builder.redirectOutput(out).redirectError(err.toFile()).start();
        assertThat(process.waitFor(5, TimeUnit.MINUTES)).isTrue();
        return new CliResult(process.exitValue(), out.isFile() ? Commands.text(out.toPath()) : "", Commands.text(err));
    }

    /** The configuration file does not exist, so the server exits at once. */
    @Test
    void when_warm_up_has_run_then_a_server_starts_from_the_class_archive() throws Exception {
        Path home = directory.resolve("a home");
        Path script = home.resolve("bin").resolve("heliograph");
        Files.createDirectories(script.getParent());
        Files.copy(Distribution.script(), script);
        Files.createSymbolicLink(home.resolve("lib"), Distribution.home().resolve("lib"));
        Map<String, String> watched = Map.of("HELIOGRAPH_JAVA_OPTS", "-Xlog:class+load:stdout");
        File out = directory.resolve("out").toFile();
        String[] server = {"server", "--config", "nosuch"};
        assertThat(run(script, watched, out, server).stdout()).doesNotContain(FROM_ARCHIVE);

        Path strict = Files.writeString(
                script.resolveSibling("strict"), "#!/bin/sh\numask 077\nexec \"${0%/*}/heliograph\" \"$@\"\n");
        Files.setPosixFilePermissions(strict, Files.getPosixFilePermissions(script));
        assertThat(run(strict, Map.of(), out, "warm-up")).isEqualTo(new CliResult(0, "", ""));

        assertThat(run(script, watched, out, server).stdout()).contains(FROM_ARCHIVE);
        assertThat(home.resolve("cache")).isDirectoryContaining("glob:**server.jsa");
        assertThat(Files.getPosixFilePermissions(home.resolve("cache/server.jsa")))
                .contains(PosixFilePermission.OTHERS_READ);
    }

    @ParameterizedTest
    @CsvSource({
        "server, HELIOGRAPH_JAVA_OPTS, -Xmx300m, G1",
        "status, HELIOGRAPH_JAVA_OPTS, -Xmx300m, Serial",
        "server, HELIOGRAPH_JAVA_OPTS, -XX:+UseSerialGC, Serial",
        "status, HELIOGRAPH_JAVA_OPTS, -XX:+UseG1GC, G1",
        "server, JAVA_TOOL_OPTIONS, -XX:+UseParallelGC, Parallel"
    })
    void when_the_user_chooses_a_collector_then_it_replaces_the_default(
            String command, String variable, String option, String collector) throws Exception {
        Map<String, String> environment = Map.of(variable, option + " -XX:+PrintCommandLineFlags");
        CliResult result = Distribution.cli(List.of(command, "--help"), environment);
        assertThat(result.exitCode()).as(result.toString()).isZero();
        assertThat(result.stdout()).contains("-XX:+Use" + collector + "GC");
    }

    /** A Java home without a file {@code release}. */
    private Path javaHome(String script) throws Exception {
        Path java = Files.createDirectories(directory.resolve("jre/bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\n" + script + "\n").toFile().setExecutable(true);
        return directory.resolve("jre");
    }

    @ParameterizedTest
    @ValueSource(strings = {JAVA_8, "exit 1"})
    void when_java_home_is_old_or_tells_no_version_then_the_script_asks_for_java_25(String java) throws Exception {
        CliResult result = Distribution.cli(
                List.of("--version"), Map.of("JAVA_HOME", javaHome(java).toString()));
        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.stderr()).contains("Java 25").hasLineCount(1);
    }

    @Test
    void when_the_default_java_is_old_then_an_installed_newer_one_runs() throws Exception {
        assumeThat(Path.of(System.getProperty("java.home"))).startsWithRaw(Path.of("/usr/lib/jvm"));
        String path = javaHome(JAVA_8).resolve("bin") + ":" + System.getenv("PATH");
        CliResult result = Distribution.cli(List.of("--version"), Map.of("JAVA_HOME", "", "PATH", path));
        assertThat(result.exitCode()).as(result.toString()).isZero();
    }

    /** Cron jobs run without a locale. The error message must repeat the argument unchanged. */
    @ParameterizedTest
    @ValueSource(strings = {"LANG=", "LC_ALL=C", "LC_ALL=POSIX", "LC_ALL=C.UTF-8"})
    void when_there_is_no_locale_then_arguments_are_read_as_utf_8(String variable) throws Exception {
        String[] parts = variable.split("=", 2);
        File out = directory.resolve("out").toFile();
        CliResult result = run(Distribution.script(), Map.of(parts[0], parts[1]), out, "-c", "gr\u00fc\u00dfe");
        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.stderr()).contains("gr\u00fc\u00dfe");
    }

    @Test
    void when_the_output_cannot_be_written_then_the_command_fails() throws Exception {
        CliResult result = run(Distribution.script(), Map.of(), new File("/dev/full"), "--version");
        assertThat(result.stderr()).contains("output");
        assertThat(result.exitCode()).isEqualTo(1);
    }

    @Test
    void when_the_reader_closes_the_pipe_then_the_command_succeeds() throws Exception {
        Process process = new ProcessBuilder(
                        "bash",
                        "-c",
                        "set -o pipefail; \"$0\" completion bash | head -n 1",
                        Distribution.script().toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(output).startsWith("#!/usr/bin/env bash").hasLineCount(1);
        assertThat(process.waitFor()).isZero();
    }

    @Test
    void when_it_is_installed_then_the_completions_match_the_version() throws Exception {
        Path share = Distribution.script().resolveSibling("../share").normalize();
        assertThat(share.resolve("bash-completion/completions/heliograph"))
                .content()
                .isEqualTo(Distribution.cli(List.of("completion", "bash")).stdout());
    }
}
