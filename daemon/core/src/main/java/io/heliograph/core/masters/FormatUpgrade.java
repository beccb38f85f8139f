package io.heliograph.core.masters;

import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.core.group.Empty;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the group's {@link FormatLevel} after the last member was upgraded. The leader queries every member for the
 * highest level that it can read. A member that does not respond keeps the level as it is: it may return with the old
 * version.
 */
public final class FormatUpgrade {

    private static final Logger LOG = LoggerFactory.getLogger(FormatUpgrade.class);
    public static final Duration PAUSE = Duration.ofMillis(500);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final QueryFormat<Empty, Integer> FORMAT_LEVEL_QUERY = new QueryFormat<>(
            "format-level",
            QueriesProto.Empty.getDefaultInstance(),
            QueriesProto.FormatLevelResponse.getDefaultInstance()) {};

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final GroupQuery<Empty, Integer> query;
    private final WriteService writes;
    private final int highestLevel;

    /**
     * @param highestLevel the highest level that this node can read
     */
    public FormatUpgrade(ReplicatedLog log, Supplier<ReplicatedState> state, WriteService writes, int highestLevel) {
        this.log = log;
        this.state = state;
        this.query = GroupQuery.of(log, FORMAT_LEVEL_QUERY, () -> highestLevel);
        this.writes = writes;
        this.highestLevel = highestLevel;
    }

    /**
     * Raises the level if this node leads and all members support a higher one, and then finishes a
     * {@link io.heliograph.fsm.DraftMigration}. Blocks during the query.
     */
    public void check() {
        int now = state.get().level();
        if (now < highestLevel && log.status().isLeader()) {
            Map<GroupMember, Optional<Integer>> levels =
                    query.broadcast(new Empty(), TIMEOUT).join();
            int common = levels.values().stream()
                    .mapToInt(level -> level.orElse(0))
                    .min()
                    .orElse(0);
            // a member that was added meanwhile was not queried
            boolean isComplete = levels.keySet().equals(Set.copyOf(log.members()));
            if (common > now && isComplete && writes.raiseLevel(common) instanceof WriteOutcome.Committed) {
                LOG.info("All members can read format level {}; until now the group used {}", common, now);
            }
        }
        if (now >= Command.FinishMigration.LEVEL && state.get().isMigrating()) {
            finishMigration();
        }
    }

    /** Any node does this, because the leader may have had no snapshot. Another node may have been first. */
    private void finishMigration() {
        boolean isCurrent =
                log.catchUp(TIMEOUT).handle((index, failure) -> failure == null).join();
        if (isCurrent && state.get().isMigrating() && writes.finishMigration() instanceof WriteOutcome.Committed) {
            LOG.info("Migration from the draft format finished");
        }
    }
}
