package io.heliograph.failover.model;

import io.heliograph.command.failover.Rebuild;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.util.Objects;

/**
 * A step of a rebuild that can take hours, and so runs beside the rounds of the reconciler: saving or copying.
 *
 * @param rebuild as it was in the log when the job started; its phase says which step this is
 * @param term the Raft term of the leader that has started it
 * @param flavor the master's, because the server may not be running
 * @param errant the transactions to save; empty for a copy
 */
public record RebuildJob(String alias, HostPort server, Rebuild rebuild, long term, Flavor flavor, GtidSet errant) {

    public boolean isCopy() {
        return rebuild.phase() == Rebuild.Phase.COPYING;
    }

    /** Whether it is a statement on the server, and not a hook. */
    public boolean isClone() {
        return isCopy() && rebuild.plan().method() == Rebuild.Method.CLONE;
    }

    /**
     * Whether the rebuild still waits for this job. A clone outlasts its leader; the next leader runs a hook again. Any
     * thread may call this.
     *
     * @param leaderTerm the term in which this node leads now; 0 if it does not lead
     */
    public boolean isWanted(ReplicatedState state, long leaderTerm) {
        return (isClone() || leaderTerm == term)
                && state.clusters()
                        .get(alias)
                        .flatMap(cluster -> cluster.roles().runningRebuild(server))
                        .filter(now -> now.id() == rebuild.id()
                                && now.phase() == rebuild.phase()
                                && Objects.equals(now.erasure(), rebuild.erasure()))
                        .isPresent();
    }

    /**
     * Whether a copy may begin to erase the server. Ask at the last moment, after a Raft barrier; otherwise as
     * {@link #isWanted}.
     */
    public boolean mayErase(ReplicatedState state, long leaderTerm) {
        Rebuild.Erasure erasure = rebuild.erasure();
        return erasure != null
                && erasure.term() == leaderTerm
                && isWanted(state, leaderTerm)
                && state.clusters()
                        .get(alias)
                        .filter(cluster ->
                                cluster.master().address().equals(erasure.master()) && !cluster.isChangingMaster())
                        .isPresent();
    }
}
