package io.heliograph.daemon.ha.sim;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.control.Query;
import io.heliograph.daemon.ha.model.Report;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class WireTest extends Scenario {

    /** As in {@code GroupQuery}. */
    private interface HostPortText {
        @Override
        @JsonValue
        String toString();

        @JsonCreator
        static @Nullable HostPort parse(String unused) {
            return null; // Jackson calls the method of HostPort
        }
    }

    @Test
    void when_a_report_is_transmitted_then_it_loses_what_its_json_loses() throws IOException {
        start(Setup.asynchronous(MARIADB, 3).manual());
        last.writeAsAdmin(transaction -> {});
        db1.kill();
        sim.run(1_000);
        Report report = sim.leader().ask(new Query.OwnReport(Set.of(Simulation.ALIAS)));
        assertThat(report.deadMasters()).isNotEmpty();
        assertTransmittedLikeJson(report);
    }

    @Test
    void when_a_lock_blocks_writes_then_its_holder_reaches_the_other_nodes() throws IOException {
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
        assertTransmittedLikeJson(report);
    }

    private static void assertTransmittedLikeJson(Report report) throws IOException {

        ObjectMapper json = new ObjectMapper()
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .addMixIn(HostPort.class, HostPortText.class);
        assertThat(Wire.transmit(report))
                .isNotEqualTo(report)
                .isEqualTo(json.readValue(json.writeValueAsBytes(report), Report.class));
    }
}
