package io.heliograph.daemon.notify;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Command;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.config.Configuration.NotificationForm;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeLog;
import io.heliograph.daemon.health.ClusterReport;
import io.heliograph.daemon.health.Health;
import io.heliograph.daemon.health.MemberStatus;
import io.heliograph.daemon.health.NodeHealth;
import io.heliograph.daemon.health.Problem;
import io.heliograph.daemon.health.Reports;
import io.heliograph.daemon.health.Subject;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.notify.Receiver.Outcome;
import io.heliograph.daemon.notify.Receiver.Result;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.net.HostPort;
import io.heliograph.testing.FreePorts;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("interfaces")
class NotifierTest {

    private static final ClusterStatus DEAD =
            new ClusterStatus(List.of(Reports.condition(Condition.DEAD_MASTER, null)), null, null);

    private static final MemberStatus.Store DOWN = Reports.store(StoreStatus.State.DOWN, 0, "refused", 0);

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Result FAILED = new Result(Outcome.FAILED, "exit code 1");

    /** Never responds if the function returns null. */
    private record Fake(
            String name, boolean isChat, Function<ObjectNode, Result> results, List<CompletableFuture<Result>> hanging)
            implements Receiver {

        Fake(String name, boolean isChat, Function<ObjectNode, Result> results) {
            this(name, isChat, results, new ArrayList<>());
        }

        @Override
        public CompletableFuture<Result> send(ObjectNode event) {
            Result result = results.apply(event);
            if (result != null) {
                return CompletableFuture.completedFuture(result);
            }
            hanging.add(new CompletableFuture<>());
            return hanging.get(hanging.size() - 1);
        }
    }

    private final FakeClock clock = new FakeClock();
    private final List<String> received = new ArrayList<>();
    private final List<String> results = new ArrayList<>();
    private final List<ObjectNode> events = new ArrayList<>();
    private Map<String, ClusterStatus> conditions = Map.of();
    private NodeHealth peer = Reports.node("dc3", true);

    private boolean isDown;
    private TestNode node;
    private Notifier notifier;

