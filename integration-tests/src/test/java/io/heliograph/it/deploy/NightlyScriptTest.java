package io.heliograph.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.servers.Documentation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code .ci/nightly} in a directory in which the scripts that it calls are fakes. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "skipped: needs linux")
class NightlyScriptTest {

    @TempDir
    Path root;

    @BeforeEach
    void createScripts() throws IOException {
        Files.copy(
                Documentation.file(".ci/nightly"),
                Files.createDirectory(root.resolve(".ci")).resolve("nightly"));
        Files.createDirectories(root.resolve("integration-tests/deploy"));
        for (String name : List.of(
                "install-servers.sh", "run-tests.sh", "faults.sh", "traffic.sh", "bench.sh", "with-docker.sh")) {
            fake(name, "exit 0");
        }
        fake("fresh-clone-tests.sh", "exit 0");
        fake("deploy/test-rebuild-hooks.sh", "exit 0");
    }

    private void fake(String name, String commands) throws IOException {
        Path script = Files.writeString(root.resolve("integration-tests").resolve(name), "#!/bin/sh\n" + commands);
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
    }

    private CliResult nightly(String... arguments) {
        return Distribution.run(
                Stream.concat(Stream.of("bash", root.resolve(".ci/nightly").toString()), Stream.of(arguments))
                        .toList(),
                Map.of());
    }

    /** The lines after the last heading, without the durations. */
    private static List<String> summary(CliResult result) {
        return result.stdout()
                .substring(result.stdout().lastIndexOf("==>"))
                .lines()
                .skip(1)
                .map(line -> line.replaceFirst(" +\\d+:\\d\\d +", " ").strip())
                .toList();
    }

    @Test
    void when_steps_fail_then_the_others_still_run_and_the_summary_has_the_commands_that_repeat_them()
            throws IOException {
        fake("run-tests.sh", """
                mkdir -p integration-tests/target/logs
                case $1 in
                  ha) echo "repeat history $3" >integration-tests/target/logs/repeat; exit 1 ;;
                  raft) exit 1 ;;
                esac
                """);
        fake("faults.sh", "exit 1");

        CliResult result = nightly("--seed", "7", "ha", "raft", "stores");

        assertThat(summary(result))
                .containsExactly(
                        "FAILED ha",
                        "CI=true repeat history 7",
                        "FAILED raft",
                        "CI=true ./integration-tests/run-tests.sh raft --seed 7",
                        "CI=true ./integration-tests/faults.sh --seed 7 --minutes 2 --logs target/nightly/raft/faults",
                        "CI=true ./integration-tests/faults.sh --seed 7 --minutes 1 --round-trip 70 --faults miss-changes --logs target/nightly/raft/faults",
                        "ok stores");
        assertThat(result.exitCode()).isEqualTo(1);
    }

    @Test
    void when_a_server_cannot_be_installed_then_its_part_fails() throws IOException {
        fake("install-servers.sh", "exit 1");

        assertThat(summary(nightly("containers"))).startsWith("FAILED containers");
    }

    @Test
    void when_no_part_is_named_then_those_of_the_workflow_run_with_a_fresh_seed() throws IOException {
        CliResult result = nightly();

        assertThat(result.exitCode()).as(result.toString()).isZero();
        List<String> parts =
                summary(result).stream().map(line -> line.replace("ok ", "")).toList();
        assertThat(Files.readString(Documentation.file(".github/workflows/nightly.yml")))
                .contains("part: " + parts);
        assertThat(result.stdout().lines().findFirst())
                .isNotEqualTo(nightly().stdout().lines().findFirst());
    }

    @Test
    void when_a_part_is_unknown_then_nothing_runs() {
        CliResult result = nightly("ha", "rafts");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.stdout()).isEmpty();
        assertThat(result.stderr()).contains("'rafts'");
    }

    @Test
    void when_the_production_profile_fails_then_the_summary_has_each_server_and_mode() throws IOException {
        fake("traffic.sh", "exit 1");
        String command = "CI=true ./integration-tests/traffic.sh --production ";

        assertThat(summary(nightly("production")))
                .containsExactly(
                        "FAILED production",
                        command + "--logs target/nightly/production/mariadb",
                        command + "--async --logs target/nightly/production/async",
                        command + "--server mysql-8.4 --logs target/nightly/production/mysql");
    }

    @Test
    void when_the_benchmark_fails_then_the_part_overload_fails() throws IOException {
        fake("bench.sh", "exit 1");

        assertThat(String.join("\n", summary(nightly("overload"))))
                .startsWith("FAILED overload")
                .contains("--one-core --max-gap 15");
    }
}
