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
 */
public record AckState(Map<HostPort, String> verifiedRuns, List<HostPort> excluded) {

    public static final AckState NONE = new AckState(Map.of(), List.of());

    public AckState {
        verifiedRuns = Map.copyOf(verifiedRuns);
        excluded = Monitoring.sorted(excluded);
    }
}
