package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.group.QueriesProto;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.failover.sim.Wire;
import io.heliograph.format.RecordCodec;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class WireTest extends Scenario {

    @Test
    void when_a_report_is_transmitted_then_it_loses_what_its_encoding_loses() {
        start(Setup.asynchronous(MARIADB, 3).manual());
        last.writeAsAdmin(transaction -> {});
        db1.kill();
        sim.run(1_000);
        Report report = sim.leader().ask(new Query.OwnReport(Set.of(Simulation.ALIAS)));
        assertThat(report.deadMasters()).isNotEmpty();
        assertTransmittedAsByTheCodec(report);
    }

    @Test
    void when_a_lock_blocks_writes_then_its_holder_reaches_the_other_nodes() {
        start(Setup.asynchronous(MYSQL, 3));
        db1.lockHolder = 5_000_000_000L;
        db1.setGlobalLock(true);
        sim.run(10_000);
        Report report = sim.leader().ask(new Query.OwnReport(Set.of(Simulation.ALIAS)));
        ServerStatus master = Wire.transmit(report)
                .clusters()
                .get(Simulation.ALIAS)
                .get(db1.address())
                .server();
        assertThat(master.blockedWrites().holder()).isEqualTo(db1.lockHolder);
        assertTransmittedAsByTheCodec(report);
    }

    private static void assertTransmittedAsByTheCodec(Report report) {

        RecordCodec<Report> codec =
                RecordCodec.lenient(Report.class, QueriesProto.ObservationsResponse.getDefaultInstance());
        assertThat(Wire.transmit(report)).isNotEqualTo(report).isEqualTo(codec.decode(codec.encode(report)));
    }
}
