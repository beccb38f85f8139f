package io.heliograph.daemon.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.daemon.config.Configuration.NotificationForm;
import io.heliograph.daemon.config.Configuration.Notifications;
import io.heliograph.daemon.config.Defaults;
import io.heliograph.daemon.fakes.FakeClock;
import io.heliograph.daemon.ha.model.ClusterStatus;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.notify.Problems.Problem;
import io.heliograph.daemon.notify.Problems.Subject;
import io.heliograph.kv.SecretFile;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NotifierTest {

    private static final ClusterStatus DEAD = new ClusterStatus(
            Condition.DEAD_MASTER,
            Instant.EPOCH,
            Condition.DEAD_MASTER.description(),
            "heliograph cluster show orders",
            null,
            null);

    private static final Problem DOWN = new Problem("down", Severity.WARNING, "is down: refused", "");

    @TempDir
    private Path directory;

    private final FakeClock clock = new FakeClock();
    private final List<String> received = new ArrayList<>();
    private final List<Boolean> results = new ArrayList<>();
    private final List<ObjectNode> events = new ArrayList<>();
    private Map<String, ClusterStatus> conditions = Map.of();
    private Map<Subject, Problem> ofNodes = Map.of();
    private Problems problems;
    private boolean isDown;
    private TestNode node;
    private Notifier notifier;

    @BeforeEach
    void start() throws Exception {
        node = TestNode.alone();
        node.log.becomeLeader();
        problems = new Problems(node.log, () -> conditions, () -> ofNodes);
        notifier = notifier();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private Notifier notifier() {
        return notifier(new ConcurrentHashMap<>(), event -> {
            if (isDown) {
                throw new IOException("connection refused");
            }
            events.add(event);
            received.add(event.path("cluster").asText(event.path("node").asText()) + " "
                    + event.path("to").asText(event.path("condition").asText()));
        });
    }

    private Notifier notifier(Map<Notifier.Receiver, Long> accepted, Notifier.Receiver receiver) {
        return new Notifier(
                node.log,
                () -> node.state.machine().state(),
                problems,
                node.masters,
                receiver,
                accepted,
                clock,
                results::add);
    }

    private void publish(String alias, int number) {
        node.masters.publish(alias, HostPort.parse("127.0.0." + number + ":1"), true, null, 0, "", "");
    }

    private void rounds(int seconds) {
        for (int i = 0; i < seconds; i++) {
            problems.refresh();
            notifier.round();
            clock.advance(Duration.ofSeconds(1));
        }
    }

    @Test
    void when_masters_change_then_each_change_is_sent_once_and_in_order() {
        publish("a", 1);
        publish("a", 2);
        publish("b", 1);
        publish("b", 3);
        rounds(3);
        assertThat(received).containsExactly("a 127.0.0.2:1", "b 127.0.0.3:1");
        notifier = notifier(); // of the next leader
        publish("a", 4);
        rounds(3);
        assertThat(received).hasSize(3).endsWith("a 127.0.0.4:1");
    }

    @Test
    void when_the_receiver_is_down_then_nothing_is_lost_and_it_is_not_called_too_often() {
        isDown = true;
        publish("a", 1);
        publish("a", 2);
        rounds(90);
        publish("a", 3);
        assertThat(received).isEmpty();
        isDown = false;
        rounds(70);
        assertThat(received).containsExactly("a 127.0.0.2:1", "a 127.0.0.3:1");
    }

    @Test
    void when_one_receiver_is_down_then_the_other_gets_each_change_and_nothing_is_lost() {
        Map<Notifier.Receiver, Long> accepted = new ConcurrentHashMap<>();
        List<String> program = new ArrayList<>();
        isDown = true;
        List<Notifier> both = List.of(
                notifier(accepted, event -> program.add(event.path("to").asText())), notifier(accepted, event -> {
                    throw new IOException("connection refused");
                }));
        publish("a", 1);
        publish("a", 2);
        publish("a", 3);
        both.forEach(Notifier::round);
        assertThat(program).containsExactly("127.0.0.2:1", "127.0.0.3:1");
        assertThat(node.state.machine().state().notified())
                .as("the next leader must send them to the other receiver")
                .isZero();
        isDown = false;
        notifier = notifier(); // of the next leader
        rounds(3);
        assertThat(received).containsExactly("a 127.0.0.2:1", "a 127.0.0.3:1");
    }

    /** The events of all other clusters would wait behind it. */
    @Test
    void when_a_receiver_rejects_an_event_then_it_gets_the_next_one() {
        notifier = notifier(new ConcurrentHashMap<>(), event -> {
            if (event.path("to").asText().equals("127.0.0.2:1")) {
                throw new Notifier.RejectedException("status 400");
            }
            received.add(event.path("to").asText());
        });
        publish("a", 1);
        publish("a", 2);
        publish("a", 3);
        rounds(1);
        assertThat(received).containsExactly("127.0.0.3:1");
        assertThat(results).containsExactly(false, true);
    }

    /** The formats of Slack, Teams and PagerDuty. */
    @Test
    void when_a_receiver_has_its_own_format_then_the_text_is_sent_in_that_format() throws Exception {
        conditions = Map.of("a", DEAD);
        rounds(30);
        conditions = Map.of();
        rounds(30);
        publish("a", 1);
        publish("a", 2);
        rounds(1);
        String sentence = events.get(0).path("text").asText();
        assertThat(sentence).isEqualTo("a: " + DEAD.message() + ". Run: " + DEAD.command());
        assertThat(events.get(1).path("text").asText()).isEqualTo("a: all is well again");
        assertThat(events.get(2).path("text").asText())
                .isEqualTo("a: master changed from 127.0.0.1:1 to 127.0.0.2:1 (published)");
        assertThat(events.get(2).path("event").asText()).isEqualTo("master-changed");
        assertThat(events.get(2).path("kind").asText()).isEqualTo("published");
        assertThat(Receivers.body(NotificationForm.SLACK, events.get(0), null).toString())
                .isEqualTo("{\"text\":\"" + sentence + "\"}");
        assertThat(Receivers.body(NotificationForm.TEAMS, events.get(0), null)
                        .at("/attachments/0/content/body/0/text")
                        .asText())
                .isEqualTo(sentence);
        Path key = Files.writeString(directory.resolve("key"), "0123456789abcdef0123456789abcdef\n");
        ObjectNode alert = Receivers.body(NotificationForm.PAGERDUTY, events.get(0), SecretFile.open(key));
        assertThat(alert.path("routing_key").asText()).hasSize(32);
        assertThat(alert.path("event_action").asText()).isEqualTo("trigger");
        assertThat(alert.at("/payload/severity").asText()).isEqualTo("critical");
        ObjectNode end = Receivers.body(NotificationForm.PAGERDUTY, events.get(1), SecretFile.open(key));
        assertThat(end.path("event_action").asText()).isEqualTo("resolve");
        assertThat(end.path("dedup_key")).isEqualTo(alert.path("dedup_key"));
        assertThat(Receivers.body(NotificationForm.PAGERDUTY, events.get(2), SecretFile.open(key)))
                .isNull();
    }

    @Test
    void when_a_condition_lasts_then_its_start_and_end_are_sent() {
        conditions = Map.of("a", DEAD);
        rounds(5);
        conditions = Map.of();
        rounds(20);
        assertThat(received).as("too short").isEmpty();
        conditions = Map.of("a", DEAD);
        rounds(30);
        conditions = Map.of();
        rounds(30);
        assertThat(received).containsExactly("a dead-master", "a none");
    }

    @Test
    void when_a_condition_is_sent_then_the_event_has_its_severity_and_command() {
        conditions = Map.of("a", DEAD);
        rounds(30);
        conditions = Map.of();
        rounds(30);
        assertThat(events).extracting(event -> event.path("severity").asText()).containsExactly("critical", "ok");
        assertThat(events)
                .extracting(event -> event.path("message").asText())
                .containsExactly(DEAD.message(), "all is well again");
        assertThat(events).extracting(event -> event.path("command").asText()).containsExactly(DEAD.command(), "");
    }

    /** A cluster can have the name of a node. */
    @Test
    void when_a_store_is_down_then_it_is_reported_separately_from_the_clusters() throws Exception {
        conditions = Map.of("a", DEAD);
        ofNodes = Map.of(new Subject("node", "a"), DOWN);
        rounds(30);
        assertThat(received).containsExactlyInAnyOrder("a dead-master", "a down");
        assertThat(events).extracting(event -> event.path("text").asText()).contains("a is down: refused");
        assertThat(events)
                .extracting(event -> Receivers.body(NotificationForm.PAGERDUTY, event, null)
                        .path("dedup_key")
                        .asText())
                .doesNotHaveDuplicates();
    }

    @Test
    void when_a_node_is_unreachable_then_the_problem_of_its_store_is_not_resolved() {
        Subject consul = new Subject("node", "dc1/consul");
        ofNodes = Map.of(consul, DOWN);
        rounds(30);
        ofNodes = Map.of(new Subject("node", "dc1"), DOWN);
        rounds(30);
        assertThat(received).containsExactly("dc1/consul down", "dc1 down");

        node.log.loseLeader();
        ofNodes = Map.of();
        rounds(3);
        node.log.becomeLeader();
        ofNodes = Map.of(consul, DOWN);
        rounds(30);
        assertThat(received).containsExactlyInAnyOrder("dc1/consul down", "dc1 down", "dc1/consul down", "dc1 none");
    }

    @Test
    void when_the_leader_changes_then_the_next_one_reports_whether_each_condition_has_ended() {
        conditions = Map.of("a", DEAD, "b", DEAD);
        node.log.becomeFollower("dc2");
        rounds(3);
        node.log.becomeLeader();
        conditions = Map.of("b", DEAD);
        rounds(30);
        assertThat(received).containsExactlyInAnyOrder("a none", "b dead-master");
    }

    @Test
    void when_the_node_is_a_follower_or_a_change_is_old_then_nothing_is_sent() {
        publish("a", 1);
        publish("a", 2);
        node.log.becomeFollower("dc2");
        rounds(3);
        clock.advance(Duration.ofHours(2));
        node.log.becomeLeader();
        rounds(3);
        assertThat(received).isEmpty();
        assertThat(node.state.machine().state().notified()).isPositive();
    }

    @Test
    void when_program_and_url_are_configured_then_both_get_the_event_and_can_reject_it() throws Exception {
        Path program = directory.resolve("on-event");
        Files.writeString(
                program,
                "#!/bin/sh\ncat > " + directory + "/in; echo $HELIOGRAPH_EVENT_CLUSTER > " + directory + "/name\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        AtomicInteger status = new AtomicInteger(204);
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", request -> {
            received.add(new String(request.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            request.sendResponseHeaders(status.get(), -1);
            request.close();
        });
        server.start();
        try {
            ObjectNode event = JsonNodeFactory.instance.objectNode().put("cluster", "$(touch /tmp/never) a");
            String url = "http://127.0.0.1:" + server.getAddress().getPort() + "/";
            List<Notifier.Receiver> receivers =
                    Receivers.of(new Notifications(program, url, NotificationForm.EVENT, null));
            receivers.get(0).accept(event);
            assertThat(directory.resolve("in")).hasContent(event.toString());
            assertThat(directory.resolve("name")).hasContent("$(touch /tmp/never) a");
            assertThat(received).isEmpty();
            receivers.get(1).accept(event);
            assertThat(received).containsExactly(event.toString());

            status.set(500);
            assertThatThrownBy(() -> receivers.get(1).accept(event)).hasMessageContaining("status 500");
            status.set(400); // a chat wants another format
            assertThatThrownBy(() -> receivers.get(1).accept(event)).isInstanceOf(Notifier.RejectedException.class);
            status.set(429);
            assertThatThrownBy(() -> receivers.get(1).accept(event)).hasMessageContaining("status 429");
            Files.writeString(program, "#!/bin/sh\nexit 3\n");
            assertThatThrownBy(() -> receivers.get(0).accept(event)).hasMessageContaining("exit code 3");
        } finally {
            server.stop(0);
        }
        assertThat(Receivers.of(Defaults.NOTIFICATIONS)).isEmpty();
    }
}
