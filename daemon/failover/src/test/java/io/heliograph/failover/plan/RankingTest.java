package io.heliograph.failover.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Master;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.command.failover.RoleState;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.Tenure;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The order of two replicas of a dead master. By their addresses alone, the far one would come first. */
class RankingTest {

    private static final HostPort MASTER = HostPort.parse("db1:3306");
    private static final HostPort FAR = HostPort.parse("db2:3306");
    private static final HostPort NEAR = HostPort.parse("db3:3306");
    private static final Map<HostPort, String> DECLARED = Map.of(MASTER, "dc1", NEAR, "dc1", FAR, "dc2");

    private final Map<HostPort, ProbeResult> view =
            new HashMap<>(Map.of(FAR, replica("8.0.33", 100, 0), NEAR, replica("8.0.33", 100, 0)));

    private static ProbeResult replica(String version, int transactions, int lagSeconds) {
        return replica(Map.of("version", version), transactions, lagSeconds);
    }

    private static ProbeResult replica(Map<String, String> settings, int transactions, int lagSeconds) {
        GtidSet gtids = GtidSet.parse("one:1-" + transactions);
        ServerStatus.Source source =
                new ServerStatus.Source("one", "db1", 3306, false, true, true, lagSeconds, gtids, "", null, false);
        return ProbeResult.reachable(false, MASTER, false)
                .withStatus(new ServerStatus(
                        "",
                        "",
                        0,
                        0,
                        gtids,
                        GtidSet.NONE,
                        "",
                        0,
                        false,
                        List.of(source),
                        List.of(),
                        List.of(),
                        List.of(),
                        Map.of(),
                        null,
                        settings));
    }

    /** The best replica, and the reason. */
    private String best(Map<HostPort, String> dataCentres, HostPort... preferred) {
        Monitoring monitoring = new Monitoring(
                Monitoring.Kind.MYSQL,
                List.of(MASTER, FAR, NEAR),
                new Placement(dataCentres, List.of(preferred), false),
                List.of(),
                List.of(),
                RoleState.NONE,
                0);
        Ranking ranking = new Ranking(
                new RegisteredCluster(
                        "orders",
                        MASTER,
                        "mysql/master",
                        new Master(MASTER, "", ""),
                        Revision.NONE,
                        0,
                        monitoring,
                        FailoverPolicy.NONE,
                        null,
                        FailoverRestrictions.NONE,
                        false,
                        Tenure.NONE),
                ClusterView.of(ClusterView.Basis.LOCKED_READS, monitoring.servers(), view));
        HostPort best = ranking.best(List.of(FAR, NEAR)).orElseThrow();
        return best + ": " + ranking.reason(best, List.of(FAR, NEAR));
    }

    @Test
    void when_no_server_is_preferred_then_one_in_the_data_centre_of_the_master_ranks_first() {
        assertThat(best(DECLARED)).isEqualTo("db3:3306: in the data centre of the master");
    }

    @Test
    void when_no_data_centre_is_declared_then_the_most_advanced_replica_ranks_first() {
        view.put(NEAR, replica("8.0.33", 101, 0));
        assertThat(best(Map.of())).isEqualTo("db3:3306: no other candidate is more up to date");
    }

    @Test
    void when_a_server_is_preferred_then_its_data_centre_does_not_matter() {
        assertThat(best(DECLARED, FAR)).isEqualTo("db2:3306: preferred");
    }

    @Test
    void when_the_preferred_server_lags_then_the_other_one_ranks_first() {
        view.put(FAR, replica("8.0.33", 100, 2));
        assertThat(best(Map.of(), FAR)).isEqualTo("db3:3306: the next candidate lags");
        assertThat(best(DECLARED, FAR)).isEqualTo("db3:3306: the next candidate lags");
    }

    @Test
    void when_the_other_replica_could_not_replicate_from_the_preferred_one_then_the_older_version_ranks_first() {
        view.put(FAR, replica("8.4.2", 101, 0));
        assertThat(best(Map.of(), FAR)).isEqualTo("db3:3306: the other servers can replicate from its version");
    }

    @Test
    void when_the_other_replica_requires_tls_that_the_preferred_one_lacks_then_the_other_ranks_first() {
        view.put(FAR, replica(Map.of("version", "8.0.33", SourceTls.NOT_OFFERED, "1"), 100, 0));
        assertThat(best(Map.of(), FAR)).isEqualTo("db2:3306: preferred");

        view.put(NEAR, replica(Map.of("version", "8.0.33", "source_tls.ssl", "Yes"), 100, 0));

        assertThat(best(Map.of(), FAR)).isEqualTo("db3:3306: it offers the TLS that the replicas require");
    }
}
