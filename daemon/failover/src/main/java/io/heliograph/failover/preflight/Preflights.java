package io.heliograph.failover.preflight;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.runtime.ElasticPool;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import io.heliograph.raft.ReplicatedLog;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The checks that query the servers for an operator's request, on the request's thread and outside the controller.
 *
 * <p>Threads: any.
 */
public final class Preflights implements AutoCloseable {

    private final LiveController controller;
    private final Supplier<ReplicatedState> state;
    private final ElasticPool threads = new ElasticPool("preflight", 64);
    private final Doctor doctor;

    public Preflights(ReplicatedLog log, Supplier<ReplicatedState> state, LiveController controller) {
        this.controller = controller;
        this.state = state;
        this.doctor = new Doctor(log, controller, () -> planner(false), threads);
    }

    public LiveController controller() {
        return controller;
    }

    public ReparentPlanner planner() {
        return planner(true);
    }

    private ReparentPlanner planner(boolean mayWrite) {
        return new ReparentPlanner(controller, controller.settings(), state, threads, mayWrite);
    }

    public Doctor doctor() {
        return doctor;
    }

    /**
     * Finds the servers of a cluster. Never fails.
     *
     * @param kind one of {@link LiveController#kinds}
     * @param from follows replication from these, in both directions
     * @param monitored others that belong to the cluster in any case
     * @param allowed others that may be probed if a discovered server reports them
     */
    public CompletableFuture<ServerSearch.Result> find(
            Monitoring.Kind kind, List<HostPort> from, List<HostPort> monitored, List<HostPort> allowed) {
        DatabaseProbe probe =
                Objects.requireNonNull(controller.settings().probes().get(kind));
        return new ServerSearch(probe::probeOnce, probe::replicas).run(from, monitored, allowed);
    }

    @Override
    public void close() {
        threads.close();
    }
}
