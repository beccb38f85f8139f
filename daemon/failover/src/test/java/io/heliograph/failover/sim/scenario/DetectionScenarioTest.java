package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.Master;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServer.Backup;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.failover.sim.Simulation;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Promotions by other tools, which must be published. No hook is called unless the test does so. */
@Tag("ha")
class DetectionScenarioTest extends OtherToolsScenario {

    @Test
    void when_the_master_returns_empty_then_a_replica_that_is_promoted_later_is_published() {
        start(cluster(MYSQL, 3));
        await(100);
        tools.wipe(db(1));
        await(400);
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(2));
    }

    /** For example, it was moved to another host with a snapshot of its volume. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_promoted_server_is_restored_with_all_its_transactions_then_it_is_published(String version) {
        start(cluster(version, 3));
        loseMaster();
        tools.promote(db(2));
        await(5);
        db(2).kill();
        await(5);
        tools.restore(db(2), db(2).backUp());
        await(5);
        assertThat(sim.master()).isEqualTo(db(1));
        tools.repoint(db(3), db(2));
        expectPublished(db(2));
    }

    /** For example, it swaps until the OOM killer ends it. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_master_hangs_before_it_dies_then_the_promoted_replica_is_published(String version) {
        for (int size : new int[] {2, 3}) {
            start(cluster(version, size));
            await(LONG);
            tools.hide(db(1));
            await(15);
            db(1).kill();
            await(20);
            tools.promote(db(2));
            if (size > 2) {
                tools.repoint(db(3), db(2));
            }
            expectPublished(db(2));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_another_replica_has_always_been_writable_then_the_promoted_one_is_published(String version) {
        for (int source : new int[] {1, 2}) {
            startWithWritableReplica(version, 3);
            tools.repoint(db(3), db(source));
            await(100);
            loseMaster();
            tools.promote(db(2));
            expectPublished(db(2));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_read_only_is_never_set_then_the_source_of_the_old_master_is_published(String version) {
        startWithWritableReplica(version, 2);
        db(3).setWritable();
        tools.setIdle(db(3), true);
        await(100);
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        tools.repoint(db(1), db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_master_restarts_empty_and_a_replica_is_promoted_then_that_is_published(String version) {
        start(cluster(version, 2));
        tools.wipe(db(1));
        await(5);
        tools.promote(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_node_restarts_after_the_master_was_replaced_then_a_promoted_replica_is_published(String version) {
        start(cluster(version, 2));
        await(LONG);
        tools.wipe(db(1));
        await(5);
        sim.nodes.get(2).restart();
        await(5);
        tools.promote(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_replica_cannot_replicate_from_the_new_master_then_that_is_published(String version) {
        start(cluster(version, 3));
        loseMaster();
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        db(3).stopReplication();
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_all_replicas_are_repointed_to_a_server_without_the_last_transactions_then_that_is_published(
            String version) {
        start(cluster(version, 4));
        Runnable reveal = tools.hide(db(4));
        sim.nodes.forEach(SimNode::restart); // they have never seen it
        await(5);
        tools.acknowledge();
        await(LONG);
        sim.servers.all().forEach(SimServer::stopReplication);
        await(2);
        loseMaster();
        reveal.run();
        tools.promote(db(4));
        tools.repoint(db(2), db(4));
        tools.repoint(db(3), db(4));
        expectPublished(db(4));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_node_does_not_reach_the_old_master_which_has_a_replica_then_the_new_one_is_published(String version) {
        start(cluster(version, 3));
        hideFromOneNode(db(1));
        await(5);
        db(1).beginReadOnly();
        tools.promote(db(2));
        await(3);
        tools.repoint(db(1), db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_replica_is_promoted_and_keeps_its_dead_source_then_it_is_published(String version) {
        start(cluster(version, 3));
        loseMaster();
        tools.promoteWithSource(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_one_of_two_masters_dies_and_a_hook_reports_the_other_then_that_is_published(String version) {
        start(cluster(version, 2));
        tools.repoint(db(1), db(2));
        await(5);
        loseMaster();
        tools.promoteWithSource(db(2));
        tools.report(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_two_masters_are_writable_and_a_hook_reports_the_other_then_that_is_published(String version) {
        startWithWritableReplica(version, 2);
        tools.repoint(db(1), db(2));
        await(LONG);
        tools.promoteWithSource(db(2));
        tools.report(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_hook_reports_a_promoted_replica_that_still_replicates_from_the_old_master_then_it_is_published(
            String version) {
        start(cluster(version, 3));
        db(1).beginReadOnly();
        await(3);
        tools.promoteWithSource(db(2));
        tools.report(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_chain_loses_its_first_half_then_the_next_server_is_published(String version) {
        start(cluster(version, 4));
        tools.repoint(db(3), db(2));
        tools.repoint(db(4), db(3));
        await(LONG);
        db(1).kill();
        db(2).kill();
        await(5);
        tools.promote(db(3));
        expectPublished(db(3));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_replica_has_been_down_for_long_then_it_does_not_prevent_a_failover(String version) {
        start(cluster(version, 4));
        db(4).kill();
        await(100);
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        db(1).kill();
        expectPublished(db(2));
    }

    /** MySQL does not report how many replicas the old master has. */
    @ParameterizedTest
    @ValueSource(strings = {MARIADB, POSTGRESQL})
    void when_a_replica_is_down_for_months_then_the_others_can_replace_a_reachable_master(String version) {
        start(cluster(version, 4));
        db(4).kill();
        await(620);
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_two_masters_replicate_from_each_other_then_only_the_writable_one_is_published(String version) {
        start(cluster(version, 3));
        tools.repoint(db(1), db(2));
        await(LONG);
        for (int master = 2; master >= 1; master--) {
            db(3 - master).beginReadOnly();
            await(2);
            tools.promoteWithSource(db(master));
            expectPublished(db(master));
        }
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_standby_of_a_pair_is_promoted_while_the_master_recovers_then_it_is_published(String version) {
        start(cluster(version, 2));
        loseMaster();
        tools.promote(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_node_does_not_reach_the_promoted_replica_then_that_is_published(String version) {
        start(cluster(version, 2));
        hideFromOneNode(db(2));
        sim.nodes.get(2).restart();
        await(LONG);
        loseMaster();
        tools.promote(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_node_remembers_only_an_earlier_change_then_the_promoted_replica_is_published(String version) {
        start(cluster(version, 2));
        db(2).setWritable();
        await(5);
        db(2).beginReadOnly();
        await(LONG);
        hideFromOneNode(db(2));
        loseMaster();
        tools.promoteWithSource(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_node_does_not_reach_the_repointed_replica_then_the_new_master_is_published(String version) {
        start(cluster(version, 4));
        hideFromOneNode(db(3));
        sim.nodes.get(2).restart();
        await(LONG);
        loseMaster();
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(2));
    }

    /** MySQL replicates from an empty server without an error. */
    @ParameterizedTest
    @ValueSource(strings = MYSQL)
    void when_a_master_still_replicates_from_its_old_one_then_its_replicas_can_replace_it(String version) {
        start(cluster(version, 4));
        loseMaster();
        tools.promoteWithSource(db(2));
        tools.repoint(db(3), db(2));
        tools.repoint(db(4), db(2));
        tools.wipe(db(1));
        expectPublished(db(2));
        await(60);
        db(2).kill();
        await(5);
        tools.promote(db(3));
        tools.repoint(db(4), db(3));
        expectPublished(db(3));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_node_restarts_during_a_failover_then_the_new_master_is_published(String version) {
        start(cluster(version, 2));
        loseMaster();
        tools.promote(db(2));
        sim.nodes.get(0).restart();
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_the_old_master_of_a_pair_is_repointed_but_not_started_then_that_is_published(String version) {
        start(cluster(version, 2));
        db(1).beginReadOnly();
        await(3);
        tools.promote(db(2));
        tools.repoint(db(1), db(2));
        db(1).stopReplication();
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_an_old_master_is_repointed_but_not_started_then_that_is_published(String version) {
        start(cluster(version, 3));
        tools.repoint(db(3), db(2));
        await(15);
        db(1).beginReadOnly();
        await(3);
        tools.promote(db(2));
        tools.repoint(db(1), db(2));
        db(1).stopReplication();
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_replicas_are_repointed_before_a_planned_switchover_then_the_new_master_is_published(String version) {
        start(cluster(version, 3));
        tools.repoint(db(3), db(2));
        await(3);
        db(1).beginReadOnly();
        // MySQL does not report how many replicas the old master has: it must stay read-only
        await(version.equals(MYSQL) ? 6 : 3);
        tools.promote(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_an_old_copy_is_still_monitored_then_it_does_not_prevent_a_failover(String version) {
        start(cluster(version, 3));
        tools.detach(db(3));
        await(100);
        loseMaster();
        tools.promote(db(2));
        expectPublished(db(2));
    }

    /** No probe has seen the replica receive the master's last transactions, but it cannot have written them itself. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_both_servers_of_a_pair_restart_after_an_unseen_promotion_then_the_source_of_the_old_master_is_published(
            String version) {
        start(cluster(version, 2));
        await(62);
        Runnable reveal = tools.hide(db(2));
        await(5);
        db(1).beginReadOnly();
        await(5);
        db(1).kill();
        tools.promote(db(2));
        await(5);
        db(2).kill();
        tools.restart(db(2));
        db(1).restart(true);
        await(5);
        reveal.run();
        await(5);
        assertThat(sim.master()).isEqualTo(db(1));

        tools.attach(db(1), db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_both_servers_of_a_pair_restart_and_the_replica_is_promoted_then_it_is_published(String version) {
        start(cluster(version, 2));
        await(62);
        db(1).kill();
        db(2).kill();
        await(20);
        tools.restart(db(2));
        await(20);
        tools.promote(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_all_servers_restart_and_a_replica_is_promoted_and_another_repointed_then_it_is_published(String version) {
        start(cluster(version, 3));
        await(62);
        sim.servers.all().forEach(SimServer::kill);
        await(20);
        tools.restart(db(2));
        tools.restart(db(3));
        await(20);
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_both_servers_of_a_pair_restart_and_a_hook_reports_the_replica_then_it_is_published(String version) {
        start(cluster(version, 2));
        await(62);
        db(1).kill();
        db(2).kill();
        await(20);
        tools.restart(db(2));
        await(20);
        tools.promote(db(2));
        tools.report(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_replica_restarts_writable_and_a_hook_reports_it_then_it_is_published(String version) {
        start(cluster(version, 2));
        await(62);
        db(1).kill();
        db(2).kill();
        await(20);
        tools.restart(db(2));
        db(2).setWritable();
        await(20);
        tools.promote(db(2));
        tools.report(db(2));
        expectPublished(db(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_virtual_address_is_reassigned_to_the_promoted_replica_then_it_stays_published(String version) {
        for (int seconds : new int[] {0, 2, LONG}) {
            start(cluster(version, 3).virtualAddress().unmonitored(1));
            await(LONG);
            loseMaster();
            tools.promote(db(2));
            tools.repoint(db(3), db(2));
            await(seconds);
            sim.servers.reassignVirtualAddress(db(2));
            await(10);
            assertThat(sim.cluster().master().address()).as("after " + seconds).isEqualTo(SimServers.VIRTUAL);
            assertThat(sim.status().condition()).isEqualTo(Condition.NONE);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_virtual_address_follows_a_reported_promotion_then_it_is_published_again(String version) {
        start(cluster(version, 3).virtualAddress().unmonitored(1));
        await(LONG);
        loseMaster();
        tools.promote(db(2));
        tools.report(db(2));
        await(5);
        assertThat(sim.cluster().master().address()).isEqualTo(db(2).address());

        sim.servers.reassignVirtualAddress(db(2));
        await(10);
        assertThat(sim.cluster().master().address()).isEqualTo(SimServers.VIRTUAL);
    }

    @Test
    void when_a_servers_own_address_is_published_with_a_reason_then_the_virtual_address_does_not_return() {
        start(cluster(MARIADB, 3).virtualAddress().unmonitored(1));
        await(LONG);
        loseMaster();
        tools.promote(db(2));
        tools.promotions.onReported(db(2));
        sim.operator.commit(new Command.SetMaster(
                Simulation.ALIAS,
                Simulation.PREFIX,
                new Master(db(2).address(), "", ""),
                null,
                false,
                "the load balancer is retired",
                sim.leader().wallMillis(),
                0));

        sim.servers.reassignVirtualAddress(db(2));
        await(5);

        assertThat(sim.cluster().master().address()).isEqualTo(db(2).address());
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_server_behind_a_virtual_address_is_restarted_after_a_failover_then_the_address_stays(String version) {
        for (int seconds : new int[] {0, 1, 2, 5}) {
            start(cluster(version, 3).virtualAddress().unmonitored(1));
            await(LONG);
            loseMaster();
            tools.promote(db(2));
            tools.repoint(db(3), db(2));
            sim.servers.reassignVirtualAddress(db(2));
            await(seconds);
            db(2).kill();
            await(3);
            tools.restart(db(2));
            db(2).setWritable();
            await(LONG);
            assertThat(sim.cluster().master().address()).as("after " + seconds).isEqualTo(SimServers.VIRTUAL);
            assertThat(sim.status().condition()).as("after " + seconds).isEqualTo(Condition.NONE);
        }
    }

    /**
     * The server's own address has become its second address, after the virtual one, and so has no state of its own.
     */
    @Tag("ci")
    @Test
    void when_the_master_behind_a_virtual_address_returns_then_its_own_address_is_no_dead_replica() {
        start(cluster(MARIADB, 2).virtualAddress());
        loseMaster();
        assertThat(sim.status().has(Condition.DEAD_REPLICA)).isTrue();
        tools.restart(db(1));
        await(LONG);
        assertThat(sim.status().conditions()).isEmpty();
    }

    /** The copy's own transactions reuse the sequence numbers of those that it lacks. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_hook_reports_a_copy_that_has_written_more_than_the_master_then_it_is_not_published(String version) {
        start(cluster(version, 3));
        await(LONG);
        tools.detach(db(3));
        await(LONG);
        tools.setIdle(db(1), true);
        await(120);
        loseMaster();
        tools.report(db(3));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_virtual_address_leads_to_a_replica_by_mistake_then_it_stays_published(String version) {
        start(cluster(version, 3).virtualAddress());
        await(LONG);
        sim.servers.reassignVirtualAddress(db(2));
        await(LONG);
        assertThat(sim.cluster().master().address()).isEqualTo(SimServers.VIRTUAL);
    }

    /** It lacks what the master has written since, and no other server shows how much that is. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_replica_of_a_pair_was_stopped_for_minutes_then_an_operator_decides_whether_it_is_the_master(
            String version) {
        start(cluster(version, 2));
        await(LONG);
        db(2).stopReplication();
        await(120);
        loseMaster();
        tools.promote(db(2));
        expectPublished(db(1));
        assertThat(sim.status().condition()).isIn(Condition.UNCONFIRMED_MASTER, Condition.SPLIT_BRAIN);
    }

    /**
     * Its new timeline proves that it was promoted. The other databases cannot tell it from one that lost its source.
     */
    @ParameterizedTest
    @ValueSource(strings = POSTGRESQL)
    void when_the_replica_of_a_pair_is_restarted_for_its_promotion_then_it_is_published(String version) {
        start(cluster(version, 2));
        await(LONG);
        loseMaster();
        tools.restart(db(2));
        tools.promote(db(2));
        expectPublished(db(2));
    }

    /** For a change of the schema, or because the password of the replicas was changed. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_all_replicas_were_stopped_for_long_then_the_promoted_one_is_published(String version) {
        for (boolean isReported : new boolean[] {false, true}) {
            start(cluster(version, 3));
            await(LONG);
            tools.setIdle(db(1), true);
            db(2).stopReplication();
            db(3).stopReplication();
            await(600);
            loseMaster();
            tools.promote(db(2));
            tools.repoint(db(3), db(2));
            db(3).startReplication();
            if (isReported) {
                tools.report(db(2));
            }
            expectPublished(db(2));
        }
    }

    /** MySQL does not report how many replicas the old master has. */
    @ParameterizedTest
    @ValueSource(strings = {MARIADB, POSTGRESQL})
    void when_a_replica_is_down_then_the_others_can_replace_a_reachable_master(String version) {
        start(cluster(version, 4));
        await(LONG);
        db(4).kill();
        await(80);
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(2));
    }

    /** It was cloned as a virtual machine, for example. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_two_replicas_have_the_same_id_then_the_promoted_one_is_published(String version) {
        start(cluster(version, 4));
        db(3).restartWithIdOf(db(2));
        await(LONG);
        loseMaster();
        tools.promote(db(2));
        tools.repoint(db(4), db(2));
        expectPublished(db(2));
    }

    // ---- the data of a server

    @Test
    void when_the_servers_return_after_another_cluster_had_their_addresses_then_there_is_no_condition() {
        start(cluster(POSTGRESQL, 3));
        List<Runnable> returns = sim.servers.all().stream().map(tools::save).toList();
        tools.startOtherCluster(db(3));
        await(10);
        returns.forEach(Runnable::run);
        await(10);
        assertThat(sim.status().conditions()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_rebuilt_server_is_the_master_again_then_a_restart_is_no_condition(String version) {
        start(cluster(version, 2));
        for (int round = 0; round < 4; round++) {
            SimServer old = db(1 + round % 2);
            SimServer next = db(2 - round % 2);
            old.kill();
            await(5);
            tools.promote(next);
            expectPublished(next);
            rebuild(old, next);
            await(LONG);
            assertThat(sim.status().condition()).as("rebuilt " + round).isEqualTo(Condition.NONE);
            next.kill();
            await(5);
            tools.restart(next);
            await(LONG);
            assertThat(sim.status().condition()).as("restarted " + round).isEqualTo(Condition.NONE);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_an_operator_has_acknowledged_a_backup_then_a_restart_is_no_condition(String version) {
        start(cluster(version, 2));
        Backup backup = db(1).backUp();
        await(LONG);
        tools.restore(db(1), reinstalled(backup));
        await(10);
        rebuild(db(2), db(1));
        assertThat(sim.status().condition()).isEqualTo(Condition.DATA_CHANGED);
        tools.acknowledge();
        await(LONG);
        assertThat(sim.status().condition()).isEqualTo(Condition.NONE);
        await(LONG);
        tools.restart(db(1));
        await(LONG);
        assertThat(sim.status().condition()).isEqualTo(Condition.NONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_master_returns_without_its_last_transactions_then_the_condition_is_missing_transactions(
            String version) {
        start(cluster(version, 2));
        Backup synced = db(1).backUp();
        await(5);
        loseMaster();
        tools.restore(db(1), synced);
        await(5);
        assertThat(sim.status().condition()).isEqualTo(Condition.DATA_CHANGED);
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_master_returns_from_a_backup_then_no_advice_attaches_or_erases_its_replica(String version) {
        start(cluster(version, 2));
        Backup backup = db(1).backUp();
        await(20);
        db(2).stopReplication();
        tools.restore(db(1), reinstalled(backup));
        await(20);

        assertThat(sim.status().condition()).isEqualTo(Condition.DATA_CHANGED);
        assertThat(sim.status().conditions())
                .filteredOn(each -> db(2).address().equals(each.server()))
                .extracting(ActiveCondition::remedy)
                .containsExactly(Advice.MASTER_FIRST);
    }

    @ParameterizedTest
    @ValueSource(strings = MYSQL)
    void when_a_master_without_gtids_loses_its_volume_then_its_identity_has_changed(String version) {
        startWithoutGtids(2);
        await(LONG);
        tools.restart(db(1));
        await(5);
        assertThat(sim.status().condition()).isEqualTo(Condition.NONE);
        tools.wipe(db(1));
        await(5);
        assertThat(sim.status().condition()).isEqualTo(Condition.DATA_CHANGED);
    }
}
