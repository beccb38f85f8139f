package io.heliograph.fsm;

import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Optional;

/** The results that commands of several subjects share. */
final class Results {

    private Results() {}

    /** The result of a command that writes no keys. */
    static Done withoutKeys(boolean changed) {
        return new Done(Revision.NONE, changed, List.of());
    }

    static Done unchanged(ReplicatedState now, RegisteredCluster cluster) {
        return new Done(
                cluster.revision(),
                false,
                now.desired().get(cluster.head()).map(WriteSet::entries).orElse(List.of()));
    }

    static Refused outOfService(RegisteredCluster cluster, HostPort server) {
        if (cluster.roles().runningRebuild(server).isPresent()) {
            return new Refused.RebuildRunning(cluster.alias(), server);
        }
        return cluster.roles().of(server).hasAbandonedClone()
                ? new Refused.CloneAbandoned(server)
                : new Refused.ServerIncomplete(cluster.alias(), server);
    }

    /**
     * Rejects a change during the demotion of a switchover, which would leave the old master read-only. That phase
     * lasts seconds.
     */
    static Optional<Refused> rejectDuringSwitchover(RegisteredCluster cluster) {
        return Optional.ofNullable(cluster.reparentOrNull())
                .filter(reparent -> cluster.isDemoting() && !reparent.isFailover())
                .map(reparent -> new Refused.SwitchoverRunning(cluster.alias(), reparent.from(), reparent.to()));
    }
}
