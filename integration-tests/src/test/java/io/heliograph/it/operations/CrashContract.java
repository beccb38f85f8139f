package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.RelayLog;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import org.junit.jupiter.api.Test;

/** What servers with the prescribed options keep in a crash, and when they discard their relay logs. */
abstract class CrashContract extends ServerContract {

    private boolean isMariaDb() {
        return servers.read(2).flavor().product().equals("MariaDB");
    }

    private RelayLog relayLog() {
        return servers.read(2).relayLog();
    }

    @Test
    void when_both_servers_crash_then_they_keep_every_commit_and_start_without_semi_sync() {
        enableSemiSync();
        awaitReplicated(1, 2);
        GtidSet acknowledged = executed(1);
        int[] rows = {servers.rows(1), servers.rows(2)};

        servers.kill(1);
        servers.kill(2);

        for (int server = 2; server >= 1; server--) {
            servers.start(server);
            assertThat(executed(server)).isEqualTo(acknowledged);
            assertThat(servers.rows(server)).isEqualTo(rows[server - 1]);
            assertThat(servers.read(server).isSemiSyncMaster()).isFalse();
            assertThat(servers.read(server).isSemiSyncReplica()).isFalse();
        }
        servers.eventually(() -> assertThat(servers.read(2).isReplicating()).isTrue());
    }

    @Test
    void when_a_master_crashes_then_its_recovery_commits_what_waited_for_an_ack() {
        enableSemiSync();
        awaitReplicated(1, 2);
        succeed(2, new Operation.StopReceiver(false));
        int rows = servers.rows(1);
        beginWaitingCommit(1);

        servers.kill(1);
        servers.start(1);

        assertThat(executed(1).subtract(executed(2)).size()).isOne();
        assertThat(servers.rows(1)).isEqualTo(rows + 1);
    }

    @Test
    void when_a_replica_crashes_then_only_mariadb_discards_its_relay_log() {
        GtidSet written = fillRelayLog();
        servers.kill(1);

        servers.kill(2);
        servers.start(2);

        assertThat(servers.read(2).retrieved().contains(written)).isEqualTo(!isMariaDb());
    }

    @Test
    void when_both_threads_restart_with_the_master_dead_then_only_mariadb_has_a_new_relay_log() {
        GtidSet written = fillRelayLog();
        RelayLog before = relayLog();
        servers.kill(1);

        succeed(2, new Operation.StopReceiver(true));
        assertThat(relayLog().continues(before)).isTrue();
        assertThat(servers.read(2).losesRelayLogOnStart()).isEqualTo(isMariaDb());
        succeed(2, new Operation.StartReceiver());

        assertThat(servers.read(2).retrieved().contains(written)).isEqualTo(!isMariaDb());
        assertThat(relayLog().continues(before)).isEqualTo(!isMariaDb());
    }

    @Test
    void when_a_source_option_changes_with_the_master_dead_then_the_relay_log_is_new() {
        GtidSet written = fillRelayLog();
        RelayLog before = relayLog();
        servers.kill(1);

        servers.changeSourceOption(2);

        assertThat(servers.read(2).retrieved().contains(written)).isFalse();
        assertThat(relayLog().continues(before)).isFalse();
    }

    @Test
    void when_a_new_relay_log_has_grown_beyond_the_old_one_then_it_is_still_told_apart() {
        fillRelayLog();
        RelayLog before = relayLog();

        servers.changeSourceOption(2);
        for (int i = 0; i < 5; i++) {
            commit(1);
        }
        awaitReplicated(1, 2);

        assertThat(relayLog().file()).isEqualTo(before.file());
        assertThat(relayLog().continues(before)).isFalse();
    }

    @Test
    void when_the_threads_restart_in_turn_then_the_relay_log_continues_with_the_master_alive_or_dead() {
        for (boolean isMasterDead : new boolean[] {false, true}) {
            GtidSet written = fillRelayLog();
            RelayLog before = relayLog();
            if (isMasterDead) {
                servers.kill(1);
            }

            succeed(2, new Operation.StartApplier());
            succeed(2, new Operation.StopReceiver(true));
            succeed(2, new Operation.StartReceiver());

            servers.eventually(() -> assertThat(executed(2)).isEqualTo(written));
            assertThat(relayLog().continues(before)).isTrue();
        }
    }
}
