package io.heliograph.daemon.ha.rules;

import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Moment;
import io.heliograph.daemon.ha.model.Now;
import io.heliograph.daemon.ha.model.Sample;
import io.heliograph.daemon.ha.model.Streak;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Restarts the receivers of one cluster that have used up their attempts to connect to the master. A receiver that an operator has stopped
 * between two attempts reports the same error, and must stay stopped: see {@link ServerStatus.Source#hasUsedUpRetries}. Also starts
 * the replicas that an interrupted {@link FailoverSetup} has left stopped.
 */
public final class ReceiverRestarts {

    /** Between two restarts of the same receiver; also longer than a setup keeps one stopped. */
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    /** When each receiver was last seen connected or stopped. */
    private final Map<HostPort, Moment> notConnectingAt = new HashMap<>();
    /** For each stopped receiver, the longest time for which it can have tried to connect. */
    private final Map<HostPort, Duration> triedFor = new HashMap<>();

    private final Map<HostPort, Moment> restartedAt = new HashMap<>();
    /** The receiver is stopped, and the log lists it as restarting. */
    private final Map<HostPort, Streak> interrupted = new HashMap<>();

    /** Call for each successful periodic probe. */
    public void observe(RegisteredCluster cluster, HostPort server, Sample<ServerStatus> probe) {
        boolean isStarted = probe.value().sources().stream().anyMatch(ServerStatus.Source::isStarted);
        interrupted
                .computeIfAbsent(server, unused -> new Streak())
                .observe(
                        probe,
                        !isStarted && Reconcile.restartingForSetup(cluster).contains(server));
        Moment before =
                isStarted && probe.value().received().isEmpty() ? null : notConnectingAt.put(server, probe.sent());
        if (isStarted) {
            triedFor.remove(server);
        } else if (before != null) {
            triedFor.putIfAbsent(server, probe.received().since(before));
        }
    }

    /** Call after each attempt to restart a receiver. */
    public void attempted(HostPort server, Moment now) {
        restartedAt.put(server, now);
    }

    /** Returns the restarts that are due. The caller must not run them during a pause. */
    public List<Action.Run> due(RegisteredCluster cluster, ClusterView view, Now now) {
        HostPort master = cluster.master().address();
        if (cluster.isReparenting() || !view.get(master).writable()) {
            return List.of();
        }
        List<Action.Run> runs = new ArrayList<>();
        view.servers().forEach((server, at) -> {
            if (at.source() == null || cluster.isInMaintenance(server, now.millis())) {
                return;
            }
            if (!Replicas.isReceiverStarted(at)
                    && interrupted.getOrDefault(server, new Streak()).heldFor(INTERVAL)) {
                runs.add(new Action.Run(server, new Operation.StartReplication(false)));
            } else if (cluster.policy().isEnabled()
                    && master.equals(at.source())
                    && isDue(server, at.server().sources(), now.monotonic())) {
                runs.add(new Action.Run(server, new Operation.StartReceiver()));
            }
        });
        return runs;
    }

    private boolean isDue(HostPort server, List<ServerStatus.Source> sources, Moment now) {
        Moment last = restartedAt.get(server);
        return sources.size() == 1
                // otherwise an operator has stopped replication, and MariaDB would discard the relay log
                && sources.get(0).isApplying()
                && sources.get(0).hasUsedUpRetries(triedFor.getOrDefault(server, Duration.ZERO))
                && (last == null || now.isAfter(last.plus(INTERVAL)));
    }
}
