package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.config.NodeWarning;
import io.heliograph.daemon.delivery.StoreStatus;
import io.heliograph.daemon.ha.model.ActiveCondition;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ClusterStatus;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.v1.Headline.Cluster;
import io.heliograph.daemon.http.v1.Headline.Statement;
import io.heliograph.daemon.notify.Problems;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Three nodes with a Consul each, and the cluster orders: all is well, except for what a test changes. */
class HeadlineTest {

    private static final Readiness PAUSED =
            new Readiness.Blocked(List.of(new Blocker(Blocker.Kind.PAUSED, null, "it is paused", "heliograph resume")));

    private final List<JsonNode> nodes = new ArrayList<>();
    private final ObjectNode dc1 = node("dc1").put("role", "leader");
    private final ObjectNode dc2 = node("dc2");
    private final List<Cluster> clusters = new ArrayList<>(List.of(cluster("orders", Condition.NONE)));

    HeadlineTest() {
        nodes.addAll(List.of(dc1, dc2, node("dc3")));
    }

    private static ObjectNode node(String id) {
        ObjectNode node = Json.object()
                .put("id", id)
                .put("reachable", true)
                .put("role", "follower")
                .put("hasQuorum", true)
                .put("delivering", true);
        node.putArray("stores")
                .addObject()
                .put("name", "consul")
                .put("state", "up")
                .put("lagSeconds", 0)
                .put("drifted", 0)
                .put("lastError", "");
        return node;
    }

    private static ObjectNode store(ObjectNode node) {
        return (ObjectNode) node.path("stores").path(0);
    }

    private static Cluster cluster(String alias, Condition condition) {
        return new Cluster(alias, false, false, Optional.of(new ClusterStatus(only(condition, alias), null, null)));
    }

    private static List<ActiveCondition> only(Condition condition, String alias) {
        return condition == Condition.NONE
                ? List.of()
                : List.of(new ActiveCondition(
                        condition, null, condition.description(), "heliograph cluster show " + alias));
    }

    private Statement worst() {
        return Headline.of(nodes, clusters).worst();
    }

    private void expect(Severity severity, String text) {
        assertThat(worst().text()).isEqualTo(text);
        assertThat(worst().severity()).isEqualTo(severity);
    }

    @Test
    void when_nothing_is_wrong_then_the_headline_counts_the_masters_and_the_unmonitored_ones() {
        expect(Severity.OK, "All is well: 3 data centres agree on 1 master");
        clusters.add(new Cluster("users", false, false, Optional.empty()));
        expect(Severity.OK, "All is well: 3 data centres agree on 2 masters; 1 not monitored");
        assertThat(Headline.of(nodes, clusters).problems()).isEmpty();
    }

    private void automatic(Condition condition, Readiness readiness) {
        clusters.set(
                0,
                new Cluster(
                        "orders",
                        false,
                        true,
                        Optional.of(new ClusterStatus(only(condition, "orders"), null, readiness))));
    }

    @Test
    void when_automatic_failover_is_on_then_all_is_well_only_while_it_is_ready() {
        automatic(
                Condition.NONE,
                new Readiness.Ready(HostPort.parse("db2:1"), "", List.of(HostPort.parse("db2:1")), 0L, List.of()));
        expect(Severity.OK, "All is well: 3 data centres agree on 1 master; 1 ready for automatic failover");

        automatic(Condition.NONE, PAUSED);
        expect(Severity.WARNING, "orders needs attention");

        automatic(Condition.NONE, null);
        expect(Severity.WARNING, "orders needs attention");
    }

    @Test
    void when_the_masters_of_a_store_are_blanked_then_that_is_critical() {
        store(dc2).put("lastError", StoreStatus.BLANKED);
        expect(Severity.CRITICAL, "dc2/consul has no masters");
    }

