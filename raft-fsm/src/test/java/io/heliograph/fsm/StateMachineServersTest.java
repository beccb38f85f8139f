package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Step;
import io.heliograph.net.HostPort;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StateMachineServersTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final Command REBUILD = new Command.BeginRebuild(
            "orders", DB2, DB1, new Rebuild.Plan(DB1, Rebuild.Method.CLONE, false, List.of(), 0), 1);

    private final Machine m = new Machine();

    @BeforeEach
    void monitor() {
        List<HostPort> servers = List.of(DB1, DB2);
        m.register("orders", DB1.toString());
        m.done(m.configure(
                "orders",
                new ClusterSettings(Monitoring.Kind.MYSQL, servers)
                        .withPolicy(FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 1_000), List.of()))));
    }

    private RegisteredCluster cluster() {
        return m.machine.state().clusters().get("orders").orElseThrow();
    }

    private ServerState replica() {
        return cluster().roles().of(DB2);
    }

    @Test
    void when_rebuilds_are_aborted_then_the_timeline_says_why_but_stores_no_sentence() {
        m.done(new Command.Attributed("alice", REBUILD));
        m.done(new Command.AbortRebuild("orders", DB2, 2));
        m.done(REBUILD);
        m.machine.restore(m.machine.snapshotOfNextEpoch(7, 0, Machine.RESTORE_ADMIN, List.of()));
        m.done(REBUILD);
        m.done(Machine.publish("orders", DB2.toString()));

        List<Step> timeline = replica().rebuild().timeline();
        assertThat(timeline)
                .map(Step::text)
                .containsSubsequence(
                        "rebuild started by alice",
                        "aborted by the operator",
                        "aborted, because the group was restored",
                        "aborted, because the server was published as the master");
        assertThat(timeline).map(Step::detail).containsOnly("alice", "");
    }

    @Test
    void when_a_rebuild_is_running_then_the_server_can_rejoin_only_after_its_abort() {
        Command rejoin = new Command.Rejoin("orders", DB2, DB1);
        m.done(REBUILD);
        assertThat(m.apply(REBUILD)).isEqualTo(new Refused.RebuildRunning("orders", DB2));
        assertThat(m.apply(rejoin)).isEqualTo(new Refused.ClusterChanged("orders"));

        m.done(new Command.AbortRebuild("orders", DB2, 2));
        m.done(rejoin);

        assertThat(replica().mustRejoin()).isTrue();
    }

    @Test
    void when_servers_are_declared_stopped_then_only_a_member_of_the_semi_sync_set_is_recorded() {
        m.done(new Command.DeclareStopped("orders", DB1));
        m.done(new Command.DeclareStopped("orders", DB2));

        assertThat(cluster().roles().all(ServerState::isDeclaredStopped)).containsExactly(DB2);
    }

    @Test
    void when_a_cluster_is_no_longer_monitored_then_its_state_has_no_default_policy() {
        m.done(m.configure("orders", null));
        m.done(Machine.publish("orders", DB2.toString()));

        assertThat(cluster().policyOrNull()).isNull();
    }
}
