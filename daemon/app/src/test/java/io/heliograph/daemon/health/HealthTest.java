package io.heliograph.daemon.health;

import static io.heliograph.daemon.health.Reports.DB1;
import static io.heliograph.daemon.health.Reports.DB2;
import static io.heliograph.daemon.health.Reports.DB3;
import static io.heliograph.daemon.health.Reports.condition;
import static io.heliograph.daemon.health.Reports.node;
import static io.heliograph.daemon.health.Reports.silent;
import static io.heliograph.daemon.health.Reports.store;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Master;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.core.delivery.StoreStatus.State;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Readiness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealthTest {

    private static final Readiness READY = new Readiness.Ready(DB2, "", List.of(DB2), 0L, List.of());

    private static final ActiveCondition DEAD_DB3 = condition(Condition.DEAD_REPLICA, DB3);
    private static final ActiveCondition BLOCKED_BY_DB3 =
            condition(Condition.FAILOVER_UNAVAILABLE, null).withCause(DB3);

    private final List<NodeHealth> nodes =
            new ArrayList<>(List.of(node("dc1", true), node("dc2", true), node("dc3", true)));
    private final List<ClusterReport> clusters = new ArrayList<>();

    private ClusterReport add(String alias, Readiness readiness, ActiveCondition... conditions) {
        ClusterReport cluster = Reports.cluster(alias, new ClusterStatus(List.of(conditions), null, readiness));
        clusters.add(cluster);
        return cluster;
    }

    private void addUnmonitored(String ipv4, boolean isWithdrawn) {
        clusters.add(new ClusterReport(
                "users", new Master(DB1, ipv4, ""), Map.of(), isWithdrawn, false, null, List.of(), null, null));
    }

    private static Readiness blockedBy(Blocker.Kind kind) {
        return new Readiness.Blocked(List.of(new Blocker(kind, "")));
    }

    /** Each problem is its severity, and then the subject and name of itself and of each consequence. */
    private void expect(String... problems) {
        assertThat(Health.of(nodes, clusters).problems())
                .extracting(problem -> problem.severity() + " "
                        + problem.flatten()
                                .map(each -> each.subject() + " "
                                        + each.condition().kind().text())
                                .collect(Collectors.joining(", ")))
                .containsExactly(problems);
    }

    @Test
    void when_nothing_is_wrong_then_the_headline_counts_the_masters() {
        add("orders", READY);
        addUnmonitored("10.0.0.1", false);

        assertThat(Health.of(nodes, clusters).headline())
                .isEqualTo(
                        "All is well: 3 data centres agree on 2 masters; 1 ready for automatic failover; 1 not monitored");
    }

    @Test
    void when_automatic_failover_is_on_but_not_ready_then_all_is_not_well() {
        add("orders", blockedBy(Blocker.Kind.PAUSED));

        expect("WARNING orders failover-unavailable");
    }

    @Test
    void when_the_name_of_an_unmonitored_master_does_not_resolve_then_that_is_critical() {
        addUnmonitored("", false);

        expect("CRITICAL users dns-failure");
    }

    @Test
    void when_the_master_is_withdrawn_then_the_cluster_has_no_working_master() {
        addUnmonitored("10.0.0.1", true);

        expect("CRITICAL users dead-master");
    }

    @Test
    void when_writes_are_blocked_then_that_comes_first_and_no_failover_is_promised() {
        ClusterReport orders = add(
                "orders",
                READY,
                DEAD_DB3,
                condition(Condition.WRITES_BLOCKED, DB1).withCause(DB3));

        expect("CRITICAL orders writes-blocked", "WARNING orders dead-replica");
        assertThat(orders.problems().get(0).severity()).isEqualTo(Severity.CRITICAL);
        assertThat(orders.failover()).isEqualTo("only if the master dies");
    }

    @Test
    void when_servers_have_problems_then_each_gets_its_own_and_none_gets_that_of_the_whole_cluster() {
        ClusterReport orders = add("orders", READY, DEAD_DB3, condition(Condition.WRITES_BLOCKED, null));
        ClusterReport paused = add("paused", READY, condition(Condition.FAILOVER_UNAVAILABLE, null));

        assertThat(orders.problemOf(DB1).map(Badge::of)).contains(new Badge(Severity.CRITICAL, "writes-blocked"));
        assertThat(orders.problemOf(Reports.DB2)).isEmpty();
        assertThat(orders.problemOf(DB3).map(Badge::of)).contains(new Badge(Severity.WARNING, "dead-replica"));
        assertThat(paused.problemOf(DB1)).isEmpty();
    }

    @Test
    void when_a_dead_replica_blocks_the_failover_during_a_pause_then_only_the_pause_is_a_second_problem() {
        add("orders", READY, DEAD_DB3, BLOCKED_BY_DB3, condition(Condition.FAILOVER_UNAVAILABLE, null));

        expect("WARNING orders dead-replica, orders failover-unavailable", "WARNING orders failover-unavailable");
    }

    @Test
    void when_a_data_centre_is_cut_off_then_that_is_one_problem() {
        add("orders", READY, DEAD_DB3, BLOCKED_BY_DB3);
        add("users", READY, DEAD_DB3);
        nodes.set(
                1,
                node(
                        "dc2",
                        true,
                        new MemberStatus.Store(
                                "standby",
                                "consul",
                                "dc3/consul",
                                State.DOWN,
                                1,
                                1,
                                0,
                                0,
                                0,
                                null,
                                "",
                                false,
                                List.of())));
        nodes.set(2, silent("dc3"));

        expect(
                "WARNING dc3 data-centre-unreachable, dc2/standby store-down, dc3 node-down, orders dead-replica, orders failover-unavailable, users dead-replica");
    }

    @Test
    void when_a_lost_data_centre_names_an_old_master_then_it_is_critical_and_hides_no_dead_master() {
        List<ActiveCondition> conditions =
                List.of(DEAD_DB3, condition(Condition.DEAD_MASTER, null).withCause(DB3));
        clusters.add(Reports.cluster("orders", new ClusterStatus(conditions, null, READY), Reports.oldMasterIn("dc3")));
        nodes.set(2, silent("dc3"));

        expect(
                "CRITICAL orders dead-master",
                "CRITICAL dc3 old-master, dc3 data-centre-unreachable, dc3 node-down, orders dead-replica, orders old-master");
    }

    @Test
    void when_other_servers_beside_a_silent_node_respond_then_its_data_centre_is_not_lost() {
        add("orders", READY, DEAD_DB3);
        add("users", READY);
        nodes.set(2, silent("dc3"));

        expect("WARNING dc3 node-down", "WARNING orders dead-replica");
    }

    @Test
    void when_the_group_has_no_leader_then_that_is_one_problem() {
        add("orders", READY, condition(Condition.NO_QUORUM, null));
        nodes.set(0, silent("dc1"));
        nodes.set(1, silent("dc2"));

        expect("CRITICAL The group no-quorum, orders no-quorum, dc1 node-down, dc2 node-down");
    }

    @Test
    void when_the_limit_holds_failovers_then_that_is_one_problem() {
        List.of("a", "b")
                .forEach(alias ->
                        add(alias, blockedBy(Blocker.Kind.FAILOVER_LIMIT), condition(Condition.DEAD_MASTER, null)));

        expect("CRITICAL The group failover-limit, a dead-master, b dead-master");
    }

    @Test
    void when_a_node_is_starting_then_its_stores_are_not_judged() {
        nodes.set(1, node("dc2", false, store(State.DOWN, 0, "", 0)));

        expect("WARNING dc2 node-down");
    }

    @ParameterizedTest
    @CsvSource({
        "UP, 11, '', 0, WARNING, store-behind",
        "UP, 31, '', 0, CRITICAL, store-behind",
        "DOWN, 0, refused, 0, WARNING, store-down",
        "DOWN, 31, refused, 0, CRITICAL, store-down",
        "PARKED, 0, denied, 0, WARNING, store-behind",
        "FENCED, 0, newer, 0, CRITICAL, store-conflict",
        "UP, 0, no service, 0, WARNING, store-behind",
        "UP, 9, '', 2, WARNING, store-conflict"
    })
    void when_a_store_is_unhealthy_then_its_effect_decides_the_severity(
            State state, int lag, String error, int drifted, Severity severity, String name) {
        nodes.set(1, node("dc2", true, store(state, lag, error, drifted)));

        expect(severity + " dc2/consul " + name);
    }

    @Test
    void when_a_store_is_blanked_then_another_error_does_not_hide_that() {
        MemberStatus.Store blanked = new MemberStatus.Store(
                "consul", "consul", null, State.UP, 1, 1, 0, 0, 0, null, "denied", true, List.of());
        nodes.set(1, node("dc2", true, blanked));

        expect("CRITICAL dc2/consul store-behind");
    }

    @Test
    void when_a_store_has_lost_a_cluster_then_that_is_critical_at_once() {
        List<MemberStatus.Unpublished> lost = List.of(new MemberStatus.Unpublished("users", "why", true));
        nodes.set(
                1,
                node(
                        "dc2",
                        true,
                        new MemberStatus.Store(
                                "k", "kubernetes", null, State.DOWN, 1, 1, 1, 6, 0, null, "", false, lost)));

        expect("CRITICAL dc2/k store-behind", "WARNING dc2/k store-down");
    }

    @Test
    void when_a_fenced_store_is_newer_than_a_restored_snapshot_then_adopting_it_is_not_advised() {
        nodes.set(
                1,
                Reports.of(
                        node("dc2", true, store(State.FENCED, 0, "", 0)).status(),
                        List.of(condition(Condition.STORE_CONFLICT, null))));

        expect("CRITICAL dc2 store-conflict");
    }

    @Test
    void when_nodes_report_different_states_then_the_group_has_one_critical_problem_that_names_each_pair_once() {
        nodes.replaceAll(node -> Reports.of(
                node.status(),
                StateMismatch.of(node.id(), node.id().equals("dc2") ? List.of("dc1", "dc3") : List.of("dc2")).stream()
                        .toList()));

        expect("CRITICAL The group state-mismatch");
        assertThat(Health.of(nodes, clusters).problems().get(0).condition().facts())
                .satisfiesExactly(
                        fact -> assertThat(fact).startsWith("dc1 and dc2 "),
                        fact -> assertThat(fact).startsWith("dc2 and dc3 "));
    }

    @Test
    void when_only_some_responding_nodes_have_a_hook_then_the_group_has_a_warning() {
        nodes.set(2, silent("dc3"));
        setFenceHook(0);
        expect("WARNING dc3 node-down", "WARNING The group configuration-differs");
        assertThat(Health.of(nodes, clusters).problems().get(1).condition().facts())
                .contains("hooks.fence is not set on dc2");

        setFenceHook(1);
        expect("WARNING dc3 node-down");
    }

    private void setFenceHook(int index) {
        nodes.set(
                index,
                new NodeHealth(
                        nodes.get(index).status(),
                        List.of(),
                        List.of(),
                        NodeHealth.Backlogs.UNKNOWN,
                        List.of("hooks.fence"),
                        List.of()));
    }
}
