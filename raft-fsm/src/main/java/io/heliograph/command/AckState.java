package io.heliograph.command;

import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;

/**
 * What the leader has established about the semi-sync replicas of a cluster. It is in the log, so that any later leader can prove that a
 * failover loses no acknowledged write.
 *
 * @param verifiedRuns for each replica, the {@link KnownServer#run} in which it was seen to hold everything that it had acknowledged
 *     before. A restart can discard the relay log, so that a new run must be verified again
 * @param excluded replicas whose ACKs were stopped for their maintenance, and that hold no acknowledged write alone; sorted
 * @param restarting replicas whose receiver is restarted to change its settings, such as its ACKs. If that is interrupted, any leader starts the
 *     receiver again. It leaves other stopped receivers alone; sorted
 */
public record AckState(Map<HostPort, String> verifiedRuns, List<HostPort> excluded, List<HostPort> restarting) {

    public static final AckState NONE = new AckState(Map.of(), List.of(), List.of());

    public AckState {
        verifiedRuns = Map.copyOf(verifiedRuns);
        excluded = Monitoring.sorted(excluded);
        restarting = Monitoring.sorted(restarting);
    }
}
