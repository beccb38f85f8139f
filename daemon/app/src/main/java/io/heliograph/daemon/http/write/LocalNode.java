package io.heliograph.daemon.http.write;

import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.delivery.Delivery;
import io.heliograph.core.delivery.StoreRecorder;
import io.heliograph.daemon.health.HealthCollector;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.StateMachine;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The parts of this node that HTTP handlers use.
 *
 * @param caughtUp whether this node has caught up with a leader since it started; before that, its state may date from
 *     its last shutdown
 */
public record LocalNode(
        Configuration configuration,
        ReplicatedLog log,
        StateMachine machine,
        Delivery delivery,
        StoreRecorder recorder,
        BooleanSupplier caughtUp,
        Supplier<List<ActiveCondition>> warnings) {

    /** Timeout for a consistent read. */
    private static final Duration CONSISTENT_READ_TIMEOUT = Duration.ofSeconds(2);

    /** The current state; a restored snapshot replaces the object. */
    public ReplicatedState state() {
        return machine.state();
    }

    public String id() {
        return configuration.node().id();
    }

    /**
     * @throws HttpProblem if no cluster has this alias, or had it before a renaming
     */
    public RegisteredCluster cluster(String alias) {
        return state().clusters()
                .named(alias)
                .orElseThrow(() -> new HttpProblem(
                        ProblemKind.UNKNOWN_CLUSTER,
                        state().clusters().waiting().contains(alias)
                                ? "the cluster '" + alias + "' waits for its first master; run heliograph publish "
                                        + alias + " MASTER"
                                : "no cluster has the alias '" + alias + "'"));
    }

    /** Rejects reads until the node has caught up. With {@code consistent=true}, a read sees all earlier commits. */
    public Router.Handler read(Router.Handler handler) {
        return request -> {
            checkCaughtUp();
            if (request.query("consistent").orElse("false").equals("true")) {
                awaitCurrent();
            }
            return handler.handle(request);
        };
    }

    private void awaitCurrent() {
        boolean isCurrent = log.barrier(CONSISTENT_READ_TIMEOUT)
                .handle((index, failure) -> failure == null)
                .join();
        if (!isCurrent) {
            throw new HttpProblem(
                    ProblemKind.NOT_AVAILABLE,
                    "no majority responded within " + CONSISTENT_READ_TIMEOUT.toSeconds()
                            + " s; without consistent=true, the response can be old");
        }
    }

    /**
     * Blocks until this node has applied what was committed before, for a write that is decided from the local state.
     *
     * @throws HttpProblem 503 if no leader responds in time
     */
    public void catchUp() {
        if (!tryCatchUp()) {
            throw new HttpProblem(ProblemKind.NOT_AVAILABLE, "this node cannot reach a leader; see heliograph status");
        }
    }

    /** As {@link #catchUp}, but returns false if no leader responds in time. */
    public boolean tryCatchUp() {
        return log.catchUp(CONSISTENT_READ_TIMEOUT)
                .handle((index, failure) -> failure == null)
                .join();
    }

    /** @throws HttpProblem 503 until this node has caught up with a leader after its start */
    public void checkCaughtUp() {
        if (!caughtUp.getAsBoolean()) {
            throw new HttpProblem(
                    ProblemKind.CATCHING_UP, "this node has not caught up with a leader since it started");
        }
    }

    /** The maximum staleness of the state: a node without a quorum may have missed changes after {@code asOf}. */
    public record Age(boolean quorum, Instant asOf) {}

    public Age age() {
        RaftStatus status = log.status();
        return new Age(status.hasQuorum(), HealthCollector.asOf(status));
    }
}
