package io.heliograph.failover.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Master;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.Source;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates.Candidate;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.Tenure;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class CandidatesTest {

    private static final HostPort MASTER = HostPort.parse("db1:3306");
    private static final HostPort REPLICA = HostPort.parse("db2:3306");
    private static final HostPort OTHER = HostPort.parse("db3:3306");
    private static final String WRITTEN = "one:1-100";

    private final Map<HostPort, ProbeResult> view = new HashMap<>(Map.of(
            MASTER,
            ProbeResult.reachable(true, null, false).withStatus(ServerStatus.of("one", "a", GtidSet.parse(WRITTEN))),
            REPLICA,
            replica("two", WRITTEN, 0),
            OTHER,
            replica("three", WRITTEN, 0)));

    private static ProbeResult replica(String id, String transactions, int lagSeconds) {
        Source source = new Source(
                "one", "db1", 3306, true, true, true, lagSeconds, GtidSet.parse(transactions), "", null, false);
        return ProbeResult.reachable(false, MASTER, true)
                .withStatus(
                        ServerStatus.of(id, "b", GtidSet.parse(transactions)).with(false, List.of(source)));
    }

    private Candidate evaluate(List<HostPort> noPromote) {
        RegisteredCluster cluster = new RegisteredCluster(
                "orders",
                MASTER,
                "mysql/master",
                new Master(MASTER, "", ""),
                Revision.NONE,
                0,
                new Monitoring(Monitoring.Kind.MYSQL, List.of(MASTER, REPLICA, OTHER), List.of()),
                FailoverPolicy.manual(noPromote),
                null,
                FailoverRestrictions.NONE,
                false,
                Tenure.NONE);
        Candidates candidates = Candidates.forSwitchover(
                cluster, Divergence.withErrantTransactions(cluster, Replicas.view(cluster, view)), 0);
        assertThat(candidates.eligible()).as("the other replica").contains(OTHER);
        return candidates.get(REPLICA).orElseThrow();
    }

    private void expect(UnaryOperator<ProbeResult> change, String blocker, Condition condition) {
        view.computeIfPresent(REPLICA, (server, at) -> change.apply(at));
        Candidate replica = evaluate(List.of());
        assertThat(replica.isEligible()).isFalse();
        assertThat(replica.message()).startsWith("db2:3306 ").contains(blocker);
        assertThat(replica.condition()).isEqualTo(condition);
    }

    @Test
    void when_a_replica_has_all_data_then_it_is_eligible() {
        assertThat(evaluate(List.of())).isEqualTo(new Candidate(REPLICA, List.of(), Condition.NONE));
    }

    @Test
    void when_a_replica_is_marked_no_promote_then_it_is_blocked() {
        assertThat(evaluate(List.of(REPLICA)).blocker()).contains("--no-promote");
    }

    @Test
    void when_a_replica_does_not_respond_then_it_is_blocked() {
        expect(
                at -> ProbeResult.without(ProbeResult.State.UNREACHABLE, "Connection refused"),
                "does not respond: Connection refused",
                Condition.DEAD_REPLICA);
    }

    @Test
    void when_a_replica_has_the_id_of_another_one_then_it_is_blocked() {
        view.put(OTHER, replica("three", WRITTEN, 0));
        view.put(HostPort.parse("db4:3306"), replica("two", WRITTEN, 0));
        expect(at -> at, "has the same server_id or server_uuid as db4:3306", Condition.UNMET_PREREQUISITE);
    }

    @Test
    void when_a_replica_has_the_data_of_another_cluster_then_it_is_blocked() {
        expect(at -> replica("two", "stranger:1-9", 0), "data of another cluster", Condition.ERRANT_TRANSACTIONS);
    }

    @Test
    void when_a_replica_does_not_replicate_from_the_master_then_it_is_blocked() {
        expect(
                at -> ProbeResult.reachable(false, null, false)
                        .withStatus(at.server().with(false, List.of())),
                "does not replicate from db1:3306",
                Condition.REPLICATION_STOPPED);
    }

    @Test
    void when_the_applier_has_stopped_then_it_is_blocked() {
        Source stopped = new Source("one", "db1", 3306, false, true, false, -1, GtidSet.NONE, "", null, false);
        expect(
                at -> ProbeResult.reachable(false, MASTER, false)
                        .withStatus(at.server().with(false, List.of(stopped))),
                "replication has stopped",
                Condition.REPLICATION_STOPPED);
    }

    /** A backup may have stopped it, and it may have the last writes. */
    @Test
    void when_the_master_is_dead_then_a_replica_with_a_stopped_applier_is_eligible() {
        Source stopped =
                new Source("one", "db1", 3306, false, true, false, -1, GtidSet.parse(WRITTEN), "", null, false);
        view.computeIfPresent(
                REPLICA,
                (server, at) -> ProbeResult.reachable(false, MASTER, false)
                        .withStatus(at.server().with(false, List.of(stopped))));
        assertThat(evaluate(List.of()).isEligible()).isFalse();
        view.remove(MASTER);
        assertThat(evaluate(List.of()).isEligible()).isTrue();
    }

    @Test
    void when_a_replica_has_errant_transactions_then_it_is_blocked() {
        expect(
                at -> replica("two", WRITTEN + ",two:1-3", 0),
                "errant transactions: two:1-3",
                Condition.ERRANT_TRANSACTIONS);
    }

    @Test
    void when_a_replica_lags_then_it_is_blocked_and_above_a_minute_that_is_a_condition() {
        expect(at -> replica("two", WRITTEN, 30), "is 30 s behind", Condition.NONE);
        expect(at -> replica("two", WRITTEN, 90), "is 90 s behind", Condition.REPLICA_LAGGING);
    }

    /** The condition must not wait until the master dies. */
    @Test
    void when_a_setting_would_delay_an_automatic_failover_then_that_is_a_condition() {
        ServerStatus slow = new ServerStatus(
                "two",
                "b",
                0,
                0,
                GtidSet.parse(WRITTEN),
                GtidSet.NONE,
                "",
                -1,
                false,
                view.get(REPLICA).server().sources(),
                List.of(),
                List.of(),
                List.of("waits 60 s"),
                Map.of(),
                null,
                Map.of());
        view.computeIfPresent(REPLICA, (server, at) -> at.withStatus(slow));
        FailoverPolicy automatic = FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 0), List.of());
        for (FailoverPolicy policy : List.of(FailoverPolicy.NONE, automatic)) {
            RegisteredCluster cluster = new RegisteredCluster(
                    "orders",
                    MASTER,
                    "mysql/master",
                    new Master(MASTER, "", ""),
                    Revision.NONE,
                    0,
                    new Monitoring(Monitoring.Kind.MYSQL, List.of(MASTER, REPLICA, OTHER), List.of()),
                    policy,
                    null,
                    FailoverRestrictions.NONE,
                    false,
                    Tenure.NONE);
            assertThat(Candidates.forSwitchover(cluster, Replicas.view(cluster, view), 0)
                            .hasFaults())
                    .isEqualTo(policy.isAutomatic());
        }
    }
}
