package io.heliograph.failover.control.step;

import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.Objects;

/**
 * The condition under which the statements of an operation may run.
 *
 * @param term this node must lead in this Raft term; 0 for a node that fences the master in its own data centre
 * @param master the published master
 * @param reparentId the running reparent; 0 for none
 * @param isDemoting whether that reparent is in its first phase
 */
public record Guard(long term, HostPort master, long reparentId, boolean isDemoting) {

    /** The guard that holds while the cluster stays as it is. */
    public static Guard of(long term, RegisteredCluster cluster) {
        long id = cluster.isReparenting()
                ? Objects.requireNonNull(cluster.reparentOrNull()).id()
                : 0;
        return new Guard(term, cluster.master().address(), id, cluster.isDemoting());
    }

    /**
     * May be called on any thread.
     *
     * @param leaderTerm the term in which this node leads now; 0 if it does not lead
     */
    public boolean holds(ReplicatedState state, String alias, long leaderTerm) {
        return state.clusters()
                .get(alias)
                .filter(cluster -> cluster.monitoring().isPresent() && equals(of(term == 0 ? 0 : leaderTerm, cluster)))
                .isPresent();
    }
}
