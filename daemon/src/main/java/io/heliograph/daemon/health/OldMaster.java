package io.heliograph.daemon.health;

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
 */
public record OldMaster(String cluster, HostPort named, HostPort master) {

    /**
     * Finds them in the history, the oldest first.
     *
     * @param held the revision of a cluster that the store holds; {@link Revision#NONE} if that is unknown, or the
     *     store is current
     * @param before only changes before this time count; in milliseconds since 1970
     */
    static List<OldMaster> find(ReplicatedState state, Function<RegisteredCluster, Revision> held, long before) {
        List<OldMaster> found = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        for (MasterChange change : state.history().all()) {
            RegisteredCluster cluster = state.clusters().get(change.alias()).orElse(null);
            Revision revision = cluster == null ? Revision.NONE : held.apply(cluster);
            boolean isFirstMissed = !revision.equals(Revision.NONE)
                    && change.revision().isNewerThan(revision)
                    && seen.add(change.alias());
            if (isFirstMissed
                    && change.decidedAt() < before
                    && cluster != null
                    && !change.from().equals(cluster.master().address())) {
                found.add(new OldMaster(
                        change.alias(), change.from(), cluster.master().address()));
            }
        }
        return found;
    }
}
