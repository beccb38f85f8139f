package io.heliograph.daemon.notify;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.Condition;
import io.heliograph.daemon.health.Problem;
import io.heliograph.daemon.health.Reports;
import io.heliograph.daemon.health.Subject;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class EventTest {

    @Test
    void when_a_cluster_has_several_conditions_then_the_event_lists_the_others() {
        Subject orders = Subject.cluster("orders");
        List<Problem> problems = Stream.of(Condition.DEAD_MASTER, Condition.DEAD_REPLICA)
                .map(kind -> new Problem(orders, Reports.condition(kind, null)))
                .toList();

        Event event = Event.of(orders, problems, Instant.EPOCH, Instant.EPOCH);

        assertThat(event.json().path("others").findValuesAsText("condition")).containsExactly("dead-replica");
        assertThat(event.json().path("text").asText())
                .contains("Also: " + problems.get(1).title())
                .endsWith("Run: repair")
                .doesNotContain("force");
        assertThat(event.json().at("/lastResort/command").asText()).isEqualTo("force");
    }
}
