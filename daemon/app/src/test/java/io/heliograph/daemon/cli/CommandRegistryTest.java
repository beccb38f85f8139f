package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import picocli.CommandLine.Command;

/** Selection of the commands to create. */
class CommandRegistryTest {

    private static java.util.List<String> among(String line) {
        return CommandRegistry.among(line.isEmpty() ? new String[0] : line.split(" "));
    }

    @Test
    void when_a_command_is_given_then_only_this_one_is_created() {
        assertThat(among("leader")).containsExactly("leader");
        assertThat(among("-e http://x cluster list")).containsExactly("cluster");
        assertThat(among("-c clusters")).isEmpty();
        assertThat(among("--version")).isEmpty();
        assertThat(among("publish status db1:1")).containsExactly("publish", "status");
    }

    @Test
    void when_no_command_is_given_then_all_are_created() {
        assertThat(among("")).isEqualTo(CommandRegistry.NAMES);
        assertThat(among("--help")).isEqualTo(CommandRegistry.NAMES);
        assertThat(among("leadr")).isEqualTo(CommandRegistry.NAMES);
    }

    @Test
    void when_a_command_is_created_then_it_has_the_registered_name() {
        for (String name : CommandRegistry.NAMES) {
            Command annotation = CommandRegistry.create(name).getClass().getAnnotation(Command.class);
            assertThat(annotation.name()).isEqualTo(name);
        }
    }

    @Test
    void when_help_is_requested_then_it_is_that_of_the_command() {
        assertThat(Run.of("--help").out()).contains("check-config");
        assertThat(Run.of("status", "--help").out()).contains("--watch");
    }
}
