package io.heliograph.daemon.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.fakes.LogLines;
import io.heliograph.testing.Patience;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class GcPausesTest {

    @Test
    void when_the_jvm_collects_garbage_then_the_pause_is_exported_and_logged() throws Exception {
        Metrics metrics = new Metrics();
        GcPauses pauses = metrics.watchGcPauses(Duration.ZERO);
        try (pauses;
                LogLines log = LogLines.of(GcPauses.class.getName())) {
            System.gc();

            await().atMost(Patience.seconds(10)).untilAsserted(() -> {
                assertThat(metrics.scrape()).containsPattern("jvm_gc_pause_seconds_count.*System.gc");
                assertThat(log.messages()).anyMatch(line -> line.contains("System.gc()"));
            });
        }
    }

    @Test
    void when_a_pause_takes_at_most_half_of_the_election_timeout_then_it_is_not_logged() throws Exception {
        try (GcPauses pauses = new Metrics().watchGcPauses(Duration.ofSeconds(60));
                LogLines log = LogLines.of(GcPauses.class.getName())) {
            pauses.onPause(30_000, "test");
            pauses.onPause(30_001, "test");

            assertThat(log.messages())
                    .filteredOn(line -> line.contains("(test)"))
                    .singleElement()
                    .asString()
                    .contains("30001 ms", "60000 ms");
        }
    }
}
