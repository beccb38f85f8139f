package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Operation.Acks;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.Outcome.State;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What each {@link Operation} does to a server. The simulated servers and the real ones pass the same assertions. */
abstract class OperationContract extends ServerContract {

    // ---- the lock

    @Test
    void when_another_leader_has_taken_the_lock_then_operations_and_one_read_fail() {
        servers.read(2);
        servers.takeLock(2);

        assertThat(servers.execute(2, PROMOTE).state()).isIn(State.UNREACHABLE, State.NOT_SENT);

        assertThat(servers.readReportsLostLock(2)).isTrue();
        assertThat(servers.read(2).isWritable()).isFalse();
        assertThat(servers.read(2).isReplicating()).isTrue();
        assertThat(servers.execute(2, PROMOTE)).isEqualTo(Outcome.ok(true));
    }

    // ---- Demote, Fence, FindCommittingClient

    @Test
    void when_a_master_is_demoted_then_it_rejects_writes() {
        GtidSet before = executed(1);

        demote(1);

        assertThat(servers.read(1).isWritable()).isFalse();
        awaitResult(servers.write(1), false);
        assertThat(executed(1)).isEqualTo(before);
    }

    @Test
    void when_a_statement_runs_for_long_then_demotion_fails_but_fencing_succeeds() {
        servers.beginLongStatement(1);

        assertThat(run(1, new Operation.Demote()).state()).isEqualTo(State.ERROR);
        commit(1);

        succeed(1, new Operation.Fence());
        assertThat(servers.read(1).isWritable()).isFalse();
    }

    @Test
    void when_a_master_is_fenced_then_its_waiting_commit_is_not_acknowledged_and_prevents_the_rejoin() {
        enableSemiSync();
        succeed(2, new Operation.StopReceiver(false));
        CompletableFuture<Boolean> waiting = beginWaitingCommit(1);
        long withoutAck = servers.read(1).commitsWithoutAck();

        assertThat(run(1, new Operation.Fence())).isEqualTo(Outcome.ok(withoutAck));

        assertThat(servers.read(1).isWritable()).isFalse();
        assertThat(servers.read(1).commitsWithoutAck()).isGreaterThan(withoutAck);
        assertThat(servers.read(1).isSemiSyncMaster())
                .isEqualTo(!servers.read(1).flavor().keepsKilledCommits());
        awaitResult(waiting, false);
        servers.eventually(
                () -> assertThat(executed(1).subtract(executed(2)).size()).isOne());
        succeed(2, PROMOTE);
        assertThat(run(1, repoint(2, GtidSet.NONE, true, true)).state()).isEqualTo(State.ERROR);
        assertThat(servers.read(1).sources()).isEmpty();
    }

    @Test
    void when_a_promotion_waits_for_a_replica_then_the_server_is_writable_only_once_that_has_connected() {
        succeed(1, new Operation.Fence());

        assertThat(run(2, new Operation.Promote(1, SimServers.DAY_MILLIS, Duration.ofMillis(200))))
                .isEqualTo(Outcome.ok(false));
        assertThat(servers.read(2).isWritable()).isFalse();

        succeed(1, repoint(2, GtidSet.NONE, true, true));
        succeed(2, new Operation.Promote(1, SimServers.DAY_MILLIS, Duration.ofSeconds(20)));
        commit(2);
    }

    /** MySQL's super_read_only has no exceptions. */
    @Test
    void when_a_privileged_client_commits_on_a_demoted_master_then_it_is_found_on_mariadb() {
        demote(1);
        assertThat(run(1, new Operation.FindCommittingClient())).isEqualTo(Outcome.ok(""));

        servers.beginPrivilegedCommit(1);

        boolean canBypass = servers.read(1).flavor().canBypassReadOnly();
        servers.eventually(() ->
                assertThat(run(1, new Operation.FindCommittingClient()).value()).matches(canBypass ? ".+@.+" : ""));
    }

    // ---- StopReceiver, StartApplier, StartReceiver, ConfigureReplica

