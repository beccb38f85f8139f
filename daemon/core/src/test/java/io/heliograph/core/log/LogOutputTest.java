package io.heliograph.core.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LogOutputTest {

    private static final String LONG = "x".repeat(LogOutput.MAX_QUEUED_BYTES / 21);

    private final CompletableFuture<Boolean> isRead = new CompletableFuture<>();
    private volatile boolean isBroken;
    private volatile Instant now = Instant.parse("2027-01-01T00:00:00Z");

    private final ByteArrayOutputStream pipe = new ByteArrayOutputStream() {
        @Override
        public void write(byte[] line) throws IOException {
            isRead.join();
            if (isBroken) {
                throw new IOException("Broken pipe");
            }
            super.write(line);
        }
    };

    private final LogOutput output = new LogOutput(pipe, () -> now);

    private void log(String logger, String message, int times) {
        for (int i = 0; i < times; i++) {
            LoggingEvent event = new LoggingEvent();
            event.setLevel(Level.INFO);
            event.setLoggerName(logger);
            event.setMessage(message);
            output.append(event);
        }
    }

    private List<String> read() {
        isRead.complete(true);
        output.flush();
        return pipe.toString(StandardCharsets.UTF_8).lines().toList();
    }

    @Test
    void when_nothing_reads_the_output_then_other_lines_are_dropped_before_audit_lines() {
        log("other", LONG, 30);
        log(LogOutput.AUDIT, LONG, 10);

        assertThat(output.droppedOtherLines()).isEqualTo(20);
        assertThat(output.droppedAuditLines()).isZero();
        assertThat(output.warning()).isEmpty();
        assertThat(read()).hasSize(21).last().asString().contains("Dropped 20 log lines");
    }

    @Test
    void when_an_audit_line_does_not_fit_then_that_is_a_problem_for_an_hour() {
        log(LogOutput.AUDIT, LONG, 23);
        assertThat(output.droppedAuditLines()).isEqualTo(3);
        read();

        now = now.plus(Duration.ofMinutes(59));
        assertThat(output.warning().map(ActiveCondition::kind)).contains(Condition.AUDIT_LINES_LOST);
        now = now.plus(Duration.ofMinutes(2));
        assertThat(output.warning()).isEmpty();
    }

    @Test
    void when_a_write_fails_then_its_line_counts_as_dropped() {
        isBroken = true;
        log("other", "a", 2);
        log(LogOutput.AUDIT, "b", 1);
        assertThat(read()).isEmpty();
        assertThat(output.droppedOtherLines()).isEqualTo(2);
        assertThat(output.warning()).isPresent();

        isBroken = false;
        log("other", "c", 1);
        assertThat(read()).hasSize(2).last().asString().contains("Dropped 3 log lines");
    }

    @Test
    void when_nothing_reads_the_output_then_the_process_can_still_end() {
        output.writeLast("heliograph: the disk has failed");
        assertThat(pipe.size()).isZero();
        assertThat(read()).containsExactly("heliograph: the disk has failed");
    }
}
