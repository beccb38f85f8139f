package io.heliograph.failover.model;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.Source;
import java.util.List;
import java.util.Map;

/** Builds server statuses for tests. */
public final class TestServers {

    private TestServers() {}

    /** Parameters as in {@link ServerStatus}. */
    public static ServerStatus server(
            String id,
            String runId,
            int starts,
            int timeline,
            GtidSet position,
            GtidSet history,
            String received,
            int replicas) {
        return new ServerStatus(
                id, runId, starts, timeline, position, history, received, replicas, false, List.of(), List.of(),
                List.of(), List.of(), Map.of(), null, Map.of());
    }

    public static ServerStatus server(String id, String runId, String position, int replicas) {
        return server(id, runId, 0, 0, GtidSet.parse(position), GtidSet.NONE, "", replicas);
    }

    public static ServerStatus role(boolean isWritable, String id, String runId, Source... sources) {
        return server(id, runId, "", -1).with(isWritable, List.of(sources));
    }
}
