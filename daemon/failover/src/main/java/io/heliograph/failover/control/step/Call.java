package io.heliograph.failover.control.step;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.db.CopyResult;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.SaveResult;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Something that the controller asks its environment to do. Every call completes exactly once, with
 * {@link Event.Completed}, also after a failure or a timeout.
 *
 * @param <R> the result
 */
public sealed interface Call<R> {

    /**
     * Reads a server's status with the monitoring login.
     *
     * @param maxConnectionAge an older connection is replaced first
     */
    record Probe(Monitoring.Kind kind, HostPort server, Duration maxConnectionAge)
            implements Call<Outcome<ServerStatus>> {}

    /**
     * Reads a server's status on the cluster's admin connection, after taking the server's lock on it if necessary.
     * Taking the lock kills the connection that held it, so that no statement of an earlier leader runs after this
     * read.
     */
    record ReadLocked(String alias, HostPort server) implements Call<Outcome<ServerStatus>> {}

    /**
     * Runs an operation on the connection of the last {@link ReadLocked}; never reconnects. The guard is checked before
     * each statement.
     */
    record Execute<T>(String alias, HostPort server, Operation<T> operation, Guard guard) implements Call<Outcome<T>> {}

    /** Runs an inspection on a connection of its own. */
    record Inspect<T>(String alias, HostPort server, Inspection<T> inspection) implements Call<Outcome<T>> {}

    /** True if this node was the leader after the call began, and has applied everything that was committed before. */
    record Barrier() implements Call<Boolean> {}

    /**
     * Appends to the Raft log; true if the command was applied and changed the state. The environment fills in the key
     * prefix and the IP addresses of a master.
     */
    record Commit(Command command) implements Call<Boolean> {}

    /**
     * Collects the reports of the voters that respond in time, this node included. Their ages are as of the completion.
     */
    record AskPeers(Query.OwnReport query, Duration timeout) implements Call<List<Report>> {}

    /**
     * Sends {@link Query.Fence} to all responsive nodes, this one included. Returns one step that is pending; empty if
     * none is.
     */
    record FencePeers(String alias, long reparentId) implements Call<String> {}

    /**
     * Runs a hook. Returns why it failed, in one line; empty if it succeeded.
     *
     * @param newMaster null if a failover has no candidate yet
     */
    record RunHook(
            String alias,
            Hook hook,
            long reparentId,
            Reparent.Kind kind,
            HostPort oldMaster,
            @Nullable HostPort newMaster)
            implements Call<String> {}

    /** Runs the {@code pre-rebuild} hook, without a timeout. */
    record SaveErrant(RebuildJob job) implements Call<SaveResult> {}

    /**
     * Erases a server, and copies the donor into it, without a timeout. A clone has a connection and a lock of its own.
     * With that lock, it passes a Raft barrier, asks {@link RebuildJob#mayErase}, and compares the server with its
     * {@link Rebuild.Erasure}. A hook starts after the barrier and that question, and does the comparison itself.
     */
    record Copy(RebuildJob job) implements Call<CopyResult> {}

    /** Returns the last progress that the running {@code rebuild} hook has printed. */
    record ReadHookProgress(RebuildJob job) implements Call<Rebuild.Progress> {}
}
