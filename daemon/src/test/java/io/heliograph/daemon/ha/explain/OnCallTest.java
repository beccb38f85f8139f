package io.heliograph.daemon.ha.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Compares the table of conditions in {@code docs/how-to/on-call.md}. {@code -Dheliograph.write-reference=true} writes it. */
class OnCallTest {

    private static final Path PAGE = Path.of("..", "docs", "how-to", "on-call.md");
    private static final String BEGIN = "<!-- conditions -->\n";
    private static final String END = "<!-- end -->";

    @Test
    void when_the_conditions_are_compared_then_the_page_has_the_same() throws IOException {
        String table = Arrays.stream(Condition.values())
                .filter(condition -> condition.severity() != Severity.OK)
                .sorted(Comparator.comparing(Condition::severity).reversed())
                .map(condition -> "| " + condition.description() + " | `" + condition.text() + "` | "
                        + condition.severity().text() + " | "
                        + Advice.text(condition, "orders", HostPort.parse("db2:3306"))
                        + " | `" + command(condition)
                        + "` |\n")
                .collect(Collectors.joining(
                        "", "| symptom | condition | severity | action | command |\n|---|---|---|---|---|\n", ""));
        String page = Files.readString(PAGE);
        int begin = page.indexOf(BEGIN) + BEGIN.length();
        if (Boolean.getBoolean("heliograph.write-reference")) {
            Files.writeString(PAGE, page.substring(0, begin) + table + page.substring(page.indexOf(END)));
        }
        assertThat(Files.readString(PAGE)).contains(BEGIN + table + END);
    }

    private static String command(Condition condition) {
        String usual = Advice.command(condition, "orders", HostPort.parse("db2:3306"));
        return usual.isEmpty() ? "heliograph cluster show orders" : usual;
    }
}
