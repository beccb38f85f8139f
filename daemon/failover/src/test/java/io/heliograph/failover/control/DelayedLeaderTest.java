package io.heliograph.failover.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.RoleState.Protection;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.fsm.RegisteredCluster;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A master waits for ACKs from a replica that a delayed leader has yet to start. */
@Tag("simulation")
@Tag("ci")
class DelayedLeaderTest {

    private static final int MAX_TICKS = 300;

    private VirtualGroup group;
    private SimServer replica;

    /** Ends after a failover, with the old master dead and one replica left. */
    private void failOver(String version) {
        group = new VirtualGroup(1, version);
        FailoverPolicy policy =
                FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, ServerStatus.DAY_MILLIS), List.of());
        group.nodes.forEach(node -> node.setPolicy("c0", policy));
        tickUntil(Duration.ZERO, () -> cluster().roles().isProtected());
        List<SimServer> servers = group.clusters.get("c0").all();
        servers.get(0).kill();
        tickUntil(Duration.ZERO, () -> master() != servers.get(0) && !cluster().isReparenting());
        replica = servers.get(master() == servers.get(1) ? 2 : 1);
    }

    private RegisteredCluster cluster() {
        return group.leader().cluster("c0");
    }

    private SimServer master() {
        return group.server(cluster().master().address());
    }

    private boolean isCommittingAlone() {
        return cluster().roles().protection() == Protection.COMMITTING_ALONE;
    }

    /** @param stall how long each node stalls before each tick */
    private void tickUntil(Duration stall, BooleanSupplier condition) {
        for (int tick = 0; !condition.getAsBoolean(); tick++) {
            assertThat(tick).as("ticks; %s", cluster().roles()).isLessThan(MAX_TICKS);
            tickTimes(stall, 1);
        }
    }

    private void tickTimes(Duration stall, int times) {
        for (int tick = 0; tick < times; tick++) {
            group.nodes.forEach(node -> node.nanos += stall.toNanos());
            group.tick();
        }
    }

    private void turnAcksOff() {
        replica.stopReceiver();
        replica.setSendsAcks(false);
        replica.startReceiver();
    }

    @ParameterizedTest
    @ValueSource(strings = {SimServer.MARIADB, SimServer.NEWER_MYSQL})
    void when_the_leader_needs_minutes_to_enable_acks_then_the_master_does_not_commit_alone(String version) {
        failOver(version);

        turnAcksOff();
        tickUntil(Duration.ofSeconds(70), () -> isCommittingAlone() || replica.isAcknowledging());

        assertThat(isCommittingAlone()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {SimServer.MARIADB, SimServer.NEWER_MYSQL})
    void when_the_replica_rejects_every_statement_then_the_master_commits_alone(String version) {
        failOver(version);

        group.rejectingServers.add(replica.address());
        turnAcksOff();
        tickUntil(Duration.ofMillis(300), () -> !master().waitsForAcks());

        assertThat(isCommittingAlone()).isTrue();
    }

    @Test
    void when_delayed_leaders_keep_changing_then_their_rounds_add_up_and_the_master_commits_alone() {
        failOver(SimServer.MARIADB);

        group.rejectingServers.add(replica.address());
        turnAcksOff();
        for (int term = 0; term < 60 && master().waitsForAcks(); term++) {
            group.changeLeader();
            tickTimes(Duration.ofMillis(300), 20);
        }

        assertThat(master().waitsForAcks()).isFalse();
    }

    @Test
    void when_a_replica_is_still_connecting_after_its_delayed_start_then_the_master_does_not_commit_alone() {
        failOver(SimServer.MARIADB);
        turnAcksOff();
        tickTimes(Duration.ZERO, 1);
        replica.handshakeMillis = 1_200;

        tickUntil(Duration.ofSeconds(5), () -> replica.probe().isSemiSyncReplica());
        tickTimes(Duration.ofMillis(300), 8);

        assertThat(replica.probe().sources().get(0).isReceiving()).isFalse();
        assertThat(isCommittingAlone()).isFalse();
    }
}
