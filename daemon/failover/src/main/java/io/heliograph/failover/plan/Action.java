package io.heliograph.failover.plan;

import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.Step;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the leader does next. The actions of one round run in parallel. */
public sealed interface Action {

    /** The actions of a round that only asks for another one. */
    List<Action> POLL = List.of(new Poll());

    record Run(HostPort server, Operation<?> operation) implements Action {}

    /**
     * Publishes a master, which ends {@link Reparent.Phase#DEMOTING}. The old master means a rollback.
     *
     * @param reason for the history
     * @param steps for the timeline
     * @param roles see {@link io.heliograph.command.Command.PromoteMaster}, also for the components after it
     */
    record Publish(
            HostPort server,
            String reason,
            List<Step> steps,
            RoleState roles,
            boolean hasOldMasterReturned,
            @Nullable LossOutcome outcome)
            implements Action {}

    /** @param text for the timeline */
    record Enter(Reparent.Phase phase, String text) implements Action {}

    /** Commits a new state of the reconciler. No other action runs in that round. */
    record CommitRoles(RoleState state) implements Action {}

    /** Asks for another round soon, because something is about to change. */
    record Poll() implements Action {}

    /** Asks every node to make the old master read-only, and whether its stores have received the withdrawal. */
    record FenceThroughPeers() implements Action {}

    /** Reads the scheduled events that the operator had disabled on the old master. */
    record ReadDisabledEvents(HostPort server) implements Action {}

    /**
     * Reads the transactions that a server can no longer send, unless that read is running.
     *
     * @param runId identifies the server's process
     */
    record ReadPurged(HostPort server, String runId) implements Action {}

    /**
     * Starts a hook, unless one is running. The rules repeat this action until the hook has ended.
     *
     * @param newMaster null if a failover has no candidate yet
     */
    record RunHook(Hook hook, @Nullable HostPort newMaster) implements Action {}

    /**
     * Commits {@link Reparent.Fact#UNDER_WAY}, which fails if a pause has come first.
     *
     * @param stoppedReplicas the replicas that the operator has stopped since the failover began
     */
    record MarkUnderWay(List<HostPort> stoppedReplicas) implements Action {}

    /**
     * Withdraws the old master, which a failover postpones while a hook may veto it.
     *
     * @param blanksKeys whether to empty its keys
     */
    record WithdrawMaster(boolean blanksKeys) implements Action {}

    /** Inspects the recipient or a donor of a rebuild, unless that read is running. */
    record ReadCopyFacts(HostPort server) implements Action {}

    /** Starts a job, unless the server has one. */
    record StartRebuildJob(RebuildJob job) implements Action {}

    record ReadHookProgress(RebuildJob job) implements Action {}

    record Wait(Blocker blocker) implements Action {}

    /** Returns the actions of the first phase that has any. */
    @SafeVarargs
    static List<Action> firstOf(Supplier<List<Action>>... phases) {
        for (Supplier<List<Action>> phase : phases) {
            List<Action> actions = phase.get();
            if (!actions.isEmpty()) {
                return actions;
            }
        }
        return List.of();
    }

    static List<Action> run(HostPort server, Operation<?> operation) {
        return List.of(new Action.Run(server, operation));
    }

    /**
     * @param text continues a sentence whose subject is the server
     */
    static List<Action> await(HostPort server, String text, Remedy remedy) {
        return List.of(new Action.Wait(new Blocker(Blocker.Kind.WAITING, server, server + " " + text, remedy)));
    }

    static List<Run> runsAmong(List<Action> actions) {
        return actions.stream()
                .filter(Run.class::isInstance)
                .map(Run.class::cast)
                .toList();
    }
}
