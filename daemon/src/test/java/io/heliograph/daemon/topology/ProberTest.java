package io.heliograph.daemon.topology;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Monitoring;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.topology.ProbeResult.State;
import io.heliograph.db.GtidSet;
import io.heliograph.db.RoleProbe;
import io.heliograph.db.ServerError;
import io.heliograph.db.ServerStatus;
import io.heliograph.db.ServerStatus.Source;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One node probes servers that respond at once. */
class ProberTest implements RoleProbe {

    private static final HostPort DB1 = new HostPort("db1", 3306);
    private static final HostPort DB2 = new HostPort("db2", 3306);

    private final Map<String, CompletableFuture<ServerStatus>> answers = new HashMap<>();
    private final Map<String, Replicas> replicas = new HashMap<>();
    private final Map<String, Integer> probeCounts = new HashMap<>();
    private Duration maxAge = Duration.ZERO;
    /** Answers that the test sends later; null for none. */
    private @Nullable Deque<Runnable> delayed;

    private long nanos;
    private TestNode node;
    private Prober prober;

    @BeforeEach
    void start() throws Exception {
        node = TestNode.alone();
        node.log.becomeLeader();
        node.masters.add("orders", DB1, true);
        node.monitor("orders", Monitoring.Kind.MYSQL, List.of(DB1, DB2));
        prober = new Prober(
                () -> node.state.machine().state(),
                Map.of(Monitoring.Kind.MYSQL, this),
                Duration.ofSeconds(5),
                () -> nanos);
        answer("db1", true, "1", "first");
        answer("db2", false, "2", "second");
    }

    @AfterEach
    void stop() {
        prober.close();
        node.close();
    }

    private void answer(String host, boolean isWritable, String id, String run) {
        Source[] sources = isWritable ? new Source[0] : new Source[] {Source.of("1", "db1", 3306, true)};
        answers.put(host, CompletableFuture.completedFuture(TestServers.role(isWritable, id, run, sources)));
    }

