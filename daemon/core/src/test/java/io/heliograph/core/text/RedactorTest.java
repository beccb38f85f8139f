package io.heliograph.core.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.core.process.ProgramRunner;
import io.heliograph.testing.Patience;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Secrets whose value the node does not know. {@code DebugCommandTest} covers the configured ones. */
@Tag("ci")
class RedactorTest {

    private static String shared(String text) {
        return new Redactor(List.of()).forSharing(TextNode.valueOf(text)).asText();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "s3://key:PLAN/TED@bucket/file",
                "https://host/file?signature=PLANTED",
                "Authorization: Bearer PLANTED",
                "--password=PLANTED",
                "eyJhbGciOi.PLANTED.x",
                "pbkdf2-sha256$1$salt$PLANTED",
                "GET /api/begin-downtime/db1/3306/me/PLANTED by admin",
                "Pause[until=1, reason=a, PLANTED]",
                "A notification was rejected: {\"text\":\"switchover: PLANTED\",\"reason\":\"PLANTED\"}",
                "-----BEGIN PRIVATE KEY-----\nPLANTED"
            })
    void when_text_has_the_form_of_a_secret_then_it_is_not_shared(String text) {
        assertThat(shared("saved to " + text)).startsWith("saved to ").doesNotContain("PLAN", "TED");
    }

    @ParameterizedTest
    @CsvSource({"exit 3, false", "sleep 60, false", "sleep 60, true", "yes PLANTED | head -c 17000000; sleep 60, false"
    })
    void when_a_program_fails_in_any_way_then_its_output_is_not_shared(String end, boolean isKilled) {
        try (ProgramRunner runner = new ProgramRunner(Patience.seconds(1), "hooks.timeout")) {
            CompletableFuture<String> failure =
                    runner.run("a", List.of("sh", "-c", "echo PLANTED; " + end), Map.of(), "");
            if (isKilled) {
                await().until(() ->
                        failure.isDone() || !runner.recentOutput("a").isEmpty());
                runner.kill("a");
            }

            assertThat(failure.join()).contains("PLANTED");
            assertThat(shared(failure.join())).doesNotContain("PLANTED");
        }
    }

    @Test
    void when_a_secret_is_short_or_empty_then_other_words_stay() {
        assertThat(new Redactor(List.of("", "on")).withoutKnown("connection with 'on'"))
                .isEqualTo("connection with '[redacted]'");
    }
}