    @Test
    void when_the_receiver_is_stopped_then_commits_wait_until_replication_is_started_with_acks() {
        enableSemiSync();

        succeed(2, new Operation.StopReceiver(false));

        assertThat(servers.read(2).isSemiSyncReplica()).isFalse();
        assertThat(source(2).isStarted()).isFalse();
        assertThat(source(2).isApplying()).isTrue();
        CompletableFuture<Boolean> waiting = beginWaitingCommit(1);

        succeed(2, new Operation.ConfigureReplica(Acks.ON, false));
        assertThat(source(2).isStarted()).isFalse();
        succeed(2, new Operation.StartReceiver());

        awaitResult(waiting, true);
        assertThat(servers.read(2).isSemiSyncReplica()).isTrue();
    }

    @Test
    void when_both_servers_are_configured_for_semi_sync_then_commits_depend_on_the_replica() {
        succeed(2, new Operation.ConfigureReplica(Acks.ON, true));
        succeed(1, new Operation.ConfigureMaster(1, SimServers.DAY_MILLIS));

        commit(1);
        awaitReplicated(1, 2);
        assertThat(servers.read(1).failoverWarnings()).isEmpty();
        assertThat(servers.read(2).failoverWarnings()).isEmpty();
        assertThat(servers.read(2).hasSlowTimeouts()).isFalse();
        assertThat(servers.read(2).isAcknowledging()).isTrue();
        assertThat(servers.read(1).semiSyncClients()).isOne();
        assertThat(servers.read(1).hasFallenBack()).isFalse();
        succeed(2, new Operation.StopReceiver(false));
        beginWaitingCommit(1);
    }

    @Test
    void when_replication_is_started_without_acks_then_the_replica_gets_a_commit_that_keeps_waiting() {
        enableSemiSync();
        succeed(2, new Operation.StopReceiver(false));
        GtidSet before = executed(1);
        CompletableFuture<Boolean> waiting = beginWaitingCommit(1);

        succeed(2, new Operation.StartReceiver());

        servers.eventually(() -> assertThat(executed(2).subtract(before).size()).isOne());
        assertThat(servers.hasWaitingCommit(1)).isTrue();
        assertThat(waiting).isNotDone();
        assertThat(servers.read(1).waitingCommits()).isOne();
        assertThat(servers.read(1).areWaitingCommitsIn(servers.read(2).retrieved()))
                .isTrue();
    }

    @Test
    void when_acks_are_enabled_after_a_waiting_commit_was_received_then_it_keeps_waiting() {
        enableSemiSync();
        succeed(2, new Operation.ConfigureReplica(Acks.OFF, false));
        assertThat(servers.read(2).maySendAcks()).isFalse();
        GtidSet before = executed(1);
        CompletableFuture<Boolean> waiting = beginWaitingCommit(1);
        servers.eventually(() -> assertThat(executed(2).subtract(before).size()).isOne());

        // only once: a MariaDB dump thread that ends just after its start can hang, and then blocks its successors
        assertThat(run(2, new Operation.ConfigureReplica(Acks.ON, false))).isEqualTo(Outcome.ok(true));

        servers.eventually(() -> assertThat(servers.read(1).semiSyncClients()).isOne());
        assertThat(servers.hasWaitingCommit(1)).isTrue();
        assertThat(waiting).isNotDone();
    }

    @Test
    void when_the_applier_starts_before_the_receiver_stops_then_the_relay_log_is_applied() {
        fillRelayLog();

        succeed(2, new Operation.StartApplier());
        succeed(2, new Operation.StopReceiver(false));

        awaitReplicated(1, 2);
    }

    @Test
    void when_the_applier_starts_after_the_receiver_stops_then_only_mariadb_discards_the_relay_log() {
        GtidSet written = fillRelayLog();

        succeed(2, new Operation.StopReceiver(false));
        succeed(2, new Operation.StartApplier());

        if (servers.read(2).flavor().discardsRelayLogOnStart()) {
            assertThat(written.subtract(servers.read(2).retrieved()).size()).isOne();
        } else {
            awaitReplicated(1, 2);
        }
    }

    @Test
    void when_only_the_receiver_is_started_then_a_stopped_applier_stays_stopped() {
        servers.stopApplier(2);
        succeed(2, new Operation.StopReceiver(false));

        succeed(2, new Operation.StartReceiver());

        assertThat(source(2).isStarted()).isTrue();
        assertThat(source(2).isApplying()).isFalse();
    }

