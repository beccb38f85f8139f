package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.net.HostPort;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which commands are reported as a change of configuration, and so make the node take a snapshot. */
class StateMachineConfigurationTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final ClusterSettings SETTINGS = new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2))
            .withPolicy(FailoverPolicy.asynchronous(5_000, List.of()));
    private static final Command ADD =
            new Command.AddCluster(Machine.setMaster("orders", "db1:3306", null, true), null);

    private final Machine m = new Machine();

    private void expectReported(Command command) {
        m.configurationChanges.clear();
        m.done(command);
        assertThat(m.configurationChanges)
                .as("%s", command)
                .containsExactly(m.machine.state().lastIndex());
    }

    private long revision() {
        return m.machine
                .state()
                .clusters()
                .get("orders")
                .orElseThrow()
                .revision()
                .value();
    }

    @Test
    void when_a_cluster_is_added_with_settings_then_only_a_new_one_gets_them() {
        m.done(new Command.AddCluster(Machine.setMaster("orders", "db1:3306", null, true), SETTINGS));
        m.done(new Command.AddCluster(
                Machine.setMaster("orders", "db1:3306", null, true), SETTINGS.withPolicy(FailoverPolicy.NONE)));

        assertThat(m.machine.state().clusters().get("orders").orElseThrow().settings())
                .contains(SETTINGS);
    }

    @Test
    void when_the_configuration_changes_then_it_is_reported() {
        expectReported(new Command.Attributed("alice", ADD));
        expectReported(Machine.setMaster("users", "db3:3306", null, true));
        expectReported(m.configure("orders", SETTINGS));
        expectReported(new Command.Pause("", null, 2_000, 1_000, ""));
        expectReported(new Command.Pause("orders", DB2, 2_000, 1_000, "patch"));
        expectReported(new Command.Pause("orders", DB2, 0, 1_000, ""));
        m.done(new Command.SetKnown("orders", revision(), List.of(new KnownServer(DB1, "run", 1, 0, "", ""))));
        expectReported(new Command.Acknowledge("orders", DB1));
        expectReported(new Command.Rejoin("orders", DB2, DB1));
        expectReported(new Command.SetAlias("users", "people", Machine.PREFIX, 1_000));
        expectReported(Machine.remove("people"));
        expectReported(new Command.DeleteCluster("orders"));
    }

    @Test
    void when_a_cluster_waits_for_its_master_then_snapshots_keep_it_until_one_is_published() {
        expectReported(new Command.DeclareCluster("orders"));
        Machine restarted = new Machine();
        restarted.machine.restore(m.machine.snapshot());
        Machine restored = new Machine();
        restored.machine.restore(m.machine.snapshotOfNextEpoch(7, 0, Machine.RESTORE_ADMIN, List.of()));
        assertThat(restarted.machine.digest()).isEqualTo(m.machine.digest());
        assertThat(List.of(restarted, restored))
                .allSatisfy(each ->
                        assertThat(each.machine.state().clusters().waiting()).containsExactly("orders"));

        m.refused(Machine.setMaster("orders", "db1:3306", "db2:3306", false));
        m.done(Machine.setMaster("orders", "db1:3306", null, false));

        assertThat(m.done(new Command.DeclareCluster("orders")).changed()).isFalse();
        assertThat(m.machine.state().clusters().waiting()).isEmpty();
    }

    @Test
    void when_a_command_is_routine_or_changes_nothing_then_it_is_not_reported() {
        m.done(ADD);
        m.done(m.configure("orders", SETTINGS));
        m.configurationChanges.clear();

        for (Command routine : List.of(
                new Command.SetKnown("orders", revision(), List.of(new KnownServer(DB1, "run", 1, 0, "", ""))),
                new Command.SetRoleState(
                        "orders",
                        revision(),
                        m.machine
                                .state()
                                .clusters()
                                .get("orders")
                                .orElseThrow()
                                .roles()
                                .with(DB1, its -> its.withRunId("run"))),
                new Command.RecordNotified(1),
                Machine.submit(Machine.aliased("orders", "db1:3306", "10.0.0.2")),
                Machine.put("feature/x", "on"))) {
            assertThat(m.done(routine).changed()).as("%s", routine).isTrue();
        }
        m.done(ADD);
        m.done(m.configure("orders", SETTINGS));
        m.refused(Machine.remove("nosuch"));

        assertThat(m.configurationChanges).isEmpty();
    }
}
