package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.Condition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps {@code docs/runbooks} complete. */
class RunbooksTest {

    private static final Path ROOT = Path.of("../..");
    private static final Path RULES = ROOT.resolve("deploy/prometheus/heliograph.rules.yml");
    private static final Pattern NAMED_BY_ALERT = Pattern.compile("runbook_url: .*/docs/runbooks/([a-z-]+)\\.md");

    private static Set<String> names() throws IOException {
        Set<String> names = new TreeSet<>();
        EnumSet.complementOf(EnumSet.of(Condition.NONE)).forEach(condition -> names.add(condition.text()));
        NAMED_BY_ALERT.matcher(Files.readString(RULES)).results().forEach(match -> names.add(match.group(1)));
        return names;
    }

    private static String runbook(String name) throws IOException {
        return Files.readString(ROOT.resolve("docs/runbooks/" + name + ".md"));
    }

    @Test
    void when_the_conditions_and_alerts_are_listed_then_each_has_a_runbook_and_no_runbook_is_left_over()
            throws IOException {
        try (Stream<Path> files = Files.list(ROOT.resolve("docs/runbooks"))) {
            assertThat(files.map(file -> file.getFileName().toString().replace(".md", "")))
                    .filteredOn(name -> !name.equals("README"))
                    .containsExactlyInAnyOrderElementsOf(names());
        }
    }

    @Test
    void when_a_runbook_is_opened_then_it_answers_the_three_questions() throws IOException {
        for (String name : names()) {
            assertThat(runbook(name).lines().filter(line -> line.matches("##? .*")))
                    .containsExactly(
                            "# `" + name + "`", "## What it means", "## What applications see", "## What to do");
        }
    }

    @Test
    void when_an_alert_is_defined_then_it_links_to_a_runbook() throws IOException {
        List<String> alerts = List.of(Files.readString(RULES).split("- alert: "));

        assertThat(alerts.subList(1, alerts.size())).isNotEmpty().allMatch(alert -> alert.contains("runbook_url: "));
    }
}
