package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.MissingSchemas;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Rebuild.Phase;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.Tables;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Servers whose GTID sets are equal, although their schemas or tables are not. */
@Tag("ha")
@Tag("simulation")
class SchemaScenarioTest extends Scenario {
    private static final Tables.Engine MYISAM = new Tables.Engine("MyISAM", List.of("shop.rates"), 1);
    private static final Tables.Engine MEMORY = new Tables.Engine("MEMORY", List.of("shop.cache"), 1);

    private static Setup servers(String version, int count) {
        return Setup.semiSync(version, count).timing(1_400, 0).rebuild();
    }

    /** Leaves db2 as the master, and db1 cut off with errant transactions. Returns what brings db1 back. */
    private Runnable startAfterFailover(Setup setup) {
        start(setup);
        sim.operator.prefer(db2);
        Runnable heal = sim.network.isolate(List.of(Network.host(db1)));
        db1.write();
        expectMaster(db2, 15_000);
        expectCompletion();
        sim.run(3_000);
        return heal;
    }

    private void startWithErrantOldMaster(Setup setup) {
        startAfterFailover(setup).run();
        sim.expect("db1 cannot rejoin", 8_000, () -> stateOf(db1).isDiverged());
    }

    private void expectRefusal(String command, Kind kind, String text) {
        assertThat(sim.operator.run("heliograph " + command)).isFalse();
        assertThat(sim.operator.refusal)
                .anyMatch(each -> each.kind() == kind && each.message().contains(text));
    }

    private Rebuild expectRebuild(SimServer server, Phase phase) {
        Supplier<Rebuild> rebuild =
                () -> sim.cluster().roles().of(server.address()).rebuild();
        sim.expect(
                server + " is " + phase,
                40_000,
                () -> rebuild.get() != null && rebuild.get().phase() == phase);
        return rebuild.get();
    }

    private void expectFailureBeforeErasure(String cause) {
        assertThat(expectRebuild(db1, Phase.FAILED).lastStep().text()).contains(cause);
        sim.expectAlways("db1 keeps its data", 30_000, () -> !stateOf(db1).isIncomplete());
    }

    private MissingSchemas missingOn(SimServer server) {
        return sim.cluster().roles().of(server.address()).missingSchemas();
    }

    private void restart(SimServer server) {
        server.kill();
        sim.run(1_000);
        server.restart(false);
    }

    private void restoreWithoutSchema(SimServer server) {
        sim.catalogs.unlogged(server).remove("shop");
        restart(server);
        assertThat(awaitText(Condition.MISSING_SCHEMAS, 90_000))
                .contains(server.address().toString(), "shop");
    }

    private void expectComparison(SimServer server) {
        sim.expect(
                server + " is compared",
                90_000,
                () -> missingOn(server).runId().equals(server.status().runId()));
    }

    private void changeLeader() {
        SimNode old = sim.leader();
        old.kill();
        sim.expect("another leader", 10_000, () -> sim.log.leader() != null && sim.log.leader() != old);
        old.start();
        sim.run(3_000);
    }

    // ---- rebuilds

    @Test
    void when_a_donor_has_myisam_or_hidden_tables_then_only_another_donor_is_cloned() {
        startWithErrantOldMaster(servers(MYSQL, 4));
        sim.catalogs.engines(sim.db(3)).add(MYISAM);
        sim.catalogs.engines(last).add(MEMORY);
        sim.catalogs.hidden.add(db2);

        expectRefusal("rebuild orders db1:3306 --donor db3:3306", Kind.UNCLONEABLE_TABLES, "shop.rates");
        expectRefusal("rebuild orders db1:3306 --donor db2:3306", Kind.UNCLONEABLE_TABLES, "grant");
        heliograph("rebuild orders db1:3306");

        assertThat(expectRebuild(db1, Phase.COMPLETED).plan().donor()).isEqualTo(last.address());
    }

    @Test
    void when_the_hook_copies_then_neither_myisam_tables_nor_a_missing_grant_block_the_operator() {
        startWithErrantOldMaster(servers(MARIADB, 3));
        sim.catalogs.engines(last).add(MYISAM);
        sim.catalogs.hidden.add(db1);
        heliograph("rebuild orders db1:3306");
        expectRebuild(db1, Phase.COMPLETED);
    }

    @Test
    void when_an_automatic_rebuild_must_change_to_a_donor_with_myisam_tables_then_it_erases_nothing() {
        Runnable heal = startAfterFailover(servers(MYSQL, 4).autoRebuild());
        sim.catalogs.engines(sim.db(3)).add(MYISAM);
        sim.rebuilds.saveMillis = 5_000;
        heal.run();
        assertThat(expectRebuild(db1, Phase.SAVING).plan().donor()).isEqualTo(last.address());
        last.kill();
        expectFailureBeforeErasure("shop.rates");
    }

