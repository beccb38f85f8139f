package io.heliograph.failover.control.execute;

import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Guard;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Sample;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the hooks of one cluster one at a time, also across reparents, so that an earlier hook cannot undo the work of a
 * later one.
 */
public final class HookSlot {

    private final String alias;
    private final Context context;
    private boolean isBusy;
    /** The hook that runs, unless it is being killed. */
    private @Nullable Running running;

    private record Running(Hook hook, Guard guard) {}

    public HookSlot(String alias, Context context) {
        this.alias = alias;
        this.context = context;
    }

    /**
     * Starts the hook after a Raft barrier, if the slot is free and the guard still holds then. Otherwise a later round
     * asks again.
     */
    void offer(Call.RunHook call, Guard guard, Consumer<Sample<String>> completed) {
        if (isBusy) {
            return;
        }
        isBusy = true;
        context.call(new Call.Barrier(), isLeader -> {
            isBusy = isLeader.value() && holds(guard);
            if (isBusy) {
                running = new Running(call.hook(), guard);
                context.call(call, result -> {
                    isBusy = false;
                    running = null;
                    completed.accept(result);
                });
            }
        });
    }

    /**
     * Kills a hook whose phase has ended, or that the next leader will run again. Post-promote may outlast its
     * reparent.
     */
    public void killIfObsolete() {
        Running current = running;
        if (current != null
                && (current.hook == Hook.POST_PROMOTE
                        ? current.guard.term() != context.leaderTerm()
                        : !holds(current.guard))) {
            running = null;
            context.emit(new Effect.KillHook(alias));
        }
    }

    private boolean holds(Guard guard) {
        return guard.holds(context.state(), alias, context.leaderTerm());
    }
}
