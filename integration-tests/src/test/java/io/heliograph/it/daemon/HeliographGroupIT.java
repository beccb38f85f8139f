package io.heliograph.it.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.watch.KeyWatcher;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the test harness: the fault controls of {@link HeliographGroup} and its nodes. */
@Tag("raft")
class HeliographGroupIT {
    private static final Duration SOON = Patience.seconds(30);

    @RegisterExtension
    static final SharedGroup NODES =
            new SharedGroup(() -> HeliographGroup.builder().withRaftRelays());

    @Test
    void when_the_leader_is_killed_then_a_failover_is_still_delivered_to_every_consul() {
        NODES.discard();
        List<ConsulServer> consuls = new ArrayList<>();
        List<KeyWatcher> watchers = new ArrayList<>();
        try {
            GroupBuilder builder = HeliographGroup.builder();
            for (String dc : List.of("dc1", "dc2", "dc3")) {
                ConsulServer consul = ConsulServer.start(dc);
                consuls.add(consul);
                watchers.add(KeyWatcher.watch(consul, "main"));
                builder.storeFor(dc, Stores.consul("consul", consul));
            }
            try (HeliographGroup group = builder.start()) {
                HeliographNode leader = group.awaitLeader();
                group.others(leader)
                        .get(0)
                        .put("/v1/clusters/main", master("127.0.0.81:3306"))
                        .orThrow();
                watchers.forEach(watcher -> watcher.awaitMaster("127.0.0.81:3306", SOON));

                leader.kill9();
                HeliographNode next = group.awaitLeaderAmong(group.others(leader));
                next.put("/v1/clusters/main/master", master("127.0.0.82:3306")).orThrow();
                group.others(leader)
                        .forEach(node -> watchers.get(indexOf(group, node)).awaitMaster("127.0.0.82:3306", SOON));

                leader.start();
                watchers.forEach(watcher -> watcher.awaitMaster("127.0.0.82:3306", SOON));
                group.awaitSameState();
            }
            watchers.forEach(KeyWatcher::assertConsistent);
        } finally {
            watchers.forEach(KeyWatcher::close);
            consuls.forEach(ConsulServer::close);
        }
    }

    enum Fault {
        CUT,
        FREEZE,
        HANG
    }

    @ParameterizedTest
    @EnumSource
    void when_the_leader_is_disconnected_then_the_others_elect_one_and_it_catches_up(Fault fault) {
        HeliographGroup group = NODES.get();
        HeliographNode old = group.awaitLeader();
        switch (fault) {
            case CUT -> group.cut(old.id());
            case FREEZE -> group.freeze(old.id());
            case HANG -> group.hang(old.id());
        }
        HeliographNode next = group.awaitLeaderAmong(group.others(old));
        next.put("/v1/clusters/main", master("127.0.0.81:3306")).orThrow();
        Awaitility.await("the old leader to lose its quorum")
                .atMost(SOON)
                .until(() -> old.status()
                        .map(status -> !status.path("hasQuorum").asBoolean())
                        .orElse(false));

        group.heal(old.id());
        group.awaitSameState();
        assertThat(old.get("/v1/clusters/main").orThrow().path("master").asText())
                .isEqualTo("127.0.0.81:3306");
    }

    @Test
    void when_a_node_is_paused_wiped_or_stopped_then_it_recovers() {
        HeliographGroup group = NODES.get();
        HeliographNode follower = group.others(group.awaitLeader()).get(0);
        follower.pause();
        assertThat(follower.status()).isEmpty();
        follower.resume();
        Awaitility.await().atMost(SOON).until(() -> follower.status().isPresent());

        assertThat(follower.terminate()).as(follower::lastLines).isIn(0, 143);
        follower.wipeData();
        assertThat(follower.dataDir()).doesNotExist();
        follower.start();
        // it has no vote until it has caught up, and the next test may need its vote
        Awaitility.await("its vote")
                .atMost(SOON)
                .until(() -> follower.get("/health/ready").status() == 200);
        group.awaitSameState();
        assertThat(group.cli("--version").exitCode()).isZero();
    }

    private static int indexOf(HeliographGroup group, HeliographNode node) {
        return List.copyOf(group.nodes()).indexOf(node);
    }

    private static Map<String, String> master(String hostPort) {
        return Map.of("master", hostPort);
    }
}