    @Test
    void when_the_donor_gets_a_myisam_table_during_the_clone_then_the_copy_stays_out_of_service() {
        startWithErrantOldMaster(servers(MYSQL, 3));
        heliograph("rebuild orders db1:3306");
        sim.expect("the erasure", 20_000, () -> sim.rebuilds.isCopying(db1));
        sim.catalogs.engines(last).add(MYISAM);

        assertThat(expectRebuild(db1, Phase.FAILED).lastStep().text()).contains("shop.rates");
        assertThat(stateOf(db1).isIncomplete()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_only_the_old_master_has_a_schema_then_only_the_operator_can_discard_it(String version) {
        Runnable heal = startAfterFailover(servers(version, 3).autoRebuild());
        sim.catalogs.unlogged(db1).add("reports");
        heal.run();
        expectFailureBeforeErasure("reports");
        expectRefusal("rebuild orders db1:3306 --discard-errant", Kind.UNIQUE_SCHEMAS, "reports");

        heliograph("rebuild orders db1:3306 --discard-schema reports");
        changeLeader();
        expectRebuild(db1, Phase.COMPLETED);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_schemas_of_the_old_master_are_hidden_then_it_is_not_rebuilt_automatically(String version) {
        Runnable heal = startAfterFailover(servers(version, 3).autoRebuild());
        sim.catalogs.hidden.add(db1);
        heal.run();
        expectFailureBeforeErasure("grant show databases");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_another_schema_appears_just_before_the_erasure_then_it_is_not_discarded(String version) {
        startWithErrantOldMaster(servers(version, 3));
        sim.catalogs.unlogged(db1).add("reports");
        heliograph("rebuild orders db1:3306 --discard-schema reports");
        expectRebuild(db1, Phase.SAVING);
        sim.catalogs.unlogged(db1).add("rescued");
        expectFailureBeforeErasure("rescued");
    }

    // ---- missing schemas

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_lacks_a_schema_then_it_sends_acks_but_is_excluded_until_that_is_accepted(String version) {
        startWithErrantOldMaster(servers(version, 3));
        restoreWithoutSchema(last);
        expectProtectionBy(last);
        sim.catalogs.hidden.add(last); // the next leader has only the log
        changeLeader();
        assertThat(blocker().message()).startsWith("no replica can be promoted");
        expectRefusal("switchover orders --candidate db3:3306", Kind.MISSING_SCHEMAS, "shop");
        expectRefusal("rebuild orders db1:3306 --donor db3:3306", Kind.NO_DONOR, "shop");

        heliograph("unsafe accept-data orders db3:3306");
        sim.catalogs.hidden.clear();
        changeLeader();
        restart(last);
        expectComparison(last);
        assertThat(missingOn(last).excludesServer()).isFalse();

        sim.catalogs.unlogged(db2).add("billing");
        restart(last);
        assertThat(awaitText(Condition.MISSING_SCHEMAS, 90_000)).contains("billing");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_only_an_excluded_replica_has_the_last_writes_then_a_failover_fetches_them_and_lists_nothing(
            String version) {
        start(servers(version, 3));
        restoreWithoutSchema(db2);
        expectProtectionBy(db2);
        cutFromMaster(last);
        db1.write();
        sim.run(500);
        db1.kill();
        sim.expect("the failover", 15_000, () -> sim.cluster().isReparenting());
        int reads = sim.catalogs.reads;
        expectMaster(last, 20_000);
        assertThat(sim.catalogs.reads).isEqualTo(reads);
        assertThat(missingOn(db2).excludesServer()).isTrue();
    }

    @Test
    void when_the_only_replica_is_excluded_then_only_a_forced_failover_promotes_it() {
        start(servers(MYSQL, 2));
        restoreWithoutSchema(db2);
        expectProtectionBy(db2);
        db1.kill();
        expectNoPromotion(15_000);
        heliograph("failover orders --candidate db2:3306 --force");
        expectMaster(db2, 20_000);
        assertThat(steps(Step.Type.DATA_LOSS)).contains("shop");
    }

    @Test
    void when_a_partial_dump_is_loaded_during_a_pause_and_maintenance_then_the_replica_is_excluded_until_its_repair() {
        startAfterFailover(servers(MARIADB, 4));
        expectComparison(last);
        sim.operator.pause(null, HOUR);
        sim.operator.pause(last, HOUR);
        last.stopReplication();
        sim.catalogs.unlogged(last).remove("shop");
        sim.run(10_000);
        last.startReplication();
        assertThat(awaitText(Condition.MISSING_SCHEMAS, 90_000)).contains("shop");

        sim.catalogs.unlogged(last).add("shop");
        sim.expect("the exclusion ends", 30_000, () -> !sim.status().has(Condition.MISSING_SCHEMAS));
    }

    @Test
    void when_a_rebuild_copies_an_accepted_replica_then_the_copy_is_excluded() {
        startWithErrantOldMaster(servers(MYSQL, 3));
        restoreWithoutSchema(last);
        heliograph("unsafe accept-data orders db3:3306");
        heliograph("rebuild orders db1:3306 --donor db3:3306");
        expectRebuild(db1, Phase.COMPLETED);
        assertThat(awaitText(Condition.MISSING_SCHEMAS, 90_000)).contains("db1:3306", "shop");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_schema_is_created_and_dropped_between_the_listings_then_no_replica_is_excluded(String version) {
        start(servers(version, 3));
        last.setApplierBlocked(true);
        sim.catalogs.runDdl(db1, "tenant", true);
        restart(last);
        last.setApplierBlocked(true);
        sim.expectAlways("lag is no fault", 15_000, () -> missingOn(last).count() == 0);

        sim.catalogs.runDdl(db1, "tenant", false);
        sim.run(500);
        int reads = sim.catalogs.reads;
        last.setApplierBlocked(false);
        sim.catalogs.afterListing = () -> {
            if (sim.catalogs.reads == reads + 1) {
                sim.catalogs.runDdl(db1, "tenant", true);
            }
        };
        expectComparison(last);
        assertThat(missingOn(last).names()).isEmpty();
    }

    @Test
    void when_the_master_lists_a_schema_that_it_has_not_logged_yet_then_no_replica_is_excluded() {
        start(servers(MARIADB, 3));
        sim.catalogs.isDdlRunning = true;
        sim.catalogs.unlogged(db1).add("tenant");
        restart(last);
        sim.run(15_000);
        sim.catalogs.runDdl(db1, "tenant", true);
        sim.catalogs.isDdlRunning = false;
        expectComparison(last);
        assertThat(missingOn(last).names()).isEmpty();
    }
}
