package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** For each safety condition of the semi-sync set that no other scenario needs, the history in which it matters. */
@Tag("ci")
@Tag("simulation")
class SemiSyncSafetyScenarioTest extends Scenario {

    private void hideFromNodes(SimServer server) {
        sim.network.cut(
                List.of(Network.host(server)),
                sim.nodes.stream().map(Network::host).toList());
    }

    /** Returns whether such a statement has been sent. */
    private BooleanSupplier reject(SimServer server, String statement) {
        AtomicBoolean isSent = new AtomicBoolean();
        sim.interference = (target, text) -> {
            boolean isHit = target == server && text.startsWith(statement);
            isSent.compareAndSet(false, isHit);
            return isHit ? Simulation.Interference.ERROR : Simulation.Interference.NONE;
        };
        return isSent::get;
    }

    private void acceptAllStatements() {
        sim.interference = (target, text) -> Simulation.Interference.NONE;
    }

    private static void restartWithAcks(SimServer server) {
        server.restart(true);
        server.stopReceiver();
        server.setSendsAcks(true);
        server.startReceiver();
    }

    /** Only the last server gets the master's last writes, and both die. Promoting db2 would lose those writes. */
    private void expectNoFailoverWithoutLast() {
        sim.run(10_000);
        db2.setReceiveLag(HOUR);
        sim.run(1_000);
        assertThat(db1.waitingCommits()).isLessThan(2);
        db1.kill();
        last.kill();
        expectNoPromotion(10_000);
    }

    // ---- leaving the set

    @ParameterizedTest
    @ValueSource(strings = {"silent", "rejecting", "silent in its rebuild", "stopped applier in maintenance"})
    void when_a_replica_still_sends_acks_then_it_does_not_leave_the_set(String state) {
        start(Setup.semiSync(MARIADB, 3).rebuild());
        switch (state) {
            case "silent" -> hideFromNodes(last);
            case "rejecting" -> last.rejectsNodes = true;
            case "silent in its rebuild" -> {
                heliograph("rebuild orders db3:3306");
                hideFromNodes(last);
            }
            default -> {
                last.stopApplier();
                sim.operator.pause(last, HOUR);
            }
        }

        sim.expectAlways("db3 is in the set", 5_000, () -> stateOf(last).isInSemiSyncSet());
        expectNoFailoverWithoutLast();
    }

    @Test
    void when_a_replica_that_was_declared_stopped_returns_unseen_with_acks_then_the_protection_ends() {
        start(Setup.semiSync(MYSQL, 3));
        heliograph("unsafe declare-stopped orders db3:3306");
        sim.expect("db3 leaves the set", 10_000, () -> !stateOf(last).isInSemiSyncSet());
        sim.run(3_000);

        hideFromNodes(last);
        restartWithAcks(last);

        sim.expect("no protection", 10_000, () -> !sim.cluster().roles().isProtected());
        expectNoFailoverWithoutLast();
    }

    @Test
    void when_a_replica_is_seen_but_not_repointed_then_the_log_remembers_whose_commits_it_can_acknowledge() {
        start(Setup.semiSync(MYSQL, 4));
        reject(last, "");
        heliograph("switchover orders --candidate db2:3306");
        expectMaster(db2);
        sim.run(3_000);

        assertThat(stateOf(last).formerSources()).contains(db1.address());
    }

    /** Only db3, which is leaving, and db4, which is outside the set, receive the last write and the marker. */
    @Test
    void when_the_marker_returns_without_an_ack_then_the_replica_with_the_last_write_stays_in_the_set() {
        start(Setup.semiSync(MARIADB, 4).delayed(4));
        SimServer leaving = sim.db(3);
        sim.applications.isIdle = true;
        sim.run(3_000);
        sim.operator.pause(leaving, HOUR);
        sim.expect("db3 is to stop its ACKs", 8_000, interfereOnce(leaving, "stop", Simulation.Interference.late(100)));
        db2.setReceiveLag(HOUR);
        AtomicBoolean isAcknowledged = new AtomicBoolean();
        db1.write(transaction -> isAcknowledged.set(true));
        sim.expect("db3 acknowledges the write", 100, isAcknowledged::get);
        sim.expect("the marker waits", 3_000, () -> db1.waitingCommits() > 0);

        db1.cancelCommits();
        db1.flushStatus();
        sim.run(1_000);

        List.of(db1, leaving, last).forEach(SimServer::kill);
        expectNoPromotion(10_000);
    }

