package io.heliograph.failover.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.control.step.WorkQueue;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The statuses and timers of a follower that probes simulated servers. */
class ControllerTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final List<HostPort> SERVERS = List.of(DB1, DB2);
    private static final FailoverPolicy AUTOMATIC = FailoverPolicy.asynchronous(5_000, List.of());

    private final SimServers servers = new SimServers();
    private final VirtualNode node = new VirtualNode(Duration.ZERO, Monitoring.Kind.MYSQL);

    @BeforeEach
    void start() {
        SERVERS.forEach(address -> servers.add(address, SimServer.MARIADB));
        servers.replicateFrom(servers.get(DB1), 0);
        node.environment = call -> call instanceof Call.Probe probe
                ? Outcome.ok(servers.get(probe.server()).probe())
                : null;
        node.add("orders", Monitoring.Kind.MYSQL, SERVERS);
        node.setPolicy("orders", AUTOMATIC);
        node.runFor(Duration.ofSeconds(10));
    }

    private ClusterStatus status() {
        return node.status("orders").orElseThrow();
    }

    private void pause(String alias, long millis) {
        node.apply(new Command.Pause(alias, null, node.millis() + millis, node.millis(), ""));
    }

    @Test
    void when_nothing_changes_then_no_status_is_emitted() {
        assertThat(status().readiness()).isInstanceOf(Readiness.Ready.class);
        node.effects.clear();
        node.runFor(Duration.ofMinutes(1));
        assertThat(node.effects).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", ""})
    void when_a_pause_begins_and_expires_then_the_status_follows_at_once(String alias) {
        pause(alias, 60_450);
        assertThat(status().condition()).isEqualTo(Condition.FAILOVER_UNAVAILABLE);
        assertThat(status().worst().remedy().command())
                .isEqualTo("heliograph resume " + (alias.isEmpty() ? "--dry-run" : alias));

        node.runFor(Duration.ofMillis(60_400));
        assertThat(status().condition()).isEqualTo(Condition.FAILOVER_UNAVAILABLE);
        node.runFor(WorkQueue.TICK);
        assertThat(status().condition()).isEqualTo(Condition.NONE);
    }

    @Test
    void when_automatic_failover_is_off_then_a_blocker_is_a_forecast_but_no_condition() {
        node.setPolicy("orders", FailoverPolicy.NONE);
        pause("orders", 60_000);
        assertThat(status().readiness()).isInstanceOf(Readiness.Blocked.class);
        assertThat(status().condition()).isEqualTo(Condition.NONE);
    }

    @Test
    void when_a_probe_finds_the_only_replica_stopped_then_the_status_is_blocked_without_a_round() {
        servers.get(DB2).stopReplication();
        node.step(new Event.ConnectionLost(DB2));
        node.runFor(WorkQueue.TICK.multipliedBy(2));
        assertThat(status().condition()).isEqualTo(Condition.FAILOVER_UNAVAILABLE);
    }

    @Test
    void
            when_a_thousand_clusters_change_in_a_tenth_of_a_second_then_the_state_is_scanned_a_few_times_and_none_is_missed() {
        VirtualNode large = new VirtualNode(Duration.ZERO);
        for (int i = 0; i < 1_000; i++) {
            large.add("c" + i, Monitoring.Kind.MYSQL, SERVERS);
        }
        large.runFor(Duration.ofSeconds(1));
        int scans = 0;
        for (int i = 0; i < 1_000; i++) {
            large.effects.clear();
            large.configure("c" + i, null);
            large.runFor(Duration.ofNanos(100_000));
            scans += large.effects.isEmpty() ? 0 : 1;
        }
        assertThat(scans).isBetween(2, 100);
        large.runFor(Duration.ofMillis(20));
        assertThat(IntStream.range(0, 1_000))
                .allMatch(i -> large.status("c" + i).isEmpty());
    }

    @Test
    void when_a_leader_has_no_login_then_it_transfers_leadership_only_for_a_cluster_that_needs_reconciling() {
        VirtualNode leader = new VirtualNode(Duration.ZERO);
        leader.environment =
                call -> call instanceof Call.AskPeers ask ? List.of(leader.ask(ask.query()), peerWithLogin()) : null;
        leader.setLeader(true);
        leader.add("orders", Monitoring.Kind.MYSQL, SERVERS);
        leader.runFor(Duration.ofSeconds(15));
        assertThat(leader.effects).noneMatch(Effect.TransferLeadership.class::isInstance);

        leader.setPolicy("orders", AUTOMATIC);
        leader.runFor(Duration.ofSeconds(15));
        assertThat(leader.effects)
                .filteredOn(Effect.TransferLeadership.class::isInstance)
                .containsExactly(new Effect.TransferLeadership("dc2"), new Effect.TransferLeadership("dc2"));
    }

    private static Report peerWithLogin() {
        return new Report(
                Set.of(Monitoring.Kind.MYSQL),
                Set.of(),
                Set.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Set.of(),
                "dc2",
                "dc2",
                false,
                Map.of(),
                null);
    }

    @Test
    void when_a_command_has_been_applied_then_a_refreshed_status_reflects_it() {
        node.commit(new Command.Pause("orders", null, node.millis() + 60_000, node.millis(), ""));
        assertThat(status().condition()).isEqualTo(Condition.NONE);

        assertThat(node.ask(new Query.RefreshStatus("orders"))).isTrue();

        assertThat(status().condition()).isEqualTo(Condition.FAILOVER_UNAVAILABLE);
        assertThat(node.ask(new Query.RefreshStatus("unknown"))).isTrue();
    }

    @Test
    void when_a_status_waits_behind_those_of_many_clusters_then_its_refresh_is_reported_as_postponed() {
        IntStream.range(0, 60).forEach(i -> node.add("c" + i, Monitoring.Kind.POSTGRESQL, SERVERS));
        node.runFor(Duration.ofSeconds(2));
        for (int i = 0; i < 60; i++) {
            pause("c" + i, 60_000);
            node.ask(new Query.RefreshStatus("c" + i));
        }
        pause("orders", 60_000);

        assertThat(node.ask(new Query.RefreshStatus("orders"))).isFalse();
        assertThat(status().condition()).isEqualTo(Condition.NONE);

        node.runFor(Duration.ofSeconds(3));
        assertThat(node.ask(new Query.RefreshStatus("orders"))).isTrue();
        assertThat(status().condition()).isEqualTo(Condition.FAILOVER_UNAVAILABLE);
    }

    @Test
    void when_a_node_has_not_applied_a_failover_then_its_fence_is_pending() {
        assertThat(node.ask(new Query.Fence("orders", 99))).isNotEmpty();
        assertThat(node.ask(new Query.Fence("unknown", 99))).isNotEmpty();
    }

    @Test
    void when_an_applier_stops_among_a_thousand_clusters_then_the_status_follows_the_next_probe() {
        for (int i = 0; i < 1_000; i++) {
            node.add("c" + i, Monitoring.Kind.POSTGRESQL, SERVERS);
        }
        node.runFor(Duration.ofSeconds(2));

        servers.get(DB2).stopApplier();
        node.ask(new Query.ProbeSoon("orders"));
        node.runFor(WorkQueue.TICK.multipliedBy(2));

        assertThat(status().condition()).isEqualTo(Condition.FAILOVER_UNAVAILABLE);
    }

    @Test
    @Tag("ha")
    void when_a_thousand_healthy_clusters_have_published_their_replicas_then_not_even_a_new_leader_commits() {
        node.setPolicy("orders", FailoverPolicy.NONE);
        Function<Call<?>, Object> probes = node.environment;
        for (int i = 0; i < 1_000; i++) {
            node.add("c" + i, Monitoring.Kind.MYSQL, SERVERS);
            node.configure(
                    "c" + i,
                    new ClusterSettings(Monitoring.Kind.MYSQL, SERVERS, FailoverPolicy.NONE, Placement.NONE, 10_000));
        }
        node.environment = call ->
                call instanceof Call.AskPeers ask ? Collections.nCopies(3, node.ask(ask.query())) : probes.apply(call);
        node.restart();
        node.setLeader(true);
        node.runFor(Duration.ofSeconds(60));
        assertThat(IntStream.range(0, 1_000))
                .allSatisfy(i -> assertThat(node.state()
                                .desired()
                                .replicaList("c" + i)
                                .orElseThrow()
                                .replicas())
                        .hasSize(SERVERS.size() - 1));
        long lastIndex = node.state().lastIndex();

        node.restart();
        node.runFor(Duration.ofSeconds(70));

        assertThat(node.state().lastIndex()).isEqualTo(lastIndex);
    }
}
