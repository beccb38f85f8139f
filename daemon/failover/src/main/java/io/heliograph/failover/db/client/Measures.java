package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.ServerStatus;
import java.io.IOException;
import java.util.List;

/** How each {@link Measure} is read and lifted, and how those of an old master are set. */
final class Measures {

    /**
     * Persisted in {@code init_replica}, where it does nothing. It tells Heliograph's {@code super_read_only} from one
     * that the operator has persisted.
     */
    private static final String FENCE_MARK = "'do ''fenced by heliograph'';'";

    /** An expression for the {@link ServerStatus#settings} of the measures that are on, as words {@code key=value}. */
    static final String SETTINGS = """
            concat_ws(' ', if(%s, '%s=1', null), if(%s, concat('%s=', %s), null)
              /*M! , if(is_used_lock(%s), '%s=1', null) */
              /*!80000 , (select '%s=1' from performance_schema.persisted_variables
                          where variable_name = 'init_replica' and locate(%s, variable_value) limit 1) */)""".formatted(
                    InitConnect.GATE.position(),
                    Measure.LOGIN_GATE.key(),
                    InitConnect.BAR.position(),
                    Measure.REPLICA_BAR.key(),
                    InitConnect.BAR.label(8),
                    CommitWatch.LOCK,
                    Measure.COMMIT_WATCH.key(),
                    Measure.PERSISTED_FENCE.key(),
                    FENCE_MARK);

    private static final String END_WATCH = "kill coalesce(is_used_lock(" + CommitWatch.LOCK + "), 0)";

    private Measures() {}

    /** Carries out {@link Operation.PersistFence}. One statement, so that the setting is never without its mark. */
    static void persistFence(AdminSession admin) throws ServerError, IOException {
        if (admin.run("select 1 from performance_schema.persisted_variables"
                        + " where variable_name = 'super_read_only' and variable_value in ('ON', '1')")
                .isEmpty()) {
            admin.session().requireReleasedSockets();
            admin.change("set persist init_replica = concat(" + FENCE_MARK
                    + ", coalesce(@@global.init_replica, '')), persist super_read_only = 1");
        }
    }

    /** Carries out {@link Operation.BlockCommits}. */
    static void blockCommits(AdminSession admin) throws ServerError, IOException {
        admin.set(List.of(
                "rpl_semi_sync_master_timeout = " + Measure.blockTimeoutMillis(admin.last()),
                "rpl_semi_sync_master_wait_no_slave = 1",
                "rpl_semi_sync_master_enabled = 1"));
    }

    /** Removes a measure if the last status shows it. */
    static void lift(AdminSession admin, Measure measure) throws ServerError, IOException {
        if (measure.isOn(admin.last())) {
            for (String statement : statementsToLift(measure, admin.last())) {
                admin.change(statement);
            }
        }
    }

    /** The status shows the measure for as long as it has an effect, so that any node completes an interrupted lift. */
    static List<String> statementsToLift(Measure measure, ServerStatus status) {
        return switch (measure) {
            // a fenced master has kept its semi-sync as the commit block
            case COMMIT_WATCH ->
                status.isWritable() || !status.sources().isEmpty()
                        ? List.of(END_WATCH)
                        : List.of("set global rpl_semi_sync_master_enabled = 0", END_WATCH);
            case LOGIN_GATE -> List.of(InitConnect.GATE.remove());
            case REPLICA_BAR -> List.of(InitConnect.BAR.remove());
            case COMMIT_BLOCK ->
                List.of("set global rpl_semi_sync_master_enabled = 0, global rpl_semi_sync_master_timeout = "
                        + Measure.operatorsTimeoutMillis(status));
            case PERSISTED_FENCE ->
                List.of(
                        "reset persist if exists super_read_only",
                        "set persist init_replica = replace(@@global.init_replica, " + FENCE_MARK + ", '')",
                        // the operator's own statements stay persisted, because they may have been before
                        "set @undo = if(@@global.init_replica = '', 'reset persist if exists init_replica', 'do 0')",
                        "prepare undo_fence from @undo",
                        "execute undo_fence");
        };
    }
}
