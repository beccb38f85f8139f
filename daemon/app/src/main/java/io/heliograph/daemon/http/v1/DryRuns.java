package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.Command;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.LazyList;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.explain.DryRunText;
import io.heliograph.failover.model.Forecast;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.DryRun;
import io.heliograph.fsm.Refused;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Responds to the dry runs that {@link DryRunText} describes. Each fails with 503 if no leader responds, as its write
 * would.
 */
public record DryRuns(LocalNode node, LiveController controller) {

    @ResponseSchema("DryRun")
    record Effects(
            String outcome,
            LazyList<DryRunText.Effect> effects,
            @JsonUnwrapped @Nullable Outlook ofCluster) {}

    /** What every dry run for one cluster reports. */
    record Outlook(
            @JsonInclude(Include.NON_NULL) @Nullable OperationJson lastOperation,
            @Nullable ReadinessJson readiness) {}

    /**
     * Returns the field {@code dryRun}; for DELETE, whose body a proxy may drop, the query parameter. Marks a dry run
     * for the audit log.
     *
     * @throws HttpProblem 400 if the value is neither true nor false
     */
    static boolean isRequested(ApiRequest request, boolean field) {
        boolean isDryRun = request.isDelete() ? Fields.queryFlag(request, "dryRun") : field;
        if (isDryRun) {
            request.markAsDryRun();
        }
        return isDryRun;
    }

    ApiResponse ofCluster(String alias, Command command) {
        node.catchUp();
        Forecast forecast = controller.forecast(alias, command);
        DryRun run = forecast.dryRun();
        if (run.result() instanceof Refused refused) {
            return WriteHandler.problem(
                    new WriteOutcome.Refused(refused.reason(), refused.message(), refused.actual()));
        }
        return respond(
                new DryRunText(System.currentTimeMillis()).ofCluster(alias, command, forecast),
                new Outlook(
                        OperationJson.lastOf(
                                run.before().clusters().get(alias).orElseThrow(),
                                node.state().history()),
                        ReadinessJson.of(run.after().clusters().get(alias).orElseThrow(), forecast.readiness())));
    }

    ApiResponse ofGroup(Command command) {
        node.catchUp();
        return respond(
                new DryRunText(System.currentTimeMillis())
                        .ofGroup(
                                node.state(),
                                command,
                                controller::status,
                                alias -> controller.forecast(alias, command)),
                null);
    }

    private static ApiResponse respond(List<DryRunText.Effect> effects, @Nullable Outlook outlook) {
        return ApiResponse.ok(new Effects("dry-run", LazyList.of(effects), outlook));
    }
}
