package io.heliograph.daemon.ha.runtime;

import static io.heliograph.daemon.db.client.MySqlAdmin.Request.outcomeOf;

import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.db.client.MySqlAdmin;
import io.heliograph.daemon.ha.model.Moment;
import io.heliograph.daemon.ha.model.Sample;
import io.heliograph.daemon.ha.rules.Action;
import io.heliograph.daemon.ha.rules.FailoverSetup;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Carries out a {@link FailoverSetup} on the thread of its request, on any node. Like the leader, it takes a server's lock before its Raft
 * barrier: a reparent that begins later ends its connection, and one that has begun earlier is a blocker.
 *
 * @param lock returns a new connection that takes the server's lock
 */
record SetupRunner(
        FailoverSetup setup,
        PreflightServers servers,
        Function<HostPort, MySqlAdmin> lock,
        Supplier<ReplicatedState> state,
        WriteService writes) {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** Returns after the last step, or a failure. */
    void run(HostPort master) {
        while (true) {
            Moment sent = EventLoop.moment();
            Map<HostPort, ServerStatus> statuses = new HashMap<>();
            for (HostPort server : servers.statuses().keySet()) {
                outcomeOf(servers.get(server)::status).result().ifPresent(status -> statuses.put(server, status));
            }
            int clients =
                    outcomeOf(servers.get(master)::semiSyncReplicas).result().orElse(0);
            Optional<Action> next = setup.next(new Sample<>(statuses, sent, EventLoop.moment()), clients);
            if (next.isEmpty()) {
                return;
            } else if (next.get() instanceof Action.Run run) {
                setup.completed(run, execute(run));
            } else {
                ReparentPlanner.pause(POLL_INTERVAL);
            }
        }
    }

    private Outcome<?> execute(Action.Run run) {
        HostPort server = run.server();
        // first without the lock, which would end the leader's connection during a reparent
        Optional<String> blocker = blocker(run, servers.get(server).last());
        if (blocker.isPresent()) {
            return notSent(blocker.get());
        }
        try (MySqlAdmin admin = lock.apply(server)) {
            Outcome<ServerStatus> read = outcomeOf(admin::status);
            ServerStatus status = read.value();
            if (status == null) {
                return notSent(read.message());
            }
            blocker = blocker(run, status);
            if (blocker.isPresent()) {
                return notSent(blocker.get());
            }
            boolean isRestart = setup.restartsReceiver(run);
            // also the barrier
            if (!(writes.append(setup.markRestarting(state.get(), server, isRestart))
                    instanceof WriteOutcome.Committed)) {
                return notSent("this node cannot reach a leader; see heliograph status");
            }
            Outcome<?> outcome = outcomeOf(() ->
                    admin.execute(run.operation(), () -> blocker(run, status).isEmpty(), unused -> status));
            if (isRestart
                    && outcomeOf(admin::status)
                            .result()
                            .filter(ServerStatus::isReplicating)
                            .isPresent()) {
                writes.append(setup.markRestarting(state.get(), server, false));
            }
            return outcome.state() == Outcome.State.NOT_SENT
                    ? notSent(blocker(run, status).orElse(outcome.message()))
                    : outcome;
        }
    }

    private Optional<String> blocker(Action.Run run, ServerStatus status) {
        return setup.blocker(run, status, state.get(), System.currentTimeMillis());
    }

    private static Outcome<?> notSent(String cause) {
        return Outcome.failed(Outcome.State.NOT_SENT, cause);
    }
}