    @BeforeEach
    void start() throws Exception {
        node = TestNode.alone();
        node.log.becomeLeader();

        notifier = notifier();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private List<ClusterReport> clusters() {
        return conditions.entrySet().stream()
                .map(each -> Reports.cluster(each.getKey(), each.getValue()))
                .toList();
    }

    private Notifier notifier() {
        return notifier(new Fake("url", false, event -> {
            if (isDown) {
                return FAILED;
            }
            events.add(event);
            received.add(event.path("cluster").asText(event.path("node").asText()) + " "
                    + event.path("to").asText(event.path("condition").asText()));
            return Result.ACCEPTED;
        }));
    }

    private Notifier notifier(Receiver... receivers) {
        return notifier(node, receivers);
    }

    private Notifier notifier(TestNode on, Receiver... receivers) {
        return new Notifier(on.log, () -> on.state.machine().state(), List.of(receivers), TIMEOUT, clock, results::add);
    }

    /** Accepts all events, and adds their texts to a list. */
    private static Receiver recording(String name, boolean isChat, List<String> texts) {
        return new Fake(name, isChat, event -> {
            texts.add(event.path("text").asText());
            return Result.ACCEPTED;
        });
    }

    private void changeMasters(int clusters) {
        for (int i = 0; i < clusters; i++) {
            publish("c" + i, 1);
            publish("c" + i, 2);
        }
    }

    private void publish(String alias, int number) {
        node.masters.publish(alias, HostPort.parse("127.0.0." + number + ":1"), true, null, 0, "", "");
    }

    private void rounds(int seconds) {
        Instant end = clock.instant().plusSeconds(seconds);
        while (clock.instant().isBefore(end)) {

            clock.advance(notifier.round(
                    () -> Health.of(List.of(Reports.node("dc1", true), peer), clusters()), node.masters));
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
        List<String> program = new ArrayList<>();
        notifier = notifier(recording("command", false, program), new Fake("url", false, event -> FAILED));
        publish("a", 1);
        publish("a", 2);
        publish("a", 3);
        rounds(1);
        assertThat(program).hasSize(2);
        assertThat(node.state.machine().state().notified())
                .as("the next leader must send them to the other receiver")
                .isLessThan(node.state
                        .machine()
                        .state()
                        .history()
                        .all()
                        .getFirst()
                        .revision()
                        .value());
        notifier = notifier(); // of the next leader
        rounds(3);
        assertThat(received).containsExactly("a 127.0.0.2:1", "a 127.0.0.3:1");
    }

    /** The events of all other clusters would wait behind it. */
    @Test
    void when_a_receiver_rejects_an_event_then_it_gets_the_next_one() {
        notifier = notifier(new Fake("url", false, event -> {
            if (event.path("to").asText().equals("127.0.0.2:1")) {
                return new Result(Outcome.REJECTED, "status 400");
            }
            received.add(event.path("to").asText());
            return Result.ACCEPTED;
        }));
        publish("a", 1);
        publish("a", 2);
        publish("a", 3);
        rounds(1);
        assertThat(received).containsExactly("127.0.0.3:1");
        assertThat(results).containsExactly("rejected", "accepted");
    }

    @Test
    void when_an_old_master_returns_with_transactions_then_the_finding_and_the_saved_file_are_each_sent_once()
            throws Exception {
        publish("a", 1);
        publish("a", 2);
        rounds(2);
        long revision = events.remove(0).path("revision").asLong();

        for (String saved : List.of("", "saved in /a.sql")) {
            node.masters.append(new Command.RecordLoss(
                    "a",
                    revision,
                    new MeasuredLoss("0-1:8-9", 2, false, LossFinding.UNKNOWN, saved, clock.millis(), 0)));
            rounds(2);
            notifier = notifier();
            rounds(2);
        }

        assertThat(events).extracting(event -> event.path("finding").asText()).containsExactly("unknown", "unknown");
        assertThat(events.get(1).path("text").asText()).contains("0-1:8-9", "unknown", "/a.sql");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2 | NOT_ACKNOWLEDGED      | none | a: No acknowledged write was lost. 127.0.0.1:1 has returned with 2 unconfirmed commits
            0 | UNKNOWN               | none | a: No acknowledged write was lost. 127.0.0.1:1 has returned with no transaction
            2 | POSSIBLY_ACKNOWLEDGED | lost | a: Writes were lost: at least 2 transactions of 127.0.0.1:1.
            """)
    void when_a_measurement_settles_the_loss_then_its_event_begins_with_the_outcome(
            int count, LossFinding finding, String outcome, String text) throws Exception {
        publish("a", 1);
        publish("a", 2);
        rounds(2);
        JsonNode change = events.remove(0);
        assertThat(change.at("/loss/cause").asText()).isEqualTo("other-tool");

        node.masters.append(new Command.RecordLoss(
                "a",
                change.path("revision").asLong(),
                new MeasuredLoss(count == 0 ? "" : "0-1:8-9", count, true, finding, "", clock.millis(), 0)));
        rounds(2);

        assertThat(events).singleElement().satisfies(event -> {
            assertThat(event.at("/loss/outcome").asText()).isEqualTo(outcome);
            assertThat(event.path("text").asText()).startsWith(text);
        });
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
        assertThat(sentence)
                .isEqualTo(
                        "a has no working master. It is broken. Applications cannot write. Next step: Repair it. Run: repair");
        assertThat(events.get(1).path("text").asText()).isEqualTo("a: all is well again");
        assertThat(events.get(2).path("text").asText())
                .isEqualTo(
                        "a: It is unknown whether writes were lost, because Heliograph did not promote the new master. The master changed from 127.0.0.1:1 to 127.0.0.2:1 (published)");
        assertThat(events.get(2).path("event").asText()).isEqualTo("master-changed");
        assertThat(events.get(2).path("kind").asText()).isEqualTo("published");
        String link = "http://127.0.0.1:" + node.port() + "/#/clusters/a";
        assertThat(events).extracting(event -> event.path("url").asText()).containsOnly(link);
        String runbook = "http://127.0.0.1:" + node.port() + "/docs/runbooks/dead-master.md";
        assertThat(events).extracting(event -> event.path("runbook").asText()).containsExactly(runbook, "", "");
        assertThat(Webhook.body(NotificationForm.SLACK, events.get(0)).toString())
                .isEqualTo("{\"text\":\"" + sentence + "\\n" + link + "\\nRunbook: " + runbook + "\"}");
        assertThat(Webhook.body(NotificationForm.TEAMS, events.get(0)).findValuesAsText("url"))
                .containsExactly(link, runbook);
        assertThat(Webhook.body(NotificationForm.TEAMS, events.get(0))
                        .at("/attachments/0/content/body/0/text")
                        .asText())
                .isEqualTo(sentence);
        ObjectNode alert = alertOf(events.get(0));
        assertThat(alert.findValuesAsText("href")).containsExactly(link, runbook);
        assertThat(alert.path("routing_key").asText()).isEqualTo("key");
        assertThat(alert.path("event_action").asText()).isEqualTo("trigger");
        assertThat(alert.at("/payload/severity").asText()).isEqualTo("critical");
    }

    private static ObjectNode alertOf(ObjectNode event) {
        return new PagerDuty("key", "group").requests(event, false).getLast();
    }

    /** PagerDuty rejects an alert without a source. */
    @Test
    void when_subjects_of_each_type_have_one_name_then_each_alert_has_a_source_and_its_own_key() {
        List<ObjectNode> alerts = new ArrayList<>();
        for (Subject.Type type : Subject.Type.values()) {
            Subject subject = new Subject(type, "a", "");
            List<Problem> found = List.of(new Problem(subject, DEAD.conditions().get(0)));
            alerts.add(alertOf(
                    Event.of(subject, found, clock.instant(), clock.instant()).json()));
        }

        assertThat(alerts)
                .extracting(alert -> alert.at("/payload/source").asText())
                .containsOnly("a");
        assertThat(alerts).extracting(alert -> alert.path("dedup_key").asText()).doesNotHaveDuplicates();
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
        assertThat(events).extracting(event -> event.path("command").asText()).containsExactly("repair", "");
    }

    /** A cluster can have the name of a node. */
    @Test
    void when_a_node_is_down_then_it_is_reported_separately_from_the_clusters() throws Exception {
        conditions = Map.of("a", DEAD);
        peer = Reports.silent("a");
        rounds(30);
        assertThat(received).containsExactlyInAnyOrder("a dead-master", "a node-down");
        assertThat(events)
                .extracting(event -> event.path("text").asText())
                .anyMatch(text -> text.contains("a does not respond"));
        assertThat(events).anyMatch(event -> event.path("url").asText().endsWith("/#/nodes"));
        assertThat(events)
                .extracting(event -> alertOf(event).path("dedup_key").asText())
                .doesNotHaveDuplicates();
    }

    @Test
    void when_a_node_is_unreachable_then_the_problem_of_its_store_is_not_resolved() {
        peer = Reports.node("dc3", true, DOWN);
        rounds(30);
        peer = Reports.silent("dc3");
        rounds(30);
        assertThat(received).containsExactly("dc3/consul store-down", "dc3 node-down");

        node.log.loseLeader();
        peer = Reports.node("dc3", true);
        rounds(3);
        node.log.becomeLeader();
        peer = Reports.node("dc3", true, DOWN);
        rounds(30);
        assertThat(received).containsExactly("dc3/consul store-down", "dc3 node-down", "dc3 none");
    }

    @Test
    void when_a_data_centre_is_cut_off_then_one_event_is_sent_and_no_cluster_is_resolved() {
        ClusterStatus deadReplica = new ClusterStatus(
                List.of(Reports.condition(Condition.DEAD_REPLICA, HostPort.parse("db3:3306"))), null, null);
        conditions = Map.of("a", deadReplica);
        rounds(30);

        conditions = Map.of("a", deadReplica, "b", deadReplica);
        peer = Reports.silent("dc3");
        rounds(30);

        assertThat(received).containsExactly("a dead-replica", "dc3 data-centre-unreachable");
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
    void when_many_masters_change_then_a_chat_gets_the_critical_condition_and_one_message_and_a_program_gets_each() {
        List<String> chat = new ArrayList<>();
        List<String> program = new ArrayList<>();
        notifier = notifier(recording("url", true, chat), recording("command", false, program));
        conditions = Map.of("payments", DEAD);
        peer = Reports.silent("dc2");
        rounds(10);
        changeMasters(60);

        rounds(2);

        assertThat(chat).hasSize(3);
        assertThat(chat.get(0)).startsWith("payments has no working master");
        assertThat(chat.get(2)).startsWith("dc2 is out of service");
        assertThat(program).hasSize(62).startsWith(chat.get(0)).endsWith(chat.get(2));
        assertThat(chat.get(1)).isEqualTo("60 master changes:\n" + String.join("\n", program.subList(1, 61)));
    }

    @Test
    void when_masters_change_one_by_one_then_a_chat_gets_few_messages_of_limited_length_with_all_of_them() {
        notifier = notifier(recording("url", true, received));
        publish("a", 1);
        for (int i = 2; i < 6; i++) {
            publish("a", i);
            rounds(1);
        }
        assertThat(received).hasSize(1);
        changeMasters(300);

        rounds(30);

        assertThat(received).hasSize(6).allMatch(text -> text.length() < 12_100);
        assertThat(received.stream().flatMap(String::lines).filter(line -> line.contains("master changed")))
                .hasSize(304);
    }

    @Test
    void when_a_receiver_asks_for_a_pause_then_it_gets_nothing_until_then_and_the_critical_condition_first() {
        Instant resumes = clock.instant().plusSeconds(40);
        notifier = notifier(new Fake("url", false, event -> {
            received.add(event.path("cluster").asText());
            return clock.instant().isBefore(resumes)
                    ? new Result(Outcome.UNAVAILABLE, "status 429", Duration.ofSeconds(40))
                    : Result.ACCEPTED;
        }));
        changeMasters(2);
        conditions = Map.of("payments", DEAD);

        rounds(39);
        assertThat(received).containsExactly("c0");
        rounds(4);
        assertThat(received).containsExactly("c0", "payments", "c0", "c1");
    }

    @Test
    void when_a_receiver_accepts_every_other_event_then_the_backoff_does_not_grow() {
        AtomicInteger attempts = new AtomicInteger();
        notifier = notifier(new Fake(
                "url",
                false,
                event -> attempts.incrementAndGet() % 2 == 0
                        ? Result.ACCEPTED
                        : new Result(Outcome.UNAVAILABLE, "status 429")));
        changeMasters(20);

        rounds(30);

        assertThat(results).filteredOn("accepted"::equals).hasSize(20);
    }

    @Test
    void when_the_events_of_many_clusters_hang_or_fail_then_another_cluster_is_not_delayed() {
        Fake program = new Fake("command", false, event -> {
            String cluster = event.path("cluster").asText();
            received.add(cluster + " " + event.path("to").asText());
            return cluster.equals("other") ? Result.ACCEPTED : cluster.equals("c0") ? FAILED : null;
        });
        notifier = notifier(program);
        changeMasters(30);
        publish("c1", 3);
        publish("other", 1);
        publish("other", 2);

        rounds(2);

        assertThat(received).contains("other 127.0.0.2:1").doesNotContain("c1 127.0.0.3:1");
        node.log.loseLeader();
        rounds(1);
        assertThat(program.hanging()).hasSize(29).allMatch(CompletableFuture::isCancelled);
    }

    @Test
    void when_a_receiver_fails_for_hours_then_the_node_has_a_warning_until_the_event_is_accepted() {
        isDown = true;
        changeMasters(1);
        rounds(5);
        assertThat(notifier.warnings()).as("too short").isEmpty();

        rounds(7_200);
        assertThat(notifier.warnings())
                .extracting(ActiveCondition::message)
                .containsExactly("the receiver url fails, and is retried: exit code 1");
        assertThat(results).containsOnly("failed");

        isDown = false;
        rounds(62);
        assertThat(received).containsExactly("c0 127.0.0.2:1");
        assertThat(notifier.warnings()).isEmpty();
    }

    @Test
    void when_a_receiver_rejects_or_keeps_events_waiting_then_the_node_has_a_warning() {
        notifier = notifier(
                new Fake("url", false, event -> new Result(Outcome.REJECTED, "status 404")),
                new Fake("command", false, event -> null));
        changeMasters(1);

        rounds(200);

        assertThat(notifier.warnings().get(0).message())
                .contains("url rejected an event", "status 404", "command is too slow");
    }

    @Test
    void when_the_leader_changes_then_the_next_one_sends_only_what_is_new_or_was_not_accepted() throws Exception {
        try (TestNode next = new TestNode("dc2", Map.of("dc2", FreePorts.next()))) {
            FakeLog.connect(node.log, next.log);
            next.log.becomeFollower(node.log.status().self());
            Notifier follower = notifier(next, recording("url", false, received));
            Supplier<Health> itsProblems = () -> Health.of(List.of(), clusters());
            notifier = notifier(new Fake(
                    "url", false, event -> event.path("cluster").asText().equals("c0") ? FAILED : Result.ACCEPTED));
            changeMasters(5);
            conditions = Map.of("lasts", DEAD, "ends", DEAD);
            rounds(15);
            conditions = Map.of("lasts", DEAD, "ends", DEAD, "brief", DEAD);
            rounds(1);
            follower.round(itsProblems, next.masters);

            node.log.becomeFollower("dc2");
            next.log.becomeLeader();
            conditions = Map.of("lasts", DEAD);
            for (int i = 0; i < 30; i++) {
                clock.advance(follower.round(itsProblems, next.masters));
            }

            assertThat(received)
                    .containsExactly(
                            "c0: It is unknown whether writes were lost, because Heliograph did not promote the new master. The master changed from 127.0.0.1:1 to 127.0.0.2:1 (published)",
                            "ends: all is well again");
        }
    }

    @Test
    void when_a_restarted_node_leads_at_once_then_it_resolves_the_conditions_that_the_last_leader_has_sent()
            throws Exception {
        try (TestNode restarted = new TestNode("dc2", Map.of("dc1", FreePorts.next(), "dc2", FreePorts.next()))) {
            FakeLog.connect(node.log, restarted.log);
            conditions = Map.of("lasts", DEAD, "ends", DEAD);
            rounds(15);
            assertThat(received).containsExactlyInAnyOrder("lasts dead-master", "ends dead-master");

            node.log.becomeFollower("dc2");
            restarted.log.becomeLeader();
            conditions = Map.of("lasts", DEAD);
            List<String> texts = new ArrayList<>();
            Notifier next = notifier(restarted, recording("url", false, texts));
            for (int i = 0; i < 30; i++) {
                clock.advance(next.round(() -> Health.of(List.of(), clusters()), restarted.masters));
            }

            assertThat(texts)
                    .filteredOn(text -> text.contains("all is well"))
                    .containsExactly("ends: all is well again");
        }
    }

    @Test
    void when_the_leader_changes_while_a_receiver_fails_then_the_next_one_keeps_the_warning_and_retry_after()
            throws Exception {
        try (TestNode next = new TestNode("dc2", Map.of("dc2", FreePorts.next()))) {
            FakeLog.connect(node.log, next.log);
            next.log.becomeFollower(node.log.status().self());
            Notifier follower = notifier(next, recording("url", false, received));
            Supplier<Health> itsProblems = () -> Health.of(List.of(), List.of());
            notifier = notifier(new Fake(
                    "url", false, event -> new Result(Outcome.UNAVAILABLE, "status 429", Duration.ofSeconds(60))));
            changeMasters(1);
            rounds(15);
            follower.round(itsProblems, next.masters);

            node.log.becomeFollower("dc2");
            next.log.becomeLeader();
            for (int i = 0; i < 30; i++) {
                clock.advance(follower.round(itsProblems, next.masters));
                assertThat(follower.warnings().get(0).message()).contains("status 429");
            }
            assertThat(received).isEmpty();

            for (int i = 0; i < 30; i++) {
                clock.advance(follower.round(itsProblems, next.masters));
            }
            assertThat(received).hasSize(1);
            assertThat(follower.warnings()).isEmpty();
        }
    }

    @Test
    void when_a_caller_sends_markup_then_each_field_is_one_line_and_chats_get_no_link_or_mention() {
        publish("a", 1);
        node.masters.publish(
                "a",
                HostPort.parse("127.0.0.2:1"),
                true,
                null,
                0,
                "x\n~! id <!channel> & @here [a](b)\0",
                "ann\u001b[2J\r");

        rounds(1);

        ObjectNode event = events.get(0);
        assertThat(event.toString()).doesNotContain("\\");
        String escaped = "x?~! id &lt;!channel&gt; &amp; @ here [a] (b)?";
        assertThat(Webhook.body(NotificationForm.SLACK, event).toString()).contains(escaped);
        assertThat(Webhook.body(NotificationForm.TEAMS, event).toString()).contains(escaped);
    }

    @Test
    void when_the_symptom_of_an_outage_keeps_changing_then_it_is_still_sent() {
        ClusterStatus unreachable =
                new ClusterStatus(List.of(Reports.condition(Condition.UNREACHABLE_MASTER, null)), null, null);

        for (ClusterStatus status : List.of(DEAD, unreachable, DEAD)) {
            conditions = Map.of("a", status);
            rounds(4);
        }

        assertThat(received).containsExactly("a dead-master");
    }

    @Test
    void when_notifications_are_turned_on_for_the_first_time_or_again_then_earlier_changes_are_not_sent() {
        for (int master = 1; master < 7; master += 3) {
            notifier = notifier(new Receiver[0]);
            publish("a", master);
            publish("a", master + 1);
            rounds(30);

            notifier = notifier();
            rounds(2);
            publish("a", master + 2);
            rounds(2);
        }

        assertThat(received).containsExactly("a 127.0.0.3:1", "a 127.0.0.6:1");
    }
}
