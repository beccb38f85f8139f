package io.heliograph.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.ScriptTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Prometheus evaluates the alert rules as {@code heliograph.test.yml} expects. */
@Tag("ci")
class AlertRulesTest {

    private static final Path RULES = Path.of("../deploy/prometheus/heliograph.rules.yml");
    private static final Path TESTS = Path.of("deploy/heliograph.test.yml");
    private static final Pattern ALERT = Pattern.compile("- alert: (\\w+)");

    @Test
    void when_prometheus_evaluates_the_rules_then_each_alert_fires_only_with_its_cause() {
        Commands.run(List.of(ScriptTools.promtool().toString(), "test", "rules", TESTS.toString()));
    }

    @Test
    void when_a_rule_exists_then_its_alert_is_tested() throws IOException {
        String tests = Files.readString(TESTS);

        assertThat(ALERT.matcher(Files.readString(RULES)).results().map(match -> match.group(1)))
                .isNotEmpty()
                .allSatisfy(alert -> assertThat(tests).contains(alert));
    }
}
