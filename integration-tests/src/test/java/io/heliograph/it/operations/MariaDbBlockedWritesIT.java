package io.heliograph.it.operations;

import io.heliograph.failover.db.ServerStatus;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("ha")
class MariaDbBlockedWritesIT extends BlockedWritesContract {

    @Override
    RealPair start() throws SQLException {
        return RealPair.mariaDb();
    }

    @Override
    void setShowsLocks(boolean isShown) {
        servers.administer(1, (isShown ? "install soname" : "uninstall soname if exists") + " 'metadata_lock_info'");
    }

    @Test
    void when_a_backup_keeps_blocking_commits_then_writes_are_blocked_and_it_is_named() throws SQLException {
        setShowsLocks(true);
        long backup = hold("backup stage start", "backup stage block_commit");
        repeat(INSERT, 400);

        expectSteadily(ServerStatus.BlockedWrites.Cause.LOCK);
        expectHolder(backup);
    }
}
