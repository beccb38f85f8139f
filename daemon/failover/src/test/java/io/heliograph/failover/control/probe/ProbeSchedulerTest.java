package io.heliograph.failover.control.probe;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.control.VirtualNode;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.control.step.WorkQueue;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.Source;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.ServerError;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.ProbeResult.State;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.failover.model.TestServers;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One node probes servers that respond at once. */
class ProbeSchedulerTest {

    private static final HostPort DB1 = new HostPort("db1", 3306);
    private static final HostPort DB2 = new HostPort("db2", 3306);

    private final Map<String, CompletableFuture<ServerStatus>> answers = new HashMap<>();
    private final Map<String, Integer> probeCounts = new HashMap<>();
    private Duration maxAge = Duration.ZERO;
    /** Whether probes wait for {@link #complete}. */
    private boolean isDelayed;

    private VirtualNode node;

    @BeforeEach
    void start() {
        answer("db1", true, "1", "first");
        answer("db2", false, "2", "second");
        startNode(Monitoring.Kind.MYSQL);
        node.add("orders", Monitoring.Kind.MYSQL, List.of(DB1, DB2));
    }

    private void startNode(Monitoring.Kind login) {
        node = new VirtualNode(Duration.ZERO, login);
        node.environment = call -> {
            if (!(call instanceof Call.Probe probe)) {
                return null;
            }
            probeCounts.merge(probe.server().host(), 1, Integer::sum);
            maxAge = probe.maxConnectionAge();
            return isDelayed ? null : outcome(probe);
        };
    }

    private Outcome<ServerStatus> outcome(Call.Probe probe) {
        return answers.get(probe.server().host())
                .thenApply(Outcome::ok)
                .exceptionally(DatabaseProbe::outcomeOf)
                .join();
    }

    private void complete(List<Sample<Effect.Start>> probes) {
        probes.forEach(
                start -> node.complete(start, outcome((Call.Probe) start.value().call())));
    }

    private Report report() {
        return node.ask(new Query.OwnReport(Set.of()));
    }

    private void answer(String host, boolean isWritable, String id, String runId) {
        Source[] sources = isWritable ? new Source[0] : new Source[] {Source.of("1", "db1", 3306, true)};
        answers.put(host, CompletableFuture.completedFuture(TestServers.role(isWritable, id, runId, sources)));
    }

    /** More clusters, with a master each. */
    private void monitoring(String prefix, int count) {
        for (int i = 0; i < count; i++) {
            HostPort master = new HostPort(prefix + i, 3306);
            answer(master.host(), true, master.host(), "run");
            node.add(prefix + i, Monitoring.Kind.MYSQL, List.of(master, DB2));
        }
    }

    private void runFor(int seconds) {
        node.runFor(Duration.ofSeconds(seconds));
    }

    private ProbeResult result(HostPort server) {
        return node.probesOf("orders").get(server);
    }

    /** PostgreSQL starts, recovers or shuts down. */
    @Test
    void when_a_server_accepts_no_connections_then_it_is_unreachable() {
        answers.put(
                "db1", CompletableFuture.failedFuture(new ServerError("57P03", "the database system is starting up")));
        answers.put("db2", CompletableFuture.failedFuture(new ServerError("53300", "too many clients already")));
        runFor(2);
        assertThat(result(DB1).state()).isEqualTo(State.UNREACHABLE);
        assertThat(result(DB2).state()).isEqualTo(State.FAILED);
    }

    /**
     * A cloned virtual machine, or two servers with the same {@code server_id}. Merging them would hide a promotion.
     */
    @Test
    void when_two_servers_have_the_same_identity_then_each_keeps_its_role() {
        answer("db2", true, "1", "second");
        runFor(2);
        for (HostPort server : List.of(DB1, DB2)) {
            assertThat(result(server).state()).isEqualTo(State.REACHABLE);
            assertThat(result(server).writable()).isTrue();
        }
    }

    @Test
    void when_one_server_has_two_names_then_it_counts_once() {
        answer("db2", true, "1", "first");
        runFor(2);
        assertThat(result(DB1).state()).isEqualTo(State.REACHABLE);
        assertThat(result(DB2).note()).isEqualTo("is the same server as db1:3306");
    }

