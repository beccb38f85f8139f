package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * A server that a store still names, although it is no longer the master.
 *
 * @param sinceMillis when it was replaced, in milliseconds since 1970
 */
record OldMaster(String cluster, HostPort named, HostPort master, long sinceMillis) {

    /**
     * Finds them in the history, the oldest first.
     *
     * @param held the revision of a cluster that the store holds; {@link Revision#NONE} if that is unknown, or the
     *     store is current
     */
    static List<OldMaster> find(ReplicatedState state, Function<RegisteredCluster, Revision> held) {
        List<OldMaster> found = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        for (MasterChange change : state.history().all()) {
            RegisteredCluster cluster = state.clusters().get(change.alias()).orElse(null);
            Revision revision = cluster == null ? Revision.NONE : held.apply(cluster);
            boolean isFirstMissed = !revision.equals(Revision.NONE)
                    && change.revision().isNewerThan(revision)
                    && seen.add(change.alias());
            if (isFirstMissed
                    && cluster != null
                    && !change.from().equals(cluster.master().address())) {
                found.add(new OldMaster(
                        change.alias(), change.from(), cluster.master().address(), change.decidedAt()));
            }
        }
        return found;
    }

    /** The schema {@code OldMaster}. */
    ObjectNode json() {
        return Json.object()
                .put("cluster", cluster)
                .put("named", named.toString())
                .put("master", master.toString());
    }
}
