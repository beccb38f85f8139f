package io.heliograph.daemon.topology;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.KnownServer;
import io.heliograph.command.Move;
import io.heliograph.command.SemiSync;
import io.heliograph.command.Watch;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.topology.Observation.State;
import io.heliograph.daemon.topology.TopologyMonitor.Report;
import io.heliograph.db.History;
import io.heliograph.db.Server;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the leader publishes what the nodes observe. */
class TopologyMonitorTest implements TopologyMonitor.Group {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final HostPort DB3 = HostPort.parse("db3:3306");

    private static final Duration BLANK_AFTER = Duration.ofSeconds(10);

    private TestNode node;
    private TopologyMonitor monitor;
    private long nanos = 1;
    private Past.Memory memory = new Past.Memory();
    private int reporting = 3;
    private Set<String> changed = Set.of("orders");
    private Set<String> differences = Set.of("orders");
    private final Set<String> compared = new HashSet<>();
    private int requests;
    /** Runs while the nodes are asked. */
    private Runnable meanwhile = () -> {};

    private Map<String, HostPort> named = Map.of();
    private Map<HostPort, Observation> observed = Map.of(
            DB1, Observation.seen(true, null, false),
            DB2, Observation.seen(false, DB1, true),
            DB3, Observation.seen(false, DB1, true));

    @BeforeEach
    void watch() throws Exception {
        node = TestNode.alone();
        node.log.becomeLeader();
        node.masters.set("orders", DB1, true, 0, "");
        node.masters.watch("orders", Watch.Kind.MYSQL, List.of(DB1, DB2, DB3));
        monitor = monitor();
        rounds(3);
    }

    @AfterEach
    void close() {
        monitor.close();
        node.close();
    }

    private TopologyMonitor monitor() {
        return monitor(ImmediateEventExecutor.INSTANCE);
    }

    private TopologyMonitor monitor(ExecutorService writers) {
        return new TopologyMonitor(
                this, () -> node.state.machine().state(), node.log, node.masters, BLANK_AFTER, writers, () -> nanos);
    }

    @Override
    public List<Report> reports(Set<String> aliases) {
        Map<HostPort, Observation> servers = new HashMap<>();
        observed.forEach((server, each) -> servers.put(server, each.with(memory.of(server, nanos))));
        Map<String, Map<HostPort, Observation>> clusters = new HashMap<>();
        aliases.forEach(alias -> clusters.put(alias, servers));
        requests += aliases.size();
        compared.addAll(aliases);
        meanwhile.run();
        return Collections.nCopies(
                reporting,
                new Report(Set.of(Watch.Kind.MYSQL), differences, changed, named, clusters, Map.of(), false));
    }

    @Override
    public int voters() {
        return 3;
    }

    /** Rounds at intervals of half a second. */
    private void rounds(int count) {
        for (int i = 0; i < count; i++) {
            nanos += Duration.ofMillis(500).toNanos();
            observed.forEach((server, each) -> memory.add(
                    server,
                    each,
                    TopologyMonitor.knownFromLog(node.state
                            .machine()
                            .state()
                            .clusters()
                            .get("orders")
                            .orElseThrow()),
                    nanos - Duration.ofMillis(each.ageMillis()).toNanos()));
            monitor.round();
        }
    }

    /** Without {@code none}. */
    private Map<String, String> conditions() {
        return monitor.status("orders").stream()
                .map(status -> status.condition().text())
                .filter(condition -> !condition.equals("none"))
                .collect(Collectors.toMap(condition -> "orders", condition -> condition));
    }

    private RegisteredCluster cluster() {
        return node.state.machine().state().clusters().get("orders").orElseThrow();
    }

    private HostPort master() {
        return cluster().master().address();
    }

    private void promote() {
        observed = Map.of(
                DB1, Observation.without(State.GONE, ""),
                DB2, Observation.seen(true, null, false),
                DB3, Observation.seen(false, DB2, true));
    }

