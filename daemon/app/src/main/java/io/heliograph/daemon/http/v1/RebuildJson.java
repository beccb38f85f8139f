package io.heliograph.daemon.http.v1;

import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.model.Blocker;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The schema {@code Rebuild}. */
record RebuildJson(
        long id,
        HostPort server,
        Rebuild.Phase phase,
        boolean running,
        HostPort donor,
        Rebuild.Method method,
        boolean automatic,
        boolean incomplete,
        long bytes,
        long totalBytes,
        long percent,
        @Nullable String waitingFor,
        List<TimelineJson.StepJson> timeline) {

    /** The running or last rebuild of a server; null for none. */
    static @Nullable RebuildJson lastOf(RegisteredCluster cluster, HostPort server) {
        Rebuild rebuild = cluster.roles().of(server).rebuild();
        if (rebuild == null) {
            return null;
        }
        Reparent.Wait wait = rebuild.waitingFor();
        return new RebuildJson(
                rebuild.id(),
                server,
                rebuild.phase(),
                rebuild.isRunning(),
                rebuild.plan().donor(),
                rebuild.plan().method(),
                rebuild.plan().isAutomatic(),
                cluster.roles().of(server).isIncomplete(),
                rebuild.progress().bytes(),
                rebuild.progress().totalBytes(),
                rebuild.progress().percent(),
                wait == null ? null : Blocker.of(wait).text(),
                TimelineJson.steps(rebuild.timeline()));
    }
}
