package io.heliograph.daemon.http.v1;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.daemon.admin.Reparents;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.explain.LossSummary;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.fsm.MasterChange;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The timeline of a switchover or failover, and its summary. */
@ResponseSchema(value = "Problem", isPart = true)
record TimelineJson(
        @Nullable LossSummary loss,
        @Nullable Long outageMillis,
        boolean outageIsLowerBound,
        @Nullable String dataLoss,
        @Nullable String unconfirmedCommits,
        List<StepJson> timeline) {

    record StepJson(Instant time, String type, String text) {}

    static TimelineJson of(MasterChange change) {
        return of(change.timeline(), false, change);
    }

    /** @param history the cluster's changes of master, oldest first */
    static TimelineJson of(Reparent reparent, List<MasterChange> history) {
        // until the promotion, an entry with the same two servers is this reparent's only if it is the newest
        int oldest = Reparents.isPromoted(reparent) ? 0 : Math.max(0, history.size() - 1);
        return of(
                reparent.timeline(),
                reparent.to().equals(reparent.from()),
                history.stream()
                        .skip(oldest)
                        .filter(change -> change.from().equals(reparent.from())
                                && change.to().equals(reparent.to()))
                        .reduce((earlier, later) -> later)
                        .orElse(null));
    }

    /** @param change null if the master has not changed */
    private static TimelineJson of(List<Step> steps, boolean keepsMaster, @Nullable MasterChange change) {
        String reported = steps.stream()
                .filter(step -> step.type() == Step.Type.DATA_LOSS)
                .map(Step::text)
                .reduce((earlier, later) -> later)
                .orElse(null);
        return new TimelineJson(
                change == null ? null : LossSummary.of(change),
                Step.outageMillis(steps).orElse(null),
                Step.isOutageLowerBound(steps),
                change == null ? reported : TimelineText.dataLoss(change, reported),
                change == null ? null : TimelineText.unconfirmedCommits(change),
                keepsMaster && Step.first(Step.Type.ABORTED, steps).isPresent()
                        ? stepsOfRollback(steps)
                        : steps(steps));
    }

    static List<StepJson> steps(List<Step> steps) {
        return steps.stream().map(step -> json(step, step.type().text())).toList();
    }

    /** A rollback passes through the phases of a promotion, but promotes no server, and completes no change. */
    private static List<StepJson> stepsOfRollback(List<Step> steps) {
        boolean hasStoppedWrites = Step.startOfOutage(steps).isPresent();
        return steps.stream()
                .filter(step -> step.type() != Step.Type.PROMOTED)
                .filter(step -> hasStoppedWrites || step.type() != Step.Type.WRITES_RESUMED)
                .map(step -> json(
                        step,
                        step.type() == Step.Type.COMPLETED
                                ? "rolled-back"
                                : step.type().text()))
                .toList();
    }

    private static StepJson json(Step step, String type) {
        return new StepJson(Instant.ofEpochMilli(step.time()), type, step.text());
    }
}