    @Test
    void when_the_nodes_agree_for_a_moment_then_the_new_master_is_published() {
        promote();
        rounds(1);
        nanos += Duration.ofMillis(250).toNanos();
        monitor.round();
        assertThat(master()).isEqualTo(DB1);
        nanos += Duration.ofMillis(50).toNanos();
        monitor.round();
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_the_new_master_was_not_asked_again_then_it_is_not_published_yet() {
        lose();
        rounds(4);
        observed = Map.of(
                DB1, Observation.without(State.GONE, ""),
                DB2, Observation.seen(true, null, false).withAge(1_500),
                DB3, Observation.seen(false, DB2, true).withAge(1_500));
        rounds(4);
        assertThat(master()).isEqualTo(DB1);
        rounds(1);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_a_node_responds_late_then_that_time_is_no_time_of_agreement() {
        promote();
        rounds(1);
        meanwhile = () -> nanos += Duration.ofSeconds(1).toNanos();
        monitor.round();
        assertThat(master()).isEqualTo(DB1);
        rounds(1);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_a_failover_tool_names_another_server_then_it_does_not_count() {
        promote();
        named = Map.of("orders", DB3);
        rounds(1);
        assertThat(master()).isEqualTo(DB1);
        rounds(1);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_observations_are_older_than_the_published_master_then_they_do_not_replace_it() {
        node.masters.failover("orders", DB2, false, null, 0, "", "");
        observed = Map.of(
                DB1, Observation.seen(true, null, false).withAge(3_000),
                DB2, Observation.seen(false, DB1, true).withAge(3_000),
                DB3, Observation.seen(false, DB1, true).withAge(3_000));
        rounds(6);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_a_minority_reports_or_the_node_does_not_lead_then_nothing_is_published() {
        promote();
        reporting = 1;
        rounds(6);
        assertThat(master()).isEqualTo(DB1);
        assertThat(conditions()).containsEntry("orders", "no-quorum-of-observers");
        reporting = 3;
        node.log.becomeFollower("dc2");
        rounds(6);
        assertThat(master()).isEqualTo(DB1);
    }

    @Test
    void when_a_majority_returns_after_long_then_a_promotion_is_published_soon() {
        promote();
        rounds(1);
        reporting = 1;
        changed = Set.of();
        rounds(200);
        reporting = 3;
        rounds(10);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_there_was_no_leader_for_long_then_the_next_one_publishes_a_promotion_at_once() {
        node.log.becomeFollower("dc2");
        promote();
        rounds(1);
        changed = Set.of();
        rounds(200);
        assertThat(master()).isEqualTo(DB1);
        node.log.becomeLeader();
        rounds(3);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_the_master_is_gone_then_the_advice_says_who_replaces_it() {
        lose();
        rounds(4);
        assertThat(monitor.status("orders").orElseThrow().message()).contains("promote a replica");

        SemiSync semiSync = new SemiSync(List.of(DB1, DB2, DB3), 1, 86_400_000);
        node.masters.setPolicy("orders", new FailoverPolicy(semiSync, List.of(), 0));
        rounds(4);
        assertThat(monitor.status("orders").orElseThrow().message()).contains("Heliograph replaces it now");
    }

    /** A busy node answers late now and then. */
    @Test
    void when_too_few_nodes_answer_once_then_that_is_no_condition() {
        reporting = 1;
        rounds(1);
        assertThat(conditions()).isEmpty();
        rounds(1);
        assertThat(conditions()).containsKey("orders");
    }

    @Test
    void when_too_few_nodes_respond_once_then_a_condition_keeps_its_message_and_command() {
        observed = Map.of(
                DB1, Observation.seen(false, null, false),
                DB2, Observation.seen(false, DB1, true),
                DB3, Observation.seen(false, DB1, true));
        rounds(6);
        TopologyMonitor.Status before = monitor.status("orders").orElseThrow();
        assertThat(before.command()).contains("read_only");

        reporting = 1;
        rounds(1);

        TopologyMonitor.Status after = monitor.status("orders").orElseThrow();
        assertThat(after.command()).isEqualTo(before.command());
        assertThat(after.message()).isEqualTo(before.message());
    }

    @Test
    void when_too_few_nodes_respond_once_then_they_must_agree_on_a_promotion_again() {
        promote();
        rounds(1);
        assertThat(monitor.status("orders").orElseThrow().proposal()).isEqualTo(DB2);
        reporting = 1;
        rounds(1);
        reporting = 3;
        rounds(1);
        assertThat(master()).isEqualTo(DB1);
    }

    @Test
    void when_a_server_was_not_asked_since_the_publication_then_that_is_no_condition_for_ten_seconds() {
        node.masters.failover("orders", DB2, false, null, 0, "", "");
        observed = Map.of(
                DB1, Observation.without(State.NOT_ASKED, ""),
                DB2, Observation.seen(true, null, false),
                DB3, Observation.without(State.NOT_ASKED, ""));
        rounds(19);
        assertThat(conditions()).isEmpty();
        rounds(3);
        assertThat(conditions()).containsEntry("orders", "no-replica");
    }

    @Test
    void when_the_new_master_was_not_asked_yet_then_nothing_is_decided() {
        node.masters.failover("orders", DB2, false, null, 0, "", "");
        observed = Map.of(
                DB1, Observation.seen(true, null, false),
                DB2, Observation.seen(true, null, false).withAge(60_000),
                DB3, Observation.seen(false, DB1, true));
        rounds(19);
        assertThat(master()).isEqualTo(DB2);
        assertThat(conditions()).isEmpty();
    }

    @Test
    void when_the_servers_of_a_new_watch_were_not_asked_yet_then_that_is_no_condition() {
        monitor.close();
        monitor = monitor();
        observed = Map.of();
        rounds(15);
        assertThat(conditions()).isEmpty();
        rounds(10);
        assertThat(conditions()).containsEntry("orders", "no-quorum-of-observers");
    }

    @Test
    void when_a_cluster_changes_while_the_nodes_are_asked_then_it_is_not_judged() {
        observed = Map.of(
                DB1, Observation.seen(true, null, false),
                DB2, Observation.seen(false, DB1, true),
                DB3, Observation.without(State.UNCLEAR, ""));
        meanwhile = () -> node.masters.watch("orders", Watch.Kind.MYSQL, List.of(DB1, DB2));
        rounds(1);
        assertThat(conditions()).isEmpty();
    }

    /** Without a majority, commits would pile up. */
    @Test
    void when_a_commit_takes_long_then_the_cluster_is_not_compared_meanwhile() {
        monitor.close();
        ExecutorService writers = Executors.newSingleThreadExecutor();
        CountDownLatch committed = new CountDownLatch(1);
        writers.submit(() -> committed.await(1, TimeUnit.MINUTES));
        monitor = monitor(writers);
        promote();
        rounds(6);
        requests = 0;
        rounds(3);
        assertThat(requests).isZero();
        committed.countDown();
    }

    private Set<String> addChangedClusters(int count) {
        Set<String> all = new HashSet<>();
        for (int i = 0; i < count; i++) {
            all.add("c" + i);
            node.masters.set("c" + i, DB1, true, 0, "");
            node.masters.watch("c" + i, Watch.Kind.MYSQL, List.of(DB1, DB2, DB3));
        }
        differences = all;
        changed = all;
        return all;
    }

    @Test
    void when_hundreds_of_clusters_differ_then_they_are_compared_in_turn() throws Exception {
        Set<String> all = addChangedClusters(500);
        rounds(2); // new clusters are not judged at once
        compared.clear();
        requests = 0;
        rounds(3);
        assertThat(compared).containsAll(all);
        assertThat(requests).isLessThanOrEqualTo(600);

        named = Map.of("c7", DB2); // a call counts for four seconds only
        rounds(1);
        for (int i = 0; i < 3; i++) {
            compared.clear();
            rounds(1);
            assertThat(compared).contains("c7");
        }
    }

    @Test
    void when_hundreds_of_masters_are_promoted_then_the_first_do_not_wait_for_the_turn_of_all_others()
            throws Exception {
        addChangedClusters(800);
        rounds(30);
        promote();

        rounds(2);

        assertThat(node.state.machine().state().failovers().all()).hasSizeGreaterThan(150);
    }

    private boolean isBlank() {
        return node.state
                .machine()
                .state()
                .isBlank(node.state.machine().state().clusters().get("orders").orElseThrow());
    }

    private void lose() {
        observed = Map.of(
                DB1, Observation.without(State.GONE, ""),
                DB2, Observation.seen(false, DB1, false),
                DB3, Observation.seen(false, DB1, false));
    }

    @Test
    void when_the_master_is_gone_for_long_then_its_keys_are_empty_until_it_returns() {
        Map<HostPort, Observation> before = observed;
        lose();
        rounds(20);
        assertThat(isBlank()).isFalse();
        observed = before;
        rounds(1);
        lose();
        rounds(20);
        assertThat(isBlank()).as("it was back for a moment").isFalse();
        rounds(1);
        assertThat(isBlank()).isTrue();
        assertThat(master()).isEqualTo(DB1);

        observed = Map.of(
                DB1, Observation.seen(false, null, false),
                DB2, Observation.seen(false, DB1, true),
                DB3, Observation.seen(false, DB1, true));
        rounds(3);
        assertThat(isBlank()).as("read-only").isTrue();
        observed = before;
        rounds(1);
        assertThat(isBlank()).as("the nodes must agree for a moment").isTrue();
        rounds(1);
        assertThat(isBlank()).isFalse();
        assertThat(node.state.machine().state().failovers().all()).isEmpty();
    }

    @Test
    void when_a_node_responds_late_then_that_time_does_not_count_for_empty_keys() {
        lose();
        rounds(19);
        meanwhile = () -> nanos += Duration.ofSeconds(1).toNanos();
        rounds(1);
        assertThat(isBlank()).isFalse();
        rounds(1);
        assertThat(isBlank()).isTrue();
    }

    @Test
    void when_a_person_names_a_master_that_still_starts_then_its_keys_stay_for_as_long_as_those_of_others() {
        lose();
        rounds(22);
        assertThat(isBlank()).isTrue();
        rounds(200);
        node.masters.failover("orders", DB3, false, null, 0, "", "");
        observed = Map.of(
                DB1, Observation.without(State.GONE, ""),
                DB2, Observation.seen(false, DB1, false),
                DB3, Observation.without(State.GONE, ""));
        rounds(18);
        assertThat(isBlank()).isFalse();
        rounds(10);
        assertThat(isBlank()).isTrue();
    }

    @Test
    void when_the_keys_are_empty_then_a_new_master_is_published_all_the_same() {
        lose();
        rounds(22);
        assertThat(isBlank()).isTrue();
        promote();
        rounds(5);
        assertThat(isBlank()).isFalse();
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_no_server_responds_then_the_keys_stay_because_the_network_may_have_failed() {
        observed = Map.of(
                DB1, Observation.without(State.GONE, ""),
                DB2, Observation.without(State.GONE, ""),
                DB3, Observation.without(State.GONE, ""));
        rounds(40);
        assertThat(isBlank()).isFalse();
    }

    @Test
    void when_the_master_is_back_for_its_replicas_only_then_it_is_published_again() {
        lose();
        rounds(22);
        assertThat(isBlank()).isTrue();
        observed = Map.of(
                DB1, Observation.without(State.UNCLEAR, "host is blocked"),
                DB2, Observation.seen(false, DB1, true),
                DB3, Observation.seen(false, DB1, true));
        rounds(4);
        assertThat(isBlank()).isFalse();
    }

    @Test
    void when_the_master_responds_with_an_error_then_its_keys_stay_empty_because_it_may_be_another_server() {
        lose();
        rounds(22);
        assertThat(isBlank()).isTrue();
        observed = Map.of(
                DB1, Observation.without(State.UNCLEAR, "too many connections"),
                DB2, Observation.seen(false, DB1, false),
                DB3, Observation.seen(false, DB1, false));
        rounds(4);
        assertThat(isBlank()).isTrue();
    }

    private static Server server(String id, String run, int starts, String position, int replicas) {
        return TestServers.server(id, run, starts, 0, History.parse(position), History.NONE, "", replicas);
    }

    private static Observation restarted(String run, int starts, String position) {
        return Observation.seen(true, null, false).with(server("1", run, starts, position, 0));
    }

    @Test
    void when_an_empty_server_starts_at_the_masters_address_then_its_keys_stay_empty() {
        observed = Map.of(
                DB1, Observation.seen(true, null, false).with(server("1", "run", 7, "0-1:1-9", 2)),
                DB2, Observation.seen(false, DB1, true),
                DB3, Observation.seen(false, DB1, true));
        rounds(3);
        lose();
        rounds(22);
        assertThat(isBlank()).isTrue();
        observed = Map.of(DB1, restarted("second run", 1, "0-1:1-2"), DB2, Observation.seen(false, DB1, false));
        rounds(4);
        assertThat(isBlank()).isTrue();
        assertThat(conditions()).containsEntry("orders", "other-server");
        observed = Map.of(DB1, restarted("third run", 8, "0-1:1-9"), DB2, Observation.seen(false, DB1, false));
        rounds(4);
        assertThat(isBlank()).isFalse();
    }

    @Test
    void when_the_old_master_returns_after_a_replica_was_promoted_then_its_keys_stay_empty() {
        lose();
        rounds(22);
        observed = Map.of(
                DB1, Observation.seen(true, null, false),
                DB2, Observation.seen(true, null, false),
                DB3, Observation.seen(false, DB1, false));
        rounds(4);
        assertThat(isBlank()).isTrue();
        assertThat(master()).isEqualTo(DB1);
    }

    private void changeLeader() {
        monitor.close();
        monitor = monitor();
        rounds(3);
    }

    @Test
    void when_the_master_returns_to_another_leader_then_an_old_copy_does_not_keep_its_keys_empty() {
        Observation copy = Observation.seen(true, null, false);
        Map<HostPort, Observation> before = Map.of(DB1, copy, DB2, Observation.seen(false, DB1, true), DB3, copy);
        observed = before;
        rounds(130);
        observed =
                Map.of(DB1, Observation.without(State.GONE, ""), DB2, Observation.seen(false, DB1, false), DB3, copy);
        rounds(22);
        assertThat(isBlank()).isTrue();
        changeLeader();
        observed = before;
        rounds(4);
        assertThat(isBlank()).isFalse();
    }

    /** It must not take the time of an earlier incident for that of the last one. */
    @Test
    void when_the_leadership_returns_to_a_node_then_an_old_copy_does_not_keep_the_keys_empty() {
        Map<HostPort, Observation> healthy = observed;
        lose();
        rounds(22);
        observed = healthy;
        rounds(4);
        assertThat(isBlank()).isFalse();
        Observation copy = Observation.seen(true, null, false);
        observed = Map.of(DB1, copy, DB2, Observation.seen(false, DB1, true), DB3, copy);
        rounds(130);
        node.log.becomeFollower("dc2");
        Map<HostPort, Observation> before = observed;
        observed =
                Map.of(DB1, Observation.without(State.GONE, ""), DB2, Observation.seen(false, DB1, false), DB3, copy);
        rounds(2);
        node.log.becomeLeader();
        node.masters.blank("orders", cluster().revision().value());
        assertThat(isBlank()).isTrue();
        observed = before;
        rounds(5);
        assertThat(isBlank()).isFalse();
    }

    /** Another node led when it died. */
    @Test
    void when_the_master_is_dead_before_the_election_then_the_new_leader_remembers_what_the_servers_had() {
        Observation replica = Observation.seen(false, DB1, true);
        observed = Map.of(
                DB1, Observation.seen(true, null, false).with(facts("1", "0-1:1-5")),
                DB2, replica.with(facts("2", "0-1:1-5")),
                DB3, replica.with(facts("3", "0-1:1-5")));
        rounds(3);
        observed = Map.of(
                DB1, Observation.seen(true, null, false).with(facts("1", "0-1:1-9")),
                DB2, replica.with(facts("2", "0-1:1-9")),
                DB3, replica.with(facts("3", "0-1:1-9")));
        rounds(3);
        node.log.becomeFollower("dc2");
        lose();
        rounds(4);
        node.log.becomeLeader();
        rounds(4);
        assertThat(cluster().watch().orElseThrow().known())
                .extracting(KnownServer::position)
                .containsOnly("0-1:1-9");
    }

    private static Server facts(String id, String position) {
        return server(id, "run " + id, 1, position, 2);
    }

    @Test
    void when_all_nodes_were_restarted_and_the_old_master_returns_after_a_promotion_then_its_keys_stay_empty() {
        lose();
        rounds(22);
        assertThat(isBlank()).isTrue();
        memory = new Past.Memory();
        observed = Map.of(
                DB1, Observation.seen(true, null, false),
                DB2, Observation.seen(true, null, false),
                DB3, Observation.seen(false, DB1, false));
        changeLeader();
        rounds(200);
        assertThat(isBlank()).isTrue();
        assertThat(master()).isEqualTo(DB1);
    }

    @Test
    void when_a_condition_lasts_then_the_cluster_is_compared_less_often_until_something_changes() {
        lose();
        rounds(10);
        changed = Set.of();
        rounds(70);
        requests = 0;
        rounds(40);
        assertThat(requests).isEqualTo(10);
        changed = Set.of("orders");
        promote();
        rounds(5);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_somebody_names_a_server_that_is_not_watched_then_only_an_administrator_lets_the_nodes_log_in_there() {
        HostPort other = HostPort.parse("db4:3306");
        node.masters.failover("orders", other, false, null, 0, "", "");
        rounds(4);
        assertThat(node.state
                        .machine()
                        .state()
                        .clusters()
                        .get("orders")
                        .orElseThrow()
                        .watch()
                        .orElseThrow()
                        .servers())
                .containsExactly(DB1, DB2, DB3);
        TopologyMonitor.Status status = monitor.status("orders").orElseThrow();
        assertThat(status.condition()).isEqualTo(Condition.MASTER_NOT_WATCHED);
        assertThat(status.command("orders")).doesNotContain("db4");
    }

    @Test
    void when_a_master_was_just_published_then_older_answers_are_no_condition() {
        observed = Map.of(
                DB1, Observation.seen(true, null, false).withAge(400),
                DB2, Observation.seen(false, DB1, true).withAge(400),
                DB3, Observation.seen(false, DB1, true).withAge(400));
        node.masters.failover("orders", DB2, false, null, 0, "", "");
        rounds(1);
        assertThat(conditions()).isEmpty();
    }

    @Test
    void when_the_master_only_hangs_for_the_nodes_then_its_keys_stay() {
        observed = Map.of(
                DB1, Observation.without(State.GONE, ""),
                DB2, Observation.seen(false, DB1, true),
                DB3, Observation.seen(false, DB1, false));
        rounds(40);
        assertThat(isBlank()).isFalse();
    }

    private Move move() {
        return node.state
                .machine()
                .state()
                .clusters()
                .get("orders")
                .orElseThrow()
                .moveOrNull();
    }

    @Test
    void when_the_master_moves_then_nobody_else_publishes_and_a_server_that_differs_is_a_condition() {
        long revision = node.state
                .machine()
                .state()
                .clusters()
                .get("orders")
                .orElseThrow()
                .revision()
                .value();
        node.masters.beginMove(
                "orders",
                revision,
                new Move(
                        0,
                        Move.Kind.SWITCH,
                        DB1,
                        DB2,
                        Move.Phase.CLOSING,
                        null,
                        List.of(),
                        SemiSync.NONE,
                        List.of(),
                        List.of(),
                        "",
                        ""),
                "");
        promote();
        rounds(6);
        assertThat(master()).isEqualTo(DB1);
        assertThat(conditions()).containsEntry("orders", "moving");

        node.masters.openMaster("orders", move().id(), DB2, "");
        node.masters.endMove("orders", move().id(), List.of(DB1));
        observed = Map.of(
                DB1, Observation.seen(false, null, false),
                DB2, Observation.seen(true, null, false),
                DB3, Observation.seen(false, DB2, true));
        rounds(6);
        assertThat(conditions()).containsEntry("orders", "former-master-differs");

        observed = Map.of(
                DB1, Observation.seen(false, DB2, true),
                DB2, Observation.seen(true, null, false),
                DB3, Observation.seen(false, DB2, true));
        rounds(6);
        assertThat(conditions()).isEmpty();
    }
}