    // ---- entering the set

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_replica_returns_errant_or_delayed_then_no_write_depends_on_its_ack(boolean isDelayed) {
        start(Setup.semiSync(MYSQL, 3));
        last.kill();
        sim.expect("db3 leaves the set", 8_000, () -> !stateOf(last).isInSemiSyncSet());

        last.restart(true);
        if (isDelayed) {
            last.setDelay(HOUR);
        } else {
            last.writeAsAdmin(transaction -> {});
        }

        sim.expectAlways(
                "db3 stays outside",
                8_000,
                () -> !last.isAcknowledging() && !stateOf(last).isInSemiSyncSet());
    }

    // ---- protection

    @Test
    void when_an_unknown_replica_sends_acks_then_the_marker_for_a_restarted_one_does_not_protect_the_cluster() {
        start(Setup.semiSync(MYSQL, 3));
        last.kill();
        sim.run(8_000);
        hideFromNodes(last);
        restartWithAcks(last);
        sim.run(8_000);

        db2.restart(true);

        sim.expectAlways("no protection", 8_000, () -> !sim.cluster().roles().isProtected());
        expectNoFailoverWithoutLast();
    }

    @Test
    void when_semi_sync_is_turned_off_just_before_the_marker_then_that_marker_proves_nothing() {
        start(Setup.semiSync(MYSQL, 3));
        String turnOff = "mysql -h db1 -P 3306 -e 'set global rpl_semi_sync_source_enabled = 0'";
        sim.operator.run(turnOff);
        sim.expect("the marker", 8_000, interfereOnce(db1, "write a marker", Simulation.Interference.late(200)));

        sim.operator.run(turnOff);
        reject(db1, "enable semi-sync");

        sim.expectAlways("no protection", 5_000, () -> !sim.cluster().roles().isProtected());
    }

    // ---- missing ACKs can be the operator's fence

    private void expectNoWrites() {
        long lastAck = sim.applications.lastAckTime();
        sim.expectAlways("db1 acknowledges no write", 10_000, () -> sim.applications.lastAckTime() == lastAck);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_operator_stops_the_receivers_and_makes_a_replica_writable_then_the_master_stays_blocked(
            boolean isInSet) {
        start(Setup.semiSync(MYSQL, 4).delayed(4));
        sim.servers.all().forEach(SimServer::stopReceiver);
        last.stopApplier();
        sim.run(100);

        (isInSet ? db2 : last).setWritable();

        expectNoWrites();
    }

    @Test
    void when_a_replica_is_detached_after_the_decision_to_commit_alone_then_semi_sync_stays_on() {
        start(Setup.semiSync(MYSQL, 3));
        sim.servers.all().forEach(SimServer::stopReceiver);
        sim.expect("the attempt", 8_000, reject(db1, "set semi-sync"));

        db2.changeSource(null);
        sim.run(200);
        acceptAllStatements();

        expectNoWrites();
    }

    /** Returns when the leader has fenced a strict master, to release commits that will never get their ACK. */
    private void startReleasingCommits() {
        start(Setup.semiSync(MARIADB, 3).strict());
        db2.kill();
        last.kill();
        sim.run(1_000);
        db2.restart(false);
        sim.expect("the fence", 8_000, reject(db1, "set writable"));
    }

    @Test
    void when_a_replica_is_detached_while_commits_are_released_then_the_master_stays_read_only() {
        startReleasingCommits();

        db2.changeSource(null);
        sim.run(200);
        acceptAllStatements();

        sim.expectAlways("db1 is read-only", 8_000, () -> !db1.isWritable());
    }

    @Test
    void when_the_master_loses_commits_in_a_crash_while_commits_are_released_then_it_stays_read_only() {
        startReleasingCommits();
        sim.operator.pause(null, HOUR);

        db1.truncate(10);
        db1.restart(false);
        acceptAllStatements();

        sim.expectAlways("db1 is read-only", 8_000, () -> !db1.isWritable());
    }
}
