package io.heliograph.failover.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Master;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.Source;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.Tenure;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A chain: {@code db3} replicates from {@code db2}, and that from the master. */
class ReadTrafficTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final HostPort DB3 = HostPort.parse("db3:3306");
    private static final GtidSet WRITTEN = GtidSet.parse("one:1-100");
    private static final long MAINTENANCE_UNTIL = 1_000;

    private final Map<HostPort, ProbeResult> view = new HashMap<>(Map.of(
            DB1, ProbeResult.reachable(true, null, false).withStatus(ServerStatus.of("one", "a", WRITTEN)),
            DB2, replica("two", DB1, WRITTEN, true, 5),
            DB3, replica("three", DB2, WRITTEN, true, 0)));

    private static ProbeResult replica(String id, HostPort from, GtidSet gtids, boolean isApplying, int lagSeconds) {
        Source source =
                new Source("", from.host(), from.port(), true, true, isApplying, lagSeconds, WRITTEN, "", null, false);
        return ProbeResult.reachable(false, from, true)
                .withStatus(ServerStatus.of(id, "b", gtids).with(false, List.of(source)));
    }

    private String problem(HostPort server, long millis) {
        RegisteredCluster cluster = new RegisteredCluster(
                "orders",
                DB1,
                "mysql/master",
                new Master(DB1, "", ""),
                Revision.NONE,
                0,
                new Monitoring(Monitoring.Kind.MYSQL, List.of(DB1, DB2, DB3), List.of()),
                FailoverPolicy.manual(List.of(DB2)),
                null,
                new FailoverRestrictions(
                        List.of(new FailoverRestrictions.Pause(DB2, MAINTENANCE_UNTIL, "", "")), 0, null, 0),
                false,
                Tenure.NONE);
        return new ReadTraffic(cluster, Replicas.view(cluster, view), millis)
                .judge(Set.of(), 5_000)
                .get(server)
                .problem();
    }

    @Test
    void when_the_chain_is_within_the_lag_then_only_the_master_and_a_server_in_maintenance_get_no_reads() {
        assertThat(problem(DB1, 0)).isEqualTo("db1:3306 is the master");
        assertThat(problem(DB2, 0)).startsWith("db2:3306 is in maintenance");
        assertThat(problem(DB3, 0)).isEmpty();
        assertThat(problem(DB2, MAINTENANCE_UNTIL)).isEmpty();
    }

    static Stream<Arguments> faults() {
        ProbeResult healthy = replica("two", DB1, WRITTEN, true, 0);
        return Stream.of(
                Arguments.of(replica("two", DB1, WRITTEN, true, 6), "is 6 s behind"),
                Arguments.of(replica("two", DB1, WRITTEN, true, -1), "has an unknown replication lag"),
                Arguments.of(replica("two", DB1, WRITTEN, false, 0), "does not replicate"),
                Arguments.of(
                        ProbeResult.reachable(false, DB1, false).withStatus(healthy.server()), "does not replicate"),
                Arguments.of(ProbeResult.reachable(true, null, false), "does not replicate"),
                Arguments.of(
                        replica("two", DB1, GtidSet.parse("one:1-100,two:1"), true, 0),
                        "has errant or skipped transactions"),
                Arguments.of(healthy.withAge(10_001), "has not been probed recently"),
                Arguments.of(ProbeResult.NOT_PROBED, "has not been probed recently"),
                Arguments.of(
                        ProbeResult.without(ProbeResult.State.UNREACHABLE, "refused"), "fails its probe: refused"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("faults")
    void when_a_replica_has_a_fault_then_neither_it_nor_its_replica_gets_reads(ProbeResult probe, String problem) {
        view.put(DB2, probe);
        assertThat(problem(DB2, MAINTENANCE_UNTIL)).isEqualTo("db2:3306 " + problem);
        assertThat(problem(DB3, MAINTENANCE_UNTIL)).isEqualTo("its source db2:3306 " + problem);
    }

    @Test
    void when_the_chain_does_not_lead_to_the_master_then_it_gets_no_reads() {
        view.put(DB2, replica("two", DB3, WRITTEN, true, 0));
        assertThat(problem(DB3, 0)).contains("does not replicate from the master");
        view.put(DB2, replica("two", HostPort.parse("db9:3306"), WRITTEN, true, 0));
        assertThat(problem(DB3, 0)).contains("does not replicate from the master");
    }
}