    @Test
    void when_a_condition_lasts_then_the_servers_are_probed_no_more_often_than_healthy_ones() {
        answer("db2", true, "2", "second"); // a copy for tests
        runFor(600);
        assertThat(report().differences()).containsExactly("orders");
        probeCounts.clear();
        runFor(100);
        assertThat(probeCounts).isEqualTo(Map.of("db1", 100, "db2", 20));
    }

    /** One of two replicas has stopped, in each cluster. */
    @Tag("ha")
    @Test
    void when_hundreds_of_clusters_have_a_condition_then_their_servers_are_probed_no_more_often() {
        for (int i = 0; i < 300; i++) {
            List<HostPort> servers = new ArrayList<>();
            for (String name : List.of("m", "r", "s")) {
                servers.add(new HostPort(name + i, 3306));
                Source source = Source.of("m" + i, "m" + i, 3306, true);
                Source[] sources = name.equals("m") ? new Source[0] : new Source[] {source};
                answers.put(
                        name + i,
                        CompletableFuture.completedFuture(
                                TestServers.role(name.equals("m"), name + i, name + i, sources)));
            }
            node.add("o" + i, Monitoring.Kind.MYSQL, servers);
        }
        int[] probes = new int[2];
        for (int round = 0; round < 2; round++) {
            for (int second = 0; second < 100; second++) {
                runFor(1);
                report();
            }
            probeCounts.clear();
            runFor(60);
            probes[round] = probeCounts.values().stream().mapToInt(each -> each).sum();
            for (int i = 0; i < 300; i++) {
                Source stopped =
                        new Source("m" + i, "m" + i, 3306, false, false, false, -1, GtidSet.NONE, "", null, false);
                answers.put(
                        "s" + i, CompletableFuture.completedFuture(TestServers.role(false, "s" + i, "s" + i, stopped)));
            }
        }
        assertThat(report().differences()).hasSizeGreaterThan(250);
        assertThat(probes[1]).isLessThan(probes[0] * 11 / 10);
    }

    /** Healthy servers would time out if thousands of probes queued on an overloaded node. */
    @Tag("ha")
    @Test
    void when_servers_answer_slowly_then_few_probes_are_in_flight() {
        runFor(1);
        answer("db1", true, "1", "restarted");
        runFor(2);
        node.nanos += Duration.ofDays(1).toNanos();
        probeCounts.clear();
        isDelayed = true;
        monitoring("slow", 2_000);
        // a node that is this late runs only 24 probes at a time, so four probes of each server take 334 steps
        for (int i = 0; i < 400; i++) {
            List<Sample<Effect.Start>> before = node.pending(Call.Probe.class);
            node.jump(Duration.ofSeconds(1));
            complete(before);
            assertThat(node.pending(Call.Probe.class)).hasSizeLessThanOrEqualTo(200);
        }
        assertThat(probeCounts).hasSize(2_002);
        assertThat(probeCounts.get("db1")).as("its last change was long ago").isGreaterThan(3);
    }

    /** Otherwise, the first ones to be noticed keep the servers of other clusters from being probed at all. */
    @ParameterizedTest
    @CsvSource({"true, 2", "false, 1"})
    @Tag("ha")
    void when_a_thousand_masters_die_at_once_then_each_is_probed_less_often_than_a_single_one(
            boolean isLeader, int probesOfReplica) {
        node.setLeader(isLeader);
        for (int i = 0; i < 1_000; i++) {
            List<HostPort> servers = List.of(new HostPort("many" + i, 3306), new HostPort("replica" + i, 3306));
            servers.forEach(server -> answer(server.host(), server.equals(servers.get(0)), server.host(), "run"));
            node.add("c" + i, Monitoring.Kind.MYSQL, servers);
        }
        runFor(5);
        answers.put("db1", CompletableFuture.failedFuture(new TimeoutException()));
        runFor(4);
        probeCounts.clear();
        runFor(2);
        assertThat(probeCounts.get("db1")).isGreaterThanOrEqualTo(8);

        answers.replaceAll((host, answer) ->
                host.startsWith("many") ? CompletableFuture.failedFuture(new TimeoutException()) : answer);
        runFor(3);
        probeCounts.clear();
        runFor(6);
        for (int i = 0; i < 1_000; i++) {
            assertThat(probeCounts.get("many" + i)).isBetween(1, 3);
            assertThat(probeCounts.get("replica" + i)).isGreaterThanOrEqualTo(probesOfReplica);
        }
        assertThat(probeCounts.values().stream().mapToInt(count -> count).sum()).isLessThan(4_000);
    }

