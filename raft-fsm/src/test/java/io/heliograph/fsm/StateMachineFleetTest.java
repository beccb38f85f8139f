package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.AddressRange;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Maintenance, admitted ranges and former aliases. */
class StateMachineFleetTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final HostPort DB3 = HostPort.parse("db3:3306");

    private final Machine m = new Machine();

    @Test
    void when_a_fleet_is_maintained_and_renamed_then_each_step_survives_a_snapshot() {
        m.done(new Command.RaiseLevel(FormatLevel.FORMER_ALIASES));
        m.register("orders", "db1:3306");
        m.done(new Command.MaintainDataCentre("dc2", 5_000, 1_000, "power"));
        Placement placement = new Placement(
                Map.of(DB1, "dc1", DB2, "dc2"),
                List.of(),
                false,
                List.of(AddressRange.parse("10.1.8.0/28:3306@dc1")),
                List.of("backup@%"));
        m.done(m.configure(
                "orders",
                new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2, DB3), FailoverPolicy.NONE, placement)));

        // each proposer has seen the other replica send ACKs
        m.done(maintenance(DB2, DB3, 1_000));
        assertThat(m.refused(maintenance(DB3, DB2, 1_000))).isEqualTo(new Refused.LastAckSender(DB3));
        m.done(maintenance(DB3, DB2, 3_000));

        m.done(new Command.SetAlias("orders", "sales", Machine.PREFIX, 4_000));
        m.machine.restore(m.machine.snapshot());
        assertThat(sales().isAvoided(DB2)).isTrue();
        assertThat(sales().monitoring().orElseThrow().placement()).isEqualTo(placement);
        m.done(Machine.publish("sales", "db2:3306"));
        assertThat(m.value(Machine.PREFIX + "/orders")).isEqualTo("db2:3306");

        m.done(new Command.MaintainDataCentre("", 0, 5_000, ""));
        assertThat(sales().isAvoided(DB2)).isFalse();

        m.done(new Command.DeleteCluster("sales"));
        assertThat(m.machine
                        .state()
                        .desired()
                        .get(Machine.PREFIX + "/orders")
                        .orElseThrow()
                        .action())
                .isEqualTo(WriteSet.Action.DELETE);
    }

    @Test
    void when_a_cluster_is_renamed_at_the_first_level_then_its_old_keys_stay_as_they_are() {
        m.register("orders", "db1:3306");
        m.done(new Command.SetAlias("orders", "sales", Machine.PREFIX, 1_000));

        m.done(Machine.publish("sales", "db2:3306"));

        assertThat(m.value(Machine.PREFIX + "/orders")).isEqualTo("db1:3306");
    }

    private static Command maintenance(HostPort server, HostPort other, long time) {
        return new Command.BeginMaintenance(
                new Command.Pause("orders", server, time + 1_000, time, ""), List.of(other), 1);
    }

    private RegisteredCluster sales() {
        return m.machine.state().clusters().get("sales").orElseThrow();
    }
}
