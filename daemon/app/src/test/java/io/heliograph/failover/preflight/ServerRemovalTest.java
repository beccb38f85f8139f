package io.heliograph.failover.preflight;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.command.failover.Verdict;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Whether {@code db3} is made to stop its ACKs before its removal. That needs {@code db2} as its replacement. */
class ServerRemovalTest {

    private static final HostPort DB1 = new HostPort("db1", 3306);
    private static final HostPort DB2 = new HostPort("db2", 3306);
    private static final HostPort DB3 = new HostPort("db3", 3306);

    private TestNode node;
    private boolean isDb2Receiving = true;
    private boolean wasAskedToLeave;

    @BeforeEach
    void start() throws IOException {
        node = TestNode.alone();
        node.state.setMaster("orders", DB1.toString());
        node.masters.configure(cluster(), settings(List.of(DB1, DB2, DB3)));
        // no leader runs that would take it out of the set
        node.commit(new Command.SetRoleState(
                "orders", cluster().revision().value(), cluster().roles().with(DB3, its -> its.inSemiSyncSet(false))));
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private static ClusterSettings settings(List<HostPort> servers) {
        FailoverPolicy policy =
                FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, ServerStatus.DAY_MILLIS), List.of());
        return new ClusterSettings(Monitoring.Kind.MYSQL, servers, policy, Placement.NONE);
    }

    private RegisteredCluster cluster() {
        return node.state.machine().state().clusters().get("orders").orElseThrow();
    }

    private ClusterView read(RegisteredCluster before) {
        wasAskedToLeave |= cluster().isInMaintenance(DB3, System.currentTimeMillis());
        return ClusterView.of(
                ClusterView.Basis.PREFLIGHT,
                before.servers(),
                Map.of(
                        DB2,
                        ProbeResult.reachable(false, DB1, isDb2Receiving),
                        DB3,
                        ProbeResult.reachable(false, DB1, true)));
    }

    private void removeDb3() {
        new ServerRemoval(cluster(), settings(List.of(DB1, DB2)), node.state.machine()::state, node.masters)
                .commit(this::read, false);
        assertThat(cluster().servers()).containsExactly(DB1, DB2);
    }

    @Test
    void when_the_other_replica_is_healthy_then_the_server_leaves_the_semi_sync_set_first() {
        removeDb3();

        assertThat(wasAskedToLeave).isTrue();
    }

    @Test
    void when_the_other_replica_is_stopped_then_the_server_is_removed_at_once() {
        isDb2Receiving = false;

        removeDb3();

        assertThat(wasAskedToLeave).isFalse();
    }

    @Test
    void when_the_other_replica_is_in_maintenance_then_the_server_is_removed_at_once() {
        long now = System.currentTimeMillis();
        node.commit(new Command.Pause("orders", DB2, now + 600_000, now, ""));

        removeDb3();

        assertThat(wasAskedToLeave).isFalse();
    }

    @Test
    void when_the_other_replica_has_diverged_then_the_server_is_removed_at_once() {
        Verdict diverged = new Verdict.Diverged(Verdict.Cause.ERRANT_TRANSACTIONS, "0-2:1");
        node.commit(new Command.SetRoleState(
                "orders", cluster().revision().value(), cluster().roles().with(DB2, its -> its.with(diverged))));

        removeDb3();

        assertThat(wasAskedToLeave).isFalse();
    }
}
