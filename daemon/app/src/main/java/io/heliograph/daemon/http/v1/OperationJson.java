package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.fsm.MasterHistory;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The schema {@code Operation}. */
record OperationJson(
        long id,
        String kind,
        HostPort from,
        HostPort to,
        Reparent.Phase phase,
        String reason,
        List<HostPort> errantServers,
        @JsonUnwrapped TimelineJson steps) {

    /** The running or last switchover or failover; null for none. */
    static @Nullable OperationJson lastOf(RegisteredCluster cluster, MasterHistory history) {
        Reparent last = cluster.reparentOrNull();
        return last == null
                ? null
                : new OperationJson(
                        last.id(),
                        TimelineText.operation(last),
                        last.from(),
                        last.to(),
                        last.phase(),
                        last.explanation(),
                        cluster.roles().all(ServerState::isDiverged),
                        TimelineJson.of(last, history.of(cluster.alias())));
    }
}
