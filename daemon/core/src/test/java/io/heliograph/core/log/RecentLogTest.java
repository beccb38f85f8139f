package io.heliograph.core.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import org.junit.jupiter.api.Test;

class RecentLogTest {
    private final RecentLog log = new RecentLog();

    private void add(Level level, String message) {
        LoggingEvent event = new LoggingEvent();
        event.setLoggerName("io.heliograph.Test");
        event.setLevel(level);
        event.setMessage(message);
        log.append(event);
    }

    @Test
    void when_the_log_is_long_then_only_its_end_is_kept() {
        for (int i = 1; i <= 500; i++) {
            add(Level.INFO, "x".repeat(1_000) + " line " + i);
        }
        add(Level.DEBUG, "a whole request");

        assertThat(String.join("", log.lines()))
                .hasSizeBetween(250 * 1024, 256 * 1024)
                .endsWith("line 500");
    }

    @Test
    void when_an_event_is_long_then_it_is_cut_between_words() {
        add(Level.WARN, "password ".repeat(10_000));

        assertThat(log.lines().get(0)).hasSizeLessThan(4_100).endsWith(" password …");
    }
}
