package io.heliograph.daemon.ha.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.rules.ClusterHistory.Kind;
import io.heliograph.daemon.ha.rules.ClusterHistory.Server;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Promotion detection in realistic incidents. No hook is called unless the test does so. Server 0 is the published master. */
class AccidentTest {

    private static final int LONG = 30;

    private static void detach(Server server) {
        server.promote(true);
    }

    private static void loseMaster(ClusterHistory cluster) {
        cluster.server(0).isAlive = false;
        cluster.await(5);
    }

    /** All servers are replaced by those of another cluster. */
    private static void startOtherCluster(ClusterHistory cluster, Kind kind) {
        for (int i = 0; i < 3; i++) {
            cluster.server(i).isAlive = false;
        }
        cluster.await(LONG);
        for (int i = 0; i < 3; i++) {
            cluster.server(i).replaceBy("other" + (kind == Kind.POSTGRESQL ? "" : i), Map.of("other", 1_000L));
            cluster.server(i).isWritable = i == 1;
            cluster.server(i).source = i == 1 ? null : Integer.valueOf(1);
        }
    }

    private static void expectMaster(ClusterHistory cluster, int master) {
        cluster.await(ClusterHistory.SOON);
        assertThat(cluster.last()).isEqualTo(master);
        cluster.await(LONG);
        assertThat(cluster.last()).as("later").isEqualTo(master);
    }

    // ---- the master stays

