package io.heliograph.failover.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.control.step.WorkQueue;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A leader whose masters all die at once. Each of its barriers and locked reads takes a tick; all nodes see what it
 * sees.
 */
@Tag("ha")
class MassFailoverTest {

    private static final int CLUSTERS = 320;

    private final VirtualNode node = new VirtualNode(Duration.ZERO, Monitoring.Kind.MYSQL);
    private final Map<HostPort, SimServers> serversAt = new HashMap<>();
    private final Map<String, SimServer> masters = new LinkedHashMap<>();

    /** The highest number of clusters that had no writable master in the middle of their failover. */
    private long mostRunning;

    /** Whether probes of dead servers stay in flight, as they do on a node that has run out of threads. */
    private boolean areProbesStuck;

    @BeforeEach
    void protectAll() {
        node.environment = this::answerAtOnce;
        node.setLeader(true);
        for (int i = 0; i < CLUSTERS; i++) {
            SimServers servers = new SimServers();
            List<HostPort> addresses = new ArrayList<>();
            for (String role : List.of("m", "r", "s")) {
                HostPort address = new HostPort(role + i, 3306);
                addresses.add(address);
                servers.add(address, SimServer.NEWER_MYSQL);
                serversAt.put(address, servers);
            }
            masters.put("c" + i, servers.get(addresses.get(0)));
            servers.replicateFrom(servers.get(addresses.get(0)), 1);
            node.add("c" + i, Monitoring.Kind.MYSQL, addresses);
            node.setPolicy(
                    "c" + i, FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, SimServers.DAY_MILLIS), List.of()));
        }
        runUntil(this::areAllProtected, Duration.ofSeconds(60));
        runFor(Duration.ofSeconds(10));
    }

    private SimServer server(HostPort address) {
        return serversAt.get(address).get(address);
    }

    private Outcome<ServerStatus> status(HostPort address) {
        return server(address).isRunning() ? Outcome.ok(server(address).probe()) : Outcome.refused();
    }

    private @Nullable Object answerAtOnce(Call<?> call) {
        if (call instanceof Call.Probe probe) {
            return areProbesStuck && !server(probe.server()).isRunning() ? null : status(probe.server());
        } else if (call instanceof Call.Execute<?> execute) {
            return serversAt.get(execute.server()).execute(server(execute.server()), execute.operation());
        } else if (call instanceof Call.Inspect<?> inspect
                && inspect.inspection() instanceof Inspection.ReadDisabledEvents) {
            return Outcome.ok(Set.of());
        } else if (call instanceof Call.FencePeers) {
            return "";
        }
        boolean takesATick =
                call instanceof Call.Barrier || call instanceof Call.ReadLocked || call instanceof Call.AskPeers;
        return takesATick ? null : Outcome.failed(Outcome.State.NOT_SENT, "not simulated");
    }

    private void tick() {
        node.runFor(WorkQueue.TICK);
        masters.values().forEach(master -> serversAt.get(master.address()).advance(WorkQueue.TICK.toMillis()));
        for (var start : node.pending(Call.class)) {
            Call<?> call = start.value().call();
            if (call instanceof Call.AskPeers ask) {
                Report own = node.ask(ask.query());
                node.complete(start, Collections.nCopies(3, own));
            } else if (call instanceof Call.Probe probe) {
                if (!areProbesStuck) {
                    node.complete(start, status(probe.server()));
                }
            } else {
                node.complete(start, call instanceof Call.ReadLocked read ? status(read.server()) : true);
            }
        }
        long running = node.state().clusters().all().stream()
                .filter(RegisteredCluster::isChangingMaster)
                .count();
        mostRunning = Math.max(mostRunning, running);
    }

    private void runFor(Duration time) {
        for (long i = time.dividedBy(WorkQueue.TICK); i > 0; i--) {
            tick();
        }
    }

    private void runUntil(BooleanSupplier condition, Duration limit) {
        for (long i = limit.dividedBy(WorkQueue.TICK); !condition.getAsBoolean(); i--) {
            assertThat(i).as("ticks left").isPositive();
            tick();
        }
    }

    private boolean areAllProtected() {
        return node.state().clusters().all().stream()
                .allMatch(cluster -> cluster.roles().isProtected() && !cluster.isReparenting());
    }

    private boolean isReplaced(String alias) {
        HostPort master = node.cluster(alias).master().address();
        return !master.equals(masters.get(alias).address()) && server(master).isWritable();
    }

    private long replaced() {
        return masters.keySet().stream().filter(this::isReplaced).count();
    }

    private long begun() {
        return node.state().clusters().all().stream()
                .filter(cluster -> cluster.reparentOrNull() != null)
                .count();
    }

    private void killAllMasters() {
        masters.values().forEach(master -> {
            master.kill();
            node.step(new Event.ConnectionLost(master.address()));
        });
    }

    @Test
    void when_all_masters_die_then_few_failovers_run_at_a_time_and_all_clusters_are_protected_again() {
        killAllMasters();

        runUntil(() -> replaced() > CLUSTERS / 2, Duration.ofSeconds(15));
        assertThat(node.state().clusters().all())
                .as("only the share of routine work restores the protection while others have no master")
                .filteredOn(cluster -> cluster.reparentOrNull() != null
                        && cluster.reparentOrNull().phase() == Reparent.Phase.DONE)
                .extracting(RegisteredCluster::alias)
                .hasSizeLessThan(CLUSTERS / 20);
        runUntil(() -> replaced() == CLUSTERS, Duration.ofSeconds(10));
        assertThat(mostRunning).isBetween(2L, WorkQueue.MAX_CAPACITY / WorkQueue.ROUND_LOAD + 4L);

        runUntil(this::areAllProtected, Duration.ofSeconds(60));
        runUntil(
                () -> masters.keySet().stream()
                        .allMatch(alias -> node.status(alias).orElseThrow().has(Condition.DEAD_REPLICA)),
                Duration.ofSeconds(30));
    }

    @Test
    void when_the_leader_changes_and_a_cluster_is_paused_while_failovers_wait_then_all_others_fail_over() {
        killAllMasters();
        runUntil(() -> replaced() > 10, Duration.ofSeconds(15));
        String waiting = masters.keySet().stream()
                .filter(alias -> node.cluster(alias).reparentOrNull() == null)
                .findFirst()
                .orElseThrow();

        node.apply(new Command.Pause(waiting, null, node.millis() + 600_000, node.millis(), ""));
        runFor(Duration.ofSeconds(1));
        node.setLeader(false);
        runFor(Duration.ofSeconds(1));
        node.setLeader(true);

        runUntil(() -> replaced() == CLUSTERS - 1, Duration.ofSeconds(30));
        runFor(Duration.ofSeconds(5));
        assertThat(node.cluster(waiting).reparentOrNull()).isNull();
    }

    @Test
    void when_some_clusters_cannot_fail_over_then_they_hold_up_no_other_and_say_why() {
        List<String> aliases = List.copyOf(masters.keySet());
        List<String> withDeadReplica = aliases.subList(0, 40);
        List<String> inMaintenance = aliases.subList(40, 80);
        for (String alias : inMaintenance) {
            node.apply(
                    new Command.Pause(alias, masters.get(alias).address(), node.millis() + 600_000, node.millis(), ""));
        }
        runFor(Duration.ofSeconds(1));

        withDeadReplica.forEach(alias ->
                server(new HostPort("s" + aliases.indexOf(alias), 3306)).kill());
        killAllMasters();

        runUntil(() -> aliases.stream().skip(80).allMatch(this::isReplaced), Duration.ofSeconds(30));
        runFor(Duration.ofSeconds(30));
        assertThat(aliases.subList(0, 80)).noneMatch(this::isReplaced);
        assertThat(withDeadReplica)
                .allMatch(alias -> node.status(alias).orElseThrow().has(Condition.DEAD_MASTER));
        assertThat(inMaintenance)
                .allMatch(alias -> node.status(alias).orElseThrow().has(Condition.DEAD_MASTER));
    }

    @Test
    void when_the_masters_return_while_their_failovers_wait_then_they_are_not_replaced() {
        killAllMasters();
        runUntil(() -> replaced() > 10, Duration.ofSeconds(15));
        runFor(Duration.ofSeconds(1));
        List<String> waiting = masters.keySet().stream()
                .filter(alias -> node.cluster(alias).reparentOrNull() == null)
                .toList();

        for (String alias : waiting) {
            masters.get(alias).restart(true);
            masters.get(alias).setWritable();
        }
        runFor(Duration.ofSeconds(20));

        assertThat(waiting).hasSizeGreaterThan(100).noneMatch(this::isReplaced);
    }

    @Test
    void when_the_probes_of_the_masters_are_old_then_waiting_failovers_begin_only_after_new_ones() {
        killAllMasters();
        runUntil(() -> replaced() > 10, Duration.ofSeconds(15));

        areProbesStuck = true;
        runFor(Duration.ofMillis(3_200)); // a probe counts as recent for three seconds
        long before = begun();
        runFor(Duration.ofSeconds(5));
        assertThat(begun()).isEqualTo(before).isLessThan(CLUSTERS);

        areProbesStuck = false;
        runUntil(() -> replaced() == CLUSTERS, Duration.ofSeconds(30));
    }

    @Test
    void when_all_failovers_may_lose_data_then_no_more_begin_than_the_limit_of_the_group() {
        masters.keySet().forEach(alias -> node.setPolicy(alias, FailoverPolicy.asynchronous(5_000, List.of())));
        runFor(Duration.ofSeconds(20));

        killAllMasters();
        runFor(Duration.ofSeconds(40));

        assertThat(replaced()).isEqualTo(begun()).isEqualTo(FailoverLimit.DEFAULT.count());
    }

    @Test
    void when_the_old_masters_have_returned_diverged_then_the_next_mass_failure_promotes_the_last_replicas() {
        List<SimServer> diverged = List.copyOf(masters.values());
        diverged.forEach(SimServer::write);
        killAllMasters();
        runUntil(() -> replaced() == CLUSTERS, Duration.ofSeconds(30));
        diverged.forEach(old -> old.restart(true));
        runUntil(
                () -> areAllProtected()
                        && node.state().clusters().all().stream()
                                .allMatch(cluster -> cluster.roles()
                                                .all(ServerState::isDiverged)
                                                .size()
                                        == 1),
                Duration.ofSeconds(60));
        masters.replaceAll((alias, old) -> server(node.cluster(alias).master().address()));
        node.jump(Duration.ofHours(1)); // the cooldown
        runFor(Duration.ofSeconds(20));

        killAllMasters();

        runUntil(() -> replaced() == CLUSTERS, Duration.ofSeconds(30));
        assertThat(diverged).noneMatch(SimServer::isWritable);
    }

    @Test
    void when_a_replaced_master_returns_writable_while_failovers_wait_then_it_is_fenced_before_they_end() {
        killAllMasters();
        runUntil(() -> replaced() > 0, Duration.ofSeconds(15));
        SimServer old = masters.get(
                masters.keySet().stream().filter(this::isReplaced).findFirst().orElseThrow());
        runFor(Duration.ofMillis(500));

        old.restart(true);
        old.setWritable();

        runUntil(() -> !old.isWritable(), Duration.ofSeconds(4));
        assertThat(replaced()).isLessThan(CLUSTERS);
    }

    @Test
    void when_the_leader_has_replaced_a_master_then_the_new_roles_are_no_unpublished_change() {
        masters.get("c0").kill();
        runUntil(() -> isReplaced("c0"), Duration.ofSeconds(15));
        runFor(Duration.ofSeconds(2));
        assertThat(node.ask(new Query.OwnReport(Set.of())).changed()).isEmpty();

        server(node.cluster("c0").master().address()).kill();
        runFor(Duration.ofSeconds(1));
        assertThat(node.ask(new Query.OwnReport(Set.of())).changed()).containsExactly("c0");
    }

    @Test
    void when_other_failovers_wait_then_the_end_of_an_outage_is_still_recorded_at_once() {
        serversAt.keySet().forEach(address -> server(address).setConnectTime(600));
        killAllMasters();
        runUntil(() -> replaced() > 0, Duration.ofSeconds(15));
        List<String> first = masters.keySet().stream().filter(this::isReplaced).toList();

        runFor(Duration.ofSeconds(2));

        assertThat(begun()).isLessThan(CLUSTERS);
        assertThat(first)
                .allSatisfy(
                        alias -> assertThat(node.cluster(alias).reparentOrNull().timeline())
                                .extracting(Step::type)
                                .contains(Step.Type.WRITES_RESUMED));
    }

    @Test
    void when_a_round_expires_during_the_first_reads_then_the_failover_keeps_its_place() {
        killAllMasters();
        runUntil(() -> begun() > 40 && !aboutToBegin().isEmpty(), Duration.ofSeconds(60));
        List<String> next = aboutToBegin();
        long before = begun();

        node.jump(Duration.ofSeconds(6));
        for (var start : node.pending(Call.ReadLocked.class)) {
            node.complete(start, status(((Call.ReadLocked) start.value().call()).server()));
        }
        runUntil(() -> next.stream().allMatch(this::hasBegun), Duration.ofSeconds(120));

        assertThat(begun() - before).isLessThanOrEqualTo(2 * WorkQueue.MAX_CAPACITY / WorkQueue.ROUND_LOAD);
    }

    private List<String> aboutToBegin() {
        return node.pending(Call.ReadLocked.class).stream()
                .map(start -> ((Call.ReadLocked) start.value().call()).alias())
                .filter(alias -> !hasBegun(alias))
                .toList();
    }

    private boolean hasBegun(String alias) {
        return node.cluster(alias).reparentOrNull() != null;
    }
}
