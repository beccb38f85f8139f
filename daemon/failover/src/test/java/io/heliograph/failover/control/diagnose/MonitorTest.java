package io.heliograph.failover.control.diagnose;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Verdict;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.VirtualNode;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.ProbeResult.State;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.failover.model.TestServers;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

/** When the leader publishes a detected promotion, and which conditions it reports. */
@Tag("ci")
class MonitorTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final HostPort DB3 = HostPort.parse("db3:3306");

    private static final Duration BLANK_AFTER = Duration.ofSeconds(10);

    /** Has no login, so that it knows only the reports that the test makes up. */
    private final VirtualNode node = new VirtualNode(BLANK_AFTER);

    private ServerHistory.Tracker memory = new ServerHistory.Tracker();
    private int reporting = 3;
    private Set<String> changed = Set.of("orders");
    private Set<String> differences = Set.of("orders");
    private final Set<String> compared = new HashSet<>();
    private int requests;
    /** A cluster whose reports lack a status. */
    private String malformed = "";
    /** Runs while the nodes are asked. */
    private Runnable meanwhile = () -> {};

    private Map<String, HostPort> named = Map.of();
    private Map<HostPort, ProbeResult> observed = Map.of(
            DB1, ProbeResult.reachable(true, null, false),
            DB2, ProbeResult.reachable(false, DB1, true),
            DB3, ProbeResult.reachable(false, DB1, true));

    @BeforeEach
    void monitoring() {
        node.setLeader(true);
        node.add("orders", Monitoring.Kind.MYSQL, List.of(DB1, DB2, DB3));
        rounds(3);
    }

    /** Rounds at intervals of half a second, each with new probes. */
    private void rounds(int count) {
        for (int i = 0; i < count; i++) {
            long nanos = node.nanos + Duration.ofMillis(500).toNanos();
            observed.forEach((server, each) -> memory.add(
                    server,
                    each,
                    KnownServers.knownFromLog(cluster()),
                    new Moment(nanos - Duration.ofMillis(each.ageMillis()).toNanos()),
                    new Moment(nanos)));
            roundAfter(500);
        }
    }

    private void roundAfter(long millis) {
        node.runFor(Duration.ZERO);
        // a change of the state or of the leadership can have started a round
        if (!node.pending(Call.AskPeers.class).isEmpty()) {
            answerRound();
        }
        node.jump(Duration.ofMillis(millis));
        answerRound();
    }

    private void answerRound() {
        assertThat(node.pending(Call.AskPeers.class)).hasSize(1);
        Sample<Effect.Start> start = node.pending(Call.AskPeers.class).get(0);
        Set<String> aliases = ((Call.AskPeers) start.value().call()).query().aliases();
        requests += aliases.size();
        compared.addAll(aliases);
        Report report = report(aliases);
        meanwhile.run();
        long millis = node.moment().since(start.sent()).toMillis();
        node.complete(start, Collections.nCopies(reporting, report.olderBy(millis)));
    }

    private Report report(Set<String> aliases) {
        Map<HostPort, ProbeResult> servers = new HashMap<>();
        observed.forEach((server, each) -> servers.put(server, each.withHistory(memory.of(server, node.moment()))));
        Map<String, Map<HostPort, ProbeResult>> clusters = new HashMap<>();
        aliases.forEach(alias -> clusters.put(alias, servers));
        clusters.computeIfPresent(
                malformed,
                (alias, valid) -> Map.of(
                        DB1, valid.get(DB1), DB2, valid.get(DB2).withStatus((ServerStatus) null), DB3, valid.get(DB3)));
        return new Report(
                Set.of(Monitoring.Kind.MYSQL),
                differences,
                changed,
                named,
                clusters,
                Map.of(),
                Set.of(),
                "dc1",
                "dc1",
                false,
                Map.of(),
                null);
    }

    private ClusterStatus status() {
        return node.status("orders").orElseThrow();
    }

    /** Without {@code none}. */
    private Map<String, String> conditions() {
        return node.status("orders").stream()
                .map(status -> status.condition().text())
                .filter(condition -> !condition.equals("none"))
                .collect(Collectors.toMap(condition -> "orders", condition -> condition));
    }

    private RegisteredCluster cluster() {
        return node.cluster("orders");
    }

    private HostPort master() {
        return cluster().master().address();
    }

    private void promote() {
        observed = Map.of(
                DB1, ProbeResult.without(State.UNREACHABLE, ""),
                DB2, ProbeResult.reachable(true, null, false),
                DB3, ProbeResult.reachable(false, DB2, true));
    }

    @Test
    void when_the_nodes_agree_for_a_moment_then_the_new_master_is_published() {
        promote();
        rounds(1);
        roundAfter(230);
        assertThat(master()).isEqualTo(DB1);
        roundAfter(70);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_the_new_master_was_not_probed_again_then_it_is_not_published_yet() {
        killMaster();
        rounds(4);
        observed = Map.of(
                DB1, ProbeResult.without(State.UNREACHABLE, ""),
                DB2, ProbeResult.reachable(true, null, false).withAge(1_500),
                DB3, ProbeResult.reachable(false, DB2, true).withAge(1_500));
        rounds(4);
        assertThat(master()).isEqualTo(DB1);
        rounds(1);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_a_node_responds_late_then_the_delay_does_not_count_as_agreement() {
        promote();
        rounds(1);
        meanwhile = () -> node.nanos += Duration.ofSeconds(1).toNanos();
        roundAfter(100);
        assertThat(master()).isEqualTo(DB1);
        rounds(1);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_a_hook_reports_another_server_then_it_does_not_count() {
        promote();
        named = Map.of("orders", DB3);
        rounds(1);
        assertThat(master()).isEqualTo(DB1);
        rounds(1);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_probes_are_older_than_the_published_master_then_they_do_not_replace_it() {
        node.publish("orders", DB2);
        observed = Map.of(
                DB1, ProbeResult.reachable(true, null, false).withAge(3_000),
                DB2, ProbeResult.reachable(false, DB1, true).withAge(3_000),
                DB3, ProbeResult.reachable(false, DB1, true).withAge(3_000));
        rounds(6);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_a_minority_reports_or_the_node_does_not_lead_then_nothing_is_published() {
        promote();
        reporting = 1;
        rounds(6);
        assertThat(master()).isEqualTo(DB1);
        assertThat(conditions()).containsEntry("orders", "no-quorum");
        reporting = 3;
        node.setLeader(false);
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
        node.setLeader(false);
        promote();
        rounds(1);
        changed = Set.of();
        rounds(200);
        assertThat(master()).isEqualTo(DB1);
        node.setLeader(true);
        rounds(3);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_the_master_is_dead_then_the_advice_depends_on_automatic_failover() {
        killMaster();
        rounds(4);
        assertThat(status().worst().remedy().lastResort().command()).startsWith("heliograph failover orders");

        node.setPolicy("orders", FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 86_400_000), List.of()));
        rounds(4);
        assertThat(status().message()).contains("automatic failover is on");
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
                DB1, ProbeResult.reachable(false, null, false),
                DB2, ProbeResult.reachable(false, DB1, true),
                DB3, ProbeResult.reachable(false, DB1, true));
        rounds(6);
        ClusterStatus before = status();
        assertThat(before.worst().remedy().command()).contains("read_only");

        reporting = 1;
        rounds(1);

        ClusterStatus after = status();
        assertThat(after.worst().remedy().command())
                .isEqualTo(before.worst().remedy().command());
        assertThat(after.message()).isEqualTo(before.message());
    }

    @Test
    void when_too_few_nodes_respond_once_then_they_must_agree_on_a_promotion_again() {
        promote();
        rounds(1);
        assertThat(status().proposal()).isEqualTo(DB2);
        reporting = 1;
        rounds(1);
        reporting = 3;
        rounds(1);
        assertThat(master()).isEqualTo(DB1);
    }

    @Test
    void when_a_server_was_not_probed_since_the_publication_then_that_is_no_condition_for_ten_seconds() {
        node.publish("orders", DB2);
        observed = Map.of(
                DB1, ProbeResult.without(State.NOT_PROBED, ""),
                DB2, ProbeResult.reachable(true, null, false),
                DB3, ProbeResult.without(State.NOT_PROBED, ""));
        rounds(19);
        assertThat(conditions()).isEmpty();
        rounds(3);
        assertThat(conditions()).containsEntry("orders", "replication-stopped");
    }

    @Test
    void when_the_new_master_was_not_probed_yet_then_nothing_is_decided() {
        node.publish("orders", DB2);
        observed = Map.of(
                DB1, ProbeResult.reachable(true, null, false),
                DB2, ProbeResult.reachable(true, null, false).withAge(60_000),
                DB3, ProbeResult.reachable(false, DB1, true));
        rounds(19);
        assertThat(master()).isEqualTo(DB2);
        assertThat(conditions()).isEmpty();
    }

    @Test
    void when_the_servers_of_a_newly_monitored_cluster_were_not_probed_yet_then_that_is_no_condition() {
        node.restart();
        observed = Map.of();
        rounds(15);
        assertThat(conditions()).isEmpty();
        rounds(10);
        assertThat(conditions()).containsEntry("orders", "no-quorum");
    }

    @Test
    void when_a_cluster_changes_while_the_nodes_are_queried_then_it_is_not_diagnosed() {
        observed = Map.of(
                DB1, ProbeResult.reachable(true, null, false),
                DB2, ProbeResult.reachable(false, DB1, true),
                DB3, ProbeResult.without(State.FAILED, ""));
        meanwhile = () -> node.setServers("orders", List.of(DB1, DB2));
        rounds(1);
        assertThat(conditions()).isEmpty();
    }

    /** Without a majority, commits would pile up. */
    @Test
    void when_a_commit_takes_long_then_the_cluster_is_not_compared_meanwhile() {
        node.holdsCommits = true;
        promote();
        rounds(6);
        requests = 0;
        rounds(3);
        assertThat(requests).isZero();
        assertThat(node.pending(Call.Commit.class)).hasSize(1);
    }

    private Set<String> addChangedClusters(int count) {
        Set<String> all = new HashSet<>();
        for (int i = 0; i < count; i++) {
            all.add("c" + i);
            node.add("c" + i, Monitoring.Kind.MYSQL, List.of(DB1, DB2, DB3));
        }
        differences = all;
        changed = all;
        return all;
    }

    @Test
    void when_hundreds_of_clusters_differ_then_they_are_compared_in_turn() {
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
    void when_hundreds_of_masters_are_promoted_then_the_first_do_not_wait_for_the_turn_of_all_others() {
        addChangedClusters(800);
        rounds(30);
        promote();

        rounds(2);

        assertThat(node.state().history().all()).hasSizeGreaterThan(150);
    }

    @Test
    void when_the_nodes_respond_slowly_then_a_round_compares_fewer_clusters() {
        addChangedClusters(500);
        rounds(2);
        meanwhile = () -> node.nanos += Duration.ofMillis(700).toNanos();
        rounds(5);
        requests = 0;

        rounds(1);

        assertThat(requests).isBetween(1, 40);
    }

    private boolean isBlank() {
        return node.state().isBlank(node.cluster("orders"));
    }

    private void killMaster() {
        observed = Map.of(
                DB1, ProbeResult.without(State.UNREACHABLE, ""),
                DB2, ProbeResult.reachable(false, DB1, false),
                DB3, ProbeResult.reachable(false, DB1, false));
    }

    @Test
    void when_the_master_is_dead_for_long_then_its_keys_are_empty_until_it_returns() {
        Map<HostPort, ProbeResult> before = observed;
        killMaster();
        rounds(20);
        assertThat(isBlank()).isFalse();
        observed = before;
        rounds(1);
        killMaster();
        rounds(20);
        assertThat(isBlank()).as("it was back for a moment").isFalse();
        rounds(1);
        assertThat(isBlank()).isTrue();
        assertThat(master()).isEqualTo(DB1);

        observed = Map.of(
                DB1, ProbeResult.reachable(false, null, false),
                DB2, ProbeResult.reachable(false, DB1, true),
                DB3, ProbeResult.reachable(false, DB1, true));
        rounds(3);
        assertThat(isBlank()).as("read-only").isTrue();
        observed = before;
        rounds(1);
        assertThat(isBlank()).as("the nodes must agree for a moment").isTrue();
        rounds(1);
        assertThat(isBlank()).isFalse();
        assertThat(node.state().history().all()).isEmpty();
    }

    @Test
    void when_a_node_responds_late_then_that_time_does_not_count_for_empty_keys() {
        killMaster();
        rounds(19);
        meanwhile = () -> node.nanos += Duration.ofSeconds(1).toNanos();
        rounds(1);
        assertThat(isBlank()).isFalse();
        rounds(1);
        assertThat(isBlank()).isTrue();
    }

    @Test
    void when_an_operator_publishes_a_master_that_still_starts_then_its_keys_stay_for_as_long_as_those_of_others() {
        killMaster();
        rounds(22);
        assertThat(isBlank()).isTrue();
        rounds(200);
        node.publish("orders", DB3);
        observed = Map.of(
                DB1,
                ProbeResult.without(State.UNREACHABLE, ""),
                DB2,
                ProbeResult.reachable(false, DB3, false),
                DB3,
                ProbeResult.without(State.REFUSING, ""));
        rounds(18);
        assertThat(isBlank()).isFalse();
        rounds(10);
        assertThat(isBlank()).isTrue();
    }

    @Test
    void when_the_keys_are_empty_then_a_new_master_is_published_all_the_same() {
        killMaster();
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
                DB1, ProbeResult.without(State.UNREACHABLE, ""),
                DB2, ProbeResult.without(State.UNREACHABLE, ""),
                DB3, ProbeResult.without(State.UNREACHABLE, ""));
        rounds(40);
        assertThat(isBlank()).isFalse();
    }

    @Test
    void when_the_master_is_back_for_its_replicas_only_then_it_is_published_again() {
        killMaster();
        rounds(22);
        assertThat(isBlank()).isTrue();
        observed = Map.of(
                DB1, ProbeResult.without(State.FAILED, "host is blocked"),
                DB2, ProbeResult.reachable(false, DB1, true),
                DB3, ProbeResult.reachable(false, DB1, true));
        rounds(4);
        assertThat(isBlank()).isFalse();
    }

    @Test
    void when_the_master_responds_with_an_error_then_its_keys_stay_empty_because_it_may_be_another_server() {
        killMaster();
        rounds(22);
        assertThat(isBlank()).isTrue();
        observed = Map.of(
                DB1, ProbeResult.without(State.FAILED, "too many connections"),
                DB2, ProbeResult.reachable(false, DB1, false),
                DB3, ProbeResult.reachable(false, DB1, false));
        rounds(4);
        assertThat(isBlank()).isTrue();
    }

    private static ServerStatus server(String id, String runId, int starts, String position, int replicas) {
        return TestServers.server(id, runId, starts, 0, GtidSet.parse(position), GtidSet.NONE, "", replicas);
    }

    private static ProbeResult restarted(String runId, int starts, String position) {
        return ProbeResult.reachable(true, null, false).withStatus(server("1", runId, starts, position, 0));
    }

    @Test
    void when_an_empty_server_starts_at_the_masters_address_then_its_keys_stay_empty() {
        observed = Map.of(
                DB1, ProbeResult.reachable(true, null, false).withStatus(server("1", "run", 7, "0-1:1-9", 2)),
                DB2, ProbeResult.reachable(false, DB1, true),
                DB3, ProbeResult.reachable(false, DB1, true));
        rounds(3);
        killMaster();
        rounds(22);
        assertThat(isBlank()).isTrue();
        observed = Map.of(DB1, restarted("second run", 1, "0-1:1-2"), DB2, ProbeResult.reachable(false, DB1, false));
        rounds(4);
        assertThat(isBlank()).isTrue();
        assertThat(conditions()).containsEntry("orders", "data-changed");
        observed = Map.of(DB1, restarted("third run", 8, "0-1:1-9"), DB2, ProbeResult.reachable(false, DB1, false));
        rounds(4);
        assertThat(isBlank()).isFalse();
    }

    @Test
    void when_the_old_master_returns_after_a_replica_was_promoted_then_its_keys_stay_empty() {
        killMaster();
        rounds(22);
        observed = Map.of(
                DB1, ProbeResult.reachable(true, null, false),
                DB2, ProbeResult.reachable(true, null, false),
                DB3, ProbeResult.reachable(false, DB1, false));
        rounds(4);
        assertThat(isBlank()).isTrue();
        assertThat(master()).isEqualTo(DB1);
    }

    private void changeLeader() {
        node.restart();
        rounds(3);
    }

    @Test
    void when_the_master_returns_to_another_leader_then_an_old_copy_does_not_keep_its_keys_empty() {
        ProbeResult copy = ProbeResult.reachable(true, null, false);
        Map<HostPort, ProbeResult> before = Map.of(DB1, copy, DB2, ProbeResult.reachable(false, DB1, true), DB3, copy);
        observed = before;
        rounds(130);
        observed = Map.of(
                DB1,
                ProbeResult.without(State.UNREACHABLE, ""),
                DB2,
                ProbeResult.reachable(false, DB1, false),
                DB3,
                copy);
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
        Map<HostPort, ProbeResult> healthy = observed;
        killMaster();
        rounds(22);
        observed = healthy;
        rounds(4);
        assertThat(isBlank()).isFalse();
        ProbeResult copy = ProbeResult.reachable(true, null, false);
        observed = Map.of(DB1, copy, DB2, ProbeResult.reachable(false, DB1, true), DB3, copy);
        rounds(130);
        node.setLeader(false);
        Map<HostPort, ProbeResult> before = observed;
        observed = Map.of(
                DB1,
                ProbeResult.without(State.UNREACHABLE, ""),
                DB2,
                ProbeResult.reachable(false, DB1, false),
                DB3,
                copy);
        rounds(2);
        node.setLeader(true);
        node.apply(new Command.WithdrawMaster("orders", cluster().revision().value(), 0, true));
        assertThat(isBlank()).isTrue();
        observed = before;
        rounds(5);
        assertThat(isBlank()).isFalse();
    }

    /** Another node led when it died. */
    @Test
    void when_the_master_is_dead_before_the_election_then_the_new_leader_remembers_what_the_servers_had() {
        ProbeResult replica = ProbeResult.reachable(false, DB1, true);
        observed = Map.of(
                DB1, ProbeResult.reachable(true, null, false).withStatus(status("1", "0-1:1-5")),
                DB2, replica.withStatus(status("2", "0-1:1-5")),
                DB3, replica.withStatus(status("3", "0-1:1-5")));
        rounds(3);
        observed = Map.of(
                DB1, ProbeResult.reachable(true, null, false).withStatus(status("1", "0-1:1-9")),
                DB2, replica.withStatus(status("2", "0-1:1-9")),
                DB3, replica.withStatus(status("3", "0-1:1-9")));
        rounds(3);
        node.setLeader(false);
        killMaster();
        rounds(4);
        node.setLeader(true);
        rounds(4);
        assertThat(cluster().monitoring().orElseThrow().known())
                .extracting(KnownServer::position)
                .containsOnly("0-1:1-9");
    }

    private static ServerStatus status(String id, String position) {
        return server(id, "run " + id, 1, position, 2);
    }

    @Test
    void when_all_nodes_were_restarted_and_the_old_master_returns_after_a_promotion_then_its_keys_stay_empty() {
        killMaster();
        rounds(22);
        assertThat(isBlank()).isTrue();
        memory = new ServerHistory.Tracker();
        observed = Map.of(
                DB1, ProbeResult.reachable(true, null, false),
                DB2, ProbeResult.reachable(true, null, false),
                DB3, ProbeResult.reachable(false, DB1, false));
        changeLeader();
        rounds(200);
        assertThat(isBlank()).isTrue();
        assertThat(master()).isEqualTo(DB1);
    }

    @Test
    void when_a_condition_lasts_then_the_cluster_is_compared_less_often_until_something_changes() {
        killMaster();
        rounds(10);
        changed = Set.of();
        rounds(74); // the keys are blanked, and the known servers recorded, after eleven seconds
        requests = 0;
        rounds(40);
        assertThat(requests).isEqualTo(10);
        changed = Set.of("orders");
        promote();
        rounds(5);
        assertThat(master()).isEqualTo(DB2);
    }

    @Test
    void when_an_unmonitored_server_is_published_then_it_is_not_added_to_the_allowlist() {
        HostPort other = HostPort.parse("db4:3306");
        node.publish("orders", other);
        rounds(4);
        assertThat(node.cluster("orders").servers()).containsExactly(DB1, DB2, DB3);
        ClusterStatus status = status();
        assertThat(status.condition()).isEqualTo(Condition.MASTER_UNMONITORED);
        assertThat(status.worst().remedy().command()).doesNotContain("db4");
    }

    @Test
    void when_a_master_was_just_published_then_older_probes_are_no_condition() {
        observed = Map.of(
                DB1, ProbeResult.reachable(true, null, false).withAge(400),
                DB2, ProbeResult.reachable(false, DB1, true).withAge(400),
                DB3, ProbeResult.reachable(false, DB1, true).withAge(400));
        node.publish("orders", DB2);
        rounds(1);
        assertThat(conditions()).isEmpty();
    }

    @Test
    void when_the_master_only_hangs_for_the_nodes_then_its_keys_stay() {
        observed = Map.of(
                DB1, ProbeResult.without(State.UNREACHABLE, ""),
                DB2, ProbeResult.reachable(false, DB1, true),
                DB3, ProbeResult.reachable(false, DB1, false));
        rounds(40);
        assertThat(isBlank()).isFalse();
    }

    @Test
    void when_a_replica_is_dead_then_the_advice_names_it_even_while_its_next_probe_is_late() {
        for (State state : List.of(State.UNREACHABLE, State.NOT_PROBED)) {
            observed = new HashMap<>(observed);
            observed.put(DB3, ProbeResult.without(state, ""));
            rounds(4);
            assertThat(status().worst().remedy()).isEqualTo(Advice.start(DB3));
        }
    }

    @Test
    void
            when_a_replica_with_an_old_warning_goes_into_maintenance_then_the_warning_ends_at_once_and_returns_afterwards() {
        observed = new HashMap<>(observed);
        observed.put(DB3, ProbeResult.without(State.UNREACHABLE, ""));
        changed = Set.of();
        rounds(80);
        assertThat(status().condition()).isEqualTo(Condition.DEAD_REPLICA);

        node.apply(new Command.Pause("orders", DB3, node.millis() + 40_000, node.millis(), ""));
        rounds(1);
        assertThat(status().condition()).isEqualTo(Condition.NONE);
        rounds(78);
        assertThat(status().condition()).isEqualTo(Condition.NONE);
        rounds(2);
        assertThat(status().condition()).isEqualTo(Condition.DEAD_REPLICA);
    }

    @Test
    void when_the_leadership_changes_then_a_condition_keeps_its_advice() {
        observed = new HashMap<>(observed);
        observed.put(DB3, ProbeResult.without(State.UNREACHABLE, ""));
        rounds(4);
        ClusterStatus before = status();

        node.setLeader(false);
        node.jump(Duration.ofSeconds(1));

        assertThat(status()).isEqualTo(before);
        assertThat(before.worst().toString()).doesNotContain("ALIAS", "SERVER");
    }

    @Test
    void when_automatic_failover_is_paused_then_a_promotion_by_another_tool_is_still_published() {
        node.apply(new Command.Pause("", null, ReplicatedState.INDEFINITELY, node.millis(), ""));
        promote();
        rounds(2);
        assertThat(master()).isEqualTo(DB2);
        assertThat(status().proposal()).isNull();
    }

    @Test
    void when_the_leader_was_frozen_after_the_reports_had_arrived_then_it_does_not_act_on_them() {
        promote();
        rounds(1);
        node.jump(Duration.ofMillis(500));
        Sample<Effect.Start> start = node.pending(Call.AskPeers.class).get(0);
        Sample<List<Report>> reports = start.with(Collections.nCopies(3, report(Set.of("orders"))));

        node.nanos += Duration.ofSeconds(3).toNanos();
        node.step(new Event.Completed(start.value().id(), reports));

        assertThat(status().proposal()).isEqualTo(DB2);
        assertThat(master()).isEqualTo(DB1);
    }

    @Test
    void when_the_reports_about_one_cluster_cause_an_exception_then_the_others_get_their_new_masters() {
        addChangedClusters(3);
        rounds(4);
        node.allowsErrors = true;
        malformed = "c0";
        promote();
        rounds(2);
        assertThat(node.state().history().all()).extracting(MasterChange::alias).containsExactly("c1", "c2");
        assertThat(node.effects)
                .filteredOn(effect -> effect instanceof Effect.Log line && line.level() == Level.ERROR)
                .singleElement()
                .asString()
                .contains("c0");
    }

    private Reparent reparent() {
        return node.cluster("orders").reparentOrNull();
    }

    @Test
    void when_a_switchover_runs_then_detection_is_off_and_errant_transactions_are_reported_afterwards() {
        switchOverLeavingErrantTransactions();

        observed = Map.of(
                DB1, ProbeResult.reachable(false, DB2, true),
                DB2, ProbeResult.reachable(true, null, false),
                DB3, ProbeResult.reachable(false, DB2, true));
        rounds(6);
        assertThat(conditions()).as("although db1 replicates again").containsEntry("orders", "errant-transactions");
    }

    @Test
    void when_a_server_with_errant_transactions_is_removed_then_the_condition_ends() {
        switchOverLeavingErrantTransactions();
        assertThat(status().message()).startsWith("db1:3306 ");

        node.setServers("orders", List.of(DB2, DB3));
        observed = Map.of(DB2, observed.get(DB2), DB3, observed.get(DB3));
        rounds(6);
        assertThat(conditions()).isEmpty();
    }

    private void switchOverLeavingErrantTransactions() {
        long revision = node.cluster("orders").revision().value();
        Reparent switchover = Reparent.of(Reparent.Kind.SWITCHOVER, DB1, DB2, Reparent.Baseline.NONE, "");
        node.apply(new Command.BeginReparent("orders", revision, switchover, 0));
        promote();
        rounds(6);
        assertThat(master()).isEqualTo(DB1);
        assertThat(conditions()).containsEntry("orders", "operation-running");

        node.apply(new Command.PromoteMaster(
                reparent().id(),
                node.setMaster("orders", DB2),
                node.state()
                        .clusters()
                        .get("orders")
                        .orElseThrow()
                        .roles()
                        .with(DB1, its -> its.with(new Verdict.Diverged(Verdict.Cause.ERRANT_TRANSACTIONS, ""))),
                false,
                List.of(),
                3_600_000,
                null,
                null));
        node.apply(new Command.AdvanceReparent(
                "orders", reparent().id(), Reparent.Phase.REPOINTING, Reparent.Progress.NONE, List.of()));
        node.apply(new Command.AdvanceReparent(
                "orders", reparent().id(), Reparent.Phase.DONE, Reparent.Progress.NONE, List.of()));
        observed = Map.of(
                DB1, ProbeResult.reachable(false, null, false),
                DB2, ProbeResult.reachable(true, null, false),
                DB3, ProbeResult.reachable(false, DB2, true));
        rounds(6);
        assertThat(conditions()).containsEntry("orders", "errant-transactions");
    }
}