    /** Its address seems to lead to the replica, as a virtual one does. */
    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_an_empty_master_starts_in_the_same_second_as_a_replica_then_it_is_not_taken_for_that(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2, ClusterHistory.STARTED_TOGETHER);
        cluster.server(0).isAlive = false;
        cluster.server(1).isAlive = false;
        cluster.await(5);
        cluster.server(0).replaceBy("new", Map.of());
        cluster.server(1).restart();
        cluster.await(LONG);
        assertThat(cluster.condition()).isEqualTo(Condition.IDENTITY_CHANGED);
        cluster.server(1).isAlive = false;
        cluster.restartNodes(0, 1, 2);
        cluster.await(LONG);
        assertThat(cluster.condition()).isIn(Condition.IDENTITY_CHANGED, Condition.MISSING_TRANSACTIONS);
    }

    @ParameterizedTest
    @EnumSource
    void when_the_replica_of_a_pair_returns_first_and_is_empty_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.server(0).isAlive = false;
        cluster.server(1).isAlive = false;
        cluster.await(5);
        cluster.server(1).replaceBy("new", Map.of());
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_the_replica_of_a_pair_returns_first_and_lost_its_source_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.server(0).isAlive = false;
        cluster.server(1).isAlive = false;
        cluster.await(5);
        cluster.server(1).restart();
        detach(cluster.server(1));
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_subtree_is_detached_while_the_master_is_read_only_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.server(2).source = 1;
        cluster.await(5);
        cluster.server(0).isWritable = false;
        cluster.await(2);
        detach(cluster.server(1));
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_two_replicas_become_another_cluster_then_their_master_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.setUnmonitoredReplicas(2);
        cluster.await(5);
        detach(cluster.server(1));
        cluster.server(2).source = 1;
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_subtree_is_detached_while_a_firewall_hides_the_master_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.server(2).source = 1;
        cluster.await(5);
        cluster.server(0).isHidden = true;
        cluster.await(5);
        detach(cluster.server(1));
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_the_replica_of_a_pair_is_detached_while_a_firewall_hides_the_master_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.server(0).isHidden = true;
        cluster.await(15);
        detach(cluster.server(1));
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_all_replicas_become_another_cluster_while_a_firewall_hides_the_master_then_it_stays(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.server(0).isHidden = true;
        cluster.await(15);
        detach(cluster.server(1));
        cluster.server(2).source = 1;
        expectMaster(cluster, 0);
    }

    /** MariaDB and PostgreSQL report that the master has no replicas left, so there it is replaced. */
    @ParameterizedTest
    @EnumSource(names = "MYSQL")
    void when_the_master_is_read_only_while_its_replicas_become_another_cluster_then_it_stays(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.server(0).isWritable = false;
        cluster.await(2);
        detach(cluster.server(1));
        cluster.server(2).source = 1;
        cluster.await(3);
        cluster.server(0).isWritable = true;
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_the_servers_of_another_cluster_start_at_these_addresses_then_none_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        startOtherCluster(cluster, kind);
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_wrong_promotion_is_older_than_the_restart_of_the_master_then_the_master_stays(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.server(2).source = 1;
        cluster.await(5);
        detach(cluster.server(1));
        cluster.await(LONG);
        loseMaster(cluster);
        cluster.server(0).restart();
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_replicas_are_detached_while_another_one_restarts_then_theirs_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.server(3).isAlive = false;
        cluster.await(5);
        detach(cluster.server(1));
        cluster.server(2).source = 1;
        expectMaster(cluster, 0);
        cluster.await(60);
        cluster.server(3).restart();
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_hook_reports_an_old_copy_after_a_restart_of_all_nodes_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.await(LONG);
        detach(cluster.server(2));
        cluster.await(100);
        loseMaster(cluster);
        cluster.restartNodes(0, 1, 2);
        cluster.await(5);
        cluster.reportPromotion(cluster.server(2));
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_hook_reports_a_recent_copy_after_a_restart_of_all_nodes_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.await(LONG);
        detach(cluster.server(2));
        cluster.await(15);
        loseMaster(cluster);
        cluster.restartNodes(0, 1, 2);
        cluster.await(5);
        cluster.reportPromotion(cluster.server(2));
        expectMaster(cluster, 0);
    }

    /** Positions of PostgreSQL do not tell a copy from a promoted server. */
    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_hook_reports_a_copy_without_the_last_transactions_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.await(LONG);
        detach(cluster.server(2));
        cluster.await(15);
        cluster.server(0).isWritable = false;
        cluster.await(3);
        cluster.reportPromotion(cluster.server(2));
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_replica_was_rolled_back_while_the_master_was_read_only_then_a_hook_does_not_publish_it(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.await(LONG);
        Map<String, Long> snapshot = cluster.server(1).data();
        cluster.await(200);
        cluster.server(0).isWritable = false;
        cluster.await(10);
        cluster.server(1).replaceBy(cluster.server(1).id(), snapshot);
        cluster.server(1).starts = 51;
        cluster.server(1).timeline += kind == Kind.POSTGRESQL ? 1 : 0;
        cluster.await(5);
        cluster.reportPromotion(cluster.server(1));
        expectMaster(cluster, 0);
    }

    /** MySQL has no GTIDs by default, so the data of two servers cannot be compared. */
    private static ClusterHistory withoutGtids(int size) {
        ClusterHistory cluster = new ClusterHistory(Kind.MYSQL, size);
        cluster.hasGtids = false;
        return cluster;
    }

    @Test
    void when_a_hook_has_the_wrong_alias_then_the_other_clusters_master_is_not_published() {
        ClusterHistory cluster = withoutGtids(4);
        cluster.server(3).replaceBy("other", Map.of("other", 1_000_000L));
        cluster.await(120);
        cluster.reportPromotion(cluster.server(3));
        expectMaster(cluster, 0);
        loseMaster(cluster);
        cluster.reportPromotion(cluster.server(3));
        expectMaster(cluster, 0);
    }

    @Test
    void when_a_replica_is_repointed_to_another_cluster_while_the_master_restarts_then_that_is_not_published() {
        ClusterHistory cluster = withoutGtids(4);
        cluster.server(3).replaceBy("other", Map.of("other", 1_000_000L));
        cluster.await(120);
        cluster.server(0).isAlive = false;
        cluster.await(10);
        cluster.server(2).source = 3;
        cluster.await(LONG);
        cluster.server(0).restart();
        expectMaster(cluster, 0);
    }

    @Test
    void when_another_cluster_starts_at_the_addresses_then_its_master_is_not_published() {
        ClusterHistory cluster = withoutGtids(3);
        cluster.await(100);
        startOtherCluster(cluster, Kind.MYSQL);
        expectMaster(cluster, 0);
    }

    /** Replication was repaired, but the condition was never acknowledged. */
    @ParameterizedTest
    @EnumSource
    void when_the_master_lost_its_last_transactions_long_ago_then_a_new_copy_is_not_published(Kind kind) {
        for (int size : new int[] {2, 4}) {
            ClusterHistory cluster = new ClusterHistory(kind, size);
            Map<String, Long> synced = cluster.server(0).data();
            cluster.await(5);
            loseMaster(cluster);
            cluster.server(0).restartWith(synced);
            cluster.await(200);
            detach(cluster.server(1));
            if (size > 2) {
                cluster.server(2).source = 1;
            }
            expectMaster(cluster, 0);
        }
    }

    /** MariaDB numbers its binary logs from 1 again after the host is renamed, or the logs are deleted. */
    @Test
    void when_the_master_restarts_its_binlog_numbering_then_a_later_copy_is_not_published() {
        ClusterHistory cluster = new ClusterHistory(Kind.MARIADB, 2);
        cluster.await(LONG);
        loseMaster(cluster);
        cluster.server(0).restart();
        cluster.server(0).starts = 1;
        cluster.await(200);
        detach(cluster.server(1));
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_the_master_was_restored_long_ago_then_a_new_copy_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        Map<String, Long> backup = cluster.server(0).data();
        cluster.await(LONG);
        cluster.server(0)
                .replaceBy(kind == Kind.MYSQL ? "new" : cluster.server(0).id(), backup);
        cluster.await(10);
        cluster.server(1).rebuildFrom(cluster.server(0));
        cluster.await(200);
        detach(cluster.server(1));
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_the_new_master_loses_its_data_then_the_old_one_that_kept_a_replica_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        cluster.server(2).source = 1;
        cluster.await(5);
        assertThat(cluster.last()).isEqualTo(1);
        cluster.server(0).restart();
        cluster.await(100);
        cluster.server(1).replaceBy("new", Map.of());
        expectMaster(cluster, 1);
    }

    /** The master replicates from one of them, but the nodes cannot tell since when. */
    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_all_nodes_restart_while_the_master_is_read_only_and_two_others_are_not_then_it_stays(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        loseMaster(cluster);
        cluster.server(1).promote(false);
        cluster.server(2).source = 1;
        expectMaster(cluster, 1);
        cluster.server(0).restart();
        cluster.await(LONG);
        detach(cluster.server(3));
        cluster.server(1).isWritable = false;
        cluster.await(2);
        cluster.restartNodes(0, 1, 2);
        expectMaster(cluster, 1);
    }

    /** Once its data is accepted, a replica that was restarted writable belongs to it again, too. */
    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_the_master_was_repaired_and_a_node_has_not_seen_it_then_a_writable_replica_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.server(1).isAlive = false;
        cluster.await(5);
        Map<String, Long> synced = cluster.server(0).data();
        cluster.await(5);
        loseMaster(cluster);
        cluster.server(0).restartWith(synced);
        cluster.server(1).restart();
        cluster.server(1).isWritable = true;
        cluster.await(10);
        cluster.server(0).hiddenFrom.add(2);
        cluster.server(1).hiddenFrom.add(2);
        cluster.await(100);
        expectMaster(cluster, 0);
    }

    /** The backup reuses WAL positions, and still has the old timeline. */
    @ParameterizedTest
    @EnumSource(names = "POSTGRESQL")
    void when_a_hook_reports_a_restored_backup_after_a_restart_of_all_nodes_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        Map<String, Long> backup = cluster.server(2).data();
        cluster.await(LONG);
        cluster.server(2).replaceBy(cluster.server(2).id(), backup);
        cluster.server(0).isIdle = true;
        cluster.await(200);
        loseMaster(cluster);
        cluster.restartNodes(0, 1, 2);
        cluster.await(5);
        cluster.reportPromotion(cluster.server(2));
        expectMaster(cluster, 0);
    }

    /** For example, to shift the load of reporting replicas. */
    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_the_replicas_of_one_of_two_writable_masters_are_repointed_to_the_other_then_it_stays(Kind kind) {
        ClusterHistory cluster = withWritableReplica(kind, 1);
        cluster.server(0).source = 1;
        cluster.await(100);
        cluster.server(2).source = 1;
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_master_with_a_source_outside_loses_some_replicas_to_another_cluster_then_it_stays(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.setUnmonitoredReplicas(1);
        cluster.server(0).outside = "foreign";
        cluster.await(LONG);
        detach(cluster.server(1));
        cluster.server(2).source = 1;
        expectMaster(cluster, 0);
    }

    /** Nothing proves that it has the old cluster's data, however long it runs. */
    @Test
    void when_another_cluster_has_had_the_addresses_for_minutes_then_its_next_master_is_not_published() {
        ClusterHistory cluster = withoutGtids(3);
        cluster.await(100);
        for (int i = 0; i < 3; i++) {
            cluster.server(i).replaceBy("other" + i, Map.of("other", 1_000L));
            cluster.server(i).isWritable = i == 0;
            cluster.server(i).source = i == 0 ? null : Integer.valueOf(0);
        }
        cluster.await(200);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        cluster.server(2).source = 1;
        expectMaster(cluster, 0);
    }

    /** The broken replica must not mask that another one still replicates from the master. */
    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_one_replica_is_broken_and_the_master_is_hidden_then_a_detached_one_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.server(2).isRefused = true;
        cluster.await(200);
        cluster.server(0).isHidden = true;
        cluster.await(15);
        detach(cluster.server(1));
        expectMaster(cluster, 0);
    }

    /** It has always been writable, and still waits for the master. */
    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_the_nodes_restart_after_the_master_has_died_then_a_writable_replica_is_not_published(Kind kind) {
        ClusterHistory cluster = withWritableReplica(kind, 1);
        cluster.server(2).source = 1;
        cluster.await(200);
        cluster.server(0).isAlive = false;
        cluster.await(LONG);
        for (int node = 0; node < 3; node++) {
            cluster.restartNodes(node);
            cluster.await(20);
        }
        expectMaster(cluster, 0);
    }

    private static ClusterHistory withWritableReplica(Kind kind, int replica) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.server(replica).isWritable = true;
        cluster.server(replica).isIdle = true;
        return cluster;
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_replica_is_put_below_a_writable_one_then_that_is_not_published(Kind kind) {
        ClusterHistory cluster = withWritableReplica(kind, 1);
        cluster.await(100);
        cluster.server(1).isStopped = true;
        cluster.server(2).isStopped = true;
        cluster.await(5);
        cluster.server(2).source = 1;
        cluster.server(2).isStopped = false;
        cluster.await(10);
        assertThat(cluster.last()).isZero();
        cluster.server(1).isStopped = false;
        expectMaster(cluster, 0);
    }

    /** A {@code server_id} is unique in one replication group at most. */
    @Test
    void when_a_source_outside_the_cluster_has_the_id_of_a_replica_then_that_is_not_published() {
        for (boolean isStandby : new boolean[] {true, false}) {
            ClusterHistory cluster = new ClusterHistory(Kind.MARIADB, 3);
            cluster.server(0).outside = cluster.server(1).id();
            cluster.server(0).isWritable = !isStandby;
            cluster.await(LONG);
            cluster.server(0).isWritable = false; // for a backup
            cluster.await(3);
            detach(cluster.server(1));
            expectMaster(cluster, 0);
        }
    }

    @Test
    void when_the_master_only_replicates_from_another_cluster_then_it_is_a_standby_cluster() {
        ClusterHistory cluster = new ClusterHistory(Kind.MARIADB, 3);
        cluster.server(0).outside = "foreign";
        cluster.server(0).isWritable = false;
        cluster.await(LONG);
        assertThat(cluster.condition()).isEqualTo(Condition.STANDBY_CLUSTER);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_load_balancer_restarts_then_its_address_stays(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.registerVirtualAddress();
        cluster.await(LONG);
        cluster.isVirtualDown = true;
        cluster.await(LONG);
        assertThat(cluster.address()).isEqualTo(ClusterHistory.VIRTUAL);
        assertThat(cluster.condition()).isEqualTo(Condition.UNREACHABLE_MASTER);
        cluster.isVirtualDown = false;
        cluster.await(5);
        assertThat(cluster.condition()).isEqualTo(Condition.NONE);
    }

    /** The nodes still reach the server by its own address. */
    @ParameterizedTest
    @EnumSource
    void when_a_load_balancer_is_down_while_no_replica_replicates_then_the_master_is_not_dead(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.registerVirtualAddress();
        cluster.await(LONG);
        cluster.server(1).isStopped = true;
        cluster.server(2).isStopped = true;
        cluster.await(LONG);
        cluster.isVirtualDown = true;
        cluster.await(LONG);
        assertThat(cluster.condition()).isEqualTo(Condition.UNREACHABLE_MASTER);
    }

    /** A detached replica gives no evidence about the master. */
    @ParameterizedTest
    @EnumSource
    void when_a_copy_is_detached_while_a_load_balancer_is_down_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.registerVirtualAddress();
        cluster.await(LONG);
        cluster.isVirtualDown = true;
        cluster.await(LONG);
        detach(cluster.server(1));
        cluster.await(LONG);
        assertThat(cluster.address()).isEqualTo(ClusterHistory.VIRTUAL);
    }

    @ParameterizedTest
    @EnumSource
    void when_the_replica_of_a_pair_returns_empty_then_it_is_a_stale_writable_server(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.server(0).isAlive = false;
        cluster.server(1).isAlive = false;
        cluster.await(5);
        cluster.server(1).replaceBy("new", Map.of());
        cluster.await(5);
        assertThat(cluster.condition()).isEqualTo(Condition.STALE_WRITABLE_SERVER);
    }

    /** The hook call for an earlier promotion arrives late. */
    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_hook_reports_a_copy_after_another_replica_was_promoted_then_the_copy_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.await(LONG);
        detach(cluster.server(2));
        cluster.await(8);
        cluster.server(0).isWritable = false;
        cluster.await(3);
        cluster.server(1).promote(false);
        cluster.await(2);
        cluster.reportPromotion(cluster.server(2));
        cluster.await(4);
        assertThat(cluster.last()).isNotEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_hook_reports_a_replica_that_restarted_writable_then_the_writable_master_stays(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.server(2).isAlive = false;
        cluster.await(4);
        cluster.server(2).restart();
        detach(cluster.server(2));
        cluster.reportPromotion(cluster.server(2));
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_hook_reports_a_restarted_replica_after_another_was_promoted_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        cluster.server(2).restart();
        detach(cluster.server(2));
        cluster.await(5);
        cluster.reportPromotion(cluster.server(2));
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_two_replicas_were_promoted_and_one_dies_then_the_other_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        detach(cluster.server(2));
        cluster.await(5);
        cluster.server(1).isAlive = false;
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "POSTGRESQL"})
    void when_the_last_replica_is_put_below_an_older_copy_then_the_writable_master_stays(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.server(2).isStopped = true;
        cluster.await(2);
        detach(cluster.server(1));
        cluster.await(LONG);
        cluster.server(2).source = 1;
        cluster.server(2).isStopped = false;
        expectMaster(cluster, 0);
    }

    // ---- the new master is published

    @Test
    void when_the_master_returns_empty_then_a_replica_that_is_promoted_later_is_published() {
        ClusterHistory cluster = new ClusterHistory(Kind.MYSQL, 3);
        cluster.await(100);
        cluster.server(0).replaceBy("new", Map.of());
        cluster.await(400);
        cluster.server(1).promote(true);
        cluster.server(2).source = 1;
        expectMaster(cluster, 1);
    }

    /** For example, it swaps until the OOM killer ends it. */
    @ParameterizedTest
    @EnumSource
    void when_the_master_hangs_before_it_dies_then_the_promoted_replica_is_published(Kind kind) {
        for (int size : new int[] {2, 3}) {
            ClusterHistory cluster = new ClusterHistory(kind, size);
            cluster.await(LONG);
            cluster.server(0).isHidden = true;
            cluster.await(15);
            cluster.server(0).isAlive = false;
            cluster.await(20);
            cluster.server(1).promote(true);
            if (size > 2) {
                cluster.server(2).source = 1;
            }
            expectMaster(cluster, 1);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_another_replica_has_always_been_writable_then_the_promoted_one_is_published(Kind kind) {
        for (int source : new int[] {0, 1}) {
            ClusterHistory cluster = withWritableReplica(kind, 2);
            cluster.server(2).source = source;
            cluster.await(100);
            loseMaster(cluster);
            cluster.server(1).promote(true);
            expectMaster(cluster, 1);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_read_only_is_never_set_then_the_source_of_the_old_master_is_published(Kind kind) {
        ClusterHistory cluster = withWritableReplica(kind, 1);
        cluster.server(2).isWritable = true;
        cluster.server(2).isIdle = true;
        cluster.await(100);
        cluster.server(1).source = null;
        cluster.server(2).source = 1;
        cluster.server(0).source = 1;
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource
    void when_the_master_restarts_empty_and_a_replica_is_promoted_then_that_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.server(0).replaceBy("new", Map.of());
        cluster.await(5);
        cluster.server(1).promote(true);
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_node_restarts_after_the_master_was_replaced_then_a_promoted_replica_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.await(LONG);
        cluster.server(0).replaceBy("new", Map.of());
        cluster.await(5);
        cluster.restartNodes(2);
        cluster.await(5);
        cluster.server(1).promote(true);
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_replica_cannot_replicate_from_the_new_master_then_that_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        cluster.server(2).source = 1;
        cluster.server(2).isStopped = true;
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource
    void when_all_replicas_are_repointed_to_a_server_without_the_last_transactions_then_that_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.server(3).isHidden = true; // the nodes have never seen it
        cluster.restartNodes(0, 1, 2);
        cluster.acknowledge();
        cluster.await(LONG);
        for (int i = 1; i < 4; i++) {
            cluster.server(i).isStopped = true;
        }
        cluster.await(2);
        loseMaster(cluster);
        cluster.server(3).isHidden = false;
        cluster.server(3).promote(true);
        for (int i = 1; i < 3; i++) {
            cluster.server(i).source = 3;
            cluster.server(i).isStopped = false;
        }
        expectMaster(cluster, 3);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_node_does_not_reach_the_old_master_which_has_a_replica_then_the_new_one_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.server(0).hiddenFrom.add(2);
        cluster.await(5);
        cluster.server(0).isWritable = false;
        cluster.server(1).promote(true);
        cluster.await(3);
        cluster.server(0).source = 1;
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_replica_is_promoted_and_keeps_its_dead_source_then_it_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        loseMaster(cluster);
        cluster.server(1).promote(false);
        cluster.server(2).source = 1;
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_one_of_two_masters_dies_and_a_hook_reports_the_other_then_that_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.server(0).source = 1;
        cluster.await(5);
        loseMaster(cluster);
        cluster.server(1).promote(false);
        cluster.reportPromotion(cluster.server(1));
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_two_masters_are_writable_and_a_hook_reports_the_other_then_that_is_published(Kind kind) {
        ClusterHistory cluster = withWritableReplica(kind, 1);
        cluster.server(0).source = 1;
        cluster.await(LONG);
        cluster.reportPromotion(cluster.server(1));
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_hook_reports_a_promoted_replica_that_still_replicates_from_the_old_master_then_it_is_published(
            Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.server(0).isWritable = false;
        cluster.await(3);
        cluster.server(1).promote(false);
        cluster.reportPromotion(cluster.server(1));
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_chain_loses_its_first_half_then_the_next_server_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.server(2).source = 1;
        cluster.server(3).source = 2;
        cluster.await(LONG);
        cluster.server(0).isAlive = false;
        cluster.server(1).isAlive = false;
        cluster.await(5);
        cluster.server(2).promote(true);
        expectMaster(cluster, 2);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_replica_has_been_down_for_long_then_it_does_not_prevent_a_failover(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.server(3).isAlive = false;
        cluster.await(100);
        cluster.server(1).promote(true);
        cluster.server(2).source = 1;
        cluster.server(0).isAlive = false;
        expectMaster(cluster, 1);
    }

    /** MySQL does not report how many replicas the old master has. */
    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "POSTGRESQL"})
    void when_a_replica_is_down_for_months_then_the_others_can_replace_a_reachable_master(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.server(3).isAlive = false;
        cluster.await(620);
        cluster.server(1).promote(true);
        cluster.server(2).source = 1;
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_two_masters_replicate_from_each_other_then_only_the_writable_one_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.server(0).source = 1;
        cluster.await(LONG);
        for (int master = 1; master >= 0; master--) {
            cluster.server(1 - master).isWritable = false;
            cluster.await(2);
            cluster.server(master).isWritable = true;
            expectMaster(cluster, master);
        }
    }

    @ParameterizedTest
    @EnumSource
    void when_the_standby_of_a_pair_is_promoted_while_the_master_recovers_then_it_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_node_does_not_reach_the_promoted_replica_then_that_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.server(1).hiddenFrom.add(2);
        cluster.restartNodes(2);
        cluster.await(LONG);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_node_remembers_only_an_earlier_change_then_the_promoted_replica_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.server(1).isWritable = true;
        cluster.await(5);
        cluster.server(1).isWritable = false;
        cluster.await(LONG);
        cluster.server(1).hiddenFrom.add(2);
        loseMaster(cluster);
        cluster.server(1).promote(false);
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_node_does_not_reach_the_repointed_replica_then_the_new_master_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.server(2).hiddenFrom.add(2);
        cluster.restartNodes(2);
        cluster.await(LONG);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        cluster.server(2).source = 1;
        expectMaster(cluster, 1);
    }

    /** MySQL replicates from an empty server without an error. */
    @ParameterizedTest
    @EnumSource(names = "MYSQL")
    void when_a_master_still_replicates_from_its_old_one_then_its_replicas_can_replace_it(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        loseMaster(cluster);
        cluster.server(1).promote(false);
        cluster.server(2).source = 1;
        cluster.server(3).source = 1;
        cluster.server(0).replaceBy("new", Map.of());
        expectMaster(cluster, 1);
        cluster.await(60);
        cluster.server(1).isAlive = false;
        cluster.await(5);
        cluster.server(2).promote(true);
        cluster.server(3).source = 2;
        expectMaster(cluster, 2);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_node_restarts_during_a_failover_then_the_new_master_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        cluster.restartNodes(0);
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_the_old_master_of_a_pair_is_repointed_but_not_started_then_that_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.server(0).isWritable = false;
        cluster.await(3);
        cluster.server(1).promote(true);
        cluster.server(0).source = 1;
        cluster.server(0).isStopped = true;
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_an_old_master_is_repointed_but_not_started_then_that_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.server(2).source = 1;
        cluster.await(15);
        cluster.server(0).isWritable = false;
        cluster.await(3);
        cluster.server(1).promote(true);
        cluster.server(0).source = 1;
        cluster.server(0).isStopped = true;
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_replicas_are_repointed_before_a_planned_switchover_then_the_new_master_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.server(2).source = 1;
        cluster.await(3);
        cluster.server(0).isWritable = false;
        // MySQL does not report how many replicas the old master has: it must stay read-only
        cluster.await(kind == Kind.MYSQL ? 6 : 3);
        cluster.server(1).promote(true);
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource
    void when_an_old_copy_is_still_monitored_then_it_does_not_prevent_a_failover(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        detach(cluster.server(2));
        cluster.await(100);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource
    void when_both_servers_of_a_pair_restart_and_the_replica_is_promoted_then_it_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.await(62);
        cluster.server(0).isAlive = false;
        cluster.server(1).isAlive = false;
        cluster.await(20);
        cluster.server(1).restart();
        cluster.await(20);
        cluster.server(1).promote(true);
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource
    void when_all_servers_restart_and_a_replica_is_promoted_and_another_repointed_then_it_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.await(62);
        for (int i = 0; i < 3; i++) {
            cluster.server(i).isAlive = false;
        }
        cluster.await(20);
        cluster.server(1).restart();
        cluster.server(2).restart();
        cluster.await(20);
        cluster.server(1).promote(true);
        cluster.server(2).source = 1;
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource
    void when_both_servers_of_a_pair_restart_and_a_hook_reports_the_replica_then_it_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.await(62);
        cluster.server(0).isAlive = false;
        cluster.server(1).isAlive = false;
        cluster.await(20);
        cluster.server(1).restart();
        cluster.await(20);
        cluster.server(1).promote(true);
        cluster.reportPromotion(cluster.server(1));
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_a_replica_restarts_writable_and_a_hook_reports_it_then_it_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.await(62);
        cluster.server(0).isAlive = false;
        cluster.server(1).isAlive = false;
        cluster.await(20);
        cluster.server(1).restart();
        cluster.server(1).isWritable = true;
        cluster.await(20);
        cluster.server(1).promote(true);
        cluster.reportPromotion(cluster.server(1));
        expectMaster(cluster, 1);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_virtual_address_is_reassigned_to_the_promoted_replica_then_it_stays_published(Kind kind) {
        for (int seconds : new int[] {0, 2, LONG}) {
            ClusterHistory cluster = new ClusterHistory(kind, 3);
            cluster.registerVirtualAddress();
            cluster.await(LONG);
            loseMaster(cluster);
            cluster.server(1).promote(true);
            cluster.server(2).source = 1;
            cluster.await(seconds);
            cluster.reassignVirtualAddress(1);
            cluster.await(10);
            assertThat(cluster.address()).as("after " + seconds).isEqualTo(ClusterHistory.VIRTUAL);
            assertThat(cluster.condition()).isEqualTo(Condition.NONE);
        }
    }

    @ParameterizedTest
    @EnumSource
    void when_the_server_behind_a_virtual_address_is_restarted_after_a_failover_then_the_address_stays(Kind kind) {
        for (int seconds : new int[] {0, 1, 2, 5}) {
            ClusterHistory cluster = new ClusterHistory(kind, 3);
            cluster.registerVirtualAddress();
            cluster.await(LONG);
            loseMaster(cluster);
            cluster.server(1).promote(true);
            cluster.server(2).source = 1;
            cluster.reassignVirtualAddress(1);
            cluster.await(seconds);
            cluster.server(1).isAlive = false;
            cluster.await(3);
            cluster.server(1).restart();
            cluster.server(1).isWritable = true;
            cluster.await(LONG);
            assertThat(cluster.address()).as("after " + seconds).isEqualTo(ClusterHistory.VIRTUAL);
            assertThat(cluster.condition()).as("after " + seconds).isEqualTo(Condition.NONE);
        }
    }

    /** The copy's own transactions reuse the sequence numbers of those that it lacks. */
    @ParameterizedTest
    @EnumSource
    void when_a_hook_reports_a_copy_that_has_written_more_than_the_master_then_it_is_not_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.await(LONG);
        detach(cluster.server(2));
        cluster.await(LONG);
        cluster.server(0).isIdle = true;
        cluster.await(120);
        loseMaster(cluster);
        cluster.reportPromotion(cluster.server(2));
        expectMaster(cluster, 0);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_virtual_address_leads_to_a_replica_by_mistake_then_it_stays_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 3);
        cluster.registerVirtualAddress();
        cluster.await(LONG);
        cluster.reassignVirtualAddress(1);
        cluster.await(LONG);
        assertThat(cluster.address()).isEqualTo(ClusterHistory.VIRTUAL);
    }

    /** It lacks what the master has written since, and no other server shows how much that is. */
    @ParameterizedTest
    @EnumSource
    void when_the_replica_of_a_pair_was_stopped_for_minutes_then_an_operator_decides_whether_it_is_the_master(
            Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.await(LONG);
        cluster.server(1).isStopped = true;
        cluster.await(120);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        expectMaster(cluster, 0);
        assertThat(cluster.condition()).isIn(Condition.UNCONFIRMED_PROMOTION, Condition.STALE_WRITABLE_SERVER);
    }

    /** Its new timeline proves that it was promoted. The other databases cannot tell it from one that lost its source. */
    @ParameterizedTest
    @EnumSource(names = "POSTGRESQL")
    void when_the_replica_of_a_pair_is_restarted_for_its_promotion_then_it_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.await(LONG);
        loseMaster(cluster);
        cluster.server(1).restart();
        cluster.server(1).promote(true);
        expectMaster(cluster, 1);
    }

    /** For a change of the schema, or because the password of the replicas was changed. */
    @ParameterizedTest
    @EnumSource
    void when_all_replicas_were_stopped_for_an_hour_then_the_promoted_one_is_published(Kind kind) {
        for (boolean isReported : new boolean[] {false, true}) {
            ClusterHistory cluster = new ClusterHistory(kind, 3);
            cluster.await(LONG);
            cluster.server(0).isIdle = true;
            cluster.server(1).isStopped = true;
            cluster.server(2).isStopped = true;
            cluster.await(3_600);
            loseMaster(cluster);
            cluster.server(1).promote(true);
            cluster.server(2).source = 1;
            cluster.server(2).isStopped = false;
            if (isReported) {
                cluster.reportPromotion(cluster.server(1));
            }
            expectMaster(cluster, 1);
        }
    }

    /** MySQL does not report how many replicas the old master has. */
    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "POSTGRESQL"})
    void when_a_replica_is_down_then_the_others_can_replace_a_reachable_master(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.await(LONG);
        cluster.server(3).isAlive = false;
        cluster.await(80);
        cluster.server(1).promote(true);
        cluster.server(2).source = 1;
        expectMaster(cluster, 1);
    }

    /** It was cloned as a virtual machine, for example. */
    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void when_two_replicas_have_the_same_id_then_the_promoted_one_is_published(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 4);
        cluster.server(2).takeIdOf(cluster.server(1));
        cluster.await(LONG);
        loseMaster(cluster);
        cluster.server(1).promote(true);
        cluster.server(3).source = 1;
        expectMaster(cluster, 1);
    }

    // ---- the data of a server

    @ParameterizedTest
    @EnumSource
    void when_a_rebuilt_server_is_the_master_again_then_a_restart_is_no_condition(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        for (int master = 0; master < 4; master++) {
            Server old = cluster.server(master % 2);
            Server next = cluster.server(1 - master % 2);
            old.isAlive = false;
            cluster.await(5);
            next.promote(true);
            expectMaster(cluster, 1 - master % 2);
            old.rebuildFrom(next);
            cluster.await(LONG);
            assertThat(cluster.condition()).as("rebuilt " + master).isEqualTo(Condition.NONE);
            next.isAlive = false;
            cluster.await(5);
            next.restart();
            cluster.await(LONG);
            assertThat(cluster.condition()).as("restarted " + master).isEqualTo(Condition.NONE);
        }
    }

    @ParameterizedTest
    @EnumSource
    void when_an_operator_has_acknowledged_a_backup_then_a_restart_is_no_condition(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        Map<String, Long> backup = cluster.server(0).data();
        cluster.await(LONG);
        cluster.server(0)
                .replaceBy(kind == Kind.MYSQL ? "new" : cluster.server(0).id(), backup);
        cluster.await(10);
        cluster.server(1).rebuildFrom(cluster.server(0));
        assertThat(cluster.condition())
                .isEqualTo(kind == Kind.POSTGRESQL ? Condition.MISSING_TRANSACTIONS : Condition.IDENTITY_CHANGED);
        cluster.acknowledge();
        cluster.await(LONG);
        assertThat(cluster.condition()).isEqualTo(Condition.NONE);
        cluster.await(LONG);
        cluster.server(0).restart();
        cluster.await(LONG);
        assertThat(cluster.condition()).isEqualTo(Condition.NONE);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_master_returns_without_its_last_transactions_then_the_condition_is_missing_transactions(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        Map<String, Long> synced = cluster.server(0).data();
        cluster.await(5);
        loseMaster(cluster);
        cluster.server(0).restartWith(synced);
        cluster.await(5);
        assertThat(cluster.condition()).isEqualTo(Condition.MISSING_TRANSACTIONS);
    }

    @ParameterizedTest
    @EnumSource(names = "MYSQL")
    void when_a_master_without_gtids_loses_its_volume_then_its_identity_has_changed(Kind kind) {
        ClusterHistory cluster = new ClusterHistory(kind, 2);
        cluster.hasGtids = false;
        cluster.await(LONG);
        cluster.server(0).restart();
        cluster.await(5);
        assertThat(cluster.condition()).isEqualTo(Condition.NONE);
        cluster.server(0).replaceBy("new", Map.of());
        cluster.await(5);
        assertThat(cluster.condition()).isEqualTo(Condition.IDENTITY_CHANGED);
    }
}
