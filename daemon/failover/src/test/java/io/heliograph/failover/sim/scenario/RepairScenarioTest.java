package io.heliograph.failover.sim.scenario;

import static io.heliograph.failover.sim.SimServer.MARIADB;
import static io.heliograph.failover.sim.SimServer.MYSQL;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Verdict;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.UnsafeText;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.roles.ErrantRepair;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.fsm.RegisteredCluster;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code heliograph unsafe accept-data} for a replica that has committed errant transactions. */
@Tag("ha")
@Tag("simulation")
class RepairScenarioTest extends Scenario {

    private static final String STRICT = "strict";

    private void startIdle(String kind, int servers) {
        start(Setup.semiSync(kind.equals(STRICT) ? MARIADB : kind, servers));
        sim.applications.isIdle = true;
        sim.run(1_000);
        sim.servers.all().forEach(each -> each.isGtidStrict = kind.equals(STRICT));
    }

    private void diverge(SimServer replica, int transactions) {
        IntStream.range(0, transactions).forEach(i -> replica.flushPrivileges());
        sim.expect(replica + " is diverged", 12_000, () -> stateOf(replica).isDiverged());
    }

    private void accept(SimServer replica) {
        heliograph("unsafe accept-data orders " + replica.address());
        assertThat(stateOf(replica).awaitsRepair()).isTrue();
    }

