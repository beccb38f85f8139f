package io.heliograph.it.e2e.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The hooks for repmgr and Patroni put a server's timeline into a request. Scripts stand in for psql and curl. */
@Tag("standalone")
class HostileTimelineIT {
    @ParameterizedTest
    @ValueSource(strings = {"repmgr orders db1:5432 standby_promote 1", "patroni db1:5432 on_start primary orders"})
    void when_the_timeline_contains_json_then_nothing_is_published(String call, @TempDir Path directory)
            throws IOException {
        String timeline = "1e9,\"master\":\"intruder:1\"";
        Map<String, String> programs = Map.of(
                "psql",
                "echo '" + timeline + "'",
                "curl",
                "echo '{\"role\":\"primary\",\"database_system_identifier\":\"7000000000000000000\",\"timeline\":"
                        + timeline + "}'; echo 200");
        for (Map.Entry<String, String> program : programs.entrySet()) {
            Path script = Files.writeString(directory.resolve(program.getKey()), "#!/bin/sh\n" + program.getValue());
            assertThat(script.toFile().setExecutable(true)).isTrue();
        }
        Files.writeString(directory.resolve("cli.yaml"), "endpoints: [http://127.0.0.1:1]\n");

        CliResult result = Distribution.run(
                List.of("sh", "-c", "\"$0\"-" + call, Distribution.script().toString()),
                Map.of("PATH", directory + ":/usr/bin:/bin", "HELIOGRAPH_CLI", directory.toString()));

        assertThat(result.stderr()).contains("the generation must be a number");
        assertThat(result.exitCode()).isEqualTo(2);
    }
}
