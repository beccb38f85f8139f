package io.heliograph.daemon.notify;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.ha.model.ActiveCondition;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.daemon.notify.Problems.Problem;
import io.heliograph.daemon.notify.Problems.Subject;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventTest {

    @Test
    void when_a_cluster_has_several_conditions_then_the_event_lists_the_others() {
        ActiveCondition other = new ActiveCondition(Condition.DEAD_REPLICA, null, "db3 is down", "");
        Problem problem = new Problem("dead-master", Severity.CRITICAL, "db1 is down", "", List.of(other));

        Event event = Event.of(new Subject(Subject.CLUSTER, "orders"), problem, Instant.EPOCH);

        assertThat(event.json().path("others").findValuesAsText("condition")).containsExactly("dead-replica");
        assertThat(event.json().path("text").asText()).contains("Also: db3 is down");
    }
}