    /** More clusters, with a master each. */
    private void monitoring(String prefix, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            HostPort master = new HostPort(prefix + i, 3306);
            answer(master.host(), true, master.host(), "run");
            node.masters.add(prefix + i, master, true);
            node.monitor(prefix + i, Monitoring.Kind.MYSQL, List.of(master, DB2));
        }
    }

    private void runFor(int seconds) {
        for (int i = 0; i < 10 * seconds; i++) {
            nanos += Duration.ofMillis(100).toNanos();
            prober.tick();
        }
    }

    private ProbeResult result(HostPort server) {
        return prober.report("orders").get(server);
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

    /** A cloned virtual machine, or two servers with the same {@code server_id}. Merging them would hide a promotion. */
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
        assertThat(prober.differences()).containsExactly("orders");
        probeCounts.clear();
        runFor(100);
        assertThat(probeCounts).isEqualTo(Map.of("db1", 100, "db2", 20));
    }

    /** One of two replicas has stopped, in each cluster. */
    @Tag("long")
    @Test
    void when_hundreds_of_clusters_have_a_condition_then_their_servers_are_probed_no_more_often() throws Exception {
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
            node.masters.add("o" + i, servers.get(0), true);
            node.monitor("o" + i, Monitoring.Kind.MYSQL, servers);
        }
        int[] probes = new int[2];
        for (int round = 0; round < 2; round++) {
            for (int second = 0; second < 100; second++) {
                runFor(1);
                prober.differences();
            }
            probeCounts.clear();
            runFor(60);
            probes[round] = probeCounts.values().stream().mapToInt(each -> each).sum();
            for (int i = 0; i < 300; i++) {
                Source stopped = new Source("m" + i, "m" + i, 3306, false, false, false, -1, GtidSet.NONE, "");
                answers.put(
                        "s" + i, CompletableFuture.completedFuture(TestServers.role(false, "s" + i, "s" + i, stopped)));
            }
        }
        assertThat(prober.differences()).hasSizeGreaterThan(250);
        assertThat(probes[1]).isLessThan(probes[0] * 11 / 10);
    }

    /** Healthy servers would time out if thousands of probes queued on an overloaded node. */
    @Test
    void when_servers_answer_slowly_then_few_probes_are_in_flight() throws Exception {
        runFor(1);
        answer("db1", true, "1", "restarted");
        runFor(2);
        nanos += Duration.ofDays(1).toNanos();
        probeCounts.clear();
        monitoring("slow", 2_000);
        Deque<Runnable> late = new ArrayDeque<>();
        delayed = late;
        for (int i = 0; i < 100; i++) {
            int before = late.size();
            nanos += Duration.ofSeconds(1).toNanos();
            prober.tick();
            for (int done = 0; done < before; done++) {
                late.remove().run();
            }
            assertThat(late).hasSizeLessThanOrEqualTo(200);
        }
        assertThat(probeCounts).hasSize(2_002);
        assertThat(probeCounts.get("db1")).as("its last change was long ago").isGreaterThan(3);
    }

    /** Otherwise, the first ones to be noticed keep the servers of other clusters from being probed at all. */
    @Test
    void when_a_thousand_masters_die_at_once_then_each_is_probed_less_often_than_a_single_one() throws Exception {
        for (int i = 0; i < 1_000; i++) {
            List<HostPort> servers = List.of(new HostPort("many" + i, 3306), new HostPort("replica" + i, 3306));
            servers.forEach(server -> answer(server.host(), server.equals(servers.get(0)), server.host(), "run"));
            node.masters.add("c" + i, servers.get(0), true);
            node.monitor("c" + i, Monitoring.Kind.MYSQL, servers);
        }
        runFor(5);
        answers.put("db1", CompletableFuture.failedFuture(new TimeoutException()));
        runFor(4);
        probeCounts.clear();
        runFor(2);
        assertThat(probeCounts.get("db1")).isGreaterThanOrEqualTo(8);

        answers.replaceAll((host, answer) ->
                host.startsWith("many") ? CompletableFuture.failedFuture(new TimeoutException()) : answer);
        runFor(4);
        probeCounts.clear();
        runFor(4);
        for (int i = 0; i < 1_000; i++) {
            assertThat(probeCounts.get("many" + i)).isBetween(1, 3);
            assertThat(probeCounts.get("replica" + i)).isGreaterThanOrEqualTo(3);
        }
    }

    /** Decisions ignore stale probe results. */
    @Test
    void when_hundreds_of_clusters_are_monitored_then_the_probes_of_one_with_a_condition_stay_fresh() throws Exception {
        monitoring("stable", 300);
        prober = new Prober(
                () -> node.state.machine().state(),
                Map.of(Monitoring.Kind.MYSQL, this),
                Duration.ofSeconds(5),
                () -> nanos);
        runFor(2);
        assertThat(maxAge).as("not thousands of logins at once").isGreaterThan(Duration.ofSeconds(5));
        answers.put("db1", CompletableFuture.failedFuture(new TimeoutException()));
        for (int second = 0; second < 200; second++) {
            runFor(1);
            prober.differences();
            assertThat(result(DB2).ageMillis()).isLessThan(5_000);
        }
    }

    @Test
    void when_a_server_belongs_to_two_clusters_then_both_have_changed() throws Exception {
        node.masters.add("copy", DB1, true);
        node.monitor("copy", Monitoring.Kind.MYSQL, List.of(DB1, DB2));
        runFor(100);
        assertThat(prober.changed()).isEmpty();
        answer("db1", false, "1", "first");
        runFor(2);
        assertThat(prober.changed()).containsExactlyInAnyOrder("orders", "copy");
    }

    @Test
    void when_a_server_belongs_to_two_clusters_then_both_remember_its_promotion() throws Exception {
        node.masters.add("copy", DB1, true);
        node.monitor("copy", Monitoring.Kind.MYSQL, List.of(DB1, DB2));
        runFor(10);
        Deque<Runnable> late = new ArrayDeque<>();
        delayed = late;
        answer("db2", true, "2", "second");
        for (int i = 0; i < 60; i++) {
            runFor(1);
            while (!late.isEmpty()) {
                late.remove().run();
            }
        }
        for (String alias : List.of("orders", "copy")) {
            assertThat(prober.report(alias).get(DB2).history().changedMillis())
                    .as(alias)
                    .isLessThan(ServerHistory.NEVER);
        }
    }

    /** An error in one answer must not keep a server from being probed again. */
    @Test
    void when_a_response_is_malformed_then_the_server_is_probed_again() {
        runFor(2);
        ServerStatus restarted = TestServers.server("1", "restarted", ":", -1).with(true, List.of());
        answers.put("db1", CompletableFuture.completedFuture(restarted));
        runFor(2);
        probeCounts.clear();
        runFor(10);
        assertThat(probeCounts.get("db1")).isGreaterThan(5);
        assertThat(prober.differences()).containsExactly("orders");
    }

    /** A malicious server could relay the login to a real one. */
    @Test
    void when_a_hook_or_a_server_reports_a_server_outside_the_allowlist_then_it_is_never_probed() {
        answer("db3", true, "3", "third");
        prober.reportPromotion("orders", new HostPort("db3", 3306), true);
        Source source = Source.of("9", "db9", 3306, true);
        for (String host : List.of("db1", "db2")) {
            ServerStatus before = answers.get(host).join();
            answers.put(host, CompletableFuture.completedFuture(before.with(false, List.of(source))));
        }
        runFor(100);
        assertThat(probeCounts).containsOnlyKeys("db1", "db2");
        assertThat(result(DB2).source()).isEqualTo(new HostPort("db9", 3306));
        assertThat(prober.reportedPromotions()).isEmpty();
    }

    private void answerPostgres(HostPort server, boolean isWritable, int timeline, Source... sources) {
        ServerStatus answer = TestServers.server(
                "system", server.host(), 0, timeline, GtidSet.parse("system:1-9"), GtidSet.NONE, "", 1);
        answers.put(server.host(), CompletableFuture.completedFuture(answer.with(isWritable, List.of(sources))));
    }

    @Test
    void when_a_standby_replicates_over_another_network_then_its_timeline_says_from_whom() throws Exception {
        node.masters.add("pg", DB1, true);
        node.monitor("pg", Monitoring.Kind.POSTGRESQL, List.of(DB1, DB2));
        prober = new Prober(
                () -> node.state.machine().state(),
                Map.of(Monitoring.Kind.POSTGRESQL, this),
                Duration.ofSeconds(5),
                () -> nanos);
        Source hidden = Source.of("", "192.168.77.1", 5432, true);
        answers.put("192.168.77.1", CompletableFuture.failedFuture(new TimeoutException()));
        answerPostgres(DB1, true, 1);
        answerPostgres(DB2, false, 1, hidden);
        runFor(10);
        assertThat(prober.report("pg").get(DB2).source()).isEqualTo(DB1);

        answerPostgres(DB2, false, 2, hidden);
        runFor(10);
        assertThat(prober.report("pg").get(DB2).source()).isEqualTo(new HostPort("192.168.77.1", 5432));
    }

    @Test
    void when_a_cluster_is_removed_then_other_nodes_do_not_keep_it_alive() throws Exception {
        runFor(2);
        node.masters.remove("orders");
        runFor(2);
        prober.expedite("orders");
        assertThat(prober.changed()).isEmpty();
    }

    @Test
    void when_a_replica_has_a_source_in_another_cluster_then_that_is_not_found() {
        ServerStatus replica = answers.get("db2").join();
        List<Source> sources =
                List.of(Source.of("9", "other", 3306, true), replica.sources().get(0));
        answers.put("db2", CompletableFuture.completedFuture(replica.with(false, sources)));
        assertThat(find(List.of(DB1, DB2)).servers()).containsOnlyKeys(DB1, DB2);
    }

    private ServerSearch.Result find(List<HostPort> from, HostPort... monitored) {
        return find(from, List.of(monitored), List.of());
    }

    private ServerSearch.Result find(List<HostPort> from, List<HostPort> monitored, List<HostPort> allowed) {
        return prober.find(Monitoring.Kind.MYSQL, from, monitored, allowed).join();
    }

    private void answerReplica(String host, String id, String source) {
        Source named = Source.of(answers.get(source).join().id(), source, 3306, true);
        answers.put(host, CompletableFuture.completedFuture(TestServers.role(false, id, host, named)));
    }

    @Test
    void when_servers_are_discovered_then_direct_and_indirect_replicas_are_found_once() {
        answerReplica("db3", "3", "db2");
        answerReplica("10.0.0.3", "3", "db2");
        answers.put("10.0.0.3", answers.get("db3"));
        answer("other", true, "1", "other");
        answerReplica("copy", "4", "other");
        replicas.put("db1", new Replicas(2, List.of("db2:3306", "copy:3306", ":3306", "unknown:3306")));
        replicas.put("db2", new Replicas(1, List.of("db3:3306", "10.0.0.3:3306")));
        HostPort copy = new HostPort("copy", 3306);
        HostPort unknown = new HostPort("unknown", 3306);
        ServerSearch.Result found = find(List.of(DB1));
        assertThat(probeCounts).containsOnlyKeys("db1");
        assertThat(found.notProbed()).containsExactly(copy, DB2, unknown);

        found = find(List.of(DB1), List.of(), List.of(copy, DB2, unknown));
        assertThat(found.notProbed())
                .containsExactly(
                        new HostPort("10.0.0.3", 3306), new HostPort("db3", 3306), new HostPort("other", 3306));

        found = find(
                List.of(DB1),
                List.of(),
                List.of(copy, DB2, unknown, new HostPort("db3", 3306), new HostPort("other", 3306)));
        assertThat(found.servers()).containsOnlyKeys(DB1, DB2, new HostPort("db3", 3306));
        assertThat(found.warnings())
                .containsExactly(
                        "db1:3306 has 2 replicas, but only 1 were found: name one of the others with --server");
    }

    @Test
    void when_a_monitored_server_is_unreachable_or_has_another_master_then_it_stays_without_its_sources() {
        answer("other", true, "9", "other");
        answerReplica("db3", "3", "other");
        HostPort dead = new HostPort("dead", 3306);
        HostPort repointed = new HostPort("db3", 3306);
        assertThat(find(List.of(DB1), dead, repointed).servers())
                .containsOnlyKeys(DB1, dead, repointed)
                .hasEntrySatisfying(dead, result -> assertThat(result.state()).isEqualTo(State.UNREACHABLE));
    }

    @Test
    void when_a_server_names_thousands_of_replicas_then_few_are_probed() {
        replicas.put(
                "db1",
                new Replicas(
                        9_000,
                        IntStream.range(0, 9_000).mapToObj(i -> "x" + i + ":1").toList()));
        assertThat(find(List.of(DB1)).servers()).containsOnlyKeys(DB1);
        assertThat(probeCounts).hasSizeLessThanOrEqualTo(100);
    }

    /** A tool has promoted a monitored server, and a new replica replicates from it. */
    @Test
    void when_the_master_is_dead_then_replicas_of_the_promoted_server_are_found() {
        answers.remove("db1");
        answer("db2", true, "2", "second");
        answerReplica("db3", "3", "db2");
        answerReplica("db4", "4", "db2");
        replicas.put("db2", new Replicas(2, List.of("db3:3306", "db4:3306")));
        HostPort db3 = new HostPort("db3", 3306);
        assertThat(find(List.of(DB1, db3), List.of(DB1, DB2), List.of(new HostPort("db4", 3306)))
                        .servers())
                .containsOnlyKeys(DB1, DB2, db3, new HostPort("db4", 3306));
    }

    @Override
    public CompletableFuture<ServerStatus> probe(String host, int port, Duration maxAge) {
        probeCounts.merge(host, 1, Integer::sum);
        this.maxAge = maxAge;
        if (delayed == null) {
            return answers.get(host);
        }
        CompletableFuture<ServerStatus> answer = new CompletableFuture<>();
        delayed.add(() -> answer.complete(answers.get(host).join()));
        return answer;
    }

    @Override
    public CompletableFuture<ServerStatus> probeOnce(String host, int port) {
        probeCounts.merge(host, 1, Integer::sum);
        return answers.getOrDefault(host, CompletableFuture.failedFuture(new TimeoutException()));
    }

    @Override
    public CompletableFuture<Replicas> replicas(String host, int port) {
        return CompletableFuture.completedFuture(replicas.getOrDefault(host, new Replicas(0, List.of())));
    }

    @Override
    public boolean wasDisconnected(String host, int port) {
        return false;
    }

    @Override
    public boolean isSameHost(HostPort server, String name) {
        return server.host().equals(name);
    }

    @Override
    public void forget(String host, int port) {}

    @Override
    public void close() {}
}