    @Test
    void when_a_master_dies_long_after_hundreds_of_others_then_it_is_probed_as_often_as_a_single_one() {
        monitoring("old", 400);
        runFor(5);
        answers.replaceAll((host, answer) ->
                host.startsWith("old") ? CompletableFuture.failedFuture(new TimeoutException()) : answer);
        runFor(20);

        answers.put("db1", CompletableFuture.failedFuture(new TimeoutException()));
        node.step(new Event.ConnectionLost(DB1));
        probeCounts.clear();
        runFor(2);

        assertThat(probeCounts.get("db1")).isGreaterThanOrEqualTo(8);
    }

    @Test
    void when_ticks_are_late_and_clusters_are_added_then_no_master_misses_its_turn() {
        for (int i = 0; i < 300; i++) {
            monitoring("c" + i + "-", 1);
            node.jump(Duration.ofMillis(130));
            report();
            for (int older = 0; older < i - 5; older += 10) {
                String alias = "c" + older + "-0";
                assertThat(node.probesOf(alias).get(new HostPort(alias, 3306)).ageMillis())
                        .isLessThan(Math.max(1_000, 10 * i) * 3 / 2);
            }
        }
    }

    /** Decisions ignore stale probe results. */
    @Test
    @Tag("ha")
    void when_hundreds_of_clusters_are_monitored_then_the_probes_of_one_with_a_condition_stay_fresh() {
        monitoring("stable", 300);
        node.restart();
        runFor(2);
        assertThat(maxAge).as("not thousands of logins at once").isGreaterThan(Duration.ofSeconds(5));
        answers.put("db1", CompletableFuture.failedFuture(new TimeoutException()));
        runFor(3); // until the master's next turn, the cluster has no condition
        for (int second = 0; second < 200; second++) {
            runFor(1);
            report();
            assertThat(result(DB2).ageMillis()).isLessThan(5_000);
        }
    }

    @Test
    void when_a_server_belongs_to_two_clusters_then_both_have_changed() {
        node.add("copy", Monitoring.Kind.MYSQL, List.of(DB1, DB2));
        runFor(100);
        assertThat(report().changed()).isEmpty();
        answer("db1", false, "1", "first");
        runFor(2);
        assertThat(report().changed()).containsExactlyInAnyOrder("orders", "copy");
    }

    @Test
    void when_a_server_belongs_to_two_clusters_then_both_remember_its_promotion() {
        node.add("copy", Monitoring.Kind.MYSQL, List.of(DB1, DB2));
        runFor(10);
        isDelayed = true;
        answer("db2", true, "2", "second");
        for (int i = 0; i < 60; i++) {
            runFor(1);
            complete(node.pending(Call.Probe.class));
        }
        for (String alias : List.of("orders", "copy")) {
            assertThat(node.probesOf(alias).get(DB2).history().changedMillis())
                    .as(alias)
                    .isLessThan(ServerHistory.NEVER);
        }
    }

    /** An error in one answer must not keep a server from being probed again. */
    @Test
    void when_a_response_is_malformed_then_the_server_is_probed_again() {
        runFor(2);
        node.allowsErrors = true;
        ServerStatus restarted = TestServers.server("1", "restarted", ":", -1).with(true, List.of());
        answers.put("db1", CompletableFuture.completedFuture(restarted));
        runFor(2);
        probeCounts.clear();
        runFor(10);
        assertThat(probeCounts.get("db1")).isGreaterThan(5);
        assertThat(report().differences()).containsExactly("orders");
    }

    /** A malicious server could relay the login to a real one. */
    @Test
    void when_a_hook_or_a_server_reports_a_server_outside_the_allowlist_then_it_is_never_probed() {
        answer("db3", true, "3", "third");
        assertThat(node.ask(new Query.ProbeNow("orders", new HostPort("db3", 3306), probes -> {})))
                .isFalse();
        Source source = Source.of("9", "db9", 3306, true);
        for (String host : List.of("db1", "db2")) {
            ServerStatus before = answers.get(host).join();
            answers.put(host, CompletableFuture.completedFuture(before.with(false, List.of(source))));
        }
        runFor(100);
        assertThat(probeCounts).containsOnlyKeys("db1", "db2");
        assertThat(result(DB2).source()).isEqualTo(new HostPort("db9", 3306));
    }