    private void expectRepaired(SimServer replica) {
        BooleanSupplier isRepaired = () -> stateOf(replica).verdict().equals(Verdict.CONSISTENT);
        sim.expect(replica + " is repaired", 40_000, isRepaired);
        sim.expectAlways(replica + " stays consistent", 8_000, isRepaired);
        assertThat(replica.replicatesFrom(sim.master())).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, STRICT, MYSQL})
    void when_the_operator_follows_the_advice_then_two_failovers_succeed(String kind) {
        startIdle(kind, 3);
        for (SimServer replica : List.of(db2, last)) {
            diverge(replica, 1);
            sim.run(3_000);
            assertThat(awaitText(Condition.ERRANT_TRANSACTIONS, 5_000))
                    .contains("rebuild orders " + replica.address(), "accept-data orders " + replica.address())
                    .doesNotContainPattern("0-\\d:1-");
            accept(replica);
            expectRepaired(replica);
        }
        sim.applications.isIdle = false;
        db1.kill();
        expectFailover();
        SimServer other = sim.master() == db2 ? last : db2;
        expectProtectionBy(other);
        heliograph("acknowledge orders");
        sim.run(3_000);
        sim.master().kill();
        expectMaster(other);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, STRICT, MYSQL})
    void when_anything_crashes_during_a_repair_then_it_still_completes(String kind) {
        List<Runnable> crashes = List.of(() -> sim.leader().restart(), () -> db1.kill(), () -> {
            db2.kill();
            db2.restart(true);
        });
        for (Runnable crash : crashes) {
            for (int millis = 1; millis < 2_000; millis *= 3) {
                startIdle(kind, 4);
                sim.operator.prefer(last);
                diverge(db2, 25);
                accept(db2);
                sim.run(millis);
                crash.run();
                sim.run(10_000);
                if (sim.master() != db2) {
                    expectRepaired(db2);
                }
                assertThat(stateOf(sim.db(3)).isDiverged()).isFalse();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_replica_commits_again_then_the_repair_is_cancelled(String kind) {
        startIdle(kind, 3);
        diverge(db2, 1);
        accept(db2);
        db2.writeAsAdmin(transaction -> {});
        sim.expectAlways("db2 stays diverged", 10_000, () -> stateOf(db2).isDiverged());
        assertThat(stateOf(db2).awaitsRepair()).isFalse();
        assertThat(db1.status().executed().contains(db2.status().everOriginated()))
                .isFalse();
    }

    @Test
    void when_a_replica_was_away_during_the_repair_then_the_empty_transactions_are_not_suspect() {
        startIdle(MYSQL, 4);
        last.kill();
        diverge(db2, 1);
        accept(db2);
        expectRepaired(db2);
        last.restart(true);
        expectRepaired(last);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, STRICT, MYSQL})
    void when_the_cluster_is_paused_and_has_no_automatic_failover_then_the_repair_runs(String kind) {
        startIdle(kind, 3);
        sim.operator.configure(each -> each.withPolicy(FailoverPolicy.manual(List.of())));
        sim.operator.pause(null, HOUR);
        sim.run(5_000);
        db2.flushPrivileges();
        accept(db2);
        expectRepaired(db2);
        assertThat(new ErrantRepair(sim.cluster(), sim.operator.read(), db2.address()).isNeeded())
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replaced_master_has_diverged_then_no_repair_is_offered(String version) {
        startWithDb2AsMaster(Setup.semiSync(version, 3));
        db1.restart(true);
        diverge(db1, 1);
        assertThat(awaitText(Condition.ERRANT_TRANSACTIONS, 5_000)).doesNotContain("accept-data");
        assertThat(new ErrantRepair(sim.cluster(), sim.operator.read(), db1.address()).blocker())
                .contains(UnsafeText.IS_REPLACED);
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '"',
            value = {
                "uuid-2, uuid-2:1-9, true",
                "uuid-2, uuid-3:1, false",
                "uuid-3, uuid-3:1, false",
                "UUID-3, UUID-3:1, false",
                "uuid-2, uuid-2:1-9223372036854775806, false",
                "uuid-2, uuid-2:a';:1, false"
            })
    void when_a_replica_forges_its_gtids_then_the_master_commits_none(String id, String gtids, boolean isRepairable) {
        startIdle(MYSQL, 3);
        ServerStatus real = last.status();
        ServerStatus forged = ServerStatus.of(id, "1", real.position().union(GtidSet.parse(gtids)))
                .with(false, real.sources());
        ClusterView view = sim.operator
                .read()
                .map((server, read) -> server.equals(db2.address()) ? read.withStatus(forged) : read);
        assertThat(new ErrantRepair(sim.cluster(), view, db2.address())
                        .blocker()
                        .isEmpty())
                .isEqualTo(isRepairable);
    }

    @Test
    void when_a_replica_has_an_empty_transaction_before_the_master_lists_it_then_it_has_not_diverged() {
        startIdle(MYSQL, 3);
        diverge(db2, 1);
        accept(db2);
        RegisteredCluster repairing = sim.cluster();
        ServerStatus before = db1.status();
        expectRepaired(db2);
        ClusterView view = sim.operator
                .read()
                .map((server, read) -> server.equals(db1.address()) ? read.withStatus(before) : read);

        assertThat(Divergence.of(repairing, view).verdictOf(last.address())).isEqualTo(Verdict.CONSISTENT);
    }

    @Test
    void when_the_group_is_restored_then_no_repair_continues() {
        startIdle(MYSQL, 3);
        diverge(db2, 1);
        accept(db2);

        assertThat(sim.cluster().roles().restored().of(db2.address()))
                .matches(its -> its.isDiverged() && !its.awaitsRepair());
    }

    @Test
    void when_a_strict_replica_has_missed_the_repair_and_the_failover_then_the_advice_names_the_mode() {
        startIdle(STRICT, 3);
        last.kill();
        diverge(db2, 1);
        assertThat(new ErrantRepair(sim.cluster(), sim.operator.read(), db2.address()).exposedReplicas())
                .containsExactly(last.address());
        accept(db2);
        expectRepaired(db2);
        db1.kill();
        sim.applications.isIdle = false;
        expectMaster(db2);

        last.restart(true);

        sim.expect(
                "the advice",
                20_000,
                () -> sim.status().conditions().stream()
                        .anyMatch(each -> each.remedy().equals(Advice.applyOutOfOrder("orders", last.address()))));
    }
}