    @Test
    void when_automatic_failover_is_off_then_a_blocker_is_no_problem() {
        automatic(Condition.NONE, PAUSED);
        clusters.set(0, new Cluster("orders", false, false, clusters.get(0).status()));
        assertThat(worst().severity()).isEqualTo(Severity.OK);
    }

    @Test
    void when_a_cluster_has_several_conditions_then_each_is_a_problem_and_the_worst_leads() {
        List<ActiveCondition> all = List.of(
                only(Condition.DEAD_REPLICA, "orders").get(0),
                only(Condition.COMMITTING_ALONE, "orders").get(0));
        clusters.set(0, new Cluster("orders", false, true, Optional.of(new ClusterStatus(all, null, PAUSED))));

        expect(Severity.CRITICAL, "orders can lose writes");
        assertThat(Headline.of(nodes, clusters).problems())
                .extracting(Statement::severity)
                .containsExactly(Severity.CRITICAL, Severity.WARNING);
    }

    @Test
    void when_a_blocker_is_the_condition_then_it_is_one_problem() {
        automatic(Condition.FAILOVER_UNAVAILABLE, PAUSED);
        assertThat(Headline.of(nodes, clusters).problems()).hasSize(1);
    }

    @Test
    void when_a_master_is_dead_then_the_headline_ends_with_the_command_of_its_condition() {
        clusters.add(cluster("billing", Condition.DEAD_MASTER));
        expect(Severity.CRITICAL, "billing has no working master");
        ClusterStatus status = clusters.get(1).status().orElseThrow();
        assertThat(worst().command()).isNotEmpty().isEqualTo(status.command());
        assertThat(worst().advice()).isEqualTo(status.message() + ". Run: " + worst().command());
    }

    @ParameterizedTest
    @EnumSource(Condition.class)
    void when_a_cluster_has_a_condition_then_its_severity_is_that_of_the_headline(Condition condition) {
        clusters.set(0, cluster("orders", condition));
        assertThat(worst().severity()).isEqualTo(condition.severity());
    }

    @Test
    void when_the_old_master_is_writable_then_the_headline_does_not_say_that_there_is_no_master() {
        clusters.add(cluster("billing", Condition.SPLIT_BRAIN));
        expect(Severity.WARNING, "billing needs attention");
    }

    @Test
    void when_the_keys_are_empty_then_there_is_no_working_master_whatever_the_condition() {
        for (Condition condition : List.of(Condition.NONE, Condition.NO_REPLICA)) {
            clusters.set(
                    0,
                    new Cluster(
                            "orders", true, false, cluster("orders", condition).status()));
            expect(Severity.CRITICAL, "orders has no working master");
            assertThat(worst().command()).isNotEmpty();
        }
    }

    @Test
    void when_the_leader_has_no_quorum_then_the_headline_says_that_there_is_none() {
        dc1.put("hasQuorum", false);
        expect(Severity.CRITICAL, "The group has no leader");
    }

    @Test
    void when_a_node_is_unreachable_or_starting_then_the_headline_names_it_and_not_its_stores() {
        store(dc2).put("state", "down");
        dc2.put("delivering", false);
        expect(Severity.WARNING, "dc2 is starting");
        dc2.put("standingNote", "the leader must admit this empty node");
        assertThat(worst().advice()).isEqualTo("the leader must admit this empty node");
        dc2.put("reachable", false);
        expect(Severity.WARNING, "dc2 does not respond");
        assertThat(Headline.of(nodes, clusters).problems()).hasSize(1);
        addOldMaster(dc2);
        expect(Severity.CRITICAL, "dc2 names an old master");
        assertThat(worst().advice()).contains("db1:3306 for orders, whose master is db2:3306");
    }

    private static void addOldMaster(ObjectNode holder) {
        holder.putArray("oldMasters")
                .addObject()
                .put("cluster", "orders")
                .put("named", "db1:3306")
                .put("master", "db2:3306");
    }

