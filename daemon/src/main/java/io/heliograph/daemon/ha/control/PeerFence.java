package io.heliograph.daemon.ha.control;

import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.rules.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Fences a master that the leader cannot reach, but that this node, and so probably the applications of its data centre, can. With
 * asynchronous replication, nothing else stops them from writing there.
 */
final class PeerFence {

    /** An older probe does not show that the master is still reachable. */
    private static final Duration MAX_PROBE_AGE = Duration.ofMillis(1_500);

    private final String alias;
    private final Context context;
    private final ClusterController.Probes probes;
    private boolean isBusy;

    PeerFence(String alias, Context context, ClusterController.Probes probes) {
        this.alias = alias;
        this.context = context;
        this.probes = probes;
    }

    /**
     * Returns what is pending; empty if nothing is.
     *
     * @param isExecuting whether this node executes the failover itself, and so holds the admin connections
     */
    String fence(long reparentId, boolean isExecuting) {
        RegisteredCluster cluster = context.state()
                .clusters()
                .get(alias)
                .filter(each -> each.isDemoting() && Guard.of(0, each).reparentId() == reparentId)
                .orElse(null);
        if (cluster == null) {
            return "a node does not know of the failover yet";
        }
        HostPort master = cluster.master().address();
        ProbeResult probe = probes.report(alias).get(master);
        if (probe == null || !probe.writable() || probe.ageMillis() > MAX_PROBE_AGE.toMillis()) {
            return "";
        }
        if (!isBusy && !isExecuting) {
            isBusy = true;
            context.call(
                    new Call.ReadLocked(alias, master),
                    read -> fenceIfWritable(cluster, read.value().value()));
        }
        return master + " is still writable";
    }

    private void fenceIfWritable(RegisteredCluster cluster, @Nullable ServerStatus status) {
        HostPort master = cluster.master().address();
        if (status == null
                || !status.isWritable()
                || Replicas.hasChangedIdentity(cluster, master, Map.of(master, status))) {
            finish();
            return;
        }
        context.call(new Call.Execute<>(alias, master, new Operation.Fence(), Guard.of(0, cluster)), result -> {
            context.log(
                    Level.WARN,
                    result.value().state() == Outcome.State.OK
                            ? "Fenced " + master + ", which the leader cannot reach: it is read-only now"
                            : "Cannot make " + master + " read-only: "
                                    + result.value().message());
            finish();
        });
    }

    private void finish() {
        isBusy = false;
        if (!context.isLeader()) {
            context.emit(new Effect.Release(alias));
        }
    }
}
