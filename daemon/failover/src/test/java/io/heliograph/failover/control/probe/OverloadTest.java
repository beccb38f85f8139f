package io.heliograph.failover.control.probe;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.VirtualNode;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.control.step.WorkQueue;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A busy node probes masters first, so the results of the replicas are the first to expire. Unless a test says
 * otherwise, all nodes see what the leader sees.
 */
class OverloadTest {

    private static final HostPort MASTER = new HostPort("db1", 3306);
    private static final List<HostPort> SERVERS = List.of(MASTER, new HostPort("db2", 3306), new HostPort("db3", 3306));

    private final VirtualNode node = new VirtualNode(Duration.ZERO, Monitoring.Kind.MYSQL);
    private final SimServers servers = new SimServers();
    private final Set<Condition> shown = EnumSet.noneOf(Condition.class);

    /** Returns null to leave the probe in flight. */
    private Function<HostPort, @Nullable Outcome<ServerStatus>> probeOfReplica = this::probe;

    /** What the other two nodes report, given this node's report. */
    private UnaryOperator<Report> ofFollowers = UnaryOperator.identity();

    @BeforeEach
    void startServers() {
        SERVERS.forEach(address -> servers.add(address, SimServer.NEWER_MYSQL));
        servers.replicateFrom(servers.get(MASTER), 1);
        node.environment = call -> call instanceof Call.Probe probe
                ? probe.server().equals(MASTER) ? probe(MASTER) : probeOfReplica.apply(probe.server())
                : null;
        node.setLeader(true);
        node.add("orders", Monitoring.Kind.MYSQL, SERVERS);
    }

    private void runHealthy() {
        runFor(Duration.ofSeconds(15));
        assertThat(shown).isEmpty();
    }

    private Outcome<ServerStatus> probe(HostPort server) {
        return Outcome.ok(servers.get(server).probe());
    }

    private void runFor(Duration time) {
        for (long i = time.dividedBy(WorkQueue.TICK); i > 0; i--) {
            node.runFor(WorkQueue.TICK);
            servers.advance(WorkQueue.TICK.toMillis());
            for (var start : node.pending(Call.AskPeers.class)) {
                Report own = node.ask(((Call.AskPeers) start.value().call()).query());
                node.complete(start, List.of(own, ofFollowers.apply(own), ofFollowers.apply(own)));
            }
            node.status("orders").ifPresent(status -> status.conditions().forEach(each -> shown.add(each.kind())));
        }
    }

    private boolean isOverloaded() {
        return node.ask(new Query.OwnReport(Set.of())).isOverloaded();
    }

    @Test
    void when_only_the_probes_of_replicas_are_late_then_the_node_has_a_condition_and_the_cluster_has_none() {
        runHealthy();
        probeOfReplica = server -> null;

        runFor(Duration.ofMinutes(5));

        assertThat(shown).isEmpty();
        assertThat(isOverloaded()).isTrue();
    }

    @Test
    void when_the_first_probes_of_replicas_are_late_then_the_cluster_has_no_condition_even_before_the_node_has() {
        probeOfReplica = server -> null;

        runFor(Duration.ofSeconds(30));

        assertThat(shown).isEmpty();
        assertThat(isOverloaded()).isTrue();
    }

    @Test
    void when_the_first_probes_of_the_other_nodes_are_late_then_the_cluster_has_no_condition() {
        ofFollowers = own -> withoutResults(own, own.kinds(), false);
        runFor(Duration.ofSeconds(9));

        ofFollowers = own -> withoutResults(own, own.kinds(), true);
        runFor(Duration.ofSeconds(30));

        assertThat(shown).isEmpty();
    }

    @Test
    void when_overloaded_nodes_have_no_login_then_the_cluster_still_has_a_condition() {
        ofFollowers = own -> withoutResults(own, Set.of(), true);

        runFor(Duration.ofSeconds(15));

        assertThat(shown).containsExactly(Condition.NO_QUORUM);
    }

    @Test
    void when_the_probes_of_dead_replicas_become_late_then_their_conditions_stay() {
        runHealthy();
        probeOfReplica = server -> Outcome.failed(Outcome.State.REFUSED, "connection refused");
        runFor(Duration.ofSeconds(15));
        List<ActiveCondition> before = node.status("orders").orElseThrow().conditions();
        assertThat(shown).contains(Condition.REPLICATION_STOPPED);

        probeOfReplica = server -> null;
        runFor(Duration.ofMinutes(5));

        assertThat(isOverloaded()).isTrue();
        assertThat(node.status("orders").orElseThrow().conditions()).isEqualTo(before);
    }

    private static Report withoutResults(Report report, Set<Monitoring.Kind> logins, boolean isOverloaded) {
        Map<String, Map<HostPort, ProbeResult>> empty = new HashMap<>(report.clusters());
        empty.replaceAll((alias, results) -> Map.of());
        return new Report(
                logins,
                report.clusters().keySet(),
                report.changed(),
                report.named(),
                empty,
                report.deadMasters(),
                report.hooks(),
                report.node(),
                report.dataCentre(),
                isOverloaded,
                report.semiSyncOff(),
                report.reach());
    }

    @Test
    void when_the_names_of_the_replicas_do_not_resolve_then_the_cluster_has_a_condition_and_the_node_has_none() {
        runHealthy();
        probeOfReplica = server -> Outcome.failed(Outcome.State.NOT_SENT, "unknown host");

        runFor(Duration.ofSeconds(25));

        assertThat(shown).contains(Condition.REPLICATION_STOPPED);
        assertThat(isOverloaded()).isFalse();
    }
}