    private void answerPostgres(HostPort server, boolean isWritable, int timeline, Source... sources) {
        ServerStatus answer = TestServers.server(
                "system", server.host(), 0, timeline, GtidSet.parse("system:1-9"), GtidSet.NONE, "", 1);
        answers.put(server.host(), CompletableFuture.completedFuture(answer.with(isWritable, List.of(sources))));
    }

    @Test
    void when_a_standby_replicates_over_another_network_then_its_timeline_says_from_whom() {
        startNode(Monitoring.Kind.POSTGRESQL);
        node.add("pg", Monitoring.Kind.POSTGRESQL, List.of(DB1, DB2));
        Source hidden = Source.of("", "192.168.77.1", 5432, true);
        answers.put("192.168.77.1", CompletableFuture.failedFuture(new TimeoutException()));
        answerPostgres(DB1, true, 1);
        answerPostgres(DB2, false, 1, hidden);
        runFor(10);
        assertThat(node.probesOf("pg").get(DB2).source()).isEqualTo(DB1);

        answerPostgres(DB2, false, 2, hidden);
        runFor(10);
        assertThat(node.probesOf("pg").get(DB2).source()).isEqualTo(new HostPort("192.168.77.1", 5432));
    }

    @Test
    void when_a_cluster_is_removed_then_other_nodes_do_not_keep_it_alive() {
        runFor(2);
        node.apply(new Command.RemoveCluster("orders"));
        Set<String> orders = Set.of("orders");
        node.complete(
                node.pending(Call.AskPeers.class).get(0),
                List.of(new Report(
                        Set.of(),
                        orders,
                        orders,
                        Map.of("orders", DB2),
                        Map.of(),
                        Map.of(),
                        Set.of(),
                        "dc1",
                        "dc1",
                        false,
                        Map.of(),
                        null)));
        runFor(2);
        assertThat(report().changed()).isEmpty();
        assertThat(report().differences()).isEmpty();
        assertThat(node.status("orders")).isEmpty();
        assertThat(node.isAsleep()).isTrue();
    }

    @Test
    void when_a_server_closes_its_connection_then_it_is_probed_within_a_tick() {
        runFor(100);
        report();
        probeCounts.clear();
        for (int i = 0; i < 3; i++) {
            node.step(new Event.ConnectionLost(DB2));
            node.runFor(WorkQueue.TICK);
        }
        assertThat(probeCounts).containsEntry("db2", 3);
    }

    @Test
    void when_a_server_is_in_no_cluster_any_more_then_its_connection_is_closed() {
        HostPort db3 = new HostPort("db3", 3306);
        answer("db3", false, "3", "third");
        node.add("copy", Monitoring.Kind.MYSQL, List.of(DB1, db3));
        runFor(2);
        node.configure("orders", null);
        assertThat(node.effects)
                .filteredOn(Effect.Disconnect.class::isInstance)
                .containsExactly(new Effect.Disconnect(DB2));
        probeCounts.clear();
        runFor(10);
        assertThat(probeCounts).containsOnlyKeys("db1", "db3");
    }

    /** At the usual rate, these clusters would take the CPU time from the failovers that still wait. */
    @Tag("ha")
    @Test
    void when_a_thousand_clusters_have_lost_a_server_then_a_follower_spares_its_probes_until_they_are_stable() {
        node.setLeader(false);
        for (int i = 0; i < 1_000; i++) {
            List<HostPort> servers = List.of(new HostPort("many" + i, 3306), new HostPort("lost" + i, 3306));
            servers.forEach(server -> answer(server.host(), server.equals(servers.get(0)), server.host(), "run"));
            node.add("c" + i, Monitoring.Kind.MYSQL, servers);
        }
        runFor(5);

        answers.replaceAll((host, answer) ->
                host.startsWith("lost") ? CompletableFuture.failedFuture(new TimeoutException()) : answer);

        assertThat(probesInTwelveSecondsAfter(10, "many1")).isEqualTo(2);
        assertThat(probesInTwelveSecondsAfter(20, "many1")).isEqualTo(4);
    }

    private int probesInTwelveSecondsAfter(int seconds, String host) {
        runFor(seconds);
        report(); // compares the clusters
        runFor(6);
        probeCounts.clear();
        runFor(12);
        return probeCounts.get(host);
    }
}
