package io.heliograph.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.servers.Documentation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs copies of the scripts behind the README's test command, with fakes of Maven and apt. */
@Tag("ci")
class SetupScriptsTest {

    @TempDir
    Path root;

    @BeforeEach
    void copyScripts() throws IOException {
        for (String name : List.of(
                "deploy/find-maven.sh", "integration-tests/run-tests.sh", "integration-tests/install-servers.sh")) {
            script(name, Documentation.read(name));
        }
    }

    private void script(String name, String text) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        Files.setPosixFilePermissions(Files.writeString(file, text), PosixFilePermissions.fromString("rwx------"));
    }

    private void fake(String program, String commands) throws IOException {
        script("bin/" + program, "#!/bin/sh\n" + commands);
    }

    private void fakeMaven(String version, String commands) throws IOException {
        fake("mvn", "[ \"$2\" != --version ] || exec echo Apache Maven " + version + "\n" + commands);
    }

    private CliResult run(String commands) {
        return Distribution.run(
                List.of("sh", "-c", "cd \"$0\" && " + commands, root.toString()),
                Map.of("PATH", root.resolve("bin") + ":/usr/bin:/bin", "CI", ""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.10.0", "4.0.0-rc-4"})
    void when_maven_is_new_enough_then_it_is_used(String version) throws IOException {
        fakeMaven(version, "exit 1");

        assertThat(run("deploy/find-maven.sh")).isEqualTo(new CliResult(0, root.resolve("bin/mvn") + "\n", ""));
    }

    @Test
    void when_maven_is_too_old_to_download_another_then_the_error_names_both_versions() throws IOException {
        fakeMaven("3.5.4", "exit 0");

        CliResult result = run("deploy/find-maven.sh");

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.stderr()).hasLineCount(1).contains("3.5.4", "3.6.3");
    }

    @Test
    void when_the_download_of_maven_fails_then_nothing_remains() throws IOException {
        fakeMaven("3.6.3", "echo '[ERROR] no route'; exit 1");

        CliResult result = run("deploy/find-maven.sh");

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.stderr()).contains("no route");
        assertThat(root.resolve("target/maven")).isEmptyDirectory();
    }

    @Test
    void when_tests_are_skipped_then_the_last_lines_name_their_classes() throws IOException {
        fakeMaven("3.10.3", """
                mkdir -p m/target/surefire-reports
                cat >m/target/surefire-reports/TEST-a.xml <<'END'
                <testsuite tests="5" errors="0" skipped="4" failures="0">
                  <testcase name="a" classname="x.PassedIT(lane)"/>
                  <testcase name="a" classname="x.OneIT(lane)">
                    <skipped message="skipped: needs consul"/>
                  <testcase name="b" classname="x.OneIT$Inner(lane)">
                    <skipped message="skipped: needs consul"/>
                  <testcase name="a" classname="x.TwoIT(lane)">
                    <skipped type="x.Aborted"><![CDATA[x.Aborted: skipped: needs consul
                  <testcase name="a" classname="x.ThreeTest">
                    <skipped/>
                END
                """);

        String output = run("integration-tests/run-tests.sh --no-install --no-build --test ThreeTest")
                .stdout();

        assertThat(output.lines().filter(line -> !line.startsWith("finished")))
                .endsWith(
                        "skipped: needs consul: OneIT (2), TwoIT (1)",
                        "skipped: no reason given: ThreeTest (1)",
                        "1 passed, 0 failed, 4 skipped");
    }

    @Test
    void when_the_mirror_has_no_consul_then_it_comes_from_conda_forge() throws IOException {
        Files.writeString(root.resolve("os-release"), "ID=debian\nVERSION_CODENAME=bookworm\n");
        fake("dpkg", "exit 1");
        fake("apt-get", "exit 100");
        fake("micromamba", "mkdir -p \"$6/bin\" && cp /bin/true \"$6/bin/$9\"");

        run("OS_RELEASE=./os-release integration-tests/install-servers.sh consul");

        assumeThat(Path.of("/usr/bin/consul")).doesNotExist();
        assertThat(root.resolve("integration-tests/.servers/bin/consul")).isExecutable();
    }

    /** The fakes of id and sudo keep the script from changing this machine. */
    @Test
    void when_the_system_is_ubuntu_then_only_its_own_packages_are_installed() throws IOException {
        Files.writeString(root.resolve("os-release"), "ID=ubuntu\nVERSION_CODENAME=noble\n");
        fake("id", "echo 1000");
        fake("dpkg", "exit 1");
        fake("mkdocs", "echo without the theme");
        for (String program : List.of("sudo", "apt-get")) {
            fake(program, "echo \"$*\" >>'" + root.resolve("calls") + "'");
        }

        CliResult result = run("OS_RELEASE=./os-release integration-tests/install-servers.sh mkdocs mysql-9");

        assertThat(root.resolve("calls"))
                .content()
                .containsPattern("apt-get .*--no-remove .*install mkdocs")
                .doesNotContain("mysql");
        assertThat(result.stdout()).contains("mysql-9: missing");
    }
}
