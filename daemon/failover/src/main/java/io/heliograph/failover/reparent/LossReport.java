package io.heliograph.failover.reparent;

import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.plan.Situation;
import io.heliograph.failover.topology.DataLoss;
import io.heliograph.fsm.MasterChange;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/** Puts the fence and the loss of a failover into the words of its timeline. It decides nothing. */
final class LossReport {

    private final Round round;
    private final HostPort master;
    private final FailoverPlan plan;
    private final Situation.Fence fence;

    LossReport(Round round) {
        this.round = round;
        this.master = round.reparent().from();
        this.plan = round.plan();
        this.fence = round.fence();
    }

    /** Valid once the receivers are stopped. */
    Step fencedStep() {
        String receivers = TimelineText.receiversStopped(master, round.attempt().pendingFence)
                + round.cluster().roles().all(ServerState::hasVanished).stream()
                        .map(server -> "; " + TimelineText.ignoresVanished(server))
                        .collect(Collectors.joining());
        if (plan.isLossless() || fence instanceof Situation.ReadOnly) {
            return round.step(Step.Type.FENCED, receivers);
        }
        return fence instanceof Situation.Stopped stopped
                ? round.step(Step.Type.FENCED, stopped.proof() + "; " + receivers)
                : round.step(Step.Type.NOT_FENCED, TimelineText.mayStillAcceptWrites(master, receivers));
    }

    /** Empty if there is nothing to report. */
    Optional<Step> lossStep() {
        Long millis = fence instanceof Situation.Stopped && !plan.isLossless() ? plan.periodMillis() : null;
        Long seconds = millis == null || round.state().level() < LossOutcome.LEVEL ? null : (millis + 999) / 1000;
        return describe().map(text -> new Step(round.now().millis(), Step.Type.DATA_LOSS, null, text, seconds));
    }

    private Optional<String> describe() {
        HostPort candidate = Objects.requireNonNull(plan.candidate());
        GtidSet lost = plan.countableMissing();
        if (plan.resumesMaster() && !plan.isLossless()) {
            if (!lost.isEmpty()) {
                return Optional.of(TimelineText.lostInRestart(master, lost.sizeText(), lost));
            }
            return Optional.of(
                    round.at(master).writable()
                            ? TimelineText.restartedWritable(master)
                            : TimelineText.restartedWithoutFlushing(master));
        }
        List<String> parts = new ArrayList<>();
        boolean isReadOnly = fence instanceof Situation.ReadOnly;
        // the loss of an asynchronous cluster is given as a period, unless the old master is back
        if (!plan.isBounded() && (isReadOnly || round.reparent().semiSync().requiredAcks() > 0)) {
            parts.add(TimelineText.LOSS_UNKNOWN);
        }
        LossOutcome outcome = new Publication(round, candidate).outcome();
        boolean isPossiblyAcknowledged =
                !plan.resumesMaster() && plan.isLossless() && outcome instanceof LossOutcome.Lost;
        if (!lost.isEmpty() && (!plan.isLossless() || isPossiblyAcknowledged)) {
            parts.add(TimelineText.lostTransactions(candidate, lost.sizeText(), master, lost));
        }
        if (isPossiblyAcknowledged) {
            parts.add(TimelineText.finding(LossFinding.POSSIBLY_ACKNOWLEDGED));
        }
        if (!plan.isLossless() && !isReadOnly) {
            parts.add(describePeriod(candidate));
        }
        parts.addAll(plan.caveats());
        if (outcome.equals(new LossOutcome.Unknown(LossOutcome.Cause.VANISHED_REPLICA))) {
            plan.assumedSilent().forEach(replica -> parts.add(TimelineText.ignoresVanished(replica)));
        } else if (outcome.equals(new LossOutcome.Unknown(LossOutcome.Cause.UNCHECKED_COMMITS))) {
            parts.add(TimelineText.stoppedWithHungCommits(master));
        }
        unfinishedFailoverWithLoss().ifPresent(earlier -> parts.add(TimelineText.lostInUnfinishedFailover(earlier)));
        return parts.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", parts));
    }

    /**
     * The previous failover, if it reported data loss and ended before it promoted its candidate. That candidate is
     * this failover's old master. Empty once the master before it has rejoined.
     */
    private Optional<MasterChange> unfinishedFailoverWithLoss() {
        return round.state().history().of(round.cluster().alias()).stream()
                .reduce((earlier, later) -> later)
                .filter(last -> Step.first(Step.Type.DATA_LOSS, last.timeline()).isPresent()
                        && Step.first(Step.Type.PROMOTED, last.timeline()).isEmpty()
                        && round.cluster().roles().of(last.from()).isReplaced());
    }

    private String describePeriod(HostPort candidate) {
        Long millis = plan.periodMillis();
        if (fence instanceof Situation.Stopped stopped) {
            return millis == null
                    ? TimelineText.LOST_UNKNOWN_PERIOD
                    : TimelineText.lostAtMost(DataLoss.seconds(millis), stopped.proof());
        }
        return TimelineText.lostWithoutFence(round.loss()
                .millis(round.at(candidate).server().withoutRelayLog())
                .filter(unused -> !plan.hasMisleadingGtids(candidate))
                .map(DataLoss::seconds)
                .orElse(null));
    }
}
