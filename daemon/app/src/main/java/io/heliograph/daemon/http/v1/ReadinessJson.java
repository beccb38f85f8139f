package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.model.Readiness;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The schema {@code Readiness}. It has either a plan or blockers. */
record ReadinessJson(
        boolean automatic,
        boolean ready,
        @JsonUnwrapped @Nullable Plan plan,
        @JsonInclude(Include.NON_NULL) @Nullable List<BlockerJson> blockers,
        @JsonInclude(Include.NON_NULL) @Nullable String note) {

    /** See {@link Readiness.Ready}. */
    record Plan(
            HostPort candidate,
            String reason,
            List<HostPort> candidates,
            @Nullable Long worstCaseLossMillis,
            List<String> warnings) {

        static Plan of(Readiness.Ready ready) {
            return new Plan(
                    ready.candidate(),
                    ready.reason(),
                    ready.candidates(),
                    ready.worstCaseLossMillis(),
                    ready.warningMessages());
        }
    }

    static @Nullable ReadinessJson of(RegisteredCluster cluster, @Nullable Readiness readiness) {
        boolean isAutomatic = cluster.policy().isAutomatic();
        String note = cluster.policy().isLossless() ? ReadinessText.LOGINS_HELD : null;
        if (readiness instanceof Readiness.Blocked blocked) {
            return new ReadinessJson(isAutomatic, false, null, BlockerJson.of(blocked.blockers()), note);
        }
        return readiness instanceof Readiness.Ready ready
                ? new ReadinessJson(isAutomatic, true, Plan.of(ready), null, note)
                : null;
    }
}
