package io.heliograph.failover.reparent;

import io.heliograph.command.failover.Step;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.DivergenceText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.topology.Durability;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The first phase of a switchover: demotes the master, and publishes the candidate once it has applied every
 * transaction.
 */
final class Switchover {
    /** A later demotion could leave the candidate too little time before {@link Attempt#TIMEOUT}. */
    private static final Duration DEMOTION_DEADLINE = Attempt.TIMEOUT.minus(Attempt.MAX_CATCH_UP.multipliedBy(2));

    /** A master that is unreachable for this long has died: the switchover ends, so that a failover can begin. */
    private static final Duration DEAD_MASTER_DELAY = Duration.ofSeconds(3);
    /**
     * The demoted master's GTID set must stay unchanged this long: MariaDB lets privileged users bypass
     * {@code read_only}.
     */
    private static final Duration DEMOTION_QUIET_PERIOD = Duration.ofMillis(50);

    private final Round round;
    private final Attempt attempt;
    private final HostPort master;
    private final HostPort candidate;

    Switchover(Round round) {
        this.round = round;
        this.attempt = round.attempt();
        this.master = round.reparent().from();
        this.candidate = round.reparent().to();
    }

    List<Action> next() {
        return Action.firstOf(
                this::rollBackIfFailed,
                this::checkServers,
                this::rollBackIfCommitsAreLost,
                () -> attempt.hooks().preFailover(round, candidate),
                this::demoteMaster,
                this::awaitCatchUp,
                this::awaitQuietMaster,
                () -> attempt.hooks().prePromote(round, candidate),
                this::publishCandidate);
    }

    private List<Action> rollBackIfFailed() {
        attempt.oldMasterUnreachable.observe(round.sample(), !round.isReachable(master));
        if (!attempt.rollbackCause.isEmpty()) {
            return round.rollBack(attempt.rollbackCause);
        }
        Duration deadline = round.at(master).writable() ? DEMOTION_DEADLINE : Attempt.TIMEOUT;
        return round.hasTakenLongerThan(deadline) || attempt.oldMasterUnreachable.heldFor(DEAD_MASTER_DELAY)
                ? round.rollBack(attempt.lastWait())
                : List.of();
    }

    private List<Action> checkServers() {
        if (!round.isReachable(master) || !round.isReachable(candidate)) {
            return Action.await(round.isReachable(master) ? candidate : master, ServerClauses.UNREACHABLE, abort());
        }
        // checked in every round: the candidate can inherit them from an intermediate master at any time
        // an entry that only MariaDB's history has is a blocker of the preflight, which the operator can ignore
        GtidSet errant = round.at(candidate)
                .server()
                .retrieved()
                .intersection(round.at(candidate).errant());
        if (errant.isEmpty()) {
            return List.of();
        }
        String problem =
                ServerClauses.errant(DivergenceText.gtids(round.at(candidate).server(), errant));
        return round.at(master).writable()
                ? Action.await(candidate, problem, abort())
                : round.rollBack(candidate + " " + problem);
    }

    /** A master that has crashed returns read-only, so it looks demoted even if it has lost commits. */
    private List<Action> rollBackIfCommitsAreLost() {
        Optional<Blocker> loss = FailoverPlan.blockerOfPromoting(round.cluster(), round.view());
        return loss.isPresent() && Durability.hasRestarted(round.cluster(), round.view())
                ? round.rollBack(loss.get().message())
                : List.of();
    }

    /**
     * First measures how long the candidate needs to reach a position of the master, because applications will wait
     * about as long. The first position is that of a marker, which reveals a dead connection or a backup lock even if
     * the master is idle.
     */
    private List<Action> demoteMaster() {
        if (!round.at(master).writable()) {
            return List.of();
        }
        Sample<GtidSet> target = attempt.catchUpTarget;
        if (target == null) {
            return Action.run(master, new Operation.WriteMarker());
        }
        if (round.at(candidate).server().executed().contains(target.value())) {
            if (!round.sample().sent().isAfter(target.received().plus(Attempt.MAX_CATCH_UP))) {
                return Action.run(master, new Operation.Demote());
            }
            attempt.catchUpTarget =
                    round.sample().with(round.at(master).server().executed());
        }
        return Action.await(candidate, ServerClauses.slowCatchUp(Attempt.MAX_CATCH_UP), abort());
    }

    private List<Action> awaitCatchUp() {
        return round.at(candidate)
                        .server()
                        .executed()
                        .contains(round.at(master).server().executed())
                ? List.of()
                : Action.await(candidate, ServerClauses.APPLYING_LAST_TRANSACTIONS, abort());
    }

    private List<Action> awaitQuietMaster() {
        ServerStatus status = round.at(master).server();
        if (!status.flavor().canBypassReadOnly()) {
            return List.of();
        }
        if (attempt.demotedGtids == null) {
            attempt.demotedGtids = status.executed();
        }
        if (!attempt.demotedGtids.contains(status.executed())) {
            return round.rollBack(Attempt.privilegedWriter(TimelineText.ANY_CLIENT, master));
        }
        attempt.oldMasterQuiet.observe(round.sample(), true);
        // a commit counts only if two checks see it
        return attempt.clientChecks >= 2 && attempt.oldMasterQuiet.heldFor(DEMOTION_QUIET_PERIOD)
                ? List.of()
                : Action.run(master, new Operation.FindCommittingClient());
    }

    private List<Action> publishCandidate() {
        return round.publish(
                candidate,
                round.reparent().reason(),
                List.of(
                        round.fencedStep(),
                        round.step(Step.Type.CANDIDATE_CHOSEN, TimelineText.caughtUp(candidate, master))));
    }

    private Remedy abort() {
        return Advice.abort(round.cluster().alias());
    }
}