    @Test
    void when_a_server_has_no_source_then_its_replication_cannot_be_started() {
        assertThat(run(1, new Operation.StartApplier()).state()).isEqualTo(State.ERROR);
        assertThat(run(1, new Operation.StartReceiver()).state()).isEqualTo(State.ERROR);
    }

    // ---- Promote, Repoint, SetSemiSync

    @Test
    void when_a_replica_is_promoted_without_semi_sync_then_it_commits_alone() {
        succeed(2, PROMOTE);

        assertThat(servers.read(2).sources()).isEmpty();
        assertThat(servers.read(2).isSemiSyncMaster()).isFalse();
        commit(2);
    }

    @Test
    void when_a_replica_is_promoted_with_semi_sync_then_its_commits_wait_until_the_old_master_is_repointed() {
        enableSemiSync();
        demote(1);
        awaitReplicated(1, 2);

        succeed(2, PROMOTE_WITH_SEMI_SYNC);

        assertThat(servers.read(2).fencingAcks()).isOne();
        assertThat(servers.read(2).isSemiSyncReplica()).isFalse();
        assertThat(servers.read(2).failoverWarnings()).isEmpty();
        CompletableFuture<Boolean> waiting = beginWaitingCommit(2);

        succeed(1, repoint(2, GtidSet.NONE, true, true));

        awaitResult(waiting, true);
        commit(2);
        awaitReplicated(2, 1);
        assertThat(source(1).port()).isEqualTo(servers.address(2).port());
        assertThat(source(1).id()).isEqualTo(servers.read(2).id());
        assertThat(servers.read(1).isSemiSyncMaster()).isFalse();
        assertThat(servers.read(1).isWritable()).isFalse();
        assertThat(servers.read(1).failoverWarnings()).isEmpty();
    }

    @Test
    void when_a_replica_has_errant_transactions_then_it_is_repointed_only_if_they_are_named() {
        servers.writeErrantTransaction(2);
        GtidSet errant = executed(2).subtract(executed(1));
        assertThat(errant.isEmpty()).isFalse();

        assertThat(run(2, repoint(1, GtidSet.NONE, false, true)).state()).isEqualTo(State.ERROR);
        assertThat(source(2).isStarted()).isFalse();
        assertThat(source(2).isApplying()).isFalse();

        succeed(2, repoint(1, errant, false, true));
        commit(1);
        awaitReplicated(1, 2);
    }

    @Test
    void when_a_repointed_replica_must_not_start_then_it_stays_stopped() {
        succeed(2, repoint(1, GtidSet.NONE, false, false));

        assertThat(source(2).isStarted()).isFalse();
        assertThat(source(2).isApplying()).isFalse();
        assertThat(servers.read(2).isSemiSyncReplica()).isFalse();
    }

    @Test
    void when_semi_sync_is_disabled_then_a_waiting_commit_is_acknowledged_without_a_replica() {
        enableSemiSync();
        succeed(2, new Operation.StopReceiver(false));
        CompletableFuture<Boolean> waiting = beginWaitingCommit(1);

        succeed(1, new Operation.SetSemiSync(false));

        awaitResult(waiting, true);
        assertThat(servers.read(1).fencingAcks()).isZero();

        succeed(1, new Operation.SetSemiSync(true));

        assertThat(beginWaitingCommit(1)).isNotDone();
    }

    /** MySQL refuses to stop the applier meanwhile. */
    @Test
    void when_a_backup_runs_on_a_replica_then_it_is_still_repointed_and_promoted() {
        servers.beginBackup(2);

        succeed(2, repoint(1, GtidSet.NONE, true, true));
        commit(1);
        awaitReplicated(1, 2);
        succeed(2, PROMOTE);

        assertThat(servers.read(2).sources()).isEmpty();
        commit(2);
    }

    // ---- KillDumpThread

