package io.heliograph.fsm;

import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.fsm.CommandResult.Refused;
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

    static Refused unknownCluster(String alias) {
        return new Refused(Reason.UNKNOWN_CLUSTER, "no cluster has the alias '" + alias + "'", null);
    }

    static Refused concurrentChange(String alias) {
        return new Refused(
                Reason.CONCURRENT_CHANGE,
                "the cluster '" + alias + "' changed while this request was being checked; see heliograph cluster show "
                        + alias + ", then try again",
                null);
    }

    static Refused outOfService(RegisteredCluster cluster, HostPort server) {
        String arguments = cluster.alias() + " " + server;
        String cause;
        if (cluster.roles().runningRebuild(server).isPresent()) {
            cause = " is being rebuilt; wait for that, or run heliograph abort " + arguments;
        } else if (cluster.roles().of(server).hasAbandonedClone()) {
            cause =
                    " is incomplete, and a clone may still be erasing it; the leader stops that as soon as it reaches the server";
        } else {
            cause =
                    " is incomplete, because its rebuild did not finish; rebuild it or, if you have checked its data, run heliograph unsafe accept-data "
                            + arguments;
        }
        return new Refused(Reason.OUT_OF_SERVICE, server + cause, null);
    }

    /**
     * Rejects a change during the demotion of a switchover, which would leave the old master read-only. That phase
     * lasts seconds.
     */
    static Optional<Refused> rejectDuringSwitchover(RegisteredCluster cluster) {
        return Optional.ofNullable(cluster.reparentOrNull())
                .filter(reparent -> cluster.isDemoting() && !reparent.isFailover())
                .map(reparent -> new Refused(
                        Reason.UNEXPECTED_MASTER,
                        "a switchover of '" + cluster.alias() + "' is running, from " + reparent.from() + " to "
                                + reparent.to() + "; try again in a few seconds",
                        reparent.from()));
    }

    static String callerOrOperator(String by) {
        return by.isEmpty() ? "the operator" : by;
    }
}
