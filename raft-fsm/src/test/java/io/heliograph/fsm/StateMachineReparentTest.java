package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.ClusterSettings;
import io.heliograph.command.Command;
import io.heliograph.command.Command.BeginReparent;
import io.heliograph.command.Command.EndReparent;
import io.heliograph.command.Command.Pause;
import io.heliograph.command.Command.PromoteMaster;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverRestrictions;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Placement;
import io.heliograph.command.Reparent;
import io.heliograph.command.Reparent.Kind;
import io.heliograph.command.Reparent.Phase;
import io.heliograph.command.SemiSync;
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Switchovers and failovers in the replicated state. */
class StateMachineReparentTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");

    private final Machine m = new Machine();

    @BeforeEach
    void monitoring() {
        m.register("orders", "db1:3306");
        m.done(m.configure("orders", new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2))));
    }

    private RegisteredCluster cluster() {
        return m.machine.state().clusters().get("orders").orElseThrow();
    }

    private Reparent reparent() {
        return cluster().reparentOrNull();
    }

    private static Reparent reparent(Kind kind) {
        return new Reparent(
                0, kind, DB1, DB2, Phase.DEMOTING, null, List.of(), SemiSync.NONE, List.of(), List.of(), "", "");
    }

    private CommandResult begin(boolean isFailover) {
        Reparent reparent = reparent(isFailover ? Kind.MANUAL_FAILOVER : Kind.SWITCHOVER);
        return m.apply(new Command.Attributed(
                "alice", new BeginReparent("orders", cluster().revision().value(), reparent, 5)));
    }

    private boolean promote(long reparent, String master) {
        return m.done(new PromoteMaster(reparent, Machine.publish("orders", master)))
                .changed();
    }

    @Test
    void when_a_switchover_runs_then_the_new_master_is_published_at_its_promotion() {
        begin(false);
        assertThat(cluster().master().address()).isEqualTo(DB1);
        assertThat(m.value("mysql/master/orders")).isEqualTo("db1:3306");
        long id = reparent().id();

        assertThat(m.done(new EndReparent("orders", id, List.of(DB1))).changed())
                .as("it is closing")
                .isFalse();
        assertThat(promote(id + 1, "db2:3306")).as("another move").isFalse();
        assertThat(promote(id, "db2:3306")).isTrue();

        assertThat(m.value("mysql/master/orders")).isEqualTo("db2:3306");
        assertThat(reparent().phase()).isEqualTo(Phase.PROMOTING);
        assertThat(m.machine.state().history().all())
                .singleElement()
                .extracting(MasterChange::by)
                .isEqualTo("alice");
        assertThat(promote(id, "db1:3306")).as("named already").isFalse();
        assertThat(m.done(new EndReparent("orders", id, List.of(DB1))).changed())
                .isTrue();
        assertThat(reparent().phase()).isEqualTo(Phase.DONE);
        assertThat(reparent().unrepointed()).containsExactly(DB1);
    }

    @Test
    void when_a_switchover_is_aborted_then_the_old_master_may_be_made_writable_and_nothing_is_published() {
        begin(false);
        long revision = cluster().revision().value();

        assertThat(promote(reparent().id(), "db1:3306")).isTrue();

        assertThat(cluster().revision().value()).isEqualTo(revision);
        assertThat(reparent().to()).isEqualTo(DB1);
        assertThat(reparent().reason()).isEqualTo("because");
    }

    @Test
    void when_a_failover_begins_then_the_keys_are_blank_until_the_promotion() {
        begin(true);
        assertThat(m.value("mysql/master/orders")).isEmpty();

        assertThat(promote(reparent().id(), "db1:3306")).as("it is back").isTrue();

        assertThat(m.value("mysql/master/orders")).isEqualTo("db1:3306");
    }

    @Test
    void when_a_switchover_is_demoting_then_no_command_can_leave_the_old_master_read_only() {
        begin(false);
        long revision = cluster().revision().value();
        Stream.of(
                        Machine.publish("orders", "db3:3306"),
                        m.configure("orders", null),
                        new Command.SetAlias("orders", "shop", Machine.PREFIX, 1),
                        Machine.remove("orders"),
                        new Command.DeleteCluster("orders"))
                .forEach(command -> assertThat(m.refused(command).reason()).isEqualTo(Reason.UNEXPECTED_MASTER));
        assertThat(((CommandResult.Refused) begin(false)).reason()).isEqualTo(Reason.UNEXPECTED_MASTER);
        assertThat(m.done(new Command.SetDetectedMaster(Machine.publish("orders", "db2:3306"), revision))
                        .changed())
                .isFalse();
        assertThat(m.done(new Command.BlankMaster("orders", revision, 1)).changed())
                .isFalse();
    }

    @Test
    void when_an_operator_publishes_a_master_during_a_failover_then_the_failover_ends() {
        begin(true);
        long id = reparent().id();

        m.done(Machine.publish("orders", "db3:3306"));

        assertThat(reparent()).isNull();
        assertThat(promote(id, "db2:3306")).isFalse();
        assertThat(m.value("mysql/master/orders")).isEqualTo("db3:3306");
    }

    @Test
    void when_the_cluster_has_changed_since_the_decision_then_no_reparent_begins() {
        Reparent reparent = reparent(Kind.SWITCHOVER);
        long before = cluster().revision().value();
        m.done(Machine.publish("orders", "db2:3306"));

        assertThat(m.refused(new BeginReparent("orders", before, reparent, 5)).reason())
                .isEqualTo(Reason.CONCURRENT_CHANGE);
    }

    @Test
    void when_a_failover_is_automatic_then_only_an_acknowledgement_ends_its_cooldown() {
        ClusterSettings manual = cluster().settings().orElseThrow();
        ClusterSettings automatic =
                manual.withPolicy(FailoverPolicy.lossless(new SemiSync(List.of(DB1, DB2), 1, 9), List.of()));
        m.done(m.configure("orders", automatic));
        m.done(new BeginReparent("orders", cluster().revision().value(), reparent(Kind.AUTOMATIC_FAILOVER), 5));
        promote(reparent().id(), "db1:3306");
        assertThat(cluster().restrictions().cooldownUntil())
                .as("the same master again")
                .isZero();
        m.done(new EndReparent("orders", reparent().id(), List.of()));

        m.done(new BeginReparent("orders", cluster().revision().value(), reparent(Kind.AUTOMATIC_FAILOVER), 5));
        promote(reparent().id(), "db2:3306");
        m.done(new Command.SuspendFailover("orders"));
        assertThat(cluster().policy().isSuspended()).isTrue();
        m.done(m.configure("orders", manual));
        m.done(m.configure("orders", null));
        m.done(m.configure("orders", automatic));
        m.done(new Command.Acknowledge("orders", DB1));
        assertThat(cluster().restrictions().cooldownUntil()).isEqualTo(1234 + 3_600_000);

        m.done(new Command.Acknowledge("orders", null));
        assertThat(cluster().restrictions().cooldownUntil()).isZero();
        assertThat(cluster().policy()).isEqualTo(automatic.policy());
    }

    @Test
    void when_automatic_failover_is_off_then_a_late_suspension_changes_nothing() {
        assertThat(m.done(new Command.SuspendFailover("orders")).changed()).isFalse();
    }

    @Test
    void when_the_master_changes_in_any_way_then_the_history_records_it_and_a_snapshot_is_requested() {
        m.done(Machine.publish("orders", "db2:3306"));
        m.done(new Command.SetDetectedMaster(
                Machine.publish("orders", "db1:3306"), cluster().revision().value()));
        begin(false);
        promote(reparent().id(), "db2:3306");
        begin(true);
        promote(reparent().id(), "db1:3306");

        List<MasterChange> history = m.machine.state().history().all();
        assertThat(history)
                .extracting(change -> change.kind().text())
                .containsExactly("published", "detected", "switchover", "failover");
        assertThat(m.masterChanges.stream().map(Machine::revision))
                .containsExactlyElementsOf(
                        history.stream().map(MasterChange::revision).toList());
    }

    @Test
    void when_a_new_master_dies_before_the_replicas_are_repointed_then_the_next_reparent_knows_the_old_one() {
        begin(false);
        promote(reparent().id(), "db2:3306");

        m.done(new BeginReparent("orders", cluster().revision().value(), reparent(Kind.MANUAL_FAILOVER), 5));

        assertThat(reparent().earlierMaster()).isEqualTo(DB1);
        long id = reparent().id();
        assertThat(((CommandResult.Done) begin(true)).changed())
                .as("an operator starts it again")
                .isTrue();
        assertThat(reparent().id()).isGreaterThan(id);
    }

    @Test
    void when_a_server_is_in_maintenance_then_only_its_own_pause_changes_and_expired_ones_are_dropped() {
        m.done(new Pause("orders", DB1, 100, 10, ""));
        m.done(new Pause("orders", DB2, 300, 10, ""));
        m.done(new Pause("orders", null, 200, 10, ""));
        assertThat(cluster().restrictions().pausedUntil(DB1)).isEqualTo(100);
        assertThat(cluster().restrictions().pausedUntil(DB2)).isEqualTo(300);
        assertThat(cluster().restrictions().pausedUntil(null)).isEqualTo(200);
        m.done(new Pause("orders", DB2, 0, 150, ""));
        assertThat(cluster().restrictions().pauses()).containsExactly(new FailoverRestrictions.Pause(null, 200, ""));
        assertThat(m.refused(new Pause("other", null, 200, 10, "")).reason()).isEqualTo(Reason.UNKNOWN_CLUSTER);
    }

    @Test
    void when_all_failovers_are_paused_then_that_ends_with_a_time_in_the_past() {
        m.done(new Pause("", null, 100, 10, ""));
        assertThat(m.machine.state().pausedUntil()).isEqualTo(100);
        m.done(new Pause("", null, 0, 20, ""));
        assertThat(m.machine.state().pausedUntil()).isZero();
    }

    @Test
    void when_servers_are_preferred_then_that_stays_after_a_failover() {
        Placement placement = new Placement(Map.of(DB1, "dc1", DB2, "dc1"), List.of(DB2, DB1), true);
        m.done(m.configure(
                "orders",
                new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2), FailoverPolicy.NONE, placement)));
        m.done(new Pause("orders", DB1, 100, 10, ""));
        m.done(Machine.publish("orders", "db2:3306"));
        assertThat(cluster().monitoring().orElseThrow().placement()).isEqualTo(placement);
        assertThat(cluster().restrictions().pausedUntil(DB1)).isEqualTo(100);
        m.done(m.configure("orders", null));
        assertThat(cluster().restrictions()).isEqualTo(FailoverRestrictions.NONE);
    }
}