    @Test
    void when_a_store_that_is_down_names_an_old_master_then_that_is_critical_at_once() {
        addOldMaster(store(dc2).put("state", "down").put("lagSeconds", 6));

        expect(Severity.CRITICAL, "dc2/consul names an old master");
        assertThat(worst().advice()).contains("db1:3306 for orders");
    }

    @ParameterizedTest
    @CsvSource({"false, WARNING", "true, CRITICAL"})
    void when_a_store_cannot_publish_one_cluster_then_only_that_cluster_is_named(
            boolean wasPublished, Severity severity) {
        store(dc2)
                .putArray("unpublished")
                .addObject()
                .put("cluster", "Orders")
                .put("reason", "why")
                .put("wasPublished", wasPublished);

        expect(severity, "Orders in dc2/consul is not published");
        assertThat(Headline.severityOfStore(store(dc2))).isEqualTo(Severity.OK);
    }

    @ParameterizedTest
    @CsvSource({
        "up, 9, '', 0, OK, All is well: 3 data centres agree on 1 master",
        "up, 11, '', 0, WARNING, dc2/consul lags behind",
        "up, 31, '', 0, CRITICAL, dc2/consul may lead applications to old masters",
        "down, 0, refused, 0, WARNING, dc2/consul is down",
        "down, 31, refused, 0, CRITICAL, dc2/consul may lead applications to old masters",
        "parked, 0, denied, 0, WARNING, dc2/consul lags behind",
        "fenced, 0, newer, 0, CRITICAL, dc2/consul gets no new masters",
        "up, 0, no service, 0, WARNING, dc2/consul reports an error",
        "up, 0, '', 2, WARNING, dc2/consul was changed by another client",
    })
    void when_a_store_is_unhealthy_then_the_headline_names_the_effect(
            String state, int lag, String error, int drifted, Severity severity, String text) {
        store(dc2)
                .put("state", state)
                .put("lagSeconds", lag)
                .put("lastError", error)
                .put("drifted", drifted);
        expect(severity, text);
        assertThat(worst().advice()).contains(error);
    }

    @Test
    void when_there_are_several_problems_then_the_worst_comes_first_and_the_same_ones_are_one_sentence() {
        clusters.set(0, cluster("orders", Condition.NO_REPLICA));
        dc2.put("reachable", false);
        Stream.of("a", "b", "c", "d").forEach(alias -> clusters.add(cluster(alias, Condition.DEAD_MASTER)));
        expect(Severity.CRITICAL, "a, b, c and 1 more have no working master");
        Headline headline = Headline.of(nodes, clusters);
        assertThat(headline.worst().advice()).startsWith("a: ");
        assertThat(headline.others()).isEqualTo("dc2 does not respond; orders needs attention");
        assertThat(headline.problems())
                .extracting(Statement::text)
                .containsExactly(
                        "a has no working master",
                        "b has no working master",
                        "c has no working master",
                        "d has no working master",
                        "dc2 does not respond",
                        "orders needs attention");
    }

    @ParameterizedTest
    @EnumSource(NodeWarning.Kind.class)
    void when_a_node_has_a_warning_then_headline_and_notification_name_it(NodeWarning.Kind kind) {
        dc2.putArray("warnings")
                .addObject()
                .put("condition", kind.text())
                .put("reason", "why")
                .put("command", "cure");

        assertThat(worst().text()).matches("dc2/(certificate|configuration|dns|restore|token|notifications|probes) .*");
        assertThat(worst().advice()).isEqualTo("why. Run: cure");
        assertThat(worst().severity())
                .isEqualTo(
                        kind == NodeWarning.Kind.CERTIFICATE_EXPIRED || kind == NodeWarning.Kind.RESTORE_CONFLICT
                                ? Severity.CRITICAL
                                : Severity.WARNING);
        assertThat(Headline.ofNodes(nodes).values())
                .extracting(Problems.Problem::condition)
                .containsExactly(kind.text());
    }
}
