package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.ReplicationError;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer.Backup;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.failover.sim.check.Warnings;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Incidents that resemble a promotion, and in which the published master must stay. No hook is called unless the test
 * does so.
 */
@Tag("ha")
class AccidentScenarioTest extends OtherToolsScenario {

    /** Its address seems to lead to the replica, as a virtual one does. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_an_empty_master_starts_in_the_same_second_as_a_replica_then_it_is_not_taken_for_that(String version) {
        start(cluster(version, 2));
        db(1).kill();
        db(2).kill();
        await(5);
        tools.wipe(db(1));
        tools.restart(db(2));
        await(LONG);
        assertThat(sim.status().condition()).isEqualTo(Condition.DATA_CHANGED);
        db(2).kill();
        sim.nodes.forEach(SimNode::restart);
        await(LONG);
        assertThat(sim.status().condition()).isEqualTo(Condition.DATA_CHANGED);
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_replica_of_a_pair_returns_first_and_is_empty_then_it_is_not_published(String version) {
        start(cluster(version, 2));
        db(1).kill();
        db(2).kill();
        await(5);
        tools.wipe(db(2));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_the_replica_of_a_pair_returns_first_and_lost_its_source_then_it_is_not_published(String version) {
        start(cluster(version, 2));
        db(1).kill();
        db(2).kill();
        await(5);
        db(2).changeSource(null);
        tools.restart(db(2));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_subtree_is_detached_while_the_master_is_read_only_then_it_is_not_published(String version) {
        start(cluster(version, 4));
        tools.repoint(db(3), db(2));
        await(5);
        db(1).beginReadOnly();
        await(2);
        tools.detach(db(2));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_two_replicas_become_another_cluster_then_their_master_is_not_published(String version) {
        start(cluster(version, 5).unmonitored(4).unmonitored(5));
        await(5);
        tools.detach(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_subtree_is_detached_while_a_firewall_hides_the_master_then_it_is_not_published(String version) {
        start(cluster(version, 4));
        tools.repoint(db(3), db(2));
        await(5);
        tools.hide(db(1));
        await(5);
        tools.detach(db(2));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_replica_of_a_pair_is_detached_while_a_firewall_hides_the_master_then_it_is_not_published(
            String version) {
        start(cluster(version, 2));
        tools.hide(db(1));
        await(15);
        tools.detach(db(2));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_all_replicas_become_another_cluster_while_a_firewall_hides_the_master_then_it_stays(String version) {
        start(cluster(version, 3));
        tools.hide(db(1));
        await(15);
        tools.detach(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(1));
    }

    /** MariaDB and PostgreSQL report that the master has no replicas left, so there it is replaced. */
    @Tag("ci")
    @ParameterizedTest
    @ValueSource(strings = MYSQL)
    void when_the_master_is_read_only_while_its_replicas_become_another_cluster_then_it_stays(String version) {
        start(cluster(version, 3));
        db(1).beginReadOnly();
        await(2);
        tools.detach(db(2));
        tools.repoint(db(3), db(2));
        await(3);
        db(1).setWritable();
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_servers_of_another_cluster_start_at_these_addresses_then_none_is_published(String version) {
        start(cluster(version, 3));
        startOtherCluster();
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_wrong_promotion_is_older_than_the_restart_of_the_master_then_the_master_stays(String version) {
        start(cluster(version, 4));
        tools.repoint(db(3), db(2));
        await(5);
        tools.detach(db(2));
        await(LONG);
        loseMaster();
        tools.restart(db(1));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_replicas_are_detached_while_another_one_restarts_then_theirs_is_not_published(String version) {
        start(cluster(version, 4));
        db(4).kill();
        await(5);
        tools.detach(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(1));
        await(60);
        tools.restart(db(4));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_hook_reports_an_old_copy_after_a_restart_of_all_nodes_then_it_is_not_published(String version) {
        start(cluster(version, 3));
        await(LONG);
        tools.detach(db(3));
        await(100);
        loseMaster();
        sim.nodes.forEach(SimNode::restart);
        await(5);
        tools.report(db(3));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_hook_reports_a_recent_copy_after_a_restart_of_all_nodes_then_it_is_not_published(String version) {
        start(cluster(version, 3));
        await(LONG);
        tools.detach(db(3));
        await(15);
        loseMaster();
        sim.nodes.forEach(SimNode::restart);
        await(5);
        tools.report(db(3));
        expectPublished(db(1));
    }

    /** Positions of PostgreSQL do not tell a copy from a promoted server. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_hook_reports_a_copy_without_the_last_transactions_then_it_is_not_published(String version) {
        start(cluster(version, 3));
        await(LONG);
        tools.detach(db(3));
        await(15);
        db(1).beginReadOnly();
        await(3);
        tools.report(db(3));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_replica_was_rolled_back_while_the_master_was_read_only_then_a_hook_does_not_publish_it(String version) {
        start(cluster(version, 3));
        await(LONG);
        Backup snapshot = db(2).backUp();
        await(200);
        db(1).beginReadOnly();
        await(10);
        tools.restore(db(2), snapshot);
        db(2).beginTimeline();
        await(5);
        tools.report(db(2));
        expectPublished(db(1));
    }

    @Test
    void when_a_hook_has_the_wrong_alias_then_the_other_clusters_master_does_not_replace_a_working_one() {
        startWithoutGtids(4);
        tools.restore(db(4), tools.foreignData());
        await(120);
        tools.report(db(4));
        expectPublished(db(1));
    }

    @Test
    void when_a_replica_is_repointed_to_another_cluster_while_the_master_restarts_then_that_is_not_published() {
        startWithoutGtids(4);
        tools.restore(db(4), tools.foreignData());
        await(120);
        db(1).kill();
        await(10);
        tools.repoint(db(3), db(4));
        await(LONG);
        tools.restart(db(1));
        expectPublished(db(1));
    }

    @Test
    void when_another_cluster_starts_at_the_addresses_then_its_master_is_not_published() {
        startWithoutGtids(3);
        await(100);
        startOtherCluster();
        expectPublished(db(1));
    }

    /** Replication was repaired, but the condition was never acknowledged. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_master_lost_its_last_transactions_long_ago_then_a_new_copy_is_not_published(String version) {
        for (int size : new int[] {2, 4}) {
            start(cluster(version, size));
            Backup synced = db(1).backUp();
            await(5);
            loseMaster();
            tools.restore(db(1), synced);
            await(10);
            // the master has used the lost sequence numbers again, which only PostgreSQL notices
            for (int replica = 2; replica <= size; replica++) {
                if (version.equals(POSTGRESQL)) {
                    rebuild(db(replica), db(1));
                }
                db(replica).startReplication();
            }
            await(200);
            tools.detach(db(2));
            if (size > 2) {
                tools.repoint(db(3), db(2));
            }
            expectPublished(db(1));
        }
    }

    /** MariaDB numbers its binary logs from 1 again after the host is renamed, or the logs are deleted. */
    @Test
    void when_the_master_restarts_its_binlog_numbering_then_a_later_copy_is_not_published() {
        start(cluster(MARIADB, 2));
        await(LONG);
        loseMaster();
        Backup data = db(1).backUp();
        tools.restore(db(1), data.reinstalled(data.id()));
        await(200);
        tools.detach(db(2));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_master_was_restored_long_ago_then_a_new_copy_is_not_published(String version) {
        start(cluster(version, 2));
        Backup backup = db(1).backUp();
        await(LONG);
        tools.restore(db(1), reinstalled(backup));
        await(10);
        rebuild(db(2), db(1));
        await(200);
        tools.detach(db(2));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_new_master_loses_its_data_then_the_old_one_that_kept_a_replica_is_not_published(String version) {
        start(cluster(version, 4));
        loseMaster();
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        await(5);
        assertThat(sim.master()).isEqualTo(db(2));
        tools.restart(db(1));
        await(100);
        tools.wipe(db(2));
        expectPublished(db(2));
    }

    /** The master replicates from one of them, but the nodes cannot tell since when. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_all_nodes_restart_while_the_master_is_read_only_and_two_others_are_not_then_it_stays(String version) {
        start(cluster(version, 4));
        loseMaster();
        tools.promoteWithSource(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(2));
        tools.restart(db(1));
        await(LONG);
        tools.detach(db(4));
        db(2).beginReadOnly();
        await(2);
        sim.nodes.forEach(SimNode::restart);
        expectPublished(db(2));
    }

    /** MySQL lets the master replicate from a server that lacks its transactions. */
    @ParameterizedTest
    @ValueSource(strings = MYSQL)
    void when_all_nodes_restart_while_the_master_replicates_from_an_emptied_server_then_it_stays(String version) {
        start(cluster(version, 2));
        loseMaster();
        tools.promoteWithSource(db(2));
        expectPublished(db(2));
        db(2).beginReadOnly();
        await(10);
        tools.wipe(db(1));
        await(LONG);
        sim.nodes.forEach(SimNode::restart);
        await(10);
        expectPublished(db(2));
    }

    /** The standby has the master's timeline, so that timeline proves no promotion. */
    @ParameterizedTest
    @ValueSource(strings = POSTGRESQL)
    void when_a_standby_follows_a_new_timeline_unseen_and_restarts_writable_then_it_is_not_published(String version) {
        start(cluster(version, 2));
        db(2).setOutOfConnections(true);
        tools.restore(db(1), db(1).backUp());
        db(1).beginTimeline();
        await(LONG);
        loseMaster();
        await(5);
        tools.restore(db(2), db(2).backUp());
        await(10);
        expectPublished(db(1));
    }

    /** Once its data is accepted, a replica that was restarted writable belongs to it again, too. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_the_master_was_repaired_and_a_node_has_not_seen_it_then_a_writable_replica_is_not_published(
            String version) {
        start(cluster(version, 2));
        db(2).kill();
        await(5);
        Backup synced = db(1).backUp();
        await(5);
        loseMaster();
        tools.restore(db(1), synced);
        tools.restart(db(2));
        db(2).setWritable();
        await(10);
        hideFromOneNode(db(1));
        hideFromOneNode(db(2));
        await(100);
        expectPublished(db(1));
    }

    /** The backup reuses WAL positions, and still has the old timeline. */
    @ParameterizedTest
    @ValueSource(strings = POSTGRESQL)
    void when_a_hook_reports_a_restored_backup_after_a_restart_of_all_nodes_then_it_is_not_published(String version) {
        start(cluster(version, 3));
        Backup backup = db(3).backUp();
        await(LONG);
        tools.restore(db(3), backup);
        tools.setIdle(db(1), true);
        await(200);
        loseMaster();
        sim.nodes.forEach(SimNode::restart);
        await(5);
        tools.report(db(3));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_stopped_replica_points_to_a_restored_backup_then_that_is_not_published(String version) {
        start(cluster(version, 3));
        Backup backup = db(2).backUp();
        await(LONG);
        db(2).kill();
        loseMaster();
        db(3).changeSource(db(2));
        tools.restore(db(2), backup);
        expectPublished(db(1));
    }

    @Test
    void when_a_twin_of_the_dead_master_becomes_writable_then_it_does_not_pass_for_that_master() {
        start(cluster(MYSQL, 3));
        tools.setIdle(db(1), true);
        await(5);
        db(2).restartWithIdOf(db(1));
        await(5);
        loseMaster();
        db(2).changeSource(null);
        db(2).setWritable();
        tools.promotions.onPromoted(db(2));
        await(15);
        sim.check(sim.master() == db(2) || Warnings.hasCondition(sim.status(), db(2)), "db2 goes unnoticed");
    }

    /** For example, to shift the load of reporting replicas. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_the_replicas_of_one_of_two_writable_masters_are_repointed_to_the_other_then_it_stays(String version) {
        startWithWritableReplica(version, 2);
        tools.repoint(db(1), db(2));
        await(100);
        tools.repoint(db(3), db(2));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_master_with_a_source_outside_loses_some_replicas_to_another_cluster_then_it_stays(String version) {
        start(cluster(version, 4).unmonitored(4));
        db(1).setOutsideSource("foreign");
        await(LONG);
        tools.detach(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(1));
    }

    /** Nothing proves that it has the old cluster's data, however long it runs. */
    @Test
    void when_another_cluster_has_had_the_addresses_for_minutes_then_its_next_master_is_not_published() {
        startWithoutGtids(3);
        await(100);
        tools.startOtherCluster(db(1));
        await(200);
        loseMaster();
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(1));
    }

    /** The broken replica must not mask that another one still replicates from the master. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_one_replica_is_broken_and_the_master_is_hidden_then_a_detached_one_is_not_published(String version) {
        start(cluster(version, 3));
        db(3).failReceiver(new ReplicationError(1045, false, null));
        await(200);
        tools.hide(db(1));
        await(15);
        tools.detach(db(2));
        expectPublished(db(1));
    }

    /** It has always been writable, and still waits for the master. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_the_nodes_restart_after_the_master_has_died_then_a_writable_replica_is_not_published(String version) {
        startWithWritableReplica(version, 2);
        tools.repoint(db(3), db(2));
        await(200);
        db(1).kill();
        await(LONG);
        for (int node = 0; node < 3; node++) {
            sim.nodes.get(node).restart();
            await(20);
        }
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_replica_is_put_below_a_writable_one_then_that_is_not_published(String version) {
        startWithWritableReplica(version, 2);
        await(100);
        db(2).stopReplication();
        db(3).stopReplication();
        await(5);
        tools.repoint(db(3), db(2));
        db(3).startReplication();
        await(10);
        assertThat(sim.master()).isEqualTo(db(1));
        db(2).startReplication();
        expectPublished(db(1));
    }

    /** A {@code server_id} is unique in one replication group at most. */
    @Test
    void when_a_source_outside_the_cluster_has_the_id_of_a_replica_then_that_is_not_published() {
        for (boolean isStandby : new boolean[] {true, false}) {
            start(cluster(MARIADB, 3));
            db(1).setOutsideSource(db(2).id());
            if (isStandby) {
                db(1).beginReadOnly();
            }
            await(LONG);
            db(1).beginReadOnly(); // for a backup
            await(3);
            tools.detach(db(2));
            expectPublished(db(1));
        }
    }

    /** The master's last count of replicas includes one that has lost its connection since. */
    @Test
    void when_a_copy_loses_an_outside_source_with_the_id_of_the_lost_master_then_it_is_not_published() {
        start(cluster(MARIADB, 3));
        db(2).setWritable();
        tools.setIdle(db(2), true);
        tools.detach(db(3));
        await(15);
        db(3).setOutsideSource(db(1).id());
        await(5);
        db(1).powerOff();
        await(15);
        db(3).setOutsideSource("");
        expectPublished(db(1));
    }

    @Test
    void when_the_master_only_replicates_from_another_cluster_then_it_is_a_standby_cluster() {
        start(cluster(MARIADB, 3));
        db(1).setOutsideSource("foreign");
        db(1).beginReadOnly();
        await(LONG);
        assertThat(sim.status().condition()).isEqualTo(Condition.STANDBY_CLUSTER);
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_load_balancer_restarts_then_its_address_stays(String version) {
        start(cluster(version, 3).virtualAddress());
        await(LONG);
        sim.servers.setVirtualAddressDown(true);
        await(LONG);
        assertThat(sim.cluster().master().address()).isEqualTo(SimServers.VIRTUAL);
        assertThat(sim.status().condition()).isEqualTo(Condition.UNREACHABLE_MASTER);
        sim.servers.setVirtualAddressDown(false);
        await(5);
        assertThat(sim.status().condition()).isEqualTo(Condition.NONE);
    }

    /** The nodes still reach the server by its own address. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_load_balancer_is_down_while_no_replica_replicates_then_the_master_is_not_dead(String version) {
        start(cluster(version, 3).virtualAddress());
        await(LONG);
        db(2).stopReplication();
        db(3).stopReplication();
        await(LONG);
        sim.servers.setVirtualAddressDown(true);
        await(LONG);
        assertThat(sim.status().condition()).isEqualTo(Condition.UNREACHABLE_MASTER);
    }

    /** A detached replica gives no evidence about the master. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_a_copy_is_detached_while_a_load_balancer_is_down_then_it_is_not_published(String version) {
        start(cluster(version, 2).virtualAddress());
        await(LONG);
        sim.servers.setVirtualAddressDown(true);
        await(LONG);
        tools.detach(db(2));
        await(LONG);
        assertThat(sim.cluster().master().address()).isEqualTo(SimServers.VIRTUAL);
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_the_replica_of_a_pair_returns_empty_then_it_is_a_stale_writable_server(String version) {
        start(cluster(version, 2));
        db(1).kill();
        db(2).kill();
        await(5);
        tools.wipe(db(2));
        await(5);
        assertThat(sim.status().condition()).isEqualTo(Condition.SPLIT_BRAIN);
    }

    /** The hook call for an earlier promotion arrives late. */
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_hook_reports_a_copy_after_another_replica_was_promoted_then_the_copy_is_not_published(String version) {
        start(cluster(version, 4));
        await(LONG);
        tools.detach(db(3));
        await(8);
        db(1).beginReadOnly();
        await(3);
        tools.promoteWithSource(db(2));
        await(2);
        tools.report(db(3));
        await(4);
        assertThat(sim.master()).isNotEqualTo(db(3));
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_hook_reports_a_replica_that_restarted_writable_then_the_writable_master_stays(String version) {
        start(cluster(version, 3));
        db(3).kill();
        await(4);
        tools.restart(db(3));
        tools.detach(db(3));
        tools.report(db(3));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_a_hook_reports_a_restarted_replica_after_another_was_promoted_then_it_is_not_published(String version) {
        start(cluster(version, 4));
        loseMaster();
        tools.promote(db(2));
        tools.restart(db(3));
        tools.detach(db(3));
        await(5);
        tools.report(db(3));
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB, POSTGRESQL})
    void when_two_replicas_were_promoted_and_one_dies_then_the_other_is_not_published(String version) {
        start(cluster(version, 3));
        loseMaster();
        tools.promote(db(2));
        tools.detach(db(3));
        await(5);
        db(2).kill();
        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, POSTGRESQL})
    void when_the_last_replica_is_put_below_an_older_copy_then_the_writable_master_stays(String version) {
        start(cluster(version, 3));
        db(3).stopReplication();
        await(2);
        tools.detach(db(2));
        await(LONG);
        tools.repoint(db(3), db(2));
        expectPublished(db(1));
    }

    /** Its own transactions soon take it past the WAL position that it had before. */
    @Test
    void when_a_hook_reports_a_standby_that_was_recovered_to_an_earlier_point_then_it_is_not_published() {
        start(cluster(POSTGRESQL, 3));
        Backup backup = db(3).backUp();
        await(10);
        tools.restore(db(3), backup);
        db(3).beginTimeline();
        await(20);
        tools.report(db(3));
        expectPublished(db(1));
    }

    /** MySQL replicates from a restored server without an error. */
    @Test
    void when_a_read_only_master_replicates_from_a_restored_server_then_that_is_not_published() {
        start(cluster(MYSQL, 3));
        Backup backup = db(1).backUp();
        await(10);
        loseMaster();
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        expectPublished(db(2));
        tools.restore(db(1), reinstalled(backup));
        await(5);
        db(2).beginReadOnly();
        await(2);
        tools.repoint(db(2), db(1));
        expectPublished(db(2));
    }

    /** The Raft log has older positions than the backup. MySQL serves a replica that is ahead of it. */
    @Test
    void when_a_replica_is_repointed_to_a_recent_backup_that_lacks_its_transactions_then_that_is_not_published() {
        start(cluster(MYSQL, 3));
        db(2).restart(true); // the log records the positions again
        await(10);
        Backup backup = db(3).backUp();
        await(10);
        db(1).beginReadOnly();
        await(2);
        tools.restore(db(3), backup);
        await(2);
        tools.repoint(db(2), db(3));
        await(20);

        expectPublished(db(1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_old_master_ends_a_long_split_brain_as_a_replica_then_its_source_is_published(boolean hasNewId) {
        start(cluster(MYSQL, 3));
        tools.promote(db(2));
        tools.repoint(db(3), db(2));
        await(30);

        if (hasNewId) {
            db(1).restartWithId(9);
        }
        db(1).beginReadOnly();
        db(1).copyFrom(db(2));
        tools.repoint(db(1), db(2));

        expectPublished(db(2));
    }

    /** As when a virtual address moves to a replica of that copy. */
    @Test
    void when_a_server_with_another_id_at_the_masters_address_replicates_from_an_old_copy_then_that_is_not_published() {
        start(cluster(MYSQL, 3));
        tools.setIdle(db(1), true);
        await(2);
        tools.detach(db(2));
        tools.setIdle(db(2), true);
        await(70); // it is no longer a known server

        db(1).restartWithId(9);
        db(1).beginReadOnly();
        tools.repoint(db(1), db(2));
        await(LONG);

        assertThat(sim.master()).isSameAs(db(1));
    }

    @Test
    void when_a_hook_reports_a_writable_replica_that_is_reconnecting_to_the_master_then_it_is_not_published() {
        startWithWritableReplica(MARIADB, 3);
        await(LONG);
        sim.network.cut(Network.host(db(3)), Network.host(db(1)));
        await(6);
        tools.report(db(3));
        expectPublished(db(1));
    }

    @Test
    void when_a_hook_reports_a_writable_replica_that_a_full_master_refuses_then_it_is_not_published() {
        startWithWritableReplica(MYSQL, 3);
        await(LONG);
        db(1).setOutOfConnections(true);
        db(3).reconnect();
        await(6);
        tools.report(db(3));
        expectPublished(db(1));
    }
}
