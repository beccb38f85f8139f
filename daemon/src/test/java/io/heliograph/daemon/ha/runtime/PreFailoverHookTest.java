package io.heliograph.daemon.ha.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.net.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PreFailoverHookTest {

    private static final HostPort MASTER = new HostPort("db1", 3306);

    @TempDir
    private Path directory;

    private String run(String script) throws IOException {
        Path file = Files.writeString(directory.resolve("fence"), "#!/bin/sh\n" + script + "\n");
        assertThat(file.toFile().setExecutable(true)).isTrue();
        return new PreFailoverHook(file).run("orders", MASTER);
    }

    @Test
    void when_the_hook_succeeds_then_it_was_given_the_master_and_does_not_veto() throws IOException {
        Path calls = directory.resolve("calls");
        assertThat(run("echo $* >> " + calls)).isEmpty();
        assertThat(Files.readAllLines(calls)).containsExactly("orders db1 3306");
    }

    @Test
    void when_the_hook_fails_then_the_veto_has_its_last_line_or_its_exit_code() throws IOException {
        assertThat(run("echo trying; echo the power switch does not respond >&2; exit 1"))
                .isEqualTo("fence blocks the failover: the power switch does not respond");
        assertThat(run("exit 3")).isEqualTo("fence blocks the failover: exit code 3");
    }

    @Test
    void when_the_file_is_missing_then_it_vetoes() {
        assertThat(new PreFailoverHook(directory.resolve("fence")).run("orders", MASTER))
                .startsWith("cannot run fence");
    }
}
