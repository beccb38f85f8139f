package io.heliograph.daemon.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.config.Configuration.NotificationForm;
import io.heliograph.core.config.Configuration.Notifications;
import io.heliograph.daemon.health.Problem;
import io.heliograph.daemon.health.Reports;
import io.heliograph.daemon.health.Subject;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The server follows PagerDuty's rule: a trigger pages only if its key has no open incident. */
class PagerDutyTest {

    private static final Subject ORDERS = Subject.cluster("orders");

    private final Set<String> open = ConcurrentHashMap.newKeySet();
    private final List<String> pages = new CopyOnWriteArrayList<>();
    private final List<Outbox> outboxes = new ArrayList<>();
    private HttpServer server;

    @BeforeEach
    void listen() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            JsonNode request = new ObjectMapper().readTree(exchange.getRequestBody());
            String key = request.path("dedup_key").asText();
            if (request.path("event_action").asText().equals("resolve")) {
                open.remove(key);
            } else if (open.add(key)) {
                pages.add(request.at("/payload/severity").asText());
            }
            exchange.sendResponseHeaders(202, -1);
            exchange.close();
        });
        server.start();
    }

    @AfterEach
    void close() {
        outboxes.forEach(outbox -> outbox.receiver.close());
        server.stop(0);
    }

    private Outbox outboxOf(String group) {
        String url = "http://127.0.0.1:" + server.getAddress().getPort();
        Duration timeout = Patience.seconds(10);
        Notifications settings = new Notifications(null, url, NotificationForm.PAGERDUTY, null, "none", timeout);
        outboxes.add(new Outbox(new Webhook(url, settings, () -> group, Map.of()), timeout, _ -> {}));
        return outboxes.getLast();
    }

    /** @param conditions the worst first; none for a recovery */
    private static void report(Outbox outbox, Condition... conditions) {
        List<Problem> problems = Stream.of(conditions)
                .map(kind -> new Problem(ORDERS, Reports.condition(kind, null)))
                .toList();
        Event event = Event.of(ORDERS, problems, Instant.EPOCH, Instant.MAX);
        await().atMost(Patience.seconds(20)).pollInterval(Duration.ofMillis(10)).until(() -> {
            outbox.send(List.of(event), Instant.now());
            return !outbox.isPending(event);
        });
    }

    @Test
    void when_a_warning_is_open_then_a_dead_master_pages_and_the_recovery_resolves_both() {
        Outbox outbox = outboxOf("one");
        report(outbox, Condition.DEAD_REPLICA);

        report(outbox, Condition.DEAD_MASTER, Condition.DEAD_REPLICA);

        assertThat(pages).containsExactly("warning", "critical");
        report(outbox);
        assertThat(open).isEmpty();
    }

    @Test
    void when_a_critical_incident_is_open_then_only_another_critical_problem_pages_again() {
        Outbox outbox = outboxOf("one");
        report(outbox, Condition.COMMITTING_ALONE);
        report(outbox, Condition.COMMITTING_ALONE, Condition.DEAD_REPLICA);
        assertThat(pages).hasSize(1);

        report(outbox, Condition.COMMITTING_ALONE, Condition.LOST_WRITES);
        report(outbox, Condition.LOST_WRITES);
        report(outbox, Condition.DEAD_MASTER, Condition.LOST_WRITES);

        assertThat(pages).containsExactly("critical", "critical", "critical");
    }

    @Test
    void when_two_groups_share_a_routing_key_then_neither_resolves_the_incident_of_the_other() {
        Outbox one = outboxOf("one");
        report(one, Condition.DEAD_MASTER);
        report(outboxOf("two"), Condition.DEAD_MASTER);

        report(one);

        assertThat(pages).hasSize(2);
        assertThat(open).singleElement().asString().contains("/two/");
    }
}
