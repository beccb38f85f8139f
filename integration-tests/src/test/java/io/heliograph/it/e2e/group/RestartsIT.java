package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.watch.KeyWatcher;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Readers see no older master and no partial write set while nodes are killed and restarted. */
@Tag("raft")
class RestartsIT {

    private static final String OLD = "127.0.0.21:3306";
    private static final String NEW = "127.0.0.22:3306";

    private static DataCentres centres;

    @BeforeAll
    static void start() {
        centres = DataCentres.start(builder -> builder);
    }

    @AfterAll
    static void stop() {
        if (centres != null) {
            centres.close();
        }
    }

    private static long number(HeliographNode node, String field) {
        return node.status().map(status -> status.path(field).asLong()).orElse(-1L);
    }

    private static void awaitSnapshotEverywhere(long index) {
        for (HeliographNode node : centres.group.nodes()) {
            await(node + " has a snapshot at or past " + index)
                    .atMost(DataCentres.SOON)
                    .until(() -> number(node, "snapshotIndex") >= index);
        }
    }

    /** Log index of the last write to an alias. */
    private static long indexOf(String alias) {
        JsonNode cluster =
                centres.group.awaitLeader().get("/v1/clusters/" + alias).orThrow();
        return cluster.path("revision").asLong() & ((1L << 40) - 1);
    }

    @Test
    void when_a_node_is_killed_after_failover_and_failback_then_its_consul_never_holds_the_older_master() {
        centres.register("back", OLD);
        centres.publish("back", NEW);
        centres.publish("back", OLD);
        centres.publish("back", NEW);
        centres.awaitMaster("back", NEW, DataCentres.IDS);
        awaitSnapshotEverywhere(indexOf("back"));

        for (String id : DataCentres.IDS) {
            KeyWatcher watcher = centres.watch(id, "back");
            HeliographNode node = centres.node(id);
            node.kill9();
            node.start();
            await().atMost(DataCentres.SOON)
                    .until(() -> node.get("/health/ready").status() == 200);
            centres.register("after-" + id, OLD);
            centres.awaitMaster("after-" + id, OLD, List.of(id));

            assertThat(watcher.checker().masters()).containsOnly(NEW);
            watcher.assertConsistent();
            assertThat(watcher.checker().reads()).isGreaterThan(10);
        }
    }

    @Tag("quick")
    @Test
    void when_a_node_is_killed_before_a_snapshot_then_replaying_its_log_writes_no_older_master() {
        centres.register("early", OLD);
        centres.publish("early", NEW);
        centres.publish("early", OLD);
        centres.publish("early", NEW);
        centres.awaitMaster("early", NEW, DataCentres.IDS);
        HeliographNode node = centres.group.others(centres.group.awaitLeader()).get(0);
        KeyWatcher watcher = centres.watch(node.id(), "early");

        node.kill9();
        node.start();
        await().atMost(DataCentres.SOON).until(() -> node.get("/health/ready").status() == 200);
        centres.register("early-after", OLD);
        centres.awaitMaster("early-after", OLD, List.of(node.id()));

        assertThat(watcher.checker().masters()).containsOnly(NEW);
        watcher.assertConsistent();
    }

    @Test
    void when_readers_poll_during_twenty_failovers_then_they_never_see_a_partial_write_set() {
        centres.register("mixed", "127.0.0.100:4000");
        centres.awaitMaster("mixed", "127.0.0.100:4000", DataCentres.IDS);
        List<KeyWatcher> watchers =
                DataCentres.IDS.stream().map(id -> centres.watch(id, "mixed")).toList();

        for (int i = 1; i <= 20; i++) {
            String master = "127.0.0." + (100 + i) + ":" + (4000 + i);
            centres.publish("mixed", master);
            watchers.forEach(watcher -> watcher.awaitMaster(master, DataCentres.SOON));
        }

        for (KeyWatcher watcher : watchers) {
            watcher.assertConsistent();
            assertThat(watcher.checker().masters()).hasSize(21);
        }
    }

    @Test
    void when_a_node_catches_up_by_snapshot_then_its_stale_consul_becomes_current() {
        centres.register("stale", OLD);
        centres.awaitMaster("stale", OLD, DataCentres.IDS);
        HeliographNode stopped =
                centres.group.others(centres.group.awaitLeader()).get(0);
        stopped.kill9();
        centres.publish("stale", NEW);
        long failover = indexOf("stale");
        compactLogAfter(failover, centres.group.others(stopped));
        assertThat(centres.consul(stopped.id()).get("mysql/master/stale")).contains(OLD);
        long installedBefore = stopped.log()
                .lines()
                .filter(line -> line.contains("Installed snapshot"))
                .count();
        KeyWatcher watcher = centres.watch(stopped.id(), "stale");

        stopped.start();
        watcher.awaitMaster(NEW, DataCentres.SOON);

        watcher.assertConsistent();
        assertThat(watcher.checker().masters()).containsExactly(OLD, NEW);
        await().atMost(DataCentres.SOON).until(() -> number(stopped, "snapshotIndex") >= failover);
        assertThat(stopped.log()
                        .lines()
                        .filter(line -> line.contains("Installed snapshot"))
                        .count())
                .isGreaterThan(installedBefore);
        centres.group.awaitSameState();
    }

    /** Fills the log with large entries and takes snapshots, which remove the entries up to the index. */
    private static void compactLogAfter(long index, List<HeliographNode> nodes) {
        HeliographNode leader = centres.group.awaitLeader();
        centres.fillLog(leader, 24);
        for (HeliographNode node : nodes) {
            await().atMost(DataCentres.SOON).until(() -> number(node, "lastApplied") >= number(leader, "commitIndex"));
            assertThat(node.post("/v1/snapshots", Map.of())
                            .orThrow()
                            .path("snapshotIndex")
                            .asLong())
                    .isGreaterThan(index);
            await().atMost(DataCentres.SOON)
                    .until(() -> Files.size(node.dataDir().resolve("raft/log")) < 2_000_000);
        }
    }

    @Test
    void when_the_leader_is_killed_then_another_one_accepts_writes_and_no_committed_write_is_lost() {
        centres.register("kept", OLD);
        HeliographNode leader = centres.group.awaitLeader();
        leader.kill9();
        long killed = System.nanoTime();
        HeliographNode next = centres.group.awaitLeaderAmong(centres.group.others(leader));
        System.out.printf(
                "leader killed: new leader after %d ms%n",
                Duration.ofNanos(System.nanoTime() - killed).toMillis());

        assertThat(next.get("/v1/clusters/kept").orThrow().path("master").asText())
                .isEqualTo(OLD);
        next.put("/v1/clusters/kept/master", Map.of("master", NEW)).orThrow();
        leader.start();
        centres.awaitMaster("kept", NEW, DataCentres.IDS);
        centres.group.awaitSameState();
    }
}