    @Test
    void when_the_dump_thread_of_a_silent_replica_is_killed_then_the_master_does_not_count_it_until_it_returns() {
        enableSemiSync();
        succeed(2, new Operation.ConfigureReplica(Acks.ON, true));
        commit(1);
        Operation<Boolean> kill = new Operation.KillDumpThread(servers.address(2), "", List.of());
        servers.freeze(2);
        try {
            CompletableFuture<Boolean> waiting = beginWaitingCommit(1);
            assertThat(servers.read(1).semiSyncClients()).isOne();

            assertThat(run(1, kill)).isEqualTo(Outcome.ok(true));

            servers.eventually(
                    () -> assertThat(servers.read(1).semiSyncClients()).isZero());
            servers.eventually(() -> assertThat(run(1, kill)).isEqualTo(Outcome.ok(false)));
            assertThat(servers.hasWaitingCommit(1)).isTrue();
            assertThat(waiting).isNotDone();
        } finally {
            servers.thaw(2);
        }
        servers.eventually(() -> assertThat(servers.read(1).semiSyncClients()).isOne());
    }

    @Test
    void when_another_replica_has_the_same_host_then_no_dump_thread_is_killed() {
        enableSemiSync();
        HostPort replica = servers.address(2);
        HostPort other = new HostPort(replica.host(), 1);

        assertThat(run(1, new Operation.KillDumpThread(replica, "", List.of(other))))
                .isEqualTo(Outcome.ok(false));

        assertThat(servers.read(1).semiSyncClients()).isOne();
    }

    @Test
    void when_a_replica_comes_from_another_address_then_only_mysql_finds_its_dump_thread() {
        enableSemiSync();
        ServerStatus replica = servers.read(2);
        HostPort translated = servers.address(1);
        servers.freeze(2);
        try {
            assertThat(run(1, new Operation.KillDumpThread(translated, replica.id(), List.of(translated))))
                    .isEqualTo(Outcome.ok(replica.flavor().hasUniqueId()));

            servers.eventually(() -> assertThat(servers.read(1).semiSyncClients())
                    .isEqualTo(replica.flavor().hasUniqueId() ? 0 : 1));
        } finally {
            servers.thaw(2);
        }
        servers.eventually(() -> assertThat(servers.read(1).semiSyncClients()).isOne());
    }

    // ---- WriteMarker

    @Test
    void when_a_marker_is_written_then_the_result_has_one_more_transaction_which_replicates() {
        GtidSet before = executed(1);

        GtidSet marked = run(1, new Operation.WriteMarker()).result().orElseThrow();

        assertThat(marked.subtract(before).size()).isOne();
        assertThat(executed(1)).isEqualTo(marked);
        awaitReplicated(1, 2);
    }

    @Test
    void when_commits_are_blocked_then_a_marker_fails_with_an_error() {
        enableSemiSync();
        succeed(2, new Operation.StopReceiver(false));

        assertThat(run(1, new Operation.WriteMarker()).state()).isEqualTo(State.ERROR);
    }

    // ---- EnableEvents

    @Test
    void when_the_master_changes_then_its_enabled_events_run_on_the_new_one_only() {
        String purge = servers.createEvent("purge_rows", true);
        String off = servers.createEvent("unused", false);
        demote(1);
        awaitReplicated(1, 2);
        succeed(2, PROMOTE);
        assertThat(servers.enabledEvents(1)).isEmpty();
        assertThat(servers.disabledEvents(1)).containsExactly(off);

        assertThat(run(2, new Operation.EnableEvents(null))).isEqualTo(Outcome.ok(false));
        assertThat(servers.enabledEvents(2)).isEmpty();

        succeed(2, new Operation.EnableEvents(Set.of(off)));

        assertThat(servers.enabledEvents(2)).containsExactly(purge);
        assertThat(servers.disabledEvents(2)).containsExactly(off);
        succeed(2, new Operation.EnableEvents(null));
    }

    @Test
    void when_semi_sync_is_off_for_a_moment_then_the_count_of_commits_without_an_ack_grows() {
        enableSemiSync();
        long before = servers.read(1).commitsWithoutAck();

        succeed(1, new Operation.SetSemiSync(false));
        commit(1);
        succeed(1, new Operation.SetSemiSync(true));

        assertThat(servers.read(1).commitsWithoutAck()).isGreaterThan(before);
    }
}
