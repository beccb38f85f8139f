package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code heliograph completion}. */
class CompletionCommandTest {

    @Test
    void when_bash_completes_then_it_suggests_commands_and_options() throws Exception {
        assertThat(completed("cl")).containsExactly("cluster");
        assertThat(completed("cluster", ""))
                .containsExactlyInAnyOrder("add", "configure", "list", "show", "export", "rename", "remove");
        assertThat(completed("publish", "--exp")).containsExactly("--expected");
        assertThat(completed("status", "--output", "")).containsExactly("text", "json");
        assertThat(Run.of("completion", "zsh").out())
                .isEqualTo(Run.of("completion", "bash").out())
                .contains("bashcompinit");
        Run.of("completion", "csh").expectFailure(2, "SHELL", "csh");
    }

    @Test
    void when_a_command_takes_an_alias_then_the_aliases_are_offered_and_never_executed() throws Exception {
        assertThat(completed("cluster", "show", "or")).containsExactly("orders", "orders-eu");
        assertThat(completed("switchover", "")).containsExactly("orders", "orders-eu", "\\$\\(id\\)");
        assertThat(completed("unsafe", "accept-data", "or")).containsExactly("orders", "orders-eu");
        assertThat(completed("generate", "sql", "or")).containsExactly("orders", "orders-eu");
        assertThat(completed("switchover", "--cand")).containsExactly("--candidate");
    }

    /** The group has three clusters. */
    private static List<String> completed(String... words) throws Exception {
        String script = Run.of("completion", "bash").out() + "\ncompopt() { :; }\n"
                + "heliograph() { printf '%s db1:1\\n' ALIAS orders orders-eu '$(id)'; }\nCOMP_WORDS=(heliograph";
        for (String word : words) {
            script += " '" + word + "'";
        }
        script += ")\nCOMP_CWORD=" + words.length
                + "\n_complete_heliograph_with_aliases\nprintf '%s\\n' \"${COMPREPLY[@]}\"\n";
        Process bash =
                new ProcessBuilder("bash", "-s").redirectErrorStream(true).start();
        try (var in = bash.getOutputStream()) {
            in.write(script.getBytes(StandardCharsets.UTF_8));
        }
        try (InputStream out = bash.getInputStream()) {
            return new String(out.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .map(String::strip)
                    .toList();
        }
    }
}
