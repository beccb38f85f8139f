package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.fsm.RegisteredCluster;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The schema {@code Readiness}. It has either a plan or blockers. */
record ReadinessJson(
        boolean automatic,
        boolean ready,
        @JsonUnwrapped Readiness.@Nullable Ready plan,
        @JsonInclude(Include.NON_NULL) @Nullable List<BlockerJson> blockers) {

    static @Nullable ReadinessJson of(RegisteredCluster cluster, @Nullable Readiness readiness) {
        boolean isAutomatic = cluster.policy().isAutomatic();
        if (readiness instanceof Readiness.Blocked blocked) {
            return new ReadinessJson(isAutomatic, false, null, BlockerJson.of(blocked.blockers()));
        }
        return readiness instanceof Readiness.Ready plan ? new ReadinessJson(isAutomatic, true, plan, null) : null;
    }
}
