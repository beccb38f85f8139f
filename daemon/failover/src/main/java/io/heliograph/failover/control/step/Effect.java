package io.heliograph.failover.control.step;

import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/** An output of {@link Controller#step}. */
public sealed interface Effect {

    /** Starts a call; its {@link Event.Completed} has the same id. */
    record Start(long id, Call<?> call) implements Effect {}

    /** Answers the {@link Event.Request} with this id. */
    record Reply(long id, Object value) implements Effect {}

    /** Asks for an {@link Event.Tick} at this moment or soon after. Replaces the previous request. */
    record WakeAt(Moment moment) implements Effect {}

    /**
     * The status of a cluster has changed.
     *
     * @param status null if the cluster is no longer monitored
     */
    record Show(String alias, @Nullable ClusterStatus status) implements Effect {}

    /** This node has fallen behind with its work, has recovered, or has a new count of waiting failovers. */
    record ShowOverload(boolean isOverloaded, int waitingFailovers) implements Effect {}

    /** Closes the admin connections of a cluster, and so releases its locks. */
    record Release(String alias) implements Effect {}

    /** Closes the monitoring connection to a server. */
    record Disconnect(HostPort server) implements Effect {}

    /** Starts or prolongs this node's part in the {@link Measure#COMMIT_WATCH} of a master that it has just probed. */
    record WatchCommits(HostPort master, ServerStatus status) implements Effect {}

    /** Transfers leadership to the voter with this id. */
    record TransferLeadership(String node) implements Effect {}

    /**
     * The routes that keep every node from being a better leader than this one have changed.
     *
     * @param missing by node, the servers that only other nodes reach; empty unless this node leads, and lacks one
     */
    record ShowRoutes(Map<String, List<HostPort>> missing) implements Effect {}

    record Log(Level level, String message) implements Effect {}

    /** Kills the cluster's running hook. Its {@link Call.RunHook} still completes. */
    record KillHook(String alias) implements Effect {}

    /** Kills the job's hook, or closes the connection of its clone. Its call then completes. */
    record CancelRebuildJob(RebuildJob job) implements Effect {}
}
