package io.heliograph.daemon.http.v1;

import io.heliograph.command.Step;
import io.heliograph.daemon.ha.explain.TimelineText;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.fsm.MasterChange;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The timeline of a switchover or failover, and its summary. */
@ResponseSchema(value = "Problem", isPart = true)
record TimelineJson(
        @Nullable Long outageMillis, boolean outageIsLowerBound, @Nullable String dataLoss, List<StepJson> timeline) {

    record StepJson(Instant time, Step.Type type, String text) {}

    static TimelineJson of(List<Step> steps) {
        String dataLoss = steps.stream()
                .filter(step -> step.type() == Step.Type.DATA_LOSS)
                .map(Step::text)
                .reduce((earlier, later) -> later)
                .orElse(null);
        return new TimelineJson(
                Step.outageMillis(steps).orElse(null), Step.isOutageLowerBound(steps), dataLoss, steps(steps));
    }

    /** Includes the loss that was measured after the failover. */
    static TimelineJson of(MasterChange change) {
        TimelineJson recorded = of(change.timeline());
        return new TimelineJson(
                recorded.outageMillis,
                recorded.outageIsLowerBound,
                TimelineText.dataLoss(change, recorded.dataLoss),
                recorded.timeline);
    }

    static List<StepJson> steps(List<Step> steps) {
        return steps.stream()
                .map(step -> new StepJson(Instant.ofEpochMilli(step.time()), step.type(), step.text()))
                .toList();
    }
}
