package io.heliograph.failover.preflight;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.Source;
import io.heliograph.failover.db.client.DatabaseProbe.Replicas;
import io.heliograph.failover.model.ProbeResult.State;
import io.heliograph.failover.model.TestServers;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Discovery of servers that respond at once. */
class ServerSearchTest {

    private static final HostPort DB1 = new HostPort("db1", 3306);
    private static final HostPort DB2 = new HostPort("db2", 3306);

    private final Map<String, CompletableFuture<ServerStatus>> answers = new HashMap<>();
    private final Map<String, Replicas> replicas = new HashMap<>();
    private final Map<String, Integer> probeCounts = new HashMap<>();

    @BeforeEach
    void start() {
        answer("db1", true, "1", "first");
        answer("db2", false, "2", "second");
    }

    private void answer(String host, boolean isWritable, String id, String runId) {
        Source[] sources = isWritable ? new Source[0] : new Source[] {Source.of("1", "db1", 3306, true)};
        answers.put(host, CompletableFuture.completedFuture(TestServers.role(isWritable, id, runId, sources)));
    }

    @Test
    void when_a_replica_has_a_source_in_another_cluster_then_that_is_not_found() {
        ServerStatus replica = answers.get("db2").join();
        List<Source> sources =
                List.of(Source.of("9", "other", 3306, true), replica.sources().get(0));
        answers.put("db2", CompletableFuture.completedFuture(replica.with(false, sources)));
        assertThat(find(List.of(DB1, DB2)).servers()).containsOnlyKeys(DB1, DB2);
    }

    @Test
    void when_a_server_reports_an_address_on_its_own_machine_then_it_is_not_proposed() {
        replicas.put("db1", new Replicas(3, List.of("db2:3306", "127.0.0.1:3307", "localhost:3308")));
        ServerSearch.Result found = find(List.of(DB1));
        assertThat(found.notProbed()).containsExactly(DB2);
        assertThat(found.warnings()).singleElement().asString().contains("--server");
    }

    private ServerSearch.Result find(List<HostPort> from, HostPort... monitored) {
        return find(from, List.of(monitored), List.of());
    }

    private ServerSearch.Result find(List<HostPort> from, List<HostPort> monitored, List<HostPort> allowed) {
        return new ServerSearch(this::probe, this::replicas)
                .run(from, monitored, allowed)
                .join();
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

    private CompletableFuture<ServerStatus> probe(HostPort server) {
        probeCounts.merge(server.host(), 1, Integer::sum);
        return answers.getOrDefault(server.host(), CompletableFuture.failedFuture(new TimeoutException()));
    }

    private CompletableFuture<Replicas> replicas(HostPort server) {
        return CompletableFuture.completedFuture(replicas.getOrDefault(server.host(), new Replicas(0, List.of())));
    }
}
