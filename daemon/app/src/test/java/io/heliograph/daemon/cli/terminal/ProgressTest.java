package io.heliograph.daemon.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.testing.Patience;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** The progress line on a terminal. */
class ProgressTest {

    private final StringWriter shown = new StringWriter();
    private final PrintWriter err = new PrintWriter(shown, true);

    @Test
    void when_seconds_pass_then_one_line_counts_them_and_is_erased_at_the_end() {
        try (Progress progress = new Progress(err, false, "waiting for \u001b[2Jzk")) {
            progress.tick();
            progress.tick();
        }
        String line = "\r\u001b[Kwaiting for ?[2Jzk … ";
        assertThat(shown).hasToString(line + "1 s" + line + "2 s" + "\r\u001b[K");
    }

    @Test
    void when_the_task_takes_less_than_a_second_then_nothing_is_printed() {
        Progress progress = new Progress(err, true, "waiting");
        progress.close();
        progress.tick();
        assertThat(shown).hasToString("");
    }

    @Test
    void when_standard_error_is_a_terminal_then_the_timer_counts() {
        try (Progress progress = new Progress(err, true, "waiting")) {
            Awaitility.await()
                    .atMost(Patience.seconds(10))
                    .untilAsserted(() -> assertThat(shown.toString()).contains("waiting … 1 s"));
        }
        assertThat(shown.toString()).endsWith("\r\u001b[K");
    }
}
